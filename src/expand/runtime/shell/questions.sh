# Evaluates a named expression of the awk program and sets $value. Runs the probes (read-only commands) that awk requests
# until it has all it needs. Each call measures facts afresh, and only once.
evaluate() {
    unless_broken_off
    begin_look "$work/look$body"
    evaluate_again "$1"
}

# Prepares an empty directory for probe results.
begin_look() {
    look=$1
    if [ -d "$look" ]; then rm -f "$look"/*; else mkdir "$look"; fi
}

# Evaluates an expression, reusing the probe results collected so far.
evaluate_again() {
    program=$work/question.$1.awk
    # A program of its own pays off only for a question that comes again.
    if [ -e "$program.wanted" ]; then
        [ -e "$program" ] || choose_functions "$1" "$program"
    else
        : >"$program.wanted"
        program=$work/evaluate.awk
    fi
    list_tokens # if write_token
    while :; do
        value=$(QUORATE_QUESTION=$1 QUORATE_WORK=$work QUORATE_LOOK=$look QUORATE_PLACE=${local:-$node} \
            QUORATE_TOKENS=$tokens QUORATE_BODY=$body awk -f "$program")
        evaluated=$?
        [ "$evaluated" = 10 ] || break
        answer_all
    done
    case $evaluated$value in
    0*) return 0 ;;
    11!u*) halt unreachable "${value#??}" ;;
    11*) halt failed "${value#??}" ;;
    *) halt failed "expression $1 cannot be evaluated: awk ended with status $evaluated" ;;
    esac
}

# Writes only the awk functions that an expression needs to a file. Parsing them all takes longer than the evaluation.
choose_functions() {
    QUORATE_QUESTION=$1 awk '
        function choose(name,    rest, called) {
            if (name in chosen) return
            chosen[name] = 1
            printf "%s", text[name]
            rest = text[name]
            while (match(rest, /[A-Za-z_0-9]+\(/)) {
                called = substr(rest, RSTART, RLENGTH - 1)
                rest = substr(rest, RSTART + RLENGTH)
                if (called in text) choose(called)
            }
        }
        /^    if \(question == / && $4 != "\"" ENVIRON["QUORATE_QUESTION"] "\")" { next }
        /^BEGIN/ { name = "BEGIN" }
        /^function/ { name = substr($2, 1, index($2, "(") - 1) }
        name != "" { text[name] = text[name] $0 "\n" }
        /^}/ { name = "" }
        END { choose("BEGIN") }
    ' "$work/evaluate.awk" >"$look.awk" && mv "$look.awk" "$2"
}

# Runs all requested probes that have no result yet, several in parallel.
answer_all() {
    number=1 running=0
    while [ -e "$look/$number.ask" ]; do
        if [ ! -e "$look/$number.status" ]; then
            (answer_one "$look/$number") &
            running=$((running + 1))
            if [ "$running" -ge "$fan_out" ]; then
                wait_for_nodes
                running=0
            fi
        fi
        number=$((number + 1))
    done
    wait_for_nodes
}

# Runs one probe. Its request file holds the node, the time limit and the command.
answer_one() {
    {
        IFS= read -r asked_place
        IFS= read -r limit
        IFS= read -r asked
        while IFS= read -r line || [ -n "$line" ]; do
            asked="$asked$newline$line"
        done
    } <"$1.ask"
    body=$body,${1##*/}
    answer_path=$1
    probe "$asked_place" "$asked"
    case $outcome in
    unreachable | unknown) printf 'silent %s\n' "$why" ;;
    *) printf '%s\n' "$outcome" ;;
    esac >"$1.status"
}

# Runs a read-only command.
probe() {
    limit=${limit:-30} input=''
    carry_out "$1" "$2"
    hide_secrets
    hide_secret_settings # with secrets
    end_settings
}

# Moves the first line of $value to $line. Stripping $line itself as a prefix would take the shell many seconds if
# the line is long.
take_line() {
    line=${value%%"$newline"*}
    case $value in
    *"$newline"*) value=${value#*"$newline"} ;;
    *) value='' ;;
    esac
}

# Exports a runbook variable as `value_NAME` for the awk program.
bind() {
    may_be_passed "$2" || return 1
    eval "value_$1=\$2"
    export "value_$1"
}

# `let`: assigns the value of an expression to a runbook variable.
assign() {
    goes_on && evaluate "$2" && bind "$1" "$value"
}

