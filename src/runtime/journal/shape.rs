//! Recognises a recorded command whose secrets are no longer the same.

use super::RunHistory;
use super::masking::{LostOutput, fits};
use super::row::{OperationKey, Row, What};
use crate::inventory::MASK;
use crate::transport::StepPath;

/// Whether two paths may be the same, apart from the masks in the turns of their loops.
fn may_be_same(recorded: &StepPath, path: &StepPath) -> bool {
    // Turns with the same masked name are numbered.
    let is_number = |text: &str| {
        text.strip_suffix(')')
            .is_some_and(|it| it.parse::<usize>().is_ok())
    };
    let is_same = |(old, new): (&str, &str)| {
        let plain = old
            .rsplit_once(" (")
            .filter(|it| is_number(it.1))
            .map_or(old, |it| it.0);
        old == new || (old.contains(MASK) && fits(plain, new))
    };
    recorded.as_str().contains(MASK)
        && recorded.parts().count() == path.parts().count()
        && recorded.parts().zip(path.parts()).all(is_same)
}

impl RunHistory {
    fn shape(&self, row: &Row) -> Option<&str> {
        self.masked.get(&row.order)?.shape.as_deref()
    }

    /// Whether a row is this command with other secrets, or another reading of the host. A probe whose secret is
    /// still known must match exactly.
    pub(super) fn has_shape_of(&self, row: &Row, words: &str, acts: bool) -> bool {
        if !matches!(&row.what, What::Command(command) if command.acts == acts) {
            return false;
        }
        let may_differ = self
            .masked
            .get(&row.order)
            .is_some_and(|it| acts || it.is_command_lost);
        (may_differ && self.shape(row).is_some_and(|shape| fits(shape, words)))
            || [row.words(), words]
                .iter()
                .all(|it| it.starts_with(crate::library::READS_HOST))
    }

    /// Whether a change that matches no row may be the one of this row all the same.
    pub(super) fn may_be_repeated_by(&self, row: &Row, key: &OperationKey) -> bool {
        if !row.is_weighty() || row.node() != key.node.as_ref() {
            return false;
        }
        if row.path != key.path {
            return may_be_same(&row.path, &key.path);
        }
        // A filter may have changed a secret, so that it has no mask.
        let mut all = self.masked.values();
        self.shape(row).is_some() || all.any(|it| it.is_command_lost || it.lost_output.is_some())
    }

    pub(super) fn lost_output(&self, row: &Row) -> Option<&LostOutput> {
        self.masked.get(&row.order)?.lost_output.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn masks_stand_for_any_value() {
        for (shape, text, expected) in [
            ("echo *** >> out", "echo 'a b' >> out", true),
            ("echo '***' >> out", "echo ab >> out", true),
            ("psql -U *** -W ***", "psql -U postgres -W new", true),
            ("echo *** >> out", "echo a >> other", false),
            ("ab***ba", "aba", false),
            ("echo", "echo more", false),
        ] {
            assert_eq!(fits(shape, text), expected, "{shape}: {text}");
        }
    }
}
