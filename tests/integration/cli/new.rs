//! `quorate new`, and what comes with quorate.

use super::*;
use crate::pty::Terminal;

#[test]
fn what_comes_with_quorate_runs_from_any_folder() {
    let place = Place::new();
    place
        .run(&["runbooks"])
        .ends(0)
        .prints("update-nodes")
        .prints("one_mds_down");
    place
        .run(&["run", "network-maintenance", "--sim", "--yes", "-q"])
        .ends(0);
    place
        .run(&["run", "etcd-rolling-restart.runbook", "--sim=etcd", "-q"])
        .ends(0);
    place
        .run(&["run", "update-node", "--sim"])
        .ends(2)
        .complains("did you mean `update-nodes`?");
    place
        .run(&["runbooks", "update-nodes", "lag", "--to", "."])
        .ends(0);
    // A file of that name is meant before what comes with quorate, and is never replaced.
    place.write("update-nodes", "note \"my own\"\n");
    place
        .run(&["run", "update-nodes", "--sim"])
        .ends(0)
        .prints("my own");
    place
        .run(&["runbooks", "lag", "--to", "."])
        .ends(2)
        .complains("already exists");
    place
        .run(&["runbooks", "nosuch", "--to", "."])
        .ends(2)
        .complains("is not shipped with quorate");
}

#[test]
fn a_new_runbook_works_as_it_is() {
    let inventories = [
        (
            "storage",
            "name = \"s\"\nsystem = \"pstorage\"\n[groups]\nmds_nodes = \"n[1-5]\"\ncs_nodes = \"n[1-5]\"\n",
        ),
        (
            "kv",
            "name = \"kv\"\nsystem = \"etcd\"\n[groups]\netcd_nodes = \"n[1-3]\"\n",
        ),
        ("web", "name = \"web\"\n[groups]\nweb = \"w[1-2]\"\n"),
    ];
    for (name, inventory) in inventories {
        let place = Place::new();
        place.write("it.toml", inventory);
        place
            .run(&["new", name, "-i", "it.toml"])
            .ends(0)
            .complains("Try it");
        place.run(&["check", name, "-i", "it.toml"]).ends(0);
        place.run(&["run", name, "-i", "it.toml", "--sim", "-q"]).ends(0);
        place.run(&["rehearse", name, "-i", "it.toml", "--sim"]).ends(0);
        place
            .run(&["new", name, "-i", "it.toml"])
            .ends(2)
            .complains("already exists");
    }
    let place = Place::new();
    place
        .run(&["new", "../evil"])
        .ends(2)
        .complains("lowercase letters");
}

#[test]
fn a_new_runbook_is_tried_on_the_inventory_that_was_found() {
    let place = Place::new();
    place.write("cluster.toml", "name = \"web\"\n[groups]\nweb = \"w[1-2]\"\n");
    place.run(&["new", "a"]).ends(0).complains("cluster.toml --sim");
}

/// The names in the list of commands. A description that continues is indented further.
fn commands_in(help: &str) -> impl Iterator<Item = &str> {
    let lines = help.lines().take_while(|line| *line != "Options:");
    let names = lines.filter_map(|line| line.strip_prefix("  ")?.split(' ').next());
    names.filter(|name| !name.is_empty())
}

#[test]
fn every_help_fits_80_columns() {
    let place = Place::new();
    let overview = place.run(&["--help"]);
    let mut helps = overview.out.clone();
    for command in commands_in(&overview.out) {
        for flag in ["-h", "--help"] {
            helps.push_str(&place.run(&[command, flag]).ends(0).out);
        }
    }
    let wide = Vec::from_iter(helps.lines().filter(|line| line.chars().count() > 80));
    assert!(wide.is_empty(), "{wide:#?}");
}

/// The terminal marks each row that it had to break itself.
#[test]
fn status_and_the_prompts_help_break_between_words() {
    let place = Place::new();
    let start = |command| {
        Terminal::start(
            (100, 80),
            place.folder.path(),
            &[command, "--sim=etcd_member_down"],
            &[],
        )
    };
    let mut status = start("status");
    status.until("the last line", |screen| screen.contains("lock  "));
    let mut prompt = start("repl");
    prompt.until("the prompt", |screen| screen.contains("SIMULATED>"));
    prompt.press(":help\r");
    prompt.until("the last command", |screen| screen.contains("?NAME"));
    for terminal in [status, prompt] {
        let is_broken = (0..100).any(|row| terminal.cells().row_wrapped(row));
        assert!(!is_broken, "{}", terminal.screen());
    }
}

#[test]
fn each_subcommand_has_a_man_page_and_completions() {
    let place = Place::new();
    let help = place.run(&["--help"]);
    let commands = commands_in(&help.out);
    place.run(&["man-pages", "."]).ends(0);
    let scripts = ["bash", "zsh", "fish"].map(|shell| place.run(&["completions", shell]).out.clone());
    let mut count = 0;
    for command in commands {
        let page = place.folder.path().join(format!("quorate-{command}.1"));
        assert!(page.exists(), "{command}");
        assert!(scripts.iter().all(|script| script.contains(command)), "{command}");
        count += 1;
    }
    assert!(count > 10, "{}", help.out);
}
