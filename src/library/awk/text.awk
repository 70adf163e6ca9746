# Returns the lines of a text as a list.
function filter_lines(value, or_none,    lines, count, at, list) {
    if (failed(value)) return value
    value = as_text(value)
    if (value !~ /^t/) return not_taken("lines", "text", value)
    list = "L"
    while (substr(value, 2, 3) == "\357\273\277") value = "t" substr(value, 5)
    # A probe has lost its final newline, but not the carriage return before it.
    sub(/\r$/, "", value)
    count = text_lines(substr(value, 2), lines)
    for (at = 1; at <= count; at++) list = list_add(list, "t" lines[at])
    return list
}

# Cuts a text at each separator into a list. Empty items are kept.
function filter_split(value, separator, or_none,    mark, text, parts, count, place) {
    if (failed(value)) return value
    if (failed(separator)) return separator
    value = as_text(value)
    if (value !~ /^t/) return not_taken("split", "text", value)
    if (is_unknown(separator)) return separator
    mark = argument_text(separator)
    if (mark == "") return "!f`split` " @empty_separator()
    text = substr(value, 2)
    if (text == "") return "L"
    parts[count = 1] = "L"
    while ((place = index(text, mark)) > 0) {
        parts[++count] = "t" esc(substr(text, 1, place - 1))
        text = substr(text, place + length(mark))
    }
    parts[++count] = "t" esc(text)
    return join_parts(parts, 1, count)
}

# Drops the blanks around each line of a text, and blank lines before and after it.
function filter_trim(value, or_none,    tag, lines, count, at, found) {
    value = as_text(value)
    tag = substr(value, 1, 1)
    if (tag == "!") return value
    if (tag == "t") {
        count = text_lines(trim(substr(value, 2)), lines)
        for (at = 1; at <= count; at++) found = found (at > 1 ? "\n" : "") trim(lines[at])
        return "t" found
    }
    if (tag != "L") return not_taken("trim", @text_or_texts(), value)
    found = "L"
    count = item_count(value)
    for (at = 1; at <= count; at++) found = list_add(found, filter_trim(item(value, at), or_none))
    return found
}

# Returns the lines from the first match to before the next blank line or the match of `until`.
function filter_section(value, from, until, or_none,    text, lines, count, at, bare, found, inside) {
    if (failed(value)) return value
    if (failed(from)) return from
    if (failed(until)) return until
    value = as_text(value)
    if (value !~ /^t/) return not_taken("section", "text", value)
    if (is_unknown(from)) return from
    if (is_unknown(until)) return until
    if (failed(from = as_pattern(from))) return from
    if (failed(until = as_pattern(until))) return until
    text = substr(value, 2)
    count = split(text, lines, "\n")
    for (at = 1; at <= count; at++) {
        bare = lines[at]
        sub(/\r+$/, "", bare)
        if (!inside && doubt_bytes(bare, from) != "") return doubt_bytes(bare, from)
        if (inside && is_textual(until) && doubt_bytes(bare, until) != "") return doubt_bytes(bare, until)
        if (inside && is_textual(until) && is_match(bare, until)) break
        if (inside && trim(bare) == "") {
            if (is_textual(until) && ends_later(lines, at, count, until))
                return "?" @blank_before_until(written_pattern(until))
            break
        }
        if (!inside && !(at == count && lines[at] == "")) inside = is_match(bare, from)
        if (inside) found = found lines[at] (at < count ? "\n" : "")
    }
    if (inside) return "t" found
    found = nothing_found("section", @no_matching_line(written_pattern(from)), text, or_none)
    return found == "" ? "t" : found
}

# Whether more text, and then a line that matches, follows a blank line.
function ends_later(lines, at, count, pattern,    bare, has_more) {
    for (; at <= count; at++) {
        bare = lines[at]
        sub(/\r$/, "", bare)
        if (trim(bare) == "") continue
        if (is_match(bare, pattern)) return has_more
        has_more = 1
    }
    return 0
}

# Splits each line at the first separator and returns a table of `key` and `value`.
function filter_pairs(value, separator, or_none,    mark, lines, count, at, place, table, key) {
    if (failed(value)) return value
    if (failed(separator)) return separator
    value = as_text(value)
    if (value !~ /^t/) return not_taken("pairs", "text", value)
    if (is_unknown(separator)) return separator
    mark = argument_text(separator)
    if (mark == "") return "!f`pairs` " @missing_separator()
    table = table_under("key:t\037value:t")
    count = text_lines(substr(value, 2), lines)
    for (at = 1; at <= count; at++) {
        if (mark == " ") sub(/^[ \t]+/, "", lines[at])
        place = mark == " " ? match(lines[at], /[ \t]/) : index(lines[at], mark)
        if (!place) continue
        key = esc("t" trim(substr(lines[at], 1, place - 1)))
        table = table "\036" key "\037" esc("t" trim(substr(lines[at], place + length(mark))))
    }
    if (row_count(table)) return table
    key = nothing_found("pairs", @no_line_with(show_line(mark)), substr(value, 2), or_none)
    return key == "" ? table : key
}
