/// What can be said to the prompt itself: the word, what follows it, and what it does.
pub(super) const COMMANDS: &[(&str, &str, &str)] = &[
    (
        "plan",
        "STATEMENT",
        "shows what a statement would do, with the current result of each guard",
    ),
    (
        "expand",
        "STATEMENT",
        "prints a statement as plain shell commands",
    ),
    (
        "why",
        "",
        "explains the most recent refusal, with the measured values",
    ),
    ("nodes", "EXPRESSION", "lists the nodes in a node set"),
    ("drop", "NODES|off", "excludes nodes from now on"),
    ("limit", "NODES|off", "restricts later statements to these nodes"),
    ("facts", "", "lists the available facts"),
    (
        "watch",
        "GUARD|off",
        "reports whenever a guard's result changes; GUARD can include arguments",
    ),
    ("since", "", "shows what has changed since the last check"),
    (
        "status",
        "",
        "shows each system's health and the next step; `status` without the colon also works",
    ),
    (
        "override",
        "NAME[@NODE]=WHY",
        "overrides a guard or a diagnostic for the next statement",
    ),
    ("confirm", "on|off", "turns confirmation of changes on or off"),
    (
        "poll",
        "DURATION|on|off",
        "sets how often the cluster status is refreshed",
    ),
    (
        "run",
        "FILE NAME=VALUE",
        "runs a runbook with its own journal; `run` without the colon also works",
    ),
    (
        "take-out",
        "HOST",
        "takes a host out for a repair; it also works without the colon",
    ),
    ("put-back", "HOST", "puts it back"),
    ("shell", "NODE", "opens a shell on a node"),
    ("load", "FILE", "loads the verbs, guards and facts of a file"),
    ("edit", "", "opens $EDITOR for a multi-line statement"),
    ("save", "FILE", "saves this session's work as a runbook"),
    (
        "journal",
        "",
        "lists this session's statements and their outcomes",
    ),
    (
        "left",
        "",
        "shows what would be left stopped or unfinished if you quit now",
    ),
    ("help", "[NAME]", "explains a name, or lists these commands"),
    ("quit", "", "quits, like Ctrl-D"),
];
