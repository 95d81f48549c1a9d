"""A full store."""

import os
import time

from load import BUCKET
from load import RETRY_AFTER
from load import Shape
from load import Writer

from recipes.recipe import Recipe

MIB = 1024 * 1024
BALLAST = "of-others"  # the files of another program


def fill_delete_resume(trial):
    """Fills the store, deletes objects on the full store, and writes again, without a restart."""
    size = 96 * MIB if trial.short else 256 * MIB
    _fill_delete_resume(trial, lambda name: trial.ground.tmpfs(name, size))


def fill_quota(trial):
    """The same with a quota, which the free space of the file system does not show."""
    _fill_delete_resume(trial, lambda name: trial.ground.quota(name, 512 * MIB, 128 * MIB))


def fill_inodes(trial):
    """The same with a file system that has space, but no inodes."""
    _fill_delete_resume(trial, lambda name: trial.ground.loop(name, 512 * MIB, inodes=600))


def _fill_delete_resume(trial, make):
    turns = 2 if trial.short else 20
    systems = [make(f"disk{number}") for number in range(trial.width)]
    trial.serve([system.path for system in systems], shape=Shape(writers=4), settings={"HOLDALL_MEMORY_BUDGET": "64MiB"})
    trial.load.lay_base(20, 100_000)
    trial.before()
    resumed = []
    for turn in range(turns):
        ballast = _fill(trial, systems, turn, foreign=turn % 2 == 1)
        _delete(trial)
        if ballast:
            for path in ballast:
                os.unlink(path)
        resumed.append(_resume(trial))
    trial.outcome.figure(f"{turns} times; every second time, other files used the rest of each disk")
    trial.outcome.at_most("writes succeed again after at most", max(resumed), 30, " s")
    trial.until_repaired()
    trial.expect_sound()
    trial.conclude()
    # 507 is the correct reply of a full store.
    trial.outcome.figure(f"{trial.outcome.errors_second} writes refused while full")


def killed_when_full(trial):
    """Kills the server while other files use all space of its disks."""
    _killed_when_full(trial, lambda name: trial.ground.loop(name, 256 * MIB), _use_up_space)


def killed_at_quota(trial):
    """The same with a quota, which the free space of the file system does not show."""
    _killed_when_full(trial, lambda name: trial.ground.quota(name, 512 * MIB, 256 * MIB), _use_up_space)


def killed_without_inodes(trial):
    """The same with a file system that has space, but no inodes."""
    _killed_when_full(trial, lambda name: trial.ground.loop(name, 512 * MIB, inodes=2000), _use_up_inodes)


def _killed_when_full(trial, make, use_up):
    """Kills the server while its disks are full. It must start, read and delete, and write again when there is space.
    With one volume and with several.
    """
    cycles = 1 if trial.short else 20
    for volumes in trial.widths:
        systems = [make(f"{volumes}-{number}") for number in range(volumes)]
        trial.serve([system.path for system in systems], shape=Shape(writers=4), settings={"HOLDALL_MEMORY_BUDGET": "64MiB"})
        trial.load.lay_base(20, 100_000)
        trial.before()
        slowest = 0.0
        for cycle in range(cycles):
            writer = Writer(trial.load, 500 + cycle)
            for number in range(100):
                writer.put(f"fill/{cycle}/{number}", 20_000)
            ballast = [path for system in systems for path in use_up(system)]
            trial.server.kill()
            begun = time.monotonic()
            trial.server.start()
            slowest = max(slowest, time.monotonic() - begun)
            trial.load.inspect()
            trial.until("deletes on a full disk", 30, lambda number=cycle: _deletes(trial, number))
            for path in ballast:
                os.unlink(path)
            _resume(trial)
        trial.outcome.figure(f"{cycles} times with {volumes} volume(s), started after at most {slowest:.1f} s")
        trial.until_repaired()
        trial.expect_sound()
        trial.conclude()
        trial.server.stop()


def _deletes(trial, cycle):
    """Deletes the objects of a cycle. Returns whether all of them are deleted."""
    client, ledger = trial.connect(), trial.load.ledger
    keys = [key for key, _, _ in client.list(BUCKET) if key.startswith(f"fill/{cycle}/")]
    for key in keys:
        operation = ledger.sent(key, None)
        status, _, _ = client.request("DELETE", f"/{BUCKET}/{key}")
        if status != 204:
            ledger.failed(operation)
            return False
        ledger.answered(operation)
    return True


