# Part of host.sh: the mounts. After its type, each has the evidence of who made it: the host's configuration, or one of
# Pacemaker's resources. What binds a folder to itself shows the same files as no mount does.
gather_mounts() {
    echo "= mount units" && printf '%s\n' /etc/systemd/system/*.mount
    ! command -v cibadmin >/dev/null || { echo "= resources" && cibadmin --query --scope resources 2>/dev/null; }
    echo "= mounts"
}
# shellcheck disable=SC2016 # it is a part of an awk program
of_mounts='
    function note_maker(path, by) { gsub(/ /, "\\040", path); if (path != "/") sub(/\/+$/, "", path); maker[path] = by }
    BEGIN { while ((getline <"/etc/fstab") > 0) if ($1 !~ /^#/) note_maker($2, "config") }
    part == "mount units" { while ((getline line <$0) > 0) if (sub(/^Where=/, "", line)) note_maker(line, "config"); close($0) }
    part == "resources" && / name="directory"/ && match($0, / value="[^"]*/) { note_maker(substr($0, RSTART + 8, RLENGTH - 8), "agent") }
    # The root of a container tells where its engine keeps the volumes.
    function has_id(text,    parts, at) { for (at = split(text, parts, "/"); at; at--) if (length(parts[at]) == 64) return 1 }
    function print_mounts(    got, count, number, above, device, root, path, type, mode, is_personal, automatic, at, by, up, is_automatic, folder, inside) {
        while ((got = getline <"/proc/self/mountinfo") > 0) {
            count++; number[$1] = count; above[count] = $2; device[count] = $3; root[count] = $4; path[count] = $5
            type[count] = $(NF - 2); mode[count] = $6 ~ /^rw/ && $NF ~ /^rw/ ? "rw" : "ro"; is_personal[count] = $NF ~ /user_id=[1-9]/
            for (at = 7; at < NF; at++) if ($at == "-") { type[count] = $(at + 1); break }
            if (type[count] == "autofs") automatic[$5] = 1
            # Only disks are asked for their room, since a file system that a server or a program provides may hang.
            if ($(NF - 1) ~ /^\/dev\//) ask("disk", $5)
        }
        if (got < 0) exit 1
        for (at = 1; at <= count; at++) {
            by = maker[path[at]]; up = number[above[at]]; is_automatic = 0
            for (folder in automatic) if (type[at] != "autofs" && index(path[at] "/", folder "/") == 1) is_automatic = 1
            # Snaps change their revisions, and an automounter mounts on demand.
            if (type[at] == "squashfs" || is_automatic) continue
            # The interfaces of the kernel, the state of this boot, and what containers and logins mount.
            if (by == "" && (path[at] ~ /^\/(proc|sys|dev|run|snap)(\/|$)/ || type[at] == "nsfs" || is_personal[at] ||
                (type[at] == "overlay" && path[at] != "/" && !has_id(path[at])))) continue
            inside = (root[up] == "/" ? "" : root[up]) substr(path[at], path[up] == "/" ? 1 : length(path[up]) + 1)
            if (by == "" && up && device[up] == device[at] && inside == root[at] && mode[at] == mode[up]) by = "self"
            print "mount", mode[at], path[at], type[at], by
        }
    }'

# df fails if it may not see one of the disks, and still prints the others.
print_full_disks() {
    df -Pk / $disks 2>/dev/null | while read -r _ size used left _ path more; do
        case $size$used$left$more in *[!0-9]*) continue ;; esac
        [ "$size" -le 200000 ] || [ "$left" -ge 10000 ] || [ "$used" = 0 ] || echo "full $path"
    done
}
