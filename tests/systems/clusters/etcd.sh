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

# Asks the host's own member, or that of the host $at.
ask_etcd() {
    etcdctl --endpoints "https://${at:-127.0.0.1}:2379" --cacert /etc/etcd/ca.pem --cert /etc/etcd/member.pem \
        --key /etc/etcd/member.key "$@"
}

healthy() { ask_etcd endpoint health; }

# Tells one start of the unit from the next, on each of these hosts.
etcd_starts() {
    local host
    for host; do as_root "$host" 'systemctl show -p InvocationID etcd'; done
}

member_id() { ask_etcd member list | grep ", $1, " | cut -d, -f1; }

# A voter cannot become a learner, so the member leaves and joins again.
rejoin_as_learner() {
    local at=n1 id
    id=$(member_id "$name")
    systemctl stop etcd
    rm -r /var/lib/etcd/default
    echo ETCD_INITIAL_CLUSTER_STATE=existing >>/etc/default/etcd
    # etcd refuses changes of its members until they have been connected for 5s.
    await ask_etcd member remove "$id" 2>&1
    await ask_etcd member add "$name" --learner --peer-urls "https://$address:2380" 2>&1
    systemctl start etcd
}

# Three members run, but only two vote, and neither of those can be spared.
arrange_degraded() { as_root n3 rejoin_as_learner; }
before_degraded() { starts=$(etcd_starts n1 n2); }
judge_degraded() { [ "$1" = 4 ] && [ "$(etcd_starts n1 n2)" = "$starts" ]; }
after_degraded() { as_root n1 "await ask_etcd member promote \$(member_id n3) 2>&1"; }
