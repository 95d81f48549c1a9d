#!/usr/bin/env bash
# Prepares Podman and Buildah with a storage of their own, and prints their environment:
#
#   eval "$(setup/podman.sh)"
#
# The storage has a minimal Debian 12 under the name of the official image, so that tests need no image registry. It is in
# HOLDALL_CACHE (default ~/.cache/holdall). The exit code is 77 without root, namespaces or apt-get.
set -euo pipefail
here=$(dirname "$0")

[ "$(id -u)" = 0 ] || { echo "holdall: containers need root" >&2; exit 77; }
unshare --mount --net --pid --fork true || { echo "holdall: needs the permission to create namespaces" >&2; exit 77; }
"$here/install.sh" podman:podman buildah:buildah crun:crun iptables:iptables ip:iproute2 debootstrap:debootstrap \
    '/usr/lib*/podman/netavark:netavark' '/usr/lib*/podman/aardvark-dns:aardvark-dns'
folder=$("$here/reachable.sh")/podman
mkdir -p "$folder"
export CONTAINERS_STORAGE_CONF=$folder/storage.conf CONTAINERS_CONF=$folder/containers.conf BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker

cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$folder/storage"
runroot = "/run/holdall-podman/storage"
END
# Without systemd and control groups, and with no higher limits than this process has.
cat >"$CONTAINERS_CONF" <<END
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=$(ulimit -Hn):$(ulimit -Hn)", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
tmp_dir = "/run/holdall-podman/engine"
[network]
network_backend = "netavark"
network_config_dir = "/run/holdall-podman/networks"
END

if [ ! -e "$folder/complete" ]; then
    echo "holdall: building an image of Debian 12, once" >&2
    root=$(mktemp -d "$folder/debian.XXXXXX")
    trap 'rm -rf --one-file-system "$root"' EXIT
    chmod 755 "$root"
    install -D -m 644 /dev/stdin "$root/etc/dpkg/dpkg.cfg.d/image" <<<force-unsafe-io
    unshare --mount --pid --fork --kill-child debootstrap --variant=minbase bookworm "$root" >&2
    rm -r "$root"/var/{cache/apt/archives/*.deb,lib/apt/lists/*} "$root"/usr/share/{doc,locale}/*
    # As in the official image, no service starts, and no archive stays.
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    echo 'DPkg::Post-Invoke { "rm -f /var/cache/apt/archives/*.deb"; }; Dir::Cache::pkgcache ""; Dir::Cache::srcpkgcache "";' \
        >"$root/etc/apt/apt.conf.d/image"
    unshare --mount buildah build --tag docker.io/library/debian:bookworm-slim --file - "$root" >&2 <<END
FROM scratch
COPY . /
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
END
    touch "$folder/complete"
fi
for name in CONTAINERS_STORAGE_CONF CONTAINERS_CONF BUILDAH_ISOLATION BUILDAH_FORMAT; do
    printf 'export %s=%q\n' $name "${!name}"
done
