//! What the watch sends to hosts, and when. The hosts answer from a table, and the clock is virtual.
//!
//! `tests/data/golden/watch/NAME.case` has a comment, then the parts `== inventory`, `== runbook`, `== hosts` and perhaps
//! `== killed at SECONDS`. `NAME.trace` has each probe and change of its run, and the exit code.
//!
//! The part `hosts` is a list of scenes. A host shows the last one that has begun:
//!
//! * `-- HOSTS` holds from the start. `*` stands for all hosts.
//! * `-- HOSTS after TEXT` begins with a change on that host whose command has the text, and `+SECONDS` at the end delays it.
//! * `status NUMBER TEXT`, `silent TEXT` and `prints WORD TEXT` answer the commands that have the text. Others end with 0.
//! * The other lines are the host's reading, as in `tests/data/host_differences.txt`. `$began` is the time of that change.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::time::Duration;

use futures_util::future::{Either, select};
use quorate::journal::{
    Entry, Event, EventKind, Journal, Opening, Pausing, Recorder, Resumption, RunJournal,
};
use quorate::run::{JournalOptions, RunEnvironment, RunOutcome, run_journaled_in};
use quorate::simulator::SimulatedCluster;
use quorate::transport::{Answers, Clock, Io, Outcome, Purpose, Request, Transport, TransportError};
use quorate::{Ending, InventoryChoice, Plan, Project, RunOptions};

use crate::support::{compare_golden, data, files_below, is_sampled, is_thinly_sampled};

/// Of each host at the start of a run, in seconds.
const UPTIME: u64 = 1000;
/// Each command takes so long, so that the order of concurrent hosts shows in the times.
const ROUND_TRIP: Duration = Duration::from_millis(100);
const NEVER: Duration = Duration::from_hours(1);
const PAUSED: u8 = 9;
const READINGS: [&str; 3] = [
    ": read the state of the host",
    ": look at what runs",
    ": look at units",
];

struct Scene<'t> {
    hosts: Vec<&'t str>,
    trigger: Option<&'t str>,
    delay: Duration,
    lines: Vec<&'t str>,
}

impl<'t> Scene<'t> {
    fn read(text: &'t str) -> Scene<'t> {
        let mut lines = text.lines();
        let heading = lines.next().expect("a scene has a heading");
        let (heading, delay) = heading.split_once(" +").unwrap_or((heading, "0"));
        let mut parts = heading.splitn(2, " after ");
        Scene {
            hosts: parts.next().unwrap_or_default().split(' ').collect(),
            trigger: parts.next(),
            delay: Duration::from_secs(delay.parse().expect("a delay is a number")),
            lines: lines.collect(),
        }
    }
}

struct Change {
    host: String,
    command: String,
    at: Duration,
}

struct Hosts<'t> {
    scenes: Vec<Scene<'t>>,
    clock: &'t dyn Clock,
    changes: RefCell<Vec<Change>>,
    trace: &'t RefCell<String>,
}

