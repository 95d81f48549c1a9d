"""Volumes on the file systems of a NAS: a pool, a mount without modes, and memory. The checks need root."""

import contextlib
import os
import pathlib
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


def round_trip(mount: pathlib.Path) -> str:
    """Stores objects on a mount, reads them after a kill, and returns the output of the server."""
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
    finally:
        server.kill()
    return log.read_text()


@check("mergerfs stores objects of each size, with a warning")
def pool(_: None) -> None:
    with mounted("mergerfs", "-o", "minfreespace=1M") as mount:
        true("is on FUSE" in round_trip(mount), "there is no warning")


@check("a mount without modes can be restarted, with a warning")
def without_modes(_: None) -> None:
    with mounted("bindfs", "--perms=0777", "--chmod-ignore") as mount:
        true("keeps no file modes" in round_trip(mount), "there is no warning")


@check("a volume in memory is not called durable")
def memory(_: None) -> None:
    with mounted("mount", "-t", "tmpfs") as mount:
        output = round_trip(mount)
        true("NONE FOR VOLUMES IN MEMORY" in output and "survive a power cut" not in output, output)


if __name__ == "__main__":
    checks.main("file-systems", None)
