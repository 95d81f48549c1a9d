"""The server under its memory cap, the counters of its process, and another user who reads a small object.

The cap applies to the RSS. A cgroup would need privileges. A limit on the data segment counts address space that the server never
touches, such as the four stacks of 64 MiB for Select, and so ends a server with 200 MiB of RSS. It only serves as a safety net.
"""

import contextlib
import dataclasses
import glob
import multiprocessing
import os
import pathlib
import re
import resource
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from multiprocessing.connection import Connection

from wire import KIB
from wire import MIB
from wire import Key
from wire import Listener

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parents[1] / "drills"))

from ground import die_with_parent

from s3 import Client
from s3 import Interrupted
from server import Server
from server import free_port

# Seconds between two requests of the other user.
PAUSE = 0.02

# Seconds between two looks at the peak RSS. The kernel records the peak, so a short one cannot hide.
WATCH_SECONDS = 0.05


def confine(cap: int) -> None:
    """Limits the data segment, so that a server cannot exhaust the machine between two looks at its RSS."""
    die_with_parent()
    resource.setrlimit(resource.RLIMIT_DATA, (8 * cap, 8 * cap))
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


def family(pid: int) -> list[int]:
    """Returns a process and its living descendants."""
    children: list[bytes] = []
    for path in glob.glob(f"/proc/{pid}/task/*"):
        with contextlib.suppress(OSError), open(f"{path}/children", "rb", buffering=0) as file:
            children += file.read().split()
    return [pid, *(member for child in children for member in family(int(child)))]


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of a process and of its children that have ended."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    # Linux derives the id of a process's CPU clock from its pid. That clock is finer than the ticks in `stat`.
    return time.clock_gettime(~pid << 3 | 2) + (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


@dataclasses.dataclass(frozen=True)
class Usage:
    """RSS and its peak in bytes, and CPU time in seconds. A server that has died has no RSS."""

    memory: int
    peak: int
    cpu: float


class CappedServer:
    """A server with open registration and limited memory."""

    def __init__(self, program: str, folder: pathlib.Path, cap: int) -> None:
        self.cap = cap
        self.server = Server(program, [str(folder / "data")], str(folder / "log"))
        self.ports = {Listener.S3: self.server.port, Listener.ADMIN: self.server.admin_port, Listener.CONSOLE: free_port()}
        self.server.before = lambda: confine(cap)
        # The default budget and the number of workers depend on the machine. These values fit one with 512 MiB.
        self.server.settings = {
            "HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{self.ports[Listener.CONSOLE]}",
            "HOLDALL_REGISTRATION": "true",
            "HOLDALL_HOME_QUOTA": "100GiB",
            "HOLDALL_MEMORY_BUDGET": "128MiB",
            "HOLDALL_WORKERS": "2",
            "RUST_BACKTRACE": "0",
        }
        self.fatal_peak = 0

    @property
    def process(self) -> subprocess.Popen[bytes]:
        """Returns the process of the server."""
        process: subprocess.Popen[bytes] | None = self.server.process
        assert process
        return process

    def restart(self) -> None:
        """Starts the server. If it runs, this kills it first."""
        self.server.kill()
        self.server.start(patience=120)
        self.fatal_peak = 0

    def usage(self) -> Usage:
        """Returns the counters of the server with its children."""
        memory = peak = 0
        cpu = 0.0
        for pid in family(self.process.pid):
            with contextlib.suppress(OSError):
                sizes = dict(re.findall(r"(Vm\w+):\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text()))
                memory, peak = memory + int(sizes.get("VmRSS", 0)) * KIB, peak + int(sizes.get("VmHWM", 0)) * KIB
                cpu += cpu_seconds(pid)
        return Usage(memory, peak, cpu)

    def reset_peak(self) -> None:
        """Sets the peak to the present RSS."""
        for pid in family(self.process.pid):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")

    def comes_to_rest(self, patience: float) -> bool:
        """Waits until the server uses almost no CPU time. Returns whether this has happened."""
        deadline = time.monotonic() + patience
        while time.monotonic() < deadline:
            before = self.usage().cpu
            time.sleep(0.05)
            if self.usage().cpu - before < 0.01:
                return True
        return False

    @contextlib.contextmanager
    def under_cap(self) -> Iterator[None]:
        """Kills the server if its RSS passes the cap meanwhile, as the kernel does in a container."""
        has_ended = threading.Event()

        def watch() -> None:
            while not has_ended.wait(WATCH_SECONDS):
                if (peak := self.usage().peak) > self.cap:
                    self.fatal_peak = peak
                    self.server.kill()

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            yield
        finally:
            has_ended.set()
            watcher.join()

    def cause_of_death(self) -> str:
        """Returns why the server has ended."""
        if self.fatal_peak:
            return f"it passed the cap and was killed at {self.fatal_peak // MIB} MiB"
        causes = re.findall(r".*(?:memory allocation of|panicked|overflowed its stack).*", self.server.last_words())
        return f"exit code {self.process.wait()}, {causes[-1][:200] if causes else 'and the log names no cause'}"


def timed_read(client: Client, key: Key, path: str) -> float | None:
    """Returns the seconds of one GET, or None if it fails."""
    begun = time.monotonic()
    try:
        status, _, _ = client.request("GET", path, headers={"x-amz-security-token": key.token})
    except Interrupted:
        return None
    return time.monotonic() - begun if status == 200 else None


def read_on_demand(orders: Connection, port: int, key: Key, path: str) -> None:
    """Repeats a GET from one order to the next, and then sends the times."""
    die_with_parent()
    while orders.recv():
        times: list[float | None] = []
        while not times or not orders.poll(PAUSE):
            # The server gives each connection to one worker. New connections reach all workers.
            client = Client(port, key.id, key.secret, timeout=60)
            times.append(timed_read(client, key, path))
            client.connection.close()
        orders.recv()
        orders.send(times)


class Bystander:
    """Another user. It has its own process, so that the threads of the load do not delay it."""

    def __init__(self, port: int, key: Key, path: str) -> None:
        self.orders, theirs = multiprocessing.Pipe()
        multiprocessing.get_context("fork").Process(target=read_on_demand, args=(theirs, port, key, path), daemon=True).start()

    def begin(self) -> None:
        """Starts the requests."""
        self.orders.send(True)

    def end(self) -> list[float | None]:
        """Stops the requests, and returns the seconds of each. None stands for a failure."""
        self.orders.send(True)
        times: list[float | None] = self.orders.recv()
        return times
