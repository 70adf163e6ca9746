# Helpers for the generated functions.

# Loads the inventory, tokens and probes before an evaluation.
function load() {
    load_inventory()
    load_tokens()
    load_answers()
}

# Whether a value is waiting for a probe.
function needs(v) {
    return substr(v, 1, 2) == "!?"
}

# The current node.
function node_in_hand(place) {
    return place == "" || place == "@" ? "!f" @needs_node("`$node`") : "n" place
}

# The result of a guard that cannot continue: a probe request or an unknown verdict.
function cannot(v) {
    return needs(v) ? v : verdict_unknown(v)
}

# The final verdict of a guard. An evaluation error counts as unknown.
function judged(v) {
    return failed(v) ? cannot(v) : v
}

# Converts a plain condition to a verdict.
function verdict_from(so) {
    if (failed(so)) return so
    return so == "byes" ? verdict_yes() : is_unknown(so) ? verdict_unknown(so) : so
}

# A negative verdict with the message from the runbook before its reason.
function verdict_because(said, found) {
    return failed(said) ? said : verdict_no("t" substr(said, 2) ": " verdict_reason(found))
}

# The reason of a verdict as a text.
function reason_of(found) {
    return failed(found) ? found : "t" verdict_reason(found)
}

# Turns an unknown condition into an error.
function must_be_sure(so, what) {
    return is_unknown(so) ? "!f" @not_measured(what, substr(so, 2)) : so
}

# Looks up a cell of a row or an inventory variable of a node; empty if there is none.
function seen(row, name) {
    if (substr(row, 1, 1) == "R") return has_cell(row, name) ? cell(row, name) : ""
    if (substr(row, 1, 1) != "n") return ""
    if (name == "name") return row
    return node_variable(substr(row, 2), name)
}

# Like `seen`, for a name with no other meaning: a column may differ in letter case, and a missing one
# is unknown or an error.
function in_row(row, name,    found) {
    if (substr(row, 1, 1) == "R" && (found = find_column(header_of(row), name))) return cell_at(row, found)
    found = seen(row, name)
    if (found != "") return found
    if (substr(row, 1, 1) == "n" && has_variable(name)) return "?" @no_node_variable("this node", name)
    return "!f" @no_such_name(@named_in_rows(), name)
}

# The candidates of a `where`, as a list of rows, nodes or items.
function choices(v,    tag) {
    tag = substr(v, 1, 1)
    if (tag == "T") return list_rows(v)
    if (tag == "L" || tag == "N") return items(v)
    return "!f" @is_not(show(v), "a table")
}

# An empty collection of the same type.
function none_of(v,    tag) {
    tag = substr(v, 1, 1)
    return tag == "T" ? table_chosen(table_empty_like(v)) : tag
}

# Keeps an item if its condition is true. An unknown condition marks a table as possibly incomplete.
function keep(kept, it, so,    tag) {
    tag = substr(kept, 1, 1)
    if (so == "byes") {
        if (tag == "T") return table_add(kept, it)
        if (tag == "L") return list_add(kept, it)
        return kept (kept == "N" ? "" : " ") substr(it, 2)
    }
    if (so == "bno") return kept
    if (tag == "T") return table_or_more(kept, so)
    if (tag == "L") return so
    return "!f" @not_measured(@whether_among(substr(it, 2)), substr(so, 2))
}

# The items that an `each` iterates over. A possibly incomplete table is unknown as a whole.
function each_item(v) {
    if (failed(v) || is_unknown(v)) return v
    if (substr(v, 1, 1) == "T" && or_more(v) != "") return or_more(v)
    return items(v)
}

# A variable of the script.
function var(name) {
    return import_value(ENVIRON[name])
}

# Caches the value of a fact for this evaluation.
function measured_as(key, v, fact) {
    if (needs(v)) return v
    if (failed(v)) v = "?" message(v)
    else if (fact != "") v = masked_table(v, fact)
    measured[key] = v
    return v
}

