use std::fmt;
use std::sync::{Arc, PoisonError, RwLock};

use crate::inventory::MASK;

/// A text that is never printed, logged or put on a command line.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Secret(Arc<str>);

impl Secret {
    /// Keeps `text` from being shown.
    pub fn new(text: impl Into<Arc<str>>) -> Self {
        Secret(text.into())
    }

    /// The text itself; only for a command's standard input.
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Secret(***)")
    }
}

impl fmt::Display for Secret {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("***")
    }
}

/// The secrets that some output has lost. The transports and the journal replace secrets, each by itself, and one too
/// many can only stop a step.
static MASKED_SECRETS: RwLock<Vec<Secret>> = RwLock::new(Vec::new());

pub fn note_masked_output(secret: &Secret) {
    let mut secrets = MASKED_SECRETS.write().unwrap_or_else(PoisonError::into_inner);
    if !secrets.contains(secret) {
        secrets.push(secret.clone());
    }
}

/// What the host may have printed, if a measured text has `***` in place of a secret.
pub(crate) fn unmasked_forms(text: &str) -> Vec<String> {
    if !text.contains(MASK) {
        return Vec::new();
    }
    Vec::from_iter(masked_secrets().iter().map(|it| text.replace(MASK, it.reveal())))
}

/// The secrets that a `***` in measured text may stand for.
pub(crate) fn masked_secrets() -> Vec<Secret> {
    let secrets = MASKED_SECRETS.read().unwrap_or_else(PoisonError::into_inner);
    secrets.clone()
}

/// Whether a measured text may have `***` in place of a secret.
pub(crate) fn has_mask(text: &str) -> bool {
    !unmasked_forms(text).is_empty()
}
