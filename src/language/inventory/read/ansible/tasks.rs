//! Finds the names that Ansible's tasks and plays set, and the roles that they use. Nothing of them is run.

use std::collections::{BTreeMap, BTreeSet};

use super::variables::{VariableReader, join_path};
use crate::inventory::InventoryError;
use crate::inventory::read::tree::{Key, Kind, Tree};
use crate::lazy_regex::LazyRegex;

/// Names, each with a file that sets it.
pub(super) type Names = BTreeMap<String, String>;

const TASK_LISTS: [&str; 7] = [
    "always",
    "block",
    "handlers",
    "post_tasks",
    "pre_tasks",
    "rescue",
    "tasks",
];
const TASK_FILES: [&str; 3] = ["import_tasks", "include", "include_tasks"];
/// The keys beside a role's name that are no parameters of it.
const ROLE_KEYWORDS: &str = "any_errors_fatal become become_method become_user check_mode connection delegate_facts delegate_to \
    diff environment ignore_errors name no_log remote_user role run_once tags vars when";

/// The use of a role.
#[derive(Clone, Default)]
pub(super) struct Use {
    pub name: String,
    pub parameters: Names,
    /// Whether `meta/main.yml` names it.
    pub is_dependency: bool,
}

/// What a role or a play does, as far as it matters to templates.
#[derive(Default)]
pub(super) struct Tasks {
    /// `set_fact`, `register` and `include_vars`, which hold for the rest of a playbook.
    pub lasting: Names,
    /// What holds only for a task that may render a template, or for the play.
    pub local: Names,
    pub uses: Vec<Use>,
    vars_files: Vec<String>,
}

fn entries(tree: &Tree) -> &[(Key, Tree)] {
    match &tree.kind {
        Kind::Table(entries) => entries,
        _ => &[],
    }
}

/// The items of a list. Ansible takes a single value for a list of one.
fn items(tree: &Tree) -> &[Tree] {
    match &tree.kind {
        Kind::List(items) => items,
        _ => std::slice::from_ref(tree),
    }
}

fn named(name: &str, by: &Tree) -> (String, String) {
    (name.to_owned(), by.place.file().to_owned())
}

fn keys(tree: Option<&Tree>) -> Names {
    let tables = tree.into_iter().flat_map(items);
    tables
        .flat_map(entries)
        .map(|(key, value)| named(&key.text, value))
        .collect()
}

/// The arguments of a module, which may also be written as `NAME=VALUE …`.
fn arguments(module: &Tree) -> BTreeMap<String, String> {
    static ASSIGNMENT: LazyRegex = LazyRegex::new(r#"(?:^|\s)(\w+)=["']?((?:\{\{.*?\}\}|[^\s"'])*)"#);
    match &module.kind {
        Kind::Text(line) => ASSIGNMENT
            .captures_iter(line)
            .map(|found| (found[1].to_owned(), found[2].to_owned()))
            .collect(),
        _ => entries(module)
            .iter()
            .map(|(key, value)| (key.text.clone(), value.to_text().unwrap_or_default()))
            .collect(),
    }
}

/// The file or folder that an `include_vars` or `include_tasks` names.
fn included_path(module: &Tree) -> String {
    let mut named = arguments(module);
    let path = named.remove("file").or(named.remove("dir"));
    path.or(module.to_text()).unwrap_or_default()
}

impl Use {
    pub fn of(name: &str) -> Use {
        Use {
            name: name.to_owned(),
            ..Use::default()
        }
    }

    /// An entry of `roles` or `dependencies`.
    fn read(entry: &Tree) -> Option<Use> {
        let mut parameters = keys(Some(entry));
        parameters.retain(|name, _| !ROLE_KEYWORDS.split_whitespace().any(|keyword| keyword == name));
        parameters.extend(keys(entry.get("vars")));
        let name = entry
            .get("role")
            .or(entry.get("name"))
            .unwrap_or(entry)
            .to_text()?;
        Some(Use {
            parameters,
            ..Use::of(&name)
        })
    }
}

impl Tasks {
    pub fn of_role(role: &str, reader: &VariableReader<'_>) -> Result<Tasks, InventoryError> {
        let mut scan = Scan::new(reader, role);
        scan.is_role = true;
        for path in reader.yaml_files(&join_path(role, "tasks"), true)? {
            scan.file(&path)?;
        }
        let mut meta = BTreeMap::new();
        reader.folder(role, "meta")?.read("main", &mut meta)?;
        let dependencies = meta
            .get("dependencies")
            .into_iter()
            .flat_map(items)
            .filter_map(Use::read);
        scan.tasks.uses.extend(dependencies.map(|used| Use {
            is_dependency: true,
            ..used
        }));
        Ok(scan.tasks)
    }

    /// `base` is the folder of its playbook.
    pub fn of_play(play: &Tree, base: &str, reader: &VariableReader<'_>) -> Result<Tasks, InventoryError> {
        let mut scan = Scan::new(reader, base);
        scan.task(play, &Names::new())?;
        let list = |name: &str| play.get(name).into_iter().flat_map(items);
        scan.tasks.local.extend(keys(play.get("vars")));
        scan.tasks.uses.extend(list("roles").filter_map(Use::read));
        for question in list("vars_prompt") {
            let name = question.get("name").and_then(Tree::to_text);
            scan.tasks.local.extend(name.map(|name| named(&name, question)));
        }
        scan.tasks.vars_files = list("vars_files")
            .flat_map(items)
            .filter_map(Tree::to_text)
            .collect();
        Ok(scan.tasks)
    }

    pub fn names_of_vars_files(
        &self,
        base: &str,
        reader: &VariableReader<'_>,
    ) -> Result<Names, InventoryError> {
        let scan = Scan::new(reader, base);
        let mut names = Names::new();
        for path in &self.vars_files {
            names.extend(scan.names_in(path)?);
        }
        Ok(names)
    }
}

struct Scan<'a> {
    reader: &'a VariableReader<'a>,
    /// The folder of the role, or of the playbook.
    base: &'a str,
    is_role: bool,
    seen: BTreeSet<String>,
    tasks: Tasks,
}

