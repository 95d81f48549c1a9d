"""A small S3 server that refuses what AWS refuses. It has the bucket `photos` in memory, with versioning and object lock.

The key for copies has the permissions of docs/guides/replication.md, and each request needs those that AWS documents for it.
"""

import base64
import contextlib
import datetime
import email.utils
import hashlib
import http.server
import pathlib
import re
import secrets
import threading
from collections.abc import Callable
from collections.abc import Mapping
from dataclasses import dataclass
from dataclasses import field
from typing import Self
from urllib.parse import parse_qsl
from urllib.parse import quote
from urllib.parse import unquote
from xml.sax.saxutils import escape

import permissions
import strict_rules as rules
from digests import checksum
from digests import header_of
from strict_rules import HOLD
from strict_rules import MODE
from strict_rules import UNTIL
from strict_rules import Part
from strict_rules import Refusal
from strict_rules import Request
from strict_rules import require

import server as holdall
from s3 import without_namespace

ENCRYPTION = "x-amz-server-side-encryption"
STORED = ("content-type", "cache-control", "content-disposition", "content-encoding", "content-language", "expires",
          "x-amz-website-redirect-location", "x-amz-storage-class", ENCRYPTION, MODE, UNTIL, HOLD)
RESOURCES = ("versioning", "object-lock", "versions", "uploads", "uploadId", "tagging", "retention", "legal-hold", "attributes", "acl")

Reply = tuple[int, dict[str, str], bytes]


@dataclass
class Stored:
    """A version. A delete marker has no body."""

    body: bytes | None = None
    etag: str = ""
    headers: dict[str, str] = field(default_factory=dict)
    tags: dict[str, str] = field(default_factory=dict)
    id: str = field(default_factory=lambda: f"v.{secrets.token_hex(14)}_x")
    date: datetime.datetime = field(default_factory=lambda: datetime.datetime.now(datetime.UTC).replace(microsecond=0))


@dataclass
class Upload:
    """A multipart upload."""

    key: str
    version: Stored
    algorithm: str
    checksum_type: str
    parts: dict[int, Part] = field(default_factory=dict)


def element(name: str, *children: str, **fields: object) -> str:
    """Returns XML. Control characters become references, as AWS writes them."""
    texts = [f"<{tag}>{escape(str(value))}</{tag}>" for tag, value in fields.items()]
    inner = re.sub(r"[\x00-\x1f]", lambda found: f"&#x{ord(found[0]):x};", "".join([*texts, *children]))
    return f"<{name}>{inner}</{name}>"


def document(name: str, *children: str, **fields: object) -> Reply:
    """Returns a reply with XML."""
    return 200, {"content-type": "application/xml"}, element(name, *children, **fields).encode()


