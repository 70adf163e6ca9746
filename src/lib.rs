//! quorate: a shell-like language and interpreter for runbooks on clusters.
//!
//! Text is read into a [`syntax::Script`], checked into a [`check::Program`], laid out as
//! a [`plan::Plan`], and carried out by [`run`] through three interfaces: a transport, a
//! clock and a person. The rooms below stand in the order of that flow; a room may import only
//! rooms that stand above it, which `tests/house.rs` keeps so.
//!
//! | room | what lives there |
//! |---|---|
//! | [`diagnostic`] | where text is, and how a problem is told |
//! | [`messages`] | what a run and its expanded script both print |
//! | [`inventory`] | nodes, groups, and how sets of them are named |
//! | [`value`] | what expressions yield: values, types, units, tables, quoting |
//! | [`syntax`] | text ⇄ tree: grammar, tree, comments, formatter |
//! | [`library`] | what the language brings along: filters and the standard modules |
//! | [`guard`] | what a guard decides, and what a role can lose |
//! | [`check`] | tree → program: names, types, effects, safety |
//! | [`evaluate`] | expressions, conditions and guards over measured facts |
//! | [`plan`] | program + inventory + arguments → what will be done |
//! | [`expand`] | plan → a plain POSIX shell script that does the same |
//! | [`transport`] | commands, time and questions: all that reaches the world, and the simulated cluster |
//! | [`lock`] | who holds the cluster: the maintenance lock |
//! | [`journal`] | what happened, and how it is kept |
//! | [`report`] | what people and programs read of a run |
//! | [`run`] | plan → events |
//! | [`rehearsal`] | the same run, many times, with something going wrong in each |
//! | [`project`] | scripts, inventory and options loaded together |
//! | [`repl`] | the prompt for incidents |
//! | [`lsp`] | the language server for editors |
//! | [`cli`] | the command line |

pub mod check;
pub mod cli;
mod complete;
pub mod diagnostic;
mod driver;
pub mod evaluate;
pub mod expand;
pub mod guard;
pub mod inventory;
pub mod journal;
pub mod library;
pub mod lock;
pub mod lsp;
pub mod messages;
pub mod plan;
pub mod project;
pub mod rehearsal;
pub mod repl;
pub mod report;
pub mod run;
mod shell;
pub mod simulator;
pub mod syntax;
pub mod transport;
pub mod value;
