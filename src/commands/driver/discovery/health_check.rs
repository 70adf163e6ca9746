//! Finds a `works` command for an application that speaks HTTP. Without one, a release that only answers with errors
//! would pass for healthy.

use std::collections::BTreeSet;

use futures_util::stream::{self, StreamExt};

use crate::evaluate::Reply;
use crate::inventory::NodeSet;
use crate::plan::DEFAULT_FAN_OUT;
use crate::run::Inspector;
use crate::value::CommandLine;

/// The usual health pages come first: the start page may be cached, or need a login.
const PATHS: [&str; 3] = ["health", "healthz", ""];
/// A port that speaks no HTTP may take the whole time limit.
const MOST_PORTS: usize = 3;
/// curl's status for an HTTP error.
const HTTP_ERROR: i32 = 22;

/// Web servers that may balance, with their configuration in `/etc/UNIT`.
const PROXIES: [&str; 6] = ["nginx", "openresty", "apache2", "httpd", "caddy", "haproxy"];
/// A directive that names a backend. A `proxy_pass` without a dot or a port only names a group of them.
const BACKEND: &str =
    r"(^|[{;])\s*(server\s+[^{ ]|BalancerMember|reverse_proxy|(proxy_pass|ProxyPass)\s.*://[^/;]*[.:])";
const ON_SAME_HOST: &str = r"localhost|127\.|::1\]|unix[:/]";

/// The first check that passes on all of these hosts. A balancer gets none: it would count as down with its backends.
pub(super) async fn find_health_check(
    inspector: &Inspector<'_>,
    unit: &str,
    nodes: &NodeSet,
    ports: &BTreeSet<u16>,
) -> Option<String> {
    let status = async |node, command: &str| match inspector
        .probe(node, CommandLine::from_quoted(command), false)
        .await
    {
        Reply::Ran { status, .. } => Some(status),
        Reply::Silent(_) => None,
    };
    if PROXIES.contains(&unit) {
        let forwards = format!("grep -RhsE '{BACKEND}' /etc/{unit} | grep -qvE '{ON_SAME_HOST}'");
        if status(nodes.first()?, &forwards).await == Some(0) {
            return None;
        }
    }
    for port in ports.iter().take(MOST_PORTS) {
        for path in PATHS {
            let command =
                format!("curl -fsS -m 5 -o /dev/null --noproxy localhost http://localhost:{port}/{path}");
            // `-f` passes on a redirect, which says nothing about the application behind it.
            let answer = inspector.probe(
                nodes.first()?,
                CommandLine::from_quoted(format!("{command} -w '%{{http_code}}'")),
                false,
            );
            match answer.await {
                Reply::Ran {
                    status: 0, output, ..
                } if output.starts_with('3') => continue,
                Reply::Ran { status: 0, .. } => {}
                Reply::Ran {
                    status: HTTP_ERROR, ..
                } => continue,
                _ => break,
            }
            let others = stream::iter(nodes.iter().skip(1)).map(|node| status(node, &command));
            let others: Vec<_> = others.buffered(DEFAULT_FAN_OUT).collect().await;
            if others.iter().all(|it| *it == Some(0)) {
                return Some(command);
            }
        }
    }
    None
}
