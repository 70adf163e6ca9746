use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::{Arc, OnceLock, RwLock};

use foldhash::HashMap;

use super::bypass::Bypasses;
use super::conventions::{Hook, names_leader};
use super::model::ModelDefinition;
use super::module::Module;
use super::settings::Settings;
use crate::diagnostic::{Span, Spanned};
use crate::guard::Budget;
use crate::inventory::Inventory;
use crate::syntax::{Block, Expression, GuardCall, Template, Test, Variable};
use crate::value::{Placement, Type};

/// A script whose names, types, effects and safety are settled.
#[derive(Debug, Clone, Default)]
pub struct Program {
    /// The runbook's name.
    pub title: Option<String>,
    /// The script's own module name, under which its names are looked up.
    pub module: String,
    /// What the script must be given.
    pub parameters: Vec<ParameterDefinition>,
    /// What is done, declarations left out.
    pub body: Block,
    /// What no act of it may break, as what a `require` would ask.
    pub promises: Block,
    /// What commands print on a simulated cluster; of two for one command the first counts.
    pub models: Vec<Arc<ModelDefinition>>,
    pub(super) facts: HashMap<String, Arc<FactDefinition>>,
    pub(super) guards: HashMap<String, Arc<GuardDefinition>>,
    pub(super) services: HashMap<String, Arc<ServiceDefinition>>,
    pub(super) verbs: HashMap<String, Arc<VerbDefinition>>,
    pub(super) constants: HashMap<String, Arc<Constant>>,
    pub(super) sorted: SortedDefinitions,
    /// Of each module: its group name → the inventory's.
    pub groups: HashMap<String, BTreeMap<String, String>>,
    pub(super) reads_limit: bool,
    /// The script and its modules as written, for the comments in them.
    pub written: Vec<Module>,
    /// The modules that are loaded only because the inventory lists their systems.
    pub bystanders: HashSet<String>,
    pub settings: Settings,
    pub(crate) inventory_secrets: Arc<crate::inventory::InventorySecrets>,
    /// The plain commands that go round what is declared.
    pub(super) bypasses: Bypasses,
    /// Parameters that are carried out where one only looks, and where that is.
    pub(super) looking: BTreeMap<String, &'static str>,
    /// What a value must be like at its place in a command or path, by where it is written. Most places have no rule.
    pub placements: BTreeMap<Span, Placement>,
    /// Those of them at which a parameter of the script stands.
    pub(super) placed_parameters: Vec<(String, Span)>,
    /// Where such a parameter must not be empty.
    pub(super) path_parameters: Vec<(String, Span)>,
    /// Each `sort` whose order decides which item a later `first` or `last` takes, and whether that is the last.
    pub(crate) picking_sorts: BTreeSet<(Span, bool)>,
    /// The values that a line of a session names.
    pub named_values: super::scope::KnownValues,
    /// The lists that may turn out to be one JSON object, each with the fields that are read from its items.
    pub(crate) item_fields: BTreeMap<Span, Vec<String>>,
    /// The variables that a command gets as several words or without quotes, by the place of their names.
    pub word_types: BTreeMap<Span, Type>,
    /// The types of the values of the user's `let`s and `for`s, by their places.
    pub value_types: BTreeMap<Span, Type>,
    /// The measured texts that name a file, and so are unknown if they have several lines.
    pub(crate) one_line: BTreeSet<Span>,
    /// The filters for which a row of unknown cells, or an empty last line, may or may not be a record.
    pub(crate) doubts_rows: BTreeSet<Span>,
    /// The operators of the comparisons that fail the run unless their sides differ.
    pub(crate) refusals: BTreeSet<Span>,
    /// Those of them behind a guard, which unreadable text must not pass.
    pub(crate) required_differences: BTreeSet<Span>,
    /// The operands that name the one item which a loop spares.
    pub(crate) exceptions: BTreeSet<Span>,
    /// The measured texts that are unknown if they are empty.
    pub(crate) nonempty: BTreeMap<Span, (EmptyMeaning, String)>,
    /// The inventory variables that are compared as a number or a boolean, by the place of their names.
    pub(crate) typed_variables: BTreeMap<Span, Type>,
    /// The `run` steps that affect services, or may with the values of parameters.
    pub(super) commands: BTreeMap<Span, super::impact::KnownCommand>,
    pub(super) opacity: BTreeMap<Span, Option<crate::shell::Opacity>>,
    /// Those of them that may restart something which they do not name.
    pub(super) disturbing: HashSet<Span>,
    pub(crate) paces: super::pace::Paces,
    /// The modules that are loaded only because the name of a group suggests their system.
    pub suggested: HashSet<String>,
    /// Commands with their values in which nothing was found: the same ones come again and again.
    pub(super) judged: Arc<RwLock<HashSet<String>>>,
}

