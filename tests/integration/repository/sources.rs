//! The product's source files, for the tests of its structure.

use std::collections::BTreeMap;

use crate::support::{files_below, root};

/// The files below `src/` with one of these endings, by their paths in their crates.
pub fn sources(endings: &[&str]) -> BTreeMap<String, String> {
    let source = root().join("src");
    let files = files_below(&source).into_iter().filter_map(|path| {
        let (_crate, name) = path.strip_prefix(&source).ok()?.to_str()?.split_once('/')?;
        if name == "lib.rs" {
            return None;
        }
        let text = || std::fs::read_to_string(&path).expect("a source file is readable");
        endings
            .contains(&path.extension()?.to_str()?)
            .then(|| (name.to_owned(), text()))
    });
    files.collect()
}

fn is_test_module(item: &syn::Item) -> bool {
    let syn::Item::Mod(module) = item else {
        return false;
    };
    let mut lists = module.attrs.iter().filter_map(|it| it.meta.require_list().ok());
    lists.any(|it| it.path.is_ident("cfg") && it.tokens.to_string() == "test")
}

/// The Rust code of the product. Comments and test modules are blank lines.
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
        .filter(|it| is_test_module(it))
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
