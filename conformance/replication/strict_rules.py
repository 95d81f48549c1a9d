"""The rules of AWS for requests, from the API reference and the user guide of Amazon S3. strict.py applies them."""

import datetime
import hashlib
import hmac
import re
from collections.abc import Mapping
from collections.abc import Sequence
from dataclasses import dataclass
from urllib.parse import quote

from digests import ALGORITHMS
from digests import checksum
from digests import header_of
from digests import types_of

PART_BYTES_MIN, BODY_BYTES_MAX, PARTS_MAX = 5 << 20, 5 << 30, 10_000
METADATA_BYTES_MAX, HEADER_BYTES_MAX = 2048, 8192
CLASSES = ("STANDARD", "REDUCED_REDUNDANCY", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER", "GLACIER_IR", "DEEP_ARCHIVE")
MODE, UNTIL, HOLD = "x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date", "x-amz-object-lock-legal-hold"


class Refusal(Exception):
    """An error reply."""

    def __init__(self, status: int, code: str, message: str, headers: Mapping[str, str] | None = None):
        super().__init__(message)
        self.status, self.code, self.headers = status, code, dict(headers or {})


def require(condition: object, code: str, message: str, status: int = 400) -> None:
    """Refuses the request unless the condition holds."""
    if not condition:
        raise Refusal(status, code, message)


@dataclass
class Request:
    """A request. Header names are in lower case, and values have one character for each byte."""

    method: str
    path: str
    query: dict[str, str]
    headers: dict[str, str]
    body: bytes

    @property
    def key(self) -> str:
        """The key of the object; empty for the bucket."""
        return self.path[1:].partition("/")[2]


@dataclass
class Part:
    """A part of an upload, with the checksums that its request had."""

    body: bytes
    etag: str
    checksums: dict[str, str]


def authenticate(request: Request, secret: str) -> str:
    """Verifies the signature, and returns the access key."""
    headers = request.headers
    found = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/([^,]+), ?SignedHeaders=([^,]+), ?Signature=(\w+)",
                         headers.get("authorization", ""))
    if not found:
        raise Refusal(403, "AccessDenied", "the request is not signed")
    access_key, scope, signed, signature = found.groups()
    unsigned = [name for name in headers if name.startswith("x-amz-") or name == "host" if name not in signed.split(";")]
    require(not unsigned, "AccessDenied", f"these headers are not signed: {unsigned}", 403)
    payload = headers.get("x-amz-content-sha256", "")
    query = "&".join(f"{quote(name, safe='')}={quote(value, safe='')}" for name, value in sorted(request.query.items()))
    lines = [f"{name}:{re.sub(' +', ' ', headers.get(name, ''))}" for name in signed.split(";")]
    canonical = "\n".join([request.method, quote(request.path), query, *lines, "", signed, payload]).encode("latin-1")
    key = f"AWS4{secret}".encode()
    for piece in (*scope.split("/"), f"AWS4-HMAC-SHA256\n{headers.get('x-amz-date')}\n{scope}\n{hashlib.sha256(canonical).hexdigest()}"):
        key = hmac.digest(key, piece.encode(), "sha256")
    require(key.hex() == signature, "SignatureDoesNotMatch", "the signature is wrong", 403)
    require(payload == "UNSIGNED-PAYLOAD" or payload == hashlib.sha256(request.body).hexdigest(), "XAmzContentSHA256Mismatch",
            "x-amz-content-sha256 does not fit the body")
    return access_key


def check_limits(request: Request) -> None:
    """Checks the sizes that are limited in every request."""
    size = sum(len(name) + len(value) for name, value in request.headers.items())
    require(size <= HEADER_BYTES_MAX, "RequestHeaderSectionTooLarge", "the headers have more than 8 KB")
    require(len(request.key.encode()) <= 1024, "KeyTooLongError", "the key has more than 1024 bytes")
    require(request.method != "PUT" or "content-length" in request.headers, "MissingContentLength", "there is no Content-Length", 411)


def check_digests(request: Request, needed_for: str = "") -> dict[str, str]:
    """Verifies the digests of a body, and returns its checksum by algorithm. `needed_for` says why it must have a digest."""
    headers = request.headers
    given = {algorithm: headers[header_of(algorithm)] for algorithm in ALGORITHMS if header_of(algorithm) in headers}
    require(len(given) <= 1, "InvalidRequest", "a request can have only one checksum")
    announced = headers.get("x-amz-sdk-checksum-algorithm")
    require(not announced or announced.upper() in given, "InvalidRequest", "the announced checksum is missing")
    require(not needed_for or given or "content-md5" in headers, "InvalidRequest", f"{needed_for} needs Content-MD5 or a checksum")
    for algorithm, value in [*given.items(), ("MD5", headers.get("content-md5"))]:
        require(value is None or value == checksum(algorithm, request.body), "BadDigest", f"the {algorithm} does not fit the body")
    return given


