# Takes back what the run $of has recorded. Each task reads: of run part whole node listing reader.
#
# task         does
# look-back    says what it would do
# differ-back  shows that
# take-back    does it for the $part `first` or `last`, or for the $whole, and records it for $run
# give-back    undoes that: it is the same from $run to $of
# close-back   ends the change; it also reads $ending
# shellcheck disable=SC2030,SC2031 # an undo swaps the two runs only for itself
[ "$whole" = no ] || part=all
unset plan items CDPATH
MOST_NAMED=10

# Sets $plan to the lines of the reader, for a run and for the entries whose keys begin so.
read_plan() {
  name_record "$1"
  source=$record plan="" found=""
  is_own "$source" || return 0
  names=$(awk -v task=names "$reader" "$source") || return
  [ -z "$names" ] || found=$(strictly list_named "" "$names") || return
  plan=$(printf "%s\n" "$found" | awk -v task=judge -v only="$2" "$reader" "$source" -)
}
# Whoever may write a folder above the path must not steer this elsewhere with a link.
enter_folder() { cd -P "${path%/*}/" 2>/dev/null && [ "${PWD%/}" = "${path%/*}" ]; }
has_old_version_here() {
  case $holder in
  -) return 1 ;;
  */.quorate-kept."$account"/*/old) is_own "${holder%/*/*}" || return ;;
  */.quorate-backup.*/old) is_own "${holder%/*}" || return ;;
  esac
  # A cleaner of temporary files may have emptied a folder.
  is_there "$old" && case $how in old:*) [ "$(count_entries "$old" "${how#*:}")" -eq "${how#*:}" ] ;; esac
}
is_as_left() {
  # It is in a folder that a later step has removed, and comes back with that.
  [ "$state" != hidden ] || { [ "${left_alone:-0}" = 0 ]; return; }
  [ "$state" = same ] && enter_folder || return
  case $how in
  [0-9]*) is_folder "$path" && [ "$(stat -c %a:%u:%g "$path")" = "$inside" ] ;;
  *) ! is_folder "$path" || [ "$(count_entries "$path" "$count")" -eq "$count" ] ;;
  esac
}
# Sets $path, $old and $verdict, and $said for what it leaves alone.
judge_item() {
  decode "$item" && path=${text#.}
  decode "$at" && holder=$text old=$text
  [ "$inside" = - ] || { decode "$inside" && old=$old/$text; }
  if [ "$state" = absent ]; then
    verdict=absent
  elif [ "$how" = new ]; then
    if is_as_left; then verdict=remove; else verdict=stays said="$path stays, as it has changed since"; fi
  elif case $how in old*) has_old_version_here ;; esac; then
    if is_as_left; then verdict=restore; else verdict=later said="$path has changed since"; fi
  else
    verdict=later said="the old version of $path is gone"
  fi
}
each_item() {
  while IFS=" " read -r word state phase how count entry inside at item; do
    [ "$word" = item ] && case $part in all | "$phase") ;; *) false ;; esac || continue
    judge_item
    "$1" </dev/null || return
  done <<END
$plan
END
}
has_line() { case $line_end$plan$line_end in *"$line_end$1$line_end"*) ;; *) false ;; esac; }

