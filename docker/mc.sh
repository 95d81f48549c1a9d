#!/bin/sh
# The command `mc` of the image. It is not MinIO's client: it only runs the lines that compose files have as health checks,
# `mc ready ALIAS` and the `mc alias set` before it.
set -eu

refuse() {
    echo "mc: $1" >&2
    exit 1
}

unsupported="this image only has \`mc ready\` and \`mc alias set\`; run other commands in the image minio/mc"
aliases=$(dirname "${HOLDALL_ADDRESS_FILE:-/dev/shm/file}")/mc-alias

check=cluster
for argument; do
    shift
    case $argument in
    --insecure | --quiet | -q | --no-color) ;;
    --cluster-read) check=cluster/read ;;
    *) set -- "$@" "$argument" ;;
    esac
done

case "$#:${1:-}:${2:-}" in
[4-9]:alias:set)
    # Health checks need no credentials, so they are neither checked nor stored.
    echo "${4%/}" > "$aliases-$3"
    ;;
2:ready:*)
    name=${2%/}
    url=$(printenv "MC_HOST_$name" | sed 's|//.*@|//|; s|/$||')
    [ -n "$url" ] || [ ! -e "$aliases-$name" ] || url=$(cat "$aliases-$name")
    [ -n "$url" ] || [ "$name" = local ] || refuse "there is no alias $name"
    # As MinIO's client does, this waits until the server is ready.
    until holdall-health "$check" "$url"; do sleep 1; done
    echo "The server of $name is ready."
    ;;
*) refuse "$unsupported" ;;
esac
