use std::time::Duration;

use super::checker::{Body, Checker, NodeInHand};
use super::command_findings::Purpose;
use super::denied::goes_on_after_no;
use super::error::{EffectError, NameError, NodeError, TypeError};
use super::listed_words::constant_text;
use super::scope::Role;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, Declaration, Expression, Literal, Mode, NodeExpression, On, OnOption, ServiceAction, SimpleWord,
    Statement, Test, Written,
};
use crate::value::Type;

impl Checker<'_, '_> {
    /// Walks a block; what it names is forgotten at its end.
    pub(super) fn block(&mut self, body: &Block) {
        let mark = self.scope.mark();
        for statement in body {
            self.statement(statement);
        }
        self.close(mark);
    }

    /// Walks one statement: its names, its types, and whether it may stand here.
    pub(super) fn statement(&mut self, written: &Spanned<Statement>) {
        let at = written.span;
        self.check_place(written);
        match &written.node {
            Statement::Declaration(declaration) => self.findings.push(EffectError::NotAtTop {
                word: declaration_word(declaration),
                at: first_word(at, declaration_word(declaration)),
            }),
            Statement::On(on) => {
                self.on_block(on, at);
            }
            Statement::Locally(body) => {
                self.locally(body);
            }
            Statement::Command(call) => self.command_call(call, at, true),
            Statement::Service(call) => {
                let word = format!("`{}`", call.action.node.word());
                self.act_on_node(&word, at);
                self.service_options(&word, &call.arguments, call.action.node == ServiceAction::Restart);
                self.services_given(&call.arguments, &word, at);
            }
            Statement::Reboot(arguments) => {
                self.act_on_node("`reboot`", at);
                self.service_options("`reboot`", arguments, true);
                if let Some(extra) = arguments.positional.first() {
                    self.findings.push(TypeError::TooManyArguments {
                        what: "`reboot`".to_owned(),
                        takes: "only `limit`".to_owned(),
                        at: extra.span,
                        help: Some("name the nodes: `on NODES < reboot >`".to_owned()),
                    });
                }
            }
            Statement::Losing { services, body } => {
                self.act_on_node("`losing`", at);
                self.service_options("`losing`", services, true);
                if !services.names_whole_host() {
                    self.services_given(services, "`losing`", at);
                }
                self.block_of("losing", body, at);
            }
            Statement::Leave { services, why } => {
                self.act_on_node("`leave`", at);
                self.service_options("`leave`", services, false);
                self.services_given(services, "`leave`", at);
                self.text(why, "the reason");
            }
            Statement::Manual {
                text,
                rehearsed_as,
                name,
            } => {
                self.question_name(name.as_ref());
                self.text(text, "the task");
                if let Some(command) = rehearsed_as {
                    self.command_value(command, Purpose::Guarded);
                }
            }
            Statement::Confirm { text, name } => {
                self.question_name(name.as_ref());
                self.text(text, "the question");
            }
            Statement::Simple(SimpleWord::Note | SimpleWord::Fail | SimpleWord::Skip, text) => {
                self.text(text, "the message");
            }
            Statement::Simple(SimpleWord::Show, value) | Statement::Steady(value) => {
                self.infer(value);
            }
            Statement::Value(value) => {
                self.infer(value);
                self.pass_on_order(value);
            }
            Statement::Let { name, value } => {
                let kind = self.infer_named(value);
                let words = self.words_of(value);
                self.place_in_path(&value.node);
                self.bind_value(name, (kind, words), Role::Value, value);
                self.scope.know(&name.node, constant_text(&value.node));
                super::on_tables::remember(name, value, self);
                super::number_origin::remember(name, value, &mut self.scope);
            }
            Statement::Verb(call) if super::file_arguments::refuse_unmatchable_pattern(self, call) => {}
            Statement::Verb(call) => {
                self.verb_call(call, at);
                super::file_arguments::judge_file_arguments(self, call);
            }
            _ => self.compound(written),
        }
    }

