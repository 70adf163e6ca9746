use std::path::Path;
use std::time::Duration;

use super::changes::list_changes;
use super::command_table::COMMANDS;
use super::conversation::Conversation;
use super::page::print_paged;
use super::prompt::short_name;
use super::session::{Done, DoneKind};
use super::speech::{say, write_out};
use super::words::runbook_of;
use crate::diagnostic::nearest;
use crate::diagnostic::screen::fit_to_screen;
use crate::driver::describe_status;
use crate::inventory::{NodeName, NodeSet};
use crate::library::{RUNBOOKS, Shipped};
use crate::listing::{ListingRequest, write_plain};
use crate::messages;
use crate::project::{Project, check_overrides, read_limit, read_overrides};
use crate::report::neutralise_text;
use crate::syntax::first_sentence;
use crate::value::{Value, read_duration, write_duration};

/// What is said when a look takes too long.
const NOT_SEEN: &str = "the cluster did not answer in time";

/// The longest text that `:why` shows, in lines.
const LONGEST_TEXT: usize = 5;

/// Statements to begin with.
const EXAMPLES: &[(&str, &str)] = &[
    ("status", "shows what is wrong, and the next step"),
    (
        "on NODES df -h | tail",
        "runs a read-only command; later commands go to the same nodes",
    ),
    (
        "on all_nodes in parallel < probe \"uptime\" >",
        "runs on every node, and groups identical output",
    ),
    (
        "on NODE < restart SERVICE >",
        "shows the guards and commands, then asks for confirmation",
    ),
    (
        "run RUNBOOK NAME=VALUE",
        "runs a runbook; `!quorate runbooks` lists them",
    ),
];

/// How often the cluster is looked at after `:poll on`.
const POLL: Duration = Duration::from_secs(30);

impl Conversation {
    /// Does what the person says to the prompt itself.
    pub fn command(&mut self, text: &str) {
        let (word, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
        let rest = rest.trim();
        let done = match word {
            "plan" => self.show_plan_of(rest),
            "expand" => self.show_expansion(rest),
            "why" => self.tell_why(),
            "nodes" => self.list_nodes(rest),
            "drop" => self.drop_nodes(rest),
            "limit" => self.set_limit(rest),
            "facts" => self.list_facts(),
            "watch" => self.watch(rest),
            "since" => self.tell_changes(),
            "status" => self.tell_status(),
            "override" => self.allow(rest),
            "confirm" => self.set_confirm(rest),
            "poll" => self.set_poll(rest),
            "run" => self.run_runbook(rest),
            "take-out" | "put-back" => self.move_host(word, rest),
            "shell" => self.open_shell(rest),
            "!" => self.run_here(rest),
            "load" => self.load(rest),
            "edit" => self.edit(),
            "save" => self.save(rest),
            "journal" => self.tell_journal(),
            "left" => self.tell_left(),
            "help" => self.help(rest),
            "quit" | "exit" | "q" => {
                self.is_over = true;
                Ok(())
            }
            _ => Err(match nearest(word, COMMANDS.iter().map(|(known, ..)| *known)) {
                Some(near) => format!("unknown command `:{word}`; did you mean `:{near}`?"),
                None => format!("unknown command `:{word}`; `:help` lists the commands"),
            }),
        };
        if let Err(why) = done {
            say!("{}", neutralise_text(&why));
        }
    }

    fn show_plan_of(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "plan", "STATEMENT")?;
        if let Some(runbook) = runbook_of(text) {
            return self.show_runbook(runbook);
        }
        let Some((line, _)) = self.read(text) else {
            return Ok(());
        };
        let Some(plan) = self.plan(&line) else {
            return Ok(());
        };
        let ending = self.show_plan(&line, &plan);
        if let Some(failure) = &ending.failure {
            self.tell(&line, failure, "");
        }
        Ok(())
    }

