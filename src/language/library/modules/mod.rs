//! The modules, runbooks and example clusters that come with quorate, and the module of a declared service.

mod contents;
mod declared;
mod rollback;
mod shipped;
mod stdlib;

pub use contents::ModuleEntry;
pub use contents::list_module;
pub(crate) use declared::write_not_failed;
pub use declared::{declared_heading, write_declared_module, write_with_host};
pub use rollback::{RollbackBlock, RollbackRestart, RollbackRunbook};
pub use shipped::{CLUSTERS, MODULES, RUNBOOKS, Shipped};
pub use stdlib::is_private_name;
pub(crate) use stdlib::modules_declaring;
pub use stdlib::{stdlib, stdlib_names};
