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
mod doubts;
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

pub use context::{Context, ExecutionTarget, Frame, Groups, Scope};
pub use describe::{describe, describe_nodes, describe_quantifier};
pub use error::EvaluateError;
pub use measured::{Ask, Mask, Measured, Memo, Reply, Stop};
pub(crate) use polarity::Polarity;
pub(crate) use probe::error_summary;
pub use probe::gather;
pub use text::command_words;
