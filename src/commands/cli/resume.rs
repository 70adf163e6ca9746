use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use super::arguments::{Color, ResumeFlags};
use super::conduct::{Ready, ReportOptions, carry_out};
use super::exit::{Exit, Stop};
use super::parameters::Settings;
use super::prepare::{PlanRequest, PreparedPlan, prepare_plan};
use super::resume_questions::{Confirmations, list_edited_steps};
use super::run::{asks_on_failure, check_answers, check_ssh_config, prepare_environment, read_answers};
use super::show::find_run;
use super::streams::{error_style, print, say};
use crate::diagnostic::Style;
use crate::driver::{
    Continuation, Interrupted, RunList, StepMark, absolute_ssh_config, export_run, import_run, write_export,
};
use crate::inventory::{Inventory, NodeSet};
use crate::journal::{Account, RunState};
use crate::library::PATH_FINISH;
use crate::plan::{PathStep, Plan, Step, StepKind};
use crate::project::{limit_of_remaining, read_limit, read_without};
use crate::report::neutralise_text;
use crate::run::{RunOptions, Without};
use crate::transport::{Answers, StepPath};
use crate::value::{CommandLine, quote, write_duration};

/// How many of the newest runs a resume without a name looks at.
const MOST_SEARCHED: usize = 200;

