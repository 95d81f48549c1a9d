#!/usr/bin/env python3
"""Measures what photos cost a server with one volume, and prints the results as JSON. It needs libvips.

    photos.py PROGRAM DIRECTORY {thumbnail,timeline,arrival,gallery} [--count N] [--photo FILE.jpg]

- thumbnail: the CPU time of N thumbnails against `vipsthumbnail`, and of repeated ones against GETs of the same size, also after a restart.
- timeline: CPU time and bytes of the first screen of N photos: its page of the timeline, and 40 stored thumbnails. The other photos are tiny.
- arrival: the latency of another person's GET, and the memory, while a phone uploads N photos and the server reads their dates.
- gallery: the same, and the phone also waits for the thumbnail of each photo.

The phone stands for another machine, so it has the lowest priority, and computes the digests for its signatures in advance: Linux
gives even such a process a whole tick now and then, which delays the measuring client. The phone pauses regularly for the GETs of
the idle server, so that a slow period of the machine affects both latencies.
Without `--photo`, the photo is noise of 12 megapixels. `arrival` needs disk space for N copies of it.
"""

import argparse
import concurrent.futures
import contextlib
import hashlib
import json
import multiprocessing
import os
import pathlib
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[1:1] = [str(ROOT / "conformance" / name) for name in ("drills", "fleet")]

from usage import cpu_seconds

import server as holdall
from s3 import Client

TINY = (ROOT / "tests/fuzz/seeds/capture/photo.jpg").read_bytes()
SCREEN, WRITERS, PHONE_CONNECTIONS, RESTARTS = 40, 16, 2, 8
BUSY_GETS, IDLE_GETS = 1000, 200


class Person:
    """A registered person with one connection to the console."""

    def __init__(self, port: int, session: dict[str, str]):
        self.port, self.session = port, session
        self.client = Client(port, session["access_key"], session["secret_key"], timeout=300)

    def send(self, method: str, path: str, body: bytes = b"", **query: str) -> bytes:
        return self.request(method, path, query, body, {})

    def upload(self, key: str, pieces: list[bytes], sha256: str) -> None:
        """Writes a file without copying or hashing its content."""
        headers = {"x-amz-content-sha256": sha256, "content-length": str(sum(map(len, pieces)))}
        self.request("PUT", f"/{self.session['home']}/{key}", {}, pieces, headers)

    def request(self, method: str, path: str, query: dict[str, str], body: bytes | list[bytes], headers: dict[str, str]) -> bytes:
        status, _, reply = self.client.request(method, path, query, body, headers | {"x-amz-security-token": self.session["session_token"]})
        if status != 200:
            raise SystemExit(f"{method} {path}: {status} {reply[:300]!r}")
        return bytes(reply)

    def file(self, method: str, key: str, body: bytes = b"") -> bytes:
        return self.send(method, f"/{self.session['home']}/{key}", body)

    def thumbnail(self, key: str) -> bytes:
        return self.send("GET", "/-/thumbnail", bucket=self.session["home"], key=key, size="small")

    def read_dates(self) -> None:
        after = None
        while after := json.loads(self.send("POST", "/-/api/files/capture-dates", json.dumps({"after": after}).encode()))["next"]:
            pass

    def in_parallel(self, connections: int, count: int, work: Callable[[Person, int], object]) -> None:
        """Calls `work` with each number below `count`."""
        def share(first: int) -> None:
            person = Person(self.port, self.session)
            for number in range(first, count, connections):
                work(person, number)

        with concurrent.futures.ThreadPoolExecutor(connections) as pool:
            list(pool.map(share, range(connections)))
        self.client.connection.close()


