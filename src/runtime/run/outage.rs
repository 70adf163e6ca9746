use std::cell::{Cell, RefCell};
use std::rc::Rc;

use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, Interrupt, Outage, StepOutcome};
use super::executor::Executor;
use super::watch::Leaving;
use crate::evaluate::ExecutionTarget;
use crate::journal::{EventKind, RunFailureKind};
use crate::plan::Step;
use crate::syntax::Written;
use crate::transport::{Question, QuestionKind};

impl Executor<'_> {
    /// `outage "why" < … >`: budgets and the hooks of stops are lifted inside.
    pub(super) async fn outage(
        &self,
        context: &ExecutionContext,
        name: &str,
        why: &Written,
        body: &[Step],
        cleanups: &Cleanups,
    ) -> StepOutcome {
        let why = self.shown(context, why).await?;
        let question = Question {
            kind: QuestionKind::Outage,
            name: name.to_owned(),
            text: format!("Begin an outage of {}? Reason: {why}", self.plan.inventory.name),
            node: context.node().cloned(),
            rehearsed_as: None,
            path: context.path.clone(),
        };
        self.watch().before_next_host(context, Leaving::Anything).await?;
        self.question(context, question).await?;
        self.watch().records().begin_outage();
        let place = context.place();
        self.record(EventKind::Outage {
            place: place.clone(),
            why: why.clone(),
            opens: true,
        });
        let outage = Rc::new(Outage {
            why,
            since: self.now(),
            stopped: RefCell::default(),
            is_over: Cell::new(false),
        });
        let mut inner = context.clone();
        inner.outage = Some(outage.clone());
        let outcome = self.sequence(inner, body, cleanups).await;
        if let Err(interrupt @ Interrupt::RunFailure(_)) = outcome {
            return Err(self.name_outage(interrupt, &outage));
        }
        self.ask_stopped(context, &outage)
            .await
            .map_err(|interrupt| self.name_outage(interrupt, &outage))?;
        outage.is_over.set(true);
        self.record(EventKind::Outage {
            place,
            why: outage.why.clone(),
            opens: false,
        });
        outcome
    }

    /// What was stopped inside must run again, by its own status, or be left by word.
    async fn ask_stopped(&self, context: &ExecutionContext, outage: &Outage) -> Result<(), Interrupt> {
        if self.is_dry_run() {
            return Ok(());
        }
        let mut left = Vec::new();
        let stopped = outage.stopped.borrow().clone();
        for (target, node) in stopped {
            let mut there = context.clone();
            there.frame.place = ExecutionTarget::Node(node.clone());
            if !matches!(
                self.services().status(&there, &node, &target).await,
                Ok(Some(true))
            ) {
                left.push(format!("{} on {node}", target.name()));
            }
        }
        if left.is_empty() {
            return Ok(());
        }
        let message = format!(
            "these services are still stopped at the end of the `outage` block: {services}",
            services = left.join(", ")
        );
        let help = "start each of these services before the outage block ends, or write `leave SERVICE \
            stopped \"why\"`";
        Err(context.fail(RunFailureKind::Failed, message).with_help(help))
    }

    /// Names the outage in which something failed.
    fn name_outage(&self, interrupt: Interrupt, outage: &Outage) -> Interrupt {
        let Interrupt::RunFailure(mut failure) = interrupt else {
            return interrupt;
        };
        if self.is_dry_run() {
            // It was only shown.
            return Interrupt::RunFailure(failure);
        }
        let open = crate::value::write_duration(std::time::Duration::from_secs(
            self.now().saturating_sub(outage.since).as_secs(),
        ));
        failure.message = format!(
            "{failure} (this happened {open} into the planned outage; outage reason: {why})",
            failure = failure.message,
            why = outage.why
        );
        Interrupt::RunFailure(failure)
    }
}
