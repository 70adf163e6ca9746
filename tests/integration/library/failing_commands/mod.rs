//! Every shell command of the standard library, with each of its programs failing in turn.
//!
//! `commands.rs` finds the commands. Each runs in a sandbox, first with all programs working. Then each call fails
//! alone, and then all calls of each program. A failure is hidden if quorate would accept the result, although the
//! status, the output, a file or a change differs from the working run. `tolerated.txt` lists the hidden failures that
//! are meant, with their reasons. `cases.rs` explains how to give a command realistic answers.
//!
//! `QUORATE_COMMANDS='packages.*'` tries only the commands with such a title.

mod cases;
mod commands;
mod sandbox;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use crate::support::require_user_namespaces;
use cases::{Case, Tolerance, fits};
use commands::ShellCommand;
use sandbox::{Failure, Outcome, Sandbox};

/// Programs that print an error of their server as if it were an answer, and exit with 0.
const REFUSING: [&str; 1] = ["redis-cli"];

#[derive(Default)]
struct Findings {
    faults: BTreeSet<String>,
    /// The lines of `tolerated.txt` that have excused a failure.
    used: BTreeSet<usize>,
    runs: usize,
}

/// One command in one case.
struct Trial<'t> {
    command: &'t ShellCommand,
    case: &'t Case,
    title: String,
    text: String,
    tolerances: &'t [Tolerance],
}

