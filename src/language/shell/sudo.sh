# shellcheck shell=bash
# Follows `prelude.sh`, in the same form, for a command that calls sudo.

# sudo ends with 1 both if it refuses and if its command says no. Only sudo itself can tell which.
if _qS=$(type -P sudo); then
  sudo() {
    command sudo "$@" && return 0;
    _qr=$? _qc="sudo $*";
    [ "$_qr" = 1 ] || return "$_qr";
    # No subshell: without a terminal, sudo remembers a password for its parent process only.
    if _qo && ! _qh sudo && ! _qdr "$_qS" "$@" >/dev/null 2>&1 </dev/null; then
      _qs 126 "sudo has refused its command; to test sudo itself, write sudo -n true";
    fi;
    return 1;
  };
fi;

# Whether sudo would run the command. $_qdo refers to its options, and $_qdx has the letters of those that matter.
_qdr() {
  _qdo='' _qdn=1 _qdu='' _qdg='' _qdx='' _qdv='' _qde='';
  for _qw; do
    [ "$_qdo" ] || { _qdo=-n _qdp=$1; continue; };
    [ "$_qdv" ] || case $_qw in
      --user* | --group* | --prompt* | --chdir* | --chroot*)
        _qdv=${_qw#--};
        case $_qw in *=*) _qw=${_qw#*=} ;; *) _qw=- ;; esac ;;
      --login | --shell) _qdx=s$_qdx ;;
      --list | --validate | --version) return 0 ;;
      --preserve-env=LANG | LANG*=* | LC_*=* | DISPLAY=* | TERM=* | TZ=*) ;;
      --preserve-env*) _qde="$_qde ${_qw#*=}" ;;
      --*) ;;
      -*)
        _qdv=${_qw%%[ugpCDRrTtU]*};
        case $_qdv in *E*) _qde="$_qde -E" ;; esac;
        _qdx=$_qdx$_qdv _qdv=${_qw#"$_qdv"};
        _qw=${_qdv#?};
        _qw=${_qw:--} ;;
      *=*) _qde="$_qde ${_qw%%=*}" ;;
      *) break ;;
    esac;
    # A dash stands for a value that is in the next word.
    [ "$_qw" = - ] || { case $_qdv in u*) _qdu=$_qw ;; g*) _qdg=$_qw ;; [!p]*) _qdx=D$_qdx ;; esac; _qdv=; };
    _qdn=$((_qdn + 1));
    _qdo="$_qdo \"\${$_qdn}\"";
  done;
  # These ask about sudo itself.
  case $_qdx in *[lvV]*) return 0 ;; esac;
  case $(($# - _qdn)):${_qw##*/} in 1:true | 1:id | 1:whoami) return 0 ;; 2:id) case $* in *-u | *-un) return 0 ;; esac ;; esac;
  _qdl "$@";
  # Running `true` comes last, because sudo reports an attempt that sudoers forbids.
  case $? in 0) ;; 1) return 1 ;; *) eval "\"\$1\" $_qdo true"; [ "$?" != 1 ] ;; esac;
};

# Asks the list of rules: 0 if the command may run, 1 if it may not, and 2 if the list does not tell.
_qdl() {
  _qw=$("$_qdp" -n -l);
  case $_qw in *'('*')'*) ;; *) return 2 ;; esac;
  shift "$_qdn";
  # With these, sudoers sees a shell instead of the command.
  case $_qdx in *[is]*) case $_qw in *NOPASSWD*"sh -c ${1-}"*) return 0 ;; *) return 2 ;; esac ;; esac;
  "$_qdp" -n -l ${_qdu:+"-u"} ${_qdu:+"$_qdu"} ${_qdg:+"-g"} ${_qdg:+"$_qdg"} "$@" || return 1;
  case $_qdx in *D*) return 2 ;; esac;
  # A variable needs the tag SETENV, or an entry in env_keep.
  while [ "$_qde" ]; do
    case $_qw in *' SETENV'* | *' setenv'* | *env_keep*[A-Z_]'*'* | *[=\"\ ]"${_qde##* }"[!A-Z_a-z]*) _qde=${_qde% *} ;; *) return 2 ;; esac;
  done;
  # `-l COMMAND` also says yes if that needs a password.
  case $(command printf '%s\n' "$_qw" | command sed -n -e 's/.*!authenticate.*/ALL/p' -e 's/.*NOPASSWD:\(.*\)/\1,/p') in
    *ALL* | *"/${1##*/}"* | *[!\ ]'*'* | */,*) ;;
    *) return 2 ;;
  esac;
};
