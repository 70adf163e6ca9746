# Reads a date and time with its zone as seconds since 1970. Any other text is unknown.
function filter_timestamp(value, or_none,    text, seconds) {
    if (failed(value)) return value
    if (value !~ /^[tif]/) return not_taken("timestamp", @text_or_number(), value)
    text = trim(show(value))
    seconds = read_timestamp(text)
    return seconds == "" ? "?" @not_timestamp(show_line(text)) : "i" seconds
}

# The digits of the seconds since 1970; empty if the text is not a time.
function read_timestamp(text,    days, hour, minute, seconds, offset) {
    if (text ~ /^[0-9]+(\.[0-9]+)?$/) {
        sub(/\..*/, "", text)
        # Milliseconds must not pass for a time in the far future, nor a date such as 20261228 for seconds.
        if (length(text) > 11 || length(text) == 6 || length(text) == 8 || text ~ /^(20..(0[1-9]|1[0-2])[0-3].[0-2].|[23].(0[1-9]|1[0-2])[0-3].[0-2].[0-5].)$/) return ""
        # BusyBox would read a leading zero as octal.
        sub(/^0+/, "", text)
        return sprintf("%.0f", text + 0)
    }
    if (text !~ /^[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9][Tt ][0-9][0-9]:[0-5][0-9]/) return ""
    days = days_since_1970(substr(text, 1, 4) + 0, substr(text, 6, 2) + 0, substr(text, 9, 2) + 0)
    hour = substr(text, 12, 2) + 0
    minute = substr(text, 15, 2) + 0
    if (days == "" || hour > 23) return ""
    text = substr(text, 17)
    if (match(text, /^:([0-5][0-9]|60)([.,][0-9]+)?/)) {
        seconds = substr(text, 2, 2) + 0
        text = substr(text, RLENGTH + 1)
    }
    sub(/^ /, "", text)
    if (text ~ /^[-+]([01][0-9]|2[0-3])(:?[0-5][0-9])?$/) {
        sub(/:/, "", text)
        offset = (substr(text, 2, 2) * 3600 + substr(text, 4, 2) * 60) * (text ~ /^-/ ? -1 : 1)
    } else if (text !~ /^([Zz]|UTC)$/) return ""
    return sprintf("%.0f", days * 86400 + hour * 3600 + minute * 60 + seconds - offset)
}

# The days from 1970-01-01 to a date; empty if there is no such date.
function days_since_1970(year, month, day,    is_leap) {
    is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
    if (month < 1 || month > 12 || day < 1) return ""
    if (day > 28 + substr("303232332323", month, 1) + (month == 2 && is_leap)) return ""
    # Years begin in March here, so the leap day comes last. 400 more of them keep the number positive.
    year += 400 - (month < 3)
    day += int((153 * ((month + 9) % 12) + 2) / 5)
    return year * 365 + int(year / 4) - int(year / 100) + int(year / 400) + day - 865566
}
