#!/usr/bin/env python3
"""Every fault that this machine allows, under load, each ending with a census of bytes.

    conformance/drills/torture.py                       all recipes, with copies and with parity 2; writes conformance/drills/durability.md
    conformance/drills/torture.py --short               seconds each; writes nothing
    conformance/drills/torture.py --short --all-rounds  with all kills, power cuts and pairs of disks; writes the page
    conformance/drills/torture.py --only frozen         those whose name contains the word; writes nothing
    conformance/drills/torture.py --parity 2            only with this parity, or with 0 only with copies; writes nothing
    conformance/drills/torture.py --list

With --report FILE a run of all recipes writes the page there. A page never lacks a recipe.

With --journal FILE an interrupted run can be continued: it leaves out the tests that have passed or failed according to the file, and
adds its own results. A failure stays a failure. The page names the run of each result.
"""

import argparse
import concurrent.futures
import datetime
import multiprocessing
import os
import pathlib
import platform
import random
import signal
import subprocess
import sys
import tempfile
import time
import traceback

import outcome as results
from ground import Unavailable
from ground import janitor
from recipes import RECIPES
from rig import Trial

from server import binary

FRESH = multiprocessing.get_context("spawn")
ROOT = pathlib.Path(__file__).resolve().parents[2]

# Seconds for one recipe, in the short and in the full form.
SHORT_LIMIT, FULL_LIMIT = 600, 4 * 3600

# A page has the results with copies and with two parity shards.
PARITIES = (0, 2)


def options():
    """The command line."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--only", action="append", default=[], metavar="WORD", help="recipes whose name contains it")
    parser.add_argument("--short", action="store_true", help="the short form of each")
    parser.add_argument("--all-rounds", action="store_true",
                        help="with --short: as many kills, power cuts and pairs of pulled disks as the full form, in brief rounds")
    parser.add_argument("--parity", type=int, choices=range(5), help="only with this parity; 0 means copies (default 0 and 2)")
    parser.add_argument("--journal", metavar="FILE", help="add the results to this file, and leave out what has passed or failed there")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10**9))
    parser.add_argument("--jobs", type=int, help="recipes at once (default 1, so that figures are right; short: 3)")
    parser.add_argument("--list", action="store_true", help="name the recipes")
    parser.add_argument("--clean", action="store_true", help="only remove what killed runs have left")
    parser.add_argument("--report", metavar="FILE", help="where the table goes (default conformance/drills/durability.md when all run)")
    arguments = parser.parse_args()
    is_complete = not arguments.only and arguments.parity is None
    if arguments.report and not is_complete:
        parser.error("a report needs all recipes, with and without parity")
    if is_complete and not arguments.report and (arguments.all_rounds or not arguments.short):
        arguments.report = str(ROOT / "conformance/drills/durability.md")
    arguments.jobs = arguments.jobs or (3 if arguments.short else 1)
    return arguments


def describe(program: str, arguments: argparse.Namespace) -> str:
    """Returns how and where this run measures."""

    def output(*command: str) -> str:
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout.strip() or "unknown"

    commit = output("git", "-C", str(ROOT), "describe", "--always", "--dirty", "--exclude=*")
    company = "one test at a time" if arguments.jobs == 1 else f"{arguments.jobs} tests at a time, so the times are not a benchmark"
    form = "full form" if not arguments.short else "short form with all rounds" if arguments.all_rounds else "short form"
    return (f"the {form}, with a {pathlib.Path(program).parent.name} build of {output(program, '--version')} "
            f"(commit {commit}), on {datetime.datetime.now(datetime.UTC):%Y-%m-%d}, with the seed {arguments.seed}. The machine had "
            f"{os.cpu_count()} cores, Linux {platform.release().split('-')[0]} and "
            f"{output('findmnt', '-n', '-o', 'FSTYPE', '-T', tempfile.gettempdir())}, and ran {company}.")


def overdue(*_: object) -> None:
    """Ends a recipe that takes too long."""
    raise RuntimeError("the recipe did not end within its time limit")


def attempt(name, parity, program, arguments):
    """Runs one recipe; never raises."""
    recipe = next(recipe for recipe in RECIPES if recipe.name == name)
    begun = time.monotonic()
    did = recipe.describe(arguments.short, parity)
    signal.signal(signal.SIGALRM, overdue)
    with Trial(recipe.name, did, program, arguments.seed, arguments.short, parity) as trial:
        trial.has_all_rounds |= arguments.all_rounds
        outcome = trial.outcome
        try:
            signal.alarm(FULL_LIMIT if trial.has_all_rounds else SHORT_LIMIT)
            recipe.run(trial)
        except Unavailable as reason:
            outcome.not_run = str(reason)
        except Exception as reason:  # a recipe that cannot go on has failed, and the others go on
            outcome.fail(f"{type(reason).__name__}: {str(reason)[-1500:]}")
            if not isinstance(reason, AssertionError):
                outcome.log = "\n".join(traceback.format_exc().splitlines()[-12:])
            elif trial.server:
                outcome.log = "\n".join(trial.server.last_words().splitlines()[-8:])
            if trial.load:
                trial.load.stop.set()
                outcome.take(trial.load)
        signal.alarm(0)
    outcome.seconds = time.monotonic() - begun
    return outcome


def show(outcome):
    """One line, and what was wrong."""
    print(outcome.line(), flush=True)
    for fault in outcome.faults[:8]:
        print(f"        | {fault[:1200]}")
    if outcome.faults and outcome.log:
        print("        | " + "\n        | ".join(line[:300] for line in outcome.log.splitlines()))


def main():
    arguments = options()
    parities = PARITIES if arguments.parity is None else (arguments.parity,)
    chosen = {(recipe.name, parity): recipe for recipe in RECIPES for parity in parities
              if recipe.runs_with(parity) and (not arguments.only or any(word in recipe.name for word in arguments.only))}
    if arguments.list:
        for (name, parity), recipe in chosen.items():
            print(f"{name:32} parity {parity}  {recipe.describe(arguments.short, parity)}")
        return 0
    janitor()
    if arguments.clean:
        return 0
    program = binary()
    run = describe(program, arguments)
    known = results.read_journal(arguments.journal) if arguments.journal else {}
    for test in chosen:
        if test in known and known[test].faults:
            show(known[test])
    with concurrent.futures.ProcessPoolExecutor(arguments.jobs, max_tasks_per_child=1, mp_context=FRESH) as pool:
        running = [pool.submit(attempt, *test, program, arguments) for test in chosen if test not in known]
        try:
            for done in concurrent.futures.as_completed(running):
                outcome = done.result()
                outcome.run = run
                known[outcome.name, outcome.parity] = outcome
                show(outcome)
                if arguments.journal:
                    results.append_to_journal(arguments.journal, outcome)
        finally:
            pool.shutdown(cancel_futures=True)
    outcomes = [known[test] for test in chosen]
    if arguments.report:
        results.write_report(arguments.report, outcomes)
        print(f"written: {arguments.report}")
    return results.conclude(outcomes, arguments.seed)


if __name__ == "__main__":
    sys.exit(main())
