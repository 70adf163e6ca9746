# String helpers. Bytes of 128 and above belong to multibyte characters.

# Drops the blanks around a text, also those of Unicode.
function trim(text) {
    sub(/^[[:space:]]+/, "", text)
    sub(/[[:space:]]+$/, "", text)
    if (text !~ /^[\302-\343]|[\200-\257]$/) return text
    sub("^" unicode_blanks(), "", text)
    sub(unicode_blanks() "$", "", text)
    return text
}

# A pattern for a run of blanks, as a run knows them.
function unicode_blanks() {
    return "([[:space:]]|\302[\205\240]|\341\232\200|\342\200[\200-\212\250\251\257]|\342\201\237|\343\200\200)+"
}

# Replaces every occurrence of `old` with `new`.
function replace_all(text, old, new,    at, done) {
    while ((at = index(text, old)) > 0) {
        done = done substr(text, 1, at - 1) new
        text = substr(text, at + length(old))
    }
    return done text
}

# Splits a text into lines and returns their count.
function text_lines(text, lines,    count, at) {
    count = split(text, lines, "\n")
    for (at = 1; at < count; at++) sub(/\r$/, "", lines[at])
    if (count && lines[count] == "") count--
    return count
}

# The last line of a text, without the blanks around the text.
function last_line(text,    lines, count) {
    count = text_lines(trim(text), lines)
    return count ? lines[count] "" : ""
}

# Splits a text at whitespace and returns the word count.
function split_words(text, words) {
    if (text ~ /[\302-\343]/) gsub(unicode_blanks(), " ", text)
    gsub(/[[:space:]]+/, " ", text)
    return split(text, words, " ")
}

# The number of characters in a text.
function letter_count(text) {
    gsub(/[\200-\277]/, "", text)
    return length(text)
}

# The first `wanted` characters of a text.
function first_letters(text, wanted,    at) {
    if (length(text) <= wanted) return text
    for (at = 1; at <= length(text); at++)
        if (substr(text, at, 1) !~ /[\200-\277]/ && wanted-- == 0) return substr(text, 1, at - 1)
    return text
}

# One line of an output for a message, cut short and without control characters.
function show_line(line,    shown) {
    gsub(/\t/, " ", line)
    gsub(/\302[\200-\237]/, "?", line)
    gsub(/[[:cntrl:]]/, "?", line)
    shown = first_letters(line, 100)
    return shown (length(shown) < length(line) ? "..." : "")
}

# Puts a text in double quotes and escapes special characters.
function quoted_text(text,    at, letter, shown) {
    if (text !~ /[[:cntrl:]\\"]/) return "\"" text "\""
    for (at = 1; at <= length(text); at++) {
        letter = substr(text, at, 1)
        if (letter == "\\" || letter == "\"") shown = shown "\\" letter
        else if (letter == "\n") shown = shown "\\n"
        else if (letter == "\r") shown = shown "\\r"
        else if (letter == "\t") shown = shown "\\t"
        else if (letter ~ /[[:cntrl:]]/) shown = shown "\\u{" control_code(letter) "}"
        else shown = shown letter
    }
    return "\"" shown "\""
}

# The number of a control character, in hexadecimal.
function control_code(letter,    code) {
    for (code = 1; code < 32; code++)
        if (sprintf("%c", code) == letter) return sprintf("%x", code)
    return "7f"
}

# Quotes a text so that a shell reads it as exactly one word.
function quote(text) {
    if (text ~ "^[A-Za-z0-9%+,./:=@_^-]+$") return text
    # The byte 034 separates the forms of a command, so the shell makes it.
    return "'" replace_all(replace_all(text, "'", "'\\''"), "\034", "'\"$(printf '\\034')\"'") "'"
}
