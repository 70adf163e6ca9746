# Rows and tables: a header of `name:kind`, and cells.

# The header of a row or of a table.
function header_of(v,    rest, end) {
    rest = substr(v, 2)
    if (substr(v, 1, 1) == "T") rest = substr(rest, index(rest, "\036") + 1)
    end = index(rest, "\036")
    return end ? substr(rest, 1, end - 1) : rest
}

# The name of a column of a header.
function column_name(column) {
    sub(/:[^:]*$/, "", column)
    return unesc(column)
}

# The kind of a column of a header.
function column_kind(column) {
    match(column, /:[^:]*$/)
    return substr(column, RSTART + 1)
}

# The index of a named column in a header; 0 if there is none.
function column_place(header, name,    columns, count, at) {
    if ((header, name) in known_place) return known_place[header, name]
    count = split(header, columns, "\037")
    for (at = 1; at <= count; at++)
        if (column_name(columns[at]) == (name "")) return known_place[header, name] = at
    return 0
}

# The index of the column that a script means: the one spelled so, else the only one that differs in letter case.
function find_column(header, name,    place, number) {
    if ((header, name) in found_place) return found_place[header, name]
    place = column_place(header, name)
    if (!place && !spelling_place(header, name, 2)) {
        place = spelling_place(header, name, 1)
        # Earlier releases called the second of `Id` and `id` `id-2`.
        if (!place && match(name, /-[0-9]+$/) && (number = substr(name, RSTART + 1) + 0) > 1)
            place = spelling_place(header, substr(name, 1, RSTART - 1), number)
    }
    return found_place[header, name] = place
}

# The index of the first, second, ... column with a name in any letter case; 0 if there are fewer.
function spelling_place(header, name, number,    columns, count, at) {
    count = split(header, columns, "\037")
    for (at = 1; at <= count; at++)
        if (tolower(column_name(columns[at])) == tolower(name) && !--number) return at
    return 0
}

# The cells of a row, still encoded.
function cells_of(row) {
    return index(row, "\036") ? substr(row, index(row, "\036") + 1) : ""
}

# The cell of a row at an index.
function cell_at(row, place,    cells, count) {
    count = split(cells_of(row), cells, "\037")
    if (place > count) return "?" @no_such_cell()
    if (cells[place] ~ /^[?]\035/) return "?" unsure(unesc(cells[place]))
    return unesc(cells[place])
}

# Whether a cell is unknown because the row has no such key: `json` marks it so.
function is_absent_at(row, place,    cells) {
    split(cells_of(row), cells, "\037")
    return cells[place] ~ /^[?]\035/
}

# Appends a cell to a row. The empty row is "R".
function row_add(row, name, v,    header) {
    if (failed(row)) return row
    if (failed(v)) return v
    header = header_of(row)
    if (header == "") return "R" esc(name) ":" kind_of(v) "\036" esc(v)
    return "R" header "\037" esc(name) ":" kind_of(v) "\036" cells_of(row) "\037" esc(v)
}

# The cell of a row under a column.
function cell(row, name,    place) {
    if (failed(row)) return row
    place = find_column(header_of(row), name)
    if (!place) return "!f" @no_such_name("column", name)
    return cell_at(row, place)
}

# A value that stands for a list, or unknown if it is an object without any of these fields of an item.
function unless_map(v, fields,    names, at) {
    if (v !~ /^R/) return v
    for (at = split(fields, names, "\037"); at > 0; at--) if (find_column(header_of(v), names[at])) return v
    return "?" @object_as_list()
}

# Whether a row has a column.
function has_cell(row, name) {
    return column_place(header_of(row), name) > 0
}

# Looks up a cell of a row or an inventory variable of a node.
function field(v, name,    tag, node) {
    tag = substr(v, 1, 1)
    if (tag == "!" || tag == "?") return v
    node = substr(v, 2)
    if (tag == "n" && node_variable(node, name) != "") return node_variable(node, name)
    # Only the variable of a node has a second name for its spelling.
    sub(/ as written$/, "", name)
    if (tag == "R") return cell(v, name)
    if (tag != "n") return "!f" @is_not(show(v), @row_or_node())
    if (name == "name") return "t" node
    return "?" @no_node_variable(node, name)
}

# The number of known rows in a table. A single row counts as one.
function row_count(table) {
    if (substr(table, 1, 1) == "R") return 1
    if (substr(table, 1, 1) != "T") return 0
    open_value(table)
    return opened_count - 2
}

