#!/usr/bin/env bash
# Installs Azurite from npm into the cache, once, and prints the environment that finds it and its packages:
#
#   eval "$(setup/azurite.sh)"
set -euo pipefail
cd "$(dirname "$0")/.."

setup/clients.sh azurite >&2
clients=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients
printf 'export PATH=%q:$PATH\n' "$clients/azurite/node_modules/.bin:$clients/toolchain/bin"
printf 'export NODE_PATH=%q\n' "$clients/azurite/node_modules"
