"""Volumes on a mergerfs pool whose disks come and go."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import uuid

from checks import equal
from checks import true
from nas import SpreadVolume
from nas import check
from nas import command
from nas import confirm
from nas import disk
from nas import disks
from nas import mounted
from nas import mounted_at
from nas import refusal
from nas import round_trip
from nas import without_branches

import server as holdall


@check("mergerfs stores objects of each size, with a warning")
def pool(_: None) -> None:
    with mounted("mergerfs", "-o", "minfreespace=1M") as mount:
        output = round_trip(mount)
        true(output.startswith("Healthy") and "is on FUSE" in output, output)


@check("a pool with an unmounted disk is refused before anything is written")
def partial_pool(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"):
        options = "category.create=mfs,minfreespace=1M"
        volume = folder / "pool/data"

        def pooled(*names: str) -> contextlib.AbstractContextManager[None]:
            return mounted_at(folder / "pool", "mergerfs", "-o", options, ":".join(str(folder / name) for name in names))

        server = holdall.Server(holdall.binary(), [str(volume)], str(folder / "log"))
        with disk(folder, "b"), pooled("a", "b"):
            round_trip(folder / "pool")
        with pooled("a", "b"):
            true(f"no disk is mounted at {folder / 'b'}" in refusal(server), server.last_words())
        equal(os.listdir(folder / "b"), [], "the files in the bare mount point")
        with disk(folder, "b"), pooled("a", "b"):
            server.start()
            server.kill()
            # A container sees no branches, but misses the directories of the absent disk.
            shutil.rmtree(volume / "blobs/07")
            true("1 of the directories blobs/00 to blobs/ff" in refusal(server), server.last_words())


@check("a server that sees no branches misses a disk of its volume, and one that is mounted over its files")
def hidden_branches_of_volume(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"):
        volume, lost = SpreadVolume(folder), f"lacks the disk that it had at {folder}/b/data"
        (folder / "b").mkdir()
        for order in ("ab", "ba"):
            with volume.pooled(order):
                volume.server.start()
                equal(volume.put(10), 10, "the uploads")
        with disk(folder, "b"), volume.pooled("ba"):
            true(lost in refusal(volume.server), volume.server.last_words())
        with disk(folder, "b", "aside"):
            shutil.copytree(folder / "b/data", folder / "aside/data")
        # The directories alone do not make a bare mount point a disk.
        for file in filter(pathlib.Path.is_file, list(folder.glob("b/data/**/*"))):
            file.unlink()
        with volume.pooled("ba"):
            true(lost in refusal(volume.server), volume.server.last_words())
            hidden = folder / "b/data" / confirm(volume.server).name
        with disk(folder, "b"), volume.pooled("ba"):
            volume.server.start()
            volume.compare()
        with volume.pooled("ba"):
            true(hidden.exists() and lost in refusal(volume.server), "an old confirmation has accepted a later loss")


@check("a disk that leaves a pool under a running server stops its volume, until an operator confirms the disks")
def disk_leaves_running_server(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"), contextlib.ExitStack() as second:
        volume = SpreadVolume(folder)
        second.enter_context(disk(folder, "b"))
        with volume.pooled("ab"):
            volume.server.start()
        with volume.pooled("ba"):
            volume.server.start()
            equal(volume.put(10), 10, "the uploads")
            second.close()
            equal(volume.put(1), 0, "the uploads without the disk")
        with disk(folder, "b"), volume.pooled("ba"):
            true("changed while the server was running" in refusal(volume.server), volume.server.last_words())
            confirmation = confirm(volume.server)
            volume.server.start()
            true(not confirmation.exists(), "the confirmation has stayed")
            equal(volume.put(1), 1, "the uploads after the confirmation")
            volume.compare()


@check("the loss of the disk with the identity file is noticed by an upload or a stop, and remembered")
def identity_leaves_running_server(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"), contextlib.ExitStack() as second:
        volume = SpreadVolume(folder)
        second.enter_context(disk(folder, "b"))
        for order in ("ba", "ab"):
            with volume.pooled(order):
                volume.server.start()
                equal(volume.put(3), 3, "the uploads")
        # With the directories on both disks, the pool can create a file in the bare mount point.
        shutil.copytree(folder / "b/data/blobs", folder / "a/data/blobs", copy_function=lambda _source, _target: None, dirs_exist_ok=True)
        for uploads in (1, 0):
            with volume.pooled("ba"):
                volume.server.start()
                second.close()
                if uploads:
                    equal(volume.put(uploads), 0, "the uploads without the disk")
                else:
                    volume.server.stop()
            with disk(folder, "b", "aside"):
                if (folder / "b/data").exists():
                    shutil.copytree(folder / "b/data", folder / "aside/data", dirs_exist_ok=True)
                    shutil.rmtree(folder / "b/data")
            second.enter_context(disk(folder, "b"))
            with volume.pooled("ba"):
                true("changed while the server was running" in refusal(volume.server), volume.server.last_words())
                confirm(volume.server)
                volume.server.start()
                volume.compare()


@check("a disk that is mounted over another is noticed, and a container misses a disk that only the host has seen")
def disk_replaced_on_host(_: None) -> None:
    with disks("a", "b", "spare") as folder, disk(folder, "a"):
        volume = SpreadVolume(folder)
        container, volume.server.wrapper = volume.server.wrapper, []
        with disk(folder, "b"):
            for order in ("ab", "ba"):
                with volume.pooled(order):
                    volume.server.start()
                    equal(volume.put(10), 10, "the uploads")
        volume.server.wrapper = container
        with volume.pooled("ba"):
            true(f"lacks the disk that it had at {folder}/b/data" in refusal(volume.server), volume.server.last_words())
        volume.server.wrapper = []
        with disk(folder, "b"), volume.pooled("ba"):
            volume.server.start()
            volume.compare()
            with disk(folder, "spare", "b"):
                equal(volume.put(1), 0, "the uploads to the wrong disk")


@check("a confirmation without the disk of the metadata creates no database that would hide it")
def metadata_given_up(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"):
        volume = SpreadVolume(folder)
        with disk(folder, "b"):
            with volume.pooled("ab"):
                volume.server.start()
                equal(volume.put(3), 3, "the uploads")
            shutil.move(folder / "a/data/meta", folder / "b/data/meta")
            with volume.pooled("ba"):
                volume.server.start()
        (folder / "a/data/meta").mkdir()
        with volume.pooled("ab"):
            confirm(volume.server)
            true("no replica is left" in refusal(volume.server), volume.server.last_words())
        with disk(folder, "b"), volume.pooled("ab"):
            volume.server.start()
            volume.compare()


@check("a disk that returns with the files of a volume is refused if the volume has begun anew")
def disk_returns(_: None) -> None:
    # The outdated disk has the identity file, or only part files.
    for first, message in (("ba", "several identity files"), ("ab", "does not know")):
        for is_on_host in (False, True):
            with disks("a", "b") as folder, disk(folder, "a"), disk(folder, "b"):
                volume = SpreadVolume(folder)
                if is_on_host:
                    volume.server.wrapper = []
                for order in (first, "ab", "ba"):
                    with volume.pooled(order):
                        volume.server.start()
                        equal(volume.put(3), 3, "the uploads")
                begin_anew_on_a(volume)
                for order in ("ab", "ba"):
                    with volume.pooled(order):
                        true(message in refusal(volume.server), volume.server.last_words())
                (folder / "b/data").rename(folder / "b/outdated")
                with volume.pooled("ba"):
                    volume.server.start()
                    volume.compare()


@check("a disk with only outdated metadata is refused at a start, under a running server, and in the place of a newer disk")
def metadata_returns(_: None) -> None:
    with disks("a", "b", "new") as folder, disk(folder, "a"):
        volume = SpreadVolume(folder)
        with disk(folder, "b"):
            with volume.pooled("ba"):
                volume.server.start()
            for path in set(folder.glob("b/data/*")) - {folder / "b/data/meta"}:
                (shutil.rmtree if path.is_dir() else os.unlink)(path)
            (folder / "a/data").mkdir(exist_ok=True)
            begin_anew_on_a(volume)
            with volume.pooled("ba"):
                true("does not know" in refusal(volume.server), volume.server.last_words())
            with volume.pooled("a"):
                volume.server.start()
                os.setxattr(folder / "pool/.mergerfs", "user.mergerfs.branches", f"+>{folder}/b".encode())
                equal(volume.put(1), 0, "the uploads beside the outdated files")
        with disk(folder, "new", "b"), volume.pooled("ba"):
            volume.server.start()
            volume.server.stop()
        with disk(folder, "b"), volume.pooled("ba"):
            true("lacks the disk" in refusal(volume.server), volume.server.last_words())
        with disk(folder, "new", "b"), volume.pooled("ba"):
            volume.server.start()
            volume.compare()


@check("the commands of the manual keep the current metadata on a disk that has returned")
def returned_disk_has_tables(_: None) -> None:
    manual = pathlib.Path("docs/reference/volumes.md").read_text()
    (commands,) = re.findall(r"^    cd /mnt/c\n.*", manual, re.MULTILINE)
    with disks("a", "b") as folder, disk(folder, "a"), disk(folder, "b"):
        volume = SpreadVolume(folder)
        for order in ("ba", "ab"):
            with volume.pooled(order):
                volume.server.start()
                equal(volume.put(3), 3, "the uploads")
        moment = max(file.stat().st_mtime_ns for file in folder.glob("b/data/**/*"))
        begin_anew_on_a(volume)
        with volume.pooled("a"):
            volume.server.start()
        # A flush between the return and the next check puts its tables on that disk.
        tables = list(folder.glob("a/data/meta/*.sst"))
        true(bool(tables), "the start has written no table")
        for table in tables:
            shutil.move(table, folder / "b/data/meta" / table.name)
        with volume.pooled("ba"):
            true("received since its return" in refusal(volume.server), volume.server.last_words())
        script = commands.replace("/mnt/c", f"{folder}/b").replace("/mnt/a", f"{folder}/a")
        subprocess.run(["sh", "-ec", script], env=os.environ | {"TIME": f"@{moment // 10**9}.{moment % 10**9:09}"}, check=True)
        with volume.pooled("ba"):
            volume.server.start()
            volume.compare()


def begin_anew_on_a(volume: SpreadVolume) -> None:
    """Gives up the disk b, and stores objects in a new deployment with the same path."""
    for name in ("a/data", "log.state"):
        shutil.rmtree(volume.folder / name)
    volume.objects.clear()
    with volume.pooled("a"):
        volume.server.start()
        equal(volume.put(3), 3, "the uploads to the new volume")


@check("a volume spreads over 24 disks with long names, and a container may see only one of them")
def many_disks(_: None) -> None:
    names = [f"dev-disk-by-uuid-{uuid.uuid4()}" for _number in range(24)]
    with disks(*names, size="100M") as folder, contextlib.ExitStack() as mounts:
        for name in names:
            mounts.enter_context(disk(folder, name))
        volume, options = SpreadVolume(folder), "category.create=rand,minfreespace=1M"
        mounts.enter_context(mounted_at(folder / "pool", "mergerfs", "-o", options, ":".join(str(folder / name) for name in names)))
        mounts.callback(volume.server.kill)
        for wrapper in (without_branches(folder, names[0]), []):
            volume.server.wrapper = wrapper
            volume.server.start()
            equal(volume.put(60), 60, "the uploads")
            status = command(volume.server, "status")
            true("cannot be recorded" not in status and "absent" not in status, status)
            volume.server.kill()


@check("a volume on a pool that hides its disks is not healthy")
def unrecorded_pool(_: None) -> None:
    with mounted("mergerfs", "-o", "minfreespace=1M,xattr=nosys") as mount:
        output = round_trip(mount)
        true(output.startswith("DEGRADED") and "disks cannot be recorded" in output, output)
