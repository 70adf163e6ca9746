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

pub use data::CommandText;
pub use data::Value;
pub(crate) use data::{Piece, Spelled, ValueError};
pub(crate) use decimal::Decimal;
pub use masking::masked_facts;
pub(crate) use masking::unmasked_value;
pub use order::Reading;
pub(crate) use order::{
    Unordered, bare_text, is_ambiguous, is_local_date, is_time_of_day, readings, sort_readings, text_of,
    two_readings, visible_line,
};
pub(crate) use placement::{Hazard, Placement, Quotes};
pub use quote::{CommandKind, Privilege, Shell, Transfer, as_root_anywhere, name_command, with_environment};
pub use quote::{CommandLine, as_root_text, quote};
pub use secret::Secret;
pub use secret::note_masked_output;
pub(crate) use secret::{has_mask, masked_secrets, unmasked_forms};
pub use stored::StoredValue;
pub use table::{Row, Table};
pub use truth::Truth;
pub use types::Column;
pub use types::Type;
pub use unit::{Version, read_duration, read_percent, read_ratio, write_duration, write_size};
pub(crate) use unit::{read_size, read_version};
