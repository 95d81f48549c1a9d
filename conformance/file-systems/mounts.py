"""Volumes on the file systems of a NAS: a pool, a mount without modes, memory, and a replaced disk. The checks need root."""

import concurrent.futures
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


@contextlib.contextmanager
def mounted_at(target: pathlib.Path, *command: object) -> Iterator[None]:
    target.mkdir(exist_ok=True)
    if subprocess.run([*map(str, command), target], check=False).returncode:
        raise checks.Skipped(f"{command[0]} cannot mount a file system")
    try:
        yield
    finally:
        subprocess.run(["umount", "--lazy", target], check=True)


@contextlib.contextmanager
def disks(*names: str) -> Iterator[pathlib.Path]:
    """Yields a folder with an ext4 image for each name."""
    if os.geteuid():
        raise checks.Skipped("needs root")
    with tempfile.TemporaryDirectory(prefix="file-systems-") as folder:
        for name in names:
            subprocess.run(["mkfs.ext4", "-q", "-m0", f"{folder}/{name}.img", "400M"], check=True, stdout=subprocess.DEVNULL)
        yield pathlib.Path(folder)


def disk(folder: pathlib.Path, name: str, target: str | None = None) -> contextlib.AbstractContextManager[None]:
    return mounted_at(folder / (target or name), "mount", "-o", "loop", folder / f"{name}.img")


def without_branches(folder: pathlib.Path) -> list[str]:
    """Returns a wrapper that shows a server the pool and the directories beside it, but not the disks a and b, as a container does."""
    script = 'cd "$0"; mkdir -p stage data log.state; mount -t tmpfs tmpfs stage; for name in pool data log.state; do mkdir stage/$name; ' \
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


@check("mergerfs stores objects of each size, with a warning")
def pool(_: None) -> None:
    with mounted("mergerfs", "-o", "minfreespace=1M") as mount:
        output = round_trip(mount)
        true(output.startswith("Healthy") and "is on FUSE" in output, output)


