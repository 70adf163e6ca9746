//! `:save`: writes a session as a runbook.

use std::collections::{BTreeMap, BTreeSet};

use super::{Declared, Session};
use crate::diagnostic::{Problem, Problems, Span, Spanned, Style};
use crate::driver::write_now;
use crate::inventory::{Inventory, NodeSet};
use crate::project::Project;
use crate::run::SessionState;
use crate::syntax::{Block, Statement, Variable, find_all, parse_script};

/// How often a text is mended at most.
const MOST_MENDS: usize = 1000;

/// What was said in a session, and how it ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Done {
    /// When.
    pub at: String,
    /// As it was typed.
    pub text: String,
    /// As a runbook writes it.
    pub written: String,
    /// What it used of what was declared then.
    pub uses: Vec<Declared>,
    /// What kind of line it is.
    pub kind: DoneKind,
    /// How it ended, in a word: [`Done::WELL`] or what went wrong.
    pub outcome: String,
    /// Why a runbook cannot have it although it ended well.
    pub only_here: Option<String>,
    /// Whether it is a runbook of its own, which may have done much before it failed.
    pub is_runbook: bool,
}

impl Done {
    /// The outcome of what ended well.
    pub const WELL: &'static str = "done";

    /// The outcome of a change that the cluster had already. The next run may need it.
    pub(crate) const NOTHING_TO_DO: &'static str = "nothing to do";
    pub(crate) const PARTLY: &'static str = "done, except for what was skipped";

    /// The text of a line that has a secret.
    pub(crate) const HIDDEN: &'static str = "***";

    fn is_done(&self) -> bool {
        [Done::WELL, Done::NOTHING_TO_DO, Done::PARTLY].contains(&self.outcome.as_str())
    }

    /// Whether a saved runbook takes it for the source of a later `$_`. A block with a guard in it has a value, too.
    pub(crate) fn may_give_last(&self) -> bool {
        let is_block = || {
            let statements = parse(&self.written);
            !matches!(
                statements.first().map(|it| &it.node),
                Some(Statement::Require { .. } | Statement::Wait { .. } | Statement::Let { .. })
            )
        };
        self.is_done()
            && self.only_here.is_none()
            && (self.kind == DoneKind::Look || (self.kind == DoneKind::Guard && is_block()))
    }
}

/// The kinds of line, by what a runbook wants of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DoneKind {
    /// It only declares.
    Declaration,
    /// It changes something.
    Act,
    /// It asks a guard, waits for one, or saves a file that a later step may need.
    Guard,
    /// It names a value.
    Name(String),
    /// It only looks.
    Look,
}

/// A session as a runbook.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Saved {
    /// The runbook; it passes the checker.
    pub text: String,
    /// What was left out since it would not pass, each with the reason.
    pub left_out: Vec<String>,
}

/// A part of a runbook in the making.
struct Part {
    text: String,
    is_declaration: bool,
    /// Why it is left out.
    refused: Option<String>,
}

impl Session {
    /// Lifts a session into a runbook: what was done and ended well, in order, with its guards.
    ///
    /// # Errors
    ///
    /// Why there is no such runbook: nothing was done, or what was done cannot be one.
    pub fn save(&mut self, name: &str, done: &[Done]) -> Result<Saved, String> {
        let done = &mark_dependents(self.mark_changed(done));
        let mut parts: Vec<Part> = self
            .background()
            .declared()
            .iter()
            .map(Part::declaration)
            .collect();
        let statements = choose_statements(done);
        if statements.is_empty() {
            return Err("there is nothing to save as a runbook".to_owned());
        }
        let only_here = done
            .iter()
            .filter(|one| (one.is_done() || one.is_runbook) && one.kind != DoneKind::Declaration);
        let only_here: Vec<String> = only_here
            .filter_map(|one| {
                Some(format!(
                    "`{}`, because {}",
                    one.text.trim(),
                    one.only_here.as_ref()?
                ))
            })
            .collect();
        let offers = offer(&statements, self.inventory());
        parts.extend(statements.into_iter().map(Part::statement));
        let title = format!(
            "## What was done at the prompt on {}, until {}.\nrunbook {}\n",
            self.inventory().name,
            write_now(),
            plain_name(name)
        );
        let mut is_closed = false;
        for _ in 0..MOST_MENDS {
            let (text, places) = compose(&title, &offers, &parts);
            let Some(problem) = self.first_problem(name, &text) else {
                let text = Project::format_text(name, &text, Style::Plain)?;
                let left = parts.into_iter();
                let refused =
                    left.filter_map(|part| Some(format!("{}: {}", part.text.trim(), part.refused?)));
                let left_out = only_here.into_iter().chain(refused).collect();
                return Ok(Saved { text, left_out });
            };
            if problem.code == "check::left_stopped" && !is_closed {
                is_closed = true;
                parts.extend(self.closing_parts());
                continue;
            }
            let found = places
                .iter()
                .position(|(start, end)| (*start..*end).contains(&problem.at));
            match found.map(|index| (index, &parts[index])) {
                Some((index, part)) if part.is_declaration && problem.code == "check::unused_name" => {
                    parts.remove(index);
                }
                Some((index, _)) => parts[index].refused = Some(problem.text),
                None => return Err(problem.text),
            }
        }
        Err("the runbook would need too many edits to pass `quorate check`".to_owned())
    }

