//! Keeps fetched files from overwriting each other.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

/// The local paths that `fetch` has written, each with its path on the node.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Fetched(BTreeMap<PathBuf, PathBuf>);

impl Fetched {
    /// Reserves a local path. If another file of the node went there, or into it, returns that file's path.
    pub fn claim(&mut self, path: &Path, origin: &Path) -> Result<(), PathBuf> {
        let path: PathBuf = path.components().filter(|it| *it != Component::CurDir).collect();
        let above = path.ancestors().filter_map(|it| self.0.get_key_value(it));
        let below = self.0.range(path.clone()..);
        let below = below.take_while(|(known, _)| known.starts_with(&path));
        let agrees = |(known, from): &(&PathBuf, &PathBuf)| match path.strip_prefix(known) {
            Ok(rest) => from.join(rest) == origin,
            Err(_) => known
                .strip_prefix(&path)
                .is_ok_and(|rest| origin.join(rest) == **from),
        };
        if let Some((_, other)) = above.chain(below).find(|it| !agrees(it)) {
            return Err(other.clone());
        }
        self.0.insert(path, origin.to_owned());
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fetched_files_do_not_meet() {
        let mut fetched = Fetched::default();
        let cases = [
            ("got/n1/error.log", "/a/error.log", None),
            ("./got/n1/error.log", "/a/error.log", None),
            ("got/n1/error.log", "/b/error.log", Some("/a/error.log")),
            ("got/n2/error.log", "/b/error.log", None),
            ("got/n1/app/", "/etc/app", None),
            ("got/n1/app/main.conf", "/etc/app/main.conf", None),
            (
                "got/n1/app/main.conf",
                "/srv/app/main.conf",
                Some("/etc/app/main.conf"),
            ),
            ("got/n1/app/other", "/srv/app/other", Some("/etc/app")),
            ("got/n1/site/index", "/srv/site/index", None),
            ("got/n1/site/", "/var/site", Some("/srv/site/index")),
            ("got/n1/site/", "/srv/site", None),
        ];
        for (path, origin, other) in cases {
            let claimed = fetched.claim(Path::new(path), Path::new(origin));
            assert_eq!(claimed.err(), other.map(PathBuf::from), "{origin} to {path}");
        }
    }
}
