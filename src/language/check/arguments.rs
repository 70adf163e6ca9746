use std::sync::Arc;

use super::argument_flow::Argument;
use super::checker::Checker;
use super::collect::Found;
use super::error::{NameError, TypeError};
use super::findings::list_names;
use super::fit::{example_of, fits, name_type};
use super::hints::hint_use;
use super::item_fields::uses_row;
use super::listed_words::constant_text;
use super::listed_words::listed_words;
use super::program::ParameterDefinition;
use super::scope::{Provenance, Role};
use super::symbol_table::Definition;
use crate::diagnostic::{Span, Spanned, nearest};
use crate::messages;
use crate::syntax::{Arguments, Expression, GuardCall, KEYWORDS, TAKE_OUT, TemplatePart, VerbCall};
use crate::value::Type;

/// What else a call may be given by name, beside its parameters.
type Known = (&'static str, Type);

impl Checker<'_, '_> {
    /// Keeps the `***` that replaces a secret in a host's output from being written back.
    pub(super) fn refuse_masks(&mut self, input: &Spanned<Expression>) {
        if !self.masks_output() {
            return;
        }
        let mut measured = Vec::new();
        if let Expression::Text(template) = &input.node {
            for part in &template.parts {
                if matches!(&part.node, TemplatePart::Variable(it) if self.provenance(it) == Provenance::Measured)
                {
                    measured.push(part.span);
                }
            }
        } else if Provenance::of(input, |it| self.provenance(it)) == Provenance::Measured {
            measured.push(input.span);
        }
        for at in measured {
            self.learned.placements.entry(at).or_default().refuses_mask = true;
        }
    }

    /// Whether the runbook or a system has a secret that a run replaces in all output.
    pub(super) fn masks_output(&self) -> bool {
        let verbs = self.declared.verbs.entries.iter();
        let mut parameters = verbs
            .flat_map(|it| &it.item.parameters)
            .chain(&self.declared.parameters);
        !self.is_built_in
            && (self.inventory.installation.has_secrets() || parameters.any(|it| it.kind == Type::Secret))
    }

    /// Holds what a call gives against what is declared: missing, too many, unknown, of the wrong type.
    pub(super) fn fill_parameters(
        &mut self,
        what: &str,
        parameters: &[ParameterDefinition],
        arguments: &Arguments,
        at: Span,
    ) {
        let mut given: Vec<&str> = Vec::new();
        for value in arguments
            .positional
            .iter()
            .chain(arguments.named.iter().map(|(_, it)| it))
        {
            self.pass_on_order(value);
        }
        for (name, value) in &arguments.named {
            let Some(parameter) = parameters.iter().find(|it| it.name == name.node) else {
                self.infer(value);
                let known = parameters.iter().map(|it| it.name.as_str());
                self.report_unknown_parameter(what, name, known.collect());
                continue;
            };
            if given.contains(&name.node.as_str()) {
                self.findings.push(TypeError::GivenTwice {
                    name: name.node.clone(),
                    at: name.span,
                });
            }
            given.push(&parameter.name);
            self.refer(name.span, parameter.span);
            if let Some(field) = super::mode::mode_field(&name.node, value) {
                self.scope.origins.insert(field.span, super::scope::Origin::Mode);
            }
            self.expect(value, &parameter.kind, &format!("`{}`", parameter.name));
            self.pass_on(value, parameter);
        }
        let mut words = arguments.positional.iter();
        for parameter in parameters {
            if given.contains(&parameter.name.as_str()) {
                continue;
            }
            let what_for = format!("`{}`", parameter.name);
            let mut is_given = false;
            if parameter.is_rest {
                for word in words.by_ref() {
                    self.expect(word, &parameter.kind, &what_for);
                    self.pass_on(word, parameter);
                    is_given = true;
                }
            } else if let Some(word) = words.next() {
                self.expect(word, &parameter.kind, &what_for);
                self.pass_on(word, parameter);
                is_given = true;
            }
            if !is_given && parameter.default.is_none() && !parameter.is_rest {
                self.report_missing(what, parameter, at);
            }
        }
        if let Some(extra) = words.next() {
            self.infer(extra);
            let names: Vec<&str> = parameters.iter().map(|it| it.name.as_str()).collect();
            let takes = match names.as_slice() {
                [] => "no arguments".to_owned(),
                names => format!("only {}", list_names(names.iter().copied(), "and")),
            };
            self.findings.push(TypeError::TooManyArguments {
                what: what.to_owned(),
                takes,
                at: extra.span,
                help: Some("delete the argument, or put quotes around text that contains spaces".to_owned()),
            });
        }
        for word in words {
            self.infer(word);
        }
    }

    /// The same for a guard or fact: a command that it is given must only look.
    pub(super) fn fill_asked(
        &mut self,
        what: &str,
        parameters: &[ParameterDefinition],
        arguments: &Arguments,
        at: Span,
    ) {
        let outside = std::mem::replace(&mut self.is_asked, true);
        self.fill_parameters(what, parameters, arguments, at);
        self.is_asked = outside;
    }

    fn report_missing(&mut self, what: &str, parameter: &ParameterDefinition, at: Span) {
        let word = what.split('`').nth(1).unwrap_or(what);
        self.findings.push(TypeError::MissingArgument {
            what: what.to_owned(),
            name: parameter.name.clone(),
            says: name_type(&parameter.kind),
            example: format!("{word} {}={}", parameter.name, example_of(&parameter.kind)),
            at,
            declared: Some(parameter.span),
        });
    }

    pub(super) fn report_unknown_parameter(&mut self, what: &str, name: &Spanned<String>, known: Vec<&str>) {
        let help = self
            .findings
            .suggest(&name.node, known.iter().copied())
            .filter(|_| name.node != "output-file")
            .unwrap_or_else(|| match known.as_slice() {
                [] => "it takes no parameters; delete this argument".to_owned(),
                known if known.contains(&"expect") && ["output-file", "as-root"].contains(&name.node.as_str()) => {
                    format!("`{}=` works only on a command that is a step of its own, not on one that gives a value", name.node)
                }
                known if known.contains(&"as-root") && name.node.ends_with("user") => {
                    "name the user on the `on` line, as in `on db, as postgres`".to_owned()
                }
                known => format!("it takes {}", list_names(known.iter().copied(), "and")),
            });
        self.findings.push(NameError::UnknownParameter {
            what: what.to_owned(),
            name: name.node.clone(),
            at: name.span,
            help: Some(help),
        });
    }

    /// Holds `key=value` pairs of the language's own words against what they may be.
    pub(super) fn named_arguments(
        &mut self,
        what: &str,
        named: &[(Spanned<String>, Spanned<Expression>)],
        known: &[Known],
    ) {
        for (index, (name, value)) in named.iter().enumerate() {
            if named[..index].iter().any(|(before, _)| before.node == name.node) {
                self.findings.push(TypeError::GivenTwice {
                    name: name.node.clone(),
                    at: name.span,
                });
            }
            match known.iter().find(|(known, _)| *known == name.node) {
                Some((_, kind)) => {
                    self.expect(value, kind, &format!("`{}`", name.node));
                }
                None => {
                    self.infer(value);
                    self.report_unknown_parameter(
                        what,
                        name,
                        known.iter().map(|(known, _)| *known).collect(),
                    );
                }
            }
        }
    }

    /// A guard and what it is given.
    pub(super) fn guard_call(&mut self, call: &GuardCall, at: Span) {
        let declared = self.declared;
        let name = &call.name;
        if let Some(index) = self.find_one(&declared.guards, name) {
            let guard = &declared.guards.entries[index].item;
            let what = format!("guard `{}`", name.node);
            self.fill_asked(&what, &guard.parameters, &call.arguments, at);
            self.call(Definition::Guard(index), name.span);
            return;
        }
        for word in &call.arguments.positional {
            self.infer(word);
        }
        for (_, value) in &call.arguments.named {
            self.infer(value);
        }
        if matches!(declared.guards.find(&self.module, &name.node), Found::Several(_)) {
            return;
        }
        let help = if declared.facts.get(&self.module, &name.node).is_some() {
            Some(format!(
                "`{0}` is a fact; write a condition in parentheses: `({0} …)`",
                name.node
            ))
        } else {
            let near = self.findings.suggest(&name.node, declared.guards.names());
            near.or_else(|| self.declared.hints.hint_for_guard(call, at))
                .or_else(|| {
                    Some(
                    "to ask a command, write `succeeds \"COMMAND\"`; put any other condition in parentheses"
                        .to_owned(),
                )
                })
        };
        self.findings.push(NameError::UnknownGuard {
            name: name.node.clone(),
            at: name.span,
            help,
        });
    }

    /// Notes whether the author has written an argument out.
    fn pass_on(&mut self, value: &Spanned<Expression>, parameter: &ParameterDefinition) {
        let own = match &value.node {
            Expression::Variable(it) if it.fields.is_empty() => self.scope.get(&it.name.node),
            _ => None,
        };
        let argument = match own.filter(|it| it.role == Role::Parameter) {
            Some(own) => Argument::Parameter(own.span),
            None if !uses_row(value, &|_| true)
                && Provenance::of(value, |it| self.provenance(it)) == Provenance::Written =>
            {
                Argument::Written
            }
            None => Argument::Other,
        };
        self.scope.flow.arguments.push((parameter.span, argument));
    }

    /// A verb and what it is given.
    pub(super) fn verb_call(&mut self, call: &VerbCall, at: Span) {
        let declared = self.declared;
        let name = &call.name;
        if let Some(index) = self.find_one(&declared.verbs, name) {
            let verb = &declared.verbs.entries[index].item;
            let what = format!("verb `{}`", name.node);
            match self.hint_for_fixed_word(&verb.parameters, &call.arguments) {
                Some((index, help)) => {
                    let (word, given) = (&verb.parameters[index], &call.arguments.positional[index]);
                    call.arguments.positional.iter().for_each(|it| _ = self.infer(it));
                    let wanted = format!("the word `{}`", word.name);
                    self.wrong_type("this argument", &wanted, &Type::String, given.span, Some(help));
                }
                None => self.fill_parameters(&what, &verb.parameters, &call.arguments, at),
            }
            self.call(Definition::Verb(index), name.span);
            return;
        }
        if matches!(declared.verbs.find(&self.module, &name.node), Found::Several(_)) {
            return;
        }
        let assignment = self.declared.hints.hint_for_assignment(call);
        // Its uses are not reported as well.
        if let Some((Some(variable), _)) = assignment {
            self.lend(variable, Type::Any, name.span);
        }
        let module = self.module.as_str();
        let text = name.node.as_str();
        let help = if let Some((_, hint)) = assignment {
            Some(hint)
        } else if declared.guards.get(module, text).is_some() {
            Some(format!("`{text}` is a guard: write `require {text}`"))
        } else if declared.services.get(module, text).is_some() {
            Some(format!(
                "`{text}` is a service: write `stop`, `start`, `restart` or `status` before it"
            ))
        } else if declared.facts.get(module, text).is_some() {
            Some(format!("`{text}` is a fact: write `show {text}`"))
        } else {
            let known = declared
                .verbs
                .names()
                .chain(KEYWORDS.iter().map(|(word, _)| *word));
            Some(self.findings.nearest(text, known).map_or_else(
                || self.declared.hints.hint_for_verb(call, at),
                |near| messages::did_you_mean(&near),
            ))
        };
        self.findings.push(NameError::UnknownVerb {
            name: name.node.clone(),
            at: name.span,
            help,
        });
    }

    /// The place of an argument before which a fixed word is missing, such as `to` in `copy a to b`, and the hint.
    fn hint_for_fixed_word(
        &self,
        parameters: &[ParameterDefinition],
        arguments: &Arguments,
    ) -> Option<(usize, String)> {
        let mut pairs = parameters.iter().zip(&arguments.positional).enumerate();
        pairs.find_map(|(index, (parameter, given))| match &parameter.kind {
            Type::Choice(words) if words.len() == 1 && index + 1 == arguments.positional.len() => {
                let is_missing = parameter.default.is_none()
                    && index + 1 < parameters.len()
                    && arguments
                        .named
                        .iter()
                        .all(|(name, _)| name.node != parameters[index + 1].name)
                    && parameters[index + 1].default.is_none()
                    && !parameters[index + 1].is_rest
                    && constant_text(&given.node).as_deref() != Some(&*words[0]);
                let hint = self
                    .declared
                    .hints
                    .write_instead(given.span, |written| format!("{} {written}", words[0]));
                hint.filter(|_| is_missing).map(|hint| (index, hint))
            }
            _ => None,
        })
    }

    /// The service that a word names; one that nothing declares is reported.
    pub(super) fn service_named(&mut self, name: &Spanned<String>) -> Option<usize> {
        let declared = self.declared;
        if let Some(index) = self.find_one(&declared.services, name) {
            self.learned.used.insert(Definition::Service(index));
            return Some(index);
        }
        if matches!(declared.services.find(&self.module, &name.node), Found::Nothing) {
            let help = if self.scope.get(&name.node).is_some() {
                self.scope.take(&name.node);
                Some(format!("did you mean `${}`?", name.node))
            } else if declared.constants.get(&self.module, &name.node).is_some() {
                Some(format!("did you mean `${}`?", name.node))
            } else {
                let near = self.findings.suggest(&name.node, declared.services.names());
                let near = near.or_else(|| {
                    // `mds` is short for `pstorage-mdsd`, if it is for nothing else.
                    let is_long = name.node.len() > 2;
                    let mut longer = declared
                        .services
                        .names()
                        .filter(|known| is_long && known.contains(&name.node));
                    let only = longer.next().filter(|_| longer.next().is_none());
                    only.map(|known| messages::did_you_mean(&known))
                });
                // A plain command would get past the guards of a service, so nobody is sent there.
                near.or_else(|| hint_use("service", &name.node)).or_else(|| {
                    Some(format!(
                        "for a systemd unit, add `service {0} < on all_nodes; command \"systemctl $action {0}\" >` at the top; a group can replace `all_nodes`",
                        name.node
                    ))
                })
            };
            self.findings.push(NameError::UnknownService {
                name: name.node.clone(),
                at: name.span,
                help,
            });
        }
        None
    }

    /// The named arguments of a statement about services.
    pub(super) fn service_options(&mut self, what: &str, arguments: &Arguments, may_take_out: bool) {
        let options = [
            ("limit", Type::Duration),
            (TAKE_OUT, Type::Bool),
            ("canary", Type::Bool),
        ];
        let is_for_host = ["`reboot`", "`losing`"].contains(&what);
        let options = &options[..=usize::from(may_take_out) + usize::from(is_for_host)];
        self.named_arguments(what, &arguments.named, options);
        // The plan has the modules' steps or lacks them, so the value must be known before the run.
        if let Some((_, value)) = arguments.named.iter().find(|(name, _)| name.node == TAKE_OUT)
            && matches!(
                value.node,
                Expression::Variable(_) | Expression::Group(_) | Expression::Text(_)
            )
        {
            let help =
                Some("to decide at run time, use an `if` with `take-out=yes` in one branch and `take-out=no` in the other".to_owned());
            self.wrong_type(
                "`take-out`",
                "a plain `yes` or `no`",
                &Type::Any,
                value.span,
                help,
            );
        }
    }

    /// Services and, after each, the arguments that tell its instances apart.
    pub(super) fn services_given(&mut self, arguments: &Arguments, what: &str, at: Span) {
        if arguments.positional.is_empty() {
            self.findings.push(TypeError::MissingArgument {
                what: what.to_owned(),
                name: "service".to_owned(),
                says: "one or more service names".to_owned(),
                example: format!("{} SERVICE", what.trim_matches('`')),
                at,
                declared: None,
            });
        }
        let mut last: Option<usize> = None;
        for word in &arguments.positional {
            self.service_or_argument(word, &mut last);
        }
    }

    fn service_or_argument(&mut self, word: &Spanned<Expression>, last: &mut Option<usize>) {
        let declared = self.declared;
        let instance = last.and_then(|index| declared.services.entries[index].item.instance.as_ref());
        if let Some(text) = constant_text(&word.node) {
            let is_service = !matches!(declared.services.find(&self.module, &text), Found::Nothing);
            let near = nearest(&text, declared.services.names()).is_some();
            let is_path = text.contains('/');
            match (instance, *last) {
                (Some(instance), _) if is_path || (!is_service && !near) => {
                    self.expect(word, &instance.kind, &format!("`{}`", instance.name));
                }
                (None, Some(service)) if is_path => self.findings.push(TypeError::TooManyArguments {
                    what: format!("service `{}`", declared.services.entries[service].name),
                    takes: "no arguments".to_owned(),
                    at: word.span,
                    help: Some(
                        "only a service with several instances per node takes an argument; delete this one"
                            .to_owned(),
                    ),
                }),
                _ => *last = self.service_named(&Spanned::new(text, word.span)),
            }
            return;
        }
        if let Some(words) = self.words_of(word) {
            self.infer(word);
            for text in words.iter() {
                *last = self.service_named(&Spanned::new(text.clone(), word.span));
            }
            return;
        }
        match (self.infer(word), instance) {
            (Type::Service, _) => {}
            (Type::List(inner), _) if *inner == Type::Service => {}
            (Type::Any, _) => {}
            (kind, Some(instance)) => {
                if !fits(&kind, &instance.kind) {
                    let what = format!("`{}`", instance.name);
                    self.wrong_type(&what, &name_type(&instance.kind), &kind, word.span, None);
                }
            }
            (Type::String, None) | (Type::List(_), None) => {}
            (kind, None) => self.wrong_type("this value", "a service", &kind, word.span, None),
        }
    }

    /// The words of an expression that is written out in the script.
    pub(super) fn words_of(&self, written: &Spanned<Expression>) -> Option<Arc<Vec<String>>> {
        listed_words(written, &constant_text, &|name| {
            if let Some(binding) = self.scope.get(name) {
                return binding.words.clone();
            }
            match self.declared.constants.find(&self.module, name) {
                Found::One(index) => self.learned.constants.get(index)?.1.clone(),
                _ => None,
            }
        })
    }
}
