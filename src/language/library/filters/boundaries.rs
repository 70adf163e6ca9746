//! Tells from the text around a match whether it is only a piece of a longer value.

use std::sync::LazyLock;

use regex::Regex;

use crate::lazy_regex::LazyRegex;

/// Whether `-` or `_` joins another word.
pub(super) fn is_joined(mut outwards: impl Iterator<Item = char>) -> bool {
    matches!(outwards.next(), Some('-' | '_')) && outwards.next().is_some_and(|it| it.is_ascii_alphanumeric())
}

/// Whether the text before a template's first field goes on to the left: `unhealthy`, `max_lag`, the `0%` of `100%`, the
/// `/var` of `/mnt/var`.
pub(super) fn begins_inside_word(before: &str, head: &str) -> bool {
    let is_joined = is_joined(before.chars().rev());
    if head.starts_with(|it: char| it.is_ascii_alphabetic()) {
        // `+` joins the states of Ceph, but also the parts of a version.
        let before = before
            .strip_suffix('+')
            .filter(|_| head.contains(['+', ' ']))
            .unwrap_or(before);
        return is_joined || before.ends_with(|it: char| it.is_ascii_alphabetic());
    }
    if head.starts_with(|it: char| it.is_ascii_digit()) {
        return is_joined || goes_on_before(before);
    }
    let line = &before.as_bytes()[before.len().saturating_sub(200)..];
    let word = line.rsplit(|it| b" \t\n".contains(it)).next().unwrap_or_default();
    head.starts_with('/')
        && head[1..].starts_with(|it: char| it.is_ascii_alphabetic())
        && head.contains([' ', '\t'])
        && word.starts_with(b"/")
        && word.last().is_some_and(u8::is_ascii_alphanumeric)
}

/// The same after its last field. Letters that touch the field are its unit. After a number, a single word may be a unit in
/// short, as in `5 sec`, and any word may have an ending such as `s`. The number in a name, such as `osd.5`, has no unit.
pub(super) fn ends_inside_word(before: &str, tail: &str, after: &str, follows_text: bool) -> bool {
    /// The end of a template, and what would carry it on.
    static CONTINUATIONS: LazyLock<[[Regex; 2]; 10]> = LazyLock::new(|| {
        [
            // Minutes, and milliseconds or months
            [r"^ ?m$", r"^(s|o|illi|icro)"],
            // active+clean and active+clean+inconsistent
            [r"[A-Za-z]$", r"^[+][A-Za-z]"],
            // up and up:replay
            [r" (up|down)$", r"^[:/][A-Za-z]"],
            // node1 and node11
            [r"[0-9]$", r"^[A-Za-z0-9]"],
            // 0 and 0.75, but not the start of a version or an address
            [r"(^|[^.0-9])[0-9]+$", r"^[.][0-9]"],
            // 0 and 0:45, but not a field of `a:0:1`
            [r"[ \t=][0-9]+$", r"^[,:][0-9]"],
            // db and db-2, but not 5.14.0 and its build
            [r"([^A-Za-z][A-Za-z]+|[^.0-9][0-9]+)$", r"^[-_][A-Za-z0-9]"],
            // /var and /var/log, /var.old or /various
            [
                r"([ \t=:]|/[^ \t]*)/[^ \t]*[A-Za-z0-9]$",
                r"^([./][A-Za-z0-9]|[A-Za-z~])",
            ],
            // .conf and .conf.old or .config
            [r"[.][A-Za-z][A-Za-z0-9]*$", r"^([.][A-Za-z0-9]|[A-Za-z~])"],
            // `on web` and `on webcache`, or a word that begins other words, as in `inactive`
            [
                r"([A-Za-z0-9].*[ \t=:][A-Za-z]+| (in|out|up|down|on|no))$",
                r"^([^eds]|e[^ds]|e?[ds][A-Za-z])",
            ],
        ]
        .map(|pair| pair.map(|it| Regex::new(it).expect("it is tested")))
    });
    /// Ends that are written to stand for a whole family, with what follows them after a line break.
    static FAMILY: LazyRegex = LazyRegex::new(
        r"[.]tar\n[.](gz|xz|bz2|zst)[.]?($|[^.A-Za-z0-9])|[.](el|fc)[0-9]+\n[.]|[.]svc\n[.]|/dev/(s|v|xv)d\n",
    );
    if !tail.ends_with(|it: char| it.is_ascii_alphanumeric())
        || FAMILY.is_match(&format!("{tail}\n{}", &after[..after.floor_char_boundary(6)]))
    {
        return false;
    }
    let [others @ .., [phrase, beyond_plural]] = &*CONTINUATIONS;
    if others
        .iter()
        .any(|[end, more]| end.is_match(tail) && more.is_match(after))
    {
        return true;
    }
    let stem = tail.trim_end_matches(|it: char| it.is_ascii_alphabetic());
    let word = &tail[stem.len()..];
    let stands_alone = !word.is_empty() && stem.ends_with([' ', '\t', '=', ':']);
    let follows_name = before
        .strip_suffix(['.', '-', '_'])
        .unwrap_or(before)
        .ends_with(|it: char| it.is_ascii_alphabetic());
    if stands_alone && after.starts_with(|it: char| it.is_ascii_alphabetic()) {
        return follows_text || ((follows_name || phrase.is_match(tail)) && beyond_plural.is_match(after));
    }
    stands_alone
        && (follows_text || follows_name)
        && after.starts_with(',')
        && goes_on_after_sign(word, after)
}

