//! `quorate plan`, and the script of its commands.

mod agreement;
pub mod plan;
mod plan_script;
