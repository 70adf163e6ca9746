//! What the prompt makes of a line that is no statement: it sends a command that only looks, and offers the rest.

use super::conversation::Conversation;
use super::session::{CheckedLine, Done};
use super::shell_line::{Destination, ShellLine, escape_for_shell};
use super::speech::{say, write_out};
use super::suggest::{is_service_command, suggest_for_service, suggest_statement};
use crate::report::neutralise_text;
use crate::run::SessionState;
use crate::value::Value;

impl Conversation {
    /// Answers `on NODES` and `cd FOLDER`, which say where later commands go; whether the text is one of them.
    pub fn move_to(&mut self, text: &str) -> bool {
        let Some(line) = ShellLine::read(text, self.session.inventory()) else {
            return false;
        };
        if let Some(named) = line.destination.as_ref().filter(|_| line.command.is_empty()) {
            say!("shell commands now run on {}", named.nodes);
            self.destination = self.destination_of(&line);
            return true;
        }
        let Some(cd) = line.lone_cd() else {
            return false;
        };
        if !line.is_look(self.session.inventory()) || self.session.background().accepts(text) {
            return false;
        }
        let Some(here) = self.destination_of(&line) else {
            return false;
        };
        let mut there = here.after(cd);
        let count = self.done.len();
        self.statement(&there.probe("pwd -P"));
        if self.done.get(count).is_none_or(|done| done.outcome != Done::WELL) {
            return true;
        }
        // `cd current` and `cd $(ls -t | head -1)` would lead elsewhere once there is a newer folder.
        match self.shared_output() {
            Some(folder) => there.settle(&folder),
            None => {
                say!("warning: the folder differs between the nodes, so each later line repeats this `cd`")
            }
        }
        self.destination = Some(there);
        true
    }

    /// The last line that the last command has printed, if that is the same on all of its nodes.
    fn shared_output(&self) -> Option<String> {
        let Value::Table(table) = self.session.session_state().value(SessionState::LAST)? else {
            return None;
        };
        let mut outputs = table.rows.iter().filter_map(|row| row.cells.last());
        let first = outputs.next()?;
        // With `CDPATH`, `cd` prints the folder too.
        let line = first.to_string().lines().last()?.to_owned();
        outputs.all(|it| it == first).then_some(line)
    }

    /// Remembers which nodes a typed line names.
    pub fn note_nodes(&mut self, text: &str) {
        let mut words = text.split_whitespace();
        let word = words
            .next()
            .filter(|first| ["on", "ssh"].contains(first))
            .and(words.next());
        let inventory = self.session.inventory();
        let named = ShellLine::read(text, inventory)
            .and_then(|line| line.destination)
            .or_else(|| Destination::read(word?.trim_end_matches(','), inventory));
        if let Some(named) = named
            && self
                .destination
                .as_ref()
                .is_none_or(|known| known.nodes != named.nodes)
        {
            self.destination = Some(named);
        }
        let folder = self.destination.as_ref().and_then(Destination::current_folder);
        let step = ["run", "probe"]
            .into_iter()
            .find(|it| text.contains(&format!(" {it} ")));
        if let (Some(folder), Some(step)) = (
            folder.filter(|it| !text.contains(it) && !text.contains("\"cd ")),
            step,
        ) {
            say!(
                "note: `{}` holds for shell lines only, not for a `{step}`",
                neutralise_text(folder)
            );
        }
    }

    /// Where a command goes: to the nodes that it names, to those named last, or else to the first node.
    fn destination_of(&self, line: &ShellLine) -> Option<Destination> {
        match (&line.destination, &self.destination) {
            (Some(named), Some(known)) if named.nodes == known.nodes => Some(known.clone()),
            (Some(named), _) => Some(named.clone()),
            (None, _) => self.current_destination(),
        }
    }

