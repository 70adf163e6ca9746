//! The parts of a script, and the single file that has them all.

use std::collections::BTreeSet;
use std::time::Duration;

use super::codegen_context::{CodegenContext, Target};
use super::expander::Expander;
use super::guards::inventory::tables_with;
use super::inputs::Parameters;
use super::names::Library;
use super::runtime::{
    READS_LAST, ShellFeatures, awk_function, initial_values, node_programs, shell_functions, variables_read,
};
use super::steps::lines::{all_of, block, function, grouped, single};
use super::steps::lock::check_lock;
use super::steps::own::secrets_function;
use super::{ExpandError, Expansion, library_for};
use crate::diagnostic::SourceMap;
use crate::inventory::SshSettings;
use crate::plan::{DEFAULT_FAN_OUT, Plan, Step, StepKind};
use crate::syntax::ServiceAction;

/// Writes a plan as a plain POSIX shell script.
///
/// # Errors
///
/// [`ExpandError`] for what a script cannot express.
pub fn expand_plan(plan: &Plan, sources: &SourceMap, options: &Expansion) -> Result<String, ExpandError> {
    check_lock(plan, options)?;
    let plan = plan.for_script();
    let plan = &*plan.under_limit(options.limit.as_ref());
    let mut expander = Expander::new(plan, sources, options);
    let parts = expander.write_parts()?;
    let script = expander.single_file(&parts);
    expander.check_settings(&script)?;
    Ok(script)
}

/// What is written for one runbook. Both forms of a script consist of these parts and the libraries.
pub(super) struct Parts {
    pub parameters: Parameters,
    /// The function `runbook`, and those that it calls.
    pub steps: Library,
    /// The budgets and hooks of services.
    pub services: Library,
    /// What the shell library asks about the runbook and the inventory.
    pub tables: Library,
    /// The awk function that knows the nodes and groups.
    pub inventory: String,
    /// The function that starts everything.
    pub main: String,
    /// The shell library with the features that this runbook needs.
    pub library: Library,
    /// The functions of all these that the script can reach.
    pub used: BTreeSet<String>,
}

/// Joins the sections of a file with empty lines.
pub(super) fn join_sections(sections: impl IntoIterator<Item = String>) -> String {
    let sections = sections.into_iter().map(|section| section.trim_end().to_owned());
    let kept: Vec<String> = sections.filter(|section| !section.is_empty()).collect();
    kept.join("\n\n") + "\n"
}

/// A section under its title; nothing if it is empty.
pub(super) fn titled(title: &str, text: String) -> String {
    match text.is_empty() {
        true => text,
        false => format!("# ==== {title}\n\n{text}"),
    }
}

pub(super) const STEPS_TITLE: &str = "The steps, in order";
pub(super) const SERVICES_TITLE: &str = "The budgets and hooks of services";
pub(super) const GUARDS_TITLE: &str =
    "Facts, guards and conditions: an awk program, with the names that the steps use at its end";
