"""S3 servers of other makers, as targets: MinIO, and moto, which behaves like AWS."""

import os
import pathlib
import shutil
import subprocess
import time
from typing import Self

from checks import Skipped
from checks import equal
from checks import http

import server as holdall
from s3 import Client

CACHE = pathlib.Path(os.environ.get("HOLDALL_CACHE", pathlib.Path.home() / ".cache" / "holdall"))


class Other:
    """A server with the bucket `photos`."""

    program = ""
    health = "/"

    def __init__(self, folder: pathlib.Path):
        found = shutil.which(self.program) or shutil.which(str(CACHE / "clients" / self.program / "bin" / self.program))
        if not found:
            raise Skipped(f"{self.program} is not installed")
        self.binary: str = found
        self.folder = folder
        self.port: int = holdall.free_port()
        self.process: subprocess.Popen | None = None

    def command(self) -> list[str]:
        """Returns the arguments of the program."""
        raise NotImplementedError

    def __enter__(self) -> Self:
        settings = {"MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY, "HOME": str(self.folder)}
        with open(self.folder / "other.log", "wb") as log:
            self.process = subprocess.Popen([self.binary, *self.command()], env={**os.environ, **settings}, stdout=log, stderr=log)
        try:
            self.prepare()
        except BaseException:
            self.__exit__()
            raise
        return self

    def wait(self) -> None:
        """Waits until the server is ready."""
        end = time.monotonic() + 60
        while not self._is_ready():
            if time.monotonic() > end:
                self.__exit__()
                raise AssertionError((self.folder / "other.log").read_text()[-2000:])
            time.sleep(0.1)

    def prepare(self) -> None:
        """Waits for the server, and creates the bucket."""
        self.wait()
        client = self.client()
        equal(client.request("PUT", "/photos")[0], 200, "the bucket")
        versioning = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        equal(client.request("PUT", "/photos", {"versioning": ""}, versioning)[0], 200, "versioning")

    def _is_ready(self) -> bool:
        try:
            return http("GET", f"http://127.0.0.1:{self.port}{self.health}")[0] == 200
        except OSError:
            return False

    def __exit__(self, *_: object) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def client(self) -> Client:
        """Returns a new client."""
        return Client(self.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)


class Minio(Other):
    """MinIO keeps the version ids of copies."""

    program = "minio"
    health = "/minio/health/cluster"  # "ready" answers before MinIO takes requests

    def command(self) -> list[str]:
        return ["server", "--address", f"127.0.0.1:{self.port}", str(self.folder / "minio")]


class Moto(Other):
    """moto gives copies version ids of its own, as AWS does."""

    program = "moto_server"

    def command(self) -> list[str]:
        return ["-H", "127.0.0.1", "-p", str(self.port)]


class CephGateway(Other):
    """The S3 gateway of a Ceph cluster. It gives copies version ids of its own."""

    def __init__(self, folder: pathlib.Path):
        if os.environ.get("CONFORMANCE_QUICK"):
            raise Skipped("takes a minute to start")
        from ceph import Ceph
        from process import Process
        from process import environment_of

        self.folder = folder
        self.port: int = holdall.free_port()
        self.cluster = Ceph(folder, "")
        self.programs = {**environment_of("programs.sh", "radosgw"), "CEPH_CONF": str(self.cluster.home / "ceph.conf")}
        frontend = f"beast endpoint=127.0.0.1:{self.port}"
        self.gateway = Process(["radosgw", "-f", "-n", "client.admin", "--rgw-frontends", frontend], folder / "gateway.out", self.programs)

    def __enter__(self) -> Self:
        from process import run

        self.cluster.start()
        # The gateway creates many pools, too many for three OSDs by default.
        run(["ceph", "config", "set", "global", "mon_max_pg_per_osd", "2000"], self.cluster.environment)
        self.gateway.start()
        run(["radosgw-admin", "user", "create", "--uid", "drill", "--display-name", "drill", "--access-key", holdall.ACCESS_KEY,
             "--secret", holdall.SECRET_KEY], self.programs)
        self.prepare()
        return self

    def __exit__(self, *_: object) -> None:
        self.gateway.kill()
        self.cluster.stop()
