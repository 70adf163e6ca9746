use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::ProjectError;
use super::implied_verbs::is_wanted;
use super::left_stopped::with_unit_if_left_stopped;
use super::read::{in_any_case, read_text};
use super::standard::StandardModule;
use crate::check::conventions::IMPLIED_BY;
use crate::check::{Module, ModuleKind, Use, UseError, find_uses, is_setting_statement};
use crate::diagnostic::{Problems, SourceMap, Span, Spanned, nearest};
use crate::inventory::DeclaredService;
use crate::library::{declared_heading, stdlib, stdlib_names, write_declared_module};
use crate::messages;
use crate::syntax::{
    Declaration, KnownStatements, Script, Statement, is_page, parse_page, parse_script, parse_script_again,
};

/// Texts that are read in place of files.
#[derive(Debug, Clone, Default)]
pub(crate) struct Texts {
    /// Those that stand for files which are not there any more.
    pub journaled: Vec<(String, String)>,
    /// The texts of a run that is resumed. Its standard modules replace those of this version, because the journal
    /// finds steps by their commands.
    pub resumed: Vec<(String, String)>,
    /// Those that win over the files: somebody edits them, or an expanded script contains them.
    pub edited: Vec<(PathBuf, String)>,
    /// Whether the runbook comes from an expanded script.
    pub is_embedded: bool,
    /// What was read of the script before, where it is read again and again.
    pub known: Option<KnownStatements>,
}

/// A script and the modules that it uses, each before those that use it.
pub(crate) struct Loaded {
    /// The modules.
    pub modules: Vec<Module>,
    /// The script itself.
    pub script: Module,
}

/// A module that every script uses by itself: that of the inventory's system.
#[derive(Debug, Clone)]
pub(crate) enum Implied {
    /// A standard module.
    Standard(String),
    /// A standard module that the name of a group suggests.
    Suggested(String),
    /// A file beside the inventory.
    File(PathBuf),
    /// A service that the inventory declares.
    Declared(DeclaredService),
}

impl Implied {
    fn name(&self) -> &str {
        match self {
            Implied::Standard(system) | Implied::Suggested(system) => system,
            Implied::Declared(_) => "",
            Implied::File(path) => path
                .file_stem()
                .and_then(|stem| stem.to_str())
                .unwrap_or_default(),
        }
    }
}

