# What `look` and `install` share. Both follow the same plan, so nothing is pending after an upgrade.
#
# Each manager has these functions, with its name before them:
#
#   refresh   fetches the metadata
#   offer     sets $offered to the names with an update, $on_hold to those that the host holds, and $possible to those
#             that could be installed without our exclusions; $possible_fixes has those of the last in a plan of the
#             asked kind
#   plan      sets $planned to the names that would be installed
#   versions  prints NAME OLD NEW SOURCE for each package of the plan that was just made; OLD is "-" for a new package
#   security  sets $urgent to those of its arguments that have a security update
#   install   installs the plan
#   plan_downgrade, downgrade   try and install $wanted, a list of NAME=VERSION; they may remove only what is in $added
#
# Patterns are matched here: a manager only gets names that it has printed itself. Besides its temporary folder, `look`
# may write only the caches of dnf and zypper.
security=$1 patterns=$2 held=$3 patience=$4
set -f
work=$(mktemp -d "${TMPDIR:-/var/tmp}/quorate-packages.XXXXXX") || exit 1
trap "rm -rf \"\$work\"" EXIT
trap "exit 1" HUP INT TERM PIPE
said=$work/said kept="" patches="" later_fixes=""

# Runs the manager, again and again while another program has its lock. Sets $status; the output is in $said.
call() {
  while :; do
    if [ "$task" = look ]; then
      "$@" >"$said" 2>"$work/errors" </dev/null
      status=$?
      cat "$work/errors" >>"$said" || exit 1
    else
      "$@" >"$said" 2>&1 </dev/null
      status=$?
    fi
    [ "$status" != 0 ] || break
    ending=$(tail -n 20 "$said") || exit 1
    is_locked_out "$status" "$ending" || break
    await_lock "$ending"
  done
  [ "$task" = look ] || cat "$said"
  return "$status"
}
# Keeps the errors of the last call for the operator, except the lines that match.
keep_warnings() {
  [ "$task" != look ] || sed -E "/^ *\$|$1/d" "$work/errors" >>"$work/warnings" || exit 1
}
# One line, because reports show only the last lines of an error. dpkg continues with other packages after a failed script.
give_up() {
  news=$(tr -d "\r" <"$said" | grep -Ev "^( *\$|Get:|Hit:|Ign:|.Reading database|Setting up|Unpacking|Preparing to|Selecting|Processing triggers)")
  script=$(printf "%s\n" "$news" | grep -m 1 -B 2 -A 1 "^dpkg: error processing")
  fail "$1: $(printf "%s\n" "${script:-$news}" |
    tail -n 8 | sed "s/^ *//; s/ *\$//; s/   */ /g; \$!s/\$/ |/" | paste -s -d " " -)"
}
# Sets $found to the lines of the output that match. An error of grep must not count as "none".
search() { found=$(grep "$@" "$said") || { [ "$?" = 1 ] || exit 1; return 1; }; }
# Whether the first name is among the others, which may have an architecture.
is_among() {
  sought=$1
  shift
  for other; do [ "${other%%:*}" != "$sought" ] || return 0; done
  return 1
}
is_excluded() {
  for pattern in $patterns; do
    case ${1%%:*} in $pattern) return 0 ;; esac
  done
  return 1
}
# Plans until no excluded package is touched. `try` sets $touched to words NAME, or NAME/OTHER if it replaces another.
narrow() {
  while :; do
    "${manager}_try"
    more=""
    for name in $touched; do
      ! is_excluded "${name#*/}" || more="$more ${name%/*}"
    done
    [ -n "$more" ] || break
    for name in $more; do
      case "$kept " in *" $name "*) fail "$manager cannot exclude $name from the upgrade" ;; esac
    done
    kept=$kept$more
  done
  planned=$(for name in $touched; do echo "${name%/*}"; done)
}

find_possible() {
  asked=$security security=no
  "${manager}_try"
  possible=$touched security=$asked
  [ "$security" = no ] || "${manager}_try"
  possible_fixes=$touched
}
# rpm takes most failures of a script for warnings.
check_scripts() {
  search -Ei "(scriptlet|lua script) fail|error in .* scriptlet" || return 0
  echo "$found" >"$said"
  give_up "a package script failed"
}
# What a rollback needs. The work succeeds without it.
note_packages() { list_packages >"$work/list" && mv "$work/list" "$QUORATE_FOLDER/$1"; }
note_for_rollback() {
  [ -n "$QUORATE_FOLDER" ] || return 0
  rm -f "$QUORATE_FOLDER/after"
  [ -e "$QUORATE_FOLDER/before" ] || {
    note_packages before
    systemctl list-units --type=service --state=running --plain --no-legend >"$QUORATE_FOLDER/units" 2>/dev/null
  }
  trap "note_packages after 2>/dev/null; rm -rf \"\$work\"" EXIT
}
refresh() {
  [ "$manager" = apt ] || [ "$(id -u)" = 0 ] || fail "$manager needs root: set become = true in the inventory"
  for item in $held; do patterns="$patterns ${item%=*}"; done
  "${manager}_refresh"
}