impl Hosts<'_> {
    fn last_change(&self, host: &str, text: &str) -> Option<Duration> {
        let changes = self.changes.borrow();
        let mut own = changes.iter().filter(|change| change.host == host);
        own.rfind(|change| change.command.contains(text))
            .map(|change| change.at)
    }

    fn changes_by_host(&self) -> BTreeMap<String, Vec<String>> {
        let mut changes = BTreeMap::<String, Vec<String>>::new();
        for change in self.changes.take() {
            changes.entry(change.host).or_default().push(change.command);
        }
        changes
    }

    /// The lines of the scene that a host shows now.
    fn lines_of(&self, host: &str) -> Vec<String> {
        let mut own = self.scenes.iter().rev();
        let shown = own.find_map(|scene| {
            let began = match scene.trigger {
                Some(text) => self.last_change(host, text)? + scene.delay,
                None => Duration::ZERO,
            };
            let is_own = scene.hosts.iter().any(|name| [host, "*"].contains(name));
            (is_own && began <= self.clock.now()).then_some((scene, began))
        });
        let Some((scene, began)) = shown else {
            return Vec::new();
        };
        let began = (began + Duration::from_secs(UPTIME)).as_micros().to_string();
        let lines = scene.lines.iter();
        lines.map(|line| line.replace("$began", &began)).collect()
    }

    fn answer(&self, host: &str, command: &str) -> Result<Outcome, TransportError> {
        let printing = |output: String| Ok(Outcome::of(0, output, String::new()));
        let mut reading = String::new();
        for line in self.lines_of(host) {
            let (kind, rest) = line.split_once(' ').unwrap_or((&line, ""));
            let (word, text) = rest.split_once(' ').unwrap_or((rest, ""));
            match kind {
                "silent" if command.contains(rest) => {
                    return Err(TransportError::Unreachable {
                        node: host.to_owned(),
                        why: "no route".to_owned(),
                    });
                }
                "status" if command.contains(text) => {
                    let status = word.parse().expect("a status is a number");
                    return Ok(Outcome::of(status, String::new(), String::new()));
                }
                "prints" if command.contains(text) => return printing(word.to_owned()),
                "silent" | "status" | "prints" => {}
                _ => reading += &(line.replace("unit ", "unit \t").replace(';', "\t") + "\n"),
            }
        }
        let boot = self.last_change(host, "reboot").unwrap_or_default().as_millis();
        if READINGS.iter().any(|start| command.starts_with(start)) {
            let uptime = UPTIME + self.clock.now().as_secs();
            return printing(format!("boot {boot} {uptime}\nsystemd running\n{reading}end\n"));
        }
        if command.contains("boot_id") {
            return printing(boot.to_string());
        }
        printing(String::new())
    }
}

#[async_trait::async_trait(?Send)]
impl Transport for Hosts<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        let host = request.node.as_ref().map_or("here", |node| node.as_str());
        let command = request.command.as_str();
        let at = self.clock.now();
        let is_change = request.purpose == Purpose::Act;
        let kind = if is_change { "CHANGE" } else { "probe" };
        let first_line: String = command
            .lines()
            .next()
            .unwrap_or_default()
            .chars()
            .take(60)
            .collect();
        note(
            self.trace,
            at,
            &format!("{host} {kind} {first_line} | {}", request.path),
        );
        if is_change {
            self.changes.borrow_mut().push(Change {
                host: host.to_owned(),
                command: command.to_owned(),
                at,
            });
        }
        let answer = self.answer(host, command);
        self.clock.sleep(ROUND_TRIP).await;
        answer
    }
}

/// Adds to the trace where a run tells the operator something, but not its words.
struct Notes<'t> {
    clock: &'t dyn Clock,
    trace: &'t RefCell<String>,
}

impl Recorder for Notes<'_> {
    fn record(&mut self, event: &Event) {
        if let EventKind::Note { place, .. } = &event.what {
            note(self.trace, self.clock.now(), &format!("note | {}", place.path));
        }
    }
}

fn note(trace: &RefCell<String>, at: Duration, line: &str) {
    writeln!(trace.borrow_mut(), "{:.1} {}", at.as_secs_f32(), line.trim_end()).expect("a text can grow");
}

/// How an attempt ends, unless the run is over by then.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Stop {
    KilledAfter(Duration),
    PausedAfterHost,
    /// The same on a busy machine, with this seed for its delays.
    PausedWhileBusy(u64),
}

impl Stop {
    fn is_pause(self) -> bool {
        !matches!(self, Stop::KilledAfter(_))
    }
}

/// On a busy machine, time passes between any two readings of the clock.
struct BusyClock<'t> {
    clock: &'t dyn Clock,
    delay: Cell<Duration>,
    /// `None` on an idle machine.
    random: Option<RefCell<fastrand::Rng>>,
}

impl<'t> BusyClock<'t> {
    fn until(stop: Stop, clock: &'t dyn Clock) -> BusyClock<'t> {
        let random = match stop {
            Stop::PausedWhileBusy(seed) => Some(RefCell::new(fastrand::Rng::with_seed(seed))),
            _ => None,
        };
        BusyClock {
            clock,
            delay: Cell::default(),
            random,
        }
    }
}

#[async_trait::async_trait(?Send)]
impl Clock for BusyClock<'_> {
    fn now(&self) -> Duration {
        if let Some(random) = &self.random {
            let more = Duration::from_millis(random.borrow_mut().u64(..400));
            self.delay.update(|delay| delay + more);
        }
        self.clock.now() + self.delay.get()
    }

