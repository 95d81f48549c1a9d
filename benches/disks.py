#!/usr/bin/env python3
"""Measures what objects cost at the disks and how a store ages, and prints the results as Markdown.

    disks.py [NAME=]PROGRAM… [--servers LIST] [--only LIST] [OPTIONS]

It needs root. benches/disks.md describes the method. Exit codes: 1 if a measurement failed, 77 if this machine cannot run it.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from collections.abc import Iterator
from typing import Any

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[1] / "conformance" / name) for name in ("drills", "fleet")]

import disks_load as load
import disks_report as report
from disks_devices import DiskSet
from disks_devices import isolate
from disks_report import QuietWatch
from disks_report import Row
from disks_report import parse_size
from disks_servers import Holdall
from disks_servers import Minio
from disks_servers import Seaweedfs
from disks_servers import Subject
from ground import Ground
from ground import Unavailable
from usage import resident_mib

MIB = 1 << 20
SMALL_BYTES = 32 << 10
# The class of each other server, its program, and the folders in the cache into which our scripts install it.
PEERS: dict[str, tuple[type[Subject], str, list[str]]] = {
    "minio": (Minio, "minio", ["peers/minio", "clients/minio"]), "seaweedfs": (Seaweedfs, "weed", ["peers/weed"])}


@dataclasses.dataclass
class Trial:
    """A server on fresh disks."""

    server: Subject
    disks: DiskSet
    options: argparse.Namespace

    def __post_init__(self) -> None:
        self.load = load.Load(self.server.port, self.disks.keep_room)
        self.quiet: float = self.options.quiet if isinstance(self.server, Holdall) else self.options.peer_quiet

    def begin(self) -> int:
        """Starts the server, and returns the used space of its empty store."""
        self.server.start()
        self.disks.until_quiet(min(self.quiet, 1), 10)
        return self.disks.used()

    def write(self, count: int, size: int) -> float:
        """Writes new objects, and returns the seconds."""
        return self.load.share(load.put(number, size, number) for number in range(count))

    def read(self, numbers: list[int], size: int) -> float:
        """Reads and verifies objects, and returns the seconds."""
        return self.load.share(load.get(number, size, number) for number in numbers)

    def settle(self) -> QuietWatch:
        """Waits for the work that follows writes."""
        return self.disks.until_quiet(self.quiet, self.options.settle)


def shuffled(count: int) -> list[int]:
    """Returns the numbers of all objects in random order."""
    return random.Random(3).sample(range(count), count)


def space(trial: Trial, size: int) -> Iterator[Row]:
    """Measures writes, space and cold reads of objects of one size."""
    server, disks, count = trial.server, trial.disks, max(trial.options.bytes // size, 1)
    empty, empty_parts = trial.begin(), server.parts()
    before, cpu, own_cpu = disks.counters(), server.cpu(), time.process_time()
    row: Row = {"size": size, "objects": count, "empty_mib": empty / MIB, "put_rate": count / trial.write(count, size)}
    row |= {"client_cpu_us": (time.process_time() - own_cpu) / count * 1e6, "put_cpu_us": (server.cpu() - cpu) / count * 1e6}
    watch = trial.settle()
    row |= report.write_costs(disks.counters() - before, disks.used() - empty, count, size)
    row |= {"put_total_cpu_us": (server.cpu() - cpu) / count * 1e6, "changed_seconds": watch.changed_seconds,
            "is_quiet": watch.is_quiet(), "gross_per_byte": disks.used() / (count * size)}
    if grown := {name: now - empty_parts[name] for name, now in server.parts().items()}:
        row |= {"blobs_per_byte": grown["blobs"] / (count * size), "metadata_bytes": grown["metadata"] / count,
                "metadata_length": grown["metadata_length"] / count}
    server.stop()
    disks.forget_caches()
    server.start()
    server.prepare_reads()
    order, before, cpu = shuffled(count), disks.counters(), server.cpu()
    row |= {"get_rate": count / trial.read(order, size), "get_cpu_us": (server.cpu() - cpu) / count * 1e6}
    spent = disks.counters() - before
    yield row | {"reads": spent.reads / count, "read_per_byte": spent.read_bytes / (count * size), "retries": trial.load.retries}


def rebuild(trial: Trial, size: int) -> Iterator[Row]:
    """Measures the work from the start of a server with one empty disk until it has its full redundancy."""
    server, disks, count = trial.server, trial.disks, trial.options.objects
    trial.begin()
    trial.write(count, size)
    watch = trial.settle()
    index = server.disk_to_lose()
    lost = shutil.disk_usage(disks.paths[index]).used
    server.stop()
    disks.replace(index)
    disks.forget_caches()
    before, begun = disks.counters(), time.monotonic()
    server.start()
    row: Row = {"objects": count, "was_quiet": watch.is_quiet(), "start_seconds": time.monotonic() - begun}
    row["content_seconds"] = server.rebuild(index, trial.options.patience) - begun
    spent = disks.counters() - before
    row |= {"seconds": time.monotonic() - begun, "cpu_seconds": server.cpu(), "requests": (spent.reads + spent.writes) / count,
            "reads": spent.reads / count, "writes": spent.writes / count, "flushes": spent.flushes / count,
            "refilled_percent": shutil.disk_usage(disks.paths[index]).used / lost * 100}
    server.check_rebuilt(index, count)
    trial.read(shuffled(count)[:1000], size)
    yield row


def deletion(trial: Trial, size: int) -> Iterator[Row]:
    """Measures the space that stays in use after nine tenths of the objects are deleted."""
    count, empty = max(trial.options.bytes // size, 10), trial.begin()
    trial.write(count, size)
    trial.settle()
    full, order = trial.disks.used() - empty, shuffled(count)
    trial.load.share(load.delete_all(order[count // 10:]))
    watch = trial.disks.until_quiet(2 * trial.quiet, 2 * trial.options.settle)
    row: Row = {"objects": count, "full_mib": full / MIB, "empty_mib": empty / MIB,
                "left_mib": (watch.samples[-1][1] - empty) / MIB, "percent": report.share(watch.samples[-1][1], empty, full),
                "seconds": watch.seconds, "changed_seconds": watch.changed_seconds, "is_quiet": watch.is_quiet()}
    for seconds in (60, 120, 180):
        row[f"percent_at_{seconds}"] = report.share(watch.used_at(seconds), empty, full)
    trial.read(order[:count // 10], size)
    yield row


def age(trial: Trial, _size: int) -> Iterator[Row]:
    """Measures each sixth of a long run of mixed requests."""
    server, disks, population = trial.server, trial.disks, load.Population(trial.options.live)
    if trial.options.memory:
        server.limit_memory(disks.ground.group("memory", "disks"), trial.options.memory)
    empty = trial.begin()
    trial.load.run([population.fill() for _ in range(load.CONNECTIONS)])
    samples: list[tuple[float, float]] = []

    def sample() -> None:
        disks.keep_room()
        samples.append((resident_mib(server.pid()), (disks.used() - empty) / max(population.live_bytes, 1)))

    sixths: list[Row] = []
    for sixth in range(1, 7):
        mixed, cpu, end = load.Load(server.port, sample), server.cpu(), time.monotonic() + trial.options.minutes * 10
        seconds = mixed.run([population.mix(end) for _ in range(load.CONNECTIONS)])
        sample()
        row: Row = {"sixth": sixth, "rate": len(population.latencies) / seconds, "retries": mixed.retries,
                    "cpu_us": (server.cpu() - cpu) / len(population.latencies) * 1e6, "objects": len(population.idle),
                    "memory_mib": statistics.fmean(memory for memory, _ in samples),
                    "bytes_per_byte": statistics.fmean(ratio for _, ratio in samples)}
        for name, latencies in (("p99_ms", population.latencies), ("list_p99_ms", population.list_latencies)):
            row[name] = report.percentile([latency * 1000 for latency in latencies], 99)
            latencies.clear()
        samples.clear()
        sixths.append(row)
        yield row
    yield report.drift(sixths)


MEASUREMENTS: dict[str, Callable[[Trial, int], Iterator[Row]]] = {
    "space": space, "rebuild": rebuild, "deletion": deletion, "age": age}


@contextlib.contextmanager
def fresh(kind: type[Subject], program: str, options: argparse.Namespace) -> Iterator[Trial]:
    """Creates disks for a server, and removes both afterwards."""
    with Ground("disks") as ground:
        disks = DiskSet(ground, kind.DISKS, options.disk_size, options.direct_io == "on")
        server = kind(program, disks.paths, pathlib.Path(ground.directory("server")))
        if kind is Holdall:
            server.settings |= dict(setting.split("=", 1) for setting in options.set)
        try:
            yield Trial(server, disks, options)
        except Exception:
            with contextlib.suppress(OSError):
                print((server.home / "log").read_text(errors="replace")[-3000:], file=sys.stderr)
            raise
        finally:
            server.kill()


def parse_options() -> argparse.Namespace:
    """Reads the command line."""
    def names(*known: str) -> Callable[[str], list[str]]:
        def parse(text: str) -> list[str]:
            if not set(text.split(",")) <= set(known):
                raise argparse.ArgumentTypeError(f"choose from {','.join(known)}")
            return text.split(",")
        return parse

    def sizes(text: str) -> list[int]:
        found = [parse_size(word) for word in text.split(",")]
        if not all(0 < size <= load.OBJECT_BYTES_MAX for size in found):
            raise argparse.ArgumentTypeError(f"objects have from 1 B to {report.format_size(load.OBJECT_BYTES_MAX)}")
        return found

    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0],
                                     formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("programs", nargs="+", metavar="[NAME=]PROGRAM", help="programs of Holdall")
    add("--servers", type=names("holdall", *PEERS), default="holdall,minio,seaweedfs", help="servers to measure")
    add("--only", type=names(*MEASUREMENTS), default=",".join(MEASUREMENTS), help="measurements")
    add("--sizes", type=sizes, default="16KiB,32KiB,100KiB,256KiB,300KiB,1MiB", help="space: sizes of the objects")
    add("--bytes", type=parse_size, default="1GiB", help="space, deletion: data to write")
    add("--objects", type=int, default=300_000, help="rebuild: number of objects")
    add("--patience", type=float, default=4 * 3600, help="rebuild: seconds after which it has failed")
    add("--minutes", type=float, default=60, help="age: length of the run")
    add("--live", type=parse_size, default="4GiB", help="age: amount of live data")
    add("--memory", type=parse_size, default="2GiB", help="age: limit of the server with its page cache, or 0")
    add("--quiet", type=float, default=45, help="seconds without a change of space that end a wait; twice after deletions")
    add("--peer-quiet", type=float, default=45, help="the same for the other servers")
    add("--settle", type=float, default=120, help="longest wait in seconds; twice after deletions")
    add("--directory", default=tempfile.gettempdir(), help="place of the disk images")
    add("--disk-size", type=parse_size, default="16GiB", help="size of each sparse image")
    add("--direct-io", choices=["on", "off"], default="on", help="off lets the machine cache the images")
    add("--set", action="append", default=[], metavar="VARIABLE=VALUE", help="a setting of Holdall; can be repeated")
    add("--json", type=pathlib.Path, help="file for the results, written after each row")
    for peer in PEERS:
        add(f"--{peer}", metavar="PROGRAM", help="its program, if it is neither in PATH nor installed by benches/run.sh")
    return parser.parse_args()


def find_servers(options: argparse.Namespace) -> dict[str, tuple[type[Subject], str]]:
    """Returns the class and the program of each selected server by its name."""
    def find(*candidates: str) -> str:
        found = next(filter(None, map(shutil.which, candidates)), None)
        return os.path.abspath(found or sys.exit(f"{candidates[0]}: no such program"))

    servers: dict[str, tuple[type[Subject], str]] = {}
    for number, word in enumerate(options.programs if "holdall" in options.servers else [], 1):
        name, _, program = word.rpartition("=")
        servers[name or ("holdall" if len(options.programs) == 1 else f"holdall-{number}")] = Holdall, find(program)
    cache = os.environ.get("HOLDALL_CACHE", os.path.expanduser("~/.cache/holdall"))
    for peer, (kind, program, folders) in PEERS.items():
        if peer in options.servers:
            given, usual = getattr(options, peer), [program, *(f"{cache}/{folder}/bin/{program}" for folder in folders)]
            servers[peer] = kind, find(*([given] if given else usual))
    return servers


def version_of(kind: type[Subject], program: str) -> str:
    """Returns the version that a program prints."""
    printed = subprocess.run([program, kind.VERSION_OPTION], capture_output=True, text=True, check=True).stdout
    return printed.splitlines()[0].partition(" (")[0]


def main() -> int:
    """Runs each selected measurement with each server."""
    options = parse_options()
    servers = find_servers(options)
    try:
        isolate()
    except Unavailable as reason:
        print(f"disks and age: not measured, because this {reason}", file=sys.stderr)
        return 77
    tempfile.tempdir = os.path.realpath(options.directory)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    results: dict[str, Any] = {
        "machine": f"{time.strftime('%Y-%m-%d')}, {os.cpu_count()} cores, Linux {os.uname().release}", "failures": [],
        "options": {name: value for name, value in vars(options).items() if isinstance(value, int | float)},
        "servers": {name: version_of(*server) for name, server in servers.items()}}

    def record(table: str, entry: Row | str) -> None:
        results.setdefault(table, []).append(entry)
        words = [entry] if isinstance(entry, str) else [f"{name}={report.cell(value)}" for name, value in entry.items()]
        print(table, *words, file=sys.stderr, flush=True)
        if options.json:
            options.json.write_text(json.dumps(results, indent=1) + "\n")

    trials = [(table, size, name) for table in options.only for size in (options.sizes if table == "space" else [SMALL_BYTES])
              for name, (kind, _) in servers.items() if table != "rebuild" or kind.DISKS > 1]
    try:
        for table, size, name in trials:
            try:
                with fresh(*servers[name], options) as trial:
                    results["disks"] = trial.disks.describe()
                    for row in MEASUREMENTS[table](trial, size):
                        record(table, {"server": name} | row)
            except Exception as reason:
                record("failures", f"{table}{f' of {report.format_size(size)}' * (table == 'space')}, {name}: {reason!r}")
    finally:
        print(report.page(results))
    return 1 if results["failures"] else 0


if __name__ == "__main__":
    sys.exit(main())
