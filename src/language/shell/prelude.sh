# shellcheck shell=bash
# What bash reads before a user's command. These lines are joined into one, so that the command keeps its line numbers,
# and each statement ends with a semicolon. `Statuses::variables` explains $_qF, $_qH, $_qA, $_qM and $_qL.

set -E;

# Whether the command itself is running, and not a sourced file or a function of quorate's.
_qo() {
  for _qf in ${FUNCNAME[2]+"${FUNCNAME[@]:2}"}; do [[ $_qF = *" $_qf "* ]] || return 1; done;
};

# Whether the command handles the status of this program, or of a function that has called it.
_qh() {
  for _qf in \$ "$1" ${FUNCNAME[2]+"${FUNCNAME[@]:2}"}; do [[ $_qH = *" $_qf "* ]] && return 0; done;
  return 1;
};

# `_qs STATUS MESSAGE` stops the command, also from a condition or a subshell.
_qs() { builtin echo "$2" >&2; builtin kill -s USR2 $$; exit "$1"; };
trap "exit \$((\$? > 125 ? \$? : 126))" USR2;

command_not_found_handle() {
  if _qo && ! _qh "$1"; then _qs 127 "$1: command not found; to test for a program, write command -v $1"; fi;
  builtin echo "$1: command not found" >&2;
  return 127;
};

cd() {
  builtin cd "$@" && return 0;
  if _qo && ! _qh cd; then _qs 126 "cd failed; to test for a folder, write test -d"; fi;
  # shellcheck disable=SC2209 # it is the name, not a call
  _qc=cd;
  return 1;
};

# `_qe STATUS LINE PIPESTATUS…` runs after each statement that has failed.
_qe() {
  [[ ${_qM-} ]] && _qo || return 0;
  local s=$1 l=$(($2 - _qL + 1)) c=$BASH_COMMAND n p;
  # After one of the functions here, bash names that function's last command.
  [[ $c != "return 1" ]] || c=${_qc-$c};
  n=${c%%[ =]*};
  shift 2;
  # A pipe has the status of the first part that has failed.
  # shellcheck disable=SC1007 # they are emptied
  for p in "${@:1:$#-1}"; do [[ $p = 0 ]] || { s=$p c= n=; break; }; done;
  if [[ $s = 1 && $c ]]; then
    [[ $_qA = *" $n "* || ( $BASH_SUBSHELL != 0 && $_qA = *" ($n "* ) || $c = "(("* ]] && return 0;
    p="^([A-Z_]+=[^ ]* |sudo( -[^ ]+)* |/[^ ]*/)*z?[ef]?grep ";
    [[ $c =~ $p && ! $c =~ \ -([a-zA-Z]*q|-quiet|-silent) ]] && return 0;
  fi;
  if [[ $_qM = own ]]; then
    _qh "$n" && return 0;
    ((s > 125 && s < 193 && s != 128 && s != 141)) || {
      builtin echo "WARNING_MARKline $l ended with status $s" >&2;
      return 0;
    };
  fi;
  [[ $_qM = one || $s = 141 ]] || builtin echo "PLACE_MARKline $l" >&2;
  exit "$s";
};
trap "_qe \$? \$LINENO \"\${PIPESTATUS[@]}\"" ERR;
