//! The analysis of shell commands: parses them, and finds their effects and lost statuses.
//!
//! A text becomes the simple commands in it, wherever they stand: in lists, pipes, blocks and
//! substitutions, and behind `sudo`, `timeout` or `sh -c`. It also knows what the programs of an operating
//! system do; a system's own client is described in its module.

mod acting;
mod arithmetic;
mod background;
mod bash;
mod bash_words;
mod behind;
mod clients;
mod closed_folders;
mod closed_pipes;
mod dash;
mod disruption;
mod documents;
mod echo;
mod ended;
mod escapes;
mod extent;
mod failed_expansion;
mod fate;
mod foreign_processes;
mod functions;
mod harmless;
mod hoisting;
mod input;
mod instrument;
mod interpreter;
mod letters;
pub(crate) mod literal;
mod looking;
mod losses;
mod lost_variables;
mod options;
mod orders;
mod outcome;
mod overwritten;
mod pipefail;
mod plain;
mod position;
mod power;
mod programs;
mod read;
mod receivers;
mod removal;
mod retries;
mod scripts;
mod sending;
mod services;
mod sites;
mod spared;
mod status;
mod sudo;
mod sudo_environment;
mod surroundings;
#[cfg(test)]
mod tests;
mod text;
mod tree;
mod variables;
mod widening;

pub(crate) use acting::{find_change, find_unseen_statements, operands};
pub(crate) use background::{
    has_unawaited_output, kills_checked_pipe, pipes_into_job, reads_input_in_background,
};
pub(crate) use bash::{may_evaluate_braces, needs_bash, options_of_sh, redirects_timed_errors};
pub(crate) use behind::{SSH_VALUED, WrappedCommand, behind, own_name};
pub(crate) use clients::{ClientRule, changes_through_client, names_client};
pub(crate) use closed_pipes::may_cut_off_change;
pub(crate) use disruption::{
    Disruption, Opacity, find_disruptions, installs, may_disturb_host, opacity, upgrades,
};
pub(crate) use documents::has_open_document;
pub(crate) use echo::{echoes_data, has_doubtful_echo, has_escape};
pub(crate) use ended::{Ended, starts_units};
pub(crate) use escapes::{
    drops_backslash, expands_for_second_shell, expands_in_saved_code, passes_definitions,
};
pub(crate) use fate::LossKind;
pub(crate) use functions::find_relayed_programs;
pub(crate) use harmless::{CarriedOut, find_carried_out, is_harmless, is_harmless_text};
pub(crate) use input::{has_bare_login, reads_program, sh_reads_program, swallows_lines, swallows_program};
pub(crate) use letters::LookAlike;
pub(crate) use looking::{is_complete, is_known_program, only_looks};
pub(crate) use losses::{
    comes_apart, complaint_topic, find_losses, has_fallback, is_complaint, is_pipe, take_warnings,
};
pub(crate) use options::may_skip_errexit;
pub(crate) use orders::{Order, OrderKind, read_orders};
pub(crate) use pipefail::{has_lossy_pipe, may_read_check};
pub(crate) use position::{has_misleading_quotes, place_values};
pub(crate) use power::{find_power_command, is_elsewhere, reboots_now, takes_down};
pub(crate) use programs::{ProgramCall, find_program_calls};
pub(crate) use read::read_command;
pub(crate) use receivers::ends_in_replacement;
pub(crate) use scripts::{find_script_files, is_script, relays_input, shell_options};
pub(crate) use sending::{as_typed, checked_text, in_its_shell, runs_in_bash, text_for_shell};
pub(crate) use services::{killed, managed};
pub(crate) use sudo_environment::find_variable_dropped_by_sudo;
pub(crate) use text::{CommandText, NODE, UNKNOWN, is_mark};
pub(crate) use variables::{
    expands_outer, expands_unset, find_assigned_variables, find_outer_variables, find_unread_variables,
    reads_unseen_code,
};

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// The longest text that is read: Linux gives a program no longer argument.
pub(crate) const LONGEST: usize = (128 << 10) - 1;

/// The prefix of the warnings that a checked command writes to standard error.
pub(crate) const WARNING_MARK: &str = "quorate-warning: ";

/// Stands in the errors of a command whose output cannot be used, because more may have followed.
pub(crate) const OPEN_OUTPUT_MARK: &str = "quorate-incomplete: ";

/// A word of a command: all that it may be, one thing mostly. What is not known in it is a mark.
pub(crate) type Word = Vec<String>;

/// Which shell reads a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// `sh`, which may know no more than POSIX has.
    Sh,
    /// Another one, such as `bash`.
    Other,
    /// The one that carries out the command itself.
    Same,
}

/// A simple command.
#[derive(Debug, Clone)]
pub(crate) struct Simple {
    /// Its name and what it is given; empty where a whole block is redirected.
    pub(crate) words: Vec<Word>,
    /// The files that its output goes to.
    pub(crate) writes: Vec<Word>,
    /// The commands whose output it is given, as input or as words, by their place among all.
    pub(crate) fed_by: Vec<usize>,
    /// Its here-documents and here-strings.
    pub(crate) input: Vec<String>,
    /// Where the shell is by then, if that is written out.
    pub(crate) folder: Option<Rc<str>>,
    /// Who reads it.
    pub(crate) dialect: Dialect,
    /// Whether it is tried in a subshell, which changes nothing for what follows.
    pub(crate) is_tried: bool,
    /// The other host that it is carried out on.
    pub(crate) host: Option<Rc<str>>,
    pub(crate) manner: Manner,
    /// Where it, or the command that carries it out, stands in the text.
    pub(crate) at: Range<usize>,
}

/// How a command is reached.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Manner {
    pub(crate) is_contained: bool,
    /// Whether the text may end before it does: it runs in the background, or later.
    pub(crate) is_detached: bool,
    /// Whether the text may succeed without it.
    pub(crate) is_conditional: bool,
}

/// What a command text is made of.
#[derive(Debug, Default)]
pub(crate) struct Reading {
    /// All simple commands, in the order in which they are read.
    pub(crate) commands: Vec<Simple>,
    /// Letters outside of quotes that look like others.
    pub(crate) look_alikes: Vec<LookAlike>,
    /// The programs that the text gives to a second shell, each with the place of the command that does so.
    pub(crate) inner_texts: Vec<(String, Range<usize>)>,
    /// The marks of the values that are a part of such a program, and not all of it.
    pub(crate) reread_values: Vec<char>,
    /// The marks of values that are the whole program of a second shell.
    pub(crate) whole_programs: Vec<char>,
    /// The files into which the text writes values, each with what it writes.
    files: BTreeMap<String, String>,
    /// Why no shell can read it, and where.
    pub(crate) unreadable: Option<(String, usize)>,
}

/// Most ways to put together the words of one command that are looked at.
const MOST_WAYS: usize = 4096;

impl Simple {
    /// Calls `judge` with the words of the command, once for each way in which values may fill them.
    pub(crate) fn each_way(&self, mut judge: impl FnMut(&[&str])) {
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
