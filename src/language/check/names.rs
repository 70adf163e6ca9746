use std::sync::Arc;

use super::checker::{Checker, RowNames};
use super::collect::Found;
use super::empty_values::innermost_loop;
use super::error::{CommandError, NameError};
use super::scope::{Provenance, Role};
use super::symbol_table::Definition;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::OUTSIDE_LIMIT;
use crate::messages;
use crate::syntax::{Arguments, Expression, Template, TemplatePart, Variable};
use crate::value::{Column, Type};

impl Checker<'_, '_> {
    /// The type of what a `let` or `for` names. A simulation may have to assume such a value.
    pub(super) fn infer_named(&mut self, value: &Spanned<Expression>) -> Type {
        let kind = self.infer(value);
        if !self.is_built_in {
            self.learned.value_types.insert(value.span, kind.clone());
        }
        kind
    }

    /// Whether `name` is a group, or a fact that may give nodes.
    pub(super) fn is_set_name(&mut self, name: &str, at: Span) -> bool {
        let declared = self.declared;
        if let Found::One(index) = declared.facts.find(&self.module, name) {
            let fact = &declared.facts.entries[index].item;
            self.call(Definition::Fact(index), fact.span);
            self.refer(at, declared.facts.entries[index].span);
        }
        self.names_set(name)
    }

    /// The same for a word that is not used as that name.
    pub(super) fn names_set(&self, name: &str) -> bool {
        let declared = self.declared;
        matches!(declared.facts.find(&self.module, name), Found::One(_))
            || self.inventory.group(declared.group(&self.module, name)).is_some()
            || declared.module_needs(&self.module, name)
    }

    /// What a bare name in an expression means: a column, a fact, a group, a node, a service.
    pub(super) fn name(&mut self, name: &str, at: Span) -> Type {
        let declared = self.declared;
        if let Some(kind) = self.row_name(name) {
            if matches!(self.rows.last(), Some(RowNames::Node)) {
                let finding = super::lints::numbers::warn_of_spelling(name, at, self.inventory, &self.scope);
                self.findings.push_value(finding);
            }
            return kind;
        }
        let spanned = Spanned::new(name.to_owned(), at);
        if let Some(index) = self.find_one(&declared.facts, &spanned) {
            let fact = &declared.facts.entries[index].item;
            let what = format!("fact `{name}`");
            self.fill_asked(&what, &fact.parameters, &Arguments::default(), at);
            self.call(Definition::Fact(index), at);
            return fact.kind.clone();
        }
        let group = declared.group(&self.module, name);
        if self.inventory.group(group).is_some() {
            if group == OUTSIDE_LIMIT {
                self.learned.limit_readers.push(self.module.to_string());
            }
            return Type::Nodes;
        }
        if declared.module_needs(&self.module, name) {
            if self.inventory.find(name).is_none() {
                self.miss_group(name, at);
            }
            return Type::Nodes;
        }
        if self.inventory.find(name).is_some() {
            return Type::Node;
        }
        if let Found::One(index) = declared.services.find(&self.module, name) {
            self.refer(at, declared.services.entries[index].span);
            return Type::Service;
        }
        // The item in hand has no column to name it by, so its own name stands for it, as in `sort by it`.
        if name == "it"
            && let Some(item) = self.scope.take(name)
        {
            return item.kind.clone();
        }
        // Last, so that a column `web` does not capture a group `Web`.
        for names in self.rows.iter().rev() {
            if let RowNames::Columns(columns) = names
                && let Some(column) = Column::find(columns, name)
            {
                return column.kind.clone();
            }
        }
        if !matches!(declared.facts.find(&self.module, name), Found::Several(_)) {
            self.report_unknown_name(name, at);
        }
        Type::Any
    }

    /// A column of the row in hand, or a variable of the node in hand.
    pub(super) fn row_name(&self, name: &str) -> Option<Type> {
        let mut is_open = false;
        for names in self.rows.iter().rev() {
            match names {
                RowNames::Columns(columns) => {
                    if let Some(column) = columns.iter().find(|column| column.name == name) {
                        return Some(column.kind.clone());
                    }
                }
                RowNames::Node if name == "name" => return Some(Type::Node),
                RowNames::Node if self.inventory.variable_names().any(|known| known == name) => {
                    return Some(Type::String);
                }
                RowNames::Node => {}
                RowNames::Open => is_open = true,
            }
        }
        let is_known = || {
            // Rows whose columns only the run knows may have one called `now` or `age`.
            let is_fact = match self.declared.facts.find(&self.module, name) {
                Found::One(index) => !self.declared.facts.entries[index].item.reads_clock(),
                Found::Several(_) => true,
                Found::Nothing => false,
            };
            is_fact
                || self
                    .inventory
                    .group(self.declared.group(&self.module, name))
                    .is_some()
        };
        (is_open && !is_known()).then_some(Type::Any)
    }

