//! The files of known host keys, with patterns, hashed names and ports. The built-in client accepts only a key that stands
//! there. `ssh` judges any other, and every host that has a line with `@cert-authority`.

use std::cell::RefCell;
use std::collections::HashMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use data_encoding::BASE64;
use hmac::{Hmac, KeyInit, Mac};
use russh::keys::ssh_key::{Algorithm, PublicKey};
use sha1::Sha1;

use super::pattern::matches_list;

/// The keys by which one host may show itself.
#[derive(Debug, Clone, Default)]
pub(super) struct KnownHost(Vec<PublicKey>);

impl KnownHost {
    pub fn has(&self, key: &PublicKey) -> bool {
        self.0.iter().any(|it| it.key_data() == key.key_data())
    }

    /// Whether it has a key of this kind. An RSA key serves with any hash.
    pub fn has_kind(&self, kind: &Algorithm) -> bool {
        self.0.iter().any(|known| match (known.algorithm(), kind) {
            (Algorithm::Rsa { .. }, Algorithm::Rsa { .. }) => true,
            (known, kind) => known == *kind,
        })
    }
}

/// The name under which a host's keys are written.
fn known_name(host: &str, port: u16) -> String {
    match port {
        22 => host.to_ascii_lowercase(),
        port => format!("[{}]:{port}", host.to_ascii_lowercase()),
    }
}

/// The files, each read once.
#[derive(Debug, Default)]
pub(super) struct KnownHosts {
    files: RefCell<HashMap<PathBuf, Rc<Vec<KnownHostsEntry>>>>,
}

/// A line, its key not yet read.
#[derive(Debug)]
struct KnownHostsEntry {
    /// Such as `@revoked`; empty for a key of the host.
    marker: String,
    hosts: String,
    key: String,
}

impl KnownHosts {
    /// Looks a host up: `alias` stands for the name and port of a host where the configuration gives one.
    ///
    /// # Errors
    ///
    /// A file that cannot be read, which might hold what must not be overlooked.
    pub fn look_up(
        &self,
        files: &[PathBuf],
        host: &str,
        port: u16,
        alias: Option<&str>,
    ) -> Result<KnownHost, String> {
        let name = match alias {
            Some(alias) => alias.to_ascii_lowercase(),
            None => known_name(host, port),
        };
        let bare = (alias.is_none() && port != 22).then(|| host.to_ascii_lowercase());
        let (mut own, mut without_port, mut revoked) = (Vec::new(), Vec::new(), KnownHost::default());
        for file in files {
            for line in self.read(file)?.iter() {
                let keys = if line.matches(&name) {
                    &mut own
                } else if bare.as_ref().is_some_and(|bare| line.matches(bare)) {
                    &mut without_port
                } else {
                    continue;
                };
                // A key of a kind that is not known here is none that this connection could use.
                let key = PublicKey::from_openssh(&line.key);
                match line.marker.as_str() {
                    "" => keys.extend(key),
                    "@revoked" => revoked.0.extend(key),
                    _ => return Ok(KnownHost::default()),
                }
            }
        }
        let mut keys = if own.is_empty() { without_port } else { own };
        keys.retain(|it| !revoked.has(it));
        Ok(KnownHost(keys))
    }

    fn read(&self, file: &Path) -> Result<Rc<Vec<KnownHostsEntry>>, String> {
        if let Some(lines) = self.files.borrow().get(file) {
            return Ok(lines.clone());
        }
        let text = match fs::read(file) {
            Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
                String::new()
            }
            Err(error) => {
                return Err(format!(
                    "the known host keys in {} cannot be read: {error}",
                    file.display()
                ));
            }
        };
        let lines = Rc::new(Vec::from_iter(text.lines().filter_map(KnownHostsEntry::read)));
        self.files
            .borrow_mut()
            .insert(file.to_path_buf(), Rc::clone(&lines));
        Ok(lines)
    }
}

impl KnownHostsEntry {
    fn read(line: &str) -> Option<KnownHostsEntry> {
        let mut words = line.split_whitespace().peekable();
        let marker = words.next_if(|it| it.starts_with('@')).unwrap_or_default();
        Some(KnownHostsEntry {
            marker: marker.to_owned(),
            hosts: words.next().filter(|it| !it.starts_with('#'))?.to_owned(),
            key: format!("{} {}", words.next()?, words.next()?),
        })
    }

