//! `copy`, `fetch` and `on` with real files and pipes, on nodes that are this machine.

use crate::support::transfers::run_case;
use crate::support::{data, files_below};

const NODES: &str = "[nodes.\"n[1-2]\"]\nconnection = \"local\"";

fn assert_cases(is_chosen: impl Fn(&str) -> bool, programs: &[(&str, &str)]) {
    let mut cases = files_below(&data("transfers"));
    cases.retain(|case| {
        let name = case.file_name().expect("it has a name").to_string_lossy();
        name.ends_with(".sh") && is_chosen(&name)
    });
    assert!(!cases.is_empty());
    let failures = cases
        .iter()
        .filter(|case| {
            let is_always_tried = programs.is_empty() && **case == cases[0];
            is_always_tried || crate::support::is_sampled(format!("{} {programs:?}", case.display()))
        })
        .filter_map(|case| run_case(case, NODES, programs, None).err());
    let failures: Vec<String> = failures.collect();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn files_arrive_exactly() {
    assert_cases(|name| !name.starts_with("on_"), &[]);
}

#[test]
fn on_behaves_as_ssh() {
    assert_cases(|name| name.starts_with("on_"), &[]);
}

#[test]
fn files_arrive_with_other_shells_and_awks() {
    let is_chosen = |name: &str| {
        ["any_name", "links", "only_changed"]
            .iter()
            .any(|it| name.starts_with(it))
    };
    assert_cases(is_chosen, &[("sh", "bash"), ("awk", "gawk")]);
    assert_cases(is_chosen, &[("sh", "busybox"), ("awk", "busybox")]);
}
