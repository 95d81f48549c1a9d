#!/usr/bin/env bash
# Checks that run no server: formatting, lints, licences, the rules of tests/tidy.rs, the alerts, the Helm chart.
#
# Usage: check.sh   (in the environment that setup/env.sh prints; `make check` does that)
set -euo pipefail
cd "$(dirname "$0")/.."

cargo fmt --check
cargo clippy --locked --all-targets --features failpoints --quiet -- -D warnings
# The product as it is released.
cargo clippy --locked --lib --bins --features select,hdfs --quiet -- -D warnings
cargo clippy --locked --manifest-path benches/slow_disk/Cargo.toml --quiet -- -D warnings
if command -v cargo-deny >/dev/null; then
    cargo deny --log-level error check licenses bans sources
else
    echo "check: cargo-deny is not installed, licences are not checked" >&2
fi

# tidy.rs needs only std, so it is compiled without the dependencies.
mkdir -p "$CARGO_TARGET_DIR/tidy"
CARGO_MANIFEST_DIR=$PWD rustc --edition 2024 --test -o "$CARGO_TARGET_DIR/tidy/tidy" tests/tidy.rs
"$CARGO_TARGET_DIR/tidy/tidy" --quiet
"$(setup/python.sh)/ruff" check --no-cache --quiet .
# Without npm, only CI installs Node.js for this.
if command -v npm >/dev/null || [ -n "${CI:-}" ]; then
    setup/clients.sh console-lint
    clients=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients
    PATH=$PATH:$clients/toolchain/bin CONFORMANCE_CLIENTS=$clients conformance/console/lint
else
    echo "check: npm is not installed, the JavaScript of the console is not checked" >&2
fi
python3 -m unittest discover -s benches -p '*_test.py' 2>&1
deploy/monitoring/check.sh
deploy/helm/check.sh
