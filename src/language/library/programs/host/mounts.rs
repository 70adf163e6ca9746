//! The mounts of a host, and which of them a container engine or a resource agent has made.

use std::collections::BTreeSet;

use super::{Difference, Differences};

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Mount {
    is_writable: bool,
    /// Whether it has no disk of its own.
    is_virtual: bool,
    maker: Maker,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Maker {
    /// `/etc/fstab` or a mount unit.
    Configuration,
    /// Pacemaker, which moves it to another host.
    ResourceAgent,
    /// It binds a folder to itself, so its files stay without it.
    Irrelevant,
    Unknown,
}

impl Mount {
    /// Readings of 0.4 have only the mode and the path.
    pub fn read(words: &[&str]) -> Option<(String, Mount)> {
        let [mode, path, rest @ ..] = words else {
            return None;
        };
        let mount = Mount {
            is_writable: *mode == "rw",
            is_virtual: matches!(rest.first(), Some(&("tmpfs" | "ramfs" | "overlay"))),
            maker: match rest.get(1) {
                Some(&"config") => Maker::Configuration,
                Some(&"agent") => Maker::ResourceAgent,
                Some(&"self") => Maker::Irrelevant,
                _ => Maker::Unknown,
            },
        };
        Some((path.replace("\\040", " "), mount))
    }

    /// Where its path has the id of a container. The next container gets another, so this mount never returns. A disk may
    /// be named after its UUID, but not after 64 digits.
    fn find_container_id(&self, path: &str) -> Option<usize> {
        let is_hex = |text: &str| text.bytes().all(|it| it.is_ascii_hexdigit());
        let is_uuid =
            |part: &str| part.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && part.split('-').all(is_hex);
        let mut parts = path.split('/');
        parts.position(|part| (part.len() == 64 && is_hex(part)) || (self.is_virtual && is_uuid(part)))
    }

    /// Engines keep their containers in ENGINE/KIND/ID, and their volumes beside them. A folder of /var/lib has one owner.
    fn engine_folder(&self, path: &str) -> Option<String> {
        let depth = self.find_container_id(path)?.checked_sub(1)?;
        let depth = if path.starts_with("/var/lib/") {
            depth.min(4)
        } else {
            depth
        };
        let folder = Vec::from_iter(path.split('/').take(depth)).join("/");
        // Everybody shares these.
        (depth > 2 && folder != "/var/lib").then(|| folder + "/")
    }
}

impl Differences<'_> {
    pub(super) fn lost_mounts(&self, now: &super::HostState) -> Vec<Difference> {
        let before = &self.before.mounts;
        let unknown = before.iter().filter(|(_, it)| it.maker == Maker::Unknown);
        let engines = BTreeSet::from_iter(unknown.filter_map(|(path, it)| it.engine_folder(path)));
        let mut lost = Vec::new();
        for (path, was) in before {
            let comes_and_goes = match was.maker {
                Maker::Configuration => false,
                Maker::ResourceAgent | Maker::Irrelevant => true,
                Maker::Unknown => {
                    was.find_container_id(path).is_some() || engines.iter().any(|it| path.starts_with(it))
                }
            };
            if comes_and_goes || self.is_excused(path) {
                continue;
            }
            match now.mounts.get(path) {
                None => lost.push(Difference::Mount(path.clone())),
                Some(it) if was.is_writable && !it.is_writable => {
                    lost.push(Difference::ReadOnly(path.clone()))
                }
                Some(_) if was.is_writable && now.full.contains(path) && !self.before.full.contains(path) => {
                    lost.push(Difference::Full(path.clone()))
                }
                Some(_) => {}
            }
        }
        lost
    }
}
