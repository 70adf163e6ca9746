//! How the systems of a cluster are installed: their settings, and where commands need sudo.

use std::collections::BTreeMap;
use std::fmt::{self, Write};
use std::time::Duration;

use super::wildcard::matches_pattern;
use super::{DeclaredService, NodeName, NodeSet};

/// The setting of every system that gives a node another name.
pub(crate) const MEMBER_NAME: &str = "member-name";

/// What an inventory says about its installation.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Installation {
    /// The settings of each system, by the name of its module.
    pub systems: BTreeMap<String, BTreeMap<String, GivenSetting>>,
    /// `[services]`
    pub services: Vec<DeclaredService>,
    /// The nodes on which all commands run as root.
    pub root: NodeSet,
    /// The nodes with `ansible_become`: only the commands of standard modules run as root there.
    pub root_for_modules: NodeSet,
    /// Whether `--become` was given.
    pub has_become_flag: bool,
    /// Whether modules are loaded because of the names of groups.
    pub has_suggested_systems: bool,
    /// `--override hidden_status`: as in a shell, a pipeline has the status of its last part.
    pub has_unchecked_commands: bool,
    /// Patterns for what the comparison of a host leaves out. Like `reboot_limit`, they may change before a resume.
    pub ignored: Vec<String>,
    pub reboot_limit: Option<Duration>,
}

/// The values of one setting.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct GivenSetting {
    pub common: Option<SettingValue>,
    pub by_node: BTreeMap<NodeName, SettingValue>,
    /// `FILE:LINE` of its first value.
    pub place: String,
}

/// A value as written; the module knows its type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SettingValue {
    Text(String),
    List(Vec<String>),
    Secret(SecretSource),
}

/// Where a secret is read. Only its first line counts.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum SecretSource {
    Command(String),
    Environment(String),
    File(String),
    NodeFile(String),
}

/// A secret setting on one node.
pub struct NodeSecret<'a> {
    pub system: &'a str,
    pub setting: &'a str,
    pub source: &'a SecretSource,
}

/// The shell variable by which commands refer to a secret setting.
pub(crate) fn secret_variable(system: &str, setting: &str) -> String {
    format!("secret_{system}__{setting}").replace(|letter: char| !letter.is_ascii_alphanumeric(), "_")
}

impl NodeSecret<'_> {
    pub fn variable(&self) -> String {
        secret_variable(self.system, self.setting)
    }
}

impl GivenSetting {
    pub fn on(&self, node: Option<&NodeName>) -> Option<&SettingValue> {
        node.and_then(|node| self.by_node.get(node))
            .or(self.common.as_ref())
    }
}

impl fmt::Display for SettingValue {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            SettingValue::Text(text) => out.write_str(text),
            SettingValue::List(items) => out.write_str(&items.join(" ")),
            SettingValue::Secret(_) => out.write_str("***"),
        }
    }
}

impl Installation {
    /// Whether the comparison of a host leaves out a unit, port, mount or address.
    pub fn ignores(&self, name: &str) -> bool {
        let bare = |name: &str| name.trim_end_matches(".service").to_owned();
        self.ignored
            .iter()
            .any(|pattern| matches_pattern(&bare(pattern), &bare(name)))
    }

    /// How long a reboot may take without `limit=`.
    pub fn reboot_limit(&self) -> Duration {
        self.reboot_limit.unwrap_or(Duration::from_secs(15 * 60))
    }

    pub fn has_secrets(&self) -> bool {
        let settings = self.systems.values().flat_map(BTreeMap::values);
        let mut values = settings.flat_map(|it| it.common.iter().chain(it.by_node.values()));
        values.any(|it| matches!(it, SettingValue::Secret(_)))
    }

    pub fn uses_root(&self) -> bool {
        !self.root.is_empty() || !self.root_for_modules.is_empty()
    }

    /// The secret settings of a node.
    pub fn secrets<'a>(&'a self, node: &'a NodeName) -> impl Iterator<Item = NodeSecret<'a>> {
        self.systems.iter().flat_map(move |(system, settings)| {
            settings
                .iter()
                .filter_map(move |(setting, given)| match given.on(Some(node))? {
                    SettingValue::Secret(source) => Some(NodeSecret {
                        system,
                        setting,
                        source,
                    }),
                    _ => None,
                })
        })
    }

    /// Its lines in the description of an inventory. A resume compares them with those of its journal.
    pub fn describe(&self) -> String {
        let mut text = String::new();
        if !self.root.is_empty() {
            let _ = writeln!(text, "become {}", self.root);
        }
        for (system, settings) in &self.systems {
            let _ = writeln!(text, "settings of {system}");
            for (name, given) in settings {
                if let Some(value) = &given.common {
                    let _ = writeln!(text, "  {name} = {value}");
                }
                for (node, value) in &given.by_node {
                    let _ = writeln!(text, "  {name} on {node} = {value}");
                }
            }
        }
        for service in &self.services {
            let _ = writeln!(text, "{service}");
        }
        text
    }
}
