# Sorts rows by the given columns in turn. A minus sign means descending order.
function filter_sort(value, keys, or_none, picking_keys,    tag, names, count, at, places, place) {
    sort_picking_keys = picking_keys
    if (failed(value)) return value
    tag = substr(value, 1, 1)
    if (tag == "L") return sort_by_keys(value, value, keys ~ /^-/ ? "-1" : "1")
    if (tag != "T") return not_taken("sort", @table_or_list(), value)
    if (is_bare(value)) return value
    count = split(keys, names, "\037")
    if (!count) return "!f`sort` " @unnamed_sort_column()
    for (at = 1; at <= count; at++) {
        place = find_column(header_of(value), substr(names[at], names[at] ~ /^-/ ? 2 : 1))
        if (!place) return no_column("sort", substr(names[at], names[at] ~ /^-/ ? 2 : 1))
        places = places (at > 1 ? " " : "") (names[at] ~ /^-/ ? "-" : "") place
    }
    return sort_by_keys(value, list_rows(value), places)
}

# Sorts a list, or the rows of a table, by the cells at the given indexes.
function sort_by_keys(value, list, places,    signs, width, count, at, place, v, order, others, found, is_list) {
    is_list = substr(value, 1, 1) == "L"
    width = split(places, signs, " ")
    count = item_count(list)
    for (at = 1; at <= count; at++) {
        order[at] = others[at] = at
        for (place = 1; place <= width; place++) {
            v = item(list, at)
            if (!is_list) v = cell_at(v, signs[place] < 0 ? -signs[place] : signs[place])
            if (unsure(v) != "") return "?" unsure(v)
            sort_value[place, at] = v
        }
    }
    found = count > 1 ? sort_places(order, others, count, signs, width) : ""
    if (found != "") return found
    found = is_list ? "L" : table_empty_like(value)
    for (at = 1; at <= count; at++)
        found = is_list ? list_add(found, item(list, order[at])) : table_add(found, item(list, order[at]))
    return found
}

# Sorts `order` by the first reading of each column, and `others` by the last. Returns why no order is sure, if so.
function sort_places(order, others, count, signs, width,    place, at, has_two, first) {
    for (place = 1; place <= width; place++) has_two += read_sort_column(place, count)
    sort_needed = sort_reading = 1
    merge_rows(order, 1, count, signs, width)
    sort_reading = 2
    if (has_two) merge_rows(others, 1, count, signs, width)
    # A later column matters only where the earlier ones are equal.
    for (place = 1; place <= sort_needed; place++) if (sort_scales[place] ~ /^[!?]/) return sort_scales[place]
    for (at = 1; has_two && at <= count; at++) {
        for (place = 1; place <= width && order[at] != others[at]; place++) {
            if (sort_scales[place] ~ /^[!?]/) continue
            first = compare_cells(place, 1, order[at], others[at])
            if (first != compare_cells(place, 2, order[at], others[at]))
                return two_readings(sort_scales[place], sort_value[place, order[at]], sort_value[place, others[at]])
        }
    }
    return ""
}

# Finds the scales and keys of a column. Returns whether it has two readings.
function read_sort_column(place, count,    at, values, keys, key) {
    for (at = 1; at <= count; at++) values[at] = sort_value[place, at]
    sort_scales[place] = sort_readings("sort", values, count, keys, place <= sort_picking_keys)
    for (key in keys) sort_key[place, key] = keys[key]
    return sort_scales[place] ~ /^(fv|r:)$/
}

# Compares two cells of a column by its first or last reading. Returns -1, 0 or 1.
function compare_cells(place, reading, one, two,    scale) {
    scale = substr(sort_scales[place], reading == 1 ? 1 : length(sort_scales[place]), 1)
    return compare_on(scale, sort_key[place, scale, one], sort_key[place, scale, two])
}

# Merge-sorts a range of rows.
function merge_rows(order, first, last, signs, width,    middle, one, two, at, sorted) {
    if (first >= last) return
    middle = int((first + last) / 2)
    merge_rows(order, first, middle, signs, width)
    merge_rows(order, middle + 1, last, signs, width)
    one = first
    two = middle + 1
    for (at = first; at <= last; at++) {
        if (two > last || (one <= middle && compare_keys(order[one], order[two], signs, width) <= 0))
            sorted[at] = order[one++]
        else sorted[at] = order[two++]
    }
    for (at = first; at <= last; at++) order[at] = sorted[at]
}

# Compares two rows by their sort keys. Returns -1, 0 or 1.
function compare_keys(one, two, signs, width,    place, order) {
    for (place = 1; place <= width; place++) {
        if (place > sort_needed) sort_needed = place
        if (sort_scales[place] ~ /^[!?]/) break
        order = compare_cells(place, sort_reading, one, two)
        if (order) return signs[place] < 0 ? -order : order
    }
    return 0
}

# Returns the first row or value.
function filter_first(value, or_none) {
    return pick_one("first", value)
}

# Returns the last row or value.
function filter_last(value, or_none) {
    return pick_one("last", value)
}

