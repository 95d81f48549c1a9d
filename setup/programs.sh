#!/usr/bin/env bash
# Unpacks programs from Debian packages into a folder, and prints the environment that finds them:
#
#   eval "$(setup/programs.sh haproxy)"
#
# Nothing is installed: no service starts, no user is created, and no permission is needed. Only packages that the system
# lacks are fetched, once. The folder is in HOLDALL_CACHE (default ~/.cache/holdall). The exit code is 77
# on a system without apt-get.
set -euo pipefail

cache=$("$(dirname "$0")/reachable.sh")
folder=$cache/programs/$(IFS=_; echo "$*")
work=$folder.new.$$

fetch() {
    command -v apt-get >/dev/null || { echo "holdall: $* must be installed, and there is no apt-get" >&2; exit 77; }
    local deb
    trap 'rm -rf "$work"' EXIT
    mkdir -p "$work"/apt/{lists,archives}/partial "$work/tree"
    echo "holdall: fetching $*, once" >&2
    local apt=(apt-get -qq -o "Dir::State::Lists=$work/apt/lists" -o "Dir::Cache=$work/apt" -o "Dir::Cache::archives=$work/apt/archives"
        -o Debug::NoLocking=true -o "APT::Sandbox::User=$(id -un)")
    "${apt[@]}" update >&2
    "${apt[@]}" install --reinstall -y --no-install-recommends --download-only "$@" >&2
    for deb in "$work"/apt/archives/*.deb; do
        # A second C library would not fit the loader of the system.
        case $deb in */libc6_* | */libc-bin_* | */\*.deb) continue ;; esac
        dpkg -x "$deb" "$work/tree"
    done
    # Large, and no program of the tests needs them.
    rm -rf "$work"/tree/usr/share/{doc,javascript}
    mkdir -p "$(dirname "$folder")"
    chmod -R go+rX "$work/tree"
    # Another run may have been faster.
    mv -T "$work/tree" "$folder" 2>/dev/null || [ -d "$folder" ]
}

[ -d "$folder" ] || fetch "$@"
shopt -s nullglob
libraries=$(printf '%s:' "$folder"/usr/lib/*-linux-gnu "$folder"/usr/lib/*-linux-gnu/ceph "$folder"/lib/*-linux-gnu)
# Debian's users have no sbin in their PATH, where HAProxy may be installed.
printf 'export PATH=%q:$PATH:/usr/sbin\n' "$folder/usr/sbin:$folder/usr/bin"
[ "$libraries" = : ] || printf 'export LD_LIBRARY_PATH=%q${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}\n' "${libraries%:}"
[ ! -d "$folder/usr/lib/python3" ] || printf 'export PYTHONPATH=%q${PYTHONPATH:+:$PYTHONPATH}\n' "$folder/usr/lib/python3/dist-packages"
