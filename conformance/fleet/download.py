#!/usr/bin/env python3
"""Compares a download through a server with `aws s3 cp` directly from its part store, which is MinIO behind a delay.

    conformance/fleet/download.py                   1 GiB, 20 ms
    conformance/fleet/download.py --mebibytes 64    a quick look

The object is uploaded once in one PUT and once by aws-cli, in parts of 8 MiB. Each is downloaded with one GET, and by aws-cli
in ranges of 8 MiB. The server is restarted before each download, so that its caches are empty. The exit code is 1 if a download
has less than 80 % of the direct rate, or requests a stored piece twice.

The delay is added to each request, and the responses pass at full speed. So it has no effect on the windows of TCP.
Everything shares one machine: compare the rates of one run, and not runs with each other.
"""

import argparse
import collections
import contextlib
import dataclasses
import fcntl
import filecmp
import os
import pathlib
import secrets
import shutil
import socket
import statistics
import tempfile
import threading
import time
from collections.abc import Callable

from postgres import Postgres
from process import Process
from process import Unavailable
from process import die_with_parent
from process import exit_with
from process import run

import server as holdall
from s3 import Client
from s3 import Interrupted

MIB = 1 << 20
RATIO_MIN = 0.8
CLIENTS = pathlib.Path(os.environ.get("HOLDALL_CACHE", pathlib.Path.home() / ".cache" / "holdall")) / "clients"


def program(name: str, package: str) -> str:
    """Returns the path of a program that `setup/clients.sh` installs."""
    found = shutil.which(name, path=f"{CLIENTS / package / 'bin'}:{os.environ['PATH']}")
    if not found:
        raise Unavailable(f"{name} is not installed: run setup/clients.sh replication")
    return found


def client(port: int) -> Client:
    """Returns a new client of the server on this port."""
    return Client(port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=600)


def create_bucket(port: int, name: str) -> bool:
    """Returns whether the server has created the bucket."""
    try:
        return bool(client(port).request("PUT", f"/{name}")[0] == 200)
    except Interrupted:
        return False


class Relay:
    """Passes TCP connections on to a port, and delays and counts the requests that read."""

    def __init__(self, target: int, delay: float):
        self.target = target
        self.delay = delay
        self.port: int = holdall.free_port()
        self.paths: list[str] = []
        self.listener = socket.create_server(("127.0.0.1", self.port), backlog=256)
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            threading.Thread(target=self._serve, args=(self.listener.accept()[0],), daemon=True).start()

    def _serve(self, near: socket.socket) -> None:
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.target)) as far:
            for end in (near, far):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            responses = threading.Thread(target=self._pass_responses, args=(far, near), daemon=True)
            responses.start()
            with contextlib.suppress(OSError):
                while sent := near.recv(MIB):
                    if sent.startswith((b"GET /", b"HEAD /")):
                        self.paths.append(sent.split(b" ", 2)[1].decode())
                        time.sleep(self.delay)
                    far.sendall(sent)
            far.shutdown(socket.SHUT_RDWR)
            responses.join()

    @staticmethod
    def _pass_responses(far: socket.socket, near: socket.socket) -> None:
        """Moves the bytes inside the kernel, so that the relay takes little of the processors."""
        out, into = os.pipe()
        with contextlib.suppress(OSError):
            fcntl.fcntl(into, fcntl.F_SETPIPE_SZ, MIB)
        with contextlib.suppress(OSError):
            while count := os.splice(far.fileno(), into, MIB):
                while count:
                    count -= os.splice(out, near.fileno(), count)
        with contextlib.suppress(OSError):
            near.shutdown(socket.SHUT_RDWR)
        os.close(out)
        os.close(into)


@dataclasses.dataclass
class Figures:
    """The measurements of one kind of download, one for each round."""

    seconds: list[float] = dataclasses.field(default_factory=list)
    cpu_seconds: list[float] = dataclasses.field(default_factory=list)
    requests: list[int] = dataclasses.field(default_factory=list)
    pieces: int = 0
    repeated: int = 0


