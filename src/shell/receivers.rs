//! What the program that receives a value makes of an odd one. An unknown program is taken to want one plain word.

use shuck_ast::{Command, CompoundCommand, Stmt};

use super::tree::{WordRole, has_option};
use super::widening::is_exception;
use crate::lazy_regex::LazyRegex;
use crate::value::{Placement, ProgramCode};

/// With one of these, the author expects an empty value.
static EXPECTS_EMPTY: LazyRegex = LazyRegex::new(
    r#"(\[|\btest|&&|\|\||!| -[ao]) -[nz] |\$\{\w+:[-=+?]|= ?(""|'')|(""|'')[|)]|\[ "?[$\p{Co}][\w"]* \]"#,
);

const PRINTERS: [&str; 6] = [":", "echo", "logger", "mail", "printf", "wall"];
const NUMERIC_TESTS: [&str; 6] = [" -eq ", " -ge ", " -gt ", " -le ", " -lt ", " -ne "];

/// A statement that has values among its words.
pub(super) struct Receiver<'s> {
    pub statement: &'s Stmt,
    pub program: &'s str,
    pub arguments: &'s [&'s str],
    pub source: &'s str,
}

static SPLITS_AT_SPACES: LazyRegex = LazyRegex::new(r#"^ *\| *(cut( -f ?\S+)? -d ?|tr )(' '|" ")"#);

impl Receiver<'_> {
    /// `is_saved` says whether what the statement prints goes into a file.
    pub(super) fn add_rules(&self, mark: char, role: WordRole, is_saved: bool, placement: &mut Placement) {
        let (program, arguments) = (self.program, self.arguments);
        let Some((before, after)) = self.source.split_once(mark) else {
            return;
        };
        let is_printed =
            (role == WordRole::Argument && PRINTERS.contains(&program)) || before.trim_end().ends_with("<<<");
        let is_test = ["[", "test"].contains(&program)
            || matches!(
                self.statement.command,
                Command::Compound(CompoundCommand::Conditional(_))
            );
        let is_number = is_test
            && NUMERIC_TESTS
                .iter()
                .any(|it| before.ends_with(it) || after.starts_with(it));
        let asks_for_text = is_test && [" -n ", " -z "].iter().any(|it| before.ends_with(it));
        let is_array = before.rfind("=(") > before.rfind(')');
        let is_search = program.ends_with("grep");
        let is_operator = arguments
            .windows(3)
            .any(|it| it[1].starts_with(mark) && !it[0].starts_with(['-', '!', '=']) && it[2] != "]");
        placement.decides_checks = program.chars().eq([mark]) || (is_test && is_operator);
        let rest = &self.source[self.statement.span.end.offset().min(self.source.len())..];
        placement.is_printed_for_use = is_printed
            && (is_saved || rest.trim_start().starts_with("| ") || before.rfind("$(") > before.rfind(')'));
        // Any other program may be a wrapper such as `docker exec`, unless the value belongs to one of its options.
        let follows_option = ["-cmd ", "-command ", "-hook "]
            .iter()
            .any(|it| before.ends_with(it));
        placement.is_data = match program {
            "printf" => placement.is_printed_for_use,
            _ if before.trim_end().ends_with("<<<") => true,
            _ if is_printed || role != WordRole::Argument || placement.is_wrapped => false,
            _ => is_test || is_search || program == "jq" || follows_option || placement.is_joined,
        };
        placement.doubts_bool = !is_printed || is_saved;
        placement.doubts_empty =
            placement.doubts_bool && !EXPECTS_EMPTY.is_match(self.source) && !self.source.contains("= null");
        placement.doubts_edges =
            !(is_printed || is_number || asks_for_text || (is_search && has_option(arguments, 'x')));
        // `grep` takes each line for a pattern, and `ps` reads a row of ids.
        placement.doubts_items = is_array
            || (role == WordRole::Argument && !(is_printed || is_test || is_search || program == "ps"));
        let has_other_text = match (program, arguments) {
            ("printf", [format, ..]) => format
                .replace("%s", "")
                .replace("\\n", "")
                .contains(char::is_alphanumeric),
            _ => placement.is_joined || arguments.iter().filter(|it| !it.starts_with('-')).count() > 1,
        };
        placement.is_in_line = is_printed && is_saved && has_other_text;
        // In bash, `echo $v` drops the blanks that `cut` would count.
        placement.doubts_edges |= placement.is_in_line || (is_printed && after.starts_with(" | cut "));
        placement.doubts_items |= placement.is_in_line;
        let fills_arguments = program == "set" && arguments.len() == 2 && before.ends_with("-- ");
        if fills_arguments || (before.ends_with("=(") && after.starts_with(')')) {
            placement.code = Some(ProgramCode::Array);
            return;
        }
        if is_test && before.ends_with(' ') && after.chars().next().is_none_or(|it| " ;\n".contains(it)) {
            placement.compared_word = compared_word(before, after);
            // No line of several is that word to `test`.
            placement.doubts_items =
                placement.compared_word.is_some() && (before.ends_with("!= ") || after.starts_with(" !="));
        }
        if role == WordRole::Assigned && reaches_replacement(before, after) {
            placement.code = Some(ProgramCode::Replacement);
        }
        let Some(index) = arguments.iter().position(|it| it.contains(mark)) else {
            return;
        };
        placement.refuses_padding =
            is_exception(program, arguments, index) || (program == "ps" && before.ends_with("p "));
        // An earlier test may keep the value from this place.
        let is_screened = ["case ", " =~ ", "= ", "grep "]
            .iter()
            .any(|it| before.contains(it));
        placement.refuses_amount =
            is_number && !placement.is_joined && self.statement.redirects.is_empty() && !is_screened;
        placement.refuses_numbers = program == "kill";
        // These take one word, and any further item for a file.
        let is_pattern = is_search
            && index + 1 < arguments.len()
            && arguments[..index].iter().all(|it| it.starts_with('-'))
            && arguments[index + 1].starts_with('/');
        placement.doubts_list =
            is_pattern || before.ends_with(" --exclude ") || before.ends_with(" --include ");
        let word = arguments[index].split(mark).next().unwrap_or_default();
        placement.code = match program {
            "sed" if ends_in_replacement(word) => Some(ProgramCode::Replacement),
            "printf" if index == 0 && (placement.is_joined || arguments.len() == 1) => {
                Some(ProgramCode::Format)
            }
            "printf" if index == 0 => Some(ProgramCode::Escapes),
            "printf" if prints_decimal(arguments[0], index) => Some(ProgramCode::Octal),
            "echo" if SPLITS_AT_SPACES.is_match(after) => Some(ProgramCode::Spaces),
            _ if placement.is_awk_variable => Some(ProgramCode::Escapes),
            _ if self.statement.span.slice(self.source).contains("systemd-run ")
                && !arguments.contains(&"--scope") =>
            {
                Some(ProgramCode::Variables)
            }
            _ => None,
        };
        placement.refuses_ampersand = placement.code == Some(ProgramCode::Replacement);
    }
}

