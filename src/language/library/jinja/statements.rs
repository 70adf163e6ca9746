//! Carries out the tags of a template.

use std::cell::RefCell;
use std::rc::Rc;

use minijinja::machinery::Span;
use minijinja::machinery::ast::{Block, Expr, ForLoop, FromImport, Include, Macro, Stmt};

use super::arguments::Arguments;
use super::data::{Data, Key, Loop, Table, View};
use super::fault::{Fault, FaultKind, Outcome, refuse};
use super::filters::Lookup;
use super::renderer::{Callable, Output, Place, Renderer};
use super::source::{Template, restore_raw};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Flow {
    Next,
    Continue,
    Break,
}

impl<'a> Renderer<'a> {
    pub(super) fn run_template(&self, place: &Place<'a>, output: &mut Output) -> Outcome<()> {
        let mut parent = None;
        for statement in place.template.statements() {
            match (statement, parent) {
                (Stmt::Extends(extends), None) => {
                    let found = self.find_template(place, &extends.name);
                    parent = Some(found.map_err(|fault| place.template.locate(fault, extends.span()))?);
                }
                // Of a template that extends another, only the blocks are written, where the other has them.
                (Stmt::Block(_) | Stmt::EmitExpr(_), Some(_)) => {}
                (_, Some(_)) => _ = self.run(place, statement, &mut Output::default())?,
                (_, None) => _ = self.run(place, statement, output)?,
            }
        }
        let Some(template) = parent else {
            return Ok(());
        };
        let place = Place {
            template,
            lineage: place.lineage.iter().copied().chain([template]).collect(),
            ..place.clone()
        };
        self.nested(|| self.run_template(&place, output))
    }

    fn run_all(&self, place: &Place<'a>, statements: &'a [Stmt<'a>], output: &mut Output) -> Outcome<Flow> {
        for statement in statements {
            let flow = self.run(place, statement, output)?;
            if flow != Flow::Next {
                return Ok(flow);
            }
        }
        Ok(Flow::Next)
    }

    /// The value that statements write.
    fn capture(&self, write: impl FnOnce(&mut Output) -> Outcome<Flow>) -> Outcome<Data> {
        let mut output = Output::default();
        self.nested(|| write(&mut output)).map_err(Fault::hardened)?;
        Ok(output.finish())
    }

    fn run(&self, place: &Place<'a>, statement: &'a Stmt<'a>, output: &mut Output) -> Outcome<Flow> {
        let outcome = match statement {
            Stmt::IfCond(choice) => self.holds(place, &choice.expr).and_then(|holds| {
                self.run_all(
                    place,
                    if holds {
                        &choice.true_body
                    } else {
                        &choice.false_body
                    },
                    output,
                )
            }),
            Stmt::WithBlock(with) => self
                .with(place, &with.assignments)
                .and_then(|inner| self.run_all(&inner, &with.body, output)),
            Stmt::Continue(_) => Ok(Flow::Continue),
            Stmt::Break(_) => Ok(Flow::Break),
            other => self.run_simple(place, other, output).map(|()| Flow::Next),
        };
        outcome.map_err(|fault| place.template.locate(fault, span_of(statement)))
    }

    fn run_simple(&self, place: &Place<'a>, statement: &'a Stmt<'a>, output: &mut Output) -> Outcome<()> {
        match statement {
            Stmt::EmitRaw(raw) if raw.raw.is_empty() => Ok(()),
            Stmt::EmitRaw(raw) => output.write_text(self, &restore_raw(raw.raw)),
            Stmt::EmitExpr(emit) => {
                let place = Place {
                    keeps_backslashes: place.template.file.is_none(),
                    ..place.clone()
                };
                output.write(self, self.evaluate(&place, &emit.expr)?)
            }
            Stmt::ForLoop(each) => self.run_loop(place, each, &self.evaluate(place, &each.iter)?, 0, output),
            Stmt::Set(set) => self.assign(place, &set.target, self.evaluate(place, &set.expr)?),
            Stmt::SetBlock(set) => {
                let mut value = self.capture(|output| self.run_all(&place.inner(), &set.body, output))?;
                if let Some(filter) = &set.filter {
                    value = self.filter_captured(place, filter, value)?;
                }
                self.assign(place, &set.target, value)
            }
            Stmt::FilterBlock(block) => {
                let value = self.capture(|output| self.run_all(&place.inner(), &block.body, output))?;
                output.write(self, self.filter_captured(place, &block.filter, value)?)
            }
            Stmt::Macro(definition) => {
                place.set(definition.name, self.define(place, definition));
                Ok(())
            }
            Stmt::CallBlock(block) => {
                let caller = self.define(place, &block.macro_decl);
                output.write(self, self.call(place, &block.call, Some(caller))?)
            }
            Stmt::Do(call) => self.call(place, &call.call, None).map(drop),
            Stmt::Block(block) => self.run_block(place, block.name, 0, output).map(drop),
            Stmt::Include(include) => self.include(place, include, include.span(), output),
            Stmt::Import(import) => {
                let names = self.import(place, &import.expr, import.span())?;
                self.assign(place, &import.name, Data::Namespace(Rc::new(RefCell::new(names))))
            }
            Stmt::FromImport(import) => self.import_names(place, import, import.span()),
            _ => refuse("this tag is not supported here"),
        }
    }

    fn holds(&self, place: &Place<'a>, condition: &'a Expr<'a>) -> Outcome<bool> {
        let holds = match self.evaluate(place, condition) {
            Ok(Data::Undefined(name)) => Err(Fault::undefined(&name, FaultKind::Undefined)),
            value => value.and_then(|value| value.is_true()),
        };
        holds.map_err(|fault| place.template.locate(fault, condition.span()))
    }

    fn with(&self, place: &Place<'a>, assignments: &'a [(Expr<'a>, Expr<'a>)]) -> Outcome<Place<'a>> {
        let inner = place.inner();
        for (target, value) in assignments {
            self.assign(&inner, target, self.evaluate(place, value)?)?;
        }
        Ok(inner)
    }

