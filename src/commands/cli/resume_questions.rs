//! What a resume asks before it takes the lock.

use std::cell::RefCell;
use std::collections::HashSet;

use super::exit::Stop;
use super::streams::say;
use crate::driver::{ConnectionOptions, Interrupted, put_question};
use crate::inventory::NodeSet;
use crate::plan::{Plan, StepNames, describe_step, steps_within};
use crate::project::Project;
use crate::report::neutralise_text;
use crate::transport::{Answer, Answers, Person, Question, QuestionKind, StepPath, resume_names};

/// Shows the changes that have no match in the run's former text. Returns whether a new one may repeat an old one.
pub(super) fn list_edited_steps(interrupted: &Interrupted, plan: &Plan, names: &StepNames) -> bool {
    let added = plan.all_steps().filter(|it| names.latest.contains(&it.id));
    let added = added
        .flat_map(|it| steps_within(std::slice::from_ref(it)))
        .filter(|it| it.acts() && it.kind.bodies().is_empty());
    let added: String = added
        .map(|it| format!("  {}\n", neutralise_text(&describe_step(&it.kind))))
        .collect();
    if !added.is_empty() {
        say(&format!(
            "these new steps will run, except on hosts that have already finished the block they were added to:\n{added}"
        ));
    }
    let unmatched = interrupted.unmatched_changes(names);
    if !unmatched.is_empty() {
        say("these steps have already run, but match no step in the edited runbook:\n");
    }
    for (step, hosts) in &unmatched {
        let hosts = if hosts.is_empty() {
            String::new()
        } else {
            format!(" on {hosts}")
        };
        say(&format!("  {}{hosts}\n", neutralise_text(step)));
    }
    !added.is_empty() && !unmatched.is_empty()
}

/// Puts questions before the run continues.
pub(super) struct Confirmations<'c> {
    pub project: &'c Project,
    pub answers: &'c Answers,
    pub is_dry_run: bool,
    /// The flags that would answer what nobody has answered. All are named at once.
    pub missing: RefCell<Vec<String>>,
}

