//! Every public path of a release; this file must keep compiling. The changelog lists those that cannot return.

#![allow(unused_imports, deprecated, reason = "importing them is the test")]

// Each module has a scope of its own, because their names overlap.
macro_rules! import {
    ($($($module:ident)::+ { $($name:ident)* })*) => {
        $(const _: () = { use quorate::$($module)::+::{$($name),*}; };)*
    };
}

import! {
    check { CarriedOut CheckError CommandError CommandPattern Constant EffectError FactDefinition GuardDefinition
        Members Membership ModelDefinition Module NameError NamedValue Need NodeError ParameterDefinition Program
        Reading Reference SafetyError ServiceDefinition ServiceError TypeError Use UseError VerbDefinition check_line
        check_scripts find_carried_out find_power_command find_uses is_harmless is_harmless_text read_scripts }
    cli { run_command_line }
    diagnostic { Meant Place Problem Problems SourceFile SourceLocation SourceMap Span Spanned Style keep_on_one_row
        nearest render_json render_problem render_problems }
    evaluate { Ask Context EvaluateError ExecutionTarget Frame Groups Mask Measured Memo Place Reply Scope Stop
        command_words describe describe_nodes describe_quantifier gather }
    guard { Budget Holding Look Loss Verdict }
    inventory { ALL_NODES Found Inventory InventoryError LOCK_GROUP LockSettings Login Names Node NodeName NodeSet
        ReadSet SshSettings Surroundings describe_inventory forget_node name_node read_inventory read_inventory_at
        write_inventory write_kept_inventory }
    journal { Account Answered BegunAnew CaughtBy Debt DebtKind Detail Doors Driven Entry Event EventKind FanOut
        HandedOver Happening HistoryRow Journal JournalError JournalStore JournalingRecorder JsonRecorder Keeper Kept
        Ledger LiveReport LiveView Marked MemoryPages NOBODY NO_STEP NodeState OpenAct Opening OverriddenFinding
        OwedCommand Pages Paint Past Record Recorder ReplayOutcome ReplayingIo Replied Reply ReportStyle Resumption
        Retraced RunError RunFailure RunFailureKind RunHistory RunJournal RunState SealState Sent SetLedger Settled
        StepPlace StepResult StillUnknown TakenBack Trouble TroubleKind Verification Watch WithOverridden WrittenDebt
        WrittenSpan describe_account describe_change describe_history describe_ledger is_shared neutralise_text
        output_folder_of share_file verify_folder write_account write_history write_html write_markdown }
    library { Apply CLUSTERS FILTERS Filter FilterArguments FilterError FilterParameter LOCK_MARK
        LOCK_PROGRAM MODULES ModuleEntry ParameterKind RELAY_PROGRAM RUNBOOKS Shipped compare_values filter_names
        find_filter is_later_module is_later_name list_module lock_file may_leave_daemon read_regex stdlib stdlib_names }
    lock { Action Age Claim EtcdSeat FencedTransport Holder HolderKind HoldingRun LockError MaintenanceLock NodeSeats
        Reply Seats Sighting Taken is_of_lock seat_limit }
    lsp { serve }
    plan { Acting DEFAULT_FAN_OUT Hooks Obstacles OnStep PathParts Plan PlanError PreviewContext PreviewItem
        SHORTEST_SECRET ServiceTarget Step StepId StepKind batches build_outline build_plan describe_step describe_test
        describe_undo domain_of explain_plan identify_step lay_out_plan order_services preview_plan service_key
        write_preview }
    project { Background Came Changes CheckedLine ConnectionOptions Declared Done DoneKind Given Interrupted
        InventoryChoice JournaledLine JournaledRun KEYWORDS KeptLine KeptRun Life Line LivenessLock LockOptions
        LockWishes Meaning MeaningKind NOT_SEEN Project ProjectError Pulse RehearsalOptions RehearsalWishes RunArguments
        Saved Session SessionEvent SessionOptions SessionWays Setting Shells StepMark Vocabulary WORDS WatchedRun Ways
        ask_for_value ask_person catch_interrupt check_overrides describe_self drop_overridden export_run history_file
        import_run is_unfinished is_word journal_folder load_account load_accounts missing_parameters output_folder
        read_limit read_overrides read_text verify_journal write_export write_module write_now }
    rehearsal { Coverage Effort FaultKind Finding Line Mishap Planned Progressing Promise Rehearsal RehearsalError
        Replay Scene Schedule ScheduleError StoryLine compare_with_baseline describe_coverage describe_passed_over
        rehearse_plan replay_schedule tell_finding write_coverage_json write_finding_json }
    repl { Manner PromptOptions complete_word converse }
    report { Detail HistoryRow JsonRecorder Leaves Ledger LiveReport LiveView NodeAnswers NodeState OwedLedger Paint
        ReportStyle RunError RunName RunbookPage SetLedger StoppedLedger describe_account describe_change
        describe_difference describe_history describe_ledger escape_blocks neutralise_text render_page write_account
        write_history write_html write_markdown write_page }
    run { ClusterStatus Ending EvaluationCache Glance JournalOptions Keeping LEFT_STOPPED OWN_MACHINE Override
        RoleGlance RoleStatus RunOptions RunOutcome SessionState Standing StepCache StoppedService Trail WatchedGuard
        Went World describe_own_machine find_nodes_taken_down glance run_journaled run_kept run_plan run_statement
        status survey }
    syntax { ABSENT Arguments ArithmeticOperator Block CommandCall Comment CompareOperator Declaration Expression Fact
        FilterCall FilterForm Guard GuardCall KEYWORDS KnownStatements Literal Mode NodeExpression On OnOption Parameter
        Quantifier Quoting Script Service ServiceAction ServiceCall ServiceClause SimpleWord Simulate Statement
        SyntaxError Template TemplatePart Test TypeExpression Variable Verb VerbCall Written WrittenBudget
        first_sentence format_page format_script is_page is_word page_code parse_page parse_script parse_script_again
        split_comment }
    transport { Answer Answers Clock Decision DryTransport Failure InTurn Input Io Listener LocalTransport NoSecrets
        Notifier Outcome Person Purpose Question QuestionKind QuestionListener Request Screen Secrets Settlement
        ShapeError SshOptions SshTransport SteadyClock StepPath StopRequest SystemClock Tee Terminal TerminalPerson
        TerminalSecrets Transport TransportError Turn name_user read_answer ssh_words write_question }
    transport::simulated { Change ChunkServerInspection ChunkState ClusterShape CommandFault Fault Inspection
        MetadataInspection NodeInspection NodeShape PassedOver Shape Sight SimulatedCluster SimulatedPerson
        SimulatedTransport Spare VirtualClock Vitals WaitsForNothing read_archive }
    value { Column CommandLine CommandText Piece Row Secret Table Truth Type UnitError Value ValueError Version
        as_root_anywhere as_root_text compare_values quote read_duration read_percent read_ratio read_size read_version
        with_environment write_duration write_size }
}
