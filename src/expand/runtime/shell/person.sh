# Asks the operator a question. Arguments: its kind, name and text. Sets $reply to yes, no, later or nobody, and
# $about to the current node (empty for a local step).
ask() {
    [ ! -e "$work/secret.1" ] || set -- "$1" "$2" "$(printf '%s\n' "$3" | mask_inventory_secrets)" # if keep_inventory_secret
    reply=nobody about=$node
    [ "$1" != manual ] || : >"$work/may_be_off" # if look_last
    [ -z "$local" ] || about=''
    case " $QUORATE_ANSWERS " in
    *" $2=yes "*) reply=yes ;;
    *" $2=no "*) reply=no ;;
    *)
        if [ "$QUORATE_YES" = 1 ] && { [ "$1" = confirm ] || [ -n "$simulated" ]; }; then
            reply=yes
        elif [ -n "$QUORATE_ASK" ]; then
            reply=$("$QUORATE_ASK" "$1" "$2" "$about" "$3") || reply=nobody
        elif [ -t 3 ]; then
            enter_alone terminal
            ask_at_terminal "$1" "$3"
            leave_alone terminal
        fi
        ;;
    esac
}

ask_at_terminal() {
    case $1 in
    manual) reply=later ;;
    *) reply=no ;;
    esac
    for _ in 1 2 3; do
        printf '%s%s' "${about:+$about: }" "$2" >&2
        case $1 in
        confirm) printf ' [yes/no] ' >&2 ;;
        manual) printf '\ntype "done", "no" or "later": ' >&2 ;;
        outage) printf '\n@type_cluster("%s", "no")' "$cluster" >&2 ;;
        *) printf '\n@cannot_be_undone(); @type_cluster("%s", "no")' "$cluster" >&2 ;;
        esac
        if ! IFS= read -r typed <&3; then
            reply=nobody
            return 0
        fi
        case $1:$typed in
        *:no | *:n | *:No | *:NO)
            reply=no
            return 0
            ;;
        confirm:yes | confirm:y | confirm:Yes | confirm:YES | manual:done | "outage:$cluster" | "irreversible:$cluster")
            reply=yes
            return 0
            ;;
        manual:later)
            reply=later
            return 0
            ;;
        esac
        echo '@not_an_answer()' >&2
    done
    printf '@counts_as("%s")\n' "$reply" >&2
}

# Asks the operator and fails unless the answer is yes.
ask_person() {
    goes_on || return 1
    [ "$1" != outage ] || check_for_crashes || return 1 # if look_last
    ask "$1" "$2" "$3"
    forget_services # if remember_state
    say "${about:+$about: }$3 — $reply"
    headline=${3%%"$newline"*}
    headline=${headline%:}
    case $reply in
    yes) return 0 ;;
    no) halt declined "@answered_no($headline)" ;;
    later) halt parked "parked: $3" '@rest_to_do()' ;;
    *)
        if [ "$1" = confirm ]; then
            halt declined "@no_terminal($headline)" "set QUORATE_ANSWERS='$2=yes' or QUORATE_YES=1"
        else
            halt declined "@no_terminal($headline)" "run it at a terminal, or set QUORATE_ANSWERS='$2=yes'"
        fi
        ;;
    esac
}

# Asks for confirmation of an irreversible step, unless the operator has already confirmed.
ask_irreversible() {
    if [ -e "$work/confirmed" ]; then return 0; fi
    text_of "$2" || return 1
    ask_person irreversible "$1" "$text"
}
