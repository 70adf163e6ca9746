# Resets the per-command settings to their defaults.
end_settings() {
    limit='' ok=0 expect='' expect_words='' input='' looks='' may_disconnect=''
    acting_for='' # if remember_state
    for_service='' # if remember_state # with units
    stays_login='' # with become
    observer='' # if begin_observed
    input_file='' # if read_file
    output_file='' output_mode=0666 # if write_file
}

# Runs a command on a node and checks the result: `ssh NODE [sudo] [--] COMMAND`. `sudo` is only a label; $as_root
# decides. After `--`, the command contains the current values of variables.
ssh() {
    place=$1
    while [ "$#" -gt 1 ]; do shift; done
    act "$place" "$1"
}

# Runs its last argument on the current node and checks the result.
run_command() {
    while [ "$#" -gt 1 ]; do shift; done
    ssh "$node" -- "$1"
}

# The same for a read-only command.
run_probe() {
    looks=yes
    run_command "$@"
}

# Runs a command on this machine and checks the result.
locally() {
    act @ "$1"
}

# Implements `ssh` and `locally`. Per-command settings, set just before the call: limit (seconds), ok (accepted exit
# statuses), expect (a pattern for the output), input, looks (the command is read-only), may_disconnect.
act() {
    if [ -z "$looks" ] && ! time_is_left; then end_settings && return 1; fi # if begin_within
    if [ -z "$looks" ] && ! confirm_lock; then end_settings && return 1; fi # with the lock
    if [ -z "$looks" ] && ! claim_host "$1"; then end_settings && return 1; fi # with the lock
    [ -z "$acting_for" ] || act_for_service "$acting_for" # if remember_state
    if [ -n "$looks" ]; then limit=${limit:-30}; else limit=${limit:-$act_limit}; fi
    carry_out "$1" "$2"
    if [ -s "$answer.out.open" ] && [ -n "${output_file-}" ]; then say "warning: @output_left_open()" >&2; fi # if write_file
    left_daemon='' # if keep_output
    if [ -s "$answer.out.open" ] && may_leave_daemon "$2"; then left_daemon=yes; fi # if keep_output
    take_observation # if begin_observed
    as_root=${rooted:-$as_root} rooted='' # if as_login
    keep_file # if write_file
    set -- "$1" "${2#%module }" # with become
    called=$2
    case $2 in
    ': '*"$newline"*) called=${2#: } called=${called%%"$newline"*} ;;
    '_qh() '*) called=${2#*'esac; }; '} called=${called%"$newline#: "*} ;;
    *"$newline#: "*) called=${2##*"$newline#: "} ;;
    esac
    show_output "$1" "$called"
    judge_outcome "$1" "$called"
    judged=$?
    [ -z "$may_disconnect" ] || : >"$work/may_be_off" # if look_last
    case $kind:$acting_for:$2 in failed:?*:*restart*) [ -n "${was_idle-}" ] || watch_service "$acting_for" failed ;; esac # if look_last
    [ -n "$acting_for" ] || forget_services # if remember_state
    end_settings
    return "$judged"
}

# Runs COMMAND on PLACE (@ is this machine) for at most $limit seconds. Sets $outcome to the exit status, or to
# `unreachable` (it definitely did not run) or `unknown` (it may have run) with the reason in $why.
carry_out() {
    unless_broken_off
    answer=${answer_path:-$work/answer$body}
    : >"$answer.log"
    : >"$answer.out.open"
    late=''
    prepare_command "$1" "$2"
    wrap_for_observer # if begin_observed
    set -- "$1" "$command"
    if add_environment "$1" "$2"; then set -- "$1" "$command"; fi # with an environment
    command=$2
    if is_here "$1"; then
        if [ -n "$use_root" ] && [ "$(id -u)" != 0 ]; then command="sudo -n sh -c $(quote "$2")"; fi
        started=$(date +%s)
        run_here
        # A command can return these statuses itself, so check that the time limit was reached.
        case $outcome in
        124 | 137) if [ "$(($(date +%s) - started))" -ge "$limit" ]; then too_late; fi ;;
        esac
        return 0
    fi
    wrap_command "$2" # on real hosts
    if [ -n "$use_root" ]; then command="sudo -n sh -c $(quote "$2")"; fi # on simulated hosts
    send_input | log_in "$1" "$command" >"$answer.out" 2>"$answer.err"
    outcome=$?
    if take_marks; then return 0; fi # on real hosts
    case $outcome in
    124 | 137 | 255) ;;
    *) return 0 ;; # on simulated hosts
    esac
    # The ssh log distinguishes exit status 255 from a failed connection, and shows how far the connection got.
    if grep -q -e "Exit status $outcome" -e exit-signal "$answer.log"; then
        return 0 # on simulated hosts
        not_begun # on real hosts
        return 0 # on real hosts
    fi
    case $outcome in
    124 | 137) too_late ;;
    *)
        outcome=unknown
        # Server messages from before the login do not explain a later failure.
        why=$(awk '/Authenticated to /{ text = ""; next } !/^(debug1: |OpenSSH_|Transferred: |Bytes per |Warning: )/ && /[^[:space:]]/ { text = $0 } END { print text }' "$answer.log")
        # Some ssh versions print the reason on stderr instead.
        [ -n "$why" ] || why=$(tail -n 1 "$answer.err" | tr -d '\r')
        [ -n "$why" ] || why='@connection_lost()'
        ;;
    esac
    grep -q 'Authenticated to ' "$answer.log" || outcome=unreachable
}

