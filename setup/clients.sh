#!/usr/bin/env bash
# Installs the S3 clients that the conformance suites drive, outside the checkout.
#
#     setup/clients.sh                 for every suite
#     setup/clients.sh boto3 restic    for these
#
# They go into ${HOLDALL_CACHE:-~/.cache/holdall}/clients; every version is pinned in this file, in
# conformance/clients.txt or in a lock file. What is there already is left alone, so a second run takes
# a second. Compilers and runtimes of the machine are used when they are new enough; missing ones are
# installed, with a line that says so. The exit code is 77 if a package of the system cannot be installed.
set -euo pipefail
cd "$(dirname "$0")/.."

cache=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients
jobs=${HOLDALL_JOBS:-$(nproc)}
restic_version=v0.20.0

say() { echo "setup: $*" >&2; }

at_least() { # at_least 1.27 1.27.5: is the second version the first, or newer?
    [ "$(printf '%s\n%s\n' "$1" "$2" | sort -V | head -1)" = "$1" ]
}

unchanged() { # unchanged STAMP FILE…: were these very files installed before?
    [ -e "$1" ] && [ "$(cat "$1")" = "$(cat "${@:2}" | sha256sum)" ]
}

remember() { cat "${@:2}" | sha256sum >"$1"; }

venv() { # venv NAME REQUIREMENTS: a Python environment with exactly these packages
    local stamp=$cache/$1.stamp
    [ -d "$cache/$1" ] && unchanged "$stamp" "$2" && return
    say "installing $2"
    rm -rf "${cache:?}/$1"
    python3 -m venv "$cache/$1" 2>/dev/null || { setup/install.sh '/usr/lib/python3*/ensurepip:python3-venv' && python3 -m venv "$cache/$1"; }
    "$cache/$1/bin/pip" install --quiet --disable-pip-version-check --no-deps -r "$2"
    remember "$stamp" "$2"
}

python_clients() { venv python conformance/clients.txt; }

fuse() { # rclone mounts with its help
    setup/install.sh fusermount3:fuse3 || say "going on without mounts"
}

webdav_clients() {
    setup/install.sh litmus:litmus cadaver:cadaver mount.davfs:davfs2 nextcloudcmd:nextcloud-desktop-cmd owncloudcmd:owncloud-client-cmd \
        wrk:wrk ||
        say "going on without some clients of WebDAV"
}

aws_cli_2() { # version 2 is not on the package index of Python; Debian has it
    [ -x /usr/local/bin/aws ] || setup/install.sh /usr/bin/aws:awscli || say "going on without aws-cli 2"
}

# Debian 12 has Go 1.19 and Node 18; both are too old for the current SDKs. The same releases that
# their makers publish come as Python packages, so nothing is fetched from anywhere else.
go_toolchain() {
    local have
    have=$(go env GOVERSION 2>/dev/null | sed 's/^go//' || true)
    if [ -n "$have" ] && at_least 1.27 "$have"; then return; fi
    venv toolchain conformance/toolchains.txt
    say "using Go from $cache/toolchain"
}

node_toolchain() {
    local have
    have=$(node --version 2>/dev/null | sed 's/^v//' || true)
    if [ -n "$have" ] && at_least 24 "$have"; then return; fi
    venv toolchain conformance/toolchains.txt
    say "using Node.js from $cache/toolchain"
}

restic_client() {
    [ -x "$cache/go/bin/restic" ] && "$cache/go/bin/restic" version | grep -q "${restic_version#v}" && return
    go_toolchain
    say "compiling restic $restic_version"
    rm -f "$cache/go/bin/restic"
    GOBIN=$cache/go/bin nice go install -p "$jobs" "github.com/restic/restic/cmd/restic@$restic_version"
}

backup_programs() { # PostgreSQL runs Barman as another user, who must reach it and its interpreter
    setup/install.sh gpg:gnupg /usr/bin/python3:python3
    local cache
    cache=$(setup/reachable.sh)
    PATH=/usr/bin:$PATH venv backups conformance/backups/requirements.txt
}

