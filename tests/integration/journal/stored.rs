//! Runs that the releases since the second left unfinished; `record` beside each set made them.

use crate::journal::{Place, Told, remove_notices, stored_run};

/// Resumes a stored run, and returns what the resume added to the log.
fn resume(release: &str, case: &str, flags: &[&str], exit_code: i32) -> (Place, String) {
    let place = stored_run(&format!("{release}_release/{case}/killed"));
    let before = place.read("log");
    let path = format!(
        "{0}/tests/data/stored/{release}_release/bin:{0}/tests/data/no_ports:/usr/bin:/bin",
        env!("CARGO_MANIFEST_DIR")
    );
    let mut resume = place.command(&["resume", "-i", "hosts.ini", "--yes"]);
    Told(resume.args(flags).env("PATH", path).output().expect("it starts")).ends(exit_code);
    let added = place.read("log")[before.len()..].to_owned();
    (place, added)
}

#[test]
fn resume_undoes_a_copy_of_the_second_release() {
    assert_eq!(stored_run("second_release/copy/killed").read("app.conf"), "new\n");
    let (place, _) = resume("second", "copy", &[], 1);
    assert_eq!(place.read("app.conf"), "old\n");
}

#[test]
fn resume_continues_a_shipped_runbook_of_the_second_release() {
    assert_eq!(resume("second", "shipped", &[], 0).1, "restart nginx\n");
}

#[test]
fn resume_repeats_no_kind_of_step_of_the_second_release() {
    let added = resume("second", "every_step", &[], 0).1;
    assert_eq!(added, "start web\nno-undo\nfinally\nend\n");
}

#[test]
fn resume_replays_steps_that_had_fewer_checks() {
    let added = resume("second", "fewer_checks", &[], 0).1;
    assert_eq!(added, "restart web\nrestart networking\n");
}

#[test]
fn resume_follows_an_edit_that_the_second_release_accepted() {
    let (place, added) = resume("second", "edited", &[], 0);
    assert_eq!(
        (place.read("log").as_str(), added.as_str()),
        ("old-a\nold-b\nnew-a\nnew-b\nend\n", "end\n")
    );
}

#[test]
fn resume_finishes_killed_and_parked_runs_since_the_third_release() {
    let all = &["third", "fourth", "fifth"][..];
    let (third, later) = all.split_at(1);
    for (releases, case, flags, exit_code, added) in [
        (&all[..2], "copy", &[][..], 1, ""),
        (all, "shipped", &[], 0, "restart nginx\n"),
        (all, "every_step", &[], 0, "start web\nno-undo\nfinally\nend\n"),
        (all, "parked", &[], 0, "restart web\ndone-b\n"),
        (all, "unanswered", &["--answer", "disk=yes"], 0, "start web\n"),
        (third, "undrained_pool", &[], 0, "restart app\n"),
        (third, "overridden_restart", &[], 0, "restart web\n"),
        (later, "overridden_restart", &[], 0, "leave-b\nrestart web\n"),
        // The guard that the reboot of the first host skipped applies to the second.
        (third, "unguarded_reboot", &[], 4, ""),
    ] {
        for release in releases {
            remove_notices(&format!("{release}-{case}"));
            assert_eq!(
                resume(release, case, flags, exit_code).1,
                added,
                "{release} {case}"
            );
        }
    }
}

#[test]
fn resume_follows_the_fourth_release_past_a_failed_undo_and_a_loop_of_copies() {
    remove_notices("fourth-caught_undo");
    let (place, added) = resume("fourth", "caught_undo", &[], 1);
    assert_eq!(
        (added.as_str(), place.read("app.conf").as_str()),
        ("end\n", "new\n")
    );
}
