# shellcheck shell=sh
mkdir -p site node/site bin
# Like a server, it reads its files only when it is told to.
printf '#!/bin/sh\n[ "$1" = -t ] || echo read >>reloads\n' >bin/nginx; chmod +x bin/nginx; PATH=$PWD/bin:$PATH
reloads() { equal "$(wc -l <reloads)" "$1"; }
for kind in file new folder; do
    source=site/conf target=node/site/conf
    [ "$kind" != folder ] || source=site/ target=node/site
    step="copy '$source' to '$PWD/$target'"
    echo "on n1 < $step; probe './cut'; if changed < run 'touch handled' >; require (succeeds 'test ! -e broken') >" >job.runbook
    echo "on n1 < $step >" >other.runbook
    echo "on n1 < $step; if changed < run 'nginx -s reload' >; require (succeeds 'test ! -e broken') >" >reload.runbook
    echo "on n1 < run 'nginx -s reload'; $step >" >early.runbook
    cut_short() {
        rm -f handled broken node/site/conf; : >reloads
        [ "$kind" = new ] || echo first >node/site/conf
        echo second >site/conf
        killed job
        has_text node/site/conf second
    }
    is_first() { if [ "$kind" = new ]; then [ ! -e node/site/conf ]; else has_text node/site/conf first; fi; }

    # A dry run, another job, and a reload before the step leave it pending.
    cut_short
    ends 0 run job --dry-run; says 'touch handled'
    ends 0 run other; ends 0 run early
    ends 0 run job; rm handled
    no_leftovers
    ends 0 run job; [ ! -e handled ]

    # The command that another job advises drops it.
    cut_short
    ends 0 run other
    eval "$(grep -o 'rm -rf .*' said | head -n 1)"
    ends 0 run job; [ ! -e handled ]
    no_leftovers

    # So does the same runbook if 0.7.0 has left the change, although that release gave the job another name.
    cut_short
    notes | xargs sed -i 's/^j[0-9a-f]*/0123456789abcdef/'
    ends 0 run other
    ends 0 run job; rm handled
    no_leftovers

    # A reload after the step clears it for every job.
    cut_short
    ends 0 run reload; reloads 1
    no_leftovers

    # A rollback goes back to the version from before the first attempt, also past a second one.
    for version in second third; do
        cut_short
        echo "$version" >site/conf; touch broken
        ends 4 run reload; is_first; reloads 2
        no_leftovers
    done

    # Without a reload, the server may still run the attempt's file.
    cut_short
    touch broken
    ends 4 run job; is_first
    rm broken handled; echo first | tee site/conf >node/site/conf
    ends 0 run job; rm handled
    no_leftovers

    # An edit since then stays, and so does the backup.
    cut_short
    echo mine >node/site/conf; touch broken
    ends 4 run reload; has_text node/site/conf mine
    [ "$kind" = new ] || grep -rqx first "$(grep -o '/[^ ]*/old' said | head -n 1)" || fail "the backup is not named"
    rm broken
    ends 0 run reload
    no_leftovers
done

# A step does not take its own block's change for that of an earlier run.
echo first >node/site/conf; echo second >second; echo third >third
cat >twice.runbook <<END
on n1 <
  copy "second" to "$PWD/node/site/conf"
  try < copy "third" to "$PWD/node/site/conf"; fail "no" >
  run "cp node/site/conf between"
  fail "no"
>
END
ends 1 run twice; has_text between second; has_text node/site/conf first
no_leftovers

# A copy in a cleanup is kept.
for cleanup in undo finally; do
    echo first >node/site/conf
    undone "$cleanup < copy 'third' to '$PWD/node/site/conf' >"
    has_text node/site/conf third
    no_leftovers
done
