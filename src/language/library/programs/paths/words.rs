//! The command of a request: its title, its program, and its arguments. The head of each file lists those that it reads.

use std::fmt::{Display, Write};

use super::{ChangeName, Ending, EndingScope, PathChange, PathRequest, Rollback, Wanted};
use crate::inventory::NodeName;
use crate::library::Source;
use crate::library::programs::without_comments;
use crate::value::{CommandLine, quote};

macro_rules! shell_file {
    ($name:literal) => {
        include_str!(concat!("../../../../../stdlib/files/", $name))
    };
}

const PRELUDE: &str = shell_file!("prelude.sh");
const ATTRIBUTES: &str = shell_file!("attributes.sh");
const FOLDERS: &str = shell_file!("folders.sh");
const KEEP: &str = shell_file!("keep.sh");
const LINE: &str = shell_file!("line.sh");
const PERMISSIONS: &str = shell_file!("permissions.sh");
const LISTING: Awk = Awk {
    name: "listing",
    text: shell_file!("listing.awk"),
};
const READER: Awk = Awk {
    name: "reader",
    text: shell_file!("record.awk"),
};

const LOOK: Program = Program::of(&[PERMISSIONS, shell_file!("look.sh")], &[]);
const LOOK_AT_LINE: Program = Program::of(&[KEEP, LINE, PERMISSIONS, shell_file!("look.sh")], &[]);
const REPLACE: Program = Program::of(&[KEEP, LINE, ATTRIBUTES, shell_file!("replace.sh")], &[]);
const SURVEY: Program = Program::of(&[FOLDERS, shell_file!("survey.sh")], &[LISTING]);
const SETTLE: Program = Program::of(&[FOLDERS, ATTRIBUTES, KEEP, shell_file!("settle.sh")], &[LISTING]);
const BACKUP: Program = Program::of(&[FOLDERS, KEEP, shell_file!("backup.sh")], &[LISTING]);
const PATHS: Program = Program::of(&[KEEP, PERMISSIONS, shell_file!("paths.sh")], &[]);
const PACKAGES: Program = Program::of(&[shell_file!("packages.sh")], &[]);
const TAKE_BACK: Program = Program::of(&[FOLDERS, KEEP, shell_file!("take-back.sh")], &[LISTING, READER]);
/// The run, or a simulated machine, answers without one.
const NO_PROGRAM: Program = Program::of(&[], &[]);

/// What `ps` and the shell's own errors call these programs.
const NAME: &str = "quorate-files";
/// `set-line` changes only files that exist, so this mode is never given to one.
const UNUSED_MODE: &str = "644";

struct Program {
    /// They follow the prelude.
    files: &'static [&'static str],
    awk: &'static [Awk],
}

/// The text of an awk program is an argument.
struct Awk {
    name: &'static str,
    text: &'static str,
}

struct Call {
    program: Program,
    /// Each follows a blank.
    arguments: String,
}

impl Program {
    const fn of(files: &'static [&'static str], awk: &'static [Awk]) -> Program {
        Program { files, awk }
    }

    fn task(self, task: &str) -> Call {
        let call = Call {
            program: self,
            arguments: String::new(),
        };
        call.with("task", task)
    }
}

impl Call {
    fn with(mut self, name: &str, value: impl Display) -> Call {
        let _ = write!(self.arguments, " {name}={}", quote(&value.to_string()));
        self
    }

    fn with_flag(self, name: &str, is_set: bool) -> Call {
        self.with(name, if is_set { "yes" } else { "no" })
    }

    fn at(self, change: &PathChange) -> Call {
        self.with("target", &change.found.path)
            .with("slot", &change.found.slot)
            .with("state", change.found.state.word())
    }

    fn by(self, name: &ChangeName) -> Call {
        self.with("job", &name.job).with("run", &name.run)
    }

    fn in_turn(self, name: &ChangeName) -> Call {
        self.with("turn", if name.is_first { "first" } else { "again" })
    }

    fn ending(self, ending: &Ending) -> Call {
        let how = if ending.is_committed {
            "committed"
        } else {
            "restored"
        };
        let scope = match ending.scope {
            EndingScope::All => "all",
            EndingScope::Job => "job",
            EndingScope::Own => "own",
        };
        self.with("ending", how)
            .with("scope", scope)
            .with("job", &ending.name.job)
            .with("this_run", &ending.name.run)
            .in_turn(&ending.name)
    }
}

