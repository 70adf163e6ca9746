//! Writes facts, guards and other values as awk.

pub(super) mod condition;
pub(super) mod deciding_words;
pub(super) mod definition;
pub(super) mod embedding;
pub(super) mod encode;
pub(super) mod expression;
pub(super) mod function;
pub(super) mod inventory;
pub(super) mod pipeline;
pub(super) mod probe;
pub(super) mod role;
pub(super) mod scope;
