//! Makes a pipe fail if one of its parts fails.
//!
//! `pipefail` alone also counts a `grep` that finds nothing, and a part that `head` has cut off. So each part but the
//! last hands its status to `_qp`, which decides.

use std::collections::HashSet;
use std::sync::LazyLock;

use shuck_ast::{BinaryOp, Command, CompoundCommand, Stmt};

use super::PLACE_MARK;
use super::read::parse_strictly;
use super::statuses::{Statuses, is_grep, is_search};
use super::tree::{all_statements, flatten, program_name, wrapped_program};

/// `_qp RULE PLACE` follows a part. It is written for any `sh`.
///
/// Status 1 before a `grep` becomes 2, because it would pass for "nothing found".
pub(super) static PART_FUNCTION: LazyLock<String> = LazyLock::new(|| {
    format!(
        "! (set -o pipefail) 2>/dev/null || set -o pipefail; \
         _qp() {{ _qr=$?; case $_qr$1 in 0* | 141* | 1search) return 0 ;; 12[67]* | 129* | 1[3-9][0-9]*) ;; \
         *ignored) return 0 ;; 1asked) _qr=2 ;; esac; command echo \"{PLACE_MARK}$2\" >&2; return $_qr; }}; "
    )
});

/// What a failure of a part means, if the part is not the last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PartRule {
    /// It stands before a single or a negated `grep`, whose answer counts.
    Ignored,
    /// Its status 1 says that it has found nothing.
    Search,
    /// A later search gives the answer of the pipe.
    Asked,
    Counted,
}

impl PartRule {
    /// The rule for one of the programs of a pipe.
    pub fn of(programs: &[String], index: usize, is_negated: bool) -> PartRule {
        match programs {
            [_, last] if is_grep(last) => PartRule::Ignored,
            // `!` would turn the failure into a success, even if `grep` has found what must not be there.
            [.., last] if is_negated && is_grep(last) => PartRule::Ignored,
            _ if is_search(&programs[index]) => PartRule::Search,
            [.., last] if is_search(last) => PartRule::Asked,
            _ => PartRule::Counted,
        }
    }

    /// The status that the part contributes to its pipe, as `_qp` has it.
    pub fn apply(self, status: i32) -> i32 {
        match (self, status) {
            (_, 141) | (PartRule::Search, 1) => 0,
            (_, 126 | 127 | 129..200) => status,
            (PartRule::Ignored, _) => 0,
            (PartRule::Asked, 1) => 2,
            _ => status,
        }
    }

    fn word(self) -> &'static str {
        match self {
            PartRule::Ignored => "ignored",
            PartRule::Search => "search",
            PartRule::Asked => "asked",
            PartRule::Counted => "counted",
        }
    }
}

/// A whole pipe: its parts, and where the signs between them stand.
pub(super) struct Pipe<'t> {
    pub statement: &'t Stmt,
    pub parts: Vec<&'t Stmt>,
    pub signs: Vec<usize>,
}

pub(super) fn find_pipes<'t>(statements: &[(&'t Stmt, bool)]) -> Vec<Pipe<'t>> {
    let (mut pipes, mut seen) = (Vec::new(), HashSet::new());
    // A whole pipe comes before the shorter ones inside it.
    for (statement, _) in statements {
        let (mut parts, mut signs) = (Vec::new(), Vec::new());
        if matches!(&statement.command, Command::Binary(it) if seen.contains(&it.op_span.start.offset())) {
            continue;
        }
        flatten(statement, &mut parts, &mut signs);
        if !signs.is_empty() {
            seen.extend(signs.iter().copied());
            pipes.push(Pipe {
                statement,
                parts,
                signs,
            });
        }
    }
    pipes
}

/// Whether a text has a pipe whose earlier parts count for quorate, and not for a plain shell.
pub fn has_checked_pipe(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let can_fail = |pipe: &Pipe<'_>| {
        let programs = Vec::from_iter(pipe.parts.iter().map(|part| wrapped_program(part, text)));
        let only_prints =
            matches!(&programs[..], [first, _] if ["echo", "printf", "yes"].contains(&first.as_str()));
        !only_prints && PartRule::of(&programs, 0, pipe.statement.negated) != PartRule::Ignored
    };
    !Statuses::of(&body, text).has_own_pipes && find_pipes(&all_statements(&body)).iter().any(can_fail)
}

