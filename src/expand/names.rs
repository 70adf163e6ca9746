use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap};
use std::sync::OnceLock;

use foldhash::quality::FixedState;

/// Names that are taken, so that each new thing gets one of its own.
#[derive(Debug, Default)]
pub(crate) struct Names {
    taken: BTreeSet<String>,
    /// Those that were given out.
    given: Vec<String>,
    /// Whether they are names of a shell script.
    is_shell: bool,
}

/// What an awk program may not call its variables and functions.
const AWK_WORDS: &str = "BEGIN END function func getline print printf if else while for do break continue next \
    nextfile exit return delete in length substr index split sub gsub match sprintf sin cos atan2 exp log sqrt int \
    rand srand tolower toupper system close fflush and or xor compl lshift rshift strftime systime gensub asort \
    asorti mktime switch case default include load namespace RS FS NR NF FNR FILENAME OFS ORS RSTART RLENGTH SUBSEP \
    ARGC ARGV ENVIRON CONVFMT OFMT RT IGNORECASE BINMODE FPAT PROCINFO place row it table key value verdict found steady list turn last nodes names node made";

/// What a script may not call its variables: they are the shell's or the system's own.
const SHELL_WORDS: &str = "if then else elif fi do done case esac while until for in PATH HOME IFS ENV PS1 PS2 PS4 \
    LC_ALL LANG PWD OLDPWD SHELL USER TERM TMPDIR PPID LINENO OPTARG OPTIND MAIL MAILPATH RANDOM SECONDS UID EUID \
    HOSTNAME HOSTTYPE BASH GROUPS DIRSTACK FUNCNAME REPLY PATTERN _ program argument script_folder fan_out";

impl Names {
    /// The names of an awk program, with the functions of the library taken.
    pub fn of_awk(library: &Library) -> Names {
        let functions = library.functions.iter().map(|function| &*function.name);
        let words = AWK_WORDS.split_whitespace();
        Names {
            taken: words.chain(functions).map(str::to_owned).collect(),
            given: Vec::new(),
            is_shell: false,
        }
    }

    /// The names of a shell script, with the variables and functions of the library taken.
    pub fn of_shell(library: &str) -> Names {
        let is_name = |letter: char| letter.is_ascii_alphanumeric() || letter == '_';
        let mut taken: BTreeSet<String> = SHELL_WORDS.split_whitespace().map(str::to_owned).collect();
        for (at, _) in library.match_indices(['=', '(']) {
            let before = &library[..at];
            let start = before.rfind(|letter| !is_name(letter)).map_or(0, |last| last + 1);
            taken.insert(before[start..].to_owned());
        }
        // Those that are read, looped over, or read from a line.
        for mark in ["$", "${", "for ", "read -r "] {
            for (at, _) in library.match_indices(mark) {
                let rest = &library[at + mark.len()..];
                let end = rest.find(|letter| !is_name(letter)).unwrap_or(rest.len());
                taken.insert(rest[..end].to_owned());
            }
        }
        Names {
            taken,
            given: Vec::new(),
            is_shell: true,
        }
    }

    /// A name of its own for what a script calls `wanted`.
    pub fn take(&mut self, wanted: &str) -> String {
        let mut plain = plain_name(wanted);
        // `x_1` is where an outer `on` keeps its `x`, and `value_x` the value behind the words of `x`.
        // `of_x` has the instances of the service `x`.
        // Loops and handlers keep their state under the other prefixes.
        let prefixes = [
            "value_",
            "of_",
            "items_of_",
            "outage_of_",
            "local_of_",
            "saved_of_",
        ];
        // An assignment would change a variable of the environment, and with it `ssh` and local commands.
        let may_be_exported = plain.contains(char::is_uppercase) || plain.ends_with("_proxy");
        let has_reserved_prefix = may_be_exported || prefixes.iter().any(|prefix| plain.starts_with(prefix));
        let (_, last) = plain.rsplit_once('_').unwrap_or(("", "x"));
        if self.is_shell && (has_reserved_prefix || last.chars().all(|letter| letter.is_ascii_digit())) {
            plain = if has_reserved_prefix {
                format!("own_{plain}")
            } else {
                format!("{plain}_own")
            };
        }
        let mut name = plain.clone();
        let mut number = 2;
        while !self.taken.insert(name.clone()) {
            name = match self.is_shell {
                true => format!("{plain}_n{number}"),
                false => format!("{plain}_{number}"),
            };
            number += 1;
        }
        self.given.push(name.clone());
        name
    }

