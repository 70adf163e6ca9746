//! Matches the words of a command against `programs.txt`, which explains its own format.

use std::sync::LazyLock;

use super::scripts::{awk_looks, sed_looks, sql_looks};
use super::{Argument, NO_OPTION, line_looks, lists, may_set};
use crate::lazy_regex::LazyRegex;
use crate::shell::clients::{ClientEffect, client_effect};
use crate::shell::{UNKNOWN, own_name};

type Words = Vec<&'static str>;

#[derive(Default)]
struct Program {
    names: Words,
    style: Words,
    options: Words,
    forms: Vec<Form>,
}

/// One way to call a program.
struct Form {
    operands: Words,
    options: Words,
}

static PROGRAMS: LazyLock<Vec<Program>> = LazyLock::new(|| {
    let lines = include_str!("programs.txt").lines();
    let (mut programs, mut with, mut last) = (Vec::<Program>::new(), Words::new(), "");
    for line in lines.filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let mut words = line.split_ascii_whitespace();
        let key = words.next().unwrap_or_default();
        if key == "program" && last != key {
            programs.push(Program::default());
        }
        if key == "program" || (key == "with" && last != key) {
            with.clear();
        }
        let program = programs.last_mut().expect("the table begins with a program");
        match key {
            "program" => program.names.extend(words),
            "style" => program.style.extend(words),
            "options" => program.options.extend(words),
            "with" => with.extend(words),
            "form" => program.forms.push(Form {
                operands: words.collect(),
                options: with.clone(),
            }),
            _ => unreachable!("`{key}` is no key of the table"),
        }
        last = key;
    }
    programs
});

fn find_program(name: &str) -> Option<&'static Program> {
    PROGRAMS.iter().find(|program| program.names.contains(&name))
}

pub(super) fn has_program(name: &str) -> bool {
    find_program(name).is_some()
}

/// Whether the table allows a command.
pub(super) fn looks(words: &[Argument]) -> bool {
    let Some(path) = words.first().and_then(Argument::known) else {
        return false;
    };
    let name = own_name(path);
    // Anybody's script may be called `test`.
    let is_installed =
        ["", "/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"].contains(&&path[..path.len() - name.len()]);
    find_program(name)
        .filter(|_| is_installed)
        .is_some_and(|program| {
            program.style.contains(&"harmless")
                || program.forms.iter().any(|form| {
                    let call = Call {
                        name,
                        program,
                        form,
                        rest: &words[1..],
                        operands: Vec::new(),
                        lacks_option: form.options.iter().any(|it| it.starts_with('!')),
                    };
                    call.fits() == Some(true)
                })
        })
}

/// A command while it is matched against one form. `None` means that it does not fit.
struct Call<'a> {
    name: &'a str,
    program: &'a Program,
    form: &'a Form,
    rest: &'a [Argument],
    operands: Vec<&'a Argument>,
    lacks_option: bool,
}

impl<'a> Call<'a> {
    fn fits(mut self) -> Option<bool> {
        let mut reads_options = true;
        let wanted = &self.form.operands;
        while let Some((word, rest)) = self.rest.split_first() {
            if reads_options && word.text.starts_with(['-', UNKNOWN]) && word.text != "-" {
                self.rest = rest;
                self.option(word)?;
                reads_options = word.text != "--";
                continue;
            }
            let repeated = wanted.last().filter(|it| it.ends_with("..."));
            let next = *wanted.get(self.operands.len()).or(repeated)?;
            if lists("<command> <fed-command>", next) {
                return Some(!self.lacks_option && carried_looks(self.rest, next == "<fed-command>"));
            }
            let is_allowed = match next.strip_suffix("...") {
                Some(each) => allows(each, word),
                None => word.is_single && allows(next, word),
            };
            is_allowed.then_some(())?;
            reads_options &= !self.program.style.contains(&"ordered");
            self.operands.push(word);
            self.rest = rest;
        }
        if wanted[..] == ["<module>..."] {
            let words = self.operands.iter().map(|it| it.text.as_str());
            let words: Vec<&str> = [self.name].into_iter().chain(words).collect();
            client_effect(&words, "", &[]).filter(|it| *it == ClientEffect::Reads && words.len() > 1)?;
        }
        let needed = wanted.iter().filter(|it| !it.ends_with("...")).count();
        Some(!self.lacks_option && self.operands.len() >= needed)
    }

    /// Reads `--long`, `--long=VALUE`, or letters of which the last may have a value.
    fn option(&mut self, word: &Argument) -> Option<()> {
        let text = word.text.strip_prefix('-').filter(|_| word.is_single)?;
        if !text.is_empty()
            && text.bytes().all(|byte| byte.is_ascii_digit())
            && self.find("-NUMBER").is_some()
        {
            return Some(());
        }
        if text.starts_with('-') {
            let (name, value) = word.text.split_once('=').unzip();
            let takes = self.find(name.unwrap_or(&word.text))?;
            return self.value(takes, value);
        }
        if self.program.style.contains(&"unbundled") {
            let takes = self.find(&word.text)?;
            return self.value(takes, None);
        }
        for (at, letter) in text.char_indices() {
            let takes = self.find(&format!("-{letter}"))?;
            if !takes.is_empty() {
                let value = &text[at + letter.len_utf8()..];
                // If it turns out empty, the next word becomes the value.
                (!value.starts_with(UNKNOWN)).then_some(())?;
                return self.value(takes, Some(value).filter(|it| !it.is_empty()));
            }
        }
        Some(())
    }

