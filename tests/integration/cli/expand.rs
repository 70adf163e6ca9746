//! `quorate expand`.

use super::*;

#[test]
fn a_runbook_becomes_a_shell_script() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "runbook drill\nparam greeting: string \"the text\"\nlocally < run \"echo it-is-$greeting # if locked\" >\n",
    );
    place
        .run(&["expand", "a.runbook"])
        .ends(2)
        .complains("greeting")
        .complains("the text");
    // Its nodes are nowhere, so none of them holds a lock.
    let alone = ["--without-lock", "nobody else is here"];
    let expand = |words: &[&str]| place.run(&[["expand"].as_slice(), words, &alone].concat());
    let told = expand(&["a.runbook", "--set", "greeting=said"]);
    told.ends(0)
        .prints("# IT TAKES NO MAINTENANCE LOCK: nobody else is here\n")
        .prints("#!/bin/sh\n# drill, for the cluster pcs1\n")
        .prints("# How to run it:  sh FILE [greeting=VALUE]")
        .prints("# a.runbook:3  ")
        .prints("greeting='said'\n");
    assert_eq!(told.err, "");
    let script = place.write("a.sh", &told.out);
    let run = |words: &[&str]| {
        let output = Command::new("sh").arg(&script).args(words).output();
        Told::of(words, output.expect("there is a shell"))
    };
    run(&[]).ends(0).prints("it-is-said");
    run(&["greeting=two words"]).ends(0).prints("it-is-two words");
    run(&["wort=x"]).ends(2).complains("wort=x: no such parameter");
    // A parameter may not be what the runbook's type does not allow.
    place.write(
        "b.runbook",
        "runbook b\nparam count: int = 1\nlocally < run \"echo $count\" >\n",
    );
    let told = expand(&["b.runbook"]);
    let script = place.write("b.sh", &told.ends(0).out);
    let output = Command::new("sh").arg(&script).arg("count=many").output();
    Told::of(&["count=many"], output.expect("there is a shell"))
        .ends(2)
        .complains("parameter count:");
}

#[test]
fn a_script_that_could_not_take_the_lock_is_not_written() {
    let place = Place::new();
    let lock = "\n[lock]\netcd = \"http://127.0.0.1:2379\"\n";
    place.write("cluster.toml", format!("{INVENTORY}{lock}"));
    place.write("a.runbook", "on node1 < run \"true\" >\n");
    let told = place.run(&["expand", "a.runbook"]);
    told.ends(3)
        .complains("is stored in etcd, so a plain shell script cannot take the lock")
        .complains("--without-lock");
    assert_eq!(told.out, "");
    place
        .run(&["expand", "a.runbook", "--without-lock", " "])
        .ends(2)
        .complains("give a reason");
    place
        .run(&["expand", "a.runbook", "--without-lock", "etcd is gone"])
        .ends(0)
        .prints("# IT TAKES NO MAINTENANCE LOCK: etcd is gone\n");
    place.write("b.runbook", "on node1 < show probe \"true\" >\n");
    place.run(&["expand", "b.runbook"]).ends(0);
    // Nothing answers there, and a run must not start without the lock.
    place.write(
        "cluster.toml",
        format!("{INVENTORY}{}", lock.replace("2379", "1")),
    );
    place
        .run(&["run", "a.runbook"])
        .ends(7)
        .complains("cannot be taken: etcd does not answer")
        .complains("etcd: http://127.0.0.1:1");
}

#[test]
fn what_does_not_check_is_not_expanded() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write("a.runbook", "on mds_nodes < stop pstorage-mdsd >\n");
    let told = place.run(&["expand", "a.runbook"]);
    told.ends(3).complains("a majority (2) must stay up");
    assert_eq!(told.out, "");
    place.run(&["expand", "nowhere.runbook"]).ends(2);
    place
        .run(&["expand", "a.runbook", "--limit", "node9"])
        .ends(2)
        .complains("node9");
}

#[test]
fn an_expanded_script_says_what_it_lacks() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "locally < let health = probe \"echo '{}'\" | json; show $health >\n",
    );
    let told = place.run(&["expand", "a.runbook"]);
    let script = place.write("a.sh", &told.ends(0).out);
    let programs = place.folder.path().join("programs");
    std::fs::create_dir(&programs).expect("a folder in it");
    for name in ["awk", "timeout", "ssh", "mktemp"] {
        place.write(&format!("programs/{name}"), "#!/bin/sh\n");
        let path = programs.join(name);
        let may_run = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(path, may_run).expect("it is ours");
    }
    let output = Command::new("/bin/sh")
        .arg(&script)
        .env("PATH", &programs)
        .output();
    Told::of(&["a.sh"], output.expect("there is a shell"))
        .ends(2)
        .complains("this script needs jq, which is not installed here");
}

