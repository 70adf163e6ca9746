//! `quorate diff` on mutants of the shipped runbooks. `--nocapture` prints the counts.

#[path = "../../../benches/mutation/mutants.rs"]
mod mutants;

use std::path::Path;

use quorate::diagnostic::{Problems, Style};
use quorate::project::Project;
use quorate::syntax::parse_script;
use regex::Regex;

use super::diff::weakened;
use super::{Place, Told};
use crate::support::{is_sampled, is_thinly_sampled, root};
use mutants::{MODULE, Trial, find_mutants, leave_out, read_trials};

/// The exit code for a runbook that does not check.
const REFUSED: Option<i32> = Some(3);

/// A file of the mutation bench, and the first trial that uses it.
struct Subject {
    name: String,
    text: String,
    is_module: bool,
    trial: Trial,
}

fn read(file: &Path) -> String {
    std::fs::read_to_string(file).expect("it is in the repository")
}

fn subjects() -> Vec<Subject> {
    let subject = |file: &Path, is_module, trial| Subject {
        name: file.file_name().expect("a name").to_string_lossy().into_owned(),
        text: read(file),
        is_module,
        trial,
    };
    let mut trials = read_trials(root());
    trials.retain(|it| it.runbook.starts_with(root().join("scripts")));
    trials.sort_by_key(|it| (it.runbook.clone(), it.is_long));
    trials.dedup_by_key(|it| it.runbook.clone());
    let mut all = Vec::from_iter(
        trials
            .into_iter()
            .map(|it| subject(&it.runbook.clone(), false, it)),
    );
    let module = root().join(format!("stdlib/{MODULE}.runbook"));
    all.push(subject(&module, true, read_trials(root()).remove(0)));
    all
}

impl Subject {
    /// Compares the file with another text of it.
    fn diff(&self, changed: &str) -> Told {
        let place = Place::new();
        for (folder, text) in [("old", self.text.as_str()), ("new", changed)] {
            std::fs::create_dir(place.folder.path().join(folder)).expect("a folder");
            place.write(&format!("{folder}/{}", self.name), text);
            if self.is_module {
                let runbook = format!("use \"{}\"\nrequire quorum\n", self.name);
                place.write(&format!("{folder}/main.runbook"), runbook);
            }
        }
        let main = if self.is_module {
            "main.runbook"
        } else {
            &self.name
        };
        let mut words = vec!["diff".to_owned(), format!("old/{main}"), format!("new/{main}")];
        let shape = self.trial.shape.as_ref();
        words.push(shape.map_or("--sim".to_owned(), |it| format!("--sim={}", it.display())));
        let given = self.trial.given.iter().filter(|_| !self.is_module);
        words.extend(given.map(|(name, value)| format!("--set={name}={value}")));
        place.run(&Vec::from_iter(words.iter().map(String::as_str)))
    }
}

#[test]
fn diff_reports_each_mutant_of_the_bench_as_weakened() {
    let (mut all, mut refused, mut wrong) = (0, 0, Vec::new());
    for subject in subjects() {
        for mutant in find_mutants(&subject.text) {
            let place = format!("{}:{}: ", subject.name, mutant.line);
            all += 1;
            if !is_thinly_sampled(&place) {
                continue;
            }
            let result = subject.diff(&leave_out(&subject.text, &mutant));
            if result.code == REFUSED {
                refused += 1;
            } else if result.code != Some(1) || !weakened(&result.out).contains(&place) {
                wrong.push(format!("{place}{}\n{}{}", mutant.words, result.out, result.err));
            }
        }
    }
    println!(
        "{all} mutants: {refused} do not check, {} are missed",
        wrong.len()
    );
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(all > 100 && refused * 4 < all, "{refused} of {all} do not check");
}

/// Words of the language, and another one that fits in the same place.
const SWAPS: [(&str, &str); 13] = [
    ("serially", "in parallel"),
    ("in parallel", "serially"),
    ("at least", "at most"),
    ("at most", "at least"),
    ("more than", "less than"),
    ("is not", "is"),
    ("and", "or"),
    ("all of", "some of"),
    ("none of", "some of"),
    ("yes", "no"),
    ("or none", ""),
    ("undo", "finally"),
    ("probe", "run"),
];

