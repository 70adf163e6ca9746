use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::sync::Arc;

use super::collect::{Declared, Found, SymbolTable};
use super::conventions::{CHANGED_VERSIONS, WATCH, WORKS};
use super::error::{CheckError, NameError, NodeError};
use super::findings::{Findings, list_names};
use super::lints::Misreading;
use super::lints::numbers::warn_of_spelling;
use super::listed_words::constant_text;
use super::program::ParameterDefinition;
use super::reading::{NamedValue, Reference, Seen};
use super::scope::{Binding, Provenance, Role, Scope};
use super::settings::{Setting, SettingError};
use super::symbol_table::Definition;
use super::unknown_variables::hint_for_variable;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{Inventory, NodeSet, TypedView};
use crate::syntax::Variable;
use crate::value::{Column, Type};

/// Walks one body after another; what it learns is kept for the next ones.
pub(super) struct Checker<'a, 'p> {
    pub(super) declared: &'a Declared,
    pub(super) inventory: &'a Inventory,
    pub(super) findings: &'a mut Findings<'p>,
    pub(super) learned: Learned,
    pub(super) module: String,
    pub(super) is_built_in: bool,
    pub(super) scope: Scope,
    /// What the names of a condition are looked up in, innermost last.
    pub(super) rows: Vec<RowNames>,
    pub(super) place: StatementContext,
    /// Whether what is written now is given to a guard or fact, which only looks.
    pub(super) is_asked: bool,
    /// Whether the runbook goes on if what is written now says no.
    pub(super) accepts_no: bool,
    /// What `input=` gives the command that is written now.
    pub(super) command_input: String,
    /// Sets of nodes that are written out, read once.
    pub(super) sets: HashMap<String, Option<NodeSet>>,
}

/// What bare names in a `where` or `have` may be.
pub(super) enum RowNames {
    /// These columns.
    Columns(Vec<Column>),
    /// Columns that are not known before the run.
    Open,
    /// The variables of a node.
    Node,
}

/// Where a statement stands.
#[derive(Debug, Clone, Copy)]
pub(super) struct StatementContext {
    pub(super) body: Body,
    pub(super) node: NodeInHand,
    /// Which definition's body this is.
    pub(super) definition: Option<Definition>,
}

/// The kind of a body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Body {
    Script,
    Verb,
    Guard,
    Fact,
    Model,
    BeforeStop,
    AfterHook,
    Clause,
}

/// Whether `$node` means something.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NodeInHand {
    /// Outside any `on`.
    Nowhere,
    /// On the machine that runs the script.
    Local,
    /// In a verb, fact or guard: whoever calls it has one, or not.
    Callers,
    /// In an `on`, which begins here.
    Here(Span),
    /// In an `on` inside of another one.
    Nested(Span, Span),
}

/// A call from a body to a definition.
pub(super) struct Call {
    pub(super) from: Option<Definition>,
    pub(super) to: Definition,
    pub(super) at: Span,
    pub(super) node: NodeInHand,
}

/// How much of a script is checked at once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Extent {
    /// All of it.
    Whole,
    /// A line of a session: others came before it, and more may come.
    Line,
}

impl Extent {
    /// What the script is given from outside.
    pub(super) fn given(self) -> Role {
        match self {
            Extent::Whole => Role::Parameter,
            Extent::Line => Role::Earlier,
        }
    }
}

