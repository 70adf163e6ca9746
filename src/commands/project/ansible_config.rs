//! Ansible's own configuration: `ansible.cfg`, and the environment variables that win over it.
//!
//! A setting that changes hosts, logins or values is obeyed or refused. The names are those of `ansible-config list`.

use std::fs::File;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use configparser::ini::Ini;

use super::ProjectError;
use super::read::read_text;
use crate::inventory::{AnsibleSettings, Typed};
use crate::transport::in_home;

const FILE_NAME: &str = "ansible.cfg";
const DEFAULT_ROLES: &str = "~/.ansible/roles:/usr/share/ansible/roles:/etc/ansible/roles";

/// Its section, its key, and its environment variable without `ANSIBLE_`.
#[derive(Clone, Copy)]
struct Setting(&'static str, &'static str, &'static str);

const INVENTORY: Setting = Setting("defaults", "inventory", "INVENTORY");
const PRIVATE_KEY: Setting = Setting("defaults", "private_key_file", "PRIVATE_KEY_FILE");

/// The settings that are the default of a host's variable.
const LOGIN: [(Setting, &str); 6] = [
    (Setting("defaults", "remote_port", "REMOTE_PORT"), "ansible_port"),
    (Setting("defaults", "remote_user", "REMOTE_USER"), "ansible_user"),
    (
        Setting("defaults", "transport", "TRANSPORT"),
        "ansible_connection",
    ),
    (
        Setting("privilege_escalation", "become", "BECOME"),
        "ansible_become",
    ),
    (
        Setting("privilege_escalation", "become_method", "BECOME_METHOD"),
        "ansible_become_method",
    ),
    (
        Setting("privilege_escalation", "become_user", "BECOME_USER"),
        "ansible_become_user",
    ),
];
const SSH_ARGUMENTS: [(Setting, &str); 3] = [
    (
        Setting("ssh_connection", "ssh_args", "SSH_ARGS"),
        "ansible_ssh_args",
    ),
    (
        Setting("ssh_connection", "ssh_common_args", "SSH_COMMON_ARGS"),
        "ansible_ssh_common_args",
    ),
    (
        Setting("ssh_connection", "ssh_extra_args", "SSH_EXTRA_ARGS"),
        "ansible_ssh_extra_args",
    ),
];
/// quorate shares its connections itself, and always checks host keys.
const OWN_SSH_OPTIONS: [&str; 5] = [
    "controlmaster",
    "controlpath",
    "controlpersist",
    "stricthostkeychecking",
    "userknownhostsfile",
];

/// Without these, a login fails or asks. It never reaches another host, or another account.
const IGNORED: [Setting; 4] = [
    Setting("defaults", "host_key_checking", "HOST_KEY_CHECKING"),
    Setting("defaults", "ask_pass", "ASK_PASS"),
    Setting("defaults", "connection_password_file", "CONNECTION_PASSWORD_FILE"),
    Setting("defaults", "become_password_file", "BECOME_PASSWORD_FILE"),
];
/// Each with the values that change nothing.
const REFUSED: [(Setting, &[&str]); 5] = [
    (Setting("defaults", "playbook_dir", "PLAYBOOK_DIR"), &[".", "./"]),
    (Setting("defaults", "precedence", "PRECEDENCE"), &[]),
    (
        Setting("defaults", "vars_plugins_enabled", "VARS_ENABLED"),
        &["host_group_vars", "ansible.builtin.host_group_vars"],
    ),
    (
        Setting("defaults", "yaml_valid_extensions", "YAML_FILENAME_EXT"),
        &[],
    ),
    (
        Setting("ssh_connection", "ssh_executable", "SSH_EXECUTABLE"),
        &["ssh", "/usr/bin/ssh"],
    ),
];
const FOLDER_FILTERS: [Setting; 4] = [
    Setting("defaults", "inventory_ignore_extensions", "INVENTORY_IGNORE"),
    Setting("defaults", "inventory_ignore_patterns", "INVENTORY_IGNORE_REGEX"),
    Setting("inventory", "ignore_extensions", "INVENTORY_IGNORE"),
    Setting("inventory", "ignore_patterns", "INVENTORY_IGNORE_REGEX"),
];

#[derive(Default)]
pub(super) struct AnsibleConfig {
    file: Option<PathBuf>,
    settings: Ini,
}

/// The value of a setting.
struct Given {
    text: String,
    /// `$ANSIBLE_INVENTORY`, or "`inventory` of ansible.cfg".
    origin: String,
    /// What a relative path in it begins at.
    folder: PathBuf,
}

impl Given {
    fn path(&self, written: &str) -> PathBuf {
        let written = written.trim();
        let in_variable = || {
            let (name, rest) = written.strip_prefix('$')?.split_once('/')?;
            Some(Path::new(&std::env::var_os(name.trim_matches(['{', '}']))?).join(rest))
        };
        self.folder
            .join(in_variable().unwrap_or_else(|| in_home(Path::new(written)).into_owned()))
    }

    fn is_among(&self, values: &[&str]) -> bool {
        values.iter().any(|value| self.text.eq_ignore_ascii_case(value))
    }
}

/// A file or program with a vault's password.
pub(super) struct PasswordFile {
    pub path: PathBuf,
    /// The label before the `@`.
    pub id: Option<String>,
}

/// As for other tools, an empty variable is as good as none.
fn variable(name: &str) -> Option<String> {
    std::env::var(format!("ANSIBLE_{name}"))
        .ok()
        .filter(|text| !text.is_empty())
}

fn named_file() -> Option<PathBuf> {
    let named = in_home(Path::new(&variable("CONFIG")?)).into_owned();
    Some(if named.is_dir() {
        named.join(FILE_NAME)
    } else {
        named
    })
}

impl AnsibleConfig {
    /// Reads the first file in Ansible's order. As Ansible does, it distrusts a working folder that anybody can write.
    pub fn find() -> Result<AnsibleConfig, ProjectError> {
        let is_safe = std::fs::metadata(".").is_ok_and(|folder| folder.permissions().mode() & 0o002 == 0);
        let files = [
            named_file(),
            is_safe.then(|| FILE_NAME.into()),
            Some(in_home(Path::new("~/.ansible.cfg")).into_owned()),
            Some("/etc/ansible/ansible.cfg".into()),
        ];
        let Some(file) = files.into_iter().flatten().find(|file| File::open(file).is_ok()) else {
            return Ok(AnsibleConfig::default());
        };
        let (name, text) = read_text(&file)?;
        let mut settings = Ini::new();
        settings.set_inline_comment_symbols(Some(&[';']));
        let read = settings.read(text);
        read.map_err(|why| ProjectError::Given(format!("{name} cannot be read: {why}")))?;
        Ok(AnsibleConfig {
            file: Some(file),
            settings,
        })
    }

    fn get(&self, Setting(section, key, name): Setting) -> Option<Given> {
        if let Some(text) = variable(name) {
            return Some(Given {
                text,
                origin: format!("$ANSIBLE_{name}"),
                folder: PathBuf::new(),
            });
        }
        let file = self.file.as_ref()?;
        let text = self.settings.get(section, key)?;
        let unquoted = ['"', '\'']
            .into_iter()
            .find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote));
        Some(Given {
            text: Some(unquoted.unwrap_or(&text))
                .filter(|text| !text.is_empty())?
                .to_owned(),
            origin: format!("`{key}` of {}", file.display()),
            folder: file.parent()?.to_owned(),
        })
    }

    pub fn inventory(&self) -> Result<Option<PathBuf>, ProjectError> {
        match self.get(INVENTORY) {
            Some(Given { text, origin, .. }) if text.contains(',') => Err(ProjectError::Given(format!(
                "{origin} names several inventories, {text}; choose one with -i"
            ))),
            given => Ok(given.map(|given| given.path(&given.text))),
        }
    }

    /// The environment variable that chooses Ansible's inventory, and that inventory.
    pub fn inventory_of_environment() -> Result<Option<(&'static str, PathBuf)>, ProjectError> {
        let name = match (variable("INVENTORY"), named_file()) {
            (Some(_), _) => "$ANSIBLE_INVENTORY",
            (None, Some(file)) if file.exists() => "$ANSIBLE_CONFIG",
            _ => return Ok(None),
        };
        Ok(AnsibleConfig::find()?.inventory()?.map(|path| (name, path)))
    }

    pub fn vault_password_files(&self) -> Vec<PasswordFile> {
        let mut files = Vec::new();
        if let Some(given) = self.get(Setting("defaults", "vault_password_file", "VAULT_PASSWORD_FILE")) {
            let path = given.path(&given.text);
            files.push(PasswordFile { path, id: None });
        }
        let list = self.get(Setting("defaults", "vault_identity_list", "VAULT_IDENTITY_LIST"));
        for (given, entry) in list
            .iter()
            .flat_map(|given| given.text.split(',').map(move |entry| (given, entry.trim())))
        {
            let (id, source) = entry.split_once('@').unwrap_or(("default", entry));
            if !source.starts_with("prompt") {
                let path = given.path(source);
                files.push(PasswordFile {
                    path,
                    id: Some(id.to_owned()),
                });
            }
        }
        files
    }

    /// Fails for a setting that would change what Ansible reads, in a way that quorate cannot follow.
    pub fn settings(&self) -> Result<AnsibleSettings, ProjectError> {
        for (setting, harmless) in REFUSED {
            if let Some(Given { origin, .. }) = self.get(setting).filter(|given| !given.is_among(harmless)) {
                return Err(ProjectError::Given(format!(
                    "{origin} is not supported, and changes hosts, logins or values; set $ANSIBLE_CONFIG to a file without it"
                )));
            }
        }
        let is = |setting, values: &[&str]| self.get(setting).filter(|given| given.is_among(values));
        let roles = self
            .get(Setting("defaults", "roles_path", "ROLES_PATH"))
            .unwrap_or(Given {
                text: DEFAULT_ROLES.to_owned(),
                origin: String::new(),
                folder: PathBuf::new(),
            });
        let renames = Setting(
            "defaults",
            "force_valid_group_chars",
            "TRANSFORM_INVALID_GROUP_CHARS",
        );
        let injects = Setting("defaults", "inject_facts_as_vars", "INJECT_FACT_VARS");
        Ok(AnsibleSettings {
            login: self.login()?,
            ignored: IGNORED
                .into_iter()
                .filter_map(|setting| Some(self.get(setting)?.origin))
                .collect(),
            managed: self
                .get(Setting("defaults", "ansible_managed", "MANAGED_STR"))
                .map(read_managed),
            merges_tables: is(
                Setting("defaults", "hash_behaviour", "HASH_BEHAVIOUR"),
                &["merge"],
            )
            .is_some(),
            hides_facts: is(injects, &["false", "no", "off", "0", "n", "f"]).is_some(),
            roles_path: roles
                .text
                .split(':')
                .map(|folder| roles.path(folder).display().to_string())
                .collect(),
            filters_folders: FOLDER_FILTERS
                .into_iter()
                .find_map(|setting| Some(self.get(setting)?.origin)),
            renames_groups: is(renames, &["always", "silently"]).map(|given| given.origin),
        })
    }

    fn login(&self) -> Result<Vec<(&'static str, String)>, ProjectError> {
        let plain = LOGIN
            .into_iter()
            .filter_map(|(setting, name)| Some((name, self.get(setting)?.text)));
        let mut login: Vec<_> = plain.collect();
        let key = self
            .get(PRIVATE_KEY)
            .map(|given| given.path(&given.text).display().to_string());
        login.extend(key.map(|path| ("ansible_private_key_file", path)));
        for (setting, name) in SSH_ARGUMENTS {
            if let Some(Given { text, origin, .. }) = self.get(setting) {
                let unreadable = || ProjectError::Given(format!("{origin} has a quote that is never closed"));
                login.push((name, without_own_options(&text).ok_or_else(unreadable)?));
            }
        }
        Ok(login)
    }
}

fn read_managed(given: Given) -> Typed {
    if given.text.contains(['{', '%']) {
        return Typed::Refused(format!(
            "set with a placeholder by {}, which is not supported",
            given.origin
        ));
    }
    Typed::Text(given.text)
}

fn without_own_options(arguments: &str) -> Option<String> {
    let mut words = shlex::split(arguments)?.into_iter();
    let mut kept = Vec::new();
    while let Some(word) = words.next() {
        let option = match word.strip_prefix("-o") {
            Some("") => words.next()?,
            Some(option) => option.to_owned(),
            None => {
                // Compression changes no login.
                kept.extend((word != "-C").then_some(word));
                continue;
            }
        };
        let name = option.split(['=', ' ']).next()?.to_lowercase();
        if !OWN_SSH_OPTIONS.contains(&name.as_str()) {
            kept.extend(["-o".to_owned(), option]);
        }
    }
    shlex::try_join(kept.iter().map(String::as_str)).ok()
}