    /// Marks what used a declaration that is another one by now: the runbook has only the last one.
    fn mark_changed(&self, done: &[Done]) -> Vec<Done> {
        let declared = self.background().declared();
        let mark = |one: &Done| {
            let mut one = one.clone();
            let changed = one.uses.iter().find(|used| !declared.contains(used));
            let why = changed.map(|used| format!("{} was redeclared later", used.title));
            one.only_here = one.only_here.or(why);
            one
        };
        done.iter().map(mark).collect()
    }

    /// What is stopped at the end of the session is left so by word.
    fn closing_parts(&self) -> Vec<Part> {
        let stopped = self.session_state().stopped().into_iter();
        stopped
            .map(|one| {
                let (name, node) = (one.name, one.node);
                Part::statement(format!(
                    "on {node} < leave {name} stopped \"it was stopped when the session ended\" >"
                ))
            })
            .collect()
    }

    fn first_problem(&mut self, name: &str, text: &str) -> Option<Found> {
        let base = self.project.sources().end();
        let problems: Problems = self.project.check_text(name, text);
        // A declaration that came with others is not for this runbook; what is unused inside of one may stay.
        let is_unused = |problem: &&Problem| {
            let text = problem.finding.to_string();
            let is_whole = ["verb ", "guard ", "fact "]
                .iter()
                .any(|word| text.starts_with(word));
            problem.code() == "check::unused_name" && is_whole
        };
        let mut errors = problems.iter().filter(|problem| problem.is_error());
        let found = errors.next().or_else(|| problems.iter().find(is_unused))?;
        let at = found.span().unwrap_or(Span::new(base, base));
        Some(Found {
            code: found.code(),
            text: found.finding.to_string(),
            at: at.start.saturating_sub(base) as usize,
        })
    }
}

/// What is wrong with a text, and where in it.
struct Found {
    code: String,
    text: String,
    at: usize,
}

impl Part {
    fn declaration(declared: &super::Declared) -> Part {
        Part {
            text: declared.text.clone(),
            is_declaration: true,
            refused: None,
        }
    }

    fn statement(text: String) -> Part {
        // At the prompt, a `finally` has run at once. In a file it would run last.
        let block = text
            .trim()
            .strip_prefix("finally")
            .and_then(|it| it.trim_start().strip_prefix('<')?.strip_suffix('>'));
        Part {
            text: block.map_or(text.clone(), |it| it.trim().to_owned()),
            is_declaration: false,
            refused: None,
        }
    }
}

/// The whole text, and where each part stands in it, in bytes.
fn compose(title: &str, offers: &[String], parts: &[Part]) -> (String, Vec<(usize, usize)>) {
    let mut text = title.to_owned();
    for offer in offers {
        text.push_str(&format!("# {offer}\n"));
    }
    let mut places = Vec::new();
    for part in parts {
        text.push('\n');
        let start = text.len();
        match &part.refused {
            None => text.push_str(part.text.trim()),
            Some(why) => {
                let why = why.lines().next().unwrap_or_default();
                text.push_str(&format!("# Left out because it fails `quorate check`: {why}\n"));
                let lines: Vec<String> = part
                    .text
                    .trim()
                    .lines()
                    .map(|line| format!("#   {line}"))
                    .collect();
                text.push_str(&lines.join("\n"));
            }
        }
        places.push((start, text.len() + 1));
        text.push('\n');
    }
    (text, places)
}