    /// The names that were given out.
    pub fn given(&self) -> impl Iterator<Item = &str> {
        self.given.iter().map(String::as_str)
    }

    /// Whether a name is taken.
    pub fn has(&self, name: &str) -> bool {
        self.taken.contains(name)
    }
}

/// A name of the language as shells and awk take it.
pub(super) fn plain_name(wanted: &str) -> String {
    let plain: String = wanted
        .chars()
        .map(|letter| {
            if letter.is_ascii_alphanumeric() {
                letter
            } else {
                '_'
            }
        })
        .collect();
    match plain.starts_with(|letter: char| letter.is_ascii_digit()) {
        true => format!("_{plain}"),
        false => plain,
    }
}

/// The first words of a text, joined by hyphens, as the name of what the text describes.
pub(super) fn slug(text: &str) -> String {
    const MOST_WORDS: usize = 7;
    const LONGEST_WORD: usize = 24;
    let words = text.split(|letter: char| !letter.is_ascii_alphanumeric());
    let words = words.filter(|word| !word.is_empty()).take(MOST_WORDS);
    let words: Vec<&str> = words.map(|word| &word[..word.len().min(LONGEST_WORD)]).collect();
    let name = words.join("-").to_ascii_lowercase();
    match name.chars().next() {
        None => "value".to_owned(),
        Some(first) if first.is_ascii_digit() => format!("value-{name}"),
        Some(_) => name,
    }
}

/// Whether a shell, or somebody who reads it, would take a word for a keyword.
pub(super) fn is_shell_word(word: &str) -> bool {
    SHELL_WORDS.split_whitespace().any(|known| known == word)
}

/// One function, with the comment before it.
#[derive(Clone)]
pub(crate) struct Function {
    pub name: String,
    pub text: String,
    /// Whether its lines may end in a condition. Those of a runbook never do: there it is text of the user.
    has_conditions: bool,
}

impl Function {
    /// Its text in a script that has the functions of these names.
    fn text_beside(&self, names: &BTreeSet<String>) -> Cow<'_, str> {
        if !self.has_conditions {
            return Cow::Borrowed(&self.text);
        }
        let lines = self.text.lines().filter_map(|line| choose_line(line, names));
        Cow::Owned(lines.map(|line| format!("{line}\n")).collect())
    }
}

/// Functions of a library, each by its name, in the order of the text.
pub(crate) struct Library {
    functions: Vec<Function>,
    /// Whether a bracket follows a name that is called, as in awk.
    has_brackets: bool,
    places: HashMap<String, usize, FixedState>,
    /// What each function calls, once that was asked for.
    calls: Vec<OnceLock<Vec<Call>>>,
}

/// A call of a function, by its place in the library.
struct Call {
    function: usize,
    /// The line with the call is only there if the script has this function.
    condition: Option<usize>,
}

impl Library {
    /// Cuts a library's text at its functions: `function name(` or `name() {`, with the comment before each.
    pub fn read(texts: &[&str]) -> Library {
        let parts: Vec<Vec<&str>> = texts.iter().map(|text| text.lines().collect()).collect();
        let mut library = Library::of(&parts);
        for function in &mut library.functions {
            function.has_conditions = true;
        }
        library
    }

    /// The same of lines that were put together; what a text of the runbook has in it is one of them, however
    /// many lines it has itself.
    pub fn of<Line: AsRef<str>>(parts: &[Vec<Line>]) -> Library {
        let mut functions: Vec<Function> = Vec::new();
        let function = |(name, text)| Function {
            name,
            text,
            has_conditions: false,
        };
        for lines in parts {
            let mut comment = String::new();
            let mut open: Option<(String, String)> = None;
            for line in lines.iter().map(AsRef::as_ref) {
                if let Some((_, body)) = &mut open {
                    body.push_str(line);
                    body.push('\n');
                    if line == "}" {
                        functions.extend(open.take().map(function));
                    }
                    continue;
                }
                match name_of(line) {
                    Some(name) => {
                        let body = format!("{}{line}\n", std::mem::take(&mut comment));
                        // A function of one line has its end in it.
                        match line.ends_with('}') {
                            true => functions.push(function((name, body))),
                            false => open = Some((name, body)),
                        }
                    }
                    None if line.starts_with('#') => {
                        comment.push_str(line);
                        comment.push('\n');
                    }
                    None => comment.clear(),
                }
            }
        }
        let has_brackets = parts
            .iter()
            .flatten()
            .any(|line| line.as_ref().starts_with("function "));
        Library::with(functions, has_brackets)
    }

