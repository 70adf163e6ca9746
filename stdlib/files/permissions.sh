# Functions for the owner and the mode that a step has asked for.
#
# Reads  $owner, $asked and $had, the present mode.
# Sets   $mode and $changes.
apply_mode() {
  bits=$((0$1)) clauses=$2,
  case $2 in "") clauses="" ;; *[!0-7]*) ;; *) bits=$((0$2)) clauses="" ;; esac
  [ "$bits" -le 4095 ] || return 1
  while [ -n "$clauses" ]; do
    clause=${clauses%%,*} clauses=${clauses#*,} who=0 masked=0
    letters=${clause%%[!ugoa]*} clause=${clause#"${clause%%[!ugoa]*}"}
    case $letters in *[ua]*) who=$((who | 04700)) ;; esac
    case $letters in *[ga]*) who=$((who | 02070)) ;; esac
    case $letters in *[oa]*) who=$((who | 01007)) ;; esac
    [ -n "$letters" ] || who=4095 masked=$((0$(umask)))
    [ -n "$clause" ] || return 1
    while [ -n "$clause" ]; do
      sign=${clause%"${clause#?}"} clause=${clause#?}
      letters=${clause%%[-+=]*} clause=${clause#"${clause%%[-+=]*}"} given=0
      case $letters in
      u) given=$(((bits >> 6 & 7) * 0111)) ;;
      g) given=$(((bits >> 3 & 7) * 0111)) ;;
      o) given=$(((bits & 7) * 0111)) ;;
      *[!rwxXst]*) return 1 ;;
      esac
      case $letters in *r*) given=$((given | 0444)) ;; esac
      case $letters in *w*) given=$((given | 0222)) ;; esac
      case $letters in *x*) given=$((given | 0111)) ;; *X*) given=$((given | (bits & 0111 ? 0111 : 0))) ;; esac
      case $letters in *s*) given=$((given | 06000)) ;; esac
      case $letters in *t*) given=$((given | 01000)) ;; esac
      given=$((given & who & ~masked))
      case $sign in
      +) bits=$((bits | given)) ;;
      -) bits=$((bits & ~given)) ;;
      =) bits=$((bits & ~who | given)) ;;
      *) return 1 ;;
      esac
    done
  done
  mode=$(printf %o "$bits")
}
read_mode() { apply_mode "$1" "$asked" || fail "$asked is not a valid mode: use a mode such as 640 or u=rw,go=r"; }
# Adds to $changes. Takes the spellings of the present owner, each before a `/`.
compare_attributes() {
  [ "$mode" = "$had" ] || changes="$changes, mode $had -> $mode"
  case $owner in *:) owner=$owner$(id -g "${owner%:}" 2>/dev/null) ;; esac
  case /$1 in */"$owner"/*) ;; *) changes="$changes${owner:+, owner ${1%%/*} -> $owner}" ;; esac
}
