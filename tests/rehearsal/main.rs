//! Faulty runbooks are found, by `check` or by a rehearsal, at the line that is marked; correct
//! ones raise nothing.
//!
//! Each file in `golden/rehearsal/` is a runbook. A line that ends in `# FOUND` is the one that a
//! finding must point at, `# FOUND PROMISE` names the promise that breaks there; a file without
//! such a line is correct. `# rehearse FLAGS` gives a shape and parameters.

mod shipped;
#[path = "../support/mod.rs"]
mod support;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use libtest_mimic::{Arguments, Failed, Trial};
use quorate::driver::RehearsalOptions;
use quorate::inventory::Inventory;
use quorate::library::MODULES;
use quorate::plan::Plan;
use quorate::project::{InventoryChoice, Project};
use quorate::rehearsal::{Effort, Finding, Rehearsal, Scene, Schedule, ScheduleError, compare_with_baseline};
use quorate::run::{RunOptions, survey};
use quorate::simulator::{Shape, Sight, SimulatedCluster};
use quorate::transport::{Answers, Io};
use quorate::value::Value;

/// The same as in `quorate` itself.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let arguments = Arguments::from_args();
    let trials = list("tests/data/golden/rehearsal", "runbook")
        .into_iter()
        .map(|file| {
            let name = name_of(&file);
            Trial::test(name, move || judge(&file).map_err(Failed::from))
        });
    // What can be seen of a cluster is what storage and etcd show.
    let is_of_others = |file: &PathBuf| {
        let name = name_of(file);
        let mut others = MODULES.iter().filter(|module| module.name != "etcd");
        others.any(|module| name.starts_with(module.name))
    };
    let mut clusters = ["stdlib/clusters", "tests/data/clusters"]
        .map(|folder| list(folder, "toml"))
        .concat();
    clusters.retain(|file| !is_of_others(file));
    let shapes = clusters.into_iter().map(|file| {
        let name = format!("seen_{}", name_of(&file));
        Trial::test(name, move || see_again(&file).map_err(Failed::from))
    });
    // A rack fails while a server is stopped, and watchdogs reboot their nodes. When the person then says no, the
    // runbook starts its server again.
    let pair = Trial::test("pair_after_a_lost_majority", || {
        let given = [("target", "node2"), ("away", "1h"), ("reason", "ram")];
        replay_clean("take-node-down", None, &given, "24:rack-cut,48:declines").map_err(Failed::from)
    });
    // A member fails during a reboot, and a balancer is told something just before the rebooted host is back.
    let bystander = Trial::test("act_elsewhere_is_not_blamed_for_a_lost_quorum", || {
        replay_clean("reboot-nodes", Some("shop"), &[], "592:host-fails").map_err(Failed::from)
    });
    let shared = Trial::test("what_runs_share_comes_to_the_same", || {
        compare_shared().map_err(Failed::from)
    });
    let many = Trial::test("few_hosts_of_a_kind_show_the_findings_of_all", || {
        judge_many_hosts().map_err(Failed::from)
    });
    libtest_mimic::run(
        &arguments,
        shipped::trials()
            .into_iter()
            .chain(trials)
            .chain(shapes)
            .chain([pair, bystander, shared, many])
            .collect(),
    )
    .exit();
}

/// Some nodes have nothing to do, or fail and are passed over.
const UNEVEN: &str = r#"
runbook uneven
use pstorage
on node1 < run "touch /tmp/m" >
on node[1-3] serially <
  if (succeeds "test -e /tmp/m" no=[1]) < run "touch /tmp/a" >
>
on node[3-5] in parallel <
  run "touch /tmp/b"
  stop pvapp
  try < run "test -e /tmp/none" > else < note "not there" >
>
on node[3-5] in parallel <
  start pvapp
  run "rm /tmp/b"
>
on node[2-3] serially <
  if (succeeds "test -e /tmp/b" no=[1]) < run "touch /tmp/c" >
  run "touch /tmp/d"
>
"#;

