# Initializes the script and creates the work directory for its state, probe results and awk program.
start() {
    if [ -z "${QUORATE_SIMULATED-}" ]; then # on simulated hosts
        # Real hosts may have the names of simulated ones. # on simulated hosts
        printf '%s\n' "this script was written for a simulated cluster, but would reach real hosts by ssh: expand the runbook with -i FILE for your own cluster" >&2 # on simulated hosts
        exit 2 # on simulated hosts
    fi # on simulated hosts
    newline='
'
    separator=$(printf '\001') # if clean_up
    return=$(printf '\r') # on real hosts
    mark=quorate-$(od -An -N12 -tx1 /dev/urandom | tr -d ' \n') # on real hosts
    # Use a random name: a killed script leaves its directory behind, and process IDs are reused.
    if ! work=$(mktemp -d "${TMPDIR:-/tmp}/quorate.XXXXXX"); then
        printf '%s\n' "cannot create a directory in ${TMPDIR:-/tmp}: point TMPDIR to another one" >&2
        exit 2
    fi
    mkdir "$work/tokens" "$work/replaced" "$work/runs" "$work/stopped"
    # Rename the directory first, so that no process sees it half deleted.
    trap '[ ! -d "$work" ] || mv "$work" "$work.ended"; rm -rf "$work.ended"' EXIT
    trap 'end_work' EXIT # with the lock
    trap 'exit 130' INT TERM HUP
    exec 3<&0 </dev/null
    if [ -z "$simulated" ]; then
        host_name=$(uname -n)
        local_nodes="$local_nodes localhost $host_name ${host_name%%.*}"
    fi
    set_initial_values
    if [ -n "${QUORATE_ASK-}" ] && ! command -v "$QUORATE_ASK" >/dev/null; then
        printf '%s\n' "QUORATE_ASK: $QUORATE_ASK cannot be run" >&2
        exit 2
    fi
    QUORATE_YES=${QUORATE_YES-} QUORATE_ANSWERS=${QUORATE_ANSWERS-} QUORATE_ASK=${QUORATE_ASK-}
    end_settings
    { # if evaluate
        awk_of_runbook # if evaluate
        awk_library # if evaluate
    } >"$work/evaluate.awk" # if evaluate
}

# Runs the runbook in a subshell that ignores signals, as do its commands; only this shell handles them. After the
# first signal, nodes in progress finish and pending `undo` and `finally` handlers run. A second signal aborts
# immediately.
run_shielded() {
    trap '' INT TERM HUP
    {
        take_lock || finish # with the lock
        runbook
        finish
    } &
    runner=$!
    keep_lock </dev/null >/dev/null 2>&1 3<&- & # with the lock
    keeper=$! # with the lock
    requests=0
    # A signal that arrives between two calls of `wait` interrupts neither, so the traps check for a second one too.
    trap 'requests=$((requests + 1)); : >"$work/stopping"; stop_if_asked_twice' INT
    trap 'requests=$((requests + 1)); : >"$work/unattended"; : >"$work/stopping"; stop_if_asked_twice' TERM
    # The kernel and the shell each send a SIGHUP, so it is never a second request.
    trap ': >"$work/unattended"; : >"$work/stopping"' HUP
    while :; do
        wait "$runner"
        ended_with=$?
        stop_if_asked_twice
        kill -0 "$runner" 2>/dev/null || break
        printf '%s\n' "@press_again()" >&2
    done
    if [ "$ended_with" -gt 130 ]; then
        printf '%s\n' "this script was killed; the outcome of the current step is unknown" >&2
        exit 6
    fi
    end_work # with the lock
    exit "$ended_with"
}

stop_if_asked_twice() {
    if [ "$requests" -gt 1 ] && kill -KILL "$runner" 2>/dev/null; then
        trap '' INT TERM HUP
        mv "$work" "$work.ended"
        # Report only after the rename, when no further command can start.
        printf '%s\n' "stopped at once; the outcome of the current step is unknown" >&2
        exit 6
    fi
}

