#!/usr/bin/env bash
# Runs the public ceph/s3-tests suite, unchanged, and holds the results against expectations.txt.
#
# Usage: run.sh [PYTEST-ARGUMENT]...
#   With arguments (as `-k multipart`) only some cases run and what did not run is not complained about.
#
#   HOLDALL_BIN            the server to start on a scratch directory (`make s3-tests` and `make test` set it)
#   HOLDALL_ENDPOINT       instead: a running server, http://HOST:PORT, with HOLDALL_ACCESS_KEY and HOLDALL_SECRET_KEY. It needs
#                          the settings in server.env. Cases that wait for lifecycle rules are not run
#   HOLDALL_ADMIN_ENDPOINT the admin listener of that server: HOLDALL_BIN creates the accounts of the suite there; without it,
#                          the main one is used alone
#   HOLDALL_S3TESTS_DIR    a checkout of the suite; default: cloned once into the cache
#   HOLDALL_S3TESTS_URL    where to clone it from, for machines that cannot reach GitHub: a mirror
#   HOLDALL_RECORD         1 to update docs/reference/compatibility.md; otherwise the run only compares it
#   HOLDALL_S3TESTS_KEEP   a directory for results.json, collected.txt and logs (classify.py reads them)
set -euo pipefail
cd "$(dirname "$0")"

