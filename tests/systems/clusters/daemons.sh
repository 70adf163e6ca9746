# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `quiet-hosts` share these
# Debian 12 hosts with the usual daemons, and everything that comes and goes by itself. For `quiet-hosts`.
hosts=(n1 n2)
module=systemd
groups=(systemd_nodes)

before_boot() { "$bed_home/shared/publish" first; }

configure() {
    rm -f /etc/apt/sources.list.d/*
    echo 'deb [trusted=yes] copy:/media/servers ./' >/etc/apt/sources.list
    dpkg --install /media/first/linux*.deb
    rm /run/reboot-required*
    # The kernel's log belongs to the machine.
    sed -i '/imklog/d' /etc/rsyslog.conf
    printf '%s\n' '[Socket]' 'ListenStream=7000' 'Accept=yes' '[Install]' 'WantedBy=sockets.target' >/etc/systemd/system/echo.socket
    printf '%s\n' '[Service]' 'ExecStart=/bin/false' 'StandardInput=socket' >/etc/systemd/system/echo@.service
    printf '%s\n' '[Timer]' 'OnBootSec=1' 'OnActiveSec=1' 'OnUnitActiveSec=5' 'AccuracySec=1' '[Install]' 'WantedBy=timers.target' \
        >/etc/systemd/system/report.timer
    # shellcheck disable=SC2016 # the unit's shell reads it
    printf '%s\n' '[Service]' 'ExecStart=/bin/sh -c "sleep 3; exit $(($(date +%%s) %% 2))"' >/etc/systemd/system/report.service
    printf '%s\n' '[Service]' 'Type=oneshot' 'ExecStart=/bin/false' '[Install]' 'WantedBy=multi-user.target' \
        >/etc/systemd/system/broken.service
    printf '%s\n' '[storage]' 'driver = "vfs"' 'runroot = "/run/containers/storage"' 'graphroot = "/var/lib/containers/storage"' \
        >/etc/containers/storage.conf
    printf '%s\n' '[containers]' 'default_sysctls = []' >/etc/containers/containers.conf
    configure_networks
    systemctl daemon-reload
    systemctl enable --now storage-network bird
    systemctl enable --now cron rsyslog postfix rpcbind nfs-client.target nginx echo.socket report.timer {uuidd,podman}.socket \
        {anacron,logrotate,apt-daily}.timer
    systemctl enable --now broken || true
    loginctl enable-linger ops
    tar -C / -c usr/bin/busybox | podman import - busybox
}

# A second network with a static route and a rule, and a routing daemon that announces nothing until `stir` tells it to.
configure_networks() {
    printf '%s\n' 'ip link add st0 type veth peer name st1' 'ip link set st1 up' 'ip link set st0 up' \
        "ip address add 192.0.2.${name#n}/24 dev st0" 'ip route add 198.51.100.0/24 via 192.0.2.254 table 3' \
        "ip rule add from 192.0.2.${name#n} lookup 3" >/etc/storage-network
    printf '%s\n' '[Service]' Type=oneshot RemainAfterExit=yes 'ExecStart=/bin/sh -e /etc/storage-network' '[Install]' \
        WantedBy=multi-user.target >/etc/systemd/system/storage-network.service
    printf '%s\n' "router id 192.0.2.${name#n};" 'protocol device {}' 'protocol kernel { ipv4 { export all; }; }' \
        'protocol static learned { disabled; ipv4; route 203.0.113.0/24 via 192.0.2.254; }' >/etc/bird/bird.conf
}

# As an engine does it: the bridge comes with the first container, and no boot makes it.
connect_container() {
    [ ! -e /run/netns/box ] || return 0
    ip netns add box
    ip link add cni0 up type bridge
    ip address add 10.88.0.1/16 dev cni0
    ip link add box0 up master cni0 type veth peer name eth0 netns box
    ip -n box link set eth0 up
    ip route add 10.89.0.0/16 dev cni0
}

# What an operator and the clients leave behind, before each job.
stir() {
    systemctl start rpc-statd packagekit polkit systemd-hostnamed uuidd
    systemctl is-active --quiet by-hand || systemd-run --collect --unit by-hand python3 -m http.server 8001
    systemctl is-active --quiet user@1000 && { systemd-run --collect --user -M ops@ python3 -m http.server 8002 || true; }
    (: </dev/tcp/127.0.0.1/7000)
    birdc enable learned
    connect_container
    podman run --rm --detach --network ns:/run/netns/box --cgroups disabled --ulimit nofile=1024 --ulimit nproc=1024 busybox \
        /usr/bin/busybox sh -c 'trap exit TERM; /usr/bin/busybox sleep 600 & wait'
}

healthy() { systemctl is-active --quiet nginx; }
