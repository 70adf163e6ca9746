//! Real hosts, by ssh.
//!
//! What a host's configuration means is asked of the real client (`client`), once for hosts that
//! it cannot tell apart (`classes`). What of it this process covers (`coverage`), it does by
//! itself: one connection a host (`establish`), with its channels (`connection`). Everything
//! else is left to the system's `ssh`, host by host (`openssh`). With either client, checks and changes go
//! through a shell that stays (`kept_shell`). A user's probe, and whatever has input or a file, gets a channel.
//!
//! A command has one of three ends. Whatever goes wrong before it is sent means that it did not
//! run; so does a login shell that ends before the mark which `sh` writes first (`text`).
//! Whatever goes wrong afterwards means that nobody can tell.

mod authenticate;
mod classes;
mod client;
mod configuration;
mod connection;
mod coverage;
mod establish;
mod failure;
mod host_key;
mod identity;
mod jump_hosts;
mod kept_shell;
mod known_hosts;
mod network;
mod openssh;
mod pattern;
mod questions;
mod read_ahead;
mod reply;
mod retry;
mod shell;
mod stream;
mod sudoers;
mod target;
mod text;

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use tokio::sync::OnceCell;

use super::daemon::{is_relayed, relay_output, remark_on_open_output};
use super::output::OutputFile;
use super::passthrough::{Ends, Passthrough};
use super::secret_settings::SecretSettings;
use super::{Input, LocalTransport, Outcome, Purpose, Request, Secrets, Tee, Transport, TransportError};
use crate::inventory::{
    DeclaredService, Inventory, LOST_SECRET, Node, NodeName, NodeSet, SshSettings, become_password,
    ignored_for_login,
};
use crate::library::{UNIT_PROGRAM, find_roughly_asked, searches_processes, write_start_test};
use crate::messages;
use crate::shell::{Script, WARNING_MARK, correct_status, only_looks, suits_any_shell};
use crate::value::{CommandKind, CommandLine, Privilege, Secret, quote, with_environment, write_duration};
use client::Target;
use failure::Lost;
use kept_shell::Question;
use network::{Link, Network};
pub use questions::relay_question;
use read_ahead::ReadAhead;
use reply::Reply;
use retry::CutHosts;
use sudoers::{IS_LIMITED, WITH_ROOT, calls_program, lacks_password, split_command};
use target::aim;
pub(crate) use target::ssh_words;
use text::{As, LONGEST, is_plain_command, new_mark, write_change, write_probe, write_sent, write_unlogged};

/// How often the password of `sudo` is asked for.
const ATTEMPTS: usize = 3;

/// A longer command goes through standard input, since sudo logs all its arguments.
const LONGEST_LOGGED: usize = 300;

#[derive(Clone, Copy, PartialEq, Eq)]
enum ShellUse {
    /// It runs in the shell of its user, so that it needs no sudo.
    Check,
    /// It runs in the login's shell, with its own sudo and so its own line in sudo's log.
    Change,
}

/// How hosts are reached, beside what the inventory says.
pub struct SshOptions {
    /// The inventory's ways, with those of the command line over them.
    pub settings: SshSettings,
    /// Who is asked for passphrases and for the password of `sudo`.
    pub secrets: Rc<dyn Secrets>,
    /// Is told, once for each host, why its connection is left to the system's `ssh`.
    pub tell: Box<dyn Fn(&str)>,
    /// Where the output of commands goes beside the one who asked for it.
    pub tee: Arc<Tee>,
}

/// Carries commands out on the nodes of an inventory, and on this machine.
pub struct SshTransport {
    inventory: Arc<Inventory>,
    network: Rc<Network>,
    local: LocalTransport,
    secrets: Rc<dyn Secrets>,
    /// The password of `sudo`, once it was asked for.
    password: OnceCell<Result<Secret, String>>,
    /// The hosts that have taken it.
    proved: RefCell<HashSet<Option<NodeName>>>,
    /// Whether the sudoers of a node allow only single commands, once a shell was refused there.
    limited: RefCell<HashMap<Option<NodeName>, bool>>,
    cut: CutHosts,
    ahead: ReadAhead,
    secret_settings: SecretSettings,
    /// How many of the secrets that the run has learned the tee knows.
    learned: Cell<usize>,
    mark: String,
    tee: Arc<Tee>,
    passthrough: Option<Arc<Passthrough>>,
}