/// Marks the lines that read a value whose line is left out. They would get an older value of that name.
fn mark_dependents(mut done: Vec<Done>) -> Vec<Done> {
    let mut lost = BTreeSet::new();
    for one in &mut done {
        let statements = parse(&one.written);
        let mut read = find_all::<Variable>(&statements).into_iter();
        if let Some(variable) = read.find(|it| lost.contains(&it.name.node)) {
            let why = format!("the line that gave `${}` is left out", variable.name.node);
            one.only_here.get_or_insert(why);
        }
        // A `let` that has failed names nothing, but one before a failure does.
        let finished = statements.len().saturating_sub(usize::from(!one.is_done()));
        for name in defined_names(&statements[..finished]) {
            if one.is_done() && one.only_here.is_none() {
                lost.remove(name);
            } else {
                lost.insert(name.to_owned());
            }
        }
    }
    done
}

fn defined_names(statements: &[Spanned<Statement>]) -> impl Iterator<Item = &str> {
    statements.iter().filter_map(|it| match &it.node {
        Statement::Let { name, .. } => Some(name.node.as_str()),
        _ => None,
    })
}

/// The statements of a runbook: acts and guards that ended well, and the values that they use.
fn choose_statements(done: &[Done]) -> Vec<String> {
    let repeatable = done.iter().filter(|one| one.only_here.is_none());
    let is_step = |one: &Done| matches!(one.kind, DoneKind::Act | DoneKind::Guard);
    rename_values(select_lines(repeatable, BTreeSet::new(), is_step))
}

/// The finished lines that are steps, or that give a `wanted` value or one that another chosen line reads.
fn select_lines<'d>(
    done: impl DoubleEndedIterator<Item = &'d Done>,
    mut wanted: BTreeSet<String>,
    is_step: impl Fn(&Done) -> bool,
) -> Vec<String> {
    let mut chosen = Vec::new();
    // From the end: a value is wanted by what comes after it.
    for one in done.rev().filter(|one| one.is_done()) {
        let mut text = one.written.trim().to_owned();
        if one.may_give_last() && wanted.contains(SessionState::LAST) {
            text = format!("let {} = {text}", SessionState::LAST);
        }
        let mut is_needed = is_step(one);
        let statements = parse(&text);
        for name in defined_names(&statements) {
            is_needed |= wanted.remove(name);
        }
        if is_needed {
            wanted.extend(
                find_all::<Variable>(&statements)
                    .iter()
                    .map(|it| it.name.node.clone()),
            );
            chosen.push(text);
        }
    }
    chosen.reverse();
    chosen
}

/// Gives each value a name of its own: a script names nothing twice, and a session does.
pub(super) fn rename_values(mut lines: Vec<String>) -> Vec<String> {
    let all = Vec::from_iter(lines.iter().flat_map(|it| parse(it)));
    let mut taken = BTreeSet::from_iter(defined_names(&all).map(str::to_owned));
    let mut now: BTreeMap<String, String> = BTreeMap::new();
    for text in &mut lines {
        let mut edits: BTreeMap<Span, String> = BTreeMap::new();
        for statement in parse(text) {
            for Variable { name, .. } in find_all::<Variable>(&statement) {
                edits.extend(now.get(&name.node).map(|new| (name.span, new.clone())));
            }
            let Statement::Let { name, .. } = statement.node else {
                continue;
            };
            let (stem, first) = match name.node.as_str() {
                SessionState::LAST => ("result", 1),
                old => (old, 2),
            };
            let mut new = name.node.clone();
            if stem != new || now.contains_key(stem) {
                let mut numbered = (first..).map(|number| format!("{stem}-{number}"));
                new = numbered.find(|it| taken.insert(it.clone())).unwrap_or_default();
            }
            edits.insert(name.span, new.clone());
            now.insert(name.node, new);
        }
        for (at, new) in edits.iter().rev() {
            text.replace_range(at.start as usize..at.end as usize, new);
        }
    }
    lines
}

