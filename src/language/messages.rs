//! Messages that several parts of quorate print, each written once. Any other stands where it is printed.
//!
//! Code calls a message as a function: `messages::no_answer_to(&node, &command, &why)`.

/// Defines messages: a function for each.
macro_rules! messages {
    ($($name:ident($($parameter:ident),*) = $text:literal;)*) => {
        $(messages!(@function $name($($parameter),*) $text);)*
    };
    (@function $name:ident() $text:literal) => {
        #[doc = $text]
        pub const fn $name() -> &'static str {
            $text
        }
    };
    (@function $name:ident($($parameter:ident),+) $text:literal) => {
        #[doc = $text]
        pub fn $name($($parameter: &dyn std::fmt::Display),+) -> String {
            format!($text)
        }
    };
}

// What values are called, and why a text is none.
messages! {
    ambiguous(why) = "ambiguous: {why}";
    did_you_mean(name) = "did you mean `{name}`?";
    whole_number() = "a whole number";
    no_sure_order(one, two) =
        "`{one}` and `{two}` cannot be read as amounts of one kind, and the order of their letters may be wrong; read them with `match`, or leave out the other texts with `where`";
}

// What is wrong with a written set of nodes.
messages! {
    unclosed_bracket() = "`[` is never closed";
    not_in_names(letter) = "`{letter}` cannot appear in a name";
    no_such_group(group) = "there is no group `{group}`";
}

// Why a filter gives nothing.
messages! {
    table_or_list() = "a table or a list";
    table_list_or_nodes() = "a table, a list or nodes";
    text_or_texts() = "text or a list of texts";
    no_such_cell() = "the row has no cell in this column";
}

// Why something could not be evaluated, and why a condition does not hold.
messages! {
    is_not(found, wanted) = "{found} is not {wanted}";
    not_measured(what, why) = "{what} cannot be determined: {why}";
    whether_among(node) = "whether {node} belongs to the set";
    output_left_open() = "the output may be incomplete, because a process of the command still has it open; add `2>&1 | cat` to wait for that process, or start it with `>/dev/null 2>&1`";
    not_unicode(name) = "`${name}` was read from output that is not UTF-8 or has a NUL, so it would not arrive unchanged; use the output within one command";
    only_standard_error(said) = "a command's value is empty, because it wrote only to standard error; add `2>&1` to read that{said}";
    masked_value(name) = "`{name}` has `***` where the host may have printed a secret, so it would not arrive unchanged; edit the text on the host, or pass the secret itself";
    compares_mask() = "the answer depends on a secret that the host has printed, and quorate sees only `***`; compare on the host";
    given_twice(what) = "{what} is given twice";
    empty_as_node(what) = "{what} is an empty text, which names no node; if it may be empty, make a list of it with `| lines`";
    needs_node(what) = "{what} needs a node";
    probe_ended_with(command, node, status) = "`{command}` on {node} ended with status {status}";
    no_answer_to(node, command, why) = "`{command}` on {node} gave no result: {why}";
    empty_in_path(name) = "`${name}` is empty, so the command would mean another file, or everything; test for that first with `if`";
    lost_bytes(text) = "`{text}` is not UTF-8, so the two texts may differ in the bytes that were replaced; compare them with `cmp` or by a checksum";
    lines_as_one_word(name) = "`${name}` has several lines, which the command would get as one name; make a list of it with `| lines`";
}

// Who holds the maintenance lock, and why it cannot be had.
messages! {
    shared_nodes(cluster, other, limit) =
        "someone is working on nodes of {cluster} under the cluster name {other}; waiting up to {limit}";
    taken_over(owner, who, length) =
        "took over the maintenance lock from {owner}, who may not have noticed yet; {who} will wait {length} before starting";
}

// How a step ends, and why a run stops.
messages! {
    took_longer(limit) = "it took longer than {limit}";
    merged_streams() = "a start-up file of this login redirects standard error, so error messages may end up in the output; limit that redirection to interactive shells";



    allow_no_nodes() = "add `or none` if an empty set is acceptable here";
    limit_skips_step(nodes) = "this step must run on {nodes} before the work can continue, but --limit excludes {nodes}";
    no_others_started() = "interrupted: the nodes in progress were allowed to finish, and no others were started";



    not_an_answer() = "that is not a valid answer";

}

// The states and budgets of services.
messages! {
    still_running(service, node) = "{service} is still running on {node} after being told to stop";



    majority_must_stay(count) = "a majority ({count}) must stay up";

    group_differs(group, service, parts) =
        "the inventory group {group} does not match the members of {service}: {parts}";
}
