# Inspects the target of a file, and changes nothing.
#
# task         reads                                                  does
# look         target file wanted size source_mode asked owner node   prints a reply, with the `mode` that the file gets
# look-line    target line pattern node                               the same, and the `sum` and `size` of the new content
# is-put       as `look`                                              ends with 0 if the file is as wanted, and 1 if not
# is-whole     target node slot state                                 the same for a folder, a link or a removal
# differ       target shows source_mode mode                          compares the file with its input
# differ-line  target shows line pattern                              compares it with its new content
# differ-in    target shows                                           compares a folder with the archive in its input
#
# A reply has the path; `//is STATE SLOT PENDING NAME=VALUE…`; and what would change. STATE is `same`, `new` or `other`,
# SLOT is free for the backup, and PENDING counts the unfinished changes.
# shellcheck disable=SC2089,SC2090 # $show is a program for `sh -c`
follow() {
  [ -e "$target" ] || fail "$target is a link to a file that does not exist"
  real=$(readlink -f "$target" && echo .) && may_follow "$target" || fail "$said"
  target=${real%??} via=" (behind the link $1)"
}
inspect() {
  via="" changes=""
  resolve "$target"
  target=$path
  case $target in */) target=$target${file##*/} ;; esac
  [ ! -d "$target" ] || fail "$target is a folder: use $target/ as the destination to copy into it"
  [ ! -e "$target" ] || [ -f "$target" ] || fail "$target is not a regular file"
  [ ! -h "$target" ] || follow "$target"
  case $target in ?*/*) pin_folder "${target%/*}" && target=${real%/}/${target##*/} ;; esac
  state=new had=$(printf %o $((0$source_mode & ~022)))
  if [ -e "$target" ]; then
    known=$(stat -c "%a %s %h /%U:%G/%u:%g/%U:%g/%u:%G/%U/%u/:%G/:%g/" "$target") || fail
    had=${known%% *} known=${known#* } state=other sum=""
    [ "${known%% *}" != "$size" ] || hash_file "$target" "$size" || fail
    [ "$sum" = "$wanted" ] || changes=", existing file gets new content"
  fi
  read_mode "$had"
  if [ "$state" = new ]; then
    changes=", new file, mode $mode${owner:+, owner $owner}"
    case $target in */*) [ -d "${target%/*}/" ] || changes="$changes, but its folder is missing" ;; esac
    return
  fi
  known=${known#* } count=${known%% *} known=${known#* /}
  compare_attributes "$known"
  [ -n "$changes" ] || state=same
  [ "$count" = 1 ] || changes="$changes; its other hard links keep the old file"
}
# Takes the NAME=VALUE words of the reply.
answer() {
  find_slot "$node" ""
  changes=$target$via:${changes#,}
  [ "$state" != same ] || [ "$slot" = 0 ] || changes=$unfinished
  printf "%s\n//is %s %s %s %s\n//%s\n" "$target" "$state" "$slot:${#target}" "$slot" "$*" "$changes"
}
show="
  for mode in \$mode \$(! test -e \"\$target\" || stat -L -c %a \"\$target\" || echo 0); do
    [ \$((0\$mode & 4)) = 4 ] || [ \"\$shows\" = yes ] || {
      cmp -s \"\$target\" - || printf \"%s is private; show-private shows the differences\\\\n\" \"\$target\"
      exit
    }
  done
  exec diff -u -N -L \"\$target\" -L \"\$target (new)\" \"\$target\" -"
case $task in
look)
  written=$target
  inspect
  case $state:${written##*/} in new:*[*?]* | new:*"{"*,*"}"*) warn "$target is the name of one new file, and no pattern" ;; esac
  answer "mode=$mode"
  ;;
look-line)
  target=${target%/} file="" wanted=- size=- source_mode=644 asked="" owner=""
  inspect
  if [ "$state" = new ]; then
    sum=- size=0 changes=" a line is set, but the file does not exist"
  else
    choose_line
    hash_edited() { stage edit_line | sha256sum; }
    count_edited() { stage edit_line | wc -c; }
    sum=$(strictly hash_edited) && size=$(strictly count_edited) || fail
    case $number in none) state=same ;; end) changes=" a line is added" ;; *) changes=" line $number is replaced" ;; esac
  fi
  answer "mode=$mode" "sum=${sum%% *}" "size=$((size))"
  ;;
is-put)
  state=$(inspect && echo "$state") || exit 2
  [ "$state" = same ]
  ;;
is-whole)
  # A path that was up to date has only got a note.
  [ "$state" != same ] || exit 0
  name_backup "$target" "$node" "$slot" && { [ -e "$former/whole" ] || { each_shelf is_shelf && [ -e "$shelf/old/whole" ]; }; }
  ;;
differ)
  export target shows
  exec env mode="$source_mode $mode" sh -c "$show"
  ;;
differ-line)
  export target shows
  [ ! -f "$target" ] || { choose_line && edit_line | env mode="" sh -c "$show"; }
  ;;
differ-in)
  export target shows show
  tar -xf - --to-command="target=\$target/\${TAR_FILENAME#./} mode=\$TAR_MODE sh -c \"\$show\"; cat >/dev/null" 2>/dev/null
  ;;
esac
