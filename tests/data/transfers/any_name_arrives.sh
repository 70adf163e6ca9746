# shellcheck disable=SC2016,SC2088 # these are names
mkdir from to node
for name in 'two words' ' blank ' "$(printf 'two\nlines')" "$(printf 'tab\tbell\a')" -rf '$(touch x)`y`' "it's" 'back\slash\n' \
    '%0A%25' '*' '@list' '~' 'ünï' "$(printf %0255d 7)"; do
    echo old >"to/$name"
    printf %s "$name" >"from/$name"
    copy "from/$name" "n1:$PWD/to/"
    ends 0 fetch "n1:$PWD/to/$name" got
done
diff -r from to
diff -r from got/n1
echo latin >"from/$(printf 'caf\351')"
mkdir "from/$(printf 'a\n.')"; echo deep >"from/$(printf 'a\n.')/$(printf '\nb\r')"
copy from "n1:$PWD/node/"
copy from "n1:$PWD/node/"; says 'unchanged on n1'
find from -type f -exec sh -c 'for file; do echo more >>"$file"; done' sh {} +
copy from "n1:$PWD/node/"
diff -r from node/from
no_leftovers

# quorate hides a password in what nodes print, and so also in the path that a node reports.
printf '%s\n' '[systems.redis]' 'password = { env = "WORD" }' >>cluster.toml
export WORD=hunter2
ends 1 copy --yes cluster.toml "n1:$PWD/hunter2.toml"; says 'contains a secret'
ends 1 copy --yes from/ "n1:$PWD/hunter2"; says 'contains a secret'
