"""A volume is lost permanently and replaced."""

import os
import shutil
import subprocess
import time

from ground import forget_caches
from load import Shape

from recipes.recipe import Recipe

MIB = 1024 * 1024


def destroy_each(trial):
    """Deletes the directory of three volumes in turn under load, and replaces the volume."""
    count, size = (60, 200_000) if trial.short else (1000, 1_400_000)
    volumes = trial.directories()
    trial.serve(volumes, shape=Shape(writers=4 if trial.short else 8))
    trial.load.lay_base(count, size)
    trial.before()
    for turn in range(1 if trial.short else 3):
        _destroy(trial, turn, loaded=turn != 0)
    trial.conclude()
    trial.outcome.expect_no_errors()


def _destroy(trial, turn, loaded):
    """Destroys one volume. The refill is measured under load, or without load if `loaded` is false."""
    path = trial.volumes[turn]
    identity = trial.volume_id(path)
    octets = sum(trial.census([path]).octets.values())
    trial.load.begin()
    trial.load.running(2 if trial.short else 8)
    shutil.rmtree(path, ignore_errors=True)  # the server may be writing into it
    shutil.rmtree(path, ignore_errors=True)
    trial.load.running(2 if trial.short else 12)
    if not loaded:
        trial.load.end()
    fresh = trial.ground.directory(f"replaced{turn}")
    forget_caches()
    begun = time.monotonic()
    trial.command("volume", "replace", identity, fresh, "--no-wait")
    trial.volumes[turn] = fresh
    seconds = _until_refilled(trial, fresh, octets, begun)
    trial.load.end()
    trial.until_repaired()
    trial.outcome.repaired_seconds = seconds
    if trial.short:
        return
    plain = _plain_copy(trial, trial.volumes[(turn + 1) % 3], octets)
    ratio = plain / seconds
    rate = octets / MIB / seconds
    where = "under load" if loaded else "idle"
    what = f"refill {where} {rate:.0f} MiB/s, compared with a plain copy"
    if trial.parity:  # each shard is computed from several others, so a plain copy is no bound
        trial.outcome.figure(f"{what} {ratio:.2f}")
    else:
        trial.outcome.at_least(what, ratio, 0.4 if loaded else 0.8)


def _until_refilled(trial, fresh, octets, begun):
    """Returns the seconds until the new volume has nearly all data of the old one. Clients delete some of it
    in the meantime.
    """
    root = os.path.join(fresh, "blobs")

    def full():
        if trial.parity:  # the repair of a narrow blob may choose another volume
            return _queue(trial) == 0 and all(blob.is_whole(trial.replicas) for blob in trial.survey() if blob.holds("base/"))
        done = subprocess.run(["du", "-sb", root], capture_output=True, check=False).stdout.split()
        return done and int(done[0]) >= octets * 0.97 and _queue(trial) == 0
    trial.until("the refill of the replaced volume", 300, full, every=0.1)
    return time.monotonic() - begun


def _queue(trial):
    return trial.admin("GET", "redundancy")["queued"]


def _plain_copy(trial, source, octets):
    """Returns the seconds that cp and sync need for the same number of bytes from another volume."""
    target = trial.ground.directory("plain")
    forget_caches()
    begun = time.monotonic()
    # Files can be reclaimed during the copy, so only the copied bytes count.
    subprocess.run(["cp", "-r", os.path.join(source, "blobs"), target], check=False, stderr=subprocess.DEVNULL)
    subprocess.run(["sync", "-f", target], check=True)
    seconds = time.monotonic() - begun
    copied = int(subprocess.run(["du", "-sb", target], capture_output=True, check=True).stdout.split()[0])
    shutil.rmtree(target)
    return seconds * octets / max(copied, 1)


RECIPES = [Recipe("volume destroyed", "3 of {volumes} volumes in turn: directory deleted under mixed load, then "
                  "`holdall volume replace`; refill compared with cp and sync of the same bytes", destroy_each,
                  "the directory of one of {volumes} volumes deleted under mixed load, then `holdall volume replace`")]
