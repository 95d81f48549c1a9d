"""The checksums of S3, computed without the server."""

import base64
import functools
import hashlib
import zlib

import xxhash

ALGORITHMS = ("CRC32", "CRC32C", "CRC64NVME", "SHA1", "SHA256", "SHA512", "MD5", "XXHASH64", "XXHASH3", "XXHASH128")

# The reflected polynomial and the number of bytes of the CRCs that the standard library lacks.
CRCS = {"CRC32C": (0x82F63B78, 4), "CRC64NVME": (0x9A6C9329AC4BC9B5, 8)}
XXHASHES = {"XXHASH64": xxhash.xxh64_digest, "XXHASH3": xxhash.xxh3_64_digest, "XXHASH128": xxhash.xxh3_128_digest}
CHUNK = 64 << 10


def types_of(algorithm: str) -> tuple[str, ...]:
    """Returns the checksum types that a multipart upload can have with this algorithm. The first is the default."""
    if algorithm == "CRC64NVME":
        return ("FULL_OBJECT",)
    return ("COMPOSITE", "FULL_OBJECT") if algorithm.startswith("CRC") else ("COMPOSITE",)


def header_of(algorithm: str) -> str:
    """Returns the name of the header that carries a checksum."""
    return f"x-amz-checksum-{algorithm.lower()}"


def checksum(algorithm: str, data: bytes) -> str:
    """Returns a checksum in Base64."""
    if algorithm in CRCS:
        polynomial, length = CRCS[algorithm]
        state = ones = (1 << 8 * length) - 1
        for start in range(0, len(data), CHUNK):
            state = _advance(polynomial, state, data[start:start + CHUNK])
        digest = (state ^ ones).to_bytes(length, "big")
    elif algorithm in XXHASHES:
        digest = XXHASHES[algorithm](data)
    elif algorithm == "CRC32":
        digest = zlib.crc32(data).to_bytes(4, "big")
    else:
        digest = hashlib.new(algorithm, data).digest()
    return base64.b64encode(digest).decode()


@functools.cache
def _table(polynomial: int) -> list[int]:
    table = list(range(256))
    for _ in range(8):
        table = [value >> 1 ^ (polynomial if value & 1 else 0) for value in table]
    return table


# Python needs a second for a few megabytes. The large parts of the tests begin alike, so most chunks are in the cache.
@functools.lru_cache(maxsize=2048)
def _advance(polynomial: int, state: int, chunk: bytes) -> int:
    table = _table(polynomial)
    for byte in chunk:
        state = table[state & 255 ^ byte] ^ state >> 8
    return state
