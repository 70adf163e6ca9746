# shellcheck disable=SC2016 # the nodes expand them
head -c 5000000 /dev/urandom >random
echo new | ends 0 on --act --yes n1 "cat > $PWD/conf"; has_text conf new
ends 0 on --act --yes n1 "cat > $PWD/conf" <random; cmp random conf
# shellcheck disable=SC2002 # a pipe is not a file
cat random | quorate on n1 cat | cmp - random
# Each node gets all of it, also one that starts when another has finished.
gzip <random | ends 0 on --fanout 1 'n[1-2]' 'gzip -d | cksum'; says 'n[1-2]  2 nodes'; says "$(cksum <random)"
echo unread | ends 0 on -n n1 cat; omits unread
equal "$(yes | quorate on n1 'head -n 1')" y

# A loop keeps the lines that it has not read yet.
printf 'n1\nn2\n' >hosts
visit() { while read -r host; do quorate on "$host" echo "$host"; done; }
equal "$(visit <hosts | xargs)" 'n1 n2'
equal "$(printf 'n1\nn2\n' | visit | xargs)" 'n1 n2'
mkfifo slow; exec 4<>slow; printf 'n1\nn2\n' >&4
for _ in 1 2; do read -r host && quorate on "$host" 'head -c 0'; done <slow
equal "$host" n2
equal "$(quorate on n1 'head -c 3 | od -An -tu1' </dev/zero | xargs)" '0 0 0'

# A pipe that stays open holds nothing up.
mkfifo idle; exec 3<>idle
equal "$(quorate on n1 echo answer <&3)" answer

# A resume has no such input, and must not send the command without it.
echo newer | ends 1 on --act --yes n1 "test -e $PWD/ready && cat > $PWD/conf"
touch ready
! quorate resume --yes >said 2>&1 || fail 'the resume succeeds'
says 'run the `quorate on` command again'; cmp random conf
