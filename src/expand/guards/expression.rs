use super::embedding::constant_code;
use super::encode::{awk_string, encode_value};
use super::function::{Function, Stages};
use super::scope::{Code, Scope};
use crate::check::Program;
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{Polarity, describe};
use crate::expand::ExpandError;
use crate::expand::expander::Expander;
use crate::syntax::{
    ArithmeticOperator, CompareOperator, Expression, FilterForm, NodeExpression, Template, TemplatePart,
    Variable,
};
use crate::value::{Type, Value};

impl Expander<'_> {
    /// The value of an expression, as a value, if it hangs on nothing that is measured.
    pub fn constant(&self, scope: &Scope, written: &Spanned<Expression>) -> Option<Value> {
        if !is_computable(&written.node, scope.looks_at_rows) {
            return None;
        }
        let value = self.compute(&scope.known, |evaluator, frame| {
            evaluator.evaluate(frame, written)
        })?;
        value.unsure().is_none().then_some(value)
    }

    /// Code that yields the value of an expression.
    pub fn expression(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        written: &Spanned<Expression>,
    ) -> Code {
        if let Some(value) = self.constant(scope, written)
            && !matches!(value, Value::Regex(_) | Value::Secret(_))
        {
            return Ok(constant_code(self, &value));
        }
        let mut code = self.expression_form(function, scope, written)?;
        if let Some(name) = self.plan.program.conversions.get(&written.span) {
            code = format!("doubt_bool({code}, {})", awk_string(name));
        }
        Ok(self.unless_map(code, written.span))
    }

    pub(super) fn unless_map(&self, code: String, at: Span) -> String {
        match self.plan.program.item_fields.get(&at) {
            Some(fields) => format!("unless_map({code}, {})", awk_string(&fields.join("\u{1f}"))),
            None => code,
        }
    }

    fn expression_form(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        written: &Spanned<Expression>,
    ) -> Code {
        let at = written.span;
        match &written.node {
            Expression::Literal(_) | Expression::Word(_) | Expression::Folded(_) => match &written.node {
                Expression::Folded(text) => Ok(format!("expand_nodes({})", awk_string(text))),
                Expression::Word(word) => Ok(awk_string(&format!("t{word}"))),
                // Every literal is a constant.
                other => Ok(awk_string(&format!("t{}", describe(other)))),
            },
            Expression::Regex(pattern) => {
                self.pattern(pattern, at)?;
                Ok(awk_string(&encode_value(&Value::Regex(pattern.as_str().into()))))
            }
            Expression::Text(template) => self.text(scope, template, "text_add"),
            Expression::Name(name) => self.name(function, scope, name, at),
            Expression::Variable(variable) => self.variable(scope, variable),
            Expression::Call { name, arguments } => self.fact_call(function, scope, &name.node, arguments),
            Expression::List(items) => {
                let mut list = "\"L\"".to_owned();
                for item in items {
                    let code = self.expression(function, scope, item)?;
                    list = format!("list_add({list}, {code})");
                }
                Ok(list)
            }
            Expression::Row(cells) => {
                let mut row = "\"R\"".to_owned();
                for (name, cell) in cells {
                    let code = self.expression(function, scope, cell)?;
                    row = format!("row_add({row}, {}, {code})", awk_string(&name.node));
                }
                Ok(row)
            }
            Expression::Negative(inner) => {
                let inner = self.expression(function, scope, inner)?;
                Ok(format!("negative({inner})"))
            }
            Expression::Arithmetic {
                left,
                operator,
                right,
            } => {
                let name = match operator.node {
                    ArithmeticOperator::Add => "plus",
                    ArithmeticOperator::Subtract => "minus",
                    ArithmeticOperator::Multiply => "times",
                    ArithmeticOperator::Divide => "divided",
                    ArithmeticOperator::Intersect => "intersected",
                };
                let one = self.expression(function, scope, left)?;
                let two = self.expression(function, scope, right)?;
                let two = unless_empty(&self.plan.program, two, right.span);
                Ok(lazily(function, name, &one, &two))
            }
            Expression::Group(inner) => self.expression(function, scope, inner),
            Expression::Pipeline { source, filters } => {
                let output = self.expression(function, scope, source)?;
                let result = self.pipe(function, scope, output.clone(), filters)?;
                Ok(match source.node {
                    Expression::Command(_) => format!("with_cause({result}, {output})"),
                    _ => result,
                })
            }
            Expression::On(on) => self.probe_on(scope, on),
            Expression::Locally(body) => self.body_call(scope, body, "\"@\""),
            Expression::Command(call) => self.probe(function, scope, call),
            _ => self.condition(function, scope, written, Polarity::VERDICT),
        }
    }

    /// Code that yields the input of a command.
    pub fn input_code(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        written: &Spanned<Expression>,
    ) -> Code {
        let code = self.expression(function, scope, written)?;
        let placement = self.plan.program.placements.get(&written.span);
        if placement.is_some_and(|it| it.refuses_mask) {
            return Ok(format!("unmasked({code}, \"input\")"));
        }
        Ok(code)
    }

    /// A text with its values put in, by `text_add` or, for people, by `say_add`.
    pub fn text(&mut self, scope: &Scope, template: &Template, add: &str) -> Code {
        let (mut code, mut stages) = ("\"t\"".to_owned(), Stages::default());
        for (index, part) in template.parts.iter().enumerate() {
            stages.before_part(&mut code);
            let piece = match &part.node {
                TemplatePart::Text(text) => awk_string(&format!("t{text}")),
                TemplatePart::Variable(variable) => {
                    let (program, name) = (&self.plan.program, awk_string(&variable.full_name()));
                    let refuses_row = add == "text_add"
                        && (template.has_dot_after(index) || program.rowless.contains(&part.span));
                    let placement = program.placements.get(&part.span);
                    let needs_text = add == "text_add"
                        && placement.is_some_and(|it| it.needs_text && it.default.as_deref() != Some(""));
                    let needs_bare_line = add == "text_add" && placement.is_some_and(|it| it.needs_bare_line);
                    let mut code = match add {
                        "say_add" if !template.is_json_value(part.span) => self.variable(scope, variable)?,
                        _ => self.variable_in(scope, template, variable, part.span)?,
                    };
                    if add == "text_add" && placement.is_some_and(|it| it.is_joined) {
                        code = format!("one_item({code}, {name})");
                    }
                    if refuses_row {
                        code = format!("no_row({code}, {name})");
                    }
                    if needs_bare_line {
                        code = format!("bare_line({code}, {name})");
                    }
                    if add == "text_add" && placement.is_some_and(|it| it.refuses_mask) {
                        code = format!("unmasked({code}, {name})");
                    }
                    if placement.is_some_and(|it| it.is_input_program) {
                        code = format!("with_pipe_checks({code})");
                    }
                    if placement.is_some_and(|it| it.refuses_brace) {
                        code = format!("without_brace({code}, {name})");
                    }
                    if let Some(placement) =
                        placement.filter(|it| add == "text_add" && it.is_in_line && !it.rules().is_empty())
                    {
                        code = format!("doubt_input({code}, {}, {name})", awk_string(&placement.rules()));
                    }
                    if needs_text {
                        code = format!("in_path({code}, {name})");
                    }
                    code
                }
            };
            code = match (code.as_str(), &part.node) {
                ("\"t\"", TemplatePart::Text(_)) => piece,
                _ => format!("{add}({code}, {piece})"),
            };
        }
        Ok(stages.finish(code))
    }

    /// What is said to a person: an unknown value is shown as such.
    pub fn message(&mut self, function: &mut Function, scope: &Scope, written: &Spanned<Expression>) -> Code {
        match &written.node {
            Expression::Text(template) => self.text(scope, template, "say_add"),
            Expression::Group(inner) => self.message(function, scope, inner),
            _ => {
                let code = self.expression(function, scope, written)?;
                Ok(format!("say_add(\"t\", {code})"))
            }
        }
    }

    /// A bare name: a column, then a fact, a group, a node, a service.
    pub(super) fn name(&mut self, function: &mut Function, scope: &Scope, name: &str, at: Span) -> Code {
        let outer = self.outer_name(scope, name)?;
        if !scope.looks_at_rows {
            return outer.ok_or_else(|| ExpandError::CannotBeSaid {
                what: format!("the name `{name}`"),
                help: "write what it means".to_owned(),
                at,
            });
        }
        self.variables.names.insert(name.to_owned());
        let name = awk_string(name);
        Ok(match outer {
            None => format!("in_row(row, {name})"),
            Some(outer) => {
                let found = function.temporary();
                format!("(({found} = seen(row, {name})) != \"\" ? {found} : {outer})")
            }
        })
    }

    fn outer_name(&mut self, scope: &Scope, name: &str) -> Result<Option<String>, ExpandError> {
        if self
            .plan
            .program
            .names_fact(&scope.module, name, scope.looks_at_rows)
        {
            return self.fact_call(&mut Function::new(""), scope, name, &[]).map(Some);
        }
        let group = self.plan.program.group(&scope.module, name);
        if self.plan.inventory.group(group).is_some() {
            return Ok(Some(format!("group({})", awk_string(group))));
        }
        if let Some(node) = self.plan.inventory.find(name) {
            return Ok(Some(awk_string(&format!("n{node}"))));
        }
        if self.plan.program.service(&scope.module, name).is_some() {
            return Ok(Some(awk_string(&format!("S{name}"))));
        }
        Ok(match name {
            "it" => scope.variable("it").map(str::to_owned),
            _ => None,
        })
    }

    /// `$name`, and what of it.
    pub fn variable(&mut self, scope: &Scope, variable: &Variable) -> Code {
        let name = variable.name.node.as_str();
        let written = Spanned::new(Expression::Variable(variable.clone()), variable.name.span);
        if let Some(value) = self.constant(scope, &written)
            && !matches!(value, Value::Secret(_))
        {
            return Ok(awk_string(&encode_value(&value)));
        }
        let mut code = match (scope.variable(name), name) {
            (Some(code), _) => code.to_owned(),
            (None, "node") => "node_in_hand(place)".to_owned(),
            (None, _) => self.constant_of_module(scope, name, variable.name.span)?,
        };
        for field in &variable.fields {
            self.variables.names.insert(field.node.clone());
            code = format!("field({code}, {})", awk_string(&field.node));
        }
        if let Some(kind) = self.plan.program.typed_variables.get(&variable.name.span) {
            let tag = if *kind == Type::Bool { "b" } else { "i" };
            code = format!("as_typed({code}, {})", awk_string(tag));
        }
        if self.plan.program.one_line.contains(&variable.name.span) {
            code = format!("one_line({code}, {})", awk_string(name));
        }
        Ok(unless_empty(&self.plan.program, code, variable.name.span))
    }

    /// The same for the part of a template at `at`. It is unknown if it is empty beside the `/` of another value.
    pub fn variable_in(&mut self, scope: &Scope, template: &Template, variable: &Variable, at: Span) -> Code {
        let mut code = self.variable(scope, variable)?;
        if template.is_json_value(at) {
            let name = self
                .plan
                .program
                .takes_no_list(template, variable, at)
                .then(|| variable.full_name());
            return Ok(format!(
                "in_json({code}, {})",
                awk_string(&name.unwrap_or_default())
            ));
        }
        let placement = self.plan.program.placements.get(&at);
        if placement.is_some_and(|it| it.doubts_bool) {
            code = format!(
                "doubt_bool({code}, {})",
                awk_string(&format!("${}", variable.full_name()))
            );
        }
        for word in placement.iter().flat_map(|it| &it.sought_words) {
            let name = awk_string(&variable.full_name());
            code = format!("doubt_sought({code}, {}, {name})", awk_string(word));
        }
        if let Some(word) = placement.and_then(|it| it.compared_word.as_ref()) {
            code = format!("unless_padded({code}, {})", awk_string(word));
        }
        if !placement.is_some_and(|it| it.touches_value && it.default.as_deref() != Some("")) {
            return Ok(code);
        }
        let [before, after] = template.values_beside(at).map(|neighbour| match neighbour {
            Some(neighbour) => self.variable(scope, neighbour),
            None => Ok(awk_string("t")),
        });
        Ok(format!(
            "between_values({}, {code}, {}, {})",
            before?,
            after?,
            awk_string(&variable.name.node)
        ))
    }

    fn constant_of_module(&mut self, scope: &Scope, name: &str, at: Span) -> Code {
        if let Some(setting) = self
            .plan
            .program
            .setting(&scope.module, name, &self.plan.inventory)
        {
            return Ok(self.setting_code(setting));
        }
        let Some(constant) = self.plan.program.constant(&scope.module, name).cloned() else {
            if let Some(text) = self.plan.inventory.variables.get(name) {
                return Ok(format!("(\"t\" {})", self.variable_code(name, text, None)));
            }
            return Err(ExpandError::CannotBeSaid {
                what: format!("`${name}`"),
                help: "give it a value first".to_owned(),
                at,
            });
        };
        // A function of its own: the value is measured where it stands.
        let mut function = Function::new(&self.functions.name("constant", name));
        let code = self.expression(&mut function, &Scope::fresh(&constant.module), &constant.value)?;
        function.line(format!("return {code}"));
        let call = format!("{}(\"\")", function.name);
        self.functions.add(function);
        Ok(call)
    }

    /// The nodes that a written set means: `N` and their names.
    pub fn nodes(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        written: &Spanned<NodeExpression>,
    ) -> Code {
        if let Some(nodes) = self.constant_nodes(scope, written) {
            return Ok(awk_string(&encode_value(&Value::Nodes(nodes))));
        }
        Ok(match &written.node {
            NodeExpression::Name(name) => {
                let code = self.name(function, scope, name, written.span)?;
                let code = unless_empty(&self.plan.program, code, written.span);
                format!("as_nodes({code}, {})", awk_string(name))
            }
            NodeExpression::Folded(text) | NodeExpression::Quoted(text) => {
                format!("expand_nodes({})", awk_string(text))
            }
            NodeExpression::Value(variable) => {
                let mut code = self.variable(scope, variable)?;
                if self.plan.program.serial_lists.contains(&written.span) {
                    code = format!("doubt_order({code})");
                }
                format!("as_nodes({code}, {})", awk_string(&variable.name.node))
            }
            NodeExpression::Expression(expression) => {
                let code = self.expression(function, scope, expression)?;
                let code = unless_empty(&self.plan.program, code, expression.span);
                format!("as_nodes({code}, \"this set of nodes\")")
            }
            NodeExpression::Combined {
                left,
                operator,
                right,
            } => {
                let (left, right) = (
                    self.nodes(function, scope, left)?,
                    self.nodes(function, scope, right)?,
                );
                let name = match operator {
                    ArithmeticOperator::Subtract => "nodes_difference",
                    ArithmeticOperator::Intersect => "nodes_intersection",
                    _ => "nodes_union",
                };
                lazily(function, name, &left, &right)
            }
            NodeExpression::Where { nodes, condition } => {
                let nodes = self.nodes(function, scope, nodes)?;
                self.where_call(scope, &nodes, condition)?
            }
        })
    }

    /// The nodes of a written set that hangs on nothing that is measured, or that roles change.
    pub fn constant_nodes(
        &self,
        scope: &Scope,
        written: &Spanned<NodeExpression>,
    ) -> Option<crate::inventory::NodeSet> {
        if scope.looks_at_rows {
            return None;
        }
        self.compute(&scope.known, |evaluator, frame| evaluator.nodes(frame, written))
    }

    /// A regular expression as every awk reads it.
    pub fn pattern(&self, pattern: &str, at: Span) -> Code {
        crate::library::write_extended(pattern).map_err(|why| ExpandError::Pattern {
            pattern: pattern.to_owned(),
            why,
            at,
        })
    }
}

