echo a >a; echo b >b; mkdir to other; cp a to/; echo c >other/a
copy a b "n1:$PWD/to/"
says 'to/a is already up to date'; says 'to/b: new file, mode 644'; says 'copied to n1'; omits step
ends 1 copy --yes a "n[1-2]:$PWD/missing/a"
says 'failed on n[1-2]'; omits files.runbook; omits 'new file'
ends 2 copy --yes a other/a "n1:$PWD/to/"; says 'would overwrite a'
ends 1 fetch "n1:$PWD/missing" got; says 'No such file'; omits files.runbook
ends 0 fetch "n[1-2]:$PWD/a" got; says 'fetched from n[1-2]'; omits step
ends 1 copy --yes --mode 600 b other "n1:$PWD/to/"; says "restore $PWD/to/b"; has_mode to/b 644
ends 0 copy --dry-run a "n1:$PWD/missing/a"; says 'its folder is missing'
ends 0 fetch "n1:$PWD/other/." dot; has_text dot/n1/a c
