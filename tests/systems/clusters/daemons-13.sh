# shellcheck shell=bash disable=SC2154 # `bed` sets `bed_home`
# The same hosts with Debian 13.
# shellcheck source-path=SCRIPTDIR source=daemons.sh
. "$bed_home/clusters/daemons.sh"
