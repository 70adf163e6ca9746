# Prints the flaws of the last reading that the reading in this file lacks; see `run/gate/flaws.rs`.
list_flaws() {
    grep -q '^flaws ' "$1" || return 0
    awk 'NR == FNR { had[$0] = 1; next } $2 == "flaw" && !($0 in had) { $2 = $3 = ""; print }' "$1" "$work/units_now.$node"
}

# Keeps the first reading after which the current node has got a flaw. A later step may repair it.
note_flaws() {
    [ -e "$work/flawed.$node" ] || [ -z "$(list_flaws "$work/units.$node")" ] || cp "$work/units.$node" "$work/flawed.$node"
}

# Fails if the current node still has such a flaw after ten seconds. The arguments are patterns to ignore.
judge_flaws() {
    [ -e "$work/flawed.$node" ] || { is_well; return; }
    close_block || return 1
    printf '%s\n' "$@" >"$work/ignored_flaws.$node"
    for attempt in 1 2 3 4 5 6; do
        differences="@state_unread()"
        if read_again "$work/flawed.$node"; then
            differences=$(list_flaws "$work/flawed.$node" | while read -r unit flaw_text; do
                is_listed_unit "$work/ignored_flaws.$node" "$unit" || printf '; %s' "$flaw_text"
            done)
            differences=${differences#; }
        fi
        if [ -z "$differences" ] || [ "$attempt" = 6 ]; then break; fi
        sleep 2
    done
    rm -f "$work/flawed.$node"
    lost_units=''
    [ -z "$differences" ] || fail_comparison
    go_on_skipping
}

# The same for all nodes, at the end of the script.
judge_all_flaws() {
    for flawed in "$work"/flawed.*; do
        node=${flawed#"$work"/flawed.}
        judge_flaws "$@" || break
    done
    node=''
    is_well
}