# Prints KIND TEXT. The text of `part` says which part has work.
tell_item() {
  case $verdict in
  absent) return 0 ;;
  restore) said=$path && { [ ! -h "$old" ] || said="$path -> $(readlink "$old")"; } ;;
  remove) said=$path ;;
  esac
  case $verdict in stays) echo "part stays" ;; *) echo "part $phase" ;; esac
  substitute "$said" "$line_end" "?" && printf "%s %s\n" "$verdict" "$text"
}
shorten() {
  awk -v most="$MOST_NAMED" "\$1 == \"part\" ? !seen[\$0]++ : ++count[\$1] <= most
    END { for (kind in count) if (count[kind] > most) print kind, \"and\", count[kind] - most, \"more\" }"
}
is_public() { [ -f "$1" ] && [ ! -h "$1" ] && [ $((0$(stat -c %a "$1") & 4)) = 4 ]; }
show_item() {
  [ "$verdict" = restore ] && [ $((shown += 1)) -le "$MOST_NAMED" ] && is_public "$path" && is_public "$old" || return 0
  diff -u -L "$path" -L "$path (restored)" "$path" "$old" || true
}

append() { "$@" >>"$record"; }
# Sets $new to a free name for the present version.
make_room() {
  if [ -z "$place" ]; then
    said="no folder on the file system of $path can take its present version"
    find_place "${path%/*}" && mkdir "$place/old" && encode "$place/old" && append echo "$key at $text" || return
    said=""
  fi
  number=$((number + 1)) new=$place/old/$number
}
note_item() { line=$(write_item "$@") && append printf "%s\n" "$line"; }
exchange() {
  name=./${path##*/}
  case $how in [0-9]*)
    was=$(stat -c %a:%u:%g "$name") && note_item "$was" "$how" "$path" && set_attributes "$how" "$name"
    return
    ;;
  esac
  if ! is_there "$name"; then
    mv -T "$old" "$name" && note_item new - "$path" || return
  elif [ "$how" != new ] && ! is_folder "$name" && ! is_folder "$old"; then
    make_room && { ln "$name" "$new" 2>/dev/null || cp -a "$name" "$new"; } && mv -f -T "$old" "$name" && note_item old "$number" "$path" || return
  else
    make_room && mv -T "$name" "$new" && name_old "$new" && note_item "$old_kind" "$number" "$path" || return
    [ "$how" != new ] || return 0
    mv -T "$old" "$name" || return
  fi
  printf "%s\n" "$line"
}
# Prints the items that have left something to list.
take_item() {
  case $verdict in restore | remove) enter_folder || verdict=later said="the folder of $path has changed since" ;; esac
  case $verdict in
  stays | later)
    [ "$verdict" = stays ] || said="$said, so it stays as it is"
    [ $((left_alone += 1)) -gt "$MOST_NAMED" ] || warn "$said"
    return 0
    ;;
  restore | remove)
    if [ "$key" != "$label.$$.$entry" ]; then
      key=$label.$$.$entry place=""
      append echo "$key begin" || return
    fi
    said="" && exchange || { printf "%s\n" "${said:-cannot take back $path}" >&2 && return 1; }
    ;;
  esac
  case $how in [0-9]*) kind=mode ;; *) kind=path ;; esac
  printf -- "- back %s %s\n" "$kind" "$item" >>"$source"
}
# Moves the items of one run back, and records that for another: FROM KEYS TO LABEL.
move_back() (
  read_plan "$1" "$2" || exit
  run=$3 label=$4 key="" number=0 left_alone=0
  name_record "$run" && make_private "$record" || exit
  items=$(each_item take_item)
  status=$?
  # The listing belongs behind the last item.
  key=$label.$$.left
  [ -z "$items" ] || { lines=$(strictly list_written "$items") && append printf "%s begin\n%s\n" "$key" "$lines"; } || exit
  exit "$status"
)
give_back() { (label=$part part=all && move_back "$run" "$label" "$of" again); }

# The pending changes of an unfinished run have ended with their rollback.
end_pending() {
  printf "%s\n" "$plan" | while IFS=" " read -r word key digest at; do
    [ "$word" = pending ] || continue
    decode "$at"
    case $text in */.quorate-backup."$digest"/old) text=${text%/old} ;; esac
    name_note "$digest"
    { ! is_there "$text" || remove "$text"; } && { ! has_note || rm -f "$note"; } && echo "$key kept -" >>"$source" || exit
  done
}
apply_limits() {
  [ "$#" != 0 ] || return 0
  total=0
  du -s -k "$@" 2>/dev/null | sort -n | while read -r size place; do
    if may_keep "$place" "$((total + size))"; then total=$((total + size)) && continue; fi
    warn "not all that the rollback has replaced is kept, as $said"
    remove "$place"
  done
}

name_record "$of"
case $task in
look-back)
  read_plan "$of" && lines=$(each_item tell_item) || fail
  for word in open closed; do ! has_line "$word" || echo "part $word"; done
  printf "%s\n" "$lines" | shorten
  ;;
differ-back) shown=0 && read_plan "$of" && each_item show_item ;;
*) is_own "$record" || fail "this host has no record of $of" ;;
esac || exit
case $task in look-back | differ-back) exit 0 ;; esac
# A step that is repeated must wait for its first attempt.
exec 7<"$record"
! command -v flock >/dev/null || flock 7 || fail
case $task in
take-back)
  [ "$part" = last ] || echo "- open" >>"$record" || fail
  move_back "$of" "" "$run" "$part" || { give_back; exit 1; }
  ;;
give-back) give_back ;;
close-back)
  [ "$ending" = committed ] || exit 0
  read_plan "$of" && end_pending && echo "- closed" >>"$source" || fail
  with_places apply_limits "$run.$node."
  expire
  ;;
esac
