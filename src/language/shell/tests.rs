use std::{collections::HashMap, iter::repeat};

use super::{CommandText, read_command};

fn is_readable(text: &str) -> bool {
    read_command(&CommandText::given(text, 0)).unreadable.is_none()
}

/// `dash -n` says the same of each of them.
#[test]
fn what_sh_reads_is_read() {
    let texts = include_str!("../../../tests/data/shell_syntax.json");
    let texts: HashMap<String, Vec<String>> = serde_json::from_str(texts).expect("it is JSON");
    for (kind, text) in texts.iter().flat_map(|(kind, texts)| repeat(kind).zip(texts)) {
        assert_eq!(is_readable(text), kind == "good", "{text}");
    }
}

#[test]
fn large_texts_are_read_in_their_time() {
    let data = "{\"a\":{\"b\":[1,{\"c\":2}]}},".repeat(4_000);
    assert!(is_readable(&format!("curl -d '{data}' http://x/y")));
    assert!(is_readable(&format!("cat <<'E'\n{data}\nE")));
    assert!(is_readable(&"a b; ".repeat(20_000)));
    assert!(!is_readable(&"{a,".repeat(40_000)));
    assert!(!is_readable(&"( ".repeat(60_000)));
}
