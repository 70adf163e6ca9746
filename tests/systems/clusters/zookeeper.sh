# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Three servers of ZooKeeper, with TLS between them. The client port is open.
groups=(zookeeper_nodes)
settings=(settle=12s)

configure() {
    local host
    install_certificates /etc/zookeeper/tls zookeeper
    # ZooKeeper reads the key and the certificate from one file.
    cat /root/tls/member.pem >>/etc/zookeeper/tls/member.key
    sed -i 's|^dataDir=.*|dataDir=/var/lib/zookeeper|' /etc/zookeeper/conf/zoo.cfg
    cat >>/etc/zookeeper/conf/zoo.cfg <<-END
	sslQuorum=true
	ssl.quorum.keyStore.location=/etc/zookeeper/tls/member.key
	ssl.quorum.keyStore.type=PEM
	ssl.quorum.trustStore.location=/etc/zookeeper/tls/ca.pem
	END
    for host in "${hosts[@]}"; do echo "server.${host#n}=$host:2888:3888"; done >>/etc/zookeeper/conf/zoo.cfg
    echo "${name#n}" >/etc/zookeeper/conf/myid
    echo 'JAVA_OPTS=-Xmx128m' >>/etc/default/zookeeper
    # TLS needs Netty, which Debian installs but leaves off the class path.
    echo "CLASSPATH=\$CLASSPATH$(printf ':%s' /usr/share/java/netty-{buffer,codec,common,handler,transport}.jar)" \
        >>/etc/default/zookeeper
    systemctl enable zookeeper
    systemctl start zookeeper
}

has_mode() { printf srvr | nc -w 5 localhost 2181 | grep -E "Mode: ($1)"; }
healthy() { has_mode 'leader|follower|observer'; }

# Tells one start of the unit from the next, on each of these hosts.
zookeeper_starts() {
    local host
    for host; do as_root "$host" 'systemctl show -p InvocationID zookeeper'; done
}

make_n3_observe() {
    sed -i '/^server\.3=/s/$/:observer/' /etc/zookeeper/conf/zoo.cfg
    [ "$name" != n3 ] || echo peerType=observer >>/etc/zookeeper/conf/zoo.cfg
    manage stop
}

# Three servers run, but only two vote, and neither of those can be spared.
arrange_degraded() {
    local host
    for host in "${hosts[@]}"; do as_root "$host" make_n3_observe; done
    for host in "${hosts[@]}"; do as_root "$host" 'manage start'; done
    as_root n3 'await has_mode observer'
}
before_degraded() { starts=$(zookeeper_starts n1 n2); }
judge_degraded() { [ "$1" = 4 ] && [ "$(zookeeper_starts n1 n2)" = "$starts" ]; }