    /// Statements with blocks or guards in them.
    fn compound(&mut self, written: &Spanned<Statement>) {
        let at = written.span;
        match &written.node {
            Statement::Undo { body, otherwise } if body.is_empty() => self.block_of("undo", otherwise, at),
            Statement::Undo { body, otherwise } => {
                self.block_of("undo", body, at);
                self.block(otherwise);
            }
            Statement::Finally(body) => self.block_of("finally", body, at),
            Statement::Retry { times, every, body } => {
                self.expect(times, &Type::Int, "the `retry` count");
                self.at_least_one("retry", times);
                self.duration(every.as_ref(), "`every`");
                self.block_of("retry", body, at);
            }
            Statement::Within { limit, body } => {
                self.duration(Some(limit), "`within`");
                self.block_of("within", body, at);
            }
            Statement::Try { body, otherwise } => {
                self.block_of("try", body, at);
                otherwise.iter().for_each(|block| self.block(block));
            }
            Statement::If {
                condition,
                body,
                otherwise,
            } => {
                let passes = goes_on_after_no(body, otherwise.as_ref());
                let outer = std::mem::replace(&mut self.accepts_no, passes);
                self.condition(condition);
                self.accepts_no = outer;
                self.branches(body, otherwise.as_ref());
            }
            Statement::For { name, list, body } => {
                self.for_loop(name, list, body, at);
            }
            Statement::Require { test, otherwise } => {
                self.test(test);
                otherwise.iter().for_each(|text| self.text(text, "the message"));
            }
            Statement::Wait {
                limit,
                test,
                holding,
                every,
                as_long_as,
                otherwise,
            } => {
                self.duration(Some(limit), "the time limit after `wait up to`");
                self.test(test);
                as_long_as.iter().for_each(|test| self.test(test));
                self.duration(holding.as_ref(), "`holding`");
                self.wait_can_end(limit, holding.as_ref());
                self.duration(every.as_ref(), "`every`");
                otherwise.iter().for_each(|block| self.block(block));
            }
            Statement::Check { condition, otherwise } => {
                self.condition(condition);
                otherwise.iter().for_each(|text| self.text(text, "the message"));
            }
            Statement::Outage { why, body, name } => {
                self.question_name(name.as_ref());
                self.text(why, "the reason");
                self.block_of("outage", body, at);
            }
            _ => {}
        }
    }

    /// Both branches of an `if`: of their questions only one side's are asked.
    fn branches(&mut self, body: &Block, otherwise: Option<&Block>) {
        let before = self.learned.questions.clone();
        self.block(body);
        if let Some(otherwise) = otherwise {
            let first = std::mem::replace(&mut self.learned.questions, before);
            self.block(otherwise);
            self.learned.questions.extend(first);
        }
    }

    /// Sees to it that one answer does not answer two questions.
    fn question_name(&mut self, name: Option<&Spanned<String>>) {
        let Some(name) = name else {
            return;
        };
        let key = (self.module.clone(), name.node.clone());
        let first = *self.learned.questions.entry(key).or_insert(name.span);
        if first != name.span {
            self.findings.push(NameError::QuestionTwice {
                name: name.node.clone(),
                at: name.span,
                first,
            });
        }
    }

    fn block_of(&mut self, word: &'static str, body: &Block, at: Span) {
        if body.is_empty() {
            self.findings.push(EffectError::EmptyBlock {
                word,
                at: first_word(at, word),
            });
        }
        self.block(body);
    }

    /// An act on a node's services. Where only reading is allowed, it has been reported already.
    fn act_on_node(&mut self, word: &str, at: Span) {
        if self.place.body.only_looks() {
            return;
        }
        match self.place.node {
            NodeInHand::Local | NodeInHand::Nowhere => self.findings.push(NodeError::NeedsNode {
                what: word.to_owned(),
                at,
                help: "put it in a block: `on NODES < … >`".to_owned(),
            }),
            _ => self.need_node(word, at),
        }
    }