    fn assign(&self, place: &Place<'a>, target: &'a Expr<'a>, value: Data) -> Outcome<()> {
        let targets = match target {
            Expr::Var(variable) => {
                place.set(variable.id, value);
                return Ok(());
            }
            Expr::GetAttr(attribute) => {
                let Data::Namespace(names) = self.evaluate(place, &attribute.expr)? else {
                    return refuse("only a `namespace()` can get an attribute");
                };
                names.borrow_mut().insert(attribute.name.into(), value);
                return Ok(());
            }
            Expr::List(list) => &list.items,
            Expr::Tuple(tuple) => &tuple.items,
            _ => return refuse("this cannot be set"),
        };
        let values = self.force(&value)?.items()?;
        if values.len() != targets.len() {
            return refuse(format!(
                "there are {} names for {} values",
                targets.len(),
                values.len()
            ));
        }
        let mut pairs = targets.iter().zip(values);
        pairs.try_for_each(|(target, value)| self.assign(place, target, value))
    }

    fn run_loop(
        &self,
        place: &Place<'a>,
        each: &'a ForLoop<'a>,
        list: &Data,
        depth: usize,
        output: &mut Output,
    ) -> Outcome<()> {
        if let Data::Undefined(name) = list {
            return Err(Fault::undefined(name, FaultKind::Undefined));
        }
        let all = list.items()?;
        let length = all.len();
        let mut items = Vec::new();
        for item in all {
            if let Some(filter) = &each.filter_expr {
                let inner = place.inner();
                self.assign(&inner, &each.target, item.clone())?;
                if !self.holds(&inner, filter)? {
                    continue;
                }
            }
            items.push(item);
        }
        if items.is_empty() {
            return self.run_all(&place.inner(), &each.else_body, output).map(drop);
        }
        let items: Rc<[Data]> = items.into();
        let again = each
            .recursive
            .then(|| self.add_callable(Callable::Loop(each, place.clone(), depth + 1)));
        for (index, item) in items.iter().enumerate() {
            self.spend()?;
            let inner = place.inner();
            let turn = Loop {
                items: items.clone(),
                index,
                depth,
                again,
            };
            inner.set("loop", Data::Loop(Rc::new(turn)));
            self.assign(&inner, &each.target, item.clone())?;
            if self.run_all(&inner, &each.body, output)? == Flow::Break {
                break;
            }
        }
        if list.length()? != length {
            return refuse("the loop changes its own list");
        }
        Ok(())
    }

