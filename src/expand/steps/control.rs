//! Statements that decide whether and when their block runs.

use std::collections::BTreeSet;

use super::lines::{
    ShellStatement, all_of, block, chain, grouped, handing_over, indent, scope_without_status, single,
};
use super::step::{Lines, plain_variable};
use super::word::Word;
use crate::evaluate::describe;
use crate::expand::codegen_context::CodegenContext;
use crate::expand::expander::Expander;
use crate::expand::names::slug;
use crate::plan::{Step, StepKind, describe_step, describe_undo, is_take_out, steps_within};
use crate::syntax::{Variable, Written, find_all};
use crate::value::Type;

impl Expander<'_> {
    /// Writes an `undo` or `finally` as a function, and returns the line that registers it.
    pub(super) fn cleanup(
        &mut self,
        context: &CodegenContext,
        step: &Step,
        body: &[Step],
        kind: &str,
    ) -> Lines {
        let name = self.function_name(kind, body);
        let place = self.step_functions.len();
        let lines = self.steps(context, body, false)?;
        self.step_functions
            .insert(place, block(&format!("{name}() {{"), lines, "}"));
        self.cleanups.push(name.clone());
        if kind == "undo" && !body.iter().all(Step::is_note) {
            let (number, words) = (step.id.0, single(&describe_undo(body)));
            self.undo_rows
                .push(format!("{name}) undo_question=undo-{number} words={words} ;;"));
        }
        if !self.plan.program.is_lasting_restore(step.span) {
            return Ok(vec![format!("defer {name}")]);
        }
        let mut line = format!("defer_restore {name}");
        let used = steps_within(body).filter_map(|step| match &step.kind {
            StepKind::Command(call) => Some(find_all::<Variable>(call)),
            _ => None,
        });
        let used: BTreeSet<&str> = used.flatten().map(|it| it.name.node.as_str()).collect();
        for variable in used.into_iter().filter_map(|name| context.shell_variable(name)) {
            line.push_str(&format!(" value_{}", variable.name));
        }
        Ok(vec![line])
    }

    /// The body of a `for`, `try` or `retry`.
    fn inner_scope(&mut self, context: &CodegenContext, body: &[Step], gives: bool) -> Lines {
        let lines = scope_without_status(body, self.steps(context, body, gives)?);
        Ok(handing_over(&self.plan.program, body, lines))
    }

    /// A name for the function of some steps, after the first that changes something.
    pub(super) fn function_name(&mut self, prefix: &str, steps: &[Step]) -> String {
        let mut steps = steps;
        let title = loop {
            let is_work =
                |step: &&Step| step.acts() && !matches!(step.kind, StepKind::Undo(..) | StepKind::Finally(_));
            let Some(step) = steps.iter().find(is_work).or(steps.first()) else {
                break "nothing".to_owned();
            };
            steps = match &step.kind {
                StepKind::Verb { verb, .. } => break verb.name.clone(),
                StepKind::Losing(services, body) if is_take_out(services) => {
                    body.last().map_or(&[], std::slice::from_ref)
                }
                StepKind::Losing(..) => break describe_step(&step.kind),
                kind => match kind.bodies().into_iter().find(|body| !body.is_empty()) {
                    Some(body) => body,
                    None => break describe_step(kind),
                },
            };
        };
        let title = slug(&title);
        let words: Vec<&str> = title.split('-').take(4).collect();
        self.names.take(&format!("{prefix}_{}", words.join("_")))
    }

    pub(super) fn try_else(
        &mut self,
        context: &CodegenContext,
        body: &[Step],
        otherwise: &[Step],
        gives: bool,
    ) -> Lines {
        let mut lines = self.inner_scope(context, body, gives)?;
        let mut catch = "catches_failure try".to_owned();
        let is_cleanup = |step: &Step| matches!(step.kind, StepKind::Undo(..) | StepKind::Finally(_));
        if self.plan.all_steps().any(is_cleanup) {
            let count = self.names.take("failed_before_try");
            lines.insert(0, format!("begin_try {count}"));
            catch.push_str(&format!(" \"${count}\""));
        }
        let otherwise = self.steps(context, otherwise, gives)?;
        let mut all = block("if ! {", lines, "}; then");
        all.extend(indent(all_of(vec![vec![catch], otherwise])));
        all.push("fi".to_owned());
        Ok(all)
    }

    pub(super) fn retry(
        &mut self,
        context: &CodegenContext,
        times: &Written,
        every: Option<&Written>,
        body: &[Step],
        gives: bool,
    ) -> Lines {
        let times = self.number_word(context, times, &Type::Int)?;
        let pause = match every {
            Some(every) => self.number_word(context, every, &Type::Duration)?,
            None => Word::plain("0".to_owned()),
        };
        let body = self.inner_scope(context, body, gives)?;
        let mut before = times.before;
        before.extend(pause.before);
        let mut turn = body;
        turn.push("tries_again || break".to_owned());
        let mut all = vec![format!("begin_retry {} {}", times.text, pause.text)];
        all.extend(block("while :; do", turn, "done"));
        all.push("end_retry".to_owned());
        before.push(block("{", all, "}"));
        Ok(all_of(before))
    }

    pub(super) fn branch(
        &mut self,
        context: &CodegenContext,
        condition: &Written,
        body: &[Step],
        otherwise: &[Step],
        gives: bool,
    ) -> Lines {
        let known = self.compute(&context.scope.known, |evaluator, frame| {
            evaluator.truth(frame, condition)
        });
        let is_sure = self.constant(&context.scope, condition).is_some();
        if let (Some(truth), true) = (known.and_then(|truth| truth.known()), is_sure) {
            let taken = if truth { body } else { otherwise };
            return match taken.is_empty() {
                true => Ok(Vec::new()),
                false => self.steps(context, taken, gives),
            };
        }
        let question = self.ask(
            context,
            "put_value",
            &describe(&condition.node),
            |it, function, context| it.truth(function, &context.scope, condition),
        )?;
        let words = describe(&condition.node);
        let mut lines = vec!["if [ \"$truth\" = yes ]; then".to_owned()];
        lines.extend(indent(self.steps(context, body, gives)?));
        if !otherwise.is_empty() {
            lines.push("else".to_owned());
            lines.extend(indent(self.steps(context, otherwise, gives)?));
        } else if gives {
            lines.push("else".to_owned());
            lines.push("    last=t".to_owned());
        }
        lines.push("fi".to_owned());
        Ok(all_of(vec![
            vec![format!("decide {question} {}", single(&words))],
            lines,
        ]))
    }

    pub(super) fn each_turn(
        &mut self,
        context: &CodegenContext,
        name: &str,
        list: &Written,
        body: &[Step],
        gives: bool,
    ) -> Lines {
        let known = self.constant(&context.scope, list).and_then(|value| {
            self.compute(&context.scope.known, |evaluator, _| {
                evaluator.items(value.clone(), list.span)
            })
        });
        if let Some(items) = known {
            let mut turns = Vec::new();
            for item in items {
                let mut inner = context.clone();
                let words = format!("{name} = {item}");
                inner.know(name, item);
                let lines = self.steps(&inner, body, gives)?;
                turns.push(ShellStatement {
                    comment: vec![words],
                    code: handing_over(&self.plan.program, body, grouped(body, lines)),
                });
            }
            return match turns.is_empty() {
                true => Ok(Vec::new()),
                false => Ok(chain(turns)),
            };
        }
        let question = self.ask(
            context,
            "put_items",
            &describe(&list.node),
            |it, function, context| it.expression(function, &context.scope, list),
        )?;
        let variable = self.names.take(name);
        let mut inner = context.clone();
        inner.bind(name, plain_variable(&variable));
        let body = self.inner_scope(&inner, body, gives)?;
        let mut lines = block(&format!("while next_item {variable}; do"), body, "done");
        lines.push("is_well".to_owned());
        Ok(block(
            &format!("begin_loop {variable} {question} && {{"),
            lines,
            "}",
        ))
    }

    pub(super) fn outage(
        &mut self,
        context: &CodegenContext,
        name: &str,
        why: &Written,
        body: &[Step],
        gives: bool,
    ) -> Lines {
        let word = self.said_word(context, why)?;
        let cluster = &self.plan.inventory.name;
        let mut all = word.before;
        let why = match word.known {
            Some(_) => word.text.clone(),
            None => {
                let kept = self.names.take("outage_reason");
                all.push(vec![format!("{kept}=$text")]);
                format!("\"${kept}\"")
            }
        };
        all.push(vec![format!(
            "ask_person outage {name} \"Begin an outage of {cluster}? Reason: \"{why}"
        )]);
        let mut lines = vec![format!("begin_outage {why}")];
        lines.extend(self.steps(context, body, gives)?);
        lines.push("end_outage".to_owned());
        all.push(block("{", lines, "}"));
        Ok(all_of(all))
    }
}
