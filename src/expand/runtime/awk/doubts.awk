# Results that follow the manual, but that the data makes unlikely to be meant.

# Prints a warning, once per expression and topic.
function warn_once(topic, text) {
    if (text != "") note_once(topic, "warning: " text)
}

# The number of a text's lines that match.
function matching_lines(v, pattern,    lines, at, count) {
    for (at = text_lines(substr(v, 2), lines); at > 0; at--) if (is_match(lines[at], pattern)) count++
    return count + 0
}

# Passes a text on to `match`, and warns if a field would lose zeros that a name needs.
function filter_doubt_zeros(value, name, pattern) {
    if (value ~ /^[tp]/ && matching_lines(value, "x" pattern)) warn_once("zeros", @lost_zeros(name))
    return value
}

# The filter `section`, with a warning if it leaves out a second match.
function filter_own_section(value, from, until, or_none,    made) {
    made = filter_section(value, from, until, or_none)
    if (made !~ /^t/) return made
    from = as_pattern(from)
    if (matching_lines(value, from) > matching_lines(made, from)) warn_once("section", @later_section(written_pattern(from)))
    return made
}

# Passes a measured list on to `on`, and warns if that takes it in another order.
function doubt_order(list,    at, name, taken, written) {
    if (list !~ /^L/) return list
    for (at = 1; at <= item_count(list); at++) {
        name = find_node(show(item(list, at)))
        if (name == "") return list
        if (!taken[name]++) written = written (at > 1 ? " " : "") name
    }
    if (as_nodes(list, "") != "N" written) warn_once("order", @measured_order())
    return list
}

# Passes a value on, and warns if it is or has a boolean.
function doubt_bool(v, name,    at) {
    if (v ~ /^b/) warn_once("bool", @bool_as_yes(name))
    if (v ~ /^L/) for (at = item_count(v); at > 0; at--) doubt_bool(item(v, at), name)
    return v
}

# The same before a filter.
function filter_doubt_bool(list, name) {
    return doubt_bool(list, name)
}

# What a bare name stands for, or unknown if the text beside it is that very name.
function unless_word(named, name, other,    why) {
    if (other != "t" name || named ~ /^[!?n]/ || show(named) "" == name) return named
    why = @name_or_word(name)
    return "?" @ambiguous(why)
}

# A text for `test`, or unknown if only blanks keep it from being the word beside it.
function unless_padded(v, word) {
    if (v !~ /^[tp]/ || substr(v, 2) == word || trim(substr(v, 2)) "" != word) return v
    return "?" @padded_word(show_line(word))
}

# Whether standard error is worth a note. A trace of `set -x` may show passwords.
function is_complaint(errors) {
    return trim(errors) != "" && errors !~ /quorate-warning: |(^|\n)[+]/
}

# Passes on the output of a probe that has a fallback, and prints its standard error.
function doubt_errors(v,    topic) {
    if (v !~ /^t/ || !is_complaint(answer_err)) return v
    topic = said_last()
    sub(/.*: /, "", topic)
    gsub(/[^A-Za-z]/, "", topic)
    note_once("unread" substr(topic, 1, 120), @went_on_after(said_last()))
    return v
}

# Passes on a part of a text. If it has a shape that these letters name, it draws a warning or is unknown.
function doubt_input(v, letters, name,    at, why) {
    if (v ~ /^[tp]/ && (why = refused_shape(show(v), letters, name)) != "") return "?" why
    if (index(letters, "J") && (v ~ /^(R|N.* )/ || (v ~ /^L/ && item_count(v) > 1))) warn_once("shape", @items_in_text(name))
    if (v ~ /^[tp]/) warn_once("shape", doubted_shape(show(v), letters, name))
    if (v ~ /^L/) for (at = 1; at <= item_count(v); at++) doubt_input(item(v, at), letters, name)
    return v
}

# Passes on a sorted list, and warns if its names have numbers that are out of order.
function filter_doubt_sort(list, unused,    at, name, stem, digits, last_stem, last_digits, falls) {
    if (list !~ /^L/) return list
    for (at = item_count(list); at > 0; at--) {
        name = item(list, at)
        if (name ~ /^t-/ || name !~ /^[tp][^0-9]*[0-9]+($|[^A-Za-z0-9])/) continue
        match(name, /[0-9]+/)
        stem = substr(name, 1, RSTART - 1)
        digits = substr(name, RSTART, RLENGTH)
        if (stem == last_stem && digits + 0 > last_digits + 0) falls = 1
        last_stem = stem
        last_digits = digits
    }
    if (falls) warn_once("sort", @sorted_by_letters())
    return list
}

# Passes on a command with an inner command that was unknown when the script was written.
function doubt_unchecked(v) {
    if (!failed(v)) warn_once("inner", "this script has no checks for the `command` inside the next one; give it to `quorate expand --set`, or use `quorate run`")
    return v
}

# The same for a program or an operator, if it is one of these words.
function doubt_unchecked_word(v, name, words) {
    if (!failed(v) && show(v) ~ words)
        warn_once("word " name, "this script has no checks that fit `$" name "` in the next command; give it to `quorate expand --set`, or use `quorate run`")
    return v
}

# Warns of a value that a search for processes in its own command would find.
function doubt_sought(v, word, name) {
    if (!failed(v) && index(tolower(show(v)), word)) warn_once("sought", @found_by_own_search(name))
    return v
}
