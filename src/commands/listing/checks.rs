//! What a run would check or wait for. The person who types the listing must do that instead.

use std::cell::RefCell;
use std::rc::Rc;

use super::commands::is_script;
use super::item::{Content, Item};
use super::line::{Line, Target};
use super::walk::Walker;
use crate::check::ServiceDefinition;
use crate::diagnostic::Spanned;
use crate::evaluate::{Ask, Context, Frame, Measured, Reply, describe};
use crate::inventory::NodeSet;
use crate::plan::resolve::Scope;
use crate::plan::{ServiceTarget, Step, StepKind};
use crate::preview::condition_comment;
use crate::shell::has_checked_pipe;
use crate::syntax::{CommandCall, Expression, GuardCall, Test, find_all};
use crate::value::{Shell, Type, Value};

impl Walker<'_> {
    /// The first commands that an evaluation would send. One that goes to several hosts is a loop.
    pub fn first_probes(&self, scope: &Scope, evaluate: impl Fn(&Context<'_>, &Frame)) -> Vec<Line> {
        let asks: Rc<RefCell<Vec<Ask>>> = Rc::default();
        let noted = Rc::clone(&asks);
        let measured = Measured::by_hand(move |ask| {
            noted.borrow_mut().push(ask.clone());
            Reply::Silent(String::new())
        });
        let evaluator = Context {
            program: &self.plan.program,
            inventory: &self.plan.inventory,
            groups: &scope.groups,
            masks: &[],
            measured: &measured,
        };
        evaluate(&evaluator, &scope.frame);
        let (variable, mut lines) = ("it", Vec::<(Line, Line, NodeSet)>::new());
        for ask in asks
            .take()
            .into_iter()
            .filter(|it| it.command.is_own || !is_script(&it.command))
        {
            let mut line = Line::new(
                ask.command.as_str(),
                ask.command.runs_as_root(scope.as_root && ask.node.is_some()),
            );
            if ask.command.shell != Shell::Sh {
                line.run_as_own(ask.command.as_str());
            }
            let line = line.on(ask.node.as_ref(), &self.plan.inventory);
            let mut general = line.clone();
            ask.node
                .iter()
                .for_each(|it| general.forget_host(it, "", variable));
            let is_alike = |known: &Line| *known == general || known.command == line.command;
            match lines.iter_mut().find(|it| is_alike(&it.1) || is_alike(&it.0)) {
                Some((first, known, hosts)) => {
                    if first.command == line.command {
                        known.command.clone_from(&line.command);
                    }
                    ask.node.into_iter().for_each(|it| hosts.insert(it));
                }
                None => lines.push((line, general, ask.node.into_iter().collect())),
            }
        }
        let lines = lines.into_iter().map(|(first, mut general, hosts)| {
            if hosts.len() < 2 {
                return first;
            }
            general.target = Target::Each(variable.to_owned(), hosts);
            general
        });
        lines.collect()
    }

    /// The commands that show the value of an expression. One that changes something goes before the step.
    pub fn probes(&mut self, scope: &Scope, written: &Spanned<Expression>) -> Vec<Line> {
        let parts: Vec<&Spanned<Expression>> = match &written.node {
            Expression::Command(call) => return self.inline_command(scope, call),
            Expression::Succeeds(arguments) if !arguments.positional.is_empty() => {
                let call = CommandCall {
                    acts: false,
                    command: Box::new(arguments.positional[0].clone()),
                    named: arguments.named.clone(),
                    done_when: None,
                    may_disconnect: false,
                };
                return self.inline_command(scope, &call);
            }
            Expression::Holds(call) => return self.guard_probes(scope, call),
            Expression::Group(inner) | Expression::Not(inner) | Expression::Negative(inner) => vec![inner],
            Expression::Pipeline { source, .. } => vec![source],
            Expression::Quantified { table, .. } => vec![table],
            Expression::And(left, right)
            | Expression::Or(left, right)
            | Expression::Compare { left, right, .. }
            | Expression::Arithmetic { left, right, .. } => vec![left, right],
            Expression::List(items) => items.iter().collect(),
            Expression::Row(cells) => cells.iter().map(|it| &it.1).collect(),
            Expression::Name(_) | Expression::Call { .. } | Expression::On(_) | Expression::Locally(_) => {
                self.note_changes(scope, written);
                return self.first_probes(scope, |it, frame| _ = it.evaluate(frame, written));
            }
            _ => Vec::new(),
        };
        let mut probes = Vec::new();
        for probe in parts.into_iter().flat_map(|it| self.probes(scope, it)) {
            probes.extend((!probes.contains(&probe)).then_some(probe));
        }
        if let Expression::Pipeline { filters, .. } = &written.node {
            filters.iter().for_each(|it| self.note_changes(scope, it));
        } else if let Expression::Quantified { condition, .. } = &written.node {
            self.note_changes(scope, condition);
        }
        probes
    }

    fn inline_command(&mut self, scope: &Scope, call: &CommandCall) -> Vec<Line> {
        match self.write_command(scope, call) {
            change if call.acts => self.unread.push(Item::new(self.step, change)),
            Content::Command(line) => return vec![line],
            _ => {}
        }
        Vec::new()
    }

    /// A `run` deep inside an expression has no line of its own, since its host or its values are those of a row.
    fn note_changes(&mut self, scope: &Scope, tree: &dyn crate::syntax::Tree) {
        for call in find_all::<CommandCall>(tree).into_iter().filter(|it| it.acts) {
            let command = self.words.resolver.command(scope, call).line;
            let text = format!(
                "by hand, as the next line describes: {}",
                self.variables.mention(command.as_str())
            );
            self.unread.push(Item::new(self.step, Content::Comment(text)));
        }
    }

    fn guard_probes(&mut self, scope: &Scope, call: &GuardCall) -> Vec<Line> {
        let (arguments, placeholders) = self.with_placeholders(scope, &call.arguments);
        let mut call = GuardCall {
            arguments,
            ..call.clone()
        };
        // Whichever host is meant, the same commands show its state.
        let named = call.arguments.named.iter_mut().map(|it| &mut it.1);
        for argument in call.arguments.positional.iter_mut().chain(named) {
            if self.words.resolver.value(scope, argument).is_some() {
                continue;
            }
            let all = NodeSet::from_iter(self.plan.inventory.nodes().map(|it| it.name.clone()));
            let is_one = self.type_of(&argument.node) == Some(&Type::Node);
            let one = scope.node().or(all.first()).filter(|_| is_one);
            argument.node = Expression::Folded(one.map_or_else(|| all.to_string(), ToString::to_string));
        }
        let probes = self.first_probes(scope, |it, frame| _ = it.guard(frame, &call));
        let mut items = Item::new(self.step, Content::Value(0)).with_probes(probes).probes;
        self.fill_placeholders(scope, &placeholders, &mut items);
        let lines = items.into_iter().filter_map(|it| match it.content {
            Content::Command(line) => Some(line),
            _ => None,
        });
        lines.collect()
    }

    fn test_probes(&mut self, scope: &Scope, test: &Test) -> Vec<Line> {
        match test {
            Test::Guard(call) => self.guard_probes(scope, call),
            Test::Condition(condition) => self.condition_probes(scope, condition),
        }
    }

    /// The same with the commands behind its variables: a comment may describe a condition without naming them.
    pub fn condition_probes(&mut self, scope: &Scope, condition: &Spanned<Expression>) -> Vec<Line> {
        let mut probes = self.probes(scope, condition);
        if !self.is_own(condition.span) {
            let earlier = self.variables.probes_of(find_all(condition));
            probes.extend(Vec::from_iter(
                earlier.into_iter().filter(|it| !probes.contains(it)),
            ));
        }
        probes
    }

    /// The lines of a `require` or a `wait`.
    pub fn check(&mut self, scope: &Scope, step: &Step) -> Vec<Item> {
        let words = self.words;
        let about = |test: &Spanned<Test>| {
            condition_comment(&self.plan.program, step).unwrap_or_else(|| words.about(scope, test))
        };
        let (text, test) = match &step.kind {
            StepKind::Require(test, _) => {
                if matches!(&test.node, Test::Condition(it) if words.resolver.value(scope, it) == Some(Value::Bool(true)))
                {
                    return Vec::new();
                }
                (format!("check: {}", about(test)), test)
            }
            StepKind::Wait {
                test,
                holding,
                as_long_as,
                limit,
                ..
            } => {
                let length = holding
                    .as_ref()
                    .map(|it| words.message(scope, it))
                    .filter(|it| it != "0s");
                let mut text = match (words.is_pause(scope, &test.node), length) {
                    (true, None) => return Vec::new(),
                    (true, Some(length)) => format!("wait: {length}"),
                    (false, None) => format!("wait: until {}", about(test)),
                    (false, Some(length)) => format!("wait: until {}, for {length} in a row", about(test)),
                };
                if self.is_own(step.span) && !words.is_pause(scope, &test.node) {
                    text += &format!("; at most {}", words.message(scope, limit));
                }
                if let Some(other) = as_long_as.as_ref().filter(|it| it.node != test.node) {
                    text += &format!("; stop unless {}", words.about(scope, other));
                }
                // Something has come back, so what was checked before may have changed.
                self.checked.clear();
                (text, test)
            }
            _ => return Vec::new(),
        };
        if self.checked.contains(&text) && !self.is_own(step.span) {
            return Vec::new();
        }
        if matches!(step.kind, StepKind::Require(..)) {
            self.checked.push(text.clone());
        }
        let probes = self.test_probes(scope, &test.node);
        vec![Item::new(step.id, Content::Check(self.variables.mention(&text))).with_probes(probes)]
    }

    pub fn check_budget(&mut self, scope: &Scope, target: &ServiceTarget) -> Option<Item> {
        let service = &target.service;
        let budget = service.budget.as_ref()?;
        let text = format!(
            "check: {} can spare {}; it may lose {}",
            service.name,
            scope.node()?,
            budget.node
        );
        if self.checked.contains(&text) {
            return None;
        }
        self.checked.push(text.clone());
        let probes = self.member_probes(scope, service);
        Some(Item::new(self.step, Content::Check(text)).with_probes(probes))
    }

    /// The commands that show which members of a service are up.
    fn member_probes(&mut self, scope: &Scope, service: &ServiceDefinition) -> Vec<Line> {
        let key = (service.span, scope.as_root, scope.groups.key().to_owned());
        if let Some(known) = self.member_loops.get(&key) {
            return known.clone();
        }
        let probes = self.first_probes(scope, |it, frame| {
            let frame = Frame::fresh(&service.module, frame.place.clone());
            if let Some(members) = &service.members {
                _ = it.evaluate(&frame, &members.rows);
            }
        });
        // Asking every member is the same whoever's turn it is, and would take quadratic time to work out for each.
        if probes.iter().any(|it| matches!(it.target, Target::Each(..))) {
            self.member_loops.insert(key, probes.clone());
        }
        probes
    }

    /// What a run demands of a command, besides its status.
    pub fn command_checks(&self, scope: &Scope, call: &CommandCall) -> Vec<Item> {
        let mut checks = Vec::new();
        if let Some((_, pattern)) = call.named.iter().find(|(name, _)| name.node == "expect") {
            checks.push(format!(
                "check: the output of the next command matches {}",
                describe(&pattern.node)
            ));
        }
        if call.acts && has_checked_pipe(self.words.resolver.command(scope, call).line.as_str()) {
            checks.push(
                "check: no part of the next pipe fails; your shell looks only at the last one".to_owned(),
            );
        }
        checks.retain(|_| self.is_own(call.command.span));
        Vec::from_iter(
            checks
                .into_iter()
                .map(|it| Item::new(self.step, Content::Comment(it))),
        )
    }
}