/// The text with one number, quoted text, option or word changed, outside of its comments.
fn token_mutants(text: &str) -> Vec<(usize, String)> {
    let words = SWAPS.map(|(word, _)| word).join("|");
    let pattern = format!(r#"\b(?:{words})\b|\b\d+| (?:limit|ok|every|holding)[= ](?:\[[\d ]+\]|\d\w*)|" "#);
    let tokens = Regex::new(&pattern).expect("a pattern");
    let comments = parse_script(text, 0, &mut Problems::new()).comments;
    let is_code = |at: usize| {
        !comments
            .iter()
            .any(|it| (it.span.start..it.span.end).contains(&(at as u32)))
    };
    let mutants = tokens
        .find_iter(text)
        .filter(|it| is_code(it.start()))
        .map(|found| {
            let swap = SWAPS.iter().find(|(word, _)| *word == found.as_str());
            let instead = match (swap, found.as_str().parse::<u64>()) {
                (Some((_, other)), _) => (*other).to_owned(),
                (_, Ok(number)) => (number + 1).to_string(),
                _ if found.as_str().starts_with('"') => "x\" ".to_owned(),
                _ => String::new(),
            };
            let (before, after) = (&text[..found.start()], &text[found.end()..]);
            (
                before.matches('\n').count() + 1,
                format!("{before}{instead}{after}"),
            )
        });
    mutants.collect()
}

/// `QUORATE_EDITS=100000` tries every token.
#[test]
fn diff_sees_any_changed_token() {
    let count = std::env::var("QUORATE_EDITS").map_or(100, |it| it.parse().expect("a number"));
    let subjects = subjects();
    let mut all = Vec::new();
    for subject in &subjects {
        all.extend(token_mutants(&subject.text).into_iter().map(|it| (subject, it)));
    }
    fastrand::Rng::with_seed(1).shuffle(&mut all);
    all.truncate(count);
    let mut refused = 0;
    for (subject, (line, text)) in all.iter().filter(|(_, (_, text))| is_thinly_sampled(text)) {
        let result = subject.diff(text);
        // 2: a changed parameter no longer takes the trial's value.
        assert!(
            matches!(result.code, Some(1..=3)),
            "{}:{line}: {}",
            subject.name,
            result.out
        );
        refused += usize::from(result.code != Some(1));
    }
    println!("{} edits: {refused} are refused", all.len());
    assert!(refused * 4 < all.len(), "{refused} of {} do not check", all.len());
}

#[test]
fn diff_ignores_layout_and_comments() {
    let replace = |text: &str, pattern: &str, by: &str| {
        let changed = Regex::new(pattern).expect("a pattern").replace_all(text, by);
        changed.into_owned()
    };
    let mut compared = 0;
    for subject in subjects() {
        let text = &subject.text;
        let mut bare = text.clone();
        for comment in parse_script(text, 0, &mut Problems::new()).comments.iter().rev() {
            bare.replace_range(comment.span.start as usize..comment.span.end as usize, "");
        }
        let spread = replace(text, r"(?m) <$", "   <  # a remark\n\n    ## and more\n");
        let formatted = Project::format_text(&subject.name, &spread, Style::Plain).expect("it reads");
        let braces = replace(
            &replace(&bare, r"(?m) <( |$)", " {$1"),
            r"(?m)(^| )>( |$)",
            "$1}$2",
        );
        let braces = replace(&braces, r"(?m)(^| )>( |$)", "$1}$2");
        for changed in [bare, spread, formatted, braces, text.replace('\n', "\r\n")] {
            assert_ne!(changed, *text, "{}", subject.name);
            if !is_sampled(&changed) {
                continue;
            }
            let result = subject.diff(&changed);
            assert_eq!(result.ends(0).out, "No change in behaviour.\n");
            compared += 1;
        }
    }
    println!("{compared} layouts: no difference");
}
