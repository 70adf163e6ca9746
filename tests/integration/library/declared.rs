//! The module that quorate writes for a service of the inventory.

use std::time::Duration;

use quorate::inventory::DeclaredService;
use quorate::library::{stdlib, write_declared_module};

use crate::support::{Finish, assert_golden, data, program};

fn shop() -> DeclaredService {
    DeclaredService {
        name: "shop".to_owned(),
        group: "web".to_owned(),
        may_lose: "1".to_owned(),
        ..DeclaredService::default()
    }
}

/// Each combination of the optional keys, and one service whose commands need care.
fn services() -> Vec<DeclaredService> {
    let combinations = (0..32).map(|keys| {
        let has = |key: u8| keys & (1 << key) != 0;
        DeclaredService {
            unit: has(0).then(|| "shop@1.service".to_owned()),
            works: has(1).then(|| "curl -f localhost".to_owned()),
            pool: has(2).then(|| ("lb off".to_owned(), "lb on".to_owned())),
            watch: has(3).then_some(Duration::from_secs(90)),
            start_limit: has(4).then_some(Duration::from_secs(20)),
            ..shop()
        }
    });
    let quoted = DeclaredService {
        works: Some("test \"$(ask '{node}' -f '{{.State}}')\" = \\{% \n true".to_owned()),
        pool: Some(("lb off {node}".to_owned(), "lb on \"{node}\"".to_owned())),
        ..shop()
    };
    combinations.chain([quoted]).collect()
}

#[test]
fn each_combination_of_keys_has_its_module() {
    let modules: Vec<String> = services()
        .iter()
        .map(|service| write_declared_module(service, "shop"))
        .collect();
    assert_golden(&data("golden/declared_modules.txt"), &modules.join("\n"));
}

#[test]
fn a_declared_pool_has_the_risk_of_a_balancer() {
    let risk_in = |module: &str| {
        let (_, from_risk) = module.split_once("\nrisk down").expect("it has one");
        let (risk, _) = from_risk.split_once(" service=").expect("it names its service");
        risk.to_owned()
    };
    assert_eq!(
        risk_in(&write_declared_module(&shop(), "shop")),
        risk_in(stdlib("haproxy").expect("it is shipped"))
    );
}

#[test]
fn the_plan_and_the_summary_tell_of_a_watch_that_is_off() {
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).expect("it is ours");
    write("r.runbook", "on web serially < restart shop >");
    for (watch, is_off) in [("0s", true), ("1s", false)] {
        let service = format!("[services.shop]\non = 'web'\nunit = 'shop'\nwatch = '{watch}'\n");
        write(
            "cluster.toml",
            &format!("name = 'c'\n[groups]\nweb = 'w[1-3]'\n{service}"),
        );
        for words in [
            &["plan", "r.runbook"][..],
            &["run", "r.runbook", "--sim", "--yes"],
        ] {
            let output = program().current_dir(folder.path()).args(words).finish();
            assert!(output.status.success(), "{output:?}");
            let printed = String::from_utf8_lossy(&output.stdout);
            assert_eq!(printed.contains("`watch` is 0s"), is_off, "{printed}");
        }
    }
}
