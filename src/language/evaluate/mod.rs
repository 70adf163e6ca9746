//! The evaluator: computes expressions, conditions and guards from measured facts.
//!
//! Nothing here looks at the world. When a probe's answer is needed and not there yet,
//! evaluation stops with [`Stop::Need`]; whoever runs it has the probe answered, puts the
//! answer into [`Measured`] and evaluates again. So a run, a rehearsal and a test decide alike.

mod arguments;
mod arithmetic;
mod compare;
mod condition;
mod context;
mod describe;
mod error;
mod expression;
mod fact;
mod foreign_amount;
mod guard;
mod measured;
mod nodes;
mod pipeline;
mod polarity;
mod probe;
mod sieve;
mod spared;
mod text;
mod text_index;

pub use context::Scope;
pub use context::{Context, ExecutionTarget, Frame, Groups};
pub(crate) use describe::describe_quantifier;
pub use describe::{describe, describe_nodes};
pub use error::EvaluateError;
pub use measured::{Ask, AskKind, Mask};
pub use measured::{Measured, Memo, Reply, Stop};
pub use polarity::Polarity;
pub use probe::abbreviate;
pub use probe::{error_summary, gather};
