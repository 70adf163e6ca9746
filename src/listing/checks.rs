//! What a run would check in a step other than `require`. The person who types the listing must do that instead.

use crate::evaluate::describe;
use crate::plan::resolve::Scope;
use crate::plan::{Step, StepKind, steps_within};
use crate::preview::PreviewBuilder;
use crate::shell::has_lossy_pipe;
use crate::syntax::SimpleWord;

pub(super) fn implied_checks(words: &PreviewBuilder<'_>, scope: &Scope, step: &Step) -> Vec<String> {
    let mut checks = Vec::new();
    match &step.kind {
        StepKind::If(condition, yes, no) if words.resolver.value(scope, condition).is_none() => {
            for (body, is_met) in [(yes, true), (no, false)] {
                let ending = match body.iter().find_map(ending) {
                    Some(ending) => ending,
                    None if steps_within(body).any(|it| ending(it).is_some()) => {
                        "a run may stop; `quorate plan` shows when"
                    }
                    None => continue,
                };
                checks.push(format!(
                    "check: {}, {ending}",
                    words.english(scope).branch(condition, is_met)
                ));
            }
        }
        StepKind::Command(call) => {
            if let Some((_, pattern)) = call.named.iter().find(|(name, _)| name.node == "expect") {
                checks.push(format!(
                    "check: the output of the next command matches {}",
                    describe(&pattern.node)
                ));
            }
            if call.acts && has_lossy_pipe(words.resolver.command(scope, call).line.as_str()) {
                checks.push(
                    "check: no part of the next pipe fails; your shell looks only at the last one".to_owned(),
                );
            }
        }
        StepKind::Simple(SimpleWord::Skip, _) => {
            checks.push("the simulation skips the rest of this block; `quorate plan` shows it".to_owned());
        }
        _ => {}
    }
    checks
}

fn ending(step: &Step) -> Option<&'static str> {
    match step.kind {
        StepKind::Simple(SimpleWord::Fail, _) => Some("stop here"),
        StepKind::Simple(SimpleWord::Skip, _) => Some("skip the rest of this block"),
        _ => None,
    }
}
