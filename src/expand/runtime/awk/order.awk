# The one comparison behind `is`, `in`, the four orders, `sort`, `min` and `max`. See src/value/order.rs.
#
# A scale is named by the tag of its type; ":" is for times of day, and "t" for letters.

# The plausible scales of some values, as letters: none, one or two. Sets keys[scale, place].
function readings(values, count, keys,    at, tag, typed, declared, has_untyped, found) {
    for (at = 1; at <= count; at++) {
        tag = substr(values[at], 1, 1)
        if (index("tpS", tag)) continue
        if (typed == "") typed = tag
        if (is_untyped(values[at])) has_untyped = 1
        else declared[tag] = 1
    }
    if (typed == "") {
        found = read_scales(values, count, keys, "fv")
        for (at = 1; at <= 5 && found == ""; at++) found = read_scales(values, count, keys, substr("%sd:t", at, 1))
        return found
    }
    if (index("ifv", typed)) {
        if ("v" in declared) return read_scales(values, count, keys, "v")
        if ("f" in declared) return read_scales(values, count, keys, "f")
        found = read_scales(values, count, keys, "fv")
        return found == "v" && !has_untyped ? "" : found
    }
    if (typed == "r") return read_scales(values, count, keys, ("r" in declared) ? "r" : "r:")
    return index("%sdbn", typed) ? read_scales(values, count, keys, typed) : ""
}

# Those of the scales on which all the values can be read.
function read_scales(values, count, keys, scales,    place, scale, at, found) {
    for (place = 1; place <= length(scales); place++) {
        scale = substr(scales, place, 1)
        for (at = 1; at <= count; at++) {
            keys[scale, at] = scale_key(values[at], scale)
            if (keys[scale, at] == "") break
        }
        if (at > count) found = found scale
    }
    return found ""
}

# The place of a value on a scale; empty if it has none.
function scale_key(v, scale,    tag) {
    tag = substr(v, 1, 1)
    if (index("tpS", tag)) {
        if (scale == "t") return "t" substr(v, 2)
        if (scale == "n") return ""
        # The WAL file 0000000100000000000000E9 has no exponent.
        if (scale == "f" && v ~ /^.0[0-9].*[eE]/) return ""
        # Programs pad their numbers.
        v = read_amount(trim(substr(v, 2)), scale == ":" ? "r" : scale)
        if (v == "" || failed(v)) return ""
        tag = substr(v, 1, 1)
    }
    if (scale == "f") return index("if", tag) ? decimal_of(v) : ""
    if (scale == "v" && index("if", tag)) return read_version(substr(unspelled(v), 2))
    if (scale == ":") return tag == "r" && show(v) ~ /:[0-9][0-9]$/ ? substr(unspelled(v), 2) : ""
    if (tag != scale) return ""
    return scale == "%" ? decimal_of(v) : substr(unspelled(v), 2)
}

# Compares two places on a scale. Returns -1, 0 or 1.
function compare_on(scale, one, two) {
    if (index("f%sd", scale)) return compare_decimals(one, two)
    if (scale == "n") return compare_names(one, two)
    if (index("tb", scale)) return compare_texts(one, two)
    sub(/:/, ".", one)
    sub(/:/, ".", two)
    return compare_versions(one, two)
}

# The same for an operator, to which a ratio is at least another only if both its numbers are. Empty if neither is.
function partial_order(scale, one, two,    order, second) {
    order = compare_on(scale, one, two)
    if (scale != "r") return order
    second = compare_digits(substr(one, index(one, ":") + 1), substr(two, index(two, ":") + 1))
    return second && second != order ? "" : order
}

# Why the answer about two values depends on how they are read, as an unknown value.
function two_readings(scales, a, b) {
    a = trim(show(a))
    b = trim(show(b))
    return as_ambiguous(scales ~ /^r/ ? @ratio_or_time(a, b) : @fraction_or_version(a, b))
}

# An unknown value that has two readings.
function as_ambiguous(why) {
    return "?" @ambiguous(why)
}

# Whether a value is unknown although it was measured: it has two readings.
function is_ambiguous(v) {
    return index(v, as_ambiguous("")) == 1
}

