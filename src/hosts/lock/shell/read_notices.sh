cd /var/tmp || exit; mark=$2; set -- "$1"*; [ -e "$1" ] || exit 0
# shellcheck disable=SC2012 # only `ls` sorts by time everywhere
ls -dt -- "$@" | head -n 200 | while read -r file; do
[ -f "$file" ] && [ ! -h "$file" ] || continue
printf "%sfile: %s\n" "$mark" "$file"
while IFS= read -r line; do printf "%s%s\n" "$mark" "$line"; done <"$file"
done