go_sdk() {
    [ -x "$cache/go/bin/conformance-sdk-go" ] && unchanged "$cache/sdk-go.stamp" conformance/sdk-go/{go.mod,go.sum,*.go} && return
    say "compiling the suite of the AWS SDK for Go"
    (cd conformance/sdk-go && nice go build -p "$jobs" -o "$cache/go/bin/conformance-sdk-go" .)
    remember "$cache/sdk-go.stamp" conformance/sdk-go/{go.mod,go.sum,*.go}
}

minio_go() {
    local sources=(conformance/minio-client/go/{go.mod,go.sum,*.go})
    [ -x "$cache/go/bin/conformance-minio-go" ] && unchanged "$cache/minio-go.stamp" "${sources[@]}" && return
    say "compiling the calls of minio-go"
    (cd conformance/minio-client/go && nice go build -p "$jobs" -o "$cache/go/bin/conformance-minio-go" .)
    remember "$cache/minio-go.stamp" "${sources[@]}"
}

node_packages() { # node_packages NAME FOLDER: the packages in the lock file of the folder
    node_toolchain
    [ -d "$cache/$1/node_modules" ] && unchanged "$cache/$1.stamp" "$2/package-lock.json" && return
    say "installing $2/package.json"
    mkdir -p "$cache/$1"
    cp "$2/package.json" "$2/package-lock.json" "$cache/$1/"
    (cd "$cache/$1" && nice npm ci --silent --no-audit --no-fund)
    remember "$cache/$1.stamp" "$2/package-lock.json"
}

browser() { # not called chromium, which `command -v` would find
    local name
    for name in chromium chromium-browser google-chrome; do command -v "$name" >/dev/null && return; done
    setup/install.sh chromium:chromium
}

second_browser() { # for the long run of the console
    setup/install.sh firefox-esr:firefox-esr || say "going on without Firefox"
}

mail_server() { # for the long run of the console
    setup/install.sh /usr/lib/python3/dist-packages/aiosmtpd:python3-aiosmtpd || say "going on without a mail server"
}

chinese_font() { # for screenshots, which would otherwise have empty boxes
    setup/install.sh '/usr/share/fonts/opentype/noto/NotoSansCJK-*:fonts-noto-cjk'
}

