//! The libraries that a script carries: only what it uses, or all of it as a file that every runbook shares.

use std::borrow::Cow;
use std::collections::{BTreeSet, HashSet};

use super::Expansion;
use super::awk::whole_library;
use super::fill_in::fill_in_shell;
use super::names::Library;
use super::options::takes_lock;
use super::steps::lines::{function, single};
use crate::library::{
    BEFORE_REBOOT_PROGRAM, HOST_PROGRAM, LOCK_PROGRAM, OBSERVER_PROGRAM, RELAY_PROGRAM, UNIT_PROGRAM,
    UNITS_PROGRAM,
};
use crate::plan::Plan;

/// Ends a line of the library that only a script with the maintenance lock needs.
const WITH_LOCK: &str = " # with the lock";

/// The condition of lines that only a script which reads this variable needs.
pub(super) const READS_LAST: &str = "$last";

/// The variables that the shell library keeps, and what they are at the beginning.
const VARIABLES: [(&str, &str); 43] = [
    ("answer_path", "''"),
    ("node", "''"),
    ("body", "0"),
    ("begun", "0"),
    ("depth", "0"),
    ("on", "''"),
    ("tolerated", "0"),
    ("starts", "''"),
    ("on_nodes", "''"),
    ("local", "''"),
    ("batch", "''"),
    ("last_nodes", "''"),
    ("sizes", "''"),
    ("hands", "0"),
    ("any_rank", "0"),
    ("any_done", "''"),
    ("last", "t"),
    ("kind", "''"),
    ("trouble", "''"),
    ("help", "''"),
    ("trouble_node", "''"),
    ("cleanups", "''"),
    ("restores", "0"),
    ("cleaning", "''"),
    ("deadline", "''"),
    ("deadlines", "''"),
    ("retries", "''"),
    ("firsts", "''"),
    ("first_kinds", "''"),
    ("outage", "''"),
    ("outages", "''"),
    ("outages_begun", "0"),
    ("losing", "''"),
    ("lost", "''"),
    ("due", "''"),
    ("together", "''"),
    ("held", "''"),
    ("tokens", "''"),
    ("key", "''"),
    ("in_section", "''"),
    ("instance", "''"),
    ("skip_held", "''"),
    ("as_root", "''"),
];
/// Those of them that each `on` has for itself.
const SAVED: [&str; 14] = [
    "node",
    "body",
    "on",
    "tolerated",
    "starts",
    "on_nodes",
    "local",
    "batch",
    "last_nodes",
    "sizes",
    "hands",
    "any_rank",
    "any_done",
    "as_root",
];

/// What the library is to do.
#[derive(Clone, Copy)]
pub(super) struct ShellFeatures {
    with_lock: bool,
    /// Whether the lines for the lock test at run time if the script takes one.
    lock_is_optional: bool,
    on_simulated_hosts: bool,
    /// Whether a command may leave a daemon behind that still writes.
    leaves_daemons: bool,
    /// Whether the inventory puts something into the environment of commands.
    has_environment: bool,
    has_become: bool,
    pub has_secrets: bool,
    /// Whether commands of services may go to real hosts.
    has_units: bool,
}

impl ShellFeatures {
    /// Everything that a script for real hosts may need. Each part does nothing while its tables are empty.
    pub const ALL: ShellFeatures = ShellFeatures {
        with_lock: true,
        lock_is_optional: true,
        on_simulated_hosts: false,
        leaves_daemons: true,
        has_environment: true,
        has_become: true,
        has_secrets: true,
        has_units: true,
    };

    /// The same for simulated hosts.
    const ALL_SIMULATED: ShellFeatures = ShellFeatures {
        with_lock: false,
        on_simulated_hosts: true,
        leaves_daemons: false,
        has_environment: false,
        has_secrets: false,
        has_units: false,
        ..ShellFeatures::ALL
    };

    pub fn of(plan: &Plan, options: &Expansion, leaves_daemons: bool) -> ShellFeatures {
        let (installation, is_real) = (&plan.inventory.installation, !plan.inventory.is_simulated);
        ShellFeatures {
            has_become: installation.uses_root(),
            has_secrets: is_real && installation.has_secrets(),
            has_units: is_real && !plan.program.all_services().is_empty(),
            with_lock: takes_lock(plan, options),
            lock_is_optional: false,
            on_simulated_hosts: plan.inventory.is_simulated,
            leaves_daemons: leaves_daemons && !plan.inventory.is_simulated,
            has_environment: !plan.inventory.is_simulated
                && plan.inventory.nodes().any(|node| !node.environment.is_empty()),
        }
    }
}