/// A parameter of a script, fact, guard, service or verb.
#[derive(Debug, Clone, PartialEq)]
pub struct ParameterDefinition {
    /// Without the `$`.
    pub name: String,
    /// Its type; a `path...` is a list.
    pub kind: Type,
    /// Whether it takes all that is left (`path...`).
    pub is_rest: bool,
    /// What it is when nothing is given.
    pub default: Option<Spanned<Expression>>,
    /// What it is, in a sentence.
    pub says: Option<String>,
    /// Where it is declared.
    pub span: Span,
}

/// `module.name`, by which a definition is found from anywhere.
macro_rules! qualified_name {
    ($($definition:ty),*) => {$(
        impl $definition {
            pub fn qualified_name(&self) -> String {
                [&self.module, ".", &self.name].concat()
            }
        }
    )*};
}

qualified_name!(FactDefinition, GuardDefinition, ServiceDefinition, VerbDefinition);

impl ParameterDefinition {
    /// What it takes, for whoever is asked for it.
    pub fn describe(&self) -> String {
        match &self.says {
            Some(says) => format!("{}: {says}", self.kind),
            None => self.kind.to_string(),
        }
    }
}

/// A fact, checked.
#[derive(Debug, Clone)]
pub struct FactDefinition {
    /// Its name.
    pub name: String,
    /// The module whose names its body sees.
    pub module: String,
    /// What it must be given.
    pub parameters: Vec<ParameterDefinition>,
    /// What it yields.
    pub kind: Type,
    /// How it is measured.
    pub body: Block,
    /// Its doc comment.
    pub doc: Option<String>,
    /// Where it is declared.
    pub span: Span,
}

/// What an empty text would mean at its place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EmptyMeaning {
    /// It also holds for an empty list.
    NamesNoLeader,
    ExcludesNobody,
    SparesNothing,
    MatchesEverything,
    KeepsDefault,
    NamesAnotherFile,
}

impl EmptyMeaning {
    pub(crate) fn covers_lists(self) -> bool {
        self == EmptyMeaning::NamesNoLeader
    }

    pub(crate) fn describe(self, name: &str) -> String {
        let (bare, name) = (name.trim_start_matches('$'), format!("`{name}`"));
        match self {
            EmptyMeaning::NamesAnotherFile => crate::messages::empty_in_path(&bare),
            EmptyMeaning::NamesNoLeader => format!(
                "{name} is empty, as it would be during an election; if that is fine, make it a list with \
                 another name"
            ),
            EmptyMeaning::ExcludesNobody => crate::messages::empty_as_node(&name),
            EmptyMeaning::SparesNothing => format!(
                "{name} is empty, so every item differs from it; if that is fine, compare it with \
                 `\"\"` first"
            ),
            EmptyMeaning::MatchesEverything => format!(
                "{name} is empty, and as a pattern it would match everything; test for that first with `if`"
            ),
            EmptyMeaning::KeepsDefault => {
                format!("{name} is empty, and `copy` would ignore this option; test for that first with `if`")
            }
        }
    }
}

impl Program {
    /// How many keys of a sort need an unambiguous order, because only one end is used. Alphabetical order may break a
    /// tie in favour of the lowest name, but not of the highest: `r-9` sorts after `r-10`.
    pub(crate) fn picking_keys(&self, sort: Span, keys: &[(Spanned<String>, bool)]) -> usize {
        let mut count = 0;
        for picks_last in [false, true] {
            if self.picking_sorts.contains(&(sort, picks_last)) {
                let highest = keys.iter().rposition(|(_, is_down)| *is_down != picks_last);
                count = count.max(highest.unwrap_or(0) + 1);
            }
        }
        count
    }

