"""Reader for part files that shares no code with the server. It follows docs/internals/format.md."""

import dataclasses
import hashlib
import os
import pathlib
import struct
import zlib

from stripes import BLOCK_BYTES
from stripes import parse_name

FOOTER = struct.Struct("<8sHBBI16sQII16sQII")
# Format and scheme in the footer. The drills write no compressed files.
COPY, SHARD = (1, 0), (2, 1)
# First byte of the owner section of a pack. The number of its members follows.
PACK_MARK = b"\x81"


class Unsound(Exception):
    """A file is no good copy or shard."""


@dataclasses.dataclass(frozen=True)
class Part:
    """One copy or shard of a blob on a volume. The fields from `md5` on describe the whole blob."""

    blob: str
    path: str
    size: int
    fault: str | None  # why it is no good copy or shard
    digest: str = ""  # SHA-256 over the whole file
    md5: str = ""  # of the payload, in hexadecimal
    bucket: str = ""
    key: str = ""
    upload: str = ""  # of which multipart upload it is a part
    number: int = 0
    length: int = 0
    table: bytes = b""
    members: int = 0  # of a pack, which has no owner and no MD5

    def describes(self, payload):
        """Returns whether this is the payload of the blob."""
        md5 = bytes(16) if self.members else hashlib.md5(payload).digest()
        return (len(payload), md5.hex(), block_table(payload)) == (self.length, self.md5, self.table)


@dataclasses.dataclass(frozen=True)
class Tail:
    """Everything after a payload."""

    length: int
    md5: bytes
    table: bytes
    owner: bytes

    @property
    def members(self):
        """Returns the number of members if this is the tail of a pack, and otherwise 0."""
        return int.from_bytes(self.owner[1:], "little") if self.owner[:1] == PACK_MARK and len(self.owner) == 5 else 0


def read_part(path):
    """Reads and verifies every byte of a file."""
    return _read(path, with_payload=True)


def read_label(path):
    """Reads and verifies only the bytes after the payload."""
    return _read(path, with_payload=False)


def read_payload(path):
    """Returns the payload of a file. Raises Unsound unless it has the checksums that follow it."""
    data = pathlib.Path(path).read_bytes()
    payload = data[:FOOTER.unpack(data[-FOOTER.size:].ljust(FOOTER.size))[6]]
    if not data.startswith(block_table(payload), len(payload)):
        raise Unsound("payload damaged")
    return payload


def read_member(blob, path, payload, rest):
    """Verifies every byte of a member of the pack at `path`."""
    size = len(payload) + len(rest)
    try:
        tail = _tail(rest, blob, (*COPY, 0))
    except Unsound as reason:
        return Part(blob, path, size, str(reason))
    part = Part(blob, path, size, None, "", tail.md5.hex(), *read_owner(tail.owner), tail.length, tail.table)
    return part if part.describes(payload) else Part(blob, path, size, "payload damaged")


def block_table(payload):
    """Returns the checksums of all blocks."""
    view = memoryview(payload)
    return b"".join(struct.pack("<I", zlib.crc32(view[at:at + BLOCK_BYTES])) for at in range(0, len(view), BLOCK_BYTES))


def _read(path, with_payload):
    blob, coding, index = parse_name(os.path.basename(path))
    size, digest = 0, ""
    try:
        with open(path, "rb") as file:
            size = os.fstat(file.fileno()).st_size
            if size < FOOTER.size:
                raise Unsound("too short")
            length = FOOTER.unpack(os.pread(file.fileno(), FOOTER.size, size - FOOTER.size).ljust(FOOTER.size))[6]
            file.seek(min(length, size - FOOTER.size))
            own = _tail(file.read(), blob, (*SHARD, index) if coding else (*COPY, 0))
            whole = _tail_of_blob(own, blob, coding) if coding else own
            if with_payload:
                file.seek(0)
                data = file.read()
                digest, payload = hashlib.sha256(data).hexdigest(), memoryview(data)[:length]
                # A shard has the MD5 of the whole blob, which the census checks.
                if block_table(payload) != own.table or (not coding and not own.members and hashlib.md5(payload).digest() != own.md5):
                    raise Unsound("payload damaged")
    except OSError as reason:
        return Part(blob, path, 0, f"unreadable: {reason.strerror}")
    except Unsound as reason:
        return Part(blob, path, size, str(reason), digest)
    owner = ("", "", "", 0) if whole.members else read_owner(whole.owner)
    return Part(blob, path, size, None, digest, whole.md5.hex(), *owner, whole.length, whole.table, whole.members)


def _tail(data, blob, kind):
    """Checks block table, owner section and footer. `kind` has the format, the scheme and the shard that the name demands."""
    if len(data) < FOOTER.size:
        raise Unsound("too short")
    (magic, layout, scheme, shard, block_bytes, identity, length, owner_length, table_crc, md5, _, _,
     crc) = FOOTER.unpack(data[-FOOTER.size:])
    if magic != b"HOLDPART" or crc != zlib.crc32(data[-FOOTER.size:-4]):
        raise Unsound("footer damaged")
    if identity.hex() != blob:
        raise Unsound(f"misplaced: is {identity.hex()}")
    if (layout, scheme, shard) != kind or block_bytes != BLOCK_BYTES:
        raise Unsound(f"unexpected format {layout}, scheme {scheme}, shard {shard}")
    table_length = (length + BLOCK_BYTES - 1) // BLOCK_BYTES * 4
    if len(data) != table_length + owner_length + FOOTER.size:
        raise Unsound("wrong length")
    if zlib.crc32(data[:-FOOTER.size]) != table_crc:
        raise Unsound("block table or owner damaged")
    return Tail(length, md5, data[:table_length], data[table_length:-FOOTER.size])


def _tail_of_blob(shard, blob, coding):
    """Returns the tail of the whole blob, which follows the coding in the owner section of a shard."""
    if shard.owner[:3] != bytes([coding.data, coding.parity, coding.cell_blocks]):
        raise Unsound("the name has another coding than the file")
    whole = _tail(shard.owner[3:], blob, (*COPY, 0))
    if whole.md5 != shard.md5:
        raise Unsound("the two footers differ")
    return whole


def read_owner(data):
    """Returns (bucket, key, upload, part number) of an owner section, which is a format byte and a postcard record."""
    at = 1

    def integer():
        nonlocal at
        value, shift = 0, 0
        while True:
            byte = data[at]
            at += 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value

    def text():
        nonlocal at
        length = integer()
        at += length
        return data[at - length:at].decode(errors="replace")

    integer()  # the bucket's id
    bucket, key = text(), text()
    if data[at] == 0:
        return bucket, key, "", 0
    upload = data[at + 1:at + 17].hex()
    at += 17
    return bucket, key, upload, integer()


def part_paths(volume):
    """Returns all files in the volume's blobs/ directory, in order; none if the volume is missing."""
    root = pathlib.Path(volume) / "blobs"
    found = []
    for directory in sorted(root.glob("[0-9a-f][0-9a-f]")):
        try:
            found += sorted(entry.path for entry in os.scandir(directory))
        except OSError:
            continue
    return found
