//! The plan, the owed list and the run agree on commands, nodes and user, for generated runbooks.

use std::cell::RefCell;
use std::collections::BTreeMap;

use quorate::inventory::NodeSet;
use quorate::journal::{Event, EventKind};
use quorate::preview::{PreviewContext, PreviewItem, preview_plan};
use quorate::run::run_plan;
use quorate::simulator::SimulatedCluster;
use quorate::transport::{Answers, Io, Outcome, Purpose, Request, Transport, TransportError};
use quorate::value::as_root_text;
use quorate::{InventoryChoice, Project, RunOptions};

use crate::support::data;

/// The commands of each node, in order; this machine has no name.
type Commands = BTreeMap<String, Vec<String>>;

struct Spy<'c>(&'c SimulatedCluster, RefCell<Commands>);

#[async_trait::async_trait(?Send)]
impl Transport for Spy<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if request.purpose == Purpose::Act {
            let text = request.command.to_string();
            let text = if request.as_root {
                as_root_text(&text)
            } else {
                text
            };
            add(
                &mut self.1.borrow_mut(),
                &request.node.iter().cloned().collect(),
                &text,
            );
        }
        self.0.carry_out(request, None).await
    }
}

fn add(all: &mut Commands, nodes: &NodeSet, command: &str) {
    for node in nodes
        .iter()
        .map(|it| it.as_str())
        .chain(nodes.is_empty().then_some(""))
    {
        all.entry(node.to_owned())
            .or_default()
            .push(command.replace("$node", node));
    }
}

fn add_planned(all: &mut Commands, here: &NodeSet, items: &[PreviewItem]) {
    for item in items {
        match item {
            PreviewItem::Command { command, .. } => add(all, here, command),
            PreviewItem::Loop { turns, .. } => add_planned(all, here, &turns.concat()),
            PreviewItem::Block { when, .. } if serde_json::json!(when) == "after_failure" => {}
            PreviewItem::Block { nodes, items, .. } => match nodes {
                Some(nodes) if nodes.len() > 1 => nodes
                    .iter()
                    .for_each(|it| add_planned(all, &NodeSet::from_iter([it.clone()]), items)),
                _ => add_planned(all, nodes.as_ref().unwrap_or(here), items),
            },
            _ => {}
        }
    }
}

/// Random statements; in their forms, `@` is a block's content and `%` a number.
fn generate(random: &mut fastrand::Rng, depth: usize) -> String {
    let forms = include_str!("../../data/agreement/forms.txt").lines();
    let forms: Vec<&str> = forms.filter(|form| depth > 0 || !form.contains('@')).collect();
    let mut text = String::new();
    for _ in 0..random.usize(1..4) {
        let form = forms[random.usize(..forms.len())].replace('%', &random.u32(..).to_string());
        text += &(form.replace(
            '@',
            &form
                .find('@')
                .map(|_| generate(random, depth - 1))
                .unwrap_or_default(),
        ) + "\n");
    }
    text
}

#[test]
fn plan_owed_list_and_run_agree() {
    let choice = InventoryChoice::SimulatedFile(data("agreement/cluster.toml"));
    for seed in 0..200 {
        let body = generate(&mut fastrand::Rng::with_seed(seed), 3);
        let text = include_str!("../../data/agreement/frame.txt").replace('@', &body);
        let mut project = Project::new(&choice).expect("the inventory is good");
        let problems = project.check_text("generated.runbook", &text);
        assert!(project.program().is_some(), "{}", project.render_plain(&problems));
        let plan = project.plan(&BTreeMap::new()).expect("it has no parameters");
        let cluster = SimulatedCluster::new(project.shape().expect("it is simulated").clone());
        cluster.learn(&plan.program, &plan.inventory);
        let (spy, mut events) = (Spy(&cluster, RefCell::default()), Vec::<Event>::new());
        let io = Io {
            transport: &spy,
            clock: &cluster.clock(),
            person: &Answers::default(),
        };
        let (mut options, mut known) = (RunOptions::default(), PreviewContext::default());
        known.limit = NodeSet::expand("n[2-3]").ok().filter(|_| seed % 3 == 0);
        options.limit.clone_from(&known.limit);
        let ending = cluster.block_on(run_plan(&plan, io, &options, &mut events));
        assert_eq!(ending.failure, None, "{text}");

        let (sent, mut owed, mut planned) = (spy.1.take(), Commands::new(), Commands::new());
        let EventKind::Owes { debt, .. } = &events[1].what else {
            panic!("{text}")
        };
        debt.commands
            .iter()
            .for_each(|it| add(&mut owed, &it.nodes, &it.command));
        assert_eq!(owed, sent, "{text}");
        add_planned(&mut planned, &NodeSet::default(), &preview_plan(&plan, known));
        // A plan shows nodes with equal steps together, which reorders what they ask of a third node.
        let [planned, sent] = [planned, sent].map(|mut all| {
            let shared = all
                .iter_mut()
                .filter(|(node, _)| node.is_empty() || body.contains("on n"));
            shared.for_each(|(_, commands)| commands.sort());
            all
        });
        assert_eq!(planned, sent, "{text}");
    }
}