    /// Its functions: the name and the text of each.
    #[cfg(test)]
    pub fn functions(&self) -> &[Function] {
        &self.functions
    }

    /// The names of all functions.
    pub fn names(&self) -> BTreeSet<String> {
        self.places.keys().cloned().collect()
    }

    /// Libraries of one kind, one behind the other.
    pub fn joined(parts: &[Library]) -> Library {
        let functions = parts
            .iter()
            .flat_map(|part| part.functions.iter().cloned())
            .collect();
        Library::with(functions, parts.iter().any(|part| part.has_brackets))
    }

    fn with(functions: Vec<Function>, has_brackets: bool) -> Library {
        let named = functions.iter().enumerate();
        let places = named
            .map(|(place, function)| (function.name.clone(), place))
            .collect();
        Library {
            calls: functions.iter().map(|_| OnceLock::new()).collect(),
            functions,
            has_brackets,
            places,
        }
    }

    /// All functions.
    pub fn whole(&self) -> String {
        let bodies: Vec<&str> = self
            .functions
            .iter()
            .map(|function| function.text.as_str())
            .collect();
        bodies.join("\n")
    }

    /// The functions that `text` uses, and those that these use, in the order of the library.
    pub fn used_by(&self, text: &str) -> String {
        self.only(&self.names_used_by(text))
    }

    /// The functions of these names, in the order of the library.
    pub fn only(&self, names: &BTreeSet<String>) -> String {
        let kept = self
            .functions
            .iter()
            .filter(|function| names.contains(&function.name));
        let texts: Vec<Cow<'_, str>> = kept.map(|function| function.text_beside(names)).collect();
        texts.join("\n")
    }

    /// The names of the functions that `text` uses, and of those that these use.
    pub fn names_used_by(&self, text: &str) -> BTreeSet<String> {
        let mut used = vec![false; self.functions.len()];
        let mut left = Vec::new();
        self.find_calls(text, |function| left.push(function));
        // What is called where a function is there that nobody has called yet.
        let mut waiting: Vec<&Call> = Vec::new();
        loop {
            while let Some(function) = left.pop() {
                if std::mem::replace(&mut used[function], true) {
                    continue;
                }
                for call in self.calls_of(function) {
                    match call.condition {
                        Some(condition) if !used[condition] => waiting.push(call),
                        _ => left.push(call.function),
                    }
                }
            }
            let is_due = |call: &&Call| call.condition.is_some_and(|condition| used[condition]);
            left.extend(
                waiting
                    .iter()
                    .filter(|call| is_due(call))
                    .map(|call| call.function),
            );
            waiting.retain(|call| !is_due(call));
            if left.is_empty() {
                break;
            }
        }
        let used = self.functions.iter().zip(used).filter(|(_, used)| *used);
        used.map(|(function, _)| function.name.clone()).collect()
    }

    /// What a function calls; the line that names it is no call.
    fn calls_of(&self, function: usize) -> &[Call] {
        self.calls[function].get_or_init(|| {
            let Function {
                text, has_conditions, ..
            } = &self.functions[function];
            let body = match self.has_brackets {
                true => text,
                false => text.split_once("() {").map_or(&**text, |(_, body)| body),
            };
            let mut calls = Vec::new();
            for line in body.lines() {
                let (line, condition) = match line.rsplit_once(" # if ").filter(|_| *has_conditions) {
                    // A function that is nowhere is never there.
                    Some((line, name)) => match self.places.get(name) {
                        Some(place) => (line, Some(*place)),
                        None => continue,
                    },
                    None => (line, None),
                };
                self.find_calls(line, |function| calls.push(Call { function, condition }));
            }
            calls
        })
    }

