//! The steps of a script: guards, waits, questions, branches and cleanups.

use super::super::english::is_condition;
use super::super::text::{Target, write_here};
use super::super::{PreviewItem, When, mask_items};
use super::{Debt, Writer, word};
use crate::check::Origin;
use crate::check::conventions::ON_HAND_OVER;
use crate::diagnostic::Spanned;
use crate::plan::resolve::{Part, Resolved, Role, Scope};
use crate::plan::{Step, StepId, StepKind};
use crate::syntax::{Expression, SimpleWord};
use crate::value::Value;

impl<'p> Writer<'p> {
    pub(super) fn steps(&mut self, steps: &[Resolved<'p>]) {
        let outer = std::mem::take(&mut self.measured);
        for resolved in steps {
            self.step(resolved);
            if resolved.step.acts() || matches!(resolved.step.kind, StepKind::Wait { .. }) {
                self.measured.clear();
            }
        }
        self.measured = outer;
    }

    fn step(&mut self, resolved: &Resolved<'p>) {
        let Resolved { step, scope, parts } = resolved;
        if let Some(heading) = step.heading() {
            return self.comment(&format!("== {heading}"));
        }
        self.measure_inputs(resolved);
        let program = &self.builder.resolver.plan.program;
        let cluster = &self.hosts.inventory.name;
        match &step.kind {
            StepKind::On(on) => return self.on(resolved, on),
            StepKind::If(condition, ..) if matches!(parts.first(), Some(Part::Body(Role::Branch(_), ..))) => {
                return self.branches(resolved, condition);
            }
            StepKind::For(..) if matches!(parts[..], [Part::Body(Role::Measured, ..)]) => {
                return self.unfilled(resolved, "the items of this loop are determined at run time");
            }
            StepKind::Verb { verb, .. } if program.is_summarised(verb.span) => {
                return self.unfilled(resolved, "this step calls the API of another system");
            }
            StepKind::Verb { verb, .. }
                if program.origin(verb.span) == Origin::FILES && verb.name == "copy" =>
            {
                return self.copy(verb, parts);
            }
            StepKind::Verb { verb, .. } if verb.name.starts_with(ON_HAND_OVER) => {
                return self.hand_over(resolved, &verb.name);
            }
            StepKind::Undo(..) | StepKind::Finally(_) if program.is_summarised(step.span) => return,
            StepKind::Undo(..) | StepKind::Finally(_) => self.cleanup(resolved),
            StepKind::Let { name, value, source } => {
                let is_settled = parts.is_empty()
                    || source.is_none() && is_condition(&value.node) && self.remember(scope, name, value);
                return match is_settled {
                    true => self.measured.retain(|(known, _)| known != name),
                    false => self.measure_let(resolved, name, value),
                };
            }
            StepKind::Require(test, _) => {
                self.comment(&format!("guard: {}", self.builder.about(scope, test)));
                self.ask("check", scope, |it| format!("require {}", it.test(&test.node)));
            }
            StepKind::Wait { .. } => self.wait(scope, step),
            StepKind::Confirm { text, .. } => self.confirm(scope, "yes", "", text),
            StepKind::Manual { text, .. } => self.confirm(scope, "done", "Do this by hand: ", text),
            StepKind::Outage { why, .. } => self.confirm(scope, cluster, "OUTAGE, without guards: ", why),
            StepKind::Verb { verb, .. } if verb.irreversible => {
                let question = format!("`{}` cannot be undone.", verb.name);
                self.line(format!("confirm {} {}", word(cluster), word(&question)));
            }
            StepKind::Within(limit, _) => return self.within(resolved, limit),
            StepKind::Simple(SimpleWord::Fail, why) => {
                self.line(format!(
                    "stop {}",
                    word(&self.masked(&self.builder.message(scope, why)))
                ));
            }
            // The steps that a certain `skip` leaves out are not resolved at all.
            StepKind::Simple(SimpleWord::Skip, why) if scope.when != When::Always => {
                self.gap(&format!(
                    "a run skips this node: {}",
                    self.builder.message(scope, why)
                ));
            }
            _ => {}
        }
        self.parts(resolved);
    }

    /// One member leads, so a script that cannot hand over on any of them is certain to stop.
    fn hand_over(&mut self, resolved: &Resolved<'p>, verb: &str) {
        let gaps = self.gaps;
        self.parts(resolved);
        let nodes = self.hand_overs.entry(verb.to_owned()).or_default();
        resolved
            .scope
            .node()
            .filter(|_| self.gaps > gaps)
            .inspect(|it| nodes.insert((*it).clone()));
        let services = self.builder.resolver.plan.program.all_services();
        let service = services
            .into_iter()
            .find(|it| verb.strip_prefix(ON_HAND_OVER) == Some(&it.name));
        let members = service.and_then(|it| self.hosts.inventory.group(&it.group));
        if members.is_some_and(|it| !it.is_empty() && it.is_within(nodes)) {
            self.certain_stop
                .get_or_insert_with(|| "the leader must hand over first".to_owned());
        }
    }

    fn wait(&mut self, scope: &Scope, step: &Step) {
        let StepKind::Wait {
            limit,
            test,
            holding,
            every,
            as_long_as,
            ..
        } = &step.kind
        else {
            return;
        };
        if self.builder.is_pause(scope, &test.node)
            && let Some(length) = holding
            && let Some(Value::Duration(length)) = self.builder.resolver.value(scope, length)
        {
            return self.line(format!("sleep {} || stop", length.as_millis().div_ceil(1000)));
        }
        self.comment(&format!("wait: {}", self.builder.about(scope, test)));
        self.ask("await", scope, |it| {
            let mut text = format!("wait up to {} until {}", it.value(limit), it.test(&test.node));
            for (keyword, length) in [("holding", holding), ("every", every)] {
                text.extend(
                    length
                        .iter()
                        .map(|length| format!(" {keyword} {}", it.value(length))),
                );
            }
            text.extend(
                as_long_as
                    .iter()
                    .map(|test| format!(" as long as {}", it.test(&test.node))),
            );
            text
        });
    }

    fn confirm(&mut self, scope: &Scope, answer: &str, title: &str, text: &Spanned<Expression>) {
        let question = self.masked(&format!("{title}{}", self.builder.message(scope, text)));
        match self.builder.resolver.value(scope, text) {
            Some(_) => self.line(format!("confirm {} {}", word(answer), word(&question))),
            None => self.gap(&format!(
                "this question needs a value that is known only at run time: {question}"
            )),
        }
    }

    fn within(&mut self, resolved: &Resolved<'p>, limit: &Spanned<Expression>) {
        let number = self.variable();
        match self.builder.resolver.value(&resolved.scope, limit) {
            Some(Value::Duration(length)) => {
                self.line(format!(
                    "deadline_{number}=$(($(date +%s) + {}))",
                    length.as_secs()
                ));
            }
            _ => self.gap("this time limit is determined at run time"),
        }
        self.deadlines.push(number);
        self.parts(resolved);
        self.deadlines.pop();
    }

    /// Measures `let NAME = CONDITION` where a run does. A name that is defined twice could mean another value later.
    fn remember(&mut self, scope: &Scope, name: &str, condition: &Spanned<Expression>) -> bool {
        let definitions = self
            .builder
            .resolver
            .plan
            .all_steps()
            .filter(|step| match &step.kind {
                StepKind::Let { name: other, .. } => other == name,
                StepKind::For(other, ..) => other.node == name,
                StepKind::Verb { verb, .. } => verb.parameters.iter().any(|it| it.name == name),
                _ => false,
            });
        let is_unique = definitions.count() == 1;
        self.conditions.remove(name);
        if is_unique && let Ok(number) = self.decide(scope, condition) {
            self.conditions.insert(name.to_owned(), number);
        }
        self.conditions.contains_key(name)
    }

    fn branches(&mut self, resolved: &Resolved<'p>, condition: &Spanned<Expression>) {
        let Resolved { step, scope, parts } = resolved;
        let begun = self.lines.len();
        self.comment(&format!(
            "{}:",
            self.builder.english(scope).branch(condition, true)
        ));
        let remembered = match (&condition.node, parts.len()) {
            // With one branch only, the `if` appears again around a cleanup that it has registered.
            (_, 1) => self.branches.get(&step.id),
            (Expression::Variable(variable), _) => self.conditions.get(&variable.name.node),
            _ => None,
        };
        let number = match remembered.copied() {
            Some(number) => Ok(number),
            None if parts.len() == 1 => Err("this cleanup depends on a value that is known only at run time"),
            None => self.decide(scope, condition),
        };
        let number = match number {
            Ok(number) => number,
            Err(why) => {
                self.lines.truncate(begun);
                self.branches.remove(&step.id);
                return self.unfilled(resolved, why);
            }
        };
        self.branches.insert(step.id, number);
        self.each_branch(number, parts, Self::steps);
    }

    fn each_branch(&mut self, number: usize, parts: &[Part<'p>], write: impl Fn(&mut Self, &[Resolved<'p>])) {
        let mut stops = Vec::new();
        for part in parts {
            if let Part::Body(Role::Branch(is_met), _, body) = part
                && !body.is_empty()
            {
                let outer = self.certain_stop.take();
                let answer = if *is_met { "yes" } else { "no" };
                self.line(format!("if [ \"$answer_{number}\" = {answer} ]; then"));
                self.nested(|it| write(it, body));
                stops.extend(std::mem::replace(&mut self.certain_stop, outer));
                self.line("fi");
            }
        }
        // It makes no difference which branch is taken.
        if stops.len() > 1 {
            self.certain_stop = self.certain_stop.take().or(stops.pop());
        }
    }

