#!/usr/bin/env python3
"""Measures how much content fits on disks: fills small file systems through S3 until 507, and stores logs beside MinIO.

    conformance/drills/capacity.py                  all tests
    conformance/drills/capacity.py --only unequal   those whose name contains the word

The disks are tmpfs, so the tests need root and 6 GB of free memory. The server keeps a tenth of a small disk free, and its metadata
takes some room. On real disks both are negligible, so the bounds apply to the space that is left for part files.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import os
import pathlib
import random
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from collections.abc import Iterator
from collections.abc import Sequence

from ground import Unavailable
from ground import die_with_parent
from ground import janitor
from json_logs import json_logs
from load import BUCKET
from outcome import Outcome
from outcome import counts
from rig import Trial
from stripes import DATA_SHARDS_MAX

import server as holdall
from s3 import Client
from s3 import Interrupted
from s3 import without_namespace

KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30
PART_BYTES = 8 * MIB
PARTS_PER_OBJECT = 4
WRITERS = 3
# Three copies have the same protection.
PARITY = 2

# Number and size of the objects with logs. The last size is sent in parts.
LOGS = ((200, 16 * KIB), (64, 256 * KIB), (16, 2 * MIB), (2, 16 * MIB), (1, 40 * MIB))
LOG_HEADERS = {"content-type": "application/json"}


@dataclasses.dataclass(frozen=True)
class Disks:
    """Relative sizes of disks, and the share that content must reach: of their space, or of the optimum."""

    name: str
    sizes: tuple[int, ...]
    parity: int
    bound: float
    is_of_optimum: bool = False


DISKS = (
    Disks("six equal disks", (1,) * 6, PARITY, 65),
    Disks("twelve equal disks", (1,) * 12, PARITY, 78),
    Disks("unequal disks with shards", (4, 4, 8, 8, 12, 16), PARITY, 95, is_of_optimum=True),
    Disks("unequal disks with copies", (4, 4, 8, 8, 12, 16), 0, 95, is_of_optimum=True),
)


def optimum(sizes: Sequence[int], data_shards: int) -> int:
    """Returns the content that fits at best: k·U, for the largest U with sum(min(size, U)) >= (k + m)·U."""
    low, high = 0, sum(sizes)
    while low < high:
        middle = (low + high + 1) // 2
        fits = sum(min(size, middle) for size in sizes) >= (data_shards + PARITY) * middle
        low, high = (middle, high) if fits else (low, middle - 1)
    return data_shards * low


def allocated(directory: str, pattern: str = "**/*") -> int:
    """Returns the bytes that the contents of a directory take on the disk."""
    return sum(path.lstat().st_blocks * 512 for path in pathlib.Path(directory).glob(pattern))


def space_for_parts(volume: str) -> int:
    """Returns the size of a disk without the reserve of the server, and without everything that is no part file."""
    space = os.statvfs(volume)
    total = space.f_blocks * space.f_frsize
    return space.f_bavail * space.f_frsize + allocated(os.path.join(volume, "blobs")) - min(GIB, total // 10)


def send(client: Client, method: str, key: str, query: dict[str, str], body: bytes = b"") -> bytes:
    """Sends a request that must succeed, and returns the body of the reply."""
    status, _, reply = client.request(method, f"/{BUCKET}/{key}", query, body, LOG_HEADERS if key.endswith(".json") else {})
    if status >= 300 or (method == "POST" and b"<Error>" in reply):
        raise AssertionError(f"{method} {key}: {status} {reply[:300]!r}")
    return bytes(reply)


def upload(client: Client, key: str, parts: Sequence[bytes]) -> int:
    """Makes an object of these parts, up to the first one that gets 507. Returns the number of its parts."""
    at = {"uploadId": without_namespace(send(client, "POST", key, {"uploads": ""})).findtext("UploadId")}
    listed = []
    for number, part in enumerate(parts, start=1):
        status, headers, reply = client.request("PUT", f"/{BUCKET}/{key}", {**at, "partNumber": str(number)}, part)
        if status == 507:
            break
        if status != 200:
            raise AssertionError(f"part {number} of {key}: {status} {reply[:300]!r}")
        listed.append(f"<Part><PartNumber>{number}</PartNumber><ETag>{headers['ETag']}</ETag></Part>")
    document = f"<CompleteMultipartUpload>{''.join(listed)}</CompleteMultipartUpload>"
    send(client, "POST" if listed else "DELETE", key, at, document.encode() if listed else b"")
    return len(listed)


def write_until_full(trial: Trial, writer: int) -> None:
    """Writes objects until one does not fit."""
    client, block = trial.connect(), random.Random(writer).randbytes(PART_BYTES - 8)
    for number in range(1 << 20):
        # The census tells blobs apart by their content.
        parts = [block + (number * PARTS_PER_OBJECT + index).to_bytes(8) for index in range(PARTS_PER_OBJECT)]
        if upload(client, f"{writer}/{number}", parts) < PARTS_PER_OBJECT:
            return


def expect_protection(trial: Trial) -> None:
    """Checks that no blob has less protection than the settings ask, which would make the figures too good."""
    def incomplete() -> list[str]:
        return [f"{len(blob.files)} files of {blob.files[0].coding or 'copies'}" for blob in trial.survey() if not blob.is_whole(PARITY + 1)]
    try:
        trial.until("all copies and shards", 15, lambda: not incomplete(), every=1)
    except AssertionError as reason:
        trial.outcome.fail(f"{reason}; blobs with {dict(collections.Counter(incomplete()))}")


def fill(disks: Disks, megabytes: int, trial: Trial) -> None:
    """Fills the disks, and compares the content with their space."""
    sizes = [megabytes * size // sum(disks.sizes) * MIB for size in disks.sizes]
    trial.serve([trial.ground.tmpfs(f"disk{number}", size).path for number, size in enumerate(sizes)],
                settings={"HOLDALL_MEMORY_BUDGET": "64MiB"})
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(functools.partial(write_until_full, trial), range(WRITERS)))
    # A part may have been refused only because others were being written.
    write_until_full(trial, WRITERS)
    expect_protection(trial)
    content = sum(size for _, size, _ in trial.objects())
    if sum(blob.length for blob in trial.survey()) != content:
        trial.outcome.fail("the part files do not have all content")
    spaces = [space_for_parts(volume) for volume in trial.volumes]
    width = max(range(1, DATA_SHARDS_MAX + 1 if disks.parity else 2), key=lambda shards: optimum(spaces, shards))
    forms = [str(blob.files[0].coding or "copies") for blob in trial.survey()]
    outcome = trial.outcome
    outcome.figure(f"{content // MIB} MiB of content: " + ", ".join(f"{forms.count(form)} × {form}" for form in sorted(set(forms))))
    outcome.figure(f"{content / sum(sizes):.1%} of the raw size of {sum(sizes) // MIB} MiB; no bound applies to this share")
    outcome.figure(f"part files may use {sum(spaces) // MIB} MiB, without reserve and metadata; the bound applies to this space")
    if disks.is_of_optimum:
        outcome.figure(f"{content / sum(spaces):.1%} of this space")
        outcome.at_least(f"share of the optimum for this space, which has {width} data shard(s):",
                         100 * content / optimum(spaces, width), disks.bound, " %")
    else:
        outcome.at_least("share of this space:", 100 * content / sum(spaces), disks.bound, " %")


def minio_program() -> str:
    """Returns the path of MinIO."""
    cache = os.environ.get("HOLDALL_CACHE", os.path.expanduser("~/.cache/holdall"))
    program = shutil.which("minio") or shutil.which("minio", path=f"{cache}/clients/minio/bin")
    if not program:
        raise Unavailable("needs MinIO: setup/clients.sh import")
    return program


@contextlib.contextmanager
def running_minio(trial: Trial, drives: list[str]) -> Iterator[Client]:
    """Runs MinIO with its compression and two parity shards, and creates the bucket."""
    port = holdall.free_port()
    # Without MINIO_CI_CD, it refuses drives on the file system of the operating system.
    settings = {"MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY, "MINIO_UPDATE": "off",
                "MINIO_BROWSER": "off", "MINIO_CI_CD": "on", "MINIO_STORAGE_CLASS_STANDARD": f"EC:{PARITY}",
                "MINIO_COMPRESSION_ENABLE": "on", "HOME": trial.ground.path}
    command = [minio_program(), "server", "--quiet", "--address", f"127.0.0.1:{port}", *drives]
    with subprocess.Popen(command, env=settings, stdout=subprocess.DEVNULL, preexec_fn=die_with_parent) as process:
        try:
            client = Client(port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
            trial.until("MinIO", 60, lambda: client.request("PUT", f"/{BUCKET}")[0] == 200, every=0.3)
            yield client
        finally:
            process.kill()


def store_logs(client: Client, bodies: list[bytes]) -> None:
    """Writes objects, and reads them back."""
    for number, body in enumerate(bodies):
        key = f"logs/{len(body)}/{number}.json"
        if len(body) == LOGS[-1][1]:
            upload(client, key, [body[at:at + PART_BYTES] for at in range(0, len(body), PART_BYTES)])
        else:
            send(client, "PUT", key, {}, body)
        if send(client, "GET", key, {}) != body:
            raise AssertionError(f"{key} has other bytes than were written")


def allocated_by_logs(volumes: list[str]) -> int:
    """Returns the bytes of RocksDB's messages and old logs. They have an upper limit, so they are no cost of the content."""
    return sum(allocated(volume, pattern) for volume in volumes for pattern in ("meta/LOG*", "meta/archive/*"))


