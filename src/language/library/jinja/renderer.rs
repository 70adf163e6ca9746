//! The state of one rendering, and the places in it.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use minijinja::machinery::ast::{ForLoop, Macro};
use typed_arena::Arena;

use super::data::{Data, Lazy, View, check_text_length};
use super::fault::{Fault, FaultKind, Outcome, refuse};
use super::print::to_output;
use super::source::{Options, Template, count_last_line_ends};
use super::variables::Variables;
use crate::inventory::{Unread, VAULT_MARK, has_jinja};
use crate::library::LocalFiles;

/// The most steps of one template: a few seconds, and enough for a loop over 1,000 hosts inside another.
const FUEL: u64 = 100_000_000;
/// How deep variables, macros, includes and values may lie in each other.
const DEEPEST: usize = 64;

pub(super) struct Renderer<'a> {
    pub variables: Variables<'a>,
    pub callables: RefCell<Vec<Callable<'a>>>,
    /// The files that were read.
    pub read: RefCell<Vec<PathBuf>>,
    files: &'a dyn LocalFiles,
    /// Where `include` looks.
    folders: Vec<PathBuf>,
    texts: &'a Arena<String>,
    templates: &'a Arena<Template<'a>>,
    included: RefCell<HashMap<String, Option<&'a Template<'a>>>>,
    of_variables: RefCell<HashMap<Rc<str>, &'a Template<'a>>>,
    fuel: Cell<u64>,
    depth: Cell<usize>,
}

/// What a template can call, with the place where it was defined.
#[derive(Clone)]
pub(super) enum Callable<'a> {
    Macro(&'a Macro<'a>, Place<'a>),
    /// A recursive loop, and its depth.
    Loop(&'a ForLoop<'a>, Place<'a>, usize),
    /// `super()` in the block of this name, and the first ancestor to look at.
    Block(&'a str, Place<'a>, usize),
}

#[derive(Clone)]
pub(super) struct Place<'a> {
    pub template: &'a Template<'a>,
    pub scope: Rc<Scope<'a>>,
    pub view: View,
    /// The templates that extend this one, the outermost first, and then this one.
    pub lineage: Rc<[&'a Template<'a>]>,
    pub keeps_backslashes: bool,
}

/// The names that a template has set.
#[derive(Default)]
pub(super) struct Scope<'a> {
    pub names: RefCell<Vec<(&'a str, Data)>>,
    outer: Option<Rc<Scope<'a>>>,
}

impl<'a> Place<'a> {
    pub fn top(template: &'a Template<'a>, view: View, outer: Option<Rc<Scope<'a>>>) -> Place<'a> {
        let names = RefCell::default();
        Place {
            template,
            scope: Rc::new(Scope { names, outer }),
            view,
            lineage: Rc::new([template]),
            keeps_backslashes: false,
        }
    }

    pub fn inner(&self) -> Place<'a> {
        let scope = Scope {
            names: RefCell::default(),
            outer: Some(self.scope.clone()),
        };
        Place {
            scope: Rc::new(scope),
            ..self.clone()
        }
    }

    pub fn set(&self, name: &'a str, value: Data) {
        let mut names = self.scope.names.borrow_mut();
        names.retain(|(known, _)| *known != name);
        names.push((name, value));
    }

    pub fn get(&self, name: &str) -> Option<Data> {
        let mut scopes = std::iter::successors(Some(&self.scope), |scope| scope.outer.as_ref());
        scopes.find_map(|scope| {
            let names = scope.names.borrow();
            names
                .iter()
                .find(|(known, _)| *known == name)
                .map(|(_, value)| value.clone())
        })
    }

    /// The names as an included file gets them. Ansible copies the lists among them.
    pub fn copy_names(&self) -> Rc<Scope<'a>> {
        let mut names = Vec::new();
        for scope in std::iter::successors(Some(&self.scope), |scope| scope.outer.as_ref()) {
            names.extend(
                scope
                    .names
                    .borrow()
                    .iter()
                    .map(|(name, value)| (*name, value.frozen())),
            );
        }
        Rc::new(Scope {
            names: RefCell::new(names),
            outer: None,
        })
    }
}

