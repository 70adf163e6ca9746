//! Hides secrets in texts and in streams of bytes.

use std::sync::Arc;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};

/// The shortest line of a secret that is blotted out by itself, in bytes.
const SHORTEST_LINE: usize = 4;
/// What stands in the place of a secret.
pub(super) const BLOT: &str = "***";

/// A search for secrets, of which the longest at a place is found. Its memory is that of the texts
/// alone: a whole file may be one.
fn build_search(secrets: &[&str]) -> AhoCorasick {
    AhoCorasick::builder()
        .match_kind(MatchKind::LeftmostLongest)
        .kind(Some(AhoCorasickKind::NoncontiguousNFA))
        .build(secrets)
        .expect("a search for a few texts can be built")
}

pub(super) struct Search {
    pub secrets: Option<AhoCorasick>,
    /// The same and each of their lines, for whoever hears of one line at a time.
    lines: Option<AhoCorasick>,
    /// Length of the longest secret, in bytes.
    pub longest: usize,
}

impl Search {
    pub fn of(secrets: &[&str]) -> Search {
        let lines = secrets.iter().flat_map(|secret| secret.lines());
        let lines = lines.filter(|line| line.trim().len() >= SHORTEST_LINE);
        let lines: Vec<&str> = secrets.iter().copied().chain(lines).collect();
        Search {
            lines: (!lines.is_empty()).then(|| build_search(&lines)),
            secrets: (!secrets.is_empty()).then(|| build_search(secrets)),
            longest: secrets.iter().map(|secret| secret.len()).max().unwrap_or(0),
        }
    }

    pub fn blot(&self, text: &str) -> String {
        match &self.lines {
            Some(secrets) => secrets.replace_all(text, &vec![BLOT; secrets.patterns_len()]),
            None => text.to_owned(),
        }
    }
}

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
