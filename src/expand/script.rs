use std::collections::{BTreeMap, HashSet};
use std::time::Duration;

use super::codegen_context::{CodegenContext, Target};
use super::expander::Expander;
use super::guards::inventory::tables_with;
use super::inputs::Parameters;
use super::names::Library;
use super::steps::lines::{all_of, block, comment, scope_without_status, single};
use super::steps::lock::check_lock;
use super::steps::own::{function, secrets_function};
use super::{ExpandError, ShellFeatures, library_for, shell_library};
use crate::diagnostic::SourceMap;
use crate::inventory::{NodeName, NodeSet, SshSettings};
use crate::library::RELAY_PROGRAM;
use crate::plan::{Plan, Step, StepKind};
use crate::syntax::ServiceAction;

/// The variables that the shell library keeps, and what they are at the beginning.
const VARIABLES: [(&str, &str); 40] = [
    ("answer_path", "''"),
    ("node", "''"),
    ("body", "0"),
    ("begun", "0"),
    ("depth", "0"),
    ("on", "''"),
    ("tolerated", "0"),
    ("starts", "''"),
    ("on_nodes", "''"),
    ("local", "''"),
    ("batch", "''"),
    ("last_nodes", "''"),
    ("sizes", "''"),
    ("hands", "0"),
    ("any_rank", "0"),
    ("any_done", "''"),
    ("last", "t"),
    ("kind", "''"),
    ("trouble", "''"),
    ("help", "''"),
    ("trouble_node", "''"),
    ("cleanups", "''"),
    ("cleaning", "''"),
    ("deadline", "''"),
    ("deadlines", "''"),
    ("retries", "''"),
    ("firsts", "''"),
    ("first_kinds", "''"),
    ("outage", "''"),
    ("outages", "''"),
    ("losing", "''"),
    ("lost", "''"),
    ("due", "''"),
    ("together", "''"),
    ("held", "''"),
    ("key", "''"),
    ("in_section", "''"),
    ("instance", "''"),
    ("skip_held", "''"),
    ("as_root", "''"),
];
/// Those of them that each `on` has for itself.
const SAVED: [&str; 14] = [
    "node",
    "body",
    "on",
    "tolerated",
    "starts",
    "on_nodes",
    "local",
    "batch",
    "last_nodes",
    "sizes",
    "hands",
    "any_rank",
    "any_done",
    "as_root",
];

/// How a plan is expanded.
#[derive(Debug, Clone, Default)]
pub struct Expansion {
    /// The runbook's file, as it was given.
    pub file: String,
    /// Where the inventory comes from, in words.
    pub inventory: String,
    /// What the runbook says of itself, in lines.
    pub about: Vec<String>,
    /// Loops instead of a copy for each node.
    pub fold: bool,
    /// Only these nodes are acted on.
    pub limit: Option<NodeSet>,
    /// How many nodes at once at most; 0 is 32.
    pub fan_out: usize,
    /// How long an act may take that does not say itself.
    pub timeout: Option<Duration>,
    /// Guards, findings and budgets that are overridden: the name, on which node only, and why.
    pub overrides: Vec<(String, Option<NodeName>, String)>,
    /// The parameters as they were given, as text.
    pub given: BTreeMap<String, String>,
    /// The configuration file of `ssh`, instead of the inventory's.
    pub ssh_config: Option<String>,
    /// Why the script takes no maintenance lock.
    pub without_lock: Option<String>,
}

/// Writes a plan as a plain POSIX shell script.
///
/// # Errors
///
/// [`ExpandError`] for what cannot be said in one.
pub fn expand_plan(plan: &Plan, sources: &SourceMap, options: &Expansion) -> Result<String, ExpandError> {
    check_lock(plan, options)?;
    let plan = &*plan.under_limit(options.limit.as_ref());
    let mut expander = Expander::new(plan, sources, options);
    let mut context = CodegenContext::fresh(&plan.program.module, Target::Nowhere);
    let parameters = expander.parameters_of(&mut context)?;
    let compared = expander.compare_inventory()?;
    let steps = expander.steps(&context, &plan.steps, false)?;
    let steps = scope_without_status(&plan.steps, steps);
    let mut body = expander.check_limit();
    if ShellFeatures::of(plan, options, false).has_secrets {
        body.push(vec!["read_secret_settings".to_owned()]);
    }
    body.extend(compared);
    body.push(if body.is_empty() {
        steps
    } else {
        block("{", steps, "}")
    });
    if expander
        .services
        .iter()
        .any(|(service, _)| plan.watches_for_crashes(service))
    {
        body.push(vec!["check_for_crashes".to_owned()]);
    }
    let mut body = all_of(body);
    if takes_down(&plan.steps) {
        body.push("end_stops".to_owned());
    }
    let runbook = block("runbook() {", body, "}");
    let services = expander.write_services()?;
    let script = expander.put_together(parameters, runbook, &services);
    expander.check_settings(&script)?;
    Ok(script)
}

