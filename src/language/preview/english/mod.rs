//! Expressions in English, for readers who do not know the language.

mod probes;
mod rows;

use std::cell::RefCell;

use super::secrets::{MASK, mask_arguments};
use crate::check::ParameterDefinition;
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{describe, describe_nodes, describe_quantifier};
use crate::plan::resolve::{Resolver, Scope};
use crate::syntax::{
    Arguments, ArithmeticOperator, Block, CompareOperator, Expression, GuardCall, NodeExpression, Quantifier,
    Statement, Template, TemplatePart, Variable, find_all, first_sentence,
};
use crate::value::{Type, Value, write_duration};

type Written = Spanned<Expression>;

/// Words one phrase, and collects the descriptions of the facts that it names.
pub struct English<'a> {
    resolver: &'a Resolver<'a>,
    scope: &'a Scope,
    glossary: RefCell<Vec<String>>,
}

impl<'a> English<'a> {
    pub fn new(resolver: &'a Resolver<'a>, scope: &'a Scope) -> English<'a> {
        English {
            resolver,
            scope,
            glossary: RefCell::default(),
        }
    }

    /// What a variable holds.
    pub fn value(&self, written: &Written) -> String {
        let written = without_parentheses(written);
        if matches!(&written.node, Expression::Variable(it) if it.name.node == "node" && it.fields.is_empty())
        {
            return "this node".to_owned();
        }
        let words = match (is_condition(&written.node), self.fact_description(written)) {
            (true, _) => format!("true if {}", self.clause(written, false)),
            (false, Some(about)) => about,
            (false, None) => self.noun(written, false),
        };
        self.explained(words)
    }

    /// What the `##` comment above a `let`, `if` or `on` calls its value. Other comments, such as "Drain it first", do
    /// not fit into the sentence.
    pub fn documented(&self, keyword: &str, at: Span) -> Option<String> {
        let about = as_clause(&self.resolver.plan.program.doc_of_statement(keyword, at)?);
        let names_nodes = about.starts_with("the hosts ") || about.starts_with("the nodes ");
        match (keyword, about.split_once(' ')?) {
            ("on", _) if names_nodes => Some(about),
            ("if", ("whether", clause)) => Some(clause.to_owned()),
            ("let", ("whether", clause)) => Some(format!("true if {clause}")),
            ("let", ("the" | "a" | "an", _)) => Some(about),
            _ => None,
        }
    }

    /// A condition as a sentence.
    pub fn condition(&self, written: &Written) -> String {
        self.explained(self.clause(written, false))
    }

    /// The title of the branch that is taken if a condition has this result.
    pub fn branch(&self, written: &Written, is_met: bool) -> String {
        match (&without_parentheses(written).node, is_met) {
            (Expression::Not(inner), _) => self.branch(inner, !is_met),
            (_, true) => format!("if {}", self.condition(written)),
            (_, false) => format!("unless {}", self.condition(written)),
        }
    }

    pub fn nodes(&self, nodes: &NodeExpression) -> String {
        self.explained(self.node_set(nodes))
    }

    /// The description of a fact without arguments, or else its name.
    pub fn name(&self, name: &Spanned<String>) -> String {
        let written = Spanned::new(Expression::Name(name.node.clone()), name.span);
        self.fact_description(&written)
            .unwrap_or_else(|| name.node.clone())
    }

    /// A message with the values that are known, and the names of the others.
    pub fn message(&self, written: &Written) -> String {
        match (self.resolver.value(self.scope, written), &written.node) {
            (Some(value), _) => show(&value),
            (None, Expression::Text(template)) => self.fill(template),
            (None, _) => self.explained(self.noun(written, false)),
        }
    }

    /// What holds when a guard does; `None` if the guard has no description.
    pub fn guard(&self, call: &GuardCall) -> Option<String> {
        let program = &self.resolver.plan.program;
        let guard = program.guard(&self.scope.frame.module, &call.name.node)?;
        let about = self.describe_call(guard.doc.as_deref()?, &guard.parameters, &call.arguments);
        let options = call.arguments.named.iter().filter_map(|(name, value)| {
            explain_option(
                guard.doc.as_deref()?,
                &format!("`{}={}`", name.node, self.argument(value)),
            )
        });
        let options: String = options.map(|words| format!(" ({words})")).collect();
        Some(self.explained(about + &options))
    }

    /// The name of a guard and its arguments.
    pub fn call(&self, call: &GuardCall) -> String {
        let guard = self
            .resolver
            .plan
            .program
            .guard(&self.scope.frame.module, &call.name.node);
        let parameters = guard.map_or(&[][..], |guard| &guard.parameters);
        let arguments = mask_arguments(parameters, &call.arguments);
        // A description refers to the parameters by name; an empty text means that none was chosen.
        let positional = arguments
            .positional
            .iter()
            .map(|it| self.argument(it))
            .enumerate();
        let positional = positional
            .filter(|(_, it)| it != "\"\"")
            .map(|(at, it)| match parameters.get(at) {
                Some(parameter) => format!("{}={it}", parameter.name),
                None => it,
            });
        let named = arguments.named.iter();
        let named = named.map(|(name, it)| format!("{}={}", name.node, self.argument(it)));
        let words = std::iter::once(call.name.node.clone())
            .chain(positional)
            .chain(named);
        self.explained(words.collect::<Vec<_>>().join(" "))
    }

    fn argument(&self, written: &Written) -> String {
        match (self.resolver.value(self.scope, written), &written.node) {
            (_, Expression::Word(word)) => word.clone(),
            (Some(value), _) if value.to_string().is_empty() => "\"\"".to_owned(),
            (Some(value), _) => show(&value),
            (None, Expression::Group(inner)) => format!("({})", self.noun(inner, false)),
            (None, _) => self.noun(written, false),
        }
    }

    fn explained(&self, words: String) -> String {
        match self.glossary.take().join("; ") {
            glossary if glossary.is_empty() => words,
            glossary => format!("{words} ({glossary})"),
        }
    }

    fn fill(&self, template: &Template) -> String {
        let parts = template.parts.iter().map(|part| match &part.node {
            TemplatePart::Text(text) => text.replace('\n', " "),
            TemplatePart::Variable(variable) => {
                let written = Spanned::new(Expression::Variable(variable.clone()), part.span);
                let value = self.resolver.value(self.scope, &written);
                value.map_or_else(|| describe(&written.node), |value| show(&value))
            }
        });
        parts.collect()
    }

    fn describe_call(&self, doc: &str, parameters: &[ParameterDefinition], arguments: &Arguments) -> String {
        let parameters = parameters.iter().map(|it| DescribedParameter {
            name: &it.name,
            default: it.default.as_ref(),
            is_secret: it.kind == Type::Secret,
        });
        fill_description(doc, parameters, arguments, |it| self.argument(it))
    }

    fn fact_description(&self, written: &Written) -> Option<String> {
        let (name, positional) = match &written.node {
            Expression::Name(name) => (name, Vec::new()),
            Expression::Call { name, arguments } => (&name.node, arguments.clone()),
            _ => return None,
        };
        let program = &self.resolver.plan.program;
        let fact = program.fact(&self.scope.frame.module, name)?;
        let doc = if !positional.is_empty() && program.asks_changed(&self.scope.frame.module, written) {
            "Whether a file at or below `path` has changed earlier in this node's block."
        } else {
            fact.doc.as_deref()?
        };
        let arguments = Arguments {
            positional,
            named: Vec::new(),
        };
        Some(self.describe_call(doc, &fact.parameters, &arguments))
    }

    /// The value of an expression that does not depend on a row.
    fn known(&self, written: &Written, is_among_rows: bool) -> Option<Value> {
        let side = |it: &Written| self.known(it, is_among_rows);
        if let Expression::Or(left, _) = &written.node
            && side(left) == Some(Value::Bool(true))
        {
            return Some(Value::Bool(true));
        }
        let has_name = || {
            find_all::<Expression>(written)
                .iter()
                .any(|it| matches!(it, Expression::Name(_)))
        };
        match is_among_rows && has_name() {
            true => None,
            false => self
                .resolver
                .value(self.scope, written)
                .map(|value| match &value {
                    Value::Truth(truth) => truth.known().map_or(value, Value::Bool),
                    _ => value,
                }),
        }
    }

    fn noun(&self, written: &Written, is_among_rows: bool) -> String {
        match self.known(written, is_among_rows) {
            Some(Value::Text(text)) => return format!("\"{text}\""),
            Some(Value::Nodes(nodes)) if nodes.is_empty() => return "no node".to_owned(),
            Some(Value::List(items)) if items.is_empty() => return "an empty list".to_owned(),
            Some(Value::List(items)) => {
                return format!("[{}]", items.iter().map(show).collect::<Vec<_>>().join(", "));
            }
            Some(Value::Table(_) | Value::Row(_) | Value::Regex(_)) | None => {}
            Some(value) => return show(&value),
        }
        let noun = |inner: &Written| self.noun(inner, is_among_rows);
        let list = |items: &[Written]| items.iter().map(noun).collect::<Vec<_>>().join(", ");
        match &written.node {
            Expression::Name(name) if is_among_rows => name.clone(),
            Expression::Name(name) => self.fact(name, String::new(), written),
            Expression::Call { name, arguments } => {
                // Arguments that never vary say nothing about this step.
                let is_setting = |it: &&Written| {
                    matches!(
                        self.known(it, is_among_rows),
                        Some(Value::Bool(_) | Value::List(_))
                    )
                };
                let fact = self
                    .resolver
                    .plan
                    .program
                    .fact(&self.scope.frame.module, &name.node);
                let given = Arguments {
                    positional: arguments.clone(),
                    named: Vec::new(),
                };
                let given = mask_arguments(fact.map_or(&[][..], |it| &it.parameters), &given).positional;
                let shown: Vec<Written> = given.iter().filter(|it| !is_setting(it)).cloned().collect();
                let of = (!shown.is_empty()).then(|| format!(" for {}", list(&shown)));
                self.fact(&name.node, of.unwrap_or_default(), written)
            }
            Expression::Variable(Variable { name, fields }) if name.node == "it" => fields
                .last()
                .map_or("it".to_owned(), |it| format!("its {}", it.node)),
            Expression::Text(template) => format!("\"{}\"", self.fill(template).replace("$it", "<entry>")),
            Expression::Group(inner) => noun(inner),
            Expression::List(items) => format!("[{}]", list(items)),
            Expression::Row(cells) => {
                let cells = cells
                    .iter()
                    .map(|(name, it)| format!("{} {}", name.node, noun(it)));
                cells.collect::<Vec<_>>().join(", ")
            }
            Expression::Negative(number) => format!("minus {}", noun(number)),
            Expression::Arithmetic {
                left,
                operator,
                right,
            } => {
                let side = |it: &Written| match &it.node {
                    Expression::Group(_) => format!("({})", noun(it)),
                    _ => noun(it),
                };
                format!("{} {} {}", side(left), operator_words(operator.node), side(right))
            }
            Expression::Pipeline { source, filters } => self.rows(source, filters, is_among_rows).all(),
            Expression::On(on) => {
                let one = if on.any { "one of " } else { "" };
                format!(
                    "{} on {one}{}",
                    self.result(&on.body),
                    self.node_set(&on.nodes.node)
                )
            }
            Expression::Locally(body) => format!("{} on this machine", self.result(body)),
            Expression::Command(call) => format!("the output of {}", self.command(&call.command)),
            other if is_condition(other) => format!("whether {}", self.clause(written, is_among_rows)),
            other => describe(other),
        }
    }

    fn fact(&self, name: &str, arguments: String, written: &Written) -> String {
        let entry = self
            .fact_description(written)
            .map(|about| format!("`{name}`: {about}"));
        let mut glossary = self.glossary.borrow_mut();
        let entry = entry.filter(|entry| !glossary.contains(entry));
        glossary.extend(entry);
        format!("`{name}`{arguments}")
    }

    fn result(&self, body: &Block) -> String {
        match &body[..] {
            [only] => match &only.node {
                Statement::Value(value) => self.noun(value, false),
                Statement::Command(call) => format!("the output of {}", self.command(&call.command)),
                _ => "the result of a step".to_owned(),
            },
            _ => "the result of several steps".to_owned(),
        }
    }

    /// A command in backticks, or its title if it has one.
    fn command(&self, written: &Written) -> String {
        let text = match &written.node {
            Expression::Text(template) => self.resolver.with_names(self.scope, template).as_str().to_owned(),
            _ => self.resolver.word(self.scope, written).0,
        };
        if let Some(title) = super::items::title_of(&text) {
            return format!("the script \"{title}\"");
        }
        format!("`{}`", text.replace("$it", "<entry>").replace('\n', " "))
    }

    fn clause(&self, written: &Written, is_among_rows: bool) -> String {
        let noun = |inner: &Written| self.noun(inner, is_among_rows);
        let side = |inner: &Written| match &without_parentheses(inner).node {
            Expression::And(..) | Expression::Or(..) if matches!(inner.node, Expression::Group(_)) => {
                format!("({})", self.clause(inner, is_among_rows))
            }
            _ => self.clause(inner, is_among_rows),
        };
        let is = |inner: &Written, truth: bool| self.known(inner, is_among_rows) == Some(Value::Bool(truth));
        match &written.node {
            Expression::Group(inner) => self.clause(inner, is_among_rows),
            Expression::Or(idle, other) | Expression::Or(other, idle) if is(idle, false) => side(other),
            Expression::And(idle, other) | Expression::And(other, idle) if is(idle, true) => side(other),
            Expression::And(left, right) => format!("{} and {}", side(left), side(right)),
            Expression::Or(left, right) => format!("{} or {}", side(left), side(right)),
            Expression::Not(inner) => match &without_parentheses(inner).node {
                Expression::Compare {
                    left,
                    operator,
                    right,
                } => {
                    format!(
                        "{} {} {}",
                        noun(left),
                        comparison(operator.node, false),
                        noun(right)
                    )
                }
                _ => format!("it is not the case that {}", side(inner)),
            },
            Expression::Compare {
                left,
                operator,
                right,
            } => self
                .existence(left, operator.node, right, is_among_rows)
                .unwrap_or_else(|| {
                    format!(
                        "{} {} {}",
                        noun(left),
                        comparison(operator.node, true),
                        noun(right)
                    )
                }),
            Expression::Quantified {
                quantifier,
                table,
                condition,
                ..
            } => {
                let (table, test) = (noun(table), self.clause(condition, true));
                match &quantifier.node {
                    Quantifier::All => format!("{test} in every entry of {table}"),
                    Quantifier::None => format!("{table} has no entry where {test}"),
                    Quantifier::Some => format!("{table} has an entry where {test}"),
                    other => format!("{table} has {} entries where {test}", describe_quantifier(other)),
                }
            }
            Expression::Holds(call) => {
                let own = English::new(self.resolver, self.scope);
                match own.guard(call) {
                    Some(about) => format!("{about} [{}]", own.call(call)),
                    None => format!("the guard `{}` holds", own.call(call)),
                }
            }
            Expression::Succeeds(arguments) => {
                let command = arguments.positional.first().map(|it| self.command(it));
                format!("{} succeeds", command.unwrap_or_default())
            }
            _ => {
                let about = self.fact_description(written).filter(|_| !is_among_rows);
                match about.as_ref().and_then(|about| about.strip_prefix("whether ")) {
                    Some(about) => about.to_owned(),
                    None => format!("{} is true", noun(written)),
                }
            }
        }
    }

    fn node_set(&self, nodes: &NodeExpression) -> String {
        match nodes {
            NodeExpression::Name(name) => self.noun(
                &Spanned::new(Expression::Name(name.clone()), Span::default()),
                false,
            ),
            NodeExpression::Expression(written) => self.noun(written, false),
            NodeExpression::Combined {
                left,
                operator,
                right,
            } => format!(
                "{} {} {}",
                self.node_set(&left.node),
                operator_words(*operator),
                self.node_set(&right.node)
            ),
            NodeExpression::Where { nodes, condition } => {
                format!(
                    "{} where {}",
                    self.node_set(&nodes.node),
                    self.clause(condition, true)
                )
            }
            NodeExpression::Folded(_) | NodeExpression::Quoted(_) | NodeExpression::Value(_) => {
                describe_nodes(nodes)
            }
        }
    }
}

/// A parameter that a description may name.
pub struct DescribedParameter<'a> {
    pub name: &'a str,
    pub default: Option<&'a Written>,
    pub is_secret: bool,
}

