# Probes (read-only commands). Results are read from a directory; missing ones are requested from the shell.

# Loads the probes requested so far.
function load_answers(    number, path, line, place, limit, command) {
    for (number = 1; ; number++) {
        path = ENVIRON["QUORATE_LOOK"] "/" number ".ask"
        if ((getline place < path) <= 0) break
        getline limit < path
        command = ""
        if ((getline line < path) > 0) {
            command = line
            while ((getline line < path) > 0) command = command "\n" line
        }
        close(path)
        ask_number[place, limit "", command] = number
    }
    ask_count = number - 1
}

# A file's lines without the last newline.
function read_lines(path,    line, text) {
    if ((getline line < path) > 0) {
        text = line
        while ((getline line < path) > 0) text = text "\n" line
    }
    close(path)
    return text
}

# An error message if a file has a NUL that this awk would read as a line end, as that of busybox does.
function loses_nul(path) {
    if (length(sprintf("%c", 0))) return ""
    gsub(/'/, "'\"'\"'", path)
    if (!system("[ $(tr -dc '\\000' <'" path "' | wc -c) = 0 ]")) return ""
    return "the output has a NUL, which this awk cannot read; use gawk or mawk"
}

# The output of a step, as a value.
function step_output(path) {
    return output_loss(path) != "" ? "?" output_loss(path) : "t" read_lines(path)
}

# An error message if the output in a file cannot be read whole.
function output_loss(path) {
    return read_lines(path ".open") != "" ? @output_left_open() : loses_nul(path)
}

