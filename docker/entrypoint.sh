#!/bin/sh
# Entry point of the image, and its command `minio`. It only chooses defaults: options, variables and the configuration file override them.
set -eu

# Inside a container, 127.0.0.1 cannot be reached from outside.
export HOLDALL_CONTAINER="${HOLDALL_CONTAINER:-${HOLDALL_DEFAULTS_CONTAINER:-true}}"
# The home directory is a volume. The list of used volumes must be elsewhere.
export STATE_DIRECTORY="${STATE_DIRECTORY:-/var/lib/holdall}"

# Returns whether the container is set up for Bitnami's image of MinIO, which needs no command.
is_like_bitnami() {
    [ "${MINIO_DATA_DIR:-/data}" != /data ] || grep -qE '^([^ ]+ ){4}/bitnami(/minio(/data)?)? ' /proc/self/mountinfo
}

case ${1:-} in minio | holdall) shift ;; esac

if [ $# = 0 ]; then
    chosen=$(holdall config show --changed 2>/dev/null | grep -E '^storage\.(volumes|engines\.metadata) ' || true)
    if [ -e /data/holdall-volume.json ] && ! echo "$chosen" | grep -qE ' /data/?[ ,]'; then
        # The server must not lose sight of its data.
        [ -z "$chosen" ] || echo "holdall: /data has data, so the server uses it; the command \`serve\` uses your settings instead" >&2
        set -- serve /data
    elif [ -n "$chosen" ]; then
        set -- serve
    elif is_like_bitnami; then
        export MINIO_DATA_DIR="${MINIO_DATA_DIR:-/bitnami/minio/data}" MINIO_CONSOLE_PORT_NUMBER="${MINIO_CONSOLE_PORT_NUMBER:-9001}"
        [ ! -d /certs ] || export MINIO_CERTS_DIR="${MINIO_CERTS_DIR:-/certs}"
        set -- server
    else
        set -- serve /data
    fi
fi

# MinIO's image reads these files if they exist.
case " $* " in *" server "*)
    export MINIO_ACCESS_KEY_FILE="${MINIO_ACCESS_KEY_FILE:-access_key}" MINIO_SECRET_KEY_FILE="${MINIO_SECRET_KEY_FILE:-secret_key}"
    export MINIO_CONFIG_ENV_FILE="${MINIO_CONFIG_ENV_FILE:-config.env}"
    ;;
esac

# exec: the server is process 1 and gets the signal to stop.
exec holdall "$@"
