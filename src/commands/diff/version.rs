//! One version of a runbook, with the modules that it loads.

use std::cell::OnceCell;
use std::path::Path;
use std::sync::Arc;

use crate::check::Program;
use crate::diagnostic::{Problems, SourceMap, Spanned};
use crate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured};
use crate::inventory::{Inventory, NodeSet};
use crate::library::stdlib;
use crate::syntax::{
    Block, Declaration, NodeExpression, Script, Variable, find_all, is_page, parse_page, parse_script,
};

pub(crate) struct Version {
    pub(super) program: Arc<Program>,
    pub(super) inventory: Arc<Inventory>,
    /// The positions in `files` refer to these texts, and not to those of `program`.
    pub(super) sources: SourceMap,
    /// The runbook comes first.
    pub(super) files: Vec<File>,
}

pub(super) struct File {
    pub path: String,
    /// The name under which the program looks up what this file uses.
    pub module: String,
    pub is_standard: bool,
    /// Whether its top-level lines are constants and settings.
    pub is_module: bool,
    text: Arc<str>,
    base: u32,
    /// A standard module is the same in both versions, so it rarely has to be read again.
    script: OnceCell<Script>,
}

impl File {
    pub fn statements(&self) -> &Block {
        let parse = if is_page(&self.path) {
            parse_page
        } else {
            parse_script
        };
        let read = || parse(&self.text, self.base, &mut Problems::new());
        &self.script.get_or_init(read).statements
    }

    fn declared(&self, name_of: fn(&Declaration) -> Option<&Spanned<String>>) -> Option<String> {
        let name = find_all::<Declaration>(self.statements())
            .into_iter()
            .find_map(name_of);
        name.map(|name| name.node.clone())
    }
}

impl Version {
    /// `texts` are all files that `program` was checked from, the runbook first.
    pub fn new(program: Arc<Program>, inventory: Arc<Inventory>, texts: &SourceMap) -> Version {
        let (mut sources, mut files) = (SourceMap::default(), Vec::new());
        for (path, text) in texts.files() {
            let is_first = files.is_empty();
            let stem = Path::new(path).file_stem().unwrap_or_default().to_string_lossy();
            let mut file = File {
                path: path.to_owned(),
                is_standard: !is_first && program.loads_standard(&stem) && stdlib(&stem) == Some(text),
                is_module: !is_first,
                module: if is_first {
                    String::new()
                } else {
                    stem.into_owned()
                },
                text: text.into(),
                base: sources.add(path, text),
                script: OnceCell::new(),
            };
            if !file.is_standard {
                let module = file.declared(|it| match it {
                    Declaration::Module(name) => Some(name),
                    _ => None,
                });
                file.is_module |= module.is_some();
                let title = program.title.clone().filter(|_| is_first);
                file.module = module.or(title).unwrap_or(file.module);
            }
            files.push(file);
        }
        Version {
            program,
            inventory,
            sources,
            files,
        }
    }

    /// The runbook and the user's modules.
    pub(super) fn own_files(&self) -> impl Iterator<Item = &File> {
        self.files.iter().filter(|file| !file.is_standard)
    }

    /// The nodes of an `on`, if the inventory alone decides them.
    pub(super) fn nodes(&self, module: &str, nodes: &Spanned<NodeExpression>) -> Option<NodeSet> {
        if !find_all::<Variable>(nodes).is_empty() {
            return None;
        }
        let context = Context {
            program: &self.program,
            inventory: &self.inventory,
            groups: &Groups::default(),
            masks: &[],
            measured: &Measured::default(),
        };
        context
            .nodes(&Frame::fresh(module, ExecutionTarget::Nowhere), nodes)
            .ok()
    }
}
