/// Something of another shell, and what to write instead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Foreign {
    /// What is not so in this language.
    pub says: String,
    /// What to write.
    pub instead: String,
}

impl Foreign {
    fn new(says: impl Into<String>, instead: impl Into<String>) -> Self {
        Foreign {
            says: says.into(),
            instead: instead.into(),
        }
    }
}

const REDIRECTION: (&str, &str) = (
    "redirection is not supported outside a command",
    "move the redirection into the quoted command (`run \"... 2>/dev/null\"`), or store the output in a variable: `let x = probe \"...\"`",
);
const SUBSTITUTION: (&str, &str) = (
    "command substitution is not supported",
    "write `let x = probe \"...\"` inside the `on` block, then refer to the output as `$x`; for your own machine, put `locally < ... >` around the probe",
);

/// The token of another shell that begins at `at`, outside quotes and comments, and its length.
pub(super) fn foreign_token(bytes: &[u8], at: usize, depth: usize) -> Option<(usize, Foreign)> {
    let rest = &bytes[at..];
    let next = rest.get(1).copied();
    let pair = |text: (&str, &str)| Foreign::new(text.0, text.1);
    let found = match rest[0] {
        b'&' if next == Some(b'&') => (
            2,
            Foreign::new(
                "`&&` does not join statements",
                "write two separate statements (the second runs only if the first succeeds); in a condition, use `and`",
            ),
        ),
        b'|' if next == Some(b'|') => (
            2,
            Foreign::new(
                "`||` does not join statements",
                "write `try < ... > else < ... >`; in a condition, use `or`",
            ),
        ),
        b'&' if next == Some(b'>') => (2, pair(REDIRECTION)),
        b'&' if rest[1..]
            .iter()
            .find(|byte| !b" \t\r".contains(byte))
            .is_none_or(|byte| b"\n;>".contains(byte)) =>
        {
            (
                1,
                Foreign::new(
                    "background jobs are not supported",
                    "to work on nodes at the same time, write `on NODES in parallel < ... >`",
                ),
            )
        }
        b'>' if next == Some(b'=') => (2, comparison(">=", "at least")),
        b'<' if next == Some(b'=') => (2, comparison("<=", "at most")),
        b'=' if next == Some(b'=') => (2, comparison("==", "is")),
        b'!' if next == Some(b'=') => (2, comparison("!=", "is not")),
        b'=' if next == Some(b'~') => (2, comparison("=~", "matches /.../")),
        b'<' if next == Some(b'<') => (
            2,
            Foreign::new(
                "here-documents are not supported",
                "pass the text as `input=\"...\"`; text in quotes may span lines",
            ),
        ),
        b'<' if next == Some(b'(')
            && bytes
                .get(at.wrapping_sub(1))
                .is_some_and(|byte| b" \t".contains(byte))
            && depth == 0
            && is_process(rest) =>
        {
            (1, pair(SUBSTITUTION))
        }
        b'>' if next != Some(b'>')
            && is_comparing(bytes, at)
            && (is_redirection(rest) || has_target(rest))
            && !begins_with_else(rest[1..].trim_ascii_start()) =>
        {
            (1, comparison(">", "more than"))
        }
        b'>' if is_redirection(rest) || depth == 0 && has_target(rest) => {
            (if next == Some(b'>') { 2 } else { 1 }, pair(REDIRECTION))
        }
        b'0'..=b'9' if next == Some(b'>') && begins_word(bytes, at) && is_redirection(&rest[1..]) => {
            (2, pair(REDIRECTION))
        }
        // A block can be written so, too.
        b'{' if next.is_none_or(|byte| b" \t\r\n}".contains(&byte)) => return None,
        b'{' => (
            length_until(rest, b'}'),
            Foreign::new(
                "brace expansion is not supported",
                "write a list, `[a b c]`, or quote the text",
            ),
        ),
        b'`' => (length_until(rest, b'`'), pair(SUBSTITUTION)),
        b'$' if next == Some(b'(') => (1, pair(SUBSTITUTION)),
        b'\\' => (
            1,
            match next {
                None | Some(b'\n' | b'\r') => Foreign::new(
                    "a backslash does not join lines",
                    "remove the backslash; a statement can span lines inside `( )`, `[ ]` or quotes, and a line that begins with `|` or `else` continues the previous one",
                ),
                _ => Foreign::new(
                    "a backslash is not allowed outside quotes",
                    "put the text in quotes",
                ),
            },
        ),
        0xe2 if rest.starts_with("“".as_bytes()) || rest.starts_with("”".as_bytes()) => (
            3,
            Foreign::new(
                "curly quotes cannot be used to start or end a string",
                "use a straight quote, `\"`",
            ),
        ),
        0xe2 if rest.starts_with("‘".as_bytes()) || rest.starts_with("’".as_bytes()) => (
            3,
            Foreign::new(
                "curly quotes cannot be used to start or end a string",
                "use straight quotes: `'...'` for literal text, `\"...\"` for text with variables",
            ),
        ),
        _ => return None,
    };
    Some(found)
}

