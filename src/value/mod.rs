//! Run-time values: their types and units, tables, and shell quoting.

mod data;
mod decimal;
mod fingerprint;
mod masking;
mod order;
mod placement;
mod quote;
mod secret;
mod spelling;
mod stored;
mod table;
mod truth;
mod types;
mod unit;

pub use data::Value;
pub(crate) use data::{CommandText, Piece, Spelled, ValueError};
pub(crate) use decimal::Decimal;
pub(crate) use masking::{masked_facts, unmasked_value};
pub(crate) use order::{
    Reading, Unordered, bare_text, is_ambiguous, is_local_date, is_time_of_day, readings, sort_readings,
    text_of, two_readings, visible_line,
};
pub(crate) use placement::{Hazard, Placement, Quotes};
pub(crate) use quote::{
    CommandKind, Privilege, Shell, Transfer, as_root_anywhere, name_command, with_environment,
};
pub use quote::{CommandLine, as_root_text, quote};
pub use secret::Secret;
pub(crate) use secret::{has_mask, masked_secrets, note_masked_output, unmasked_forms};
pub(crate) use stored::StoredValue;
pub(crate) use table::{Row, Table};
pub use truth::Truth;
pub(crate) use types::Column;
pub use types::Type;
pub(crate) use unit::{
    Version, read_duration, read_percent, read_ratio, read_size, read_version, write_duration, write_size,
};
