use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::stdout;
use std::rc::Rc;
use std::time::Duration;

use super::conversation::{Conversation, Refusal, indentation};
use super::editor::Read;
use super::idle::WithIdle;
use super::page::print_paged;
use super::recorders::{FailedNodes, WithFailed, WithHeld, WithoutLast, describe_held, name_all_failed};
use super::session::{CheckedLine, Done, HIDDEN_STATUS, JournaledLine, SessionEvent};
use super::speech::{say, write_out};
use crate::diagnostic::{SourceMap, Span};
use crate::driver::write_now;
use crate::inventory::NodeSet;
use crate::journal::{
    Event, EventKind, OverriddenFinding, RunFailure, RunFailureKind, StepPlace, WithOverridden,
};
use crate::plan::{Plan, Step, StepId, StepKind};
use crate::preview::{
    Brief, PreviewContext, PreviewItem, abridge_plan, preview_plan, write_preview_on_screen,
};
use crate::project::{check_overrides, drop_overridden};
use crate::rehearsal::describe_passed_over;
use crate::report::{Detail, LiveReport, LiveView, ReportStyle, neutralise_text};
use crate::run::{Ending, RunOptions, SessionState};
use crate::syntax::SimpleWord;
use crate::transport::{Answer, Answers, Decision, InTurn, QuestionKind, StepPath, read_answer};

impl Conversation {
    /// Checks a line, shows what it would change and asks for it, and carries it out.
    pub fn statement(&mut self, text: &str) {
        if self.move_to(text) {
            return;
        }
        let Some((line, dropped)) = self.read(text) else {
            self.rejected_at = Some(indentation(text));
            return;
        };
        self.note_nodes(text);
        if !line.declares.is_empty() {
            self.session.declare(&line);
            let titles: Vec<&str> = line.declares.iter().map(|one| one.title.as_str()).collect();
            say!("declared: {}", titles.join(", "));
        }
        if !line.is_statement {
            self.keep(&line, false, Done::WELL);
            return;
        }
        let Some(plan) = self.plan(&line) else { return };
        let acts = plan.steps.iter().any(Step::acts);
        if !acts || self.is_wanted(&line, &plan) {
            self.carry_out(&line, &plan, dropped, acts);
        } else {
            self.keep(&line, acts, "not done");
        }
        for row in describe_passed_over(&self.session.take_passed_over()) {
            say!("{}", neutralise_text(row.trim_start()));
        }
        // An override is for one statement.
        self.overrides.clear();
    }

    /// Reads and checks a line; none when something is wrong with it, which was told.
    pub fn read(&mut self, text: &str) -> Option<(CheckedLine, Vec<OverriddenFinding>)> {
        let mut line = self.session.background().read(text);
        if line.problems.has_errors() {
            match self.translate_look(text) {
                Some(look) => line = look,
                None if self.suggest(text, &line) => return None,
                None => {}
            }
        }
        if line.only_probes {
            // A look needs no reason for a pipe, so one that is given is no slip of the hand.
            self.overrides
                .retain(|it| !HIDDEN_STATUS.ends_with(&format!("::{}", it.name)) && it.name != HIDDEN_STATUS);
        }
        let dropped = match line.program() {
            Some(_) => drop_overridden(&mut line.problems, &self.overrides),
            None => Vec::new(),
        };
        write_out(&line.render(self.style()));
        if let Some(program) = line.program()
            && let Err(error) = check_overrides(&self.overrides, &dropped, program)
        {
            // A slip of the hand must not pass for a decision.
            say!("{error}");
            self.overrides.clear();
            return None;
        }
        if !line.problems.has_errors() {
            return Some((line, dropped));
        }
        // A slip of the hand is no refusal: what is shown beside it stays known.
        if let Some(problem) = line.problems.iter().next().filter(|_| line.program().is_some()) {
            self.refusal = Some(Refusal {
                line: text.to_owned(),
                message: problem.finding.to_string(),
                help: problem.finding.help().map(|help| help.to_string()),
                measured: Vec::new(),
                is_guarded: true,
            });
        }
        None
    }

    /// Lays a line out.
    pub fn plan(&self, line: &CheckedLine) -> Option<Plan> {
        match self.session.plan(line) {
            Ok(mut plan) => {
                if let Some(inside) = self.options().limit {
                    plan.set_limit(&inside, &self.dropped.union(&self.excluded));
                }
                Some(plan)
            }
            Err(error) => {
                say!("{error}");
                None
            }
        }
    }

    fn preview_context(&self) -> PreviewContext {
        let session_state = self.session.session_state();
        PreviewContext {
            limit: self.options().limit,
            values: session_state.values(),
            groups: session_state.all_groups(),
        }
    }

