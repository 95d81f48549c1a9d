"""What a history has done, and which differences between the sides the documentation allows after it."""

from dataclasses import dataclass
from dataclasses import field

from reader import Bucket
from reader import Difference
from reader import compare
from reader import flat

# The lifecycle rule of the first server applies to the keys with this prefix.
EXPIRING = "expiring/"

Name = tuple[str, str]


def names(bucket: Bucket) -> set[Name]:
    """Returns the key and the id of each version."""
    return {version.name() for version in flat(bucket)}


@dataclass
class Model:
    """The versions that clients have written and deleted. Side 0 is the source, and side 1 the server that is restored."""

    copies_deletes: bool
    # The versions whose writes were acknowledged.
    written: set[Name] = field(default_factory=set)
    # The versions that a client has deleted permanently, on each side.
    deleted: tuple[set[Name], set[Name]] = field(default_factory=lambda: (set(), set()))
    # The deleted versions that a restore has brought back. No repair deletes them again.
    revived: set[Name] = field(default_factory=set)
    # Those among them that `verify` has shown to the operator.
    shown: set[Name] = field(default_factory=set)
    # The versions that only side 1 had when it was restored.
    lost: set[Name] = field(default_factory=set)

    def restore(self, source: set[Name], before: set[Name], backup: set[Name]) -> None:
        """Notes a restore of side 1, from the versions of the source, those of side 1 until now, and those of the backup."""
        gone = before - backup
        # Lifecycle rules can remove a version before the source notices that its copy is lost.
        self.lost |= gone - source | {name for name in gone if name[0].startswith(EXPIRING)}
        self.revived |= backup - before
        # The source has a version again if side 1 had deleted it only for itself, or had not yet told the source.
        self.deleted[1].difference_update(backup & source)

    def expired(self, source: set[Name]) -> set[Name]:
        """Returns the versions that lifecycle rules have removed at the source."""
        return {name for name in self.written - source - self.deleted[0] - self.deleted[1] if name[0].startswith(EXPIRING)}

    def faults(self, source: Bucket, target: Bucket, maker: str) -> list[str]:
        """Returns what must not be when the status is healthy and nothing waits. The source must have been read first."""
        here, there = names(source), names(target)
        found = [str(difference) for difference in compare(source, target, maker) if not self._is_allowed(difference)]
        vanished = self.written - here - there - self.deleted[0] - self.deleted[1] - self.lost
        return found + [f"no side has {name}, and no client has deleted it" for name in sorted(vanished)]

    def _is_allowed(self, difference: Difference) -> bool:
        name = difference.version.name()
        is_expiring = name[0].startswith(EXPIRING)
        if difference.what == "missing":
            is_marker_of_rule = is_expiring and difference.version.is_marker and name not in self.written
            return is_marker_of_rule or not self.copies_deletes and name in self.deleted[1]
        if difference.what == "extra":
            if name in self.deleted[0] | self.deleted[1]:
                return name in self.shown or not self.copies_deletes and name in self.deleted[0]
            return is_expiring and name in self.written
        return False
