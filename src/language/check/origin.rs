//! Whose text a statement is. Trust follows the file, never a name: anybody can call a runbook `etcd`.

use super::module::ModuleKind;
use super::program::Program;
use crate::diagnostic::Span;
use crate::syntax::{Template, TemplatePart};

/// The kind of file that holds a piece of a script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Origin<'p> {
    /// The script itself, or a line at the prompt.
    Runbook,
    /// A module of the user's.
    Module,
    /// The module of this name, for a service that the inventory declares. The operator has never seen its text.
    Declared(&'p str),
    /// The module of this name that comes with quorate.
    Standard(&'p str),
}

impl Origin<'_> {
    pub const BASE: Self = Origin::Standard("base");
    pub(crate) const FILES: Self = Origin::Standard("files");
    pub const PACKAGES: Self = Origin::Standard("packages");
    pub const SYSTEMD: Self = Origin::Standard("systemd");

    pub fn is_standard(self) -> bool {
        matches!(self, Origin::Standard(_))
    }

    /// Whether quorate has written it, so that its probes may share their replies.
    pub fn is_of_quorate(self) -> bool {
        matches!(self, Origin::Standard(_) | Origin::Declared(_))
    }

    /// Whether its commands are quorate's own, for a system. `files` works on the user's behalf.
    pub fn works_for_a_system(self) -> bool {
        self.is_standard() && self != Origin::FILES
    }
}

impl Program {
    pub fn origin(&self, at: Span) -> Origin<'_> {
        let modules = self.written.split_last().map_or(&[][..], |(_, modules)| modules);
        let holder = modules.iter().find(|module| {
            let offset = at.start.checked_sub(module.base);
            offset.is_some_and(|it| (it as usize) < module.text.len())
        });
        let Some(module) = holder else {
            return Origin::Runbook;
        };
        match module.kind {
            ModuleKind::Own => Origin::Module,
            ModuleKind::Standard => Origin::Standard(&module.name),
            ModuleKind::Declared => Origin::Declared(&module.name),
        }
    }

    /// Whether the standard module of this name is loaded.
    pub fn loads_standard(&self, name: &str) -> bool {
        self.written
            .iter()
            .any(|module| module.is_built_in() && module.name == name)
    }

    /// Whether a standard module wrote a command for its system. One that was passed in is the user's.
    pub(crate) fn is_module_command(&self, module: &str, template: &Template) -> bool {
        template.parts.first().is_some_and(|first| {
            let is_passed_in = matches!(&first.node,
                TemplatePart::Variable(it) if self.settings.own(module, &it.name.node).is_none());
            self.origin(first.span).works_for_a_system() && !is_passed_in
        })
    }
}