    pub(super) fn text(&mut self, written: &Written, what: &str) {
        let kind = self.infer(written);
        if matches!(kind, Type::Table(_) | Type::Row(_) | Type::Truth) {
            self.wrong_type(
                what,
                "text",
                &kind,
                written.span,
                Some("put it in quotes".to_owned()),
            );
        }
    }

    fn duration(&mut self, written: Option<&Written>, what: &str) {
        if let Some(written) = written {
            self.expect(written, &Type::Duration, what);
        }
    }

    /// Reports a wait whose limit is over before anything could have held.
    fn wait_can_end(&mut self, limit: &Written, holding: Option<&Written>) {
        let Some(most) = duration_of(limit) else { return };
        if most.is_zero() {
            self.findings.push(EffectError::NoBound {
                word: "wait up to",
                wanted: "longer than 0s",
                at: limit.span,
                help: "give a time limit, such as `wait up to 5m`; to check the condition only once, use `require` instead",
            });
        } else if let Some(holding) = holding
            && duration_of(holding).is_some_and(|held| held > most)
        {
            self.findings.push(EffectError::NoBound {
                word: "holding",
                wanted: "no longer than the `up to` time",
                at: holding.span,
                help: "this wait could never succeed; increase the `up to` time, or reduce the `holding` time",
            });
        }
    }

    fn at_least_one(&mut self, word: &'static str, written: &Spanned<Expression>) {
        if matches!(written.node.plain_literal(), Some(Literal::Int(..1))) {
            self.findings.push(EffectError::NoBound {
                word,
                wanted: "at least 1",
                at: written.span,
                help: match word {
                    "retry" => "give a maximum, such as `retry 3 times`",
                    "in batches of" => "give one or more batch sizes, such as `in batches of 1 10%` (one node first, then 10% at a time)",
                    _ => "give a maximum, such as `at most 20 at once`",
                },
            });
        }
    }

    fn for_loop(&mut self, name: &Spanned<String>, list: &Written, body: &Block, at: Span) {
        let kind = self.infer_named(list);
        super::item_fields::note_item_fields(self, &kind, list.span, body);
        let words = self.words_of(list);
        if words.as_ref().is_some_and(|words| words.is_empty()) {
            self.findings.push(EffectError::EmptyList { at: list.span });
        }
        let item = match kind {
            Type::List(inner) => *inner,
            Type::Table(columns) => Type::Row(columns),
            Type::Nodes => Type::Node,
            Type::Any => Type::Any,
            other => {
                let help = Some("write a list: `for x in [a b]`, or `for x in ($text | lines)`".to_owned());
                self.wrong_type(
                    "the value that `for` loops over",
                    "a list",
                    &other,
                    list.span,
                    help,
                );
                Type::Any
            }
        };
        let mark = self.scope.mark();
        // If all words are services, the loop may act on them; any other word is reported there.
        self.bind_value(name, (item, words), Role::Loop, list);
        self.block_of("for", body, at);
        self.close(mark);
    }

    /// A guard, or a condition in parentheses.
    pub(super) fn test(&mut self, test: &Spanned<Test>) {
        match &test.node {
            Test::Guard(call) => self.guard_call(call, test.span),
            Test::Condition(condition) => self.condition(condition),
        }
    }

    /// An `on` block; gives the type of its body's last statement.
    pub(super) fn on_block(&mut self, on: &On, at: Span) -> Type {
        let set = self.node_set(&on.nodes);
        if let Some(set) = &set
            && set.is_empty()
            && !on.or_none
        {
            let what = match &on.nodes.node {
                NodeExpression::Name(name) => format!("group `{name}`"),
                _ => "this node set".to_owned(),
            };
            self.findings.push(NodeError::EmptyNodes {
                what,
                at: on.nodes.span,
            });
        }
        if !self.is_built_in {
            super::lints::report_on(on, set.as_ref(), self.inventory, self.findings);
        }
        if let Some(mode) = &on.mode {
            self.mode(mode);
        }
        on.options.iter().for_each(|option| self.option(option));
        let mark = self.scope.mark();
        if let Some(name) = &on.each {
            self.bind(name, Type::Node, Role::Node);
        }
        let outside = self.place.node;
        let head = Span::new(at.start, on.nodes.span.end);
        self.place.node = match outside {
            NodeInHand::Here(outer) | NodeInHand::Nested(outer, _) => NodeInHand::Nested(outer, head),
            _ => NodeInHand::Here(head),
        };
        if on.body.is_empty() {
            self.findings
                .push(EffectError::EmptyBlock { word: "on", at: head });
        }
        let kind = self.block_value(&on.body);
        self.place.node = outside;
        self.close(mark);
        kind
    }

