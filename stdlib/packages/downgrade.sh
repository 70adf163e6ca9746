# Returns packages to the versions that they had before a run: TASK PATTERNS HELD PATIENCE [RUN].
#
# With `look` as the first argument, it changes nothing. It prints a line for each package that would go `back`, for each
# new `kernel`, for each pattern that has `matched` a change, and the reason if that is `impossible`. Otherwise it installs them.
task=$security QUORATE_RUN=${5-${QUORATE_RUN##* }}
[ "$(id -u)" = 0 ] || fail "a rollback needs root: set become = true in the inventory"
[ -n "$QUORATE_RUN" ] || fail "a rollback needs the name of a run"
find_changes "$QUORATE_RUN"
current=$(list_packages finished) || fail "cannot list the packages"
has_package() { case "
$current
" in *"
$1 $2
"*) ;; *) return 1 ;; esac; }
# Whether a package has an image in /boot.
is_kernel() {
  if [ "$manager" = apt ]; then dpkg-query -L "$1"; else rpm -ql "${1%.*}-$2.${1##*.}"; fi </dev/null |
    grep -Eq "^/boot/(vmlinu[xz]|Image)-"
}
wanted="" added="" seen="" matched="" is_replaced=""
while read -r name old new; do
  case "$seen " in *" $name "*) continue ;; esac
  seen="$seen $name"
  [ "$old" != - ] || added="$added $name"
  [ -n "$name" ] || continue
  is_selected=""
  [ "$manager" = apt ] && plain=${name%%:*} || plain=${name%.*}
  # Only the runbook of its system knows whether its data can go back.
  for item in $held; do
    case $plain in ${item%=*}) continue 2 ;; esac
  done
  for pattern in ${patterns:-*}; do
    case $plain in $pattern) is_selected=yes ;; *) continue ;; esac
    case "$matched " in *" $pattern "*) ;; *) matched="$matched $pattern" ;; esac
  done
  [ -n "$is_selected" ] || continue
  [ "$new" != - ] || is_replaced=yes
  if [ "$old" != - ]; then
    has_package "$name" "$old" || wanted="$wanted $name=$old"
  elif [ "$task" = look ] && has_package "$name" "$new" && is_kernel "$name" "$new"; then
    echo "kernel $name $new"
  fi
done <<END
$changes
END
if [ "$task" = look ]; then
  for pattern in $matched; do echo "matched $pattern"; done
  for item in $wanted; do echo "back $item"; done
  [ -z "$wanted" ] || refresh
  [ -z "$wanted" ] || reason=$("${manager}_plan_downgrade" 2>&1) || echo "impossible $(echo "$reason" | tail -n 1)"
  echo "end ."
  exit 0
fi

if [ -n "$wanted" ]; then
  refresh
  "${manager}_plan_downgrade"
  note_for_rollback
  "${manager}_downgrade"
  current=$(list_packages finished) || fail "cannot list the packages"
  for item in $wanted; do
    has_package "${item%%=*}" "${item#*=}" || fail "$manager reported success, but has not installed $item"
  done
fi
# A package script restarts only what runs, and so leaves out the units that the new version has broken.
for folder in $folders; do
  while read -r unit _; do
    systemctl is-failed --quiet -- "$unit" </dev/null || continue
    # The comparison of the host reports a unit that fails again, with its log.
    systemctl reset-failed -- "$unit" </dev/null && systemctl restart -- "$unit" </dev/null
  done <"$folder/units"
done
exit 0