    async fn sleep(&self, length: Duration) {
        self.clock.sleep(length).await;
    }
}

/// What a run and its resumes have done.
struct Story {
    trace: String,
    /// The commands that each host has got.
    changes: BTreeMap<String, Vec<String>>,
    resumes: usize,
    ending: Ending,
}

struct Case<'t> {
    project: Project,
    plan: Plan,
    scenes: &'t str,
    killed_at: Option<Duration>,
}

impl<'t> Case<'t> {
    fn read(text: &'t str, folder: &Path) -> Case<'t> {
        let parts = text.split("\n== ").filter_map(|part| part.split_once('\n'));
        let parts: BTreeMap<&str, &str> = parts.collect();
        let inventory = folder.join("cluster.toml");
        std::fs::write(&inventory, parts["inventory"]).expect("it can be written");
        let mut project = Project::new(&InventoryChoice::File(inventory)).expect("the inventory is sound");
        let problems = project.check_text("case.runbook", parts["runbook"]);
        assert!(!problems.has_errors(), "{}", project.render_plain(&problems));
        let killed_at = text.split_once("\n== killed at ").map(|(_, seconds)| {
            Duration::from_secs_f32(seconds.trim().parse().expect("the time is a number"))
        });
        Case {
            plan: project.plan(&BTreeMap::new()).expect("it has no parameters"),
            project,
            scenes: parts["hosts"],
            killed_at,
        }
    }

    /// Returns `None` if the run is killed.
    async fn run(&self, hosts: &Hosts<'_>, journal: RunJournal, stop: Stop) -> Option<RunOutcome> {
        let person = Answers {
            yes: true,
            // So it also agrees to an outage.
            simulated: true,
            ..Answers::default()
        };
        let clock = BusyClock::until(stop, hosts.clock);
        let io = Io {
            transport: hosts,
            clock: &clock,
            person: &person,
        };
        let journal = RefCell::new(journal);
        let keeping = JournalOptions {
            journal: &journal,
            sources: self.project.sources(),
            may_pass_over: false,
            overridden: &[],
            watch: None,
        };
        let mut notes = Notes {
            clock: hosts.clock,
            trace: hosts.trace,
        };
        let options = RunOptions::default();
        let environment = RunEnvironment::default();
        environment.pausing.replace(Pausing {
            after_hosts: stop.is_pause().then_some(1),
            ..Pausing::default()
        });
        let limit = match stop {
            Stop::KilledAfter(time) => time,
            Stop::PausedAfterHost | Stop::PausedWhileBusy(_) => NEVER,
        };
        let running = run_journaled_in(&self.plan, io, (&options, &environment), keeping, &mut notes);
        let Either::Left((outcome, _)) = select(pin!(running), hosts.clock.sleep(limit)).await else {
            return None;
        };
        journal.borrow_mut().commit(true).expect("it can be written");
        Some(outcome.expect("the journal can be read"))
    }
}

/// Runs a case, and resumes it after each of the `stops`. Without any, the case says whether it is killed.
fn tell(text: &str, stops: &[Stop]) -> Result<Story, String> {
    let folder = tempfile::tempdir().expect("a folder");
    let case = Case::read(text, folder.path());
    let open_journal = || Journal::open(&folder.path().join("journal")).expect("it opens");
    // Only its clock is used.
    let cluster = SimulatedCluster::from_default();
    let clock = cluster.clock();
    let trace = RefCell::default();
    let hosts = Hosts {
        scenes: case.scenes.split("-- ").skip(1).map(Scene::read).collect(),
        clock: &clock,
        changes: RefCell::default(),
        trace: &trace,
    };
    let opening = Opening {
        run: "run".to_owned(),
        ..Opening::default()
    };
    let mut stops = stops.to_vec();
    if stops.is_empty() {
        stops.extend(case.killed_at.map(Stop::KilledAfter));
    }
    stops.push(Stop::KilledAfter(NEVER));
    let mut journal = open_journal().begin(opening).expect("it begins");
    for (resumes, stop) in stops.into_iter().enumerate() {
        match cluster.block_on(case.run(&hosts, journal, stop)) {
            None => note(&trace, clock.now(), "killed and resumed"),
            Some(RunOutcome::Ended(ending)) if ending.exit_code == PAUSED && stop.is_pause() => {
                note(&trace, clock.now(), "paused and resumed");
            }
            Some(RunOutcome::Ended(ending)) => {
                note(&trace, clock.now(), &describe(&ending));
                return Ok(Story {
                    trace: trace.take(),
                    changes: hosts.changes_by_host(),
                    resumes,
                    ending,
                });
            }
            Some(other) => return Err(format!("{other:?}\n{}", trace.take())),
        }
        journal = open_journal().go_on("run").expect("it can be resumed");
        journal.push(&Entry::Resumed(Resumption::default()));
        journal.commit(true).expect("it can be written");
    }
    Err(format!("the run has not ended\n{}", trace.take()))
}

fn describe(ending: &Ending) -> String {
    let failed = ending.failure.as_ref().and_then(|failure| failure.node.as_ref());
    let failed = failed.map(|node| format!(" on {node}")).unwrap_or_default();
    format!("exit {}{failed}", ending.exit_code)
}

/// Each file with its text.
fn cases() -> BTreeMap<PathBuf, String> {
    let mut cases = BTreeMap::new();
    for file in files_below(&data("golden/watch")) {
        if file.extension().is_some_and(|extension| extension == "case") {
            let text = std::fs::read_to_string(&file).expect("it is text");
            cases.insert(file, text);
        }
    }
    assert!(!cases.is_empty());
    cases
}

#[test]
fn each_case_leaves_its_trace() {
    let mut differences = Vec::new();
    for (file, text) in cases() {
        let story = tell(&text, &[]).expect("the run ends");
        differences.extend(compare_golden(&file.with_extension("trace"), &story.trace));
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

#[test]
fn a_run_that_pauses_between_hosts_ends_as_one_that_does_not() {
    let mut wrong = Vec::new();
    let mut most_resumes = 0;
    for (file, text) in cases() {
        let whole = tell(&text, &[Stop::KilledAfter(NEVER)]).expect("the run ends");
        for pauses in 1..=2 {
            let name = format!("{} with {pauses} pauses", file.display());
            match tell(&text, &vec![Stop::PausedAfterHost; pauses]) {
                Ok(story)
                    if story.changes == whole.changes
                        && describe(&story.ending) == describe(&whole.ending) =>
                {
                    most_resumes = most_resumes.max(story.resumes);
                }
                Ok(story) => wrong.push(format!("{name}:\n{}instead of\n{}", story.trace, whole.trace)),
                Err(why) => wrong.push(format!("{name}: {why}")),
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(most_resumes, 2);
}

#[test]
fn a_run_on_a_busy_machine_keeps_its_path() {
    let mut wrong = Vec::new();
    for limit in ["4s", "1m"] {
        let block = format!(r#"wait up to {limit} until (succeeds "check") holding 4s; run "deploy""#);
        let text = format!(
            "\n== inventory\nname = 'busy'\n[groups]\nweb = 'w[1-2]'\n== runbook\non web serially < {block} >\n== hosts\n-- *\n"
        );
        for seed in 0..40 {
            let story = tell(&text, &[Stop::PausedWhileBusy(seed)]);
            wrong.extend(
                story
                    .err()
                    .map(|why| format!("{limit} with the seed {seed}: {why}")),
            );
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The second resume replays what the first has decided.
#[test]
fn a_run_that_is_killed_and_later_paused_keeps_its_path() {
    let mut wrong = Vec::new();
    for (file, text) in cases() {
        let whole = tell(&text, &[Stop::KilledAfter(NEVER)]).expect("the run ends");
        // Nobody is there to say whether a change that was under way has been made.
        let probes = whole
            .trace
            .lines()
            .filter(|line| line.split(' ').nth(2) == Some("probe"));
        let times: BTreeSet<&str> = probes.filter_map(|line| line.split(' ').next()).collect();
        for time in times {
            let name = format!("{} killed at {time}", file.display());
            if !is_thinly_sampled(&name) || !is_sampled(format!("{name} again")) {
                continue;
            }
            let time = Duration::from_secs_f32(time.parse().expect("it is a number")) + ROUND_TRIP / 2;
            let stops = [
                Stop::KilledAfter(time),
                Stop::PausedAfterHost,
                Stop::PausedAfterHost,
            ];
            wrong.extend(tell(&text, &stops).err().map(|why| format!("{name}: {why}")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