impl SshTransport {
    /// Stands before the nodes of an inventory; nothing is connected yet.
    pub fn new(inventory: Arc<Inventory>, options: SshOptions) -> SshTransport {
        let secrets = Rc::clone(&options.secrets);
        options.tee.hide(inventory.secrets().patterns());
        SshTransport {
            cut: CutHosts::new(inventory.installation.reboot_limit()),
            ahead: ReadAhead::default(),
            inventory,
            network: Rc::new(Network::new(options.settings, options.secrets, options.tell)),
            local: LocalTransport::new(Arc::clone(&options.tee)),
            secrets,
            password: OnceCell::new(),
            proved: RefCell::default(),
            limited: RefCell::default(),
            secret_settings: SecretSettings::default(),
            learned: Cell::new(0),
            mark: new_mark(),
            tee: options.tee,
            passthrough: None,
        }
    }

    /// Connects one command to the standard streams of this process.
    pub fn with_passthrough(self, passthrough: Option<Arc<Passthrough>>) -> SshTransport {
        SshTransport { passthrough, ..self }
    }

    fn ends(&self, request: &Request) -> Ends {
        let passthrough = self.passthrough.as_ref();
        passthrough.map_or_else(Ends::default, |it| {
            it.ends(request, &self.secret_settings.hidden(), &self.inventory)
        })
    }

    /// Connects to a node whose first command will come soon. If that fails, the command reports why.
    pub async fn connect(&self, name: &NodeName) {
        let node = self.inventory.node(name.as_str());
        if self.is_here(name, node) || self.refusal(name).is_some() {
            return;
        }
        if let Ok(Link::Own(connection)) = self.network.open(&aim(name, node), &[]).await {
            connection.expect_command();
        }
    }

    /// Gives the terminal a shell on the open connection to a node; `None` if there is none.
    pub(crate) async fn attach_shell(&self, name: &NodeName) -> Option<std::io::Result<()>> {
        let target = aim(name, self.inventory.node(name.as_str()));
        self.network.attach_shell(&target).await
    }

    /// The nodes through which other nodes are reached.
    pub async fn jump_hosts(&self) -> NodeSet {
        let remote = self
            .inventory
            .nodes()
            .filter(|it| !self.is_here(&it.name, Some(it)));
        let targets = Vec::from_iter(remote.map(|it| (it.name.clone(), aim(&it.name, Some(it)))));
        jump_hosts::find_jump_hosts(&self.network.client, &targets).await
    }

    /// A login advances only while somebody waits for it. One that interrupted work has left behind may hold a turn that
    /// new work needs, such as that to ask for a passphrase, and its time limit runs on.
    pub fn drop_unfinished_logins(&self) {
        self.network.drop_unfinished_logins();
    }

    /// A prompt may stay open for days, so it keeps no root shell between its statements.
    pub async fn close_root_shells(&self) {
        self.network.close_root_shells().await;
    }

    /// Closes all connections.
    pub async fn close(&self) {
        self.network.close().await;
    }

    /// Whether a node's commands are carried out here, without a connection.
    pub fn is_local(&self, name: &NodeName) -> bool {
        self.is_here(name, self.inventory.node(name.as_str()))
    }

    /// Whether a node is this machine: the inventory says so, or it has this machine's name and
    /// nothing is said of a login.
    fn is_here(&self, name: &NodeName, node: Option<&Node>) -> bool {
        let Some(node) = node else {
            return self.local.is_here(name);
        };
        let login = &node.login;
        let is_told = node.address.is_some()
            || login.port.is_some()
            || login.user.is_some()
            || login.identity.is_some()
            || !login.arguments.is_empty();
        login.is_local || (!is_told && self.local.is_here(name))
    }

