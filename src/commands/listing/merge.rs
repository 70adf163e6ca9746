//! Joins the lines of several hosts into one listing.

use super::item::{Content, Item};
use super::line::{Line, Target};
use crate::inventory::{NodeName, NodeSet};
use crate::plan::StepId;

/// If so many later hosts lack a line, it is its host's own. Each host would otherwise be compared with all before it.
const TURNS_TO_MATCH: usize = 32;

/// A line that some hosts have in common.
pub(super) struct Shared {
    step: StepId,
    hosts: NodeSet,
    /// The place of the first of them in the listing's order.
    turn: usize,
    /// As it is for the first of them.
    first: Content,
    /// The forms that fit all these hosts, of which there is at least one. See [`Content::forms`].
    forms: Vec<Content>,
    probes: Vec<Shared>,
    children: Vec<Shared>,
}

impl Shared {
    fn content(&self) -> &Content {
        &self.forms[0]
    }

    fn may_match(&self, item: &Item, turn: usize) -> bool {
        self.step == item.step && (self.hosts.len() > 1 || turn - self.turn <= TURNS_TO_MATCH)
    }

    /// The forms that would also fit another host's line.
    fn forms_with(&self, item: &Item, host: &NodeName, variable: &str) -> Vec<Content> {
        let fitting = |forms: &[Content], line: &Content, host: &NodeName| {
            let wanted = line.for_host(host, variable);
            Vec::from_iter(
                forms
                    .iter()
                    .filter(|it| it.for_host(host, variable) == wanted)
                    .cloned(),
            )
        };
        let forms = fitting(&self.forms, &item.content, host);
        match self.hosts.first() {
            // In `rsync web1:/data /backup/$node`, only the second host shows which `web1` is the variable.
            Some(first) if forms.is_empty() && self.hosts.len() == 1 => {
                fitting(&item.content.forms(host, variable), &self.first, first)
            }
            _ => forms,
        }
    }

    pub fn has_check(&self) -> bool {
        matches!(self.content(), Content::Check(_)) || self.children.iter().any(Shared::has_check)
    }
}

/// Adds the lines of a host. Reading only those that are meant for it always gives these lines, in this order.
pub(super) fn add_host(
    shared: &mut Vec<Shared>,
    items: Vec<Item>,
    host: &NodeName,
    turn: usize,
    variable: &str,
) {
    let mut next = 0;
    let mut own = Vec::new();
    for item in items {
        let found = shared[next..].iter().enumerate().find_map(|(offset, line)| {
            let forms = line
                .may_match(&item, turn)
                .then(|| line.forms_with(&item, host, variable))?;
            (!forms.is_empty()).then_some((offset, forms))
        });
        let line = match found {
            Some((offset, forms)) => {
                let at = next + offset;
                next = at + own.len() + 1;
                shared.splice(at..at, own.drain(..));
                let line = &mut shared[next - 1];
                line.forms = forms;
                line
            }
            None => own.push_mut(Shared {
                step: item.step,
                hosts: NodeSet::default(),
                turn,
                forms: item.content.forms(host, variable),
                first: item.content,
                probes: Vec::new(),
                children: Vec::new(),
            }),
        };
        line.hosts.insert(host.clone());
        add_host(&mut line.probes, item.probes, host, turn, variable);
        add_host(&mut line.children, item.children, host, turn, variable);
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
            probes: probes_in_turn(line.probes, &line.hosts),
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
        probes: probes_in_lockstep(std::mem::take(&mut line.probes), variable),
        children: in_lockstep(std::mem::take(&mut line.children), variable),
        content: for_each_host(line, variable),
    });
    items.collect()
}

fn for_each_host(line: Shared, variable: &str) -> Content {
    if line.hosts.len() == 1 {
        return line.first;
    }
    let mut content = line.content().clone();
    if let Content::Command(sent) = &mut content {
        sent.repeat_for(variable, line.hosts);
    } else if let Some(text) = content.words_mut() {
        *text = text.replace(&format!("${variable}"), &format!("each of {}", line.hosts));
    }
    content
}

/// A probe that fits only some of the check's `hosts` names them.
fn probes_in_turn(probes: Vec<Shared>, hosts: &NodeSet) -> Vec<Item> {
    let probes = distinct(probes, |it| it.content().clone());
    let items = probes.into_iter().map(|(step, mut line, own)| {
        if own != *hosts {
            line.only_for.get_or_insert(own);
        }
        Item::new(step, Content::Command(line))
    });
    items.collect()
}

fn probes_in_lockstep(probes: Vec<Shared>, variable: &str) -> Vec<Item> {
    let probes = distinct(probes, |it| for_each_host(it, variable));
    Vec::from_iter(
        probes
            .into_iter()
            .map(|(step, line, _)| Item::new(step, Content::Command(line))),
    )
}

/// Each command once, with the hosts that need it. These may differ in whom they ask.
fn distinct(probes: Vec<Shared>, form: impl Fn(Shared) -> Content) -> Vec<(StepId, Line, NodeSet)> {
    let mut found: Vec<(StepId, Line, NodeSet)> = Vec::new();
    for probe in probes {
        let (step, hosts) = (probe.step, probe.hosts.clone());
        let Content::Command(line) = form(probe) else {
            continue;
        };
        match found.iter_mut().find(|it| it.1.command == line.command) {
            Some((_, _, known)) => known.insert_all(&hosts),
            None => found.push((step, line, hosts)),
        }
    }
    found
}
