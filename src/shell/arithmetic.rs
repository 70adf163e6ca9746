//! Keeps a shell from taking a text for a number that it is not.
//!
//! bash reads an empty text and a word such as `null` as 0, and `010` as 8. It answers no if it cannot read `95.5`, and
//! after such an error in `$(( ))` it goes on with the next line, even under `set -e`.

use std::collections::HashMap;
use std::ops::Range;

use shuck_ast::{BinaryOp, Command, CompoundCommand, Stmt, StmtSeq};

use super::WARNING_MARK;
use super::extent::{is_one_command, loop_extent};
use super::fate::{Fate, Site};
use super::outcome::{ends_badly, is_bash_test, names_status, numeric_operands};
use super::pipefail::Wrapping;
use super::tree::{
    all_statements, arithmetic_text, assignments, defined_functions, last_in_brackets, program_name, range,
    substitutions,
};
use crate::lazy_regex::LazyRegex;

/// `_qn STATUS EMPTY OCTAL OTHER VALUE…` returns the status. The next three arguments are the [`Reaction`] to an empty
/// value, to an octal one, and to any other that is no number.
pub(super) fn number_test() -> String {
    format!(
        "_qn() {{ _qs=$1 _qz=$2 _qc=$3 _qb=$4; shift 4; for _qv; do \
         while :; do case $_qv in ' '* | -[0-9]*) _qv=${{_qv#?}} ;; *' ') _qv=${{_qv%?}} ;; *) break ;; esac; done; \
         case $_qv in '') _qd=$_qz ;; [0-9]*,*) _qd=$_qb ;; \
         *[!0-9]* | 0*[89]*) _qd=$_qb; case $_qv in [!A-Za-z_]* | *=*) ;; *) eval \"[ \\${{${{_qv%%[!A-Za-z0-9_]*}}+x}} ]\" ;; esac && \
         (: $(($_qv))) 2>/dev/null && continue ;; 0*[1-7]*?) _qd=$_qc ;; *) continue ;; esac; \
         case $_qd in *$_qs*) _q 126 \"arithmetic on '$_qv'\" ;; \
         w) command echo \"{WARNING_MARK}arithmetic has read '$_qv', which is no decimal integer\" >&2 ;; esac; done; return $_qs; }}; "
    )
}

#[derive(Clone, Copy)]
enum Reaction {
    Accept,
    Warn,
    Stop,
    /// The other answer leads to the command's own handling of a failure, which must run.
    StopAt(bool),
}

impl Reaction {
    fn word(self) -> &'static str {
        match self {
            Self::Accept => "-",
            Self::Warn => "w",
            Self::Stop => "01",
            Self::StopAt(true) => "0",
            Self::StopAt(false) => "1",
        }
    }
}

