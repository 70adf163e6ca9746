use std::sync::Arc;

use super::checker::{Body, Checker, RowNames};
use super::collect::Found;
use super::empty_values::{innermost_loop, known_texts};
use super::error::misleading::Misreading;
use super::error::{CommandError, NameError};
use super::given::{given_parts, parts_given_to};
use super::listed_words::constant_text;
use super::misleading::uses_row;
use super::number_origin::Origin;
use super::numbers::origin;
use super::scope::{Provenance, Role};
use super::several_words::misread_words;
use super::symbol_table::Definition;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::OUTSIDE_LIMIT;
use crate::messages;
use crate::shell::has_escape;
use crate::syntax::{Arguments, CommandCall, Expression, Template, TemplatePart, Variable, find_all};
use crate::value::{Column, Echo, Placement, Type, names_several};

impl Checker<'_, '_> {
    /// The type of what a `let` or `for` names. A simulation may have to assume such a value.
    pub(super) fn infer_named(&mut self, value: &Spanned<Expression>, is_denied: bool) -> Type {
        let kind = self.infer_denied(value, is_denied);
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
                let finding = super::numbers::warn_of_spelling(name, at, self.inventory, &self.scope);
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
        for (_, argument) in arguments
            .iter()
            .enumerate()
            .filter(|(it, _)| fact.takes_command(*it))
        {
            super::passed_command::keep_unquoted(self, argument);
        }
        self.call(Definition::Fact(index), name.span);
        fact.kind.clone()
    }

    /// Warns of a condition on rows of JSON whose only names are also those of facts or groups, or that names no column.
    pub(super) fn judge_row_names(&mut self, condition: &Spanned<Expression>) {
        if let Expression::Compare { left, right, .. } = &condition.node
            && let Expression::Variable(variable) = &left.node
            && !matches!(right.node.plain_literal(), Some(crate::syntax::Literal::Bool(_)))
            // On a written list, this is the usual way to make an item optional.
            && match self.rows.last() {
                Some(RowNames::Columns(columns)) => Column::place(columns, &variable.name.node).is_some(),
                rows => matches!(rows, Some(RowNames::Open)),
            }
            && !uses_row(condition, &|_| true)
        {
            self.warn_misleading(Misreading::ValueAsColumn, left.span);
        }
        super::misleading_filters::judge_bare_words(self, condition);
        let has_name = find_all::<Expression>(condition)
            .iter()
            .any(|it| matches!(it, Expression::Name(_)));
        if matches!(self.rows.last(), Some(RowNames::Open))
            && has_name
            && !uses_row(condition, &|name| {
                self.is_column(name) && self.inventory.find(name).is_none()
            })
        {
            self.warn_misleading(Misreading::FactAsColumn, condition.span);
        }
    }

    /// Warns of a key in `each` that names nodes in a row of JSON which lacks it.
    pub(super) fn judge_key_names(&mut self, value: &Spanned<Expression>) {
        if !matches!(self.rows.last(), Some(RowNames::Open)) {
            return;
        }
        match &value.node {
            Expression::Group(inner) => self.judge_key_names(inner),
            Expression::List(items) => items.iter().for_each(|it| self.judge_key_names(it)),
            Expression::Row(cells) => cells.iter().for_each(|(_, it)| self.judge_key_names(it)),
            Expression::Name(name)
                if self.inventory.group(name).is_some() || self.inventory.find(name).is_some() =>
            {
                self.warn_misleading(Misreading::FactAsColumn, value.span);
            }
            _ => {}
        }
    }

    /// Whether a pattern or several names in a value would be meant for the shell. `misread_value` judges what it can see.
    pub(super) fn may_name_several(
        &self,
        variable: &Variable,
        kind: &Type,
        provenance: Provenance,
        may_be_missing: bool,
    ) -> bool {
        let Some(binding) = self.scope.get(&variable.name.node) else {
            return false;
        };
        let is_unseen = provenance == Provenance::Written && self.known_words(variable).is_none();
        if may_be_missing && !binding.is_listed {
            return provenance == Provenance::Measured || is_unseen;
        }
        // Elsewhere, a wrong name makes the command fail, so only the author's own pattern is refused.
        let is_authors = binding.role == Role::Parameter
            || self.scope.origins.get(&binding.span) == Some(&Origin::Pattern);
        is_authors && provenance == Provenance::Measured && !matches!(kind, Type::List(_))
    }