java_sdk() {
    local sources=(conformance/sdk-java/pom.xml conformance/sdk-java/src/main/java/*.java)
    [ -d "$cache/sdk-java/lib" ] && unchanged "$cache/sdk-java.stamp" "${sources[@]}" && return
    setup/install.sh javac:default-jdk-headless mvn:maven
    say "compiling the suite of the AWS SDK for Java"
    rm -rf "$cache/sdk-java"
    nice mvn --quiet --batch-mode -f conformance/sdk-java/pom.xml "-Dconformance.output=$cache/sdk-java" package
    remember "$cache/sdk-java.stamp" "${sources[@]}"
}

rust_sdk() {
    local sources=(conformance/sdk-rust/Cargo.toml conformance/sdk-rust/Cargo.lock conformance/sdk-rust/src/*.rs)
    [ -x "$cache/sdk-rust/debug/conformance-sdk-rust" ] && unchanged "$cache/sdk-rust.stamp" "${sources[@]}" && return
    say "compiling the suite of the AWS SDK for Rust"
    CARGO_TARGET_DIR=$cache/sdk-rust nice cargo build --quiet --locked -j "$jobs" \
        --manifest-path conformance/sdk-rust/Cargo.toml
    remember "$cache/sdk-rust.stamp" "${sources[@]}"
}

spark_client() {
    local sources=(conformance/spark/requirements.txt conformance/spark/pom.xml)
    [ -d "$cache/spark/jars" ] && unchanged "$cache/spark.jars.stamp" "${sources[@]}" && return
    setup/install.sh java:default-jre-headless mvn:maven
    venv spark conformance/spark/requirements.txt
    say "fetching what Spark needs for S3"
    nice mvn --quiet --batch-mode -f conformance/spark/pom.xml dependency:copy-dependencies \
        "-DoutputDirectory=$cache/spark/jars" -DincludeArtifactIds=hadoop-aws,bundle,analyticsaccelerator-s3
    remember "$cache/spark.jars.stamp" "${sources[@]}"
}

moto_server() { # an S3 server that behaves like AWS
    venv moto_server conformance/replication/requirements.txt
}

minio_server() {
    command -v minio >/dev/null || [ -x "$cache/minio/bin/minio" ] && return
    command -v micromamba >/dev/null || { say "going on without MinIO, which micromamba can install"; return; }
    say "installing MinIO from conda-forge"
    micromamba create -y -q -p "$cache/minio" --override-channels -c conda-forge minio-server >/dev/null ||
        say "going on without MinIO"
}

minio_client() {
    [ -x "$cache/minio-client/bin/mc" ] && return
    command -v micromamba >/dev/null || { say "going on without mc, which micromamba can install"; return; }
    say "installing mc from conda-forge"
    micromamba create -y -q -p "$cache/minio-client" --override-channels -c conda-forge minio-client >/dev/null ||
        say "going on without mc"
}

need() { # need SUITE: what the suite of this name calls
    case $1 in
    boto3 | features | identity | model | s3cmd | s5cmd | minio-py | terraform | tls) python_clients ;;
    rclone) python_clients; [ -n "${CONFORMANCE_QUICK:-}" ] || fuse ;;
    aws-cli) python_clients; [ -n "${CONFORMANCE_QUICK:-}" ] || aws_cli_2 ;;
    replication) python_clients; moto_server; minio_server ;;
    import) python_clients; moto_server; minio_server ;;
    permissions | bad-days) python_clients; minio_server ;;
    webdav) python_clients; webdav_clients; [ -n "${CONFORMANCE_QUICK:-}" ] || minio_server ;;
    events | minio-client) python_clients; minio_client; minio_server ;;
    temporary) python_clients; venv temporary conformance/temporary/requirements.txt; node_packages sdk-js conformance/sdk-js
        [ -n "${CONFORMANCE_QUICK:-}" ] || { moto_server; minio_server; } ;;
    start) python_clients; minio_client; minio_server ;;
    directories | guides) python_clients; minio_client; minio_server ;;
    restic) python_clients; restic_client ;;
    backups) python_clients; restic_client; backup_programs ;;
    console) node_packages console conformance/console; browser; [ -n "${CONFORMANCE_QUICK:-}" ] || { second_browser; mail_server; }
        [ -z "${CONSOLE_SHOTS:-}" ] || chinese_font ;;
    console-lint) node_packages console conformance/console ;;
    sdk-js) node_packages sdk-js conformance/sdk-js ;;
    azurite) node_packages azurite setup/azurite ;;
    minio-go) go_toolchain; minio_go ;;
    sdk-go) go_toolchain; go_sdk ;;
    sdk-java) java_sdk ;;
    sdk-rust) rust_sdk ;;
    spark) python_clients; spark_client ;;
    races | thumbnails | file-systems) setup/install.sh python3:python3 ;;
    go) go_toolchain ;;
    *) say "there is no client of the name $1"; exit 2 ;;
    esac
}

mkdir -p "$cache"
# Steps of a test run call this at the same time.
exec 9>"$cache/lock"
flock 9
export PATH=$cache/go/bin:$cache/toolchain/bin:$PATH
[ $# -gt 0 ] || set -- boto3 aws-cli features identity model s3cmd s5cmd rclone minio-py minio-client races events replication import tls console bad-days webdav start temporary permissions directories guides restic backups terraform sdk-js sdk-go sdk-java sdk-rust spark
for suite in "$@"; do
    need "$suite"
done
