//! The parts of a command that only tell a service to stop, start, restart or reload. A rollback may repeat those.

use super::acting::is_harmless;
use super::looking::call_looks;
use super::repetition::Repetition;
use super::services::managed;
use super::{CommandText, Reading, Simple, is_mark, only_looks, operands, own_name, read_command};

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
    /// Whether the command itself calls `sudo`.
    pub has_sudo: bool,
    /// The program and its arguments. Empty if it needs more than those, such as another account.
    pub words: Vec<String>,
}

/// What one command of a text is to a rollback.
enum Part {
    Order(Order),
    /// An order that can run again only with the text around it.
    Bound(Order),
    Look,
    Other,
}

/// The commands of a text in their order; `None` stands for one that does anything else.
pub fn read_orders(text: &str) -> Vec<Option<Order>> {
    let parts = read_parts(text);
    if !parts.iter().any(|part| matches!(part, Part::Order(_))) {
        return vec![None];
    }
    let orders = parts.into_iter().map(|part| match part {
        Part::Order(order) => Some(order),
        Part::Bound(_) | Part::Look | Part::Other => None,
    });
    orders.collect()
}

/// Whether a command is known only to look, apart from its orders to services: `nginx -t && systemctl reload nginx`.
pub fn others_only_look(text: &str) -> bool {
    let parts = read_parts(text);
    if !parts.iter().any(|part| matches!(part, Part::Order(_))) {
        return only_looks(text);
    }
    parts
        .iter()
        .all(|part| matches!(part, Part::Order(_) | Part::Look))
}

fn read_parts(text: &str) -> Vec<Part> {
    let reading = read_command(&CommandText::given(text, 0));
    let orders: Vec<Vec<Part>> = reading
        .commands
        .iter()
        .map(|command| orders_of(&reading, command))
        .collect();
    if orders.iter().all(Vec::is_empty) {
        return Vec::new();
    }
    let carries_order = find_carriers(&reading, &orders);
    let has_choice = chooses_between_units(&reading, &orders);
    let has_optional = has_optional_order(&reading, &orders);
    let mut parts = Vec::new();
    for (index, own) in orders.into_iter().enumerate() {
        let command = &reading.commands[index];
        if own.is_empty() && !carries_order[index] {
            parts.push(if looks(command) { Part::Look } else { Part::Other });
        }
        if command.writes.iter().flatten().any(|file| !is_harmless(file)) {
            parts.push(Part::Other);
        }
        parts.extend(own.into_iter().map(|part| match part {
            Part::Order(order) if has_choice && command.manner.is_alternative => Part::Bound(order),
            part => part,
        }));
    }
    let has_bound = parts.iter().any(|part| matches!(part, Part::Bound(_)));
    let whole = repeat_as_a_whole(text, &parts).filter(|_| has_bound || has_optional);
    whole.map_or(parts, |order| vec![Part::Order(order)])
}

/// A loop gives one command several orders.
fn orders_of(reading: &Reading, command: &Simple) -> Vec<Part> {
    let mut parts = Vec::new();
    if command.host.is_none() && !command.manner.is_contained {
        command.each_way(|words| parts.extend(read_order(reading, command, words)));
    }
    parts
}

fn read_order(reading: &Reading, command: &Simple, words: &[&str]) -> Option<Part> {
    let (kind, mut units) = read_words(words)?;
    let is_passed_over = match kind {
        OrderKind::Start => !words.contains(&"start"),
        // In `./check || systemctl stop app`, the service normally keeps running.
        OrderKind::Stop => command.manner.is_alternative && command.manner.is_conditional,
        OrderKind::Reload | OrderKind::Restart => false,
    };
    if is_passed_over {
        return None;
    }
    units.retain(|unit| !unit.contains(is_mark));
    let mut order = Order {
        kind,
        units,
        again: String::new(),
        has_sudo: false,
        words: Vec::new(),
    };
    let words: Vec<&str> = words
        .iter()
        .map(|word| if *word == "start" { "restart" } else { word })
        .collect();
    let Some(repetition) = Repetition::of(reading, command, &words) else {
        return Some(Part::Bound(order));
    };
    order.again = repetition.text;
    order.has_sudo = repetition.has_sudo;
    if repetition.is_plain {
        order.words = words.into_iter().map(str::to_owned).collect();
    }
    Some(Part::Order(order))
}

/// For each command, whether an order stands behind it.
fn find_carriers(reading: &Reading, orders: &[Vec<Part>]) -> Vec<bool> {
    let mut carries_order = vec![false; orders.len()];
    for (index, command) in reading.commands.iter().enumerate().rev() {
        if let Some(carrier) = command.carrier {
            carries_order[carrier] |= carries_order[index] || !orders[index].is_empty();
        }
    }
    carries_order
}

