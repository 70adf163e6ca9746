//! What a value must be like to stay text at its place in a command.

use super::secret::has_mask;
use super::{Type, Value, quote};
use crate::lazy_regex::LazyRegex;
use crate::messages;

/// A place in a command where quotes do not protect a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Hazard {
    /// In a here-document that this line ends.
    HereDocument(String),
    Backticks,
    /// In `$(( ))` or beside `-gt` in `[[ ]]`. A word is a variable there, and a leading zero means octal.
    Arithmetic,
    /// In a comment, or after a `\` or `$`.
    NoWord,
    /// In the program of `ssh`, `eval` or `sh -c`.
    SecondShell,
}

/// The shell's own quotes around a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Quotes {
    Single,
    Double,
    /// bash's `$'…'`.
    Escaping,
}

/// The place of a value in a command or a path.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Placement {
    pub hazard: Option<Hazard>,
    pub quotes: Option<Quotes>,
    /// Whether it touches other text, which only the first or last item of a list would get.
    pub is_joined: bool,
    /// Whether it must be one line of text. An empty name is its folder, and an empty pattern matches everything.
    pub needs_text: bool,
    /// Whether the program would mean something else without this argument.
    pub needs_item: bool,
    /// Whether it is a part of the program of `sed`, `awk` or an SQL client.
    pub is_in_code: bool,
    /// Whether it is data in a template of `match`.
    pub is_in_template: bool,
    /// Whether bash may evaluate it through a variable or an argument. It would run the substitution in `a[$(…)]`.
    pub may_be_evaluated: bool,
    /// Whether `sudo -i` or `sudo -s` hands it to a shell. They escape all but `$`, and lose line breaks.
    pub meets_login_shell: bool,
    /// Whether it may come from output in which quorate has replaced a secret.
    pub refuses_mask: bool,
    /// Whether the shell would take `A=1` for an assignment here, digits for a descriptor, `a,b` for a list in braces,
    /// or `^` for a negation in brackets.
    pub may_become_syntax: bool,
    /// Whether it stands in `${ }` or `[[ ]]`, where a `/`, a `%` or a leading sign is an operator unless it is in quotes.
    pub stands_among_operators: bool,
    /// Whether it follows a variable of the shell, whose name it would lengthen.
    pub follows_name: bool,
    /// Whether a variable of the shell gets it.
    pub is_assigned: bool,
    /// Whether it is a whole statement among others, so that a `command` with several parts needs braces.
    pub is_statement: bool,
    /// Whether it follows a wrapper such as `sudo`, which would get only the first part of a `command`.
    pub is_wrapped: bool,
    /// A default that the author has written, and so has meant for this place.
    pub default: Option<String>,
}

impl Hazard {
    /// Where the value stands, and what to write instead.
    pub fn describe(&self) -> (&'static str, &'static str) {
        match self {
            Hazard::HereDocument(_) => ("in a here-document", "pass the text as `input=`"),
            Hazard::Backticks => ("between backticks", "write `\\$( )` in place of the backticks"),
            Hazard::NoWord => (
                "in a comment, in brackets or after an escape",
                "move it into an argument",
            ),
            Hazard::Arithmetic => ("in the shell's arithmetic", "read it as an `int` first"),
            Hazard::SecondShell => (
                "in the program of a second shell",
                "pass it as an argument, as in `sh -c 'rm \\\"\\$1\\\"' sh $name`, or as `input=`; if it is shell code, give it the type `command`",
            ),
        }
    }
}

impl Quotes {
    /// Closes these quotes around words that have their own.
    pub fn around(self, words: &str) -> String {
        match self {
            Quotes::Single => format!("'{words}'"),
            Quotes::Double => format!("\"{words}\""),
            Quotes::Escaping => format!("'{words}$'"),
        }
    }
}

impl Placement {
    pub fn at(hazard: Hazard) -> Placement {
        Placement {
            hazard: Some(hazard),
            ..Placement::default()
        }
    }

    /// The value as words of a command, or why it cannot stand here.
    pub fn words(&self, value: &Value, name: &str) -> Result<String, String> {
        let items = match value {
            Value::Command(_) if self.quotes.is_none() => return self.code(value.command_words(), name),
            Value::List(_) => value.flat_texts(),
            other if self.hazard == Some(Hazard::Arithmetic) && other.kind() == Type::Int => {
                vec![other.plain().to_string()]
            }
            other => vec![other.to_string()],
        };
        // Nothing between quotes would be one empty word.
        if (self.is_joined && items.len() != 1) || (self.quotes.is_some() && items.is_empty()) {
            return Err(format!(
                "the list `${name}` has {count} items, and touches other text in the command; use `each` to \
                 give that text to every item, or `join` to make one word",
                count = items.len()
            ));
        }
        if self.needs_item && items.is_empty() {
            return Err(messages::empty_in_path(&name));
        }
        if let Some(why) = items.iter().find_map(|item| self.refusal(item, name)) {
            return Err(why);
        }
        let quoted = items.iter().enumerate().map(|(index, item)| match quote(item) {
            word if word == *item && self.misreads_bare(item, index == 0) => format!("'{word}'"),
            word => word.into_owned(),
        });
        let words = Vec::from_iter(quoted).join(" ");
        Ok(match self.quotes {
            Some(quotes) if words.contains(['\'', ' ']) => quotes.around(&words),
            _ => words,
        })
    }

