# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Valkey from conda-forge, with TLS only as in redis.sh. No program, unit or file has the name of Redis.
# shellcheck source=/dev/null
. "$bed_home/clusters/redis.sh"
image=conda
files=(/usr/lib/systemd/system/valkey-{server,sentinel}.service)
service=valkey-server

set_up() { on_all configure; }

configure() {
    local file
    install_certificates /etc/valkey/tls valkey
    for file in /etc/valkey/{valkey,sentinel}.conf; do
        install -o valkey -g valkey -m 640 /dev/null "$file"
        cat >"$file" <<-END
	bind 0.0.0.0
	protected-mode no
	port 0
	tls-ca-cert-file /etc/valkey/tls/ca.pem
	tls-cert-file /etc/valkey/tls/member.pem
	tls-key-file /etc/valkey/tls/member.key
	tls-auth-clients yes
	tls-replication yes
	END
    done
    cat >>/etc/valkey/valkey.conf <<-END
	tls-port 6379
	appendonly yes
	repl-diskless-sync-delay 0
	requirepass $password
	primaryauth $password
	END
    [ "$name" = n1 ] || echo "replicaof $(address n1) 6379" >>/etc/valkey/valkey.conf
    cat >>/etc/valkey/sentinel.conf <<-END
	tls-port 26379
	sentinel monitor shop $(address n1) 6379 2
	sentinel down-after-milliseconds shop 5000
	sentinel auth-pass shop $password
	END
    launch "$service"
    # A sentinel looks for replicas when it starts, and then every 10s.
    await has_replicas
    launch valkey-sentinel
}

ask() {
    valkey-cli --tls --cacert /etc/valkey/tls/ca.pem --cert /etc/valkey/tls/member.pem --key /etc/valkey/tls/member.key "$@"
}
