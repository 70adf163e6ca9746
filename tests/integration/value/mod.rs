//! Values: their spelling, their arithmetic, and text that misleads.

mod judged_lists;
mod misreadings;
mod odd_values;
mod size_arithmetic;
mod spellings;