    /// Whether a value is a list, also if its type does not say so.
    pub(super) fn is_list(&self, variable: &Variable, kind: &Type) -> bool {
        let origin = self
            .scope
            .get(&variable.name.node)
            .and_then(|it| self.scope.origins.get(&it.span));
        matches!(kind, Type::List(_))
            || (*kind == Type::Any && variable.fields.is_empty() && origin == Some(&Origin::Column))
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
        let given = given_parts(&written.node, &self.scope);
        let has_escape = provenance == Provenance::Written
            && (find_all::<TemplatePart>(written)
                .iter()
                .any(|it| matches!(it, TemplatePart::Text(text) if has_escape(text)))
                || find_all::<Variable>(written)
                    .iter()
                    .any(|it| self.has_written_escape(it)));
        let (known_texts, turn) = (known_texts(self, &written.node), innermost_loop(self, written));
        let is_listed = self.is_listed(written);
        if role == Role::Loop && origin(written, &self.scope) == Some(Origin::Pattern) {
            self.scope.origins.insert(name.span, Origin::Pattern);
        }
        let template = match &written.node {
            Expression::Text(template) => Some(Arc::new(template.clone())),
            Expression::Variable(other) => self
                .scope
                .get(&other.name.node)
                .and_then(|it| it.template.clone()),
            _ => None,
        };
        let edges = super::text_edges::find_edges(self, &written.node);
        super::traced_values::note_source(self, name.span, written);
        self.bind_words(name, kind, role, words);
        if let Some(binding) = self.scope.newest() {
            (binding.is_listed, binding.known_texts, binding.turn) = (is_listed, known_texts, turn);
            (binding.template, binding.edges) = (template, edges);
            (binding.provenance, binding.given, binding.has_escape) = (provenance, given, has_escape);
        }
    }

    /// Whether a value has the names that `ls` or `find` prints, each by itself.
    fn is_listed(&self, written: &Spanned<Expression>) -> bool {
        let lists = |text: &str| {
            let has = |names: &[&str]| text.split_whitespace().any(|it| names.contains(&it));
            has(&["ls", "find"]) && !has(&["xargs", "tr", "paste", "echo", "-printf"])
        };
        let commands = find_all::<CommandCall>(written);
        let mut parts = commands
            .iter()
            .flat_map(|it| find_all::<TemplatePart>(&it.command));
        let mut bindings = find_all::<Variable>(written)
            .into_iter()
            .filter_map(|it| self.scope.get(&it.name.node));
        (parts.any(|it| matches!(it, TemplatePart::Text(text) if lists(text)))
            || bindings.any(|it| it.is_listed))
            && !matches!(
                origin(written, &self.scope),
                Some(Origin::Pattern | Origin::Joined)
            )
    }

    fn has_written_escape(&self, variable: &Variable) -> bool {
        self.scope
            .get(&variable.name.node)
            .is_some_and(|it| it.has_escape)
    }

    /// Notes a place where a given value may be wrong: by a leading `~/`, by being empty, or by a `*`.
    pub(super) fn note_given(
        &mut self,
        variable: &Variable,
        at: Span,
        needs_text: bool,
        expects_pattern: bool,
    ) {
        for given in parts_given_to(variable, &self.scope) {
            if given.is_first {
                let needs_text = needs_text && given.is_whole && !given.may_be_empty;
                self.learned
                    .path_parameters
                    .push((given.name.clone(), at, needs_text));
            }
            if !expects_pattern {
                continue;
            }
            if self.lists_pattern_by_default(&given.name) {
                self.warn_misleading(Misreading::QuotedWildcard, at);
            }
            self.learned.file_parameters.push((given.name, at));
        }
    }

    fn lists_pattern_by_default(&self, parameter: &str) -> bool {
        let declared = self.declared.parameters.iter().find(|it| it.name == parameter);
        let Some(Expression::List(items)) = declared.and_then(|it| Some(&it.default.as_ref()?.node)) else {
            return false;
        };
        let mut texts = items.iter().filter_map(|it| constant_text(&it.node));
        texts.any(|it| names_several(&it))
    }

