"""Crashes of the process and power cuts, with kill.py, power.py and torn.py."""

import concurrent.futures
import dataclasses
import functools
import os
import pathlib
import re
import subprocess
import sys

from ground import Unavailable
from ground import needs

from recipes.recipe import Recipe

HERE = pathlib.Path(__file__).resolve().parents[1]

# In a brief round, so many writers run until at most so many writes are acknowledged.
BRIEF_WRITERS, BRIEF_WRITES = 8, 80
# Seconds for a start on a machine that runs many brief rounds at once.
BUSY_READY_WITHIN = 25


@dataclasses.dataclass(frozen=True)
class Plan:
    """Numbers of crashes for each number of volumes. The full form has 1,000 kills and 200 power cuts in all."""

    script: str
    short: int
    with_copies: int
    with_parity: int
    batch: int  # crashes of one deployment; each one leaves orphans, which stay for a day
    ready_within: tuple  # seconds in the short and in the full form


KILL = Plan("kill.py", short=2, with_copies=200, with_parity=600, batch=50, ready_within=(4, 2))
POWER = Plan("power.py", short=1, with_copies=20, with_parity=70, batch=20, ready_within=(4, 2))
TORN = Plan("torn.py", short=1, with_copies=20, with_parity=10, batch=20, ready_within=(10, 5))
SLOW_FLUSHES = dataclasses.replace(TORN, ready_within=(20, 20))


def _crash(trial, plan, widths, *words):
    """Runs all crashes of a plan, and states their number in the outcome."""
    cycles = (plan.with_parity if trial.parity else plan.with_copies) if trial.has_all_rounds else plan.short
    is_brief = trial.short and trial.has_all_rounds
    # With parity, a start opens five metadata replicas instead of three.
    ready = BUSY_READY_WITHIN if is_brief else plan.ready_within[not trial.short] * (5 / 3 if trial.parity else 1)
    words = [*words, "--parity", trial.parity, "--ready-within", ready]
    if is_brief:
        words += ["--writers", BRIEF_WRITERS, "--writes", BRIEF_WRITES]
    batches = [[*words, "--volumes", width, "--cycles", min(plan.batch, cycles - done), "--seed", trial.seed + done]
               for width in widths for done in range(0, cycles, plan.batch)]
    # A round waits for the disk much of the time, so two brief ones run at once.
    with concurrent.futures.ThreadPoolExecutor(2 if is_brief and plan is KILL else 1) as pool:
        crashes = sum(_take(trial.outcome, done) for done in pool.map(functools.partial(_run, trial, plan.script), batches))
    if plan is KILL:
        trial.outcome.kills = crashes
    else:
        trial.outcome.power_cuts = crashes
    trial.outcome.did += f"; {crashes} times, " + (
        f"each after 1 to {BRIEF_WRITES} acknowledged writes of {BRIEF_WRITERS} writers" if is_brief else "each under 16 writers")


def _run(trial, script, words):
    return subprocess.run([sys.executable, str(HERE / script), *map(str, words)], env={**os.environ, "HOLDALL_BIN": trial.program},
                          capture_output=True, check=False, timeout=7200)


def _take(outcome, done):
    """Adds the results of a script to the outcome. Returns the number of its crashes."""
    text = done.stdout.decode()
    found = re.search(r"(\d+) cycles, (\d+) writers, (\d+) writes acknowledged", text)
    damage = re.search(r"found: (\d+) lost, (\d+) torn, (\d+) resurrected", text)
    ready = re.search(r"^ready after (.*)", text, re.MULTILINE)
    if "skipped: " in text:
        raise Unavailable(text.partition("skipped: ")[2].partition("\n")[0])
    if not found or not damage:
        outcome.fail(f"{' '.join(done.args[1:])} ended with {done.returncode}: {text[-500:]}{done.stderr.decode()[-500:]}")
        return 0
    outcome.acknowledged += int(found[3])
    outcome.lost += int(damage[1])
    outcome.torn += int(damage[2])
    outcome.resurrected += int(damage[3])
    outcome.figure(f"{found[1]} cycles of {found[2]} writers" + (f", ready after {ready[1]}" if ready else ""))
    for line in text.splitlines():
        if line.startswith("of the blocks"):
            outcome.figure(line)
    if done.returncode:
        reports = [line.strip() for line in text.splitlines() if line.startswith("        | ")]
        outcome.fail(f"{' '.join(done.args[1:])}: {' '.join(reports)[:800] or text[-800:]}")
    return int(found[1])


def kill(trial):
    """Kills the server at random moments."""
    _crash(trial, KILL, trial.widths)


def power(trial):
    """Shuts ext4 down without a flush."""
    _crash(trial, POWER, trial.widths)


def torn(trial):
    """Keeps unflushed data in part and in any order, with ext4 on a simulated block device."""
    needs("mkfs.ext4", "losetup")
    if not os.path.exists("/dev/fuse"):
        raise Unavailable("needs FUSE")
    _crash(trial, TORN, [trial.width])


def slow_flushes(file_system, trial):
    """The same on a disk where the server saves flushes. Without parity it has one volume, so no other copy hides a lost file."""
    needs(f"mkfs.{file_system}", "losetup")
    _crash(trial, SLOW_FLUSHES, trial.widths[:1], "--file-system", file_system, "--flush-ms", "10")


RECIPES = [
    Recipe("killed", "`kill -9` of the server, with {widths} volumes", kill),
    Recipe("power lost", "ext4 is shut down without a flush of its journal, with {widths} volumes", power),
    Recipe("power lost, torn writes", "the block device (FUSE below loop) of all {volumes} volumes keeps a random part of the unflushed "
           "data, some of it cut at a sector, in any order", torn),
    *(Recipe(f"power lost, slow flushes, {name}", f"torn writes with {name} and {{fewest}}, on a disk that needs 10 ms for each flush",
             functools.partial(slow_flushes, name)) for name in ("ext4", "xfs")),
]
