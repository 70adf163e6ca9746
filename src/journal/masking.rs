//! Keeps the inventory's secrets out of events and entries.
//!
//! An event is for people, and loses its secrets for good. A resume needs commands and their output exactly as they
//! were, so those entries also say which secret each `***` stands for. The values come from the inventory again.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::store::{Journal, describe};
use super::{BLOCK_ENDED, EventKind, JournalError, RunFailure, StepResult};
use crate::inventory::{InventorySecrets, MASK, form_of};

/// The field of an entry that lists its masks. Earlier versions ignore it.
const MASKS: &str = "masks";
/// Where `Sent`, `Replied` and `Settled` have texts from commands and hosts.
const TEXTS: [&str; 6] = [
    "/command",
    "/by",
    "/reply/ran/output",
    "/reply/ran/errors",
    "/reply/unreachable",
    "/reply/unknown/why",
];
/// How many places of one value in the inventory are noted.
const MOST_ORIGINS: usize = 8;

/// The masks in one text that stand for the same.
#[derive(Serialize, Deserialize)]
struct Masks {
    origins: Vec<String>,
    checksum: u16,
    form: usize,
    /// Byte offsets in the masked text.
    offsets: Vec<usize>,
}

/// Twelve bits: enough to notice a new password, and too few to confirm a guess.
fn checksum(secret: &str) -> u16 {
    let hash = Sha256::digest(secret.as_bytes());
    u16::from_be_bytes([hash[0], hash[1]]) >> 4
}

impl Masks {
    fn unchanged<'s>(&self, secrets: &'s InventorySecrets) -> Option<&'s str> {
        let mut values = self.origins.iter().filter_map(|origin| secrets.at(origin));
        values.find(|value| checksum(value) == self.checksum)
    }

    /// The text behind the masks. A resume gets this far with a changed secret only if a person has accepted that.
    fn text(&self, secrets: &InventorySecrets) -> Option<String> {
        let changed = || self.origins.iter().find_map(|origin| secrets.at(origin));
        form_of(self.unchanged(secrets).or_else(changed)?, self.form)
    }
}

/// Masks the texts of an entry, and notes what each mask stands for.
pub(super) fn mask_entry(entry: &mut Value, secrets: &InventorySecrets) {
    let mut all = BTreeMap::new();
    for pointer in TEXTS {
        let Some(Value::String(text)) = entry.pointer_mut(pointer) else {
            continue;
        };
        let (mut masked, mut from) = (String::new(), 0);
        let mut masks: BTreeMap<(&[String], usize), Masks> = BTreeMap::new();
        for found in secrets.occurrences(text) {
            masked.push_str(&text[from..found.range.start]);
            let same = masks.entry((found.origins, found.form)).or_insert_with(|| Masks {
                origins: found.origins.iter().take(MOST_ORIGINS).cloned().collect(),
                checksum: checksum(found.secret),
                form: found.form,
                offsets: Vec::new(),
            });
            same.offsets.push(masked.len());
            masked.push_str(MASK);
            from = found.range.end;
        }
        if !masks.is_empty() {
            all.insert(pointer, masks.into_values().collect::<Vec<Masks>>());
            *text = masked + &text[from..];
        }
    }
    if !all.is_empty() {
        entry[MASKS] = serde_json::json!(all);
    }
}

fn masks_of(entry: &Value) -> BTreeMap<String, Vec<Masks>> {
    let masks = entry.get(MASKS).map(BTreeMap::deserialize);
    masks.and_then(Result::ok).unwrap_or_default()
}

/// Puts the secrets back into an entry.
pub(super) fn unmask_entry(entry: &mut Value, secrets: &InventorySecrets) {
    for (pointer, masks) in masks_of(entry) {
        let Some(Value::String(text)) = entry.pointer_mut(&pointer) else {
            continue;
        };
        match unmask(text, &masks, secrets) {
            Some(whole) => *text = whole,
            // The inventory has lost the secret. No step may take the `***` for what the host printed.
            None if pointer == "/reply/ran/output" => entry["reply"]["ran"]["is_cut"] = true.into(),
            None => {}
        }
    }
}

