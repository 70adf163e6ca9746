# Finds a template such as `{up: int} of {all: int}` in a text and returns a row for each match.
function filter_match(value, template, strict, or_none,    why, table) {
    if (failed(value)) return value
    if (failed(template)) return template
    if (failed(strict)) return strict
    value = as_text(value)
    if (value !~ /^t/) return not_taken("match", "text", value)
    if (is_unknown(template)) return template
    if (is_unknown(strict)) return strict
    why = read_template(argument_text(template))
    if (why != "") return "!f`match` " why
    if (strict !~ /^([bt](yes|no))?$/) return "!f`match` " @strict_is_yes_or_no()
    table = table_under(template_header) (strict ~ /yes/ ? rows_of_lines(substr(value, 2)) : rows_of_matches(substr(value, 2), argument_text(template)))
    if (row_count(table)) return table
    why = nothing_found("match", @nothing_like(show_line(argument_text(template))), substr(value, 2), or_none)
    return why == "" ? table : why
}

# One row for each match, wherever it begins. Where the text has both "port=" and "jmx.port=", or both sda and sda1, the
# second may be something else.
function rows_of_matches(text, written,    at, end, count, found, dotted, numbered, numbers, has_whole_key, rows, searched, gap) {
    match_text = text
    for (at = 1; (at = next_start(at)) > 0; at = end > at ? end : at + 1) {
        end = match_pieces(1, at)
        if (!end) continue
        found[++count] = matched_row(in_word(at, end))
        gap[count] = substr(text, searched + 1, at - searched - 1)
        searched = end - 1
        if (written ~ /[^A-Za-z}][A-Za-z]+$/ && substr(match_text, end, 2) " " ~ /^([0-9]|[a-rt-z][^A-Za-z])/ && ++numbers)
            numbered[count] = matched_row("?" @inside_word(show_line(substr(match_text, at, end - at))))
        if (written !~ /^[A-Za-z][^{]*[=:][ \t]*([{]|$)/) continue
        if (letters_before(at, 1) ~ /^[ \t\n]?$/) has_whole_key = 1
        if (letters_before(at, 2) ~ /[A-Za-z0-9][.]$/) dotted[count] = matched_row(as_ambiguous(@end_of_key(show_line(substr(match_text, at, end - at)))))
    }
    for (at = 1; at <= count; at++)
        rows = rows missed_rows(gap[at], at > 1) "\036" (has_whole_key && at in dotted ? dotted[at] : numbers < count && at in numbered ? numbered[at] : found[at])
    return count ? rows missed_rows(substr(text, searched + 1) "\n", 1) : ""
}

# An unknown row for each line between two matches that would fit, if it had no colour, or its amount another spelling.
function missed_rows(gap, follows_match,    lines, count, line, at, rows, is_lone_size, given) {
    # What a match leaves of its line is no record, unless the template asks for every size.
    is_lone_size = piece_count == 1 && field_kind[1] == "s"
    count = split(gap, lines, "\n") + is_lone_size
    for (line = is_lone_size ? 1 : follows_match + 1; line < count; line++) {
        if (length(given = lines[line]) > 4096) continue
        # Without a key, 5m is more likely a duration.
        if (is_lone_size) gsub(/[0-9]m([^biB]|$)/, "x ", given)
        match_text = visible_line(given)
        if (index(template_header "\037", ":d\037")) match_text = respell_amounts(match_text, "[shdwy]|mo| ?([mun]s|([mun]?sec|second|min|minute|hr|hour|day|week|month|year)s?)| s", "1s")
        if (index(template_header "\037", ":s\037")) match_text = respell_amounts(match_text, "[kmgtp](i?b|i)?| [kmgtp]i?b| b| ?bytes?", "1B")
        if (match_text "" == given "") continue
        for (at = 1; (at = next_start(at)) > 0 && !match_pieces(1, at); at++);
        if (at) rows = rows "\036" matched_row("?" @unexpected_line(show_line(lines[line])))
    }
    return rows
}

# The line with each amount in these units replaced by a plain one.
function respell_amounts(line, units, spelling,    done) {
    while (match(" " tolower(line) " ", "[^a-z0-9_][0-9]+([.,][0-9]+)*(" units ")[^-a-z0-9_]")) {
        done = done substr(line, 1, RSTART - 1) spelling
        line = substr(line, RSTART + RLENGTH - 2)
    }
    return done line
}

# Unknown if the text at either end of the template is only a part of a longer word or number.
function in_word(at, end,    first, last) {
    for (first = 1; !(first in field_name); first++);
    for (last = piece_count; !(last in field_name); last--);
    if (!begins_inside_word(at, substr(match_text, at, field_start[first] - at)) && !ends_inside_word(last, end))
        return ""
    return "?" @inside_word(show_line(substr(match_text, at, end - at)))
}

# Whether the text before the first field goes on to the left: unhealthy, max_lag, the 0% of 100%, the /var of /mnt/var.
function begins_inside_word(at, head) {
    if (head ~ /^[A-Za-z]/) return letters_before(at, 2) ~ /([A-Za-z]|[A-Za-z0-9][-_])$/ || (head ~ /[+ ]/ && letters_before(at, 2) ~ /[A-Za-z][+]$/)
    if (head ~ /^[0-9]/) return letters_before(at, 2) ~ /[A-Za-z0-9][-_]$/ || goes_on_before(at)
    return head ~ /^\/[A-Za-z].*[ \t]/ && " " letters_before(at, 200) ~ /[ \t\n]\/[^ \t\n]*[A-Za-z0-9]$/
}

# The same after the last field. After a number, a single word may be a unit in short, and any word may have an ending.
function ends_inside_word(last, end,    tail, after, follows_text, follows_name) {
    tail = substr(match_text, field_end[last], end - field_end[last])
    after = substr(match_text, end, 6)
    if ((tail "\n" after " ") ~ /[.]tar\n[.](gz|xz|bz2|zst)[.]?[^.A-Za-z0-9]|[.](el|fc)[0-9]+\n[.]|[.]svc\n[.]|\/dev\/(s|v|xv)d\n/) return 0
    follows_text = field_kind[last] == "t"
    follows_name = letters_before(field_start[last], 2) ~ /[A-Za-z][-._]?$/
    if (tail ~ /^ ?m$/ && after ~ /^(s|o|illi|icro)/) return 1
    if (tail ~ /[A-Za-z]$/ && after ~ /^[+][A-Za-z]/) return 1
    if (match(tail, /[ \t=:][A-Za-z]+$/)) {
        if (after ~ /^[A-Za-z]/)
            return follows_text || ((follows_name || tail ~ /([A-Za-z0-9].*[ \t=:][A-Za-z]+| (in|out|up|down|on|no))$/) && after ~ /^([^eds]|e[^ds]|e?[ds][A-Za-z])/)
        if (tail ~ / (up|down)$/ && after ~ /^(:|\/)[A-Za-z]/) return 1
        if ((follows_text || follows_name) && after ~ /^,/) return goes_on_after_sign(substr(tail, RSTART + 1), end)
    }
    if (tail ~ /[0-9]$/ && after ~ /^[A-Za-z0-9]/) return 1
    if (" " tail ~ /[^.0-9][0-9]+$/ && after ~ /^[.][0-9]/) return 1
    if (tail ~ /[ \t=][0-9]+$/ && after ~ /^[,:][0-9]/) return 1
    if (tail ~ /([^A-Za-z][A-Za-z]+|[^.0-9][0-9]+)$/ && after ~ /^[-_][A-Za-z0-9]/) return 1
    if (tail ~ /[.][A-Za-z][A-Za-z0-9]*$/ && after ~ /^([.][A-Za-z0-9]|[A-Za-z~])/) return 1
    return tail ~ /([ \t=:]|\/[^ \t]*)\/[^ \t]*[A-Za-z0-9]$/ && after ~ /^(([.]|\/)[A-Za-z0-9]|[A-Za-z~])/
}

# At most so many letters before a position.
function letters_before(at, most) {
    return at > most ? substr(match_text, at - most, most) : substr(match_text, 1, at - 1)
}

# One row for each line that is not blank; it is unknown unless the line begins with the template, and has no second record.
function rows_of_lines(text,    lines, count, at, rows, end, row, has_word) {
    for (at = 1; at <= piece_count; at++) if (piece_kind[at] == "=" && piece_text[at] ~ /^=$|[a-z=][a-z=][a-z=]/) has_word = 1
    count = text_lines(text, lines)
    for (at = 1; at <= count; at++) {
        match_text = trim(lines[at])
        if (match_text == "") continue
        end = match_pieces(1, 1)
        if (end) row = matched_row(in_word(1, end))
        if (end && has_word && match(substr(match_text, end), /^[ \t,;|]+/) && match_pieces(1, end + RLENGTH)) end = 0
        rows = rows "\036" (end ? row : matched_row("?" @unexpected_line(show_line(match_text))))
    }
    return rows
}

# The cells of the last match, or `instead` in each of them.
function matched_row(instead,    count, piece, row, text) {
    for (piece = 1; piece <= piece_count; piece++) {
        if (!(piece in field_name)) continue
        text = substr(match_text, field_start[piece], field_end[piece] - field_start[piece])
        if (instead == "" && piece < piece_count && (field_kind[piece] == "t" || piece_text[piece + 1] == "\t") && is_overrun(piece, text))
            instead = is_empty_at_end(piece) ? "t" : as_ambiguous(@overrun_column(show_line(text)))
        row = row (count++ ? "\037" : "") esc(instead != "" ? instead : unless_in_thousands(piece, read_field_value(piece)))
    }
    return row
}

# Whether the last field is plainly empty, and no further match is lost in what it took.
function is_empty_at_end(piece,    line) {
    line = substr(match_text, field_start[piece], run_end(field_start[piece], "[^\n]") - field_start[piece])
    return piece + 1 == piece_count && substr(line, 1, 1) == piece_text[piece_count] && piece_kind[1] == "=" && !index(line, piece_text[1])
}

# Whether a field has run over the end of its column, so that later fields read other columns.
function is_overrun(piece, text,    separator, last, at, opening, precedes_field, precedes_number) {
    separator = substr(piece_text[piece + 1], 1, 1)
    if (piece_text[piece + 1] == "\t" && (piece + 2) in field_name && substr(match_text, field_end[piece] - 1, 3) ~ /^[^:]\t\t/) return 1
    if (separator == "\t") return piece_kind[piece] == "lazy" && substr(match_text, field_end[piece], 4096) ~ /^ +[^ \t\n][^\t\n]*\t/
    if (piece_text[piece + 1] == "-" && (piece + 2) in field_name && field_kind[piece + 2] == "v") return text ~ /-[0-9][^-]*[.][^-]*$/
    if (piece_text[piece + 1] == ":" && (piece + 2) in field_name && piece_kind[piece] == "lazy" && (piece == 1 || piece_text[piece - 1] !~ /:$/) && ends_inside_address(text, substr(match_text, field_end[piece], 50))) return 1
    if (!index(text, separator) || !index("\"\047,;|&:/", separator)) return 0
    if (separator == ":" && text ~ /^\/?[[]|^v[12]:|:\/\/|[0-9][0-9]:[0-9][0-9]:[0-9][0-9]|^[0-9][0-9]?:[0-9][0-9]$|^\/?[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*(%.*)?$/) return 0
    for (at = length(text); substr(text, at, 1) != separator; at--);
    last = substr(text, at + 1)
    precedes_field = length(piece_text[piece + 1]) == 1 && (piece + 2) in field_name
    precedes_number = precedes_field && field_kind[piece + 2] ~ /^[if]$/
    opening = piece > 1 ? substr(piece_text[piece - 1], length(piece_text[piece - 1])) : ""
    # A field cannot be empty, so it takes the separator of an empty column.
    if (separator != "/" && (((opening == separator || opening == "=") && index(text, separator) == 1) || (precedes_field && last ~ /^(NULL|null|\\N|-|N\/A)?$/))) return 1
    if (piece_kind[piece] != "word") return 0
    if (separator == "/") return precedes_number && text ~ "^[0-9./]+$"
    if (separator != ":") return index("|&", separator)
    if (precedes_field && piece > 1 && piece_text[piece - 1] == ":" && (piece == 2 || (piece - 2) in field_name)) return 1
    if (precedes_field && piece + 3 <= piece_count && piece_text[piece + 3] == ":" && (piece + 3 == piece_count || (piece + 4) in field_name)) return 1
    return precedes_number && last ~ "^[0-9./]+$"
}

# Whether the colon after a cell lies inside an IPv6 address.
function ends_inside_address(word, after,    hextet) {
    sub(/.*[ \/=@]/, "", word)
    hextet = "(:[0-9a-f]+)"
    if (index(word, "]") || after !~ /^:[0-9a-f:.]*[]:%]/) return 0
    return (word after) ~ ("^[[]?([23f][0-9a-f][0-9a-f][0-9a-f](" hextet "*::[0-9a-f]|" hextet hextet hextet hextet hextet hextet hextet ")|::)")
}

# The next place where a match may begin, 0 when there is none.
function next_start(at,    found) {
    if (at > length(match_text)) return 0
    if (piece_kind[1] != "=") return at
    found = index(substr(match_text, at), piece_text[1])
    return found ? at + found - 1 : 0
}

# Whether a field has left its own line for the next record. A continuation is indented further, or follows a comma.
function begins_next_record(at,    end, start) {
    for (end = at; letters_before(end, 1) ~ /[ \t]/; end--);
    if (letters_before(end, 1) != "\n") return 0
    for (start = end - 1; start > 1 && letters_before(start, 1) != "\n"; start--);
    return substr(match_text, start, at - end) == substr(match_text, end, at - end) && substr(match_text, start, end - start) !~ /,[[:space:]]*$/
}

# The value of a matched field, converted to its type.
function read_field_value(piece,    text, v) {
    text = substr(match_text, field_start[piece], field_end[piece] - field_start[piece])
    if ((piece == piece_count || (piece + 1 == piece_count && piece_text[piece_count] ~ /^[ \t\r\n]+$/)) && piece > 2 && piece_text[piece - 2] ~ /[:=]$/ && piece_kind[piece - 2] == "=" && letters_before(field_start[piece], 200) ~ /[:=][ \t\r]*\n[ \t]*$/ && substr(match_text, field_start[piece], 200) " " ~ /^[A-Za-z][-A-Za-z0-9_. ]*(:| =)[ \t\r\n]/)
        return "?" @next_key(field_name[piece])
    if (piece > 2 && piece_kind[piece - 1] == "blanks" && !index(template_read, "\n") && begins_next_record(field_start[piece]))
        return as_ambiguous(@next_record(field_name[piece]))
    # The 5000 of registry:5000/app is a port.
    if (piece == piece_count && field_kind[piece] == "v" && (letters_before(field_start[piece], 1) text substr(match_text, field_end[piece], 1)) ~ /^:[0-9]+\/$/)
        return "?" @part_of_longer(show_line(text))
    if ((piece == 1 && is_number_kind(field_kind[piece]) && goes_on_before(field_start[piece])) || (piece == piece_count && is_number_kind(field_kind[piece]) && goes_on_after(field_end[piece])))
        return "?" @part_of_longer(show_line(text))
    if (piece == piece_count && piece_kind[piece] == "choice" && substr(match_text, field_end[piece], 2) ~ /^[-_][A-Za-z0-9]/)
        return "?" @part_of_longer(show_line(text))
    if (piece == 1 && index("ifds%rv", field_kind[piece]) && letters_before(field_start[piece], 3) ~ /[0-9][eE][-+]$/)
        return "?" @part_of_longer(show_line(text))
    if (piece == piece_count && field_kind[piece] == "v" && tolower(substr(match_text, field_end[piece], 40)) " " ~ /^((-0([.][0-9]+)*)?[-._~](rc|alpha|beta|pre|dev|snapshot|nightly|canary|next|milestone|unstable|experimental|testing|((a|b|m|cr)[0-9]+|(ea|edge)[0-9]*)[^0-9a-z]))/)
        return "?" @part_of_longer(show_line(text))
    # The first comma in "0,52," may be a decimal comma, even if the template ends with a comma.
    if (piece == piece_count - 1 && piece_text[piece_count] == "," && field_kind[piece] == "f" && text !~ /[.]/ && substr(match_text, field_end[piece], 2) ~ /^,[0-9]/)
        return "?" @part_of_longer(show_line(text))
    # So may that in "used 1,234," be a part of the number. Only `{n: int},` alone reads a list.
    if (piece > 1 && piece == piece_count - 1 && piece_text[piece_count] == "," && index("ifds%rv", field_kind[piece]) && length(text) <= 3 && substr(match_text, field_end[piece], 5) " " ~ /^,[0-9][0-9][0-9][^0-9]/)
        return "?" @part_of_longer(show_line(text))
    # A template without text beside its word finds the next item by itself.
    if (piece > 1 && piece == piece_count && field_kind[piece] == "t" && letters_before(field_start[piece], 1) !~ /[,;]/ && goes_on_after_sign(text, field_end[piece]))
        return as_ambiguous(@first_of_list(show_line(text)))
    if (piece == 1 && piece_count > 1 && piece_kind[2] == "blanks" && field_kind[piece] == "t" && goes_on_before_sign(letters_before(field_start[piece], 200), text))
        return as_ambiguous(@first_of_list(show_line(text)))
    # A run ends a word at any of Unicode's spaces.
    if (piece_kind[piece] == "word" && text ~ /\302[\205\240]|\342\200[\200-\212\250\251\257]|\342\201\237|\343\200\200/)
        return as_ambiguous(@part_of_longer(show_line(text)))
    # The space may be a part of the path.
    if (piece == piece_count && field_kind[piece] == "p" && substr(match_text, field_end[piece], 200) ~ /^[ \t\r]*[^ \t\r\n]/)
        return "?" @part_of_longer(show_line(text))
    if (piece == 1 && field_kind[piece] == "p" && text !~ /^([~\/]|[.]\/)/ && "\n" letters_before(field_start[piece], 200) !~ /\n[ \t]*$|[,;:=][ \t]+$|\t$|\n([^\/\n]* )?[^ \/\na-z]+ +$/)
        return "?" @part_of_longer(show_line(text))
    if (piece == 1 && field_kind[piece] == "d" && letters_before(field_start[piece], 11) ~ /( (min|minute|hr|hour|day|week|month|year)s?|[0-9](y|mo|w|d|h|m|min)),? $/)
        return "?" @part_of_longer(show_line(text))
    if (piece == piece_count && field_kind[piece] == "d" && substr(match_text, field_end[piece], 40) " " ~ "^,? [0-9][0-9.]*( ?((hour|hr|min|minute|sec|second)s?|[hms])[^A-Za-z]" (text ~ /d$/ ? "|:[0-9])" : ")"))
        return "?" @part_of_longer(show_line(text))
    if (index("ifds%rv", field_kind[piece]) && is_part_of_number(piece, text)) return "?" @part_of_longer(show_line(text))
    v = read_value(trim(text), field_kind[piece])
    return failed(v) ? "?in column `" field_name[piece] "`, " message(v) : v
}

# A field's value, unless it is a part of 1,234 or ends "1 234 567 bytes". `known` must not drop the largest number.
function unless_in_thousands(piece, v,    text, before, after, whole) {
    if (!index("if", field_kind[piece])) return v
    text = substr(match_text, field_start[piece], field_end[piece] - field_start[piece])
    before = letters_before(field_start[piece], 40)
    after = substr(match_text, field_end[piece], 40)
    if ((piece == 1 && ends_spaced_number(before, text, after)) || (piece == piece_count && length(text) <= 3 && match(after, /^( [0-9][0-9][0-9])+/) && is_one_amount(before, substr(after, RLENGTH + 1))))
        return as_ambiguous(@part_of_longer(show_line(text)))
    if (!is_unknown(v)) return v
    whole = (match(before, /[0-9,'_.]+$/) ? substr(before, RSTART) : "") text
    if (match(after, /^[0-9,'_.]+/)) whole = whole substr(after, 1, RLENGTH)
    return whole ~ /^[,'_.]*[1-9][0-9]?[0-9]?([,'_][0-9][0-9][0-9])+([.][0-9]+)?[,'_.]*$/ ? as_ambiguous(@part_of_longer(show_line(text))) : v
}

# Whether a number is the end of "1 234 567 bytes", "queued: 1 200 jobs" or "12 045 items".
function ends_spaced_number(before, text, after) {
    if (length(text) != 3 || before !~ /[0-9] $/) return 0
    if (text ~ /^0/ && after ~ /^ [a-z]/) return 1
    before = "\n" before
    if (!match(before, /([ \t\n=(]|[A-Za-z]:)[0-9][0-9]?[0-9]? ([0-9][0-9][0-9] )*$/)) return 0
    return is_one_amount(substr(before, 1, RSTART + (substr(before, RSTART + 1, 1) == ":")), after)
}

# Whether groups of digits between these texts may be one number.
function is_one_amount(before, after) {
    return after " " ~ /^ (bytes|[kKMG]?i?B)[^A-Za-z]/ || (after " " ~ /^ [A-Za-z][a-z\/][a-z\/]+s[.,;)]?[ \t\r\n]/ && "\n" before ~ /[\n:=(][ \t]*$/)
}

# Whether a sign joins more before a word, as in s_down,slave and report(1).pdf.
function goes_on_before_sign(before, word) {
    return before ~ /[A-Za-z0-9][(][^ \t\n()]*[)]$/ || (" " before ~ /[ \t\n,;][A-Za-z\/][^ \t\n,;()=:]*[,;]$/ && word ~ /^[A-Za-z]/)
}

# The same after a word, as in n1,n2, slave,s_down and data(old). A mount's later options do not change ro or rw.
function goes_on_after_sign(word, at,    next_word) {
    if (substr(match_text, at, 1) == "(") return substr(match_text, at + 1, 200) ~ /^[-_A-Za-z0-9]+[)]/ && word !~ /^[0-9]/
    if (substr(match_text, at, 1) !~ /[,;]/) return 0
    next_word = substr(match_text, at + 1, run_end(at + 1, "[^[:space:],;()]") - at - 1)
    if (next_word ~ /^[A-Za-z][^=:]*$/ && word !~ /^r[ow]$/) return 1
    gsub(/[0-9]/, "", word)
    return gsub(/[0-9]/, "", next_word) && (word "") == (next_word "")
}

# Whether the letters beside an open end carry a number on: 1,234, 00:45, .5 or -5GB.
function is_part_of_number(piece, text,    at, before, after) {
    at = field_start[piece]
    before = piece == 1 ? substr(match_text, at > 2 ? at - 2 : 1, at > 2 ? 2 : at - 1) : ""
    after = piece == piece_count ? substr(match_text, field_end[piece], 2) : ""
    if (before ~ /^[0-9][,:_']$/ && !is_separator(2, substr(before, 2), 3)) return 1
    if (piece == 1 && piece_count > 1 && piece_kind[2] == "blanks" && " " letters_before(at, 30) ~ /[^-0-9A-Za-z.:\/][0-9]+\/$/) return 1
    if (after ~ /^[,:_'][0-9]$/ && !is_separator(piece - 1, substr(after, 1, 1), piece - 2)) return 1
    return text !~ /^-/ && before ~ /[-.]$/ && before !~ /^([A-Za-z0-9\200-\377].|--|[.][.])$/
}

# Whether a piece is just this mark, with a field or the end of the template beyond it. A colon between fields does not count.
function is_separator(piece, mark, beyond) {
    if ((mark == ":" && piece_count > 2) || piece < 1 || piece > piece_count || piece_kind[piece] != "=" || piece_text[piece] != mark) return 0
    return beyond < 1 || beyond > piece_count || beyond in field_name
}

# Whether a field of this type must not match part of a longer value, such as the 13 of 13.5.
function is_number_kind(kind) {
    return !index("tpS", kind)
}

# Whether a match starting at this position would begin in the middle of a value.
function goes_on_before(at,    before) {
    before = substr(match_text, at > 2 ? at - 2 : 1, at > 2 ? 2 : at - 1)
    return before ~ /[0-9]\.$/ || before ~ /[A-Za-z0-9\200-\377]$/
}

# Whether a match ending at this position would stop in the middle of a value.
function goes_on_after(at,    after) {
    after = substr(match_text, at, 2)
    return after ~ /^\.[0-9]/ || after ~ /^[A-Za-z0-9%\200-\377]/
}

# Splits a template into pieces. `{{` and `}}` are literal braces. Returns an error message, if any.
function read_template(written,    rest, at, brace, why, parts, text, known) {
    if (("t" written) == template_read) return ""
    template_read = ""
    split("", field_name)
    parts = 0
    for (rest = written; match(rest, /[{}]/); ) {
        at = RSTART
        brace = substr(rest, at, 1)
        if (substr(rest, at + 1, 1) == brace) {
            parts = add_text(parts, substr(rest, 1, at))
            rest = substr(rest, at + 2)
            continue
        }
        if (at > 1) parts = add_text(parts, substr(rest, 1, at - 1))
        if (brace == "}") return @unopened_brace()
        rest = substr(rest, at + 1)
        at = index(rest, "}")
        if (!at) return @unclosed_brace()
        why = add_field(++parts, substr(rest, 1, at - 1))
        if (why != "") return why
        rest = substr(rest, at + 1)
    }
    if (rest != "") parts = add_text(parts, rest)
    piece_count = parts
    why = odd_fields()
    if (why == "") template_read = "t" written
    return why
}

# Validates the fields together and returns any error. Sets the header and how each field is matched.
function odd_fields(    piece, count, known, follows_words) {
    template_header = ""
    for (piece = 1; piece <= piece_count; piece++) {
        # After a field of several words, a word such as +5 may be a part of that field.
        takes_foreign[piece] = piece_count > 1 && !follows_words && (piece > 1 || piece_kind[piece] != "v")
        if (piece_kind[piece] == "text") follows_words = 1
        if (!(piece in field_name)) continue
        if (field_name[piece] in known) return @repeated_field(field_name[piece])
        if ((piece + 1) in field_name) return @joined_fields(field_name[piece])
        known[field_name[piece]] = 1
        if (piece_kind[piece] == "text") piece_kind[piece] = piece == piece_count ? "greedy" : "lazy"
        template_header = template_header (count++ ? "\037" : "") field_name[piece] ":" field_kind[piece]
    }
    return count ? "" : @no_fields()
}

# Adds literal text to the pieces, with whitespace as separate pieces.
function add_text(parts, text,    blanks) {
    while (text != "") {
        parts++
        if (match(text, /^[[:space:]]+/)) {
            piece_text[parts] = blanks = substr(text, 1, RLENGTH)
            piece_kind[parts] = index(blanks, "\n") ? "newline" : "blanks"
        } else {
            match(text, /^[^[:space:]]+/)
            piece_kind[parts] = "="
            piece_text[parts] = substr(text, 1, RLENGTH)
        }
        text = substr(text, RLENGTH + 1)
    }
    return parts
}

# Adds a field to the pieces. Returns an error message, if any.
function add_field(piece, written,    name, kind, at) {
    at = index(written, ":")
    name = trim(at ? substr(written, 1, at - 1) : written)
    kind = trim(at ? substr(written, at + 1) : "")
    if (name !~ /^[A-Za-z0-9_%-]+$/) return @unnamed_field("`{" written "}`")
    field_name[piece] = tolower(name)
    field_kind[piece] = "t"
    piece_kind[piece] = "word"
    if (!at) return ""
    if (kind ~ /^\[.*\]$/) return add_choice(piece, substr(kind, 2, length(kind) - 2))
    field_kind[piece] = field_code(kind)
    if (field_kind[piece] == "")
        return @no_such_field_type(kind, suggest_kind(kind))
    piece_kind[piece] = field_kind[piece]
    if (kind == "string") piece_kind[piece] = "text"
    if (kind == "path" || kind == "service") piece_kind[piece] = "word"
    if (kind == "bool") return add_choice(piece, "yes no true false")
    return ""
}

# Restricts a field to a fixed set of words.
function add_choice(piece, text,    words, count, at, before, word) {
    count = split_words(text, words)
    if (!count) return @empty_choice()
    if (field_kind[piece] != "b") field_kind[piece] = "[" join_words(words, 1, count) "]"
    # The longest first, so that `up` does not hide `upgrading`.
    for (at = 2; at <= count; at++) {
        word = words[at]
        for (before = at - 1; before > 0 && length(words[before]) < length(word) && field_kind[piece] != "b"; before--)
            words[before + 1] = words[before]
        words[before + 1] = word
    }
    piece_kind[piece] = "choice"
    piece_text[piece] = join_words(words, 1, count)
    return ""
}

# The code of a kind that a field can have; empty when there is none.
function field_code(kind,    kinds, count, at) {
    count = split("string t int i number f bool b duration d size s percent % ratio r version v path p service S", kinds, " ")
    for (at = 1; at <= count; at += 2) if ((kinds[at] "") == (kind "")) return kinds[at + 1]
    return ""
}

# Matches the pieces from `piece` onward at position `at`. Returns the end of the match, or 0.
function match_pieces(piece, at,    kind, end, least, rest, ends, count, next_end, found) {
    if (piece > piece_count) return at
    kind = piece_kind[piece]
    if (kind == "=") {
        if (substr(match_text, at, length(piece_text[piece])) != piece_text[piece]) return 0
        return match_pieces(piece + 1, at + length(piece_text[piece]))
    }
    if (kind == "blanks") {
        found = match_down(piece, at, at + 1, run_end(at, "[ \t]"))
        if (found) return found
    }
    if (kind == "blanks" || kind == "newline") {
        at = run_end(at, "[ \t\r]")
        if (substr(match_text, at, 1) != "\n") return 0
        if (kind == "blanks") return match_down(piece, at + 1, at + 2, run_end(at + 1, "[ \t]"))
        return match_down(piece, at + 1, at + 1, run_end(at + 1, "[[:space:]]"))
    }
    field_start[piece] = at
    # In "url=a?b=c", the key ends at the first sign.
    if (kind == "word" && !(piece < piece_count && piece_kind[piece + 1] == "=" && piece_text[piece + 1] ~ /^=/))
        return match_down(piece, at, at + 1, run_end(at, "[^[:space:],;()]"))
    if (kind == "greedy") return match_down(piece, at, at + 1, run_end(at, "[^\r\n]"))
    if (kind == "lazy" || kind == "word") {
        least = run_end(at, kind == "word" ? "[^[:space:],;()]" : "[^\r\n]")
        for (end = at + 1; end <= least; end++) {
            found = match_pieces(piece + 1, end)
            if (found) return match_ends(piece, at, end, found)
        }
        return 0
    }
    if (kind == "choice") return match_choice(piece, at)
    end = takes_foreign[piece] ? at + foreign_length(kind, substr(match_text, at, 60) " ") : at
    if (end > at && (found = match_pieces(piece + 1, end))) return match_ends(piece, at, end, found)
    if (kind == "d") {
        count = split(duration_ends(at), ends, " ")
        for (end = 1; end <= count; end++) {
            found = match_pieces(piece + 1, ends[end] + 0)
            if (found) return match_ends(piece, at, ends[end] + 0, found)
        }
        return 0
    }
    rest = substr(match_text, at, run_end(at, "[-+0-9.,:%eEKMGTPB]") - at)
    if (takes_foreign[piece] && piece > 1 && index("if%", kind)) sub(/^[+]/, "-", rest)
    if (kind == "s") found = match(rest, /^[0-9]+(\.[0-9]+)?[KMGTP]?B/)
    else if (kind == "%") found = match(rest, /^-?[0-9]+(\.[0-9]+)?%/)
    else if (kind == "i" && piece < piece_count && !(piece_kind[piece + 1] == "=" && piece_text[piece + 1] ~ /^[.,]/))
        found = match(rest, /^-?[0-9]+([.,][0-9]+)*([eE][-+]?[0-9]+)?/)
    else if (kind == "i") found = match(rest, /^-?[0-9]+/)
    else if (kind == "f") found = match(rest, /^-?([0-9]+(\.[0-9]+)?|\.[0-9]+)([eE][-+]?[0-9]+)?/)
    else if (kind == "r") found = match(rest, /^[0-9]+:[0-9]+/)
    else found = match(rest, /^[0-9]+(\.[0-9]+)*/)
    if (!found) return 0
    end = at + RLENGTH
    least = end
    if (kind == "i") least = at + (rest ~ /^-/ ? 2 : 1)
    if (kind == "r") least = at + index(rest, ":") + 1
    if (kind == "v" || kind == "f") least = at + 1
    return match_down(piece, at, least, end)
}

# How many letters of a text spell such a value in another way, as 1.5s, 2w and "3 GiB" do. Their line is not skipped.
function foreign_length(kind, text) {
    if (kind == "%") return match(text, /^[0-9]+([.,][0-9]+)? %/) ? RLENGTH : 0
    if (kind == "v") return match(text, /^v[0-9]+([.][0-9]+)+/) ? RLENGTH : 0
    if (kind == "s") return match(text, /^[0-9]+([.][0-9]+)?(kB|[KMGTP](iB?)?| [kKMGTP]i?B)[^A-Za-z0-9_]/) ? RLENGTH - 1 : 0
    if (kind != "d") return 0
    if (match(text, /^([0-9]+[dhm] ?)*[0-9]+[.][0-9]+(ms|[smhd])/)) return RLENGTH
    return match(text, /^[0-9]+([.][0-9]+)?(y|mo|w| ?(sec|second|min|minute|hr|hour|day|week|month|year)s?)( ?[0-9]+(mo|min|[wdhms]))*[^A-Za-z0-9_]/) ? RLENGTH - 1 : 0
}

# Tries the ends of a piece from the last to the first; a version or a number ends with a digit.
function match_down(piece, at, least, end,    found) {
    for (; end >= least; end--) {
        if (piece_kind[piece] ~ /^[vfi]$/ && substr(match_text, end - 1, 1) !~ /[0-9]/) continue
        found = match_pieces(piece + 1, end)
        if (found) return match_ends(piece, at, end, found)
    }
    return 0
}

# Records the position of a piece and returns the end of the whole match.
function match_ends(piece, at, end, found) {
    field_start[piece] = at
    field_end[piece] = end
    return found
}

# Tries the words of a choice, one after the other.
function match_choice(piece, at,    words, count, one, found) {
    count = split(piece_text[piece], words, " ")
    for (one = 1; one <= count; one++) {
        if (substr(match_text, at, length(words[one])) != (words[one] "")) continue
        found = match_pieces(piece + 1, at + length(words[one]))
        if (found) return match_ends(piece, at, at + length(words[one]), found)
    }
    return 0
}

# The end of the run of matching characters that starts at `at`.
function run_end(at, letters) {
    while (at <= length(match_text) && substr(match_text, at, 1) ~ letters) at++
    return at
}

# The places where a duration may end, in the order in which they are tried.
function duration_ends(at,    end, unit, ends) {
    end = run_end(at, "[0-9]")
    if (end == at) return ""
    if (substr(match_text, end, 2) == "ms") ends = duration_goes_on(end + 2) " " (end + 2)
    unit = substr(match_text, end, 1)
    if (unit ~ /[smhd]/) ends = ends " " duration_goes_on(end + 1) " " (end + 1)
    return ends
}

# Like `duration_ends`, but continues after a unit and an optional space.
function duration_goes_on(at) {
    return duration_ends(substr(match_text, at, 1) == " " ? at + 1 : at)
}

# Suggests a type name for a misspelled one.
function suggest_kind(kind,    kinds, count, at, far, least, found) {
    count = split("bool duration int number path percent ratio service size string version", kinds, " ")
    least = 1000
    for (at = 1; at <= count; at++) {
        far = letters_apart(tolower(kind), kinds[at])
        if (far > (length(kind) >= 8 ? int(length(kind) / 4) : 1) || (length(kind) < 4 && !is_slip(kind, kinds[at], far))) continue
        if (far < least) {
            least = far
            found = kinds[at]
        }
    }
    if (found != "") return @did_you_mean(found)
    return "there are string, int, number, bool, duration, size, percent, ratio, version, path, service"
}

# Whether a short word is another with two letters swapped or some left out.
function is_slip(kind, known, far) {
    return !far || length(known) > length(kind) || same_letters(kind, known)
}

# Whether two words have the same letters.
function same_letters(one, two,    at, place) {
    if (length(one) != length(two)) return 0
    for (at = 1; at <= length(one); at++) {
        place = index(two, substr(one, at, 1))
        if (!place) return 0
        two = substr(two, 1, place - 1) substr(two, place + 1)
    }
    return 1
}

# The edit distance between two words, counting insertions, deletions, replacements and swaps.
function letters_apart(one, two,    i, j, far, best) {
    gsub(/_/, "-", one)
    for (i = 0; i <= length(one); i++) {
        for (j = 0; j <= length(two); j++) {
            best = i && j ? far[i - 1, j - 1] + (substr(one, i, 1) != substr(two, j, 1)) : i + j
            if (i && j && far[i - 1, j] + 1 < best) best = far[i - 1, j] + 1
            if (i && j && far[i, j - 1] + 1 < best) best = far[i, j - 1] + 1
            if (i > 1 && j > 1 && substr(one, i, 1) == substr(two, j - 1, 1) && substr(one, i - 1, 1) == substr(two, j, 1) && far[i - 2, j - 2] + 1 < best) best = far[i - 2, j - 2] + 1
            far[i, j] = best
        }
    }
    return far[length(one), length(two)]
}
