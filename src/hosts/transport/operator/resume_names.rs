//! The names of the questions that a resume asks before it repeats work.

/// The run was exported, and may have continued elsewhere.
pub const CONTINUE_EXPORTED: &str = "continue-exported";
/// Another run of the same runbook has worked on the cluster since.
pub const CONTINUE_AFTER_OTHERS: &str = "continue-after-others";
/// New steps of an edited runbook may repeat old ones.
pub const RUN_NEW_STEPS: &str = "run-new-steps";
/// A finished command has a different input now.
pub const COUNT_AS_DONE: &str = "count-as-done";
/// A block can only continue from its first step.
pub const REPEAT_FAILED_BLOCK: &str = "repeat-failed-block";
/// The repair of a host may have reverted the work of its block.
pub const REPEAT_AFTER_REPAIR: &str = "repeat-after-repair";
/// The runbook's `finally` has reverted steps that the rest needs.
pub const REPEAT_SETUP: &str = "repeat-setup";
/// A step with a changed value or secret may repeat a finished one.
pub const RESEND_STEP: &str = "resend-step";
/// A block was undone; its number follows.
pub const REPEAT_UNDONE: &str = "repeat-undone-";

/// Whether `--answer` may name one of them.
pub fn is_known(name: &str) -> bool {
    let all = [
        CONTINUE_EXPORTED,
        CONTINUE_AFTER_OTHERS,
        RUN_NEW_STEPS,
        COUNT_AS_DONE,
        REPEAT_FAILED_BLOCK,
        REPEAT_AFTER_REPAIR,
        REPEAT_SETUP,
        RESEND_STEP,
    ];
    let number = name.strip_prefix(REPEAT_UNDONE);
    all.contains(&name) || number.is_some_and(|it| it.parse::<usize>().is_ok())
}
