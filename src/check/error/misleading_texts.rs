//! The message and the help text of each `check::misleading` warning.

use super::misleading::Misreading;

impl Misreading {
    /// What the text means, and how to write each meaning.
    pub(super) fn describe(self) -> (&'static str, &'static str) {
        match self {
            Self::AbsorbedCondition => (
                "this condition uses no column, but is asked as a part of `have`, for each row",
                "to ask it once, write `(none of … have …) and …`; to ask it for each row, write `have (… and …)`",
            ),
            Self::QuotedColumn => (
                "this is a constant text, not a column, so every row gets the same answer",
                "write the column without quotes; if its name has other signs, write `($it | get \"Use%\")`",
            ),
            Self::GroupInList => (
                "in a list or in quotes, the name of a group is only a word, which no node equals",
                "write `in GROUP`, or `in (GROUP + GROUP)`; to compare a text with the word, put it in quotes",
            ),
            Self::SharedProbe => (
                "this probe is the same for every item, so it runs once and all items get its answer",
                "for one answer, name it with `let` first; for a new one each time, use a `for` loop; for each node's, use `on`",
            ),
            Self::LostOrder => (
                "`on` takes nodes in the order of their names, not in this one",
                "to keep the order, write `for host in LIST < on $host < … > >`",
            ),
            Self::UnorderedDomains => (
                "`by` takes these numbers in the order of their first nodes, not from the lowest",
                "to choose the order, write `for n in [1 2 3] < on NODES where VARIABLE is $n in parallel < … > >`",
            ),
            Self::SkipInAny => (
                "`skip` ends this `on any`; it does not try the next node",
                "choose the node first: `on any (NODES | where …)`; if the block is optional, use `if`",
            ),
            Self::SharedOutputFile => (
                "each node saves its output to this one file, so only the last one stays",
                "put `$node` into the name",
            ),
            Self::PercentOfNumber => (
                "a number times a percentage is a percentage: `200 * 80%` is 16000%",
                "for a share of a number, write `$total * 80 / 100`",
            ),
            Self::ValueInPattern => (
                "a regular expression does not replace `$name`, so this cannot match",
                "write the pattern as text: `matches \"app $name\"`",
            ),
            Self::DefaultForColumn => (
                "this table has fixed columns, so `or` only hides a wrong name",
                "remove `or …`; it is for keys that JSON may lack",
            ),
            Self::UnendedInput => (
                "this value has no final newline, and this command writes a file or reads whole lines",
                "end it with `\\n`, as in `input=\"$name\\n\"`; if no newline is meant, write `input=($name)`",
            ),
            Self::TrimmedInput => (
                "`trim` has removed the indentation of each line, and this command writes the text to a file",
                "remove `trim`; if the lines are to be trimmed, write `input=\"$name\\n\"`",
            ),
            Self::TrimmedColumns => (
                "`trim` moves each line to the left, so `columns` cannot see an empty first cell or a sign before a row",
                "remove `trim`; `columns` trims each cell",
            ),
            Self::BareClass => (
                "this matches the colon and the letters of its name, not the class",
                "double the brackets, as in `[[:digit:]]`",
            ),
            Self::EmptyInPath => (
                "this variable is empty on a node, so the path names another folder there",
                "give it a value; if the empty one is meant, name the path first, as in `let path = \"${node.root}/etc\"`",
            ),
            Self::TableAsText => (
                "this is a table, so the text gets its header and all its columns",
                "take one cell with `| only | get COLUMN`; for the whole table, name it first: `let report = \"$name\"`",
            ),
            Self::EvaluatedBraces => (
                "`eval` expands `{a,b}` where `sh` is bash, and keeps it where `sh` is dash",
                "begin the command with `#!/bin/bash` to expand it, or put it in quotes once more",
            ),
            Self::SkippedLines => (
                "a guard judges all of these rows, but `match` skips a line that does not fit, such as one with `N/A` for a number",
                "add `strict=yes`, which needs the template at the start of each line; to skip such lines, add `strict=no`",
            ),
            Self::LostAtUse => (
                "where this command runs, a failure inside it is lost, or passes for an answer",
                "give it one program or a chain of `&&`: `set -e` has no effect before `&&`, and `ok=` or `not` covers every part",
            ),
            Self::CommandAsArgument => (
                "this command is used as text, but the host's shell splits it and acts on its quotes and signs",
                "make one word of it with `let text = \"$code\"`, or pass it as `input=`, as to `docker exec -i NAME sh`",
            ),
            Self::ChangeInQuestion => (
                "this command makes changes, but it may reach a `probe`, `succeeds` or `preview`, which must only read",
                "give it only to `run`, and ask with a second command",
            ),
            Self::EmptyCommand => (
                "an empty command leaves no word here, and counts as a success",
                "test it first, as in `if \"$code\" is not \"\"`, or give `true` or `cat`",
            ),
            Self::BashForSh => (
                "this command is written for bash, but it becomes the input of `sh`, which may be dash",
                "send it to `bash`, as in `run \"bash\" input=\"$code\"`",
            ),
            Self::ReadsCheck => (
                "in a function or a trap, `PIPESTATUS` and `BASH_COMMAND` may describe a check that quorate has added",
                "begin with `set -eo pipefail`, and bash does the checking itself",
            ),
            Self::ConditionalErrexit => (
                "this `set -e` depends on a condition, and without it a later line hides a failure",
                "begin with `set -e`, or with `set +e` if a line may fail",
            ),
            Self::WrappedPipe => (
                "a wrapper such as `sudo` or `timeout` gets this command only up to its `|` or `>`",
                "give the whole of it to a shell, as in `run \"sudo sh\" input=\"$code\"`",
            ),
            Self::ValueInLoginShell => (
                "this command runs after `sudo -i` or `sudo -s`, whose shell expands a `$` in its values",
                "use plain `sudo`, or send the command as input: `run \"sudo -i sh\" input=\"$code\"`",
            ),
            Self::ReachesSecondShell => (
                "the shell passes this value on into the program of a second shell, which splits and expands it",
                "give it to that program as an argument, as in `sh -c 'rm \\\"\\$1\\\"' sh \\\"\\$name\\\"`, or quote it with `printf %q`",
            ),
            Self::UnquotedArgument => (
                "in parentheses, in a list or for a fact, this value gets no quotes, so the shell splits and expands it",
                "give a verb the command without brackets, and a fact the value as an argument of its own; if it is shell code, give it the type `command`",
            ),
            Self::OrderOfSet => (
                "this gives a set, whose nodes are in the order of their names",
                "to keep the order of a list, filter it: `$list | where it is not $leader`; to put a node last, write `on … serially, FACT last`",
            ),
            Self::SkippedPairs => (
                "a guard judges all of these rows, but `pairs` skips a line without the separator",
                "write `match \"{key}: {value: string}\" strict=yes`; to skip such lines, write `strict=no`",
            ),
            Self::EmptyGuard => (
                "if this list is empty, the guard holds without having checked anything",
                "add `check ($list | count) more than 0`; if it may be empty, put the loop into an `if` with that condition",
            ),
            Self::FixedWhile => (
                "this condition measures nothing, so it cannot change during the wait",
                "write the `probe` in the condition itself, or name a fact",
            ),
            Self::TightSlash => (
                "this is a division, not a text such as `1/1` or a date",
                "put a text in quotes; for a division, write spaces around the `/`",
            ),
            Self::StartsSecondShell => (
                "this command starts a second shell, which splits and expands the values that follow it",
                "write the command itself at that place, so that quorate can stop a value that needs quotes",
            ),
            Self::UncheckedInputPipe => (
                "this command has a pipe, and the shell that reads it sees only the status of the last part",
                "give the command a line of its own in the text, as in `input=\"$code\"`",
            ),
            Self::SplitCommand => (
                "this command has several parts, but what stands before its use applies only to the first, and an argument only to the last",
                "put braces around that use and its arguments, or give each part its own; `export` a variable first",
            ),
            Self::UnquotedInFact => (
                "this text becomes a command without quotes around its values, so the shell splits and expands them",
                "let the fact give the value alone, and write the command where it runs",
            ),
            Self::CountOfLists => (
                "each node has a list of its own here, so this takes whole lists, not their items",
                "count on each node, and add with `| get value | sum`; for the number of nodes, count the table",
            ),
            Self::LoneHeader => (
                "`or none` takes any single line for a header, so a message or a row without a header counts as 0",
                "add a `where` that names a column; for output without a header, count `| lines`",
            ),
            Self::PatternAsSeparator => (
                "a separator is plain text, not a pattern",
                "write the separator itself, as in `split \",\"`; for words, use `match \"{word}\" | get word`",
            ),
            Self::TextAsPattern => (
                "this text is a pattern: `[db]` matches one letter, and a slash matches a slash",
                "write it between slashes, without quotes, as in `/^\\[db\\]/`",
            ),
            Self::OverwrittenInLoop => (
                "each turn of the loop saves its output to this one file, so only the last one stays",
                "put the loop's variable into the name",
            ),
            Self::SkipKeepsChange => (
                "`skip` ends the block as a success, so no `undo` runs, no copied file is restored, and the change above stays",
                "to undo it, write `fail`; to keep it, put the rest of the block into an `if`",
            ),
            Self::WordAsColumn => (
                "without quotes, this word is a column, and not a text",
                "put a text in quotes; write a column in lower case, as the one beside it",
            ),
            Self::ValueAsColumn => (
                "this is a value, not a column, so every row gets the same answer",
                "write the column without `$`; for the column that a value names, write `($it | get $name)`",
            ),
            Self::TextAsOneName => (
                "a text is one argument here, even if it has several names or options",
                "give the command a list, such as a `string...` or `$text | split \" \"`; for one name, declare a `path`",
            ),
            Self::SkipAsReturn => (
                "a `skip` in this verb ends the node's whole block, so the steps after this call do not run either",
                "to end only the verb, put its rest into an `if`; to end the block, write the `skip` here",
            ),
            Self::SparedInEachTurn => (
                "if this is empty, every item differs from it, and the loop spares none",
                "name it with `let` above the loop, where an empty text stops the run; or name it here, and test it against `\"\"` first",
            ),
            Self::EmptyArgument => (
                "this value can be an empty argument, which the program may take for its pattern or its file",
                "for options that may be absent, declare a list: `string... = []`",
            ),
            Self::TextAsNode => (
                "if this text is `null`, or a name or address that the inventory lacks, it differs from every node",
                "declare a fact of type `node` or `nodes`, or test it first: `require ($name in all_nodes)`; to compare the spelling of a host name, write `\"$node\"`",
            ),
            Self::ExpandedByFirstShell => (
                "quorate removes the backslash before `$`, so the first shell expands this, not the second one",
                "for the second shell, put its program in single quotes; for the first, assign the value to a variable first",
            ),
            Self::HalvedBackslashes => (
                "quorate sends `\\\\` as one backslash, which the shell or awk then drops",
                "write four backslashes to send two; if none is needed, remove them",
            ),
            Self::EscapeInName => (
                "quorate reads this backslash and the next letter as a line break, a tab or another control character",
                "for a backslash, write it twice; for the control character, use `printf`",
            ),
            Self::OpenDocument => (
                "no line ends this here-document, so it takes the rest of the command",
                "put its end word on a line of its own, without blanks; in double quotes, indent all lines at least as far as that word",
            ),
            Self::UnitInAwk => (
                "awk gets this value with its unit, so it compares it as text, or drops the unit",
                "send a number: `let percent = $limit / 1%`, `$size / 1B` or `$time / 1s`",
            ),
            Self::SkipInLocally => (
                "outside of `on`, `skip` ends the whole runbook, and not only this `locally`",
                "to end only this block, put its rest into an `if`; to end the runbook, test before the `locally`",
            ),
            Self::SkipOfNothing => (
                "`skip` ends only its own `on` block, so the steps after that block still run",
                "move the `skip` into the block that it is to end; to ask other nodes there, write `some of (on NODES < succeeds … >) have value`",
            ),
            Self::QuotedNode => (
                "in quotes, the node is only a text, which differs from its address and from its name with a domain",
                "write `$node` without quotes",
            ),
            Self::EmptyException => (
                "this parameter is empty, so every item differs from it, and the loop spares none",
                "give it a value; if it may be empty, compare it with `\"\"`, or make that its default",
            ),
            Self::ZeroAsNo => (
                "the status 0 is always a yes",
                "remove the 0; for the opposite answer, write `not (succeeds …)`",
            ),
            Self::OrAsDefault => (
                "after `get`, this is the default for a missing key, not a second condition",
                "write `(… | get KEY) or …`",
            ),
            Self::QuotedPattern => (
                "bash takes this value for plain text if it needs quotes, and otherwise for a pattern",
                "assign it first: `pattern=$name && [[ … =~ \\$pattern ]]`; for plain text, put that variable in quotes",
            ),
            Self::FoldedSet => (
                "a set of nodes is one word here, such as `db[1-2]`",
                "for a word each, make a list of it: `$name | each $it`; for the one word, name it first: `let set = \"$name\"`",
            ),
            Self::SharedVariable => (
                "this is the cluster's value, although a node has another of its own",
                "write `${node.NAME}` for the node's; if the cluster's is meant, give one of them another name",
            ),
            Self::FilterAsksOuterNode => (
                "this asks the current node, not each item, so all items get the same result",
                "write `$it`, or a bare variable as in `where rack is \"r1\"`; to ask each node, use `if` inside the block",
            ),
            Self::GroupAsText => (
                "without quotes this is a group of nodes, not the text of its name",
                "put the word in quotes; to test for a member, write `in`",
            ),
            Self::FieldInWord => (
                "inside a longer word, the dot and the name after it are plain text",
                "write braces around the value, as in `${node.rack}`",
            ),
            Self::LastInAny => (
                "`on any` ignores `last`",
                "leave that node out: `on any NODES - NODE`",
            ),
            Self::SkipInLoop => (
                "`skip` ends the node's whole block, or else the runbook, and not only this turn of the loop",
                "put the rest of the loop's block into an `if`",
            ),
            Self::ValueOfLastStep => (
                "the value of this block is that of its last step, and this step gives none, or drops some",
                "name the value with `let`, and end the block with `$name`",
            ),
            Self::RangeInList => (
                "this is one word, not a range",
                "write each number, as in `[1 2 3]`; if it is one word, put it in quotes",
            ),
            Self::OctalEscape => (
                "`\\0` is a NUL, and the digits after it are plain text",
                "write `\\e` for an escape, or `\\u{1b}`",
            ),
            Self::RepeatedClause => (
                "of a clause that is written twice, only the last one counts",
                "join the conditions: `as long as (… and …)`",
            ),
            Self::GluedLine => (
                "`\\` joins the next line without its indentation, so two words become one",
                "write a space before the `\\`; for one word, do not indent the next line",
            ),
            Self::MixedIndentation => (
                "some lines begin with a tab and others with spaces, and the common indentation takes the tab away",
                "indent every line alike, and put the tab after that; or write it as `\\t`",
            ),
            Self::DollarInFileName => (
                "in single quotes, `$` stays a part of this file's name",
                "use double quotes, and write `\\$` for the sign itself",
            ),
            Self::ListInWord => (
                "a command gets this text as one argument, with spaces between the items of the list",
                "give each item the text with `| each \"TEXT$it\"`, or make one word with `| join`",
            ),
            Self::PaddedDate => (
                "`date` pads this number with zeros, so arithmetic reads it as octal",
                "put `10#` before it",
            ),
            Self::OutputAsItem => (
                "this output becomes one item of the list, however many lines it has",
                "add `| lines`; for one item, put it in `[ ]`",
            ),
            Self::AsksNobody => (
                "with `-i`, this command asks a question that nobody can answer, and then leaves the file as it is",
                "remove the `-i`",
            ),
            Self::FinallyInTurn => (
                "this `finally` runs at the end of its turn, before the steps below the loop",
                "write one `finally` above the loop, with a loop inside it",
            ),
            Self::OutputAsStatus => (
                "this value is the command's output, not its exit status",
                "use `succeeds`, or end the command with `; echo \\$?`",
            ),
            Self::SharedLocalFile => (
                "a parallel host or an earlier `fetch` writes the same local file, so one version is lost",
                "give each its own name, for example with `$node`",
            ),
            Self::AlwaysSucceeds => (
                "this command succeeds whatever it prints, so the condition always holds",
                "leave out the `||` and what follows it",
            ),
            Self::SignInTest => (
                "`>` and `<` do not compare numbers here: they redirect in `[ ]`, and compare letters in `[[ ]]`",
                "write `-gt` or `-lt`",
            ),
            Self::DroppedValue => (
                "a block has the value of its last statement, so this result is dropped",
                "join the conditions with `and`",
            ),
            Self::ClosedPipe => (
                "a part of this pipe stops reading early, which may kill the program before it halfway, unnoticed",
                "drop the `-q` of `grep`, or replace `head` with `sed -n 1,10p`; if the command only looks, use `probe`",
            ),
            Self::FinalCd => (
                "this `cd` ends with its command, and the next step starts in the usual folder",
                "put `cd … &&` before each command that needs it",
            ),
            Self::LostIndentation => (
                "the lines after the first lose their common indentation",
                "begin the text on the line after its quote",
            ),
            Self::EarlyValue => (
                "a fact has the value of its last line, so this value is dropped",
                "put the rest of the fact into an `else`",
            ),
            Self::EmptyInJoinedPath => (
                "if this value is empty, the joined path names its parent folder",
                "write the path as text, as in `\"releases/$name\"`, which is unknown if the value is empty",
            ),
            Self::VanishingList => (
                "if this measured list is empty, the command runs without it, and may then apply to everything",
                "test it first: `if ($name | count) more than 0 < … >`",
            ),
            Self::SkippedRow => (
                "a skipped node keeps its row in the table of this `on`, with an unknown value",
                "drop those rows with `| known`",
            ),
            Self::TextAsList => (
                "this fact is declared as a list, and a text is one item, even if it is empty or has several lines",
                "add `| lines`, or declare the fact without `...`",
            ),
            Self::FactAsColumn => (
                "if no row has this key, the name means the fact, group or node, and every row gets the same answer",
                "write the key as `$it.NAME`",
            ),
            Self::ExpandedTooEarly => (
                "quorate removes the backslash before `$`, so the file gets today's value",
                "to keep the `$` in the file, put the line in single quotes, or write `<<'EOF'`; for today's value, assign it to a variable first",
            ),
            Self::UndoEndsWithTurn => (
                "the undos of this verb are discarded at the end of each turn, so no later failure runs them",
                "write an `undo` above the loop; if they are only for the verb's own steps, remove `undo with caller`",
            ),
            Self::FinallyEndsVerb => (
                "this `finally` runs at once, and not if a step above it fails",
                "move it above the steps that it cleans up after; if those follow the call, begin the verb with `undo with caller`",
            ),
            Self::TouchesSyntax => (
                "quotes cannot protect this value here, so it becomes a part of the variable's name or of the `>` beside it",
                "write the shell's variable as `\\${NAME}` and a plain dollar sign as `\\\\\\$`, and put a space before `>`",
            ),
            Self::NestedList => (
                "this list is one item of the list around it, so `count`, `join`, `each` and `for` take it whole",
                "join the lists with `+`, as in `$names + [other]`; for a list of lists, write `[($a) ($b)]`",
            ),
            Self::PatternInList => (
                "in a list this is one word, not a pattern or a range",
                "use `matches /…/`, or name a group of nodes; if it is one word, put it in quotes",
            ),
            Self::UnawaitedOutput => (
                "this probe does not wait for its background job, and may lose that job's output",
                "end the command with `wait`, or redirect the job's output",
            ),
            Self::NoScriptFile => (
                "this script looks for its own file, but a command has none, so it may do nothing or use the wrong folder",
                "call its main function directly, or `copy` the script and run that file",
            ),
            Self::IgnoredInterpreter => (
                "in a command, a `#!` line can only choose bash; options and other programs are ignored",
                "set options on the next line, as in `set -eu`; give another program its script as `input=`",
            ),
            Self::ComputedUnit => (
                "quorate chooses the unit of a computed value, and a program may misread it: 1024MB is sent as `1GB`, and 120s as `2m`",
                "send a number: `let bytes = $size / 1B`, or `let seconds = $time / 1s`, which rounds down",
            ),
            Self::ComparedWithItself => (
                "both sides mean the same item",
                "put a word in quotes; `it` is the innermost item, so give an outer one a name with `for`, or use `in`",
            ),
            Self::LostSteady => (
                "`holds` drops the `steady` values of this guard, so `holding` does not see them change",
                "write `until GUARD`; to join several, write a guard with a `require` for each",
            ),
            Self::FindsItself => (
                "this search also finds the shell that runs it, whose command line has this command, its checks, `/usr/sbin` and the inventory's environment",
                "search by name with `pgrep -x`, or begin the pattern with `^`; `'[w]orker'` works if that name is nowhere else in the line",
            ),
            Self::CopyBeforeFail => (
                "the `fail` below restores the file that this `copy` replaces",
                "to keep the copy, move it into a verb, or into an `undo`",
            ),
            Self::FinallyAtEnd => (
                "a `finally` counts only once it is reached, so a failure or a `skip` above leaves this one out",
                "move it above the steps that it cleans up after",
            ),
            Self::FirstAnswer => (
                "`on any` takes the first answer, also a no, and asks no other node",
                "to ask each node, write `some of (on NODES in parallel < succeeds … >) have value`",
            ),
            Self::RefusalInAny => (
                "if this refuses, `on any` tries the next node, so one node that agrees is enough",
                "to take the first answer, write `require (on any NODES < CONDITION >)`; for any yes, `require (some of (on NODES in parallel < CONDITION >) have value)`",
            ),
            Self::RandomInFact => (
                "a fact sends equal probes once, so calls with other arguments get the same random value",
                "make each value in a `for`, with `let value = probe \"…\"`",
            ),
            Self::VariableOfOtherStep => (
                "this command expands a variable that another step has set, and each step gets a new shell",
                "set it here too, or keep the value in a `let`",
            ),
            Self::KilledCheck => (
                "quorate checks this background pipe in a shell of its own, so `$!` is not the id of its last program",
                "begin with `set -o pipefail;`, and bash checks the pipe itself",
            ),
            Self::UnsetVariable => (
                "the shell expands a variable here that nothing has set: quorate sends `\\$` as `$`",
                "to keep the `$`, put it in single quotes, or quote the end word of a here-document, as in `<<'EOF'`",
            ),
            Self::EscapeInDocument => (
                "quorate reads the backslashes in this document before its program does",
                "write each backslash twice, or `copy` the file",
            ),
            Self::QuotedWildcard => (
                "quorate quotes this value, so it is one name, and its `*`, `?`, `[ ]` or `{ }` is plain text",
                "write the pattern in the command itself, or use `find -name $pattern`; for several names, use a list",
            ),
            Self::ListAsJson => (
                "a list of the inventory is one word of JSON here",
                "make a list of it first: `let items = $node.NAME | json`",
            ),
            Self::BoolAsYes => (
                "a `bool` reaches the command as `yes` or `no`, also if it was given as `true`",
                "write and compare with `yes` or `no`, or declare the parameter as `[true false]`",
            ),
            Self::EscapeInSingleQuotes => (
                "in single quotes this is a backslash and a letter",
                "use double quotes",
            ),
            Self::GrepAlternative => (
                "`\\|`, `\\+`, `\\?` and `\\{` are plain characters here, as in `grep -E`",
                "remove the backslash; for the character itself, write `[|]` or `[+]`",
            ),
            Self::EscapeInSed => (
                "quorate takes this backslash for an escape of its own, so `sed` never sees it",
                "write the backslash twice",
            ),
            Self::QuotedExpansion => (
                "no shell expands this text, because quorate quotes every value",
                "measure it first, as in `let day = probe \"date +%F\"`, or write it in the command itself",
            ),
            Self::InlineRun => (
                "inside an expression, `run` is sent like a probe: the plan omits it, a resume may repeat it, and equal commands run once",
                "write `let output = run \"…\"` first, without parentheses; for each item of a list, use `for`",
            ),
            Self::OutputTakenAway => (
                "`output-file=` takes the output away, so this sees none of it",
                "measure the output with `let`, and save it in a step of its own",
            ),
            Self::InputInBackground => (
                "`sh` gives a background job no input",
                "remove the `&`, or write `exec 3<&0; JOB <&3 &`",
            ),
            Self::TwoInputs => (
                "a command has one standard input, and `input-file=` takes it",
                "remove one of the two",
            ),
            Self::AsRootYes => (
                "`as-root=yes` does not make a command run as root",
                "write `on NODES, as root`; `as-root=no` exempts a command there",
            ),
            Self::UnusedOn => (
                "in a fact, a failure on a node only makes its row unknown, and nothing uses these rows",
                "name them with `let`, and test them",
            ),
            Self::LateFinally => (
                "this `finally` runs at the end of the enclosing block, after the steps that follow",
                "to run it here, move its block into a verb; to run it there, move it above its block",
            ),
            Self::IgnoredMode => (
                "inside an expression, `on` asks all nodes at once",
                "write `let name = on …` first, without parentheses",
            ),
            Self::ValueInRange => (
                "bash does not take a range or list in braces from a value",
                "loop over a list, such as `(probe \"seq 1 $n\" | lines)`",
            ),
            Self::EmptyInRemoval => (
                "this value is empty by default, in a call or on some node, and a command then removes another folder",
                "remove the empty default, or test the value first, as in `if $name is not \"\"`",
            ),
            Self::UnknownExclusion => (
                "this set leaves out a name that the inventory does not have",
                "correct the name, or remove it",
            ),
            Self::ParameterOrder => (
                "a value of type `nodes` is in the order of the names, not in the given one",
                "to keep the given order, declare it as `node...`; otherwise write `on each NAME of … serially`",
            ),
            Self::CutVersion => (
                "a `version` ends before a `-`, so builds such as 6.1.0-13 and 6.1.0-18 are equal",
                "read the build too, as in `{v: version}-{build: int}`; to ignore it, end the template with `-`",
            ),
            Self::RepeatedProbe => (
                "a fact, guard or expression sends equal probes once, so this one gets the earlier answer",
                "measure twice in a verb or an `on` block, with a `let` for each",
            ),
            Self::TimedIntoFile => (
                "the report of `time` follows this `2>` where `sh` is dash, but not where it is bash",
                "to have it there, write `{ time …; } >FILE 2>&1`; otherwise write `time sh -c '… >FILE 2>&1'`",
            ),
            Self::FieldOfText => (
                "this value is a text and no node, so the dot and the name after it are plain text",
                "for the node's variable, write `${node.NAME}` inside its `on`; for the text, write `${name}.TEXT`",
            ),
            Self::MistypedField => (
                "this is the name of the node and some text, although it is nearly a variable of the inventory",
                "for a variable, write `${node.NAME}`; for the text, write `${node}.TEXT`",
            ),
            Self::SeveralProcesses => (
                "with several processes, `kill -0` asks whether all run where `sh` is dash, and whether any does where it is bash",
                "ask for one at a time, or write `ps -p 1,2` for any of them",
            ),
            Self::EmptyEdge => (
                "an earlier line has made this text from an empty value, so it names or matches something else",
                "look at that value, and define the text again",
            ),
            Self::BareLogin => (
                "the commands after `sudo -i`, `su` or `ssh` do not run in that shell; it ends at once",
                "write `on HOSTS, as root`, or put `sudo -u USER` before each command",
            ),
            Self::EchoEscape => (
                "`echo` reads this backslash where `sh` is dash, and prints it where `sh` is bash",
                "write `echo -e` to read it, or `echo -E` to print it",
            ),
        }
    }
}
