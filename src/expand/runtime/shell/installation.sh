# Decides whether COMMAND runs as root on PLACE, and adds what it needs there. Sets $use_root and $command. A marker
# before the command says that a fact asks for root or for the login, or that a standard module wrote it.
prepare_command() {
    use_root=$as_root command=$2
    case $command in # if evaluate
    '%root '*) use_root=yes command=${command#* } ;; # if evaluate
    '%login '*) command=${command#* } ;; # if evaluate
    esac # if evaluate
    apply_become "$1" "$2" # with become
    [ -z "${for_service-}" ] || wrap_for_systemd # if remember_state # with units
    secret_input='' && pass_secrets "$1" # with secrets
}

# Applies the inventory's `become` and `ansible_become`.
apply_become() {
    command=${command#%module }
    [ -z "${stays_login-}" ] || return 0
    case $2 in
    '%login '*) return 0 ;;
    '%module '*) if modules_become_root "$1"; then use_root=yes; fi ;;
    esac
    if becomes_root "$1"; then use_root=yes; fi
}

# Puts the functions for systemd before the command of a service.
wrap_for_systemd() {
    about_unit "$for_service"
    case ${starts:+outage}:$unit_options:"$command " in
    outage:*waits-for-peers*' start '*) command="with_peers=yes; $command" ;;
    esac
    command=$(unit_program)$newline$command
}

# Marks the next command as that of a service, with the service's time limit.
act_for_service() {
    about_unit "$1"
    for_service=$1 # with units
    limit=${limit:-${unit_options%%,*}}
}

# Sets $secret_line to the first line that a command prints. Arguments: the setting, its system, and the command.
read_setting() {
    unread="@secret_not_read($1, $2)"
    shift 2
    secret_line=$({ "$@" || echo failed >"$work/unread"; } | decode_text)
    [ ! -e "$work/unread" ] || { secret_line='' && rm -f "$work/unread"; }
    secret_line=${secret_line%%"$newline"*}
    secret_line=${secret_line%"$(printf '\r')"}
    [ -n "$secret_line" ] || halt refused "$unread"
}

# Sends a secret through standard input if $command refers to it. Arguments: its variable, the code that sets the
# variable, and its value unless the node has it.
pass_secret() {
    case $command in
    *"\"\$$1\""*) command=$2$command secret_input=${3+$3$newline}$secret_input ;;
    esac
}

# Refuses to move on to another node if a unit has crashed since this script started it.
check_for_crashes() {
    check_units || return 1 # if watch_units
    for watched in "$work"/started.*; do
        watched_node=${watched##*@} watched_service=${watched##*/started.}
        if [ ! -e "$watched" ] || [ "$watched_node" = "$node" ]; then continue; fi
        current_node=$node node=$watched_node outcome=0
        command_of "${watched_service%@*}" crashes
        if [ -n "$service_command" ]; then for_service=${watched_service%@*} && probe "$node" "$service_command"; fi
        node=$current_node
        case $outcome in
        151 | 153)
            about_service "${watched_service%@*}"
            refuse crash-loop "@crashes($name, $watched_node)" "@read_its_log($watched_node)" || return 1
            ;;
        esac
        rm -f "$watched"
    done
}

# Watches these plain units of the current node for a minute. A variable may hold several names.
watch_units() {
    for watched_unit in $(printf '%s\n' "$@" | tr ' ' '\n' | grep -x '[0-9A-Za-z_.@:-]*'); do
        case $watched_unit in *.*) ;; *) watched_unit=$watched_unit.service ;; esac
        [ -n "$outage" ] || echo "$(($(date +%s) + 60)) 0" >"$work/restarted.$watched_unit=$node"
    done
}

# Ends the watch of a unit that the runbook has stopped.
forget_unit() {
    rm -f "$work/restarted.$1=$node" "$work/restarted.$1.service=$node"
}

# Refuses if a watched unit has crashed on another node. Nodes that start within three seconds share a look.
check_units() {
    for watched in "$work"/restarted.*; do
        watched_node=${watched##*=} watched_unit=${watched##*/restarted.} watched_at=$(date +%s)
        { read -r watched_until fresh_until <"$watched"; } 2>/dev/null || continue
        if [ -n "$node" ] && { [ "$watched_node" = "$node" ] || [ "$watched_at" -lt "$fresh_until" ]; }; then continue; fi
        probe "$watched_node" "[ ! -d /run/systemd/system ] || systemctl show -p ActiveState,SubState,NRestarts -- ${watched_unit%=*}"
        if grep -Eq '^(NRestarts=[1-9]|ActiveState=failed|SubState=auto-restart)' "$answer.out"; then
            refuse crash-loop "@crashes(${watched_unit%=*}, $watched_node)" "@read_its_log($watched_node)" || return 1
        fi
        if [ "$watched_at" -lt "$watched_until" ]; then echo "$watched_until $((watched_at + 3))" >"$watched"; else rm -f "$watched"; fi
    done
}

# Keeps the guards of a service that only a group suggests, if its members can be counted. Arguments: the question, the
# system and the service.
try_suggested() {
    evaluate "$1" || value=$trouble
    kind=''
    [ "$value" != yes ] || return 0
    say "@not_guarded($3, $value, $2)" >&2
    : >"$work/unguarded.$2.$3"
}

only_if_measured() {
    [ ! -e "$work/unguarded.$2" ] || drop_service "$1"
}

# Keeps a secret of the inventory for the awk programs. Arguments: its number, its value, and its name followed by `=`.
keep_inventory_secret() {
    if [ -z "$secret" ]; then
        printf '%s\n' "parameter ${3%=} is empty" >&2
        exit 2
    fi
    printf '%s\n' "$2" >"$work/secret.$1"
}

# Copies its input, with `***` for each line of the inventory's secrets, and for the passwords and JSON texts in them.
mask_inventory_secrets() {
    awk -v apostrophe="'" '
        function add(text,    parts, count, at, quoted) {
            gsub(/^[ \t]+|[ \t\r]+$/, "", text)
            if (length(text) < 4) return
            count = split(text, parts, apostrophe)
            quoted = parts[1]
            for (at = 2; at <= count; at++) quoted = quoted apostrophe "\\" apostrophe apostrophe parts[at]
            secrets[++secret_count] = quoted
            secrets[++secret_count] = text
        }
        FILENAME ~ /secret\.[0-9]+$/ {
            add($0)
            if (match($0, /:[^:@]+@/)) add(substr($0, RSTART + 1, RLENGTH - 2))
            for (rest = $0; match(rest, /"([^"\\]|\\.)*":?/); rest = substr(rest, RSTART + RLENGTH))
                if (substr(rest, RSTART + RLENGTH - 1, 1) != ":") add(substr(rest, RSTART + 1, RLENGTH - 2))
            next
        }
        {
            for (number = 1; number <= secret_count; number++) {
                for (made = ""; at = index($0, secrets[number]); $0 = substr($0, at + length(secrets[number])))
                    made = made substr($0, 1, at - 1) "***"
                $0 = made $0
            }
            print
        }' "$work"/secret.* -
}
