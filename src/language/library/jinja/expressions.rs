//! Evaluates the expressions of a template. A result is never lazy itself, but its parts may be.

use std::cell::RefCell;
use std::rc::Rc;

use minijinja::machinery::ast::{
    BinOp, BinOpKind, Call, CallArg, Compare, CompareOpKind, Expr, Filter, Map, Slice, UnaryOpKind,
};
use minijinja::value::ValueKind;

use super::arguments::Arguments;
use super::data::{Data, Key, ListKind, Number, Table};
use super::fault::{Fault, Outcome, refuse};
use super::filters::{Lookup, apply_filter, apply_test, force_entries, is_default, lacks_value, prepare};
use super::methods::{call_method, has_attribute, loop_attribute};
use super::operators::{calculate, contains, count_up, equals, look_up, rank, slice};
use super::print::to_text;
use super::renderer::{Place, Renderer};
use super::source::read_quoted;

impl Lookup for Renderer<'_> {
    fn force(&self, value: &Data) -> Outcome<Data> {
        match value {
            Data::Lazy(lazy) => self.expand(lazy),
            other => Ok(other.clone()),
        }
    }

    fn complete(&self, value: &Data) -> Outcome<Data> {
        self.complete_value(value)
    }

    fn item(&self, value: &Data, key: &Data) -> Outcome<Data> {
        self.spend()?;
        let key = key.clone().defined()?;
        let found = match (value, &key) {
            (Data::Undefined(_), _) => return Ok(value.clone()),
            (Data::Blank | Data::Date(_) | Data::Callable(_), _) => {
                return Err(value.unfit("a list or a table"));
            }
            (Data::Table(table), _) => look_up(table, &key)?.cloned(),
            (Data::Facts(facts), _) => Some(self.variables.fact_in(facts, key.as_text()?)?),
            (Data::Host(host), _) => Some(self.variables.of_host(host, key.as_text()?)),
            (Data::Namespace(names), _) => names.borrow().get(&key.as_key()?).cloned(),
            (Data::Loop(turn), _) => Some(loop_attribute(turn, key.as_text()?)?),
            (Data::List(list), Data::Text(name, _)) if list.kind == ListKind::Group => {
                let index = ["grouper", "list"].iter().position(|known| *known == &**name);
                index.map(|index| list.items.borrow()[index].clone())
            }
            (Data::List(list), Data::Int(index)) => pick(&list.items.borrow(), *index),
            (Data::Text(..), Data::Int(index)) => pick(&value.items()?, *index),
            // This refuses a measured text, which may be meant as an index.
            (Data::List(_) | Data::Text(..), _) if equals(&key, &Data::Int(0))? || key.number().is_some() => {
                return Err(key.unfit("as an index, a whole number"));
            }
            _ => None,
        };
        match (found, &key) {
            (Some(found), _) => self.force(&found),
            (None, Data::Text(name, _)) if has_attribute(value, name) => Err(names_method(name, value)),
            (None, _) => Ok(Data::Undefined(format!("the entry `{}`", to_text(&key)?).into())),
        }
    }
}

fn pick(items: &[Data], index: i128) -> Option<Data> {
    let index = if index < 0 {
        index + items.len() as i128
    } else {
        index
    };
    items.get(usize::try_from(index).ok()?).cloned()
}

fn names_method(name: &str, value: &Data) -> Fault {
    Fault::refusal(format!("`{name}` is a method of {}", value.kind()))
        .with_help("for an entry of that name, write x['NAME']")
}