    /// The `##` comment above a statement that begins with this keyword. A file's first comment describes the file.
    pub(crate) fn doc_of_statement(&self, keyword: &str, at: Span) -> Option<String> {
        self.written.iter().find_map(|module| {
            let rest = module.text.get(at.start.checked_sub(module.base)? as usize..)?;
            let is_first = module.script.statements.first()?.span.start == at.start;
            let doc = || module.script.doc_of(at, &module.text, module.base);
            (rest.starts_with(keyword) && !is_first).then(doc)?
        })
    }
}

/// The facts of `base` that read a clock.
pub(super) const CLOCK_FACTS: [&str; 2] = ["now", "age"];

impl FactDefinition {
    /// Whether the argument at this position is a command, whose values get quotes.
    pub(crate) fn takes_command(&self, index: usize) -> bool {
        let rest = self.parameters.last().filter(|it| it.is_rest);
        self.parameters
            .get(index)
            .or(rest)
            .is_some_and(|it| it.kind.holds_commands())
    }

    /// Whether it has a value inside `locally`: the time on the operator's machine, or what the host's block has changed.
    pub(crate) fn works_locally(&self) -> bool {
        self.reads_clock() || self.is_changed()
    }

    /// Whether it is `changed` of `files`.
    pub(crate) fn is_changed(&self) -> bool {
        self.module == "files" && self.name == super::conventions::CHANGED
    }

    /// Whether it is `now` or `age` of `base`.
    pub(crate) fn reads_clock(&self) -> bool {
        self.module == "base" && CLOCK_FACTS.contains(&self.name.as_str())
    }
}

/// A guard, checked.
#[derive(Debug, Clone)]
pub struct GuardDefinition {
    /// Its name.
    pub name: String,
    /// The module whose names its body sees.
    pub module: String,
    /// What it may be given.
    pub parameters: Vec<ParameterDefinition>,
    /// How it judges.
    pub body: Block,
    /// Whether it, or a fact or guard it asks, needs a `$node`.
    pub uses_node: bool,
    /// Its doc comment.
    pub doc: Option<String>,
    /// Where it is declared.
    pub span: Span,
}

/// A service, checked.
#[derive(Debug, Clone)]
pub struct ServiceDefinition {
    /// Its name.
    pub name: String,
    /// The module whose names its hooks see.
    pub module: String,
    /// What tells its instances apart.
    pub instance: Option<ParameterDefinition>,
    /// The inventory's group that it runs on.
    pub group: String,
    /// Who says which nodes are members, and how they are.
    pub members: Option<Members>,
    /// The command; `$action` and the instance are put in.
    pub command: Template,
    /// What its role may lose, and where that is written.
    pub budget: Option<Spanned<Budget>>,
    /// The percentage of its group that the budget stands for, if it is written as one.
    pub share: Option<u32>,
    /// `until GUARD`: gives a token back although the member is still away.
    pub until: Option<GuardCall>,
    /// `holding 12s`: for how long that guard must hold first.
    pub until_holding: Option<Spanned<Expression>>,
    /// `stands for "pkill mdsd"`: plain commands that go round this service.
    pub stands_for: Vec<Spanned<Template>>,
    /// Asked before a stop.
    pub before_stop: Block,
    /// Asked after a stop.
    pub after_stop: Block,
    /// Asked after a start.
    pub after_start: Block,
    /// What it needs.
    pub needs: Vec<Need>,
    /// Services that are started before it where both are.
    pub starts_after: Vec<String>,
    /// Services that are stopped before it where both are.
    pub stops_after: Vec<String>,
    /// A command that tells whether it is there at all: 0 present, 1 absent.
    pub optional: Option<Template>,
    /// Its doc comment.
    pub doc: Option<String>,
    /// Where it is declared.
    pub span: Span,
    /// Where its `before stop` is written, for labels.
    pub before_stop_span: Option<Span>,
}

impl ServiceDefinition {
    /// Whether anything is checked before it goes down.
    pub fn is_guarded(&self) -> bool {
        self.budget.is_some() || !self.before_stop.is_empty()
    }
}

/// `members are (mds | get host)` and `up when …`.
#[derive(Debug, Clone)]
pub struct Members {
    /// The table: what stands before the last `get`.
    pub rows: Spanned<Expression>,
    /// The fact that the table comes from; its rows are masked while a token is held.
    pub fact: String,
    /// The column of nodes.
    pub column: String,
    /// When a row's server is up; without it, when the row is there.
    pub up_when: Option<Spanned<Expression>>,
}

/// `needs X`, `needs X here`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Need {
    /// The service needed.
    pub service: String,
    /// On the same node, not within its budget in the cluster.
    pub on_same_node: bool,
}

