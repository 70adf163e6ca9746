//! The product's source files, for the tests of its structure.

use std::collections::BTreeMap;

use crate::support::{files_below, root};

/// The files below `src/` with one of these endings, by their paths there.
pub fn sources(endings: &[&str]) -> BTreeMap<String, String> {
    let source = root().join("src");
    let files = files_below(&source).into_iter().filter_map(|path| {
        let name = path.strip_prefix(&source).ok()?.to_str()?.to_owned();
        let text = || std::fs::read_to_string(&path).expect("a source file is readable");
        endings
            .contains(&path.extension()?.to_str()?)
            .then(|| (name, text()))
    });
    files.collect()
}

/// Whether an item is a test, or a hidden re-export that only keeps a released path alive.
pub fn is_left_out(item: &syn::Item) -> bool {
    let (attributes, name, argument) = match item {
        syn::Item::Mod(it) => (&it.attrs, "cfg", "test"),
        syn::Item::Use(it) => (&it.attrs, "doc", "hidden"),
        _ => return false,
    };
    let mut lists = attributes.iter().filter_map(|it| it.meta.require_list().ok());
    lists.any(|it| it.path.is_ident(name) && it.tokens.to_string() == argument)
}

/// The Rust code of the product. Comments and what [`is_left_out`] are blank lines.
pub fn product_code() -> BTreeMap<String, String> {
    let mut files = sources(&["rs"]);
    files.retain(|name, _| !name.ends_with("tests.rs") && !name.contains("/tests/"));
    files.values_mut().for_each(|text| *text = code_of(text));
    files
}

fn code_of(text: &str) -> String {
    let tree = syn::parse_file(text).expect("it compiles");
    let mut lines: Vec<&str> = text
        .lines()
        .map(|line| {
            if line.trim_start().starts_with("//") {
                ""
            } else {
                line
            }
        })
        .collect();
    for span in tree
        .items
        .iter()
        .filter(|it| is_left_out(it))
        .map(syn::spanned::Spanned::span)
    {
        lines[span.start().line - 1..span.end().line].fill("");
    }
    lines.join("\n")
}

#[test]
fn code_after_a_test_module_is_read() {
    assert_eq!(code_of("#[cfg(test)]\nmod tests;\nuse a;"), "\n\nuse a;");
}