#[test]
fn a_script_starts_a_service_in_one_line_and_relays_its_daemon() {
    let place = Place::new();
    place.write("cluster.toml", "name = \"web\"\n[groups]\nweb = \"w[1-5]\"\n");
    place.write(
        "a.runbook",
        "service app < on web; command \"service app $action\" >\non web < start app >\n",
    );
    place
        .run(&["expand", "a"])
        .ends(0)
        .prints("\n    serially \"$web\" start_service app 'service app start'\n")
        .prints("\nrelay_program() {\n");
}

/// The files of `--dir`, each with its text.
fn expand_to_folder(place: &Place, words: &[&str]) -> [String; 3] {
    place
        .run(&[&["expand"], words, &["--dir", "out"]].concat())
        .ends(0);
    let read = |name: &str| std::fs::read_to_string(place.folder.path().join("out").join(name)).expect(name);
    ["run.sh", "guards.sh", "quorate-runtime.sh"].map(read)
}

const STORAGE: &str =
    "name = \"pcs1\"\nsystem = \"pstorage\"\n[groups]\nmds_nodes = \"node[1-5]\"\ncs_nodes = \"node[1-6]\"\n";

#[test]
fn the_part_to_review_is_short_and_the_runtime_is_always_the_same() {
    let place = Place::new();
    place.write("cluster.toml", STORAGE);
    place.write("one.runbook", "on all_nodes in parallel < run \"uptime\" >\n");
    let [long, guards, runtime] = expand_to_folder(&place, &["network-maintenance"]);
    assert!(long.lines().count() <= 220, "{long}");
    assert!(
        long.contains("serially \"$mds_nodes\" stop_service pstorage_mdsd 'service pstorage-mdsd stop' &&\n")
    );
    assert!(long.contains("wait_until healthy up-to 10m\n"));
    assert!(
        guards.contains("\n#   guard quorum"),
        "the source of a guard is above its code"
    );
    let [short, _, same] = expand_to_folder(&place, &["one"]);
    assert!(short.lines().count() <= 50, "{short}");
    assert!(runtime == same);
    place.write(
        "cluster.toml",
        "name = \"kv\"\nbecome = true\n[groups]\netcd_nodes = \"n[1-3]\"\n",
    );
    let words = [
        "etcd-rolling-restart",
        "--without-lock",
        "alone",
        "--limit",
        "n2",
        "--override",
        "healthy=drill",
    ];
    let [other, _, same] = expand_to_folder(&place, &words);
    assert!(runtime == same);
    for line in [
        "IT OVERRIDES healthy: drill",
        "It is limited to n2.",
        "timeout, mktemp, sha256sum.",
        "Only `quorate run` keeps a journal",
    ] {
        assert!(other.contains(line), "{line}: {other}");
    }
}

#[test]
fn run_sh_refuses_files_that_were_changed() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "param word: string = \"hello\"\nlocally < run \"echo said-$word\" >\n",
    );
    let run = || {
        // It finds its files from any folder.
        let mut command = Command::new(place.folder.path().join("out/run.sh"));
        Told::of(
            &["run.sh"],
            command
                .arg("word=this")
                .current_dir("/")
                .output()
                .expect("it may be started"),
        )
    };
    for name in ["guards.sh", "quorate-runtime.sh"] {
        let files = expand_to_folder(&place, &["a", "--without-lock", "alone"]);
        run().ends(0).prints("said-this");
        let text = &files[if name == "guards.sh" { 1 } else { 2 }];
        place.write(&format!("out/{name}"), format!("{text}echo said-more\n"));
        let told = run();
        told.ends(2)
            .complains(&format!("{name} is missing or has changed"));
        assert_eq!(told.out, "");
    }
}

#[test]
fn a_folder_keeps_files_that_somebody_else_wrote() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write("a.runbook", "on node1 < run \"true\" >\n");
    let own = place.write("guards.sh", "echo mine\n");
    place
        .run(&["expand", "a", "--dir", "."])
        .ends(2)
        .complains("was not generated by quorate");
    assert_eq!(std::fs::read_to_string(own).expect("it is there"), "echo mine\n");
    assert!(!place.folder.path().join("run.sh").exists());
    place
        .run(&["expand", "a", "--dir", "a.runbook"])
        .ends(2)
        .complains("cannot write a.runbook");
}

#[test]
fn local_commands_keep_the_environment_of_whoever_starts_the_script() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    place.write(
        "a.runbook",
        "param KUBECONFIG: string = \"given\"\nparam http_proxy: string = \"too\"\n\
         locally < run \"echo $KUBECONFIG $http_proxy && printenv KUBECONFIG http_proxy LC_ALL\" >\n",
    );
    let told = place.run(&["expand", "a", "--without-lock", "alone"]);
    let mut command = Command::new("sh");
    command.arg(place.write("a.sh", &told.ends(0).out));
    command.envs([
        ("KUBECONFIG", "mine"),
        ("http_proxy", "ours"),
        ("LC_ALL", "C.UTF-8"),
    ]);
    Told::of(&["a.sh"], command.output().expect("there is a shell"))
        .ends(0)
        .prints("    given too\n    mine\n    ours\n    C.UTF-8\n");
}
