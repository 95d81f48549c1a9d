"""Checksums, encryption, hidden keys and lifecycle rules arrive as they are, and a second import makes both sides equal."""

import base64
import hashlib
import json
import os
import re
import time
import zlib
from collections.abc import Callable

import content
from checks import equal
from checks import true
from move import FourDisks
from move import Source
from move import empty_servers
from move import second_server
from others import Other
from versions import ask
from versions import list_versions

from s3 import Client
from s3 import without_namespace

KMS = {"x-amz-server-side-encryption": "aws:kms", "x-amz-server-side-encryption-aws-kms-key-id": "key"}
SSE = {"x-amz-server-side-encryption": "AES256"}
DIGESTS: dict[str, Callable[[bytes], bytes]] = {
    "crc32": lambda body: zlib.crc32(body).to_bytes(4, "big"),
    "sha1": lambda body: hashlib.sha1(body).digest(),
    "sha256": lambda body: hashlib.sha256(body).digest(),
}
DESCRIBED = ["etag", "content-length", *KMS, *(f"x-amz-checksum-{name}" for name in DIGESTS)]


def checksum(algorithm: str, body: bytes) -> dict[str, str]:
    """Returns the header with the checksum of a body."""
    return {f"x-amz-checksum-{algorithm}": base64.b64encode(DIGESTS[algorithm](body)).decode()}


def upload(client: Client, path: str, algorithm: str, sizes: list[int], headers: dict[str, str]) -> None:
    """Uploads a multipart object with checksums."""
    begun = ask(client, "POST", path, {"uploads": ""}, headers={"x-amz-checksum-algorithm": algorithm.upper(), **headers})[1]
    name, parts, element = {"uploadId": without_namespace(begun).findtext("UploadId") or ""}, "", f"Checksum{algorithm.upper()}"
    for number, body in enumerate(map(os.urandom, sizes), 1):
        sent = checksum(algorithm, body)
        etag = ask(client, "PUT", path, {"partNumber": str(number), **name}, body, sent)[0]["etag"]
        parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag><{element}>{''.join(sent.values())}</{element}></Part>"
    kind = {key: value for key, value in headers.items() if key == "x-amz-checksum-type"}
    ask(client, "POST", path, name, f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode(), kind)


def seen(client: Client, path: str, version: str) -> object:
    """Returns content, checksums, encryption and tags of a version."""
    headers, body = ask(client, "GET", path, {"versionId": version}, headers={"x-amz-checksum-mode": "ENABLED"})
    tags = re.findall(rb"<(?:Key|Value)>([^<]*)", ask(client, "GET", path, {"tagging": "", "versionId": version})[1])
    return hashlib.md5(body).hexdigest(), {name: headers.get(name) for name in DESCRIBED}, tags


def versioned(client: Client, bucket: str) -> None:
    """Creates a bucket with versions."""
    ask(client, "PUT", f"/{bucket}")
    content.configure(client, bucket, "versioning", content.VERSIONED)


def rules(*texts: str) -> bytes:
    """Returns a lifecycle configuration with a rule for each text of filter and actions."""
    listed = "".join(f"<Rule><ID>{number}</ID><Status>Enabled</Status>{text}</Rule>" for number, text in enumerate(texts))
    return f"<LifecycleConfiguration>{listed}</LifecycleConfiguration>".encode()


def put_odd_objects(old: Client) -> None:
    """Writes objects with each checksum and each kind of encryption."""
    versioned(old, "data")
    for algorithm in DIGESTS:
        for name, encryption in (("plain", {}), ("sse", SSE), ("kms", KMS)):
            ask(old, "PUT", f"/data/{name}-{algorithm}", body=b"body", headers={**checksum(algorithm, b"body"), **encryption})
    ask(old, "PUT", "/data/context", body=b"x", headers={**KMS, "x-amz-server-side-encryption-context": "eyJhIjoiYiJ9"})
    ask(old, "PUT", "/data/tagged", body=b"x", headers={"x-amz-tagging": "aws:x=1"})
    upload(old, "/data/composite", "sha256", [content.PART, 3], KMS)
    upload(old, "/data/full", "crc32", [content.PART, 3], {"x-amz-checksum-type": "FULL_OBJECT"})
    upload(old, "/data/empty-end", "crc32", [content.PART, 0], {})
    upload(old, "/data/empty", "crc32", [0], {})
    content.upload_parts(old, "/data/empty-plain", [0])


