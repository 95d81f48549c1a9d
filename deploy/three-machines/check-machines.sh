#!/usr/bin/env bash
# Fails with the reason if machines.env has a mistake.
# shellcheck source=/dev/null
set -euo pipefail
cd "$(dirname "$0")"

fail() { echo "machines.env: $*" >&2; exit 1; }

! grep -q $'\r' machines.env || fail "the lines must not end as on Windows."
M1='' M2='' M3='' DOMAIN='' SITE=''
. ./machines.env

byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
for name in M1 M2 M3; do
    [[ ${!name} =~ ^($byte\.){3}$byte$ ]] || fail "$name must be an IPv4 address, not '${!name}'."
done
[[ $M1 != "$M2" && $M1 != "$M3" && $M2 != "$M3" ]] || fail "M1, M2 and M3 must differ."
for name in DOMAIN ${SITE:+SITE}; do
    [[ ${!name} =~ ^[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*$ ]] || fail "$name must be a host name without a scheme or port, not '${!name}'."
done
[[ ${SITE,,} != *."${DOMAIN,,}" ]] || fail "SITE must not be below DOMAIN, where it would name a bucket."
