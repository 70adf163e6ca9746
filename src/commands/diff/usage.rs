//! Which variables, verbs and guards of a version its protections depend on.
//!
//! Names are compared without their scope. That can only make too much count as a protection.

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};

use super::line::head_of;
use super::version::Version;
use crate::check::VerbDefinition;
use crate::check::conventions::is_take_out_verb;
use crate::syntax::{
    Block, CommandCall, Declaration, Expression, GuardCall, On, SimpleWord, Statement, Tree, Variable,
    VerbCall, find_all,
};

/// The options of a command that only carry data.
pub(super) const DATA_OPTIONS: [&str; 4] = ["input", "input-file", "output-file", "preview"];

pub(super) struct Usage<'v> {
    pub version: &'v Version,
    /// The variables that decide a check, a limit, a condition or a set of nodes.
    pub deciding_variables: HashSet<String>,
    /// The verbs that run in a cleanup or a hook, or when a host leaves.
    pub protecting_verbs: HashSet<String>,
    /// The guards whose "no" does not stop the run, but chooses what it does.
    pub choosing_guards: HashSet<String>,
    deciding_verbs: RefCell<HashMap<(String, String), bool>>,
}

/// Names, and the names that each of them depends on.
#[derive(Default)]
struct Graph {
    roots: Vec<String>,
    edges: HashMap<String, Vec<String>>,
}

impl Graph {
    fn link(&mut self, name: &str, to: Vec<String>) {
        self.edges.entry(name.to_owned()).or_default().extend(to);
    }

    fn reached(mut self) -> HashSet<String> {
        let mut reached = HashSet::new();
        while let Some(name) = self.roots.pop() {
            self.roots.extend(self.edges.remove(&name).unwrap_or_default());
            reached.insert(name);
        }
        reached
    }
}

fn without_module(name: &str) -> String {
    name.rsplit('.').next().unwrap_or(name).to_owned()
}

fn variables(tree: &dyn Tree) -> Vec<String> {
    Vec::from_iter(find_all::<Variable>(tree).iter().map(|it| it.name.node.clone()))
}

fn verbs(tree: &dyn Tree) -> Vec<String> {
    Vec::from_iter(
        find_all::<VerbCall>(tree)
            .iter()
            .map(|it| without_module(&it.name.node)),
    )
}

fn guards(tree: &dyn Tree) -> Vec<String> {
    Vec::from_iter(
        find_all::<GuardCall>(tree)
            .iter()
            .map(|it| without_module(&it.name.node)),
    )
}

