# Begins a command whose effect is unknown, and observes the services in $due. Arguments: the number of the first step with
# the same command, its own number, and options: `concurrent`, `canary` if one member must try it first, and `caught`.
begin_observed() {
    observed=$due observed_step=$1 observed_options=" $* " trial='' is_starting='' on_trial=' ' guarded_now=' ' surprises=' ' changed=' ' has_turn='' observation=''
    [ -z "$outage" ] || observed=' '
    if has_observed_option canary; then
        # In a loop, each round may run a different command.
        echo >>"$work/rounds.$2.$node"
        trial=$work/harmless.$2.$(($(wc -l <"$work/rounds.$2.$node")))
    fi
    for service in $observed; do
        if [ -z "$has_turn" ] && needs_turn "$service"; then enter_alone observing && has_turn=yes; fi
    done
    # A node that has waited for its turn has not started, so a signal or a failed canary ends its block.
    if [ -z "$has_turn" ] || ! has_observed_option concurrent; then return 0; fi
    if [ -e "$work/stopping" ] && [ -z "$cleaning" ]; then halt interrupted '@no_others_started()' || return 1; fi
    if [ -z "$trial" ] || ! read -r canary 2>/dev/null <"$trial-failed"; then return 0; fi
    halt failed "@canary_failed($canary)"
}

has_observed_option() {
    case $observed_options in *" $1 "*) ;; *) return 1 ;; esac
}

# Whether the command is known to take a service down, or has yet to be tried beside it.
needs_turn() {
    [ ! -e "$work/disrupts.$observed_step.$1" ] || return 0
    [ -n "$trial" ] && [ ! -e "$trial.$1" ]
}

# Notes whether a service is at risk. Arguments: the service, and the command for its status.
assess_risk() {
    if [ -z "$has_turn" ] || ! needs_turn "$1"; then return 0; fi
    only_at_risk "$@" || return 1
    is_due "$1" || return 0
    on_trial="$on_trial$1 "
    [ ! -e "$work/disrupts.$observed_step.$1" ] || guarded_now="$guarded_now$1 "
}

# Checks the guards of those of these services that the command has taken down on other nodes.
guard_observed() {
    # Stopped members may only be able to start together. A running member waits for them.
    if [ -n "$has_turn" ] && [ "$on_trial" = ' ' ]; then
        : >"$work/starting.$node"
        end_observed 0
        is_starting=yes
    fi
    while [ -n "$has_turn" ] && is_any_starting; do
        unless_broken_off
        sleep 1
    done
    due=$guarded_now acting_for='' boot_before=''
    [ "$due" != ' ' ] || return 0
    enter_section "$@" && take_away "$@"
    end_section "$?"
}

is_any_starting() {
    for starting in "$work"/starting.*; do
        [ ! -e "$starting" ] || return 0
    done
    return 1
}

# Wraps $command, so that the node reports what it does to services. `quorate run` sends the same.
wrap_for_observer() {
    [ -z "${observer-}" ] || command="set -- $(quote "$command") $observer; $(observer_program)"
}

# Moves the observer's lines from standard error to $observation.
take_observation() {
    [ -n "${observer-}" ] || return 0
    observation=" $(sed -n 's/.*quorate-observed: //p' "$answer.err" | tr ' \n' '= ')"
    if [ "$outcome" = unknown ] && [ -z "$may_disconnect" ]; then observation=unknown; fi
    sed -e '/^quorate-observed: /d' -e 's/quorate-observed: .*//' "$answer.err" >"$answer.cut"
    mv "$answer.cut" "$answer.err"
}

# A command that cuts the connection cannot report anything, so the boot id is read around it.
observe_boot() {
    if [ "$observed" != ' ' ] && boot_id; then boot_before=$boot_id; fi
}

compare_boot() {
    if [ -z "$boot_before" ] || { boot_id && [ "$boot_id" = "$boot_before" ]; }; then return 0; fi
    observation=booted
}

# Learns what the command did to a service. Arguments: the service, and the command for its status.
note_effect() {
    due=$observed
    is_due "$1" || return 0
    about_service "$1"
    has_ended='' is_launched=''
    case $observation in booted | *" ended=$key "*) has_ended=yes ;; esac
    case $observation in booted | *" launched=$key "*) is_launched=yes ;; esac
    if [ -n "$has_ended" ] || [ "$observation" = unknown ]; then
        : >"$work/disrupts.$observed_step.$1"
    elif is_well && [ -n "$trial" ]; then
        case $on_trial in *" $1 "*) : >"$trial.$1" ;; esac
    fi
    if [ -n "$has_turn" ] && [ -n "$trial" ] && ! is_well && ! has_observed_option caught; then
        echo "$node" >"$trial-failed"
    fi
    is_leaving "$1" || return 0
    if [ -n "$has_ended" ] && ! has_token "$1"; then
        say "$node: @taken_down_by_command($name)"
        forget_service "$1" # if look_last
        take_token "$1"
        surprises="$surprises$1 "
    fi
    if [ -n "$is_launched" ] && [ -n "$is_starting" ]; then take_token "$1"; fi
    if [ -n "$has_ended" ] && [ -z "$is_launched" ]; then
        list_stopped "$work/stopped" "$@"
        : >"$work/lost_member.$node"
    fi
    case $has_ended$is_launched$guarded_now in
    yes* | *" $1 "*) if has_token "$1"; then changed="$changed$1 "; fi ;;
    esac
}

# Waits for a service that the command has restarted. One that stays stopped keeps counting as lost.
await_return() {
    acting_for='' state=running
    case $changed in *" $1 "*) ;; *) return 0 ;; esac
    [ -n "$boot_before" ] || settled_state_of "$@" || return 1
    take_token "$1"
    [ "$state" != running ] || { bind "of_$1" L && after_start "$1"; }
}

# Whether the command took a service down without its guards, so that its budget has yet to be checked.
is_surprise() {
    case $surprises in *" $1 "*) ;; *) return 1 ;; esac
}

# Explains a refusal by the budget.
end_return() {
    about_service "$1"
    is_well || help="@over_budget_already($name)"
    is_well
}

end_observed() {
    [ -z "$has_turn" ] || leave_alone observing
    [ -z "$is_starting" ] || rm -f "$work/starting.$node"
    has_turn='' is_starting='' acting_for=''
    return "$1"
}
