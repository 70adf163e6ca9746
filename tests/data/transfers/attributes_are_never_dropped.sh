# Where `cp` cannot copy attributes, a file that has some is refused, and a plain file is copied.
mkdir bin
printf '#!/bin/sh\nexec busybox cp "$@"\n' >bin/cp
chmod +x bin/cp
echo new >new
echo old >plain
echo old >shared
setfacl -m u:65533:r shared
PATH=$PWD/bin:$PATH
copy new "n1:$PWD/plain"
has_text plain new
ends 1 copy --yes new "n1:$PWD/shared"
says 'cannot be kept'
has_text shared old
no_leftovers
