"""Deployments with many people, on a volume and on PostgreSQL."""

import contextlib
import json
import os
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

import server as holdall
from s3 import Client

STATEMENTS = "SELECT sum(calls) FROM pg_stat_statements"
# The files of the people are stored with their rows, so the scrub gets so many part files of 1 MiB.
PART_FILES = 512

Report = dict[str, typing.Any]


class Site:
    """A server with a console, and the file of its people."""

    def __init__(self, folder: pathlib.Path, volumes: list[str], people: pathlib.Path, users: int):
        self.server = holdall.Server(holdall.binary(), volumes, str(folder / "server.log"))
        self.console, self.people, self.users = holdall.free_port(), people, users
        self.server.settings = {"HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{self.console}", "HOLDALL_LOG_LEVEL": "warn"}
        self.server.before = die_with_parent
        self.database: Node | None = None

    def processes(self) -> list[int]:
        """Returns the ids of the server and of its database."""
        database = self.database.process.process if self.database else None
        return [self.server.process.pid, *([database.pid] if database else [])]

    def statements(self) -> int:
        """Returns the number of statements that the database has run."""
        return int(self.database.sql(STATEMENTS)) if self.database else 0

    def command(self, *words: str, settings: dict[str, str] | None = None, check: bool = True) -> str:
        """Runs a command of an operator."""
        environment = {**holdall.environment(), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}", **(settings or {})}
        return subprocess.run([self.server.program, *words], env=environment, stdout=subprocess.PIPE, text=True, check=check).stdout

    def play(self, rate: int, seconds: int, *options: str) -> Report:
        """Fills the deployment, plays its people, and returns the report, which has the failed actions."""
        report: Report = json.loads(self.command(
            "bench", "crowd", "--json", "--quiet", "--size=1KiB", f"--people={self.people}", f"--users={self.users}", f"--rate={rate}",
            f"--duration={seconds}s", f"--pid={','.join(map(str, self.processes()))}", *options,
            f"--endpoint=http://127.0.0.1:{self.server.port}", f"--console=http://127.0.0.1:{self.console}",
            settings={"AWS_ACCESS_KEY_ID": holdall.ACCESS_KEY, "AWS_SECRET_ACCESS_KEY": holdall.SECRET_KEY}, check=False))
        return report

    def client(self) -> Client:
        """Returns a client of the root user."""
        return Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)

    def busy_jobs(self) -> set[str]:
        """Returns the names of the jobs that are in a pass."""
        return {job["name"] for job in json.loads(self.command("job", "list", "--json"))["jobs"] if job["state"] == "running"}

    def run_job(self, name: str) -> None:
        """Starts a pass of a job, and waits for its end."""
        self.command("job", "start", name)
        time.sleep(2)
        until(f"the job {name}", lambda: name not in self.busy_jobs(), patience=3600, pause=1)


def fill(folder: pathlib.Path, users: int, smaller: pathlib.Path | None) -> None:
    """Creates a volume with so many people, from the copy of a smaller deployment if there is one. Continues an earlier attempt."""
    if (folder / "filled").exists():
        return
    if smaller and not folder.exists():
        shutil.copytree(smaller, folder, ignore=shutil.ignore_patterns("filled", "postgres"))
    (folder / "volume").mkdir(parents=True, exist_ok=True)
    with on_volume(folder, users) as site:
        begun = time.monotonic()
        site.server.start(300)
        site.play(1, 1)
        if not smaller:
            client = site.client()
            client.request("PUT", "/large")
            statuses = {client.request("PUT", f"/large/{number}", body=os.urandom(1 << 20))[0] for number in range(PART_FILES)}
            assert statuses == {200}, statuses
        site.run_job("usage-history")
        print(f"{users} people: filled in {time.monotonic() - begun:.0f} s", flush=True)
    (folder / "filled").touch()


@contextlib.contextmanager
def on_volume(folder: pathlib.Path, users: int) -> Iterator[Site]:
    """Yields a server for the volume in this folder. It is not started."""
    site = Site(folder, [str(folder / "volume")], folder / "people.txt", users)
    try:
        yield site
    finally:
        site.server.stop(300)


@contextlib.contextmanager
def on_postgres(folder: pathlib.Path, users: int) -> Iterator[Site]:
    """Migrates a copy of the volume to PostgreSQL, and yields a server for that. It is not started."""
    copy, people = folder / "postgres", folder / "people.txt"
    with contextlib.ExitStack() as ends:
        shutil.copytree(folder / "volume", copy / "volume")
        ends.callback(shutil.rmtree, copy)
        database, parts = Postgres(copy), S3Store(copy, holdall.binary())
        source, site = Site(copy, [str(copy / "volume")], people, users), Site(copy, [], people, users)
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
        print(f"{users} people: migrated in {time.monotonic() - begun:.0f} s", flush=True)
        site.database = database.primary
        site.run_job("bucket-index")
        site.run_job("usage-history")
        database.primary.sql("VACUUM ANALYZE", patience=3600)
        site.server.stop(300)
        database.primary.sql("CHECKPOINT", patience=3600)
        yield site
