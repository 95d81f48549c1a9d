"""Every kind of object goes to every kind of target. Each must arrive as it is, or be refused for a known cause that the status shows.

REPLICATION_TARGETS chooses targets by name, such as `MinIO,strict`. The quick form has fewer combinations and targets.
"""

import contextlib
import functools
import json
import os
import pathlib
import re
import tempfile
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from dataclasses import field

import kinds
from checks import check
from checks import equal
from checks import true
from kinds import Kind
from others import CephGateway
from others import Minio
from others import MinioWithKms
from others import Other
from reader import Bucket
from reader import Difference
from reader import Reader
from reader import compare
from reader import flat
from refusals import as_kept_by
from refusals import cause_of
from sites import QUICK
from sites import Document
from sites import Site
from strict import Strict
from writer import BYPASS
from writer import Writer

Target = Site | Other | Strict

# The objects of this target pass through a second Holdall, which copies its replicas on.
CHAIN = "strict at the end of a chain"

# How to create each target, and the row of the table in docs/reference/replication-behaviour.md that applies to it.
TARGETS: dict[str, tuple[Callable[[pathlib.Path], Target], str]] = {
    "Holdall": (lambda folder: Site(folder, "target"), "Holdall"),
    "MinIO": (lambda folder: Minio(folder, lock=True), "MinIO"),
    "MinIO with KMS": (lambda folder: MinioWithKms(folder, lock=True), "MinIO"),
    "strict": (Strict, "other"),
    CHAIN: (Strict, "other"),
    "Ceph": (lambda folder: CephGateway(folder, lock=True), "other"),
}
CHOSEN = os.environ.get("REPLICATION_TARGETS", "Holdall,MinIO with KMS,strict" if QUICK else ",".join(TARGETS)).split(",")

EQUAL, REFUSED, SSE_C, WRONG = "equal", "refused", "SSE-C", "WRONG"


@dataclass
class Column:
    """The results of a target."""

    cells: list[str] = field(default_factory=list)
    causes: Counter[str] = field(default_factory=Counter)
    faults: list[str] = field(default_factory=list)


COLUMNS: dict[str, Column] = {}


@functools.cache
def all_kinds() -> list[Kind]:
    """Returns the kinds. The index of a kind is the number in its keys."""
    return kinds.generate(QUICK)


def number_of(key: str) -> int:
    """Returns the index of the kind that a key belongs to."""
    found = re.match(r"[ /]?(\d{4})", key)
    if not found:
        raise AssertionError(f"the test has not written the key {key!r}")
    return int(found[1])


