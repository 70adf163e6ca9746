mkdir -p site/closed node/site; echo a >site/closed/a; echo new >site/b; echo old >node/site/b
chmod 444 site/b node/site/b; chmod 555 site/closed
if is_root; then
    # The program may lie in a folder that only root can enter.
    chown -R 65534:65534 .
    export QUORATE_JOURNAL="$PWD/journal"
    real=$(command -v quorate) reads=+dac_read_search
    quorate() { setpriv --reuid 65534 --regid 65534 --clear-groups --inh-caps $reads --ambient-caps $reads "$real" "$@"; }
fi
undone "copy 'site' to '$PWD/node/'"
equal "$(ls node/site)" b; has_text node/site/b old
copy site "n1:$PWD/node/"
diff -r site node/site; has_mode node/site/closed 555; has_mode node/site/b 444
no_leftovers
chmod -R u+w site node