/// What the walks found out about the definitions.
#[derive(Default)]
pub(super) struct Learned {
    /// The modules that use the group `outside_limit` in an expression.
    pub(super) limit_readers: Vec<String>,
    pub(super) calls: Vec<Call>,
    pub(super) used: HashSet<Definition>,
    /// Definitions with a `$node`, a command or a service in them that needs a node.
    pub(super) uses_node: HashSet<Definition>,
    /// Groups that a module speaks of and the inventory lacks: who uses them, in which module, where.
    pub(super) missing_groups: Vec<(Option<Definition>, String, Spanned<String>)>,
    /// The questions by module and name, and where they stand.
    pub(super) questions: HashMap<(String, String), Span>,
    /// Parameters of the script that are carried out where one only looks, and where that is.
    pub(super) looking: BTreeMap<String, &'static str>,
    pub(super) placements: BTreeMap<Span, crate::value::Placement>,
    pub(super) path_parameters: Vec<(String, Span)>,
    pub(super) placed_parameters: Vec<(String, Span)>,
    pub(super) picking_sorts: BTreeSet<(Span, bool)>,
    pub(super) passed_sorts: BTreeSet<Span>,
    pub(super) picks_from_any_sort: bool,
    pub(super) named_values: super::scope::KnownValues,
    pub(super) item_fields: BTreeMap<Span, Vec<String>>,
    pub(super) word_types: BTreeMap<Span, Type>,
    pub(super) value_types: BTreeMap<Span, Type>,
    pub(super) one_line: BTreeSet<Span>,
    pub(super) doubts_rows: BTreeSet<Span>,
    pub(super) refusals: BTreeSet<Span>,
    pub(super) required_differences: BTreeSet<Span>,
    pub(super) exceptions: BTreeSet<Span>,
    pub(super) nonempty: BTreeMap<Span, (super::program::EmptyMeaning, String)>,
    pub(super) typed_variables: BTreeMap<Span, Type>,
    /// The `run` steps that affect services, or may with the values of parameters.
    pub(super) commands: BTreeMap<Span, super::impact::KnownCommand>,
    /// The programs that each `run` calls, unless it bypasses a service.
    pub(super) program_calls: BTreeMap<Span, Vec<super::settings::risk::Call>>,
    /// How much the text of each `run` reveals; `None` if it is a value.
    pub(super) opacity: BTreeMap<Span, Option<crate::shell::Opacity>>,
    /// Those of them that may restart something which they do not name.
    pub(super) disturbing: HashSet<Span>,
    /// Commands that are right only where a service is down, by its number, and what is said of them elsewhere.
    pub(super) needs_downtime: Vec<(Span, usize, CheckError)>,
    /// The types of the constants, in their order.
    pub(super) constants: Vec<(Type, Option<Arc<Vec<String>>>)>,
    /// What names mean outside of built-in modules.
    pub(super) seen: Seen,
}

impl Body {
    /// What such a body is called, with its article.
    pub(super) fn name(self) -> &'static str {
        match self {
            Body::Script => "the script",
            Body::Verb => "a verb",
            Body::Guard => "a guard",
            Body::Fact => "a fact",
            Body::Model => "a `simulate` block",
            Body::BeforeStop => "`before stop`",
            Body::AfterHook => "a service hook",
            Body::Clause => "a service clause",
        }
    }

    /// Whether nothing may be changed in it.
    pub(super) fn only_looks(self) -> bool {
        matches!(
            self,
            Body::Guard | Body::Fact | Body::Model | Body::BeforeStop | Body::Clause
        )
    }
}

impl Checker<'_, '_> {
    /// The standard modules mean what they say.
    pub(super) fn warn_misleading(&mut self, kind: Misreading, at: Span) {
        if !self.is_built_in {
            self.findings.push_overridable(kind.at(at));
        }
    }

    /// Begins a body that sees only what it is given.
    pub(super) fn begin_body(&mut self, module: &str, is_built_in: bool, place: StatementContext) {
        self.module = module.to_owned();
        self.is_built_in = is_built_in;
        self.scope.clear();
        self.rows.clear();
        self.place = place;
    }

    /// Gives a name to a value.
    pub(super) fn bind(&mut self, name: &Spanned<String>, kind: Type, role: Role) {
        self.bind_words(name, kind, role, None);
    }

