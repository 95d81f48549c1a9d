"""Several disks are pulled out at the same moment: as many as the parity allows, and one more."""

import itertools
import json
import time

from census import protection
from ground import FileSystem
from load import BUCKET
from load import Shape
from load import Writer
from rig import Trial

from recipes.recipe import Recipe
from s3 import Interrupted

MIB = 1024 * 1024
RANGE_BYTES = 4096
# The status lists no more objects.
LISTED_MAX = 100


def _begin(trial: Trial) -> dict[str, FileSystem]:
    """Starts a server whose reads all go to the disks. Returns the file system of each volume."""
    systems = {system.path: system for system in trial.loops(1024 * MIB)}
    trial.serve(systems, shape=Shape(writers=4, keys=4, pause=0.05 if trial.short else 0), settings={"HOLDALL_READ_CACHE": "0"})
    trial.load.lay_base(24 if trial.short else 60, 200_000)
    trial.before()
    trial.until_replicated()
    return systems


def _cut(victims: list[FileSystem]) -> None:
    """Lets every request to these disks fail. Unsynced data is lost."""
    for victim in victims:
        victim.cut_power()


def _unmount(victims: list[FileSystem]) -> None:
    for victim in victims:
        victim.unmount(lazy=True)


def _plug_in(trial: Trial, victims: list[FileSystem]) -> float:
    """Mounts the disks again, stops the load, and waits for the repair. Returns its seconds."""
    begun = time.monotonic()
    for victim in victims:
        victim.plug_in()
    trial.load.running(0.5)
    trial.load.end()
    for victim in victims:
        trial.until_usable(victim.path)
    trial.until_replicated()
    trial.until_repaired()
    return time.monotonic() - begun


def pull_as_many_as_parity(trial: Trial) -> None:
    """Pulls each set of disks that the parity covers. All objects stay readable, and one retry is enough for each request."""
    systems = _begin(trial)
    # The metadata survives the loss of two replicas, whatever the parity is.
    sets = list(itertools.combinations(systems, min(trial.parity, 2)))
    count = len(sets)
    if not trial.has_all_rounds:
        leader = trial.with_role("leader")[0]
        sets = [trial.random.choice([paths for paths in sets if (leader in paths) == wanted]) for wanted in (True, False)]
    trial.outcome.did += f"; {len(sets)} of the {count} sets of {len(sets[0])} disks"
    seconds, slowest = 1 if trial.short else 5, 0.0
    for paths in sets:
        victims = [systems[path] for path in paths]
        names = ", ".join(f"{path.rpartition('/')[2]} ({role})" for path, role in trial.roles().items() if path in paths)
        errors = trial.load.errors_second.copy()
        trial.load.begin()
        trial.load.running(seconds)
        _cut(victims)
        reader = Writer(trial.load, 2000)
        for key in trial.load.base:
            reader.read(key)
        trial.load.running(seconds)
        _unmount(victims)
        trial.load.running(seconds)
        slowest = max(slowest, _plug_in(trial, victims))
        if failed := trial.load.errors_second - errors:
            trial.outcome.fail(f"without {names}: {dict(failed)} after one retry")
    trial.outcome.repaired_seconds = slowest
    decoded = trial.metric("holdall_decoded_bytes_total")
    trial.outcome.figure(f"{decoded / MIB:.0f} MiB decoded")
    if not decoded:
        trial.outcome.fail("no read has used the parity")
    trial.conclude()
    trial.outcome.expect_no_errors()


def pull_too_many(trial: Trial) -> None:
    """Pulls one disk more than the parity covers: first so that the metadata works on, then with most of its replicas."""
    systems = _begin(trial)
    bodies = {key: trial.connect().request("GET", f"/{BUCKET}/{key}")[2] for key in trial.load.base}
    for keeps_metadata in (True, False):
        without, replicas = trial.with_role("none"), trial.with_role("leader", "follower")
        paths = (without + replicas if keeps_metadata else replicas)[:trial.parity + 1]
        victims = [systems[path] for path in paths]
        lost = {key for blob in trial.survey() for key in blob.keys
                if key in bodies and not protection([file for file in blob.files if file.volume not in paths])}
        trial.load.begin()
        trial.load.running(1)
        _cut(victims)
        trial.load.running(1)
        _unmount(victims)
        if keeps_metadata:
            _until_listed(trial, lost)
        refused = {key for key, body in bodies.items() if not _read(trial, key, body, None)}
        for key, body in bodies.items():
            _read(trial, key, body, trial.random.randrange(len(body) - RANGE_BYTES))
        trial.outcome.figure(f"{len(refused)} of {len(bodies)} objects refused, {len(lost)} have too few files")
        if keeps_metadata and (refused != lost or not lost):
            trial.outcome.fail(f"refused {sorted(refused)}, but {sorted(lost)} have too few files")
        if trial.admin("GET", "status")["healthy"]:
            trial.outcome.fail("the status is healthy although objects cannot be read")
        _plug_in(trial, victims)
        trial.until("a status without lost objects", 60, lambda: not _listed(trial), every=0.5)
    trial.conclude()


def _listed(trial: Trial) -> set[str]:
    """Returns the keys that `holdall status` lists as unreadable."""
    return {damaged["key"] for damaged in trial.admin("GET", "status")["protection"]["lost_objects"]}


def _until_listed(trial: Trial, lost: set[str]) -> None:
    """Checks that the status lists exactly the base objects that have too few files."""
    assert len(trial.load.base) + trial.load.shape.writers * trial.load.shape.keys <= LISTED_MAX
    try:
        trial.until("the status to list the lost objects", 60, lambda: _listed(trial) & set(trial.load.base) == lost, every=0.5)
    except AssertionError as reason:
        redundancy = json.dumps(trial.admin("GET", "redundancy"))
        trial.outcome.fail(f"{reason}: {sorted(lost)} are lost, {sorted(_listed(trial))} are listed; {redundancy}")


def _read(trial: Trial, key: str, body: bytes, offset: int | None) -> bool:
    """Reads an object, or a range of it. The reply must have the right bytes or an error document. Returns whether it succeeded."""
    headers = {} if offset is None else {"range": f"bytes={offset}-{offset + RANGE_BYTES - 1}"}
    try:
        status, _, reply = trial.connect().request("GET", f"/{BUCKET}/{key}", headers=headers)
    except Interrupted as reason:
        trial.outcome.fail(f"GET {key} {headers} got no clear error: {reason}")
        return False
    if status in (200, 206):
        if reply != (body if offset is None else body[offset:offset + RANGE_BYTES]):
            trial.load.fault("wrong bytes", f"GET {key} {headers}")
        return True
    if status < 500 or b"<Code>" not in reply:
        trial.outcome.fail(f"GET {key} {headers} got no clear error: {status} {reply[:200]!r}")
    return False


RECIPES = [
    Recipe("disks pulled", "several of {volumes} disks return EIO at the same moment under load, are unmounted, and come back",
           pull_as_many_as_parity, with_copies=False),
    Recipe("too many disks pulled", "one disk more than the parity covers, with and without the majority of the metadata: reads get "
           "the right bytes or an error, and the status lists the lost objects; then the disks come back", pull_too_many,
           with_copies=False),
]
