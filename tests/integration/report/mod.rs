//! What a run shows, live and afterwards.

mod show;
mod terminal;
