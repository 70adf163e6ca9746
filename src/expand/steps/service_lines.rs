//! Service statements in their short form: one line for each command, the rest in `runtime/shell/service_steps.sh`.

use super::lines::{all_of, function};
use super::service::{Instances, Use, names_of};
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::syntax::ServiceAction;

impl Expander<'_> {
    /// The short form of `stop`, `start` or `restart`. There is none if the statement names instances, or if a
    /// command needs a value that only the run knows.
    pub fn service_lines(
        &mut self,
        context: &CodegenContext,
        action: ServiceAction,
        uses: &[Use],
    ) -> Result<Option<Vec<String>>, ExpandError> {
        if action == ServiceAction::Status || uses.iter().any(|one| !matches!(one.instances, Instances::All))
        {
            return Ok(None);
        }
        let word = action.word();
        let form = if uses.len() == 1 { "service" } else { "next" };
        let mut lines = Vec::new();
        for one in uses {
            let command = self.service_template(
                context,
                one,
                self.plan.program.service_command(&one.service, word),
                word,
            )?;
            if !command.before.is_empty() || !self.list_commands(one, action)? {
                return Ok(None);
            }
            let sent = self.command_line(context, &command.text);
            lines.push(vec![format!("{word}_{form} {} {sent}", one.name)]);
        }
        let names = names_of(uses);
        match (uses.len(), action) {
            (1, _) => {}
            (_, ServiceAction::Stop) => {
                lines.insert(0, vec![format!("begin_stop {names}")]);
                lines.push(vec![format!("end_stop {names}")]);
            }
            _ => lines.insert(0, vec![format!("find_services {names}")]),
        }
        Ok(Some(all_of(lines)))
    }

    /// Adds the other commands that an action needs to the table of `command_of`. Returns whether they fit there.
    fn list_commands(&mut self, one: &Use, action: ServiceAction) -> Result<bool, ExpandError> {
        let service = &one.service;
        let any_node = CodegenContext::fresh(&service.module, Target::Hand);
        let mut needed = vec![(
            "status",
            self.plan.program.service_command(service, "status"),
            "status",
        )];
        needed.extend(
            service
                .optional
                .iter()
                .map(|test| ("installed", test, action.word())),
        );
        if action != ServiceAction::Stop && self.plan.confirms_start(service) {
            needed.push(("started", needed[0].1, "status"));
        }
        if action == ServiceAction::Stop && self.plan.confirms_stop(service) {
            needed.push(("stopped", needed[0].1, "status"));
        }
        if action != ServiceAction::Start {
            needed.push((
                "start",
                self.plan.program.service_command(service, "start"),
                "start",
            ));
        }
        for (purpose, template, action) in needed {
            let command = self.service_template(&any_node, one, template, action)?;
            if !command.before.is_empty() {
                return Ok(false);
            }
            let listed = self.service_commands.entry(format!("{}.{purpose}", one.name));
            // The test of an optional service may differ by `$action`.
            if *listed.or_insert_with(|| command.text.clone()) != command.text {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// The tables that the short form reads.
    pub fn service_tables(&self) -> [Vec<String>; 2] {
        let mut commands = vec!["case $1.$2 in".to_owned()];
        let rows = self.service_commands.iter();
        commands.extend(rows.map(|(key, command)| format!("{key}) service_command={command} ;;")));
        commands.extend(["*) service_command='' ;;", "esac"].map(str::to_owned));
        let mut guarded = vec!["case $1 in".to_owned()];
        let services = self.services.iter().filter(|(service, _)| service.is_guarded());
        guarded.extend(services.map(|(_, name)| format!("{name}) return 0 ;;")));
        guarded.extend(["*) return 1 ;;", "esac"].map(str::to_owned));
        [
            function(
                "The other commands of each service: sets $service_command.",
                "command_of",
                commands,
            ),
            function(
                "Whether a service has a budget or a guard.",
                "is_guarded",
                guarded,
            ),
        ]
    }
}
