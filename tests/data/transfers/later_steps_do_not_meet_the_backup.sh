# shellcheck shell=sh
mkdir -p app/conf.d conf.d
echo new | tee a.conf >conf.d/b.conf
reset() {
    echo old | tee app/a.conf >app/conf.d/b.conf
    chmod 640 app/a.conf app/conf.d/b.conf
}
copies='copy "a.conf" to "app/a.conf"
copy "conf.d" to "app/"'

reset
undone "$copies"'
run "find app -type f | sort >listed"
run "chmod -R a+rwX app"'
has_text listed "app/a.conf
app/conf.d/b.conf"
for file in app/a.conf app/conf.d/b.conf; do
    has_text "$file" old
    has_mode "$file" 640
done
no_leftovers

reset
printf 'on n1 <\n%s\nrun "mv app live"\n>\n' "$copies" >moved.runbook
ends 0 run moved.runbook
has_text live/a.conf new
no_leftovers

# The restore goes by the path.
mv live app
reset
undone "$copies"'
run "cp -a app next && mv app before && mv next app"'
has_text app/a.conf old
has_text app/conf.d/b.conf old
no_leftovers
