//! `quorate plan`, `diff` and `doc`.

use super::*;

#[test]
fn a_plan_shows_a_budget_that_is_the_only_guard() {
    let place = Place::new();
    place.write("a.runbook", "service app < on cs_nodes; command \"app $action\"; may lose 1 node >\non cs_nodes < restart app >\n");
    place
        .run(&["plan", "a", "--sim"])
        .ends(0)
        .prints("  # guard: app may lose 1 node at a time, this node included\n  app restart\n");
}

#[test]
fn a_markdown_page_is_a_runbook() {
    let place = Place::new();
    let page = "# Restart\n\nAsk first.\n\n```quorate\nrunbook restart\n```\n\n## Look\n\n```quorate\non a < run \"true\" >\n```\n\n\
                ```sh\nrm -rf /\n```\n\n## Go on\n\n```quorate\nmanual \"look at it\"\non a < run \"echo   b\" >\n```\n";
    place.write("page.md", page);
    place.write(
        "cluster.toml",
        "name = \"page\"\n[nodes]\na = { connection = \"local\" }\n",
    );
    place
        .run(&["check", "page.md"])
        .ends(0)
        .prints("page.md: nothing wrong");
    place.run(&["plan", "page.md"]).ends(0).prints(
        "# == Look\n# on a:\n  true\n\n# == Go on\n# the run waits while you do this by hand: look at it\n# on a:\n  echo   b\n",
    );
    place.run(&["fmt", "--check", "page.md"]).ends(0);
    place
        .run(&["run", "page.md"])
        .ends(8)
        .prints("note: Look")
        .prints("note: Go on");
    // It is the same page that is resumed, also where the file is gone.
    std::fs::remove_file(place.folder.path().join("page.md")).expect("it is there");
    let resumed = place.run(&["resume", "--answer", "manual-1=yes"]);
    resumed.ends(0);
    assert!(!resumed.out.contains("run true"), "{}", resumed.out);
    place.write("broken.md", page.replace("run \"true\"", "rn \"true\""));
    place
        .run(&["check", "broken.md"])
        .ends(3)
        .complains("broken.md:12");
}

#[test]
fn a_runbook_becomes_a_page() {
    let place = Place::new();
    // Neither a block nor a mark in the comment is part of the runbook.
    let runbook = "#!/usr/bin/quorate\n## Say <hello>.\n##\n## ```quorate\n## on node2 < run \"false\" >\n## ```\nrunbook hello\n\n\
                   param whom: string \"who | which\"\nparam loud: bool = no\n\non node1 <\n  run \"echo $whom\"\n  \
                   if $loud < run \"beep\" >\n  undo < run \"echo bye\" >\n  require healthy else \"not `well`\"\n>\n";
    place.write("hello.runbook", runbook);
    let page = place.run(&["doc", "hello", "--sim"]);
    page.ends(0)
        .prints("quorate run hello --set whom=WHOM\n")
        .prints("| `whom` | who &#124; which | `string` | required |\n| `loud` |  | `bool` | `no` |\n")
        .prints("if $loud is true:\n")
        .prints("\n    beep\n")
        .prints("* `healthy`: Every server is up")
        .prints("runs the rollback steps")
        .prints("* not \\`well\\`\n");
    place.write("hello.md", &page.out);
    let plan = |file: &str| place.run(&["plan", file, "--sim", "--set", "whom=you"]).out;
    assert_eq!(plan("hello.md"), plan("hello.runbook"));
    // A page is one already.
    assert_eq!(place.run(&["doc", "hello.md", "--sim"]).out, page.out);
    for file in ["hello", "hello.md"] {
        place
            .run(&["doc", file, "--sim", "--format", "html"])
            .ends(0)
            .prints("<h1>hello</h1>")
            .prints("<p>Say &lt;hello&gt;.")
            .prints("<td>who | which</td>");
    }
    place
        .run(&["doc", "hello", "--set", "woh=me"])
        .ends(2)
        .complains("whom");
}

#[test]
fn two_plans_are_compared() {
    let place = Place::new();
    place.write("old.runbook", "on node1 < run \"true\" >\n");
    place.write(
        "new.runbook",
        "param what: string = \"b\"\n# The same and more.\non node1 <\n  run \"true\"\n  run \"echo $what\"\n>\n",
    );
    place
        .run(&["diff", "old.runbook", "new.runbook", "--sim", "--set", "what=c"])
        .ends(1)
        .prints("--- old.runbook\n+++ new.runbook\n")
        .prints("\n   true\n+  echo c\n");
    place
        .run(&["diff", "old.runbook", "old.runbook", "--sim"])
        .ends(0)
        .prints("No change in behaviour.");
    place
        .run(&["diff", "old.runbook", "new.runbook", "--sim", "--set", "other=c"])
        .ends(2)
        .complains("neither version has a parameter `other`");
}

#[test]
fn page_warns_when_a_failed_run_cannot_be_resumed() {
    let place = Place::new();
    place.write(
        "host.runbook",
        "on node1 < run \"true\"; undo < run \"true\" > >\n",
    );
    place.write(
        "whole.runbook",
        "undo < on node1 < run \"true\" > >\non node1 < run \"true\" >\n",
    );
    let warns = |name: &str| {
        let page = place.run(&["doc", name, "--sim"]);
        page.ends(0).out.contains("the run cannot be resumed")
    };
    assert!(warns("whole") && !warns("host"));
}

#[test]
fn plan_shows_a_probe_whose_value_is_unused() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "let v = on node[1-3] < probe 'verify' expect=/ok/ >\non node1 < show (probe 'df'); run 'wipe' >",
    );
    place
        .run(&["plan", "a", "--sim"])
        .ends(0)
        .prints("# checks that `verify` succeeds on node[1-3] and its output matches /ok/\n")
        .prints("  # checks that `df` succeeds\n");
}
