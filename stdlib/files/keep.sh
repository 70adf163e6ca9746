# Records what a run changes on this host, and keeps what its commits replace. record.awk describes the record.
#
# Reads  $node, $run and $keep, and what `name_backup`, `read_note` and `locate` have set.
# Sets   $line_end, $text, $record, $key and $place.
line_end="
"
substitute() {
  unread=$1 text=""
  while case $unread in *"$2"*) ;; *) false ;; esac; do text=$text${unread%%"$2"*}$3 unread=${unread#*"$2"}; done
  text=$text$unread
}
# These two set $text: a path as one word of a record, and back.
encode() { substitute "$1" % %25 && substitute "$text" "$line_end" %0A && substitute "$text" " " %20; }
decode() { substitute "$1" %20 " " && substitute "$text" %0A "$line_end" && substitute "$text" %25 %; }
is_own() { [ ! -h "$1" ] && [ -O "$1" ]; }
make_private() { is_own "$1" || (umask 077 && set -C && : >"$1"); }
name_record() { record=/var/tmp/quorate-changes.$1.$node.${account:=$(id -u)}; }
name_entry() { key=k${digest%"${digest#????????????}"}; }
# Takes HOW, the place of the old version, and the path. Leaves that in $text.
write_item() {
  encode "$2" && inside=$text && encode ".$3" && printf "%s item %s %s %s\n" "$key" "$1" "$inside" "$text"
}
count_entries() { find "$1" -print0 2>/dev/null | tr -dc "\0" | head -c "$(($2 + 1))" | wc -c; }
# Sets $old_kind, the HOW of an item with this old version.
name_old() { old_kind=old && { ! is_folder "$1" || old_kind=old:$(($(count_entries "$1" 999999999))); }; }
# Takes MODE:UID:GID. With five digits, chmod also clears the setgid bit of a folder.
set_attributes() { chown -h "${1#*:}" "$2" && chmod "00${1%%:*}" "$2"; }
write_left() { printf "%s left %s %s\n" "$key" "$1" "$text"; }
# Lists all that is at or below the paths of some items.
list_written() {
  [ -n "$1" ] && cd / || return 0
  printf "%s\n" "$1" | stage sed "s/.* /- - - /; s/%20/ /g" | stage with_names sh -c "find \"\$@\" $survey" sh | tabulate | sed "s/^/$key left /"
}
# Takes a command that prints the lines of an entry. The change itself is made, so a failure here must not fail the step.
record_change() {
  [ "$run" = - ] || (
    unset CDPATH
    name_record "$run" && name_entry && make_private "$record" && locate && lines=$("$@") && encode "$kept" &&
      printf "%s begin\n%s at %s %s\n%s\n" "$key" "$key" "$text" "$digest" "$lines" >>"$record"
  ) 2>/dev/null || warn "cannot record the change of $target in /var/tmp, so roll-back will not know of it"
}
mark_change() { name_record "$noted_run" && name_entry && { ! is_own "$record" || echo "$key $1" >>"$record" || true; }; }
drop_change() {
  mark_change drop
  is_own "$record" && count=$(awk "\$2 ~ /^(begin|adopted)\$/ { open[\$1] } \$2 == \"kept\" && \$1 in open { count++ }
    \$2 ~ /^(kept|drop)\$/ { delete open[\$1] } END { for (key in open) count++; print count + 0 }" "$record") || return 0
  [ "$count" != 0 ] || rm -f "$record" || true
}
# The lines of the entry $key, unless its change has ended.
read_entry() {
  awk -v key="$key" "\$1 == key { line[++count] = \$0 } \$1 == key && \$2 ~ /^(begin|kept|drop)\$/ { count = 0 }
    END { for (at = 1; at <= count; at++) print line[at] }" "$record"
}

# A store is the folder of one account on one file system. The file $stores lists them.
name_stores() { stores=/var/tmp/quorate-kept.${account:=$(id -u)}; }
# Calls a function with each place in the stores whose name begins so.
with_places() {
  action=$1 prefix=$2
  set --
  name_stores
  ! is_own "$stores" || while read -r listed; do
    decode "$listed" && is_own "$text" || continue
    for found in "$text/$prefix"*; do ! is_there "$found" || set -- "$@" "$found"; done
  done <"$stores"
  "$action" "$@"
}
# Where a hard link works, `mv` renames and does not copy.
try_store() {
  store=$top/.quorate-kept.$account is_new=""
  is_there "$store" || { mkdir -m 700 "$store" && is_new=yes; } || return
  is_own "$store" && place=$(mktemp -d "$store/$run.$node.XXXXXX") || return
  ln "$witness" "$place/old" && return
  rmdir "$place" ${is_new:+"$store"}
  return 1
} 2>/dev/null
is_neutral() { [ -k "$top/" ] || { [ -O / ] && [ -O "$top/" ]; }; }
is_writable() { [ -w "$top/" ]; }
try_tops() {
  top="" below=${2#/}/
  while { ! "$1" || ! try_store; }; do
    [ -n "${below#/}" ] || { top=/var/tmp && try_store; return; }
    top=$top/${below%%/*} below=${below#*/}
  done
}
# Sets $place to a new folder in a store, on the file system of this folder. Like a shelf, a store stays out of the
# folders of users and applications if it can.
find_place() {
  name_stores
  witness=$1/.quorate-witness.$$ place=""
  (set -C && : >"$witness") 2>/dev/null || return
  try_tops is_neutral "$1" || try_tops is_writable "$1" || place=""
  rm -f "$witness" ${place:+"$place/old"} && [ -n "$place" ] && make_private "$stores" && encode "$store" || return
  while read -r listed; do [ "$listed" != "$text" ] || return 0; done <"$stores"
  printf "%s\n" "$text" >>"$stores"
}
# Takes a path, and the kilobytes that the run would then keep. Otherwise $said has the reason.
may_keep() {
  said="a run keeps at most 100 MB on a host"
  [ "$2" -le 102400 ] && blocks=$(stat -f -c "%a %b" "$1") || return
  said="less than a tenth of its file system is free"
  [ $((${blocks% *} * 10)) -ge "${blocks#* }" ]
}
remove_expired() {
  find /var/tmp/quorate-changes.*."$account" "$@" -prune -user "$account" -mtime +29 2>/dev/null | while IFS= read -r found; do remove "$found"; done
}
expire() { with_places remove_expired "" || true; }

has_old_version() {
  [ ! -h "$kept" ] || return
  [ -f "$kept" ] || is_there "$kept/item" || { [ -d "$kept/old" ] && [ -n "$(find "$kept/old" ! -type d | sed 1q)" ]; }
}
measure_with_backup() { sizes=$(du -s -k -c "$kept" "$@" 2>/dev/null); size=${sizes##*"$line_end"} size=${size%%[!0-9]*}; }
# An earlier run has left this change unfinished, so it counts as one of the run that finishes it.
adopt_change() {
  lines=$(read_entry) && [ -n "$lines" ] || return
  drop_change
  name_record "$run" && make_private "$record" && printf "%s adopted\n%s\n" "$key" "$lines" >>"$record"
}
# A command of the run may have changed the files further.
list_again() {
  read -r first <"$record" && [ "$first" = "- commands" ] || return 0
  names=$(read_entry | sed -n "s/%20/ /g; s/^[^ ]* left [^ ]* [^ ]* [^ ]* /- /p") && [ -n "$names" ] || return 0
  found=$(strictly list_named "" "$names") && [ -n "$found" ] || return 0
  printf "%s\n" "$found" | sed "s/^/$key left /" >>"$record"
}
# At the commit of the change of a path: moves its backup to a store.
keep_change() (
  name_record "$noted_run" && name_entry && is_own "$record" || exit 0
  if [ "$noted_run" = "$run" ]; then list_again; else adopt_change || exit 0; fi
  where=-
  if [ "$keep" != no ] && has_old_version; then
    with_places measure_with_backup "$run.$node."
    if may_keep "${holder%/*}/" "${size:-0}" && said="it cannot be moved to a private folder" && find_place "${holder%/*}" && mv "$kept" "$place/old"; then
      encode "$place/old" && where=$text
    else
      warn "the old version of $1 is not kept, as $said"
    fi
  fi
  echo "$key kept $where" >>"$record"
  expire
)