/// Takes a run up again, or writes down what a person says of one of its steps.
pub(super) fn resume_run(flags: &ResumeFlags, color: Color) -> Result<Exit, Stop> {
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    let again = write_again(flags);
    let style = error_style(color);
    let run = choose_run(flags)?;
    let interrupted = Interrupted::find(&run)?;
    if crate::driver::is_absence_command(interrupted.opening()) {
        let title = &interrupted.opening().title;
        return Err(Stop::Usage(format!(
            "run {run} needs no resume; repeat `quorate {title}`"
        )));
    }
    if !interrupted.account.is_current_revision() {
        say(&interrupted.describe_other_revision());
        return Ok(Exit::Usage);
    }
    if !flags.mark.is_empty() {
        return mark_steps(interrupted, &read_marks(&flags.mark)?, &again);
    }
    let report_options = read_report_options(flags, &interrupted)?;
    let prepared = prepare(flags, &interrupted, style)?;
    let project = prepared.project;
    let mut plan = prepared.plan;
    let mut without = prepared.without;
    let added = add_without(flags, &interrupted, &mut plan, &mut without)?;
    return_to_folder(&interrupted, &plan);
    let changes = interrupted.changes(&project);
    // The journal lacks them, and a default is not the value with which the run began.
    if let Some(name) = interrupted
        .opening()
        .secrets
        .iter()
        .find(|name| !prepared.given.contains_key(*name))
    {
        return Err(Stop::Usage(format!(
            "the journal keeps no secret, so give it again: --set {name}=@FILE"
        )));
    }
    let step_names = interrupted.step_names(&project, &plan, &prepared.given);
    let mut may_repeat = false;
    if !changes.told.is_empty() {
        say(&changes.told);
        may_repeat = list_edited_steps(&interrupted, &plan, &step_names);
    }
    let named = read_answers(&flags.answer)?;
    check_answers(&named, &plan)?;
    let environment = prepare_environment(&named, Some(interrupted.opening()))?;
    let answers = Answers {
        yes: flags.yes,
        named,
        ..Answers::default()
    };
    let mut left_out: NodeSet = added.iter().map(|without| without.node.clone()).collect();
    for hosts in &flags.skip {
        left_out.insert_all(&read_limit(hosts, project.inventory())?);
    }
    let lacks_acceptance = !changes.told.is_empty() && !flags.accept_changes && !flags.dry_run;
    let confirmations = Confirmations {
        project: &project,
        answers: &answers,
        is_dry_run: flags.dry_run,
        missing: Vec::from_iter(lacks_acceptance.then(|| "--accept-changes".to_owned())).into(),
    };
    let repeats = "the new steps may repeat the work of the old steps listed above. Run them anyway?";
    if !confirmations.ask_for_exported(&interrupted, &report_options.connection)?
        || (may_repeat && !confirmations.ask(crate::transport::resume_names::RUN_NEW_STEPS, repeats)?)
    {
        return Ok(Exit::Run(8));
    }
    let Some(mut to_repeat) =
        confirmations.ask_what_to_repeat(&interrupted, (&plan, &step_names), &left_out)?
    else {
        return Ok(Exit::Run(8));
    };
    if !confirmations.ask_for_redirected(&interrupted, &step_names, &to_repeat)? {
        return Ok(Exit::Run(8));
    }
    // An edit may be the way out.
    if changes.told.is_empty() {
        let Some(stuck) = confirmations.ask_for_stuck(&interrupted, &left_out, &to_repeat)? else {
            return Ok(Exit::Run(8));
        };
        to_repeat.extend(stuck);
    }
    let is_settled = |block: &StepPath| {
        let node = block.node().unwrap_or_default().into();
        to_repeat.contains(block)
            || left_out.contains(&node)
            || interrupted.past().aftermath.left_out.contains_key(&node)
    };
    let repaired = confirmations.ask_for_repaired(&interrupted, (&plan, &step_names), is_settled)?;
    to_repeat.extend(repaired);
    if !confirmations.missing.borrow().is_empty() {
        if let Some((name, found)) = project.find_rival(&interrupted.account, &report_options.connection)
            && !answers.named.contains_key(name)
        {
            confirmations.note_missing(name, &format!("{found}. Continue anyway?"));
        }
        let mut needed = Vec::from_iter(flags.accept_changes.then(|| "--accept-changes".to_owned()));
        needed.extend(flags.skip.iter().map(|it| format!("--skip {}", quote(it))));
        needed.extend(
            flags
                .without
                .iter()
                .map(|without| format!("--without {}", quote(without))),
        );
        needed.extend(flags.answer.iter().map(|it| format!("--answer {}", quote(it))));
        needed.extend(confirmations.missing.take());
        needed.dedup();
        say(&format!(
            "nothing was started; if you agree to the above, continue with: quorate resume {run}{again} {}\n",
            needed.join(" ")
        ));
        return Ok(if lacks_acceptance {
            Exit::Usage
        } else {
            Exit::Run(8)
        });
    }
    let opening = interrupted.opening();
    let options = RunOptions {
        limit: prepared.limit,
        fan_out: opening.fan_out,
        overrides: prepared.overrides,
        without,
        step: opening.step,
        timeout: opening.timeout_ms.map(Duration::from_millis),
        dry_run: flags.dry_run,
        asks_on_failure: asks_on_failure(flags.yes, &flags.report),
        ..RunOptions::default()
    };
    if interrupted.is_elsewhere() {
        say(
            "this run was exported or imported, so another copy of it exists: make sure that nobody resumes that copy\n",
        );
    }
    tell_where(&interrupted, &left_out);
    if flags.dry_run {
        list_done_steps(&interrupted, &to_repeat);
    }
    let continuation = Continuation {
        to_repeat,
        left_out,
        without: added,
        is_dry_run: flags.dry_run,
    };
    let mut journaled = interrupted.reopen(&project, &changes, &continuation)?;
    journaled.journal.borrow_mut().step_names = step_names;
    // A correction in quorate itself can add a step, such as one that `--limit` used to skip.
    journaled.may_pass_over |= flags.accept_changes;
    let ready = Ready {
        environment,
        project,
        plan,
        options,
        answers,
        dropped: prepared.dropped,
        journaled: Some(journaled),
        is_resumed: true,
        again,
    };
    carry_out(&report_options, color, ready)
}

