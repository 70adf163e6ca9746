use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::fmt;
use std::hash::BuildHasher;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use foldhash::quality::FixedState;

use super::EvaluateError;
use super::text_index::TextIndexes;
use crate::inventory::NodeName;
use crate::value::{CommandLine, Secret, Value};

/// A probe whose answer is needed.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Ask {
    /// Where; `None` is the machine that runs the script.
    pub node: Option<NodeName>,
    /// What is asked.
    pub command: CommandLine,
    /// How long it may take.
    pub limit: Duration,
    /// What it reads from its standard input.
    pub input: Option<Secret>,
    pub kind: AskKind,
}

/// Who answers.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum AskKind {
    /// The node, with the output of the command.
    Probe,
    /// The run: whether the current block has changed something at or below a path, or anything if that is empty.
    Changed(String),
}

/// How a probe was answered.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Reply {
    /// It ran to its end.
    Ran {
        /// Its exit status.
        status: i32,
        /// Its standard output.
        output: String,
        /// Its standard error.
        errors: String,
    },
    /// The node did not answer, or not in time, and why.
    Silent(String),
}

impl Reply {
    /// How many bytes came.
    fn length(&self) -> usize {
        match self {
            Reply::Ran { output, errors, .. } => output.len() + errors.len(),
            Reply::Silent(why) => why.len(),
        }
    }
}

/// Why an evaluation did not end with a value.
#[derive(Debug, Clone, PartialEq)]
pub enum Stop {
    /// These probes must be answered first; all of them may be asked at once.
    Need(Vec<Ask>),
    /// It cannot be evaluated.
    Fail(Box<EvaluateError>),
}

impl From<EvaluateError> for Stop {
    fn from(error: EvaluateError) -> Self {
        Stop::Fail(Box::new(error))
    }
}

/// A member whose token somebody else holds: its view lags, so it is not believed.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Mask {
    /// The fact whose rows are masked, as `module.fact`.
    pub fact: Rc<str>,
    /// The node whose rows are masked.
    pub node: NodeName,
}

/// These maps are read at each step, and their keys are long texts.
type HashMap<K, V> = std::collections::HashMap<K, V, FixedState>;

/// The replies to probes.
type Replies = HashMap<Ask, Rc<Reply>>;

/// What one statement has measured so far. It measures each fact once.
#[derive(Debug, Default)]
pub struct Measured {
    replies: RefCell<Replies>,
    /// Who answers at once what is not answered yet.
    source: Option<Source>,
    facts: RefCell<HashMap<String, Known>>,
    /// What was asked by the facts that are being measured, the innermost last.
    asked: RefCell<Vec<Inputs>>,
    memo: Rc<Memo>,
    /// Whether the evaluation is inside a block `as root`, which also covers the facts that it calls.
    pub(super) as_root: Cell<bool>,
    /// Whether a model has sent a `run`.
    pub(super) has_changed: Cell<bool>,
    /// Whether only the commands matter that a person would type to find the value.
    pub(super) is_by_hand: bool,
    /// What the run should print, by topic.
    pub notes: RefCell<BTreeMap<String, String>>,
}

/// Answers a probe while the evaluation waits.
#[derive(Clone)]
struct Source(Rc<dyn Fn(&Ask) -> Reply>);

impl fmt::Debug for Source {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Source")
    }
}

/// A fact that was measured, and all that it took.
#[derive(Debug, Clone)]
struct Known {
    value: Value,
    inputs: Rc<Inputs>,
}

#[derive(Debug, Default)]
struct Inputs {
    asks: Vec<Ask>,
    /// The facts with tables that it has read. Masks on other facts do not change it.
    tables: Vec<Rc<str>>,
    /// Whether it has met a row that a mask on any fact would hide.
    has_blank_row: bool,
}

impl Inputs {
    fn add(&mut self, other: &Inputs) {
        // A fact that is called for each row would otherwise bring its probes each time.
        if !self.asks.ends_with(&other.asks) {
            self.asks.extend_from_slice(&other.asks);
        }
        for table in &other.tables {
            if !self.tables.contains(table) {
                self.tables.push(table.clone());
            }
        }
        self.has_blank_row |= other.has_blank_row;
    }

    fn depend_on(&self, masks: &[Mask]) -> bool {
        masks
            .iter()
            .any(|mask| self.has_blank_row || self.tables.contains(&mask.fact))
    }
}

