# Prints the programs that block a shutdown, and the stopped services that a boot will start.
export LC_ALL=C
[ -d /run/systemd/system ] || exit 0

# logind keeps a file for each lock. Its reply has what, who, why and mode in quotes, and then two numbers.
set -- /run/systemd/inhibit/*
if [ -e "$1" ]; then
    locks=$(busctl call org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager ListInhibitors) || exit 1
    printf '%s\n' "$locks" | awk '{
        gsub(/\\\\/, "/"); gsub(/\\"/, "\047"); count = split($0, part, "\"")
        for (at = 2; at + 6 <= count; at += 8)
            if (index(":" part[at] ":", ":shutdown:") && part[at + 6] ~ /^block/) print "inhibitor " part[at + 2] " (" part[at + 4] ")"
    }' || exit 1
fi

# The jobs of a boot have ended by the time it has finished. What ended later was stopped.
set -f
# shellcheck disable=SC2046 # the name of a unit has no blank
set -- $(systemctl list-units --all --type=service --plain --no-legend --full 2>/dev/null | awk '$2 == "loaded" && $3 == "inactive" { print $1 }')
[ $# != 0 ] && booted=$(systemctl show -p FinishTimestampMonotonic) || exit 0
{ systemctl show -p Id,Type,UnitFileState,TriggeredBy,InactiveEnterTimestampMonotonic -- "$@"; echo; } | awk -F = -v booted="${booted#*=}" '
    NF { unit[$1] = $2; next }
    unit["UnitFileState"] == "enabled" && unit["Type"] !~ /oneshot|idle/ && unit["TriggeredBy"] == "" &&
        unit["InactiveEnterTimestampMonotonic"] + 0 > booted + 0 { print "stopped " unit["Id"] }
    { split("", unit) }'