    /// All that `sh` gets for the command of a request, and its input. `text` is the command, or what a narrow sudoers
    /// has made of it.
    fn complete(&self, request: &Request, text: &str, who: As) -> Result<(String, Option<Input>), String> {
        let mut script = if is_plain_look(request) {
            Script::plain(text)
        } else {
            Script::new(&request.command, text)
        };
        let mut code = String::new();
        let mut lines = String::new();
        if who == As::RootByProgram {
            code.push_str(WITH_ROOT);
        }
        for (name, secret) in &request.command.secrets {
            code += &format!("{name}={}; ", quote(secret.reveal()));
        }
        if let Some(node) = request
            .node
            .as_ref()
            .and_then(|name| self.inventory.node(name.as_str()))
        {
            let receiver;
            (receiver, lines) =
                self.secret_settings
                    .deliver(&self.inventory.installation, &node.name, text)?;
            self.tee
                .hide(self.secret_settings.hidden().iter().map(Secret::reveal));
            code += &with_environment(&receiver, &node.environment);
            if let Some(unit) = find_roughly_asked(&request.command, &self.inventory.installation) {
                code += &format!("! {} || {{ echo active; exit 0; }}; ", write_start_test(unit));
            }
            match request.command.kind {
                CommandKind::Service | CommandKind::RoughStatus => code.push_str(&UNIT_PROGRAM),
                CommandKind::StartWithPeers => code.extend(["with_peers=yes; ", &UNIT_PROGRAM]),
                _ => {}
            }
        }
        script.text.insert_str(0, &code);
        if !request.command.secrets.is_empty() || self.inventory.secrets().occur_in(&script.text) {
            lines.insert_str(0, &script.take_text());
        }
        let mut input = request.input.clone();
        if !lines.is_empty() {
            let input = input.get_or_insert_with(|| Secret::new("").into());
            input.text = Secret::new(lines + input.text.reveal());
        }
        let mut command = script.write();
        if let Some(user) = &request.command.user {
            if who == As::RootByProgram {
                return Err(needs_shell(&request.command));
            }
            // The user may have no access to the login's folder.
            let inner = format!("cd -P . 2>/dev/null && [ -r \"$PWD\" ] || cd /; {command}");
            command = format!(
                "PATH=$PATH:/usr/sbin:/sbin runuser -u {user} -- sh -c {}",
                quote(&inner)
            );
        }
        if let Some(services) = &request.command.observed {
            command = crate::library::observe(&command, services);
        }
        Ok((command, input))
    }

    /// Reads the secrets of a system now, so that no password manager asks in the middle of a run.
    pub fn read_secrets(&self, system: &str, node: &NodeName) -> Result<(), String> {
        let mut secrets = self
            .inventory
            .installation
            .secrets(node)
            .filter(|secret| secret.system == system);
        secrets.try_for_each(|secret| self.secret_settings.read(&secret).map(drop))
    }

    /// Why one of these commands could not run as root on a node. None of them is sent.
    pub async fn why_not_root(
        &self,
        node: &NodeName,
        commands: &[CommandLine],
        limit: Duration,
    ) -> Option<String> {
        let nothing = Request {
            as_root: true,
            ..Request::plain(
                Some(node.clone()),
                CommandLine::from_quoted("true"),
                limit,
                Purpose::Probe,
            )
        };
        match self.carry_out(&nothing).await {
            Err(TransportError::Unreachable { why, .. }) => return Some(why),
            Ok(outcome) if outcome.status != 0 => return Some(outcome.errors.trim().to_owned()),
            _ if self.limited.borrow().get(&nothing.node) != Some(&true) => return None,
            _ => {}
        }
        let mut checks = String::new();
        for command in commands {
            match split_command(command) {
                Some(split) => checks.push_str(&split.check),
                None => return Some(needs_shell(command)),
            }
        }
        let check = Request::plain(
            Some(node.clone()),
            CommandLine::from_quoted(checks + "true"),
            limit,
            Purpose::Probe,
        );
        let outcome = self.carry_out(&check).await.ok()?;
        (outcome.status != 0).then(|| outcome.errors.trim().to_owned())
    }

    /// Whether the sudoers of a host allow only single commands.
    async fn is_limited(&self, target: &Target, request: &Request) -> Result<bool, Lost> {
        if let Some(known) = self.limited.borrow().get(&request.node) {
            return Ok(*known);
        }
        let question = Request::plain(
            request.node.clone(),
            CommandLine::from_quoted(IS_LIMITED),
            request.limit,
            Purpose::Probe,
        );
        let reply = self
            .send(target, &question, As::Login, None)
            .await
            .and_then(Reply::judge);
        let reply = reply.map_err(|_| Lost::NotRun("sudo does not answer".to_owned()))?;
        self.limited
            .borrow_mut()
            .insert(request.node.clone(), reply.status == 0);
        Ok(reply.status == 0)
    }

