# shellcheck shell=bash
# What `tests/all` and `.ci/run` share.

# Chooses the part of each exhaustive sweep that runs. It changes with each commit, so that every case gets its turn.
export QUORATE_SAMPLE=${QUORATE_SAMPLE:-$(git rev-parse --short=8 HEAD 2>/dev/null || echo 1)}
# Many tests wait for programs and hosts.
export RUST_TEST_THREADS=${RUST_TEST_THREADS:-$((2 * $(nproc)))}

# stage NAME COMMAND…: runs the command, and prints how long it took.
stage() {
    local name=$1 began=$SECONDS status=0 outcome=FAILED
    shift
    "$@" || status=$?
    [ "$status" != 0 ] || outcome=passed
    printf '== %s: %s after %dm%02ds\n' "$name" "$outcome" $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60))
    return "$status"
}

# In the background, programs ignore signals that some tests send.
with_signals() { env --default-signal=HUP,INT,QUIT "$@"; }
features=()
tests/has-user-namespaces 2>/dev/null || features=(--features without-user-namespaces)
cargo_test() { with_signals cargo test --locked --no-fail-fast "${features[@]}" "$@"; }
