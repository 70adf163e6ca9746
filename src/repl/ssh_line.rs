//! What a pasted `ssh` line would do in a shell, and the statement made of it does not.

use crate::inventory::{Inventory, NodeName};
use crate::lazy_regex::LazyRegex;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Difference {
    /// An option, or a user, that the inventory replaces.
    Login(String),
    /// What a shell would run, open or expand on this machine.
    LocalPart(String),
    /// Quotes or a backslash that are meant for the shell on this machine.
    Quotes(String),
    Order,
}

impl Difference {
    pub fn describe(&self) -> String {
        match self {
            Difference::Login(word) => format!("quorate logs in as the inventory says, and ignores `{word}`"),
            Difference::LocalPart(word) => format!("the whole line runs on the host, also `{word}`"),
            Difference::Quotes(word) => format!(
                "the host gets `{word}` as it is typed; remove the quotes or the backslash that were meant for this machine"
            ),
            Difference::Order => "quorate takes these hosts in the order of their names".to_owned(),
        }
    }
}

pub(super) fn find_differences(text: &str, inventory: &Inventory) -> Vec<Difference> {
    static LINE: LazyRegex = LazyRegex::new(
        r"^(?:for \w+ in ([^;]+); *do +)?ssh((?: +-[Fpilo] *(?:'[^']*'|\S+))*) +(?:(\S+)@)?\S+ +(.+?)(?:; *done)?$",
    );
    let Some(line) = LINE.captures(text.trim()) else {
        return Vec::new();
    };
    let mut found = Vec::new();
    let is_other_user = |user: &str| inventory.nodes().any(|it| it.login.user.as_deref() != Some(user));
    for option in line[2].split(" -").skip(1) {
        let (letter, value) = option.split_at(option.floor_char_boundary(1));
        if letter == "p" || (letter == "l" && is_other_user(value.trim())) {
            found.push(Difference::Login(format!("-{}", option.trim())));
        }
    }
    if let Some(user) = line.get(3).filter(|it| is_other_user(it.as_str())) {
        found.push(Difference::Login(format!("{}@", user.as_str())));
    }
    found.extend(find_local_part(&line[4]).map(Difference::LocalPart));
    let quoted = find_second_quotes(&line[4]).or_else(|| find_quoted_expansion(&line[4]));
    found.extend(quoted.map(Difference::Quotes));
    let hosts = line.get(1).map_or("", |it| it.as_str()).split_whitespace();
    let nodes: Vec<NodeName> = hosts.filter_map(|it| inventory.find(it)).collect();
    if !nodes.is_sorted() {
        found.push(Difference::Order);
    }
    found
}

/// A word that is quoted twice, or a quoted operator. A command in one pair of quotes does lose that pair.
fn find_second_quotes(command: &str) -> Option<String> {
    static QUOTED: LazyRegex = LazyRegex::new(
        r#" ("'[^"]*'"|'"[^']*"'|\\[|<>&;'"]\S*|\\\\\S*|['"][|<>;]+['"]|\S*/\\\*\S*)|'[^']*'|"(?:[^"\\]|\\.)*""#,
    );
    let mut words = QUOTED.captures_iter(command).filter_map(|it| it.get(1));
    let word = words.find(|it| it.as_str() != r"\;" || !command.contains("-exec"))?;
    Some(word.as_str().to_owned())
}

