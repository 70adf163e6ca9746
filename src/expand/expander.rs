use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use super::Expansion;
use super::awk::LIBRARY;
use super::guards::function::Function;
use super::names::{Library, Names, is_shell_word, slug};
use super::outlines::Outlines;
use super::runtime::{ShellFeatures, shell_library};
use crate::check::ServiceDefinition;
use crate::diagnostic::{SourceMap, Span};
use crate::evaluate::{Context, Frame, Groups, Measured, Stop};
use crate::inventory::{Inventory, NodeSet};
use crate::plan::{NodeLimit, Plan, StepKind};

/// What an expansion knows and has written so far.
pub(crate) struct Expander<'a> {
    pub plan: &'a Plan,
    pub sources: &'a SourceMap,
    pub options: &'a Expansion,
    /// The functions of the awk program.
    pub functions: Functions,
    /// The questions that the script puts to the awk program.
    pub questions: Questions,
    /// The names of the script's own variables.
    pub names: Names,
    /// The groups that a verb joins or leaves: they are known in the run alone.
    pub changing: BTreeSet<String>,
    /// The inventory without these groups, and without its secrets.
    pub fixed: Inventory,
    pub variables: super::inputs::UsedVariables,
    pub limit: NodeLimit,
    /// The services that are used, each with its name in the script.
    pub services: Vec<(Arc<ServiceDefinition>, String)>,
    /// Steps that are functions of their own, in the order of the runbook.
    pub step_functions: Vec<Vec<String>>,
    /// The names of those that run at the end of a block.
    pub cleanups: Vec<String>,
    /// The questions before `undo` blocks, as rows of a `case`.
    pub undo_rows: Vec<String>,
    /// The lists of nodes that have a variable: the group, its nodes as a word, and the variable.
    pub node_lists: Vec<(String, String, String)>,
    /// The functions that tell failure domains.
    pub domains: Vec<String>,
    /// What is known of each service, as rows of a `case`.
    pub service_rows: Vec<String>,
    /// The same for those with a budget.
    pub budget_rows: Vec<String>,
    /// The commands that `command_of` knows, by service and purpose.
    pub service_commands: BTreeMap<String, String>,
    /// The hooks that have a function: the kind of hook, and the service.
    pub hooks: Vec<(&'static str, String)>,
    /// The functions that `run_turn` calls.
    pub turns: BTreeSet<String>,
    /// Whether a command may leave a daemon behind.
    pub leaves_daemons: bool,
    /// Whether some value of type `command` has a text of its own for when it runs by itself.
    pub has_command_forms: bool,
    pub outlines: Outlines,
    /// The facts that give a command, which the script runs without checks.
    pub command_facts: Vec<String>,
    /// Whether the statement at hand names instances of a service.
    pub names_instances: bool,
    /// Whether a plain command may stop or restart a service.
    pub has_plain_stops: bool,
    /// Whether the script watches units that are no services.
    pub watches_units: bool,
    pub watches_hosts: bool,
    pub compares_hosts: bool,
    /// Functions of the shell that were written for this runbook.
    pub shell_functions: Vec<Vec<String>>,
}

