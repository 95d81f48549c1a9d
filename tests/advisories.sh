#!/usr/bin/env bash
# Checks Cargo.lock against the RustSec advisory database, with the rules of deny.toml.
#
#   HOLDALL_ADVISORIES_URL  a mirror of the database, for machines that cannot reach GitHub: a URL, a clone or a bare Git directory
#
# The database is cloned into the cache, and each run updates it. If its source is unreachable, the copy in the cache is used. The exit
# code is 77 if there is no copy, or if an outdated one has no finding.
set -euo pipefail
cd "$(dirname "$0")/.."

public=https://github.com/rustsec/advisory-db
url=${HOLDALL_ADVISORIES_URL:-$public}
# RustSec publishes advisories every week.
outdated='30 days ago'
# deny.toml reads it.
export HOLDALL_CACHE=${HOLDALL_CACHE:-$HOME/.cache/holdall}
deny=$(setup/cargo-deny.sh)

# cargo-deny does not fail if it cannot update its copy, so the copy is compared with this commit.
export GIT_TERMINAL_PROMPT=0
if newest=$(timeout 30 git ls-remote "$url" HEAD | cut -f1); then
    # cargo-deny names its folder after the URL, so Git gets the mirror instead. The copy is then found without the variable, too.
    GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.$url.insteadOf" GIT_CONFIG_VALUE_0=$public "$deny" --log-level error fetch db
fi

if ! copy=$(compgen -G "$HOLDALL_CACHE/advisories/*/crates" | head -1); then
    echo "holdall: cannot clone $url; HOLDALL_ADVISORIES_URL can name a mirror" >&2
    exit 77
fi
day=$(git -C "$copy" log -1 --format=%cs)
echo "advisories up to $day"
"$deny" check --disable-fetch --hide-inclusion-graph advisories
if [[ $(git -C "$copy" rev-parse HEAD) != "$newest" && $day < $(date -d "$outdated" +%F) ]]; then
    echo "holdall: no finding, but the advisories end on $day, and $url is unreachable; HOLDALL_ADVISORIES_URL can name a mirror" >&2
    exit 77
fi
