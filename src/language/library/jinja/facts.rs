//! The usual facts of Ansible, from one command. Each is found as in `ansible/module_utils/facts` of ansible-core 2.19.

use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

use super::data::{Data, Key, Table};
use crate::inventory::NodeName;

pub(super) const FACT_NAMES: &str = "all_ipv4_addresses architecture default_ipv4 distribution distribution_major_version \
    distribution_release distribution_version domain fqdn hostname kernel machine memtotal_mb nodename os_family \
    processor_cores processor_count processor_nproc processor_threads_per_core processor_vcpus system";

/// Prints a line `KIND TEXT` for each finding. The devices come in the order of their folder, as they do for Python.
pub const FACTS_COMMAND: &str = r#": read the facts for a template
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
as() { awk -v kind="$1" '{ print kind " " $0 }'; }
name=$(uname -n)
echo "name $name"
uname -s | as system; uname -r | as kernel; uname -m | as machine
(unset OMP_NUM_THREADS OMP_THREAD_LIMIT; nproc) | as nproc
grep '^MemTotal:' /proc/meminfo | as memory
grep -E '^(processor|physical id|cpu cores|siblings)[[:space:]]*:' /proc/cpuinfo | as cpu
if [ -e /proc/xen ] || grep -qsx xen /sys/hypervisor/type; then grep '^flags' /proc/cpuinfo | grep -qv vme && echo 'xen paravirtual'; fi
{ cat /etc/os-release || cat /usr/lib/os-release; } 2>/dev/null | as os
cat /etc/debian_version 2>/dev/null | as debian
if command -v getent >/dev/null; then
  address=$(getent ahosts "$name" | awk '{ print $1; exit }')
  [ -z "$address" ] || getent hosts "$address" | as names
  echo 'has getent'
fi
if command -v ip >/dev/null; then
  ip -4 route get 8.8.8.8 2>/dev/null | head -n 1 | as route
  for device in $(ls -f /sys/class/net); do
    [ "${device#.}" = "$device" ] || continue
    for kind in primary secondary; do ip -o -4 addr show "$kind" dev "$device" 2>/dev/null; done
  done | as address
  echo 'has ip'
fi
echo 'has end'"#;

/// By the `ID` of `os-release`: the distribution, and its family.
const DISTRIBUTIONS: [[&str; 3]; 9] = [
    ["almalinux", "AlmaLinux", "RedHat"],
    ["amzn", "Amazon", "RedHat"],
    ["centos", "CentOS", "RedHat"],
    ["debian", "Debian", "Debian"],
    ["fedora", "Fedora", "RedHat"],
    ["ol", "OracleLinux", "RedHat"],
    ["rhel", "RedHat", "RedHat"],
    ["rocky", "Rocky", "RedHat"],
    ["ubuntu", "Ubuntu", "Debian"],
];

/// The facts that a run has read, or why a host gives none.
pub type Facts = HashMap<NodeName, Result<HostFacts, String>>;

/// What [`FACTS_COMMAND`] has printed.
#[derive(Debug, Clone)]
pub struct HostFacts(Rc<Table>);

struct Findings<'t>(&'t str);

impl<'t> Findings<'t> {
    fn all(&self, kind: &str) -> impl Iterator<Item = &'t str> {
        let lines = self.0.lines();
        lines.filter_map(move |line| line.strip_prefix(kind)?.strip_prefix(' '))
    }

    fn first(&self, kind: &str) -> Option<&'t str> {
        self.all(kind).next()
    }

    fn has(&self, program: &str) -> bool {
        self.all("has").any(|found| found == program)
    }

    /// The values of `NAME=VALUE` or `NAME : VALUE`.
    fn values(&self, kind: &str, name: &str) -> impl Iterator<Item = &'t str> {
        let pairs = self.all(kind).filter_map(|line| line.split_once(['=', ':']));
        let named = pairs.filter(move |(known, _)| known.trim() == name);
        named.map(|(_, value)| value.trim().trim_matches(['"', '\'']))
    }
}

