//! Rehearsals of faulty runbooks; the test `rehearsal` has more.

mod mistakes;