/// What the journal has of `--without`, as it is typed. A dead host may have been removed from the inventory.
fn write_without<'s>(
    stored: impl Iterator<Item = &'s (String, String)>,
    inventory: &Inventory,
) -> Vec<String> {
    stored
        .filter(|(node, _)| inventory.find(node).is_some())
        .map(|(node, why)| format!("{node}={why}"))
        .collect()
}

/// Adds the hosts of this resume and of earlier ones to `without`, and returns the former. The limit stays as it is,
/// because the journal has steps on these hosts.
fn add_without(
    flags: &ResumeFlags,
    interrupted: &Interrupted,
    plan: &mut Plan,
    without: &mut Vec<Without>,
) -> Result<Vec<Without>, Stop> {
    let earlier = write_without(interrupted.without_of_resumes(), &plan.inventory);
    without.extend(read_without(&earlier, &plan.inventory)?);
    let mut added = read_without(&flags.without, &plan.inventory)?;
    added.retain(|new| without.iter().all(|known| known.node != new.node));
    without.extend(added.iter().cloned());
    plan.do_without(&without.iter().map(|without| without.node.clone()).collect());
    Ok(added)
}

/// Relative paths mean what they meant in the run, wherever the operator is now.
fn return_to_folder(interrupted: &Interrupted, plan: &Plan) {
    let is_local = |step: &Step| match &step.kind {
        StepKind::Command(call) => call.has_local_file(),
        StepKind::Path(PathStep::Look(verb)) => verb.sends_file(),
        kind => matches!(kind, StepKind::Locally(_)),
    };
    match interrupted.local_files().return_to_folder() {
        Some((folder, true)) if plan.all_steps().any(is_local) => {
            say(&format!(
                "note: local paths start from {}, as they did in the run\n",
                folder.display()
            ));
        }
        Some((folder, false)) => say(&format!(
            "warning: the run worked in {}, which cannot be entered; local paths now start from the current folder\n",
            folder.display()
        )),
        _ => {}
    }
    let files = interrupted.local_files().files_from_elsewhere().join(", ");
    if !files.is_empty() {
        say(&format!(
            "warning: finished steps used {files} before the run was moved; make sure that this machine has the same content\n"
        ));
    }
}

/// What a resume is told that the run does not know, to be said once more with the next one.
fn write_again(flags: &ResumeFlags) -> String {
    let mut again = String::new();
    if let Some(file) = &flags.inventory {
        again.push_str(&format!(" -i {}", quote(&file.display().to_string())));
    }
    if let Some(file) = &flags.ssh.ssh_config {
        again.push_str(&format!(" --ssh-config {}", quote(file)));
    }
    if flags.ssh.is_openssh_forced() {
        again.push_str(" --ssh openssh");
    }
    for written in &flags.overrides {
        again.push_str(&format!(" --override {}", quote(written)));
    }
    if flags.yes {
        again.push_str(" --yes");
    }
    again
}

/// How the run is told, and its hosts are reached: as it was begun, unless it is said anew.
fn read_report_options(flags: &ResumeFlags, interrupted: &Interrupted) -> Result<ReportOptions, Stop> {
    let opening = interrupted.opening();
    let mut options = ReportOptions::of(&flags.report, &flags.ssh, &flags.lock);
    options.lock.goes_on = true;
    options.lock.reason = options.lock.reason.take().or(opening.reason.clone());
    options.window = flags.window.clone();
    // The resume may change its folder.
    options.connection.config = options.connection.config.as_deref().map(absolute_ssh_config);
    options.connection.is_openssh_forced |= opening.is_openssh_forced;
    if options.connection.config.is_none() && opening.ssh_config.is_some() {
        options.connection.config.clone_from(&opening.ssh_config);
        check_ssh_config(opening.ssh_config.as_deref()).map_err(|stop| match stop {
            Stop::Usage(why) => Stop::Usage(format!(
                "{why}; the run started with this file, so restore it or pass another with --ssh-config FILE"
            )),
            other => other,
        })?;
    }
    Ok(options)
}

