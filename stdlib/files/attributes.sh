# Functions that give a new file or folder the attributes of what it replaces.
#
# Sets  $said.
keep_attributes() {
  said=$(cp --attributes-only --preserve=mode,xattr "$@" 2>&1) && return
  # BusyBox and coreutils before 8.6 cannot do that, and a mount may fix the label. Then nothing visible may be lost.
  ! cp --help 2>&1 | grep -q attributes-only || [ -e /sys/fs/selinux/enforce ] || return 1
  for new; do :; done
  while [ "$#" -gt 1 ]; do
    if [ -d "$new" ]; then twin=$new/$1; else twin=$new; fi
    chcon --reference="$1" "$twin" 2>/dev/null
    said="the ACL or the attributes of $1 cannot be kept: $said"
    [ "$(attributes "$1")" = "$(attributes "$twin")" ] || return 1
    shift
  done
}
# Nodes may share a folder. If another one has just installed the same, that is no old state to restore.
is_same() {
  one=$(stat -c "%f %u:%g" "$1") && [ "$one" = "$(stat -c "%f %u:%g" "$2")" ] || return
  if [ -h "$1" ]; then one=$(readlink "$1") && [ "$one" = "$(readlink "$2")" ]; else cmp -s "$1" "$2"; fi
} 2>/dev/null
# shellcheck disable=SC2012 # only `ls` marks an ACL on every host
attributes() { ls -ld "$1" | cut -c 11; stat -c %C "$1"; getfattr -d -m - "$1" | sed 1d; } 2>/dev/null
