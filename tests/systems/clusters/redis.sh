# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Debian's Redis with TLS only. Clients, replicas and sentinels need a certificate, which only root and redis can read.
# shellcheck source=/dev/null
. "$bed_home/clusters/redis-common"
image=common
client=tls-redis

set_up() {
    on_all require_tls
    on_all configure
}

require_tls() {
    install_certificates /etc/redis/tls redis
    sed -i 's/^port /tls-port /' /etc/redis/{redis,sentinel}.conf
    tee -a /etc/redis/{redis,sentinel}.conf <<-END
	port 0
	tls-ca-cert-file /etc/redis/tls/ca.pem
	tls-cert-file /etc/redis/tls/member.pem
	tls-key-file /etc/redis/tls/member.key
	tls-auth-clients yes
	tls-replication yes
	END
}

ask() { redis-cli --tls --cacert /etc/redis/tls/ca.pem --cert /etc/redis/tls/member.pem --key /etc/redis/tls/member.key "$@"; }
ask_server() { REDISCLI_AUTH=$password ask "$@"; }
ask_sentinel() { ask -p 26379 "$@"; }
