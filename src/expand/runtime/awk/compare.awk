# Conditions: "byes" (yes), "bno" (no), or "?" and a reason (unknown).

# 1 or 0 as yes or no.
function yes_or_no(holds) {
    return holds ? "byes" : "bno"
}

# Logical and. No takes precedence over unknown.
function both(a, b) {
    if (failed(a) || a == "bno") return a
    if (failed(b) || b == "bno") return b
    return is_unknown(a) ? a : b
}

# Logical or. Yes takes precedence over unknown.
function either(a, b) {
    if (failed(a) || a == "byes") return a
    if (failed(b) || b == "byes") return b
    return is_unknown(a) ? a : b
}

# Turns yes into no; unknown stays unknown.
function negate(a) {
    return a == "byes" ? "bno" : a == "bno" ? "byes" : a
}

# The value of any expression as a condition.
function truth(v) {
    if (index("!?b", substr(v, 1, 1))) return v
    return "!f" show(v) " is not a condition"
}

# The operand that makes a comparison an error or unknown; empty if neither does.
function not_compared(a, b) {
    if (failed(a)) return a
    if (failed(b)) return b
    return is_unknown(a) ? a : is_unknown(b) ? b : ""
}

# a is b
function is(a, b) {
    if (not_compared(a, b) != "") return not_compared(a, b)
    if (a ~ /^L/ && b ~ /^N/) return is(b, a)
    if (a ~ /^N./ && b ~ /^L/ && listed_nodes(a, b) == a && item_count(b) == item_count(items(a))) return "byes"
    return equal(a, b)
}

# a is not b
function is_not(a, b) {
    return negate(is(a, b))
}

# a is b, where a difference lets a verdict pass
function surely_is(a, b) {
    return doubted(is(a, b), a, list_add("L", b))
}

# a is not b, likewise
function surely_is_not(a, b) {
    return negate(surely_is(a, b))
}

# a in b, likewise
function surely_is_in(a, b) {
    return doubted(is_in(a, b), a, b)
}

# a not in b, likewise
function surely_not_in(a, b) {
    return outside(surely_is_in(a, b), a, b)
}

# Makes a no unknown if it only comes of text that cannot be compared with any of the others.
function doubted(same, a, others,    count, at, b) {
    count = same == "bno" ? item_count(others) : 0
    for (at = 1; at <= count; at++) if (!is_unreadable(a, item(others, at))) return same
    if (!count) return same
    b = item(others, 1)
    if (a !~ /^[tpS]/) return "?" @unreadable(show_line(show(b)), show(a))
    return "?" @unreadable(show_line(show(a)), show(b))
}

# A text, or unknown if a written word nearly is it: one of its lines, in another case, or the same node.
function unless_nearly(v, written,    text, lines, count, at, place, word) {
    if (v !~ /^[tpS]/ || failed(written) || is_unknown(written)) return v
    text = trim(substr(v, 2))
    count = split(text, lines, "\n")
    if (written !~ /^L/) written = list_add("L", written)
    for (place = 1; place <= item_count(written); place++) if (show(item(written, place)) "" == text "") return v
    if (text == "") warn_once("empty", @empty_differs())
    for (place = 1; place <= item_count(written); place++) {
        word = show(item(written, place))
        if (word == "") continue
        for (at = 1; at <= count; at++) if (tolower(trim(visible_line(lines[at]))) "" == tolower(word) "") return "?" @nearly_written(show_line(word))
        if (find_node(text) "" == word "") return "?" @same_node(show_line(text), word)
    }
    return v
}

# The text that a loop spares, or unknown if the item is only one of its lines.
function unless_among_lines(spared, v,    line) {
    if (spared !~ /^t/ || !index(spared, "\n") || failed(v) || is_unknown(v)) return spared
    line = show(v)
    if (line == "" || index(line, "\n") || !index("\n" substr(spared, 2) "\n", "\n" line "\n")) return spared
    return "?" @spared_lines(show_line(line))
}

# The files that a loop spares, or unknown if they are missing, or the item may be one of them in another spelling.
function unless_same_file(spared, v,    found) {
    if (spared !~ /^[tpSL]/ || failed(v) || is_unknown(v) || unsure(spared) != "") return spared
    if (spared ~ /^L/ && item_count(spared) > 100) return spared
    if (show(spared) ~ /^(null|None)$/) return "?" @spared_null(show(spared))
    found = find_same_file(spared, show(v))
    return found ~ /^t/ ? "?" @spared_path(show_line(show(v)), show_line(substr(found, 2))) : spared
}

