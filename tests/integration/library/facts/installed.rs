//! Galera and ZooKeeper where they are not installed in the default way, in recordings of real servers.

use std::collections::BTreeMap;

use quorate::inventory::{Node, NodeName};

use super::{Asked, asked_of};

fn cluster(module: &'static str, size: u8) -> Asked {
    let names = (1..=size).map(|number| NodeName::from(format!("n{number}")));
    let groups = BTreeMap::from([(format!("{module}_nodes"), names.clone().collect())]);
    asked_of(module, names.map(Node::new).collect(), groups)
}

#[test]
fn galera_shows_a_refused_login_with_its_host() {
    let denied = include_str!("../../../data/samples/galera/10.11/access_denied.txt");
    for guard in ["healthy", "quorum", "synced n2"] {
        let found = cluster("galera", 3).guard(guard, &|_| denied.to_owned());
        assert!(found.contains("n2: ERROR 1045"), "{guard} {found}");
    }
}

#[test]
fn galera_asks_for_the_host_of_an_extra_member() {
    let healthy = include_str!("../../../data/samples/galera/10.11/healthy.txt");
    let found = cluster("galera", 2).guard("healthy", &|_| healthy.to_owned());
    assert!(found.contains("add the missing hosts"), "{found}");
}

#[test]
fn zookeeper_counts_a_wildcard_once_for_the_owner_of_the_file() {
    let own = include_str!("../../../data/samples/zookeeper/3.8.0/wildcard-config.txt");
    let quorum = |config: &str| {
        cluster("zookeeper", 3).guard("quorum losing=n3", &|command| match command.contains("srvr") {
            true => "Mode: follower\n".to_owned(),
            false => config.to_owned(),
        })
    };
    assert_eq!(quorum(own), "holds");
    assert!(quorum(&own.replace("n2:", "n1:")).contains("lists a host twice"));
}
