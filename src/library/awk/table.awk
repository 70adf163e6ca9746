# Returns the cells of one column as a list, or the one cell of a row.
# With `absent`, rows without such a key have that value.
function filter_get(value, column, absent, or_none,    tag, place, outer) {
    if (failed(value)) return value
    if (failed(column) || is_unknown(column)) return column
    if (failed(absent) || is_unknown(absent)) return absent
    tag = substr(value, 1, 1)
    if (tag != "T" && tag != "R") return not_taken("get", @table_or_row(), value)
    place = find_column(header_of(value), argument_text(column))
    # A key that is there in several spellings is not absent.
    if (!place && spelling_place(header_of(value), argument_text(column), 2))
        return no_column("get", argument_text(column))
    outer = argument_text(column)
    if (absent != "" && !place && sub(/[.].*/, "", outer) && find_column(header_of(value), outer))
        return "?" @nested_key(argument_text(column))
    if (absent != "") return get_or(value, tag, place, absent)
    if (is_bare(value)) return "L"
    if (!place) return no_column("get", argument_text(column))
    if (tag == "R") return cell_at(value, place)
    return or_more(value) != "" ? or_more(value) : column_cells(value, place)
}

# Like `filter_get`, with `absent` as the default for rows that lack the key.
function get_or(value, tag, place, absent,    list, count, at, row) {
    if (tag == "R") return !place || is_absent_at(value, place) ? absent : cell_at(value, place)
    if (or_more(value) != "") return or_more(value)
    list = "L"
    count = row_count(value)
    for (at = 1; at <= count; at++) {
        row = table_row(value, at)
        list = list_add(list, !place || is_absent_at(row, place) ? absent : cell_at(row, place))
    }
    return list
}

# After a `where`, drops the rows whose condition was unknown. Otherwise drops rows with any unknown cell.
function filter_known(value, or_none,    tag, count, at, row, found) {
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag == "L") {
        found = "L"
        count = item_count(value)
        for (at = 1; at <= count; at++) if (!is_unmeasured(item(value, at))) found = list_add(found, item(value, at))
        return found
    }
    if (tag != "T") return not_taken("known", @table_or_list(), value)
    found = table_under(header_of(value))
    if (is_chosen(value)) found = table_chosen(found)
    if (is_ambiguous(or_more(value))) found = table_or_more(found, or_more(value))
    count = row_count(value)
    for (at = 1; at <= count; at++) {
        row = table_row(value, at)
        if (is_chosen(value) ? !is_hidden(row) : !has_unknown_cell(row)) found = table_add(found, row)
    }
    return found
}

# Whether a cell of a row could not be measured.
function has_unknown_cell(row,    cells, count, at) {
    count = split(cells_of(row), cells, "\037")
    for (at = 1; at <= count; at++) if (is_unmeasured(cells[at])) return 1
    return 0
}

# A value with two readings stays, so that whatever reads it stops.
function is_unmeasured(v) {
    return is_unknown(v) && !is_ambiguous(v)
}
