//! A run that goes on elsewhere on this machine, as its own terminal shows it.

use std::io;
use std::rc::Rc;
use std::time::Duration;

use super::arguments::{Color, LockFlags, ReportFormat, SshFlags, WatchFlags};
use super::conduct::ReportOptions;
use super::exit::{Exit, Stop};
use super::show::find_run;
use super::streams::{Output, error_style, is_live, say};
use crate::diagnostic::{SourceMap, Style};
use crate::driver::{Life, RunList, WatchedRun, describe_self, journal_folder};
use crate::journal::{Account, Entry, EventKind, Opening, Recorder, RunHistory, RunState, StepResult};
use crate::report::{JsonRecorder, LiveReport, LiveView, ReportStyle, RunName, neutralise_text};
use crate::transport::{Screen, Terminal};
use crate::value::write_duration;

/// The exit code of a run that was broken off, and of one that leaves an act of which nobody knows.
const BROKEN_OFF: u8 = 130;
const UNKNOWN: u8 = 6;

/// Follows a run until it ends.
pub(super) fn watch_run(flags: &WatchFlags, color: Color) -> Result<Exit, Stop> {
    let account = &choose_run(&RunList::read()?, flags)?;
    say(&introduce(account));
    let mut run = WatchedRun::open(&account.opening.run)?;
    let mut entries = run.read()?;
    loop {
        let mut watch = Watch {
            run: &mut run,
            entries: &mut entries,
            flags,
            color,
        };
        if let Some(exit) = watch.follow()? {
            return Ok(exit);
        }
    }
}

/// The run that is named; otherwise the newest that somebody carries out, or the newest of all.
fn choose_run(runs: &RunList, flags: &WatchFlags) -> Result<Account, Stop> {
    let alive = || {
        runs.headings
            .iter()
            .filter(|it| flags.run.is_none() && runs.is_alive(it))
    };
    let heading = match alive().find(|it| !it.is_session).or_else(|| alive().next()) {
        Some(newest) => newest,
        None => find_run(&runs.headings, flags.run.as_deref())?,
    };
    Ok(runs.load(heading)?)
}

/// Says which run it is, and of one that is over, where others may be that cannot be seen.
fn introduce(account: &Account) -> String {
    let opening = &account.opening;
    let who = format!("{}@{}", opening.who, opening.host);
    let run = neutralise_text(&format!("{}, started by {who} at {}", opening.run, opening.when));
    if account.state == RunState::Alive {
        return format!("watching {run}; Ctrl-C stops watching but does not stop the run\n");
    }
    let (user, host) = describe_self();
    let folder = journal_folder().map_or_else(|_| String::new(), |folder| folder.display().to_string());
    format!(
        "run {run}, is not active\nonly runs by {user} on {host} are visible (in {folder}); other accounts and machines have their own journals\n"
    )
}

/// A run that is watched, since it was begun or taken up last.
struct Watch<'w> {
    run: &'w mut WatchedRun,
    entries: &'w mut Vec<Entry>,
    flags: &'w WatchFlags,
    color: Color,
}

