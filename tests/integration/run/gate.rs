//! One table of situations, put to everything that says whether a host may go down: the run, the scheduler, `status`, the
//! prompt, the checker and the plan. Each situation is tried with each way to name its system and each way to take the
//! host down.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;

use quorate::journal::Event;
use quorate::plan::Plan;
use quorate::run::run_plan;
use quorate::simulator::{Shape, SimulatedCluster};
use quorate::transport::{
    Answer, Io, Outcome, Person, Purpose, Question, Request, Transport, TransportError,
};
use quorate::value::as_root_text;
use quorate::{InventoryChoice, Project, RunOptions};
use serde::Deserialize;

use crate::pty::Terminal;
use crate::support::{Finish, data, is_sampled, program, root};

#[derive(Deserialize)]
struct Table {
    service_ways: Vec<String>,
    unit_ways: Vec<String>,
    host_ways: Vec<String>,
    situations: BTreeMap<String, Situation>,
    sequences: BTreeMap<String, Sequence>,
}

/// A runbook for a system's example cluster, and parts of the changes that it must send, in this order.
#[derive(Deserialize)]
struct Sequence {
    system: String,
    runbook: String,
    exit_code: i32,
    sends: Vec<String>,
}

#[derive(Deserialize)]
struct Situation {
    system: String,
    cluster: String,
    service: Option<String>,
    unit: Option<String>,
    host: String,
    may_go: bool,
    guard: String,
    first: Option<String>,
    group: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Naming {
    Use,
    System,
    SystemsTable,
}

fn table() -> Table {
    toml::from_str(include_str!("../../data/gate/table.toml")).expect("the table is good")
}

#[test]
fn all_who_judge_a_host_agree() {
    let table = &table();
    let try_ways = |name: &str, situation: &Situation| {
        let filled = |ways: &[String], mark, word: &Option<String>| -> Vec<String> {
            let words = word.iter();
            words
                .flat_map(|word| ways.iter().map(move |way| way.replace(mark, word)))
                .collect()
        };
        let mut ways = filled(&table.service_ways, "SERVICE", &situation.service);
        ways.extend(filled(&table.unit_ways, "UNIT", &situation.unit));
        ways.extend(table.host_ways.iter().cloned());
        for way in ways.iter().filter(|way| is_sampled(format!("{name}: {way}"))) {
            println!("{name}: {way}");
            let sent =
                [Naming::Use, Naming::System, Naming::SystemsTable].map(|it| ask_all(situation, it, way));
            assert!(sent[0] == sent[1] && sent[1] == sent[2], "{sent:#?}");
        }
    };
    std::thread::scope(|scope| {
        for (name, situation) in &table.situations {
            // A panic names its thread, and so its situation.
            let thread = std::thread::Builder::new().name(name.clone());
            thread
                .spawn_scoped(scope, move || try_ways(name, situation))
                .expect("a thread can be started");
        }
    });
}

#[test]
fn sequences_send_their_changes_in_order() {
    for (name, sequence) in &table().sequences {
        println!("{name}");
        follow(sequence);
    }
}

fn follow(sequence: &Sequence) {
    let folder = tempfile::tempdir().expect("it can be made");
    let cluster = root().join(format!("stdlib/clusters/{}.toml", sequence.system));
    let choice = InventoryChoice::Simulated(Some(cluster));
    let prepared = prepare(folder.path(), &choice, &sequence.runbook).expect("the runbook checks");
    let ran = run(&prepared);
    assert_eq!(ran.exit_code, sequence.exit_code, "{:?}", ran.message);
    let sent = ran.changes;
    let mut rest = sent.iter();
    for part in &sequence.sends {
        assert!(
            rest.any(|it| it.contains(part)),
            "no `{part}` in its place: {sent:#?}"
        );
    }
}

/// Returns the changes that the run sends.
fn ask_all(situation: &Situation, naming: Naming, way: &str) -> Vec<String> {
    let Situation {
        system, host, may_go, ..
    } = situation;
    let folder = tempfile::tempdir().expect("it can be made");
    let folder = folder.path();
    // Only a simulated cluster can begin with a member down, and it writes `[systems]` as a sum.
    let is_inventory = !situation.cluster.contains("[[state]]");
    let (named, used) = match naming {
        Naming::Use => (String::new(), format!("use {system}\n")),
        Naming::System => (format!("system = \"{system}\"\n"), String::new()),
        Naming::SystemsTable if is_inventory => (format!("[systems.{system}]\n"), String::new()),
        Naming::SystemsTable => (format!("system = \"{system}+{system}\"\n"), String::new()),
    };
    let file = folder.join("c.toml");
    std::fs::write(&file, format!("name = \"c\"\n{named}{}\n", situation.cluster))
        .expect("it can be written");
    let (choice, flags) = match is_inventory {
        true => (
            InventoryChoice::SimulatedFile(file),
            &["-i", "c.toml", "--sim"][..],
        ),
        false => (InventoryChoice::Simulated(Some(file)), &["--sim=c.toml"][..]),
    };
    let prepare = |text: String| prepare(folder, &choice, &(used.clone() + &text));
    for module in ["kv.runbook", "edge.runbook"] {
        std::fs::copy(data("gate").join(module), folder.join(module)).expect("it can be copied");
    }
    let quorate = |words: &[&str]| program().current_dir(folder).args(words).args(flags).finish();

    let prepared = prepare(format!("on {host} < {way} >\n")).expect("the runbook checks");
    let ran = run(&prepared);
    let sent = ran.changes;
    assert_eq!(
        ran.exit_code,
        if *may_go { 0 } else { 4 },
        "run, {naming:?}: {:?}",
        ran.message
    );
    assert_eq!(!sent.is_empty(), *may_go, "run, {naming:?}: {sent:?}");
    if let Some(first) = &situation.first {
        let mut before = sent
            .iter()
            .take_while(|it| !way.contains(it.split_once(' ').map_or("", |it| it.1)));
        assert!(before.any(|it| it.contains(first)), "run, {naming:?}: {sent:?}");
    }

    let plan = quorate(&["plan", "a.runbook"]);
    assert!(
        String::from_utf8_lossy(&plan.stdout).contains(&situation.guard),
        "plan, {naming:?}: {plan:?}"
    );
    assert_eq!(
        prompt_offers(folder, flags, &used, &format!("on {host} < {way} >")),
        *may_go,
        "prompt, {naming:?}"
    );

    // `status` reads no runbook, so it has no `use`.
    if naming != Naming::Use {
        let status = quorate(&["status", "--format", "json"]);
        let status: serde_json::Value = serde_json::from_slice(&status.stdout).expect("it is JSON");
        let mut hosts = status["hosts"].as_array().into_iter().flatten();
        let entry = hosts.find(|it| it["name"] == **host).expect("it lists the host");
        assert_eq!(entry["can_go_down"], *may_go, "status, {naming:?}");
    }

    let scheduled = prepare(format!("on {host} as budgets allow < {way} >\n")).expect("the runbook checks");
    let scheduled = run(&scheduled);
    assert_eq!(
        scheduled.exit_code == 0,
        *may_go,
        "scheduler, {naming:?}: {:?}",
        scheduled.message
    );
    assert_eq!(scheduled.changes, sent, "scheduler, {naming:?}");

    if let Some(group) = &situation.group {
        let codes = prepare(format!("on {group} in parallel < {way} >\n")).err();
        let is_refused = codes.is_some_and(|it| it.contains(&"check::stops_too_many".to_owned()));
        assert!(is_refused, "checker, {naming:?}");
    }
    sent
}

/// A runbook laid out for a simulated cluster.
struct Prepared {
    shape: Shape,
    plan: Plan,
}

/// The error has the codes of the findings.
fn prepare(folder: &Path, choice: &InventoryChoice, text: &str) -> Result<Prepared, Vec<String>> {
    let file = folder.join("a.runbook");
    std::fs::write(&file, text).expect("it can be written");
    let (project, problems) = Project::open(&file, choice).expect("the cluster is good");
    if problems.has_errors() {
        return Err(problems.iter().map(|it| it.code()).collect());
    }
    let plan = project.plan(&BTreeMap::new()).expect("it has no parameters");
    let shape = project.shape().expect("it is simulated").clone();
    Ok(Prepared { shape, plan })
}

struct Ran {
    exit_code: i32,
    message: Option<String>,
    /// Each as its node and its command.
    changes: Vec<String>,
}

struct Spy<'c>(&'c SimulatedCluster, RefCell<Vec<String>>);

