use std::fs;

use super::arguments::PauseFlags;
use super::exit::{Exit, Stop};
use super::show::find_run;
use super::streams::say;
use crate::driver::{RunList, describe_self, journal_folder, pause_file};

/// Asks a run to pause before its next host.
pub(super) fn pause_run(flags: &PauseFlags) -> Result<Exit, Stop> {
    let (runs, folder) = (RunList::read()?, journal_folder()?);
    let alive: Vec<_> = runs
        .headings
        .iter()
        .filter(|it| !it.is_session && runs.is_alive(it))
        .cloned()
        .collect();
    let run = match (&flags.run, &alive[..]) {
        (_, []) => {
            let folder = folder.display();
            return Err(Stop::Usage(format!(
                "no active run in {folder}; run `quorate pause` as the same user and on the same machine as the run"
            )));
        }
        (None, [only]) => &only.run,
        (None, several) => {
            let names = Vec::from_iter(several.iter().map(|it| it.run.as_str())).join(", ");
            return Err(Stop::Usage(format!(
                "several runs are active; name one of {names}"
            )));
        }
        (Some(name), _) => &find_run(&alive, Some(name))?.run,
    };
    let why = flags
        .reason
        .as_ref()
        .map(|it| format!(": {it}"))
        .unwrap_or_default();
    let (file, text) = (
        pause_file(&folder, run),
        format!("paused by {}{why}", describe_self().0),
    );
    // The run must not read half of it.
    let part = file.with_extension(format!("pause-{}", std::process::id()));
    let written = fs::write(&part, text).and_then(|()| {
        crate::journal::share_file(&folder, &part);
        fs::rename(&part, &file)
    });
    written.map_err(|error| Stop::Usage(format!("{} cannot be written: {error}", file.display())))?;
    say(&format!(
        "{run} will pause before the next host, once all services are back up; follow it with: quorate watch {run}\n"
    ));
    Ok(Exit::Done)
}
