"""Stored data changes its form or its volumes while the server runs."""

import collections
import functools
import os
import signal
import time

import census
from ground import FileSystem
from load import BUCKET
from load import Shape
from rig import Trial

from recipes.recipe import Recipe

MIB = 1024 * 1024
# Average size of the base objects. Most of them become shards, with different widths.
BODY_BYTES = 1_000_000
FULL_SHARE = 0.85
# Seconds that a conversion with crashes takes at least, so that a fast server does not finish before the crash.
CONVERSION_SECONDS = 6
MOSTLY_READS = (("get_base", 80), ("put_small", 10), ("get", 10))


def _begin_with_copies(trial: Trial, volumes: list[str], shape: Shape) -> list[int]:
    """Starts a server without parity. Returns the parities that lead to shards, to other shards, and back to copies."""
    parities = [trial.parity, trial.parity - 1 or 2, 0]
    trial.parity = 0
    trial.serve(volumes, shape=shape, settings={"HOLDALL_MEMORY_BUDGET": "64MiB"})
    return parities


def _start_recode(trial: Trial, parity: int) -> None:
    trial.server.stop()
    trial.set_parity(parity)
    trial.server.start()
    trial.command("job", "start", "recode")


def _unconverted(trial: Trial, objects: list[tuple[str, int, str]]) -> list[census.Blob]:
    """Returns the blobs of these objects that do not have exactly the files of the present settings."""
    return [blob for blob in census.survey(trial.volumes, objects)
            if not (blob.is_whole(trial.replicas) and blob.has_width(len(trial.volumes), trial.parity))]


def _finish_recode(trial: Trial) -> None:
    """Waits under load for the end of the job, and then checks every object and every file."""
    base = trial.connect().list(BUCKET, prefix="base/")
    try:
        with trial.load:
            trial.until(f"the recoding to parity {trial.parity}", 180 if trial.short else 900, every=0.3,
                        probe=lambda: not _unconverted(trial, base) and trial.admin("GET", "jobs/recode")["state"] == "idle")
    except AssertionError as reason:
        job, left = trial.admin("GET", "jobs/recode"), _unconverted(trial, base)[:3]
        raise AssertionError(f"{reason}: {trial.census().short()}; {job}; left: {left}") from reason
    trial.until_repaired()
    taken = census.take(trial.volumes, trial.load.inspect(), trial.inline_limit)
    trial.outcome.figure(f"parity {trial.parity}: {taken.short()}")
    if not taken.full(trial.replicas) or _unconverted(trial, trial.objects()):
        trial.outcome.fail(f"after the recoding to parity {trial.parity}: {taken.short()}")


