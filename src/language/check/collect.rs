use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use super::bypass::Bypasses;
use super::conventions::names_leader;
use super::conventions::{CHANGED, tests_changed};
use super::conventions::{Hook, OWN_UPGRADES};
use super::error::{EffectError, NameError, UseError};
use super::findings::Findings;
use super::hints::Hints;
use super::model::{CommandPattern, ModelDefinition};
use super::module::Module;
use super::program::{
    CLOCK_FACTS, Constant, FactDefinition, GuardDefinition, Membership, ParameterDefinition,
    ServiceDefinition, VerbDefinition,
};
use super::services::{ServiceNotes, collect_service};
use super::settings::{Settings, is_setting_statement};
pub(super) use super::symbol_table::{Entry, Found, SymbolTable};
use super::visibility::Visibility;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::syntax::{
    Block, Declaration, Expression, Fact, Guard, Parameter, Quoting, Simulate, Statement, Template,
    TemplatePart, TypeExpression, Verb,
};
use crate::value::{Column, Type};

/// Everything that the modules and the script declare, by name.
#[derive(Default)]
pub(super) struct Declared {
    pub(super) facts: SymbolTable<FactDefinition>,
    pub(super) guards: SymbolTable<GuardDefinition>,
    pub(super) services: SymbolTable<ServiceDefinition>,
    pub(super) verbs: SymbolTable<VerbDefinition>,
    pub(super) constants: SymbolTable<Constant>,
    /// The script's own come first.
    pub(super) models: Vec<Entry<ModelDefinition>>,
    /// What the program does not keep of a service, in the services' order.
    pub(super) service_notes: Vec<ServiceNotes>,
    /// The script's own parameters.
    pub(super) parameters: Vec<ParameterDefinition>,
    /// In a session, what is known of those.
    pub(super) earlier: super::scope::KnownValues,
    /// Which groups each module says that it needs.
    pub(super) module_groups: HashMap<String, HashSet<String>>,
    /// What a module says of a group of its own.
    pub(super) group_words: HashMap<(String, String), String>,
    /// Of each module: its group name → the inventory's.
    pub(super) groups: HashMap<String, BTreeMap<String, String>>,
    /// The plain commands that go round what is declared.
    pub(super) bypasses: Bypasses,
    pub(super) visibility: Arc<Visibility>,
    pub(super) settings: Settings,
    pub(super) title: Option<String>,
    pub(super) hints: Hints,
}

impl Declared {
    /// The inventory's name of the group that `module` calls `name`.
    pub(super) fn group<'b>(&'b self, module: &str, name: &'b str) -> &'b str {
        self.groups
            .get(module)
            .and_then(|names| names.get(name))
            .map_or(name, String::as_str)
    }

    /// Whether `module` is for other clusters than this one, which lacks a group that it needs. Then nobody can tell
    /// which variables its nodes have: it is checked alone, or a run reports the group.
    pub(super) fn is_foreign(&self, module: &str, inventory: &Inventory) -> bool {
        let mut groups = self.module_groups.get(module).into_iter().flatten();
        groups.any(|group| inventory.group(self.group(module, group)).is_none())
    }

    /// Whether `module` says that it needs a group of this name.
    pub(super) fn module_needs(&self, module: &str, group: &str) -> bool {
        self.module_groups
            .get(module)
            .is_some_and(|groups| groups.contains(group))
    }
}

/// Reads the declarations of all modules and of the script.
pub(super) fn collect_declarations(
    modules: &[Module],
    main: &Module,
    inventory: &Inventory,
    findings: &mut Findings,
) -> Declared {
    let own_files = modules
        .iter()
        .chain([main])
        .filter(|module| !module.is_built_in());
    let mut declared = Declared {
        hints: Hints(own_files.map(|it| (it.base, it.text.clone())).collect()),
        ..Declared::default()
    };
    for module in modules {
        collect_module(module, false, &mut declared, findings);
    }
    collect_module(main, true, &mut declared, findings);
    super::services::resolve_shares(&mut declared, inventory);
    gather_held_packages(&mut declared);
    declared.visibility = Arc::new(Visibility::new(modules, main, inventory));
    for visibility in [
        &mut declared.facts.visibility,
        &mut declared.guards.visibility,
        &mut declared.services.visibility,
        &mut declared.verbs.visibility,
        &mut declared.constants.visibility,
    ] {
        visibility.clone_from(&declared.visibility);
    }
    give_way_to_inventory(&mut declared, modules, main, inventory);
    declared.settings = Settings::collect(modules, &declared, inventory, findings);
    declared.models.sort_by_key(|entry| entry.module != main.name);
    for module in modules.iter().chain([main]) {
        check_with(module, &declared, findings);
    }
    declared.bypasses = Bypasses::collect(&declared, &main.name, findings);
    declared
}

