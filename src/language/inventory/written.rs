//! How sets of nodes are written: in ClusterShell's way, and in Ansible's.

use super::range::{DIGITS, RangeError, Stretch, read_stretches};
use super::wildcard::matches_pattern;
use super::{Inventory, InventoryError, NodeName, NodeSet};
use crate::messages;

const UNOPENED_BRACKET: &str = "`]` has no matching `[`";

/// Most names that one written set may stand for.
const MOST_NODES: u64 = 1_000_000;

/// Most letters of one name: those of a full host name, RFC 1035.
const MOST_LETTERS: usize = 255;

/// What the names in a written set stand for.
pub struct Names<'a> {
    /// The nodes of a group, `@name`; those of `*` are all nodes.
    pub groups: &'a dyn Fn(&str) -> Option<NodeSet>,
    /// Adds the nodes that a name without `@` stands for; whether there are any.
    pub nodes: &'a dyn Fn(&str, &mut Vec<NodeName>) -> bool,
}

/// A set as it was read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReadSet {
    /// Its nodes, a name that is not known as it was written.
    pub nodes: NodeSet,
    /// The names that are not known, also where they were to be taken away.
    pub strangers: NodeSet,
}

impl ReadSet {
    /// Reads a written set.
    ///
    /// Operators are taken from left to right: `,` (or a blank) adds, `!` takes away, `&` keeps what is in both, `^`
    /// keeps what is in one of the two. A `!` or `&` that stands first, or behind `,` or `:`, is Ansible's: then all that
    /// is added is taken first, what is kept next, and what is taken away last, in whatever order they are written.
    ///
    /// # Errors
    ///
    /// [`InventoryError::NodeSet`] when it is not well formed, names an unknown group, has a wildcard that no node
    /// fits, or stands for more than a million nodes.
    ///
    /// # Source
    ///
    /// ClusterShell, nodeset(1), "EXTENDED PATTERNS" and "GROUP SYNTAX"; for wildcards its user guide, "Node wildcards".
    /// Ansible, "Patterns: targeting hosts and groups", "Pattern processing order".
    pub fn read(text: &str, names: &Names<'_>) -> Result<ReadSet, InventoryError> {
        ReadSet::read_with_excluded(text, names).map(|(set, _)| set)
    }

    fn read_with_excluded(text: &str, names: &Names<'_>) -> Result<(ReadSet, NodeSet), InventoryError> {
        let mut reader = Reader {
            text,
            at: 0,
            left: MOST_NODES,
            names,
            has_apart: has_apart(text),
            parts_names: false,
            is_group: false,
            strangers: Vec::new(),
            excluded: NodeSet::default(),
        };
        let nodes = reader.read_set().map_err(|error| InventoryError::NodeSet {
            text: text.to_owned(),
            why: error.why,
            at: (error.at.start, error.at.len()).into(),
        })?;
        let strangers = reader.strangers.into_iter().collect();
        Ok((ReadSet { nodes, strangers }, reader.excluded))
    }
}

impl Inventory {
    /// Reads a written set of these nodes, in which `groups` gives the groups.
    ///
    /// A name is that of a node, whatever the node is called by, and else that of a group; `one:other` is both of them,
    /// where nothing is called so. So a name means the same on either side of an operator, with and without `@`.
    ///
    /// # Errors
    ///
    /// As [`ReadSet::read`].
    pub fn read_set(
        &self,
        text: &str,
        groups: &dyn Fn(&str) -> Option<NodeSet>,
    ) -> Result<ReadSet, InventoryError> {
        self.read_set_with_excluded(text, groups).map(|(set, _)| set)
    }

    /// The nodes that a written set names behind a `!`.
    pub fn excluded_by(&self, text: &str) -> NodeSet {
        let read = self.read_set_with_excluded(text, &|group| self.named_set(group));
        read.map(|(_, excluded)| excluded).unwrap_or_default()
    }

    fn read_set_with_excluded(
        &self,
        text: &str,
        groups: &dyn Fn(&str) -> Option<NodeSet>,
    ) -> Result<(ReadSet, NodeSet), InventoryError> {
        let add = |name: &str, found: &mut Vec<NodeName>| {
            if let Some(node) = self.find(name) {
                found.push(node);
                return true;
            }
            let group = groups(name);
            found.extend(group.iter().flatten().cloned());
            group.is_some()
        };
        let nodes = |name: &str, found: &mut Vec<NodeName>| {
            if add(name, found) {
                return true;
            }
            let known = found.len();
            let is_known = name.contains(':') && name.split(':').all(|part| add(part, found));
            if !is_known {
                found.truncate(known);
            }
            is_known
        };
        ReadSet::read_with_excluded(
            text,
            &Names {
                groups,
                nodes: &nodes,
            },
        )
    }
}

