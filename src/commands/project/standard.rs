use std::sync::{Arc, LazyLock, OnceLock};

use crate::diagnostic::{Problems, SourceFile, SourceMap};
use crate::library::{stdlib, stdlib_names};
use crate::syntax::{Script, parse_script};

/// A standard module, read once for all checks of a program: the prompt checks at each key.
pub(crate) struct StandardModule {
    name: &'static str,
    /// Where its text begins, in all checks.
    base: u32,
    file: OnceLock<SourceFile>,
    script: OnceLock<Arc<Script>>,
}

/// The modules lie at the far end of the number line, where no text of a user reaches.
static MODULES: LazyLock<Vec<StandardModule>> = LazyLock::new(|| {
    let mut end = u32::MAX;
    let place = |name| {
        let text = stdlib(name).unwrap_or_default();
        end -= text.len() as u32 + 1;
        StandardModule {
            name,
            base: end,
            file: OnceLock::new(),
            script: OnceLock::new(),
        }
    };
    stdlib_names().map(place).collect()
});

impl StandardModule {
    /// The module called `name`.
    pub fn find(name: &str) -> Option<&'static StandardModule> {
        MODULES.iter().find(|module| module.name == name)
    }

    /// The module that journals and messages call `file`.
    pub fn of_file(file: &str) -> Option<&'static StandardModule> {
        StandardModule::find(file.strip_prefix("stdlib/")?.strip_suffix(".runbook")?)
    }

    /// Adds the module to `sources`, and returns its tree, text and position. A text in `stored` takes precedence.
    pub fn load(
        &self,
        stored: &[(String, String)],
        sources: &mut SourceMap,
        problems: &mut Problems,
    ) -> (Arc<Script>, Arc<str>, u32) {
        let is_this = |file: &str| StandardModule::of_file(file).is_some_and(|it| it.name == self.name);
        match stored.iter().find(|(file, _)| is_this(file)) {
            Some((file, text)) if **text != **self.file().text() => {
                let base = sources.add(file.as_str(), text.as_str());
                (
                    Arc::new(parse_script(text, base, problems)),
                    text.as_str().into(),
                    base,
                )
            }
            _ => {
                sources.add_shared(self.file());
                (self.script(), Arc::clone(self.file().text()), self.file().base())
            }
        }
    }

    pub fn file(&self) -> &SourceFile {
        self.file.get_or_init(|| {
            let text = stdlib(self.name).unwrap_or_default();
            SourceFile::new(&format!("stdlib/{}.runbook", self.name), text.into(), self.base)
        })
    }

    /// What it says.
    pub fn script(&self) -> Arc<Script> {
        let read = || {
            let mut problems = Problems::new();
            let script = parse_script(self.file().text(), self.file().base(), &mut problems);
            assert!(
                !problems.has_errors(),
                "the module `{}` cannot be read",
                self.name
            );
            Arc::new(script)
        };
        Arc::clone(self.script.get_or_init(read))
    }
}