    fn show_items(&self, title: &str, items: &[PreviewItem]) {
        say!("{}", self.paint.faint(title));
        for row in write_preview_on_screen(items, 2).lines() {
            say!("  {}", neutralise_text(row));
        }
    }

    fn show_whole_plan(&self, plan: &Plan) {
        self.show_items("plan:", &preview_plan(plan, self.preview_context()));
    }

    /// Shows all that a line would do, and asks the guards that can be asked now; how that ended.
    pub fn show_plan(&mut self, line: &CheckedLine, plan: &Plan) -> Ending {
        self.show_whole_plan(plan);
        self.ask_guards(line, plan, &Brief::default())
    }

    /// The same with the commands alone.
    fn show_commands(&mut self, line: &CheckedLine, plan: &Plan) -> Ending {
        let brief = abridge_plan(plan, self.preview_context());
        let title = if self.confirms {
            "commands (answer `plan` to see every step):"
        } else {
            "commands:"
        };
        self.show_items(title, &brief.commands);
        if !brief.take_outs.is_empty() {
            let modules: Vec<&str> = brief.take_outs.iter().map(String::as_str).collect();
            say!(
                "  taken out first, and put back afterwards: {}",
                modules.join(", ")
            );
        }
        self.ask_guards(line, plan, &brief)
    }

    /// Makes a dry run, and says in one line what guards the statement.
    fn ask_guards(&mut self, line: &CheckedLine, plan: &Plan, brief: &Brief) -> Ending {
        let options = RunOptions {
            dry_run: true,
            ..self.options()
        };
        let report = self.report(line.sources(), None, Detail::Quiet);
        let failed = FailedNodes::default();
        let is_note = |step: &&Step| matches!(step.kind, StepKind::Simple(SimpleWord::Note, _));
        let mut report = WithHeld {
            notes: plan.all_steps().filter(is_note).map(|step| step.id).collect(),
            inner: WithFailed {
                inner: WithoutLast(report),
                failed: Rc::clone(&failed),
            },
            held: BTreeMap::new(),
            acted_on: NodeSet::default(),
            take_out_steps: brief.take_out_steps.clone(),
            acts: false,
            left_out: NodeSet::default(),
            passed_over: Vec::new(),
        };
        let ending = self.session.preview(plan, &options, &mut report);
        self.is_refusal_shown = ending.failure.as_ref().is_some_and(|failure| {
            failure.kind == RunFailureKind::Refused && failed.borrow().contains_key(&failure.message)
        });
        let held: Vec<String> = report
            .held
            .iter()
            .map(|(what, nodes)| describe_held(what, nodes))
            .collect();
        if ending.failure.is_none() && !report.acts {
            for row in &report.passed_over {
                say!("  {}", self.paint.notable(&neutralise_text(row)));
            }
        }
        let nothing_is_left = !report.acts && !report.left_out.is_empty();
        self.all_left_out = nothing_is_left.then_some(report.left_out);
        self.acted_on = report.acted_on;
        if ending.failure.is_none() && !held.is_empty() {
            say!(
                "  {}",
                self.paint
                    .good(&format!("guards that hold right now: {}", held.join("; ")))
            );
        } else if ending.failure.is_none() && !brief.budgets.is_empty() {
            let services: Vec<&str> = brief.budgets.iter().map(String::as_str).collect();
            say!("  guarded by the budget of {}", services.join(", "));
        }
        ending
    }

    /// Whether the person wants what a line would do, now that they have seen it.
    fn is_wanted(&mut self, line: &CheckedLine, plan: &Plan) -> bool {
        let ending = self.show_commands(line, plan);
        if let Some(failure) = &ending.failure {
            self.tell(line, failure, "nothing was done");
            return false;
        }
        if let Some(nodes) = &self.all_left_out {
            say!(
                "nothing to do: `:drop` or `:limit` excludes {nodes}; use `:drop off` or `:limit off` to include them again"
            );
            return false;
        }
        if !self.confirms {
            return true;
        }
        let question = match self.acted_on.len() {
            0 | 1 => "run this plan? [yes/no] ".to_owned(),
            count => format!("run this plan on {count} nodes? [yes/no] "),
        };
        for _ in 0..3 {
            let Some(answer) = self.ask(&question) else {
                break;
            };
            match read_answer(QuestionKind::Confirm, "", &answer) {
                Some(Answer::Yes) => return true,
                Some(_) => break,
                None if answer.trim() == "plan" => self.show_whole_plan(plan),
                None => say!("type `yes`, `no` or `plan`"),
            }
        }
        say!("nothing was done");
        false
    }

