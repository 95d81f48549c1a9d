"""File systems that can be broken: on loop devices and in memory, with a reliable cleanup.

All files are in a temporary directory whose name contains the process id. `janitor` cleans up after a drill
that was killed: it thaws and unmounts file systems, detaches loop devices, kills the servers of the drill
and deletes the directory. It runs before every drill, and skips directories of running processes.
"""

import contextlib
import ctypes
import fcntl
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import tempfile
import time
import unittest

PREFIX = "holdall-torture-"
# _IOR('X', 125, __u32), and the flag "do not flush the log" (fs/ext4/ext4.h).
EXT4_IOC_SHUTDOWN = 2 << 30 | 4 << 16 | ord("X") << 8 | 125
NO_LOG_FLUSH = 2
# Maximum seconds of a freeze. Another process then thaws the file system, even if the drill has died.
FROZEN_AT_MOST = 60
BLKIO = pathlib.Path("/sys/fs/cgroup/blkio")


class Unavailable(unittest.SkipTest):
    """Raised if this machine does not support a test."""


def call(*command, patience=60):
    """Runs a system tool and returns its output."""
    done = subprocess.run(command, capture_output=True, check=False, timeout=patience)
    if done.returncode != 0:
        raise OSError(f"{' '.join(map(str, command))}: {done.stderr.decode().strip()}")
    return done.stdout.decode()


def needs(*tools, root=True):
    """Raises Unavailable without root permissions or without one of the tools."""
    if root and os.geteuid() != 0:
        raise Unavailable("needs root")
    for tool in tools:
        if not shutil.which(tool):
            raise Unavailable(f"needs {tool}")


def memory_directory():
    """Returns a directory for images in memory."""
    return "/dev/shm" if os.access("/dev/shm", os.W_OK) else tempfile.gettempdir()


def forget_caches():
    """Drops the page cache, so that the next read uses the disk or the image below a loop device."""
    with open("/proc/sys/vm/drop_caches", "w", encoding="ascii") as file:
        file.write("1")