def allocated_at_rest(trial: Trial) -> int:
    """Returns the bytes of all volumes without these logs. A restart first moves all rows of the metadata to their files."""
    trial.server.stop()
    trial.server.start()
    trial.server.stop()
    total = sum(map(allocated, trial.volumes)) - allocated_by_logs(trial.volumes)
    trial.server.start()
    return total


def logs_beside_minio(trial: Trial) -> None:
    """Stores the same logs on six volumes of both servers, and compares the bytes that they allocate for them."""
    text, outcome = json_logs(LOGS[-1][1]), trial.outcome
    drives = [trial.ground.directory(f"minio{number}") for number in range(trial.width)]
    trial.serve(trial.directories(), settings={"HOLDALL_COMPRESSION": "zstd"})
    with running_minio(trial, drives) as minio:
        ours, theirs = [allocated_at_rest(trial)], [0]
        for count, size in LOGS:
            bodies = [text[at:at + size] for at in range(0, count * size, size)]
            store_logs(trial.connect(), bodies)
            store_logs(minio, bodies)
            ours.append(allocated_at_rest(trial))
            theirs.append(sum(allocated(os.path.join(drive, BUCKET)) for drive in drives))
            outcome.figure(f"{count} × {size // KIB} KiB{' in parts' * (size == LOGS[-1][1])}: a byte takes "
                           f"{(ours[-1] - ours[-2]) / count / size:.3f} bytes, on MinIO {(theirs[-1] - theirs[-2]) / count / size:.3f}")
    content = sum(count * size for count, size in LOGS)
    outcome.figure(f"Holdall's figures are the growth of whole volumes, which had {ours[0] // MIB} MiB without objects; "
                   f"{allocated_by_logs(trial.volumes) // MIB} MiB of RocksDB's limited logs are not counted")
    outcome.figure("MinIO's figures are the directories of its bucket; the bound applies only to all objects together")
    if theirs[-1] >= content:
        outcome.fail("MinIO has not compressed the logs")
    outcome.at_most(f"all {content // MIB} MiB, with MinIO's figure as the bound:", (ours[-1] - ours[0]) / MIB, theirs[-1] / MIB, " MiB")