    async fn carry_out_split(&self, target: &Target, request: &Request) -> Result<Outcome, Lost> {
        let reply = self.send(target, request, As::RootByProgram, None).await?;
        let refusal = last_line(&reply);
        let may_repeat = request.purpose == Purpose::Probe || is_plain_command(request.command.as_str());
        match reply.judge() {
            Err(Lost::NotRun(_)) if !refusal.is_empty() => Err(Lost::NotRun(refusal)),
            // Taken for the command's own status, this would mean that a service is stopped.
            Ok(outcome) if may_repeat && outcome.status != 0 && lacks_password(&outcome.errors) => {
                Err(Lost::NotRun(format!(
                    "sudo requires a password for `{}`; add the command to sudoers with NOPASSWD",
                    request.command
                )))
            }
            Ok(mut outcome) if self.has_secret(&request.command) => {
                outcome.errors += &format!(
                    "{WARNING_MARK}sudoers allows no shell, so the secret in this command is in sudo's log\n"
                );
                Ok(outcome)
            }
            ended => ended,
        }
    }

    async fn carry_out_there(&self, target: &Target, request: &Request) -> Result<Outcome, Lost> {
        let mut who = As::Login;
        if request.as_root && self.network.user(target).await.map_err(Lost::NotRun)? != "root" {
            who = As::Root;
        }
        // Each refusal of a shell is an incident in sudo's log, so one is enough.
        if who == As::Root && self.limited.borrow().get(&request.node) == Some(&true) {
            return self.carry_out_split(target, request).await;
        }
        let reply = self.send(target, request, who, None).await?;
        if who == As::Root && reply.is_refused_by_doas() {
            return Err(Lost::NotRun(format!(
                "doas refused the command, and it cannot prompt for a password without a terminal; add `permit nopass USER` to doas.conf: {}",
                last_line(&reply)
            )));
        }
        if who == As::Login || !reply.is_refused_by_sudo() {
            return reply.judge();
        }
        if reply.wants_terminal() {
            return Err(Lost::NotRun(format!(
                "sudo requires a terminal, which quorate does not allocate; add `Defaults:USER !requiretty` to sudoers: {}",
                last_line(&reply)
            )));
        }
        if self.is_limited(target, request).await? {
            return self.carry_out_split(target, request).await;
        }
        // Its sudoers may allow this command without the password that a shell needs. But sudo would log a secret in it.
        let may_split = request.command.user.is_none()
            && is_plain_command(request.command.as_str())
            && calls_program(&request.command);
        let hides_secret =
            self.has_secret(&request.command) && self.prove_password(target, request, &reply).await.is_ok();
        if may_split && !hides_secret {
            let command = request.command.clone().with_privilege(Privilege::Root);
            match self
                .carry_out_split(
                    target,
                    &Request {
                        command,
                        ..request.clone()
                    },
                )
                .await
            {
                Err(Lost::NotRun(_)) => {}
                ended => return ended,
            }
        }
        let password = self.prove_password(target, request, &reply).await?;
        let reply = self
            .send(target, request, As::RootByPassword, Some(&password))
            .await?;
        if reply.is_refused_by_sudo() {
            return Err(Lost::NotRun(format!(
                "sudo rejected the password: {}",
                last_line(&reply)
            )));
        }
        reply.judge()
    }

    /// The password of `sudo`, which this host has taken: it is tried before anything is sent behind
    /// it, for `sudo` would take that for further passwords.
    ///
    /// The first host to want one tries what is typed, before others do: so a slip of the hand is
    /// one failed login, and not one on each host.
    async fn prove_password(
        &self,
        target: &Target,
        request: &Request,
        refusal: &Reply,
    ) -> Result<Secret, Lost> {
        let known = request
            .node
            .as_ref()
            .and_then(|it| become_password(&self.inventory, it));
        let ask = || async {
            let mut said = last_line(refusal);
            for _ in 0..ATTEMPTS {
                let Some(password) = self.secrets.ask("Password for sudo on the nodes: ").await else {
                    return Err(format!("sudo requires a password, and none was given: {said}"));
                };
                match self.try_password(target, request, &password).await {
                    Ok(None) => {
                        self.proved.borrow_mut().insert(request.node.clone());
                        return Ok(password);
                    }
                    Ok(Some(why)) => said = why,
                    Err(Lost::Stale(why) | Lost::NotRun(why) | Lost::Unknown(why)) => return Err(why),
                    Err(Lost::Late) => return Err("sudo did not answer in time".to_owned()),
                }
            }
            Err(format!("sudo rejected the password: {said}"))
        };
        let password = match known {
            Some(password) => Secret::new(password),
            None => self
                .password
                .get_or_init(ask)
                .await
                .clone()
                .map_err(Lost::NotRun)?,
        };
        let is_proved = self.proved.borrow().contains(&request.node);
        if !is_proved {
            if let Some(why) = self.try_password(target, request, &password).await? {
                return Err(Lost::NotRun(format!("sudo rejected the password: {why}")));
            }
            self.proved.borrow_mut().insert(request.node.clone());
        }
        Ok(password)
    }