    /// What follows the name of an option in the table: nothing, `?`, or `=` and what the value may be.
    fn find(&mut self, name: &str) -> Option<&'static str> {
        let subcommand = self.form.operands.iter();
        let subcommand =
            subcommand.take_while(|it| it.starts_with(char::is_alphabetic) && !it.ends_with("..."));
        // Before the subcommand, the program may read the same option in another way.
        let is_behind = self.operands.len() >= subcommand.count();
        let own = self.form.options.iter().filter(|_| is_behind);
        let (listed, takes) = own.chain(&self.program.options).find_map(|listed| {
            let takes = listed.trim_start_matches('!').strip_prefix(name)?;
            (takes.is_empty() || takes.starts_with(['=', '?'])).then_some((listed, takes))
        })?;
        self.lacks_option &= !listed.starts_with('!');
        Some(takes)
    }

    fn value(&mut self, takes: &str, attached: Option<&str>) -> Option<()> {
        let is_allowed = match (takes.strip_prefix('='), attached) {
            (None, _) => takes == "?" || attached.is_none(),
            (Some("<exec>"), _) => self.executed_looks()?,
            (Some(wanted), Some(text)) => {
                let text = text.to_owned();
                allows(
                    wanted,
                    &Argument {
                        text,
                        is_single: true,
                    },
                )
            }
            (Some(wanted), None) => {
                let (value, rest) = self.rest.split_first()?;
                self.rest = rest;
                // In another version of the program the option may take no value.
                let is_option = (value.text.strip_prefix('-'))
                    .is_some_and(|it| it.starts_with(|first: char| !first.is_ascii_digit()));
                value.is_single && !is_option && allows(wanted, value)
            }
        };
        is_allowed.then_some(())
    }

    /// Reads the command behind `find -exec`.
    fn executed_looks(&mut self) -> Option<bool> {
        let mut words: Vec<Argument> = Vec::new();
        let all = self.rest;
        for (at, word) in all.iter().enumerate() {
            let is_batch = word.text == "+" && at > 0 && all[at - 1].text == "{}";
            if is_batch || word.text == ";" {
                words.last_mut()?.is_single &= !is_batch;
                self.rest = &all[at + 1..];
                return Some(looks(&words));
            }
            // A word that is not known may be the `;`.
            words.push(Argument {
                text: word.known()?.replace("{}", &NO_OPTION.to_string()),
                is_single: true,
            });
        }
        None
    }
}

/// Judges the command behind `sudo` or `env`; `xargs` also feeds it words.
fn carried_looks(words: &[Argument], is_fed: bool) -> bool {
    let is_setting =
        |word: &&Argument| word.is_single && word.text.split_once('=').is_some_and(|(name, _)| may_set(name));
    let mut words: Vec<Argument> = words.iter().skip_while(is_setting).cloned().collect();
    if is_fed {
        for word in &mut words {
            word.text = word.text.replace("{}", &UNKNOWN.to_string());
        }
        words.push(Argument::anything());
    }
    looks(&words)
}

/// Whether a word is what the table wants in its place.
fn allows(wanted: &str, word: &Argument) -> bool {
    /// Other schemes, such as `dict:` and `gopher:`, send any text to any service.
    static URL: LazyRegex = LazyRegex::new(r"^(?:https?://|(?:localhost|[\w-]+|[\d.]+|[\w.-]+:\d+)(?:/|$))");
    let known = |check: fn(&str) -> bool| word.known().is_some_and(check);
    match wanted {
        "" | "_" => true,
        "<module>" => word.known().is_some(),
        "<awk>" => known(awk_looks),
        "<sed>" => known(sed_looks),
        "<sql>" => known(sql_looks),
        "<shell>" => known(line_looks),
        "<url>" => URL.is_match(&word.text),
        "<key>" => known(|text| !text.contains('=')),
        // tar starts rsh for `HOST:FILE`, and rpm expands `%(COMMAND)`.
        "<local-file>" => known(|text| !text.contains([':', '%'])),
        "<write-out>" => known(|text| !text.starts_with('@') && !text.contains("%output")),
        _ => wanted.split('|').any(|choice| match choice.strip_suffix('*') {
            Some(start) => word.text.starts_with(start),
            None => word.known() == Some(choice),
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::PROGRAMS;

    #[test]
    fn the_table_is_well_formed() {
        let mut names = std::collections::BTreeSet::new();
        for program in PROGRAMS.iter() {
            let name = program.names[0];
            assert!(program.names.iter().all(|it| names.insert(it)), "{name}");
            assert_eq!(program.forms.is_empty(), program.style == ["harmless"], "{name}");
            let styles = ["harmless", "ordered", "unbundled"];
            assert!(program.style.iter().all(|it| styles.contains(it)), "{name}");
            for form in &program.forms {
                let mut options = form.options.iter().chain(&program.options);
                assert!(
                    options.all(|it| it.trim_start_matches('!').starts_with('-')),
                    "{name}"
                );
                assert!(
                    !form.operands.iter().rev().skip(1).any(|it| it.ends_with("...")),
                    "{name}"
                );
            }
        }
    }
}
