use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::library::{PATH_FINISH, PATH_LOOK, PATH_PUT, PATH_RESTORE};

/// Stands before the name of a node in hand.
const NODE: char = '@';
/// What stands at the end of the path of a probe that settles an act.
const SETTLING: &str = "settled by";
/// Starts the path of what a resume does to compare its journal with the hosts.
const COMPARING: &str = "compared on resume";
/// Starts the path of the starts that follow a signal or an expired `within`.
const BRINGING_BACK: &str = "brought back";
const WATCHING: &str = "crashes";

/// Which statement of a run something belongs to: the words of the statements that enclose it,
/// the nodes in hand and the values of the turns, outermost first. It is the same in every run of
/// the same runbook, and in its resume.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct StepPath(Arc<str>);

impl StepPath {
    /// A path as it is written: one part a line.
    pub fn read(text: &str) -> StepPath {
        StepPath(Arc::from(text))
    }

    /// As it is written: one part a line.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether it names no statement.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The path of something in it.
    pub fn child(&self, part: &str) -> StepPath {
        let (above, between) = match self.0.is_empty() {
            true => ("", ""),
            false => (&*self.0, "\n"),
        };
        // A part of several lines would pass for several parts.
        let path = match part.contains('\n') {
            true => [above, between, &part.replace('\n', " ")].concat(),
            false => [above, between, part].concat(),
        };
        StepPath(Arc::from(path))
    }

    /// The path of the body of an `on` on one node.
    pub fn on(&self, node: &str) -> StepPath {
        self.child(&format!("{NODE}{node}"))
    }

    /// The path of what settles an act.
    pub fn settling(&self) -> StepPath {
        self.child(SETTLING)
    }

    /// The path of the comparison before this step.
    pub fn comparing(&self) -> StepPath {
        self.child(COMPARING)
    }

    /// The path of a look at the units that the run has restarted.
    pub fn watching(&self) -> StepPath {
        self.child(WATCHING)
    }

    pub fn is_watching(&self) -> bool {
        self.parts().next_back() == Some(WATCHING)
    }

    pub fn bringing_back(&self) -> StepPath {
        self.child(BRINGING_BACK)
    }

    /// Whether a written path belongs to work that quorate adds to the runbook. A resume replays none of it.
    pub fn is_repair(written: &str) -> bool {
        [COMPARING, BRINGING_BACK]
            .iter()
            .any(|mark| written.contains(mark) && written.split('\n').any(|part| part == *mark))
    }

    /// The keyword of its statement. Paths are a stored format, so their keywords never change.
    pub fn keyword(&self) -> &str {
        self.last_words().next().unwrap_or_default()
    }

    pub fn last_words(&self) -> impl Iterator<Item = &str> {
        self.parts().next_back().unwrap_or_default().split(' ')
    }

    /// Whether it is, or belongs to, what settles an act.
    pub fn is_settling(&self) -> bool {
        self.parts().any(|part| part == SETTLING)
    }

    /// Whether its statement is a `run` or a `probe`.
    pub fn is_command(&self) -> bool {
        matches!(self.keyword(), "run" | "probe")
    }

    /// Whether a module or a verb for paths measures something there for its own use.
    pub fn is_bookkeeping(&self) -> bool {
        self.parts()
            .any(|part| part.starts_with("let _") || part == PATH_LOOK)
    }

    /// Whether its command is a `PathRequest`.
    pub fn is_path_request(&self) -> bool {
        self.depth_in_path_verb() > 0
    }

    /// The words of its statement. For a `PathRequest`, those are the verb's.
    pub fn statement(&self) -> &str {
        self.parts()
            .nth_back(self.depth_in_path_verb())
            .unwrap_or_default()
    }

    /// As `plan/paths.rs` nests the steps.
    fn depth_in_path_verb(&self) -> usize {
        match self.parts().next_back() {
            Some(PATH_LOOK) => 1,
            Some(PATH_PUT) => 2,
            Some(PATH_RESTORE) => 3,
            Some(PATH_FINISH) => 4,
            _ => 0,
        }
    }

    /// Whether it is, or belongs to, an `undo` or `finally`.
    pub fn is_cleanup(&self) -> bool {
        // Of several in one body all but the first have a number.
        self.parts()
            .filter_map(|part| part.strip_prefix("undo").or_else(|| part.strip_prefix("finally")))
            .any(|rest| rest.is_empty() || rest.starts_with(" ("))
    }

    /// Whether it belongs to a later attempt of a `retry`.
    pub fn is_retried(&self) -> bool {
        self.parts()
            .any(|part| part.strip_prefix("attempt ").is_some_and(|number| number != "1"))
    }

    /// Its parts, outermost first.
    pub fn parts(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.0.split('\n').filter(|part| !part.is_empty())
    }

    /// The innermost body of an `on` on a node that it lies in; the script itself has the empty path.
    pub fn body(&self) -> StepPath {
        self.bodies().last().unwrap_or_default()
    }

    /// What the paths of one statement on different nodes have in common.
    pub fn without_nodes(&self) -> String {
        self.parts()
            .filter(|part| !part.starts_with(NODE))
            .collect::<Vec<_>>()
            .join("\n")
    }

    /// The node that is in hand where it lies.
    pub fn node(&self) -> Option<&str> {
        self.parts().rev().find_map(|part| part.strip_prefix(NODE))
    }

    /// The bodies of `on`s on a node that it lies in or is itself, outermost first.
    pub fn bodies(&self) -> impl Iterator<Item = StepPath> {
        let mut end = 0;
        self.0.split('\n').filter_map(move |part| {
            end += part.len() + usize::from(end > 0);
            part.starts_with(NODE)
                .then(|| StepPath(Arc::from(&self.0[..end])))
        })
    }

    /// What it lies in; the empty path lies in nothing.
    pub fn parent(&self) -> StepPath {
        let end = self.0.rfind('\n').unwrap_or(0);
        StepPath(Arc::from(&self.0[..end]))
    }

    /// Whether it is `outer`, or lies in it.
    pub fn is_in(&self, outer: &StepPath) -> bool {
        outer.0.is_empty()
            || self
                .0
                .strip_prefix(&*outer.0)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('\n'))
    }
}

impl Default for StepPath {
    fn default() -> Self {
        StepPath(Arc::from(""))
    }
}

impl fmt::Display for StepPath {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts: Vec<&str> = self.parts().collect();
        to.write_str(&parts.join(" / "))
    }
}

impl fmt::Debug for StepPath {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(to, "{self}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_knows_the_bodies_that_it_lies_in() {
        let root = StepPath::default();
        let on = root.child("on mds_nodes");
        let body = on.on("mds1");
        let inner = body
            .child("for x in a\nb")
            .child("x = 1")
            .child("on any y")
            .on("y2");
        let step = inner.child("run \"true\"");
        let bodies: Vec<StepPath> = step.bodies().collect();
        assert_eq!(bodies, [body.clone(), inner.clone()]);
        assert_eq!(step.body(), inner);
        assert_eq!((step.node(), on.node()), (Some("y2"), None));
        assert_eq!(on.body(), root);
        assert_eq!(body.parent(), on);
        assert!(step.is_in(&body) && step.is_in(&root) && !body.is_in(&step));
        assert!(!root.child("on mds_nodes2").is_in(&on));
        assert_eq!(body.to_string(), "on mds_nodes / @mds1");
    }
}
