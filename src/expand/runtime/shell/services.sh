# Begins a service statement. $due lists the services that it still has to handle.
services() {
    instance=''
    found_down='' # if is_restarted
    was_idle='' # if look_last
    due=" $* "
}

# Whether this statement still has to handle a service. If so, attributes the next command to that service.
is_due() {
    case $due in
    *" $1 "*) acting_for=$1 ;;
    *) return 1 ;;
    esac
}

# Skips a service in this statement and prints the reason.
pass_over() {
    due="${due%%" $1 "*} ${due#*" $1 "}"
    about_service "$1"
    say "  $node: @passed_over($name, $2)"
}

# Skips a service unless the node is in its group and passes its installation test, if it has one.
only_in() {
    is_due "$1" || return 0
    acting_for=''
    group_of "$2"
    case " $nodes " in
    *" $node "*) [ -z "${3-}" ] || if_installed "$1" "$3" ;;
    *) pass_over "$1" "@not_in_group($node, $2)" ;;
    esac
}

# Refuses a plain unit that is a guarded service, unless an outage or a `losing` of that service encloses it. Arguments:
# the plain service; then the guarded one, its group, its source, and its name in a runbook. For measured instances,
# the names of its unit follow.
refuse_bypass() {
    is_due "$1" || return 0
    acting_for=''
    [ -z "$outage" ] || return 0
    case " $losing " in *" $2@$node "*) return 0 ;; esac
    group_of "$3"
    case " $nodes " in *" $node "*) ;; *) return 0 ;; esac
    about_service "$1"
    bypass_reason="@bypasses_guards($name $instance, $4, $5)"
    shift 5
    is_bypass=yes
    for guarded_unit in "$@"; do
        if names_unit "$instance"; then is_bypass=yes && break; else is_bypass=''; fi
    done
    [ -z "$is_bypass" ] || refuse installation "$bypass_reason"
}

# Skips a service unless a word of a command names its unit. Arguments: the service, the command, and the unit's names.
only_if_named() {
    named_service=$1
    command_words=$(printf '%s\n' "$2" | LC_ALL=C tr -cs ']A-Za-z0-9_.@:*?[-' '\n' | sed -n "/[A-Za-z0-9]/s/.*/'&'/p" | tr '\n' ' ')
    shift 2
    for guarded_unit in "$@"; do
        if names_unit "$command_words"; then return 0; fi
    done
    drop_service "$named_service"
}

# Skips a service unless a command, whose action the runbook does not show, says that it takes something down.
only_if_stopping() {
    case $2 in
    *restart* | *stop* | *kill*) ;;
    *) drop_service "$1" ;;
    esac
}

