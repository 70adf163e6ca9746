cp cluster.toml staging.toml
for flags in --dry-run '-i staging.toml' -istaging.toml --inventory=staging.toml '--limit n1' '-f 1' --yes '--timeout 5s'; do
    # shellcheck disable=SC2086 # several words
    ends 2 on --act --yes n1 "touch $PWD/proof" $flags; says 'comes after the command'
done
ends 2 on --act --yes n1 true --dry-run
ends 2 on --act --yes n1 touch "$PWD/proof" -i staging.toml
for flag in --act -n; do
    ends 0 on $flag --dry-run 'n[1-2]' "touch $PWD/proof"; says 'skipped: dry run'; says "touch $PWD/proof"
done
[ ! -e proof ]

# Without quotes, a command keeps its own flags.
echo Word >text
ends 0 on n1 grep -i word "$PWD/text"; says Word
ends 0 on --act --yes n1 echo upgrade --dry-run; says 'upgrade --dry-run'