    fn mode(&mut self, mode: &Spanned<Mode>) {
        match &mode.node {
            Mode::Serially | Mode::InParallel => {}
            mode if mode.follows_budgets() => {}
            Mode::InBatches(sizes) => {
                for size in sizes {
                    let kind = self.infer(size);
                    self.at_least_one("in batches of", size);
                    if !matches!(kind, Type::Int | Type::Percent | Type::Any) {
                        let wanted = "a number or a percentage";
                        self.wrong_type("the batch size", wanted, &kind, size.span, None);
                    }
                }
            }
            Mode::By(variable) => {
                if let Some(error) = NameError::withheld(self.inventory, variable, mode.span) {
                    self.findings.push(error);
                    return;
                }
                if self.inventory.variable_names().any(|known| known == variable) {
                    return;
                }
                let help = self
                    .findings
                    .suggest(variable, self.inventory.variable_names())
                    .unwrap_or_else(|| format!("add `{variable} = \"…\"` to the nodes of the inventory"));
                self.findings.push(NameError::UnknownName {
                    kinds: "inventory variable".to_owned(),
                    name: variable.clone(),
                    at: mode.span,
                    help: Some(help),
                });
            }
        }
    }

    fn option(&mut self, option: &Spanned<OnOption>) {
        match &option.node {
            OnOption::Last(name) => {
                let written = Spanned::new(NodeExpression::Name(name.node.clone()), name.span);
                self.node_set(&written);
            }
            OnOption::Tolerating(number) => {
                self.expect(number, &Type::Int, "`tolerating`");
            }
            OnOption::AtMost(number) => {
                self.expect(number, &Type::Int, "`at most`");
                self.at_least_one("at most … at once", number);
            }
            OnOption::As(_) => {}
        }
    }

    /// Reports a statement that may not stand in this kind of body.
    fn check_place(&mut self, written: &Spanned<Statement>) {
        let at = written.span;
        let body = self.place.body;
        match &written.node {
            Statement::Check { .. } | Statement::Steady(_) if body != Body::Guard => {
                let (word, help) = match written.node {
                    Statement::Steady(_) => ("steady", "move it into a guard"),
                    _ => (
                        "check",
                        "outside a guard, write `require (CONDITION) else \"REASON\"`",
                    ),
                };
                self.findings.push(EffectError::OnlyInGuard {
                    word,
                    at: first_word(at, word),
                    help,
                });
            }
            Statement::Irreversible
            | Statement::UndoWithCaller
            | Statement::Membership { .. }
            | Statement::DoneWhen(_) => {
                let (word, help) = head_word(&written.node, body);
                self.findings.push(EffectError::NotAtHead {
                    word,
                    at: first_word(at, word),
                    help,
                });
            }
            Statement::Verb(call) if body.only_looks() => {
                self.report_act(&format!("verb `{}`", call.name.node), call.name.span);
            }
            statement if body.only_looks() => match acting_word(statement) {
                Some(Acting::Act(word)) => self.report_act(&format!("`{word}`"), first_word(at, word)),
                Some(Acting::Waits(word)) if body != Body::BeforeStop => {
                    self.findings.push(EffectError::WaitsWhileLooking {
                        word,
                        place: body.name(),
                        at: first_word(at, word),
                    });
                }
                None if body == Body::Guard && !decides(statement) => {
                    self.findings.push(EffectError::DecidesNothing { at });
                }
                _ => {}
            },
            _ => {}
        }
    }

