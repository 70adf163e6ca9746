use std::sync::Arc;

use super::bypass::Standpoint;
use super::checker::{Body, Checker, NodeInHand};
use super::collect::Found;
use super::command_findings::{Judged, Purpose, Usage, judge, judge_change};
use super::error::CommandError;
use super::fit::name_type;
use super::lints::Misreading;
use super::lints::ShellWarning;
use super::listed_words::constant_text;
use super::scope::{Provenance, Role};
use crate::diagnostic::{Span, Spanned};
use crate::shell::{CommandText, LONGEST, NODE, Reading, find_outer_variables, place_values, read_command};
use crate::syntax::{CommandCall, Expression, Quoting, TAKE_OUT, Template, TemplatePart, Variable};
use crate::value::{Hazard, Placement, Type, quote};

impl Checker<'_, '_> {
    /// `run` or `probe`: its command, its named arguments, its place. One that is no statement gives a value.
    pub(super) fn command_call(&mut self, call: &CommandCall, at: Span, is_statement: bool) {
        let word = if call.acts { "`run`" } else { "`probe`" };
        // What a model changes is the simulated cluster, which has no guards.
        let is_simulated = self.place.body == Body::Model;
        if call.acts && self.place.body.only_looks() && !is_simulated {
            self.report_act(word, at);
        } else {
            self.need_node(word, at);
        }
        let purpose = match (call.acts, is_simulated) {
            (true, true) => Purpose::Guarded,
            (true, false) => Purpose::Act,
            (false, _) => Purpose::Look(word),
        };
        let ok = call.named.iter().find(|(name, _)| name.node == "ok");
        let accepted = ok.and_then(|(_, it)| self.declared.hints.text_at(it.span));
        let accepts_no = accepted.is_some_and(|statuses| !["0", "[0]"].contains(&statuses));
        let outer = std::mem::replace(&mut self.accepts_no, accepts_no);
        self.command_input = self.input_text(call);
        self.command_value(&call.command, purpose);
        self.command_input.clear();
        self.accepts_no = outer;
        if purpose == Purpose::Act {
            self.note_impact(call);
        }
        let known = [
            ("limit", Type::Duration),
            ("ok", Type::List(Box::new(Type::Int))),
            ("expect", Type::Regex),
            ("input", Type::Secret),
            ("as-root", Type::Bool),
            ("output-file", Type::Path),
            ("input-file", Type::Path),
            ("preview", Type::Command),
            ("canary", Type::Bool),
            (TAKE_OUT, Type::Bool),
            ("origin", Type::String),
            ("mode", Type::String),
        ];
        // What only `fetch` needs is no part of the language.
        let is_of_files = self.module == "files";
        // What only looks may be asked where no file can be passed on, and needs no preview. A value has no use for
        // output that goes elsewhere.
        let may_be = |(name, _): &(&str, Type)| match *name {
            "input-file" | "preview" | "canary" | TAKE_OUT => call.acts,
            "as-root" => is_statement || is_of_files,
            "output-file" => is_statement,
            "origin" | "mode" => is_of_files,
            _ => true,
        };
        let known: Vec<_> = known.into_iter().filter(may_be).collect();
        let (previews, named): (Vec<_>, Vec<_>) = call
            .named
            .iter()
            .cloned()
            .partition(|(name, _)| call.acts && name.node == "preview");
        // The text of `input=` is never shown, so a secret may be a part of it.
        let mut named = named;
        for (_, input) in named.iter_mut().filter(|(name, _)| name.node == "input") {
            self.refuse_masks(input);
            if let Expression::Text(template) = &mut input.node {
                template.parts.retain(|part| !self.takes_secret(&part.node));
            }
        }
        self.named_arguments(word, &named, &known);
        for (_, preview) in &previews {
            self.command_value(preview, Purpose::Look("`preview`"));
        }
        if let Some(test) = &call.done_when {
            self.test(test);
        }
    }

    fn takes_secret(&mut self, part: &TemplatePart) -> bool {
        let TemplatePart::Variable(variable) = part else {
            return false;
        };
        let binding = self.scope.get(&variable.name.node);
        binding.is_some_and(|it| it.kind == Type::Secret) && self.variable(variable) == Type::Secret
    }