    /// Warns of a text that is meant as several arguments, or as none. A given one is judged when it is known.
    pub(super) fn judge_words(
        &mut self,
        variable: &Variable,
        texts: &[String],
        placement: &Placement,
        at: Span,
    ) {
        let name = variable.full_name();
        let binding = self.scope.get(&variable.name.node);
        // An item of a list was written as one.
        if binding.is_some_and(|it| it.role == Role::Loop) {
            return;
        }
        if self.place.body == Body::Script && binding.is_some_and(|it| it.role == Role::Parameter) {
            self.learned
                .word_parameters
                .push((name.clone(), at, placement.clone()));
        }
        let is_tested = self.scope.filled.contains(&name);
        let mut texts = texts.iter().filter(|it| !(is_tested && it.is_empty()));
        if let Some(misreading) = texts.find_map(|it| misread_words(&name, it, placement)) {
            self.warn_misleading(misreading, at);
        }
    }

    /// Judges a value in a command by where it comes from.
    pub(super) fn judge_source(
        &mut self,
        variable: &Variable,
        kind: &Type,
        placement: &mut Placement,
        (at, acts): (Span, bool),
    ) {
        // `misread_value` sees a text that is written out and printed directly.
        let is_seen = placement.echo == Echo::Plain && self.known_words(variable).is_some();
        if (placement.echo == Echo::Plain || (placement.echo == Echo::Bash && placement.is_assigned))
            && !is_seen
            && self.has_written_escape(variable)
        {
            self.warn_misleading(Misreading::EchoEscape, at);
        }
        let Some(binding) = self.scope.get(&variable.name.node) else {
            return;
        };
        let (provenance, declared) = (binding.provenance, binding.span);
        placement.refuses_mask = provenance == Provenance::Measured
            && matches!(kind, Type::String | Type::Path | Type::Any | Type::List(_))
            && self.masks_output();
        if placement.may_lose_unit {
            if super::numbers::has_computed_unit(variable, &self.scope) {
                self.warn_misleading(Misreading::ComputedUnit, at);
            } else if variable.fields.is_empty() {
                super::traced_values::note_name_use(self, super::value_flow::Use::Amount, declared, at);
            }
        }
        // The run stops for one measured name, and `misread_value` sees those that are written out.
        let is_judged = (provenance == Provenance::Measured && !self.is_list(variable, kind))
            || self.known_words(variable).is_some();
        if placement.names_file && !is_judged && self.scope.origins.get(&declared) == Some(&Origin::Pattern) {
            self.warn_misleading(Misreading::QuotedWildcard, at);
        }
        if (placement.names_file || placement.is_loop)
            && self.scope.origins.get(&declared) == Some(&Origin::Joined)
        {
            self.warn_misleading(Misreading::TextAsOneName, at);
        }
        if !placement.may_widen {
            return;
        }
        self.judge_vanishing(variable, kind, at);
        // Only the run knows whether a value from JSON is a list, so `check` cannot warn.
        placement.needs_item |=
            acts && *kind == Type::Any && provenance == Provenance::Measured && !self.is_list(variable, kind);
    }

    /// Warns of a measured list that nothing has counted, at a place where no item means everything. For a verb's
    /// parameter, the caller gets the warning.
    pub(super) fn judge_vanishing(&mut self, variable: &Variable, kind: &Type, at: Span) {
        let name = &variable.name.node;
        if !self.is_list(variable, kind) || self.scope.counted.contains(name) {
            return;
        }
        match self.scope.get(name).map(|it| (it.role, it.provenance, it.span)) {
            Some((Role::Value | Role::Earlier, Provenance::Measured, _)) => {
                self.warn_misleading(Misreading::VanishingList, at)
            }
            Some((Role::Parameter, _, parameter)) => {
                _ = self.scope.origins.insert(parameter, Origin::MayWiden)
            }
            _ => {}
        }
    }

    /// All that a value is known to be, also as a variable of each node.
    pub(super) fn texts_of(&self, variable: &Variable) -> Vec<String> {
        let is_tested = self.scope.filled.contains(&variable.full_name());
        let is_node = variable.name.node == "node"
            || self
                .scope
                .get(&variable.name.node)
                .is_some_and(|it| it.kind == Type::Node);
        if let ([field], true) = (&variable.fields[..], is_node) {
            let nodes = self.inventory.nodes();
            return nodes
                .filter_map(|it| self.inventory.variable(&it.name, &field.node))
                .filter(|it| !(is_tested && it.is_empty()))
                .map(str::to_owned)
                .collect();
        }
        if let Some(words) = self.known_words(variable) {
            return words.to_vec();
        }
        let binding = self.scope.get(&variable.name.node);
        let mut texts = binding.map(|it| it.known_texts.clone()).unwrap_or_default();
        texts.retain(|it| !(is_tested && it.is_empty()));
        texts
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
