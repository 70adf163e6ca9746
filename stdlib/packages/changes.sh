# What the upgrades of a run have changed on this host. Each has left its lists of packages, `before` and `after`.

# `changes_in FOLDER` prints NAME OLD NEW, with "-" for a version that is missing. A kernel may have several versions.
changes_in() {
  if [ -s "$1/after" ]; then later=$(cat "$1/after"); else later=$(list_packages); fi || fail "cannot list the packages"
  echo "$later" | awk "
    NR == FNR { had[\$0]; count[\$1]++; next }
    \$0 in had { delete had[\$0]; kept[\$1]; next }
    { new[\$1] = \$2 }
    END {
      for (line in had) { split(line, it); if (count[it[1]] == 1) old[it[1]] = it[2] }
      for (name in new) print name, (name in old ? old[name] : \"-\"), new[name]
      for (name in old) if (!(name in new)) print name, old[name], \"-\"
    }" "$1/before" - || exit 1
}
# Sets $folders to those of the upgrades of this run, the first one first, and $changes.
find_changes() {
  lists="" folders="" changes="" is_of_rollback=""
  set +f
  for list in /var/lib/quorate-packages/*/before; do
    [ -e "$list" ] || continue
    read -r label taken_back <"${list%/*}/run" || exit 1
    [ "$label" != "$1" ] || lists="$lists $list" is_of_rollback=$taken_back
  done
  set -f
  [ -z "$lists" ] || lists=$(ls -tr $lists) || exit 1
  for list in $lists; do
    more=$(changes_in "${list%/*}") || exit 1
    folders="$folders ${list%/*}" changes="$changes$more
"
  done
}