# Exits if a second signal has removed the work directory, so that no worker starts anything new.
unless_broken_off() {
    [ -d "$work" ] || exit 6
}

# Acquires a mutex: a directory that only one process can create.
enter_alone() {
    until mkdir "$work/$1" 2>/dev/null; do
        unless_broken_off
        sleep 1
    done
}

leave_alone() {
    rmdir "$work/$1"
}

# Prints the result and exits with the matching code.
finish() {
    fail_for_cleanups # if defer
    case $kind in
    '' | skipped) say 'done' && exit 0 ;;
    failed) code=1 ended='failed' ;;
    refused) code=4 ended='@refused_by_guard()' ;;
    locked) code=7 ended='@cluster_locked()' ;;
    unreachable) code=5 ended='@node_not_reached()' ;;
    unknown) code=6 ended='@outcome_unknown()' ;;
    declined) code=8 ended='declined' ;;
    parked) code=9 ended='parked' ;;
    *) code=130 ended='interrupted' ;;
    esac
    {
        say "$cluster: $ended (exit code $code)${trouble_node:+ on $trouble_node}"
        say "$trouble"
        [ -z "$help" ] || say "help: $help"
        [ ! -e "$work/cleanup_messages" ] || say "$(cat "$work/cleanup_messages")" # if defer
    } >&2
    exit "$code"
}

# A script whose `undo` or `finally` has failed does not succeed, even if `tolerating` has let it continue.
fail_for_cleanups() {
    [ -e "$work/cleanup_messages" ] || return 0
    case $kind in
    '' | skipped)
        halt failed "$(cat "$work/cleanup_messages")" "@finish_cleanup()"
        rm -f "$work/cleanup_messages"
        ;;
    esac
}

# Refuses a second value for a parameter. Argument: NAME=VALUE.
note_argument() {
    case " ${given_names-} " in
    *" ${1%%=*} "*)
        printf '%s\n' "@given_twice(${1%%=*})" >&2
        exit 2
        ;;
    esac
    given_names="${given_names-} ${1%%=*}"
}

