#!/usr/bin/env bash
# Starts a PostgreSQL for the tests of this checkout, unless it runs, and prints its address:
#
#   eval "$(setup/postgres.sh)"     sets HOLDALL_TEST_POSTGRES to the URL of a superuser
#   setup/postgres.sh stop          stops it and deletes its data
#   setup/postgres.sh programs      prints only the environment that finds initdb, postgres and psql
#
# The server uses a free port of 127.0.0.1 and a folder of its own. It does not need root or systemd, and it does not touch a
# PostgreSQL that the system runs. It syncs its files, because servers refuse a database that does not.
# HOLDALL_TEST_POSTGRES in the environment names another server; then nothing is started.
set -euo pipefail
cd "$(dirname "$0")/.."

cache=$(setup/reachable.sh)
home=$cache/postgres-$(pwd -P | cksum | cut -d' ' -f1)

programs() { # prints the environment; the newest version wins
    local found
    # The package of the clients creates this folder too, without the server.
    found=$(ls /usr/lib/postgresql/*/bin/initdb 2>/dev/null | sort -V | tail -1)
    found=${found%/initdb}
    if [ -z "$found" ] && command -v initdb >/dev/null; then
        found=$(dirname "$(readlink -f "$(command -v initdb)")")
    fi
    if [ -z "$found" ] && command -v apt-get >/dev/null; then
        setup/programs.sh postgresql | grep -v PYTHONPATH
        found=$(ls -d "$cache"/programs/postgresql/usr/lib/postgresql/*/bin | sort -V | tail -1)
    fi
    if [ -z "$found" ] && command -v micromamba >/dev/null; then
        found=$cache/programs/postgresql-conda/bin
        [ -x "$found/initdb" ] || micromamba create -qy -p "${found%/bin}" -c conda-forge postgresql >&2
    fi
    [ -n "$found" ] || { echo "holdall: there is no PostgreSQL; install Debian's package postgresql" >&2; return 77; }
    printf 'export PATH=%q:$PATH\n' "$found"
}

as_server() { # PostgreSQL refuses to run as root
    if [ "$(id -u)" = 0 ]; then
        (cd / && setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "$@")
    else
        "$@"
    fi
}

answers() { [ -s "$home/url" ] && psql "$(cat "$home/url")" -qAtc 'SELECT 1' >/dev/null 2>&1; }

stop() {
    [ ! -s "$home/data/postmaster.pid" ] || as_server pg_ctl -D "$home/data" -m immediate -w stop >/dev/null 2>&1 || true
    rm -rf "$home"
}

start() {
    local password port
    password=$(od -An -tx8 -N16 /dev/urandom | tr -d ' ')
    port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
    umask 077
    mkdir -p "$home/data"
    echo "$password" >"$home/password"
    [ "$(id -u)" != 0 ] || chown -R nobody: "$home"
    as_server initdb -D "$home/data" -U holdall --pwfile="$home/password" -A scram-sha-256 -E UTF8 --locale=C --no-sync >/dev/null
    cat >>"$home/data/postgresql.conf" <<END
listen_addresses = '127.0.0.1'
port = $port
unix_socket_directories = ''
max_connections = 300
max_prepared_transactions = 300
synchronous_commit = off
jit = off
END
    as_server pg_ctl -D "$home/data" -l "$home/log" -w start >/dev/null || { cat "$home/log" >&2; return 1; }
    echo "postgresql://holdall:$password@127.0.0.1:$port/postgres" >"$home/url"
}

if [ "${1:-start}" = start ] && [ -n "${HOLDALL_TEST_POSTGRES:-}" ]; then
    printf 'export HOLDALL_TEST_POSTGRES=%q\n' "$HOLDALL_TEST_POSTGRES"
    exit
fi
[ "${1:-}" != stop ] || [ -d "$home" ] || exit 0
environment=$(programs)
eval "$environment"
case ${1:-start} in
    programs) echo "$environment" ;;
    stop) stop ;;
    start)
        # A server that was killed, or whose tests were killed while it started, is replaced.
        answers || { stop; start; }
        printf 'export HOLDALL_TEST_POSTGRES=%q\n' "$(cat "$home/url")" ;;
    *) sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0" >&2; exit 2 ;;
esac