/// In the user's files, a name means what the inventory has under it, and not a standard module's constant or fact.
fn give_way_to_inventory(declared: &mut Declared, modules: &[Module], main: &Module, inventory: &Inventory) {
    declared
        .constants
        .hide(|it| inventory.variables.contains_key(&it.name));
    // Words as common as `now` and `age` also give way to a node's variable, a service and a module's group.
    let is_taken = |name: &&str| {
        inventory.variable_names().any(|known| known == *name)
            || declared.services.named(name).next().is_some()
            || modules.iter().chain([main]).any(|module| {
                declared.group(&module.name, name) != *name || declared.module_needs(&module.name, name)
            })
    };
    let mut taken: Vec<&str> = CLOCK_FACTS
        .into_iter()
        .chain([CHANGED])
        .filter(is_taken)
        .collect();
    // Unless a condition asks for it, `changed` stays a word like any other. The lines of a session come later.
    let mut own = modules
        .iter()
        .chain([main])
        .filter(|module| !module.is_built_in());
    if !main.text.is_empty() && !own.any(|it| tests_changed(&it.script)) {
        taken.push(CHANGED);
    }
    declared.facts.hide(|fact| {
        let name = fact.name.as_str();
        let is_in_inventory = inventory.group(name).is_some() || inventory.find(name).is_some();
        // Who leads is measured, whatever a group claims. And a module expects the groups that it lists after `also`.
        let stays = || {
            names_leader(name)
                || modules
                    .iter()
                    .any(|it| it.name == fact.module && it.accepts_group(name))
        };
        (is_in_inventory && !stays()) || taken.contains(&name)
    });
}

/// Adds the items of each module's `own-upgrades` to the list `held-by-systems` of the module `packages`.
fn gather_held_packages(declared: &mut Declared) {
    let constants = &mut declared.constants.entries;
    let lists = constants.iter().filter(|it| it.name == OWN_UPGRADES);
    let items = lists.flat_map(|it| match &it.item.value.node {
        Expression::List(items) => items.clone(),
        _ => Vec::new(),
    });
    let items: Vec<_> = items.collect();
    let held = constants
        .iter_mut()
        .find(|it| it.module == "packages" && it.name == "held-by-systems");
    if let Some(Expression::Pipeline { source, .. }) = held.map(|it| &mut it.item.value.node)
        && let Expression::List(held) = &mut source.node
    {
        held.extend(items);
    }
}

fn collect_module(module: &Module, is_main: bool, declared: &mut Declared, findings: &mut Findings) {
    declared.groups.insert(module.name.clone(), module.with.clone());
    for statement in &module.script.statements {
        match &statement.node {
            node if !is_main && is_setting_statement(&module.script, node) => {}
            Statement::Declaration(declaration) => {
                collect_declaration(module, is_main, declaration, declared, findings);
            }
            Statement::Let { name, value } if !is_main => {
                let constant = Constant {
                    module: module.name.clone(),
                    value: (**value).clone(),
                    kind: Type::Any,
                };
                let added = declared.constants.add(module, name, constant);
                report_twice("constant", name, added, findings);
            }
            Statement::Irreversible
            | Statement::UndoWithCaller
            | Statement::Membership { .. }
            | Statement::DoneWhen(_)
            | Statement::Check { .. } => {}
            _ if !is_main => findings.push(EffectError::ActsInModule {
                at: head_of(statement.span, module),
            }),
            _ => {}
        }
    }
}