/// Reads `text` as a script called `name`, and every module that it uses.
///
/// Paths of quoted modules are taken from `folder`; of one that is not there the kept text is taken
/// whose name ends alike. What is wrong goes to `problems`.
pub(crate) fn load_script(
    name: &str,
    text: &str,
    folder: &Path,
    implied: &[Implied],
    texts: &mut Texts,
    sources: &mut SourceMap,
    problems: &mut Problems,
) -> Loaded {
    let own = if name == "standard input" {
        Key::Text
    } else {
        Key::of_file(&PathBuf::from(name))
    };
    let (mut script, base) = read_script(name, text, texts.known.as_mut(), sources, problems);
    let mut loader = Loader {
        texts,
        sources,
        problems,
        modules: Vec::new(),
        known: Vec::new(),
        places: Vec::new(),
        path: Vec::new(),
    };
    let mut declared = declared_module(&script);
    loader.path.push((own.clone(), name.to_owned()));
    // A standard module that is itself checked must not meet its double.
    let is_standard = declared.as_deref().is_some_and(|name| {
        let is_implied = implied
            .iter()
            .any(|implied| implied.name() == name && !matches!(implied, Implied::Suggested(_)));
        stdlib(name).is_some_and(|known| is_implied || known == text)
    });
    // The script's own lines come first: they may say which groups are meant.
    loader.follow_uses(&script, folder);
    for implied in implied.iter().filter(|_| !is_standard) {
        match implied {
            Implied::Declared(_) => {}
            // One of the script's own files stands in for it.
            _ if loader.modules.iter().any(|it| it.name == implied.name()) => {}
            Implied::Standard(system) => loader.use_standard(system, BTreeMap::new(), Span::default()),
            Implied::Suggested(_) => {}
            Implied::File(path) if declared.is_some() && Key::of_file(path) == own => {}
            Implied::File(path) => {
                let written = path.display().to_string();
                loader.use_file(path, &written, BTreeMap::new(), Span::default());
            }
        }
    }
    let name = declared.clone().or_else(|| declared_runbook(&script));
    for implied in implied.iter().filter(|_| !is_standard) {
        if let Implied::Declared(service) = implied {
            let service = with_unit_if_left_stopped(service, &script.statements);
            loader.use_declared(&service, name.as_deref());
        }
    }
    for (module, verbs) in IMPLIED_BY {
        if name.as_deref() != Some(module) && is_wanted((module, verbs), text, &script, &loader.modules) {
            loader.use_standard(module, BTreeMap::new(), Span::default());
        }
    }
    for implied in implied {
        if let Implied::Suggested(system) = implied
            && declared.is_none()
            && name.as_ref() != Some(system)
        {
            loader.use_suggested(system);
        }
    }
    // What is only a module is read as one: the whole of it knows its values.
    if let Some(name) = &declared
        && script
            .statements
            .iter()
            .all(|it| is_of_module(it) || is_setting_statement(&script, &it.node))
    {
        let is_head = |statement: &Spanned<Statement>| matches!(&statement.node, Statement::Declaration(declaration) if matches!(**declaration, Declaration::Module(_)));
        let head = script
            .statements
            .iter()
            .find(|statement| is_head(statement))
            .cloned();
        loader.modules.push(Module {
            name: name.clone(),
            script: Arc::new(std::mem::take(&mut script)),
            text: text.into(),
            base,
            with: BTreeMap::new(),
            kind: ModuleKind::Own,
        });
        script.statements.extend(head);
        declared = None;
    }
    let module = Module {
        name: declared.or_else(|| declared_runbook(&script)).unwrap_or_default(),
        script: Arc::new(script),
        text: text.into(),
        base,
        with: BTreeMap::new(),
        kind: ModuleKind::Own,
    };
    Loaded {
        modules: loader.modules,
        script: module,
    }
}

/// The folder that standard modules are shown in.
const STANDARD: &str = "stdlib";

/// What makes two uses the same.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Key {
    Text,
    Standard(String),
    File(PathBuf),
}

impl Key {
    fn of_file(path: &Path) -> Key {
        Key::File(path.canonicalize().unwrap_or_else(|_| path.to_path_buf()))
    }
}

struct Loader<'a> {
    texts: &'a Texts,
    sources: &'a mut SourceMap,
    problems: &'a mut Problems,
    modules: Vec<Module>,
    known: Vec<Key>,
    /// Where each module that was read stands among `modules`.
    places: Vec<(Key, usize)>,
    /// From the script to the file in hand.
    path: Vec<(Key, String)>,
}

fn read_script(
    name: &str,
    text: &str,
    known: Option<&mut KnownStatements>,
    sources: &mut SourceMap,
    problems: &mut Problems,
) -> (Script, u32) {
    let base = sources.add(name, text);
    let script = match known {
        _ if is_page(name) => parse_page(text, base, problems),
        Some(known) => parse_script_again(text, base, known, problems),
        None => parse_script(text, base, problems),
    };
    (script, base)
}

