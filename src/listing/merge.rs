//! Joins the lines of several hosts into one listing.

use super::item::{Content, Item};
use super::line::Target;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::StepId;

/// A line that some hosts have in common.
pub(super) struct Shared {
    step: StepId,
    hosts: NodeSet,
    /// Those of its forms that fit all these hosts, of which there is at least one. See [`Content::forms`].
    forms: [Option<Content>; 3],
    probes: Vec<Shared>,
    children: Vec<Shared>,
}

impl Shared {
    fn content(&self) -> &Content {
        self.forms.iter().flatten().next().expect("one form fits")
    }

    pub fn has_check(&self) -> bool {
        matches!(self.content(), Content::Check(_)) || self.children.iter().any(Shared::has_check)
    }
}

/// Adds the lines of a host. Reading only those that are meant for it always gives these lines, in this order.
pub(super) fn add_host(shared: &mut Vec<Shared>, items: Vec<Item>, host: &NodeName, variable: &str) {
    let (mut next, mut own) = (0, Vec::new());
    for item in items {
        let forms = item.content.forms(host, variable).map(Some);
        let found = shared[next..].iter().position(|it| {
            it.step == item.step && it.forms.iter().zip(&forms).any(|(known, own)| known == own)
        });
        let line = match found {
            Some(offset) => {
                let at = next + offset;
                next = at + own.len() + 1;
                shared.splice(at..at, own.drain(..));
                let line = &mut shared[next - 1];
                for (known, own) in line.forms.iter_mut().zip(&forms) {
                    known.take_if(|it| Some(&*it) != own.as_ref());
                }
                line
            }
            None => own.push_mut(Shared {
                step: item.step,
                hosts: NodeSet::default(),
                forms,
                probes: Vec::new(),
                children: Vec::new(),
            }),
        };
        line.hosts.insert(host.clone());
        add_host(&mut line.probes, item.probes, host, variable);
        add_host(&mut line.children, item.children, host, variable);
    }
    shared.extend(own);
}

/// The lines for one host after another. Those that some of `hosts` lack stand under a title that names the others.
pub(super) fn in_turn(shared: Vec<Shared>, hosts: &NodeSet) -> Vec<Item> {
    let mut items: Vec<Item> = Vec::new();
    let mut previous = hosts.clone();
    for line in shared {
        let item = Item {
            step: line.step,
            content: line.content().clone(),
            probes: distinct(line.probes, |it| it.content().clone()),
            children: in_turn(line.children, &line.hosts),
        };
        match items.last_mut() {
            _ if line.hosts == *hosts => items.push(item),
            Some(block) if line.hosts == previous => block.children.push(item),
            _ => {
                let title = Content::Block(format!("only for {}", line.hosts));
                items.push(Item::new(line.step, title).with_children(vec![item]));
            }
        }
        previous = line.hosts;
    }
    items
}

/// Whether each line can go to all its hosts before the next: no command depends on what its host has answered.
pub(super) fn fits_lockstep(shared: &[Shared], variable: &str) -> bool {
    shared.iter().all(|line| match line.content() {
        Content::Command(sent) => sent.target == Target::Variable(variable.to_owned()) && !sent.is_captured,
        Content::Local(..) => false,
        Content::Block(_) => line.children.iter().all(is_comment),
        _ => fits_lockstep(&line.children, variable),
    })
}

fn is_comment(line: &Shared) -> bool {
    !matches!(line.content(), Content::Command(_) | Content::Local(..))
        && line.children.iter().all(is_comment)
}

/// The lines with a loop over its hosts in each.
pub(super) fn in_lockstep(shared: Vec<Shared>, variable: &str) -> Vec<Item> {
    let items = shared.into_iter().map(|mut line| Item {
        step: line.step,
        probes: distinct(std::mem::take(&mut line.probes), |it| for_each_host(it, variable)),
        children: in_lockstep(std::mem::take(&mut line.children), variable),
        content: for_each_host(line, variable),
    });
    items.collect()
}

fn for_each_host(line: Shared, variable: &str) -> Content {
    if let ([_, _, Some(literal)], 1) = (&line.forms, line.hosts.len()) {
        return literal.clone();
    }
    let mut content = line.content().clone();
    if let Content::Command(sent) = &mut content {
        sent.repeat_for(variable, line.hosts);
    } else if let Some(text) = content.words_mut() {
        *text = text.replace(&format!("${variable}"), &format!("each of {}", line.hosts));
    }
    content
}

/// One host shows what to ask: the others may only differ in whom they ask.
fn distinct(probes: Vec<Shared>, form: impl Fn(Shared) -> Content) -> Vec<Item> {
    let mut items: Vec<Item> = Vec::new();
    for probe in probes {
        let step = probe.step;
        let Content::Command(line) = form(probe) else {
            continue;
        };
        let is_same = |it: &Item| matches!(&it.content, Content::Command(it) if it.command == line.command);
        if !items.iter().any(is_same) {
            items.push(Item::new(step, Content::Command(line)));
        }
    }
    items
}
