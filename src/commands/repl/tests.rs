//! What the prompt offers for a word that is begun.

use crate::complete::Vocabulary;
use crate::complete::word::complete;
use crate::driver::{ConnectionOptions, LockOptions};
use crate::project::Project;
use crate::repl::session::{Session, SessionOptions};
use crate::transport::Terminal;

/// The names of the built-in simulated cluster.
pub(super) fn vocabulary() -> Vocabulary {
    let options = SessionOptions {
        connection: ConnectionOptions::default(),
        terminal: Terminal::new(None),
        listener: None,
        output_folder: None,
        lock: LockOptions::default(),
    };
    let session = Session::open(Project::simulated(), options).expect("it is built in");
    session.vocabulary()
}

#[test]
fn each_place_has_its_names() {
    let vocabulary = vocabulary();
    let cases = [
        // what is typed, one that is offered, one that is not
        ("re", "require", "quorum"),
        ("on md", "mds_nodes", "mds"),
        ("on node", "node3", "mds_nodes"),
        ("on node[1-", "node[1-5", "node1"),
        ("on node[1,", "node[1,3", "node1"),
        ("on mds_nodes < stop pst", "pstorage-mdsd", "pstorage"),
        ("require quo", "quorum", "require"),
        ("use ps", "pstorage", "pstorage-mdsd"),
        ("require quorum lo", "losing=", "quorum"),
        ("require quorum losing=no", "node2", "losing="),
        ("wait up to 5m until rep", "replicated", "require"),
        ("mds | whe", "where", "mds"),
        ("mds | where st", "status", "stop"),
        ("mds | sort by mds", "mdsid", "mds"),
        ("let x = chu", "chunks", "check"),
        (":pl", ":plan", "plan"),
        (":plan on node", "node1", ":plan"),
        ("rm-cs cs=1026 fo", "force=", "for"),
        ("on mds_nodes in ", "parallel", "mds_nodes"),
        ("for x in md", "mds_nodes", "module"),
        ("wait ", "up to", "mds"),
        (":watch quo", "quorum", "mds_nodes"),
        (":shell node", "node3", "mds"),
        ("show $no", "$node", "node"),
    ];
    for (typed, offered, other) in cases {
        let (_, found) = complete(typed, typed.len(), &vocabulary, &["plan", "quit", "why", "watch"]);
        let found: Vec<&str> = found.iter().map(|pair| pair.1.as_str()).collect();
        assert!(found.contains(&offered), "{typed}: {found:?}");
        assert!(!found.contains(&other), "{typed}: {found:?}");
    }
}
