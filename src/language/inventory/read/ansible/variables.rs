//! Files of variables: `group_vars`, `host_vars`, and those of roles.

use std::cell::RefCell;
use std::collections::BTreeSet;

use super::draft::Variables;
use super::vault::{open_source, open_values};
use super::yaml::{check_text, entries};
use crate::inventory::read::source::{Found, Source, Surroundings};
use crate::inventory::read::tree::{Kind, Tree};
use crate::inventory::read::yaml::{Repeats, read_json, read_project_yaml, read_yaml};
use crate::inventory::{InventoryError, Unread};

/// How files of variables may end.
const ENDINGS: [&str; 4] = ["", ".yml", ".yaml", ".json"];
const WITHOUT_PLAYS: [&str; 6] = ["files", "group_vars", "host_vars", "roles", "templates", "vars"];
/// How deep folders may lie in folders. A link may lead in a circle.
const DEEPEST: usize = 16;

pub(super) struct VariableReader<'a> {
    surroundings: &'a dyn Surroundings,
    merges_tables: bool,
    /// An inventory must not have a key twice. Elsewhere the last one wins, as in Ansible.
    is_of_inventory: bool,
    pub repeats: Repeats,
    /// The files that were read.
    pub paths: RefCell<Vec<String>>,
    /// A vault that this command does without.
    pub locked: RefCell<Option<String>>,
}

/// A folder such as `group_vars`.
pub(super) struct VariableFolder<'a> {
    path: String,
    /// What is in it.
    names: BTreeSet<String>,
    reader: &'a VariableReader<'a>,
}

impl<'a> VariableReader<'a> {
    pub fn of_project(surroundings: &'a dyn Surroundings) -> Result<Self, InventoryError> {
        Ok(VariableReader {
            surroundings,
            merges_tables: surroundings.ansible()?.merges_tables,
            is_of_inventory: false,
            repeats: Repeats::default(),
            paths: RefCell::default(),
            locked: RefCell::default(),
        })
    }

    pub fn of_inventory(surroundings: &'a dyn Surroundings) -> Result<Self, InventoryError> {
        Ok(VariableReader {
            is_of_inventory: true,
            ..VariableReader::of_project(surroundings)?
        })
    }

    /// The folder called `name` in `base`. It need not exist.
    pub fn folder(&self, base: &str, name: &str) -> Result<VariableFolder<'_>, InventoryError> {
        let path = join_path(base, name);
        let names = match self.surroundings.look(&path)? {
            Found::Folder(names) => names.into_iter().collect(),
            _ => BTreeSet::new(),
        };
        Ok(VariableFolder {
            path,
            names,
            reader: self,
        })
    }

    /// The one in the working folder, unless that is `base`.
    pub fn folder_here(&self, base: &str, name: &str) -> Result<VariableFolder<'_>, InventoryError> {
        let mut folder = self.folder("", name)?;
        if ["", "."].contains(&base) {
            folder.names.clear();
        }
        Ok(folder)
    }

    /// The file at `path`, or the YAML files in that folder, by their names.
    pub fn yaml_files(&self, path: &str, is_recursive: bool) -> Result<Vec<String>, InventoryError> {
        self.files(path, &ENDINGS[1..3], if is_recursive { DEEPEST } else { 1 })
    }

    /// Those in `folder` and its subfolders, except the folders of a project that hold no plays.
    pub fn playbook_files(&self, folder: &str) -> Result<Vec<String>, InventoryError> {
        let mut files = self.yaml_files(folder, false)?;
        for name in &self.folder("", folder)?.names {
            let inner = join_path(folder, name);
            if !WITHOUT_PLAYS.contains(&name.as_str())
                && matches!(self.surroundings.look(&inner)?, Found::Folder(_))
            {
                files.extend(self.yaml_files(&inner, false)?);
            }
        }
        Ok(files)
    }

    fn files(&self, path: &str, endings: &[&str], depth: usize) -> Result<Vec<String>, InventoryError> {
        let names = match self.surroundings.look(if path.is_empty() { "." } else { path })? {
            Found::File { .. } => return Ok(vec![path.to_owned()]),
            Found::Folder(names) if depth > 0 => names,
            _ => return Ok(Vec::new()),
        };
        let mut files = Vec::new();
        for name in names
            .iter()
            .filter(|name| !name.starts_with('.') && !name.ends_with('~'))
        {
            let inner = join_path(path, name);
            let ending = ending_of(name).to_ascii_lowercase();
            let is_wanted = match self.surroundings.look(&inner)? {
                Found::Folder(_) => ending.is_empty(),
                _ => endings.contains(&ending.as_str()),
            };
            if is_wanted {
                files.extend(self.files(&inner, endings, depth - 1)?);
            }
        }
        Ok(files)
    }

    /// `None` for an empty file, and for a vault that this command does without.
    pub fn read_tree(&self, path: &str) -> Result<Option<Tree>, InventoryError> {
        let text = self.surroundings.text(path)?;
        self.paths.borrow_mut().push(path.to_owned());
        match open_source(path, &text, self.surroundings) {
            Ok(source) if self.is_of_inventory || is_json(&source) => read_tree(&source, &self.repeats),
            Ok(source) => read_project_yaml(&source, &self.repeats),
            Err(Unread::Unknown(_)) => {
                self.locked.borrow_mut().get_or_insert(path.to_owned());
                Ok(None)
            }
            Err(unread) => Err(refuse_vault(path, &unread)),
        }
    }

    /// Lays the variables of a file over those that are known.
    pub fn read_file(&self, path: &str, variables: &mut Variables) -> Result<(), InventoryError> {
        let Some(tree) = self.read_tree(path)? else {
            return Ok(());
        };
        for (name, value) in entries(&tree, "a file of variables", "write NAME: VALUE")? {
            check_text(name, "the name of a variable")?;
            let mut value = value.clone();
            open_values(&mut value, self.surroundings);
            if let Some(merged) = variables
                .get(&name.text)
                .and_then(|lower| self.merged(lower, &value))
            {
                value = merged;
            }
            variables.insert(name.text.clone(), value);
        }
        Ok(())
    }

    /// What stands for `higher`, if Ansible would merge it with `lower`.
    pub fn merged(&self, lower: &Tree, higher: &Tree) -> Option<Tree> {
        let is_table = |value: &Tree| matches!(value.kind, Kind::Table(_) | Kind::Merged);
        (self.merges_tables && is_table(lower) && is_table(higher)).then(|| Tree {
            kind: Kind::Merged,
            place: higher.place.clone(),
        })
    }
}

