use std::borrow::Cow;
use std::collections::HashMap;

use super::step::{PathStep, Step, StepKind};
use crate::check::conventions::PathVerb;
use crate::diagnostic::Spanned;
use crate::evaluate::{describe, describe_nodes};
use crate::library::{PATH_FINISH, PATH_LOOK, PATH_PUT, PATH_RESTORE};
use crate::syntax::{Arguments, Expression, Mode, TemplatePart, Test, Tree, without_spellings};

/// A step in the script's own words, on one line, without its body.
pub fn describe_step(kind: &StepKind) -> String {
    match kind {
        StepKind::On(on) => {
            let mode = match &on.mode {
                Mode::Serially => "serially".to_owned(),
                Mode::InParallel => "in parallel".to_owned(),
                Mode::InBatches(_) => "in batches".to_owned(),
                Mode::By(words) if on.mode.follows_budgets() => words.clone(),
                Mode::By(domain) => format!("by {domain}"),
            };
            format!("on nodes {mode}")
        }
        StepKind::Losing(services, _) if super::is_take_out(services) => "take the host out".to_owned(),
        StepKind::Command(call) => match find_title(&call.command.node) {
            Some(title) => format!("{} {title}", if call.acts { "run" } else { "probe" }),
            None => write_step(kind, Numbers::AsWritten),
        },
        StepKind::Path(step) => step.describe(),
        StepKind::Try(body, _)
            if let [finish] = &body[..]
                && finish.is_path_step() =>
        {
            describe_step(&finish.kind)
        }
        other => write_step(other, Numbers::AsWritten),
    }
}

/// The description of a long command: the comment in its first line.
fn find_title(command: &Expression) -> Option<String> {
    let Expression::Text(template) = command else {
        return None;
    };
    let mut title = template.clone();
    let TemplatePart::Text(first) = &mut title.parts.first_mut()?.node else {
        return None;
    };
    *first = first.strip_prefix(": ")?.to_owned();
    let end = |part: &Spanned<TemplatePart>| match &part.node {
        TemplatePart::Text(text) => text.find('\n'),
        TemplatePart::Variable(_) => None,
    };
    let (last, length) = title
        .parts
        .iter()
        .enumerate()
        .find_map(|(index, part)| Some((index, end(part)?)))?;
    title.parts.truncate(last + 1);
    if let TemplatePart::Text(text) = &mut title.parts[last].node {
        text.truncate(length);
    }
    Some(describe(&Expression::Text(title)))
}

/// What an `undo` does, in a few words: its first step, and how many follow.
pub fn describe_undo(steps: &[Step]) -> String {
    // An undo that may fail is wrapped in `try`, which says nothing about what it does.
    if let [only] = steps
        && let StepKind::Try(body, otherwise) = &only.kind
        && otherwise.is_empty()
    {
        return describe_undo(body);
    }
    let first = steps
        .first()
        .map_or(String::new(), |step| describe_step(&step.kind));
    match steps.len() {
        0 | 1 => format!("`{first}`"),
        2 => format!("`{first}` and 1 more step"),
        count => format!("`{first}` and {} more steps", count - 1),
    }
}

/// What tells a step from its neighbours, on one line: the words of the language without those that only say how
/// it is done.
///
/// Journals keep it, and a resume finds the step by it, so it never changes. People read [`describe_step`], which may.
pub fn identify_step(kind: &StepKind) -> String {
    write_step(kind, Numbers::Canonical)
}

/// How the numbers in a step are printed.
#[derive(Clone, Copy)]
enum Numbers {
    AsWritten,
    /// `1m30s` for `90s`, as the journals of all releases have it.
    Canonical,
}

impl Numbers {
    fn apply<T: Tree + Clone>(self, tree: &T) -> Cow<'_, T> {
        match self {
            Numbers::AsWritten => Cow::Borrowed(tree),
            Numbers::Canonical => Cow::Owned(without_spellings(tree)),
        }
    }
}