impl<'v> Usage<'v> {
    pub fn of(version: &'v Version) -> Usage<'v> {
        let mut usage = Usage {
            version,
            deciding_variables: HashSet::new(),
            protecting_verbs: HashSet::new(),
            choosing_guards: HashSet::new(),
            deciding_verbs: RefCell::default(),
        };
        let (mut protecting, mut choosing) = (Graph::default(), Graph::default());
        for file in version.own_files() {
            let deciding = usage.find_deciding(&file.module, file.statements());
            usage.deciding_variables.extend(deciding);
            for statement in find_all::<Statement>(file.statements()) {
                match statement {
                    Statement::Undo { .. } | Statement::Finally(_) => {
                        protecting.roots.extend(verbs(statement))
                    }
                    Statement::Try { otherwise, .. } => protecting.roots.extend(verbs(otherwise)),
                    Statement::Wait {
                        otherwise,
                        as_long_as,
                        ..
                    } => {
                        protecting.roots.extend(verbs(otherwise));
                        choosing.roots.extend(guards(as_long_as));
                    }
                    Statement::Declaration(declaration) => match &**declaration {
                        Declaration::Service(service) => protecting.roots.extend(verbs(service)),
                        Declaration::Guard(guard) => choosing.link(&guard.name.node, guards(guard)),
                        Declaration::Verb(verb) => {
                            let name = &verb.name.node;
                            protecting.link(name, verbs(verb));
                            protecting
                                .roots
                                .extend(is_take_out_verb(name).then(|| name.clone()));
                        }
                        _ => {}
                    },
                    _ => {}
                }
            }
            for expression in find_all::<Expression>(file.statements()) {
                if let Expression::Holds(call) = expression {
                    choosing.roots.push(without_module(&call.name.node));
                }
            }
        }
        usage.protecting_verbs = protecting.reached();
        usage.choosing_guards = choosing.reached();
        usage
    }

    fn find_deciding(&self, module: &str, block: &Block) -> HashSet<String> {
        let mut graph = Graph::default();
        for statement in find_all::<Statement>(block) {
            match statement {
                Statement::Let { name, value } => graph.link(&name.node, variables(value)),
                Statement::Declaration(declaration) => match &**declaration {
                    Declaration::Param { parameter, .. } => {
                        graph.link(&parameter.name.node, variables(parameter))
                    }
                    Declaration::Verb(_) | Declaration::Simulate(_) => {}
                    _ => graph.roots.extend(variables(statement)),
                },
                Statement::Undo { .. } | Statement::Finally(_) => graph.roots.extend(variables(statement)),
                Statement::Require { test, .. } => graph.roots.extend(variables(test)),
                Statement::Check { condition, .. } => graph.roots.extend(variables(condition)),
                Statement::Simple(SimpleWord::Note | SimpleWord::Show | SimpleWord::Fail, _) => {}
                Statement::Command(call) if call.acts => {}
                Statement::Verb(call) if !self.arguments_decide(module, &call.name.node) => {}
                _ => graph.roots.extend(variables(&head_of(statement))),
            }
        }
        // These can also be inside an expression.
        for call in find_all::<CommandCall>(block) {
            let options = call.named.iter();
            let options = options.filter(|(name, _)| !DATA_OPTIONS.contains(&name.node.as_str()));
            graph
                .roots
                .extend(options.flat_map(|(_, value)| variables(value)));
            graph.roots.extend(variables(&call.done_when));
            if !call.acts {
                graph.roots.extend(variables(call));
            }
        }
        for on in find_all::<On>(block) {
            graph.roots.extend(variables(&head_of(on)));
        }
        graph.reached()
    }

    /// Whether a protection in a verb depends on one of its parameters. Of an unknown verb, it may.
    pub fn arguments_decide(&self, module: &str, name: &str) -> bool {
        let Some(verb) = self.version.program.verb(module, name) else {
            return true;
        };
        let key = (verb.module.clone(), verb.name.clone());
        if let Some(known) = self.deciding_verbs.borrow().get(&key) {
            return *known;
        }
        // This answer ends a cycle of calls.
        self.deciding_verbs.borrow_mut().insert(key.clone(), true);
        let deciding = self.find_deciding(&verb.module, &verb.body);
        let decides =
            has_protecting_head(verb) || verb.parameters.iter().any(|it| deciding.contains(&it.name));
        self.deciding_verbs.borrow_mut().insert(key, decides);
        decides
    }

    /// Whether `is_wanted` holds for a statement in `tree`, or in a verb that it calls.
    pub fn reaches(&self, module: &str, tree: &dyn Tree, is_wanted: fn(&Statement) -> bool) -> bool {
        let (mut left, mut seen) = (vec![(module, tree)], HashSet::new());
        while let Some((module, tree)) = left.pop() {
            if find_all::<Statement>(tree).into_iter().any(is_wanted) {
                return true;
            }
            for call in find_all::<VerbCall>(tree) {
                if let Some(verb) = self.version.program.verb(module, &call.name.node)
                    && seen.insert((&verb.module, &verb.name))
                {
                    left.push((&verb.module, &verb.body));
                }
            }
        }
        false
    }
}

fn has_protecting_head(verb: &VerbDefinition) -> bool {
    verb.irreversible || verb.done_when.is_some() || !verb.memberships.is_empty()
}