fn comparison(written: &str, instead: &str) -> Foreign {
    Foreign::new(
        format!("comparisons are written in words, not as `{written}`"),
        format!("write `{instead}`"),
    )
}

/// Whether `<(` looks like `<(sort a)`: closed by `)` and nothing like a block.
fn is_process(rest: &[u8]) -> bool {
    let line = rest.split(|byte| *byte == b'\n').next().unwrap_or(rest);
    !line.contains(&b'>')
}

/// Whether a word follows the `>` that `rest` begins with on its line.
fn has_target(rest: &[u8]) -> bool {
    let after = rest[1..].iter().find(|byte| !b" \t".contains(byte));
    after.is_some_and(|byte| byte.is_ascii_alphanumeric() || b"/&.~$_\"".contains(byte))
}

/// How many bytes up to and with `close`, if it stands on the same line.
fn length_until(rest: &[u8], close: u8) -> usize {
    let line = rest.split(|byte| *byte == b'\n').next().unwrap_or(rest);
    line.iter()
        .skip(1)
        .position(|byte| *byte == close)
        .map_or(1, |at| at + 2)
}

/// Whether the `>` that `rest` begins with sends output somewhere.
fn is_redirection(rest: &[u8]) -> bool {
    let is_target = |byte: u8| byte.is_ascii_alphanumeric() || b"/&.~$_".contains(&byte);
    match rest.get(1) {
        Some(b'>') => match rest[2..].iter().find(|byte| !b" \t".contains(byte)) {
            Some(byte) => is_target(*byte) && !rest[2..].trim_ascii_start().starts_with(b"else"),
            None => false,
        },
        Some(byte) => is_target(*byte) && !begins_with_else(&rest[1..]),
        None => false,
    }
}

/// Whether the word `else` stands first: what stands before it closes a block.
fn begins_with_else(rest: &[u8]) -> bool {
    rest.strip_prefix(b"else")
        .is_some_and(|behind| behind.first().is_none_or(|byte| b" \t\r\n<\"$(".contains(byte)))
}

/// Whether the statement that goes on at `at` compares: a `>` in it is meant so.
fn is_comparing(bytes: &[u8], at: usize) -> bool {
    let line = bytes[..at]
        .rsplit(|byte| b"\n;<".contains(byte))
        .next()
        .unwrap_or_default();
    let line = String::from_utf8_lossy(line);
    let mut words = line.split_whitespace();
    matches!(
        words.next(),
        Some("if" | "check" | "require" | "promise" | "wait")
    ) || words.any(|word| word == "where")
}

fn begins_word(bytes: &[u8], at: usize) -> bool {
    at.checked_sub(1)
        .is_none_or(|before| b" \t".contains(&bytes[before]))
}

