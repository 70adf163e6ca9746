//! Runs that stop somewhere, and continue after people have changed the hosts or the runbook.

mod colleagues;
mod compared;
mod decisions;
mod pausing;
mod random;

use std::ops::Deref;
use std::process::{Command, Output};
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::journal::{Place, Told, remove_notices};
use crate::pty::Terminal;
use crate::support::root;

/// Maintenance of one host after another.
const OFFLINE: &str = r#"on web serially < stop kv; run "sh ctl offline $node work"; start kv >"#;

/// Three hosts on this machine, with the module and the commands of `tests/data/interruptions`.
struct Cluster(Place);

impl Deref for Cluster {
    type Target = Place;

    fn deref(&self) -> &Place {
        &self.0
    }
}

/// A later test process may get the same id, and so the same cluster names.
impl Drop for Cluster {
    fn drop(&mut self) {
        remove_notices(&self.name());
    }
}

impl Cluster {
    fn name(&self) -> String {
        self.read("cluster.toml")
            .split('"')
            .nth(1)
            .unwrap_or_default()
            .to_owned()
    }

    fn new(runbook: &str) -> Cluster {
        static CLUSTERS: AtomicUsize = AtomicUsize::new(0);
        let cluster = Cluster(Place::new(""));
        for file in ["kv.runbook", "ctl"] {
            std::fs::copy(
                root().join("tests/data/interruptions").join(file),
                cluster.path(file),
            )
            .expect(file);
        }
        let name = format!(
            "stops-{}.{}",
            std::process::id(),
            CLUSTERS.fetch_add(1, Ordering::Relaxed)
        );
        let nodes = ["a", "b", "c"]
            .map(|it| format!("[nodes.{it}]\nconnection = \"local\"\n"))
            .concat();
        let notify = "[notify]\ncommand = \"cat >>notified\"\n";
        cluster.write(
            "cluster.toml",
            &format!("name = \"{name}\"\n[groups]\nweb = \"a,b,c\"\n{notify}{nodes}"),
        );
        cluster.write("leader", "c\n");
        cluster.write("sent", "");
        cluster.edit(runbook);
        cluster
    }

    fn edit(&self, runbook: &str) {
        self.write("a.runbook", &format!("runbook job\nuse kv\n{runbook}\n"));
    }

    /// Runs a command line whose words have no blanks.
    fn quorate(&self, line: &str) -> Told {
        self.run(&Vec::from_iter(line.split(' ')))
    }

    /// The same from another machine, which has a journal of its own.
    fn elsewhere(&self, line: &str) -> Told {
        let mut command = self.command(&Vec::from_iter(line.split(' ')));
        Told(
            command
                .env("QUORATE_JOURNAL", self.path("other"))
                .output()
                .expect("it runs"),
        )
    }

    /// Runs the runbook with its process id in the file `pid`.
    fn run_with_pid(&self, flags: &str) -> Output {
        let program = self.command(&[]).get_program().to_owned();
        let mut shell = Command::new("env");
        shell
            .args([
                "--default-signal",
                "sh",
                "-c",
                &format!("echo $$ >pid; exec \"$0\" run a.runbook {flags}"),
            ])
            .arg(program);
        shell
            .current_dir(self.path(""))
            .env("QUORATE_JOURNAL", self.path("journal"))
            .output()
            .expect("it runs")
    }

    fn at_terminal(&self, line: &str) -> Terminal {
        let journal = self.path("journal").display().to_string();
        Terminal::start(
            (60, 160),
            &self.path(""),
            &Vec::from_iter(line.split(' ')),
            &[("QUORATE_JOURNAL", &journal)],
        )
    }

    /// A run whose command `action` has failed on `host`; the cause is gone since.
    fn failed(runbook: &str, action: &str, host: &str) -> Cluster {
        let (cluster, flag) = (Cluster::new(runbook), format!("fail-{action}-{host}"));
        cluster.write(&flag, "");
        cluster.quorate("run a.runbook").ends(1);
        cluster.remove(&flag);
        cluster
    }

    fn remove(&self, file: &str) {
        std::fs::remove_file(self.path(file)).expect(file);
    }

    fn is_stopped(&self, host: &str) -> bool {
        self.path(&format!("stopped-{host}")).exists()
    }

    /// The work that was done, in order, and that none of it did harm.
    #[track_caller]
    fn has_done(&self, work: &str) {
        assert_eq!(self.read("harm"), "");
        assert_eq!(Vec::from_iter(self.read("log").lines()).join(" "), work);
    }
}
