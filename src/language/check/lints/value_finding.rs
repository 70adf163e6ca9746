//! Numbers that may not mean what they seem to.

use miette::Diagnostic;
use thiserror::Error;

use crate::diagnostic::Span;

#[derive(Debug, Error, Diagnostic)]
pub(in crate::check) enum ValueFinding {
    #[error("this looks like a date or a name, but would be calculated")]
    #[diagnostic(
        code(check::unquoted_date),
        help("put it in quotes, as in \"2024-01-05\"; to subtract, put spaces around each `-`")
    )]
    UnquotedDate {
        #[label("no spaces around `-`")]
        at: Span,
    },
    #[error("this division drops its remainder before the multiplication")]
    #[diagnostic(
        code(check::whole_quotient),
        severity(Warning),
        help(
            "multiply first: `a * c / b`; if the remainder is to be dropped, name the quotient with `let` first"
        )
    )]
    EarlyDivision {
        #[label("gives a whole number")]
        at: Span,
    },
    #[error("a division that drops its remainder stands where a fraction may be meant")]
    #[diagnostic(
        code(check::whole_quotient),
        severity(Warning),
        help(
            "keep the fraction with `a * 1.0 / b`, or compare whole numbers, as in `a * 100 / b less than 80`"
        )
    )]
    WholeQuotient {
        #[label("a whole number")]
        at: Span,
    },
    #[error("nothing says whether this is a fraction or a version")]
    #[diagnostic(
        code(check::fraction_or_version),
        severity(Warning),
        help(
            "the run stops where the two differ, as for 2.10 and 2.9. Write a version with three parts, as in 2.9.0; \
             declare a fraction, as in `param limit: number = 0.25` or `match \"{{load: number}}\"`"
        )
    )]
    FractionOrVersion {
        #[label("has no declared type")]
        at: Span,
    },
    #[error("the inventory writes `{name}` as {spelling}, which Ansible reads as {value}")]
    #[diagnostic(
        code(check::inventory_number),
        severity(Warning),
        help("in the inventory, write \"{spelling}\" in quotes to keep it, or write {value}")
    )]
    InventoryNumber {
        name: String,
        spelling: String,
        value: String,
        #[label("this is {value}")]
        at: Span,
    },
}