    fn show_expansion(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "expand", "STATEMENT")?;
        let Some((line, _)) = self.read(text) else {
            return Ok(());
        };
        let Some(plan) = self.plan(&line) else {
            return Ok(());
        };
        let request = ListingRequest {
            plan: &plan,
            limit: self.options().limit,
            session: Some(self.session.session_state()),
            ssh_config: self.manner.connection.config.as_deref(),
        };
        let heading = format!("On {}", self.session.inventory().name);
        print_paged(&write_plain(&heading, &request));
        Ok(())
    }

    fn tell_why(&self) -> Result<(), String> {
        let refusal = self.refusal.as_ref().ok_or("nothing has been refused")?;
        let mut text = format!("{}\n{}\n", refusal.line.trim(), refusal.message);
        if let Some(help) = &refusal.help {
            text.push_str(&format!("  help: {help}\n"));
        }
        // What commands printed stands behind the tables, and would bury them.
        let is_shown =
            |value: &Value| !matches!(value, Value::Text(text) if text.lines().count() > LONGEST_TEXT);
        for (fact, value) in refusal.measured.iter().filter(|(_, value)| is_shown(value)) {
            let fact = fact.split('(').next().unwrap_or(fact);
            text.push_str(&format!("\n{}:\n", short_name(fact)));
            let value = neutralise_text(&value.to_string());
            text.extend(value.lines().map(|line| format!("  {line}\n")));
        }
        if refusal.is_guarded {
            text.push_str(
                "\nto do it anyway, type `:override NAME=WHY` and repeat the statement. NAME is the name of a guard,\nor `may-lose:SERVICE` to override the limit on how many members of SERVICE may be down.\n",
            );
        }
        print_paged(&text);
        Ok(())
    }

    fn list_nodes(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "nodes", "EXPRESSION")?;
        let nodes = match read_limit(text, self.session.inventory()) {
            Ok(nodes) => nodes,
            // What is no set may be a value of the language: `cs_nodes - mds_nodes`.
            Err(error) => match self.session.background().read(text).is_value {
                true => {
                    self.statement(text);
                    return Ok(());
                }
                false => return Err(error.to_string()),
            },
        };
        let names: Vec<&str> = nodes.iter().map(NodeName::as_str).collect();
        let all = names.join(" ");
        print_paged(&format!("{nodes}: {}\n{all}\n", count(names.len(), "node")));
        Ok(())
    }

    fn drop_nodes(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "drop", "NODES|off")?;
        self.dropped = match text {
            "off" => NodeSet::default(),
            _ => {
                let nodes = read_limit(text, self.session.inventory()).map_err(|error| error.to_string())?;
                self.dropped.union(&nodes)
            }
        };
        self.tell_scope();
        Ok(())
    }

    fn set_limit(&mut self, text: &str) -> Result<(), String> {
        match text {
            "" => {}
            "off" => (self.limit, self.excluded) = Default::default(),
            _ => {
                let nodes = read_limit(text, self.session.inventory()).map_err(|error| error.to_string())?;
                self.limit = Some(nodes);
                self.excluded = self.session.inventory().excluded_by(text);
            }
        }
        self.tell_scope();
        Ok(())
    }

    /// Says where statements act from now on.
    fn tell_scope(&self) {
        let limit = self
            .limit
            .as_ref()
            .map_or("all nodes".to_owned(), ToString::to_string);
        let without = match self.dropped.is_empty() {
            true => String::new(),
            false => format!(" except {}", self.dropped),
        };
        let text = format!(
            "from now on, statements may act on {limit}{without}; guards still check the whole cluster"
        );
        say!("{text}");
        self.note(&text);
    }

    fn list_facts(&self) -> Result<(), String> {
        let program = &self.session.empty_plan().program;
        let mut text = String::new();
        let facts = program.all_facts().into_iter();
        for fact in facts.filter(|it| !crate::library::is_private_name(&it.module, &it.name)) {
            let parameters: Vec<String> = fact
                .parameters
                .iter()
                .map(|parameter| format!("{}: {}", parameter.name, parameter.kind))
                .collect();
            let parameters = if parameters.is_empty() {
                String::new()
            } else {
                format!("({})", parameters.join(", "))
            };
            let says = fact.doc.as_deref().map(first_sentence).unwrap_or_default();
            text.push_str(&format!(
                "{}{parameters}  {}\n",
                fact.name,
                self.paint.faint(&says)
            ));
        }
        if text.is_empty() {
            return Err(
                "there are no facts: none have been declared, and the inventory has no `system`".to_owned(),
            );
        }
        print_paged(&text);
        Ok(())
    }

    fn watch(&mut self, text: &str) -> Result<(), String> {
        if text == "off" {
            self.watched.clear();
            say!("no guard is being watched");
            return Ok(());
        }
        wanted(text, "watch", "GUARD")?;
        let line = self.session.background().read(&format!("require {text}"));
        let is_good = !line.problems.has_errors();
        let Some(guard) = line.asked_guard().filter(|_| is_good) else {
            let program = self.session.empty_plan().program.clone();
            let word = text.split_whitespace().next().unwrap_or(text);
            let guards = program.all_guards();
            if program.guard(&program.module, word).is_some() {
                return Err(line.render(self.style()));
            }
            return Err(
                match nearest(word, guards.iter().map(|guard| guard.name.as_str())) {
                    Some(near) => format!("there is no guard `{word}`; {}", messages::did_you_mean(&near)),
                    None => format!("there is no guard `{word}`"),
                },
            );
        };
        let name = guard.name.clone();
        if !self.watched.iter().any(|known| known.name == name) {
            self.watched.push(guard);
        }
        if !self.look() {
            return Err(NOT_SEEN.to_owned());
        }
        let verdict = self
            .seen
            .as_ref()
            .and_then(|(status, _)| status.guards.iter().find(|(known, _)| *known == name));
        match verdict {
            Some((_, verdict)) if verdict.holds() => say!("{text} holds"),
            Some((_, verdict)) => say!("{text} does not hold: {}", neutralise_text(&verdict.reason)),
            None => say!("the check of {text} timed out"),
        }
        Ok(())
    }

    fn tell_changes(&mut self) -> Result<(), String> {
        let before = self.looked.clone();
        let (true, Some((now, _))) = (self.look(), &self.seen) else {
            return Err(NOT_SEEN.to_owned());
        };
        let changes = before.map_or(Vec::new(), |before| list_changes(&before, now));
        match changes.is_empty() {
            true => say!("nothing has changed"),
            false => print_paged(&format!("{}\n", neutralise_text(&changes.join("\n")))),
        }
        self.looked = Some(now.clone());
        Ok(())
    }

    fn tell_status(&mut self) -> Result<(), String> {
        let mut status = self.session.whole_status().map_err(|error| error.to_string())?;
        status.mask(self.session.inventory().secrets());
        print_paged(&fit_to_screen(&describe_status(&status)));
        self.look();
        Ok(())
    }

    fn allow(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "override", "NAME[@NODE]=WHY")?;
        let read = read_overrides(&[text.to_owned()], self.session.inventory())
            .map_err(|error| error.to_string())?;
        let line = self.session.background().read("note \"\"");
        let is_guard = line.program().is_some_and(|program| {
            check_overrides(&read, &[], program).is_ok_and(|ignored| ignored.is_empty())
        });
        for known in read {
            let (name, why) = (&known.name, &known.why);
            match is_guard {
                true => say!("the next statement overrides `{name}` (reason: {why})"),
                false => say!(
                    "override set for the next statement (reason: {why}). `{name}` is not a guard, so the override applies only if that statement raises an error or warning with this name"
                ),
            }
            self.overrides.push(known);
        }
        Ok(())
    }

    fn set_confirm(&mut self, text: &str) -> Result<(), String> {
        self.confirms = match text {
            "on" => true,
            "off" => false,
            _ => return Err("write `:confirm on` or `:confirm off`".to_owned()),
        };
        let text = match self.confirms {
            true => "you will be asked before each change",
            false => "changes will be made without confirmation (`:confirm off`)",
        };
        say!("{text}");
        self.note(text);
        Ok(())
    }

    fn set_poll(&mut self, text: &str) -> Result<(), String> {
        self.poll = match text {
            "off" => None,
            "on" => Some(POLL),
            _ => {
                let length = read_duration(text)
                    .ok()
                    .filter(|length| *length >= Duration::from_secs(1));
                Some(length.ok_or("write `:poll 30s` (minimum 1s) or `:poll off`")?)
            }
        };
        match self.poll {
            Some(poll) => say!("the cluster status is refreshed every {}", write_duration(poll)),
            None => say!("automatic refresh of the cluster status is off"),
        }
        Ok(())
    }

    fn load(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "load", "FILE")?;
        let text = plain_path(text);
        let text = match Path::new(&text).extension() {
            Some(_) => text,
            None => format!("{text}.runbook"),
        };
        let text = text.as_str();
        let line = self
            .session
            .load(Path::new(text))
            .map_err(|error| error.to_string())?;
        write_out(&line.render(self.style()));
        if line.program().is_none() || line.problems.has_errors() {
            return Ok(());
        }
        if line.passed_over > 0 {
            say!(
                "other statements in the file were not run ({}); use `quorate run` to run them",
                line.passed_over
            );
        }
        let titles: Vec<&str> = line.declares.iter().map(|one| one.title.as_str()).collect();
        match titles.is_empty() {
            true => say!("{text} declares nothing"),
            false => say!("declared: {}", titles.join(", ")),
        }
        Ok(())
    }

    fn save(&mut self, text: &str) -> Result<(), String> {
        wanted(text, "save", "FILE")?;
        let text = plain_path(text);
        let text = match Path::new(&text).extension() {
            Some(_) => text,
            None => format!("{text}.runbook"),
        };
        let text = text.as_str();
        let path = Path::new(text);
        if path.exists() {
            return Err(format!("`{text}` already exists; name another file"));
        }
        let done = self.done.clone();
        let saved = self.session.save(text, &done)?;
        Project::write_text(path, &saved.text).map_err(|error| error.to_string())?;
        say!("saved the changes and guards as {text}, but not the lines that only looked");
        for left in &saved.left_out {
            say!("  left out of the file: {}", neutralise_text(left));
        }
        Ok(())
    }

    fn tell_left(&self) -> Result<(), String> {
        let left = self.left_behind();
        match left.is_empty() {
            true => say!("this session has left nothing stopped or unfinished"),
            false => print_paged(&format!("{}\n", left.join("\n"))),
        }
        Ok(())
    }

    fn tell_journal(&self) -> Result<(), String> {
        let mut text = String::new();
        for one in &self.done {
            let mark = match (one.outcome.as_str(), &one.kind) {
                (Done::WELL, DoneKind::Act) => self.paint.good("✓"),
                (Done::WELL, _) => " ".to_owned(),
                (outcome, _) => self.paint.bad(&format!("✗ {outcome}:")),
            };
            let lines = one.text.trim().replace('\n', "\n                       ");
            text.push_str(&format!("{} {mark} {lines}\n", one.at));
        }
        if text.is_empty() {
            text.push_str("nothing has been done yet\n");
        }
        if let Some(journaled) = &self.journaled {
            text.push_str(&format!("recorded in the journal as {}\n", journaled.name()));
        }
        print_paged(&text);
        Ok(())
    }

    fn help(&self, name: &str) -> Result<(), String> {
        if name.is_empty() {
            let mut text =
                "Type a statement. Each change is shown for you to confirm before it runs.\n".to_owned();
            for (statement, says) in EXAMPLES {
                text.push_str(&format!("  {statement:<48}{says}\n"));
            }
            text.push('\n');
            for (word, takes, says) in COMMANDS {
                text.push_str(&format!("  {:<28}{says}\n", format!(":{word} {takes}")));
            }
            text.push_str("  !COMMAND                    runs a command on this machine\n");
            text.push_str("  ?NAME                       the same as `:help NAME`\n");
            print_paged(&fit_to_screen(&text));
            return Ok(());
        }
        let bare = name.trim_start_matches(':');
        if let Some((word, takes, says)) = COMMANDS.iter().find(|(word, ..)| *word == bare) {
            say!("{}\n  {says}", format!(":{word} {takes}").trim_end());
            return Ok(());
        }
        let vocabulary = self.session.vocabulary();
        if let Some(runbook) = Shipped::find(RUNBOOKS, name).filter(|_| vocabulary.describe(name).is_none()) {
            say!("run {}\n  {}", runbook.name, runbook.about());
            return Ok(());
        }
        match (vocabulary.describe(name), vocabulary.nearest(name)) {
            (Some(text), _) => print_paged(&fit_to_screen(&text)),
            (None, Some(near)) => {
                return Err(format!(
                    "no help found for `{name}`; {}",
                    messages::did_you_mean(&near)
                ));
            }
            (None, None) => return Err(format!("no help found for `{name}`")),
        }
        Ok(())
    }

    fn edit(&mut self) -> Result<(), String> {
        let last = self.done.last().map_or(String::new(), |done| done.text.clone());
        let text = super::page::edit_text(&last)?;
        if text.trim().is_empty() {
            say!("nothing was written");
            return Ok(());
        }
        say!("{}", neutralise_text(text.trim_end()));
        self.remember(text.trim_end());
        self.statement(&text);
        Ok(())
    }
}

/// Says what a word of the prompt takes, where it is given nothing.
fn wanted(text: &str, word: &str, takes: &str) -> Result<(), String> {
    match text.is_empty() {
        true => Err(format!("write `:{word} {takes}`")),
        false => Ok(()),
    }
}

/// A path without the backslashes that a completed one has before its blanks.
fn plain_path(text: &str) -> String {
    text.replace("\\ ", " ")
}

fn count(number: usize, noun: &str) -> String {
    match number {
        1 => format!("1 {noun}"),
        _ => format!("{number} {noun}s"),
    }
}
