use std::path::Path;

use super::arguments::InitFlags;
use super::exit::{Exit, Stop};
use super::run::check_ssh_config;
use super::streams::{print, say};
use crate::inventory::{NodeSet, read_inventory};
use crate::journal::RunFailureKind;
use crate::project::{InventoryChoice, Project, ProjectError};

/// Looks at hosts and writes their inventory.
pub(super) fn write_inventory(flags: &InitFlags) -> Result<Exit, Stop> {
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    let (file, is_printed) = (&flags.output, flags.output == Path::new("-"));
    if !is_printed && file.exists() {
        return Err(Stop::Usage(format!(
            "{} already exists; name another file with -o, or print the inventory with `-o -`",
            file.display()
        )));
    }
    let choice = match &flags.inventory {
        Some(other)
            if other
                .extension()
                .is_some_and(|ending| ending.eq_ignore_ascii_case("toml")) =>
        {
            return Err(Stop::Usage(
                "for `init`, -i names an inventory to import from another tool, such as Ansible; to name the output file, use -o"
                    .to_owned(),
            ));
        }
        Some(other) => InventoryChoice::File(other.clone()),
        None => InventoryChoice::Hosts(NodeSet::expand(&flags.hosts.join(",")).map_err(ProjectError::from)?),
    };
    let mut project = Project::new(&choice)?;
    // The name is that of the lock, so it must not depend on who runs this, or where.
    let name = flags.name.clone().unwrap_or_else(|| match flags.inventory {
        Some(_) => project.inventory().name.clone(),
        None => "cluster".to_owned(),
    });
    read_inventory(
        "cluster.toml",
        &format!("name = {}", toml::Value::from(name.as_str())),
    )
    .map_err(|error| Stop::Usage(format!("--name: {error}")))?;
    let found = project.discover(&flags.system, file, &flags.ssh.connection(false))?;
    if found.unreachable.len() < project.inventory().nodes().count() {
        let hosts = flags.inventory.as_ref().map(|other| seen_from(file, other));
        let text = found.to_inventory(&name, project.inventory(), hosts.as_deref());
        match found.summary().join("; ").as_str() {
            "" => say(
                "found no supported system; you can still use the runbook `systemd-rolling-restart`, which works with any systemd unit\n",
            ),
            systems => say(&format!("found {systems}\n")),
        }
        for (text, nodes) in &found.units {
            say(&format!("{nodes}: {}\n", crate::report::neutralise_text(text)));
        }
        if is_printed {
            print(&text)?;
        } else {
            Project::write_text(file, &text)?;
            say(&format!(
                "wrote {0}; check it with: quorate status -i {0}\n",
                file.display()
            ));
        }
    }
    for point in found.open_points() {
        say(&format!("to do: {point}\n"));
    }
    Ok(match found.unreachable.is_empty() {
        true => Exit::Done,
        false => Exit::Run(RunFailureKind::Unreachable.exit_code()),
    })
}

/// The path of `other` as `file` must write it.
fn seen_from(file: &Path, other: &Path) -> String {
    let [file, other] =
        [file, other].map(|path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned()));
    let relative = file.parent().and_then(|folder| other.strip_prefix(folder).ok());
    relative.unwrap_or(&other).display().to_string()
}
