use std::sync::Arc;

use super::encode::awk_string;
use super::function::Function;
use super::scope::Scope;
use crate::check::ServiceDefinition;
use crate::check::conventions::VOTES;
use crate::diagnostic::Spanned;
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::expand::steps::lines::{all_of, block, comment, scope, single};
use crate::expand::steps::service::{Instances, Use};
use crate::expand::steps::step::{joined, plain_variable};
use crate::expand::steps::word::{Word, quoted};
use crate::guard::Budget;
use crate::plan::{Step, StepId, StepKind, describe_test};
use crate::syntax::Test;
use crate::value::Type;

impl Expander<'_> {
    /// The text that defines all services that are used: what they may lose, and their hooks.
    ///
    /// Hooks may use further services, so it goes on until none is new.
    pub fn write_services(&mut self) -> Result<Vec<Vec<String>>, ExpandError> {
        let mut texts = Vec::new();
        let mut done = 0;
        while done < self.services.len() {
            let (service, name) = self.services[done].clone();
            done += 1;
            texts.push(self.write_service(&service, &name)?);
        }
        Ok(texts)
    }

    fn write_service(
        &mut self,
        service: &Arc<ServiceDefinition>,
        name: &str,
    ) -> Result<Vec<String>, ExpandError> {
        let key = service.qualified_name();
        let fact = service.members.as_ref().map_or("-".to_owned(), |members| {
            let known = self.plan.program.fact(&service.module, &members.fact);
            known.map_or("-".to_owned(), |fact| fact.qualified_name())
        });
        let budget = service
            .budget
            .as_ref()
            .map_or(String::new(), |budget| budget.node.to_string());
        let place = self.place_of(service.span);
        let mut lines = vec![comment(&format!("service {}  {place}", service.name))];
        self.service_rows.push(format!(
            "{name}) key={key} name={} group={} ;;",
            quoted(&service.name),
            quoted(&service.group),
        ));
        if service.is_guarded() {
            self.budget_rows
                .push(format!("{name}) budget={} fact={fact} ;;", single(&budget)));
        }
        let hooks = self.plan.hooks.get(&key).cloned().unwrap_or_default();
        let one = Use {
            service: service.clone(),
            name: name.to_owned(),
            instances: Instances::All,
        };
        let context = self.hook_here(&one);
        if self.plan.watches_for_crashes(service) {
            let template = self.plan.program.service_command(service, "status");
            let command = self.service_template(&context, &one, template, "status")?;
            self.service_commands
                .insert(format!("{name}.crashes"), command.text);
            if self.plan.declares_unit(service) {
                self.service_commands
                    .insert(format!("{name}.daemon"), "yes".to_owned());
            }
        }
        let mut before_stop = context.clone();
        before_stop.scope.stopping = Some(key.clone());
        let may_go = self.may_go(&before_stop, &one, &hooks.before_stop)?;
        if !may_go.is_empty() {
            lines.extend(self.hook_function("may_go", name, all_of(may_go)));
        }
        if self
            .plan
            .all_steps()
            .any(|it| matches!(it.kind, StepKind::Losing(..)))
        {
            let guards: Vec<Step> = hooks.rechecks().into_iter().cloned().collect();
            let mut checks = Vec::from_iter(self.budget_lines(&context, &one)?);
            if !guards.is_empty() {
                checks.push(block("{", self.steps(&before_stop, &guards, false)?, "}"));
            }
            if !checks.is_empty() {
                lines.extend(self.hook_function("may_still_go", name, all_of(checks)));
            }
        }
        for (hook, steps) in [
            ("hook_after_stop", &hooks.after_stop),
            ("hook_after_start", &hooks.after_start),
        ] {
            if !steps.is_empty() {
                let body = scope(steps, self.steps(&context, steps, false)?);
                lines.extend(self.hook_function(hook, name, body));
            }
        }
        if let Some(test) = self.plan.program.works_test(service) {
            let step = Step {
                id: StepId(u32::MAX),
                span: service.span,
                kind: StepKind::Require(test, None),
            };
            let body = self.steps(&context, &[step], false)?;
            lines.extend(self.hook_function("still_works", name, body));
        }
        if !service.needs.is_empty() {
            self.hooks.push(("needs_of", name.to_owned()));
            lines.extend(self.needs_function(&context, &one)?);
        }
        Ok(lines)
    }

    fn hook_function(&mut self, hook: &'static str, service: &str, body: Vec<String>) -> Vec<String> {
        self.hooks.push((hook, service.to_owned()));
        block(&format!("{hook}_{service}() {{"), body, "}")
    }

    /// The frame of a service's hooks: the node in hand, and the instances of the statement.
    pub fn hook_here(&mut self, one: &Use) -> CodegenContext {
        let mut context = CodegenContext::fresh(&one.service.module, Target::Hand);
        if let Some(instance) = &one.service.instance {
            context.bind(&instance.name, plain_variable(&format!("of_{}", one.name)));
        }
        context
    }

    /// The statements that check whether a member may be taken away: its budget, its guards, what needs it.
    fn may_go(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        before_stop: &[Step],
    ) -> Result<Vec<Vec<String>>, ExpandError> {
        let mut guarded = Vec::new();
        guarded.extend(self.budget_lines(context, one)?);
        if !before_stop.is_empty() {
            let body = scope(before_stop, self.steps(context, before_stop, false)?);
            guarded.push(block("{", body, "}"));
        }
        let mut all = Vec::new();
        if !guarded.is_empty() {
            all.push(crate::expand::steps::service::when(
                "[ -z \"$outage\" ]",
                all_of(guarded),
            ));
        }
        all.extend(self.dependents(context, one)?);
        Ok(all)
    }

    /// The lines that ask whether a token is free.
    pub fn budget_lines(
        &mut self,
        context: &CodegenContext,
        one: &Use,
    ) -> Result<Option<Vec<String>>, ExpandError> {
        let Some(budget) = one.service.budget.clone() else {
            return Ok(None);
        };
        let (members, arguments) = self.budget_code(one, &budget.node)?;
        let code = format!(
            "{members}, {}, {}, {}, {}, place",
            awk_string(&key_of(one)),
            awk_string(&one.service.name),
            arguments,
            awk_string(&budget.node.to_string())
        );
        let question = self
            .questions
            .add("put_loss", &format!("budget {}", one.name), &code);
        let line = format!("may_lose {} {question}", one.name);
        self.with_until(context, one, line).map(Some)
    }

    /// The question whether the member on the current node is up.
    pub fn ask_is_up(&mut self, one: &Use) -> Result<String, ExpandError> {
        let code = format!("{}, place", self.members_call(&one.service)?);
        Ok(self
            .questions
            .add("put_is_up", &format!("up {}", one.name), &code))
    }

    /// A line that asks for a token, with what gives tokens back: the question of the guard, its words, for
    /// how long it must hold, and the question which members are surely gone.
    fn with_until(
        &mut self,
        context: &CodegenContext,
        one: &Use,
        line: String,
    ) -> Result<Vec<String>, ExpandError> {
        let Some(until) = &one.service.until else {
            return Ok(vec![line]);
        };
        let test = Spanned::new(Test::Guard(until.clone()), until.name.span);
        let inner = context.inner(&one.service.module);
        let question = self.ask_verdict(&inner, &test)?;
        let holding = match &one.service.until_holding {
            Some(holding) => self.number_word(&inner, holding, &Type::Duration)?,
            None => Word::plain("0".to_owned()),
        };
        let gone = match one.service.tells_who_is_gone() {
            true => {
                let members = self.members_call(&one.service)?;
                let code = format!("{members}, {}", awk_string(&key_of(one)));
                self.questions
                    .add("put_gone", &format!("gone {}", one.name), &code)
            }
            false => "-".to_owned(),
        };
        let words = single(&describe_test(&test.node));
        Ok(joined(holding, |holding| {
            format!("{line} {question} {words} {holding} {gone}")
        }))
    }

    /// The call that counts a role's members, and the budget as arguments of the awk library.
    fn budget_code(&mut self, one: &Use, budget: &Budget) -> Result<(String, String), ExpandError> {
        let members = self.members_call(&one.service)?;
        let arguments = match budget {
            Budget::Minority => "\"minority\", 0, \"\"".to_owned(),
            Budget::Nodes(count) => format!("\"nodes\", {count}, \"\""),
            Budget::Domains(count, variable) => {
                self.variables.names.insert(variable.clone());
                format!("\"domains\", {count}, {}", awk_string(variable))
            }
            Budget::None => "\"none\", 0, \"\"".to_owned(),
        };
        Ok((members, arguments))
    }

    /// A call of the function that counts the members of a role, which is written once.
    fn members_call(&mut self, service: &Arc<ServiceDefinition>) -> Result<String, ExpandError> {
        let group = awk_string(&service.group);
        let Some(members) = service.members.clone() else {
            return Ok(format!("group_members({group})"));
        };
        let key = format!("members {}.{}", service.module, service.name);
        if let Some(name) = self.functions.known(&key) {
            return Ok(format!("{name}(place)"));
        }
        let name = self.functions.name("members", &service.name);
        self.functions.remember(&key, &name);
        let mut function = Function::new(&name);
        function.comment = format!(
            "Who the members of {} are, and which of them are up.",
            service.name
        );
        function.parameters.push("table".to_owned());
        let (index, row, up) = (
            function.local("index_"),
            function.local("row"),
            function.local("up_"),
        );
        let scope = Scope::fresh(&service.module);
        let table = self.expression(&mut function, &scope, &members.rows)?;
        function.line(format!("table = {table}"));
        function.line("if (failed(table)) return table");
        function.line("start_members(table)");
        function.line(format!(
            "for ({index} = 1; member_known && {index} <= row_count(table); {index}++) {{"
        ));
        function.line(format!("{row} = table_row(table, {index})"));
        let mut inner = scope.clone();
        inner.looks_at_rows = true;
        let truth = match &members.up_when {
            Some(condition) => self.truth_at(
                &mut function,
                &inner,
                condition,
                crate::evaluate::Polarity::VERDICT,
            )?,
            None => "\"byes\"".to_owned(),
        };
        function.line(format!("{up} = {truth}"));
        function.line(format!("if (failed({up})) return {up}"));
        function.line(format!(
            "add_member(seen({row}, {}), {up}, seen({row}, {}))",
            awk_string(&members.column),
            awk_string(VOTES)
        ));
        function.line("}");
        function.line(format!("return end_members({group})"));
        self.functions.add(function);
        Ok(format!("{name}(place)"))
    }

    /// The lines that ask what still runs and needs a service.
    fn dependents(&mut self, context: &CodegenContext, one: &Use) -> Result<Vec<Vec<String>>, ExpandError> {
        let mut all = Vec::new();
        for dependent in self.plan.program.all_services() {
            for need in &dependent.needs {
                let needed = self.plan.program.service(&dependent.module, &need.service);
                if !needed.is_some_and(|service| Arc::ptr_eq(service, &one.service)) {
                    continue;
                }
                let name = self.service_name(dependent);
                let other = Use {
                    service: dependent.clone(),
                    name: name.clone(),
                    instances: Instances::All,
                };
                let beyond = match (need.on_same_node, &one.service.budget) {
                    (false, Some(budget)) => {
                        let (members, arguments) = self.budget_code(one, &budget.node.clone())?;
                        let code = format!(
                            "{members}, {}, {}, {arguments}, place",
                            awk_string(&one.service.group),
                            awk_string(&key_of(one))
                        );
                        self.questions
                            .add("put_beyond", &format!("over budget {}", one.name), &code)
                    }
                    _ => "-".to_owned(),
                };
                let place = if need.on_same_node {
                    "here"
                } else {
                    dependent.group.as_str()
                };
                let presence = match dependent.optional.clone() {
                    Some(test) => {
                        let inner = self.service_here(context, &other, "status");
                        let word = self.template_command(&inner, &test)?;
                        all.extend(word.before);
                        word.text
                    }
                    None => "there".to_owned(),
                };
                let commands = self.commands(context, &other, "status")?;
                all.extend(commands.before);
                let status = commands.words.join(" ");
                all.push(vec![format!(
                    "ask_dependent {name} {} {place} {beyond} {presence} {status}",
                    one.name
                )]);
            }
        }
        Ok(all)
    }

    /// The function that asks whether what a service needs is there.
    fn needs_function(&mut self, context: &CodegenContext, one: &Use) -> Result<Vec<String>, ExpandError> {
        let mut all = Vec::new();
        for need in &one.service.needs {
            let Some(service) = self
                .plan
                .program
                .service(&one.service.module, &need.service)
                .cloned()
            else {
                continue;
            };
            let name = self.service_name(&service);
            let needed = Use {
                service,
                name,
                instances: Instances::All,
            };
            if need.on_same_node {
                let commands = self.commands(context, &needed, "status")?;
                all.extend(commands.before);
                let status = commands.words.join(" ");
                all.push(vec![format!("needs_here {} {} {status}", one.name, needed.name)]);
                continue;
            }
            let Some(budget) = needed.service.budget.clone() else {
                continue;
            };
            let (members, arguments) = self.budget_code(&needed, &budget.node)?;
            let code = format!("{members}, {}, {arguments}", awk_string(&key_of(&needed)));
            let question = self
                .questions
                .add("put_within", &format!("within budget {}", needed.name), &code);
            let line = format!("needs_in_cluster {} {} {question}", one.name, needed.name);
            all.push(self.with_until(context, &needed, line)?);
        }
        Ok(block(&format!("needs_of_{}() {{", one.name), all_of(all), "}"))
    }

    /// The lines that compare each role's group with its members before the first act.
    pub fn compare_inventory(&mut self) -> Result<Vec<Vec<String>>, ExpandError> {
        let Some(acting) = self.plan.acting() else {
            return Ok(Vec::new());
        };
        let takes_away = u8::from(acting.takes_away);
        let mut all = Vec::new();
        for service in self.plan.compared_services() {
            let is_empty = self
                .plan
                .inventory
                .group(&service.group)
                .is_none_or(|nodes| nodes.is_empty());
            if service.members.is_none() || service.budget.is_none() || is_empty {
                continue;
            }
            let members = self.members_call(service)?;
            if self.plan.program.suggested.contains(&service.module) {
                let question = self.questions.add(
                    "put_measurable",
                    &format!("measurable {}", service.name),
                    &members,
                );
                all.push(vec![format!(
                    "try_suggested {question} {} {}",
                    service.module, service.name
                )]);
                continue;
            }
            let code = format!(
                "{members}, {}, {}, {takes_away}",
                awk_string(&service.group),
                awk_string(&service.name)
            );
            let question = self.questions.add("put_difference", &service.name, &code);
            all.push(vec![format!("compare_members {question}")]);
        }
        Ok(all)
    }
}

pub(crate) fn key_of(one: &Use) -> String {
    one.service.qualified_name()
}
