#!/usr/bin/env bash
# Prints the path of ShellCheck. Its findings differ between versions, so only one is used: that of Debian 12 and Ubuntu 24.04, which
# micromamba installs on other systems. The exit code is 77 if it cannot be installed.
set -euo pipefail
cd "$(dirname "$0")"

version=0.9.0
if ./install.sh shellcheck:shellcheck && [[ $(shellcheck --version) == *"version: $version"* ]]; then
    command -v shellcheck
else
    folder=$(./conda.sh "shellcheck=$version")
    echo "$folder/bin/shellcheck"
fi
