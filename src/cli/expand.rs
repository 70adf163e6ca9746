use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use super::arguments::{Color, ExpandFlags};
use super::exit::{Exit, Stop};
use super::prepare::{PlanRequest, open_or_simulate, prepare_plan};
use super::run::check_ssh_config;
use super::streams::{error_style, print, say};
use crate::expand::{Expansion, SIGNATURE, ScriptFile};

/// Writes a runbook as a plain shell script.
pub(super) fn expand_script(flags: &ExpandFlags, color: Color) -> Result<Exit, Stop> {
    let style = error_style(color);
    check_ssh_config(flags.ssh_config.as_deref())?;
    let request = PlanRequest {
        // The script asks for them.
        needs_secrets: false,
        ..PlanRequest::read(&flags.runbook)?
    };
    let opened = open_or_simulate(&flags.runbook, "expanded for the simulated cluster")?;
    let prepared = prepare_plan(opened, request, style)?;
    let project = prepared.project;
    let expansion = Expansion {
        file: flags.runbook.file.display().to_string(),
        inventory: project.inventory_name(),
        fold: flags.fold,
        limit: prepared.limit,
        fan_out: usize::from(flags.fanout.unwrap_or(0)),
        timeout: flags.timeout,
        overrides: prepared
            .overrides
            .into_iter()
            .map(|known| (known.name, known.node, known.why))
            .collect(),
        given: prepared.given,
        ssh_config: flags.ssh_config.clone(),
        without_lock: flags.without_lock.clone(),
        ..Expansion::default()
    };
    let written = match &flags.dir {
        Some(folder) => project
            .expand_to_files(&prepared.plan, expansion)
            .map(|files| write_files(folder, &files)),
        None => project
            .expand(&prepared.plan, expansion)
            .map(|text| Ok(print(&text)?)),
    };
    match written {
        Ok(written) => written.map(|()| Exit::Done),
        Err(error) => {
            say(&project.render_finding(error, style));
            Ok(Exit::NotChecked)
        }
    }
}

/// Writes the files of a script, and replaces only files that an earlier expansion wrote.
fn write_files(folder: &Path, files: &[ScriptFile]) -> Result<(), Stop> {
    let cannot_write =
        |path: &Path, why: io::Error| Stop::Usage(format!("cannot write {}: {why}", path.display()));
    fs::create_dir_all(folder).map_err(|why| cannot_write(folder, why))?;
    for file in files {
        let path = folder.join(file.name);
        let is_ours = |old: &[u8]| {
            String::from_utf8_lossy(old)
                .lines()
                .any(|line| line.starts_with(SIGNATURE))
        };
        match fs::read(&path) {
            Ok(old) if !is_ours(&old) => {
                return Err(Stop::Usage(format!(
                    "{} exists, and quorate did not write it; move it away or choose another folder",
                    path.display()
                )));
            }
            Err(why) if why.kind() != io::ErrorKind::NotFound => return Err(cannot_write(&path, why)),
            _ => {}
        }
    }
    for file in files {
        let path = folder.join(file.name);
        let mode = if file.text.starts_with("#!") { 0o777 } else { 0o666 };
        // A shell that is still reading the old file keeps it.
        let replace = || {
            let permissions = fs::Permissions::from_mode(mode);
            let mut new = tempfile::Builder::new()
                .permissions(permissions)
                .tempfile_in(folder)?;
            new.write_all(file.text.as_bytes())?;
            new.persist(&path).map_err(|failure| failure.error)
        };
        replace().map_err(|why| cannot_write(&path, why))?;
        print(&format!(
            "{}: {} lines\n",
            path.display(),
            file.text.lines().count()
        ))?;
    }
    Ok(())
}
