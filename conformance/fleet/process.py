"""A program of the fleet, as a process that ends with the test."""

import os
import pathlib
import pwd
import signal
import subprocess
import sys
import time
import typing
from collections.abc import Callable
from collections.abc import Mapping
from collections.abc import Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(1, str(ROOT / "conformance/drills"))

from ground import Unavailable as Unavailable  # noqa: PLC0414
from ground import die_with_parent as die_with_parent  # noqa: PLC0414

# Exit code of a script that cannot get its programs on this machine.
UNAVAILABLE = 77

# PostgreSQL refuses to run as root.
UNPRIVILEGED = "nobody" if os.geteuid() == 0 else None


def environment_of(script: str, *arguments: str, environment: Mapping[str, str] | None = None) -> dict[str, str]:
    """Returns the environment that a script in `setup/` prints, added to that of this process or to another one."""
    command = 'set -e; found=$("$0" "$@"); eval "$found"; env -0'
    done = subprocess.run(["bash", "-c", command, str(ROOT / "setup" / script), *arguments],
                          env=environment, capture_output=True, check=False)
    errors = done.stderr.decode(errors="replace").strip()
    if done.returncode == UNAVAILABLE:
        raise Unavailable(errors.rpartition("\n")[2])
    if done.returncode != 0:
        raise AssertionError(f"setup/{script} {' '.join(arguments)}: {errors[-2000:]}")
    pairs = (line.partition("=") for line in done.stdout.decode().split("\0") if line)
    found = {name: value for name, _, value in pairs}
    return {name: value for name, value in found.items() if name != "_"}


def exit_with(main: Callable[[], int]) -> typing.NoReturn:
    """Runs a program that starts servers. SIGTERM lets it delete their folders, and missing programs have their own exit code."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        sys.exit(main())
    except Unavailable as reason:
        print(reason, file=sys.stderr)
        sys.exit(UNAVAILABLE)


def folder_of_server(path: pathlib.Path) -> pathlib.Path:
    """Creates a folder for a program that does not run as root."""
    path.mkdir(mode=0o700)
    if UNPRIVILEGED:
        user = pwd.getpwnam(UNPRIVILEGED)
        os.chown(path, user.pw_uid, user.pw_gid)
    return path


def run(command: Sequence[str], environment: Mapping[str, str], user: str | None = None, patience: float = 120) -> str:
    """Runs a program to its end and returns its output."""
    done = subprocess.run(command, env=environment, capture_output=True, check=False, timeout=patience, cwd="/", **_as(user))
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: {done.stderr.decode()[-2000:]}")
    return done.stdout.decode()


def _as(user: str | None) -> dict:
    """Returns the arguments of subprocess for another user."""
    return {"user": user, "group": pwd.getpwnam(user).pw_gid, "extra_groups": []} if user else {}


class Process:
    """A program that runs in the background. The kernel kills it when the test dies."""

    def __init__(self, command: Sequence[str], log: pathlib.Path, environment: Mapping[str, str], user: str | None = None):
        self.command = list(command)
        self.log = log
        self.environment = environment
        self.user = user
        self.process: subprocess.Popen | None = None

    def start(self) -> None:
        """Starts the program. Call it in the main thread: the kernel kills the program when the calling thread ends."""
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                self.command, env=self.environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd="/",
                start_new_session=True, preexec_fn=die_with_parent, **_as(self.user))

    def running(self) -> bool:
        """Returns whether the program runs."""
        return self.process is not None and self.process.poll() is None

    def kill(self) -> None:
        """Kills the program and all that it started with SIGKILL."""
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def stop(self, word: signal.Signals = signal.SIGTERM, patience: float = 20) -> None:
        """Asks the program to end, and kills it if it does not."""
        if self.process and self.process.poll() is None:
            self.process.send_signal(word)
            try:
                self.process.wait(patience)
            except subprocess.TimeoutExpired:
                self.kill()

    def until(self, what: str, probe: Callable[[], bool], patience: float = 60) -> None:
        """Waits until the program is ready."""
        until(what, probe, patience, lambda: self.running() or self.fail(f"ended before {what}"))

    def fail(self, reason: str) -> bool:
        """Raises an error with the end of the log."""
        words = self.log.read_text(errors="replace")[-2000:]
        raise AssertionError(f"{pathlib.Path(self.command[0]).name} {reason}:\n{words}")


def until(what: str, probe: Callable[[], bool], patience: float = 60, check: Callable[[], object] = lambda: None,
          pause: float = 0.05) -> float:
    """Waits until `probe` returns true. Returns the seconds."""
    begun = time.monotonic()
    while not probe():
        check()
        if time.monotonic() - begun > patience:
            raise AssertionError(f"waited {patience:.0f} s for {what}")
        time.sleep(pause)
    return time.monotonic() - begun
