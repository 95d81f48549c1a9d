"""The server under test, as a process that a drill can start and kill."""

import contextlib
import errno
import http.client
import os
import pathlib
import random
import signal
import socket
import subprocess
import time

ACCESS_KEY = "drill"
SECRET_KEY = "drill-secret-key"

_reservations: list[socket.socket] = []


def binary():
    """Returns $HOLDALL_BIN, or the newest build of this checkout."""
    if os.environ.get("HOLDALL_BIN"):
        return os.environ["HOLDALL_BIN"]
    root = pathlib.Path(__file__).resolve().parents[2]
    target = pathlib.Path(os.environ.get("CARGO_TARGET_DIR", root / "target"))
    built = [target / profile / "holdall" for profile in ("release", "quick", "debug")]
    built = [path for path in built if path.exists()]
    if not built:
        raise SystemExit(f"no server in {target}: build one, or set HOLDALL_BIN")
    return str(max(built, key=lambda path: path.stat().st_mtime))


def free_port():
    """Returns a loopback port that stays free for this process, also while its server restarts.

    The port is below the range from which Linux chooses by itself. Other tests skip it, because this process holds an
    abstract socket with its number.
    """
    while True:
        port = random.SystemRandom().randrange(10_000, 30_000)
        reservation = socket.socket(socket.AF_UNIX)
        try:
            reservation.bind(f"\0holdall-port-{port}")
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
        except OSError as error:
            reservation.close()
            if error.errno != errno.EADDRINUSE:
                raise
        else:
            _reservations.append(reservation)
            return port


def environment():
    """Returns the environment with the credentials of the drill, and without any other settings of the server."""
    others = {name: value for name, value in os.environ.items() if not name.startswith("HOLDALL_")}
    own = {"HOLDALL_ACCESS_KEY": ACCESS_KEY, "HOLDALL_SECRET_KEY": SECRET_KEY, "HOLDALL_CONSOLE_ADDRESS": "off"}
    return {**others, **own}


class Server:
    """A process of `holdall serve` with the given volumes."""

    process: subprocess.Popen  # None until the first start

    def __init__(self, program, volumes, log):
        self.program = program
        self.volumes = volumes
        self.log = log
        self.port = free_port()
        self.admin_port = free_port()
        self.process = None
        self.options = []  # more words of the command line
        self.settings = {}  # more variables
        self.wrapper = []  # a command that runs it, such as strace
        self.before = None  # called in the child before the server is there
        self.files = []  # numbers of open files that it inherits

    def start(self, patience=30.0, health="ready"):
        """Starts the server and waits until it is ready, or until it has another health. Returns the seconds."""
        started = time.monotonic()
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [*self.wrapper, self.program, "serve", *self.volumes, "--address", f"127.0.0.1:{self.port}",
                 "--admin-address", f"127.0.0.1:{self.admin_port}", *self.options],
                env={**environment(), "HOLDALL_STATE_DIRECTORY": f"{self.log}.state", **self.settings},
                stdout=log, stderr=log, start_new_session=True, preexec_fn=self.before, pass_fds=self.files,
            )
        while not self.has(health):
            if self.process.poll() is not None:
                raise AssertionError(f"the server ended with {self.process.returncode}:\n{self.last_words()[-900:]}")
            if time.monotonic() - started > patience:
                raise AssertionError(f"the server is not ready after {patience} s:\n{self.last_words()}")
            time.sleep(0.005)
        return time.monotonic() - started

    def kill(self):
        """Kills the process with SIGKILL and waits for its end."""
        if self.process and self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)  # with what runs it, such as strace
        if self.process:
            self.process.wait()
        if self.wrapper:
            self._until_free()

    def _until_free(self):
        """Waits until the ports are free. The wrapper has ended, but the server may still be closing its files."""
        end = time.monotonic() + 10
        for port in (self.port, self.admin_port):
            while time.monotonic() < end:
                with socket.socket() as probe:
                    probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                    with contextlib.suppress(OSError):
                        probe.bind(("127.0.0.1", port))
                        probe.listen()
                        break
                time.sleep(0.01)

    def stop(self, patience=60.0):
        """Sends SIGTERM and waits for the end of the process. Returns its exit code; None if it had to be killed."""
        if not self.process:
            return 0
        self.process.terminate()
        try:
            return self.process.wait(patience)
        except subprocess.TimeoutExpired:
            self.kill()
            return None

    def running(self):
        """Returns whether the process is running."""
        return self.process is not None and self.process.poll() is None

    def last_words(self):
        """Returns the end of the server's log."""
        return pathlib.Path(self.log).read_text(errors="replace")[-3000:]

    def has(self, health):
        """Returns whether the server answers a health check: `live` or `ready`."""
        connection = http.client.HTTPConnection("127.0.0.1", self.admin_port, timeout=1)
        try:
            connection.request("GET", f"/health/{health}")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()
