cd /var/tmp && user=$(id -u) || exit
while IFS= read -r files; do
new=$(mktemp .quorate-out.XXXXXX) || exit
while IFS= read -r line && [ "$line" != . ]; do printf "%s\n" "$line" || break; done >"$new"
[ "$line" = . ] && chmod 644 "$new" && mv -f "$new" "$files$user" || { rm -f "$new"; exit 1; }
done
