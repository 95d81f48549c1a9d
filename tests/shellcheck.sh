#!/usr/bin/env bash
# Runs ShellCheck on every shell script of the repository, except those in shellcheck-exempt.txt. It also fails if a script on that
# list passes or does not exist, so that the list shrinks.
set -euo pipefail
cd "$(dirname "$0")/.."

list=tests/shellcheck-exempt.txt
program=$(setup/shellcheck.sh)
git rev-parse --git-dir >/dev/null 2>&1 || { echo "holdall: needs a Git checkout, to find the shell scripts" >&2; exit 77; }
lint() { "$program" --norc --external-sources --source-path=SCRIPTDIR "$@"; }

declare -A is_exempt
status=0
while read -r path; do
    is_exempt[$path]=1
    if [ ! -f "$path" ] || lint "$path" >/dev/null; then
        echo "$path passes or does not exist: remove it from $list"
        status=1
    fi
done < <(grep -v '^#' "$list")

scripts=()
shebang='^#!.*[/ ](ba|da)?sh( |$)'
while IFS= read -rd '' path; do
    [[ -f $path && -z ${is_exempt[$path]:-} ]] || continue
    read -rn 100 line <"$path" || true
    if [[ $path == *.sh || $line =~ $shebang ]]; then scripts+=("$path"); fi
done < <(git ls-files -z --cached --others --exclude-standard)
lint "${scripts[@]}" || status=1
exit "$status"
