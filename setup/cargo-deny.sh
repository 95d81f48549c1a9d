#!/usr/bin/env bash
# Prints the path of cargo-deny. An installed one is used; otherwise micromamba installs it into the cache, once. The exit
# code is 77 if there is neither.
set -euo pipefail

command -v cargo-deny && exit
version=0.19.0
program=${HOLDALL_CACHE:-$HOME/.cache/holdall}/programs/cargo-deny-$version/bin/cargo-deny
if [ ! -x "$program" ]; then
    command -v micromamba >/dev/null || { echo "holdall: needs cargo-deny: cargo install --locked cargo-deny" >&2; exit 77; }
    echo "holdall: installing cargo-deny, once" >&2
    micromamba create -qy -p "${program%/bin/cargo-deny}" --override-channels -c conda-forge "cargo-deny=$version" >&2
fi
echo "$program"