/// The run that is meant: of a file, by its name, or the newest that can be taken up.
fn choose_run(flags: &ResumeFlags) -> Result<String, Stop> {
    if let Some(file) = &flags.from {
        return Ok(import_run(file)?);
    }
    let runs = RunList::read()?;
    if flags.run.is_some() {
        return Ok(find_run(&runs.headings, flags.run.as_deref())?.run.clone());
    }
    let mut accounts: Vec<Account> = Vec::new();
    for heading in runs
        .headings
        .iter()
        .filter(|it| !it.is_session)
        .take(MOST_SEARCHED)
    {
        accounts
            .extend(Some(runs.load(heading)?).filter(|it| !crate::driver::is_absence_command(&it.opening)));
        if choose_newest(&accounts) != Choice::None {
            break;
        }
    }
    match choose_newest(&accounts) {
        Choice::Newest(account) => Ok(account.opening.run.clone()),
        Choice::Older(account) => Err(Stop::Usage(format!(
            "the newest run cannot be resumed; name another, such as {}",
            account.opening.run
        ))),
        Choice::None => Err(Stop::Usage(match accounts.first() {
            Some(newest) => format!(
                "there is nothing to resume: the newest run, {}, has ended ({})",
                newest.opening.run,
                newest.state.words()
            ),
            None => "there is no run to resume".to_owned(),
        })),
    }
}

/// Which run is meant when none is named.
#[derive(Debug, PartialEq, Eq)]
enum Choice<'a> {
    /// The newest one.
    Newest(&'a Account),
    /// The newest one cannot be taken up; this one could, and may be long forgotten.
    Older(&'a Account),
    /// There is none.
    None,
}

/// Chooses among all runs, the newest first. A run that a lock turned away, or that only looked, does not count.
fn choose_newest(accounts: &[Account]) -> Choice<'_> {
    let mut runs = accounts
        .iter()
        .filter(|account| !account.opening.is_session && !account.was_locked_out() && !account.only_looked());
    match runs.next() {
        // That somebody carries it out is found, and told, where it is taken up.
        Some(newest) if newest.is_unfinished() || newest.state == RunState::Alive => Choice::Newest(newest),
        _ => runs
            .find(|account| account.is_unfinished())
            .map_or(Choice::None, Choice::Older),
    }
}

/// Reads what is said of steps: of each whether it is done, which it is, its node, and why.
fn read_marks(written: &[String]) -> Result<Vec<StepMark>, Stop> {
    const FORM: &str = "write --mark done STEP NODE \"why\", or --mark skip STEP NODE \"why\"";
    let mut marks = Vec::new();
    for words in written.chunks(4) {
        let [state, step, node, why] = words else {
            return Err(Stop::Usage(format!("--mark {}: {FORM}", words.join(" "))));
        };
        let is_done = match state.as_str() {
            "done" => true,
            "skip" => false,
            other => return Err(Stop::Usage(format!("--mark {other}: {FORM}"))),
        };
        if why.trim().is_empty() {
            return Err(Stop::Usage("--mark: give a reason for the journal".to_owned()));
        }
        marks.push(StepMark {
            is_done,
            step: step.clone(),
            node: Some(node.clone()).filter(|node| node != "-"),
            why: why.clone(),
        });
    }
    Ok(marks)
}

/// Writes down what is said of steps, all of it or nothing.
fn mark_steps(interrupted: Interrupted, marks: &[StepMark], again: &str) -> Result<Exit, Stop> {
    let run = interrupted.opening().run.clone();
    let paths = interrupted.mark(marks)?;
    for (mark, path) in marks.iter().zip(paths) {
        let word = if mark.is_done { "done" } else { "to be skipped" };
        say(&format!("marked as {word}: {path}\n"));
    }
    say(&format!("continue with: quorate resume {run}{again}\n"));
    Ok(Exit::Done)
}

