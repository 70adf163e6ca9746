//! The settings of modules: `param`, `unit` and `client` lines, filled in from the inventory's `[systems]`.
//!
//! All values are worked out here, for every node. Later stages only look them up.

mod client;
mod error;
pub(super) mod risk;
mod unit;

use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) use error::SettingError;
pub use unit::UnitDefinition;

use super::collect::{Declared, read_type, template_text};
use super::findings::Findings;
use super::module::Module;
use crate::diagnostic::{Span, Spanned, nearest};
use crate::inventory::{GivenSetting, Inventory, MEMBER_NAME, NodeName, SettingValue, secret_variable};
use crate::messages;
use crate::shell::ClientRule;
use crate::syntax::{Declaration, Expression, Script, Statement, TemplatePart};
use crate::value::{CommandText, Piece, Type, Value};

/// A value that the inventory can set for each node, or a command that is built from such values.
#[derive(Debug, Clone)]
pub struct Setting {
    pub module: String,
    pub name: String,
    pub kind: Type,
    /// What it is; `None` for a command that is built from other settings.
    pub about: Option<String>,
    pub span: Span,
    pub default: Value,
    /// Its value on the nodes that `by_node` omits.
    pub common: Value,
    pub by_node: BTreeMap<NodeName, Value>,
    /// Whether simulated hosts know only its default.
    pub simulates_default: bool,
}

impl Setting {
    /// Its value on a node; without a node it has one only if all nodes agree.
    pub fn value(&self, node: Option<&NodeName>, inventory: &Inventory) -> Option<&Value> {
        if inventory.is_simulated && self.simulates_default {
            return Some(&self.default);
        }
        (node.is_some() || self.by_node.is_empty()).then(|| self.at(Site::Real(node)))
    }

    fn at(&self, site: Site<'_>) -> &Value {
        match site {
            Site::Default => &self.default,
            Site::Real(node) => node
                .and_then(|node| self.by_node.get(node))
                .unwrap_or(&self.common),
        }
    }
}

/// Whose values are meant.
#[derive(Clone, Copy)]
enum Site<'n> {
    Default,
    /// A node, or all nodes without values of their own.
    Real(Option<&'n NodeName>),
}

/// The settings of all modules of a script.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    pub all: Vec<Setting>,
    pub units: Vec<UnitDefinition>,
    pub programs: Vec<ClientRule>,
    pub(super) risks: Vec<risk::Risk>,
}

/// Whether a statement at the top of a module declares settings.
///
/// `unit`, `client`, `program` and `risk` are read like calls, so that scripts keep their own verbs of these names.
pub fn is_setting_statement(script: &Script, statement: &Statement) -> bool {
    let declares = |is_wanted: &dyn Fn(&Declaration) -> bool| {
        let mut statements = script.statements.iter();
        statements.any(|it| matches!(&it.node, Statement::Declaration(declaration) if is_wanted(declaration)))
    };
    let has_form = match statement {
        Statement::Declaration(declaration) => matches!(**declaration, Declaration::Param { .. }),
        Statement::Verb(call) => {
            matches!(call.name.node.as_str(), "unit" | "client" | "program" | "risk")
                && !declares(&|it| matches!(it, Declaration::Verb(verb) if verb.name.node == call.name.node))
        }
        _ => false,
    };
    has_form && declares(&|it| matches!(it, Declaration::Module(_)))
}

impl Settings {
    pub fn own(&self, module: &str, name: &str) -> Option<&Setting> {
        self.all.iter().find(|it| it.name == name && it.module == module)
    }

    /// A module sees its own settings, and the clients of other modules unless their name `is_taken`.
    pub fn find(&self, module: &str, name: &str, is_taken: impl Fn() -> bool) -> Option<&Setting> {
        self.own(module, name).or_else(|| {
            let mut clients = self.all.iter().filter(|it| it.name == name && it.about.is_none());
            clients.next().filter(|_| clients.next().is_none() && !is_taken())
        })
    }

    pub fn unit(&self, module: &str, service: &str) -> Option<&UnitDefinition> {
        self.units
            .iter()
            .find(|it| it.service == service && it.module == module)
    }

    /// The settings of a module that an inventory can set.
    pub fn of_module<'s>(&'s self, module: &'s str) -> impl Iterator<Item = &'s Setting> {
        self.all
            .iter()
            .filter(move |it| it.module == module && it.about.is_some())
    }