/// Whether a template ends with a word that has a number or one more letter in the text. `eth` is meant for `eth0`, but
/// `sda` not for `sda1` or `sdaa`.
pub(super) fn is_numbered(tail: &str, after: &str) -> bool {
    let stem = tail.trim_end_matches(|it: char| it.is_ascii_alphabetic());
    let has_suffix = match after.as_bytes() {
        [b'0'..=b'9', ..] => true,
        [b'a'..=b'r' | b't'..=b'z', rest @ ..] => !rest.first().is_some_and(u8::is_ascii_alphabetic),
        _ => false,
    };
    !stem.is_empty() && stem.len() < tail.len() && has_suffix
}

/// awk writes `3.5e+09`.
pub(super) fn is_exponent(before: &str) -> bool {
    let mantissa = before
        .strip_suffix(['+', '-'])
        .and_then(|it| it.strip_suffix(['e', 'E']));
    mantissa.is_some_and(|it| it.ends_with(|it: char| it.is_ascii_digit()))
}

/// `2.0.0-rc1` is older than 2.0.0. `5.14.0-427` is a build of 5.14.0.
pub(super) fn is_prerelease(after: &str) -> bool {
    static MARK: LazyRegex = LazyRegex::new(
        r"^((?i)(-0(\.[0-9]+)*)?[-._~](rc|alpha|beta|pre|dev|snapshot|nightly|canary|next|milestone|unstable|experimental|testing|((a|b|m|cr)[0-9]+|(ea|edge)[0-9]*)($|[^0-9a-z])))",
    );
    MARK.is_match(after)
}

/// Whether a word may be only the end of a path with a space, as `b` is in `/data/a b`. A label or a list may precede one.
pub(super) fn ends_path(before: &str, word: &str) -> bool {
    let line = before.rsplit('\n').next().unwrap_or_default();
    let text = line.trim_end_matches([' ', '\t']);
    let follows_sign = text.len() < line.len() && text.ends_with([',', ';', ':', '=']);
    // A size, a time or a level such as INFO is a column of its own.
    let previous = text.rsplit(' ').next().unwrap_or_default();
    let follows_column = line.ends_with('\t')
        || (line.ends_with(' ')
            && !line.contains('/')
            && !previous.contains(|it: char| it.is_ascii_lowercase()));
    !follows_column
        && !word.starts_with(['/', '~'])
        && !word.starts_with("./")
        && !text.is_empty()
        && !follows_sign
}

/// systemd writes `1 day 3h ago` and `4min 12s ago`.
pub(super) fn follows_larger_unit(before: &str) -> bool {
    let word = before.strip_suffix(' ').unwrap_or_default().trim_end_matches(',');
    let after_digits = |unit: &&str| {
        word.strip_suffix(unit)
            .is_some_and(|it| it.ends_with(|it: char| it.is_ascii_digit()))
    };
    let singular = word.strip_suffix('s').unwrap_or(word);
    ["y", "mo", "w", "d", "h", "m", "min"].iter().any(after_digits)
        || [
            " min", " minute", " hr", " hour", " day", " week", " month", " year",
        ]
        .iter()
        .any(|it| singular.ends_with(it))
}

/// `1d 02:03` and `2h 5 min` go on after their first unit.
pub(super) fn precedes_smaller_unit(duration: &str, after: &str) -> bool {
    static PATTERNS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
        [
            r"^,? [0-9][0-9.]* ?((hour|hr|min|minute|sec|second)s?|[hms])($|[^A-Za-z])",
            r"^,? [0-9]+:[0-9]",
        ]
        .map(|it| Regex::new(it).expect("it is tested"))
    });
    let [unit, clock] = &*PATTERNS;
    unit.is_match(after) || (duration.ends_with('d') && clock.is_match(after))
}

