//! Follows the exit status of each command of a text: whether it is used, dropped on purpose, or lost.

use std::collections::{HashMap, HashSet};

use shuck_ast::{
    BinaryCommand, BinaryOp, BuiltinCommand, Command, CompoundCommand, IfCommand, Stmt, StmtSeq,
    StmtTerminator,
};

use super::fate::{Fate, LossKind, LossyPipeline};
use super::options::Options;
use super::outcome::{
    chooses_by_wait, cleanup_start, counts, ends_badly, find_unfollowed, is_bash_test, is_grep,
    is_selecting_loop, is_test, judges_json, may_fail_early, may_fail_in_pipe, may_find_nothing,
    may_read_status_later, only_answers, part_may_fail, reads_status, runs_for_each_file, tests_for_program,
    waits_for_several, writes_file,
};
use super::sites::Statuses;
use super::surroundings::Surroundings;
use super::tree::{
    WordRole, all_statements, children, expanded_names, flatten, has_option, is_block, is_pipe,
    last_in_brackets, program_name, runs_computed_code, substitutions, written_arguments,
};
use crate::lazy_regex::LazyRegex;

/// Prose that could pass for a block or an open quote. Up to 0.4 it hid a `;` from `check`, and such a text still runs.
static MISLEADING_PROSE: LazyRegex =
    LazyRegex::new(r#"[ ;\n](if|for|while|case|until)([ ;\n]|$)|(^|\s)#.*['"]|<<(?s:.*)['"]"#);

pub(super) fn follow_statuses<'t>(body: &'t StmtSeq, source: &'t str) -> Statuses<'t> {
    scan_text(body, source, false)
}

/// With `guesses_calls`, `retry backup` counts as a call of `backup`. That is good enough for a warning, not for a check.
pub(super) fn scan_text<'t>(body: &'t StmtSeq, source: &'t str, guesses_calls: bool) -> Statuses<'t> {
    let statements = Vec::from_iter(all_statements(body).into_iter().map(|(it, _)| it));
    let is = |it: &Stmt, name: &str| program_name(it, source).as_deref() == Some(name);
    let before_pipes = source.split('|').next().unwrap_or_default();
    let is_program = body.first().is_some_and(is_block);
    let mut scan = Scan {
        source,
        options: Options::default(),
        denied: None,
        refuses_semicolons: !statements.iter().any(|it| is_block(it)) && !MISLEADING_PROSE.is_match(source),
        has_plain_pipes: (is_program && before_pipes.contains(';')) || source.contains("lastpipe"),
        waits_for_all: statements
            .iter()
            .any(|it| is(it, "wait") && written_arguments(it, source).is_empty()),
        inherits_set_e: false,
        functions: HashMap::new(),
        call: None,
        passed: None,
        guesses_calls,
        whole: body,
        calls: HashSet::new(),
        found: Statuses::default(),
    };
    let top = Surroundings {
        fate: Fate::Final,
        shell: Fate::Final,
        relies_on_set_e: false,
        ignores_set_e: false,
        is_inverted: false,
        is_condition: false,
        chooses: false,
        is_cut_short: false,
        in_subshell: false,
        is_captured: statements
            .iter()
            .any(|it| is(it, "exec") && !it.redirects.is_empty()),
        is_substituted: false,
        is_quoted: false,
    };
    scan.sequence(body, top);
    // A trap or another shell may call the rest.
    let called: HashSet<String> = scan.calls.iter().map(|(name, ..)| name.clone()).collect();
    let mut others = Vec::from_iter(
        scan.functions
            .clone()
            .into_iter()
            .filter(|(name, _)| !called.contains(name)),
    );
    others.sort_by_key(|(_, body)| body.span.start.offset());
    for (_, body) in others {
        scan.statement(body, top.with(Fate::Ignored));
    }
    scan.found
}

struct Scan<'t> {
    whole: &'t StmtSeq,
    source: &'t str,
    options: Options,
    refuses_semicolons: bool,
    /// A text that begins like `for …; do` is a program, whose pipes have always been the shell's own.
    has_plain_pipes: bool,
    waits_for_all: bool,
    /// In a substitution that `set -e` reaches in `sh`, but not in bash.
    inherits_set_e: bool,
    functions: HashMap<String, &'t Stmt>,
    /// The fate of the function that is being followed.
    call: Option<Fate>,
    /// The function that it has got as an argument, as in `retry backup`.
    passed: Option<&'t str>,
    guesses_calls: bool,
    /// The calls that have been followed.
    calls: HashSet<(String, Option<&'t str>, Surroundings, Options)>,
    /// The statement that a final `!` asks about.
    denied: Option<&'t Stmt>,
    found: Statuses<'t>,
}

/// Most calls of functions that are followed in one text.
const MOST_CALLS: usize = 500;

impl<'t> Scan<'t> {
    fn sequence(&mut self, body: &'t StmtSeq, around: Surroundings) {
        let cleanup = cleanup_start(body, std::ptr::eq(body, self.whole), self.source);
        for (index, statement) in body.iter().enumerate() {
            let next = body.as_slice().get(index + 1);
            let end = statement
                .terminator_span
                .map_or(statement.span.end, |sign| sign.start);
            let end = end.offset().min(self.source.len());
            let own = match (next, statement.terminator) {
                (_, Some(StmtTerminator::Background(_))) => self.in_background(around, end),
                (None, _) => around,
                (Some(next), _) if reads_status(next, self.source) => Surroundings {
                    chooses: true,
                    is_cut_short: self.inherits_set_e,
                    ..around.with(Fate::Handled)
                },
                (Some(_), _) if cleanup.is_some_and(|it| index >= it) && !self.stops(around) => {
                    around.with(Fate::Dropped)
                }
                (Some(_), Some(StmtTerminator::Semicolon)) => {
                    let is_bare =
                        self.refuses_semicolons && self.options.errexit.is_none() && !around.is_quoted;
                    let kind = if is_bare && cleanup.is_none() {
                        LossKind::BareSemicolon
                    } else {
                        LossKind::Semicolon
                    };
                    self.followed(around, kind, end)
                }
                (Some(_), None) => self.followed(around, LossKind::LineBreak, statement.span.start.offset()),
            };
            self.statement(statement, own);
        }
    }

    fn stops(&self, around: Surroundings) -> bool {
        self.options.errexit == Some(true) && !around.ignores_set_e
    }

    /// The surroundings of a statement after which the shell goes on.
    fn followed(&self, around: Surroundings, kind: LossKind, at: usize) -> Surroundings {
        if self.stops(around) {
            return Surroundings {
                relies_on_set_e: true,
                chooses: around.shell != Fate::Final,
                ..around.with(around.shell)
            };
        }
        Surroundings {
            is_cut_short: self.inherits_set_e && around.fate == Fate::Ignored,
            ..around.with(self.lost(kind, at))
        }
    }

    fn lost(&self, kind: LossKind, at: usize) -> Fate {
        match self.options.errexit {
            Some(false) => Fate::Dropped,
            _ => Fate::Lost(kind, at),
        }
    }

    /// Without a `wait`, a `&` drops the status on purpose. `wait $!` uses it.
    fn in_background(&self, around: Surroundings, at: usize) -> Surroundings {
        let fate = if self.waits_for_all {
            self.lost(LossKind::Background, at)
        } else {
            Fate::Ignored
        };
        Surroundings {
            shell: fate,
            in_subshell: true,
            chooses: chooses_by_wait(self.source),
            ..around.with(fate)
        }
    }

    fn statement(&mut self, statement: &'t Stmt, mut around: Surroundings) {
        if statement.negated && around.fate == Fate::Final {
            self.denied = Some(last_in_brackets(statement));
        }
        let is_denied = self.denied.is_some_and(|it| std::ptr::eq(it, statement));
        if statement.negated {
            let fate = match around.fate {
                _ if around.relies_on_set_e => {
                    Fate::Lost(LossKind::IgnoredBySetE, statement.span.start.offset())
                }
                Fate::Final => Fate::Tested,
                fate => fate,
            };
            around = Surroundings {
                is_inverted: !around.is_inverted,
                is_condition: around.is_condition,
                chooses: around.chooses || !around.is_condition,
                ..around.as_condition(fate)
            };
        }
        let name = program_name(statement, self.source);
        let function = name.as_ref().and_then(|name| self.functions.get(name)).copied();
        let is_simple = matches!(statement.command, Command::Simple(_) | Command::Decl(_));
        let is_leaf = is_simple || children(statement).is_empty();
        if is_simple || !statement.redirects.is_empty() || is_bash_test(statement) {
            self.found
                .note_site(statement, around, function.is_some())
                .is_denied = is_denied;
        }
        if let Fate::Lost(kind, at) = around.fate {
            if function.is_none() && is_leaf {
                self.note_loss(statement, kind, at);
            } else if writes_file(statement, self.source) {
                self.note_loss(statement, kind.max(LossKind::Semicolon), at);
            }
        }
        if around.is_cut_short && self.options.errexit.is_none() && function.is_none() && is_leaf {
            self.note_loss(statement, LossKind::CutShort, statement.span.start.offset());
        }
        if around.fate != Fate::Ignored
            && self.options.errexit != Some(false)
            && runs_for_each_file(statement, self.source)
        {
            self.note_loss(statement, LossKind::Find, statement.span.start.offset());
        }
        if waits_for_several(statement, self.source)
            && let Fate::Lost(kind, at) = around
                .with(self.lost(LossKind::Background, statement.span.start.offset()))
                .fate
        {
            self.note_loss(statement, kind, at);
        }
        self.substitutions(statement, around, name.as_deref() == Some(""));
        around.is_captured |= !statement.redirects.is_empty();
        if let (Some(name), Some(_)) = (name, function) {
            let mut arguments = written_arguments(statement, self.source).into_iter();
            let passed = arguments
                .find(|it| self.guesses_calls && self.functions.contains_key(*it))
                .or(self.passed);
            return self.follow_call(name, passed, around);
        }
        if let Some(name) = self.passed.filter(|_| runs_computed_code(statement, self.source)) {
            self.follow_call(name.to_owned(), None, around);
        }
        match &statement.command {
            Command::Simple(_) => self.options.follow(statement, self.source),
            Command::Binary(binary) if is_pipe(binary.op) => {
                self.pipeline(statement, statement.span.start.offset(), around);
            }
            Command::Binary(binary) => self.list(binary, around),
            Command::Compound(compound) => self.compound(compound, around),
            Command::Function(function) => {
                for name in function
                    .header
                    .entries
                    .iter()
                    .filter_map(|it| it.static_name.as_ref())
                {
                    self.functions.insert(name.as_str().to_owned(), &function.body);
                }
            }
            // `|| exit 1` leaves only a subshell, and `|| return 1` only a function.
            Command::Builtin(end) if ends_badly(statement, self.source) => {
                let left = match (end, around.shell) {
                    (BuiltinCommand::Return(_), _) => self.call,
                    (_, Fate::Lost(LossKind::BareSemicolon, at)) => Some(Fate::Lost(LossKind::Semicolon, at)),
                    (_, shell) => Some(shell),
                };
                if let Some(Fate::Lost(kind, at)) = left {
                    self.found.losses.entry(kind).or_insert(at);
                }
            }
            Command::Decl(_) | Command::Builtin(_) | Command::AnonymousFunction(_) => {}
        }
    }

    fn follow_call(&mut self, name: String, passed: Option<&'t str>, around: Surroundings) {
        let body = self.functions[&name];
        if self.calls.len() < MOST_CALLS && self.calls.insert((name, passed, around, self.options)) {
            let outer = (self.call, self.passed);
            (self.call, self.passed) = (Some(around.fate), passed);
            self.statement(body, around);
            (self.call, self.passed) = outer;
        }
    }

    fn note_loss(&mut self, statement: &Stmt, kind: LossKind, at: usize) {
        self.found.note_loss(statement, kind, at, self.source);
    }

    /// An assignment has the status of its last substitution. Any other statement has its own.
    fn substitutions(&mut self, statement: &'t Stmt, around: Surroundings, is_assignment: bool) {
        if let Some(at) = find_unfollowed(statement, self.source)
            && let Fate::Lost(kind, at) = around.with(self.lost(LossKind::Substitution, at)).fate
        {
            self.found.losses.entry(kind).or_insert(at);
        }
        let all = substitutions(statement);
        let last = all.iter().rposition(|(role, _)| *role == WordRole::Assigned);
        let is_command = matches!(statement.command, Command::Simple(_));
        for (index, (role, inner)) in all.iter().enumerate() {
            let own = match is_assignment && last == Some(index) {
                true => around,
                false if tests_for_program(statement, self.source) => around.with(Fate::Tested),
                false => around.with(self.lost(LossKind::Substitution, inner.at.start)),
            };
            let is_bare =
                inner.is_bare && is_command && matches!(role, WordRole::Assigned | WordRole::Argument);
            let own = Surroundings {
                shell: own.fate,
                relies_on_set_e: false,
                // bash turns `set -e` off in a substitution, unless that sets it again.
                ignores_set_e: around.ignores_set_e,
                is_condition: false,
                in_subshell: true,
                is_substituted: true,
                is_quoted: around.is_quoted || !is_bare,
                ..own
            };
            let (options, refuses, inherits) = (self.options, self.refuses_semicolons, self.inherits_set_e);
            self.inherits_set_e |=
                options.errexit == Some(true) && options.pipefail.is_none() && !self.source.starts_with("#!");
            self.refuses_semicolons &= options.errexit.is_none();
            self.options.errexit = options.errexit.filter(|is_set| !is_set);
            self.sequence(inner.body, own);
            (self.options, self.refuses_semicolons, self.inherits_set_e) = (options, refuses, inherits);
        }
    }

    /// `a && b`, `a || b`
    fn list(&mut self, list: &'t BinaryCommand, around: Surroundings) {
        let (left, right) = (&*list.left, &*list.right);
        let is_ignored = matches!(program_name(right, self.source).as_deref(), Some("true" | ":"));
        let fate = match (list.op, around.fate) {
            (BinaryOp::Or, _) if is_ignored => Fate::Ignored,
            (BinaryOp::Or, _) => Fate::Handled,
            (_, Fate::Final) if left.negated && !is_test(right, self.source) => Fate::Tested,
            (_, Fate::Lost(..)) if is_test(left, self.source) => Fate::Tested,
            _ if around.relies_on_set_e && is_test(left, self.source) => Fate::Tested,
            _ if around.relies_on_set_e => Fate::Lost(LossKind::IgnoredBySetE, list.op_span.start.offset()),
            (_, fate) => fate,
        };
        let fails = ends_badly(right, self.source);
        let mut first = around.as_condition(fate);
        // The text goes on after a no, with `a && exit 1` and with `a || b`.
        first.is_inverted ^= (list.op == BinaryOp::And) == fails;
        first.chooses = match list.op {
            BinaryOp::Or => !fails && !is_ignored && !self.passes_failure_on(right),
            _ => around.chooses || fails || !matches!(fate, Fate::Final | Fate::Handled),
        };
        // A question is not asked by its failure alone: `a | grep -q x && exit 1`.
        if list.op == BinaryOp::And && fails && matches!(fate, Fate::Lost(..)) {
            first.fate = Fate::Tested;
        }
        self.statement(left, first);
        // What cleans up before an `exit 1` must not be cut short.
        let is_cleanup = list.op == BinaryOp::Or && fails;
        self.statement(
            right,
            if is_cleanup {
                around.with(Fate::Ignored)
            } else {
                Surroundings {
                    is_condition: false,
                    ..around
                }
            },
        );
    }

    /// `exit $?`, or a function such as `die`.
    fn passes_failure_on(&self, statement: &Stmt) -> bool {
        let function = program_name(statement, self.source).and_then(|it| self.functions.get(&it));
        function.is_some_and(|body| ends_badly(body, self.source))
            || matches!(&statement.command, Command::Builtin(BuiltinCommand::Exit(exit))
                if exit.code.as_ref().is_none_or(|it| it.span.slice(self.source) != "0"))
    }

    fn pipeline(&mut self, statement: &'t Stmt, start: usize, around: Surroundings) {
        let (mut parts, mut signs) = (Vec::new(), Vec::new());
        flatten(statement, &mut parts, &mut signs);
        // `grep` fails when the command before it prints nothing. A substitution drops that status.
        let hides = |pair: &[&Stmt]| {
            // `|| exit 1` would make a failure of the SIGPIPE that `head` causes.
            let is_head = program_name(pair[1], self.source).as_deref() == Some("head");
            let may_fail = if is_head { may_fail_in_pipe } else { part_may_fail };
            let may_be_unset = self.options.nounset && !expanded_names(pair[0]).is_empty();
            (may_fail(pair[0], self.source) || may_be_unset)
                && (around.is_substituted || !is_grep(pair[1], self.source))
        };
        // bash itself passes on the status of each part.
        let is_handled = matches!(around.fate, Fate::Handled | Fate::Ignored);
        let sees_parts =
            self.options.pipefail == Some(true) || (is_handled && self.source.contains("PIPESTATUS"));
        // The subshells of a check have no jobs.
        let lists_jobs = program_name(parts[0], self.source).as_deref() == Some("jobs");
        // `$!` would be the check, and no longer the last program of the pipe.
        let needs_its_id = matches!(statement.terminator, Some(StmtTerminator::Background(_)))
            && self.source.contains("$!")
            && !self.source.contains("wait");
        // Such a loop ends with 1 if its last item is not wanted.
        let selects_items = self.options.errexit.is_none()
            && matches!(parts[..], [first, _] if is_selecting_loop(first, self.source));
        let is_plain = self.has_plain_pipes || self.options.pipefail == Some(false);
        let may_check = !around.is_quoted && !is_plain && !lists_jobs && !needs_its_id;
        let is_checked = parts.windows(2).any(hides) && may_check && !sees_parts && !selects_items;
        for (index, part) in parts.iter().enumerate() {
            let fate = match parts.get(index + 1) {
                Some(next) if !is_checked && !sees_parts => self.before(next, signs[index], around),
                Some(next) if counts(next, self.source) && is_handled => Fate::Tested,
                _ => around.fate,
            };
            // Where the status of `grep` is accepted, so is the same status of the part before it.
            if parts
                .get(index + 1)
                .is_some_and(|next| is_grep(next, self.source))
                && !sees_parts
                && matches!(fate, Fate::Final | Fate::Tested | Fate::Handled)
            {
                let kind = if around.is_inverted {
                    LossKind::Grep
                } else {
                    LossKind::GrepAnswer
                };
                self.note_loss(part, kind, signs[index]);
            }
            let own = Surroundings {
                fate,
                shell: fate,
                relies_on_set_e: false,
                is_condition: false,
                in_subshell: true,
                is_captured: around.is_captured
                    || signs.iter().any(|at| self.source[*at..].starts_with("|&")),
                ..around
            };
            let options = self.options;
            self.statement(part, own);
            self.options = options;
        }
        if let (true, Some(last)) = (is_checked, parts.last()) {
            let is_sure = only_answers(last, self.source);
            let is_question = is_sure || judges_json(last, self.source);
            // The operator's own shell takes the status of the last part. The run sees where that says yes to a question.
            let is_doubted = is_question && matches!(around.fate, Fate::Final | Fate::Tested | Fate::Handled);
            // An earlier question makes that stop likely.
            let has_asked = parts[..parts.len() - 1]
                .iter()
                .any(|it| may_find_nothing(it, self.source));
            let kind = match around.fate {
                _ if around.chooses => Some(LossKind::EarlierFallback),
                Fate::Tested | Fate::Handled if has_asked => Some(LossKind::EarlierFallback),
                Fate::Dropped if may_read_status_later(self.source) => Some(LossKind::EarlierFallback),
                Fate::Final => Some(LossKind::EarlierAnswer),
                _ => None,
            };
            if let Some(kind) =
                kind.filter(|_| (has_asked || !is_doubted) && may_fail_early(&parts, self.source))
            {
                self.found.losses.entry(kind).or_insert(signs[0]);
            }
            let pipeline = LossyPipeline {
                rough_start: start,
                rough_end: last.span.end.offset(),
                ends_with_block: matches!(last.command, Command::Compound(_)),
                answer: is_question.then_some(around.fate),
                needs_input: !is_sure,
                signs,
            };
            self.found.pipelines.insert(pipeline.signs[0], pipeline);
        }
    }

    /// The fate of the part before `next`, in a pipeline that has the status of its last part.
    fn before(&self, next: &Stmt, sign: usize, around: Surroundings) -> Fate {
        let arguments = written_arguments(next, self.source);
        let kind = match around.fate {
            Fate::Handled | Fate::Ignored if counts(next, self.source) => LossKind::Grep,
            Fate::Ignored => return Fate::Ignored,
            _ if !is_grep(next, self.source) => LossKind::Pipe,
            Fate::Handled => return Fate::Handled,
            _ if around.is_inverted => LossKind::Grep,
            _ if has_option(&arguments, 'q') || arguments.contains(&"--quiet") => LossKind::GrepAnswer,
            _ => LossKind::GrepLines,
        };
        self.lost(kind, sign)
    }

    fn compound(&mut self, compound: &'t CompoundCommand, around: Surroundings) {
        let is_group = matches!(
            compound,
            CompoundCommand::BraceGroup(_) | CompoundCommand::Subshell(_)
        );
        let around = Surroundings {
            is_condition: around.is_condition && is_group,
            ..around
        };
        let (test, body, at) = match compound {
            CompoundCommand::BraceGroup(body) => return self.sequence(body, around),
            CompoundCommand::Subshell(body) => return self.subshell(body, around),
            CompoundCommand::If(branch) => return self.branches(branch, around),
            CompoundCommand::Case(case) => {
                return case
                    .cases
                    .iter()
                    .for_each(|item| self.sequence(&item.body, around));
            }
            CompoundCommand::Time(time) => {
                return self.timed(time.command.as_deref(), time.span.start.offset(), around);
            }
            CompoundCommand::For(turns) => (None, &turns.body, turns.span),
            CompoundCommand::ArithmeticFor(turns) => (None, &turns.body, turns.span),
            CompoundCommand::Select(turns) => (None, &turns.body, turns.span),
            CompoundCommand::While(turns) => (Some(&turns.condition), &turns.body, turns.span),
            CompoundCommand::Until(turns) => (Some(&turns.condition), &turns.body, turns.span),
            _ => return,
        };
        if let Some(test) = test {
            let mut asked = around.as_condition(Fate::Tested);
            asked.chooses = true;
            asked.is_inverted = matches!(compound, CompoundCommand::While(_));
            self.sequence(test, asked);
        }
        self.sequence(body, self.followed(around, LossKind::Loop, at.start.offset()));
    }

    fn subshell(&mut self, body: &'t StmtSeq, around: Surroundings) {
        let options = self.options;
        // `set -e` ends the outer shell for any status of the inner one.
        let inner = Surroundings {
            shell: around.fate,
            relies_on_set_e: false,
            in_subshell: true,
            ..around
        };
        self.sequence(body, inner);
        self.refuses_semicolons &= self.options == options;
        self.options = options;
    }

    fn branches(&mut self, branch: &'t IfCommand, around: Surroundings) {
        let source = self.source;
        let fails = |body: &StmtSeq| body.last().is_some_and(|last| ends_badly(last, source));
        let further = branch.elif_branches.iter().map(|(test, body)| (test, body));
        for (test, body) in [(&branch.condition, &branch.then_branch)]
            .into_iter()
            .chain(further)
        {
            let after_failure = match test.last() {
                Some(last) if last.negated => Some(body),
                _ => branch.else_branch.as_ref(),
            };
            let asked = Surroundings {
                is_condition: true,
                chooses: !after_failure.is_some_and(fails),
                is_inverted: fails(body) || branch.else_branch.as_ref().is_some_and(|it| !fails(it)),
                ..around.as_condition(Fate::Tested)
            };
            self.sequence(test, asked);
            self.sequence(body, around);
        }
        if let Some(body) = &branch.else_branch {
            self.sequence(body, around);
        }
    }

    /// In `sh`, `time` may be a program, and so belongs to the first simple command.
    fn timed(&mut self, timed: Option<&'t Stmt>, start: usize, around: Surroundings) {
        let Some(timed) = timed else { return };
        let mut first = timed;
        match &timed.command {
            Command::Binary(binary) if is_pipe(binary.op) => self.pipeline(timed, start, around),
            _ => self.statement(timed, around),
        }
        while let Command::Binary(binary) = &first.command {
            first = &binary.left;
        }
        let key = (first.span.start.offset(), first.span.end.offset());
        if let Some(site) = self.found.sites.remove(&key) {
            self.found.sites.insert((start, key.1), site);
        }
    }
}
