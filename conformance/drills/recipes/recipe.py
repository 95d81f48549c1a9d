"""Definition of a recipe."""

import dataclasses
import typing


@dataclasses.dataclass(frozen=True)
class Recipe:
    """A named fault. `run` gets a Trial and stores its results in the outcome of the trial."""

    name: str
    did: str
    run: typing.Callable
    did_in_short: str = ""  # if the short form does something else than `did` says