# Runs $command on this machine. Its output goes through pipes, because a program that opens /dev/stdout would empty a
# file. A daemon may keep them open, so the wait for their end is short, and the next command gets new ones.
run_here() {
    set -- "$answer.1" "$answer.2" "$answer.end"
    rm -f "$answer.out" "$answer.err" "$@"
    if ! why=$(mkfifo "$@" 2>&1); then
        outcome=unreachable
        return 0
    fi
    ({
        trap '' HUP TERM
        cat >"$answer.err" <"$answer.2" &
        cat >"$answer.out" <"$answer.1" || echo "cannot save the output in $work" >&2
        # The output is whole, even if the errors stay open.
        printf . >&2
    } >/dev/null 3<&- 2>"$answer.end" &)
    {
        send_input | (
            set -- "$outer_locale" "$limit" "$command"
            command eval "$outer_variables" 2>/dev/null
            LC_ALL=$1
            [ -n "$1" ] || unset LC_ALL
            exec timeout -k 1 "$2" sh -c "$3"
        ) >"$answer.1" 2>"$answer.2" 4<&-
        outcome=$?
        seen=0 waited=0
        until unsaved=$(timeout 1 cat <&4) || [ -n "$unsaved" ]; do awaits_output || break; done
    } 4<"$answer.end"
    unsaved=${unsaved%.}
    if [ -n "$unsaved" ]; then outcome=unknown why=${unsaved%"$newline"}; fi
    rm -f "$@"
}

# Whether to wait another second for output that is still open after its command has ended: only while a file grows.
awaits_output() {
    set -- "$seen"
    seen=$(($(wc -c <"$answer.out"))) waited=$((waited + 1))
    if [ -n "${output_file-}" ] && [ "$seen" != "$1" ] && [ "$waited" -lt "$limit" ]; then return 0; fi
    echo yes >"$answer.out.open"
    return 1
}

# Whether a command may leave a daemon behind: it makes changes and contains `start` or a background `&`. A false
# positive costs a few milliseconds.
may_leave_daemon() {
    [ -z "$looks" ] || return 1
    case $1 in
    *start* | *[!\&\>\<]\&[!\&\>]* | *[!\&\>\<]\&) return 0 ;;
    esac
    return 1
}

# Whether a place is this machine.
is_here() {
    case " @ $local_nodes " in
    *" $1 "*) return 0 ;;
    esac
    return 1
}

# Runs the ssh client with the options and address of a node, and the command. Connection sharing is off because a
# shared connection does not log how far it got. With `-v`, the ssh of a jump host would log into the command's output.
client() {
    {
        timeout -k 1 "$limit" ssh -T -E "$answer.log" -o LogLevel=DEBUG1 -o BatchMode=yes -o ControlPath=none \
            -o ClearAllForwardings=yes \
            -o ConnectTimeout="$connect_limit" -o ServerAliveInterval="$alive_interval" "$@" <&4 &
    } 4<&0
    client=$!
    leave_daemons "$client" & # on real hosts
    watcher=$! # on real hosts
    wait "$client"
    client=$? # on real hosts
    stop_watcher # on real hosts
    return "$client" # on real hosts
}