def check_attributes(request: Request) -> None:
    """Checks the headers of PutObject and CreateMultipartUpload."""
    headers = request.headers
    size = sum(len(name.removeprefix("x-amz-meta-")) + len(value) for name, value in headers.items() if name.startswith("x-amz-meta-"))
    require(size <= METADATA_BYTES_MAX, "MetadataTooLarge", f"the metadata has {size} bytes, more than 2 KB")
    require(headers.get("x-amz-storage-class", "STANDARD") in CLASSES, "InvalidStorageClass", "the storage class is unknown")
    require(headers.get("x-amz-server-side-encryption", "AES256") in ("AES256", "aws:kms"), "InvalidArgument", "the encryption is unknown")
    require(headers.get(HOLD, "ON") in ("ON", "OFF"), "InvalidArgument", "the legal hold is neither ON nor OFF")
    require("x-amz-write-offset-bytes" not in headers, "NotImplemented", "only directory buckets have appends", 501)
    check_retention(headers.get(MODE), headers.get(UNTIL))


def check_retention(mode: str | None, until: str | None) -> None:
    """Checks a new retention. Without mode and date, there is none."""
    require(mode in (None, "GOVERNANCE", "COMPLIANCE") and bool(mode) == bool(until), "InvalidArgument", "a retention needs a mode and a date")
    require(not until or is_future(until), "InvalidArgument", "the date of the retention must be in the future")


def is_future(date: str) -> bool:
    """Returns whether a date has not come yet."""
    return datetime.datetime.fromisoformat(date) > datetime.datetime.now(datetime.UTC)


def check_tags(tags: Sequence[tuple[str, str]]) -> dict[str, str]:
    """Checks the tags of an object, and returns them."""
    require(len(tags) <= 10, "BadRequest", "an object has at most 10 tags")
    require(len(dict(tags)) == len(tags), "InvalidTag", "two tags have the same key")
    for name, value in tags:
        is_valid = 1 <= len(name) <= 128 and len(value) <= 256 and re.fullmatch(r"[\w +\-=.:/@]*", name + value)
        require(is_valid and not name.startswith("aws:"), "InvalidTag", f"the tag {name!r} is not valid")
    return dict(tags)


def checksum_of_upload(request: Request) -> tuple[str, str]:
    """Returns the algorithm and the type that CreateMultipartUpload names, or empty texts."""
    algorithm, kind = (request.headers.get(f"x-amz-checksum-{name}", "").upper() for name in ("algorithm", "type"))
    if not algorithm:
        require(not kind, "InvalidRequest", "a checksum type needs an algorithm")
        return "", ""
    require(algorithm in ALGORITHMS, "InvalidRequest", f"the algorithm {algorithm} is unknown")
    require(kind in ("", *types_of(algorithm)), "InvalidRequest", f"{algorithm} cannot have the type {kind}")
    return algorithm, kind or types_of(algorithm)[0]


def check_completion(listed: Sequence[Mapping[str, str]], parts: Mapping[int, Part], algorithm: str, kind: str) -> list[Part]:
    """Checks the list of CompleteMultipartUpload, and returns its parts."""
    numbers = [int(entry["PartNumber"]) for entry in listed]
    require(numbers, "MalformedXML", "the list has no parts")
    require(numbers == sorted(set(numbers)), "InvalidPartOrder", "the parts are not in ascending order")
    require(not algorithm or numbers == list(range(1, len(numbers) + 1)), "InvalidPartOrder",
            "with checksums, part numbers must be consecutive and begin with 1")
    for number, entry in zip(numbers, listed, strict=True):
        require(number in parts and parts[number].etag == entry.get("ETag", "").strip('"'), "InvalidPart", f"part {number} is unknown")
        given = {name.removeprefix("Checksum"): value for name, value in entry.items() if name.startswith("Checksum")}
        require(given.items() <= parts[number].checksums.items(), "InvalidPart", f"part {number} has another checksum")
        require(kind != "COMPOSITE" or algorithm in given, "InvalidRequest", f"the list lacks the {algorithm} of part {number}")
        require(number == numbers[-1] or len(parts[number].body) >= PART_BYTES_MIN, "EntityTooSmall", f"part {number} has less than 5 MiB")
    return [parts[number] for number in numbers]