/// Reads a written set from left to right; `left` is how many names it may still make.
struct Reader<'a> {
    text: &'a str,
    at: usize,
    left: u64,
    names: &'a Names<'a>,
    /// Whether an operator is written in Ansible's way, so that a `:` parts names.
    has_apart: bool,
    /// The same for the name in hand; in that of a group it stands behind its source.
    parts_names: bool,
    /// Whether the current name is that of a group, which may have letters of any language.
    is_group: bool,
    strangers: Vec<NodeName>,
    excluded: NodeSet,
}

/// A part of a written set, with the operator before it.
struct Term {
    operator: char,
    /// Whether the operator is written in Ansible's way.
    is_apart: bool,
    /// Where the operator stands.
    at: usize,
    nodes: NodeSet,
}

/// A part of a folded name.
enum Part<'a> {
    Text(&'a str),
    Numbers(Vec<Stretch>),
}

/// Whether a `!` or `&` stands first, or behind `,` or `:`.
fn has_apart(text: &str) -> bool {
    let mut before = ',';
    text.chars()
        .filter(|letter| !letter.is_whitespace())
        .any(|letter| {
            let before = std::mem::replace(&mut before, letter);
            "!&".contains(letter) && ",:".contains(before)
        })
}

fn is_name_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || "-_.:*?".contains(letter)
}

impl<'a> Reader<'a> {
    fn read_set(&mut self) -> Result<NodeSet, RangeError> {
        self.skip_blanks();
        let mut terms = Vec::new();
        if self.at == self.text.len() {
            return Ok(NodeSet::default());
        }
        let mut operator = ',';
        loop {
            let mut at = self.at;
            let apart = match operator {
                ',' => self.take_one("!&"),
                _ => None,
            };
            if apart.is_none() {
                at = at.saturating_sub(1);
            }
            terms.push(Term {
                operator: apart.unwrap_or(operator),
                is_apart: apart.is_some(),
                at,
                nodes: self.read_term()?,
            });
            self.skip_blanks();
            if self.at == self.text.len() {
                for term in terms.iter().filter(|term| term.operator == '!') {
                    self.excluded.insert_all(&term.nodes);
                }
                return self.combine(terms);
            }
            operator = match self.take_one(",:!&^") {
                None | Some(':') => ',',
                Some(operator) => operator,
            };
        }
    }

    /// Takes one of these signs and the blanks behind it, if it comes next.
    fn take_one(&mut self, signs: &str) -> Option<char> {
        let next = self.text[self.at..].chars().next();
        let next = next.filter(|letter| signs.contains(*letter))?;
        self.at += 1;
        self.skip_blanks();
        Some(next)
    }

    fn combine(&self, terms: Vec<Term>) -> Result<NodeSet, RangeError> {
        if !terms.iter().any(|term| term.is_apart) {
            let add = |set: NodeSet, term: Term| match term.operator {
                '!' => set.difference(&term.nodes),
                '&' => set.intersection(&term.nodes),
                '^' => set.symmetric_difference(&term.nodes),
                _ => set.with_all(&term.nodes),
            };
            return Ok(terms.into_iter().fold(NodeSet::default(), add));
        }
        if let Some(term) = terms.iter().find(|term| !term.is_apart && term.operator != ',') {
            let sign = term.operator;
            let why = format!(
                "this set mixes two notations: `{sign}` directly after a name, and `,` or `:` as a separator; use only one"
            );
            return self.error(why, term.at, term.at + 1);
        }
        let with = |operator: char| terms.iter().filter(move |term| term.operator == operator);
        let mut set = with(',').fold(NodeSet::default(), |set, term| set.with_all(&term.nodes));
        if with(',').next().is_none() {
            let Some(all) = (self.names.groups)("*") else {
                return self.error("this set of nodes cannot be resolved without an inventory", 0, 1);
            };
            set = all;
        }
        set = with('&').fold(set, |set, term| set.intersection(&term.nodes));
        Ok(with('!').fold(set, |set, term| set.difference(&term.nodes)))
    }