/// Whether the letters beside a number carry it on, as in `1,234` and `00:45`.
pub(super) fn is_grouped(mut outwards: impl Iterator<Item = char>, separator: Option<char>) -> bool {
    let next = outwards.next();
    matches!(next, Some(',' | ':' | '_' | '\''))
        && next != separator
        && outwards.next().is_some_and(|it| it.is_ascii_digit())
}

/// Whether a number is the second of `2/5`, but not of `10.0.0.5/24`.
pub(super) fn is_below_line(before: &str) -> bool {
    let Some(start) = before.strip_suffix('/') else {
        return false;
    };
    let outside = start.trim_end_matches(|it: char| it.is_ascii_digit());
    outside.len() < start.len()
        && !outside.ends_with(|it: char| it.is_ascii_alphabetic() || ".:/-".contains(it))
}

/// Whether a comma and exactly three digits follow.
pub(super) fn goes_on_with_thousands(after: &str) -> bool {
    after
        .strip_prefix(',')
        .is_some_and(|it| it.bytes().take_while(u8::is_ascii_digit).count() == 3)
}

/// Whether a number is a part of one whose thousands are marked, as in `1,234`.
pub(super) fn is_in_thousands(before: &str, number: &str, after: &str) -> bool {
    static GROUPED: LazyRegex = LazyRegex::new(r"^[1-9][0-9]{0,2}([,'_][0-9]{3})+([.][0-9]+)?$");
    let goes_on = |it: &u8| it.is_ascii_digit() || b",'_.".contains(it);
    let start = before.len() - before.bytes().rev().take(40).take_while(goes_on).count();
    let end = after.bytes().take(40).take_while(goes_on).count();
    let whole = format!("{}{number}{}", &before[start..], &after[..end]);
    GROUPED.is_match(whole.trim_matches([',', '\'', '_', '.']))
}

/// Whether a number is the start of `1 234 567 bytes` or `queued: 1 200 jobs`.
pub(super) fn begins_spaced_number(before: &str, number: &str, after: &str) -> bool {
    static GROUPS: LazyRegex = LazyRegex::new(r"^( [0-9]{3}){1,6}");
    number.len() <= 3
        && GROUPS
            .find(after)
            .is_some_and(|it| is_one_amount(before, &after[it.end()..]))
}

/// Whether a number is the end of those, or of `12 045 items`.
pub(super) fn ends_spaced_number(before: &str, number: &str, after: &str) -> bool {
    static GROUPS: LazyRegex = LazyRegex::new(r"(?:^|[ \t\n=(]|[A-Za-z]:)([0-9]{1,3} (?:[0-9]{3} ){0,6})$");
    let follows_digit = before
        .strip_suffix(' ')
        .is_some_and(|it| it.ends_with(|it: char| it.is_ascii_digit()));
    if number.len() != 3 || !follows_digit {
        return false;
    }
    if number.starts_with('0') && matches!(after.as_bytes(), [b' ', b'a'..=b'z', ..]) {
        return true;
    }
    GROUPS
        .captures(before)
        .is_some_and(|it| is_one_amount(&before[..before.len() - it[1].len()], after))
}

/// Whether groups of digits between these texts may be one number. After a word, as in `shard 1 200 docs`, the first
/// group belongs to that word; without a plural behind them, as in `200 153 ms`, they are columns.
fn is_one_amount(before: &str, after: &str) -> bool {
    static UNIT: LazyRegex = LazyRegex::new(r"^ (bytes|[kKMG]?i?B)($|[^A-Za-z])");
    static PLURAL: LazyRegex = LazyRegex::new(r"^ [A-Za-z][a-z/]{2,}s[.,;)]?($|[ \t\r\n])");
    let before = before.trim_end_matches([' ', '\t']);
    let stands_alone = before.is_empty() || before.ends_with(['\n', ':', '=', '(']);
    UNIT.is_match(after) || (stands_alone && PLURAL.is_match(after))
}