impl<'a> Renderer<'a> {
    pub(super) fn evaluate(&self, place: &Place<'a>, expression: &'a Expr<'a>) -> Outcome<Data> {
        self.spend()?;
        match expression {
            Expr::Const(constant) => read_constant(&constant.value, place.keeps_backslashes),
            Expr::Var(variable) => {
                let value = place.get(variable.id);
                self.force(&value.unwrap_or_else(|| self.variables.find(&place.view, variable.id)))
            }
            Expr::GetAttr(attribute) => {
                let value = self.evaluate(place, &attribute.expr)?;
                if has_attribute(&value, attribute.name) {
                    return Err(names_method(attribute.name, &value));
                }
                self.item(&value, &Data::text(attribute.name))
            }
            Expr::GetItem(item) => self.item(
                &self.evaluate(place, &item.expr)?,
                &self.evaluate(place, &item.subscript_expr)?,
            ),
            Expr::Slice(part) => self.slice(place, part),
            Expr::UnaryOp(unary) => {
                let value = self.evaluate(place, &unary.expr)?;
                match (&unary.op, value.number()) {
                    (UnaryOpKind::Not, _) => Ok(Data::Bool(!value.is_true()?)),
                    (UnaryOpKind::Neg, Some(Number::Float(number))) => Ok(Data::Float(-number)),
                    (UnaryOpKind::Neg, _) => calculate(BinOpKind::Sub, &Data::Int(0), &value.defined()?),
                }
            }
            Expr::BinOp(binary) => self.binary(place, binary),
            Expr::Compare(chain) => self.compare_chain(place, chain).map(Data::Bool),
            Expr::IfExpr(choice) if self.evaluate(place, &choice.test_expr)?.is_true()? => {
                self.evaluate(place, &choice.true_expr)
            }
            Expr::IfExpr(choice) => match &choice.false_expr {
                Some(otherwise) => self.evaluate(place, otherwise),
                None => Ok(Data::Blank),
            },
            Expr::Filter(filter) => match &filter.expr {
                Some(input) => self.filter(place, filter, self.evaluate(place, input)?),
                None => refuse("this filter has no value"),
            },
            Expr::Test(test) => {
                let value = self.evaluate(place, &test.expr)?;
                apply_test(self, test.name, &value, self.arguments(place, &test.args)?).map(Data::Bool)
            }
            Expr::Call(call) => self.call(place, call, None),
            Expr::List(list) => self.list(place, &list.items, ListKind::Own),
            Expr::Tuple(tuple) => self.list(place, &tuple.items, ListKind::Tuple),
            Expr::Map(map) => self.table(place, map),
        }
    }

    fn evaluate_complete(&self, place: &Place<'a>, expression: &'a Expr<'a>) -> Outcome<Data> {
        self.complete(&self.evaluate(place, expression)?)
    }

