//! Finds the shell commands of modules and runbooks in their syntax trees, and fills in their values.
//!
//! A command's title is `MODULE.DEFINITION: TEXT`, as in `base.now: date +%s`. Those of a service have its action after
//! the definition, and a program of `src/language/library/programs/shell/` has the title `shell/NAME.sh`.

use std::collections::BTreeMap;
use std::fs;
use std::rc::Rc;

use quorate::Problems;
use quorate::diagnostic::Spanned;
use quorate::syntax::*;
use quorate::value::quote;
use regex::Regex;

use super::cases::Case;
use crate::support::{files_below, root};

/// The statuses that tell a service's state; see `UnitState`.
const STATES: [i32; 8] = [0, 1, 2, 3, 150, 151, 153, 154];

#[derive(Clone)]
enum Piece {
    Code(String),
    /// One word, with the text that it has unless a case gives another.
    Value {
        name: String,
        usual: String,
    },
}

pub struct ShellCommand {
    pub title: String,
    /// The exit statuses that count as a success or as an answer.
    pub statuses: Vec<i32>,
    pub expect: Option<Regex>,
    /// Whether it runs a shell program of several lines.
    pub is_program: bool,
    pieces: Vec<Piece>,
}

impl ShellCommand {
    pub fn text(&self, case: &Case) -> String {
        let pieces = self.pieces.iter().map(|piece| match piece {
            Piece::Code(code) => code.clone(),
            Piece::Value { name, usual } => quote(case.values.get(name).unwrap_or(usual)).to_string(),
        });
        pieces.chain(case.run.clone()).collect()
    }
}

pub fn of_library() -> Vec<ShellCommand> {
    let read = |folder: &str, ending: &str| {
        let files = files_below(&root().join(folder)).into_iter();
        let files = files.filter(|it| it.extension().is_some_and(|it| it == ending));
        Vec::from_iter(files.map(|file| {
            let name = file.file_stem().expect("it has a name").display().to_string();
            (name, fs::read_to_string(file).expect("it is in the repository"))
        }))
    };
    let shipped = quorate::library::MODULES
        .iter()
        .map(|it| (it.name.to_owned(), it.text.to_owned()));
    let mut modules = Vec::from_iter(shipped.chain(read("scripts", "runbook")));
    // It needs real files and a real run; see `failing_programs.rs`.
    modules.retain(|(name, _)| name != "files");
    let mut programs = BTreeMap::from_iter(read("src/language/library/programs/shell", "sh"));
    // These are sent in one command.
    let parts = ["stamps", "programs", "sockets", "mounts", "network"];
    let parts = parts.map(|name| programs.remove(name).expect("it is in the repository"));
    programs.insert(
        "host".to_owned(),
        programs["units"].clone() + &parts.concat() + &programs["flaws"] + &programs["host"],
    );
    let programs = programs.into_iter().map(|(name, text)| ShellCommand {
        title: format!("shell/{name}.sh"),
        statuses: vec![0],
        expect: None,
        is_program: true,
        pieces: vec![Piece::Code(format!("program={}\n", quote(&text)))],
    });
    programs.chain(of_modules(&modules)).collect()
}

/// The commands of these names and texts.
pub fn of_modules(modules: &[(String, String)]) -> Vec<ShellCommand> {
    let mut search = Search::default();
    for (name, text) in modules {
        let mut problems = Problems::default();
        let script = parse_script(text, 0, &mut problems);
        assert!(!problems.has_errors(), "{name} cannot be read");
        search.module = name.clone();
        for statement in &script.statements {
            let before = search.sites.len();
            search.top(&statement.node);
            // The tree's own listing shows whether the search has missed a place where a command can stand.
            let listing = format!("{:?}", statement.node);
            let written = listing.matches("CommandCall {").count() + listing.matches("Succeeds(").count();
            assert!(
                search.is_model || search.sites.len() - before >= written,
                "a command of {name}.{} was not found",
                search.definition
            );
        }
    }
    search
        .sites
        .iter()
        .flat_map(|site| search.commands_at(site))
        .collect()
}

