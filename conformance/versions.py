"""Compares all versions of a bucket on two servers: ids, order, dates, ETags, metadata, tags, locks and content."""

import hashlib
import select
from collections.abc import Iterable

from checks import equal
from checks import true

from s3 import Client
from s3 import without_namespace

# Headers that describe an object, and must be the same on both sides.
HEADERS = ["content-type", "cache-control", "content-disposition", "content-language", "expires", "etag", "last-modified",
           "x-amz-version-id", "x-amz-tagging-count", "x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date",
           "x-amz-object-lock-legal-hold", "x-amz-server-side-encryption", "x-amz-storage-class", "x-amz-checksum-crc64nvme",
           "x-amz-checksum-type", "x-amz-mp-parts-count", "x-amz-meta-colour"]

# Another Holdall gets dates with milliseconds in listings.
EXACT_DATES = {"User-Agent": "Holdall"}

Version = tuple[str, str, bool, str, str, str]


def ask(client: Client, method: str, path: str, query: dict[str, str] | None = None, body: bytes = b"",
        headers: dict[str, str] | None = None) -> tuple[dict[str, str], bytes]:
    """Sends a request that must succeed."""
    # MinIO closes a connection that was idle for half a minute. Such a socket is readable.
    if client.connection.sock and select.select([client.connection.sock], [], [], 0)[0]:
        client.connection.close()
    status, found, answer = client.request(method, path, query, body, headers)
    true(status < 300, f"{method} {path} {query}: {status} {answer[:300]!r}")
    return {name.lower(): value for name, value in found.items()}, answer


def list_versions(client: Client, bucket: str) -> list[Version]:
    """Lists all versions with everything that both sides must agree on."""
    found: list[Version] = []
    marker: dict[str, str] = {}
    while True:
        page = without_namespace(ask(client, "GET", f"/{bucket}", {"versions": "", **marker}, headers=EXACT_DATES)[1])
        for item in page:
            if item.tag in ("Version", "DeleteMarker"):
                text = [item.findtext(name) or "" for name in ("Key", "VersionId", "IsLatest", "ETag", "Size", "LastModified")]
                # MinIO also says the size of a delete marker.
                size = text[4] if item.tag == "Version" else ""
                found.append((text[0], text[1], text[2] == "true", text[3], size, text[5]))
        if page.findtext("IsTruncated") != "true":
            return found
        marker = {"key-marker": page.findtext("NextKeyMarker") or "", "version-id-marker": page.findtext("NextVersionIdMarker") or ""}


def content(client: Client, path: str, version: str, headers: Iterable[str]) -> tuple[str, dict[str, str | None], dict[str, str]]:
    """Returns the hash of a version, its headers and its tags."""
    query = {"versionId": version}
    found, body = ask(client, "GET", path, query, headers={"x-amz-checksum-mode": "ENABLED"})
    tags = without_namespace(ask(client, "GET", path, {**query, "tagging": ""})[1])
    return (hashlib.sha256(body).hexdigest(), {name: found.get(name) for name in headers},
            {tag.findtext("Key") or "": tag.findtext("Value") or "" for tag in tags.iter("Tag")})


def same(one: Client, other: Client, bucket: str, headers: Iterable[str] = tuple(HEADERS)) -> int:
    """Compares a bucket on both sides completely. Returns the number of versions."""
    versions = list_versions(one, bucket)
    copies = list_versions(other, bucket)
    equal(sorted(set(copies) ^ set(versions))[:6], [], "versions of one side only")
    equal(copies, versions, "the order of the versions")
    for key, version, _, etag, _, _ in versions:
        if etag:
            path = f"/{bucket}/{key}"
            equal(content(other, path, version, headers), content(one, path, version, headers), f"{path} {version}")
    return len(versions)