class Bucket:
    """The content of the bucket, and its operations. It serves one request at a time."""

    def __init__(self) -> None:
        self.objects: dict[str, list[Stored]] = {}
        self.uploads: dict[str, Upload] = {}
        self.allowed = permissions.actions("AWS")
        self.is_root = False

    def serve(self, request: Request, access_key: str) -> Reply:
        """Answers a request."""
        self.is_root = access_key == holdall.ACCESS_KEY
        require(request.path.split("/")[1] == "photos", "NoSuchBucket", "there is no such bucket", 404)
        resource = next((name for name in RESOURCES if name in request.query), "")
        version = "Version" if "versionId" in request.query else ""
        operations: dict[tuple[str, str], tuple[str, Callable[[Request], Reply]]] = {
            ("PUT", ""): ("PutObject", self._put),
            ("GET", ""): (f"GetObject{version}", self._get),
            ("HEAD", ""): (f"GetObject{version}", self._get),
            ("DELETE", ""): (f"DeleteObject{version}", self._delete),
            ("POST", "uploads"): ("PutObject", self._begin),
            ("PUT", "uploadId"): ("PutObject", self._put_part),
            ("GET", "uploadId"): ("ListMultipartUploadParts", self._list_parts),
            ("POST", "uploadId"): ("PutObject", self._complete),
            ("DELETE", "uploadId"): ("AbortMultipartUpload", self._abort),
            ("GET", "tagging"): (f"GetObject{version}Tagging", self._get_tags),
            ("PUT", "tagging"): (f"PutObject{version}Tagging", self._put_tags),
            ("DELETE", "tagging"): (f"DeleteObject{version}Tagging", self._put_tags),
            ("GET", "retention"): ("GetObjectRetention", self._get_lock),
            ("PUT", "retention"): ("PutObjectRetention", self._put_retention),
            ("GET", "legal-hold"): ("GetObjectLegalHold", self._get_lock),
            ("PUT", "legal-hold"): ("PutObjectLegalHold", self._put_hold),
        } if request.key else {
            ("GET", "versioning"): ("GetBucketVersioning", lambda _: document("VersioningConfiguration", Status="Enabled")),
            ("GET", "object-lock"): ("GetBucketObjectLockConfiguration", lambda _: document("ObjectLockConfiguration", ObjectLockEnabled="Enabled")),
            ("GET", "versions"): ("ListBucketVersions", self._list),
            ("GET", "uploads"): ("ListBucketMultipartUploads", self._list_uploads),
        }
        require((request.method, resource) in operations, "NotImplemented", "the strict target lacks this operation", 501)
        action, operation = operations[request.method, resource]
        self._need(action)
        return operation(request)

    def _may(self, action: str) -> bool:
        return self.is_root or f"s3:{action}" in self.allowed

    def _need(self, action: str) -> None:
        require(self._may(action), "AccessDenied", f"the key lacks s3:{action}", 403)

    def _bypasses(self, request: Request) -> bool:
        return request.headers.get("x-amz-bypass-governance-retention", "").lower() == "true" and self._may("BypassGovernanceRetention")

    def _named(self, request: Request) -> Stored | None:
        versions, wanted = self.objects.get(request.key, []), request.query.get("versionId")
        require(wanted is None or re.fullmatch(r"null|v\.\w{30}", wanted), "InvalidArgument", "the version id is not valid")
        return next((version for version in versions if wanted in (None, version.id)), None)

    def _find(self, request: Request) -> Stored:
        version, has_id = self._named(request), "versionId" in request.query
        if not version:
            self._need("ListBucket")
            raise Refusal(404, "NoSuchVersion" if has_id else "NoSuchKey", "there is no such object")
        if version.body is None:
            status, code = (405, "MethodNotAllowed") if has_id else (404, "NoSuchKey")
            raise Refusal(status, code, "this is a delete marker", {"x-amz-delete-marker": "true", "x-amz-version-id": version.id})
        return version

    def _new(self, request: Request) -> Stored:
        require("versionId" not in request.query, "InvalidArgument", "this operation takes no version id")
        rules.check_attributes(request)
        for header, action in (("x-amz-tagging", "PutObjectTagging"), (MODE, "PutObjectRetention"), (HOLD, "PutObjectLegalHold")):
            if header in request.headers:
                self._need(action)
        headers = {name: value for name, value in request.headers.items() if name in STORED or name.startswith("x-amz-meta-")}
        tags = rules.check_tags(parse_qsl(request.headers.get("x-amz-tagging", ""), keep_blank_values=True))
        return Stored(headers={"content-type": "binary/octet-stream", **headers}, tags=tags)

    def _add(self, key: str, version: Stored) -> dict[str, str]:
        self.objects.setdefault(key, []).insert(0, version)
        return {"x-amz-version-id": version.id}

    def _put(self, request: Request) -> Reply:
        version = self._new(request)
        rules.check_digests(request, _lock_of(version))
        version.body, version.etag = request.body, _etag(version, request.body)
        return 200, {"etag": f'"{version.etag}"', **self._add(request.key, version)}, b""

    def _get(self, request: Request) -> Reply:
        version = self._find(request)
        require(request.method == "HEAD" or version.headers.get("x-amz-storage-class") not in ("GLACIER", "DEEP_ARCHIVE"),
                "InvalidObjectState", "the object is archived", 403)
        guarded = {MODE: "GetObjectRetention", UNTIL: "GetObjectRetention", HOLD: "GetObjectLegalHold"}
        headers = {name: value for name, value in version.headers.items() if name not in guarded or self._may(guarded[name])}
        for name, value in headers.items():
            if name.startswith("x-amz-meta-") and not value.isascii():
                headers[name] = f"=?UTF-8?B?{base64.b64encode(value.encode('latin-1')).decode()}?="
        if version.tags and self._may("GetObjectTagging"):
            headers["x-amz-tagging-count"] = str(len(version.tags))
        headers |= {"etag": f'"{version.etag}"', "x-amz-version-id": version.id,
                    "last-modified": email.utils.format_datetime(version.date, usegmt=True)}
        return 200, headers, version.body or b""

    def _delete(self, request: Request) -> Reply:
        if "versionId" not in request.query:
            return 204, {"x-amz-delete-marker": "true", **self._add(request.key, Stored())}, b""
        if version := self._named(request):
            mode = _mode_of(version)
            is_free = version.headers.get(HOLD) != "ON" and (not mode or mode == "GOVERNANCE" and self._bypasses(request))
            require(is_free, "AccessDenied", "object lock protects the version", 403)
            self.objects[request.key].remove(version)
        return 204, {"x-amz-version-id": request.query["versionId"]}, b""

    def _begin(self, request: Request) -> Reply:
        upload = secrets.token_urlsafe(24)
        self.uploads[upload] = Upload(request.key, self._new(request), *rules.checksum_of_upload(request))
        return document("InitiateMultipartUploadResult", Bucket="photos", Key=request.key, UploadId=upload)

    def _upload(self, request: Request) -> Upload:
        upload = self.uploads.get(request.query["uploadId"])
        if not upload or upload.key != request.key:
            raise Refusal(404, "NoSuchUpload", "there is no such upload")
        require("versionId" not in request.query, "InvalidArgument", "this operation takes no version id")
        return upload

    def _put_part(self, request: Request) -> Reply:
        upload, number = self._upload(request), int(request.query["partNumber"])
        require(1 <= number <= rules.PARTS_MAX, "InvalidArgument", "part numbers go from 1 to 10,000")
        require(ENCRYPTION not in request.headers, "InvalidArgument", "a part cannot choose its encryption")
        given = rules.check_digests(request, _lock_of(upload.version))
        is_fitting = not upload.algorithm or upload.algorithm in given or not given and upload.checksum_type == "FULL_OBJECT"
        require(is_fitting, "InvalidRequest", f"the upload has {upload.algorithm}, but the part has {list(given)}")
        part = upload.parts[number] = Part(request.body, _etag(upload.version, request.body), given)
        return 200, {"etag": f'"{part.etag}"', **{header_of(name): value for name, value in given.items()}}, b""

    def _list_parts(self, request: Request) -> Reply:
        parts = [element("Part", PartNumber=number, ETag=f'"{part.etag}"', Size=len(part.body),
                         **{f"Checksum{name}": value for name, value in part.checksums.items()})
                 for number, part in sorted(self._upload(request).parts.items())]
        return document("ListPartsResult", *parts, Key=request.key, IsTruncated="false")

    def _complete(self, request: Request) -> Reply:
        upload = self._upload(request)
        listed = [{child.tag: child.text for child in part} for part in without_namespace(request.body)]
        parts = rules.check_completion(listed, upload.parts, upload.algorithm, upload.checksum_type)
        version, body = upload.version, b"".join(part.body for part in parts)
        require(request.headers.get("x-amz-checksum-type", upload.checksum_type) == upload.checksum_type, "BadDigest",
                "the upload has another checksum type")
        if upload.checksum_type == "FULL_OBJECT" and (whole := request.headers.get(header_of(upload.algorithm))):
            require(whole == checksum(upload.algorithm, body), "BadDigest", "the checksum does not fit the object")
        version.body = body
        version.etag = f"{hashlib.md5(bytes.fromhex(''.join(part.etag for part in parts))).hexdigest()}-{len(parts)}"
        del self.uploads[request.query["uploadId"]]
        return 200, self._add(request.key, version), document("CompleteMultipartUploadResult", Key=request.key, ETag=f'"{version.etag}"')[2]

    def _abort(self, request: Request) -> Reply:
        self._upload(request)
        del self.uploads[request.query["uploadId"]]
        return 204, {}, b""

    def _get_tags(self, request: Request) -> Reply:
        tags = [element("Tag", Key=name, Value=value) for name, value in self._find(request).tags.items()]
        return document("Tagging", element("TagSet", *tags))

    def _put_tags(self, request: Request) -> Reply:
        version = self._find(request)
        if request.method == "DELETE":
            version.tags = {}
            return 204, {}, b""
        rules.check_digests(request, "PutObjectTagging")
        version.tags = rules.check_tags([(tag.findtext("Key"), tag.findtext("Value")) for tag in without_namespace(request.body).iter("Tag")])
        return 200, {"x-amz-version-id": version.id}, b""

    def _get_lock(self, request: Request) -> Reply:
        headers, is_hold = self._find(request).headers, "legal-hold" in request.query
        require((HOLD if is_hold else MODE) in headers, "NoSuchObjectLockConfiguration", "the version has no such lock", 404)
        if is_hold:
            return document("LegalHold", Status=headers[HOLD])
        return document("Retention", Mode=headers[MODE], RetainUntilDate=headers[UNTIL])

    def _put_retention(self, request: Request) -> Reply:
        version, asked = self._find(request), without_namespace(request.body)
        rules.check_digests(request, "PutObjectRetention")
        mode, until = asked.findtext("Mode"), asked.findtext("RetainUntilDate")
        rules.check_retention(mode, until)
        if before := _mode_of(version):
            date = datetime.datetime.fromisoformat
            is_extended = mode == before and date(until) >= date(version.headers[UNTIL])
            require(is_extended or before == "GOVERNANCE" and self._bypasses(request), "AccessDenied", "object lock protects the version", 403)
        others = {name: value for name, value in version.headers.items() if name not in (MODE, UNTIL)}
        version.headers = others | ({MODE: mode, UNTIL: until} if mode else {})
        return 200, {}, b""

    def _put_hold(self, request: Request) -> Reply:
        version, status = self._find(request), without_namespace(request.body).findtext("Status")
        rules.check_digests(request, "PutObjectLegalHold")
        require(status in ("ON", "OFF"), "MalformedXML", "the legal hold is neither ON nor OFF")
        version.headers[HOLD] = status
        return 200, {}, b""

    def _list(self, request: Request) -> Reply:
        query, spell = request.query, _spelling(request.query)
        after, after_version = query.get("key-marker", ""), query.get("version-id-marker")
        rows = [(key, version) for key in sorted(self.objects) if key >= after and key.startswith(query.get("prefix", ""))
                for version in self.objects[key]]
        ids = [version.id for key, version in rows if key == after]
        rows = rows[ids.index(after_version) + 1 if after_version in ids else len(ids):]
        page = rows[:min(int(query.get("max-keys", "1000")), 1000)]
        items = [element("DeleteMarker" if version.body is None else "Version", Key=spell(key), VersionId=version.id,
                         IsLatest=str(version is self.objects[key][0]).lower(), LastModified=f"{version.date:%Y-%m-%dT%H:%M:%S}.000Z",
                         **({} if version.body is None else {"ETag": f'"{version.etag}"', "Size": len(version.body)}))
                 for key, version in page]
        fields = {"IsTruncated": "false", **({"EncodingType": "url"} if "encoding-type" in query else {})}
        if len(page) < len(rows):
            fields |= {"IsTruncated": "true", "NextKeyMarker": spell(page[-1][0]), "NextVersionIdMarker": page[-1][1].id}
        return document("ListVersionsResult", *items, **fields)

    def _list_uploads(self, request: Request) -> Reply:
        spell, prefix = _spelling(request.query), request.query.get("prefix", "")
        uploads = [element("Upload", Key=spell(upload.key), UploadId=name) for name, upload in self.uploads.items() if upload.key.startswith(prefix)]
        return document("ListMultipartUploadsResult", *uploads, IsTruncated="false")


