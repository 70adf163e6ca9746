//! Finds all that may go into a value. The search follows names and not types, so no filter, row or call hides the way.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ops::Range;

use crate::diagnostic::Span;
use crate::shell::CommandText;
use crate::syntax::Variable;
use crate::value::{ProgramCode, Type};

/// For each declaration, where its value is written: after its `=`, in the body of a fact, or at each call.
#[derive(Debug, Default)]
pub(super) struct ValueSources(HashMap<Span, Vec<Span>>);

impl ValueSources {
    pub(super) fn add(&mut self, declared: Span, written: Span) {
        self.0.entry(declared).or_default().push(written);
    }

    pub(super) fn of(&self, declared: Span) -> &[Span] {
        self.0.get(&declared).map_or(&[], Vec::as_slice)
    }

    /// The given places, and the declarations and values behind the names in them.
    pub(super) fn behind(&self, mut pending: Vec<Span>, references: &BTreeMap<Span, Span>) -> Vec<Span> {
        let (mut found, mut seen) = (Vec::new(), HashSet::new());
        while let Some(written) = pending.pop() {
            found.push(written);
            for (_, declared) in references.range(inside(written)) {
                if seen.insert(*declared) {
                    pending.push(*declared);
                    pending.extend(self.of(*declared));
                }
            }
        }
        found
    }
}

/// What it takes to judge the paths that commands remove.
#[derive(Debug, Default)]
pub(super) struct PathFlow {
    /// The values that are removed, by the names that a test has shown not to be empty there.
    pub(super) removed: BTreeMap<Vec<String>, BTreeSet<Span>>,
    pub(super) components: BTreeMap<Span, PathComponent>,
    /// The parameters that get a text which is known to be empty.
    pub(super) emptied: HashSet<Span>,
    /// For each loop or `where`, the operands with which it compares its item in order to spare one.
    pub(super) spared: BTreeMap<Span, Vec<Span>>,
}

/// A value in a path.
#[derive(Debug, Default)]
pub(super) struct PathComponent {
    /// Its own name, and those of the parameters that it is.
    pub(super) names: Vec<String>,
    /// The value, if it is an item of a list and not a part of a text.
    pub(super) item: Option<Variable>,
    /// Its declaration, if it is a parameter of a verb, guard or fact.
    pub(super) parameter: Option<Span>,
    /// The parameters of the runbook that it may be.
    pub(super) given: Vec<String>,
    pub(super) is_known_empty: bool,
    /// Whether only the run can tell that it is empty, and the path then names the folder above.
    pub(super) needs_test: bool,
}

impl PathFlow {
    /// `place` is the declaration of a loop's variable, or lies in the condition of a `where`.
    pub(super) fn add_spared(&mut self, place: Span, operand: Span) {
        self.spared.entry(place).or_default().push(operand);
    }

    /// Whether a value stands in a path that its own command removes.
    pub(super) fn removes_component(&self, at: Span) -> bool {
        self.components.contains_key(&at) && self.removed.values().any(|it| it.contains(&at))
    }
}

/// What it takes to judge a program that is written elsewhere than in the `input=` of its shell.
#[derive(Debug, Default)]
pub(super) struct ProgramFlow {
    pub(super) inputs: Vec<Span>,
    /// The inputs and values that go into files, each with its file.
    pub(super) saved_inputs: Vec<(String, Span)>,
    pub(super) saved_values: Vec<(String, (String, Span))>,
    /// The files that commands run as scripts.
    pub(super) run_files: Vec<String>,
    /// The files that steps move or copy, each with its target.
    pub(super) moved_files: Vec<(String, String)>,
    pub(super) texts: BTreeMap<Span, ProgramText>,
    /// The texts behind the names from earlier lines of a session, by their declarations.
    pub(super) earlier: HashMap<Span, Vec<ProgramText>>,
    pub(super) commands: Vec<Span>,
}

/// A text as a shell would read it.
#[derive(Debug, Clone)]
pub(super) struct ProgramText {
    pub(super) text: CommandText,
    /// One for each mark of the text.
    pub(super) values: Vec<ProgramValue>,
}

#[derive(Debug, Clone)]
pub(super) struct ProgramValue {
    pub(super) name: String,
    pub(super) at: Span,
    pub(super) declared: Option<Span>,
    pub(super) kind: Type,
    /// All that it is known to be.
    pub(super) texts: Vec<String>,
    pub(super) may_need_quotes: bool,
}

impl ProgramFlow {
    /// The texts that go into what is written at these places, each with where it is written.
    pub(super) fn texts_behind(
        &self,
        places: &[Span],
        sources: &ValueSources,
        references: &BTreeMap<Span, Span>,
    ) -> Vec<(Span, ProgramText)> {
        let (mut own, mut earlier) = (BTreeMap::new(), Vec::new());
        for written in sources.behind(places.to_vec(), references) {
            own.extend(
                self.texts
                    .range(inside(written))
                    .map(|(at, it)| (*at, it.clone())),
            );
            for text in self.earlier.get(&written).into_iter().flatten() {
                // The places of an earlier line mean nothing in this one.
                earlier.push((places[0], text.moved_to(places[0])));
            }
        }
        own.into_iter().chain(earlier).collect()
    }
}

impl ProgramText {
    /// The values that the shell might split, each with its name. One that is the whole text is meant as a program.
    pub(super) fn unquoted(&self) -> impl Iterator<Item = (String, Span)> {
        let is_whole = self.text.text().chars().nth(1).is_none();
        let values = self
            .values
            .iter()
            .filter(move |it| it.may_need_quotes && !is_whole);
        values.map(|it| (it.name.clone(), it.at))
    }