impl Confirmations<'_> {
    /// Asks before a run goes on here that was exported, since it may have been finished elsewhere.
    pub fn ask_for_exported(
        &self,
        interrupted: &Interrupted,
        connection: &ConnectionOptions,
    ) -> Result<bool, Stop> {
        let Some(handed) = interrupted.given_away().filter(|_| !self.is_dry_run) else {
            return Ok(true);
        };
        let run = &interrupted.opening().run;
        let ended = match self.project.find_end(run, connection) {
            Some((who, when)) => format!("the nodes report that {who} finished it elsewhere at {when}"),
            None => "someone may have finished the run elsewhere, using the exported file".to_owned(),
        };
        let text = format!(
            "{run} was exported from this machine at {} by {}, and {ended}. Resuming here would repeat that work; to import it, run `quorate export {run} -o FILE` on that machine, then `quorate resume --from FILE` here. Continue anyway?",
            handed.when, handed.who
        );
        // `--yes` is said of the questions of the runbook, and does not answer it.
        self.ask_as(QuestionKind::Irreversible, resume_names::CONTINUE_EXPORTED, &text)
    }

    /// Once a flag is missing, this attempt starts nothing, so nobody is asked any more.
    fn put(&self, question: &Question) -> Result<Answer, Stop> {
        if !self.missing.borrow().is_empty() && self.answers.option_for(question).is_none() {
            return Ok(Answer::Nobody);
        }
        Ok(put_question(self.project, self.answers, question)?)
    }

    pub fn note_missing(&self, name: &str, text: &str) {
        say(&format!("{name}: {}\n", neutralise_text(text)));
        self.missing.borrow_mut().push(format!("--answer {name}=yes"));
    }

    pub fn ask(&self, name: &str, text: &str) -> Result<bool, Stop> {
        self.ask_as(QuestionKind::Confirm, name, text)
    }

    pub fn ask_for_redirected(
        &self,
        interrupted: &Interrupted,
        names: &StepNames,
        to_repeat: &[StepPath],
    ) -> Result<bool, Stop> {
        let Some(step) = interrupted.find_redirected(names, to_repeat) else {
            return Ok(true);
        };
        let text = format!(
            "`{step}` has run with different input or arguments, and the resume would not run it again. Do that by hand, or add a comment to its command so that it counts as new. Count it as done?"
        );
        self.ask_as(QuestionKind::Irreversible, resume_names::COUNT_AS_DONE, &text)
    }

    /// The blocks that can only continue from their first step; `None` if somebody objects.
    pub fn ask_for_stuck(
        &self,
        interrupted: &Interrupted,
        left_out: &NodeSet,
        to_repeat: &[StepPath],
    ) -> Result<Option<Vec<StepPath>>, Stop> {
        let mut stuck = interrupted.stuck_blocks();
        stuck.retain(|body| {
            !to_repeat.contains(body) && !body.node().is_some_and(|it| left_out.contains(&it.into()))
        });
        for block in &stuck {
            let text = format!(
                "`{block}` would fail again if continued: it would reuse the value that caused the failure, because a value is not read again once the block has made changes. To leave the host out, use --skip. Repeat the whole block from its first step?"
            );
            // Nothing was undone, so `--yes` is not enough.
            if !self.ask_as(
                QuestionKind::Irreversible,
                resume_names::REPEAT_FAILED_BLOCK,
                &text,
            )? {
                return Ok(None);
            }
        }
        Ok(Some(stuck))
    }

    /// The blocks that start again because a repair may have reverted their work.
    pub fn ask_for_repaired(
        &self,
        interrupted: &Interrupted,
        (plan, names): (&Plan, &StepNames),
        is_settled: impl Fn(&StepPath) -> bool,
    ) -> Result<Vec<StepPath>, Stop> {
        let mut blocks = interrupted.repaired_blocks(plan, names);
        blocks.of_packages.retain(|it| !is_settled(it));
        blocks.of_commands.retain(|it| !is_settled(it));
        let Some(first) = blocks.of_commands.first() else {
            return Ok(blocks.of_packages);
        };
        let hosts = NodeSet::from_iter(blocks.of_commands.iter().filter_map(|it| Some(it.node()?.into())));
        let work = neutralise_text(&interrupted.finished_commands(first, plan, names).join("; "));
        let name = resume_names::REPEAT_AFTER_REPAIR;
        let question = Question {
            kind: QuestionKind::Irreversible,
            name: name.to_owned(),
            text: format!(
                "the run has failed on {hosts} after `{work}`. If the repair has reverted that work, it must run again. Repeat the block?"
            ),
            node: None,
            rehearsed_as: None,
            path: StepPath::default(),
        };
        // `--yes` promises that nothing is asked, and a repetition may do harm.
        let is_asked = (!self.answers.yes && !self.is_dry_run) || self.answers.named.contains_key(name);
        let answer = match is_asked {
            true => self.put(&question)?,
            false => Answer::Nobody,
        };
        match answer {
            Answer::Yes => blocks.of_packages.extend(blocks.of_commands),
            Answer::No => {}
            _ if blocks.needs_answer && !self.is_dry_run => {
                self.note_missing(
                    name,
                    &format!("{} (`=no` counts the work as done)", question.text),
                );
            }
            _ => say(&format!(
                "warning: `{work}` counts as done on {hosts}; after a rollback there, it needs --answer {name}=yes or a new run\n"
            )),
        }
        Ok(blocks.of_packages)
    }

    fn ask_as(&self, kind: QuestionKind, name: &str, text: &str) -> Result<bool, Stop> {
        let question = Question {
            kind,
            name: name.to_owned(),
            text: neutralise_text(text),
            node: None,
            rehearsed_as: None,
            path: StepPath::default(),
        };
        if self.is_dry_run {
            say(&format!("resuming would ask ({name}): {}\n", question.text));
            return Ok(true);
        }
        match self.put(&question)? {
            Answer::Yes => {}
            Answer::Nobody => self.note_missing(name, &question.text),
            _ => {
                say(&format!("nothing was started: {}\n", question.text));
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The blocks and steps that start again because an `undo` or `finally` has run; `None` if somebody objects.
    pub fn ask_what_to_repeat(
        &self,
        interrupted: &Interrupted,
        (plan, names): (&Plan, &StepNames),
        left_out: &NodeSet,
    ) -> Result<Option<Vec<StepPath>>, Stop> {
        let is_left_out = |node: &str| {
            left_out.contains(&node.into())
                || interrupted.past().aftermath.left_out.contains_key(&node.into())
        };
        let mut to_repeat = interrupted.taken_back().bodies;
        to_repeat.retain(|body| !body.node().is_some_and(is_left_out));
        let failed = interrupted.failed_changes();
        let mut warned = HashSet::new();
        for (number, block) in (1..).zip(&to_repeat) {
            let finished = interrupted.finished_commands(block, plan, names);
            let cleanups = interrupted.cleanup_commands(block, plan, names);
            let lists = [
                (
                    "these finished steps run again if their block starts over; `--mark done STEP NODE WHY` prevents that",
                    &finished,
                ),
                (
                    "these cleanup steps have run; the resume repeats nothing that they have reverted in earlier blocks",
                    &cleanups,
                ),
            ];
            for (title, steps) in lists {
                if !steps.is_empty() && warned.insert((title, steps.clone())) {
                    say(&neutralise_text(&format!("{title}:\n  {}\n", steps.join("\n  "))));
                }
            }
            let is_clear =
                interrupted.past().is_undone(block, &failed) || (finished.is_empty() && cleanups.is_empty());
            let kind = if is_clear {
                QuestionKind::Confirm
            } else {
                QuestionKind::Irreversible
            };
            let text =
                format!("`{block}` failed, and its cleanup steps have run. Repeat it from its first step?");
            if !self.ask_as(kind, &format!("{}{number}", resume_names::REPEAT_UNDONE), &text)? {
                return Ok(None);
            }
        }
        if self.answers.yes && !self.is_dry_run && !to_repeat.is_empty() {
            let hosts = NodeSet::from_iter(to_repeat.iter().filter_map(|it| Some(it.node()?.into())));
            say(&format!(
                "warning: the failed block starts over on {hosts}, because its cleanup has run\n"
            ));
        }
        for reverted in interrupted.reverted_steps(plan, names) {
            let steps = Vec::from_iter(reverted.set_up.iter().map(|(_, words)| words.as_str())).join("; ");
            let then = match steps.is_empty() {
                true => "Continue?".to_owned(),
                false => format!("Repeat `{steps}` and continue?"),
            };
            let text = format!(
                "the runbook's `finally` block ran `{}`. If the rest needs other steps that this has reverted, do those by hand. {then}",
                reverted.finally
            );
            if !self.ask_as(QuestionKind::Irreversible, resume_names::REPEAT_SETUP, &text)? {
                return Ok(None);
            }
            to_repeat.extend(reverted.set_up.into_iter().map(|(path, _)| path));
        }
        Ok(Some(to_repeat))
    }
}