/// The first line of a statement: a label should not run over a whole block.
fn head_of(span: Span, module: &Module) -> Span {
    let start = (span.start - module.base) as usize;
    let end = (span.end - module.base) as usize;
    let text = module.text.get(start..end).unwrap_or("");
    let line = text.lines().next().unwrap_or("").trim_end();
    Span::new(span.start, span.start + line.len() as u32)
}

fn report_twice(
    what: &'static str,
    name: &Spanned<String>,
    added: Result<(), Span>,
    findings: &mut Findings,
) {
    if let Err(first) = added {
        findings.push(NameError::DuplicateName {
            what,
            name: name.node.clone(),
            at: name.span,
            first,
        });
    }
}

fn collect_declaration(
    module: &Module,
    is_main: bool,
    declaration: &Declaration,
    declared: &mut Declared,
    findings: &mut Findings,
) {
    let doc = |span: Span| {
        module
            .script
            .doc_of(line_start(span, module), &module.text, module.base)
    };
    match declaration {
        Declaration::Language(version) if version.node != 1 => findings.push(UseError::Language {
            wanted: version.node,
            at: version.span,
        }),
        Declaration::Language(_) | Declaration::Module(_) | Declaration::Use { .. } => {}
        Declaration::Runbook(name) => {
            if is_main {
                declared.title = Some(name.node.clone());
            }
        }
        Declaration::Param { parameter, says } => {
            if !is_main {
                findings.push(EffectError::ActsInModule {
                    at: parameter.name.span,
                });
                return;
            }
            if let Some(first) = declared
                .parameters
                .iter()
                .find(|known| known.name == parameter.name.node)
            {
                let added = Err(first.span);
                report_twice("parameter", &parameter.name, added, findings);
                return;
            }
            let mut definition = define_parameter(parameter, findings);
            definition.says = says.as_ref().map(|says| template_text(&says.node));
            declared.parameters.push(definition);
        }
        Declaration::Promise { test, .. } => {
            if !is_main {
                findings.push(EffectError::PromiseInModule { at: test.span });
            }
        }
        Declaration::Group { name, says, .. } => {
            if let Some(says) = says {
                let key = (module.name.clone(), name.node.clone());
                declared.group_words.insert(key, template_text(&says.node));
            }
            let groups = declared.module_groups.entry(module.name.clone()).or_default();
            groups.insert(name.node.clone());
        }
        Declaration::Simulate(simulate) => declare_model(module, simulate, declared, findings),
        Declaration::Fact(fact) => {
            let definition = define_fact(module, fact, doc(fact.name.span), findings);
            let added = declared.facts.add(module, &fact.name, definition);
            report_twice("fact", &fact.name, added, findings);
        }
        Declaration::Guard(guard) => {
            let doc = describe_implied(guard).or_else(|| doc(guard.name.span));
            let definition = define_guard(module, guard, doc, findings);
            let added = declared.guards.add(module, &guard.name, definition);
            report_twice("guard", &guard.name, added, findings);
        }
        Declaration::Verb(verb) => {
            let definition = define_verb(module, verb, doc(verb.name.span), declared, findings);
            let added = declared.verbs.add(module, &verb.name, definition);
            report_twice("verb", &verb.name, added, findings);
        }
        Declaration::Service(service) => {
            let (mut definition, notes) = collect_service(module, service, findings);
            definition.doc = doc(service.name.span);
            definition.group = declared.group(&module.name, &definition.group).to_owned();
            let added = declared.services.add(module, &service.name, definition);
            if added.is_ok() {
                declared.service_notes.push(notes);
            }
            report_twice("service", &service.name, added, findings);
        }
    }
}

/// Where the line of `span` begins, as a place: doc comments stand above whole lines.
fn line_start(span: Span, module: &Module) -> Span {
    let offset = (span.start - module.base) as usize;
    let before = module.text.get(..offset).unwrap_or("");
    let start = before.rfind('\n').map_or(0, |at| at + 1);
    let start = start + before[start..].len() - before[start..].trim_start().len();
    let start = module.base + start as u32;
    Span::new(start, start)
}

