use super::session::Background;
use super::shell_line::{Destination, is_shell_line, split_word, without_following};
use crate::complete::Vocabulary;
use crate::diagnostic::nearest;
use crate::inventory::NodeSet;
use crate::library::{RUNBOOKS, Shipped};
use crate::shell::only_looks;

/// Commands of quorate that people look for at the prompt, too.
const SUBCOMMANDS: &[&str] = &["history", "modules", "rehearse", "resume", "runbooks"];

/// What leaves the prompt, or explains it.
const LEAVING: [&str; 3] = ["exit", "quit", "help"];

/// Commands that need a terminal.
const INTERACTIVE: &[&str] = &[
    "top", "htop", "less", "more", "vi", "vim", "nano", "bash", "sh", "ssh",
];

/// Commands that are typed most often to look at a host, though a name of the session may be much like one.
const COMMANDS: &[&str] = &[
    "cat",
    "df",
    "dmesg",
    "du",
    "find",
    "free",
    "grep",
    "head",
    "ip",
    "journalctl",
    "ls",
    "lsof",
    "mount",
    "netstat",
    "ping",
    "ps",
    "rm",
    "service",
    "ss",
    "systemctl",
    "tail",
    "uptime",
    "w",
];

/// The statement that was meant by a line of another shell, or one whose words are in another order: ready to be taken
/// over. Only what checks is suggested.
pub(super) fn suggest_statement(
    text: &str,
    destination: &Destination,
    vocabulary: &Vocabulary,
    background: &Background,
) -> Option<String> {
    let (text, node) = (text.trim(), destination.written.as_str());
    let first = text.split_whitespace().next()?;
    let is_for_shell = is_shell_line(text, vocabulary);
    if text.contains('\n') && !is_for_shell {
        return None;
    }
    let checks = |candidate: &String| background.accepts(candidate);
    let one_node = destination.nodes.first()?;
    if vocabulary.explain(first).is_empty() {
        if first == "ssh" {
            return open_by_ssh(text, one_node.as_str())
                .into_iter()
                .find(|(test, _)| checks(test))
                .map(|(_, meant)| meant);
        }
        if INTERACTIVE.contains(&first) && !text.contains(" -c ") {
            return Some(format!(":shell {one_node}"));
        }
        if first == "quorate" {
            return Some(format!("!{text}"));
        }
        if SUBCOMMANDS.contains(&first) {
            return Some(format!("!quorate {text}"));
        }
        if Shipped::find(RUNBOOKS, first).is_some() {
            return Some(format!("run {text}"));
        }
        if let Some(near) = nearest(text, LEAVING) {
            return Some(near.to_owned());
        }
    }
    let is_command = is_for_shell
        || COMMANDS.contains(&first)
        || vocabulary.explain(first).is_empty() && vocabulary.nearest(first).is_none() && !text.contains('<');
    let near = vocabulary
        .nearest(first)
        .filter(|_| first == text && !is_for_shell);
    // A fact of a node.
    let shown = (first == text).then(|| format!("on {node} < show {text} >"));
    let candidates = shown
        .into_iter()
        .chain(near.map(str::to_owned))
        .chain(manage_service(text, node))
        .chain(reorder(text))
        .chain(filter_rows(text, vocabulary))
        .chain(is_command.then(|| send(text, destination)).into_iter().flatten());
    let mut good = candidates.filter(checks);
    good.next()
}

/// `ssh node5` and `ssh node5 uptime`: what must check for it, and what is meant.
fn open_by_ssh(text: &str, node: &str) -> Vec<(String, String)> {
    let (login, command) = split_word(split_word(text).1);
    let host = login
        .rsplit('@')
        .next()
        .filter(|it| !it.is_empty())
        .unwrap_or(node);
    let words = shlex::split(command).unwrap_or_default();
    let command = if let [quoted] = &words[..] {
        quoted
    } else {
        command
    };
    match command.is_empty() {
        true => vec![(format!("on {host} < probe \"true\" >"), format!(":shell {host}"))],
        false => send_to_node(command, host)
            .into_iter()
            .map(|meant| (meant.clone(), meant))
            .collect(),
    }
}

