# Ends the script, and prints what is left to undo, newest first.
stop() {
  trap '' INT TERM HUP
  printf '\nSTOPPED: %s\n' "${1:-the last command failed}" >&2
  title='Nothing was undone. To undo or clean up, run these in this order:'
  while [ "$last_undo" -gt 0 ]; do
    eval "lines=\${undo_$last_undo-}"
    [ -z "$lines" ] || { printf '%s\n' ${title:+"$title"} "$lines" >&2; title=; }
    last_undo=$((last_undo - 1))
  done
  exit 1
}
# Prints a command and runs it.
send() { printf '+ %s\n' "$*" >&2; "$@"; }
# ask_quorate STATEMENT LIMITED [FLAG]: runs one statement, and keeps its report in $said.
ask_quorate() {
  statement=$1
  case $2 in unlimited) shift 2 ;; *) shift 2; set -- "$@" ${limit:+--limit "$limit"} ;; esac
  said=$({ declarations; printf '%s\n' "$statement"; } | run_quorate "$@" 2>&1)
}
check() {
  printf 'check: %s\n' "$1" >&2
  ask_quorate "$1" "${2-}" --dry-run || { printf '%s\n' "$said" >&2; stop "this check did not pass: $1"; }
}
await() {
  printf 'wait: %s\n' "$1" >&2
  ask_quorate "$1" "${2-}" || { printf '%s\n' "$said" >&2; stop "this wait failed: $1"; }
}
transfer() {
  printf '+ %s\n' "$1" >&2
  ask_quorate "$1" "${2-}" || { printf '%s\n' "$said" >&2; stop "this step failed: $1"; }
}
# decide YES NO: sets $answer. A no needs its own proof, because a check also fails if the answer is unknown.
decide() {
  if ask_quorate "$1" "${3-}" --dry-run; then answer=yes
  elif ask_quorate "$2" "${3-}" --dry-run; then answer=no
  else printf '%s\n' "$said" >&2; stop "the answer to this is unknown: $1"; fi
}
# next_node FACT NODE...: sets $node to the first node that FACT does not name, and $rest to the others.
next_node() {
  fact=$1; shift; node=$1; rest=
  for candidate; do
    [ $# -gt 1 ] || break
    decide "require (not (\"$candidate\" in (all_nodes & $fact)))" "require (\"$candidate\" in (all_nodes & $fact))"
    [ "$answer" = no ] || { node=$candidate; break; }
  done
  for candidate; do [ "$candidate" = "$node" ] || rest="$rest $candidate"; done
}
# confirm WORD TEXT
confirm() {
  printf '%s\nType %s to continue: ' "$2" "$1" >&2
  typed=$(head -n 1 </dev/tty) || stop 'this question needs a terminal'
  [ "$typed" = "$1" ] || stop 'you did not confirm'
}
# accept 'STATUS...' COMMAND...
accept() { statuses=$1; shift; "$@"; case " $statuses " in *" $? "*) ;; *) return 1 ;; esac; }
# expect PATTERN ascii|any COMMAND...: searches the whole output. The added dot keeps its final line breaks.
expect() {
  pattern=$1 letters=$2; shift 2
  said=$("$@"; status=$?; echo .; exit "$status"); status=$?
  printf '%s' "${said%.}"
  [ "$status" = 0 ] || return 1
  [ "$letters" = any ] || [ "$(printf '%s' "$said" | LC_ALL=C tr -d '\001-\177' | wc -c)" -eq 0 ] ||
    stop "only a run can match /$pattern/ against output that is not ASCII"
  printf '%s\n' "$said" | PATTERN=$pattern LC_ALL=C awk '{ text = text between $0; between = "\n" }
    END { line = text = substr(text, 1, length(text) - 1); sub(/\n$/, "", line)
      exit !(text ~ ENVIRON["PATTERN"] || line ~ ENVIRON["PATTERN"]) }' ||
    stop "the last command did not print /$pattern/"
}
installed() { "$@"; case $? in 0) ;; 1) return 1 ;; *) stop 'it is unknown whether the service is installed' ;; esac; }
# running SECONDS COMMAND...: waits until the status command of a service succeeds.
running() {
  end=$(($(date +%s) + $1)); shift
  until "$@" >/dev/null; do [ "$(date +%s)" -lt "$end" ] || stop 'the service is not running'; sleep 2; done
}
stopped() {
  end=$(($(date +%s) + $1)); shift
  while "$@" >/dev/null; do [ "$(date +%s)" -lt "$end" ] || stop 'the service is still running'; sleep 2; done
}
in_time() { [ "$(date +%s)" -lt "$1" ] || stop 'the time for these steps is up'; }
with_units() { unit_functions | "$@"; }
