# Stops a service, with its guards and waits: `stop_service SERVICE [sudo] COMMAND`.
stop_service() {
    begin_stop "$1" && stop_next "$@" && end_stop "$1"
}

# The same for a start.
start_service() {
    find_services "$1" && start_next "$@"
}

# The same for a restart.
restart_service() {
    find_services "$1" && restart_next "$@"
}

# Begins a statement about these services, and skips those that the node does not have.
find_services() {
    services "$@"
    for service in "$@"; do
        about_service "$service"
        command_of "$service" installed
        only_in "$service" "$group" "$service_command" || return 1
    done
}

# Checks the guards of all these services before the first of them stops.
begin_stop() {
    find_services "$@" || return 1
    for service in "$@"; do
        command_of "$service" status
        unless_stopped "$service" "$service_command" || return 1
    done
    enter_if_guarded "$@"
    take_away "$@" || end_section 1
}

# Stops one of them, unless it was skipped.
stop_next() {
    is_due "$1" || return 0
    run_command "$@"
    command_of "$1" status
    has_stopped "$1" "$service_command" || end_section 1 || return 1
    command_of "$1" start
    owe_start "$1" "$service_command"
    command_of "$1" stopped # on real hosts
    confirm_stop "$1" "$service_command" || end_section 1 # on real hosts
}

# Waits until the cluster has noticed the stops.
end_stop() {
    end_section 0
    for service in "$@"; do
        bind "of_$service" L && after_stop "$service" || return 1
    done
}

# Starts one of the services of `find_services`, unless it is running.
start_next() {
    is_due "$1" || return 0
    needs_of "$1" || return 1
    command_of "$1" started && note_has_run "$1" "$service_command" # on real hosts
    command_of "$1" status
    unless_running "$1" "$service_command" || return 1
    if begins "$1"; then run_command "$@" || return 1; fi
    [ -n "$starting" ] || return 0
    bind "of_$1" L && has_started "$1" || return 1
    command_of "$1" started && confirm_start "$1" "$service_command" # on real hosts
}

# Restarts one of them. If a guard refuses and the service is stopped already, starts it instead.
restart_next() {
    is_due "$1" || return 0
    needs_of "$1" || return 1
    command_of "$1" started && note_has_run "$1" "$service_command" # on real hosts
    enter_if_guarded "$1"
    if take_away "$1"; then
        is_due "$1" && run_command "$@"
    else
        is_down=''
        command_of "$1" status
        is_down_already "$1" "$service_command"
        command_of "$1" start
        [ -n "$is_down" ] && is_due "$1" && act "$node" "$service_command"
    fi
    end_section "$?" && bind "of_$1" L && has_started "$1" || return 1
    command_of "$1" started && confirm_start "$1" "$service_command" # on real hosts
}

# Enters the critical section if one of these services has a budget or a guard.
enter_if_guarded() {
    for service in "$@"; do
        if [ -z "$in_section" ] && is_guarded "$service"; then enter_section "$service"; fi
    done
}