    fn current_destination(&self) -> Option<Destination> {
        let (inventory, limit) = (self.session.inventory(), self.options().limit);
        self.destination.clone().or_else(|| {
            let mut names = inventory.nodes().map(|node| &node.name);
            let first = names.find(|name| limit.as_ref().is_none_or(|limit| limit.contains(name)))?;
            Destination::read(first.as_str(), inventory)
        })
    }

    /// The statement for a line that does not check, if it only looks.
    pub fn translate_look(&self, text: &str) -> Option<CheckedLine> {
        let (inventory, background) = (self.session.inventory(), self.session.background());
        let line = ShellLine::read(text, inventory).filter(|line| line.is_look(inventory));
        let statement = match &line {
            Some(line) => self.destination_of(line)?.probe(&line.command),
            None => escape_for_shell(text, background)?,
        };
        let read = background.read(&statement);
        if !read.only_probes || read.program().is_none() {
            return None;
        }
        let is_guessed = self.destination.is_none() && line.is_some_and(|line| line.destination.is_none());
        let hint = if is_guessed {
            "  # use `on NODES` to choose other nodes"
        } else {
            ""
        };
        say!(
            "{}",
            self.paint
                .faint(&neutralise_text(&format!("running: {statement}{hint}")))
        );
        Some(read)
    }

    /// Offers the statement that was meant, for the right arrow; whether the line has had its answer.
    pub fn suggest(&self, text: &str, line: &CheckedLine) -> bool {
        let (vocabulary, background) = (self.session.vocabulary(), self.session.background());
        let shell = ShellLine::read(text, self.session.inventory()).filter(|it| it.is_for_shell(&vocabulary));
        let (meant, destination) = match &shell {
            Some(shell) => (shell.command.as_str(), self.destination_of(shell)),
            None => (text, self.current_destination()),
        };
        let Some(destination) = destination else {
            return false;
        };
        let is_named =
            self.destination.is_some() || shell.as_ref().is_some_and(|it| it.destination.is_some());
        let named = is_named.then_some(&destination);
        let suggestion = suggest_for_service(meant, named, &vocabulary, background)
            .or_else(|| escape_for_shell(text, background).filter(|it| background.accepts(it)))
            .or_else(|| suggest_statement(meant, &destination, &vocabulary, background));
        let Some(suggestion) = suggestion else {
            return shell.is_some() && self.explain_refusal(meant, &destination);
        };
        if suggestion.starts_with("!quorate resume") && !self.session.is_real() {
            say!("there is nothing to resume: runs on a simulated cluster are not recorded");
            return true;
        }
        let problem = line.problems.iter().find(|problem| problem.is_error());
        // `service X stop` is a command of the shell, although it begins like a declaration.
        if let Some(problem) = problem.filter(|_| shell.is_none() && !is_service_command(text)) {
            say!(
                "{}",
                self.paint.bad(&neutralise_text(&problem.finding.to_string()))
            );
        }
        // Where a change is to be made is for the person to say.
        let node = &destination.written;
        let is_guessed = !is_named
            && !text.contains(node.trim_matches('\''))
            && suggestion.starts_with(&format!("on {node} < "))
            && !suggestion.contains("< probe ");
        match is_guessed {
            true => say!(
                "name the node: {}",
                neutralise_text(&suggestion.replacen(node, "NODE", 1))
            ),
            false => self.offer("suggestion (press the right arrow key to accept it)", suggestion),
        }
        true
    }

    /// Says why a command cannot be sent as a change, rather than why it is no statement.
    fn explain_refusal(&self, command: &str, destination: &Destination) -> bool {
        let (background, probe) = (self.session.background(), destination.probe(command));
        let refused = background.read(&destination.run(command));
        write_out(&refused.render(self.style()));
        if background.accepts(&probe) {
            self.offer(
                "quorate cannot determine whether this command changes anything. If it is read-only, press the right arrow key to use this read-only form",
                probe,
            );
        }
        refused.problems.has_errors()
    }

    fn offer(&self, words: &str, statement: String) {
        say!("{}", neutralise_text(&format!("{words}: {statement}")));
        self.known().suggestion = Some(statement);
    }
}
