//! Which module may import which. The compiler keeps the order of the crates; this keeps the order within each.

use std::collections::BTreeMap;

use regex::Regex;

use super::sources::{product_code, sources};
use crate::support::{files_below, root};

/// The modules from the ground up; each imports only those before it.
const LAYERS: &str = "lazy_regex diagnostic messages inventory value syntax library shell guard check evaluate plan preview \
    complete threads transport simulator lock journal run report diff listing rehearsal project driver lsp repl cli";

/// Fails for each line of the product that has `pattern` in a file for which it `is_forbidden`.
#[track_caller]
fn forbid(pattern: &str, is_forbidden: impl Fn(&str) -> bool) {
    static CODE: std::sync::LazyLock<BTreeMap<String, String>> = std::sync::LazyLock::new(product_code);
    let pattern = Regex::new(&format!(r"(^|[^A-Za-z0-9_:$])({pattern})")).expect("it is a pattern");
    let files = CODE.iter().filter(|(file, _)| is_forbidden(file));
    let found = files.filter_map(|(file, text)| Some(format!("{file}: {}", &pattern.captures(text)?[2])));
    assert_eq!(found.collect::<Vec<_>>(), [""; 0]);
}

fn layer_of(file: &str) -> usize {
    let module = file.split(['/', '.']).next().unwrap_or_default();
    LAYERS
        .split(' ')
        .position(|layer| layer == module)
        .expect("each module is in LAYERS")
}

#[test]
fn imports_go_downwards() {
    for (index, layer) in LAYERS.split(' ').enumerate() {
        forbid(&format!(r"crate::(\{{[\w\s,:]*)?{layer}\b"), |file| {
            layer_of(file) < index
        });
    }
    forbid("crate::(check|evaluate)", |file| file.starts_with("transport/"));
}

#[test]
fn a_run_reaches_the_world_only_through_its_interfaces() {
    forbid("std::(fs|process|net)", |file| file.starts_with("run/"));
    forbid("Instant::now", |file| !file.starts_with("transport/"));
}

/// `println!` panics once the terminal is gone; `say!` does not.
#[test]
fn the_prompt_survives_its_terminal() {
    forbid("print(ln)?!", |file| file.starts_with("repl/"));
}

#[test]
fn the_binary_embeds_no_test_data() {
    forbid("tests/", |file| file != "library/filters/samples.rs");
}

#[test]
fn modules_are_described() {
    for (file, text) in sources(&["rs"]) {
        let is_top = matches!(file.split_once('/'), Some((_, "mod.rs")));
        assert!(!is_top || text.starts_with("//!"), "{file} lacks a `//!`");
    }
}

#[test]
fn each_file_of_tests_is_run() {
    for file in files_below(&root().join("tests/integration")) {
        let module = if file.ends_with("mod.rs") {
            file.parent().expect("a folder")
        } else {
            &file
        };
        let (folder, name) = (
            module.parent().expect("a folder"),
            module.file_stem().expect("a name"),
        );
        let parents = [
            folder.join("mod.rs"),
            folder.join("main.rs"),
            folder.with_extension("rs"),
        ];
        let mut texts = parents.iter().filter_map(|it| std::fs::read_to_string(it).ok());
        let line = format!("mod {};", name.display());
        assert!(
            name == "main" || texts.any(|it| it.contains(&line)),
            "{}",
            file.display()
        );
    }
}