/// The plain word on the other side of `=` or `!=`.
fn compared_word(before: &str, after: &str) -> Option<String> {
    let other = [" = ", " == ", " != "]
        .iter()
        .find_map(|sign| match after.strip_prefix(sign) {
            Some(rest) => rest.split([' ', ';', '\n']).next(),
            None => before.strip_suffix(sign)?.rsplit(' ').next(),
        })?;
    let word = ['"', '\'']
        .iter()
        .find_map(|it| other.strip_prefix(*it)?.strip_suffix(*it))
        .unwrap_or(other);
    (crate::value::quote(word) == word).then(|| word.to_owned())
}

/// Whether the start of a program of sed ends after the second `/` of `s/a/b/`.
pub(crate) fn ends_in_replacement(program: &str) -> bool {
    static ESCAPE: LazyRegex = LazyRegex::new(r#"\\.|['"]"#);
    static COMMAND: LazyRegex = LazyRegex::new(r"(?:^|[\s;{=]|^[\d,$]+|^/[^/]*/)s([/|#,@:!~%])");
    let program = ESCAPE.replace_all(program, "");
    let last = COMMAND.captures_iter(&program).last();
    last.is_some_and(|it| program[it.get_match().end()..].matches(&it[1]).count() == 1)
}

/// Whether sed gets the variable that is assigned between these texts as a replacement, and nothing changes it first.
fn reaches_replacement(before: &str, after: &str) -> bool {
    let assignment = before.rsplit([' ', ';', '\n', '(']).next().unwrap_or_default();
    let Some((name, _)) = assignment.split_once('=').filter(|_| after.contains("sed ")) else {
        return false;
    };
    let variable = format!("${name}");
    let after = after.replace(&format!("${{{name}}}"), &format!("{variable}''"));
    after.match_indices(&variable).any(|(at, _)| {
        let line = after[..at].rsplit('\n').next().unwrap_or_default();
        let line = line.rsplit(" && ").next().unwrap_or_default();
        !after[..at].contains(&format!("{name}=$"))
            && !after[at + variable.len()..].starts_with(|it: char| it.is_alphanumeric() || it == '_')
            && line
                .rsplit_once("sed ")
                .is_some_and(|it| ends_in_replacement(it.1))
    })
}

/// Whether a format of `printf` has `%d` for the argument with this number.
fn prints_decimal(format: &str, number: usize) -> bool {
    let format = format.replace("%%", "");
    format
        .split('%')
        .nth(number)
        .is_some_and(|it| it.trim_start_matches(char::is_numeric).starts_with(['d', 'i']))
}
