"""The servers that disks.py measures. The settings of the other servers are those of benches/peers."""

import abc
import contextlib
import json
import os
import pathlib
import subprocess
import time
from collections.abc import Callable
from typing import Any

from disks_devices import measure_tree
from disks_load import BUCKET
from ground import die_with_parent
from usage import cpu_seconds

import server as holdall
from s3 import Client
from s3 import Interrupted

PARITY = 2
START_SECONDS = 120


class Subject(abc.ABC):
    """A server on its disks."""

    DISKS = 6
    VERSION_OPTION = "--version"
    process: subprocess.Popen[bytes] | None = None

    def __init__(self, program: str, volumes: list[pathlib.Path], home: pathlib.Path) -> None:
        self.program, self.volumes, self.home = program, volumes, home
        self.port: int = holdall.free_port()
        self.settings: dict[str, str] = {}
        self.group: pathlib.Path | None = None

    @abc.abstractmethod
    def arguments(self) -> list[str]:
        """Returns the command line after the program."""

    @abc.abstractmethod
    def is_ready(self) -> bool:
        """Returns `True` if the server accepts reads and writes."""

    def rebuild(self, index: int, patience: float) -> float:
        """Waits until the server has filled the disk that was replaced before its start.

        Returns the monotonic time at which the content was complete. The metadata can take longer.
        """
        raise NotImplementedError

    def check_rebuilt(self, index: int, count: int) -> None:
        """Checks the result of `rebuild`, after the measurement."""

    def disk_to_lose(self) -> int:
        """Returns the index of the disk to replace."""
        return 0

    def prepare_reads(self) -> None:
        """Stops background work that would read the same data."""

    def parts(self) -> dict[str, int]:
        """Returns the bytes of blobs and of metadata, if the server keeps them apart."""
        return {}

    def limit_memory(self, group: pathlib.Path, size: int) -> None:
        """Limits the memory of the server together with its share of the page cache."""
        (group / "memory.limit_in_bytes").write_text(str(size))
        self.group = group
        # The collector of Go does not know the limit of the group.
        self.settings["GOMEMLIMIT"] = str(size * 3 // 4)

    def _enter(self) -> None:
        die_with_parent()
        if self.group:
            (self.group / "cgroup.procs").write_text(str(os.getpid()))

    def start(self) -> None:
        """Starts the server and waits until it is ready."""
        arguments = self.arguments()
        with open(self.home / "log", "ab") as log:
            self.process = subprocess.Popen([self.program, *arguments], env=holdall.environment() | self.settings, cwd=self.home,
                                            stdout=log, stderr=log, start_new_session=True, preexec_fn=self._enter)
        self.until("the start", START_SECONDS, self.is_ready, every=0.05)

    def stop(self) -> None:
        """Stops the server in an orderly way."""
        assert self.process
        self.process.terminate()
        self.process.wait(START_SECONDS)

    def kill(self) -> None:
        """Ends the server at once."""
        if self.process:
            self.process.kill()
            self.process.wait()

    def until(self, what: str, patience: float, probe: Callable[[], bool], every: float = 0.2) -> None:
        """Waits until `probe` returns `True`."""
        assert self.process
        end = time.monotonic() + patience
        while True:
            with contextlib.suppress(Interrupted):
                if probe():
                    return
            if self.process.poll() is not None:
                raise AssertionError(f"the server ended with {self.process.returncode} during {what}")
            if time.monotonic() > end:
                raise TimeoutError(f"waited {patience:.0f} s for {what}")
            time.sleep(every)

    def request(self, method: str, path: str, body: bytes = b"", port: int | None = None) -> tuple[int, bytes]:
        """Sends one signed request, and returns the status and the body."""
        client = Client(port or self.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        with contextlib.closing(client.connection):
            status, _, reply = client.request(method, path, body=body)
        return status, reply

    def has_bucket(self) -> bool:
        """Creates the bucket if it is missing, and returns `True` if it exists."""
        return self.request("HEAD", f"/{BUCKET}")[0] == 200 or self.request("PUT", f"/{BUCKET}")[0] == 200

    def pid(self) -> int:
        """Returns the id of the process."""
        assert self.process
        return self.process.pid

    def cpu(self) -> float:
        """Returns the CPU seconds since the start."""
        return cpu_seconds([self.pid()])


class Holdall(Subject):
    """Holdall with parity and strict durability."""

    def __init__(self, program: str, volumes: list[pathlib.Path], home: pathlib.Path) -> None:
        super().__init__(program, volumes, home)
        self.admin_port: int = holdall.free_port()
        self.replicas = 0
        self.settings = {"HOLDALL_PARITY": str(PARITY), "HOLDALL_DURABILITY": "strict", "HOLDALL_TRASH": "off",
                         "HOLDALL_STATE_DIRECTORY": str(home / "state"), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.admin_port}"}

    def arguments(self) -> list[str]:
        return ["serve", *map(str, self.volumes), "--address", f"127.0.0.1:{self.port}"]

    def is_ready(self) -> bool:
        return self.request("GET", "/health/ready", port=self.admin_port)[0] == 200 and self.has_bucket()

    def _admin(self, method: str, path: str) -> Any:
        status, body = self.request(method, f"/admin/v1/{path}", port=self.admin_port)
        if status >= 300:
            raise AssertionError(f"{method} {path}: {status} {body[:300]!r}")
        return json.loads(body or "null")

    @staticmethod
    def _with_role(status: Any, *roles: str) -> list[pathlib.Path]:
        return [pathlib.Path(one["path"]) for one in status["volumes"] if one["metadata"] and one["metadata"]["role"] in roles]

    def disk_to_lose(self) -> int:
        status = self._admin("GET", "status")
        self.replicas = len(self._with_role(status, "leader", "follower"))
        return self.volumes.index(self._with_role(status, "follower")[0])

    def rebuild(self, index: int, patience: float) -> float:
        path = str(self.volumes[index])
        done = subprocess.run([self.program, "volume", "replace", path, path, "--yes", "--no-wait"], capture_output=True,
                              env=holdall.environment() | self.settings, check=False, timeout=patience)
        if done.returncode != 0:
            raise AssertionError(f"volume replace: {done.stderr.decode()[-500:]}")

        def is_repaired() -> bool:
            status = self._admin("GET", "status")
            changes = [volume["progress"] for volume in status["volumes"] if volume["progress"]]
            return not status["redundancy"]["queued"] and all(change["done"] for change in changes)

        def is_healthy() -> bool:
            status = self._admin("GET", "status")
            return bool(status["healthy"]) and len(self._with_role(status, "leader", "follower")) >= self.replicas

        self.until("the repair", patience, is_repaired)
        repaired = time.monotonic()
        self.until("a healthy status", patience, is_healthy)
        return repaired

    def prepare_reads(self) -> None:
        self._admin("POST", "jobs/scrub/pause")

    def parts(self) -> dict[str, int]:
        replicas = [measure_tree(volume / "meta") for volume in self.volumes if any(volume.glob("meta/**/CURRENT"))]
        return {"blobs": sum(measure_tree(volume / "blobs")[0] for volume in self.volumes),
                "metadata": sum(allocated for allocated, _ in replicas) // len(replicas),
                "metadata_length": sum(length for _, length in replicas) // len(replicas)}


class Minio(Subject):
    """MinIO with the same parity."""

    def __init__(self, program: str, volumes: list[pathlib.Path], home: pathlib.Path) -> None:
        super().__init__(program, volumes, home)
        self.settings = {"MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY, "MINIO_UPDATE": "off",
                         "MINIO_CI_CD": "on", "MINIO_BROWSER": "off", "MINIO_STORAGE_CLASS_STANDARD": f"EC:{PARITY}"}

    def arguments(self) -> list[str]:
        return ["server", "--quiet", "--address", f"127.0.0.1:{self.port}", "--certs-dir", str(self.home / "certs"),
                f"{self.volumes[0].parent}/disk{{1...{len(self.volumes)}}}"]

    def is_ready(self) -> bool:
        return self.has_bucket()

    def rebuild(self, index: int, patience: float) -> float:
        progress = self.volumes[index] / ".minio.sys/buckets/.healing.bin"

        def is_healed() -> bool:
            # MinIO records its progress in MessagePack. At the end it sets a field, or in older releases deletes the file.
            try:
                return b"\xa8Finished\xc3" in progress.read_bytes()
            except FileNotFoundError:
                return True

        self.until("the healing to begin", START_SECONDS, progress.exists, every=0.05)
        self.until("the healing", patience, is_healed)
        return time.monotonic()

    def check_rebuilt(self, index: int, count: int) -> None:
        found = sum(len(os.listdir(prefix)) for prefix in (self.volumes[index] / BUCKET).iterdir())
        if found != count:
            raise AssertionError(f"the healing has ended with {found} of {count} objects")


class Seaweedfs(Subject):
    """SeaweedFS in one process, with one copy and without syncs."""

    DISKS = 1
    VERSION_OPTION = "version"
    # Its default number of volumes for a new bucket.
    VOLUMES = 7

    def __init__(self, program: str, volumes: list[pathlib.Path], home: pathlib.Path) -> None:
        super().__init__(program, volumes, home)
        self.ports = {f"{part}.port{kind}": holdall.free_port()
                      for part in ("master", "volume", "filer") for kind in ("", ".grpc")}
        self.ports |= {"s3.port": self.port, "s3.port.grpc": holdall.free_port(), "s3.port.iceberg": 0}
        self.has_probe = False
        credentials = [{"accessKey": holdall.ACCESS_KEY, "secretKey": holdall.SECRET_KEY}]
        identity = {"name": "bench", "credentials": credentials, "actions": ["Admin", "Read", "Write", "List"]}
        (home / "s3.json").write_text(json.dumps({"identities": [identity]}))

    def arguments(self) -> list[str]:
        return ["server", f"-dir={self.volumes[0]}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-filer", "-s3",
                f"-s3.config={self.home / 's3.json'}", *(f"-{name}={port}" for name, port in self.ports.items()),
                f"-filer.localSocket={self.home / 'filer.sock'}", f"-s3.localSocket={self.home / 's3.sock'}",
                "-master.defaultReplication=000", "-master.volumeSizeLimitMB=1024", "-volume.max=60",
                "-volume.preStopSeconds=0", "-master.telemetry=false"]

    def is_ready(self) -> bool:
        # The gateway answers before the volume server has joined. The first write creates the volumes, but writes can fail
        # until all of them exist.
        self.has_probe = self.has_probe or (self.has_bucket() and self.request("PUT", f"/{BUCKET}/probe", bytes(4096))[0] == 200)
        return (self.has_probe and len(list(self.volumes[0].glob(f"{BUCKET}_*.dat"))) >= self.VOLUMES
                and self.request("GET", f"/{BUCKET}/probe") == (200, bytes(4096)))

    def stop(self) -> None:
        # An orderly stop only waits for timeouts. All data is in the files, which the reads verify.
        self.kill()

    def kill(self) -> None:
        super().kill()
        for part in ("master", "volume", "filer", "s3"):
            pathlib.Path(f"/tmp/seaweedfs-{part}-grpc-{self.ports[f'{part}.port.grpc']}.sock").unlink(missing_ok=True)