# Assigns the arguments of a verb, which an expression lists, to variables. `VARIABLE:PARAMETER` is also quoted for commands.
bind_arguments() {
    goes_on && evaluate "$1" || return 1
    shift
    for verb_parameter in "$@"; do
        take_line
        bind "${verb_parameter%%:*}" "$line" || return 1
    done
    for verb_parameter in "$@"; do
        case $verb_parameter in
        *:*) words "${verb_parameter%%:*}" "${verb_parameter#*:}" || return 1 ;;
        esac
    done
}

# Passes an input value to the next evaluation.
ask_about() {
    may_be_passed "$1" || return 1
    QUORATE_VALUE=$1
    export QUORATE_VALUE
}

# Rejects an oversized value. With an environment variable over 128 KiB, no program could be started.
may_be_passed() {
    [ "${#1}" -lt 131000 ] || halt failed "a value of ${#1} bytes exceeds the limit for a shell script (131000)" \
        "shorten it with filters where it is read, or use \`quorate run\`"
}

# Assigns the current node to a runbook variable.
name_node() {
    eval "$1=\$node"
    bind "$1" "n$node"
}

# Sets the variable NAME to its runbook value as quoted shell words. An unknown value is an error.
words() {
    eval "value=\$value_$1"
    case $value in
    [tpnSiv]*[!%+,./:=@_^0-9A-Za-z-]* | [tpSi] | [iv]*=* | [!tpnSiv]*)
        QUORATE_NAME=$2
        export QUORATE_NAME
        ask_about "$value" && evaluate words || return 1
        ;;
    *) value=${value#?} ;;
    esac
    eval "$1=\$value"
}

# Says so if the last command has answered only on standard error.
note_unread() {
    [ ! -s "$answer.out" ] && grep -qs '[^[:space:]]' "$answer.err" || return 0
    last_words
    say "  note: @only_standard_error($said)" >&2
}

# Sets $last to the output of the last command, as a runbook value.
keep_output() {
    if [ -n "${left_daemon-}" ]; then say "warning: @output_left_open()" >&2 && : >"$answer.out.open"; fi
    ask_about "$answer.out" && evaluate output || return 1
    last=$value
}

# Evaluates a guard or condition. Sets $truth (y, n or u for unknown), $steady (values that must not change), $reason.
judge() {
    evaluate "$1" || return 1
    take_line
    truth=$line
    take_line
    steady=$line reason=$value
}

# Refuses unless a guard holds: `require EXPRESSION [TEXT [GUARD [MESSAGE]]]`. The guard is the first word of the text by
# default. For a plain condition the message replaces the default one; otherwise it is a prefix.
require() {
    goes_on && judge "$1" || return 1
    set -- "$1" "${2:-$1}" "${3-}" "${4-}"
    case $truth in
    y) return 0 ;;
    n) message="@guard_does_not_hold($2, $reason)" ;;
    *) message="@counts_as_failed($2, $reason)" ;;
    esac
    required=${3:-${2%% *}} required_reason=$reason required_truth=$truth
    if [ -n "${4-}" ]; then
        text_of "$4" || return 1
        case $required:$required_truth:$2 in
        condition:n:[!\(]*) message=$text ;; # A comment stands for the condition.
        condition:*) message="$text ($required_reason)" ;;
        *) message="$message; $text" ;;
        esac
    fi
    refuse "$required" "$message"
}

# Sets $text to a message, given as the name of an expression or as a colon followed by literal text.
text_of() {
    goes_on || return 1
    case $1 in
    :*) text=${1#:} ;;
    *)
        evaluate "$1" || return 1
        text=$value
        ;;
    esac
}

# Records a refusal, unless the check is overridden.
refuse() {
    override=''
    if override_of "$1"; then
        say "  overridden: $2 (why: $override)"
        return 0
    fi
    halt refused "$2" "${3-}"
}

# `if`: sets $truth to yes or no. Fails if the condition cannot be measured.
decide() {
    goes_on && evaluate "$1" || return 1
    case $value in
    byes) truth=yes ;;
    bno) truth=no ;;
    *)
        value=${value#?}
        halt failed "@not_measured(\`if $2\`, $value)"
        ;;
    esac
}

# Sets $seconds to a duration such as 90, 30s, 5m or 2h.
seconds_of() {
    case $1 in
    *h) seconds=$((${1%h} * 3600)) ;;
    *m) seconds=$((${1%m} * 60)) ;;
    *) seconds=${1%s} ;;
    esac
}

