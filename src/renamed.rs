//! The names of the first release for items that have moved or were renamed since.
//!
//! Renamed structs are type aliases, because only those make the compiler warn. The rest are re-exports, which also
//! keep `use Enum::*` working.

macro_rules! aliases {
    ($($old:ident $(<$($generic:tt),*>)? = $new:ty;)*) => {
        $(#[doc(hidden)] #[deprecated = "it was renamed; see its definition"] pub type $old $(<$($generic),*>)? = $new;)*
    };
}

pub mod diagnostic {
    aliases! {
        Place = crate::diagnostic::SourceLocation;
    }
}

pub mod evaluate {
    #[deprecated]
    pub use crate::evaluate::ExecutionTarget as Place;
}

pub mod library {
    #[deprecated]
    pub use crate::value::compare_values;
}

pub mod journal {
    #[deprecated]
    pub use crate::journal::{
        EventKind as Happening, JournalStore as Pages, ReplayOutcome as Driven, RunFailureKind as TroubleKind,
    };
    #[deprecated]
    pub use crate::report::{
        Detail, HistoryRow, JsonRecorder, Ledger, LiveReport, LiveView, NodeState, Paint, ReportStyle,
        RunError, SetLedger, describe_account, describe_change, describe_history, describe_ledger,
        neutralise_text, write_account, write_history, write_html, write_markdown,
    };
    aliases! {
        Doors<'a> = crate::transport::Io<'a>;
        Keeper<'a> = crate::journal::ReplayingIo<'a>;
        Kept<'a, 'b, R> = crate::journal::JournalingRecorder<'a, 'b, R>;
        Past = crate::journal::RunHistory;
        Trouble = crate::journal::RunFailure;
    }
}

pub mod project {
    #[deprecated]
    pub use crate::repl::session::SessionEvent as Came;
    #[doc(hidden)]
    #[deprecated = "use `syntax::is_word`"]
    #[rustfmt::skip]
    pub const WORDS: &[&str] = &[
        "after", "all", "and", "any", "are", "as", "at", "batches", "before", "by", "check", "command",
        "disconnect", "done", "down", "each", "else", "every", "exactly", "have", "here", "holding", "holds", "in",
        "irreversible", "is", "joins", "last", "least", "leaves", "less", "lose", "matches", "may", "members",
        "minority", "more", "most", "needs", "no", "none", "not", "of", "once", "optional", "or", "parallel",
        "rehearsed", "root", "row", "section", "serially", "some", "starts", "steady", "stopped", "stops",
        "succeeds", "table", "than", "times", "to", "tolerating", "until", "up", "when", "where", "with", "yes",
    ];
    aliases! {
        Given = crate::driver::RunArguments;
        KeptLine<'a> = crate::repl::session::JournaledLine<'a>;
        KeptRun = crate::driver::JournaledRun;
        Line = crate::repl::session::CheckedLine;
        LockWishes = crate::driver::LockOptions;
        Pulse = crate::driver::LivenessLock;
        RehearsalWishes = crate::driver::RehearsalOptions;
        SessionWays = crate::repl::session::SessionOptions;
        Ways = crate::driver::ConnectionOptions;
    }
}

pub mod rehearsal {
    #[deprecated]
    pub use crate::rehearsal::FaultKind as Mishap;
    aliases! {
        Line = crate::rehearsal::StoryLine;
    }
}

pub mod repl {
    aliases! {
        Manner = crate::repl::PromptOptions;
    }
}

pub mod run {
    #[deprecated]
    pub use crate::run::{RunOutcome as Went, run_journaled as run_kept, status as glance};
    aliases! {
        Glance = crate::run::ClusterStatus;
        Keeping<'a> = crate::run::JournalOptions<'a>;
        RoleGlance = crate::run::RoleStatus;
        Standing = crate::run::SessionState;
        Trail = crate::run::StepCache;
        World<'a> = crate::transport::Io<'a>;
    }
}
