use std::sync::Arc;

use super::lines::{all_of, block, indent, short_block, single};
use super::word::Word;
use crate::check::ServiceDefinition;
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::messages;
use crate::plan::{ServiceTarget, names_unit_of, order_services, source_of, unit_owners};
use crate::syntax::{Arguments, ServiceAction, ServiceCall, Template};
use crate::value::Value;

/// The instances of a service that a statement names.
#[derive(Debug, Clone)]
pub(crate) enum Instances {
    /// All on the node: none is named.
    All,
    /// These.
    Known(Vec<Value>),
    /// One, that the run knows: its name in the script.
    One(String),
    /// Several, that the run finds out: the question that lists their words, and the code.
    Listed(String, String),
}

/// A service as one statement uses it.
#[derive(Debug, Clone)]
pub(crate) struct Use {
    pub service: Arc<ServiceDefinition>,
    /// What the script calls it.
    pub name: String,
    pub instances: Instances,
}

impl Expander<'_> {
    /// `stop`, `start`, `restart`, `status` on the node in hand.
    pub fn service_step(
        &mut self,
        context: &CodegenContext,
        call: &ServiceCall,
    ) -> Result<Vec<String>, ExpandError> {
        let action = call.action.node;
        let uses = self.uses(context, action, &call.arguments)?;
        let (uses, mut all) = self.present(context, action.word(), uses)?;
        if uses.is_empty() {
            return Ok(Vec::new());
        }
        if let Some(lines) = self.service_lines(context, action, &uses)? {
            let skipped = all
                .swap_remove(0)
                .into_iter()
                .filter(|line| line.starts_with('#'));
            return Ok(skipped.chain(lines).collect());
        }
        if matches!(action, ServiceAction::Stop | ServiceAction::Restart) {
            all.extend(self.refuse_bypasses(&uses));
        }
        match action {
            ServiceAction::Stop => all.extend(self.stop(context, &uses)?),
            ServiceAction::Start => {
                for one in &uses {
                    all.push(self.start(context, one)?);
                }
            }
            ServiceAction::Restart => {
                for one in &uses {
                    all.push(self.restart(context, one)?);
                }
            }
            ServiceAction::Status => {
                for one in &uses {
                    all.push(self.about_state(context, one, "tell_state")?);
                }
            }
        }
        Ok(block("{", all_of(all), "}"))
    }

    /// The services of a statement in their order, each with the instances that are named.
    pub fn uses(
        &mut self,
        context: &CodegenContext,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Result<Vec<Use>, ExpandError> {
        let (mut leading, mut trailing, mut unknown) = (Vec::new(), Vec::new(), Vec::new());
        for word in &arguments.positional {
            match self.constant(&context.scope, word) {
                Some(value) if unknown.is_empty() => leading.push(value),
                Some(value) => trailing.push(value),
                None => unknown.push(word),
            }
        }
        let (services, mut known) = ServiceTarget::split(
            &self.plan.program,
            &context.scope.module,
            leading,
            !unknown.is_empty(),
        );
        known.extend(trailing);
        if let ([], [word, ..]) = (&services[..], &unknown[..]) {
            return Err(ExpandError::UnknownService { at: word.span });
        }
        let instances = match (known.is_empty(), unknown.as_slice()) {
            (true, []) => Instances::All,
            (false, []) => Instances::Known(known),
            (true, [word]) if self.single_variable(context, word).is_some() => Instances::One(
                self.single_variable(context, word)
                    .expect("it was found just now"),
            ),
            _ => {
                let words: Vec<_> = arguments
                    .positional
                    .iter()
                    .filter(|word| {
                        self.constant(&context.scope, word).is_none_or(|value| {
                            self.plan
                                .program
                                .service(&context.scope.module, &value.to_string())
                                .is_none()
                        })
                    })
                    .cloned()
                    .collect();
                let mut code = String::new();
                let about: Vec<String> = words
                    .iter()
                    .map(|word| crate::evaluate::describe(&word.node))
                    .collect();
                let about = about.join(" ");
                let question = self.ask(context, "put_instances", &about, |it, function, context| {
                    let mut list = "\"L\"".to_owned();
                    for word in &words {
                        let value = it.expression(function, &context.scope, word)?;
                        list = format!("rest_add({list}, wholly_known({value}, \"this argument\"), \"*\")");
                    }
                    code.clone_from(&list);
                    Ok(list)
                })?;
                Instances::Listed(question, code)
            }
        };
        self.names_instances = !matches!(instances, Instances::All);
        let ordered = order_services(&self.plan.program, action, services);
        let mut uses = Vec::new();
        for service in ordered {
            let own = match service.instance {
                Some(_) => instances.clone(),
                None => Instances::All,
            };
            let name = self.service_name(&service);
            uses.push(Use {
                service,
                name,
                instances: own,
            });
        }
        Ok(uses)
    }

    fn single_variable(
        &self,
        context: &CodegenContext,
        word: &crate::diagnostic::Spanned<crate::syntax::Expression>,
    ) -> Option<String> {
        let crate::syntax::Expression::Variable(variable) = &word.node else {
            return None;
        };
        if !variable.fields.is_empty() {
            return None;
        }
        let known = context.shell_variable(&variable.name.node)?;
        (known.is_single && known.is_ready).then(|| known.name.clone())
    }

    /// What the script calls a service; its definition is written when it is first used.
    pub fn service_name(&mut self, service: &Arc<ServiceDefinition>) -> String {
        if let Some(name) = self.known_service_name(service) {
            return name;
        }
        let name = self.names.take(&service.name);
        self.services.push((service.clone(), name.clone()));
        name
    }

    /// The lines that refuse a plain unit which is a guarded service. Its node or its name may show only in the run.
    pub fn refuse_bypasses(&self, uses: &[Use]) -> Vec<Vec<String>> {
        let (program, mut all) = (&self.plan.program, Vec::new());
        for one in uses {
            for owner in unit_owners(program, &one.service) {
                let names = match &one.instances {
                    Instances::All => continue,
                    Instances::Known(values) => {
                        if !names_unit_of(program, &ServiceTarget::of(one.service.clone(), values), owner) {
                            continue;
                        }
                        String::new()
                    }
                    Instances::One(_) | Instances::Listed(..) => self.unit_words(owner),
                };
                // An enclosing `losing` has named the service already.
                let in_script = self.known_service_name(owner).unwrap_or_default();
                all.extend(self.name_instances(one));
                all.push(vec![format!(
                    "refuse_bypass {} {} {} {} {}{}",
                    one.name,
                    single(&in_script),
                    owner.group,
                    single(&source_of(program, owner)),
                    single(&owner.name),
                    names
                )]);
            }
        }
        all
    }

    /// The names of a service's unit, each after a space.
    pub fn unit_words(&self, service: &ServiceDefinition) -> String {
        let names = self.plan.program.unit_names(service);
        Vec::from_iter(names.iter().map(|it| format!(" {}", single(it)))).concat()
    }

    /// What the script calls a service, if it has used it so far.
    pub fn known_service_name(&self, service: &ServiceDefinition) -> Option<String> {
        let mut used = self.services.iter();
        let (_, name) = used.find(|(it, _)| (&it.module, &it.name) == (&service.module, &service.name))?;
        Some(name.clone())
    }

    /// Those of the services that the node may have, and the lines that see which it has.
    pub fn present(
        &mut self,
        context: &CodegenContext,
        verb: &str,
        uses: Vec<Use>,
    ) -> Result<(Vec<Use>, Vec<Vec<String>>), ExpandError> {
        let mut kept = Vec::new();
        let mut passed = Vec::new();
        for one in uses {
            match (&context.target, self.group(&one.service.group)) {
                (Target::Node(node), Some(nodes)) if !nodes.contains(node) => passed.push(format!(
                    "# {}",
                    messages::passed_over(
                        &one.service.name,
                        &messages::not_in_group(&node, &one.service.group)
                    )
                )),
                _ => kept.push(one),
            }
        }
        let names: Vec<&str> = kept.iter().map(|one| one.name.as_str()).collect();
        let mut lines = passed;
        lines.push(format!("services {}", names.join(" ")).trim_end().to_owned());
        let mut all = vec![lines];
        for one in &kept {
            let is_sure =
                matches!(&context.target, Target::Node(_)) && self.group(&one.service.group).is_some();
            let only_in = format!("only_in {} {}", one.name, one.service.group);
            let Some(test) = one.service.optional.clone() else {
                all.extend((!is_sure).then(|| vec![only_in]));
                continue;
            };
            let command = self.service_template(context, one, &test, verb)?;
            if !is_sure && command.before.is_empty() {
                all.push(vec![format!("{only_in} {}", command.text)]);
                continue;
            }
            all.extend((!is_sure).then(|| vec![only_in]));
            all.extend(command.before);
            all.push(vec![format!("if_installed {} {}", one.name, command.text)]);
        }
        Ok((kept, all))
    }

    /// A command of a service in its own frame: `$action`, and the instances that were named.
    pub fn service_template(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        template: &Template,
        action: &str,
    ) -> Result<Word, ExpandError> {
        let inner = self.service_here(context, one, action);
        self.template_command(&inner, template)
    }

    /// The frame of a service's command and hooks.
    pub fn service_here(&mut self, context: &CodegenContext, one: &Use, action: &str) -> CodegenContext {
        let mut inner = context.inner(&one.service.module);
        inner.know("action", Value::text(action));
        let Some(instance) = &one.service.instance else {
            return inner;
        };
        match &one.instances {
            Instances::All => inner.know(&instance.name, Value::list(Vec::new())),
            Instances::Known(values) => {
                let value = match values.as_slice() {
                    [value] if !instance.is_rest => value.clone(),
                    values => Value::list(values.to_vec()),
                };
                inner.know(&instance.name, value);
            }
            Instances::One(name) => inner.bind(
                &instance.name,
                crate::expand::codegen_context::ShellVariable {
                    name: name.clone(),
                    is_ready: true,
                    is_single: true,
                    is_secret: false,
                },
            ),
            Instances::Listed(..) => inner.bind(
                &instance.name,
                crate::expand::codegen_context::ShellVariable {
                    name: "instance".to_owned(),
                    is_ready: true,
                    is_single: true,
                    is_secret: false,
                },
            ),
        }
        inner
    }

    /// Says which instances a statement means.
    pub fn name_instances(&self, one: &Use) -> Vec<Vec<String>> {
        if !self.names_instances {
            return Vec::new();
        }
        match &one.instances {
            Instances::All => vec![vec!["instance=''".to_owned()]],
            Instances::Known(values) => {
                let words: Vec<String> = values.iter().map(Value::to_string).collect();
                vec![vec![format!("instance={}", single(&words.join(" ")))]]
            }
            Instances::One(name) => vec![vec![format!("instance=${name}")]],
            Instances::Listed(question, _) => vec![vec![format!("list_instances {question}")]],
        }
    }

    /// Gives the hooks of a service the instances of this statement.
    pub fn bind_instances(
        &mut self,
        context: &CodegenContext,
        one: &Use,
    ) -> Result<Vec<Vec<String>>, ExpandError> {
        let Some(instance) = one.service.instance.clone() else {
            return Ok(Vec::new());
        };
        if one.service.after_stop.is_empty() && one.service.after_start.is_empty() {
            return Ok(Vec::new());
        }
        let name = format!("of_{}", one.name);
        if let Instances::All = one.instances {
            return Ok(vec![vec![format!("bind {name} L")]]);
        }
        let inner = self.service_here(context, one, "");
        let code = match &one.instances {
            Instances::Listed(_, code) => code.clone(),
            Instances::One(variable) if instance.is_rest => {
                format!("list_add(\"L\", var(\"value_{variable}\"))")
            }
            Instances::One(variable) => format!("var(\"value_{variable}\")"),
            _ => {
                let value = self.compute(&inner.scope.known, |_, frame| {
                    Ok(frame
                        .scope
                        .get(&instance.name)
                        .cloned()
                        .unwrap_or(Value::list(Vec::new())))
                });
                crate::expand::guards::encode::awk_string(&crate::expand::guards::encode::encode_value(
                    &value.unwrap_or(Value::list(Vec::new())),
                ))
            }
        };
        let question = self
            .questions
            .add("put_value", &format!("instances {}", one.name), &code);
        Ok(vec![vec![format!("assign {name} {question}")]])
    }

    /// Stops services: all their guards first, then the stops; none stops if one refuses.
    pub fn stop(&mut self, context: &CodegenContext, uses: &[Use]) -> Result<Vec<Vec<String>>, ExpandError> {
        let mut all = Vec::new();
        for one in uses {
            all.push(self.about_state(context, one, "unless_stopped")?);
        }
        let mut section = vec![self.enter(uses), vec![format!("take_away {}", names_of(uses))]];
        for one in uses {
            let mut lines = self.act(context, one, "stop")?;
            let stopped = self.about_state(context, one, "has_stopped")?;
            let mut after = vec![
                stopped,
                self.call_with_commands(context, one, "owe_start", "start")?,
            ];
            if self.plan.confirms_stop(&one.service) {
                after.push(self.about_state(context, one, "confirm_stop")?);
            }
            lines.extend(all_of(after));
            section.push(block(&format!("if is_due {}; then", one.name), lines, "fi"));
        }
        let mut lines = block("{", all_of(section), "}");
        lines.push("end_section \"$?\"".to_owned());
        all.push(lines);
        for one in uses {
            if !one.service.after_stop.is_empty() || one.service.budget.is_some() {
                all.extend(self.bind_instances(context, one)?);
                all.push(vec![format!("after_stop {}", one.name)]);
            }
        }
        Ok(all)
    }

    /// Guard and act are one critical section wherever a guard is asked at all.
    pub fn enter(&self, uses: &[Use]) -> Vec<String> {
        let guarded: Vec<&str> = uses
            .iter()
            .filter(|one| one.service.is_guarded())
            .map(|one| one.name.as_str())
            .collect();
        match guarded.is_empty() {
            true => Vec::new(),
            false => vec![format!("enter_section {}", guarded.join(" "))],
        }
    }

    /// The lines that ask whether what a service needs is there.
    pub fn needs(&mut self, one: &Use) -> Vec<Vec<String>> {
        match one.service.needs.is_empty() {
            true => Vec::new(),
            false => vec![vec![format!("needs_of_{}", one.name)]],
        }
    }

    /// The lines before and after a start that no `after start` checks.
    fn start_checks(&mut self, context: &CodegenContext, one: &Use) -> Result<[Vec<String>; 2], ExpandError> {
        if !self.plan.confirms_start(&one.service) {
            return Ok(Default::default());
        }
        Ok([
            self.about_state(context, one, "note_has_run")?,
            self.about_state(context, one, "confirm_start")?,
        ])
    }

    fn start(&mut self, context: &CodegenContext, one: &Use) -> Result<Vec<String>, ExpandError> {
        let mut all = self.needs(one);
        let [before, confirmation] = self.start_checks(context, one)?;
        all.push(before);
        all.push(self.about_state(context, one, "unless_running")?);
        let act = self.act(context, one, "start")?;
        all.push(short_block(&format!("if begins {}; then", one.name), act, "fi"));
        let mut after = self.name_instances(one);
        after.extend(self.bind_instances(context, one)?);
        after.extend([vec![format!("has_started {}", one.name)], confirmation]);
        all.push(short_block("if [ -n \"$starting\" ]; then", all_of(after), "fi"));
        Ok(block(&format!("if is_due {}; then", one.name), all_of(all), "fi"))
    }

    fn restart(&mut self, context: &CodegenContext, one: &Use) -> Result<Vec<String>, ExpandError> {
        let mut all = self.needs(one);
        let [before, confirmation] = self.start_checks(context, one)?;
        all.push(before);
        all.extend(self.name_instances(one));
        let alone = std::slice::from_ref(one);
        let mut taken = vec![format!("take_away {} ||", one.name)];
        taken.extend(block(
            "{",
            self.about_state(context, one, "is_down_already")?,
            "}",
        ));
        let mut acts = vec!["if [ -z \"$is_down\" ]; then".to_owned()];
        acts.extend(indent(self.act(context, one, "restart")?));
        acts.push("else".to_owned());
        acts.extend(indent(self.act(context, one, "start")?));
        acts.push("fi".to_owned());
        let section = all_of(vec![
            self.enter(alone),
            vec!["is_down=''".to_owned()],
            block("{", taken, "}"),
            vec![format!("is_due {}", one.name)],
            acts,
        ]);
        let mut lines = block("{", section, "}");
        lines.push("end_section \"$?\"".to_owned());
        all.push(lines);
        all.extend(self.bind_instances(context, one)?);
        all.extend([vec![format!("has_started {}", one.name)], confirmation]);
        Ok(block(&format!("if is_due {}; then", one.name), all_of(all), "fi"))
    }
}

pub(crate) fn names_of(uses: &[Use]) -> String {
    let names: Vec<&str> = uses.iter().map(|one| one.name.as_str()).collect();
    names.join(" ")
}

/// Lines that are carried out under a condition.
pub(crate) fn when(condition: &str, lines: Vec<String>) -> Vec<String> {
    let mut all = vec![format!("if {condition}; then")];
    all.extend(indent(lines));
    all.push("fi".to_owned());
    all
}