def odd_objects(_: object) -> None:
    """checksums, kinds of encryption, empty parts and reserved tags arrive from the server and from its disks"""
    with empty_servers(FourDisks) as move, second_server(move, "disks") as other:
        old, new = move.old.client(), move.client()
        put_odd_objects(old)
        move.run("--yes")
        tags = b"<Tagging><TagSet><Tag><Key>aws:y</Key><Value>2</Value></Tag></TagSet></Tagging>"
        content.configure(old, "data/tagged", "tagging", tags)
        move.run("--yes")
        expected = {(f"/data/{key}", version): seen(old, f"/data/{key}", version) for key, version, *_ in list_versions(old, "data")}
        move.old.kill()
        other.run("--yes", source=str(move.old.folder / "disk{1...4}"))
        for name, description in expected.items():
            equal(seen(new, *name), description, f"{name} from the server")
            equal(seen(other.client(), *name), description, f"{name} from the disks")
        equal(new.request("PUT", "/data/mine", headers={"x-amz-tagging": "aws:x=1"})[0], 400, "a reserved tag of a client")
        copy = {"x-amz-copy-source": "/data/empty", "x-amz-tagging-directive": "REPLACE", "x-holdall-original": "x"}
        equal(new.request("PUT", "/data/mine", headers={**copy, "x-amz-tagging": "aws:x=1"})[0], 400, "a reserved tag of a copy")


def hidden_keys(_: object) -> None:
    """keys that MinIO does not list are found, copied, compared and never deleted"""
    hidden = ["a/1", "a/deep/er", "gone/1", "f/w[1]*/x", "f/g/h/i", "a/folder/"]
    with empty_servers(FourDisks) as move:
        old, new = move.old.client(), move.client()
        versioned(old, "data")
        ask(old, "PUT", "/plain")
        for bucket in ("data", "plain"):
            for key in ["a", "a.txt", "ab/c", "gone", "f/w[1]*", "f/g/h", *hidden, "a/1"]:
                ask(old, "PUT", f"/{bucket}/{key}", body=b"" if key.endswith("/") else os.urandom(9), headers={"x-amz-tagging": "k=v"})
        ask(old, "DELETE", "/data/gone")
        ask(old, "PUT", "/data/a/deleted", body=b"x")
        ask(old, "DELETE", "/data/a/deleted")
        true("a/1" not in {key for key, *_ in list_versions(old, "data")}, "MinIO hides keys")
        true("because of --skip-hidden" in move.run("--yes", "--skip-hidden"), "the warning")
        text = move.run("verify", code=1)
        true(all(f"missing: {bucket}/{key} " in text for bucket in ("data", "plain") for key in hidden), text)
        move.run("--yes")
        move.run("--yes", "--delete", "--skip-hidden")
        true("0 missing here, 0 different, 0 newer here, 0 only here" in move.run("verify"), "the comparison")
        for path in (f"/{bucket}/{key}" for bucket in ("data", "plain") for key in hidden):
            equal(ask(new, "GET", path)[1], ask(old, "GET", path)[1], path)
        equal([etag != "" for key, _, _, etag, *_ in list_versions(new, "data") if key == "a/deleted"], [False, True], "a hidden marker")
        ask(old, "DELETE", "/plain/a/1")
        move.run("--yes", "--delete")
        equal(new.request("GET", "/plain/a/1")[0], 404, "a hidden key that was deleted")


def lifecycle_rules(_: object) -> None:
    """the lifecycle rules of MinIO arrive and delete what they name"""
    def rule(prefix: str, action: str) -> str:
        return f"<Filter><Prefix>{prefix}</Prefix></Filter>{action}"

    actions = {
        "all": "<Expiration><Days>1</Days><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration>",
        "marker": "<DelMarkerExpiration><Days>1</Days></DelMarkerExpiration>",
        "keep": "<NoncurrentVersionExpiration><NewerNoncurrentVersions>1</NewerNoncurrentVersions></NoncurrentVersionExpiration>",
    }
    document = rules(*(rule(prefix, action) for prefix, action in actions.items()))
    with empty_servers() as move:
        move.new.stop()
        move.new.settings = {"HOLDALL_LIFECYCLE_DAY": "2s"}
        move.new.start()
        old, new = move.old.client(), move.client()
        versioned(old, "data")
        content.configure(old, "data", "lifecycle", document)
        for key in ["all", "marker", "marker-less", "other"] * 3:
            ask(old, "PUT", f"/data/{key}", body=b"x")
        ask(old, "DELETE", "/data/marker")
        move.run("--yes")
        arrived = ask(new, "GET", "/data", {"lifecycle": ""})[1].decode()
        true(all(action in arrived for action in actions.values()), arrived)
        # These are written under the rules, so no scan of the bucket finds them.
        time.sleep(1)
        for key in ["keep", "marker-late"] * 4:
            ask(new, "PUT", f"/data/{key}", body=b"x")
        ask(new, "DELETE", "/data/marker-late")
        expected, end = ["keep"] * 2 + ["marker-less"] * 3 + ["other"] * 3, time.monotonic() + 90
        while (keys := [key for key, *_ in list_versions(new, "data")]) != expected and time.monotonic() < end:
            time.sleep(0.3)
        equal(keys, expected, "the versions that stay")
        digest = {"content-md5": base64.b64encode(hashlib.md5(document).digest()).decode()}
        for side in (old, new):
            ask(side, "PUT", "/locked", headers={"x-amz-bucket-object-lock-enabled": "true"})
            equal(side.request("PUT", "/locked", {"lifecycle": ""}, document, digest)[0], 400, "such rules with Object Lock")


