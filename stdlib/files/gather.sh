# Serves `fetch`.
#
# task  reads      does
# find  file how   prints the local name, the kind, the mode and the path of each file; `how` is `literal` or `pattern`
# send  file       prints the archive of a folder
resolve "$file"
describe() {
  case $1 in /*) whole=$1 ;; *) whole=$PWD/${1#./} ;; esac
  resolve "$whole"
  path=${path%/}
  # What the login cannot see is private.
  kind=hidden mode=600
  if [ -e "$1" ]; then
    if [ -d "$1" ]; then kind=folder; else kind=file mode=$(stat -L -c %a "$1") || fail; fi
  fi
  printf "%s%s//is %s %s//at %s//" "$next" "$2" "$kind" "$mode" "${path:-/.}"
  next="//next "
}
next="" pattern=$path
case $task in
find)
  if [ "$how" = literal ] || is_there "$path" || case $path in *[*?[]*) false ;; esac; then
    name=${path%/} name=${name##*/}
    case $name in "" | ..) name=. ;; esac
    describe "$path" "$name"
    exit
  fi
  # Matches keep their path below the last folder without a wildcard, so that equal names do not meet.
  fixed=${pattern%%[*?[]*}
  fixed=${fixed%"${fixed##*/}"} IFS=""
  # To dash, `[^a]` is one of `^` and `a`.
  while case $pattern in *"[^"*) ;; *) false ;; esac; do pattern=${pattern%%"[^"*}"[!"${pattern#*"[^"}; done
  for match in $pattern; do
    case /${match#"$fixed"}/ in */./* | */../*) continue ;; esac
    name=${match#"$fixed"}
    if [ -f "$match" ] || [ -d "$match" ]; then describe "$match" "${name%/}"; fi
  done
  rest=${pattern#"$fixed"}
  while [ "$rest" != "${rest%/*}" ]; do
    rest=${rest%/*}
    for match in $fixed$rest; do [ ! -d "$match" ] || [ -e "$match/." ] || warn "this user may not look into $match, so its files are left out"; done
  done
  [ -n "$next" ] || fail "no file matches $pattern"
  ;;
send)
  [ "$(stat -f -c %T "$path" 2>/dev/null)" != proc ] || fail "tar reads the files in $path as empty; fetch them with a pattern"
  outside=$(unset CDPATH && cd -P "$path" && find . -type l -exec sh -c "for it; do case \$(readlink \"\$it\") in /*) ;; *) case \$(readlink -f \"\$it\")/ in \"\$PWD\"/*) continue ;; esac ;; esac; echo \"\$it\"; break; done" sh {} + 2>/dev/null | sed -n 1p)
  [ -z "$outside" ] || warn "links such as $path${outside#.} arrive without the files that they lead to"
  { said=$(tar -C "$path" -cf - . 2>&1 >&9); } 9>&1 && exit
  [ "$?" = 1 ] || fail "$said"
  # A file that grows or goes meanwhile is no failure. But GNU tar also ends with 1 if it pads a file that shrank.
  echo "$said" | while read -r line; do
    case $line in
    *": file changed as we read it" | *": File removed before we read it" | *": socket ignored") ;;
    *) fail "$line" ;;
    esac
  done
  ;;
esac