class Bench:
    """A server with PostgreSQL and MinIO, and a file to transfer."""

    def __init__(self, folder: pathlib.Path, ends: contextlib.ExitStack, delay: float):
        self.original, self.copy = folder / "original", folder / "copy"
        self.aws = program("aws", "python")
        self.environment = {
            "PATH": os.environ["PATH"], "HOME": str(folder), "AWS_DEFAULT_REGION": "us-east-1", "MINIO_UPDATE": "off",
            "AWS_ACCESS_KEY_ID": holdall.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": holdall.SECRET_KEY,
            "MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY,
        }
        self.store_port: int = holdall.free_port()
        command = [program("minio", "minio"), "server", "--address", f"127.0.0.1:{self.store_port}", str(folder / "minio")]
        store = Process(command, folder / "minio.log", {**self.environment, "MINIO_BROWSER": "off"})
        ends.callback(store.kill)
        store.start()
        store.until("MinIO answers", lambda: create_bucket(self.store_port, "parts"))
        database = Postgres(folder)
        ends.callback(database.stop)
        database.start()
        self.relay = Relay(self.store_port, delay)
        self.server = holdall.Server(holdall.binary(), [], str(folder / "server.log"))
        self.server.settings = {
            "HOLDALL_MASTER_KEY": secrets.token_hex(32), "HOLDALL_ENGINES_METADATA": database.url,
            "HOLDALL_ENGINES_PARTS": f"s3+http://parts@127.0.0.1:{self.relay.port}/holdall",
            "HOLDALL_ENGINES_ACCESS_KEY": holdall.ACCESS_KEY, "HOLDALL_ENGINES_SECRET_KEY": holdall.SECRET_KEY,
        }
        self.server.before = die_with_parent
        ends.callback(self.server.kill)
        self.server.start()
        if not (create_bucket(self.server.port, "files") and create_bucket(self.store_port, "files")):
            raise AssertionError("the buckets cannot be created")

    def aws_copy(self, port: int, source: object, target: object) -> None:
        """Runs `aws s3 cp` with its defaults."""
        run([self.aws, "--endpoint-url", f"http://127.0.0.1:{port}", "s3", "cp", "--only-show-errors", str(source), str(target)],
            self.environment, patience=1800)

    def upload(self, key: str) -> set[str]:
        """Uploads the file through the server. Returns the paths of its pieces in the store."""
        before = set(client(self.store_port).list("parts"))
        if key == "aws-cli":
            self.aws_copy(self.server.port, self.original, f"s3://files/{key}")
        elif (status := client(self.server.port).request("PUT", f"/files/{key}", body=self.original.read_bytes())[0]) != 200:
            raise AssertionError(f"PUT: {status}")
        return {f"/parts/{name}" for name, size, _ in set(client(self.store_port).list("parts")) - before if size > 4096}

    def get(self, key: str) -> None:
        """Downloads an object from the server with one GET."""
        reader = client(self.server.port)
        reader.connection.request("GET", f"/files/{key}", headers=reader.signed("GET", f"/files/{key}", b""))
        with open(self.copy, "wb") as copy:
            shutil.copyfileobj(reader.connection.getresponse(), copy, MIB)

    def cpu_seconds(self) -> float:
        """Returns the CPU time that the server has used."""
        assert self.server.process is not None
        fields = pathlib.Path(f"/proc/{self.server.process.pid}/stat").read_text(encoding="ascii").rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def measure(self, download: Callable[[], None], pieces: set[str], figures: Figures) -> None:
        """Runs a download, checks its bytes, and adds its figures."""
        self.server.stop()
        self.server.start()
        self.relay.paths.clear()
        cpu, begun = self.cpu_seconds(), time.monotonic()
        download()
        figures.seconds.append(time.monotonic() - begun)
        figures.cpu_seconds.append(self.cpu_seconds() - cpu)
        figures.requests.append(len(self.relay.paths))
        counts = collections.Counter(path for path in self.relay.paths if path in pieces)
        figures.pieces, figures.repeated = len(pieces), max(figures.repeated, counts.total() - len(counts))
        if not filecmp.cmp(self.original, self.copy, shallow=False):
            raise AssertionError("the download differs from the upload")
        self.copy.unlink()


def compare(bench: Bench, mebibytes: int, rounds: int) -> dict[str, Figures]:
    """Uploads the objects, and downloads them in turn. The first result is that of the direct download."""
    with open(bench.original, "wb") as original:
        original.writelines(os.urandom(MIB) for _ in range(mebibytes))
    bench.aws_copy(bench.store_port, bench.original, "s3://files/direct")
    one, many, port = bench.upload("put"), bench.upload("aws-cli"), bench.server.port
    os.sync()
    downloads: dict[str, tuple[Callable[[], None], set[str]]] = {
        "directly, by aws-cli": (lambda: bench.aws_copy(bench.relay.port, "s3://files/direct", bench.copy), set()),
        "one PUT, one GET": (lambda: bench.get("put"), one),
        "one PUT, by aws-cli": (lambda: bench.aws_copy(port, "s3://files/put", bench.copy), one),
        "in parts, one GET": (lambda: bench.get("aws-cli"), many),
        "in parts, by aws-cli": (lambda: bench.aws_copy(port, "s3://files/aws-cli", bench.copy), many),
    }
    results = {name: Figures() for name in downloads}
    for _ in range(rounds):
        for name, (download, pieces) in downloads.items():
            bench.measure(download, pieces, results[name])
    return results


def report(results: dict[str, Figures], mebibytes: int) -> bool:
    """Prints the medians of the times, and the highest counts. Returns whether all downloads are within the bounds."""
    direct, is_good = statistics.median(next(iter(results.values())).seconds), True
    print(f"{'':22} {'MiB/s':>6} {'ratio':>6} {'CPU of the server':>18} {'requests':>9} {'pieces':>7} {'repeated':>9}")
    for name, figures in results.items():
        seconds = statistics.median(figures.seconds)
        has_passed = direct / seconds >= RATIO_MIN and figures.repeated == 0
        is_good &= has_passed
        print(f"{name:22} {mebibytes / seconds:6.0f} {direct / seconds:6.2f} {statistics.median(figures.cpu_seconds):16.2f} s "
              f"{max(figures.requests):9} {figures.pieces:7} {figures.repeated:9}{'' if has_passed else '  FAILED'}")
    return is_good


def main() -> int:
    """Runs the measurement."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mebibytes", type=int, default=1024, help="size of the object")
    parser.add_argument("--delay", type=float, default=20, help="delay of each request to the store in milliseconds")
    parser.add_argument("--rounds", type=int, default=3, help="number of downloads of each kind")
    chosen = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="holdall-download-") as name, contextlib.ExitStack() as ends:
        folder = pathlib.Path(name)
        folder.chmod(0o711)  # PostgreSQL runs as another user, in a folder below
        results = compare(Bench(folder, ends, chosen.delay / 1000), chosen.mebibytes, chosen.rounds)
    print(f"{chosen.mebibytes} MiB, {chosen.delay:g} ms to the store, {chosen.rounds} rounds, {holdall.binary()}")
    return 0 if report(results, chosen.mebibytes) else 1


if __name__ == "__main__":
    exit_with(main)