# Appends a variadic argument. A list counts as several arguments.
function rest_add(list, v, code,    count, at) {
    if (failed(list)) return list
    if (failed(v)) return v
    if (v ~ /^N/) v = items(v)
    if (substr(v, 1, 1) != "L") return list_add(list, coerce(v, code))
    count = item_count(v)
    for (at = 1; at <= count; at++) list = list_add(list, coerce(item(v, at), code))
    return list
}

# The error when no node of an `on any` responded. Shows two reasons, since the rest are usually the same.
function none_answers(what, said,    reasons, count, why) {
    count = split(said, reasons, "\036")
    why = unesc(reasons[2])
    if (count == 2) return "!f" why
    if (count == 3) why = why "\n    " unesc(reasons[3])
    if (count > 3) why = @more_failures(why, unesc(reasons[3]), (count - 3))
    return "!f" @no_usable_answer(what, why)
}

# Prints the result of the evaluation and exits with status 0.
function put(text,    nul) {
    # The shell would drop a NUL. As U+FFFD, it keeps the value out of commands.
    nul = sprintf("%c", 0)
    while (length(nul) && index(text, nul))
        text = substr(text, 1, index(text, nul) - 1) "\357\277\275" substr(text, index(text, nul) + 1)
    printf "%s", text
    exit 0
}

# Exits if a value needs a probe first (status 10) or is an error (status 11).
function put_error(v) {
    if (needs(v)) exit 10
    if (failed(v)) {
        printf "%s", v
        exit 11
    }
}

# Prints a value encoded for a shell variable.
function put_value(v) {
    put_error(v)
    put(export_value(v))
}

# Prints a text for the operator.
function put_text(v) {
    put_error(v)
    put(substr(v, 2))
}

# Prints the input of a command. The dot keeps the shell from dropping its final newlines.
function put_input(v) {
    put_error(v)
    put(substr(v, 2) ".")
}

# Prints a verdict: its letter, the values that must not change, and its reason.
function put_verdict(v) {
    put_error(v)
    put(verdict_truth(v) "\n" export_value(verdict_steady_values(v)) "\n" verdict_reason(v))
}

# Prints the items of a list, one per line.
function put_items(v,    count, at, lines) {
    v = items(v)
    put_error(v)
    count = item_count(v)
    for (at = 1; at <= count; at++) lines = lines export_value(item(v, at)) "\n"
    put(lines)
}

# Prints a value as shell words.
function put_words(v, name) {
    v = known_words(v, name)
    put_error(v)
    put(word_list(v))
}

# Prints the results of an `on` as a table value. Each input line holds a node, a space and its value.
function put_gathered(text,    lines, count, at, made, place) {
    made = gather_start()
    count = split(text, lines, "\n")
    for (at = 1; at <= count; at++) {
        place = index(lines[at], " ")
        if (place) made = gather_add(made, substr(lines[at], 1, place - 1), import_value(substr(lines[at], place + 1)))
    }
    put_value(gather_end(made))
}

# Prints each item as shell words, one item per line.
function put_instances(v,    count, at, lines) {
    put_error(v)
    count = item_count(v)
    for (at = 1; at <= count; at++) lines = lines word_list(item(v, at)) "\n"
    put(lines)
}

# Prints a count, or a duration in whole seconds.
function put_number(v) {
    v = unspelled(v)
    if (v ~ /^i-/) v = "!f" @not_a_count(show(v))
    put_error(v)
    if (substr(v, 1, 1) == "d") put(int((substr(v, 2) + 999) / 1000))
    put(substr(v, 2))
}

# Prints the batch sizes for `total` nodes. A percentage is rounded down, to a minimum of one node.
function put_sizes(list, total,    count, at, v, sizes) {
    put_error(list)
    count = item_count(list)
    for (at = 1; at <= count; at++) {
        v = unspelled(item(list, at))
        if (v ~ /^i[1-9]/) v = substr(v, 2)
        else if (v ~ /^%[1-9]/) v = int(total * substr(v, 2) / 10000)
        else put_error("!f" @not_a_batch_size(show(v)))
        sizes = sizes (sizes == "" ? "" : " ") (v < 1 ? 1 : v)
    }
    put(sizes)
}
