"""Reads the bucket `photos` with boto3, and compares two sides. It shares no code with the server or with `verify`."""

import email.header
import hashlib
import logging
import time
import uuid
from collections import Counter
from collections.abc import Iterable
from collections.abc import Mapping
from dataclasses import dataclass
from dataclasses import field
from typing import Any

from boto3.session import Session
from botocore.config import Config
from botocore.exceptions import BotoCoreError
from botocore.exceptions import ClientError
from digests import ALGORITHMS
from digests import header_of
from versions import EXACT_DATES

import server as holdall

# boto3 warns about each Expires that is no date.
logging.getLogger("botocore").setLevel(logging.ERROR)

SESSION = Session(aws_access_key_id=holdall.ACCESS_KEY, aws_secret_access_key=holdall.SECRET_KEY, region_name="us-east-1")

HEADERS = ("content-type", "cache-control", "content-disposition", "content-encoding", "content-language", "expires",
           "x-amz-website-redirect-location", "x-amz-server-side-encryption")
HOLDALL_HEADERS = ("x-amz-storage-class", "x-amz-checksum-type", *map(header_of, ALGORITHMS))

# The fields that docs/reference/replication-behaviour.md does not promise, for each kind of target.
NOT_PROMISED: dict[str, tuple[str, ...]] = {
    "Holdall": (),
    "MinIO": HOLDALL_HEADERS,
    "other": (*HOLDALL_HEADERS, "date", "etag", "x-amz-meta-holdall-version"),
}


@dataclass
class Version:
    """A version or a delete marker."""

    key: str
    id: str
    is_marker: bool
    is_latest: bool
    fields: dict[str, object] = field(default_factory=dict)

    def name(self) -> tuple[str, str]:
        """Returns the key and the id, without the dashes that MinIO writes."""
        return self.key, self.id.replace("-", "")


# The versions of each key: first those with content, then the markers, and the newest first among both.
Bucket = dict[str, list[Version]]


@dataclass(frozen=True)
class Difference:
    """A difference between the sides."""

    # "missing", "extra", "different" or "order".
    what: str
    version: Version
    detail: str = ""

    def __str__(self) -> str:
        noun = "marker" if self.version.is_marker else "version"
        return f"{self.what}: {self.version.key[:40]!r}, {noun} {self.version.id} {self.detail}".strip()


def _ask_for_exact_dates(request: Any, **_: object) -> None:
    request.headers["User-Agent"] = EXACT_DATES["User-Agent"]


class Reader:
    """Reads a server with its root key."""

    def __init__(self, port: int):
        config = Config(proxies={}, retries={"total_max_attempts": 3}, parameter_validation=False)
        self.s3 = SESSION.client("s3", endpoint_url=f"http://127.0.0.1:{port}", config=config)
        self.s3.meta.events.register("before-send.s3.ListObjectVersions", _ask_for_exact_dates)

    def listing(self, prefix: str = "") -> Bucket:
        """Lists versions without reading them."""
        found: Bucket = {}
        for page in self.s3.get_paginator("list_object_versions").paginate(Bucket="photos", Prefix=prefix):
            for is_marker, items in ((False, page.get("Versions", [])), (True, page.get("DeleteMarkers", []))):
                for item in items:
                    fields: dict[str, object] = {"date": item["LastModified"].isoformat(timespec="milliseconds")}
                    if not is_marker:
                        fields |= {"etag": item["ETag"], "size": item["Size"]}
                    version = Version(item["Key"], item["VersionId"], is_marker, item["IsLatest"], fields)
                    found.setdefault(version.key, []).append(version)
        return {key: sorted(versions, key=lambda version: version.is_marker) for key, versions in found.items()}

    def read(self, prefix: str = "") -> Bucket:
        """Returns all that a client can see of each version. A version that cannot be read has the field `error`."""
        return self._filled(self.listing(prefix))

    def read_unlisted(self, originals: Iterable[Version]) -> list[Version]:
        """Returns the copies of these versions at MinIO, without a listing. Their dates have only whole seconds."""
        found = []
        for original in originals:
            name = {"Bucket": "photos", "Key": original.key, "VersionId": str(uuid.UUID(original.id))}
            try:
                reply = self.s3.head_object(**name)
            except ClientError as error:
                reply = error.response
            headers = reply["ResponseMetadata"]["HTTPHeaders"]
            is_marker = headers.get("x-amz-delete-marker") == "true"
            if is_marker or "ETag" in reply:
                fields = {"date": original.fields["date"]}
                if not is_marker:
                    fields |= {"etag": reply["ETag"], "size": reply["ContentLength"]}
                    if not str(fields["date"]).startswith(f"{reply['LastModified']:%Y-%m-%dT%H:%M:%S}"):
                        fields["date"] = reply["LastModified"].isoformat()
                found.append(Version(original.key, name["VersionId"], is_marker, original.is_latest, fields))
        return self._filled({"": found})[""]

    def _filled(self, found: Bucket) -> Bucket:
        for version in flat(found):
            if not version.is_marker:
                try:
                    version.fields |= self._fields(version)
                except ClientError as error:
                    version.fields["error"] = f"{error.response['Error'].get('Code')}: {error.response['Error'].get('Message')}"
                except BotoCoreError as error:
                    version.fields["error"] = str(error)
        return found

    def _fields(self, version: Version) -> dict[str, object]:
        name = {"Bucket": "photos", "Key": version.key, "VersionId": version.id}
        # In this mode, boto3 also verifies the checksum that the server returns, if it knows the algorithm.
        reply = self.s3.get_object(**name, ChecksumMode="ENABLED")
        headers = reply["ResponseMetadata"]["HTTPHeaders"]
        fields: dict[str, Any] = {name: _text(value) for name, value in headers.items()
                                  if name in HEADERS + HOLDALL_HEADERS or name.startswith("x-amz-meta-")}
        fields["content"] = hashlib.sha256(reply["Body"].read()).hexdigest()[:20]
        fields["hold"] = reply.get("ObjectLockLegalHoldStatus") == "ON"
        # Ceph cannot remove a retention, so Holdall lets it end within seconds there. The tests set none that is so short.
        if (until := reply.get("ObjectLockRetainUntilDate")) and until.timestamp() > time.time() + 60:
            fields |= {"mode": reply["ObjectLockMode"], "until": until.isoformat()}
        if reply.get("TagCount"):
            fields["tags"] = {tag["Key"]: tag["Value"] for tag in self.s3.get_object_tagging(**name)["TagSet"]}
        return fields


