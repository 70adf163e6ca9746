# Hard links in the source do not join files of the node.
mkdir -p site node/site
echo new >site/a; ln site/a site/b; echo old >node/site/a; echo old >node/site/b
setfacl -m u:65533:r node/site/a
copy site "n1:$PWD/node/"
equal "$(getfacl -c node/site/a | grep -c 65533) $(getfacl -c node/site/b | grep -c 65533)" '1 0'

# A new file inherits from the target, not from the folder above it.
setfacl -d -m u:65531:rw node; setfacl -d -m u:65532:r node/site
if is_root; then chgrp 65534 node/site; fi
chmod g+s node/site; echo c >site/c
copy site "n1:$PWD/node/"
equal "$(getfacl -cn node/site/c | grep -o '6553[0-9]')" 65532
equal "$(stat -c %g node/site/c)" "$(stat -c %g node/site)"

# Each folder decides the group of its own new files.
mkdir -p site/plain site/shared/deep node/site/plain node/site/shared
if is_root; then chgrp 65533 node/site/shared; fi
chgrp "$(id -g)" node/site/plain; chmod g-s node/site/plain; touch site/plain/new site/shared/deep/new node/site/plain/own node/site/shared/own
TAR_OPTIONS=--exclude=new copy site "n1:$PWD/node/"
unset TAR_OPTIONS
equal "$(stat -c %g node/site/plain/new node/site/shared/deep/new)" "$(stat -c %g node/site/plain/own node/site/shared/own)"
[ -g node/site/shared/deep ]

mkdir node/site/d; echo d >site/d
ends 0 copy --dry-run site "n1:$PWD/node/"; says 'cannot replace a file with a folder'
ends 1 copy --yes site "n1:$PWD/node/"; says 'cannot replace a file with a folder'
rm site/d

if is_root; then
    mkdir closed site/sub; echo x >site/sub/x; ln -s "$PWD/closed" node/site/sub; chown -h 65534 node/site/sub
    ends 1 copy --yes site "n1:$PWD/node/"; says 'is a link of user 65534'
    [ ! -e closed/x ]
fi
no_leftovers
