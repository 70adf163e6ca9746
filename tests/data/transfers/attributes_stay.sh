# A new content keeps ACLs, extended attributes, labels, capabilities and setuid, in a file and in a folder.
mkdir new node node/new
describe() { getfacl -cnp "$1"; getfattr --absolute-names -d -m - -e hex "$1" | sed 1d; stat -c '%a %u %g' "$1"; }
for file in single node/new/inner; do
    echo old >"$file"
    if is_root; then chown 65534:65534 "$file"; fi
    chmod 4600 "$file"
    setfacl -m u:65533:rw "$file"
    setfattr -n user.origin -v wiki "$file"
    if is_root; then
        setfattr -n security.selinux -v system_u:object_r:etc_t:s0 "$file"
        setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 "$file"
    fi
done
before=$(describe single)
echo new >new/inner
chmod 4660 new/inner
undone "copy 'new/inner' to '$PWD/single'; copy 'new' to '$PWD/node/'"
for file in single node/new/inner; do has_text "$file" old; equal "$(describe "$file")" "$before"; done
copy new/inner "n1:$PWD/single"
copy new "n1:$PWD/node/"
for file in single node/new/inner; do has_text "$file" new; equal "$(describe "$file")" "$before"; done

# A file without an ACL does not get the default ACL of its folder.
mkdir shared
echo old >shared/inner
setfacl -d -m u:65533:rw shared
before=$(describe shared/inner)
copy new/inner "n1:$PWD/shared/"
equal "$(describe shared/inner)" "$before"
no_leftovers
