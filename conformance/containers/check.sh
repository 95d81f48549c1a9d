#!/usr/bin/env bash
# Runs what operators install, around the program in HOLDALL_BIN. It needs root; the exit code is 77 where the machine lacks something.
#
# Usage: check.sh image|chart|service
#
# Only the installation of packages uses the network. The checks run in a network namespace without a route to the outside.
set -euo pipefail
HOLDALL_BIN=$(realpath "${HOLDALL_BIN:?set HOLDALL_BIN to the server}")
cd "$(dirname "$0")/../.."
here=conformance/containers

unavailable() { echo "holdall: $*" >&2; exit 77; }

[ "$(id -u)" = 0 ] || unavailable "containers need root"
[ "$(uname -m)" = x86_64 ] || unavailable "the checks of containers need x86-64"
WORK=$(mktemp -d)
trap 'rm -rf --one-file-system "$WORK"' EXIT
export WORK HOLDALL_BIN PYTHONPATH=conformance:conformance/fleet:conformance/drills:tests/runner

use() { # use SCRIPT ARGUMENT...: takes the environment that a script of setup/ prints
    local environment
    environment=$("setup/$1" "${@:2}")
    eval "$environment"
}

build() { # build TAG OPTION...
    unshare --mount buildah build --layers --pull-never --tag "docker.io/library/$1" "${@:2}" >"$WORK/build.log" 2>&1 ||
        { tail -40 "$WORK/build.log" >&2; exit 1; }
}

build_server() { # build_server TAG VARIANT PROGRAM: the program replaces the stages that compile
    mkdir -p "$WORK/built/programs/amd64"
    strip -o "$WORK/built/programs/amd64/holdall" "$3"
    [ -d "$WORK/built/doc" ] || deploy/packages/notices.py select,hdfs "$WORK/built/doc"
    # Buildah 1.28 would pull the base images of those stages.
    sed '/ AS manifests$/,/ AS slim$/{/ AS slim$/!d}' docker/Dockerfile >"$WORK/Dockerfile"
    build "$1" --file "$WORK/Dockerfile" --build-context "build=$WORK/built" --build-arg "VARIANT=$2" --build-arg TARGETARCH=amd64 .
}

isolated() { # Mounts, networks and processes end with the command. The shell reaps orphans.
    # shellcheck disable=SC2016  # The inner shell expands them.
    unshare --net --mount --ipc --pid --fork --kill-child --mount-proc bash -ec '
        ip link set lo up
        for folder in /run /dev/shm /sys/fs/cgroup; do mount -t tmpfs tmpfs $folder; done
        podman image prune --force >/dev/null
        HOME=$WORK "$@"; exit' isolated "$@"
}

python=$(python3 -c 'import sys; print(sys.executable)')
case ${1:-} in
image)
    use podman.sh
    PATH=$(setup/conda.sh docker-compose)/bin:$PATH
    build_server holdall:latest slim "$HOLDALL_BIN"
    build_server holdall:latest-full full "$HOLDALL_BIN"
    for name in haproxy postgres; do
        build "$(grep -om1 "$name:[0-9.]\+" docker/compose.scale-out.yaml)" --target $name $here/images
    done
    isolated "$python" $here/image_checks.py
    ;;
chart)
    export RELEASE=803f7a82
    git cat-file -e "$RELEASE^{commit}" 2>/dev/null || unavailable "this checkout lacks the commit $RELEASE"
    use podman.sh
    setup/install.sh qemu-system-x86_64:qemu-system-x86 mkfs.ext4:e2fsprogs openssl:openssl
    helm=$(setup/helm.sh)
    PATH=$(setup/conda.sh etcd kubernetes-{client,server,node}=1.34)/bin:${helm%/*}:$PATH
    [ -n "${HOLDALL_OLD_BIN:-}" ] || use release.sh $RELEASE
    git archive --prefix released/ $RELEASE deploy | tar -xC "$WORK"
    build_server holdall:latest slim "$HOLDALL_BIN"
    build_server holdall:released slim "$HOLDALL_OLD_BIN"
    for name in pause node; do
        build $name:latest --target $name $here/images
    done
    isolated "$python" $here/chart_checks.py
    ;;
service)
    unshare --mount --net true || unavailable "needs the permission to create namespaces"
    if [ -z "${HOLDALL_PACKAGES:-}" ]; then
        export HOLDALL_PACKAGES=$WORK/packages
        deploy/packages/build.sh "$HOLDALL_BIN" "$HOLDALL_PACKAGES"
    fi
    setup/install.sh pebble:pebble openssl:openssl certutil:libnss3-tools nextcloudcmd:nextcloud-desktop-cmd
    CONFORMANCE_QUICK=1 setup/clients.sh console aws-cli
    clients=${HOLDALL_CACHE:-$HOME/.cache/holdall}/clients
    export PATH=$clients/python/bin:$clients/toolchain/bin:$PATH NODE_PATH=$clients/console/node_modules
    recommended=$(dpkg-deb --field "$HOLDALL_PACKAGES"/*_amd64.deb Recommends)
    use machine.sh "apt-get update; apt-get satisfy -y --no-install-recommends 'ca-certificates, $recommended'"
    "$python" $here/service_checks.py
    ;;
*) echo "usage: $0 image|chart|service" >&2; exit 2 ;;
esac
