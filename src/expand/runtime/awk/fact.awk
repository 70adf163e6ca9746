# Conversion of measurements to the table or type that a fact declares.

# Converts a measured value to a table with the declared columns. `fact` is the name of the fact.
function conform(v, columns, fact,    tag, rows, cells, at) {
    tag = substr(v, 1, 1)
    if (tag == "!" || tag == "?") return v
    if (tag == "T" && fact != "" && is_foreign(v, columns)) {
        # If no node answers, `on` has no columns to give, only the reasons.
        split(v, rows, "\036")
        split(rows[3], cells, "\037")
        at = column_place(rows[2], "value")
        if (at && cells[at] ~ /^[?]/) return cell_at("R\036" rows[3], at)
        return "!f" @other_columns(fact, column_names(columns, 0), column_names(header_of(v), 12))
    }
    if (tag == "T" || tag == "R") return convert_table(as_table(v), columns)
    if (index("tpSf", tag) || is_untyped(v)) return "!f" @is_not("`" show(v) "`", "a table(" columns_text(columns) ")")
    return "!f`" show(v) "` is not of type table(" columns_text(columns) ")"
}

# Converts a measured value to a declared type other than a table.
function conform_plain(v, code) {
    return coerce(v, code)
}

# The column names in backquotes, limited to `most` unless that is 0.
function column_names(header, most,    columns, count, at, names) {
    count = split(header, columns, "\037")
    for (at = 1; at <= count && (!most || at <= most); at++)
        names = names (at > 1 ? " " : "") "`" column_name(columns[at]) "`"
    return names (most && count > most ? " …" : "")
}

# Whether a table has none of the declared columns. Ignores `node`, which `on` adds.
function is_foreign(table, declared,    columns, count, at, known, read) {
    count = split(declared, columns, "\037")
    for (at = 1; at <= count; at++) known[column_name(columns[at])] = 1
    if (count - ("node" in known) < 1) return 0
    count = split(header_of(table), columns, "\037")
    for (at = 1; at <= count; at++) {
        if (column_name(columns[at]) == "node") continue
        if (tolower(column_name(columns[at])) in known) return 0
        read++
    }
    return read > 0
}

# Converts a table to the declared columns, with their order and types.
function convert_table(table, declared,    columns, width, places, rows, at, place, cells, row, found) {
    width = split(declared, columns, "\037")
    for (place = 1; place <= width; place++) {
        places[place] = find_column(header_of(table), column_name(columns[place]))
        # A declared name is in lower case, so it cannot choose among spellings.
        if (spelling_place(header_of(table), column_name(columns[place]), 2)) places[place] = -1
    }
    found = "T" esc(or_more(table)) "\036" declared
    rows = row_count(table)
    for (at = 1; at <= rows; at++) {
        split(cells_of(table_row(table, at)), cells, "\037")
        row = ""
        for (place = 1; place <= width; place++)
            row = row (place > 1 ? "\037" : "") esc(convert_cell(table, cells, places[place], columns[place]))
        found = found "\036" row
    }
    return found
}

# Converts a cell to its column type. A missing or invalid cell becomes unknown, with a reason.
function convert_cell(table, cells, place, column,    name, kind, v, tag, text, found) {
    name = column_name(column)
    kind = column_kind(column)
    if (place < 0) return "?" @columns_differ_in_case(name)
    if (!place)
        return "?" @column_not_in_output(name, column_names(header_of(table), 12))
    v = unesc(cells[place])
    tag = substr(v, 1, 1)
    if (tag == "?") return "?" unsure(v)
    if (kind == "*") return v
    if (tag != "t") {
        # JSON numbers have no unit, so a size is in bytes.
        if (kind == "s" && v ~ /^i[0-9]+$/) return "s" substr(v, 2)
        if (tag == "a" && kind == "i") return v
        if (index("LTR", tag) && tag == substr(kind, 1, 1)) return v
        if (tag == kind && (tag == "s" || !spelling_mark(v))) return v
    }
    text = show(v)
    if (trim(text) == "" && kind != "t") return "?" @empty_cell(name)
    text = trim(text)
    found = read_value(text, kind)
    return failed(found) ? "?in column `" name "`, " message(found) : found
}

# Whether a column identifies the subject of a row rather than describing its state.
function is_identity(column,    name, kind) {
    name = column_name(column)
    kind = column_kind(column)
    if (kind == "n" || kind == "N" || name == "id" || name ~ /[-_]id$/) return 1
    return kind == "i" && name ~ /id$/
}