/// The statement of another shell that `text` is, if it is one.
pub(super) fn foreign_statement(text: &str) -> Option<Foreign> {
    let text = text.trim();
    let first = text.split_whitespace().next()?;
    let rest = text[first.len()..].trim();
    if let Some((name, value)) = first.split_once('=')
        && is_name(name)
    {
        let value = if value.is_empty() {
            "..."
        } else {
            value.trim_matches(['_', '"', '\''])
        };
        let value = if value.is_empty() { "..." } else { value };
        return Some(Foreign::new(
            "variables are declared with `let`",
            format!(
                "write `let {} = \"{value}\"`; the value is computed once, and you refer to it as `${0}`",
                name.to_lowercase().replace('_', "-")
            ),
        ));
    }
    if first.ends_with("()")
        || (is_name(first.trim_end_matches(['(', ')'])) && rest.starts_with("()") && rest.contains('<'))
    {
        return Some(Foreign::new(
            "procedures are declared with `verb`",
            "write `verb NAME(param: type) < ... >`",
        ));
    }
    let (says, instead) = match first {
        "function" | "def" => (
            "procedures are declared with `verb`",
            "write `verb NAME(param: type) < ... >`",
        ),
        "echo" | "printf" => (
            "`echo` is not a runbook statement",
            "write `note \"text\"` to print a message, `show VALUE` to show a value, or `run \"echo ...\"` to run `echo` on a node",
        ),
        "export" | "local" | "declare" | "readonly" => (
            "variables are declared with `let`",
            "write `let name = \"value\"`, then refer to it as `$name`",
        ),
        "fi" | "done" | "esac" => (
            "blocks end with `>`, not with a keyword",
            "write `if ... < ... >` or `for x in LIST < ... >`",
        ),
        "then" | "do" => (
            "blocks start with `<`, not with a keyword",
            "write `if ... < ... >` or `for x in LIST < ... >`",
        ),
        "elif" => (
            "`elif` is not a runbook keyword",
            "write `else if CONDITION < ... >` after the block",
        ),
        "case" => (
            "`case` is not a runbook statement",
            "write `if $x is \"a\" < ... > else if $x is \"b\" < ... >`",
        ),
        "while" => (
            "unbounded loops are not supported",
            "write `wait up to 10m until GUARD`, `retry 3 times every 10s < ... >` or `for x in LIST < ... >`",
        ),
        "exit" | "return" => (
            "`exit` is not a runbook statement",
            "write `fail \"why\"`, or `skip \"why\"` to skip the remaining steps for this node",
        ),
        "sleep" => (
            "`sleep` is not a runbook statement",
            "write `pause 30s`, or wait for a condition: `wait up to 5m until GUARD`",
        ),
        "source" | "import" | "include" => (
            "modules are loaded with `use`",
            "write `use NAME`, or `use \"other.runbook\"`",
        ),
        "ssh" => (
            "nodes are chosen with `on`",
            "write `on NODE < run \"command\" >`",
        ),
        "sudo" => (
            "`sudo` is not a statement; the user is set on the `on` line",
            "write `on NODES serially, as root < run \"command\" >`",
        ),
        "if" if rest.starts_with('[') || ends_like(rest, "then") => (
            "a shell-style `if` is not supported; `if` takes a condition, then a block",
            "write `if $x is \"a\" < ... > else < ... >`",
        ),
        "if" if rest.starts_with('!') => ("`!` is not an operator", "write `if not CONDITION < ... >`"),
        "for" if ends_like(rest, "do") || !rest.contains('<') && rest.contains(" in ") => (
            "`for` takes a list, then a block",
            "write `for x in [a b c] < ... >`, and use `$x` inside the block",
        ),
        "for" if rest.starts_with("((") => (
            "`for` takes a list, then a block",
            "write `for x in [a b c] < ... >`",
        ),
        _ => return None,
    };
    Some(Foreign::new(says, instead))
}

fn ends_like(text: &str, word: &str) -> bool {
    text.split_whitespace().last() == Some(word)
}

fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        && text
            .chars()
            .all(|letter| letter.is_ascii_alphanumeric() || letter == '_' || letter == '-')
}

#[cfg(test)]
mod tests {
    use super::foreign_token;

    #[test]
    fn brackets_of_blocks_are_told_from_redirections() {
        let cases = [
            // a text, where its bracket stands, how deep, whether another shell is meant
            ("on a < stop b >", 5, 0, false),
            ("on a < stop b >", 14, 1, false),
            ("on a<stop b>", 11, 1, false),
            ("a < b < c >>", 10, 2, false),
            ("a < b < c >> # done", 10, 2, false),
            ("run x >> file", 6, 0, true),
            ("run x >file", 6, 1, true),
            ("run x > file", 6, 0, true),
            ("run x 2>&1", 6, 1, true),
            ("if a > 5 < b >", 5, 0, true),
            ("if a < b >else < c >", 9, 1, false),
            ("if a < b > else < c >", 9, 1, false),
            ("if a <= 3", 5, 0, true),
            ("if a >= 3", 5, 1, true),
            ("try < a > else < b >", 8, 1, false),
        ];
        for (text, at, depth, is_foreign) in cases {
            assert_eq!(
                foreign_token(text.as_bytes(), at, depth).is_some(),
                is_foreign,
                "{text}"
            );
        }
    }
}
