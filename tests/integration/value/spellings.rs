//! Values arrive as they were written, and gates judge them so.

use std::fs;

use crate::support::{Finish, program};

const TOML: (&str, &str) = (
    "cluster.toml",
    "name = \"NAME\"\n[nodes.a]\nconnection = \"local\"\n",
);

/// The lines that a runbook appends to `OUT`.
fn received(runbook: &str, (name, inventory): (&str, &str), settings: &[String]) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let path = |name: &str| folder.path().join(name);
    let runbook = runbook.replace("OUT", &path("out").to_string_lossy());
    fs::write(path("test.runbook"), runbook).expect("it can be written");
    // Each cluster has a maintenance lock of its own.
    let own = folder
        .path()
        .file_name()
        .expect("it has a name")
        .to_string_lossy();
    fs::write(path(name), inventory.replace("NAME", &format!("spellings{own}"))).expect("it can be written");
    fs::write(path("out"), "").expect("it can be written");
    let output = program()
        .current_dir(folder.path())
        .env("XDG_STATE_HOME", path("state"))
        .args(["run", "test.runbook", "-i", name])
        .args(settings.iter().flat_map(|it| ["--set", it]))
        .finish();
    assert!(output.status.success(), "{output:?}");
    let text = fs::read_to_string(path("out")).expect("it can be read");
    Vec::from_iter(text.lines().map(str::to_owned))
}

#[test]
fn each_spelling_arrives_from_each_source() {
    let spellings = [
        ("0.05", "number"),
        ("22.04", "version"),
        ("2024.01.05", "version"),
        ("08:05", "ratio"),
        ("90s", "duration"),
        ("1024MB", "size"),
        ("0.005%", "percent"),
        ("007", "string"),
    ];
    let (mut head, mut body, mut settings, mut wanted) =
        (String::new(), String::new(), Vec::new(), Vec::new());
    for (at, (text, kind)) in spellings.into_iter().enumerate() {
        head += &format!(
            "param default{at}: {kind} = {text}\nparam set{at}: {kind}\n\
             fact cells{at}: table(x: {kind}) < probe \"echo x; echo {text}\" | columns >\n"
        );
        body += &format!(
            "let literal{at} = {text}\n\
             let field{at} = probe \"echo {text}\" | match \"{{x: {kind}}}\" | only | get x\n\
             let cell{at} = cells{at} | only | get x\n\
             run \"echo $literal{at} $default{at} $set{at} $field{at} $cell{at} >>OUT\"\n"
        );
        settings.push(format!("set{at}={text}"));
        wanted.push([text; 5].join(" "));
    }
    head += "param count: int = 010\n";
    body += "let json = probe \"echo [1.10,10276657743932975437,1e3,true]\" | json\nrun \"echo $count $json >>OUT\"\n";
    wanted.push("10 1.10 10276657743932975437 1e3 yes".to_owned());
    assert_eq!(
        received(&format!("{head}on a <\n{body}>\n"), TOML, &settings),
        wanted
    );
}

#[test]
fn inventories_keep_spellings() {
    let runbook = "verb set-mode(mode: string) < run \"echo $mode >>OUT\" >\n\
                   on a <\n  set-mode mode=$node.bits\n  run \"echo ${node.release} >>OUT\"\n>\n";
    let toml = "name = \"NAME\"\n[nodes.a]\nconnection = \"local\"\nbits = \"0640\"\nrelease = 1.10\n";
    let yaml = "all:\n  vars: {quorate_cluster: NAME}\n  hosts:\n    a: {ansible_connection: local, bits: 0640, release: 1.10}\n";
    let ini = "a ansible_connection=local bits=0640 release=1.10\n[all:vars]\nquorate_cluster=NAME\n";
    let json = r#"{"all": {"vars": {"quorate_cluster": "NAME"}, "hosts": {"a": {"ansible_connection": "local", "bits": "0640", "release": 1.10}}}}"#;
    for inventory in [
        ("cluster.toml", toml),
        ("hosts.yml", yaml),
        ("hosts.ini", ini),
        ("hosts.json", json),
    ] {
        assert_eq!(
            received(runbook, inventory, &[]),
            ["0640", "1.10"],
            "{inventory:?}"
        );
    }
}

