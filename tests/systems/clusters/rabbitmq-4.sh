# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# RabbitMQ 4 from conda-forge. It keeps its metadata in Khepri, which needs a majority of the servers.
# shellcheck source=/dev/null
. "$bed_home/clusters/rabbitmq.sh"
image=conda
files=(/usr/lib/systemd/system/rabbitmq-server.service)
client=rabbitmq
module=rabbitmq
runbook=rabbitmq-rolling-restart

# The servers agree on which one forms the cluster. One that starts alone looks for the others for two minutes.
await_turn() { :; }

# Version 4 has no mirrored queues, so its `degraded` is the drained server.
# Without a locale, each client prints a warning; that belongs in the log.
unset -f {arrange,during}_degraded judge_drained
before_degraded() { before_drained 2>&1; }
judge_degraded() { [ "$1" = 4 ]; }
after_degraded() { after_drained 2>&1; }
