# Begins a statement about services: those that are still to be seen to.
services() {
    instance=''
    due=" $* "
}

# Whether a service is still to be seen to in this statement; the next command is then its own.
is_due() {
    case $due in
    *" $1 "*) acting_for=$1 ;;
    *) return 1 ;;
    esac
}

# Passes a service over in this statement, and says why.
pass_over() {
    due="${due%%" $1 "*} ${due#*" $1 "}"
    about_service "$1"
    say "  $node: @passed_over($name, $2)"
}

# A service acts on the nodes of its group only, and where its test finds it, if it has one.
only_in() {
    is_due "$1" || return 0
    acting_for=''
    group_of "$2"
    case " $nodes " in
    *" $node "*) [ -z "${3-}" ] || if_installed "$1" "$3" ;;
    *) pass_over "$1" "@not_in_group($node, $2)" ;;
    esac
}

# A service that may be absent: 0 is there, 1 is not.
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

# The state of a service by its own status command, one for each instance: leaves $state, which is running,
# stopped, or empty when it is not known. Linux Standard Base: 0 runs, 1 to 3 stopped.
state_of() {
    asked_for=$1
    shift
    state=none
    for status_command in "$@"; do
        probe "$node" "$status_command"
        case $outcome in
        0) one_state=running ;;
        1 | 2 | 3) one_state=stopped ;;
        unreachable | unknown)
            halt unreachable "@unknown_state($node, $why)"
            return 1
            ;;
        *) one_state='' ;;
        esac
        case $state in
        none | "$one_state") state=$one_state ;;
        *) state='' ;;
        esac
    done
    if [ -n "$state" ]; then remember_state "$asked_for" "$state"; fi
}

# What each service on each node was last known to be doing; forgotten with each `on`, person and raw command.
remember_state() {
    if [ "$2" = running ]; then take_off "$work/stopped" "$1"; fi
    [ -z "$instance" ] || return 0
    printf '%s\n' "$2" >"$work/runs/$1@$node"
}

