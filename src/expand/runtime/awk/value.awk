# Each value is a string whose first character is its type tag.
#
# A number may end with its spelling: d90000=90s. With ~ instead of =, it is a literal without a type: f2.10~2.10.

# Whether a value is an error.
function failed(v) {
    return substr(v, 1, 1) == "!"
}

# Whether a value is unknown as a whole.
function is_unknown(v) {
    return substr(v, 1, 1) == "?"
}

# Where the spelling of a value begins; 0 if it has none.
function spelling_mark(v) {
    if (!index("idsv%rf", substr(v, 1, 1))) return 0
    return index(v, "=") ? index(v, "=") : index(v, "~")
}

# A value without its spelling, and a command without its checks.
function unspelled(v) {
    if (v ~ /^c/ && index(v, "\034")) return substr(v, 1, index(v, "\034") - 1)
    return spelling_mark(v) ? substr(v, 1, spelling_mark(v) - 1) : v
}

# A plain value that prints as `text`.
function with_spelling(v, text) {
    if (v ~ /^s/ && read_size(text, 1)) return v "=" text
    return (show(v) "") == (text "") ? v : v "=" text
}

# Whether a value is a literal that has a second reading.
function is_untyped(v) {
    return index("fr", substr(v, 1, 1)) && index(v, "~")
}

# The text of an error, without its mark.
function message(v) {
    return substr(v, 3)
}

# Returns a known value unchanged, otherwise an error that `what` cannot be measured.
function unknown_value(v, what) {
    if (is_unknown(v)) return "!f" @not_measured("`" what "`", substr(v, 2))
    return v
}

# Returns a value unchanged if every part of it is known, otherwise an error.
function wholly_known(v, what,    why) {
    if (failed(v)) return v
    why = unsure(v)
    if (why != "") return "!f" @not_measured("`" what "`", why)
    return v
}

# Why a value or a part of it is unknown; empty if it is fully known.
function unsure(v,    tag, part, count, at, cells, cell_count, place, why) {
    tag = substr(v, 1, 1)
    # A key that is absent has a mark before the reason.
    if (tag == "?") return substr(v, substr(v, 2, 1) == "\035" ? 3 : 2)
    if (tag == "a") return substr(v, index(v, " ") + 1)
    if (tag != "L" && tag != "R" && tag != "T") return ""
    if (tag == "T" && or_more(v) != "") return substr(or_more(v), 2)
    count = split(v, part, "\036")
    for (at = tag == "T" ? 3 : 2; at <= count; at++) {
        if (tag == "L") {
            why = unsure(unesc(part[at]))
            if (why != "") return why
            continue
        }
        cell_count = split(part[at], cells, "\037")
        for (place = 1; place <= cell_count; place++) {
            why = unsure(unesc(cells[place]))
            if (why != "") return why
        }
    }
    return ""
}

# Escapes the characters that separate cells and items.
function esc(text) {
    if (text !~ /[\033\036\037]/) return text
    gsub(/\033/, "\033e", text)
    gsub(/\036/, "\033r", text)
    gsub(/\037/, "\033u", text)
    return text
}

# Reverses `esc`.
function unesc(text) {
    if (!index(text, "\033")) return text
    gsub(/\033u/, "\037", text)
    gsub(/\033r/, "\036", text)
    gsub(/\033e/, "\033", text)
    return text
}

# A value as one line, for a variable of the shell.
function export_value(v) {
    gsub(/\033/, "\033e", v)
    gsub(/\n/, "\033n", v)
    return v
}

# The value that `export_value` wrote.
function import_value(v) {
    gsub(/\033n/, "\n", v)
    gsub(/\033e/, "\033", v)
    return v
}

# Splits a list or table into its parts and caches them for repeated access.
function open_value(v) {
    if (v == opened_value) return
    opened_value = v
    opened_count = split(v, opened_part, "\036")
}

# Appends an item to a list. The empty list is "L".
function list_add(list, v) {
    if (failed(list)) return list
    if (failed(v)) return v
    return list "\036" esc(v)
}

# Joins the parts of a list or table. Joining halves copies far less than appending each part to one long text.
function join_parts(parts, first, last,    middle) {
    if (first == last) return parts[first]
    middle = int((first + last) / 2)
    return join_parts(parts, first, middle) "\036" join_parts(parts, middle + 1, last)
}

# How many items a list has.
function item_count(list) {
    if (substr(list, 1, 1) != "L") return 0
    open_value(list)
    return opened_count - 1
}

# The list item at a 1-based index.
function item(list, at) {
    if (failed(list)) return list
    open_value(list)
    return unesc(opened_part[at + 1])
}

# A key that two values share exactly when they are the same value: 6.0 is 6.0.0.
function value_key(v,    tag, part, count, at, cells, cell_count, place, key) {
    tag = substr(v, 1, 1)
    if (tag == "%") return "%" decimal_of(v)
    if (tag == "f") return is_untyped(v) || decimal_of(v) == "" ? v : "i" decimal_of(v)
    v = unspelled(v)
    if (tag == "v") {
        sub(/(\.0)+$/, "", v)
        return v
    }
    if (tag != "L" && tag != "R" && tag != "T") return v
    count = split(v, part, "\036")
    key = is_chosen(v) ? "T" substr(part[1], 3) : part[1]
    for (at = 2; at <= count; at++) {
        if (tag == "L") {
            key = key "\036" esc(value_key(unesc(part[at])))
        } else if (tag == "T" && at == 2) {
            key = key "\036" part[at]
        } else {
            cell_count = split(part[at], cells, "\037")
            key = key "\036"
            for (place = 1; place <= cell_count; place++)
                key = key "\037" esc(value_key(unesc(cells[place])))
        }
    }
    return key
}
