//! Writes quorate's checks into a command, so that a shell cannot go on after something that could not run.
//!
//! `set -e` would do too much and too little: it stops at a `grep` that finds nothing, and ignores conditions, pipes
//! and substitutions. So each command whose status would not end the text is followed by a call of `_q`.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::ops::Range;

use shuck_ast::{Command, Stmt};

use super::arithmetic::{ArithmeticChecks, check_loop_bounds, find_guards, number_test};
use super::bash::needs_bash;
use super::closed_folders::{check_folders, check_looped_folders, folder_test};
use super::extent::extent;
use super::failed_expansion::group_lines;
use super::fate::{Fate, LossKind, Site};
use super::foreign_processes::check_process;
use super::functions::export_prelude;
use super::hoisting::hoistable;
use super::interpreter::{interpreter_test, may_be_own_script, script_test};
use super::outcome::{
    is_bash_test, is_strict_test, looks_for_program, looks_for_trouble, may_fail, may_fail_in_pipe,
    may_misprint, opened_file, silences_errors, tells_trouble_from_no,
};
use super::pipefail::{
    Wrapping, check_cut_off_parts, doubts_answer, has_error_trap, is_pipe_part, pipe_checks,
    reads_last_argument,
};
use super::plain::plain_words;
use super::read::parse_strictly;
use super::removal::removed_expansions;
use super::status::follow_statuses;
use super::sudo::{SUDO_TEST, chooses_by_sudo, sudo_test, supplies_password};
use super::tree::{all_statements, defined_functions, here_documents, nested_backticks, program_name};
use super::{WARNING_MARK, is_mark};
use crate::lazy_regex::LazyRegex;
use crate::value::StatusChecks;

/// With the quotes for ssh and sudo, a longer text might pass Linux's limit where the command alone does not.
const LONGEST_CHECKED: usize = 48 << 10;

/// In a longer text, statements that are written twice might pass that limit.
const MOST_REPEATED_LINES: usize = 100;

/// A substitution that runs before its statement, so that the statement does not run without its output.
struct Hoisted {
    at: Range<usize>,
    /// The wrapping of its statement.
    wrapping: usize,
}

/// A statement that is written twice: once for a function, and once for a program.
struct PossibleCall {
    name: String,
    /// What follows a function.
    after: String,
}

/// `None` if the checks cannot be placed. A text that no shell can read stays as it is.
pub(super) fn instrument(text: &str, checks_pipes: bool, checks: StatusChecks) -> Option<Cow<'_, str>> {
    add_checks(text, checks_pipes, checks, false)
}

