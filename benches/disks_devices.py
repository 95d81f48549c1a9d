"""File systems on loop devices with their counters, for disks.py."""

import ctypes
import os
import pathlib
import shutil
import subprocess
import time

from disks_report import Counters
from disks_report import QuietWatch
from ground import FileSystem
from ground import Ground
from ground import Unavailable
from ground import call
from ground import needs

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
# Without these, reads would cause writes, and the kernel would read bitmaps some seconds after the mount.
MOUNT_OPTIONS = ("noatime", "no_prefetch_block_bitmaps")
# MinIO needs two inodes on each disk for an object.
BYTES_PER_INODE = 8192
# Free space below the images at which their unused blocks are given back, and at which the measurement fails.
TRIM_BELOW, FAIL_BELOW = 6 << 30, 2 << 30
POLL_SECONDS = 0.5


def isolate() -> None:
    """Gives this process mounts and a network of its own. The kernel releases its loop devices however it ends."""
    needs("mkfs.ext4", "mount", "losetup", "fstrim", "ip")
    if not os.path.exists("/dev/loop-control"):
        raise Unavailable("needs loop devices")
    if ctypes.CDLL(None).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise Unavailable("needs to create namespaces")
    call("mount", "--make-rprivate", "/")
    call("ip", "link", "set", "lo", "up")


def measure_tree(path: pathlib.Path) -> tuple[int, int]:
    """Returns the allocated bytes and the length of all files below a directory."""
    def total(*options: str) -> int:
        # A file that the server deletes during the count is no error.
        words = subprocess.run(["du", "-s", "-B1", *options, path], capture_output=True, check=False).stdout.split()
        return int(words[0]) if words else 0

    return total(), total("--apparent-size")


class DiskSet:
    """The disks of one server. The ground removes them."""

    def __init__(self, ground: Ground, count: int, size: int, is_direct: bool) -> None:
        self.ground, self.size, self.is_direct = ground, size, is_direct
        self.systems = [self._create(number) for number in range(1, count + 1)]
        self.paths = [pathlib.Path(system.path) for system in self.systems]
        self.trimmed = 0.0

    def _create(self, number: int) -> FileSystem:
        system: FileSystem = self.ground.loop(
            f"disk{number}", self.size, image_at=self.ground.path, inodes=self.size // BYTES_PER_INODE)
        self._remount(system)
        return system

    def _remount(self, system: FileSystem) -> None:
        system.unmount()
        system.mount(*MOUNT_OPTIONS)
        if self.is_direct:
            call("losetup", "--direct-io=on", system.device())

    def _attributes(self) -> list[pathlib.Path]:
        return [pathlib.Path("/sys/block", os.path.basename(system.device())) for system in self.systems]

    def describe(self) -> str:
        """Returns the settings of the devices that influence the number of requests."""
        queue = self._attributes()[0] / "queue"
        scheduler = (queue / "scheduler").read_text().split("[")[-1].split("]")[0].strip()
        ahead, largest = (int((queue / name).read_text()) for name in ("read_ahead_kb", "max_sectors_kb"))
        return (f"ext4 of {self.size / (1 << 30):g} GiB, direct I/O {'on' if self.is_direct else 'off'}, "
                f"scheduler {scheduler}, read-ahead {ahead} KiB, requests up to {largest} KiB")

    def forget_caches(self) -> None:
        """Drops the cached pages, inodes and names of these file systems only. Earlier counters become invalid."""
        for system in self.systems:
            self._remount(system)

    def replace(self, index: int) -> None:
        """Mounts an empty file system in the place of one disk."""
        old = self.systems[index]
        old.unmount()
        os.unlink(old.image)
        os.rmdir(old.path)
        self.systems[index] = self._create(index + 1)

    def counters(self) -> Counters:
        """Writes all dirty pages, and returns the sum of the counters of the devices."""
        call("sync", "--file-system", *self.paths, patience=600)
        return sum((Counters.parse((device / "stat").read_text()) for device in self._attributes()), Counters())

    def used(self) -> int:
        """Returns the used bytes of all file systems."""
        return sum(shutil.disk_usage(path).used for path in self.paths)

    def keep_room(self) -> None:
        """Keeps the images from filling the file system that holds them. They do not shrink when files are deleted."""
        if shutil.disk_usage(self.ground.path).free < TRIM_BELOW and time.monotonic() > self.trimmed + 30:
            for path in self.paths:
                call("fstrim", path, patience=600)
            self.trimmed = time.monotonic()
        if shutil.disk_usage(self.ground.path).free < FAIL_BELOW:
            raise OSError(f"{self.ground.path} is nearly full; use less data, or another --directory")

    def until_quiet(self, quiet: float, patience: float) -> QuietWatch:
        """Waits until the used space has not changed for `quiet` seconds, and at most for `patience` seconds."""
        begun, watch = time.monotonic(), QuietWatch(quiet, self.used())
        while not watch.is_quiet() and watch.seconds < patience:
            time.sleep(min(POLL_SECONDS, patience - watch.seconds))
            self.keep_room()
            watch.observe(time.monotonic() - begun, self.used())
        return watch