/// Reads, checks and lays out as the run did.
fn prepare(flags: &ResumeFlags, interrupted: &Interrupted, style: Style) -> Result<PreparedPlan, Stop> {
    let opening = interrupted.opening();
    if !interrupted.has_file() && opening.script != "-" && !opening.is_expanded {
        say(&format!(
            "note: {} was not found; using the copy in the journal\n",
            opening.script
        ));
    }
    let outdated = interrupted.outdated_files().join(", ");
    if !outdated.is_empty() {
        say(&format!(
            "note: the run continues with its stored copy of {outdated}; fixes in this version of quorate apply only to new runs\n"
        ));
    }
    let mut given = Settings::read(&flags.set_or_read, &flags.set)?;
    let inventory = flags.inventory.as_deref();
    let inventory = inventory.map(|file| std::path::absolute(file).unwrap_or_else(|_| file.to_owned()));
    let opened = interrupted.open(inventory.as_deref())?;
    for (index, (name, recorded)) in opening.given.iter().enumerate() {
        let value = interrupted.parameter(index, &opened.0)?;
        let new = given.values.insert(name.clone(), value.clone());
        if given.in_files.remove(name) {
            say(&format!(
                "note: --set {name}: the file is not read, because a resumed run keeps its original value\n"
            ));
        } else if new.is_some_and(|new| new != value) {
            let value = neutralise_text(recorded);
            return Err(Stop::Usage(format!(
                "--set {name}: the run started with {name}={value}, which cannot be changed"
            )));
        }
    }
    // A dead host may have been removed from the inventory. That change is shown, and must be accepted.
    let inventory = opened.0.inventory();
    let limit = opening
        .limit
        .as_deref()
        .map(|it| limit_of_remaining(it, inventory));
    let mut former_overrides = opening.overrides.clone();
    former_overrides.retain(|text| {
        let node = text.split('=').next().and_then(|it| it.split_once('@'));
        node.is_none_or(|(_, node)| inventory.find(node).is_some())
    });
    let without = write_without(opening.without.iter(), inventory);
    let request = PlanRequest {
        given,
        without: &without,
        limit: limit.as_deref(),
        overrides: &flags.overrides,
        former_overrides: &former_overrides,
        needs_secrets: true,
        is_outline: false,
        becomes: flags.becomes || interrupted.became_root(),
    };
    prepare_plan(opened, request, style)
}

/// Says where a run stands that goes on.
fn tell_where(interrupted: &Interrupted, left_out: &NodeSet) {
    let past = interrupted.past();
    let mut open_acts = past.open_acts();
    open_acts.retain(|act| {
        !act.node
            .as_deref()
            .is_some_and(|node| left_out.contains(&node.into()))
    });
    let (run, done, open) = (&interrupted.opening().run, past.done_count(), open_acts.len());
    let steps = if done == 1 { "step was" } else { "steps were" };
    let unknown = match open {
        0 => String::new(),
        1 => "; the outcome of 1 step is unknown and will be checked first".to_owned(),
        open => format!("; the outcome of {open} steps is unknown and will be checked first"),
    };
    say(&format!("resuming {run}: {done} {steps} done{unknown}\n"));
    for act in open_acts.iter().filter(|act| !act.may_run.is_zero()) {
        let (node, left) = (
            act.node.as_deref().unwrap_or("this machine"),
            write_duration(act.may_run),
        );
        say(&format!(
            "  `{}` on {node} may still be running; waiting up to {left} for it to finish before treating the step as not done\n",
            neutralise_text(&CommandLine::from_quoted(act.command.as_str()).to_string())
        ));
    }
}

