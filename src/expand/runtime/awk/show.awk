# Values as the language prints them.

# A value as the language writes it, without quotes.
function show(v,    tag, rest, count, at, text) {
    tag = substr(v, 1, 1)
    rest = substr(v, 2)
    if (tag == "?") return "unknown (" unsure(v) ")"
    if (tag == "a") return "at least " substr(rest, 1, index(rest, " ") - 1)
    if (tag == "s" && v ~ /=[0-9]+$/) return show(unspelled(v))
    if (spelling_mark(v)) return substr(v, spelling_mark(v) + 1)
    if (tag == "d") return write_duration(rest)
    if (tag == "s") return write_size(rest)
    if (tag == "%") return write_decimal(rest, 2) "%"
    if (tag == "N") return fold_nodes(rest)
    if (tag == "x") return "/" written_pattern(v) "/"
    if (tag == "R") return show_row(v)
    if (tag == "c" && index(rest, "\034")) return substr(rest, 1, index(rest, "\034") - 1)
    if (tag == "T") return show_table(v)
    if (tag == "!") return message(v)
    if (tag != "L") return rest
    count = item_count(v)
    for (at = 1; at <= count; at++) text = text (at > 1 ? " " : "") show(item(v, at))
    return text
}

# A regular expression as written in the runbook.
function written_pattern(v) {
    return index(v, "\036") ? substr(v, index(v, "\036") + 1) : substr(v, 2)
}

# A regular expression in awk syntax.
function awk_pattern(v) {
    return substr(v, 1, 1) == "x" && index(v, "\036") ? substr(v, 2, index(v, "\036") - 2) : substr(v, 2)
}

# Whether a pattern matches. With one byte per character, `.` and a negated class count as they do in a run.
function is_match(text, pattern) {
    if (written_pattern(pattern) !~ /[\200-\377]/) gsub(/[\200-\277]/, "", text)
    return text ~ awk_pattern(pattern)
}