# Whether one of the quoted words in a text may mean $guarded_unit. Of two patterns, only the starts are compared.
names_unit() {
    eval "set -- $1"
    for plain_unit in "$@"; do
        plain_unit=${plain_unit%.service} other_unit=${guarded_unit%.service}
        case $plain_unit/$other_unit in
        *[*?[]*/*[*?[]*) plain_unit="${plain_unit%%[*?[]*}*" other_unit="${other_unit%%[*?[]*}*" ;;
        esac
        # Either may be a pattern.
        eval "case \$plain_unit in \$other_unit) return 0 ;; esac; case \$other_unit in \$plain_unit) return 0 ;; esac"
    done
    return 1
}

# Skips an optional service that is not installed. Its test returns 0 for installed, 1 for absent.
if_installed() {
    is_due "$1" || return 0
    probe "$node" "$2"
    case $outcome in
    0) ;;
    1) pass_over "$1" '@not_installed()' ;;
    unreachable | unknown)
        about_service "$1"
        halt unreachable "@unknown_presence($name, $why)"
        ;;
    *)
        about_service "$1"
        halt failed "@unknown_presence($name, status $outcome $(cat "$answer.err"))"
        ;;
    esac
}

# Runs the status command of each instance of a service. Sets $state to running, stopped, or empty if unknown.
# Exit statuses follow the Linux Standard Base: 0 is running, 1 to 3 is stopped.
state_of() {
    asked_for=$1
    keep_status "$@" # if look_last
    shift
    state=none
    for status_command in "$@"; do
        for_service=$asked_for # with units
        probe "$node" "$status_command"
        [ "$outcome" != 153 ] || has_crashed=yes # if look_last
        case $outcome in
        0 | 153) one_state=running ;;
        1 | 2 | 3) one_state=stopped ;;
        150) one_state='on demand' ;;
        151) one_state=changing ;;
        154) one_state=degraded ;;
        unreachable | unknown)
            halt unreachable "@unknown_state($node, $why)"
            return 1
            ;;
        *) one_state='' ;;
        esac
        case $state:$one_state in
        none:* | "$one_state":*) state=$one_state ;;
        *changing*) state=changing ;;
        running:degraded | on*:degraded | degraded:running | degraded:on*) state=degraded ;;
        running:on* | on*:running) state='on demand' ;;
        *) state='' ;;
        esac
    done
    case $state in
    running | stopped) remember_state "$asked_for" "$state" ;;
    esac
}

# The same, but waits while the service is starting. One that starts on demand, or is degraded, counts as running.
settled_state_of() {
    about_unit "$1"
    now
    starting_since=$now
    while state_of "$@" || return 1; do
        case $state:$unit_options in
        running:* | on* | degraded:*) state=running && return 0 ;;
        changing:*) start_patience=${unit_options%%,*} ;;
        *container) start_patience=60 ;;
        *) return 0 ;;
        esac
        now
        [ "$((now - starting_since))" -lt "$start_patience" ] || return 0
        still_waiting "$starting_since" "a service to start"
        goes_on || return 1
        sleep 1
    done
}

# Caches the state of a service on this node. Each `on`, operator prompt and raw command clears the cache.
remember_state() {
    if [ "$2" = running ]; then take_off "$work/stopped" "$1"; fi
    [ -z "$instance" ] || return 0
    printf '%s\n' "$2" >"$work/runs/$1@$node"
}

forget_services() {
    set -- "$work"/runs/*
    [ ! -e "$1" ] || rm -f "$@"
}

# `stop` skips a service that is already stopped.
unless_stopped() {
    is_due "$1" || return 0
    state_of "$@" || return 1
    [ "$state" != stopped ] || forget_service "$1" # if look_last
    if [ "$state" = stopped ]; then pass_over "$1" '@already_stopped()'; fi
}

# `start` skips a running service, but still checks `after start` if this run holds its token.
unless_running() {
    starting=''
    state_of "$@" || return 1
    if [ "$state" = running ]; then
        pass_over "$1" '@already_running()'
        is_back "$1"
        has_token "$1" && starting=again
    else
        starting=yes
    fi
    return 0
}

# Whether the start command of a service has to run.
begins() {
    [ "$starting" = yes ] || return 1
    if [ "$state" = stopped ]; then note_found "$1"; fi
    acting_for=$1
}

# Records whether a service has run before the start that follows. One that is stuck may not answer. A service with
# `after start` comes without a status command.
note_has_run() {
    has_run=''
    [ -n "${2-}" ] && is_leaving "$1" && [ -z "$outage" ] || return 0
    for file in "$work/stopped/$node"@*; do
        if [ -s "$file" ] && [ "$(sed -n '1p;3p' "$file" | tr -d '\n')" = "$1$instance" ]; then has_run=yes; fi
    done
    state_of "$@" || kind='' state=''
    case $state in
    running | on* | degraded) has_run=yes ;;
    esac
    [ -n "$has_run" ] || was_idle=yes # if look_last
}

# Waits for a service without `after start` that ran before. One that did not may simply have no `status`. A later step
# may still bring it up, so only the end of the script fails.
confirm_start() {
    [ -n "${2-}" ] && is_leaving "$1" && [ -z "$outage" ] || return 0
    now
    confirming_since=$now
    while :; do
        state_of "$@" || kind='' state=''
        case $has_run:$state in
        *:running | *:on* | *:degraded) return 0 ;;
        yes:stopped | yes:changing) ;;
        *) break ;;
        esac
        now
        if [ "$((now - confirming_since))" -ge 120 ]; then
            may_be_down "$@"
            break
        fi
        still_waiting "$confirming_since" "a service to start"
        sleep 1
        time_is_left || return 1
    done
    [ "$state" != stopped ] || forget_service "$1" # if look_last
    about_service "$1"
    name=$name${instance:+ $instance}
    say "  $node: @start_unconfirmed($name, $node)"
}

# Waits until a service without `after stop` no longer says that it runs. The next step may work on its files.
confirm_stop() {
    [ -n "${2-}" ] && [ -z "$outage" ] || return 0
    now
    confirming_since=$now
    while :; do
        state_of "$@" || kind='' state=''
        [ "$state" = running ] || return 0
        now
        [ "$((now - confirming_since))" -lt 120 ] || break
        still_waiting "$confirming_since" "a service to stop"
        sleep 1
        time_is_left || return 1
    done
    about_service "$1"
    name=$name${instance:+ $instance}
    halt failed "@still_running($name, $node)" "@status_may_not_tell()"
}

# `status`: prints the state of a service.
tell_state() {
    is_due "$1" || return 0
    state_of "$@" || return 1
    about_service "$1"
    [ "$state" != changing ] || state='@changing_state()'
    say "  $node: $name: ${state:-unknown}"
}

# Whether this statement takes a service down: it is not skipped, and no enclosing `losing` covers it already.
is_leaving() {
    case $due in
    *" $1 "*) ;;
    *) return 1 ;;
    esac
    case " $losing " in
    *" $1@$node "*) return 1 ;;
    esac
}

# Enters the cluster-wide critical section that covers a guard check and its change. An outage needs none.
enter_section() {
    [ -z "$outage" ] || return 0
    for service in "$@"; do
        case $due in
        *" $service "*)
            enter_alone section
            in_section=yes
            return 0
            ;;
        esac
    done
}

# Leaves the critical section and returns the given status.
end_section() {
    if [ -n "$in_section" ]; then
        leave_alone section
        in_section=''
    fi
    acting_for=''
    return "$1"
}

# Prepares to take services down on this node. Checks all their budgets (how many members may be down), guards and
# dependents, then takes their tokens. If any check refuses, no token is taken.
take_away() {
    refuses_host=yes # if is_down_already
    time_is_left || return 1
    is_not_out || return 1 # with the lock
    check_for_crashes || return 1 # if look_last
    refuses_host='' # if is_down_already
    together=' ' held=''
    for service in "$@"; do
        case $due in
        *" $service "*) together="$together$service " ;;
        esac
        if has_token "$service"; then held="$held $service "; fi
    done
    for service in "$@"; do
        if needs_new_check "$service"; then may_still_go "$service" || return 1; fi
    done
    for service in "$@"; do
        if is_leaving "$service"; then may_go "$service" || return 1; fi
    done
    for service in "$@"; do
        if was_taken_down "$service"; then forget_service "$service"; fi # if look_last
        if is_leaving "$service"; then take_token "$service" || return 1; fi
    done
    return 0
}

is_none_left() {
    [ -s "$work/left" ] || return 0
    read -r left_host <"$work/left"
    refuse taken-out "a run has left $left_host out" "repair it, and run \`quorate put-back $left_host\`"
}

# Refuses a node that is out, and any node while a run has left one out.
is_not_out() {
    is_none_left || return 1
    if [ -s "$work/absent" ] && grep -qF " $node absent " "$work/absent"; then
        refuse taken-out "@taken_out($node)" "@put_back_first($node)"
    fi
}

# Whether this statement takes down a service of an enclosing `losing` that this run has not surely stopped.
needs_new_check() {
    case $due in
    *" $1 "*) ;;
    *) return 1 ;;
    esac
    [ -z "$outage" ] && ! is_leaving "$1" || return 1
    ! is_listed_stopped "$1" || [ ! -e "$work/surely.$1@$node" ]
}

# Whether this script has stopped any instance of a service on $node.
is_listed_stopped() {
    for file in "$work/stopped/$node"@*; do
        if [ -s "$file" ] && IFS= read -r line <"$file" && [ "$line" = "$1" ]; then return 0; fi
    done
    return 1
}

# Drops a service from this statement without a message.
drop_service() {
    case $due in
    *" $1 "*) due="${due%%" $1 "*} ${due#*" $1 "}" ;;
    esac
}

# A `losing` inside another one takes nothing down by itself.
only_new() {
    for service in "$@"; do
        is_leaving "$service" || drop_service "$service"
    done
}

# Before a command that starts a service: one that is running already is no longer owed a start.
note_state() {
    is_due "$1" || return 0
    state_of "$@"
}

# A command such as a package upgrade needs no guards during an outage.
only_at_risk() {
    [ -z "$outage" ] || drop_service "$1"
    only_if_running "$@"
}

# A command is guarded only for services that it can still take down.
only_if_running() {
    is_due "$1" || return 0
    state_of "$@" || return 1
    [ "$state" = stopped ] || return 0
    drop_service "$1"
    # What the script has stopped may come back one instance at a time, and its end checks that.
    if has_token "$1" && is_listed_stopped "$1"; then return 0; fi # if is_restarted
    found_down="$found_down $1 " # if is_restarted
}

# Turns a refused restart into a start if the service is already stopped, since that takes nothing down.
is_down_already() {
    [ "$kind" = refused ] && [ -z "$refuses_host" ] || return 1
    kind=''
    state_of "$@" || return 1
    if [ "$state" = stopped ] || [ "$state" = changing ]; then
        note_found "$1"
        is_down=yes
        return 0
    fi
    kind=refused
    return 1
}

# Takes a token: a file that counts this node as down against the budget of a service. It holds the service key, the
# node, the owning block, the fact that lists the members, and whether the cluster has noticed the stop.
take_token() {
    about_service "$1"
    about_budget "$1"
    [ -n "$budget$fact" ] || return 0
    [ -e "$work/tokens/$key@$node" ] || rm -f "$work/replaced/$key@$node"
    write_token "$body" "$fact" no
}

# Writes a token atomically, because other workers may be reading it.
write_token() {
    printf '%s\n' "$key $node $1 $2 $3" >"$work/token.$key@$node"
    mv "$work/token.$key@$node" "$work/tokens/$key@$node"
}

has_token() {
    about_service "$1"
    [ -e "$work/tokens/$key@$node" ]
}

return_token() {
    about_service "$1"
    rm -f "$work/tokens/$key@$node" "$work/replaced/$key@$node"
}

# Sets $tokens to all tokens, one per line. The key of a service of the runbook itself begins with a dot.
list_tokens() {
    tokens=''
    [ ! -s "$work/absent" ] || tokens=$(cat "$work/absent")$newline # with the lock
    for file in "$work"/tokens/* "$work"/tokens/.*@*; do
        if [ -e "$file" ] && read -r line <"$file"; then tokens="$tokens$line$newline"; fi
    done
    for file in "$work"/replaced/* "$work"/replaced/.*@*; do
        if [ -e "$file" ] && read -r line <"$file"; then tokens="$tokens$line$newline"; fi
    done
}

# Refuses, with the member counts, unless the budget of a service allows losing $node. $2 is the expression.
# Any further arguments are for `give_back`, if the service has a guard that releases tokens.
may_lose() {
    evaluate "$2" || return 1
    if [ "$value" = yes ]; then return 0; fi
    if [ -n "${3-}" ]; then
        give_back "$@" || return 1
        if [ "$value" = yes ]; then return 0; fi
    fi
    take_line
    take_line
    loss_help=$line
    about_service "$1"
    refuse "may-lose:$name" "$value" "$loss_help"
}

# `until GUARD holding TIME`: releases the tokens of members whose loss the cluster has noticed and recovered from.
# Arguments: the service, the expression that refused, the expression and text of the guard, how long it must hold
# (in seconds), and the expression for the members that are definitely gone (or -).
give_back() {
    refusal=$value
    case $value in
    unknown*) return 0 ;;
    esac
    about_service "$1"
    list_tokens
    case $newline$tokens in
    *"$newline$key "*' yes'"$newline"*) ;;
    *) return 0 ;;
    esac
    surely_gone=all
    if [ "$6" != - ]; then
        QUORATE_UNMASKED=yes
        export QUORATE_UNMASKED
        look_beside gone "$6" || return 1
        QUORATE_UNMASKED=''
        surely_gone=$value
    fi
    about_service "$1"
    forgiven=''
    for file in "$work/tokens/$key"@*; do
        [ -e "$file" ] || continue
        read -r _ token_node _ _ noticed <"$file"
        case "$noticed $surely_gone " in
        'yes all ' | yes*" $token_node "*) forgiven="$forgiven $token_node" ;;
        esac
    done
    line=n
    if [ -z "$forgiven" ]; then
        :
    elif [ "$5" -gt 0 ]; then
        keeps_holding "$3" "$4" "$5" || return 1
    else
        look_beside until "$3" || return 1
        take_line
    fi
    if [ "$line" != y ]; then
        value=$refusal
        return 0
    fi
    about_service "$1"
    for token_node in $forgiven; do
        rm -f "$work/tokens/$key@$token_node"
        printf '%s\n' "replaced $key $token_node" >"$work/replaced/$key@$token_node"
    done
    # Other members may have gone down during the wait.
    if [ "$5" -gt 0 ]; then evaluate "$2"; else evaluate_again "$2"; fi
}

# Evaluates an expression with fresh probes and preserves the existing probe results.
look_beside() {
    kept=$look
    begin_look "$look.$1"
    evaluate_again "$2" || return 1
    look=$kept
}

# Checks that a guard keeps holding. Arguments: its expression, its text and the duration in seconds. The first
# failed check ends the wait. Sets $line to y or n.
keeps_holding() {
    held_since=''
    while :; do
        judge "$1" || return 1
        now
        if [ -z "$held_since" ]; then
            held_since=$now was_steady=$steady
            in_words "$3"
            [ "$truth" != y ] || say "  ${node:+$node: }waiting for $2 holding $words: this script took a member down"
        fi
        line=n
        if [ "$truth" != y ] || [ "$steady" != "$was_steady" ]; then return 0; fi
        line=y
        # The clock counts whole seconds, so its difference may be one too many.
        pause=$((held_since + $3 + 1 - now))
        [ "$pause" -gt 0 ] || return 0
        goes_on || return 1
        time_is_left || return 1
        [ "$pause" -le 5 ] || pause=5
        sleep "$pause"
    done
}

# Handles the result of a stop. If the command never started, releases the token taken for it. After any other error
# the service may have stopped. During an outage the cluster may be unable to answer a guard, so the status command
# verifies the stop.
has_stopped() {
    if [ "$kind" = unreachable ]; then
        case $held in
        *" $1 "*) ;;
        *) return_token "$1" ;;
        esac
        return 1
    fi
    was_found_stopped "$1" || list_stopped "$work/stopped" "$@"
    is_well || return 1
    : >"$work/surely.$1@$node"
    note_ended "$(units_of_service "$1")" # if look_last
    remember_state "$1" stopped
    [ -n "$outage" ] || return 0
    list_stopped "$outage" "$@"
    stopped_service=$1
    shift
    state_of "$stopped_service" "$@" || return 1
    about_service "$stopped_service"
    name="$name${instance:+ $instance}"
    case $state in
    stopped) ;;
    running) halt failed "@still_running($name, $node)" ;;
    *) halt unknown "@perhaps_running($name, $node)" ;;
    esac
}

# Exempts a service from the check that ends an outage or the script: it is running, or deliberately left stopped.
is_back() {
    take_off "$work/stopped" "$1"
    [ -z "$outage" ] || take_off "$outage" "$1"
}

# Runs `after stop`, which waits for the cluster to notice. The token can then be released once the cluster has
# recovered, except inside `losing`, where the member may go down again at any time.
after_stop() {
    [ -z "$outage" ] || return 0
    case $due in
    *" $1 "*) ;;
    *) return 0 ;;
    esac
    if ! is_leaving "$1"; then
        let_notice "$1"
        return
    fi
    has_noticed=yes awaits_stop=yes
    hook_after_stop "$1" || { awaits_stop='' && return 1; }
    awaits_stop=''
    about_service "$1"
    if [ -e "$work/tokens/$key@$node" ]; then
        read -r _ _ token_body token_fact _ <"$work/tokens/$key@$node"
        write_token "$token_body" "$token_fact" "$has_noticed"
    fi
}

# Runs `after stop` for a service covered by `losing`. A failure is only reported: the node may be back before the
# cluster notices, or a member may have left for good.
let_notice() {
    hook_after_stop "$1" && return
    case $kind in
    failed | refused | unreachable) say "  $trouble" ;;
    *) return 1 ;;
    esac
    kind=''
}

# Calls `let_notice` for each service that goes down with a rebooting node.
after_going_down() {
    [ -z "$outage" ] || return 0
    while [ "$#" -gt 0 ]; do
        going=$1
        shift
        case " $losing " in
        *" $going@$node "*) ;;
        *) continue ;;
        esac
        known=''
        [ ! -e "$work/runs/$going@$node" ] || read -r known <"$work/runs/$going@$node"
        [ "$known" != stopped ] || continue
        instance=''
        bind "of_$going" L
        let_notice "$going" || return 1
    done
}

# Records a start and runs `after start`. During an outage, defers that hook to the end of the `on`.
has_started() {
    remember_state "$1" running
    rm -f "$work/booted.$node" && note_started "$(units_of_service "$1")" # if look_last
    is_back "$1"
    case " $losing " in
    *" $1@$node "*) return 0 ;;
    esac
    about_service "$1"
    rm -f "$work/replaced/$key@$node"
    if [ -e "$work/tokens/$key@$node" ]; then
        read -r _ _ _ token_fact noticed <"$work/tokens/$key@$node"
        write_token "$body" "$token_fact" "$noticed"
    fi
    if [ -n "$starts" ]; then
        count=0
        while [ -e "$starts/$node.$count" ]; do count=$((count + 1)); done
        own_value=''
        eval "own_value=\${value_of_$1-}"
        printf '%s\n' "$1" "$node" "$body" "$own_value" >"$starts/$node.$count"
        printf '%s\n' "$node.$count" >>"$on/started"
        return 0
    fi
    after_start "$1"
}

# The way back for a service that was started: `after start` holds, the token goes back, and the watch begins.
after_start() {
    started_instance=$instance # if look_last
    hook_after_start "$1"
    instance=$started_instance && watch_service "$1" "$kind" # if look_last
    is_well && return_token "$1"
}

# Runs the deferred `after start` hooks in parallel at the end of an `on` inside an outage.
ask_started() {
    [ -n "$starts" ] && [ -e "$on/started" ] || return 0
    own_starts=$starts
    starts=''
    while IFS= read -r name; do
        (ask_one_started "$own_starts/$name" "$name.started") &
    done <"$on/started"
    wait_for_nodes
}

ask_one_started() {
    {
        IFS= read -r service
        IFS= read -r node
        IFS= read -r body
        IFS= read -r instance_value
    } <"$1"
    kind='' cleanups=''
    bind "of_$service" "$instance_value"
    after_start "$service"
    if [ -n "$kind" ]; then
        trouble_node=${trouble_node:-$node}
        add_trouble "$2"
    fi
}

# Begins a `losing` block: records which services count as down on this node.
begin_losing() {
    lost=''
    for service in "$@"; do
        if is_leaving "$service"; then
            losing="$losing $service@$node"
            lost="$lost $service"
        fi
    done
    lost="$lost "
}

# Whether to run the closing checks of a block: yes after success or `skip`, no after an error.
close_block() {
    skip_held=''
    case $kind in
    '') return 0 ;;
    skipped)
        skip_held=yes kind=''
        return 0
        ;;
    esac
    return 1
}

# Resumes a `skip` that `close_block` suspended.
go_on_skipping() {
    if [ -n "$skip_held" ] && [ -z "$kind" ]; then kind=skipped; fi
    skip_held=''
    is_well
}

# Checks at the end of `losing` that a service is running and passes `after start`, if the node still has its role.
runs_again() {
    case $lost in
    *" $1 "*) ;;
    *) return 0 ;;
    esac
    about_service "$1"
    group_of "$group"
    case " $nodes " in
    *" $node "*) ;;
    *)
        return_token "$1"
        return 0
        ;;
    esac
    settled_state_of "$@" || return 1
    if [ "$state" != running ]; then
        watch_service "$1" failed # if look_last
        about_service "$1"
        name=$name${instance:+ $instance}
        halt failed "@down_after_losing($name, $node)" \
            "@start_inside_losing($name)"
        return 1
    fi
    after_start "$1"
}

# The same after a command that may cut its connection. The node may not answer yet, and `after start` waits for it.
returns_later() {
    case $lost in
    *" $1 "*) after_start "$1" ;;
    esac
}

# Whether the command that has just run passed the gate for a service.
was_taken_down() {
    case $due in
    *" $1 "*) ;;
    *) return 1 ;;
    esac
}

# After a command that takes a service down at a time that nobody can wait for.
goes_unwatched() {
    case $held in
    *" $1 "*) return 0 ;;
    esac
    case $lost in
    *" $1 "*) return_token "$1" ;;
    esac
}

# After a command that stops a service. Its process may outlive the command, or stay on purpose.
stays_down() {
    was_taken_down "$1" || return 0
    state_of "$@" || return 1
    [ "$state" != stopped ] || : >"$work/surely.$1@$node"
    list_stopped "$work/stopped" "$@"
}

# A command has failed, perhaps between its stop and its start. The end of the script looks whether the service runs.
may_be_down() {
    rm -f "$work/surely.$1@$node"
    list_stopped "$work/stopped" "$@"
}

follow_stop() {
    if [ -n "$outage" ]; then
        cp "$work/stopped/$node@$stopped_count" "$outage/$node@plain$stopped_count"
        printf '%s\n' "$node@plain$stopped_count" >>"$outage/order"
    elif [ "$state" = stopped ]; then
        after_stop "$1"
    else
        let_notice "$1"
    fi
}

# After a command that restarts a service. It must run, even if it was down before.
is_restarted() {
    case $found_down in
    *" $1 "*) due="$due$1 " ;;
    esac
    comes_back "$@"
}

# After a command that starts a service. It may be for one instance of several, so only the last one counts.
comes_back() {
    if ! was_taken_down "$1"; then
        has_token "$1" || is_listed_stopped "$1" || return 0
        settled_state_of "$@" && state_of "$@" || return 1
        case $state in
        running | on*) ;;
        *) return 0 ;;
        esac
    elif [ -z "$starts" ] && is_leaving "$1"; then
        settled_state_of "$@" || return 1
        [ "$state" = running ] || watch_service "$1" failed # if look_last
        about_service "$1"
        [ "$state" = running ] ||
            halt failed "@down_after_losing($name, $node)" "@start_inside_losing($name)" || return 1
    fi
    has_started "$1"
}

# `needs X here`: checks before a start that X is running on the same node.
needs_here() {
    needing=$1
    shift
    instance=''
    settled_state_of "$@" || return 1
    [ "$state" != running ] || return 0
    about_service "$needing"
    needing=$name
    about_service "$1"
    refuse "$name" "@needs_other($needing, $name, @not_running_here($node))" "@start_first($name)"
}

# `needs X`: checks before a start that X is within its budget in the cluster.
needs_in_cluster() {
    evaluate "$3" || return 1
    if [ "$value" != yes ] && [ -n "${4-}" ]; then give_back "$2" "$3" "$4" "$5" "$6" "$7" || return 1; fi
    [ "$value" != yes ] || return 0
    take_line
    about_service "$1"
    needing=$name
    about_service "$2"
    refuse "$name" "@needs_other($needing, $name, $value)" "@start_first($name)"
}

# Refuses to take a service down beyond its budget while a dependent is running. Arguments: the dependent, the
# service, where to check (`here` or a group), the expression that tests whether one more stop exceeds the budget
# (or -), the installation test of the dependent (`there` if it has none), and its status command.
ask_dependent() {
    dependent=$1 needed=$2 beyond=$4 presence_test=$5 dependent_status=$6
    if [ "$3" = here ]; then
        nodes=$node
    else
        about_budget "$needed"
        if [ -n "$budget" ] && [ -z "$outage" ]; then return 0; fi
        group_of "$3"
    fi
    case $together in
    *" $dependent "*) without_node ;;
    esac
    about_service "$dependent"
    group_of_dependent=$group
    dependent_nodes=$nodes
    enter_alone asking
    running_on
    leave_alone asking
    [ -n "$running_node" ] || return 0
    if [ "$3" != here ] && [ "$beyond" != - ]; then
        evaluate "$beyond" || return 1
        [ "$value" = yes ] || return 0
    fi
    about_service "$needed"
    needed_name=$name
    about_service "$dependent"
    refuse "$name" "@still_needed($name, $running_node, $needed_name)" \
        "@stop_there_first($name)"
}

# Removes $node from $nodes.
without_node() {
    others=''
    for name in $nodes; do
        [ "$name" = "$node" ] || others="$others${others:+ }$name"
    done
    nodes=$others
}

# Sets $running_node to a node of $dependent_nodes where $dependent is still running. Queries the nodes in parallel.
# An unreachable node counts as down.
running_on() {
    running_node='' unknown_nodes=''
    for name in $dependent_nodes; do
        known=''
        [ ! -e "$work/runs/$dependent@$name" ] || read -r known <"$work/runs/$dependent@$name"
        case $known in
        running)
            running_node=$name
            return 0
            ;;
        stopped) ;;
        *) unknown_nodes="$unknown_nodes $name" ;;
        esac
    done
    for name in $unknown_nodes; do
        (runs_there "$name") &
    done
    wait_for_nodes
    for name in $unknown_nodes; do
        # If another worker has cleared the cached state meanwhile, assume that the service is running.
        known=running
        [ ! -e "$work/runs/$dependent@$name" ] || read -r known <"$work/runs/$dependent@$name"
        if [ "$known" = running ] && [ -z "$running_node" ]; then running_node=$name; fi
    done
}

runs_there() {
    node=$1 body=$body,$1 kind='' instance=''
    due=" $dependent "
    group_of "$group_of_dependent"
    state=stopped
    case " $nodes " in
    *" $node "*)
        if [ "$presence_test" != there ]; then if_installed "$dependent" "$presence_test"; fi
        if is_well; then
            case $due in
            *" $dependent "*) state_of "$dependent" "$dependent_status" ;;
            esac
        fi
        ;;
    esac
    case $kind in
    unreachable) state=stopped ;;
    '') [ "$state" = stopped ] || state=running ;;
    *) state=running ;;
    esac
    remember_state "$dependent" "$state"
}

# Begins an `outage` block, which suspends budgets and stop hooks. The argument is the reason.
begin_outage() {
    allow_crashes # if look_last
    outages="$outage;$outages" outages_begun=$((outages_begun + 1))
    outage=$work/outage$body.$outages_begun
    rm -rf "$outage"
    mkdir "$outage"
    now
    printf '%s\n' "$now" "$1" >"$outage/why"
    say "outage: $1"
}

# Ends an outage. Every service stopped in it must report that it is running, unless `leave ... stopped` exempts it.
end_outage() {
    if close_block; then
        find_stopped "$outage"
        if [ -n "$still" ]; then
            halt failed "@down_after_outage($still)" \
                "@start_inside_outage()"
        fi
        go_on_skipping
    fi
    case $kind in
    '' | skipped) rm -rf "$outage" ;;
    *)
        {
            read -r opened
            IFS= read -r outage_why
        } <"$outage/why"
        now
        in_words "$((now - opened))"
        trouble="@during_outage($trouble, $outage_why, $words)"
        ;;
    esac
    outage=${outages%%;*}
    outages=${outages#*;}
    is_well
}

# Calls a function with a service and its commands, which are given one per line.
with_commands() {
    called=$1 all_commands=$3
    set -- "$2"
    while [ -n "$all_commands" ]; do
        set -- "$@" "${all_commands%%"$newline"*}"
        all_commands=${all_commands#*"$newline"}
    done
    "$called" "$@"
}

# Sets $commands to the command for each instance, one per line.
commands_for() {
    commands='' all_instances=$instances
    while [ -n "$all_instances" ]; do
        commands="$commands$1${all_instances%%"$newline"*}$2$newline"
        all_instances=${all_instances#*"$newline"}
    done
}

# Re-enters the outage in which an `undo` was registered, unless that outage has ended.
in_outage() {
    outages="$outage;$outages"
    if [ -e "$1/why" ]; then outage=$1; else outage=''; fi
}

out_of_outage() {
    outage=${outages%%;*}
    outages=${outages#*;}
    is_well
}

# Sets $boot_id to the boot ID of the node, which changes with every boot.
boot_id() {
    limit=30
    probe "$node" 'cat /proc/sys/kernel/random/boot_id'
    boot_id=$(cat "$answer.out")
    case $outcome in
    0) return 0 ;;
    unreachable | unknown) ;;
    *) why=$(cat "$answer.err") ;;
    esac
    return 1
}

# Saves the boot ID before a reboot, to distinguish a rebooted node from one that never went down.
remember_boot() {
    spare_own_machine reboot || return 1
    boot_id || halt failed "@no_boot_id($node, $why)" || return 1
    boot_before=$boot_id
}

# Refuses a command that would take down the machine on which this script runs.
spare_own_machine() {
    is_here "$node" || is_this_machine || return 0 # on real hosts
    is_here "$node" || return 0 # on simulated hosts
    refuse own-machine "@takes_down_own_machine($1, $node, this script)" \
        "leave $node out, or run the script on another machine; if it is intended, expand the runbook with --override own-machine=\"why\""
}

# Waits until the node is back with a new boot ID.
wait_for_boot() {
    now
    boot_end=$((now + $1))
    while :; do
        still_waiting "$((boot_end - $1))" "its reboot"
        sleep 5
        if boot_id; then
            if [ "$boot_id" != "$boot_before" ]; then break; fi
            now
            if [ "$now" -ge "$boot_end" ]; then
                halt failed "@not_rebooted($node)"
                return 1
            fi
        else
            now
            if [ "$now" -ge "$boot_end" ]; then
                halt unreachable "@not_back($node, $why)"
                return 1
            fi
        fi
    done
    rm -f "$work"/surely.*"@$node" # if needs_new_check
    note_boot # if look_last
    forget_services
}

# Whether `ssh` has led back to this machine. A container shares the boot id with its host, but not the processes.
is_this_machine() {
    identity='cat /proc/sys/kernel/random/boot_id && readlink /proc/self/ns/pid'
    limit=10
    probe "$node" "$identity"
    [ "$outcome" = 0 ] && [ "$(cat "$answer.out")" = "$(sh -c "$identity")" ]
}

# `joins`: fails if the node is already in the group.
may_join() {
    group_of "$1"
    case " $nodes " in
    *" $2 "*) halt failed "@cannot_join($2, $1)" ;;
    esac
}

may_leave() {
    group_of "$1"
    case " $nodes " in
    *" $2 "*) ;;
    *) halt failed "@cannot_leave($2, $1)" ;;
    esac
}

# Sets $nodes to the members of a group, including changes made by this run.
group_of() {
    if [ -e "$work/group.$1" ]; then
        IFS= read -r nodes <"$work/group.$1"
    else
        first_nodes_of "$1"
    fi
}

# Adds a node to a group or removes it. The expression computes the new members.
change_group() {
    QUORATE_HOST=$2
    export QUORATE_HOST
    evaluate "$3" || return 1
    printf '%s\n' "${value#N}" >"$work/group.$1"
    say "  $1 is now ${value#N}"
}

# Compares the inventory with the actual members before the first change, since it may be out of date.
compare_members() {
    evaluate "$1" || return 1
    [ "$value" = yes ] || refuse inventory-differs "$value" 'correct the inventory, and expand the runbook again'
}

# Sets $instances to the instances that a statement applies to, as shell words, one instance per line.
list_instances() {
    evaluate "$1" || return 1
    instances=${value:+$value$newline}
    instances_named=$(printf '%s' "$instances" | tr '\n' ' ')
    instances_named=${instances_named% }
    instance=$instances_named
}

# Gives the awk program the current instance, which is a quoted word.
bind_instance() {
    eval "bind instance t$instance"
}

# Sets $instance to the next instance. Fails if none is left.
next_instance() {
    [ -n "$instances_left" ] || return 1
    instance=${instances_left%%"$newline"*}
    instances_left=${instances_left#*"$newline"}
}