def _use_up_space(system):
    """Writes another file until the disk has no space. Returns its path."""
    path = os.path.join(system.path, BALLAST)
    try:
        file = open(path, "wb", buffering=0)
    except OSError:  # a quota can also refuse an empty file
        return []
    with file:
        for size in (MIB, 4096):
            try:
                while True:
                    file.write(bytes(size))
            except OSError:
                pass
    return [path]


def _use_up_inodes(system):
    """Creates other files until the disk has no inodes. Returns their paths."""
    made = []
    while True:
        path = os.path.join(system.path, f"{BALLAST}-{len(made)}")
        try:
            open(path, "wb").close()
        except OSError:
            return made
        made.append(path)


def _fill(trial, systems, turn, foreign):
    """Writes until three writes in a row fail with status 507. With `foreign`, other files then use the
    remaining space.
    """
    writer = Writer(trial.load, 100 + turn)
    refused, written = 0, 0
    # With parity, the second size needs all volumes.
    sizes = (9_000, 700_000, 1_100_000 if trial.parity else 700_000, 700_000)
    while refused < 3:
        written += 1
        if written > 4000:
            raise AssertionError("the store does not become full")
        refused = 0 if writer.put(f"fill/{turn}/{written}", sizes[written % 4]) else refused + 1
    ballast = [path for system in systems for path in _use_up_space(system)] if foreign else []
    if foreign:  # nothing can be written now, inline or not; nothing may be acknowledged and lost
        for number in range(5):
            writer.put(f"fill/{turn}/none{number}", 3_000 if number % 2 else 50_000)
    return ballast


def _delete(trial):
    """Deletes the objects that filled the store. This must work while there is space for metadata, and may
    fail otherwise.
    """
    client, ledger = trial.connect(), trial.load.ledger
    # When all replicas of the metadata are full, they open again with the reserve. Reads wait that long.
    trial.until("reads on a full store", 10, lambda: client.request("GET", f"/{BUCKET}")[0] == 200)
    keys = [key for key, _, _ in client.list(BUCKET) if key.startswith("fill/")]
    failed = 0
    for key in keys:
        operation = ledger.sent(key, None)
        status, _, _ = client.request("DELETE", f"/{BUCKET}/{key}")
        if status == 204:
            ledger.answered(operation)
        else:
            ledger.failed(operation)
            failed += 1
            if failed == 1:
                trial.outcome.figure(f"a delete on a full disk got {status}")
            time.sleep(RETRY_AFTER)
        if failed > 20:
            break
    if failed and not any(os.path.exists(os.path.join(path, BALLAST)) for path in trial.volumes):
        trial.outcome.fail(f"{failed} deletes failed on a full store")


def _resume(trial):
    """Returns the seconds until a write succeeds, and then deletes remaining objects."""
    begun = time.monotonic()
    writer = Writer(trial.load, 9000 + int(begun))
    trial.until("writes to succeed again", 60, lambda: writer.put("resumed", 100_000), every=0.2)
    seconds = time.monotonic() - begun
    _delete(trial)
    return seconds


RECIPES = [Recipe("full store", "{volumes} small tmpfs volumes filled until 507, everything deleted and written again; every "
                  "second time, other files use the rest of each disk", fill_delete_resume),
           Recipe("killed on a full disk", "`kill -9` while other files use all space, with {widths} volumes on ext4",
                  killed_when_full),
           Recipe("full quota", "{volumes} btrfs subvolumes filled up to their quota, everything deleted and written again", fill_quota),
           Recipe("no inodes", "{volumes} ext4 volumes filled until they have no inodes, everything deleted and written again",
                  fill_inodes),
           Recipe("killed at a quota", "`kill -9` while other files use up the quota of a btrfs subvolume, with {widths} "
                  "volumes", killed_at_quota),
           Recipe("killed without inodes", "`kill -9` while other files use all inodes, with {widths} volumes on ext4",
                  killed_without_inodes)]
