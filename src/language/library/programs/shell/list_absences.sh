cd /var/tmp && [ -r . ] || exit
for record in quorate-out-*@*@*; do
[ -e "$record" ] || [ -h "$record" ] || continue
printf "%sfile: %s\n" "$1" "$record"
[ ! -f "$record" ] || [ -h "$record" ] || while IFS= read -r line; do printf "%s| %s\n" "$1" "$line"; done <"$record"
done
printf "%send\n" "$1"