# The scales by which a filter sorts two or more values; else an error or an unknown value.
function sort_readings(name, values, count, keys, picks_one,    scales, at, first, dates, found) {
    for (at = 1; at <= count && is_local_date(values[at]); at++)
        if (first == "" && compare_texts(trim(substr(values[at], 2)), trim(substr(values[1], 2)))) first = trim(substr(values[at], 2))
    if (at > count && first != "") return "?" @no_sure_order(trim(substr(values[1], 2)), first)
    # 31.12.24 may be a version or a date.
    for (at = 1; at <= count && (values[at] !~ /^[tpS]/ || trim(substr(values[at], 2)) ~ /^[0-3][0-9][.][01][0-9][.][0-9][0-9]$/); at++)
        if (values[at] ~ /^[tpS]/) dates[++found] = "t" trim(substr(values[at], 2))
    if (at > count && found && (first = misleading_end(dates, found)) != "") return first
    scales = readings(values, count, keys)
    if (scales == "t") return letter_scale(values, count, picks_one)
    if (scales != "") return scales
    first = kind_name_of(values[1])
    for (at = 2; at < count && kind_name_of(values[at]) == first; at++);
    return "!f" @takes_other(name, @ordered_values(), kind_name_of(values[at]) " beside " first)
}

# "t", or unknown if the letters of some texts may be in another order than their amounts, as with 9G and 10G.
function letter_scale(values, count, picks_one,    at, amounts, found, name, text, before, unit) {
    for (at = 1; at <= count && (values[at] ~ /^.[0-9a-fA-F]*$/ || (values[at] ~ /^.[-0-9a-fA-F]*$/ && index(values[at], "-") == 10)) && length(values[at]) == length(values[1]); at++);
    if (at > count) return "t"
    if (picks_one && (text = misleading_end(values, count)) != "") return text
    for (at = 1; at <= count; at++) {
        text = "t" substr(values[at], 2)
        if (unit_of(trim(substr(text, 2))) != "") amounts[++found] = text
        else if (name == "" || text < name) name = text
    }
    sort_texts(amounts, 1, found)
    for (at = 2; at <= found; at++) {
        before = trim(substr(amounts[at - 1], 2))
        text = trim(substr(amounts[at], 2))
        unit = unit_of(text)
        if (compare_texts(before, text) && (unit != unit_of(before) || unit ~ /^u-/ || compare_groups(before, text) > 0))
            return "?" @no_sure_order(before, text)
    }
    if (!picks_one || !found || name == "") return "t"
    return "?" @no_sure_order(trim(substr(amounts[found], 2)), trim(substr(name, 2)))
}

# Whether a value is a text that begins with a date whose year comes last.
function is_local_date(v) {
    if (v ~ /^[tpS]/ && trim(substr(v, 2)) ~ "^[0-9][0-9]?([-/. ]+[A-Z][a-z][a-z]+[-/. ]|/[0-9][0-9]/)[0-9][0-9]") return 1
    return v ~ /^[tpS]/ && trim(substr(v, 2)) ~ "^([0-9][0-9][.][0-9][0-9][.]|[0-9][0-9]?[-/][0-9][0-9]?[-/])(19|20)[0-9][0-9]([^0-9.].*)?$"
}

# Unknown if the letters of the first or last text may mislead about its place; otherwise empty.
function misleading_end(values, count,    at, texts) {
    for (at = 1; at <= count; at++) texts[at] = "t" substr(values[at], 2)
    sort_texts(texts, 1, count)
    for (at = 1; at <= count; at++) {
        if (!is_surely_before(substr(texts[1], 2), substr(texts[at], 2)))
            return "?" @no_sure_order(substr(texts[1], 2), substr(texts[at], 2))
        if (!is_surely_before(substr(texts[at], 2), substr(texts[count], 2)))
            return "?" @no_sure_order(substr(texts[at], 2), substr(texts[count], 2))
    }
    return ""
}

