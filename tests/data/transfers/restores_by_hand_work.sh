# shellcheck shell=sh
# After a time limit nothing is rolled back, and the summary says what a person would type.
mkdir -p site/sub "node/it's here/site"
target="node/it's here"
echo new | tee file site/file >site/sub/added
echo old | tee "$target/file" >"$target/site/file"
cat >it.runbook <<END
on n1 <
  copy "file" to "$PWD/$target/file"
  copy "file" to "$PWD/$target/added"
  copy "site" to "$PWD/$target/"
  run "test -e quick || exec timeout 5 tail -f /dev/null" limit=1s
>
END
ends 6 run it
omits quorate-files
ends 0 show; omits quorate-files
ends 0 show --format json
jq -r '.. | .command? // empty | select(test("^(mv|rm|above)"))' said | sort -u >by-hand
equal "$(wc -l <by-hand)" 3
(cd / && while read -r line; do (eval "$line"); done) <by-hand
equal "$(find "$target" -type f ! -path '*.old*' | sort | xargs -d '\n' cat | xargs)" 'old old'

touch quick
ends 0 run it; has_text "$target/site/file" new
no_leftovers