    fn moved_to(&self, at: Span) -> ProgramText {
        let mut moved = self.clone();
        moved.text = self.text.moved_to(at);
        for value in &mut moved.values {
            (value.at, value.declared) = (at, None);
        }
        moved
    }
}

/// The way of each value that stays as it is, or becomes a part of a text.
#[derive(Debug, Default)]
pub(super) struct Traces {
    /// What each declaration may hold.
    pub(super) contents: HashMap<Span, Vec<Content>>,
    pub(super) uses: Vec<(Use, Span, Vec<Content>)>,
    /// The blocks that run on several nodes.
    pub(super) shared: Vec<Span>,
}

/// A place that misreads certain values.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Use {
    Input,
    /// The input of a command that sends it to people.
    Message,
    Pattern,
    Separator,
    /// It is compared with a node.
    NodeName,
    OutputFile,
    /// A program gets it, and reads its unit in its own way.
    Amount,
    /// sed gets it as a replacement.
    Replacement,
    /// The command expects `true` or `false`.
    Truth,
}

#[derive(Debug, Clone)]
pub(super) struct Content {
    pub(super) kind: ContentKind,
    pub(super) at: Span,
    /// Whether it is only a part of a text, and whether a sentence goes on after it.
    pub(super) is_part: bool,
    pub(super) is_prose: bool,
    /// Whether its text is written as one word, such as `--host=$name`.
    pub(super) is_in_word: bool,
    /// Whether several nodes go this way.
    pub(super) is_shared: bool,
}

#[derive(Debug, Clone)]
pub(super) enum ContentKind {
    /// Whatever the name at this place holds.
    Name,
    Declared(Span),
    Literal(String),
    /// A list with this name.
    List(String),
    Nodes,
    ComputedUnit,
    /// A `bool` that is passed as a text.
    Truth,
}

impl Content {
    pub(super) fn new(kind: ContentKind, at: Span) -> Content {
        Content {
            kind,
            at,
            is_part: false,
            is_prose: false,
            is_in_word: false,
            is_shared: false,
        }
    }
}

impl Traces {
    /// All that this content leads to, with the declarations on the way, unless an earlier search has `seen` them.
    pub(super) fn follow(
        &self,
        first: Content,
        references: &BTreeMap<Span, Span>,
        seen: &mut HashSet<(Span, [bool; 3])>,
    ) -> Vec<Content> {
        let (mut pending, mut found) = (vec![first], Vec::new());
        while let Some(mut content) = pending.pop() {
            let at = content.at;
            content.is_shared |= self.shared.iter().any(|it| inside(*it).contains(&at));
            if let (ContentKind::Name, Some((_, declared))) =
                (&content.kind, references.range(inside(at)).next())
            {
                content.kind = ContentKind::Declared(*declared);
            }
            if let ContentKind::Declared(declared) = content.kind {
                if !seen.insert((declared, [content.is_part, content.is_prose, content.is_shared])) {
                    continue;
                }
                for inner in self.contents.get(&declared).into_iter().flatten() {
                    pending.push(Content {
                        is_part: inner.is_part || content.is_part,
                        is_prose: if inner.is_part {
                            inner.is_prose
                        } else {
                            content.is_prose
                        },
                        is_shared: content.is_shared,
                        ..inner.clone()
                    });
                }
            }
            found.push(content);
        }
        found
    }
}

/// The values in texts, and where texts end up.
#[derive(Debug, Default)]
pub(super) struct TextFlow {
    pub(super) parts: BTreeMap<Span, TextPart>,
    /// The declarations that the runbook expects to be empty at times.
    pub(super) may_be_empty: HashSet<Span>,
    pub(super) conversions: BTreeSet<Span>,
    pub(super) destinations: BTreeMap<Destination, Vec<Span>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Destination {
    /// A command only prints it.
    Screen,
    Comparison,
    Argument,
    Sed,
    Input,
    /// An input that is split into arguments.
    Words,
    /// At the prompt, any later line may use it.
    LaterLine,
}

/// A value in a text that is no command.
#[derive(Debug)]
pub(super) struct TextPart {
    pub(super) declared: Span,
    pub(super) quoting: Option<ProgramCode>,
    /// Whether it would be in a replacement if sed got the text.
    pub(super) is_replacement: bool,
    pub(super) is_measured_in_line: bool,
    pub(super) may_be_empty: bool,
    /// Whether it is written with a quote mark, and stands between two others.
    pub(super) ends_quotes: bool,
    pub(super) is_in_word: bool,
    pub(super) is_alone_on_line: bool,
    /// Whether only the run knows its type.
    pub(super) is_open: bool,
    pub(super) is_in_filter: bool,
    pub(super) is_field: bool,
    /// Whether it is an item of a list, and has several items itself.
    pub(super) is_inner_list: bool,
    pub(super) may_be_row: bool,
    pub(super) is_in_report: bool,
}

/// The variables of the shell in all commands.
#[derive(Debug, Default)]
pub(super) struct ShellVariables {
    pub(super) assigned: HashSet<String>,
    /// Those that a command expands without setting them, each with the first such command.
    pub(super) inherited: BTreeMap<String, Span>,
    /// The names with `$$` in them, each with the first command that has it.
    pub(super) process_names: BTreeMap<String, Span>,
}

/// The spans that begin inside this one.
pub(super) fn inside(outer: Span) -> Range<Span> {
    Span::new(outer.start, outer.start)..Span::new(outer.end, outer.end)
}
