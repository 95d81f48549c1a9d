#!/usr/bin/env bash
# Installs packages of conda-forge into a folder of their own, once, and prints the folder:
#
#   "$(setup/conda.sh actionlint)/bin/actionlint"
#
# The folder is in HOLDALL_CACHE (default ~/.cache/holdall). The exit code is 77 without micromamba.
set -euo pipefail

folder=${HOLDALL_CACHE:-$HOME/.cache/holdall}/conda/$(IFS=_; echo "${*//=/-}")
# The files contain the path of the folder, so it cannot be renamed when it is complete.
if [ ! -e "$folder/complete" ]; then
    command -v micromamba >/dev/null || { echo "holdall: needs micromamba, to install $* from conda-forge" >&2; exit 77; }
    echo "holdall: fetching $*, once" >&2
    rm -rf "$folder"
    micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "$@" >&2
    touch "$folder/complete"
fi
echo "$folder"
