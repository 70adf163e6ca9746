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

pub(crate) use absence::{
    Absence, AbsenceCommand, Absences, BACK, LEAVING, MissedRun, OUT, PAUSED, STAND_IN, Standing, UNKNOWN,
    WITHOUT, recorded_address,
};
pub(crate) use ansible_settings::{AnsibleSettings, MERGED};
pub(crate) use cluster::{ALL_NODES, OUTSIDE_LIMIT, WITHOUT_NODES};
pub use cluster::{Inventory, SshSettings};
pub(crate) use declared::{DeclaredService, HOST_MARK, read_declared_command};
pub use describe::write_inventory;
pub(crate) use describe::{describe_inventory, describe_without_secrets, write_kept_inventory};
pub(crate) use error::InventoryError;
pub(crate) use installation::{
    GivenSetting, Installation, MEMBER_NAME, NodeSecret, SecretSource, SettingValue, secret_variable,
};
pub(crate) use lock::{LOCK_GROUP, LockSettings};
pub(crate) use logins::{become_password, ignored_for_login};
pub(crate) use misplaced::misplaced_systems;
pub use node::{Node, NodeName};
pub(crate) use node::{forget_node, name_node};
pub use nodeset::NodeSet;
pub(crate) use parts::describe_parts;
pub use read::read_inventory;
pub(crate) use read::{
    Found, Role, Surroundings, VariableFile, decrypt, read_inventory_at, read_role, read_variable_file,
};
pub(crate) use secrets::{InventorySecrets, LOST_SECRET, MASK, form_of, is_learned, old_name};
pub(crate) use typed::{Typed, Unread, has_jinja};
pub(crate) use typed_view::TypedView;
pub(crate) use variables::{keep_variables_shared, plain_name, written_name};
pub(crate) use vault::{VAULT_MARK, Vault};
pub(crate) use wildcard::{Wildcard, matches_glob, matches_pattern, patterns_overlap, read_glob};
pub(crate) use written::{Names, ReadSet};
