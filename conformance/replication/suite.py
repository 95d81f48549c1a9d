"""Replication between real servers: two Holdalls, and Holdall and MinIO.

Both sides must be equal in the end, by `holdall replication verify` and by a comparison of this suite, also when servers are killed
and the network between them is cut. REPLICATION_CHANGES is the number of changes, REPLICATION_KILLS how often each server is killed.
"""

import base64
import hashlib
import json
import os
import pathlib
import random
import sys
import tempfile
import threading
import time
import zlib
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "fleet")]

import versions
from checks import ODD_KEYS
from checks import check
from checks import equal
from checks import main
from checks import true
from link import Link
from others import CephGateway
from others import Minio
from others import Moto
from others import Other
from sites import CHANGES
from sites import PATIENCE
from sites import QUICK
from sites import Site

from s3 import Interrupted
from s3 import without_namespace

KILLS = int(os.environ.get("REPLICATION_KILLS", "1" if QUICK else "5"))
WRITERS, KEYS, PART = 4, 6, 5 << 20


def same(one: Site, other: Site) -> None:
    """Compares both sides completely."""
    versions.same(one.client(), other.client(), "photos")


def two_sites(test, lock: bool = False) -> None:
    """Runs a test with two servers."""
    with tempfile.TemporaryDirectory() as folder:
        sites = [Site(pathlib.Path(folder), name) for name in ("one", "two")]
        try:
            test(*(site.start(lock) for site in sites))
        finally:
            for site in sites:
                site.server.kill()


@check("everything about an object is copied, also of objects that are older than the target")
def _(_) -> None:
    def test(one: Site, two: Site) -> None:
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
        headers = {
            "content-type": "image/jpeg", "cache-control": "no-cache", "content-disposition": "attachment; filename=\"a.jpg\"",
            "content-language": "de", "expires": "Thu, 01 Jan 2032 00:00:00 GMT", "x-amz-meta-colour": "blue", "x-amz-tagging": "a=b&c=d%2B",
            "x-amz-storage-class": "STANDARD_IA", "x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": until,
            "x-amz-object-lock-legal-hold": "ON",
        }
        for key in ODD_KEYS:
            one.ask("PUT", f"/photos/{key}", body=key.encode())
        one.ask("PUT", "/photos/old", body=b"old", headers=headers)
        one.ask("PUT", "/photos/old", body=b"newer", headers={"x-amz-server-side-encryption": "AES256"})
        one.ask("DELETE", "/photos/plain")
        key = two.key_for_copies()
        one.copy_to(two.server.port, "--deletes", key=key)
        first = one.settle()
        equal(first["pass"]["queued"], first["pass"]["checked"], "existing versions that were copied")
        one.ask("PUT", "/photos/new", body=b"x" * 300_000, headers=headers)
        equal(one.ask("HEAD", "/photos/new")[0]["x-amz-replication-status"] in ("PENDING", "COMPLETED"), True, "status")
        one.ask("PUT", "/photos/new", {"tagging": ""}, b"<Tagging><TagSet><Tag><Key>e</Key><Value>f</Value></Tag></TagSet></Tagging>")
        one.ask("PUT", "/photos/new", {"legal-hold": ""}, b"<LegalHold><Status>OFF</Status></LegalHold>")
        one.upload_parts("parts", [PART, PART, 1000], {"x-amz-meta-colour": "red"})
        one.upload_parts("secret", [PART, 1000], {"x-amz-server-side-encryption": "AES256"})
        gone = one.ask("PUT", "/photos/gone", body=b"gone")[0]["x-amz-version-id"]
        one.ask("PUT", "/photos/gone", body=b"stays")
        one.ask("DELETE", "/photos/gone", {"versionId": gone})
        one.settle()
        same(one, two)
        equal(one.ask("HEAD", "/photos/new")[0]["x-amz-replication-status"], "COMPLETED", "status of the original")
        equal(two.ask("HEAD", "/photos/new")[0]["x-amz-replication-status"], "REPLICA", "status of the copy")
        one.command("verify", one.command("list")["targets"][0]["id"])

    two_sites(test, lock=True)