    /// Why one text cannot stand here.
    fn refusal(&self, text: &str, name: &str) -> Option<String> {
        static EXPANDED: LazyRegex = LazyRegex::new("\n|[$][-A-Za-z0-9_$]");
        static SUBSCRIPT: LazyRegex = LazyRegex::new(r"[A-Za-z0-9_]\[[^]]*([$][({]|`)");
        let is_default = self.default.as_deref() == Some(text);
        if self.refuses_mask && has_mask(text) {
            return Some(messages::masked_value(&name));
        }
        if self.needs_text && text.is_empty() && !is_default {
            return Some(messages::empty_in_path(&name));
        }
        if self.needs_text && text.contains(['\n', '\r']) {
            return Some(messages::lines_as_one_word(&name));
        }
        if self.is_in_code && text.contains(['\'', '"', '\\', '&', '\n']) && !is_default {
            return Some(format!(
                "`${name}` has a quote mark, a backslash, a `&` or a line break, which this program would \
                 read as code; pass it as data, as with `awk -v` or `psql -v`"
            ));
        }
        if self.is_in_template && text.contains(['{', '}']) {
            return Some(format!(
                "`${name}` has a brace, which `match` would read as a field; match a field, and compare \
                 that with `where`"
            ));
        }
        if self.meets_login_shell && EXPANDED.is_match(text) && !is_default {
            return Some(format!(
                "`sudo -i` and `sudo -s` would change `{name}`, because it has a `$` or a line break; leave \
                 out that option, or pass it as `input=`"
            ));
        }
        if self.may_be_evaluated && SUBSCRIPT.is_match(text) {
            return Some(format!(
                "`${name}` has a substitution in brackets, which bash would run if this command took the \
                 value for a number or a name; pass it as `input=`"
            ));
        }
        let hazard = self.hazard.as_ref()?;
        let is_safe = match hazard {
            Hazard::SecondShell if is_default => true,
            Hazard::HereDocument(end) if end == text => false,
            Hazard::Arithmetic => is_decimal(text),
            _ => quote(text) == text,
        };
        let (place, help) = hazard.describe();
        (!is_safe).then(|| format!("the value of `${name}` would not stay text {place}; {help}"))
    }

    /// Whether a word that needs no quotes elsewhere would be syntax here.
    fn misreads_bare(&self, word: &str, is_first: bool) -> bool {
        let begins_like_name = word.starts_with(|it: char| it.is_ascii_alphanumeric() || it == '_');
        let is_syntax = word.contains(['=', ',', '^'])
            || word.contains("..")
            || word.bytes().all(|it| it.is_ascii_digit());
        if self.quotes.is_some() {
            return is_first && self.follows_name && begins_like_name;
        }
        (self.stands_among_operators && (word.contains(['/', '%']) || !begins_like_name))
            || (is_first && self.may_become_syntax && is_syntax)
            || (is_first && self.follows_name && begins_like_name)
    }

    /// The text of a `command` as a part of another, or why it cannot stand here.
    fn code(&self, text: String, name: &str) -> Result<String, String> {
        static QUOTED: LazyRegex =
            LazyRegex::new(r#"'[^']*'|"([^"\\]|\\.)*"|\\(?s:.)|\$\([^)]*\)|\$\{[^}]*\}"#);
        static PARTS: LazyRegex = LazyRegex::new(r"[^<>|]&([^>]|$)|\|\||;");
        let bare = QUOTED.replace_all(text.trim(), "x");
        let has_second_statement = ["&&", "||", ";", "\n"]
            .iter()
            .any(|it| bare.trim_end_matches(';').contains(it));
        if self.is_wrapped && has_second_statement {
            return Err(format!(
                "`${name}` is several commands, and the program before it would get only the first; send it \
                 to a shell there as `input=`"
            ));
        }
        if !self.is_statement || !(text.contains(['#', '\n']) || PARTS.is_match(&bare)) {
            return Ok(text);
        }
        // Braces need a statement.
        let filler = if text.trim_start().starts_with('#') {
            ":\n"
        } else {
            ""
        };
        Ok(format!("{{ {filler}{text}\n}}"))
    }
}

/// Whether a shell's arithmetic reads a text as people do: whole numbers, perhaps with signs between them.
fn is_decimal(text: &str) -> bool {
    let is_whole = |it: &str| {
        !it.is_empty()
            && it.bytes().all(|it| it.is_ascii_digit())
            && (!it.starts_with('0') || it.len() == 1 || (it.len() == 2 && it < "08"))
    };
    text.strip_prefix('-')
        .unwrap_or(text)
        .split(['+', '-', '/'])
        .all(is_whole)
}
