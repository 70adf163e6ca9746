cd /var/tmp || exit
kept=$1
while IFS= read -r files; do
case $files in *@) set -- "$files"* ;; *) set -- "$files" ;; esac
for record; do [ -f "$record" ] && grep -qsx "$kept" "$record" || rm -f -- "$record" || exit; done
done