def recode_with_crashes(cuts_power: bool, trial: Trial) -> None:
    """Converts copies to shards, to another parity, and back. The job must continue by itself after each crash."""
    systems = trial.loops(1024 * MIB)
    parities = _begin_with_copies(trial, [system.path for system in systems], Shape(writers=2, keys=4, pause=0.05))
    count, crashes = (40, 2) if trial.short else (300, 10)
    trial.load.lay_base(count, BODY_BYTES)
    trial.before()
    base, hits = trial.objects(), collections.Counter[int]()
    for parity in parities:
        trial.command("job", "rate", "recode", str(count * BODY_BYTES // CONVERSION_SECONDS))
        _start_recode(trial, parity)
        while hits[parity] < crashes and _unconverted(trial, base):
            trial.load.begin()
            _until_converting(trial, base)
            _crash(trial, systems if cuts_power else [])
            hits[parity] += bool(_unconverted(trial, base))
            trial.server.start()
        if not hits[parity]:
            trial.outcome.fail(f"the recoding to parity {parity} ended before the first crash")
        trial.command("job", "rate", "recode", "unlimited")
        _finish_recode(trial)
    trial.outcome.did += f"; {hits.total()} times while blobs were left"
    trial.conclude()
    trial.outcome.expect_no_errors()


def _until_converting(trial: Trial, base: list[tuple[str, int, str]]) -> None:
    """Returns at a random moment shortly after the job has created or deleted a file of a base object."""
    blobs = {os.path.basename(blob.files[0].path)[:32] for blob in census.survey(trial.volumes, base)}

    def paths() -> set[str]:
        return {file.path for blob, files in census.listing(trial.volumes).items() if blob in blobs for file in files}
    before = paths()
    if _unconverted(trial, base):
        trial.until("the job recode to go on", 60, lambda: paths() != before, every=0.002)
    time.sleep(trial.random.choice((0, 0.005, 0.05)) * trial.random.random())


def _crash(trial: Trial, systems: list[FileSystem]) -> None:
    """Kills the server, and lets these file systems lose what was not synced. Errors of that time do not count."""
    errors = trial.load.errors_second.copy()
    trial.server.process.send_signal(signal.SIGKILL)
    for system in systems:
        system.cut_power()
    trial.server.kill()
    trial.load.end()
    trial.load.errors_second = errors
    for system in systems:
        system.unmount()
        system.mount()


def recode_when_full(trial: Trial) -> None:
    """Converts copies that fill the disks to 85 % to shards, and back."""
    volumes = [trial.ground.tmpfs(f"disk{number}", (160 if trial.short else 512) * MIB).path for number in range(trial.width)]
    parities = _begin_with_copies(trial, volumes, Shape(writers=2, keys=4, pause=0.05, moves=MOSTLY_READS))
    while _used_share(volumes) < FULL_SHARE:
        trial.load.lay_base(2, BODY_BYTES, parallel=2)
        if trial.load.errors_second:
            raise AssertionError(f"writes fail at {_used_share(volumes):.0%}: {dict(trial.load.errors_second)}")
        trial.load.round += 1
    trial.before()
    shares = [_used_share(volumes)]
    for parity in (parities[0], 0):
        _start_recode(trial, parity)
        _finish_recode(trial)
        shares.append(_used_share(volumes))
    trial.outcome.figure("used: " + " → ".join(f"{share:.1%}" for share in shares))
    trial.conclude()
    trial.outcome.expect_no_errors()


def _used_share(volumes: list[str]) -> float:
    spaces = [os.statvfs(volume) for volume in volumes]
    return 1 - sum(space.f_bavail for space in spaces) / sum(space.f_blocks for space in spaces)


def drain_and_replace(trial: Trial) -> None:
    """Drains a volume that has a shard of the widest blobs, and then replaces one that still works, both under load."""
    trial.serve(trial.directories(trial.width + 1), shape=Shape(writers=2, keys=6, pause=0.05 if trial.short else 0))
    trial.load.lay_base(30 if trial.short else 600, BODY_BYTES * 3 // 2)
    trial.outcome.figure(trial.before().short())
    for is_replaced in (False, True):
        trial.until_replicated()
        old = trial.with_role("leader" if is_replaced else "follower")[0]
        identity = trial.volume_id(old)
        with trial.load:
            trial.load.running(1)
            if is_replaced:
                trial.volumes.append(trial.ground.directory("fresh"))
                trial.command("volume", "replace", identity, trial.volumes[-1], patience=600)
            else:
                trial.command("volume", "drain", identity, patience=600)
            trial.until("the removal of the drained volume", 120, functools.partial(_removes, trial, identity), every=0.5)
            trial.volumes.remove(old)
            # The volume is gone, and nothing may be missing without it.
            short = [blob.keys for blob in trial.survey()
                     if blob.holds("base/") and census.protection(blob.files) < trial.replicas]
        if short:
            trial.outcome.fail(f"the volume was removed while {len(short)} blobs needed it: {short[:3]}")
        trial.until_repaired()
    trial.conclude()
    trial.outcome.expect_no_errors()


def _removes(trial: Trial, identity: str) -> bool:
    """Tries to remove a volume without force, which the server refuses until it is empty. Returns whether it is removed."""
    try:
        trial.command("volume", "remove", identity)
    except AssertionError:
        return False
    return True


CONVERSIONS = "copies on {volumes} disks become shards, get another parity, and become copies again, under load"

RECIPES = [
    Recipe("recoding, killed", f"{CONVERSIONS}; `kill -9`", functools.partial(recode_with_crashes, False), with_copies=False),
    Recipe("recoding, power lost", f"{CONVERSIONS}; the ext4 of each disk is shut down without a flush",
           functools.partial(recode_with_crashes, True), with_copies=False),
    Recipe("recoding on full disks", "copies fill {volumes} small tmpfs volumes to 85 %, become shards, and become copies again, "
           "under load", recode_when_full, with_copies=False),
    Recipe("drained and replaced", "under load, a drain leaves {volumes} volumes, fewer than the widest blobs have shards; then a working "
           "volume is replaced", drain_and_replace, with_copies=False),
]
