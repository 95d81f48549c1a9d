#!/usr/bin/env bash
# Checks the alerts, their tests, and the queries of the dashboard with promtool.
set -euo pipefail
cd "$(dirname "$0")"

if ! command -v promtool >/dev/null; then
    programs=$(../../setup/programs.sh prometheus)
    eval "$programs"
fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# promtool knows no dashboards, so it gets the queries as rules.
python3 - dashboard.json >"$work/dashboard.yml" <<'PYTHON'
import json, sys
panels = json.load(open(sys.argv[1]))["panels"]
queries = [target["expr"].replace("$__rate_interval", "1m") for panel in panels for target in panel.get("targets", [])]
assert len(queries) > 10
print(json.dumps({"groups": [{"name": "dashboard", "rules": [{"record": f"q{n}", "expr": query} for n, query in enumerate(queries)]}]}))
PYTHON

quietly() { "$@" >"$work/log" 2>&1 || { cat "$work/log"; exit 1; }; }
quietly promtool check config prometheus.yml
quietly promtool check rules alerts.yml "$work/dashboard.yml"
quietly promtool test rules alerts_test.yml