/// A command as it is written.
struct Site {
    module: String,
    definition: String,
    parameters: Rc<[String]>,
    command: Expression,
    /// The action, in the command of a service.
    action: Option<&'static str>,
    statuses: Vec<i32>,
    expect: Option<Regex>,
}

enum Named {
    Word(Expression),
    Code(Expression),
    Client {
        program: Expression,
        wrapper: Option<Expression>,
    },
}

/// A call of a fact.
struct Call {
    module: String,
    fact: String,
    arguments: Vec<Spanned<Expression>>,
}

#[derive(Default)]
struct Search {
    module: String,
    definition: String,
    parameters: Rc<[String]>,
    /// Whether the definition belongs to the simulator or the plain listing, whose commands no run sends.
    is_model: bool,
    /// Constants, settings and clients, by module and name.
    names: BTreeMap<(String, String), Named>,
    sites: Vec<Site>,
    calls: Vec<Call>,
}

fn named<'a>(options: &'a [(Spanned<String>, Spanned<Expression>)], name: &str) -> Option<&'a Expression> {
    options
        .iter()
        .find(|(key, _)| key.node == name)
        .map(|(_, value)| &value.node)
}

fn statuses(written: &Expression) -> Vec<i32> {
    match written {
        Expression::List(items) => items.iter().flat_map(|it| statuses(&it.node)).collect(),
        Expression::Word(word) => vec![word.parse().expect("it is a status")],
        Expression::Literal(Literal::Int(number)) => vec![i32::try_from(*number).expect("it is a status")],
        other => panic!("{other:?} is no plain list of statuses"),
    }
}

/// An expression as text and values, without looking anything up.
fn parts(written: &Expression) -> Vec<TemplatePart> {
    match written {
        Expression::Text(template) => template.parts.iter().map(|it| it.node.clone()).collect(),
        Expression::Variable(variable) => vec![TemplatePart::Variable(variable.clone())],
        Expression::Word(word) => vec![TemplatePart::Text(word.clone())],
        // What must be computed gets any word.
        _ => vec![TemplatePart::Text("1".to_owned())],
    }
}

fn source(written: &Expression) -> String {
    let parts = parts(written).into_iter().map(|part| match part {
        TemplatePart::Text(text) => text,
        TemplatePart::Variable(variable) => format!("${}", variable.name.node),
    });
    parts.collect()
}

impl Search {
    fn look_up(&self, module: &str, name: &str) -> Option<(&str, &Named)> {
        let all = || self.names.iter().filter(|((_, own), _)| own == name);
        let found = all().find(|((own, _), _)| own == module);
        // A runbook sees the clients of its modules.
        let found = found.or_else(|| all().find(|(_, it)| matches!(it, Named::Client { .. })));
        found.map(|((module, _), named)| (module.as_str(), named))
    }

    fn pieces(&self, module: &str, written: &Expression, is_wrapped: bool) -> Vec<Piece> {
        let expand = |part| {
            let name = match part {
                TemplatePart::Text(text) => return vec![Piece::Code(text)],
                TemplatePart::Variable(variable) => variable.name.node,
            };
            let usual = match self.look_up(module, &name) {
                Some((module, Named::Code(code))) => return self.pieces(module, code, is_wrapped),
                Some((module, Named::Client { program, wrapper })) => {
                    let wrapper = wrapper.iter().filter(|_| is_wrapped);
                    let words = wrapper.chain([program]).map(|it| self.pieces(module, it, false));
                    return words.collect::<Vec<_>>().join(&Piece::Code(" ".to_owned()));
                }
                Some((module, Named::Word(word))) => self.word(module, word),
                None => name.clone(),
            };
            vec![Piece::Value { name, usual }]
        };
        parts(written).into_iter().flat_map(expand).collect()
    }

