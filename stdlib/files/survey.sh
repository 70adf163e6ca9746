# Inspects the target of a folder, and replies as look.sh does. The reply has the `names` of the entries that differ, and
# the hash of that `part`; both are `-` for the whole folder.
#
# task     reads
# look-in  target file wanted owner node listing; the listing of the source from its input
resolve "$target"
target=$path
# As with rsync: a folder keeps its name, and what is in `conf.d/` goes without it.
case $file in
*/ | . | .. | */. | */..) target=${target%/} ;;
*)
  name=${file##*/}
  case $target in
  */) target=$target$name ;;
  "$name" | */"$name") ;;
  *) fail "use $target/ as the destination to copy the folder itself, or $file/ as the source to copy only its contents" ;;
  esac
  ;;
esac
[ -n "$target" ] || fail "cannot copy the contents of a folder to /: copy each item separately"
if [ -h "$target" ] && [ -d "$target" ]; then
  may_follow "$target" || fail "$said"
  pin_folder "$target" && target=$real
fi
case $target in */. | */..) ;; ?*/*) pin_folder "${target%/*}" && target=${real%/}/${target##*/} ;; esac
name_backup "$target" "$node" 0
[ -d "${above:-.}" ] || fail "the folder ${above%/} does not exist"
unpack() { stage base64 -d | gzip -d; }
plain=$(strictly unpack) || fail
state=new found="" trusts=0 side="" part=- names=-
if is_there "$target"; then
  [ -d "$target" ] || fail "$target: cannot replace a file with a folder, or a folder with a file"
  found=$(strictly list_named "$target" "$plain") && there=$(make_plain "$found" 64) &&
    there=$(without_modes "$there") && hash_text "$there" &&
    devices=$(stat -L -c %d "$target" "${above:-.}") || fail
  state=other
  [ "$sum" != "$wanted" ] || trusts=1
  # A rename is atomic only within a file system.
  case $target in . | .. | */. | */..) side=in ;; esac
  [ -w "${above:-.}" ] && [ "${devices%%[!0-9]*}" = "${devices##*[!0-9]}" ] || side=in
fi
compared=$(compare "$found" "$plain" "$trusts") && changes=$(printf "%s\n" "$compared" | sed -n "s/^!//p") || fail
if [ -z "$compared" ]; then
  if [ "$trusts" = 1 ]; then state=same; else changes="$target: existing folder gets new content"; fi
elif [ "$state" = other ] && [ "${#compared}" -lt 600000 ]; then
  chosen=$(printf "%s\n" "$compared" | sed -n "s/^+//p") && hash_text "$chosen" || fail
  encode() { printf "%s\n" "$chosen" | stage cut -d " " -f 4- | stage base64 | tr -d "\n"; }
  case $chosen in *"file "*" ? ./"*) ;; *) part=$sum names=$(strictly encode) || fail ;; esac
fi
find_slot "$node" "$side"
[ "$state" != same ] || [ "$slot" = 0 ] || changes=$unfinished
printf "%s\n//is %s %s %s part=%s names=%s\n//%s\n" "$target" "$state" "$side$slot:${#target}" "$slot" "$part" "$names" "$changes"
