use super::*;

fn rows(text: &str, template: &str) -> Vec<String> {
    let arguments = FilterArguments {
        positional: vec![Value::text(template)],
        ..FilterArguments::default()
    };
    match find_matches(Value::text(text), &arguments) {
        Ok(Value::Table(table)) => table
            .rows
            .iter()
            .map(|row| {
                let cells = row.cells.iter().map(|cell| match cell {
                    Value::Unknown(_) => "?".to_owned(),
                    cell => cell.to_string(),
                });
                cells.collect::<Vec<_>>().join("|")
            })
            .collect(),
        other => vec![format!("{other:?}")],
    }
}

#[test]
fn templates_are_found() {
    let cases = [
        ("a:   3 of 5, b", "a: {up: int} of {all: int}, b", vec!["3|5"]),
        (
            "up 3 of 5\nup 4 of 6",
            "up {a: int} of {b: int}",
            vec!["3|5", "4|6"],
        ),
        ("x 13.5", "x {n: int}", vec!["?"]),
        ("x 13%", "x {n: int}", vec!["?"]),
        ("x 2.13 y", "{n: int} y", vec!["?"]),
        (
            "Cluster 'pcs1': SMART warning",
            "'{name}': {health: string}",
            vec!["pcs1|SMART warning"],
        ),
        (
            "free 1.5TB of 3TB",
            "free {a: size} of {b: size}",
            vec!["1.5TB|3TB"],
        ),
        (
            "uptime: 19d 23h, version",
            "uptime: {t: duration}, version",
            vec!["19d 23h"],
        ),
        ("one,\n   two", "one, {x}", vec!["two"]),
        ("one,\ntwo", "one,\n{x}", vec!["two"]),
        ("is upgrading", "is {x: [up upgrading]}", vec!["upgrading"]),
        ("{a}", "{{{x}}}", vec!["a"]),
        ("a.b", "a.{x}", vec!["b"]),
    ];
    for (text, template, wanted) in cases {
        assert_eq!(rows(text, template), wanted, "{template}");
    }
}

#[test]
fn odd_templates_are_refused() {
    let cases = [
        ("abc", "needs a field in its template, such as {up: int}"),
        (
            "{a}{b}",
            "needs some literal text between the field `a` and the next field",
        ),
        ("{a} {a}", "has two fields called `a` in its template"),
        (
            "{a",
            "has a `{` without `}` in its template; write {{ for a brace",
        ),
        (
            "a}",
            "has a `}` without `{` in its template; write }} for a brace",
        ),
        ("{}", "has an invalid name in the field `{}`"),
        ("{a: itn}", "has no field type `itn`; did you mean `int`?"),
    ];
    for (template, why) in cases {
        assert_eq!(read_template(template).err().as_deref(), Some(why), "{template}");
    }
}