impl<'t> Trial<'t> {
    fn new(command: &'t ShellCommand, case: &'t Case, tolerances: &'t [Tolerance]) -> Trial<'t> {
        let title = match case.name.as_str() {
            "" => command.title.clone(),
            name => format!("{} -- {name}", command.title),
        };
        Trial {
            text: command.text(case),
            command,
            case,
            title,
            tolerances,
        }
    }

    /// The lines that excuse a failure, and the pattern of the call.
    fn excuse(&self, label: &str) -> Option<([usize; 2], &'t str)> {
        self.tolerances.iter().find_map(|tolerance| {
            let title = tolerance.titles.iter().find(|it| fits(&it.1, &self.title))?;
            let call = tolerance.calls.iter().find(|it| fits(&it.1, label))?;
            Some(([title.0, call.0], call.1.as_str()))
        })
    }

    fn run(&self, sandbox: &mut Sandbox, findings: &mut Findings) {
        sandbox.prepare(&self.text, self.case);
        let working = sandbox.run(None);
        if working.calls.is_empty() && self.case.is_plain() {
            return;
        }
        if let Some(why) = self.describe_mismatch(&working) {
            findings.faults.insert(format!("{}\n    {why}", self.title));
            return;
        }
        // A plain stand-in cannot know what is expected. Without `expect`, more results count as accepted.
        let expected = self.case.expect.as_ref().or(self.command.expect.as_ref());
        let expected = expected.filter(|it| !self.case.is_plain() || it.is_match(&working.output));
        for failure in self.failures(&working) {
            let label = failure.label();
            let excuse = self.excuse(&label).map(|(lines, _)| lines);
            // One example shows that a line of `tolerated.txt` is needed.
            if excuse.is_some_and(|lines| lines.iter().all(|it| findings.used.contains(it))) {
                continue;
            }
            let outcome = sandbox.run(Some(&failure));
            findings.runs += 1;
            let is_accepted =
                self.accepts(&outcome) && expected.is_none_or(|it| it.is_match(&outcome.output));
            let fault = match (outcome.difference_from(&working).filter(|_| is_accepted), excuse) {
                _ if outcome.has_hung() => "it never ends".to_owned(),
                (Some(difference), None) => difference,
                (Some(_), Some(lines)) => {
                    findings.used.extend(lines);
                    continue;
                }
                (None, _) => continue,
            };
            findings
                .faults
                .insert(format!("{}\n    $ {label}\n    {fault}", self.title));
        }
    }

    fn failures<'f>(&'f self, working: &'f Outcome) -> Vec<Failure<'f>> {
        let (mut failures, mut unexcused, mut except) = (Vec::new(), BTreeMap::new(), Vec::new());
        for (call, &count) in &working.calls {
            let program = call.split(' ').next().unwrap_or_default();
            match self.excuse(&Failure::Call { call, turn: 1 }.label()) {
                Some((_, pattern)) => except.push(pattern),
                None => *unexcused.entry(program).or_insert(0) += count,
            }
            failures.extend((1..=count).map(|turn| Failure::Call { call, turn }));
            if REFUSING.contains(&program) {
                failures.extend((1..=count).map(|turn| Failure::Refusal { call, turn }));
            }
        }
        for (program, _) in unexcused.into_iter().filter(|(_, count)| *count > 1) {
            let except = except.clone();
            failures.push(Failure::Program { program, except });
        }
        failures
    }

    fn accepts(&self, outcome: &Outcome) -> bool {
        let statuses = self.case.statuses.as_ref().unwrap_or(&self.command.statuses);
        statuses.contains(&outcome.status)
    }

    /// Why the working run proves nothing.
    fn describe_mismatch(&self, working: &Outcome) -> Option<String> {
        let printed = format!("status {}\n{}", working.status, working.output);
        let expected = self.case.expect.as_ref().or(self.command.expect.as_ref());
        // A case may show a refusal, which no failure must turn into a success.
        let is_sound = match self.case.is_plain() {
            true => self.accepts(working),
            false => !self.accepts(working) || expected.is_none_or(|it| it.is_match(&working.output)),
        };
        let unused = self.case.unused_change(&working.changes);
        if self.command.is_program && self.case.is_plain() {
            Some("it runs a shell program, so it needs a case".to_owned())
        } else if !is_sound || !self.case.describes(&printed) {
            Some(format!(
                "with all programs working: {printed}\n{}",
                working.errors
            ))
        } else {
            unused.map(|call| format!("with all programs working, it does not reach `{call}`"))
        }
    }
}

fn try_all(trials: Vec<Trial<'_>>) -> Findings {
    let (queue, mut all) = (Mutex::new(trials.into_iter()), Findings::default());
    let next = || queue.lock().expect("nothing panics under the lock").next();
    let work = || {
        let (mut sandbox, mut findings) = (Sandbox::new(), Findings::default());
        while let Some(trial) = next() {
            trial.run(&mut sandbox, &mut findings);
        }
        findings
    };
    std::thread::scope(|scope| {
        let count = std::thread::available_parallelism().map_or(1, |it| it.get().min(8));
        let workers: Vec<_> = (0..count).map(|_| scope.spawn(work)).collect();
        for worker in workers {
            let findings = worker.join().expect("a sandbox works");
            all.faults.extend(findings.faults);
            all.used.extend(findings.used);
            all.runs += findings.runs;
        }
    });
    all
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn no_command_hides_a_failing_program() {
    require_user_namespaces();
    let (commands, cases, tolerances) = (
        commands::of_library(),
        cases::read_all(),
        cases::read_tolerances(),
    );
    let (plain, only) = (Case::default(), std::env::var("QUORATE_COMMANDS").ok());
    let mut trials = Vec::new();
    for command in &commands {
        let own: Vec<_> = cases
            .iter()
            .filter(|it| fits(&it.title, &command.title))
            .collect();
        let own = if own.is_empty() { vec![&plain] } else { own };
        trials.extend(own.into_iter().map(|case| Trial::new(command, case, &tolerances)));
    }
    trials.retain(|it| {
        only.as_ref()
            .map_or(crate::support::is_sampled(&it.title), |only| {
                fits(only, &it.title)
            })
    });
    let count = trials.len();
    let Findings {
        mut faults,
        used,
        runs,
    } = try_all(trials);
    println!(
        "{} commands, {count} working runs, {runs} with a failure",
        commands.len()
    );
    let idle = cases
        .iter()
        .filter(|case| !commands.iter().any(|it| fits(&case.title, &it.title)));
    faults.extend(idle.map(|case| format!("the case `{}` fits no command", case.title)));
    let lines = tolerances.iter().flat_map(|it| it.titles.iter().chain(&it.calls));
    let stale = lines.filter(|(line, _)| only.is_none() && crate::support::is_full() && !used.contains(line));
    faults.extend(stale.map(|(line, text)| format!("tolerated.txt:{line}: `{text}` excuses nothing")));
    assert!(faults.is_empty(), "\n{}", Vec::from_iter(faults).join("\n"));
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn each_way_to_hide_a_failure_is_found() {
    require_user_namespaces();
    let hiding = [
        r#"run "first | second""#,
        r#"run "first; second""#,
        r#"run 'second "$(first)"'"#,
        r#"run 'for item in $(first); do second; done'"#,
        r#"run 'for turn in 1 2; do first; done'"#,
        r#"run "first || true""#,
        r#"run "first && second" ok=[0 1]"#,
        r#"require (succeeds '[ "$(first)" != no ]')"#,
        r#"let said = "x" | where (probe "first | second") is "" | count"#,
        r#"service it < command "first; second $action" >"#,
    ];
    let sound = [
        r#"run "first && second""#,
        r#"run 'said=$(first) && second "$said"'"#,
    ];
    let (plain, mut sandbox) = (Case::default(), Sandbox::new());
    for statement in hiding.iter().chain(&sound) {
        let mut findings = Findings::default();
        for command in commands::of_modules(&[("it".to_owned(), (*statement).to_owned())]) {
            Trial::new(&command, &plain, &[]).run(&mut sandbox, &mut findings);
        }
        let is_found = findings.faults.iter().any(|it| it.contains("\n    $ first"));
        assert!(findings.runs > 0, "{statement}");
        assert_eq!(is_found, hiding.contains(statement), "{statement}");
    }
}
