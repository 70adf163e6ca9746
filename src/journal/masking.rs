//! Keeps the inventory's secrets out of events and entries.
//!
//! An event is for people, and loses its secrets for good. A resume needs commands and their output exactly as they
//! were, so those entries also say which secret each `***` stands for. The values come from the inventory again,
//! and only the same value ever replaces a mask.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::store::{Journal, describe};
use super::{BLOCK_ENDED, EventKind, JournalError, RunFailure, StepResult};
use crate::inventory::{Inventory, InventorySecrets, MASK, form_of, old_name};

/// The field of an entry that lists its masks. Earlier versions ignore it.
const MASKS: &str = "masks";
const COMMAND: &str = "/command";
const OUTPUT: &str = "/reply/ran/output";
const ERRORS: &str = "/reply/ran/errors";
/// Where `Opened` has the parameters.
const GIVEN: &str = "/given";
/// Where `Opened`, `Sent`, `Replied` and `Settled` have other texts from people, commands and hosts.
const TEXTS: [&str; 7] = [
    COMMAND,
    "/by",
    OUTPUT,
    ERRORS,
    "/reason",
    "/reply/unreachable",
    "/reply/unknown/why",
];
/// How many places of one value in the inventory are noted.
const MOST_ORIGINS: usize = 8;

/// The masks in one text that stand for the same.
#[derive(Debug, Clone, Serialize, Deserialize)]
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

    fn origin(&self) -> &str {
        self.origins.first().map_or("", String::as_str)
    }

    fn key(&self) -> (String, u16) {
        (self.origin().to_owned(), self.checksum)
    }
}

