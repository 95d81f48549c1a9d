"""Writes objects of all kinds into the bucket `photos` of a Holdall."""

import base64
import datetime
import random
from collections.abc import Mapping
from urllib.parse import quote

from digests import checksum
from digests import header_of
from kinds import METADATA
from kinds import PART
from kinds import SHAPES
from kinds import TAGS
from kinds import Kind
from kinds import Shape
from kinds import key_of
from kinds import tagging_header
from versions import ask

import server as holdall
from s3 import Client
from s3 import without_namespace

Headers = dict[str, str]

# All large parts begin with these bytes, so that their CRCs are cheap, and end with bytes of their own.
BLOCK = random.Random(0).randbytes(PART - 64)

CUSTOMER_KEY = bytes(range(32))
CUSTOMER = {"algorithm": "AES256", "key": base64.b64encode(CUSTOMER_KEY).decode(), "key-md5": checksum("MD5", CUSTOMER_KEY)}
ENCRYPTION: dict[str, Headers] = {
    "none": {},
    "SSE-S3": {"x-amz-server-side-encryption": "AES256"},
    "SSE-KMS": {"x-amz-server-side-encryption": "aws:kms"},
    "SSE-C": {f"x-amz-server-side-encryption-customer-{name}": value for name, value in CUSTOMER.items()},
}
BYPASS = {"x-amz-bypass-governance-retention": "true"}


class Utf8Client(Client):
    """A client that can send header values with UTF-8 and with several spaces in a row."""

    def _signed(self, method: str, path: str, query: str, body: bytes, headers: Headers) -> Headers:
        trimmed = {name: " ".join(text.split()) for name, text in headers.items()}
        signed: Headers = super()._signed(method, path, query, body, trimmed)  # type: ignore[no-untyped-call]
        return signed | {name: text.encode().decode("latin-1") for name, text in headers.items()}


def content(size: int, choice: random.Random) -> bytes:
    """Returns new content."""
    return BLOCK + choice.randbytes(size - len(BLOCK)) if size >= PART else choice.randbytes(size)


def in_hours(hours: float) -> str:
    """Returns a date for a retention, in whole seconds."""
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=hours)).strftime("%Y-%m-%dT%H:%M:%SZ")


def tagging(tags: Mapping[str, str]) -> bytes:
    """Returns the document of PutObjectTagging."""
    listed = "".join(f"<Tag><Key>{name}</Key><Value>{value}</Value></Tag>" for name, value in tags.items())
    return f"<Tagging><TagSet>{listed}</TagSet></Tagging>".encode()


def retention(mode: str, until: str) -> bytes:
    """Returns the document of PutObjectRetention. The mode `none` removes a retention."""
    fields = "" if mode == "none" else f"<Mode>{mode}</Mode><RetainUntilDate>{until}</RetainUntilDate>"
    return f"<Retention>{fields}</Retention>".encode()


def legal_hold(status: str) -> bytes:
    """Returns the document of PutObjectLegalHold."""
    return f"<LegalHold><Status>{status}</Status></LegalHold>".encode()


