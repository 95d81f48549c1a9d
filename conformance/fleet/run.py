#!/usr/bin/env python3
"""Starts several Holdall servers with one database and one part store, and runs a command against them.

    conformance/fleet/run.py                                         until Ctrl-C
    conformance/fleet/run.py conformance/run.sh boto3 races          the clients of conformance/
    conformance/fleet/run.py --settings s3-tests/server.env s3-tests/run.sh
    conformance/fleet/run.py --metadata standby --servers 5 COMMAND  another fleet

The command finds the load balancer in HOLDALL_ENDPOINT, the servers in HOLDALL_ENDPOINTS, and the credentials in
AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. The server is $HOLDALL_BIN, or the newest build of this checkout.
"""

import argparse
import contextlib
import os
import pathlib
import signal
import subprocess

from fleet import METADATA
from fleet import PARTS
from fleet import Fleet
from process import exit_with
from several import moving


def options() -> argparse.Namespace:
    """Parses the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--servers", type=int, default=3, help="number of Holdall servers (default 3)")
    parser.add_argument("--metadata", choices=METADATA, default="postgres", help="database (default postgres)")
    parser.add_argument("--moving", action="store_true", help="with --metadata three: move buckets while the command runs")
    parser.add_argument("--parts", choices=PARTS, default="s3", help="store for part files (default s3)")
    parser.add_argument("--set", action="append", default=[], metavar="VARIABLE=VALUE", help="a setting of the servers")
    parser.add_argument("--settings", metavar="FILE", help="a file with settings of the servers, one VARIABLE=VALUE on each line")
    parser.add_argument("command", nargs=argparse.REMAINDER, help="a command to run against the fleet")
    return parser.parse_args()


def main() -> int:
    """Runs the fleet, and the command."""
    chosen = options()
    lines = pathlib.Path(chosen.settings).read_text(encoding="utf-8").splitlines() if chosen.settings else []
    settings = dict(line.partition("=")[::2] for line in [*lines, *chosen.set] if "=" in line and not line.startswith("#"))
    with Fleet(chosen.servers, chosen.metadata, chosen.parts, settings) as fleet:
        found = fleet.environment()
        print("".join(f"{name}={value}\n" for name, value in found.items()), end="", flush=True)
        if chosen.command:
            with moving(fleet.servers[0].settings) if chosen.moving else contextlib.nullcontext():
                return subprocess.run(chosen.command, env={**os.environ, **found}, check=False).returncode
        print("Press Ctrl-C to end the fleet.", flush=True)
        try:
            signal.pause()
        except KeyboardInterrupt:
            print()
        return 0


if __name__ == "__main__":
    exit_with(main)