# Records that a command timed out.
too_late() {
    outcome=unknown late=yes
    in_words "$limit"
    why="@took_longer($words)"
}

# Makes the next command run as the login user, even in a block that runs as root.
as_login() {
    rooted=$as_root as_root=''
    stays_login=yes # with become
}

# Makes the next command read its input from a local file. Fails if that cannot be read: the command would get no input.
read_file() {
    input_file=$1
    case $1 in
    \~ | \~/*) input_file=$HOME${1#?} ;;
    # The steps of a script have no standard input.
    /dev/stdin | /dev/fd/0 | /proc/self/fd/0) input_file='' ;;
    esac
    if [ -d "$input_file" ]; then
        # GNU tar reads no file if it writes to /dev/null.
        tar -C "$input_file" -cf - . >/dev/zero && return 0
    elif [ -r "$input_file" ]; then
        return 0
    fi
    halt unreachable "the input $1 is missing or unreadable, so its command did not run"
    end_settings
    return 1
}

# Sends the output of the next command to a local file.
write_file() {
    output_file=$1
    case $1 in \~/*) output_file=$HOME${1#?} ;; esac
    [ -z "$1" ] || return 0
    halt failed 'the name after output-file= is empty'
    end_settings
    return 1
}

# Gives the output file at most this mode.
limit_output() {
    output_mode=$1
}

# Fails if the output file would overwrite another fetched file than the one at this path of the node.
claim_output() {
    set -- "${output_file%/}" "$1"
    set -- "${1#./}" "$2"
    : >>"$work/fetched"
    while IFS= read -r known && IFS= read -r from; do
        case $1/ in "$known"/*) [ "$from${1#"$known"}" != "$2" ] ;; *) false ;; esac ||
            case $known in "$1"/*) [ "$2${known#"$1"}" != "$from" ] ;; *) false ;; esac || continue
        halt failed "@fetched_twice($2, $from)"
        end_settings
        return 1
    done <"$work/fetched"
    printf '%s\n' "$1" "$2" >>"$work/fetched"
}

# Saves the output to $output_file if the command's status is accepted.
keep_file() {
    [ -n "$output_file" ] || return 0
    case $output_file in
    */*) mkdir -p "${output_file%/*}" 2>>"$answer.err" ;;
    esac
    case " $ok " in *" $outcome "*) put_output 2>>"$answer.err" || outcome=1 ok=0 ;; esac
    : >"$answer.out"
}

# Moves the output into place. For a directory, the output is a tar archive and is extracted.
put_output() {
    case $output_file in
    */) TAR_OPTIONS=--ignore-zeros tar -xof "$answer.out" --no-same-permissions -C "$output_file" ;;
    *)
        if [ -d "$output_file" ]; then echo "$output_file: Is a directory" >&2 && return 1; fi
        # Like a redirection, it writes through a link, and keeps a private file private.
        if [ "$output_mode" = 0666 ] && [ -f "$output_file" ]; then
            output_file=$(readlink -f "$output_file") &&
                output_mode=$(stat -c %a "$output_file" 2>/dev/null || stat -f %Lp "$output_file") || return 1
            { chgrp "$(stat -c %g "$output_file")" "$answer.out" && chown "$(stat -c %u "$output_file")" "$answer.out"; } 2>/dev/null
        fi
        chmod "$(printf %o "$(((0$output_mode & 0777 | 0400) & ~0$(umask)))")" "$answer.out" &&
            mv -f "$answer.out" "$output_file"
        ;;
    esac
}

# Prints the input for the next command. A directory is sent as a tar archive.
send_input() {
    printf '%s' "$secret_input" # with secrets
    [ -z "$input" ] || printf '%s' "$input"
    if [ -d "$input_file" ]; then TAR_OPTIONS='' tar -C "$input_file" -cf - .; elif [ -n "$input_file" ]; then cat "$input_file"; fi # if read_file
}

# Prints the output of COMMAND on PLACE, with control characters replaced by `?`.
show_output() {
    unless_broken_off
    hide_secrets
    hide_secret_settings # with secrets
    if [ "$1" = @ ]; then say "this machine: $2"; else say "$1: $2"; fi
    for stream in "$answer.out" "$answer.err"; do
        [ -e "$work/secret.1" ] && mask_inventory_secrets <"$stream" >"$answer.shown" && stream=$answer.shown # if keep_inventory_secret
        [ ! -s "$stream" ] || tr '\000-\010\013-\037\177' '?' <"$stream" | awk '{ print "    " $0 }'
    done
}

