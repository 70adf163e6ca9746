cd /var/tmp || exit; umask 022; set -C; file=$1.$(id -u) text=$2; shift 2
rm -f -- "$file" "$@" 2>/dev/null; [ -z "$text" ] || printf "%s\n" "$text" >"$file"
