//! Why something could not be evaluated, and why a condition does not hold.

use super::messages;

messages! {
    is_not(found, wanted) = "{found} is not {wanted}";
    not_measured(what, why) = "{what} cannot be determined: {why}";
    number_of_rows() = "the number of rows";
    no_nodes_left() = "none of these nodes remains";
    whether_among(node) = "whether {node} belongs to the set";
    unmeasured_row() = "the value for one of the rows could not be determined";
    node_set() = "a set of nodes";
    row_or_node() = "a row or a node";
    regular_expression() = "a regular expression";
    ordered_pair() = "possible";
    unreadable(text, other) = "`{text}` cannot be compared with {other}, so it does not count as different";
    differs_in_wrapping(text) = "only quotes, blanks or line ends around `{text}` make the difference; remove them with `| trim` or `match`";
    matches_a_line(pattern) = "/{pattern}/ matches one line of the text, but `^` and `$` mean the ends of all of it; to test each line, write `| lines | where it matches …`, and for the whole text `\\A` and `\\z`";
    not_unicode(name) = "`${name}` was read from output that is not UTF-8 or has a NUL, so it would not arrive unchanged; use the output within one command";
    empty_object_as_list() = "`for` needs a list, and this is an empty JSON object";
    not_words(name) = "`${name}` is a row or a table, and no text; name one of its fields inside the braces";
    matches_no_json(pattern) = "/{pattern}/ is written for JSON, but this value has been parsed; compare a field, or match the output before `| json`";
    masked_value(name) = "`{name}` has `***` where the host may have printed a secret, so it would not arrive unchanged; edit the text on the host, or pass the secret itself";
    through_login_shell(name) = "`sudo -i` and `sudo -s` would change `{name}`, because it has a `$` or a line break; leave out that option, or pass it as `input=`";
    comment_hides_rest(name) = "`{name}` ends with a comment, which would hide the rest of this line; remove the comment";
    compares_mask() = "the answer depends on a secret that the host has printed, and quorate sees only `***`; compare on the host";
    header_lacks_column(name) = "the output has one line, and `{name}` is none of its words, so it may be a message and no header";
    bare_path() = "a path, because of its line end; remove that with `| trim`";
    given_twice(what) = "{what} is given twice";
    file_endings() = "asc bak cer cert cfg cnf conf crt csr csv dat env gz hosts html ini j2 json jsonl key keyring list log lst md out pem properties pub py runbook secret sh sql text tmp tmpl token toml tsv txt xml yaml yml";
    empty_option(name) = "{name} is empty, and `copy` would ignore this option; test for that first with `if`";
    empty_pattern(name) = "{name} is empty, and as a pattern it would match everything; test for that first with `if`";
    literal_match(pattern) = "the text contains `{pattern}`, which does not match as a regular expression; compare with `is`, or escape its signs";
    padded_number(left, right) = "`{left}` and `{right}` are one number, but different words; read the text as an `int` first";
    row_for_cell(value) = "a whole row is compared with `{value}`, which is one of its fields; name that field";
    wrapped_parts(name) = "`${name}` is several commands, and the program before it would get only the first; send it to a shell there as `input=`";
    several_for_one(text) = "`{text}` is a list or table, and the other side is a single value; take one item with `| only`, or test each with `none of … have`";
    own_node_column(node) = "the output of {node} has a column `node` of its own; rename it inside the block, with `each (row …)`";
    one_of_several(node, nodes) = "{node} is one of {nodes}, but not all of them; write `in`";
    partly_in(some) = "only {some} of these nodes are in the set; to demand that none is, write `((… & …) | count) is 0`, and otherwise `not (… in …)`";
    no_leader_named(what) = "{what} is empty, as it would be during an election; if that is fine, make it a list with another name";
    empty_as_node(what) = "{what} is an empty text, which names no node; if it may be empty, make a list of it with `| lines`";
    no_rows_to_judge() = "the table has no rows; if that is as good as a yes, add `or none`, and otherwise test its `count` first";
    spaced_item(name) = "`{name}` is split at spaces and commas, its outer brackets are removed, and quotes and ranges are not interpreted; for such items, declare a `string` and use `| lines`";
    nearly_node(text, node) = "`{text}` differs from `{node}` only in case or by further words; use the exact name, or `in` with `| lines`";
    one_of_its_lines(text) = "`{text}` is only one line of an item of the list; make a list of that item with `| lines`";
    foreign_truth(text) = "`{text}` may mean the same as `yes` or `no`; compare it with a text, as in `is \"{text}\"`";
    spelled_truth(one, two) = "`{one}` and `{two}` are different texts, but the same truth; compare with `yes` or `no`, without quotes";
    one_unit() = "a valid calculation: the numbers must have the same unit";
    declared_command() = "a command; declare it `command`, not `string`";
    out_of_range(calculation) = "{calculation} is out of range";
    divides_by_zero(calculation) = "{calculation} divides by zero";
    no_such_name(kind, name) = "there is no {kind} called `{name}`";
    named_in_rows() = "column, fact, group or node";
    gave_no_cell(node, column) = "{node} returned no `{column}`";
    missing_argument(name) = "`{name}` is missing";
    no_node_variable(node, name) = "{node} has no `{name}` in the inventory";
    needs_node(what) = "{what} needs a node";
    other_columns(fact, wanted, found) =
        "fact `{fact}` expects the columns {wanted}, but the first line of the output, read as a header, has {found}";
    lagging_view(node) = "{node} was taken down, and counts as down until it is confirmed back";
    probe_printed(command, node) = "`{command}` on {node} printed";
    probe_ended_with(command, node, status) = "`{command}` on {node} ended with status {status}";
    probe_succeeded(command, node) = "`{command}` succeeded on {node}";
    no_answer_to(node, command, why) = "`{command}` on {node} gave no result: {why}";
    probe_output_differs(command, node, pattern) =
        "the output of `{command}` on {node} does not match /{pattern}/";
    does_not_hold(condition) = "`{condition}` is false";
    must_not_hold(condition) = "`{condition}` must be false, but is true";
    rows_matching(rule, count, total, table, wanted) =
        "`{rule}` matches {count} of the {total} rows in {table}; it should match {wanted}";
    no_row_matches(rule, total, table) = "none of the {total} rows in {table} matches `{rule}`";
    matching_row(row) = "offending row: {row}";
    more_failures(first, second, count) = "{first}\n    {second}\n    the query also failed on {count} of the other nodes";
    list_touches_text(name, count) = "the list `${name}` has {count} items, and touches other text in the command; use `each` to give that text to every item, or `join` to make one word";
    empty_in_path(name) = "`${name}` is empty, so the command would mean another file, or everything; test for that first with `if`";
    evaluated_value(name) = "`${name}` has a substitution in brackets, which bash would run if this command took the value for a number or a name; pass it as `input=`";
    lost_bytes(text) = "`{text}` is not UTF-8, so the two texts may differ in the bytes that were replaced; compare them with `cmp` or by a checksum";
    quoted_pattern(name) = "`${name}` has a `*` or `~` that would stay a plain character; write that sign in the command itself";
    echoed_backslash(name) = "`${name}` has a backslash, which `echo` may read as an escape; print it with `printf`";
    ended_line(name) = "`${name}` has a stray line end, which the command would get as a part of the word; remove it with `| trim`";
    lines_as_one_word(name) = "`${name}` has several lines, which the command would get as one name; make a list of it with `| lines`";
    not_text_here(name, place, help) = "the value of `${name}` would not stay text {place}; {help}";
    its_output() = "its output was";
    faulty_row(row) = "row that does not match: {row}";
    no_usable_answer(nodes, why) = "the query failed on the nodes of {nodes}:\n    {why}";
    no_rows(table) = "{table} is empty, and an empty table counts as a failure, because the query may be wrong";
}
