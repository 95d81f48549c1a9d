"""Runs steps of the test run, by their names or groups. The last line is `N passed, N failed, N skipped`.

    tests/run.sh                 the group `test`, as `make test`
    tests/run.sh test extra      as `make test-all`
    tests/run.sh cargo boto3     these steps, and the builds that they need
    tests/run.sh --list          all steps with their groups
"""

import argparse
import itertools
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

import results
from results import Verdict
from schedule import Report
from schedule import Schedule
from schedule import Step
from schedule import choose
from steps import STEPS

# Load for each processor. Above 1, steps that wait leave no processor idle. Far above it, tests miss their deadlines.
LOAD_PER_PROCESSOR = 1.5

# Lines from the start and from the end of each failure that the summary repeats. The log has all of them.
DETAIL_LINES = 25

# Length of the line that names each failure again at the very end, which is all that some viewers of logs show.
GIST_CHARACTERS = 800


def shortened(detail: list[str]) -> list[str]:
    """Returns the start and the end of a long error. A backtrace can come before its message or after it."""
    if len(detail) > 2 * DETAIL_LINES:
        detail = [*detail[:DETAIL_LINES], "…", *detail[-DETAIL_LINES:]]
    return [line[:600] for line in detail]


def gist(detail: list[str]) -> str:
    """Returns the message of an error in one line: the lines after the first panic of a Rust test, or else the last lines."""
    panic = next((index for index, line in enumerate(detail) if "panicked at" in line), None)
    lines = detail[-2:] if panic is None else itertools.takewhile(lambda line: line != "stack backtrace:", detail[panic:panic + 4])
    return " ".join(line.strip() for line in lines)[:GIST_CHARACTERS]


def summarize(reports: Sequence[Report], logs: pathlib.Path, seconds: float) -> int:
    """Prints times, failures, skips and counts, and returns the exit code."""
    print("\n== steps", *(report.line() for report in reports), sep="\n")
    print(f"{'together':<16}{seconds:6.0f} s{sum(report.cpu_seconds for report in reports):6.0f} s CPU   logs in {logs}")
    for report in reports:
        failures = [result for result in report.results if result.verdict is Verdict.FAILED]
        if failures:
            print(f"\n== failures of {report.step.name}, from {logs / report.step.name}.log")
        for failure in failures:
            print(results.Result(failure.verdict, failure.name, shortened(failure.detail)).text())
    total = results.without_needless_skips([result for report in reports for result in report.results])
    print()
    for result in total:
        if result.verdict is Verdict.SKIPPED:
            print(f"skipped {result.name}: {' '.join(result.detail)}")
    for result in total:
        if result.verdict is Verdict.FAILED:
            print(f"FAILED {result.name}: {gist(result.detail)}")
    print(results.counts(total), flush=True)
    return 1 if results.count(total, Verdict.FAILED) else 0


def run(steps: Sequence[Step], logs: pathlib.Path, capacity: float) -> int:
    """Runs the steps, and returns the exit code."""
    begun = time.monotonic()
    logs.mkdir(parents=True, exist_ok=True)
    schedule = Schedule(steps, logs, capacity)
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, schedule.interrupt)
    return summarize(schedule.run(), logs, time.monotonic() - begun)


def main() -> int:
    """Runs what the command line names."""
    parser = argparse.ArgumentParser(prog="tests/run.sh", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", default=["test"], metavar="STEP_OR_GROUP")
    parser.add_argument("--list", action="store_true", help="print the steps and their groups")
    chosen = parser.parse_args()
    if chosen.list:
        print(*(f"{step.name:<16}{' '.join(step.groups)}" for step in STEPS), sep="\n")
        return 0
    try:
        steps = choose(STEPS, chosen.names)
    except LookupError as error:
        parser.error(str(error))
    target = pathlib.Path(os.environ.get("CARGO_TARGET_DIR", "target")).resolve()
    logs = target / "test-logs"
    os.environ |= {"CARGO_TARGET_DIR": str(target), "HOLDALL_BIN": str(target / "debug/holdall"), "TEST_LOGS": str(logs)}
    # This runs in the foreground, because sudo may ask for a password. If it fails, each test says what it lacks.
    subprocess.run(["setup/install.sh", *sorted({package for step in steps for package in step.packages})], check=False)
    return run(steps, logs, LOAD_PER_PROCESSOR * len(os.sched_getaffinity(0)))


if __name__ == "__main__":
    sys.exit(main())
