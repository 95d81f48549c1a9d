#!/usr/bin/env bash
# Creates the root file system of a Debian 12 machine, runs commands in it, and prints its folder as MACHINE_ROOT:
#
#   eval "$(setup/machine.sh 'apt-get install -y haproxy')"
#
# The machine has what Debian's installer leaves on a server: the base system, systemd and sshd. The commands run once; no service
# starts meanwhile. The folder is in HOLDALL_CACHE (default ~/.cache/holdall). The exit code is 77 without root or apt-get.
set -euo pipefail
here=$(dirname "$0")

[ "$(id -u)" = 0 ] || { echo "holdall: a Debian root file system needs root" >&2; exit 77; }
unshare --mount --pid --fork true || { echo "holdall: needs the permission to create namespaces" >&2; exit 77; }
machines=$("$here/reachable.sh")/machines
bare=$machines/bare
folder=$machines/$(sha256sum <<<"$1" | cut -c1-16)
work=$machines/new.$$
trap 'rm -rf --one-file-system "$work"' EXIT
mkdir -p "$machines"

# Mounts and processes end with the command.
isolated() { unshare --mount --pid --uts --ipc --fork --kill-child "$@" >&2; }

if [ ! -d "$bare" ]; then
    echo "holdall: installing Debian 12 into a folder, once" >&2
    programs=$("$here/programs.sh" debootstrap debian-archive-keyring)
    eval "$programs"
    share=$(dirname "$(command -v debootstrap)")/../share
    DEBOOTSTRAP_DIR=$share/debootstrap isolated debootstrap --keyring "$share/keyrings/debian-archive-keyring.gpg" \
        --include dbus,openssh-server bookworm "$work"
    mv -T "$work" "$bare"
fi

if [ ! -d "$folder" ]; then
    cp -a "$bare" "$work"
    cp /etc/resolv.conf "$work/etc/resolv.conf"
    printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin "$work/usr/sbin/policy-rc.d"
    # With /proc/sys read-only, no package can change a setting of the kernel.
    isolated chroot "$work" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive ${http_proxy:+"http_proxy=$http_proxy"} \
        bash -ec "mount -t proc -o ro proc /proc; $1"
    rm "$work/usr/sbin/policy-rc.d" "$work"/var/cache/apt/archives/*.deb
    # Each machine gets its own identity at its first start, and asks no name server.
    truncate --size 0 "$work/etc/machine-id" "$work/etc/resolv.conf"
    rm -f "$work/var/lib/dbus/machine-id"
    mv -T "$work" "$folder"
fi
printf 'export MACHINE_ROOT=%q\n' "$folder"
