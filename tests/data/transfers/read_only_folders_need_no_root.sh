if is_root; then
    # Root without these capabilities is held to the modes, as any user is.
    real=$(command -v quorate)
    quorate() { setpriv --bounding-set -dac_override,-dac_read_search,-fowner "$real" "$@"; }
fi
mkdir -p site/closed node/site; echo a >site/closed/a; echo new >site/b; echo old >node/site/b
chmod 444 site/b node/site/b; chmod 555 site/closed
undone "copy 'site' to '$PWD/node/'"
equal "$(ls node/site)" b; has_text node/site/b old
copy site "n1:$PWD/node/"
diff -r site node/site; has_mode node/site/closed 555; has_mode node/site/b 444
no_leftovers
chmod -R u+w site node
