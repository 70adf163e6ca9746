//! Renders a Jinja2 template as Ansible's `template` module does.

mod filters;
mod variables;

use std::path::{Path, PathBuf};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, LazyLock};

use minijinja::syntax::SyntaxConfig;
use minijinja::{AutoEscape, Environment, Error, ErrorKind, UndefinedBehavior};
use regex::Regex;

use super::LocalFiles;
use crate::inventory::{Inventory, NodeName};
use crate::value::Value;
use variables::Variables;

/// The most instructions of one template: a few seconds, and enough for a loop over 1,000 hosts inside another.
const FUEL: u64 = 100_000_000;

/// A first line that sets options of the engine.
const HEADER: &str = "#jinja2:";

pub(crate) struct Rendering {
    pub text: Result<String, RenderError>,
    /// The template and its includes, as far as they were read.
    pub files: Vec<PathBuf>,
}

/// Reads the files of one rendering, and lists them.
struct Reader {
    files: Arc<dyn LocalFiles>,
    read: Sender<PathBuf>,
}

impl Reader {
    fn read(&self, path: &Path) -> std::io::Result<String> {
        let file = self.files.text(path)?;
        // The receiver outlives the rendering.
        let _ = self.read.send(path.to_owned());
        Ok(as_jinja_reads(&file.text))
    }
}

