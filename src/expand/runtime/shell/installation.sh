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
