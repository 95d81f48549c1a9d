#!/usr/bin/env python3
"""Measures how much content fits on disks: fills small file systems through S3 until 507, and stores logs beside MinIO.

    conformance/drills/capacity.py                  all tests
    conformance/drills/capacity.py --only unequal   those whose name contains the word
    conformance/drills/capacity.py --record         also writes the results to benches/results and benches/performance.md

The tests need root and 7 GB of free memory. The server keeps a tenth of each disk free, but at most 1 GiB. So equal disks can reach
their bound as a share of their size only from about 45 GiB on. The small disks are tmpfs, and their bounds apply to the space that
the reserve and the metadata leave for part files. The large disks are ext4 on sparse images of 64 GiB, and their bounds apply to
their size. An unwritten file takes most of each, and counts as content at the cost that the test measures for the rest.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import dataclasses
import functools
import json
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

from census import has_replaced_files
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
LARGE_DISK_BYTES = 64 * GIB
# The file that takes most of a large disk, beside the volume.
BALLAST = "ballast"
ROOT = pathlib.Path(__file__).resolve().parents[2]

# The figures of a test, as benches/page.py reads them.
Figures = dict[str, object]

# Number and size of the objects with logs. The last size is sent in parts.
LOGS = ((200, 16 * KIB), (64, 256 * KIB), (16, 2 * MIB), (2, 16 * MIB), (1, 40 * MIB))
LOG_HEADERS = {"content-type": "application/json"}
UNSIGNED = {"x-amz-content-sha256": "UNSIGNED-PAYLOAD"}


@dataclasses.dataclass(frozen=True)
class Disks:
    """Relative sizes of disks, and the share that content must reach: of their size, of their space, or of the optimum."""

    name: str
    sizes: tuple[int, ...]
    parity: int
    bound: float
    is_of_optimum: bool = False
    is_large: bool = False


DISKS = (
    Disks("six equal disks", (1,) * 6, PARITY, 65),
    Disks("twelve equal disks", (1,) * 12, PARITY, 78),
    Disks("unequal disks with shards", (4, 4, 8, 8, 12, 16), PARITY, 95, is_of_optimum=True),
    Disks("unequal disks with copies", (4, 4, 8, 8, 12, 16), 0, 95, is_of_optimum=True),
    Disks("six large disks", (1,) * 6, PARITY, 65, is_large=True),
    Disks("twelve large disks", (1,) * 12, PARITY, 78, is_large=True),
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


def size_of(volume: str) -> int:
    """Returns the size of a disk, as `df` shows it."""
    return shutil.disk_usage(volume).total


def space_for_parts(volume: str) -> int:
    """Returns the size of a disk without the reserve of the server, and without everything that is no part file."""
    return shutil.disk_usage(volume).free + allocated(os.path.join(volume, "blobs")) - min(GIB, size_of(volume) // 10)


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
        status, headers, reply = client.request("PUT", f"/{BUCKET}/{key}", {**at, "partNumber": str(number)}, part, UNSIGNED)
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


def incomplete_bytes(trial: Trial, has_parity: bool) -> int:
    """Returns the content of blobs with less protection than the settings ask for, which would make the figures too good.

    With a parity there must be none. With copies, the server accepts a majority of them when the other disks are full.
    """
    def incomplete() -> list[int]:
        return [blob.length for blob in trial.survey() if not blob.is_whole(PARITY + 1)]
    with contextlib.suppress(AssertionError):
        trial.until("all copies and shards", 15, lambda: not incomplete(), every=1)
    lengths = incomplete()
    text = f"{len(lengths)} blob(s) lack a copy or shard, and do not count"
    if lengths and has_parity:
        trial.outcome.fail(text)
    elif lengths:
        trial.outcome.figure(text)
    return sum(lengths)


def create_large(trial: Trial, name: str, room: int) -> str:
    """Returns a volume on a large disk that has only this room beyond the reserve."""
    disk = pathlib.Path(trial.ground.loop(name, LARGE_DISK_BYTES).path)
    with (disk / BALLAST).open("wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk).free - GIB - room)
    (disk / "volume").mkdir()
    return str(disk / "volume")


def create(disks: Disks, megabytes: int, trial: Trial) -> list[str]:
    """Returns the paths of new volumes."""
    sizes = {f"disk{number}": megabytes * size // sum(disks.sizes) * MIB for number, size in enumerate(disks.sizes)}
    return [create_large(trial, name, size) if disks.is_large else trial.ground.tmpfs(name, size).path for name, size in sizes.items()]


def fill(disks: Disks, megabytes: int, trial: Trial) -> Figures:
    """Fills the disks, and compares the content with their size and their space."""
    trial.serve(create(disks, megabytes, trial), settings={"HOLDALL_MEMORY_BUDGET": "64MiB"})
    with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(functools.partial(write_until_full, trial), range(WRITERS)))
    # A part may have been refused only because others were being written.
    write_until_full(trial, WRITERS)
    incomplete = incomplete_bytes(trial, disks.parity > 0)
    outcome, blobs, content = trial.outcome, trial.survey(), sum(size for _, size, _ in trial.objects())
    if sum(blob.length for blob in blobs) != content:
        outcome.fail("the part files do not have all content")
    content -= incomplete
    size, spaces = sum(map(size_of, trial.volumes)), [space_for_parts(volume) for volume in trial.volumes]
    width = max(range(1, DATA_SHARDS_MAX + 1 if disks.parity else 2), key=lambda shards: optimum(spaces, shards))
    forms = collections.Counter(str(blob.files[0].coding or "copies") for blob in blobs)
    outcome.figure(f"{content // MIB} MiB of content: " + ", ".join(f"{number} × {form}" for form, number in forms.most_common()))
    if disks.is_large:
        ballast = [allocated(os.path.dirname(volume), BALLAST) for volume in trial.volumes]
        # Without the directories: their first blocks would be counted hundreds of times.
        cost = sum(allocated(volume, "blobs/*/*") for volume in trial.volumes) / content
        outcome.figure(f"a byte of content takes {cost:.4f} bytes; {sum(ballast) // MIB} MiB of unwritten files count at this cost")
        content, spaces = content + int(sum(ballast) / cost), [space + more for space, more in zip(spaces, ballast)]
    outcome.figure(f"the disks have a size of {size // MIB} MiB, and {sum(spaces) // MIB} MiB of space without reserve and metadata; "
                   f"the optimum for this space has {width} data shard(s)")
    shares = {"size": 100 * content / size, "space": 100 * content / sum(spaces), "optimum": 100 * content / optimum(spaces, width)}
    basis = "optimum" if disks.is_of_optimum else "size" if disks.is_large else "space"
    outcome.figure(", ".join(f"{share:.2f} % of the {name}" for name, share in shares.items()))
    outcome.at_least(f"share of the {basis}", shares[basis], disks.bound, " %")
    return {"sizes": disks.sizes, "bytes": size, "form": forms.most_common(1)[0][0], "shares": shares, "basis": basis,
            "bound": disks.bound, "is_extrapolated": disks.is_large}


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
    trial.run_job("pack")
    # The census cannot read compressed blobs, but a pack is never compressed.
    trial.until("the deletion of the files that packs replace", 120, lambda: not has_replaced_files(trial.volumes), every=0.3)
    trial.server.stop()
    trial.server.start()
    trial.server.stop()
    total = sum(map(allocated, trial.volumes)) - allocated_by_logs(trial.volumes)
    trial.server.start()
    return total


def logs_beside_minio(trial: Trial) -> Figures:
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
    outcome.at_most(f"all {content // MIB} MiB, with MinIO's figure as the bound", (ours[-1] - ours[0]) / MIB, theirs[-1] / MIB, " MiB")
    return {"logs": [{"count": count, "size": size, "ours": ours[at + 1] - ours[at], "theirs": theirs[at + 1] - theirs[at]}
                     for at, (count, size) in enumerate(LOGS)]}


def record(name: str, figures: Figures) -> None:
    """Replaces the recorded results of a test, and writes the page again."""
    results = ROOT / "benches/results"
    path = results / "capacity.json"
    known = json.loads(path.read_text(encoding="utf-8")) if path.exists() else {}
    path.write_text(json.dumps(known | {name: figures}, indent=1) + "\n", encoding="utf-8")
    page = subprocess.run([sys.executable, ROOT / "benches/page.py", results], stdout=subprocess.PIPE, check=True).stdout
    (ROOT / "benches/performance.md").write_bytes(page)


def attempt(name: str, parity: int, test: Callable[[Trial], Figures], is_recorded: bool) -> Outcome:
    """Runs a test and prints its result."""
    begun = time.monotonic()
    with Trial(name, "", holdall.binary(), 0, False, parity) as trial:
        outcome: Outcome = trial.outcome
        try:
            figures = test(trial)
            if is_recorded:
                record(name, figures | {"is_met": not outcome.faults, "date": time.strftime("%Y-%m-%d", time.gmtime())})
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
    parser.add_argument("--megabytes", type=int, default=5600, help="MiB that a test fills on all its disks (default 5600); with less, "
                        "the last part that does not fit counts for more")
    parser.add_argument("--record", action="store_true", help="write the results to benches/results and benches/performance.md")
    arguments = parser.parse_args()
    tests: list[tuple[str, int, Callable[[Trial], Figures]]] = [
        (disks.name, disks.parity, functools.partial(fill, disks, arguments.megabytes)) for disks in DISKS]
    tests.append(("JSON logs beside MinIO", PARITY, logs_beside_minio))
    janitor()
    outcomes = [attempt(*test, arguments.record) for test in tests if not arguments.only or any(word in test[0] for word in arguments.only)]
    print(counts(outcomes))
    return 1 if not outcomes or any(outcome.faults for outcome in outcomes) else 0


if __name__ == "__main__":
    sys.exit(main())
