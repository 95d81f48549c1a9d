#!/usr/bin/env bash
# Builds the server of an earlier commit from the history of this checkout, once, and prints its path as HOLDALL_OLD_BIN:
#
#   eval "$(setup/release.sh ebf53def)"
#
# The program is in HOLDALL_CACHE (default ~/.cache/holdall). The exit code is 77 if the checkout lacks the commit.
set -euo pipefail
cd "$(dirname "$0")/.."

releases=${HOLDALL_CACHE:-$HOME/.cache/holdall}/releases
program=$releases/holdall-$1
if [ ! -x "$program" ]; then
    git cat-file -e "$1^{commit}" 2>/dev/null || { echo "holdall: this checkout lacks the commit $1; set HOLDALL_OLD_BIN" >&2; exit 77; }
    echo "holdall: building the release $1, once" >&2
    mkdir -p "$releases"
    work=$(mktemp -d "$releases/new.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    git archive "$1" | tar -x -C "$work"
    (
        cd "$work"
        # A target directory of its own, so that the program of this checkout stays.
        export CARGO_TARGET_DIR=$work/target
        environment=$(setup/env.sh)
        eval "$environment"
        cargo build --locked --bin holdall >&2
    )
    mv "$work/target/debug/holdall" "$program"
fi
printf 'export HOLDALL_OLD_BIN=%q\n' "$program"
