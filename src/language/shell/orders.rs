//! The parts of a command that only tell a service to stop, start, restart or reload. A rollback may repeat those.

use super::services::managed;
use super::{CommandText, operands, own_name, read_command};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OrderKind {
    Stop,
    Start,
    Reload,
    Restart,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    pub kind: OrderKind,
    /// Empty for an order to the service manager itself.
    pub units: Vec<String>,
    /// A command that makes those units read their files again.
    pub again: String,
}

/// The statements of a command in their order; `None` stands for one that does anything else.
pub fn read_orders(text: &str) -> Vec<Option<Order>> {
    let mut orders: Vec<_> = statements_of(text).map(read_statement).collect();
    if orders.iter().all(Option::is_none) {
        return vec![None];
    }
    // Such a line may also be the text of a file, or be meant for another host.
    let mut sent = Vec::new();
    for command in &read_command(&CommandText::given(text, 0)).commands {
        if command.host.is_none() && !command.manner.is_contained {
            command.each_way(|words| sent.extend(read_words(words)));
        }
    }
    for order in &mut orders {
        order.take_if(|it| !sent.contains(&(it.kind, it.units.clone())));
    }
    orders
}

/// The other statements of a command, if it has an order.
pub(super) fn without_orders(text: &str) -> Option<String> {
    let orders = read_orders(text);
    let others = statements_of(text)
        .zip(&orders)
        .filter(|(_, order)| order.is_none());
    let others: Vec<&str> = others.map(|(statement, _)| statement).collect();
    orders.iter().any(Option::is_some).then(|| others.join("\n"))
}

fn statements_of(text: &str) -> impl Iterator<Item = &str> {
    let statements = text.split(['\n', ';']).flat_map(|part| part.split("&&"));
    statements
        .map(str::trim)
        .filter(|statement| !statement.is_empty())
}

fn read_statement(text: &str) -> Option<Order> {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || " -_.@/:=".contains(it);
    if !text.chars().all(is_plain) {
        return None;
    }
    let words = Vec::from_iter(text.split_whitespace());
    let (kind, units) = read_words(words.strip_prefix(&["sudo"]).unwrap_or(&words))?;
    if kind == OrderKind::Start && !words.contains(&"start") {
        return None;
    }
    let again = words.iter().map(|it| if *it == "start" { "restart" } else { it });
    let again = Vec::from_iter(again).join(" ");
    Some(Order { kind, units, again })
}

fn read_words(words: &[&str]) -> Option<(OrderKind, Vec<String>)> {
    let (program, rest) = words.split_first()?;
    let (program, told) = (own_name(program), Vec::from_iter(operands(rest, "")));
    let (kind, units) = match (managed(words), program, &told[..]) {
        (Some(("stop", units)), ..) => (OrderKind::Stop, units),
        (Some(("start", units)), ..) => (OrderKind::Start, units),
        (Some((_, units)), ..) => (OrderKind::Restart, units),
        (_, "systemctl", ["reload" | "force-reload" | "daemon-reload", units @ ..]) => {
            (OrderKind::Reload, units.to_vec())
        }
        (_, "service", [unit, "reload" | "force-reload"]) => (OrderKind::Reload, vec![*unit]),
        (_, "pkill" | "killall", [unit]) if rest.contains(&"-HUP") => (OrderKind::Reload, vec![*unit]),
        (_, "nginx" | "apachectl" | "apache2ctl" | "postfix", ["reload" | "graceful"]) => {
            (OrderKind::Reload, vec![program])
        }
        _ => return None,
    };
    let units = units.iter().map(|it| it.trim_end_matches(".service").to_owned());
    Some((kind, units.collect()))
}

#[cfg(test)]
mod tests {
    use super::read_orders;

    #[test]
    fn only_orders_to_a_service_are_repeated() {
        let cases: [(&str, &[&str]); 9] = [
            ("sudo service app start", &["sudo service app restart"]),
            ("nginx -t && systemctl reload nginx", &["systemctl reload nginx"]),
            ("systemctl restart app && ./migrate", &["systemctl restart app"]),
            (
                "systemctl daemon-reload; systemctl restart app",
                &["systemctl daemon-reload", "systemctl restart app"],
            ),
            ("nginx -s reload", &["nginx -s reload"]),
            ("./appctl reload", &[]),
            ("systemctl enable --now app", &[]),
            ("ssh other 'true; systemctl restart app; true'", &[]),
            ("cat >job <<END\nsystemctl restart app\nEND", &[]),
        ];
        for (text, repeated) in cases {
            let orders = read_orders(text).into_iter().flatten();
            assert_eq!(Vec::from_iter(orders.map(|it| it.again)), repeated, "{text}");
        }
    }
}