    fn matches(&self, name: &str) -> bool {
        if let Some(hashed) = self.hosts.strip_prefix("|1|") {
            return is_hash_of(hashed, name).unwrap_or(false);
        }
        let patterns = self.hosts.to_ascii_lowercase();
        matches_list(patterns.split(','), name)
    }
}

/// Whether `SALT|HASH` is what `ssh-keygen -H` makes of a name.
fn is_hash_of(hashed: &str, name: &str) -> Option<bool> {
    let (salt, hash) = hashed.split_once('|')?;
    let salt = BASE64.decode(salt.as_bytes()).ok()?;
    let hash = BASE64.decode(hash.as_bytes()).ok()?;
    let mut hmac = Hmac::<Sha1>::new_from_slice(&salt).ok()?;
    hmac.update(name.as_bytes());
    Some(hmac.verify_slice(&hash).is_ok())
}

#[cfg(test)]
mod tests {
    use super::KnownHosts;
    use russh::keys::ssh_key::PublicKey;

    const ONE: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA0ZkkIPYDnyGQBLaDAACK/DiHDRHWRI6xyFmGWNHkj/";
    const TWO: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIL4jP8xZBDZBlOYXrGe4WIcVuG++Vus4qz4i72I0VZs6";
    /// What `ssh-keygen -H` made of `node1`.
    const HASHED: &str = "|1|t+0rfDjYQM5MpOpg89gi9g9d2Qk=|nzLlh8Pmra3IDpEfzLpT2FrFU/k=";

    fn is_known(text: &str, host: &str, port: u16, alias: Option<&str>) -> bool {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let file = folder.path().join("known_hosts");
        std::fs::write(&file, text).expect("it can be written");
        let missing = folder.path().join("missing");
        let known = KnownHosts::default()
            .look_up(&[missing, file], host, port, alias)
            .expect("it can be read");
        known.has(&PublicKey::from_openssh(ONE).expect("a key"))
    }

    #[test]
    fn keys_are_judged_as_the_client_does() {
        let cases = [
            ("nothing", String::new(), 22, false),
            ("its key", format!("node1 {ONE}"), 22, true),
            ("a comment", format!("# x\n\nnode1 {ONE} somebody"), 22, true),
            ("one of several", format!("a,node1,b {ONE}"), 22, true),
            ("a pattern", format!("node* {ONE}"), 22, true),
            ("all but this one", format!("node*,!node1 {ONE}"), 22, false),
            ("capitals", format!("NODE1 {ONE}"), 22, true),
            ("another key", format!("# x\nnode1 {TWO}"), 22, false),
            ("both keys", format!("node1 {TWO}\nnode1 {ONE}"), 22, true),
            ("another host's key", format!("node2 {TWO}"), 22, false),
            ("a hashed name", format!("{HASHED} {ONE}"), 22, true),
            ("a hashed name, another key", format!("{HASHED} {TWO}"), 22, false),
            ("a port", format!("[node1]:2222 {ONE}"), 2222, true),
            ("another port", format!("[node1]:2223 {ONE}"), 2222, false),
            ("no port, the same key", format!("node1 {ONE}"), 2222, true),
            ("no port, another key", format!("node1 {TWO}"), 2222, false),
            ("revoked", format!("@revoked * {ONE}"), 22, false),
            (
                "revoked and known",
                format!("node1 {ONE}\n@revoked node1 {ONE}"),
                22,
                false,
            ),
            (
                "another one revoked",
                format!("node1 {ONE}\n@revoked * {TWO}"),
                22,
                true,
            ),
            (
                "an authority is no key",
                format!("@cert-authority * {ONE}"),
                22,
                false,
            ),
            ("an unknown marker", format!("@new node1 {ONE}"), 22, false),
            ("no key", "node1 ssh-ed25519".to_owned(), 22, false),
            ("a broken key", "node1 ssh-ed25519 AAAA".to_owned(), 22, false),
        ];
        for (what, text, port, expected) in cases {
            assert_eq!(is_known(&text, "node1", port, None), expected, "{what}");
        }
        let aliased = format!("cluster {ONE}\n[node1]:2222 {TWO}");
        assert!(is_known(&aliased, "node1", 2222, Some("cluster")));
    }
}