fn declare_model(module: &Module, simulate: &Simulate, declared: &mut Declared, findings: &mut Findings) {
    let at = simulate.command.span;
    let text = template_text(&simulate.command.node);
    match CommandPattern::read(&text) {
        Err(why) => findings.push(EffectError::BadModel { text, why, at }),
        Ok(pattern) => {
            let mut models = declared.models.iter();
            let first = models.find(|entry| entry.module == module.name && entry.item.pattern == pattern);
            if let Some(first) = first {
                let name = Spanned::new(text, at);
                report_twice("simulated command", &name, Err(first.span), findings);
                return;
            }
            declared.models.push(Entry {
                name: text,
                module: module.name.clone(),
                span: at,
                is_built_in: module.is_built_in(),
                item: ModelDefinition {
                    pattern,
                    module: module.name.clone(),
                    body: simulate.body.clone(),
                    span: at,
                },
            });
        }
    }
}

fn define_fact(module: &Module, fact: &Fact, doc: Option<String>, findings: &mut Findings) -> FactDefinition {
    FactDefinition {
        name: fact.name.node.clone(),
        module: module.name.clone(),
        parameters: define_parameters(&fact.parameters, findings),
        kind: read_type(&fact.kind, findings),
        body: fact.body.clone(),
        doc,
        span: fact.name.span,
    }
}

fn define_guard(
    module: &Module,
    guard: &Guard,
    doc: Option<String>,
    findings: &mut Findings,
) -> GuardDefinition {
    GuardDefinition {
        name: guard.name.node.clone(),
        module: module.name.clone(),
        parameters: define_parameters(&guard.parameters, findings),
        body: guard.body.clone(),
        uses_node: false,
        doc,
        span: guard.name.span,
    }
}

fn define_verb(
    module: &Module,
    verb: &Verb,
    doc: Option<String>,
    declared: &Declared,
    findings: &mut Findings,
) -> VerbDefinition {
    let is_head = |statement: &Statement| {
        matches!(
            statement,
            Statement::Irreversible
                | Statement::UndoWithCaller
                | Statement::Membership { .. }
                | Statement::DoneWhen(_)
        ) || read_stands_for(module, statement).is_some()
    };
    let head = verb.body.iter().take_while(|it| is_head(&it.node)).count();
    let mut definition = VerbDefinition {
        name: verb.name.node.clone(),
        module: module.name.clone(),
        parameters: define_parameters(&verb.parameters, findings),
        body: verb.body[head..].to_vec() as Block,
        irreversible: false,
        undoes_with_caller: false,
        memberships: Vec::new(),
        hook: Hook::named(&verb.name.node),
        done_when: None,
        stands_for: Vec::new(),
        uses_node: false,
        doc,
        span: verb.name.span,
    };
    for statement in &verb.body[..head] {
        match &statement.node {
            Statement::Membership { joins, group, host } => {
                let name = declared.group(&module.name, &group.node);
                definition.memberships.push(Membership {
                    joins: *joins,
                    group: name.to_owned(),
                    host: host.as_ref().map(|host| host.node.clone()),
                    span: group.span,
                });
                definition.uses_node |= host.is_none();
            }
            Statement::UndoWithCaller => definition.undoes_with_caller = true,
            Statement::DoneWhen(test) => definition.done_when = Some((**test).clone()),
            Statement::Verb(_) => definition
                .stands_for
                .extend(read_stands_for(module, &statement.node).unwrap_or_default()),
            _ => definition.irreversible = true,
        }
    }
    definition
}

/// `stands for "COMMAND"` at the head of a verb. It is read like a call, so that a module with a verb
/// `stands` of its own keeps it.
fn read_stands_for(module: &Module, statement: &Statement) -> Option<Vec<Spanned<Template>>> {
    let Statement::Verb(call) = statement else {
        return None;
    };
    let (first, commands) = call.arguments.positional.split_first()?;
    if call.name.node != "stands"
        || !matches!(&first.node, Expression::Word(word) if word == "for")
        || !call.arguments.named.is_empty()
        || commands.is_empty()
    {
        return None;
    }
    let is_own = |statement: &Spanned<Statement>| match &statement.node {
        Statement::Declaration(declaration) => {
            matches!(&**declaration, Declaration::Verb(verb) if verb.name.node == "stands")
        }
        _ => false,
    };
    if module.script.statements.iter().any(is_own) {
        return None;
    }
    let text = |command: &Spanned<Expression>| match &command.node {
        Expression::Text(template) if template.quoting != Quoting::Bare => {
            Some(Spanned::new(template.clone(), command.span))
        }
        _ => None,
    };
    commands.iter().map(text).collect()
}

