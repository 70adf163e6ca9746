# A link as the target stays, and the file behind it changes.
mkdir available enabled
echo old >available/site; ln -s ../available/site enabled/site; echo new >site
undone "copy 'site' to '$PWD/enabled/'"
[ -h enabled/site ]; has_text available/site old
copy site "n1:$PWD/enabled/site"
says 'behind the link'
[ -h enabled/site ]; has_text available/site new
ln -s nowhere dangling
ends 1 copy --yes site "n1:$PWD/dangling"; says 'a link to a file that does not exist'
if is_root; then
    ln -s available/site planted; chown -h 65534 planted; echo other >other
    ends 1 copy --yes other "n1:$PWD/planted"; says 'is a link of user 65534'; has_text available/site new
fi

# In a folder, a link to a folder is followed. A link where the source has a file is replaced, and reported.
mkdir -p tree/sub node/tree elsewhere
echo a >tree/sub/a; echo b >tree/b; ln -s b tree/c
ln -s ../../elsewhere node/tree/sub; ln -s ../../site node/tree/b; ln -s sub node/tree/c
undone "copy 'tree' to '$PWD/node/'"
equal "$(readlink node/tree/b node/tree/c | xargs) $(ls elsewhere)" "../../site sub "
copy tree "n1:$PWD/node/"
says 'tree/b: a file replaces a link'; says 'tree/c: link gets a new target'
[ -h node/tree/sub ]; has_text elsewhere/a a; has_text site new; has_text node/tree/c b
copy tree "n1:$PWD/node/"; says 'unchanged on n1'
no_leftovers
