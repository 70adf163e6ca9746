//! Files to many nodes and from them, without a runbook of one's own.

use std::collections::HashSet;
use std::fmt::Write;
use std::path::Path;

use super::arguments::{
    Color, CopyFlags, FetchFlags, LockFlags, ReportFlags, RunFlags, RunbookFlags, SshFlags,
};
use super::conduct::{ReportOptions, Subject, carry_out};
use super::exit::{Exit, Stop};
use super::on::{count_nodes, remaining_nodes};
use super::run::prepare_opened;
use super::streams::error_style;
use crate::inventory::NodeSet;
use crate::project::{InventoryChoice, read_limit};
use crate::report::Direction;
use crate::run::COPY_TITLE;

/// Copies files and folders to nodes: a run like any other.
pub(super) fn copy_files(flags: &CopyFlags, color: Color) -> Result<Exit, Stop> {
    let (place, files) = flags.files.split_last().expect("there are two at least");
    let (nodes, target) = split_place(place)?;
    let mut names = HashSet::new();
    let mut named = files.iter().filter(|file| Path::new(file).is_file());
    if let Some(second) = named.find(|file| !names.insert(Path::new(*file).file_name())) {
        let first = files
            .iter()
            .find(|file| Path::new(file).file_name() == Path::new(second).file_name());
        if first != Some(second) {
            return Err(Stop::Usage(format!(
                "{second} would overwrite {} on the nodes: copy them to different folders",
                first.unwrap_or(second)
            )));
        }
    }
    if files.len() > 1 && !target.ends_with('/') && target != "~" {
        return Err(Stop::Usage(format!(
            "to copy several files, the destination must be a folder: end {place} with a /"
        )));
    }
    if let Some(missing) = files.iter().find(|file| !Path::new(file).exists()) {
        return Err(Stop::Usage(format!("{missing} does not exist on this machine")));
    }
    let mut project = flags.cluster.open(InventoryChoice::Found)?;
    let nodes = read_limit(nodes, project.inventory())?;
    let remaining = remaining_nodes(&nodes, &flags.without, project.inventory())?;
    let problems = project.check_text("copy", &write_runbook(flags, files.len(), &nodes, &remaining));
    let mut set = vec![format!("target={target}")];
    let named = [("owner", &flags.owner), ("mode", &flags.mode)];
    let mut subcommand = vec!["copy".to_owned()];
    for (name, value) in named {
        set.extend(value.iter().map(|value| format!("{name}={value}")));
        subcommand.extend(value.iter().map(|value| format!("--{name}={value}")));
    }
    if flags.as_root {
        subcommand.push("--as-root".to_owned());
    }
    set.extend(
        (1..)
            .zip(files)
            .map(|(number, file)| format!("file-{number}={file}")),
    );
    let run = RunFlags {
        runbook: RunbookFlags {
            file: "-".into(),
            set,
            ..RunbookFlags::default()
        },
        without: flags.without.clone(),
        subcommand,
        yes: flags.yes,
        dry_run: flags.dry_run,
        fanout: flags.fanout,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    };
    let ready = prepare_opened(&run, (project, problems), error_style(color))?;
    let options = report_options(Direction::ToNodes, &flags.report, &flags.ssh, &flags.lock);
    carry_out(&options, color, ready)
}

/// Fetches files from nodes; nothing is changed there.
pub(super) fn fetch_files(flags: &FetchFlags, color: Color) -> Result<Exit, Stop> {
    let (folder, places) = flags.files.split_last().expect("there are two at least");
    if folder.contains(":/") {
        return Err(Stop::Usage(format!(
            "{folder}: the last argument must be the local destination folder"
        )));
    }
    let mut project = flags.cluster.open(InventoryChoice::Found)?;
    let as_root = if flags.as_root { ", as root" } else { "" };
    let mut text =
        "## Fetches files from a set of nodes.\nrunbook fetch-files\n\nparam folder: path\n".to_owned();
    let mut set = vec![format!("folder={folder}")];
    for (number, place) in (1..).zip(places) {
        let (nodes, path) = split_place(place)?;
        let nodes = read_limit(nodes, project.inventory())?;
        set.push(format!("file-{number}={path}"));
        // Writing to a string cannot fail.
        let _ = writeln!(
            text,
            "param file-{number}: path\non '{nodes}' in parallel{as_root} < fetch $file-{number} to $folder >"
        );
    }
    let problems = project.check_text("fetch", &text);
    let run = RunFlags {
        runbook: RunbookFlags {
            file: "-".into(),
            set,
            ..RunbookFlags::default()
        },
        fanout: flags.fanout,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    };
    let ready = prepare_opened(&run, (project, problems), error_style(color))?;
    let options = report_options(Direction::FromNodes, &flags.report, &flags.ssh, &flags.lock);
    carry_out(&options, color, ready)
}

/// Reports files and hosts; `--verbose` shows the steps instead.
fn report_options(
    direction: Direction,
    report: &ReportFlags,
    ssh: &SshFlags,
    lock: &LockFlags,
) -> ReportOptions {
    let mut options = ReportOptions::of(report, ssh, lock);
    if !report.verbose {
        options.subject = Subject::Files(direction);
    }
    options
}

/// The nodes and the path of `web:/etc/`; a set of nodes may have a `:` itself.
fn split_place(place: &str) -> Result<(&str, &str), Stop> {
    let colon = [":/", ":~", ":."]
        .iter()
        .filter_map(|start| place.find(start))
        .min();
    let colon = colon.or_else(|| place.rfind(':'));
    let parts = colon.map(|colon| (&place[..colon], &place[colon + 1..]));
    let parts = parts.filter(|(nodes, path)| !nodes.is_empty() && !path.is_empty());
    parts.ok_or_else(|| Stop::Usage(format!("{place}: write NODES:PATH, such as web:/etc/app.conf")))
}

/// The runbook that does it.
fn write_runbook(flags: &CopyFlags, count: usize, nodes: &NodeSet, remaining: &NodeSet) -> String {
    let as_root = if flags.as_root { ", as root" } else { "" };
    let mut text = format!(
        "## Copies files to a set of nodes.\nrunbook {COPY_TITLE}\n\nparam target: path\n\
         param owner: string = \"\"\nparam mode: string = \"\"\n"
    );
    let files = || (1..=count).map(|number| format!("file-{number}"));
    let names: Vec<String> = files().map(|file| format!("${file}")).collect();
    text.extend(files().map(|file| format!("param {file}: path\n")));
    // Writing to a string cannot fail.
    let _ = write!(
        text,
        "\nconfirm \"Copy {} to $target on {}?\"\non '{nodes}' in parallel{as_root} <\n",
        names.join(", "),
        count_nodes(remaining)
    );
    let shown = if flags.show_private {
        " show-private=yes"
    } else {
        ""
    };
    text.extend(files().map(|file| format!("  copy ${file} to $target owner=$owner mode=$mode{shown}\n")));
    text.push_str(">\n");
    text
}