    pub(super) fn bind_words(
        &mut self,
        name: &Spanned<String>,
        kind: Type,
        role: Role,
        words: Option<Arc<Vec<String>>>,
    ) {
        let text = name.node.as_str();
        let is_reserved = matches!(text, "node" | "cluster" | "it")
            || (!self.is_built_in && self.inventory.variables.contains_key(text));
        if is_reserved {
            self.findings.push(NameError::ReservedName {
                name: name.node.clone(),
                at: name.span,
            });
        } else if let Some(hidden) = self.scope.get(text).filter(|hidden| hidden.role != Role::Earlier) {
            let first = (hidden.role != Role::Given).then_some(hidden.span);
            self.scope.take(text);
            self.findings.push(NameError::ShadowedName {
                name: name.node.clone(),
                at: name.span,
                first,
            });
        } else if let Some(setting) = self.declared.settings.own(&self.module, text) {
            self.findings.push(NameError::ShadowedName {
                name: name.node.clone(),
                at: name.span,
                first: Some(setting.span),
            });
        } else if !self.is_built_in
            && let Found::One(index) = self.declared.constants.find(&self.module, text)
            && !self.declared.constants.entries[index].is_built_in
        {
            self.findings.push(NameError::ShadowedName {
                name: name.node.clone(),
                at: name.span,
                first: Some(self.declared.constants.entries[index].span),
            });
        }
        self.name_value(text, &kind, name.span);
        self.scope.add(Binding {
            is_used: is_reserved,
            words,
            ..Binding::new(text, kind, role, name.span)
        });
    }

    /// Lends a name that the language gives: `$it`, `$action`.
    pub(super) fn lend(&mut self, name: &str, kind: Type, at: Span) {
        self.scope.add(Binding::new(name, kind, Role::Given, at));
    }

    pub(super) fn bind_parameters(&mut self, parameters: &[ParameterDefinition]) {
        self.bind_given(parameters, Role::Parameter);
    }

    /// Gives names to what a body is given from outside.
    pub(super) fn bind_given(&mut self, parameters: &[ParameterDefinition], role: Role) {
        for parameter in parameters {
            let name = Spanned::new(parameter.name.clone(), parameter.span);
            self.bind(&name, parameter.kind.clone(), role);
            if let Some(binding) = self.scope.newest() {
                binding.default = parameter.default.as_ref().and_then(|it| constant_text(&it.node));
                binding.may_be_empty = parameter
                    .default
                    .as_ref()
                    .is_some_and(|it| super::listed_words::is_empty(&it.node));
                if role == Role::Parameter && self.place.body == Body::Script {
                    binding.provenance = Provenance::Given;
                }
            }
        }
    }

    /// Ends a block: what was named in it and never used is reported.
    pub(super) fn close(&mut self, mark: usize) {
        for binding in self.scope.close(mark) {
            // The run itself reads some parameters of the standard modules.
            let is_standard =
                || self.is_built_in || self.declared.hints.is_copy_of(&self.module, binding.span);
            if binding.is_used || binding.role == Role::Given || is_standard() {
                continue;
            }
            let name = binding.name;
            let is_for_one_run = binding.role == Role::Parameter
                && self.place.body == Body::Script
                && [WORKS, WATCH].contains(&&*name);
            if is_for_one_run || &*name == CHANGED_VERSIONS {
                continue;
            }
            let (what, help) = match binding.role {
                Role::Parameter => ("parameter", "use it, or delete it".to_owned()),
                Role::Loop => ("loop variable", format!("write `${name}` to use its value")),
                Role::Node => (
                    "node",
                    format!("write `${name}` to refer to the node, or remove `each {name} of`"),
                ),
                _ => ("value", "use it, or delete the `let`".to_owned()),
            };
            self.findings.push(NameError::UnusedName {
                what,
                name: format!("${name}"),
                at: binding.span,
                help,
            });
        }
    }

    /// The type of `$name.field…`.
    pub(super) fn variable(&mut self, variable: &Variable) -> Type {
        let mut kind = self.variable_name(&variable.name);
        let mut owner = format!("`${}`", variable.name.node);
        for field in &variable.fields {
            kind = self.field(kind, &owner, field);
            owner = format!("{owner}.{}", field.node).replace('`', "");
            owner = format!("`{owner}`");
        }
        if let Type::Int | Type::Bool | Type::Node | Type::Nodes | Type::List(_) | Type::Command = kind {
            self.learned.word_types.insert(variable.name.span, kind.clone());
        }
        kind
    }

