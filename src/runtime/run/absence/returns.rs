//! What `put-back` needs: the host as it was, and the `finally` blocks that the modules' verbs have reached, with their variables.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::check::conventions::{Hook, ON_LEAVE_POOLS};
use crate::evaluate::Frame;
use crate::inventory::Absence;
use crate::library::{Backup, HostState};
use crate::plan::{PathStep, Plan, ServiceTarget, Step, StepKind, steps_within};
use crate::run::cleanup::{Cleanup, Due};
use crate::run::execution_context::{ExecutionContext, PathWork};
use crate::run::watch::Baseline;
use crate::value::{StoredValue, Value};

/// The data of a record. It is stored on nodes, so later releases must read it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Returns {
    /// The host before it left, as `library/host` reads it.
    pub before: Option<String>,
    pub as_root: bool,
    /// The oldest first.
    pub blocks: Vec<StoredBlock>,
    /// The units that have crashed, and the services that have not come back, as `module.name`.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub units: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub members: BTreeSet<String>,
    /// A verb whose block is owed, and could not be stored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unstored: Option<String>,
    /// Whether a drain may have no block here, so that the modules must find what it has left.
    #[serde(default, rename = "is_of_script", skip_serializing_if = "std::ops::Not::not")]
    pub lacks_blocks: bool,
    /// Whether the run has drained the host apart from its steps, so that a resume does not return it by itself.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_aside: bool,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct StoredBlock {
    /// As `module.name`.
    pub verb: String,
    /// Which of the verb's blocks it is.
    number: usize,
    /// The module of its variables.
    module: String,
    variables: BTreeMap<String, StoredValue>,
    /// For the finish of a changed path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    backup: Option<Backup>,
}

/// A block that runs when a healthy host returns. Those for a failure are left out: an unhealthy host stays out.
pub(super) struct Block<'p> {
    pub verb: String,
    /// A record knows it by any of these.
    numbers: Range<usize>,
    step: &'p Step,
    pub steps: &'p Arc<Vec<Step>>,
    pub due: Due,
}

pub(super) fn blocks_of(plan: &Plan) -> Vec<Block<'_>> {
    let mut blocks = blocks_in(&plan.steps);
    blocks.extend(blocks_in(plan.drain()));
    blocks
}

pub(super) fn blocks_in(steps: &[Step]) -> Vec<Block<'_>> {
    let mut blocks = Vec::new();
    for step in steps_within(steps) {
        let StepKind::Verb { verb, body, .. } = &step.kind else {
            continue;
        };
        let own = steps_within(body).filter(|_| verb.takes_out());
        let own = own.filter_map(|step| match &step.kind {
            StepKind::Finally(steps) => Some((step, steps, Due::Always)),
            StepKind::Undo(_, steps) if !steps.is_empty() => Some((step, steps, Due::AfterSuccess)),
            _ => None,
        });
        let mut next = 0;
        for (step, steps, due) in own {
            let numbers = next..next + count_numbers(steps);
            next = numbers.end;
            blocks.push(Block {
                verb: verb.qualified_name(),
                numbers,
                step,
                steps,
                due,
            });
        }
    }
    blocks
}

/// In a record, the finish of a copy has one number for a folder and one for a file.
fn count_numbers(block: &[Step]) -> usize {
    let is_of_copy =
        |step: &Step| matches!(step.kind, StepKind::Path(PathStep::Finish(verb)) if verb.sends_file());
    if block.iter().any(Step::is_path_step) && steps_within(block).any(is_of_copy) {
        2
    } else {
        1
    }
}

impl Returns {
    /// Empty if the record's data cannot be read.
    pub fn of(record: &Absence) -> Returns {
        serde_json::from_str(&record.data).unwrap_or_default()
    }

    pub fn has_drain(&self) -> bool {
        self.blocks
            .iter()
            .any(|block| block.verb.ends_with(ON_LEAVE_POOLS))
    }

    /// The first reading stays.
    pub fn include_baseline(&mut self, baseline: &Baseline) {
        self.members
            .extend(baseline.members.iter().map(ServiceTarget::key));
        if self.before.is_none() {
            self.before = baseline.state.as_ref().map(|it| it.text.clone());
            self.as_root = baseline.as_root;
        }
    }

    pub fn baseline(&self) -> Baseline {
        Baseline {
            state: self.before.as_deref().and_then(HostState::read).map(Rc::new),
            as_root: self.as_root,
            ..Baseline::default()
        }
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Adds the blocks that are new. An earlier `take-out` has seen the host in service, so its variables stay.
    ///
    /// Fails with the name of a verb whose variables cannot be stored.
    pub fn include(&mut self, blocks: &[Block<'_>], cleanups: &[Cleanup]) -> Result<(), String> {
        let known = self.blocks.len();
        for cleanup in cleanups {
            let block = blocks.iter().find(|it| Arc::ptr_eq(it.steps, &cleanup.steps));
            let Some(block) = block.filter(|block| !self.blocks[..known].iter().any(|it| it.is(block)))
            else {
                continue;
            };
            let frame = &cleanup.context.frame;
            let variables = frame.scope.variables().into_iter();
            let variables = variables.map(|(name, value)| Some((name.to_owned(), StoredValue::of(value)?)));
            self.blocks.push(StoredBlock {
                verb: block.verb.clone(),
                number: block.numbers.start,
                module: frame.module.to_string(),
                variables: variables.collect::<Option<_>>().ok_or(&block.verb)?,
                backup: cleanup.context.path_work.as_ref().and_then(|work| work.backup()),
            });
        }
        Ok(())
    }
}

impl StoredBlock {
    pub fn is(&self, block: &Block<'_>) -> bool {
        self.verb == block.verb && block.numbers.contains(&self.number)
    }

    /// A record of 0.7.0 or earlier has it in two variables.
    fn backup(&self) -> Option<Backup> {
        if self.backup.is_some() {
            return self.backup.clone();
        }
        let Value::Row(found) = self.variables.get("_there")?.value() else {
            return None;
        };
        Some(Backup {
            path: self.variables.get("_path")?.value().to_string(),
            slot: found.get("slot")?.to_string(),
        })
    }

    /// The place where `take-out` reached the block.
    pub fn context(&self, block: &Block<'_>, host: &ExecutionContext) -> ExecutionContext {
        let name = self.verb.rsplit('.').next().unwrap_or_default();
        let mut context = host.further(name).further(&format!("finally ({})", self.number));
        context.enter_verb(Hook::named(name));
        let fresh = Frame::fresh(&self.module, host.frame.place.clone());
        let variables = self.variables.iter();
        context.frame = variables.fold(fresh, |frame, (name, value)| frame.with(name, value.value()));
        context.path_work = self.backup().map(|backup| Rc::new(PathWork::Left(backup)));
        context.at(block.step)
    }
}