    /// Sees to it that an expression is a command.
    pub(super) fn command_value(&mut self, written: &Spanned<Expression>, purpose: Purpose) {
        let at = written.span;
        match &written.node {
            Expression::Text(template) if template.quoting != Quoting::Bare => {
                self.judge_command(template, purpose, at, true);
            }
            Expression::Group(inner) => self.command_value(inner, purpose),
            Expression::Word(word) => self.findings.push(CommandError::NotCommand {
                given: format!("`{word}`"),
                at,
                help: format!("a command is one quoted string: \"{word} …\""),
            }),
            _ => {
                let kind = self.infer(written);
                if let (Expression::Variable(variable), Purpose::Look(place)) = (&written.node, purpose) {
                    self.looking_parameter(variable, place);
                }
                if matches!(kind, Type::Command | Type::Any | Type::Secret) {
                    return;
                }
                let help = match &written.node {
                    Expression::Variable(variable) => format!(
                        "declare `{0}` with the type `command`, or use it inside a command string: \"… ${0}\"",
                        variable.name.node
                    ),
                    _ => "write the command in quotes".to_owned(),
                };
                self.findings.push(CommandError::NotCommand {
                    given: name_type(&kind),
                    at,
                    help,
                });
            }
        }
    }

    /// A parameter of the script is carried out where one only looks: so must be what it is given.
    fn looking_parameter(&mut self, variable: &Variable, place: &'static str) {
        let (declared, name) = (self.declared, variable.name.node.as_str());
        let parameter = declared.parameters.iter().find(|known| known.name == name);
        let (Body::Script, Some(parameter)) = (self.place.body, parameter) else {
            return;
        };
        let is_new = self.learned.looking.insert(name.to_owned(), place).is_none();
        if let Some(default) = &parameter.default
            && let Expression::Text(template) = &default.node
            && is_new
        {
            let text = self.shell_text(template);
            let from = self.standpoint();
            let findings = judge_change(
                &read_command(&text),
                place,
                default.span,
                &declared.bypasses,
                from,
            );
            findings
                .into_iter()
                .for_each(|finding| self.findings.push_overridable(finding));
        }
    }

    /// A command text: where its values stand, no loop's name without `$`, and what a shell makes of it.
    pub(super) fn command_text(&mut self, template: &Template, purpose: Purpose, at: Span) {
        self.judge_command(template, purpose, at, false);
    }

