#!/usr/bin/env bash
# Runs the steps of `make check`, `make test` and `make test-all`; see --help. It needs the environment that setup/env.sh
# prints. The steps are in tests/runner/steps.py.
cd "$(dirname "$0")/.." || exit
exec python3 tests/runner/main.py "$@"
