# shellcheck shell=sh
mkdir -p node/n1 node/n2 site
reset() {
    rm -rf node/n?/*
    echo '{% include "part.j2" %}' >main.j2; echo first | tee part.j2 file >site/file
}
edit='echo second | tee part.j2 file >site/file'
printf '#!/bin/sh\n%s\n' "$edit" >edit; chmod +x edit

# Somebody edits during the rollout: the later host gets the same bytes, or none.
reset
echo "on n1 + n2 serially < template 'main.j2' to \"node/\$node/file\"; run './edit' >" >it.runbook
ends 0 run it; has_text node/n2/file first
for source in file site/; do
    reset
    echo "on n1 + n2 serially < copy '$source' to \"node/\$node/\"; run './edit' >" >it.runbook
    ends 1 run it; has_text node/n1/file first; [ ! -e node/n2/file ]
done

# A step of the run may make a file for each host.
for step in "copy 'part.j2'" "template 'main.j2'"; do
    reset
    echo "on each host of n1 + n2 serially < locally < run \"echo \$host >part.j2\" >; $step to \"node/\$host/file\" >" >it.runbook
    ends 0 run it; has_text node/n1/file n1; has_text node/n2/file n2
done

# An expanded script sends what was reviewed.
for step in "copy 'file'" "copy 'site/'" "template 'main.j2'"; do
    reset
    echo "on n1 < $step to 'node/n1/' >" >it.runbook
    quorate expand it >ticket.sh
    chmod g+w file site/file
    sh ticket.sh --yes >said 2>&1 || fail "the script refuses its own files"
    rm node/n1/*; ./edit
    status=0; sh ticket.sh --yes >said 2>&1 || status=$?
    equal "$status $(ls node/n1)" '2 '
done
reset
echo "locally < run './edit' >; on n1 < copy 'file' to 'node/n1/' >" >it.runbook
quorate expand it >ticket.sh
echo other >file
sh ticket.sh --yes >said 2>&1; has_text node/n1/file second
no_leftovers