    /// Keeps what a failure leaves to do from where a cleanup is written until its block ends.
    fn cleanup(&mut self, resolved: &Resolved<'p>) {
        let Resolved { step, scope, parts } = resolved;
        match (&step.kind, &parts[..]) {
            (_, [Part::Body(Role::AfterFailure, _, body)]) => self.owe_steps(step.id, body),
            (StepKind::Finally(steps), []) => {
                self.owe_steps(step.id, &self.builder.resolver.resolve(scope.clone(), steps));
            }
            (StepKind::Finally(_), _) => self.comment("finally:"),
            _ => self.release(resolved),
        }
    }

    /// A condition that the script has measured is decided here, not left to the reader.
    fn owe_steps(&mut self, cleanup: StepId, steps: &[Resolved<'p>]) {
        let Some(Resolved { step, scope, parts }) = steps.first() else {
            return;
        };
        if let (StepKind::If(condition, ..), 1) = (&step.kind, steps.len())
            && let Expression::Variable(variable) = &condition.node
            && let Some(number) = self.conditions.get(&variable.name.node).copied()
        {
            return self.each_branch(number, parts, |it, body| it.owe_steps(cleanup, body));
        }
        let lines = self.list(scope, self.builder.steps(steps));
        self.owe(Debt::Cleanup(cleanup), &lines);
    }

    pub(super) fn release(&mut self, resolved: &Resolved<'p>) {
        let debt = Debt::Cleanup(resolved.step.id);
        self.settle(&debt);
        self.owed.retain(|(it, _)| *it != debt);
    }

    /// Stops before a step, and shows it as comments. Even a step without any line can fail where it measures.
    pub(super) fn unfilled(&mut self, resolved: &Resolved<'p>, why: &str) {
        let items = self.builder.steps(std::slice::from_ref(resolved));
        let is_empty_cleanup =
            matches!(resolved.step.kind, StepKind::If(..)) && resolved.parts.len() == 1 && items.is_empty();
        if !is_empty_cleanup {
            self.gap(why);
            for line in self.list(&resolved.scope, items) {
                self.comment(line.strip_prefix("# ").unwrap_or(&line));
            }
        }
    }

    /// Commands for a person to read, each with its `ssh`.
    fn list(&self, scope: &Scope, mut items: Vec<PreviewItem>) -> Vec<String> {
        mask_items(&mut items, self.hosts.inventory.secrets());
        let mut lines = Vec::new();
        let target = scope.node().map_or(Target::ThisMachine, Target::Node);
        write_here(&items, target, "", self.hosts, &mut lines);
        lines
    }
}
