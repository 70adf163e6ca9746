//! The commands that `stands for "…"` means, as a few words that must occur in them.

use crate::inventory::{Wildcard, patterns_overlap, read_glob};
use crate::shell::{is_mark, managed, operands, own_name};
use crate::syntax::{Template, TemplatePart};

/// The longest word that is held against a pattern; Linux has no longer path.
const LONGEST_WORD: usize = 4096;

/// What ends processes by their names.
const KILLERS: [&str; 3] = ["pkill", "killall", "kill"];

/// What takes files away, whichever of them a module names.
const REMOVERS: [&str; 4] = ["rm", "rmdir", "unlink", "shred"];

/// What a service may be told.
const ACTIONS: [&str; 3] = ["stop", "start", "restart"];

/// A command by its name and some of its words, in their order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct CommandShape {
    name: String,
    words: Vec<ShapeWord>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum ShapeWord {
    /// A word, in which `*` is anything.
    Like(String),
    /// `stop`, `start` or `restart`.
    Action,
}

impl CommandShape {
    /// Reads what stands behind `stands for`; says what is wrong with it.
    pub(super) fn read(written: &Template) -> Result<Self, &'static str> {
        let mut text = String::new();
        for part in &written.parts {
            match &part.node {
                TemplatePart::Text(part) => text.push_str(part),
                TemplatePart::Variable(_) => {
                    return Err("contains a variable; use `*` as a wildcard instead");
                }
            }
        }
        if text.contains(|letter: char| "|&;<>()$`\"'\\\n#{}".contains(letter)) {
            return Err("must contain only plain words, without quotes or shell syntax");
        }
        let mut words = text.split_whitespace();
        let Some(name) = words.next() else {
            return Err("is empty");
        };
        if name.chars().all(|letter| "*?/".contains(letter)) {
            return Err("does not begin with the name of a command");
        }
        if name.starts_with('-') || name.contains('=') {
            return Err("does not begin with the name of a command");
        }
        Ok(CommandShape {
            name: own_name(name).to_owned(),
            words: words.map(|word| ShapeWord::Like(word.to_owned())).collect(),
        })
    }

    /// The shape of a service's own command, in which `action` stands for any.
    pub(super) fn of_action(words: &[&str], action: &str) -> Option<Self> {
        let (name, rest) = words.split_first()?;
        if !rest.contains(&action) || name.contains(is_mark) {
            return None;
        }
        let known = operands(rest, "").filter(|word| !word.contains(is_mark));
        let words = known.map(|word| match word == action {
            true => ShapeWord::Action,
            false => ShapeWord::Like(word.to_owned()),
        });
        Some(CommandShape {
            name: own_name(name).to_owned(),
            words: words.collect(),
        })
    }

    /// The names of the processes that it ends; none when it does something else.
    pub(super) fn killed(&self) -> Vec<String> {
        if !KILLERS.contains(&self.name.as_str()) {
            return Vec::new();
        }
        let names = self.words.iter().filter_map(|word| match word {
            ShapeWord::Like(name) if !name.starts_with('-') => Some(own_name(name).to_owned()),
            _ => None,
        });
        names.collect()
    }

    /// Whether it is about files.
    pub(super) fn names_files(&self) -> bool {
        let is_path = |word: &ShapeWord| matches!(word, ShapeWord::Like(word) if word.starts_with('/'));
        self.words.iter().any(is_path)
    }

    /// Whether its name or one of its words calls it a stop or restart.
    pub(super) fn names_a_stop(&self) -> bool {
        let mut words = self.written().into_iter().map(str::to_lowercase);
        words.any(|word| ["stop", "restart", "shutdown"].iter().any(|it| word.contains(it)))
    }

    /// The units that it tells a service manager to stop, start or restart.
    pub(super) fn units(&self) -> Vec<String> {
        let units = managed(&self.written()).into_iter().flat_map(|(_, units)| units);
        units.map(str::to_owned).collect()
    }

    fn written(&self) -> Vec<&str> {
        let words = self.words.iter().filter_map(|word| match word {
            ShapeWord::Like(word) => Some(word.as_str()),
            ShapeWord::Action => None,
        });
        [self.name.as_str()].into_iter().chain(words).collect()
    }

    /// Which action the words of a command are, where the shape has one.
    pub(super) fn action(&self, words: &[&str]) -> Option<&'static str> {
        let has_action = self.words.contains(&ShapeWord::Action);
        let action = ACTIONS.iter().find(|action| words[1..].contains(action));
        action.copied().filter(|_| has_action)
    }

    /// Whether a command has this shape; the shell is in `folder`, where that is known.
    pub(super) fn fits(&self, words: &[&str], folder: Option<&str>) -> bool {
        let Some((name, rest)) = words.split_first() else {
            return false;
        };
        let name = own_name(name);
        let removes = REMOVERS.contains(&self.name.as_str()) && removes(words);
        // The last word of `mv` is where the files go.
        let rest = if removes && name == "mv" {
            &rest[..rest.len().saturating_sub(1)]
        } else {
            rest
        };
        if !removes && !meet(&self.name, name) {
            return false;
        }
        let is_recursive = |word: &&str| {
            *word == "--recursive"
                || (!word.starts_with("--") && word.starts_with('-') && word.contains(['r', 'R']))
        };
        // `find` applies its tests in order, and `-o` or `!` would widen them.
        let tests = &rest[..rest
            .iter()
            .position(|word| ["-delete", "-exec"].contains(word))
            .unwrap_or(0)];
        let is_narrow = !rest
            .iter()
            .any(|word| ["-o", "-or", "!", "-not", ","].contains(word));
        if removes
            && is_narrow
            && tests
                .windows(2)
                .any(|it| ["-name", "-iname"].contains(&it[0]) && is_temporary(it[1]))
        {
            return false;
        }
        let takes_all = matches!(name, "find" | "mv") || rest.iter().any(is_recursive);
        let mut rest = rest.iter();
        self.words.iter().all(|wanted| {
            rest.any(|word| match wanted {
                ShapeWord::Action => ACTIONS.contains(word),
                ShapeWord::Like(path) if path.starts_with('/') => paths_meet(path, word, folder, takes_all),
                // Only systemctl reads a lone `*` as any word; a client takes it for a key or a name.
                ShapeWord::Like(pattern) => {
                    meet(pattern, word) && (*word != "*" || pattern == "*" || name == "systemctl")
                }
            })
        })
    }
}

