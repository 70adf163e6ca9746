//! Renders a Jinja2 template to the bytes that Ansible's `template` module writes, or refuses it.
//!
//! minijinja parses. Its engine has Rust's values, and lets an undefined one pass through filters, lists and comparisons.
//! So the tree is evaluated here, with Python's values, and whatever is not known to be the same is refused.

mod arguments;
mod data;
mod expressions;
mod facts;
mod fault;
mod filters;
mod format;
mod methods;
mod operators;
mod pattern;
mod predicates;
mod print;
mod renderer;
mod source;
mod statements;
#[cfg(test)]
mod tests;
mod variables;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use typed_arena::Arena;

use super::LocalFiles;
use crate::inventory::{Inventory, NodeName, NodeSet, Typed, VariableFile};
use data::{Data, View};
pub use facts::{FACTS_COMMAND, Facts, HostFacts};
use fault::{Fault, FaultKind};
use filters::Lookup;
use renderer::Renderer;
use variables::Variables;
pub(crate) use variables::{RunbookValue, Sources};

pub struct Rendering {
    pub text: Result<String, RenderError>,
    /// The template, its includes and its files of variables, as far as they were read.
    pub files: Vec<PathBuf>,
    /// Whether it has read a secret. A filter may have made anything of that, so all of the text is then secret.
    pub is_secret: bool,
}

/// Why a template gives no text.
#[derive(Debug, Clone, thiserror::Error)]
pub enum RenderError {
    #[error("{0}")]
    Unreadable(String),
    /// It needs a value that is not known here.
    #[error("{0}")]
    Unmeasured(String),
    /// It needs the facts of these hosts, and perhaps more after that.
    #[error("{0}")]
    LacksFacts(String, NodeSet),
    /// The message, and advice.
    #[error("{0}")]
    Faulty(String, Option<&'static str>),
}

impl Rendering {
    pub fn failed(error: RenderError) -> Rendering {
        Rendering {
            text: Err(error),
            files: Vec::new(),
            is_secret: false,
        }
    }
}

/// `vars` are files of variables, as a play's `vars_files`.
pub(crate) fn render(
    file: &str,
    vars: &[PathBuf],
    files: &dyn LocalFiles,
    sources: Sources<'_>,
) -> Rendering {
    try_render(file, vars, files, sources).unwrap_or_else(Rendering::failed)
}

fn try_render(
    file: &str,
    vars: &[PathBuf],
    files: &dyn LocalFiles,
    sources: Sources<'_>,
) -> Result<Rendering, RenderError> {
    let path = Path::new(file);
    let unreadable = |error| RenderError::Unreadable(format!("the template {file} cannot be read: {error}"));
    let template = files.text(path).map_err(unreadable)?;
    let mut variables = Variables::new(sources);
    let role = role_of(path);
    variables.role = role
        .map(|role| files.role(role))
        .transpose()
        .map_err(RenderError::Unreadable)?;
    for file in vars {
        variables
            .files
            .push(files.variables(file).map_err(RenderError::Unreadable)?);
    }
    let of_role = variables
        .role
        .iter()
        .flat_map(|role| [&role.defaults, &role.vars]);
    let of_variables = of_role
        .chain(variables.files.iter().map(|file| &**file))
        .flat_map(|file| &file.paths);
    let mut read: Vec<PathBuf> = of_variables.map(PathBuf::from).chain([path.to_owned()]).collect();

    let texts = Arena::new();
    let templates = Arena::new();
    let renderer = Renderer::new(variables, files, include_folders(path, role), &texts, &templates);
    let text = renderer.render_file(file, &template.text);
    let wanted = renderer.variables.wanted_facts.take();
    let text = if wanted.is_empty() {
        text.map_err(|fault| explain(fault, file, sources.node))
    } else {
        Err(RenderError::LacksFacts(
            format!("the template {file} needs the facts of {wanted}"),
            wanted,
        ))
    };
    read.extend(renderer.read.take());
    Ok(Rendering {
        text,
        files: read,
        is_secret: renderer.variables.has_read_secret.get(),
    })
}

/// The folder of the role that has this template.
fn role_of(template: &Path) -> Option<&Path> {
    let is_in_roles = |role: &&Path| role.ancestors().skip(1).any(|folder| folder.ends_with("roles"));
    let folders = template
        .ancestors()
        .filter(|folder| folder.ends_with("templates"));
    folders.filter_map(Path::parent).filter(is_in_roles).last()
}

/// The working folder stands for the playbook's.
fn include_folders(template: &Path, role: Option<&Path>) -> Vec<PathBuf> {
    let bases = role.into_iter().chain([Path::new("")]).chain(template.parent());
    bases
        .flat_map(|base| [base.join("templates"), base.to_owned()])
        .collect()
}

fn explain(fault: Fault, file: &str, node: &NodeName) -> RenderError {
    if fault.kind == FaultKind::Unknown {
        return RenderError::Unmeasured(format!("the template {file} needs {}", fault.why));
    }
    let place = fault.place.unwrap_or_else(|| format!("{file}:1"));
    RenderError::Faulty(format!("{place}: {} (for {node})", fault.why), fault.help)
}

/// The text of a variable of the inventory that is written in Jinja2, such as an `ansible_host`.
pub fn expand_variable(inventory: &Inventory, node: &NodeName, name: &str) -> Result<String, String> {
    let sources = Sources {
        inventory,
        node,
        values: &[],
        facts: &Facts::new(),
    };
    let texts = Arena::new();
    let templates = Arena::new();
    let renderer = Renderer::new(
        Variables::new(sources),
        &super::NoFiles,
        Vec::new(),
        &texts,
        &templates,
    );
    let text = match renderer.force(&renderer.variables.find(&View::Own, name)) {
        Ok(Data::None) => Ok(String::new()),
        value => value.and_then(|value| renderer.print(&value)),
    };
    if !renderer.variables.wanted_facts.borrow().is_empty() {
        return Err("it needs facts".to_owned());
    }
    text.map_err(|fault| fault.why)
}

/// Renders a template that comes with quorate. The values are never read as Jinja2.
pub(super) fn render_own<'n>(template: &str, values: impl Iterator<Item = (&'n str, Typed)>) -> String {
    let sources = Sources {
        inventory: &Inventory::default(),
        node: &NodeName::from("localhost"),
        values: &[],
        facts: &Facts::new(),
    };
    let mut variables = Variables::new(sources);
    variables.files.push(Arc::new(VariableFile {
        values: values.map(|(name, value)| (name.to_owned(), value)).collect(),
        ..VariableFile::default()
    }));
    let texts = Arena::new();
    let templates = Arena::new();
    let renderer = Renderer::new(variables, &super::NoFiles, Vec::new(), &texts, &templates);
    renderer
        .render_file("", template)
        .expect("each branch of it is tested")
}