#[async_trait::async_trait(?Send)]
impl Transport for Spy<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if request.purpose == Purpose::Act {
            let node = request.node.as_ref().map_or("localhost", |it| it.as_str());
            let text = request.command.as_str().to_owned();
            let text = if request.as_root {
                as_root_text(&text)
            } else {
                text
            };
            self.1.borrow_mut().push(format!("{node} {text}"));
        }
        self.0.transport().carry_out(request).await
    }
}

/// Says yes to everything, so that only a guard can refuse.
struct Willing;

#[async_trait::async_trait(?Send)]
impl Person for Willing {
    async fn ask(&self, _: &Question) -> Answer {
        Answer::Yes
    }
}

fn run(Prepared { shape, plan }: &Prepared) -> Ran {
    let cluster = SimulatedCluster::new(shape.clone());
    cluster.learn(&plan.program, &plan.inventory);
    let spy = Spy(&cluster, RefCell::default());
    let io = Io {
        transport: &spy,
        clock: &cluster.clock(),
        person: &cluster.person(Box::new(Willing)),
    };
    let ending = cluster.block_on(run_plan(
        plan,
        io,
        &RunOptions::default(),
        &mut Vec::<Event>::new(),
    ));
    Ran {
        exit_code: i32::from(ending.exit_code),
        message: ending.failure.map(|it| it.message),
        changes: spy.1.take(),
    }
}

/// Whether the prompt offers to run a line. It does not if the line would be refused.
fn prompt_offers(folder: &Path, flags: &[&str], first: &str, line: &str) -> bool {
    let mut terminal = Terminal::start(
        (400, 200),
        folder,
        &[&["repl"], flags].concat(),
        &[("NO_COLOR", "1")],
    );
    let mut wait_below = |row: Option<u16>, keys: &str| {
        terminal.press(keys);
        terminal.wait("a prompt or a question", |terminal| {
            let (at, before) = terminal.cursor();
            row.is_none_or(|row| at > row)
                && ["SIMULATED>", "[yes/no]"]
                    .iter()
                    .any(|it| before.trim_end().ends_with(it))
        });
        terminal.cursor()
    };
    let mut cursor = wait_below(None, "");
    for line in first.lines().chain([line]) {
        cursor = wait_below(Some(cursor.0), &format!("{line}\r"));
    }
    cursor.1.trim_end().ends_with(']')
}
