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
    if (tag == "c") return substr(v, 2)
    if (tag != "L") return quote(show(v))
    count = item_count(v)
    for (at = 1; at <= count; at++) words = words (at > 1 ? " " : "") quote(show(item(v, at)))
    return words
}

# Appends a value to a command, which starts as "c". `name` names the value in errors.
function command_add(command, v, name) {
    if (failed(command)) return command
    v = wholly_known(v, name)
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
function command_of(v) {
    if (failed(v) || substr(v, 1, 1) == "c") return v
    if (is_unknown(v)) return "!f" @not_measured("the command", substr(v, 2))
    return "!f" @is_not(show(v), @declared_command())
}