# As for `--set`, `@FILE` is the text of that file. Arguments: a parameter's variable, its text, its name followed by `=`,
# and the text that was written into this script.
read_value_file() {
    case $2 in "$4" | [!@]* | @ | '') return 0 ;; esac
    set -- "$1" "$2" "${3%=}"
    file=${2#@}
    case $file in \~/*) file=$HOME${file#?} ;; esac
    if [ ! -e "$file" ] || [ -d "$file" ]; then
        endings=' @file_endings() '
        case $endings in *" $(printf %s "${file##*.}" | tr '[:upper:]' '[:lower:]') "*) [ "$file" = "${file##*.}" ] || file=./$file ;; esac
        case $file in */*) [ ! -d "${file%/*}" ] || file=./$file ;; esac
        case $file in - | /* | ./* | ../* | \~*) refuse_parameter "$3" "cannot read the file ${2#@}" ;; esac
        say "warning: $3 stays the text $2, because no such file exists" >&2
        return 0
    fi
    decode_text <"$file" >"$work/given" || refuse_parameter "$3" "cannot read the file ${2#@}"
    [ "$(tr -dc '\000' <"$work/given" | wc -c)" -eq 0 ] || refuse_parameter "$3" "${2#@} has a NUL"
    value=$(cat "$work/given" && printf .)
    value=${value%.}
    value=${value%"$newline"}
    value=${value%"$(printf '\r')"}
    # A failed export leaves an empty file.
    [ -n "$value" ] || say "warning: the file for $3 is empty" >&2
    eval "$1=\$value"
}

refuse_parameter() {
    printf '%s\n' "parameter $1: $2" >&2
    exit 2
}

# Parses a parameter. Arguments: its variable, its text, the expression that parses it, whether it is
# one word, and its name followed by `=`.
read_parameter() {
    if ! ask_about "$2" || ! evaluate "$3" || ! bind "$1" "$value" || { [ -n "$4" ] && ! words "$1" "$1"; }; then
        refuse_parameter "${5%=}" "$trouble"
    fi
}

# Warns if the list in the parameter NAME has a TEXT like `Old Reports,tmp`.
warn_of_spaced_item() {
    case $2 in @?*) if [ -f "${2#@}" ]; then set -- "$1" "$(cat "${2#@}")$newline"; fi ;; esac
    case $2 in *[,\"\']* | *"$newline"*) set -- "$1" "$2" "[^[ ,]  *[^] ,]|[\"']|" ;; *) set -- "$1" "$2" '' ;; esac
    if printf '%s\n' "$2" | grep -q -E "$3=[^,]*,[A-Za-z0-9][^,=]*(,|\$)|.[[][^]:]*[]]|^[[][^] ,]*::[^] ,]*[]]\$"; then say "warning: @spaced_item($1)" >&2; fi
}

# Warns that the parameter NAME has a value that its place will misread.
warn_of_path() {
    say "warning: $1= is empty, names one output file for all nodes, or has a ~, * or backslash that stays a plain character; a step may then mean something else" >&2
}

# Reads a secret into $secret. Arguments: its name followed by `=`, its file, and the script argument that names the
# file. With a fourth argument, it always drops the last line end. Without a file, prompts with echo off.
read_secret() {
    if [ -n "$2" ]; then
        if ! secret=$([ ! -d "$2" ] && decode_text <"$2" && printf .); then
            printf '%s\n' "parameter ${1%=}: its file $2 cannot be read" >&2
            exit 2
        fi
        secret=${secret%.}
        # Several lines are a file, such as a key, which its program cannot read without the last line end.
        case $secret in
        *"$newline$newline") secret=${secret%"$newline"} ;;
        *"$newline"*[![:space:]]*) [ -z "${4-}" ] || secret=${secret%"$newline"} ;;
        *) secret=${secret%"$newline"} && secret=${secret%"$(printf '\r')"} ;;
        esac
    elif [ -t 3 ]; then
        printf '%s (secret): ' "${1%=}" >&2
        trap 'stty echo <&3; exit 130' INT TERM HUP
        stty -echo <&3
        secret=''
        IFS= read -r secret <&3
        stty echo <&3
        trap 'exit 130' INT TERM HUP
        printf '\n' >&2
    else
        printf '%s\n' "parameter ${1%=} has no value: pass the argument $3=FILE" >&2
        exit 2
    fi
}

# Masks a secret in the output, since a command may echo its input. grep and awk get it by pipe, never as an argument.
hide() {
    [ "${#1}" -ge 4 ] || return 0
    # Most output contains no line of the secret.
    printf '%s\n' "$1" | grep -q -F -f - "$answer.out" "$answer.err"
    [ "$?" != 1 ] || return 0
    one_line=$(printf %s "$1" | tr '\n' '\001')
    printf '%s\n' "$one_line" | grep -q -s -x -F -f - "$work/masked" || printf '%s\n' "$one_line" >>"$work/masked"
    for file in "$answer.out" "$answer.err"; do
        {
            printf '%s\n' "$1" | sed 's/^/secret /'
            sed 's/^/line /' "$file"
        } | awk '
            function hidden(text,    at, made) {
                while (at = index(text, secret)) {
                    made = made substr(text, 1, at - 1) "***"
                    text = substr(text, at + length(secret))
                }
                return made text
            }
            sub(/^secret /, "") { secret = secret more $0; more = "\n"; lines++; next }
            { sub(/^line /, "") }
            lines == 1 { print hidden($0); next }
            { text = text $0 "\n" }
            END { printf "%s", hidden(text) }' >"$file.hidden"
        mv "$file.hidden" "$file"
    done
}
