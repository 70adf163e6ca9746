# shellcheck disable=SC2088 # quorate expands them
mkdir home home/site
HOME=$PWD/home
echo a >a; echo b >home/b; echo c >home/site/c
copy a 'n1:~'; has_text home/a a
copy a 'n1:~/other'; has_text home/other a
printf '%s\n' "on n1 < copy '~/b' to 'b'; copy '~/site/' to '~/twin'; fetch '~/other' to '~/got' >" >it.runbook
ends 0 run it.runbook
has_text b b; has_text home/twin/c c; has_text home/got/n1/other a
[ ! -e '~' ]
