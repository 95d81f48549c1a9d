#!/usr/bin/env bash
# Runs the steps of `make check`, `make test` and `make test-all`; see --help. It needs the environment that setup/env.sh
# prints. The steps are in tests/runner/steps.py.
cd "$(dirname "$0")/.." || exit
wanted=$(cat .python-version)
python3 -c "import sys; sys.exit(sys.version_info < (${wanted/./, }))" ||
    { echo "holdall: the tests need Python $wanted or later as python3" >&2; exit 1; }
exec python3 tests/runner/main.py "$@"
