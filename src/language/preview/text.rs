use super::items::title_of;
use super::wrap::{LONGEST_LINE, wrap};
use super::{PreviewItem, When};
use crate::diagnostic::text::neutralise_text;
use crate::inventory::{Inventory, NodeName};
use crate::value::quote;

/// Commands that differ in one word are written as a loop from so many on.
const LOOP_FROM: usize = 3;
const BY_HAND: &str = "the run waits while you do this by hand: ";

/// A plan as a person writes it on a wiki page: commands, and comments for all that decides about them.
pub fn write_preview(items: &[PreviewItem]) -> String {
    write_wrapped(items, LONGEST_LINE)
}

/// The same for the terminal, where each line will have so many blanks before it.
pub fn write_preview_on_screen(items: &[PreviewItem], indent: usize) -> String {
    let width = crate::diagnostic::screen::screen_width().map(|it| it - indent);
    write_wrapped(items, width.unwrap_or(LONGEST_LINE).min(LONGEST_LINE))
}

fn write_wrapped(items: &[PreviewItem], width: usize) -> String {
    let mut lines = Vec::new();
    write_items(items, Margin::default(), &mut lines);
    if lines.iter().any(|line| line.contains("$node")) {
        lines.insert(0, "# $node is the node whose turn it is".to_owned());
    }
    lines
        .iter()
        .map(|line| wrap(neutralise_text(line).trim_end(), width) + "\n")
        .collect()
}

/// What stands before a line.
#[derive(Clone, Default)]
struct Margin {
    /// What stands before the sign of a comment that a whole block is in.
    outer: String,
    blanks: String,
    /// Whether it is in a comment as a whole.
    is_comment: bool,
}

impl Margin {
    fn command(&self, line: &str) -> String {
        let sign = if self.is_comment { "#   " } else { "" };
        format!("{}{sign}{}{line}", self.outer, self.blanks)
    }

    /// Every line of the text is marked, or it would read as a command.
    fn comment(&self, text: &str) -> String {
        let lines = text.split('\n').map(|line| match self.is_comment {
            true => self.command(line),
            false => format!("{}# {line}", self.blanks),
        });
        lines.collect::<Vec<String>>().join("\n")
    }
}

fn write_items(items: &[PreviewItem], margin: Margin, lines: &mut Vec<String>) {
    let mut rest = items;
    while let Some((first, others)) = rest.split_first() {
        if let Some((line, count)) = write_loop(rest) {
            lines.push(if margin.is_comment {
                margin.comment(&line)
            } else {
                margin.command(&line)
            });
            rest = &rest[count..];
            continue;
        }
        match first {
            PreviewItem::Command { .. } if summary(first).is_some() => {
                let words = summary(first).unwrap_or_default();
                lines.push(margin.comment(&format!("runs a script: {words}")));
            }
            // Only the first line is indented: blanks would change a here-document or a quoted text.
            PreviewItem::Command { command, input, .. } => {
                let command = read_from(command.clone(), input.as_ref());
                match margin.is_comment {
                    true => lines.extend(command.lines().map(|line| margin.command(line))),
                    false => lines.push(margin.command(&command)),
                }
            }
            PreviewItem::Remark { text } => lines.extend(text.lines().map(|line| margin.comment(line))),
            PreviewItem::Heading { text } => {
                lines.extend((!lines.is_empty()).then(String::new));
                lines.push(margin.comment(&format!("== {text}")));
            }
            PreviewItem::Task { text } => lines.extend(task(text).map(|line| margin.comment(&line))),
            PreviewItem::Value { name, is } => lines.push(margin.comment(&format!("${name} is {is}"))),
            PreviewItem::Loop {
                title,
                example,
                turns,
            } => {
                lines.push(margin.comment(&format!("{title}; shown for {example}, the others are alike:")));
                let first = turns.first().map_or(&[][..], Vec::as_slice);
                let mut inner = margin.clone();
                inner.blanks.push_str("  ");
                match first {
                    // Its title would repeat that of the loop.
                    [
                        PreviewItem::Block {
                            items,
                            nodes: Some(_),
                            ..
                        },
                    ] => write_items(items, inner, lines),
                    _ => write_items(first, inner, lines),
                }
            }
            PreviewItem::Block {
                title,
                when,
                items,
                nodes,
                ..
            } => {
                let single = match items.as_slice() {
                    [PreviewItem::Remark { text }] => Some(text.clone()),
                    [PreviewItem::Task { text }] => Some(format!("{BY_HAND}{text}")),
                    _ => None,
                };
                if let (Some(text), None, When::AfterFailure) = (single, nodes, when) {
                    lines.extend(
                        format!("{title}, {text}")
                            .lines()
                            .map(|line| margin.comment(line)),
                    );
                    rest = others;
                    continue;
                }
                if let (true, [PreviewItem::Command { command, .. }], Some(_)) =
                    (margin.is_comment, items.as_slice(), nodes)
                    && summary(&items[0]).is_none()
                {
                    lines.extend(
                        format!("{command}  ({title})")
                            .lines()
                            .map(|line| margin.command(line)),
                    );
                    rest = others;
                    continue;
                }
                lines.push(margin.comment(&format!("{title}:")));
                let mut inner = margin.clone();
                if *when == When::AfterFailure && !margin.is_comment {
                    inner.is_comment = true;
                    inner.outer = std::mem::take(&mut inner.blanks);
                }
                if margin.is_comment || !inner.is_comment {
                    inner.blanks.push_str("  ");
                }
                write_items(items, inner, lines);
            }
        }
        rest = others;
    }
}

