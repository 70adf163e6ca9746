//! The control group of a process, which names its unit or its login.

use super::HostState;

/// Empty if the login may not see it.
#[derive(Debug, Clone)]
pub(super) struct ControlGroup(pub String);

impl ControlGroup {
    /// The id of the user whose service manager has started the process.
    pub fn manager(&self) -> Option<&str> {
        let mut parts = self.0.split('/');
        parts.find_map(|it| it.strip_prefix("user@")?.strip_suffix(".service"))
    }

    pub fn unit(&self, host: &HostState) -> Option<String> {
        let mut units = self
            .0
            .split('/')
            .filter(|it| it.ends_with(".service") || it.ends_with(".socket"));
        match self.manager() {
            Some(id) => Some(format!("{}/{}", host.lingering.get(id)?, units.nth(1)?)),
            None => units.next().map(str::to_owned),
        }
    }

    pub fn is_of_user(&self) -> bool {
        self.0.contains("/user.slice/")
    }

    pub fn is_of_login(&self) -> bool {
        self.is_of_user() && self.0.contains("/session-")
    }

    /// `systemd-run` makes up such names.
    pub fn is_nameless(&self) -> bool {
        self.0.contains("/run-")
    }
}
