//! The values that only a real run can know, as variables of the shell.

use std::collections::HashMap;

use regex::Regex;

use super::line::{Line, expand_marks, mark, mark_quoted, mark_text, mark_words, quote_program};
use crate::diagnostic::Spanned;
use crate::evaluate::{Stop, describe};
use crate::inventory::NodeName;
use crate::lazy_regex::LazyRegex;
use crate::plan::resolve::{Command, Scope};
use crate::preview::PreviewBuilder;
use crate::shell::{as_typed, needs_bash};
use crate::syntax::{Arguments, CommandCall, Expression, TemplatePart, Variable, find_all};
use crate::transport::StepPath;
use crate::value::{Echo, Value, quote};

/// Something that the run measures.
#[derive(Default)]
pub(super) struct Measured {
    /// Its name in the shell.
    pub name: String,
    pub about: String,
    /// The commands that show it, and where they run.
    pub finders: Vec<(Option<NodeName>, Line)>,
    /// Whether a comment names it.
    pub is_mentioned: bool,
    /// Whether it is the whole output of that command.
    pub is_output: bool,
    /// Whether that command must be sent even if nothing uses the value.
    pub is_needed: bool,
    /// The variables that commands take from it, each with its value in the simulation. A row has one for each column.
    pub uses: Vec<(String, String)>,
}

/// A step: its path, what a real run would know there beforehand, and what the simulated run knows.
type Place<'a> = (&'a StepPath, &'a Scope, &'a Scope);

#[derive(Default)]
pub(super) struct Variables {
    pub measured: Vec<Measured>,
    /// The `let`s whose commands have not begun.
    pub awaited: HashMap<StepPath, usize>,
    /// Values that the current command needs, and that the operator must enter first.
    pub unread: Vec<usize>,
    /// Variables in the current command that must not be empty.
    required: Vec<String>,
    /// Whether the current command gives a measured text to `echo`, which reads backslashes in dash.
    echoes_value: bool,
    /// The variables of each block; `None` for one that is known beforehand.
    bindings: HashMap<(StepPath, String), Option<usize>>,
    /// Which statement has taken each name of the shell.
    owners: HashMap<String, String>,
    /// The secrets that commands read.
    pub secrets: Vec<String>,
}

impl Variables {
    fn find(&self, path: &StepPath, name: &str) -> Option<usize> {
        let blocks = std::iter::successors(Some(path.parent()), |it| (!it.is_empty()).then(|| it.parent()));
        blocks
            .into_iter()
            .find_map(|block| self.bindings.get(&(block, name.to_owned())).copied())?
    }

    /// A scope without what the simulated run has measured.
    pub fn hide(&self, path: &StepPath, whole: &Scope) -> Scope {
        let names = whole.frame.scope.variables().into_iter().map(|(name, _)| name);
        names
            .filter(|name| self.find(path, name).is_some())
            .fold(whole.clone(), |scope, name| scope.with(name, None))
    }

    pub fn know(&mut self, block: &StepPath, name: &str) {
        self.bindings.insert((block.clone(), name.to_owned()), None);
    }

    /// The parameters of a verb hide the caller's variables of the same names.
    pub fn know_others(&mut self, verb: &StepPath, inner: &Scope) {
        for (name, _) in inner
            .frame
            .scope
            .variables()
            .into_iter()
            .filter(|it| !it.1.is_unknown())
        {
            self.know(verb, name);
        }
    }

    /// Lets a parameter stand for the caller's variable, if that is its whole argument.
    pub fn pass_on(&mut self, verb: &StepPath, name: &str, argument: &Spanned<Expression>) -> bool {
        let index = match &argument.node {
            Expression::Variable(it) if it.fields.is_empty() => self.find(verb, &it.name.node),
            _ => None,
        };
        self.bindings.insert((verb.clone(), name.to_owned()), index);
        index.is_some()
    }

