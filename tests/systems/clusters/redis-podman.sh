# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Redis in root's podman containers `redis` and `redis-sentinel`. The hosts have neither a unit nor a client for it.
# shellcheck source=/dev/null
. "$bed_home/clusters/redis-common"
image=podman
service=redis

set_up() {
    on_all prepare_podman
    on_all configure
}

prepare_podman() {
    # The host's disk is an overlay already, and cannot hold another one.
    printf '%s\n' '[storage]' 'driver = "vfs"' 'runroot = "/run/containers/storage"' \
        'graphroot = "/var/lib/containers/storage"' >/etc/containers/storage.conf
    # The host has no cgroup controllers, and may not raise the machine's limits.
    printf '%s\n' '[containers]' 'cgroups = "disabled"' 'pids_limit = 0' \
        'default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]' >/etc/containers/containers.conf
    # A container gets its own device files.
    tar --delete ./dev </opt/redis.tar | podman import - localhost/redis:7
    install -d -m 700 /etc/redis /var/lib/redis
    echo 'dir /data' >/etc/redis/redis.conf
    # Podman's own unit starts the containers after a boot.
    systemctl enable --now podman-restart
}

launch() {
    local command=(redis-server /etc/redis/redis.conf)
    [ "$1" = redis ] || command=(redis-sentinel /etc/redis/sentinel.conf)
    podman run --detach --name "$1" --restart always --network host --volume /etc/redis:/etc/redis \
        --volume /var/lib/redis:/data localhost/redis:7 "${command[@]}"
}

manage() { podman "$1" "$service"; }
ask_server() { REDISCLI_AUTH=$password podman exec --env REDISCLI_AUTH redis redis-cli "$@"; }
ask_sentinel() { podman exec redis-sentinel redis-cli -p 26379 "$@"; }
