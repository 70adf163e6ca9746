# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `patch-night` share these
# A small shop, for `patch-night`. db1 to db3 have etcd, Patroni and Redis with Sentinel, as in the files of these systems;
# Redis has no TLS. web1 to web4 have nginx. lb1 has HAProxy and Alertmanager. `bed publish` offers updates to all.

# borrow FILE SYSTEM: the functions of another system, with its name before the two that every system has.
borrow() {
    # shellcheck source=/dev/null
    . "$bed_home/clusters/$1"
    eval "$2_$(declare -f configure); $2_$(declare -f healthy)"
}
borrow etcd.sh etcd
borrow patroni.sh patroni
borrow redis-common redis

hosts=(db{1..3} web{1..4} lb1)
image=fleet
client=etcd
module=etcd
groups=()

address() {
    case $1 in
    db*) echo "10.77.0.${1#db}" ;;
    web*) echo "10.77.0.1${1#web}" ;;
    lb*) echo "10.77.0.2${1#lb}" ;;
    esac
}

written_hosts() { printf '%s\n' db{1..3}; }

before_boot() {
    echo 5 >"$BED/off"
    "$bed_home/shared/publish" first
}

set_up() {
    on_all keep_own_packages
    on_all configure
}

# Runs the function for this kind of host: NAME_db, NAME_web or NAME_lb, with the hosts of that kind as `hosts`.
by_role() {
    local role=${name%[0-9]} host peers=()
    for host in "${hosts[@]}"; do [[ $host != "$role"* ]] || peers+=("$host"); done
    local hosts=("${peers[@]}")
    "$1_$role"
}

configure() { by_role configure; }
healthy() { by_role healthy; }

packages_db() { echo etcd-{server,client} patroni postgresql{,-15} redis-{server,sentinel,tools}; }
packages_web() { echo nginx{,-common}; }
packages_lb() { echo haproxy prometheus-alertmanager; }

units_db() { echo etcd patroni redis-{server,sentinel}; }
units_web() { echo nginx; }
units_lb() { echo haproxy prometheus-alertmanager; }

# All hosts have one image, but a real web server has no database installed.
keep_own_packages() {
    local role suite=servers
    for role in db web lb; do
        [[ $name = "$role"* ]] || "packages_$role"
    done | DEBIAN_FRONTEND=noninteractive xargs dpkg --purge
    [ "$name" != lb1 ] || suite=balancer
    rm -f /etc/apt/sources.list.d/*
    echo "deb [trusted=yes] copy:/media/$suite ./" >/etc/apt/sources.list
    dpkg --install /media/first/*.deb
    rm /run/reboot-required*
    apt-get update
}

configure_db() {
    configure_etcd
    patroni_configure
    configure_redis
}

# The timeouts of etcd and Redis are long enough that a busy machine causes no election.
configure_etcd() {
    mkdir /etc/systemd/system/etcd.service.d
    printf '%s\n' '[Service]' 'Environment=ETCD_HEARTBEAT_INTERVAL=300 ETCD_ELECTION_TIMEOUT=3000' \
        >/etc/systemd/system/etcd.service.d/timeouts.conf
    etcd_configure
}

configure_redis() {
    redis_configure
    await ask_sentinel SENTINEL SET shop down-after-milliseconds 10000
}

healthy_db() { etcd_healthy && patroni_healthy && redis_healthy; }

# The package `shop` has the site.
configure_web() {
    ln -sf /usr/share/shop/site.conf /etc/nginx/sites-enabled/default
    sed -i 's/^worker_processes .*/worker_processes 1;/' /etc/nginx/nginx.conf
    head -c 256K /dev/zero >/var/www/html/slow
    systemctl enable --now nginx
}

healthy_web() { curl -fsS -o /dev/null localhost; }

web_servers() { echo web{1..4}; }

pool_of_web_servers() {
    local host
    printf '%s\n' '' 'frontend shop' '    bind :80' '    default_backend web' '' 'backend web' '    option httpchk GET /'
    for host in $(web_servers); do echo "    server $host $(address "$host"):80 check"; done
}

