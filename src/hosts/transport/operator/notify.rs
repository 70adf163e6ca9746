use std::sync::mpsc::{Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::messages;
use crate::transport::process::{Failure, capture_process};
use crate::value::write_duration;
use serde_json::{Map, Value, json};

/// How long the program may take for one message.
const LIMIT: Duration = Duration::from_secs(10);

/// Sends word of a run to a program of the operator's, such as one that writes to a chat.
///
/// The program runs beside the run, which waits for it only at its own end.
pub struct Notifier {
    /// What every message says.
    facts: Map<String, Value>,
    messages: Sender<String>,
    worker: JoinHandle<Vec<String>>,
}

impl Notifier {
    /// Messages go to the standard input of `command`, one program for each, in their order.
    pub fn new(command: &str, facts: Map<String, Value>) -> Notifier {
        let command = command.to_owned();
        let (messages, received) = channel::<String>();
        let worker = std::thread::spawn(move || {
            let failed = |message: String| run_program(&command, &message).err();
            received.into_iter().filter_map(failed).collect()
        });
        Notifier {
            facts,
            messages,
            worker,
        }
    }

    /// Sends one message: what happened, and what is to be said of it.
    pub fn send(&self, event: &str, more: Value) {
        let mut message = json!({"format": 1, "event": event});
        if let (Value::Object(message), Value::Object(more)) = (&mut message, more) {
            message.extend(self.facts.clone());
            message.extend(more);
        }
        // The worker ends only after this sender.
        let _ = self.messages.send(format!("{message}\n"));
    }

    /// Waits until all messages are delivered; what went wrong with some of them.
    pub fn finish(self) -> Vec<String> {
        drop(self.messages);
        self.worker.join().unwrap_or_default()
    }
}

fn run_program(command: &str, message: &str) -> Result<(), String> {
    let (status, errors) = match capture_process(&["sh", "-c", command], message, LIMIT.into(), 1 << 20) {
        Ok((ended, _)) if ended.status == 0 => return Ok(()),
        Ok((ended, [_, errors])) => (format!("status {}", ended.status), errors),
        Err(Failure::TookTooLong) => return Err(messages::took_longer(&write_duration(LIMIT))),
        Err(Failure::NotStarted(error) | Failure::Lost(error)) => return Err(error.to_string()),
    };
    let errors = String::from_utf8_lossy(&errors);
    let said = errors.lines().rev().find(|line| !line.trim().is_empty());
    Err(said.map_or(status.clone(), |said| format!("{status}: {}", said.trim())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_arrive_in_order_and_failures_are_known() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("told");
        let facts = Map::from_iter([("run".to_owned(), json!("r1"))]);
        let notifier = Notifier::new(&format!("cat >> {}", file.display()), facts.clone());
        notifier.send("started", json!({}));
        notifier.send("failed", json!({"exit_code": 4}));
        assert_eq!(notifier.finish(), Vec::<String>::new());
        let told = std::fs::read_to_string(&file).expect("it is written");
        let told: Vec<Value> = told
            .lines()
            .filter_map(|line| serde_json::from_str(line).ok())
            .collect();
        assert_eq!(
            told,
            [
                json!({"format": 1, "event": "started", "run": "r1"}),
                json!({"format": 1, "event": "failed", "run": "r1", "exit_code": 4}),
            ]
        );
        let broken = Notifier::new("echo no route >&2; exit 3", facts);
        broken.send("started", json!({}));
        assert_eq!(broken.finish(), ["status 3: no route"]);
    }
}
