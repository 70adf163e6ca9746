//! What is wrong with a written set of nodes.

use super::messages;

messages! {
    not_node_set(text, why) = "`{text}` is not a set of nodes: {why}";
    unopened_bracket() = "`]` has no matching `[`";
    nested_bracket() = "brackets cannot be nested";
    unclosed_bracket() = "`[` is never closed";
    not_in_names(letter) = "`{letter}` cannot appear in a name";
    dash_before_name() = "`-` cannot begin a name; to subtract nodes, write `!`, as in `web!web1`";
    missing_name(letter) = "a name is missing before `{letter}`";
    missing_last_name() = "a name is missing at the end";
    missing_group_name() = "a group's name is missing after `@`";
    joined_group() = "`@` starts a group name; put `,` before the `@`";
    no_such_group(group) = "there is no group `{group}`";
    no_node_fits(pattern) = "no node matches `{pattern}`";
    too_many_nodes(most) = "it has more than {most} nodes";
    too_long_name(most) = "a name has more than {most} characters";
    missing_numbers() = "a number is missing between the brackets";
    missing_range_end() = "a number is missing in the range";
    step_without_end(text) = "`{text}` has a step but no end; write first-last/step";
    step_of_zero(text) = "`{text}` has a step of 0";
    backward_range(range, last, first) = "`{range}` runs backwards; write {last}-{first}";
    uneven_padding(range) = "`{range}` has uneven zero padding; use the same number of digits at both ends";
    not_a_range(text) = "`{text}` is not a number; a range looks like 01-16";
    too_many_digits(text, most) = "`{text}` has more than {most} digits";
}