@check("a pool with an unmounted disk is refused before anything is written")
def partial_pool(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"):
        if not shutil.which("mergerfs"):
            raise checks.Skipped("needs mergerfs")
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


@check("a server that sees no branches misses a disk of its volume, and one that is mounted over its files")
def hidden_branches_of_volume(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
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
            shutil.move(folder / "b/data", folder / "aside")
        # The directory of the volume alone does not make a bare mount point a disk.
        (folder / "b/data").mkdir()
        with volume.pooled("ba"):
            true(lost in refusal(volume.server), volume.server.last_words())
        equal(os.listdir(folder / "b/data"), [], "the files in the bare mount point")
        with disk(folder, "b"), volume.pooled("ba"):
            volume.server.start()
            volume.compare()


@check("a disk that leaves a pool under a running server stops its volume, until an operator confirms the disks")
def disk_leaves_running_server(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b") as folder, disk(folder, "a"), contextlib.ExitStack() as second:
        volume = SpreadVolume(folder)
        second.enter_context(disk(folder, "b"))
        with volume.pooled("ab"):
            volume.server.start()
        with volume.pooled("ba"):
            volume.server.start()
            equal(volume.put(10), 10, "the uploads")
            # A confirmation must leave the disks recognizable.
            (folder / "pool/data/confirm-disks").touch()
            equal(volume.put(1), 1, "the uploads after a needless confirmation")
            second.close()
            equal(volume.put(1), 0, "the uploads without the disk")
        with disk(folder, "b"), volume.pooled("ba"):
            true("changed while the server was running" in refusal(volume.server), volume.server.last_words())
            (folder / "pool/data/confirm-disks").touch()
            volume.server.start()
            true(not (folder / "pool/data/confirm-disks").exists(), "the confirmation would apply again")
            equal(volume.put(1), 1, "the uploads after the confirmation")
            volume.compare()


@check("a disk that is mounted over another is noticed, and a container misses a disk that only the host has seen")
def disk_replaced_on_host(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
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
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b") as folder, disk(folder, "a"):
        volume = SpreadVolume(folder)
        with disk(folder, "b"):
            with volume.pooled("ab"):
                volume.server.start()
                equal(volume.put(3), 3, "the uploads")
            shutil.move(folder / "a/data/meta", folder / "b/data/meta")
        (folder / "a/data/meta").mkdir()
        with volume.pooled("ab"):
            (folder / "pool/data/confirm-disks").touch()
            true("no replica is left" in refusal(volume.server), volume.server.last_words())
        with disk(folder, "b"), volume.pooled("ab"):
            volume.server.start()
            volume.compare()


@check("a disk that leaves a pool during a backup fails it and the next one, in a container too")
def disk_leaves_during_backup(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b") as folder, disk(folder, "a"), contextlib.ExitStack() as second:
        volume = SpreadVolume(folder)
        volume.server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log"))
        volume.server.wrapper = without_branches(folder)
        backup = (volume.server, "backup", "create", folder / "pool/backups", "--keep-last", "1")
        second.enter_context(disk(folder, "b"))
        with volume.pooled("ab"):
            volume.server.start()
            true("is complete" in command(*backup, "--confirm-disks"), "the first backup")
            equal(volume.put(600), 600, "the uploads")
        first = sorted(folder.glob("a/backups/backups/*"))
        with volume.pooled("ba"), concurrent.futures.ThreadPoolExecutor() as threads:
            volume.server.start()
            running = threads.submit(command, *backup, "--confirm-disks")
            while len(list(folder.glob("b/backups/parts/*/*"))) < 20:
                true(not running.done(), "the backup has ended before it reached the disk")
            second.close()
            true("has failed" in running.result(), running.result())
            true("lacks the disk" in command(*backup), "the next backup")
        equal(sorted(folder.glob("a/backups/backups/*")), first, "the backups")


@check("a volume on a pool that hides its disks is not healthy")
def unrecorded_pool(_: None) -> None:
    with mounted("mergerfs", "-o", "minfreespace=1M,xattr=nosys") as mount:
        output = round_trip(mount)
        true(output.startswith("DEGRADED") and "disks cannot be recorded" in output, output)


@check("neither a backup nor a new volume goes to a pool with an unmounted disk, and a backup there can share a disk")
def partial_pool_as_target(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b") as folder, disk(folder, "a"):
        (folder / "b").mkdir()
        server = holdall.Server(holdall.binary(), [str(folder / "a/data")], str(folder / "log"))
        try:
            server.start()
            with mounted_at(folder / "pool", "mergerfs", "-o", "minfreespace=1M", f"{folder}/a:{folder}/b"):
                for words in (("backup", "create"), ("volume", "add")):
                    true("no disk is mounted" in command(server, *words, folder / "pool/new"), str(words))
                true(not (folder / "pool/new").exists(), "a folder was created")
                with disk(folder, "b"):
                    true("on the disk of a volume" in command(server, "backup", "create", folder / "pool/new"), "there is no warning")
        finally:
            server.kill()


@check("a disk that a pattern has left out of a pool is missed by the next backup and the next start")
def forgotten_branch(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b", "spare") as folder, disk(folder, "a"):
        def pooled() -> contextlib.AbstractContextManager[None]:
            return mounted_at(folder / "pool", "mergerfs", "-o", "category.create=ff,minfreespace=1M", f"{folder}/?/files")

        on_pool, beside = (holdall.Server(holdall.binary(), [str(folder / name)], str(folder / "log")) for name in ("pool/data", "data"))
        try:
            beside.start()
            with disk(folder, "b"):
                for name in "ab":
                    (folder / name / "files").mkdir()
                with pooled():
                    on_pool.start()
                    on_pool.kill()
                    true("is complete" in command(beside, "backup", "create", folder / "pool/backups"), "the first backup")
            with pooled():
                backup, lost = ("backup", "create", folder / "pool/backups"), f"lacks the disk that it had at {folder / 'b'}"
                # The disk is also missed if it is mounted after the pool.
                for state in (contextlib.nullcontext(), disk(folder, "b")):
                    with state:
                        for answer in (refusal(on_pool), command(beside, *backup)):
                            true(lost in answer, answer)
                (folder / "b").rmdir()
                true(lost in refusal(on_pool), "the start without the mount point")
                (folder / "pool/data/confirm-disks").touch()
                on_pool.start()
                true(lost in command(beside, *backup), "the backup without the mount point")
                on_pool.kill()
            with disk(folder, "spare", "b"):
                (folder / "b/files").mkdir()
                with pooled():
                    true(lost in command(beside, *backup), "the backup with another disk at that mount point")
            with pooled():
                command(beside, "backup", "remove", folder / "pool/backups", "--yes")
                before = set(os.listdir(folder / "pool/backups/backups"))
                for options in (("--take-over", "--keep-last", "1"), ("--take-over",), ()):
                    true("does not know which disks" in command(beside, *backup, *options), f"a new plan, with {options}")
                true(before < set(os.listdir(folder / "pool/backups/backups")), "a backup was deleted")
                for words in ((*backup, "--confirm-disks"), backup):
                    true("is complete" in command(beside, *words), str(words))
        finally:
            on_pool.kill()
            beside.kill()


@check("a server that sees no branches misses a disk of its backups, and deletes nothing after a write to a new branch")
def hidden_branches(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b") as folder, disk(folder, "a"):
        (folder / "b").mkdir()
        server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log"))
        server.wrapper = without_branches(folder)

        def backup(order: str, words: str, *options: str, name: str = "backups") -> None:
            branches = ":".join(str(folder / name) for name in order)
            with mounted_at(folder / "pool", "mergerfs", "-o", "category.create=ff,minfreespace=1M", branches):
                try:
                    server.start()
                    answer = command(server, "backup", "create", folder / "pool" / name, "--keep-last", "1", *options)
                    true(words in answer, answer)
                finally:
                    server.kill()

        backup("ba", f"{folder}/b/first may be in a bare mount point", name="first")
        backup("ab", "is complete", "--confirm-disks")
        first = sorted(folder.glob("a/backups/**/*"))
        backup("ba", "may be in a bare mount point")
        equal(sorted(folder.glob("a/backups/**/*")), first, "the files of the first backup")
        with disk(folder, "b"):
            backup("ba", f"lacks the disk that it had at {folder}/b")
            # A confirmation includes the branches that its own backup reaches.
            backup("ba", "is complete", "--confirm-disks")
            backup("ba", "is complete")


@check("a plan that has no list of disks, like that of an earlier release, deletes nothing on a pool")
def plan_without_disks(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a") as folder, disk(folder, "a"):
        server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log"))
        backup = ("backup", "create", folder / "pool/backups", "--keep-last", "1")
        try:
            server.start()
            with mounted_at(folder / "pool", "mount", "--bind", folder / "a"):
                true("is complete" in command(server, *backup), "the backup without a pool")
            with mounted_at(folder / "pool", "mergerfs", "-o", "minfreespace=1M", folder / "a"):
                for count in (2, 3):
                    true("does not know which disks" in command(server, *backup), f"backup {count}")
                    equal(len(list(folder.glob("a/backups/backups/*Z"))), count, "the backups")
                true("is complete" in command(server, *backup, "--confirm-disks"), "the confirmation")
                equal(len(list(folder.glob("a/backups/backups/*Z"))), 1, "the backups after the confirmation")
        finally:
            server.kill()


@check("a backup that vanishes from a pool is missed, but not one that was deleted, and a full pool gets its space back")
def vanished_backup(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a") as folder, disk(folder, "a"):
        def pooled(options: str) -> contextlib.AbstractContextManager[None]:
            return mounted_at(folder / "pool", "mergerfs", "-o", options, folder / "a")

        def backup(words: str, *options: str) -> None:
            answer = command(server, "backup", "create", target, *options)
            true(words in answer, answer)

        server, target = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log")), folder / "pool/backups"
        try:
            server.start()
            with pooled("minfreespace=1M"):
                for _turn in range(2):
                    backup("is complete")
                first = min(folder.glob("a/backups/backups/*"))
                first.rename(folder / "a/aside")
                backup(f"{first.name} has vanished")
                backup("is complete", "--confirm-disks")
                (folder / "a/aside").rename(first)
                backup(f"{first.name} has appeared")
                backup("is complete", "--confirm-disks")
            pages = set(folder.glob("a/backups/pages/*"))
            with pooled("minfreespace=1G"):
                true("Deleted 1" in command(server, "backup", "delete", target, "--id", first.name, "--yes"), "the deletion")
                backup("No space left")
            true(set(folder.glob("a/backups/pages/*")) < pages, "no file of the deleted backup was collected")
            with pooled("minfreespace=1M"):
                for _turn in range(2):
                    backup("is complete")
            equal(list(folder.glob("a/backups/backups/*.deleted")), [], "the tombstones")
            with pooled("minfreespace=1M,xattr=nosys"):
                backup("lacks the disk")
                backup("the pool hides its disks", "--confirm-disks")
        finally:
            server.kill()


@check("two repositories that a pool merges are refused, and lose no file")
def merged_repositories(_: None) -> None:
    if not shutil.which("mergerfs"):
        raise checks.Skipped("needs mergerfs")
    with disks("a", "b") as folder, disk(folder, "a"), disk(folder, "b"):
        def pooled(*names: str) -> contextlib.AbstractContextManager[None]:
            return mounted_at(folder / "pool", "mergerfs", "-o", "minfreespace=1M", ":".join(str(folder / name) for name in names))

        def backup(verb: str, *options: str, name: str = "backups") -> str:
            return command(server, "backup", verb, folder / "pool" / name, "--passphrase-file", folder / "passphrase", *options)

        (folder / "passphrase").write_text("a long passphrase")
        server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log"))
        try:
            server.start()
            for name in "ab":
                with pooled(name):
                    true("is complete" in backup("create", "--take-over", "--confirm-disks", "--every", "1h"), f"the backup on {name}")
            files = sorted(folder.glob("?/backups/**/*"))
            for order in ("ab", "ba"):
                with pooled(*order):
                    for words in (("create", "--keep-last", "1"), ("create", "--confirm-disks"), ("list",)):
                        answer = backup(*words)
                        true("merges several repositories" in answer, f"{words}: {answer}")
                    # The newest backup can be read if its disk comes first.
                    answer = backup("verify", "--remove-damaged", "--yes")
                    true(("is sound" if order == "ba" else "merges several repositories") in answer, answer)
            equal(sorted(folder.glob("?/backups/**/*")), files, "the files")
            true("merges several repositories" in command(server, "status"), "the status names no cause")
            (folder / "a/backups").rename(folder / "a/older")
            # A disk of the older repository can be overlooked.
            shutil.copytree(folder / "a/older", folder / "a/backups", ignore=shutil.ignore_patterns("holdall-backup.json"))
            with pooled("a", "b"):
                files = sorted(folder.glob("?/backups/**/*"))
                for answer in (backup("create"), backup("list")):
                    true(f"The folder is at {folder}/a/backups, {folder}/b/backups" in answer, answer)
                backup("verify", "--remove-damaged", "--yes")
                equal(sorted(folder.glob("?/backups/**/*")), files, "the files after an incomplete rename")
            shutil.rmtree(folder / "a/backups")
            # Equal copies of a file are no conflict.
            shutil.copytree(folder / "b/backups", folder / "a/backups")
            with pooled("a", "b"):
                true("is sound" in backup("verify", name="older"), "the hidden backup")
                true("is complete" in backup("create"), "the next backup")
        finally:
            server.kill()


@check("a replaced first disk starts no empty deployment, whether or not other disks were added")
def replaced_disk(_: None) -> None:
    with disks("first", "added", "new") as folder:
        server = holdall.Server(holdall.binary(), [str(folder / "first/data")], str(folder / "log"))
        with disk(folder, "added"), disk(folder, "first"):
            try:
                server.start()
                command(server, "volume", "add", folder / "added/data")
            finally:
                server.kill()
        with disk(folder, "new", "first"):
            true("held a deployment until now" in refusal(server), server.last_words())
            with disk(folder, "added"):
                true(f"another volume, {folder / 'added/data'}" in refusal(server), server.last_words())


@check("a mount without modes can be restarted, and is not healthy")
def without_modes(_: None) -> None:
    with mounted("bindfs", "--perms=0777", "--chmod-ignore") as mount:
        output = round_trip(mount)
        true(output.startswith("DEGRADED") and output.count("keeps no file modes") > 1, output)


@check("a volume in memory is not called durable")
def memory(_: None) -> None:
    with mounted("mount", "-t", "tmpfs") as mount:
        output = round_trip(mount)
        true("NONE FOR VOLUMES IN MEMORY" in output and "survive a power cut" not in output, output)


if __name__ == "__main__":
    checks.main("file-systems", None)
