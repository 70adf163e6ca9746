//! Finds the nodes through which ssh reaches other nodes.

use std::collections::HashSet;
use std::time::Duration;

use futures_util::future::join_all;
use tokio::net::lookup_host;

use super::client::{Client, Target};
use super::configuration::Configuration;
use super::coverage::read_jump;
use crate::inventory::{NodeName, NodeSet};
use crate::shell::{CommandText, SSH_VALUED, own_name, read_command};

const LOOKUP_LIMIT: Duration = Duration::from_secs(5);

/// A name or address, and a port. Behind one address, each port may be another machine.
type Endpoint = (String, u16);

/// The nodes that are a hop on the route to any node. One whose configuration is unreadable cannot be reached at all.
pub(super) async fn find_jump_hosts(client: &Client, nodes: &[(NodeName, Target)]) -> NodeSet {
    let hops_to = async |target: &Target| match client.ask(target).await {
        Ok(configuration) => hops_of(&configuration, client.home()),
        Err(_) => Vec::new(),
    };
    let mut pending = join_all(nodes.iter().map(|(_, target)| hops_to(target)))
        .await
        .concat();
    let mut hops = HashSet::new();
    while let Some(hop) = pending.pop() {
        if hops.insert(hop.clone()) {
            pending.extend(hops_to(&hop).await);
        }
    }
    if hops.is_empty() {
        return NodeSet::default();
    }
    let endpoints = join_all(hops.iter().map(|hop| endpoints_of(client, hop))).await;
    let endpoints: HashSet<Endpoint> = endpoints.into_iter().flatten().collect();
    let found = nodes.iter().map(async |(name, target)| {
        let is_hop = hops.iter().any(|hop| hop.host == name.as_str())
            || (endpoints_of(client, target).await.iter()).any(|it| endpoints.contains(it));
        is_hop.then(|| name.clone())
    });
    join_all(found).await.into_iter().flatten().collect()
}

/// The hosts that `ProxyJump` or an `ssh` in `ProxyCommand` logs in to.
fn hops_of(configuration: &Configuration, home: &str) -> Vec<Target> {
    if let Some(jump) = configuration.value("proxyjump") {
        return Vec::from_iter(read_jump(jump));
    }
    let Some(written) = configuration.value("proxycommand") else {
        return Vec::new();
    };
    let command = configuration.expand(written, home);
    let mut hops = Vec::new();
    for simple in &read_command(&CommandText::given(command.as_deref().unwrap_or(written), 0)).commands {
        simple.each_way(|words| hops.extend(destination_of(words)));
    }
    hops
}

/// Where a command line of `ssh` logs in, with the options that bear on that.
fn destination_of(words: &[&str]) -> Option<Target> {
    let mut words = words.iter().copied();
    words.next().filter(|program| own_name(program) == "ssh")?;
    let (mut host, mut options) = (None, Vec::new());
    while let Some(word) = words.next() {
        match word.strip_prefix('-') {
            None if host.is_some() => break,
            None => host = Some(word.to_owned()),
            Some(letters) => {
                let Some(at) = letters.find(|letter| SSH_VALUED.contains(letter)) else {
                    continue;
                };
                let (letter, attached) = letters[at..].split_at(1);
                let value = if attached.is_empty() {
                    words.next()?
                } else {
                    attached
                };
                if "FJop".contains(letter) {
                    options.extend([format!("-{letter}"), value.to_owned()]);
                }
            }
        }
    }
    Some(Target { host: host?, options })
}

/// The name of a host behind another one means nothing on this machine, so it is not looked up.
async fn endpoints_of(client: &Client, target: &Target) -> Vec<Endpoint> {
    let Ok(configuration) = client.ask(target).await else {
        return Vec::new();
    };
    let (name, port) = (configuration.host_name(), configuration.port());
    let mut endpoints = vec![(name.to_owned(), port)];
    let is_direct = ["proxyjump", "proxycommand"].map(|key| configuration.value(key)) == [None; 2];
    if is_direct && let Ok(Ok(found)) = tokio::time::timeout(LOOKUP_LIMIT, lookup_host((name, port))).await {
        endpoints.extend(found.map(|it| (it.ip().to_string(), port)));
    }
    endpoints
}

#[cfg(test)]
mod tests {
    use super::{Client, NodeName, Target, find_jump_hosts};

    #[test]
    fn jump_hosts_are_found_however_the_route_is_written() {
        let hosts = "Host gate door\n HostName 127.0.0.1\nHost inner\n HostName 127.0.0.2\n\
                     Host web\n HostName 127.0.0.3\n";
        let cases = [
            ("", ""),
            ("ProxyJump gate", "gate"),
            ("ProxyJump door", "gate"),
            ("ProxyJump ops@127.0.0.1:22", "gate"),
            ("ProxyJump localhost", "gate"),
            ("ProxyJump gate:2222", "gate"),
            ("ProxyJump door,inner", "gate inner"),
            ("ProxyJump inner\nHost inner\n ProxyJump door", "gate inner"),
            ("ProxyJump inner\nHost inner\n ProxyJump web", "inner web"),
            ("ProxyJump 127.0.0.9", ""),
            ("ProxyJump 127.0.0.1:2222", ""),
            ("ProxyCommand ssh -W %h:%p -q ops@door", "gate"),
            ("ProxyCommand /usr/bin/ssh -qi key door nc %h %p", "gate"),
            (
                "ProxyCommand sh -c 'exec ssh -J inner door -W %h:%p'",
                "gate inner",
            ),
            ("ProxyCommand ssh door -p2222 -W %h:%p", ""),
            ("ProxyCommand nc -x 127.0.0.1:1080 %h %p", ""),
        ];
        let nodes = ["gate", "inner", "web"].map(|name| {
            let (host, options) = (name.to_owned(), Vec::new());
            (NodeName::from(name), Target { host, options })
        });
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        let runtime = runtime.enable_all().build().expect("a runtime");
        for (route, expected) in cases {
            let file = tempfile::NamedTempFile::new().expect("a file");
            std::fs::write(&file, format!("{hosts} {route}\n")).expect("it is written");
            let client = Client::new(Some(file.path().display().to_string()));
            let found = runtime.block_on(find_jump_hosts(&client, &nodes));
            let found = Vec::from_iter(found.iter().map(NodeName::as_str));
            assert_eq!(found.join(" "), expected, "{route}");
        }
    }
}
