//! Questions to the operator.

pub(super) mod decision;
pub(super) mod notify;
pub(super) mod person;
pub mod resume_names;
pub(super) mod secrets;
pub(super) mod terminal;