# Waits until a guard holds: `wait_until EXPRESSION [meaning TEXT] up-to TIME [holding TIME] [every TIME]
# [as-long-as EXPRESSION TEXT] [parts COUNT]`. The `holding` time is cut into at least that many parts.
wait_until() {
    gave_up='' # if wait_ran_out
    goes_on || return 1
    wait_for=$1 wait_text=$1 wait_limit=0 wait_holding=0 wait_every='' wait_parts=4 wait_while='' wait_while_text=''
    shift
    while [ "$#" -gt 0 ]; do
        case $1 in
        meaning) wait_text=$2 ;;
        up-to) seconds_of "$2" && wait_limit=$seconds ;;
        holding) seconds_of "$2" && wait_holding=$seconds ;;
        every) seconds_of "$2" && wait_every=$seconds ;;
        parts) wait_parts=$2 ;;
        as-long-as) wait_while=$2 wait_while_text=$3 && shift ;;
        esac
        shift 2
    done
    poll_until "$wait_for" "$wait_text" "$wait_limit" "$wait_holding" "$wait_every" "$wait_while" "$wait_while_text" \
        "$wait_parts"
}

# Implements `wait_until`, with its settings in that order and times in seconds. Sets $gave_up if it gives up.
poll_until() {
    now
    began=$now
    wait_end=$((began + $3))
    if [ -n "$deadline" ] && [ "$deadline" -lt "$wait_end" ]; then wait_end=$deadline; fi
    since='' was_steady='' blind_since='' said_before='' said_at=0
    while :; do
        judge "$1" || return 1
        now
        held_for=''
        if [ "$truth" = y ]; then
            if [ "$steady" != "$was_steady" ]; then
                was_steady=$steady since=''
            fi
            [ -n "$since" ] || since=$now slept=0
            # The clock counts whole seconds, so its difference may be one too many.
            held_for=$((now - since - 1))
            [ "$held_for" -ge "$slept" ] || held_for=$slept
            if [ "$held_for" -ge "$4" ]; then return 0; fi
            in_words "$held_for"
            reason="@holds_for($words) "
            [ "$held_for" -gt 0 ] || reason='@must_hold_for() '
            in_words "$4"
            reason=$reason$words
        else
            since=''
        fi
        if [ "$truth" = u ]; then blind_since=${blind_since:-$now}; else blind_since=''; fi
        blind=''
        if [ -n "$blind_since" ] && [ "$((now - blind_since))" -ge 900 ]; then blind=yes; fi
        broken=''
        if [ -n "${6-}" ]; then
            waited_for=$reason
            judge "$6" || return 1
            if [ "$truth" = n ]; then broken=yes waited_for="@wait_is_pointless($7, $reason)"; fi
            if [ "$truth" = u ]; then since='' waited_for="@while_is_unknown($waited_for, $reason)"; fi
            reason=$waited_for
        fi
        may_wait "$2" || return 1
        if [ "$now" -ge "$wait_end" ] || [ -n "$blind$broken" ]; then
            if [ "$now" -ge "${deadline:-$((now + 1))}" ]; then : >"$work/timed_out.$node"; fi # if begin_within
            in_words "$((now - began))"
            if [ -n "$broken" ]; then
                halt failed "@gave_up_waiting($2, $words, $reason)"
            elif [ -n "$blind" ]; then
                halt failed "@waited_unmeasured($words, $2, $reason)"
            else
                halt failed "@waited_in_vain($words, $2, $reason)"
            fi
            gave_up=yes # if wait_ran_out
            return 1
        fi
        if [ "$reason" != "$said_before" ] || [ "$((now - said_at))" -ge 60 ]; then
            say "  ${node:+$node: }waiting for $2: $reason"
            said_before=$reason said_at=$now
        fi
        goes_on || return 1
        pause=${5:-$(((now - began) / 60))}
        if [ -z "$5" ] && { [ -n "$held_for" ] || [ "$pause" -gt 5 ]; }; then pause=5; fi
        if [ -n "$held_for" ] && [ "$(($4 / ${8:-4}))" -lt "$pause" ]; then pause=$(($4 / ${8:-4})); fi
        if [ "$pause" -eq 0 ]; then pause=1; fi
        if [ -n "$held_for" ] && [ "$(($4 - held_for))" -lt "$pause" ]; then pause=$(($4 - held_for)); fi
        if [ "$((wait_end - now))" -lt "$pause" ]; then pause=$((wait_end - now)); fi
        sleep "$pause"
        may_wait "$2" || return 1
        slept=$((${held_for:-0} + pause))
    done
}

# Whether the last wait gave up. If so, clears the error so that the `else` branch can run.
wait_ran_out() {
    [ -n "$gave_up" ] || return 1
    say "  $trouble"
    kind=''
    has_noticed=no # if after_stop
}
