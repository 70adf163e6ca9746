# chown clears setuid and setgid, so they are set afterwards.
mkdir bin node
for mode in 4755 2755 6711; do echo "$mode" >"bin/$mode"; chmod "$mode" "bin/$mode"; done
owner=$(id -u):$(id -g)
if is_root; then owner=65534:65534; fi
check() { for mode in 4755 2755 6711; do equal "$(stat -c '%a %u:%g' "node/bin/$mode")" "$mode $owner"; done; }
copy bin "n1:$PWD/node/" --owner "$owner"; check
echo other >bin/other
copy bin "n1:$PWD/node/"; check
echo more >>node/bin/4755; echo more >>node/bin/6711
copy bin "n1:$PWD/node/"; check
copy bin/6711 "n1:$PWD/single" --owner "$owner"; has_mode single 6711
copy bin/4755 "n1:$PWD/single"; equal "$(stat -c '%a %u:%g' single)" "6711 $owner"
copy bin "n1:$PWD/node/" --owner "$owner"; check
copy bin "n1:$PWD/node/" --owner "$owner"; says 'unchanged on n1'
