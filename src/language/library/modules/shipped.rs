//! The runbooks, modules and example clusters that come with quorate, so that they are there on every machine.

/// A runbook or cluster that comes with quorate.
pub struct Shipped {
    /// Its name without an ending.
    pub name: &'static str,
    /// The name of its file.
    pub file: &'static str,
    /// Its text.
    pub text: &'static str,
}

/// The shell files of a module, as its constants. So the text of a module is complete, also in a journal.
macro_rules! shell_constants {
    ($folder:literal, $($constant:literal = $($file:literal)+;)*) => {
        concat!($("\nlet ", $constant, " = '\n", $(include_str!(concat!("../../../../stdlib/", $folder, "/", $file)),)+ "'\n"),*)
    };
}

macro_rules! shipped {
    ($folder:literal, $ending:literal, $($name:literal $(+ $more:expr;)?)*) => {
        &[$(Shipped {
            name: $name,
            file: concat!($name, $ending),
            text: concat!(include_str!(concat!("../../../../", $folder, "/", $name, $ending)) $(, $more)?),
        }),*]
    };
}

/// The runbooks of `scripts/`.
pub const RUNBOOKS: &[Shipped] = shipped!("scripts", ".runbook",
    "patch-nodes" "reboot-nodes" "roll-back-nodes"
    "update-nodes" "take-node-down" "replace-cs-disk" "replace-ssd" "redeploy-cluster" "network-maintenance"
    "etcd-rolling-restart" "ceph-restart-osds" "ceph-restart-mons" "ceph-reboot-host" "ceph-replace-osd"
    "ceph-upgrade" "elasticsearch-rolling-restart" "elasticsearch-upgrade" "galera-rolling-restart"
    "galera-cold-start" "kubernetes-reboot-nodes" "patroni-rolling-restart" "patroni-switchover" "patroni-upgrade"
    "redis-rolling-restart" "systemd-rolling-restart"
    "rabbitmq-rolling-restart" "zookeeper-rolling-restart" "kafka-rolling-restart");

/// The standard modules.
pub const MODULES: &[Shipped] = shipped!("stdlib", ".runbook", "alertmanager" "base" "ceph" "elasticsearch" "etcd"
    "files" + shell_constants!("files",
        "_prelude" = "prelude.sh";
        "_gather" = "gather.sh";
        "_folders" = "folders.sh";
        "_listing" = "listing.awk";
        "_keeping" = "keep.sh";
        "_taking-back" = "take-back.sh";
        "_record-reader" = "record.awk";
    );
    "galera" "haproxy" "kafka" "kubernetes"
    "packages" + shell_constants!("packages",
        "_prelude-program" = "prelude.sh";
        "_plans-program" = "plans.sh" "apt.sh" "dnf.sh" "yum.sh" "zypper.sh";
        "_look-program" = "look.sh";
        "_install-program" = "install.sh";
        "_missing-program" = "missing.sh";
        "_add-program" = "add.sh";
        "_changes-program" = "changes.sh";
        "_downgrade-program" = "downgrade.sh";
        "_ask-reboot-program" = "reboot.sh";
        "_ask-outdated-program" = "outdated.sh";
        "_detach-program" = "detach.sh";
        "_await-program" = "await.sh";
    );
    "patroni" "pstorage" "rabbitmq" "redis" "systemd" "zookeeper");

/// Simulated clusters in a state that is worth trying a runbook on.
pub const CLUSTERS: &[Shipped] = shipped!("stdlib/clusters", ".toml",
    "one_mds_down" "two_mds_down" "node_off" "updates_wait" "dead_disk" "disk_dies" "failed_disk" "failed_ssd"
    "with_ssd" "with_cache" "held_mount" "lag" "etcd" "etcd_member_down" "ceph" "elasticsearch" "galera" "galera_down" "kubernetes" "patroni"
    "redis" "systemd" "rabbitmq" "zookeeper" "kafka" "haproxy" "alertmanager" "packages" "shop");

impl Shipped {
    /// The one called so, with or without the ending of its file.
    pub fn find<'s>(all: &'s [Shipped], name: &str) -> Option<&'s Shipped> {
        all.iter().find(|one| one.name == name || one.file == name)
    }

    /// The cluster to try a runbook on, if it works on another system than the usual one.
    pub fn cluster_for(runbook: &str) -> Option<&'static Shipped> {
        let mut used = runbook.lines().filter_map(|line| line.strip_prefix("use "));
        used.find_map(|module| Shipped::find(CLUSTERS, module.trim()))
    }

    /// What it is: the first sentence of its text.
    pub fn about(&self) -> &'static str {
        let first = self.text.lines().next().unwrap_or_default();
        first.trim_start_matches('#').trim()
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "the folder is the judge")]
mod tests {
    use super::*;

    #[test]
    fn all_runbooks_are_shipped() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../scripts");
        let files = std::fs::read_dir(folder).expect("the runbooks").flatten();
        for file in files.map(|entry| entry.file_name().to_string_lossy().into_owned()) {
            assert!(Shipped::find(RUNBOOKS, &file).is_some(), "{file}");
        }
        for one in RUNBOOKS.iter().chain(MODULES).chain(CLUSTERS) {
            assert!(one.about().ends_with('.'), "{}: {}", one.file, one.about());
        }
    }
}
