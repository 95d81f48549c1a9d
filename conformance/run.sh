#!/usr/bin/env bash
# Runs the conformance suites: real clients against a running server.
#
#     conformance/run.sh                 every suite
#     conformance/run.sh --quick         the suites whose clients install in seconds (see setup/clients.sh)
#     conformance/run.sh boto3 rclone    these suites
#     conformance/run.sh features/cors   one part of a suite
#
# Starts a server in a temporary directory, on free loopback ports, unless HOLDALL_ENDPOINT is the address of
# a running server (then AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set, too).
#
#     HOLDALL_BIN           the server; default: the newest of target/{release,quick,debug}/holdall
#     CONFORMANCE_VOLUMES   number of volumes of the server; default 1
#     CONFORMANCE_JOBS      number of suites that run in parallel; default 3
#     CONFORMANCE_QUICK     1 for the short form of the suites, as with --quick
#     CONFORMANCE_CHECK_LIMIT  seconds for one check of a Python suite; default 3600
#     TMPDIR                directory for all temporary files; default: in memory, if there is enough
#
# Prints one line for each check, and `N passed, N failed, N skipped` at the end.
set -euo pipefail
cd "$(dirname "$0")/.."

quick=(boto3 aws-cli features identity model s3cmd s5cmd rclone minio-py minio-client races events replication import tls console)
full=("${quick[@]}" model/repeats bad-days webdav start file-systems thumbnails temporary permissions directories guides restic backups terraform sdk-js sdk-go sdk-java sdk-rust spark)

suites=()
for argument in "$@"; do
    case $argument in
    --quick) suites+=("${quick[@]}"); export CONFORMANCE_QUICK=1 ;;
    --help | -h) sed -n '2,/^set/{s/^# \{0,1\}//;/^set/d;p}' "$0"; exit ;;
    *) [ -x "conformance/${argument%%/*}/run" ] || { echo "there is no suite $argument" >&2; exit 2; }
       suites+=("$argument") ;;
    esac
