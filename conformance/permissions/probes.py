"""The content of a bucket, the requests of every kind that a caller sends to it, and what they leave behind."""

import base64
import hashlib
import json
import time
from collections.abc import Iterator
from dataclasses import dataclass
from dataclasses import field
from urllib.parse import quote

from s3 import Client
from s3 import Interrupted
from s3 import without_namespace

UNTIL = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3.5 * 86400))
LOCKED = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": UNTIL}
BYPASS = {"x-amz-bypass-governance-retention": "true"}
TAGS = b"<Tagging><TagSet><Tag><Key>kind</Key><Value>new</Value></Tag></TagSet></Tagging>"
RETENTION = f"<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>{UNTIL}</RetainUntilDate></Retention>".encode()
HOLD = b"<LegalHold><Status>ON</Status></LegalHold>"
SELECT = (b"<SelectObjectContentRequest><Expression>select * from s3object</Expression><ExpressionType>SQL</ExpressionType>"
          b"<InputSerialization><CSV/></InputSerialization><OutputSerialization><CSV/></OutputSerialization></SelectObjectContentRequest>")

SETTINGS = {
    "tagging": TAGS,
    "versioning": b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
    "lifecycle": b"<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>"
                 b"<Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>",
    "notification": b"<NotificationConfiguration></NotificationConfiguration>",
    "object-lock": b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>",
}

# The objects of each bucket, with the headers of their uploads. Each request that deletes or changes something has one of its own.
TAGGED = {"x-amz-tagging": "kind=open"}
OBJECTS = {"plain": {}, "tagged": TAGGED, "deleted": {}, "purged": {}, "listed": {}, "listed-version": {}, "retagged": {},
           "retagged-version": {}, "untagged": TAGGED, "untagged-version": TAGGED}
LOCKABLE = {"locked": LOCKED, "retained": {}, "held": {}}


@dataclass
class Probe:
    """A request. Its name begins with that of the operation."""

    name: str
    method: str
    path: str
    query: dict[str, str] = field(default_factory=dict)
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)

    def send(self, client: Client) -> tuple[int, dict[str, str], bytes]:
        """Sends the request. MinIO closes the connection after some refusals, so a broken one is opened again."""
        digest = {"content-md5": base64.b64encode(hashlib.md5(self.body).digest()).decode()} if self.body else {}
        arguments = (self.method, self.path, self.query, self.body, self.headers | digest)
        try:
            status, headers, body = client.request(*arguments)
        except Interrupted:
            status, headers, body = client.request(*arguments)
        return status, {name.lower(): value for name, value in headers.items()}, body

    def need(self, client: Client) -> tuple[dict[str, str], bytes]:
        """Sends a request that must succeed."""
        status, headers, body = self.send(client)
        if status >= 300:
            raise AssertionError(f"{self.name} {self.path}: {status} {body[:300]!r}")
        return headers, body


