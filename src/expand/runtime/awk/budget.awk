# Budgets: the members of a role, which of them are down, and how many may be.

# Loads the tokens of this run. The state of a member is masked except in the block that holds its token.
function load_tokens(    lines, count, at, words, body) {
    body = ENVIRON["QUORATE_BODY"]
    count = split(ENVIRON["QUORATE_TOKENS"], lines, "\n")
    for (at = 1; at <= count; at++) {
        if (split(lines[at], words, " ") < 3) continue
        if (words[1] == "replaced") {
            token_replaced[words[2]] = token_replaced[words[2]] " " words[3]
            continue
        }
        token_held[words[1]] = token_held[words[1]] " " words[2]
        if (body == words[3] || index(body, words[3] ",") == 1 || ENVIRON["QUORATE_UNMASKED"] != "") continue
        masks[words[4], words[2]] = 1
        masked_nodes[words[2]] = 1
    }
}

# Adds the members that this run has taken down to the hosts that a guard of `before stop` must do without.
function losing_also(v, key, node,    all) {
    all = nodes_union("N" sort_nodes(token_held[key]), "N" node)
    return substr(v, 1, 1) == "N" && nodes_intersection(v, all) != "N" ? nodes_union(v, all) : v
}

# Starts counting the members of a role from its table.
function start_members(table) {
    member_named = ""
    member_down = ""
    member_gone = ""
    member_rows = 0
    member_strangers = 0
    member_strange = ""
    member_blind = ""
    if (is_unknown(table)) member_blind = substr(table, 2)
    else if (substr(table, 1, 1) != "T") member_blind = @is_not(show(table), "a table")
    else if (or_more(table) != "") member_blind = substr(or_more(table), 2)
    member_known = substr(table, 1, 1) == "T"
}

# Adds one row: the node, whether it is up, and whether it votes.
function add_member(node, up, votes) {
    if (substr(node, 1, 1) == "n") {
        member_host[++member_rows] = substr(node, 2)
        member_is_up[member_rows] = up == "byes"
        member_votes[member_rows] = votes == "bno" ? "no" : is_unknown(votes) ? "unknown" : "yes"
        if (up != "byes") member_down = member_down " " substr(node, 2)
        if (up == "bno") member_gone = member_gone " " substr(node, 2)
        member_named = member_named " " substr(node, 2)
        return
    }
    member_strangers++
    member_strange = member_strange "; " @unknown_member((is_unknown(node) ? substr(node, 2) : @unnamed_node()))
}

# Merges the members from the table and the group. A node missing from the table counts as down.
function end_members(name) {
    member_group = group(name)
    member_named = "N" sort_nodes(member_named)
    member_down = "N" sort_nodes(member_down)
    if (!member_known) {
        member_all = member_group
        member_down = member_group
        return "yes"
    }
    member_down = nodes_union(member_down, nodes_difference(member_group, member_named))
    member_all = nodes_union(member_named, member_group)
    return "yes"
}

# Uses the group as the member list when the cluster reports none.
function group_members(name) {
    start_members("T\036")
    member_all = member_group = group(name)
    member_named = member_down = "N"
    return "yes"
}

# Counts the loss in the unit of the budget and returns whether it fits. `losing` is one more node, or empty.
function count_loss(key, budget, number, variable, losing,    taken, away, names, count, at, domains, domain) {
    taken = "N" sort_nodes(token_held[key] " " losing)
    away = nodes_union(taken, nodes_difference(member_down, "N" sort_nodes(token_replaced[key])))
    if (budget == "minority") return keeps_majority(taken, away, losing)
    loss_nodes = nodes_intersection(away, member_all)
    loss_away = member_strangers
    count = split(substr(loss_nodes, 2), names, " ")
    for (at = 1; at <= count; at++) {
        domain = budget == "domains" ? domain_name(names[at], variable) : names[at]
        if (!(domain in domains)) loss_away++
        domains[domain] = 1
    }
    loss_members = split(substr(member_all, 2), names, " ") + member_strangers
    loss_may = number
    return loss_away <= loss_may
}

# `a minority` counts members, not hosts. A member without a vote may go if a majority of all members stays.
function keeps_majority(taken, away, losing,    at, own) {
    for (at = 1; at <= member_rows; at++) if (member_host[at] == losing) own = own " " member_votes[at]
    if (own != "" && own !~ /yes|unknown/) return count_majority(taken, away, 0)
    return count_majority(taken, away, 1) && (own == "" || own ~ /yes/ || count_majority(taken, away, 0))
}

