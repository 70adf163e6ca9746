use serde_json::json;

use super::arguments::{Format, ModulesFlags};
use super::exit::{Exit, Stop};
use super::streams::print;
use crate::library::{MODULES, RUNBOOKS, Shipped, list_module};

/// A module as the list shows it.
struct Listed {
    module: &'static Shipped,
    services: Vec<String>,
    runbooks: Vec<&'static str>,
}

/// Lists the modules that come with quorate, or those that mention a word.
pub(super) fn list_modules(flags: &ModulesFlags) -> Result<Exit, Stop> {
    let word = flags.word.as_deref().unwrap_or_default().to_lowercase();
    let listed = MODULES.iter().map(read_module);
    let found: Vec<Listed> = listed.filter(|listed| listed.mentions(&word)).collect();
    if flags.format.format == Format::Json {
        let rows = found.iter().map(|listed| {
            json!({
                "name": listed.module.name,
                "about": listed.module.about(),
                "services": listed.services,
                "runbooks": listed.runbooks,
            })
        });
        print(&format!("{:#}\n", json!(rows.collect::<Vec<_>>())))?;
        return Ok(Exit::Done);
    }
    if found.is_empty() {
        let why = "no module mentions this word; run `quorate modules` for a list";
        return Err(Stop::Usage(format!("`{word}`: {why}")));
    }
    let width = found.iter().map(|listed| listed.module.name.len()).max();
    let line = |listed: &Listed| {
        let mut line = format!(
            "{:width$}  {}",
            listed.module.name,
            listed.module.about(),
            width = width.unwrap_or_default()
        );
        for (title, names) in [
            ("Services", listed.services.join(", ")),
            ("Runbooks", listed.runbooks.join(", ")),
        ] {
            if !names.is_empty() {
                line.push_str(&format!(" {title}: {names}."));
            }
        }
        line + "\n"
    };
    print(&found.iter().map(line).collect::<String>())?;
    Ok(Exit::Done)
}

fn read_module(module: &'static Shipped) -> Listed {
    let entries = list_module(module.name).unwrap_or_default();
    let services = entries.iter().filter(|entry| entry.kind == "service");
    let name = |head: &str| head.split('(').next().unwrap_or_default().to_owned();
    let uses = |runbook: &&Shipped| {
        let mut used = runbook.text.lines().filter_map(|line| line.strip_prefix("use "));
        used.any(|used| used.trim() == module.name)
    };
    Listed {
        module,
        services: services.map(|entry| name(&entry.head)).collect(),
        runbooks: RUNBOOKS.iter().filter(uses).map(|runbook| runbook.name).collect(),
    }
}

impl Listed {
    fn mentions(&self, word: &str) -> bool {
        let groups = self.module.text.lines().filter(|line| line.starts_with("group "));
        let services = self.services.iter().map(String::as_str);
        let texts = [self.module.name, self.module.about()];
        let mut texts = texts
            .into_iter()
            .chain(services)
            .chain(groups)
            .chain(self.runbooks.iter().copied());
        texts.any(|text| text.to_lowercase().contains(word))
    }
}
