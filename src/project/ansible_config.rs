//! The settings of `ansible.cfg` that say where the hosts are, and how to log in.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use configparser::ini::Ini;

use super::ProjectError;
use super::read::read_text;
use crate::inventory::{Inventory, Login, use_ansible_defaults};
use crate::transport::in_home;

/// Settings that may be why a login fails. `host_key_checking` stays among them: host keys are always checked.
const IGNORED: [(&str, &[&str]); 2] = [
    (
        "ssh_connection",
        &["ssh_args", "ssh_common_args", "ssh_extra_args", "ssh_executable"],
    ),
    (
        "defaults",
        &[
            "host_key_checking",
            "ask_pass",
            "connection_password_file",
            "become_password_file",
        ],
    ),
];

pub(super) struct AnsibleConfig {
    file: PathBuf,
    settings: Ini,
}

impl AnsibleConfig {
    /// That of `$ANSIBLE_CONFIG`, or of the working folder. As Ansible does, it distrusts a folder that anybody can write.
    pub fn find() -> Result<Option<AnsibleConfig>, ProjectError> {
        let is_safe = std::fs::metadata(".").is_ok_and(|it| it.permissions().mode() & 0o002 == 0);
        let named = std::env::var_os("ANSIBLE_CONFIG").map(PathBuf::from);
        let mut files = named.into_iter().chain(is_safe.then(|| "ansible.cfg".into()));
        let Some(file) = files.find(|it| it.is_file()) else {
            return Ok(None);
        };
        let (name, text) = read_text(&file)?;
        let mut settings = Ini::new();
        settings.set_inline_comment_symbols(Some(&[';']));
        let read = settings.read(text);
        read.map_err(|why| ProjectError::Given(format!("{name} cannot be read: {why}")))?;
        Ok(Some(AnsibleConfig { file, settings }))
    }

    fn get(&self, key: &str) -> Option<String> {
        let value = self.settings.get("defaults", key)?;
        Some(value.trim_matches(['"', '\'']).to_owned()).filter(|it| !it.is_empty())
    }

    /// A path is relative to the file.
    fn path(&self, key: &str) -> Option<PathBuf> {
        let folder = self.file.parent().unwrap_or(Path::new(""));
        Some(folder.join(in_home(Path::new(&self.get(key)?))))
    }

    pub fn inventory(&self) -> Result<Option<PathBuf>, ProjectError> {
        match self.get("inventory").filter(|it| it.contains(',')) {
            Some(several) => Err(self.refuse(&format!(
                "names several inventories, {several}; choose one with -i"
            ))),
            None => Ok(self.path("inventory")),
        }
    }

    /// Gives the hosts of an Ansible inventory what their own variables leave open.
    pub fn apply_to(&self, inventory: &mut Inventory) -> Result<(), ProjectError> {
        let port = self.get("remote_port").map(|it| it.parse()).transpose();
        let defaults = Login {
            port: port.map_err(|_| self.refuse("has a `remote_port` that is not a port"))?,
            user: self.get("remote_user"),
            identity: self.path("private_key_file").map(|it| it.display().to_string()),
            ..Login::default()
        };
        let keys = IGNORED
            .iter()
            .flat_map(|(section, keys)| keys.iter().map(move |key| (section, key)));
        let ignored = keys.filter(|(section, key)| self.settings.get(section, key).is_some());
        let ignored = ignored.map(|(_, key)| format!("`{key}` of {}", self.file.display()));
        use_ansible_defaults(inventory, &defaults, ignored.collect());
        Ok(())
    }

    fn refuse(&self, what: &str) -> ProjectError {
        ProjectError::Given(format!("{} {what}", self.file.display()))
    }
}
