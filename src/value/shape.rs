//! The shapes of text that a command would misread.

use std::fmt::Display;
use std::sync::OnceLock;

use regex::Regex;

use crate::messages;

/// A kind of text that some places refuse, or warn of.
pub(crate) struct Shape {
    /// Names it among the rules of a place; see `Placement::rules`.
    pub letter: char,
    pub pattern: &'static str,
    pub message: fn(&dyn Display) -> String,
    compiled: OnceLock<Regex>,
}

const fn shape(letter: char, pattern: &'static str, message: fn(&dyn Display) -> String) -> Shape {
    Shape {
        letter,
        pattern,
        message,
        compiled: OnceLock::new(),
    }
}

const PADDED: &str = "^[ \t][^\n]*$|^[^\n]*[ \t]$";
const NUMBERS: &str = "^ *[0-9]+( +[0-9]+)+ *$";

/// These fail the step.
pub(crate) static REFUSED_SHAPES: [Shape; 10] = [
    shape('k', r"\\[abcefnrtv0-7\\]", messages::echoed_backslash),
    shape('u', "\n|[$][-A-Za-z0-9_$]", messages::through_login_shell),
    // Several words, as in a crontab, are more likely plain text.
    shape(
        'h',
        "^[^ \t\n]*([*]|[^ \t\n]\\[[-0-9a-z][-0-9a-z]+\\])[^ \t\n]*$",
        messages::quoted_wildcard,
    ),
    shape(
        'v',
        "^[A-Za-z_][A-Za-z0-9_]*=.*[ \t\n][A-Za-z_][A-Za-z0-9_]*=",
        messages::swallowed_words,
    ),
    shape(
        'z',
        "^--?[A-Za-z][-A-Za-z0-9_.]*=[^ \t\n]*[ \t\n]+--?[A-Za-z]",
        messages::swallowed_words,
    ),
    shape('e', r"[A-Za-z0-9_]\[[^]]*([$][({]|`)", messages::evaluated_value),
    shape('B', PADDED, messages::padded_value),
    shape('K', NUMBERS, messages::numbers_as_one_word),
    shape('N', "^ *-?[0-9]+[.,%A-Za-z]", messages::no_whole_number),
    shape('R', r"(^|[^\\])&", messages::code_to_program),
];

/// These may be meant, so the run only warns.
pub(crate) static DOUBTED_SHAPES: [Shape; 20] = [
    shape('E', "^$", messages::empty_value),
    shape('E', "^null$", messages::null_value),
    shape('W', PADDED, messages::padded_value),
    shape('W', "^[^\n]*[\r\n]+$|^\n+[^\n]+$", messages::ended_line),
    shape('M', "[^ \t\n][ \t\n]+[^ \t\n]", messages::words_as_one_item),
    shape(
        'G',
        "[^ \t\n]( [ \t\n]|\t)[ \t\n]*[^ \t\n]|^[^ ]+\n[^ ]+$",
        messages::blanks_kept,
    ),
    shape('T', "^~/", messages::quoted_tilde),
    shape('L', "^ *[^ \t\n]+(\n *[^ \t\n]+)+$", messages::lines_kept),
    shape('C', NUMBERS, messages::numbers_as_one_word),
    shape('S', r"(^|[^\\])(&|\\[A-Za-z0-9])", messages::code_to_program),
    shape('P', r"\\", messages::code_to_program),
    shape('F', r"\\|%", messages::code_to_program),
    shape('Z', r"\[", messages::read_as_pattern),
    shape('k', "^-[neE]+$", messages::echoed_option),
    // `a-f` and `0-9a-f` are meant as ranges; `db-primary` is not.
    shape(
        'Y',
        "^[^- ][^- ]+-[^ ]+$|^[^ ]+-[^- ][^- ]+$",
        messages::read_as_range,
    ),
    shape('O', "^0+([89]|[1-9][0-9]+)$", messages::read_as_octal),
    shape('Q', "[\"\n\\\\]", messages::ends_quotes),
    shape('A', "(^|[^'])'($|[^'])", messages::ends_quotes),
    shape('I', "\n[^ \t\n]", messages::loses_indentation),
    shape('D', "[$][${]|^[$]", messages::code_to_program),
];

/// The message for the first text that has a shape which the rules name.
pub(super) fn find_shape(shapes: &[Shape], rules: &str, texts: &[String], name: &str) -> Option<String> {
    for text in texts {
        for shape in shapes.iter().filter(|it| rules.contains(it.letter)) {
            let compile = || Regex::new(&format!("(?s){}", shape.pattern)).expect("it is tested");
            if shape.compiled.get_or_init(compile).is_match(text) {
                return Some((shape.message)(&name));
            }
        }
    }
    None
}
