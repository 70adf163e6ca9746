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
