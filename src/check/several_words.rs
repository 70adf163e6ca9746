//! Finds a text that is meant as several arguments, or as none. A command gets it as one.

use super::error::misleading::Misreading;
use crate::value::Placement;

/// What is wrong if the value of this name has this text at this place.
pub(super) fn misread_words(name: &str, text: &str, placement: &Placement) -> Option<Misreading> {
    if placement.is_exception {
        return text.is_empty().then_some(Misreading::EmptyException);
    }
    if placement.hazard.is_some() || placement.is_joined || placement.is_program {
        return None;
    }
    if text.is_empty() {
        // After `-p`, a password or a prefix may be empty on purpose.
        let names_options = |word: &str| {
            ["arg", "extra", "flag", "opt"]
                .iter()
                .any(|it| word.starts_with(it))
        };
        let is_option = placement.is_among_options && name.split(['-', '_']).any(names_options);
        return (placement.misreads_empty || is_option).then_some(Misreading::EmptyArgument);
    }
    let words = Vec::from_iter(text.split(' ').filter(|it| !it.is_empty()));
    let [first, second, ..] = words[..] else {
        return None;
    };
    let is_option =
        |word: &str| word.starts_with('-') && word.trim_start_matches('-').starts_with(char::is_alphanumeric);
    let has_options = is_option(first) && (!first.contains('=') || is_option(second));
    let stem = |word: &str| word.replace(|it: char| it.is_ascii_digit(), "");
    let has_names = name.ends_with('s') || words.iter().all(|it| stem(it) == stem(first));
    let is_several = (placement.is_among_options && has_options)
        || (placement.is_among_assignments && words.iter().all(|it| it.contains('=')))
        || (placement.names_file && has_names);
    is_several.then_some(Misreading::TextAsOneName)
}
