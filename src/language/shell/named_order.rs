//! An order to a service in the words that a host keeps for `quorate roll-back`: names, and no command.

use std::fmt;

use super::orders::{Order, OrderKind, others_only_look, read_orders};
use super::own_name;

/// Options that change nothing about what a service does.
const NEEDLESS: [&str; 6] = [
    "-q",
    "--quiet",
    "--now",
    "--no-ask-password",
    "--no-block",
    "--no-pager",
];

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct NamedOrder {
    pub is_reload: bool,
    /// The program that takes it, or `quorate` for the statement `restart`.
    pub manager: String,
    pub as_root: bool,
    /// Empty for `systemctl daemon-reload`.
    pub units: Vec<String>,
}

impl NamedOrder {
    pub const STATEMENT: &str = "quorate";

    /// `None` if the names would not say all, as for `docker compose -f FILE restart`. A stop counts as a restart.
    pub fn of(order: &Order, as_root: bool) -> Option<NamedOrder> {
        let named = NamedOrder {
            is_reload: order.kind == OrderKind::Reload,
            manager: own_name(order.words.first()?).to_owned(),
            as_root: as_root || order.has_sudo,
            units: order.units.clone(),
        };
        let words = order.words.iter();
        let needed = words.filter(|word| !NEEDLESS.contains(&word.as_str()));
        let says_all = named.command()?.split(' ').count() == needed.count();
        (says_all && named.units.iter().all(|unit| is_plain(unit))).then_some(named)
    }

    /// Reads what `Display` writes.
    pub fn read(text: &str) -> Option<NamedOrder> {
        let words: Vec<&str> = text.split(' ').collect();
        let [kind @ ("reload" | "restart"), manager, account, units @ ..] = &words[..] else {
            return None;
        };
        let named = NamedOrder {
            is_reload: *kind == "reload",
            manager: (*manager).to_owned(),
            as_root: *account == "root",
            units: units.iter().map(|unit| (*unit).to_owned()).collect(),
        };
        let is_known = named.manager == Self::STATEMENT || named.command().is_some();
        (is_known && units.iter().all(|unit| is_plain(unit))).then_some(named)
    }

    pub fn action(&self) -> &'static str {
        if self.is_reload { "reload" } else { "restart" }
    }

    /// `None` for a statement.
    pub fn command(&self) -> Option<String> {
        let manager = self.manager.as_str();
        let action = self.action();
        let units = self.units.join(" ");
        Some(match manager {
            "systemctl" if units.is_empty() && self.is_reload => "systemctl daemon-reload".to_owned(),
            _ if units.is_empty() => return None,
            "systemctl" | "initctl" | "supervisorctl" | "sv" | "monit" | "docker" | "podman" | "nerdctl" => {
                format!("{manager} {action} {units}")
            }
            "service" | "rc-service" | "invoke-rc.d" => format!("{manager} {units} {action}"),
            "pkill" | "killall" => format!("{manager} -HUP {units}"),
            "nginx" => "nginx -s reload".to_owned(),
            "apachectl" | "apache2ctl" => format!("{manager} graceful"),
            "postfix" => "postfix reload".to_owned(),
            _ => return None,
        })
    }
}

impl fmt::Display for NamedOrder {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let account = if self.as_root { "root" } else { "login" };
        write!(out, "{} {} {account}", self.action(), self.manager)?;
        self.units.iter().try_for_each(|unit| write!(out, " {unit}"))
    }
}

fn is_plain(unit: &str) -> bool {
    let mut letters = unit.chars();
    unit.starts_with(|first: char| first.is_ascii_alphanumeric())
        && letters.all(|letter| letter.is_ascii_alphanumeric() || "-_.@:/".contains(letter))
}

/// Whether a command may have an effect that `quorate roll-back` neither takes back nor repeats.
pub fn outlasts_rollback(command: &str) -> bool {
    let is_unnamed = |order: Order| NamedOrder::of(&order, false).is_none();
    !others_only_look(command) || read_orders(command).into_iter().flatten().any(is_unnamed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_order_is_rebuilt_from_its_names_or_stays() {
        let cases = [
            ("systemctl daemon-reload", Some("systemctl daemon-reload")),
            (
                "sudo /bin/systemctl restart a.service b",
                Some("systemctl restart a b"),
            ),
            ("systemctl stop app", Some("systemctl restart app")),
            ("test -d /srv && nginx -s reload", Some("nginx -s reload")),
            ("service app reload", Some("service app reload")),
            ("docker restart web", Some("docker restart web")),
            (
                "LC_ALL=C sudo -n timeout 9 systemctl restart 'app' 2>&1 || exit 1",
                Some("systemctl restart app"),
            ),
            (
                "sudo sh -c 'test -d /srv && systemctl reload app'",
                Some("systemctl reload app"),
            ),
            ("docker compose restart web", None),
            ("sudo -u app docker restart web", None),
            ("DOCKER_HOST=ssh://other docker restart web", None),
            ("systemctl restart 'php*'", None),
            ("systemctl --user restart app", None),
            ("./migrate", None),
        ];
        for (command, expected) in cases {
            let order = read_orders(command).into_iter().flatten().next();
            let named = order.and_then(|order| NamedOrder::of(&order, false));
            let read = named.and_then(|named| NamedOrder::read(&named.to_string()));
            assert_eq!(
                read.and_then(|read| read.command()).as_deref(),
                expected,
                "{command}"
            );
            assert_eq!(outlasts_rollback(command), expected.is_none(), "{command}");
        }
    }

    #[test]
    fn a_record_cannot_name_a_command() {
        for text in [
            "restart rm root x",
            "restart systemctl root a;b",
            "restart systemctl root -Hhost",
        ] {
            assert_eq!(NamedOrder::read(text), None, "{text}");
        }
    }
}