/// In `systemctl restart apache2 || systemctl restart httpd`, one of the two would fail alone.
fn chooses_between_units(reading: &Reading, orders: &[Vec<Part>]) -> bool {
    let mut choices = Vec::new();
    for (command, parts) in reading.commands.iter().zip(orders) {
        if let Some(Part::Order(order) | Part::Bound(order)) = parts.first()
            && command.manner.is_alternative
            && !order.units.is_empty()
        {
            choices.push(&order.units);
        }
    }
    choices.iter().any(|units| *units != choices[0])
}

/// Alone, the order of `systemctl restart worker || true` would fail on a host without that unit.
fn has_optional_order(reading: &Reading, orders: &[Vec<Part>]) -> bool {
    let mut commands = reading.commands.iter().zip(orders);
    commands.any(|(command, parts)| {
        parts.len() == 1 && (command.manner.is_conditional || command.manner.is_alternative)
    })
}

fn looks(command: &Simple) -> bool {
    let mut looks = true;
    command.each_way(|words| looks &= matches!(words, [] | ["exit" | "set", ..]) || call_looks(words));
    looks
}

/// The whole text as one order, if it has nothing that must not run twice.
fn repeat_as_a_whole(text: &str, parts: &[Part]) -> Option<Order> {
    let mut whole = Order {
        kind: OrderKind::Reload,
        units: Vec::new(),
        again: text.to_owned(),
        has_sudo: false,
        words: Vec::new(),
    };
    for part in parts {
        match part {
            Part::Order(order) | Part::Bound(order) if order.kind >= OrderKind::Reload => {
                whole.kind = whole.kind.max(order.kind);
                whole.units.extend(order.units.iter().cloned());
            }
            Part::Look => {}
            _ => return None,
        }
    }
    // A later `roll-back` has only names, and one order keeps its own.
    let mut orders = parts.iter().filter(|part| !matches!(part, Part::Look));
    if let (Some(Part::Order(only)), None) = (orders.next(), orders.next()) {
        whole.words.clone_from(&only.words);
        whole.has_sudo = only.has_sudo;
    }
    Some(whole)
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

    fn repetitions(text: &str) -> Vec<String> {
        let orders = read_orders(text).into_iter().flatten();
        orders.map(|order| order.again).collect()
    }

    #[test]
    fn a_restart_is_found_however_it_is_spelled() {
        for text in [
            "systemctl restart 'app'",
            "\"systemctl\" re'start' \"app\"",
            "systemctl restart app 2>&1",
            "systemctl restart app >/dev/null 2>&1 </dev/null",
            "systemctl restart app >>/var/log/deploy",
            "systemctl restart app # why",
            "systemctl \\\n  restart app",
            "systemctl restart app | tee /tmp/log",
            "systemctl restart app &",
            "{ systemctl restart app; }",
            "(cd /srv/new && systemctl restart app)",
            "if ./has-changed; then systemctl restart app; fi",
            "unit=app; systemctl restart \"$unit\"",
            "echo 'a; b' && systemctl restart app && ./migrate",
        ] {
            assert_eq!(repetitions(text), ["systemctl restart app"], "{text}");
        }
    }

    #[test]
    fn an_order_is_repeated_in_its_surroundings() {
        for text in [
            "nginx -s reload",
            "sudo -n systemctl restart app",
            "sudo -u app XDG_RUNTIME_DIR=/run/user/7 systemctl --user restart app",
            "XDG_RUNTIME_DIR=/run/user/7 timeout 30 systemctl --user restart app",
            "systemctl restart 'php*-fpm'",
            "cd /srv/app && docker compose restart",
            // These only work as a whole.
            "cd app && docker compose restart",
            "systemctl restart worker || true",
            "if systemctl is-active -q worker; then systemctl restart worker; fi",
            "systemctl restart \"app@$(hostname -s)\"",
            "systemctl restart apache2 || systemctl restart httpd",
            "echo app | xargs systemctl restart",
        ] {
            assert_eq!(repetitions(text), [text]);
        }
    }

    #[test]
    fn only_orders_to_a_service_are_repeated() {
        let cases: [(&str, &[&str]); 13] = [
            ("sudo service app start", &["sudo service app restart"]),
            ("nginx -t && systemctl reload nginx", &["systemctl reload nginx"]),
            (
                "systemctl daemon-reload; systemctl restart app",
                &["systemctl daemon-reload", "systemctl restart app"],
            ),
            (
                "for unit in a b; do sudo systemctl restart $unit; done",
                &["sudo systemctl restart a", "sudo systemctl restart b"],
            ),
            (
                "sudo sh -c './migrate && systemctl restart app'",
                &["sudo sh -c 'systemctl restart app'"],
            ),
            ("./migrate && systemctl restart $(cat units)", &[]),
            ("./check || systemctl stop app", &[]),
            ("./appctl reload", &[]),
            ("systemctl enable --now app", &[]),
            ("echo systemctl restart app", &[]),
            ("docker exec box systemctl restart app", &[]),
            ("ssh other 'true; systemctl restart app; true'", &[]),
            ("cat >job <<END\nsystemctl restart app\nEND", &[]),
        ];
        for (text, repeated) in cases {
            assert_eq!(repetitions(text), repeated, "{text}");
        }
    }
}