class Writer:
    """Writes the object of one kind. Originals of copies go into the bucket `originals`."""

    def __init__(self, port: int, kind: Kind, number: int):
        self.client = Utf8Client(port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        self.kind = kind
        self.name = f"{number:04}"
        self.path = f"/photos/{key_of(kind, number)}"
        self.choice = random.Random(number)
        self.algorithm, _, self.checksum_type = kind["checksum"].removeprefix("none").partition(" ")
        self.encryption = ENCRYPTION[kind["encryption"]]
        # Parts repeat only the key of a customer.
        self.customer = self.encryption if kind["encryption"] == "SSE-C" else {}
        self.version = ""

    def write(self) -> None:
        """Writes the object, and the versions around it."""
        around = self.kind["versions"]
        if self.kind["key"] == "a and a/b":
            self._other(f"/photos/{self.name}")
        if around.startswith("over"):
            self._other(self.path)
        if around == "over a marker":
            ask(self.client, "DELETE", self.path)
        self.version = self._object(SHAPES[self.kind["shape"]])["x-amz-version-id"]
        if self.kind["time"] == "right after the object":
            self.change()
        if around == "under another":
            self._other(self.path)
        if around == "under a marker":
            ask(self.client, "DELETE", self.path)
        self.client.connection.close()

    def change(self) -> None:
        """Gives the object its tags, retention and hold with requests of their own."""
        kind, query, replaces = self.kind, {"versionId": self.version}, self.kind["time"] == "replaced later"
        if kind["tags"] != "none":
            ask(self.client, "PUT", self.path, {**query, "tagging": ""}, tagging(TAGS[kind["tags"]]))
        elif replaces:
            ask(self.client, "DELETE", self.path, {**query, "tagging": ""})
        if kind["retention"] != "none" or replaces:
            ask(self.client, "PUT", self.path, {**query, "retention": ""}, retention(kind["retention"], in_hours(24)), BYPASS)
        if kind["hold"] != "none":
            ask(self.client, "PUT", self.path, {**query, "legal-hold": ""}, legal_hold(kind["hold"]))
        self.client.connection.close()

    def _other(self, path: str) -> None:
        ask(self.client, "PUT", path, body=self.choice.randbytes(20))

    def _attributes(self) -> Headers:
        """Returns the headers that the object begins with."""
        kind, headers = self.kind, METADATA[self.kind["metadata"]] | self.encryption
        tags, mode, hours, hold = TAGS[kind["tags"]], kind["retention"], 24, kind["hold"]
        if kind["time"] == "replaced later":
            tags, mode, hours, hold = {"first": "tag"}, "GOVERNANCE", 48, "ON"
        elif kind["time"] in ("right after the object", "later"):
            return headers
        if tags:
            headers["x-amz-tagging"] = tagging_header(tags)
        if mode != "none":
            headers |= {"x-amz-object-lock-mode": mode, "x-amz-object-lock-retain-until-date": in_hours(hours)}
        if hold != "none":
            headers["x-amz-object-lock-legal-hold"] = hold
        return headers

    def _object(self, shape: Shape) -> Headers:
        """Writes the version that the kind describes, and returns the headers of the last reply."""
        if shape.then == "rename":
            self._upload(f"/photos/{self.name}.old", shape, self._attributes())
            return ask(self.client, "PUT", self.path, {"renameObject": ""}, headers={"x-amz-rename-source": f"{self.name}.old"})[0]
        if shape.then not in ("copy", "copy onto itself"):
            return self._upload(self.path, shape, self._attributes())
        original = f"/originals/{self.name}" if shape.then == "copy" else self.path
        self._upload(original, shape, self.encryption)
        headers = {"x-amz-copy-source": quote(original), "x-amz-metadata-directive": "REPLACE", "x-amz-tagging-directive": "REPLACE"}
        headers |= {name.replace("x-amz-", "x-amz-copy-source-"): value for name, value in self.customer.items()}
        return ask(self.client, "PUT", self.path, headers=headers | self._attributes())[0]

    def _upload(self, path: str, shape: Shape, headers: Headers) -> Headers:
        if isinstance(shape.content, int):
            size, reply = shape.content, self._put(path, {}, shape.content, headers)
        else:
            size, reply = sum(shape.content.values()), self._parts(path, shape.content, headers, shape.then == "copy parts")
        for more in shape.appends:
            reply = self._put(path, {}, more, {**self.customer, "x-amz-write-offset-bytes": str(size)})
            size += more
        return reply

    def _put(self, path: str, query: dict[str, str], size: int, headers: Headers) -> Headers:
        body = content(size, self.choice)
        digest = {header_of(self.algorithm): checksum(self.algorithm, body)} if self.algorithm else {}
        return ask(self.client, "PUT", path, query, body, headers | digest)[0]

    def _parts(self, path: str, sizes: Mapping[int, int], headers: Headers, are_copied: bool) -> Headers:
        if self.algorithm:
            headers = headers | {"x-amz-checksum-algorithm": self.algorithm, "x-amz-checksum-type": self.checksum_type}
        upload = without_namespace(ask(self.client, "POST", path, {"uploads": ""}, headers=headers)[1]).findtext("UploadId")
        listed, element = "", f"Checksum{self.algorithm}"
        for number, size in sizes.items():
            query = {"partNumber": str(number), "uploadId": upload}
            if are_copied:
                self._put(f"/originals/{self.name}", {}, size, {})
                source = {**self.customer, "x-amz-copy-source": f"/originals/{self.name}"}
                result = without_namespace(ask(self.client, "PUT", path, query, headers=source)[1])
                etag, digest = result.findtext("ETag"), result.findtext(element)
            else:
                reply = self._put(path, query, size, self.customer)
                etag, digest = reply["etag"], reply.get(header_of(self.algorithm))
            field = f"<{element}>{digest}</{element}>" if self.algorithm else ""
            listed += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag>{field}</Part>"
        document = f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode()
        return ask(self.client, "POST", path, {"uploadId": upload}, document, self.customer)[0]
