use super::checker::Checker;
use super::conventions::names_leader;
use super::denied::name_of;
use super::empty_values::{
    note_exception, note_excluded_variable, note_exclusion, note_pattern, note_test_for_empty,
};
use super::error::TypeError;
use super::error::misleading::Misreading;
use super::fit::{are_alike, fits, has_order, is_numeric, is_text, name_type};
use super::hints::READ_NUMBER;
use super::inventory_types::{inventory_type, note_compared};
use super::listed_words::constant_text;
use super::misleading::{compares_constants, find_absorbed, names_value, uses_row};
use super::node_texts::{judge_quoted_node, note_lookup, note_node_text};
use super::number_origin::Origin;
use super::numbers::{find_date, warn_of_order, warn_of_product};
use super::passed_command::bound_values;
use super::text_parts::note_destination;
use super::traced_values::note_use;
use super::value_flow::{Destination, Use};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    ArithmeticOperator, CompareOperator, Expression, Literal, Quantifier, Variable, Written, find_all,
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
        let is_literal = |it: &Written| matches!(it.node.plain_literal(), Some(Literal::Int(_)));
        if operator.node == O::Divide
            && is_literal(left)
            && is_literal(right)
            && right.span.start == left.span.end + 1
        {
            self.warn_misleading(Misreading::TightSlash, left.span.join(right.span));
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
        let (operator, sign) = (operator.node, operator.span);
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
        if result == Some(Type::Nodes) {
            super::lost_order::note_set_operation(self, (left, &one), (operator, sign), right);
        }
        let has_unit = |kind: &Type| matches!(kind, Type::Size | Type::Duration);
        if result.as_ref().is_some_and(has_unit)
            || (operator == O::Multiply && (has_unit(&one) || has_unit(&two)))
        {
            self.scope.origins.insert(sign, Origin::ComputedUnit);
        }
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
        note_lookup(self, left, operator, right);
        let passes_by_difference = match operator.node {
            O::Is | O::In => self.usage.accepts_no,
            O::IsNot | O::NotIn => !self.usage.accepts_no,
            _ => false,
        };
        if passes_by_difference {
            note_exception(self, left, right, right.span);
            note_exception(self, right, left, left.span);
        }
        if !self.rows.is_empty() && compares_constants(&left.node, right) {
            self.warn_misleading(Misreading::QuotedColumn, left.span);
        }
        if expects_plain_text(&left.node, &right.node) {
            note_destination(self, Destination::Comparison, left.span.join(right.span));
        }
        if is_compared_with_itself(self, left, right) {
            self.warn_misleading(Misreading::ComparedWithItself, right.span);
        }
        if matches!(&right.node, Expression::Regex(pattern) if names_value(pattern, &self.scope)) {
            self.warn_misleading(Misreading::ValueInPattern, right.span);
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
            if one == Type::Node && self.inventory.find(&text).is_none() && self.names_set(&text) {
                self.warn_misleading(Misreading::GroupInList, right.span);
            }
            if has_order(&one) || matches!(operator.node, O::Is | O::IsNot) {
                return self.read_compared(&text, &one, right.span);
            }
        }
        let two = self.infer(right);
        if one == Type::Node && two == Type::String && matches!(operator.node, O::Is | O::IsNot) {
            note_use(self, Use::NodeName, right);
        }
        if (is_text(&one) || one == Type::Any)
            && two == Type::Nodes
            && matches!(operator.node, O::Is | O::IsNot)
            && matches!(right.node, Expression::Name(_))
        {
            self.warn_misleading(Misreading::GroupAsText, right.span);
        }
        if let (Type::Node, Expression::Variable(variable), O::Is | O::IsNot) =
            (&one, &right.node, operator.node)
        {
            note_excluded_variable(self, variable);
        }
        if operator.node == O::Matches {
            note_pattern(self, right);
            note_use(self, Use::Pattern, right);
            super::text_edges::note_pattern_edges(self, right);
        }
        let (mut one, mut two) = (one, two);
        if matches!(operator.node, O::Is | O::IsNot) {
            for ((this, its_type), other) in [((left, &one), (right, &two)), ((right, &two), (left, &one))] {
                note_compared(self, this, other);
                note_node_text(self, operator.span, its_type, (other.0, other.1));
                judge_quoted_node(self, this, other);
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
            // A word among others, or in quotes, may be a role that is named like a group.
            let has_only_nodes = items.iter().all(|item| {
                let names_nodes = |it: String| self.inventory.find(&it).is_some() || self.names_set(&it);
                !matches!(item.node, Expression::Text(_))
                    && constant_text(&item.node).is_some_and(names_nodes)
            });
            for item in items {
                let text = constant_text(&item.node);
                match text {
                    Some(text) if is_text(one) || has_order(one) || matches!(one, Type::Node) => {
                        if (*one == Type::Node
                            || has_only_nodes
                            || name_of(&left.node).is_some_and(|it| names_leader(&it)))
                            && self.inventory.find(&text).is_none()
                            && self.names_set(&text)
                        {
                            self.warn_misleading(Misreading::GroupInList, item.span);
                        } else if *one != Type::Any {
                            self.read_compared(&text, one, item.span);
                        }
                    }
                    _ => {
                        let two = self.infer(item);
                        note_node_text(self, operator.span, one, (item, &two));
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
        if *one == Type::Node && two.is_list_of_texts() {
            note_use(self, Use::NodeName, right);
            note_node_text(self, operator.span, one, (right, &Type::String));
        }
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
        self.judge_row_names(condition);
        self.judge_node_filter(&kind, condition);
        if let Some(at) = find_absorbed(&quantifier.node, condition, &|name| self.is_column(name)) {
            self.warn_misleading(Misreading::AbsorbedCondition, at);
        }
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

/// Inside two lists, `it`, `$it` and a bare column all belong to the inner one.
fn is_compared_with_itself(checker: &Checker<'_, '_>, left: &Written, right: &Written) -> bool {
    if matches!((&left.node, &right.node), (Expression::Name(one), Expression::Name(two)) if one == two) {
        return true;
    }
    if checker.rows.len() < 2 || checker.is_built_in {
        return false;
    }
    let is_column = |name: &str| name == "it" || checker.is_column(name);
    let [one, two] = [left, right].map(|side| {
        find_all::<Variable>(side)
            .into_iter()
            .find(|it| it.name.node == "it")
    });
    let are_two_fields = match (one, two) {
        (Some(one), Some(two)) => {
            !one.fields.is_empty() && !two.fields.is_empty() && one.full_name() != two.full_name()
        }
        (None, None) => true,
        (Some(one), None) | (None, Some(one)) => one.fields.last().is_some_and(|field| {
            [left, right]
                .iter()
                .any(|it| matches!(&it.node, Expression::Name(name) if *name != field.node && name != "it"))
        }),
    };
    !are_two_fields && uses_row(left, &is_column) && uses_row(right, &is_column)
}

/// Two texts that are made alike, and a test for the empty one, work with any value in them.
fn expects_plain_text(left: &Expression, right: &Expression) -> bool {
    match (left, right) {
        (_, Expression::Regex(pattern)) => {
            pattern.contains("true") || pattern.contains("false") || pattern.contains('"')
        }
        (Expression::Text(one), Expression::Text(two))
            if one.with_placeholder("$") == two.with_placeholder("$") =>
        {
            false
        }
        _ => constant_text(right).is_none_or(|it| !it.is_empty()),
    }
}

/// The name in `$name`, or in `"$code"`: only the text of a command can be compared.
fn compared_variable<'e>(checker: &Checker<'_, '_>, written: &'e Expression) -> Option<&'e Variable> {
    match written {
        Expression::Variable(variable) => Some(variable),
        Expression::Text(template) => match bound_values(checker, template)[..] {
            [(variable, Type::Command, _)] => Some(variable),
            _ => None,
        },
        _ => None,
    }
}
