//! The variables that a role gives its templates, and the names that only a run of Ansible would set.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use super::tasks::{Names, Tasks, Use};
use super::variables::{VariableReader, join_path};
use crate::inventory::read::source::{Found, Source, Surroundings};
use crate::inventory::read::tree::{Kind, Tree};
use crate::inventory::read::yaml::read_project_yaml;
use crate::inventory::{InventoryError, Typed};

/// The variables of one or more files.
#[derive(Debug, Default)]
pub struct VariableFile {
    pub values: BTreeMap<String, Typed>,
    pub paths: Vec<String>,
    /// A vault among them that was not opened.
    pub locked: Option<String>,
}

#[derive(Debug, Default)]
pub struct Role {
    /// Its own, over those of the roles that it depends on.
    pub defaults: VariableFile,
    pub vars: VariableFile,
    /// What its tasks, or the plays that apply it, set over its defaults and the inventory.
    pub set_elsewhere: BTreeMap<String, String>,
    /// The defaults of the other roles of those plays.
    pub other_defaults: BTreeMap<String, String>,
}

impl VariableFile {
    fn of(reader: VariableReader<'_>, variables: &BTreeMap<String, Tree>) -> VariableFile {
        VariableFile {
            values: variables
                .iter()
                .map(|(name, value)| (name.clone(), value.to_typed()))
                .collect(),
            paths: reader.paths.into_inner(),
            locked: reader.locked.into_inner(),
        }
    }
}

/// Reads a file as `vars_files` does.
pub fn read_variable_file(
    path: &str,
    surroundings: &dyn Surroundings,
) -> Result<VariableFile, InventoryError> {
    let reader = VariableReader::of_project(surroundings)?;
    let mut variables = BTreeMap::new();
    reader.read_file(path, &mut variables)?;
    Ok(VariableFile::of(reader, &variables))
}

/// `folder` is `…/roles/NAME`.
pub fn read_role(folder: &str, surroundings: &dyn Surroundings) -> Result<Role, InventoryError> {
    let own_roles = folder
        .strip_suffix(short_name(folder))
        .unwrap_or_default()
        .trim_end_matches('/');
    let near = [own_roles, "roles", "playbooks/roles"].map(str::to_owned);
    let project = Project {
        surroundings,
        reader: VariableReader::of_project(surroundings)?,
        role_folders: near
            .into_iter()
            .chain(surroundings.ansible()?.roles_path)
            .collect(),
        tasks: RefCell::default(),
    };
    let mut family = Vec::new();
    project.add_with_dependencies(folder, &mut family, &mut BTreeSet::new())?;
    let mut role = Role {
        defaults: project.read_main(&family, "defaults")?,
        vars: project.read_main(&family, "vars")?,
        ..Role::default()
    };
    role.set_elsewhere.extend(project.tasks_of(folder)?.local.clone());
    let mut uses = vec![Use::of(short_name(folder))];
    for (path, plays) in project.playbooks(folder)? {
        let base = path.rsplit_once('/').map_or("", |(base, _)| base);
        let plays: Vec<Tasks> = plays
            .iter()
            .map(|play| Tasks::of_play(play, base, &project.reader))
            .collect::<Result<_, _>>()?;
        let mut is_applied = false;
        for play in &plays {
            if project.reach(&play.uses)?.contains(folder) {
                is_applied = true;
                let mut names = play.names_of_vars_files(base, &project.reader)?;
                names.extend(play.local.clone());
                // The role's own `vars` win over those of a play.
                names.retain(|name, _| !role.vars.values.contains_key(name));
                role.set_elsewhere.extend(names);
                uses.extend(play.uses.iter().cloned());
            }
        }
        // A fact that one play sets lasts for the next ones.
        for play in plays.iter().filter(|_| is_applied) {
            role.set_elsewhere.extend(play.lasting.clone());
            for other in project.reach(&play.uses)? {
                role.set_elsewhere
                    .extend(project.tasks_of(&other)?.lasting.clone());
            }
        }
    }
    for other in project.reach(&uses)? {
        let tasks = project.tasks_of(&other)?;
        role.set_elsewhere.extend(tasks.lasting.clone());
        uses.extend(tasks.uses.iter().cloned());
        if !family.contains(&other) {
            role.set_elsewhere.extend(project.names_of_main(&other, "vars")?);
            role.other_defaults
                .extend(project.names_of_main(&other, "defaults")?);
        }
    }
    for used in uses.iter().filter(|used| !used.parameters.is_empty()) {
        if project.reach(std::slice::from_ref(used))?.contains(folder) {
            role.set_elsewhere.extend(used.parameters.clone());
        }
    }
    role.vars.locked = role.vars.locked.or(project.reader.locked.take());
    Ok(role)
}

