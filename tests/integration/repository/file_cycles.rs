//! Files that import each other in a circle: whoever reads one has to read them all.

use std::collections::{BTreeMap, BTreeSet};

use syn::visit::{self, Visit};
use syn::{ItemMod, ItemUse, UseTree, Visibility};

use super::sources::sources;

/// A module, by the names on the way to it: `run::executor`.
type Module = Vec<String>;

/// What a file names of others.
#[derive(Default)]
struct File {
    /// Paths that its code uses.
    used: Vec<Module>,
    /// What it passes on under a name of its own.
    exports: BTreeMap<String, Module>,
    modules: BTreeSet<String>,
}

impl<'tree> Visit<'tree> for File {
    fn visit_item_mod(&mut self, item: &'tree ItemMod) {
        self.modules.insert(item.ident.to_string());
        let is_test = item
            .attrs
            .iter()
            .any(|attribute| attribute.path().is_ident("cfg"));
        if !is_test {
            visit::visit_item_mod(self, item);
        }
    }

    fn visit_item_use(&mut self, item: &'tree ItemUse) {
        let mut paths = Vec::new();
        flatten(&item.tree, &mut Vec::new(), &mut paths);
        for (path, name) in paths {
            match item.vis {
                Visibility::Inherited => self.used.push(path),
                // A macro is passed on under its own name.
                _ if path == [name.as_str()] => {}
                _ => _ = self.exports.insert(name, path),
            }
        }
    }

    fn visit_path(&mut self, path: &'tree syn::Path) {
        self.used
            .push(path.segments.iter().map(|part| part.ident.to_string()).collect());
        visit::visit_path(self, path);
    }
}

/// All paths of a `use`, each with the name that it gets.
fn flatten(tree: &UseTree, before: &mut Module, paths: &mut Vec<(Module, String)>) {
    match tree {
        UseTree::Path(path) => {
            before.push(path.ident.to_string());
            flatten(&path.tree, before, paths);
            before.pop();
        }
        UseTree::Group(group) => group.items.iter().for_each(|item| flatten(item, before, paths)),
        UseTree::Name(name) => {
            let name = name.ident.to_string();
            paths.push(([before.as_slice(), std::slice::from_ref(&name)].concat(), name));
        }
        UseTree::Rename(rename) => {
            let path = [before.as_slice(), &[rename.ident.to_string()]].concat();
            paths.push((path, rename.rename.to_string()));
        }
        UseTree::Glob(_) => paths.push((before.clone(), String::new())),
    }
}

/// The file that defines what `path` names in `module`, as far as it is in this crate.
fn resolve(files: &BTreeMap<Module, File>, module: &Module, path: &[String]) -> Option<Module> {
    let (first, rest) = path.split_first()?;
    let mut at = match first.as_str() {
        "crate" => Module::new(),
        "super" => module.split_last()?.1.to_vec(),
        "self" => module.clone(),
        name if files[module].modules.contains(name) => [module.as_slice(), &[name.to_owned()]].concat(),
        name => return resolve(files, module, files[module].exports.get(name)?),
    };
    let mut rest = rest;
    while let Some((name, after)) = rest.split_first() {
        if name == "super" {
            at.pop();
        } else if files.get(&at)?.modules.contains(name) {
            at.push(name.clone());
        } else if let Some(passed_on) = files[&at].exports.get(name) {
            return resolve(files, &at, passed_on);
        } else {
            break;
        }
        rest = after;
    }
    files.contains_key(&at).then_some(at)
}

fn reachable<'a>(graph: &'a BTreeMap<Module, BTreeSet<Module>>, from: &'a Module) -> BTreeSet<&'a Module> {
    let (mut seen, mut left) = (BTreeSet::new(), vec![from]);
    while let Some(module) = left.pop() {
        let next = graph[module].iter();
        left.extend(next.filter(|next| seen.insert(*next)));
    }
    seen
}

#[test]
fn files_import_each_other_in_no_new_circle() {
    let mut files = BTreeMap::new();
    for (name, text) in sources(&["rs"]) {
        let mut file = File::default();
        file.visit_file(&syn::parse_file(&text).expect("it compiles"));
        let module = name
            .trim_end_matches(".rs")
            .split('/')
            .filter(|part| *part != "mod");
        files.insert(module.map(str::to_owned).collect(), file);
    }
    // Each crate imports the modules of those below it, so that `crate::check` means the same in all.
    let root = File {
        modules: files.keys().map(|module: &Module| module[0].clone()).collect(),
        ..File::default()
    };
    files.insert(Module::new(), root);
    let mut graph: BTreeMap<Module, BTreeSet<Module>> = BTreeMap::new();
    for (module, file) in &files {
        let used = file.used.iter().filter_map(|path| resolve(&files, module, path));
        // What the files of a folder share stands in its `mod.rs`, so the way up does not count.
        graph.insert(
            module.clone(),
            used.filter(|other| !module.starts_with(other)).collect(),
        );
    }
    let reached: BTreeMap<&Module, BTreeSet<&Module>> = graph
        .keys()
        .map(|module| (module, reachable(&graph, module)))
        .collect();
    let mut circles: BTreeSet<Vec<String>> = BTreeSet::new();
    for (module, reaches) in &reached {
        let circle = reaches.iter().filter(|other| reached[**other].contains(module));
        let circle: Vec<String> = circle.map(|module| module.join("::")).collect();
        if !circle.is_empty() {
            circles.insert(circle);
        }
    }
    // Most are one type whose methods stand in several files. The list is edited by hand, and only to shorten it.
    let found: Vec<String> = circles.iter().map(|circle| circle.join("\n") + "\n").collect();
    let found = found.join("\n");
    assert!(
        found == include_str!("../../data/file_cycles.txt"),
        "the cycles are now:\n{found}"
    );
}
