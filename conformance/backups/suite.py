"""Backup programs: back up, kill the server during the next backup, prune, restore and compare. An argument chooses one program."""

import concurrent.futures
import contextlib
import functools
import pathlib
import sys
import tempfile

sys.path[1:1] = [str(pathlib.Path(__file__).resolve().parents[1] / folder) for folder in (".", "fleet", "drills")]

from checks import check
from checks import equal
from checks import main
from checks import true
from programs import PROGRAMS
from storage import Storage


def interrupted_backup(program, storage):
    """A backup that reports success despite the kill is not repeated, so the restore tests that claim."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        backup = pool.submit(program.run, "back up")
        storage.kill_during(backup)
    if backup.exception():
        program.run("back up")


def check_lock(storage):
    """What was pruned still exists as a version that not even the root user can delete."""
    pages = storage.s3.get_paginator("list_object_versions").paginate(Bucket="backups")
    old = [{"Key": one["Key"], "VersionId": one["VersionId"]} for page in pages for one in page["Versions"] if not one["IsLatest"]]
    true(old, "there are old versions")
    reply = storage.s3.delete_objects(Bucket="backups", Delete={"Objects": old[:1000]}, BypassGovernanceRetention=True)
    equal((reply.get("Deleted"), {error["Code"] for error in reply["Errors"]}), (None, {"AccessDenied"}), "their deletion")


def round_trip(name, is_locked, _):
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="conformance-backups-")))
        folder.chmod(0o755)
        storage = stack.enter_context(Storage(folder, is_locked))
        storage.prepare()
        program = PROGRAMS[name](name, storage, folder)
        program.start()
        stack.callback(program.stop)
        program.write(1)
        program.run("back up")
        program.write(2)
        interrupted_backup(program, storage)
        before = storage.stored_bytes()
        program.run("prune")
        true(storage.stored_bytes() < program.share_left * before, f"{storage.stored_bytes()} of {before} bytes are left after pruning")
        equal(program.restored(), program.content(), "the restored data")
        if is_locked:
            check_lock(storage)


for one in sys.argv[1:] or PROGRAMS:
    for locked in (False, True):
        check(f"{one}, {'with' if locked else 'without'} object lock")(functools.partial(round_trip, one, locked))

main("backups", None)