/// `service X stop` and `systemctl stop X`, so that the guards of the service are asked.
fn manage_service(text: &str, node: &str) -> Option<String> {
    let words = Vec::from_iter(text.split([' ', ';']).filter(|it| !["", "sudo"].contains(it)));
    let (action, services) = match words[..] {
        // The loop of a plan or listing.
        [
            "for",
            name,
            "in",
            ref services @ ..,
            "do",
            "service",
            each,
            action,
            "done",
        ] if each.strip_prefix('$') == Some(name) => (action, services.join(" ")),
        _ => read_service_order(text).map(|(action, service)| (action, service.to_owned()))?,
    };
    Some(format!("on {node} < {action} {services} >"))
}

/// The action and the service of `restart X`, `service X restart` and `systemctl restart X`.
fn read_service_order(text: &str) -> Option<(&str, &str)> {
    let words = text.split_whitespace().skip_while(|word| *word == "sudo");
    let (action, service) = match words.collect::<Vec<&str>>()[..] {
        ["service", service, action] | ["systemctl", action, service] | [action, service] => {
            (action, service)
        }
        _ => return None,
    };
    let is_order = ["start", "stop", "restart", "status"].contains(&action);
    is_order.then(|| (action, service.strip_suffix(".service").unwrap_or(service)))
}

pub(super) fn is_service_command(text: &str) -> bool {
    text.trim_start().starts_with("service ") && read_service_order(text).is_some()
}

/// A statement about a service that lacks its nodes, or the `use` of its module. Without `named` nodes that all have
/// the service, it is for the hosts of the service's group.
pub(super) fn suggest_for_service(
    text: &str,
    named: Option<&Destination>,
    vocabulary: &Vocabulary,
    background: &Background,
) -> Option<String> {
    let (statement, module) = match read_service_order(text) {
        Some((action, service)) => {
            let (module, group) = vocabulary.home_of(service)?;
            let hosts = Destination::read(group, vocabulary.inventory())?;
            let hosts = match named {
                Some(named) if named.nodes.difference(&hosts.nodes).is_empty() => named,
                // Nobody means to stop a service everywhere without saying so.
                _ if action == "stop" => return None,
                _ => &hosts,
            };
            (format!("on {} < {action} {service} >", hosts.written), module)
        }
        None => {
            let mut words = text.split(|letter: char| letter.is_whitespace() || "<>;".contains(letter));
            (
                text.trim().to_owned(),
                words.find_map(|word| vocabulary.home_of(word))?.0,
            )
        }
    };
    let with_module = format!("use {module}; {statement}");
    [statement, with_module]
        .into_iter()
        .find(|it| background.accepts(it))
}

/// `on node3`, which lacks what is to be done there, `on node3 uptime`, and `restart X on node3`.
fn reorder(text: &str) -> Vec<String> {
    if let Some((nodes, command)) = text.strip_prefix("on ").and_then(|rest| rest.split_once('<')) {
        let command = command.trim().trim_end_matches('>').trim();
        let first = command.split_whitespace().next().unwrap_or_default();
        return match COMMANDS.contains(&first) {
            true => send_to_node(command, nodes.trim()),
            false => Vec::new(),
        };
    }
    if text.contains('<') {
        return Vec::new();
    }
    if let Some(rest) = text.strip_prefix("on ") {
        let mut meant = vec![format!("{text} < probe \"uptime\" >")];
        let (_, mut what) = split_word(rest);
        while let ("+" | "-" | "&", operand) = split_word(what) {
            what = split_word(operand).1;
        }
        if !what.is_empty() {
            let nodes = rest[..rest.len() - what.len()].trim();
            meant.push(format!("on {nodes} < {what} >"));
            meant.extend(send_to_node(what, nodes));
        }
        return meant;
    }
    match text.rsplit_once(" on ") {
        Some((what, nodes)) => {
            let mut meant = vec![format!("on {nodes} < {what} >")];
            meant.extend(send_to_node(what, nodes));
            meant
        }
        None => Vec::new(),
    }
}

/// `mds | grep unavail`: the column in which the word may stand.
fn filter_rows(text: &str, vocabulary: &Vocabulary) -> Vec<String> {
    let Some((table, filter)) = text.rsplit_once('|') else {
        return Vec::new();
    };
    let words: Vec<&str> = filter.split_whitespace().collect();
    let word = match words[..] {
        ["grep", .., word] => word.trim_matches(['"', '\'']),
        _ => return Vec::new(),
    };
    // A slash would end the expression.
    if word.is_empty() || word.contains('/') {
        return Vec::new();
    }
    let negated = if words.contains(&"-v") { "not " } else { "" };
    let table = table.trim();
    let mut columns = vocabulary.columns(table);
    // A word that is looked for is most often how something is.
    columns.sort_by_key(|column| !["status", "state"].contains(&column.as_str()));
    let filter = |column: &String| format!("{table} | where {negated}({column} matches /{word}/)");
    columns.iter().map(filter).collect()
}

