//! Carries command texts out on simulated nodes, on virtual time.

use std::cell::{Cell, RefCell};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use super::assumed::{is_beyond_model, is_unknown_file};
use super::model::Models;
use super::task::{Progress, Task};
use super::tools::fetch::{self, FILES};
use super::tools::paths::PathTools;
use super::virtual_clock::VirtualClock;
use super::world::World;
use crate::library::PathRequest;
use crate::shell::literal::{Block, Joint, Pipeline, Simple, Sink, Unread, read_literal};
use crate::shell::{
    CarriedOut, PartRule, find_carried_out, is_grep, is_harmless, is_harmless_text, own_name, stops_early,
};
use crate::transport::{Clock, Outcome};

/// Why a command has no outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Lost {
    /// Its limit passed.
    TookTooLong,
    /// The node went away, or was cut off.
    ConnectionLost,
}

/// A shell on a node: where, until when, and whose hands.
#[derive(Debug, Clone)]
pub(super) struct Shell {
    pub world: Rc<RefCell<World>>,
    pub clock: VirtualClock,
    pub host: usize,
    pub deadline: Duration,
    /// Whether a person stands before the node: no connection can be lost.
    pub is_in_person: bool,
    /// The boot in which it began.
    pub boot_count: u32,
    /// What modules say that their commands print.
    pub models: Option<Rc<Models>>,
    /// The models that are being asked around it; within a model nothing takes time.
    pub asked: Vec<usize>,
    /// Whether it has cut the node off itself: a connection lives through a short while of that.
    pub has_cut_off: Rc<Cell<bool>>,
    /// How far the text has come that it carries out.
    pub course: Rc<Course>,
    /// Whether a failure of any part fails a pipeline.
    pub is_checked: bool,
    /// Whether the command is a `run`, and no question.
    pub is_act: bool,
    /// For a user's command: whether its answer depends on something that is not simulated.
    pub is_assumed: Option<Rc<Cell<bool>>>,
}

/// What the commands of one text do to the rest of it.
#[derive(Debug, Clone, Default)]
pub(super) struct Course {
    /// The status of the last pipeline.
    status: Cell<i32>,
    /// After `exit`, nothing more is carried out.
    has_ended: Cell<bool>,
    /// After `set -e`, a failure ends it.
    ends_at_failure: Cell<bool>,
}

/// How long a command takes that a model is written for, or nothing is known of.
const MODEL_TIME: Duration = Duration::from_millis(50);
/// How long a request about a path takes.
const PATH_TIME: Duration = Duration::from_millis(100);

impl Shell {
    /// A shell on a node for the model of that number: what it runs takes no time. None where the node does
    /// not answer.
    pub fn inside(&self, model: usize, node: &str) -> Option<Shell> {
        let world = self.world.borrow();
        let place = world.find_host(node)?;
        let host = &world.hosts[place];
        let boot_count = host.boot_count;
        let mut asked = self.asked.clone();
        asked.push(model);
        (host.is_on && host.is_reachable).then(|| Shell {
            host: place,
            boot_count,
            asked,
            is_checked: false,
            is_assumed: None,
            ..self.clone()
        })
    }

    pub fn has_assumed(&self) -> bool {
        self.is_assumed.as_ref().is_some_and(|it| it.get())
    }

    fn assume(&self) {
        self.is_assumed.iter().for_each(|it| it.set(true));
    }

    pub async fn answer(&self, request: &PathRequest, input: &str) -> Result<Outcome, Lost> {
        self.wait(PATH_TIME).await?;
        let mut tools = PathTools {
            world: &mut self.world.borrow_mut(),
            host: self.host,
            input,
        };
        Ok(tools.answer(request))
    }

    /// Carries out a whole text.
    pub async fn run(&self, text: &str, input: &str) -> Result<Outcome, Lost> {
        if let Some(words) = self.find_managed(text, true) {
            return self.run_program(words, String::new()).await;
        }
        let pipelines = match read_literal(text) {
            Ok(pipelines) => pipelines,
            Err(Unread::Malformed(why)) => {
                return Ok(Outcome::of(2, String::new(), format!("sh: {why}\n")));
            }
            Err(Unread::Unknown) => {
                if let Some(words) = self.find_managed(text, false) {
                    return self.run_program(words, String::new()).await;
                }
                self.wait(MODEL_TIME).await?;
                return Ok(self.pass_over(text, is_harmless_text(text)));
            }
        };
        let shell = Shell {
            course: Rc::default(),
            ..self.clone()
        };
        shell
            .course
            .ends_at_failure
            .set(self.is_checked && stops_early(text));
        shell.run_list(&pipelines, input).await
    }

