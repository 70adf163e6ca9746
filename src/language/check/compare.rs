use super::checker::Checker;
use super::empty_values::{
    note_exception, note_excluded_variable, note_exclusion, note_pattern, note_test_for_empty,
};
use super::error::TypeError;
use super::fit::{are_alike, fits, has_order, is_numeric, is_text, name_type};
use super::hints::READ_NUMBER;
use super::inventory_types::{inventory_type, note_compared};
use super::lints::numbers::{find_date, warn_of_order, warn_of_product};
use super::lints::{Misreading, compares_constants, is_quoted_node};
use super::listed_words::constant_text;
use super::on_tables;
use super::scope::Origin;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    ArithmeticOperator, CompareOperator, Expression, Literal, Quantifier, Variable, Written,
};
use crate::value::{Type, read_version};

impl Checker<'_, '_> {
    pub(super) fn arithmetic(
        &mut self,
        left: &Written,
        operator: &Spanned<ArithmeticOperator>,
        right: &Written,
    ) -> Type {
        use ArithmeticOperator as O;
        self.findings
            .push_value(find_date(left, operator, right, &mut self.scope.origins));
        let (one, two) = (self.infer(left), self.infer(right));
        self.pass_on_order(left);
        self.pass_on_order(right);
        let is_number = |kind: &Type| matches!(kind, Type::Int | Type::Number);
        let is_whole = |kind: &Type| matches!(kind, Type::Int | Type::Any);
        // Of two sizes or durations, the quotient is a whole number, too.
        if operator.node == O::Divide
            && ((is_whole(&one) && is_whole(&two)) || (one == two && one != Type::Number))
        {
            self.scope.origins.insert(operator.span, Origin::Quotient);
        }
        if operator.node == O::Multiply {
            self.findings
                .push_value(warn_of_product(left, right, &self.scope));
            let is_factor = |it: &Written| matches!(it.node, Expression::Literal(Literal::Int(..=10)));
            let is_share =
                (is_whole(&one) && two == Type::Percent) || (one == Type::Percent && is_whole(&two));
            let amount = |it: &Written| {
                self.declared
                    .hints
                    .text_at(it.span)?
                    .trim_end_matches('%')
                    .parse::<f64>()
                    .ok()
            };
            let exceeds_whole = amount(left)
                .zip(amount(right))
                .is_some_and(|(one, two)| one * two > 100.0);
            if is_share && (exceeds_whole || !(is_factor(left) || is_factor(right))) {
                self.warn_misleading(Misreading::PercentOfNumber, operator.span);
            }
        }
        let is_set = |kind: &Type| match kind {
            Type::Node | Type::Nodes => true,
            Type::List(inner) => matches!(**inner, Type::Node | Type::Nodes | Type::Any),
            _ => false,
        };
        let operator = operator.node;
        if operator == O::Subtract && is_set(&one) {
            note_exclusion(self, right);
        }
        let result = match (&one, operator, &two) {
            (Type::Any, _, Type::Any) => Some(Type::Any),
            (one, O::Add | O::Subtract | O::Intersect, two)
                if (is_set(one) || is_set(two)) && fits(one, &Type::Nodes) && fits(two, &Type::Nodes) =>
            {
                Some(Type::Nodes)
            }
            (Type::List(items), O::Add, Type::List(others)) => {
                let items = if items == others {
                    (**items).clone()
                } else {
                    Type::Any
                };
                Some(Type::List(Box::new(items)))
            }
            (Type::Any, _, other) | (other, _, Type::Any) if is_measure(other) => Some(Type::Any),
            (Type::Int, O::Add | O::Subtract | O::Multiply | O::Divide, Type::Int) => Some(Type::Int),
            (one, O::Add | O::Subtract | O::Multiply | O::Divide, two)
                if is_number(one) && is_number(two) =>
            {
                Some(Type::Number)
            }
            (Type::Duration | Type::Size | Type::Percent, O::Add | O::Subtract, same) if *same == one => {
                Some(one.clone())
            }
            (Type::Duration | Type::Size | Type::Percent, O::Divide, same) if *same == one => Some(Type::Int),
            (Type::Duration | Type::Size | Type::Percent, O::Multiply | O::Divide, Type::Int) => {
                Some(one.clone())
            }
            (Type::Int, O::Multiply, Type::Duration | Type::Size | Type::Percent) => Some(two.clone()),
            (Type::Size, O::Multiply, Type::Percent) | (Type::Percent, O::Multiply, Type::Size) => {
                Some(Type::Size)
            }
            _ => None,
        };
        result.unwrap_or_else(|| {
            let help = if is_measure(&one) && is_measure(&two) {
                Some(
                    "check the units: for example, `5` is a number, `5m` is a duration and `5MB` is a size"
                        .to_owned(),
                )
            } else if let Some(text) = [(&one, &two, left), (&two, &one, right)]
                .into_iter()
                .find_map(|(own, other, written)| (is_text(own) && *other == Type::Int).then_some(written))
            {
                let line = self
                    .declared
                    .hints
                    .write_instead(text.span, |text| format!("({text} | {READ_NUMBER})"));
                line.map(|line| format!("to read the text as a number, {line}"))
            } else if is_text(&one) && is_text(&two) && operator != O::Add {
                Some(format!("read each text as a number: `(… | {READ_NUMBER})`"))
            } else if (is_text(&one) || is_text(&two)) && operator != O::Add {
                Some(format!("read the text as a number: `(… | {READ_NUMBER})`"))
            } else if is_text(&one) || is_text(&two) {
                Some("join strings by interpolation: \"$one$two\"".to_owned())
            } else if matches!((&one, &two), (Type::List(_), Type::List(_))) && operator == O::Subtract {
                Some("remove items with `$all | where it not in $others`".to_owned())
            } else if matches!(one, Type::Table(_) | Type::List(_))
                || matches!(two, Type::Table(_) | Type::List(_))
            {
                Some("count it first: `(… | count)`".to_owned())
            } else {
                None
            };
            self.findings.push(TypeError::CannotCalculate {
                left: name_type(&one),
                right: name_type(&two),
                operator: operator.sign(),
                left_at: left.span,
                right_at: right.span,
                help,
            });
            Type::Any
        })
    }