# "=" if a value is or lists this name, the text of its first other spelling, or nothing.
function find_same_file(v, name,    at, one, found) {
    if (v ~ /^L/) {
        for (at = 1; at <= item_count(v); at++) {
            one = find_same_file(item(v, at), name)
            if (one == "=" || found == "") found = one
        }
        return found
    }
    if (!compare_texts(show(v), name)) return "="
    one = without_last_slashes(show(v))
    name = without_last_slashes(name)
    sub(/^(\.\.?\/)+/, "", one)
    sub(/^(\.\.?\/)+/, "", name)
    return one != "" && name != "" && (ends_with_name("/" one, name) || ends_with_name("/" name, one)) ? "t" show(v) : ""
}

# Whether a path ends with a slash and these names.
function ends_with_name(path, names) {
    return length(path) > length(names) && !compare_texts(substr(path, length(path) - length(names)), "/" names)
}

# Whether a value is a number, with or without a unit, or yes or no.
function is_amount(v) {
    return index("iafv%sdrb", substr(v, 1, 1)) > 0
}

# Whether a text may name a host outside the inventory. An address may be another one of a node inside it.
function may_be_host(text) {
    return text ~ /^[A-Za-z0-9][^ \t\n]*$/ && text ~ /^[^:]*[A-Za-z]/ && tolower(text) !~ /^(error|n\/a|nil|none|null|unknown)$/
}

# Whether one of two values is a text that cannot be read as the amount or the node beside it.
function is_unreadable(a, b,    keys, text) {
    if (a ~ /^n/ || b ~ /^n/) {
        text = trim(show(a ~ /^n/ ? b : a))
        return (a ~ /^[tpS]/ || b ~ /^[tpS]/) && !may_be_host(text) && find_node(text) == ""
    }
    if (!(a ~ /^[tpS]/ && is_amount(b)) && !(b ~ /^[tpS]/ && is_amount(a))) return 0
    return pair_readings(a, b, keys) == ""
}

# The plausible scales of two values.
function pair_readings(a, b, keys,    values) {
    values[1] = a
    values[2] = b
    return readings(values, 2, keys)
}

# a at least b
function at_least(a, b) {
    return in_order(a, "at least", b)
}

# a at most b
function at_most(a, b) {
    return in_order(a, "at most", b)
}

# a more than b
function more_than(a, b) {
    return in_order(a, "more than", b)
}

# a less than b
function less_than(a, b) {
    return in_order(a, "less than", b)
}

# a in b
function is_in(a, b,    tag, found, count, at) {
    # Even an unknown value cannot be in an empty set.
    if (is_unknown(a) && (b == "L" || b == "N")) return "bno"
    if (not_compared(a, b) != "") return not_compared(a, b)
    tag = substr(b, 1, 1)
    if (tag == "n") return equal(a, b)
    if (tag == "N") {
        if (a ~ /^[tpS]/ && trim(substr(a, 2)) == "") return "?" @empty_as_node("this")
        a = as_nodes(a, "this node")
        return failed(a) ? a : yes_or_no(nodes_difference(a, b) == "N")
    }
    if (tag != "L") return "!f" show(b) " is not a list"
    if (a ~ /^N./ && listed_nodes(a, b) == a) return "byes"
    found = "bno"
    count = item_count(b)
    for (at = 1; at <= count; at++) found = either(found, is_item(a, item(b, at)))
    return found
}

# Whether a single value is one of the cells of a row.
function is_field_of(row, v,    cells, count, at) {
    if (v == "t" || (!index("tpSn", substr(v, 1, 1)) && !is_amount(v))) return 0
    count = split(cells_of(row), cells, "\037")
    for (at = 1; at <= count; at++) if (equal(unesc(cells[at]), v) == "byes") return 1
    return 0
}

# The nodes of a set that a list names.
function listed_nodes(set, list,    names, count, at, found) {
    count = split(substr(set, 2), names, " ")
    for (at = 1; at <= count; at++) if (is_in("n" names[at], list) == "byes") found = found (found == "" ? "" : " ") names[at]
    return "N" found
}

# Digits without their leading zeros, after a 0; empty for any other value.
function unpadded(v) {
    return v ~ /^[tpS][0-9]+$/ && sub(/^.0*/, "0", v) ? v "" : ""
}