impl Loader<'_> {
    fn follow_uses(&mut self, script: &Script, folder: &Path) {
        for wanted in find_uses(script) {
            let with = wanted.with.iter();
            let with = with
                .map(|(group, own)| (group.node.clone(), own.node.clone()))
                .collect();
            let key = if wanted.is_file {
                let Spanned { node: path, span } = &wanted.module;
                self.use_file(&folder.join(path), path, with, *span);
                Key::of_file(&folder.join(path))
            } else {
                self.use_named(&wanted.module, with, folder)
            };
            self.join_groups(&key, &wanted);
        }
    }

    /// A module that was read before may be given its groups by a later line.
    fn join_groups(&mut self, key: &Key, wanted: &Use) {
        let Some((_, place)) = self.places.iter().find(|(known, _)| known == key) else {
            return;
        };
        let module = &mut self.modules[*place];
        for (group, own) in &wanted.with {
            let known = module
                .with
                .entry(group.node.clone())
                .or_insert_with(|| own.node.clone());
            if *known != own.node {
                self.problems.push(UseError::TwoGroups {
                    module: module.name.clone(),
                    group: group.node.clone(),
                    first: known.clone(),
                    second: own.node.clone(),
                    at: own.span,
                });
            }
        }
    }

    /// A standard module, or the file of that name beside the one that uses it.
    fn use_named(&mut self, module: &Spanned<String>, with: BTreeMap<String, String>, folder: &Path) -> Key {
        let Spanned { node: name, span } = module;
        let written = format!("{name}.runbook");
        // The folder of standard modules is a name only.
        let beside = match folder == Path::new(STANDARD) {
            true => folder.join(&written),
            false => in_any_case(folder.join(&written)),
        };
        if self.is_own_module(name, &beside, &written) {
            self.use_file(&beside, &written, with, *span);
            return Key::of_file(&beside);
        }
        if stdlib(name).is_some() {
            self.use_standard(name, with, *span);
        } else {
            let help = match nearest(name, stdlib_names()) {
                Some(known) => messages::did_you_mean(&known),
                None => format!(
                    "to add your own module, create `{}`; `quorate modules` lists the built-in ones",
                    beside.display()
                ),
            };
            self.problems.push(UseError::UnknownModule {
                name: name.clone(),
                at: *span,
                help: Some(help),
            });
        }
        Key::Standard(name.clone())
    }

    /// Whether `use NAME` means a file of the user's. It replaces a standard module only if it says `module NAME`.
    fn is_own_module(&self, name: &str, beside: &Path, written: &str) -> bool {
        if stdlib(name).is_none() {
            return beside.is_file() || self.find_kept(written).is_some();
        }
        if beside.parent() == Some(Path::new(STANDARD)) {
            return false;
        }
        let text = read_text(beside).ok().or_else(|| self.find_kept(written));
        text.is_some_and(|(_, text)| declares_module(&text, name))
    }

    /// The module has the name of its service, unless another module or the `script` has that.
    fn use_declared(&mut self, service: &DeclaredService, script: Option<&str>) {
        let mut name = service.name.clone();
        while stdlib(&name).is_some()
            || script == Some(&name)
            || self.modules.iter().any(|it| it.name == name)
        {
            name += "-service";
        }
        // A resume must send the same commands as its run did.
        let heading = declared_heading(service);
        let stored = self
            .texts
            .resumed
            .iter()
            .find(|(_, text)| text.starts_with(&heading));
        let text = stored.map_or_else(|| write_declared_module(service, &name), |(_, text)| text.clone());
        let file = format!("{}{}]", crate::diagnostic::GENERATED, service.name);
        let (script, base) = read_script(&file, &text, None, self.sources, self.problems);
        let text = (Arc::new(script), text.into(), base);
        self.use_text(
            (Key::Text, &file),
            &name,
            text,
            Path::new(""),
            BTreeMap::new(),
            ModuleKind::Declared,
        );
    }

    fn use_suggested(&mut self, system: &str) {
        let is_taken = self
            .modules
            .iter()
            .any(|module| module.name == system || (module.name == "base" && !module.is_built_in()));
        // A resume must send the same probes as its run did.
        let (resumed, file) = (&self.texts.resumed, format!("{STANDARD}/{system}.runbook"));
        if !is_taken && (resumed.is_empty() || resumed.iter().any(|(name, _)| *name == file)) {
            self.use_standard(system, BTreeMap::new(), Span::default());
        }
    }

    fn use_standard(&mut self, name: &str, with: BTreeMap<String, String>, at: Span) {
        let Some(module) = StandardModule::find(name) else {
            return;
        };
        let key = Key::Standard(name.to_owned());
        if self.enter(&key, name, at) {
            let text = module.load(&self.texts.resumed, self.sources, self.problems);
            self.use_text(
                (key, name),
                name,
                text,
                Path::new(STANDARD),
                with,
                ModuleKind::Standard,
            );
        }
    }

    fn use_file(&mut self, path: &Path, written: &str, with: BTreeMap<String, String>, at: Span) {
        let key = Key::of_file(path);
        if !self.enter(&key, written, at) {
            return;
        }
        let mut edited = self.texts.edited.iter();
        let edited = edited.find(|(file, _)| Key::of_file(file) == key);
        let read = match edited {
            Some((_, text)) => Ok((path.display().to_string(), text.clone())),
            None => read_text(path),
        };
        let journaled = match read {
            Err(ProjectError::NoFile { .. }) => self.find_kept(written),
            _ => None,
        };
        match journaled.map_or(read, Ok) {
            Ok((file, text)) => {
                let stem = path
                    .file_stem()
                    .unwrap_or_default()
                    .to_string_lossy()
                    .into_owned();
                let folder = path.parent().unwrap_or(Path::new("")).to_path_buf();
                let (script, base) = read_script(&file, &text, None, self.sources, self.problems);
                if is_page(&file) {
                    crate::syntax::report_unread_blocks(&text, base, self.problems);
                }
                let text = (Arc::new(script), text.into(), base);
                self.use_text((key, written), &stem, text, &folder, with, ModuleKind::Own);
            }
            Err(error) => {
                let why = match &error {
                    ProjectError::NoFile { .. } => "there is no such file".to_owned(),
                    ProjectError::NotRead { why, .. } => why.clone(),
                    other => other.to_string(),
                };
                self.problems.push(UseError::FileNotRead {
                    path: written.to_owned(),
                    why,
                    at,
                });
            }
        }
    }

    fn find_kept(&self, written: &str) -> Option<(String, String)> {
        let journaled = self.texts.journaled.iter();
        journaled
            .filter(|(name, _)| name == written || StandardModule::of_file(name).is_none())
            .find(|(name, _)| Path::new(name).ends_with(written))
            .cloned()
    }

    /// Whether a module is to be read now; a ring is reported.
    fn enter(&mut self, key: &Key, name: &str, at: Span) -> bool {
        if let Some(start) = self.path.iter().position(|(known, _)| known == key) {
            let between: Vec<String> = self.path[start + 1..]
                .iter()
                .map(|(_, name)| format!("`{name}`"))
                .collect();
            let chain = match between.is_empty() {
                true => String::new(),
                false => format!(", through {}", between.join(" and ")),
            };
            self.problems.push(UseError::CyclicUse {
                name: name.to_owned(),
                chain,
                at,
            });
            return false;
        }
        if self.known.contains(key) {
            return false;
        }
        self.known.push(key.clone());
        true
    }

    /// Takes a module that was read, and those that it uses: `entry` is how rings are told, `stem` its name
    /// unless it says one.
    fn use_text(
        &mut self,
        entry: (Key, &str),
        stem: &str,
        (script, text, base): (Arc<Script>, Arc<str>, u32),
        folder: &Path,
        with: BTreeMap<String, String>,
        kind: ModuleKind,
    ) {
        self.path.push((entry.0.clone(), entry.1.to_owned()));
        self.follow_uses(&script, folder);
        self.path.pop();
        self.places.push((entry.0, self.modules.len()));
        let name = declared_module(&script).unwrap_or_else(|| stem.to_owned());
        self.modules.push(Module {
            name,
            script,
            text,
            base,
            with,
            kind,
        });
    }
}

/// Whether a statement may stand in a file that is only used by others.
fn is_of_module(statement: &Spanned<Statement>) -> bool {
    match &statement.node {
        Statement::Declaration(declaration) => !matches!(
            **declaration,
            Declaration::Param { .. } | Declaration::Runbook(_) | Declaration::Promise { .. }
        ),
        Statement::Let { .. } => true,
        _ => false,
    }
}

pub(super) fn declares_module(text: &str, name: &str) -> bool {
    declared_module(&parse_script(text, 0, &mut Problems::new())).as_deref() == Some(name)
}

fn declared_module(script: &Script) -> Option<String> {
    declarations(script).find_map(|declaration| match declaration {
        Declaration::Module(name) => Some(name.node.clone()),
        _ => None,
    })
}

fn declared_runbook(script: &Script) -> Option<String> {
    declarations(script).find_map(|declaration| match declaration {
        Declaration::Runbook(name) => Some(name.node.clone()),
        _ => None,
    })
}

fn declarations(script: &Script) -> impl Iterator<Item = &Declaration> {
    script
        .statements
        .iter()
        .filter_map(|statement| match &statement.node {
            Statement::Declaration(declaration) => Some(&**declaration),
            _ => None,
        })
}