/// The words that stand for a command that nobody would type.
fn summary(item: &PreviewItem) -> Option<String> {
    let PreviewItem::Command {
        command, is_complete, ..
    } = item
    else {
        return None;
    };
    let described = command.strip_prefix(": ").filter(|_| !is_complete);
    title_of(command)
        .map(str::to_owned)
        .or_else(|| Some(shlex::split(described?)?.join(" ")))
}

/// What a person does.
fn task(text: &str) -> impl Iterator<Item = String> {
    let first = text.lines().take(1).map(|line| format!("{BY_HAND}{line}"));
    first.chain(text.lines().skip(1).map(|line| format!("  {line}")))
}

fn write_loop(items: &[PreviewItem]) -> Option<(String, usize)> {
    let commands = items.iter().map_while(|item| match item {
        _ if summary(item).is_some() => None,
        PreviewItem::Command {
            command, input: None, ..
        } => Some(command),
        _ => None,
    });
    fold_commands(&Vec::from_iter(commands))
}

/// The first commands as a `for` loop, if they differ in one plain word, and how many they are.
pub fn fold_commands(commands: &[impl AsRef<str>]) -> Option<(String, usize)> {
    let commands: Vec<Vec<&str>> = commands
        .iter()
        .map(|it| it.as_ref().split(' ').collect())
        .collect();
    let (first, second) = (commands.first()?, commands.get(1)?);
    let is_alike = |other: &[&str], at: usize| {
        let same = |(index, (one, two)): (usize, (&&str, &&str))| index == at || one == two;
        other.len() == first.len() && first.iter().zip(other).enumerate().all(same)
    };
    let at = first.iter().zip(second).position(|(one, two)| one != two)?;
    let count = commands.iter().take_while(|other| is_alike(other, at)).count();
    let is_plain = |word: &str| {
        word.chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "-_./".contains(letter))
    };
    let words: Vec<&str> = commands[..count].iter().map(|command| command[at]).collect();
    if count < LOOP_FROM || !words.iter().all(|word| is_plain(word)) {
        return None;
    }
    let mut body = first.clone();
    body[at] = "$it";
    Some((
        format!("for it in {}; do {}; done", words.join(" "), body.join(" ")),
        count,
    ))
}

/// A command that reads a file of this machine, or the archive of a folder.
pub(super) fn read_from(command: String, file: Option<&String>) -> String {
    match file {
        Some(folder) if folder.ends_with('/') => format!("tar -C {folder} -cf - . | {command}"),
        Some(file) => format!("{command} <{file}"),
        None => command,
    }
}

/// How `ssh` reaches the nodes.
#[derive(Clone, Copy)]
pub struct Hosts<'p> {
    pub inventory: &'p Inventory,
    pub ssh_config: Option<&'p str>,
}

impl Hosts<'_> {
    /// The words before a command on a node, as the inventory says.
    pub fn log_in(self, node: &NodeName) -> String {
        let Some(known) = self.inventory.node(node.as_str()) else {
            return format!("ssh {node}");
        };
        if known.login.is_local {
            return "sh -c".to_owned();
        }
        let port = known.login.port.map(|port| port.to_string());
        let mut words = vec!["ssh".to_owned()];
        if let Some(file) = self.ssh_config {
            words.extend(["-F".to_owned(), quote(file).into_owned()]);
        }
        for (option, value) in [
            ("-p", &port),
            ("-l", &known.login.user),
            ("-i", &known.login.identity),
        ] {
            words.extend(
                value
                    .iter()
                    .flat_map(|value| [option.to_owned(), quote(value).into_owned()]),
            );
        }
        words.extend(known.login.arguments.iter().map(|word| quote(word).into_owned()));
        words.push(quote(known.address.as_deref().unwrap_or(node.as_str())).into_owned());
        words.join(" ")
    }
}