# Compares a value with an item of a list. A list in the list counts with its items.
function is_item(a, v) {
    if (a ~ /^[LN]/) return equal(a, v)
    if (v ~ /^[LN]/) return is_in(a, v)
    if (v ~ /^t/ && index(v, "\n") && !index(show(a), "\n") && index("\n" substr(v, 2) "\n", "\n" show(a) "\n"))
        return "?" @one_of_its_lines(show_line(show(a)))
    if (v ~ /^t/ && unpadded(a) != "" && unpadded(a) == unpadded(v) && substr(a, 2) != substr(v, 2) "") return "?" @padded_number(show(a), show(v))
    if (v ~ /^t(yes|no)$/ && a ~ /^[tpS]/ && trim(show(a)) != show(v) && is_foreign_truth(a, "b" show(v))) return "?" @foreign_truth(trim(show(a)))
    return equal(a, v)
}

# a not in b
function not_in(a, b) {
    return outside(is_in(a, b), a, b)
}

# Negates an `in`; unknown if only some of several nodes are in the set.
function outside(is_inside, a, b,    shared) {
    shared = is_inside == "bno" && b ~ /^N/ ? nodes_intersection(as_nodes(a, "this node"), b) : "N"
    if (is_inside != "byes" && a ~ /^N/ && b ~ /^L/ && !failed(is_inside)) shared = listed_nodes(a, b)
    return shared == "N" || failed(shared) ? negate(is_inside) : "?" @partly_in(show(shared))
}

# a matches b
function matches(a, b,    word, forms, at) {
    if (not_compared(a, b) != "") return not_compared(a, b)
    if (unsure(a) != "") return "?" unsure(a)
    if (!index("xt", substr(b, 1, 1))) return "!f" @is_not(show(b), @regular_expression())
    if (failed(b = as_pattern(b))) return b
    if (is_match(show(a), b)) return "byes"
    for (at = unmasked_forms(show(a), forms); at > 0; at--) if (is_match(forms[at], b)) return hidden_by_mask()
    if ((a ~ /^[RT]/ && index(written_pattern(b), "\"")) || (a ~ "^([RT]|L.*\036[bR])" && has_json_word(" " show(a) " ", written_pattern(b))))
        return "?" @matches_no_json(written_pattern(b))
    word = a == "byes" ? "true" : "false"
    return a ~ /^b/ && word ~ awk_pattern(b) ? "?" @spelled_truth(show(a), word) : "bno"
}

# a matches b in a user's text. An operator who knows grep may mean each line by ^; unknown if that matters.
function surely_matches(a, b,    found, lines, count, at, is_inside, shown) {
    is_inside = b ~ /^t[^^]/ && index(show(a), substr(b, 2))
    found = matches(a, b = as_pattern(b))
    if (found == "bno" && is_inside) return "?" @literal_match(written_pattern(b))
    if (found ~ /^b/ && doubt_bytes(show(a), b) != "") return doubt_bytes(show(a), b)
    if (found != "bno" || index(written_pattern(b), "\\A") || index(written_pattern(b), "\\z")) return found
    count = split(a ~ /^L/ ? item_lines(flat_list("L", a)) : show(a), lines, "\n")
    for (at = 1; at <= count; at++) {
        sub(/\r$/, "", lines[at])
        if (lines[at] != "" && is_match(lines[at], b)) return "?" @matches_a_line(written_pattern(b))
        shown = visible_line(lines[at])
        sub(/\r$/, "", shown)
        if (shown "" != lines[at] "" && shown != "" && is_match(shown, b)) return "?" @matches_on_screen(written_pattern(b))
    }
    return found
}

# Unknown if a text is no node's name, but matches this one apart from case, as a line, among other names or in a URL; otherwise empty.
function doubt_node(text, node,    words, count, at, is_listed, has_other, host) {
    host = text ~ /^[tpS]/ ? show(text) : ""
    if (index(host, "[") && index(" " substr(read_plain(host, "N"), 2) " ", " " show(node) " ")) return "?" @nearly_node(show_line(host), show(node))
    if (sub(/^.*(:\/\/|@)/, "", host) + sub(/\/.*/, "", host) && find_node(host) == show(node)) return "?" @nearly_node(show_line(show(text)), show(node))
    if (text !~ /^[tpS]/ || !index(tolower(show(text)), tolower(show(node)))) return ""
    count = split(show(text), words, /[\n\t ,]+/)
    for (at = 1; at <= count; at++) {
        if (tolower(words[at]) == tolower(show(node))) is_listed = 1
        if (words[at] != "" && find_node(words[at]) == "") has_other = 1
    }
    if ((!is_listed || has_other) && !index("\n" tolower(show(text)) "\n", "\n" tolower(show(node)) "\n")) return ""
    return find_node(show(text)) == "" ? "?" @nearly_node(show_line(show(text)), show(node)) : ""
}

