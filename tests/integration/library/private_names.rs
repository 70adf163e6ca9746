//! A standard module's names with a leading `_` are its own.

use quorate::Project;
use quorate::library::MODULES;

fn checks(runbook: &str) -> bool {
    !Project::simulated().check_text("it", runbook).has_errors()
}

#[test]
fn runbook_sees_a_fact_unless_it_begins_with_an_underscore() {
    for (fact, is_visible) in [
        ("old-code(yes)", true),
        ("packages.old-code(yes)", true),
        ("_version-changes([a])", false),
        ("packages._version-changes([a])", false),
    ] {
        let runbook = format!("use packages\non node1 < show ({fact}) >");
        assert_eq!(checks(&runbook), is_visible, "{fact}");
    }
}

#[test]
fn runbook_may_declare_each_private_name() {
    let mut count = 0;
    for module in MODULES {
        let facts = module.text.lines().filter_map(|it| it.strip_prefix("fact _"));
        for name in facts.filter_map(|it| it.split([':', '(']).next()) {
            let runbook = format!(
                "use {}\nfact _{name}: int < 1 >\nrequire (_{name} is 1)",
                module.name
            );
            let problems = Project::simulated().check_text("it", &runbook);
            let mut errors = problems.iter().filter(|it| it.is_error());
            // The example cluster has only the groups of the storage.
            assert!(errors.all(|it| it.code().ends_with("_group")), "{runbook}");
            count += 1;
        }
    }
    assert!(count > 5);
}
