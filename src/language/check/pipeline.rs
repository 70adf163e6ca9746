use super::checker::Checker;
use super::error::{NameError, TypeError};
use super::fit::name_type;
use super::hints::READ_NUMBER;
use super::listed_words::constant_text;
use super::number_origin::{find_order, may_bring_order, origin};
use super::scope::Origin;
use crate::diagnostic::Spanned;
use crate::library::{FilterArguments, ParameterKind, filter_names, find_filter};
use crate::syntax::{Arguments, Expression, FilterCall, FilterForm, TemplatePart, find_all};
use crate::value::{Column, Type, Value};

impl Checker<'_, '_> {
    /// The type that comes out of `filters`.
    pub(super) fn pipeline(&mut self, kind: Type, filters: &[Spanned<FilterCall>]) -> Type {
        filters
            .iter()
            .fold(kind, |kind, filter| self.filter(kind, filter))
    }

    /// Notes a sorted list that goes where the checker cannot follow it, such as out of a block.
    pub(super) fn pass_on_order(&mut self, value: &Spanned<Expression>) {
        if let (Some(Origin::Ordered(sort)), false) = (origin(value, &self.scope), self.is_built_in) {
            self.learned.passed_sorts.insert(sort);
        }
    }

    /// Looks at the filters of a runbook as a whole. The standard modules only need every run to pick the same item.
    pub(super) fn judge_pipeline(&mut self, source: &Spanned<Expression>, filters: &[Spanned<FilterCall>]) {
        if self.is_built_in {
            return;
        }
        let is_path = !find_all::<TemplatePart>(source).iter().any(
            |it| matches!(it, TemplatePart::Text(text) if text.contains(char::is_whitespace) || text.contains("://")),
        );
        if is_path && filters.iter().all(|it| it.node.name.node == "trim") {
            self.place_in_path(&source.node);
        }
        for (index, filter) in filters.iter().enumerate() {
            if !matches!(filter.node.name.node.as_str(), "first" | "last") {
                continue;
            }
            let sort = find_order(source, &filters[..index], &self.scope);
            let is_reversed = index > 0 && filters[index - 1].node.name.node == "reverse";
            let picks_last = (filter.node.name.node == "last") != is_reversed;
            self.learned.picking_sorts.extend(sort.map(|it| (it, picks_last)));
            self.learned.picks_from_any_sort |= sort.is_none() && may_bring_order(source, &self.scope);
        }
    }

    pub(super) fn filter(&mut self, kind: Type, call: &Spanned<FilterCall>) -> Type {
        let name = &call.node.name;
        match &call.node.form {
            FilterForm::Where(condition) => {
                let mark = self.scope.mark();
                if !self.enter_rows(&kind, name.span) {
                    self.wrong_filter(
                        name,
                        &format!("takes a table, a list or nodes, not {}", name_type(&kind)),
                    );
                }
                self.condition(condition);
                self.rows.pop();
                self.scope.close(mark);
                kind
            }
            FilterForm::Each(value) => {
                super::item_fields::note_item_fields(self, &kind, name.span, &**value);
                let mark = self.scope.mark();
                if !self.enter_rows(&kind, name.span) {
                    self.wrong_filter(
                        name,
                        &format!("takes a table, a list or nodes, not {}", name_type(&kind)),
                    );
                }
                let item = self.infer(value);
                self.place_in_path(&value.node);
                self.rows.pop();
                self.scope.close(mark);
                match item {
                    Type::Row(columns) => Type::Table(columns),
                    other => Type::List(Box::new(other)),
                }
            }
            FilterForm::SortBy(keys) => {
                for (column, _) in keys {
                    self.column(&kind, column);
                }
                let arguments = FilterArguments::default();
                let known = matches!(kind, Type::Table(_) if !keys.is_empty());
                if known {
                    kind
                } else {
                    self.ask_filter(&kind, call, &arguments)
                }
            }
            FilterForm::Plain(arguments) => self.plain_filter(kind, call, arguments),
        }
    }

    /// Reports a column that a table does not have.
    pub(super) fn column(&mut self, kind: &Type, column: &Spanned<String>) -> bool {
        let (Type::Table(columns) | Type::Row(columns)) = kind else {
            return true;
        };
        if Column::find(columns, &column.node).is_some() {
            return true;
        }
        let names = columns.iter().map(|known| known.name.as_str());
        let help = self
            .findings
            .suggest(&column.node, names)
            .unwrap_or_else(|| Self::known_columns(columns));
        self.findings.push(NameError::UnknownColumn {
            name: column.node.clone(),
            at: column.span,
            help: Some(help),
        });
        false
    }

    pub(super) fn wrong_filter(&mut self, name: &Spanned<String>, why: &str) {
        self.findings.push(TypeError::WrongFilter {
            filter: name.node.clone(),
            why: why.to_owned(),
            at: name.span,
            help: None,
        });
    }