/// For each test that chooses between a failure and the rest of the text, by its place: the answer that goes on.
pub(super) fn find_guards(body: &StmtSeq, text: &str) -> HashMap<Range<usize>, bool> {
    let statements = Vec::from_iter(all_statements(body).into_iter().map(|(it, _)| it));
    let functions: HashMap<_, _> = HashMap::from_iter(defined_functions(body, text));
    let called = |statement: &Stmt| functions.get(program_name(statement, text)?.as_str()).copied();
    let fails = |statement: &Stmt| {
        ends_badly(statement, text)
            || called(last_in_brackets(statement)).is_some_and(|it| ends_badly(it, text))
    };
    let block_fails = |body: &StmtSeq| body.last().is_some_and(fails);
    let mut conditions = Vec::new();
    for statement in &statements {
        match &statement.command {
            Command::Binary(list) if fails(&list.right) => {
                conditions.push((&*list.left, list.op == BinaryOp::Or))
            }
            Command::Compound(CompoundCommand::If(branch)) => {
                let further = branch.elif_branches.iter().map(|(test, body)| (test, body));
                let mut rest_fails = branch.else_branch.as_ref().is_some_and(block_fails);
                for (test, body) in further.rev().chain([(&branch.condition, &branch.then_branch)]) {
                    if block_fails(body) || rest_fails {
                        conditions.extend(test.last().map(|it| (it, !block_fails(body))));
                    }
                    rest_fails &= block_fails(body);
                }
            }
            _ => {}
        }
    }
    let mut guards = HashMap::new();
    while let Some((condition, goes_on)) = conditions.pop() {
        let goes_on = goes_on != condition.negated;
        if guards.contains_key(&range(condition.span)) {
            continue;
        }
        match &condition.command {
            Command::Binary(list) => conditions.extend([(&*list.left, goes_on), (&*list.right, goes_on)]),
            Command::Compound(CompoundCommand::BraceGroup(body) | CompoundCommand::Subshell(body)) => {
                conditions.extend(body.last().map(|it| (it, goes_on)));
            }
            _ => {
                guards.insert(range(condition.span), goes_on);
                let is_assignment = program_name(condition, text).as_deref() == Some("");
                let assigned = substitutions(condition).pop().filter(|_| is_assignment);
                // Its checks would hold for all calls, also for those that expect an error.
                let function = called(condition).filter(|body| {
                    let calls = statements
                        .iter()
                        .filter(|it| called(it).is_some_and(|it| std::ptr::eq(it, *body)));
                    condition.redirects.is_empty() && body.redirects.is_empty() && calls.count() == 1
                });
                let inner = function.or(assigned.and_then(|it| it.1.body.last()));
                // Only a no can hide an error.
                conditions.extend(inner.filter(|_| !goes_on).map(|it| (it, goes_on)));
            }
        }
    }
    guards
}

/// `for ((i = 0; i < n; i++))` does nothing if `n` is `null`.
pub(super) fn check_loop_bounds(body: &StmtSeq, text: &str) -> Vec<Wrapping> {
    let check = |statement: &Stmt| {
        let Command::Compound(CompoundCommand::ArithmeticFor(turns)) = &statement.command else {
            return None;
        };
        let at = loop_extent(range(turns.span), text)?;
        let written = &text[at.clone()];
        let mut head = written.split_once("((")?.1.split(';');
        let own = read_variables(&head.next()?.replace('=', "+"));
        let mut bounds = read_variables(head.next()?);
        bounds.retain(|it| !own.contains(it));
        (!bounds.is_empty() && is_one_command(written)).then(|| Wrapping {
            at,
            before: format!(
                "{{ _qn 0 - {0} {0} {1}; ",
                Reaction::Stop.word(),
                bounds.join(" ")
            ),
            after: "; }".to_owned(),
        })
    };
    Vec::from_iter(all_statements(body).into_iter().filter_map(|(it, _)| check(it)))
}

/// The checks of one statement's arithmetic.
pub(super) struct ArithmeticChecks<'s, 't> {
    pub site: &'s Site<'t>,
    pub text: &'t str,
    /// Whether the status of the text answers a condition of the runbook.
    pub is_question: bool,
    /// From [`find_guards`].
    pub goes_on_at: Option<bool>,
}

