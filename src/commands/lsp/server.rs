use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, TryRecvError, channel};

use lsp_server::{Connection, ErrorCode, Message, Notification, Request, Response};
use lsp_types::notification::{
    DidChangeTextDocument, DidChangeWatchedFiles, DidCloseTextDocument, DidOpenTextDocument,
    DidSaveTextDocument, Exit, LogMessage, Notification as _, PublishDiagnostics,
};
use lsp_types::request::{
    CodeActionRequest, CodeLensRequest, Completion, Formatting, GotoDefinition, HoverRequest,
    PrepareRenameRequest, Rename, Request as _, Shutdown,
};
use lsp_types::{
    CodeActionKind, CodeActionOptions, CodeActionParams, CodeLensOptions, CodeLensParams, CompletionOptions,
    CompletionParams, CompletionResponse, Diagnostic, DidChangeTextDocumentParams,
    DidCloseTextDocumentParams, DidOpenTextDocumentParams, DocumentFormattingParams, GotoDefinitionParams,
    GotoDefinitionResponse, HoverParams, HoverProviderCapability, InitializeParams, LogMessageParams,
    MessageType, OneOf, Position, PublishDiagnosticsParams, RenameOptions, RenameParams, SaveOptions,
    ServerCapabilities, TextDocumentPositionParams, TextDocumentSyncCapability, TextDocumentSyncKind,
    TextDocumentSyncOptions, TextDocumentSyncSaveOptions, TextEdit, Uri, WorkDoneProgressOptions,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::clusters::Clusters;
use super::completion::complete;
use super::document::{Checked, Document};
use super::findings::{describe_failure, list_corrections, list_findings};
use super::lenses::list_lenses;
use super::location::path_of;
use super::names::{explain, find_definition};
use super::rename::{prepare, rename};
use crate::diagnostic::Style;
use crate::project::{InventoryChoice, Project};

/// Serves an editor over standard input and output until it ends the session or goes away.
///
/// # Errors
///
/// What the editor has done against the protocol.
pub fn serve(choice: InventoryChoice) -> Result<(), String> {
    let (connection, threads) = Connection::stdio();
    let (id, parameters) = connection.initialize_start().map_err(|error| error.to_string())?;
    let parameters: InitializeParams = serde_json::from_value(parameters)
        .map_err(|error| format!("`initialize` cannot be read: {error}"))?;
    let result = serde_json::json!({
        "capabilities": capabilities(&parameters),
        "serverInfo": { "name": "quorate", "version": env!("CARGO_PKG_VERSION") },
    });
    connection
        .initialize_finish(id, result)
        .map_err(|error| error.to_string())?;
    let Connection { sender, receiver } = connection;
    // The connection holds one message at a time. Those that arrive during a check are taken here, so that
    // the next check sees all of them.
    let (inlet, inbox) = channel();
    crate::threads::spawn(move || drop(receiver.into_iter().try_for_each(|message| inlet.send(message))));
    let mut server = Server {
        send: Box::new(move |message| drop(sender.send(message))),
        clusters: Clusters::new(choice),
        documents: Vec::new(),
        has_ended: false,
        has_told_simulated: false,
    };
    server.clusters.root = root_of(&parameters);
    let has_ended = server.attend(&inbox);
    drop(server);
    // What was answered last is written before the process ends.
    let written = threads.join();
    match has_ended {
        true => written.map_err(|error| error.to_string()),
        false => Err("the editor disconnected without ending the session".to_owned()),
    }
}

fn capabilities(parameters: &InitializeParams) -> ServerCapabilities {
    let options = parameters.initialization_options.as_ref();
    // What a lens starts is the editor's to show. One that cannot would show a lens that does nothing.
    let has_terminal = options.is_some_and(|options| options["terminal"] == true);
    ServerCapabilities {
        text_document_sync: Some(TextDocumentSyncCapability::Options(TextDocumentSyncOptions {
            open_close: Some(true),
            change: Some(TextDocumentSyncKind::FULL),
            save: Some(TextDocumentSyncSaveOptions::SaveOptions(SaveOptions::default())),
            ..TextDocumentSyncOptions::default()
        })),
        hover_provider: Some(HoverProviderCapability::Simple(true)),
        completion_provider: Some(CompletionOptions {
            trigger_characters: Some(["$", ".", "|", "=", "["].map(str::to_owned).to_vec()),
            ..CompletionOptions::default()
        }),
        definition_provider: Some(OneOf::Left(true)),
        rename_provider: Some(OneOf::Right(RenameOptions {
            prepare_provider: Some(true),
            work_done_progress_options: WorkDoneProgressOptions::default(),
        })),
        document_formatting_provider: Some(OneOf::Left(true)),
        code_action_provider: Some(
            CodeActionOptions {
                code_action_kinds: Some(vec![CodeActionKind::QUICKFIX]),
                ..CodeActionOptions::default()
            }
            .into(),
        ),
        code_lens_provider: has_terminal.then_some(CodeLensOptions {
            resolve_provider: None,
        }),
        ..ServerCapabilities::default()
    }
}

/// The folder that is open in the editor.
#[expect(deprecated, reason = "older editors name the folder in `rootUri` alone")]
fn root_of(parameters: &InitializeParams) -> Option<PathBuf> {
    let folders = parameters.workspace_folders.iter().flatten();
    let first = folders.map(|folder| &folder.uri).next();
    path_of(first.or(parameters.root_uri.as_ref())?)
}

struct Server {
    send: Box<dyn Fn(Message)>,
    clusters: Clusters,
    documents: Vec<Document>,
    /// Whether the editor has asked for the end.
    has_ended: bool,
    /// Whether it was told that there is no inventory.
    has_told_simulated: bool,
}

impl Server {
    /// Answers and checks in turn; gives whether the editor has ended the session itself.
    fn attend(&mut self, inbox: &Receiver<Message>) -> bool {
        loop {
            let message = match inbox.try_recv() {
                Ok(message) => message,
                Err(TryRecvError::Disconnected) => return self.has_ended,
                // Only when nobody waits for an answer.
                Err(TryRecvError::Empty) if self.check_next() => continue,
                Err(TryRecvError::Empty) => match inbox.recv() {
                    Ok(message) => message,
                    Err(_) => return self.has_ended,
                },
            };
            match message {
                Message::Request(request) => {
                    let id = request.id.clone();
                    let response = guard_against_panic(|| self.answer(request)).unwrap_or_else(|| {
                        let text = "this request crashed; this is a bug in quorate".to_owned();
                        Response::new_err(id, ErrorCode::InternalError as i32, text)
                    });
                    (self.send)(response.into());
                }
                Message::Notification(notification) if notification.method == Exit::METHOD => {
                    return self.has_ended;
                }
                Message::Notification(notification) => {
                    guard_against_panic(|| self.take_note(notification));
                }
                Message::Response(_) => {}
            }
        }
    }

    /// Checks the text that was changed last, if one was; gives whether there was any.
    fn check_next(&mut self) -> bool {
        let stale = self.documents.iter().rposition(|document| document.is_stale);
        let Some(index) = stale else { return false };
        self.check(index);
        true
    }

    fn check(&mut self, index: usize) {
        let edited = self.edited_beside(index);
        let (document, clusters) = (&mut self.documents[index], &mut self.clusters);
        document.is_stale = false;
        let Document {
            path, text, known, ..
        } = document;
        let checked = guard_against_panic(|| Checked::new(path, text, clusters, edited, known));
        let found: Vec<Diagnostic> = match checked {
            Some(Ok(checked)) => {
                let found = list_findings(document, &checked);
                document.checked = Some(checked);
                found
            }
            Some(Err(error)) => vec![describe_failure(error)],
            None => {
                self.log("the check crashed; this is a bug in quorate. The check will run again after your next edit.");
                return;
            }
        };
        let is_simulated = document
            .checked
            .as_ref()
            .is_some_and(|checked| checked.project.is_simulated());
        let (uri, version) = (document.uri.clone(), document.version);
        self.publish(uri, Some(version), found);
        if is_simulated && !self.has_told_simulated {
            self.has_told_simulated = true;
            self.log("no inventory found: checked against the built-in example cluster");
        }
    }

    /// The texts of all other open files.
    fn edited_beside(&self, index: usize) -> Vec<(PathBuf, String)> {
        let documents = self.documents.iter().enumerate();
        let others =
            documents.filter(|(other, document)| *other != index && path_of(&document.uri).is_some());
        others
            .map(|(_, document)| (document.path.clone(), document.text.clone()))
            .collect()
    }

    fn publish(&self, uri: Uri, version: Option<i32>, found: Vec<Diagnostic>) {
        let parameters = PublishDiagnosticsParams::new(uri, found, version);
        let method = PublishDiagnostics::METHOD.to_owned();
        (self.send)(Notification::new(method, parameters).into());
    }

    fn log(&self, text: &str) {
        let parameters = LogMessageParams {
            typ: MessageType::INFO,
            message: text.to_owned(),
        };
        (self.send)(Notification::new(LogMessage::METHOD.to_owned(), parameters).into());
    }

    fn take_note(&mut self, notification: Notification) {
        match notification.method.as_str() {
            DidOpenTextDocument::METHOD => {
                if let Some(parameters) = read::<DidOpenTextDocumentParams>(notification.params) {
                    let opened = parameters.text_document;
                    self.documents.retain(|document| document.uri != opened.uri);
                    self.clusters.forget();
                    let root = self.clusters.root.as_deref();
                    let document = Document::new(opened.uri, opened.version, opened.text, root);
                    self.documents.push(document);
                    self.check_all_again();
                }
            }
            DidChangeTextDocument::METHOD => {
                if let Some(mut parameters) = read::<DidChangeTextDocumentParams>(notification.params)
                    && let Some(index) = self.find(&parameters.text_document.uri)
                    && let Some(change) = parameters.content_changes.pop()
                {
                    // The last one is checked first.
                    let mut document = self.documents.remove(index);
                    document.change(parameters.text_document.version, change.text);
                    self.documents.push(document);
                    self.check_all_again();
                }
            }
            DidCloseTextDocument::METHOD => {
                if let Some(parameters) = read::<DidCloseTextDocumentParams>(notification.params) {
                    let uri = parameters.text_document.uri;
                    self.documents.retain(|document| document.uri != uri);
                    self.publish(uri, None, Vec::new());
                    self.check_all_again();
                }
            }
            DidSaveTextDocument::METHOD | DidChangeWatchedFiles::METHOD => {
                self.clusters.forget();
                self.check_all_again();
            }
            _ => {}
        }
    }

    /// What one file says may matter to all others.
    fn check_all_again(&mut self) {
        for document in &mut self.documents {
            document.is_stale = true;
        }
    }

    fn find(&self, uri: &Uri) -> Option<usize> {
        self.documents.iter().position(|document| document.uri == *uri)
    }

    /// An open file and what its last check found; `is_fresh` if the text must not have changed since.
    fn checked(&mut self, uri: &Uri, is_fresh: bool) -> Option<(&Document, &Checked)> {
        let index = self.find(uri)?;
        let document = &self.documents[index];
        if document.is_stale && (is_fresh || document.checked.is_none()) {
            self.check(index);
        }
        let document = &self.documents[index];
        Some((document, document.checked.as_ref()?))
    }

    /// The same for a request about a place, with the byte that is meant.
    fn place(&mut self, uri: &Uri, position: Position) -> Option<(&Document, &Checked, usize)> {
        let (document, checked) = self.checked(uri, true)?;
        Some((document, checked, document.offset(position)))
    }

    fn answer(&mut self, request: Request) -> Response {
        if self.has_ended {
            let text = "the session has ended".to_owned();
            return Response::new_err(request.id, ErrorCode::InvalidRequest as i32, text);
        }
        match request.method.as_str() {
            Shutdown::METHOD => {
                self.has_ended = true;
                Response::new_ok(request.id, ())
            }
            HoverRequest::METHOD => reply(request, |parameters: HoverParams| {
                let at = parameters.text_document_position_params;
                let place = self.place(&at.text_document.uri, at.position);
                Ok(place.and_then(|(_, checked, offset)| explain(checked, offset)))
            }),
            Completion::METHOD => reply(request, |parameters: CompletionParams| {
                let at = parameters.text_document_position;
                // It must not wait for a check: the names of the last one will do.
                let found = self.checked(&at.text_document.uri, false);
                let found = found
                    .map(|(document, checked)| complete(document, checked, document.offset(at.position)));
                Ok(found.map(CompletionResponse::Array))
            }),
            GotoDefinition::METHOD => reply(request, |parameters: GotoDefinitionParams| {
                let at = parameters.text_document_position_params;
                let Some((_, checked, offset)) = self.place(&at.text_document.uri, at.position) else {
                    return Ok(None);
                };
                let found = find_definition(checked, offset).map_err(|error| error.to_string())?;
                Ok(found.map(GotoDefinitionResponse::Scalar))
            }),
            PrepareRenameRequest::METHOD => reply(request, |at: TextDocumentPositionParams| {
                let place = self.place(&at.text_document.uri, at.position);
                // Without an answer, editors say that nothing can be renamed here.
                Ok(place.and_then(|(_, checked, offset)| prepare(checked, offset).ok()))
            }),
            Rename::METHOD => reply(request, |parameters| self.rename(&parameters)),
            Formatting::METHOD => reply(request, |parameters: DocumentFormattingParams| {
                let index = self.find(&parameters.text_document.uri);
                Ok(index.and_then(|index| format(&self.documents[index])))
            }),
            CodeActionRequest::METHOD => reply(request, |parameters: CodeActionParams| {
                let found = self.checked(&parameters.text_document.uri, true);
                Ok(found.map(|(document, checked)| list_corrections(document, checked, parameters.range)))
            }),
            CodeLensRequest::METHOD => reply(request, |parameters: CodeLensParams| {
                let uri = &parameters.text_document.uri;
                self.checked(uri, true);
                let document = self.find(uri).map(|index| &self.documents[index]);
                let lenses = document.and_then(|document| {
                    Some(list_lenses(document, document.checked.as_ref()?, &self.clusters))
                });
                Ok(lenses)
            }),
            other => {
                let text = format!("`{other}` is not supported");
                Response::new_err(request.id, ErrorCode::MethodNotFound as i32, text)
            }
        }
    }

    fn rename(&mut self, parameters: &RenameParams) -> Result<Option<lsp_types::WorkspaceEdit>, String> {
        let at = &parameters.text_document_position;
        let uri = &at.text_document.uri;
        if self.place(uri, at.position).is_none() {
            return Ok(None);
        }
        let Some(index) = self.find(uri) else {
            return Ok(None);
        };
        let edited = self.edited_beside(index);
        let (document, clusters) = (&self.documents[index], &mut self.clusters);
        let Some(checked) = &document.checked else {
            return Ok(None);
        };
        let offset = document.offset(at.position);
        rename(document, checked, offset, &parameters.new_name, clusters, edited).map(Some)
    }
}

/// Reads the parameters of a request, and answers with a result or an error.
fn reply<P: DeserializeOwned, R: Serialize>(
    request: Request,
    answer: impl FnOnce(P) -> Result<R, String>,
) -> Response {
    let parameters = match serde_json::from_value(request.params) {
        Ok(parameters) => parameters,
        Err(error) => {
            return Response::new_err(request.id, ErrorCode::InvalidParams as i32, error.to_string());
        }
    };
    match answer(parameters) {
        Ok(result) => Response::new_ok(request.id, result),
        Err(why) => Response::new_err(request.id, ErrorCode::RequestFailed as i32, why),
    }
}

/// The parameters of a notification; one that cannot be read is passed over, since nobody waits for an answer.
fn read<P: DeserializeOwned>(parameters: serde_json::Value) -> Option<P> {
    serde_json::from_value(parameters).ok()
}

/// What `quorate fmt` would change, as one edit; nothing where the text cannot be read.
fn format(document: &Document) -> Option<Vec<TextEdit>> {
    let name = document.path.display().to_string();
    let (text, new) = (
        &document.text,
        Project::format_text(&name, &document.text, Style::Plain).ok()?,
    );
    if *text == new {
        return Some(Vec::new());
    }
    // Whole lines that stay are left alone, and so are the marks and the cursor of the editor there.
    let start = common_length(text.split_inclusive('\n'), new.split_inclusive('\n'));
    let (old_rest, new_rest) = (&text[start..], &new[start..]);
    let end = common_length(
        old_rest.split_inclusive('\n').rev(),
        new_rest.split_inclusive('\n').rev(),
    );
    let range = document.lines.range(text, start, text.len() - end);
    let new = new_rest[..new_rest.len() - end].to_owned();
    Some(vec![TextEdit::new(range, new)])
}

/// How long the lines are that two texts begin with.
fn common_length<'t>(one: impl Iterator<Item = &'t str>, other: impl Iterator<Item = &'t str>) -> usize {
    let same = one.zip(other).take_while(|(one, other)| one == other);
    same.map(|(line, _)| line.len()).sum()
}

/// Does something that may have a defect: the session of the editor goes on all the same.
fn guard_against_panic<T>(act: impl FnOnce() -> T) -> Option<T> {
    catch_unwind(AssertUnwindSafe(act)).ok()
}
