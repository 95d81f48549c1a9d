#!/usr/bin/env bash
# Prints the environment in which cargo has rustfmt and clippy of the version `rust-version` in Cargo.toml:
#
#   eval "$(setup/linters.sh)"
#
# Each release of Rust adds lints, so a newer one would fail code that has not changed. Builds and tests use the machine's own version.
# rustup installs what is missing, and its default stays. The exit code is 77 if that is not possible.
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
is_usable() { [[ $(rustc --version) == "rustc $version."* ]] && cargo clippy --version && cargo fmt --version; } >/dev/null 2>&1

export RUSTUP_AUTO_INSTALL=0
! is_usable || exit 0
command -v rustup >/dev/null || { echo "holdall: needs rustfmt and clippy of Rust $version, and there is no rustup" >&2; exit 77; }

# Several steps call this at once.
cache=${HOLDALL_CACHE:-$HOME/.cache/holdall}
mkdir -p "$cache"
exec 9>"$cache/linters.lock"
flock 9

export RUSTUP_TOOLCHAIN=$version
is_usable || rustup toolchain install "$version" --no-self-update --profile minimal --component clippy,rustfmt >&2 ||
    { echo "holdall: needs rustfmt and clippy of Rust $version, and rustup cannot install them" >&2; exit 77; }
echo "export RUSTUP_TOOLCHAIN=$version"
