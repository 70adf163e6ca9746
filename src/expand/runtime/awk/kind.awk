# Value types (kinds) and their names.

# The type of a value, as far as it can be inferred from the value alone.
function kind_of(v,    tag) {
    tag = substr(v, 1, 1)
    if (tag == "?" || tag == "!") return "*"
    if (tag == "a") return "i"
    if (tag == "L") return "L" (item_count(v) ? kind_of(item(v, 1)) : "*")
    return tag
}

# The name of a type in runbook syntax.
function kind_name(code,    tag) {
    tag = substr(code, 1, 1)
    if (tag == "[") return code
    if (tag == "L") return kind_name(substr(code, 2)) "..."
    if (tag == "t") return "string"
    if (tag == "i") return "int"
    if (tag == "f") return "number"
    if (tag == "b") return "bool"
    if (tag == "d") return "duration"
    if (tag == "s") return "size"
    if (tag == "%") return "percent"
    if (tag == "r") return "ratio"
    if (tag == "v") return "version"
    if (tag == "p") return "path"
    if (tag == "n") return "node"
    if (tag == "N") return "nodes"
    if (tag == "S") return "service"
    if (tag == "c") return "command"
    if (tag == "x") return "regular expression"
    if (tag == "y") return "condition"
    if (tag == "T") return "table()"
    if (tag == "R") return "row()"
    return "anything"
}

# The type of a value in runbook syntax, including the columns of a table or row.
function kind_name_of(v,    tag) {
    tag = substr(v, 1, 1)
    if (tag == "T") return "table(" columns_text(header_of(v)) ")"
    if (tag == "R") return "row(" columns_text(header_of(v)) ")"
    if (tag == "L" && item_count(v)) return kind_name_of(item(v, 1)) "..."
    return kind_name(kind_of(v))
}

# The columns of a header in runbook syntax.
function columns_text(header,    columns, count, at, text) {
    count = split(header, columns, "\037")
    for (at = 1; at <= count; at++)
        text = text (at > 1 ? ", " : "") column_name(columns[at]) ": " kind_name(column_kind(columns[at]))
    return text
}