# The unit of the amount with which a line begins, as in `12G /var` or `2 weeks ago`.
function leading_unit(text) {
    if (!sub(/^[0-9.,]+/, "", text) || !match(text, /^( ?[kKMGTP]i?B?[ \t]| (second|minute|hour|day|week|month|year))/)) return ""
    return substr(text, 1, RLENGTH) ""
}

# Whether the letters of two texts, which are in their order, say the same as any number or date in them.
function is_surely_before(one, two,    at, first, second) {
    if (!compare_texts(one, two)) return 1
    if (leading_unit(one) != leading_unit(two) || differs_in_prefix(one, two)) return 0
    if (("\n" one "\n" two) ~ /\n *-[0-9]|:[0-9][0-9] ?[AaPp][Mm]/) return 0
    for (at = 1; !compare_texts(substr(one, at, 1), substr(two, at, 1)); at++);
    first = match(substr(one, at), /^[0-9]+/) ? RLENGTH : 0
    second = match(substr(two, at), /^[0-9]+/) ? RLENGTH : 0
    if (!first && second && at > 1 && substr(one, at - 1, 1) ~ /[0-9]/) return 1
    if (!first || !second) return is_plain_name(one) && is_plain_name(two) && !(has_month(one) && has_month(two))
    if (zones_may_decide(one, two)) return 0
    if (is_longer_in_hex(substr(one, at), substr(two, at), first + !index(one, "0x"))) return 0
    if (may_end_with_year(one, two, at) || size_unit(substr(one, at)) != size_unit(substr(two, at))) return 0
    if ((" " one " ") ~ "[^0-9][0-9][0-9][-./][0-9][0-9][-./](19|20)[0-9][0-9][^0-9]") return 0
    if ((" " one " ") ~ "[^0-9]([0-3][0-9][0-3][0-9]20[0-9][0-9][^0-9]|[0-9][0-9]?[-_ ]?(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[-_ ]?[0-9])") return 0
    return first <= second && !compare_texts(zone_of(one), zone_of(two))
}

# Whether the first text begins with the longer hexadecimal number, and that is longer than a decimal one with a suffix.
function is_longer_in_hex(one, two, longest_plain) {
    return hex_digits(two) && hex_digits(one) > hex_digits(two) && hex_digits(one) > longest_plain
}

# The length of the word with which a text begins, if that may be a hexadecimal number; otherwise 0.
function hex_digits(text) {
    return match(text " ", /^[0-9a-fA-F]+[^0-9A-Za-z]/) ? RLENGTH - 1 : 0
}

# Whether two amounts have one unit at different scales, as "900 Mbit/s" and "1.2 Gbit/s" do.
function differs_in_prefix(one, two) {
    if (!sub(/^[0-9.,]+ ?/, "", one) || !sub(/^[0-9.,]+ ?/, "", two) || (one "") == (two "")) return 0
    sub(/^\302\265/, "u", one)
    sub(/^\302\265/, "u", two)
    if (one !~ /^[A-Za-z][A-Za-z\/]*$/) return 0
    if (one ~ /^[kKMGTPmun][A-Za-z]/) one = substr(one, 2)
    if (two ~ /^[kKMGTPmun][A-Za-z]/) two = substr(two, 2)
    return (one "") == (two "")
}

# Whether two times of about the same day have different zones, such as CEST and UTC.
function zones_may_decide(one, two,    form, days) {
    form = "[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9][ T][0-9]+:[0-9:.]+ ?([-+][0-9:]+|[A-Z][A-Z]?[SD]T|[CEW]ET|UTC|GMT|MSK|Z)$"
    if (!match(one, form)) return 0
    one = substr(one, RSTART)
    if (!match(two, form)) return 0
    two = substr(two, RSTART)
    days = (substr(one, 1, 4) - substr(two, 1, 4)) * 372 + (substr(one, 6, 2) - substr(two, 6, 2)) * 31 + substr(one, 9, 2) - substr(two, 9, 2)
    # By this count, the first of March is four days after the last of February.
    if (days * days > (compare_texts(substr(one, 6, 2), substr(two, 6, 2)) ? 16 : 1)) return 0
    sub(/^...........[0-9:.]+ ?/, "", one)
    sub(/^...........[0-9:.]+ ?/, "", two)
    return compare_texts(one, two) != 0
}