/// A verb, checked.
#[derive(Debug, Clone)]
pub struct VerbDefinition {
    /// Its name.
    pub name: String,
    /// The module whose names its body sees.
    pub module: String,
    /// What it may be given.
    pub parameters: Vec<ParameterDefinition>,
    /// What it does, without its first lines `irreversible`, `joins` and `leaves`.
    pub body: Block,
    /// Whether it cannot be taken back.
    pub irreversible: bool,
    /// Whether its undos belong to the block that calls it.
    pub undoes_with_caller: bool,
    /// Which groups change by it.
    pub memberships: Vec<Membership>,
    /// What it is for, if quorate itself calls it.
    pub hook: Option<Hook>,
    /// What settles an unknown outcome of the commands in its body that do not say it themselves.
    pub done_when: Option<Spanned<Test>>,
    /// `stands for "pstorage rm-cs"`: plain commands that go round this verb.
    pub stands_for: Vec<Spanned<Template>>,
    /// Whether it needs a `$node`.
    pub uses_node: bool,
    /// Its doc comment.
    pub doc: Option<String>,
    /// Where it is declared.
    pub span: Span,
}

/// `joins GROUP as $host`, `leaves GROUP as $host`.
#[derive(Debug, Clone)]
pub struct Membership {
    /// `joins`, not `leaves`.
    pub joins: bool,
    /// The inventory's group.
    pub group: String,
    /// Who; `None` is `$node`.
    pub host: Option<Variable>,
    /// Where it is written.
    pub span: Span,
}

/// A constant of a module.
#[derive(Debug, Clone)]
pub struct Constant {
    /// The module whose names its value sees.
    pub module: String,
    /// What it is.
    pub value: Spanned<Expression>,
    /// Its type.
    pub kind: Type,
}

impl Program {
    /// The setting or client that `$name` means in `module`, unless a variable in scope has that name.
    pub fn setting(
        &self,
        module: &str,
        name: &str,
        inventory: &Inventory,
    ) -> Option<&super::settings::Setting> {
        self.settings.find(module, name, || {
            self.constant(module, name).is_some() || inventory.variables.contains_key(name)
        })
    }

    /// The command of a service for an action, with the unit or container that the inventory names.
    pub fn service_command<'p>(&'p self, service: &'p ServiceDefinition, action: &str) -> &'p Template {
        let unit = self.settings.unit(&service.module, &service.name);
        unit.and_then(|unit| unit.commands.get(action))
            .unwrap_or(&service.command)
    }

    /// Whether the script itself uses the group `outside_limit`.
    pub(crate) fn reads_limit(&self) -> bool {
        self.reads_limit
    }

    /// The fact called `name` as seen from `module`.
    pub fn fact(&self, module: &str, name: &str) -> Option<&Arc<FactDefinition>> {
        look_up(&self.facts, module, name)
    }

    /// Whether a bare name is a fact. Among rows, `age` without its argument is a column, even a missing one.
    pub(crate) fn names_fact(&self, module: &str, name: &str, is_among_rows: bool) -> bool {
        self.fact(module, name)
            .is_some_and(|fact| !is_among_rows || !fact.reads_clock() || fact.parameters.is_empty())
    }

    /// Whether a fact after which nodes go `last` is unknown if it names nobody, as during an election.
    pub fn must_name_node(&self, module: &str, name: &str) -> bool {
        self.fact(module, name).is_some_and(|it| {
            it.kind == Type::String || (names_leader(name) && !self.origin(it.span).is_standard())
        })
    }

