//! `unit SERVICE names=[…] process=… prefix=… start-limit=… waits-for-peers=yes`: lets the inventory say how a service is
//! managed.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Reader, Setting, SettingError, Settings, Site};
use crate::diagnostic::Spanned;
use crate::inventory::NodeName;
use crate::syntax::{Quoting, Template, TemplatePart, Variable, VerbCall};
use crate::value::{Type, Value};

/// The setting that names the program for containers.
pub(super) const ENGINE: &str = "engine";
const FORM: &str = "write `unit SERVICE`, and optionally `names=`, `packages=`, `ports=`, `process=`, `prefix=`, `start-limit=`, `rebuilds=` and `waits-for-peers=`";
/// Seconds until a container that does not stop is killed. The engines' own 10 are too few for a database.
const STOP_SECONDS: u32 = 240;
/// Turns a container's state into the exit status of a service's `status`; see `UnitState`.
const CONTAINER_STATUS: &str = r#"awk '{ s = $1 } END { exit s == "running" ? 0 : s == "" ? 4 : s ~ /exited|stopped|created|configured|dead/ ? 3 : s == "paused" ? 152 : 151 }'"#;

/// How a service is managed.
#[derive(Debug, Clone, Default)]
pub struct UnitDefinition {
    pub module: String,
    pub service: String,
    /// What the names of its settings start with, such as `sentinel-`.
    pub prefix: String,
    /// The names that its unit has in known installations; the default comes first.
    pub names: Vec<String>,
    /// The packages that restart it, besides those that are named like its unit.
    pub packages: Vec<String>,
    /// The default ports on which its members reach each other.
    pub ports: Vec<u16>,
    /// A pattern of `pgrep -f` for its server.
    pub process: Option<String>,
    /// The units, aliases and containers that the inventory names.
    pub given_names: Vec<String>,
    /// Whether its start returns only once enough peers run.
    pub waits_for_peers: bool,
    /// Whether a member without data fetches it from its peers when it starts.
    pub rebuilds_itself: bool,
    has_own_limit: bool,
    /// Its command for each action, if the inventory changes it.
    pub commands: BTreeMap<&'static str, Template>,
}

impl UnitDefinition {
    /// Whether a unit of a host is this service.
    pub fn is_unit(&self, unit: &str) -> bool {
        self.names
            .iter()
            .any(|name| crate::check::pattern::meet(name, unit))
    }

    /// Whether `systemctl` reaches this service under a name or pattern, in any known installation or in this one.
    pub fn is_managed_as(&self, unit: &str) -> bool {
        let mut names = self.names.iter().chain(&self.given_names);
        names.any(|name| {
            crate::check::pattern::meet(
                name.trim_end_matches(".service"),
                unit.trim_end_matches(".service"),
            )
        })
    }

    /// Whether a container is this service, also under a name like Compose's `shop-redis-1`.
    pub fn is_container(&self, container: &str) -> bool {
        let name = container.replace('_', "-");
        let name = name.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '-');
        self.names
            .iter()
            .any(|known| name == known || name.ends_with(&format!("-{known}")))
    }

    /// The full name of one of its settings.
    pub fn setting(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }
}

impl Settings {
    /// The names of a module's own settings, without those that its `unit` lines add.
    pub fn of_client<'s>(&'s self, module: &'s str) -> Vec<&'s str> {
        let units = self.units.iter().filter(|unit| unit.module == module);
        let lines: Vec<_> = units
            .filter_map(|unit| Some(self.own(module, &unit.setting("unit"))?.span))
            .collect();
        self.of_module(module)
            .filter(|it| !lines.contains(&it.span))
            .map(|it| it.name.as_str())
            .collect()
    }

    /// Whether a service runs in a container on any node.
    pub fn has_container(&self, unit: &UnitDefinition) -> bool {
        self.own(&unit.module, &unit.setting("container"))
            .is_some_and(|it| {
                it.by_node
                    .values()
                    .chain([&it.common])
                    .any(|name| !super::is_empty(name))
            })
    }

    /// The units of a service on a node.
    pub fn units_on(&self, unit: &UnitDefinition, node: &NodeName) -> Option<&Value> {
        Some(
            self.own(&unit.module, &unit.setting("unit"))?
                .at(Site::Real(Some(node))),
        )
    }

    /// How long the commands of a service may take on a node, if its module or the inventory says so.
    pub fn start_limit(&self, unit: &UnitDefinition, node: Option<&NodeName>) -> Option<Duration> {
        match self
            .own(&unit.module, &unit.setting("start-limit"))?
            .at(Site::Real(node))
            .plain()
        {
            Value::Duration(limit) if unit.has_own_limit => Some(*limit),
            _ => None,
        }
    }
}

