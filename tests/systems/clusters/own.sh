# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `own-services` share these
# Systems that no module knows: three Consul servers, and a pair of nginx with keepalived before the application `shop`.
# The web hosts also run `jobs` under supervisor.
hosts=(n{1..3} lb{1,2} web{1..4})
image=own
module=systemd
groups=(systemd_nodes)
client=consul

address() {
    case $1 in
    n*) echo "10.77.0.${1#n}" ;;
    web*) echo "10.77.0.1${1#web}" ;;
    lb*) echo "10.77.0.2${1#lb}" ;;
    esac
}

written_hosts() { printf '%s\n' n{1..3}; }

before_boot() {
    echo 3 >"$BED/off"
    "$bed_home/shared/publish" first
    "$bed_home/shared/publish" only site >/dev/null
}

# add_unit NAME COMMAND
add_unit() {
    printf '%s\n' '[Service]' "ExecStart=$2" '[Install]' WantedBy=multi-user.target >"/etc/systemd/system/$1.service"
    systemctl enable --now "$1"
}

configure() {
    dpkg --install /media/first/linux-*.deb
    rm -f /run/reboot-required* /etc/apt/sources.list.d/*
    echo 'deb [trusted=yes] copy:/media/servers ./' >/etc/apt/sources.list
    case $name in
    n*)
        add_unit consul "/usr/bin/consul agent -server -bootstrap-expect=3 -data-dir=/var/lib/consul -bind=$address \
            -client=0.0.0.0 -retry-join=n1 -retry-join=n2 -retry-join=n3 -retry-interval=2s -hcl=performance{raft_multiplier=2}"
        ;;
    web*) configure_web ;;
    lb*) configure_balancer ;;
    esac
}

configure_web() {
    dpkg --install /media/servers/site.deb
    add_unit shop '/usr/bin/site 8080'
    cp /usr/bin/site /opt/jobs
    printf '%s\n' '[program:jobs]' 'command=/opt/jobs 8081' >/etc/supervisor/conf.d/jobs.conf
    systemctl enable --now supervisor
}

# nginx tries no second server, so each request to one that is down fails.
configure_balancer() {
    local host
    {
        echo 'upstream shop {'
        for host in web{1..4}; do echo "server $(address "$host"):8080 max_fails=0; # $host"; done
        echo '} server { listen 80; location /up { return 200; } location / { proxy_pass http://shop; proxy_next_upstream off; } }'
    } >/etc/nginx/sites-enabled/default
    sed -i 's/^worker_processes .*/worker_processes 1;/' /etc/nginx/nginx.conf
    install /dev/stdin /usr/local/bin/pool <<-'END'
	#!/bin/sh -e
	# pool HOST in|out: returns when the old worker has ended.
	old=$(pgrep -f 'nginx: worker')
	sed -i -e "/# $1\$/s/ down;/;/" -e "/# $1\$/s/;/$([ "$2" = in ] || echo ' down');/" /etc/nginx/sites-enabled/default
	systemctl reload nginx
	for worker in $old; do tail --pid="$worker" -s 0.1 -f /dev/null; done
	END
    cat >/etc/keepalived/keepalived.conf <<-END
	vrrp_instance shop {
	    interface eth0
	    virtual_router_id 7
	    nopreempt
	    virtual_ipaddress { 10.77.0.100/24 }
	}
	END
    mkdir /etc/systemd/system/keepalived.service.d
    printf '%s\n' '[Unit]' After=nginx.service >/etc/systemd/system/keepalived.service.d/order.conf
    systemctl enable --now nginx keepalived
}

healthy() {
    case $name in
    n*) curl -fsS localhost:8500/v1/operator/autopilot/health | grep -q '"FailureTolerance":1' ;;
    web*) curl -fsS localhost:8080 && curl -fsS localhost:8081 ;;
    lb*) curl -fsS 10.77.0.100 ;;
    esac
}
