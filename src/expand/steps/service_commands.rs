//! The commands of services. The short form of a statement has one line for each, and the rest in
//! `runtime/shell/service_steps.sh`.

use super::lines::{all_of, block, function};
use super::service::{Instances, Use, names_of};
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::syntax::ServiceAction;
use crate::value::Value;

/// The commands of a service for one action.
#[derive(Default)]
pub(crate) struct Commands {
    /// The lines that find the values in them. For listed instances, they run for each one.
    pub before: Vec<Vec<String>>,
    /// One word for each command; for listed instances, one word for all.
    pub words: Vec<String>,
}

impl Expander<'_> {
    /// The commands of a service for an action, one for each instance.
    pub fn commands(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        action: &str,
    ) -> Result<Commands, ExpandError> {
        let template = self.plan.program.service_command(&one.service, action).clone();
        let alone = |value: &Value| Use {
            instances: Instances::Known(vec![value.clone()]),
            ..one.clone()
        };
        let uses = match &one.instances {
            Instances::Known(values) if values.len() > 1 => values.iter().map(alone).collect(),
            _ => vec![one.clone()],
        };
        let mut commands = Commands::default();
        for each in &uses {
            let word = self.service_template(context, each, &template, action)?;
            commands.before.extend(word.before);
            commands.words.push(word.text);
        }
        if let Instances::Listed(..) = one.instances {
            commands.words[0] = commands.words[0].replace("${instance:+ $instance}", " $instance");
            if !commands.before.is_empty() {
                commands.before.insert(0, vec!["bind_instance".to_owned()]);
            }
        }
        Ok(commands)
    }

    /// Lines that ask a service's own status, and do something with the answer.
    pub fn about_state(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        function: &str,
    ) -> Result<Vec<String>, ExpandError> {
        self.call_with_commands(context, one, function, "status")
    }

    /// Lines that call a function with a service and its commands for an action.
    pub fn call_with_commands(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        function: &str,
        action: &str,
    ) -> Result<Vec<String>, ExpandError> {
        let Commands { mut before, words } = self.commands(context, one, action)?;
        let (named, words) = (self.name_instances(one), words.join(" "));
        if !matches!(one.instances, Instances::Listed(..)) {
            let call = vec![format!("{function} {} {words}", one.name)];
            return Ok(all_of([before, named, vec![call]].concat()));
        }
        let collect = match words.trim_matches('"').split("$instance").collect::<Vec<_>>()[..] {
            [start, end] if before.is_empty() => vec![vec![format!("commands_for \"{start}\" \"{end}\"")]],
            _ => {
                before.push(vec![format!("commands=$commands{words}$newline")]);
                vec![vec!["commands=''".to_owned()], for_each_instance(all_of(before))]
            }
        };
        let call = vec![format!("with_commands {function} {} \"$commands\"", one.name)];
        Ok(all_of([named, collect, vec![call]].concat()))
    }

    /// The line, or the loop, that carries out a service's command.
    pub(super) fn act(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        action: &str,
    ) -> Result<Vec<String>, ExpandError> {
        let Commands {
            before: mut all,
            words,
        } = self.commands(context, one, action)?;
        let is_listed = matches!(one.instances, Instances::Listed(..));
        for word in &words {
            if is_listed || words.len() > 1 {
                all.push(vec![format!("acting_for={}", one.name)]);
            }
            all.push(vec![self.command_line(context, word)]);
        }
        Ok(match is_listed {
            true => for_each_instance(all_of(all)),
            false => all_of(all),
        })
    }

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

fn for_each_instance(mut turn: Vec<String>) -> Vec<String> {
    turn.push("is_well || break".to_owned());
    let mut all = vec!["instances_left=$instances".to_owned()];
    all.extend(block("while next_instance; do", turn, "done"));
    all.extend(["instance=$instances_named", "is_well"].map(str::to_owned));
    block("{", all, "}")
}