impl Reader<'_> {
    pub(super) fn unit(&mut self, call: &VerbCall) -> Result<(), SettingError> {
        let [name] = &call.arguments.positional[..] else {
            return Err(SettingError::declaration(FORM, call.name.span));
        };
        let (service, at, module) = (self.word(name)?, name.span, self.module.name.clone());
        let definition = self.declared.services.get(&module, &service);
        let Some(definition) = definition.filter(|it| it.module == module && it.item.instance.is_none())
        else {
            return Err(SettingError::declaration(
                format!(
                    "`{service}` must be a service that is declared in this module and takes no parameter"
                ),
                at,
            ));
        };
        let mut unit = UnitDefinition {
            module,
            service: service.clone(),
            ..UnitDefinition::default()
        };
        let mut limit = None;
        for (key, written) in &call.arguments.named {
            match key.node.as_str() {
                "names" => unit.names = self.words(written)?,
                "packages" => unit.packages = self.words(written)?,
                "ports" => {
                    for item in super::items(written) {
                        let port = self.literal(item, &Type::Int)?.to_string().parse();
                        unit.ports.push(port.map_err(|_| {
                            SettingError::declaration("a port is a number up to 65535", item.span)
                        })?);
                    }
                }
                "process" => unit.process = Some(self.word(written)?),
                "prefix" => unit.prefix = format!("{}-", self.word(written)?),
                "start-limit" => limit = Some(self.literal(written, &Type::Duration)?),
                "rebuilds" => unit.rebuilds_itself = self.literal(written, &Type::Bool)? == Value::Bool(true),
                "waits-for-peers" => {
                    unit.waits_for_peers = self.literal(written, &Type::Bool)? == Value::Bool(true)
                }
                _ => return Err(SettingError::declaration(FORM, key.span)),
            }
        }
        if unit.names.is_empty() {
            unit.names.push(service.clone());
        }
        unit.has_own_limit = limit.is_some() || self.given.contains_key(&unit.setting("start-limit"));
        let (words, limit) = (
            Type::List(Box::new(Type::String)),
            limit.unwrap_or(Value::Duration(Duration::from_mins(5))),
        );
        for (name, kind, default, about) in [
            (
                "unit",
                words.clone(),
                Value::list(vec![Value::text(unit.names[0].as_str())]),
                "the unit of",
            ),
            (
                "unit-aliases",
                words,
                Value::list(Vec::new()),
                "other unit names for",
            ),
            ("container", Type::String, Value::text(""), "the container of"),
            (
                "start-limit",
                Type::Duration,
                limit,
                "the time limit for starting or stopping",
            ),
        ] {
            self.declare(
                &unit.setting(name),
                kind,
                default,
                &format!("{about} {service}"),
                at,
            )?;
        }
        if self.own(ENGINE).is_none() {
            let engines = Type::Choice(vec!["docker".to_owned(), "podman".to_owned()]);
            self.declare(
                ENGINE,
                engines,
                Value::text("docker"),
                "the program that runs containers",
                at,
            )?;
        }
        let naming = ["unit", "unit-aliases", "container"].map(|name| self.given.get(&unit.setting(name)));
        for given in naming.into_iter().flatten() {
            for value in given.common.iter().chain(given.by_node.values()) {
                unit.given_names
                    .extend(value.to_string().split_whitespace().map(str::to_owned));
            }
        }
        for action in ["start", "stop", "restart", "status"] {
            let build = |site: Site<'_>| self.unit_command(&unit, &definition.item.command, action, site);
            let command = self.derive(&format!("{service}/{action}"), at, build)?;
            if command.common != command.default || !command.by_node.is_empty() {
                unit.commands.insert(action, refer_to(&command));
                self.add(command)?;
            }
        }
        self.settings.units.push(unit);
        Ok(())
    }

    fn unit_command(
        &self,
        unit: &UnitDefinition,
        template: &Template,
        action: &str,
        site: Site<'_>,
    ) -> Result<String, SettingError> {
        let mut usual = String::new();
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(text) => usual.push_str(text),
                TemplatePart::Variable(variable) if variable.name.node == "action" => usual.push_str(action),
                TemplatePart::Variable(_) => {
                    let why = "in a service with a `unit` line, the only variable allowed in the command is `$action`";
                    return Err(SettingError::declaration(why, part.span));
                }
            }
        }
        let words = |name: &str| self.shell_words(&unit.setting(name), site);
        // A container that has a unit is managed through it; systemd would start it again otherwise.
        if let Some(units) = words("unit").filter(|_| self.is_given(&unit.setting("unit"), site)) {
            // `service` also works without systemd, but takes one plain name.
            return Ok(
                match usual.starts_with("service ") && !units.contains([' ', '\'', '.']) {
                    true => format!("service {units} {action}"),
                    false if units.contains('*') => format!("systemctl {action} --all {units}"),
                    false => format!("systemctl {action} {units}"),
                },
            );
        }
        let (Some(engine), Some(container)) = (self.shell_words(ENGINE, site), words("container")) else {
            return Ok(usual);
        };
        Ok(match action {
            "status" => format!(
                "{engine} container inspect -f '{{{{.State.Status}}}}' {container} | {CONTAINER_STATUS}"
            ),
            "start" => format!("{engine} start {container}"),
            _ => format!("{engine} {action} -t {STOP_SECONDS} {container}"),
        })
    }
}

/// The command text `"$setting"`.
fn refer_to(setting: &Setting) -> Template {
    let name = Spanned::new(setting.name.clone(), setting.span);
    let variable = TemplatePart::Variable(Variable {
        name,
        fields: Vec::new(),
    });
    Template {
        quoting: Quoting::Single,
        parts: vec![Spanned::new(variable, setting.span)],
    }
}
