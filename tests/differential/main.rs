//! The same program on the same simulated cluster, once by the interpreter and once as a shell
//! script: both must do the same.
//!
//! The programs that a script calls, such as `ssh` and `date`, are in `programs.rs`. They ask the test what the
//! cluster says.

mod case;
mod difference;
mod door;
mod expanded;
mod gate;
mod interpreter;
mod own;
mod person;
mod properties;
#[allow(dead_code, reason = "the integration tests use the rest")]
#[path = "../support/pty.rs"]
mod pty;
mod random;
mod script;
mod server;
mod stillness;
#[path = "../support/mod.rs"]
mod support;
mod wire;

use libtest_mimic::Arguments;

/// The same as in `quorate` itself.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    script::build_programs();
    let mut arguments = Arguments::from_args();
    // A trial often waits for its script, so one more keeps the processors busy.
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    arguments.test_threads.get_or_insert(processors + 1);
    libtest_mimic::run(
        &arguments,
        own::trials()
            .into_iter()
            .chain(support::sample(expanded::trials()))
            .chain(support::sample(gate::trials()))
            .chain(properties::trials())
            .chain(support::sample(random::trials()))
            .collect(),
    )
    .exit();
}
