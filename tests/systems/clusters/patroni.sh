# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# PostgreSQL with Patroni, and etcd on the same hosts. The first host leads. PostgreSQL and Patroni's API have TLS and
# passwords; only root and postgres can read the configuration.
image=common
groups=(pg_nodes etcd_nodes)
# A leader that is silent keeps its place for 30s (`ttl`), and a replica notices that after up to 10s more.
failover=45

set_up() {
    # shellcheck source=/dev/null
    (. "$bed_home/clusters/etcd.sh" && on_all configure)
    on_all configure
}

configure() {
    pg_dropcluster 15 main
    install_certificates /etc/patroni postgres
    install -o postgres -g postgres -m 600 /dev/null /etc/patroni/config.yml
    cat >/etc/patroni/config.yml <<-END
	scope: shop
	name: $name
	etcd3:
	  hosts: $(each_host %a:2379)
	  protocol: https
	  cacert: /etc/patroni/ca.pem
	  cert: /etc/patroni/member.pem
	  key: /etc/patroni/member.key
	restapi:
	  listen: $address:8008
	  connect_address: $address:8008
	  cafile: /etc/patroni/ca.pem
	  certfile: /etc/patroni/member.pem
	  keyfile: /etc/patroni/member.key
	  authentication: {username: api, password: $password}
	bootstrap:
	  dcs:
	    postgresql:
	      use_pg_rewind: true
	      parameters:
	        max_connections: 300
	  initdb:
	    - encoding: UTF8
	postgresql:
	  listen: 0.0.0.0:5432
	  connect_address: $address:5432
	  data_dir: /var/lib/postgresql/shop
	  bin_dir: /usr/lib/postgresql/15/bin
	  parameters:
	    ssl: "on"
	    ssl_cert_file: /etc/patroni/member.pem
	    ssl_key_file: /etc/patroni/member.key
	  authentication:
	    superuser: {username: postgres, password: $password}
	    replication: {username: replicator, password: $password}
	  pg_hba:
	    - local all all peer
	    - hostssl all all 0.0.0.0/0 scram-sha-256
	    - hostssl replication all 0.0.0.0/0 scram-sha-256
	END
    [ "$name" = "${hosts[0]}" ] || await pg_isready --host "${hosts[0]}"
    systemctl enable --now patroni
}

ask_postgres() { runuser -u postgres -- psql -Atc "$1"; }
ask_patroni() { patronictl -c /etc/patroni/config.yml "$@"; }

healthy() {
    ask_postgres "SELECT 'streaming' FROM pg_stat_replication HAVING count(*) = 2
        UNION SELECT status FROM pg_stat_wal_receiver" | grep -x streaming &&
        [ "$(ask_patroni list | grep -cE 'running|streaming')" = 3 ]
}

own_restart() { ask_patroni restart shop "$name" --force; }

reject_replicas() {
    sed -i '1i host replication all 0.0.0.0/0 reject' /var/lib/postgresql/shop/pg_hba.conf
    ask_postgres 'SELECT pg_reload_conf()'
}

accept_replicas() {
    sed -i '/ reject$/d' /var/lib/postgresql/shop/pg_hba.conf
    # A server that is down reads the file when it starts.
    ask_postgres 'SELECT pg_reload_conf()' || true
}

# Open connections stay, so the cluster is healthy. But a restarted replica receives nothing, while Patroni lists it as
# running with a lag of 0 MB. The run must wait for the repair.
before_degraded() { as_root n1 reject_replicas; }
judge_degraded() { [ "$1" = 0 ]; }
during_degraded() {
    await_output 'is not streaming'
    # Every replica needs a moment to connect, so an early repair would prove nothing.
    await_writes 1200
    as_root n1 accept_replicas
}

# The replicas receive nothing when the run begins.
before_detached() {
    as_root n1 "reject_replicas; ask_postgres 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication'"
    await_writes 200
}
judge_detached() { [ "$1" = 4 ]; }
after_detached() { as_root n1 accept_replicas; }

# rest_says PATH TEXT. Not every image has curl.
rest_says() {
    SSL_CERT_FILE=/etc/patroni/ca.pem python3 -c "import urllib.request as r; print(r.urlopen('https://$address:8008/$1').read())" |
        grep -q "$2"
}

# etcd has lost its quorum, and the leader goes on only while every member answers. The REST interface still lists a
# healthy cluster.
arrange_frozen() {
    as_root n1 "ask_patroni edit-config --force --set failsafe_mode=true && await rest_says failsafe n3"
}
before_frozen() {
    local host
    for host in n2 n3; do as_root $host "systemctl stop etcd"; done
    as_root n1 "await rest_says patroni failsafe_mode_is_active"
}
judge_frozen() { [ "$1" = 4 ] && ! grep -q token_returned "$BED/restart.log"; }
after_frozen() {
    local host
    for host in n2 n3; do as_root $host "systemctl start --no-block etcd"; done
}
