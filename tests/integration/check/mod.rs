//! What `check` finds, and how it says so.

mod effects;
mod first_drafts;
mod golden;
mod names;
