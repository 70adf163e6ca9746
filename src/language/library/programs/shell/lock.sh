act=$1 file=$2 ours=$3 theirs=$4 beside=$5 guard=$2.guard new="" entered="" doubtful=""
PATH=$PATH:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
export PATH LC_ALL
umask 022
# Each line has a mark of its own: the shell of the login may say more.
tell() { printf "quorate-lock: %s\n" "$*"; }
give_up() { tell "failed $*"; exit 0; }
clear_up() {
    [ -z "$doubtful" ] || rm -f "$file"
    [ -z "$new" ] || rm -f "$new"
    [ -z "$entered" ] || rmdir "$guard"; }
# Sets $age to the seconds since a file was changed.
read_age() {
    age=0
    now=$(date +%s) && changed=$(stat -c %Y "$1" 2>/dev/null || date -r "$1" +%s 2>/dev/null) && age=$((now - changed)); }
# The same for a record; fails if it has gone. One of unknown age must not count as old.
need_age() { read_age "$1" || { [ -e "$1" ] && give_up "the age of $1 cannot be read"; }; }
# One at a time: between the look at the file and what is done about it nobody else may change it.
enter() {
    turns=0 misses=0
    until why=$(mkdir "$guard" 2>&1); do
        # Whoever was in may have left since.
        if [ ! -d "$guard" ]; then
            misses=$((misses + 1))
            [ "$misses" -lt 5 ] || give_up "$why"
            continue
        fi
        # Whoever made it needed no second for what it did, and is gone.
        if read_age "$guard" && [ "$age" -gt 30 ]; then rmdir "$guard" 2>/dev/null; fi
        turns=$((turns + 1))
        [ "$turns" -lt 20 ] || give_up "$guard is in the way: remove it"
        sleep 0.1 2>/dev/null || sleep 1
    done
    entered=yes; }
look() {
    found=free content=""
    if [ -h "$file" ] || { [ -e "$file" ] && [ ! -f "$file" ]; }; then give_up "$file is no file of a lock"; fi
    [ -e "$file" ] || return 0
    if ! content=$(head -c 8192 "$file" 2>/dev/null); then
        [ -e "$file" ] || return 0
        give_up "$file cannot be read"
    fi
    found=theirs
    if [ "$content" = "$ours" ]; then found=ours; fi; }
# Whether the record in $content was renewed in a file within its lease; leaves $age.
is_alive() {
    good_for=0
    lengths=$(printf "%s\n" "$content" | sed -n "s/^lease: //p; s/^outwait: //p") || give_up "the lease in $1 cannot be read"
    for length in $lengths; do
        case $length in *[!0-9]* | ?????????*) continue ;; esac
        if [ "$length" -gt "$good_for" ]; then good_for=$length; fi
    done
    need_age "$1" && [ "$age" -le "$good_for" ]; }
# Whoever is at work on this node under another name of the cluster has a file of that name: leaves $content and $age
# of one that is alive. What was left by the dead stands in the way of nobody.
look_beside() {
    [ "$beside" ] || return 1
    for other in "${file%/*}"/quorate-lock-*; do
        case $other in "$file" | "$file".?????? | *.guard) continue ;; esac
        if [ -h "$other" ] || [ ! -f "$other" ]; then continue; fi
        if ! content=$(head -c 8192 "$other" 2>/dev/null); then
            [ -r "$other" ] || continue
            give_up "$other cannot be read"
        fi
        case $content in "run: "*) ;; *) continue ;; esac
        is_alive "$other" || continue
        content="name: ${other##*/quorate-lock-}
$content"
        return 0
    done
    return 1; }
# The file that a text names which was found so: leaves $other and $text, what is in it.
find_other() {
    case $1 in "name: "*) ;; *) return 1 ;; esac
    text=${1#*"
"} other=${1%%"
"*}
    other=${other#name: }
    case $other in */* | "") return 1 ;; esac
    other=${file%/*}/quorate-lock-$other; }
tell_theirs() {
    record=$(printf "%s\n" "$content" | sed "s/^/quorate-lock: | /") || give_up "the record of the holder cannot be printed"
    tell "theirs $1"
    printf "%s\n" "$record"; }
# Text and name come into being at once, under a name that only one can give.
write_new() {
    new=$(mktemp "$file.XXXXXX" 2>&1) || { why=$new new=""; give_up "$why"; }
    why=$({ printf "%s\n" "$1" | cat >"$new" && chmod 644 "$new"; } 2>&1) || give_up "$new cannot be written: $why"; }
create() {
    write_new "$ours"
    why=$(ln "$new" "$file" 2>&1) || give_up "$why"
    # Of two that come at once under two names, each finds the file of the other or is found.
    doubtful=yes
    if look_beside; then
        why=$(rm -f "$file" 2>&1) || give_up "$why"
        doubtful=""
        tell_theirs "$age"
    else
        doubtful=""
        tell made
    fi; }
replace() {
    write_new "$ours"
    why=$(mv -f "$new" "$file" 2>&1) || give_up "$file belongs to $(stat -c %U "$file"): $why"
    new=""
    tell made; }
# Takes the lock from whoever holds it in a file beside.
remove_other() {
    present=$(head -c 8192 "$other" 2>/dev/null) || [ ! -r "$other" ] || give_up "$other cannot be read"
    [ "$present" = "$text" ] || return 0
    why=$(rm -f "$other" 2>&1) || give_up "$other belongs to $(stat -c %U "$other"): $why"; }
restore_other() {
    write_new "$text"
    why=$(rm -f "$file" 2>&1) || give_up "$why"
    [ -e "$other" ] || why=$(ln "$new" "$other" 2>&1) || give_up "$why"
    tell made; }
trap clear_up EXIT
trap "exit 1" HUP INT PIPE TERM
# A host outside the set of the lock has no majority to agree with, so it decides by itself.
case $act in
claim | seize)
    enter
    if [ "$act" = seize ] && look_beside && find_other "$content"; then remove_other; fi
    look
    # The record of a dead holder, or of this run before an interruption, is replaced.
    if [ $found = theirs ] && { [ "$act" = seize ] || [ "${content%%kind: *}" = "${ours%%kind: *}" ] || ! is_alive "$file"; }; then
        act=replace theirs=$content
    else
        act=take
    fi ;;
look) ;;
*) enter ;;
esac
look
case $act.$found in
replace.free | replace.ours) if find_other "$theirs"; then remove_other; fi ;;
esac
case $act.$found in
# A renewal makes nothing: it may arrive late, when somebody else has held the lock and given it back.
take.free | replace.free) create ;;
take.ours | renew.ours | replace.ours)
    why=$(touch -c "$file" 2>&1) || give_up "$why"
    tell ours ;;
free.ours)
    why=$(rm -f "$file" 2>&1) || give_up "$why"
    tell free ;;
look.ours | look.free | renew.free)
    if look_beside; then tell_theirs "$age"; else tell "$found"; fi ;;
*.free) tell free ;;
*)
    need_age "$file"
    # What is restored belongs to somebody else; who restores it is the one whose place it is.
    case $act.$content in
    "restore.$theirs") if find_other "$ours"; then restore_other; else replace; fi ;;
    "replace.$theirs") if look_beside; then tell_theirs "$age"; else replace; fi ;;
    *) tell_theirs "$age" ;;
    esac ;;
esac
