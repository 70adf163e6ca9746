use super::annotations::{Finding, write_github, write_sarif};
use super::arguments::{CheckFlags, CheckFormat, Color};
use super::exit::{Exit, Stop};
use super::streams::{error_style, print, say};
use crate::diagnostic::Problems;
use crate::project::{InventoryChoice, Project};

/// Says what is wrong with each of the files.
pub(super) fn check_files(flags: &CheckFlags, color: Color) -> Result<Exit, Stop> {
    let choice = flags.cluster.choice_or(InventoryChoice::FoundOrSimulated);
    let mut worst = Exit::Done;
    let mut rows = Vec::new();
    for (index, file) in flags.files.iter().enumerate() {
        let mut project = Project::for_script(file, &choice)?;
        if index == 0 && choice == InventoryChoice::FoundOrSimulated && project.is_simulated() {
            say("no inventory found: checked against the built-in example cluster\n");
        }
        let mut problems = match project.check_file(file) {
            Ok(problems) => problems,
            // The other files are checked all the same.
            Err(error) => {
                say(&Project::render_error(error, error_style(color)));
                worst = Exit::Usage;
                continue;
            }
        };
        project.check_templates(&mut problems);
        if problems.has_errors() && worst == Exit::Done {
            worst = Exit::NotChecked;
        }
        match flags.format {
            CheckFormat::Json | CheckFormat::Github | CheckFormat::Sarif => {
                if let serde_json::Value::Array(found) = project.render_json(&problems) {
                    rows.extend(found.into_iter().map(|row| Finding {
                        file: file.display().to_string(),
                        row,
                    }));
                }
            }
            CheckFormat::Human => {
                // A missing end of line would glue two reports together.
                say(&project.render(&problems, error_style(color)));
                print(&format!("{}: {}\n", file.display(), count_problems(&problems)))?;
            }
        }
    }
    match flags.format {
        CheckFormat::Human => {}
        CheckFormat::Json => {
            let rows = rows.into_iter().map(|finding| finding.row).collect();
            print(&format!("{:#}\n", serde_json::Value::Array(rows)))?;
        }
        CheckFormat::Github => print(&write_github(&rows))?,
        CheckFormat::Sarif => print(&format!("{:#}\n", write_sarif(&rows)))?,
    }
    Ok(worst)
}

/// `well`, `1 error`, `2 errors, 1 warning`.
pub(super) fn count_problems(problems: &Problems) -> String {
    let errors = problems.iter().filter(|problem| problem.is_error()).count();
    let counted = |count: usize, word: &str| match count {
        0 => None,
        1 => Some(format!("1 {word}")),
        _ => Some(format!("{count} {word}s")),
    };
    let words: Vec<String> = [
        counted(errors, "error"),
        counted(problems.len() - errors, "warning"),
    ]
    .into_iter()
    .flatten()
    .collect();
    if words.is_empty() {
        "nothing wrong".to_owned()
    } else {
        words.join(", ")
    }
}