# Whether two texts are equal. Nobody sees a carriage return, so it must not decide.
function equal_texts(one, two,    forms) {
    if (one "" != two "" && bare_text(one) == bare_text(two) && one two != "\r")
        return "?" @differs_in_wrapping(show_line(bare_text(one)))
    if (one "" != two "" && (one " " two) ~ /^((yes|on|[tT]rue) (yes|on|[tT]rue)|(no|off|[fF]alse) (no|off|[fF]alse))$/)
        return "?" @spelled_truth(one, two)
    if (one "" != two "" && (hides_text(one, two) || hides_text(two, one))) return hidden_by_mask()
    if (one "" == two "" && !index(one, "\n") && unmasked_forms(one, forms) > 1) return hidden_by_mask()
    return yes_or_no(one "" == two "")
}

# Whether a text may have been another, before the script replaced a secret in it.
function hides_text(masked, text,    forms, at) {
    for (at = unmasked_forms(masked, forms); at > 0; at--) if (bare_text(forms[at]) == bare_text(text)) return 1
    return 0
}

# A path without the slashes at its end.
function without_last_slashes(path) {
    sub(/\/+$/, "", path)
    return path ""
}

# Whether two paths differ only in the slashes at their end.
function is_same_folder(one, two) {
    return one "" != two "" && without_last_slashes(one) == without_last_slashes(two) && without_last_slashes(one) != ""
}