impl<'a> Expander<'a> {
    pub fn new(plan: &'a Plan, sources: &'a SourceMap, options: &'a Expansion) -> Expander<'a> {
        let mut changing = BTreeSet::new();
        for step in plan.all_steps() {
            if let StepKind::Verb { verb, .. } = &step.kind {
                changing.extend(verb.memberships.iter().map(|membership| membership.group.clone()));
            }
        }
        let mut fixed = plan.inventory.without_groups(&changing);
        fixed.withholds_secrets = true;
        let library = shell_library(ShellFeatures::ALL).join("\n");
        Expander {
            plan,
            sources,
            options,
            functions: Functions {
                names: Names::of_awk(&LIBRARY),
                ..Functions::default()
            },
            questions: Questions::beside(&Library::read(&[&library])),
            names: Names::of_shell(&library),
            fixed,
            variables: Default::default(),
            limit: NodeLimit::new(plan, options.limit.as_ref()),
            changing,
            services: Vec::new(),
            step_functions: Vec::new(),
            cleanups: Vec::new(),
            undo_rows: Vec::new(),
            node_lists: Vec::new(),
            domains: Vec::new(),
            service_rows: Vec::new(),
            budget_rows: Vec::new(),
            service_commands: BTreeMap::new(),
            hooks: Vec::new(),
            turns: BTreeSet::new(),
            leaves_daemons: false,
            has_command_forms: false,
            outlines: Outlines {
                are_needed: plan.program.placements.values().any(|it| it.is_inner_command),
                ..Outlines::default()
            },
            command_facts: Vec::new(),
            names_instances: false,
            has_plain_stops: false,
            watches_units: false,
            watches_hosts: false,
            compares_hosts: false,
            shell_functions: Vec::new(),
        }
    }

    /// Evaluates something that hangs on nothing that is measured.
    pub fn compute<T>(
        &self,
        frame: &Frame,
        evaluate: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Option<T> {
        let (groups, measured) = (Groups::default(), Measured::default());
        let evaluator = Context {
            program: &self.plan.program,
            inventory: &self.fixed,
            groups: &groups,
            masks: &[],
            measured: &measured,
        };
        // What draws a warning is left to the script, which prints it when it gets there.
        evaluate(&evaluator, frame)
            .ok()
            .filter(|_| measured.notes.borrow().is_empty())
    }

    /// `file:line` of a place.
    pub fn place_of(&self, at: Span) -> String {
        match self.sources.place(at) {
            Some(place) => format!("{}:{}", place.file, place.line),
            None => String::new(),
        }
    }

    /// The nodes of a group, unless they change in the run.
    pub fn group(&self, name: &str) -> Option<&NodeSet> {
        self.fixed.group(name)
    }
}

/// The functions of the awk program that this runbook needs.
#[derive(Debug, Default)]
pub(crate) struct Functions {
    names: Names,
    written: HashMap<String, String>,
    texts: Vec<String>,
    counts: HashMap<String, usize>,
    /// Helpers that say the same are written once: what they do → their name.
    alike: HashMap<String, String>,
}

impl Functions {
    /// A name of its own: `fact_mds`.
    pub fn name(&mut self, kind: &str, name: &str) -> String {
        if !name.is_empty() {
            return self.names.take(&format!("{kind}_{name}"));
        }
        let count = self.counts.entry(kind.to_owned()).or_default();
        *count += 1;
        self.names.take(&format!("{kind}_{count}"))
    }

    /// What a variable of the language is called in a function.
    pub fn variable(&self, name: &str) -> String {
        let mut name = super::names::plain_name(name);
        while self.names.has(&name) {
            name.push_str("_v");
        }
        name
    }

    /// The function of a definition, if it is written already.
    pub fn known(&self, key: &str) -> Option<String> {
        self.written.get(key).cloned()
    }

    /// Remembers which function a definition has.
    pub fn remember(&mut self, key: &str, name: &str) {
        self.written.insert(key.to_owned(), name.to_owned());
    }

    /// Adds a function.
    pub fn add(&mut self, function: Function) {
        self.texts.push(function.write());
    }

    /// Adds a helper, unless there is one that does the same; the name of the one to call.
    pub fn add_helper(&mut self, mut function: Function) -> String {
        let name = std::mem::take(&mut function.name);
        let what = function.write();
        if let Some(known) = self.alike.get(&what) {
            return known.clone();
        }
        self.alike.insert(what, name.clone());
        function.name = name.clone();
        self.texts.push(function.write());
        name
    }

    /// All of them.
    pub fn text(&self) -> String {
        self.texts.join("\n")
    }
}

/// What the script asks the awk program, by name.
#[derive(Debug)]
pub(crate) struct Questions {
    lines: Vec<String>,
    /// The name for a wanted name and its code.
    names: HashMap<(String, String), String>,
    /// How many questions want a name.
    counts: HashMap<String, usize>,
    /// The library's own questions, and its functions: a script would take those along.
    reserved: BTreeSet<String>,
}

/// The questions of the shell library, and their answers.
const LIBRARY_QUESTIONS: [(&str, &str); 4] = [
    (
        "words",
        "put_words(import_value(ENVIRON[\"QUORATE_VALUE\"]), ENVIRON[\"QUORATE_NAME\"])",
    ),
    ("output", "put_value(step_output(ENVIRON[\"QUORATE_VALUE\"]))"),
    ("gathered", "put_gathered(ENVIRON[\"QUORATE_VALUE\"])"),
    ("folded", "put(fold_nodes(ENVIRON[\"QUORATE_VALUE\"]))"),
];

impl Questions {
    fn beside(library: &Library) -> Questions {
        let mut reserved = library.names();
        reserved.extend(LIBRARY_QUESTIONS.map(|(name, _)| name.to_owned()));
        Questions {
            lines: Vec::new(),
            names: HashMap::new(),
            counts: HashMap::new(),
            reserved,
        }
    }

    /// The name of a question, from how its answer is printed, what it is about, and the code that yields it.
    pub fn add(&mut self, print: &str, about: &str, code: &str) -> String {
        let mut wanted = slug(about);
        if self.reserved.contains(&wanted) || is_shell_word(&wanted) {
            wanted.push_str("-value");
        }
        let key = (wanted.clone(), format!("{print}({code})"));
        if let Some(name) = self.names.get(&key) {
            return name.clone();
        }
        let count = self.counts.entry(wanted.clone()).or_default();
        *count += 1;
        // No slug has a dot, so this name is free.
        let name = match *count {
            1 => wanted,
            count => format!("{wanted}.{count}"),
        };
        self.lines
            .push(format!("    if (question == \"{name}\") {}", key.1));
        self.names.insert(key, name.clone());
        name
    }

    /// The rule that answers them; `shell` is what asks.
    pub fn text(&self, shell: &str) -> String {
        let asked = LIBRARY_QUESTIONS
            .iter()
            .filter(|(name, _)| shell.contains(&format!("evaluate {name}")));
        let asked = asked.map(|(name, answer)| format!("    if (question == \"{name}\") {answer}\n"));
        format!(
            "BEGIN {{\n    question = ENVIRON[\"QUORATE_QUESTION\"]\n    place = ENVIRON[\"QUORATE_PLACE\"]\n    load()\n{}{}\n}}\n",
            asked.collect::<String>(),
            self.lines.join("\n")
        )
    }
}