    fn list(&self, place: &Place<'a>, items: &'a [Expr<'a>], kind: ListKind) -> Outcome<Data> {
        let items = items.iter().map(|item| self.evaluate(place, item)?.defined());
        Ok(Data::list(items.collect::<Outcome<_>>()?, kind))
    }

    fn table(&self, place: &Place<'a>, map: &'a Map<'a>) -> Outcome<Data> {
        let mut table = Table::default();
        for (key, value) in map.keys.iter().zip(&map.values) {
            table.insert(
                self.evaluate(place, key)?.as_key()?,
                self.evaluate(place, value)?.defined()?,
            );
        }
        Ok(Data::table(table))
    }

    fn slice(&self, place: &Place<'a>, part: &'a Slice<'a>) -> Outcome<Data> {
        let bound = |written: &'a Option<Expr<'a>>| match written
            .as_ref()
            .map(|bound| self.evaluate(place, bound))
            .transpose()?
        {
            None | Some(Data::None) => Ok(None),
            Some(value) => value.as_int().map(Some),
        };
        let value = self.evaluate(place, &part.expr)?;
        slice(
            &value,
            [bound(&part.start)?, bound(&part.stop)?, bound(&part.step)?],
        )
    }

    fn binary(&self, place: &Place<'a>, binary: &'a BinOp<'a>) -> Outcome<Data> {
        let left = self.evaluate(place, &binary.left)?;
        let right = || self.evaluate(place, &binary.right);
        let comparison = match binary.op {
            BinOpKind::ScAnd => return if left.is_true()? { right() } else { Ok(left) },
            BinOpKind::ScOr => return if left.is_true()? { Ok(left) } else { right() },
            BinOpKind::Concat => {
                let parts = [self.complete(&left)?, self.complete(&right()?)?];
                return Data::text([to_text(&parts[0])?, to_text(&parts[1])?].concat()).within_limits();
            }
            BinOpKind::Eq => CompareOpKind::Eq,
            BinOpKind::Ne => CompareOpKind::Ne,
            BinOpKind::Lt => CompareOpKind::Lt,
            BinOpKind::Lte => CompareOpKind::Lte,
            BinOpKind::Gt => CompareOpKind::Gt,
            BinOpKind::Gte => CompareOpKind::Gte,
            BinOpKind::In => CompareOpKind::In,
            // The items of two lists are only put together.
            BinOpKind::Add => return calculate(binary.op, &left.defined()?, &right()?.defined()?),
            operator => return calculate(operator, &self.complete(&left)?, &self.complete(&right()?)?),
        };
        self.compare(&left, comparison, &right()?).map(Data::Bool)
    }

    fn compare_chain(&self, place: &Place<'a>, chain: &'a Compare<'a>) -> Outcome<bool> {
        let mut left = self.evaluate(place, &chain.expr)?;
        for link in &chain.ops {
            let right = self.evaluate(place, &link.expr)?;
            if !self.compare(&left, link.op, &right)? {
                return Ok(false);
            }
            left = right;
        }
        Ok(true)
    }

    fn compare(&self, left: &Data, operator: CompareOpKind, right: &Data) -> Outcome<bool> {
        let left = self.complete(left)?;
        let complete = || self.complete(right);
        let is_inside = || match right {
            Data::Table(_) => contains(right, &left),
            Data::Host(_) | Data::Facts(_) => self.has_entry(right, &left),
            _ => contains(&complete()?, &left),
        };
        Ok(match operator {
            CompareOpKind::Eq => equals(&left, &complete()?)?,
            CompareOpKind::Ne => !equals(&left, &complete()?)?,
            CompareOpKind::Lt => rank(&left, &complete()?)?.is_lt(),
            CompareOpKind::Lte => rank(&left, &complete()?)?.is_le(),
            CompareOpKind::Gt => rank(&left, &complete()?)?.is_gt(),
            CompareOpKind::Gte => rank(&left, &complete()?)?.is_ge(),
            CompareOpKind::In => is_inside()?,
            CompareOpKind::NotIn => !is_inside()?,
        })
    }

    /// Whether a host or a table of facts has a name. One that is set by Jinja2 counts, whatever its value.
    fn has_entry(&self, table: &Data, key: &Data) -> Outcome<bool> {
        let is_missing = matches!(self.item(table, key)?, Data::Undefined(_));
        Ok(match table {
            Data::Host(host) if is_missing => {
                matches!(self.variables.of_host(host, key.as_text()?), Data::Lazy(_))
            }
            _ => !is_missing,
        })
    }

    fn arguments(&self, place: &Place<'a>, written: &'a [CallArg<'a>]) -> Outcome<Arguments> {
        let mut arguments = Arguments::default();
        for argument in written {
            match argument {
                CallArg::Pos(value) => arguments.placed.push_back(self.evaluate(place, value)?),
                CallArg::Kwarg(name, value) => {
                    _ = arguments
                        .named
                        .insert(Key::from(*name), self.evaluate(place, value)?)
                }
                CallArg::PosSplat(list) => arguments
                    .placed
                    .extend(self.evaluate_complete(place, list)?.items()?),
                CallArg::KwargSplat(table) => arguments
                    .named
                    .extend(self.evaluate_complete(place, table)?.as_table()?.clone()),
            }
        }
        Ok(arguments)
    }

    fn filter(&self, place: &Place<'a>, filter: &'a Filter<'a>, value: Data) -> Outcome<Data> {
        let result = match &filter.args[..] {
            // A fallback that is not taken needs no facts and no lookup.
            [CallArg::Pos(fallback), rest @ ..] if is_default(filter.name) => {
                let mut arguments = self.arguments(place, rest)?;
                let is_lacking = lacks_value(&value, arguments.take("boolean"))?;
                arguments.finish()?;
                if is_lacking {
                    self.evaluate(place, fallback)?
                } else {
                    value
                }
            }
            written => apply_filter(self, filter.name, &value, self.arguments(place, written)?)?,
        };
        let result = self.force(&result)?;
        Ok(if filter.name == "list" {
            result
        } else {
            result.frozen()
        })
    }

    /// Applies the filters of a `filter` or `set` block to what the block has written.
    pub(super) fn filter_captured(
        &self,
        place: &Place<'a>,
        filters: &'a Expr<'a>,
        value: Data,
    ) -> Outcome<Data> {
        let Expr::Filter(filter) = filters else {
            return refuse("this is no filter");
        };
        let value = match &filter.expr {
            Some(earlier) => self.filter_captured(place, earlier, value)?,
            None => value,
        };
        self.filter(place, filter, value)
    }

    pub(super) fn call(&self, place: &Place<'a>, call: &'a Call<'a>, caller: Option<Data>) -> Outcome<Data> {
        let read_arguments = || {
            let mut arguments = self.arguments(place, &call.args)?;
            arguments
                .named
                .extend(caller.map(|caller| (Key::from("caller"), caller)));
            Ok::<Arguments, Fault>(arguments)
        };
        let called = match &call.expr {
            Expr::Var(function) if place.get(function.id).is_none() && FUNCTIONS.contains(&function.id) => {
                return call_function(function.id, read_arguments()?);
            }
            Expr::GetAttr(method) => match self.evaluate(place, &method.expr)? {
                names @ Data::Namespace(_) => self.item(&names, &Data::text(method.name))?,
                value => return self.call_method(value, method.name, read_arguments()?),
            },
            other => self.evaluate(place, other)?,
        };
        let number = match &called {
            Data::Callable(number) => Some(*number),
            Data::Loop(turn) => turn.again,
            _ => None,
        };
        let number = number.ok_or_else(|| called.unfit("a macro"))?;
        let mut arguments = read_arguments()?;
        let result = self.call_defined(number, &mut arguments)?;
        arguments.finish().map(|()| result)
    }

    fn call_method(&self, value: Data, name: &str, mut arguments: Arguments) -> Outcome<Data> {
        let keeps_parts = matches!(name, "append" | "get");
        prepare(&mut arguments, |argument| {
            if keeps_parts {
                argument.frozen().defined()
            } else {
                self.complete(argument)
            }
        })?;
        let result = match &value {
            Data::Host(_) | Data::Facts(_) if name == "get" => {
                let key = arguments.required("key")?;
                let default = arguments.take("default").unwrap_or(Data::None);
                if self.has_entry(&value, &key)? {
                    self.item(&value, &key)?
                } else {
                    default
                }
            }
            Data::Table(_) if matches!(name, "items" | "values") => {
                call_method(&force_entries(self, &value)?, name, &mut arguments)?
            }
            Data::List(_) if !keeps_parts => call_method(&self.complete(&value)?, name, &mut arguments)?,
            _ => call_method(&value, name, &mut arguments)?,
        };
        arguments.finish()?;
        self.force(&result)?.frozen().within_limits()
    }
}

const FUNCTIONS: [&str; 3] = ["dict", "namespace", "range"];

fn call_function(name: &str, mut arguments: Arguments) -> Outcome<Data> {
    prepare(&mut arguments, |argument| argument.clone().defined())?;
    if name == "range" {
        let bounds: Vec<i128> = arguments
            .rest()
            .iter()
            .map(Data::as_int)
            .collect::<Outcome<_>>()?;
        let numbers = match bounds[..] {
            [stop] => count_up(0, stop, 1),
            [start, stop] => count_up(start, stop, 1),
            [start, stop, step] => count_up(start, stop, step),
            _ => refuse("`range` takes one to three numbers"),
        };
        arguments.finish()?;
        return Ok(Data::list(
            numbers?.into_iter().map(Data::Int).collect(),
            ListKind::Range,
        ));
    }
    let mut table = match arguments.placed.pop_front() {
        Some(pairs @ Data::List(_)) => pairs.items()?.iter().map(read_pair).collect::<Outcome<Table>>()?,
        Some(table) => table.as_table()?.clone(),
        None => Table::default(),
    };
    // Ansible hands over a copy of each list.
    let copy = |value: Data| match &value {
        Data::List(list) if list.kind == ListKind::Own => {
            Data::list(list.items.borrow().clone(), ListKind::Own)
        }
        _ => value,
    };
    table.extend(
        arguments
            .rest_named()
            .into_iter()
            .map(|(key, value)| (key, copy(value))),
    );
    arguments.finish()?;
    Ok(if name == "dict" {
        Data::table(table)
    } else {
        Data::Namespace(Rc::new(RefCell::new(table)))
    })
}

fn read_pair(pair: &Data) -> Outcome<(Key, Data)> {
    match &pair.items()?[..] {
        [key, value] => Ok((key.as_key()?, value.clone())),
        _ => refuse("a list of pairs is needed"),
    }
}

fn read_constant(value: &minijinja::Value, keeps_backslashes: bool) -> Outcome<Data> {
    let too_large = |_| Fault::refusal("this number is too large");
    match (value.kind(), value.as_str()) {
        (_, Some(text)) => Ok(Data::text(read_quoted(text, keeps_backslashes)?)),
        (ValueKind::Bool, _) => Ok(Data::Bool(value.is_true())),
        (ValueKind::Number, _) if value.is_integer() => {
            value.clone().try_into().map(Data::Int).map_err(too_large)
        }
        (ValueKind::Number, _) => value.clone().try_into().map(Data::Float).map_err(too_large),
        _ => Ok(Data::None),
    }
}
