# Prints what still runs code from replaced files: `restart UNIT`, `reexec systemd`, or `reboot NAME` where a restart
# would not do. With `yes`, it also asks needrestart, which knows the files of interpreters but can be wrong for ever.
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"

# `judge UNIT PID`; the process is optional.
judge() {
  case $1 in
  *getty@* | user@* | unattended-upgrades.service) return 0 ;;
  # Their clients or links do not survive a restart.
  dbus* | NetworkManager.service | network*.service | ifup@* | wicked* | wpa_supplicant* | ovs* | openvswitch* | iscsid* | \
    multipathd* | virtlogd* | gdm* | sddm* | lightdm*) action=reboot ;;
  *) action=restart ;;
  esac
  shown=" $(systemctl show -p Type,Transient,RefuseManualStop,MainPID -- "$1")" || exit 1
  case $shown in
  *Type=oneshot* | *Transient=yes*) return 0 ;;
  *RefuseManualStop=yes*) action=reboot ;;
  esac
  case $1:${2-} in
  # Logins and jobs keep their old code until they end.
  ssh*:?* | cron*:?* | atd*:?*) case "$shown " in *MainPID="$2"[!0-9]*) ;; *) return 0 ;; esac ;;
  esac
  case "$told " in *" $1 "*) return 0 ;; esac
  told="$told $1"
  echo "$action $1"
}

# Every process has a stack, so no output means a failure. Processes that end meanwhile make the status useless.
maps=$(grep -sHE "^[^ ]+ ..x. .* /(usr|lib[^/]*|s?bin|opt)/.* [(]deleted[)]\$| [[]stack[]]\$" /proc/[0-9]*/maps)
[ -n "$maps" ] || { echo "cannot read the memory maps of the processes" >&2 && exit 1; }
set -f
used=$(echo "$maps" | sed -n "s|^/proc/\([0-9]*\)/[^ ]* [^/]*\(/[^; ]*\).*|\1:\2|p") || exit 1
told="" last=""
for item in $used; do
  pid=${item%%:*} file=${item#*:}
  # A program may unpack a library of its own, and delete it at once.
  case $file in /lib* | /usr/lib*) ;; *) [ -e "$file" ] || continue ;; esac
  [ "$pid" != "$last" ] || continue
  last=$pid
  # A container has its own files. A daemon that has only changed its root has loaded those of the host.
  [ "/proc/$pid/root" -ef / ] || [ "/proc/$pid/ns/mnt" -ef /proc/1/ns/mnt ] || continue
  if [ ! -d /run/systemd/system ]; then
    { read -r stat <"/proc/$pid/stat" && read -r name <"/proc/$pid/comm"; } 2>/dev/null || continue
    case ${stat##*) ? } in [01]" "*) echo "reboot ${name%% *}" ;; esac
  elif [ "$pid" = 1 ]; then
    echo "reexec systemd"
  else
    unit=""
    { while read -r line; do
      case $line in
      */user.slice/* | *.scope*) ;;
      0::*.service* | *name=systemd:*.service*) unit=${line%%.service*}.service ;;
      esac
    done <"/proc/$pid/cgroup"; } 2>/dev/null
    [ -z "$unit" ] || judge "${unit##*/}" "$pid"
  fi
done
if [ "$1" = yes ] && [ -d /run/systemd/system ] && command -v needrestart >/dev/null; then
  for unit in $(needrestart -b -l -r l 2>/dev/null | sed -n "s/^NEEDRESTART-SVC: \(.*[.]service\)\$/\1/p"); do
    # Its advice alone is no reason for a reboot.
    case $(judge "$unit") in restart*) judge "$unit" ;; esac
  done
fi
echo "end ."