    fn word(&self, module: &str, written: &Expression) -> String {
        let pieces = self.pieces(module, written, false).into_iter();
        pieces
            .map(|(Piece::Code(text) | Piece::Value { usual: text, .. })| text)
            .collect()
    }

    /// The command, also behind its client's wrapper, and with each shell program that a caller passes in.
    fn commands_at(&self, site: &Site) -> Vec<ShellCommand> {
        let text = source(&site.command).replace("$action", site.action.unwrap_or("$action"));
        let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
        let action = site.action.map(|it| format!(" {it}")).unwrap_or_default();
        let title = format!("{}.{}{action}: {text}", site.module, site.definition);
        let [plain, wrapped] = [false, true].map(|it| self.pieces(&site.module, &site.command, it));
        let fill = |wanted: &str, text: &str| {
            Vec::from_iter(plain.iter().map(|piece| match piece {
                Piece::Value { name, .. } if name == wanted => Piece::Code(quote(text).to_string()),
                other => other.clone(),
            }))
        };
        let mut forms = Vec::new();
        for call in self.calls.iter().filter(|it| it.fact == site.definition) {
            for (parameter, argument) in site.parameters.iter().zip(&call.arguments) {
                let program = self.word(&call.module, &argument.node);
                if program.contains('\n') && text.contains(&format!("${parameter}")) {
                    forms.push((format!("{title} of {}", call.module), fill(parameter, &program)));
                }
            }
        }
        if wrapped.len() != plain.len() {
            forms.push((format!("{title} with credentials"), wrapped));
            forms.push((title, plain));
        } else if let Some(action) = site.action {
            let functions = fs::read_to_string(root().join("src/language/library/programs/shell/unit.sh"));
            let functions = Piece::Code(functions.expect("it is in the repository"));
            forms.push((title, [vec![functions], fill("action", action)].concat()));
        } else if forms.is_empty() {
            forms.push((title, plain));
        }
        let has_lines = |piece: &Piece| matches!(piece, Piece::Value { usual, .. } if usual.contains('\n'));
        let commands = forms.into_iter().map(|(title, pieces)| ShellCommand {
            title,
            statuses: site.statuses.clone(),
            expect: site.expect.clone(),
            is_program: pieces.iter().any(has_lines),
            pieces,
        });
        commands.collect()
    }

    fn name(&mut self, name: &str, named: Named) {
        self.names.insert((self.module.clone(), name.to_owned()), named);
    }

    fn site(&mut self, command: &Expression, statuses: Vec<i32>) -> &mut Site {
        self.sites.push_mut(Site {
            module: self.module.clone(),
            definition: self.definition.clone(),
            parameters: self.parameters.clone(),
            command: command.clone(),
            action: None,
            statuses,
            expect: None,
        })
    }

    fn enter(&mut self, definition: &str, parameters: &[Parameter]) {
        self.definition = definition.to_owned();
        self.is_model = definition.starts_with("simulated-") || definition.starts_with("by-hand-");
        self.parameters = parameters.iter().map(|it| it.name.node.clone()).collect();
    }

    fn top(&mut self, statement: &Statement) {
        self.enter("body", &[]);
        match statement {
            Statement::Let { name, value } => self.name(&name.node, Named::Word(value.node.clone())),
            Statement::Verb(call) if call.name.node == "client" => {
                let Arguments {
                    positional,
                    named: options,
                } = &call.arguments;
                let (program, wrapper) = (positional[1].node.clone(), named(options, "wrapper").cloned());
                self.name(&source(&positional[0].node), Named::Client { program, wrapper });
            }
            _ => {}
        }
        self.statement(statement);
    }

