//! Values: their spelling, their arithmetic, and text that misleads.

mod exact;
mod judged_lists;
mod misreadings;
mod odd_values;
mod size_arithmetic;
mod spellings;
