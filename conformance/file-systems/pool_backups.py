"""Backups on a mergerfs pool whose disks come and go."""

import concurrent.futures
import contextlib
import os
import shutil

from checks import equal
from checks import true
from nas import SpreadVolume
from nas import check
from nas import command
from nas import confirm
from nas import disk
from nas import disks
from nas import mounted_at
from nas import refusal
from nas import without_branches

import server as holdall


@check("neither a backup nor a new volume goes to a pool with an unmounted disk, and a backup there can share a disk")
def partial_pool_as_target(_: None) -> None:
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
                confirm(on_pool)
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
            # Without its witness file, a disk could be a mount point with some directories.
            shutil.move(next(folder.glob("b/backups/.holdall-disk-*")), folder / "a/backups")
            backup("ba", f"{folder}/b/backups may be in a bare mount point")


@check("a disk that leaves a pool during a backup fails it and the next one, in a container too")
def disk_leaves_during_backup(_: None) -> None:
    with disks("a", "b") as folder, disk(folder, "a"), contextlib.ExitStack() as second:
        volume = SpreadVolume(folder)
        volume.server = holdall.Server(holdall.binary(), [str(folder / "data")], str(folder / "log"))
        volume.server.wrapper = without_branches(folder)
        backup = (volume.server, "backup", "create", folder / "pool/backups", "--keep-last", "1")
        second.enter_context(disk(folder, "b"))
        with volume.pooled("ab"):
            volume.server.start()
            true("is complete" in command(*backup, "--confirm-disks"), "the first backup")
            equal(volume.put(200), 200, "the uploads")
            command(volume.server, "job", "rate", "backup", "1MiB")
        first = sorted(folder.glob("a/backups/backups/*"))
        with volume.pooled("ba"), concurrent.futures.ThreadPoolExecutor() as threads:
            volume.server.start()
            running = threads.submit(command, *backup, "--confirm-disks")
            while len(list(folder.glob("b/backups/parts/*/*"))) < 10:
                true(not concurrent.futures.wait([running], 0.05).done, "the backup has ended before it reached the disk")
            second.close()
            true("has failed" in running.result(), running.result())
            true("lacks the disk" in command(*backup), "the next backup")
        equal(sorted(folder.glob("a/backups/backups/*")), first, "the backups")


@check("a plan that has no list of disks, like that of an earlier release, deletes nothing on a pool")
def plan_without_disks(_: None) -> None:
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
