//! Galera servers that run but must not stop, and hosts without data.

use super::takeover::cluster;

#[test]
fn donor_is_not_stopped() {
    let asked = cluster("galera", "galera_nodes", &[1, 2, 3]);
    for (state, verdict) in [
        ("Synced", "holds"),
        ("Joined", "holds"),
        ("Donor/Desynced", "does not hold"),
    ] {
        let status = format!(
            "wsrep_local_state_comment\t{state}\nwsrep_cluster_size\t3\nwsrep_cluster_status\tPrimary\nwsrep_ready\tON\n"
        );
        let found = asked.guard("no-donor n2", &|_| status.clone());
        assert!(found.starts_with(verdict), "{state}: {found}");
    }
}

#[test]
fn host_without_data_does_not_block_a_cold_start() {
    let asked = cluster("galera", "galera_nodes", &[1, 2, 3]);
    let [ours, other, none] = [
        "4ecc213f-0016-11f2-8206-6fdf35d72302:18",
        "5fdd213f-0016-11f2-8206-6fdf35d72302:18",
        "00000000-0000-0000-0000-000000000000:-1",
    ];
    for (positions, verdict) in [
        ([ours, ours, none], "holds"),
        ([none, ours, ours], "does not hold"),
        ([ours, other, none], "does not hold"),
        ([none; 3], "does not hold"),
    ] {
        // The hosts are asked in their order.
        let next = std::cell::Cell::new(0);
        let found = asked.guard("most-advanced n1", &|_| {
            format!(
                "--wsrep_start_position={}\n",
                positions[next.replace(next.get() + 1) % 3]
            )
        });
        assert!(found.starts_with(verdict), "{positions:?}: {found}");
    }
}
