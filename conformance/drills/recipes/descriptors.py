"""Too few file descriptors for a store of many small objects."""

import collections
import os
import pathlib
import resource
import threading
import time

from load import Shape

from recipes.recipe import Recipe
from s3 import begin_connection

BODY_BYTES = 20_000  # small enough for the metadata, which keeps such bodies in blob files
SAMPLE_SECONDS = 0.05


def a_quarter(trial):
    """Measures the file descriptors that a store needs, and serves it with a quarter of them. Each cycle begins with
    idle connections that use them up, and ends with `kill -9` under load and a read of all objects.
    """
    # With only 300 connections, a quarter is less than five metadata replicas need for their start.
    objects, idle, cycles = (600, 600 if trial.parity else 300, 1) if trial.short else (10_000, 600, 20)
    volumes = trial.directories()
    # With a small budget, the metadata has many files.
    trial.serve(volumes, shape=Shape(writers=4, keys=40), settings={"HOLDALL_MEMORY_BUDGET": "64MiB"}, fills_metadata=True)
    trial.load.lay_base(objects, BODY_BYTES)
    trial.before()
    needed = _needed(trial, idle)
    limit = needed // 4
    trial.server.before = lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    trial.server.stop()
    slowest, refused = 0.0, 0
    for _ in range(cycles):
        slowest = max(slowest, trial.server.start())
        refused += _crowded(trial, idle)
        _killed_under_load(trial)
        slowest = max(slowest, trial.server.start())
        trial.load.inspect()
        trial.server.stop()
    trial.outcome.figure(f"{limit} descriptors of {needed} needed for {_files(volumes)} files of the metadata and {idle} "
                         f"idle connections; {cycles} cycles, started after at most {slowest:.1f} s")
    trial.outcome.figure(f"{refused} requests found no free connection")
    trial.server.start()
    trial.until_repaired(60)
    trial.expect_sound()
    trial.conclude()
    trial.outcome.expect_no_errors()


def _needed(trial, idle):
    """Returns the largest number of open files while all objects are read beside idle connections."""
    most, stop = [0], threading.Event()

    def watch():
        while not stop.wait(SAMPLE_SECONDS):
            most[0] = max(most[0], len(os.listdir(f"/proc/{trial.server.process.pid}/fd")))
    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    crowd = _crowd(trial.server.port, idle)
    with trial.load:
        trial.load.running(1)
    trial.load.inspect()
    stop.set()
    watcher.join()
    _leave(crowd)
    return most[0]


def _crowded(trial, idle):
    """Runs the load beside idle connections and then without them. Returns the number of requests that got no
    connection because of them; no other error is allowed.
    """
    crowd = _crowd(trial.server.port, idle)
    trial.load.shape.timeout = 3
    with trial.load:
        trial.load.running(2)
    _leave(crowd)
    trial.load.shape.timeout = 30
    errors = collections.Counter(trial.load.errors_second)
    refused = sum(number for error, number in errors.items() if " cut: " in error)
    trial.load.errors_second = collections.Counter({error: number for error, number in errors.items() if " cut: " not in error})
    time.sleep(0.5)
    with trial.load:
        trial.load.running(1)
    return refused


def _killed_under_load(trial):
    """Kills the server under load. Errors after that are not the fault of the limit."""
    trial.load.begin()
    trial.load.running(1)
    errors = collections.Counter(trial.load.errors_second)
    trial.server.kill()
    trial.load.end()
    trial.load.errors_second = errors


def _files(volumes):
    """Returns the number of tables and blob files of all metadata replicas."""
    return sum(path.suffix in (".sst", ".blob") for volume in volumes for path in pathlib.Path(volume).glob("meta/*"))


def _crowd(port, number):
    return [begin_connection(port) for _ in range(number)]


def _leave(crowd):
    for connection in crowd:
        connection.close()


RECIPES = [
    Recipe("a quarter of the descriptors",
           "`ulimit -n` is a quarter of what a store of many small objects and its idle connections need; with `kill -9` "
           "under load", a_quarter),
]