    async fn run_list(&self, pipelines: &[Pipeline], input: &str) -> Result<Outcome, Lost> {
        let mut all = Outcome::of(0, String::new(), String::new());
        for (place, pipeline) in pipelines.iter().enumerate() {
            let is_wanted = match pipeline.joint {
                Joint::Always => true,
                Joint::IfGood => all.status == 0,
                Joint::IfBad => all.status != 0,
            };
            if !is_wanted {
                continue;
            }
            let outcome = self.run_pipeline(pipeline, input).await?;
            all.status = outcome.status;
            self.course.status.set(outcome.status);
            match all.output.is_empty() {
                true => all.output = outcome.output,
                false => all.output.push_str(&outcome.output),
            }
            all.errors.push_str(&outcome.errors);
            let next = pipelines.get(place + 1);
            let is_condition = pipeline.is_negated || next.is_some_and(|next| next.joint != Joint::Always);
            let is_answer =
                self.is_checked && all.status == 1 && pipeline.commands.last().is_some_and(only_searches);
            if self.course.ends_at_failure.get() && all.status != 0 && !is_condition && !is_answer {
                self.course.has_ended.set(true);
            }
            if self.course.has_ended.get() {
                break;
            }
        }
        Ok(all)
    }

    /// Carries out what stands in braces, or behind the first condition of an `if` that holds.
    async fn run_block(&self, block: &Block, input: &str) -> Result<Outcome, Lost> {
        let mut before = Outcome::of(0, String::new(), String::new());
        let mut body = &block.otherwise;
        for (condition, then) in &block.branches {
            let ends_at_failure = self.course.ends_at_failure.replace(false);
            let outcome = self.run_list(condition, input).await?;
            self.course.ends_at_failure.set(ends_at_failure);
            before.output.push_str(&outcome.output);
            before.errors.push_str(&outcome.errors);
            if self.course.has_ended.get() {
                before.status = outcome.status;
                return Ok(before);
            }
            if outcome.status == 0 {
                body = then;
                break;
            }
        }
        let outcome = self.run_list(body, input).await?;
        before.status = outcome.status;
        before.output.push_str(&outcome.output);
        before.errors.push_str(&outcome.errors);
        Ok(before)
    }

    /// What the shell itself does for a command; none where it starts a program.
    fn run_builtin(&self, words: &[String]) -> Option<Outcome> {
        let given = words.get(1).map_or("", String::as_str);
        let mut status = 0;
        match words.first()?.as_str() {
            "exit" | "return" => {
                self.course.has_ended.set(true);
                status = given.parse().unwrap_or(self.course.status.get());
            }
            "set" if given.starts_with('-') => {
                let ends = words.iter().any(|word| word == "errexit")
                    || (given.contains('e') && !given.starts_with("--"));
                self.course
                    .ends_at_failure
                    .set(ends || self.course.ends_at_failure.get());
            }
            "set" if given.starts_with('+') => {
                let stays = !given.contains('e') && self.course.ends_at_failure.get();
                self.course.ends_at_failure.set(stays);
            }
            "" | "cd" | "set" | "shopt" | "ulimit" | "umask" | "unset" | "readonly" | "wait" => {}
            _ => return None,
        }
        Some(Outcome::of(status, String::new(), String::new()))
    }

    /// However a module manages its service, the simulation knows the service by its name. What the module
    /// says itself that the command does goes first.
    fn find_managed(&self, text: &str, is_exact: bool) -> Option<Vec<String>> {
        let models = self.models.as_ref()?;
        let is_here = |name: &str| self.world.borrow().hosts[self.host].services.contains_key(name);
        let (name, action) = models.managed_by(text, is_exact, is_here)?;
        let is_modelled = read_literal(text).is_ok_and(|read| match &*read {
            [Pipeline { commands, .. }] if commands.len() == 1 => models.find(&commands[0].words).is_some(),
            _ => false,
        });
        (!is_modelled).then(|| vec!["service".to_owned(), name, action])
    }

