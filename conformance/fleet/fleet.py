"""Several Holdall servers without volumes, with a database, a store for part files and a load balancer."""

import contextlib
import os
import pathlib
import random
import secrets
import shutil
import tempfile
import typing
from collections.abc import Callable

from balancer import Balancer
from ceph import Ceph
from hdfs import Hdfs
from parts import PartStore
from parts import S3Store
from patroni import Patroni
from patroni import kill_postmaster
from postgres import Postgres
from process import die_with_parent
from several import ThreeDatabases
from several import add_further

import server as holdall
from server import Server

PREFIX = "holdall-fleet-"
DOMAIN = "holdall.test"


def clean_up() -> None:
    """Removes what killed tests have left. Their programs have ended with them, except PostgreSQL under Patroni."""
    for folder in pathlib.Path(tempfile.gettempdir()).glob(f"{PREFIX}*"):
        owner = folder.name.removeprefix(PREFIX).partition("-")[0]
        if not pathlib.Path("/proc", owner).exists():
            for data in folder.glob("patroni-*/data"):
                kill_postmaster(data)
            shutil.rmtree(folder, ignore_errors=True)


class Metadata(typing.Protocol):
    """A database for the metadata."""

    @property
    def url(self) -> str:
        """Address of the database for HOLDALL_ENGINES_METADATA."""

    def start(self) -> None:
        """Starts the database."""

    def stop(self) -> None:
        """Ends the database."""

    def strike(self) -> str:
        """Kills the server that takes writes, and says which one."""

    def mend(self) -> None:
        """Starts the killed server again, and waits until the database is complete."""


METADATA: dict[str, Callable[[pathlib.Path], Metadata]] = {
    "postgres": Postgres,
    "standby": lambda folder: Postgres(folder, standby=True),
    "patroni": Patroni,
    "three": ThreeDatabases,
}
PARTS: dict[str, Callable[[pathlib.Path, str], PartStore]] = {"s3": S3Store, "ceph": Ceph, "hdfs": Hdfs}


class Fleet:
    """The whole fleet. It is a context manager that ends all programs and deletes their data."""

    def __init__(self, servers: int = 3, metadata: str = "postgres", parts: str = "s3", settings: dict[str, str] | None = None):
        clean_up()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-"))
        self.folder.chmod(0o711)  # PostgreSQL runs as another user, in a folder below
        self.program = holdall.binary()
        self.metadata: Metadata = METADATA[metadata](self.folder)
        self.parts: PartStore = PARTS[parts](self.folder, self.program)
        self.settings = settings or {}
        self.servers = [Server(self.program, [], str(self.folder / f"server-{number}.log")) for number in range(1, servers + 1)]
        self.balancer = Balancer(self.folder, self.balanced())

    def __enter__(self) -> typing.Self:
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        with contextlib.ExitStack() as ends:
            ends.callback(shutil.rmtree, self.folder, ignore_errors=True)
            ends.callback(self.metadata.stop)
            ends.callback(self.parts.stop)
            for server in self.servers:
                ends.callback(server.kill)
            ends.callback(self.balancer.process.kill)

    def balanced(self) -> list[Server]:
        """Returns the servers behind the load balancer."""
        return self.servers

    def start(self) -> None:
        """Starts everything in the order in which it is needed."""
        self.metadata.start()
        self.parts.start()
        further = self.metadata.settings if isinstance(self.metadata, ThreeDatabases) else {}
        self.start_servers({
            "HOLDALL_MASTER_KEY": secrets.token_hex(32),
            "HOLDALL_DOMAIN": DOMAIN,
            "HOLDALL_TRUSTED_PROXIES": "127.0.0.1",
            "HOLDALL_CUSTOMER_KEYS_WITHOUT_TLS": "true",
            **self.settings,
        }, {"HOLDALL_ENGINES_METADATA": self.metadata.url, **further, **self.parts.settings()})
        if further:
            add_further(self.servers[0].settings)
        self.balancer.start()

    def start_servers(self, common: dict[str, str], engines: dict[str, str], health: str = "ready") -> None:
        """Starts the servers with these settings, and waits for this health."""
        for server in self.servers:
            server.settings = {**common, **engines}
            server.before = die_with_parent
            server.start(health=health)

    def strike(self, choice: random.Random) -> str:
        """Kills one of the servers."""
        number = choice.randrange(len(self.servers))
        self.servers[number].kill()
        return f"server {number + 1}"

    def shut_down(self, choice: random.Random) -> str:
        """Ends one of the servers as an upgrade does: it finishes its requests first."""
        number = choice.randrange(len(self.servers))
        if self.servers[number].stop() != 0:
            raise AssertionError(f"server {number + 1} did not end cleanly after SIGTERM")
        return f"server {number + 1}"

    def mend(self) -> None:
        """Starts the servers again that do not run."""
        for server in self.servers:
            if not server.running():
                server.start()

    def environment(self) -> dict[str, str]:
        """Returns the variables that point the test suites at the fleet."""
        return {
            "HOLDALL_BIN": self.program,
            "HOLDALL_ENDPOINT": f"http://127.0.0.1:{self.balancer.port}",
            "HOLDALL_ENDPOINTS": " ".join(f"http://127.0.0.1:{server.port}" for server in self.servers),
            "HOLDALL_ADMIN_ENDPOINT": f"http://127.0.0.1:{self.balancer.admin_port}",
            "HOLDALL_DOMAIN": DOMAIN,
            "HOLDALL_ACCESS_KEY": holdall.ACCESS_KEY,
            "HOLDALL_SECRET_KEY": holdall.SECRET_KEY,
            "AWS_ACCESS_KEY_ID": holdall.ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": holdall.SECRET_KEY,
            "AWS_REGION": "us-east-1",
        }
