"""Lets the Nth system call fail, or kills the server there. strace injects the fault, and N increases."""

import collections
import pathlib
import subprocess
import time

from ground import needs
from load import Shape
from load import Writer

from recipes.recipe import Recipe

CALLS = ("pwrite64", "fsync", "fdatasync", "renameat,rename", "openat", "unlink,unlinkat")


def sweep(trial, action, calls):
    """For each system call and N = 1, 2, 3, …: runs a few writes of each type, restarts the server without
    strace, and reads all data.
    """
    needs("strace", root=False)
    volumes = trial.directories()
    trial.serve(volumes, shape=Shape(writers=0, keys=8, timeout=10))
    trial.load.lay_base(5, 60_000)
    trial.before()
    counts = collections.Counter()
    for at, call in enumerate(calls):
        for number in [1 + 2 * (at % 3)] if trial.short else [*range(1, 12), *range(12, 48, 6)]:
            for running in ([True] if trial.short else [True, False]):
                # The first calls of openat after the start only load libraries.
                first = number + (0 if running or call != "openat" else 30)
                counts[_one(trial, f"{call}:{action}:when={first}", call, running)] += 1
    trial.outcome.figure(", ".join(f"{number} × {what}" for what, number in sorted(counts.items())))
    trial.until_repaired(120)
    trial.conclude()
    trial.outcome.figure(f"{trial.outcome.errors_second} other requests failed during the fault")


def _one(trial, injection, call, running):
    """Runs one round, with a fault from the start of the server or in the running server. Returns how it ended."""
    server = trial.server
    strace = ["strace", "-f", "-qq", "-o", "/dev/null", "-e", f"trace={call}", "-e", f"inject={injection}"]
    tracer = None
    try:
        if running:
            if not server.running():
                server.start()
            tracer = _attach(strace, server.process)
        else:
            server.kill()
            server.wrapper = strace
            server.start()
        ended = _write(trial)
    except AssertionError as reason:
        if "ended with" not in str(reason):
            trial.outcome.fail(f"{injection}: {reason}")
        ended = "ended while starting"
    finally:
        server.kill()
        server.wrapper = []
        if tracer:
            tracer.wait(10)
    try:
        server.start()
        trial.load.inspect()
    except AssertionError as reason:
        trial.outcome.fail(f"after {injection}: {str(reason)[:600]}")
        raise
    if trial.load.faults:
        trial.outcome.fail(f"{injection}: {dict(trial.load.faults)} {trial.load.reports[-2:]}")
    return ended


def _attach(strace, process):
    """Attaches strace to all threads of a process. Returns when all are traced, or when the process has
    ended: the injected signal can come with the first call, before strace has attached to every thread.
    """
    tracer = subprocess.Popen([*strace, "-p", str(process.pid)], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    end = time.monotonic() + 10
    for task in _tasks(process):
        while not _is_traced(task):
            if process.poll() is not None:
                return tracer
            if time.monotonic() > end or tracer.poll() is not None:
                return tracer if _ends(process) else _give_up(tracer)
            time.sleep(0.01)
    return tracer


def _tasks(process):
    try:
        return list(pathlib.Path(f"/proc/{process.pid}/task").iterdir())
    except (FileNotFoundError, ProcessLookupError):  # the process has ended
        return []


def _ends(process):
    """Returns whether a process has ended. strace ends shortly before the exit of the process is visible."""
    try:
        process.wait(2)
    except subprocess.TimeoutExpired:
        return False
    return True


def _give_up(tracer):
    tracer.kill()
    tracer.wait()
    raise AssertionError("strace does not attach")


def _is_traced(task):
    try:
        return "TracerPid:\t0\n" not in (task / "status").read_text(encoding="ascii")
    except (FileNotFoundError, ProcessLookupError):  # the thread has ended
        return True


def _write(trial):
    """Runs a few operations of each type. Returns how they ended."""
    if not trial.server.running():
        return "ended"
    trial.load.round += 1
    writer = Writer(trial.load, 0)
    for move in ("put_small", "put_large", "get", "put_large", "delete", "copy", "put_small"):
        getattr(writer, move)()
        if not trial.server.running():
            return "ended"
    return "kept running"


def fail_calls(trial):
    """Lets the Nth call of each thread fail with EIO."""
    sweep(trial, "error=EIO", CALLS)


def no_space(trial):
    """Lets the Nth write or sync of each thread fail with ENOSPC."""
    sweep(trial, "error=ENOSPC", ("pwrite64", "fdatasync", "fsync"))


def kill_calls(trial):
    """Kills the server at the Nth call."""
    sweep(trial, "signal=SIGKILL", CALLS)


RECIPES = [
    Recipe("Nth call fails with EIO",
           "strace lets the Nth call of `pwrite64`, `fsync`, `fdatasync`, `rename`, `openat` and `unlink` of "
           "each thread fail, from the start and while running, for N = 1, 2, 3, …",
           fail_calls,
           "strace lets the first, third or fifth call of `pwrite64`, `fsync`, `fdatasync`, `rename`, `openat` and `unlink` "
           "of each thread fail in a running server"),
    Recipe("Nth call fails with ENOSPC",
           "the same with ENOSPC, for `pwrite64`, `fdatasync` and `fsync`",
           no_space),
    Recipe("killed at the Nth call",
           "the same, with SIGKILL instead of an error",
           kill_calls),
]
