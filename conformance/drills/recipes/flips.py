"""Flips thousands of bits in part files and metadata on all volumes. Each blob always remains readable."""

import collections

from census import listing
from census import protection
from ledger import read_content
from load import BUCKET
from load import Shape

from recipes.metadata import files_of
from recipes.metadata import flip
from recipes.recipe import Recipe

# Files in which every byte matters. In other files, a flipped bit may have no effect.
CLASSES = ("*.sst", "*.blob", "*.log", "MANIFEST-*", "CURRENT")


def flip_thousands(trial):
    """Flips bits in several runs. After each run, some objects are read, everything is scrubbed and repaired,
    and the census must be complete.
    """
    runs, in_parts, in_metadata = (2, 40, 5) if trial.short else (40, 230, 20)
    volumes = trial.directories()
    trial.serve(volumes, shape=Shape(writers=2, keys=20), settings={"HOLDALL_MEMORY_BUDGET": "64MiB"})
    trial.load.lay_base(60 if trial.short else 200, 150_000)
    with trial.load:
        trial.load.running(2)
    trial.before()
    trial.until_replicated()
    totals = collections.Counter()
    for number in range(runs):
        trial.until_repaired(120)
        atlas = _Atlas(trial)
        damaged = atlas.flip_parts(in_parts)
        totals["flips in parts"] += in_parts
        totals["flips in metadata"] += atlas.flip_metadata(in_metadata)
        totals["damaged copies"] += len(damaged)
        _read_some(trial, 20)
        with trial.load:  # beside the scrub
            trial.run_job("scrub", 600)
            trial.until_replicated()
        trial.until_repaired(300)
        taken = trial.census()
        # Damaged copies must be repaired or moved to quarantine.
        left = {part.path for part in taken.damaged} & damaged
        totals["not found"] += len(left)
        if not taken.full(trial.replicas):
            trial.outcome.fail(f"run {number}: {taken.short()}")
            break
    trial.outcome.figure(f"{runs} runs; " + ", ".join(f"{value} {name}" for name, value in sorted(totals.items())))
    if totals["not found"]:
        trial.outcome.fail(f"{totals['not found']} damaged copies were found neither by a read nor by the scrub")
    trial.conclude()
    trial.outcome.expect_no_errors()


class _Atlas:
    """Selects the files that may be damaged: no more of a blob than it can lose, and metadata on only one volume."""

    def __init__(self, trial):
        self.trial = trial
        self.random = trial.random
        self.files = listing(trial.volumes)
        self.damaged = collections.defaultdict(set)

    def flip_parts(self, number):
        """Flips this number of bits in part files, and returns the damaged paths."""
        blobs = sorted(self.files)
        done = 0
        while done < number:
            blob = self.random.choice(blobs)
            path = self.random.choice(self.files[blob]).path
            damaged = self.damaged[blob]
            if path not in damaged and len(damaged) + 1 >= protection(self.files[blob]):
                continue
            try:
                flip(path, self.random)
            except FileNotFoundError:  # reclaimed meanwhile
                continue
            damaged.add(path)
            done += 1
        return {path for paths in self.damaged.values() for path in paths}

    def flip_metadata(self, number):
        """Flips this number of bits in the files of one metadata replica, and returns the number of flips."""
        victim = self.random.choice(self.trial.with_role("leader", "follower"))
        done = 0
        for _ in range(number):
            files = [path for pattern in CLASSES for path in files_of(victim, pattern)]
            if not files:
                break
            try:
                flip(self.random.choice(files), self.random)
                done += 1
            except FileNotFoundError:  # compacted meanwhile
                continue
        return done


def _read_some(trial, number):
    """Reads objects, which must be correct in spite of damaged copies."""
    client = trial.connect()
    for key in trial.random.sample(trial.load.base, min(number, len(trial.load.base))):
        _read(trial, client, key)


def _read(trial, client, key):
    status, _, body = client.request("GET", f"/{BUCKET}/{key}")
    content = read_content(body) if status == 200 else None
    if status != 200:
        trial.outcome.fail(f"GET {key} with bad copies: {status}")
    elif content is None or trial.load.ledger.judge(key, content):
        trial.load.fault("wrong bytes", f"{key}: read {content}")


RECIPES = [Recipe("bit flips", "random single bits in part files and in one metadata replica, on all volumes, never more "
                  "than a blob can lose; then reads, a scrub under load, repair and census; several runs", flip_thousands)]