# Unknown if a run, which reads Unicode, might match a text differently; otherwise empty.
function doubt_bytes(text, pattern,    written, plain, differs) {
    if (text !~ /[\200-\377]/) return ""
    written = written_pattern(pattern)
    plain = text
    gsub(/\302\240|\342\200\257/, " ", plain)
    differs = written ~ /\\[sS]/ && plain != text
    # Punctuation, arrows and other symbols begin with \342.
    gsub(/[\303-\341\343-\377]/, "a", plain)
    if (written !~ /[\200-\377]/) differs = written ~ /\\[swSW]/ && is_match(text, pattern) != is_match(plain, pattern)
    else if (written ~ /\\[wW]|[(][?]i/ && text ~ /[\303-\341\343-\377]/) differs = differs || written ~ /\\W/ || !is_match(text, pattern)
    else if (!is_match(text, pattern) && written ~ /(\\S|\[\^[^]]*\]|(^|[^\\[])[.])([^*+]|$)/) differs = 1
    # The digits of other scripts begin with these bytes.
    plain = text
    gsub(/\331[\240-\251]|\333[\260-\271]|\337[\200-\211]|[\340\341\352]|\357\274[\220-\231]|\360[\220\221\226\235\236]/, "0", plain)
    if (written ~ /\\[dD]/ && is_match(text, pattern) != is_match(plain, pattern)) differs = 1
    return differs ? "?awk reads /" written "/ bytewise, and this text is not ASCII; use `quorate run`" : ""
}

# A text as the regular expression that a run reads in it. It fails where awk would read another.
function as_pattern(v,    rest, piece, before, written, extended) {
    if (v !~ /^[tpS]/) return v
    for (rest = substr(v, 2); rest != ""; rest = substr(rest, length(piece) + 1)) {
        before = piece
        piece = substr(rest, 1, 1)
        if (piece == "\\" || substr(rest, 1, 2) == "(?") piece = substr(rest, 1, piece == "(" ? 3 : 2)
        else if (piece == "[" && match(rest, /^.([^][]|\[:[a-z]+:\])+\]/)) piece = substr(rest, 1, RLENGTH)
        # Whether a repetition is lazy does not change what matches.
        if (piece == "?" && before ~ /^[*+?}]$/) continue
        if ((written = extended_piece(piece)) == "" || (piece ~ /^[*+?]$/ && before ~ /^([(|]|[(][?]:)?$/))
            return "!fawk reads the " piece " in /" substr(v, 2) "/ differently; use `quorate run`"
        extended = extended written
    }
    return "x" extended "\036" substr(v, 2)
}

# One letter, escape or class of a regular expression in awk syntax; empty if awk has none.
function extended_piece(piece,    letter, class) {
    if (piece == ".") return "[^\n]"
    if (piece ~ /^[(][?]/) return piece == "(?:" ? "(" : ""
    if (piece == "{") return "aa" ~ "^a{2}$" ? piece : ""
    if (piece ~ /^\[/) return extended_class(piece)
    if (substr(piece, 1, 1) != "\\") return piece
    letter = substr(piece, 2)
    class = tolower(letter) == "d" ? "0-9" : tolower(letter) == "w" ? "0-9A-Z_a-z" : tolower(letter) == "s" ? " \t\n\v\f\r" : ""
    if (class != "") return "[" (letter ~ /[DSW]/ ? "^" : "") class "]"
    if (letter ~ /^[nrt]$/) return substr("\n\r\t", index("nrt", letter), 1)
    if (letter == "^" || letter == "\\") return piece
    return letter == "" || letter ~ /[0-9A-Za-z<>]/ ? "" : "[" letter "]"
}

# The same for a class in brackets, where awks differ in their escapes.
function extended_class(class,    at, inner) {
    while ((at = index(class, "\\")) > 0) {
        if (substr(class, at + 1, 1) !~ /[dnrstw.\/]/ && substr(class, at + 1) != "-]") return ""
        inner = extended_piece(substr(class, at, 2))
        if (length(inner) > 1) inner = substr(inner, 2, length(inner) - 2)
        class = substr(class, 1, at - 1) inner substr(class, at + 2)
    }
    return length(class) < 3 || class == "[^]" || class ~ /[\200-\377]/ ? "" : class
}

# A row on one line.
function show_row(row,    columns, count, cells, at, text) {
    count = split(header_of(row), columns, "\037")
    split(cells_of(row), cells, "\037")
    for (at = 1; at <= count; at++)
        if (at in cells)
            text = text (at > 1 ? ", " : "") column_name(columns[at]) " " show(unesc(cells[at]))
    return text
}

# Formats a table with an uppercase header and aligned columns, followed by the reasons for unknown cells.
function show_table(table,    columns, width, count, rows, cells, at, place, shown, wide, text, why, told, notes) {
    width = split(header_of(table), columns, "\037")
    rows = row_count(table)
    for (place = 1; place <= width; place++) {
        shown[0, place] = toupper(column_name(columns[place]))
        wide[place] = letter_count(shown[0, place])
    }
    for (at = 1; at <= rows; at++) {
        split(cells_of(table_row(table, at)), cells, "\037")
        for (place = 1; place <= width; place++) {
            why = unesc(cells[place])
            shown[at, place] = show_cell(why)
            if (is_unknown(why) && !(why in told)) {
                told[why] = ++told[""]
                why = unsure(why)
                gsub(/\n/, " ", why)
                if (told[""] <= 3) notes = notes "\n" @unknown_cell(why)
                if (told[""] == 4) notes = notes "\n…"
            }
            if (letter_count(shown[at, place]) > wide[place]) wide[place] = letter_count(shown[at, place])
        }
    }
    for (at = 0; at <= rows; at++) {
        count = ""
        for (place = 1; place <= width; place++)
            count = count (place > 1 ? "  " : "") pad_text(shown[at, place], wide[place])
        sub(/[[:space:]]+$/, "", count)
        text = text (at ? "\n" : "") count
    }
    return text notes (or_more(table) != "" ? "\n" @perhaps_more_rows() : "")
}

# A cell on one line.
function show_cell(v) {
    if (is_unknown(v)) return "?"
    v = show(v)
    gsub(/\n/, " ", v)
    return v
}

# Pads a text with trailing spaces to a width in characters.
function pad_text(text, wide) {
    for (wide -= letter_count(text); wide > 0; wide--) text = text " "
    return text
}

# Formats milliseconds as a duration such as 1h30m.
function write_duration(length_ms,    units, count, at, parts, many, text) {
    if (length_ms == "0") return "0s"
    count = split("d 86400000 h 3600000 m 60000 s 1000 ms 1", units, " ")
    length_ms += 0
    for (at = 1; at < count; at += 2) {
        many = int(length_ms / units[at + 1])
        if (many) text = text number_text(many) units[at]
        length_ms -= many * units[at + 1]
    }
    return text
}

# A number of bytes in the largest unit that is exact with two decimals.
function write_size(bytes,    units, count, at, unit, whole, rest, hundredths, text) {
    if (number_text(bytes) != (bytes "")) return bytes "B"
    count = split("PB 1125899906842624 TB 1099511627776 GB 1073741824 MB 1048576 KB 1024 B 1", units, " ")
    for (at = 1; at < count; at += 2) {
        unit = units[at + 1] + 0
        if (bytes + 0 < unit) continue
        whole = int(bytes / unit)
        rest = bytes - whole * unit
        if (!rest) return number_text(whole) units[at]
        # Reading drops the fraction of a byte, so the hundredths are rounded up.
        hundredths = hundredths_above(rest, unit)
        if (hundredths > 99) continue
        text = sprintf("%s.%02d", number_text(whole), hundredths)
        sub(/0+$/, "", text)
        if (read_size(text units[at]) == (bytes "")) return text units[at]
    }
    return bytes "B"
}

# The remainder in hundredths of a unit, rounded up. Computed in two halves to stay exact.
function hundredths_above(rest, unit,    half, high, low) {
    half = unit > 1073741824 ? 33554432 : 1
    high = int(rest / half)
    low = (rest - high * half) * 100
    high = high * 100 + int(low / half)
    low -= int(low / half) * half
    rest = int(high / (unit / half))
    return rest + (low > 0 || high > rest * (unit / half) ? 1 : 0)
}
