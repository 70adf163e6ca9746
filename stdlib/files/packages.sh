# Works on the notes of packages: `pending` prints those that have one, `note` writes them, and `forget` removes them.
eval "$1"
node=$1 job=$3 run=$4 scope=$5
# Only root installs, but any login may look.
account=package
set -f
for package in $2; do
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
