use super::arguments::{Color, Format, HistoryFlags};
use super::exit::{Exit, Stop};
use super::streams::{is_coloured, print, say};
use crate::driver::{RunList, journal_folder};
use crate::report::{describe_history, write_history};

/// Lists the runs that were kept, the newest first.
pub(super) fn list_runs(flags: &HistoryFlags, color: Color) -> Result<Exit, Stop> {
    let runs = RunList::read()?;
    let chosen = runs
        .headings
        .iter()
        .filter(|it| flags.cluster.as_ref().is_none_or(|name| it.cluster == *name));
    let chosen = chosen.take(flags.last.unwrap_or(usize::MAX));
    let accounts = chosen.map(|it| runs.load(it)).collect::<Result<Vec<_>, _>>()?;
    match flags.output.format {
        Format::Json => print(&format!("{:#}\n", write_history(&accounts)))?,
        Format::Human if accounts.is_empty() => {
            let folder = journal_folder()?;
            let all = if flags.cluster.is_some() {
                " of this cluster"
            } else {
                ""
            };
            say(&format!(
                "no runs{all} yet in {}; simulated runs are not recorded\n",
                folder.display()
            ));
        }
        Format::Human => print(&describe_history(&accounts, is_coloured(color)))?,
    }
    Ok(Exit::Done)
}