    pub(super) fn report_unknown_name(&mut self, name: &str, at: Span) {
        let columns: Vec<String> = self
            .rows
            .iter()
            .flat_map(|names| match names {
                RowNames::Columns(columns) => columns.iter().map(|column| column.name.clone()).collect(),
                RowNames::Node => self.inventory.variable_names().map(str::to_owned).collect(),
                RowNames::Open => Vec::new(),
            })
            .collect();
        let known = columns
            .iter()
            .map(String::as_str)
            .chain(self.declared.facts.names())
            .chain(self.inventory.group_names());
        let help = if self.scope.get(name).is_some() {
            Some(format!("write `${name}` for its value"))
        } else if matches!(name, "true" | "false") {
            Some(format!("a boolean is `yes` or `no`; for text, write \"{name}\""))
        } else if let Some(near) = self.findings.nearest(name, known) {
            Some(format!(
                "{} If it is text, quote it: \"{name}\"",
                messages::did_you_mean(&near)
            ))
        } else if self.declared.guards.get(&self.module, name).is_some() {
            Some(format!("`{name}` is a guard: write `holds {name}`"))
        } else {
            Some(format!("if it is text, quote it: \"{name}\""))
        };
        let kinds = if self.rows.is_empty() {
            "fact or group"
        } else {
            "column, fact or group"
        };
        self.findings.push(NameError::UnknownName {
            kinds: kinds.to_owned(),
            name: name.to_owned(),
            at,
            help,
        });
    }

    pub(super) fn fact_call(
        &mut self,
        name: &Spanned<String>,
        arguments: &[Spanned<Expression>],
        at: Span,
    ) -> Type {
        let declared = self.declared;
        let Some(index) = self.find_one(&declared.facts, name) else {
            if matches!(declared.facts.find(&self.module, &name.node), Found::Nothing) {
                let help = if declared.guards.get(&self.module, &name.node).is_some() {
                    Some(format!("`{0}` is a guard: write `holds {0} …`", name.node))
                } else {
                    self.findings.suggest(&name.node, declared.facts.names())
                };
                self.findings.push(NameError::UnknownName {
                    kinds: "fact".to_owned(),
                    name: name.node.clone(),
                    at: name.span,
                    help,
                });
            }
            arguments.iter().for_each(|argument| {
                self.infer(argument);
            });
            return Type::Any;
        };
        let fact = &declared.facts.entries[index].item;
        let given = Arguments {
            positional: arguments.to_vec(),
            named: Vec::new(),
        };
        self.fill_asked(&format!("fact `{}`", name.node), &fact.parameters, &given, at);
        self.call(Definition::Fact(index), name.span);
        fact.kind.clone()
    }

    /// Gives a name to what an expression yields, or to each of its items.
    pub(super) fn bind_value(
        &mut self,
        name: &Spanned<String>,
        (kind, words): (Type, Option<Arc<Vec<String>>>),
        role: Role,
        written: &Spanned<Expression>,
    ) {
        let provenance = Provenance::of(written, |it| self.provenance(it));
        let turn = innermost_loop(self, written);
        self.bind_words(name, kind, role, words);
        if let Some(binding) = self.scope.newest() {
            (binding.provenance, binding.turn) = (provenance, turn);
        }
    }

    /// All that a value is known to be, also as a variable of each node.
    pub(super) fn texts_of(&self, variable: &Variable) -> Vec<String> {
        let binding = self.scope.get(&variable.name.node);
        let is_node = variable.name.node == "node" || binding.is_some_and(|it| it.kind == Type::Node);
        if let ([field], true) = (&variable.fields[..], is_node) {
            let texts = self
                .inventory
                .nodes()
                .filter_map(|node| self.inventory.variable(&node.name, &field.node));
            return texts.map(str::to_owned).collect();
        }
        self.known_words(variable)
            .map_or_else(Vec::new, |words| words.to_vec())
    }

    /// A word of the command that is the name of a loop's variable, which the command uses nowhere.
    pub(super) fn find_loop_words(&mut self, template: &Template, part: &Spanned<TemplatePart>, text: &str) {
        if !self.scope.has_loops() {
            return;
        }
        let mut offset = 0;
        for word in text.split(|letter: char| letter.is_whitespace()) {
            let start = offset;
            offset += word.len() + 1;
            let Some(binding) = self.scope.loop_of(word) else {
                continue;
            };
            let set = binding.span;
            let is_used = template.parts.iter().any(
                |part| matches!(&part.node, TemplatePart::Variable(variable) if variable.name.node == word),
            );
            if is_used {
                continue;
            }
            // One finding: the variable is not called unused on top.
            self.scope.take(word);
            self.findings.push(CommandError::ForgottenDollar {
                name: word.to_owned(),
                at: within(part, text, start, word.len()),
                set,
            });
        }
    }
}

/// The place of `length` bytes of a part; of the whole part where escapes moved them.
fn within(part: &Spanned<TemplatePart>, text: &str, offset: usize, length: usize) -> Span {
    if text.len() as u32 != part.span.end - part.span.start {
        return part.span;
    }
    let start = part.span.start + offset as u32;
    Span::new(start, start + length as u32)
}
