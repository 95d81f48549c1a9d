#!/usr/bin/env bash
# Checks the Helm chart without a cluster: `helm lint`, and the tests in chart_test.py.
set -euo pipefail
cd "$(dirname "$0")"

HELM=$(../../setup/helm.sh)
export HELM
python=$(../../setup/python.sh)/python
"$HELM" lint --strict --quiet holdall 2>&1 | { grep -v "symbolic link" || true; }
"$python" ../../tests/runner/unittests.py .