fn unmask(text: &str, masks: &[Masks], secrets: &InventorySecrets) -> Option<String> {
    let hidden: Vec<String> = masks.iter().map(|it| it.text(secrets)).collect::<Option<_>>()?;
    let mut places = BTreeMap::new();
    for (masks, hidden) in masks.iter().zip(&hidden) {
        places.extend(masks.offsets.iter().map(|offset| (*offset, hidden.as_str())));
    }
    let (mut whole, mut from) = (String::new(), 0);
    for (offset, hidden) in places {
        whole.extend([text.get(from..offset)?, hidden]);
        from = offset + MASK.len();
    }
    Some(whole + text.get(from..)?)
}

/// The secrets that the commands of a run have contained or printed.
#[derive(Default)]
pub(crate) struct UsedSecrets(Vec<Masks>);

impl UsedSecrets {
    /// The places of those that have another value now, or none.
    pub fn changed(&self, secrets: &InventorySecrets) -> BTreeSet<&str> {
        let changed = self.0.iter().filter(|it| it.unchanged(secrets).is_none());
        changed
            .filter_map(|it| it.origins.first())
            .map(String::as_str)
            .collect()
    }
}

impl Journal {
    /// The secrets in the entries of a run, from the entry with this number on.
    pub(crate) fn used_secrets(&self, run: &str, first: usize) -> Result<UsedSecrets, JournalError> {
        let bodies = self
            .bodies(run)
            .map_err(|error| self.damaged(&describe(&error)))?;
        let mut used = Vec::new();
        for (body, _) in bodies.iter().skip(first).filter(|(body, _)| body.contains(MASKS)) {
            used.extend(masks_of(&self.read_json(body)?).into_values().flatten());
        }
        Ok(UsedSecrets(used))
    }
}

impl<S> RunFailure<S> {
    pub(crate) fn mask(&mut self, secrets: &InventorySecrets) {
        for text in std::iter::once(&mut self.message).chain(&mut self.help) {
            secrets.mask(text);
        }
    }
}

impl<S> StepResult<S> {
    fn mask(&mut self, secrets: &InventorySecrets) {
        match self {
            StepResult::RunFailure(failure) => failure.mask(secrets),
            StepResult::Skipped(why) => _ = secrets.mask(why),
            StepResult::Done | StepResult::NotReached => {}
        }
    }
}

impl<S> EventKind<S> {
    /// Masks each text that a value can get into. Names of nodes, services and questions stay, since programs use them.
    pub(crate) fn mask(&mut self, secrets: &InventorySecrets) {
        use EventKind as E;
        let texts: Vec<&mut String> = match self {
            _ if secrets.is_empty() => return,
            E::RunStarted { .. }
            | E::NodesChosen { .. }
            | E::NodeStarted { .. }
            | E::TokenTaken { .. }
            | E::TokenReturned { .. }
            | E::GroupChanged { .. }
            | E::RunEnded { failure: None, .. } => return,
            E::NodeEnded { result, .. } => return result.mask(secrets),
            E::Caught { failure, .. }
            | E::RunEnded {
                failure: Some(failure),
                ..
            } => return failure.mask(secrets),
            E::StepStarted { what, command, .. } | E::HeldBack { what, command, .. } => {
                std::iter::once(what).chain(command).collect()
            }
            E::StepEnded {
                what,
                result,
                output,
                errors,
                ..
            } => {
                result.mask(secrets);
                vec![what, output, errors]
            }
            E::CleaningUp { what, why, .. } if why == BLOCK_ENDED => vec![what],
            E::PassedOver { what, why, .. } | E::CleaningUp { what, why, .. } => vec![what, why],
            E::Asked { what, reason, .. }
            | E::Waiting { what, reason, .. }
            | E::Waited { what, reason, .. } => {
                vec![what, reason]
            }
            E::Overridden {
                what, reason, why, ..
            } => vec![what, reason, why],
            E::Answered { text, .. } | E::Note { text, .. } => vec![text],
            E::Outage { why, .. } | E::LeftStopped { why, .. } => vec![why],
            E::Shown { what, value, .. } => vec![what, value],
            E::Named { value, .. } => vec![value],
            E::Branch { what, .. } => vec![what],
            E::Owes { debt, .. } => {
                // For the other kinds, `what` is the name of a service.
                let is_block = matches!(debt.kind, super::DebtKind::Undo | super::DebtKind::Finally);
                let commands = debt.commands.iter_mut().map(|it| &mut it.command);
                commands.chain(is_block.then_some(&mut debt.what)).collect()
            }
        };
        for text in texts {
            secrets.mask(text);
        }
    }
}
