# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Redis under RHEL's unit name. The image has nothing else, so it is the one that `run --quick` uses.
# shellcheck source=/dev/null
. "$bed_home/clusters/redis-common"
image=rhel
service=redis
