# Parses a table with a header line. The lowercased headers become the column names.
function filter_columns(value, mark, as, wide, or_none,    text, lines, count, at, names, width, header, place, table, row, begins, headers, is_apart, is_label, has_labels, stated, last, is_sentence, is_ragged, has_padding) {
    if (failed(value)) return value
    if (failed(mark)) return mark
    if (failed(as)) return as
    if (failed(wide)) return wide
    value = as_text(value)
    if (value !~ /^t/) return not_taken("columns", "text", value)
    if (is_unknown(mark)) return mark
    if (is_unknown(as)) return as
    if (is_unknown(wide)) return wide
    if (is_textual(mark) != is_textual(as))
        return "!f`columns` " @mark_without_column()
    count = text_lines(substr(value, 2), lines)
    for (at = 1; at <= count; at++) if (trim(lines[at]) != "") last = lines[at]
    clear_legend(lines, count)
    # A line end stands for a line that is left out.
    for (at = 1; at <= count; at++) if (is_border(lines[at])) lines[at] = "\n"
    for (at = 1; at <= count && trim(lines[at]) == ""; at++);
    width = at <= count ? split_words(lines[at], names) : 0
    for (place = 1; place <= width; place++) header_bar[place] = is_bar(names[place])
    place = 0
    header = name_columns(names, width)
    # gawk 5.2.1 corrupts its memory if a function gets an element that does not exist.
    headers = at <= count ? lines[at] "" : ""
    begins = width && has_mixed_gaps(headers) ? match(headers, /[^ \t\r]+[ \t\r]*$/) - 1 : 0
    find_words(headers, header_start, header_end)
    header_tabs = count_tabs(headers)
    begins_with_device = headers ~ /^Filesystem /
    ends_with_phrase = headers ~ /Mounted on[ \t\r]*$/
    if (is_textual(wide)) {
        place = find_column(header, argument_text(wide))
        if (!place && width) return no_column("columns", argument_text(wide))
    }
    if (is_textual(mark))
        header = header (header == "" ? "" : "\037") esc(tolower(argument_text(as))) ":b"
    table = table_under(header)
    for (at++; at <= count && trim(lines[at]) == ""; at++);
    if (at <= count && lines[at] ~ /--|==/ && lines[at] ~ /^[-=+| \t\r]*$/) at++
    for (; at <= count; at++) {
        # psql and mysql end a table with a count.
        if (lines[at] ~ /^([(][0-9]+ rows?[)]$|[0-9]+ rows? in set( [(]|$))/) {
            stated += substr(lines[at], lines[at] ~ /^[(]/ ? 2 : 1)
            continue
        }
        if (lines[at] == "\n") continue
        if (trim(lines[at]) == "" || lines[at] "" == headers) {
            is_apart = lines[at] "" != headers && row != ""
            continue
        }
        is_label = lines[at] ~ /^[ \t]*[^ \t]*:([ \t\r]|$)/
        if (is_label && row == "") has_labels = 1
        is_sentence = lines[at] "" == last "" && (row_count(table) ? !is_ragged && has_padding && lines[at] ~ /^([Tt]otal )?[0-9]+( [a-z()]+)*[.]?\r?$/ && ignores_headers(lines[at], width) : lines[at] ~ /^No [a-z]/)
        row = read_row(lines[at], width, mark, place, begins)
        # Under a title, such as "Kernel IP routing table", the real header would be the first row.
        if (!row_count(table) && or_more(table) == "" && row ~ /^[?]/ && is_under_title(lines[at], headers, width)) is_sentence = 1
        # The same for "Cluster members" above a header in capitals.
        if (!row_count(table) && or_more(table) == "" && headers ~ /^[A-Z][a-z]*( [a-z]+)+[ \t\r]*$/ && lines[at] ~ /^[-A-Z \t\r_]+$/) is_sentence = 1
        if (!row_count(table) && or_more(table) == "" && headers ~ / [.][.][.][ \t\r]*$/) is_sentence = 1
        # The header of a second table.
        if (is_apart && (lines[at] headers) ~ /^[-A-Z \t\r_]+$/) is_sentence = 1
        # A footer or a message must not count as a row.
        if (is_sentence || (row ~ /^[?]/ && (is_apart || (is_label && !has_labels) || is_prose(lines[at], headers, width)))) {
            table = table_or_more(table, "?" @perhaps_footer(show_line(trim(lines[at]))))
            continue
        }
        is_apart = 0
        if (ignores_headers(lines[at], width)) is_ragged = 1
        if (index(trim(lines[at]), "  ")) has_padding = 1
        table = table "\036" row
    }
    # psql prints a blank line for a row that has only a NULL.
    if (stated > row_count(table) && width == 1) table = table_or_more(table, "?" @fewer_rows(stated))
    if (row_count(table) && tolower(names[1]) ~ /^(error|info|note|notice|warn|warning):$/) width = 0
    else if (row_count(table) || (or_none && value !~ /:[ \t]/ && substr(value, 2) !~ /^[^A-Za-z0-9]*[-a-z_@]*[0-9.][^A-Z \t\n]*([ \t][^\n]*)?\n*$/)) return table
    return "!f" @finds("columns", ("no " (width ? "rows below the header" : "header line")))
}

# Whether a line looks more like a header than the one above it.
function is_under_title(line, headers, width,    starts, ends) {
    if (trim(headers) ~ /  |[\t|]/ || headers !~ /[a-z]/ || trim(line) !~ /  |[\t|]/ || line ~ /[0-9]/) return 0
    return line ~ /^[|]/ || (find_words(line, starts, ends) > 1 ? starts[2] : 0) != (width > 1 ? header_start[2] : 0)
}

# Whether single spaces part the words of a line under spaced headers, and only the first one lines up with a header.
function is_prose(line, headers, width,    starts, ends, at, header) {
    if (header_tabs || trim(headers) !~ /  |[|]/ || trim(line) ~ /  |[\t|]/) return 0
    for (at = find_words(line, starts, ends); at > 1; at--)
        for (header = 1; header <= width; header++) if (starts[at] == header_start[header] || ends[at] == header_end[header]) return 0
    return 1
}

# Whether single spaces part the words of a line, although the second one does not reach its header that way.
function ignores_headers(line, width,    starts, ends) {
    if (width < 2 || header_tabs || index(line, "\t") || index(trim(line), "  ") || find_words(line, starts, ends) < 2) return 0
    return starts[2] < header_start[2] && ends[2] != header_end[2]
}

# Whether a word is a bar between two cells.
function is_bar(word) {
    return word ~ /^([|]|\342\224\202)$/
}

# Whether a line is a part of the box that mysql and etcdctl draw around a table.
function is_border(line) {
    if (line ~ /^[+|]-[-=+| \t\r]*$/) return line ~ /--|==/
    return index(line, "\342\224\200\342\224\200") && line ~ /(\342\224[\220\244\230]|\342\225[\256\257])$/
}

# Leaves out the legend and the count that follow a table of systemd's tools, such as `2 loaded units listed.`
function clear_legend(lines, count,    at, has_count, counts) {
    counts = "^[0-9]+ [a-z ]+ listed[.]"
    for (at = 1; at <= count; at++) if (lines[at] ~ counts) has_count = 1
    for (at = 1; has_count && at <= count; at++)
        if (lines[at] ~ counts || lines[at] ~ /^((Legend:)? *[A-Z]+ +(=|\342\206\222) |Pass --all |To show )/) lines[at] = "\n"
}

# Whether single spaces and wider gaps are mixed: a header may then have several words.
function has_mixed_gaps(headers) {
    return headers ~ /[^ \t\r] [^ \t\r]/ && headers ~ /[^ \t\r](\t| [ \t])[ \t]*[^ \t\r]/
}

# Finds where each word of a line begins, and the place after its end, in characters. A tab begins a new field, far to
# the right. Returns the number of words.
function find_words(line, starts, ends,    count, fields, part, text, from) {
    gsub(/[\200-\277]/, "", line)
    fields = split(line, text, "\t")
    for (part = 1; part <= fields; part++)
        for (from = 1; match(substr(text[part], from), /[^ \r]+/); from += RSTART - 1 + RLENGTH) {
            starts[++count] = part * 100000 + from + RSTART
            ends[count] = starts[count] + RLENGTH
        }
    return count
}

# The number of tabs in a line.
function count_tabs(line) {
    return gsub(/\t/, "", line)
}

# Whether a word of an aligned row lines up with another header than its own.
function is_shifted(line, cells, width, place,    starts, ends, marks, at, word, other) {
    if (count_tabs(line) != header_tabs || (!header_tabs && !index(trim(line), "  ") && header_start[1] == 100002)) return 0
    marks = find_words(line, starts, ends) - cells
    # The next cell begins inside the wide one, or is its last word.
    if (place && place < width && place <= cells && starts[marks + place] == header_start[place]) {
        other = place + 1 + (cells > width ? cells - width : 0)
        for (at = place + 1; at <= other && at <= cells; at++) {
            word = marks + at
            if (starts[word] > ends[word - 1] + 1 ? at < other && starts[word] == header_start[place + 1] : at == other && ends[word] < header_start[place + 1]) return 1
        }
    }
    # The cell before the wide one has several words, too.
    for (at = place + 1; place && at <= cells && ends[marks + place] < header_start[place]; at++)
        if (starts[marks + at] == header_start[place] && starts[marks + at] > ends[marks + at - 1] + 1) return 1
    for (at = 1; at <= width - ends_with_phrase && at <= cells; at++) {
        word = marks + at + (place && at > place && cells > width ? cells - width : 0)
        if (header_tabs + 1 == width && int(starts[word] / 100000) != int(header_start[at] / 100000)) return 1
        # The second word of a cell, with nothing under this header.
        if (at > 1 && (!place || at <= place) && ends[word] < header_start[at] && starts[word] == ends[word - 1] + 1 && starts[word - 1] == header_start[at - 1] && (at == cells || starts[word + 1] > header_end[at])) return 1
        if (ends[word] >= header_start[at] && starts[word] <= header_end[at]) continue
        for (other = 1; other <= width; other++)
            if (header_start[other] == starts[word] || header_end[other] == ends[word]) return 1
    }
    return 0
}

# Builds a header of text columns. Names become lower case, unless only their letter case tells them apart.
# Duplicate names are numbered from the second occurrence.
function name_columns(names, count,    at, free, number, known, header, spelled, clashing) {
    for (at = 1; at <= count; at++) {
        free = tolower(names[at])
        if ((free in spelled) && spelled[free] != (names[at] "")) clashing[free] = 1
        spelled[free] = names[at] ""
    }
    for (at = 1; at <= count; at++) {
        if (!(tolower(names[at]) in clashing)) names[at] = tolower(names[at])
        free = names[at]
        for (number = 2; free in known; number++) free = names[at] "-" number
        known[free] = 1
        header = header (at > 1 ? "\037" : "") esc(free) ":t"
    }
    return header
}

# The cells of a row, in the order of the headers, and the mark after them. A row whose cells
# cannot be matched to the headers is entirely unknown. Only the last cell may be missing.
function read_row(line, width, mark, place, begins,    words, count, at, marked, first, last, why, row, v, surplus) {
    count = split_words(line, words)
    first = 1
    if (is_textual(mark)) {
        marked = take_mark(words, substr(mark, 2))
        if (marked == 2) first = 2
        marked = marked ? "\037byes" : "\037bno"
    }
    count -= first - 1
    last = place ? count - (width - place) : 0
    # The wide cell would hide that a bullet is one word too many.
    if (is_shifted(line, count, width, place) || (place && count > width && words[first] ~ /^(\342\227[\217\213]|\303\227)$/))
        why = "?" (count == width || (place && count > width) ? @shifted_row(show_line(trim(line))) : uneven(line, count, width, place, begins))
    else if (!place && ends_with_phrase && count + 1 >= width) {
        # The rest of the line belongs to the last but one header.
        # The name of the device may have spaces, too.
        for (surplus = 0; width - 1 + surplus <= count && words[width + first - 2 + surplus] !~ /^\//; surplus++);
        if (width - 1 + surplus > count || !begins_with_device) surplus = 0
        v = trim(line)
        for (at = 1; at < width + first - 2 + surplus; at++) v = trim(substr(v, index(v, words[at]) + length(words[at])))
        words[first] = join_words(words, first, first + surplus)
        for (at = first + 1; at < width + first - 2; at++) words[at] = words[at + surplus]
        # mawk crashes if one chained assignment does both.
        words[width + first - 2] = v
        words[width + first - 1] = v
        count = width
    } else if (place ? last < place : count != width && (count + 1 != width || width < 2 || is_last_there(line, begins)))
        why = "?" uneven(line, count, width, place, begins)
    for (at = 1; at <= width && why == ""; at++)
        if (header_bar[at] && at <= count && !is_bar(words[at + first - 1 + (place && at > place ? last - place : 0)] ""))
            why = "?" (count == width || (place && count > width) ? @shifted_row(show_line(trim(line))) : uneven(line, count, width, place, begins))
    for (at = 1; at <= width; at++) {
        if (why != "") v = why
        else if (at == count + 1 && !place) v = "?" @empty_last_cell()
        else if (!place || at < place) v = "t" words[at + first - 1]
        else if (at > place) v = "t" words[at + first - 1 + last - place]
        else v = "t" join_words(words, place + first - 1, last + first - 1)
        row = row (at > 1 ? "\037" : "") esc(v)
    }
    return width ? row marked : substr(marked, 2)
}

# Whether a row reaches the last of the headers that may belong together.
function is_last_there(line, begins) {
    sub(/[ \t\r]+$/, "", line)
    return begins && length(line) > begins
}

# Why a row with the wrong number of cells is unknown.
function uneven(line, count, width, place, begins,    why) {
    why = @uneven_row(show_line(trim(line)), count, width)
    if (!place && count > width) return why @several_words_in_cell()
    return !place && count + 1 == width && is_last_there(line, begins) ? why @several_words_in_header() : why
}

# Strips the mark from the start of a row. Returns 2 if it is a separate word, 1 if it is attached to the first
# cell. A letter can be attached only to a number: the M of Main is not a mark.
function take_mark(words, mark,    first, rest) {
    first = words[1] ""
    if (first == mark) return 2
    if (substr(first, 1, length(mark)) != mark) return 0
    rest = substr(first, length(mark) + 1)
    if (mark ~ /[A-Za-z0-9]$/ && rest !~ /^[0-9]/) return 0
    words[1] = rest
    return 1
}

# Joins a range of words with spaces.
function join_words(words, first, last,    at, joined) {
    for (at = first; at <= last; at++) joined = joined (at > first ? " " : "") words[at]
    return joined
}