    pub(super) fn compare(&mut self, left: &Written, operator: &Spanned<CompareOperator>, right: &Written) {
        use CompareOperator as O;
        let words = operator.node.words();
        let one = self.infer_denied(left, super::denied::denies(operator.node, &right.node));
        if let Some(variable) = compared_variable(self, &left.node)
            && constant_text(&right.node).is_some_and(|it| it.is_empty())
        {
            note_test_for_empty(self, variable);
        }
        let passes_by_difference = match operator.node {
            O::Is | O::In => self.accepts_no,
            O::IsNot | O::NotIn => !self.accepts_no,
            _ => false,
        };
        if passes_by_difference {
            note_exception(self, left, right);
            note_exception(self, right, left);
        }
        if !self.rows.is_empty() && compares_constants(&left.node, right) {
            self.warn_misleading(Misreading::QuotedColumn, left.span);
        }
        if matches!(operator.node, O::In | O::NotIn) {
            return self.compare_in(&one, left, operator, right);
        }
        // A constant text is read as what stands on the other side.
        if let Some(text) = constant_text(&right.node)
            && !matches!(
                one,
                Type::Any | Type::Table(_) | Type::Row(_) | Type::List(_) | Type::Secret | Type::Truth
            )
            && operator.node != O::Matches
        {
            if let Expression::Text(template) = &right.node {
                self.template(template);
            }
            if has_order(&one) || matches!(operator.node, O::Is | O::IsNot) {
                return self.read_compared(&text, &one, right.span);
            }
        }
        let two = self.infer(right);
        if let (Type::Node, Expression::Variable(variable), O::Is | O::IsNot) =
            (&one, &right.node, operator.node)
        {
            note_excluded_variable(self, variable);
        }
        if operator.node == O::Matches {
            note_pattern(self, right);
        }
        let (mut one, mut two) = (one, two);
        if matches!(operator.node, O::Is | O::IsNot) {
            for (this, other) in [(left, (right, &two)), (right, (left, &one))] {
                note_compared(self, this, other);
                if *other.1 != Type::Node && is_quoted_node(&this.node, &other.0.node) {
                    self.warn_misleading(Misreading::QuotedNode, this.span);
                }
            }
        } else if operator.node != O::Matches && one == Type::String && two == Type::String {
            one = note_compared(self, left, (right, &two)).unwrap_or(one);
            two = note_compared(self, right, (left, &one)).unwrap_or(two);
        }
        let [left_type, right_type] = [left, right].map(|it| inventory_type(self, it));
        self.findings.push_value(warn_of_order(
            [
                (left, left_type.as_ref().unwrap_or(&one)),
                (right, right_type.as_ref().unwrap_or(&two)),
            ],
            operator.node,
            &self.scope,
        ));
        let (fine, help) = match operator.node {
            O::Is | O::IsNot if on_tables::have_other_nodes(&left.node, &right.node, self) => {
                (false, Some(on_tables::HELP.to_owned()))
            }
            O::Is | O::IsNot => (are_alike(&one, &two), None),
            O::Matches => (
                (is_text(&one)
                    || matches!(
                        one,
                        Type::Any | Type::Node | Type::Version | Type::Int | Type::Number
                    ))
                    && matches!(two, Type::Regex | Type::Any | Type::String),
                Some("write a regular expression between slashes: `matches /…/`".to_owned()),
            ),
            _ => {
                let same = one == two
                    || (is_numeric(&one) && is_numeric(&two))
                    || one == Type::Any
                    || two == Type::Any;
                let read = (is_text(&one) && has_order(&two)) || (is_text(&two) && has_order(&one));
                let help = match (&one, &two) {
                    (Type::Table(_) | Type::List(_), _) | (_, Type::Table(_) | Type::List(_)) => {
                        Some("to compare the number of items, write `(… | count)`".to_owned())
                    }
                    (one, two) if is_measure(one) && is_measure(two) => {
                        Some("both values must be of the same kind: `5` is a number, `5m` is a duration and `5MB` is a size".to_owned())
                    }
                    (one, two) if is_text(one) && is_text(two) => {
                        Some(format!("read one side as a number: `(… | {READ_NUMBER})`"))
                    }
                    _ => None,
                };
                (read || (same && has_order(&one) && has_order(&two)), help)
            }
        };
        if !fine && one != Type::Secret && two != Type::Secret {
            self.cannot_compare(&one, left, words, &two, right, help);
        }
    }