class Trial:
    """Copies all kinds to one target, and judges the result. Clients write to `origin`, which is the source except in a chain."""

    def __init__(self, name: str, origin: Site, source: Site, target: Target):
        self.name, self.origin, self.source, self.target = name, origin, source, target
        self.maker = TARGETS[name][1]
        self.here, self.there = Reader(source.port), Reader(target.port)
        self.column = COLUMNS[name] = Column()

    def write(self) -> None:
        """Writes the objects, adds the target, and waits until it has taken or refused each change."""
        self.origin.ask("PUT", "/originals")
        if self.origin is not self.source:
            self.origin.copy_to(self.source.port, "--deletes", key=self.source.key_for_copies())
        writers = [Writer(self.origin.port, kind, number) for number, kind in enumerate(all_kinds())]
        for writer in writers:
            if writer.kind["time"] == "before the target":
                writer.write()
        if self.origin is not self.source:
            self.origin.drain()
        self.source.copy_to(self.target.port, "--deletes", key=self.target.key_for_copies())
        equal(self.drain()["exact"], self.maker != "other", "whether the target keeps version ids")
        for writer in writers:
            if writer.kind["time"] != "before the target":
                writer.write()
        self.drain()
        for writer in writers:
            if writer.kind["time"].endswith("later"):
                writer.change()
        self.drain()

    def drain(self) -> Document:
        """Waits until the changes have passed through all servers, and returns the last target."""
        if self.origin is not self.source:
            self.origin.drain()
        return self.source.drain()

    def expected(self, prefix: str = "") -> Bucket:
        """Returns the versions of the source that the documentation promises to copy."""
        found = self.here.read(prefix)
        for key, versions in found.items():
            kind = all_kinds()[number_of(key)]
            if kind["time"] == "before the target" and self.maker == "other":
                versions[:] = [version for version in versions if version.is_latest]
        return found

    def differences(self) -> list[Difference]:
        """Compares both sides."""
        here, there = self.expected(), self.there.read()
        for key, versions in here.items():
            # MinIO stores `a/b` beside `a`, but does not list it.
            if self.maker == "MinIO" and key.rpartition("/")[0] in here:
                there[key] = self.there.read_unlisted(versions)
            for version in versions:
                version.fields = as_kept_by(self.name, version.fields)
        return compare(here, there, self.maker)

    def judge(self, differences: list[Difference], failures: list[Document]) -> None:
        """Fills the column."""
        faults: dict[str, dict[int, str]] = {}
        causes: dict[int, set[str]] = {}

        def note(key: str, text: str) -> None:
            # Faults are alike if they differ only in keys, ids and values.
            faults.setdefault(re.sub(r"""'.*?'|".*?"|\S*\d{4}\S*|\d+""", "", text.replace(key, "")), {})[number_of(key)] = text

        for failure in failures:
            number = number_of(failure["key"])
            if cause := cause_of(self.name, all_kinds()[number], failure["reason"]):
                causes.setdefault(number, set()).add(cause)
            else:
                note(failure["key"], f"refused for an unknown cause: {failure['reason'][-300:]}")
        refused = {(failure["key"], failure["version"]) for failure in failures}
        for difference in differences:
            if difference.what == "extra" or difference.version.name() not in refused:
                note(difference.version.key, str(difference))
        wrong = {number for alike in faults.values() for number in alike}
        for number, kind in enumerate(all_kinds()):
            is_secret = kind["encryption"] == "SSE-C"
            self.column.cells.append(WRONG if number in wrong else SSE_C if is_secret else REFUSED if number in causes else EQUAL)
            self.column.causes.update(causes.get(number, ()))
        for alike in faults.values():
            first, shared = min(alike), kinds.in_common([all_kinds()[number] for number in alike])
            self.column.faults.append(f"{len(alike)} kinds with [{shared}], such as [{kinds.describe(all_kinds()[first])}]\n    {alike[first]}")

    def check_status(self, failures: list[Document]) -> None:
        """The status must show a reason for refused changes, and one for skipped versions."""
        status = self.source.status()
        for what, is_retried in (("refused changes", True), ("skipped versions", False)):
            reasons = {failure["reason"] for failure in failures if failure["retried"] == is_retried}
            if reasons and not any(reason in shown for reason in reasons for shown in status["reasons"]):
                self.column.faults.append(f"the status shows no reason for {what}, such as {min(reasons)!r}: {status['reasons']}")
        if not failures and not status["healthy"]:
            self.column.faults.append(f"nothing is refused, but the status says {status['reasons']}")
        if not self.origin.target()["skipped"]:
            self.column.faults.append("`holdall replication list` does not count the objects with SSE-C")

    def check_uploads(self) -> None:
        """No upload may stay at the target, where it would cost space for ever."""
        if isinstance(self.target, Minio):
            left = self.target.count_uploads()
        else:
            left = len(self.there.s3.list_multipart_uploads(Bucket="photos", EncodingType="url").get("Uploads", []))
        if left:
            self.column.faults.append(f"{left} unfinished uploads stay at the target")

    def verify(self, *options: str) -> tuple[int, Document]:
        """Runs `holdall replication verify`, and returns the exit code and the result."""
        done = self.source.run("replication", "--json", "verify", self.source.target()["id"], *options)
        true(done.stdout.startswith("{"), f"verify: {done.stderr}")
        found = json.loads(done.stdout)["targets"][0]["pass"]
        return done.returncode, {name: found[name] for name in ("checked", "missing", "different", "extra")} | {"examples": found["examples"][:3]}

    def check_verify(self, differences: list[Difference]) -> int:
        """`verify` must count what the reader has found. Returns its count."""
        code, found = self.verify()
        count: int = found["missing"] + found["different"]
        seen = [difference.version for difference in differences if difference.what in ("missing", "different")]
        # At a target with ids of its own, it has to compare only the latest versions.
        least = sum(version.is_latest or self.maker != "other" for version in seen)
        if not least <= count <= len(seen) or bool(code) != bool(count):
            self.column.faults.append(f"the reader finds {len(seen)} versions missing or different, but verify exits with {code}: {found}")
        return count

    def check_repair(self, before: int) -> None:
        """Changes copies behind the back of the source. `verify` must find each change, and `--repair` must mend it."""
        s3 = self.there.s3
        damages: dict[str, Callable[..., object]] = {
            "tags": functools.partial(s3.put_object_tagging, Tagging={"TagSet": [{"Key": "other", "Value": "tag"}]}),
            "hold": functools.partial(s3.put_object_legal_hold, LegalHold={"Status": "OFF"}),
            "retention": functools.partial(s3.put_object_retention, BypassGovernanceRetention=True,
                                           Retention={"Mode": "GOVERNANCE", "RetainUntilDate": time.time() + 3600}),
            "version": s3.delete_object,
        }
        having = {"tags": {"tags": "two"}, "hold": {"hold": "ON"}, "retention": {"retention": "GOVERNANCE"}, "version": {}}
        for number, name in enumerate(damages, 9000):
            Writer(self.origin.port, kinds.PLAIN | having[name], number).write()
        self.drain()
        for version, damage in zip(flat(self.there.listing("900")), damages.values(), strict=True):
            damage(Bucket="photos", Key=version.key, VersionId=version.id)
        code, found = self.verify()
        if not code or found["missing"] + found["different"] != before + len(damages):
            self.column.faults.append(f"verify must find {before} differences and changed {', '.join(damages)}, but says: {found}")
        self.verify("--repair")
        self.drain()
        self.column.faults += [f"after --repair: {left}" for left in compare(self.here.read("900"), self.there.read("900"), self.maker)]

    def check_deletes(self) -> None:
        """A permanent deletion reaches the target, also past a retention of both sides, but not past one that only the target has."""
        for number, retention in enumerate(("none", "none", "GOVERNANCE"), 9100):
            Writer(self.origin.port, kinds.PLAIN | {"retention": retention, "versions": "under a marker"}, number).write()
        self.drain()
        self.there.s3.put_object_retention(Bucket="photos", Key="9100", VersionId=self.there.listing("9100")["9100"][0].id,
                                           Retention={"Mode": "GOVERNANCE", "RetainUntilDate": time.time() + 3600})
        for version in flat(self.here.listing("910")):
            self.origin.ask("DELETE", f"/photos/{version.key}", {"versionId": version.id}, headers=BYPASS)
        self.drain()
        left = [(version.key, version.is_marker) for version in flat(self.there.listing("910"))]
        refused = [failure for failure in self.source.failures() if failure["key"].startswith("910")]
        if left != [("9100", False)] or [failure["key"] for failure in refused] != ["9100"]:
            self.column.faults.append(f"only the deletion of 9100 must be refused, but the target has {left} and refuses {refused}")


