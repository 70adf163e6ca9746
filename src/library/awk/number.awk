# Counts rows, values or nodes.
function filter_count(value, or_none,    tag, names) {
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag == "L") return "i" item_count(value)
    if (tag == "N") return "i" split(substr(value, 2), names, " ")
    if (tag != "T") return not_taken("count", @table_list_or_nodes(), value)
    if (or_more(value) != "") return "a" row_count(value) " " substr(or_more(value), 2)
    return "i" row_count(value)
}

# Adds up numbers, durations, sizes or percentages. An empty sum is 0.
function filter_sum(value, column, or_none,    list, count, at, v, kind, sum) {
    list = items_of("sum", value, column)
    if (failed(list) || is_unknown(list)) return list
    count = item_count(list)
    if (!count) return "i0"
    kind = substr(item(list, 1), 1, 1)
    sum = "0"
    for (at = 1; at <= count; at++) {
        v = item(list, at)
        if (!index("ids%", kind) || substr(v, 1, 1) != kind)
            return "!f" @takes_other("sum", @numbers_of_one_kind(), kind_name_of(v))
        sum = reckon_whole(sum, "+", substr(v, 2))
        if (sum == ">") return "!f" @too_great_sum()
    }
    return kind sum
}

# Returns the smallest value.
function filter_min(value, column, or_none) {
    return choose_value("min", -1, value, column)
}

# Returns the largest value.
function filter_max(value, column, or_none) {
    return choose_value("max", 1, value, column)
}

# The minimum (`wanted` is -1) or maximum (1) of the values.
function choose_value(name, wanted, value, column,    list, count, at, v, best, order) {
    list = items_of(name, value, column)
    if (failed(list) || is_unknown(list)) return list
    count = item_count(list)
    if (!count) return "!f" @nothing_to_choose(name)
    best = item(list, 1)
    for (at = 2; at <= count; at++) {
        v = item(list, at)
        order = compare_values(v, best)
        if (order == "")
            return "!f" @takes_other(name, @ordered_values(), kind_name_of(v) " beside " kind_name_of(best))
        if (order == wanted) best = v
    }
    return best
}
