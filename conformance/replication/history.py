"""Random histories on two servers. Whenever the status is healthy and nothing waits, an independent reader finds no difference.

Clients write, while the link breaks, servers are killed, the job is paused, a lifecycle rule removes versions, and the second server
is restored from a backup. REPLICATION_SEED repeats the choices of a run, though not its timing. REPLICATION_ROUNDS is its length.
"""

import contextlib
import functools
import os
import pathlib
import random
import shutil
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from collections.abc import Iterator
from dataclasses import dataclass

from checks import check
from checks import true
from history_model import EXPIRING
from history_model import Model
from history_model import names
from history_writes import Change
from link import Link
from others import MinioWithKms
from others import Other
from reader import Reader
from sites import QUICK
from sites import Site
from versions import ask
from writer import BYPASS
from writer import legal_hold
from writer import retention

SEED = int(os.environ.get("REPLICATION_SEED", random.randrange(1_000_000)))
ROUNDS = int(os.environ.get("REPLICATION_ROUNDS", "2" if QUICK else "4"))
STEPS = 40
# Seconds in which the servers must become quiet after all faults have ended.
PATIENCE = 150

LIFECYCLE = f"""<LifecycleConfiguration><Rule><ID>short</ID><Status>Enabled</Status><Filter><Prefix>{EXPIRING}</Prefix></Filter>
<Expiration><Days>1</Days></Expiration><NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>
</Rule></LifecycleConfiguration>""".encode()
DAY = 1


@dataclass(frozen=True)
class Variant:
    """A setup of two servers."""

    is_both_ways: bool
    copies_deletes: bool
    maker: str = "Holdall"

    def __str__(self) -> str:
        return f"{'both ways with' if self.is_both_ways else 'to'} {self.maker}{', --deletes' if self.copies_deletes else ''}"


VARIANTS = [Variant(True, True), Variant(False, False), Variant(False, True), Variant(True, False), Variant(False, True, "MinIO")]


