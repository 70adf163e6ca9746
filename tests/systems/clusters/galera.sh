# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# MariaDB with Galera. The first host starts the cluster, and the others copy its data. Root logs in through the socket;
# the application needs TLS and a password.
groups=(galera_nodes)
service=mariadb

set_up() {
    on_all configure
    on n1 bootstrap
    on_all start
}

configure() {
    install_certificates /etc/mysql/tls mysql
    cat >/etc/mysql/mariadb.conf.d/90-cluster.cnf <<-END
	[mysqld]
	bind-address = 0.0.0.0
	skip_name_resolve
	ssl_ca = /etc/mysql/tls/ca.pem
	ssl_cert = /etc/mysql/tls/member.pem
	ssl_key = /etc/mysql/tls/member.key
	innodb_buffer_pool_size = 64M
	innodb_autoinc_lock_mode = 2
	binlog_format = ROW
	wsrep_on = ON
	wsrep_provider = /usr/lib/galera/libgalera_smm.so
	wsrep_cluster_name = web
	wsrep_cluster_address = gcomm://$(each_host %n)
	wsrep_node_address = $address
	wsrep_sst_method = rsync
	# With TLS, rsync would need stunnel.
	[sst]
	ssl-mode = DISABLED
	END
    systemctl enable mariadb
}

bootstrap() {
    galera_new_cluster
    mariadb <<<"CREATE DATABASE shop; CREATE USER shop IDENTIFIED BY '$password' REQUIRE SSL; GRANT ALL ON shop.* TO shop"
}

start() { manage start; }

healthy() {
    [ "$(mariadb -NBe 'SHOW GLOBAL STATUS' | grep -cEx 'wsrep_(cluster_size.3|local_state_comment.Synced)')" = 2 ]
}

# Tells one start of the unit from the next: galera_start HOST UNIT
galera_start() { as_root "$1" "systemctl show -p InvocationID $2"; }

reject_queries() { mariadb -e "SET GLOBAL wsrep_reject_queries = $1"; }

# n2 reports Synced and votes, but serves no client.
before_degraded() {
    as_root n2 'reject_queries ALL; healthy'
    starts=$(galera_start n1 mariadb && galera_start n3 mariadb)
}
judge_degraded() { [ "$1" = 4 ] && [ "$(galera_start n1 mariadb && galera_start n3 mariadb)" = "$starts" ]; }
after_degraded() { as_root n2 'reject_queries NONE'; }

become_arbitrator() {
    manage stop
    printf '%s\n' 'GALERA_NODES="n1:4567 n2:4567"' GALERA_GROUP=web >/etc/default/garb
    systemctl start garb
}

# n3 votes but has no data, so each of the two servers can be spared in turn.
# The fault must come between two restarts: no cluster of three survives one while a server is stopping. The first 5s
# of `settle` are over when the first server counts as back.
arrange_killed() { settings=(settle=10s); }
arrange_cut() { arrange_killed; }

arrange_arbitrator() {
    as_root n3 become_arbitrator
    as_root n1 await_health
    hosts=(n1 n2)
    sed -i.whole 's/^galera_nodes = .*/galera_nodes = "n1 n2"/' "$BED/cluster.toml"
}
before_arbitrator() { first=$(galera_start n1 mariadb) second=$(galera_start n2 mariadb) arbitrator=$(galera_start n3 garb); }
judge_arbitrator() {
    [ "$1" = 0 ] && [ "$(galera_start n1 mariadb)" != "$first" ] && [ "$(galera_start n2 mariadb)" != "$second" ] &&
        [ "$(galera_start n3 garb)" = "$arbitrator" ]
}
after_arbitrator() {
    mv "$BED/cluster.toml.whole" "$BED/cluster.toml"
    hosts=(n1 n2 n3)
    as_root n3 'systemctl stop garb'
}
