# Wraps a command for the remote login shell and sets $command. `sh` prints a marker on both streams before the
# command, and the exit status after it. Output of startup files precedes the marker; no marker means that the
# command never started. sh, csh and fish all parse the wrapper the same way.
wrap_command() {
    if may_leave_daemon "$1"; then set -- "exec sh -c $(quote "$(relay_program)") $(quote "$1")"; fi # with daemons
    opening="echo $mark && echo $mark >&2 || exit 1; "
    marked="${opening}PATH=\$PATH:/usr/sbin:/sbin; $1"
    root_shell="s=sudo; command -v sudo >/dev/null || { command -v doas >/dev/null && s=doas; }; \$s -n sh -c"
    if [ -n "$use_root" ]; then marked="$root_shell $(quote "$opening$1")"; fi
    handed="\"\$1\""
    case $marked in
    *[\\!]* | *"$newline"* | *"$return"*)
        handed="\"\$(printf %b \"\$1\")\""
        marked=$(printf '%s\n' "$marked" |
            sed -e 's/\\/\\0134/g' -e 's/!/\\0041/g' -e "s/'/\\\\0047/g" -e "s/$return/\\\\0015/g" |
            awk '{ printf "%s%s", between, $0; between = "\\0012" }')
        ;;
    esac
    command="exec sh -c 'sh -c $handed; status=\$?; echo \"\$0 \$status\" >&2; exit \$status' $mark $(quote "$marked")"
}

# Strips the markers from the output and sets $outcome to the exit status. Fails if the command did not start or did
# not finish.
take_marks() {
    has_begun=''
    [ -s "$answer.err" ] || separate_marks
    ended_with=$(sed -n "s/^.*$mark \([0-9][0-9]*\)\$/\1/p" "$answer.err")
    for stream in "$answer.out" "$answer.err"; do
        mark_line=$(sed -n -e "/$mark\$/{" -e = -e q -e '}' "$stream")
        [ -n "$mark_line" ] || return 1
        has_begun=yes
        tail -n "+$((mark_line + 1))" "$stream" >"$answer.cut"
        mv "$answer.cut" "$stream"
    done
    [ -n "$ended_with" ] || return 1
    outcome=$ended_with
    sed -e "/^$mark [0-9]*\$/d" -e "s/$mark [0-9]*\$//" "$answer.err" >"$answer.cut"
    mv "$answer.cut" "$answer.err"
}

# Moves the markers of standard error back there, if the login has merged it into the output. Such output is not saved.
separate_marks() {
    ended_with=$(sed -n "s/^.*$mark \([0-9][0-9]*\)\$/\1/p" "$answer.out")
    [ -n "$ended_with" ] || return 0
    [ -z "${output_file-}" ] || ended_with=1 ok=0
    printf '%s\n' "$mark" "quorate-warning: @merged_streams()" "$mark $ended_with" >"$answer.err"
    { echo "$mark" && sed -n "/$mark\$/,\$p" "$answer.out" | sed -e "/$mark\$/d" -e "/^$mark [0-9]*\$/d" -e "s/$mark [0-9]*\$//"; } >"$answer.cut"
    mv "$answer.cut" "$answer.out"
}

# Records that the login shell exited without the status of the command.
not_begun() {
    if [ -n "$has_begun" ]; then
        outcome=unknown why='the command began, but its status did not arrive on standard error'
        return 0
    fi
    last_words
    why="@login_shell_ended($outcome)${said:-: @printed_nothing()}"
    outcome=unreachable
}

# Kills the ssh client a second after the command ends, in case a daemon keeps its streams open.
leave_daemons() {
    exec >/dev/null 2>&1
    while kill -0 "$1"; do
        sleep 1
        if grep -q "$mark [0-9]" "$answer.err"; then
            seen=0 waited=0
            while sleep 1 && awaits_output; do :; done
            kill "$1"
            return 0
        fi
    done
}

# The next command reuses the files that the watcher reads, so it must be gone by then. Like all workers, it ignores TERM.
stop_watcher() {
    {
        kill -KILL "$watcher"
        wait "$watcher"
    } 2>/dev/null
}
