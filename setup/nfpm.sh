#!/usr/bin/env bash
# Prints the path of nfpm, which builds packages. An installed one is used; otherwise it is compiled into the cache, once.
set -euo pipefail

command -v nfpm && exit
version=2.46.3
nfpm=${HOLDALL_CACHE:-$HOME/.cache/holdall}/programs/nfpm-$version/nfpm
if [ ! -x "$nfpm" ]; then
    echo "holdall: installing nfpm, once" >&2
    GOBIN=${nfpm%/nfpm} "$(dirname "$0")/go.sh" install "github.com/goreleaser/nfpm/v2/cmd/nfpm@v$version" >&2
fi
echo "$nfpm"
