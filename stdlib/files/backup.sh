# Works on the pending changes of a target.
#
# task     reads                                                     does
# back     target node slot state turn                               restores a file
# is-back  the same                                                  ends with 0 once nothing is left to restore
# tidy     target node slot turn job this_run ending scope keep listing
#                                                                    ends the changes, after they were `committed` or `restored`
is_as_written() {
  [ -f "$1" ] && [ ! -h "$1" ] && [ ! -d "$kept" ] || return
  [ ! -h "$kept" ] && [ ! "$kept" -ef "$1" ] || return 0
  if [ -n "$wrote" ]; then
    hash_file "$1" 0 && [ "$sum" = "$wrote" ]
  else
    edited=$(TZ=UTC0 stat -c %y "$1") && is_before_backup "$edited"
  fi
}
back() {
  [ "$slot" != "$own" ] || has_note || had=$state
  if ! is_in_place "$1"; then
    case $slot:$had in "$own":new | "$own":same) return 0 ;; "$own":*) ;; *) return 0 ;; esac
    # An interrupted restore, or a person, may have brought the old file back.
    [ "$task" = is-back ] || [ "$(stat -c %Y:%s "$1")" = "$had" ] || fail "the backup of $1 is gone"
    return 0
  fi
  [ "$slot" = "$own" ] || is_as_written "$1" || keep_backup "$1"
  [ "$task" = back ] || exit 1
  unshelve || return
  # A node that shares the folder may have restored the very same file.
  if [ -h "$former" ] || [ "$former" -ef "$1" ]; then
    rm "$former"
  elif [ -e "$former" ]; then
    mv -f -T "$former" "$1"
  else
    rm -f "$1"
  fi && mark_change restored
}
tidy() {
  [ "$slot" != "$own" ] && [ -n "$run" ] || run=$noted_run
  if [ "$slot" != "$own" ] || { [ -n "$noted_job" ] && [ "$noted_job" != "$job" ]; }; then
    [ "$ending" = committed ] || { may_forget && ! is_in_place "$1"; } || exit 0
    if ! may_forget; then
      has_backup || holder=""
      stays_pending "$1" "$note${holder:+ \"$holder\"}"
      exit 0
    fi
  fi
  if [ "$ending" = committed ]; then keep_change "$1"; else drop_change; fi
  { ! each_shelf is_shelf || remove "$shelf"; } && { ! is_there "$former" || remove "$former"; } && { ! has_note || rm -f "$note"; }
}
case $task in
back | is-back) each_slot back "$target" "$node" "$slot" "$turn" ;;
tidy) run="" && each_slot tidy "$target" "$node" "$slot" "$turn" ;;
esac
