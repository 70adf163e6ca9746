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
function filter_sum(value, column, or_none,    list, count, at, v, kind, sum, thousandths) {
    list = items_of("sum", value, column)
    if (failed(list) || is_unknown(list)) return list
    count = item_count(list)
    if (!count) return "i0"
    kind = substr(item(list, 1), 1, 1)
    sum = "0"
    for (at = 1; at <= count; at++) {
        v = item(list, at)
        if (kind == "i" && v ~ /^f/) kind = "f"
        if (!index("ifds%", kind) || (substr(v, 1, 1) != kind && !(kind == "f" && v ~ /^i/)))
            return "!f" @takes_other("sum", @numbers_of_one_kind(), kind_name_of(v))
        sum = reckon_decimal(sum, "+", index("ds", kind) ? substr(unspelled(v), 2) : decimal_of(v))
        if (sum == ">") return "!f" @too_great_sum()
        thousandths += byte_fraction(v)
    }
    if (kind == "s") return size_value(sum, thousandths)
    return kind == "%" ? percent_value(sum) : kind sum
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
function choose_value(name, wanted, value, column,    list, count, at, values, keys, scales, best, other) {
    list = items_of(name, value, column)
    if (failed(list) || is_unknown(list)) return list
    count = item_count(list)
    if (!count) return "!f" @nothing_to_choose(name)
    if (count == 1) return item(list, 1)
    for (at = 1; at <= count; at++) values[at] = item(list, at)
    scales = sort_readings(name, values, count, keys, 1)
    if (failed(scales) || is_unknown(scales)) return scales
    best = best_place(substr(scales, 1, 1), keys, count, wanted)
    other = length(scales) > 1 ? best_place(substr(scales, 2), keys, count, wanted) : best
    return best == other ? values[best] : two_readings(scales, values[best], values[other])
}

# The place of the first minimum or maximum on a scale.
function best_place(scale, keys, count, wanted,    at, best) {
    best = 1
    for (at = 2; at <= count; at++) if (compare_on(scale, keys[scale, at], keys[scale, best]) == wanted) best = at
    return best
}
