# Integers as decimal strings. Comparison works at any length, arithmetic below 2^53.

# A number as digits.
function number_text(number,    text) {
    text = sprintf("%.0f", number)
    return text == "-0" ? "0" : text
}

# Whether a number is small enough to be exact.
function is_safe(number) {
    return number < 9007199254740992 && number > -9007199254740992
}

# Strips leading zeros.
function bare_digits(digits) {
    sub(/^0+/, "", digits)
    return digits == "" ? "0" : digits
}

# Compares two decimal strings, which may be negative. Returns -1, 0 or 1.
function compare_digits(one, two,    sign) {
    one = one ""
    two = two ""
    if (one == two) return 0
    sign = substr(one, 1, 1) == "-" ? -1 : 1
    if (sign != (substr(two, 1, 1) == "-" ? -1 : 1)) return sign
    if (length(one) != length(two)) return length(one) < length(two) ? -sign : sign
    return one < two ? -sign : sign
}

# Compares two strings. Returns -1, 0 or 1.
function compare_texts(one, two) {
    one = one ""
    two = two ""
    return one == two ? 0 : one < two ? -1 : 1
}

# Compares two versions by component; a missing component is 0. Returns -1, 0 or 1.
function compare_versions(one, two,    ones, twos, count, most, at, order) {
    count = split(one, ones, ".")
    most = split(two, twos, ".")
    if (count > most) most = count
    for (at = 1; at <= most; at++) {
        order = compare_digits(at in ones ? ones[at] : "0", at in twos ? twos[at] : "0")
        if (order) return order
    }
    return 0
}
