# Prints the programs that install updates on this host by themselves.
export LC_ALL=C
is_active() { [ -d /run/systemd/system ] && systemctl is-active --quiet "$1"; }
applies() { grep -Eiqs '^[[:space:]]*apply_updates[[:space:]]*[=:][[:space:]]*(yes|true|on|1)' "$@"; }

# apt.systemd.daily reads these two settings. cron starts it only without systemd.
if command -v unattended-upgrade >/dev/null && { [ ! -d /run/systemd/system ] || is_active apt-daily-upgrade.timer; }; then
    settings=$(apt-config shell enable APT::Periodic::Enable interval APT::Periodic::Unattended-Upgrade) || exit 1
    case $settings in
    *"enable='0'"* | *"interval='0'"*) ;;
    *interval=*) echo unattended-upgrades ;;
    esac
fi
if command -v dnf >/dev/null && is_active dnf-automatic-install.timer; then
    echo dnf-automatic
elif applies /etc/dnf/automatic.conf && { is_active dnf-automatic.timer || is_active dnf5-automatic.timer; }; then
    echo dnf-automatic
fi
if applies /etc/yum/yum-cron.conf /etc/yum/yum-cron-hourly.conf && is_active yum-cron.service; then
    echo yum-cron
fi