    pub(super) fn collect(
        modules: &[Module],
        declared: &Declared,
        inventory: &Inventory,
        findings: &mut Findings,
    ) -> Settings {
        let (mut settings, none) = (Settings::default(), BTreeMap::new());
        for module in modules {
            let given = inventory.installation.systems.get(&module.name).unwrap_or(&none);
            let mut reader = Reader {
                module,
                declared,
                inventory,
                given,
                settings: &mut settings,
                errors: Vec::new(),
            };
            for statement in &module.script.statements {
                if is_setting_statement(&module.script, &statement.node) {
                    let result = reader.statement(&statement.node, findings);
                    reader.errors.extend(result.err());
                }
            }
            reader.report_unknown();
            reader
                .errors
                .into_iter()
                .for_each(|error| findings.push_setting(error));
        }
        settings
    }
}

/// Reads the settings of one module.
struct Reader<'a> {
    module: &'a Module,
    declared: &'a Declared,
    inventory: &'a Inventory,
    given: &'a BTreeMap<String, GivenSetting>,
    settings: &'a mut Settings,
    errors: Vec<SettingError>,
}

impl Reader<'_> {
    fn statement(&mut self, statement: &Statement, findings: &mut Findings) -> Result<(), SettingError> {
        match statement {
            Statement::Verb(call) if call.name.node == "unit" => self.unit(call),
            Statement::Verb(call) if call.name.node == "program" => {
                let form = "write `program NAME… reads=[…]`, and optionally `valued=`, `statements=` or `except=`; all values must be plain text";
                let rule = ClientRule::read(call).map_err(|at| SettingError::declaration(form, at))?;
                self.settings.programs.push(rule);
                Ok(())
            }
            Statement::Verb(call) if call.name.node == "risk" => self.risk(call),
            Statement::Verb(call) => self.client(call),
            Statement::Declaration(declaration) => {
                let Declaration::Param { parameter, says } = &**declaration else {
                    return Ok(());
                };
                let (kind, at) = (read_type(&parameter.kind, findings), parameter.name.span);
                let default = match (&parameter.default, &kind) {
                    (None, Type::Secret) => Value::text(""),
                    (Some(_), Type::Secret) => {
                        return Err(SettingError::declaration("a secret setting has no default", at));
                    }
                    (None, _) => {
                        return Err(SettingError::declaration(
                            "a setting needs a default, such as `= \"\"`",
                            at,
                        ));
                    }
                    (Some(written), _) => self.literal(written, &kind)?,
                };
                let about = says
                    .as_ref()
                    .map_or_else(String::new, |says| template_text(&says.node));
                self.declare(&parameter.name.node, kind, default, &about, at)
            }
            _ => Ok(()),
        }
    }

    /// A value that is written out in the module.
    fn literal(&self, written: &Spanned<Expression>, kind: &Type) -> Result<Value, SettingError> {
        let value = match &written.node {
            Expression::List(_) => SettingValue::List(self.words(written)?),
            _ => SettingValue::Text(self.word(written)?),
        };
        self.convert("", &value, kind)
            .map_err(|why| SettingError::declaration(why, written.span))
    }

    fn word(&self, written: &Spanned<Expression>) -> Result<String, SettingError> {
        match &written.node {
            Expression::Word(word) => Ok(word.clone()),
            Expression::Text(text)
                if text
                    .parts
                    .iter()
                    .all(|part| matches!(part.node, TemplatePart::Text(_))) =>
            {
                Ok(template_text(text))
            }
            Expression::Literal(_) => {
                let offset = |at: u32| (at - self.module.base) as usize;
                Ok(self.module.text[offset(written.span.start)..offset(written.span.end)].to_owned())
            }
            _ => Err(SettingError::declaration(
                "this value must be a literal",
                written.span,
            )),
        }
    }

    fn words(&self, written: &Spanned<Expression>) -> Result<Vec<String>, SettingError> {
        items(written).iter().map(|item| self.word(item)).collect()
    }

    fn convert(&self, name: &str, value: &SettingValue, kind: &Type) -> Result<Value, String> {
        let read = |text: &str, kind: &Type| match kind {
            _ if text.contains(char::is_control) => Err("it contains a control character".to_owned()),
            Type::Command => Ok(command_value(text.to_owned())),
            _ => Value::read_spelled(text, kind, &|node| self.inventory.find(node))
                .map_err(|error| error.to_string()),
        };
        match (value, kind) {
            (SettingValue::Secret(_), Type::Secret) => Ok(command_value(format!("\"${}\"", secret_variable(&self.module.name, name)))),
            (_, Type::Secret) => Err(r#"a secret must not be written in the inventory; write { command = "…" }, { env = "…" }, { file = "…" } or { node-file = "…" }"#.to_owned()),
            (SettingValue::List(texts), Type::List(kind)) => texts.iter().map(|text| read(text, kind)).collect::<Result<_, _>>().map(Value::list),
            (SettingValue::Text(text), Type::List(kind)) => Ok(Value::list(vec![read(text, kind)?])),
            (SettingValue::Text(text), _) => read(text, kind),
            _ => Err(format!("expected a single value of type {kind}")),
        }
    }

    /// Adds a setting with the inventory's values.
    fn declare(
        &mut self,
        name: &str,
        kind: Type,
        default: Value,
        about: &str,
        at: Span,
    ) -> Result<(), SettingError> {
        let mut setting = Setting {
            module: self.module.name.clone(),
            name: name.to_owned(),
            simulates_default: self.module.is_built_in() || kind == Type::Command,
            kind,
            about: Some(about.to_owned()),
            span: at,
            common: default.clone(),
            default,
            by_node: BTreeMap::new(),
        };
        if let Some(given) = self.given.get(name)
            && let Err(why) = self.fill(&mut setting, given)
        {
            let (place, module) = (given.place.clone(), self.module.name.clone());
            self.errors.push(SettingError::WrongValue {
                place,
                module,
                name: name.to_owned(),
                why,
            });
        }
        self.add(setting)
    }

    fn fill(&self, setting: &mut Setting, given: &GivenSetting) -> Result<(), String> {
        // Without its program, a client would run its first argument.
        let is_required =
            matches!(setting.kind, Type::Command | Type::List(_)) && !is_empty(&setting.default);
        let convert = |value| match self.convert(&setting.name, value, &setting.kind)? {
            value if is_required && is_empty(&value) => Err("it must not be empty".to_owned()),
            value => Ok(value),
        };
        if let Some(value) = &given.common {
            setting.common = convert(value)?;
        }
        for (node, value) in &given.by_node {
            setting.by_node.insert(node.clone(), convert(value)?);
        }
        Ok(())
    }

    /// A command that is built from the settings so far.
    fn derive(
        &self,
        name: &str,
        at: Span,
        build: impl Fn(Site<'_>) -> Result<String, SettingError>,
    ) -> Result<Setting, SettingError> {
        let common = build(Site::Real(None))?;
        let mut by_node = BTreeMap::new();
        for node in self.given.values().flat_map(|given| given.by_node.keys()) {
            let own = build(Site::Real(Some(node)))?;
            if own != common {
                by_node.insert(node.clone(), command_value(own));
            }
        }
        Ok(Setting {
            module: self.module.name.clone(),
            name: name.to_owned(),
            kind: Type::Command,
            about: None,
            span: at,
            default: command_value(build(Site::Default)?),
            common: command_value(common),
            by_node,
            simulates_default: true,
        })
    }

    fn add(&mut self, setting: Setting) -> Result<(), SettingError> {
        let name = setting.name.as_str();
        if self.own(name).is_some() || ["node", "nodes", "groups", "cluster", "it", "action"].contains(&name)
        {
            return Err(SettingError::declaration(
                format!("the name `{name}` is taken"),
                setting.span,
            ));
        }
        self.settings.all.push(setting);
        Ok(())
    }

    fn own(&self, name: &str) -> Option<&Setting> {
        self.settings.own(&self.module.name, name)
    }

    /// A setting as words of a command; nothing if it is empty.
    fn shell_words(&self, name: &str, site: Site<'_>) -> Option<String> {
        let value = self.own(name)?.at(site);
        (!is_empty(value)).then(|| value.command_words())
    }

    fn is_given(&self, name: &str, site: Site<'_>) -> bool {
        matches!((site, self.given.get(name)), (Site::Real(node), Some(given)) if given.on(node).is_some())
    }

    fn report_unknown(&mut self) {
        let known = self
            .settings
            .of_module(&self.module.name)
            .map(|it| it.name.as_str());
        let known: Vec<&str> = known.chain([MEMBER_NAME]).collect();
        for (name, given) in self
            .given
            .iter()
            .filter(|(name, _)| !known.contains(&name.as_str()))
        {
            self.errors.push(SettingError::Unknown {
                place: given.place.clone(),
                module: self.module.name.clone(),
                name: name.clone(),
                help: match nearest(name, known.iter().copied()) {
                    Some(near) => messages::did_you_mean(&near),
                    None => format!("its settings are {}", known.join(", ")),
                },
            });
        }
    }
}

/// The items of a list, or the one value.
fn items(written: &Spanned<Expression>) -> &[Spanned<Expression>] {
    match &written.node {
        Expression::List(items) => items,
        _ => std::slice::from_ref(written),
    }
}

fn is_empty(value: &Value) -> bool {
    *value == Value::Bool(false) || value.to_string().trim().is_empty()
}

fn command_value(text: String) -> Value {
    Value::Command(Arc::new(CommandText {
        pieces: vec![Piece::Text(text)],
    }))
}
