//! The failures that do not stop a command: as `check` foresees them, and as a host reports them.

use shuck_ast::{BinaryOp, Command, CompoundCommand, Stmt, StmtSeq, StmtTerminator};

use super::pipes::find_pipes;
use super::read::parse_strictly;
use super::statuses::{
    Statuses, begins_with_status, is_grep, is_search, last_part, sets_errexit, turns_errexit,
};
use super::tree::{
    WordRole, all_statements, children, program_name, substitutions, wrapped_program, written_arguments,
};
use super::{PLACE_MARK, WARNING_MARK};

/// A loop may fail in thousands of turns.
const MOST_WARNINGS: usize = 10;

/// Commands that do not fail, or whose failure changes nothing for the next one.
const CERTAIN: &str = ": basename date dirname echo hostname id jobs nproc printf pwd seq set shift shopt sleep trap true \
    umask uname unset whoami yes";

/// Commands that answer a question with their status.
const TESTS: &str = "[ cmp command getent mountpoint pidof test type which";

/// How a failure gets past the prelude.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LossKind {
    /// A statement that another follows, in a text that manages its own statuses.
    Statement,
    /// The `a` of `a && b`, or of `! a`, if another statement follows.
    Condition,
    /// `$( )` in an argument.
    Substitution,
    /// A command before a single `grep`, which takes its failure for a no.
    Grep,
}

#[derive(Debug, Clone, Copy)]
pub struct Loss {
    pub kind: LossKind,
    pub at: usize,
    /// Whether it stands at a `;` of a single line without blocks.
    pub is_at_semicolon: bool,
}

/// The first loss of each kind.
pub(crate) fn find_losses(text: &str) -> Vec<Loss> {
    let Ok(body) = parse_strictly(text) else {
        return Vec::new();
    };
    let statements = all_statements(&body);
    let is_set = |statement: &Stmt| program_name(statement, text).as_deref() == Some("set");
    // Whoever says `set +e` drops statuses on purpose.
    if statements
        .iter()
        .any(|(it, _)| is_set(it) && turns_errexit('+', &written_arguments(it, text)))
    {
        return Vec::new();
    }
    let statuses = Statuses::of(&body, text);
    let mut search = Search {
        text,
        goes_on: (statuses.is_managed && !statements.iter().any(|(it, _)| sets_errexit(it, text)))
            .then_some(LossKind::Statement),
        is_one_line: !text.contains('\n')
            && !statements.iter().any(|(it, _)| {
                is_set(it) || matches!(it.command, Command::Compound(_) | Command::Function(_))
            }),
        found: Vec::new(),
    };
    search.sequence(&body, false);
    for pipe in find_pipes(&statements) {
        if let [first, last] = pipe.parts[..]
            && is_grep(&wrapped_program(last, text))
            && may_fail(first, text)
            && !statuses.has_own_pipes
        {
            search.note(LossKind::Grep, pipe.signs[0]);
        }
    }
    let mut found = search.found;
    found.sort_by_key(|loss| (loss.kind, loss.at));
    found.dedup_by_key(|loss| loss.kind);
    found
}

struct Search<'t> {
    text: &'t str,
    /// Why the text goes on after a failed statement at this place, if it does.
    goes_on: Option<LossKind>,
    is_one_line: bool,
    found: Vec<Loss>,
}

impl Search<'_> {
    fn note(&mut self, kind: LossKind, at: usize) {
        self.found.push(Loss {
            kind,
            at,
            is_at_semicolon: false,
        });
    }

    /// `is_followed` says whether more runs after the last of these statements.
    fn sequence(&mut self, body: &StmtSeq, is_followed: bool) {
        for (index, statement) in body.iter().enumerate() {
            let next = body.as_slice().get(index + 1);
            let is_used = matches!(statement.terminator, Some(StmtTerminator::Background(_)))
                || next.is_some_and(|next| begins_with_status(next, self.text));
            let count = self.found.len();
            self.statement(statement, !is_used && (is_followed || next.is_some()));
            let Some(sign) = statement.terminator_span.filter(|_| self.is_one_line) else {
                continue;
            };
            for loss in self.found[count..]
                .iter_mut()
                .filter(|loss| loss.kind <= LossKind::Condition)
            {
                (loss.at, loss.is_at_semicolon) = (sign.start.offset(), true);
            }
        }
    }

    fn statement(&mut self, statement: &Stmt, is_followed: bool) {
        let (text, start) = (self.text, statement.span.start.offset());
        if statement.negated && is_followed {
            return self.note(LossKind::Condition, start);
        }
        for (role, substitution) in substitutions(statement) {
            let is_assigned =
                role == WordRole::Assigned && program_name(statement, text).as_deref() == Some("");
            if !is_assigned && substitution.body.iter().any(|inner| may_fail(inner, text)) {
                self.note(LossKind::Substitution, substitution.at.start);
            }
            self.sequence(substitution.body, false);
        }
        match &statement.command {
            Command::Binary(list) if list.op == BinaryOp::Or => self.statement(&list.right, is_followed),
            Command::Binary(list) if list.op == BinaryOp::And => {
                if is_followed && may_fail(&list.left, text) {
                    self.note(LossKind::Condition, list.op_span.start.offset());
                }
                let outer = self.goes_on.replace(LossKind::Condition);
                self.statement(&list.left, false);
                self.goes_on = outer;
                self.statement(&list.right, is_followed);
            }
            Command::Compound(CompoundCommand::BraceGroup(body) | CompoundCommand::Subshell(body)) => {
                self.sequence(body, is_followed);
            }
            Command::Compound(CompoundCommand::If(branch)) => {
                branch
                    .condition
                    .iter()
                    .for_each(|test| self.statement(test, false));
                let further = branch.elif_branches.iter().map(|(_, body)| body);
                for body in [&branch.then_branch]
                    .into_iter()
                    .chain(further)
                    .chain(&branch.else_branch)
                {
                    self.sequence(body, is_followed);
                }
            }
            Command::Compound(CompoundCommand::Case(case)) => {
                case.cases
                    .iter()
                    .for_each(|item| self.sequence(&item.body, is_followed));
            }
            Command::Compound(CompoundCommand::For(turns)) => self.sequence(&turns.body, true),
            Command::Compound(CompoundCommand::While(turns)) => self.sequence(&turns.body, true),
            Command::Compound(CompoundCommand::Until(turns)) => self.sequence(&turns.body, true),
            _ => {
                let is_command = matches!(statement.command, Command::Simple(_) | Command::Binary(_));
                if let Some(kind) = self.goes_on
                    && is_followed
                    && is_command
                    && may_fail(statement, text)
                {
                    self.note(kind, start);
                }
                children(statement)
                    .into_iter()
                    .for_each(|inner| self.statement(inner, false));
            }
        }
    }
}

