/// The runbook that a line runs, with its parameters: `run` with a command in quotes is a statement.
pub(super) fn runbook_of(text: &str) -> Option<&str> {
    let rest = text.strip_prefix("run ")?.trim();
    let is_name = |letter: char| letter.is_alphanumeric() || "._/~".contains(letter);
    rest.starts_with(is_name).then_some(rest)
}

/// The words of a line as a shell splits them: quotes keep blanks together.
pub(super) fn split_words(text: &str) -> Result<Vec<String>, String> {
    shlex::split(text).ok_or_else(|| "a quote is not closed, or the line ends with a backslash".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_split_as_a_shell_splits_them() {
        let cases = [
            ("update.runbook", Ok(vec!["update.runbook"])),
            (
                "a  cs=1026 why='two words'",
                Ok(vec!["a", "cs=1026", "why=two words"]),
            ),
            (
                "my\\ file x=\"a \\\"b\\\"\" ''",
                Ok(vec!["my file", "x=a \"b\"", ""]),
            ),
            ("a 'b", Err(())),
        ];
        for (text, wanted) in cases {
            let found = split_words(text).map_err(|_| ());
            let wanted = wanted.map(|words| words.into_iter().map(str::to_owned).collect::<Vec<String>>());
            assert_eq!(found, wanted, "{text}");
        }
    }

    #[test]
    fn a_command_in_quotes_is_no_runbook() {
        assert_eq!(runbook_of("run update-nodes a=b"), Some("update-nodes a=b"));
        assert_eq!(runbook_of("run ./x.runbook"), Some("./x.runbook"));
        assert_eq!(runbook_of("run \"df -h\""), None);
        assert_eq!(runbook_of("run $command"), None);
        assert_eq!(runbook_of("runner"), None);
    }
}
