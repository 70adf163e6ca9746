# Texts and commands with values in them.

# Appends a value to a text, which starts as "t". An unknown value makes the whole text unknown.
function text_add(text, v) {
    if (failed(text) || is_unknown(text)) return text
    if (failed(v)) return v
    if (unsure(v) != "") return "?" unsure(v)
    return text show(v)
}

# Appends a value to a message for the operator. An unknown value is shown as unknown.
function say_add(text, v) {
    if (failed(text)) return text
    return failed(v) ? v : text show(v)
}

# A value as words of a command, quoted.
function word_list(v,    tag, count, at, words) {
    tag = substr(v, 1, 1)
    if (tag == "c") return embedded_text(v)
    if (tag != "L") return quote(show(v))
    count = item_count(v)
    for (at = 1; at <= count; at++) words = words (at > 1 ? " " : "") quote(show(item(v, at)))
    return words
}

# A value as words of a command, if it may stand at its place. `place` names a place that quotes do not protect; `special`
# is a value that is allowed there after a +, or refused after a -. `rules` has a letter for each of these:
#   j  it touches other text        t  it may not be empty          i  a list may not be empty
#   l  it must be one line          b  no stray line end            p  no * or ~/ in a file name
#   s  it could become syntax       o  it stands among operators    n  it follows a name
#   a  it stands in arithmetic      c  its line goes on             g  it is a statement among others
#   r  grep searches for it         m  it may have a mask           q  the whole command is in quotes
#   f  it is the list of a loop     w  it follows a wrapper         x  it gets no quotes
# `refused_shape` and `doubted_shape` know further letters.
function placed_words(v, name, rules, place, help, special,    list, count, at, text, word, words) {
    v = known_words(v, name)
    if (failed(v)) return v
    if (substr(v, 1, 1) == "c") {
        if (index(rules, "c") && unquoted(v) ~ /[ \t]#[^\n]*$/) return "!f" @comment_hides_rest(name)
        if (index(rules, "w") && has_second_statement(v)) return "!f" @wrapped_parts(name)
        text = index(rules, "w") ? show(v) : embedded_text(v)
        if (index(rules, "g") && (text ~ /[#\n]/ || unquoted("t" text) ~ /[^<>|]&([^>]|$)|[|][|]|;/))
            text = "{ " (text ~ /^[ \t\n]*#/ ? ":\n" : "") text "\n}"
        return "c" (index(rules, "q") ? quote(text) : text)
    }
    list = substr(v, 1, 1) == "L" ? v : list_add("L", v)
    count = item_count(list)
    if (index(rules, "m") && has_mask(v)) return "!f" @masked_value(name)
    if (index(rules, "y") && v ~ /^b/) return "!f" @bool_in_json(name)
    if (index(rules, "j") && count != 1) return "!f" @list_touches_text(name, count)
    if ((index(rules, "i") || (index(rules, "t") && !index(rules, "f"))) && v ~ /^L/ && show(v) == "") return "!f" @empty_in_path(name)
    if (index(rules, "l") && index(show(v), "\n")) return "!f" @lines_as_one_word(name)
    for (at = 1; at <= count; at++) {
        text = show(item(list, at)) ""
        if (index(rules, "t") && text == "") return "!f" @empty_in_path(name)
        if ((index(rules, "b") && has_stray_line_end(text)) || (index(rules, "r") && text ~ /\n$/)) return "!f" @ended_line(name)
        if ((word = refused_shape(text, rules, name)) != "") return "!f" word
        if (index(rules, "p") && (names_several(text) || text ~ /^~\//)) return "!f" @quoted_pattern(name)
        if (index(rules, "a") && item(list, at) ~ /^i/) text = read_whole(text) ""
        word = quote(text) ""
        if (index(rules, "a") && text !~ "^-?(0[0-7]?|[1-9][0-9]*)([-+/](0[0-7]?|[1-9][0-9]*))*$") word = "''"
        if (place != "" && special != "+" show(v) && (word != text || special == "-" text))
            return "!f" @not_text_here(name, place, help)
        if (index(rules, "o") && word == text && text ~ /[%\/]|^[^A-Za-z0-9_]/) word = "'" text "'"
        if (at == 1 && index(rules, "s") && word == text && text ~ /[=,^]|\.\.|^[0-9]+$/) word = "'" text "'"
        if (at == 1 && index(rules, "n") && word ~ /^[A-Za-z0-9_]/) word = "'" text "'"
        warn_once("shape", doubted_shape(text, rules, name))
        words = words (at > 1 ? " " : "") word
    }
    if (index(rules, "x")) words = show(v)
    return "c" (index(rules, "q") ? quote(words) : words)
}

# Whether a text is more likely a pattern or a row of names than the name of one file.
function names_several(text,    words, count, at, starts, ends, stems, first_start, first_end, first_stem) {
    if (text ~ /^[ \t]|[ \t]$|[*]|[.][?]|\[[0-9a-z]-[0-9a-z]\]|[{][^{} "]*(,|[.][.])[^{} "]*[}]/) return 1
    # Names in a row share their folder, their stem, their extension, or what precedes their numbers.
    count = split(text, words, " ")
    for (at = 1; at <= count; at++) {
        if (match(words[at], /[.\/]/)) {
            if (at == 1) first_start = "t" substr(words[at], 1, RSTART - 1)
            starts += first_start == "t" substr(words[at], 1, RSTART - 1)
        }
        if (match(words[at], /[.][^.]*$/)) {
            if (at == 1) first_end = "t" substr(words[at], RSTART)
            ends += first_end == "t" substr(words[at], RSTART)
        }
        if (words[at] ~ /^([^0-9]|[0-9]+$)/ && match(words[at], /[0-9]/)) {
            if (at == 1) first_stem = "t" substr(words[at], 1, RSTART - 1)
            stems += first_stem == "t" substr(words[at], 1, RSTART - 1)
        }
    }
    return count > 1 && (starts == count || ends == count || stems == count)
}

# Whether a command, as it is written, has several statements.
function has_second_statement(v) {
    return unquoted(v) ~ /&&|[|][|]|;[^;]|\n/
}

# A command with an x for each part in quotes.
function unquoted(v,    text) {
    text = trim(show(v))
    gsub(/'[^']*'|"([^"\\]|\\.)*"|\\.|[$][(][^)]*[)]|[$][{][^}]*[}]/, "x", text)
    return text
}

# A part of a text before something like `.name`. It is unknown if it is a row or a table.
function no_row(v, name) {
    return v ~ /^[RT]/ ? "?" @not_words(name) : v
}

# Returns a value if it can be words of a command, otherwise an error.
function known_words(v, name) {
    v = known_text(v, name)
    if (v ~ /^L/ && index(v, "\036L")) return flat_list("L", v)
    return v ~ /^[RT]/ ? "!f" @not_words(name) : v
}

# Returns a value if it can be the input of a command, otherwise an error.
function known_input(v, name) {
    v = known_text(v, name)
    return v ~ /^[LRT]/ ? "!f" @is_not(show_line(show(v)), "text") : v
}

# Returns a value as a text if it can name a file, otherwise an error.
function file_name(v) {
    v = known_input(v, "file")
    if (!failed(v)) v = read_value(show(v), "p")
    return failed(v) ? v : "t" show(v)
}

# Returns a value if it is known and none of its bytes was lost, otherwise an error.
function known_text(v, name,    nul) {
    v = wholly_known(v, name)
    nul = sprintf("%c", 0)
    return !failed(v) && ((length(nul) && index(v, nul)) || index(v, "\357\277\275")) ? "!f" @not_unicode(name) : v
}

# Appends the items of a list to another, also those of the lists in it.
function flat_list(flat, list,    at) {
    for (at = 1; at <= item_count(list); at++)
        flat = item(list, at) ~ /^L/ ? flat_list(flat, item(list, at)) : list_add(flat, item(list, at))
    return flat
}

# A part of a path. It is unknown if it is a list without exactly one item.
function one_item(v, name,    count) {
    if (v !~ /^L/ || unsure(v) != "") return v
    count = item_count(flat_list("L", v))
    return count == 1 ? v : "?" @list_touches_text(name, count)
}

# A part of a text that may be a path. It is unknown if it is empty.
function in_path(v, name) {
    return !failed(v) && unsure(v) == "" && show(v) == "" ? "?" @empty_in_path(name) : v
}

# The same for a part between two values, if one of them touches it with a / or *.
function between_values(before, v, after, name) {
    return show(before) ~ /[*\/]$/ || show(after) ~ /^[*\/]/ ? in_path(v, name) : v
}

# Whether a text is one line with line ends around it.
function has_stray_line_end(text) {
    return text ~ /^[\r\n]|[\r\n]$/ && text ~ /^[\r\n]*[^\r\n]([^\n]*[^\r\n])?[\r\n]*$/
}

# A part of a word. It is unknown if it has a stray line end.
function bare_line(v, name) {
    return v ~ /^t/ && has_stray_line_end(substr(v, 2)) ? "?" @ended_line(name) : v
}

# Whether a value has three stars, after the script has replaced a secret by them.
function has_mask(v) {
    if (unsure(v) != "" || !index(show(v), "***")) return 0
    return read_lines(ENVIRON["QUORATE_WORK"] "/masked") != ""
}

# Fills `forms` with what the host may have printed, if a text has three stars in place of a secret. Returns their number.
function unmasked_forms(text, forms,    count, at, parts, width, part, secret) {
    if (!index(text, "***")) return 0
    count = split(read_lines(ENVIRON["QUORATE_WORK"] "/masked"), forms, "\n")
    width = split(text, parts, /[*][*][*]/)
    for (at = 1; at <= count; at++) {
        secret = forms[at]
        gsub(/\001/, "\n", secret)
        forms[at] = parts[1]
        for (part = 2; part <= width; part++) forms[at] = forms[at] secret parts[part]
    }
    return count
}

# A result that depends on what a mask hides.
function hidden_by_mask() {
    return "?" @compares_mask()
}

# The input of a command, or a part of it. It is unknown if it has a mask.
function unmasked(v, name) {
    return !failed(v) && has_mask(v) ? "?" @masked_value(name) : v
}

# The nodes that a text names. They are unknown if it names none.
function some_nodes(v, name) {
    return v == "N" ? "?" @empty_as_node(name) : v
}

# A value at a place of JSON, which has its own words for yes and no. With a name, a list would lose its brackets here.
function in_json(v, name) {
    if (name != "" && v ~ /^L/) return "?" @list_without_brackets(name)
    return v ~ /^[bt]yes$/ ? "ttrue" : v ~ /^[bt]no$/ ? "tfalse" : v
}

# An inventory variable as the number or boolean that it was written as.
function as_typed(v, code,    typed) {
    typed = v ~ /^t/ ? read_value(substr(v, 2), code) : v
    return failed(typed) ? v : typed
}

# How many items of a list are more than an empty text.
function count_filled(list,    at, count) {
    for (at = item_count(list); at > 0; at--) count += item(list, at) != "t"
    return count
}

# A text that is unknown, for this reason, if it is empty.
function nonempty(v, why, covers_lists) {
    if (v ~ /^L./ && !count_filled(v)) return "?" why
    return (v ~ /^[tp]/ && trim(substr(v, 2)) == "") || (covers_lists && (v == "L" || v == "N")) ? "?" why : v
}

# A part of a file's name. It is unknown if it has several lines.
function one_line(v, name) {
    return v ~ /^[tp]/ && index(v, "\n") ? "?" @lines_as_one_word(name) : v
}

# A command as written, with one text for when it runs by itself and one for the inside of another command. `words` has
# each of its values after a separator.
function command_forms(written, whole, embedded, words) {
    if (failed(written)) return written
    return failed(whole) ? whole : written "\034" substr(whole, 2) "\034" substr(embedded, 2) words
}

# The words of a command's value with this number.
function kept_part(v, number,    forms) {
    split(v, forms, "\034")
    return forms[3 + number]
}

# Whether a command is this text, with the words of a value at each separator.
function has_outline(v, outline,    pieces, count, at, text) {
    count = split(outline, pieces, "\034")
    for (at = 1; at <= count; at++) text = text pieces[at] (at < count ? substr(kept_part(v, at), 2) : "")
    return v ~ /^c/ && trim(text) "" == trim(show(v)) ""
}

# The text of a command with the checks of its pipes.
function embedded_text(v,    forms) {
    return v ~ /^c/ && split(v, forms, "\034") >= 3 ? forms[3] : show(v)
}

# A command as the program of a second shell, which gets the checks of its pipes.
function with_pipe_checks(v) {
    return v ~ /^c/ ? "t" embedded_text(v) : v
}

# Appends a value to a command, which starts as "c". `name` names the value in errors.
function command_add(command, v, name) {
    if (failed(command)) return command
    v = known_words(v, name)
    return failed(v) ? v : command word_list(v)
}

# Appends literal text to a command.
function command_text(command, text) {
    return failed(command) ? command : command text
}

# Finishes a command, trimming the space left by an empty list.
function command_end(command, trims) {
    if (failed(command) || !trims) return command
    return "c" trim(substr(command, 2))
}

# Returns a value if it is a command, otherwise an error.
function command_of(v,    forms) {
    if (v ~ /^c/ && split(v, forms, "\034") >= 3) return "c" forms[2]
    if (failed(v) || substr(v, 1, 1) == "c") return v
    if (is_unknown(v)) return "!f" @not_measured("the command", substr(v, 2))
    return "!f" @is_not(show(v), @declared_command())
}

# What a terminal shows: no colour codes, no byte order mark, and nothing that a later part of its line overwrites.
function visible_line(text) {
    if (text !~ /[\033\017\r]/ && !index(text, "\357\273\277")) return text
    gsub("\033([[][0-9;:?]*[A-Za-z]|[(]B)|\017|\357\273\277", "", text)
    return match(text, /^.*\r[^\r]/) ? substr(text, RLENGTH) : text
}

# A value that is data in a template of `match`.
function without_brace(v, name) {
    return !failed(v) && !is_unknown(v) && show(v) ~ /[{}]/ ? "?" @brace_in_template(name) : v
}

# A value as a part of the comment that names its command.
function title_words(v,    text) {
    text = v ~ /^c/ ? show(v) : word_list(v)
    return "c" (length(text) > 200 || text ~ /[\001-\037]/ ? "..." : text)
}