/// The first sentence of a description, with the arguments in place of the parameters' names.
pub fn fill_description<'a>(
    doc: &str,
    parameters: impl Iterator<Item = DescribedParameter<'a>>,
    arguments: &Arguments,
    write: impl Fn(&Written) -> String,
) -> String {
    let mut about = as_clause(doc);
    for (place, parameter) in parameters.enumerate() {
        let name = format!("`{}`", parameter.name);
        let given = arguments.of_parameter(parameter.name, place);
        if let Some(value) = given.or(parameter.default).filter(|_| about.contains(&name)) {
            about = match write(value).as_str() {
                _ if parameter.is_secret => about.replace(&name, MASK),
                "\"\"" => without_exception(&about, &name)
                    .replace(&format!(" without {name}"), "")
                    .replace(&name, "none"),
                words => about.replace(&name, words),
            };
        }
    }
    about
}

/// Drops a closing ", not counting … `name`", which excepts nothing if the argument is empty.
fn without_exception<'a>(about: &'a str, name: &str) -> &'a str {
    match about.rsplit_once(", not counting ") {
        Some((rule, exception)) if exception.ends_with(name) => rule,
        _ => about,
    }
}

/// The part of a description, after its first sentence, that mentions an option.
fn explain_option(doc: &str, option: &str) -> Option<String> {
    let doc = doc.replace('\n', " ");
    let mut parts = doc.split(". ").skip(1).flat_map(|sentence| sentence.split("; "));
    parts.find(|part| part.contains(option)).map(as_clause)
}

