//! A firewall that a runbook turns on without opening the ports of the members. Connections that exist survive it, so
//! no guard notices until the next restart.

use super::error::CommandWarning;
use super::{FlowContext, SafetyAnalysis, State};
use crate::check::settings::risk::Call;
use crate::diagnostic::Span;
use crate::lazy_regex::LazyRegex;

/// Rules without a port number that certainly admit no member.
static UNRELATED: LazyRegex = LazyRegex::new(r#"(?i)ssh|http|icmp|established|outgoing|(^| )"?lo"?( |$)"#);

impl SafetyAnalysis<'_, '_> {
    pub(super) fn check_firewall(&mut self, calls: &[Call], at: Span, state: &State, flow: &FlowContext) {
        if !calls.iter().any(denies_by_default) {
            return;
        }
        let all = self.learned.program_calls.values().flatten();
        let rules: Vec<&str> = all.filter(|it| allows(it)).map(|it| it.1.as_str()).collect();
        let mut services = self.declared.services.entries.iter().enumerate();
        let blocked = services.find_map(|(index, entry)| {
            self.here(index, state, flow).filter(|it| !it.is_empty())?;
            let unit = self.declared.settings.unit(&entry.module, &entry.name)?;
            let mut ports = unit.ports.iter();
            let port = ports.find(|port| !rules.iter().any(|rule| may_admit(rule, **port)))?;
            Some((entry.name.clone(), *port))
        });
        // Without any rule in the runbook, the rules are already on the hosts.
        if let Some((service, port)) = blocked.filter(|_| !rules.is_empty() && self.reported.insert(at)) {
            self.findings
                .push_overridable(CommandWarning::BlockedPort { service, port, at });
        }
    }
}

fn denies_by_default((program, arguments): &Call) -> bool {
    let has = |text: &str| arguments.contains(text);
    match program.as_str() {
        "ufw" => has("enable"),
        "iptables" | "ip6tables" => {
            has("-P INPUT DROP") || has("-A INPUT -j DROP") || has("-A INPUT -j REJECT")
        }
        "nft" => has("policy drop"),
        "systemctl" => has("firewalld") && (has("--now") && has("enable") || arguments.starts_with("start")),
        _ => false,
    }
}

fn allows((program, arguments): &Call) -> bool {
    match program.as_str() {
        "ufw" => arguments.contains("allow") || arguments.starts_with("limit"),
        "iptables" | "ip6tables" | "nft" => arguments.to_lowercase().contains("accept"),
        "firewall-cmd" | "firewall-offline-cmd" => arguments.contains("--add-"),
        _ => false,
    }
}

/// A rule without a port number may admit a whole network, or a port that only the run knows.
fn may_admit(rule: &str, port: u16) -> bool {
    let words = rule
        .split([' ', ',', '=', '{', '}', '"'])
        .filter(|it| !it.contains('.'));
    let ranges: Vec<(u16, u16)> = words
        .filter_map(|word| {
            let range = word.split('/').next()?;
            let (first, last) = range.split_once([':', '-']).unwrap_or((range, range));
            Some((first.parse().ok()?, last.parse().ok()?))
        })
        .collect();
    match ranges.is_empty() {
        true => !UNRELATED.is_match(rule),
        false => ranges
            .iter()
            .any(|(first, last)| (*first..=*last).contains(&port)),
    }
}