    /// Takes what the simulation does not know for done, and remembers that.
    fn pass_over(&self, text: &str, is_harmless: bool) -> Outcome {
        self.assume();
        let mut world = self.world.borrow_mut();
        if !is_harmless {
            (0..world.hosts.len()).for_each(|host| world.assume_restored(host));
        }
        let list = match is_harmless {
            true => &mut world.passed_over.looks,
            false => &mut world.passed_over.not_judged,
        };
        if !list.contains(text) {
            list.insert(text.to_owned());
        }
        let name = text.split_whitespace().next().unwrap_or_default();
        Outcome::of(
            0,
            String::new(),
            format!(
                "{name}: the simulated cluster does not know this command, and assumes that it succeeded\n"
            ),
        )
    }

    async fn run_pipeline(&self, pipeline: &Pipeline, input: &str) -> Result<Outcome, Lost> {
        let mut result = Outcome::of(0, input.to_owned(), String::new());
        let (mut first_failure, had_assumed) = (None, self.has_assumed());
        let programs = Vec::from_iter(pipeline.commands.iter().map(program_of));
        for (index, simple) in pipeline.commands.iter().enumerate() {
            if let Some(path) = simple.input_from.as_deref().filter(|path| *path != "/dev/null") {
                let world = self.world.borrow();
                let found = match self.host == world.operator() {
                    true => world.read_own_file(Path::new(path)),
                    false => world.read_file(self.host, path),
                };
                match found {
                    Some(text) => result.output = text,
                    None if self.is_assumed.is_some() && is_unknown_file(&world, self.host, path) => {
                        self.assume()
                    }
                    None => {
                        let why = format!("sh: {path}: No such file or directory\n");
                        return Ok(Outcome::of(1, String::new(), why));
                    }
                }
            }
            let is_subshell =
                pipeline.commands.len() > 1 || simple.block.as_ref().is_some_and(|it| it.is_subshell);
            let subshell = is_subshell.then(|| Shell {
                course: Rc::new(Course::clone(&self.course)),
                ..self.clone()
            });
            let outcome = subshell
                .as_ref()
                .unwrap_or(self)
                .run_simple(simple, std::mem::take(&mut result.output))
                .await?;
            let outcome = self.redirect(simple, outcome);
            let is_last = index + 1 == programs.len();
            let counted = if is_last {
                outcome.status
            } else {
                PartRule::of(&programs, index, pipeline.is_negated).apply(outcome.status)
            };
            first_failure = first_failure.or(Some(counted).filter(|it| *it != 0));
            result.status = outcome.status;
            result.output = outcome.output;
            result.errors.push_str(&outcome.errors);
        }
        if pipeline.commands.len() > 1 && self.has_assumed() && !had_assumed {
            // A filter has only failed for want of the real output.
            result.status = 0;
        } else if self.is_checked {
            result.status = first_failure.unwrap_or(0);
        }
        if pipeline.is_negated {
            result.status = i32::from(result.status == 0);
        }
        Ok(result)
    }

    fn redirect(&self, simple: &Simple, mut outcome: Outcome) -> Outcome {
        let Some(sinks) = &simple.sinks else {
            return outcome;
        };
        let mut world = self.world.borrow_mut();
        for path in &simple.truncates {
            world.hosts[self.host].files.insert(path.clone(), String::new());
        }
        let texts = [&mut outcome.output, &mut outcome.errors].map(std::mem::take);
        for (sink, text) in sinks.iter().zip(&texts) {
            match sink {
                Sink::Output => outcome.output += text,
                Sink::Errors => outcome.errors += text,
                Sink::File(path) => *world.hosts[self.host].files.entry(path.clone()).or_default() += text,
                Sink::Nowhere => {}
            }
        }
        outcome
    }

