"""Results of the recipes, and their table."""

import collections
import dataclasses
import json
import pathlib
import textwrap

DAMAGE = ("lost", "torn", "resurrected")


@dataclasses.dataclass
class Outcome:
    """Result of one recipe: a row of the table."""

    name: str
    did: str
    seed: int
    not_run: str = ""  # why not
    parity: int = 0  # at the start of the test
    kills: int = 0  # of the tests that do nothing else
    power_cuts: int = 0
    run: str = ""  # how and where it was measured
    acknowledged: int = 0
    errors_first: int = 0  # of first attempts
    errors_second: int = 0  # after one retry: what a client with one retry sees
    errors: str = ""
    lost: int = 0
    torn: int = 0
    resurrected: int = 0
    wrong_bytes: int = 0
    census_before: str = ""
    census_after: str = ""
    repaired_seconds: float | None = None
    seconds: float = 0.0
    figures: list = dataclasses.field(default_factory=list)
    faults: list = dataclasses.field(default_factory=list)
    check: dict = dataclasses.field(default_factory=dict)
    log: str = ""

    def fail(self, text):
        """Records a violation."""
        self.faults.append(text)

    def figure(self, text):
        """Records a measured value."""
        self.figures.append(text)

    def at_most(self, what, value, bound, unit=""):
        """Records a value with an upper limit."""
        if value is None:
            self.fail(f"{what}: no samples")
            return
        self.figure(f"{what} {value:.2f}{unit} (at most {bound:.2f}{unit})")
        if value > bound:
            self.fail(f"{what}: {value:.2f}{unit}, more than {bound:.2f}{unit}")

    def at_least(self, what, value, bound, unit=""):
        """Records a value with a lower limit."""
        self.figure(f"{what} {value:.2f}{unit} (at least {bound:.2f}{unit})")
        if value < bound:
            self.fail(f"{what}: {value:.2f}{unit}, less than {bound:.2f}{unit}")

    def take(self, load):
        """Adds the results of a load."""
        self.acknowledged += load.ledger.acknowledged
        self.errors_first += sum(load.errors_first.values())
        self.errors_second += sum(load.errors_second.values())
        both = collections.Counter(load.errors_first) + collections.Counter(load.errors_second)
        self.errors = ", ".join(f"{number} {kind}" for kind, number in both.most_common(4))
        counts = load.faults
        self.lost += counts["lost"] + counts["stale"] + counts["unreadable"]
        self.torn += counts["torn"]
        self.resurrected += counts["resurrected"]
        self.wrong_bytes += counts["wrong bytes"] + counts["torn"] + counts["foreign"]
        self.faults += load.reports[:20]
        load.ledger.acknowledged = 0
        for counter in (load.faults, load.errors_first, load.errors_second):
            counter.clear()
        load.reports.clear()

    def expect_no_errors(self):
        """Checks that a client with one retry got no errors."""
        if self.errors_second:
            self.fail(f"{self.errors_second} requests failed after one retry ({self.errors})")

    @property
    def passed(self):
        return not self.faults and not self.not_run

    @property
    def verdict(self):
        return "**failed**" if self.faults else "skipped" if self.not_run else "passed"

    @property
    def title(self):
        return f"{self.name}, parity {self.parity}" if self.parity else self.name

    def line(self):
        """Formats the result as one line for the terminal."""
        if self.not_run and not self.faults:
            return f"skipped {self.title}\n        | {self.not_run}"
        repaired = f", repaired in {self.repaired_seconds:.1f} s" if self.repaired_seconds is not None else ""
        return (f"{'ok' if self.passed else 'FAILED'}  {self.title}: {self.acknowledged} acknowledged, errors "
                f"{self.errors_first}/{self.errors_second}, lost/torn/resurrected "
                f"{self.lost}/{self.torn}/{self.resurrected}, wrong bytes {self.wrong_bytes}{repaired}, "
                f"{self.seconds:.1f} s; {'; '.join(self.figures)}")


def conclude(outcomes: list[Outcome], seed: int) -> int:
    """Prints the last lines of a run, and returns its exit code."""
    print(f"seed {seed}\n{counts(outcomes)}")
    return 1 if not outcomes or any(outcome.faults for outcome in outcomes) else 0


def counts(outcomes: list[Outcome]) -> str:
    """Returns the numbers of passed, failed and skipped tests."""
    failed, skipped = sum(bool(o.faults) for o in outcomes), sum(bool(o.not_run) and not o.faults for o in outcomes)
    return f"{len(outcomes) - failed - skipped} passed, {failed} failed, {skipped} skipped"


def cell(text):
    """Returns text that is safe in a Markdown table."""
    return " ".join(str(text).replace("|", "/").split()) or "–"


