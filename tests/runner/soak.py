"""Runs all Rust tests several times on an overloaded machine, each time with another seed, to find tests that pass by luck.

    soak.py ARTIFACTS [--runs N]    ARTIFACTS is the output of `cargo test --no-run --message-format=json`

The name of each result begins with the seed of its run, which HOLDALL_TEST_SEED repeats. A failure does not end the runs.
"""

import argparse
import contextlib
import dataclasses
import os
import pathlib
import random
import subprocess
import sys
import time
from collections.abc import Iterator
from collections.abc import Sequence

import results
import rust
from results import Result


@contextlib.contextmanager
def busy_loops(count: int) -> Iterator[None]:
    """Runs this number of processes that never wait."""
    loops = [subprocess.Popen(["sh", "-c", "while :; do :; done"]) for _ in range(count)]
    try:
        yield
    finally:
        for loop in loops:
            loop.kill()
            loop.wait()


def run_with_seed(tests: Sequence[rust.Test], seed: int) -> list[Result]:
    """Runs the tests once, and prints and returns their results."""
    os.environ["HOLDALL_TEST_SEED"] = str(seed)
    begun = time.monotonic()
    found = rust.run([dataclasses.replace(test, label=f"seed {seed}: ") for test in tests], rust.tests_at_once(), rust.LIMIT)
    print(f"the run with the seed {seed} took {time.monotonic() - begun:.0f} s: {results.counts(found)}", flush=True)
    return found


def main() -> int:
    """Does the runs, and returns the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("artifacts", type=pathlib.Path)
    parser.add_argument("--runs", type=int, default=10)
    chosen = parser.parse_args()
    tests, seeds = rust.prepare(chosen.artifacts), random.sample(range(1 << 32), chosen.runs)
    with busy_loops(len(os.sched_getaffinity(0))):
        return results.finish([result for seed in seeds for result in run_with_seed(tests, seed)])


if __name__ == "__main__":
    sys.exit(main())
