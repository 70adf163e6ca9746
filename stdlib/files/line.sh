# Functions that set one line of a file.
#
# Reads  $target; $line, which takes the place of the line that matches $pattern.
# Sets   $number.
carriage_return=$(printf "\r") byte_order_mark=$(printf "\357\273\277")
# Prints the lines that grep finds, with their numbers. What Windows adds to a file is no part of them.
find_lines() {
  stage sed "1s/^$byte_order_mark//; s/$carriage_return\$//" "$target" | grep -a -n "$@" || [ "$?" = 1 ]
}
# Sets $number to the line to replace, to `end` for a new one, or to `none`.
choose_line() {
  case $line in "" | *"$line_end"*) fail "the text for $target must be one line" ;; esac
  present=$(strictly find_lines -x -F -e "$line") && matches="" || fail
  [ -z "$pattern" ] || matches=$(strictly find_lines -E -e "$pattern") || fail
  active=$(printf "%s\n" "$matches" | sed -E "/^[0-9]+:[[:blank:]]*(#|;|\/\/)/d") || fail
  case $active in *"$line_end"*)
    substitute "$(printf "%s\n" "$active" | sed "s/:.*//; 10q")" "$line_end" ", "
    fail "the lines $text of $target all match, and are no comments: make the pattern match only one"
    ;;
  esac
  if [ -n "$active" ]; then
    number=${active%%:*}
    [ "${active#*:}" != "$line" ] || number=none
  elif [ -n "$present" ]; then
    number=none
  else
    number=${matches%%:*} number=${number:-end}
  fi
}
# Sets $model to a line with its end, which the new line gets too.
read_ending() { model=$(head -n "$1" "$target" | tail -n 1 | tr -d "\0" && echo .) || return; model=${model%.}; }
# Prints the new content.
edit_line() {
  case $number in
  none) cat "$target" ;;
  end)
    read_ending 1 && cat "$target" && last=$(tail -c 1 "$target" | tr "\0" x) || return
    case $model in *"$carriage_return$line_end") ending=$carriage_return$line_end ;; *) ending=$line_end ;; esac
    printf "%s%s%s" "${last:+$ending}" "$line" "$ending"
    ;;
  *)
    read_ending "$number" || return
    case $model in *"$carriage_return$line_end") ending=$carriage_return$line_end ;; *"$line_end") ending=$line_end ;; *) ending="" ;; esac
    case $number:$model in 1:"$byte_order_mark"*) start=$byte_order_mark ;; *) start="" ;; esac
    { [ "$number" = 1 ] || head -n "$((number - 1))" "$target"; } && printf "%s%s%s" "$start" "$line" "$ending" && tail -n "+$((number + 1))" "$target"
    ;;
  esac
}
