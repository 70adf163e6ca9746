//! What the releases have stored: journals, exports, an archive, a notice and what hosts keep. `record` beside each set made them.
//!
//! All of it opens. No release has the current revision, so `resume` hands each unfinished run over.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use quorate::journal::Journal;
use serde_json::Value;

use crate::journal::{Place, Told, remove_notices, stored_run};
use crate::support::{
    Finish, NAMESPACES, PROGRAM, data, files_below, path_with_program, require_user_namespaces,
};

/// The releases whose runs cannot be replayed, with how many journals each has left.
const OLDER: [(&str, usize); 7] = [
    ("first", 1),
    ("second", 5),
    ("third", 8),
    ("fourth", 7),
    ("fifth", 6),
    ("sixth", 5),
    ("seventh", 5),
];

/// The folders of a release that have a journal, for `stored_run`.
fn cases((release, count): (&str, usize)) -> Vec<String> {
    let stored = data("stored");
    let files = files_below(&stored.join(format!("{release}_release")));
    let cases = Vec::from_iter(files.iter().filter_map(|file| {
        let case = file.strip_prefix(&stored).ok()?.to_str()?;
        Some(case.strip_suffix("/journal/journal.db")?.to_owned())
    }));
    assert_eq!(cases.len(), count, "{cases:?}");
    cases
}

/// The entries of each run as they are stored, so that a field which this version ignores counts too.
type Entries = BTreeMap<String, Vec<String>>;

fn entries(journal: &Path) -> Entries {
    let database = rusqlite::Connection::open(journal.join("journal.db")).expect("it is there");
    let query = "SELECT name, body FROM entry JOIN run ON run.number = entry.run ORDER BY entry.number";
    let mut query = database.prepare(query).expect("it is a journal");
    let mut entries = Entries::new();
    let rows = query.query_map([], |row| Ok((row.get(0)?, row.get(1)?)));
    for row in rows.expect("it is a journal") {
        let (run, body) = row.expect("it is an entry");
        entries.entry(run).or_default().push(body);
    }
    entries
}

/// The files that stand for the hosts.
fn host_files(place: &Place) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut files = files_below(&place.path(""));
    files.retain(|it| !it.starts_with(place.path("journal")));
    BTreeMap::from_iter(files.into_iter().map(|file| {
        let bytes = fs::read(&file).expect("it is ours");
        (file, bytes)
    }))
}

fn run_with(place: &Place, journal: &Path, words: &[&str]) -> Told {
    Told(place.command(words).env("QUORATE_JOURNAL", journal).finish())
}

fn json(told: &Told) -> Value {
    serde_json::from_slice(&told.0.stdout).unwrap_or_else(|_| panic!("{}", told.text()))
}

/// Checks that a journal lists, shows and verifies its only run, and returns the run's name and entries.
fn open(place: &Place, journal: &Path) -> (String, Vec<String>) {
    let history = json(run_with(place, journal, &["history", "--format", "json"]).ends(0));
    let [(run, stored)] = <[_; 1]>::try_from(Vec::from_iter(entries(journal))).expect("it has one run");
    assert_eq!(history[0]["run"], run);
    run_with(place, journal, &["show"]).ends(0).says(&run);
    run_with(place, journal, &["show", "--verify"]).ends(0);
    let read = Journal::open(journal).and_then(|it| it.entries(&run));
    assert_eq!(read.expect("they can be read").len(), stored.len(), "{run}");
    (run, stored)
}

/// Takes an export into a new journal. An inventory that is missing keeps the run from continuing.
fn import(place: &Place, export: &str) -> (String, Vec<String>) {
    let journal = place.path(&format!("from-{export}"));
    let words = ["resume", "--from", export, "-i", "missing.ini"];
    run_with(place, &journal, &words).ends(2);
    open(place, &journal)
}

fn archives(place: &Place) -> Vec<PathBuf> {
    let folders = fs::read_dir(place.path("journal/archive")).into_iter().flatten();
    Vec::from_iter(folders.flatten().map(|it| it.path()))
}

/// Archives all that may be archived. The run must be whole, in the journal or else in an archive, which is returned.
fn archive(place: &Place, run: &str) -> Option<PathBuf> {
    let journal = place.path("journal");
    let before = entries(&journal).remove(run).expect("it is there");
    place.run(&["archive", "--older-than", "1s"]).ends(0);
    place.run(&["show", "--verify"]).ends(0);
    let archive = archives(place)
        .into_iter()
        .find(|it| entries(it).contains_key(run));
    assert_ne!(archive.is_some(), entries(&journal).contains_key(run), "{run}");
    let kept = open(place, archive.as_ref().unwrap_or(&journal));
    assert_eq!(kept, (run.to_owned(), before));
    archive
}

fn open_export_import_and_archive(release: (&str, usize)) {
    for case in cases(release) {
        println!("{case}");
        let place = stored_run(&case);
        let (run, stored) = open(&place, &place.path("journal"));
        place.run(&["export", "-o", "new.json"]).ends(0);
        let has_export = place.path("run.json").exists();
        for export in ["new.json"].into_iter().chain(has_export.then_some("run.json")) {
            let (imported_run, imported) = import(&place, export);
            assert_eq!(imported_run, run);
            // An export adds an entry of its own.
            assert_eq!(imported.get(..stored.len()), Some(&*stored), "{export}");
        }
        // Only a run that can still be resumed would stay in the journal.
        assert!(archive(&place, &run).is_some());
    }
}

#[test]
fn runs_of_older_releases_open_export_import_and_archive() {
    OLDER.into_iter().for_each(open_export_import_and_archive);
}

