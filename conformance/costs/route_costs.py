#!/usr/bin/env python3
"""Measures the peak memory and the CPU time of every route, on a server that is killed if its RSS passes 512 MiB.

    conformance/costs/route_costs.py PROGRAM                      all routes
    conformance/costs/route_costs.py PROGRAM --only 'zip|Select'  the routes that match
    conformance/costs/route_costs.py --list                       only checks that each route has a case, and prints the cases

Four callers send each case: a registered user, the visitors of a download link and of an upload link, and a client without a
signature. The cases have the largest allowed input, and ten times the usual one. Objects have up to 256 MiB instead of 5 GiB,
which shows that they stream. Meanwhile, another user reads a small object.

The program fails if the server dies, passes the cap, or answers with 5xx other than 503 SlowDown and the 501 of features that it
does not have. It also fails if the other user's GET fails, or is very slow, so the machine must do nothing else.
"""

import argparse
import dataclasses
import pathlib
import re
import signal
import statistics
import sys
import tempfile
import time

import console_cases
import iam_cases
import routes
import s3_cases
from case import Case
from case import Cases
from meter import Bystander
from meter import CappedServer
from meter import Usage
from scene import STRANGER
from scene import Scene
from wire import KIB
from wire import MIB
from wire import Message
from wire import Reply
from wire import Request
from wire import exchange_all
from wire import sign

from server import binary

# The other user's GET is very slow if it takes this many times as long as on the idle server.
SLOW = 1000

# An allocator keeps freed memory. Above this amount, the server restarts, so that a route does not show the peak of an earlier one.
KEPT_MAX = 96 * MIB

LEGEND = """
Each number is the worst of all cases and callers. RSS includes the program's code. Growth is the peak minus the RSS before the
case. CPU is the time for one request. GET is the other user's latency as a multiple of the idle one: the median and the worst.
Among the replies, `left` means that the client stopped waiting, `cut` that the server broke off, and `closed` that it closed
the connection before the end of the request.
"""


@dataclasses.dataclass
class Sample:
    """The measurement of one case from one caller. The peak is 0 if the server died."""

    label: str
    replies: list[Reply]
    peak: int
    growth: int
    cpu: float
    median: float
    worst: float
    faults: list[str]

    def line(self) -> str:
        """Returns all numbers in one line."""
        replies = ", ".join(sorted({str(reply) for reply in self.replies}))
        numbers = (
            f"{self.peak // MIB} MiB (+{self.growth // MIB}), {self.cpu * 1000:.0f} ms, GET {self.median:.0f}x {self.worst:.0f}x"
        )
        return f"{self.label}: {len(self.replies)} at once, {numbers}: {replies}"


def is_fault(reply: Reply, case: Case) -> bool:
    """Returns whether a reply shows a fault of the server."""
    # IAM calls SlowDown `Throttling`, and the replies to HEAD and to the address of a link have no code.
    is_slow_down = reply.status == 503 and reply.code in ("SlowDown", "slow_down", "Throttling", "")
    is_expected = is_slow_down or (reply.status == 501 and case.is_unsupported)
    return (reply.status >= 500 and not is_expected) or reply.code == "InternalError"


class Bench:
    """Runs cases on one server."""

    def __init__(self, capped: CappedServer, is_verbose: bool) -> None:
        self.capped = capped
        self.is_verbose = is_verbose
        self.notes: list[str] = []
        self.scene = Scene(capped.ports)
        other = self.scene.enter("register", {"name": "bob"})
        path = f"/{other.home}/small"
        self.scene.need(Request("PUT", path, body=bytes(4 * KIB)), other.key)
        self.bystander = Bystander(capped.server.port, other.key, path)
        self.idle_latency, self.idle_cpu = self.measure_idle()
        self.idle_memory = capped.usage().memory

    def measure_idle(self) -> tuple[float, float]:
        """Returns the latency and the CPU time of the other user's GET without load."""
        before = self.capped.usage().cpu
        self.bystander.begin()
        time.sleep(1)
        times = [seconds for seconds in self.bystander.end() if seconds]
        return statistics.median(times), (self.capped.usage().cpu - before) / len(times)

    def messages(self, case: Case, caller: str) -> list[Message]:
        """Prepares the server for a case, and returns the signed requests."""
        key = self.scene.spare_session() if case.ends_sessions and caller == "user" else self.scene.callers[caller]
        requests = [case.build(self.scene) for _ in range(case.connections if case.is_distinct else 1)]
        signed = [sign(request, key, self.capped.ports[request.listener]) for request in requests]
        return signed if case.is_distinct else signed * case.connections

    def clean_start(self) -> Usage:
        """Resets the peak, and returns the counters before a case."""
        usage = self.capped.usage()
        if usage.memory > self.idle_memory + KEPT_MAX:
            self.capped.restart()
            usage = self.capped.usage()
        self.capped.reset_peak()
        return usage

    def sample(self, label: str, case: Case, caller: str) -> Sample:
        """Sends a case once, and restarts the server if the case has ended it."""
        messages, before = self.messages(case, caller), self.clean_start()
        self.bystander.begin()
        with self.capped.under_cap():
            replies = exchange_all(messages, case.patience)
            reads = self.bystander.end()
            is_at_rest = not any(reply.ending for reply in replies) or self.capped.comes_to_rest(patience=1)
        after = self.capped.usage()
        cpu = max(0, after.cpu - before.cpu - self.idle_cpu * len(reads)) / len(messages)
        ratios = [seconds / self.idle_latency for seconds in reads if seconds] or [0]
        faults = self.faults(case, replies, after, has_failed_read=None in reads)
        if not is_at_rest:
            self.notes.append(f"{label}: the server still worked a second after its clients had gone, and was restarted")
        if not is_at_rest or not after.memory:
            self.capped.restart()
        growth = max(0, after.peak - before.memory)
        return Sample(label, replies, after.peak, growth, cpu, statistics.median(ratios), max(ratios), faults)

    def faults(self, case: Case, replies: list[Reply], after: Usage, has_failed_read: bool) -> list[str]:
        """Returns what has gone wrong in a case."""
        if not after.memory:
            return [f"the server died: {self.capped.cause_of_death()}"]
        faults = sorted({f"the server answered {reply}" for reply in replies if is_fault(reply, case)})
        if has_failed_read:
            faults.append("the other user's GET failed")
        if after.peak > self.capped.cap:
            faults.append(f"the peak RSS was {after.peak // MIB} MiB")
        return faults

    def judged_sample(self, label: str, case: Case, caller: str) -> Sample:
        """Sends a case, and adds a fault if it has delayed the other user too much."""
        sample = self.sample(label, case, caller)
        if sample.worst > SLOW:
            sample.faults.append(f"the other user's GET took {sample.worst:.0f} times as long as on the idle server")
        if self.is_verbose:
            print(sample.line(), file=sys.stderr, flush=True)
        return sample

    def run(self, route: str, case: Case) -> list[Sample]:
        """Sends a case from every caller."""
        callers = [STRANGER] if case.is_public else list(self.scene.callers)
        try:
            samples = [self.judged_sample(f"{route}, {case.name}, {caller}", case, caller) for caller in callers]
        except AssertionError as reason:  # the other cases still run
            self.capped.restart()
            return [Sample(f"{route}, {case.name}", [], self.idle_memory, 0, 0, 0, 0, [str(reason)])]
        if case.must_succeed and not any(200 <= reply.status < 300 for sample in samples for reply in sample.replies):
            samples[0].faults.append(f"no caller succeeded, so the case measures nothing: {samples[0].replies[0]}")
        return samples