    fn variable_name(&mut self, name: &Spanned<String>) -> Type {
        if let Some(binding) = self.scope.take(&name.node) {
            let (kind, span) = (binding.kind.clone(), binding.span);
            self.refer(name.span, span);
            return kind;
        }
        match name.node.as_str() {
            "node" => return self.node_in_hand(name.span),
            "cluster" => return Type::String,
            _ => {}
        }
        if let Some((kind, span)) = self
            .setting(&name.node)
            .map(|setting| (setting.kind.clone(), setting.span))
        {
            self.refer(name.span, span);
            if kind == Type::Secret {
                self.findings
                    .push_setting(SettingError::secret_outside_environment(&name.node, name.span));
                return Type::Any;
            }
            return kind;
        }
        if let Some(index) = self.find_one(&self.declared.constants, name) {
            self.learned.used.insert(Definition::Constant(index));
            let known = self.learned.constants.get(index);
            return known.map_or(Type::Any, |(kind, _)| kind.clone());
        }
        if self.inventory.variables.contains_key(&name.node) {
            if let Some(what) = self.inventory.withheld_constant(&name.node) {
                self.findings.push(NameError::WithheldConstant {
                    name: name.node.clone(),
                    what: what.to_owned(),
                    at: name.span,
                });
            }
            return Type::String;
        }
        if matches!(
            self.declared.constants.find(&self.module, &name.node),
            Found::Several(_)
        ) {
            return Type::Any;
        }
        self.report_unknown_variable(name);
        Type::Any
    }

    /// The setting or client that `$name` means here.
    pub(super) fn setting(&self, name: &str) -> Option<&Setting> {
        let is_taken = || {
            !matches!(self.declared.constants.find(&self.module, name), Found::Nothing)
                || self.inventory.variables.contains_key(name)
        };
        let setting = self.declared.settings.find(&self.module, name, is_taken);
        setting.filter(|_| self.scope.get(name).is_none())
    }

    fn node_in_hand(&mut self, at: Span) -> Type {
        match self.place.node {
            NodeInHand::Here(_) => {}
            NodeInHand::Callers => self.mark_uses_node(),
            NodeInHand::Nested(outer, inner) => {
                self.findings.push(NodeError::AmbiguousNode { at, outer, inner });
            }
            NodeInHand::Nowhere => self.findings.push(NodeError::NodeOutsideOn {
                at,
                help: "put it in an `on NODES < … >` block".to_owned(),
            }),
            NodeInHand::Local => self.findings.push(NodeError::NodeOutsideOn {
                at,
                help: "`locally` runs on this machine, so `$node` is not set. To use a node name, write `on each server of NODES < locally < … > >`; `$server` then holds the name"
                    .to_owned(),
            }),
        }
        Type::Node
    }

    /// Remembers that the definition in hand asks its caller for a node.
    pub(super) fn mark_uses_node(&mut self) {
        if let Some(definition) = self.place.definition {
            self.learned.uses_node.insert(definition);
        }
    }

    fn report_unknown_variable(&mut self, name: &Spanned<String>) {
        let text = name.node.as_str();
        let help = if self.declared.parameters.iter().any(|it| it.name == text) {
            Some(format!(
                "{} can access only its own parameters; declare `{text}` as a parameter and pass it in the call",
                self.place.body.name()
            ))
        } else {
            let mut known = Vec::from_iter(self.scope.iter().map(|binding| binding.name.as_str()));
            known.extend(self.declared.constants.names());
            hint_for_variable(name, known, self.inventory, self.findings, &self.declared.hints)
        };
        self.findings.push(NameError::UnknownVariable {
            name: name.node.clone(),
            at: name.span,
            help,
        });
    }

