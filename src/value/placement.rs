//! What a value must be like to stay text at its place in a command.

use super::quote::has_stray_line_end;
use super::shape::{DOUBTED_SHAPES, REFUSED_SHAPES, find_shape};
use super::{Echo, Type, Value, has_mask, quote};
use crate::lazy_regex::LazyRegex;
use crate::messages;

/// A place in a command where quotes do not protect a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Hazard {
    /// Inside the shell's own quotes.
    Quotes,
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

/// What a program other than the shell reads in a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ProgramCode {
    /// `&` and backslashes, as sed does in a replacement.
    Replacement,
    /// Each single space, as `cut -d' '` does.
    Spaces,
    Escapes,
    /// Brackets, as in the path of a `fetch`.
    Pattern,
    /// Backslashes and `%`, as in a part of the format of `printf`.
    Format,
    Variables,
    Octal,
    /// The only item of an array of bash.
    Array,
    /// The rest are places in the text of `input=`.
    DoubleQuotes,
    SingleQuotes,
    Indentation,
}

/// The place of a value in a command or a path.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Placement {
    pub hazard: Option<Hazard>,
    /// Whether it touches other text, which only the first or last item of a list would get.
    pub is_joined: bool,
    /// Whether an empty value would name a whole folder.
    pub needs_text: bool,
    /// Whether it is in the list of a `for`, where no item means no turn.
    pub is_loop: bool,
    /// Whether it touches another value, which may end with the `/` of that folder.
    pub touches_value: bool,
    /// Whether bash may evaluate it through a variable or an argument. It would run the substitution in `a[$(…)]`.
    pub may_be_evaluated: bool,
    /// Whether the shell would take `A=1` for an assignment here, digits for a descriptor, `a,b` for a list in braces,
    /// or `^` for a negation in brackets.
    pub may_become_syntax: bool,
    /// Whether it stands in `${ }` or `[[ ]]`, where a `/`, a `%` or a leading sign is an operator unless it is in quotes.
    pub stands_among_operators: bool,
    /// Whether it follows a variable of the shell, whose name it would lengthen.
    pub follows_name: bool,
    /// Whether it touches a variable's name or a `>` where quotes cannot part them.
    pub touches_syntax: bool,
    /// Whether it is an argument of `grep`, to which an empty line is a pattern that matches everything.
    pub is_search: bool,
    /// Whether it is all of that argument.
    pub is_whole_pattern: bool,
    /// Whether the command means something else without this word, as `find` and `test` do.
    pub needs_item: bool,
    /// Whether it is the last argument of a program that may take no argument to mean everything.
    pub may_widen: bool,
    /// Whether it is the name of a file or an item of a loop, where several lines were meant to be several words.
    pub needs_one_line: bool,
    /// Whether a line end around a single line would be taken for a part of the word.
    pub needs_bare_line: bool,
    /// Whether it is the name of a file, and not an item of a loop.
    pub names_file: bool,
    /// Whether `rm -f` or `test` gets that name, and does not fail if there is no such file.
    pub may_be_missing: bool,
    /// Whether `rm -r` gets that name.
    pub is_removed_folder: bool,
    /// Whether a program may read it that does not know quorate's units.
    pub may_lose_unit: bool,
    /// Whether it is a whole argument where options stand, and no long option may take it as its value.
    pub is_among_options: bool,
    /// Whether the program takes an empty argument there for its pattern, its code or the current folder.
    pub misreads_empty: bool,
    /// Whether it is a whole argument of a program that takes `NAME=value`.
    pub is_among_assignments: bool,
    /// Whether several assignments in one measured text would become the value of the first.
    pub refuses_assignments: bool,
    /// The same for several options, as in `--exclude=a --exclude=b`.
    pub refuses_options: bool,
    /// Whether it is all of a pattern of `case`, `[[ ]]` or `${name%…}`, and a measured wildcard in it was meant as one.
    pub refuses_wildcard: bool,
    /// Whether a pattern, a leading `~/` or several names in that name were meant for the shell.
    pub refuses_pattern: bool,
    /// Whether it may come from output in which quorate has replaced a secret.
    pub refuses_mask: bool,
    /// Whether it may be a `true` from JSON that the command writes as JSON again.
    pub refuses_bool: bool,
    /// Whether `echo` prints it in a value of type `command`, which may run where `echo` reads backslashes.
    pub refuses_backslash: bool,
    /// Whether a variable carries it to such an `echo`. Its backslashes must then not look like written escapes.
    pub separates_backslashes: bool,
    /// Whether it would match nothing with a blank at an end, and that would count as an answer.
    pub refuses_padding: bool,
    /// The same for several numbers in one text.
    pub refuses_numbers: bool,
    /// Whether sed would put its match in place of a measured `&`.
    pub refuses_ampersand: bool,
    /// Whether `test` compares it as a number, and its error for `95%` could choose a branch.
    pub refuses_amount: bool,
    /// The written word that `test` compares it with.
    pub compared_word: Option<String>,
    /// With one of these in it, a search for processes in the same command would find its own shell.
    pub sought_words: Vec<String>,
    /// Whether the run warns if it is empty or `null`.
    pub doubts_empty: bool,
    /// The same if it begins with `~/`, or has a blank at an end.
    pub doubts_edges: bool,
    /// The same if it is one text that looks like a list.
    pub doubts_items: bool,
    /// The same if it turns out to be a boolean.
    pub doubts_bool: bool,
    /// The same if it turns out to have several items or fields.
    pub doubts_list: bool,
    /// Whether it is a part of a line that goes into a file or an input, and not a word of its own.
    pub is_in_line: bool,
    pub code: Option<ProgramCode>,
    /// Whether it is data in a template of `match`.
    pub refuses_brace: bool,
    /// Whether it follows `=~`, where quotes turn a regular expression into plain text.
    pub is_pattern: bool,
    /// Whether it is a pattern of `case`, `[[ ]]` or `${name%…}`, where quotes turn a `*` into plain text.
    pub is_glob: bool,
    /// Whether its program wants one word of data there, and so would not run a `command`.
    pub is_data: bool,
    /// Whether it is printed into a file or a pipe.
    pub is_printed_for_use: bool,
    /// Whether it stands between the bare brackets of a pattern for files, where `b-p` is a range.
    pub is_in_brackets: bool,
    /// Whether a variable of the shell gets it.
    pub is_assigned: bool,
    /// It is the value in `awk -v name=VALUE`.
    pub is_awk_variable: bool,
    /// It may be a list from JSON, which would lose its brackets.
    pub may_be_array: bool,
    /// It names the one item that a loop spares.
    pub is_exception: bool,
    /// Whether it is a whole statement among others, so that a `command` with several parts needs braces.
    pub is_statement: bool,
    /// Whether it is a `command` with nothing around it.
    pub is_whole_command: bool,
    /// Whether it is a `command` inside a command that gets checks.
    pub is_inner_command: bool,
    /// Whether it names a program or the operator of a test, and so decides which checks the command needs.
    pub decides_checks: bool,
    /// What such a value is known to be.
    pub known_texts: Vec<String>,
    /// Whether it follows a wrapper such as `sudo`, which would get only the first part of a `command`.
    pub is_wrapped: bool,
    /// Whether `sudo -i` or `sudo -s` hands it to a shell. They escape all but `$`, and lose line breaks.
    pub meets_login_shell: bool,
    /// Whether more of the command follows on its line, which a comment in a `command` would hide.
    pub is_followed: bool,
    /// Whether it is a `command` in the `input=` of a shell, which gets the checks of its pipes.
    pub is_input_program: bool,
    /// Whether a second shell may get what the first has made of it. That may well be harmless, so `check` only warns.
    pub may_reach_shell: bool,
    /// Whether it goes in without quotes, as it always has at this place.
    pub is_unquoted: bool,
    /// Whether it is the whole program of a second shell.
    pub is_program: bool,
    /// The `echo` that would print it unchanged.
    pub echo: Echo,
    /// A default that the author has written, and so has meant for this place.
    pub default: Option<String>,
}

