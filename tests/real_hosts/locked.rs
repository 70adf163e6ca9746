//! The maintenance lock on real hosts: two who work on one cluster at once, of whom one has died, sleeps or is
//! cut off.

use std::fs;
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use libtest_mimic::{Failed, Trial};

use crate::etcd::Etcd;
use crate::site::{Ran, Site, read_end};
use crate::support::sshd::kill;

/// How long anything may take to happen on a machine that does much else.
const PATIENCE: Duration = Duration::from_secs(60);

/// A lease that outlasts the start of other runs on a busy machine.
const LONG_LEASE: &str = "8s";

/// The tests of the lock.
pub fn trials() -> Vec<Trial> {
    let mut trials = vec![
        Trial::test("locked::too_few_nodes_are_a_degraded_lock", degraded),
        Trial::test("locked::a_run_renews_only_with_a_majority", loses_its_majority),
        Trial::test("locked::two_runs_at_once", two_runs),
        Trial::test("locked::another_name_hides_nobody", another_name),
        Trial::test("locked::lock_covers_every_changed_host", changed_hosts),
        Trial::test("locked::etcd::a_name_and_a_password_open_it", password),
    ];
    for (place, is_etcd) in [("nodes", false), ("etcd", true)] {
        let on = |what: &str, test: fn(&Yard) -> Result<(), Failed>| {
            Trial::test(format!("locked::{place}::{what}"), move || {
                test(&Yard::open(is_etcd, "2s"))
            })
        };
        trials.extend([
            on("the_second_is_refused", the_second_is_refused),
            on("a_killed_run_is_taken_over_with_a_reason", killed),
            on("a_run_that_slept_stops", slept),
            on("a_script_and_a_run_see_each_other", script_and_run),
        ]);
        trials.push(Trial::test(
            format!("locked::{place}::a_run_that_is_broken_off_undoes_its_take_over"),
            move || broken_off(&Yard::open(is_etcd, LONG_LEASE)),
        ));
    }
    trials
}

/// Hosts with a lock, and a folder in which runbooks leave their marks.
struct Yard {
    site: Site,
    /// Ends after the hosts.
    etcd: Option<Etcd>,
}

/// A run that is still at work.
struct Working {
    child: Child,
}

impl Yard {
    fn open(is_etcd: bool, lease: &str) -> Yard {
        let site = Site::start(&["n1", "n2", "n3"], |_, _| Vec::new());
        let etcd = is_etcd.then(|| Etcd::start(1));
        let place = etcd.as_ref().map_or_else(String::new, |etcd| {
            format!(
                "etcd = [\"http://127.0.0.1:1\", \"http://{}:2379\"]\n",
                etcd.site.hosts[0].address
            )
        });
        let inventory = format!(
            "name = \"pcs1\"\n[lock]\nlease = \"{lease}\"\n{place}[groups]\nall = \"n[1-3]\"\n{}",
            site.addresses()
        );
        fs::write(site.at().join("cluster.toml"), inventory).expect("it can be written");
        Yard { site, etcd }
    }

    fn mark(&self, name: &str) -> PathBuf {
        self.site.at().join(name)
    }

    /// A runbook with two acts, of which the first one lasts until there is a file `go`.
    fn long(&self) -> PathBuf {
        let at = self.site.at().display();
        let text = format!(
            "runbook replace-disk\non n1 <\n  run \"touch {at}/begun; until [ -e {at}/go ]; do sleep 0.1; done\"\n  \
             run \"touch {at}/second\"\n>\n"
        );
        self.write("replace-disk.runbook", &text)
    }

    fn short(&self) -> PathBuf {
        let text = format!(
            "runbook other-work\non n2 < run \"touch {}/other\" >\n",
            self.site.at().display()
        );
        self.write("other-work.runbook", &text)
    }

    fn write(&self, name: &str, text: &str) -> PathBuf {
        let file = self.mark(name);
        fs::write(&file, text).expect("it can be written");
        file
    }

    fn run(&self, flags: &[&str]) -> Ran {
        self.site.run(&self.short(), flags)
    }

    /// Starts the long runbook, and waits for its first act.
    fn start_long(&self, flags: &[&str]) -> Working {
        self.start(self.site.command(&self.long(), flags))
    }