# Whether a row belongs to a member that this run took down, and only its identity is known.
function is_hidden(row,    columns, cells, width, place, is_out, told) {
    width = split(header_of(row), columns, "\037")
    split(cells_of(row), cells, "\037")
    for (place = 1; place <= width; place++) {
        if (cells[place] ~ /^n/ && substr(cells[place], 2) in masked_nodes) is_out = 1
        if (is_identity(columns[place])) continue
        if (!is_unknown(cells[place])) return 0
        told = 1
    }
    return is_out && told
}

# Masks the rows of members that this run took down, except IDs and nodes: the cluster may report stale state.
function masked_table(v, fact,    columns, width, rows, at, place, row, cells, node, cells_text, found) {
    if (substr(v, 1, 1) != "T") return v
    width = split(header_of(v), columns, "\037")
    found = table_empty_like(v)
    rows = row_count(v)
    for (at = 1; at <= rows; at++) {
        row = table_row(v, at)
        split(cells_of(row), cells, "\037")
        node = ""
        for (place = 1; place <= width && node == ""; place++)
            if (cells[place] ~ /^n/ && (fact, substr(cells[place], 2)) in masks) node = substr(cells[place], 2)
        if (node == "") {
            found = table_add(found, row)
            continue
        }
        cells_text = ""
        for (place = 1; place <= width; place++) {
            if (!is_identity(columns[place])) cells[place] = "?" @lagging_view(node)
            cells_text = cells_text (place > 1 ? "\037" : "") cells[place]
        }
        found = found "\036" cells_text
    }
    return found
}

# Starts collecting one value per node.
function gather_start() {
    return "L"
}

# Adds the value of a node. An error becomes unknown. Missing probes are requested for all nodes.
function gather_add(gathered, node, v) {
    if (substr(gathered, 1, 2) == "!?") return gathered
    if (substr(v, 1, 2) == "!?") return v
    if (failed(v)) v = "?" message(v)
    return list_add(list_add(gathered, "n" node), v)
}

# Builds a table of the collected values with a `node` column. Rows keep their columns, each row of a table gets
# its node, and other values go in a `value` column. Cells are matched by column name.
function gather_end(gathered,    count, at, v, tag, kind, model, header, width, place, cells, rows, row, why) {
    if (failed(gathered)) return gathered
    count = item_count(gathered)
    for (at = 2; at <= count; at += 2) {
        v = item(gathered, at)
        if (kind == "" && !is_unknown(v)) kind = kind_of(v)
        if (!index("RT", substr(v, 1, 1))) continue
        model = tag == "" ? header_of(v) : with_columns(model, header_of(v))
        tag = "T"
    }
    header = tag == "" ? "value:" (kind == "" ? "*" : kind) : model
    header = "node:n" (header == "" ? "" : "\037" header)
    width = split(header, cells, "\037") - 1
    for (at = 2; at <= count; at += 2) {
        v = item(gathered, at)
        tag = substr(v, 1, 1)
        if (tag == "T" || tag == "R") {
            if (why == "") why = or_more(v)
            rows = rows gathered_rows(item(gathered, at - 1), v, model)
            continue
        }
        row = item(gathered, at - 1) "\037" esc(v)
        if (tag == "?") {
            row = item(gathered, at - 1)
            for (place = 0; place < width; place++) row = row "\037" esc(v)
        }
        rows = rows "\036" row
    }
    return "T" esc(why) "\036" header rows
}

# Extends a header with the missing columns of another.
function with_columns(header, other,    columns, count, at) {
    count = split(other, columns, "\037")
    for (at = 1; at <= count; at++)
        if (!column_place(header, column_name(columns[at])))
            header = header (header == "" ? "" : "\037") columns[at]
    return header
}

# Rearranges the cells of a row for another header. Missing cells are unknown.
function spread_cells(node, row, header,    columns, count, at, name, place, cells) {
    count = split(header, columns, "\037")
    for (at = 1; at <= count; at++) {
        name = column_name(columns[at])
        place = column_place(header_of(row), name)
        cells = cells (at > 1 ? "\037" : "") esc(place ? cell_at(row, place) : "?" @gave_no_cell(substr(node, 2), name))
    }
    return cells
}

# The rows of one node under a header, the node before each.
function gathered_rows(node, v, header,    count, at, row, rows, own, first) {
    count = row_count(v)
    for (at = 1; at <= count; at++) {
        row = table_row(v, at)
        # The column NODE of an output must not be hidden by this one.
        own = column_place(header_of(v), "node") ? cell_at(row, column_place(header_of(v), "node")) : node
        first = is_unknown(own) || show(own) "" == substr(node, 2) ? node : esc("?" @own_node_column(substr(node, 2)))
        row = header_of(v) == header ? cells_of(row) : spread_cells(node, row, header)
        rows = rows "\036" first (row == "" ? "" : "\037") row
    }
    return rows
}