pub(super) fn add_checks(
    text: &str,
    checks_pipes: bool,
    checks: StatusChecks,
    tests_scripts: bool,
) -> Option<Cow<'_, str>> {
    let is_plain = !text.contains("sudo")
        && !text.contains("test ")
        && !text.starts_with("compgen ")
        && !text.starts_with("kill -0 ")
        && plain_words(text).is_some_and(|words| !words.first().is_some_and(|it| may_be_own_script(it)));
    let (false, Ok(body)) = (is_plain, parse_strictly(text)) else {
        return Some(Cow::Borrowed(text));
    };
    let mut statuses = follow_statuses(&body, text);
    for nested in nested_backticks(&body, text) {
        statuses.pipelines.retain(|sign, _| !nested.contains(sign));
        statuses.sites.retain(|(start, _), _| !nested.contains(start));
    }
    let mut rewriter = Rewriter {
        text,
        checks,
        is_alone: body.len() == 1 && matches!(body[0].command, Command::Simple(_)),
        has_checked_pipes: checks_pipes && !statuses.pipelines.is_empty(),
        has_unseen_functions: all_statements(&body)
            .iter()
            .any(|(it, _)| matches!(program_name(it, text).as_deref(), Some("." | "source" | "eval"))),
        has_own_functions: !defined_functions(&body, text).is_empty(),
        wrappings: Vec::new(),
        hoisted: Vec::new(),
        calls: HashMap::new(),
        needs_signal: false,
        tests_files: false,
        tests_numbers: false,
        scripts: 0,
    };
    let is_bash = checks != StatusChecks::None && needs_bash(text);
    if checks_pipes {
        rewriter.wrappings = pipe_checks(
            text,
            statuses.pipelines.values(),
            checks,
            rewriter.has_unseen_functions,
            is_bash,
        )?;
        rewriter.needs_signal = statuses.pipelines.values().any(|it| doubts_answer(it, checks));
    }
    let pipes = rewriter.wrappings.len();
    let (mut sudo_tests, mut tests_folders) = (Vec::new(), false);
    if checks != StatusChecks::None {
        if is_bash {
            rewriter.wrappings.extend(group_lines(&body, text));
        }
        for bounds in check_loop_bounds(&body, text) {
            (rewriter.tests_numbers, rewriter.needs_signal) = (true, true);
            rewriter.wrappings.push(bounds);
        }
        let loops = check_looped_folders(&body, text, &statuses);
        tests_folders = !loops.is_empty();
        rewriter.wrappings.extend(loops);
        let guards = find_guards(&body, text);
        rewriter
            .wrappings
            .extend(check_cut_off_parts(&body, text, &guards));
        for ((start, end), site) in &statuses.sites {
            let arithmetic = ArithmeticChecks {
                site,
                text,
                is_question: checks == StatusChecks::Question,
                goes_on_at: guards.get(&(*start..*end)).copied(),
            };
            let is_timed = *start != site.statement.span.start.offset();
            let found = arithmetic.wrappings(|| extent(site.statement, text).filter(|_| !is_timed));
            if !found.is_empty() {
                rewriter.tests_numbers = true;
                rewriter.needs_signal |= site.in_subshell || is_bash_test(site.statement);
                rewriter.wrappings.extend(found);
            }
            if supplies_password(site, text) {
                continue;
            }
            let folders = check_folders(*start, site, text);
            tests_folders |= folders.is_some();
            if let Some(wrapping) = folders.or_else(|| check_process(*start, site, text)) {
                rewriter.needs_signal |= site.in_subshell;
                rewriter.wrappings.push(wrapping);
            }
            let fails_at_yes = arithmetic.goes_on_at == Some(false);
            rewriter.check(*start, site, fails_at_yes)?;
            let is_final = site.fate == Fate::Final && checks == StatusChecks::Question;
            let is_answer = is_final || fails_at_yes || chooses_by_sudo(site, text);
            sudo_tests.extend(sudo_test(*start, site, is_answer, text));
            if tests_scripts
                && let Some(before) = script_test(*start, site, text)
                && let Some(at) = extent(site.statement, text)
            {
                rewriter.scripts += 1;
                let after = "; }".to_owned();
                rewriter.wrappings.push(Wrapping { at, before, after });
            }
        }
    }
    if rewriter.wrappings.is_empty() && sudo_tests.is_empty() {
        return Some(Cow::Borrowed(text));
    }
    let mut prelude = String::new();
    if rewriter.wrappings.len() > pipes + rewriter.scripts || rewriter.needs_signal {
        prelude = rewriter.prelude();
    }
    if rewriter.scripts > 0 {
        prelude += &interpreter_test();
    }
    if tests_folders {
        prelude += &folder_test();
    }
    if !sudo_tests.is_empty() {
        prelude += &SUDO_TEST;
        rewriter.wrappings.extend(sudo_tests);
    }
    let exports = export_prelude(&body, text, &prelude, &rewriter.wrappings);
    rewriter.wrappings.extend(exports);
    let checked = prelude + &rewriter.render(&rewriter.edges(), 0..text.len(), None);
    if checked.len() > LONGEST_CHECKED && rewriter.wrappings.len() > pipes {
        return None;
    }
    parse_strictly(&checked).is_ok().then_some(Cow::Owned(checked))
}

struct Rewriter<'t> {
    text: &'t str,
    checks: StatusChecks,
    /// Whether the text is one simple command.
    is_alone: bool,
    has_checked_pipes: bool,
    /// Whether any name may be that of a function from a file or an `eval`.
    has_unseen_functions: bool,
    has_own_functions: bool,
    wrappings: Vec<Wrapping>,
    hoisted: Vec<Hoisted>,
    /// By their wrappings.
    calls: HashMap<usize, PossibleCall>,
    /// Whether a check stands in a subshell, whose `exit` would not end the text.
    needs_signal: bool,
    tests_files: bool,
    tests_numbers: bool,
    /// How many wrappings only test a script.
    scripts: usize,
}

/// Where a wrapping opens or closes.
struct Edge {
    at: usize,
    opens: bool,
    wrapping: usize,
}

