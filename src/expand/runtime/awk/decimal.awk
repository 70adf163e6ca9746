# Exact decimal numbers as strings without zeros at their ends, such as "-0.5". See src/value/decimal.rs.

# Parses 12, -0.50, .5 or 1e+06; empty if invalid.
function read_decimal(text,    sign, scale, exponent) {
    if (text !~ /^[-+]?([0-9]+|[0-9]*\.[0-9]+)([eE][-+]?[0-9][0-9]?[0-9]?)?$/) return ""
    if (text ~ /^-/) sign = "-"
    sub(/^[-+]/, "", text)
    if (match(text, /[eE]/)) {
        exponent = read_whole(substr(text, RSTART + 1))
        sub(/[eE].*$/, "", text)
    }
    scale = decimal_scale(text) - exponent
    sub(/\./, "", text)
    for (; scale < 0; scale++) text = text "0"
    return write_decimal(sign text, scale)
}

# The number `units` / 10^`scale`.
function write_decimal(units, scale,    sign, fraction) {
    units = units ""
    if (sub(/^-/, "", units)) sign = "-"
    while (length(units) <= scale) units = "0" units
    fraction = substr(units, length(units) - scale + 1)
    sub(/0+$/, "", fraction)
    units = bare_digits(substr(units, 1, length(units) - scale)) (fraction == "" ? "" : "." fraction)
    return units == "0" ? units : sign units
}

# How many digits a number has after its point.
function decimal_scale(number) {
    return index(number, ".") ? length(number) - index(number, ".") : 0
}

# A number times 10^`scale`, without the digits that are left after the point.
function decimal_units(number, scale,    has, sign) {
    has = decimal_scale(number)
    if (sub(/^-/, "", number)) sign = "-"
    sub(/\./, "", number)
    for (; has < scale; has++) number = number "0"
    number = bare_digits(substr(number, 1, length(number) - (has - scale)))
    return number == "0" ? number : sign number
}

# The larger scale of two numbers.
function common_scale(one, two) {
    return decimal_scale(one) > decimal_scale(two) ? decimal_scale(one) : decimal_scale(two)
}

# Compares two numbers of any length. Returns -1, 0 or 1.
function compare_decimals(one, two,    scale) {
    scale = common_scale(one, two)
    if (!scale) return compare_digits(one, two)
    return compare_digits(decimal_units(one, scale), decimal_units(two, scale))
}

# The exact amount of a whole number, a number or a percentage; empty if it has none.
function decimal_of(v,    tag) {
    tag = substr(v, 1, 1)
    if (tag == "i") return substr(unspelled(v), 2)
    if (tag == "f") return read_decimal(substr(unspelled(v), 2))
    v = show(v)
    sub(/[[:space:]]*%$/, "", v)
    return read_decimal(v)
}

# A computed percentage. Its spelling holds the digits beyond the hundredths.
function percent_value(number) {
    return number == ">" ? number : with_spelling("%" decimal_units(number, 2), number "%")
}

# Decimal arithmetic. Returns ">" if the result cannot be exact.
function reckon_decimal(one, sign, two,    scale, units) {
    if (one == "" || two == "") return ">"
    if (sign == "/") {
        scale = decimal_scale(one)
        do {
            scale += 6
            units = long_division(decimal_units(one, scale + decimal_scale(two)), decimal_units(two, decimal_scale(two)))
        } while (units !~ /[1-9>]/ && one ~ /[1-9]/)
    } else if (sign == "*") {
        scale = decimal_scale(one) + decimal_scale(two)
        units = reckon_whole(decimal_units(one, decimal_scale(one)), sign, decimal_units(two, decimal_scale(two)))
    } else {
        scale = common_scale(one, two)
        units = reckon_whole(decimal_units(one, scale), sign, decimal_units(two, scale))
    }
    return units == ">" ? units : write_decimal(units, scale)
}

# Divides digit by digit, so that only the divisor must be small. Returns ">" if it is not.
function long_division(one, two,    signs, at, rest, digit, digits) {
    signs = sub(/^-/, "", one) + sub(/^-/, "", two)
    if (!is_safe(two * 10) || length(one) > 38) return ">"
    for (at = 1; at <= length(one); at++) {
        rest = rest * 10 + substr(one, at, 1)
        digit = int(rest / two)
        rest -= digit * two
        digits = digits digit
    }
    return (signs == 1 ? "-" : "") digits
}

# The thousandths of a byte that only the spelling of a size holds.
function byte_fraction(v,    text) {
    if (v !~ /^s/ || !spelling_mark(v)) return 0
    text = substr(v, spelling_mark(v) + 1)
    return text ~ /B/ ? read_size(text, 1) : text + 0
}

# A computed size, or ">". A fraction of a byte goes into a spelling without a unit, which is never printed.
function size_value(bytes, thousandths,    rest) {
    if (bytes == ">" || !thousandths) return with_tag("s", bytes)
    rest = (thousandths % 1000 + 1000) % 1000
    bytes = reckon_whole(bytes, "+", (thousandths - rest) / 1000)
    return bytes == ">" ? bytes : "s" bytes (rest ? "=" rest : "")
}

# How often one size fits into another, or ">". `one` and `two` are their whole bytes.
function size_quotient(a, one, b, two,    count, lack) {
    count = reckon_whole(one, "/", two)
    lack = count * byte_fraction(b) - one % two * 1000 - byte_fraction(a)
    if (count == ">" || lack <= 0) return count
    return number_text(count - 1 - int((lack - 1) / (two * 1000 + byte_fraction(b))))
}
