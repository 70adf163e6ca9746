use super::lines::{all_of, block, indent, single};
use super::step::Lines;
use super::word::Word;
use crate::diagnostic::Spanned;
use crate::expand::codegen_context::CodegenContext;
use crate::expand::expander::Expander;
use crate::plan::{StepKind, describe_test};
use crate::syntax::{Test, Written};
use crate::value::Type;

/// Statements that continue only when a guard holds.
impl Expander<'_> {
    pub fn require(
        &mut self,
        context: &CodegenContext,
        test: &Spanned<Test>,
        otherwise: Option<&Written>,
        gives: bool,
    ) -> Lines {
        let question = self.ask(context, "put_verdict", |it, function, context| {
            it.judge(function, &context.scope, test)
        })?;
        let name = match &test.node {
            Test::Guard(call) => call.name.node.as_str(),
            Test::Condition(_) => "condition",
        };
        let mut line = format!("require {question} {} {name}", single(&describe_test(&test.node)));
        if let Some(text) = otherwise {
            line.push_str(&format!(" {}", self.text_word(context, text)?));
        }
        let mut lines = vec![vec![line]];
        if gives {
            lines.push(vec!["last=byes".to_owned()]);
        }
        Ok(all_of(lines))
    }

    pub fn wait(&mut self, context: &CodegenContext, kind: &StepKind, gives: bool) -> Lines {
        let StepKind::Wait {
            limit,
            test,
            holding,
            every,
            as_long_as,
            otherwise,
        } = kind
        else {
            return Ok(Vec::new());
        };
        let limit = self.number_word(context, limit, &Type::Duration)?;
        let holding = match holding {
            Some(holding) => self.number_word(context, holding, &Type::Duration)?,
            None => Word::plain("0".to_owned()),
        };
        let every = match every {
            Some(every) => self.number_word(context, every, &Type::Duration)?,
            None => Word::plain("5".to_owned()),
        };
        let question = self.ask(context, "put_verdict", |it, function, context| {
            it.judge(function, &context.scope, test)
        })?;
        let words = single(&describe_test(&test.node));
        let mut line = format!(
            "wait_until {question} {words} {} {} {}",
            limit.text, holding.text, every.text
        );
        if let Some(test) = as_long_as {
            let question = self.ask(context, "put_verdict", |it, function, context| {
                it.judge(function, &context.scope, test)
            })?;
            line.push_str(&format!(" {question} {}", single(&describe_test(&test.node))));
        }
        let mut all = limit.before;
        all.extend(holding.before);
        all.extend(every.before);
        match otherwise {
            None => all.push(vec![line]),
            Some(body) => {
                let body = self.steps(context, body, gives)?;
                let mut lines = vec![line, "if wait_ran_out \"$?\"; then".to_owned()];
                lines.extend(indent(body));
                lines.push("fi".to_owned());
                lines.push("is_well".to_owned());
                all.push(block("{", lines, "}"));
            }
        }
        Ok(all_of(all))
    }
}