    fn define(&self, place: &Place<'a>, definition: &'a Macro<'a>) -> Data {
        Data::Callable(self.add_callable(Callable::Macro(definition, place.clone())))
    }

    pub(super) fn call_defined(&self, number: usize, arguments: &mut Arguments) -> Outcome<Data> {
        let callable = self.callables.borrow()[number].clone();
        match callable {
            Callable::Macro(definition, place) => {
                let inner = self.bind(definition, &place, arguments)?;
                self.capture(|output| self.run_all(&inner, &definition.body, output))
            }
            Callable::Loop(each, place, depth) => {
                let list = arguments.required("iterable")?;
                self.capture(|output| {
                    self.run_loop(&place, each, &list, depth, output)
                        .map(|()| Flow::Next)
                })
            }
            Callable::Block(name, place, first) => {
                self.capture(|output| self.run_block(&place, name, first, output))
            }
        }
    }

    fn bind(
        &self,
        definition: &'a Macro<'a>,
        place: &Place<'a>,
        arguments: &mut Arguments,
    ) -> Outcome<Place<'a>> {
        let inner = place.inner();
        let missing = |name: &str| Data::Undefined(format!("`{name}`").into());
        let first_default = definition.args.len() - definition.defaults.len();
        for (index, parameter) in definition.args.iter().enumerate() {
            let Expr::Var(parameter) = parameter else {
                return refuse("a parameter of a macro must be a name");
            };
            let value = match (arguments.take(parameter.id), index.checked_sub(first_default)) {
                (Some(value), _) => value.frozen(),
                (None, Some(index)) => self.evaluate(&inner, &definition.defaults[index])?,
                (None, None) => missing(parameter.id),
            };
            inner.set(parameter.id, value);
        }
        inner.set(
            "caller",
            arguments
                .take_named("caller")
                .unwrap_or_else(|| missing("caller")),
        );
        Ok(inner)
    }

    /// Writes a block as the first template of the lineage has it, from number `first` on.
    fn run_block(
        &self,
        place: &Place<'a>,
        name: &'a str,
        first: usize,
        output: &mut Output,
    ) -> Outcome<Flow> {
        let mut lineage = place.lineage.iter().enumerate().skip(first);
        let found = lineage.find_map(|(number, template)| {
            Some((number, *template, find_block(template.statements(), name)?))
        });
        let Some((number, template, block)) = found else {
            return refuse(format!("no further template has the block `{name}`"));
        };
        let inner = Place {
            template,
            ..place.inner()
        };
        let above = self.add_callable(Callable::Block(name, place.clone(), number + 1));
        inner.set("super", Data::Callable(above));
        self.nested(|| self.run_all(&inner, &block.body, output))
    }

    /// The first of the named templates that exists.
    fn look_for_template(
        &self,
        place: &Place<'a>,
        names: &'a Expr<'a>,
    ) -> Outcome<Result<&'a Template<'a>, Fault>> {
        let names = match self.complete(&self.evaluate(place, names)?)? {
            list @ Data::List(_) => list.items()?,
            single => vec![single],
        };
        for name in &names {
            if let Some(template) = self.load(name.as_text()?, place.template.options)? {
                return Ok(Ok(template));
            }
        }
        let first = names.first().map_or(Ok(""), Data::as_text)?;
        Ok(refuse(format!("there is no template `{first}`")))
    }

    fn find_template(&self, place: &Place<'a>, names: &'a Expr<'a>) -> Outcome<&'a Template<'a>> {
        self.look_for_template(place, names)?
    }

    fn enter(&self, place: &Place<'a>, template: &'a Template<'a>, has_context: bool) -> Place<'a> {
        if has_context {
            Place::top(template, place.view.clone(), Some(place.copy_names()))
        } else {
            Place::top(template, View::Nothing, None)
        }
    }

    fn include(
        &self,
        place: &Place<'a>,
        include: &'a Include<'a>,
        span: Span,
        output: &mut Output,
    ) -> Outcome<()> {
        let template = match self.look_for_template(place, &include.name)? {
            Err(_) if include.ignore_missing => return Ok(()),
            found => found?,
        };
        let inner = self.enter(
            place,
            template,
            place.template.passes_context(span).unwrap_or(true),
        );
        self.nested(|| self.run_template(&inner, output))
    }

    /// The names that a template sets at its top.
    fn import(&self, place: &Place<'a>, name: &'a Expr<'a>, span: Span) -> Outcome<Table> {
        let template = self.find_template(place, name)?;
        let inner = self.enter(
            place,
            template,
            place.template.passes_context(span).unwrap_or(false),
        );
        self.capture(|output| self.run_template(&inner, output).map(|()| Flow::Next))?;
        let names = inner.scope.names.borrow();
        let public = names.iter().filter(|(name, _)| !name.starts_with('_'));
        Ok(public
            .map(|(name, value)| (Key::from(*name), value.clone()))
            .collect())
    }

    fn import_names(&self, place: &Place<'a>, import: &'a FromImport<'a>, span: Span) -> Outcome<()> {
        let names = self.import(place, &import.expr, span)?;
        for (name, alias) in &import.names {
            let Expr::Var(variable) = name else {
                return refuse("only a name can be imported");
            };
            let missing = || Data::Undefined(format!("`{}`", variable.id).into());
            let value = names
                .get(&Key::from(variable.id))
                .cloned()
                .unwrap_or_else(missing);
            self.assign(place, alias.as_ref().unwrap_or(name), value)?;
        }
        Ok(())
    }
}

