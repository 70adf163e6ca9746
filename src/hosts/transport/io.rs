use super::{Clock, Person, Transport};

/// What a run reaches the outside through: commands, time, and the person.
#[derive(Clone, Copy)]
pub struct Io<'a> {
    /// Carries commands out.
    pub transport: &'a dyn Transport,
    /// Tells and passes time.
    pub clock: &'a dyn Clock,
    /// Answers questions.
    pub person: &'a dyn Person,
}
