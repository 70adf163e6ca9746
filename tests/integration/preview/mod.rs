//! `quorate plan`.

mod agreement;
pub mod plan;
mod planned;
