#!/usr/bin/env bash
# Installs the Debian packages of the tests that the machine lacks:
#
#   setup/install.sh mvn:maven '/usr/lib/*/faketime:libfaketime'
#
# Before the colon is a program, or a pattern of absolute paths, that shows that the package is not needed. The exit code is
# 77 if there is no way to install packages here.
set -euo pipefail

wanted=()
for argument in "$@"; do
    sign=${argument%:*}
    case $sign in
        /*) compgen -G "$sign" ;;
        *) PATH=$PATH:/usr/sbin:/sbin command -v "$sign" ;;
    esac >/dev/null || wanted+=("${argument##*:}")
done
[ ${#wanted[@]} -gt 0 ] || exit 0

root=()
if [ "$(id -u)" != 0 ]; then
    # Only a run in a terminal can answer a question for the password.
    if [ -t 0 ]; then root=(sudo); else root=(sudo -n); fi
fi
if ! command -v apt-get >/dev/null || ! "${root[@]}" true 2>/dev/null; then
    echo "holdall: needs Debian's packages ${wanted[*]}, and cannot install them" >&2
    exit 77
fi
echo "holdall: installing ${wanted[*]}" >&2
apt=("${root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=900)
"${apt[@]}" update >&2 || echo "holdall: apt-get update failed; trying with the lists that are there" >&2
"${apt[@]}" install -y --no-install-recommends "${wanted[@]}" >/dev/null
