"""Definition of a recipe."""

import dataclasses
import typing

from rig import metadata_replicas
from rig import width_for


@dataclasses.dataclass(frozen=True)
class Recipe:
    """A named fault. `run` gets a Trial and stores its results in the outcome of the trial."""

    name: str
    did: str  # with the placeholders of `describe`
    run: typing.Callable
    did_in_short: str = ""  # if the short form does something else than `did` says
    with_copies: bool = True
    with_parity: bool = True

    def runs_with(self, parity):
        """Returns whether the recipe has a meaning with this parity. Zero means copies."""
        return self.with_parity if parity else self.with_copies

    def describe(self, short, parity):
        """Returns what the recipe does."""
        volumes = width_for(parity)
        return (short and self.did_in_short or self.did).format(
            volumes=volumes, widths=volumes if parity else f"1 and with {volumes}", four_or_more=max(4, volumes),
            fewest=f"{volumes} volumes" if parity else "one volume", replicas=metadata_replicas(volumes))
