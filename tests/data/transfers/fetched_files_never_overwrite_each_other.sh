mkdir -p logs/a logs/b; echo first >logs/a/error.log; echo second >logs/b/error.log; echo other >logs/b/access.txt
ends 1 fetch "n1:$PWD/logs/a/error.log" "n1:$PWD/logs/b/error.log" got
says 'would overwrite the local copy of'; has_text got/n1/error.log first
ends 1 fetch "n1:$PWD/logs/a/*.log" "n1:$PWD/logs/b/*.log" got; has_text got/n1/error.log first
ends 0 fetch "n1:$PWD/logs/a/error.log" "n1:$PWD/logs/a/*" got
echo "on n1 < fetch '$PWD/logs/a/error.log' to 'got'; fetch '$PWD/logs/b/error.log' to 'got' >" >it.runbook
! quorate run it.runbook >said 2>&1 || fail 'the run succeeds'
says 'would overwrite the local copy of'; has_text got/n1/error.log first

# The matches of a pattern keep their folders.
rm -r got
ends 0 fetch "n[1-2]:$PWD/logs/*/*.log" got
equal "$(cd got && find . -type f | sort | xargs)" './n1/a/error.log ./n1/b/error.log ./n2/a/error.log ./n2/b/error.log'
has_text got/n2/b/error.log second
ends 0 fetch "n1:$PWD/logs/[b]" folders; has_text folders/n1/b/access.txt other
ends 1 fetch "n1:$PWD/logs/*.gz" got; says 'no file matches'
