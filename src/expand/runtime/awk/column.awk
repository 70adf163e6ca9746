# Helpers for filters that work on a list or a table column.

# The error for a value that a filter does not accept. An unknown value stays unknown.
function not_taken(name, takes, v) {
    if (is_unknown(v)) return v
    return "!f" @takes_other(name, takes, kind_name_of(v))
}

# The error for a filter that found nothing. Empty if `or none` is given and the text is blank.
function nothing_found(name, what, text, or_none,    lines, count, at) {
    what = "!f" @finds(name, what)
    if (!or_none) return what
    count = text_lines(text, lines)
    for (at = 1; at <= count && trim(lines[at]) == ""; at++);
    if (at > count) return ""
    return @not_blank(what, show_line(trim(lines[at])))
}

# Whether an argument is a text of some kind.
function is_textual(v) {
    return v != "" && index("tpSxf", substr(v, 1, 1)) > 0
}

# The text of an argument; empty if it is not text.
function argument_text(v) {
    if (substr(v, 1, 1) == "x") return written_pattern(v)
    return is_textual(v) ? substr(unspelled(v), 2) : ""
}

# The input of a filter that takes text. What JSON has as a fraction may be meant as text, such as a version.
function as_text(v) {
    return substr(v, 1, 1) == "f" ? "t" substr(unspelled(v), 2) : v
}

# The error for a missing column.
function no_column(name, column) {
    return "!f" @finds_no_column(name, column)
}

# Marks a lone header as incomplete if it has none of these columns: it may be a message.
function with_any_column(table, names,    words, at) {
    if (table !~ /^T/ || is_chosen(table) || row_count(table) || header_of(table) == "") return table
    for (at = split(names, words, " "); at > 0; at--) if (find_column(header_of(table), words[at])) return table
    return table_or_more(table, "?" @header_lacks_column(words[1]))
}

# Whether a table has no rows and no columns; then no column can be missing.
function is_bare(table) {
    return substr(table, 1, 1) == "T" && header_of(table) == "" && !row_count(table) && or_more(table) == ""
}

# The name of the only non-node column; empty unless there is exactly one.
function sole_column(header,    columns, count, at, found, name) {
    count = split(header, columns, "\037")
    for (at = 1; at <= count; at++) {
        if (column_kind(columns[at]) == "n" || column_name(columns[at]) == "node") continue
        name = column_name(columns[at])
        found++
    }
    return found == 1 ? name : ""
}

# The cells of the column at an index, as a list.
function column_cells(table, place,    rows, at, list) {
    list = "L"
    rows = row_count(table)
    for (at = 1; at <= rows; at++) list = list_add(list, cell_at(table_row(table, at), place))
    return list
}

# The values of a list or of the named column of a table, as a list.
function list_or_column(name, v, column,    tag, place, wanted) {
    if (failed(v)) return v
    if (failed(column)) return column
    if (is_unknown(column)) return column
    tag = substr(v, 1, 1)
    if (tag == "L") return v
    if (tag != "T") return not_taken(name, @list_or_column(), v)
    if (is_bare(v)) return "L"
    wanted = is_textual(column) ? argument_text(column) : sole_column(header_of(v))
    if (!is_textual(column) && wanted == "")
        return "!f`" name "` " @unnamed_column()
    place = find_column(header_of(v), wanted)
    if (!place) return no_column(name, wanted)
    return column_cells(v, place)
}

# Like `list_or_column`, but unknown if any value is unknown or rows may be missing.
function items_of(name, v, column,    list) {
    list = list_or_column(name, v, column)
    if (failed(list) || is_unknown(list)) return list
    if (or_more(v) != "") return or_more(v)
    return unsure(list) == "" ? list : "?" unsure(list)
}