class Site:
    """A server with a console."""

    def __init__(self, program: str, folder: str):
        self.server, self.port = holdall.Server(program, [f"{folder}/data"], f"{folder}/log"), holdall.free_port()
        self.server.settings = {"HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{self.port}"}
        self.folder = folder

    def person(self, name: str) -> Person:
        root = Client(self.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        invitation = root.request("POST", "/-/api/invitations", None, json.dumps({"name": name, "home": True, "quota": 10**12}).encode())[2]
        root.connection.request("POST", "/-/api/register", json.dumps({"code": json.loads(invitation)["code"], "password": "First-pass1"}))
        return Person(self.port, json.loads(root.connection.getresponse().read()))

    def cpu_ms(self, rounds: int, work: Callable[[int], object]) -> float:
        """Returns the mean CPU time of the server and its children. The kernel counts it in steps of 10 ms."""
        before = cpu_seconds([self.server.process.pid])
        for number in range(rounds):
            work(number)
        return round((cpu_seconds([self.server.process.pid]) - before) * 1000 / rounds, 3)

    def restart(self, person: Person) -> None:
        """Empties the caches of the server, and waits until the jobs of its start have ended."""
        self.server.stop()
        self.server.start()
        person.client.connection.close()
        while self.cpu_ms(1, lambda _: time.sleep(2)) > 20:
            pass

    def memory_mib(self) -> int:
        """Returns the peak RSS of the server, plus those of its present children."""
        pids, total = [str(self.server.process.pid)], 0
        for children in pathlib.Path(f"/proc/{pids[0]}/task").iterdir():
            with contextlib.suppress(OSError):
                pids += (children / "children").read_text().split()
        for pid in pids:
            with contextlib.suppress(OSError):
                # Before its `exec`, a child shows the memory of the server.
                if pid == pids[0] or b"\0serve\0" not in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes():
                    total += sum(map(int, re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())))
        return total >> 10


def key_of(number: int) -> str:
    return f"Camera/{number % 97:02}/IMG_{number:06}.jpg"


def dated(jpeg: bytes, number: int) -> bytes:
    """Puts EXIF data in front of that of a JPEG. Each number is two hours older than the one before it."""
    start = TINY.index(b"Exif") - 4
    segment = TINY[start:start + 2 + int.from_bytes(TINY[start + 2:start + 4])]
    date = time.strftime("%Y:%m:%d %H:%M:%S", time.gmtime(1_700_000_000 - 7200 * number))
    return jpeg[:2] + segment.replace(b"2015:06:07 08:09:10", date.encode()) + jpeg[2:]


def thumbnail(site: Site, photo: pathlib.Path, count: int) -> dict[str, Any]:
    ann = site.person("ann")
    ann.in_parallel(1, count, lambda person, number: person.file("PUT", key_of(number), photo.read_bytes()))
    first = site.cpu_ms(count, lambda number: ann.thumbnail(key_of(number)))
    second = site.cpu_ms(count, lambda number: ann.thumbnail(key_of(number)))
    ann.in_parallel(1, count, lambda person, number: person.file("PUT", str(number), person.thumbnail(key_of(number))))
    get = site.cpu_ms(10 * count, lambda number: ann.file("GET", str(number % count)))
    site.restart(ann)
    stored = site.cpu_ms(count, lambda number: ann.thumbnail(key_of(number)))
    site.restart(ann)
    first_get = site.cpu_ms(count, lambda number: ann.file("GET", str(number)))
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    for _ in range(count):
        subprocess.run(["vipsthumbnail", photo, "--size", "960x320", "-o", f"{site.folder}/small.jpg[Q=70,strip]"], check=True)
    vips = (sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before) * 1000 / count
    return {"first_cpu_ms": first, "vipsthumbnail_cpu_ms": round(vips, 1), "first_to_vips": round(first / vips, 2),
            "second_cpu_ms": second, "get_cpu_ms": get, "second_to_get": round(second / get, 2),
            "after_restart_cpu_ms": stored, "get_after_restart_cpu_ms": first_get, "after_restart_to_get": round(stored / first_get, 2)}


def timeline(site: Site, photo: pathlib.Path, count: int) -> dict[str, Any]:
    ann, real = site.person("ann"), photo.read_bytes()
    ann.in_parallel(WRITERS, count, lambda person, number: person.file("PUT", key_of(number), dated(real if number < SCREEN else TINY, number)))

    def screen(_: object = None) -> int:
        page = ann.send("POST", "/-/api/files/timeline", b'{"accepts_outdated": true}')
        keys = [item["key"] for item in json.loads(page)["entries"][:SCREEN]]
        if keys != [key_of(number) for number in range(min(count, SCREEN))]:
            raise SystemExit(f"the timeline begins with {keys}")
        return len(page) + sum(len(ann.thumbnail(key)) for key in keys)

    def update(_: object) -> None:
        """Does what the page does after it has shown an outdated screen."""
        ann.read_dates()
        ann.send("POST", "/-/api/files/timeline", b"{}")

    results = {"reading_all_dates_cpu_ms": site.cpu_ms(1, lambda _: ann.read_dates()),
               "screen_without_thumbnails_cpu_ms": site.cpu_ms(1, screen),
               "screen_bytes": screen(), "screen_cpu_ms": site.cpu_ms(10, screen),
               "screen_after_change_cpu_ms": site.cpu_ms(10, lambda number: screen(ann.file("PUT", f"{number}.txt"))),
               "update_after_change_cpu_ms": site.cpu_ms(1, update), "peak_mib": site.memory_mib()}
    after_restarts = []
    for _ in range(RESTARTS):
        site.restart(ann)
        after_restarts.append(site.cpu_ms(1, screen))
    return results | {"screen_after_restart_cpu_ms": statistics.mean(after_restarts), "each_restart_cpu_ms": after_restarts}


