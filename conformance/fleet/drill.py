#!/usr/bin/env python3
"""Breaks parts of a fleet under load: no acknowledged change may be lost, torn or undone, and no garbage may stay.

    conformance/fleet/drill.py                        all faults, 20 cycles each
    conformance/fleet/drill.py --short                a few cycles, as in `make test-all`
    conformance/fleet/drill.py --only leader --cycles 5

After the last cycle, the reclaim delay passes and all data is read again: a part that was deleted too early is missing then.
At the end all objects are deleted, and the part store must become as empty as it was at the start.
"""

import argparse
import random
import sys
import time
import traceback

from bucket_move import MOVE
from bucket_move import MoveDrill
from cycles import Drill
from cycles import Fault
from ground import Unavailable
from migration import MIGRATION
from migration import MigrationDrill
from outcome import Outcome
from outcome import conclude
from release import RELEASE
from release import ReleaseDrill

# The load balancer needs a moment to notice a killed server, so the second attempt can fail, too. SDKs make more.
FAULTS = [
    Fault("server", "`kill -9` of one of three Holdall servers", "postgres", "s3",
          lambda fleet, choice: fleet.strike(choice), lambda fleet: fleet.mend(), short=2),
    Fault("upgrade", "restart of one of three Holdall servers with SIGTERM", "postgres", "s3",
          lambda fleet, choice: fleet.shut_down(choice), lambda fleet: fleet.mend(), short=2, unnoticed=True),
    Fault("leader", "`kill -9` of the leading PostgreSQL and its Patroni", "patroni", "s3",
          lambda fleet, _: fleet.metadata.strike(), lambda fleet: fleet.metadata.mend()),
    Fault("osd", "`kill -9` of one of three OSDs of Ceph", "postgres", "ceph",
          lambda fleet, _: fleet.parts.strike(), lambda fleet: fleet.parts.mend()),
    Fault("parts", "`kill -9` of the S3 endpoint with the part files", "postgres", "s3",
          lambda fleet, _: fleet.parts.strike(), lambda fleet: fleet.parts.mend()),
    MIGRATION,
    MOVE,
    RELEASE,
]
# The faults that need more than a strike and a repair.
DRILLS = {MIGRATION.name: MigrationDrill, MOVE.name: MoveDrill, RELEASE.name: ReleaseDrill}


def attempt(fault: Fault, seed: int, cycles: int) -> Outcome:
    """Runs the cycles of one fault, and prints the result."""
    begun = time.monotonic()
    drill = DRILLS.get(fault.name, Drill)(fault, seed, cycles)
    outcome = drill.outcome
    try:
        drill.run()
    except Unavailable as reason:
        outcome.not_run = str(reason)
    except Exception as reason:  # the other faults are still tried
        outcome.fail(f"{type(reason).__name__}: {reason}")
        outcome.log = "" if isinstance(reason, AssertionError) else traceback.format_exc()[-2000:]
        outcome.take(drill.load)
    outcome.seconds = time.monotonic() - begun
    outcome.figure(f"{cycles} cycles")
    print(outcome.line(), flush=True)
    for line in [*outcome.faults[:10], *outcome.log.splitlines()]:
        print(f"        | {line[:1200]}", flush=True)
    return outcome


def options() -> argparse.Namespace:
    """Parses the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=[fault.name for fault in FAULTS], help="one fault")
    parser.add_argument("--cycles", type=int, help="how often each fault happens")
    parser.add_argument("--short", action="store_true", help="one or two cycles of each fault")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10**9))
    return parser.parse_args()


def main() -> int:
    """Runs the chosen faults one after the other."""
    chosen = options()
    outcomes = []
    for fault in FAULTS:
        # A fleet can be upgraded only once.
        cycles = 1 if fault is RELEASE else chosen.cycles or (fault.short if chosen.short else fault.cycles)
        if not chosen.only or fault.name in chosen.only:
            outcomes.append(attempt(fault, chosen.seed, cycles))
    return conclude(outcomes, chosen.seed)


if __name__ == "__main__":
    sys.exit(main())
