//! The commands of a step, with variables of the shell for what a run measures.

use std::collections::BTreeSet;

use super::item::{Content, Item};
use super::line::Line;
use super::quoting::{expand_marks, mark, mark_quoted, mark_text, mark_words, quote_word};
use super::walk::Walker;
use crate::diagnostic::Spanned;
use crate::evaluate::describe;
use crate::library::Facts;
use crate::plan::resolve::{Command, Scope};
use crate::syntax::{Arguments, CommandCall, Expression, TemplatePart};
use crate::value::{CommandLine, Shell, Type, Value, name_command, quote};

/// A module's command that is longer is a program, which nobody would type.
const LONGEST_SCRIPT: usize = 240;
/// Stands for the first measured argument of a service or guard. Digits pass for a number, a text or a path.
const PLACEHOLDER: u64 = 7_319_046_528;
const ESCAPED_QUOTE: &str = r"'\''";

/// The arguments that placeholders stand for.
pub(super) type Placeholders = Vec<(String, Spanned<Expression>)>;

/// What the words of one command ask of its line.
#[derive(Default)]
struct Demands {
    /// The variables that must not be empty.
    required: BTreeSet<String>,
}

/// Whether a module's command is a program.
pub(super) fn is_script(command: &CommandLine) -> bool {
    let text = Line::new(command.as_str(), false).command;
    name_command(command.as_str()) != command.as_str() && (text.contains('\n') || text.len() > LONGEST_SCRIPT)
}

