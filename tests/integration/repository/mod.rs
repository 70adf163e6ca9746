//! The manual, the structure of the source, and the released Rust paths.

mod docs;
mod file_cycles;
mod findings;
mod layers;
mod released_paths;
mod sources;
