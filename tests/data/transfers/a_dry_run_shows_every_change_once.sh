echo old >there; echo new >new
other=65534; [ "$(id -u)" != $other ] || other=65533
ends 0 copy --dry-run new "n[1-2]:$PWD/there" --mode 604 --owner $other
says 'there: existing file gets new content, mode 644 -> 604, owner'; says '│ +new'; says 'would change n[1-2]'
equal "$(grep -c '│ -old' said)" 1
omits steps; has_text there old; has_mode there 644
ends 0 copy --dry-run there "n1:$PWD/there" --mode 600; says 'there: mode 644 -> 600'; omits content
head -c 2000000 /dev/zero >large
ends 0 copy --dry-run large "n1:$PWD/there" --mode 640; says 'new content, mode 644 -> 640'

mkdir -p site/fresh node/site
for name in same text mode fresh/a; do echo old >"site/$name"; done
cp site/same site/text site/mode large node/site/; cp large site/
echo new >site/text; chmod 755 site/mode
ends 0 copy --dry-run site "n[1-2]:$PWD/node/"
says 'site/text: existing file gets new content'; says 'site/mode: mode 644 -> 755'; says 'site/fresh/: new folder'; omits site/same
equal "$(grep -c '│ +new' said)" 1
[ ! -e node/site/fresh ]