type Fact = (&'static str, Option<Data>);

fn text(value: Option<&str>) -> Option<Data> {
    value.map(Data::text)
}

fn table_of(facts: impl IntoIterator<Item = Fact>) -> Table {
    let known = facts
        .into_iter()
        .filter_map(|(name, value)| Some((Key::from(name), value?)));
    known.collect()
}

impl HostFacts {
    /// `None` unless the output is whole. A fact is left out where Ansible's value is not certain.
    pub fn read(output: &str) -> Option<HostFacts> {
        let findings = Findings(output);
        let parts = [names, processors, addresses, distribution];
        let facts = parts.into_iter().flat_map(|part| part(&findings));
        findings.has("end").then(|| HostFacts(Rc::new(table_of(facts))))
    }

    /// Values of the right types.
    pub(super) fn example() -> HostFacts {
        const OUTPUT: &str = "name host\nsystem Linux\nkernel 6.1.0\nmachine x86_64\nnproc 2\nmemory MemTotal: 4194304 kB\n\
            cpu processor : 0\nos ID=debian\nos VERSION_ID=12\nos VERSION_CODENAME=bookworm\n\
            route 8.8.8.8 via 192.0.2.1 dev eth0 src 192.0.2.2\naddress 2: eth0 inet 192.0.2.2/24\n\
            has getent\nhas ip\nhas end";
        thread_local! {
            static EXAMPLE: HostFacts = HostFacts::read(OUTPUT).expect("it is whole");
        }
        EXAMPLE.with(HostFacts::clone)
    }

    pub(super) fn to_table(&self) -> Rc<Table> {
        self.0.clone()
    }
}

fn names(findings: &Findings<'_>) -> Vec<Fact> {
    let name = findings.first("name");
    let found: Vec<&str> = findings
        .first("names")
        .into_iter()
        .flat_map(str::split_whitespace)
        .skip(1)
        .collect();
    let fqdn = found
        .iter()
        .find(|name| name.contains('.'))
        .or(found.first())
        .copied();
    let fqdn = fqdn.or(name).filter(|_| findings.has("getent"));
    let machine = findings.first("machine");
    let is_old_intel = |machine: &str| machine.starts_with('i') && machine.ends_with("86");
    let memory = findings.values("memory", "MemTotal").next();
    let kilobytes = memory.and_then(|size| size.trim_end_matches(" kB").parse::<usize>().ok());
    vec![
        ("nodename", text(name)),
        ("hostname", text(name.and_then(|name| name.split('.').next()))),
        ("fqdn", text(fqdn)),
        (
            "domain",
            text(fqdn.map(|fqdn| fqdn.split_once('.').map_or("", |(_, domain)| domain))),
        ),
        ("system", text(findings.first("system"))),
        ("kernel", text(findings.first("kernel"))),
        ("machine", text(machine)),
        (
            "architecture",
            text(machine.map(|machine| if is_old_intel(machine) { "i386" } else { machine })),
        ),
        (
            "memtotal_mb",
            kilobytes.map(|kilobytes| Data::count(kilobytes / 1024)),
        ),
    ]
}

fn processors(findings: &Findings<'_>) -> Vec<Fact> {
    let number = |name: &str| {
        findings
            .values("cpu", name)
            .next()
            .and_then(|text| text.parse::<usize>().ok())
    };
    let listed = findings.values("cpu", "processor").count();
    let sockets: BTreeSet<&str> = findings.values("cpu", "physical id").collect();
    let nproc = findings.first("nproc").and_then(|text| text.parse().ok());
    let mut facts = vec![("processor_nproc", nproc.map(Data::count))];
    let (count, cores, threads, vcpus) = match findings.first("machine") {
        Some("x86_64") if findings.first("xen").is_some() => (listed, listed, 1, listed),
        Some("x86_64" | "aarch64") => {
            let count = if sockets.is_empty() { listed } else { sockets.len() };
            let cores = number("cpu cores").unwrap_or(1).max(1);
            let threads = (number("siblings").unwrap_or(1) as f64 / cores as f64).round_ties_even() as usize;
            (count, cores, threads, count * cores * threads)
        }
        _ => return facts,
    };
    facts.extend([
        ("processor_count", Some(Data::count(count))),
        ("processor_cores", Some(Data::count(cores))),
        ("processor_threads_per_core", Some(Data::count(threads))),
        ("processor_vcpus", Some(Data::count(vcpus))),
    ]);
    facts
}

fn word_after<'t>(line: &'t str, word: &str) -> Option<&'t str> {
    line.split_whitespace().skip_while(|known| *known != word).nth(1)
}

fn addresses(findings: &Findings<'_>) -> Vec<Fact> {
    if !findings.has("ip") {
        return Vec::new();
    }
    let all = findings
        .all("address")
        .filter_map(|line| word_after(line, "inet")?.split('/').next());
    let all = all.filter(|address| !address.starts_with("127.")).map(Data::text);
    let default = match findings
        .first("route")
        .filter(|route| route.starts_with("8.8.8.8 "))
    {
        Some(route) => {
            let fields = [("address", "src"), ("interface", "dev"), ("gateway", "via")];
            Data::Facts(Rc::new(table_of(
                fields.map(|(name, word)| (name, text(word_after(route, word)))),
            )))
        }
        None => Data::table(Table::default()),
    };
    vec![
        ("all_ipv4_addresses", Some(all.collect())),
        ("default_ipv4", Some(default)),
    ]
}

fn distribution(findings: &Findings<'_>) -> Vec<Fact> {
    let value = |name: &str| findings.values("os", name).next();
    let Some([id, name, family]) = DISTRIBUTIONS
        .into_iter()
        .find(|[id, ..]| Some(*id) == value("ID"))
    else {
        return Vec::new();
    };
    let version = value("VERSION_ID");
    let is_stream = value("NAME") == Some("CentOS Stream");
    let exact = match id {
        "debian" => findings
            .first("debian")
            .filter(|exact| exact.split('.').next() == version)
            .or(version),
        // Ansible takes these from other files.
        "centos" if !is_stream => None,
        "amzn" => None,
        _ => version,
    };
    let in_brackets = || value("VERSION")?.split_once('(')?.1.strip_suffix(')');
    let release = match id {
        "centos" => is_stream.then_some("Stream"),
        "debian" | "ubuntu" => value("VERSION_CODENAME"),
        "almalinux" | "rhel" | "rocky" => in_brackets(),
        _ => None,
    };
    vec![
        ("distribution", text(Some(name))),
        ("os_family", text(Some(family))),
        ("distribution_version", text(exact)),
        (
            "distribution_major_version",
            text(version.and_then(|version| version.split('.').next())),
        ),
        ("distribution_release", text(release)),
    ]
}
