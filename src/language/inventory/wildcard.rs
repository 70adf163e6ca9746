//! Wildcard patterns. The time of a match is at most the product of the two lengths.

/// One position of a pattern.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Wildcard {
    /// `*`
    Any,
    /// `?`
    One,
    /// `[a-c]`, as its ranges, or `[!a-c]`.
    Class {
        ranges: Vec<(char, char)>,
        is_negated: bool,
    },
    Literal(char),
    /// Text that only `*` is sure to match.
    Unknown,
}

impl Wildcard {
    fn of(letter: char) -> Wildcard {
        match letter {
            '*' => Wildcard::Any,
            '?' => Wildcard::One,
            letter => Wildcard::Literal(letter),
        }
    }

    fn class(text: &str) -> Wildcard {
        let letters: Vec<char> = text.strip_prefix('!').unwrap_or(text).chars().collect();
        let (mut rest, mut ranges) = (letters.as_slice(), Vec::new());
        while let [first, '-', last, after @ ..] | [first @ last, after @ ..] = rest {
            ranges.push((*first, *last));
            rest = after;
        }
        Wildcard::Class {
            ranges,
            is_negated: text.starts_with('!'),
        }
    }

    /// Whether one letter can stand at both positions, neither of which is a `*`.
    fn shares_a_letter(&self, other: &Wildcard) -> bool {
        use Wildcard::{Class, Literal, Unknown};
        match (self, other) {
            (Unknown, _) | (_, Unknown) => false,
            (Literal(one), Literal(other)) => one == other,
            (Class { ranges, is_negated }, Literal(letter))
            | (Literal(letter), Class { ranges, is_negated }) => {
                ranges
                    .iter()
                    .any(|(first, last)| (first..=last).contains(&letter))
                    != *is_negated
            }
            _ => true,
        }
    }
}

/// Reads a pattern of the shell, with `*`, `?` and `[…]`.
pub(crate) fn read_glob(pattern: &str) -> Vec<Wildcard> {
    let (mut rest, mut positions) = (pattern, Vec::with_capacity(pattern.len()));
    while let Some(letter) = rest.chars().next() {
        rest = &rest[letter.len_utf8()..];
        if letter == '['
            && let Some((class, after)) = rest.split_once(']')
        {
            positions.push(Wildcard::class(class));
            rest = after;
        } else {
            positions.push(Wildcard::of(letter));
        }
    }
    positions
}

/// Whether some text matches both patterns.
pub(crate) fn patterns_overlap(one: &[Wildcard], other: &[Wildcard]) -> bool {
    // Whether what is left of `one` overlaps what is left of `other` from each place.
    let mut row = vec![true; other.len() + 1];
    for place in (0..other.len()).rev() {
        row[place] = row[place + 1] && other[place] == Wildcard::Any;
    }
    for position in one.iter().rev() {
        let mut after_both = row[other.len()];
        row[other.len()] &= *position == Wildcard::Any;
        for place in (0..other.len()).rev() {
            let after_one = row[place];
            row[place] = if *position == Wildcard::Any || other[place] == Wildcard::Any {
                after_one || row[place + 1]
            } else {
                after_both && position.shares_a_letter(&other[place])
            };
            after_both = after_one;
        }
    }
    row[0]
}

/// Whether a pattern of the shell matches the whole of a text.
pub fn matches_glob(pattern: &str, text: &str) -> bool {
    patterns_overlap(&read_glob(pattern), &literal(text))
}

/// Whether a pattern with `*` and `?` matches the whole of a text. As in ssh's files, `[` is a letter.
pub fn matches_pattern(pattern: &str, text: &str) -> bool {
    if !pattern.contains(['*', '?']) {
        return pattern == text;
    }
    patterns_overlap(&Vec::from_iter(pattern.chars().map(Wildcard::of)), &literal(text))
}

fn literal(text: &str) -> Vec<Wildcard> {
    text.chars().map(Wildcard::Literal).collect()
}

#[cfg(test)]
mod tests {
    use super::matches_glob;

    #[test]
    fn globs_match_as_in_the_shell() {
        let mut random = fastrand::Rng::with_seed(5);
        let mut join = |parts: &[&str]| -> String {
            (0..random.usize(..6))
                .map(|_| parts[random.usize(..parts.len())])
                .collect()
        };
        let parts = ["a", "b", "-", "*", "*", "?", "[ab]", "[!a]", "[a-c]", "[b-]"];
        let cases: Vec<_> = (0..1000)
            .map(|_| (join(&parts), join(&["a", "b", "c", "-", "'*'"])))
            .collect();
        let line = |(pattern, text): &(String, String)| {
            format!("case x{text} in x{pattern}) echo 1;; *) echo 0;; esac\n")
        };
        let script: String = cases.iter().map(line).collect();
        let answers = duct::cmd!("sh").stdin_bytes(script).read().expect("sh runs");
        assert_eq!(answers.lines().count(), cases.len());
        for ((pattern, text), answer) in cases.iter().zip(answers.lines()) {
            assert_eq!(
                matches_glob(pattern, &text.replace('\'', "")),
                answer == "1",
                "{pattern} {text}"
            );
        }
    }

    #[test]
    fn many_stars_take_no_exponential_time() {
        assert!(!matches_glob(&("*a".repeat(100) + "b"), &"a".repeat(1000)));
    }
}