/// Whether a command takes the files that it names from where they are.
pub(super) fn removes(words: &[&str]) -> bool {
    match own_name(words.first().unwrap_or(&"")) {
        "find" => {
            words.contains(&"-delete")
                || (words.contains(&"-exec") && words.iter().any(|it| REMOVERS.contains(&own_name(it))))
        }
        // Rotating a server's own log is routine.
        "mv" | "truncate" => !words
            .iter()
            .any(|it| it.ends_with(".err") || it.contains(".log") && !it.contains("*.log")),
        name => REMOVERS.contains(&name),
    }
}

/// Whether a word means a path that a pattern means, one below it, or, with `takes_all`, one above it.
fn paths_meet(pattern: &str, word: &str, folder: Option<&str>, takes_all: bool) -> bool {
    let full = match (word.starts_with('/'), folder) {
        // The file system's own, whatever lies beside it.
        _ if word.trim_end_matches('/').ends_with("/lost+found") => return false,
        (false, Some(folder)) if !word.starts_with(['-', '~']) => format!("{folder}/{word}"),
        (true, _) => word.to_owned(),
        _ => return false,
    };
    let steps = |path: &str| -> Vec<String> {
        let mut steps: Vec<String> = Vec::new();
        for step in path.split('/') {
            match step {
                "" | "." => {}
                ".." => {
                    steps.pop();
                }
                step => steps.push(step.to_owned()),
            }
        }
        steps
    };
    let (wanted, given) = (steps(pattern), steps(&full));
    (given.len() >= wanted.len() || takes_all)
        && !given.iter().skip(wanted.len()).any(|step| is_temporary(step))
        && wanted
            .iter()
            .zip(&given)
            .all(|(wanted, given)| meet(wanted, given))
}

/// Whether the name of a file or folder marks it as temporary. Logs are not: Kafka keeps its data in `*.log`.
fn is_temporary(name: &str) -> bool {
    matches!(name.rsplit(['.', '_']).next(), Some("tmp" | "temp" | "hprof"))
}