    fn skip_blanks(&mut self) {
        let rest = &self.text[self.at..];
        self.at += rest.len() - rest.trim_start().len();
    }

    /// Takes the letters that names are made of.
    fn take_name(&mut self) -> &'a str {
        let rest = &self.text[self.at..];
        let parts_names = self.parts_names;
        let is_group = self.is_group;
        let end = rest.find(|letter: char| {
            let is_of_name =
                is_name_letter(letter) || (is_group && !letter.is_ascii() && !letter.is_whitespace());
            !is_of_name || (parts_names && letter == ':')
        });
        let (name, next) = rest.split_at(end.unwrap_or(rest.len()));
        // In `web:!n1` it parts two names, and belongs to none.
        let name = match next.starts_with(['!', '&']) {
            true => name.strip_suffix(':').unwrap_or(name),
            false => name,
        };
        self.at += name.len();
        name
    }

    fn error<T>(&self, why: impl Into<String>, start: usize, end: usize) -> Result<T, RangeError> {
        let end = end.min(self.text.len()).max(start);
        Err(RangeError {
            why: why.into(),
            at: start..end,
        })
    }

    fn read_term(&mut self) -> Result<NodeSet, RangeError> {
        let start = self.at;
        let is_group = self.text[start..].starts_with('@');
        if is_group {
            self.at += 1;
        }
        self.parts_names = self.has_apart && !is_group;
        self.is_group = is_group;
        let parts = self.read_parts()?;
        if parts.is_empty() {
            let next = self.text[self.at..].chars().next();
            let length = next.map_or(0, char::len_utf8);
            let why = match next {
                Some(']') => UNOPENED_BRACKET.to_owned(),
                Some(letter) if !",!&^@".contains(letter) => messages::not_in_names(&letter),
                _ if is_group => "a group's name is missing after `@`".to_owned(),
                Some(operator) => format!("a name is missing before `{operator}`"),
                None => "a name is missing at the end".to_owned(),
            };
            return self.error(why, self.at, self.at + length);
        }
        if let Some(letter) = self.text[self.at..].chars().next()
            && !letter.is_whitespace()
            && !",:!&^".contains(letter)
        {
            let why = match letter {
                ']' => UNOPENED_BRACKET.to_owned(),
                '@' => "`@` starts a group name; put `,` before the `@`".to_owned(),
                _ => messages::not_in_names(&letter),
            };
            return self.error(why, self.at, self.at + letter.len_utf8());
        }
        let names = self.expand_parts(&parts, start)?;
        if !is_group {
            return self.find_nodes(names, start);
        }
        let mut set = NodeSet::default();
        for name in names {
            let Some(group) = (self.names.groups)(&name) else {
                return self.error(messages::no_such_group(&name), start, self.at);
            };
            set.insert_all(&group);
        }
        Ok(set)
    }

    /// The nodes of these names; those with a wildcard are looked for among all.
    fn find_nodes(&mut self, names: Vec<String>, start: usize) -> Result<NodeSet, RangeError> {
        let mut found = Vec::with_capacity(names.len());
        for name in names {
            if !name.contains(['*', '?']) {
                if !(self.names.nodes)(&name, &mut found) {
                    let name = NodeName::from(name);
                    self.strangers.push(name.clone());
                    found.push(name);
                }
                continue;
            }
            let Some(all) = (self.names.groups)("*") else {
                let why = format!("`{name}` needs an inventory");
                return self.error(why, start, self.at);
            };
            let before = found.len();
            found.extend(
                all.iter()
                    .filter(|node| matches_pattern(&name, node.as_str()))
                    .cloned(),
            );
            if found.len() == before {
                return self.error(format!("no node matches `{name}`"), start, self.at);
            }
        }
        Ok(found.into_iter().collect())
    }

    /// Reads `n[1-2]-ib[0-1]` into its parts.
    fn read_parts(&mut self) -> Result<Vec<Part<'a>>, RangeError> {
        let mut parts = Vec::new();
        if self.text[self.at..].starts_with('-') {
            let why = "`-` cannot begin a name; to subtract nodes, write `!`, as in `web!web1`";
            return self.error(why, self.at, self.at + 1);
        }
        loop {
            let name = self.take_name();
            if !name.is_empty() {
                parts.push(Part::Text(name));
            }
            if !self.text[self.at..].starts_with('[') {
                return Ok(parts);
            }
            let open = self.at;
            let inner = &self.text[open + 1..];
            match inner.find(['[', ']']) {
                Some(end) if inner[end..].starts_with(']') => {
                    parts.push(Part::Numbers(read_stretches(&inner[..end], open + 1)?));
                    self.at = open + 1 + end + 1;
                }
                Some(end) => {
                    let at = open + 1 + end;
                    return self.error("brackets cannot be nested", at, at + 1);
                }
                None => return self.error(messages::unclosed_bracket(), open, open + 1),
            }
        }
    }

    /// Makes the names, each text with each number; counted before anything is made.
    fn expand_parts(&mut self, parts: &[Part<'_>], start: usize) -> Result<Vec<String>, RangeError> {
        let (mut count, mut letters) = (1_u64, 0_usize);
        for part in parts {
            match part {
                Part::Text(text) => letters += text.len(),
                Part::Numbers(stretches) => {
                    let numbers = stretches
                        .iter()
                        .fold(0_u64, |sum, stretch| sum.saturating_add(stretch.count()));
                    count = count.saturating_mul(numbers);
                    letters += DIGITS;
                }
            }
        }
        if count > self.left {
            let why = format!("it has more than {most} nodes", most = MOST_NODES);
            return self.error(why, start, self.at);
        }
        if letters > MOST_LETTERS + DIGITS {
            let why = format!("a name has more than {most} characters", most = MOST_LETTERS);
            return self.error(why, start, self.at);
        }
        self.left -= count;
        let mut names = vec![String::new()];
        for part in parts {
            match part {
                Part::Text(text) => names.iter_mut().for_each(|name| name.push_str(text)),
                Part::Numbers(stretches) => {
                    let numbers: Vec<String> = stretches.iter().flat_map(|it| it.numbers()).collect();
                    names = names
                        .iter()
                        .flat_map(|name| numbers.iter().map(move |number| format!("{name}{number}")))
                        .collect();
                }
            }
        }
        Ok(names)
    }
}