    fn start(&self, mut command: Command) -> Working {
        let child = command
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("it starts");
        let mut working = Working { child };
        self.wait_for("begun", &mut working);
        working
    }

    fn wait_for(&self, name: &str, working: &mut Working) {
        let began = Instant::now();
        while !self.mark(name).exists() {
            let is_over = working.child.try_wait().expect("it is ours").is_some();
            assert!(!is_over, "it has ended before there is `{name}`");
            assert!(began.elapsed() < PATIENCE, "`{name}` does not come");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    fn let_go(&self) {
        fs::write(self.mark("go"), "").expect("it can be written");
    }

    /// Runs the short runbook until what it says has some words; it must be refused each time.
    fn refused_until(&self, words: &str) {
        let began = Instant::now();
        loop {
            let ran = self.run(&[]);
            assert_eq!(ran.code, 7, "{}", ran.said);
            if ran.said.contains(words) {
                return;
            }
            assert!(began.elapsed() < PATIENCE, "{}", ran.said);
        }
    }
}

impl Drop for Yard {
    fn drop(&mut self) {
        // A command that still waits on a host comes to its end.
        self.let_go();
        drop(self.etcd.take());
    }
}

impl Working {
    fn end(self) -> Ran {
        read_end(self.child.wait_with_output().expect("it is ours"))
    }

    fn send(&self, signal: &str) {
        kill(signal, &[self.child.id()]);
    }
}

fn the_second_is_refused(yard: &Yard) -> Result<(), Failed> {
    let first = yard.start_long(&["--reason", "slot 3 is dying"]);
    for flags in [[].as_slice(), &["--limit", "n2"]] {
        let second = yard.run(flags);
        assert_eq!(second.code, 7, "{}", second.said);
        for words in [
            "pcs1 is locked for maintenance by ",
            "runbook:  replace-disk",
            "reason:   slot 3 is dying",
            "since:    20",
            "lease:    2s, renewed ",
            if yard.etcd.is_some() {
                "held in:  etcd"
            } else {
                "held on:  3 of 3 lock nodes"
            },
            "quorate resume ",
            "--take-over",
        ] {
            assert!(second.said.contains(words), "no `{words}` in {}", second.said);
        }
    }
    assert!(!yard.mark("other").exists());
    // Who only looks, or changes nothing, needs no lock.
    let looking = yard.write(
        "look.runbook",
        "runbook look\non n2 < show probe \"echo seen\" >\n",
    );
    let looked = yard.site.run(&looking, &[]);
    assert_eq!(looked.code, 0, "{}", looked.said);
    assert_eq!(yard.run(&["--dry-run"]).code, 0);
    yard.let_go();
    let ended = first.end();
    assert_eq!(ended.code, 0, "{}", ended.said);
    let after = yard.run(&[]);
    assert_eq!(after.code, 0, "{}", after.said);
    Ok(())
}

fn killed(yard: &Yard) -> Result<(), Failed> {
    let first = yard.start_long(&[]);
    first.send("KILL");
    let _ = first.end();
    yard.refused_until("has probably died");
    let without = yard.run(&["--take-over", " "]);
    assert_eq!(without.code, 2, "{}", without.said);
    let over = yard.run(&["--take-over", "its machine is gone"]);
    assert_eq!(over.code, 0, "{}", over.said);
    assert!(
        !over.said.contains("who may not have noticed yet"),
        "{}",
        over.said
    );
    let after = yard.run(&[]);
    assert_eq!(after.code, 0, "{}", after.said);
    Ok(())
}

fn slept(yard: &Yard) -> Result<(), Failed> {
    let first = yard.start_long(&[]);
    first.send("STOP");
    let over = yard.run(&["--take-over", "it is asleep"]);
    assert_eq!(over.code, 0, "{}", over.said);
    yard.let_go();
    first.send("CONT");
    let ended = first.end();
    assert_eq!(ended.code, 7, "{}", ended.said);
    assert!(
        ended.said.contains("was lost, so the run is stopping"),
        "{}",
        ended.said
    );
    assert!(!yard.mark("second").exists());
    Ok(())
}

/// A run sleeps; one that takes its lock over is interrupted in its wait, and another one killed.
fn broken_off(yard: &Yard) -> Result<(), Failed> {
    let mut taker = yard.site.command(&yard.short(), &["--take-over", "it is asleep"]);
    let first = yard.start_long(&[]);
    first.send("STOP");
    let mut begin = || -> Result<Child, Failed> {
        let mut child = taker.stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
        let told = child.stderr.take().expect("it is piped");
        let mut lines = BufReader::new(told).lines().map_while(Result::ok);
        assert!(
            lines.any(|line| line.contains("who may not have noticed yet")),
            "it does not wait"
        );
        // What it says further has to go somewhere.
        std::thread::spawn(move || lines.for_each(drop));
        Ok(child)
    };
    let mut taker = begin()?;
    kill("INT", &[taker.id()]);
    assert_eq!(taker.wait()?.code(), Some(130));
    let refused = yard.run(&[]);
    assert_eq!(refused.code, 7, "{}", refused.said);
    assert!(
        refused.said.contains("runbook:  replace-disk"),
        "{}",
        refused.said
    );

    let mut taker = begin()?;
    kill("KILL", &[taker.id()]);
    taker.wait()?;
    let over = yard.run(&["--take-over", "both are gone"]);
    assert_eq!(over.code, 0, "{}", over.said);
    assert!(over.said.contains("will wait 9s"), "{}", over.said);
    yard.let_go();
    first.send("CONT");
    let ended = first.end();
    assert_eq!(ended.code, 7, "{}", ended.said);
    Ok(())
}

fn script_and_run(yard: &Yard) -> Result<(), Failed> {
    let (mut short, mut long) = (yard.site.script(&yard.short()), yard.site.script(&yard.long()));
    let first = yard.start_long(&[]);
    let refused = read_end(short.output()?);
    assert_eq!(refused.code, 7, "{}", refused.said);
    yard.let_go();
    let ended = first.end();
    assert_eq!(ended.code, 0, "{}", ended.said);
    fs::remove_file(yard.mark("go"))?;
    fs::remove_file(yard.mark("begun"))?;

    long.env("QUORATE_REASON", "slot 4 is dying");
    let script = yard.start(long);
    let refused = yard.run(&[]);
    assert_eq!(refused.code, 7, "{}", refused.said);
    assert!(refused.said.contains("slot 4 is dying"), "{}", refused.said);
    assert!(!yard.mark("other").exists());
    yard.let_go();
    for ran in [script.end(), yard.run(&[])] {
        assert_eq!(ran.code, 0, "{}", ran.said);
    }
    Ok(())
}

/// An etcd with `auth enable` needs the name and password. Without them, the report quotes the reason that etcd gives.
fn password() -> Result<(), Failed> {
    let yard = Yard::open(true, "2s");
    let etcd = yard.etcd.as_ref().expect("it was asked for");
    let host = &etcd.site.hosts[0];
    for words in ["user add root:sesame", "user grant-role root root", "auth enable"] {
        let words: Vec<&str> = words.split(' ').collect();
        assert!(etcd.ask(host, &words).is_some(), "{words:?}");
    }
    let file = yard.mark("cluster.toml");
    let without = fs::read_to_string(&file)?;
    let nobody = yard.run(&[]);
    assert_eq!(nobody.code, 7, "{}", nobody.said);
    assert!(nobody.said.contains("user name is empty"), "{}", nobody.said);
    let secret = yard.write("password", "sesame\n");
    let login = format!(
        "[lock]\nuser = \"root\"\npassword_file = \"{}\"\n",
        secret.display()
    );
    fs::write(&file, without.replace("[lock]\n", &login))?;
    let ended = yard.run(&[]);
    assert_eq!(ended.code, 0, "{}", ended.said);
    yard.write("password", "wrong");
    let wrong = yard.run(&[]);
    assert_eq!(wrong.code, 7, "{}", wrong.said);
    assert!(
        wrong.said.contains("the login as root failed: "),
        "{}",
        wrong.said
    );
    Ok(())
}

fn loses_its_majority() -> Result<(), Failed> {
    let yard = Yard::open(false, LONG_LEASE);
    let first = yard.start_long(&[]);
    let record = |host: &str| yard.site.host(host).folder.join("tmp/quorate-lock-pcs1");
    let began = Instant::now();
    // A renewal in flight may still see a majority and restore one record. A holder that has lost removes the last one.
    while record("n3").exists() {
        for host in ["n1", "n2"] {
            let _ = fs::remove_file(record(host));
        }
        assert!(began.elapsed() < PATIENCE, "one of three nodes is enough for it");
        std::thread::sleep(Duration::from_millis(50));
    }
    yard.let_go();
    let ended = first.end();
    assert_eq!(ended.code, 7, "{}", ended.said);
    assert!(!yard.mark("second").exists());
    Ok(())
}

/// Two inventories keep their locks on different nodes, and both change n1.
fn changed_hosts() -> Result<(), Failed> {
    let yard = Yard::open(false, LONG_LEASE);
    let file = yard.mark("cluster.toml");
    let text = fs::read_to_string(&file)?;
    let with_lock_on =
        |node: &str| text.replace("[groups]\n", &format!("[groups]\nquorate_lock = \"{node}\"\n"));
    fs::write(&file, with_lock_on("n2"))?;
    let first = yard.start_long(&[]);
    fs::write(&file, with_lock_on("n3").replace("\"pcs1\"", "\"storage\""))?;
    let other = yard.write(
        "n1.runbook",
        &format!("on n1 < run \"touch {}\" >", yard.mark("other").display()),
    );
    let attempt = || yard.site.run(&other, &[]);
    let refused = attempt();
    assert_eq!(refused.code, 7, "{}", refused.said);
    assert!(
        refused.said.contains("replace-disk") && !yard.mark("other").exists(),
        "{}",
        refused.said
    );
    yard.let_go();
    for ran in [first.end(), attempt()] {
        assert_eq!(ran.code, 0, "{}", ran.said);
    }
    Ok(())
}

/// Two inventories call the same hosts by two names of a cluster.
fn another_name() -> Result<(), Failed> {
    let yard = Yard::open(false, LONG_LEASE);
    let first = yard.start_long(&[]);
    let file = yard.mark("cluster.toml");
    let other = fs::read_to_string(&file)?.replace("\"pcs1\"", "\"storage\"");
    fs::write(&file, other)?;
    let refused = yard.run(&[]);
    assert_eq!(refused.code, 7, "{}", refused.said);
    assert!(
        refused.said.contains("under the cluster name pcs1 (same nodes)"),
        "{}",
        refused.said
    );
    let over = yard.run(&["--take-over", "it is asleep"]);
    assert_eq!(over.code, 0, "{}", over.said);
    yard.let_go();
    let ended = first.end();
    assert_eq!(ended.code, 7, "{}", ended.said);
    assert!(!yard.mark("second").exists());
    Ok(())
}

fn two_runs() -> Result<(), Failed> {
    let yard = Yard::open(false, LONG_LEASE);
    let short = yard.short();
    let runs = [(); 2]
        .map(|()| yard.site.command(&short, &[]))
        .map(|mut command| command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn());
    let mut codes = Vec::new();
    for run in runs {
        let ran = read_end(run?.wait_with_output()?);
        assert!(
            ran.code == 0 || ran.said.contains("is locked for maintenance by"),
            "{}",
            ran.said
        );
        codes.push(ran.code);
    }
    assert!(codes.contains(&0), "{codes:?}");
    let after = yard.run(&[]);
    assert_eq!(after.code, 0, "{}", after.said);
    Ok(())
}

fn degraded() -> Result<(), Failed> {
    let mut yard = Yard::open(false, LONG_LEASE);
    for host in [0, 2] {
        yard.site.hosts[host].switch_off();
    }
    let refused = yard.run(&[]);
    assert_eq!(refused.code, 7, "{}", refused.said);
    for words in [
        "1 of 3 lock nodes answered",
        "n1: could not be reached",
        "--degraded-lock",
    ] {
        assert!(refused.said.contains(words), "no `{words}` in {}", refused.said);
    }
    let taken = yard.run(&["--degraded-lock", "two racks are dark"]);
    assert_eq!(taken.code, 0, "{}", taken.said);
    Ok(())
}