    /// `is_sent` says that it is the command of a step or a probe, and no value that is passed on.
    fn judge_command(&mut self, template: &Template, purpose: Purpose, at: Span, is_sent: bool) {
        let mut values = Vec::new();
        self.find_fields(template);
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(text) => {
                    self.find_loop_words(template, part, text);
                    if text.contains('\0') {
                        self.findings.push(CommandError::NulInCommand { at: part.span });
                        return;
                    }
                }
                TemplatePart::Variable(variable) => match self.variable(variable) {
                    kind @ (Type::Table(_) | Type::Row(_) | Type::Truth) => {
                        let help = Some(super::hints::hint_for_words(&kind).to_owned());
                        self.wrong_type("a value in a command", "words", &kind, part.span, help);
                    }
                    kind => values.push((variable, kind, part.span)),
                },
            }
        }
        if self.is_shipped_transfer() || self.declared.hints.is_copy_of("files", at) {
            return;
        }
        let text = self.shell_text(template);
        let length = text.text().len();
        if length > LONGEST {
            return self.findings.push(CommandError::TooLong { length, at });
        }
        let is_standard = self.is_built_in || self.declared.hints.is_copy_of(&self.module, at);
        let mut placements = if is_standard {
            Default::default()
        } else {
            place_values(&text)
        };
        for (variable, kind, at) in values {
            match placements.remove(&at) {
                // Only a step can send a secret beside its text.
                Some(placement)
                    if kind == Type::Secret
                        && is_sent
                        && placement.is_assigned
                        && placement.hazard.is_none() =>
                {
                    self.learned.placements.insert(at, placement);
                }
                _ if kind == Type::Secret => self.show_secret(&variable.name),
                Some(placement) => self.place_value((variable, &kind, at), placement, text.text()),
                None => {}
            }
        }
        if !is_standard {
            self.warn_of_escapes(&text, at);
        }
        let usage = Usage {
            purpose,
            is_standard,
            accepts_no: self.accepts_no,
            input: &self.command_input,
        };
        let findings = judge(&text, &usage, at, &self.declared.bypasses, self.standpoint());
        self.report_judged(findings, at);
    }

    /// Judges what a command would do that a verb stands for. No shell reads it, so its spelling does not matter.
    pub(super) fn judge_equivalent(&mut self, template: &Template, at: Span) {
        let usage = Usage {
            purpose: Purpose::Act,
            is_standard: false,
            accepts_no: false,
            input: "",
        };
        let text = self.shell_text(template);
        let mut findings = judge(&text, &usage, at, &self.declared.bypasses, self.standpoint());
        findings.retain(|finding| matches!(finding, Judged::Finding(_) | Judged::UnlessDown(..)));
        self.report_judged(findings, at);
    }

    fn report_judged(&mut self, findings: Vec<Judged>, at: Span) {
        for finding in findings {
            match finding {
                Judged::Finding(finding) => self.findings.push_overridable(finding),
                Judged::Warning(warning) => self.findings.push_overridable(warning),
                Judged::Shell(warning) => self.findings.push_overridable(warning),
                Judged::Misleading(kind, at) => self.findings.push_overridable(kind.at(at)),
                Judged::UnlessDown(service, finding) => {
                    self.learned.needs_downtime.push((at, service, finding))
                }
            }
        }
    }

    /// Warns of a backslash that quorate takes, and of a `\$name` that has the name of one of the runbook's values.
    fn warn_of_escapes(&mut self, text: &CommandText, at: Span) {
        if let Some(at) = self.declared.hints.find_escaped_quote(at) {
            self.findings.push_overridable(ShellWarning::EscapedQuote { at });
        }
        let mut variables = find_outer_variables(text.text()).into_iter();
        if let Some((name, start)) =
            variables.find(|(name, _)| name == "node" || self.scope.get(name).is_some())
        {
            // One finding: the value is not called unused on top.
            self.scope.take(&name);
            let at = text.place_line(start);
            self.findings
                .push_overridable(ShellWarning::EscapedValue { name, at });
        }
    }

    /// Warns of a value that may not stay text at its place, and leaves those rules for the run that it can break.
    fn place_value(
        &mut self,
        (variable, kind, at): (&Variable, &Type, Span),
        mut placement: Placement,
        text: &str,
    ) {
        let name = variable.name.node.clone();
        let provenance = self.provenance(variable);
        let is_written = provenance == Provenance::Written;
        let words = self.known_words(variable).filter(|_| is_written);
        let item = if let Type::List(inner) = kind { inner } else { kind };
        let is_text = matches!(item, Type::String | Type::Path | Type::Any);
        let is_plain = match &words {
            Some(words) => words.iter().all(|it| quote(it) == **it),
            None => !is_text && !matches!(item, Type::Nodes | Type::Regex),
        };
        let default = self.scope.get(&name).and_then(|it| it.default.clone());
        let is_meant = is_written && placement.hazard == Some(Hazard::SecondShell);
        if let Some(hazard) = placement.hazard.as_ref().filter(|_| !is_plain) {
            let (place, help) = hazard.describe();
            let passes =
                *hazard == Hazard::SecondShell && default.as_ref().is_some_and(|it| quote(it) != *it);
            let consequence = if is_meant || passes {
                "As it is, that shell splits and expands it"
            } else {
                "As it is, the step fails if the value needs quotes"
            };
            let name = name.clone();
            self.findings.push_overridable(ShellWarning::UnquotableValue {
                name,
                place,
                help,
                consequence,
                at,
            });
        }
        if placement.is_joined && matches!(kind, Type::List(_)) && words.is_none_or(|it| it.len() != 1) {
            self.findings.push_overridable(ShellWarning::JoinedList {
                name: name.clone(),
                at,
            });
        }
        let reads_sets = ["clush", "pdsh", "nodeset", "cluset", "quorate", "scontrol"];
        if *kind == Type::Nodes && !reads_sets.iter().any(|program| text.contains(program)) {
            self.warn_misleading(Misreading::FoldedSet, at);
        }
        if placement.needs_text {
            self.warn_if_empty(variable, at);
        }

        let is_code = matches!(kind, Type::Int | Type::Node | Type::Command);
        placement
            .hazard
            .take_if(|hazard| is_meant || (is_code && *hazard != Hazard::Arithmetic));
        let is_measured_text = provenance == Provenance::Measured && is_text;
        placement.is_joined &= matches!(kind, Type::List(_) | Type::Any);
        placement.needs_text &= is_measured_text;
        placement.needs_item &= is_measured_text;
        placement.refuses_mask = is_measured_text && self.masks_output();
        placement.is_in_code &= is_text && !is_written;
        placement.meets_login_shell &= is_text && !is_written;
        placement.may_be_evaluated &= is_text && !is_written;
        placement.is_statement &= placement.hazard.is_none();
        self.keep_placement(variable, at, placement);
    }

    /// Warns of a parameter or an inventory variable that is empty, at a place that needs a name.
    pub(super) fn warn_if_empty(&mut self, variable: &Variable, at: Span) {
        let name = variable.name.node.clone();
        // An empty default is meant.
        let is_optional = self.scope.get(&name).is_some_and(|it| it.may_be_empty);
        if is_optional || self.provenance(variable) != Provenance::Given {
            return;
        }
        if self.texts_of(variable).iter().any(String::is_empty) {
            let name = variable.full_name();
            self.findings
                .push_overridable(ShellWarning::EmptyParameter { name, at });
        }
        self.learned.path_parameters.push((name, at));
    }

    pub(super) fn keep_placement(&mut self, variable: &Variable, at: Span, mut placement: Placement) {
        if let Some(binding) = self
            .scope
            .get(&variable.name.node)
            .filter(|it| it.role == Role::Parameter)
        {
            placement.default.clone_from(&binding.default);
            if self.place.body == Body::Script {
                self.learned.placed_parameters.push((binding.name.clone(), at));
            }
            let declared = binding.span;
            self.scope.flow.uses.push((declared, at));
        }
        self.learned.placements.insert(at, placement);
    }

    pub(super) fn provenance(&self, variable: &Variable) -> Provenance {
        if let Some(provenance) = Provenance::of_bound(&self.scope, variable) {
            return provenance;
        }
        match self.declared.constants.find(&self.module, &variable.name.node) {
            Found::One(index) => Provenance::of(&self.declared.constants.entries[index].item.value, |_| {
                Provenance::Given
            }),
            _ => Provenance::Given,
        }
    }

    /// Whether this is a command of the shipped module `files`. Its long programs touch only the files that they are given,
    /// and the tests check them once, so that no run has to read them again.
    pub(super) fn is_shipped_transfer(&self) -> bool {
        self.is_built_in && self.module == "files"
    }

    /// Whether a text is refused for what it stands in for. Its further risks would add nothing.
    pub(super) fn is_refused_bypass(&self, reading: &Reading) -> bool {
        let bypasses = &self.declared.bypasses;
        let found = bypasses.find(reading, self.standpoint());
        found
            .iter()
            .any(|it| !it.is_gated && bypasses.downtime_for(it).is_none())
    }

    fn standpoint(&self) -> Standpoint<'_> {
        Standpoint {
            module: &self.module,
            definition: self.place.definition,
            is_local: self.place.node == NodeInHand::Local,
            inventory: self.inventory,
        }
    }

    /// The text as a shell gets it, with what is known of its values.
    pub(super) fn shell_text(&self, template: &Template) -> CommandText {
        let mut text = CommandText::default();
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(cooked) => {
                    let written = self.declared.hints.text_at(part.span).unwrap_or_default();
                    text.add_lines(cooked, written, part.span);
                }
                TemplatePart::Variable(variable) => match self.setting(&variable.name.node) {
                    // A client is judged by its usual name, however this installation calls it.
                    Some(setting) if setting.kind == Type::Command => {
                        text.add_text(&setting.default.to_string(), part.span)
                    }
                    _ if variable.name.node == "node" => {
                        text.add_value(Some(Arc::new(vec![NODE.to_string()])), part.span)
                    }
                    _ => text.add_value(self.known_words(variable), part.span),
                },
            }
        }
        text
    }

    /// What `input=` gives a command, as far as it is written out.
    pub(super) fn input_text(&self, call: &CommandCall) -> String {
        let known = |variable| {
            self.known_words(variable)
                .map(|it| it.join(" "))
                .unwrap_or_default()
        };
        let input = call.named.iter().find(|(name, _)| name.node == "input");
        match input.map(|(_, value)| &value.node) {
            Some(Expression::Text(template)) => {
                let parts = template.parts.iter().map(|part| match &part.node {
                    TemplatePart::Text(text) => text.clone(),
                    TemplatePart::Variable(variable) => known(variable),
                });
                parts.collect()
            }
            Some(Expression::Variable(variable)) => known(variable),
            other => other.and_then(constant_text).unwrap_or_default(),
        }
    }

    /// All that a value may be, where the script, the inventory or a module says it.
    pub(super) fn known_words(&self, variable: &Variable) -> Option<Arc<Vec<String>>> {
        let name = variable.name.node.as_str();
        if !variable.fields.is_empty() {
            return None;
        }
        let one = |text: String| Some(Arc::new(vec![text]));
        if let Some(binding) = self.scope.get(name) {
            if let Type::Choice(words) = &binding.kind {
                return Some(Arc::new(words.clone()));
            }
            let is_own = binding.role == Role::Parameter && self.place.body == Body::Script;
            let default = is_own.then(|| {
                let parameters = self.declared.parameters.iter();
                let parameter = parameters.into_iter().find(|known| known.name == name)?;
                constant_text(&parameter.default.as_ref()?.node)
            });
            let text = binding.text.clone().or(default.flatten());
            return binding.words.clone().or_else(|| text.and_then(one));
        }
        if name == "cluster" {
            return one(self.inventory.name.clone());
        }
        match self.declared.constants.find(&self.module, name) {
            Found::One(index) => {
                let words = self
                    .learned
                    .constants
                    .get(index)
                    .and_then(|(_, words)| words.clone());
                words.or_else(|| {
                    one(constant_text(
                        &self.declared.constants.entries[index].item.value.node,
                    )?)
                })
            }
            _ if self.inventory.is_overridden(name) => None,
            _ => self.inventory.variables.get(name).cloned().and_then(one),
        }
    }
}
