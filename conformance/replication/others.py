"""S3 servers of other makers, as targets: MinIO, Ceph, and moto, which behaves like AWS."""

import base64
import json
import os
import pathlib
import shutil
import subprocess
import time
from typing import Self

import permissions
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

    def __init__(self, folder: pathlib.Path, lock: bool = False):
        found = shutil.which(str(CACHE / "clients" / self.program / "bin" / self.program)) or shutil.which(self.program)
        if not found:
            raise Skipped(f"{self.program} is not installed")
        self.binary: str = found
        self.folder = folder
        self.data = folder / self.program
        self.lock = lock
        self.port: int = holdall.free_port()
        self.process: subprocess.Popen[bytes] | None = None

    def command(self) -> list[str]:
        """Returns the arguments of the program."""
        raise NotImplementedError

    def settings(self) -> dict[str, str]:
        """Returns the variables of the program."""
        return {"HOME": str(self.folder)}

    def key_for_copies(self) -> str:
        """Creates an access key with exactly the permissions that docs/guides/replication.md lists, and returns its id."""
        raise NotImplementedError

    def __enter__(self) -> Self:
        try:
            self.launch()
            self.prepare()
        except BaseException:
            self.kill()
            raise
        return self

    def launch(self) -> None:
        """Starts the server with the data that it has."""
        with open(self.folder / "other.log", "ab") as log:
            self.process = subprocess.Popen([self.binary, *self.command()], env={**os.environ, **self.settings()}, stdout=log, stderr=log)
        self.wait()

    def wait(self) -> None:
        """Waits until the server is ready."""
        end = time.monotonic() + 60
        while not self._is_ready():
            if time.monotonic() > end:
                raise AssertionError((self.folder / "other.log").read_text()[-2000:])
            time.sleep(0.1)

    def prepare(self) -> None:
        """Creates the bucket."""
        client = self.client()
        headers = {"x-amz-bucket-object-lock-enabled": "true"} if self.lock else {}
        equal(client.request("PUT", "/photos", headers=headers)[0], 200, "the bucket")
        versioning = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        equal(client.request("PUT", "/photos", {"versioning": ""}, versioning)[0], 200, "versioning")

    def _is_ready(self) -> bool:
        try:
            return bool(http("GET", f"http://127.0.0.1:{self.port}{self.health}")[0] == 200)
        except OSError:
            return False

    def __exit__(self, *_: object) -> None:
        self.kill()

    def kill(self) -> None:
        """Ends the server with SIGKILL."""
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
        return ["server", "--address", f"127.0.0.1:{self.port}", str(self.data)]

    def settings(self) -> dict[str, str]:
        return {**super().settings(), "MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY,
                "MINIO_UPDATE": "off", "MINIO_BROWSER": "off"}

    def key_for_copies(self) -> str:
        from minio import MinioAdmin
        from minio.credentials import StaticProvider

        admin = MinioAdmin(endpoint=f"127.0.0.1:{self.port}", credentials=StaticProvider(holdall.ACCESS_KEY, holdall.SECRET_KEY), secure=False)
        admin.policy_add("copies", policy={"Version": "2012-10-17", "Statement": [permissions.statement("MinIO")]})
        admin.user_add(permissions.ACCESS_KEY, holdall.SECRET_KEY)
        admin.policy_set("copies", user=permissions.ACCESS_KEY)
        return permissions.ACCESS_KEY

    def count_uploads(self) -> int:
        """Counts the unfinished uploads on the disk. MinIO lists them reliably only for a single key."""
        return len(list(self.data.glob(".minio.sys/multipart/*/*/xl.meta")))


class MinioWithKms(Minio):
    """MinIO with a key, without which it cannot encrypt."""

    def settings(self) -> dict[str, str]:
        return {**super().settings(), "MINIO_KMS_SECRET_KEY": f"copies:{base64.b64encode(bytes(range(32))).decode()}"}


class Moto(Other):
    """moto gives copies version ids of its own, as AWS does."""

    program = "moto_server"

    def command(self) -> list[str]:
        return ["-H", "127.0.0.1", "-p", str(self.port)]


class CephGateway(Other):
    """The S3 gateway of a Ceph cluster. It gives copies version ids of its own."""

    def __init__(self, folder: pathlib.Path, lock: bool = False):
        if os.environ.get("CONFORMANCE_QUICK") and "Ceph" not in os.environ.get("REPLICATION_TARGETS", ""):
            raise Skipped("takes a minute to start")
        from ceph import Ceph
        from process import Process
        from process import environment_of

        self.folder = folder
        self.lock = lock
        self.port = holdall.free_port()
        self.cluster = Ceph(folder, "", osds=1)
        self.programs = {**environment_of("programs.sh", "radosgw"), "CEPH_CONF": str(self.cluster.home / "ceph.conf")}
        frontend = f"beast endpoint=127.0.0.1:{self.port}"
        self.gateway = Process(["radosgw", "-f", "-n", "client.admin", "--rgw-frontends", frontend], folder / "gateway.out", self.programs)

    def launch(self) -> None:
        from process import run

        self.cluster.start()
        # The gateway creates many pools, too many for one OSD by default.
        run(["ceph", "config", "set", "global", "mon_max_pg_per_osd", "2000"], self.cluster.environment)
        self.gateway.start()
        self._add_user(holdall.ACCESS_KEY)
        self.wait()

    def _add_user(self, name: str) -> None:
        from process import run

        run(["radosgw-admin", "user", "create", "--uid", name, "--display-name", name, "--access-key", name, "--secret", holdall.SECRET_KEY],
            self.programs)

    def key_for_copies(self) -> str:
        self._add_user(permissions.ACCESS_KEY)
        copier = permissions.statement("Ceph") | {"Principal": {"AWS": [f"arn:aws:iam:::user/{permissions.ACCESS_KEY}"]}}
        # The copies belong to the user who writes them, so the owner of the bucket needs a permission, too.
        owner = copier | {"Action": "s3:*", "Principal": {"AWS": [f"arn:aws:iam:::user/{holdall.ACCESS_KEY}"]}}
        policy = json.dumps({"Version": "2012-10-17", "Statement": [copier, owner]}).encode()
        status, _, body = self.client().request("PUT", "/photos", {"policy": ""}, policy)
        equal(status < 300, True, f"the policy: {body!r}")
        return permissions.ACCESS_KEY

    def kill(self) -> None:
        self.gateway.kill()
        self.cluster.stop()