/// Where a fact is remembered: with the groups, and with the masks that it depends on.
fn place_of(key: &str, groups: &str, masks: &[Mask]) -> String {
    let mut text = key.to_owned();
    for mask in masks {
        text.extend([" ", &mask.fact, "!", mask.node.as_str()]);
    }
    text + groups
}

impl Measured {
    /// Nothing measured yet; `memo` knows what the same replies have come to before.
    pub fn with(memo: &Rc<Memo>) -> Measured {
        Measured {
            notes: RefCell::default(),
            replies: RefCell::default(),
            source: None,
            facts: RefCell::default(),
            asked: RefCell::default(),
            memo: Rc::clone(memo),
            as_root: Cell::new(false),
            has_changed: Cell::new(false),
            is_by_hand: false,
        }
    }

    /// The same answers, for facts that are worked out anew: in other circumstances they come to something else.
    pub fn apart(&self) -> Measured {
        Measured {
            replies: self.replies.clone(),
            memo: Rc::clone(&self.memo),
            source: self.source.clone(),
            ..Measured::default()
        }
    }

    /// Nothing measured yet; `answer` is asked for each reply, so that an evaluation never stops for one.
    pub fn answered_by(answer: impl Fn(&Ask) -> Reply + 'static, memo: &Rc<Memo>) -> Measured {
        Measured {
            source: Some(Source(Rc::new(answer))),
            ..Measured::with(memo)
        }
    }

    /// The same for a plain listing, which wants the commands and has no replies.
    pub fn by_hand(answer: impl Fn(&Ask) -> Reply + 'static) -> Measured {
        Measured {
            is_by_hand: true,
            ..Measured::answered_by(answer, &Rc::default())
        }
    }

    pub(super) fn note(&self, topic: &str, text: String) {
        self.notes.borrow_mut().entry(topic.to_owned()).or_insert(text);
    }

    /// Takes in the answer to a probe.
    pub fn insert(&mut self, ask: &Ask, reply: Reply) {
        self.replies.get_mut().insert(ask.clone(), Rc::new(reply));
    }

    /// Something changes what is measured: what is asked from now on is asked anew. Only where replies
    /// come at once; elsewhere each statement that acts ends what was measured for it.
    pub(super) fn forget(&self) {
        if self.source.is_some() {
            self.has_changed.set(true);
            self.replies.borrow_mut().clear();
            self.facts.borrow_mut().clear();
        }
    }

    /// The answer to a probe, if it is there.
    pub fn reply(&self, ask: &Ask) -> Option<Rc<Reply>> {
        let reply = self.answer(ask)?;
        if let Some(asked) = self.asked.borrow_mut().last_mut() {
            asked.asks.push(ask.clone());
        }
        Some(reply)
    }

    fn answer(&self, ask: &Ask) -> Option<Rc<Reply>> {
        let known = self.replies.borrow().get(ask).cloned();
        if known.is_some() {
            return known;
        }
        let reply = Rc::new((self.source.as_ref()?.0)(ask));
        self.replies.borrow_mut().insert(ask.clone(), Rc::clone(&reply));
        Some(reply)
    }

    /// The facts that were measured, each as it was asked for, in order of their names.
    pub fn facts(&self) -> Vec<(String, Value)> {
        let facts = self.facts.borrow();
        let mut facts: Vec<(String, Value)> = facts
            .iter()
            .map(|(key, known)| (key.clone(), known.value.clone()))
            .collect();
        facts.sort_by(|left, right| left.0.cmp(&right.0));
        facts
    }

    /// A fact that this statement has measured already, or that the same replies have come to before.
    pub(super) fn fact(&self, key: &str, groups: &str, masks: &[Mask]) -> Option<Value> {
        let known = self.facts.borrow().get(key).cloned();
        let known = match known {
            Some(known) => known,
            None => {
                // Each host at work has other masks, but most facts are the same for all of them.
                let unmasked = self.recall(&place_of(key, groups, &[]));
                let known = match unmasked.filter(|it| !it.inputs.depend_on(masks)) {
                    None if !masks.is_empty() => self.recall(&place_of(key, groups, masks))?,
                    known => known?,
                };
                self.facts.borrow_mut().insert(key.to_owned(), known.clone());
                known
            }
        };
        if let Some(around) = self.asked.borrow_mut().last_mut() {
            around.add(&known.inputs);
        }
        Some(known.value)
    }

    fn recall(&self, place: &str) -> Option<Known> {
        let shape = self.memo.shape_of(place)?;
        if self.source.is_some() {
            // A fact only looks: what it asked last may be asked before it is needed.
            shape.asks.iter().for_each(|ask| _ = self.answer(ask));
        }
        self.memo.find(place, &shape.asks, &self.replies.borrow())
    }

