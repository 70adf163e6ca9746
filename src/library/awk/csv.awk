# Reads comma-separated values under a header line.
function filter_csv(value, separator, or_none,    mark, text, records, widths, count, names, width, at, place, why, padded) {
    if (failed(value)) return value
    if (failed(separator)) return separator
    value = as_text(value)
    if (value !~ /^t/) return not_taken("csv", "text", value)
    if (is_unknown(separator)) return separator
    mark = is_textual(separator) ? argument_text(separator) : ","
    if (length(mark) != 1 || !index("\t !#$%&'()*+,-./:;<=>?@[\\]^_`{|}~", mark))
        return "!f`csv` " @bad_csv_separator()
    text = substr(value, 2)
    while (substr(text, 1, 3) == "\357\273\277") text = substr(text, 4)
    count = text ~ /[^ \t\r\n\f]/ ? read_records(text, mark, records, widths) : 0
    if (count < 0) return "!f`csv` " @unclosed_quote()
    # psql and mysql end a table with a count.
    if (count > 1 && records[count] ~ /^t([(][0-9]+ rows?[)]$|[0-9]+ rows? in set( [(][^\037]*)?$)/) count--
    else if (count < 2 && (!or_none || value ~ /:[ \t]/)) return "!f" @finds("csv", ("no " (count ? "rows below the header" : "header line")))
    if (!count) return table_under("")
    width = split(records[1], names, "\037")
    # nvidia-smi writes a space after each comma.
    for (at = 2; at <= width && names[at] ~ /^t /; at++);
    padded = width > 1 && at > width
    for (at = 1; at <= width; at++) names[at] = trim(unesc(substr(names[at], 2)))
    # HAProxy ends each line with a separator.
    if (width > 1 && names[width] == "") width--
    records[1] = table_under(name_columns(names, width))
    for (at = 2; at <= count; at++) {
        if (padded) gsub(/\037t /, "\037t", records[at])
        if (padded) sub(/^t /, "t", records[at])
        if (widths[at] != widths[1]) {
            records[at] = why = "?" @uneven_csv_row((at - 1), widths[at], widths[1])
            for (place = 2; place <= width; place++) records[at] = records[at] "\037" why
        } else if (width < widths[1]) {
            for (place = length(records[at]); substr(records[at], place, 1) != "\037"; place--);
            records[at] = substr(records[at], 1, place - 1)
        }
    }
    return join_parts(records, 1, count)
}

# Splits CSV into rows of encoded cells, and counts the cells of each. Skips empty lines. Returns the number of rows,
# or -1 if a quote is not closed.
function read_records(text, mark, records, widths,    lines, last, at, count, pattern, rest, state) {
    sub(/^[\r\n]+/, "", text)
    if (substr(text, 1, 2) == "# ") text = substr(text, 3)
    pattern = index("\\]^[", mark) ? "\\" mark : "[" mark "]"
    last = split(text, lines, "\n")
    for (at = 1; at <= last; at++) {
        rest = lines[at]
        sub(/\r$/, "", rest)
        if (state["quoted"] || rest ~ /["\r]/) {
            count = read_quoted(lines[at] "\n", mark, pattern "|\r|\n", records, widths, count, state)
        } else if (rest != "") {
            rest = esc(rest)
            widths[++count] = gsub(pattern, "\037t", rest) + 1
            records[count] = "t" rest
        }
    }
    return state["quoted"] ? -1 : count + 0
}

# Reads a line with quotes cell by cell, and returns the new number of rows. `state` carries a row to the next line.
function read_quoted(rest, mark, ends, records, widths, count, state,    place, sign) {
    while (rest != "") {
        if (state["quoted"]) {
            place = index(rest, "\"")
            if (!place) {
                state["text"] = state["text"] rest
                break
            }
            # A doubled quote stands for one.
            state["quoted"] = substr(rest, place + 1, 1) == "\""
            state["text"] = state["text"] substr(rest, 1, place - 1 + state["quoted"])
            rest = substr(rest, place + 1 + state["quoted"])
        } else if (substr(rest, 1, 1) == "\"") {
            state["quoted"] = state["begun"] = 1
            rest = substr(rest, 2)
        } else {
            place = match(rest, ends)
            sign = substr(rest, place, 1)
            if (sign == mark || place > 1 || state["begun"]) {
                state["row"] = state["row"] "\037t" esc(state["text"] substr(rest, 1, place - 1))
                state["width"]++
                state["text"] = ""
                state["begun"] = sign == mark
                if (sign != mark) {
                    records[++count] = substr(state["row"], 2)
                    widths[count] = state["width"]
                    state["row"] = ""
                    state["width"] = 0
                }
            }
            rest = substr(rest, place + 1)
        }
    }
    return count
}