def _text(value: str) -> str:
    """Returns the text of a header. Servers return other characters than ASCII as UTF-8, or in the form of RFC 2047."""
    if value.startswith("=?"):
        return str(email.header.make_header(email.header.decode_header(value)))
    return value.encode("latin-1").decode(errors="replace")


def flat(bucket: Mapping[str, list[Version]]) -> list[Version]:
    """Returns the versions of all keys."""
    return [version for versions in bucket.values() for version in versions]


def compare(source: Bucket, target: Bucket, maker: str) -> list[Difference]:
    """Returns the differences in all that is promised for a target: `Holdall`, `MinIO` or `other`."""
    found: list[Difference] = []
    for key in sorted(source.keys() | target.keys()):
        here, there = _identified(source.get(key, []), maker), _identified(target.get(key, []), maker)
        found += [Difference("missing", version) for name, version in here.items() if name not in there]
        found += [Difference("extra", version, str(version.fields.get("error", ""))) for name, version in there.items() if name not in here]
        common = [name for name in here if name in there]
        for name in common:
            one, other = here[name].fields, there[name].fields
            # An appended object can be without a checksum. Its copy gets the default one, like each upload.
            added = () if "x-amz-checksum-type" in one else ("x-amz-checksum-type", header_of("CRC64NVME"))
            names = sorted((one.keys() | other.keys()).difference(NOT_PROMISED[maker], added))
            unequal = [f"{of}: {one.get(of)!r:.90} became {other.get(of)!r:.90}" for of in names if one.get(of) != other.get(of)]
            if "error" in one or "error" in other:
                unequal = [f"unreadable: {one.get('error')} and {other.get('error')}"]
            if unequal:
                found.append(Difference("different", here[name], "; ".join(unequal)))
        is_complete = here.keys() == there.keys()
        if common != [name for name in there if name in here] or is_complete and _latest(here) != _latest(there):
            found.append(Difference("order", here[common[0]], "the order of the versions, or the latest one"))
    return found


def _identified(versions: Iterable[Version], maker: str) -> dict[object, Version]:
    """Names the versions of a key by their ids. If the target has ids of its own, it names them by their content."""
    if maker != "other":
        return {version.name(): version for version in versions}
    seen: Counter[object] = Counter()
    found: dict[object, Version] = {}
    for version in versions:
        content = version.fields.get("content", version.is_marker)
        seen[content] += 1
        found[content, seen[content]] = version
    return found


def _latest(versions: Mapping[object, Version]) -> list[object]:
    return [name for name, version in versions.items() if version.is_latest]
