# Turns the empty folder $1 into a host, and runs /test/command there for each line of input. Run it in namespaces of its
# own. The host has no real programs but these tools, and commands reach them only through stand-ins.
set -eu
tools="awk basename cat chmod cp cut dirname find flock grep head ln ls mkdir mkfifo mv paste readlink rmdir sed setsid sh
    sort tail timeout touch tr true uniq wc xargs"
PATH=$PATH:/usr/sbin:/sbin
cd "$1"
mkdir bin dev test tools usr
for tool in $tools; do cp "$(which "$tool")" tools/; done
ldd tools/* | grep -o '[[:space:]]/[^ ]*' | sort -u | xargs cp --parents -t .
cp "${0%/*}/stand-in.sh" tools/
chmod 755 tools/stand-in.sh
ln -s /bin usr/bin
: >dev/null
mount --bind /dev/null dev/null
# Descriptor 8 stays open until all that the command has left in the background has ended.
exec env -i "$(which chroot)" . /tools/sh -c '
    export PATH=/bin HOME=/root
    echo ready
    while read -r _; do
        status=$(/tools/timeout -s KILL 60 /tools/sh /test/command 8>&1 </dev/null >/test/run/output 2>/test/run/errors; echo $?)
        echo "$status"
    done'
