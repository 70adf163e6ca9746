//! Keeps those rules of a place that a value of this type and origin can break. Any other would only lengthen a script.

use super::checker::Checker;
use super::misleading_shell::prints_json;
use super::process_search::sought_words;
use super::scope::{Provenance, Role};
use crate::syntax::Variable;
use crate::value::{Echo, Hazard, Placement, Type};

pub(super) fn narrow_rules(
    checker: &Checker<'_, '_>,
    placement: &mut Placement,
    (variable, kind): (&Variable, &Type),
    provenance: Provenance,
    text: &str,
) {
    let item = if let Type::List(inner) = kind { inner } else { kind };
    let is_meant = provenance == Provenance::Written && placement.hazard == Some(Hazard::SecondShell);
    let is_text = matches!(item, Type::String | Type::Path | Type::Any);
    placement.hazard.take_if(|it| {
        is_meant
            || (!matches!(it, Hazard::Quotes | Hazard::Arithmetic)
                && matches!(kind, Type::Int | Type::Node | Type::Command))
    });
    placement.needs_item &= matches!(kind, Type::List(_) | Type::Any);
    placement.is_joined &= matches!(kind, Type::List(_) | Type::Any);
    // An empty pattern matches every line.
    let is_parameter = checker
        .scope
        .get(&variable.name.node)
        .is_some_and(|it| it.role == Role::Parameter);
    placement.needs_text |= placement.is_whole_pattern && !is_parameter && *kind == Type::String;
    placement.needs_text &= provenance == Provenance::Measured && (is_text || *kind == Type::Nodes);
    placement.needs_one_line &= provenance == Provenance::Measured
        && is_text
        && !(placement.is_loop && matches!(kind, Type::List(_)));
    placement.needs_bare_line &= provenance == Provenance::Measured && is_text;
    placement.touches_value &= provenance == Provenance::Measured && is_text;
    let is_measured_text = provenance == Provenance::Measured && *kind == Type::String;
    placement.refuses_assignments = is_measured_text && placement.is_among_assignments;
    placement.refuses_options = is_measured_text && placement.is_among_options;
    placement.refuses_wildcard &= is_measured_text;
    placement.refuses_pattern = placement.names_file
        && is_text
        && checker.may_name_several(variable, kind, provenance, placement.may_be_missing);
    placement.refuses_bool = *kind == Type::Any && prints_json(text);
    // A mask may be shown.
    placement.refuses_mask &= placement.echo != Echo::Plain || text.replace(">&2", "").contains(['>', '|']);
    placement.meets_login_shell &= provenance != Provenance::Written && is_text;
    placement.may_be_evaluated &= provenance != Provenance::Written && is_text;
    if !is_text || provenance == Provenance::Written {
        placement.echo = Echo::Own;
    }
    placement.may_become_syntax &= *kind != Type::Command;
    placement.decides_checks &= (is_text || matches!(item, Type::Choice(_))) && !checker.is_built_in;
    if placement.decides_checks {
        placement.known_texts = checker.texts_of(variable);
    }
    placement.is_wrapped &= *kind == Type::Command;
    placement.is_followed &= *kind == Type::Command && !checker.is_built_in;
    placement.is_statement &= *kind == Type::Command && placement.hazard.is_none();
    placement
        .code
        .take_if(|_| !is_text || provenance == Provenance::Written);
    if !checker.is_built_in {
        placement.sought_words = sought_words(text);
    }
    placement.is_in_brackets &= (is_text || *kind == Type::Node) && !placement.is_assigned;
    placement.refuses_amount &= *item != Type::Int;
    placement.doubts_list &= matches!(kind, Type::List(_) | Type::Any);
    placement.doubts_items &= item == kind;
    placement.doubts_bool &=
        *item == Type::Any && provenance == Provenance::Measured && !text.contains("yes");
    if !is_text || provenance != Provenance::Measured || placement.is_program {
        placement.trust_shape();
    }
}