impl VariableFolder<'_> {
    /// Adds the variables of the group or host called `name`: of the first ending that is there, and of a folder all
    /// files in order, the later ones winning.
    pub fn read(&self, name: &str, variables: &mut Variables) -> Result<(), InventoryError> {
        let mut exact = ENDINGS.iter().map(|ending| format!("{name}{ending}"));
        let in_other_case = || {
            let mut alike = self
                .names
                .range(name.to_owned()..)
                .take_while(|file| file.starts_with(name));
            alike
                .find(|file| ENDINGS.contains(&file[name.len()..].to_ascii_lowercase().as_str()))
                .cloned()
        };
        let Some(file) = exact
            .find(|file| self.names.contains(file))
            .or_else(in_other_case)
        else {
            return Ok(());
        };
        let files = self
            .reader
            .files(&join_path(&self.path, &file), &ENDINGS, DEEPEST)?;
        files
            .iter()
            .try_for_each(|path| self.reader.read_file(path, variables))
    }
}

pub(in crate::inventory::read) fn refuse_vault(path: &str, unread: &Unread) -> InventoryError {
    InventoryError::NotRead {
        path: path.to_owned(),
        why: format!("it is {}", unread.what()),
        help: Some("name a file with the password: --vault-password-file, $ANSIBLE_VAULT_PASSWORD_FILE, or `vault_password_file` in ansible.cfg".to_owned()),
    }
}

fn is_json(source: &Source) -> bool {
    source.text().trim_start().starts_with('{') && ending_of(source.name()).eq_ignore_ascii_case(".json")
}

/// Reads a YAML or JSON file; none for an empty one.
pub(in crate::inventory::read) fn read_tree(
    source: &Source,
    repeats: &Repeats,
) -> Result<Option<Tree>, InventoryError> {
    if is_json(source) {
        return read_json(source).map(Some);
    }
    read_yaml(source, repeats)
}

/// The ending of a file's name, with its point; a point at the beginning makes none.
pub(in crate::inventory::read) fn ending_of(name: &str) -> &str {
    match name.rfind('.') {
        Some(at) if at > 0 => &name[at..],
        _ => "",
    }
}

/// A path within a folder; an empty folder is the one that the program was started in.
pub(in crate::inventory::read) fn join_path(folder: &str, name: &str) -> String {
    match folder {
        "" => name.to_owned(),
        "/" => format!("/{name}"),
        _ => format!("{folder}/{name}"),
    }
}