fn parse(text: &str) -> Block {
    parse_script(text, 0, &mut Problems::default()).statements
}

/// What might be made more general by hand: hosts that make up a group, and literals that stand often.
fn offer(statements: &[String], inventory: &Inventory) -> Vec<String> {
    let mut offers = Vec::new();
    let group_of = |nodes: &NodeSet| {
        inventory
            .group_names()
            .find(|group| *group != "all_nodes" && inventory.group(group) == Some(nodes))
            .map(str::to_owned)
    };
    // Each block by what it does: the nodes that it was done on, one after the other.
    let mut blocks: BTreeMap<String, NodeSet> = BTreeMap::new();
    let mut told: BTreeSet<String> = BTreeSet::new();
    for statement in statements {
        let Some((written, body)) = statement
            .strip_prefix("on ")
            .and_then(|rest| rest.split_once('<'))
        else {
            continue;
        };
        let Some(nodes) = written
            .split_whitespace()
            .next()
            .and_then(|word| known_nodes(word, inventory))
        else {
            continue;
        };
        let body = body.split_whitespace().collect::<Vec<&str>>().join(" ");
        if nodes.len() > 1
            && let Some(group) = group_of(&nodes)
            && told.insert(nodes.to_string())
        {
            offers.push(format!(
                "{nodes} is the whole group {group}: consider `on {group}`"
            ));
        }
        let all = blocks.entry(body).or_default();
        all.insert_all(&nodes);
    }
    for (body, nodes) in &blocks {
        if nodes.len() > 1
            && let Some(group) = group_of(nodes)
            && told.insert(nodes.to_string())
        {
            offers.push(format!(
                "the same steps ran on every node in {group} ({nodes}); consider `on {group} serially < {body}`"
            ));
        }
    }
    for (literal, count) in literals(statements).into_iter().filter(|(_, count)| *count > 1) {
        offers.push(format!(
            "{literal} appears {count} times; consider a parameter: `param NAME: TYPE = {literal}`"
        ));
    }
    offers
}

fn known_nodes(word: &str, inventory: &Inventory) -> Option<NodeSet> {
    let nodes = NodeSet::expand(word.trim_end_matches(',')).ok()?;
    let is_known = nodes.iter().all(|node| inventory.node(node.as_str()).is_some());
    is_known.then_some(nodes)
}

/// Numbers, paths and quoted texts, and how often each stands in the statements.
fn literals(statements: &[String]) -> BTreeMap<String, usize> {
    let mut found: BTreeMap<String, usize> = BTreeMap::new();
    for statement in statements {
        for (index, part) in statement.split('"').enumerate() {
            if index % 2 == 1 {
                if !part.contains('$') && part.len() > 2 {
                    *found.entry(format!("\"{part}\"")).or_default() += 1;
                }
                continue;
            }
            let words = part.split(|letter: char| letter.is_whitespace() || letter == '=');
            for word in words {
                let is_number = word.len() > 2 && word.bytes().all(|byte| byte.is_ascii_digit());
                let is_path = word.len() > 2 && word.starts_with('/') && !word.ends_with('/');
                if is_number || is_path {
                    *found.entry(word.to_owned()).or_default() += 1;
                }
            }
        }
    }
    found
}

/// The name of a file as that of a runbook.
fn plain_name(file: &str) -> String {
    let stem = file.rsplit('/').next().unwrap_or(file);
    let stem = stem.strip_suffix(".runbook").unwrap_or(stem);
    let plain: String = stem
        .chars()
        .map(|letter| {
            if letter.is_ascii_alphanumeric() {
                letter.to_ascii_lowercase()
            } else {
                '-'
            }
        })
        .collect();
    match plain.trim_matches('-') {
        "" => "session".to_owned(),
        name if name.starts_with(|letter: char| letter.is_ascii_digit()) => format!("session-{name}"),
        name => name.to_owned(),
    }
}

#[cfg(test)]
mod tests;