# The letter of the size with which a text begins.
function size_unit(text) {
    return sub(/^[0-9.]+ ?/, "", text) && (text " ") ~ /^[KMGTP]i?B?[ \t]/ ? substr(text, 1, 1) "" : ""
}

# Whether a text has the name of a month.
function has_month(text) {
    return text ~ /(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*[-_]?[0-9]/ ||
        " " tolower(text) " " ~ /[^a-z](jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[^a-z]/
}

# Whether a text has a date like 31.12.24, or one like 12-2024 at a place.
function has_year_last(text, at) {
    if (text !~ /[0-9][0-9][0-9][0-9]/) return (" " text " ") ~ "[^0-9.][0-3][0-9][-./_][0-3][0-9][-./_][0-9][0-9][^0-9]"
    return substr(text, 1, at - 1) !~ /[0-9][0-9][0-9][0-9]/ && substr(text, at) ~ "^[0-9][0-9]?[-./_]20[0-9][0-9]"
}

# Whether two texts differ in a date that may end with its year, and a later number has the other order.
function may_end_with_year(one, two, at,    ones, twos, count, most) {
    while (at > 1 && substr(one, at - 1, 1) ~ /[0-9]/) at--
    if (!has_year_last(one, at) || !has_year_last(two, at)) return 0
    gsub(/[^0-9]+/, " ", one)
    gsub(/[^0-9]+/, " ", two)
    count = split(one, ones, " ")
    most = split(two, twos, " ")
    for (at = 1; at <= count && at <= most; at++) if (compare_digits(bare_digits(ones[at] ""), bare_digits(twos[at] "")) > 0) return 1
    return 0
}

# Whether a text has no digits, or is one word that ends with them.
function is_plain_name(text) {
    return text !~ /[0-9]/ || text ~ /^[A-Za-z][A-Za-z_-]*[0-9]*$/
}

# The offset from UTC at the end of a time; empty without one.
function zone_of(text) {
    if (text !~ /:[0-9.]+[-+][0-9][0-9]:?[0-9][0-9]$/) return ""
    match(text, /[-+][0-9][0-9]:?[0-9][0-9]$/)
    return substr(text, RSTART)
}

# Merge-sorts a range of texts by their letters.
function sort_texts(texts, first, last,    middle, one, two, at, sorted) {
    if (first >= last + 0) return
    middle = int((first + last) / 2)
    sort_texts(texts, first, middle)
    sort_texts(texts, middle + 1, last)
    one = first
    two = middle + 1
    for (at = first; at <= last; at++) {
        if (two > last || (one <= middle && texts[one] <= texts[two])) sorted[at] = texts[one++]
        else sorted[at] = texts[two++]
    }
    for (at = first; at <= last; at++) texts[at] = sorted[at]
}

# "u" and all but the digits of a text that looks like an amount or a version; empty for a name or an address.
function unit_of(text) {
    if (text !~ /[0-9]/ || text ~ "^[0-9]+[.][0-9]+[.][0-9]+[.][0-9]+([:/].*)?$") return ""
    if (text ~ "^[-+]?[0-9.,:]*[0-9] ?([kKmMgGtTpP]i?[bB]?|[bBhdw%]|[mun]?s|sec|min|days?)?(/s)?$" || read_duration(text) != "") {
        gsub(/[0-9.]/, "", text)
        return "u" text
    }
    return text ~ /^v?[0-9]+\.[0-9]|^[0-9]+[ \t]/ ? "u" : ""
}

# Compares the runs of digits in two texts as numbers. Returns -1, 0 or 1.
function compare_groups(one, two,    ones, twos, count, most, at, order) {
    gsub(/[^0-9]+/, " ", one)
    gsub(/[^0-9]+/, " ", two)
    count = split(one, ones, " ")
    most = split(two, twos, " ")
    for (at = 1; at <= count && at <= most; at++) {
        order = compare_digits(bare_digits(ones[at] ""), bare_digits(twos[at] ""))
        if (order) return order
    }
    return count == most ? 0 : count < most ? -1 : 1
}
