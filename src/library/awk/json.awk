# Reads JSON: an object is a row, a list of objects is a table.
function filter_json(value, or_none,    path, command, line, text, count, last) {
    if (failed(value)) return value
    value = as_text(value)
    if (value !~ /^t/) return not_taken("json", "text", value)
    path = ENVIRON["QUORATE_LOOK"] "/json"
    write_marked_json(substr(value, 2), path)
    close(path)
    command = "jq -rs " quote(json_program()) " <" quote(path) " 2>&1; echo $?"
    for (count = 0; (command | getline line) > 0; count++) {
        if (count) text = text (count > 1 ? "\n" : "") last
        last = line
    }
    close(command)
    if (last == "0") return text
    if (last == "127") return "!f`json` needs the program jq on this machine"
    line = last_line(text)
    sub(/^parse error: /, "", line)
    sub(/^jq: error [^:]*(:[0-9]+)?\): /, "", line)
    return "!f" @not_json(line)
}

# Writes JSON with its numbers as marked strings, because jq would round them.
function write_marked_json(text, path,    parts, count, at, part, is_in_string) {
    printf "" > path
    count = split(text, parts, "\"")
    for (at = 1; at <= count; at++) {
        part = parts[at] ""
        # A number in the place of a key must stay an error.
        if (!is_in_string && part !~ /[0-9][[:space:]]*:/) gsub(/-?[0-9][-+.eE0-9]*/, "\"quorate:number:&\"", part)
        printf "%s%s", part, (at < count ? "\"" : "") > path
        if (!is_in_string || !match(part, /\\+$/) || RLENGTH % 2 == 0) is_in_string = !is_in_string
    }
}