/// Whether a statement may fail, other than by saying no, or in a way that always stops the command.
fn may_fail(statement: &Stmt, text: &str) -> bool {
    match &statement.command {
        _ if statement.negated => false,
        Command::Binary(list) if list.op == BinaryOp::Or => may_fail(&list.right, text),
        Command::Binary(list) if list.op == BinaryOp::And => {
            may_fail(&list.left, text) || may_fail(&list.right, text)
        }
        Command::Binary(pipe) => {
            !is_search(&wrapped_program(last_part(statement), text))
                && (may_fail(&pipe.left, text) || may_fail(&pipe.right, text))
        }
        Command::Simple(_) if program_name(statement, text).as_deref() == Some("") => {
            let all = substitutions(statement);
            all.iter()
                .any(|(_, it)| it.body.iter().any(|inner| may_fail(inner, text)))
        }
        Command::Simple(_) => {
            let program = wrapped_program(statement, text);
            let is_listed = CERTAIN.split(' ').chain(TESTS.split(' ')).any(|it| it == program);
            let is_question = written_arguments(statement, text)
                .iter()
                .any(|it| it.starts_with("is-"));
            !(is_listed || is_question || is_search(&program) || program == "cd")
        }
        _ => children(statement).into_iter().any(|inner| may_fail(inner, text)),
    }
}

/// Whether a text is a single statement, and neither a list nor a pipe.
pub fn is_one_command(text: &str) -> bool {
    parse_strictly(text)
        .is_ok_and(|body| matches!(body.as_slice(), [only] if !matches!(only.command, Command::Binary(_))))
}

/// Whether standard error is worth a note. A warning of the prelude has its own, and `set -x` may show passwords.
pub(crate) fn is_complaint(errors: &str) -> bool {
    let mut lines = errors
        .lines()
        .filter(|line| !line.trim().is_empty() && !line.starts_with(PLACE_MARK));
    lines.next().is_some() && !errors.contains(WARNING_MARK) && !errors.lines().any(|it| it.starts_with('+'))
}

/// Removes the warnings of the prelude from a command's standard error, and returns the different ones.
pub fn take_warnings(errors: &mut String) -> Vec<String> {
    let mut warnings = Vec::new();
    for warning in take_marked(errors, WARNING_MARK) {
        if warnings.len() < MOST_WARNINGS && !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }
    warnings
}

/// Removes the places of failures from a command's standard error, and names the last: `line 2, part 1 of a pipe, tar`.
pub(crate) fn take_place(errors: &mut String) -> Option<String> {
    let mut places = take_marked(errors, PLACE_MARK);
    let last = places.pop()?;
    // A failed pipe reports its part, and then its line. The program's name is the only word that is not quorate's.
    match places.pop() {
        Some(part) if last.starts_with("line") && part.starts_with("part") => Some(format!("{last}, {part}")),
        _ => Some(last),
    }
}

fn take_marked(errors: &mut String, mark: &str) -> Vec<String> {
    let mut marked = Vec::new();
    if !errors.contains(mark) {
        return marked;
    }
    for line in std::mem::take(errors).split_inclusive('\n') {
        let (before, after) = line.split_once(mark).unzip();
        errors.push_str(before.unwrap_or(line));
        marked.extend(after.map(|it| it.trim_end().to_owned()));
    }
    marked
}
