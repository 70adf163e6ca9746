//! How this process gets at vaults, and at the secrets of `[variables]`.

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock};

use super::ansible_config::{AnsibleConfig, PasswordFile};
use super::read::describe_failure;
use crate::inventory::{SecretSource, Unread, Vault};
use crate::threads::lock;
use crate::transport::read_secret;
use crate::value::quote;

/// What the command line says. One command reads its inventory several times, and in many places.
#[derive(Debug, Default)]
pub(crate) struct SecretAccess {
    /// `--vault-password-file`
    pub password_files: Vec<PathBuf>,
    /// The command contacts no host, so it asks nothing, and takes a secret that it lacks as unknown.
    pub only_reads: bool,
}

static ACCESS: OnceLock<SecretAccess> = OnceLock::new();
/// By their files, so that no password manager is asked twice.
static PASSWORDS: Mutex<BTreeMap<PathBuf, Result<Vec<u8>, String>>> = Mutex::new(BTreeMap::new());
static TYPED_PASSWORD: OnceLock<Option<Vec<u8>>> = OnceLock::new();
/// By their signatures. Trying a password is slow on purpose.
static OPENED: Mutex<BTreeMap<Vec<u8>, Vec<u8>>> = Mutex::new(BTreeMap::new());
static SECRETS: Mutex<Vec<(SecretSource, Result<String, String>)>> = Mutex::new(Vec::new());

impl SecretAccess {
    pub fn install(mut self) {
        // A resume changes to the folder of its run.
        for path in &mut self.password_files {
            *path = std::path::absolute(&*path).unwrap_or_else(|_| path.clone());
        }
        ACCESS.get_or_init(|| self);
    }

    fn current() -> &'static SecretAccess {
        ACCESS.get_or_init(SecretAccess::default)
    }
}

/// `is_simulated`: the secret is for a simulation, which can do without.
fn unread(what: String, is_simulated: bool) -> Unread {
    if is_simulated || SecretAccess::current().only_reads {
        Unread::Unknown(what)
    } else {
        Unread::Failed(what)
    }
}

pub(super) fn open_vault(vault: &Vault, is_simulated: bool) -> Result<Vec<u8>, Unread> {
    if let Some(plain) = lock(&OPENED).get(vault.signature()) {
        return Ok(plain.clone());
    }
    let may_ask = !is_simulated && !SecretAccess::current().only_reads;
    let plain =
        try_passwords(vault, may_ask).map_err(|why| unread(format!("encrypted, and {why}"), is_simulated))?;
    lock(&OPENED).insert(vault.signature().to_vec(), plain.clone());
    Ok(plain)
}

fn try_passwords(vault: &Vault, may_ask: bool) -> Result<Vec<u8>, String> {
    let named = SecretAccess::current().password_files.iter().cloned();
    let mut files: Vec<PasswordFile> = named.map(|path| PasswordFile { path, id: None }).collect();
    files.extend(
        AnsibleConfig::find()
            .map_err(|error| error.to_string())?
            .vault_password_files(),
    );
    let mut why = "no vault password is given".to_owned();
    for file in &files {
        match password_in(file, may_ask).map(|password| vault.open(&password)) {
            Ok(Some(plain)) => return Ok(plain),
            Ok(None) => why = format!("the password in {} does not open it", file.path.display()),
            Err(failure) => why = format!("{} gives no password: {failure}", file.path.display()),
        }
    }
    if !files.is_empty() || !may_ask {
        return Err(why);
    }
    let password = TYPED_PASSWORD.get_or_init(ask_for_password).as_ref().ok_or(why)?;
    vault
        .open(password)
        .ok_or_else(|| "the vault password does not open it".to_owned())
}

fn ask_for_password() -> Option<Vec<u8>> {
    if !std::io::stdin().is_terminal() {
        return None;
    }
    let typed = rpassword::prompt_password("Vault password: ").ok()?;
    Some(typed.trim().as_bytes().to_vec()).filter(|password| !password.is_empty())
}

/// A program may ask a person, so it runs only if `may_ask`.
fn password_in(file: &PasswordFile, may_ask: bool) -> Result<Vec<u8>, String> {
    let is_program = file
        .path
        .metadata()
        .is_ok_and(|found| found.permissions().mode() & 0o111 != 0);
    if is_program && !may_ask {
        return Err("it is a program, which only a command that contacts hosts runs".to_owned());
    }
    let read = || {
        if is_program {
            return read_secret(&SecretSource::Command(program_line(file))).map(String::into_bytes);
        }
        let bytes = std::fs::read(&file.path).map_err(|error| describe_failure(&error))?;
        Ok(bytes.trim_ascii().to_vec())
    };
    let key = file.path.join(file.id.as_deref().unwrap_or_default());
    lock(&PASSWORDS).entry(key).or_insert_with(read).clone()
}

/// Ansible tells a program whose name ends in `-client` which password it wants.
fn program_line(file: &PasswordFile) -> String {
    let program = Path::new(".").join(&file.path).display().to_string();
    let is_client = file
        .path
        .file_stem()
        .is_some_and(|stem| stem.to_string_lossy().ends_with("-client"));
    if is_client {
        return format!(
            "{} --vault-id {}",
            quote(&program),
            quote(file.id.as_deref().unwrap_or("default"))
        );
    }
    quote(&program).into_owned()
}

pub(super) fn read_variable(source: &SecretSource, is_simulated: bool) -> Result<String, Unread> {
    if matches!(source, SecretSource::Command(_)) && (is_simulated || SecretAccess::current().only_reads) {
        return Err(Unread::Unknown("a secret that only a run reads".to_owned()));
    }
    let mut known = lock(&SECRETS);
    let index = known
        .iter()
        .position(|(read, _)| read == source)
        .unwrap_or_else(|| {
            known.push((source.clone(), read_secret(source)));
            known.len() - 1
        });
    match &known[index].1 {
        Ok(line) if line.starts_with("-----BEGIN") => Err(Unread::Failed(
            "a key of several lines, and a secret is one line; send it with `copy`".to_owned(),
        )),
        Ok(line) => Ok(line.clone()),
        Err(why) => Err(unread(
            format!("a secret that cannot be read: {why}"),
            is_simulated,
        )),
    }
}
