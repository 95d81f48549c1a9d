#!/usr/bin/env bash
# Shows how the server spends its CPU time in the five main workloads.
#
#   HOLDALL_BIN=target/release/holdall benches/profile.sh [--only put:4KiB,list] [--duration SECONDS]
#                                                         [--tool perf|callgrind] [--top N] [--markdown FILE]
#
# `make profile` builds a release with line tables and runs this script. It starts a server, puts load on it with `holdall
# bench`, and samples it with `perf record`. benches/profile_report.py prints the results by layer and
# function. If perf is not permitted, valgrind's callgrind counts instructions instead: the server is then
# fifty times slower, and the kernel is not included. benches/results/profile.md explains how to read the
# results.
set -euo pipefail

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
workloads=put:4KiB,get:4KiB,put:1MiB,get:1MiB,list
duration=8
tool=
markdown= top=()
report=(python3 "$repository/benches/profile_report.py")

while [ $# -gt 0 ]; do
    case $1 in
        --only) workloads=$2 && shift 2 ;;
        --duration) duration=${2%s} && shift 2 ;;
        --tool) tool=$2 && shift 2 ;;
        --top) top=(--top "$2") && shift 2 ;;
        --markdown) markdown=$2 && shift 2 ;;
        *) echo "unknown option: $1" >&2 && exit 2 ;;
    esac
done

holdall=$(realpath "${HOLDALL_BIN:?run make profile, which builds the server and sets HOLDALL_BIN}")
mkdir -p "${HOLDALL_CACHE:-$HOME/.cache/holdall}"
data=$(mktemp -d "${HOLDALL_BENCH_DIR:-${HOLDALL_CACHE:-$HOME/.cache/holdall}}/profile.XXXXXX")
port=18980
export AWS_ACCESS_KEY_ID=profile AWS_SECRET_ACCESS_KEY=profile-secret-key

server=
stop_server() {
    [ -n "$server" ] || return 0
    kill "$server" 2>/dev/null || true
    wait "$server" 2>/dev/null || true
    server=
    rm -rf "$data/volume"
}
trap 'stop_server; rm -rf "$data"' EXIT
trap 'exit 130' INT
trap 'exit 143' TERM HUP

listens() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

start_server() { # start_server [WRAPPER COMMAND…]
    if listens "$port"; then echo "port $port is in use" >&2 && exit 1; fi
    # Each run has a new deployment in the same directory.
    rm -rf "$data/state" && mkdir -p "$data/volume"
    HOLDALL_ADDRESS=127.0.0.1:$port HOLDALL_ADMIN_ADDRESS=127.0.0.1:$((port + 1)) HOLDALL_DURABILITY=strict \
        HOLDALL_ACCESS_KEY=$AWS_ACCESS_KEY_ID HOLDALL_SECRET_KEY=$AWS_SECRET_ACCESS_KEY \
        HOLDALL_STATE_DIRECTORY=$data/state \
        "$@" "$holdall" serve "$data/volume" >"$data/server.log" 2>&1 &
    server=$!
    for _ in $(seq 1200); do
        if listens "$port"; then return 0; fi
        kill -0 "$server" 2>/dev/null || { cat "$data/server.log" >&2 && exit 1; }
        sleep 0.1
    done
    echo "the server does not listen" >&2 && exit 1
}

# Waits until the server has answered a request of this type. The objects are then prepared, and the
# measurement has begun.
has_begun() { # has_begun OPERATION
    for _ in $(seq 3000); do
        exec 3<>"/dev/tcp/127.0.0.1/$((port + 1))"
        printf 'GET /metrics HTTP/1.1\r\nhost: metrics\r\nconnection: close\r\n\r\n' >&3
        if grep -q "^holdall_requests_total{operation=\"$1\",status=\"200\"}" <&3; then exec 3>&- && return 0; fi
        exec 3>&-
        kill -0 "$client" 2>/dev/null || { cat "$data/bench.log" >&2 && exit 1; }
        sleep 0.1
    done
    echo "the load did not begin" >&2 && exit 1
}