/// Updates every metadata server in the order of their names: the master first.
const MASTER_FIRST: &str = r#"
runbook master-first
use pstorage
on mds_nodes serially < losing pstorage-mdsd < run "yum -y update"; restart pstorage-mdsd > >
"#;

use crate::support::root;

/// What a runbook is given, by name.
type Given<'g> = &'g [(&'g str, &'g str)];

/// Runs that start along the baseline run, and end where another one went on, find what they would find alone.
/// Of each runbook one in so many faults is tried.
fn compare_shared() -> Result<(), String> {
    let disk = [
        ("cs", "1027"),
        ("mount", "/pstorage/pcs1-cs1"),
        ("disk", "readable"),
    ];
    let node = [("target", "node2"), ("away", "1h"), ("reason", "memory")];
    let all = [("helper", "node6"), ("password", "secret")];
    let runbooks: [(&str, &str, Given<'_>, usize); 6] = [
        ("uneven", UNEVEN, &[], 11),
        ("master-first", MASTER_FIRST, &[], 61),
        ("replace-cs-disk", "", &disk, 59),
        ("take-node-down", "", &node, 211),
        ("network-maintenance", "", &[], 3001),
        ("redeploy-cluster", "", &all, 3001),
    ];
    for (name, text, given, one_in) in runbooks {
        if name != "uneven" && !support::is_sampled(name) {
            continue;
        }
        let mut project = Project::simulated();
        if !text.is_empty() {
            project.check_text(name, text);
        } else {
            (project, _) = Project::open(Path::new(name), &InventoryChoice::Simulated(None))
                .map_err(|error| error.to_string())?;
        }
        let given = given
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        let plan = project
            .plan(&given.collect())
            .map_err(|error| error.to_string())?;
        let scene = Scene {
            plan: &plan,
            sources: project.sources(),
            limit: None,
            overrides: &[],
            shape: &Shape::default(),
        };
        match compare_with_baseline(scene, one_in) {
            Ok(0) => return Err(format!("{name}: no run starts along the baseline run")),
            Ok(_) => {}
            Err(differs) => return Err(format!("{name}: {differs}")),
        }
    }
    Ok(())
}

/// These runs are searched in parts. The verdicts are those of a search on every host.
fn judge_many_hosts() -> Result<(), String> {
    let service = "service app < on web; command \"systemctl $action app\"; may lose 1 node >";
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let (cluster, file) = (folder.path().join("web.toml"), folder.path().join("a.runbook"));
    let probes = "probe \"hostname\"; ".repeat(15);
    for (body, is_safe) in [
        ("restart app", true),
        // The next host follows so soon after a fault that nobody is blamed for it.
        (
            "try < stop app; run \"touch /tmp/a\"; start app > else < note \"next\" >",
            false,
        ),
        ("undo < stop app >; run \"touch /tmp/a\"; restart app", false),
    ] {
        let text = format!(
            "# rehearse --sim {}\n{service}\non web serially < {probes}pause 5s; {body} >\n",
            cluster.display()
        );
        std::fs::write(&cluster, "name = 'web'\n[groups]\nweb = 'w[1-30]'\n")
            .and_then(|()| std::fs::write(&file, &text))
            .map_err(|error| error.to_string())?;
        let Rehearsal { findings, coverage } = match check_and_rehearse(&file, &text)?.1 {
            Found::Problems(told) => return Err(told),
            Found::Rehearsed(rehearsal) => *rehearsal,
        };
        if findings.is_empty() != is_safe || coverage.runs > coverage.points {
            return Err(format!(
                "{body}: {} findings in {} runs",
                findings.len(),
                coverage.runs
            ));
        }
    }
    Ok(())
}

/// The files of a folder that end so, in order.
fn list(folder: &str, ending: &str) -> Vec<PathBuf> {
    let folder = root().join(folder);
    let mut files: Vec<PathBuf> = std::fs::read_dir(folder)
        .expect("the folder is there")
        .map(|entry| entry.expect("it can be read").path())
        .filter(|path| path.extension().is_some_and(|found| found == ending))
        .collect();
    files.sort();
    files
}

fn name_of(file: &Path) -> String {
    let name = file.file_stem().expect("a file has a name");
    name.to_string_lossy().into_owned()
}

/// A cluster that begins as another one was seen is seen as that one was.
fn see_again(file: &Path) -> Result<(), String> {
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
    let shape = Shape::read("first", &text).map_err(|error| error.to_string())?;
    let (inventory, first) = see(&shape)?;
    let seen = Shape::as_seen(&inventory, &first).map_err(|error| error.to_string())?;
    let again = Shape::read("again", &seen.write()).map_err(|error| error.to_string())?;
    let (_, second) = see(&again)?;
    let (first, second) = (describe_sight(&first), describe_sight(&second));
    match first == second {
        true => Ok(()),
        false => Err(format!("first\n{first}\nagain\n{second}")),
    }
}

/// What is seen of a simulated cluster.
fn see(shape: &Shape) -> Result<(Arc<Inventory>, Sight), String> {
    let cluster = SimulatedCluster::new(shape.clone());
    let inventory = Arc::new(cluster.inventory());
    let module = match inventory.group("mds_nodes") {
        Some(_) => "pstorage",
        None => "etcd",
    };
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let (script, file) = (folder.path().join("a.runbook"), folder.path().join("shape.toml"));
    std::fs::write(&script, format!("use {module}\nrequire {module}.healthy\n"))
        .and_then(|()| std::fs::write(&file, shape.write()))
        .map_err(|error| error.to_string())?;
    let choice = InventoryChoice::Simulated(Some(file));
    let (project, problems) = Project::open(&script, &choice).map_err(|error| error.to_string())?;
    let program = project.program().cloned();
    let program = program.ok_or_else(|| project.render_plain(&problems))?;
    cluster.learn(&program, &inventory);
    let plan = Plan::of_nothing(program, Arc::clone(&inventory));
    let (transport, clock, person) = (cluster.transport(), cluster.clock(), Answers::default());
    let io = Io {
        transport: &transport,
        clock: &clock,
        person: &person,
    };
    let options = RunOptions::default();
    let sight = cluster.block_on(survey(&plan, io, &options, &Shape::SEEN_BY));
    Ok((inventory, sight))
}

/// What must be the same.
fn describe_sight(sight: &Sight) -> String {
    let mut lines = vec![format!("silent {}", sight.silent)];
    for (fact, value) in &sight.facts {
        let columns: &[&str] = match fact.as_str() {
            "pstorage.mds" => &["host", "status", "master"],
            "pstorage.chunk-servers" => &["csid", "host", "status"],
            "pstorage.space" => &[],
            _ => {
                lines.push(format!("{fact} {value}"));
                continue;
            }
        };
        let Value::Table(table) = value else {
            lines.push(format!("{fact} {value}"));
            continue;
        };
        let mut rows: Vec<String> = table
            .rows
            .iter()
            .map(|row| {
                let cells = columns.iter().filter_map(|column| row.get(column));
                let cells: Vec<String> = cells.map(ToString::to_string).collect();
                format!("{fact} {}", cells.join(" "))
            })
            .collect();
        rows.sort();
        lines.extend(rows);
    }
    lines.extend(
        sight
            .down
            .iter()
            .map(|(service, nodes)| format!("{service} down on {nodes}")),
    );
    lines.join("\n")
}

/// The line that is marked, and the promise that is named there.
fn find_mark(text: &str) -> Option<(usize, String)> {
    text.lines().enumerate().find_map(|(index, line)| {
        let (_, mark) = line.split_once("# FOUND")?;
        Some((index + 1, mark.trim().to_owned()))
    })
}

fn judge(file: &Path) -> Result<(), String> {
    let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
    let (project, found) = check_and_rehearse(file, &text)?;
    let Some((line, promise)) = find_mark(&text) else {
        return match found {
            Found::Problems(told) => Err(told),
            Found::Rehearsed(rehearsal) if rehearsal.findings.is_empty() => Ok(()),
            Found::Rehearsed(rehearsal) => Err(describe(&project, &rehearsal.findings)),
        };
    };
    match found {
        Found::Problems(told) if promise.is_empty() && told.contains(&format!(":{line}:")) => Ok(()),
        Found::Problems(told) => Err(format!("{told}\nwanted: line {line}, {promise}")),
        Found::Rehearsed(rehearsal) => {
            let is_it = |finding: &Finding| {
                let place = project.sources().place(finding.at);
                place.is_some_and(|place| place.line == line)
                    && (promise.is_empty() || finding.promise.word() == promise)
            };
            match rehearsal.findings.iter().any(is_it) {
                true => replay(&project, &rehearsal),
                false => Err(format!(
                    "{}\nwanted: line {line}, {promise}",
                    describe(&project, &rehearsal.findings)
                )),
            }
        }
    }
}

enum Found {
    Problems(String),
    Rehearsed(Box<Rehearsal>),
}

fn check_and_rehearse(file: &Path, text: &str) -> Result<(Project, Found), String> {
    let shape = text
        .lines()
        .find_map(|line| line.strip_prefix("# rehearse --sim "));
    let choice = InventoryChoice::Simulated(shape.map(PathBuf::from));
    let (project, problems) = Project::open(file, &choice).map_err(|error| error.to_string())?;
    if problems.has_errors() {
        let told = project.render_plain(&problems);
        return Ok((project, Found::Problems(told)));
    }
    let plan = project
        .plan(&BTreeMap::new())
        .map_err(|error| error.to_string())?;
    let rehearsed = project.rehearse(&plan, &RehearsalOptions::default(), &effort(), &|_, _| {
        ControlFlow::Continue(())
    });
    let rehearsal = rehearsed.map_err(|error| error.to_string())?;
    Ok((project, Found::Rehearsed(Box::new(rehearsal))))
}

fn effort() -> Effort {
    Effort {
        faults: 1,
        seed: 1,
        time: None,
        workers: 1,
    }
}

/// Each finding comes again from its schedule, word for word.
fn replay(project: &Project, rehearsal: &Rehearsal) -> Result<(), String> {
    let plan = project
        .plan(&BTreeMap::new())
        .map_err(|error| error.to_string())?;
    for finding in &rehearsal.findings {
        let replayed = project.replay(&plan, &RehearsalOptions::default(), &finding.schedule);
        let (again, _) = replayed.map_err(|error| error.to_string())?;
        let is_same = again.iter().any(|again| {
            (&again.promise, again.at, &again.story, &again.cluster)
                == (&finding.promise, finding.at, &finding.story, &finding.cluster)
        });
        if !is_same {
            return Err(format!("{} replays otherwise: {again:?}", finding.schedule));
        }
    }
    Ok(())
}

/// One schedule of faults breaks no promise.
fn replay_clean(
    runbook: &str,
    cluster: Option<&str>,
    given: Given<'_>,
    schedule: &str,
) -> Result<(), String> {
    let given = given
        .iter()
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    let choice = InventoryChoice::Simulated(cluster.map(PathBuf::from));
    let (project, _) = Project::open(Path::new(runbook), &choice).map_err(|error| error.to_string())?;
    let plan = project
        .plan(&given.collect())
        .map_err(|error| error.to_string())?;
    let schedule: Schedule = schedule
        .parse()
        .map_err(|error: ScheduleError| error.to_string())?;
    let (findings, _) = project
        .replay(&plan, &RehearsalOptions::default(), &schedule)
        .map_err(|error| error.to_string())?;
    match findings.is_empty() {
        true => Ok(()),
        false => Err(describe(&project, &findings)),
    }
}

fn describe(project: &Project, findings: &[Finding]) -> String {
    let lines = findings.iter().map(|finding| {
        let place = project.sources().place(finding.at);
        format!(
            "found: {} at line {} with {}: {} {:?}",
            finding.promise.word(),
            place.map_or(0, |place| place.line),
            finding.schedule,
            finding.why,
            finding
                .story
                .iter()
                .map(|line| line.what.as_str())
                .collect::<Vec<_>>()
        )
    });
    lines.collect::<Vec<_>>().join("\n")
}