suite_url=${HOLDALL_S3TESTS_URL:-https://github.com/ceph/s3-tests}
suite_commit=8f0ae7b404a3a2fcf7038bf1e6bf29544fe9b6a3
workers=${HOLDALL_S3TESTS_WORKERS:-2}
# It only ends a case that hangs. The longest takes 40 s beside other work.
case_limit_seconds=300
# The exit code for "not run": `make test` counts the suite as skipped where it cannot be had.
cannot_run=77
# They look at every bucket of the account, so nothing else may make one meanwhile; or they change the policies of one user,
# under the same names; or they create access keys of the account's own user, who may have two.
account_wide='^test_s3\.py::(test_list_buckets_paginated|test_buckets_list_ctime|test_account_usage|test_head_bucket_usage)$|^test_iam\.py::test_(.*_user_polic(y|ies).*|verify_allow_iam_actions|account_current_user_access_key_.*)$'

# They wait for lifecycle rules: on a server whose days are short, and with storage classes to go to.
short_days='^test_s3\.py::(test_delete_marker_expiration|test_lifecycle_set_noncurrent_transition|test_lifecyclev2_expiration|test_lifecycle_(deletemarker_expiration|expiration|multipart_expiration|noncur_expiration)(_with_days_tag|_date|_newer_noncurrent|_noncur_tags1|_size_gt|_size_lt|_tags1|_tags2|_versioned_tags2|_versioning_enabled)?)$'

here=$PWD
cache=${HOLDALL_CACHE:-$HOME/.cache/holdall}
suite=${HOLDALL_S3TESTS_DIR:-$cache/s3-tests-$suite_commit}
if [ ! -d "$suite/s3tests" ]; then
    echo "s3-tests: cloning the suite once" >&2
    mkdir -p "$(dirname "$suite")"
    rm -rf "$suite" "$suite.new"
    if ! GIT_TERMINAL_PROMPT=0 timeout 300 git clone --quiet "$suite_url" "$suite.new" ||
        ! git -C "$suite.new" checkout --quiet "$suite_commit"; then
        rm -rf "$suite.new"
        echo "s3-tests: cannot clone $suite_url; HOLDALL_S3TESTS_URL can name a mirror, HOLDALL_S3TESTS_DIR a checkout" >&2
        exit "$cannot_run"
    fi
    mv "$suite.new" "$suite"
fi
found=$(git -C "$suite" rev-parse HEAD 2>/dev/null || echo unknown)
[ "$found" = "$suite_commit" ] || { echo "s3-tests: $suite is at $found, not at $suite_commit" >&2; exit 1; }
bin=$(../setup/python.sh)

scratch=$(mktemp -d "${TMPDIR:-/tmp}/holdall-s3-tests.XXXXXX")
server=
finish() {
    [ -z "$server" ] || { kill "$server" 2>/dev/null && wait "$server" 2>/dev/null; } || true
    rm -rf "$scratch"
}
trap finish EXIT
keep=${HOLDALL_S3TESTS_KEEP:-$scratch/results}
mkdir -p "$keep"
rm -f "$keep/results.json"

export HOLDALL_ACCESS_KEY=${HOLDALL_ACCESS_KEY:-HOLDALLS3TESTSMAIN00}
export HOLDALL_SECRET_KEY=${HOLDALL_SECRET_KEY:-main/secret/of/the/s3/tests/00000000000}
if [ -n "${HOLDALL_ENDPOINT:-}" ]; then
    address=${HOLDALL_ENDPOINT#http://}
    address=${address%/}
    admin=${HOLDALL_ADMIN_ENDPOINT:-}
    admin=${admin#http://}
    admin=${admin%/}
else
    [ -x "${HOLDALL_BIN:-}" ] || { echo "s3-tests: set HOLDALL_BIN or HOLDALL_ENDPOINT (see make s3-tests)" >&2; exit 2; }
    read -r port admin_port < <(PYTHONPATH=../conformance/drills "$bin/python" -c 'from server import free_port; print(free_port(), free_port())')
    address=127.0.0.1:$port
    admin=127.0.0.1:$admin_port
    set -a
    . ./server.env
    set +a
    export HOLDALL_STATE_DIRECTORY=$scratch/state
    start() {
        "$HOLDALL_BIN" serve "$scratch/data" --address "$address" --admin-address "$admin" >>"$keep/server.log" 2>&1 &
        server=$!
        for _ in $(seq 100); do
            kill -0 "$server" 2>/dev/null || { cat "$keep/server.log" >&2; exit 1; }
            "$bin/python" -c 'import socket,sys; socket.create_connection((sys.argv[1], int(sys.argv[2])), 1)' \
                "${address%:*}" "${address#*:}" 2>/dev/null && break
            sleep 0.1
        done
    }
    rm -f "$keep/server.log"
    start
fi

export AWS_EC2_METADATA_DISABLED=true NO_PROXY=127.0.0.1,localhost no_proxy=127.0.0.1,localhost
unset AWS_PROFILE AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_SESSION_TOKEN
# The suite has all of its users where the admin listener is known; elsewhere the main one alone.
made=()
if [ -n "$admin" ]; then
    made=("$HOLDALL_BIN" "$admin")
    export HOLDALL_USERS=all
fi
"$bin/python" accounts.py s3tests.conf.in "$address" "${made[@]}" >"$scratch/s3tests.conf"

# Each worker would need seconds to compile the suite again. The checkout of the suite stays unchanged.
unset PYTHONDONTWRITEBYTECODE
export S3TEST_CONF=$scratch/s3tests.conf PYTHONPATH=$here PYTHONPYCACHEPREFIX=$cache/pycache
pytest() { (cd "$suite" && "$bin/python" -m pytest -p suite_plugin -p no:cacheprovider -q "$@"); }

# test_utils.py tests the suite itself.
files=(s3tests/functional/test_{s3,headers,iam,s3select,sns,sts}.py)
HOLDALL_COLLECTED=$keep/collected.txt pytest --collect-only "${files[@]}" >"$keep/collect.log" 2>&1 ||
    { tail -20 "$keep/collect.log" >&2; exit 1; }
# What is not S3 is not run; an unclassified case is.
awk 'NR == FNR { if ($0 !~ /^#/ && $NF ~ /^not-s3:/) { sub(/[ \t]+[^ \t]+$/, ""); skip[$0] } next }
     { split($0, field, "\t"); if (!(field[1] in skip)) print field[1] }' expectations.txt "$keep/collected.txt" >"$keep/cases.txt"

run=(--tb=native --no-header --timeout="$case_limit_seconds" --show-capture=no)
begun=$SECONDS
grep -Ev "$account_wide" "$keep/cases.txt" >"$scratch/together.txt"
grep -E "$short_days" "$scratch/together.txt" >"$scratch/short.txt" || true
grep -Evxf "$scratch/short.txt" "$scratch/together.txt" >"$scratch/long.txt"
mv "$scratch/long.txt" "$scratch/together.txt"
grep -E "$account_wide" "$keep/cases.txt" >"$scratch/alone.txt" || true
export HOLDALL_RESULTS=$keep/results.json
HOLDALL_CASES=$scratch/alone.txt pytest "${run[@]}" "${files[@]}" "$@" >"$keep/pytest-alone.log" 2>&1 || true
HOLDALL_CASES=$scratch/together.txt pytest "${run[@]}" -n "$workers" "${files[@]}" "$@" >"$keep/pytest.log" 2>&1 || true
if [ -n "$server" ] && [ -s "$scratch/short.txt" ]; then
    kill "$server" && wait "$server" || true
    # As long as `lc_debug_interval` says.
    HOLDALL_LIFECYCLE_DAY=2s start
    sed 's/^lc_debug_interval.*/&\nstorage_classes = STANDARD_IA,GLACIER_IR/' "$S3TEST_CONF" >"$scratch/classes.conf"
    # Most of the time they sleep.
    S3TEST_CONF=$scratch/classes.conf HOLDALL_CASES=$scratch/short.txt \
        pytest "${run[@]}" -n 8 "${files[@]}" "$@" >"$keep/pytest-short.log" 2>&1 || true
fi
echo "s3-tests: $(wc -l <"$keep/cases.txt") cases selected, $((SECONDS - begun)) s, suite at $suite_commit"
[ -f "$keep/results.json" ] || { tail -20 "$keep/pytest.log" >&2; exit 1; }
if [ -n "$server" ] && ! kill -0 "$server" 2>/dev/null; then
    echo "s3-tests: the server died" >&2
    tail -20 "$keep/server.log" >&2
    exit 1
fi
status=0
some=()
if [ $# -gt 0 ] || [ -z "$server" ]; then some=(--some); fi
"$bin/python" report.py expectations.txt "$keep/collected.txt" ../docs/reference/compatibility.md $([ -z "${HOLDALL_RECORD:-}" ] || echo --record) ||
    status=1
"$bin/python" compare.py expectations.txt "$keep/collected.txt" "$keep/results.json" "${some[@]}" || status=1
exit "$status"