# The first or last of a table or a list.
function pick_one(name, value,    tag, count) {
    if (value ~ /^N/) value = items(value)
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag != "T" && tag != "L") return not_taken(name, @table_or_list(), value)
    if (or_more(value) != "") return or_more(value)
    count = tag == "T" ? row_count(value) : item_count(value)
    if (!count) return "!f" @nothing_to_choose(name)
    if (name == "first") count = 1
    return tag == "T" ? table_row(value, count) : item(value, count)
}

# Returns the one row or value, and fails unless there is exactly one.
function filter_only(value, or_none,    tag, count) {
    if (value ~ /^N/) value = items(value)
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag != "T" && tag != "L") return not_taken("only", @table_or_list(), value)
    if (or_more(value) != "") return or_more(value)
    count = tag == "T" ? row_count(value) : item_count(value)
    if (count == 1) return tag == "T" ? table_row(value, 1) : item(value, 1)
    return "!f" @takes_exactly_one((count ? "are " count : "is none"))
}

# Returns the common value. If the values differ, fails and reports where each occurs.
function filter_same(value, column, or_none,    list, count, at, key, keys, kinds, place, v, unknown) {
    list = list_or_column("same", value, column)
    if (failed(list) || is_unknown(list)) return list
    if (or_more(value) != "") return or_more(value)
    count = item_count(list)
    for (at = 1; at <= count; at++) {
        v = item(list, at)
        if (unsure(v) != "") {
            if (unknown == "") unknown = "?" unsure(v)
            continue
        }
        key = value_key(v)
        if (!(key in place)) {
            keys[++kinds] = v
            place[key] = ""
        }
        place[key] = place[key] " " at
    }
    if (kinds > 1) return "!f" @not_the_same(who_has_which(value, keys, kinds, place))
    if (unknown != "") return unknown
    return kinds ? keys[1] : "!f" @nothing_to_choose("same")
}

# Lists the first few distinct values and where each occurs.
function who_has_which(value, keys, kinds, place,    at, rows, count, one, places, nodes, names, has_nodes, who) {
    has_nodes = substr(value, 1, 1) == "T"
    count = has_nodes ? row_count(value) : 0
    for (at = 1; at <= count; at++) {
        nodes[at] = node_of_row(table_row(value, at))
        if (nodes[at] == "") has_nodes = 0
    }
    for (at = 1; at <= kinds && at <= 5; at++) {
        rows = split(place[value_key(keys[at])], places, " ")
        who = who (at > 1 ? ", " : "") "`" show_line(show(keys[at])) "` "
        if (!has_nodes) {
            who = who (rows == 1 ? "once" : rows == 2 ? "twice" : rows " times")
            continue
        }
        names = ""
        for (one = 1; one <= rows; one++) names = names " " nodes[places[one]]
        who = who "on " fold_nodes(sort_nodes(names))
    }
    return who
}

# The first node among the cells of a row.
function node_of_row(row,    cells, count, at) {
    count = split(cells_of(row), cells, "\037")
    for (at = 1; at <= count; at++) if (cells[at] ~ /^n/) return substr(cells[at], 2)
    return ""
}

# Removes duplicate rows or values.
function filter_unique(value, or_none,    tag, count, at, v, known, found, why) {
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag != "T" && tag != "L") return not_taken("unique", @table_or_list(), value)
    count = tag == "T" ? row_count(value) : item_count(value)
    found = tag == "T" ? table_empty_like(value) : "L"
    for (at = 1; at <= count; at++) {
        v = tag == "T" ? table_row(value, at) : item(value, at)
        if (unsure(v) != "") {
            if (tag == "L") return "?" unsure(v)
            # A row with an unknown cell may or may not be a duplicate.
            if (why == "") why = "?" unsure(v)
            continue
        }
        if (value_key(v) in known) continue
        known[value_key(v)] = 1
        found = tag == "T" ? table_add(found, v) : list_add(found, v)
    }
    return why == "" ? found : table_or_more(found, why)
}

# Reverses the order.
function filter_reverse(value, or_none,    tag, count, found) {
    if (value ~ /^N/) value = items(value)
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag != "T" && tag != "L") return not_taken("reverse", @table_or_list(), value)
    count = tag == "T" ? row_count(value) : item_count(value)
    found = tag == "T" ? table_empty_like(value) : "L"
    for (; count > 0; count--)
        found = tag == "T" ? table_add(found, table_row(value, count)) : list_add(found, item(value, count))
    return found
}

# Joins the values with the given separator, or with a space.
function filter_join(value, separator, or_none,    tag, between_two, names, count, at, text) {
    if (failed(value)) return value
    if (failed(separator) || is_unknown(separator)) return separator
    tag = substr(value, 1, 1)
    if (tag != "L" && tag != "N") return not_taken("join", @list_or_nodes(), value)
    between_two = is_textual(separator) ? argument_text(separator) : " "
    value = items(value)
    count = item_count(value)
    if (unsure(value) != "") return "?" unsure(value)
    for (at = 1; at <= count && between_two !~ /[ \t\n]/; at++)
        if (item(value, at) ~ /^[RT]/ || (item(value, at) ~ /^L/ && item_count(flat_list("L", item(value, at))) > 1)) return "?" @joins_parts()
    for (at = 1; at <= count; at++) text = text (at > 1 ? between_two : "") show(item(value, at))
    return "t" text
}
