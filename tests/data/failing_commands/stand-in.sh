#!/tools/sh
# Every program of the sandbox. It fails if the test says so, and otherwise answers as the case says.
name=${0##*/}
call=$name${1+ $*}
printf '%s\000' "$call" >>/test/run/calls

is_turn() {
    set -C
    turn=1
    until printf '' 2>/dev/null >/test/run/turn-$turn; do turn=$((turn + 1)); done
    set +C
    [ $turn = "$1" ]
}
fail() {
    echo "the stand-in fails" >&2
    # For these, 1 is an answer.
    case $name in dpkg-query | grep) exit 2 ;; pgrep) exit 3 ;; flock) exit 65 ;; esac
    exit 1
}
refuse() {
    echo "ERR the stand-in refuses"
    exit 0
}
change() { printf '%s\000' "$call" >>/test/run/changes; }
did() { /tools/grep -qszx -- "$(echo "$1" | /tools/sed 's/[*]/.*/g')" /test/run/changes; }

. /test/run/failure
. /test/answers
case $has_tools:$name in
true:rm)
    for path; do
        [ ! -e "$path" ] || /tools/mv --backup=numbered -- "$path" /test/run/trash/ || exit
    done
    exit ;;
true:mktemp)
    for path; do :; done
    case $path in -d) path=/tmp/made ;; esac
    case $1 in -d) /tools/mkdir "$path" ;; *) : >"$path" ;; esac && echo "$path"
    exit ;;
true:sleep) exit ;;
true:* | *:sh) [ ! -e "/tools/$name" ] || exec "/tools/$name" "$@" ;;
esac
change
echo "the answer of $name"