impl ArithmeticChecks<'_, '_> {
    /// `find_extent` gives the place of a simple command.
    pub fn wrappings(&self, find_extent: impl Fn() -> Option<Range<usize>>) -> Vec<Wrapping> {
        let (statement, text) = (self.site.statement, self.text);
        // With a redirection of a test, the author expects its errors.
        if self.site.fate == Fate::Ignored || (is_bash_test(statement) && !statement.redirects.is_empty()) {
            return Vec::new();
        }
        let trimmed = |at: Range<usize>| at.start..at.start + text[at].trim_end().len();
        match &statement.command {
            Command::Compound(CompoundCommand::Conditional(test)) => self.conditional(
                trimmed(range(test.span)),
                numeric_operands(&test.expression, text),
            ),
            Command::Compound(CompoundCommand::Arithmetic(sum)) => {
                let at = trimmed(range(sum.span));
                let inner = text[at.clone()]
                    .strip_prefix("((")
                    .and_then(|it| it.strip_suffix("))"));
                Vec::from_iter(inner.and_then(|it| self.calculation(at, it, &format!("(({it}, 1))"))))
            }
            Command::Simple(_) if program_name(statement, text).as_deref() == Some("let") => {
                let at = find_extent().filter(|_| statement.redirects.is_empty());
                Vec::from_iter(at.and_then(|at| {
                    let inner = text[at.clone()].strip_prefix("let ")?;
                    self.calculation(at, &inner.replace(['"', '\''], ""), &format!("let {inner} 1"))
                }))
            }
            Command::Simple(_) => Vec::from_iter(self.expansions(find_extent)),
            _ => Vec::new(),
        }
    }

    /// Each operand is noted in its place, because `[[ -z $n || $n -lt 1 ]]` may never read it.
    fn conditional(&self, at: Range<usize>, operands: Vec<Range<usize>>) -> Vec<Wrapping> {
        let (mut wrappings, mut values, mut notes) = (Vec::new(), String::new(), String::new());
        for at in operands {
            let Some(written) = self.text.get(at.clone()) else {
                continue;
            };
            let bare = written.trim_matches('"');
            let is_whole = ["$?", "$#", "${#"].iter().any(|it| bare.starts_with(it));
            if is_whole || !(is_variable_name(bare) || bare.contains(['$', '`'])) {
                continue;
            }
            let note = format!("_qa{}", at.start);
            let mut trial = String::new();
            // With `${n:-}`, the author expects an empty text.
            let default = if bare.ends_with(":-}") { ":-0" } else { "" };
            let mut read = vec![format!("\"${{{note}{default}}}\"")];
            if let Some(inner) = bare.strip_prefix("$((") {
                read = read_variables(inner);
                if is_repeatable(inner) && !names_status(self.site.statement.span.slice(self.text)) {
                    trial = format!("$( {})", try_first(&format!(": {written}")));
                }
            } else if is_variable_name(bare.trim_matches(['$', '{', '}'])) {
                read = read_variables(bare);
            }
            values.extend(read.iter().map(|it| format!(" ${{{note}+{it}}}")));
            notes += &format!(" {note}");
            let is_quoted = written.len() == bare.len() + 2 && !bare.contains('"');
            let quote = if is_quoted { "\"" } else { "" };
            let (before, after) = (format!("{trial}{quote}${{{note}="), format!("}}{quote}"));
            wrappings.push(Wrapping { at, before, after });
        }
        if !wrappings.is_empty() {
            let reactions = self.reactions(true);
            // The last command has the status of the test, and so runs an `ERR` trap once.
            let after = format!(" && :; _qn $? {reactions}{values} && :; unset{notes}; [ $_qs = 0 ]; }}");
            // A recursive call inherits the notes of its caller.
            let before = if names_status(&self.text[at.clone()]) {
                "{ ".to_owned()
            } else {
                format!("{{ unset{notes}; ")
            };
            wrappings.push(Wrapping { at, before, after });
        }
        wrappings
    }

    /// `(( ))` or `let`. `trial` is the same with the status 0.
    fn calculation(&self, at: Range<usize>, expression: &str, trial: &str) -> Option<Wrapping> {
        let (mut before, mut after) = ("{ ".to_owned(), "; }".to_owned());
        let is_tried = is_repeatable(expression) && self.site.fate != Fate::Handled;
        if is_tried {
            before += &try_first(trial);
        }
        let compares = expression.contains(['<', '>', '!']) || expression.contains("==");
        let mut values = read_variables(expression);
        if compares && is_repeatable(expression) {
            values.extend(read_items(expression));
        }
        let values = values.join(" ");
        if !values.is_empty() {
            // Afterwards, the variable would be a number in any case.
            if is_tried
                && ["++", "--", "+=", "-=", "*=", "/="]
                    .iter()
                    .any(|it| expression.contains(it))
            {
                let is_step = expression.contains("++") || expression.contains("--");
                let octal = if is_step { Reaction::Stop } else { Reaction::Accept };
                before += &format!("_qn 0 - {} {} {values}; ", octal.word(), Reaction::Stop.word());
            }
            after = format!(
                " && :; _qn $? {} {values} && :; [ $_qs = 0 ]; }}",
                self.reactions(compares)
            );
        }
        (is_tried || !values.is_empty()).then_some(Wrapping { at, before, after })
    }