# Whether two values are equal; unknown if that depends on an unknown value.
function equal(a, b,    tag, other, count, at, found) {
    if (is_unknown(a)) return a
    if (is_unknown(b)) return b
    tag = substr(a, 1, 1)
    other = substr(b, 1, 1)
    if ((tag other) ~ /^(p[tpS]|[tS]p)$/ && is_same_folder(substr(a, 2), substr(b, 2))) return "?" @differs_in_slash(show_line(without_last_slashes(substr(a, 2))))
    if (index("tpS", tag) && index("tpS", other)) return equal_texts(substr(a, 2), substr(b, 2))
    if (tag == "a") return equal_at_least(a, b)
    if (other == "a") return equal_at_least(b, a)
    if (tag == "N" && other == "n") return equal(b, a)
    if (tag == "n" && other == "N") {
        if (substr(a, 2) == substr(b, 2)) return "byes"
        return is_in(a, b) == "byes" ? "?" @one_of_several(show(a), show(b)) : "bno"
    }
    if (tag == "L" && other == "L") {
        count = item_count(a)
        if (count != item_count(b)) return "bno"
        found = "byes"
        for (at = 1; at <= count; at++) found = both(found, equal(item(a, at), item(b, at)))
        return found
    }
    if (unsure(a) != "") return "?" unsure(a)
    if (unsure(b) != "") return "?" unsure(b)
    found = answer_of(a, "is", b)
    if (found != "") return found
    if (is_name_of(a, b) || is_name_of(b, a) || value_key(a) == value_key(b)) return "byes"
    found = tag == "n" ? doubt_node(b, a) : other == "n" ? doubt_node(a, b) : ""
    if (found != "") return found
    found = index("tpS", tag) ? doubt_wrapping(a, b) : index("tpS", other) ? doubt_wrapping(b, a) : ""
    if (found != "") return found
    # JSON has numbers without their units.
    if (index("if", tag) && index("%sd", other) && may_be_amount(show(a), b)) return "?" @unreadable(show(a), show(b))
    if (index("if", other) && index("%sd", tag) && may_be_amount(show(b), a)) return "?" @unreadable(show(b), show(a))
    if (tag == "b" && is_foreign_truth(b, a)) return "?" @foreign_truth(trim(show(b)))
    if (other == "b" && is_foreign_truth(a, b)) return "?" @foreign_truth(trim(show(a)))
    if ((tag == "T" && b == "L") || (other == "T" && a == "L")) return yes_or_no(!row_count(tag == "T" ? a : b))
    if ((tag == "R" && b ~ /^t[{]/) || (other == "R" && a ~ /^t[{]/)) return "?" @object_beside_json()
    if (tag == "R" && is_field_of(a, b)) return "?" @row_for_cell(show(b))
    if (other == "R" && is_field_of(b, a)) return "?" @row_for_cell(show(a))
    if (index("LT", tag) && (index("tpSn", other) || is_amount(b))) return "?" @several_for_one(show_line(show(a)))
    if (index("LT", other) && (index("tpSn", tag) || is_amount(a))) return "?" @several_for_one(show_line(show(b)))
    return "bno"
}

# Whether a text means a value that has no order, such as a node by its address. A node may be called 7.
function is_name_of(name, v,    found) {
    if (is_amount(v) || !(name ~ /^[tpS]/ || (v ~ /^[nN]/ && is_amount(name)))) return 0
    if ((show(name) "") == (show(v) "")) return 1
    found = read_plain(trim(show(name)), kind_of(v))
    return found != "" && value_key(found) == value_key(v)
}

# Whether "at least N" equals a number: no if the number is below N, otherwise unknown.
function equal_at_least(a, b,    keys, scale) {
    scale = substr(pair_readings(b, "i" least_of(a), keys), 1, 1)
    if (scale != "" && compare_on(scale, keys[scale, 1], keys[scale, 2]) < 0) return "bno"
    return "?" unsure(a)
}

# The N of "at least N".
function least_of(v) {
    return substr(v, 2, index(v, " ") - 2)
}

# What all readings of two values say, or unknown if they disagree. Empty without any reading.
function answer_of(a, words, b,    keys, scales, at, scale, order, holds, first) {
    scales = pair_readings(a, b, keys)
    # Names can only be sorted.
    if (scales == "" || (words != "is" && scales ~ /[bnt]/)) return ""
    for (at = 1; at <= length(scales); at++) {
        scale = substr(scales, at, 1)
        order = partial_order(scale, keys[scale, 1], keys[scale, 2])
        if (order == "") holds = 0
        else if (order == 0) holds = words !~ /than/
        else if (order > 0) holds = words == "at least" || words == "more than"
        else holds = words == "at most" || words == "less than"
        if (at == 1) first = holds
    }
    return holds == first ? yes_or_no(holds) : two_readings(scales, a, b)
}

# Compares two values that have an order.
function in_order(a, words, b) {
    return not_compared(a, b) != "" ? not_compared(a, b) : ordered(a, words, b)
}

# Compares two known values. "At least N" decides the result only if every larger number would agree.
function ordered(a, words, b,    tag, other, upwards, sure) {
    tag = substr(a, 1, 1)
    other = substr(b, 1, 1)
    upwards = words == "at least" || words == "more than"
    if (tag == "a") {
        sure = ordered("i" least_of(a), words, b)
        return failed(sure) || sure == (upwards ? "byes" : "bno") ? sure : "?" unsure(a)
    }
    if (other == "a") {
        sure = ordered(a, words, "i" least_of(b))
        return failed(sure) || sure == (upwards ? "bno" : "byes") ? sure : "?" unsure(b)
    }
    sure = answer_of(a, words, b)
    # 31.12.2023 reads as a version.
    if (sure != "" && is_local_date("t" show(a)) && is_local_date("t" show(b)) && (year_first(a) < year_first(b)) != (trim(show(a)) "" < trim(show(b)) ""))
        return "?" @no_sure_order(trim(show(a)), trim(show(b)))
    return sure != "" ? sure : "!f" @is_not("comparing " show(a) " with " show(b), @ordered_pair())
}

# 31.12.2023 as a text that sorts by time.
function year_first(v) {
    v = trim(show(v))
    return "t" substr(v, 7) substr(v, 4, 2) substr(v, 1, 2)
}

# Whether a value is how psql, mysql or a file in /proc writes yes or no.
function is_foreign_truth(v, wanted) {
    return tolower(trim(show(v))) ~ (wanted == "byes" ? "^(1|t|y|on|yes|true|enabled)$" : "^(0|f|n|off|no|false|disabled)$")
}

# The items of a list, one on each line.
function item_lines(list,    at, text) {
    for (at = 1; at <= item_count(list); at++) text = text show(item(list, at)) "\n"
    return text
}

# A text without the blanks, line ends and quotes around it. A blank line still differs from an empty one.
function bare_text(text,    shown) {
    text = unwrapped(text)
    if (index(text, "\n")) return text
    shown = visible_line(text)
    return shown != text && shown ~ /[^ \t\r\f]/ ? unwrapped(shown) : text
}

# A text without the blanks, line ends and quotes around it.
function unwrapped(text) {
    sub(/[\r\n]+$/, "", text)
    if (text ~ /[^ \t\r\n\f]/) gsub(/^[ \t\r\n\f]+|[ \t\r\n\f]+$/, "", text)
    if (length(text) > 1 && (text ~ /^".*"$/ || text ~ /^\047.*\047$/)) return substr(text, 2, length(text) - 2) ""
    return text ""
}

# Unknown if a text would equal another value without what is around it, or without its unit; otherwise empty.
function doubt_wrapping(v, other,    bare) {
    bare = bare_text(substr(v, 2))
    if ("t" bare != "t" substr(v, 2) && equal("t" bare, other) != "bno") return "?" @differs_in_wrapping(show_line(bare))
    bare = trim(substr(v, 2))
    if (!is_amount(other) || !may_be_amount(bare, other)) return ""
    return "?" @unreadable(show_line(bare), show(other))
}

# Whether a text has the same number as an amount, as "0.0%" and "0 files" have for 0, or as much in other units.
function may_be_amount(text, v,    units, count, at, sum, part, factor, is_size) {
    if (text ~ /^0x[0-9a-fA-F]+$/ && length(text) <= 14) {
        for (at = 3; at <= length(text); at++) sum = sum * 16 + index("123456789abcdef", tolower(substr(text, at, 1)))
        return sprintf("%.0f", sum) == show(v) ""
    }
    if (text ~ /^[0-9]+(,[0-9][0-9][0-9])+$/) {
        part = text
        gsub(/,/, "", part)
        if (part "" == show(v) "") return 1
    }
    if (v ~ /^d/ && text ~ /^[0-9]+:[0-9][0-9](:[0-9][0-9])?$/) {
        count = split(text, units, ":")
        for (at = 1; at <= count; at++) sum = sum * 60 + units[at]
        v = substr(unspelled(v), 2) / 1000
        return v == sum || (count == 2 && v == sum * 60)
    }
    if (leading_number(text) == "") return 0
    if (leading_number(text) == leading_number(show(v)) && (v !~ /^[ds]/ || text !~ /[A-Za-z]/)) return 1
    if (v ~ /^%/) return text ~ /^[0-9]+([.][0-9]+)?$/ && (text * 100 - show(v)) ^ 2 < 1e-18
    v = unspelled(v)
    if (v !~ /^[ds]/) return 0
    is_size = v ~ /^s/
    count = split(is_size ? "k 1024 m 1048576 g 1073741824 t 1099511627776" : "ms 0.001 us 0.000001 m 60 h 3600 d 86400 w 604800", units, " ")
    text = tolower(text)
    gsub(/,/, ".", text)
    while (match(text, /[0-9]+([.][0-9]+)?/)) {
        part = substr(text, RSTART, RLENGTH)
        text = substr(text, RSTART + RLENGTH)
        factor = 1
        for (at = count - 1; at > 0; at -= 2) if (text ~ "^ ?" units[at]) factor = units[at + 1]
        sum += part * factor
    }
    v = substr(v, 2) / (is_size ? 1 : 1000)
    return (sum > v ? sum - v : v - sum) <= v * (is_size ? 0.03 : 1e-9)
}

# "t" and the number in the first word of 90%, v1.28.0 or "1.50GiB free", without the zeros at the end of its fraction.
function leading_number(text) {
    if (text " " !~ /^v?[0-9]+([.,][0-9]+)*([%kKMGTPBhms]|[A-Za-z][A-Za-z\/]+)?[ \t\r\n]/) return ""
    match(text, /[0-9]+([.,][0-9]+)*/)
    text = substr(text, RSTART, RLENGTH)
    gsub(/,/, ".", text)
    sub(/([.]0+)+$/, "", text)
    if (text ~ /^[0-9]+[.][0-9]+$/) sub(/0+$/, "", text)
    return "t" text
}

# Whether a pattern looks for a boolean of JSON that this text has as yes or no.
function has_json_word(text, pattern) {
    return (index(pattern, "true") && text ~ /[ ,\n]yes[ ,\n]/) || (index(pattern, "false") && text ~ /[ ,\n]no[ ,\n]/)
}