fn define_parameters(parameters: &[Parameter], findings: &mut Findings) -> Vec<ParameterDefinition> {
    let mut defined: Vec<ParameterDefinition> = Vec::new();
    for parameter in parameters {
        if let Some(first) = defined.iter().find(|known| known.name == parameter.name.node) {
            let added = Err(first.span);
            report_twice("parameter", &parameter.name, added, findings);
            continue;
        }
        defined.push(define_parameter(parameter, findings));
    }
    defined
}

pub(super) fn define_parameter(parameter: &Parameter, findings: &mut Findings) -> ParameterDefinition {
    ParameterDefinition {
        name: parameter.name.node.clone(),
        kind: read_type(&parameter.kind, findings),
        is_rest: matches!(parameter.kind.node, TypeExpression::List(_)),
        default: parameter.default.clone(),
        says: None,
        span: parameter.name.span,
    }
}

/// The type that a written type means.
pub(super) fn read_type(written: &Spanned<TypeExpression>, findings: &mut Findings) -> Type {
    match &written.node {
        TypeExpression::Name(name) => match Type::named(name) {
            Some(kind) => kind,
            None => {
                findings.push(NameError::UnknownName {
                    kinds: "type".to_owned(),
                    name: name.clone(),
                    at: written.span,
                    help: Some(
                        findings
                            .suggest(name, Type::NAMES.into_iter().map(|(known, _)| known))
                            .unwrap_or_else(|| {
                                let known: Vec<&str> =
                                    Type::NAMES.into_iter().map(|(known, _)| known).collect();
                                format!(
                                    "the types are {}, `[a b c]` and `table(column: type)`",
                                    known.join(", ")
                                )
                            }),
                    ),
                });
                Type::Any
            }
        },
        TypeExpression::Choice(words) => Type::Choice(words.clone()),
        TypeExpression::List(inner) => {
            let inner = Spanned::new((**inner).clone(), written.span);
            Type::List(Box::new(read_type(&inner, findings)))
        }
        TypeExpression::Table(columns) => {
            let mut read: Vec<Column> = Vec::new();
            for (name, kind) in columns {
                let kind = read_type(kind, findings);
                read.push(Column::new(name.node.to_lowercase(), kind));
            }
            Type::Table(read)
        }
    }
}

/// A template as it would be shown, values as `$name`.
pub(super) fn template_text(template: &Template) -> String {
    let mut text = String::new();
    for part in &template.parts {
        match &part.node {
            TemplatePart::Text(part) => text.push_str(part),
            TemplatePart::Variable(variable) => {
                text.push('$');
                text.push_str(&variable.name.node);
                for field in &variable.fields {
                    text.push('.');
                    text.push_str(&field.node);
                }
            }
        }
    }
    text
}

/// Reports a `with` whose left side is no group of the module.
fn check_with(module: &Module, declared: &Declared, findings: &mut Findings) {
    for statement in &module.script.statements {
        let Statement::Declaration(declaration) = &statement.node else {
            continue;
        };
        let Declaration::Use {
            module: used, with, ..
        } = &**declaration
        else {
            continue;
        };
        let Some(groups) = declared.module_groups.get(&used.node) else {
            continue;
        };
        for (name, _) in with {
            if groups.contains(&name.node) {
                continue;
            }
            let known = groups.iter().map(String::as_str);
            let help = findings.suggest(&name.node, known);
            findings.push(UseError::UnknownModuleGroup {
                module: used.node.clone(),
                group: name.node.clone(),
                at: name.span,
                help,
            });
        }
    }
}

/// Describes an implied `quorum`. No guard that somebody has written has its name and its steps at one place.
fn describe_implied(guard: &crate::syntax::Guard) -> Option<String> {
    let is_implied = guard
        .body
        .first()
        .is_some_and(|step| step.span == guard.name.span);
    is_implied.then(|| "A majority of the members stays up without `losing`.".to_owned())
}
