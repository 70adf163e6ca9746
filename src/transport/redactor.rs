//! Hides secrets in a stream of bytes.

use std::sync::Arc;

use aho_corasick::AhoCorasick;

use super::tee::build_search;

/// Secrets, ready to be searched for.
pub(super) struct SecretSearch {
    texts: Vec<String>,
    search: Option<AhoCorasick>,
}

impl SecretSearch {
    pub fn of<'a>(secrets: impl Iterator<Item = &'a str>) -> SecretSearch {
        let texts: Vec<&str> = secrets.collect();
        SecretSearch {
            search: (!texts.is_empty()).then(|| build_search(&texts)),
            texts: texts.into_iter().map(str::to_owned).collect(),
        }
    }
}

/// Replaces secrets by `***`, and holds back only what may be the beginning of one.
pub(super) struct Redactor {
    secrets: Arc<SecretSearch>,
    held: Vec<u8>,
}

impl Redactor {
    pub fn new(secrets: &Arc<SecretSearch>) -> Redactor {
        Redactor {
            secrets: Arc::clone(secrets),
            held: Vec::new(),
        }
    }

    pub fn pass(&mut self, bytes: &[u8], is_last: bool) -> Vec<u8> {
        let Some(search) = &self.secrets.search else {
            return bytes.to_vec();
        };
        self.held.extend_from_slice(bytes);
        let held = std::mem::take(&mut self.held);
        let begins = self
            .secrets
            .texts
            .iter()
            .filter(|_| !is_last)
            .filter_map(|secret| {
                let secret = secret.as_bytes();
                let first = (held.len() + 1).saturating_sub(secret.len());
                (first..held.len()).find(|at| secret.starts_with(&held[*at..]))
            });
        let sure = begins.min().unwrap_or(held.len());
        let (mut clean, mut from) = (Vec::with_capacity(held.len()), 0);
        for found in search.find_iter(&held).take_while(|found| found.start() < sure) {
            clean.extend([&held[from..found.start()], b"***"].concat());
            from = found.end();
        }
        let sure = sure.max(from);
        clean.extend_from_slice(&held[from..sure]);
        self.held = held[sure..].to_vec();
        clean
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_hidden_wherever_the_stream_is_cut() {
        let secrets = Arc::new(SecretSearch::of(["hunter", "hunter2go"].into_iter()));
        let text = b"a hunter2go, a hunter2, a \xff hunt";
        for size in 1..text.len() {
            let mut redactor = Redactor::new(&secrets);
            let mut clean: Vec<u8> = text
                .chunks(size)
                .flat_map(|it| redactor.pass(it, false))
                .collect();
            clean.extend(redactor.pass(&[], true));
            assert_eq!(clean, b"a ***, a ***2, a \xff hunt", "pieces of {size}");
        }
        assert_eq!(Redactor::new(&secrets).pass(b"line\n", false), b"line\n");
    }
}
