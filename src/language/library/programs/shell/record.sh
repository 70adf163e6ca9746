# The lines of a run's record that are about no path: TASK RUN NODE [LINE…]. stdlib/files/record.awk describes them.
task=$1 records=/var/tmp/quorate-changes.$2.$3 run=$2
shift 3
uid=$(id -u) || exit
record=$records.$uid
is_own() { [ ! -h "$record" ] && [ -O "$record" ]; }
if [ "$task" = append ]; then
    is_own || (umask 077 && set -C && : >"$record") || exit
    printf -- '- %s\n' "$@" >>"$record"
    exit
fi
# Anybody can make a file of such a name, so an account reads only its own.
if is_own; then
    awk '$1 == "-" && $2 ~ /^(commands|account|order)$/ { print substr($0, 3) }
        $2 ~ /^(begin|adopted)$/ && !has_paths++ { print "paths" }' "$record" || exit
fi
for other in "$records".*; do
    case ${other#"$records".} in "$uid" | *[!0-9]*) continue ;; esac
    owner=$(stat -c %u "$other") || exit
    [ "$owner" != "${other##*.}" ] || echo "other $owner"
done
for folder in /var/lib/quorate-packages/*/; do
    if [ "$uid" != 0 ]; then
        [ ! -d "$folder" ] || echo "unread-packages"
    elif [ -e "$folder/before" ] && read -r label _ <"$folder/run" && [ "$label" = "$run" ]; then
        echo packages
    fi
done
echo "user $uid"