    /// Asks for an answer; none when the person does not give one.
    pub fn ask(&mut self, question: &str) -> Option<String> {
        self.keyboard.want_answer(question.to_owned());
        let keyboard = Rc::clone(&self.keyboard);
        match self.session.wait(&mut keyboard.typed(), None, &[]) {
            SessionEvent::Typed(Read::Line(answer)) => Some(answer),
            _ => None,
        }
    }

    fn carry_out(&mut self, line: &CheckedLine, plan: &Plan, dropped: Vec<OverriddenFinding>, acts: bool) {
        let options = RunOptions {
            // Whatever only looks can be asked again.
            asks_on_failure: acts,
            ..self.options()
        };
        let stopped_before = self.session.session_state().stopped();
        let answers = Answers {
            yes: self.manner.says_yes,
            named: Default::default(),
            simulated: false,
            program: None,
        };
        self.person.decided.set(None);
        self.person.has_skipped.set(false);
        let person = InTurn::new(answers, self.person.clone());
        let view = (self.manner.is_live && self.session.is_real())
            .then(|| Rc::new(LiveView::new(self.manner.is_coloured)));
        if let Some(view) = &view {
            self.screen.open(Rc::clone(view));
        }
        let failed = FailedNodes::default();
        // Whoever looks wants all the output, and what went to standard error.
        let detail = match line.only_probes && !line.is_value {
            true => Detail::Verbose,
            false => Detail::Usual,
        };
        let is_idle = Rc::new(Cell::new(false));
        let report = WithoutLast(self.report(line.sources(), view, detail));
        let report = WithFailed {
            inner: WithIdle::new(report, Rc::clone(&is_idle)),
            failed: Rc::clone(&failed),
        };
        let mut recorder = WithOverridden::new(Box::new(report), dropped);
        let journal = self
            .journaled
            .as_ref()
            .map(|journaled| Rc::clone(&journaled.journal));
        let journaled = journal.as_ref().map(|journal| JournaledLine {
            journal,
            sources: line.sources(),
            since: self.session.now(),
            hides_values: line.holds_secret,
        });
        let ending = self
            .session
            .run(plan, &options, Box::new(person), journaled, &mut recorder);
        drop(recorder);
        if let Some(journal) = &journal {
            // What cannot be written now is told of before the next act.
            let _ = journal.borrow_mut().commit(false);
        }
        self.screen.close();
        let outcome = match &ending.failure {
            Some(failure) => failure.kind.word(),
            None if self.person.has_skipped.get() => Done::PARTLY,
            None if acts && is_idle.get() => Done::NOTHING_TO_DO,
            None => Done::WELL,
        };
        self.keep(line, acts, outcome);
        match &ending.failure {
            Some(failure) => self.tell(line, &name_all_failed(failure, &failed), ""),
            None if line.is_value => self.show_last(),
            None if acts && outcome == Done::WELL => say!("{}", self.paint.good(outcome)),
            None if acts => say!("{}", self.paint.notable(outcome)),
            None => {}
        }
        if ending.failure.is_some()
            && let Some(StepKind::Let { name, .. }) = plan.steps.last().map(|it| &it.kind)
            && name != SessionState::LAST
            && self.session.session_state().value(name).is_some()
        {
            say!("  `${name}` keeps its earlier value");
        }
        if ending.failure.is_some() && self.person.decided.get() != Some(Decision::Undo) {
            let stopped = self.session.session_state().stopped();
            for one in stopped.iter().filter(|one| !stopped_before.contains(one)) {
                say!(
                    "  {} is still stopped; to start it, type: on {} < start {} >",
                    one.name,
                    one.node,
                    one.name
                );
            }
        }
        if self.is_quick() {
            let _ = self.look();
        }
        if self.person.decided.get() == Some(Decision::Undo) {
            // What was allowed was allowed for the statement itself.
            self.overrides.clear();
            self.start_again(&stopped_before);
        }
    }

    /// Starts again what a statement has stopped, the last first: each is a statement of its own.
    fn start_again(&mut self, before: &[crate::run::StoppedService]) {
        let stopped = self.session.session_state().stopped();
        let new = stopped.iter().rev().filter(|one| !before.contains(one));
        let lines: Vec<String> = new
            .map(|one| format!("on {} < start {} >", one.node, one.name))
            .collect();
        for line in lines {
            say!("undo: starting the stopped service again with `{line}`");
            self.statement(&line);
        }
    }

