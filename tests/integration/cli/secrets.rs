//! The secrets of vaults, of `[variables]` and of a `let` reach their host, and nothing else.

use super::*;
use crate::support::files_below;

const SECRET: &str = "c0rrect-horse/battery";

impl Place {
    /// All that these commands have printed, and all that is stored about runs.
    fn traces(&self, told: &[Told]) -> String {
        let printed = told.iter().map(|told| format!("{}{}", told.out, told.err));
        let stored = files_below(&self.folder.path().join("state")).into_iter();
        let stored =
            stored.map(|file| String::from_utf8_lossy(&std::fs::read(file).unwrap_or_default()).into_owned());
        printed.chain(stored).collect()
    }

    fn with_variable(variable: &str) -> Place {
        let place = Place::new();
        let own = place.folder.path().file_name().expect("it has a name").display();
        let nodes = "groups.web = 'a'\nnodes.a.connection = 'local'";
        place.write("cluster.toml", format!("name = 'c{own}'\n{nodes}\n{variable}"));
        place.write("safe", format!("{SECRET}\nlogin: shop\n"));
        place
    }
}

#[test]
fn a_variable_is_read_from_its_source_and_masked() {
    let variables = [
        "variables.licence = { env = 'LICENCE' }",
        "variables.licence = { file = 'safe' }",
        "variables.licence = { command = 'cat safe' }",
        "variables = { licence = 'none', web.licence = { file = 'safe' } }",
    ];
    for variable in variables {
        let place = Place::with_variable(variable);
        place.write("it.j2", "{{ licence | b64encode }}");
        place.write(
            "it.runbook",
            r#"on a < run "echo $licence | tee plain"; template "it.j2" to "coded" >"#,
        );
        let commands = [
            &["run", "it", "--dry-run"][..],
            &["run", "it", "-v"],
            &["expand", "it"],
            &["plan", "it"],
            &["show"],
        ];
        let told = commands.map(|words| place.run_with(&[("LICENCE", SECRET)], words));
        told.iter().for_each(|told| _ = told.ends(0));
        assert_eq!(place.read("plain"), Some(format!("{SECRET}\n")), "{variable}");
        let coded = place.read("coded").expect("it is rendered");
        let traces = place.traces(&told);
        assert!(!traces.contains(SECRET) && !traces.contains(&coded), "{variable}");
    }
}

#[test]
fn a_variable_that_cannot_be_read_stops_only_what_uses_it() {
    let place = Place::with_variable(
        "variables = { licence = { env = 'UNSET' }, asked = { command = 'touch ran; echo it' } }",
    );
    place.write(
        "uses.runbook",
        r#"on a < run "touch began"; run "echo $licence $asked" >"#,
    );
    for words in [
        &["check", "uses"][..],
        &["plan", "uses"],
        &["run", "uses", "--sim"],
    ] {
        place.run(words).ends(0);
    }
    assert_eq!(place.read("ran"), None);
    place.run(&["run", "uses"]).ends(3);
    assert_eq!(place.read("began"), None);
    place.run(&["on", "a", "true"]).ends(0);
}

#[test]
fn a_vault_is_masked_but_for_what_is_shown_anyway() {
    let place = Place::with_project();
    place.write("printed", "Tr0ub4dor/xyz LIC-9f8e7d postgres shopd 5432\n");
    place.write("it.runbook", r#"on w1 < run "cat printed # of shopd" >"#);
    let told = place.run(&["run", "it", "-v", "--vault-password-file", "password"]);
    told.ends(0);
    let traces = place.traces(&[told]);
    assert!(
        traces.contains("*** *** postgres shopd 5432")
            && !traces.contains("Tr0ub4dor")
            && !traces.contains("LIC-9f")
    );
}

#[test]
fn a_let_with_the_name_of_a_secret_is_masked() {
    let values = [
        r#"locally < probe "cat safe" > | lines | first"#,
        r#"on any web < run "head -n 1 safe" >"#,
        r#"on any web < probe "head -n 1 safe" >"#,
    ];
    for value in values {
        let place = Place::with_variable("");
        place.write(
            "it.runbook",
            format!("let db_password = {value}\non a < run \"echo $db_password | tee plain\" >"),
        );
        let told = [
            &["run", "it", "-v"][..],
            &["run", "it", "--format=json"],
            &["show"],
        ]
        .map(|words| place.run(words));
        told.iter().for_each(|told| _ = told.ends(0));
        assert_eq!(place.read("plain"), Some(format!("{SECRET}\n")), "{value}");
        assert!(!place.traces(&told).contains(SECRET), "{value}");
    }
}

#[test]
fn a_resume_reads_the_secret_of_a_let_again_or_sends_none() {
    // The command of the `let`, whether the secret is rotated, and whether the last step may get it.
    let cases = [
        ("probe", false, true),
        ("probe", true, false),
        ("run", false, false),
    ];
    for (word, is_rotated, is_sent) in cases {
        let place = Place::with_variable("");
        place.write(
            "it.runbook",
            format!(
                "on a <\nlet db_password = {word} \"head -n 1 safe\"\nrun \"echo $db_password >>first\"\n\
                 run \"test -e ready\"\nrun \"touch middle\"\nrun \"echo $db_password >last\"\n>"
            ),
        );
        let failed = place.run(&["run", "it"]);
        failed.ends(1);
        place.write("ready", "");
        if is_rotated {
            place.write("safe", "an0ther-one/entirely\n");
        }
        let resumed = place.run(&["resume", "--yes"]);
        let line = Some(format!("{SECRET}\n"));
        assert_eq!(
            resumed.code == Some(0),
            is_sent,
            "{word} {is_rotated}: {}{}",
            resumed.out,
            resumed.err
        );
        assert_eq!(place.read("first"), line);
        assert!(
            place.read("middle").is_some(),
            "{word} {is_rotated}: {}",
            resumed.err
        );
        assert_eq!(place.read("last"), line.filter(|_| is_sent));
        assert!(!place.traces(&[failed, resumed]).contains(SECRET));
    }
}

#[test]
fn the_file_of_long_output_has_no_secret() {
    let place = Place::with_variable("");
    place.write(
        "it.runbook",
        r#"on a < let api_token = probe "head -n 1 safe"; run "seq 300000; cat safe" >"#,
    );
    let told = place.run(&["run", "it"]);
    told.ends(0);
    let traces = place.traces(&[told]);
    assert!(traces.contains("300000\n***") && !traces.contains(SECRET));
}
