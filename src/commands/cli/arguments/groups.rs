//! The list of commands in `--help`, grouped by job.

use std::fmt::Write;

use clap::CommandFactory;

use super::{Arguments, HELP_WIDTH};

/// Where the description of a command begins.
const MARGIN: usize = 15;

const GROUPS: [(&str, &str); 6] = [
    ("Everyday", "init status check plan run resume roll-back repl"),
    ("Without a runbook", "on copy fetch take-out put-back"),
    (
        "Writing runbooks",
        "new runbooks modules rehearse fmt diff doc expand",
    ),
    ("Past and present runs", "watch pause show history export archive"),
    ("Hosts", "inventory nodes"),
    ("Editors and shells", "lsp completions"),
];

/// The command line. clap has only one heading for subcommands, so the list is part of the template.
pub(in crate::cli) fn command_line() -> clap::Command {
    let command = Arguments::command();
    let (heading, name_style) = (
        *command.get_styles().get_header(),
        *command.get_styles().get_literal(),
    );
    let mut list = String::new();
    for (title, names) in GROUPS {
        let _ = writeln!(list, "{heading}{title}:{heading:#}");
        for name in names.split(' ') {
            let about = command.find_subcommand(name).and_then(clap::Command::get_about);
            let about = about.map(ToString::to_string).unwrap_or_default();
            let about = textwrap::wrap(&about, HELP_WIDTH - MARGIN).join(&format!("\n{:MARGIN$}", ""));
            let _ = writeln!(list, "  {name_style}{name:11}{name_style:#}  {about}");
        }
        list.push('\n');
    }
    command.help_template(format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{list}{heading}Options:{heading:#}\n{{options}}{{after-help}}"
    ))
}

#[cfg(test)]
mod tests {
    use super::{GROUPS, command_line};

    #[test]
    fn each_command_is_in_one_group() {
        let command = command_line();
        let shown = command.get_subcommands().filter(|it| !it.is_hide_set());
        let mut shown: Vec<&str> = shown.map(clap::Command::get_name).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        shown.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, shown);
    }
}
