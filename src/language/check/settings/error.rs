use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// What is wrong with a module's settings, or with their values in the inventory.
#[derive(Debug, Error, Diagnostic)]
pub(in crate::check) enum SettingError {
    #[error("{place}: the module `{module}` has no setting `{name}`")]
    #[diagnostic(code(check::unknown_setting))]
    Unknown {
        place: String,
        module: String,
        name: String,
        #[help]
        help: String,
    },

    #[error("{place}: `{name}` in [systems.{module}] is invalid: {why}")]
    #[diagnostic(code(check::wrong_setting))]
    WrongValue {
        place: String,
        module: String,
        name: String,
        why: String,
    },

    #[error("{why}")]
    #[diagnostic(code(check::bad_setting_declaration))]
    BadDeclaration {
        why: String,
        #[label("here")]
        at: Span,
    },
}

impl SettingError {
    pub fn declaration(why: impl Into<String>, at: Span) -> SettingError {
        SettingError::BadDeclaration { why: why.into(), at }
    }

    pub fn secret_outside_environment(name: &str, at: Span) -> SettingError {
        let why = format!(
            "`${name}` is a secret setting, so it can be used only in the `environment` of a `client`"
        );
        SettingError::declaration(why, at)
    }
}
