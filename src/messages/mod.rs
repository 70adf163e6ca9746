//! Messages that several parts of quorate print, each written once.
//!
//! Code calls a message as a function: `messages::no_answer_to(&node, &command, &why)`.

mod evaluate;
mod inventory;
mod library;
mod lock;
mod run;
mod service;
mod value;

pub(crate) use evaluate::*;
pub(crate) use inventory::*;
pub(crate) use library::*;
pub(crate) use lock::*;
pub(crate) use run::*;
pub(crate) use service::*;
pub(crate) use value::*;

/// Defines messages: a function for each.
macro_rules! messages {
    ($($name:ident($($parameter:ident),*) = $text:literal;)*) => {
        $(messages!(@function $name($($parameter),*) $text);)*
    };
    (@function $name:ident() $text:literal) => {
        #[doc = $text]
        pub(crate) const fn $name() -> &'static str {
            $text
        }
    };
    (@function $name:ident($($parameter:ident),+) $text:literal) => {
        #[doc = $text]
        pub(crate) fn $name($($parameter: &dyn std::fmt::Display),+) -> String {
            format!($text)
        }
    };
}
use messages;
