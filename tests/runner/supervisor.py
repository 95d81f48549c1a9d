"""Runs a shell command with a time limit, and ends every process that it has started.

    supervisor.py SECONDS COMMAND [CLEANUP]

Test servers leave their process group, and PostgreSQL leaves its parent too. So this process is a subreaper: Linux makes it
the parent of each orphan below it. CLEANUP runs at the end in any case.
"""

import contextlib
import ctypes
import os
import pathlib
import signal
import sys
import time

# Exit codes, as those of `timeout` and of a shell.
TIMED_OUT = 124
INTERRUPTED = 130

# Seconds in which an interrupted command can unmount and delete its files.
GRACE = 10
CLEANUP_LIMIT = 120

STOP_SIGNALS = {signal.SIGHUP, signal.SIGINT, signal.SIGTERM}
PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36


def descendants() -> dict[int, str]:
    """Returns id and command line of each living process below this one."""
    children: dict[int, list[int]] = {}
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):  # the process has ended meanwhile
            parent = (folder / "stat").read_bytes().rpartition(b")")[2].split()[1]
            children.setdefault(int(parent), []).append(int(folder.name))
    found, waiting = {}, list(children.get(os.getpid(), []))
    while waiting:
        process = waiting.pop()
        waiting += children.get(process, [])
        with contextlib.suppress(OSError):
            words = pathlib.Path(f"/proc/{process}/cmdline").read_bytes().decode(errors="replace")
            found[process] = " ".join(words.replace("\0", " ").split())
    return found


def reap() -> dict[int, int]:
    """Returns the exit codes of the children that have ended."""
    codes = {}
    with contextlib.suppress(ChildProcessError):
        while (ended := os.waitpid(-1, os.WNOHANG))[0]:
            code = os.waitstatus_to_exitcode(ended[1])
            codes[ended[0]] = code if code >= 0 else 128 - code
    return codes


def wait(child: int, seconds: float, stop_signals: set[signal.Signals]) -> tuple[bool, int]:
    """Waits for the end of a child, the time limit or one of the signals. Returns whether it has ended, and a code."""
    deadline = time.monotonic() + seconds
    while (code := reap().get(child)) is None:
        received = signal.sigtimedwait({signal.SIGCHLD, *stop_signals}, max(0, deadline - time.monotonic()))
        if received is None:
            return False, TIMED_OUT
        if received.si_signo in stop_signals:
            return False, INTERRUPTED
    return True, code


def kill_all() -> None:
    """Kills all processes below this one. A process that waits for a frozen disk ends only after the cleanup."""
    deadline = time.monotonic() + GRACE
    while (left := descendants()) and time.monotonic() < deadline:
        for process in left:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.kill(process, signal.SIGKILL)
        time.sleep(0.02)
        reap()


def run(command: str, seconds: float, stop_signals: set[signal.Signals]) -> int:
    """Runs a command in a process group of its own, and returns its exit code."""
    child = os.posix_spawnp("bash", ["bash", "-euo", "pipefail", "-c", command], os.environ, setpgroup=0, setsigmask=(),
                            setsigdef=(signal.SIGINT, signal.SIGQUIT, signal.SIGPIPE, signal.SIGXFSZ))
    has_ended, code = wait(child, seconds, stop_signals)
    if not has_ended:
        running = descendants()
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child, signal.SIGINT)
        wait(child, GRACE, set())
        kill_all()
        if code == TIMED_OUT:
            print(f"\nstill running after {seconds:g} s:", *(f"  {words[:300]}" for words in running.values() if words), sep="\n", flush=True)
    kill_all()
    return code


def main(seconds: str, command: str, cleanup: str = "") -> int:
    """Runs the command, and then the cleanup."""
    signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGCHLD, *STOP_SIGNALS})
    library = ctypes.CDLL(None, use_errno=True)
    for option, value in ((PR_SET_CHILD_SUBREAPER, 1), (PR_SET_PDEATHSIG, int(signal.SIGTERM))):
        if library.prctl(option, value, 0, 0, 0) != 0:
            raise OSError(ctypes.get_errno(), "prctl")
    code = run(command, float(seconds), STOP_SIGNALS)
    cleanup_code = run(cleanup, CLEANUP_LIMIT, set()) if cleanup else 0
    return code or cleanup_code


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