    async fn run_simple(&self, simple: &Simple, input: String) -> Result<Outcome, Lost> {
        if let Some(block) = &simple.block {
            return Box::pin(self.run_block(block, &input)).await;
        }
        if let Some(outcome) = self.run_builtin(&simple.words) {
            return Ok(outcome);
        }
        let text = simple.words.join(" ");
        if simple.words.get(3).is_some_and(|name| **name == *FILES) && simple.words[..2] == ["sh", "-c"] {
            return self.run_program(simple.words[3..].to_vec(), input).await;
        }
        let model = self
            .models
            .as_ref()
            .and_then(|models| Some((models, models.find(&simple.words)?)));
        match simple.wrapped.get_or_init(|| find_carried_out(&simple.words)) {
            _ if model.is_some() => {}
            Some(CarriedOut::Text(text)) => return Box::pin(self.run(text, &input)).await,
            Some(CarriedOut::Elsewhere { host, text }) => {
                let there = self.on(host);
                return match there {
                    Some(there) => Box::pin(there.run(text, &input)).await,
                    None => Ok(self.pass_over(&format!("ssh {host} {text}"), false)),
                };
            }
            Some(CarriedOut::Words(_)) | None => {}
        }
        if let Some((models, asked)) = model {
            self.wait(MODEL_TIME).await?;
            return Ok(models.answer(self, &asked, input));
        }
        let words = self
            .find_managed(&text, true)
            .unwrap_or_else(|| simple.words.clone());
        let is_unknown =
            self.is_assumed.is_some() && is_beyond_model(&self.world.borrow(), self.host, &words);
        if is_unknown {
            self.assume();
        }
        // In a condition, "not there" lets a run try the steps that make the file.
        let is_condition =
            !self.is_act && ["test", "[", "mountpoint", "pgrep", "pidof"].contains(&words[0].as_str());
        let outcome = self.run_program(words, input).await?;
        if is_unknown && outcome.status != 0 && !is_condition {
            return Ok(self.pass_over(&text, true));
        }
        if let Some(models) = self.models.as_ref().filter(|_| outcome.status == 0) {
            let words: Vec<&str> = simple.words.iter().map(String::as_str).collect();
            models.apply_side_effects(&mut self.world.borrow_mut(), self.host, &words);
        }
        Ok(outcome)
    }

    /// A shell on another node, if one answers to that name or address.
    fn on(&self, name: &str) -> Option<Shell> {
        let world = self.world.borrow();
        let by_address = || world.hosts.iter().position(|host| host.address == name);
        let host = world.find_host(name).or_else(by_address)?;
        let there = &world.hosts[host];
        (there.is_on && there.is_reachable).then(|| Shell {
            host,
            boot_count: there.boot_count,
            has_cut_off: Rc::default(),
            ..self.clone()
        })
    }

    async fn run_program(&self, words: Vec<String>, input: String) -> Result<Outcome, Lost> {
        let mut task = Task {
            host: self.host,
            words,
            input,
            stage: 0,
            began: self.clock.now(),
        };
        loop {
            let was_reachable = self.is_reachable();
            let is_fetch = task.words.first().is_some_and(|name| name == FILES) && !task.is_first();
            let progress = if is_fetch {
                fetch::run(&mut self.world.borrow_mut(), &task)
            } else {
                self.world.borrow_mut().ask_program(&task)
            };
            if was_reachable && !self.is_reachable() {
                self.has_cut_off.set(true);
            }
            if !self.is_connected() {
                return Err(Lost::ConnectionLost);
            }
            match progress {
                Progress::Done(outcome) => return Ok(outcome),
                Progress::Wait(length) => self.wait(length).await?,
                Progress::Unknown => {
                    let text = task.words.join(" ");
                    let managed = self.find_managed(&text, false);
                    if let Some(words) = managed.filter(|words| *words != task.words) {
                        (task.words, task.stage) = (words, 0);
                        continue;
                    }
                    let words: Vec<&str> = task.words.iter().map(String::as_str).collect();
                    return Ok(self.pass_over(&text, is_harmless(&words)));
                }
            }
            task.stage += 1;
        }
    }

    async fn wait(&self, length: Duration) -> Result<(), Lost> {
        if !self.asked.is_empty() {
            return Ok(());
        }
        let until = self.clock.now() + length;
        self.clock.wait_until(until.min(self.deadline)).await;
        if !self.is_connected() {
            return Err(Lost::ConnectionLost);
        }
        if until > self.deadline {
            Err(Lost::TookTooLong)
        } else {
            Ok(())
        }
    }

    fn is_connected(&self) -> bool {
        let has_cut_off = self.has_cut_off.get();
        let world = self.world.borrow();
        let host = &world.hosts[self.host];
        let is_alive = host.is_on && host.boot_count == self.boot_count;
        self.is_in_person || (is_alive && (host.is_reachable || has_cut_off))
    }

    /// Whether the network of the node is up.
    pub fn is_reachable(&self) -> bool {
        self.is_in_person || self.world.borrow().hosts[self.host].is_reachable
    }
}

fn program_of(simple: &Simple) -> String {
    own_name(simple.words.first().map_or("", String::as_str)).to_owned()
}

/// Whether a command is a `grep` that is run for its output, and not as an assertion.
fn only_searches(simple: &Simple) -> bool {
    is_grep(&program_of(simple))
        && !simple
            .words
            .iter()
            .any(|word| word.starts_with('-') && word.contains('q'))
}
