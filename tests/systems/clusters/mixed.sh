# shellcheck shell=bash disable=SC2034,SC2154 # `bed` shares these
# The hosts of a night of `campaign`: the servers of fleet.sh, on the hosts that $BED_LAYOUT gives them. `app` is a service
# that no module knows; the layout may say that it runs behind a `socket`, as a `user`'s unit, or with a `second-network`.
# Each host has a small disk of its own, so that it can run full.

# shellcheck source-path=SCRIPTDIR source=fleet.sh
. "$bed_home/clusters/fleet.sh"

layout=$(cat "$BED/layout" 2>/dev/null || echo "${BED_LAYOUT:-etcd=n1,n2,n3 nginx=n1,n2,n3 haproxy=lb1 app=n1,n2,n3}")
# A host gets the functions of this file, but not its variables.
eval "layout() { printf '%s\n' $layout; }"
mapfile -t hosts < <(layout | cut -d= -f2 | tr , '\n' | sort -u)
console=yes

members() { layout | sed -n "s/^$1=//p" | tr , '\n'; }
has() { members "$1" | grep -qx "$name"; }
written_hosts() { members "$1"; }

address() {
    case $1 in
    n*) echo "10.77.0.${1#n}" ;;
    lb1) echo 10.77.0.21 ;;
    gw1) echo 10.77.0.31 ;;
    esac
}

# among SYSTEM FUNCTION: on a member, runs the function with the system's members as `hosts`.
among() {
    has "$1" || return 0
    local hosts
    mapfile -t hosts < <(members "$1")
    "$2"
}

before_boot() {
    local host
    echo "$layout" >"$BED/layout"
    echo 3 >"$BED/off"
    for host in "${hosts[@]}"; do mkdir "$BED/$host" && mount -t tmpfs -o size=2g,mode=755 disk "$BED/$host"; done
    "$bed_home/shared/publish" first
    "$bed_home/shared/publish" only app meddler >/dev/null
}

set_up() { on_all configure; }

