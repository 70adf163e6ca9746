//! The language server as an editor talks with it, and the colours of the editors' grammars.

use std::collections::BTreeSet;
use std::io::BufReader;
use std::process::{Child, ChildStdin, ChildStdout, Stdio};

use lsp_server::{Message, Notification, Request, RequestId};
use quorate::syntax::{KEYWORDS, is_word};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::{program, root, updates_golden};

/// An editor with a folder of its own, and the server that it has started there.
struct Editor {
    folder: TempDir,
    server: Child,
    input: Option<ChildStdin>,
    output: BufReader<ChildStdout>,
    asked: i32,
    version: i32,
}

impl Editor {
    fn start(files: &[(&str, &str)]) -> Editor {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for (name, text) in files {
            std::fs::write(folder.path().join(name), text).expect("a file in it");
        }
        let mut server = program()
            .arg("lsp")
            .current_dir(folder.path())
            .env("XDG_CACHE_HOME", folder.path().join("cache"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the server starts");
        let input = server.stdin.take();
        let output = BufReader::new(server.stdout.take().expect("a pipe"));
        let mut editor = Editor {
            folder,
            server,
            input,
            output,
            asked: 0,
            version: 0,
        };
        let root = editor.uri("");
        let folders = json!([{ "uri": root, "name": "runbooks" }]);
        let told = editor.ask(
            "initialize",
            json!({
                "capabilities": {},
                "workspaceFolders": folders,
                "initializationOptions": { "terminal": true },
            }),
        );
        assert_eq!(told["serverInfo"]["name"], "quorate");
        editor.tell("initialized", json!({}));
        editor
    }

    fn uri(&self, name: &str) -> String {
        format!("file://{}", self.folder.path().join(name).display())
    }

    fn send(&mut self, message: Message) {
        let input = self.input.as_mut().expect("the session is open");
        message.write(input).expect("the server reads");
    }

    fn tell(&mut self, method: &str, parameters: Value) {
        self.send(Notification::new(method.to_owned(), parameters).into());
    }

    /// Asks, and gives the answer or the text of the error.
    fn try_ask(&mut self, method: &str, parameters: Value) -> Result<Value, String> {
        self.asked += 1;
        let id = RequestId::from(self.asked);
        self.send(Request::new(id.clone(), method.to_owned(), parameters).into());
        loop {
            let message = Message::read(&mut self.output).expect("a message");
            if let Message::Response(response) = message.expect("the server is there")
                && response.id == id
            {
                let response = serde_json::to_value(response).expect("it is JSON");
                return match response.get("error") {
                    Some(error) => Err(error["message"].as_str().unwrap_or_default().to_owned()),
                    None => Ok(response["result"].clone()),
                };
            }
        }
    }

    fn ask(&mut self, method: &str, parameters: Value) -> Value {
        self.try_ask(method, parameters).expect(method)
    }

    /// Opens a file, which need not be on disk, and gives what is found in it.
    fn open(&mut self, name: &str, text: &str) -> Vec<Value> {
        self.version += 1;
        let uri = self.uri(name);
        let document = json!({ "uri": uri, "languageId": "quorate", "version": self.version, "text": text });
        self.tell("textDocument/didOpen", json!({ "textDocument": document }));
        self.findings(name)
    }

    fn change(&mut self, name: &str, text: &str) {
        self.version += 1;
        let document = json!({ "uri": self.uri(name), "version": self.version });
        let changes = json!([{ "text": text }]);
        self.tell(
            "textDocument/didChange",
            json!({ "textDocument": document, "contentChanges": changes }),
        );
    }

    /// Waits for what is found in the newest text of a file.
    fn findings(&mut self, name: &str) -> Vec<Value> {
        let uri = self.uri(name);
        loop {
            let message = Message::read(&mut self.output).expect("a message");
            if let Message::Notification(told) = message.expect("the server is there")
                && told.method == "textDocument/publishDiagnostics"
                && told.params["uri"] == uri.as_str()
                && told.params["version"] == self.version
            {
                return told.params["diagnostics"].as_array().expect("a list").clone();
            }
        }
    }

    /// The parameters of a question about the place where `word` first stands in a text.
    fn at(&self, name: &str, text: &str, word: &str) -> Value {
        json!({ "textDocument": { "uri": self.uri(name) }, "position": place(text, word) })
    }

    fn explain(&mut self, name: &str, text: &str, word: &str) -> String {
        let found = self.ask("textDocument/hover", self.at(name, text, word));
        found["contents"]["value"].as_str().unwrap_or_default().to_owned()
    }

    /// Ends the session, and gives the server's exit code.
    fn close(mut self) -> Option<i32> {
        self.ask("shutdown", Value::Null);
        self.tell("exit", Value::Null);
        self.server.wait().expect("it ends").code()
    }
}

impl Drop for Editor {
    fn drop(&mut self) {
        // It ends by itself when its input does.
        drop(self.input.take());
        let _ = self.server.wait();
    }
}

/// The line and the column in UTF-16 where `word` first stands.
fn place(text: &str, word: &str) -> Value {
    let at = text.find(word).expect(word);
    let line = text[..at].rfind('\n').map_or(0, |end| end + 1);
    json!({
        "line": text[..at].matches('\n').count(),
        "character": text[line..at].encode_utf16().count(),
    })
}

/// A text after the edits of a file.
fn edit(text: &str, edits: &Value) -> String {
    let offset = |place: &Value| {
        let number = |name: &str| place[name].as_u64().expect("a number") as usize;
        let lines = text.split_inclusive('\n').take(number("line"));
        let line: usize = lines.map(str::len).sum();
        let units: Vec<u16> = text[line..].encode_utf16().take(number("character")).collect();
        line + String::from_utf16(&units).expect("whole letters").len()
    };
    let edits = edits.as_array().expect("edits").iter();
    let mut edits: Vec<(usize, usize, &str)> = edits
        .map(|edit| {
            let (start, end) = (&edit["range"]["start"], &edit["range"]["end"]);
            (
                offset(start),
                offset(end),
                edit["newText"].as_str().expect("a text"),
            )
        })
        .collect();
    edits.sort_unstable();
    let mut edited = text.to_owned();
    for (start, end, new) in edits.into_iter().rev() {
        edited.replace_range(start..end, new);
    }
    edited
}

#[test]
fn a_misspelt_guard_is_found_and_corrected() {
    let mut editor = Editor::start(&[]);
    // Columns count UTF-16, and a line may end as on Windows.
    let text = "note \"\u{1f600}\"; require quorun\r\nnote \"b\"\r\n";
    let found = editor.open("new.runbook", text);
    assert_eq!(found.len(), 1, "{found:?}");
    assert_eq!(found[0]["code"], "check::unknown_guard");
    assert_eq!(found[0]["range"]["start"], place(text, "quorun"));
    assert!(
        found[0]["message"]
            .as_str()
            .is_some_and(|told| told.contains("`quorum`"))
    );
    let document = json!({ "uri": editor.uri("new.runbook") });
    let wanted = json!({
        "textDocument": document, "range": found[0]["range"], "context": { "diagnostics": found },
    });
    let actions = editor.ask("textDocument/codeAction", wanted);
    let edits = &actions[0]["edit"]["changes"][editor.uri("new.runbook")];
    let corrected = edit(text, edits);
    assert_eq!(corrected, text.replace("quorun", "quorum"));
    editor.change("new.runbook", &corrected);
    assert_eq!(editor.findings("new.runbook"), Vec::<Value>::new());
    assert_eq!(editor.close(), Some(0));
}

const SCRIPT: &str = r#"use pstorage
param pause: duration = 5s "how long to wait"

## Whether enough is free.
guard roomy(least: int = 1) <
  check 2 at least $least else "no room"
>

require roomy least=2
require quorum
show mds | where status is "avail" | count
on mds_nodes serially <
  stop pstorage-mdsd
  start pstorage-mdsd
  wait up to 5m until quorum every $pause
>
"#;

#[test]
fn names_are_explained() {
    let mut editor = Editor::start(&[]);
    editor.open("a.runbook", SCRIPT);
    let cases = [
        // a place, what is told there
        ("roomy least", "Whether enough is free."),
        ("least=2", "least: int = 1"),
        ("quorum", "guard quorum"),
        ("mds | where", "The metadata servers, with their hosts"),
        ("where status", "filter | where"),
        ("pstorage-mdsd", "service pstorage-mdsd"),
        ("pause\n", "how long to wait"),
        ("serially", ""),
        ("stop pstorage", "stops services"),
    ];
    for (word, told) in cases {
        let found = editor.explain("a.runbook", SCRIPT, word);
        assert!(
            found.contains(told) && found.is_empty() == told.is_empty(),
            "{word}: {found}"
        );
    }
}

#[test]
fn definitions_are_found_also_in_modules() {
    let module = "module mine\n\n## Always.\nguard calm < check 1 is 1 >\n";
    let mut editor = Editor::start(&[("mine.runbook", module)]);
    let text = format!("use \"mine.runbook\"\n{SCRIPT}require calm\n");
    editor.open("a.runbook", &text);
    let mut find = |word: &str| editor.ask("textDocument/definition", editor.at("a.runbook", &text, word));
    let own = find("roomy least");
    assert_eq!(own["range"]["start"], place(&text, "roomy(least"));
    let other = find("calm");
    assert!(
        other["uri"]
            .as_str()
            .is_some_and(|uri| uri.ends_with("/mine.runbook"))
    );
    assert_eq!(other["range"]["start"], place(module, "calm"));
    for word in ["quorum", "pstorage\n"] {
        let shipped = find(word);
        let uri = shipped["uri"].as_str().expect(word);
        let path = uri.strip_prefix("file://").expect("a file");
        let file = std::fs::read_to_string(path).expect("it is written to the cache");
        let line = shipped["range"]["start"]["line"].as_u64().expect("a line") as usize;
        let line = file.lines().nth(line).unwrap_or_default();
        assert!(word != "quorum" || line.starts_with("guard quorum"), "{line}");
    }
}

#[test]
fn own_names_are_renamed() {
    let mut editor = Editor::start(&[]);
    assert_eq!(editor.open("a.runbook", SCRIPT), Vec::<Value>::new());
    let mut rename = |word: &str, new: &str| {
        let mut wanted = editor.at("a.runbook", SCRIPT, word);
        wanted["newName"] = new.into();
        let changes = editor.try_ask("textDocument/rename", wanted)?;
        Ok::<String, String>(edit(SCRIPT, &changes["changes"][editor.uri("a.runbook")]))
    };
    assert_eq!(
        rename("roomy least", "spacious"),
        Ok(SCRIPT.replace("roomy", "spacious"))
    );
    assert_eq!(rename("pause:", "rest"), Ok(SCRIPT.replace("pause", "rest")));
    let parameter = SCRIPT
        .replace("(least", "(fewest")
        .replace("$least", "$fewest")
        .replace("least=", "fewest=");
    assert_eq!(rename("least=2", "fewest"), Ok(parameter));
    // Of a module, a word of the language, and no name at all.
    for (word, new) in [("quorum", "majority"), ("roomy least", "a b")] {
        assert!(rename(word, new).is_err(), "{word} to {new}");
    }
}

#[test]
fn a_text_is_laid_out_and_completed() {
    let mut editor = Editor::start(&[]);
    let text = "require   quorum\non mds_nodes <\nnote \"$no\"\n>\nrequire quo\n";
    editor.open("a.runbook", text);
    let document = json!({ "uri": editor.uri("a.runbook") });
    let options = json!({ "tabSize": 2, "insertSpaces": true });
    let wanted = json!({ "textDocument": document, "options": options });
    let edits = editor.ask("textDocument/formatting", wanted);
    let laid_out = "require quorum\non mds_nodes <\n  note \"$no\"\n>\nrequire quo\n";
    assert_eq!(edit(text, &edits), laid_out);
    let cases = [
        // line and column, one that is offered, one that is not
        ((2, 9), "$node", "note"),
        ((4, 11), "quorum", "require"),
    ];
    for ((line, column), offered, other) in cases {
        let place = json!({ "line": line, "character": column });
        let document = json!({ "uri": editor.uri("a.runbook") });
        let wanted = json!({ "textDocument": document, "position": place });
        let found = editor.ask("textDocument/completion", wanted);
        let found = found.as_array().expect("a list").iter();
        let labels: Vec<&str> = found.filter_map(|it| it["label"].as_str()).collect();
        assert!(
            labels.contains(&offered) && !labels.contains(&other),
            "{line}: {labels:?}"
        );
    }
}

#[test]
fn the_inventory_and_unsaved_modules_are_seen() {
    let inventory = "name = \"small\"\n[groups]\nweb = [\"w1\", \"w2\"]\n";
    let mut editor = Editor::start(&[("cluster.toml", inventory)]);
    let text = "use \"mine.runbook\"\nrequire calm\non web < run \"uptime\" >\non db < run \"uptime\" >\n";
    let codes = |found: &[Value]| -> Vec<String> {
        let codes = found.iter().filter_map(|it| it["code"].as_str());
        codes.map(str::to_owned).collect()
    };
    let found = editor.open("a.runbook", text);
    assert!(
        codes(&found).contains(&"check::unknown_group".to_owned()),
        "{found:?}"
    );
    assert!(
        codes(&found).contains(&"check::unknown_guard".to_owned()),
        "{found:?}"
    );
    editor.open("mine.runbook", "module mine\nguard calm < check 1 is 1 >\n");
    editor.change("a.runbook", text);
    let found = editor.findings("a.runbook");
    assert_eq!(codes(&found), ["check::unknown_group"], "{found:?}");
}

#[test]
fn runbooks_are_planned_and_rehearsed_from_a_lens() {
    let steps = "runbook a\nlet one = 1\nnote \"$one\"\n";
    let cases = [
        // the inventory beside it, a text, what stands above it
        (None, steps, Some("--sim")),
        (Some("cluster.toml"), steps, Some("-i")),
        (
            None,
            "module a\nlet one = 1\nguard calm < check $one is 1 >\n",
            None,
        ),
        (None, "guard calm < check 1 is 1 >\n", None),
    ];
    for (inventory, text, flag) in cases {
        let files = inventory.map(|name| (name, "name = \"small\"\n[groups]\nweb = [\"w1\"]\n"));
        let mut editor = Editor::start(files.as_slice());
        editor.open("a.runbook", text);
        let document = json!({ "uri": editor.uri("a.runbook") });
        let lenses = editor.ask("textDocument/codeLens", json!({ "textDocument": document }));
        let path = |name: &str| editor.folder.path().join(name).display().to_string();
        let wanted = |subcommand: &str| {
            let inventory = inventory.map(path);
            let words = [subcommand.to_owned(), path("a.runbook")].into_iter();
            let words: Vec<String> = words.chain(flag.map(str::to_owned)).chain(inventory).collect();
            json!({ "title": subcommand, "command": "quorate.terminal", "arguments": words })
        };
        let wanted: Vec<Value> = match flag {
            Some(_) => ["plan", "rehearse"].map(wanted).into(),
            None => Vec::new(),
        };
        let lenses = lenses.as_array().expect("a list").iter();
        let commands: Vec<Value> = lenses.map(|lens| lens["command"].clone()).collect();
        assert_eq!(commands, wanted, "{text}");
    }
}

#[test]
fn only_the_newest_text_counts() {
    let mut editor = Editor::start(&[]);
    editor.open("a.runbook", "note \"a\"\n");
    for count in 0..200 {
        editor.change("a.runbook", &format!("note \"{count}\"\nrequire nosuch\n"));
    }
    editor.change("a.runbook", "note \"last\"\n");
    assert_eq!(editor.findings("a.runbook"), Vec::<Value>::new());
}

#[test]
fn the_server_ends_with_its_editor() {
    let mut editor = Editor::start(&[]);
    drop(editor.input.take());
    assert_eq!(editor.server.wait().expect("it ends").code(), Some(1));
}

#[test]
fn nothing_is_renamed_beside_what_cannot_be_read() {
    let mut editor = Editor::start(&[]);
    let text = format!("{SCRIPT}let = $pause\n");
    editor.open("a.runbook", &text);
    let mut wanted = editor.at("a.runbook", &text, "pause:");
    wanted["newName"] = "rest".into();
    let told = editor.try_ask("textDocument/rename", wanted);
    assert!(told.is_err_and(|told| told.contains("has syntax errors")));
}

/// The words of the lines that begin so, in the colours of Vim.
fn vim_words(kind: &str) -> BTreeSet<String> {
    let text = read("vim/syntax/quorate.vim");
    let start = format!("syntax keyword {kind} ");
    let lines = text.lines().filter_map(|line| line.strip_prefix(&start));
    lines.flat_map(str::split_whitespace).map(str::to_owned).collect()
}

/// The words of a rule, in the colours of Visual Studio Code.
fn code_words(rule: &str) -> BTreeSet<String> {
    let grammar: Value =
        serde_json::from_str(&read("vscode/syntaxes/quorate.tmLanguage.json")).expect("it is JSON");
    let pattern = grammar["repository"][rule]["match"].as_str().expect(rule);
    let (_, words) = pattern.split_once("(?:").expect("a list of words");
    let (words, _) = words.split_once(')').expect("it ends");
    words.split('|').map(str::to_owned).collect()
}

fn read(name: &str) -> String {
    let path = root().join("editors").join(name);
    std::fs::read_to_string(path).expect(name)
}

/// Writes the words that begin a statement into the colours of both editors.
fn write_statements(statements: &[&str]) {
    let start = "syntax keyword quorateKeyword ";
    let text = read("vim/syntax/quorate.vim");
    let (before, rest) = text.split_once(start).expect("a line of words");
    let others = rest.lines().skip(1).skip_while(|line| line.starts_with(start));
    let options = textwrap::Options::new(100)
        .initial_indent(start)
        .subsequent_indent(start);
    let words = statements.join(" ");
    let lines = textwrap::wrap(&words, options);
    let lines = lines.iter().map(|line| &**line).chain(others);
    let lines: String = lines.map(|line| format!("{line}\n")).collect();
    write("vim/syntax/quorate.vim", &format!("{before}{lines}"));

    let words = |text: &str| {
        let (_, words) = text.split_once("keyword.control.quorate")?.1.split_once("(?:")?;
        Some(words.split_once(')')?.0.to_owned())
    };
    let text = read("vscode/syntaxes/quorate.tmLanguage.json");
    let known = words(&text).expect("a list of words");
    write(
        "vscode/syntaxes/quorate.tmLanguage.json",
        &text.replace(&known, &statements.join("|")),
    );
}

fn write(name: &str, text: &str) {
    let path = root().join("editors").join(name);
    std::fs::write(path, text).expect(name);
}

/// `UPDATE_GOLDEN=1` writes the words that begin a statement anew.
#[test]
fn editors_colour_the_words_of_the_language() {
    let statements = KEYWORDS.iter().map(|(word, _)| *word);
    let statements: Vec<&str> = statements.chain(["else"]).collect();
    if updates_golden() {
        write_statements(&statements);
    }
    let statements: BTreeSet<String> = statements.into_iter().map(str::to_owned).collect();
    assert_eq!(vim_words("quorateKeyword"), statements);
    assert_eq!(code_words("keyword"), statements);
    let others = vim_words("quorateWord");
    assert_eq!(code_words("word"), others);
    for word in others {
        assert!(is_word(&word), "`{word}` means nothing to the language");
    }
}
