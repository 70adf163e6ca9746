# shellcheck shell=bash
# What `tests/all` and `.ci/run` share.

# Everything is built once: what only helps the next build, or a debugger, is left out.
# Optimised a little, the tests save more time than the compiler takes.
export CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=0 CARGO_PROFILE_DEV_OPT_LEVEL=1 CARGO_PROFILE_DEV_LTO=off

# stage NAME COMMAND…: runs the command, and prints how long it took.
stage() {
    local name=$1 began=$SECONDS status=0 outcome=FAILED
    shift
    "$@" || status=$?
    [ "$status" != 0 ] || outcome=passed
    printf '== %s: %s after %dm%02ds\n' "$name" "$outcome" $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60))
    return "$status"
}