/// Masks the texts of an entry, and notes what each mask stands for.
pub(super) fn mask_entry(entry: &mut Value, secrets: &InventorySecrets) {
    let mut all = BTreeMap::new();
    let count = entry.pointer(GIVEN).and_then(Value::as_array).map_or(0, Vec::len);
    for pointer in TEXTS
        .map(str::to_owned)
        .into_iter()
        .chain((0..count).map(parameter_pointer))
    {
        let Some(Value::String(text)) = entry.pointer_mut(&pointer) else {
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

fn parameter_pointer(index: usize) -> String {
    format!("{GIVEN}/{index}/1")
}

/// A recorded text, and what is known of its masks.
#[derive(Debug, Clone, Default)]
struct MaskedText {
    text: String,
    /// Each with its secret, unless the inventory has lost that.
    masks: Vec<(Masks, Option<String>)>,
}

impl MaskedText {
    fn lost(&self) -> impl Iterator<Item = &Masks> {
        self.masks.iter().filter(|it| it.1.is_none()).map(|it| &it.0)
    }

    /// The text as it was, with `guess` for each lost secret.
    fn restore(&self, guess: Option<&str>) -> Option<String> {
        let mut places = BTreeMap::new();
        for (masks, secret) in &self.masks {
            let hidden = form_of(secret.as_deref().or(guess)?, masks.form)?;
            places.extend(masks.offsets.iter().map(|offset| (*offset, hidden.clone())));
        }
        let (mut whole, mut from) = (String::new(), 0);
        for (offset, hidden) in places {
            whole.extend([self.text.get(from..offset)?, &hidden]);
            from = offset + MASK.len();
        }
        Some(whole + self.text.get(from..)?)
    }

    /// Whether this was the text. The checksum must confirm what it has in the place of a lost secret.
    fn is(&self, text: &str) -> bool {
        let confirm = || {
            let without = self.restore(Some(""))?;
            let count: usize = self.lost().map(|it| it.offsets.len()).sum();
            let Some(length) = text.len().checked_sub(without.len())?.checked_div(count) else {
                return Some(without == text);
            };
            // The two part at the first lost secret, or later if that begins like what follows it.
            let same = without
                .bytes()
                .zip(text.bytes())
                .take_while(|(a, b)| a == b)
                .count();
            let guesses = (0..=same)
                .rev()
                .filter_map(|start| text.get(start..start + length));
            let mut guesses = guesses.take(length + 1);
            Some(guesses.any(|guess| {
                self.lost().all(|it| it.checksum == checksum(guess))
                    && self.restore(Some(guess)).is_some_and(|it| it == text)
            }))
        };
        confirm() == Some(true)
    }
}

/// What a command printed, with a secret in it that the inventory no longer has.
#[derive(Debug, Clone)]
pub(super) struct LostOutput {
    pub origin: String,
    output: MaskedText,
    errors: MaskedText,
}

impl LostOutput {
    pub fn is(&self, output: &str, errors: &str) -> bool {
        self.output.is(output) && self.errors.is(errors)
    }
}

/// What a replay must know of an entry with masks.
#[derive(Debug, Clone, Default)]
pub(super) struct MaskedEntry {
    /// Its command as recorded, if that has a mask.
    pub shape: Option<String>,
    pub is_command_lost: bool,
    pub lost_output: Option<LostOutput>,
}

/// The secrets of a run that have moved in the inventory, by their former places and their checksums.
#[derive(Default)]
pub(crate) struct MovedSecrets(HashMap<(String, u16), String>);

impl MovedSecrets {
    fn find<'s>(&'s self, masks: &Masks, secrets: &'s InventorySecrets) -> Option<&'s str> {
        let moved = || self.0.get(&masks.key()).map(String::as_str);
        masks.unchanged(secrets).or_else(moved)
    }

    fn text(&self, text: &str, masks: Vec<Masks>, secrets: &InventorySecrets) -> MaskedText {
        let with_secret = |masks: Masks| {
            let secret = self.find(&masks, secrets).map(str::to_owned);
            (masks, secret)
        };
        MaskedText {
            text: text.to_owned(),
            masks: masks.into_iter().map(with_secret).collect(),
        }
    }

    /// Puts the secrets back into an entry. A text with a lost secret stays masked.
    pub(super) fn unmask(&self, entry: &mut Value, secrets: &InventorySecrets) -> Option<MaskedEntry> {
        entry.get(MASKS)?;
        let mut texts = BTreeMap::new();
        for (pointer, masks) in masks_of(entry) {
            if let Some(Value::String(text)) = entry.pointer_mut(&pointer) {
                let masked = self.text(text, masks, secrets);
                *text = masked.restore(None).unwrap_or_else(|| masked.text.clone());
                texts.insert(pointer, masked);
            }
        }
        let command = texts.remove(COMMAND);
        let [output, errors] = [OUTPUT, ERRORS].map(|pointer| {
            let plain = || {
                self.text(
                    entry.pointer(pointer).and_then(Value::as_str).unwrap_or(""),
                    Vec::new(),
                    secrets,
                )
            };
            texts.remove(pointer).unwrap_or_else(plain)
        });
        let origin = output
            .lost()
            .chain(errors.lost())
            .next()
            .map(|it| it.origin().to_owned());
        Some(MaskedEntry {
            is_command_lost: command.as_ref().is_some_and(|it| it.lost().next().is_some()),
            shape: command.map(|it| it.text),
            lost_output: origin.map(|origin| LostOutput {
                origin,
                output,
                errors,
            }),
        })
    }
}

/// How a run can continue that needs the former value of a secret.
pub(crate) fn ask_for_old_value(origin: &str) -> String {
    let name = old_name(origin);
    format!(
        "add the old value to the inventory as `{name}`, or put it back; then resume with --accept-changes"
    )
}

/// The masks in one text of a run.
struct UsedSecret {
    entry: usize,
    node: Option<String>,
    pointer: String,
    masks: Masks,
}

/// The secrets that the parameters and commands of a run have contained or printed.
#[derive(Default)]
pub(crate) struct UsedSecrets(Vec<UsedSecret>);

impl UsedSecrets {
    pub fn moved(&self, inventory: &Inventory) -> MovedSecrets {
        let (mut moved, mut searched) = (MovedSecrets::default(), BTreeSet::new());
        for UsedSecret { node, masks, .. } in &self.0 {
            if moved.find(masks, inventory.secrets()).is_none() && searched.insert((masks.key(), node)) {
                let origins = masks.origins.iter();
                let mut values = origins.flat_map(|origin| inventory.successors(origin, node.as_deref()));
                let value = values.find(|value| checksum(value) == masks.checksum);
                moved.0.extend(value.map(|value| (masks.key(), value)));
            }
        }
        moved
    }

    /// The places of those that have another value now, or none. Entries before `first` do not count.
    pub fn changed(&self, inventory: &Inventory, first: usize) -> BTreeSet<&str> {
        let moved = self.moved(inventory);
        let used = self.0.iter().filter(|it| it.entry >= first);
        let changed = used.filter(|it| moved.find(&it.masks, inventory.secrets()).is_none());
        changed.map(|it| it.masks.origin()).collect()
    }

    /// The parameter with this index as it was given, or the place of a secret in it that has changed.
    pub fn parameter(&self, index: usize, recorded: &str, inventory: &Inventory) -> Result<String, String> {
        let pointer = parameter_pointer(index);
        let used = self.0.iter().filter(|it| it.pointer == pointer);
        let masks: Vec<Masks> = used.map(|it| it.masks.clone()).collect();
        if masks.is_empty() {
            return Ok(recorded.to_owned());
        }
        let text = self.moved(inventory).text(recorded, masks, inventory.secrets());
        let lost = || text.lost().next().map_or("", Masks::origin).to_owned();
        text.restore(None).ok_or_else(lost)
    }
}

impl Journal {
    /// The secrets in the entries of a run.
    pub(crate) fn used_secrets(&self, run: &str) -> Result<UsedSecrets, JournalError> {
        let bodies = self
            .bodies(run)
            .map_err(|error| self.damaged(&describe(&error)))?;
        let mut used = Vec::new();
        for (entry, (body, _)) in bodies.iter().enumerate().filter(|(_, it)| it.0.contains(MASKS)) {
            let value = self.read_json(body)?;
            for (pointer, masks) in masks_of(&value) {
                used.extend(masks.into_iter().map(|masks| UsedSecret {
                    entry,
                    node: value["node"].as_str().map(str::to_owned),
                    pointer: pointer.clone(),
                    masks,
                }));
            }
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
