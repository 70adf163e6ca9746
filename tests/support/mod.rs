//! What tests and benches share: the program, golden files, test data and ssh servers.

#![allow(dead_code, reason = "each test is a crate of its own, and uses a part")]

pub mod corpus;
pub mod sshd;
pub mod transfers;

use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::LazyLock;

use libtest_mimic::Trial;

pub const PROGRAM: &str = env!("CARGO_BIN_EXE_quorate");

/// The repository.
pub fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

pub fn data(path: impl AsRef<Path>) -> PathBuf {
    root().join("tests/data").join(path)
}

/// All files in a folder and its subfolders, sorted.
pub fn files_below(path: &Path) -> Vec<PathBuf> {
    if path.is_file() {
        return vec![path.to_owned()];
    }
    let entries = path.read_dir().expect("it is in the repository").flatten();
    let mut files: Vec<_> = entries.flat_map(|it| files_below(&it.path())).collect();
    files.sort();
    files
}

/// quorate in the repository, without input, colours or the caller's settings.
pub fn program() -> Command {
    let mut command = Command::new(PROGRAM);
    for name in ["QUORATE_INVENTORY", "QUORATE_JOURNAL", "CLICOLOR_FORCE"] {
        command.env_remove(name);
    }
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("ANSIBLE_")) {
        command.env_remove(name);
    }
    command
        .current_dir(root())
        .env("NO_COLOR", "1")
        .env("PATH", path_without_ports())
        .stdin(Stdio::null());
    command
}

pub trait Finish {
    /// Runs a command to its end, whatever its status.
    fn finish(&mut self) -> Output;
}

impl Finish for Command {
    fn finish(&mut self) -> Output {
        self.output().expect("it starts")
    }
}

pub fn updates_golden() -> bool {
    std::env::var_os("UPDATE_GOLDEN").is_some()
}

/// How a text differs from its golden file, which `UPDATE_GOLDEN=1` rewrites.
pub fn compare_golden(file: &Path, found: &str) -> Option<String> {
    if updates_golden() {
        std::fs::write(file, found).expect("it can be written");
    }
    let expected = std::fs::read_to_string(file).unwrap_or_default();
    let difference = || {
        similar::TextDiff::from_lines(&*expected, found)
            .unified_diff()
            .to_string()
    };
    (expected != found).then(|| format!("{}\n{}", file.display(), difference()))
}

#[track_caller]
pub fn assert_golden(file: &Path, found: &str) {
    if let Some(difference) = compare_golden(file, found) {
        panic!("{difference}");
    }
}

/// Runs a command to its end and gives the most memory that it held, in KiB.
///
/// # Panics
///
/// When it cannot be started or fails.
pub fn watch_memory(mut command: Command) -> u64 {
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .expect("the command was built for this purpose");
    let mut most = 0;
    loop {
        most = most.max(high_water(&child).unwrap_or(0));
        if let Some(status) = child.try_wait().expect("a child can be waited for") {
            assert!(status.success(), "{command:?} ended with {status}");
            return most;
        }
        std::thread::sleep(std::time::Duration::from_millis(1));
    }
}

/// The peak memory of a process, as the system reports it. It never falls.
///
/// # Source
///
/// proc(5), `/proc/pid/status`, `VmHWM`.
fn high_water(child: &std::process::Child) -> Option<u64> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", child.id())).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.trim().strip_suffix("kB")?.trim().parse().ok()
}

/// `PATH` with the program first: the script that `expand` writes calls it.
pub fn path_with_program() -> String {
    let folder = Path::new(PROGRAM).parent().expect("it is in a folder");
    format!("{}:{}", folder.display(), path_without_ports())
}

/// `PATH` with an `ss` that shows nothing. A local node would otherwise miss the ports of tests that have ended.
pub fn path_without_ports() -> String {
    let path = std::env::var("PATH").unwrap_or_default();
    format!("{}:{path}", data("no_ports").display())
}

/// The flags of `unshare` that give a test a machine of its own, as root.
pub const NAMESPACES: &str = "--user --map-root-user --mount --net --pid --kill-child --mount-proc";

/// Fails if this user may not mount in namespaces of their own, as on Ubuntu. `tests/all` then has such a test ignored.
#[track_caller]
pub fn require_user_namespaces() {
    static ARE_ALLOWED: LazyLock<bool> = LazyLock::new(|| {
        let mut probe = Command::new(root().join("tests/has-user-namespaces"));
        probe.finish().status.success()
    });
    assert!(
        *ARE_ALLOWED,
        "this test needs user namespaces; `--features without-user-namespaces` ignores it"
    );
}

/// Whether a case of an exhaustive sweep is tried. With a seed in `QUORATE_SAMPLE`, about one in four is.
pub fn is_sampled(case: impl std::fmt::Display) -> bool {
    is_full() || is_one_in(4, case)
}

/// The same for a sweep whose cases are costly: about one in twelve.
pub fn is_thinly_sampled(case: impl std::fmt::Display) -> bool {
    is_full() || is_one_in(12, case)
}

/// Whether a slow case is tried: always with `QUORATE_SLOW`, which CI sets, and otherwise as a sample.
pub fn is_sampled_outside_ci(case: impl std::fmt::Display) -> bool {
    std::env::var_os("QUORATE_SLOW").is_some() || is_sampled(case)
}

/// Whether a case is among the one in `count` that the seed chooses, also where no seed is set.
pub fn is_one_in(count: u8, case: impl std::fmt::Display) -> bool {
    let seed = std::env::var(SAMPLE).unwrap_or_default();
    // The same name must be chosen in every checkout.
    let name = format!("{seed} {case}").replace(&root().display().to_string(), "");
    let number = name
        .bytes()
        .fold(0_u64, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte.into()));
    fastrand::Rng::with_seed(number).u8(..count) == 0
}

pub fn is_full() -> bool {
    std::env::var_os(SAMPLE).is_none()
}

const SAMPLE: &str = "QUORATE_SAMPLE";

/// Skips the trials that are not in the sample. The first of each kind, as in `KIND::name`, always stays.
pub fn sample(trials: impl IntoIterator<Item = Trial>) -> Vec<Trial> {
    let mut kinds = std::collections::BTreeSet::new();
    let choose = |trial: Trial| {
        let kind = trial.name().split_once("::").map(|it| it.0.to_owned());
        let stays = kinds.insert(kind) || is_sampled(trial.name());
        trial.with_ignored_flag(!stays)
    };
    trials.into_iter().map(choose).collect()
}

/// Compares a sweep with its golden file. Each case is one line with the indented ones below it, and a sample has some.
pub fn assert_sampled_golden(file: &Path, found: &str) {
    if is_full() {
        return assert_golden(file, found);
    }
    let cases = |text: &str| Vec::from_iter(text.replace("\n ", " ").lines().map(str::to_owned));
    let known = cases(&std::fs::read_to_string(file).expect("it is in the repository"));
    for case in cases(found) {
        assert!(known.contains(&case), "{} lacks {case}", file.display());
    }
}
