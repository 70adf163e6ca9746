//! Holds the renderer to the recorded answers of ansible-core. `tests/data/jinja/record` makes the rows.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use typed_arena::Arena;

use super::methods::TEXT_METHODS;
use super::{Facts, HostFacts, Renderer, RunbookValue, Sources, Variables};
use crate::inventory::{Inventory, read_inventory};
use crate::library::NoFiles;
use crate::value::Value;

const HOSTS: &str = include_str!("../../../../tests/data/jinja/hosts.yml");

#[derive(Deserialize)]
struct Answers {
    /// The template that shows a variable `row`.
    of_variable: String,
    rows: Vec<Row>,
}

/// `None` is an error of Ansible.
#[derive(Deserialize)]
struct Row {
    template: String,
    direct: Option<String>,
    in_variable: Option<String>,
}

fn render(inventory: &Inventory, values: &[RunbookValue<'_>], template: &str) -> Result<String, String> {
    render_with(inventory, values, &Facts::new(), template)
}

fn render_with(
    inventory: &Inventory,
    values: &[RunbookValue<'_>],
    facts: &Facts,
    template: &str,
) -> Result<String, String> {
    let sources = Sources {
        inventory,
        node: &"web1".into(),
        values,
        facts,
    };
    let texts = Arena::new();
    let templates = Arena::new();
    let renderer = Renderer::new(Variables::new(sources), &NoFiles, Vec::new(), &texts, &templates);
    let text = renderer.render_file("it.j2", template);
    text.map_err(|fault| format!("{}: {}", fault.place.as_deref().unwrap_or("it.j2:1"), fault.why))
}

#[test]
fn each_row_is_equal_or_refused() {
    let recorded =
        flate2::read::GzDecoder::new(&include_bytes!("../../../../tests/data/jinja/answers.json.gz")[..]);
    let answers: Answers =
        serde_json::from_reader(std::io::BufReader::new(recorded)).expect("it was recorded");
    let variable =
        |(number, row): (usize, &Row)| format!("    row{number}: {}\n", serde_json::json!(row.template));
    let variables: String = answers.rows.iter().enumerate().map(variable).collect();
    let inventory = read_inventory("hosts.yml", &format!("{HOSTS}{variables}")).expect("it is an inventory");
    let mut wrong = Vec::new();
    let mut equal = Vec::new();
    let mut refused = Vec::new();
    for (number, row) in answers.rows.iter().enumerate() {
        let of_variable = answers.of_variable.replace("row", &format!("row{number}"));
        for (how, template, answer) in [
            ("directly", &row.template, &row.direct),
            ("in a variable", &of_variable, &row.in_variable),
        ] {
            let name = format!("{:?} {how}", row.template);
            match (render(&inventory, &[], template), answer) {
                (Ok(text), Some(answer)) if text == *answer => equal.push(row.template.as_str()),
                (Ok(text), _) => wrong.push(format!("{name}: {text:?}, not {answer:?}")),
                (Err(why), Some(answer)) if answer != "undefined" => {
                    refused.push(format!("{name}: {why}; {answer:?}"))
                }
                (Err(_), _) => {}
            }
        }
    }
    println!(
        "{} equal; only quorate refuses:\n{}",
        equal.len(),
        refused.join("\n")
    );
    assert!(
        wrong.is_empty(),
        "{} rows differ:\n{}",
        wrong.len(),
        wrong.join("\n")
    );
    // Refusing everything would be equal or refused, too.
    assert!(refused.len() * 10 < equal.len());
    let words = equal
        .iter()
        .flat_map(|template| template.split(|letter| " .(')".contains(letter)));
    let words: BTreeSet<&str> = words.collect();
    let methods = TEXT_METHODS.map(|(name, _)| name);
    let mut untried = super::filters::offered();
    untried.extend(
        methods
            .into_iter()
            .chain(["append", "cycle", "get", "index", "keys", "values"]),
    );
    untried.retain(|name| !words.contains(name));
    assert_eq!(untried, [""; 0]);
}

#[test]
fn a_measured_text_is_never_taken_for_a_number() {
    let inventory = read_inventory("hosts.yml", HOSTS).expect("it is an inventory");
    let cores = Value::text("4");
    let share = Value::Number("0.5".into());
    let values = [("cores", &cores), ("share", &share)].map(|(name, value)| RunbookValue {
        name,
        value,
        is_shared: true,
    });
    let cases = [
        ("cores * 2", None),
        ("cores | trim * 2", None),
        ("cores.split()[0] * 2", None),
        ("cores + cores", None),
        ("cores > 16", None),
        ("cores > cores", None),
        ("cores == 4", None),
        ("cores in [2, 4]", None),
        ("names[cores] | default(1)", None),
        ("by_port[cores] | default(1)", None),
        ("cores | int * 2", Some("8")),
        ("cores | string * 2", Some("44")),
        ("cores == '4'", Some("True")),
        ("cores + 'G'", Some("4G")),
        ("cores ~ 2", Some("42")),
        ("share * 3", Some("1.5")),
    ];
    for (expression, wanted) in cases {
        let text = render(&inventory, &values, &format!("{{{{ {expression} }}}}"));
        assert_eq!(text.as_deref().ok(), wanted, "{expression}");
    }
}

#[test]
fn a_refusal_has_its_line() {
    let inventory = read_inventory("hosts.yml", HOSTS).expect("it is an inventory");
    let cases = [
        ("a\n{{ missing }}", 2),
        ("#jinja2: trim_blocks: False\n\n{{ partly.bad }}", 3),
        ("{% if false %}\n{% elif missing %}\n{% endif %}", 2),
        (
            "{% macro m() %}\n\n{{ word | nonsense }}{% endmacro %}\n{{ m() }}",
            3,
        ),
        ("a\r\n\r\n{% for %}", 3),
    ];
    for (template, line) in cases {
        let refusal = render(&inventory, &[], template).expect_err(template);
        assert!(
            refusal.starts_with(&format!("it.j2:{line}:")),
            "{template}: {refusal}"
        );
    }
}

#[test]
fn what_grows_without_end_is_refused() {
    let inventory = read_inventory("hosts.yml", HOSTS).expect("it is an inventory");
    let templates = [
        "{{ word * 10 ** 12 }}",
        "{{ range(10 ** 12) | length }}",
        "{{ 9 ** 9 ** 9 ** 9 }}",
        "{% macro m() %}{{ m() }}{% endmacro %}{{ m() }}",
        "{% set t = {'a': []} %}{{ t.a.append(t) }}{{ t }}",
        "{% set t = {'a': []} %}{{ t.a.append(t) }}{% macro m(a) %}{% endmacro %}{{ m(t) }}{{ t | string }}",
    ];
    for template in templates {
        assert!(render(&inventory, &[], template).is_err(), "{template}");
    }
}

/// Both files were recorded on one host: what our command printed, and what `ansible -m setup` found.
#[test]
fn facts_are_those_of_ansible() {
    let inventory = read_inventory("hosts.yml", HOSTS).expect("it is an inventory");
    let found = HostFacts::read(include_str!("../../../../tests/data/jinja/facts/debian-12.txt"))
        .expect("it is whole");
    let facts = Facts::from([("web1".into(), Ok(found))]);
    let recorded = include_str!("../../../../tests/data/jinja/facts/debian-12.json");
    let recorded: BTreeMap<String, serde_json::Value> =
        serde_json::from_str(recorded).expect("it was recorded");
    for (name, value) in recorded {
        for written in [
            format!("ansible_{name}"),
            format!("ansible_facts.{name}"),
            format!("hostvars.web1.ansible_{name}"),
        ] {
            let text = render_with(&inventory, &[], &facts, &format!("{{{{ {written} | to_json }}}}"));
            assert_eq!(text, Ok(value.to_string()), "{written}");
        }
    }
}
