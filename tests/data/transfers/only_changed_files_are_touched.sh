mkdir -p site/a/b node
for number in $(seq 450); do echo "$number" >"site/a/b/$number"; done
copy site "n1:$PWD/node/"
inodes() { find node -type f ! -name 7 -printf '%i %p\n' | sort; }
before=$(inodes)
echo other >site/a/b/7
copy site "n1:$PWD/node/"
says 'site/a/b/7: existing file gets new content'; equal "$(grep -c 'new content' said)" 1; equal "$(inodes)" "$before"

# More files than fit into one batch, with different modes.
cp -a node/site former
for file in site/a/b/*; do echo more >>"$file"; cp "$file" "$file.new-one"; done
chmod 600 site/a/b/1*
undone "copy 'site' to '$PWD/node/'"
diff -r former node/site; has_mode node/site/a/b/10 644
copy site "n1:$PWD/node/"
diff -r site node/site; has_mode node/site/a/b/10 600; has_mode node/site/a/b/20 644
no_leftovers