    /// Reads a constant text as the type that it is compared with. `2.10` may be a version.
    fn read_compared(&mut self, text: &str, kind: &Type, at: Span) {
        if *kind != Type::Number || read_version(text).is_err() {
            self.read_constant(text, kind, "this value", at);
        }
    }

    fn compare_in(
        &mut self,
        one: &Type,
        left: &Written,
        operator: &Spanned<CompareOperator>,
        right: &Written,
    ) {
        let words = operator.node.words();
        if let Expression::List(items) = &right.node {
            for item in items {
                let text = constant_text(&item.node);
                match text {
                    Some(text) if is_text(one) || has_order(one) || matches!(one, Type::Node) => {
                        if *one != Type::Any {
                            self.read_compared(&text, one, item.span);
                        }
                    }
                    _ => {
                        let two = self.infer(item);
                        let two = if let Type::List(inner) = two { *inner } else { two };
                        if !are_alike(one, &two) {
                            self.cannot_compare(one, left, words, &two, item, None);
                        }
                    }
                }
            }
            return;
        }
        let two = self.infer(right);
        let fine = match &two {
            Type::Any => true,
            Type::List(inner) => are_alike(one, inner),
            Type::Nodes | Type::Node => fits(one, &Type::Nodes),
            _ => false,
        };
        if !fine {
            let help = match &two {
                Type::Table(_) => Some("select one column: `… | get COLUMN`".to_owned()),
                Type::List(_) | Type::Nodes | Type::Node => None,
                _ => Some("write a list: `in [a b]`".to_owned()),
            };
            self.cannot_compare(one, left, words, &two, right, help);
        }
    }

    pub(super) fn cannot_compare(
        &mut self,
        one: &Type,
        left: &Spanned<Expression>,
        operator: &'static str,
        two: &Type,
        right: &Spanned<Expression>,
        help: Option<String>,
    ) {
        self.findings.push(TypeError::CannotCompare {
            left: name_type(one),
            right: name_type(two),
            operator,
            left_at: left.span,
            right_at: right.span,
            help,
        });
    }

    pub(super) fn quantified(
        &mut self,
        quantifier: &Spanned<Quantifier>,
        table: &Written,
        condition: &Written,
    ) {
        match &quantifier.node {
            Quantifier::Exactly(number) | Quantifier::AtLeast(number) | Quantifier::AtMost(number) => {
                let kind = self.infer(number);
                if !matches!(kind, Type::Int | Type::Percent | Type::Any) {
                    self.wrong_type("the count", "a number", &kind, number.span, None);
                }
            }
            Quantifier::All | Quantifier::None | Quantifier::Some => {}
        }
        let kind = self.infer(table);
        super::item_fields::note_item_fields(self, &kind, table.span, &**condition);
        let mark = self.scope.mark();
        let has_rows = self.enter_rows(&kind, table.span);
        if !has_rows {
            self.wrong_type("the value after `of`", "a table", &kind, table.span, None);
        }
        self.condition(condition);
        self.rows.pop();
        self.scope.close(mark);
    }
}

/// Whether it is a number with or without a unit.
fn is_measure(kind: &Type) -> bool {
    matches!(
        kind,
        Type::Int | Type::Number | Type::Duration | Type::Size | Type::Percent
    )
}

/// The name in `$name`, or in `"$code"`: only the text of a command can be compared.
fn compared_variable<'e>(checker: &Checker<'_, '_>, written: &'e Expression) -> Option<&'e Variable> {
    match written {
        Expression::Variable(variable) => Some(variable),
        Expression::Text(template) => match &template.parts[..] {
            [
                Spanned {
                    node: crate::syntax::TemplatePart::Variable(variable),
                    ..
                },
            ] => {
                let binding = checker.scope.get(&variable.name.node)?;
                (binding.kind == Type::Command).then_some(variable)
            }
            _ => None,
        },
        _ => None,
    }
}
