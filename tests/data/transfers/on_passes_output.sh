head -c 5000000 /dev/urandom >random; printf 'caf\351' >latin; : >empty
for file in random latin empty; do
    quorate on n1 "cat $PWD/$file; echo notice >&2" >got 2>said; cmp $file got; has_text said notice
    quorate on --act --yes n1 "cat $PWD/$file && echo notice >&2" >got 2>said; cmp $file got; says notice
    ends 0 on --output folder 'n[1-2]' "cat $PWD/$file"; cmp $file folder/n1; cmp $file folder/n2
done
! quorate on n1 'echo part; exit 3' >got 2>said || fail 'a status is lost'
has_text got part; says 'status 3'
! quorate on n1 "cat $PWD/random" >/dev/full 2>said || fail 'a full disk is no failure'
says 'cannot write to standard output'
equal "$(quorate on --timeout 10m n1 yes | head -n 1)" y
ends 0 on --format json --output folder n1 'echo json'; has_text folder/n1 json

# The command ends although nobody reads yet.
mkfifo ended; chmod 666 ended
quorate on --act --yes n1 "cat $PWD/random && echo >$PWD/ended" | { read -r _ <ended; cmp - random; }

# Several nodes are grouped, and nothing is cut.
quorate on 'n[1-2]' "seq 400000; cat $PWD/latin" >got
{ echo 'n[1-2]  2 nodes'; { seq 400000; cat latin; echo; } | sed 's/^/  /'; } | cmp - got

# A secret is hidden from people, but not from the next program.
printf '%s\n' '[systems.redis]' 'password = { env = "WORD" }' >>cluster.toml
export WORD=hunter2
equal "$(quorate on n1 'echo a hunter2')" 'a hunter2'
ends 0 on 'n[1-2]' 'echo a hunter2'; says 'a ***'; omits hunter2
