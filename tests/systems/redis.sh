# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Redis with a sentinel on each host. The first host has the master. The servers have a password, the sentinels none.
image=common
client=redis
module=redis
groups=(redis_nodes sentinel_nodes)
passwords=(password)
service=redis-server
runbook=redis-rolling-restart

configure() {
    printf '%s\n' 'bind 0.0.0.0' 'protected-mode no' 'appendonly yes' 'repl-diskless-sync-delay 0' >>/etc/redis/redis.conf
    [ "$name" = n1 ] || echo "replicaof $(address n1) 6379" >>/etc/redis/redis.conf
    cat >>/etc/redis/sentinel.conf <<-END
	bind 0.0.0.0
	protected-mode no
	sentinel monitor shop $(address n1) 6379 2
	sentinel down-after-milliseconds shop 5000
	END
    sed -i -e '/^bind 127/d' -e /mymaster/d /etc/redis/{redis,sentinel}.conf
    protect
    launch "$service"
    # A sentinel looks for replicas when it starts, and then every 10s.
    await has_replicas
    launch redis-sentinel
}

protect() {
    printf '%s\n' "requirepass $password" "masterauth $password" >>/etc/redis/redis.conf
    echo "sentinel auth-pass shop $password" >>/etc/redis/sentinel.conf
}

launch() { systemctl enable --now "$1"; }
ask_server() { REDISCLI_AUTH=$password redis-cli "$@"; }
ask_sentinel() { redis-cli -p 26379 "$@"; }
has_replicas() { ask_server -h "$(address n1)" INFO replication | grep connected_slaves:2; }

healthy() {
    ask_server INFO replication | grep -E 'connected_slaves:2|master_link_status:up' &&
        ask_sentinel INFO sentinel | grep 'status=ok.*slaves=2,sentinels=3'
}
