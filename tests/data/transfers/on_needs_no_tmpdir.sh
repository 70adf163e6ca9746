head -c 5000000 /dev/urandom >random
export TMPDIR=/nonexistent
gzip <random | ends 0 on --fanout 1 'n[1-2]' 'gzip -d | cksum'; says 'n[1-2]  2 nodes'; says "$(cksum <random)"