/// What a template, a macro or a `set` block writes. As in Ansible, a single value keeps its type.
#[derive(Default)]
pub(super) struct Output {
    text: String,
    first: Option<Data>,
    count: usize,
    /// Whether the first value is printed only if a second comes. A variable may be a value that has no print.
    is_lazy: bool,
}

impl Output {
    pub fn write_text(&mut self, renderer: &Renderer<'_>, text: &str) -> Outcome<()> {
        if let Some(first) = self.first.take().filter(|_| self.is_lazy) {
            self.text = renderer.print(&first)?;
        }
        self.count += 1;
        self.text.push_str(text);
        check_text_length(self.text.len())
    }

    pub fn write(&mut self, renderer: &Renderer<'_>, value: Data) -> Outcome<()> {
        value.note_output();
        match value {
            Data::None => Ok(()),
            Data::Undefined(name) => Err(Fault::undefined(&name, FaultKind::Undefined)),
            value if self.count > 0 => self.write_text(renderer, &renderer.print(&value)?),
            value => {
                if !self.is_lazy {
                    self.text = renderer.print(&value)?;
                }
                self.first = Some(value.frozen());
                self.count = 1;
                Ok(())
            }
        }
    }

    pub fn finish(self) -> Data {
        match self.first {
            Some(first) => first,
            None if self.count == 0 => Data::None,
            None => Data::text(self.text),
        }
    }
}