/// The program that reads on for a daemon.
fn relay_function(is_needed: bool) -> String {
    if !is_needed {
        return String::new();
    }
    format!(
        "# Keeps reading the output of a daemon that a command starts; `quorate run` sends the same.\n\
         relay_program() {{\n    cat <<'END_OF_PROGRAM'\n{RELAY_PROGRAM}END_OF_PROGRAM\n}}"
    )
}

/// The program that reports which services a command restarts.
fn observer_function(is_needed: bool) -> String {
    if !is_needed {
        return String::new();
    }
    let program = &*crate::library::OBSERVER_PROGRAM;
    format!("observer_program() {{\n    cat <<'END_OF_PROGRAM'\n{program}\nEND_OF_PROGRAM\n}}")
}

/// Whether any step stops a service, for a while or for good.
fn takes_down(steps: &[Step]) -> bool {
    crate::plan::steps_within(steps).any(|step| match &step.kind {
        StepKind::Service(call) => {
            matches!(call.action.node, ServiceAction::Stop | ServiceAction::Restart)
        }
        StepKind::Leave(..) => true,
        _ => false,
    })
}

impl Expander<'_> {
    fn put_together(
        &mut self,
        mut parameters: Parameters,
        runbook: Vec<String>,
        services: &[Vec<String>],
    ) -> String {
        // What is done, and what blocks owe.
        let mut done = vec![runbook];
        done.extend(self.step_functions.iter().cloned());
        let mut own = vec![
            self.groups_function(),
            self.overrides_function(),
            self.log_in_function(),
            self.environment_function(),
            secrets_function(&parameters.secrets),
        ];
        own.extend(self.installation_tables());
        own.extend(self.dispatchers());
        own.extend(self.shell_functions.clone());
        let (plan, read) = (self.plan, std::mem::take(&mut self.variables.names));
        let variables = plan
            .inventory
            .variable_names()
            .filter(|name| read.contains(*name));
        let inventory = tables_with(&plan.inventory, &Vec::from_iter(variables), |name, text, node| {
            Some(self.variable_code(name, text, Some(node)))
        });
        self.add_secret_inputs(&mut parameters);
        let parameters = &parameters;
        let mut main = self.main(parameters);
        let leaves_daemons = self.leaves_daemons;
        let texts = shell_library(ShellFeatures::of(self.plan, self.options, leaves_daemons));
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        let parts = [
            Library::of(&done),
            Library::of(services),
            Library::of(&own),
            Library::read(&texts),
        ];
        let used = Library::joined(&parts).names_used_by(&main.join("\n"));
        if used.contains("answer_all") {
            let fan_out = match self.options.fan_out {
                0 => 32,
                given => given,
            };
            main.insert(0, format!("fan_out={fan_out}"));
        }
        let [runbook, services, own, shell] = parts.map(|part| part.only(&used));
        let given: Vec<&str> = parameters.bound.iter().map(String::as_str).collect();
        let bound = self.names.given().filter(|name| !given.contains(name));
        let start = initial_values(&[&runbook, &services, &own, &shell], bound);
        let functions = self.functions.text();
        let questions = self
            .questions
            .text(&[runbook.as_str(), &services, &own, &shell].concat());
        let library = library_for(&format!("{functions}\n{questions}\n{inventory}"));
        let mut head = self.header(parameters);
        head.extend(needed_programs(&library));
        // A script that evaluates nothing needs no awk program.
        let evaluates = used.contains("evaluate");
        let awk = |text: String| if evaluates { text } else { String::new() };
        let sections = [
            head.join("\n"),
            title("What is done, in order"),
            runbook,
            if services.is_empty() {
                String::new()
            } else {
                title("The budgets of services and their hooks")
            },
            services,
            awk(title(
                "Facts, guards and conditions: an awk program and its numbered questions",
            )),
            awk(format!(
                "awk_of_runbook() {{\n    cat <<'END_OF_AWK'\n{functions}\n{questions}END_OF_AWK\n}}"
            )),
            title("Helper functions; the steps themselves are above"),
            own,
            start,
            shell,
            self.lock_function().join("\n"),
            if used.contains("wrap_for_systemd") {
                super::installation::unit_function()
            } else {
                String::new()
            },
            observer_function(used.contains("begin_observed")),
            relay_function(leaves_daemons && !self.plan.inventory.is_simulated),
            awk(format!(
                "awk_library() {{\n    cat <<'END_OF_AWK'\n{inventory}\n{library}END_OF_AWK\n}}"
            )),
            main.join("\n"),
        ];
        let sections = sections.into_iter().map(|section| section.trim_end().to_owned());
        let kept: Vec<String> = sections.filter(|section| !section.is_empty()).collect();
        let mut text = kept.join("\n\n");
        text.push('\n');
        text
    }

    fn header(&self, parameters: &Parameters) -> Vec<String> {
        let inventory = &self.plan.inventory;
        let title = self
            .plan
            .program
            .title
            .clone()
            .unwrap_or_else(|| self.options.file.clone());
        let mut lines = vec![
            "#!/bin/sh".to_owned(),
            comment(&format!("{title}, for the cluster {}", inventory.name)),
        ];
        if inventory.is_simulated {
            lines.push("# SIMULATED: the nodes are those of quorate's simulated cluster.".to_owned());
        }
        lines.push("#".to_owned());
        lines.extend(self.options.about.iter().map(|line| comment(line)));
        if !self.options.about.is_empty() {
            lines.push("#".to_owned());
        }
        let settings: String = parameters
            .named
            .iter()
            .map(|(name, _)| format!(" [{name}=VALUE]"))
            .collect();
        lines.push(comment(&format!(
            "Written by quorate {} from {} and {}.",
            env!("CARGO_PKG_VERSION"),
            self.options.file,
            self.options.inventory
        )));
        lines.push(
            "# It does what `quorate run` does with them, and needs a POSIX shell, awk, ssh and timeout."
                .to_owned(),
        );
        lines.extend(
            [
                "#".to_owned(),
                format!("# How to run it:  sh FILE{settings}"),
                "#   QUORATE_YES=1                    answers each `confirm` with yes".to_owned(),
                "#   QUORATE_ANSWERS='NAME=yes ...'   answers questions by their names".to_owned(),
                "#   QUORATE_ASK=PROGRAM              asks PROGRAM KIND NAME NODE TEXT, which prints yes, no or later".to_owned(),
            ],
        );
        if inventory.is_simulated {
            lines.push(
                "#   QUORATE_SIMULATED=1              says that `ssh` is a stand-in here, and reaches no real host"
                    .to_owned(),
            );
        }
        lines.extend(self.lock_header());
        lines.extend(
            [
                "# How it ends: 0 done, 1 a step failed, 2 usage, 4 a guard refused, 5 a node could not be reached,".to_owned(),
                "#   6 an outcome is unknown, 8 declined, 9 parked at a manual step, 130 interrupted.".to_owned(),
                "#".to_owned(),
                "# Each `ssh NODE 'command'` runs on that node, in the order given here;".to_owned(),
                "# a line `limit=...` before it sets its time limit. Steps are listed under FILE:LINE of the runbook.".to_owned(),
                "# `goes_on` ends the script between two steps if you have pressed Ctrl-C.".to_owned(),
                "# `require N` and `wait_until N` evaluate question N with the facts and guards below.".to_owned(),
            ],
        );
        let has_turns = self
            .step_functions
            .iter()
            .flatten()
            .any(|line| line.starts_with("turn_"));
        lines.extend(
            has_turns
                .then(|| "# Each function `turn_N` below has the steps of an `on` for one node.".to_owned()),
        );
        lines.extend([
            "LC_ALL=C".to_owned(),
            "export LC_ALL".to_owned(),
            String::new(),
            format!("cluster={}", single(&inventory.name)),
        ]);
        lines.extend(parameters.top.clone());
        lines
    }

    /// What runs everything; it stands last, since the shell must know all functions before.
    fn main(&self, parameters: &Parameters) -> Vec<String> {
        let mut lines = vec![
            format!(
                "act_limit={}",
                self.options
                    .timeout
                    .map_or(300, |timeout| timeout.as_secs().max(1))
            ),
            format!(
                "simulated={}",
                if self.plan.inventory.is_simulated {
                    "yes"
                } else {
                    "''"
                }
            ),
        ];
        let ssh = &self.plan.inventory.ssh;
        let seconds = |length: Option<Duration>, usual: Duration| length.unwrap_or(usual).as_secs().max(1);
        lines.push(format!(
            "connect_limit={}",
            seconds(ssh.connect_limit, SshSettings::CONNECT_LIMIT)
        ));
        lines.push(format!(
            "alive_interval={}",
            seconds(ssh.alive_interval, SshSettings::ALIVE_INTERVAL)
        ));
        let local = self.plan.inventory.nodes().filter(|node| node.login.is_local);
        let local: Vec<&str> = local.map(|node| node.name.as_str()).collect();
        lines.push(format!("local_nodes={}", single(&local.join(" "))));
        lines.extend(self.lock_settings());
        let mut choices: Vec<String> = parameters
            .named
            .iter()
            .map(|(name, variable)| format!("{name}=*) {variable}=${{argument#*=}} ;;"))
            .collect();
        choices.push("*)".to_owned());
        choices.push(
            "    printf '%s\\n' \"$argument: no such parameter; see the head of this script\" >&2".to_owned(),
        );
        choices.push("    exit 2".to_owned());
        choices.push("    ;;".to_owned());
        lines.extend(block(
            "for argument in \"$@\"; do",
            block("case $argument in", choices, "esac")
                .into_iter()
                .map(|line| line.strip_prefix("    ").map_or(line.clone(), str::to_owned))
                .collect(),
            "done",
        ));
        lines.push("start".to_owned());
        lines.extend(parameters.read.clone());
        let title = self.plan.program.title.clone().unwrap_or_default();
        let simulated = if self.plan.inventory.is_simulated {
            "  SIMULATED"
        } else {
            ""
        };
        lines.push(format!(
            "say {}",
            single(format!("cluster {}{simulated}  runbook {title}", self.plan.inventory.name).trim_end())
        ));
        lines.push("run_shielded".to_owned());
        lines
    }
}