def copy_all(name: str, _: object) -> None:
    """Fills the column of a target."""
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        target, origin = TARGETS[name][0](folder), Site(folder, "origin")
        origin.server.settings["HOLDALL_CUSTOMER_KEYS_WITHOUT_TLS"] = "true"
        stack.enter_context(target)
        stack.enter_context(origin)
        source = stack.enter_context(Site(folder, "middle")) if name == CHAIN else origin
        trial = Trial(name, origin, source, target)
        trial.write()
        differences, failures = trial.differences(), source.failures()
        trial.judge(differences, failures + (origin.failures() if name == CHAIN else []))
        trial.check_status(failures)
        trial.check_uploads()
        trial.check_repair(trial.check_verify(differences))
        trial.check_deletes()
    faults = trial.column.faults
    true(not faults, "\n".join([f"{len(faults)} faults:", *faults]))


def summary() -> list[str]:
    """Returns the table: a row for each value of each dimension, with the number of kinds for each result."""
    columns = {name: column for name, column in COLUMNS.items() if column.cells}
    if not columns:
        return []
    rows = [[f"{len(all_kinds())} kinds", *columns]]
    for dimension, value in [(name, value) for name, values in kinds.DIMENSIONS.items() for value in values] + [("all", "")]:
        numbers = [number for number, kind in enumerate(all_kinds()) if kind.get(dimension, "") == value]
        counts = [Counter(column.cells[number] for number in numbers) for column in columns.values()]
        cells = [", ".join(f"{count[result]} {result}" for result in (EQUAL, REFUSED, SSE_C, WRONG) if count[result]) for count in counts]
        rows.append([f"{dimension}: {value}".strip(": "), *cells])
    widths = [max(map(len, cells)) for cells in zip(*rows, strict=True)]
    lines = ["  ".join(map(str.ljust, row, widths)).rstrip() for row in rows]
    lines += [f"{name} refuses {count}: {cause}" for name, column in columns.items() for cause, count in sorted(column.causes.items())]
    return lines


def register() -> None:
    """Adds a check for each target."""
    for name in CHOSEN:
        true(name in TARGETS, f"REPLICATION_TARGETS: there is no target {name!r}")
        check(f"every kind of object is equal or visibly refused at the target: {name}")(functools.partial(copy_all, name))
