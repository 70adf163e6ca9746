//! The documents keep their word: scripts in them check, commands in them run, and what they
//! show as printed is what the program prints.
//!
//! In `README.md` and the pages under `docs/` a fenced block is, by the words after its fence,
//!
//! * `quorate`: a script that checks on the simulated cluster, or with `cluster=NAME` on another one that comes
//!   with quorate; warnings are allowed,
//! * `quorate refused`, `quorate refused=CODE`: one that does not, with this finding among others,
//! * anything with `file=NAME`: the commands of the document find it as `NAME`,
//! * `console`: command lines of `quorate` or `cat` after `$ `, each with exactly what it prints below it,
//! * `prompt`: such a command line that opens the prompt, and the screen after the lines behind its questions
//!   were typed; with `picture=FILE`, that SVG file beside the document shows the same screen,
//! * `sh`: command lines; those with `--sim` are carried out and must end with 0, or with the
//!   code of `# exit code N` at their end; the flags of the others must be known.
//!
//! The blocks of a document run in order, in one folder. The tutorial continues in the README's folder.
//!
//! `UPDATE_GOLDEN=1 cargo test --test integration docs` rewrites the console blocks, prompts and pictures.

mod picture;

use std::path::PathBuf;

use quorate::diagnostic::Style;
use quorate::library::{RUNBOOKS, Shipped};
use quorate::project::{InventoryChoice, Project};
use regex::Regex;
use tempfile::TempDir;

use crate::pty::Terminal;
use crate::support::{Finish, compare_golden, files_below, program, root, updates_golden};

/// The documents that a new user follows one after the other.
const FIRST_STEPS: [&str; 2] = ["README.md", "docs/getting-started.md"];
/// What the prompt prints before it waits for a line.
const QUESTIONS: [&str; 2] = ["SIMULATED>", "[yes/no]"];

fn read(file: &str) -> String {
    std::fs::read_to_string(root().join(file)).expect("the file is in the repository")
}

fn documents() -> Vec<String> {
    let pages = files_below(&root().join("docs")).into_iter();
    let pages = pages.filter(|page| page.extension().is_some_and(|it| it == "md"));
    let pages = pages.filter_map(|page| Some(page.strip_prefix(root()).ok()?.to_str()?.to_owned()));
    std::iter::once("README.md".to_owned()).chain(pages).collect()
}

/// A fenced block of a document.
struct Block {
    /// The document and the line of the fence, for people.
    place: String,
    /// The words after the opening fence.
    words: Vec<String>,
    text: String,
}

impl Block {
    fn is(&self, kind: &str) -> bool {
        self.words.first().is_some_and(|word| word == kind)
    }

    /// What stands after `KEY=` among the words, empty for the bare word.
    fn setting(&self, key: &str) -> Option<&str> {
        self.words.iter().skip(1).find_map(|word| {
            let rest = word.strip_prefix(key)?;
            if rest.is_empty() {
                Some("")
            } else {
                rest.strip_prefix('=')
            }
        })
    }
}