    /// Has `sudo` do nothing with a password; what it says when it refuses.
    async fn try_password(
        &self,
        target: &Target,
        request: &Request,
        password: &Secret,
    ) -> Result<Option<String>, Lost> {
        let nothing = Request {
            command: CommandLine::from_quoted("true"),
            input: None,
            ..request.clone()
        };
        let reply = self
            .send(target, &nothing, As::RootByPassword, Some(password))
            .await?;
        Ok(reply.is_refused_by_sudo().then(|| last_line(&reply)))
    }

    /// The connection for a request, and whether it is for this one alone.
    async fn link_for(&self, target: &Target, request: &Request) -> Result<(Link, bool), String> {
        if request.command.kind == CommandKind::NewLogin
            && let Some(made) = self.network.log_in_again(target).await
        {
            return Ok((made?, true));
        }
        let link = self.network.open(target, &[]).await?;
        if matches!(
            request.command.kind,
            CommandKind::BeforeNewLogin | CommandKind::ReadingAhead
        ) {
            self.network.try_own_login(target, &link).await;
        }
        Ok((link, false))
    }

    /// Which shell that stays may take a request. A user's probe needs a channel, which can be killed at its limit, and a
    /// new login must show that sudo still works.
    fn shell_for(&self, request: &Request, who: As) -> Option<ShellUse> {
        let command = &request.command;
        if request.output_file.is_some()
            || request.may_disconnect
            || self.passthrough.is_some()
            || command.kind == CommandKind::NewLogin
            || who == As::RootByPassword
        {
            return None;
        }
        let is_check = !command.is_own || command.kind.is_of_inventory();
        match request.purpose {
            Purpose::Act => Some(ShellUse::Change),
            Purpose::Probe => (is_check && who != As::RootByProgram).then_some(ShellUse::Check),
        }
    }

    /// What a login shell gets for a command, and a line that must come first in its input.
    fn write_for_login(
        &self,
        request: &Request,
        command: &str,
        check: &str,
        who: As,
    ) -> Result<(String, Option<String>), Lost> {
        let (sent, line) = if matches!(who, As::Root | As::RootByPassword) && command.len() > LONGEST_LOGGED {
            let (sent, line) = write_unlogged(&self.label(&request.command), command, &self.mark, who);
            (sent, Some(line))
        } else {
            (write_sent(check, command, &self.mark, who), None)
        };
        if sent.len() > LONGEST {
            return Err(Lost::NotRun(format!(
                "the command is {} bytes long after quoting; the limit is {LONGEST}",
                sent.len()
            )));
        }
        Ok((sent, line))
    }

    /// Sends a command; a connection that is found dead before it is sent is made anew, once.
    async fn send(
        &self,
        target: &Target,
        request: &Request,
        who: As,
        password: Option<&Secret>,
    ) -> Result<Reply, Lost> {
        let split = match who {
            As::RootByProgram => Some(
                split_command(&request.command).ok_or_else(|| Lost::NotRun(needs_shell(&request.command)))?,
            ),
            _ => None,
        };
        let text = split
            .as_ref()
            .map_or(request.command.as_str(), |split| &split.text);
        let (command, input) = self.complete(request, text, who).map_err(Lost::NotRun)?;
        let check = split.as_ref().map_or("", |split| &split.check);
        let mut is_second = false;
        loop {
            let (link, is_extra) = self.link_for(target, request).await.map_err(Lost::NotRun)?;
            let mut answer = None;
            if input.is_none() {
                answer = self
                    .send_to_shell(&link, request, &command, check, who)
                    .await
                    .transpose();
            }
            let ended = match answer {
                Some(answer) => answer,
                None => {
                    let relayed = is_relayed(request).then(|| relay_output(&command));
                    let (sent, line) =
                        self.write_for_login(request, relayed.as_ref().unwrap_or(&command), check, who)?;
                    let mut input = input.clone();
                    if let Some(line) = line {
                        let input = input.get_or_insert_with(|| Secret::new("").into());
                        input.text = Secret::new(line + input.text.reveal());
                    }
                    self.send_on_channel(&link, request, &sent, input.as_ref(), password)
                        .await
                }
            };
            if is_extra {
                link.close().await;
            }
            match ended {
                Err(Lost::Stale(why)) => {
                    self.cut.note(target);
                    self.network.drop_link(target, &link);
                    if is_second {
                        return Err(Lost::NotRun(why));
                    }
                    is_second = true;
                }
                ended => return ended,
            }
        }
    }

