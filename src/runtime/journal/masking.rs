//! Keeps the inventory's secrets out of events and entries.
//!
//! An event is for people, and loses its secrets for good. A resume needs commands and their output exactly as they
//! were, so those entries also say which secret each `***` stands for. The values come from the inventory again,
//! and only the same value ever replaces a mask.

use std::collections::{BTreeMap, HashMap};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::{BLOCK_ENDED, EventKind, RunFailure, StepResult};
use crate::inventory::{InventorySecrets, MASK, form_of, old_name};

/// The field of an entry that lists its masks. Earlier versions ignore it.
pub(super) const MASKS: &str = "masks";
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
pub(super) struct Masks {
    pub origins: Vec<String>,
    pub checksum: u16,
    form: usize,
    /// Byte offsets in the masked text.
    offsets: Vec<usize>,
}

/// Twelve bits: enough to notice a new password, and too few to confirm a guess.
pub(super) fn checksum(secret: &str) -> u16 {
    let hash = Sha256::digest(secret.as_bytes());
    u16::from_be_bytes([hash[0], hash[1]]) >> 4
}

impl Masks {
    fn unchanged<'s>(&self, secrets: &'s InventorySecrets) -> Option<&'s str> {
        let mut values = self.origins.iter().filter_map(|origin| secrets.at(origin));
        values.find(|value| checksum(value) == self.checksum)
    }

    pub(super) fn origin(&self) -> &str {
        self.origins.first().map_or("", String::as_str)
    }

    pub(super) fn key(&self) -> (String, u16) {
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

pub(super) fn masks_of(entry: &Value) -> BTreeMap<String, Vec<Masks>> {
    let masks = entry.get(MASKS).map(BTreeMap::deserialize);
    masks.and_then(Result::ok).unwrap_or_default()
}

pub(super) fn parameter_pointer(index: usize) -> String {
    format!("{GIVEN}/{index}/1")
}

/// A recorded text, and what is known of its masks.
#[derive(Debug, Clone, Default)]
pub(super) struct MaskedText {
    text: String,
    /// Each with its secret, unless the inventory has lost that.
    masks: Vec<(Masks, Option<String>)>,
}

impl MaskedText {
    pub(super) fn lost(&self) -> impl Iterator<Item = &Masks> {
        self.masks.iter().filter(|it| it.1.is_none()).map(|it| &it.0)
    }

    /// The text as it was, with `guess` for each lost secret.
    pub(super) fn restore(&self, guess: Option<&str>) -> Option<String> {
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
pub struct MovedSecrets(pub(super) HashMap<(String, u16), String>);

impl MovedSecrets {
    pub(super) fn find<'s>(&'s self, masks: &Masks, secrets: &'s InventorySecrets) -> Option<&'s str> {
        let moved = || self.0.get(&masks.key()).map(String::as_str);
        masks.unchanged(secrets).or_else(moved)
    }

    pub(super) fn text(&self, text: &str, masks: Vec<Masks>, secrets: &InventorySecrets) -> MaskedText {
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
pub fn ask_for_old_value(origin: &str) -> String {
    let name = old_name(origin);
    format!(
        "add the old value to the inventory as `{name}`, or revert the secret; then resume with --accept-changes"
    )
}

/// Whether a text is `shape` with any values for its masks. Quotes do not count, since they depend on the value.
pub(super) fn fits(shape: &str, text: &str) -> bool {
    let [shape, text] = [shape, text].map(|it| it.replace(['\'', '\\'], ""));
    let mut parts = Vec::from_iter(shape.split(MASK)).into_iter();
    let Some(rest) = parts.next().and_then(|first| text.strip_prefix(first)) else {
        return false;
    };
    let Some(last) = parts.next_back() else {
        return rest.is_empty();
    };
    let after = |rest, part| str::split_once(rest, part).map(|(_, after)| after);
    rest.strip_suffix(last)
        .and_then(|rest| parts.try_fold(rest, after))
        .is_some()
}

impl<S> RunFailure<S> {
    pub fn mask(&mut self, secrets: &InventorySecrets) {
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
    pub fn mask(&mut self, secrets: &InventorySecrets) {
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
            E::Shown {
                what, value, table, ..
            } => {
                table.iter_mut().for_each(|table| table.mask(secrets));
                vec![what, value]
            }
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
