# Changes links and folders, and removes paths. KIND is `link`, which also reads $source; `folder`, with $owner and
# $asked; or `removal`.
#
# task          reads                            does
# look-KIND     target node                      replies as look.sh does
# put-KIND      target node slot state job run   changes the path, and prints how to restore it by hand
# back-path     target node slot state turn      restores it
# is-back-path  the same                         ends with 0 once nothing is left to restore
#
# A backup is a folder. It has `item` if there was a link or a path to remove, and `whole`, which says what the step did.
unset CDPATH

# Sets $target to an absolute path without links above its last name, and $first_new to the first of its folders that is missing.
pin_path() {
  [ -n "$1" ] || fail "the path is empty"
  resolve "$1"
  case $path in /*) ;; *) path=${PWD%/}/$path ;; esac
  # With a final slash, a path would stand for what its link leads to.
  path=${path%/}/
  while case $path in */./*) ;; *) false ;; esac; do path=${path%%/./*}/${path#*/./}; done
  path=${path%/}
  [ -n "$path" ] || fail "this cannot be done to /"
  folder=${path%/*} missing=/${path##*/}
  while [ ! -d "$folder/" ]; do missing=/${folder##*/}$missing folder=${folder%/*}; done
  case $missing/ in */../*) fail "write $1 without .." ;; esac
  real=$(cd -P "$folder/" 2>/dev/null && pwd -P && echo .) || fail "this user may not look into ${folder:-/}"
  real=${real%??} first_new=${missing#/}
  target=${real%/}$missing first_new=${real%/}/${first_new%%/*}
  while [ -n "$folder" ]; do
    [ ! -h "$folder" ] || may_follow "$folder" || fail "$said"
    folder=${folder%/*}
  done
}
# Each of these sets $state and $changes, or refuses. An earlier step of a dry run may remove the cause of an $obstacle.
inspect_link() {
  [ -n "$source" ] || fail "the target of the link $target is empty"
  case $source in "~"*) resolve "$source" && source=$path ;; esac
  case $source in /*) reached=$source ;; *) reached=${target%/*}/$source ;; esac
  state=new changes="new link to $source"
  [ -e "$reached" ] || obstacle="$reached does not exist"
  [ -d "${target%/*}/" ] || obstacle="the folder ${target%/*} does not exist"
  if [ -h "$target" ]; then
    was=$(readlink "$target") || fail
    state=other changes="leads to $source instead of $was"
    [ "$was" != "$source" ] || [ -n "$obstacle" ] || state=same
    ! leads_to_itself || obstacle="it would lead to itself"
  elif [ -e "$target" ]; then
    if [ -d "$target" ]; then obstacle="a folder is in its place"; else obstacle="a file is in its place"; fi
  fi
}
leads_to_itself() { case $reached/ in "$target"/*) ;; *) false ;; esac; }
inspect_folder() {
  if [ -h "$target" ] && [ -d "$target" ]; then may_follow "$target" && pin_folder "$target" && target=$real || fail "$said"; fi
  if [ -d "$target" ]; then
    known=$(stat -c "%a /%U:%G/%u:%g/%U:%g/%u:%G/%U/%u/:%G/:%g/" "$target") || fail
    had=${known%% *} state=other changes=""
    read_mode "$had"
    compare_attributes "${known#* /}"
    changes=${changes#, }
    [ -n "$changes" ] || state=same
    # Only a folder that the user may write can hold the backup.
    [ -w "${target%/*}/" ] || side=in
  else
    read_mode "$(printf %o $((0777 & ~0$(umask))))"
    state=new changes="new folder, mode $mode${owner:+, owner $owner}"
    ! is_there "$first_new" || obstacle="$first_new is no folder"
  fi
}
inspect_removal() {
  state=same
  is_there "$target" || return 0
  [ ! -d "$target" ] || case $target in /*/*) ;; *) fail "$target is a top-level folder" ;; esac
  export target
  mount=$(awk "{ name = \$5; gsub(/\\\\040/, \" \", name); gsub(/\\\\011/, \"\\t\", name); gsub(/\\\\012/, \"\\n\", name) }
    index(name \"/\", ENVIRON[\"target\"] \"/\") == 1 { print name; exit }" /proc/self/mountinfo) || fail
  [ -z "$mount" ] || obstacle="$mount is a mount"
  state=other changes="the file is removed"
  [ ! -d "$target" ] || changes="the folder is removed, with all that is in it"
  [ ! -h "$target" ] || changes="the link to $(readlink "$target") is removed"
}
inspect_path() {
  kind=${task#*-} obstacle="" side=""
  case $kind:/$1/ in removal:*/../*) fail "write $1 without .." ;; esac
  pin_path "$1"
  "inspect_$kind"
}

# The backup is the working folder from here on, so that nobody can put another in its place.
make_backup() { { is_own "$former" || mkdir -m 700 "$former"; } && cd -P "$former" && [ -O . ]; }
put_link() {
  make_backup && rm -f new item && ln -s -- "$source" new || return
  [ "$state" = new ] || { cp -a "$target" item && ids=$(stat -c %u:%g item) && { chown -h "$ids" new 2>/dev/null || true; }; } || return
  printf "link %s\n" "$source" >deed && mv -f -T new "$target"
}
put_folder() {
  if [ "$state" = new ]; then
    mkdir -p "${target%/*}/" && make_backup && printf "folder %s\n" "$first_new" >deed && mkdir ${asked:+-m 700} "$target" || return
  else
    before=$(stat -c %a:%u:%g "$target") && make_backup && printf "attributes %s\n" "$before" >deed || return
  fi
  { [ -z "$owner" ] || chown -h "$owner" "$target"; } && { [ -z "$asked" ] || chmod "00$mode" "$target"; }
}
put_removal() {
  make_backup && ! is_there item && echo removal >deed && mv -T "$target" item
}
describe_link() {
  if [ "$state" = new ]; then write_item new - "$target"; else write_item old item "$target"; fi &&
    sum=$(printf %s "$source" | sha256sum) && ids=$(stat -c "%u %g" "$target") && write_left "link - ${sum%% *} $ids"
}
describe_folder() {
  [ "$state" = new ] || { after=$(stat -c %a:%u:%g "$target") && write_item "$before" "$after" "$target"; return; }
  write_item new - "$first_new" || return
  while encode ".$target" && write_left "folder - - - -" && [ "$target" != "$first_new" ]; do target=${target%/*}; done
}
describe_removal() { name_old "$kept/item" && write_item "$old_kind" item "$target"; }

# The file `whole` is called `deed` until the step is complete.
read_deed() { deed=$(cat "$1") && detail=${deed#* } deed=${deed%% *}; }
is_as_written() {
  case $deed in
  link) [ -h "$1" ] && [ "$(readlink "$1")" = "$detail" ] ;;
  removal) ! is_there "$1" ;;
  esac
}
# Takes the target and its backup.
restore_path() {
  case $deed in
  link | removal)
    if is_there "$2/item"; then
      # A service may have recreated the folder.
      ! is_there "$1" || { ! is_folder "$1" && ! is_folder "$2/item"; } || mv -T "$1" "$2/newer" || return
      mv -f -T "$2/item" "$1"
    elif [ "$deed" = link ] && is_as_written "$1"; then
      rm -f "$1"
    fi
    ;;
  attributes) set_attributes "$detail" "$1" ;;
  esac && cd / && remove "$holder" || return
  # What others have put into a new folder stays.
  folder=$1
  [ "$deed" != folder ] || while { [ ! -d "$folder" ] || rmdir "$folder" 2>/dev/null; } && [ "${#folder}" -gt "${#detail}" ]; do folder=${folder%/*}; done
}
back_path() {
  if ! is_there "$kept"; then
    [ "$slot" != "$own" ] || [ "$state" = same ] || [ "$task" = is-back-path ] || fail "the backup of $1 is gone"
    return 0
  fi
  [ -f "$kept/whole" ] && read_deed "$kept/whole" && { [ "$slot" = "$own" ] || is_as_written "$1"; } || keep_backup "$1"
  [ "$task" = back-path ] || exit 1
  restore_path "$1" "$kept" && mark_change restored
}
# From this answer, a summary has the command that restores the target by hand.
tell_restore() {
  locate && read_deed "$kept/whole" || return 0
  case $deed in
  folder) set -- rmdir "$target" ;;
  attributes) set -- sh -c "chown ${detail#*:} \"\$0\" && chmod 00${detail%%:*} \"\$0\"" "$target" ;;
  *) if is_there "$kept/item"; then set -- mv -f -T "$kept/item" "$target"; else set -- rm "$target"; fi ;;
  esac
  printf "restore:"
  for word; do encode "$word" && printf " %s" "$text"; done
}

case $task in
look-*)
  written=$target
  inspect_path "$written"
  case $kind:$state:${written##*/} in removal:same:*[*?]*) warn "$target is the name of one file, and no pattern" ;; esac
  find_slot "$node" "$side"
  changes="$target: $changes${obstacle:+, but $obstacle}"
  [ "$state" != same ] || [ "$slot" = 0 ] || changes=$unfinished
  printf "%s\n//is %s %s %s\n//%s\n" "$target" "$state" "$side$slot:${#target}" "$slot" "$changes"
  ;;
put-*)
  written=$target
  name_backup "$written" "$node" "$slot"
  [ "$state" != same ] || { write_note same && exit 0; }
  inspect_path "$written"
  [ "$target" = "$written" ] || fail "$written leads to $target now"
  [ -z "$obstacle" ] || fail "cannot change $target: $obstacle"
  [ "$state" != same ] || fail "$target has been changed by somebody else just now"
  unshelve || fail
  write_note "$kind"
  if ! "put_$kind" || ! mv deed whole; then
    if [ -f "$former/deed" ] && read_deed "$former/deed"; then holder=$former && restore_path "$target" "$former"; else rmdir "$former"; fi 2>/dev/null
    rm -f "$note"
    exit 1
  fi
  cd / && shelve "$former/whole"
  record_change "describe_$kind"
  tell_restore
  ;;
back-path | is-back-path) each_slot back_path "$target" "$node" "$slot" "$turn" ;;
esac
