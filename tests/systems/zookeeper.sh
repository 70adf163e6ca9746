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

healthy() { printf srvr | nc -w 5 localhost 2181 | grep -E 'Mode: (leader|follower)'; }