impl Watch<'_> {
    /// Tells what happens until the run ends; none when it was taken up again, perhaps with other texts.
    fn follow(&mut self) -> Result<Option<Exit>, Stop> {
        let Some(Entry::Opened(opening)) = self.entries.first() else {
            return Err(Stop::Usage(
                "the run's first entry is missing from the journal".to_owned(),
            ));
        };
        let opening = Opening::clone(opening);
        let sources = read_texts(self.entries);
        let is_human = self.flags.report.format == ReportFormat::Human;
        // A session has no end to count up to.
        let view = (is_human && !opening.is_session && is_live())
            .then(|| Rc::new(LiveView::new(error_style(self.color) == Style::Coloured)));
        let terminal = Terminal::new(view.clone().map(|view| view as Rc<dyn Screen>));
        let mut report = self.open_report(&opening, &sources, view);
        let is_resumption = |entry: &Entry| matches!(entry, Entry::Resumed(_));
        let begun = self.entries.iter().rposition(is_resumption).unwrap_or(0);
        recall(&self.entries[..begun], &sources, &mut *report);
        let mut told = begun;
        let mut asked = None;
        loop {
            for entry in &self.entries[told..] {
                let Entry::Happened(record) = entry else { continue };
                let event = record.read(&sources);
                if let (true, EventKind::RunStarted { runbook, .. }) = (opening.is_session, &event.what) {
                    terminal.tell(&neutralise_text(&format!("> {runbook}")));
                }
                report.record(&event);
                if let (false, EventKind::RunEnded { exit_code, .. }) = (opening.is_session, &event.what) {
                    terminal.tell(&format!("full record: quorate show {}", opening.run));
                    return Ok(Some(Exit::Run(*exit_code)));
                }
            }
            told = self.entries.len();
            report.pass(self.run.age());
            let life = self.run.life();
            // What was written before its end is read before that is told.
            let new = self.run.read()?;
            if let Some(Entry::Resumed(resumption)) = new.iter().find(|entry| is_resumption(entry)) {
                let (who, host, when) = (&resumption.who, &resumption.host, &resumption.when);
                terminal.tell(&neutralise_text(&format!("resumed at {when} by {who}@{host}")));
                self.entries.extend(new);
                return Ok(None);
            }
            let is_silent = new.is_empty();
            self.entries.extend(new);
            match life {
                Life::Alive(question) if question != asked => {
                    if let Some(text) = &question {
                        let who = format!("{}@{}", opening.who, opening.host);
                        terminal.tell(&neutralise_text(&format!(
                            "the run is waiting for {who} to answer: {text}"
                        )));
                    }
                    asked = question;
                }
                Life::Alive(_) => {}
                Life::Gone | Life::Elsewhere(_) if !is_silent => continue,
                Life::Gone if opening.is_session => {
                    terminal.tell("the session is over");
                    return Ok(Some(Exit::Done));
                }
                Life::Gone => {
                    let after = write_duration(Duration::from_secs(self.run.age().as_secs()));
                    terminal.tell(&format!(
                        "the run's process exited before the run finished (detected {after} after the run started)\n\
                         continue with: quorate resume {}",
                        opening.run
                    ));
                    return Ok(Some(Exit::Run(self.judge_end())));
                }
                Life::Elsewhere(host) => {
                    terminal.tell(&neutralise_text(&format!(
                        "the run continued on {host}, and its journal is there: run `quorate watch` on {host}"
                    )));
                    return Ok(Some(Exit::Run(self.judge_end())));
                }
            }
            if !self.run.pause() {
                terminal.tell("no longer watching; the run continues");
                return Ok(Some(Exit::Done));
            }
        }
    }

    fn open_report<'s>(
        &self,
        opening: &Opening,
        sources: &'s SourceMap,
        view: Option<Rc<LiveView>>,
    ) -> Box<dyn Recorder + 's> {
        let flags = &self.flags.report;
        let output = Output::new(io::stdout(), "the report");
        if flags.format == ReportFormat::Csv {
            return Box::new(crate::report::CsvRecorder::new(output, Vec::new()));
        }
        if flags.format == ReportFormat::Json {
            let name = RunName {
                run: opening.run.clone(),
                time: opening.when.clone(),
            };
            return Box::new(JsonRecorder::new(output, sources, Some(name)));
        }
        let options = ReportOptions::of(flags, &SshFlags::default(), &LockFlags::default());
        let style = ReportStyle {
            is_framed: !opening.is_session,
            ..options.style(self.color)
        };
        Box::new(LiveReport::new(output, sources, style, view).by_phases())
    }

    /// The exit code of a run that has not come to its end.
    fn judge_end(&self) -> u8 {
        match RunHistory::read(self.entries.iter()).open_acts().is_empty() {
            true => BROKEN_OFF,
            false => UNKNOWN,
        }
    }
}

/// The texts that a run was read from, with those that had changed when it was taken up again.
fn read_texts(entries: &[Entry]) -> SourceMap {
    let mut sources = SourceMap::default();
    for entry in entries {
        let texts = match entry {
            Entry::Opened(opening) => Some(&opening.texts),
            Entry::Resumed(resumption) => resumption.texts.as_ref(),
            _ => None,
        };
        for (name, text) in texts.into_iter().flatten() {
            sources.add(name.as_str(), text.as_str());
        }
    }
    sources
}

/// Recalls what happened before the run was taken up again, but for what is tried once more since.
fn recall(entries: &[Entry], sources: &SourceMap, report: &mut dyn Recorder) {
    for entry in entries {
        let Entry::Happened(record) = entry else { continue };
        let event = record.read(sources);
        let is_open_again = match &event.what {
            EventKind::RunEnded { .. } => true,
            EventKind::NodeEnded { result, .. } => {
                matches!(result, StepResult::RunFailure(_) | StepResult::NotReached)
            }
            _ => false,
        };
        if !is_open_again {
            report.recall(&event);
        }
    }
}
