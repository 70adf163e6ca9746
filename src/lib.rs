//! quorate: a shell-like language and interpreter for runbooks on clusters.
//!
//! A [`Project`] loads an inventory, checks a runbook, plans it, and runs the [`Plan`]:
//!
//! ```
//! use quorate::{Event, InventoryChoice, Project, RunOptions, Setting};
//!
//! let mut project = Project::new(&InventoryChoice::Simulated(None))?;
//! let problems = project.check_text("restart.runbook", "on mds_nodes serially < restart pstorage-mdsd >");
//! assert!(!problems.has_errors(), "{}", project.render_plain(&problems));
//!
//! let plan = project.plan(&Default::default())?;
//! let mut events: Vec<Event> = Vec::new();
//! let ending = project.run(&plan, &RunOptions::default(), &Setting::default(), &mut events)?;
//! assert_eq!(ending.exit_code, 0);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! [`InventoryChoice::File`] chooses real hosts. Such a run takes the maintenance lock; the command line
//! adds a journal.
//!
//! The library promises only what this example uses. Its hidden modules are public for the tests and benches, and
//! change freely.

#[doc(inline)]
pub use quorate_commands::*;