    /// Shows the value that was yielded last.
    fn show_last(&self) {
        if let Some(value) = self.session.session_state().value(SessionState::LAST) {
            let mut text = neutralise_text(&value.to_string());
            if !text.is_empty() && !text.ends_with('\n') {
                text.push('\n');
            }
            print_paged(&text);
        }
    }

    /// Tells what went wrong, and keeps a refusal for `:why`.
    pub fn tell(&mut self, line: &CheckedLine, failure: &RunFailure, outcome: &str) {
        let word = failure.kind.word();
        let place = failure
            .node
            .as_ref()
            .map_or_else(String::new, |node| format!("{node}: "));
        let message = neutralise_text(&format!("{place}{}", failure.message));
        if !std::mem::take(&mut self.is_refusal_shown) {
            match failure.message.starts_with(word) {
                true => say!("{}", self.paint.bad(&message)),
                false if failure.node.is_some() => say!("{} on {message}", self.paint.bad(word)),
                false => say!("{}: {message}", self.paint.bad(word)),
            }
        }
        if let Some(help) = &failure.help {
            say!("  help: {}", neutralise_text(help));
        }
        if !outcome.is_empty() {
            say!("{outcome}");
        }
        if failure.kind == RunFailureKind::Refused {
            let hint = "  type `:why` to see what was measured";
            say!("{}", self.paint.faint(hint));
        }
        self.refusal = Some(Refusal {
            line: line.text.clone(),
            message,
            help: failure.help.clone(),
            measured: self.session.evidence(),
            is_guarded: failure.kind == RunFailureKind::Refused,
        });
    }

    /// Keeps what was said and how it ended.
    fn keep(&mut self, line: &CheckedLine, acts: bool, outcome: &str) {
        let limit = self.options().limit.filter(|_| acts);
        let reads_last = line.reads_last();
        let only_here = match (line.holds_secret, limit) {
            (true, _) => Some("it contains a secret".to_owned()),
            (false, Some(limit)) => Some(format!("you had limited the session to {limit} when it ran")),
            (false, None) if !self.overrides.is_empty() => Some("it used an override".to_owned()),
            (false, None) if outcome == Done::PARTLY => Some("you skipped a part of it".to_owned()),
            (false, None) if reads_last && !self.is_last_repeatable => {
                Some("it is unclear which line gave its `$_`; name that value with `let`".to_owned())
            }
            (false, None) => None,
        };
        let done = Done {
            at: write_now(),
            text: match line.holds_secret {
                true => Done::HIDDEN.to_owned(),
                false => line.text.clone(),
            },
            written: line.written.clone(),
            uses: self.session.background().used_by(&line.text),
            kind: line.kind(acts),
            outcome: outcome.to_owned(),
            only_here,
            is_runbook: false,
        };
        let has_yielded = self.session.session_state().take_yield();
        if has_yielded || done.may_give_last() {
            let is_single = line.program().is_some_and(|it| it.body.len() == 1);
            self.is_last_repeatable = has_yielded && done.may_give_last() && is_single;
        }
        self.done.push(done);
    }

    /// How statements are carried out now.
    pub fn options(&self) -> RunOptions {
        let all = self.limit.clone();
        let limit = match (all, self.dropped.is_empty()) {
            (limit, true) => limit,
            (Some(limit), false) => Some(limit.difference(&self.dropped)),
            (None, false) => {
                let nodes = self.session.inventory().nodes().map(|node| node.name.clone());
                Some(nodes.collect::<NodeSet>().difference(&self.dropped))
            }
        };
        RunOptions {
            limit,
            overrides: self.overrides.clone(),
            keeps_evidence: true,
            ..RunOptions::default()
        }
    }

    fn report<'s>(
        &self,
        sources: &'s SourceMap,
        view: Option<Rc<LiveView>>,
        detail: Detail,
    ) -> LiveReport<'s, std::io::Stdout> {
        let style = ReportStyle {
            coloured: self.manner.is_coloured,
            detail,
            with_differences: false,
            is_framed: false,
        };
        LiveReport::new(stdout(), sources, style, view)
    }

    /// Keeps a remark among what has happened.
    pub fn note(&self, text: &str) {
        let Some(journaled) = &self.journaled else { return };
        let sources = SourceMap::default();
        let place = StepPlace {
            step: StepId(u32::MAX),
            span: Span::default(),
            node: None,
            path: StepPath::default(),
        };
        let what = EventKind::Note {
            place,
            text: text.to_owned(),
        };
        let line = JournaledLine {
            journal: &journaled.journal,
            sources: &sources,
            since: self.session.now(),
            hides_values: false,
        };
        let at = Duration::ZERO;
        line.note(Event { at, what });
    }
}