class FileSystem:
    """A mounted file system. `path` is its mount point, and `image` the file below its loop device."""

    def __init__(self, path, image=None):
        self.path = path
        self.image = image
        self.thaw_watch = None

    def mount(self, *options):
        call("mount", "-o", ",".join(["loop", *options]), self.image, self.path)

    def device(self):
        """Returns the loop device of the file system."""
        for line in pathlib.Path("/proc/self/mounts").read_text(encoding="utf-8").splitlines():
            device, point, *_ = line.split(" ")
            if point == self.path:
                return device
        raise OSError(f"{self.path} is not mounted")

    def freeze(self):
        """Freezes the file system, so that all writes hang. Another process thaws it if the drill does not."""
        self.thaw_watch = subprocess.Popen(
            ["sh", "-c", f"sleep {FROZEN_AT_MOST}; fsfreeze -u '{self.path}'"],
            start_new_session=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        call("fsfreeze", "-f", self.path)

    def thaw(self):
        """Ends a freeze, if there is one."""
        with contextlib.suppress(OSError):
            call("fsfreeze", "-u", self.path)
        if self.thaw_watch:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.thaw_watch.pid, signal.SIGKILL)
            self.thaw_watch.wait()
            self.thaw_watch = None

    def cut_power(self):
        """Simulates a power cut: all requests return I/O errors, and nothing more is written to the image."""
        directory = os.open(self.path, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(directory)

    def plug_in(self):
        """Mounts the disk again after `cut_power` and a lazy unmount. It gets a new device, as a real disk does, because
        the old file system exists until its last file is closed.
        """
        old, self.image = self.image, f"{self.image}+"
        call("cp", "--sparse=always", old, self.image)
        os.unlink(old)
        self.mount()

    def unmount(self, lazy=False):
        """Unmounts the file system. The directory below remains."""
        if lazy:
            call("umount", "-l", self.path)
            return
        for _ in range(50):  # the kernel may still be closing a killed server's files
            try:
                call("umount", self.path)
                return
            except OSError as reason:
                error = reason
                time.sleep(0.1)
        raise error


class Ground:
    """A temporary directory with volumes. It is a context manager and deletes everything at its end."""

    def __init__(self, name):
        self.path = tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-{name}-")
        self.memory = None
        self.systems = []
        self.groups = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for system in self.systems:
            system.thaw()
        for group in self.groups:
            with contextlib.suppress(OSError):
                group.rmdir()
        clear(self.path)
        if self.memory:
            clear(self.memory)

    def directory(self, name):
        """Creates a directory on the disk of the machine."""
        path = os.path.join(self.path, name)
        os.mkdir(path)
        return path

    def in_memory(self):
        """Returns a directory in memory, for fast images."""
        if not self.memory:
            self.memory = tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-", dir=memory_directory())
        return self.memory

    def loop(self, name, size, *, image_at=None, reserve=0, inodes=None):
        """Creates an ext4 file system of `size` bytes on a loop device. Its image is in memory, or in the
        directory `image_at`.
        """
        needs("mkfs.ext4", "mount")
        image = os.path.join(image_at or self.in_memory(), f"{name}.img")
        with open(image, "wb") as file:
            file.truncate(size)
        system = FileSystem(self.directory(name), image)
        call("mkfs.ext4", "-q", "-F", "-m", str(reserve), "-E", "lazy_itable_init=0,lazy_journal_init=0",
             *(["-N", str(inodes)] if inodes else []), image)
        try:
            system.mount()
        except OSError as reason:
            raise Unavailable(f"needs loop devices ({reason})") from reason
        self.systems.append(system)
        os.rmdir(os.path.join(system.path, "lost+found"))
        return system

    def quota(self, name, size, limit):
        """Creates a btrfs file system of `size` bytes on a loop device, with a subvolume that may hold `limit` bytes.
        The returned path is that of the subvolume.
        """
        needs("mkfs.btrfs", "btrfs", "mount")
        image = os.path.join(self.in_memory(), f"{name}.img")
        with open(image, "wb") as file:
            file.truncate(size)
        call("mkfs.btrfs", "-q", "-m", "single", image)
        system = FileSystem(self.directory(name), image)
        try:
            system.mount()
        except OSError as reason:
            raise Unavailable(f"needs loop devices with btrfs ({reason})") from reason
        self.systems.append(system)
        limited = os.path.join(system.path, "limited")
        call("btrfs", "subvolume", "create", limited)
        call("btrfs", "quota", "enable", system.path)
        call("btrfs", "qgroup", "limit", str(limit), limited)
        return FileSystem(limited)

    def tmpfs(self, name, size):
        """Creates a file system in memory."""
        needs("mount")
        system = FileSystem(self.directory(name))
        try:
            call("mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", system.path)
        except OSError as reason:
            raise Unavailable(f"needs to mount tmpfs ({reason})") from reason
        self.systems.append(system)
        return system

    def group(self, controller, name):
        """Creates a control group (version 1)."""
        base = pathlib.Path("/sys/fs/cgroup") / controller
        if not (base / "cgroup.procs").exists():
            raise Unavailable(f"needs the control group {controller} of version 1")
        group = base / f"{PREFIX}{os.getpid()}-{name}"
        try:
            group.mkdir()
        except OSError as reason:
            raise Unavailable(f"needs to make control groups ({reason})") from reason
        self.groups.append(group)
        return group


def mounts_below(path):
    """Returns the mount points at or below a path, deepest first."""
    lines = pathlib.Path("/proc/self/mounts").read_text(encoding="utf-8").splitlines()
    points = [line.split(" ")[1] for line in lines]
    return sorted((p for p in points if p == path or p.startswith(path + "/")), key=len, reverse=True)


def clear(path):
    """Unmounts everything below a directory of the drill and deletes it, without crossing into other file systems."""
    assert os.path.basename(path).startswith(PREFIX), path
    for point in mounts_below(path):
        with contextlib.suppress(OSError):
            call("umount", point)
    for point in mounts_below(path):
        with contextlib.suppress(OSError):
            call("umount", "-l", point)
    for line in call("losetup", "-a").splitlines() if shutil.which("losetup") else []:
        device, _, rest = line.partition(":")
        if f"({path}/" in rest:
            with contextlib.suppress(OSError):
                call("losetup", "-d", device)
    if not mounts_below(path):
        shutil.rmtree(path, ignore_errors=True)


def janitor():
    """Cleans up after drills that no longer run."""
    for base in {tempfile.gettempdir(), memory_directory()}:
        for path in pathlib.Path(base).glob(f"{PREFIX}*"):
            if _abandoned(path.name):
                for point in mounts_below(str(path)):
                    with contextlib.suppress(OSError):
                        call("fsfreeze", "-u", point)
                _kill_servers(str(path))
                clear(str(path))
    for path in pathlib.Path("/sys/fs/cgroup").glob(f"*/{PREFIX}*"):
        if _abandoned(path.name):
            with contextlib.suppress(OSError):
                path.rmdir()


def _abandoned(name):
    found = re.match(rf"{PREFIX}(\d+)-", name)
    return found is not None and not os.path.exists(f"/proc/{found[1]}")


def _kill_servers(path):
    """Kills servers with volumes in the directory of an abandoned drill."""
    for process in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            words = (process / "cmdline").read_bytes().decode(errors="replace").split("\0")
        except OSError:
            continue
        if "serve" in words and any(word.startswith(path + "/") for word in words):
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(process.name), signal.SIGKILL)
    time.sleep(0.2)


def die_with_parent():
    """Makes the kernel kill this child process when the drill dies (PR_SET_PDEATHSIG)."""
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)
