"""Runs each Rust test in a process of its own, with a time limit, and reports in the format of results.py.

    rust.py ARTIFACTS                  all tests; ARTIFACTS is the output of `cargo test --no-run --message-format=json`
    rust.py ARTIFACTS --needing NAME   only those that need this variable

A test that needs a server has `#[ignore = "needs a Ceph pool: HOLDALL_TEST_RADOS"]`. It runs if the variable is set. All
other ignored tests are skipped, with the text of the attribute as their reason.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Sequence

import results
from results import Result
from results import Verdict

VARIABLE = re.compile(r"HOLDALL_TEST_\w+")
PASSED = re.compile(r"^test result: ok\. (\d+) passed; 0 failed", re.MULTILINE)

# Seconds after which a test counts as hung.
LIMIT = 600
# A program without the standard harness runs all its cases in one process, and gets this multiple of the limit.
PROGRAM_FACTOR = 4

# These tests create thousands of files and simulate the faults of their disks. Their temporary files are in memory, which saves time in
# the kernel. The others need the page cache and the direct I/O of a real file system.
IN_MEMORY = ("crash", "model:", "sweep:", "simulator:", "jobs:", "lib:", "it: released", "it: check", "store: recovery")
MEMORY = pathlib.Path("/dev/shm")
MEMORY_FREE_MIN = 6 << 30

# The process groups of the tests that are running.
RUNNING: set[int] = set()


@dataclasses.dataclass(frozen=True)
class Test:
    """A test, or a whole program without the standard harness."""

    name: str
    command: tuple[str, ...]
    ignored: str | None = None  # the reason
    limit_factor: int = 1
    label: str = ""  # precedes the name in results

    def needs_own_session(self) -> bool:
        """Returns whether the test must not queue behind the threads of all others; Linux shares the processors between sessions.

        The simulator moves its clock only while none of its threads is runnable, and its polling costs more CPU time the longer they queue.
        """
        return self.name.startswith("simulator: ")

    def variables(self) -> list[str]:
        """Returns the variables that the test needs."""
        return VARIABLE.findall(self.ignored or "")


def folder_for_files(test: Test) -> pathlib.Path | None:
    """Returns the folder for the temporary files of a test, or None for the default one. A TMPDIR of the caller always applies."""
    if "TMPDIR" in os.environ or not test.name.startswith(IN_MEMORY) or not os.access(MEMORY, os.W_OK):
        return None
    space = os.statvfs(MEMORY)
    return MEMORY if space.f_bavail * space.f_frsize >= MEMORY_FREE_MIN and not space.f_flag & os.ST_NOEXEC else None


def kill(group: int) -> None:
    """Kills what is left of a process group."""
    with contextlib.suppress(ProcessLookupError):
        os.killpg(group, signal.SIGKILL)


def execute(test: Test, limit: float) -> tuple[int | None, str]:
    """Runs a test, kills its process group and deletes its files. Returns its exit code, or None at the limit, and its output."""
    has_own_session = test.needs_own_session()
    with (tempfile.TemporaryFile() as output,
          tempfile.TemporaryDirectory(dir=folder_for_files(test), ignore_cleanup_errors=True) as files):
        # Some tests run a program as another user.
        os.chmod(files, 0o1777)
        process = subprocess.Popen(test.command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, env=os.environ | {"TMPDIR": files},
                                   start_new_session=has_own_session, process_group=None if has_own_session else 0)
        RUNNING.add(process.pid)
        try:
            code: int | None = process.wait(limit)
        except subprocess.TimeoutExpired:
            code = None
        RUNNING.remove(process.pid)
        kill(process.pid)
        process.wait()
        output.seek(0)
        return code, output.read().decode(errors="replace")


def ask(program: str, *arguments: str) -> str:
    """Returns the output of a test program that runs no test."""
    return subprocess.run([program, *arguments], stdout=subprocess.PIPE, text=True, check=True, timeout=LIMIT).stdout


def tests_of(title: str, program: str) -> list[Test]:
    """Returns the tests of a program with the standard harness."""
    names, ignored = (re.findall(r"^(.+): test$", ask(program, "--list", *more), re.MULTILINE) for more in ([], ["--ignored"]))
    # Only a run prints the reasons.
    printed = ask(program, "--exact", *ignored) if ignored else ""
    reasons = dict(re.findall(r"^test (\S+) .*?\.\.\. ignored, (.+)$", printed, re.MULTILINE))
    return [Test(f"{title}: {name}", (program, "--exact", name, "--include-ignored", "--nocapture"),
                 reasons.get(name, "") if name in ignored else None) for name in names]


def discover(artifacts: str, manifest: str) -> list[Test]:
    """Returns the tests of all programs. The small programs come first, because their tests take longest."""
    without_harness = {test["name"] for test in tomllib.loads(manifest).get("test", []) if not test.get("harness", True)}
    programs = []
    for line in artifacts.splitlines():
        artifact = json.loads(line)
        if artifact.get("executable") and artifact["profile"]["test"]:
            target, program = artifact["target"], artifact["executable"]
            title = target["kind"][0] if target["name"] == "holdall" else target["name"].removeprefix("holdall_")
            programs.append([Test(title, (program,), None, PROGRAM_FACTOR)] if title in without_harness else tests_of(title, program))
    return [test for tests in sorted(programs, key=len) for test in tests]


def attempt(test: Test, limit: float) -> list[Result]:
    """Runs a test, unless it lacks something. A program without the harness has one result for each of its cases."""
    name = test.label + test.name
    if test.ignored is not None and not (test.variables() and all(map(os.environ.get, test.variables()))):
        return [Result(Verdict.SKIPPED, name, test.ignored.splitlines())]
    limit *= test.limit_factor
    code, output = execute(test, limit)
    # A test may start its own program again, so the last summary counts.
    passed = int(([0, *PASSED.findall(output)])[-1])
    if code == 0 and passed == 1:
        return [Result(Verdict.PASSED, name)]
    if code == 0 and passed > 1:
        return [Result(Verdict.PASSED, f"{name}: case {number + 1}") for number in range(passed)]
    problem = f"it did not end within {limit:g} s" if code is None else f"exit code {code}" if code else "it ran no test"
    return [Result(Verdict.FAILED, name, [*filter(None, output.splitlines()[-200:]), problem])]


def run(tests: Sequence[Test], jobs: int, limit: float) -> list[Result]:
    """Runs the tests, and prints and returns their results."""

    def timed(test: Test) -> tuple[list[Result], float]:
        begun = time.monotonic()
        return attempt(test, limit), time.monotonic() - begun

    found: list[Result] = []
    pool = concurrent.futures.ThreadPoolExecutor(jobs)
    try:
        for done in concurrent.futures.as_completed([pool.submit(timed, test) for test in tests]):
            cases, seconds = done.result()
            print(*(case.text(seconds / len(cases)) for case in cases), sep="\n", flush=True)
            found += cases
    finally:
        # After Ctrl-C, the files of the running tests must be deleted before the supervisor kills this process.
        pool.shutdown(wait=False, cancel_futures=True)
        for group in list(RUNNING):
            kill(group)
        pool.shutdown()
    return found


def directory_on_root() -> str:
    """Returns the value of HOLDALL_TEST_ON_ROOT, or "" if this machine has other mounts than the test needs."""
    usable = [path for path in ("/dev/shm", "/tmp", "/var/tmp") if os.access(path, os.W_OK)]
    on_root = [path for path in usable if os.stat(path).st_dev == os.stat("/").st_dev]
    return on_root[0] if on_root and "/dev/shm" in usable and "/dev/shm" not in on_root else ""


def tests_at_once() -> int:
    """Returns how many tests run side by side. Many wait for timers and disks, so there are more of them than processors."""
    return 2 * len(os.sched_getaffinity(0))


def prepare(artifacts: pathlib.Path) -> list[Test]:
    """Sets the variables for what this machine has, and returns all tests."""
    os.environ.setdefault("HOLDALL_TEST_ON_ROOT", directory_on_root())
    os.environ.setdefault("HOLDALL_TEST_PEBBLE", shutil.which("pebble") or "")
    return discover(artifacts.read_text(encoding="utf-8"), pathlib.Path("Cargo.toml").read_text(encoding="utf-8"))


def main() -> int:
    """Runs the tests that the command line selects."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("artifacts", type=pathlib.Path)
    parser.add_argument("--needing", metavar="NAME")
    chosen = parser.parse_args()
    tests = prepare(chosen.artifacts)
    # Tests that need a store share it, and one of them compares a listing of all its objects.
    jobs = 1 if chosen.needing else tests_at_once()
    return results.finish(run([test for test in tests if not chosen.needing or chosen.needing in test.variables()], jobs, LIMIT))


if __name__ == "__main__":
    sys.exit(main())
