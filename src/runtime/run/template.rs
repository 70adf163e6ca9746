//! Renders the templates of a run, and reads the facts that they ask for.

use futures_util::stream::{self, StreamExt};

use super::change::HostChange;
use super::execution_context::{ExecutionContext, Interrupt, Rendered};
use super::executor::Executor;
use crate::evaluate::{ExecutionTarget, Reply, error_summary};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::EventKind;
use crate::library::{FACTS_COMMAND, Facts, HostFacts, RenderError};
use crate::plan::{find_template_fault, render_template};
use crate::value::{CommandLine, Privilege, Secret};

impl Executor<'_> {
    /// Renders each template for each host before the run's first change.
    pub(super) async fn check_templates(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let mut facts = Facts::new();
        let found = loop {
            let resolve = || self.resolver().resolve(self.scope(context), &self.plan.steps);
            let found = self.cached(("templates", facts.len()), || {
                find_template_fault(self.plan, &facts, resolve)
            });
            if found.fault.is_some() || !self.read_facts(context, &found.wanted_facts, &mut facts).await {
                break found;
            }
        };
        self.facts.replace(facts);
        match found.fault.filter(|_| !self.is_history(context)) {
            Some((span, error)) => Err(ExecutionContext {
                span,
                ..context.clone()
            }
            .fail_to_render(error)),
            None => Ok(()),
        }
    }

    /// The text of the `template` that `context` calls with the arguments of `inner`. `None` if a dry run cannot know it.
    pub(super) async fn render_for_copy(
        &self,
        context: &ExecutionContext,
        inner: &ExecutionContext,
    ) -> Result<Option<Rendered>, Interrupt> {
        let attempt = |facts: &Facts| render_template(self.plan, &context.frame, &inner.frame, facts);
        let mut rendering = attempt(&self.facts.borrow());
        // A step keeps its own facts to itself. In a replay, other hosts may come here in another order.
        let mut own_facts = None;
        while let Err(RenderError::LacksFacts(_, hosts)) = &rendering.text {
            let facts = own_facts.get_or_insert_with(|| self.facts.borrow().clone());
            if !self.read_facts(context, hosts, facts).await {
                break;
            }
            rendering = attempt(facts);
        }
        let text = match rendering.text {
            Ok(text) => text,
            // The journal has what was sent, and the template may have been edited since.
            Err(_) if self.is_history(context) => String::new(),
            Err(RenderError::Unmeasured(why) | RenderError::LacksFacts(why, _)) if self.has_held_back() => {
                self.record(EventKind::HeldBack {
                    place: context.place(),
                    what: why,
                    command: None,
                });
                HostChange::of(self, context).inspect(|change| change.assume_change(inner));
                return Ok(None);
            }
            Err(RenderError::Unmeasured(why) | RenderError::LacksFacts(why, _)) if self.is_simulation() => {
                self.note_not_judged(format!(
                    "the text of {}",
                    inner.text_of("file").unwrap_or_default()
                ));
                why
            }
            Err(error) => return Err(context.fail_to_render(error)),
        };
        Ok(Some(Rendered {
            text: Secret::new(text),
            is_secret: rendering.is_secret,
            files: rendering.files,
        }))
    }

    /// Adds the facts of these hosts, or why a host gives none. Returns whether it has added any.
    async fn read_facts(&self, context: &ExecutionContext, hosts: &NodeSet, facts: &mut Facts) -> bool {
        if self.is_simulation() {
            return false;
        }
        let command = CommandLine::from_quoted(FACTS_COMMAND).with_privilege(Privilege::Exempt);
        let ask = async |host: &NodeName| {
            // A resume must render what the run has sent.
            let mut there = context.further("facts").keeping_replies();
            if context.node().is_none() {
                there.frame.place = ExecutionTarget::Node(host.clone());
            }
            if !self.may_probe(&there, host, &command) {
                return None;
            }
            let found = match self.probe_status(&there, host, command.clone()).await {
                Reply::Ran { output, errors, .. } => HostFacts::read(&output)
                    .ok_or_else(|| format!("its command has failed{}", error_summary(&errors, ""))),
                Reply::Silent(why) => Err(why),
            };
            Some((host.clone(), found))
        };
        let found: Vec<_> = stream::iter(hosts)
            .map(ask)
            .buffered(self.fan_out())
            .collect()
            .await;
        let known = facts.len();
        facts.extend(found.into_iter().flatten());
        facts.len() > known
    }
}