def row(outcome, runs):
    """Returns a row of the table. It names its run if there are several."""
    if outcome.not_run and not outcome.faults:
        return f"| {outcome.name} | {cell(outcome.did)} | | | | | | | skipped: {cell(outcome.not_run)} |"
    repaired = "–" if outcome.repaired_seconds is None else f"{outcome.repaired_seconds:.1f} s"
    copies = outcome.census_after.partition(";")[0]
    verdict = outcome.verdict + (f" in run {runs.index(outcome.run) + 1}" if len(runs) > 1 else "")
    if outcome.faults:
        verdict += f": {cell('; '.join(outcome.faults[:3]))[:400]}"
    return (f"| {outcome.name} | {cell(outcome.did)} | {outcome.acknowledged} | "
            f"{outcome.errors_first} / {outcome.errors_second} | {outcome.lost} / {outcome.torn} / {outcome.resurrected} | "
            f"{outcome.wrong_bytes} | {cell(copies)} | {repaired} | {verdict} |")


METHOD = """
Each test injects a fault into a running server while clients write, read and delete. A ledger records every request and response.
Afterwards, every object is read and compared with the ledger. Tests with a figure under "blobs" also read and count every copy and
shard on every volume, recompute the parity independently, and run `holdall check --deep` on the stopped deployment. The tests
`killed` and `power lost` check only what clients read.

    make test-all ARGS=drill                   # the short form of all tests, on a build with the quick profile
    make drill                                 # the full form, on a release build; writes this page
    make drill ARGS="--short --all-rounds"     # the short form with all kills, power cuts and pairs of disks; writes this page
    make drill ARGS="--only frozen --seed 7"   # some tests

The short form causes each fault a few times on little data. The full form repeats many faults 20 times or more, and also checks
latencies and the repair rate. Most tests need root, for loop devices and mounts.

- **Requests that failed**: at the first attempt / also after one retry. A client with one retry sees only the second number.
- **Lost / torn / resurrected**: acknowledged writes that are missing, partial objects, and deleted objects that reappeared.
- **Wrong bytes**: responses that differ from what was written, at any time.
- **Blobs**: blobs (parts of objects) after the test, by their number of intact copies, or of data and parity shards.
- **Repaired in**: time from the end of the fault until every blob has all its copies or shards.
"""

TITLES = ["test", "fault", "acknowledged writes", "requests that failed", "lost / torn / resurrected", "wrong bytes", "blobs",
          "repaired in", "result"]


def crashes(outcomes: list[Outcome]) -> str:
    """Returns a sentence with the numbers of kills and power cuts."""
    coded = [outcome for outcome in outcomes if outcome.parity]
    return (f"The tests `killed` and `power lost` had {sum(o.kills for o in outcomes):,} kills and "
            f"{sum(o.power_cuts for o in outcomes):,} power cuts, of which {sum(o.kills for o in coded):,} and "
            f"{sum(o.power_cuts for o in coded):,} were with parity.")


def write_report(path: str, outcomes: list[Outcome]) -> None:
    """Writes conformance/drills/durability.md, with a table for each parity."""
    runs = list(dict.fromkeys(outcome.run for outcome in outcomes))
    origins = [f"All results are from one run: {runs[0]}"] if len(runs) == 1 else [
        f"- Run {number}: {run}" for number, run in enumerate(runs, start=1)]
    lines = [
        "# Durability tests", "", "<!-- Written by conformance/drills/torture.py. Change conformance/drills/outcome.py instead. -->", "",
        f"{counts(outcomes)}.", textwrap.fill(crashes(outcomes), 130), "", *(textwrap.fill(text, 130) for text in origins),
        METHOD.rstrip()]
    for parity in sorted({outcome.parity for outcome in outcomes}):
        lines += ["", f"## With parity {parity}" if parity else "## With copies", "", f"| {' | '.join(TITLES)} |",
                  "|---|---|---:|---:|---:|---:|---|---:|---|", *(row(one, runs) for one in outcomes if one.parity == parity)]
    pathlib.Path(path).write_text("\n".join(lines) + "\n", encoding="utf-8")


def append_to_journal(path: str, outcome: Outcome) -> None:
    """Adds a result to a file, from which a later run can take it."""
    with open(path, "a", encoding="utf-8") as journal:
        journal.write(json.dumps(dataclasses.asdict(outcome)) + "\n")


def read_journal(path: str) -> dict[tuple[str, int], Outcome]:
    """Returns the result of each test that has run, by its name and parity. No later result replaces a failure."""
    known: dict[tuple[str, int], Outcome] = {}
    for line in pathlib.Path(path).read_text(encoding="utf-8").splitlines() if pathlib.Path(path).exists() else []:
        outcome = Outcome(**json.loads(line))
        test = outcome.name, outcome.parity
        if (outcome.passed or outcome.faults) and not (test in known and known[test].faults):
            known[test] = outcome
    return known