# Looks up a probe result, or requests it. Returns "" if it is available, otherwise an error. Sets `answer_status`,
# `answer_out` and `answer_err`, or `answer_silent` if the node did not respond. `answer_command` and
# `answer_place` identify the probe.
function answer(place, command, limit,    seconds, number, path) {
    if (place == "") return "!f" @needs_node("a command")
    if (failed(limit)) return limit
    if (failed(command)) return command
    seconds = limit == "" ? "30" : number_text(int((substr(limit, 2) + 999) / 1000))
    answer_command = (place == "@" || command ~ /^c%login / ? "" : in_root) substr(command, 2)
    answer_place = place == "@" ? "this machine" : place
    if (!((place, seconds, answer_command) in ask_number)) {
        path = ENVIRON["QUORATE_LOOK"] "/" (++ask_count) ".ask"
        printf "%s\n%s\n%s\n", place, seconds, answer_command > path
        close(path)
        ask_number[place, seconds, answer_command] = ask_count
    }
    number = ask_number[place, seconds, answer_command]
    sub(/^(%(root|login|module) )+/, "", answer_command)
    if (answer_command ~ /^: / && index(answer_command, "\n"))
        answer_command = substr(answer_command, 3, index(answer_command, "\n") - 3)
    if (match(answer_command, /\n#: [^\n]*$/)) answer_command = substr(answer_command, RSTART + 4)
    if (length(answer_command) > 160 && match(substr(answer_command, 1, 60), / [^ ]*$/))
        answer_command = substr(answer_command, 1, RSTART) "..."
    if (!(number in answered)) read_answer(number)
    if (answered[number] == "") return "!?"
    answer_silent = answered[number] ~ /^silent/ ? substr(answered[number], 8) : ""
    if (answered[number] == "silent") answer_silent = "nobody knows why"
    answer_status = answer_silent != "" ? "" : answered[number] + 0
    answer_out = answered_out[number]
    answer_err = answered_err[number]
    answer_loss = answered_loss[number]
    return ""
}

# Reads the files of one answer.
function read_answer(number,    path) {
    path = ENVIRON["QUORATE_LOOK"] "/" number
    answered[number] = read_lines(path ".status")
    answered_loss[number] = answered[number] ~ /^[0-9]/ ? output_loss(path ".out") : ""
    answered_out[number] = read_lines(path ".out")
    answered_err[number] = read_lines(path ".err")
    if (match(answered_err[number], /quorate-warning: [^\n]*/)) note_once("warned", substr(answered_err[number], RSTART + 8, RLENGTH - 8))
}

# The output of a probe, as text. `ok` lists the accepted exit statuses, separated by spaces.
# `expected` is an optional pattern that the output must match.
function probe_value(place, command, limit, ok, expected,    why) {
    why = answer(place, command, limit)
    if (why != "") return why
    if (answer_silent != "") return "!u" not_answered()
    if (!index(" " ok " ", " " answer_status " ")) return "!f" ended_with() said_last()
    if (answer_loss != "") return "?" answer_loss
    if (expected != "" && failed(expected = as_pattern(expected))) return expected
    if (expected != "" && !is_match(answer_out, expected))
        return trim(answer_err) != "" ? "!f" complaint() : "!f" @probe_output_differs(answer_command, answer_place, written_pattern(expected)) (complains() ? "; " @its_output() said_last() : "")
    if (answer_out == "" && answer_status == 0 && trim(answer_err) != "") note_once("unread", @only_standard_error(said_last()))
    return "t" answer_out
}

# Prints a note about a probe, once per expression and topic.
function note_once(topic, text,    path) {
    path = ENVIRON["QUORATE_WORK"] "/" topic "." ENVIRON["QUORATE_QUESTION"]
    if (read_lines(path) != "") return
    print "noted" > path
    close(path)
    print "  note: " text | "cat >&2"
    close("cat >&2")
}

# Whether a command succeeds. `no` lists the exit statuses that mean no, separated by spaces.
function succeeds(place, command, limit, no, shows_errors,    why) {
    why = answer(place, command, limit)
    if (why != "") return why
    if (answer_silent != "") return "?" not_answered()
    if (answer_status == 0) return "byes"
    if (!index(" " no " ", " " answer_status " ")) return "?" ended_with() said_last()
    if (shows_errors && is_complaint(answer_err)) note_once("no", @no_with_error(answer_command, said_last()))
    return "bno"
}

# Describes a probe: its command, node and exit status.
function explain_status(place, command, limit,    why) {
    why = answer(place, command, limit)
    if (why != "") return why
    if (answer_silent != "") return "t" not_answered()
    return "t" (answer_status + 0 == 0 ? @probe_succeeded(answer_command, answer_place) : ended_with())
}

# The message for a probe that got no response.
function not_answered() {
    return @no_answer_to(answer_place, answer_command, answer_silent)
}

# The message for the exit status of a probe.
function ended_with() {
    return @probe_ended_with(answer_command, answer_place, answer_status)
}

# A colon and the first and last line of stderr, or else the last line of the output.
function said_last(    lines, count, first, line) {
    count = text_lines(trim(answer_err), lines)
    first = count ? trim(lines[1]) "" : ""
    line = trim(count ? lines[count] : last_line(answer_out)) ""
    if (count > 1 && first != line && length(first) <= 200) line = first " ... " line
    return line == "" ? "" : ": " line
}

# Whether the last probe printed an error, or only one line that may be one, however often.
function complains(    lines, count, at) {
    if (trim(answer_err) != "") return 1
    count = text_lines(trim(answer_out), lines)
    for (at = 2; at <= count; at++) if (trim(lines[at]) != "" && trim(lines[at]) "" != trim(lines[1])) return 0
    return count > 0
}

# What the last probe printed instead of its usual output.
function complaint() {
    return @probe_printed(answer_command, answer_place) said_last()
}

# Adds a probe's own complaint to the error of a filter. `output` is the probe's result, just looked up again.
function with_cause(result, output) {
    if (!failed(result) || needs(result) || failed(output) || !complains()) return result
    return "!f" complaint() " (" message(result) ")"
}

# Puts a marker before a command; see `prepare_command`.
function with_marker(marker, command) {
    return failed(command) ? command : "c" marker substr(command, 2)
}

# Converts a list of exit statuses to a space-separated string.
function statuses(list,    count, at, numbers) {
    if (substr(list, 1, 1) == "i") return substr(list, 2)
    count = item_count(list)
    for (at = 1; at <= count; at++)
        if (item(list, at) ~ /^i/) numbers = numbers (numbers == "" ? "" : " ") substr(item(list, at), 2)
    return numbers
}
