use super::encode::awk_string;
use super::expression::{compare_function, lazily, measures};
use super::function::Function;
use super::scope::{Code, Scope};
use crate::check::conventions::LOSING;
use crate::diagnostic::Spanned;
use crate::evaluate::{Polarity, describe};
use crate::expand::expander::Expander;
use crate::messages;
use crate::syntax::{
    Arguments, Expression, GuardCall, Quantifier, Test, Written, compared_with, is_written_text,
};

impl Expander<'_> {
    /// Code that yields what a condition says: yes, no or unknown.
    pub fn truth(&mut self, function: &mut Function, scope: &Scope, written: &Spanned<Expression>) -> Code {
        self.truth_at(function, scope, written, Polarity::default())
    }

    /// The same for a condition that may be a part of a verdict.
    pub fn truth_at(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        written: &Spanned<Expression>,
        polarity: Polarity,
    ) -> Code {
        match &written.node {
            Expression::Group(inner) => self.truth_at(function, scope, inner, polarity),
            Expression::Not(_)
            | Expression::And(..)
            | Expression::Or(..)
            | Expression::Compare { .. }
            | Expression::Quantified { .. }
            | Expression::Holds(_)
            | Expression::Succeeds(_) => self.condition(function, scope, written, polarity),
            _ => {
                let code = self.expression(function, scope, written)?;
                Ok(format!("truth({code})"))
            }
        }
    }

    /// The same for what is a condition by its form.
    pub fn condition(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        written: &Spanned<Expression>,
        polarity: Polarity,
    ) -> Code {
        match &written.node {
            Expression::Not(inner) => {
                let inner = self.truth_at(function, scope, inner, polarity.negated())?;
                Ok(format!("negate({inner})"))
            }
            Expression::And(left, right) => {
                self.joined(function, scope, ("both", "bno"), [left, right], polarity)
            }
            Expression::Or(left, right) => {
                self.joined(function, scope, ("either", "byes"), [left, right], polarity)
            }
            Expression::Compare {
                left,
                operator,
                right,
            } => {
                let doubts_anchors = operator.node == crate::syntax::CompareOperator::Matches
                    && !self.plan.program.origin(written.span).is_standard();
                let polarity =
                    polarity.or_required(self.plan.program.required_differences.contains(&operator.span));
                let surely = if doubts_anchors || polarity.passes_by_difference(operator.node) {
                    "surely_"
                } else {
                    ""
                };
                let name = format!("{surely}{}", compare_function(operator.node));
                let right = compared_with(operator.node, right);
                let mut one = self.expression(function, scope, left)?;
                let mut two = self.expression(function, scope, &right)?;
                if let Some(name) = crate::evaluate::compared_name(&self.plan.program, operator.node, &right)
                {
                    two = format!("unless_word({two}, {}, {one})", awk_string(name));
                }
                if self.plan.program.refusals.contains(&operator.span) {
                    if is_written_text(&right.node) {
                        one = format!("unless_nearly({one}, {two})");
                    } else if is_written_text(&left.node) {
                        two = format!("unless_nearly({two}, {one})");
                    }
                }
                if self.plan.program.exceptions.contains(&right.span) {
                    two = format!("unless_among_lines({two}, {one})");
                } else if self.plan.program.exceptions.contains(&left.span) {
                    one = format!("unless_among_lines({one}, {two})");
                }
                if self.plan.program.spared_files.contains(&right.span) {
                    two = format!("unless_same_file({two}, {one})");
                } else if self.plan.program.spared_files.contains(&left.span) {
                    one = format!("unless_same_file({one}, {two})");
                }
                Ok(lazily(function, &name, &one, &two))
            }
            Expression::Quantified {
                quantifier,
                table,
                condition,
                or_none,
            } => {
                let counted = self.counted(
                    function,
                    scope,
                    table,
                    condition,
                    polarity.of_rows(&quantifier.node),
                )?;
                let (kind, wanted) = self.quantifier(function, scope, &quantifier.node)?;
                let is_own = !self.plan.program.origin(written.span).is_standard();
                let if_empty = if is_own && polarity.acts_on_empty(&quantifier.node, *or_none) {
                    "\"?\""
                } else if *or_none {
                    "1"
                } else {
                    "0"
                };
                Ok(format!(
                    "quantify({}, {counted}, {wanted}, {if_empty})",
                    awk_string(kind)
                ))
            }
            Expression::Holds(call) => {
                let guard = self.guard_call(function, scope, call)?;
                Ok(format!("verdict_value({guard})"))
            }
            Expression::Succeeds(arguments) => {
                let (command, limit) = self.asked_command(function, scope, arguments)?;
                let no = self.statuses(function, scope, &arguments.named, "no", "1")?;
                let is_own = if self.plan.program.origin(written.span).is_standard() {
                    ""
                } else {
                    ", 1"
                };
                Ok(format!("succeeds(place, {command}, {limit}, {no}{is_own})"))
            }
            _ => self.truth(function, scope, written),
        }
    }

    /// `and` and `or`: the right side is evaluated only if the left side does not decide.
    fn joined(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        (name, decides): (&str, &str),
        [left, right]: [&Written; 2],
        polarity: Polarity,
    ) -> Code {
        let left = self.truth_at(function, scope, left, polarity)?;
        let right = self.truth_at(function, scope, right, polarity)?;
        let first = function.temporary();
        Ok(format!(
            "(failed({first} = {left}) || {first} == \"{decides}\" ? {first} : {name}({first}, {right}))"
        ))
    }

    fn asked_command(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        arguments: &Arguments,
    ) -> Result<(String, String), crate::expand::ExpandError> {
        let command = match arguments.positional.first() {
            Some(written) => {
                let code = self.command(function, scope, written)?;
                self.mark_probe(scope, written, code)
            }
            None => "\"!f`succeeds` needs a command\"".to_owned(),
        };
        let limit = self.probe_limit(function, scope, &arguments.named)?;
        Ok((command, limit))
    }

    fn quantifier(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        quantifier: &Quantifier,
    ) -> Result<(&'static str, String), crate::expand::ExpandError> {
        let (kind, number) = match quantifier {
            Quantifier::All => ("all", None),
            Quantifier::None => ("none", None),
            Quantifier::Some => ("some", None),
            Quantifier::Exactly(number) => ("exactly", Some(number)),
            Quantifier::AtLeast(number) => ("at-least", Some(number)),
            Quantifier::AtMost(number) => ("at-most", Some(number)),
        };
        let wanted = match number {
            None => "\"i0\"".to_owned(),
            Some(number) => {
                let code = self.argument(function, scope, number, &crate::value::Type::Int)?;
                match self.constant(scope, number) {
                    Some(_) => code,
                    None => format!("unknown_value({code}, {})", awk_string(&describe(&number.node))),
                }
            }
        };
        Ok((kind, wanted))
    }

    /// A call that sorts the rows of a table by what a condition says of them.
    fn counted(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        table: &Written,
        condition: &Written,
        polarity: Polarity,
    ) -> Code {
        let source = self.expression(function, scope, table)?;
        let mut helper = Function::new(&self.functions.name("counted", ""));
        helper.parameters.push("table".to_owned());
        let (counted, index, row, it, truth) = (
            helper.local("counted"),
            helper.local("index_"),
            helper.local("row"),
            helper.local("it"),
            helper.local("truth_"),
        );
        let mut inner = scope.with("it", &it);
        inner.looks_at_rows = true;
        self.doubt_header(&mut helper, scope, condition);
        helper.line(format!("{counted} = counted_start(table)"));
        helper.line(format!("if (failed({counted})) return {counted}"));
        helper.line(format!(
            "for ({index} = 1; {index} <= counted_total(table); {index}++) {{"
        ));
        helper.line(format!("{it} = {row} = counted_item(table, {index})"));
        let code = self.truth_at(&mut helper, &inner, condition, polarity)?;
        helper.line(format!("{truth} = {code}"));
        helper.line(format!("if (failed({truth})) return {truth}"));
        helper.line(format!("{counted} = counted_add({counted}, {row}, {truth})"));
        helper.line("}");
        helper.line(format!("return {counted}"));
        helper.comment = format!("have {}", describe(&condition.node));
        Ok(self.close_helper(helper, scope, &source))
    }

    /// Code that says why a condition does not hold: what was measured, and the rows that break the rule.
    pub fn explain(&mut self, function: &mut Function, scope: &Scope, written: &Spanned<Expression>) -> Code {
        Ok(match &written.node {
            Expression::Group(inner) => self.explain(function, scope, inner)?,
            Expression::And(left, right) => {
                let truth = self.truth(function, scope, left)?;
                let (left, right) = (
                    self.explain(function, scope, left)?,
                    self.explain(function, scope, right)?,
                );
                format!("({truth} == \"bno\" ? {left} : {right})")
            }
            Expression::Or(left, right) => {
                let (left, right) = (
                    self.explain(function, scope, left)?,
                    self.explain(function, scope, right)?,
                );
                format!("say_add(say_add({left}, \"t, and \"), {right})")
            }
            Expression::Compare {
                left,
                operator,
                right,
            } => {
                let what = awk_string(&format!(
                    "t{} is ",
                    crate::evaluate::describe_compared(&left.node)
                ));
                let words = awk_string(&format!(
                    "t, {} ",
                    crate::evaluate::describe_demand(operator.node)
                ));
                let shown = self.expression(function, scope, right)?;
                let left = self.expression(function, scope, left)?;
                format!("say_add(say_add(say_add({what}, {left}), {words}), {shown})")
            }
            Expression::Quantified {
                quantifier,
                table,
                condition,
                ..
            } => {
                let counted = self.counted(function, scope, table, condition, Polarity::default())?;
                let (kind, _) = self.quantifier(function, scope, &quantifier.node)?;
                format!(
                    "explain_rows({}, {}, {counted}, {}, {})",
                    awk_string(kind),
                    awk_string(&crate::evaluate::describe_quantifier(&quantifier.node)),
                    awk_string(&describe(&table.node)),
                    awk_string(&describe(&condition.node))
                )
            }
            Expression::Holds(call) => {
                let guard = self.guard_call(function, scope, call)?;
                format!("reason_of({guard})")
            }
            Expression::Succeeds(arguments) => self.explain_status(function, scope, arguments)?,
            Expression::Not(inner) => self.explain_not(function, scope, inner)?,
            other => awk_string(&format!("t{}", messages::does_not_hold(&describe(other)))),
        })
    }

    fn explain_not(&mut self, function: &mut Function, scope: &Scope, written: &Spanned<Expression>) -> Code {
        match &written.node {
            Expression::Group(inner) => self.explain_not(function, scope, inner),
            Expression::Not(inner) => self.explain(function, scope, inner),
            Expression::Succeeds(arguments) => self.explain_status(function, scope, arguments),
            other => Ok(awk_string(&format!(
                "t{}",
                messages::must_not_hold(&describe(other))
            ))),
        }
    }

    fn explain_status(&mut self, function: &mut Function, scope: &Scope, arguments: &Arguments) -> Code {
        let (command, limit) = self.asked_command(function, scope, arguments)?;
        Ok(format!("explain_status(place, {command}, {limit})"))
    }

    /// A function of its own that judges a condition, or a guard: what stands where a guard may.
    pub fn judge(&mut self, function: &mut Function, scope: &Scope, test: &Spanned<Test>) -> Code {
        match &test.node {
            Test::Guard(call) => {
                let code = self.guard_call(function, scope, call)?;
                Ok(format!("judged({code})"))
            }
            Test::Condition(condition) => {
                let code = self.verdict_of(scope, condition)?;
                Ok(format!("judged({code})"))
            }
        }
    }

    /// A call that yields a condition's verdict, with the measured reason when it does not hold.
    pub fn verdict_of(&mut self, scope: &Scope, condition: &Spanned<Expression>) -> Code {
        let mut helper = Function::new(&self.functions.name("check", ""));
        let (found, why) = (helper.local("found"), helper.local("why_"));
        let truth = self.truth_at(&mut helper, scope, condition, Polarity::VERDICT)?;
        helper.line(format!("{found} = {truth}"));
        helper.line(format!("if ({found} != \"bno\") return verdict_from({found})"));
        let explained = self.explain(&mut helper, scope, condition)?;
        helper.line(format!("{why} = {explained}"));
        helper.line(format!("if (failed({why})) return {why}"));
        helper.line(format!("return verdict_no({why})"));
        helper.comment = format!("check {}", describe(&condition.node));
        Ok(self.close_helper(helper, scope, ""))
    }

    /// A call of a guard with its arguments.
    pub fn guard_call(&mut self, function: &mut Function, scope: &Scope, call: &GuardCall) -> Code {
        let Some(guard) = self.plan.program.guard(&scope.module, &call.name.node).cloned() else {
            return Err(crate::expand::ExpandError::CannotBeSaid {
                what: format!("the guard `{}`", call.name.node),
                help: "name a guard of the script or its modules".to_owned(),
                at: call.name.span,
            });
        };
        let outer = self.outlines.begin_call();
        let mut codes = self.bound(function, scope, &guard.module, &guard.parameters, &call.arguments)?;
        self.outlines.enter();
        let name = self.guard_function(&guard)?;
        self.outlines.end_call(outer);
        let losing = guard.parameters.iter().position(|it| it.name == LOSING);
        if let Some((at, key)) = losing.zip(scope.stopping.as_ref()) {
            codes[at] = format!("losing_also({}, {}, place)", codes[at], awk_string(key));
        }
        // A guard is not asked when what it is given already fails.
        for code in &mut codes {
            if measures(code) {
                *code = format!("({code})");
            }
        }
        let arguments: String = codes.iter().map(|code| format!(", {code}")).collect();
        Ok(format!("{name}(place{arguments})"))
    }
}
