# Replaces a file in one step, keeps the old one while undo is possible, and prints where that is.
#
# task      reads
# put       target node slot state job run wanted size mode asked owner; the new content from its input
# put-line  the same, and line pattern; the new content comes from the old
[ "$state" != same ] || take_over "$target" "$node" "$slot"
name_backup "$target" "$node" "$slot"
new=${former%.old}.new state=new had=new
unshelve || fail
# Somebody may have repaired the node since it was inspected.
if is_there "$target"; then
  [ -f "$target" ] && [ ! -h "$target" ] || fail "$target is no longer a regular file"
  known=$(stat -c "%Y:%s %a %u:%g" "$target") || fail
  state=other had=${known%% *} known=${known#* }
  ids=${known#* }
  [ -n "$asked" ] || mode=${known% *}
fi
receive() { exec cat; }
mismatch="what has arrived is not what was sent"
if [ "$task" = put-line ]; then
  [ "$state" = other ] || fail "$target does not exist"
  mismatch="$target has been changed by somebody else just now"
  choose_line
  receive() { edit_line; }
fi
install() {
  umask 077
  ! is_there "$new" || rm -f "$new" || return
  said=$({ set -C && receive >"$new"; } 2>&1) || { said="cannot write to the folder ${above:-.}: ${said##*: }" && return 1; }
  hash_file "$new" "$size" || return
  [ "$sum" = "$wanted" ] || { said=$mismatch && return 1; }
  # A change of the owner clears setuid and capabilities, so it comes first.
  [ "$state" = new ] || chown "$ids" "$new" || [ -n "$owner" ] || return
  [ -z "$owner" ] || chown "$owner" "$new" || return
  [ "$state" = new ] || keep_attributes "$target" "$new" || return
  chmod "$mode" "$new" && got=$(stat -c "%a %s" "$new") || return
  [ "$got" = "$mode $size" ] || { said="the file system does not keep mode $mode" && return 1; }
  write_note "$had" "$wanted"
  [ "$state" = new ] || is_there "$former" || ln "$target" "$former" 2>/dev/null || cp -a "$target" "$former" || return
  # A link in place of the backup says that there is nothing to restore.
  [ "$state" = new ] || ! is_same "$former" "$new" || ln -sf unchanged "$former" || return
  mv -f "$new" "$target"
}
describe_file() {
  if [ "$state" = new ]; then how=new; else how=old; fi
  ids=$(stat -c "%u %g" "$target") && cd -P "${above:-.}" && write_item "$how" - "${PWD%/}/${target##*/}" && write_left "file $mode $wanted $ids"
}
if install; then
  if [ -h "$former" ]; then run=-; fi
  [ "$state" = new ] || shelve "$former"
  record_change describe_file
  tell_backup
  exit 0
fi
rm -f "$new" "$former" "$note" 2>/dev/null
fail "$said"
