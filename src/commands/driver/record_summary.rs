//! The part of a host's record of a run that says how to take the run back.

use crate::shell::NamedOrder;

const ROOT: &str = "0";

/// What one account can see of a run on a host.
#[derive(Debug, Default)]
pub(crate) struct RecordSummary {
    pub is_root: bool,
    pub has_paths: bool,
    pub has_commands: bool,
    /// The users as whom root has changed paths.
    pub accounts: Vec<String>,
    pub orders: Vec<NamedOrder>,
    pub has_packages: bool,
    /// Only root can see which runs have left package lists on the host.
    pub may_have_packages: bool,
    pub has_record_of_root: bool,
    /// The ids of other users that have a record.
    pub other_users: Vec<String>,
}

impl RecordSummary {
    /// `None` if the answer is cut short, or has an order that this version does not know.
    pub fn read(output: &str) -> Option<RecordSummary> {
        let mut summary = RecordSummary::default();
        let is_name = |name: &str| {
            name.chars()
                .all(|letter| letter.is_ascii_alphanumeric() || "._-".contains(letter))
        };
        for line in output.lines() {
            match line.split_once(' ').unwrap_or((line, "")) {
                ("paths", _) => summary.has_paths = true,
                ("commands", _) => summary.has_commands = true,
                ("account", name) if is_name(name) => summary.accounts.push(name.to_owned()),
                ("order", order) => summary.orders.push(NamedOrder::read(order)?),
                ("packages", _) => summary.has_packages = true,
                ("unread-packages", _) => summary.may_have_packages = true,
                ("other", ROOT) => summary.has_record_of_root = true,
                ("other", user) => summary.other_users.push(user.to_owned()),
                ("user", user) => {
                    summary.is_root = user == ROOT;
                    return Some(summary);
                }
                _ => {}
            }
        }
        None
    }
}
