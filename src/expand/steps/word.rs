use super::lines::{escape, single};
use crate::diagnostic::Spanned;
use crate::evaluate::describe;
use crate::expand::ExpandError;
use crate::expand::checked::{Form, Layer, Sent, placed};
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::expand::guards::deciding_words::deciding_words;
use crate::expand::guards::embedding::{choose_variant, has_inner_command};
use crate::expand::guards::encode::awk_string;
use crate::expand::guards::function::Function;
use crate::expand::guards::scope::Scope;
use crate::messages;
use crate::plan::describe_test;
use crate::syntax::{Expression, Quoting, Template, Test, Variable};
use crate::value::{CommandLine, Type, Value, quote};

/// A word of the shell, and what has to be done before it can be used.
#[derive(Debug, Clone)]
pub(crate) struct Word {
    pub before: Vec<Vec<String>>,
    pub text: String,
    /// The text itself, where it is known now.
    pub known: Option<String>,
}

impl Word {
    /// The text that a question gives when the script runs.
    fn text_of(question: &str) -> Word {
        Word::found(vec![vec![format!("text_of {question}")]], "\"$text\"".to_owned())
    }

    /// A word of the shell that needs nothing before.
    pub fn plain(text: String) -> Word {
        Word {
            before: Vec::new(),
            text,
            known: None,
        }
    }

    /// A text that is known now.
    pub fn known(text: &str) -> Word {
        Word {
            before: Vec::new(),
            text: single(text),
            known: Some(text.to_owned()),
        }
    }

    /// A word that is found out first.
    pub fn found(before: Vec<Vec<String>>, text: String) -> Word {
        Word {
            before,
            text,
            known: None,
        }
    }
}

