#!/usr/bin/env python3
"""Measures what `holdall bench compare` cannot, on six volumes with two parity shards, and prints the results as JSON.

    shards.py PROGRAM DIRECTORY [--rounds N] [--seconds S] [--quick]

- Reads of the same objects with all volumes and with two missing ones, from the page cache and from the disk.
- The number of volumes that a range of 4 KiB reads.
- The memory of the server during 500 uploads at once.
"""

import argparse
import concurrent.futures
import ctypes
import json
import os
import pathlib
import random
import re
import socket
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any

sys.path.insert(1, str(pathlib.Path(__file__).resolve().parents[1] / "conformance/drills"))

import server as holdall
from s3 import Client

MIB = 1 << 20
VOLUMES, PARITY = 6, 2
BUCKET = "shards"
# Size of the objects, and the number of connections that read them.
READS = ((MIB, 16), (16 * MIB, 4))
RANGE_BYTES, RANGES = 4096, 200
# Each upload has two complete stripes.
UPLOADS, UPLOAD_BYTES, BUDGET_MIB = 500, 4 * MIB, 256

IN_ACCESS, IN_OPEN = 0x1, 0x20
EVENT = struct.Struct("iIII")


class Deployment:
    """A server with parity and without a read cache, so that every read uses the shards."""

    def __init__(self, program: str, directory: pathlib.Path) -> None:
        self.volumes = [directory / f"volume{number}" for number in range(VOLUMES)]
        for volume in self.volumes:
            volume.mkdir(parents=True)
        self.server = holdall.Server(program, list(map(str, self.volumes)), str(directory / "server.log"))
        self.server.settings = {"HOLDALL_PARITY": str(PARITY), "HOLDALL_READ_CACHE": "0"}
        self.missing: list[pathlib.Path] = []
        self.block = random.Random(1).randbytes(READS[-1][0] + MIB)

    def restart(self, missing: list[pathlib.Path]) -> None:
        """Starts the server again, with empty directories in the place of these volumes."""
        self.server.stop()
        for volume in self.missing:
            volume.rmdir()
            volume.with_suffix(".away").rename(volume)
        for volume in missing:
            volume.rename(volume.with_suffix(".away"))
            volume.mkdir()
        self.missing = missing
        self.server.start()

    def connect(self) -> Client:
        """Returns a new client."""
        return Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)

    def connect_admin(self) -> Client:
        """Returns a new client of the admin listener."""
        return Client(self.server.admin_port, holdall.ACCESS_KEY, holdall.SECRET_KEY)

    def body(self, size: int, number: int) -> bytes:
        """Returns the content of an object."""
        return self.block[number:number + size]

    def files(self) -> Iterator[pathlib.Path]:
        """Yields all part files."""
        for volume in self.volumes:
            yield from volume.glob("blobs/*/*")

    def evict(self) -> None:
        """Removes the part files from the page cache, and no other files of the machine."""
        for path in self.files():
            with path.open("rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def counters(self) -> tuple[float, int, float]:
        """Returns the CPU seconds of the server, the bytes that it has read from disks, and those that it has decoded."""
        process = pathlib.Path(f"/proc/{self.server.process.pid}")
        fields = (process / "stat").read_text(encoding="ascii").rpartition(")")[2].split()
        read = re.findall(r"^read_bytes: (\d+)", (process / "io").read_text(encoding="ascii"), re.MULTILINE)
        metrics = request(self.connect_admin(), "GET", "/metrics")
        decoded = re.findall(r"^holdall_decoded_bytes_total\S* (\S+)", metrics.decode(), re.MULTILINE)
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK"), int(read[0]), sum(map(float, decoded))

    def memory_mib(self, field: str) -> float:
        """Returns a figure of the server's memory: VmRSS now, or VmHWM at its peak."""
        status = pathlib.Path(f"/proc/{self.server.process.pid}/status").read_text(encoding="ascii")
        return int(re.findall(rf"{field}:\s+(\d+)", status)[0]) / 1024


def request(client: Client, method: str, path: str, body: bytes = b"", headers: dict[str, str] | None = None) -> bytes:
    """Sends a request that must succeed, and returns the body of the reply."""
    status, _, reply = client.request(method, path, body=body, headers=headers)
    if status >= 300:
        raise AssertionError(f"{method} {path}: {status} {reply[:300]!r}")
    return bytes(reply)


def path_of(size: int, number: int) -> str:
    """Returns the path of an object."""
    return f"/{BUCKET}/{size}/{number}"


def drop_replies(connection: socket.socket, heads: Iterator[bytes], size: int) -> None:
    """Sends requests until none is left. The kernel drops the bodies of the replies, so the client needs little CPU time."""
    unused = bytearray(MIB)
    for head in heads:
        connection.sendall(head)
        begin = b""
        while b"\r\n\r\n" not in begin:
            begin += connection.recv(4096) or sys.exit("the server has closed a connection")
        if not begin.startswith(b"HTTP/1.1 200"):
            raise AssertionError(begin[:600])
        left = size - len(begin.partition(b"\r\n\r\n")[2])
        while left:
            left -= connection.recv_into(unused, min(left, MIB), socket.MSG_TRUNC | socket.MSG_WAITALL) or sys.exit("a reply is cut")


def measure_reads(deployment: Deployment, workload: tuple[int, int], count: int, is_cold: bool, seconds: float) -> dict[str, float]:
    """Reads each object once in each pass, until the passes have taken `seconds`."""
    size, connections = workload
    signer = deployment.connect()
    heads = ["".join([f"GET {path} HTTP/1.1\r\n", *(f"{name}: {value}\r\n" for name, value in signer.signed("GET", path, b"").items()),
                      "\r\n"]).encode() for path in (path_of(size, number) for number in range(count))]
    sockets = [socket.create_connection(("127.0.0.1", deployment.server.port)) for _ in range(connections)]
    before, elapsed, reads = deployment.counters(), 0.0, 0
    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        while elapsed < seconds:
            if is_cold:
                deployment.evict()
            begun, waiting = time.monotonic(), iter(heads)
            for done in [pool.submit(drop_replies, connection, waiting, size) for connection in sockets]:
                done.result()
            elapsed += time.monotonic() - begun
            reads += count
    for connection in sockets:
        connection.close()
    cpu, from_disk, decoded = (after - earlier for after, earlier in zip(deployment.counters(), before))
    return {"rate": reads / elapsed, "cpu_us": cpu / reads * 1e6, "from_disk": from_disk / reads / size, "decoded": decoded / reads / size}


def compare_reads(deployment: Deployment, counts: dict[int, int], rounds: int, seconds: float) -> list[dict[str, Any]]:
    """Measures reads with all volumes and without two, in turn. Each round misses another pair. Returns the medians."""
    samples: dict[tuple[tuple[int, int], bool], dict[str, list[dict[str, float]]]] = {}
    for number in range(rounds):
        pair = [deployment.volumes[(PARITY * number + index) % VOLUMES] for index in range(PARITY)]
        for state, missing in (("healthy", []), ("degraded", pair)):
            deployment.restart(missing)
            client = deployment.connect()
            for workload in READS:
                size = workload[0]
                # This also fills the page cache.
                for index in range(counts[size]):
                    if request(client, "GET", path_of(size, index)) != deployment.body(size, index):
                        raise AssertionError(f"{path_of(size, index)} has wrong bytes without {missing}")
                for is_cold in (False, True):
                    sample = measure_reads(deployment, workload, counts[size], is_cold, seconds)
                    samples.setdefault((workload, is_cold), {}).setdefault(state, []).append(sample)
    return [{"size": size, "connections": connections, "is_cold": is_cold}
            | {state: {name: statistics.median(one[name] for one in found) for name in found[0]} for state, found in states.items()}
            for ((size, connections), is_cold), states in samples.items()]


def count_volumes_of_ranges(deployment: Deployment, count: int) -> list[int]:
    """Reads aligned ranges. Returns for each one the number of volumes on which the server opened or read a part file."""
    deployment.restart([])
    libc = ctypes.CDLL(None)
    watcher = libc.inotify_init1(os.O_NONBLOCK)
    volume_of = {libc.inotify_add_watch(watcher, bytes(directory), IN_ACCESS | IN_OPEN): directory.parents[1]
                 for directory in {path.parent for path in deployment.files()}}
    if watcher < 0 or -1 in volume_of:
        raise OSError("inotify cannot watch the volumes")
    client, source, size, numbers = deployment.connect(), random.Random(2), READS[-1][0], []
    with open(watcher, "rb", buffering=0) as events:
        for _ in range(RANGES):
            index, at = source.randrange(count), source.randrange(0, size, RANGE_BYTES)
            reply = request(client, "GET", path_of(size, index), headers={"range": f"bytes={at}-{at + RANGE_BYTES - 1}"})
            if reply != deployment.block[index + at:index + at + RANGE_BYTES]:
                raise AssertionError(f"the range at {at} of {path_of(size, index)} has wrong bytes")
            # A read ahead could come after the reply.
            time.sleep(0.005)
            numbers.append(len({volume_of[watch] for watch in watches_with_files(events.read(MIB) or b"")}))
    return numbers


def watches_with_files(events: bytes) -> Iterator[int]:
    """Yields the watch of each event of inotify that is about a file, and not about the directory itself."""
    at = 0
    while at < len(events):
        watch, _, _, name_length = EVENT.unpack_from(events, at)
        at += EVENT.size + name_length
        if name_length:
            yield watch


def measure_memory(deployment: Deployment, seconds: float) -> dict[str, Any]:
    """Runs many uploads at once with a small budget."""
    deployment.server.settings["HOLDALL_MEMORY_BUDGET"] = f"{BUDGET_MIB}MiB"
    deployment.restart([])
    idle, report = deployment.memory_mib("VmRSS"), pathlib.Path(f"{deployment.server.log}.json")
    # The exit code is not zero if an upload was refused. The report counts them.
    subprocess.run(
        [deployment.server.program, "bench", "put", "--endpoint", f"http://127.0.0.1:{deployment.server.port}", "--size",
         str(UPLOAD_BYTES), "--concurrency", str(UPLOADS), "--duration", f"{seconds:.0f}s", "--warm-up", "0s", "--keep", "--quiet",
         "--bucket", "uploads", "--json", str(report)], stdout=subprocess.DEVNULL, check=False,
        env={**holdall.environment(), "AWS_ACCESS_KEY_ID": holdall.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": holdall.SECRET_KEY})
    run = json.loads(report.read_text(encoding="utf-8"))
    # The report lacks the uploads that ended after its window.
    completed = len(deployment.connect().list("uploads"))
    return {"uploads": UPLOADS, "size": UPLOAD_BYTES, "budget_mib": BUDGET_MIB, "idle_mib": idle,
            "peak_mib": deployment.memory_mib("VmHWM"), "completed": completed, "errors": run["errors"]}


def main() -> None:
    """Runs all measurements."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("program")
    parser.add_argument("directory", type=pathlib.Path, help="a new directory for the volumes, which the caller deletes")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2, help="length of each measurement of reads")
    parser.add_argument("--quick", action="store_true", help="little data; this only tests the script")
    arguments = parser.parse_args()
    counts = {size: (32 if arguments.quick else 256) * MIB // size for size, _ in READS}
    deployment = Deployment(arguments.program, arguments.directory)
    try:
        deployment.restart([])
        # The scrub would read the same files.
        request(deployment.connect_admin(), "POST", "/admin/v1/jobs/scrub/pause")
        client = deployment.connect()
        request(client, "PUT", f"/{BUCKET}")
        for size, count in counts.items():
            for number in range(count):
                request(client, "PUT", path_of(size, number), deployment.body(size, number))
        results = {"rounds": arguments.rounds, "seconds": arguments.seconds,
                   "reads": compare_reads(deployment, counts, arguments.rounds, arguments.seconds)}
        touched = count_volumes_of_ranges(deployment, counts[READS[-1][0]])
        results["ranges_by_volumes"] = {number: touched.count(number) for number in sorted(set(touched))}
        results["memory"] = measure_memory(deployment, 2 if arguments.quick else 10)
    finally:
        deployment.server.kill()
    print(json.dumps(results, indent=1))


if __name__ == "__main__":
    main()