done
[ ${#suites[@]} -gt 0 ] || suites=("${full[@]}")

setup/clients.sh "${suites[@]%%/*}"
clients=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients
export CONFORMANCE_CLIENTS=$clients
export PATH=$clients/python/bin:$clients/go/bin:$PATH
[ -d "$clients/toolchain/bin" ] && PATH=$PATH:$clients/toolchain/bin

# The user's own configuration must not change the behaviour of the clients.
unset AWS_PROFILE AWS_SESSION_TOKEN AWS_CONFIG_FILE AWS_SHARED_CREDENTIALS_FILE AWS_ENDPOINT_URL AWS_DEFAULT_REGION
export AWS_EC2_METADATA_DISABLED=true AWS_REGION=${AWS_REGION:-us-east-1}

# The suites test replies and not disks. Without this, other load on the disks would slow them down.
if [ -z "${TMPDIR:-}" ] && [ "$(df --output=avail /dev/shm 2>/dev/null | tail -1)" -gt $((6 << 20)) ] 2>/dev/null; then
    export TMPDIR=/dev/shm
fi
work=$(mktemp -d "${TMPDIR:-/tmp}/holdall-conformance.XXXXXX")
server=
stop() {
    [ -z "$server" ] || { kill "$server" 2>/dev/null || true; wait "$server" 2>/dev/null || true; }
    rm -rf "$work"
}
trap stop EXIT
trap 'exit 130' INT TERM

free_port() {
    PYTHONPATH=conformance/drills python3 -c 'from server import free_port; print(free_port())'
}

start() {
    local target=${CARGO_TARGET_DIR:-target} binary=${HOLDALL_BIN:-} port admin volumes=() number
    if [ -z "$binary" ]; then
        binary=$(ls -t "$target"/{release,quick,debug}/holdall 2>/dev/null | head -1 || true)
        [ -n "$binary" ] || { echo "no server found: build it (make build) or set HOLDALL_BIN" >&2; exit 2; }
    fi
    export HOLDALL_BIN=$binary # for suites that start another server with other settings
    for number in $(seq "${CONFORMANCE_VOLUMES:-1}"); do
        mkdir -p "$work/volume$number"
        volumes+=("$work/volume$number")
    done
    port=$(free_port)
    admin=$(free_port)
    export AWS_ACCESS_KEY_ID=conformance AWS_SECRET_ACCESS_KEY=conformance-secret/with+signs
    export HOLDALL_ENDPOINT=http://127.0.0.1:$port HOLDALL_DOMAIN=holdall.test
    export HOLDALL_ADMIN_ENDPOINT=http://127.0.0.1:$admin
    # Settings of the server in the environment are ignored.
    local bare=() name
    for name in $(compgen -e HOLDALL_); do bare+=(-u "$name"); done
    env "${bare[@]}" "HOLDALL_ACCESS_KEY=$AWS_ACCESS_KEY_ID" "HOLDALL_SECRET_KEY=$AWS_SECRET_ACCESS_KEY" \
        HOLDALL_CONSOLE_ADDRESS=off HOLDALL_CUSTOMER_KEYS_WITHOUT_TLS=true "HOLDALL_STATE_DIRECTORY=$work/state" \
        "$binary" serve \
        --address "127.0.0.1:$port" --admin-address "127.0.0.1:$admin" --region "$AWS_REGION" \
        --domain "$HOLDALL_DOMAIN" "${volumes[@]}" >"$work/server.log" 2>&1 &
    server=$!
    for _ in $(seq 100); do
        if python3 - "http://127.0.0.1:$admin/health/ready" 2>/dev/null <<'PY'
import sys, urllib.request
urllib.request.urlopen(sys.argv[1], timeout=2)
PY
        then
            echo "server: $binary at $HOLDALL_ENDPOINT, ${#volumes[@]} volume(s)"
            return
        fi
        kill -0 "$server" 2>/dev/null || break
        sleep 0.1
    done
    echo "the server did not become ready:" >&2
    cat "$work/server.log" >&2
    exit 1
}

[ -n "${HOLDALL_ENDPOINT:-}" ] || start

# Starts the suite with this index.
pids=()
begin() {
    local suite=${suites[$1]} part
    part=${suite#"${suite%%/*}"}
    : >"$work/$1.output" # the file must exist for tail
    (
        code=0 SECONDS=0
        "conformance/${suite%%/*}/run" ${part:+"${part#/}"} >>"$work/$1.output" 2>"$work/$1.errors" || code=$?
        # A suite that ends too early must not look like a short suite that passed.
        if [ "$code" != 0 ] && ! grep -q '^FAILED' "$work/$1.output" || ! grep -qE '^(ok|FAILED|skipped)' "$work/$1.output"; then
            echo "FAILED  $suite: the suite ended with exit code $code"
            sed 's/^/        | /' "$work/$1.errors" | tail -40
        fi >>"$work/$1.output"
        echo "        $suite took $SECONDS s" >>"$work/$1.output"
    ) &
    pids[$1]=$!
}

# Several suites run in parallel, because clients mostly wait. Their output is printed one after the other.
begun=0
for place in "${!suites[@]}"; do
    while [ "$begun" -lt ${#suites[@]} ] && [ "$begun" -lt $((place + ${CONFORMANCE_JOBS:-3})) ]; do
        begin "$begun"
        begun=$((begun + 1))
    done
    tail -f -s 0.2 -n +1 --pid="${pids[$place]}" "$work/$place.output" 2>/dev/null || true
    wait "${pids[$place]}" || true
    cat "$work/$place.output" >>"$work/all"
done

if [ -n "$server" ] && ! kill -0 "$server" 2>/dev/null; then
    echo "FAILED  server: it is no longer running" | tee -a "$work/all"
    tail -20 "$work/server.log" | sed 's/^/        | /'
fi

passed=$(grep -c '^ok ' "$work/all" || true)
failed=$(grep -c '^FAILED' "$work/all" || true)
skipped=$(grep -c '^skipped' "$work/all" || true)
echo "$passed passed, $failed failed, $skipped skipped"
[ "$failed" = 0 ]