def _spelling(query: Mapping[str, str]) -> Callable[[str], str]:
    """Returns how a listing writes keys. With `encoding-type=url`, AWS writes a space as a plus."""
    return (lambda key: quote(key).replace("%20", "+")) if query.get("encoding-type") == "url" else str


def _etag(version: Stored, body: bytes) -> str:
    return secrets.token_hex(16) if version.headers.get(ENCRYPTION) == "aws:kms" else hashlib.md5(body).hexdigest()


def _lock_of(version: Stored) -> str:
    return "an upload with object lock" if MODE in version.headers or HOLD in version.headers else ""


def _mode_of(version: Stored) -> str:
    """Returns the mode of a retention that has not ended."""
    return version.headers[MODE] if MODE in version.headers and rules.is_future(version.headers[UNTIL]) else ""


class Strict:
    """The server, in threads of this process."""

    def __init__(self, _folder: pathlib.Path):
        self.port: int = holdall.free_port()
        self.bucket = Bucket()
        self.turn = threading.Lock()
        strict = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def handle(self) -> None:
                with contextlib.suppress(ConnectionError):
                    super().handle()

            def answer(self) -> None:
                strict._answer(self)

            do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = answer

            def log_message(self, *_: object) -> None:
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 128

        self.server = Server(("127.0.0.1", self.port), Handler)

    def __enter__(self) -> Self:
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def key_for_copies(self) -> str:
        """Returns the access key with the permissions of docs/guides/replication.md."""
        return permissions.ACCESS_KEY

    def _answer(self, handler: http.server.BaseHTTPRequestHandler) -> None:
        path, _, query = handler.path.partition("?")
        given = {name.lower(): ",".join(value.strip(" ") for value in handler.headers.get_all(name, [])) for name in handler.headers}
        length = int(given.get("content-length", "0"))
        try:
            if length > rules.BODY_BYTES_MAX or "transfer-encoding" in given:
                handler.close_connection = True
                require(not length, "EntityTooLarge", "a body has at most 5 GiB")
                raise Refusal(501, "NotImplemented", "a body needs Content-Length")
            request = Request(handler.command, unquote(path), dict(parse_qsl(query, keep_blank_values=True)), given, handler.rfile.read(length))
            if len(request.body) < length:
                raise ConnectionResetError
            rules.check_limits(request)
            access_key = rules.authenticate(request, holdall.SECRET_KEY)
            with self.turn:
                status, headers, body = self.bucket.serve(request, access_key)
        except Refusal as refusal:
            status, headers, body = refusal.status, refusal.headers, document("Error", Code=refusal.code, Message=refusal)[2]
        handler.send_response(status)
        for name, value in {**headers, "content-length": str(len(body))}.items():
            handler.send_header(name, value)
        handler.end_headers()
        if handler.command != "HEAD":
            handler.wfile.write(body)
