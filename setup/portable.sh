#!/usr/bin/env bash
# Builds the server as it is published, for Linux with glibc 2.28 or later, and prints the path of the program:
#
#   setup/portable.sh aarch64      # or x86_64; either can be built on the other
#
# The compilers and the C library are conda-forge's, and the C++ library is linked in. Further arguments go to `cargo build`.
# Without micromamba, only the machine's own architecture can be built, and the program needs the machine's version of glibc.
set -euo pipefail
cd "$(dirname "$0")/.."

case ${1:-} in
    x86_64) platform=linux-64 ;;
    aarch64) platform=linux-aarch64 ;;
    *) echo "usage: $0 x86_64|aarch64" >&2; exit 2 ;;
esac
architecture=$1
target=$architecture-unknown-linux-gnu
cache=${HOLDALL_CACHE:-$HOME/.cache/holdall}

setup/system.sh
command -v cargo >/dev/null || PATH=$HOME/.cargo/bin:$PATH
if command -v micromamba >/dev/null || [ "$architecture" != "$(uname -m)" ]; then
    prefix=$(setup/conda.sh "gxx_impl_$platform=14.3.0" "sysroot_$platform=2.28")/bin/$architecture-conda-linux-gnu-
else
    echo "holdall: there is no micromamba, so the program will need $(getconf GNU_LIBC_VERSION) or later" >&2
    prefix=
fi
if [ ! -d "$(rustc --print target-libdir --target "$target")" ]; then
    command -v rustup >/dev/null || { echo "holdall: needs Rust's library for $target, and there is no rustup" >&2; exit 77; }
    rustup target add "$target" >&2
fi

rocksdb=$(CXX=${prefix}g++ AR=${prefix}ar setup/rocksdb.sh)
eval "$rocksdb"
name=${target//-/_}
export "CC_$name=${prefix}gcc" "CXX_$name=${prefix}g++" "AR_$name=${prefix}ar" "CARGO_TARGET_${name^^}_LINKER=${prefix}gcc"
[ -z "$prefix" ] || export "BINDGEN_EXTRA_CLANG_ARGS_$name=--sysroot=$("${prefix}gcc" -print-sysroot)"
export CARGO_TARGET_DIR=$cache/portable/$architecture

cargo build --release --locked --features select,hdfs --target "$target" "${@:2}" >&2
# The compilers of conda-forge make a program look for libraries in their own folder first, which could be anybody's on another machine.
setup/install.sh patchelf:patchelf >&2
cp --remove-destination "$CARGO_TARGET_DIR/$target/release/holdall" "$CARGO_TARGET_DIR/holdall"
patchelf --remove-rpath "$CARGO_TARGET_DIR/holdall"
echo "$CARGO_TARGET_DIR/holdall"