/// The shell library: what keeps the order of things.
///
/// A line that not every script needs ends with a comment that says when it is taken along.
pub(super) fn shell_library(features: ShellFeatures) -> Vec<String> {
    let mut parts = vec![
        include_str!("runtime/shell/commands.sh"),
        include_str!("runtime/shell/comparison.sh"),
        include_str!("runtime/shell/endings.sh"),
        include_str!("runtime/shell/flaws.sh"),
        include_str!("runtime/shell/flow.sh"),
        include_str!("runtime/shell/host_watch.sh"),
        include_str!("runtime/shell/installation.sh"),
        include_str!("runtime/shell/nodes.sh"),
        include_str!("runtime/shell/observed.sh"),
        include_str!("runtime/shell/person.sh"),
        include_str!("runtime/shell/questions.sh"),
        include_str!("runtime/shell/remote.sh"),
        include_str!("runtime/shell/service_steps.sh"),
        include_str!("runtime/shell/services.sh"),
        include_str!("runtime/shell/start.sh"),
        include_str!("runtime/shell/watch.sh"),
        crate::value::DECODE_TEXT,
    ];
    if features.with_lock {
        parts.push(include_str!("runtime/shell/lock.sh"));
    }
    let conditions = [
        (WITH_LOCK, features.with_lock),
        (" # on simulated hosts", features.on_simulated_hosts),
        (" # on real hosts", !features.on_simulated_hosts),
        (" # with become", features.has_become),
        (" # with secrets", features.has_secrets),
        (" # with units", features.has_units),
        (" # with daemons", features.leaves_daemons),
        (" # with an environment", features.has_environment),
    ];
    let choose = |line: &'static str| {
        if let Some(code) = line.strip_suffix(WITH_LOCK)
            && features.with_lock
            && features.lock_is_optional
        {
            let indent = &code[..code.len() - code.trim_start().len()];
            return Some(Cow::Owned(format!(
                "{indent}if [ -n \"$lock_nodes\" ]; then\n    {code}\n{indent}fi"
            )));
        }
        let conditional = conditions
            .iter()
            .find_map(|(words, holds)| Some((line.strip_suffix(words)?, *holds)));
        match conditional {
            Some((line, holds)) => holds.then_some(Cow::Borrowed(line)),
            None => Some(Cow::Borrowed(line)),
        }
    };
    let write = |text: &'static str| {
        let lines: Vec<Cow<'_, str>> = text.lines().filter_map(choose).collect();
        fill_in_shell(&(lines.join("\n") + "\n"))
    };
    parts.into_iter().map(write).collect()
}

/// The shell library, cut into its functions.
pub(super) fn shell_functions(features: ShellFeatures) -> Library {
    let texts = shell_library(features);
    Library::read(&texts.iter().map(String::as_str).collect::<Vec<_>>())
}

/// Both libraries in full. The text depends only on the version, and on whether the hosts are simulated.
pub(super) fn whole_runtime(is_simulated: bool) -> Vec<String> {
    let library = shell_functions(match is_simulated {
        true => ShellFeatures::ALL_SIMULATED,
        false => ShellFeatures::ALL,
    });
    let mut names = library.names();
    names.insert(READS_LAST.to_owned());
    let shell = library.only(&names);
    let programs = node_programs(&shell);
    let mut sections = vec![initial_values(&variables_read(&[&shell])), shell];
    sections.extend(programs);
    sections.push(awk_function("awk_library", &whole_library()));
    sections
}

/// The functions that print those programs for nodes that the library sends. `quorate run` sends the same.
pub(super) fn node_programs(shell: &str) -> Vec<String> {
    let whole_host = format!("whole_host() {{\n{}}}\nwhole_host", *HOST_PROGRAM);
    let programs = [
        (
            "lock_program",
            "Keeps the maintenance lock on a node.",
            LOCK_PROGRAM,
        ),
        (
            "unit_program",
            "Adapts the command of a service to systemd.",
            &UNIT_PROGRAM,
        ),
        ("units_program", "Reads the units of a node.", &UNITS_PROGRAM),
        (
            "host_program",
            "Reads all of a node; it follows `units_program`.",
            &whole_host,
        ),
        (
            "reboot_program",
            "Lists what speaks against a reboot.",
            &BEFORE_REBOOT_PROGRAM,
        ),
        (
            "observer_program",
            "Reports which services a command restarts.",
            &OBSERVER_PROGRAM,
        ),
        (
            "relay_program",
            "Keeps reading the output of a daemon that a command starts.",
            RELAY_PROGRAM,
        ),
    ];
    let sent = programs
        .into_iter()
        .filter(|(name, ..)| shell.contains(&format!("$({name})")));
    sent.map(|(name, about, text)| {
        let text = text.trim_end_matches('\n');
        format!("# {about}\n{name}() {{\n    cat <<'END_OF_PROGRAM'\n{text}\nEND_OF_PROGRAM\n}}")
    })
    .collect()
}

/// A function of the shell that prints a part of the awk program.
pub(super) fn awk_function(name: &str, code: &str) -> String {
    format!("{name}() {{\n    cat <<'END_OF_AWK'\n{code}END_OF_AWK\n}}")
}

/// The variables that these parts of a script read.
pub(super) fn variables_read(texts: &[&str]) -> BTreeSet<String> {
    let is_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
    let lines = texts.iter().flat_map(|text| text.lines());
    let code: String = lines
        .filter(|line| !line.trim_start().starts_with('#'))
        .flat_map(|line| [line, "\n"])
        .collect();
    let code = code.replace("\\$", "");
    let read = code.split('$').skip(1).map(|rest| {
        let rest = rest.strip_prefix('{').unwrap_or(rest);
        rest.split(|letter| !is_name(letter)).next().unwrap_or_default()
    });
    let read: HashSet<&str> = read.collect();
    read.into_iter().map(str::to_owned).collect()
}

/// The function that gives the library's variables their first values, as far as a script reads them.
pub(super) fn initial_values(read: &BTreeSet<String>) -> String {
    let saved: Vec<&str> = SAVED.into_iter().filter(|name| read.contains(*name)).collect();
    let mut lines: Vec<String> = VARIABLES
        .iter()
        .filter(|(name, _)| read.contains(*name))
        .map(|(name, value)| format!("{name}={value}"))
        .collect();
    lines.push(format!("saved_names={}", single(&saved.join(" "))));
    function("The state at the start.", "set_initial_values", lines).join("\n")
}