    /// The functions that a text calls: in awk a bracket follows the name, in a shell none does.
    fn find_calls(&self, text: &str, mut found: impl FnMut(usize)) {
        let is_name = |letter: &u8| letter.is_ascii_alphanumeric() || *letter == b'_';
        for line in text.lines().filter(|line| !line.trim_start().starts_with('#')) {
            let letters = line.as_bytes();
            let mut end = 0;
            while let Some(skipped) = letters[end..].iter().position(is_name) {
                let start = end + skipped;
                let length = letters[start..].iter().position(|letter| !is_name(letter));
                end = length.map_or(letters.len(), |length| start + length);
                let (before, after) = (letters[..start].last(), letters.get(end));
                let is_called = match self.has_brackets {
                    true => after == Some(&b'('),
                    // A variable is no call.
                    false => {
                        !before.is_some_and(|letter| b"${-./".contains(letter))
                            && !after.is_some_and(|letter| b"=-/".contains(letter))
                    }
                };
                if is_called && let Some(place) = self.places.get(&line[start..end]) {
                    found(*place);
                }
            }
        }
    }
}

/// A line without its condition, `# if FUNCTION`, where a script has that function; it is only then of use.
fn choose_line<'l>(line: &'l str, names: &BTreeSet<String>) -> Option<&'l str> {
    match line.rsplit_once(" # if ") {
        Some((line, name)) => names.contains(name).then_some(line),
        None => Some(line),
    }
}

fn name_of(line: &str) -> Option<String> {
    let name = match line.strip_prefix("function ") {
        Some(rest) => rest.split('(').next()?,
        None => line.split_once("() {")?.0,
    };
    let is_name = !name.is_empty()
        && name
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '_');
    is_name.then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_is_used_is_taken_along() {
        let text = "# one\na() {\n    b\n}\n\n# two\nb() {\n    :\n}\n\n# three\nc() { a; }\n";
        let library = Library::read(&[text]);
        assert_eq!(library.used_by("b"), "# two\nb() {\n    :\n}\n");
        assert_eq!(
            library.used_by("a 1"),
            "# one\na() {\n    b\n}\n\n# two\nb() {\n    :\n}\n"
        );
        assert!(library.used_by("x").is_empty());
    }

    #[test]
    fn lines_come_with_what_they_serve() {
        let text = "a() {\n    b # if c\n    d\n}\nb() {\n    :\n}\nc() {\n    :\n}\nd() {\n    :\n}\n";
        let library = Library::read(&[text]);
        assert_eq!(library.used_by("a"), "a() {\n    d\n}\n\nd() {\n    :\n}\n");
        assert_eq!(library.names_used_by("a; c").len(), 4);
        assert!(library.used_by("a; c").starts_with("a() {\n    b\n    d\n}\n"));
    }

    #[test]
    fn a_text_of_the_runbook_is_no_condition() {
        let lines = [
            "a() {",
            "    ssh n1 'echo x # if b'",
            "    ssh n1 'echo 1\r\n2'",
            "}",
        ];
        let library = Library::of(&[lines.to_vec()]);
        assert_eq!(
            library.used_by("a"),
            lines.map(|line| format!("{line}\n")).concat()
        );
    }

    #[test]
    fn any_text_gives_a_short_plain_name() {
        assert_eq!(slug("($mount | count) is 0"), "mount-count-is-0");
        assert_eq!(
            slug("One two, three; four $(five) six 7 8"),
            "one-two-three-four-five-six-7"
        );
        assert_eq!(slug("5m"), "value-5m");
        assert_eq!(slug("日本 ../*"), "value");
    }

    #[test]
    fn names_do_not_meet() {
        let mut names = Names::of_shell("limit=3\nssh() {\n    node=$1\n}\n");
        assert_eq!(names.take("cs"), "cs");
        assert_eq!(names.take("limit"), "limit_n2");
        assert_eq!(names.take("mounts-of-cs"), "mounts_of_cs");
        assert_eq!(names.take("mounts_of-cs"), "mounts_of_cs_n2");
        assert_eq!(names.take("value-1"), "own_value_1");
        assert_eq!(names.take("of-web"), "own_of_web");
        assert_eq!(names.take("node-1"), "node_1_own");
        assert!(names.has("node") && names.has("ssh"));
    }
}