def arrival(site: Site, photo: pathlib.Path, count: int, has_gallery: bool = False) -> dict[str, Any]:
    real = photo.read_bytes()
    head, rest = real[:2], real[2:]
    digests = [hashlib.sha256(dated(real, number)).hexdigest() for number in range(count)]
    ann, bob = site.person("ann"), site.person("bob")
    memory: list[int] = []
    bob.file("PUT", "small", os.urandom(4096))
    may_upload, connections = multiprocessing.Event(), multiprocessing.Semaphore(PHONE_CONNECTIONS)

    def upload(person: Person, number: int) -> None:
        os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
        may_upload.wait()
        with connections:
            send_photo(person, number)

    def send_photo(person: Person, number: int) -> None:
        person.upload(key_of(number), [dated(head, number), rest], digests[number])
        if has_gallery:
            person.thumbnail(key_of(number))
        if number % 100 == 0:
            person.read_dates()

    def gets(most: int) -> list[float]:
        times: list[float] = []
        while len(times) < most and phone.is_alive():
            start = time.perf_counter()
            bob.file("GET", "small")
            times.append(time.perf_counter() - start)
            if len(times) % 10 == 1:
                memory.append(site.memory_mib())
            time.sleep(0.01)
        return times

    # In a thread, the phone would compete with the measurement for the lock of the interpreter.
    phone = multiprocessing.get_context("fork").Process(target=ann.in_parallel, args=(PHONE_CONNECTIONS, count, upload), daemon=True)
    phone.start()
    idle, busy, start = [], [], time.monotonic()
    while phone.is_alive():
        with contextlib.ExitStack() as pause:
            for _ in range(PHONE_CONNECTIONS):
                pause.enter_context(connections)
            idle += gets(IDLE_GETS)
        may_upload.set()
        busy += gets(BUSY_GETS)
        may_upload.clear()
    if phone.exitcode:
        raise SystemExit("an upload has failed")
    return compared(idle, busy) | {"peak_mib": max(memory), "seconds": round(time.monotonic() - start)}


def compared(idle: list[float], busy: list[float]) -> dict[str, float]:
    """Returns percentiles of two lists of seconds, and the ratio of their p99."""
    results = {f"{name}_p{rank}_ms": round(1000 * statistics.quantiles(times, n=100, method="inclusive")[rank - 1], 2)
               for rank in (50, 90, 99) for name, times in (("idle", idle), ("busy", busy))}
    return results | {"busy_to_idle": round(results["busy_p99_ms"] / results["idle_p99_ms"], 2), "idle_gets": len(idle), "busy_gets": len(busy)}


def gallery(site: Site, photo: pathlib.Path, count: int) -> dict[str, Any]:
    return arrival(site, photo, count, has_gallery=True)


def noise(folder: str) -> pathlib.Path:
    """Draws a JPEG whose size, and that of its thumbnail, are about those of a phone's photo."""
    pathlib.Path(folder, "seed.ppm").write_bytes(b"P6\n80 60\n255\n" + os.urandom(80 * 60 * 3))
    for line in ("resize seed.ppm large.v 50", "gaussnoise grain.v 4000 3000 --mean 0 --sigma 5", "add large.v grain.v photo.jpg[Q=85,strip]"):
        subprocess.run(["vips", *line.split()], cwd=folder, check=True)
    return pathlib.Path(folder, "photo.jpg")


def main() -> None:
    measurements = {"thumbnail": (thumbnail, 300), "timeline": (timeline, 50_000), "arrival": (arrival, 5000), "gallery": (gallery, 5000)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("directory", type=os.path.abspath)
    parser.add_argument("measurement", choices=measurements)
    parser.add_argument("--count", type=int)
    parser.add_argument("--photo", type=pathlib.Path)
    arguments = parser.parse_args()
    measure, count = measurements[arguments.measurement]
    with tempfile.TemporaryDirectory(dir=arguments.directory) as folder:
        site, photo, count = Site(arguments.program, folder), arguments.photo or noise(folder), arguments.count or count
        try:
            site.server.start()
            print(json.dumps({"count": count, "photo_bytes": photo.stat().st_size} | measure(site, photo, count), indent=2))
        finally:
            site.server.kill()


if __name__ == "__main__":
    main()