impl<'a> Renderer<'a> {
    pub fn new(
        variables: Variables<'a>,
        files: &'a dyn LocalFiles,
        folders: Vec<PathBuf>,
        texts: &'a Arena<String>,
        templates: &'a Arena<Template<'a>>,
    ) -> Renderer<'a> {
        Renderer {
            variables,
            callables: RefCell::default(),
            read: RefCell::default(),
            files,
            folders,
            texts,
            templates,
            included: RefCell::default(),
            of_variables: RefCell::default(),
            fuel: Cell::new(FUEL),
            depth: Cell::new(0),
        }
    }

    /// The bytes of a file on the host.
    pub fn render_file(&self, file: &str, text: &str) -> Outcome<String> {
        let text = &*self.decrypted(text)?;
        // Not even the line ends of such a file change.
        if !has_jinja(text) {
            return Ok(text.to_owned());
        }
        let template = Template::read(Some(file.to_owned()), text, None, self.texts)?;
        match self.render(self.templates.alloc(template), View::Own)? {
            Data::None => Ok(String::new()),
            blank @ Data::Blank => Err(blank.unfit("as the whole file, a value")),
            value => self.print(&value),
        }
    }

    fn render(&self, template: &'a Template<'a>, view: View) -> Outcome<Data> {
        let mut output = Output {
            is_lazy: template.file.is_none(),
            ..Output::default()
        };
        self.run_template(&Place::top(template, view, None), &mut output)?;
        let value = output.finish();
        let Data::Text(text, _) = &value else {
            return Ok(value);
        };
        // Jinja2 drops the last line end, and Ansible puts it back.
        let missing = template.last_line_ends.saturating_sub(count_last_line_ends(text));
        Ok(value.derive(format!("{text}{}", "\n".repeat(missing))))
    }

    /// The value of a text of Jinja2 in a variable.
    pub fn expand(&self, lazy: &Lazy) -> Outcome<Data> {
        if let Some(known) = lazy.value.get() {
            return known.clone();
        }
        if lazy.is_open.replace(true) {
            return refuse(format!("`{}` is defined by itself", lazy.name));
        }
        let value = self.nested(|| self.render(self.parse_variable(&lazy.template)?, lazy.view.clone()));
        lazy.is_open.set(false);
        let value = match value {
            Ok(value) => {
                self.variables.note_if_secret(&lazy.name, &value);
                Ok(value)
            }
            Err(fault) if fault.kind == FaultKind::Undefined => Ok(Data::Undefined(
                format!("{}, so `{}`", fault.why, lazy.name).into(),
            )),
            Err(mut fault) => {
                fault.why = format!("in `{}`, {}", lazy.name, fault.why);
                Err(fault)
            }
        };
        lazy.value.get_or_init(|| value).clone()
    }

    fn parse_variable(&self, text: &Rc<str>) -> Outcome<&'a Template<'a>> {
        if let Some(template) = self.of_variables.borrow().get(text) {
            return Ok(template);
        }
        let template = &*self
            .templates
            .alloc(Template::read(None, text, None, self.texts)?);
        self.of_variables.borrow_mut().insert(text.clone(), template);
        Ok(template)
    }

    /// `None` if there is no such file.
    pub fn load(&self, name: &str, options: Options) -> Outcome<Option<&'a Template<'a>>> {
        if let Some(known) = self.included.borrow().get(name) {
            return Ok(*known);
        }
        let mut template = None;
        for path in self.folders.iter().map(|folder| folder.join(name)) {
            if let Some(text) = self.read_file(&path)? {
                let file = Some(path.display().to_string());
                template = Some(&*self.templates.alloc(Template::read(
                    file,
                    &text,
                    Some(options),
                    self.texts,
                )?));
                break;
            }
        }
        self.included.borrow_mut().insert(name.to_owned(), template);
        Ok(template)
    }

    fn read_file(&self, path: &Path) -> Outcome<Option<String>> {
        let absent = [
            ErrorKind::NotFound,
            ErrorKind::NotADirectory,
            ErrorKind::IsADirectory,
        ];
        match self.files.text(path) {
            Ok(file) => {
                self.read.borrow_mut().push(path.to_owned());
                Ok(Some(self.decrypted(&file.text)?.into_owned()))
            }
            Err(error) if absent.contains(&error.kind()) => Ok(None),
            Err(error) => refuse(format!("{} cannot be read: {error}", path.display())),
        }
    }

    /// The text of a template, which may be a vault.
    fn decrypted<'t>(&self, text: &'t str) -> Outcome<Cow<'t, str>> {
        if !text.starts_with(VAULT_MARK) {
            return Ok(Cow::Borrowed(text));
        }
        self.variables.has_read_secret.set(true);
        self.files
            .decrypt(text)
            .map(Cow::Owned)
            .map_err(|unread| match unread {
                Unread::Unknown(_) => Fault::new(FaultKind::Unknown, "the password of its vault"),
                Unread::Failed(what) => Fault::refusal(format!("a template is {what}")),
            })
    }

    pub fn print(&self, value: &Data) -> Outcome<String> {
        Ok(to_output(&self.complete_value(value)?)?.into_owned())
    }

    /// The value with all its parts, none of which may be undefined.
    pub fn complete_value(&self, value: &Data) -> Outcome<Data> {
        self.spend()?;
        match value {
            Data::Lazy(lazy) => self.nested(|| self.complete_value(&self.expand(lazy)?)),
            Data::List(list) => self.nested(|| {
                let items = value.items()?;
                let items = items.iter().map(|item| self.complete_value(item));
                Ok(Data::list(items.collect::<Outcome<_>>()?, list.kind).frozen())
            }),
            Data::Table(table) => self.nested(|| {
                let entries = table
                    .iter()
                    .map(|(key, item)| Ok((key.clone(), self.complete_value(item)?)));
                Ok(Data::table(entries.collect::<Outcome<_>>()?))
            }),
            Data::Undefined(_) => Err(value.unfit("a value")),
            other => Ok(other.clone()),
        }
    }

    pub fn spend(&self) -> Outcome<()> {
        let Some(left) = self.fuel.get().checked_sub(1) else {
            return refuse(format!(
                "the template takes more than {} million steps",
                FUEL / 1_000_000
            ));
        };
        self.fuel.set(left);
        Ok(())
    }

    pub fn nested<T>(&self, work: impl FnOnce() -> Outcome<T>) -> Outcome<T> {
        let depth = self.depth.get();
        if depth == DEEPEST {
            return refuse(format!(
                "variables, macros, includes or values are nested more than {DEEPEST} deep"
            ));
        }
        self.depth.set(depth + 1);
        let outcome = work();
        self.depth.set(depth);
        outcome
    }

    pub fn add_callable(&self, callable: Callable<'a>) -> usize {
        let mut callables = self.callables.borrow_mut();
        callables.push(callable);
        callables.len() - 1
    }
}
