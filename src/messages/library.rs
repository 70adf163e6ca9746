//! Why a filter gives nothing.

use super::messages;

messages! {
    takes_other(filter, takes, found) = "`{filter}` takes {takes}, but got {found}";
    table_or_list() = "a table or a list";
    table_or_row() = "a table or a row";
    list_or_nodes() = "a list or nodes";
    table_list_or_nodes() = "a table, a list or nodes";
    list_or_column() = "a list, or a table and a column name";
    text_or_texts() = "text or a list of texts";
    text_or_number() = "text or a whole number";
    ordered_values() = "comparable values of one type";
    numbers_of_one_kind() = "numbers, durations, sizes or percentages, all of one type";
    finds(filter, what) = "the `{filter}` parser found {what}";
    not_blank(found, line) =
        "{found}. The input begins with `{line}`; `or none` applies only when the input is empty";
    keep_lines_first(filter) =
        "to ignore lines that do not fit, filter them out first: `lines | where it matches /…/ | join \"\\n\" | {filter} … or none`";
    takes_exactly_one(found) = "the lookup needs exactly one result, but there {found}";
    nothing_to_choose(filter) = "`{filter}` got no rows or values";
    not_the_same(who) = "the values differ: {who}";
    joins_parts() = "an item is itself a list or a row, so `join` would leave spaces in it; join each first, as in `each (it | join \",\")`, or `get` one field";
    perhaps_footer(line) = "`{line}` does not fit the header, and may be a footer or a message; to drop it, write `| known`";
    fewer_rows(stated) = "the table says that it has {stated} rows, but some are blank; to drop those, write `| known`";
    finds_no_column(filter, column) = "`{filter}` finds no column `{column}`";
    unnamed_column() = "needs a column: write the column name after it";
    unnamed_sort_column() = "needs a column: write `sort by COLUMN`";
    too_great_sum() = "the sum is too large";
    not_json(why) = "this is not JSON: {why}";
    no_such_cell() = "the row has no cell in this column";
    mark_without_column() = "needs `mark` and `as` to be given together, as in mark=M as=master";
    uneven_row(row, cells, headers) = "the row `{row}` has the wrong number of cells: {cells} instead of {headers}";
    several_words_in_cell() = "; if the cells of a column contain spaces, name that column with wide=HEADER";
    several_words_in_header() = "; if a header contains spaces, read the lines with `match`";
    shifted_row(row) =
        "the words of the row `{row}` do not stand under their headers; name a sign before the row with `mark=`, or read the lines with `match`";
    blank_before_until(pattern) =
        "a blank line comes before /{pattern}/, so the section has two ends; to end at the blank line, remove `until=`; to read on, first remove the blank lines with `lines | where it matches /\\S/ | join \"\\n\"`";
    nested_key(key) = "`{key}` is not one key; write a `get` for each level";
    empty_last_cell() = "the output of a command has a row whose last column is empty";
    no_matching_line(pattern) = "no line that matches /{pattern}/";
    ask_whether_line_matches(pattern) =
        "test for such a line first: `if $text matches /{pattern}/ < … > else < \"\" >`";
    missing_separator() = "needs a separator, such as pairs \":\"";
    empty_separator() = "needs a non-empty separator, such as split \",\"";
    bad_csv_separator() = "takes one punctuation mark, space or tab as its separator, such as separator=\";\"";
    unclosed_quote() = "found an opening quote with no closing quote";
    uneven_csv_row(number, cells, headers) = "row {number} of the CSV has the wrong number of cells: {cells} instead of {headers}";
    not_timestamp(text) = "`{text}` is neither a timestamp with a time zone, such as 2024-05-01T12:00:00Z, nor a number of seconds since 1970";
    nothing_like(template) = "no text that fits the pattern `{template}`";
    no_line_with(separator) = "no line that contains `{separator}`";
    next_key(name) = "`{name}` has no value on its line, and the next line begins with another key; read such lines with `pairs \":\"`";
    next_record(name) = "`{name}` has no value on its line; read each line alone with `strict=yes`, or write `\\n` for the line break";
    inside_word(text) = "`{text}` matches only part of a longer word; `| known` skips such lines, and a field for the rest of the word accepts them";
    part_of_longer(text) = "`{text}` matches only part of a longer word";
    overrun_column(text) = "the field `{text}` does not end where its column does; name every column of the line, or use `csv`, `pairs` or `json` if one may be empty";
    first_of_list(text) = "a comma, a semicolon or a bracket joins more to `{text}`; for all of it, give the field the type `string`, go on to the text that follows it, and add `strict=yes`";
    end_of_key(text) = "`{text}` ends a longer key, and the text also has this key by itself; choose the lines first, with `| lines | where it matches /^…/`";
    unexpected_line(line) = "the line `{line}` does not have the expected form";
    strict_is_yes_or_no() = "takes strict=yes or strict=no";
    unnamed_field(field) = "has an invalid name in the field {field}";
    repeated_field(field) = "has two fields called `{field}` in its template";
    joined_fields(field) = "needs some literal text between the field `{field}` and the next field";
    no_fields() = "needs a field in its template, such as {up: int}";
    unopened_brace() = "has a `}` without `{` in its template; write }} for a brace";
    unclosed_brace() = "has a `{` without `}` in its template; write {{ for a brace";
    empty_choice() = "has an empty list of choices in its template";
    no_such_field_type(kind, help) = "has no field type `{kind}`; {help}";
}