# The table row at a 1-based index.
function table_row(table, at) {
    if (substr(table, 1, 1) != "T") return table
    open_value(table)
    return "R" opened_part[2] "\036" opened_part[at + 2]
}

# A table of these columns without rows.
function table_under(header) {
    return "T\036" header
}

# An empty copy of a table. A possibly incomplete table stays marked as such.
function table_empty_like(table,    parts) {
    if (failed(table)) return table
    split(table, parts, "\036")
    return parts[1] "\036" parts[2]
}

# Appends a row to a table.
function table_add(table, row) {
    if (failed(table)) return table
    if (failed(row)) return row
    return table "\036" cells_of(row)
}

# Marks a table as possibly incomplete, with a reason (`?why`). The first reason is kept, or the first that `known` would keep.
function table_or_more(table, why) {
    if (failed(table)) return table
    if (failed(why)) return why
    if (or_more(table) != "" && (!is_ambiguous(why) || is_ambiguous(or_more(table)))) return table
    return "T" (is_chosen(table) ? "w" : "") esc(why) substr(table, index(table, "\036"))
}

# Leaves it open whether the rows of which only the node is known belong to the table, and whether an empty last line
# belongs to an output. It is called like a filter.
function filter_sure_rows(value, or_none,    found, columns, width, count, at, row, place, found_cell, why) {
    if (value ~ /^t/ && value ~ /\n\r?$/) return "?" @empty_last_line()
    if (value !~ /^T/) return value
    found = table_under(header_of(value))
    if (or_more(value) != "") found = table_or_more(found, or_more(value))
    width = split(header_of(value), columns, "\037")
    count = row_count(value)
    for (at = 1; at <= count; at++) {
        row = table_row(value, at)
        why = ""
        for (place = 1; place <= width; place++) {
            found_cell = cell_at(row, place)
            if (!is_unmeasured(found_cell) && column_name(columns[place]) != "node") break
            if (is_unmeasured(found_cell) && why == "") why = found_cell
        }
        found = place > width && why != "" ? table_or_more(found, why) : table_add(found, row)
    }
    return found
}

# Marks a table as filtered by `where`, with a `w` before the reason why it may be incomplete.
function table_chosen(table) {
    return failed(table) || is_chosen(table) ? table : "Tw" substr(table, 2)
}

# Whether a `where` has chosen the rows of a table.
function is_chosen(table) {
    return substr(table, 1, 2) == "Tw"
}

# Why a table may have more rows (`?why`); empty when it has no more.
function or_more(table) {
    if (substr(table, 1, 1) != "T") return ""
    return unesc(substr(table, is_chosen(table) ? 3 : 2, index(table, "\036") - (is_chosen(table) ? 3 : 2)))
}

# A row as a table of one, anything else as it is.
function as_table(v) {
    if (substr(v, 1, 1) != "R") return v
    return "T\036" header_of(v) "\036" cells_of(v)
}

# A list as a table, when each of its items is a row.
function of_rows(list,    count, at, table) {
    if (substr(list, 1, 1) != "L") return list
    count = item_count(list)
    for (at = 1; at <= count; at++)
        if (substr(item(list, at), 1, 1) != "R") return list
    if (!count) return list
    table = table_under(header_of(item(list, 1)))
    for (at = 1; at <= count; at++) table = table_add(table, item(list, at))
    return table
}

# The items that a loop iterates over, as a list.
function items(v,    tag, list, count, at, names) {
    if (failed(v)) return v
    v = unknown_value(v, "this list")
    tag = substr(v, 1, 1)
    if (tag == "!" || tag == "L") return v
    list = "L"
    if (tag == "N") {
        count = split(substr(v, 2), names, " ")
        for (at = 1; at <= count; at++) list = list "\036n" names[at]
        return list
    }
    if (tag != "T") return list_add(list, v)
    if (or_more(v) != "") return "!f" @not_measured(@number_of_rows(), substr(or_more(v), 2))
    return list_rows(v)
}

# The known rows of a table, as a list.
function list_rows(table,    count, at, parts) {
    count = row_count(table)
    parts[0] = "L"
    for (at = 1; at <= count; at++) parts[at] = esc("R" opened_part[2] "\036" opened_part[at + 2])
    return join_parts(parts, 0, count)
}
