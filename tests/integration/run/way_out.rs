//! What happens after a run has left a host out. The files of stand-ins judge each story in `tests/data/way_out/stories`.

use std::process::{Command, Stdio};

use crate::support::{Finish, PROGRAM, data, is_sampled_outside_ci, require_user_namespaces};

fn tell(story: &str) {
    if !is_sampled_outside_ci(story) {
        return;
    }
    require_user_namespaces();
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let output = Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount", "--net"])
        .arg(data("way_out/try"))
        .arg(PROGRAM)
        .arg(data("way_out/stories").join(story))
        .current_dir(folder.path())
        .env_remove("QUORATE_JOURNAL")
        .env_remove("QUORATE_INVENTORY")
        .stdin(Stdio::null())
        .finish();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stdout)
    );
}

macro_rules! stories {
    ($($name:ident)*) => {$(
        #[test]
        #[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
        fn $name() {
            tell(stringify!($name));
        }
    )*};
}

stories! {
    another_machine_puts_the_host_back
    balancer_that_is_missing_gets_one_try
    balancer_that_reboots_only_delays_the_run
    balancer_that_stays_away_ends_the_run
    catch_up_keeps_its_answer_in_a_resume
    catch_up_repeats_no_migration
    damaged_record_counts_as_out
    declared_service_comes_back_without_a_record
    deploy_does_without_a_dead_host
    drain_of_a_failed_repair_is_recorded
    dry_run_measures_each_host_as_it_is
    edited_migration_is_another_one
    group_of_a_table_suggests_no_module
    harmless_failure_leaves_no_record
    host_that_is_out_goes_first
    host_that_its_table_lacks_is_refused
    host_that_missed_another_job_stays_out
    killed_run_keeps_its_without
    last_host_stays_in_the_pool
    late_failure_leaves_the_pool
    limit_around_a_host_counts_as_missed
    lock_of_an_old_script_counts
    new_release_migrates_beside_a_returning_host
    new_run_may_skip_the_migration_of_a_stopped_one
    override_accepts_the_host_of_another_run
    override_continues_beside_the_host
    paused_host_stays_out_for_its_resume
    plain_command_repairs_the_host
    put_back_needs_no_record
    record_of_an_old_script_counts
    record_under_another_name_counts
    repair_by_rollback_repeats_the_block
    repeated_run_breaks_no_further_host
    restart_in_an_undo_drains
    resume_after_a_rollback_asks
    resume_does_without_the_broken_host
    resume_puts_the_repaired_host_back
    resume_returns_no_host_that_missed_a_run
    run_is_named_after_its_file
    run_repairs_the_broken_host_first
    run_that_left_nothing_is_not_unfinished
    run_with_nothing_to_do_is_no_success
    run_without_the_lock_returns_no_host
    skip_does_not_wait_for_the_host
    skipped_host_stays_out
    skipped_member_must_hold_for_its_time
    skipped_migration_still_gives_its_value
    status_advises_what_cures_the_host
    taken_out_host_catches_up
    tolerated_host_keeps_its_row
    two_tables_may_share_a_unit
    undone_migration_is_not_skipped_unasked
    unrelated_run_returns_no_host
}
