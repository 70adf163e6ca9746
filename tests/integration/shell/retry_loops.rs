//! A pasted loop that gives up must not look like one that has succeeded. bash is the judge.

use std::process::Command;

use crate::local_host::{Host, quoted};

/// `ASK` is the attempt.
const LOOPS: [&str; 14] = [
    "n=0; until ASK; do sleep 0; n=$((n + 1)); [ $n -ge 2 ] && break; done",
    "for i in 1 2; do if ASK >log.$i; then break; fi; sleep 0; done",
    "for i in 1 2; do if ASK; then break; fi; echo \"try $i failed\"; done",
    "for i in 1 2; do ASK && break || sleep 0; done",
    "for i in 1 2; do ASK && break || true; done",
    "for i in {1..2}; do if ASK; then break; fi; echo \"try $i\"; sleep 0; done",
    "for i in 1 2; do if ASK; then exit 0; else sleep 0; fi; done",
    "for ((i = 0; i < 2; i++)); do if ASK; then break; fi; sleep 0; done",
    "n=0; until ASK || [ $n -ge 2 ]; do n=$((n + 1)); sleep 0; done",
    "n=0; while ! ASK && [ $n -lt 2 ]; do n=$((n + 1)); sleep 0; done",
    "n=0; until ASK; do n=$((n + 1)); [ $n -lt 2 ] || break; sleep 0; done",
    "n=0; until ASK; do n=$((n + 1)); [ $n -lt 2 ] || exit 1; sleep 0; done",
    "n=0; while :; do if ASK; then break; fi; n=$((n + 1)); [ $n -lt 2 ] || break; sleep 0; done",
    "die() { exit 1; }; for i in 1 2; do if ASK; then break; fi; [ $i -lt 2 ] || die; sleep 0; done",
];

const ENDINGS: [&str; 8] = [
    "; fine || exit 1",
    "; [ -d bin ] || mkdir bin",
    "",
    " || exit 1",
    "; echo up; fine",
    "; ASK",
    "; fine; if ! ASK; then exit 1; fi",
    "; echo late; exit 1",
];

fn warns(host: &Host, code: &str) -> bool {
    let findings = host.findings(&format!("run {}", quoted(code)));
    assert!(
        findings.iter().all(|it| it == "lost_status"),
        "{code}: {findings:?}"
    );
    !findings.is_empty()
}

#[test]
fn check_warns_if_a_loop_that_gives_up_ends_with_0() {
    let host = Host::new("dash");
    for turns in LOOPS {
        for ending in ENDINGS {
            for attempt in ["fails now", "test -e missing"] {
                let code = format!("set -e; {turns}{ending}").replace("ASK", attempt);
                let is_silent = host.finish(Command::new("bash"), &["-c", &code]).status.success();
                assert_eq!(warns(&host, &code), is_silent, "{code}");
            }
        }
    }
}

#[test]
fn loop_that_may_end_without_success_draws_no_warning() {
    let host = Host::new("dash");
    for code in [
        "for i in 1 2; do if fine; then break; fi; sleep 1; done || true",
        "for i in 1 2; do if fine; then ok=1; break; fi; sleep 1; done; save; [ -n \"$ok\" ]",
        "for i in 1 2; do kill -0 77 || break; sleep 1; done; kill -9 77 || true",
        "for f in a b; do [ -e stop ] && break; save $f; sleep 1; done",
        "for f in a b; do if [ -e $f ]; then break; fi; done",
        "for i in 1 2; do fine; sleep 1; done",
        "true && for i in 1 2; do if fine; then break; fi; sleep 1; done || true",
        "for i in 1 2; do if fine; then exit 0; fi; sleep 1; done; tail log; exit 1",
        "for i in 1 2; do test -e f && break; [ $i -lt 2 ] && sleep 1; done",
        "for f in a b; do x=$f; if test -e $x; then break; fi; done",
        "until fine; do sleep 1; done",
        "until fine || [ -e other ]; do sleep 1; done",
        "for i in 1 2; do while :; do if fine; then break; fi; sleep 1; done; done",
    ] {
        assert!(!warns(&host, &format!("set -e; {code}")), "{code}");
    }
}
