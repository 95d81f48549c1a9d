#!/usr/bin/env python3
"""Starts a store for part files without any Holdall server, runs a command, and deletes the store.

    conformance/fleet/store.py ceph cargo test --test it ceph -- --ignored
    conformance/fleet/store.py hdfs          prints the environment and waits for Ctrl-C

The command finds the URL of the store in HOLDALL_TEST_RADOS, HOLDALL_TEST_HDFS or HOLDALL_TEST_AZURE.
"""

import argparse
import contextlib
import os
import pathlib
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Callable

from azurite import Azurite
from ceph import Ceph
from hdfs import Hdfs
from process import exit_with

# The variable for the URL of each store, and its constructor.
STORES: dict[str, tuple[str, Callable[[pathlib.Path], Azurite | Ceph | Hdfs]]] = {
    "azure": ("HOLDALL_TEST_AZURE", Azurite),
    "ceph": ("HOLDALL_TEST_RADOS", lambda folder: Ceph(folder, "", osds=1)),
    "hdfs": ("HOLDALL_TEST_HDFS", lambda folder: Hdfs(folder, "")),
}


def main() -> int:
    """Runs the store, and the command."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("store", choices=STORES)
    parser.add_argument("command", nargs=argparse.REMAINDER)
    chosen = parser.parse_args()
    variable, create = STORES[chosen.store]
    with tempfile.TemporaryDirectory(prefix="holdall-store-") as folder, contextlib.ExitStack() as ends:
        store = create(pathlib.Path(folder))
        ends.callback(store.stop)
        store.start()
        found = store.settings()
        found[variable] = found.pop("HOLDALL_ENGINES_PARTS")
        if chosen.command:
            return subprocess.run(chosen.command, env={**os.environ, **found}, check=False).returncode
        print("".join(f"export {name}={shlex.quote(value)}\n" for name, value in found.items()), end="", flush=True)
        with contextlib.suppress(KeyboardInterrupt):
            signal.pause()
        return 0


if __name__ == "__main__":
    exit_with(main)