impl Walker<'_> {
    pub fn line_on(&self, scope: &Scope, text: &str, as_root: bool) -> Line {
        Line::new(text, as_root).on(scope.node(), &self.plan.inventory)
    }

    /// The type of a variable, unless it is a kind of text.
    pub fn type_of(&self, written: &Expression) -> Option<&Type> {
        let Expression::Variable(variable) = written else {
            return None;
        };
        self.plan.program.word_types.get(&variable.name.span)
    }

    /// The words of a value: the value itself, or the mark of its variable. `is_sent` says whether a second shell
    /// reads them.
    fn write_word(
        &mut self,
        scope: &Scope,
        written: &Spanned<Expression>,
        is_sent: bool,
        demands: &mut Demands,
    ) -> String {
        let placement = self.plan.program.placements.get(&written.span);
        let kind = self.type_of(&written.node).cloned();
        let has_words = matches!(kind, Some(Type::List(_) | Type::Nodes | Type::Command));
        let name = match self.words.resolver.value(scope, written) {
            Some(Value::Secret(_)) => {
                let name = describe(&written.node).replace(|it: char| !it.is_ascii_alphanumeric(), "_");
                let (name, secrets) = (name.trim_matches('_').to_owned(), &mut self.variables.secrets);
                secrets.extend((!secrets.contains(&name)).then(|| name.clone()));
                name
            }
            Some(value) => {
                let placed = placement
                    .filter(|_| is_sent)
                    .and_then(|it| it.words(&value, "").ok());
                let words = placed.unwrap_or_else(|| value.command_words());
                let (text, secrets) = (value.to_string(), self.plan.inventory.secrets());
                if text.contains('\'') && words == quote(&text) {
                    return quote_word(&secrets.masked(text));
                }
                return secrets.masked(words);
            }
            None => self.use_variable(scope, written, has_words),
        };
        if placement.is_some_and(|it| it.needs_text || it.needs_item) {
            demands.required.insert(name.clone());
        }
        // Bare, it could join a name or a `>`, or be syntax in braces.
        let needs_quotes = placement.is_some_and(|it| {
            it.quotes.is_none() && (it.may_become_syntax || it.follows_name || it.stands_among_operators)
        });
        let word = match kind {
            _ if !is_sent => return mark(&name),
            _ if has_words => mark_words(&name),
            Some(_) => mark(&name),
            None if needs_quotes => return mark_quoted(&name),
            None => mark_text(&name),
        };
        match placement.and_then(|it| it.quotes) {
            Some(quotes) => quotes.around(&word),
            None if needs_quotes => format!("''{word}"),
            None => word,
        }
    }

    /// The shell's name for a measured value.
    fn use_variable(&mut self, scope: &Scope, written: &Spanned<Expression>, has_words: bool) -> String {
        if let Some(source) = self.variables.source_of(&written.node) {
            return self.variables.use_value(source, has_words);
        }
        let name = format!("value{}", self.unread.len() + 1);
        let index = self.measure(scope, &name, self.words.english(scope).value(written), written);
        self.unread.push(Item::new(self.step, Content::Value(index)));
        self.variables.use_value(index.into(), has_words)
    }

    fn write_text(
        &mut self,
        scope: &Scope,
        written: &Spanned<Expression>,
        is_command: bool,
        demands: &mut Demands,
    ) -> String {
        let Expression::Text(template) = &written.node else {
            return self.write_word(scope, written, is_command, demands);
        };
        let parts = template.parts.iter().map(|part| match &part.node {
            TemplatePart::Text(text) if is_command => text.clone(),
            TemplatePart::Text(text) => quote_word(text),
            TemplatePart::Variable(it) => {
                let variable = Spanned::new(Expression::Variable(it.clone()), part.span);
                self.write_word(scope, &variable, is_command, demands)
            }
        });
        parts.collect()
    }

    /// A `run` or `probe`. A module's program appears by its title.
    pub fn write_command(&mut self, scope: &Scope, call: &CommandCall) -> Content {
        let Command {
            line,
            is_complete,
            as_root,
            ..
        } = self.words.resolver.command(scope, call);
        let is_own = !self.plan.program.origin(call.command.span).is_standard();
        if !is_own && is_script(&line) {
            let host = scope.node().map_or_else(String::new, |it| format!(" on {it}"));
            return Content::Comment(format!(
                "by hand{host}: {}",
                self.variables.mention(&line.to_string())
            ));
        }
        let (mut text, mut demands) = (line.as_str().to_owned(), Demands::default());
        // A value with an apostrophe is quoted as a run does it, which is hard to read.
        if !is_complete || text.contains(ESCAPED_QUOTE) {
            text = self
                .write_text(scope, &call.command, true, &mut demands)
                .trim()
                .to_owned();
        }
        let mut typed = Line::new(&text, as_root);
        typed.user.clone_from(&line.user);
        if is_own || line.shell != Shell::Sh {
            // A measured value is a plain word to the shell.
            match &call.command.node {
                Expression::Text(template) if !is_complete => {
                    {
                        // But the `echo` of dash would read its backslashes.
                        let has_echo = template.with_placeholder("").contains("echo ");
                        typed.run_as_own(&template.with_placeholder(if has_echo { "\\" } else { "x" }));
                    }
                }
                _ => typed.run_as_own(line.as_str()),
            }
        }
        let (mut line, mut output) = (typed.on(scope.node(), &self.plan.inventory), None);
        for (name, value) in &call.named {
            let mut text = || self.write_text(scope, value, false, &mut demands);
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
        // The shell drops a line if it lacks a value without which it would mean something else.
        for name in demands.required {
            line.before = format!(": {}; {}", mark(&format!("{{{name}:?}}")), line.before);
        }
        Content::Command(line)
    }

    /// The lines for a `template`. `scope` is that of the verb's body.
    pub fn write_template(&mut self, caller: &Scope, scope: &Scope) -> Vec<Item> {
        let rendering = crate::plan::render_template(self.plan, &caller.frame, &scope.frame, &Facts::new());
        let is_public = |text: &String| !rendering.is_secret && !self.plan.inventory.secrets().occur_in(text);
        match rendering.text.ok().filter(is_public) {
            Some(text) => {
                // On one line, no part of the text can end a comment or the listing.
                let line = text.replace('\\', "\\\\").replace('\n', "\\n");
                self.write_copy(scope, Some(&format!("printf %b {} | ", quote(&line))))
            }
            None => {
                let advice = "by hand: render the template for this host into the file `rendered`; it needs a secret or a measured value";
                let mut items = vec![Item::new(self.step, Content::Comment(advice.to_owned()))];
                items.extend(self.write_copy(scope, Some("cat rendered | ")));
                items
            }
        }
    }

    /// The lines for a `copy`. `scope` is that of the verb's body, and `rendered` a pipe in place of its file.
    pub fn write_copy(&mut self, scope: &Scope, rendered: Option<&str>) -> Vec<Item> {
        let words = self.words;
        let operands = words.copy_operands(scope, |it| {
            let is_local = matches!(&it.node, Expression::Variable(it) if it.name.node == "file");
            self.write_word(scope, it, !is_local, &mut Demands::default())
        });
        let target = &operands.target;
        let mode = if operands.mode.bytes().all(|byte| byte.is_ascii_digit()) {
            operands.mode.clone()
        } else {
            let own = format!("$(stat -L -c %a {})", expand_marks(&operands.file));
            mark(&format!("(printf %o $((0{own} & 07755)))"))
        };
        // The target may be the source itself. An old file keeps its owner and mode. A new one gets the source's mode, but only
        // its owner may write it.
        let text = operands.command(format!(
            "t=$(mktemp) && cat >\"$t\" && if test -e {target}; then cat \"$t\" >{target}; else install -m {mode} \"$t\" {target}; fi && rm \"$t\""
        ));
        let sent = self
            .words
            .resolver
            .stand_in(scope, text.clone(), Default::default(), None);
        let mut line = self.line_on(scope, &text, sent.runs_as_root(scope.is_root()));
        line.user.clone_from(&scope.frame.user);
        match rendered {
            Some(source) => line.before.push_str(source),
            None => line.read_from(&operands.file),
        }
        let as_root = sent.runs_as_root(scope.is_root());
        let item = |content| Item::new(self.step, content);
        if operands.is_folder {
            let advice = format!(
                "check: {} does not exist yet; if it does, use `quorate copy`, which keeps its modes, owners and links",
                expand_marks(target)
            );
            return vec![item(Content::Comment(advice)), item(Content::Command(line))];
        }
        // Beside its target, a backup could be read as configuration.
        let with_backup = |text: String| {
            let text = format!("b=~/backup$(echo {target} | tr / _) && {text}");
            let mut line = self.line_on(scope, &text, as_root);
            line.user.clone_from(&scope.frame.user);
            item(Content::Command(line))
        };
        let restore = with_backup(format!(
            "if test -e \"$b\"; then cp -p \"$b\" {target}; else rm {target}; fi"
        ));
        vec![
            with_backup(format!(
                "if test -e {target}; then cp -p {target} \"$b\"; else rm -f \"$b\"; fi"
            )),
            item(Content::Command(line)),
            item(Content::Fallback("if a later step on this host fails".to_owned()))
                .with_children(vec![restore]),
        ]
    }

    /// The arguments with a placeholder for each measured one, so that what they lead to can be resolved.
    pub fn with_placeholders(&self, scope: &Scope, arguments: &Arguments) -> (Arguments, Placeholders) {
        let (mut arguments, mut placeholders) = (arguments.clone(), Placeholders::new());
        let named = arguments.named.iter_mut().map(|it| &mut it.1);
        for argument in arguments.positional.iter_mut().chain(named) {
            let is_node = matches!(self.type_of(&argument.node), Some(Type::Node | Type::Nodes));
            if !is_node && self.words.resolver.value(scope, argument).is_none() {
                let word = (PLACEHOLDER + self.placeholder_count.replace(self.placeholder_count.get() + 1))
                    .to_string();
                placeholders.push((word.clone(), argument.clone()));
                argument.node = Expression::Word(word);
            }
        }
        (arguments, placeholders)
    }

    /// Puts the variables where their placeholders have ended up.
    pub fn fill_placeholders(&mut self, scope: &Scope, placeholders: &Placeholders, items: &mut [Item]) {
        for (word, written) in placeholders {
            let mut sent = None;
            let mut fill = |content: &mut Content| {
                if let Content::Command(line) = content
                    && line.command.contains(word)
                {
                    let sent = sent.get_or_insert_with(|| {
                        self.write_word(scope, written, true, &mut Demands::default())
                    });
                    line.command = line.command.replace(word, sent);
                } else if let Some(text) = content.words_mut().filter(|it| it.contains(word)) {
                    *text = text.replace(word, &self.variables.mention(&self.words.message(scope, written)));
                }
            };
            items.iter_mut().for_each(|it| it.rewrite(&mut fill));
        }
    }
}
