# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# RabbitMQ with a quorum queue. The application needs TLS and a password; only root and rabbitmq can read the cookie.
groups=(rabbit_nodes)
service=rabbitmq-server
# A silent peer counts as down after `net_ticktime`, 60s, and up to a quarter more.
failover=75

configure() {
    local host
    install_certificates /etc/rabbitmq/tls rabbitmq
    install -g rabbitmq -m 640 /dev/null /etc/rabbitmq/rabbitmq.conf
    cat >/etc/rabbitmq/rabbitmq.conf <<-END
	default_user = shop
	default_pass = $password
	listeners.tcp = none
	listeners.ssl.default = 5671
	ssl_options.cacertfile = /etc/rabbitmq/tls/ca.pem
	ssl_options.certfile = /etc/rabbitmq/tls/member.pem
	ssl_options.keyfile = /etc/rabbitmq/tls/member.key
	cluster_formation.peer_discovery_backend = classic_config
	END
    for host in "${hosts[@]}"; do
        echo "cluster_formation.classic_config.nodes.${host#n} = rabbit@$host"
    done >>/etc/rabbitmq/rabbitmq.conf
    # Three servers share the processors of one machine.
    echo 'RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+S 1:1 +sbwt none"' >>/etc/rabbitmq/rabbitmq-env.conf
    echo secret >/var/lib/rabbitmq/.erlang.cookie
    chown rabbitmq: /var/lib/rabbitmq/.erlang.cookie
    chmod 400 /var/lib/rabbitmq/.erlang.cookie
    await_turn
    systemctl enable --now rabbitmq-server
}

# Servers that start at the same moment can each form a cluster of their own.
await_turn() { [ "$name" = n1 ] || await bash -c ': </dev/tcp/n1/5671'; }

healthy() { rabbitmqctl await_online_nodes 3 --timeout 10; }

own_restart() { rabbitmq-upgrade await_online_quorum_plus_one && rabbitmq-upgrade drain && manage restart; }

mirror_queue() { rabbitmqctl set_policy ha '^writes' '{"ha-mode": "all", "ha-promote-on-shutdown": "always"}'; }

# A restarted mirror of a classic queue comes back empty. The run must not stop the last full copy before the repair.
arrange_degraded() {
    client=classic-rabbitmq
    as_root n1 mirror_queue
}
during_degraded() {
    await_output 'has the only full copy'
    as_root n1 'rabbitmqctl sync_queue writes'
}
judge_degraded() { [ "$1" = 0 ]; }

# A server in maintenance mode runs, but takes neither clients nor queues.
before_drained() { as_root n2 'rabbitmq-upgrade drain'; }
judge_drained() { [ "$1" = 4 ]; }
after_drained() { as_root n2 'rabbitmq-upgrade revive'; }
