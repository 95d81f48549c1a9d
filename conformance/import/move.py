"""The two servers of a move, and the command between them."""

import contextlib
import os
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from checks import equal
from others import Minio
from others import Other
from versions import ask
from versions import content
from versions import list_versions
from versions import same

import server as holdall
from s3 import Client
from server import Server

BUCKETS = ["locked", "photos", "plain"]

# MinIO does not say the rest, or says it differently.
HEADERS = ["content-type", "cache-control", "content-disposition", "content-language", "expires", "etag", "last-modified",
           "x-amz-tagging-count", "x-amz-object-lock-mode", "x-amz-object-lock-legal-hold", "x-amz-server-side-encryption",
           "x-amz-meta-colour", "x-amz-meta-number"]


class Source(Minio):
    """The old server. It can encrypt objects."""

    def command(self) -> list[str]:
        os.environ["MINIO_KMS_SECRET_KEY"] = "key:" + "A" * 43 + "="
        return super().command()

    def prepare(self) -> None:
        self.wait()


class FourDisks(Source):
    """The old server with four disks, two of which can be missing."""

    def command(self) -> list[str]:
        os.environ["MINIO_CI_CD"] = "1"  # accepts folders of one disk
        return [*super().command()[:-1], str(self.folder / "disk{1...4}")]


class Move:
    """The old server, the new one, and the command between them."""

    def __init__(self, folder: pathlib.Path, old: Other):
        (folder / "volume").mkdir()
        self.old = old
        self.new = Server(holdall.binary(), [str(folder / "volume")], str(folder / "new.log"))
        self.new.start()

    def client(self) -> Client:
        """Returns a client of the new server."""
        return Client(self.new.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)

    def command(self, *words: str, source: str = "", key: str = holdall.ACCESS_KEY) -> subprocess.Popen[str]:
        """Starts `holdall import`."""
        addresses = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.new.admin_port}", "HOLDALL_ENDPOINT": f"http://127.0.0.1:{self.new.port}"}
        access = ["--access-key", key, "--secret-key-env", "HOLDALL_SECRET_KEY"]
        command = [holdall.binary(), "import", *words, source or f"http://127.0.0.1:{self.old.port}", *access]
        return subprocess.Popen(command, env={**holdall.environment(), **addresses}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run(self, *words: str, source: str = "", code: int = 0, key: str = holdall.ACCESS_KEY) -> str:
        """Runs `holdall import` to its end, and returns what it prints."""
        process = self.command(*words, source=source, key=key)
        text = process.communicate()[0]
        equal(process.returncode, code, text)
        return text

    def compare(self) -> None:
        """Compares all buckets of both sides completely, by the command and by this suite. It deletes hidden keys here afterwards."""
        self.run("verify")
        for bucket in BUCKETS:
            listed = {key for key, *_ in list_versions(self.old.client(), bucket)}
            for key, version, *_ in list_versions(self.client(), bucket):
                # MinIO has this version and does not list it, so the comparison below cannot see it there.
                if key not in listed and any(key.startswith(f"{other}/") for other in listed):
                    here, there = (content(side, f"/{bucket}/{key}", version, HEADERS) for side in (self.client(), self.old.client()))
                    equal(here, there, key)
                    ask(self.client(), "DELETE", f"/{bucket}/{key}", {"versionId": version})
            same(self.old.client(), self.client(), bucket, HEADERS)


@contextlib.contextmanager
def empty_servers(kind: type[Source] = Source) -> Iterator[Move]:
    """Starts an old server and a new one, both without data."""
    with tempfile.TemporaryDirectory() as path, kind(pathlib.Path(path)) as old:
        move = Move(old.folder, old)
        try:
            yield move
        finally:
            move.new.kill()


@contextlib.contextmanager
def second_server(move: Move, name: str) -> Iterator[Move]:
    """Starts another new server for the same old one."""
    (move.old.folder / name).mkdir()
    other = Move(move.old.folder / name, move.old)
    try:
        yield other
    finally:
        other.new.kill()