/// The code of a value that is unknown if it is empty at a place where that would mean something else.
fn unless_empty(program: &Program, code: String, at: Span) -> String {
    let Some((meaning, name)) = program.nonempty.get(&at) else {
        return code;
    };
    let why = awk_string(&meaning.describe(name));
    format!("nonempty({code}, {why}, {})", u8::from(meaning.covers_lists()))
}

/// A call with two arguments of which the right one may measure: only when the left one did not fail.
pub(crate) fn lazily(function: &mut Function, name: &str, left: &str, right: &str) -> String {
    if !measures(right) {
        return format!("{name}({left}, {right})");
    }
    let first = function.temporary();
    format!("(failed({first} = {left}) ? {first} : {name}({first}, {right}))")
}

/// Whether evaluating a code may ask something.
pub(crate) fn measures(code: &str) -> bool {
    [
        "fact_",
        "guard_",
        "probe_value(",
        "succeeds(",
        "on_",
        "where_",
        "each_",
        "body_",
        "counted_",
        "constant_",
    ]
    .iter()
    .any(|name| code.contains(name))
}

/// Whole seconds of a length of time, rounded up.
pub(crate) fn whole_seconds(value: &Value) -> Option<u64> {
    match value.plain() {
        Value::Duration(length) => Some(length.as_secs() + u64::from(length.subsec_millis() > 0)),
        _ => None,
    }
}

