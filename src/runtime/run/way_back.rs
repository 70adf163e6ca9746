//! After a failure, modules say how to reverse what the run has done on its hosts.

use std::collections::BTreeMap;

use futures_util::stream::{self, StreamExt};

use super::execution_context::ExecutionContext;
use super::executor::Executor;
use crate::check::conventions::{THIS_RUN, WAY_BACK};
use crate::check::{FactDefinition, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{ExecutionTarget, Frame};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{RunFailure, RunFailureKind};
use crate::syntax::Expression;
use crate::value::{Value, quote};

pub(super) struct WayBack<'r, 'w>(pub &'r Executor<'w>);

impl WayBack<'_, '_> {
    fn fact(&self, module: &str) -> Option<&FactDefinition> {
        let fact = self
            .0
            .plan
            .program
            .fact(module, &format!("{module}.{WAY_BACK}"))?;
        let names = fact.parameters.iter().map(|it| it.name.as_str());
        names.eq([THIS_RUN]).then_some(fact)
    }

    /// The value that quorate gives to a parameter, so that the verb can label its work on the host.
    pub fn argument(&self, context: &ExecutionContext, verb: &VerbDefinition, name: &str) -> Option<Value> {
        if name != THIS_RUN || self.fact(&verb.module).is_none() {
            return None;
        }
        let author = self.0.environment.author.get()?;
        let mut labelled = self.0.environment.labelled.borrow_mut();
        let hosts = labelled.entry(verb.module.clone()).or_default();
        hosts.insert(context.node()?.clone());
        Some(Value::text(author.run.as_str()))
    }

    pub async fn advise(&self, failure: &mut RunFailure) {
        let run = self.0;
        let has_harmed = matches!(
            failure.kind,
            RunFailureKind::Failed | RunFailureKind::Refused | RunFailureKind::Unreachable
        );
        if !has_harmed || run.options.dry_run {
            return;
        }
        let silent = failure
            .node
            .clone()
            .filter(|_| failure.kind == RunFailureKind::Unreachable);
        let mut answers = BTreeMap::<String, NodeSet>::new();
        for (module, hosts) in run.environment.labelled.take() {
            let hosts = hosts.iter().filter(|it| silent.as_ref() != Some(it));
            let asked = stream::iter(hosts).map(async |node| (node, self.ask(&module, node).await));
            for (node, answer) in asked.buffered(run.fan_out()).collect::<Vec<_>>().await {
                answers.entry(answer).or_default().insert(node.clone());
            }
        }
        answers.remove("");
        let options = run.environment.cluster_options.get().map_or("", String::as_str);
        let lines = answers.iter().map(|(answer, hosts)| {
            let limit = format!("--limit {}{options}", quote(&hosts.to_string()));
            answer
                .replace("--limit {}", &limit)
                .replace("{}", &hosts.to_string())
        });
        failure.help = failure
            .help
            .take()
            .into_iter()
            .chain(lines)
            .reduce(|all, line| format!("{all}\n{line}"));
    }

    async fn ask(&self, module: &str, node: &NodeName) -> String {
        let name = self.0.environment.author.get().map(|it| it.run.clone());
        let call = Expression::Call {
            name: Spanned::new(format!("{module}.{WAY_BACK}"), Span::default()),
            arguments: vec![Spanned::new(
                Expression::Word(name.unwrap_or_default()),
                Span::default(),
            )],
        };
        let call = Spanned::new(call, Span::default());
        let ask = async |run: &Executor<'_>, context: &ExecutionContext| {
            let mut context = context.clone();
            context.frame = Frame::fresh(module, ExecutionTarget::Node(node.clone()));
            run.value(&context, &call).await
        };
        match self.0.left_hosts().visit(node, ask).await {
            Ok(Value::Text(answer)) => answer.to_string(),
            _ => format!("`{module}` cannot tell whether there is a way back on {{}}"),
        }
    }
}