/// Why a template gives no text.
#[derive(Debug, Clone)]
pub(crate) enum RenderError {
    Unreadable(String),
    /// It needs a value of the runbook that is not measured.
    Unmeasured(String),
    /// The message, and advice.
    Faulty(String, Option<&'static str>),
}

/// `values` are the runbook's variables, the oldest first.
pub(crate) fn render(
    file: &str,
    files: &Arc<dyn LocalFiles>,
    inventory: &Arc<Inventory>,
    node: &NodeName,
    values: &[(&str, &Value)],
) -> Rendering {
    let (read, paths) = channel();
    let reader = Reader {
        files: files.clone(),
        read,
    };
    Rendering {
        text: render_text(file, reader, inventory, node, values),
        files: paths.try_iter().collect(),
    }
}

fn render_text(
    file: &str,
    reader: Reader,
    inventory: &Arc<Inventory>,
    node: &NodeName,
    values: &[(&str, &Value)],
) -> Result<String, RenderError> {
    let unreadable = |error| RenderError::Unreadable(format!("the template {file} cannot be read: {error}"));
    let whole = reader.read(Path::new(file)).map_err(unreadable)?;
    let (options, source) = match whole.strip_prefix(HEADER) {
        Some(rest) => rest.split_once('\n').unwrap_or((rest, "")),
        None => ("", whole.as_str()),
    };
    let faulty = |why| RenderError::Faulty(format!("{file}:1: {why}"), None);
    let environment = make_environment(read_options(options).map_err(faulty)?, file, reader);
    let variables = Variables::new(environment, inventory.clone(), values);
    let skipped = usize::from(source.len() < whole.len());
    let mut source = source.to_owned();
    loop {
        let error = match variables
            .environment
            .render_named_str(file, &source, variables.of(node))
        {
            Ok(text) => return Ok(with_line_ends(text, &source)),
            Err(error) => error,
        };
        if let Some(why) = variables.unmeasured.get() {
            return Err(RenderError::Unmeasured(format!(
                "the template {file} needs {why}"
            )));
        }
        match allow_chain(&source, &error).filter(|_| error.name() == Some(file)) {
            Some(edited) => source = edited,
            None => return Err(explain(&error, (file, skipped), node)),
        }
    }
}

/// Unlike the engine, Jinja2 writes each line end as a feed, and keeps the one after `{% raw %}`.
fn as_jinja_reads(source: &str) -> String {
    static RAW: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(\{%[-+]?\s*raw\s*)%\}").expect("it is valid"));
    RAW.replace_all(&source.replace("\r\n", "\n"), "$1+%}")
        .into_owned()
}

/// Ansible puts back the line ends that the engine has dropped at the end.
fn with_line_ends(text: String, source: &str) -> String {
    let count = |text: &str| text.len() - text.trim_end_matches('\n').len();
    let missing = count(source).saturating_sub(count(&text));
    text + &"\n".repeat(missing)
}

/// In Ansible, `a.b is defined` and `a.b | default(1)` work without `a`. The engine is either that lenient everywhere, or
/// nowhere. So this gives the lookup that has failed an empty table to look into.
fn allow_chain(source: &str, error: &Error) -> Option<String> {
    static CHAIN: LazyLock<Regex> = LazyLock::new(|| {
        let (key, test) = (
            r"\.\w+|\[[^\[\]]+\]",
            r"\|\s*(default|d)\b|is\s+(not\s+)?(un)?defined\b",
        );
        Regex::new(&format!(
            r"(?<name>\w+)(?<keys>({key})+)\s*({test})|(?<key>{key})"
        ))
        .expect("it is valid")
    });
    let failed = error
        .range()
        .filter(|_| error.kind() == ErrorKind::UndefinedError)?;
    let chains = CHAIN
        .captures_iter(source)
        .filter_map(|it| it.name("name").zip(it.name("keys")));
    let (name, keys) = chains
        .into_iter()
        .find(|(_, keys)| keys.start() < failed.end && failed.end <= keys.end())?;
    let lookups = CHAIN.find_iter(keys.as_str());
    let lenient = lookups.fold(name.as_str().to_owned(), |table, key| {
        format!("({table}|d({{}})){}", key.as_str())
    });
    let is_whole = !source[..name.start()].ends_with('.');
    is_whole.then(|| [&source[..name.start()], &lenient, &source[keys.end()..]].concat())
}

fn read_options(options: &str) -> Result<SyntaxConfig, String> {
    let mut syntax = SyntaxConfig::builder();
    syntax.trim_blocks(true);
    for option in options.split(',').filter(|it| !it.trim().is_empty()) {
        let (name, value) = option.split_once(':').unwrap_or((option, ""));
        let is_on = value
            .trim()
            .trim_matches(['"', '\''])
            .eq_ignore_ascii_case("true");
        match name.trim() {
            "trim_blocks" => syntax.trim_blocks(is_on),
            "lstrip_blocks" => syntax.lstrip_blocks(is_on),
            other => return Err(format!("the option `{other}` is not supported")),
        };
    }
    syntax.build().map_err(|error| error.to_string())
}

fn make_environment(syntax: SyntaxConfig, file: &str, reader: Reader) -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_syntax(syntax);
    environment.set_debug(true);
    environment.set_fuel(Some(FUEL));
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_auto_escape_callback(|_| AutoEscape::None);
    environment.set_unknown_method_callback(minijinja_contrib::pycompat::unknown_method_callback);
    environment.set_formatter(|out, state, value| match value.is_none() {
        true => Ok(()),
        false => minijinja::escape_formatter(out, state, value),
    });
    let folder = Path::new(file).parent().unwrap_or(Path::new("")).to_owned();
    environment.set_loader(move |name| {
        let beside = reader.read(&folder.join(name));
        Ok(beside.or_else(|_| reader.read(Path::new(name))).ok())
    });
    filters::add_to(&mut environment);
    environment
}

/// `skipped` lines of the file come before the text that was rendered.
fn explain(error: &Error, (file, skipped): (&str, usize), node: &NodeName) -> RenderError {
    let mut error = error;
    while let Some(inner) = std::error::Error::source(error).and_then(|it| it.downcast_ref::<Error>()) {
        error = inner;
    }
    let name = error.name().unwrap_or(file);
    let line = error.line().unwrap_or(1) + if name == file { skipped } else { 0 };
    let written = error.template_source().zip(error.range());
    let written = written
        .and_then(|(source, range)| source.get(range))
        .unwrap_or_default();
    let why = match (error.kind(), error.detail()) {
        (ErrorKind::UndefinedError, None) => format!("`{written}` is undefined"),
        (_, Some(detail)) => detail.to_owned(),
        (kind, None) => kind.to_string(),
    };
    let help = (error.kind() == ErrorKind::UndefinedError && why.contains("ansible_"))
        .then_some("quorate gathers no facts; measure one before the template, as in: let ansible_hostname = probe \"hostname -s\"");
    RenderError::Faulty(format!("{name}:{line}: {why} (for {node})"), help)
}
