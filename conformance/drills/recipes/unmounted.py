"""Disks that are not mounted when the server starts, as after a reboot."""

import os

from load import Shape

from recipes.recipe import Recipe

MIB = 1024 * 1024


def one_of_several(trial):
    """Starts the server without one of its volumes. It returns while the server runs, or before the next start."""
    cycles = 2 if trial.short else 20
    systems = trial.loops(512 * MIB)
    trial.serve([system.path for system in systems], shape=Shape(writers=4, large=600_000))
    trial.load.lay_base(40, 100_000)
    trial.before()
    slowest = 0.0
    for cycle in range(cycles):
        victim = systems[cycle % len(systems)]
        _end(trial, cycle)
        victim.unmount()
        trial.server.start()
        with trial.load:
            trial.load.running(1)
        _expect_nothing_below(trial, victim)
        if cycle % 4 < 2:
            victim.mount()
        else:
            _end(trial, cycle)
            victim.mount()
            trial.server.start()
        trial.until_usable(victim.path)
        slowest = max(slowest, trial.until_repaired())
        trial.load.inspect()
    trial.outcome.figure(f"{cycles} starts without a volume; all copies were there at most {slowest:.1f} s after its return")
    trial.conclude()
    trial.outcome.expect_no_errors()


def the_only_one(trial):
    """Starts the server without its only volume, which is a mount point, or a directory below one."""
    cycles = 1 if trial.short else 20
    for name, inner in (("top", ""), ("below", "data")):
        system = trial.ground.loop(name, 512 * MIB)
        volume = os.path.join(system.path, inner)
        trial.serve([volume], shape=Shape(writers=4, large=600_000))
        trial.load.lay_base(40, 100_000)
        trial.before()
        for cycle in range(cycles):
            with trial.load:
                trial.load.running(0.5)
            _end(trial, cycle)
            system.unmount()
            _expect_refusal(trial)
            _expect_nothing_below(trial, system)
            system.mount()
            trial.server.start()
            trial.load.inspect()
        trial.outcome.figure(f"{cycles} starts refused, with the volume {'below' if inner else 'at'} the mount point")
        trial.until_repaired()
        trial.conclude()
        trial.outcome.expect_no_errors()


def _end(trial, cycle):
    """Ends the server: every second time with `kill -9`."""
    if cycle % 2:
        trial.server.kill()
    else:
        trial.server.stop()


def _expect_refusal(trial):
    """Checks that a start ends with an error that names the cause."""
    try:
        trial.server.start()
    except AssertionError as reason:
        if "ended with" not in str(reason) or "Mount the disks" not in str(reason):
            raise
        return
    trial.server.stop()
    trial.outcome.fail("the server started without its volume")


def _expect_nothing_below(trial, system):
    left = os.listdir(system.path)
    if left:
        trial.outcome.fail(f"written into the directory below the mount point: {left}")


RECIPES = [
    Recipe("one disk not mounted", "starts without one of {volumes} volumes, which returns while the server runs or before the next "
           "start", one_of_several),
    Recipe("the only disk not mounted", "starts without the only volume, at a mount point and below one; then it is mounted",
           the_only_one, with_parity=False),
]