class History:
    """One run. Side 0 copies to side 1."""

    def __init__(self, variant: Variant, source: Site, target: Site | Other):
        self.variant, self.source, self.target = variant, source, target
        self.sides = (source, target)
        # The sides that clients write to, and that copy to the other one.
        self.senders = [source, target] if variant.is_both_ways and isinstance(target, Site) else [source]
        self.links = [Link(self.sides[1 - side].port) for side in range(len(self.senders))]
        self.readers = [Reader(side.port) for side in self.sides]
        self.model = Model(variant.copies_deletes)
        self.down: set[int] = set()
        # For each paused side, the key that it has got since then.
        self.paused: dict[int, str] = {}
        # True from a restore to the end of its round.
        self.is_restored = False
        # True from a restore until the source has shown that it misses the target, or has repaired it.
        self.may_be_unaware = False
        self.counts: Counter[str] = Counter()
        self.choice = random.Random(SEED)
        self.begun = time.monotonic()

    def log(self, text: str) -> None:
        """Adds a line to the output, which is shown if the check fails."""
        print(f"{time.monotonic() - self.begun:6.2f} {text}")

    def run(self) -> None:
        """Runs all rounds. Each has every kind of fault, and ends with a comparison."""
        for side, sender in enumerate(self.senders):
            other = self.sides[1 - side]
            sender.copy_to(self.links[side].port, *(["--deletes"] if self.variant.copies_deletes else []), key=other.key_for_copies())
        self.source.ask("PUT", "/photos", {"lifecycle": ""}, LIFECYCLE)
        for number in range(ROUNDS):
            for step, action in enumerate(self.plan(number)):
                # A step that depends on timing must not shift the choices of later ones.
                self.choice = random.Random(f"{SEED}/{self.variant}/{number}/{step}")
                action()
            self.heal()
            self.converge()
        self.outwait_lifecycle()
        for sender in self.senders:
            self.verify(sender)

    def plan(self, number: int) -> list[Callable[[], object]]:
        """Returns the steps of a round: changes, with pairs such as `cut` and `mend` at random places between them."""
        choice = random.Random(f"{SEED}/{self.variant}/{number}")
        victim, sender = choice.randrange(2), choice.randrange(len(self.senders))
        pairs: list[tuple[Callable[[], object], Callable[[], object]]] = [
            (self.cut, self.mend),
            (lambda: self.kill(victim), lambda: self.start(victim)),
            (lambda: self.pause(sender), lambda: self.resume(sender)),
            (self.rest, self.rest),
            (self.look, self.look),
            (self.look, self.look),
        ]
        # The rounds without a restore show that no repair is needed to make the sides equal.
        if number % 2:
            pairs.append((self.save, self.restore))
        timed: list[tuple[float, Callable[[], object]]] = [(step, self.change) for step in range(STEPS)]
        for pair in pairs:
            begin = choice.uniform(0, STEPS)
            timed += zip((begin, begin + choice.uniform(3, STEPS / 2)), pair, strict=True)
        return [action for _, action in sorted(timed, key=lambda item: item[0])]

    def change(self) -> None:
        """Lets a client change something."""
        side = self.choice.randrange(len(self.senders))
        if side not in self.down:
            self.log(f"side {side}: {Change(self.senders[side], side, self.model, self.choice).make()}")
            self.counts["changes"] += 1

    def rest(self) -> None:
        """Lets versions expire."""
        time.sleep(DAY * 2)

    def cut(self) -> None:
        """Breaks the link in one direction, or in both."""
        for link in self.choice.sample(self.links, self.choice.randint(1, len(self.links))):
            self.log(f"cut the link from side {self.links.index(link)}")
            link.cut()

    def mend(self) -> None:
        """Ends the outage of the link."""
        self.log("mend the links")
        for link in self.links:
            link.mend()

    def kill(self, side: int) -> None:
        """Kills a server."""
        self.log(f"kill side {side}")
        self.sides[side].kill()
        self.down.add(side)

    def start(self, side: int) -> None:
        """Starts a server, unless it runs."""
        if side in self.down:
            self.sides[side].launch()
            self.down.remove(side)
            self.log(f"started side {side}")

    def pause(self, side: int) -> None:
        """Pauses the job, and writes an object that must stay where it is."""
        self.start(side)
        self.log(f"pause side {side}")
        self.senders[side].job("pause")
        self.paused[side] = key = f"paused/{self.choice.randrange(1 << 32)}"
        self.model.written.add((key, self.senders[side].ask("PUT", f"/photos/{key}")[0]["x-amz-version-id"]))

    def resume(self, side: int) -> None:
        """Resumes the job, which must not have copied anything new."""
        self.start(side)
        if (key := self.paused.pop(side, None)) and 1 - side not in self.down:
            true(not self.readers[1 - side].listing(key), f"side {side} has copied {key} while it was paused")
        self.log(f"resume side {side}")
        self.senders[side].job("resume")

    def _copy(self, origin: pathlib.Path, copy: pathlib.Path) -> None:
        shutil.rmtree(copy, ignore_errors=True)
        subprocess.run(["cp", "-a", str(origin), str(copy)], check=True)

    @contextlib.contextmanager
    def _apart(self) -> Iterator[None]:
        """Runs both servers, without a connection between them."""
        whole = [link for link in self.links if not link.is_cut]
        for link in whole:
            link.cut()
        self.start(0)
        self.start(1)
        yield
        for link in whole:
            link.mend()

    def save(self) -> None:
        """Makes a backup of side 1, as a snapshot of its disk would."""
        self.kill(1)
        self._copy(self.target.data, self.target.data.with_name("backup"))
        self.start(1)

    def restore(self) -> None:
        """Puts the backup into the place of side 1."""
        with self._apart():
            before = names(self.readers[1].listing())
            self.kill(1)
            self._copy(self.target.data.with_name("backup"), self.target.data)
            self.start(1)
            self.model.restore(names(self.readers[0].listing()), before, names(self.readers[1].listing()))
        self.log("restored side 1")
        self.paused.pop(1, None)
        self.is_restored = self.may_be_unaware = True
        self.counts["restores"] += 1

    def heal(self) -> None:
        """Ends all faults."""
        self.start(0)
        self.start(1)
        self.mend()
        for side in range(len(self.senders)):
            self.resume(side)

    def quiet(self) -> list[object] | None:
        """Returns the counters of all senders if they are healthy and nothing waits."""
        counters: list[object] = []
        for sender in self.senders:
            target = sender.target()
            if sender is self.source and target["last_error"] and not target["refused"]:
                self.may_be_unaware = False
            if target["waiting"] or not sender.status()["healthy"]:
                return None
            counters.append((target["copied"], target["last_copied"]))
        return counters

    def look(self) -> bool:
        """Compares both sides if the servers claim that they are equal. Returns whether they are."""
        if self.down or not (before := self.quiet()):
            return False
        faults = self.model.faults(self.readers[0].read(), self.readers[1].read(), self.variant.maker)
        # A lifecycle rule may have removed a version while it was read.
        if any("unreadable: NoSuch" in fault and EXPIRING in fault for fault in faults) or self.quiet() != before:
            return False
        self.log(f"healthy, and nothing waits: {len(faults)} differences")
        if faults and self.may_be_unaware:
            self.log("\n".join(faults[:5]))
            time.sleep(3)
            return False
        true(not faults, "\n".join([f"seed {SEED}: the status is healthy and nothing waits, but:", *faults[:20]]))
        self.may_be_unaware = False
        self.counts["comparisons"] += 1
        return True

    def converge(self) -> None:
        """Waits until the servers are quiet and equal."""
        end = time.monotonic() + PATIENCE
        if self.is_restored and self.variant.maker != "Holdall":
            # The manual demands this, because only another Holdall shows every restore.
            done = self.source.run("replication", "verify", self.source.target()["id"], "--repair")
            true(done.returncode == 0 or "no repair ends" in done.stderr, f"seed {SEED}: verify --repair: {done.stderr}")
        while not self.look():
            states = [(sender.target(), sender.status()["reasons"], sender.failures()) for sender in self.senders] if time.monotonic() > end else []
            true(not states, f"seed {SEED}: the servers do not become healthy and equal: {states}")
            for side in range(len(self.senders)):
                self.unlock(side)
                self.join_retentions(side)
            if self.is_restored:
                self.attend()
            time.sleep(1)
        self.is_restored = False

    def attend(self) -> None:
        """Runs `verify --repair` after a restore, if the status asks for it."""
        target = self.source.target()
        is_busy = target["waiting"] or target["pass"] and not target["pass"]["ended"]
        if not is_busy and any("verify" in reason for reason in self.source.status()["reasons"]):
            said = self.source.run("replication", "verify", target["id"], "--repair").stdout
            self.log(f"verify --repair: {said}")
            if "has come back" in said:
                # Both sides have these versions again. No repair deletes them, so the operator accepts them.
                self.source.command("failures", target["id"], "--drop")
            self.model.shown |= self.model.revived
            self.counts["calls of verify that the status has asked for"] += 1

    def unlock(self, side: int) -> None:
        """Lifts the locks for which the other side refuses a deletion, as an operator would."""
        if not self.senders[side].target()["refused"]:
            return
        other = self.sides[1 - side].client()
        for failure in self.senders[side].failures():
            name = failure["key"], failure["version"]
            for version in self.readers[1 - side].read(name[0]).get(name[0], []) if name in self.model.deleted[side] else []:
                if version.name() == name and (version.fields.get("hold") or "until" in version.fields):
                    self.log(f"unlock at side {1 - side}: {failure}, {version.fields}")
                    self.counts["deletions that a lock has stopped"] += 1
                    ask(other, "PUT", f"/photos/{name[0]}", {"versionId": version.id, "legal-hold": ""}, legal_hold("OFF"))
                    ask(other, "PUT", f"/photos/{name[0]}", {"versionId": version.id, "retention": ""}, retention("none", ""), BYPASS)
        self.senders[side].job("start")

    def join_retentions(self, side: int) -> None:
        """Extends a compliance retention to the later date of the other side's governance retention, as the manual demands.

        No refusal but this one and those of `unlock` may need help.
        """
        for failure in self.senders[side].failures() if self.variant.is_both_ways else []:
            key, name = failure["key"], (failure["key"], failure["version"])
            here, there = (next((one.fields for one in self.readers[which].read(key).get(key, []) if one.name() == name), {})
                           for which in (side, 1 - side))
            if (here.get("mode"), there.get("mode")) == ("COMPLIANCE", "GOVERNANCE") and str(here["until"]) < str(there["until"]):
                self.log(f"join the retentions at side {side}: {failure}, {here}, {there}")
                self.counts["retentions that contradict each other"] += 1
                joined = retention("COMPLIANCE", str(there["until"]))
                self.senders[side].ask("PUT", f"/photos/{key}", {"versionId": name[1], "retention": ""}, joined)

    def outwait_lifecycle(self) -> None:
        """Lets a version become due during an outage. It must reach the target, and the rule must remove it afterwards."""
        self.links[0].cut()
        key = f"{EXPIRING}last"
        first, _ = written = [(key, self.source.ask("PUT", f"/photos/{key}", body=b"x")[0]["x-amz-version-id"]) for _ in range(2)]
        self.model.written.update(written)
        self.rest()
        self.rest()
        self.mend()
        end = time.monotonic() + PATIENCE
        while first in names(self.readers[0].listing(key)):
            true(time.monotonic() < end, f"seed {SEED}: the lifecycle rule does not remove {first}")
            time.sleep(0.3)
        self.converge()
        self.counts["expired versions"] = len(self.model.expired(names(self.readers[0].listing())))

    def verify(self, sender: Site) -> None:
        """`verify` must find nothing either, unless one side has deleted versions only for itself."""
        done = sender.run("replication", "verify", sender.target()["id"])
        here, there = (names(reader.listing()) for reader in (self.readers if sender is self.source else self.readers[::-1]))
        lacks = (here - there) & self.model.written or sender is not self.source and here - there
        true(done.returncode == 0 or lacks, f"seed {SEED}: the reader finds no difference, but verify says: {done.stdout}")


SUMMARIES: list[str] = []


def run(variant: Variant, _: object) -> None:
    """Runs the history of a variant."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        source = Site(folder, "source")
        source.server.settings["HOLDALL_LIFECYCLE_DAY"] = f"{DAY}s"
        target: Site | Other = MinioWithKms(folder, lock=True) if variant.maker == "MinIO" else Site(folder, "target")
        stack.enter_context(source)
        stack.enter_context(target)
        history = History(variant, source, target)
        history.run()
        SUMMARIES.append(f"seed {SEED}, {variant}: {', '.join(f'{count} {name}' for name, count in history.counts.items())}")


def register() -> None:
    """Adds a check for each variant. The quick form has only the first."""
    for variant in VARIANTS[:1] if QUICK else VARIANTS:
        check(f"healthy means equal in a random history: {variant}, REPLICATION_SEED={SEED}")(functools.partial(run, variant))