impl PathRequest {
    pub fn title(&self) -> String {
        match self {
            Self::ReadSource { file, .. } => format!("read {}", quote(file)),
            Self::Look { target, .. } => format!("look at {}", quote(target)),
            Self::Compare(change) => match &change.wanted {
                Wanted::Copy { file, .. } => {
                    format!("compare {} with {}", quote(&change.found.path), quote(file))
                }
                _ => format!("compare {} with its new content", quote(&change.found.path)),
            },
            Self::Put(change) => format!("{} {}", name_deed(&change.wanted), quote(&change.found.path)),
            Self::IsPut(change) => format!("look at {}", quote(&change.found.path)),
            Self::Restore(change) => format!("restore {}", quote(&change.found.path)),
            Self::IsRestored(change) => format!("look at the backup of {}", quote(&change.found.path)),
            Self::Finish { backup, .. } => format!("finish the change of {}", quote(&backup.path)),
            Self::LookForPackages { names } => {
                format!("look for an unfinished installation of {}", quote(names))
            }
            Self::NotePackages { names, .. } => {
                format!("record the installation of {} as pending", quote(names))
            }
            Self::ForgetPackages { names, .. } => {
                format!("record the installation of {} as finished", quote(names))
            }
            Self::CompareBack(rollback) => format!("compare {}", quote(&rollback.subject())),
            Self::TakeBack(rollback) => format!("take back {}", quote(&rollback.subject())),
            Self::GiveBack(rollback) => format!("undo the rollback of {}", quote(&rollback.subject())),
            Self::CloseBack { rollback, .. } => format!("finish the rollback of {}", quote(&rollback.of)),
        }
    }

    /// What a journal knows it by. That lacks the program, which a new build may change, and the ending, which an edit of
    /// the runbook may.
    pub fn identity(&self) -> String {
        format!(": {}\n{NAME}{}", self.title(), self.call().arguments)
    }

    pub fn command(&self, node: &NodeName) -> CommandLine {
        let mut call = self.call().with("node", node);
        if let Some(ending) = self.ending() {
            call = call.ending(ending);
        }
        for awk in call.program.awk {
            call = call.with(awk.name, without_comments(awk.text));
        }
        let files = [PRELUDE].iter().chain(call.program.files);
        let program: String = files.map(|file| without_comments(file)).collect();
        let title = self.title();
        let text = format!(": {title}\nsh -c {} {NAME}{}", quote(&program), call.arguments);
        let mut command = CommandLine::from_quoted(text);
        command.ends_soon = self.acts();
        command
    }

    fn call(&self) -> Call {
        match self {
            Self::ReadSource { file, has_mode, .. } => NO_PROGRAM
                .task("read")
                .with("file", file)
                .with_flag("has_mode", *has_mode),
            Self::Look { target, wanted } => look(wanted).with("target", target),
            Self::Compare(change) => compare(change)
                .with("target", &change.found.path)
                .with_flag("shows", change.shows_private),
            Self::Put(change) => put(change).at(change).by(&change.name),
            Self::IsPut(change) => is_put(change).at(change),
            Self::Restore(change) => restore(&change.wanted, "back").at(change).in_turn(&change.name),
            Self::IsRestored(change) => restore(&change.wanted, "is-back")
                .at(change)
                .in_turn(&change.name),
            Self::Finish { backup, keep, .. } => BACKUP
                .task("tidy")
                .with("target", &backup.path)
                .with("slot", &backup.slot)
                .with_flag("keep", *keep),
            Self::LookForPackages { names } => PACKAGES.task("pending").with("packages", names),
            Self::NotePackages { missing, name, .. } => {
                PACKAGES.task("note").with("packages", missing).by(name)
            }
            Self::ForgetPackages { names, .. } => PACKAGES.task("forget").with("packages", names),
            Self::CompareBack(rollback) => take_back("differ-back", rollback),
            Self::TakeBack(rollback) => take_back("take-back", rollback),
            Self::GiveBack(rollback) => take_back("give-back", rollback),
            Self::CloseBack { rollback, .. } => take_back("close-back", rollback),
        }
    }
}

impl Rollback {
    /// What stands for a path in messages.
    pub fn subject(&self) -> String {
        format!("the paths of {}", self.of)
    }
}

