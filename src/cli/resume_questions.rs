//! What a resume asks before it takes the lock.

use super::exit::Stop;
use super::streams::say;
use crate::driver::{ConnectionOptions, Interrupted, ask_person};
use crate::inventory::NodeSet;
use crate::plan::{Plan, StepNames, describe_step, steps_within};
use crate::project::Project;
use crate::report::neutralise_text;
use crate::transport::{Answers, Question, QuestionKind, StepPath};

/// Asks before a run goes on here that was exported, since it may have been finished elsewhere; whether it may.
pub(super) fn ask_for_exported(
    interrupted: &Interrupted,
    project: &Project,
    connection: &ConnectionOptions,
    answers: &Answers,
) -> Result<bool, Stop> {
    let Some(handed) = interrupted.given_away() else {
        return Ok(true);
    };
    let run = &interrupted.opening().run;
    let ended = match project.find_end(run, connection) {
        Some((who, when)) => format!("{who} finished it elsewhere at {when}, according to its nodes"),
        None => "somebody with that file may have finished it".to_owned(),
    };
    let question = Question {
        // `--yes` is said of the questions of the runbook, and does not answer it.
        kind: QuestionKind::Irreversible,
        name: "anew-exported".to_owned(),
        text: format!(
            "{run} was exported here at {} by {}: {ended}, and what was done there would be repeated. Continue here?",
            handed.when, handed.who
        ),
        node: None,
        rehearsed_as: None,
        path: StepPath::default(),
    };
    let is_wanted = ask_person(project, answers, &question)?;
    if !is_wanted {
        say(&format!(
            "nothing was started: {}\nto bring back what was done elsewhere: quorate export {run} -o FILE there, and quorate \
             resume --from FILE here; if nobody has continued it: --answer {}=yes\n",
            question.text, question.name
        ));
    }
    Ok(is_wanted)
}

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
            "these steps are new, and count as not done; a host that has finished their block skips them:\n{added}"
        ));
    }
    let unmatched = interrupted.unmatched_changes(names);
    if !unmatched.is_empty() {
        say("these steps were done, and match no step of the new text:\n");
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
}

impl Confirmations<'_> {
    pub fn ask(&self, name: &str, text: &str) -> Result<bool, Stop> {
        self.ask_as(QuestionKind::Confirm, name, text)
    }

    /// The blocks that can only continue from their first step; `None` if somebody objects.
    pub fn ask_for_stuck(
        &self,
        interrupted: &Interrupted,
        left_out: &NodeSet,
        anew: &[StepPath],
    ) -> Result<Option<Vec<StepPath>>, Stop> {
        let mut stuck = interrupted.stuck_blocks();
        stuck.retain(|body| {
            !anew.contains(body) && !body.node().is_some_and(|it| left_out.contains(&it.into()))
        });
        for block in &stuck {
            let text = format!(
                "`{block}` has made changes since the cause of its failure, so a resume fails there again. --skip leaves the host out. Start the block again, and repeat all its steps?"
            );
            // Nothing was undone, so `--yes` is not enough.
            if !self.ask_as(QuestionKind::Irreversible, "anew-failed", &text)? {
                return Ok(None);
            }
        }
        Ok(Some(stuck))
    }

    fn ask_as(&self, kind: QuestionKind, name: &str, text: &str) -> Result<bool, Stop> {
        let or_yes = if kind == QuestionKind::Confirm {
            " or --yes"
        } else {
            ""
        };
        let question = Question {
            kind,
            name: name.to_owned(),
            text: neutralise_text(text),
            node: None,
            rehearsed_as: None,
            path: StepPath::default(),
        };
        if self.is_dry_run {
            say(&format!("the resume would ask ({name}): {}\n", question.text));
            return Ok(true);
        }
        let is_wanted = ask_person(self.project, self.answers, &question)?;
        if !is_wanted {
            say(&format!(
                "nothing was started: {}\nanswer at a terminal, or pass --answer {name}=yes{or_yes}\n",
                question.text
            ));
        }
        Ok(is_wanted)
    }

    /// The blocks and steps that start again because an `undo` or `finally` has run; `None` if somebody objects.
    pub fn ask_for_anew(
        &self,
        interrupted: &Interrupted,
        (plan, names): (&Plan, &StepNames),
        left_out: &NodeSet,
    ) -> Result<Option<Vec<StepPath>>, Stop> {
        let is_left_out = |node: &str| {
            left_out.contains(&node.into())
                || interrupted.past().aftermath.left_out.contains_key(&node.into())
        };
        let mut anew = interrupted.taken_back().bodies;
        anew.retain(|body| !body.node().is_some_and(is_left_out));
        for (number, block) in (1..).zip(&anew) {
            let text = format!(
                "what was done in `{block}` failed and was undone as far as its undo goes; start it again from its first step?"
            );
            if !self.ask(&format!("anew-{number}"), &text)? {
                return Ok(None);
            }
        }
        for reverted in interrupted.reverted_steps(plan, names) {
            let steps = Vec::from_iter(reverted.set_up.iter().map(|(_, words)| words.as_str())).join("; ");
            let then = match steps.is_empty() {
                true => "no finished step seems to belong to it, so none is repeated; continue?".to_owned(),
                false => format!("repeat `{steps}` and continue?"),
            };
            if !self.ask(
                "anew-finally",
                &format!("the runbook's `finally` has run `{}`; {then}", reverted.finally),
            )? {
                return Ok(None);
            }
            anew.extend(reverted.set_up.into_iter().map(|(path, _)| path));
        }
        Ok(Some(anew))
    }
}