/// Whether two patterns have a word in common; `*` is anything, `?` a letter. What is not known of a word
/// is met by `*` alone.
pub fn meet(one: &str, other: &str) -> bool {
    if !one.contains(['*', '?', '[']) && !other.contains(['*', '?', '[']) {
        return one == other;
    }
    if one.len().max(other.len()) > LONGEST_WORD {
        return false;
    }
    let read = |pattern: &str| {
        let positions = read_glob(pattern).into_iter().map(|position| match position {
            Wildcard::Literal(letter) if is_mark(letter) => Wildcard::Unknown,
            // Shells differ on classes, and a guard must not miss a match.
            Wildcard::Class { .. } => Wildcard::One,
            other => other,
        });
        positions.collect::<Vec<_>>()
    };
    patterns_overlap(&read(one), &read(other))
}

#[cfg(test)]
mod tests {
    use super::{CommandShape, meet};
    use crate::diagnostic::{Span, Spanned};
    use crate::syntax::{Quoting, Template, TemplatePart};

    fn shape(text: &str) -> Result<CommandShape, &'static str> {
        let part = TemplatePart::Text(text.to_owned());
        CommandShape::read(&Template {
            quoting: Quoting::Double,
            parts: vec![Spanned::new(part, Span::default())],
        })
    }

    #[test]
    fn patterns_meet_where_they_share_a_word() {
        let cases = [
            ("*-mds", "pcs1-mds", true),
            ("*-mds", "pcs1-cs1", false),
            ("*-mds", "*", true),
            ("*-mds", "pcs1-*", true),
            ("*-mds", "pcs1-m?s", true),
            ("*-mds", "pcs1-[a-m]ds", true),
            ("a", "a", true),
            ("a*", "b*", false),
            ("*-mds", "\u{F0000}-mds", true),
            ("*-mds", "\u{F0000}", false),
            ("", "*", true),
        ];
        for (one, other, wanted) in cases {
            assert_eq!(meet(one, other), wanted, "{one} {other}");
            assert_eq!(meet(other, one), wanted, "{other} {one}");
        }
    }

    #[test]
    fn a_shape_is_its_words_in_order() {
        let cases = [
            ("pstorage rm-cs", "pstorage -c pcs1 -f rm-cs 1025", None, true),
            ("pstorage rm-cs", "/usr/bin/pstorage rm-cs", None, true),
            ("pstorage rm-cs", "pstorage stat", None, false),
            ("etcdctl member remove", "etcdctl remove member", None, false),
            ("rm /pstorage/*-mds", "rm -rf /pstorage/pcs1-mds", None, true),
            ("rm /pstorage/*-mds", "rm /pstorage/pcs1-mds/journal", None, true),
            ("rm /pstorage/*-mds", "rm -rf /pstorage", None, true),
            ("rm /pstorage/*-mds", "rm -fr //pstorage/./x/../*", None, true),
            ("rm /pstorage/*-mds", "rm -f /pstorage", None, false),
            ("rm /pstorage/*-mds", "rm -rf /pstorage/pcs1-cs1", None, false),
            ("rm /pstorage/*-mds", "rm -rf pcs1-mds", Some("/pstorage"), true),
            ("rm /pstorage/*-mds", "rm -rf pcs1-mds", None, false),
            (
                "rm /pstorage/*-mds",
                "find /pstorage/pcs1-mds -delete",
                None,
                true,
            ),
            ("rm /pstorage/*-mds", "ls /pstorage/pcs1-mds", None, false),
            (
                "rm /pstorage/*-cs*",
                "rm -rf /pstorage/pcs1-cs1/lost+found",
                None,
                false,
            ),
        ];
        for (written, text, folder, wanted) in cases {
            let words: Vec<&str> = text.split(' ').collect();
            let shape = shape(written).expect("it is a good one");
            assert_eq!(shape.fits(&words, folder), wanted, "{written}: {text}");
        }
    }

    #[test]
    fn what_is_no_command_is_refused() {
        for text in ["", "  ", "*", "-x y", "rm 'a b'", "a | b", "A=1 b"] {
            assert!(shape(text).is_err(), "{text}");
        }
    }
}
