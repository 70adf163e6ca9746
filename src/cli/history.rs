use super::arguments::{Color, Format, HistoryFlags};
use super::exit::{Exit, Stop};
use super::streams::{is_coloured, print, say};
use crate::driver::{journal_folder, load_accounts};
use crate::journal::Account;
use crate::report::{describe_history, write_history};

/// Lists the runs that were kept, the newest first.
pub(super) fn list_runs(flags: &HistoryFlags, color: Color) -> Result<Exit, Stop> {
    let accounts = choose_runs(load_accounts()?, flags);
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

/// The runs that are asked for, the newest first.
fn choose_runs(mut accounts: Vec<Account>, flags: &HistoryFlags) -> Vec<Account> {
    if let Some(cluster) = &flags.cluster {
        accounts.retain(|account| account.opening.cluster == *cluster);
    }
    sort_newest_first(&mut accounts);
    accounts.truncate(flags.last.unwrap_or(usize::MAX));
    accounts
}

/// Puts the newest run first; they come in the order in which they were begun.
pub(super) fn sort_newest_first(accounts: &mut [Account]) {
    accounts.reverse();
    // The sort is stable: of those that began within one second the last one stays first.
    accounts.sort_by(|one, other| other.opening.when.cmp(&one.opening.when));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::arguments::OutputFlags;
    use crate::journal::Opening;

    #[test]
    fn runs_are_chosen_by_their_cluster_and_age() {
        let account = |run: &str, cluster: &str| {
            let opening = Opening {
                run: run.to_owned(),
                when: format!("2026-11-28 07:31:0{run}Z"),
                cluster: cluster.to_owned(),
                ..Opening::default()
            };
            Account::of(opening, Vec::new(), false)
        };
        let all = || vec![account("1", "a"), account("3", "b"), account("2", "a")];
        let cases = [
            // how many, of which cluster, which
            (None, None, vec!["3", "2", "1"]),
            (Some(2), None, vec!["3", "2"]),
            (Some(1), Some("a"), vec!["2"]),
            (None, Some("c"), vec![]),
        ];
        for (last, cluster, wanted) in cases {
            let flags = HistoryFlags {
                output: OutputFlags::default(),
                last,
                cluster: cluster.map(str::to_owned),
            };
            let chosen = choose_runs(all(), &flags);
            let names: Vec<&str> = chosen
                .iter()
                .map(|account| account.opening.run.as_str())
                .collect();
            assert_eq!(names, wanted);
        }
    }

    #[test]
    fn of_runs_within_one_second_the_last_is_the_newest() {
        let account = |(run, when): (&str, &str)| {
            let opening = Opening {
                run: run.to_owned(),
                when: when.to_owned(),
                ..Opening::default()
            };
            Account::of(opening, Vec::new(), false)
        };
        // The first one came from another machine, with the time that it has there.
        let begun = [
            ("imported", "2026-11-28 07:31:07Z"),
            ("z", "2026-11-28 07:31:05Z"),
            ("a", "2026-11-28 07:31:05Z"),
            ("m", "2026-11-28 07:31:05Z"),
        ];
        let mut accounts = begun.map(account);
        sort_newest_first(&mut accounts);
        let names = accounts.each_ref().map(|account| account.opening.run.as_str());
        assert_eq!(names, ["imported", "m", "a", "z"]);
    }
}