    /// Binds a name in a block to the value of `written`.
    pub fn measure(
        &mut self,
        words: &PreviewBuilder<'_>,
        (path, scope): (&StepPath, &Scope),
        (block, name): (&StepPath, &str),
        about: String,
        written: &Spanned<Expression>,
    ) -> usize {
        let evaluated = words
            .resolver
            .evaluate(scope, |it, frame| it.evaluate(frame, written));
        self.add(
            (path, scope),
            (block, name),
            about,
            evaluated.err(),
            find_all(written),
        )
    }

    /// The same for anything that has stopped for want of probes, or of these variables.
    pub fn add(
        &mut self,
        (path, scope): (&StepPath, &Scope),
        (block, name): (&StepPath, &str),
        about: String,
        stop: Option<Stop>,
        inputs: Vec<&Variable>,
    ) -> usize {
        let mut finders: Vec<(Option<NodeName>, Line)> = Vec::new();
        let probes = match stop {
            Some(Stop::Need(asks)) => asks,
            _ => Vec::new(),
        };
        let probes = probes.into_iter().map(|it| {
            (
                it.node,
                Line::new(it.command.as_str(), it.command.runs_as_root(scope.as_root)),
            )
        });
        let mut earlier = Vec::new();
        for input in inputs {
            let Some(at) = self.find(path, &input.name.node) else {
                continue;
            };
            let input = &mut self.measured[at];
            // Sent again, a `run` would repeat its change, and a probe would see the changes since.
            input.is_needed |= input.is_output;
            if input.is_output {
                earlier.push((
                    None,
                    Line::new(&format!("printf '%s\\n' {}", mark_text(&input.name)), false),
                ));
            } else {
                earlier.extend(input.finders.clone());
            }
        }
        for finder in probes.chain(earlier) {
            // One host shows what to ask the others.
            if !finders.iter().any(|it| it.1 == finder.1) {
                finders.push(finder);
            }
        }
        // Each call of a verb has its own variables, because its `finally` may run after the next call.
        let (mut base, statement) = (
            name.trim_start_matches('_').replace('-', "_"),
            path.without_nodes(),
        );
        // A name in capitals may be one of the shell's own.
        if !base.contains(char::is_lowercase) {
            base.push('_');
        }
        let statement = statement.as_str();
        let candidates = std::iter::once(base.clone()).chain((2..).map(|number| format!("{base}{number}")));
        let is_free = |it: &String| self.owners.get(it).is_none_or(|owner| owner == statement);
        let shell_name = candidates.into_iter().find(is_free).unwrap_or(base.clone());
        self.owners.insert(shell_name.clone(), statement.to_owned());
        self.bindings
            .insert((block.clone(), name.to_owned()), Some(self.measured.len()));
        self.measured.push(Measured {
            name: shell_name,
            about,
            finders,
            ..Measured::default()
        });
        self.measured.len() - 1
    }