/// Whether a comma, a semicolon or a bracket joins more to a word, as in `n1,n2`, `slave,s_down` and `data(old)`. In
/// `up,since=5`, it begins the next key, and in `0(root)` or `root(uid=0)` a remark.
pub(super) fn goes_on_after_sign(word: &str, after: &str) -> bool {
    if let Some(rest) = after.strip_prefix('(') {
        let beyond = rest.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '-' || it == '_');
        return beyond.len() < rest.len()
            && beyond.starts_with(')')
            && !word.starts_with(|it: char| it.is_ascii_digit());
    }
    let Some(rest) = after.strip_prefix([',', ';']) else {
        return false;
    };
    let next = rest
        .split(|it: char| it.is_whitespace() || ",;()".contains(it))
        .next()
        .unwrap_or_default();
    let is_digit = |it: char| it.is_ascii_digit();
    if next.contains(is_digit) && word.replace(is_digit, "") == next.replace(is_digit, "") {
        return true;
    }
    // The kernel puts these first among a mount's options, and no later one changes them.
    next.starts_with(|it: char| it.is_ascii_alphabetic())
        && !next.contains(['=', ':'])
        && !["ro", "rw"].contains(&word)
}

/// The same before a word, as in `s_down,slave` and `report(1).pdf`.
pub(super) fn goes_on_before_sign(before: &str, word: &str) -> bool {
    static PATTERNS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
        [
            r"(^|[ \t\n,;])[A-Za-z/][^ \t\n,;()=:]*[,;]$",
            r"[A-Za-z0-9]\([^ \t\n()]*\)$",
        ]
        .map(|it| Regex::new(it).expect("it is tested"))
    });
    if !before.ends_with([',', ';', ')']) {
        return false;
    }
    let [item, brackets] = &*PATTERNS;
    let near = &before[before.floor_char_boundary(before.len().saturating_sub(200))..];
    brackets.is_match(near) || (item.is_match(near) && word.starts_with(|it: char| it.is_ascii_alphabetic()))
}

/// Whether a key is the end of a dotted one, as `port` is of `jmx.port`.
pub(super) fn follows_dotted_word(before: &str) -> bool {
    before
        .strip_suffix('.')
        .is_some_and(|it| it.ends_with(|it: char| it.is_ascii_alphanumeric()))
}

/// Whether a point or a sign before a number belongs to it, as in `.5` and `-5GB`, but not in `disk-5GB` or `...5`.
pub(super) fn has_prefix(before: &str, number: &str) -> bool {
    let mut letters = before.chars().rev();
    let Some(mark @ ('.' | '-' | '−' | '–')) = letters.next() else {
        return false;
    };
    let is_joint = |it: char| it == mark || it.is_ascii_alphanumeric() || !it.is_ascii();
    !number.starts_with('-') && !letters.next().is_some_and(is_joint)
}

pub(super) fn goes_on_before(text: &str) -> bool {
    let mut letters = text.chars().rev();
    match letters.next() {
        Some('.' | '\u{a0}' | '\u{202f}') => letters.next().is_some_and(|letter| letter.is_ascii_digit()),
        Some(letter) => letter.is_alphanumeric(),
        None => false,
    }
}

pub(super) fn goes_on_after(text: &str) -> bool {
    let mut letters = text.chars();
    match letters.next() {
        // Some locales group digits with a no-break space.
        Some('.' | '\u{a0}' | '\u{202f}') => letters.next().is_some_and(|letter| letter.is_ascii_digit()),
        Some(letter) => letter.is_alphanumeric() || letter == '%',
        None => false,
    }
}

/// Whether the value after `Key: ` is empty, so that the match has run on to the key of the next line.
pub(super) fn is_next_key(matched: &str, rest: &str) -> bool {
    static PATTERNS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
        [
            r"[:=][ \t\r]*\n[ \t]*$",
            r"^[A-Za-z][-A-Za-z0-9_. ]*(:| =)([ \t\r\n]|$)",
        ]
        .map(|it| Regex::new(it).expect("it is tested"))
    });
    let [empty_value, key] = &*PATTERNS;
    empty_value.is_match(matched) && key.is_match(rest)
}

/// Whether a field has left its own line for the next record. A continuation is indented further, or follows a comma.
pub(super) fn begins_next_record(before: &str) -> bool {
    let unindented = before.trim_end_matches([' ', '\t']);
    let Some(above) = unindented.strip_suffix('\n') else {
        return false;
    };
    let line = above.rsplit('\n').next().unwrap_or_default();
    line.starts_with(&before[unindented.len()..]) && !line.trim_end().ends_with(',')
}

/// The `5000` of `registry:5000/app`.
pub(super) fn is_port(before: &str, digits: &str, after: &str) -> bool {
    before.ends_with(':') && !digits.contains('.') && after.starts_with('/')
}