/// The name of a role that is written as a path.
fn short_name(path: &str) -> &str {
    let start = path
        .rmatch_indices("roles/")
        .find(|(at, _)| *at == 0 || path[..*at].ends_with('/'));
    start.map_or(path, |(at, mark)| &path[at + mark.len()..])
}

struct Project<'a> {
    surroundings: &'a dyn Surroundings,
    reader: VariableReader<'a>,
    role_folders: Vec<String>,
    /// By the folder of their role.
    tasks: RefCell<HashMap<String, Rc<Tasks>>>,
}

impl Project<'_> {
    /// `None` for a role that is not installed, or has a name that only a run knows.
    fn find(&self, name: &str) -> Result<Option<String>, InventoryError> {
        let name = short_name(name).trim_end_matches('/');
        let in_collection = name.rsplit('.').next().unwrap_or(name);
        for name in [name, in_collection] {
            for path in self.role_folders.iter().map(|folder| join_path(folder, name)) {
                if let Found::Folder(_) = self.surroundings.look(&path)? {
                    return Ok(Some(path));
                }
            }
        }
        Ok(None)
    }

    fn tasks_of(&self, role: &str) -> Result<Rc<Tasks>, InventoryError> {
        if let Some(tasks) = self.tasks.borrow().get(role) {
            return Ok(tasks.clone());
        }
        let tasks = Rc::new(Tasks::of_role(role, &self.reader)?);
        self.tasks.borrow_mut().insert(role.to_owned(), tasks.clone());
        Ok(tasks)
    }

    /// The folders of these roles, and of all that they use.
    fn reach(&self, uses: &[Use]) -> Result<BTreeSet<String>, InventoryError> {
        let mut waiting: Vec<String> = uses.iter().map(|used| used.name.clone()).collect();
        let mut reached = BTreeSet::new();
        while let Some(name) = waiting.pop() {
            if let Some(role) = self.find(&name)?
                && reached.insert(role.clone())
            {
                waiting.extend(self.tasks_of(&role)?.uses.iter().map(|used| used.name.clone()));
            }
        }
        Ok(reached)
    }

    /// A role comes after those that it depends on.
    fn add_with_dependencies(
        &self,
        role: &str,
        family: &mut Vec<String>,
        seen: &mut BTreeSet<String>,
    ) -> Result<(), InventoryError> {
        if !seen.insert(role.to_owned()) {
            return Ok(());
        }
        for used in self.tasks_of(role)?.uses.iter().filter(|used| used.is_dependency) {
            if let Some(dependency) = self.find(&used.name)? {
                self.add_with_dependencies(&dependency, family, seen)?;
            }
        }
        family.push(role.to_owned());
        Ok(())
    }

    /// `kind` is `defaults` or `vars`. The last role wins.
    fn read_main(&self, roles: &[String], kind: &str) -> Result<VariableFile, InventoryError> {
        let reader = VariableReader::of_project(self.surroundings)?;
        let mut variables = BTreeMap::new();
        for role in roles {
            reader.folder(role, kind)?.read("main", &mut variables)?;
        }
        Ok(VariableFile::of(reader, &variables))
    }

    fn names_of_main(&self, role: &str, kind: &str) -> Result<Names, InventoryError> {
        let mut variables = BTreeMap::new();
        self.reader.folder(role, kind)?.read("main", &mut variables)?;
        Ok(variables
            .into_iter()
            .map(|(name, value)| (name, value.place.file().to_owned()))
            .collect())
    }

    /// Each with its plays.
    fn playbooks(&self, role: &str) -> Result<Vec<(String, Vec<Tree>)>, InventoryError> {
        let mut playbooks = Vec::new();
        let files = [
            self.reader.yaml_files("", false)?,
            self.reader.playbook_files("playbooks")?,
        ];
        for path in files.into_iter().flatten() {
            // Any kind of YAML may lie here.
            let text = self.surroundings.text(&path).unwrap_or_default();
            if !text.contains("hosts") {
                continue;
            }
            match read_project_yaml(&Source::new(&path, text.as_str()), &self.reader.repeats) {
                Ok(Some(Tree {
                    kind: Kind::List(mut plays),
                    ..
                })) => {
                    plays.retain(|play| play.get("hosts").is_some());
                    playbooks.push((path, plays));
                }
                Err(error) if text.contains(short_name(role)) => return Err(error),
                _ => {}
            }
        }
        Ok(playbooks)
    }
}
