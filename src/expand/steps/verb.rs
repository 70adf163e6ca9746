use std::sync::Arc;

use super::lines::{all_of, block, grouped, scope};
use super::service::{Use, names_of, when};
use super::step::is_single;
use super::word::{Word, quoted};
use crate::check::conventions::{ON_CHANGING_BLOCK, ON_DISTURBED, ON_FAILING_HOST, ON_FIRST_RETURN};
use crate::check::{Membership, VerbDefinition};
use crate::diagnostic::Spanned;
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, ShellVariable};
use crate::expand::expander::Expander;
use crate::expand::guards::encode::awk_string;
use crate::plan::Step;
use crate::syntax::{Arguments, Expression};
use crate::value::{Type, Value};

impl Expander<'_> {
    /// A verb, in a fresh frame with its arguments.
    pub fn verb(
        &mut self,
        context: &CodegenContext,
        verb: &Arc<VerbDefinition>,
        arguments: &Arguments,
        name: &str,
        body: &[Step],
        gives: bool,
    ) -> Result<Vec<String>, ExpandError> {
        let mut inner = context.inner(&verb.module);
        let outer_outlines = self.outlines.begin_call();
        let mut all = self.bind_arguments(context, &mut inner, verb, arguments)?;
        self.outlines.enter();
        if verb.irreversible {
            all.push(vec![self.irreversible_line(&inner, verb, name)?]);
        }
        let mut hosts = Vec::new();
        for membership in &verb.memberships {
            let word = self.host_word(&inner, membership)?;
            all.extend(word.before);
            hosts.push((membership.clone(), word.text));
        }
        for (membership, host) in &hosts {
            all.extend(self.before_membership(membership, host)?);
        }
        let lines = self.steps(&inner, body, gives)?;
        self.outlines.end_call(outer_outlines);
        let program = &self.plan.program;
        if program.is_check_verb(verb, ON_CHANGING_BLOCK) && !program.is_declared(&verb.module) {
            if self.is_in_activating_block(body) {
                return Ok(lines);
            }
            return Ok(block("if [ \"$on_nodes\" != \"$node\" ]; then", lines, "fi"));
        }
        if program.is_check_verb(verb, ON_DISTURBED) {
            return Ok(block(
                &format!("if is_disturbed {}; then", verb.module),
                lines,
                "fi",
            ));
        }
        if program.is_check_verb(verb, ON_FAILING_HOST) {
            return Ok(all_of(vec![lines, vec!["note_failing".to_owned()]]));
        }
        if program.is_check_verb(verb, ON_FIRST_RETURN) {
            let lines = all_of(vec![lines, vec![format!("note_first_return {}", verb.module)]]);
            return Ok(block(
                &format!("if is_first_return {}; then", verb.module),
                lines,
                "fi",
            ));
        }
        if hosts.is_empty() {
            all.push(match verb.undoes_with_caller {
                true => lines,
                false => grouped(body, lines),
            });
            return Ok(all_of(all));
        }
        let mut lines = match verb.undoes_with_caller {
            true => lines,
            false => scope(body, lines),
        };
        let mut after = Vec::new();
        for (membership, host) in &hosts {
            after.extend(self.after_membership(membership, host)?);
        }
        let mut close = all_of(after);
        close.push("go_on_skipping".to_owned());
        lines.extend(block("if close_block; then", close, "fi"));
        lines.push("is_well".to_owned());
        all.push(block("{", lines, "}"));
        Ok(all_of(all))
    }

    /// Gives the parameters of a verb their values: those that are known now, and those of the run.
    fn bind_arguments(
        &mut self,
        context: &CodegenContext,
        inner: &mut CodegenContext,
        verb: &VerbDefinition,
        arguments: &Arguments,
    ) -> Result<Vec<Vec<String>>, ExpandError> {
        let known = self.compute(&context.scope.known, |evaluator, frame| {
            evaluator.bind_in_module(frame, &verb.module, &verb.parameters, arguments, verb.span)
        });
        if let Some(bound) = known.filter(|bound| bound.iter().all(|(_, value)| super::step::is_known(value)))
        {
            for (name, value) in bound {
                inner.know(&name, value);
            }
            return Ok(Vec::new());
        }
        let mut names = Vec::new();
        let question = self.ask(
            context,
            "put_items",
            &format!("{} arguments", verb.name),
            |it, function, context| {
                let codes = it.bound(
                    function,
                    &context.scope,
                    &verb.module,
                    &verb.parameters,
                    arguments,
                )?;
                let mut list = "\"L\"".to_owned();
                for (parameter, code) in verb.parameters.iter().zip(codes) {
                    // A secret stays in the shell, and what is known now needs no question.
                    if parameter.kind == Type::Secret {
                        continue;
                    }
                    names.push(parameter.clone());
                    list = format!("list_add({list}, {code})");
                }
                Ok(list)
            },
        )?;
        let mut line = format!("bind_arguments {question}");
        for parameter in &names {
            let variable = self.names.take(&parameter.name);
            line.push_str(&format!(" {variable}"));
            if is_single(&parameter.kind) {
                line.push_str(&format!(":{}", quoted(&parameter.name)));
            }
            inner.bind(
                &parameter.name,
                ShellVariable {
                    name: variable,
                    is_ready: is_single(&parameter.kind),
                    is_single: is_single(&parameter.kind),
                    is_secret: false,
                },
            );
        }
        self.bind_secrets(context, inner, verb, arguments);
        Ok(Vec::from_iter((!names.is_empty()).then(|| vec![line])))
    }

    fn bind_secrets(
        &self,
        context: &CodegenContext,
        inner: &mut CodegenContext,
        verb: &VerbDefinition,
        arguments: &Arguments,
    ) {
        for (index, parameter) in verb.parameters.iter().enumerate() {
            if parameter.kind != Type::Secret {
                continue;
            }
            let named = arguments
                .named
                .iter()
                .find(|(name, _)| name.node == parameter.name);
            let given = named
                .map(|(_, value)| value)
                .or_else(|| arguments.positional.get(index));
            if let Some(Expression::Variable(variable)) = given.map(|written| &written.node)
                && let Some(known) = context.shell_variable(&variable.name.node)
            {
                inner.bind(&parameter.name, known.clone());
            }
        }
    }

    fn irreversible_line(
        &mut self,
        inner: &CodegenContext,
        verb: &VerbDefinition,
        name: &str,
    ) -> Result<String, ExpandError> {
        let question = self.ask(
            inner,
            "put_text",
            &format!("{} warning", verb.name),
            |it, _, context| {
                let mut code = awk_string(&format!("t`{}", verb.name));
                for parameter in &verb.parameters {
                    let variable = crate::syntax::Variable {
                        name: Spanned::new(parameter.name.clone(), parameter.span),
                        fields: Vec::new(),
                    };
                    let value = match parameter.kind {
                        Type::Secret => "\"t***\"".to_owned(),
                        _ => it.variable(&context.scope, &variable)?,
                    };
                    let before = awk_string(&format!("t {}=", parameter.name));
                    code = format!("say_add(say_add({code}, {before}), {value})");
                }
                Ok(format!("say_add({code}, \"t` cannot be undone. Continue?\")"))
            },
        )?;
        Ok(format!("ask_irreversible {name} {question}"))
    }

    /// The node that joins or leaves a group, as a word.
    fn host_word(&mut self, inner: &CodegenContext, membership: &Membership) -> Result<Word, ExpandError> {
        let Some(variable) = &membership.host else {
            return Ok(Word::plain(inner.node_word()));
        };
        let written = Spanned::new(Expression::Variable(variable.clone()), membership.span);
        let known = self.compute(&inner.scope.known, |evaluator, frame| {
            evaluator.evaluate_as(frame, &written, &Type::Node)
        });
        if let Some(Value::Node(node)) = known {
            return Ok(Word::plain(node.to_string()));
        }
        let question = self.ask(
            inner,
            "put_text",
            &format!("host {}", membership.group),
            |it, function, context| it.argument(function, &context.scope, &written, &Type::Node),
        )?;
        Ok(self.answer(&question))
    }

    fn roles_in(&mut self, group: &str) -> Vec<Use> {
        self.roles(|service| service.group == group)
    }

    /// Leaving passes the gate first; one that joins counts at once, and is down until it is seen up.
    fn before_membership(
        &mut self,
        membership: &Membership,
        host: &str,
    ) -> Result<Vec<Vec<String>>, ExpandError> {
        let group = &membership.group;
        let mut all = Vec::new();
        let verb = if membership.joins { "may_join" } else { "may_leave" };
        all.push(vec![format!("{verb} {group} {host}")]);
        if membership.joins {
            all.extend(self.change_group(group, host, "nodes_union"));
        }
        let roles = self.roles_in(group);
        let names = names_of(&roles);
        let mut section = vec![self.section_of(&roles)];
        if membership.joins {
            let counted = roles.iter().filter(|it| it.service.budget.is_some());
            section.extend(counted.map(|role| vec![format!("take_token {}", role.name)]));
        } else {
            section.push(vec![format!("take_away {names}")]);
        }
        if !roles.is_empty() {
            let mut lines = vec![format!("services {names}")];
            lines.extend(block("{", all_of(section), "}"));
            lines.push("end_section \"$?\"".to_owned());
            all.push(self.on_host(host, lines));
        }
        Ok(all)
    }

    /// Lines with another node in hand.
    fn on_host(&mut self, host: &str, lines: Vec<String>) -> Vec<String> {
        let outer = self.names.take("outer_node");
        let mut all = vec![format!("{outer}=$node node={host}")];
        all.extend(lines);
        all.push(format!("node=${outer}"));
        all.push("is_well".to_owned());
        block("{", all, "}")
    }

    fn section_of(&self, roles: &[Use]) -> Vec<String> {
        match roles.is_empty() {
            true => Vec::new(),
            false => vec![format!("enter_section {}", names_of(roles))],
        }
    }

    fn change_group(&mut self, group: &str, host: &str, change: &str) -> Vec<Vec<String>> {
        let code = format!(
            "{change}(group({}), \"N\" ENVIRON[\"QUORATE_HOST\"])",
            awk_string(group)
        );
        let question = self.questions.add("put_value", &format!("new {group}"), &code);
        vec![vec![format!("change_group {group} {host} {question}")]]
    }

    fn after_membership(
        &mut self,
        membership: &Membership,
        host: &str,
    ) -> Result<Vec<Vec<String>>, ExpandError> {
        let group = &membership.group;
        let mut all = Vec::new();
        if !membership.joins {
            // The token goes with the member.
            all.extend(self.change_group(group, host, "nodes_difference"));
        }
        let mut inside = Vec::new();
        for role in self.roles_in(group) {
            inside.push(match membership.joins {
                true => when(
                    &format!("has_token {}", role.name),
                    vec![format!("after_start {}", role.name)],
                ),
                false => vec![format!("return_token {}", role.name)],
            });
        }
        if !inside.is_empty() {
            let lines = block("{", all_of(inside), "}");
            all.push(self.on_host(host, lines));
        }
        Ok(all)
    }
}