fn find_block<'a>(statements: &'a [Stmt<'a>], name: &str) -> Option<&'a Block<'a>> {
    statements.iter().find_map(|statement| match statement {
        Stmt::Block(block) if block.name == name => Some(&**block),
        Stmt::Block(block) => find_block(&block.body, name),
        Stmt::IfCond(choice) => {
            find_block(&choice.true_body, name).or_else(|| find_block(&choice.false_body, name))
        }
        Stmt::ForLoop(each) => find_block(&each.body, name),
        _ => None,
    })
}

fn span_of(statement: &Stmt<'_>) -> Span {
    match statement {
        Stmt::Template(node) => node.span(),
        Stmt::EmitExpr(node) => node.span(),
        Stmt::EmitRaw(node) => node.span(),
        Stmt::ForLoop(node) => node.span(),
        Stmt::IfCond(node) => node.span(),
        Stmt::WithBlock(node) => node.span(),
        Stmt::Set(node) => node.span(),
        Stmt::SetBlock(node) => node.span(),
        Stmt::AutoEscape(node) => node.span(),
        Stmt::FilterBlock(node) => node.span(),
        Stmt::Block(node) => node.span(),
        Stmt::Import(node) => node.span(),
        Stmt::FromImport(node) => node.span(),
        Stmt::Extends(node) => node.span(),
        Stmt::Include(node) => node.span(),
        Stmt::Macro(node) => node.span(),
        Stmt::CallBlock(node) => node.span(),
        Stmt::Continue(node) => node.span(),
        Stmt::Break(node) => node.span(),
        Stmt::Do(node) => node.span(),
    }
}