/// A word whose quotes keep a pattern, a `~` or a variable for the host's shell. A program that reads patterns or code of
/// its own needs them.
fn find_quoted_expansion(command: &str) -> Option<String> {
    static WORD: LazyRegex = LazyRegex::new(r#"(?:'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^\s'"\\])+"#);
    static QUOTED: LazyRegex = LazyRegex::new(
        r#"^(['"]~|\\~)|'[^']*([*?$`\[]|\{.*[,.].*\})[^']*'|"[^"]*([*?\[]|\\[$`]|\{.*[,.].*\})[^"]*"|\\[*?$]"#,
    );
    let words = Vec::from_iter(WORD.find_iter(command).map(|it| it.as_str()));
    let mut reads_patterns = false;
    for word in words
        .iter()
        .take_while(|it| **it != "|")
        .filter(|_| words.len() > 1)
    {
        let bare = word.trim_start_matches(['\'', '"', '\\']);
        let is_path = bare.starts_with('~') || (bare.starts_with('/') && !word.contains(char::is_whitespace));
        if QUOTED.is_match(word)
            && (!reads_patterns || (is_path && bare.matches('/').count() > 1 && !words.contains(&"sed")))
        {
            return Some((*word).to_owned());
        }
        reads_patterns |= [
            "grep",
            "awk",
            "sed",
            "jq",
            "find",
            "sh",
            "pkill",
            "systemctl",
            "psql",
            "mysql",
        ]
        .iter()
        .any(|it| word.ends_with(it));
    }
    None
}

/// A filter after a pipe gives the same result on either machine, unless it names a file.
fn find_local_part(command: &str) -> Option<String> {
    static PIECE: LazyRegex =
        LazyRegex::new(r#"'[^']*'|\\.|"(?:[^"\\]|\\.)*"|2>\S+|([;&<>`$].*|\|\|.*)|(\|)"#);
    static EXPANSION: LazyRegex = LazyRegex::new(r#"^"(?:[^\\]|\\.)*?(?:`|\$[\w({])"#);
    for piece in PIECE.captures_iter(command) {
        if piece.get(1).is_some() || EXPANSION.is_match(&piece[0]) {
            return Some(piece[0].to_owned());
        }
        let Some(pipe) = piece.get(2) else { continue };
        let mut later = shlex::split(&command[pipe.end()..])?.into_iter().skip(1);
        if let Some(file) = later.find(|it| std::path::Path::new(it).is_file()) {
            return Some(file);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::Difference::{LocalPart, Login, Order, Quotes};
    use super::*;

    #[test]
    fn what_a_shell_would_do_otherwise_is_found() {
        let nodes = "name = \"c\"\nnodes.w1 = {}\nnodes.w2 = {}\nnodes.w10 = {}\n";
        let inventory = crate::inventory::read_inventory("cluster.toml", nodes).expect("it is an inventory");
        for (line, difference) in [
            (
                r#"ssh w1 find d -name "'*.log'""#,
                Some(Quotes(r#""'*.log'""#.into())),
            ),
            (r"ssh w1 echo hi \| wc -c", Some(Quotes(r"\|".into()))),
            (r"ssh w1 ls /tmp/\*.log", Some(Quotes(r"/tmp/\*.log".into()))),
            (r#"ssh w1 "grep 'a \| b' f""#, None),
            (r"ssh w1 find d -name \*.log", None),
            (r"ssh w1 touch a \; touch b", Some(Quotes(r"\;".into()))),
            ("ssh w1 rm -f '/d/*.log'", Some(Quotes("'/d/*.log'".into()))),
            (r#"ssh w1 rm -f "*.log""#, Some(Quotes(r#""*.log""#.into()))),
            ("ssh w1 ls '~/x'", Some(Quotes("'~/x'".into()))),
            ("ssh w1 rm '{a,b}.log'", Some(Quotes("'{a,b}.log'".into()))),
            (r#"ssh w1 echo "\$HOME""#, Some(Quotes(r#""\$HOME""#.into()))),
            ("ssh w1 grep 'a.*b' '/d/*.log'", Some(Quotes("'/d/*.log'".into()))),
            ("ssh w1 'rm -f /d/*.log'", None),
            ("ssh w1 awk '{print $1}' f", None),
            ("ssh w1 rm 'a b'", None),
            ("ssh app@w1 id", Some(Login("app@".into()))),
            ("ssh -l app w1 id", Some(Login("-l app".into()))),
            ("ssh -p 2222 w1 id", Some(Login("-p 2222".into()))),
            (
                "for h in w1 w2; do ssh app@$h id; done",
                Some(Login("app@".into())),
            ),
            ("for h in w2 w1; do ssh $h id; done", Some(Order)),
            ("for h in w2 w10; do ssh $h id; done", None),
            ("ssh w1 grep a@b file 2>&1", None),
            (
                "ssh w1 cat f | diff - Cargo.toml",
                Some(LocalPart("Cargo.toml".into())),
            ),
            ("ssh w1 cat Cargo.toml | wc -l", None),
            ("ssh w1 'cat f | diff - Cargo.toml; echo $HOME'", None),
            ("ssh w1 id; id", Some(LocalPart("; id".into()))),
            ("ssh w1 id | sort > ids", Some(LocalPart("> ids".into()))),
            ("ssh w1 \"echo $SITE\"", Some(LocalPart("\"echo $SITE\"".into()))),
            ("ssh w1 \"echo \\$SITE; id\"", None),
        ] {
            assert_eq!(
                find_differences(line, &inventory),
                Vec::from_iter(difference),
                "{line}"
            );
        }
    }
}
