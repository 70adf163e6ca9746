# Installs what has changed in a folder, and undoes that.
#
# task        reads                                                      does
# put-in      target node slot state job run wanted part owner listing   installs the archive in its input
# back-in     target node slot state turn listing                        restores the folder
# is-back-in  the same                                                   ends with 0 once nothing is left to restore
# shellcheck disable=SC2317 # functions are passed by name
is_file() { [ -f "$1" ] && [ ! -h "$1" ]; }
# Runs a program on files, each with its own value. Mostly all values are the same.
set_each() {
  program=$1 values=$2 first=${2%%[!0-9:]*} differ=""
  shift 2
  for value in $values; do [ "$value" = "$first" ] || differ=yes; done
  [ -n "$differ" ] || { "$program" "$first" "$@"; return; }
  for value in $values; do "$program" "$value" "$1" && shift || return; done
}
has_acl() { case $(ls -dlL "$1") in ??????????+*) ;; *) false ;; esac; }
# Makes new files again, in a folder that was made in their own. Only so does the kernel pass on a default ACL, or a
# group that the user is not in.
recreate() {
  heir=$(mktemp -d "$above/$at.quorate.XXXXXX") || return
  mv "$heir" "$former/heir" || { rmdir "$heir"; return 1; }
  repack() { stage env TAR_OPTIONS=--no-unquote tar -cf - "$@" | (umask 0 && tar --no-same-permissions -xof - -C "$former/heir"); }
  strictly repack "$@" && { [ -z "$owner" ] || (cd "$former/heir" && chown -R -h "$owner" "$@"); } || return
  # A needless chmod by someone outside the group would clear the setgid bit.
  for mode in $(find "$@" ! -type l -exec stat -c %a {} + | sort -u); do
    find "$@" ! -type l -perm "$mode" -exec sh -c "cd \"\$0\" && find \"\$@\" -prune ! -perm $mode ! -perm $(printf %o $((0$mode | 02000))) -exec chmod $mode {\} \+" "$former/heir" {} + || return
  done
  # Nor can such a user make a setgid program of that group, so it stays as it is.
  find "$@" -type f -perm -2000 -exec sh -c "for it; do [ -g \"\$0/\$it\" ] || ln -f \"\$it\" \"\$0/\$it\" || exit; done" "$former/heir" {} + || return
  for it; do remove "$it" && move "$former/heir/$it" . || return; done
  rmdir "$former/heir"
}
# Without root, a read-only folder cannot be moved.
move() { if is_folder "$1" && [ ! -w "$1" ]; then chmod u+w "$1" && mv "$1" "$2" && chmod u-w "$2/${1##*/}"; else mv "$1" "$2"; fi; }
# New files get the group and the ACL that their own folder would give them, and new folders its setgid bit.
inherit() {
  if has_acl "$above/$at" || has_acl .; then recreate "$@" || return; fi
  [ -g "$above/$at" ] || [ -g "$target" ] || return 0
  # They were staged in the target, and have its group, which a folder without the bit would not give them.
  if [ -g "$above/$at" ]; then group=$(stat -L -c %g "$above/$at") || return; else group=$(id -g); fi
  # Only root and members can give a file to a group, and that would clear setuid and setgid.
  case "$(id -u): $(id -G) " in 0:* | *" $group "*) ;; *) [ ! -g "$above/$at" ] || recreate "$@"; return ;; esac
  case $owner in *:*) ;; *) find "$@" ! -group "$group" \( -type d -o ! -perm -4000 ! -perm -2000 \) -exec chgrp -h "$group" {} + 2>/dev/null ;; esac
  [ ! -g "$above/$at" ] || find "$@" -type d -exec chmod g+s {} +
}
close_new() { find "$@" ! -type l \( -perm -020 -o -perm -002 \) -exec chmod go-w {} +; }
# These two take files of the folder $at. What they replace is kept in old/, and what is new is noted in made/.
add() {
  close_new "$@" && inherit "$@" || return
  for it; do
    if is_folder "$it"; then (cd "$it" && find .); fi >"$former/made/$at$it" || return
    if is_folder "$it" && [ ! -w "$it" ]; then move "$it" "$above/$at" || return; else set -- "$@" "$it"; fi
    shift
  done
  [ "$#" = 0 ] || mv "$@" "$above/$at" || return
  [ ! -e /sys/fs/selinux/enforce ] || (cd "$above/$at" && restorecon -R "$@" 2>/dev/null) || true
}
replace() {
  # Hard links would share the attributes of different files.
  find "$@" -links +1 -exec sh -c "for it; do cp -p \"\$it\" \"\$0\" && mv -f \"\$0\" \"\$it\" || exit; done" "$former/twin" {} + || return
  modes=$(cd "$above/$at" && stat -c %a "$@") && modes=$(echo "$modes" && echo "=" && stat -c %a "$@") || return
  modes=$(echo "$modes" | awk -v task=narrow "$listing") || return
  sizes=$(stat -c %s "$@") && ids=$(cd "$above/$at" && stat -c %u:%g "$@") || return
  chmod 600 "$@" || return
  set_each chown "$ids" "$@" 2>/dev/null || { inherit "$@" && set_each chown "$ids" "$@"; } || [ -n "$owner" ] || return
  [ -z "$owner" ] || chown "$owner" "$@" || return
  cd "$above/$at" && keep_attributes "$@" "$former/new/$at" || return
  ln "$@" "$former/old/$at" 2>/dev/null || { (cd "$former/old/$at" && rm -f "$@") && cp -a "$@" "$former/old/$at"; } || return
  cd "$former/new/$at" && set_each chmod "$modes" "$@" || return
  [ "$(stat -c %s "$@")" = "$sizes" ] || return
  [ "$(stat -c %a "$@")" = "$modes" ] || { said="the file system does not keep the modes" && return 1; }
  # Comparing the times needs no process.
  for it; do
    twin=$former/old/$at$it
    [ "$it" -nt "$twin" ] || [ "$it" -ot "$twin" ] || ! is_same "$it" "$twin" || rm -f "$twin" || return
  done
  mv -f "$@" "$above/$at"
}
# A process for each file would be slow, so they go in batches.
batch() {
  action=$1
  shift
  for name in ./* ./.[!.]* ./..?*; do
    case $action in
    add) is_there "$name" && ! is_there "$above/$at$name" ;;
    replace) is_file "$name" && is_file "$above/$at$name" ;;
    esac || continue
    set -- "$@" "$name"
    [ "$#" -lt 200 ] || { "$action" "$@" && set --; } || return
  done
  [ "$#" = 0 ] || "$action" "$@"
}
# Keeps a link to a folder, and where it leads, so that `take_back` can tell whether it was switched.
note_link() { kept=$(mktemp -d "$former/link.XXXXXX") && pin_folder "$1" && ln -s "$1" "$kept/named" && ln -s "$real" "$kept/real"; }
place() {
  at=$1
  cd "$former/new/$1" && batch replace && batch add || return
  for it in "$former/new/$1"* "$former/new/$1".[!.]* "$former/new/$1"..?*; do
    is_there "$it" || continue
    name=${it#"$former/new/"}
    there=$above/$name
    if is_folder "$it" && [ -d "$there" ]; then
      [ ! -h "$there" ] || { may_follow "$there" && note_link "$there"; } || return
      { [ -w "$it" ] || chmod u+w "$it"; } && mkdir "$former/old/$name" "$former/made/$name" && place "$name/" || return
    elif is_folder "$it" || is_folder "$there"; then
      said="$there: cannot replace a file with a folder, or a folder with a file"
      return 1
    else
      (at=$1 && cd "$former/new/$1" && close_new "./${it##*/}" && inherit "./${it##*/}") || return
      [ -n "$owner" ] || { ids=$(stat -c %u:%g "$there") && chown -h "$ids" "$it"; } || return
      cp -a -l "$there" "$former/old/$name" 2>/dev/null || cp -a "$there" "$former/old/$name" || return
      ! is_same "$it" "$former/old/$name" || rm -f "$former/old/$name" || return
      mv -f -T "$it" "$there" || return
    fi
  done
}
# Prints the files of a folder that a list has (1) or lacks (0).
sift() {
  (cd "$2" && find . ! -type d) | awk -v own="$3" "NR == FNR { made[\$0]; next } (\$0 in made) == own && (!own || /^[.][\\/]/)" "$1" -
}
# Removes what was new. Files that others have put into a new folder stay.
unmake() {
  [ -s "$1" ] && is_folder "$2" && [ -n "$(sift "$1" "$2" 0)" ] || { remove "$2"; return; }
  sift "$1" "$2" 1 | tr "\n" "\0" | (cd "$2" && xargs -0 -r rm -f) || return
  find "$2" -depth -type d -exec rmdir {} + 2>/dev/null || true
}
# `mv` refuses a link that a node with the same folder has restored already.
is_same_link() { [ -h "$1" ] && [ -h "$2" ] && [ "$(readlink "$1")" = "$(readlink "$2")" ]; }
# Takes back what is kept in a folder.
restore() {
  for it in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    there=$above/${it#*/}
    if is_folder "$it"; then
      restore "$it"
    elif is_there "$it"; then
      case $it in
      # What has not left new/ was made by another node that shares the folder.
      made/*) is_there "new/${it#*/}" || unmake "$it" "$there" ;;
      *) { is_file "$it" && is_file "$there" && [ "$it" -ef "$there" ]; } || mv -f -T "$it" "$there" || is_same_link "$it" "$there" ;;
      esac || is_left=yes
    fi
  done
}
take_back() {
  cd "$former" || return
  for kept in link.*; do
    [ ! -d "$kept" ] || [ "$kept/named" -ef "$kept/real" ] || fail "$(readlink "$kept/named") leads to another folder now; the old files are in $former/old"
  done
  restore made
  restore old
  [ -z "$is_left" ] && cd / && remove "$former"
}
# Checks that the archive has all of the folder, or the part that was chosen. Of a whole one it drops what is there already.
verify() {
  found=$(strictly list_all "$new") && plain=$(make_plain "$found" 16) && hash_text "$plain" || return
  printf "%s\n" "$plain" >"$former/wrote" || return
  if [ "$sum" = "$part" ]; then
    [ -d "$target" ] || { said="$target has gone since it was compared: copy it again" && return 1; }
    return 0
  fi
  plain=$(make_plain "$found" 64) && hash_text "$plain" || return
  [ "$sum" = "$wanted" ] || { said="what has arrived is not what was sent" && return 1; }
  [ -d "$target" ] || return 0
  found=$(strictly list_named "$target" "$plain") && compared=$(compare "$found" "$plain" 0) || return
  drop() {
    printf "%s\n" "$compared" = "$plain" | stage awk "is_wanted && !(\"+\" \$0 in changed) && \$1 != \"folder\"
      \$0 == \"=\" { is_wanted = 1 } { changed[\$0] }" | with_names rm -f
  }
  (cd "$new" && strictly drop)
}
# New files get the group of the target, not of the folder above it.
imitate() {
  [ ! -g "$target" ] || { ids=$(stat -L -c %g "$target") && chgrp "$ids" "$new" && chmod g+s "$new"; }
  [ -g "$target" ] || [ ! -g "$new" ] || chmod g-s "$new"
} 2>/dev/null
# A change of the owner clears setuid and setgid.
give_away() {
  find new -type f -perm -4000 -print0 >setuid && find new -type f -perm -2000 -print0 >setgid && chown -R -h "$owner" new &&
    xargs -0 -r chmod u+s <setuid && xargs -0 -r chmod g+s <setgid
}
# The steps above change the working folder, so they need absolute paths.
anchor() {
  target=$1 former=$origin
  case $target in /*) ;; *) target=$PWD/$target ;; esac
  above=${target%/*} name=${target##*/} is_left=""
  case $name in . | ..) target=$(cd "$target" && pwd -P) && above=${target%/*} name=${target##*/} || fail ;; esac
  new=$former/new/$name
}
is_as_written() {
  is_folder "$kept" && [ -d "$1" ] || return
  if [ ! -e "$kept/wrote" ]; then
    edited=$(TZ=UTC0 find "$1/." ! -type d -exec stat -c %z {} +) && is_before_backup "$(echo "$edited" | sort | tail -n 1)"
    return
  fi
  plain=$(cat "$kept/wrote") && found=$(strictly list_named "$1" "$plain") && there=$(make_plain "$found" 16) &&
    there=$(without_modes "$there") && [ "$there" = "$(without_modes "$plain")" ]
}
# Prints an item for each file in this folder of the backup.
write_items() {
  for it in "$kept/$1"/* "$kept/$1"/.[!.]* "$kept/$1"/..?*; do
    inside=${it#"$kept/"}
    there=$above/${inside#*/}
    if is_folder "$it"; then
      write_items "$inside" || return
    elif is_there "$it"; then
      cd -P "${there%/*}/" || return
      case $1 in made*) write_item new - "${PWD%/}/${it##*/}" ;; *) write_item old "$inside" "${PWD%/}/${it##*/}" ;; esac
    fi
  done
}
describe_folder() { items=$(write_items made && write_items old) && printf "%s\n" "$items" && strictly list_written "$items"; }
back_in() {
  if ! is_there "$kept"; then
    [ "$slot" != "$own" ] || [ "$state" = same ] || [ "$task" = is-back-in ] || fail "the backup of $1 is gone"
    return 0
  fi
  [ "$slot" = "$own" ] || is_as_written "$1" || keep_backup "$1"
  [ "$task" = back-in ] || exit 1
  (anchor "$1" && unshelve && take_back) && mark_change restored
}
case $task in
put-in)
  had=folder
  [ "$state" != same ] || take_over "$target" "$node" "$slot"
  name_backup "$target" "$node" "$slot" && anchor "$target" && unshelve || fail
  umask 077
  # An earlier attempt was interrupted.
  [ ! -e "$former" ] || take_back || fail
  mkdir "$former" && cd "$former" || fail
  # `tar` does not expect a default ACL to narrow its modes.
  ! has_acl . || setfacl -b . 2>/dev/null
  mkdir new old made "$new" || fail
  [ ! -d "$target" ] || imitate
  said=$(umask 0 && tar -xpof - -C "$new" 2>&1) || {
    # `tar` does not always name this cause.
    [ "$(df -P -k . | awk "END { print \$(NF - 2) }")" -ge 16 ] || said="No space left on device"
    take_back
    fail "$said"
  }
  said=""
  write_note "$had"
  verify && { [ -z "$owner" ] || give_away; } && place "" && true >"$former/whole" || { take_back && rm -f "$note"; fail "$said"; }
  cd / && remove "$former/new" && shelve "$former/whole" && record_change describe_folder && tell_backup
  ;;
back-in | is-back-in) each_slot back_in "$target" "$node" "$slot" "$turn" ;;
esac