    /// `None` if the command needs a channel.
    async fn send_to_shell(
        &self,
        link: &Link,
        request: &Request,
        command: &str,
        check: &str,
        who: As,
    ) -> Result<Option<Reply>, Lost> {
        let Some(usage) = self.shell_for(request, who) else {
            return Ok(None);
        };
        let is_change = usage == ShellUse::Change;
        let (text, input) = if is_change {
            let (sent, line) = self.write_for_login(request, command, check, who)?;
            (
                write_change(&sent, who != As::Root && request.command.is_own),
                line,
            )
        } else {
            (write_probe(command, &self.mark, who), None)
        };
        let units = self.declared_units(request);
        let question = Question {
            text: &text,
            input: input.as_deref(),
            as_root: who == As::Root && !is_change,
            is_change,
            may_linger: is_change || (request.command.is_own && !is_plain_look(request)),
            units: if is_change { &[] } else { &units },
            limit: request.limit,
        };
        let mut reply = Reply::new(&self.mark, &self.tee, request);
        reply.remark = remark_on_open_output(request, true);
        let reply = link.ask(&question, reply).await.transpose()?;
        if let Some(reply) = &reply {
            self.ahead.keep_started(request, &reply.started_units);
        }
        Ok(reply)
    }

    /// The units that the inventory declares on the host of a request.
    fn declared_units(&self, request: &Request) -> Vec<&str> {
        let is_there = |service: &&DeclaredService| {
            let hosts = self.inventory.group(&service.group);
            hosts
                .zip(request.node.as_ref())
                .is_some_and(|(hosts, node)| hosts.contains(node))
        };
        let services = self.inventory.installation.services.iter().filter(is_there);
        services.filter_map(|service| service.unit.as_deref()).collect()
    }

    async fn send_on_channel(
        &self,
        link: &Link,
        request: &Request,
        sent: &str,
        input: Option<&Input>,
        password: Option<&Secret>,
    ) -> Result<Reply, Lost> {
        let ends = self.ends(request);
        let pieces = ends.input(input, &request.command).map_err(Lost::NotRun)?;
        let mut input = match input {
            Some(input) => pieces.map(|it| it.followed(input, request, &self.tee)),
            None => pieces,
        };
        let mut reply = Reply::new(&self.mark, &self.tee, request);
        reply.output.copy_to(ends.output());
        if let Some(password) = password {
            let pieces = input.unwrap_or_default();
            input = Some(pieces.behind(password, reply.output.when_begun()));
        }
        // ssh ends both streams together.
        reply.remark = remark_on_open_output(request, true);
        if let Some(path) = &request.output_file {
            reply
                .output
                .write_into(OutputFile::create(path, &request.command).map_err(Lost::NotRun)?);
        }
        link.run(sent, reply, input, request.limit).await
    }
}

#[async_trait(?Send)]
impl Transport for SshTransport {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if let Some(outcome) = self.ahead.take(request) {
            return Ok(outcome);
        }
        let asked = find_roughly_asked(&request.command, &self.inventory.installation);
        if asked.is_some_and(|unit| self.ahead.is_started(request, unit)) {
            return Ok(Outcome::of(0, "active\n".to_owned(), String::new()));
        }
        let secrets = self.inventory.secrets();
        let (new, count) = secrets.learned_after(self.learned.get());
        self.tee.hide(new.into_iter());
        self.learned.set(count);
        refuse_lost_secret(request)?;
        let mut outcome = match &request.node {
            None if !self.has_secret(&request.command) => self.local.carry_out(request).await?,
            None => self.carry_out_here(request, "this machine").await?,
            Some(name) => self.carry_out_on(name, request).await?,
        };
        outcome.status = correct_status(&request.command, outcome.status, &outcome.errors);
        let outcome = outcome.without(&self.secret_settings.hidden());
        // Before the journal gets it.
        if let Some(name) = &request.command.prints_secret {
            secrets.learn_output(name, &outcome.output);
        }
        self.ahead.keep(request, &outcome);
        Ok(outcome)
    }
}

