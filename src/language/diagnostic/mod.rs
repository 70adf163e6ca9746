//! Diagnostics: source positions, errors and warnings, and how they are rendered.
//!
//! All texts of a project lie end to end on one number line, so a [`Span`] is two numbers
//! and finds its file by itself. Each stage adds its findings to [`Problems`] and continues.

mod problems;
mod render;
pub mod screen;
mod source_map;
mod span;
mod suggest;
pub mod text;

pub(crate) use problems::Meant;
pub use problems::{Problem, Problems};
pub use render::{Style, render_problems};
pub use render::{render_json, render_problem};
pub use screen::keep_on_one_row;
pub use source_map::GENERATED;
pub use source_map::SourceMap;
pub use source_map::{SourceFile, SourceLocation};
pub use span::{Span, Spanned};
pub(crate) use suggest::corrected_line;
pub use suggest::nearest;