#[test]
fn archive_of_the_fifth_release_opens_and_exports() {
    let place = stored_run("fifth_release/archived");
    let [archive] = <[_; 1]>::try_from(archives(&place)).expect("there is one");
    let (run, stored) = open(&place, &archive);
    run_with(&place, &archive, &["show"]).says("echo done-b");
    run_with(&place, &archive, &["export", "-o", "old.json"]).ends(0);
    let (imported_run, imported) = import(&place, "old.json");
    assert_eq!(
        (imported_run, imported.get(..stored.len())),
        (run, Some(&*stored))
    );
}

#[test]
fn notice_of_the_fifth_release_is_listed() {
    let place = stored_run("fifth_release/archived");
    let cluster = format!("stored-notice-{}", std::process::id());
    place.write(
        "hosts.ini",
        &place.read("hosts.ini").replace("fifth-archived", &cluster),
    );
    let notice = place.read("notice");
    fs::write(format!("/var/tmp/quorate-run-{cluster}@stored.1000"), &notice).expect("anybody may");
    let words = ["status", "-i", "hosts.ini", "--format", "json"];
    let status = run_with(&place, &place.path("of-a-colleague"), &words);
    remove_notices(&cluster);
    let listed = &json(&status)["unfinished"][0];
    for (name, value) in notice.lines().filter_map(|it| it.split_once(": ")) {
        assert!(name == "changes" || listed[name] == value, "{name} in {listed}");
    }
}

/// `PATH` with the stand-ins that the release's runs had.
fn path_of(case: &str) -> String {
    let release = case.split('/').next().unwrap_or_default();
    let (bin, no_ports) = (data("stored").join(release).join("bin"), data("no_ports"));
    format!("{}:{}:/usr/bin:/bin", bin.display(), no_ports.display())
}

fn resume(place: &Place, case: &str, flags: &[&str]) -> Told {
    let mut resume = place.command(&["resume", "-i", "hosts.ini", "--yes"]);
    Told(resume.args(flags).env("PATH", path_of(case)).finish())
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn changes_that_a_host_keeps_are_taken_back_or_finished() {
    require_user_namespaces();
    let kept = data("stored/seventh_release/kept");
    let finished = fs::read_to_string(kept.join("finished.id")).expect("it is in the repository");
    let by_id = format!("roll-back {}", finished.trim());
    for (state, journal, command, files, orders) in [
        ("finished", "journal", "roll-back", "before", "restart web\n"),
        ("finished", "of-a-colleague", &by_id, "before", "restart web\n"),
        // The service never read the new files.
        ("killed", "journal", "roll-back", "before", ""),
        ("killed", "journal", "run a.runbook", "after", "restart web\n"),
        (
            "killed",
            "of-a-colleague",
            "run a.runbook",
            "after",
            "restart web\n",
        ),
    ] {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        let output = Command::new("unshare")
            .args(NAMESPACES.split(' '))
            .arg(kept.join("try"))
            .args([PROGRAM, state])
            .args(command.split(' '))
            .env("QUORATE_JOURNAL", journal)
            .current_dir(folder.path())
            .finish();
        Told(output).ends(0);
        let read = |file: PathBuf| fs::read_to_string(file).expect("it is there");
        assert_eq!(
            read(folder.path().join("end")),
            read(kept.join(files)),
            "{state}: {command}"
        );
        assert_eq!(read(folder.path().join("log")), orders, "{state}: {command}");
    }
}

/// The command that a refused `resume` offers instead.
fn offered_command(told: &Told) -> String {
    let text = told.text();
    let line = text
        .lines()
        .map(str::trim)
        .find(|it| it.starts_with("quorate run "));
    line.unwrap_or_else(|| panic!("no command is in\n{text}"))
        .to_owned()
}

#[test]
fn resume_changes_nothing_in_runs_of_older_releases() {
    for case in OLDER.into_iter().flat_map(cases) {
        let place = stored_run(&case);
        let state = || (entries(&place.path("journal")), host_files(&place));
        let before = state();
        for flags in [&[][..], &["--accept-changes"]] {
            offered_command(resume(&place, &case, flags).ends(2));
            assert!(state() == before, "{case} {flags:?}");
        }
    }
}

#[test]
fn resume_changes_no_host_for_an_export_of_an_older_release() {
    for case in ["first_release", "fifth_release/archived"] {
        let place = stored_run(case);
        fs::remove_dir_all(place.path("journal")).expect("it is there");
        let before = host_files(&place);
        offered_command(resume(&place, case, &["--from", "run.json"]).ends(2));
        assert_eq!(host_files(&place), before);
    }
}

#[test]
fn command_for_an_older_run_works_on_the_remaining_hosts() {
    for release in ["fourth", "fifth", "sixth", "seventh"] {
        finish_paused_run_of(release);
    }
}

fn finish_paused_run_of(release: &str) {
    remove_notices(&format!("{release}-parked"));
    let case = &format!("{release}_release/parked/killed");
    let place = stored_run(case);
    let runbook = data(format!("stored/{release}_release/parked/start/a.runbook"));
    fs::copy(runbook, place.path("a.runbook")).expect("it is in the repository");
    let before = place.read("log");
    assert_eq!(before, "restart web\ndone-a\n");
    let command = offered_command(resume(&place, case, &[]).ends(2));
    // It names the files where they were during the recording.
    let recorded = command.split(' ').find_map(|it| it.strip_suffix("/a.runbook"));
    let command = command.replace(recorded.expect("it names the runbook"), ".");
    let output = Command::new("sh")
        .args(["-c", &command])
        .current_dir(place.path(""))
        .env("PATH", format!("{}:{}", path_of(case), path_with_program()))
        .env("QUORATE_JOURNAL", place.path("journal"))
        .stdin(Stdio::null())
        .finish();
    Told(output).ends(0);
    assert_eq!(place.read("log"), before + "restart web\ndone-b\n");
}
