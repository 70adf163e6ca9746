//! Comparisons, sorting and arithmetic, judged by whole numbers.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use quorate::Project;
use quorate::diagnostic::Problems;
use quorate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured};
use quorate::plan::Plan;
use quorate::syntax::{Statement, parse_script};
use quorate::value::{Truth, Value};

/// An operator's keyword, and whether it holds for a given ordering.
type Operator = (&'static str, fn(Ordering) -> bool);

const OPERATORS: [Operator; 6] = [
    ("is", Ordering::is_eq),
    ("is not", Ordering::is_ne),
    ("at least", Ordering::is_ge),
    ("at most", Ordering::is_le),
    ("more than", Ordering::is_gt),
    ("less than", Ordering::is_lt),
];

/// A number with one dot, as it is written and as the judge sees it.
#[derive(Debug, Clone)]
struct Number {
    text: String,
    thousandths: i128,
    version: (u32, u32),
}

fn number() -> impl Strategy<Value = Number> {
    (prop::sample::select(vec![0u32, 0, 2, 9, 10]), "[0129]{1,3}").prop_map(|(whole, fraction)| Number {
        text: format!("{whole}.{fraction}"),
        thousandths: format!("{whole}{fraction:0<3}").parse().expect("digits"),
        version: (whole, fraction.parse().expect("digits")),
    })
}

fn seeded<S: Strategy>(strategy: S, count: usize) -> Vec<S::Value> {
    let mut runner = TestRunner::deterministic();
    let draw = |_| strategy.new_tree(&mut runner).expect("a value").current();
    (0..count).map(draw).collect()
}

/// Evaluates expressions that need no host.
struct Trial(Plan);

impl Trial {
    fn new() -> Trial {
        let mut project = Project::simulated();
        project.check_text("values.runbook", "show 1\n");
        Trial(project.plan(&BTreeMap::new()).expect("it has no parameters"))
    }

    /// What `source` prints, or `None` if it is unknown or fails.
    fn answer(&self, source: &str) -> Option<String> {
        let script = parse_script(&format!("let x = {source}\n"), 0, &mut Problems::default());
        let Some(Statement::Let { value, .. }) = script.statements.first().map(|it| &it.node) else {
            panic!("`{source}` is no expression");
        };
        let context = Context {
            program: &self.0.program,
            inventory: &self.0.inventory,
            groups: &Groups::default(),
            masks: &[],
            measured: &Measured::default(),
        };
        let frame = Frame::fresh("", ExecutionTarget::Nowhere);
        match context.evaluate(&frame, value).ok()? {
            Value::Unknown(_) | Value::Truth(Truth::Unknown(_)) => None,
            value => Some(value.to_string()),
        }
    }

    fn infix(&self, left: &str, operator: &str, right: &str) -> Option<String> {
        // An operand that fails would pass for an ambiguous comparison.
        assert!(
            self.answer(left).and(self.answer(right)).is_some(),
            "{left}, {right}"
        );
        self.answer(&format!("{left} {operator} {right}"))
    }

    fn filter(&self, input: &str, filter: &str) -> Option<String> {
        assert!(self.answer(input).is_some(), "{input}");
        let keys = if filter == "sort" { " by it" } else { "" };
        self.answer(&format!("{input} | {filter}{keys}"))
    }
}

fn yes_or_no(holds: bool) -> String {
    if holds { "yes" } else { "no" }.to_owned()
}

#[test]
fn comparisons_are_right_or_ambiguous() {
    let trial = Trial::new();
    for (one, two, at) in seeded((number(), number(), 0..OPERATORS.len()), 150) {
        let (words, holds) = OPERATORS[at];
        let as_fractions = holds(one.thousandths.cmp(&two.thousandths));
        let as_versions = holds(one.version.cmp(&two.version));
        let agreed = (as_fractions == as_versions).then_some(as_fractions);
        let (a, b) = (&one.text, &two.text);
        let whole = two.version.0;
        for (left, right, wanted) in [
            (a.clone(), b.clone(), agreed),
            (format!("\" {a} \""), b.clone(), agreed),
            (a.clone(), format!("\"{b}\\n\""), agreed),
            (format!("(\"{a}\" | json)"), b.clone(), Some(as_fractions)),
            (format!("(\"{a}\" | json)"), format!("{b}.0"), Some(as_versions)),
            (format!("\"{a}\""), format!("{b}.0"), Some(as_versions)),
            (format!("\"{a}%\""), format!("{b}%"), Some(as_fractions)),
            (
                format!("\"{a}\""),
                format!("0{whole}"),
                Some(holds(one.thousandths.cmp(&(i128::from(whole) * 1000)))),
            ),
        ] {
            let found = trial.infix(&left, words, &right);
            assert_eq!(found, wanted.map(yes_or_no), "{left} {words} {right}");
        }
    }
}

#[test]
fn sorting_is_right_or_ambiguous() {
    let trial = Trial::new();
    for numbers in seeded(prop::collection::vec(number(), 2..5), 100) {
        let join = |numbers: &[Number], unit: &str, between: &str| {
            Vec::from_iter(numbers.iter().map(|it| format!("{}{unit}", it.text))).join(between)
        };
        let (mut fractions, mut versions) = (numbers.clone(), numbers.clone());
        fractions.sort_by_key(|it| it.thousandths);
        versions.sort_by_key(|it| it.version);
        let (sorted, least) = (join(&fractions, "", " "), fractions[0].text.clone());
        let texts = format!("[{}]", join(&numbers, "", " "));
        let json = format!("\"[{}]\" | json", join(&numbers, "", ","));
        let shares = format!("[{}]", join(&numbers, "%", " "));
        for (input, filter, wanted) in [
            (
                &texts,
                "sort",
                (sorted == join(&versions, "", " ")).then(|| sorted.clone()),
            ),
            (&texts, "min", (least == versions[0].text).then(|| least.clone())),
            (&json, "sort", Some(sorted.clone())),
            (&json, "min", Some(least.clone())),
            (&shares, "sort", Some(join(&fractions, "%", " "))),
        ] {
            assert_eq!(trial.filter(input, filter), wanted, "{input} | {filter}");
        }
    }
}

#[test]
fn letters_never_overrule_amounts() {
    let trial = Trial::new();
    for (input, filter, wanted) in [
        ("[9 3600]", "max", Some("3600")),
        ("[1GB 900MB]", "max", Some("1GB")),
        ("[90s 1m 2h]", "sort", Some("1m 90s 2h")),
        ("[10:00 9:05]", "sort", Some("9:05 10:00")),
        ("[1.2.10 1.2.9]", "max", Some("1.2.10")),
        ("[web9 web10 db]", "sort", Some("db web10 web9")),
        (
            "[10.0.0.9:80 10.0.0.10:80 db]",
            "sort",
            Some("10.0.0.10:80 10.0.0.9:80 db"),
        ),
        (
            "[987654d 1234567 00ab12f]",
            "sort",
            Some("00ab12f 1234567 987654d"),
        ),
        ("[9e107d9d-372b 10b0a2c4-0001]", "min", Some("10b0a2c4-0001")),
        ("[3G 2G]", "sort", Some("2G 3G")),
        ("[2 none 1]", "sort", Some("1 2 none")),
        ("[9G 10G]", "max", None),
        ("[900M 2G]", "sort", None),
        (r#"["1,234" 999]"#, "max", None),
        ("[9:05:00 10:00:00]", "sort", None),
        ("[5.9.0-1 5.14.0-427]", "max", None),
        ("[v1.9.0 v1.10.0]", "max", None),
        ("[9 10 none]", "sort", None),
        ("[5 ERROR]", "min", None),
        ("[(90s) (1m30s) (1m)]", "unique", Some("90s 1m")),
        ("[(1024MB) (1GB)]", "same", Some("1024MB")),
        ("[(0.005%) (0.001%) (0.0050%)]", "unique", Some("0.005% 0.001%")),
        ("[(0.005%) (1%)]", "sum", Some("1.005%")),
        (r#""[1, 1.0, 1e0, 1.50]" | json"#, "unique", Some("1 1.50")),
        (r#""[1, 0.1, 0.2]" | json"#, "sum", Some("1.3")),
        (
            r#"'[1.10, -0, 1e3, 10276657743932975437, "a\"1.0\\", 2.50]'"#,
            "json",
            Some(r#"1.10 -0 1e3 10276657743932975437 a"1.0\ 2.50"#),
        ),
    ] {
        assert_eq!(
            trial.filter(input, filter).as_deref(),
            wanted,
            "{input} | {filter}"
        );
    }
}

#[test]
fn match_reads_a_number_whole_or_not_at_all() {
    let trial = Trial::new();
    for (text, template, wanted) in [
        ("lag 1,234", "lag {n: int}", None),
        ("lag 00:45:00", "lag {n: int}", None),
        ("99,5% used", "{n: percent} used", None),
        ("1:2.3.4", "{n: version}", None),
        ("load .5", "{n: int}", None),
        ("free -5GB", "{n: size}", None),
        ("disk-5GB", "{n: size}", Some("5GB")),
        ("5.14.0-427", "{n: version}", Some("5.14.0")),
        ("lag 1, ok", "lag {n: int}", Some("1")),
        ("1,2,3", "{a: int},{n: int}", Some("2")),
        ("1,2,3", "{n: int},", Some("1")),
        ("db1:5432:5432:", ":{n: int}", Some("5432")),
        ("load .50 now", "load {n: number}", Some(".50")),
        ("sum 1.5e+06", "sum {n: number}", Some("1.5e+06")),
    ] {
        let source = format!("'{text}' | match '{template}' | first | get n");
        assert_eq!(trial.answer(&source).as_deref(), wanted, "{source}");
    }
}

/// `units` / 10^`scale`, without zeros at its end.
fn print(units: i128, scale: u32) -> String {
    let (unit, width) = (10u128.pow(scale), scale as usize);
    let (whole, rest) = (units.unsigned_abs() / unit, units.unsigned_abs() % unit);
    let text = format!("{}{whole}.{rest:0width$}", if units < 0 { "-" } else { "" });
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[test]
fn arithmetic_is_exact() {
    let trial = Trial::new();
    for (one, two, sign) in seeded((number(), number(), prop::sample::select(vec![1, -1])), 100) {
        let (a, b) = (one.thousandths * sign, two.thousandths);
        let left = format!("{}{}", if sign < 0 { "-" } else { "" }, one.text);
        let digits = 6 + print(a, 3)
            .split_once('.')
            .map_or(0, |(_, rest)| rest.len() as u32);
        let quotient = (a * 10i128.pow(digits)).checked_div(b);
        for (operator, unit, wanted) in [
            ("+", "", Some(print(a + b, 3))),
            ("-", "", Some(print(a - b, 3))),
            ("*", "", Some(print(a * b, 6))),
            ("/", "", quotient.map(|it| print(it, digits))),
            ("-", "%", Some(print(a - b, 3) + "%")),
        ] {
            let (left, right) = (format!("{left}{unit}"), format!("{}{unit}", two.text));
            assert_eq!(
                trial.infix(&left, operator, &right),
                wanted,
                "{left} {operator} {right}"
            );
        }
    }
}
