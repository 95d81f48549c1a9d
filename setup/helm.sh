#!/usr/bin/env bash
# Prints the path of Helm. An installed one is used; otherwise it is installed into the cache, once.
set -euo pipefail

command -v helm && exit
version=4.2.0
helm=${HOLDALL_CACHE:-$HOME/.cache/holdall}/programs/helm-$version/bin/helm
if [ ! -x "$helm" ]; then
    echo "holdall: installing Helm, once" >&2
    if command -v micromamba >/dev/null; then
        micromamba create -qy -p "${helm%/bin/helm}" -c conda-forge "kubernetes-helm=$version" >&2
    else
        GOBIN=${helm%/helm} "$(dirname "$0")/go.sh" install "helm.sh/helm/v4/cmd/helm@v$version" >&2
    fi
fi
echo "$helm"
