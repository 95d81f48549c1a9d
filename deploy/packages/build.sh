#!/usr/bin/env bash
# Builds the packages around finished programs. Each program gets a .deb, an .rpm, a tarball and a wheel. All share one npm package,
# a bill of materials, and a file of checksums.
#
# Usage: build.sh PROGRAM... FOLDER   (`make package` builds the programs first)
#
# One of the programs must run on this machine, because it writes the manual.
set -euo pipefail
[ $# -ge 2 ] || { echo "usage: $0 PROGRAM... FOLDER" >&2; exit 2; }
mapfile -t programs < <(realpath "${@:1:$#-1}")
mkdir -p "${!#}"
folder=$(realpath "${!#}")
cd "$(dirname "$0")"

nfpm=$(../../setup/nfpm.sh)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
umask 022

machine_of() { # the architecture of a program, with the name that `uname -m` prints
    case $(LC_ALL=C readelf --file-header "$1") in
        *X86-64*) echo x86_64 ;;
        *AArch64*) echo aarch64 ;;
        *) echo "holdall: $1 is no program for x86-64 or arm64" >&2; return 1 ;;
    esac
}

newest() { # newest GLIBC PROGRAM: the newest version of a library's symbols that the program needs, or nothing
    readelf --version-info "$2" | sed -n "s/.*Name: $1_\([0-9.]*\) .*/\1/p" | sort -uV | tail -1
}

common_files() { # common_files PROGRAM TREE: the files of all architectures, at their paths in the system
    local share=$2/usr/share
    install -D -m 644 holdall.service "$2/usr/lib/systemd/system/holdall.service"
    install -D -m 755 holdall-setup.sh "$2/usr/bin/holdall-setup"
    install -D -m 644 sysusers.conf "$2/usr/lib/sysusers.d/holdall.conf"
    install -D -m 644 holdall.toml "$2/etc/holdall/holdall.toml"
    ./notices.py select,hdfs "$share/doc/holdall"
    "$1" manual "$share"
    gzip -9n "$share"/man/man1/*
    # Debian's zsh looks here.
    install -D -m 644 "$share/zsh/site-functions/_holdall" "$share/zsh/vendor-completions/_holdall"
}

packages_of() { # packages_of PROGRAM
    local machine cpu format glibcxx
    machine=$(machine_of "$1")
    case $machine in
        x86_64) ARCHITECTURE=amd64 cpu=x64 ;;
        aarch64) ARCHITECTURE=arm64 cpu=arm64 ;;
    esac
    TREE=$work/holdall-$VERSION-linux-$ARCHITECTURE
    GLIBC=$(newest GLIBC "$1") glibcxx=$(newest GLIBCXX "$1")
    # Empty if the C++ library is linked in.
    CXX_FOR_DEB=${glibcxx:+libstdc++6 (>= $(g++ -dumpversion))} CXX_FOR_RPM=${glibcxx:+libstdc++.so.6(GLIBCXX_$glibcxx)(64bit)}
    export ARCHITECTURE TREE GLIBC CXX_FOR_DEB CXX_FOR_RPM

    cp -r "$work/common" "$TREE"
    install -D -m 755 "$1" "$TREE/usr/bin/holdall"
    [ "$machine" != "$(uname -m)" ] || strip --strip-debug "$TREE/usr/bin/holdall"
    find "$TREE" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +
    for format in deb rpm; do
        # Its errors are on standard output as well.
        "$nfpm" package --config nfpm.yaml --packager $format --target "$folder/" >"$work/log" || { cat "$work/log" >&2; exit 1; }
    done
    tar --create --sort=name --owner=0 --group=0 --numeric-owner --directory "$work" "$(basename "$TREE")" |
        gzip -n >"$folder/$(basename "$TREE").tar.gz"
    ./archives.py wheel "$folder" "$VERSION" "manylinux_${GLIBC/./_}_$machine" "$TREE/usr/bin/holdall"
    for_npm+=("$cpu=$TREE/usr/bin/holdall")
}

native=
for program in "${programs[@]}"; do
    [ "$(machine_of "$program")" != "$(uname -m)" ] || native=$program
    if [[ $(readelf --dynamic "$program") =~ \((RPATH|RUNPATH)\) ]]; then
        echo "holdall: $program looks for libraries in a folder of this machine" >&2
        exit 1
    fi
done
[ -n "$native" ] || { echo "holdall: one of the programs must be for $(uname -m)" >&2; exit 2; }

VERSION=$("$native" --version | cut -d' ' -f2)
# The same commit makes the same files.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export VERSION SOURCE_DATE_EPOCH

common_files "$native" "$work/common"
export NOTICES=$work/common/usr/share/doc/holdall
rm -f "$folder"/{holdall[-_][0-9]*,SHA256SUMS}
for_npm=()
for program in "${programs[@]}"; do
    packages_of "$program"
done
./archives.py npm "$folder" "$VERSION" "${for_npm[@]}"
cp "$NOTICES/holdall.cdx.json" "$folder/holdall-$VERSION.cdx.json"
(cd "$folder" && sha256sum holdall[-_][0-9]* >SHA256SUMS)
