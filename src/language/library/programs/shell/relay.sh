at=$(mktemp -d) && mkfifo "$at/out" "$at/err" || exec sh -c "$0"
(trap "" PIPE; command -p cat || command -p cat >/dev/null) <"$at/out" 2>/dev/null &
(trap "" PIPE; exec 3>&2 2>/dev/null; command -p cat >&3 || command -p cat >/dev/null) <"$at/err" >/dev/null &
exec 2>/dev/null
(exec sh -c "$0" >"$at/out" 2>"$at/err")
status=$?
command -p rm -r "$at"
exit "$status"
