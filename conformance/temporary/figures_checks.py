"""Prints what a start costs, for Holdall, MinIO and moto in one run. Use a release build.

A server counts as ready when it has answered ListBuckets. The figures are medians, and the three servers take turns.
"""

import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from launch import CLIENTS
from launch import HOLDALL
from launch import ROOT
from launch import Words
from launch import bare
from launch import bytes_on_disk
from launch import http
from launch import main
from launch import scenario
from launch import started
from launch import true
from launch import wait_until

sys.path.insert(0, str(ROOT / "conformance" / "drills"))

from server import free_port

ROUNDS = 9
MIB = 1 << 20
USER, PASSWORD = "tester", "tester-secret"

SERVERS: dict[str, Callable[[int, Path], Words]] = {
    "Holdall": lambda port, _: [HOLDALL, "serve", "--temporary", f"--address=127.0.0.1:{port}"],
    "MinIO": lambda port, folder: [CLIENTS / "minio" / "bin" / "minio", "server", f"--address=127.0.0.1:{port}",
                                   f"--console-address=127.0.0.1:{free_port()}", folder / "data"],
    "moto": lambda port, _: [CLIENTS / "moto_server" / "bin" / "moto_server", "--port", str(port)],
}


class Cost(NamedTuple):
    wall_ms: float
    cpu_ms: float
    memory_mib: float
    disk_mib: float


def answers(port: int) -> bool:
    request = AWSRequest("GET", f"http://127.0.0.1:{port}/")
    S3SigV4Auth(Credentials(USER, PASSWORD), "s3", "us-east-1").add_auth(request)
    try:
        return bool(http("GET", request.url, headers=dict(request.headers))[0] == 200)
    except OSError:
        return False


def measure(name: str) -> Cost:
    with tempfile.TemporaryDirectory(dir="/var/tmp") as place:
        folder, port = Path(place), free_port()
        keys = {"MINIO_ROOT_USER": USER, "MINIO_ROOT_PASSWORD": PASSWORD, "MINIO_UPDATE": "off"}
        if name == "Holdall":
            keys = {"HOLDALL_ACCESS_KEY": USER, "HOLDALL_SECRET_KEY": PASSWORD}
        begin = time.monotonic()
        with started(SERVERS[name](port, folder), bare(folder, **keys)) as server:
            wait_until(lambda: answers(port), f"{name} answers")
            wall = time.monotonic() - begin
            # The clock of a process (clock_getcpuclockid) includes its threads that have ended.
            cpu = time.clock_gettime((~server.pid << 3) | 2)
            status = dict(line.split(":", 1) for line in Path(f"/proc/{server.pid}/status").read_text().splitlines())
            return Cost(wall * 1000, cpu * 1000, int(status["VmHWM"].split()[0]) / 1024, bytes_on_disk(folder) / MIB)


@scenario("a start is cheaper than that of MinIO and of moto")
def figures(_: Path) -> None:
    rounds = [{name: measure(name) for name in SERVERS} for _ in range(ROUNDS)]
    medians = {name: Cost(*map(statistics.median, zip(*(costs[name] for costs in rounds)))) for name in SERVERS}
    for name, cost in medians.items():
        row = f"| {name} | {cost.wall_ms:,.0f} ms | {cost.cpu_ms:,.0f} ms | {cost.memory_mib:.0f} MiB | {cost.disk_mib:.2f} MiB |"
        print(row, file=sys.__stdout__)
    ours = medians.pop("Holdall")
    true(all(ours.cpu_ms < other.cpu_ms and ours.memory_mib < other.memory_mib for other in medians.values()), "the order")
    true(ours.memory_mib < 40 and ours.disk_mib < 1, f"the bounds: {ours}")


if __name__ == "__main__":
    main("temporary/figures", None)
