"""Prints the figures of README.md. Rates are compared within one run, in rounds that alternate."""

import contextlib
import email.utils
import http.client
import itertools
import os
import pathlib
import re
import statistics
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import dav
from checks import MIB
from checks import equal
from checks import random_bytes
from dav import PASSWORD
from dav import SYNC_PROPERTIES
from dav import Dav
from dav import Person
from dav import Site
from dav import check
from dav import program
from dav_sync import CLIENTS
from dav_sync import requests
from process import until
from writers import Folder

import server as holdall

Transfer = Callable[[int], object]
dav.CHECKS.clear()  # Those of the imported part.


def figure(text: str) -> None:
    """Prints a line, although the output of a check that passes is dropped."""
    os.write(1, f"        {text}\n".encode())


def fill(person: Person, folder: str, count: int) -> None:
    """Writes files of one byte."""
    person.dav("MKCOL", folder, 201)
    with ThreadPoolExecutor(8) as threads:
        list(threads.map(lambda number: person.s3("PUT", f"{folder}/{number}", b"x"), range(count)))


def rates(transfers: dict[str, Transfer], count: int) -> dict[str, float]:
    """Returns the median of five rounds, in transfers each second."""
    measured: dict[str, list[float]] = {name: [] for name in transfers}
    for turn in range(5):
        for name, transfer in transfers.items():
            begun = time.monotonic()
            for number in range(turn * count, (turn + 1) * count):
                transfer(number)
            measured[name].append(count / (time.monotonic() - begun))
    return {name: statistics.median(values) for name, values in measured.items()}


