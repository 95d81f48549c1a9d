"""Stores for part files. Each one knows the settings of the server for it, and can count its objects."""

import contextlib
import pathlib
import typing

from process import die_with_parent

import server as holdall
from s3 import Client


class PartStore(typing.Protocol):
    """A store for part files."""

    def start(self) -> None:
        """Starts the store."""

    def stop(self) -> None:
        """Ends the store."""

    def settings(self) -> dict[str, str]:
        """Returns the settings of a Holdall server that uses it."""

    def count(self) -> int:
        """Returns the number of objects in the store."""

    def strike(self) -> str:
        """Breaks a part of the store, and says what."""

    def mend(self) -> None:
        """Starts again what is broken, and waits until it works."""


class S3Store:
    """Another Holdall server with a volume of its own, as any S3 endpoint."""

    BUCKET = "parts"

    def __init__(self, folder: pathlib.Path, program: str):
        volume = folder / "parts"
        volume.mkdir()
        self.server = holdall.Server(program, [str(volume)], str(folder / "parts.log"))
        self.server.before = die_with_parent
        buckets = folder / "parts.toml"
        buckets.write_text(f'[[bucket]]\nname = "{self.BUCKET}"\n', encoding="utf-8")
        self.server.settings = {"HOLDALL_SETUP_FILE": str(buckets)}

    def start(self) -> None:
        """Starts the server, which creates the bucket."""
        self.server.start()

    def stop(self) -> None:
        """Ends the server."""
        self.server.stop()

    def settings(self) -> dict[str, str]:
        """Returns the settings of a Holdall server that uses it."""
        return {
            "HOLDALL_ENGINES_PARTS": f"s3+http://{self.BUCKET}@127.0.0.1:{self.server.port}/fleet",
            "HOLDALL_ENGINES_ACCESS_KEY": holdall.ACCESS_KEY,
            "HOLDALL_ENGINES_SECRET_KEY": holdall.SECRET_KEY,
            "HOLDALL_ENGINES_REGION": "us-east-1",
        }

    def count(self) -> int:
        """Returns the number of objects in the bucket."""
        with self.client() as client:
            return len(client.list(self.BUCKET))

    def strike(self) -> str:
        """Kills the server."""
        self.server.kill()
        return "the part store"

    def mend(self) -> None:
        """Starts the server again."""
        self.server.start()

    @contextlib.contextmanager
    def client(self) -> typing.Iterator[Client]:
        """Returns a client of the store, and closes it afterwards."""
        client = Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        try:
            yield client
        finally:
            client.connection.close()
