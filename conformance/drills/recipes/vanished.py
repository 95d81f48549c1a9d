"""Mounts that disappear, return, are exchanged, or return errors."""

import contextlib
import os
import pathlib
import time

from ground import Unavailable
from ground import call
from ground import forget_caches
from load import Shape

from recipes.recipe import Recipe

MIB = 1024 * 1024
SHAPE = Shape(writers=4, large=600_000)


def _begin(trial):
    systems = trial.loops(2048 * MIB)
    trial.serve([system.path for system in systems], shape=SHAPE)
    trial.load.lay_base(40 if trial.short else 300, 150_000)
    trial.before()
    return systems


def lazy_unmount(trial):
    """Unmounts a volume with umount -l under load. Open files remain usable, but paths lead to an empty directory."""
    systems = _begin(trial)
    victim = systems[1]
    trial.load.begin()
    trial.load.running(2)
    victim.unmount(lazy=True)
    trial.load.running(5 if trial.short else 20)
    left = os.listdir(victim.path)
    if left:
        trial.outcome.fail(f"written into the directory below the mount point: {left}")
    _mount_again(trial, victim)
    trial.load.running(3)
    trial.load.end()
    trial.until_usable(victim.path)
    trial.until_repaired()
    trial.conclude()
    trial.outcome.expect_no_errors()


def _mount_again(trial, system):
    """Mounts the image again. The old mount exists while files are open; using the same loop device gives the
    same file system.
    """
    device = call("losetup", "-j", system.image).split(":")[0]
    call("mount", device or system.image, system.path, *([] if device else ["-o", "loop"]))


def empty_directory(trial):
    """Starts the server with an empty directory instead of a volume, and mounts the disk later."""
    systems = _begin(trial)
    victim = systems[2]
    trial.server.stop()
    victim.unmount()
    trial.server.start()
    with trial.load:
        trial.load.running(3 if trial.short else 15)
        left = os.listdir(victim.path)
        if left:
            trial.outcome.fail(f"written into the directory below the mount point: {left}")
        victim.mount()
        trial.load.running(2)
    trial.until_usable(victim.path)
    trial.until_repaired()
    trial.conclude()
    trial.outcome.expect_no_errors()


def foreign_disk(trial):
    """Exchanges the mount points of two disks between two starts, and then replaces a third disk with that of
    another deployment.
    """
    systems = _begin(trial)
    with trial.load:
        trial.load.running(2)
    trial.server.stop()
    for system in systems[:2]:
        system.unmount()
    systems[0].image, systems[1].image = systems[1].image, systems[0].image
    for system in systems[:2]:
        system.mount()
    trial.server.start()
    with trial.load:
        trial.load.running(2)
    trial.server.stop()
    other = trial.ground.loop("other", 256 * MIB)
    server, volumes = trial.server, trial.server.volumes
    parity = trial.parity
    server.volumes = [other.path]
    trial.set_parity(0)
    server.start()
    server.stop()
    trial.set_parity(parity)
    before = sorted(os.listdir(other.path))
    server.volumes = [*volumes[:2], other.path, *volumes[3:]]
    try:
        server.start()
        server.stop()
        trial.outcome.fail("a disk of another deployment was accepted")
    except AssertionError as reason:
        if "ended with" not in str(reason):
            raise
        trial.outcome.figure("a disk of another deployment is refused")
    if sorted(os.listdir(other.path)) != before:
        trial.outcome.fail("a refused start wrote into a disk of another deployment")
    server.volumes = volumes
    server.start()
    trial.until_repaired()
    trial.conclude()
    trial.outcome.expect_no_errors()


def read_only(trial):
    """Makes ext4 read-only after an error, and restarts the server before the file system is repaired."""
    systems = _begin(trial)
    victim = systems[1]
    trial.load.begin()
    trial.load.running(2)
    _break_file_system(victim)
    trial.load.running(4 if trial.short else 20)
    trial.load.end()
    trial.server.stop()
    trial.server.start()
    with trial.load:
        trial.load.running(2 if trial.short else 10)
    trial.server.stop()
    victim.unmount()
    _repair_file_system(victim)
    victim.mount()
    trial.server.start()
    with trial.load:
        trial.load.running(2)
    trial.until_usable(victim.path)
    trial.until_repaired()
    trial.expect_sound()
    trial.conclude()
    trial.outcome.expect_no_errors()


def only_one_read_only(trial):
    """The same with the only volume: objects can be read, also after a restart, but nothing can be written or deleted."""
    system = trial.ground.loop("disk", 512 * MIB)
    trial.serve([system.path], shape=SHAPE)
    trial.load.lay_base(40, 150_000)
    trial.before()
    _break_file_system(system)
    with trial.load:
        trial.load.running(2 if trial.short else 10)
    errors = trial.load.errors_second
    refused = sum(errors.values())
    trial.outcome.figure(f"{refused} requests refused")
    for error in [error for error in errors if error.startswith(("get", "list"))]:
        trial.outcome.fail(f"{errors[error]} × {error} on a read-only volume")
    errors.clear()
    trial.load.inspect()
    trial.server.kill()
    trial.server.start(health="live")  # it is not ready for writes
    trial.load.inspect()
    trial.server.stop()
    system.unmount()
    _repair_file_system(system)
    system.mount()
    call("mount", "-o", "remount,ro", system.path)
    trial.server.start(health="live")
    trial.load.inspect()
    call("mount", "-o", "remount,rw", system.path)
    trial.until("writes without a restart", 30, lambda: trial.server.has("ready"))
    with trial.load:
        trial.load.running(2)
    trial.until_repaired()
    trial.expect_sound()
    trial.conclude()
    trial.outcome.expect_no_errors()