# Checks the exit status and output of the command, and records a failure if they are not as expected.
judge_outcome() {
    place=$1
    [ "$place" != @ ] || place='this machine'
    case $outcome in
    unreachable)
        halt unreachable "@not_started($2, @not_reached($place, $why))"
        return 1
        ;;
    unknown)
        if [ -n "$may_disconnect" ] && [ -z "$late" ]; then
            return 0
        fi
        if [ -n "$looks" ]; then
            halt failed "@no_answer_to($place, $2, $why)"
        else
            halt unknown "@may_have_run($2, $place, $why)" \
                "@check_first($place)"
        fi
        return 1
        ;;
    esac
    case " $ok " in
    *" $outcome "*) ;;
    *)
        last_words
        halt failed "@ended_with($2, $outcome)$said"
        return 1
        ;;
    esac
    if [ -n "$expect" ] && ! PATTERN=$expect awk 'BEGIN { RS = "\001" } { text = text $0 } END { if (ENVIRON["PATTERN"] !~ /[\200-\377]/) gsub(/[\200-\277]/, "", text); bare = text; sub(/\n$/, "", bare); exit text !~ ENVIRON["PATTERN"] && bare !~ ENVIRON["PATTERN"] }' "$answer.out"; then
        last_words
        halt failed "@output_differs($2, $expect_words)$said"
        return 1
    fi
    return 0
}

# Sets $said to a colon and the first and last line of stderr, or the last line of stdout if stderr is blank.
last_words() {
    said=$(sed '/[^[:space:]]/!d; s/^[[:space:]]*//; s/[[:space:]]*$//' "$answer.err" |
        awk 'NR == 1 { first = $0 } { last = $0 } END { print (first "" != last && length(first) <= 200 ? first " ... " : "") last }')
    [ -n "$said" ] || said=$(sed '/[^[:space:]]/!d; s/^[[:space:]]*//; s/[[:space:]]*$//' "$answer.out" | tail -n 1)
    said=${said:+: $said}
}

# `done when`: resolves an unknown outcome by checking the condition.
settle() {
    [ "$kind" = unknown ] || return 1
    unsettled=$trouble unsettled_help=$help
    kind=''
    judge "$1" || return 1
    if [ "$truth" = y ]; then
        say "  caught: $unsettled (\`done when\`: it is done)"
        return 0
    fi
    halt unknown "$unsettled" "$unsettled_help"
}

# Warns if the parameter NAME is a COMMAND that was not there when the script was written, and may need checks or bash.
warn_unchecked() {
    case $2 in
    "$3") ;;
    *[\|\;\`\$\{\[\(\\]* | *"$newline"* | *\&[\&\>]* | *echo\ -* | *source\ *)
        say "warning: this script has no checks for the command in $1=; write it again with \`quorate expand --set $1=...\`" >&2
        ;;
    esac
}

# Formats seconds as a duration such as 1h30m. Sets $words.
in_words() {
    words=''
    left=$1
    if [ "$left" -ge 86400 ]; then words="$((left / 86400))d" left=$((left % 86400)); fi
    if [ "$left" -ge 3600 ]; then words="$words$((left / 3600))h" left=$((left % 3600)); fi
    if [ "$left" -ge 60 ]; then words="$words$((left / 60))m" left=$((left % 60)); fi
    if [ "$left" -gt 0 ] || [ -z "$words" ]; then words="$words${left}s"; fi
}

# Prints one line for the operator.
say() {
    [ ! -e "$work/secret.1" ] || set -- "$(printf '%s\n' "$*" | mask_inventory_secrets)" # if keep_inventory_secret
    printf '%s\n' "$*"
}

# Prints a string as one shell word, quoted if necessary.
quote() {
    case $1 in
    *[!%+,./:=@_^0-9A-Za-z-]* | '') ;;
    *)
        printf '%s' "$1"
        return 0
        ;;
    esac
    # Shells need quadratic time to cut a long text at a pattern; sed does not.
    case $1 in
    *\'*) set -- "$(printf '%s.\n' "$1" | sed "s/'/'\\\\''/g")" && printf "'%s'" "${1%.}" ;;
    *) printf "'%s'" "$1" ;;
    esac
}
