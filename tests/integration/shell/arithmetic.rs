//! Numbers in the arithmetic of a pasted command. The judge is Rust's reading of a decimal integer.

use crate::local_host::{Host, quoted, told};
use crate::support::is_sampled;

/// Each says that `v` is less than 70.
const TESTS: [&str; 9] = [
    "[[ $v -lt 70 ]]",
    "[[ v -lt 70 ]]",
    "[[ -n a && ! \"${v}\" -ge 70 ]]",
    "[[ \"$(awk '{print}' value)\" -lt 70 ]]",
    "[[ $((v * 2)) -lt 140 ]]",
    "(( v < 70 ))",
    "(( $v + 0 < 70 ))",
    "{ ! (( v >= 70 )); }",
    "let \"v < 70\"",
];

const GUARDS: [&str; 5] = [
    "TEST || exit 1\nsave x",
    "die() { exit 1; }\nTEST || die\nsave x",
    "if ! TEST; then exit 1; fi\nsave x",
    "if TEST; then :; else exit 1; fi\nsave x",
    "! TEST && exit 1\nsave x",
];

/// Whether the command succeeds, and what it saves.
fn run(host: &Host, code: &str, value: &str) -> ((bool, Option<String>), String) {
    host.write("value", value);
    let ran = host.run(&format!(
        "run {}",
        quoted(&format!("set -e\nv=$(cat value)\n{code}"))
    ));
    let context = format!("{value:?} {code}: {}", told(&ran));
    ((ran.status.success(), host.take("saved")), context)
}

#[test]
fn guard_in_a_command_passes_only_on_a_decimal_integer() {
    let host = Host::new("dash");
    let guards = GUARDS
        .iter()
        .flat_map(|guard| TESTS.map(|test| guard.replace("TEST", test)));
    for code in guards {
        for value in ["5", "-5", "07", "70", "", "null", "0100", "95.5", "N/A"] {
            if !is_sampled(format!("{code} {value}")) {
                continue;
            }
            let passes = value.parse::<i64>().is_ok_and(|it| it < 70);
            let (found, context) = run(&host, &code, value);
            assert_eq!(found, (passes, passes.then(|| "[x]".to_owned())), "{context}");
        }
    }
}

#[test]
fn expansion_computes_in_decimal_or_stops() {
    for (_, host) in Host::all() {
        for (value, result) in [
            ("10", Some("[10]")),
            ("010", None),
            ("1.5", None),
            ("null", None),
            ("0", None),
        ] {
            let (found, context) = run(&host, "n=$((100 / v))\nsave $n", value);
            assert_eq!(found, (result.is_some(), result.map(str::to_owned)), "{context}");
        }
    }
}

#[test]
fn own_handling_of_a_missing_number_still_runs() {
    let host = Host::new("dash");
    for (code, value, succeeds) in [
        ("[[ $v -eq 200 ]] || { save x; exit 1; }", "", false),
        ("if [[ $v -ne 200 ]]; then save x; exit 1; fi", "null", false),
        ("trap 'save x' ERR\n[[ $v -eq 200 ]]", "500", false),
        ("[[ -z $v || $v -lt 1 ]]\nsave x", "", true),
        ("[[ ${v:-0} -lt 1 ]]\nsave x", "", true),
        ("if [[ $v -gt 0 ]]; then save y; fi\nsave x", "", true),
        ("[[ $v -eq 0644 ]]\n[ $((v & 7)) = 4 ]\nsave x", "0644", true),
        ("[ $((10#$v)) = 10 ]\nsave x", "010", true),
        ("[ $((2 $v 3)) = 6 ]\nsave x", "*", true),
        ("[[ \"$v\"000 -gt 100 ]]\nsave x", "5", true),
        ("n=$(echo $((10 / v))) || save x", "0", true),
        ("if ! (: $((v + 1))) 2>/dev/null; then save x; fi", "1.5", true),
        (
            "f() { [ $1 != -1 ] || { save y; return; }; if [[ $1 -gt 0 && -n $(f $(($1 - 1))) ]]; then :; fi; }\nf $v\nsave x",
            "1",
            true,
        ),
        ("[ $((0x$v)) = 255 ]\nsave x", "ff", true),
        (
            "for v in 1 2; do if [[ $v -eq 2 ]]; then save x; fi; done",
            "",
            true,
        ),
    ] {
        let (found, context) = run(&host, code, value);
        assert_eq!(found, (succeeds, Some("[x]".to_owned())), "{context}");
    }
}

#[test]
fn word_for_a_number_chooses_no_branch() {
    let host = Host::new("dash");
    for code in [
        "if [[ ${v:-} -gt 90 ]]; then exit 1; fi",
        "if (( 1 > 5 || v > 90 )); then exit 1; fi",
        "if (( v-- > 10 )); then exit 1; fi",
        "full() { if [[ $v -gt 90 ]]; then return 0; else return 1; fi; }\nif full; then exit 1; fi",
        "if [[ $v -gt 90 ]]; then :; elif [[ -d . ]]; then :; else exit 1; fi",
    ] {
        for value in ["null", "95.5"] {
            let (found, context) = run(&host, &format!("{code}\nsave x"), value);
            assert_eq!(found, (false, None), "{context}");
        }
    }
}

#[test]
fn misspelled_variable_under_set_u_stops() {
    let host = Host::new("dash");
    for (name, succeeds) in [
        ("DAYS", true),
        ("DAY", false),
        ("AYS", false),
        ("DAY == 0", false),
        ("count += 1", true),
    ] {
        host.write(
            "it.runbook",
            &format!("on a < run 'set -eu; DAYS=7; save $(({name} * 24))' >"),
        );
        let ran = host.finish(
            crate::support::program(),
            &["run", "it.runbook", "--format", "json"],
        );
        assert_eq!(ran.status.success(), succeeds, "{}", told(&ran));
    }
}
