# Defines `flaws`, which prints what is wrong on a host although everything still runs, as `flaw NAME TEXT`. It also prints
# `written PATH:UID` for what services have lately written; a later reading gets those as arguments. It needs root.
# A glance tries only the tests that are $due, and the units that it has seen $restarted.
# shellcheck disable=SC2030,SC2031 # a loop in a pipeline uses its variables only for itself

is_due() { case $due in *" all "* | *" $1 "*) ;; *) return 1 ;; esac; }

flaws() {
    [ -d /run/systemd/system ] && command -v timeout >/dev/null || return 0
    uid=$(id -u) || return
    [ "$uid" = 0 ] || return 0
    processes='' users='' servers=''
    if is_due servers || is_due sshd; then
        # The ps of BusyBox lacks these options.
        processes=$(ps -eww -o pid= -o ppid= -o ruid= -o etimes= -o cgroup:999= -o args= 2>/dev/null) || { ! ps -V >/dev/null 2>&1; return; }
        users=$(printf '%s\n' "$processes" | awk '$3 != 0 && $5 ~ /system[.]slice.*[.]service/ && $5 !~ /\/(systemd-|ssh|cron|dbus|polkit)/ && !seen[$3]++ { printf "%s ", $3 }') &&
            servers=$(printf '%s\n' "$processes" | awk '$2 == 1 && $6 ~ /nginx|haproxy|sshd|apache2|httpd|named|etcd/ { $2 = $4 = $5 = ""; print }') || return
    fi
    echo flaws
    [ -z "$servers" ] || printf '%s\n' "$servers" | while read -r pid uid line; do test_server $line || exit; done || return
    ! is_due disks || [ ! -e /etc/fstab ] || missing_disks </etc/fstab
    if is_due names; then
        own_name=$(uname -n) || return
        for name in localhost "$own_name"; do
            timeout 2 getent ahosts "$name" >/dev/null || printf '%s\n' "flaw /etc/hosts the name $name does not resolve"
        done
    fi
    if is_due all || [ "$restarted" != ' ' ]; then stale_units || return; fi
    [ -n "${earlier_boot-}" ] || written_paths || return
    for path; do
        case $path in /*:*) test_path "${path%:*}" "${path##*:}" ;; esac
    done
}

# A boot that misses one of these ends in the emergency shell.
missing_disks() {
    while read -r source target _ options _ || [ -n "$source" ]; do
        case ,$options, in *,nofail,* | *,noauto,*) continue ;; esac
        case $source in
        *\\*) ;;
        UUID=* | LABEL=* | PARTUUID=* | PARTLABEL=*) ! command -v findfs >/dev/null || timeout 10 findfs "$source" </dev/null >/dev/null 2>&1 ;;
        /dev/*) [ -e "$source" ] ;;
        esac || printf '%s\n' "flaw $target the next boot needs the missing disk $source for $target"
    done
}

# A test of nginx would give its temporary folders to the user in the file, although the workers may have another.
must_pass() {
    command -v "$1" >/dev/null && command -v setpriv >/dev/null || return 0
    began=$(date +%s) || return
    said=$(timeout 10 setpriv --bounding-set -chown -- "$@" </dev/null 2>&1) && return
    # nginx has accepted its files by the time that it makes a folder. One that this test has made is still root's, and empty.
    case $said in
    *' chown("'*)
        said=${said#*chown(\"}
        find "${said%%\"*}" -maxdepth 0 -type d -empty -uid 0 -newerct "@$began" -delete
        ;;
    *) printf '%s\n' "flaw ${server##*/} \`$*\` fails" ;;
    esac
}

# Has a server test the files that its next start would read. The arguments are its command line.
test_server() {
    files='' previous=''
    for word; do
        case $previous in -c | -f) files="$files $previous $word" ;; esac
        previous=$word
    done
    # Anybody can choose a command line, so only that of root's own server may name files.
    server=$(readlink "/proc/$pid/exe") || return 0
    server=${server% (deleted)}
    [ -O "$server" ] || return 0
    case "$uid ${server##*/} $* " in
    '0 nginx '*' -p '*) ;;
    '0 nginx '*) must_pass "$server" -t $files && test_last_reload ;;
    '0 haproxy '*) must_pass "$server" -c $files ;;
    '0 sshd '*) ! is_due sshd || must_pass "$server" -t $files ;;
    '0 apache2 '* | '0 httpd '*) must_pass apachectl -t $files ;;
    *) case ${server##*/} in named) must_pass named-checkconf ;; etcd) test_quota "$@" ;; esac ;;
    esac
}

# If nginx cannot apply its files, it logs an emergency and keeps its old workers. The reload still ends with 0.
test_last_reload() {
    [ -f "/proc/$pid/fd/2" ] || return 0
    log=$(tail -n 200 "/proc/$pid/fd/2") &&
        logged=$(printf '%s\n' "$log" | awk -v master="$pid#" '$3 == "[emerg]" && index($4, master) == 1 { last = $1 " " $2 } END { print last }') || return
    [ -n "$logged" ] || return 0
    age=$(printf '%s\n' "$processes" | awk -v master="$pid" '$2 == master && (age == "" || $4 < age) { age = $4 } END { print age + 0 }') &&
        refused=$(date -d "$logged" +%s) && today=$(date +%s) || return
    [ "$refused" -lt "$((today - age))" ] || printf '%s\n' "flaw nginx nginx has refused its reload of $logged; see its error log"
}

# etcd starts with any quota. At the first write that exceeds it, the whole cluster stops writing.
test_quota() {
    file=''
    case $* in *--config-file?*) file=$* file=${file#*--config-file?} file=${file%% *} ;; esac
    settings=$(tr '\0' '\n' <"/proc/$pid/environ" && { [ ! -f "$file" ] || timeout 2 head -c 65536 "$file"; }) &&
        size=$(find "/proc/$pid/fd" -ignore_readdir_race -lname '*/member/snap/db' -exec stat -L -c %s {} \; -quit) || return 0
    printf '%s\n' "$settings" "$*" | awk -v size="$size" '
        { $0 = tolower($0) }
        sub(/^[^#]*quota.backend.bytes[=: "]*/, "") { quota = $0 + 0 }
        END { if (quota > 0 && quota <= size + 0) print "flaw etcd the quota of etcd is smaller than its database" }'
}

# The services that have started since their files changed, but with the old definition. A change that is older than a
# day has nothing to do with this work. systemd has made the link of each start since version 236.
stale_units() {
    changed=$(find /etc/systemd/system /lib/systemd/system -maxdepth 2 ! -type l -cmin -1440 2>/dev/null)
    changed=$(printf '%s\n' "$changed" | awk -F / '{ sub(/[.]d$/, "", $5) } $5 ~ /^[^ ]*[^@][.]service$/ && !seen[$5]++ { print $5 }') || return
    # systemd loads a stopped unit to answer for it, which takes long after an upgrade of many.
    set --
    for unit in $changed; do
        is_due all || case $restarted in *" $unit "*) ;; *) continue ;; esac
        [ ! -L "/run/systemd/units/invocation:$unit" ] || set -- "$@" "$unit"
    done
    [ $# != 0 ] || return 0
    # One question is enough for most hosts.
    case $(systemctl show -p NeedDaemonReload -- "$@" 2>/dev/null || echo "=yes") in *=yes*) ;; *) return 0 ;; esac
    for unit; do
        start=/run/systemd/units/invocation:$unit
        state=$(systemctl show -p NeedDaemonReload -- "$unit") || return
        [ "$state" = NeedDaemonReload=yes ] || continue
        # Since version 255, one `enable --no-reload` gives that answer for every name.
        state=$(systemctl show -p NeedDaemonReload -- quorate-none.service) || return
        [ "$state" != NeedDaemonReload=yes ] || return 0
        [ -n "$(find "/etc/systemd/system/$unit" "/etc/systemd/system/$unit.d" "/lib/systemd/system/$unit" "/lib/systemd/system/$unit.d" -cnewer "$start" 2>/dev/null)" ] ||
            printf '%s\n' "flaw $unit $unit has started with its old definition; it needs \`systemctl daemon-reload\` and a restart"
    done
}

# The search of a large disk ends after two seconds. The caller has the mount points of the disks.
written_paths() {
    for uid in $users; do set -- "$@" -o -uid "$uid"; done
    [ $# != 0 ] || return 0
    shift
    folders='/var/spool /var/log /srv /opt /var/lib'
    for disk in $disks; do [ "$disk" = / ] || folders="$folders $disk"; done
    timeout -s KILL 2 stdbuf -oL find $folders -xdev -maxdepth 3 \
        \( -type f -o -type d \) \( "$@" \) -perm -u+w -mmin -60 -printf '%p:%U\n' 2>/dev/null |
        awk -F : 'NF == 2 && /^[0-9A-Za-z_.@:\/-]*$/ && !seen[$0]++ && count[$2]++ < 20 { print "written", $0 }'
}

# A program may make its own files read-only, or remove them.
test_path() {
    case " $users" in *" $2 "*) ;; *) return 0 ;; esac
    [ -n "$(timeout -s KILL 2 find "$1" -maxdepth 0 \( ! -uid "$2" -o -type d ! -perm -u+w \) 2>/dev/null)" ] || return 0
    user=$(id -nu "$2" 2>/dev/null) || return 0
    runuser -u "$user" -- test -w "$1" || printf '%s\n' "flaw $1 $user can no longer write to $1"
}
