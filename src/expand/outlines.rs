//! The commands that a value of type `command` may be. An outline is such a text, with a mark for each of its values.

use std::mem::take;

use crate::syntax::Expression;
use crate::value::Value;

/// Outlines, each with the parameter that gets it.
pub(crate) type Passed = Vec<(Option<String>, String)>;

#[derive(Default)]
pub(crate) struct Outlines {
    /// Whether some value of type `command` stands inside another command.
    pub are_needed: bool,
    /// Those of the runbook, verb, guard or fact that is being written.
    pub received: Passed,
    /// Those of the call that is being written.
    pub passed: Passed,
    /// The other parameters of the runbook, with the values that the script begins with.
    pub defaults: Vec<(String, Value)>,
}

impl Outlines {
    /// A name from `let` or `for` may stand for any of the parameters.
    pub fn of(&self, name: &str) -> Vec<String> {
        let is_own = |parameter: &Option<String>| parameter.as_deref() == Some(name);
        let is_parameter = self.received.iter().any(|it| is_own(&it.0));
        let found = self.received.iter().filter(|it| !is_parameter || is_own(&it.0));
        found.map(|it| it.1.clone()).collect()
    }

    pub fn pass(&mut self, outline: String) {
        let entry = (None, outline);
        if self.are_needed && !self.passed.contains(&entry) {
            self.passed.push(entry);
        }
    }

    /// Forwards the commands that this argument may refer to.
    pub fn pass_on(&mut self, argument: &Expression) {
        let name = match argument {
            Expression::Variable(variable) => &variable.name.node,
            _ => "",
        };
        for outline in self.of(name) {
            self.pass(outline);
        }
    }

    /// Assigns the outlines of the current argument to its parameter.
    pub fn end_argument(&mut self, parameter: &str) {
        for (name, _) in &mut self.passed {
            name.get_or_insert_with(|| parameter.to_owned());
        }
    }

    /// Returns what `end_call` restores.
    pub fn begin_call(&mut self) -> [Passed; 2] {
        [self.received.clone(), take(&mut self.passed)]
    }

    /// Goes from the arguments of a call to its body.
    pub fn enter(&mut self) {
        self.received = take(&mut self.passed);
    }

    pub fn end_call(&mut self, outer: [Passed; 2]) {
        [self.received, self.passed] = outer;
    }

    /// What sets apart the functions of one fact or guard.
    pub fn key(&self) -> String {
        self.received.iter().map(|it| format!(" {it:?}")).collect()
    }
}