impl Rewriter<'_> {
    /// `_q STATUS WHAT [lost]` ends the text at 126, 127 and every signal but SIGPIPE, and otherwise returns the status.
    fn prelude(&self) -> String {
        let mut prelude = String::new();
        let mut signal = "";
        if self.needs_signal {
            prelude += "trap 'exit ${_qe:-127}' USR2; ";
            signal = "_qe=$1; command kill -s USR2 $$; ";
        }
        if !self.calls.is_empty() {
            prelude += "_qu() { _qp=$?; if [ $# = 0 ]; then :; elif [ -n \"${BASH-}\" ]; then declare -F -- \"$1\"; \
                else [ \"$(command -v -- \"$1\")\" = \"$1\" ]; fi >/dev/null 2>&1; }; _qk() { return $_qp; }; ";
        }
        if self.tests_numbers {
            prelude += &number_test();
        }
        if self.tests_files {
            prelude += "_qo() { case $_qf in /dev/tcp/* | /dev/udp/*) [ -z \"${BASH-}\" ] || return 0 ;; esac; [ $_qs = 0 ] || { [ -$1 \"$_qf\" ] && [ ! -d \"$_qf\" ]; } || _qs=126; }; ";
        }
        prelude
            + &format!(
                "_q() {{ case $1 in 0 | 141) ;; 12[679] | 1[3-8]? | 19[0-2]) \
                 [ $1 -lt 128 ] && _qw='could not run' || _qw='was killed'; command echo \"$2 $_qw, so the command stops\" >&2; \
                 {signal}exit $1 ;; \
                 *) [ $# = 2 ] || command echo \"{WARNING_MARK}$2 ended with status $1\" >&2 ;; esac; return $1; }}; "
            )
    }

    /// With `fails_at_yes`, the statement is a guard of the text that its no passes.
    fn check(&mut self, start: usize, site: &Site<'_>, fails_at_yes: bool) -> Option<()> {
        let (statement, text) = (site.statement, self.text);
        if is_bash_test(statement) && statement.redirects.is_empty() {
            return Some(());
        }
        self.check_removal(start, site);
        let name = program_name(statement, text);
        // bash reads the file of `$(<file)` only if nothing else stands there.
        if name.as_deref() == Some("")
            && site.in_subshell
            && statement.span.slice(text).trim_start().starts_with('<')
        {
            return Some(());
        }
        let is_simple = matches!(statement.command, Command::Simple(_) | Command::Decl(_));
        let is_alone = self.is_alone && !site.in_subshell;
        let is_timed = start != statement.span.start.offset();
        // Alone, or as all that an `if` asks, the status of `cd` is the answer.
        let is_cd = matches!(name.as_deref(), Some("cd" | "pushd")) && !site.is_condition && !is_alone;
        let files = statement.redirects.iter().filter_map(|it| opened_file(it, text));
        // A name that runs something would run it again for the test.
        let files = Vec::from_iter(
            files.filter(|(file, _)| !["$(", "`", "RANDOM"].iter().any(|it| file.contains(it))),
        );
        // So is that of a redirection alone, as in `if echo >file`.
        let files = if site.is_condition && !may_fail_in_pipe(statement, text) {
            Vec::new()
        } else {
            files
        };
        let may_not_run = match is_simple && !site.is_call && name.as_deref() != Some("") {
            true => {
                (may_fail_in_pipe(statement, text)
                    || may_misprint(statement, text)
                    || name.as_deref() == Some("sleep") && may_fail(statement, text))
                    && !looks_for_program(statement, text)
            }
            false => false,
        };
        let is_own_answer = !site.in_subshell || text[..start].ends_with("=$(");
        let hides_error = fails_at_yes && is_own_answer && looks_for_trouble(statement, text);
        let is_watched = match site.fate {
            Fate::Handled if chooses_by_sudo(site, text) => true,
            // In `if a || b; then exit 1; fi`, nothing handles an error of `a`.
            Fate::Handled if fails_at_yes && may_not_run => {
                !site.is_captured && !silences_errors(statement, text)
            }
            Fate::Handled | Fate::Ignored => false,
            Fate::Final if self.checks == StatusChecks::Step => false,
            // Of the parts of a checked pipe, the first failure counts, and that may be a no.
            Fate::Final => {
                is_cd || !files.is_empty() || (may_not_run && site.in_subshell && self.has_checked_pipes)
            }
            // A wrapping would put a shell between `$!` and its program.
            Fate::Lost(LossKind::Background, _) if text.contains("$!") => false,
            _ => may_not_run || !files.is_empty(),
        };
        let hoisted = if site.fate == Fate::Ignored {
            Vec::new()
        } else {
            hoistable(site, text)
        };
        if !is_watched && hoisted.is_empty() {
            return Some(());
        }
        let at = match extent(statement, text) {
            Some(at) if is_timed => start..at.end,
            Some(at) => at,
            None => return None,
        };
        let line = text[..at.start].matches('\n').count() + 1;
        let is_shown = |it: &String| {
            !it.is_empty()
                && it
                    .chars()
                    .all(|it| it.is_ascii_alphanumeric() || "-_.[".contains(it))
        };
        let program = name.clone().filter(is_shown).unwrap_or("a command".to_owned());
        let what = if text.contains('\n') {
            format!("'line {line}: {program}'")
        } else {
            format!("'{program}'")
        };
        let mut tests = String::new();
        for (file, writes) in &files {
            tests += &format!("_qf={file}; _qo {}; ", if *writes { 'w' } else { 'r' });
        }
        let is_lost = matches!(site.fate, Fate::Lost(kind, _) if kind < LossKind::Grep);
        // `check` trusts `seq` and its like, but they too refuse a bad value.
        let can_fail = may_not_run || may_fail(statement, text);
        let lost = if is_lost && !site.is_captured && !site.is_call && is_simple && can_fail {
            " lost"
        } else {
            ""
        };
        // `||` would turn `set -e` off for what a block, a function or a file runs.
        let is_call = !is_simple || site.is_call || matches!(name.as_deref(), Some("." | "source" | "eval"));
        let is_doubtful = !is_call && !is_cd && !statement.negated && self.may_call_function(statement);
        let repeated = self
            .repeatable_name(statement)
            .filter(|_| is_watched && is_doubtful);
        let runs_more = is_call || (is_doubtful && repeated.is_none());
        // The failure has run an `ERR` trap once already.
        let after_call = match reads_last_argument(text) {
            true => format!("; _qs=$? _qy=${{_-}}; {tests}_q $_qs {what}{lost} && : \"$_qy\"; }}"),
            false => format!("; _qs=$?; {tests}_q $_qs {what}{lost} && :; }}"),
        };
        let mut after = match (is_watched, runs_more && !statement.negated) {
            (false, _) => "; }".to_owned(),
            _ if is_cd => format!(" || _q 126 {what}; }}"),
            _ if is_strict_test(statement, text)
                || hides_error
                || (site.is_denied
                    && tells_trouble_from_no(statement, text)
                    && !silences_errors(statement, text)) =>
            {
                format!(" || _q $(($? > 1 ? 126 : 1)) {what}{lost}; }}")
            }
            (true, false) if tests.is_empty() => format!(" || _q $? {what}{lost}; }}"),
            (true, false) => format!(" || {{ _qs=$?; {tests}_q $_qs {what}{lost}; }}; }}"),
            (true, true) => after_call.clone(),
        };
        // Only in braces does bash run an `ERR` trap for the `a` of `! a` or `a | b`.
        let is_piped = !runs_more && is_pipe_part(text, &at);
        if (statement.negated || is_piped) && has_error_trap(text) {
            after.insert_str(after.len() - "; }".len(), " && :");
        }
        self.needs_signal |= site.in_subshell;
        self.tests_files |= is_watched && !tests.is_empty();
        let wrapping = self.wrappings.len();
        self.hoisted
            .extend(hoisted.into_iter().map(|at| Hoisted { at, wrapping }));
        let before = "{ ".to_owned();
        self.wrappings.push(Wrapping { at, before, after });
        if let Some(name) = repeated {
            self.calls.insert(
                wrapping,
                PossibleCall {
                    name,
                    after: after_call,
                },
            );
        }
        Some(())
    }

    /// Whether only the host can tell if a statement calls a function.
    fn may_call_function(&self, statement: &Stmt) -> bool {
        let Command::Simple(simple) = &statement.command else {
            return false;
        };
        let name = simple.name.span.slice(self.text);
        let is_path = name.rsplit(['}', ')']).next().is_some_and(|it| it.contains('/'));
        let is_computed = name.trim_start_matches('"').starts_with('$')
            || (self.has_own_functions && name.contains(|it| it == '$' || it == '`' || is_mark(it)));
        !name.is_empty() && !is_path && (self.has_unseen_functions || is_computed)
    }

    /// The first words of a statement that can be written twice, after a question about those words.
    fn repeatable_name(&self, statement: &Stmt) -> Option<String> {
        static HARMLESS_WORD: LazyRegex =
            LazyRegex::new(r#"^([-A-Za-z0-9_.\[]+|"?\$([@*]|\w+|\{\w+(\[@\])?\})"?)$"#);
        let Command::Simple(simple) = &statement.command else {
            return None;
        };
        let written = statement.span.slice(self.text).trim_end();
        // The question would change what such a statement reads, and its copy would shift `$LINENO`.
        if ["PIPESTATUS", "$_", "\n"].iter().any(|it| written.contains(it))
            || here_documents(statement).next().is_some()
            || self.text.lines().nth(MOST_REPEATED_LINES).is_some()
        {
            return None;
        }
        // The first word may expand to nothing, as `$SUDO` does.
        let first = std::iter::once(&simple.name).chain(simple.args.first());
        let first = first.map(|it| it.span.slice(self.text));
        let names = Vec::from_iter(first.take_while(|it| HARMLESS_WORD.is_match(it)));
        (!names.is_empty()).then(|| names.join(" "))
    }

    /// `rm -r old/$name` would remove all of `old` if the variable were empty.
    fn check_removal(&mut self, start: usize, site: &Site<'_>) {
        let expansions = removed_expansions(site.statement, self.text);
        if expansions.is_empty() {
            return;
        }
        let Some(at) = extent(site.statement, self.text) else {
            return;
        };
        let tests = expansions
            .iter()
            .map(|it| format!("case \"{it}\" in '') _q 126 'a removal with an empty name' ;; esac; "));
        self.needs_signal |= site.in_subshell;
        self.wrappings.push(Wrapping {
            // A `time` belongs to the command.
            at: if start == site.statement.span.start.offset() {
                at
            } else {
                start..at.end
            },
            before: format!("{{ {}", String::from_iter(tests)),
            after: "; }".to_owned(),
        });
    }

    /// In the order of the text. Of two wrappings at one place, the longer one is outside, and then the earlier one.
    fn edges(&self) -> Vec<Edge> {
        let mut edges = Vec::new();
        for (wrapping, Wrapping { at, .. }) in self.wrappings.iter().enumerate() {
            edges.extend([(at.start, true), (at.end, false)].map(|(at, opens)| Edge { at, opens, wrapping }));
        }
        edges.sort_by_key(|edge| {
            let outside_first = (Reverse(self.wrappings[edge.wrapping].at.len()), edge.wrapping);
            (
                edge.at,
                edge.opens,
                edge.opens.then_some(outside_first),
                Reverse(outside_first),
            )
        });
        edges
    }

    /// A stretch of the text with its wrappings; `own` is the hoisted substitution that it is.
    fn render(&self, edges: &[Edge], stretch: Range<usize>, own: Option<usize>) -> String {
        let is_inside = |at: &Range<usize>| stretch.start <= at.start && at.end <= stretch.end;
        let mut gaps = Vec::from_iter(
            self.hoisted
                .iter()
                .enumerate()
                .filter(|(it, hoisted)| Some(*it) != own && is_inside(&hoisted.at)),
        );
        gaps.sort_by_key(|(_, it)| it.at.start);
        let mut gaps = gaps.into_iter().peekable();
        let (mut rendered, mut from) = (String::new(), stretch.start);
        let mut starts = HashMap::new();
        let own_edges = edges.iter().filter(|it| {
            let at = &self.wrappings[it.wrapping].at;
            is_inside(at) && (own.is_none() || *at != stretch)
        });
        for edge in own_edges.map(Some).chain([None]) {
            let until = edge.map_or(stretch.end, |it| it.at);
            while let Some((number, gap)) = gaps.next_if(|(_, it)| it.at.start < until) {
                if gap.at.start >= from {
                    rendered += &format!("{}${{_q{number}}}", &self.text[from..gap.at.start]);
                    from = gap.at.end;
                }
            }
            if until < from {
                continue;
            }
            rendered += &self.text[from..until];
            from = until;
            let Some(edge) = edge else { break };
            let wrapping = &self.wrappings[edge.wrapping];
            if !edge.opens {
                let start = starts.remove(&edge.wrapping);
                if let (Some(call), Some(start)) = (self.calls.get(&edge.wrapping), start) {
                    let statement = format!("{{ _qk && :; {}", rendered.split_off(start));
                    rendered += &format!(
                        "if _qu {}; then {statement}{}; else {statement}{}; fi; }}",
                        call.name, call.after, wrapping.after
                    );
                } else {
                    rendered += &wrapping.after;
                }
                continue;
            }
            rendered += &wrapping.before;
            for (number, hoisted) in self
                .hoisted
                .iter()
                .enumerate()
                .filter(|(_, it)| it.wrapping == edge.wrapping)
            {
                let substitution = self.render(edges, hoisted.at.clone(), Some(number));
                rendered += &format!("_q{number}={substitution} || _q $? 'a substitution' || :; ");
            }
            starts.insert(edge.wrapping, rendered.len());
        }
        rendered
    }
}
