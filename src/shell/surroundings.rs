//! What surrounds a statement of a shell, and so decides what becomes of its status.

use super::fate::Fate;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Surroundings {
    pub fate: Fate,
    /// The fate of the innermost shell, which `set -e` and `exit` end.
    pub shell: Fate,
    /// Whether `fate` holds only because of `set -e`.
    pub relies_on_set_e: bool,
    /// In a condition, the shell ignores `set -e`.
    pub ignores_set_e: bool,
    pub is_inverted: bool,
    pub is_condition: bool,
    /// Whether a failure changes what runs next, and the text may still succeed.
    pub chooses: bool,
    /// Whether a failure ends a substitution in `sh`, although the text expects it to go on.
    pub is_cut_short: bool,
    pub in_subshell: bool,
    pub is_captured: bool,
    pub is_substituted: bool,
    /// In quotes, a pipe has always had the status of its last part.
    pub is_quoted: bool,
}

impl Surroundings {
    pub fn with(self, fate: Fate) -> Self {
        let fate = if self.fate == Fate::Ignored {
            Fate::Ignored
        } else {
            fate
        };
        Surroundings {
            fate,
            relies_on_set_e: false,
            is_condition: false,
            chooses: false,
            is_cut_short: false,
            ..self
        }
    }

    pub fn as_condition(self, fate: Fate) -> Self {
        Surroundings {
            ignores_set_e: true,
            ..self.with(fate)
        }
    }
}
