//! The manual, and the structure of the source.

mod docs;
mod file_cycles;
mod findings;
mod layers;
mod sources;
