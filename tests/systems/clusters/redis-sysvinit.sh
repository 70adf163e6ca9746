# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Redis on hosts like those of the storage system: sysvinit, a root login, no sudo and no password.
# shellcheck source=/dev/null
. "$bed_home/clusters/redis-common"
image=sysvinit
login=root
files=(/etc/inittab)
client=open-redis
passwords=()

protect() { :; }
launch() { update-rc.d "$1" enable && service "$1" start; }
manage() { service "$service" "$1"; }
ask_server() { redis-cli "$@"; }
