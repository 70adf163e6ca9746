use super::lines::{all_of, block, single};
use super::step::Lines;
use crate::check::conventions::is_pause;
use crate::diagnostic::Spanned;
use crate::expand::codegen_context::CodegenContext;
use crate::expand::expander::Expander;
use crate::plan::{Step, StepKind, describe_test};
use crate::preview::condition_comment;
use crate::syntax::{Test, Written};
use crate::value::Type;

/// Statements that continue only when a guard holds.
impl Expander<'_> {
    pub fn require(
        &mut self,
        context: &CodegenContext,
        step: &Step,
        test: &Spanned<Test>,
        otherwise: Option<&Written>,
        gives: bool,
    ) -> Lines {
        let question = self.ask_verdict(context, test)?;
        let name = match &test.node {
            Test::Guard(call) => call.name.node.as_str(),
            Test::Condition(_) => "condition",
        };
        let words = self.name_test(step, test);
        let mut arguments = vec![single(&words), name.to_owned()];
        match otherwise {
            Some(text) => arguments.push(self.text_word(context, text)?),
            // The library derives these from the question.
            None if words == question && name == question => arguments.clear(),
            None if words.split(' ').next() == Some(name) => arguments.truncate(1),
            None => {}
        }
        arguments.insert(0, question);
        let line = format!("require {}", arguments.join(" "));
        let mut lines = vec![vec![line]];
        if gives {
            lines.push(vec!["last=byes".to_owned()]);
        }
        Ok(all_of(lines))
    }

    pub fn wait(&mut self, context: &CodegenContext, step: &Step, gives: bool) -> Lines {
        let StepKind::Wait {
            limit,
            test,
            holding,
            every,
            as_long_as,
            otherwise,
        } = &step.kind
        else {
            return Ok(Vec::new());
        };
        let question = self.ask_verdict(context, test)?;
        let words = self.name_test(step, test);
        let mut line = match words == question {
            true => format!("wait_until {question}"),
            false => format!("wait_until {question} meaning {}", single(&words)),
        };
        let mut all = Vec::new();
        for (keyword, time) in [
            ("up-to", Some(limit)),
            ("holding", holding.as_ref()),
            ("every", every.as_ref()),
        ] {
            if let Some(time) = time {
                let word = self.number_word(context, time, &Type::Duration)?;
                line.push_str(&format!(" {keyword} {}", with_unit(word.text)));
                all.extend(word.before);
            }
        }
        if is_pause(&test.node) {
            line.push_str(" parts 1");
        }
        if let Some(test) = as_long_as {
            let question = self.ask_verdict(context, test)?;
            line.push_str(&format!(
                " as-long-as {question} {}",
                single(&describe_test(&test.node))
            ));
        }
        all.push(match otherwise {
            None => vec![line],
            Some(body) => {
                let body = self.steps(context, body, gives)?;
                let body = all_of(vec![vec!["wait_ran_out".to_owned()], body]);
                block(&format!("if ! {line}; then"), body, "fi")
            }
        });
        Ok(all_of(all))
    }

    fn name_test(&self, step: &Step, test: &Spanned<Test>) -> String {
        condition_comment(&self.plan.program, step).unwrap_or_else(|| describe_test(&test.node))
    }
}

/// A known number of seconds in the largest unit that divides it, as `seconds_of` reads it.
fn with_unit(word: String) -> String {
    match word.parse::<u64>() {
        Ok(0) | Err(_) => word,
        Ok(seconds) if seconds.is_multiple_of(3600) => format!("{}h", seconds / 3600),
        Ok(seconds) if seconds.is_multiple_of(60) => format!("{}m", seconds / 60),
        Ok(seconds) => format!("{seconds}s"),
    }
}