/// The comparing functions of the awk library.
pub(crate) fn compare_function(operator: CompareOperator) -> &'static str {
    match operator {
        CompareOperator::Is => "is",
        CompareOperator::IsNot => "is_not",
        CompareOperator::AtLeast => "at_least",
        CompareOperator::AtMost => "at_most",
        CompareOperator::MoreThan => "more_than",
        CompareOperator::LessThan => "less_than",
        CompareOperator::In => "is_in",
        CompareOperator::NotIn => "not_in",
        CompareOperator::Matches => "matches",
    }
}

/// Whether an expression may be computed before the run: nothing in it asks, and no row lends it names.
pub(super) fn is_computable(expression: &Expression, looks_at_rows: bool) -> bool {
    let inner = |written: &Spanned<Expression>| is_computable(&written.node, looks_at_rows);
    match expression {
        Expression::Literal(_) | Expression::Word(_) | Expression::Folded(_) | Expression::Variable(_) => {
            true
        }
        Expression::Text(_) => true,
        Expression::Name(_) => !looks_at_rows,
        Expression::List(items) => items.iter().all(inner),
        Expression::Group(one) | Expression::Negative(one) | Expression::Not(one) => inner(one),
        Expression::Arithmetic { left, right, .. }
        | Expression::And(left, right)
        | Expression::Or(left, right) => inner(left) && inner(right),
        Expression::Compare { left, right, .. } => {
            inner(left) && (matches!(right.node, Expression::Regex(_)) || inner(right))
        }
        Expression::Pipeline { source, filters } => {
            inner(source)
                && filters.iter().all(|filter| match &filter.node.form {
                    // It would drop what is only unknown before the run.
                    FilterForm::Plain(_) if filter.node.name.node == "known" => false,
                    FilterForm::Plain(arguments) => {
                        let named = arguments.named.iter().map(|(_, value)| value);
                        let is_word = |word: &Spanned<Expression>| {
                            matches!(word.node, Expression::Name(_) | Expression::Regex(_)) || inner(word)
                        };
                        arguments.positional.iter().chain(named).all(is_word)
                    }
                    FilterForm::SortBy(_) => true,
                    _ => false,
                })
        }
        _ => false,
    }
}
