//! What values are called, and why a text is none.

use super::messages;

messages! {
    ambiguous(why) = "ambiguous: {why}";
    did_you_mean(name) = "did you mean `{name}`?";
    expected_values(words) = "one of the expected values ({words})";
    whole_number() = "a whole number";
    number_example() = "a number such as 0.25";
    fraction_or_version(one, two) =
        "{one} and {two} compare differently as fractions and as versions; declare one of them `number` or `version`, as in `param limit: number = 0.25` or in a field of `match`, or write a version with three parts, as in 2.9.0";
    ratio_or_time(one, two) =
        "{one} and {two} compare differently as ratios and as times of day; declare one of them `ratio`, or read the hours and minutes as two `int` fields of `match`";
    no_sure_order(one, two) =
        "`{one}` and `{two}` cannot be read as amounts of one kind, and the order of their letters may be wrong; read them with `match`, or leave out the other texts with `where`";
    yes_or_no() = "`yes` or `no`";
    duration_example() = "a duration such as 30s or 5m";
    size_example() = "a size such as 10GB";
    percentage_example() = "a percentage such as 80%";
    ratio_example() = "a ratio such as 3:2";
    version_example() = "a version such as 6.0.7";
    node_of_inventory() = "a node in the inventory";
    node_set_example() = "a set of nodes such as node[1-3]";
    nodes_of_inventory() = "a set of nodes in the inventory";
    column_not_in_output(column, header) = "there is no column `{column}` in the output; its columns are {header}";
    columns_differ_in_case(column) = "several columns match `{column}` and differ only in case";
    empty_cell(column) = "the cell under `{column}` is empty";
    unknown_cell(why) = "? means unknown: {why}";
    perhaps_more_rows() = "(possibly incomplete: some rows could not be read)";
}
