"""Measures the backup figures of benches/figures.md. It needs a release build, and about ten minutes.

HOLDALL_OLD_BIN names a release without a trash, whose CPU time is then compared too. FIGURES selects the checks that contain its text.
"""

import json
import os
import pathlib
import random
import re
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import checks
import days
import lost_disks
from checks import true
from place import Document
from place import Place
from place import scratch
from record import Record
from versions import ask

import server as holdall

ROUNDS = 7


def figure(title: str) -> Callable[[Callable[[], None]], None]:
    """Registers a measurement."""
    def register(measure: Callable[[], None]) -> None:
        if os.environ.get("FIGURES", "") in title:
            checks.check(title)(lambda _: measure())
    return register


def say(text: str) -> None:
    """Prints a figure, although the output of checks is captured."""
    print(f"        {text}", file=sys.__stdout__, flush=True)


def bench(place: Place, options: str) -> Document:
    """Runs `holdall bench` on the bucket `photos`, and returns its report."""
    keys = f"--access-key {holdall.ACCESS_KEY} --secret-key {holdall.SECRET_KEY}"
    place.type(f"holdall bench {options} --endpoint http://127.0.0.1:{place.server.port} {keys} --bucket photos --keep --quiet "
               f"--pid {place.server.process.pid} --json report.json")
    return dict(json.loads((place.folder / "report.json").read_text()))


@figure("a restore of 100,000 objects after a stolen key")
def restore() -> None:
    with scratch() as (folder, ends):
        day = days.Day("A stolen key has overwritten and deleted everything", folder, ends)
        seconds, cpu = days.stolen_key(day, 100_000)
        say(f"{seconds:.1f} s with the plan; for each object {seconds * 10:.0f} µs, and {cpu * 10:.0f} µs of CPU time")


@figure("the rescue of 100,000 objects on three of six disks")
def rescue() -> None:
    for source in lost_disks.SOURCES:
        say(f"from {source}: {lost_disks.rescue_all(source, 100_000, 3000)}")


def own_memory(place: Place) -> int:
    """Returns the MiB of the server's memory that no file backs."""
    status = pathlib.Path(f"/proc/{place.server.process.pid}/status").read_text()
    return int(re.findall(r"RssAnon:\s+(\d+)", status)[0]) >> 10


def backup(place: Place) -> tuple[Document, int]:
    """Makes a backup with a new process. Returns it, and the peak of the memory in MiB."""
    place.server.stop()
    place.server.start()
    time.sleep(3)
    before, begun, cpu = own_memory(place), time.monotonic(), place.cpu_seconds()
    peak = before
    with ThreadPoolExecutor(1) as pool:
        command = pool.submit(place.json, "holdall backup create $BACKUP")
        while not command.done():
            peak = max(peak, own_memory(place))
            time.sleep(0.02)
    last = command.result()["last"]
    say(f"{last['objects']:,} objects: wrote {last['written_bytes']:,} and read {last['read_bytes']:,} bytes in {time.monotonic() - begun:.1f} s, "
        f"{place.cpu_seconds() - cpu:.1f} s of CPU time; memory from {before} to {peak} MiB")
    return last, peak


def two_backups(objects: int, size: int) -> int:
    """Replaces 1 % of the objects between two backups. Returns the peak of the memory in MiB."""
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        # The benchmark repeats its content. Encryption keeps a backup from compressing that away.
        place.server.settings |= {"HOLDALL_ENCRYPTION": "AES256"}
        place.server.start()
        bench(place, f"head --objects {objects} --size {size} --duration 1s --concurrency 64")
        first, memory = backup(place)
        Record(place.client).put_many(random.sample([key for key, _, _ in place.client().list("photos")], objects // 100), size)
        second, more = backup(place)
        share = (second["written_bytes"] + second["read_bytes"]) / (first["written_bytes"] + first["read_bytes"])
        say(f"the second backup has transferred {share:.2%} of the first")
        true(share < 0.03, "less than 3 %")
        return max(memory, more)


@figure("incremental backups and their memory")
def backups() -> None:
    two_backups(5000, 256 << 10)
    small, large = two_backups(100_000, 1024), two_backups(1_000_000, 1024)
    true(large < small * 1.25 + 8, f"the server needs {small} MiB with 100,000 objects, and {large} MiB with a million")


def costs(program: str, trash: str) -> dict[str, float]:
    """Returns the server's CPU seconds for each request of three kinds."""
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        place.server.program = program
        place.server.settings |= {"HOLDALL_TRASH": trash} if trash else {}
        place.server.start()
        ask(place.client(), "PUT", "/photos")
        found = {"PUT": bench(place, "put --duration 2s"), "DELETE": bench(place, "delete --objects 20000")}
        record, keys = Record(place.client), [str(number) for number in range(4000)]
        record.put_many(keys, 4096)
        before = place.cpu_seconds()
        record.put_many(keys, 4096)
        return {"overwriting PUT": (place.cpu_seconds() - before) / len(keys),
                **{name: report["server_cpu_us"] / 1e6 for name, report in found.items()}}


@figure("the CPU time of PUT and DELETE")
def requests() -> None:
    old = os.environ.get("HOLDALL_OLD_BIN")
    cases = {"without": (holdall.binary(), ""), "with a trash": (holdall.binary(), "7d"), **({"the old release": (old, "")} if old else {})}
    rounds = [{name: costs(*cases[name]) for name in random.sample(list(cases), len(cases))} for _ in range(ROUNDS)]
    for kind in rounds[0]["without"]:
        say(f"{kind}: {statistics.median(found['without'][kind] for found in rounds) * 1e6:.0f} µs without a trash")
        for name in list(cases)[1:]:
            ratios = sorted(found[name][kind] / found["without"][kind] for found in rounds)
            say(f"    {name}: {statistics.median(ratios):.2f} of that ({ratios[0]:.2f} to {ratios[-1]:.2f})")


if __name__ == "__main__":
    checks.main("figures", None)
