#!/usr/bin/env python3
"""Measures a deployment with many people, for docs/crowd.md.

    conformance/fleet/crowd.py FOLDER --users 10000,100000              on a volume in this folder
    conformance/fleet/crowd.py FOLDER --users 10000,100000 --postgres   also on PostgreSQL, after a migration of a copy

The people stay in the folder, so a later run only adds those that are missing. Give the sizes in rising order. Everything
shares one machine, so compare the sizes of one run.
"""

import argparse
import contextlib
import json
import pathlib
import shutil
import subprocess
import time
import typing
from collections.abc import Iterator

from parts import S3Store
from postgres import Node
from postgres import Postgres
from process import die_with_parent
from process import until
from usage import cpu_seconds
from usage import resident_mib

import server as holdall
from s3 import Client

IDLE_SECONDS = 15
# Rates at which CPU time is measured, on a volume; PostgreSQL gets a quarter. At a low rate, it would mostly be that of waking a core.
RATES = {"head": 12_000, "download": 12_000, "list": 6000, "browse": 4000, "upload": 4000, "share": 400, "mix": 4000}
STATEMENTS = "SELECT sum(calls) FROM pg_stat_statements"

Report = dict[str, typing.Any]


class Site:
    """A server with a console, and the file of its people."""

    def __init__(self, folder: pathlib.Path, volumes: list[str], people: pathlib.Path, budget: str):
        self.server = holdall.Server(holdall.binary(), volumes, str(folder / "server.log"))
        self.console, self.people = holdall.free_port(), people
        self.server.settings = {"HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{self.console}", "HOLDALL_LOG_LEVEL": "warn"}
        self.server.settings.update({"HOLDALL_MEMORY_BUDGET": budget} if budget else {})
        self.server.before = die_with_parent
        self.database: Node | None = None

    def processes(self) -> list[int]:
        """Returns the ids of the server and of its database."""
        database = self.database.process.process if self.database else None
        return [self.server.process.pid, *([database.pid] if database else [])]

    def statements(self) -> int:
        """Returns the number of statements that the database has run."""
        return int(self.database.sql(STATEMENTS)) if self.database else 0

    def command(self, *words: str, settings: dict[str, str] | None = None) -> str:
        """Runs a command of an operator."""
        environment = {**holdall.environment(), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}", **(settings or {})}
        return subprocess.run([self.server.program, *words], env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout

    def play(self, users: int, rate: int, seconds: int, *options: str) -> Report:
        """Fills the deployment, plays its people, and returns the report."""
        report: Report = json.loads(self.command(
            "bench", "crowd", "--json", "--quiet", "--size=1KiB", f"--people={self.people}", f"--users={users}", f"--rate={rate}",
            f"--duration={seconds}s", f"--pid={','.join(map(str, self.processes()))}", *options,
            f"--endpoint=http://127.0.0.1:{self.server.port}", f"--console=http://127.0.0.1:{self.console}",
            settings={"AWS_ACCESS_KEY_ID": holdall.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": holdall.SECRET_KEY}))
        return report

    def run_job(self, name: str) -> None:
        """Starts a pass of a job, and waits for its end."""
        def has_ended() -> bool:
            return any(job["name"] == name and job["state"] == "idle" for job in json.loads(self.command("job", "list", "--json"))["jobs"])

        self.command("job", "start", name)
        time.sleep(2)
        until(f"the job {name}", has_ended, patience=3600, pause=1)


def summary(report: Report) -> str:
    """Returns the rate of a run, the p99 of each action and all errors."""
    actions = report["actions"]
    errors = {f"{name}: {reason}": count for name, action in actions.items() for reason, count in action["errors"].items()}
    latencies = ", ".join(f"{name} {action['p99_millis']:.0f}" for name, action in actions.items())
    return f"{report['rate']:.0f} actions/s, {report['server_peak_mib']} MiB; p99 in ms: {latencies}; errors: {errors or 'none'}"


def measure_start(site: Site) -> None:
    """Restarts the server, and prints the time of the start and the load of the idle server."""
    site.server.stop(300)
    seconds, pid = site.server.start(300), site.server.process.pid
    print(f"start: {seconds:.2f} s, {cpu_seconds([pid]):.2f} s of CPU time", flush=True)
    time.sleep(5)
    cpu, statements = cpu_seconds(site.processes()), site.statements()
    time.sleep(IDLE_SECONDS)
    cpu, statements = cpu_seconds(site.processes()) - cpu, site.statements() - statements
    print(f"idle: {cpu / IDLE_SECONDS:.2%} of a core, {statements / IDLE_SECONDS:.0f} statements/s, {resident_mib(pid):.0f} MiB", flush=True)


def measure_requests(site: Site, users: int) -> None:
    """Prints CPU time and statements for each action, after downloads have filled the caches for 20 seconds."""
    rates = {action: rate // (4 if site.database else 1) for action, rate in RATES.items()}
    site.play(users, rates["download"], 20, "--only=download")
    for action, rate in rates.items():
        before = site.statements()
        report = site.play(users, rate, 5, "--warm-up=0s", *([] if action == "mix" else [f"--only={action}"]))
        statements = (site.statements() - before) / (5 * rate)
        print(f"{action}: {report['server_cpu_micros']:.0f} µs, {statements:.1f} statements; {summary(report)}", flush=True)
    client = Client(site.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
    cpu = cpu_seconds(site.processes())
    statuses = {client.request("GET", "/", {"max-buckets": "1000"})[0] for _ in range(50)}
    print(f"a page of 1,000 buckets: {(cpu_seconds(site.processes()) - cpu) * 20:.1f} ms, status {statuses}", flush=True)


def measure_latency(site: Site, users: int) -> None:
    """Finds the highest rate of the mix, and prints the latencies at 70 % of it."""
    rate = RATES["mix"] // (4 if site.database else 1)
    while (report := site.play(users, rate, 3))["rate"] > rate * 0.95:
        rate = rate * 3 // 2
    print(f"highest rate: {summary(report)}", flush=True)
    rate = int(report["rate"] * 0.7)
    print(f"70 %: {summary(site.play(users, rate, 10))}", flush=True)
    site.command("job", "start", "scrub")
    print(f"70 % with a scrub: {summary(site.play(users, rate, 10))}", flush=True)
    print(f"70 % with a scrub and 50 registrations/s: {summary(site.play(users, rate, 10, '--registrations=50'))}", flush=True)


@contextlib.contextmanager
def on_postgres(folder: pathlib.Path, people: pathlib.Path, budget: str) -> Iterator[Site]:
    """Migrates a copy of the volume to PostgreSQL, and yields a server on that."""
    copy = folder / "postgres"
    with contextlib.ExitStack() as ends:
        shutil.copytree(folder / "volume", copy / "volume")
        ends.callback(shutil.rmtree, copy)
        database, parts = Postgres(copy), S3Store(copy, holdall.binary())
        source, site = Site(copy, [str(copy / "volume")], people, budget), Site(copy, [], people, budget)
        for end in (database.stop, parts.stop, source.server.kill, site.server.kill):
            ends.callback(end)
        database.start()
        for setting in ("shared_buffers = '4GB'", "max_wal_size = '4GB'"):
            database.primary.sql(f"ALTER SYSTEM SET {setting}")
        database.primary.count_statements()
        parts.start()
        source.server.start(300)
        engines, begun = {"HOLDALL_ENGINES_METADATA": database.url, **parts.settings()}, time.monotonic()
        source.command("migrate", settings=engines)
        site.server.settings.update(engines)
        site.server.start(3 * 3600)
        source.server.stop()
        print(f"migration: {time.monotonic() - begun:.0f} s", flush=True)
        site.database = database.primary
        site.run_job("bucket-index")
        site.run_job("usage-history")
        database.primary.sql("VACUUM ANALYZE", patience=3600)
        yield site


def measure(site: Site, users: int, with_latency: bool) -> None:
    """Prints all figures of one size on one engine."""
    measure_start(site)
    measure_requests(site, users)
    if with_latency:
        measure_latency(site, users)


def main() -> None:
    """Measures each size."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=pathlib.Path, help="folder for the volume and the file of the people")
    parser.add_argument("--users", default="10000,100000,1000000", help="numbers of people (default %(default)s)")
    parser.add_argument("--budget", default="", help="memory.budget of the server (default: that of the server)")
    parser.add_argument("--postgres", action="store_true", help="also measure on PostgreSQL")
    parser.add_argument("--latency", action="store_true", help="also find the highest rate, and measure latencies")
    chosen = parser.parse_args()
    folder = chosen.folder.resolve()
    (folder / "volume").mkdir(parents=True, exist_ok=True)
    site = Site(folder, [str(folder / "volume")], folder / "people.txt", chosen.budget)
    for users in map(int, chosen.users.split(",")):
        try:
            site.server.start(300)
            begun = time.monotonic()
            site.play(users, 1, 1)
            site.run_job("usage-history")
            print(f"== {users} people on a volume, filled in {time.monotonic() - begun:.0f} s", flush=True)
            measure(site, users, chosen.latency)
        finally:
            site.server.stop(300)
        if chosen.postgres:
            print(f"== {users} people on PostgreSQL", flush=True)
            with on_postgres(folder, site.people, chosen.budget) as shared:
                measure(shared, users, chosen.latency)


if __name__ == "__main__":
    main()