# Debian's own part of haproxy.cfg has the admin socket.
configure_lb() {
    local host
    {
        pool_of_web_servers
        printf '%s\n' '' 'listen primary' '    bind :5000' '    mode tcp' '    option tcplog' '    option httpchk GET /primary' \
            '    default-server check port 8008 check-ssl ca-file /etc/haproxy/ca.pem on-marked-down shutdown-sessions'
        for host in db{1..3}; do echo "    server $host $(address "$host"):5432"; done
    } >>/etc/haproxy/haproxy.cfg
    install -m 644 /root/tls/ca.pem /etc/haproxy
    start_balancer
}

# The alerts that page go to host/prometheus.py.
start_balancer() {
    echo 'ARGS="--cluster.listen-address="' >/etc/default/prometheus-alertmanager
    cat >/etc/prometheus/alertmanager.yml <<-END
	route: {receiver: pager, group_by: [instance], group_wait: 1s, group_interval: 1s}
	receivers:
	  - name: pager
	    webhook_configs: [{url: "http://10.77.0.254:9099/", send_resolved: false}]
	END
    systemctl enable --now haproxy prometheus-alertmanager
}

ask_haproxy() { echo "$1" | socat stdio /run/haproxy/admin.sock; }
ask_alertmanager() { amtool --alertmanager.url=http://localhost:9093 "$@"; }

# A line such as `web/web1 UP` for each server.
pools() { ask_haproxy 'show stat -1 4 -1' | awk -F, '/^[a-z]/ { print $1 "/" $2, $18 }'; }

# Of the role pool, only the leader is up, and the others fail their check.
pools_are_full() {
    [ "$(pools | sed 's,/[a-z0-9]*,,' | sort | xargs)" = "primary DOWN primary DOWN primary UP$(printf ' web UP%.0s' {1..4})" ]
}

healthy_lb() { pools_are_full && ask_alertmanager config show >/dev/null; }

# Changes with every reboot, package operation and restart of a server.
fingerprint() {
    cat /proc/sys/kernel/random/boot_id
    { cat /var/log/dpkg.log && by_role units | xargs systemctl show -p InvocationID; } | cksum
}

# is_patched ROUND: every package of the mirror that the host has is of this round, the edited files are kept, and no
# reboot is due.
is_patched() {
    local package
    for package in $(by_role packages) shop linux-image-standin; do
        grep -qx "Package: $package" /media/servers/Packages || continue
        [[ $(dpkg-query -Wf '${db:Status-Abbrev}${Version}' "$package") = "ii "*"+round$1" ]] || return
    done
    [ ! -e /run/reboot-required ] && by_role has_edits
}

has_edits_db() { grep -q ^ETCD_NAME= /etc/default/etcd && grep -q ^requirepass /etc/redis/redis.conf; }
has_edits_web() { grep -qx 'worker_processes 1;' /etc/nginx/nginx.conf; }

# Undoes what a failed or refused job leaves, and forgets that job.
repair() {
    # An upgrade outlives a controller that was killed.
    await eval '! fuser -s /var/lib/dpkg/lock-frontend'
    if [ -n "$(dpkg --audit)" ] || grep -q 'return 500' /usr/share/shop/site.conf; then
        dpkg --install /media/first/shop.deb
        DEBIAN_FRONTEND=noninteractive dpkg --force-confold --configure -a
    fi
    rm -rf /run/reboot-required* /var/tmp/quorate-*
    by_role units | xargs systemctl start --no-block
    [ "$name" != lb1 ] || await reset_balancer
}

reset_balancer() {
    local server silences
    for server in $(pools | awk '/MAINT|DRAIN/ { print $1 }'); do ask_haproxy "set server $server state ready"; done
    rm -rf /run/quorate-haproxy
    silences=$(ask_alertmanager silence query -q) || return
    echo "$silences" | xargs -r amtool --alertmanager.url=http://localhost:9093 silence expire
}

# Each load counts from 0, so the writes of an earlier one would hide a loss.
forget_writes() {
    [[ $name = db* ]] || return 0
    ask_etcd del --prefix write/
    [ "$(ask_postgres 'SELECT pg_is_in_recovery()')" = t ] || ask_postgres 'DROP TABLE IF EXISTS writes'
    [ "$(ask_server ROLE | head -n 1)" != master ] || ask_server DEL writes
}