#[cfg(test)]
mod tests {
    use crate::inventory::read_inventory;

    /// What sets mean that name nodes and groups, in ClusterShell's way and in Ansible's.
    #[test]
    fn names_mean_the_same_on_either_side_of_an_operator() {
        let text =
            "name = \"c\"\n[groups]\nweb = \"w[1-4]\"\ndb = \"w[4-6]\"\n[nodes.w1]\naliases = [\"first\"]\n";
        let inventory = read_inventory("cluster.toml", text).expect("it is one");
        let cases = [
            ("web", "w[1-4]"),
            ("web!w1", "w[2-4]"),
            ("@web!w1", "w[2-4]"),
            ("web!first", "w[2-4]"),
            ("w[1-6]!web", "w[5-6]"),
            ("w[1-6]!@web", "w[5-6]"),
            ("web!db", "w[1-3]"),
            ("web&db", "w4"),
            ("web&w1", "w1"),
            ("web^db", "w[1-3,5-6]"),
            ("web,db", "w[1-6]"),
            ("w1,db", "w[1,4-6]"),
            ("web!w1,w1", "w[1-4]"),
            // Ansible's.
            ("web:db", "w[1-6]"),
            ("w1:db", "w[1,4-6]"),
            ("web:!w1", "w[2-4]"),
            ("@web:!w1", "w[2-4]"),
            ("web,!w1", "w[2-4]"),
            ("web:&db", "w4"),
            ("!w1:web", "w[2-4]"),
            ("web:!w4:db", "w[1-3,5-6]"),
            ("w[1-2]:db:!w[1,5]", "w[2,4,6]"),
            ("!web", "w[5-6]"),
            ("&web:!w1", "w[2-4]"),
        ];
        let groups = |name: &str| inventory.named_set(name);
        for (written, nodes) in cases {
            let read = inventory.read_set(written, &groups).expect(written);
            assert_eq!(read.nodes.to_string(), nodes, "{written}");
            assert!(read.strangers.is_empty(), "{written}");
        }
        let read = inventory.read_set("web!w9", &groups).expect("a set");
        assert_eq!(
            (read.nodes.to_string(), read.strangers.to_string()),
            ("w[1-4]".to_owned(), "w9".to_owned())
        );
        let read = inventory.read_set("web:w9", &groups).expect("a set");
        assert_eq!(read.nodes.to_string(), "web:w9");
        let error = inventory.read_set("web!w1:!w2", &groups).expect_err("both ways");
        assert!(error.to_string().contains("mixes two notations"), "{error}");
    }
}
