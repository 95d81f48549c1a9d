"""Runs steps side by side, as far as their order and the processors allow it."""

import dataclasses
import enum
import os
import pathlib
import signal
import sys
import time
from collections.abc import Sequence

import results
import supervisor
from results import Result
from results import Verdict

# Exit code of a command whose tool or server is missing on this machine. Its last line is the reason.
UNAVAILABLE = 77

# Lines at the end of a log that explain a failed step.
TAIL_LINES = 40


class Kind(enum.Enum):
    """What the output and the exit code of a step mean."""

    SUITE = enum.auto()  # reports its tests in the format of results.py
    CHECK = enum.auto()  # is one test, which passes with the exit code 0
    BUILD = enum.auto()  # is no test, but can fail


@dataclasses.dataclass(frozen=True)
class Step:
    """A shell command of the test run."""

    name: str
    command: str
    groups: tuple[str, ...] = ()
    kind: Kind = Kind.SUITE
    load: float = 1  # processors that it keeps busy on average
    needs: tuple[str, ...] = ()  # steps that are added to the run, and must succeed before this one
    after: tuple[str, ...] = ()  # steps that must end before this one, if they are in the run
    limit: float = 1800  # seconds, with time to install tools on a new machine
    packages: tuple[str, ...] = ()  # arguments of setup/install.sh
    cleanup: str = ""  # a command that runs afterwards, also after a time limit or Ctrl-C


@dataclasses.dataclass
class Report:
    """The results of a step, and what it has cost."""

    step: Step
    results: list[Result]
    seconds: float = 0
    cpu_seconds: float = 0

    def line(self) -> str:
        """Returns a row of the table of steps."""
        outcome = results.counts(self.results) if self.results else "done"
        return f"{self.step.name:<16}{self.seconds:6.0f} s{self.cpu_seconds:6.0f} s CPU   {outcome}"


def choose(steps: Sequence[Step], names: Sequence[str]) -> list[Step]:
    """Returns the steps with these names or in these groups, and the steps that they need."""
    wanted = set()
    for name in names:
        found = {step.name for step in steps if name == step.name or name in step.groups}
        if not found:
            raise LookupError(f"there is no step or group {name}")
        wanted |= found
    while more := {name for step in steps if step.name in wanted for name in step.needs} - wanted:
        wanted |= more
    return [step for step in steps if step.name in wanted]


def judge(step: Step, code: int, output: str) -> list[Result]:
    """Returns the results of a step that has ended."""
    lines = output.splitlines()
    found = results.parse(lines) if step.kind is Kind.SUITE else []
    # The machines of GitHub can get all tools, so there a missing one is a failure.
    may_be_skipped = step.kind is not Kind.BUILD and not os.environ.get("GITHUB_ACTIONS")
    if code == UNAVAILABLE and may_be_skipped and output.strip() and not found:
        return [Result(Verdict.SKIPPED, f"all of {step.name}", output.strip().splitlines()[-1:])]
    if code == supervisor.TIMED_OUT:
        problem: str | None = f"it did not end within {step.limit:g} s"
    elif code == supervisor.INTERRUPTED:
        problem = "it was interrupted"
    elif code != 0 and not results.count(found, Verdict.FAILED):
        problem = f"it ended with the exit code {code}"
    else:
        problem = results.defect(lines, found) if step.kind is Kind.SUITE else None
    if problem:
        return [*found, Result(Verdict.FAILED, f"{step.name}: {problem}", lines[-TAIL_LINES:])]
    return [Result(Verdict.PASSED, step.name)] if step.kind is Kind.CHECK else found


class Schedule:
    """Starts each step as soon as it may run. Steps earlier in the list go first."""

    def __init__(self, steps: Sequence[Step], logs: pathlib.Path, capacity: float):
        self.waiting = list(steps)
        self.logs = logs
        self.capacity = capacity
        self.running: dict[int, tuple[Step, float]] = {}  # by process id, with the time of the start
        self.reports: dict[str, Report] = {}
        self.is_interrupted = False

    def run(self) -> list[Report]:
        """Runs all steps, and returns their reports in the order in which they have ended."""
        while self.waiting or self.running:
            if step := self._next():
                self.waiting.remove(step)
                self._start(step)
            else:
                self._wait()
        return list(self.reports.values())

    def interrupt(self, *_: object) -> None:
        """Ends the running steps. The others fail without being started."""
        self.is_interrupted = True
        for process in self.running:
            os.kill(process, signal.SIGTERM)

    def log(self, step: Step) -> pathlib.Path:
        """Returns the file with the output of a step."""
        return self.logs / f"{step.name}.log"

    def _next(self) -> Step | None:
        running = [step for step, _ in self.running.values()]
        unfinished = {step.name for step in self.waiting + running}
        load = sum(step.load for step in running)
        ready = [step for step in self.waiting if unfinished.isdisjoint(step.needs + step.after)]
        # Only the first of them may take processors, or small steps would keep a large one waiting until the end.
        if ready and (load == 0 or load + ready[0].load <= self.capacity):
            return ready[0]
        return next((step for step in ready if step.load == 0), None)

    def _start(self, step: Step) -> None:
        broken = [name for name in step.needs if results.count(self.reports[name].results, Verdict.FAILED)]
        if broken or self.is_interrupted:
            reason = "the run was interrupted" if self.is_interrupted else f"{broken[0]} has failed"
            self.log(step).write_text(f"{reason}\n", encoding="utf-8")
            self._record(Report(step, [Result(Verdict.FAILED, f"{step.name}: it did not start, because {reason}")]))
            return
        files = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0),
                 (os.POSIX_SPAWN_OPEN, 1, str(self.log(step)), os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_APPEND, 0o644),
                 (os.POSIX_SPAWN_DUP2, 1, 2)]
        words = [sys.executable, supervisor.__file__, str(step.limit), step.command, step.cleanup]
        process = os.posix_spawn(sys.executable, words, os.environ, file_actions=files, setpgroup=0)
        self.running[process] = (step, time.monotonic())
        print(f"   {step.name} begins", flush=True)
        if self.is_interrupted:  # the signal has arrived during the start
            self.interrupt()

    def _wait(self) -> None:
        # The process stays a zombie until it is out of the table, so that `interrupt` never uses a free id.
        ended = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT)
        assert ended
        step, begun = self.running.pop(ended.si_pid)
        _, status, usage = os.wait4(ended.si_pid, 0)
        found = judge(step, os.waitstatus_to_exitcode(status), self.log(step).read_text(encoding="utf-8", errors="replace"))
        self._record(Report(step, found, time.monotonic() - begun, usage.ru_utime + usage.ru_stime))

    def _record(self, report: Report) -> None:
        self.reports[report.step.name] = report
        print(f"== {report.line()}", flush=True)
