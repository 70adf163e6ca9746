//! In `tests/data/host_differences.txt`, `== TITLE` begins a case. `---` separates the readings, whose tabs are written as
//! `;`. The last part lists the differences that the last reading must show.

use super::{Differences, Excuse, Health, HostState, RestartedUnit};

fn reading(lines: &str) -> HostState {
    let text = format!("boot one 1000\nsystemd running\nephemeral 32768 60999\n{lines}\nend");
    HostState::read(&text.replace("unit ", "unit \t").replace(';', "\t")).expect("it is complete")
}

#[test]
fn only_losses_are_differences() {
    for case in include_str!("../../../../../tests/data/host_differences.txt")
        .split("== ")
        .skip(1)
    {
        let (title, rest) = case.split_once('\n').expect("a title and readings");
        let parts = Vec::from_iter(rest.split("---"));
        let [before, later @ .., expected] = &parts[..] else {
            panic!("{title} lacks a part");
        };
        let (before, excuse) = (reading(before), |name: &str| {
            name.contains("excused").then_some(Excuse::Ended)
        });
        let mut watch = Differences::new(&before, &excuse);
        let found = later.iter().fold(Vec::new(), |_, now| watch.look(&reading(now)));
        let found = Vec::from_iter(found.iter().map(|it| format!("{it:?}").replace('"', "")));
        assert_eq!(found.join(" "), expected.trim(), "{title}");
    }
}

#[test]
fn incomplete_reading_is_refused() {
    assert!(HostState::read("boot one 1000\nport tcp 80 public\n").is_none());
}

#[test]
fn units_that_no_boot_starts_are_found() {
    let state = reading(
        "unit Id=by-hand.service;ActiveState=active;UnitFileState=disabled
unit Id=helper.service;ActiveState=active;UnitFileState=static
unit Id=enabled.service;ActiveState=active;UnitFileState=enabled
unit Id=wanted.service;ActiveState=active;UnitFileState=disabled;WantedBy=enabled.service
unit Id=socket.service;ActiveState=active;UnitFileState=disabled;TriggeredBy=socket.socket
unit Id=socket.socket;ActiveState=active;UnitFileState=disabled
unit Id=logs.timer;ActiveState=active;UnitFileState=static;WantedBy=timers.target
unit Id=moved.service;ActiveState=active;UnitFileState=disabled;DropInPaths=/run/systemd/system/moved.service.d/50-pacemaker.conf",
    );
    assert_eq!(
        Vec::from_iter(state.started_by_hand()),
        ["by-hand.service", "helper.service", "socket.socket"]
    );
    assert_eq!(state.not_enabled(), ["by-hand", "socket.socket"]);
}

#[test]
fn only_a_removed_package_excuses_a_missing_unit() {
    let before = reading(
        "unit Id=packaged.service;ActiveState=active;FragmentPath=/lib/systemd/system/packaged.service
unit Id=own.service;ActiveState=active;FragmentPath=/etc/systemd/system/own.service",
    );
    let now =
        reading("unit Id=packaged.service;LoadState=not-found\nunit Id=own.service;LoadState=not-found");
    for (expects_removals, lost) in [(false, 2), (true, 1)] {
        let mut watch = Differences::new(&before, &|_| None);
        watch.expects_removals = expects_removals;
        assert_eq!(watch.look(&now).len(), lost);
    }
}

#[test]
fn restarted_unit_must_stay_up_unless_it_is_no_daemon() {
    use Health::{Crashed, Ended, Running, Settled, Starting};
    let (ran, idle) = ("ActiveState=active", "ActiveState=inactive");
    for (before, looks, health) in [
        (ran, &["ActiveState=active;NRestarts=0"][..], Running),
        (ran, &["ActiveState=active;NRestarts=1"], Crashed),
        (ran, &["ActiveState=activating;SubState=auto-restart"], Crashed),
        (ran, &["ActiveState=inactive;Job=7"], Starting),
        (ran, &["ActiveState=failed"], Crashed),
        (ran, &["ActiveState=inactive"], Ended),
        (ran, &["ActiveState=inactive;TriggeredBy=a.socket"], Settled),
        (ran, &["ActiveState=inactive;Requires=stopped.service"], Settled),
        (idle, &["ActiveState=inactive"], Settled),
        (idle, &["ActiveState=inactive;UnitFileState=enabled"], Ended),
        (
            idle,
            &["ActiveState=inactive;UnitFileState=enabled;Type=oneshot"],
            Settled,
        ),
        // The command has not reached it.
        (
            "ActiveState=failed;InactiveExitTimestampMonotonic=5",
            &["ActiveState=failed;InactiveExitTimestampMonotonic=5"],
            Settled,
        ),
        // systemd counts no crashes before version 235.
        (
            ran,
            &[
                "ActiveState=active;ActiveEnterTimestampMonotonic=5000000",
                "ActiveState=active;ActiveEnterTimestampMonotonic=9000000",
            ],
            Crashed,
        ),
    ] {
        let read = |properties| reading(&format!("unit Id=a.service;{properties}"));
        let mut unit = RestartedUnit::before_command("a.service", &read(before)).expect("it is there");
        let seen = Vec::from_iter(
            looks
                .iter()
                .map(|it| unit.look("a.service", &read(it), |name| name == "stopped.service")),
        );
        assert_eq!(seen.last(), Some(&health), "{before}, then {looks:?}");
    }
}

#[test]
fn details_of_a_later_glance_explain_an_earlier_one() {
    let before = reading(
        "stamp login 1\nunit Id=app.service;Invocation=a;Stamp=a/active/7;Brief=yes;ActiveState=active",
    );
    // Each later glance with the number of differences.
    let cases = [
        (
            "unit Id=app.service;Invocation=a;Stamp=a/active/7;Brief=yes;ActiveState=active",
            0,
        ),
        (
            "unit Id=app.service;Invocation=b;Stamp=b/active/8\nunit Id=app.service;ActiveState=active;ActiveEnterTimestampMonotonic=500000000",
            0,
        ),
        ("unit Id=app.service;ActiveState=inactive;Type=simple", 1),
        (
            "unit Id=app.service;Invocation=;Stamp=/failed/0\nunit Id=app.service;ActiveState=failed",
            1,
        ),
        (
            "unit Id=app.service;ActiveState=inactive;Type=dbus;BusName=org.app;UnitFileState=static",
            0,
        ),
    ];
    for (lines, count) in cases {
        let now = reading(&format!("stamp login 1\n{lines}"));
        let before = before.completed_from(&now);
        let found = Differences::new(&before, &|_| None).look(&now);
        assert_eq!(found.len(), count, "{lines}: {found:?}");
    }
}

#[test]
fn only_an_unchanged_glance_as_root_spares_a_new_login() {
    let usual = "flaws\nstamp login 1\nlink eth0\naddress 10.0.0.1 eth0\n\
        unit Id=ssh.service;Invocation=a;Stamp=a/active/7;Brief=yes;ActiveState=active;FragmentPath=/lib/systemd/system/ssh.service";
    assert!(reading(usual).lets_in_as(&reading(usual)));
    let changes = [
        ("login 1", "login 2"),
        ("10.0.0.1", "10.0.0.2"),
        ("Invocation=a", "Invocation=b"),
        ("flaws\n", ""),
        ("stamp login 1\n", ""),
    ];
    for (old, new) in changes {
        assert!(
            !reading(&usual.replace(old, new)).lets_in_as(&reading(usual)),
            "{old}"
        );
    }
}
