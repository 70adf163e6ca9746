# Arithmetic on values and node sets.

# a + b
function plus(a, b) {
    return reckon(a, "+", b)
}

# a - b
function minus(a, b) {
    return reckon(a, "-", b)
}

# a * b
function times(a, b) {
    return reckon(a, "*", b)
}

# a / b, towards zero
function divided(a, b) {
    return reckon(a, "/", b)
}

# a & b
function intersected(a, b) {
    return reckon(a, "&", b)
}

# -a
function negative(a) {
    return reckon("i0", "-", a)
}

# Applies an operator to two values of any type.
function reckon(a, sign, b,    tag, other, found, shown) {
    if (failed(a)) return a
    if (failed(b)) return b
    tag = substr(a, 1, 1)
    other = substr(b, 1, 1)
    if (index("nN", tag) || index("nN", other)) {
        a = as_nodes(a, "this set")
        if (failed(a)) return a
        b = as_nodes(b, "this set")
        if (sign == "-") return nodes_difference(a, b)
        return sign == "&" ? nodes_intersection(a, b) : nodes_union(a, b)
    }
    found = calculate(a, tag, sign, b, other)
    if (index("?iadst%Lf", substr(found, 1, 1)) && found != "") return found
    shown = show(a) " " sign " " show(b)
    if (found == "/0") return "!f" @divides_by_zero(shown)
    if (found == "") return "!f" @is_not(shown, @one_unit())
    return "!f" @out_of_range(shown)
}

# Returns the result, "/0" for division by zero, ">" if out of range, or "" for incompatible types.
function calculate(a, tag, sign, b, other,    one, two, sum) {
    if (tag == "?") return a
    if (other == "?") return b
    one = substr(unspelled(a), 2)
    two = substr(unspelled(b), 2)
    if (tag == "i" && other == "i") {
        if (sign == "/" && two == "0") return "/0"
        return with_tag("i", reckon_whole(one, sign, two))
    }
    if (tag == "a" || other == "a") return calculate_least(unspelled(a), tag, sign, unspelled(b), other)
    if (tag == "L" && other == "L" && sign == "+") return a substr(b, 2)
    if ((tag other) ~ /^[if][if]$/ || (tag sign other) ~ "^(%[-+]%|%[*/]i|i[*]%)$") {
        if (sign == "/" && decimal_of(a) != "" && decimal_of(b) == "0") return "/0"
        sum = reckon_decimal(decimal_of(a), sign, decimal_of(b))
        return index(tag other, "%") ? percent_value(sum) : with_tag("f", sum)
    }
    if ((tag == "d" && other == "d") || (tag == "s" && other == "s")) {
        if (sign == "/") return two == "0" ? "/0" : with_tag("i", size_quotient(a, one, b, two))
        if (sign !~ /[-+]/) return ""
        sum = reckon_whole(one, sign, two)
        if (sum ~ /^-/) return ">"
        if (tag == "d" || (sum == "0" && sign == "-")) return with_tag(tag, sum)
        return size_value(sum, byte_fraction(a) + (sign == "-" ? -1 : 1) * byte_fraction(b))
    }
    if ((tag sign other) ~ /^(i[*][ds]|%[*]s)$/) return calculate(b, other, sign, a, tag)
    if ((tag sign other) == "s*%") {
        sum = reckon_decimal(one, sign, decimal_of(b))
        two = reckon_decimal(byte_fraction(a) "", sign, decimal_of(b))
        if ((sum two) ~ /[-> ]/ || sum == "") return ">"
        sum = "000" decimal_units(sum, 1)
        return size_value(bare_digits(substr(sum, 1, length(sum) - 3)), bare_digits(substr(sum, length(sum) - 2)) + int(two / 100))
    }
    if (index("ds", tag) && other == "i") {
        if (two ~ /^-/ || (tag == "d" && compare_digits(two, "4294967295") > 0)) return ">"
        if (sign !~ /[*\/]/) return ""
        if (sign == "/" && two == "0") return "/0"
        sum = reckon_whole(one, sign, two)
        return tag == "s" && sign == "*" ? size_value(sum, byte_fraction(a) * two) : with_tag(tag, sum)
    }
    return ""
}

# Arithmetic on a lower bound ("at least N"). A sum is again a lower bound.
function calculate_least(a, tag, sign, b, other,    why, sum) {
    why = tag == "a" ? unsure(a) : unsure(b)
    if (tag == "a" && other == "i") {
        if (sign !~ /[-+]/) return "?" why
        sum = reckon_whole(least_of(a), sign, substr(b, 2))
    } else if (sign == "+" && tag == "i") {
        sum = reckon_whole(substr(a, 2), sign, least_of(b))
    } else if (sign == "+" && tag == "a" && other == "a") {
        sum = reckon_whole(least_of(a), sign, least_of(b))
    } else {
        return "?" why
    }
    return sum == ">" ? sum : "a" sum " " why
}

# Prefixes a number with its type tag, unless it is out of range.
function with_tag(tag, number) {
    return number == ">" ? number : tag number
}

# Integer arithmetic. Returns ">" if the result or an operand is too large to be exact.
function reckon_whole(one, sign, two,    number) {
    if (!is_safe(one + 0) || !is_safe(two + 0)) return ">"
    if (sign == "+") number = one + two
    else if (sign == "-") number = one - two
    else if (sign == "*") number = one * two
    else if (sign == "/") number = int(one / two)
    else return ">"
    return is_safe(number) ? number_text(number) : ">"
}