/// A command for nodes that are named beside it.
fn send_to_node(text: &str, nodes: &str) -> Vec<String> {
    let destination = Destination {
        nodes: NodeSet::default(),
        written: nodes.to_owned(),
        folder: None,
        resolved: None,
        previous: None,
    };
    send(text, &destination)
}

/// A command as one that only looks, where that is certain. Any other is shown first, and asked for.
fn send(text: &str, destination: &Destination) -> Vec<String> {
    let command = without_following(text);
    let probe = only_looks(&command).then(|| destination.probe(&command));
    probe.into_iter().chain([destination.run(&command)]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::driver::{ConnectionOptions, LockOptions};
    use crate::project::Project;
    use crate::repl::session::{Session, SessionOptions};
    use crate::transport::Terminal;

    #[test]
    fn what_is_typed_in_another_shell_becomes_a_statement() {
        let options = SessionOptions {
            connection: ConnectionOptions::default(),
            terminal: Terminal::new(None),
            listener: None,
            output_folder: None,
            lock: LockOptions::default(),
        };
        let session = Session::open(Project::simulated(), options).expect("it is built in");
        let cases = [
            // what is typed, what is suggested
            ("ls", Some("on node2 < probe \"ls\" >")),
            (
                "df -h /var | tail -n 1",
                Some("on node2 < probe \"df -h /var | tail -n 1\" >"),
            ),
            // In a change, a pipe may hide a failure: the checker has more to say than that.
            ("ls | xargs rm", Some(r#"on node2 < run "ls | xargs rm" >"#)),
            (
                "tail -f /var/log/messages",
                Some("on node2 < probe \"tail /var/log/messages\" >"),
            ),
            (
                r#"ssh node3 "appctl 'a  b'""#,
                Some(r#"on node3 < run "appctl 'a  b'" >"#),
            ),
            ("rm /tmp/x", Some("on node2 < run \"rm /tmp/x\" >")),
            (
                "awk '{print $1}' /proc/loadavg",
                Some("on node2 < probe \"awk '{print \\$1}' /proc/loadavg\" >"),
            ),
            ("on node3", Some("on node3 < probe \"uptime\" >")),
            (
                "restart pstorage-mdsd on node3",
                Some("on node3 < restart pstorage-mdsd >"),
            ),
            ("uptime on mds_nodes", Some("on mds_nodes < probe \"uptime\" >")),
            (
                "mds | grep unavail",
                Some("mds | where (status matches /unavail/)"),
            ),
            (
                "mds | grep -v avail",
                Some("mds | where not (status matches /avail/)"),
            ),
            ("ssh node5", Some(":shell node5")),
            ("ssh root@node4 uptime", Some("on node4 < probe \"uptime\" >")),
            (
                "on mds_nodes - node3 uptime",
                Some("on mds_nodes - node3 < probe \"uptime\" >"),
            ),
            ("ssh nosuch", None),
            ("vim /etc/hosts", Some(":shell node2")),
            (
                "on node4 stop pstorage-csd",
                Some("on node4 < stop pstorage-csd >"),
            ),
            (
                "on all_nodes < tail /var/log/messages >",
                Some("on all_nodes < probe \"tail /var/log/messages\" >"),
            ),
            (
                "service pstorage-csd stop",
                Some("on node2 < stop pstorage-csd >"),
            ),
            (
                "systemctl restart pstorage-mdsd.service",
                Some("on node2 < restart pstorage-mdsd >"),
            ),
            ("chunk-server", Some("chunk-servers")),
            ("repositories", Some("on node2 < show repositories >")),
            // What may change something is asked for.
            ("frobnicate x", Some("on node2 < run \"frobnicate x\" >")),
            ("pstorage -c pcs1 rm-cs 1025", None),
            ("replace-cs-disk cs=1026", Some("run replace-cs-disk cs=1026")),
            ("exti", Some("exit")),
            ("resume", Some("!quorate resume")),
            ("quorate history", Some("!quorate history")),
            ("", None),
        ];
        let node = Destination::read("node2", session.inventory()).expect("it is a node");
        for (typed, wanted) in cases {
            let found = suggest_statement(typed, &node, &session.vocabulary(), session.background());
            assert_eq!(found.as_deref(), wanted, "{typed}");
        }
    }
}
