# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Patroni 4 from PyPI. It is in a virtual environment, so `patronictl` is not on the PATH.
# shellcheck source=/dev/null
. "$bed_home/clusters/patroni.sh"
image=pypi
files=(/usr/lib/systemd/system/patroni.service)
client=patroni
service=patroni
module=patroni
runbook=patroni-rolling-restart

ask_patroni() { /opt/patroni/bin/patronictl -c /etc/patroni/config.yml "$@"; }
