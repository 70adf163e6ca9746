# Works on the notes of packages.
#
# task     reads                              does
# pending  packages node                      prints those that have a note
# note     packages node job run              writes their notes
# forget   packages node job this_run scope   removes them
# Only root installs, but any login may look.
account=package
set -f
for package in $packages; do
  name_note "$node.${package%%=*}"
  case $task in
  pending) [ ! -f "$note" ] || case $(stat -c %u "$note") in 0 | "$(id -u)") echo "$package" ;; esac ;;
  note) write_note ;;
  forget)
    has_note && read_note || continue
    if may_forget; then rm -f "$note" || exit; else stays_pending "$package" "$note"; fi
    ;;
  esac
done
