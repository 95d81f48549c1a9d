"""Three PostgreSQL servers that share the metadata of one deployment, and moves of buckets among them."""

import concurrent.futures
import contextlib
import itertools
import pathlib
import subprocess
import threading
from collections.abc import Iterator

from postgres import DATABASE
from postgres import Node
from postgres import Postgres
from process import die_with_parent

import server as holdall

NAMES = ("first", "second", "third")
Settings = dict[str, str]


def further_nodes(folder: pathlib.Path, first: Node) -> dict[str, Node]:
    """Returns the servers besides the first one, without data."""
    return {name: Node(folder, f"postgres-{name}", first.password, first.environment) for name in NAMES[1:]}


def start_further(nodes: dict[str, Node]) -> Settings:
    """Starts servers with empty databases, and returns the setting for them."""
    for node in nodes.values():
        node.create("max_prepared_transactions = 200\n")
        node.start()
        node.sql(f"CREATE DATABASE {DATABASE}", "postgres")
    return {"HOLDALL_ENGINES_DATABASES": ",".join(f"{name}={node.url}" for name, node in nodes.items())}


def start_command(settings: Settings, *words: str) -> subprocess.Popen[str]:
    """Starts `holdall database` with the settings of a server."""
    return subprocess.Popen([holdall.binary(), "database", *words], env={**holdall.environment(), **settings}, text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=die_with_parent)


def command(settings: Settings, *words: str) -> str:
    """Runs `holdall database`, which must succeed, and returns its output."""
    with start_command(settings, *words) as process:
        output = process.communicate()[0]
    if process.returncode != 0:
        raise AssertionError(f"holdall database {' '.join(words)}: exit code {process.returncode}\n{output}")
    return output.strip()


def add_further(settings: Settings) -> None:
    """Gives each further database its share."""
    for name in NAMES[1:]:
        command(settings, "add", name)


def is_moving(first: Node) -> bool:
    """Returns whether the map in the first database has a move."""
    return '"moving":{' in first.sql("SELECT encode(v, 'escape') FROM holdall.system WHERE k = 'bucket-map'")


@contextlib.contextmanager
def moving(settings: Settings) -> Iterator[None]:
    """Drains one database after the other and fills it again, until the block ends."""
    has_ended = threading.Event()

    def move() -> int:
        steps = itertools.takewhile(lambda _: not has_ended.is_set(), itertools.cycle(itertools.product(NAMES, ("drain", "add"))))
        return sum(command(settings, verb, name).count("writes paused") for name, verb in steps)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        moves = pool.submit(move)
        try:
            yield
        finally:
            has_ended.set()
        if moves.result() == 0:
            raise AssertionError("no buckets have moved")


class ThreeDatabases(Postgres):
    """The metadata of a fleet in three servers. Each strike kills the next of them."""

    def __init__(self, folder: pathlib.Path):
        super().__init__(folder)
        self.further = further_nodes(folder, self.primary)
        self.settings: Settings = {}
        self.victims = itertools.cycle([*self.further.values(), self.primary])
        self.killed: list[Node] = []

    def start(self) -> None:
        super().start()
        self.settings = start_further(self.further)

    def strike(self) -> str:
        self.killed.append(next(self.victims))
        self.killed[-1].process.kill()
        return "PostgreSQL"

    def mend(self) -> None:
        while self.killed:
            self.killed.pop().start()

    def stop(self) -> None:
        super().stop()
        for node in self.further.values():
            node.stop()