def attempt(name: str, parity: int, test: Callable[[Trial], None]) -> Outcome:
    """Runs a test and prints its result."""
    begun = time.monotonic()
    with Trial(name, "", holdall.binary(), 0, False, parity) as trial:
        outcome: Outcome = trial.outcome
        try:
            test(trial)
        except Unavailable as reason:
            outcome.not_run = str(reason)
        except (AssertionError, Interrupted) as reason:
            outcome.fail(f"{type(reason).__name__}: {reason}")
    print(f"{'FAILED' if outcome.faults else 'skipped' if outcome.not_run else 'ok':<8}{name} ({time.monotonic() - begun:.1f} s)")
    for line in filter(None, [*outcome.figures, *outcome.faults, outcome.not_run]):
        print(f"        | {line}", flush=True)
    return outcome


def main() -> int:
    """Runs the chosen tests, and returns the exit code."""
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--only", action="append", default=[], metavar="WORD", help="tests whose name contains it")
    parser.add_argument("--megabytes", type=int, default=5600, help="MiB of all disks of a test (default 5600); on smaller disks, "
                        "the last part that does not fit counts for more")
    arguments = parser.parse_args()
    tests: list[tuple[str, int, Callable[[Trial], None]]] = [
        (disks.name, disks.parity, functools.partial(fill, disks, arguments.megabytes)) for disks in DISKS]
    tests.append(("JSON logs beside MinIO", PARITY, logs_beside_minio))
    janitor()
    outcomes = [attempt(*test) for test in tests if not arguments.only or any(word in test[0] for word in arguments.only)]
    print(counts(outcomes))
    return 1 if not outcomes or any(outcome.faults for outcome in outcomes) else 0


if __name__ == "__main__":
    sys.exit(main())