    fn expansions(&self, find_extent: impl Fn() -> Option<Range<usize>>) -> Option<Wrapping> {
        static NOUNSET: LazyRegex = LazyRegex::new(r"\bset (-\w+ )*-\w*u|-o nounset");
        static VARIABLE_DIVISOR: LazyRegex = LazyRegex::new("[/%] *[^ 1-9]");
        let statement = self.site.statement;
        let all = arithmetic_text(statement, self.text);
        let written = statement.span.slice(self.text);
        // In `a=1 b=$((a + 1))`, the variable is not set yet.
        let sets_first = assignments(statement).len() > 1
            || written.contains(":=")
            || (written.contains("<<") && self.text.contains(":="))
            || written.starts_with("eval ");
        let reads_status = names_status(if self.site.is_call { self.text } else { written });
        // Only the end of a subshell lets a command handle such an error.
        let is_handled = self.site.in_subshell && (self.site.fate == Fate::Handled || self.site.is_condition);
        if all.is_empty() || sets_first || reads_status || is_handled {
            return None;
        }
        let mut checks = String::new();
        let mut values = read_variables(&all);
        // The `set -u` of dash does not reach into arithmetic. A counter may rely on that; any other name is a typo.
        if NOUNSET.is_match(self.text) {
            for value in &mut values {
                let name = value.trim_start_matches("\"${").trim_end_matches("-0}\"");
                let unset = if may_be_unset(self.text, name) { "" } else { name };
                *value = format!("\"${{{name}-{unset}}}\"");
            }
        }
        let values = values.join(" ");
        if !values.is_empty() {
            checks += &format!("_qn 0 {} {values}; ", self.reactions(false));
        }
        // A fork in each turn of a loop is only worth it for an error that the variables do not show.
        if is_repeatable(&all)
            && (VARIABLE_DIVISOR.is_match(&all) || (values.is_empty() && all.contains('$')))
        {
            let expansions = String::from_iter(all.split(';').skip(1).map(|it| format!(" $(({it}))")));
            // Other shells end at such an error.
            checks += "[ -z \"${BASH-}\" ] || ";
            checks += &try_first(&format!(":{expansions}"));
        }
        if checks.is_empty() {
            return None;
        }
        let (before, after) = (format!("{{ {checks}"), "; }".to_owned());
        Some(Wrapping {
            at: find_extent()?,
            before,
            after,
        })
    }

