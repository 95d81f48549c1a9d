"""Reader for packs, the blobs that small blobs share. It shares no code with the server, and follows docs/internals/format.md."""

import dataclasses
import struct
from collections.abc import Sequence

from parts import Part
from parts import Unsound
from parts import block_table
from parts import read_member
from parts import read_payload
from stripes import decode
from stripes import parse_name

ENTRY = struct.Struct("<16sII")


@dataclasses.dataclass(frozen=True)
class Member:
    """A blob in a pack, and the position of its payload."""

    part: Part
    offset: int


# No pack is ever changed, so its members stay known while it has too few files to read them.
_known: dict[tuple[str, bytes], list[Member]] = {}


def members_of(files: Sequence[Part]) -> list[Member]:
    """Returns the members of the pack that has these files, including deleted ones; none if it has never been readable."""
    pack = files[0]
    if (pack.blob, pack.table) not in _known and (payload := _payload(files)) is not None:
        _known[pack.blob, pack.table] = _split(pack, payload)
    return _known.get((pack.blob, pack.table), [])


def _payload(files: Sequence[Part]) -> bytes | None:
    """Returns the payload from a good copy, or from enough good shards."""
    shards: dict[object, dict[int, bytes]] = {}
    for file in files:
        _, coding, index = parse_name(file.path.rpartition("/")[2])
        try:
            payload = read_payload(file.path)
        except (OSError, Unsound):
            continue
        if coding:
            found = shards.setdefault(coding, {})
            found[index] = payload
            if len(found) < coding.data:
                continue
            payload = coding.join(decode(found, coding.data))[:file.length]
        if block_table(payload) == file.table:
            return payload
    return None


def _split(pack: Part, payload: bytes) -> list[Member]:
    """Returns the members; none unless the entries fill the bytes before the index."""
    members, at, end = [], 0, len(payload) - pack.members * ENTRY.size
    for blob, length, rest in ENTRY.iter_unpack(payload[end:]) if end >= 0 else ():
        # An entry without a rest is a gap.
        if rest:
            members.append(Member(read_member(blob.hex(), pack.path, payload[at:at + length], payload[at + length:at + length + rest]), at))
        at += length + rest
    return members if at == end else []
