//! What Ansible's configuration says about hosts, logins and values.

use super::Typed;

/// The settings of `ansible.cfg` and of Ansible's environment variables.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AnsibleSettings {
    /// Values for the variables of a login that a host does not have, such as `ansible_user`.
    pub login: Vec<(&'static str, String)>,
    /// The settings that may matter to a login, and are not used.
    pub ignored: Vec<String>,
    /// `ansible_managed`
    pub managed: Option<Typed>,
    /// `hash_behaviour = merge`
    pub merges_tables: bool,
    /// `inject_facts_as_vars = false`
    pub hides_facts: bool,
    pub roles_path: Vec<String>,
    /// A setting that changes which files of a folder are inventories.
    pub filters_folders: Option<String>,
    /// A setting that puts `_` in place of the `-` in a group's name.
    pub renames_groups: Option<String>,
}

/// What a table is that Ansible would merge with another one.
pub(crate) const MERGED: &str = "a table that is set twice, and `hash_behaviour = merge` is not supported";