#[test]
fn unreadable_text_passes_no_gate() {
    // What a probe prints, a condition, whether `require` passes, and whether `if` takes its branch.
    let cases = [
        ("5", "$x is not 0", true, true),
        (" 0", "$x is not 0", false, false),
        ("false", "$x is not no", false, false),
        ("ERROR", "$x is not 0", false, true),
        ("", "not (0 is $x)", false, true),
        ("ERROR", "$x not in [0 1]", false, true),
        (" 0", "$x not in [0 1]", false, false),
        ("up", "$x not in [0 down]", true, true),
        ("none", "$x is 0 or $x is \"none\"", true, true),
        ("ERROR", "none of ($x | match \"{n}\") have n is 0", false, true),
        (
            "ERROR",
            "($x | lines | where it is not 0 | count) is 1",
            false,
            true,
        ),
    ];
    let (mut body, mut wanted) = (String::new(), Vec::new());
    for (at, (output, condition, passes, branches)) in cases.into_iter().enumerate() {
        body += &format!(
            "on a <\n  let x = probe \"echo '{output}'\"\n  if {condition} < run \"echo if {at} >>OUT\" >\n  \
             try <\n    require ({condition})\n    run \"echo require {at} >>OUT\"\n  > else < note \"stopped\" >\n>\n"
        );
        wanted.extend(branches.then(|| format!("if {at}")));
        wanted.extend(passes.then(|| format!("require {at}")));
    }
    assert_eq!(received(&body, TOML, &[]), wanted);
}

#[test]
fn check_reports_doubtful_numbers() {
    let folder = tempfile::tempdir().expect("a folder can be made");
    let inventory =
        "all:\n  vars: {quorate_cluster: c}\n  hosts:\n    a: {ansible_connection: local, at: 22:00}\n";
    fs::write(folder.path().join("hosts.yml"), inventory).expect("it can be written");
    for (lines, wanted) in [
        ("show 2024-01-05", Some("unquoted_date")),
        ("show 2024-11-15", Some("unquoted_date")),
        ("show 10 - 20", None),
        ("show 9 / 10 * 100", Some("whole_quotient")),
        ("show 100 * (9GB / 10GB)", Some("whole_quotient")),
        ("show 9 * 100 / 10 + 5 / 2", None),
        (
            "let share = 9 / 10\nshow $share less than 0.8",
            Some("whole_quotient"),
        ),
        (
            "fact share: number < (9 / 10) >\nshow share",
            Some("whole_quotient"),
        ),
        (
            "verb tell(share: number) < show $share >\ntell (9 / 10)",
            Some("whole_quotient"),
        ),
        ("show 9 * 1.0 / 10 less than 0.8", None),
        (
            "on a < show (probe \"uname\") at least 2.9 >",
            Some("fraction_or_version"),
        ),
        ("on a < show (probe \"uname\") at least 2.9.0 >", None),
        ("param load: number = 0.5\nshow $load at least 0.25", None),
        ("on a < show $node.at >", Some("inventory_number")),
    ] {
        fs::write(folder.path().join("test.runbook"), format!("{lines}\n")).expect("it can be written");
        let arguments = ["check", "test.runbook", "-i", "hosts.yml", "--format", "json"];
        let output = program().current_dir(folder.path()).args(arguments).finish();
        let text = String::from_utf8_lossy(&output.stdout);
        assert_eq!(
            text.matches("\"code\"").count(),
            usize::from(wanted.is_some()),
            "{lines}: {text}"
        );
        assert!(text.contains(wanted.unwrap_or_default()), "{lines}: {text}");
    }
}
