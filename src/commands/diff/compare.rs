//! Walks the files of two versions side by side, and lists every difference.

use std::collections::{HashMap, HashSet};

use super::line::{Line, declared_name, lines_of};
use super::names::find_rebound;
use super::pairing::{count_before, find_moved, pair_lines};
use super::usage::Usage;
use super::version::{File, Version};
use super::weakening::{Judge, NOT_UNDERSTOOD, Purpose};
use crate::diagnostic::Span;
use crate::syntax::{Declaration, Expression, Statement};

/// One difference between two versions.
#[derive(Default)]
pub(crate) struct Change {
    pub(super) weakens: bool,
    /// Sentences that say what happened.
    pub(super) reasons: Vec<String>,
    /// The definition that it is in, such as "guard `quorum`", or the file that it concerns as a whole.
    pub(super) within: Option<String>,
    pub(super) old: Vec<Span>,
    pub(super) new: Option<Span>,
}

/// Where a block is.
#[derive(Clone)]
struct Place {
    purpose: Purpose,
    within: Option<String>,
}

struct Comparison<'v> {
    versions: [&'v Version; 2],
    changes: Vec<Change>,
    /// The lines without a partner in their block, each with the index of its change.
    removed: Vec<(usize, Line<'v>)>,
    added: Vec<(usize, Line<'v>)>,
}

/// All differences between two versions. There are none only if both behave alike.
pub(crate) fn compare_versions(old: &Version, new: &Version) -> Vec<Change> {
    let usages = [old, new].map(Usage::of);
    let mut comparison = Comparison::new([old, new]);
    comparison.files(&usages, [&old.files[0], &new.files[0]]);
    let mut gone: Vec<&File> = old.files[1..].iter().collect();
    for file in &new.files[1..] {
        match gone.iter().position(|it| it.module == file.module) {
            Some(index) => comparison.files(&usages, [gone.remove(index), file]),
            None => comparison.new_module(&usages, file),
        }
    }
    for file in gone.into_iter().filter(|file| !is_file_verbs(file)) {
        let reason = "The module is no longer loaded, so its services and rules do not apply.";
        comparison.whole_file(file, true, reason);
    }
    comparison.finish()
}

/// `files` comes and goes with the calls of `copy` and `fetch`, which are reported themselves.
fn is_file_verbs(file: &File) -> bool {
    file.is_standard && file.module == "files"
}

impl<'v> Comparison<'v> {
    fn new(versions: [&'v Version; 2]) -> Self {
        Comparison {
            versions,
            changes: Vec::new(),
            removed: Vec::new(),
            added: Vec::new(),
        }
    }

    fn files(&mut self, usages: &[Usage<'_>; 2], files: [&'v File; 2]) {
        match files.map(|file| file.is_standard) {
            [true, true] => return,
            [false, false] => {}
            [true, false] => self.whole_file(files[1], false, "This file now replaces the standard module."),
            [false, true] => self.whole_file(files[0], false, "The standard module now replaces this file."),
        }
        let judge = Judge {
            usages,
            modules: files.map(|file| file.module.as_str()),
        };
        let is_module = files.iter().any(|file| file.is_module);
        let place = Place {
            purpose: if is_module {
                Purpose::Module
            } else {
                Purpose::Steps
            },
            within: None,
        };
        let [old, new] = files.map(|file| lines_of(file.statements()));
        self.blocks(&judge, [&old, &new], &place);
        for (span, reason) in find_rebound(self.versions, files) {
            // The name is written as before, so there is no text to show.
            self.push(
                &place,
                vec![reason],
                "",
                (None, Some(Span::new(span.start, span.start))),
            );
        }
    }

    fn new_module(&mut self, usages: &[Usage<'_>; 2], file: &File) {
        if is_file_verbs(file) {
            return;
        }
        let judge = Judge {
            usages,
            modules: [&file.module; 2],
        };
        let lines = (!file.is_standard).then(|| lines_of(file.statements()));
        let mut reasons = lines
            .into_iter()
            .flatten()
            .filter_map(|it| judge.added(it, Purpose::Module));
        match reasons.next() {
            Some(reason) => self.whole_file(file, true, &format!("The module is now loaded. {reason}")),
            None => self.whole_file(file, false, "The module is now loaded."),
        }
    }

    fn whole_file(&mut self, file: &File, weakens: bool, reason: &str) {
        self.changes.push(Change {
            weakens,
            reasons: vec![reason.to_owned()],
            within: Some(file.path.clone()),
            ..Change::default()
        });
    }

    /// Records a change. Without a reason why it `weakens`, it is described by the `plain` words.
    fn push(
        &mut self,
        place: &Place,
        weakens: Vec<String>,
        plain: &str,
        (old, new): (Option<Span>, Option<Span>),
    ) {
        self.changes.push(Change {
            weakens: !weakens.is_empty(),
            reasons: if weakens.is_empty() {
                vec![plain.to_owned()]
            } else {
                weakens
            },
            within: place.within.clone(),
            old: Vec::from_iter(old),
            new,
        });
    }

    /// A setting takes its default as it is spelled, so there `60s` is not `1m`.
    fn spelling(&self, side: usize, line: Line<'_>, place: &Place) -> &'v str {
        match line.declaration() {
            Some(Declaration::Param { parameter, .. }) if place.purpose == Purpose::Module => {
                let default = parameter.default.as_ref();
                let literal = default.filter(|it| matches!(it.node, Expression::Literal(_)));
                literal.map_or("", |it| self.versions[side].sources.text(it.span))
            }
            _ => "",
        }
    }

    fn blocks(&mut self, judge: &Judge<'_>, lines: [&[Line<'v>]; 2], place: &Place) {
        let forms = [0, 1].map(|side| {
            let form = |line: &Line<'_>| line.whole() + self.spelling(side, *line, place);
            Vec::from_iter(lines[side].iter().map(form))
        });
        if forms[0] == forms[1] {
            return;
        }
        let ([old, new], former) = (lines, pair_lines(lines, [&forms[0], &forms[1]]));
        let moves = find_moves(judge, lines, &former, place);
        let kept: HashSet<usize> = former.iter().flatten().copied().collect();
        let remove_from = |comparison: &mut Self, first: usize| {
            for line in (first..old.len())
                .take_while(|it| !kept.contains(it))
                .map(|it| old[it])
            {
                comparison.removed.push((comparison.changes.len(), line));
                let reasons = Vec::from_iter(judge.removed(line, place.purpose));
                comparison.push(place, reasons, "Removed.", (Some(line.span()), None));
            }
        };
        remove_from(self, 0);
        for (index, moved) in moves.into_iter().enumerate() {
            let line = new[index];
            let Some(before) = former[index] else {
                self.added.push((self.changes.len(), line));
                let reasons = Vec::from_iter(judge.added(line, place.purpose));
                self.push(place, reasons, "Added.", (None, Some(line.span())));
                continue;
            };
            if let Some(reasons) = moved {
                self.push(place, reasons, "Moved.", self.heads([old[before], line]));
            }
            if forms[0][before] != forms[1][index] {
                self.edited(judge, [old[before], line], place);
            }
            remove_from(self, before + 1);
        }
    }

    /// The text of two lines, up to the end of the row on which their first block opens.
    fn heads(&self, lines: [Line<'_>; 2]) -> (Option<Span>, Option<Span>) {
        let [old, new] = [0, 1].map(|side| {
            let span = lines[side].span();
            if lines[side].blocks().is_empty() {
                return span;
            }
            let end = lines[side].head_end().clamp(span.start, span.end);
            let rest = self.versions[side].sources.text(Span::new(end, span.end));
            Span::new(span.start, end + rest.find('\n').unwrap_or(rest.len()) as u32)
        });
        (Some(old), Some(new))
    }

    fn edited(&mut self, judge: &Judge<'_>, [old, new]: [Line<'v>; 2], place: &Place) {
        let (known, wholes) = (self.changes.len(), (Some(old.span()), Some(new.span())));
        let named = new.declaration().and_then(declared_name);
        let place = &Place {
            purpose: place.purpose,
            within: named
                .map(|(kind, name)| format!("{kind} `{name}`"))
                .or(place.within.clone()),
        };
        if old.head() + self.spelling(0, old, place) != new.head() + self.spelling(1, new, place) {
            let reasons = judge.changed(old, new, place.purpose);
            self.push(place, reasons, "Changed.", self.heads([old, new]));
        }
        for (index, (before, now)) in old.blocks().iter().zip(&new.blocks()).enumerate() {
            // An `else` changes what the wait itself does.
            if matches!(new.statement(), Some(Statement::Wait { .. })) && before.is_empty() != now.is_empty()
            {
                self.push(
                    place,
                    Vec::from_iter(Judge::changed_else(before, now)),
                    "Changed.",
                    wholes,
                );
                continue;
            }
            let inner = Place {
                purpose: judge.purpose(place.purpose, new, index),
                within: place.within.clone(),
            };
            self.blocks(judge, [before, now], &inner);
        }
        if self.changes.len() == known {
            self.push(place, vec![NOT_UNDERSTOOD.to_owned()], "", wholes);
        }
    }

    /// Joins the removal and the addition of a step that has moved to another block. Other nodes, conditions and
    /// cleanups apply there.
    fn finish(mut self) -> Vec<Change> {
        let mut gone: HashMap<String, Vec<(usize, Span)>> = HashMap::new();
        for (index, line) in self
            .removed
            .iter()
            .rev()
            .filter(|(_, line)| line.statement().is_some())
        {
            for inner in line.with_inner().into_iter().rev().filter(|it| !it.only_prints()) {
                gone.entry(inner.whole())
                    .or_default()
                    .push((*index, inner.span()));
            }
        }
        let mut joined = HashSet::new();
        for (index, line) in self.added.iter().filter(|_| !self.removed.is_empty()) {
            let (mut origins, mut covered) = (Vec::new(), 0);
            for inner in line.with_inner() {
                if inner.span().start >= covered
                    && let Some((removal, span)) = gone.get_mut(&inner.whole()).and_then(Vec::pop)
                {
                    covered = inner.span().end;
                    origins.push(span);
                    joined.extend((self.changes[removal].old == [span]).then_some(removal));
                }
            }
            let change = &mut self.changes[*index];
            if !origins.is_empty() && !change.weakens {
                let reason = "This code moved to a block with different nodes, conditions or cleanups.";
                (change.weakens, change.reasons) = (true, vec![reason.to_owned()]);
            }
            change.old = origins;
        }
        let changes = self.changes.into_iter().enumerate();
        Vec::from_iter(
            changes
                .filter(|(index, _)| !joined.contains(index))
                .map(|(_, it)| it),
        )
    }
}

/// For each new line that has moved within its block, the reasons why that weakens a protection.
fn find_moves(
    judge: &Judge<'_>,
    [old, new]: [&[Line<'_>]; 2],
    former: &[Option<usize>],
    place: &Place,
) -> Vec<Option<Vec<String>>> {
    // The order of notes, declarations and a service's lines protects nothing.
    let is_step = |index: usize| {
        let line = new[index];
        line.statement().is_some() && line.declaration().is_none() && !line.only_prints()
    };
    let (among_all, among_steps) = (find_moved(former, |_| true), find_moved(former, is_step));
    if !among_steps.contains(&true) {
        return among_all.into_iter().map(|it| it.then(Vec::new)).collect();
    }
    let fixed = former
        .iter()
        .enumerate()
        .filter(|(index, _)| is_step(*index) && !among_steps[*index]);
    let fixed = fixed.filter_map(|(_, before)| *before);
    let protections: HashSet<usize> = fixed.filter(|it| judge.protects(old[*it].tree())).collect();
    let old_counts = count_before((0..old.len()).map(|it| protections.contains(&it)));
    let new_counts = count_before(
        former
            .iter()
            .map(|it| it.is_some_and(|it| protections.contains(&it))),
    );
    let judge_line = |(index, before): (usize, &Option<usize>)| match *before {
        Some(before) if among_steps[index] => {
            let passes = old_counts[before] != new_counts[index];
            Some(Vec::from_iter(judge.moved(old[before], passes, place.purpose)))
        }
        _ => (among_all[index] && !is_step(index)).then(Vec::new),
    };
    former.iter().enumerate().map(judge_line).collect()
}
