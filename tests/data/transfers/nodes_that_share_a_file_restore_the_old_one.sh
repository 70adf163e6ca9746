# Both nodes see the old file. The later copy must not keep the earlier one as its backup, whichever is restored last.
mkdir new node
echo new >new/file; ln -s new new/link
for copied in "'new/file' to '$PWD/node/'" "'new/' to '$PWD/node'"; do
    for first in n1 n2; do
        rm -f node/* restored copied-*; echo old >node/file; ln -s old node/link
        cat >shared.runbook <<END
on n1 + n2 in parallel <
  finally < run "touch $PWD/restored" >
  copy $copied
  run "touch $PWD/copied-\$node"
  wait up to 1m until (succeeds "test -e $PWD/copied-n1 -a -e $PWD/copied-n2")
  wait up to 1m until (succeeds "test \$node = $first -o -e $PWD/restored")
  run "false"
>
END
        ends 1 run shared.runbook
        has_text node/file old; equal "$(readlink node/link)" old
    done
done
no_leftovers

# If both have kept the old link, the second finds that very link back in its place.
ln -P node/link restored-link
echo "on n1 < copy 'new/' to '$PWD/node'; run \"ln -Pf $PWD/restored-link $PWD/node/link\"; run \"false\" >" >shared.runbook
ends 1 run shared.runbook
has_text node/file old; equal "$(readlink node/link)" old
no_leftovers