pub(super) const TABLES_TITLE: &str = "Tables from the inventory and the modules";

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
    pub(super) fn write_parts(&mut self) -> Result<Parts, ExpandError> {
        let plan = self.plan;
        let mut context = CodegenContext::fresh(&plan.program.module, Target::Nowhere);
        let mut parameters = self.parameters_of(&mut context)?;
        let runbook = self.runbook_function(&context)?;
        let services = self.write_services()?;
        let mut steps = vec![runbook];
        steps.append(&mut self.step_functions);
        let mut tables = vec![
            self.groups_function(),
            self.overrides_function(),
            self.log_in_function(),
            self.environment_function(),
            secrets_function(&parameters.secrets),
        ];
        tables.extend(self.installation_tables());
        tables.extend(self.dispatchers());
        tables.append(&mut self.shell_functions);
        let read = std::mem::take(&mut self.variables.names);
        let names = plan
            .inventory
            .variable_names()
            .chain(plan.inventory.written_names());
        let variables = names.filter(|name| read.contains(*name));
        let inventory = tables_with(&plan.inventory, &Vec::from_iter(variables), |name, text, node| {
            Some(self.variable_code(crate::inventory::plain_name(name), text, Some(node)))
        });
        self.add_secret_inputs(&mut parameters);
        let main = self.main_function(&parameters).join("\n");
        let libraries = [
            Library::of(&steps),
            Library::of(&services),
            Library::of(&tables),
            shell_functions(ShellFeatures::of(plan, self.options, self.leaves_daemons)),
        ];
        let used = Library::joined(&libraries).names_used_by(&main);
        let [steps, services, tables, library] = libraries;
        Ok(Parts {
            parameters,
            steps,
            services,
            tables,
            inventory,
            main,
            library,
            used,
        })
    }

    fn runbook_function(&mut self, context: &CodegenContext) -> Result<Vec<String>, ExpandError> {
        let plan = self.plan;
        let compared = self.compare_inventory()?;
        let steps = self.steps(context, &plan.steps, false)?;
        let mut body = self.check_limit();
        if ShellFeatures::of(plan, self.options, false).has_secrets {
            body.push(vec!["read_secret_settings".to_owned()]);
        }
        body.extend(compared);
        body.push(grouped(&plan.steps, steps));
        let mut body = all_of(body);
        let mut last_checks = Vec::new();
        if self.has_plain_stops || takes_down(&plan.steps) {
            last_checks.push("end_stops");
        }
        if self.watches_hosts {
            last_checks.push("compare_last");
        }
        let judge_flaws = format!("judge_all_flaws{}", self.ignored_by_inventory());
        if self.compares_hosts {
            last_checks.push(&judge_flaws);
        }
        if self.watches_units
            || self
                .services
                .iter()
                .any(|(service, _)| plan.watches_for_crashes(service))
        {
            last_checks.push("look_last");
        }
        if !last_checks.is_empty() {
            body.push(last_checks.join("; "));
        }
        Ok(block("runbook() {", body, "}"))
    }

    /// The awk program of this runbook, for a script with this shell code.
    pub(super) fn awk_of_runbook(&self, parts: &Parts, shell: &[&str]) -> String {
        let questions = self.questions.text(&shell.concat());
        format!("{}\n{}\n{questions}", self.functions.text(), parts.inventory)
    }

    /// One file that has only the functions that it can reach.
    fn single_file(&self, parts: &Parts) -> String {
        let mut used = parts.used.clone();
        let own = [&parts.steps, &parts.services, &parts.library].map(|part| part.only(&used));
        if variables_read(&own.each_ref().map(String::as_str)).contains("last") {
            used.insert(READS_LAST.to_owned());
        }
        let [steps, services, tables, library] =
            [&parts.steps, &parts.services, &parts.tables, &parts.library].map(|part| part.only(&used));
        let shell = [steps.as_str(), &services, &tables, &library];
        let read = variables_read(&shell);
        let program = self.awk_of_runbook(parts, &shell);
        let awk_library = library_for(&program);
        let programs = self.needed_programs(parts, &awk_library);
        // A script that evaluates nothing needs no awk program.
        let awk = |name: &str, code: &str| match parts.used.contains("evaluate") {
            true => awk_function(name, code),
            false => String::new(),
        };
        let mut runtime = vec![initial_values(&read)];
        let node_programs = node_programs(&library);
        runtime.push(library);
        runtime.extend(node_programs);
        runtime.push(awk("awk_library", &awk_library));
        join_sections([
            self.header(&parts.parameters, "FILE", &programs).join("\n"),
            self.settings_at_top(&parts.parameters).join("\n"),
            check_programs(&programs),
            titled(STEPS_TITLE, steps),
            titled(SERVICES_TITLE, services),
            titled(GUARDS_TITLE, awk("awk_of_runbook", &program)),
            titled(TABLES_TITLE, tables),
            titled("Quorate's library", join_sections(runtime)),
            self.fixed_settings(&parts.parameters, &read).join("\n"),
            parts.main.clone(),
            "main \"$@\"".to_owned(),
        ])
    }

    /// The programs that a script needs beside those of POSIX.
    pub(super) fn needed_programs(&self, parts: &Parts, awk_library: &str) -> Vec<&'static str> {
        let mut programs = vec!["awk", "ssh", "timeout"];
        if awk_library.contains("function json_program(") {
            programs.push("jq");
        }
        programs.push("mktemp");
        if parts.used.contains("read_file") || parts.used.contains("write_file") {
            programs.push("tar");
        }
        programs
    }

    /// The values that come from the inventory and the command line, for a script that reads these variables.
    pub(super) fn fixed_settings(&self, parameters: &Parameters, read: &BTreeSet<String>) -> Vec<String> {
        let inventory = &self.plan.inventory;
        let seconds = |length: Option<Duration>, usual: Duration| length.unwrap_or(usual).as_secs().max(1);
        let local = inventory.nodes().filter(|node| node.login.is_local);
        let local: Vec<&str> = local.map(|node| node.name.as_str()).collect();
        let mut lines = vec![
            format!("cluster={}", single(&inventory.name)),
            format!(
                "act_limit={}",
                seconds(self.options.timeout, Duration::from_secs(300))
            ),
            format!("simulated={}", if inventory.is_simulated { "yes" } else { "''" }),
            format!(
                "connect_limit={}",
                seconds(inventory.ssh.connect_limit, SshSettings::CONNECT_LIMIT)
            ),
            format!(
                "alive_interval={}",
                seconds(inventory.ssh.alive_interval, SshSettings::ALIVE_INTERVAL)
            ),
            format!("local_nodes={}", single(&local.join(" "))),
        ];
        if read.contains("fan_out") {
            lines.push(format!("fan_out={}", self.fan_out()));
        }
        match self.lock_settings() {
            settings if settings.is_empty() && read.contains("lock_nodes") => {
                lines.push("lock_nodes=''".to_owned())
            }
            settings => {
                let is_read =
                    |line: &String| line.split_once('=').is_some_and(|(name, _)| read.contains(name));
                lines.extend(settings.into_iter().filter(is_read));
            }
        }
        let at_top: BTreeSet<&String> = parameters
            .bound
            .iter()
            .chain(self.node_lists.iter().map(|it| &it.2))
            .collect();
        let variables = self.names.given().filter(|name| read.contains(*name));
        let variables = variables.filter(|name| !at_top.contains(&(*name).to_owned()));
        lines.extend(variables.map(|name| format!("{name}=''")));
        lines
    }

    /// On how many nodes a block works at once, unless it has its own limit.
    pub(super) fn fan_out(&self) -> usize {
        match self.options.fan_out {
            0 => DEFAULT_FAN_OUT,
            fan_out => fan_out,
        }
    }

    /// The function that reads the arguments and runs the runbook.
    fn main_function(&self, parameters: &Parameters) -> Vec<String> {
        let inventory = &self.plan.inventory;
        let mut choices = vec!["case $argument in".to_owned()];
        let named = parameters.named.iter();
        choices.extend(named.map(|(name, variable)| format!("{name}=*) {variable}=${{argument#*=}} ;;")));
        let otherwise = [
            "*)",
            "    printf '%s\\n' \"$argument: no such parameter; see the top of this script\" >&2",
            "    exit 2",
            "    ;;",
            "esac",
        ];
        choices.extend(otherwise.map(str::to_owned));
        if !parameters.named.is_empty() {
            choices.push("note_argument \"$argument\"".to_owned());
        }
        let mut lines = block("for argument in \"$@\"; do", choices, "done");
        lines.push("start".to_owned());
        lines.extend(parameters.read.clone());
        for fact in &self.command_facts {
            lines.push(format!(
                "say 'warning: this script has no checks for the command that the fact {fact} gives' >&2"
            ));
        }
        let title = self.plan.program.title.clone().unwrap_or_default();
        let simulated = if inventory.is_simulated { "  SIMULATED" } else { "" };
        let heading = format!("cluster {}{simulated}  runbook {title}", inventory.name);
        lines.push(format!("say {}", single(heading.trim_end())));
        lines.push("run_shielded".to_owned());
        function("Reads the arguments and begins the work.", "main", lines)
    }
}

/// Refuses to begin if a program is missing. It must come before the function `ssh` is defined.
pub(super) fn check_programs(programs: &[&str]) -> String {
    let refusal = [
        "if ! command -v \"$program\" >/dev/null; then",
        "    printf '%s\\n' \"this script needs $program, which is not installed here\" >&2",
        "    exit 2",
        "fi",
    ];
    let opening = format!("for program in {}; do", programs.join(" "));
    block(&opening, refusal.map(str::to_owned).to_vec(), "done").join("\n")
}
