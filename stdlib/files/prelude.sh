# Begins every program of this folder. The others follow it in one text, so they share functions and variables.
# Some also become constants of the module `files`, in single quotes. So no file here may contain one.
#
# Reads  the arguments, each as NAME=VALUE. All programs get `task`, and `node` if they name a file after the host.
#        The functions for notes read $job and $run, and `may_forget` also $scope and $this_run.
# Sets   a variable for each argument; $said, the reason of a failure; and what each function names.
# shellcheck disable=SC2317 # functions are passed by name
export LC_ALL=C
unset TAR_OPTIONS
said="" account=""
for argument; do
  # If the environment had this name, each program that we start would get the value.
  unset "${argument%%=*}"
  eval "${argument%%=*}=\${argument#*=}"
done
fail() {
  [ -z "$1" ] || printf "%s\n" "$1" | sed -n 1p >&2
  exit 1
}
warn() { printf "quorate-warning: %s\n" "$1" >&2; }
is_there() { [ -e "$1" ] || [ -h "$1" ]; }
is_folder() { [ -d "$1" ] && [ ! -h "$1" ]; }
# sh has no pipefail. Instead, `strictly` fails if any `stage` of the pipelines below it does.
stage() { "$@" || echo failed >&8; }
strictly() { { failed=$(stage "$@" 8>&1 >&9); } 9>&1 && [ -z "$failed" ]; }
# Sets $path. It has no `//`, which separates the parts of an answer, and no program takes it for an option.
resolve() {
  path=$1
  case $path in "~"*)
    login=${path%%/*}
    case $login in "~"[-+]* | "~"*[!A-Za-z0-9._-]*) home=$login ;; *) eval "home=$login" ;; esac
    [ "$home" = "$login" ] || path=$home/${path#"$login"}
    ;;
  -*) path=./$path ;;
  esac
  while case $path in *//*) ;; *) false ;; esac; do path=${path%%//*}/${path#*//}; done
}
# Sets $sum for a file and its size. OpenSSL uses the SHA instructions of the processor, but needs longer to load.
hash_file() {
  { [ "$2" -gt 4000000 ] && sum=$(openssl dgst -sha256 -r <"$1" 2>/dev/null); } || sum=$(sha256sum <"$1") || return
  sum=${sum%% *}
}
# Whoever may write a folder must not steer a copy by root to a file of someone else.
may_follow() {
  by=$(stat -c %u "$1") && of=$(stat -L -c %u "$1") && me=$(id -u) || return
  case $by in 0 | "$of" | "$me") ;; *) said="$1 is a link of user $by to a file of user $of: name that file" && false ;; esac
}
# Sets $real to a folder, without the links in its path. A later step may switch one, and a restore must not follow that.
pin_folder() {
  named=$(unset CDPATH && cd -P . && cd -L "$1" && pwd -L)
  real=$(unset CDPATH && cd -P "$1" && [ "$named" != "$PWD" ] && pwd -P && echo .) && real=${real%??} || real=$1
} 2>/dev/null
# Without root, a read-only folder cannot be emptied.
remove() { rm -rf "$1" 2>/dev/null || { find "$1" -type d -exec chmod u+rwx {} \; && rm -rf "$1"; }; }
# A file that says which job has a change pending. It outlives a restore, until the service has read the old file again.
name_note() { note=/var/tmp/quorate-pending.${account:=$(id -u)}.$1; }
has_note() { [ -f "$note" ] && [ ! -h "$note" ] && [ -O "$note" ]; }
# $had is `new`, `same`, `other`, or the time and size of the old file. $wrote is the hash of the new one.
read_note() {
  noted_job="" noted_run="" had=other wrote=""
  ! has_note || read -r noted_job noted_run had wrote <"$note" || true
}
# A full /var/tmp must not prevent the repair. A backup counts as pending by itself.
write_note() {
  { { ! is_there "$note" || rm -f "$note"; } && (umask 077 && set -C && echo "$job $run $*" >"$note"); } 2>/dev/null ||
    warn "cannot write $note, so a later run may not notice if this one is interrupted"
}
# Sets $former, the backup of a target, and its $note, from the node and a slot. Nodes may share a folder.
name_backup() {
  # A slot in an answer ends with the length of the path, in which quorate may have hidden a word.
  case $3 in *:*) [ "${3#*:}" = "${#1}" ] || fail "the path $1 contains a secret" ;; esac
  set -- "$1" "$2" "${3%:*}"
  node=$2
  case $1 in */*) above=${1%/*}/ ;; *) above="" ;; esac
  name=${1##*/}
  [ "${#name}" -lt 100 ] || { name=$(printf %s "$name" | sha256sum) && name=${name%% *}; } || fail
  case $3 in in*) former=$1/.quorate.$2.$3.old ;; 0) former=$above.$name.$2.old ;; *) former=$above.$name.$2.$3.old ;; esac
  case $former in /*) origin=$former ;; *) origin=$PWD/$former ;; esac
  digest=$(printf %s "$origin" | sha256sum) || fail
  digest=${digest%% *}
  name_note "$digest"
}
# Beside its target, a backup would be archived, changed or moved by later steps. So it waits on a shelf: a private
# folder elsewhere in its file system. This calls a function with each possible $shelf, until it succeeds.
each_shelf() {
  top="" below=${origin#/}
  while case $below in */*) ;; *) false ;; esac; do
    shelf=$top/.quorate-backup.$digest
    "$1" && return
    top=$top/${below%%/*} below=${below#*/}
  done
  top=/var/tmp shelf=/var/tmp/.quorate-backup.$digest
  "$1"
}
# Anybody may make a folder of that name in a sticky one.
is_shelf() { [ -d "$shelf" ] && [ ! -h "$shelf" ] && { [ -O "$shelf" ] || [ ! -k "$top/" ]; }; }
has_backup() { is_there "$former" || each_shelf is_shelf; }
# Sets $kept, where the backup is if there is one, and $holder, which goes with it.
locate() {
  kept=$origin holder=$origin
  is_there "$origin" || ! each_shelf is_shelf || kept=$shelf/old holder=$shelf
}
# A shelf stays out of the folders of users and applications. Where a hard link works, `mv` renames and does not copy.
try_shelf() {
  { [ -k "$top/" ] || { [ -O / ] && [ -O "$top/" ]; }; } && mkdir -m 700 "$shelf" || return
  is_shelf && ln "$witness" "$shelf/old" && rm "$shelf/old" && ln -s "$origin" "$shelf/origin" && mv "$former" "$shelf/old" && return
  rm -f "$shelf/origin" && rmdir "$shelf"
  return 1
} 2>/dev/null
# Takes the backup itself, or a file in it. Without a shelf, the backup stays where it is.
shelve() { witness=$1 && each_shelf try_shelf || true; }
unshelve() {
  each_shelf is_shelf || return 0
  { ! is_there "$shelf/old" || mv -f -T "$shelf/old" "$former"; } && remove "$shelf"
}
# Each pending change of a target has a slot. Sets $slot to the first free one, and $unfinished to what a person is told.
find_slot() {
  slot=0
  while name_backup "$target" "$1" "$2$slot" && { has_note || has_backup; }; do
    read_note
    slot=$((slot + 1))
  done
  [ "$slot" = 0 ] || unfinished="$target: up to date, but ${noted_run:+run }${noted_run:-an earlier run} has not finished its change"
}
# Takes a function, and a target with its node, slot and turn. Calls the function for that slot, and at the first turn
# of a block for those of earlier runs, newest first.
each_slot() {
  name_backup "$2" "$3" "$4"
  side=${4%%[0-9]*} own=${4%:*}
  own=${own#"$side"} slot=${own#"$side"} oldest=0
  [ "$5" = first ] || oldest=$own
  while [ "$slot" -ge "$oldest" ]; do
    name_backup "$2" "$3" "$side$slot" && read_note && locate
    "$1" "$2" || fail "$said"
    slot=$((slot - 1))
  done
}
is_in_place() { is_there "$kept" || { [ "$had" = new ] && is_there "$1"; }; }
# Without a note, only the times tell whether a target was edited since. Takes the time of its last edit.
is_before_backup() { backed_up=$(TZ=UTC0 stat -c %z "$kept") && [ ! "$1" \> "$backed_up" ]; }
keep_backup() {
  ! is_there "$kept" || warn "$1 was edited after an earlier run had replaced it, so it stays so; the version from before is $kept"
  exit 0
}
# From this answer, quorate writes the command that restores the target by hand.
tell_backup() {
  locate
  is_there "$kept" || kept=none
  printf "backup: %s\n" "$kept"
}
# A change that is in place already needs only its note. A restore by hand goes back to the newest backup.
take_over() {
  name_backup "$@" && write_note same
  tell_first() { ! is_in_place "$1" || { tell_backup; exit 0; }; }
  each_slot tell_first "$@" first
  exit 0
}
# $scope says whose pending changes the block has put into effect: those of `all`, of this `job`, or only its `own`.
may_forget() {
  title=${this_run#*-*-}
  case $scope:$noted_job:$noted_run in
  all:* | job:"$job":*) ;;
  # Up to 0.7.0, the name of a job had no `j`, and depended on the release. The id of its run has the name of the runbook.
  job:[0-9a-f]*:????????-??????-"${title%-*}"-????) ;;
  *) false ;;
  esac
}
stays_pending() {
  warn "$1 stays pending from ${noted_run:+run }${noted_run:-an earlier run}, as no restart or reload has followed here; if it needs none, run this there as $(id -un): rm -rf $2"
}
