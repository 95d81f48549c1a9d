"""The erasure code and the layout of shards, without code of the server. It follows docs/internals/format.md."""

import dataclasses
import functools
import re
from collections.abc import Sequence

BLOCK_BYTES = 64 * 1024
POLYNOMIAL = 0x11D
# A blob has one data shard for each of these lengths, up to the width that the volumes allow.
SHARD_BYTES_MIN = 256 * 1024
DATA_SHARDS_MAX = 8

NAME = re.compile(r"([0-9a-f]{32})\.(\d+)-(\d+)-(\d+)\.(\d+)")


@dataclasses.dataclass(frozen=True)
class Coding:
    """How a blob is cut into shards."""

    data: int
    parity: int
    cell_blocks: int

    def __str__(self) -> str:
        return f"{self.data}+{self.parity}"

    @property
    def width(self) -> int:
        """Returns the number of all shards."""
        return self.data + self.parity

    def split(self, payload: bytes) -> list[bytes]:
        """Returns the data shards of a payload."""
        size = self.cell_blocks * BLOCK_BYTES
        cells = [payload[at:at + size] for at in range(0, len(payload), size)]
        return [b"".join(cells[index::self.data]) for index in range(self.data)]

    def join(self, data: Sequence[bytes]) -> bytes:
        """Returns the payload of the data shards."""
        size = self.cell_blocks * BLOCK_BYTES
        return b"".join(shard[at:at + size] for at in range(0, len(data[0]), size) for shard in data)


def parse_name(name: str) -> tuple[str, Coding | None, int]:
    """Returns the blob id, the coding and the index of the shard in the name of a part file. A copy has no coding."""
    found = NAME.fullmatch(name)
    if not found:
        return name, None, 0
    return found[1], Coding(int(found[2]), int(found[3]), int(found[4])), int(found[5])


def data_shards_for(length: int, volumes: int, parity: int) -> int:
    """Returns the number of data shards that a blob should have on equal volumes. One means copies."""
    return max(1, min(volumes - parity, DATA_SHARDS_MAX, length // SHARD_BYTES_MIN)) if parity else 1


def multiply(left: int, right: int) -> int:
    """Returns a product in GF(2^8)."""
    product = 0
    while right:
        if right & 1:
            product ^= left
        left = left << 1 ^ (POLYNOMIAL if left & 0x80 else 0)
        right >>= 1
    return product


@functools.cache
def quotients(divisor: int) -> bytes:
    """Returns a table for `bytes.translate` that divides each byte in GF(2^8)."""
    inverse = next(value for value in range(1, 256) if multiply(value, divisor) == 1)
    return bytes(multiply(value, inverse) for value in range(256))


def decode(shards: dict[int, bytes], data: int) -> list[bytes]:
    """Returns the data shards from as many shards by index. Zeros fill them up to the length of the longest one."""
    size = max(map(len, shards.values()))
    # Each row has the factors of the data shards, followed by their sum.
    rows = [bytes(int(index == column) if index < data else quotients(index ^ column)[1] for column in range(data))
            + shard.ljust(size, b"\0") for index, shard in sorted(shards.items())]
    for column in range(data):
        pivot = rows.pop(next(at for at in range(column, len(rows)) if rows[at][column]))
        pivot = pivot.translate(quotients(pivot[column]))
        for at, row in enumerate(rows):
            if row[column]:
                scaled = pivot.translate(quotients(quotients(row[column])[1]))
                rows[at] = (int.from_bytes(row) ^ int.from_bytes(scaled)).to_bytes(len(row))
        rows.insert(column, pivot)
    return [row[data:] for row in rows[:data]]


def encode(data: Sequence[bytes], parity: int) -> list[bytes]:
    """Returns the parity shards, which are as long as the first data shard. Missing bytes of the others count as zeros."""
    shards = []
    for row in range(len(data), len(data) + parity):
        total = 0
        for column, shard in enumerate(data):
            total ^= int.from_bytes(shard.translate(quotients(row ^ column)), "little")
        shards.append(total.to_bytes(len(data[0]), "little"))
    return shards
