use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

/// Nodes that are not in hand, or that are not there.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum NodeError {
    /// `$node` where no node is in hand.
    #[error("there is no current node here")]
    #[diagnostic(code(check::needs_node), help("{help}"))]
    NodeOutsideOn {
        /// Where.
        #[label("needs a node")]
        at: Span,
        /// What to write.
        help: String,
    },

    /// Something that needs a node, outside of `on`.
    #[error("{what} must be inside an `on` block, which says where it runs")]
    #[diagnostic(code(check::needs_node), help("{help}"))]
    NeedsNode {
        /// `` `stop` ``, `` guard `mounted` ``.
        what: String,
        /// Where.
        #[label("on which node?")]
        at: Span,
        /// What to write.
        help: String,
    },

    /// A bare `$node` inside of a nested `on`.
    #[error("`$node` is ambiguous here")]
    #[diagnostic(
        code(check::ambiguous_node),
        help(
            "give the node a name in the `on` line, such as `on each server of …`, then refer to it as `$server`"
        )
    )]
    AmbiguousNode {
        /// Where.
        #[label("could belong to either `on`")]
        at: Span,
        /// The outer one.
        #[label("the outer `on`")]
        outer: Span,
        /// The inner one.
        #[label("the inner `on`")]
        inner: Span,
    },

    /// A set of nodes that is empty.
    #[error("{what} has no nodes")]
    #[diagnostic(
        code(check::empty_nodes),
        help(
            "correct the node set or the inventory; to allow an empty set, add `, or none` before the opening `<`"
        )
    )]
    EmptyNodes {
        /// `` group `s3_nodes` ``, `this set`.
        what: String,
        /// Where.
        #[label("empty")]
        at: Span,
    },

    /// A set of nodes that cannot be read.
    #[error("{why}")]
    #[diagnostic(code(check::bad_nodes), help("use the form `node[1-3,7]`"))]
    BadNodes {
        /// What is wrong.
        why: String,
        /// Where.
        #[label("here")]
        at: Span,
    },

    /// A service is acted upon where it does not run.
    #[error("{service} does not run on any of the selected nodes")]
    #[diagnostic(code(check::not_its_nodes), help("it runs on {members} (group `{group}`)"))]
    NotItsNodes {
        /// The service.
        service: String,
        /// Its group.
        group: String,
        /// The nodes of the group, folded.
        members: String,
        /// The act.
        #[label("would affect no node")]
        at: Span,
        /// The nodes.
        #[label("{nodes}")]
        on: Span,
        /// Folded.
        nodes: String,
    },
}