    /// A fact begins to be measured.
    pub(super) fn begin_fact(&self) {
        self.asked.borrow_mut().push(Inputs::default());
    }

    /// The fact that is being measured is this table, which masks may apply to.
    pub(super) fn note_table(&self, fact: &str) {
        if let Some(inputs) = self.asked.borrow_mut().last_mut() {
            inputs.tables.push(fact.into());
        }
    }

    pub(super) fn note_blank_row(&self) {
        if let Some(inputs) = self.asked.borrow_mut().last_mut() {
            inputs.has_blank_row = true;
        }
    }

    /// It was measured, or it could not be.
    pub(super) fn end_fact(&self, key: String, groups: &str, masks: &[Mask], value: Option<&Value>) {
        let mut asked = self.asked.borrow_mut();
        let inputs = asked.pop().unwrap_or_default();
        if let Some(around) = asked.last_mut() {
            around.add(&inputs);
        }
        let Some(value) = value else { return };
        let place = place_of(&key, groups, if inputs.depend_on(masks) { masks } else { &[] });
        let known = Known {
            value: value.clone(),
            inputs: Rc::new(inputs),
        };
        self.memo.keep(place, &known, &self.replies.borrow());
        self.facts.borrow_mut().insert(key, known);
    }

    /// Whether a list has a text; `None` unless it is a long list of texts.
    pub(super) fn find_text(&self, list: &Arc<Vec<Value>>, text: &str) -> Option<bool> {
        self.memo.indexes.find(list, text)
    }
}

/// Most bytes of replies in one generation of what is remembered. Their values take about ten times as much.
const MOST_REMEMBERED: usize = 8 << 20;

/// What facts have come to, by the replies that they took: the same replies come to the same again.
#[derive(Debug, Default)]
pub struct Memo {
    /// What each fact asked last.
    shapes: RefCell<HashMap<String, Rc<Inputs>>>,
    indexes: TextIndexes,
    /// A new generation begins when one is full, and the one before the last is forgotten.
    recent: RefCell<Generation>,
    older: RefCell<Generation>,
}

/// What was remembered in a while.
#[derive(Debug, Default)]
struct Generation {
    known: HashMap<(String, u64), Remembered>,
    bytes: usize,
}

#[derive(Debug, Clone)]
struct Remembered {
    known: Known,
    replies: Vec<Rc<Reply>>,
}

impl Memo {
    /// What a fact asked last.
    fn shape_of(&self, key: &str) -> Option<Rc<Inputs>> {
        self.shapes.borrow().get(key).cloned()
    }

    fn find(&self, key: &str, asks: &[Ask], replies: &Replies) -> Option<Known> {
        let found: Vec<Rc<Reply>> = find_all(asks, replies)?;
        let place = (key.to_owned(), hash_all(&found));
        let is_same = |one: &&Remembered| one.known.inputs.asks == asks && one.replies == found;
        if let Some(remembered) = self.recent.borrow().known.get(&place).filter(is_same) {
            return Some(remembered.known.clone());
        }
        let remembered = self.older.borrow().known.get(&place).filter(is_same).cloned()?;
        let known = remembered.known.clone();
        self.insert(place, remembered);
        Some(known)
    }

    fn keep(&self, key: String, known: &Known, replies: &Replies) {
        let Some(found) = find_all(&known.inputs.asks, replies) else {
            return;
        };
        self.shapes.borrow_mut().insert(key.clone(), known.inputs.clone());
        let place = (key, hash_all(&found));
        let remembered = Remembered {
            known: known.clone(),
            replies: found,
        };
        self.insert(place, remembered);
    }

    fn insert(&self, place: (String, u64), remembered: Remembered) {
        let mut recent = self.recent.borrow_mut();
        let bytes = remembered
            .replies
            .iter()
            .map(|reply| reply.length())
            .sum::<usize>()
            + place.0.len();
        if recent.bytes + bytes > MOST_REMEMBERED {
            self.older.replace(std::mem::take(&mut recent));
        }
        recent.bytes += bytes;
        recent.known.insert(place, remembered);
    }
}

fn find_all(asks: &[Ask], replies: &Replies) -> Option<Vec<Rc<Reply>>> {
    asks.iter().map(|ask| replies.get(ask).cloned()).collect()
}

fn hash_all(replies: &[Rc<Reply>]) -> u64 {
    FixedState::default().hash_one(replies)
}