# Counts all members, or the voters. An unknown vote counts only for a member that is away. A node without a row has one voter.
function count_majority(taken, away, only_voters,    unlisted, names, at, is_away, hosts) {
    unlisted = nodes_difference(member_all, member_named)
    hosts = substr(nodes_intersection(away, unlisted), 2)
    loss_members = split(substr(unlisted, 2), names, " ") + member_strangers
    loss_away = split(hosts, names, " ") + member_strangers
    for (at = 1; at <= member_rows; at++) {
        is_away = index(" " substr(member_is_up[at] ? taken : away, 2) " ", " " member_host[at] " ") > 0
        if (only_voters && (member_votes[at] == "no" || (member_votes[at] == "unknown" && !is_away))) continue
        loss_members++
        loss_away += is_away
        if (is_away) hosts = hosts " " member_host[at]
    }
    loss_nodes = "N" sort_nodes(hosts)
    loss_may = loss_members > 0 ? int((loss_members - 1) / 2) : 0
    return loss_away <= loss_may
}

# The failure domain of a node; one that has none is a domain of its own.
function domain_name(node, variable,    known) {
    known = node_variable(node, variable)
    return known == "" ? node : substr(known, 2)
}

# Prints whether the budget allows losing a node: yes, or else no or unknown with advice and counts.
function put_loss(counted, key, service, budget, number, variable, words, node,    held, others, away, stay) {
    put_error(counted)
    if (count_loss(key, budget, number, variable, node)) put("yes")
    if (member_blind != "")
        put("unknown\n" @find_out_why() "\n" @unknown_members(service, member_blind))
    held = "N" sort_nodes(token_held[key])
    others = nodes_difference(held, "N" node)
    if (others != "N") away = @away_by_run(show(others))
    others = nodes_difference(nodes_difference(member_down, held), "N" node)
    if (others != "N") away = away (away == "" ? "" : "; ") @away_members(show(others))
    if (member_strangers == 1) away = away (away == "" ? "" : "; ") @stranger_away()
    if (member_strangers > 1) away = away (away == "" ? "" : "; ") @strangers_away(member_strangers)
    if (away != "") away = @away_already(away)
    stay = budget == "minority" ? @majority_must_stay((loss_members - loss_may)) : budget == "none" ? @none_may_be_lost() : @most_lost(words)
    if (budget == "domains")
        stay = @domains_missing(node, service, loss_away, variable) "; " stay away
    else
        stay = @too_few_left(node, (loss_members - (loss_away < loss_members ? loss_away : loss_members)), loss_members, service) "; " stay away
    put("no\n" @start_missing() "\n" stay)
}

# Prints whether the cluster itself shows its member on a node as up.
function put_is_up(counted, node) {
    if (needs(counted)) exit 10
    if (failed(counted) || member_blind != "") put("no")
    put(nodes_intersection(nodes_difference(member_named, member_down), "N" node) == "N" ? "no" : "yes")
}

# Prints the members that this run took down and that the cluster also reports as gone.
function put_gone(counted, key,    held, gone) {
    put_error(counted)
    held = "N" sort_nodes(token_held[key])
    gone = nodes_union("N" sort_nodes(member_gone), nodes_difference(held, member_named))
    put(member_blind == "" ? substr(nodes_intersection(held, gone), 2) : "")
}

# Prints whether a role is within its budget: yes, or else no or unknown with the missing members.
function put_within(counted, key, budget, number, variable) {
    put_error(counted)
    if (count_loss(key, budget, number, variable, "")) put("yes")
    put((member_blind != "" ? "unknown" : "no") "\n" @members_away(loss_away, loss_members, show(loss_nodes), loss_may))
}

# Prints whether one more stop would exceed the budget of a role. If the cluster can no longer report which members
# are up, counts the tokens of this run instead.
function put_beyond(counted, name, key, budget, number, variable, node) {
    if (needs(counted)) exit 10
    if (failed(counted) || member_blind != "") group_members(name)
    put(count_loss(key, budget, number, variable, node) ? "no" : "yes")
}

# Prints yes if a group matches the members of its role, otherwise the differences.
function put_difference(counted, name, service, takes_away,    missing, extra, parts) {
    put_error(counted)
    if (member_blind != "") {
        if (!takes_away) put("yes")
        put(@not_compared(name, service, member_blind))
    }
    missing = nodes_difference(member_named, member_group)
    extra = nodes_difference(member_group, member_named)
    if (missing != "N") parts = "; " @missing_in_group(show(missing))
    if (extra != "N") parts = parts "; " @no_members(show(extra))
    parts = parts member_strange
    if (parts == "") put("yes")
    put(@group_differs(name, service, substr(parts, 3)))
}

# Whether the members of a suggested system can be counted; otherwise why not.
function put_measurable(counted) {
    put_error(counted)
    if (member_blind != "") put(member_blind)
    if (nodes_difference(member_named, member_down) == "N") put(@no_member_up())
    put("yes")
}