/// Shows, host by host, the changes that a resume does not repeat.
fn list_done_steps(interrupted: &Interrupted, to_repeat: &[StepPath]) {
    let (past, mut steps) = (interrupted.past(), BTreeMap::<Option<&String>, Vec<&str>>::new());
    let open = past.open_acts();
    let is_done = |path: &StepPath| {
        !to_repeat.iter().any(|it| path.is_in(it)) && !open.iter().any(|it| it.path == *path)
    };
    for (path, node) in past.changes().filter(|(path, _)| is_done(path)) {
        if path.parts().next_back() != Some(PATH_FINISH) {
            steps.entry(node).or_default().push(path.statement());
        }
    }
    let mut hosts: BTreeMap<String, NodeSet> = BTreeMap::new();
    for (node, steps) in steps {
        hosts
            .entry(steps.join("; "))
            .or_default()
            .insert(node.map_or("-", String::as_str).into());
    }
    let mut hosts = Vec::from_iter(hosts);
    hosts.sort_by(|one, other| one.1.first().cmp(&other.1.first()));
    for (steps, nodes) in hosts {
        say(&format!(
            "  {nodes}: already done, will be skipped: {}\n",
            neutralise_text(&steps)
        ));
    }
    for act in &open {
        let node = act.node.as_deref().unwrap_or("-");
        let step = act.path.statement();
        say(&format!(
            "  {node}: outcome unknown, will be checked (if the check is inconclusive, you will be asked): {}\n",
            neutralise_text(step)
        ));
    }
}

/// Writes a run into a file, to be taken up elsewhere.
pub(super) fn export(run: Option<&str>, output: Option<&Path>) -> Result<Exit, Stop> {
    let run = find_run(&RunList::read()?.headings, run)?.run.clone();
    let text = export_run(&run)?;
    match output {
        Some(path) => write_export(path, &text)?,
        None => print(&text)?,
    }
    Ok(Exit::Done)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::{Entry, EventKind, Opening, Record, Sent};

    fn account(name: &str, exit_code: Option<u8>, is_session: bool) -> Account {
        let opening = Opening {
            run: name.to_owned(),
            is_session,
            ..Opening::default()
        };
        let ended = exit_code.map(|exit_code| {
            let what = EventKind::RunEnded {
                failure: None,
                exit_code,
            };
            let record = Record {
                at_ms: 0,
                what,
                debt: None,
            };
            (1, Entry::Happened(record))
        });
        Account::of(opening, ended.into_iter().collect(), false)
    }

    #[test]
    fn what_a_lock_turned_away_stands_in_nobodys_way() {
        let session = || account("session", None, true);
        let run = |name: &str, exit_code: u8| account(name, Some(exit_code), false);
        let changed = |mut run: Account| {
            let sent = Sent {
                at_ms: 0,
                path: "stop".to_owned(),
                node: None,
                command: "stop".to_owned(),
                is_kept: false,
                left_at: 0,
                limit_ms: 0,
            };
            run.entries.push((2, Entry::Sent(sent)));
            run
        };
        let cases = [
            // all runs, the newest first; which is taken up, which is only named
            (vec![run("a", 130), run("b", 1)], Some("a"), None),
            (vec![run("a", 7), run("b", 7), run("c", 130)], Some("c"), None),
            (vec![session(), run("a", 7), run("b", 9)], Some("b"), None),
            (vec![run("a", 7), run("looks", 0), run("c", 130)], Some("c"), None),
            (
                vec![run("a", 7), changed(run("b", 0)), run("c", 130)],
                None,
                Some("c"),
            ),
            (vec![run("a", 7), run("b", 0)], None, None),
            (vec![], None, None),
        ];
        for (accounts, newest, older) in cases {
            let name = |account: &Account| account.opening.run.clone();
            let chosen = match choose_newest(&accounts) {
                Choice::Newest(account) => (Some(name(account)), None),
                Choice::Older(account) => (None, Some(name(account))),
                Choice::None => (None, None),
            };
            assert_eq!(chosen, (newest.map(str::to_owned), older.map(str::to_owned)));
        }
    }
}