fn name_deed(wanted: &Wanted) -> String {
    match wanted {
        Wanted::Copy { file, .. } => format!("copy {} to", quote(file)),
        Wanted::Line { .. } => "set a line of".to_owned(),
        Wanted::Link { .. } => "link".to_owned(),
        Wanted::Folder { .. } => "prepare".to_owned(),
        Wanted::Removal => "remove".to_owned(),
    }
}

fn look(wanted: &Wanted) -> Call {
    match wanted {
        Wanted::Copy {
            file,
            source,
            owner,
            mode,
        } => {
            let call = match source {
                Source::File { .. } => describing(LOOK.task("look"), source).with("asked", mode),
                Source::Folder { content, .. } => SURVEY.task("look-in").with("wanted", content),
            };
            call.with("file", file).with("owner", owner)
        }
        Wanted::Line { line, pattern } => LOOK_AT_LINE
            .task("look-line")
            .with("line", line)
            .with("pattern", pattern),
        Wanted::Link { source } => PATHS.task("look-link").with("source", source),
        Wanted::Folder { owner, mode } => PATHS.task("look-folder").with("owner", owner).with("asked", mode),
        Wanted::Removal => PATHS.task("look-removal"),
    }
}

fn describing(call: Call, source: &Source) -> Call {
    match source {
        Source::File { sum, mode, size } => call
            .with("wanted", sum)
            .with("size", size)
            .with("source_mode", format_args!("{mode:o}")),
        Source::Folder { sum, .. } => call.with("wanted", sum),
    }
}

fn compare(change: &PathChange) -> Call {
    match &change.wanted {
        Wanted::Line { line, pattern } => LOOK_AT_LINE
            .task("differ-line")
            .with("line", line)
            .with("pattern", pattern),
        Wanted::Copy { source, .. } if !change.wanted.is_tree() => {
            describing(LOOK.task("differ"), source).with("mode", &change.found.mode)
        }
        _ => LOOK.task("differ-in"),
    }
}

fn put(change: &PathChange) -> Call {
    let found = &change.found;
    match &change.wanted {
        Wanted::Copy {
            source, owner, mode, ..
        } => {
            let call = match source {
                Source::File { .. } => REPLACE.task("put").with("mode", &found.mode).with("asked", mode),
                Source::Folder { .. } => SETTLE.task("put-in").with("part", &found.part),
            };
            describing(call, source).with("owner", owner)
        }
        Wanted::Line { line, pattern } => REPLACE
            .task("put-line")
            .with("wanted", &found.sum)
            .with("size", &found.size)
            .with("mode", &found.mode)
            .with("asked", "")
            .with("owner", "")
            .with("line", line)
            .with("pattern", pattern),
        Wanted::Link { source } => PATHS.task("put-link").with("source", source),
        Wanted::Folder { owner, mode } => PATHS.task("put-folder").with("owner", owner).with("asked", mode),
        Wanted::Removal => PATHS.task("put-removal"),
    }
}

fn is_put(change: &PathChange) -> Call {
    let found = &change.found;
    match &change.wanted {
        Wanted::Copy {
            file, source, owner, ..
        } if !change.wanted.is_tree() => describing(LOOK.task("is-put"), source)
            .with("file", file)
            .with("asked", &found.mode)
            .with("owner", owner),
        Wanted::Line { .. } => LOOK
            .task("is-put")
            .with("wanted", &found.sum)
            .with("size", &found.size)
            .with("source_mode", UNUSED_MODE)
            .with("file", "")
            .with("asked", "")
            .with("owner", ""),
        _ => LOOK.task("is-whole"),
    }
}

fn restore(wanted: &Wanted, task: &str) -> Call {
    match wanted {
        Wanted::Copy { .. } if wanted.is_tree() => SETTLE.task(&format!("{task}-in")),
        Wanted::Copy { .. } | Wanted::Line { .. } => BACKUP.task(task),
        Wanted::Link { .. } | Wanted::Folder { .. } | Wanted::Removal => PATHS.task(&format!("{task}-path")),
    }
}

fn take_back(task: &str, rollback: &Rollback) -> Call {
    TAKE_BACK
        .task(task)
        .with("of", &rollback.of)
        .with("run", &rollback.name.run)
        .with("part", &rollback.part)
        .with_flag("whole", rollback.is_whole)
}