forget_services() {
    set -- "$work"/runs/*
    [ ! -e "$1" ] || rm -f "$@"
}

# `stop` passes over what is stopped already.
unless_stopped() {
    is_due "$1" || return 0
    state_of "$@" || return 1
    if [ "$state" = stopped ]; then pass_over "$1" '@already_stopped()'; fi
}

# `start` passes over what runs; it is asked all the same where this run has it out.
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

# Whether a service is to be started by its command.
begins() {
    [ "$starting" = yes ] || return 1
    if [ "$state" = stopped ]; then note_found "$1"; fi
    acting_for=$1
}

# `status` of a service.
tell_state() {
    is_due "$1" || return 0
    state_of "$@" || return 1
    about_service "$1"
    say "  $node: $name: ${state:-unknown}"
}

# Whether a service is about to leave: due, and not out of an enclosing `losing` already.
is_leaving() {
    case $due in
    *" $1 "*) ;;
    *) return 1 ;;
    esac
    case " $losing " in
    *" $1@$node "*) return 1 ;;
    esac
}

# Guard and act are one critical section of the whole cluster, wherever a guard is asked at all.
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

# Leaves it, however the act ended.
end_section() {
    if [ -n "$in_section" ]; then
        leave_alone section
        in_section=''
    fi
    acting_for=''
    return "$1"
}

# Takes the node out of services: asks their budgets, guards and dependents first, all of them, then takes
# their tokens. None goes if one refuses.
take_away() {
    time_is_left || return 1
    together=' ' held=''
    for service in "$@"; do
        case $due in
        *" $service "*) together="$together$service " ;;
        esac
        if has_token "$service"; then held="$held $service "; fi
    done
    for service in "$@"; do
        if is_leaving "$service"; then may_go "$service" || return 1; fi
    done
    for service in "$@"; do
        if is_leaving "$service"; then take_token "$service"; fi
    done
    return 0
}

# A restart that is refused is a start where the service is stopped already: it takes nothing away.
is_down_already() {
    [ "$kind" = refused ] || return 1
    kind=''
    state_of "$@" || return 1
    if [ "$state" = stopped ]; then
        is_down=yes
        return 0
    fi
    kind=refused
    return 1
}

# A token is a file: the service's key, the node, the body that holds it, the fact that speaks of it, and
# whether its going was noticed.
take_token() {
    about_service "$1"
    [ -n "$budget" ] || return 0
    [ -e "$work/tokens/$key@$node" ] || rm -f "$work/replaced/$key@$node"
    write_token "$body" "$fact" no
}

# Writes the token beside its place and moves it there: others may be reading it.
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

# All tokens, one a line: leaves $tokens.
list_tokens() {
    tokens=''
    for file in "$work"/tokens/*; do
        if [ -e "$file" ] && read -r line <"$file"; then tokens="$tokens$line$newline"; fi
    done
    for file in "$work"/replaced/*; do
        if [ -e "$file" ] && read -r line <"$file"; then tokens="$tokens$line$newline"; fi
    done
}

# Whether a token of a service is free for $node; if not, refuses with the sum. N is the number of its
# question; what follows is that of `give_back`, where there is a guard which gives tokens back.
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

# `until GUARD holding TIME`: members whose going was noticed and which are no longer missed give their tokens
# back. The service, the question that was refused, that of the guard and its words, for how long it must hold
# (in seconds), and the question which members are surely gone (or -).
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
    # Others may have gone while the guard had to hold.
    if [ "$5" -gt 0 ]; then evaluate "$2"; else evaluate_again "$2"; fi
}

# Evaluates an expression with answers of its own, and leaves those that are there.
look_beside() {
    kept=$look
    begin_look "$look.$1"
    evaluate_again "$2" || return 1
    look=$kept
}

# Whether a guard goes on to hold: its question, its words, and for how long (in seconds). The first look at
# which it does not hold ends the wait. Leaves $line, y or n.
keeps_holding() {
    held_since=''
    while :; do
        judge "$1" || return 1
        now
        if [ -z "$held_since" ]; then
            held_since=$now was_steady=$steady
            in_words "$3"
            [ "$truth" != y ] || say "  ${node:+$node: }waiting for $2 holding $words: a member is away by this run"
        fi
        line=n
        if [ "$truth" != y ] || [ "$steady" != "$was_steady" ]; then return 0; fi
        line=y
        pause=$((held_since + $3 - now))
        [ "$pause" -gt 0 ] || return 0
        goes_on || return 1
        time_is_left || return 1
        [ "$pause" -le 5 ] || pause=5
        sleep "$pause"
    done
}

# What has come of a stop. One that surely did not begin gives back the token that was taken for it; one that went
# wrong otherwise may have stopped the service. Inside an outage no guard may be left to answer, so the service's
# own status proves it.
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

# What runs again, or is left by word, is not missed at the end of the outage or of the script.
is_back() {
    take_off "$work/stopped" "$1"
    [ -z "$outage" ] || take_off "$outage" "$1"
}

# After a stop: its hook lets the cluster notice. Then the token may be given back once all is replaced, but
# for one inside of a `losing`: the member may go again at any time.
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
    has_noticed=yes
    hook_after_stop "$1" || return 1
    about_service "$1"
    if [ -e "$work/tokens/$key@$node" ]; then
        read -r _ _ token_body token_fact _ <"$work/tokens/$key@$node"
        write_token "$token_body" "$token_fact" "$has_noticed"
    fi
}

# Asks `after stop` of what a `losing` has out. It is no failure there that it does not come: the node may be
# back before anybody has noticed, or a member may have left for good.
let_notice() {
    hook_after_stop "$1" && return
    case $kind in
    failed | refused | unreachable) say "  $trouble" ;;
    *) return 1 ;;
    esac
    kind=''
}

# The same for all that goes down with a node that reboots.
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

# A service was started: its `after start` is asked now, or at the end of the `on` inside an outage.
has_started() {
    remember_state "$1" running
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

# Asks `after start`, and gives the token back once it holds.
after_start() {
    hook_after_start "$1" || return 1
    return_token "$1"
}

# At the end of an `on` inside an outage: the hooks of all that was started, at once.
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

# `losing`: what is out of which services, by service and node.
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

# A block that was left by `skip` is closed all the same; one with trouble is not.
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

# And `skip` goes on from there.
go_on_skipping() {
    if [ -n "$skip_held" ] && [ -z "$kind" ]; then kind=skipped; fi
    skip_held=''
    is_well
}

# At the end of `losing` a service runs, and its `after start` holds, as long as the node has its role.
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
    instance=''
    bind "of_$1" L
    state_of "$@" || return 1
    if [ "$state" != running ]; then
        about_service "$1"
        halt failed "@down_after_losing($name, $node)" \
            "@start_inside_losing($name)"
        return 1
    fi
    after_start "$1"
}

# `needs X here`, before a start: X runs on the same node.
needs_here() {
    needing=$1
    shift
    instance=''
    state_of "$@" || return 1
    [ "$state" != running ] || return 0
    about_service "$needing"
    needing=$name
    about_service "$1"
    refuse "$name" "@needs_other($needing, $name, @not_running_here($node))" "@start_first($name)"
}

# `needs X`, before a start: X is within its budget in the cluster.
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

# What still runs and needs a service forbids to take it away beyond its budget. DEPENDENT, the service, where
# (here, or the nodes), the number of the question whether one more is beyond the budget (or -), whether
# the dependent is `there` or may be absent (its test), and its status command.
ask_dependent() {
    dependent=$1 needed=$2 beyond=$4 presence_test=$5 dependent_status=$6
    if [ "$3" = here ]; then
        nodes=$node
    else
        about_service "$needed"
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

# $nodes without $node.
without_node() {
    others=''
    for name in $nodes; do
        [ "$name" = "$node" ] || others="$others${others:+ }$name"
    done
    nodes=$others
}

# A node of $dependent_nodes on which $dependent still runs: leaves $running_node. Each is asked, several at
# once; a node that does not answer is down.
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
        # What another body has had forgotten meanwhile is taken to run.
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
    '') state=${state:-running} ;;
    *) state=running ;;
    esac
    remember_state "$dependent" "$state"
}

# `outage`: budgets and the hooks of stops are lifted inside.
begin_outage() {
    outages="$outage;$outages"
    outage=$work/outage$body.$1
    rm -rf "$outage"
    mkdir "$outage"
    now
    printf '%s\n' "$now" "$2" >"$outage/why"
    say "outage: $2"
}

# What was stopped inside must run again, by its own status, or be left by word.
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

# Calls a function for a service with several commands, one a line.
with_commands() {
    called=$1 all_commands=$3
    set -- "$2"
    while [ -n "$all_commands" ]; do
        set -- "$@" "${all_commands%%"$newline"*}"
        all_commands=${all_commands#*"$newline"}
    done
    "$called" "$@"
}

# The same command for each instance, one a line: leaves $commands.
commands_for() {
    commands='' all_instances=$instances
    while [ -n "$all_instances" ]; do
        commands="$commands$1${all_instances%%"$newline"*}$2$newline"
        all_instances=${all_instances#*"$newline"}
    done
}

# An `undo` that was said inside an outage still is, unless that is over.
in_outage() {
    outages="$outage;$outages"
    if [ -e "$1/why" ]; then outage=$1; else outage=''; fi
}

out_of_outage() {
    outage=${outages%%;*}
    outages=${outages#*;}
    is_well
}

# Tells one boot of a node from the next: leaves $boot_id.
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

# Before a reboot; without it nobody could tell a reboot from a node that never went down.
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

# After it: waits until the node has booted.
wait_for_boot() {
    now
    boot_end=$((now + $1))
    while :; do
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
    forget_services
}

# Whether `ssh` has led back to this machine. A container shares the boot id with its host, but not the processes.
is_this_machine() {
    identity='cat /proc/sys/kernel/random/boot_id && readlink /proc/self/ns/pid'
    limit=10
    probe "$node" "$identity"
    [ "$outcome" = 0 ] && [ "$(cat "$answer.out")" = "$(sh -c "$identity")" ]
}

# `joins` and `leaves`: whether a node may.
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

# The nodes of a group as this run has changed it: leaves $nodes.
group_of() {
    if [ -e "$work/group.$1" ]; then
        IFS= read -r nodes <"$work/group.$1"
    else
        first_nodes_of "$1"
    fi
}

# From now on a node is, or is not, in a group: the question tells who is.
change_group() {
    QUORATE_HOST=$2
    export QUORATE_HOST
    evaluate "$3" || return 1
    printf '%s\n' "${value#N}" >"$work/group.$1"
    say "  $1 is now ${value#N}"
}

# Before the first act: the inventory may be old.
compare_members() {
    evaluate "$1" || return 1
    [ "$value" = yes ] || refuse inventory-differs "$value" 'correct the inventory, and expand the runbook again'
}

# The words of the instances that a statement means, one a line: leaves $instances.
list_instances() {
    evaluate "$1" || return 1
    instances=${value:+$value$newline}
    instances_named=$(printf '%s' "$instances" | tr '\n' ' ')
    instances_named=${instances_named% }
    instance=$instances_named
}

# The next of them: leaves $instance.
next_instance() {
    [ -n "$instances_left" ] || return 1
    instance=${instances_left%%"$newline"*}
    instances_left=${instances_left#*"$newline"}
}
