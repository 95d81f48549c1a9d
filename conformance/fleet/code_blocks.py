"""The commands of a page of the documentation, so that a drill runs them as they are printed."""

import dataclasses
import re
import textwrap

from process import ROOT

# An indented block whose first line is a comment.
BLOCK = re.compile(r"(?<=\n\n)    # (.+)\n((?:    .*\n)+)")


@dataclasses.dataclass(frozen=True)
class Block:
    """Commands, and the comment in their first line."""

    comment: str
    commands: str


def blocks_of(page: str) -> list[Block]:
    """Returns the blocks of a page in docs/ that begin with a comment, in their order."""
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    return [Block(comment, textwrap.dedent(commands)) for comment, commands in BLOCK.findall(text)]


def commands_of(page: str, title: str) -> str:
    """Returns the commands of the block whose comment ends with a colon and this title."""
    [commands] = [block.commands for block in blocks_of(page) if block.comment.endswith(f": {title}")]
    return commands
