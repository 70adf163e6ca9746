//! Reports of a run, for people and programs: live output, the summary, and the account afterwards.
//!
//! All of it is computed from events alone, so that a run reports the same when its journal is read again.
//!
//! | to change | look at |
//! |---|---|
//! | the lines that a run prints | `wording`, `phase`, `live` |
//! | the moving lines at a terminal | `present`, `view` |
//! | the closing summary | `ledger`, `summary` |
//! | `quorate on`; `quorate copy` and `fetch` | `answers`; `transfer` |
//! | `quorate history` | `show/history` |
//! | `quorate show` | `show/` |
//! | the JSON lines of a run | `json`, `leaves` |
//! | `--format csv` | `tables` |
//! | `quorate doc` | `page` |

mod answers;
mod difference;
mod gather;
mod host_table;
mod json;
mod leaves;
mod ledger;
mod live;
mod owing;
mod page;
mod phase;
mod present;
mod run_error;
mod screen;
mod show;
mod summary;
mod tables;
mod transfer;
mod view;
mod when;
mod wording;

pub(crate) use answers::{ErrorsOnly, NodeAnswers};
pub(crate) use difference::{changed_lines, common_items, describe_change, describe_difference};
pub(crate) use json::{JsonRecorder, RunName};
pub(crate) use leaves::Leaves;
pub use ledger::Ledger;
pub(crate) use ledger::NodeState;
pub use live::{Detail, LiveReport, ReportStyle};
pub(crate) use owing::{OwedLedger, StoppedLedger};
pub(crate) use page::{RunbookPage, escape_blocks, render_page, write_page};
pub use run_error::RunError;
pub(crate) use screen::{Paint, neutralise_text};
pub use show::{describe_account, write_account, write_html, write_markdown};
pub(crate) use show::{describe_history, draw_open, escape_markdown, ledger_of, write_fenced, write_history};
pub(crate) use summary::describe_ledger;
pub(crate) use tables::CsvRecorder;
pub(crate) use transfer::{Direction, TransferReport};
pub(crate) use view::LiveView;

/// The columns of the terminal, if all output goes there.
pub(crate) fn terminal_width() -> Option<usize> {
    let (output, errors) = (console::Term::stdout(), console::Term::stderr());
    let (_, columns) = (output.is_term() && errors.is_term()).then(|| output.size_checked())??;
    Some(columns.into())
}