    fn declaration(&mut self, declaration: &Declaration) {
        match declaration {
            Declaration::Fact(Fact {
                name,
                parameters,
                body,
                ..
            })
            | Declaration::Guard(Guard {
                name,
                parameters,
                body,
            })
            | Declaration::Verb(Verb {
                name,
                parameters,
                body,
            }) => {
                self.enter(&name.node, parameters);
                if !self.is_model {
                    self.block(body);
                }
            }
            Declaration::Service(service) => {
                self.enter(&service.name.node, &service.parameters);
                service.clauses.iter().for_each(|it| self.clause(&it.node));
            }
            Declaration::Param { parameter, .. } => {
                let is_code = parameter.kind.node == TypeExpression::Name("command".to_owned());
                if let Some(default) = &parameter.default {
                    let kind = if is_code { Named::Code } else { Named::Word };
                    self.name(&parameter.name.node, kind(default.node.clone()));
                }
            }
            Declaration::Promise { test, .. } => self.test(&test.node),
            Declaration::Simulate(_) => self.is_model = true,
            Declaration::Language(_)
            | Declaration::Runbook(_)
            | Declaration::Module(_)
            | Declaration::Use { .. }
            | Declaration::Group { .. } => {}
        }
    }

    fn clause(&mut self, clause: &ServiceClause) {
        match clause {
            ServiceClause::Command(command) => {
                for action in ["start", "stop", "restart", "status"] {
                    let statuses = if action == "status" {
                        STATES.to_vec()
                    } else {
                        vec![0]
                    };
                    self.site(&Expression::Text(command.node.clone()), statuses)
                        .action = Some(action);
                }
            }
            ServiceClause::Optional(command) => {
                self.site(&Expression::Text(command.node.clone()), vec![0, 1]);
            }
            ServiceClause::BeforeStop(body)
            | ServiceClause::AfterStop(body)
            | ServiceClause::AfterStart(body) => {
                self.block(body);
            }
            ServiceClause::Members(value) | ServiceClause::UpWhen(value) => self.expression(value),
            ServiceClause::MayLose { until, .. } => {
                until.iter().for_each(|it| self.arguments(&it.node.arguments))
            }
            ServiceClause::On(_)
            | ServiceClause::Needs { .. }
            | ServiceClause::StartsAfter(_)
            | ServiceClause::StopsAfter(_)
            | ServiceClause::StandsFor(_) => {}
        }
    }

