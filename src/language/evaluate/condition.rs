use std::fmt::Display;
use std::sync::Arc;

use super::describe::{describe, describe_compared, describe_demand, describe_quantifier};
use super::sieve::Sieve;
use super::spared::unless_among_lines;
use super::{Ask, Context, EvaluateError, Frame, Polarity, Reply, Stop};
use crate::diagnostic::Spanned;
use crate::guard::Verdict;
use crate::messages;
use crate::syntax::{
    Arguments, CompareOperator, Expression, Quantifier, Statement, Test, compared_with, is_written_text,
};
use crate::value::{Table, Truth, Type, Value};

/// How many rows that break a rule are shown.
const ROWS_SHOWN: usize = 5;

impl Context<'_> {
    /// What a condition yields: yes, no, or unknown.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn truth(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<Truth, Stop> {
        self.truth_at(frame, written, Polarity::default())
    }

    pub fn truth_at(
        &self,
        frame: &Frame,
        written: &Spanned<Expression>,
        polarity: Polarity,
    ) -> Result<Truth, Stop> {
        match &written.node {
            Expression::Group(inner) => self.truth_at(frame, inner, polarity),
            Expression::Not(inner) => Ok(self.truth_at(frame, inner, polarity.negated())?.not()),
            Expression::And(left, right) => match self.truth_at(frame, left, polarity)? {
                Truth::No => Ok(Truth::No),
                left => Ok(left.and(self.truth_at(frame, right, polarity)?)),
            },
            Expression::Or(left, right) => match self.truth_at(frame, left, polarity)? {
                Truth::Yes => Ok(Truth::Yes),
                left => Ok(left.or(self.truth_at(frame, right, polarity)?)),
            },
            Expression::Compare {
                left,
                operator,
                right,
            } => {
                let right = compared_with(operator.node, right);
                let (mut one, mut two) = (self.evaluate(frame, left)?, self.evaluate(frame, &right)?);
                if let Some(name) = compared_name(self.program, operator.node, &right) {
                    two = unless_word(two, name, &one);
                }
                if self.program.refusals.contains(&operator.span) {
                    if is_written_text(&right.node) {
                        one = self.unless_nearly(one, &two);
                    } else if is_written_text(&left.node) {
                        two = self.unless_nearly(two, &one);
                    }
                }
                if self.program.exceptions.contains(&right.span) {
                    two = unless_among_lines(two, &one);
                } else if self.program.exceptions.contains(&left.span) {
                    one = unless_among_lines(one, &two);
                }
                let polarity =
                    polarity.or_required(self.program.required_differences.contains(&operator.span));
                self.compare_at(&one, operator.node, &two, polarity, written.span)
            }
            Expression::Quantified {
                quantifier,
                table,
                condition,
                or_none,
            } => {
                let counted = self.count_rows(frame, table, condition, polarity.of_rows(&quantifier.node))?;
                let is_empty = counted.total == 0 && counted.or_more.is_none() && counted.unknown.is_none();
                if is_empty
                    && polarity.acts_on_empty(&quantifier.node, *or_none)
                    && !self.program.origin(written.span).is_standard()
                {
                    return Ok(Truth::Unknown(
                        "the table has no rows; if that is as good as a yes, add `or \
                        none`, and otherwise test its `count` first"
                            .into(),
                    ));
                }
                self.quantify(frame, &quantifier.node, &counted, *or_none)
            }
            Expression::Holds(call) => Ok(self.guard(frame, call)?.truth),
            Expression::Succeeds(arguments) => self.succeeds(frame, arguments, written),
            _ => match self.evaluate(frame, written)? {
                Value::Bool(yes) => Ok(Truth::from(yes)),
                Value::Truth(truth) => Ok(truth),
                Value::Unknown(why) => Ok(Truth::Unknown(why)),
                other => {
                    let found = other.to_string();
                    let wanted = "a condition".to_owned();
                    Err(EvaluateError::WrongKind {
                        found,
                        wanted,
                        at: written.span,
                    }
                    .into())
                }
            },
        }
    }

    /// A condition that must be sure, as of `if`.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`]; also when it is unknown.
    pub fn sure(&self, frame: &Frame, written: &Spanned<Expression>, what: &str) -> Result<bool, Stop> {
        match self.truth(frame, written)? {
            Truth::Yes => Ok(true),
            Truth::No => Ok(false),
            Truth::Unknown(why) => Err(EvaluateError::Unknown {
                what: what.to_owned(),
                why: why.to_string(),
                at: written.span,
            }
            .into()),
        }
    }

    /// Judges a guard or a condition where either may stand.
    ///
    /// # Errors
    ///
    /// [`Stop::Need`] only: what cannot be evaluated cannot be measured, and so does not hold.
    pub fn judge(&self, frame: &Frame, test: &Spanned<Test>) -> Result<Verdict, Stop> {
        let judged = match &test.node {
            Test::Guard(call) => self.guard(frame, call),
            Test::Condition(condition) => self.verdict_of(frame, condition),
        };
        match judged {
            Err(Stop::Fail(error)) => Ok(Verdict::unknown(error.to_string())),
            judged => judged,
        }
    }

    /// A condition's truth with the measured reason when it does not surely hold.
    pub(super) fn verdict_of(&self, frame: &Frame, condition: &Spanned<Expression>) -> Result<Verdict, Stop> {
        Ok(match self.truth_at(frame, condition, Polarity::VERDICT)? {
            Truth::Yes => Verdict::yes(),
            Truth::No => Verdict::no(self.explain(frame, condition)?),
            Truth::Unknown(why) => Verdict::unknown(why.to_string()),
        })
    }

    /// Why a condition does not hold: what was measured, and the rows that break the rule.
    pub(super) fn explain(&self, frame: &Frame, condition: &Spanned<Expression>) -> Result<String, Stop> {
        Ok(match &condition.node {
            Expression::Group(inner) => self.explain(frame, inner)?,
            Expression::And(left, right) => match self.truth(frame, left)? {
                Truth::No => self.explain(frame, left)?,
                _ => self.explain(frame, right)?,
            },
            Expression::Or(left, right) => {
                format!(
                    "{}, and {}",
                    self.explain(frame, left)?,
                    self.explain(frame, right)?
                )
            }
            Expression::Compare {
                left,
                operator,
                right,
            } => {
                let (found, wanted) = (self.evaluate(frame, left)?, self.evaluate(frame, right)?);
                let demand = describe_demand(operator.node);
                format!("{} is {found}, {demand} {wanted}", describe_compared(&left.node))
            }
            Expression::Quantified {
                quantifier,
                table,
                condition,
                ..
            } => self.explain_rows(frame, &quantifier.node, table, condition)?,
            Expression::Holds(call) => self.guard(frame, call)?.reason,
            Expression::Succeeds(arguments) => self.explain_status(frame, arguments, condition)?,
            Expression::Not(inner) => self.explain_not(frame, inner)?,
            Expression::Locally(body) => {
                let Some(Statement::Value(inner)) =
                    body.first().filter(|_| body.len() == 1).map(|it| &it.node)
                else {
                    return Ok(does_not_hold(&describe(&condition.node)));
                };
                let mut frame = frame.clone();
                frame.place = super::ExecutionTarget::Local;
                self.explain(&frame, inner)?
            }
            other => does_not_hold(&describe(other)),
        })
    }

    /// Why `not CONDITION` does not hold: the condition does.
    fn explain_not(&self, frame: &Frame, condition: &Spanned<Expression>) -> Result<String, Stop> {
        Ok(match &condition.node {
            Expression::Group(inner) => self.explain_not(frame, inner)?,
            Expression::Not(inner) => self.explain(frame, inner)?,
            Expression::Succeeds(arguments) => self.explain_status(frame, arguments, condition)?,
            other => format!(
                "`{condition}` must be false, but is true",
                condition = describe(other)
            ),
        })
    }

    /// The command that was asked for its status, its node and the status.
    fn explain_status(
        &self,
        frame: &Frame,
        arguments: &Arguments,
        written: &Spanned<Expression>,
    ) -> Result<String, Stop> {
        let Some(command) = arguments.positional.first() else {
            return Ok(does_not_hold(&describe(&written.node)));
        };
        let (ask, reply) = self.answered(frame, (command, false), &arguments.named, written.span)?;
        let node = name_place(&ask);
        Ok(match reply {
            Reply::Ran { status: 0, .. } => {
                format!(
                    "`{command}` succeeded on {node}",
                    command = super::probe::abbreviate(&ask.command)
                )
            }
            Reply::Ran {
                status,
                output,
                errors,
            } => {
                messages::probe_ended_with(&super::probe::abbreviate(&ask.command), &node, &status)
                    + &super::probe::error_summary(&errors, &output)
            }
            Reply::Silent(why) => {
                messages::no_answer_to(&node, &super::probe::abbreviate(&ask.command), &why)
            }
        })
    }

    fn explain_rows(
        &self,
        frame: &Frame,
        quantifier: &Quantifier,
        table: &Spanned<Expression>,
        condition: &Spanned<Expression>,
    ) -> Result<String, Stop> {
        let counted = self.count_rows(frame, table, condition, Polarity::default())?;
        let (what, rule) = (describe(&table.node), describe(&condition.node));
        if counted.total == 0 {
            return Ok(format!(
                "{what} is empty, and an empty table counts as a failure, because the query may be wrong"
            ));
        }
        let words = describe_quantifier(quantifier);
        let (yes, total) = (counted.yes.len(), counted.total);
        // No row is more at fault than another.
        if matches!(quantifier, Quantifier::Some) {
            return Ok(format!("none of the {total} rows in {what} matches `{rule}`"));
        }
        let mut text =
            format!("`{rule}` matches {yes} of the {total} rows in {what}; it should match {words}");
        let breaking = match quantifier {
            Quantifier::None | Quantifier::AtMost(_) => &counted.yes,
            _ => &counted.no,
        };
        for row in breaking.iter().take(ROWS_SHOWN) {
            let line = match quantifier {
                Quantifier::None | Quantifier::AtMost(_) => format!("offending row: {row}"),
                _ => format!("row that does not match: {row}"),
            };
            text.push_str(&format!("\n    {line}"));
        }
        if breaking.len() > ROWS_SHOWN {
            text.push_str(&format!("\n    and {} more", breaking.len() - ROWS_SHOWN));
        }
        Ok(text)
    }

    fn count_rows(
        &self,
        frame: &Frame,
        table: &Spanned<Expression>,
        condition: &Spanned<Expression>,
        polarity: Polarity,
    ) -> Result<Counted, Stop> {
        let rows = match self.evaluate(frame, table)? {
            Value::Table(table) => table,
            Value::List(items) if items.is_empty() => Arc::default(),
            Value::List(items) => {
                let mut counted = Counted::default();
                for item in items.iter() {
                    let inner = match item {
                        Value::Row(row) => frame.looking_at(Arc::clone(row)),
                        _ => frame.with("it", item.clone()),
                    };
                    counted.add(item.clone(), self.truth_at(&inner, condition, polarity)?);
                }
                return Ok(counted);
            }
            Value::Row(row) => Arc::new(Table {
                columns: row.columns.clone(),
                rows: vec![(*row).clone()],
                ..Table::default()
            }),
            Value::Unknown(why) => {
                return Ok(Counted {
                    unknown: Some(why),
                    ..Counted::default()
                });
            }
            other => {
                let found = other.to_string();
                return Err(EvaluateError::WrongKind {
                    found,
                    wanted: "a table".into(),
                    at: table.span,
                }
                .into());
            }
        };
        let mut counted = Counted {
            or_more: self.missing_rows(frame, &rows, condition),
            ..Counted::default()
        };
        let sieve = Sieve::of(self, frame, condition, polarity);
        let truths = self.for_all(&rows.rows, |row| {
            let row = Arc::new(row.clone());
            if sieve.as_ref().is_some_and(|it| it.rules_out(self, &row)) {
                return Ok((Truth::No, row));
            }
            Ok((
                self.truth_at(&frame.looking_at(Arc::clone(&row)), condition, polarity)?,
                row,
            ))
        })?;
        for (truth, row) in truths {
            counted.add(Value::Row(row), truth);
        }
        Ok(counted)
    }

    fn quantify(
        &self,
        frame: &Frame,
        quantifier: &Quantifier,
        counted: &Counted,
        or_none: bool,
    ) -> Result<Truth, Stop> {
        if counted.total == 0 && counted.or_more.is_none() && counted.unknown.is_none() {
            // A parser that matched nothing must not pass for a cluster where nothing is wrong.
            return Ok(match quantifier {
                Quantifier::All | Quantifier::None | Quantifier::AtMost(_) => Truth::from(or_none),
                Quantifier::Some => Truth::No,
                Quantifier::AtLeast(number) => Truth::from(self.count_wanted(frame, number)? == 0),
                Quantifier::Exactly(number) => Truth::from(or_none && self.count_wanted(frame, number)? == 0),
            });
        }
        let least = counted.yes.len();
        let unsure = counted.or_more.clone().or_else(|| counted.unknown.clone());
        let more_rows = counted.or_more.is_some() || counted.total == 0;
        let most = if more_rows {
            usize::MAX
        } else {
            least + counted.unsure
        };
        let unknown = || {
            Truth::Unknown(
                unsure
                    .clone()
                    .unwrap_or_else(|| "the value for one of the rows could not be determined".into()),
            )
        };
        let between = |sure_yes: bool, sure_no: bool| match (sure_yes, sure_no) {
            (true, _) => Truth::Yes,
            (_, true) => Truth::No,
            _ => unknown(),
        };
        Ok(match quantifier {
            Quantifier::All => between(unsure.is_none() && least == counted.total, !counted.no.is_empty()),
            Quantifier::None => between(most == 0, least > 0),
            Quantifier::Some => between(least > 0, most == 0),
            Quantifier::AtLeast(number) => {
                let wanted = self.count_wanted(frame, number)?;
                between(least >= wanted, most < wanted)
            }
            Quantifier::AtMost(number) => {
                let wanted = self.count_wanted(frame, number)?;
                between(most <= wanted, least > wanted)
            }
            Quantifier::Exactly(number) => {
                let wanted = self.count_wanted(frame, number)?;
                between(least == wanted && most == wanted, least > wanted || most < wanted)
            }
        })
    }

    fn count_wanted(&self, frame: &Frame, number: &Spanned<Expression>) -> Result<usize, Stop> {
        match self.evaluate_as(frame, number, &Type::Int)? {
            Value::Int(number) => Ok(usize::try_from(number).unwrap_or(0)),
            other => {
                let found = other.to_string();
                Err(EvaluateError::WrongKind {
                    found,
                    wanted: messages::whole_number().into(),
                    at: number.span,
                }
                .into())
            }
        }
    }

    fn succeeds(
        &self,
        frame: &Frame,
        arguments: &Arguments,
        written: &Spanned<Expression>,
    ) -> Result<Truth, Stop> {
        let Some(command) = arguments.positional.first() else {
            return Err(EvaluateError::Arguments {
                what: "`succeeds` needs a command".into(),
                at: written.span,
            }
            .into());
        };
        let (ask, reply) = self.answered(frame, (command, false), &arguments.named, written.span)?;
        let no = match self.named(frame, &arguments.named, "no", &Type::List(Box::new(Type::Int)))? {
            Some(Value::List(values)) => values.to_vec(),
            Some(value) => vec![value],
            None => vec![Value::Int(1)],
        };
        let node = name_place(&ask);
        Ok(match reply {
            Reply::Ran { status: 0, .. } => Truth::Yes,
            Reply::Ran { status, errors, .. } if no.contains(&Value::Int(i64::from(status))) => {
                // "Permission denied" has the same status as "not there".
                if crate::shell::is_complaint(&errors)
                    && !self.program.origin(written.span).is_standard()
                    && self.program.is_users_text(written.span)
                {
                    let (command, said) = (
                        super::probe::abbreviate(&ask.command),
                        super::probe::error_summary(&errors, ""),
                    );
                    self.measured
                        .note("no", format!("`{command}` counts as a no{said}"));
                }
                Truth::No
            }
            Reply::Ran {
                status,
                errors,
                output,
            } => {
                let said = super::probe::error_summary(&errors, &output);
                Truth::Unknown(
                    format!(
                        "{}{said}",
                        messages::probe_ended_with(&super::probe::abbreviate(&ask.command), &node, &status)
                    )
                    .into(),
                )
            }
            Reply::Silent(why) => Truth::Unknown(
                messages::no_answer_to(&node, &super::probe::abbreviate(&ask.command), &why).into(),
            ),
        })
    }
}

