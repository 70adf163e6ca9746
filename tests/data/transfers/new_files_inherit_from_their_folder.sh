# The judge is the kernel: `cp` makes each file in its own folder.
describe() { (cd "$1" && find . -mindepth 2 | sort | xargs getfacl -n); }
umask 022
for folder in acl setgid both plain; do
    mkdir -p "site/$folder/deep/er" "node/site/$folder" "judge/$folder"
    echo new >"site/$folder/a"; echo new >"site/$folder/deep/er/b"; chmod 750 "site/$folder/a"
done
for top in node/site judge; do
    if is_root; then chgrp 65533 "$top/setgid" "$top/both"; fi
    chmod g+s "$top/setgid" "$top/both"
    setfacl -d -m u:65532:rwx "$top/acl" "$top/both"
    setfacl -d -m u:65531:rwx "$top"
done
cp -R site/. judge
copy site "n1:$PWD/node/"
equal "$(describe node/site)" "$(describe judge)"

ln -s a node/site/acl/was-link; echo new >site/acl/was-link; echo new >'site/acl/a\tb'
copy site "n1:$PWD/node/"
equal "$(getfacl -cn node/site/acl/was-link 'node/site/acl/a\tb' | grep -c 65532)" 2

# A default ACL does not narrow the modes, or each copy would find a difference.
mkdir private; setfacl -d -m u:65532:rx,o::- private
ln -s a site/plain/link; chmod 555 site/plain/deep
copy site "n1:$PWD/private/"
equal "$(stat -c %a private/site/plain/deep private/site/plain/deep/er/b)" "$(stat -c %a site/plain/deep site/plain/deep/er/b)"
equal "$(getfacl -cn private/site/plain/a | grep -o '6553[0-9]') $(readlink private/site/plain/link)" '65532 a'
chmod -R u+w site private
no_leftovers