load() { # load WORKLOAD SECONDS [OPTIONS…]: runs in the background; sets $client to the process id
    local operation size
    IFS=: read -r operation size <<<"$1"
    "$holdall" bench "$operation" --endpoint "http://127.0.0.1:$port" ${size:+--size "$size"} --duration "$2s" \
        --pid "$server" --json "$data/run.json" --quiet "${@:3}" >"$data/bench.log" 2>&1 &
    client=$!
    case $operation in
        put) has_begun PutObject ;;
        get) has_begun GetObject ;;
        list) has_begun ListObjectsV2 ;;
        *) echo "no such workload: $1" >&2 && exit 2 ;;
    esac
    # The warm-up of the benchmark client.
    sleep 1.2
}

finish() { # finish FORMAT FILE WORKLOAD
    wait "$client" || { cat "$data/bench.log" >&2 && exit 1; }
    "${report[@]}" show --format "$1" "${top[@]}" --binary "$holdall" --run "$data/run.json" --name "$3" --json "$data/$3.profile.json" "$2"
    stop_server
    rm -f "$2"
}

with_perf() { # with_perf WORKLOAD
    start_server
    load "$1" "$((duration + 2))"
    # Complete stacks are needed, because frames of async code are large. The CPU clock event is available on
    # all machines, including virtual ones.
    perf record --quiet --event "$event" --freq 499 --call-graph dwarf,65528 --pid "$server" \
        --output "$data/perf.data" -- sleep "$duration" 2>"$data/perf.log"
    perf script --input "$data/perf.data" --no-inline --fields comm,ip,sym,dso >"$data/perf.txt" 2>>"$data/perf.log"
    rm -f "$data/perf.data"
    finish perf "$data/perf.txt" "$1"
}

with_callgrind() { # with_callgrind WORKLOAD
    local few=()
    start_server valgrind --tool=callgrind --instr-atstart=no --callgrind-out-file="$data/callgrind.out"
    case $1 in get*) few=(--objects 64) ;; list*) few=(--objects 1000) ;; esac
    load "$1" "$((duration + 3))" "${few[@]}" --concurrency 2
    callgrind_control --instr=on "$server" >"$data/callgrind.log" 2>&1
    sleep "$duration"
    callgrind_control --instr=off "$server" >>"$data/callgrind.log" 2>&1
    wait "$client" || true
    kill "$server" && wait "$server" || true
    server=
    cat "$data"/callgrind.out* >"$data/callgrind.txt"
    rm -rf "$data/volume" "$data"/callgrind.out*
    finish callgrind "$data/callgrind.txt" "$1"
}

# Selects the best available tool: perf with the kernel, perf without the kernel, or callgrind.
event=cpu-clock
if [ "$tool" != callgrind ]; then
    "$repository/setup/profilers.sh" perf || true
    works() { perf record --quiet --event "$1" --output "$data/probe" -- true >/dev/null 2>&1; }
    if works cpu-clock; then
        tool=perf
    elif works cpu-clock:u; then
        tool=perf event=cpu-clock:u
        echo "perf has no access to the kernel on this machine (kernel.perf_event_paranoid): the results do not include kernel time" >&2
    elif [ "$tool" = perf ]; then
        echo "perf is not permitted on this machine" >&2 && exit 1
    else
        tool=callgrind
    fi
fi
[ "$tool" = perf ] || "$repository/setup/profilers.sh" valgrind

for workload in ${workloads//,/ }; do "with_$tool" "$workload"; done
if [ -n "$markdown" ]; then
    cd "$repository"
    commit=$(git describe --always --dirty 2>/dev/null || echo unknown)
    "${report[@]}" page --version "$("$holdall" --version), commit $commit" "$data"/*.profile.json >"$data/page.md"
    mv "$data/page.md" "$markdown"
    echo "written: $markdown"
fi
