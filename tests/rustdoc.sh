#!/usr/bin/env bash
# Checks the links and the markup of all documentation comments, also of private items. The files in rustdoc-exempt.txt are older
# than this check; that list may only shrink.
set -euo pipefail
cd "$(dirname "$0")/.."

log=$(mktemp)
trap 'rm -f "$log"' EXIT
# A link from a public item to a private one works here, because private items are documented.
RUSTDOCFLAGS="-A rustdoc::private_intra_doc_links" cargo doc --locked --workspace --no-deps --lib --document-private-items \
    --quiet --message-format short 2>"$log" || { cat "$log" >&2; exit 1; }
if grep -E '^[^ ]+\.rs:[0-9]+:' "$log" | grep -vFf tests/rustdoc-exempt.txt; then
    exit 1
fi
