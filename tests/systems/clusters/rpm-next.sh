# shellcheck shell=bash disable=SC2154 # `bed` sets `bed_home`
# The same hosts with dnf 5, and a zypper that reads drop-in files.
# shellcheck source-path=SCRIPTDIR source=rpm.sh
. "$bed_home/clusters/rpm.sh"
