//! Runbooks that are started from the prompt of a simulated cluster: they find it as earlier statements have left it.

use std::collections::BTreeMap;
use std::io::stdout;
use std::path::Path;

use super::conversation::Conversation;
use super::speech::{say, write_out};
use crate::check::Program;
use crate::journal::WithOverridden;
use crate::project::{
    Project, ValueFiles, ask_for_value, check_overrides, drop_overridden, missing_parameters,
};
use crate::report::{Detail, LiveReport, ReportStyle};
use crate::run::RunEnvironment;
use crate::run::RunOptions;
use crate::transport::{Answers, InTurn};
use crate::value::Type;

/// The exit codes of `quorate run` where nothing was begun.
const USAGE: u8 = 2;
const NOT_CHECKED: u8 = 3;

impl Conversation {
    /// Runs a runbook on the simulated cluster of the session; its exit code.
    pub fn run_beside(&mut self, file: &str, mut given: BTreeMap<String, String>) -> Result<u8, String> {
        let opened = self.session.open_runbook(Path::new(file));
        let (mut project, mut problems) = match opened {
            Ok(opened) => opened,
            Err(error) => {
                write_out(&Project::render_error(error, self.style()));
                return Ok(USAGE);
            }
        };
        let overrides = std::mem::take(&mut self.overrides);
        let mut dropped = match project.program() {
            Some(_) => drop_overridden(&mut problems, &overrides),
            None => Vec::new(),
        };
        write_out(&project.render(&problems, self.style()));
        let Some(program) = project.program().cloned().filter(|_| !problems.has_errors()) else {
            return Ok(NOT_CHECKED);
        };
        let files = ValueFiles::default();
        for parameter in &program.parameters {
            if let Some(text) = given.get_mut(&parameter.name) {
                let value = files.resolve(parameter, text, project.inventory(), |why| say!("{why}"));
                *text = value.map_err(|error| error.to_string())?;
            }
        }
        self.ask_for_missing(&program, &mut given)?;
        let mut problems = project.check_given(&given);
        dropped.extend(drop_overridden(&mut problems, &overrides));
        check_overrides(&overrides, &dropped, &program).map_err(|error| error.to_string())?;
        write_out(&project.render(&problems, self.style()));
        if problems.has_errors() || project.program().is_none() {
            return Ok(NOT_CHECKED);
        }
        let plan = match project.plan(&given) {
            Ok(plan) => plan,
            Err(error) => {
                write_out(&project.render_plan_error(error, self.style()));
                return Ok(USAGE);
            }
        };
        let environment = RunEnvironment::default();
        let options = RunOptions {
            overrides,
            keeps_evidence: false,
            ..self.options()
        };
        let answers = Answers {
            yes: self.manner.says_yes,
            named: BTreeMap::new(),
            simulated: false,
            program: None,
        };
        let person = InTurn::new(answers, self.person.clone());
        let style = ReportStyle {
            coloured: self.manner.is_coloured,
            detail: Detail::Usual,
            with_differences: false,
            is_framed: true,
        };
        let report = LiveReport::new(stdout(), project.sources(), style, None)
            .at_run()
            .by_phases();
        let mut recorder = WithOverridden::new(Box::new(report), dropped);
        let ending =
            self.session
                .run_runbook_in(&plan, (&options, &environment), Box::new(person), &mut recorder);
        drop(recorder);
        if let Some(failure) = &ending.failure {
            write_out(&project.render_run_failure(failure, &environment, self.style()));
        }
        Ok(ending.exit_code)
    }

    /// Asks for the parameters that have no value.
    fn ask_for_missing(
        &mut self,
        program: &Program,
        given: &mut BTreeMap<String, String>,
    ) -> Result<(), String> {
        let inventory = self.session.inventory().clone();
        for parameter in missing_parameters(program, given) {
            if parameter.kind == Type::Secret {
                return Err(format!(
                    "`{}` is a secret and cannot be entered at this prompt; use `quorate run` from a shell instead",
                    parameter.name
                ));
            }
            let value = ask_for_value(
                parameter,
                &inventory,
                |question| self.ask(question),
                |why| say!("{why}"),
            )?;
            given.insert(parameter.name.clone(), value);
        }
        Ok(())
    }
}
