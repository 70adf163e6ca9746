//! What comes before the work of each subcommand that takes a runbook: read, check, ask for what is missing, plan.

use std::collections::BTreeMap;

use super::arguments::RunbookFlags;
use super::exit::{Exit, Stop};
use super::parameters::{Settings, ask_for_missing};
use super::streams::say;
use crate::diagnostic::{Problems, Style};
use crate::inventory::NodeSet;
use crate::journal::OverriddenFinding;
use crate::plan::Plan;
use crate::project::{
    InventoryChoice, Project, check_overrides, drop_overridden, limit_without, read_limit, read_overrides,
    read_without,
};
use crate::run::{Override, Without};

/// What a runbook is to be planned with.
pub(super) struct PlanRequest<'a> {
    /// Values of parameters.
    pub given: Settings,
    /// `--limit`.
    pub limit: Option<&'a str>,
    /// `--without`, which narrows the limit.
    pub without: &'a [String],
    /// `--override`.
    pub overrides: &'a [String],
    /// Those of a run that is resumed. A later release may not know their names any more.
    pub former_overrides: &'a [String],
    /// Whether the values of secrets are used, or only that there are some.
    pub needs_secrets: bool,
    /// Whether it is only read, so that parameters may have no value.
    pub is_outline: bool,
    /// `--become`.
    pub becomes: bool,
}

impl<'a> PlanRequest<'a> {
    /// Reads what the command line says.
    pub fn read(flags: &'a RunbookFlags) -> Result<PlanRequest<'a>, Stop> {
        let given = Settings::read(&flags.set_or_read, &flags.set)?;
        let is_piped =
            flags.file.as_os_str() == "-" || flags.cluster.inventory.as_ref().is_some_and(|it| it == "-");
        if let Some(name) = given.on_standard_input().first().filter(|_| is_piped) {
            return Err(Stop::Usage(format!(
                "--set {name}=@-: standard input is already used for the runbook or the inventory; use a file instead"
            )));
        }
        Ok(PlanRequest {
            given,
            limit: flags.limit.as_deref(),
            without: &[],
            overrides: &flags.overrides,
            former_overrides: &[],
            needs_secrets: true,
            is_outline: false,
            becomes: flags.cluster.becomes,
        })
    }
}

/// A runbook that was found good, and its plan.
pub(super) struct PreparedPlan {
    pub project: Project,
    pub plan: Plan,
    pub given: BTreeMap<String, String>,
    pub limit: Option<NodeSet>,
    pub without: Vec<Without>,
    pub overrides: Vec<Override>,
    /// What is wrong with it, and overridden.
    pub dropped: Vec<OverriddenFinding>,
    /// Whether the checker has warned of something that may do harm.
    pub has_risks: bool,
}

/// The warnings after which a run may do harm and still succeed.
const RISKS: [&str; 21] = [
    "check::comma_in_list",
    "check::continued_comment",
    "check::early_division",
    "check::empty_parameter",
    "check::escaped_quote",
    "check::idle_command",
    "check::idle_condition",
    "check::idle_undo",
    "check::idle_wait",
    "check::inventory_number",
    "check::joined_list",
    "check::literal_tilde",
    "check::lost_status",
    "check::misleading",
    "check::misplaced_system",
    "check::risky_command",
    "check::shell_variable",
    "check::tight_minus",
    "check::unquotable_value",
    "check::value_in_single_quotes",
    "check::whole_quotient",
];

/// Opens a runbook, on the simulated cluster where none is named nor found; `purpose` says what that is used for.
pub(super) fn open_or_simulate(flags: &RunbookFlags, purpose: &str) -> Result<(Project, Problems), Stop> {
    let choice = flags.cluster.choice_or(InventoryChoice::FoundOrSimulated);
    let opened = Project::open(&flags.file, &choice)?;
    if choice == InventoryChoice::FoundOrSimulated && opened.0.is_simulated() {
        say(&format!("no inventory was found: {purpose}\n"));
    }
    Ok(opened)
}

/// Checks an opened runbook with what is given, asks for what is not, and plans it. All that is wrong is shown.
pub(super) fn prepare_plan(
    (mut project, mut problems): (Project, Problems),
    request: PlanRequest<'_>,
    style: Style,
) -> Result<PreparedPlan, Stop> {
    if let Some(file) = &project.unfit_inventory {
        say(&format!(
            "note: this simulates an example cluster, because {} does not fit; pass it with -i to see why\n",
            file.display()
        ));
    }
    if request.becomes {
        project.become_root();
    }
    project.leave_commands_unchecked(request.overrides.iter().chain(request.former_overrides));
    let inventory = project.inventory().clone();
    let limit = request
        .limit
        .map(|text| read_limit(text, &inventory))
        .transpose()?;
    let without = read_without(request.without, &inventory)?;
    let absent: NodeSet = without.iter().map(|without| without.node.clone()).collect();
    let new_overrides = read_overrides(request.overrides, &inventory)?;
    let mut overrides = read_overrides(request.former_overrides, &inventory)?;
    overrides.extend(new_overrides.iter().cloned());
    let mut dropped = match project.program() {
        Some(_) => drop_overridden(&mut problems, &overrides),
        None => Vec::new(),
    };
    say(&project.render(&problems, style));
    let is_risk = |problems: &Problems| problems.iter().any(|it| RISKS.contains(&it.code().as_str()));
    let mut has_risks = is_risk(&problems);
    let Some(program) = project.program().cloned() else {
        return Err(Stop::Reported(Exit::NotChecked));
    };
    if problems.has_errors() {
        check_overrides(&new_overrides, &dropped, &program)?;
        return Err(Stop::Reported(Exit::NotChecked));
    }
    for service in project
        .shape()
        .iter()
        .flat_map(|shape| shape.unknown_services(&program))
    {
        say(&format!(
            "warning: the simulation ignores the state of `{service}`: no service has that name\n"
        ));
    }
    let mut given = request
        .given
        .resolve(&program, &inventory, request.needs_secrets)?;
    if !request.is_outline {
        ask_for_missing(&program, &inventory, &mut given)?;
    }
    let mut problems = project.check_given_within(&given, limit.as_ref());
    dropped.extend(drop_overridden(&mut problems, &overrides));
    has_risks |= is_risk(&problems);
    for warning in check_overrides(&new_overrides, &dropped, project.program().unwrap_or(&program))? {
        say(&format!("{warning}\n"));
    }
    say(&project.render(&problems, style));
    if problems.has_errors() || project.program().is_none() {
        return Err(Stop::Reported(Exit::NotChecked));
    }
    let plan = match request.is_outline {
        true => project.outline(&given),
        false => project.plan(&given),
    };
    let limit = limit_without(limit, &absent, &inventory)?;
    let plan = plan.map(|mut plan| {
        if let Some(inside) = &limit {
            let excluded = request.limit.map(|text| inventory.excluded_by(text));
            plan.set_limit(inside, &excluded.unwrap_or_default().with_all(&absent));
            plan.do_without(&absent);
        }
        plan
    });
    match plan {
        Ok(plan) => Ok(PreparedPlan {
            project,
            plan,
            given,
            limit,
            without,
            overrides,
            dropped,
            has_risks,
        }),
        Err(error) => {
            say(&project.render_plan_error(error, style));
            Err(Stop::Reported(Exit::Usage))
        }
    }
}
