# Inspects the target of a file. Prints its path; `same`, `new` or `other`, a free slot for the backup, the mode and the
# number of pending changes; and what would change. `differ` shows the differences of a file or of an archive. `whole` succeeds once a folder is complete.
# shellcheck disable=SC2089,SC2090 # $show is a program for `sh -c`
eval "$1"
follow() {
  [ -e "$target" ] || fail "$target is a link to a file that does not exist"
  real=$(readlink -f "$target" && echo .) && may_follow "$target" || fail "$said"
  target=${real%??} via=" (behind the link $1)"
}
inspect() {
  file=$2 wanted=$3 size=$4 asked=$6 owner=$7 via="" changes=""
  resolve "$1"
  target=$path
  case $target in */) target=$target${file##*/} ;; esac
  [ ! -d "$target" ] || fail "$target is a folder: use $target/ as the destination to copy into it"
  [ ! -e "$target" ] || [ -f "$target" ] || fail "$target is not a regular file"
  [ ! -h "$target" ] || follow "$target"
  case $target in ?*/*) pin_folder "${target%/*}" && target=${real%/}/${target##*/} ;; esac
  state=new had=$(printf %o $((0$5 & ~022)))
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
# Takes the node, and further words for the second line.
answer() {
  find_slot "$1" ""
  changes=$target$via:${changes#,}
  [ "$state" != same ] || [ "$slot" = 0 ] || changes=$unfinished
  printf "%s\n//is %s %s %s %s%s\n//%s\n" "$target" "$state" "$slot:${#target}" "$mode" "$slot" "${2:+ $2}" "$changes"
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
  inspect "$@"
  case $state:${1##*/} in new:*[*?]* | new:*"{"*,*"}"*) warn "$target is the name of one new file, and no pattern" ;; esac
  answer "$8"
  ;;
look-line)
  line=$3 pattern=$4
  inspect "${1%/}" "" - - 644 "" ""
  if [ "$state" = new ]; then
    sum=- size=0 changes=" a line is set, but the file does not exist"
  else
    choose_line
    hash_edited() { stage edit_line | sha256sum; }
    count_edited() { stage edit_line | wc -c; }
    sum=$(strictly hash_edited) && size=$(strictly count_edited) || fail
    case $number in none) state=same ;; end) changes=" a line is added" ;; *) changes=" line $number is replaced" ;; esac
  fi
  answer "$2" "${sum%% *} $((size))"
  ;;
differ-line)
  export target="$1" shows="$2"
  line=$3 pattern=$4
  [ ! -f "$target" ] || { choose_line && edit_line | env mode="" sh -c "$show"; }
  ;;
state) inspect "$@" && echo "$state" ;;
whole) name_backup "$@" && { [ -e "$former/whole" ] || { each_shelf is_shelf && [ -e "$shelf/old/whole" ]; }; } ;;
differ)
  export target="$1" shows="$2"
  [ "$#" = 2 ] || exec env mode="$3 $4" sh -c "$show"
  export show
  tar -xf - --to-command="target=\$target/\${TAR_FILENAME#./} mode=\$TAR_MODE sh -c \"\$show\"; cat >/dev/null" 2>/dev/null
  ;;
esac
