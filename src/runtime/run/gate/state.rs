//! What the gate remembers. Others may read the tokens, but only the gate changes them.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::tokens::Tokens;

#[derive(Debug, Clone, Default)]
pub(in crate::run) struct GateState {
    pub(super) tokens: Tokens,
    /// The services whose members a simulation does not know.
    pub(super) assumed: Rc<BTreeSet<String>>,
}

impl GateState {
    pub fn tokens(&self) -> &Tokens {
        &self.tokens
    }
}
