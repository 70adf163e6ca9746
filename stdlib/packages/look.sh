# Prints a line for each update that would not be installed: `held` on purpose, `kept` back by the manager, or `insecure`
# if that is a security update. Then a `warning` for what the manager has said, and for what cannot be rolled back,
# a line for each `update`, and last a `brief` list. The `version` lines come first.
task=look
set +f
await_earlier "$patience"
set -f
refresh
"${manager}_offer"
"${manager}_plan"
versions=$("${manager}_versions") || exit 1
# Hosts of one release should be offered the same versions.
release=""
[ ! -r /etc/os-release ] || while IFS="=" read -r key value; do
  case $key in ID | VERSION_ID) release=$release$value- ;; esac
done </etc/os-release
release=$release$(uname -m) || exit 1
echo "$versions" | while read -r name old new source; do
  # One repository may have several streams of a package.
  [ -z "$name" ] || echo "version $name $old $new $release $source/${new%%[!0-9:]*}"
done
plain_names() { for name; do echo "${name%%:*}"; done | sort -u; }
offered=$(plain_names $offered) || exit 1
left_out="" urgent=""
for name in $offered; do
  owner=""
  for item in $held; do
    case $name in ${item%=*}) owner=${item##*=} && break ;; esac
  done
  if [ -n "$owner" ]; then
    echo "held $name ($owner)"
  elif is_among "$name" $planned; then
    continue
  elif is_excluded "$name" || is_among "$name" $on_hold; then
    echo "held $name (on hold)"
  else
    left_out="$left_out $name"
  fi
done
[ -z "$left_out" ] || "${manager}_security" $left_out || fail "$manager cannot list the security updates"
for name in $left_out; do
  if is_among "$name" $urgent; then
    if is_among "$name" $later_fixes && [ -n "$planned" ]; then
      planned="$planned $name"
    elif is_among "$name" $possible_fixes; then
      echo "held $name (needs a held package)"
    else
      echo "insecure $name"
    fi
  elif ! is_among "$name" $possible; then
    echo "kept $name"
  elif [ "$security" = no ]; then
    echo "held $name (needs a held package)"
  fi
done
[ ! -s "$work/warnings" ] || awk "!seen[\$0]++ { \$1 = \$1; text = text \" \" \$0 }
  END { print \"warning\" substr(text, 1, 400) }" "$work/warnings" || exit 1
abridge() { if [ "$#" -gt 4 ]; then echo "$1 $2 $3 +$(($# - 3))"; else echo "${*:--}"; fi; }
irreversible=""
[ "$manager" != apt ] || apt_find_irreversible
[ -z "$irreversible" ] || echo "warning No rollback, as apt no longer has the installed version: $(abridge $irreversible)"
names=$(plain_names $planned) || exit 1
for name in $names; do echo "update $name"; done
echo "brief $(abridge $names)"
