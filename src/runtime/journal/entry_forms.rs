//! How replies and secret lines are written.

use super::entry::{Entry, Reply};
use crate::transport::{Outcome, TransportError};

/// An entry without paths, whose words are those of a line with a secret in it.
pub(super) fn without_paths(entry: &Entry) -> Entry {
    fn clear(value: &mut serde_json::Value) {
        let serde_json::Value::Object(fields) = value else {
            return;
        };
        if let Some(path) = fields.get_mut("path") {
            *path = serde_json::Value::from("");
        }
        fields.values_mut().for_each(clear);
    }
    let mut value = serde_json::to_value(entry).expect("an entry has no map with odd keys");
    clear(&mut value);
    serde_json::from_value(value).expect("it is an entry still")
}

/// The written form of what came of a command; none of one that was held back or never sent.
pub(super) fn reply_of(replied: &Result<Outcome, TransportError>, may_disconnect: bool) -> Option<Reply> {
    Some(match replied {
        Ok(outcome) => Reply::Ran {
            status: outcome.status,
            output: outcome.output.clone(),
            errors: outcome.errors.clone(),
            is_cut: outcome.is_cut,
        },
        Err(
            TransportError::Unreachable { why, .. }
            | TransportError::Locked { why, .. }
            | TransportError::Refused { why, .. },
        ) => Reply::Unreachable(why.clone()),
        // It cut its own connection, as it may.
        Err(TransportError::Unknown { is_late: false, .. }) if may_disconnect => Reply::Ran {
            status: 0,
            output: String::new(),
            errors: String::new(),
            is_cut: false,
        },
        Err(TransportError::Unknown { why, is_late, .. }) => Reply::Unknown {
            why: why.clone(),
            is_late: *is_late,
        },
        Err(
            TransportError::HeldBack
            | TransportError::Settled
            | TransportError::Unsettled { .. }
            | TransportError::NotWritten { .. },
        ) => return None,
    })
}