/// What to insert around the parts of all pipes. `None` if there is no pipe, or the text sees to them itself.
pub(super) fn check_parts(
    statements: &[(&Stmt, bool)],
    statuses: &Statuses,
    source: &str,
) -> Option<Vec<(usize, String)>> {
    if statuses.has_own_pipes || find_pipes(statements).is_empty() {
        return None;
    }
    // Between backticks with escapes, the parser's places are not those of the text. `pipefail` alone checks those.
    let has_escapes = source.contains("\\`");
    let placed = statements
        .iter()
        .copied()
        .filter(|(_, in_backticks)| !(*in_backticks && has_escapes));
    let pipes = find_pipes(&Vec::from_iter(placed));
    let mut insertions = Vec::new();
    for Pipe {
        statement,
        parts,
        signs,
    } in pipes
    {
        let programs = Vec::from_iter(parts.iter().map(|part| wrapped_program(part, source)));
        let mut start = find_start(statement.span.start.offset(), signs[0], source);
        for (index, sign) in signs.into_iter().enumerate() {
            let after_sign = sign
                + if source.get(sign..)?.starts_with("|&") {
                    2
                } else {
                    1
                };
            // A subshell has no jobs.
            let Some(start) = start.replace(after_sign).filter(|_| programs[index] != "jobs") else {
                continue;
            };
            let name =
                programs[index].replace(|it: char| !it.is_ascii_alphanumeric() && !"-_.".contains(it), "");
            let name = if name.is_empty() {
                name
            } else {
                format!(", {name}")
            };
            let selects = is_selecting_loop(parts[index], source);
            let rule = if selects {
                PartRule::Search
            } else {
                PartRule::of(&programs, index, statement.negated)
            };
            let call = format!("_qp {} \"part {} of a pipe{name}\"", rule.word(), index + 1);
            let is_program = matches!(parts[index].command, Command::Simple(_))
                && program_name(parts[index], source).is_none_or(|name| !statuses.defines(&name));
            // The inner subshell takes the SIGPIPE of a built-in. After `||`, a block would not stop at a failure.
            let (before, after) = if is_program || selects {
                ("{ ( ".to_owned(), format!(" ) || {call}; }} "))
            } else {
                (
                    format!(" ( trap '{call} || exit $?; exit 0' 0; ( "),
                    " ) ) ".to_owned(),
                )
            };
            insertions.extend([(start, before), (sign, after)]);
        }
    }
    Some(insertions)
}

/// Whether a part is a loop of only `[ … ] && echo …`, which ends with 1 if its last item is not wanted.
fn is_selecting_loop(part: &Stmt, source: &str) -> bool {
    let Command::Compound(CompoundCommand::For(turns)) = &part.command else {
        return false;
    };
    let [
        Stmt {
            command: Command::Binary(list),
            ..
        },
    ] = turns.body.as_slice()
    else {
        return false;
    };
    list.op == BinaryOp::And && ["echo", "printf"].contains(&wrapped_program(&list.right, source).as_str())
}

/// Where the first part of a pipe begins. The parser's place includes a `!`, and leaves out the brackets of a block.
fn find_start(rough: usize, sign: usize, source: &str) -> Option<usize> {
    let rough = sign - source.get(rough..sign)?.trim_start_matches("! ").len();
    let before = source[..rough].char_indices().rev();
    let brackets = before.take_while(|(_, letter)| letter.is_whitespace() || "({".contains(*letter));
    let mut starts = std::iter::once(rough).chain(brackets.map(|(at, _)| at));
    starts.find(|start| {
        // The lines of a here-document may follow the whole pipe.
        let part = &source[*start..sign];
        let without_documents = part.replace("<<<", "<").replace("<<-", "<").replace("<<", "<");
        [part, &without_documents]
            .iter()
            .any(|text| parse_strictly(text).is_ok_and(|body| body.len() == 1))
    })
}