impl Expander<'_> {
    /// The answer to a question, kept in a variable that is named after it.
    pub fn answer(&mut self, question: &str) -> Word {
        let name = self.names.take(question);
        let before = vec![vec![format!("evaluate {question} && {name}=$value")]];
        Word::found(before, format!("\"${name}\""))
    }

    /// The question whether a guard or a condition holds.
    pub fn ask_verdict(
        &mut self,
        context: &CodegenContext,
        test: &Spanned<Test>,
    ) -> Result<String, ExpandError> {
        self.ask(
            context,
            "put_verdict",
            &describe_test(&test.node),
            |it, function, context| it.judge(function, &context.scope, test),
        )
    }

    /// A question to the awk program. Returns its name, which is made from `about`.
    pub fn ask(
        &mut self,
        context: &CodegenContext,
        print: &str,
        about: &str,
        code: impl FnOnce(&mut Self, &mut Function, &CodegenContext) -> Result<String, ExpandError>,
    ) -> Result<String, ExpandError> {
        let mut function = Function::new("");
        function.parameters.clear();
        let code = code(self, &mut function, context)?;
        // What needs variables on the way is a function of its own.
        if function.locals.is_empty() && function.lines.is_empty() {
            return Ok(self.questions.add(print, about, &code));
        }
        function.name = self.functions.name("question", "");
        function.parameters = vec!["place".to_owned()];
        function.line(format!("return {code}"));
        let name = self.functions.add_helper(function);
        Ok(self.questions.add(print, about, &format!("{name}(place)")))
    }

    /// A command as one word of the script.
    pub(in crate::expand) fn command_word(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
        form: Form,
    ) -> Result<Word, ExpandError> {
        if let Some(line) = self.compute(&context.scope.known, |evaluator, frame| {
            evaluator.command(frame, written)
        }) {
            return Ok(Word::known(&form.of(line).0));
        }
        if let Some(whole) = self.whole_command(written) {
            return self.command_word(context, &whole, form);
        }
        let word = match &written.node {
            Expression::Text(template) => self.template_word(context, template, form)?,
            Expression::Group(inner) => return self.command_word(context, inner, form),
            Expression::Variable(variable)
                if variable.fields.is_empty()
                    && !self.has_command_forms
                    && context.shell_variable(&variable.name.node).is_some() =>
            {
                let (before, name) = self.variable_word(context, variable)?;
                Word::found(before, format!("\"${name}\""))
            }
            _ => {
                let question = self.ask(
                    context,
                    "put_text",
                    &describe(&written.node),
                    |it, function, context| it.command(function, &context.scope, written),
                )?;
                self.answer(&question)
            }
        };
        Ok(word)
    }

    /// A command of a service, in its own frame.
    pub fn template_command(
        &mut self,
        context: &CodegenContext,
        template: &Template,
    ) -> Result<Word, ExpandError> {
        let line: Option<CommandLine> = self.compute(&context.scope.known, |evaluator, frame| {
            evaluator.command_line(frame, template)
        });
        let word = match line {
            Some(line) => Word::known(&Form::Question.of(line).0),
            None => self.template_word(context, template, Form::Question)?,
        };
        Ok(self.mark_word(&context.scope.module, template, word))
    }

    /// A command text between double quotes, its values put in.
    fn template_word(
        &mut self,
        context: &CodegenContext,
        template: &Template,
        form: Form,
    ) -> Result<Word, ExpandError> {
        if has_inner_command(self, &context.scope, template)
            || !deciding_words(self, &context.scope, template).is_empty()
        {
            let question = self.ask(context, "put_text", "joined command", |it, _, context| {
                choose_variant(it, &context.scope, template, |it, scope, template| {
                    it.command_in_form(scope, template, form)
                })
            })?;
            return Ok(self.answer(&question));
        }
        let parts = self.sent_parts(&context.scope, template, form);
        let (mut before, mut text, plan) = (Vec::new(), String::new(), self.plan);
        // What stands there several times is asked for once.
        let mut found: Vec<(String, String)> = Vec::new();
        for (index, part) in parts.iter().enumerate() {
            let (variable, at, layer) = match part {
                Sent::Text(piece) => {
                    text.push_str(&escape(piece));
                    continue;
                }
                Sent::Value {
                    variable,
                    part,
                    layer,
                } => (*variable, part.span, *layer),
            };
            let placement = plan.program.placements.get(&at).filter(|it| it.has_rule());
            let is_json = template.is_json_value(at);
            let (name, is_usual) = (
                &variable.name.node,
                placement.is_none() && layer == Layer::Command && !is_json,
            );
            let setting = plan.program.setting(&context.scope.module, name, &plan.inventory);
            if let Some(setting) =
                setting.filter(|_| is_usual && context.has_node() && context.shell_variable(name).is_none())
            {
                text.push_str(&self.setting_words(setting));
                continue;
            }
            let written = placed(
                describe(&Expression::Variable(variable.clone())),
                variable,
                placement,
                layer,
            );
            let is_node = name == "node"
                && variable.fields.is_empty()
                && context.target == Target::Hand
                && placement.is_none();
            let depends_on_place =
                is_json || placement.is_some_and(|it| it.touches_value || it.compared_word.is_some());
            let name = match found
                .iter()
                .find(|(known, _)| *known == written && !depends_on_place)
            {
                _ if is_node => "node".to_owned(),
                Some((_, name)) => name.clone(),
                None => {
                    let (steps, name) = match is_usual {
                        true => self.variable_word(context, variable)?,
                        false => self.asked_word(context, variable, |it, scope| {
                            let code = it.variable_in(scope, template, variable, at)?;
                            Ok(placed(code, variable, placement, layer))
                        })?,
                    };
                    before.extend(steps);
                    if !is_json {
                        found.push((written, name.clone()));
                    }
                    name
                }
            };
            let is_word = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
            match parts.get(index + 1) {
                Some(Sent::Text(next)) if next.starts_with(is_word) => text.push_str(&format!("${{{name}}}")),
                // An empty list leaves no blank behind.
                None if !is_node && template.quoting != Quoting::Single && text.ends_with(' ') => {
                    text.pop();
                    text.push_str(&format!("${{{name}:+ ${name}}}"));
                }
                _ => text.push_str(&format!("${name}")),
            }
        }
        Ok(Word::found(before, format!("\"{text}\"")))
    }

    /// The shell variable that holds a value as words, and what has to be done first.
    fn variable_word(
        &mut self,
        context: &CodegenContext,
        variable: &Variable,
    ) -> Result<(Vec<Vec<String>>, String), ExpandError> {
        let name = &variable.name.node;
        if variable.fields.is_empty()
            && let Some(known) = context.shell_variable(name)
        {
            let before = match known.is_ready {
                true => Vec::new(),
                false => vec![vec![format!("words {} {}", known.name, single(name))]],
            };
            return Ok((before, known.name.clone()));
        }
        self.asked_word(context, variable, |it, scope| it.variable(scope, variable))
    }

    /// The same by a question; `place` makes code for the value at its place.
    fn asked_word(
        &mut self,
        context: &CodegenContext,
        variable: &Variable,
        code: impl FnOnce(&mut Self, &Scope) -> Result<String, ExpandError>,
    ) -> Result<(Vec<Vec<String>>, String), ExpandError> {
        let name = &variable.name.node;
        let fields: String = variable
            .fields
            .iter()
            .map(|field| format!("_{}", field.node))
            .collect();
        let about = format!("{name}{fields}");
        let question = self.ask(context, "put_words", &about, |it, _, context| {
            let code = code(it, &context.scope)?;
            Ok(format!("{code}, {}", awk_string(name)))
        })?;
        let word = self.names.take(&about);
        let before = vec![vec![format!("evaluate {question} && {word}=$value")]];
        Ok((before, word))
    }

    /// A text for people as an argument: a literal after a colon, or the name of its question.
    pub fn text_word(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
    ) -> Result<String, ExpandError> {
        if let Some(text) = self.known_text(context, written) {
            return Ok(single(&format!(":{text}")));
        }
        let question = self.ask(
            context,
            "put_text",
            &describe(&written.node),
            |it, function, context| it.message(function, &context.scope, written),
        )?;
        Ok(question)
    }

    /// A text for people that is known now.
    pub fn known_text(&self, context: &CodegenContext, written: &Spanned<Expression>) -> Option<String> {
        if let Expression::Text(_) = written.node {
            return self.compute(&context.scope.known, |evaluator, frame| {
                evaluator.message(frame, written)
            });
        }
        self.constant(&context.scope, written)
            .map(|value| value.to_string())
    }

    /// A text for people as a word: `"$text"` after it was found out.
    pub fn said_word(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
    ) -> Result<Word, ExpandError> {
        if let Some(text) = self.known_text(context, written) {
            return Ok(Word::known(&text));
        }
        Ok(Word::text_of(&self.text_word(context, written)?))
    }

    /// The name of a file as a word. Unlike a message, it must be known, and follows the rules for paths.
    pub fn path_word(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
    ) -> Result<Word, ExpandError> {
        if let Some(text) = self.known_text(context, written) {
            return Ok(Word::known(&text));
        }
        let question = self.ask(
            context,
            "put_text",
            &describe(&written.node),
            |it, function, context| {
                let code = it.expression(function, &context.scope, written)?;
                Ok(format!("file_name({code})"))
            },
        )?;
        Ok(Word::text_of(&question))
    }

    /// A number, of a count or of seconds, as a word.
    pub fn number_word(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
        kind: &Type,
    ) -> Result<Word, ExpandError> {
        let value = self.compute(&context.scope.known, |evaluator, frame| {
            evaluator.evaluate_as(frame, written, kind)
        });
        if let Some(Value::Int(number)) = &value
            && *number < 0
        {
            let refusal = vec![format!("halt failed '{}'", messages::not_a_count(&number))];
            return Ok(Word::found(vec![refusal], "0".to_owned()));
        }
        let known = value.and_then(|value| match &value {
            Value::Int(number) => Some(number.to_string()),
            other => {
                crate::expand::guards::expression::whole_seconds(other).map(|seconds| seconds.to_string())
            }
        });
        if let Some(number) = known {
            return Ok(Word::plain(number));
        }
        let what = describe(&written.node);
        let question = self.ask(context, "put_number", &what, |it, function, context| {
            let code = it.argument(function, &context.scope, written, kind)?;
            Ok(format!("unknown_value({code}, {})", awk_string(&what)))
        })?;
        Ok(self.answer(&question))
    }
}

/// A value's words are quoted by the one quoting function.
pub(crate) fn quoted(text: &str) -> String {
    quote(text).into_owned()
}
