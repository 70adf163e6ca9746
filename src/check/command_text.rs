use std::sync::Arc;

use super::bypass::Standpoint;
use super::checker::{Body, Checker, NodeInHand};
use super::collect::Found;
use super::command_findings::{Judged, Purpose, judge, judge_change};
use super::command_use::CommandUse;
use super::empty_values::note_inner_values;
use super::error::CommandError;
use super::error::lost::{ShellWarning, Usage};
use super::error::misleading::Misreading;
use super::fit::name_type;
use super::given::{begins_with_home, parts_given_to};
use super::input_programs::judge_program;
use super::listed_words::constant_text;
use super::misleading_shell::{
    misread_change, misread_command, misread_question, misread_value, seeks_long_name,
};
use super::number_origin::Origin;
use super::passed_command::{judge_tested, judge_use, place_all};
use super::pasted_escapes::misread_escapes;
use super::scope::{Provenance, Role};
use super::shell_variables::{note_shell_variables, report_hidden_value};
use super::spelled_values::{judge_spelling, judge_units};
use super::text_parts::{note_argument, note_destination, note_parts, note_split_input};
use super::traced_values::note_use;
use super::value_flow::{Destination, Use};
use super::value_rules::narrow_rules;
use crate::diagnostic::{Span, Spanned};
use crate::shell::{CommandText, NODE, Reading, find_unread_variables, read_command};
use crate::syntax::{CommandCall, Expression, Quoting, TAKE_OUT, Template, TemplatePart, Variable, find_all};
use crate::value::{Echo, Hazard, Placement, Type, quote};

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
        let accepted = ok
            .and_then(|(_, it)| self.declared.hints.text_at(it.span))
            .unwrap_or_default();
        let has_ok = ok.is_some() && !["0", "[0]"].contains(&accepted);
        let usage = Usage {
            accepts_no: has_ok,
            has_ok,
            accepts_one: accepted.split(['[', ' ', ']']).any(|it| it == "1"),
            ..Usage::default()
        };
        let outer = std::mem::replace(&mut self.usage, usage);
        self.command_value(&call.command, purpose);
        self.usage = outer;
        judge_program(self, call);
        self.judge_input(call);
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
            ("only", Type::String),
            ("origin", Type::String),
            ("mode", Type::String),
        ];
        // What only `copy` and `fetch` need is no part of the language.
        let is_of_files = self.module == "files";
        // What only looks may be asked where no file can be passed on, and needs no preview. A value has no use for
        // output that goes elsewhere.
        let may_be = |(name, _): &(&str, Type)| match *name {
            "input-file" | "preview" | "canary" | TAKE_OUT => call.acts,
            "as-root" => is_statement || is_of_files,
            "output-file" => is_statement,
            "only" | "origin" | "mode" => is_of_files,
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
        let command = self.declared.hints.text_at(call.command.span).unwrap_or_default();
        let splits_input = command.contains("xargs");
        let mut words = command.split(|it: char| !it.is_alphanumeric());
        let is_message = words.any(|it| ["mail", "mailx", "sendmail", "wall", "logger"].contains(&it));
        for (name, value) in &mut named {
            match name.node.as_str() {
                "input" if is_message => note_use(self, Use::Message, value),
                "input" => note_use(self, Use::Input, value),
                "expect" => note_use(self, Use::Pattern, value),
                "output-file" => note_use(self, Use::OutputFile, value),
                _ => {}
            }
            let destination = match name.node.as_str() {
                "input" if splits_input => Destination::Words,
                "input" => Destination::Input,
                "output-file" | "input-file" => Destination::Argument,
                _ => continue,
            };
            note_destination(self, destination, value.span);
            if destination == Destination::Words {
                for template in find_all::<Template>(value) {
                    note_split_input(self, template);
                }
            }
            if let ("input", Expression::Text(template)) = (name.node.as_str(), &mut value.node) {
                note_parts(self, template);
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
                self.command_text(template, purpose, at);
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
        judge_tested(self, variable);
        let parameter = declared.parameters.iter().find(|known| known.name == name);
        let (Body::Script, Some(parameter)) = (self.place.body, parameter) else {
            return judge_use(self, variable, &CommandUse::question(), variable.name.span);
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

    /// A command text: each `$x` outside of quotes, no loop's name without `$`, and what a shell makes of it.
    pub(super) fn command_text(&mut self, template: &Template, purpose: Purpose, at: Span) {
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
                    Type::Secret => self.show_secret(&variable.name),
                    kind @ (Type::Table(_) | Type::Row(_) | Type::Truth) => {
                        let help = Some(super::hints::hint_for_words(&kind).to_owned());
                        self.wrong_type("a value in a command", "words", &kind, part.span, help);
                    }
                    kind => values.push((variable, kind, part.span)),
                },
            }
        }
        if self.is_shipped_transfer() {
            return;
        }
        let text = self.shell_text(template);
        let is_standard = self.is_built_in || self.declared.hints.is_copy_of(&self.module, at);
        if !is_standard {
            let placements = place_all(self, &text, &values, matches!(purpose, Purpose::Look(_)));
            note_inner_values(self, template);
            judge_units(self, template);
            super::text_edges::note_command_edges(self, template, &placements);
            super::removed_paths::note_command(self, template, &placements);
            let unread = if values.is_empty() {
                Vec::new()
            } else {
                find_unread_variables(text.text())
            };
            if let Some((variable, _, at)) = values.iter().find(|(it, ..)| unread.contains(&it.name.node)) {
                self.findings.push_overridable(ShellWarning::ShellVariable {
                    name: variable.name.node.clone(),
                    at: *at,
                });
            }
            for (variable, kind, at) in values {
                let placement = placements.iter().find(|(known, _)| *known == at);
                if let Some((_, placement)) = placement {
                    let mut placement = placement.clone();
                    placement.touches_value = template.values_beside(at) != [None, None];
                    note_argument(self, &placement, text.text(), at);
                    self.judge_source(variable, &kind, &mut placement, (at, purpose == Purpose::Act));
                    self.place_value((variable, &kind, at), placement, text.text());
                }
            }
        } else if matches!(purpose, Purpose::Look(_)) {
            for (variable, _, at) in values.iter().filter(|it| it.1 == Type::Command) {
                if self.scope.get(&variable.name.node).is_some() {
                    judge_use(self, variable, &CommandUse::question(), *at);
                }
            }
        }
        if let Some(at) = self
            .declared
            .hints
            .find_escaped_quote(at)
            .filter(|_| !is_standard)
        {
            self.findings.push_overridable(ShellWarning::EscapedQuote { at });
        }
        if let Some(at) = self
            .declared
            .hints
            .find_continued_comment(at)
            .filter(|_| !is_standard)
        {
            self.findings
                .push_overridable(ShellWarning::ContinuedComment { at });
        }
        let is_single = template.quoting == Quoting::Single;
        let hides_value =
            (is_single || !is_standard) && report_hidden_value(self, text.text(), is_single, at);
        if !hides_value && !is_standard {
            note_shell_variables(self, text.text(), at);
            if seeks_long_name(text.text()) {
                self.findings
                    .push_overridable(ShellWarning::LongProcessName { at });
            }
            let is_probe = purpose == Purpose::Look("`probe`");
            if let Some(misreading) = misread_command(&text, is_probe, Some(self.inventory))
                .or_else(|| {
                    (purpose == Purpose::Act)
                        .then_some(text.text())
                        .and_then(misread_change)
                })
                .or_else(|| misread_question(text.text()).filter(|_| self.usage.is_test))
                .or_else(|| misread_escapes(self.declared.hints.text_at(at)?, text.text()))
            {
                self.warn_misleading(misreading, at);
            }
        }
        let usage = Usage {
            is_standard,
            ..self.usage
        };
        let findings = judge(
            &text,
            (purpose, usage),
            at,
            &self.declared.bypasses,
            self.standpoint(),
        );
        for finding in findings {
            match finding {
                Judged::Finding(finding) => self.findings.push_overridable(finding),
                Judged::Warning(warning) => self.findings.push_overridable(warning),
                Judged::Shell(warning) => self.findings.push_overridable(warning),
                Judged::UnlessDown(service, finding) => {
                    self.learned.needs_downtime.push((at, service, finding))
                }
            }
        }
    }

    /// Warns of a value that may not stay text at its place, and leaves the rule for the run.
    fn place_value(
        &mut self,
        (variable, kind, at): (&Variable, &Type, Span),
        mut placement: Placement,
        text: &str,
    ) {
        let name = variable.name.node.clone();
        if placement.hazard == Some(Hazard::Quotes) && !crate::shell::has_misleading_quotes(text) {
            return self.findings.push(CommandError::QuotedValue { name, at });
        }
        let provenance = self.provenance(variable);
        let words = self
            .known_words(variable)
            .filter(|_| provenance == Provenance::Written);
        let item = if let Type::List(inner) = kind { inner } else { kind };
        let is_plain = match (&words, item) {
            (Some(words), _) => words.iter().all(|it| quote(it) == **it),
            (_, Type::String | Type::Path | Type::Any | Type::Nodes | Type::Regex) => false,
            _ => true,
        };
        let is_meant = provenance == Provenance::Written && placement.hazard == Some(Hazard::SecondShell);
        if let Some(hazard) = placement.hazard.as_ref().filter(|_| !is_plain) {
            let (place, help) = hazard.describe();
            let default = self.scope.get(&name).and_then(|it| it.default.as_deref());
            let passes = *hazard == Hazard::SecondShell && default.is_some_and(|it| quote(it) != it);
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
        if (placement.may_reach_shell || (placement.is_program && matches!(kind, Type::List(_))))
            && placement.hazard.is_none()
            && !is_plain
            && provenance != Provenance::Written
        {
            self.warn_misleading(Misreading::ReachesSecondShell, at);
        }
        let texts = self.texts_of(variable);
        if let Some(binding) = self.scope.get(&name).filter(|it| it.role == Role::Parameter) {
            super::traced_values::note_truth_test(self, binding.span, &placement, text);
        }
        let is_optional = parts_given_to(variable, &self.scope)
            .iter()
            .any(|it| it.may_be_empty);
        match misread_value(&placement, (kind, is_plain, words.is_some()), &texts, text) {
            // An empty default is meant, and a removal has its own warning.
            Some(Misreading::EmptyInPath) if is_optional || self.scope.flow.paths.removes_component(at) => {}
            Some(misreading) => self.warn_misleading(misreading, at),
            None => {
                judge_spelling(self, (variable, at), &placement, text);
                if *kind == Type::String {
                    self.judge_words(variable, &texts, &placement, at);
                }
            }
        }
        let origin = self
            .scope
            .get(&name)
            .and_then(|it| self.scope.origins.get(&it.span));
        if origin == Some(&Origin::JoinedOptions)
            && (placement.is_among_options || placement.is_loop)
            && placement.hazard.is_none()
        {
            self.warn_misleading(Misreading::TextAsOneName, at);
        }
        if placement.is_program || placement.hazard.is_some() {
            self.place_program((variable, kind, at), placement.is_program, provenance);
        }
        if placement.is_joined && matches!(kind, Type::List(_)) && words.is_none_or(|it| it.len() != 1) {
            self.findings.push_overridable(ShellWarning::JoinedList {
                name: name.clone(),
                at,
            });
        }
        let is_path = placement.needs_text || placement.names_file;
        let is_home = |word: &String| begins_with_home(word) || (is_path && word == "~");
        if *kind != Type::Command && placement.hazard.is_none() && texts.iter().any(is_home) {
            self.findings.push_overridable(ShellWarning::LiteralTilde {
                name: name.clone(),
                at,
            });
        }
        let expects_pattern = placement.names_file || placement.is_glob;
        self.note_given(variable, at, placement.needs_text, expects_pattern);
        narrow_rules(self, &mut placement, (variable, kind), provenance, text);
        self.keep_placement(variable, at, placement);
    }

    /// Warns of shell code that a second shell gets after it was put together elsewhere. The first shell reads a `command`
    /// itself, and so removes its quotes. The values in a text never had any.
    fn place_program(
        &mut self,
        (variable, kind, at): (&Variable, &Type, Span),
        is_whole: bool,
        provenance: Provenance,
    ) {
        let name = variable.name.node.clone();
        let is_given = self.place.body == Body::Script
            && self.scope.get(&name).is_some_and(|it| it.role == Role::Parameter);
        if *kind == Type::Command && is_given {
            self.learned.relayed_parameters.push((name, at));
        } else if !is_given && provenance != Provenance::Written && (*kind == Type::Command || is_whole) {
            self.findings
                .push_overridable(ShellWarning::RelayedCode { name, at });
        }
    }

    pub(super) fn keep_placement(&mut self, variable: &Variable, at: Span, mut placement: Placement) {
        if !placement.has_rule() && placement.echo == Echo::Own {
            return;
        }
        if let Some(binding) = self
            .scope
            .get(&variable.name.node)
            .filter(|it| it.role == Role::Parameter)
        {
            placement.default.clone_from(&binding.default);
            placement.meets_login_shell &= !binding.default.as_ref().is_some_and(|it| it.contains('$'));
            if self.place.body == Body::Script && placement.hazard.is_some() {
                self.learned.placed_parameters.push((binding.name.clone(), at));
            }
        }
        let parameter = self.scope.get(&variable.name.node).map(|it| it.span);
        self.scope.flow.uses.extend(parameter.map(|it| (it, at)));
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
                TemplatePart::Text(written) => text.add_text(written, part.span),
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
            _ => self.inventory.variables.get(name).cloned().and_then(one),
        }
    }
}
