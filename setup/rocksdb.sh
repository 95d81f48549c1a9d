#!/usr/bin/env bash
# Compiles RocksDB once per machine and prints the environment that makes cargo link it.
#
# The crate would compile the same sources in every target directory and for every profile: about 24 CPU minutes each.
# This script compiles the sources that Cargo.lock names into a cache outside the checkout, in a few large translation
# units, because most of the time goes into headers and templates that all files share. The name of the archive contains
# the crate's version, the compiler and the flags. It is only a cache: without it a plain `cargo build` works and takes
# longer (docs/internals/decisions/rocksdb-build.md).
set -euo pipefail
cd "$(dirname "$0")/.."

cache=${HOLDALL_CACHE:-$HOME/.cache/holdall}
cxx=${CXX:-g++}
jobs=${HOLDALL_JOBS:-$(nproc)}
# Lines of source in one unit. More would save little time, and a compiler needs up to 1.5 GB for a unit of this size.
lines_per_unit=20000

sources() { # the directories of dependencies, as cargo unpacked them
    cargo metadata --locked --format-version 1 --filter-platform "$(rustc -vV | sed -n 's/^host: //p')" | python3 -c '
import json, os, sys
packages = json.load(sys.stdin)["packages"]
directories = {package["name"]: os.path.dirname(package["manifest_path"]) for package in packages}
for name in sys.argv[1:]:
    print(directories[name])' "$@"
}

{ read -r rocksdb; read -r lz4; read -r zstd; } < <(sources librocksdb-sys lz4-sys zstd-sys)

flags=(-std=c++20 -O2 -g0 -DNDEBUG -fPIC -ffunction-sections -fdata-sections -include cstdint -w
    -DLZ4=1 -DZSTD=1 -DHAVE_ALIGNED_NEW -DHAVE_UINT128_EXTENSION
    -DOS_LINUX -DROCKSDB_PLATFORM_POSIX -DROCKSDB_LIB_IO_POSIX
    -DROCKSDB_SCHED_GETCPU_PRESENT -DROCKSDB_AUXV_GETAUXVAL_PRESENT
    -DROCKSDB_FALLOCATE_PRESENT -DROCKSDB_RANGESYNC_PRESENT)
# CRC32C of every block and log record in hardware. Every x86-64 server CPU since 2010 has the instructions; on arm64, RocksDB
# asks the kernel before it uses them.
case $("$cxx" -dumpmachine) in
    x86_64-*) flags+=(-msse4.2 -mpclmul) ;;
    aarch64-*) flags+=(-march=armv8-a+crc+crypto) ;;
esac

key=$(printf '%s\n' "$(basename "$rocksdb")" "$lines_per_unit" "$("$cxx" --version | head -1)" "${flags[@]}" | sha256sum | cut -c1-12)
archive_dir=$cache/rocksdb/$(basename "$rocksdb" | tr '+' '_')-$key

units() { # writes the translation units: each includes neighbouring files, up to the limit of lines
    grep -v '^util/build_version.cc$' "$rocksdb/rocksdb_lib_sources.txt" | grep . |
        (cd "$rocksdb/rocksdb" && xargs wc -l) | grep -v ' total$' |
        awk -v limit=$lines_per_unit -v dir="$1" -v src="$rocksdb/rocksdb" '
            lines + $1 > limit && lines > 0 { unit++; lines = 0 }
            { lines += $1; printf "#include \"%s/%s\"\n", src, $2 > sprintf("%s/unit-%02d.cc", dir, unit) }'
    cp "$rocksdb/build_version.cc" "$1/unit-version.cc"
}

build() {
    work=$archive_dir.building.$$
    mkdir -p "$work"
    trap 'rm -rf "$work"' EXIT
    units "$work"
    local total; total=$(ls "$work"/unit-*.cc | wc -l)
    echo "holdall: compiling RocksDB once for this machine (5 to 10 minutes on two cores)" >&2
    ls "$work"/unit-*.cc | xargs -P "$jobs" -I{} sh -c '
        "$0" "$@" -c {} -o {}.o && echo "  compiled $(ls "$(dirname {})"/*.o | wc -l) of '"$total"' units" >&2' \
        "$cxx" "${flags[@]}" -I"$rocksdb" -I"$rocksdb/rocksdb" -I"$rocksdb/rocksdb/include" -I"$lz4/liblz4/lib" -I"$zstd/zstd/lib"
    "${AR:-ar}" crs "$work/librocksdb.a" "$work"/*.o
    rm "$work"/*.o "$work"/*.cc
    # Another build may have been faster.
    mv -T "$work" "$archive_dir" 2>/dev/null || [ -f "$archive_dir/librocksdb.a" ]
}

mkdir -p "$cache/rocksdb"
[ -f "$archive_dir/librocksdb.a" ] || build
# The crate asks for the shared C++ library, which on Debian 12 is too old for a newer compiler's code. The linker looks beside RocksDB
# first, and takes the static one from there. A compiler that has none prints only the name.
runtime=$("$cxx" -print-file-name=libstdc++.a)
[ ! -f "$runtime" ] || [ "$runtime" -ef "$archive_dir/libstdc++.a" ] || ln -sf "$runtime" "$archive_dir"
printf 'export ROCKSDB_LIB_DIR=%q ROCKSDB_STATIC=1\n' "$archive_dir"