    /// The names that a user's condition compares, and that can only be columns.
    pub(crate) fn compared_columns<'c>(
        &self,
        module: &str,
        condition: &'c Spanned<Expression>,
    ) -> Vec<&'c str> {
        match &condition.node {
            _ if self.origin(condition.span).is_standard() => Vec::new(),
            Expression::And(left, right) | Expression::Or(left, right) => {
                [left, right].map(|it| self.compared_columns(module, it)).concat()
            }
            Expression::Group(inner) | Expression::Not(inner) | Expression::Compare { left: inner, .. } => {
                self.compared_columns(module, inner)
            }
            Expression::Name(name) if name != "it" && !self.names_fact(module, name, true) => vec![name],
            _ => Vec::new(),
        }
    }

    /// The guard called `name` as seen from `module`.
    pub fn guard(&self, module: &str, name: &str) -> Option<&Arc<GuardDefinition>> {
        look_up(&self.guards, module, name)
    }

    /// The service called `name` as seen from `module`.
    pub fn service(&self, module: &str, name: &str) -> Option<&Arc<ServiceDefinition>> {
        look_up(&self.services, module, name)
    }

    /// The verb called `name` as seen from `module`.
    pub fn verb(&self, module: &str, name: &str) -> Option<&Arc<VerbDefinition>> {
        look_up(&self.verbs, module, name)
    }

    /// The constant called `name` as seen from `module`.
    pub fn constant(&self, module: &str, name: &str) -> Option<&Arc<Constant>> {
        look_up(&self.constants, module, name)
    }

    /// The inventory's name of the group that `module` calls `name`.
    pub fn group<'a>(&'a self, module: &str, name: &'a str) -> &'a str {
        self.groups
            .get(module)
            .and_then(|names| names.get(name))
            .map_or(name, String::as_str)
    }

    /// All services, each once, in order of their names.
    pub fn all_services(&self) -> Vec<&Arc<ServiceDefinition>> {
        all(&self.sorted.services, &self.services, |it| (&it.name, &it.module))
    }

    /// The services that the gate protects, in order of their names.
    pub fn guarded_services(&self) -> impl Iterator<Item = &Arc<ServiceDefinition>> {
        self.all_services().into_iter().filter(|it| it.is_guarded())
    }

    /// The group that truly holds the members of a service. Of the inventory's own system that is the one which
    /// its module names, whatever a script says that stands for it.
    pub fn real_group<'a>(&'a self, service: &'a ServiceDefinition, inventory: &Inventory) -> &'a str {
        let names = self.groups.get(&service.module).into_iter().flatten();
        let mut own = names
            .filter(|(_, given)| **given == service.group)
            .map(|(own, _)| own);
        let is_own = inventory
            .system
            .as_ref()
            .is_none_or(|system| *system == service.module);
        match own.next() {
            Some(own) if is_own && inventory.group(own).is_some() => own,
            _ => &service.group,
        }
    }

    /// All guards, each once, in order of their names.
    pub fn all_guards(&self) -> Vec<&Arc<GuardDefinition>> {
        all(&self.sorted.guards, &self.guards, |it| (&it.name, &it.module))
    }

    /// All facts, each once, in order of their names.
    pub fn all_facts(&self) -> Vec<&Arc<FactDefinition>> {
        all(&self.sorted.facts, &self.facts, |it| (&it.name, &it.module))
    }

    /// All verbs, each once, in order of their names.
    pub fn all_verbs(&self) -> Vec<&Arc<VerbDefinition>> {
        all(&self.sorted.verbs, &self.verbs, |it| (&it.name, &it.module))
    }
}

/// Each definition once, in order. A run asks for these lists at every step.
#[derive(Debug, Clone, Default)]
pub(super) struct SortedDefinitions {
    facts: OnceLock<Vec<Arc<FactDefinition>>>,
    guards: OnceLock<Vec<Arc<GuardDefinition>>>,
    services: OnceLock<Vec<Arc<ServiceDefinition>>>,
    verbs: OnceLock<Vec<Arc<VerbDefinition>>>,
}

/// Every definition stands under its full name, which has a dot.
fn all<'a, T>(
    sorted: &'a OnceLock<Vec<Arc<T>>>,
    map: &HashMap<String, Arc<T>>,
    name_of: impl Fn(&T) -> (&String, &String),
) -> Vec<&'a Arc<T>> {
    let sorted = sorted.get_or_init(|| {
        let full = map
            .iter()
            .filter(|(key, _)| key.contains('.') && !key.contains(' '));
        let mut found = Vec::from_iter(full.map(|(_, definition)| Arc::clone(definition)));
        found.sort_by(|left, right| name_of(left).cmp(&name_of(right)));
        found
    });
    sorted.iter().collect()
}

fn look_up<'a, T>(map: &'a HashMap<String, Arc<T>>, module: &str, name: &str) -> Option<&'a Arc<T>> {
    // Names are looked up at each step: to put them together so takes a third of what `format!` does.
    map.get(&[module, ".", name].concat())
        .or_else(|| map.get(name))
        .or_else(|| map.get(&[module, " ", name].concat()))
}