    /// Scripts rely on an empty text being 0, so that stops only a guard that would pass.
    fn reactions(&self, is_test: bool) -> String {
        /// Modes are meant as octal, and equal spellings are equal in any base.
        static MEANS_OCTAL: LazyRegex =
            LazyRegex::new(r"\b0[0-9]|[^&>]&[^&>]|[^|]\|[^|]|%[0-9#]*o|(-eq|-ne|[=!]=) *[^0-9 ]");
        let site = self.site;
        let warn = if site.is_captured {
            Reaction::Accept
        } else {
            Reaction::Warn
        };
        let is_final = site.fate == Fate::Final || site.is_denied;
        let goes_on_at = self.goes_on_at.or(is_final.then_some(!site.is_denied));
        let [empty, mut octal, other] = match goes_on_at.filter(|_| is_test) {
            Some(_) if self.is_question && is_final => [Reaction::Stop; 3],
            // The caller may take a `return 1` for a no.
            Some(answer) if self.text.contains("return") && site.fate != Fate::Handled => {
                [Reaction::StopAt(answer), Reaction::StopAt(answer), Reaction::Stop]
            }
            Some(answer) => [Reaction::StopAt(answer); 3],
            None if is_test && site.fate == Fate::Handled => [warn; 3],
            None if is_test => [warn, warn, Reaction::Stop],
            None => [warn, Reaction::Stop, Reaction::Stop],
        };
        let has_modes = ["%o", "$(umask"].iter().any(|it| self.text.contains(it));
        if (has_modes && !is_test) || MEANS_OCTAL.is_match(site.statement.span.slice(self.text)) {
            octal = Reaction::Accept;
        }
        [empty, octal, other].map(Reaction::word).join(" ")
    }
}

/// Whether a text assigns a variable, or may read it without `set -u`.
fn may_be_unset(text: &str, name: &str) -> bool {
    static ASSIGNED: LazyRegex = LazyRegex::new(r#"(\w+) *[-+|^]?=([^=]|$)|\+\w*u\b|\+o nounset|['"(]set -"#);
    ASSIGNED
        .captures_iter(text)
        .any(|it| it.get(1).is_none_or(|it| it.as_str() == name))
}

fn try_first(code: &str) -> String {
    format!("( {code} ) || _q 126 arithmetic; ")
}

/// A substitution would run twice, and a status would be that of the trial.
fn is_repeatable(expression: &str) -> bool {
    !expression.contains("$(") && !expression.contains('`') && !names_status(expression)
}

/// The variables that an expression surely reads as whole numbers, as words. One that is not set is meant as 0.
fn read_variables(expression: &str) -> Vec<String> {
    /// A name, and the sign that may assign it.
    static NAME: LazyRegex = LazyRegex::new(r"(?:\$\{?|\b)([A-Za-z_]\w*)\}? *(==|=)?|\$\{?([1-9][0-9]*)");
    /// Substitutions, expansions with an operator, items of arrays, and numbers with a base.
    static OPAQUE: LazyRegex =
        LazyRegex::new(r"\$\((?s:.*)\)|`(?s:.*)`|\$\{\w*[^\w}][^}]*\}|[$\w{]+\[.*\]\}?|\w+#[$\w{}]+");
    /// Beside another operand, a variable holds an operator or a part of a number.
    static ADJACENT: LazyRegex = LazyRegex::new(r"[\w})] *\$|\} *\w|\$\w+ +[\w(]");
    let plain = OPAQUE.replace_all(expression, "+0");
    if ADJACENT.is_match(&plain) {
        return Vec::new();
    }
    let read = NAME
        .captures_iter(&plain)
        .filter(|it| it.get(2).is_none_or(|sign| sign.len() == 2));
    let names = read.filter_map(|it| Some(it.get(1).or(it.get(3))?.as_str()));
    // Reading `RANDOM` would change a seeded series.
    names
        .filter(|it| *it != "RANDOM")
        .map(|it| format!("\"${{{it}-0}}\""))
        .collect()
}

/// The same for the items of arrays. A length, a base or an operator around one does not count.
fn read_items(expression: &str) -> Vec<String> {
    static ITEM: LazyRegex = LazyRegex::new(r"(?:^|[^\w#{])(?:(\w+\[\$?\w+\])|\$\{(\w+\[\$?\w+\])\})");
    // After `&&` or `||`, the index may be invalid.
    let first = expression.split(['&', '|', '?']).next().unwrap_or_default();
    let items = ITEM.captures_iter(first).filter_map(|it| it.get(1).or(it.get(2)));
    Vec::from_iter(items.map(|it| format!("\"${{{}-0}}\"", it.as_str())))
}

fn is_variable_name(text: &str) -> bool {
    text.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_')
        && text.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
}