impl<'a> Scan<'a> {
    fn new(reader: &'a VariableReader<'a>, base: &'a str) -> Scan<'a> {
        Scan {
            reader,
            base,
            is_role: false,
            seen: BTreeSet::new(),
            tasks: Tasks::default(),
        }
    }

    fn file(&mut self, path: &str) -> Result<(), InventoryError> {
        if self.seen.insert(path.to_owned())
            && let Some(list) = self.reader.read_tree(path)?
        {
            items(&list)
                .iter()
                .try_for_each(|task| self.task(task, &Names::new()))?;
        }
        Ok(())
    }

    /// `outer` are the `vars` of the blocks around it.
    fn task(&mut self, task: &Tree, outer: &Names) -> Result<(), InventoryError> {
        let mut local = keys(task.get("vars"));
        local.extend(outer.clone());
        let of_loop = ["loop_var", "index_var"].map(|key| task.get("loop_control")?.get(key)?.to_text());
        local.extend(of_loop.iter().flatten().map(|name| named(name, task)));
        for (key, value) in entries(task) {
            match key
                .text
                .trim_start_matches("ansible.builtin.")
                .trim_start_matches("ansible.legacy.")
            {
                "register" => self
                    .tasks
                    .lasting
                    .extend(value.to_text().map(|name| named(&name, value))),
                "set_fact" => self
                    .tasks
                    .lasting
                    .extend(arguments(value).keys().map(|name| named(name, value))),
                "include_vars" => self.include_vars(value)?,
                "include_role" | "import_role" => {
                    self.tasks
                        .uses
                        .extend(arguments(value).get("name").map(|name| Use {
                            parameters: local.clone(),
                            ..Use::of(name)
                        }))
                }
                "template" => self.tasks.local.extend(local.clone()),
                module if TASK_FILES.contains(&module) => {
                    self.tasks.local.extend(local.clone());
                    // All files of a role's own tasks are read anyway.
                    if !self.is_role {
                        self.files_at(&included_path(value))?
                            .iter()
                            .try_for_each(|path| self.file(path))?;
                    }
                }
                list if TASK_LISTS.contains(&list) => {
                    items(value).iter().try_for_each(|task| self.task(task, &local))?
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn include_vars(&mut self, module: &Tree) -> Result<(), InventoryError> {
        let names = match arguments(module).get("name") {
            Some(name) => Names::from([named(name, module)]),
            None => self.names_in(&included_path(module))?,
        };
        self.tasks.lasting.extend(names);
        Ok(())
    }

    /// The files that a path may mean. If Jinja2 chooses the name, that is each file of its folder.
    fn files_at(&self, written: &str) -> Result<Vec<String>, InventoryError> {
        static BASE: LazyRegex = LazyRegex::new(r"^\{\{\s*(playbook_dir|role_path)\s*\}\}/");
        let written = BASE.find(written).map_or(written, |base| &written[base.end()..]);
        let certain = match written.split_once("{{") {
            Some((before, _)) => before.rsplit_once('/').map_or("", |(folder, _)| folder),
            None => written,
        };
        let is_in_base = !certain.is_empty();
        let bases = [
            Some(join_path(self.base, "vars")),
            is_in_base.then(|| self.base.to_owned()),
            is_in_base.then(String::new),
        ];
        for base in bases.iter().flatten() {
            let path = if certain.starts_with('/') {
                certain.to_owned()
            } else {
                join_path(base, certain)
            };
            let files = self.reader.yaml_files(path.trim_end_matches('/'), true)?;
            if !files.is_empty() {
                return Ok(files);
            }
        }
        Ok(Vec::new())
    }

    fn names_in(&self, written: &str) -> Result<Names, InventoryError> {
        let main = join_path(self.base, "vars/main");
        let mut names = Names::new();
        for path in self.files_at(written)? {
            if !self.is_role || !path.starts_with(&main) {
                let table = self
                    .reader
                    .read_tree(&path)?
                    .filter(|tree| matches!(tree.kind, Kind::Table(_)));
                names.extend(keys(table.as_ref()));
            }
        }
        Ok(names)
    }
}
