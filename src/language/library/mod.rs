//! What comes with the language: filters, Jinja templates, standard modules, and the programs that read a host.

mod filters;
mod jinja;
mod local_files;
mod modules;
mod programs;

pub use filters::*;
pub use jinja::{FACTS_COMMAND, Facts, HostFacts, RenderError, expand_variable};
pub(crate) use jinja::{Rendering, RunbookValue, Sources, render};
pub(crate) use local_files::NoFiles;
pub use local_files::{LocalFiles, LocalText, Source};
pub use modules::*;
pub use programs::*;