configure() {
    local suite=servers package unused=()
    # Reloading systemd after every unit would take most of the time.
    # shellcheck disable=SC2317,SC2032 # the systems' own functions call it
    systemctl() { SYSTEMCTL_SKIP_SYSV=1 command systemctl --no-reload "$@"; }
    has etcd || unused+=(etcd-server)
    has patroni || unused+=(patroni)
    has redis || unused+=(redis-{server,sentinel})
    has nginx || unused+=(nginx)
    for package in "${unused[@]}"; do rm -f "/var/lib/dpkg/info/$package".{pre,post}rm; done
    [ ${#unused[@]} = 0 ] || dpkg --no-triggers --remove "${unused[@]}"
    dpkg --install /media/{first,servers}/*.deb
    rm -f /run/reboot-required* /etc/apt/sources.list.d/*
    # The only balancer could not go down for its updates.
    [ "$name" != lb1 ] || suite=balancer
    echo "deb [trusted=yes] copy:/media/$suite ./" >/etc/apt/sources.list
    among app configure_app
    among nginx configure_web
    among haproxy configure_balancer
    among etcd configure_etcd
    among patroni patroni_configure
    among redis configure_redis
    systemctl daemon-reload
}

configure_app() {
    local folder=/etc/systemd/system target=multi-user.target
    echo greeting=old >/etc/app.conf
    if has user; then
        useradd --create-home --uid 1500 shop
        folder=/home/shop/.config/systemd/user target=default.target
        mkdir -p $folder
    fi
    printf '%s\n' '[Service]' ExecStart=/usr/bin/app '[Install]' WantedBy=$target >$folder/app.service
    among second-network configure_second_network
    if has user; then
        chown -R shop /home/shop
        loginctl enable-linger shop
        await appctl enable --now app
    elif has socket; then
        printf '%s\n' '[Socket]' ListenStream=8080 '[Install]' WantedBy=sockets.target >$folder/app.socket
        systemctl enable --now app.socket
    else
        systemctl enable --now app
    fi
    echo "$(app_manager) restart app" >/opt/restart-app.sh
    {
        echo "systemctl restart $(units | xargs)"
        ! has user || cat /opt/restart-app.sh
        echo "touch \"/var/lib/deployed\$1\""
    } >/opt/deploy.sh
}

configure_second_network() {
    printf '%s\n' 'ip link add st0 up type veth peer name st1' 'ip link set st1 up' \
        "ip address add 10.88.0.${name#n}/24 dev st0" >/etc/storage-network.sh
    printf '%s\n' '[Unit]' Before=app.service '[Service]' Type=oneshot RemainAfterExit=yes \
        'ExecStart=sh -e /etc/storage-network.sh' '[Install]' WantedBy=multi-user.target \
        >/etc/systemd/system/storage-network.service
    systemctl enable --now storage-network
}

app_manager() {
    if has user; then echo 'sudo -u shop XDG_RUNTIME_DIR=/run/user/1500 systemctl --user'; else echo systemctl; fi
}

appctl() { $(app_manager) "$@"; }

# The system's units.
units() {
    local system
    for system in etcd patroni nginx haproxy; do ! has $system || echo $system; done
    ! has app || has user || echo app
    ! has redis || echo redis-{server,sentinel}
}

ask_app() { curl -fsS -m 4 127.0.0.1:8080; }

# What an operator does on a host that has a bad release of app, or on which it does not work.
repair_app() {
    if grep -q '^FLAW = "[a-z]' /usr/bin/app; then
        dpkg --install /media/servers/app.deb
    elif ! grep -q ^flaw= /etc/app.conf && ask_app; then
        return
    fi
    sed -i /^flaw=/d /etc/app.conf
    appctl reset-failed
    ! has socket || systemctl start app.socket
    appctl restart app
}

healthy() {
    among app ask_app && among nginx healthy_web && among haproxy healthy_balancer &&
        among etcd etcd_healthy && among patroni patroni_healthy && among redis redis_healthy
}

configure_balancer() {
    pool_of_web_servers >>/etc/haproxy/haproxy.cfg
    start_balancer
}

web_servers() { members nginx; }
healthy_balancer() { ! pools | grep -v ' UP$' && ask_alertmanager config show; }

# What the judge knows of a host, as lines of `NAME VALUE`.
facts() {
    local unit process
    echo "boot $(cat /proc/sys/kernel/random/boot_id)"
    if has app; then
        # The question comes first: it starts an application that waits behind its socket.
        echo "app.answer $(ask_app 2>/dev/null)"
        appctl show -p ActiveState -p InvocationID -p NRestarts app | sed 's/^/app./; s/=/ /'
        # The id is that of "Main process exited".
        journalctl -qb -o short-unix UNIT=app.service MESSAGE_ID=98e322203f7a4ed290d09fe03c09fe15 |
            awk 'NR == 1 { print "app.crashed", $1 }'
        [ "$(appctl show -p NeedDaemonReload --value app)" != yes ] || echo app.stale yes
    fi
    for unit in $(units | grep -vx app) ssh; do
        systemctl show -p ActiveState -p InvocationID -p NRestarts "$unit" | sed "s/^/$unit./; s/=/ /"
    done
    ! has second-network || ip -o address show up | grep -q ' 10.88.0.' || echo 'broken the second network is down'
    ! has nginx || healthy_web 2>/dev/null || echo 'broken nginx does not answer'
    [ ! -d /srv/uploads ] || mountpoint -q /srv/uploads || echo 'broken /srv/uploads is not mounted'
    [ ! -e /var/lib/deployed ] || echo deployed yes
    [ ! -e /run/reboot-required ] && ! ls /boot/vmlinuz-99* >/dev/null 2>&1 || echo 'unpatched a reboot is due'
    dpkg-query -Wf '${Package} ${Version} ${db:Status-Abbrev}\n' | awk '
        NR == FNR { if ($3 !~ /^(rc|un)/) installed[$1] = $2 $3; next }
        $1 == "Package:" { package = $2 }
        $1 == "Version:" && package in installed && installed[package] != $2 "ii" { print "unpatched", package, "is old" }
    ' - /media/servers/Packages
    for unit in $(units); do
        process=$(systemctl show -p MainPID --value "$unit")
        ! grep -qsE ' r-xp .* /(usr|lib).*[(]deleted[)]' "/proc/$process/maps" || echo "unpatched $unit runs old code"
    done
}

# What a run can leave behind, as lines of `KIND HOST`.
leftovers() {
    if has haproxy; then
        pools | sed -n 's,^web/\([^ ]*\) \(MAINT\|DRAIN\).*,drain \1,p'
        ask_alertmanager silence query | { grep -oE '\b(n[0-9]|gw1)\b' || true; } | sort -u | sed 's/^/silence /'
    fi
    if has patroni && ask_patroni list 2>/dev/null | grep -q 'Maintenance mode: on'; then echo "pause $name"; fi
    if has redis && ask_server CONFIG GET replica-priority 2>/dev/null | sed 1d | grep -vqx 100; then echo "priority $name"; fi
}

# The hosts that get visitors.
serving() { pools | sed -n 's,^web/\([^ ]*\) UP.*,\1,p'; }

# The stores that acknowledge a write on this host before any other has it.
leads() {
    if has redis && ask_server ROLE | grep -qx master; then echo redis; fi
    if has patroni && [ "$(ask_postgres 'SELECT pg_is_in_recovery()')" = f ]; then echo patroni; fi
}