/// Where a command was asked, in words.
fn name_place(ask: &Ask) -> String {
    ask.node
        .as_ref()
        .map_or("this machine".to_owned(), ToString::to_string)
}

/// The rows of a table, sorted by what a condition says of them.
#[derive(Default)]
struct Counted {
    total: usize,
    yes: Vec<Value>,
    no: Vec<Value>,
    unsure: usize,
    unknown: Option<Arc<str>>,
    or_more: Option<Arc<str>>,
}

impl Counted {
    fn add(&mut self, item: Value, truth: Truth) {
        self.total += 1;
        match truth {
            Truth::Yes => self.yes.push(item),
            Truth::No => self.no.push(item),
            Truth::Unknown(why) => {
                self.unsure += 1;
                self.unknown.get_or_insert(why);
            }
        }
    }
}

/// What a bare name stands for, or unknown if the text beside it is that very name, as in `role is master`.
fn unless_word(named: Value, name: &str, other: &Value) -> Value {
    let is_word = matches!(other, Value::Text(text) if &**text == name);
    if is_word && !named.is_unknown() && !matches!(named, Value::Node(_)) && named.to_string() != name {
        return Value::unknown(messages::ambiguous(&format!(
            "`{name}` names a column or fact, but is also the text beside it; write \"{name}\" for the \
             text, or ({name}) for the value"
        )));
    }
    named
}

/// The bare name after `is` or `is not` in a runbook. Its author may have meant a word.
fn compared_name<'e>(
    program: &crate::check::Program,
    operator: CompareOperator,
    right: &'e Spanned<Expression>,
) -> Option<&'e str> {
    match (operator, &right.node) {
        (CompareOperator::Is | CompareOperator::IsNot, Expression::Name(name))
            if !program.origin(right.span).is_standard() =>
        {
            Some(name)
        }
        _ => None,
    }
}

fn does_not_hold(condition: &dyn Display) -> String {
    format!("`{condition}` is false")
}
