"""One PostgreSQL and one S3 part store, with which a drill does what an operator does: start servers, copy, restore and ask."""

import argparse
import contextlib
import os
import pathlib
import secrets
import shutil
import subprocess
import tempfile
import typing
from collections.abc import Callable
from collections.abc import Sequence

from fleet import PREFIX
from fleet import clean_up
from ground import die_with_parent
from outcome import Outcome
from outcome import counts
from parts import S3Store
from postgres import DATABASE
from postgres import Node
from postgres import Postgres
from process import run
from process import until
from scenario import Objects
from scenario import expect
from scenario import reported
from scenario import status_of

import server as holdall
from s3 import Client
from server import Server

# The shortest reclaim delay, in seconds.
DELAY = 3
PATIENCE = 90
Settings = dict[str, str]


def client_of(server: Server, timeout: float = 60) -> Client:
    """Returns a client with the root credentials."""
    return Client(server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=timeout)


class Lab:
    """The engines. It is a context manager that ends all programs and deletes their data."""

    def __init__(self, outcome: Outcome):
        clean_up()
        self.outcome = outcome
        self.objects = Objects(outcome)
        self.program = holdall.binary()
        self.ends = contextlib.ExitStack()
        self.settings: Settings = {}
        self.started = 0

    def __enter__(self) -> typing.Self:
        with self.ends:
            self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-"))
            self.ends.callback(shutil.rmtree, self.folder, ignore_errors=True)
            self.folder.chmod(0o711)  # PostgreSQL runs as another user, in a folder below
            postgres = Postgres(self.folder)
            self.database, self.parts = postgres.primary, S3Store(self.folder, self.program)
            self.ends.callback(self.database.process.kill)
            self.ends.callback(self.parts.server.kill)
            postgres.start()
            self.parts.start()
            self.settings = {"HOLDALL_MASTER_KEY": secrets.token_hex(32), "HOLDALL_ENGINES_METADATA": self.database.url,
                             "HOLDALL_ENGINES_RECLAIM_DELAY": f"{DELAY}s", **self.parts.settings()}
            self.ends = self.ends.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.ends.close()

    def server(self, settings: Settings | None = None, options: Sequence[str] = (), health: str = "ready") -> Server:
        """Starts a server. `settings` replace those of the lab."""
        server = self._new_server(settings, options)
        server.start(PATIENCE, health)
        return server

    def first_server(self) -> Server:
        """Starts a server, and writes some objects with parts and some without."""
        server = self.server()
        expect(status_of(client_of(server), "PUT", "") == 200, "CreateBucket failed")
        self.objects.put(client_of(server), "first", 5)
        self.objects.put(client_of(server), "small", 2, 100)
        return server

    def expect_refusal(self, settings: Settings | None, *words: str) -> None:
        """Checks that a server ends by itself, with a message that has these words."""
        server = self._new_server(settings, ())
        with contextlib.suppress(AssertionError):
            server.start(PATIENCE)
        expect(not server.running(), f"a server has started, or waits:\n{server.last_words()}")
        code = server.stop()
        expect(code in (1, 2), f"the server ended with {code}:\n{server.last_words()}")
        missing = [word for word in words if word not in server.last_words()]
        expect(not missing, f"the refusal does not name {missing}:\n{server.last_words()}")

    def environment(self, settings: Settings | None = None) -> Settings:
        """Returns the variables of a shell with the settings of the servers."""
        return {**holdall.environment(), **self.settings, **(settings or {})}

    def command(self, words: Sequence[str], settings: Settings | None = None) -> tuple[int, str]:
        """Runs a command of Holdall, and returns its exit code and its output."""
        done = subprocess.run([self.program, *words], env=self.environment(settings), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False, timeout=PATIENCE)
        return done.returncode, done.stdout

    def succeed(self, words: Sequence[str], settings: Settings | None = None) -> str:
        """Runs a command that must succeed, and returns its output."""
        code, output = self.command(words, settings)
        expect(code == 0, f"holdall {' '.join(words)}: exit code {code}\n{output}")
        return output

    @staticmethod
    def through(server: Server) -> Settings:
        """Returns the settings with which a command asks this server."""
        return {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{server.admin_port}"}

    def until_status(self, server: Server, code: int, *words: str) -> None:
        """Waits until `holdall status` has this exit code and these words."""
        last = ""

        def matches() -> bool:
            nonlocal last
            found, last = self.command(["status"], self.through(server))
            return found == code and all(word in last for word in words)
        try:
            until(f"a status with the exit code {code} and the words {words}", matches, PATIENCE, pause=0.5)
        except AssertionError as reason:
            raise AssertionError(f"{reason}:\n{last}") from None

    def node(self, name: str) -> Node:
        """Returns another PostgreSQL, without data."""
        node = Node(self.folder, name, self.database.password, self.database.environment)
        self.ends.callback(node.process.kill)
        return node

    def standby(self) -> Node:
        """Starts an asynchronous standby."""
        standby = self.node("standby")
        standby.copy(self.database)
        standby.start()
        return standby

    def until_replayed(self, standby: Node) -> None:
        """Waits until a standby has all commits so far."""
        position = self.database.sql("SELECT pg_current_wal_lsn()")
        until("the standby", lambda: standby.sql(f"SELECT pg_last_wal_replay_lsn() >= '{position}'") == "t")

    def dump(self) -> Settings:
        """Restores a dump of the database into a second one of the same PostgreSQL, and returns the settings for it."""
        file, url = str(self.folder / "dump"), self.database.url.removesuffix(DATABASE) + "restored"
        run(["pg_dump", "--format", "custom", "--file", file, self.database.url], self.database.environment)
        self.database.sql("CREATE DATABASE restored")
        run(["pg_restore", "--dbname", url, file], self.database.environment)
        return {"HOLDALL_ENGINES_METADATA": url}

    def stored(self) -> dict[str, bytes]:
        """Returns the path and the content of each object in the part store."""
        with self.parts.client() as client:
            paths = [f"/{S3Store.BUCKET}/{key}" for key, *_ in client.list(S3Store.BUCKET)]
            replies = {path: client.request("GET", path) for path in paths}
        return {path: body for path, (status, _, body) in replies.items() if status == 200}

    def part_paths(self) -> set[str]:
        """Returns the paths of the parts in the part store."""
        return {path for path in self.stored() if "/deployment" not in path}

    def store(self, objects: dict[str, bytes | None]) -> None:
        """Writes objects of the part store, or deletes those without a content."""
        with self.parts.client() as client:
            for path, content in objects.items():
                status, *_ = client.request("DELETE" if content is None else "PUT", path, body=content or b"")
                expect(status in (200, 204), f"the part store answers {status} for {path}")

    def until_marked(self, server: Server) -> None:
        """Writes until the part store has a mark that no earlier copy of the database knows."""
        def mark() -> bytes:
            return next(content for path, content in self.stored().items() if path.endswith("/fleet/deployment"))
        # The first new mark may have been in the database before the call.
        for _ in range(2):
            before = mark()
            until("a new mark", lambda before=before: bool(self.objects.put(client_of(server), "mark", 1, 10)) and mark() != before,  # type: ignore[misc]
                  PATIENCE, pause=0.5)

    def until_reclaimed(self, server: Server) -> None:
        """Waits until this server has deleted the part of an object that is deleted now: wrong deletions would have happened too."""
        before = self.part_paths()
        keys = self.objects.put(client_of(server), "garbage", 1)
        added = self.part_paths() - before
        self.objects.delete(client_of(server), keys)
        until("the reclaim", lambda: not added & self.part_paths(), PATIENCE, pause=0.5)

    def _new_server(self, settings: Settings | None, options: Sequence[str]) -> Server:
        self.started += 1
        server = Server(self.program, [], str(self.folder / f"server-{self.started}.log"))
        server.settings, server.options, server.before = {**self.settings, **(settings or {})}, list(options), die_with_parent
        self.ends.callback(server.kill)
        return server


def run_drills(description: str, drills: Sequence[Callable[[Lab], None]]) -> int:
    """Runs the drills that the command line chooses, each in a new lab."""
    named = {drill.__name__.replace("_", "-"): drill for drill in drills}
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=named, help="one drill")
    outcomes = []
    for name in parser.parse_args().only or named:
        outcomes.append(Outcome(name, named[name].__doc__ or "", 0))
        with reported(outcomes[-1]) as outcome, Lab(outcome) as lab:
            named[name](lab)
    print(counts(outcomes))
    return int(any(outcome.faults for outcome in outcomes))