    pub(super) fn plain_filter(
        &mut self,
        kind: Type,
        call: &Spanned<FilterCall>,
        written: &Arguments,
    ) -> Type {
        let name = &call.node.name;
        let Some(filter) = find_filter(&name.node) else {
            let help = self
                .findings
                .suggest(&name.node, filter_names())
                .or_else(|| {
                    let converts =
                        ["int", "integer", "number", "num", "to-int", "to_int"].contains(&&*name.node);
                    self.declared
                        .hints
                        .write_instead(name.span, |_| READ_NUMBER.to_owned())
                        .filter(|_| converts)
                })
                .unwrap_or_else(|| "a shell pipe belongs inside the command's quotes".to_owned());
            self.findings.push(NameError::UnknownFilter {
                name: name.node.clone(),
                at: name.span,
                help: Some(help),
            });
            return Type::Any;
        };
        let mut arguments = FilterArguments {
            or_none: call.node.or_none,
            ..FilterArguments::default()
        };
        let mut is_fine = true;
        let mut places = filter.parameters.iter().filter(|parameter| parameter.positional);
        for word in &written.positional {
            let Some(parameter) = places.next() else {
                self.findings.push(TypeError::TooManyArguments {
                    what: format!("filter `{}`", name.node),
                    takes: "fewer arguments".to_owned(),
                    at: word.span,
                    help: Some(
                        "delete the argument, or put quotes around text that contains spaces".to_owned(),
                    ),
                });
                return Type::Any;
            };
            if parameter.kind == ParameterKind::Column
                && let Some(column) = bare_text(&word.node)
            {
                is_fine &= self.column(&kind, &Spanned::new(column.clone(), word.span));
                arguments.positional.push(Value::text(column));
                continue;
            }
            let value = self.filter_argument(word, &parameter.kind, parameter.name);
            arguments.positional.push(value);
            if let ("match", Expression::Text(template)) = (name.node.as_str(), &word.node) {
                super::empty_values::note_template_values(self, template);
            }
        }
        if let Some(missing) = places.find(|parameter| parameter.required) {
            self.wrong_filter(name, &format!("needs the argument `{}`", missing.name));
            return Type::Any;
        }
        for (key, word) in &written.named {
            let known = || filter.parameters.iter().filter(|parameter| !parameter.positional);
            let Some(parameter) = known().find(|parameter| parameter.name == key.node) else {
                let known = known().map(|parameter| parameter.name).collect();
                self.report_unknown_parameter(&format!("filter `{}`", name.node), key, known);
                continue;
            };
            let value = self.filter_argument(word, &parameter.kind, parameter.name);
            arguments.named.push((key.node.clone(), value));
        }
        if !is_fine {
            return Type::Any;
        }
        self.ask_filter(&kind, call, &arguments)
    }

    pub(super) fn filter_argument(
        &mut self,
        word: &Spanned<Expression>,
        kind: &ParameterKind,
        name: &str,
    ) -> Value {
        if let Some(text) = bare_text(&word.node) {
            return match (&word.node, kind) {
                (Expression::Regex(_), _) => Value::Regex(text.into()),
                _ => Value::text(text),
            };
        }
        match kind {
            ParameterKind::Value(kind) => {
                self.expect(word, kind, &format!("`{name}`"));
            }
            _ => {
                self.infer(word);
            }
        }
        Value::unknown("not known before the run")
    }

    /// Asks the filter itself what it gives for what flows in.
    pub(super) fn ask_filter(
        &mut self,
        kind: &Type,
        call: &Spanned<FilterCall>,
        arguments: &FilterArguments,
    ) -> Type {
        let name = &call.node.name;
        let Some(filter) = find_filter(&name.node) else {
            return Type::Any;
        };
        let flows_in = match kind {
            Type::Path | Type::Service | Type::Choice(_) => &Type::String,
            other => other,
        };
        match (filter.gives)(flows_in, arguments) {
            Ok(kind) => kind,
            Err(why) => {
                let why = why.replace(
                    &format!("not {flows_in}"),
                    &format!("not {}", name_type(flows_in)),
                );
                let is_text = matches!(flows_in, Type::List(item) if **item == Type::String);
                let read = |sum: &str| format!(r#"join " " | match "{{n: int}}" | get n | {sum}"#);
                self.findings.push(TypeError::WrongFilter {
                    filter: name.node.clone(),
                    why,
                    at: name.span,
                    help: self
                        .declared
                        .hints
                        .write_instead(name.span, read)
                        .filter(|_| is_text && name.node == "sum"),
                });
                Type::Any
            }
        }
    }
}

/// A word, name, text or regular expression among a filter's arguments, where it has no values.
fn bare_text(expression: &Expression) -> Option<String> {
    match expression {
        Expression::Name(name) => Some(name.clone()),
        Expression::Regex(text) => Some(text.clone()),
        other => constant_text(other),
    }
}
