# Functions for folders. A listing has one line for each entry: kind, mode, hash, user, group and name. In a name,
# `%25` is `%` and `%0A` is a line end. The name of a folder ends in `/`.
#
# Reads  $listing, the text of listing.awk; `compare` also $owner and $target.
# Sets   $survey, $links and $sums, the parts of a `find`; $sum.
# shellcheck disable=SC2089,SC2090 # these texts are programs for `eval` and `sh -c`

# If the environment had these names, no program could start with their long values.
unset found there plain names compared chosen changes failed items lines
survey="-exec stat -c \"is %f %a %u %g %n\" {} + -type f -exec sh -c \"\$sums\" sh {} + -o -type l -exec sh -c \"\$links\" sh {} +"
links="for it; do to=\$(readlink \"\$it\") && to=\$(printf %s \"\$to\" | sha256sum) && printf \"%s %s\\n\" \"\${to%% *}\" \"\$it\" || exit; done"
# OpenSSL is several times faster, but its versions print odd names in different ways.
sums="case \$* in *[[:cntrl:]\\\\]*) ;; *) openssl dgst -sha256 -r \"\$@\" 2>/dev/null && exit ;; esac; exec sha256sum \"\$@\""
export links sums
tabulate() { stage awk -v task=list "$listing" | stage sort -t " " -k 6; }
list_all() { cd "$1/." && eval "stage find .//. $survey" | tabulate; }
# Runs a command with the names in a plain listing as its arguments.
with_names() {
  stage cut -d " " -f 4- | stage sed "s|^|./\/|; s|\([^A-Za-z0-9_./%-]\)|\\\\\1|g; s|%0A|\\\\\\
|g; s|%25|%|g" | xargs -r "$@"
}
# What cannot be read counts as changed.
list_named() {
  cd "$1/." && { printf "%s\n" "$2" | with_names sh -c "find \"\$@\" -maxdepth 0 $survey" sh 2>/dev/null || true; } | tabulate
}
# Leaves out the owners, and cuts the hashes to a length.
make_plain() { printf "%s\n" "$1" | awk -v task=plain -v length_of_hash="$2" "$listing"; }
hash_text() { sum=$(printf "%s\n" "$1" | sha256sum) && sum=${sum%% *}; }
# A file on the node may rightly have a narrower mode than its source.
without_modes() { printf "%s\n" "$1" | cut -d " " -f 1,3-; }
# Compares a listing of the node with a plain one.
compare() {
  user=${owner%%:*} group=""
  case $owner in *:) group=$(id -g "$user" 2>/dev/null) ;; *:*) group=${owner#*:} ;; esac
  case $user in *[!0-9]*) user=$(id -u "$user" 2>/dev/null || echo unknown) ;; esac
  case $group in *[!0-9]*)
    group=$(getent group "$group" 2>/dev/null || grep "^$group:" /etc/group || echo ::unknown)
    group=${group#*:*:} group=${group%%:*}
    ;;
  esac
  export owner target
  printf "%s\n" "$1" "=" "$2" | awk -v task=compare -v user="$user" -v group="$group" -v trusts="$3" "$listing"
}
