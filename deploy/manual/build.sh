#!/usr/bin/env bash
# Builds the manual as a static website with search. A page that the index lacks, a dead link or a dead anchor fails the build.
#
#   build.sh [FOLDER]   builds into FOLDER, by default into the cache, and prints the folder
#   build.sh serve      serves it at http://127.0.0.1:8000, and rebuilds after every change
#
# HOLDALL_SOURCE_URL is the address below which readers can browse the repository. Without it, links that leave docs/ become text.
set -euo pipefail
here=$(dirname "$0")
python=$("$here/../../setup/python.sh")
export PYTHONDONTWRITEBYTECODE=1

if [ "${1:-}" = serve ]; then
    exec "$python/mkdocs" serve --config-file "$here/mkdocs.yml"
fi
folder=$(realpath -m "${1:-${HOLDALL_CACHE:-$HOME/.cache/holdall}/manual}")
# MkDocs empties the folder.
if [ -n "$(ls -A "$folder" 2>/dev/null)" ] && [ ! -e "$folder/manual.css" ]; then
    echo "holdall: $folder contains other files; name an empty folder" >&2
    exit 1
fi
"$python/mkdocs" build --strict --config-file "$here/mkdocs.yml" --site-dir "$folder" >&2
echo "$folder"
