# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Ceph with a monitor, a manager and an OSD on each host, and a pool with three replicas. Everyone needs a key (cephx),
# and only root can read the administrator's.
groups=(ceph_mon ceph_osd)
runbook=ceph-restart-osds
settings=()
# The others wait for 20s before they call an OSD down (`osd_heartbeat_grace`).
failover=30

set_up() {
    local host keys
    on n1 make_keys
    keys=$(as_root n1 'cat /root/keyring')
    for host in "${hosts[@]}"; do as_root "$host" "umask 077; echo '$keys' >/etc/ceph/ceph.client.admin.keyring"; done
    on_all configure
    on_all add_osd
    on n1 add_pool
    as_root n1 "ceph auth get-or-create client.shop mon 'allow r' osd 'allow rw pool=writes'" >"$BED/client/keyring"
}

make_keys() {
    ceph-authtool --create-keyring /root/keyring --gen-key --name mon. --cap mon 'allow *'
    ceph-authtool /root/keyring --gen-key --name client.admin --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'
}

# The monitors and managers.
configure() {
    local host monitors=() fsid=3f5d4c1e-0000-4000-8000-000000000001
    for host in "${hosts[@]}"; do monitors+=(--add "$host" "$(address "$host")"); done
    cat >/etc/ceph/ceph.conf <<-END
	[global]
	fsid = $fsid
	mon_initial_members = $(each_host %n)
	mon_host = $(each_host %a)
	osd_pool_default_size = 3
	osd_pool_default_min_size = 2
	osd_pool_default_pg_autoscale_mode = off
	[mon]
	auth_allow_insecure_global_id_reclaim = false
	mon_data_avail_warn = 1
	mon_data_avail_crit = 1
	[osd]
	bluestore_block_size = 2147483648
	bluestore_cache_autotune = false
	bluestore_cache_size = 67108864
	END
    monmaptool --create --clobber --enable-all-features --fsid "$fsid" "${monitors[@]}" /tmp/monmap
    mkdir -p /var/log/ceph /var/lib/ceph/osd /var/lib/ceph/{mon,mgr}/"ceph-$name"
    ceph-mon --mkfs --id "$name" --monmap /tmp/monmap --keyring /etc/ceph/ceph.client.admin.keyring
    chown -R ceph: /var/{lib,log}/ceph
    systemctl enable --now ceph{,-mon,-mgr,-osd}.target "ceph-mon@$name"
    ceph --connect-timeout=60 auth get-or-create "mgr.$name" mon 'allow profile mgr' osd 'allow *' \
        >"/var/lib/ceph/mgr/ceph-$name/keyring"
    systemctl enable --now "ceph-mgr@$name"
}

add_osd() {
    local uuid id
    uuid=$(cat /proc/sys/kernel/random/uuid)
    id=$(ceph osd new "$uuid")
    install -d -o ceph -g ceph "/var/lib/ceph/osd/ceph-$id"
    ceph auth get-or-create "osd.$id" mon 'allow profile osd' mgr 'allow profile osd' osd 'allow *' \
        >"/var/lib/ceph/osd/ceph-$id/keyring"
    ceph-osd --mkfs --id "$id" --osd-uuid "$uuid" --setuser ceph --setgroup ceph
    systemctl enable --now "ceph-osd@$id"
}

add_pool() { ceph osd pool create writes 32 && ceph osd pool application enable writes rados; }
osd_id() { basename /var/lib/ceph/osd/* | tr -dc 0-9; }
manage() { systemctl "$1" "ceph-osd@$(osd_id)"; }

healthy() {
    ceph --connect-timeout=10 health | grep HEALTH_OK && ceph pg stat | grep -E '^(3[0-9]) pgs: \1 active\+clean;'
}

# `ok-to-stop` is what Ceph's own tools ask before they stop an OSD.
own_restart() {
    for _ in {1..30}; do
        ceph osd ok-to-stop "$(osd_id)" && manage restart && return
        sleep 2
    done
    return 1
}

# Ceph's tools report success on standard error, which would break up the table of results.
prepare_n2() { as_root n2 "$1" 2>&1 || fail "$1 failed on n2:"$'\n'"$(tail "$BED/case.log")"; }

boot_of_n2() { as_root n2 'cat /proc/sys/kernel/random/boot_id'; }
aim_at_n2() { runbook=ceph-reboot-host settings=(target=n2) boot=$(boot_of_n2); }

has_active_mds() { ceph mds stat | grep up:active; }

add_file_system() {
    # So few placement groups keep the total within what `healthy` expects.
    ceph osd pool create names 2
    ceph osd pool create contents 2
    ceph fs new shop names contents
    install -d -o ceph -g ceph "/var/lib/ceph/mds/ceph-$name"
    ceph auth get-or-create "mds.$name" mon 'allow profile mds' mgr 'allow profile mds' osd 'allow rwx' mds allow \
        >"/var/lib/ceph/mds/ceph-$name/keyring"
    systemctl enable --now ceph-mds.target "ceph-mds@$name"
    await has_active_mds
    await healthy
}

# The OSDs and monitors can spare n2, but its metadata server has no standby.
arrange_degraded() { prepare_n2 add_file_system; }
before_degraded() { aim_at_n2; }
judge_degraded() { [ "$1" = 4 ] && [ "$(boot_of_n2)" = "$boot" ]; }

is_up() { ceph osd dump | grep "^osd\.$1 up"; }

add_dead_osd() {
    # The hosts have the ids before this one.
    local id=${#hosts[@]}
    add_osd
    await is_up "$id"
    ceph osd out "$id"
    systemctl stop "ceph-osd@$id"
    rm -r "/var/lib/ceph/osd/ceph-$id"
    # systemd gives up after three starts, and by itself would wait 10s between them.
    until systemctl is-failed "ceph-osd@$id"; do systemctl restart "ceph-osd@$id" || true; done
    # The pauses between recovered objects would make up half of the run.
    ceph config set osd osd_recovery_sleep_hdd 0
    await healthy
}

# A shutdown stops this unit before it stops the OSD, so the count tells whether the OSD was stopped earlier.
count_osds_at_shutdown() {
    systemd-run --remain-after-exit -p "After=ceph-osd@$(osd_id).service" \
        -p 'ExecStop=-/bin/sh -c "pgrep -cx ceph-osd >/root/osds-at-shutdown"' true
}

has_noout() { ceph osd dump -f json | grep -oF "\"crush_node_flags\":{\"$name\":[\"noout\"]}"; }

# One OSD of n2 is out and can never start again. It must neither block the reboot nor hide the OSD that runs.
# The flag is the operator's, so it must outlast the run.
arrange_dead_disk() { prepare_n2 'add_dead_osd; ceph osd set-group noout n2; count_osds_at_shutdown'; }
before_dead_disk() { aim_at_n2; }
judge_dead_disk() {
    [ "$1" = 0 ] && [ "$(boot_of_n2)" != "$boot" ] &&
        as_root n2 "grep -x 0 /root/osds-at-shutdown && is_up \$(osd_id) && has_noout"
}
after_dead_disk() { as_root n1 'ceph osd unset-group noout n2'; }
