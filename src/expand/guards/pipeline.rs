use super::encode::awk_string;
use super::function::{Function, uses};
use super::scope::{Code, Scope};
use crate::diagnostic::Spanned;
use crate::evaluate::{describe, is_own_section, sorts_turns};
use crate::expand::ExpandError;
use crate::expand::expander::Expander;
use crate::syntax::{Arguments, Expression, FilterCall, FilterForm, Written};
use crate::value::Type;

impl Expander<'_> {
    /// What comes out of filters.
    pub fn pipe(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        source: String,
        filters: &[Spanned<FilterCall>],
    ) -> Code {
        let mut code = source;
        for chain in filters.chunk_by(|one, two| one.node.is_pure() && two.node.is_pure()) {
            let mut calls = Vec::new();
            for filter in chain {
                if self.plan.program.doubts_rows.contains(&filter.span) {
                    if filter.node.is_pure() {
                        calls.push(("sure_rows", vec!["0".to_owned()]));
                    } else {
                        code = format!("filter_sure_rows({code}, 0)");
                    }
                }
                match &filter.node.form {
                    FilterForm::Where(condition) => code = self.where_call(scope, &code, condition)?,
                    FilterForm::Each(expression) => {
                        let list = self.unless_map(code, filter.node.name.span);
                        code = self.each_call(scope, &list, expression)?;
                    }
                    FilterForm::SortBy(keys) => {
                        let picking_keys = self.plan.program.picking_keys(filter.span, keys);
                        let keys: Vec<String> = keys
                            .iter()
                            .map(|(column, down)| format!("{}{}", if *down { "-" } else { "" }, column.node))
                            .collect();
                        let keys = awk_string(&keys.join("\u{1f}"));
                        calls.push(("sort", vec![keys, "0".to_owned(), picking_keys.to_string()]));
                    }
                    FilterForm::Plain(arguments) => {
                        let arguments = self.filter_arguments(function, scope, &filter.node, arguments)?;
                        let program = &self.plan.program;
                        for (field, pattern) in
                            program.rebuilt_numbers.get(&filter.span).into_iter().flatten()
                        {
                            calls.push(("doubt_zeros", vec![awk_string(field), awk_string(pattern)]));
                        }
                        if let Some(name) = program.conversions.get(&filter.span) {
                            calls.push(("doubt_bool", vec![awk_string(name)]));
                        }
                        let name = if is_own_section(program, filter) {
                            "own_section"
                        } else {
                            &filter.node.name.node
                        };
                        calls.push((name, arguments));
                    }
                }
                if sorts_turns(&self.plan.program, filter) {
                    calls.push(("doubt_sort", vec!["0".to_owned()]));
                }
            }
            code = self.chain_call(code, calls);
        }
        Ok(code)
    }

    fn filter_arguments(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        filter: &FilterCall,
        written: &Arguments,
    ) -> Result<Vec<String>, ExpandError> {
        let known = crate::library::find_filter(&filter.name.node);
        let parameters = known.map_or(&[][..], |filter| filter.parameters);
        let mut arguments = Vec::new();
        let mut words = written.positional.iter();
        for parameter in parameters
            .iter()
            .filter(|it| !matches!(it.kind, crate::library::ParameterKind::SortKeys))
        {
            let given = match parameter.positional {
                true => words.next(),
                false => {
                    let named = written.named.iter().find(|(name, _)| name.node == parameter.name);
                    named.map(|(_, value)| value)
                }
            };
            let argument = match given {
                None => "\"\"".to_owned(),
                Some(word)
                    if self
                        .constant(scope, word)
                        .is_some_and(|it| it.to_string().contains('\0')) =>
                {
                    return Err(ExpandError::CannotBeSaid {
                        what: "a NUL in a filter".into(),
                        help: "pipe the output through `tr '\\\\0' '\\\\n'`, and read it with `lines`".into(),
                        at: word.span,
                    });
                }
                // A bare name among a filter's arguments is a column's name or a word.
                Some(word) => match &word.node {
                    Expression::Name(name) => awk_string(&format!("t{name}")),
                    _ => self.expression(function, scope, word)?,
                },
            };
            arguments.push(argument);
        }
        arguments.push(u8::from(filter.or_none).to_string());
        Ok(arguments)
    }

    /// Calls of filters, with their arguments. If output may be masked, their result must be the same with each secret
    /// in place of the mask.
    fn chain_call(&mut self, source: String, mut calls: Vec<(&str, Vec<String>)>) -> String {
        let chain = |source: &str, calls: &[(&str, Vec<String>)]| {
            calls.iter().fold(source.to_owned(), |code, (name, arguments)| {
                format!("filter_{name}({code}, {})", arguments.join(", "))
            })
        };
        let takes_secret = self
            .plan
            .program
            .parameters
            .iter()
            .any(|it| it.kind == Type::Secret);
        if calls.is_empty() || (!takes_secret && !self.plan.inventory.installation.has_secrets()) {
            return chain(&source, &calls);
        }
        let mut function = Function::new(&self.functions.name("unmasked", ""));
        function.parameters = vec!["table".to_owned()];
        let mut given = vec![source];
        for argument in calls.iter_mut().flat_map(|it| &mut it.1) {
            if !["0", "1", "\"\""].contains(&argument.as_str()) {
                function.parameters.push(format!("given_{}", given.len()));
                given.push(std::mem::replace(argument, format!("given_{}", given.len())));
            }
        }
        function.locals = ["made_", "printed_", "expected_", "index_"]
            .map(str::to_owned)
            .into();
        function.line(format!("made_ = {}", chain("table", &calls)));
        function.line("if (failed(made_) || is_unknown(made_)) return made_");
        function.line("for (index_ = unmasked_forms(table, printed_); index_ > 0; index_--) {");
        function.line("if (!unmasked_forms(made_, expected_)) expected_[index_] = made_");
        function.line(format!(
            "if ({} != expected_[index_]) return hidden_by_mask()",
            chain("printed_[index_]", &calls)
        ));
        function.line("}");
        function.line("return made_");
        "Filters, unless a masked secret changes their result.".clone_into(&mut function.comment);
        format!("{}({})", self.functions.add_helper(function), given.join(", "))
    }

    /// A call of a function that keeps what meets a condition.
    pub fn where_call(&mut self, scope: &Scope, source: &str, condition: &Written) -> Code {
        let mut function = Function::new(&self.functions.name("where", ""));
        function.parameters.push("table".to_owned());
        let (items, kept, index, row, it, truth) = (
            function.local("all_"),
            function.local("kept_"),
            function.local("index_"),
            function.local("row"),
            function.local("it"),
            function.local("truth_"),
        );
        let mut inner = scope.with("it", &it);
        inner.looks_at_rows = true;
        function.line("if (failed(table) || is_unknown(table)) return table");
        self.doubt_header(&mut function, scope, condition);
        function.line(format!("{items} = choices(table)"));
        function.line(format!("if (failed({items})) return {items}"));
        function.line(format!("{kept} = none_of(table)"));
        function.line(format!(
            "for ({index} = 1; {index} <= item_count({items}); {index}++) {{"
        ));
        function.line(format!("{it} = item({items}, {index})"));
        function.line(format!("{row} = {it}"));
        let code = self.truth(&mut function, &inner, condition)?;
        function.line(format!("{truth} = {code}"));
        function.line(format!("if (failed({truth})) return {truth}"));
        function.line(format!("{kept} = keep({kept}, {it}, {truth})"));
        function.line(format!("if (failed({kept}) || is_unknown({kept})) return {kept}"));
        function.line("}");
        function.line(format!("return {kept}"));
        function.comment = format!("where {}", describe(&condition.node));
        Ok(self.close_helper(function, scope, source))
    }

    /// Marks `table` as incomplete if it is a lone header without any column of the condition.
    pub(super) fn doubt_header(&self, function: &mut Function, scope: &Scope, condition: &Written) {
        let names = self.plan.program.compared_columns(&scope.module, condition);
        if !names.is_empty() {
            function.line(format!(
                "table = with_any_column(table, {})",
                awk_string(&names.join(" "))
            ));
        }
    }

    /// A call of a function that yields something for each item or row.
    fn each_call(&mut self, scope: &Scope, source: &str, expression: &Written) -> Code {
        let mut function = Function::new(&self.functions.name("each", ""));
        function.parameters.push("table".to_owned());
        let (list, made, index, row, it, value) = (
            function.local("all_"),
            function.local("made_"),
            function.local("index_"),
            function.local("row"),
            function.local("it"),
            function.local("value_"),
        );
        let mut inner = scope.with("it", &it);
        inner.looks_at_rows = true;
        function.line(format!("{list} = each_item(table)"));
        function.line(format!("if (failed({list}) || is_unknown({list})) return {list}"));
        function.line(format!("{made} = \"L\""));
        function.line(format!(
            "for ({index} = 1; {index} <= item_count({list}); {index}++) {{"
        ));
        function.line(format!("{it} = item({list}, {index})"));
        // An item that is no row lends no names; those of the row around it are still seen.
        let around = if scope.looks_at_rows { "row_around" } else { "\"\"" };
        function.line(format!("{row} = (substr({it}, 1, 1) == \"R\") ? {it} : {around}"));
        let code = self.expression(&mut function, &inner, expression)?;
        function.line(format!("{value} = {code}"));
        function.line(format!("if (failed({value})) return {value}"));
        function.line(format!("{made} = list_add({made}, {value})"));
        function.line("}");
        function.line(format!("return of_rows({made})"));
        function.comment = format!("each {}", describe(&expression.node));
        if scope.looks_at_rows {
            function.parameters.push("row_around".to_owned());
            let call = self.close_helper(function, scope, source);
            return Ok(call.replacen(source, &format!("{source}, row"), 1));
        }
        Ok(self.close_helper(function, scope, source))
    }

    /// Gives a helper function the variables of the place that it uses, and calls it.
    pub fn close_helper(&mut self, mut function: Function, scope: &Scope, source: &str) -> String {
        let body = function.lines.join("\n");
        let captured: Vec<String> = scope
            .locals()
            .into_iter()
            .filter(|name| !function.locals.contains(name) && !function.parameters.contains(name))
            .filter(|name| uses(&body, name))
            .collect();
        function.parameters.extend(captured.clone());
        let mut call = format!("{}(place", self.functions.add_helper(function));
        if !source.is_empty() {
            call.push_str(&format!(", {source}"));
        }
        for name in captured {
            call.push_str(&format!(", {name}"));
        }
        call.push(')');
        call
    }
}