def row(route: str, samples: list[Sample]) -> str:
    """Returns the row of a route."""
    replies = [reply for sample in samples for reply in sample.replies]
    seen = {str(reply.status) for reply in replies if reply.status} | {reply.ending for reply in replies if reply.ending}
    cells = [
        route,
        " ".join(sorted(seen)) + (" **failed**" if any(sample.faults for sample in samples) else ""),
        str(max(sample.peak for sample in samples) // MIB) if all(sample.peak for sample in samples) else "died",
        str(max(sample.growth for sample in samples) // MIB),
        f"{max(sample.cpu for sample in samples) * 1000:.0f}",
        f"{max(sample.median for sample in samples):.0f}",
        f"{max(sample.worst for sample in samples):.0f}",
    ]
    return f"| {' | '.join(cells)} |"


def report(bench: Bench, cases: Cases) -> bool:
    """Runs the cases and prints the table. Returns whether all have passed."""
    print(
        f"Cap: {bench.capped.cap // MIB} MiB RSS. Idle: {bench.idle_memory // MIB} MiB RSS, GET in {bench.idle_latency * 1000:.1f} ms.\n"
    )
    print("| route | replies | peak RSS, MiB | growth, MiB | CPU, ms | GET, median | GET, worst |")
    print("|---|---|---:|---:|---:|---:|---:|")
    faults = []
    for route, its_cases in cases.items():
        samples = [sample for case in its_cases for sample in bench.run(route, case)]
        faults += [f"{sample.label}: {fault}" for sample in samples for fault in sample.faults]
        print(row(route, samples), flush=True)
    print(LEGEND)
    for line in [*(f"Note: {note}" for note in bench.notes), *(f"FAILED: {fault}" for fault in faults)]:
        print(f"- {line}")
    print(f"\n{len(cases)} routes, {len(faults)} faults.")
    return not faults


def chosen_cases(pattern: str) -> Cases:
    """Returns the cases of the routes that match. Ends the program if the cases and the routes in the source code differ."""
    cases, names = s3_cases.all_cases() | iam_cases.all_cases() | console_cases.all_cases(), routes.all_routes()
    problems = [f"the route {name} has no case" for name in names if not cases.get(name)]
    problems += [f"the server has no route {name}" for name in cases if name not in names]
    chosen = {name: cases[name] for name in cases if re.search(pattern, name, re.IGNORECASE)}
    if problems or not chosen:
        raise SystemExit("\n".join(problems) or f"no route matches {pattern}")
    return chosen


def options() -> argparse.Namespace:
    """Parses the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", nargs="?", help="the server; by default HOLDALL_BIN, or the newest build")
    parser.add_argument("--only", default="", metavar="PATTERN", help="a regular expression for the names of routes")
    parser.add_argument("--cap", type=int, default=512, metavar="MIB", help="another cap, to see how much a route would take")
    parser.add_argument("--list", action="store_true", help="print the cases, and start no server")
    parser.add_argument("--verbose", action="store_true", help="print each case of each caller on standard error")
    return parser.parse_args()


def main() -> int:
    """Measures the chosen routes."""
    chosen = options()
    cases = chosen_cases(chosen.only)
    if chosen.list:
        print("\n".join(f"{route}: {'; '.join(case.name for case in its_cases)}" for route, its_cases in cases.items()))
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="holdall-costs-") as folder:
        capped = CappedServer(chosen.program or binary(), pathlib.Path(folder), chosen.cap * MIB)
        try:
            capped.restart()
            return 0 if report(Bench(capped, chosen.verbose), cases) else 1
        finally:
            capped.server.kill()


if __name__ == "__main__":
    sys.exit(main())