@dataclass
class Place:
    """A folder of a bucket. A bucket with locks has versions; another one has only the version `null` of each object."""

    bucket: str
    folder: str
    has_locks: bool
    versions: dict[str, str] = field(default_factory=dict)

    def path(self, name: str) -> str:
        """Returns the path of an object."""
        return f"/{self.bucket}/{self.folder}/{name}"

    def fill(self, root: Client) -> None:
        """Creates the bucket and its objects."""
        Probe("CreateBucket", "PUT", f"/{self.bucket}", headers={"x-amz-bucket-object-lock-enabled": "true"} if self.has_locks else {}).need(root)
        for name, headers in (OBJECTS | LOCKABLE if self.has_locks else OBJECTS).items():
            reply = Probe("PutObject", "PUT", self.path(name), {}, b"a,b\n", headers).need(root)[0]
            self.versions[name] = reply.get("x-amz-version-id", "null")

    def version(self, name: str) -> dict[str, str]:
        """Returns the parameter for the version of an object. A missing object gets the id of another one."""
        return {"versionId": self.versions.get(name, self.versions["plain"])}

    def reads(self) -> Iterator[Probe]:
        """Returns the requests that read objects."""
        kinds: list[tuple[str, str, dict[str, str], dict[str, str]]] = [
            ("GetObject", "GET", {}, {}), ("HeadObject", "HEAD", {}, {}), ("GetObjectTagging", "GET", {"tagging": ""}, {}),
            ("GetObjectAttributes", "GET", {"attributes": ""}, {"x-amz-object-attributes": "ETag"})]
        for operation, method, query, headers in kinds:
            for name in ("plain", "tagged", "missing"):
                yield Probe(f"{operation} {name}", method, self.path(name), query, b"", headers)
                yield Probe(f"{operation} {name} version", method, self.path(name), query | self.version(name), b"", headers)
        yield Probe("GetObject from a site", "GET", self.path("plain"), headers={"referer": "http://site/page"})
        yield Probe("GetObject without a bucket", "GET", f"/{self.bucket}-missing/key")
        yield Probe("GetObjectAcl", "GET", self.path("plain"), {"acl": ""})
        yield Probe("SelectObjectContent", "POST", self.path("plain"), {"select": "", "select-type": "2"}, SELECT)

    def writes(self) -> Iterator[Probe]:
        """Returns the requests that create, change and delete objects."""
        uploads = {"new": {}, "with-tags": TAGGED, "with-acl": {"x-amz-acl": "public-read"}, "with-class": {"x-amz-storage-class": "STANDARD"}}
        for name, headers in uploads.items():
            yield Probe(f"PutObject {name}", "PUT", self.path(name), {}, b"new", headers)
        for name in ("plain", "tagged", "missing"):
            source = quote(self.path(name)[1:])
            yield Probe(f"CopyObject {name}", "PUT", self.path(f"copy-{name}"), headers={"x-amz-copy-source": source})
            headers = {"x-amz-copy-source": f"{source}?versionId={self.version(name)['versionId']}", "x-amz-metadata-directive": "REPLACE"}
            yield Probe(f"CopyObject {name} version", "PUT", self.path(f"copy-version-{name}"), headers=headers)
        for operation, method, name, body in (("PutObjectTagging", "PUT", "retagged", TAGS), ("DeleteObjectTagging", "DELETE", "untagged", b"")):
            yield Probe(operation, method, self.path(name), {"tagging": ""}, body)
            yield Probe(f"{operation} version", method, self.path(f"{name}-version"), {"tagging": ""} | self.version(f"{name}-version"), body)
            yield Probe(f"{operation} missing", method, self.path("missing"), {"tagging": ""}, body)
        yield Probe("PutObjectAcl", "PUT", self.path("plain"), {"acl": ""}, headers={"x-amz-acl": "private"})
        yield Probe("DeleteObject", "DELETE", self.path("deleted"))
        yield Probe("DeleteObject version", "DELETE", self.path("purged"), self.version("purged"))
        yield Probe("DeleteObject missing version", "DELETE", self.path("missing"), self.version("missing"))
        objects = (f"<Delete><Object><Key>{self.folder}/listed</Key></Object><Object><Key>{self.folder}/listed-version</Key>"
                   f"<VersionId>{self.versions['listed-version']}</VersionId></Object></Delete>")
        yield Probe("DeleteObjects", "POST", f"/{self.bucket}", {"delete": ""}, objects.encode())

    def locks(self) -> Iterator[Probe]:
        """Returns the requests about retention and legal holds."""
        if not self.has_locks:
            return
        yield Probe("PutObject with-retention", "PUT", self.path("with-retention"), {}, b"new", LOCKED)
        yield Probe("PutObject with-hold", "PUT", self.path("with-hold"), {}, b"new", {"x-amz-object-lock-legal-hold": "ON"})
        for suffix, with_version in (("", False), (" version", True)):
            for operation, setting, name, body in (("Retention", "retention", "retained", RETENTION), ("LegalHold", "legal-hold", "held", HOLD)):
                query = {setting: ""} | (self.version(name) if with_version else {})
                yield Probe(f"PutObject{operation}{suffix}", "PUT", self.path(name), query, body)
                yield Probe(f"GetObject{operation}{suffix}", "GET", self.path(name), query)
        yield Probe("DeleteObject locked version", "DELETE", self.path("locked"), self.version("locked"), headers=BYPASS)

    def multipart(self, root: Client) -> Iterator[Probe]:
        """Returns the requests of multipart uploads. The root user begins the uploads that they continue."""
        def begin(name: str) -> dict[str, str]:
            reply = Probe("CreateMultipartUpload", "POST", self.path(name), {"uploads": ""}).need(root)[1]
            return {"uploadId": without_namespace(reply).findtext("UploadId") or ""}

        path, upload = self.path("parts"), begin("parts")
        etag = Probe("UploadPart", "PUT", path, upload | {"partNumber": "1"}, b"part").need(root)[0]["etag"]
        yield Probe("CreateMultipartUpload", "POST", self.path("begun"), {"uploads": ""}, headers=TAGGED)
        yield Probe("UploadPart", "PUT", path, upload | {"partNumber": "2"}, b"part")
        yield Probe("UploadPartCopy", "PUT", path, upload | {"partNumber": "3"}, headers={"x-amz-copy-source": quote(self.path("plain")[1:])})
        yield Probe("ListParts", "GET", path, upload)
        parts = f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>"
        yield Probe("CompleteMultipartUpload", "POST", path, upload, parts.encode())
        yield Probe("AbortMultipartUpload", "DELETE", self.path("aborted"), begin("aborted"))

    def bucket_requests(self) -> Iterator[Probe]:
        """Returns the requests about the bucket, except those that change its policy."""
        path = f"/{self.bucket}"
        yield Probe("ListBuckets", "GET", "/")
        yield Probe("HeadBucket", "HEAD", path)
        listings: dict[str, dict[str, str]] = {"ListObjects": {}, "ListObjectsV2": {"list-type": "2"}, "ListObjectVersions": {"versions": ""}}
        for operation, query in listings.items():
            yield Probe(operation, "GET", path, query)
            yield Probe(f"{operation} folder", "GET", path, query | {"prefix": f"{self.folder}/", "delimiter": "/", "max-keys": "5"})
        for setting in ("uploads", "location", "policy", "policyStatus", "encryption", "replication", "acl", "cors", "website", "logging",
                        "accelerate", "requestPayment", *SETTINGS):
            yield Probe(f"GetBucket {setting}", "GET", path, {setting: ""})
        for setting, document in SETTINGS.items():
            if self.has_locks or setting not in ("versioning", "object-lock"):
                yield Probe(f"PutBucket {setting}", "PUT", path, {setting: ""}, document)
        for setting in ("lifecycle", "encryption"):
            yield Probe(f"DeleteBucket {setting}", "DELETE", path, {setting: ""})
        yield Probe("PutBucket acl", "PUT", path, {"acl": ""}, headers={"x-amz-acl": "private"})
        yield Probe("DeleteBucket", "DELETE", path)
        yield Probe("CreateBucket", "PUT", f"{path}-new")

    def policy_changes(self) -> Iterator[Probe]:
        """Returns the requests that change the policy of the bucket, and so must be the last ones."""
        statement = {"Effect": "Deny", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject"], "Resource": [f"arn:aws:s3:::{self.bucket}/x"]}
        yield Probe("DeleteBucket policy", "DELETE", f"/{self.bucket}", {"policy": ""})
        yield Probe("PutBucket policy", "PUT", f"/{self.bucket}", {"policy": ""},
                    json.dumps({"Version": "2012-10-17", "Statement": [statement]}).encode())

    def state(self, root: Client) -> dict[str, object]:
        """Returns what the requests have left behind, and deletes the bucket that they may have created."""
        listing = without_namespace(Probe("ListObjectVersions", "GET", f"/{self.bucket}", {"versions": ""}).need(root)[1])
        state: dict[str, object] = {
            f"{kind} {item.findtext('Key')}": item.findtext("Size") or "0" for kind in ("Version", "DeleteMarker") for item in listing.iter(kind)}
        shown = [(self.path(name), "tagging", b"kind") for name in OBJECTS if "tagged" in name]
        if self.has_locks:
            shown += [(self.path("retained"), "retention", b"GOVERNANCE"), (self.path("held"), "legal-hold", b">ON<")]
        for path, setting, text in [*shown, (f"/{self.bucket}", "tagging", b"kind"), (f"/{self.bucket}", "lifecycle", b"tmp/")]:
            state[f"{setting} of {path}"] = text in Probe("Get", "GET", path, {setting: ""}).send(root)[2]
        state["new bucket"] = Probe("DeleteBucket", "DELETE", f"/{self.bucket}-new").send(root)[0]
        return state
