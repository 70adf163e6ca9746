//! A script as three files, so that a reviewer reads only what comes from the runbook.

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use super::awk::library_for;
use super::error::ExpandError;
use super::expander::Expander;
use super::header::SIGNATURE;
use super::options::Expansion;
use super::runtime::{awk_function, variables_read, whole_runtime};
use super::script::{
    GUARDS_TITLE, Parts, SERVICES_TITLE, STEPS_TITLE, TABLES_TITLE, check_programs, join_sections, titled,
};
use super::steps::lock::check_lock;
use crate::diagnostic::SourceMap;
use crate::plan::Plan;

const RUN: &str = "run.sh";
const GUARDS: &str = "guards.sh";
const RUNTIME: &str = "quorate-runtime.sh";

/// Checked alone, a file that `run.sh` loads seems to have unused and unset variables: the other files have the rest.
const FRAGMENT: &str = "# shellcheck shell=sh disable=SC2034,SC2154 # the three files share their variables";

/// One file of a script.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ScriptFile {
    /// Its name in the folder.
    pub name: &'static str,
    /// Its content.
    pub text: String,
}

/// Writes a plan as `run.sh`, `guards.sh` and `quorate-runtime.sh`, in this order.
///
/// # Errors
///
/// [`ExpandError`] for what a script cannot express.
pub fn expand_plan_to_files(
    plan: &Plan,
    sources: &SourceMap,
    options: &Expansion,
) -> Result<[ScriptFile; 3], ExpandError> {
    check_lock(plan, options)?;
    let plan = plan.for_script();
    let plan = &*plan.under_limit(options.limit.as_ref());
    let mut expander = Expander::new(plan, sources, options);
    let parts = expander.write_parts()?;
    let runtime = runtime_file(plan.inventory.is_simulated);
    let (run, guards) = expander.own_files(&parts, &runtime);
    expander.check_settings(&run)?;
    expander.check_settings(&guards)?;
    Ok([(RUN, run), (GUARDS, guards), (RUNTIME, runtime)].map(|(name, text)| ScriptFile { name, text }))
}

fn runtime_file(is_simulated: bool) -> String {
    let hosts = if is_simulated { "simulated" } else { "real" };
    let header = format!(
        "{FRAGMENT}\n\
         {SIGNATURE}{} for {hosts} hosts. This file is the same for every runbook and cluster, so one review covers them all.\n\
         # It defines functions and runs nothing. {GUARDS} has the tables that it calls.",
        env!("CARGO_PKG_VERSION")
    );
    join_sections([header].into_iter().chain(whole_runtime(is_simulated)))
}

impl Expander<'_> {
    /// `run.sh` and `guards.sh`.
    fn own_files(&self, parts: &Parts, runtime: &str) -> (String, String) {
        let [steps, services] = [&parts.steps, &parts.services].map(|part| part.only(&parts.used));
        // The whole library may call any table.
        let tables = parts.tables.whole();
        let shell = [steps.as_str(), &services, &tables, runtime];
        let program = self.awk_of_runbook(parts, &shell);
        let mut programs = self.needed_programs(parts, &library_for(&program));
        let header = format!(
            "{FRAGMENT}\n\
             {SIGNATURE}{}: the guards, hooks and tables for {RUN}, which loads this file.",
            env!("CARGO_PKG_VERSION")
        );
        let guards = join_sections([
            header,
            check_programs(&programs),
            self.fixed_settings(&parts.parameters, &variables_read(&shell))
                .join("\n"),
            titled(SERVICES_TITLE, services),
            titled(GUARDS_TITLE, awk_function("awk_of_runbook", &program)),
            titled(TABLES_TITLE, tables),
            parts.main.clone(),
        ]);
        programs.push("sha256sum");
        let run = join_sections([
            self.header(&parts.parameters, RUN, &programs).join("\n"),
            self.settings_at_top(&parts.parameters).join("\n"),
            titled(STEPS_TITLE, steps),
            loader(&guards, runtime),
        ]);
        (run, guards)
    }
}

/// The end of `run.sh`. A review of that file covers the others only while they are the ones that it names.
fn loader(guards: &str, runtime: &str) -> String {
    let [guards, runtime] = [guards, runtime].map(|text| HEXLOWER.encode(&Sha256::digest(text)));
    format!(
        r#"script_folder=$(dirname -- "$0")
check_file() {{
    [ "$(sha256sum <"$script_folder/$1")" = "$2  -" ] && return
    echo "$1 is missing or has changed: expand the runbook again" >&2
    exit 2
}}
check_file {GUARDS} {guards}
check_file {RUNTIME} {runtime}
# shellcheck source=SCRIPTDIR/{GUARDS}
. "$script_folder/{GUARDS}"
# shellcheck source=SCRIPTDIR/{RUNTIME}
. "$script_folder/{RUNTIME}"
main "$@""#
    )
}
