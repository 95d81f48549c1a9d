"""Mounts disks and pools, and runs servers on them. All of it needs root."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from collections.abc import Iterator

import checks
from checks import equal
from checks import true

import server as holdall
from s3 import Client

check: Callable[[str], Callable[[Callable[[None], None]], object]] = checks.check

# Inline, in a small part file, and around the size from which writes are direct.
SIZES = (100, 100_000, 1 << 20, 9_000_001)


@contextlib.contextmanager
def mounted(*command: str) -> Iterator[pathlib.Path]:
    """Yields the mount point of a command that takes a source and a target."""
    if os.geteuid() or not shutil.which(command[0]):
        raise checks.Skipped(f"needs root and {command[0]}")
    with tempfile.TemporaryDirectory(prefix="file-systems-") as folder:
        source, target = pathlib.Path(folder, "source"), pathlib.Path(folder, "target")
        source.mkdir()
        target.mkdir()
        if subprocess.run([*command, source, target], check=False).returncode:
            raise checks.Skipped(f"{command[0]} cannot mount a file system")
        try:
            yield target
        finally:
            subprocess.run(["umount", "--lazy", target], check=True)


@contextlib.contextmanager
def mounted_at(target: pathlib.Path, *command: object) -> Iterator[None]:
    target.mkdir(exist_ok=True)
    if not shutil.which(str(command[0])) or subprocess.run([*map(str, command), target], check=False).returncode:
        raise checks.Skipped(f"{command[0]} cannot mount a file system")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", target], check=True)


@contextlib.contextmanager
def disks(*names: str, size: str = "400M") -> Iterator[pathlib.Path]:
    """Yields a folder with an ext4 image for each name. Its block size is that of a real disk."""
    if os.geteuid():
        raise checks.Skipped("needs root")
    with tempfile.TemporaryDirectory(prefix="file-systems-") as folder:
        for name in names:
            subprocess.run(["mkfs.ext4", "-q", "-m0", "-b4096", f"{folder}/{name}.img", size], check=True, stdout=subprocess.DEVNULL)
        yield pathlib.Path(folder)


def disk(folder: pathlib.Path, name: str, target: str | None = None) -> contextlib.AbstractContextManager[None]:
    return mounted_at(folder / (target or name), "mount", "-o", "loop", folder / f"{name}.img")


def without_branches(folder: pathlib.Path, visible: str = "") -> list[str]:
    """Returns a wrapper that shows a server the pool and the directories beside it, but at most one of its disks, as a container does."""
    script = f'cd "$0"; mkdir -p stage data log.state; mount -t tmpfs tmpfs stage; for name in pool data log.state {visible}; do mkdir stage/$name; ' \
             'mount --bind $name stage/$name; done; mount --rbind stage "$0"; cd /; exec "$@"'
    return ["unshare", "--mount", "sh", "-ec", script, str(folder)]


def command(server: holdall.Server, *words: object) -> str:
    """Returns the output of a command of the operator."""
    settings = holdall.environment() | {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{server.admin_port}"}
    return subprocess.run([server.program, *map(str, words)], env=settings, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, check=False).stdout


def refusal(server: holdall.Server) -> str:
    """Returns the last words of a server that must not start."""
    try:
        server.start()
    except AssertionError as error:
        return str(error)
    finally:
        server.kill()
    raise AssertionError("the server has started")


def confirm(server: holdall.Server) -> pathlib.Path:
    """Creates the file that the refusal of a start names."""
    file = pathlib.Path(re.findall(r"create the file (\S+\d)", refusal(server))[-1])
    file.touch()
    return file


def round_trip(mount: pathlib.Path) -> str:
    """Stores objects on a mount, reads them after a kill, and returns the status and the output of the server."""
    log = mount.with_name("log")
    server = holdall.Server(holdall.binary(), [str(mount / "data")], str(log))
    objects = {f"/files/{size}": os.urandom(size) for size in SIZES}
    try:
        server.start()
        client = Client(server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        for path, content in {"/files": b"", **objects}.items():
            equal(client.request("PUT", path, None, content)[0], 200, path)
        server.kill()
        server.start()
        client.connection.close()
        for path, content in objects.items():
            true(client.request("GET", path)[2] == content, f"{path} differs")
        return command(server, "status") + log.read_text()
    finally:
        server.kill()


class SpreadVolume:
    """A server that sees no branches, with a volume on a pool of the disks a and b."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.objects = folder, dict[str, bytes]()
        self.server = holdall.Server(holdall.binary(), [str(folder / "pool/data")], str(folder / "log"))
        self.server.wrapper = without_branches(folder)

    @contextlib.contextmanager
    def pooled(self, order: str) -> Iterator[None]:
        """Mounts the pool. It puts new files on the first branch."""
        branches = ":".join(str(self.folder / name) for name in order)
        with mounted_at(self.folder / "pool", "mergerfs", "-o", "category.create=ff,minfreespace=1M", branches):
            try:
                yield
            finally:
                self.server.kill()

    def put(self, count: int) -> int:
        """Tries to store objects with part files, and returns the number that were acknowledged."""
        client, before = Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY), len(self.objects)
        client.request("PUT", "/files")
        for number in range(before, before + count):
            content = os.urandom(200_000)
            if client.request("PUT", f"/files/{number}", None, content)[0] != 200:
                break
            self.objects[f"/files/{number}"] = content
        return len(self.objects) - before

    def compare(self) -> None:
        client = Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        for path, content in self.objects.items():
            true(client.request("GET", path)[2] == content, f"{path} differs")