fn write_step(kind: &StepKind, numbers: Numbers) -> String {
    let describe = |it: &Expression| describe(&numbers.apply(it));
    let describe_test = |it: &Test| describe_test(&numbers.apply(it));
    let words = |it: &Arguments| words(&numbers.apply(it));
    match kind {
        StepKind::On(on) => {
            let any = if on.any { "any " } else { "" };
            format!("on {any}{}", describe_nodes(&numbers.apply(&on.nodes.node)))
        }
        StepKind::Locally(_) => "locally".to_owned(),
        StepKind::Command(call) => {
            format!(
                "{} {}",
                if call.acts { "run" } else { "probe" },
                describe(&call.command.node)
            )
        }
        StepKind::Service(call) => format!("{} {}", call.action.node.word(), words(&call.arguments)),
        StepKind::Reboot(_) => "reboot".to_owned(),
        StepKind::Losing(services, _) if super::is_take_out(services) => "take out".to_owned(),
        StepKind::Losing(services, _) => format!("losing {}", words(services)),
        StepKind::Leave(services, _) => format!("leave {} stopped", words(services)),
        StepKind::Manual { text, .. } => format!("manual {}", describe(&text.node)),
        StepKind::Confirm { text, .. } => format!("confirm {}", describe(&text.node)),
        StepKind::Simple(word, value) => format!("{} {}", word.word(), describe(&value.node)),
        StepKind::Let { name, value, .. } => format!("let {name} = {}", describe(&value.node)),
        StepKind::Undo(..) => "undo".to_owned(),
        StepKind::Finally(_) => "finally".to_owned(),
        StepKind::Retry { times, .. } => format!("retry {} times", describe(&times.node)),
        StepKind::Within(limit, _) => format!("within {}", describe(&limit.node)),
        StepKind::Try(..) => "try".to_owned(),
        StepKind::If(condition, ..) => format!("if {}", describe(&condition.node)),
        StepKind::For(name, list, _) => format!("for {} in {}", name.node, describe(&list.node)),
        StepKind::Require(test, _) => format!("require {}", describe_test(&test.node)),
        StepKind::Wait { limit, test, .. } => {
            format!(
                "wait up to {} until {}",
                describe(&limit.node),
                describe_test(&test.node)
            )
        }
        StepKind::Outage { why, .. } => format!("outage {}", describe(&why.node)),
        StepKind::Verb { verb, arguments, .. } => format!("{} {}", verb.name, words(arguments)),
        StepKind::Path(step) => step.identify().to_owned(),
        StepKind::Value(value) => describe(&value.node),
    }
}

/// Tells parts of a path with the same words from one another.
#[derive(Debug, Default)]
pub struct PathParts {
    seen: HashMap<String, usize>,
}

impl PathParts {
    /// The next part with these words; from the second on it is numbered.
    pub fn name(&mut self, words: String) -> String {
        let count = self.seen.entry(words.clone()).or_default();
        *count += 1;
        match count {
            1 => words,
            count => format!("{words} ({count})"),
        }
    }
}

/// A guard or condition in the script's own words.
pub fn describe_test(test: &Test) -> String {
    match test {
        Test::Guard(call) => format!("{} {}", call.name.node, words(&call.arguments))
            .trim()
            .to_owned(),
        Test::Condition(condition) => format!("({})", describe(&condition.node)),
    }
}

fn words(arguments: &Arguments) -> String {
    let positional = arguments.positional.iter().map(|word| describe(&word.node));
    let named = arguments
        .named
        .iter()
        .map(|(name, value)| format!("{}={}", name.node, describe(&value.node)));
    positional.chain(named).collect::<Vec<String>>().join(" ")
}

impl PathStep {
    fn identify(&self) -> &'static str {
        match self {
            PathStep::Look(_) => PATH_LOOK,
            PathStep::IfDifferent(_) => "if it differs",
            PathStep::Put(_) => PATH_PUT,
            PathStep::Restore(_) => PATH_RESTORE,
            PathStep::Finish(_) => PATH_FINISH,
        }
    }

    /// With the names of the verb's parameters in place of their values.
    fn describe(&self) -> String {
        match self {
            PathStep::Look(verb) => format!("probe \"look at {}\"", subject(*verb)),
            PathStep::IfDifferent(_) => self.identify().to_owned(),
            PathStep::Put(verb) => format!("run \"{} {}\"", deed(*verb), subject(*verb)),
            PathStep::Restore(verb) => format!("run \"restore {}\"", subject(*verb)),
            PathStep::Finish(verb) => format!("run \"finish the change of {}\"", subject(*verb)),
        }
    }
}

fn subject(verb: PathVerb) -> &'static str {
    match verb {
        PathVerb::RememberPackages => "$names",
        PathVerb::TakeBackPaths => "the paths of $of",
        _ => "$target",
    }
}

fn deed(verb: PathVerb) -> &'static str {
    match verb {
        PathVerb::Copy | PathVerb::Template => "copy $file to",
        PathVerb::SetLine => "set a line of",
        PathVerb::Link => "link",
        PathVerb::MakeFolder => "prepare",
        PathVerb::Remove => "remove",
        PathVerb::RememberPackages => "record the installation of",
        PathVerb::TakeBackPaths => "take back",
    }
}
