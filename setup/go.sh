#!/usr/bin/env bash
# Runs `go` with these arguments. If the machine has no recent Go, one is installed into the cache first.
set -euo pipefail

"$(dirname "$0")/clients.sh" go >&2
PATH=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients/toolchain/bin:$PATH exec go "$@"