impl Hazard {
    /// Where the value stands, and what to write instead.
    pub(crate) fn describe(&self) -> (&'static str, &'static str) {
        match self {
            Hazard::Quotes => (
                "inside shell quotes",
                "remove the quotes: quorate quotes every value itself",
            ),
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

impl Placement {
    pub(crate) fn at(hazard: Hazard) -> Placement {
        Placement {
            hazard: Some(hazard),
            ..Placement::default()
        }
    }

    /// Whether some value would be refused here, or not quoted as usual.
    pub(crate) fn has_rule(&self) -> bool {
        self.hazard.is_some()
            || self.needs_text
            || self.needs_item
            || self.is_whole_command
            || self.is_inner_command
            || self.decides_checks
            || self.touches_value
            || self.doubts_bool
            || !self.sought_words.is_empty()
            || !self.rules().is_empty()
    }

    /// A letter for each rule of the place, as `placed_words` and the table of shapes know them.
    pub(crate) fn rules(&self) -> String {
        let default = self.default.as_deref();
        let rules = [
            (self.is_joined, 'j'),
            (self.needs_text && default != Some(""), 't'),
            (self.may_become_syntax, 's'),
            (self.hazard == Some(Hazard::Arithmetic), 'a'),
            (self.follows_name, 'n'),
            (self.needs_one_line, 'l'),
            (self.needs_bare_line, 'b'),
            (self.needs_bare_line && self.is_search, 'r'),
            (self.may_be_evaluated, 'e'),
            (self.is_statement, 'g'),
            (self.is_wrapped, 'w'),
            (self.is_followed, 'c'),
            (self.meets_login_shell, 'u'),
            (self.stands_among_operators, 'o'),
            (self.refuses_pattern, 'p'),
            (self.refuses_assignments, 'v'),
            (self.refuses_options, 'z'),
            (self.refuses_wildcard, 'h'),
            (self.refuses_mask, 'm'),
            (self.refuses_bool, 'y'),
            (self.is_unquoted, 'x'),
            (self.refuses_backslash, 'k'),
            (self.is_loop && self.needs_text, 'f'),
            (self.needs_item && default != Some(""), 'i'),
            (self.refuses_padding, 'B'),
            (self.refuses_numbers, 'K'),
            (self.refuses_ampersand, 'R'),
            (self.doubts_empty && default != Some(""), 'E'),
            (self.doubts_edges, 'W'),
            (self.doubts_items, 'L'),
            (self.doubts_items && !self.is_in_line, 'C'),
            (self.doubts_edges && !self.is_in_line, 'T'),
            (self.doubts_items && self.code == Some(ProgramCode::Array), 'M'),
            (self.code == Some(ProgramCode::Replacement), 'S'),
            (self.code == Some(ProgramCode::Escapes), 'P'),
            (self.code == Some(ProgramCode::Format), 'F'),
            (self.code == Some(ProgramCode::Variables), 'D'),
            (self.code == Some(ProgramCode::Octal), 'O'),
            (self.code == Some(ProgramCode::DoubleQuotes), 'Q'),
            (self.code == Some(ProgramCode::SingleQuotes), 'A'),
            (self.code == Some(ProgramCode::Indentation), 'I'),
            (self.code == Some(ProgramCode::Spaces), 'G'),
            (self.code == Some(ProgramCode::Pattern), 'Z'),
            (self.is_in_brackets, 'Y'),
            (self.refuses_amount, 'N'),
            (self.doubts_list, 'J'),
        ];
        rules
            .iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, letter)| letter)
            .collect()
    }

    /// The same place, between the texts of the values that it touches.
    pub(crate) fn beside(&self, [before, after]: [String; 2]) -> Placement {
        let touches_folder = before.ends_with(['/', '*']) || after.starts_with(['/', '*']);
        Placement {
            needs_text: self.needs_text || (self.touches_value && touches_folder),
            ..self.clone()
        }
    }

    /// Drops the rules that only a measured value needs.
    pub(crate) fn trust_written_value(&mut self) {
        (self.needs_text, self.touches_value, self.refuses_brace) = (false, false, false);
        (self.refuses_assignments, self.refuses_options) = (false, false);
        // Whoever passes a text does not see the quotes that it will stand in.
        self.code.take_if(|it| *it != ProgramCode::DoubleQuotes);
        self.trust_shape();
    }

    /// Drops the rules for empty, padded or list-like text, which only measured values need.
    pub(crate) fn trust_shape(&mut self) {
        (self.refuses_padding, self.refuses_numbers, self.refuses_ampersand) = (false, false, false);
        (self.doubts_empty, self.doubts_edges, self.doubts_items) = (false, false, false);
        self.compared_word = None;
    }

    /// Why a value that may stand here is unlikely to be meant.
    pub(crate) fn doubt(&self, value: &Value, name: &str) -> Option<String> {
        if self.doubts_bool && value.has_bool() {
            return Some(messages::bool_as_yes(&format!("${name}")));
        }
        for word in &self.sought_words {
            if value.to_string().to_ascii_lowercase().contains(word) {
                return Some(messages::found_by_own_search(&name));
            }
        }
        let is_several = match value {
            Value::List(items) => items.len() > 1,
            Value::Nodes(nodes) => nodes.len() > 1,
            _ => matches!(value, Value::Row(_)),
        };
        if self.doubts_list && is_several {
            return Some(messages::items_in_text(&name));
        }
        find_shape(&DOUBTED_SHAPES, &self.rules(), &value.flat_texts(), name)
    }

    /// The text of a `command` as a part of another, or why it cannot stand here.
    pub(crate) fn code(&self, text: String, name: &str) -> Result<String, String> {
        let last_line = unquoted(&text)
            .lines()
            .last()
            .unwrap_or_default()
            .replace('\t', " ");
        if self.is_followed && last_line.contains(" #") {
            return Err(messages::comment_hides_rest(&name));
        }
        if self.is_wrapped && has_second_statement(&text) {
            return Err(messages::wrapped_parts(&name));
        }
        static PARTS: LazyRegex = LazyRegex::new(r"[^<>|]&([^>]|$)|\|\||;");
        if !self.is_statement || !(text.contains(['#', '\n']) || PARTS.is_match(&unquoted(&text))) {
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

    /// The value as words of a command, or why it cannot stand here.
    pub(crate) fn words(&self, value: &Value, name: &str) -> Result<String, String> {
        let items = match value {
            Value::Command(_) => return self.code(value.command_words(), name),
            Value::Bool(_) if self.refuses_bool => return Err(messages::bool_in_json(&name)),
            Value::List(_) => value.flat_texts(),
            other if self.hazard == Some(Hazard::Arithmetic) && other.kind() == Type::Int => {
                vec![other.plain().to_string()]
            }
            other => vec![other.to_string()],
        };
        if self.refuses_brace && items.iter().any(|it| it.contains(['{', '}'])) {
            return Err(messages::brace_in_template(&name));
        }
        if self.refuses_mask && items.iter().any(|it| has_mask(it)) {
            return Err(messages::masked_value(&name));
        }
        if self.is_joined && items.len() != 1 {
            return Err(messages::list_touches_text(&name, &items.len()));
        }
        let lacks_item = self.needs_item && matches!(value, Value::List(_)) && items.concat().is_empty();
        let lacks_text =
            self.needs_text && (items.iter().any(String::is_empty) || (items.is_empty() && !self.is_loop));
        if (lacks_item || lacks_text) && self.default.as_deref() != Some("") {
            return Err(messages::empty_in_path(&name));
        }
        if self.needs_bare_line
            && items
                .iter()
                .any(|it| has_stray_line_end(it) || (self.is_search && it.ends_with('\n')))
        {
            return Err(messages::ended_line(&name));
        }
        if let Some(why) = find_shape(&REFUSED_SHAPES, &self.rules(), &items, name) {
            return Err(why);
        }
        if self.refuses_pattern && items.iter().any(|it| names_several(it) || it.starts_with("~/")) {
            return Err(messages::quoted_pattern(&name));
        }
        if self.needs_one_line && items.concat().contains('\n') {
            return Err(messages::lines_as_one_word(&name));
        }
        if let Some(hazard) = &self.hazard {
            let is_meant = *hazard == Hazard::SecondShell && self.default == Some(value.to_string());
            let ends_document = |it: &String| matches!(hazard, Hazard::HereDocument(end) if end == it);
            let is_no_number = |it: &String| *hazard == Hazard::Arithmetic && !is_decimal(it);
            if !is_meant
                && items
                    .iter()
                    .any(|it| quote(it) != *it || ends_document(it) || is_no_number(it))
            {
                let (place, help) = hazard.describe();
                return Err(messages::not_text_here(&name, &place, &help));
            }
        }
        if self.is_unquoted {
            return Ok(value.to_string());
        }
        let mut words = Vec::from_iter(items.iter().map(|it| {
            if self.separates_backslashes && it.contains('\\') {
                return String::from_iter(it.split_inclusive('\\').map(quote));
            }
            quote(it).into_owned()
        }));
        for word in words
            .iter_mut()
            .filter(|it| self.stands_among_operators && !it.starts_with('\''))
        {
            if word.contains(['/', '%']) || !word.starts_with(is_name_letter) {
                *word = format!("'{word}'");
            }
        }
        if let Some(first) = words
            .first_mut()
            .filter(|it| self.may_become_syntax && !it.starts_with('\''))
            && (first.contains(['=', ',', '^'])
                || first.contains("..")
                || first.bytes().all(|it| it.is_ascii_digit()))
        {
            *first = format!("'{first}'");
        }
        if let Some(first) = words
            .first_mut()
            .filter(|it| self.follows_name && it.starts_with(is_name_letter))
        {
            *first = format!("'{first}'");
        }
        Ok(words.join(" "))
    }
}

/// Whether a text is more likely a pattern or a row of names than the name of one file.
pub(crate) fn names_several(text: &str) -> bool {
    static PATTERN: LazyRegex =
        LazyRegex::new(r#"\*|\.\?|\[[0-9a-z]-[0-9a-z]\]|\{[^{} "]*(,|\.\.)[^{} "]*\}"#);
    // Names in a row share their folder, their stem, their extension, or what precedes their numbers.
    let words = Vec::from_iter(text.split([' ', '\t']).filter(|it| !it.is_empty()));
    let share = |part: fn(&str) -> Option<&str>| {
        words.len() > 1 && part(words[0]).is_some() && words.iter().all(|it| part(it) == part(words[0]))
    };
    // A blank at an end is left from a list such as `a, b`.
    PATTERN.is_match(text)
        || text.trim_matches([' ', '\t']).len() < text.len()
        || share(|it| Some(it.split_once(['/', '.'])?.0))
        || share(|it| Some(it.rsplit_once('.')?.1))
        || share(numbered_stem)
}

/// What precedes the number in a name. A date or a time has no such stem.
fn numbered_stem(name: &str) -> Option<&str> {
    let stem = &name[..name.find(|it: char| it.is_ascii_digit())?];
    (!stem.is_empty() || name.bytes().all(|it| it.is_ascii_digit())).then_some(stem)
}

/// A command with an `x` for each part in quotes.
fn unquoted(command: &str) -> String {
    static QUOTED: LazyRegex = LazyRegex::new(r#"'[^']*'|"([^"\\]|\\.)*"|\\(?s:.)|\$\([^)]*\)|\$\{[^}]*\}"#);
    QUOTED.replace_all(command.trim(), "x").into_owned()
}

fn has_second_statement(command: &str) -> bool {
    let bare = unquoted(command);
    let bare = bare.trim_end_matches(';');
    ["&&", "||", ";", "\n"].iter().any(|it| bare.contains(it))
}

fn is_name_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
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
