//! Each shipped runbook passes its rehearsal with the parameters that the manual gives for it.

use libtest_mimic::{Failed, Trial};

use crate::support::{Finish, files_below, is_sampled_outside_ci, program, root};

/// The words after `quorate rehearse`. Where the manual only shows a real cluster, its hosts and disks are replaced by
/// those of the simulated one.
const REHEARSALS: &[&str] = &[
    "ceph-reboot-host --sim=ceph --set target=n2",
    "ceph-replace-osd --sim=ceph --set osd=1 --set device=/dev/sdd",
    "ceph-restart-mons --sim=ceph",
    "ceph-restart-osds --sim=ceph",
    "ceph-upgrade --sim=ceph",
    "elasticsearch-rolling-restart --sim=elasticsearch",
    "elasticsearch-upgrade --sim=elasticsearch",
    "etcd-rolling-restart --sim=etcd",
    "galera-cold-start --sim=galera_down",
    "galera-rolling-restart --sim=galera",
    "kafka-rolling-restart --sim=kafka",
    "kubernetes-reboot-nodes --sim=kubernetes",
    "network-maintenance --sim",
    "patch-nodes --sim=packages",
    "patch-nodes --sim=shop",
    "patroni-rolling-restart --sim=patroni",
    "patroni-switchover --sim=patroni --set to=n2",
    "patroni-upgrade --sim=patroni",
    "rabbitmq-rolling-restart --sim=rabbitmq",
    "reboot-nodes --sim=packages",
    "redeploy-cluster --sim --set helper=node6 --set password=secret",
    "redis-rolling-restart --sim=redis",
    "replace-cs-disk --sim --set cs=1027 --set mount=/pstorage/pcs1-cs1 --set disk=readable",
    "replace-ssd --sim=with_cache --set target=node2 --set ssd=/pstorage/pcs1-ssd --set device=/dev/sdd \
     --set holds=cache",
    "roll-back-nodes --sim=packages --set of=20270103-021500-patch-nodes-36c8",
    "systemd-rolling-restart --sim=systemd --set unit=nginx --set health=true",
    "take-node-down --sim --set target=node2 --set away=1h --set reason=fans",
    "update-nodes --sim=updates_wait",
    "zookeeper-rolling-restart --sim=zookeeper",
];

/// The two slowest, which run only if `QUORATE_SLOW` is set.
const SLOW: [&str; 2] = ["patch-nodes", "redeploy-cluster"];

pub fn trials() -> Vec<Trial> {
    let has_time = std::env::var_os("QUORATE_SLOW").is_some();
    let rehearsals = REHEARSALS.iter().map(|line| {
        let call = Call::read(line);
        let name = format!("shipped::{}::{}", call.runbook, call.cluster.unwrap_or("storage"));
        let is_too_slow = !has_time && SLOW.contains(&call.runbook);
        let is_ignored = is_too_slow || !is_sampled_outside_ci(&name);
        Trial::test(name, || rehearse(line)).with_ignored_flag(is_ignored)
    });
    let lists = [
        Trial::test("shipped::each_runbook_has_an_entry", each_runbook_has_an_entry),
        Trial::test(
            "shipped::the_entries_follow_the_manual",
            the_entries_follow_the_manual,
        ),
    ];
    rehearsals.chain(lists).collect()
}

/// The report of a failure has the command that replays it.
fn rehearse(line: &str) -> Result<(), Failed> {
    let output = program().arg("rehearse").args(line.split_whitespace()).finish();
    if output.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&output.stderr) + String::from_utf8_lossy(&output.stdout);
    Err(format!("quorate rehearse {line}: {}\n{said}", output.status).into())
}

/// What decides the course of a simulated run.
struct Call<'l> {
    runbook: &'l str,
    cluster: Option<&'l str>,
    given: Vec<&'l str>,
}

impl Call<'_> {
    fn read(line: &str) -> Call<'_> {
        let words: Vec<&str> = line.split_whitespace().collect();
        let given = words.windows(2).filter(|pair| pair[0] == "--set");
        Call {
            runbook: words[0],
            cluster: words.iter().find_map(|word| word.strip_prefix("--sim=")),
            given: given.map(|pair| pair[1]).collect(),
        }
    }
}

fn shipped_runbooks() -> Vec<String> {
    let files = crate::list("scripts", "runbook");
    files.iter().map(|file| crate::name_of(file)).collect()
}

fn each_runbook_has_an_entry() -> Result<(), Failed> {
    let mut missing = shipped_runbooks();
    missing.retain(|name| !REHEARSALS.iter().any(|line| Call::read(line).runbook == name));
    match missing.is_empty() {
        true => Ok(()),
        false => Err(format!("REHEARSALS lacks {}", missing.join(", ")).into()),
    }
}

/// Whatever the manual runs or rehearses on a built-in cluster is rehearsed here.
fn the_entries_follow_the_manual() -> Result<(), Failed> {
    let shipped = shipped_runbooks();
    let mut pages = files_below(&root().join("docs"));
    pages.retain(|page| page.extension().is_some_and(|ending| ending == "md"));
    pages.push(root().join("README.md"));
    let (mut count, mut missing) = (0, Vec::new());
    for page in pages {
        for line in std::fs::read_to_string(&page)?.lines() {
            let line = line.trim_start_matches([' ', '$']);
            let words = line
                .strip_prefix("quorate run ")
                .or(line.strip_prefix("quorate rehearse "));
            let Some(words) = words.filter(|it| it.contains(" --sim") && !it.contains(" -i ")) else {
                continue;
            };
            let shown = Call::read(words);
            if !shipped.iter().any(|name| name == shown.runbook) {
                continue;
            }
            count += 1;
            let is_it = |entry: Call<'_>| {
                (entry.runbook, &entry.given) == (shown.runbook, &shown.given)
                    && (shown.cluster.is_none() || shown.cluster == entry.cluster)
            };
            if !REHEARSALS.iter().map(|line| Call::read(line)).any(is_it) {
                missing.push(format!("{}: REHEARSALS lacks {line}", page.display()));
            }
        }
    }
    assert!(count > 10, "only {count} command lines were found in the manual");
    match missing.is_empty() {
        true => Ok(()),
        false => Err(missing.join("\n").into()),
    }
}
