//! The analysis of shell commands: parses them, and finds their effects and lost statuses.
//!
//! A text becomes the simple commands in it, wherever they stand: in lists, pipes, blocks and
//! substitutions, and behind `sudo`, `timeout` or `sh -c`. It also knows what the programs of an operating
//! system do; a system's own client is described in its module.

mod acting;
mod behind;
mod clients;
mod disruption;
mod ended;
mod harmless;
mod letters;
pub mod literal;
mod looking;
mod losses;
mod named_order;
mod orders;
mod pipes;
mod plain;
mod position;
mod posix_pattern;
mod power;
mod programs;
mod read;
mod removal;
mod repetition;
mod sending;
mod services;
mod statuses;
#[cfg(test)]
mod tests;
mod text;
mod tree;
mod variables;

pub(crate) use acting::{find_change, find_unseen_statements, operands};
pub use behind::{SSH_VALUED, own_name};
pub(crate) use behind::{WrappedCommand, behind};
pub use clients::changes_through_client;
pub(crate) use clients::{ClientRule, names_client};
pub(crate) use disruption::{Disruption, installs, upgrades};
pub use disruption::{Opacity, find_disruptions, may_disturb_host, opacity};
pub use ended::{Ended, full_name, starts_units};
pub use harmless::{CarriedOut, find_carried_out, is_harmless, is_harmless_text};
pub(crate) use letters::LookAlike;
pub use looking::{is_complete, is_known_program, only_looks};
pub(crate) use losses::{LossKind, find_losses, is_complaint, take_place};
pub use losses::{is_one_command, take_warnings};
pub use named_order::{NamedOrder, outlasts_rollback};
pub use orders::{Order, OrderKind, others_only_look, read_orders};
pub use pipes::{PartRule, has_checked_pipe};
pub(crate) use position::place_values;
pub(crate) use posix_pattern::write_posix_pattern;
pub use power::find_power_command;
pub(crate) use power::{is_elsewhere, reboots_now, takes_down};
pub use programs::{ProgramCall, find_program_calls};
pub use read::{read_command, reads_program};
pub use sending::{Script, move_to_input, suits_any_shell, text_for_shell};
pub(crate) use services::{killed, managed};
pub use statuses::{correct_status, is_grep, stops_early};
pub use text::{CommandText, UNKNOWN};
pub(crate) use text::{NODE, is_mark};
pub use variables::find_outer_variables;

use std::ops::Range;
use std::rc::Rc;

/// The longest text that is read: Linux gives a program no longer argument.
pub(crate) const LONGEST: usize = (128 << 10) - 1;

/// The prefix of the warnings that a checked command writes to standard error.
pub const WARNING_MARK: &str = "quorate-warning: ";

/// The prefix of the lines on standard error that say where a command has failed.
pub const PLACE_MARK: &str = "quorate: failed in ";

/// Stands in the errors of a command whose output cannot be used, because more may have followed.
pub const OPEN_OUTPUT_MARK: &str = "quorate-incomplete: ";

/// A word of a command: all that it may be, one thing mostly. What is not known in it is a mark.
pub(crate) type Word = Vec<String>;

/// A simple command.
#[derive(Debug, Clone)]
pub struct Simple {
    /// Its name and what it is given; empty where a whole block is redirected.
    pub words: Vec<Word>,
    /// The assignments before its name.
    pub(crate) settings: Vec<Setting>,
    /// The command that carries it out, such as `sudo` or `sh -c`, by its place among all.
    pub(crate) carrier: Option<usize>,
    /// The files that its output goes to.
    pub(crate) writes: Vec<Word>,
    /// The commands whose output it is given, as input or as words, by their place among all.
    pub(crate) fed_by: Vec<usize>,
    /// Its here-documents and here-strings.
    pub input: Vec<String>,
    /// Where the shell is by then, if that is written out.
    pub folder: Option<Rc<str>>,
    /// The other host that it is carried out on.
    pub host: Option<Rc<str>>,
    pub manner: Manner,
    /// Where it, or the command that carries it out, stands in the text.
    pub at: Range<usize>,
}

/// A variable that is set for one command.
#[derive(Debug, Clone)]
pub(crate) struct Setting {
    pub name: String,
    pub value: String,
}

/// How a command is reached.
#[derive(Debug, Clone, Copy, Default)]
pub struct Manner {
    pub(crate) is_contained: bool,
    /// Whether the text may end before it does: it runs in the background, or later.
    pub(crate) is_detached: bool,
    /// Whether the text may succeed without it.
    pub(crate) is_conditional: bool,
    /// Whether another command may run in its place: it stands beside `||`, or in one of several branches.
    pub(crate) is_alternative: bool,
}

/// What a command text is made of.
#[derive(Debug, Default)]
pub struct Reading {
    /// All simple commands, in the order in which they are read.
    pub commands: Vec<Simple>,
    /// Letters outside of quotes that look like others.
    pub(crate) look_alikes: Vec<LookAlike>,
    /// The marks of the values that are a part of such a program, and not all of it.
    pub(crate) reread_values: Vec<char>,
    /// Why no shell can read it, and where.
    pub(crate) unreadable: Option<(String, usize)>,
}

/// Most ways to put together the words of one command that are looked at.
const MOST_WAYS: usize = 4096;

impl Simple {
    /// Calls `judge` with the words of the command, once for each way in which values may fill them.
    pub fn each_way(&self, mut judge: impl FnMut(&[&str])) {
        let ways = self.words.iter().try_fold(1_usize, |ways, word| {
            ways.checked_mul(word.len()).filter(|ways| *ways <= MOST_WAYS)
        });
        // Of too many, each value is looked at beside one of the others.
        let longest = self.words.iter().map(Vec::len).max().unwrap_or(1);
        for way in 0..ways.unwrap_or(longest) {
            let mut left = way;
            let words = self.words.iter().map(|word| {
                let choice = left % word.len();
                if ways.is_some() {
                    left /= word.len();
                }
                word[choice].as_str()
            });
            judge(&words.collect::<Vec<&str>>());
        }
    }
}