def by_dav(client: Dav, method: str, body: bytes, names: int) -> Transfer:
    """Returns the transfer of one of so many files over one connection."""
    return lambda number: equal(client.send(method, f"{client.base}/f{number % names}", body).status // 100, 2)


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time that a process has used."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def by_wrk(client: Dav, pid: int, method: str, clients: int, folder: pathlib.Path) -> tuple[float, float]:
    """Writes or reads 1,000 small files for three seconds. Returns the requests each second, and the server's microseconds for each."""
    script, body = folder / "wrk.lua", 'string.rep("x", 4096)' if method == "PUT" else "nil"
    script.write_text(f'n = 0; request = function() n = n + 1; return wrk.format("{method}", "{client.base}/f" .. n % 1000, nil, {body}) end')
    before, login = cpu_seconds(pid), f"authorization: {client.headers['authorization']}"
    output = program("wrk")("-t1", f"-c{clients}", "-d3s", "-s", str(script), "-H", login, f"http://127.0.0.1:{client.port}/")
    equal(re.findall("Non-2xx.*|Socket errors.*", output), [], "errors")
    count, rate = int(re.findall(r"(\d+) requests in", output)[0]), float(re.findall(r"Requests/sec:\s*(\S+)", output)[0])
    return rate, (cpu_seconds(pid) - before) * 1e6 / count


@check("GET and PUT of 16 MiB, against S3")
def large_files(site: Site) -> None:
    person, content = site.person(), random_bytes(16 * MIB)
    key = person.call("POST", "keys")
    s3 = site.place.client((key["access_key"], key["secret_key"]))

    def by_s3(method: str, body: bytes) -> Transfer:
        unsigned = {"x-amz-content-sha256": "UNSIGNED-PAYLOAD"}
        return lambda number: equal(s3.request(method, f"/{person.home}/s{number % 2}", None, body, unsigned)[0], 200)

    for method, body in (("PUT", content), ("GET", b"")):
        rate = rates({"WebDAV": by_dav(person.dav, method, body, 2), "S3": by_s3(method, body)}, 4 if body else 20)
        figure(f"{method}: WebDAV {rate['WebDAV'] * 16:.0f} MiB/s, S3 {rate['S3'] * 16:.0f} MiB/s, {rate['WebDAV'] / rate['S3']:.2f}")


@check("PUT and GET of 4 KiB, against `rclone serve webdav`, which does not sync its files")
def small_files(site: Site) -> None:
    person, rclone, port = site.person(), program("rclone"), holdall.free_port()
    (site.folder / "rclone").mkdir()
    serve = [rclone.program, "serve", "webdav", f"--addr=127.0.0.1:{port}", "--user=ann", f"--pass={PASSWORD}", str(site.folder / "rclone")]
    process = subprocess.Popen(serve, env=rclone.environment, stderr=subprocess.DEVNULL)
    site.ends.callback(process.kill)
    other = Dav(port, "ann", PASSWORD, "")

    def answers() -> bool:
        with contextlib.suppress(OSError, http.client.HTTPException):
            return other.send("OPTIONS", "/").status == 200
        return False

    until("rclone", answers)
    for method, body in (("PUT", random_bytes(4096)), ("GET", b"")):
        rate = rates({"Holdall": by_dav(person.dav, method, body, 1000), "rclone": by_dav(other, method, body, 1000)}, 200)
        figure(f"{method}, one client: Holdall {rate['Holdall']:.0f}/s, rclone {rate['rclone']:.0f}/s")
    servers = {"Holdall": (person.dav, site.server.process.pid), "rclone": (other, process.pid)}
    for method, clients in itertools.product(("PUT", "GET"), (4, 16, 64)):
        rounds = [{name: by_wrk(*server, method, clients, site.folder) for name, server in servers.items()} for _ in range(3)]
        medians = {name: sorted(each[name] for each in rounds)[1] for name in servers}
        figure(f"{method}, {clients} clients: " + ", ".join(f"{name} {rate:.0f}/s at {cpu:.0f} µs of CPU" for name, (rate, cpu) in medians.items()))


@check("PROPFIND of 20,000 entries")
def long_listing(site: Site) -> None:
    person = site.person()
    fill(person, "long", 20_000)

    def memory() -> int:
        status = pathlib.Path(f"/proc/{site.server.process.pid}/status").read_text()
        return int(re.findall(r"RssAnon:\s+(\d+)", status)[0])

    begun = time.monotonic()
    reply = person.sync("PROPFIND", "long", 207, SYNC_PROPERTIES, depth="1")
    figure(f"{len(reply.body) / MIB:.1f} MiB in {time.monotonic() - begun:.1f} s")
    equal(len(reply.entries()), 20_001)
    before, readers = memory(), []
    for _ in range(20):
        readers.append(person.dav.begin("PROPFIND", "long", "depth: 1"))
        equal(dav.status_on(readers[-1]), 207)
    time.sleep(20)
    figure(f"20 clients that stop reading it: {(memory() - before) / 1024 / 20:.1f} MiB of memory for each")
    for reader in readers:
        reader.close()


def requests_of_sync(folder: Folder) -> int:
    """Runs a sync, and returns the number of its requests."""
    before = requests(folder.person.site)
    equal(folder.start().wait(), 0)
    return requests(folder.person.site) - before


@check("a sync of 100,000 files without changes")
def idle_sync(site: Site) -> None:
    person = site.person()
    fill(person, "0", 1000)
    for number in range(1, 100):
        person.dav("COPY", "0", 201, to=str(number))
    # Both clients find the files in their folders already, so the first sync only compares.
    dates = {name.rsplit("/", 1)[1]: email.utils.parsedate_to_datetime(facts["getlastmodified"]).timestamp()
             for name, facts in person.dav("PROPFIND", "0", 207, depth="1").entries().items() if not name.endswith("/")}
    for client in CLIENTS:
        folder = Folder(client, person)
        for number, (name, date) in itertools.product(range(100), dates.items()):
            folder.write(f"{number}/{name}", b"x")
            os.utime(folder.top / f"{number}/{name}", (date, date))
        equal(folder.start().wait(), 0)
        idle = requests_of_sync(folder)
        person.s3("PUT", f"7/{client}", b"y")
        figure(f"{client}: {idle} requests without a change, {requests_of_sync(folder)} with one new file")


dav.main("figures")