fn refuse_lost_secret(request: &Request) -> Result<(), TransportError> {
    let given = request
        .command
        .secrets
        .iter()
        .map(|(_, secret)| secret)
        .chain(request.input.iter().map(|input| &input.text));
    let mut texts = given.map(Secret::reveal).chain([request.command.as_str()]);
    if texts.any(|text| text.contains(LOST_SECRET)) {
        return Err(TransportError::Refused {
            why: "this step needs the secret of a `let`, which no journal keeps, and its command does not give it again".to_owned(),
            help: "start a new run".to_owned(),
        });
    }
    Ok(())
}

impl SshTransport {
    /// Why a node must not be contacted.
    fn refusal(&self, name: &NodeName) -> Option<String> {
        if self.inventory.without.contains(name) {
            return Some("--without leaves it out".to_owned());
        }
        self.inventory.node(name.as_str())?.login.refusal.clone()
    }

    async fn carry_out_on(&self, name: &NodeName, request: &Request) -> Result<Outcome, TransportError> {
        let node = self.inventory.node(name.as_str());
        if let Some(why) = self.refusal(name) {
            return Err(tell(Lost::NotRun(why), name, request.limit));
        }
        if self.is_here(name, node) {
            return self.carry_out_here(request, name.as_str()).await;
        }
        let target = aim(name, node);
        let may_repeat = request.purpose == Purpose::Probe && self.passthrough.is_none();
        let send = async |request: &Request| self.carry_out_there(&target, request).await;
        let ended = self.cut.outlast(&target, request, may_repeat, send).await;
        ended.map_err(|mut lost| {
            let ignored = ignored_for_login(&self.inventory, name);
            if let (Lost::NotRun(why), false) = (&mut lost, ignored.is_empty()) {
                *why += &format!(" (quorate ignores {})", ignored.join(", "));
            }
            tell(lost, name, request.limit)
        })
    }

    async fn carry_out_here(&self, request: &Request, node: &str) -> Result<Outcome, TransportError> {
        let completed = self.complete(request, request.command.as_str(), As::Login);
        let (command, input) = completed.map_err(|why| TransportError::Unreachable {
            node: node.to_owned(),
            why,
        })?;
        let mut command = CommandLine::from_quoted(command);
        command.transfer.clone_from(&request.command.transfer);
        command.is_own = request.command.is_own;
        let completed = Request {
            command,
            input,
            ..request.clone()
        };
        self.local.carry_out_here(&completed, self.ends(request)).await
    }

    /// What sudo is to log of a command that arrives on standard input: the user's own text, or the title of ours.
    fn label(&self, command: &CommandLine) -> String {
        let text = match command.is_own {
            true => command.as_str().to_owned(),
            false => command.to_string().chars().take(80).collect(),
        };
        match self.has_secret(command) || searches_processes(&text) {
            true => String::new(),
            false => format!(": {}; ", quote(&text)),
        }
    }

    fn has_secret(&self, command: &CommandLine) -> bool {
        !command.secrets.is_empty() || self.inventory.secrets().occur_in(command.as_str())
    }
}

/// Whether a check of the inventory is one call of a program that only looks, which needs neither bash nor pipes.
fn is_plain_look(request: &Request) -> bool {
    let text = request.command.as_str();
    request.purpose == Purpose::Probe
        && request.command.kind.is_of_inventory()
        && is_plain_command(text)
        && suits_any_shell(text)
        && only_looks(text)
}

fn needs_shell(command: &CommandLine) -> String {
    format!("sudoers allows only specific commands, and `{command}` needs a shell")
}

/// The outcome that is none, as the modules above know it.
fn tell(lost: Lost, node: &NodeName, limit: Duration) -> TransportError {
    let node = node.to_string();
    match lost {
        Lost::Stale(why) | Lost::NotRun(why) => TransportError::Unreachable { node, why },
        Lost::Unknown(why) => TransportError::Unknown {
            node,
            why,
            is_late: false,
        },
        Lost::Late => TransportError::Unknown {
            node,
            why: messages::took_longer(&write_duration(limit)),
            is_late: true,
        },
    }
}

/// The last thing that `sudo` said.
fn last_line(reply: &Reply) -> String {
    let said = reply.errors.noise();
    said.trim().lines().next_back().unwrap_or_default().to_owned()
}