/// The function that gives variables their first values, those that a script reads.
fn initial_values<'a>(texts: &[&str], bound: impl Iterator<Item = &'a str>) -> String {
    let is_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let lines = texts.iter().flat_map(|text| text.lines());
    let code: String = lines
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| [line, "\n"])
        .collect();
    let code = code.replace("\\$", "");
    let read = code.split('$').skip(1).map(|rest| {
        let rest = rest.strip_prefix('{').unwrap_or(rest);
        rest.split(|letter| !is_name(letter)).next().unwrap_or_default()
    });
    let read: HashSet<&str> = read.collect();
    let is_read = |name: &str| read.contains(name);
    let saved: Vec<&str> = SAVED.into_iter().filter(|name| is_read(name)).collect();
    let mut lines: Vec<String> = VARIABLES
        .iter()
        .filter(|(name, _)| is_read(name))
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    lines.extend(
        bound
            .filter(|name| is_read(name))
            .map(|name| format!("{name}=''")),
    );
    lines.push(format!("saved_names={}", single(&saved.join(" "))));
    function("The state at the start.", "set_initial_values", lines).join("\n")
}

/// Refuses to begin where a program is missing.
fn needed_programs(library: &str) -> Vec<String> {
    let json = if library.contains("function json_program(") {
        " jq"
    } else {
        ""
    };
    let refusal = [
        "if ! command -v \"$program\" >/dev/null; then",
        "    printf '%s\\n' \"this script needs $program, which is not installed here\" >&2",
        "    exit 2",
        "fi",
    ];
    let refusal = refusal.map(str::to_owned).to_vec();
    let mut lines = vec![String::new()];
    lines.extend(block(
        &format!("for program in awk ssh timeout{json}; do"),
        refusal,
        "done",
    ));
    lines
}

fn title(text: &str) -> String {
    format!("# ==== {text}")
}