    fn block<'b>(&mut self, statements: impl IntoIterator<Item = &'b Spanned<Statement>>) {
        statements.into_iter().for_each(|it| self.statement(&it.node));
    }

    fn statement(&mut self, statement: &Statement) {
        self.block(statement.bodies().into_iter().flatten());
        match statement {
            Statement::Declaration(declaration) => self.declaration(declaration),
            Statement::Command(call) => self.command(call),
            Statement::On(on) => self.nodes(&on.nodes.node),
            Statement::Undo { body, otherwise } => self.block(body.iter().chain(otherwise)),
            Statement::Finally(body) => self.block(body),
            Statement::Service(ServiceCall { arguments, .. })
            | Statement::Verb(VerbCall { arguments, .. })
            | Statement::Reboot(arguments)
            | Statement::Losing {
                services: arguments, ..
            }
            | Statement::Leave {
                services: arguments, ..
            } => self.arguments(arguments),
            Statement::Manual { text: value, .. }
            | Statement::Confirm { text: value, .. }
            | Statement::Simple(_, value)
            | Statement::Let { value, .. }
            | Statement::Retry { times: value, .. }
            | Statement::Within { limit: value, .. }
            | Statement::If { condition: value, .. }
            | Statement::For { list: value, .. }
            | Statement::Check { condition: value, .. }
            | Statement::Steady(value)
            | Statement::Value(value) => self.expression(value),
            Statement::Require { test, .. } => self.test(&test.node),
            Statement::DoneWhen(test) => self.test(&test.node),
            Statement::Wait { test, as_long_as, .. } => {
                as_long_as.iter().chain([test]).for_each(|it| self.test(&it.node));
            }
            Statement::Locally(_)
            | Statement::Try { .. }
            | Statement::Outage { .. }
            | Statement::Irreversible
            | Statement::UndoWithCaller
            | Statement::Membership { .. } => {}
        }
    }

    fn command(&mut self, call: &CommandCall) {
        let site = self.site(
            &call.command.node,
            named(&call.named, "ok").map_or(vec![0], statuses),
        );
        site.expect = named(&call.named, "expect").map(|written| {
            let pattern = match written {
                Expression::Regex(pattern) => pattern.clone(),
                other => source(other).trim_matches('/').to_owned(),
            };
            Regex::new(&pattern).expect("it is a regular expression")
        });
        call.named.iter().for_each(|(_, value)| self.expression(value));
        call.done_when.iter().for_each(|it| self.test(&it.node));
    }

    fn test(&mut self, test: &Test) {
        match test {
            Test::Guard(call) => self.arguments(&call.arguments),
            Test::Condition(condition) => self.expression(condition),
        }
    }

    fn arguments(&mut self, arguments: &Arguments) {
        let named = arguments.named.iter().map(|(_, value)| value);
        arguments
            .positional
            .iter()
            .chain(named)
            .for_each(|it| self.expression(it));
    }

    fn nodes(&mut self, nodes: &NodeExpression) {
        match nodes {
            NodeExpression::Expression(value) => self.expression(value),
            NodeExpression::Combined { left, right, .. } => {
                self.nodes(&left.node);
                self.nodes(&right.node);
            }
            NodeExpression::Where { nodes, condition } => {
                self.nodes(&nodes.node);
                self.expression(condition);
            }
            NodeExpression::Name(_)
            | NodeExpression::Folded(_)
            | NodeExpression::Quoted(_)
            | NodeExpression::Value(_) => {}
        }
    }

    fn expression(&mut self, expression: &Spanned<Expression>) {
        match &expression.node {
            Expression::Command(call) => self.command(call),
            Expression::Succeeds(arguments) => {
                let no = named(&arguments.named, "no").map_or(vec![1], statuses);
                self.site(&arguments.positional[0].node, [vec![0], no].concat());
            }
            Expression::Call { name, arguments } => {
                self.calls.push(Call {
                    module: self.module.clone(),
                    fact: name.node.clone(),
                    arguments: arguments.clone(),
                });
                arguments.iter().for_each(|it| self.expression(it));
            }
            Expression::List(items) => items.iter().for_each(|it| self.expression(it)),
            Expression::Row(cells) => cells.iter().for_each(|(_, it)| self.expression(it)),
            Expression::Not(inner) | Expression::Negative(inner) | Expression::Group(inner) => {
                self.expression(inner)
            }
            Expression::Arithmetic { left, right, .. }
            | Expression::Compare { left, right, .. }
            | Expression::And(left, right)
            | Expression::Or(left, right)
            | Expression::Quantified {
                table: left,
                condition: right,
                ..
            } => {
                self.expression(left);
                self.expression(right);
            }
            Expression::Holds(call) => self.arguments(&call.arguments),
            Expression::Pipeline { source, filters } => {
                self.expression(source);
                for filter in filters {
                    match &filter.node.form {
                        FilterForm::Where(value) | FilterForm::Each(value) => self.expression(value),
                        FilterForm::Plain(arguments) => self.arguments(arguments),
                        FilterForm::SortBy(_) => {}
                    }
                }
            }
            Expression::On(on) => {
                self.nodes(&on.nodes.node);
                self.block(&on.body);
            }
            Expression::Locally(body) => self.block(body),
            Expression::Literal(_)
            | Expression::Text(_)
            | Expression::Word(_)
            | Expression::Regex(_)
            | Expression::Name(_)
            | Expression::Variable(_)
            | Expression::Folded(_) => {}
        }
    }
}