def write(site: Site, number: int, count: int) -> None:
    """Changes keys that the other side changes, too. A request without an answer counts as not acknowledged."""
    client, choice = site.client(), random.Random(number)
    for turn in range(count):
        key = f"/photos/{choice.randrange(WRITERS)}/{choice.randrange(KEYS)}"
        kind = choice.random()
        body = choice.randbytes(choice.choice([10, 1000, 100_000]))
        tags = f"<Tagging><TagSet><Tag><Key>turn</Key><Value>{number}.{turn}</Value></Tag></TagSet></Tagging>".encode()
        while True:
            try:
                if kind < 0.7:
                    status = client.request("PUT", key, body=body, headers={"x-amz-meta-colour": str(turn)})[0]
                elif kind < 0.85:
                    status = client.request("PUT", key, {"tagging": ""}, tags)[0]
                else:
                    status = client.request("DELETE", key)[0]
            except Interrupted:
                status = 503
            if status < 500:
                break
            time.sleep(0.05)


@check("two servers that copy to each other are equal in the end, although both are killed and the network is cut")
def _(_) -> None:
    def test(one: Site, two: Site) -> None:
        there, back = Link(two.server.port), Link(one.server.port)
        one.copy_to(there.port)
        two.copy_to(back.port)
        writers = [threading.Thread(target=write, args=(site, number, CHANGES // 2 // WRITERS), daemon=True)
                   for site in (one, two) for number in range(WRITERS)]
        for writer in writers:
            writer.start()
        for _ in range(KILLS):
            for site in (one, two):
                time.sleep(random.uniform(0.3, 1.5))
                site.server.kill()
                time.sleep(random.uniform(0, 0.5))
                site.server.start()
            for link in (there, back):
                link.cut()
            time.sleep(random.uniform(0.5, 2))
            for link in (there, back):
                link.mend()
        for writer in writers:
            writer.join()
        for _ in range(2):  # what arrives last can change what the other side has to copy
            one.settle()
            two.settle()
        same(one, two)
        for site in (one, two):
            site.command("verify", site.command("list")["targets"][0]["id"])
        copied = [site.settle()["copied"] for site in (one, two)]
        time.sleep(2)
        equal([site.settle()["copied"] for site in (one, two)], copied, "copies without a change")

    two_sites(test)


@check("a large object continues with the next part after a kill, and the bandwidth can be limited meanwhile")
def _(_) -> None:
    def test(one: Site, two: Site) -> None:
        one.copy_to(two.server.port)
        one.command("limit", "20MiB")
        one.upload_parts("large", [PART] * 12)
        end = time.monotonic() + PATIENCE
        while True:
            uploads = without_namespace(two.ask("GET", "/photos", {"uploads": ""})[1])
            upload = uploads.findtext("Upload/UploadId")
            if upload:
                parts = without_namespace(two.ask("GET", "/photos/large", {"uploadId": upload})[1])
                if len(parts.findall("Part")) >= 3:
                    break
            true(time.monotonic() < end, "the upload of the copy has begun")
            time.sleep(0.05)
        one.server.kill()
        one.server.start()
        one.command("limit", "unlimited")
        sent = one.settle()["copied_bytes"]
        equal(sent, 12 * PART, "size of the copy")
        uploads = without_namespace(two.ask("GET", "/photos", {"uploads": ""})[1])
        equal(uploads.findtext("Upload/UploadId"), None, "uploads that were left behind")
        same(one, two)

    two_sites(test)


@check("an object that the target refuses does not stop the others, and is copied when it can be")
def _(_) -> None:
    def test(one: Site, two: Site) -> None:
        one.copy_to(two.server.port)
        policy = json.dumps({"Version": "2012-10-17", "Statement": [{
            "Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::photos/bad*"}]}).encode()
        two.ask("PUT", "/photos", {"policy": ""}, policy)
        for key in ("bad", "good"):
            one.ask("PUT", f"/photos/{key}", body=b"x")
        end = time.monotonic() + PATIENCE
        while one.ask("HEAD", "/photos/bad")[0].get("x-amz-replication-status") != "FAILED" and time.monotonic() < end:
            time.sleep(0.2)
        equal(one.ask("HEAD", "/photos/bad")[0].get("x-amz-replication-status"), "FAILED", "status of the refused object")
        target = one.command("list")["targets"][0]
        equal((target["refused"], "AccessDenied" in target["last_error"]), (1, True), str(target))
        two.ask("DELETE", "/photos", {"policy": ""})
        one.ask("PUT", "/photos/good", body=b"y")
        one.job("start")
        one.settle()
        same(one, two)

    two_sites(test)


@check("several targets that are added at the same time get everything")
def _(_) -> None:
    def test(one: Site, two: Site) -> None:
        for number in range(150):
            one.ask("PUT", f"/photos/{number % 50}", body=str(number).encode())
        buckets = [f"copy{number}" for number in range(4)]
        for bucket in buckets:
            two.ask("PUT", f"/{bucket}")
            two.ask("PUT", f"/{bucket}", {"versioning": ""}, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
        with ThreadPoolExecutor() as pool:
            ids = list(pool.map(lambda bucket: one.copy_to(two.server.port, bucket=bucket), buckets))
        one.settle()
        for target in ids:
            one.command("verify", target)

    two_sites(test)


@check("differences are found and repaired")
def _(_) -> None:
    def test(one: Site, two: Site) -> None:
        target = one.copy_to(two.server.port)
        versions = [one.ask("PUT", f"/photos/{number}", body=b"x")[0]["x-amz-version-id"] for number in range(5)]
        one.settle()
        two.ask("DELETE", "/photos/3", {"versionId": versions[3]})
        two.ask("PUT", "/photos/other", body=b"only here")
        found = one.command("verify", target, fails=True)["targets"][0]["pass"]
        equal((found["missing"], found["different"], found["extra"]), (1, 0, 1), str(found))
        one.command("verify", target, "--repair")
        one.settle()
        two.ask("DELETE", "/photos/other", {"versionId": two.ask("HEAD", "/photos/other")[0]["x-amz-version-id"]})
        one.command("verify", target)
        same(one, two)

    two_sites(test)


def to_other(kind: type[Other], test) -> None:
    """Runs a test with a Holdall and another server."""
    with tempfile.TemporaryDirectory() as folder, kind(pathlib.Path(folder)) as other:
        one = Site(pathlib.Path(folder), "one")
        try:
            test(one.start(), other)
        finally:
            one.server.kill()


def versions_of(other: Other) -> list[tuple[str, str, bool, str, str]]:
    """Lists the versions of another server: key, version id, whether it is the latest, ETag and date."""
    page = without_namespace(other.client().request("GET", "/photos", {"versions": ""}, headers=versions.EXACT_DATES)[2])
    return [(item.findtext("Key") or "", (item.findtext("VersionId") or "").replace("-", ""), item.findtext("IsLatest") == "true",
             item.findtext("ETag") or "", item.findtext("LastModified") or "") for item in page if item.tag in ("Version", "DeleteMarker")]


@check("MinIO gets copies with the same version ids and dates")
def _(_) -> None:
    def test(one: Site, minio: Other) -> None:
        one.ask("PUT", "/photos/old", body=b"old")
        one.ask("PUT", "/photos/old", body=b"newer", headers={"x-amz-meta-colour": "blue", "x-amz-tagging": "a=b"})
        one.copy_to(minio.port)
        true(one.command("list")["targets"][0]["exact"], "MinIO keeps version ids")
        one.upload_parts("parts", [PART, 1000])
        one.ask("PUT", "/photos/gone", body=b"gone")
        one.ask("DELETE", "/photos/gone")
        one.ask("PUT", "/photos/old", {"tagging": ""}, b"<Tagging><TagSet><Tag><Key>e</Key><Value>f</Value></Tag></TagSet></Tagging>")
        one.settle()
        here = [(key, version, is_latest, etag, modified) for key, version, is_latest, etag, _, modified in one.versions()]
        equal(sorted(versions_of(minio)), sorted(here), "versions at MinIO")
        headers = minio.client().request("HEAD", "/photos/old")[1]
        equal((headers["x-amz-meta-colour"], headers["x-amz-tagging-count"]), ("blue", "1"), "metadata")
        one.command("verify", one.command("list")["targets"][0]["id"])

    to_other(Minio, test)


def upload_with_checksums(site: Site, key: str, algorithm: str, kind: str) -> bytes:
    """Uploads 9 MiB in two parts with checksums, as boto3 does by default. Returns the content."""
    headers = {"x-amz-checksum-algorithm": algorithm, "x-amz-checksum-type": kind}
    begun = without_namespace(site.ask("POST", f"/photos/{key}", {"uploads": ""}, headers=headers)[1])
    upload, parts, bodies = begun.findtext("UploadId") or "", "", [os.urandom(8 << 20), os.urandom(1 << 20)]
    for number, body in enumerate(bodies, 1):
        digest = zlib.crc32(body).to_bytes(4, "big") if algorithm == "CRC32" else hashlib.new(algorithm, body).digest()
        checksum, query = base64.b64encode(digest).decode(), {"partNumber": str(number), "uploadId": upload}
        etag = site.ask("PUT", f"/photos/{key}", query, body, {f"x-amz-checksum-{algorithm.lower()}": checksum})[0]["etag"]
        parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag><Checksum{algorithm}>{checksum}</Checksum{algorithm}></Part>"
    site.ask("POST", f"/photos/{key}", {"uploadId": upload}, f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode())
    return b"".join(bodies)


@check("MinIO gets multipart uploads with checksums")
def _(_) -> None:
    def test(one: Site, minio: Other) -> None:
        one.copy_to(minio.port)
        kinds = [("CRC32", "COMPOSITE"), ("CRC32", "FULL_OBJECT"), ("SHA256", "COMPOSITE")]
        contents = {"-".join(kind): upload_with_checksums(one, "-".join(kind), *kind) for kind in kinds}
        one.settle()
        for key, content in contents.items():
            true(minio.client().request("GET", f"/photos/{key}")[2] == content, f"the content of {key}")

    to_other(Minio, test)


def every_version_once(kind: type[Other]) -> None:
    """Copies to a server that gives copies version ids of its own, while the network is cut."""

    def test(one: Site, moto: Other) -> None:
        link = Link(moto.port)
        one.ask("PUT", "/photos/old", body=b"old")
        one.ask("PUT", "/photos/old", body=b"newer")
        one.copy_to(link.port, "--deletes")
        equal(one.command("list")["targets"][0]["exact"], False, "exact")
        one.settle()
        client = one.client()
        for turn in range(120):
            key = f"/photos/{turn % 7}"
            if turn % 10 == 9:
                client.request("DELETE", key)
            else:
                client.request("PUT", key, body=str(turn).encode())
            if turn % 30 == 20:
                link.cut()
                time.sleep(0.3)
                link.mend()
        one.upload_parts("parts", [PART, 1000])
        gone = one.ask("PUT", "/photos/gone", body=b"gone")[0]["x-amz-version-id"]
        one.settle()
        one.ask("DELETE", "/photos/gone", {"versionId": gone})
        one.settle()
        equal(one.failures(), [], "changes that were refused or skipped")
        one.command("remove", one.command("list")["targets"][0]["id"])
        one.copy_to(link.port)  # what is there already is not sent again
        one.settle()

        def contents(versions) -> list[tuple[str, bool, str]]:
            return [(version[0], version[2], version[3]) for version in versions if version[0] != "old"]

        here, there = Counter(contents(one.versions())), Counter(contents(versions_of(moto)))
        equal((here - there, there - here), (Counter(), Counter()), "versions that are missing or too many")
        equal([version[3] for version in versions_of(moto) if version[0] == "old"], [f'"{hashlib.md5(b"newer").hexdigest()}"'],
              "only the latest of the older versions is copied")
        one.command("verify", one.command("list")["targets"][0]["id"])

    to_other(kind, test)


@check("a server with version ids of its own gets every version once and in order, although the network is cut")
def _(_) -> None:
    every_version_once(Moto)


@check("so does the gateway of Ceph")
def _(_) -> None:
    every_version_once(CephGateway)


if __name__ == "__main__":
    main("replication", None)