fn show(value: &Value) -> String {
    match value {
        Value::Duration(length) => write_duration(*length),
        other => other.to_string(),
    }
}

fn without_parentheses(written: &Written) -> &Written {
    match &written.node {
        Expression::Group(inner) => without_parentheses(inner),
        _ => written,
    }
}

pub(super) fn is_condition(expression: &Expression) -> bool {
    match expression {
        Expression::Group(inner) => is_condition(&inner.node),
        Expression::Not(_)
        | Expression::And(..)
        | Expression::Or(..)
        | Expression::Compare { .. }
        | Expression::Quantified { .. }
        | Expression::Holds(_)
        | Expression::Succeeds(_) => true,
        _ => false,
    }
}

fn operator_words(operator: ArithmeticOperator) -> &'static str {
    match operator {
        ArithmeticOperator::Add => "plus",
        ArithmeticOperator::Subtract => "minus",
        ArithmeticOperator::Multiply => "times",
        ArithmeticOperator::Divide => "divided by",
        ArithmeticOperator::Intersect => "that are also in",
    }
}

fn comparison(operator: CompareOperator, is_met: bool) -> &'static str {
    let (met, missed) = match operator {
        CompareOperator::Is => ("is", "is not"),
        CompareOperator::IsNot => ("is not", "is"),
        CompareOperator::AtLeast => ("is at least", "is less than"),
        CompareOperator::AtMost => ("is at most", "is more than"),
        CompareOperator::MoreThan => ("is more than", "is at most"),
        CompareOperator::LessThan => ("is less than", "is at least"),
        CompareOperator::In => ("is in", "is not in"),
        CompareOperator::NotIn => ("is not in", "is in"),
        CompareOperator::Matches => ("matches", "does not match"),
    };
    if is_met { met } else { missed }
}

/// The whole first sentence of a description, as a part of another sentence.
pub(super) fn as_clause(doc: &str) -> String {
    let sentence = first_sentence(doc);
    let mut letters = sentence.trim_end_matches('.').chars();
    let Some(first) = letters.next() else {
        return String::new();
    };
    // Names such as OSD and PostgreSQL keep their capital.
    match letters
        .clone()
        .take_while(|it| *it != ' ')
        .any(char::is_uppercase)
    {
        true => std::iter::once(first).chain(letters).collect(),
        false => first.to_lowercase().chain(letters).collect(),
    }
}