    /// Puts the names of the shell for the variables in a comment, and has them explained.
    pub fn mention(&mut self, path: &StepPath, text: &str) -> String {
        static VARIABLE: LazyRegex = LazyRegex::new(r"\$(\w+(?:-\w+)*)");
        let named = VARIABLE.replace_all(text, |found: &regex::Captures<'_>| {
            match self.find(path, &found[1]) {
                Some(index) => {
                    self.measured[index].is_mentioned = true;
                    format!("${}", self.measured[index].name)
                }
                None => found[0].to_owned(),
            }
        });
        named.into_owned()
    }

    /// The words of a value: the value itself, or the mark of its variable. `is_sent` says whether a second shell
    /// reads them.
    fn write_word(
        &mut self,
        words: &PreviewBuilder<'_>,
        (path, scope, whole): Place<'_>,
        written: &Spanned<Expression>,
        is_sent: bool,
    ) -> String {
        let simulated = words.resolver.value(whole, written);
        let placement = words.resolver.plan.program.placements.get(&written.span);
        let name = match words.resolver.value(scope, written) {
            Some(Value::Secret(_)) => {
                let name = describe(&written.node).replace(|it: char| !it.is_ascii_alphanumeric(), "_");
                let name = name.trim_matches('_').to_owned();
                self.secrets
                    .extend((!self.secrets.contains(&name)).then(|| name.clone()));
                name
            }
            Some(value) => {
                let placed = placement
                    .filter(|_| is_sent)
                    .and_then(|it| it.words(&value, "").ok());
                return placed.unwrap_or_else(|| value.command_words());
            }
            None => self.use_variable(words, (path, scope), written, simulated.as_ref()),
        };
        if placement.is_some_and(|it| it.needs_text || it.needs_item || it.misreads_empty) {
            self.required.push(name.clone());
        }
        self.echoes_value |= placement.is_some_and(|it| it.echo != Echo::Own);
        // Bare, it could join a name or a `>`, or be syntax in braces.
        let needs_quotes =
            placement.is_some_and(|it| it.may_become_syntax || it.follows_name || it.stands_among_operators);
        let word = match simulated {
            _ if !is_sent => return mark(&name),
            Some(Value::Int(_) | Value::Bool(_) | Value::Node(_)) => mark(&name),
            Some(Value::List(_) | Value::Nodes(_) | Value::Command(_)) => mark_words(&name),
            _ if needs_quotes => return mark_quoted(&name),
            _ => mark_text(&name),
        };
        if needs_quotes {
            return format!("''{word}");
        }
        word
    }

    /// The shell's name for a measured value.
    fn use_variable(
        &mut self,
        words: &PreviewBuilder<'_>,
        (path, scope): (&StepPath, &Scope),
        written: &Spanned<Expression>,
        simulated: Option<&Value>,
    ) -> String {
        let bound = match &written.node {
            Expression::Variable(it) => self.find(path, &it.name.node).zip(Some(&it.fields[..])),
            _ => None,
        };
        let (index, fields) = bound.unwrap_or_else(|| {
            let about = words.english(scope).value(written);
            let name = format!("value{}", self.measured.len());
            let index = self.measure(words, (path, scope), (path, &name), about, written);
            self.unread.push(index);
            (index, &[])
        });
        let measured = &mut self.measured[index];
        let fields = fields.iter().map(|it| format!("_{}", it.node.replace('-', "_")));
        let name = fields.fold(measured.name.clone(), |name, field| name + &field);
        if !measured.uses.iter().any(|it| it.0 == name) {
            let example = match simulated {
                Some(several @ (Value::List(_) | Value::Nodes(_))) => several.command_words(),
                other => other.map(ToString::to_string).unwrap_or_default(),
            };
            measured.uses.push((name.clone(), example));
        }
        name
    }

    fn write_text(
        &mut self,
        words: &PreviewBuilder<'_>,
        place: Place<'_>,
        written: &Spanned<Expression>,
        is_command: bool,
    ) -> String {
        let Expression::Text(template) = &written.node else {
            return self.write_word(words, place, written, is_command);
        };
        let parts = template.parts.iter().map(|part| match &part.node {
            TemplatePart::Text(text) if is_command => text.clone(),
            TemplatePart::Text(text) => quote(text).into_owned(),
            TemplatePart::Variable(it) => self.write_word(
                words,
                place,
                &Spanned::new(Expression::Variable(it.clone()), part.span),
                is_command,
            ),
        });
        parts.collect()
    }

    pub fn write_command(
        &mut self,
        words: &PreviewBuilder<'_>,
        place: Place<'_>,
        call: &CommandCall,
    ) -> Line {
        let Command {
            mut line,
            is_complete,
            as_root,
            ..
        } = words.resolver.command(place.1, call);
        let simulated = words.resolver.command(place.2, call).line;
        let plan = words.resolver.plan;
        if plan.program.is_summarised(call.command.span) || Line::new(simulated.as_str(), as_root).is_script()
        {
            // Nobody types it, so it needs no variables.
            return match plan.inventory.is_simulated {
                true => Line::of_title(simulated.to_string()),
                false => Line::of_title(self.mention(place.0, &line.to_string())),
            };
        }
        // The lines are for real hosts, even if a simulation has found them.
        let is_own = !plan.program.origin(call.command.span).is_standard();
        line.may_need_bash |= is_own;
        let mut line = match is_complete {
            true => Line::new(&as_typed(&line), as_root),
            false => {
                let mut text = self
                    .write_text(words, place, &call.command, true)
                    .trim()
                    .to_owned();
                let needs_bash = (std::mem::take(&mut self.echoes_value) && !plan.inventory.is_simulated)
                    || needs_bash(line.as_str());
                if is_own && needs_bash {
                    text = format!("bash -c {}", quote_program(&text));
                }
                Line::new(&text, as_root)
            }
        };
        let mut output = None;
        for (name, value) in &call.named {
            let mut text = || self.write_text(words, place, value, false);
            match name.node.as_str() {
                "input" => line.before = format!("printf %s {} | ", text()),
                "input-file" => line.read_from(&text()),
                "output-file" => output = Some(text()),
                _ => {}
            }
        }
        match output {
            // The shell would empty the file before the command reads it.
            Some(file) if line.after == format!(" <{file}") => {
                line.after += &format!(" >{file}.$$ && mv {file}.$$ {file}")
            }
            Some(file) => line.after += &format!(" >{file}"),
            None => {}
        }
        self.require_values(line)
    }

    /// Makes the shell drop a line if it lacks a value without which it would mean something else.
    fn require_values(&mut self, mut line: Line) -> Line {
        for name in self.required.drain(..) {
            line.before = format!(": {}; {}", mark(&format!("{{{name}:?}}")), line.before);
        }
        line
    }

    /// The line for a `copy`, and the target if that is a folder. `place` is in the verb's body.
    pub fn write_copy(&mut self, words: &PreviewBuilder<'_>, place: Place<'_>) -> (Line, Option<String>) {
        let operands = words.copy_operands(place.1, |it| {
            let is_local = matches!(&it.node, Expression::Variable(it) if it.name.node == "file");
            self.write_word(words, place, it, !is_local)
        });
        let target = &operands.target;
        let mode = match operands.mode.bytes().all(|it| it.is_ascii_digit()) {
            true => operands.mode.clone(),
            false => mark(&format!("(stat -L -c %a {})", expand_marks(&operands.file))),
        };
        // The target may be the source itself. An old file keeps its owner and mode, and a new one gets the source's mode.
        let text = operands.command(format!(
            "t=$(mktemp) && cat >\"$t\" && if test -e {target}; then cat \"$t\" >{target}; else install -m {mode} \"$t\" {target}; fi && rm \"$t\""
        ));
        let sent = words
            .resolver
            .stand_in(place.1, text.clone(), Default::default(), None);
        let mut line = Line::new(&text, sent.runs_as_root(place.1.as_root));
        line.read_from(&operands.file);
        (line, operands.is_folder.then(|| expand_marks(target)))
    }

    /// Puts variables for the measured instances in the command of a service.
    pub fn name_instances(
        &mut self,
        words: &PreviewBuilder<'_>,
        place: Place<'_>,
        arguments: &Arguments,
        mut line: Line,
    ) -> Line {
        for argument in arguments
            .positional
            .iter()
            .filter(|it| words.resolver.value(place.1, it).is_none())
        {
            let Some(value) = words
                .resolver
                .value(place.2, argument)
                .map(|it| it.command_words())
            else {
                continue;
            };
            let pattern = Regex::new(&format!(r"(^|\W){}(\W|$)", regex::escape(&value)));
            if let Some(found) = pattern.ok().and_then(|it| {
                it.captures_iter(&line.command)
                    .last()
                    .map(|it| (it.get(1).map_or(0, |it| it.end()), value.len()))
            }) {
                let word = self.write_word(words, place, argument, true);
                line.command.replace_range(found.0..found.0 + found.1, &word);
            }
        }
        self.require_values(line)
    }
}
