//! The verdicts of guards, and the budgets of services.
//!
//! A guard judges and never looks: others measure the facts it names and hand them over.
//! So the checker, a run, a rehearsal and a test get the same answer.

mod budget;
mod holding;
mod verdict;

pub use budget::{Budget, Loss, Member};
pub use holding::{Holding, Look};
pub use verdict::Verdict;