def set_quota(old: Other, size: int) -> None:
    """Sets the quota of the bucket `data` on MinIO."""
    quota = json.dumps({"quota": size, "size": size, "quotatype": "hard"} if size else {}).encode()
    ask(old.client(), "PUT", "/minio/admin/v3/set-bucket-quota", {"bucket": "data"}, quota)


def second_import(_: object) -> None:
    """a second import lists what only this side has, and removes it with --delete"""
    settings = {
        "lifecycle": content.LIFECYCLE,
        "tagging": b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
        "encryption": b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
                      b"</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>",
    }
    with empty_servers() as move:
        old, new = move.old.client(), move.client()
        for bucket in ("data", "dropped", "mixed", "moved"):
            ask(old, "PUT", f"/{bucket}")
            ask(old, "PUT", f"/{bucket}/f/o", body=b"x")
        for setting, document in settings.items():
            content.configure(old, "data", setting, document)
        set_quota(move.old, 1 << 20)
        move.run("--yes")
        move.run("--yes", "--bucket", "moved")
        ask(new, "PUT", "/mine")
        ask(new, "PUT", "/mixed/mine", body=b"x")
        for setting in settings:
            ask(old, "DELETE", "/data", {setting: ""})
        set_quota(move.old, 0)
        ask(old, "PUT", "/data/large", body=bytes(2 << 20))
        for bucket in ("dropped", "mixed", "moved"):
            ask(old, "DELETE", f"/{bucket}/f/o")
            ask(old, "DELETE", f"/{bucket}")
        # The old quota refuses the large object.
        text = move.run("--yes", code=1)
        true(all(f"data: {name}\n" in text for name in [*settings, "quota"]) and "the bucket dropped, with" in text, text)
        ask(new, "GET", "/dropped/f/o")
        (move.old.folder / "elsewhere").mkdir()
        with Source(move.old.folder / "elsewhere") as second:
            ask(second.client(), "PUT", "/second")
            move.run("--yes", "--delete", source=f"http://127.0.0.1:{second.port}")
            ask(new, "GET", "/dropped/f/o")
            ask(second.client(), "DELETE", "/second")
            true("probably emptied" in move.run("--yes", "--delete", source=f"http://127.0.0.1:{second.port}"), "an empty source")
        move.run("--yes", "--delete")
        equal([new.request("GET", "/data", {setting: ""})[0] for setting in settings], [404] * 3, "the settings")
        paths = {"/data/large": 200, "/dropped": 404, "/mixed/f/o": 404, "/mixed/mine": 200, "/mine": 200, "/moved/f/o": 200, "/second": 200}
        equal({path: new.request("HEAD", path)[0] for path in paths}, paths, "buckets and objects")


def emptied_source(_: object) -> None:
    """a bucket that was emptied on the source keeps its objects here, unless the operator insists"""
    with empty_servers() as move:
        old, new, paths = move.old.client(), move.client(), ("/plain/a", "/versions/a")
        ask(old, "PUT", "/plain")
        versioned(old, "versions")
        for path in paths:
            ask(old, "PUT", path, body=b"x")
        move.run("--yes")
        for path in paths:
            ask(old, "DELETE", path)
        equal(move.run("--yes", code=1).count("plain: the source has no object left"), 0, "without --delete, it loses nothing")
        true("plain: the source has no object left" in move.run("--yes", "--delete", code=1), "the refusal")
        equal([new.request("HEAD", path)[0] for path in paths], [200, 200], "after the refusals")
        move.run("--yes", "--delete", "--allow-emptied")
        equal([new.request("HEAD", path)[0] for path in paths], [404, 404], "with the flag")


CHECKS = [odd_objects, hidden_keys, lifecycle_rules, second_import, emptied_source]
