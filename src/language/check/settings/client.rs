//! `client NAME "PROGRAM" options=[…] environment=[…] container=$container`

use super::unit::ENGINE;
use super::{Reader, SettingError, Site, items};
use crate::diagnostic::Spanned;
use crate::syntax::{Expression, TemplatePart, Variable, VerbCall};
use crate::value::{Type, quote};

const FORM: &str =
    "write `client NAME \"PROGRAM\"`, and optionally `options=`, `environment=`, `wrapper=` and `container=`";

/// A part of a client's command with its values.
#[derive(Default)]
struct Part {
    text: String,
    has_empty: bool,
    has_setting: bool,
    has_given: bool,
}

impl Reader<'_> {
    pub(super) fn client(&mut self, call: &VerbCall) -> Result<(), SettingError> {
        let [name, program] = &call.arguments.positional[..] else {
            return Err(SettingError::declaration(FORM, call.name.span));
        };
        let client = self.derive(&self.word(name)?, name.span, |site| {
            let [mut environment, mut container, mut wrapper, mut options] = [const { Vec::new() }; 4];
            for (key, written) in &call.arguments.named {
                let (parts, takes_secrets) = match key.node.as_str() {
                    "environment" => (&mut environment, true),
                    "container" => (&mut container, false),
                    "wrapper" => (&mut wrapper, false),
                    "options" => (&mut options, false),
                    _ => return Err(SettingError::declaration(FORM, key.span)),
                };
                for item in items(written) {
                    let part = self.part(item, site, takes_secrets)?;
                    if takes_secrets && !is_assignment(&part.text) {
                        return Err(SettingError::declaration("write \"NAME=$setting\"", item.span));
                    }
                    // Without settings, the client uses its own defaults and configuration files.
                    if !part.has_empty && (part.has_given || !part.has_setting) {
                        parts.push(part.text.trim().to_owned());
                    }
                }
            }
            let mut words = environment.clone();
            if let Some(container) = container.first() {
                let engine = self.shell_words(ENGINE, site);
                let engine = engine.ok_or_else(|| {
                    SettingError::declaration("`container=` needs a `unit` line above it", name.span)
                })?;
                words.push(format!("{engine} exec -i"));
                // A name alone passes the variable on, and keeps its value out of the arguments.
                let names = environment.iter().filter_map(|part| part.split('=').next());
                words.extend(names.map(|name| format!("-e {name}")));
                words.push(container.clone());
            }
            // A wrapper hands the environment to a program that cannot read it.
            if !environment.is_empty() {
                words.extend(wrapper);
            }
            words.push(self.part(program, site, false)?.text.trim().to_owned());
            words.extend(options);
            Ok(words.join(" "))
        })?;
        self.add(client)
    }

    fn part(
        &self,
        written: &Spanned<Expression>,
        site: Site<'_>,
        takes_secrets: bool,
    ) -> Result<Part, SettingError> {
        let mut part = Part::default();
        match &written.node {
            Expression::Variable(variable) => self.insert(&mut part, variable, site, takes_secrets)?,
            Expression::Text(template) => {
                for piece in &template.parts {
                    match &piece.node {
                        TemplatePart::Text(text) => part.text.push_str(text),
                        TemplatePart::Variable(variable) => {
                            self.insert(&mut part, variable, site, takes_secrets)?
                        }
                    }
                }
            }
            _ => part.text = self.word(written)?,
        }
        Ok(part)
    }

    fn insert(
        &self,
        part: &mut Part,
        variable: &Variable,
        site: Site<'_>,
        takes_secrets: bool,
    ) -> Result<(), SettingError> {
        let Spanned { node: name, span } = &variable.name;
        let Some(setting) = self.own(name) else {
            let Some(constant) = self.declared.constants.get(&self.module.name, name) else {
                let why = format!("`${name}` is neither a constant nor a setting declared above this line");
                return Err(SettingError::declaration(why, *span));
            };
            part.text.push_str(&quote(&self.word(&constant.item.value)?));
            return Ok(());
        };
        if setting.kind == Type::Secret && !takes_secrets {
            return Err(SettingError::secret_outside_environment(name, *span));
        }
        part.has_setting = true;
        part.has_given |= self.is_given(name, site);
        match self.shell_words(name, site) {
            None => part.has_empty = true,
            // A switch only decides whether its part is there.
            Some(_) if setting.kind == Type::Bool => {}
            Some(words) => part.text.push_str(&words),
        }
        Ok(())
    }
}

fn is_assignment(text: &str) -> bool {
    let name = text.trim().split_once('=').map(|(name, _)| name);
    name.is_some_and(|name| {
        !name.is_empty()
            && name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    })
}