fn read_blocks(document: &str) -> Vec<Block> {
    let text = read(document);
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    for (number, line) in text.lines().enumerate() {
        match (line.strip_prefix("```"), &mut open) {
            (Some(words), None) => {
                open = Some(Block {
                    place: format!("{document}:{}", number + 1),
                    words: words.split_whitespace().map(str::to_owned).collect(),
                    text: String::new(),
                });
            }
            (Some(_), Some(_)) => blocks.extend(open.take()),
            (None, Some(block)) => {
                block.text.push_str(line);
                block.text.push('\n');
            }
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "{document}: the last fenced block does not end");
    blocks
}

/// Says what is wrong with a script of a document, if anything.
fn judge_script(block: &Block) -> Option<String> {
    let cluster = block.setting("cluster").map(PathBuf::from);
    let mut project =
        Project::new(&InventoryChoice::Simulated(cluster)).expect("the cluster comes with quorate");
    let problems = project.check_text(&block.place, &block.text);
    let drawn = project.render_plain(&problems);
    let Some(code) = block.setting("refused") else {
        return problems
            .has_errors()
            .then(|| format!("{} does not check:\n{drawn}", block.place));
    };
    if !problems.has_errors() {
        return Some(format!(
            "{} ought to be refused, and checks:\n{}",
            block.place, block.text
        ));
    }
    let is_named = code.is_empty() || problems.iter().any(|problem| problem.code() == code);
    (!is_named).then(|| format!("{} is not refused with {code}:\n{drawn}", block.place))
}

#[test]
fn scripts_in_the_documents_check() {
    let (mut wrong, mut count) = (Vec::new(), 0);
    for document in &documents() {
        let blocks = read_blocks(document);
        let scripts: Vec<&Block> = blocks.iter().filter(|block| block.is("quorate")).collect();
        count += scripts.len();
        wrong.extend(scripts.into_iter().filter_map(judge_script));
    }
    assert!(count > 20, "the documents have scripts");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn shipped_texts_are_in_the_one_layout() {
    let mut different = Vec::new();
    for folder in ["scripts", "stdlib"] {
        let files = files_below(&root().join(folder)).into_iter();
        for path in files.filter(|path| path.extension().is_some_and(|it| it == "runbook")) {
            let text = std::fs::read_to_string(&path).expect("it is in the repository");
            let name = path.display().to_string();
            match Project::format_text(&name, &text, Style::Plain) {
                Ok(formatted) if formatted == text => {}
                Ok(_) => different.push(format!("{name}: `quorate fmt` would change it")),
                Err(drawn) => different.push(drawn),
            }
        }
    }
    assert!(different.is_empty(), "{}", different.join("\n"));
}

/// A folder that looks like the repository to a command, and holds the files of a document.
struct Desk {
    folder: TempDir,
}

impl Desk {
    fn new() -> Desk {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for name in ["scripts", "stdlib", "tests"] {
            std::os::unix::fs::symlink(root().join(name), folder.path().join(name)).expect("a link in it");
        }
        Desk { folder }
    }

    /// Saves the files of a document and runs its commands. Returns what differs from the document.
    fn follow(&self, document: &str) -> Vec<String> {
        let blocks = read_blocks(document);
        let mut wrong = Vec::new();
        for block in &blocks {
            let Some(name) = block.setting("file") else {
                continue;
            };
            let path = self.folder.path().join(name);
            if path.exists() {
                wrong.push(format!("{}: the reader has a file {name} already", block.place));
            }
            std::fs::write(path, &block.text).expect("a file in it");
        }
        for block in &blocks {
            if block.is("console") {
                wrong.extend(compare_block(document, block, &self.run_console(block)));
            } else if block.is("prompt") {
                wrong.extend(self.judge_prompt(document, block));
            } else if block.is("sh") {
                let lines = block.text.lines().filter_map(|line| self.judge_line(line));
                wrong.extend(lines.map(|why| format!("{}: {why}", block.place)));
            }
        }
        wrong
    }

    fn run_console(&self, block: &Block) -> String {
        let mut found = String::new();
        for command in block.text.lines().filter_map(|line| line.strip_prefix("$ ")) {
            let printed = match (command.strip_prefix("cat "), words_of(command)) {
                (Some(file), _) => std::fs::read_to_string(self.folder.path().join(file))
                    .unwrap_or_else(|error| panic!("{}: {command}: {error}", block.place)),
                (None, Some(words)) => self.carry_out(&words).0,
                (None, None) => panic!("{}: not quorate: {command}", block.place),
            };
            found.push_str(&format!("$ {command}\n{printed}"));
        }
        found
    }

    fn judge_prompt(&self, document: &str, block: &Block) -> Vec<String> {
        let (command, rest) = block.text.split_once('\n').expect("it has a first line");
        let words = command.strip_prefix("$ ").and_then(words_of);
        let words = words.unwrap_or_else(|| panic!("{}: not quorate: {command}", block.place));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        // Wide enough that no line wraps.
        let mut terminal = Terminal::start((100, 400), self.folder.path(), &words, &[]);
        let mut row = await_question(&mut terminal, None);
        for line in rest.lines().filter_map(typed_in) {
            terminal.press(&format!("{line}\r"));
            row = await_question(&mut terminal, Some(row));
        }
        let found = format!("{command}\n{}\n", terminal.screen().trim_end());
        let mut wrong = Vec::from_iter(compare_block(document, block, &found));
        if let Some(file) = block.setting("picture") {
            let drawn = picture::draw(command, terminal.cells());
            wrong.extend(compare_golden(
                &root().join(document).with_file_name(file),
                &drawn,
            ));
        }
        terminal.press("\u{4}");
        terminal.end();
        wrong
    }

    /// What is wrong with a line of a `sh` block, if anything.
    fn judge_line(&self, line: &str) -> Option<String> {
        let mut words = words_of(line)?;
        // Where the output goes is up to the shell.
        if let Some(place) = words.iter().position(|word| *word == ">") {
            words.truncate(place);
        }
        let code = line.rsplit_once("# exit code ");
        let mut expected = code.map_or(0, |(_, code)| code.trim().parse().expect("a number"));
        // `tests/rehearsal.rs` rehearses what is shipped.
        let is_shipped = |word: &String| Shipped::find(RUNBOOKS, word).is_some();
        let is_rehearsed =
            words.first().is_some_and(|word| word == "rehearse") && words.iter().any(is_shipped);
        if is_rehearsed || !words.iter().any(|word| word.starts_with("--sim")) {
            // Help is printed only after all flags before it are known.
            words.push("--help".to_owned());
            expected = 0;
        }
        let (told, code) = self.carry_out(&words);
        (code != expected).then(|| format!("{line}\nends with {code}, not {expected}:\n{told}"))
    }

    /// Carries a command out; what it prints, and its exit code.
    fn carry_out(&self, words: &[String]) -> (String, i32) {
        let output = program().args(words).current_dir(self.folder.path()).finish();
        let told = [output.stdout, output.stderr].concat();
        let code = output.status.code().expect("no signal ends it");
        (String::from_utf8_lossy(&told).into_owned(), code)
    }
}

/// The words after `quorate`, or after `cargo run … --`, of a command line of a document.
fn words_of(line: &str) -> Option<Vec<String>> {
    let line = line.split(" # ").next().unwrap_or(line);
    let line = line.rsplit("&& ").next().unwrap_or(line);
    let rest = line
        .strip_prefix("quorate ")
        .or_else(|| Some(line.strip_prefix("cargo run ")?.split_once("-- ")?.1))?;
    shlex::split(rest)
}

/// What a line of a transcript has behind a question.
fn typed_in(line: &str) -> Option<&str> {
    let (_, typed) = QUESTIONS.iter().find_map(|question| line.split_once(question))?;
    Some(typed.trim()).filter(|typed| !typed.is_empty())
}

/// Waits until the prompt asks for a line below this row, and returns the row of that question.
fn await_question(terminal: &mut Terminal, below: Option<u16>) -> u16 {
    terminal.wait("a question", |terminal| {
        let (row, before) = terminal.cursor();
        below.is_none_or(|below| row > below) && QUESTIONS.iter().any(|it| before.trim_end().ends_with(it))
    });
    terminal.cursor().0
}

/// How a block differs from what was printed. `UPDATE_GOLDEN=1` rewrites it instead.
fn compare_block(document: &str, block: &Block, found: &str) -> Option<String> {
    if found == block.text {
        return None;
    }
    if !updates_golden() {
        return Some(format!(
            "{}: shown\n{}\nprinted\n{found}",
            block.place, block.text
        ));
    }
    let fenced = |text: &str| format!("\n{text}```");
    let text = read(document).replacen(&fenced(&block.text), &fenced(found), 1);
    std::fs::write(root().join(document), text).expect("it can be written");
    None
}

#[test]
fn tutorial_works_after_the_readme_in_the_same_folder() {
    let desk = Desk::new();
    let wrong = FIRST_STEPS.map(|document| desk.follow(document)).concat();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn commands_in_the_other_pages_work_as_shown() {
    let mut pages = documents();
    pages.retain(|page| !FIRST_STEPS.contains(&page.as_str()));
    let wrong: Vec<String> = pages.iter().flat_map(|page| Desk::new().follow(page)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// The first group of each match of a pattern.
fn captured(pattern: &str, text: &str) -> Vec<String> {
    let pattern = Regex::new(pattern).expect("it is a regular expression");
    pattern
        .captures_iter(text)
        .map(|found| found[1].to_owned())
        .collect()
}

/// `tmux capture-pane -ep` wrote the screen, while `tests/systems/trials/patch-night` ran in a terminal of 80 by 24.
#[test]
fn the_picture_of_a_patch_night_shows_the_recorded_screen() {
    let size = |it| std::num::NonZeroU16::new(it).expect("it is not zero");
    let mut terminal = vt100::Parser::new(size(24), size(80), 0);
    let recorded = read("tests/data/patch-night.screen");
    terminal.process(recorded.trim_end().replace('\n', "\r\n").as_bytes());
    let drawn = picture::draw("$ quorate run patch-nodes", terminal.screen());
    assert_eq!(compare_golden(&root().join("docs/patch-night.svg"), &drawn), None);
}

#[test]
fn program_changelog_docs_and_extension_name_one_version() {
    let printed = program().arg("--version").finish().stdout;
    let printed = String::from_utf8_lossy(&printed);
    let version = printed.split_whitespace().last().expect("it prints a version");

    let releases = captured(r"(?m)^## (\d[^\s,]*)", &read("CHANGELOG.md"));
    let mut named = vec![("CHANGELOG.md".to_owned(), releases[0].clone())];
    for (file, pointer) in [
        ("editors/vscode/package.json", "/version"),
        ("editors/vscode/package-lock.json", "/version"),
        ("editors/vscode/package-lock.json", "/packages//version"),
    ] {
        let json: serde_json::Value = serde_json::from_str(&read(file)).expect("it is JSON");
        let found = json.pointer(pointer).and_then(|it| it.as_str());
        named.push((file.to_owned(), found.expect("it has a version").to_owned()));
    }
    let outside_the_docs = named.len();
    for document in documents() {
        let found = captured(
            r"(?:quorate[-_ ]|rev: v|--tag v)(\d+\.\d+\.\d+)",
            &read(&document),
        );
        named.extend(found.into_iter().map(|it| (document.clone(), it)));
    }
    assert!(named.len() > outside_the_docs, "the docs name a version");
    named.retain(|(_, found)| found != version);
    assert!(named.is_empty(), "--version prints {version}, but: {named:?}");
}

#[test]
fn install_commands_use_the_locked_dependencies() {
    let mut commands = Vec::new();
    for document in documents() {
        let found = captured(r"(cargo install [^`\n]*)", &read(&document));
        commands.extend(found.into_iter().map(|it| (document.clone(), it)));
    }
    assert!(!commands.is_empty(), "the docs explain how to install");
    commands.retain(|(_, command)| !command.contains("--locked"));
    assert!(commands.is_empty(), "without --locked: {commands:?}");
}

#[test]
fn reference_shows_every_word_of_the_grammar() {
    let mut code = String::new();
    for page in ["docs/language.md", "docs/modules.md"] {
        let blocks = read_blocks(page).into_iter().filter(|block| block.is("quorate"));
        code.extend(blocks.map(|block| block.text));
        code.extend(captured(r"(`[^`\n]+`)", &read(page)));
    }
    let shown = captured("([a-z]+)", &code);
    let mut words = captured(r"(?m)^word_([a-z]+) = @", &read("grammar/quorate.pest"));
    assert!(words.len() > 100, "the grammar has a rule for each word");
    words.retain(|word| !shown.contains(word));
    assert!(words.is_empty(), "the reference lacks {words:?}");
}

/// The heading's name in a link, as GitHub makes it.
fn anchor_of(heading: &str) -> String {
    let heading = heading.trim_start_matches('#').trim().to_lowercase();
    let kept = heading
        .chars()
        .filter(|letter| letter.is_alphanumeric() || " -_".contains(*letter));
    kept.map(|letter| if letter == ' ' { '-' } else { letter })
        .collect()
}

#[test]
fn links_lead_somewhere() {
    let mut dead = Vec::new();
    for document in documents()
        .iter()
        .map(String::as_str)
        .chain(["CONTRIBUTING.md", "CHANGELOG.md"])
    {
        let path = root().join(document);
        let text = read(document);
        for link in text
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split_once(')'))
            .map(|(link, _)| link)
        {
            if link.starts_with("http") {
                continue;
            }
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = match file {
                "" => path.clone(),
                file => path.with_file_name("").join(file),
            };
            let is_there = std::fs::read_to_string(&target).is_ok_and(|text| {
                let mut headings = text.lines().filter(|line| line.starts_with('#'));
                anchor.is_empty() || headings.any(|heading| anchor_of(heading) == anchor)
            });
            if !is_there {
                dead.push(format!("{document}: {link}"));
            }
        }
    }
    assert!(dead.is_empty(), "{}", dead.join("\n"));
}
