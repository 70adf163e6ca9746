//! The checker: resolves names, and checks types, effects and safety before anything runs.
//!
//! Only `check` makes a [`Program`], so whoever holds one need not doubt its names and types.
//! Every finding about a script is reported at once; those about safety leave a program that
//! somebody who says why may still run.

mod argument_flow;
mod arguments;
mod bypass;
mod changed;
mod checker;
mod collect;
mod command_findings;
mod command_text;
mod compare;
pub mod conventions;
mod definitions;
mod denied;
mod disruption;
mod impact;
mod impact_rules;
mod implied;
mod inventory_types;
mod item_fields;
mod late_findings;
pub use impact::{Effect, Impact};
pub(crate) use pace::Disruption;
mod blank_lines;
mod blank_rows;
mod earlier;
mod empty_values;
mod error;
mod file_arguments;
mod findings;
mod fit;
mod hints;
mod lints;
mod listed_words;
mod mode;
mod model;
mod module;
mod names;
mod nodes;
mod number_origin;
mod observed;
mod on_tables;
mod origin;
mod pace;
mod pattern;
mod pipeline;
mod program;
mod provenance;
mod reading;
mod safety;
mod scope;
mod services;
mod settings;
mod shadows;
mod statements;
mod symbol_table;
mod types;
mod unknown_variables;
mod uses;
mod value_source;
mod verdicts;
mod visibility;

pub use error::UseError;
pub(crate) use mode::named_argument;
pub use model::ModelDefinition;
pub use module::{Module, ModuleKind};
pub use origin::Origin;
pub use pattern::meet;
pub use program::{
    FactDefinition, GuardDefinition, Members, Membership, Need, ParameterDefinition, Program,
    ServiceDefinition, VerbDefinition,
};
pub use reading::{Reading, Reference};
pub use scope::KnownValue;
pub(crate) use scope::KnownValues;
pub use settings::{UnitDefinition, is_setting_statement};
pub use uses::Use;
pub use uses::find_uses;

use std::sync::Arc;

use crate::diagnostic::{Problems, Span, Spanned};
use crate::inventory::Inventory;
use crate::syntax::{Block, Declaration, Statement};
use crate::value::Type;
use checker::{Extent, Learned};
use collect::Declared;
use findings::Findings;
use symbol_table::Definition;

/// Checks a script together with all modules that it uses.
///
/// `modules` is everything used, read and in the order of use; `main` is the script. Findings
/// go to `problems`, to be sorted by the caller. There is a program whenever names and types
/// are sound: findings about safety do not take it away, so that they can be overridden.
pub fn check_scripts(
    modules: &[Module],
    main: &Module,
    inventory: &Inventory,
    problems: &mut Problems,
) -> Option<Program> {
    read_scripts(modules, main, inventory, problems).into_program()
}

/// The same, for who also wants to know what the names mean, as an editor does while somebody types.
pub fn read_scripts(
    modules: &[Module],
    main: &Module,
    inventory: &Inventory,
    problems: &mut Problems,
) -> Reading {
    let (modules, main) = implied::write_out(modules, main);
    let (modules, main) = (&*modules, &*main);
    let mut findings = Findings::new(problems);
    if main.script.statements.is_empty() {
        findings.push(UseError::EmptyScript {
            at: Span::new(main.base, main.base),
        });
    }
    let declared = collect::collect_declarations(modules, main, inventory, &mut findings);
    check_declared(modules, main, Extent::Whole, inventory, declared, &mut findings)
}

/// The same, with what the checks of earlier lines have found out about their values.
pub fn check_next_line(
    modules: &[Module],
    line: &Module,
    (earlier, known): (&[(String, Type)], KnownValues),
    inventory: &Inventory,
    problems: &mut Problems,
) -> Option<Program> {
    let (modules, line) = implied::write_out(modules, line);
    let (modules, line) = (&*modules, &*line);
    let mut findings = Findings::new(problems);
    let mut declared = collect::collect_declarations(modules, line, inventory, &mut findings);
    for statement in &line.script.statements {
        if let Statement::Declaration(declaration) = &statement.node {
            uses::refuse_in_session(declaration, statement.span, &mut findings);
        }
    }
    let given = earlier
        .iter()
        .zip(0..)
        .map(|((name, kind), at)| ParameterDefinition {
            name: name.clone(),
            kind: kind.clone(),
            is_rest: false,
            default: None,
            says: None,
            // The checker tells values apart by their places.
            span: Span::new(at, at),
        });
    declared.parameters = given.collect();
    declared.earlier = known;
    check_declared(modules, line, Extent::Line, inventory, declared, &mut findings).into_program()
}

