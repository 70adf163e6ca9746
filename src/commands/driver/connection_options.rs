use std::io;
use std::rc::Rc;
use std::sync::{Arc, LazyLock};

use nix::sys::resource::{Resource, getrlimit, setrlimit};
use tokio::runtime::Runtime;

use crate::inventory::{Inventory, SshSettings};
use crate::project::ProjectError;
use crate::project::read::describe_failure;
use crate::report::neutralise_text;
use crate::transport::{RememberedSecrets, SshOptions, SshTransport, Tee, Terminal};

/// As many open files as a run asks the system for.
const MOST_FILES: u64 = 65_536;

/// How real hosts are reached, where it is said for one run rather than in the inventory.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ConnectionOptions {
    /// Whether each connection is made by the system's `ssh`.
    pub is_openssh_forced: bool,
    /// The configuration file of `ssh`.
    pub config: Option<String>,
    /// Whether it is told which hosts are left to the system's `ssh`, and why.
    pub is_verbose: bool,
}

impl ConnectionOptions {
    /// Connects to real hosts for work that is not a run, and closes the connections afterwards.
    pub(crate) fn visit<T>(
        &self,
        inventory: &Arc<Inventory>,
        terminal: &Terminal,
        work: impl AsyncFnOnce(&SshTransport) -> T,
    ) -> Result<T, ProjectError> {
        let runtime = open_runtime()?;
        let transport = SshTransport::new(
            inventory.clone(),
            self.over(&inventory.ssh, terminal, Arc::default()),
        );
        let result = runtime.block_on(work(&transport));
        runtime.block_on(transport.close());
        Ok(result)
    }

    /// Puts these over the settings of an inventory; passwords are asked for, and reasons told, at the terminal.
    pub(crate) fn over(&self, settings: &SshSettings, terminal: &Terminal, tee: Arc<Tee>) -> SshOptions {
        let mut settings = settings.clone();
        settings.is_openssh_forced |= self.is_openssh_forced;
        settings.config = self.config.clone().or(settings.config);
        let (is_verbose, told) = (self.is_verbose, terminal.clone());
        SshOptions {
            settings,
            secrets: Rc::new(RememberedSecrets::new(terminal.clone())),
            tell: Box::new(move |why| {
                if is_verbose {
                    told.tell(&neutralise_text(why));
                }
            }),
            tee,
        }
    }
}

/// What drives connections. It lasts as long as the process: its end would detach the threads that still wait for a line.
///
/// # Errors
///
/// [`ProjectError::NoRuntime`] when the system gives none.
pub(crate) fn open_runtime() -> Result<&'static Runtime, ProjectError> {
    static RUNTIME: LazyLock<io::Result<Runtime>> = LazyLock::new(build_runtime);
    RUNTIME.as_ref().map_err(|error| ProjectError::NoRuntime {
        why: describe_failure(error),
    })
}

fn build_runtime() -> io::Result<Runtime> {
    // Each host takes some open files, and the usual limit is 1,024. Without more it goes as far as it goes.
    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE) {
        let _ = setrlimit(Resource::RLIMIT_NOFILE, hard.min(MOST_FILES).max(soft), hard);
    }
    tokio::runtime::Builder::new_current_thread().enable_all().build()
}
