umask 022; set -C; end="
" found=ours content=""
[ ! -h "$1" ] || exit 0
if [ -f "$1" ]; then
    while IFS= read -r line; do content=$content$line$end; done <"$1"
    [ "$content" = "$2$end" ] || exit 0
else
    [ ! -e "$1" ] && printf "%s\n" "$2" >"$1" || exit 0
    found=made
fi
for other in "${1%/*}"/quorate-lock-*; do
    [ "$other" != "$1" ] || continue
    [ $found = ours ] || rm -f "$1" || : >|"$1"
    exit 0
done
[ $# -lt 3 ] || { now=$(date +%s) && touch -c -d "@$((now + $3))" "$1"; } || exit 0
echo "quorate-lock: $found"