    /// Reports something that changes the cluster where only looking is allowed.
    pub(super) fn report_act(&mut self, what: &str, at: Span) {
        let help = match (self.place.body, what) {
            (_, "`run`") => {
                "use `probe` for a command that changes nothing; otherwise make it a step of the runbook"
            }
            (Body::BeforeStop, _) => {
                "use only checks here, such as `require GUARD`; move changes into a verb"
            }
            (Body::Model, _) => "move this step out of the `simulate` block",
            _ => "make the change in a separate step, after `require GUARD`",
        };
        self.findings.push(EffectError::ActsWhileLooking {
            what: what.to_owned(),
            place: self.place.body.name(),
            at,
            help: help.to_owned(),
        });
    }
}

fn duration_of(written: &Spanned<Expression>) -> Option<Duration> {
    match written.node.plain_literal()? {
        Literal::Duration(duration) => Some(*duration),
        _ => None,
    }
}

/// Whether a statement may stand in a guard: it decides, or names what is decided by; or it acts, which
/// is told of by itself.
fn decides(statement: &Statement) -> bool {
    matches!(
        statement,
        Statement::Let { .. }
            | Statement::Check { .. }
            | Statement::Require { .. }
            | Statement::Steady(_)
            | Statement::If { .. }
            | Statement::For { .. }
            | Statement::Declaration(_)
    ) || matches!(statement, Statement::Command(call) if call.acts)
}

/// What a statement does that a looking body must not.
enum Acting {
    Act(&'static str),
    Waits(&'static str),
}

fn acting_word(statement: &Statement) -> Option<Acting> {
    Some(match statement {
        Statement::Service(call) if call.action.node != ServiceAction::Status => {
            Acting::Act(call.action.node.word())
        }
        Statement::Reboot(_) => Acting::Act("reboot"),
        Statement::Losing { .. } => Acting::Act("losing"),
        Statement::Leave { .. } => Acting::Act("leave"),
        Statement::Manual { .. } => Acting::Act("manual"),
        Statement::Outage { .. } => Acting::Act("outage"),
        Statement::Undo { .. } => Acting::Act("undo"),
        Statement::Finally(_) => Acting::Act("finally"),
        Statement::Confirm { .. } => Acting::Waits("confirm"),
        Statement::Wait { .. } => Acting::Waits("wait"),
        Statement::Retry { .. } => Acting::Waits("retry"),
        Statement::Within { .. } => Acting::Waits("within"),
        Statement::Try { .. } => Acting::Waits("try"),
        Statement::Simple(SimpleWord::Skip, _) => Acting::Waits("skip"),
        _ => return None,
    })
}

fn head_word(statement: &Statement, body: Body) -> (&'static str, &'static str) {
    let word = match statement {
        Statement::Membership { joins: true, .. } => "joins",
        Statement::Membership { .. } => "leaves",
        Statement::DoneWhen(_) => "done",
        Statement::UndoWithCaller => "undo",
        _ => "irreversible",
    };
    let help = match body {
        Body::Verb => "move this line to the start of the verb",
        _ => "define a verb that contains the step, and put this line at the start of that verb",
    };
    (word, help)
}

/// The place of the word that opens a statement.
pub(super) fn first_word(at: Span, word: &str) -> Span {
    Span::new(at.start, at.end.min(at.start + word.len() as u32))
}

fn declaration_word(declaration: &Declaration) -> &'static str {
    match declaration {
        Declaration::Language(_) => "language",
        Declaration::Runbook(_) => "runbook",
        Declaration::Module(_) => "module",
        Declaration::Use { .. } => "use",
        Declaration::Param { .. } => "param",
        Declaration::Promise { .. } => "promise",
        Declaration::Group { .. } => "group",
        Declaration::Simulate(_) => "simulate",
        Declaration::Fact(_) => "fact",
        Declaration::Guard(_) => "guard",
        Declaration::Service(_) => "service",
        Declaration::Verb(_) => "verb",
    }
}
