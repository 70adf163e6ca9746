# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Three members of etcd. Clients and peers need a certificate, which only root and etcd can read.
image=common
groups=(etcd_nodes)
failover=5

configure() {
    install_certificates /etc/etcd etcd
    cat >/etc/default/etcd <<-END
	ETCD_NAME=$name
	ETCD_INITIAL_CLUSTER=$(each_host %n=https://%a:2380)
	ETCD_LISTEN_PEER_URLS=https://$address:2380
	ETCD_INITIAL_ADVERTISE_PEER_URLS=https://$address:2380
	ETCD_LISTEN_CLIENT_URLS=https://$address:2379,https://127.0.0.1:2379
	ETCD_ADVERTISE_CLIENT_URLS=https://$address:2379
	END
    printf '%s\n' ETCD_{,PEER_}{CLIENT_CERT_AUTH=true,TRUSTED_CA_FILE=/etc/etcd/ca.pem} \
        ETCD_{,PEER_}{CERT_FILE=/etc/etcd/member.pem,KEY_FILE=/etc/etcd/member.key} >>/etc/default/etcd
    systemctl enable --now etcd
}

healthy() {
    etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/etcd/ca.pem --cert /etc/etcd/member.pem \
        --key /etc/etcd/member.key endpoint health
}
