# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# nginx on each host. It stores uploads behind TLS and a password; port 80 has Debian's welcome page.
image=common
files=(/usr/local/sbin/odd-units)
module=systemd
groups=(systemd_nodes)
guard='enough-work "nginx" "curl -fsS localhost" missing=0'
runbook=systemd-rolling-restart
settings=(unit=nginx 'health=curl -fsS localhost')
failover=5

configure() {
    install_certificates /etc/nginx/tls root
    install -d -o www-data /srv/writes
    echo "shop:$(echo "$password" | openssl passwd -apr1 -stdin)" >/etc/nginx/passwords
    cat >/etc/nginx/conf.d/shop.conf <<-END
	server {
	    listen 443 ssl;
	    ssl_certificate tls/member.pem;
	    ssl_certificate_key tls/member.key;
	    auth_basic shop;
	    auth_basic_user_file passwords;
	    root /srv/writes;
	    dav_methods PUT;
	    autoindex on;
	    autoindex_format json;
	}
	END
    systemctl enable --now nginx
}

healthy() { curl -fsS -o /dev/null localhost; }

# odd_unit UNIT HEALTH SCRIPT: the case restarts a unit of host/odd-units instead of nginx, after the script has run.
odd_unit() {
    local host
    service=$1 settings=("unit=$1" "health=$2")
    for host in "${hosts[@]}"; do as_root "$host" "odd-units; $3"; done
}

# Whether the script succeeds on exactly one host.
on_one_host() {
    local host count=0
    for host in "${hosts[@]}"; do
        if as_root "$host" "$1"; then count=$((count + 1)); fi
    done
    [ $count = 1 ]
}

# A bad release must not get past the first host.
before_crash_loop() { odd_unit loop true 'touch /etc/loop-bad'; }
judge_crash_loop() { [ "$1" != 0 ] && on_one_host 'test -e /run/loop-bad-started'; }

before_failed_instance() { odd_unit 'app@*' true 'touch /etc/bad-b'; }
judge_failed_instance() { [ "$1" != 0 ] && on_one_host '! systemctl is-active --quiet app@b'; }

# An idle service behind its socket is inactive, and works.
before_socket() { odd_unit sock 'curl -fsS localhost:8081' true; }
judge_socket() { [ "$1" = 0 ]; }

# Tells one start of the unit from the next, on each of these hosts.
nginx_starts() {
    local host
    for host; do as_root "$host" 'systemctl show -p InvocationID nginx'; done
}

# The unit on n2 is active, but its health URL answers with 404. That is the one host that may be missing.
before_degraded() {
    as_root n2 'mv /var/www/html /var/www/away; systemctl is-active nginx && ! healthy 2>&1'
    starts=$(nginx_starts n1 n3)
}
judge_degraded() { [ "$1" = 4 ] && [ "$(nginx_starts n1 n3)" = "$starts" ]; }
after_degraded() { as_root n2 'mv /var/www/away /var/www/html'; }
