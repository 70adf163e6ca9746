//! Messages that a run and its expanded script both print, each written once.
//!
//! Code calls a message as a function: `messages::no_answer_to(&node, &command, &why)`. The shell and awk libraries of
//! `expand` name it as `@no_answer_to(…)`, and `quorate expand` puts the text there.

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

/// A message as it is written, for those who put it into a program of another language.
pub(crate) struct Message {
    /// The name of its function.
    pub name: &'static str,
    /// What the function takes, in order.
    pub parameters: &'static [&'static str],
    /// Its text, with each parameter in braces; without parameters, braces are text.
    pub text: &'static str,
}

/// A part of a message.
pub(crate) enum Part {
    /// Text as it is printed.
    Text(&'static str),
    /// The parameter at a place of `parameters`.
    Parameter(usize),
}

impl Message {
    /// Its text, cut at the parameters.
    pub fn parts(&self) -> impl Iterator<Item = Part> {
        let braces: &[char] = if self.parameters.is_empty() {
            &[]
        } else {
            &['{', '}']
        };
        let pieces = self.text.split(braces).enumerate();
        pieces.filter_map(|(index, piece)| match index % 2 {
            0 => (!piece.is_empty()).then_some(Part::Text(piece)),
            _ => {
                let place = self.parameters.iter().position(|name| *name == piece);
                place.map(Part::Parameter)
            }
        })
    }
}

/// Finds a message by its name.
pub(crate) fn find(name: &str) -> Option<&'static Message> {
    all().find(|message| message.name == name)
}

/// All messages.
pub(crate) fn all() -> impl Iterator<Item = &'static Message> {
    let files = [
        evaluate::MESSAGES,
        inventory::MESSAGES,
        library::MESSAGES,
        lock::MESSAGES,
        run::MESSAGES,
        service::MESSAGES,
        value::MESSAGES,
    ];
    files.into_iter().flatten()
}

/// Defines messages: a function for each, and `MESSAGES`, the table of all.
macro_rules! messages {
    ($($name:ident($($parameter:ident),*) = $text:literal;)*) => {
        $(messages!(@function $name($($parameter),*) $text);)*

        /// The messages of this file.
        pub(super) const MESSAGES: &[super::Message] = &[
            $(super::Message {
                name: stringify!($name),
                parameters: &[$(stringify!($parameter)),*],
                text: $text,
            }),*
        ];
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn each_message_has_a_name_of_its_own() {
        let names: BTreeSet<&str> = all().map(|message| message.name).collect();
        assert_eq!(names.len(), all().count());
    }
}
