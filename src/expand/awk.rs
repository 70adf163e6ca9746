use std::sync::LazyLock;

use super::awk_string;
use super::fill_in::fill_in_awk;
use super::names::Library;
use crate::library::{FILTERS, JSON_PROGRAM};
use crate::value::{DOUBTED_SHAPES, REFUSED_SHAPES, Shape};

/// The parts of the library that are no filters.
const PARTS: &[&str] = &[
    include_str!("runtime/awk/value.awk"),
    include_str!("runtime/awk/table.awk"),
    include_str!("runtime/awk/kind.awk"),
    include_str!("runtime/awk/letters.awk"),
    include_str!("runtime/awk/number.awk"),
    include_str!("runtime/awk/decimal.awk"),
    include_str!("runtime/awk/order.awk"),
    include_str!("runtime/awk/read.awk"),
    include_str!("runtime/awk/show.awk"),
    include_str!("runtime/awk/nodes.awk"),
    include_str!("runtime/awk/expand_nodes.awk"),
    include_str!("runtime/awk/compare.awk"),
    include_str!("runtime/awk/arithmetic.awk"),
    include_str!("runtime/awk/condition.awk"),
    include_str!("runtime/awk/text.awk"),
    include_str!("runtime/awk/column.awk"),
    include_str!("runtime/awk/fact.awk"),
    include_str!("runtime/awk/ask.awk"),
    include_str!("runtime/awk/doubts.awk"),
    include_str!("runtime/awk/budget.awk"),
    include_str!("runtime/awk/program.awk"),
];

/// All awk functions.
pub(super) static LIBRARY: LazyLock<Library> = LazyLock::new(read_library);

/// The awk functions that `generated` calls, and those that they call, in the library's order.
pub fn library_for(generated: &str) -> String {
    LIBRARY.used_by(generated)
}

/// All awk functions of the library.
pub fn whole_library() -> String {
    LIBRARY.whole()
}

fn read_library() -> Library {
    let mut sources = PARTS.to_vec();
    for filter in FILTERS {
        // Filters of one topic share their text.
        if !sources.contains(&filter.shell) {
            sources.push(filter.shell);
        }
    }
    let mut texts = vec![
        json_program(),
        shape_function("refused", &REFUSED_SHAPES),
        shape_function("doubted", &DOUBTED_SHAPES),
    ];
    texts.extend(sources.into_iter().map(fill_in_awk));
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    Library::read(&texts)
}

/// The function that looks a text up in a table of shapes.
fn shape_function(kind: &str, shapes: &[Shape]) -> String {
    let mut code = format!(
        "# Why a text is {kind} at a place with these rules, or nothing.\nfunction {kind}_shape(text, letters, name) {{\n"
    );
    for shape in shapes {
        let message = Vec::from_iter((shape.message)(&'\0').split('\0').map(awk_string)).join(" name ");
        let (letter, pattern) = (shape.letter, awk_string(shape.pattern));
        code += &format!("    if (index(letters, \"{letter}\") && text ~ {pattern}) return {message}\n");
    }
    code + "    return \"\"\n}\n"
}

/// The function that gives the jq program of the filter `json`.
fn json_program() -> String {
    let lines: Vec<String> = JSON_PROGRAM
        .lines()
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
        .map(|line| awk_string(&format!("{line}\n")))
        .collect();
    format!(
        "# The jq program that prints JSON as a value.\nfunction json_program() {{\n    return {}\n}}\n",
        lines.join(" \\\n        ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::expand::names::Function;

    #[test]
    fn a_script_carries_what_it_calls() {
        let library = library_for("print show_line(x)");
        assert!(library.contains("function show_line(") && library.contains("function first_letters("));
        assert!(!library.contains("function show("), "{library}");
        assert_eq!(library_for("print x"), "");
    }

    #[test]
    fn functions_have_names_of_their_own_and_a_comment() {
        let functions = LIBRARY.functions();
        let names: std::collections::BTreeSet<&str> =
            functions.iter().map(|function| function.name.as_str()).collect();
        assert_eq!(names.len(), functions.len(), "two functions share a name");
        for Function { name, text, .. } in functions {
            assert!(text.starts_with("# "), "{name}");
            let line = text.lines().find(|line| line.starts_with("function "));
            let (_, parameters) = line.and_then(|line| line.split_once('(')).expect("it has a head");
            let parameters = parameters.trim_end_matches([')', ' ', '{']);
            for parameter in parameters.split(',').map(str::trim) {
                assert!(!names.contains(parameter), "{name}: `{parameter}`");
            }
        }
    }

    #[test]
    fn each_filter_has_its_function() {
        let library = whole_library();
        for filter in FILTERS.iter().filter(|filter| !filter.shell.is_empty()) {
            let parameters = filter.parameters.iter().map(|parameter| match parameter.name {
                "by" => "keys",
                name => name,
            });
            let parameters: Vec<&str> = parameters.collect();
            let head = format!("function filter_{}(value", filter.name);
            assert!(library.contains(&head), "{head}");
            let written = parameters
                .iter()
                .map(|name| format!(", {name}"))
                .collect::<String>();
            assert!(
                library.contains(&format!("{head}{written}, or_none")),
                "{head}{written}"
            );
        }
    }
}