    fn field(&mut self, kind: Type, owner: &str, field: &Spanned<String>) -> Type {
        let unknown = |help: Option<String>| NameError::UnknownField {
            owner: owner.to_owned(),
            field: field.node.clone(),
            at: field.span,
            help,
        };
        match kind {
            Type::Any => Type::Any,
            Type::Row(columns) => match Column::find(&columns, &field.node) {
                Some(column) => column.kind.clone(),
                None => {
                    let names = || columns.iter().map(|column| column.name.as_str());
                    let help = self
                        .findings
                        .suggest(&field.node, names())
                        .unwrap_or_else(|| format!("its fields are {}", list_names(names(), "and")));
                    self.findings.push(unknown(Some(help)));
                    Type::Any
                }
            },
            Type::Node if field.node == "name" => Type::String,
            Type::Node if self.inventory.withheld(&field.node).is_some() => {
                let error = NameError::withheld(self.inventory, &field.node, field.span);
                error.into_iter().for_each(|error| self.findings.push(error));
                Type::String
            }
            Type::Node if self.inventory.variable_names().any(|name| name == field.node) => {
                let finding = warn_of_spelling(&field.node, field.span, self.inventory, &self.scope);
                self.findings.push_value(finding);
                Type::String
            }
            Type::Node if field.node == "address" || self.inventory.variables.contains_key(&field.node) => {
                Type::String
            }
            Type::Node if self.declared.is_foreign(&self.module, self.inventory) => Type::String,
            Type::Node if TypedView(self.inventory).locked_file().is_some() => Type::String,
            Type::Node => {
                let help = self
                    .findings
                    .suggest(&field.node, self.inventory.variable_names());
                let help = help
                    .unwrap_or_else(|| format!("add `{} = \"…\"` to the nodes of the inventory", field.node));
                self.findings.push(unknown(Some(help)));
                Type::Any
            }
            Type::Table(_) => {
                self.findings.push(unknown(Some(format!(
                    "this is a table, not a row; select a row with `| only`, or a column with `| get {}`",
                    field.node
                ))));
                Type::Any
            }
            _ => {
                self.findings.push(unknown(Some(format!(
                    "write `${{{}}}.{}` if you meant a literal dot",
                    owner.trim_matches(['`', '$']),
                    field.node
                ))));
                Type::Any
            }
        }
    }

    /// The definition that `name` means here; one that two modules share is reported.
    pub(super) fn find_one<T>(&mut self, symbols: &SymbolTable<T>, name: &Spanned<String>) -> Option<usize> {
        match symbols.find(&self.module, &name.node) {
            Found::One(index) => {
                self.refer(name.span, symbols.entries[index].span);
                Some(index)
            }
            Found::Nothing => None,
            Found::Several(indices) => {
                let modules: Vec<&str> = indices
                    .iter()
                    .map(|index| symbols.entries[*index].module.as_str())
                    .collect();
                let choices: Vec<String> = modules
                    .iter()
                    .map(|module| format!("{module}.{}", name.node))
                    .collect();
                self.findings.push(NameError::AmbiguousName {
                    name: name.node.clone(),
                    modules: list_names(modules, "and"),
                    choices: list_names(choices.iter().map(String::as_str), "or"),
                    at: name.span,
                });
                None
            }
        }
    }

    /// Remembers a value with a name.
    pub(super) fn name_value(&mut self, name: &str, kind: &Type, span: Span) {
        if !self.is_built_in {
            self.learned.seen.values.push(NamedValue {
                name: name.to_owned(),
                kind: kind.clone(),
                span,
            });
        }
    }

    /// Remembers what a name means.
    pub(super) fn refer(&mut self, at: Span, declared: Span) {
        if !self.is_built_in {
            self.learned.seen.references.push(Reference { at, declared });
        }
    }

    /// Remembers a call; what it needs is looked at when all bodies are known.
    pub(super) fn call(&mut self, to: Definition, at: Span) {
        self.learned.used.insert(to);
        self.learned.calls.push(Call {
            from: self.place.definition,
            to,
            at,
            node: self.place.node,
        });
    }

    /// Reports an act or a command that has no node to run on.
    pub(super) fn need_node(&mut self, what: &str, at: Span) {
        match self.place.node {
            NodeInHand::Nowhere => self.findings.push(NodeError::NeedsNode {
                what: what.to_owned(),
                at,
                help: "put it in a block: `on NODES < … >`, or `locally < … >` for this machine".to_owned(),
            }),
            NodeInHand::Callers => self.mark_uses_node(),
            _ => {}
        }
    }
}
