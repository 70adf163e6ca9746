//! The inventory: nodes, groups and node sets, and the formats that they are read from.

mod absence;
mod ansible_settings;
mod cluster;
mod declared;
mod describe;
mod error;
mod fold;
mod installation;
mod lock;
mod logins;
mod misplaced;
mod node;
mod nodeset;
mod parts;
mod range;
mod read;
mod secrets;
mod typed;
mod typed_view;
mod variables;
mod vault;
mod wildcard;
mod written;

pub use absence::{
    Absence, AbsenceCommand, Absences, BACK, FinishedOnce, LEAVING, MissedRun, OUT, PAUSED, STAND_IN,
    Standing, UNKNOWN, WITHOUT, recorded_address,
};
pub use ansible_settings::AnsibleSettings;
pub(crate) use ansible_settings::MERGED;
pub use cluster::ALL_NODES;
pub use cluster::{Inventory, SshSettings};
pub(crate) use cluster::{OUTSIDE_LIMIT, WITHOUT_NODES};
pub use declared::{DeclaredService, HOST_MARK, HOST_MARKS, read_declared_command};
pub use describe::write_inventory;
pub use describe::{describe_inventory, describe_without_secrets, write_kept_inventory};
pub use error::InventoryError;
pub(crate) use installation::{GivenSetting, MEMBER_NAME, SettingValue, secret_variable};
pub use installation::{Installation, NodeSecret, SecretSource};
pub(crate) use lock::LOCK_GROUP;
pub use lock::LockSettings;
pub use logins::{become_password, ignored_for_login};
pub use misplaced::misplaced_systems;
pub use node::{Node, NodeName};
pub use node::{forget_node, name_node};
pub use nodeset::NodeSet;
pub use parts::describe_parts;
pub use read::read_inventory;
pub use read::{
    Found, Role, Surroundings, VariableFile, decrypt, read_inventory_at, read_role, read_variable_file,
};
pub use secrets::{InventorySecrets, LOST_SECRET, MASK, form_of, is_learned, old_name};
pub(crate) use typed::has_jinja;
pub use typed::{Typed, Unread};
pub(crate) use typed_view::TypedView;
pub use variables::keep_variables_shared;
pub(crate) use variables::{plain_name, written_name};
pub(crate) use vault::VAULT_MARK;
pub use vault::Vault;
pub(crate) use wildcard::{Wildcard, patterns_overlap, read_glob};
pub use wildcard::{matches_glob, matches_pattern};
pub(crate) use written::{Names, ReadSet};