def _break_file_system(system):
    """Lets ext4 find an error, after which it is read-only (errors=remount-ro, trigger_fs_error)."""
    call("mount", "-o", "remount,errors=remount-ro", system.path)
    trigger = pathlib.Path("/sys/fs/ext4") / os.path.basename(system.device()) / "trigger_fs_error"
    if not trigger.exists():
        raise Unavailable("needs ext4's trigger_fs_error")
    trigger.write_text("drill", encoding="ascii")


def _repair_file_system(system):
    with contextlib.suppress(OSError):  # it answers 1 when it has corrected something
        call("e2fsck", "-fy", system.image)


def sync_fails(trial):
    """Stores the image of one volume on a tmpfs that is too small: write() succeeds, but fsync fails."""
    small = trial.ground.tmpfs("below", "40m" if trial.short else "160m")
    systems = [trial.ground.loop(f"disk{number}", 2048 * MIB) for number in range(trial.width - 1)]
    systems.insert(2, trial.ground.loop("small", 2048 * MIB, image_at=small.path))
    trial.serve([system.path for system in systems], shape=SHAPE)
    trial.load.lay_base(20 if trial.short else 100, 150_000)
    trial.before()
    trial.load.begin()
    _until_full(trial, small.path, seconds=60 if trial.short else 300)
    trial.load.running(4 if trial.short else 20)
    trial.load.end()
    used = os.statvfs(small.path)
    trial.outcome.figure(f"tmpfs below the image {100 - 100 * used.f_bavail // used.f_blocks} % full, "
                         f"{trial.metric('holdall_copies_dropped_total'):.0f} copies dropped")
    trial.server.stop()
    systems[2].unmount()
    call("mount", "-o", "remount,size=2200m", small.path)
    _repair_file_system(systems[2])
    systems[2].mount()
    trial.server.start()
    trial.until_usable(systems[2].path)
    _scrubbed(trial)
    trial.until_repaired()
    trial.conclude()
    trial.outcome.expect_no_errors()


def _until_full(trial, path, seconds):
    """Goes on until `path` has less than 1 MiB free. How long that takes depends on the speed of the machine."""
    deadline = time.monotonic() + seconds
    while True:
        room = os.statvfs(path)
        if room.f_bavail * room.f_bsize < MIB:
            return
        if time.monotonic() > deadline:
            trial.outcome.fail("the tmpfs below was not filled: no sync failed")
            return
        trial.load.running(0.5)


def _scrubbed(trial):
    """Runs a scrub to find data that the disk has lost without an error."""
    trial.run_job("scrub")


def truncated_disk(trial):
    """Truncates the image of one volume, so that reads return EIO, and replaces the volume."""
    systems = _begin(trial)
    victim = systems[0]
    identity = trial.volume_id(victim.path)
    trial.load.begin()
    trial.load.running(1)
    call("sync", "-f", victim.path)
    os.truncate(victim.image, 48 * MIB if trial.short else 128 * MIB)
    forget_caches()
    trial.load.running(4 if trial.short else 20)
    fresh = trial.ground.loop("fresh", 2048 * MIB)
    trial.command("volume", "replace", identity, fresh.path, "--no-wait")
    trial.volumes[0] = fresh.path
    begun = time.monotonic()
    trial.load.running(2)
    trial.load.end()
    trial.until_repaired()
    trial.outcome.repaired_seconds = time.monotonic() - begun
    _give_up(trial, identity)
    trial.conclude()
    trial.outcome.expect_no_errors()


def _give_up(trial, identity):
    """Removes the replaced disk by force. It is drained as far as it can be read, and the rest has other copies."""
    if any(volume["id"] == identity for volume in trial.admin("GET", "volumes")["volumes"]):
        trial.command("volume", "remove", identity, "--force")


RECIPES = [
    Recipe("volume unmounted", "umount -l of one of {volumes} volumes under load, then mounted again", lazy_unmount),
    Recipe("empty mount point", "start with an empty directory instead of one of {volumes} volumes, which is mounted "
           "while the server runs", empty_directory),
    Recipe("swapped and foreign disks", "two volumes swap mount points between starts; a disk of another deployment "
           "replaces the third", foreign_disk),
    Recipe("volume read-only", "ext4 remounts one of {volumes} volumes read-only after an error, under load; the "
           "server restarts before the repair", read_only),
    Recipe("only volume read-only", "ext4 remounts the only volume read-only after an error, under load; with restarts",
           only_one_read_only, with_parity=False),
    Recipe("sync fails", "the image of one of {volumes} volumes is on a tmpfs that becomes full: writes succeed, fsync fails",
           sync_fails),
    Recipe("disk cut in half",
           "the image of one of {volumes} volumes is truncated under load: reads get EIO; then it is replaced",
           truncated_disk),
]