fn check_declared(
    modules: &[Module],
    main: &Module,
    extent: Extent,
    inventory: &Inventory,
    declared: Declared,
    findings: &mut Findings,
) -> Reading {
    services::check_order(&declared, findings);
    services::check_domains(&declared, inventory, findings);
    shadows::check_shadows(modules, main, &declared, findings);
    for module in modules.iter().chain([main]) {
        shadows::check_mapped_groups(module, inventory, findings);
    }
    let mut learned = definitions::check_bodies(main, extent, inventory, &declared, findings);
    definitions::check_calls(&declared, &mut learned, findings);
    definitions::check_groups(inventory, &declared, &learned, findings);
    if extent == Extent::Whole {
        definitions::report_unused(main, &declared, &learned, findings);
    }
    let body = body_of(main);
    if extent == Extent::Whole {
        lints::idle::report_idle_texts(&body, findings);
    }
    for module in modules
        .iter()
        .filter(|module| !module.is_built_in())
        .chain([main])
    {
        lints::report_module(module, &declared, findings);
        note_doubts(&module.script.statements, &mut learned);
        let inline = lints::find_inline::<crate::syntax::CommandCall>(&module.script.statements);
        for call in inline.into_iter().filter(|it| it.acts) {
            let at = call.command.span;
            findings.push_overridable(lints::Misreading::Ignored(lints::Ignored::InlineRun).at(at));
            if learned.commands.get(&at).is_some_and(|it| !it.impact.is_empty()) {
                findings.push_overridable(error::EffectError::ActsWhileLooking {
                    what: "this `run`".to_owned(),
                    place: "an expression",
                    at,
                    help: "make it a statement of its own, so that the guards see it".to_owned(),
                });
            }
        }
    }
    let input = safety::SafetyInput {
        inventory,
        declared: &declared,
        learned: &learned,
        extent,
    };
    let paces = safety::check_safety(&body, &main.name, &input, findings);
    let seen = std::mem::take(&mut learned.seen);
    let program = Program {
        written: modules.iter().chain([main]).cloned().collect(),
        paces,
        ..make_program(declared, learned, main, body, inventory)
    };
    // It follows the calls of verbs, which may form a circle in a broken script.
    if !findings.is_broken {
        changed::refuse_idle_changed(&program, findings);
    }
    findings.mask(inventory.secrets());
    Reading::new(program, !findings.is_broken, seen)
}

/// What a script does: its statements without the declarations.
fn body_of(main: &Module) -> Block {
    let is_declaration = |statement: &Statement| matches!(statement, Statement::Declaration(_));
    let statements = main.script.statements.iter();
    statements
        .filter(|statement| !is_declaration(&statement.node))
        .cloned()
        .collect()
}

/// What a script promises, each as a `require`.
fn promises_of(main: &Module) -> Block {
    let promise = |written: &Spanned<Statement>| match &written.node {
        Statement::Declaration(declaration) => match &**declaration {
            Declaration::Promise { test, otherwise } => {
                let (test, otherwise) = (test.clone(), otherwise.clone());
                Some(Spanned::new(Statement::Require { test, otherwise }, written.span))
            }
            _ => None,
        },
        _ => None,
    };
    main.script.statements.iter().filter_map(promise).collect()
}

/// Notes where a run must doubt a value that would otherwise help it past a guard.
fn note_doubts(root: &dyn crate::syntax::Tree, learned: &mut checker::Learned) {
    let definitions = value_source::Definitions::of(root);
    let verdicts = verdicts::find_verdicts(root, &definitions);
    learned
        .refusals
        .extend(verdicts::find_refusals(&verdicts, &definitions));
    learned
        .required_differences
        .extend(verdicts::find_required_differences(root, &definitions));
    let judged_lines = blank_lines::find_judged_lines(root, &definitions, &verdicts);
    learned.doubts_rows.extend(judged_lines);
    let inline = lints::find_inline(root);
    learned.doubts_rows.extend(blank_rows::find_uses_of_blank_rows(
        root,
        &definitions,
        &verdicts,
        &inline,
    ));
}

fn make_program(
    mut declared: Declared,
    learned: Learned,
    main: &Module,
    body: Block,
    inventory: &Inventory,
) -> Program {
    for (index, entry) in declared.guards.entries.iter_mut().enumerate() {
        entry.item.uses_node = learned.uses_node.contains(&Definition::Guard(index));
    }
    for (index, entry) in declared.verbs.entries.iter_mut().enumerate() {
        entry.item.uses_node |= learned.uses_node.contains(&Definition::Verb(index));
    }
    for (entry, (kind, _)) in declared.constants.entries.iter_mut().zip(learned.constants) {
        entry.item.kind = kind;
    }
    let mut picking_sorts = learned.picking_sorts;
    if learned.picks_from_any_sort {
        picking_sorts.extend(learned.passed_sorts.into_iter().map(|it| (it, false)));
    }
    let models = declared.models.into_iter().map(|entry| entry.item);
    Program {
        title: declared.title,
        inventory_secrets: inventory.secrets().clone(),
        module: main.name.clone(),
        parameters: declared.parameters,
        body,
        promises: promises_of(main),
        facts: declared.facts.into_map(),
        guards: declared.guards.into_map(),
        services: declared.services.into_map(),
        verbs: declared.verbs.into_map(),
        constants: declared.constants.into_map(),
        sorted: Default::default(),
        models: models.map(Arc::new).collect(),
        groups: declared.groups.into_iter().collect(),
        reads_limit: learned.limit_readers.contains(&main.name),
        bystanders: declared.visibility.bystanders.clone(),
        settings: declared.settings,
        bypasses: declared.bypasses,
        looking: learned.looking,
        placements: learned.placements,
        path_parameters: learned.path_parameters,
        placed_parameters: learned.placed_parameters,
        picking_sorts,
        named_values: learned.named_values,
        item_fields: learned.item_fields,
        word_types: learned.word_types,
        value_types: learned.value_types,
        one_line: learned.one_line,
        doubts_rows: learned.doubts_rows,
        refusals: learned.refusals,
        required_differences: learned.required_differences,
        exceptions: learned.exceptions,
        nonempty: learned.nonempty,
        typed_variables: learned.typed_variables,
        commands: learned.commands,
        opacity: learned.opacity,
        disturbing: learned.disturbing,
        paces: Default::default(),
        suggested: declared.visibility.suggested.clone(),
        judged: Arc::default(),
        written: Vec::new(),
    }
}
