"""Cases for the operations of S3, with POST forms."""

import base64
import dataclasses
import functools
import hashlib
from collections.abc import Mapping
from urllib.parse import quote
from xml.sax.saxutils import escape

import routes
from case import FEW
from case import MANY
from case import SOME
from case import Build
from case import Case
from case import Cases
from case import largest_head
from case import plain_cases
from scene import ATTRIBUTES
from scene import BLOCK
from scene import INBOX
from scene import LARGE
from scene import PAGE
from scene import SHARED
from scene import TAGS
from scene import Scene
from scene import Upload
from scene import longest_key
from wire import KIB
from wire import MIB
from wire import Request

# Operations of sub-resources that take no input, or that these callers may not use. The router's table has their addresses.
PLAIN = """
    GetBucketLocation GetBucketVersioning PutBucketVersioning GetBucketAcl PutBucketAcl
    GetBucketPolicy PutBucketPolicy DeleteBucketPolicy GetBucketPolicyStatus
    GetPublicAccessBlock PutPublicAccessBlock DeletePublicAccessBlock
    GetBucketOwnershipControls PutBucketOwnershipControls DeleteBucketOwnershipControls
    GetBucketCors PutBucketCors DeleteBucketCors GetBucketEncryption PutBucketEncryption DeleteBucketEncryption
    GetBucketLifecycleConfiguration PutBucketLifecycleConfiguration DeleteBucketLifecycle
    GetBucketTagging PutBucketTagging DeleteBucketTagging GetBucketWebsite PutBucketWebsite DeleteBucketWebsite
    GetBucketLogging PutBucketLogging GetBucketNotificationConfiguration PutBucketNotificationConfiguration
    GetBucketReplication PutBucketReplication DeleteBucketReplication GetBucketRequestPayment PutBucketRequestPayment
    GetBucketAccelerateConfiguration PutBucketAccelerateConfiguration GetObjectLockConfiguration PutObjectLockConfiguration
    GetObjectAcl GetObjectTagging DeleteObjectTagging GetObjectRetention GetObjectLegalHold RestoreObject
"""
UNSUPPORTED = "BucketMetadata BucketAbac BucketDefaultStorageClass CreateSession GetObjectTorrent ObjectAnnotation"

# The visitor of an upload link may only create objects.
NEW = {"if-none-match": "*"}
ELEMENTS_MAX = 120_000


def xml(name: str, *content: str) -> str:
    """Returns an element."""
    return f"<{name}>{''.join(content)}</{name}>"


@functools.cache
def most_elements(root: str, size: int) -> bytes:
    """Returns a document of this size with as many elements as the parser accepts."""
    count = min(ELEMENTS_MAX - 1, (size - 100) // 4)
    return xml(root, "<a/>" * count).encode().ljust(size)


def document(method: str, path: str, query: Mapping[str, str], body: str | bytes) -> Request:
    """Returns a request with a document and its checksum."""
    content = body.encode() if isinstance(body, str) else body
    headers = {"content-md5": base64.b64encode(hashlib.md5(content).digest()).decode()}
    return Request(method, path, list(query.items()), headers, content)


def with_headers(request: Request, headers: Mapping[str, str]) -> Request:
    """Adds headers."""
    return dataclasses.replace(request, headers={**request.headers, **headers})


def plain(build: Build, *, is_unsupported: bool = False, must_succeed: bool = False) -> list[Case]:
    """Returns the plain cases with the largest XML document."""
    return plain_cases(build, most_elements("a", MIB), is_unsupported=is_unsupported, must_succeed=must_succeed)


def on_bucket(method: str, query: Mapping[str, str]) -> Build:
    """Returns the builder of a request for the home folder."""
    return lambda s: Request(method, f"/{s.home}", list(query.items()))


def on_object(method: str, query: Mapping[str, str]) -> Build:
    """Returns the builder of a request for the small object."""
    return lambda s: Request(method, s.path(s.small), list(query.items()))


def control(method: str, path: str) -> Build:
    """Returns the builder of a request of S3 Control."""
    headers = {"x-amz-account-id": "000000000000"}
    return lambda s: Request(method, f"/v20180820/{path.format(s.home)}", [("tagKeys", "a")], headers)


def sub_resource_cases() -> Cases:
    """Returns the plain cases of sub-resources."""
    buckets, objects = routes.sub_resources("BUCKET"), routes.sub_resources("OBJECT")
    builds = {name: on_bucket(method, {resource: ""}) for name, (method, resource) in buckets.items()}
    builds |= {name: on_object(method, {resource: ""}) for name, (method, resource) in objects.items()}
    cases = {name: plain(builds[name]) for name in PLAIN.split()}
    cases |= {name: plain(builds[name], is_unsupported=True) for name in UNSUPPORTED.split()}
    for kind in ("Analytics", "IntelligentTiering", "Inventory", "Metrics"):
        listing = f"ListBucket{kind}Configurations"
        cases[listing] = plain(builds[listing])
        for verb in ("Get", "Put", "Delete"):
            cases[f"{verb}Bucket{kind}Configuration"] = plain(on_bucket(verb.upper(), {buckets[listing][1]: "", "id": "a"}))
    return cases


def bucket_cases() -> Cases:
    """Returns the cases for buckets and accounts."""
    cors = {
        "origin": "http://localhost",
        "access-control-request-method": "PUT",
        "access-control-request-headers": "a," * 2000 + "a",
    }
    listen = on_bucket("GET", {"events": "s3:ObjectCreated:*"})
    return {
        "ListBuckets": plain(lambda _: Request("GET", "/", [("max-buckets", "10000")])),
        "CreateBucket": [
            *plain(lambda _: Request("PUT", "/another")),
            Case(
                "most elements", lambda _: document("PUT", "/another", {}, most_elements("CreateBucketConfiguration", MIB)), SOME
            ),
        ],
        "HeadBucket": plain(on_bucket("HEAD", {}), must_succeed=True),
        "DeleteBucket": plain(on_bucket("DELETE", {})),
        "GetAccountPublicAccessBlock": plain(control("GET", "configuration/publicAccessBlock")),
        "PutAccountPublicAccessBlock": plain(control("PUT", "configuration/publicAccessBlock")),
        "DeleteAccountPublicAccessBlock": plain(control("DELETE", "configuration/publicAccessBlock")),
        "ListTagsForResource": plain(control("GET", "tags/arn:aws:s3:::{}")),
        "TagResource": plain(control("POST", "tags/arn:aws:s3:::{}")),
        "UntagResource": plain(control("DELETE", "tags/arn:aws:s3:::{}")),
        "ListenBucketNotification": [dataclasses.replace(case, patience=1) for case in plain(listen)],
        "Preflight": plain(lambda s: Request("OPTIONS", s.path(s.small), (), cors)),
    }


def listing_cases(query: Mapping[str, str], connections: int) -> list[Case]:
    """Returns the cases for one kind of listing. All kinds share their code, so many connections send only one of them."""

    def build(more: Mapping[str, str]) -> Build:
        return lambda s: Request("GET", f"/{s.home}", list({**query, **more, "prefix": s.crowd}.items()))

    return [
        Case("100 longest keys", build({"max-keys": "100"}), FEW, must_succeed=True),
        Case("1,000 longest keys", build({}), FEW),
        Case("1,000 longest keys with metadata", build({"metadata": "true", "fetch-owner": "true"}), connections),
        Case("1,000 folders", build({"delimiter": "&", "encoding-type": "url"}), FEW),
    ]


def put(scene: Scene, body: bytes | list[bytes], headers: Mapping[str, str]) -> Request:
    """Returns the upload of a new object with the longest key."""
    return Request("PUT", scene.path(longest_key(scene.new_key())), (), {**NEW, **headers}, body)


def append(scene: Scene) -> Request:
    """Returns a request that appends a byte to the object with many parts."""
    path = scene.path(scene.appended)
    size = len(scene.need(Request("GET", path), scene.user.key).body)
    return Request("PUT", path, (), {"x-amz-write-offset-bytes": str(size)}, b"x")


def tiny_chunks(scene: Scene) -> Request:
    """Returns an upload in `aws-chunked` with one byte in each chunk."""
    count = 100_000
    checksum = base64.b64encode(hashlib.sha256(b"x" * count).digest())
    headers = {
        "x-amz-content-sha256": "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
        "content-encoding": "aws-chunked",
        "x-amz-decoded-content-length": str(count),
        "x-amz-trailer": "x-amz-checksum-sha256",
    }
    return put(scene, [b"1\r\nx\r\n" * count, b"0\r\nx-amz-checksum-sha256:%b\r\n\r\n" % checksum], headers)


def form(scene: Scene, file: list[bytes], fields: Mapping[str, str]) -> Request:
    """Returns a POST form."""
    return Request("POST", f"/{scene.home}", body=file, fields={"key": scene.new_key(), **fields})


def copy(scene: Scene, source: str, headers: Mapping[str, str]) -> Request:
    """Returns a request that copies an object."""
    return put(scene, b"", {"x-amz-copy-source": quote(scene.path(source)), **headers})


def rename(scene: Scene) -> Request:
    """Returns a request that renames a new object."""
    headers = {**NEW, "x-amz-rename-source": quote(scene.put(scene.new_key(), b"x"))}
    return Request("PUT", scene.path(longest_key(scene.new_key())), [("renameObject", "")], headers)


def write_cases() -> Cases:
    """Returns the cases that create objects."""
    encrypted = {"x-amz-server-side-encryption": "AES256"}
    replaced = {"x-amz-metadata-directive": "REPLACE", "x-amz-tagging-directive": "REPLACE", **ATTRIBUTES}
    most_fields = {f"x-ignore-{number}": "" for number in range(200)}
    repeated_name = {"filename": "n" * 8000, "x-ignore-name": "${filename}" * 700}
    return {
        "PutObject": [
            Case("10 MiB", lambda s: put(s, [BLOCK] * 10, {}), is_distinct=True, must_succeed=True),
            Case("256 MiB", lambda s: put(s, LARGE, {}), 1),
            Case("most attributes", lambda s: put(s, b"x", ATTRIBUTES), is_distinct=True, must_succeed=True),
            Case("largest head", lambda s: largest_head(put(s, b"x", {})), FEW, is_distinct=True),
            Case("append to 250 parts", append, 1, must_succeed=True),
            Case("chunks of one byte", tiny_chunks, FEW, is_distinct=True),
        ],
        "PostObject": [
            Case("10 MiB", lambda s: form(s, [BLOCK] * 10, {}), is_distinct=True, must_succeed=True),
            Case("256 MiB", lambda s: form(s, LARGE, {}), 1),
            Case("most fields", lambda s: form(s, [b"x"], most_fields), is_distinct=True),
            Case("long file name, 700 times in a field", lambda s: form(s, [b"x"], repeated_name), is_distinct=True),
            Case("file of line ends", lambda s: form(s, [b"\r\n--" * (MIB // 4)], {}), FEW, is_distinct=True),
        ],
        "CopyObject": [
            Case("10 MiB", lambda s: copy(s, s.medium, replaced), is_distinct=True, must_succeed=True),
            Case("256 MiB", lambda s: copy(s, s.large, {}), 1),
            Case("10 MiB with a new encryption", lambda s: copy(s, s.medium, encrypted), 1),
            Case("250 parts", lambda s: copy(s, s.appended, {}), FEW, is_distinct=True),
        ],
        "RenameObject": [
            Case("longest key", rename, FEW, is_distinct=True, must_succeed=True),
            Case("largest head", lambda s: largest_head(rename(s)), 1),
        ],
    }


def read_cases() -> Cases:
    """Returns the cases that read objects."""
    many_tags = {"if-none-match": ",".join(['"a"'] * 7000), "range": "bytes=" + ",".join(["0-1"] * 7000)}
    attributes = {"x-amz-object-attributes": "ETag,Checksum,ObjectParts,StorageClass,ObjectSize", "x-amz-max-parts": "1000"}
    return {
        "GetObject": [
            *plain(on_object("GET", {}), must_succeed=True),
            Case("10 MiB", lambda s: Request("GET", s.path(s.medium)), must_succeed=True),
            Case("256 MiB", lambda s: Request("GET", s.path(s.large)), FEW),
            Case("250 parts", lambda s: Request("GET", s.path(s.appended)), FEW),
            Case("7,000 ranges and ETags", lambda s: Request("GET", s.path(s.small), (), many_tags)),
        ],
        "HeadObject": plain(on_object("HEAD", {}), must_succeed=True),
        "GetObjectAttributes": [
            Case("one part", lambda s: Request("GET", s.path(s.small), [("attributes", "")], attributes), must_succeed=True),
            Case("250 parts", lambda s: Request("GET", s.path(s.appended), [("attributes", "")], attributes)),
        ],
        "ListObjects": listing_cases({}, FEW),
        "ListObjectsV2": listing_cases({"list-type": "2"}, MANY),
        "ListObjectVersions": listing_cases({"versions": ""}, FEW),
    }


def delete_many(keys: list[str]) -> Build:
    """Returns the builder of DeleteObjects."""
    body = xml("Delete", *(xml("Object", xml("Key", escape(key))) for key in keys))
    return lambda s: document("POST", f"/{s.home}", {"delete": ""}, body)


def delete_cases() -> Cases:
    """Returns the cases that delete objects."""
    longest = [f"{INBOX}gone/{number}".ljust(770, "&").ljust(KIB, "a") for number in range(PAGE)]
    return {
        "DeleteObject": plain(lambda s: Request("DELETE", s.path(s.put(s.new_key(), b"x"))), must_succeed=True),
        "DeleteObjects": [
            Case("100 keys", delete_many([f"{INBOX}gone/{number}" for number in range(100)]), FEW, must_succeed=True),
            Case("1,000 longest keys in 4 MiB", delete_many(longest)),
            Case(
                "most elements", lambda s: document("POST", f"/{s.home}", {"delete": ""}, most_elements("Delete", 4 * MIB)), SOME
            ),
        ],
    }


def setting_cases(resource: str, root: str, content: str, size: int) -> list[Case]:
    """Returns the cases for a document about an object: a valid one, and the one that takes the most memory."""

    def build(body: str | bytes) -> Build:
        return lambda s: document("PUT", s.path(s.small), {resource: ""}, body)

    return [Case("valid document", build(xml(root, content)), FEW), Case("most elements", build(most_elements(root, size)), SOME)]


def object_setting_cases() -> Cases:
    """Returns the cases for the settings of an object."""
    tags = xml("TagSet", *(xml("Tag", xml("Key", key), xml("Value", value)) for key, value in TAGS.items()))
    grant = xml("Grant", xml("Grantee", xml("ID", "0" * 64)), xml("Permission", "READ"))
    grants = xml("Owner", xml("ID", "0" * 64)) + xml("AccessControlList", grant * 100)
    retention = xml("Mode", "GOVERNANCE") + xml("RetainUntilDate", "2100-01-01T00:00:00Z")
    return {
        "PutObjectTagging": setting_cases("tagging", "Tagging", tags, 256 * KIB),
        "PutObjectAcl": setting_cases("acl", "AccessControlPolicy", grants, 256 * KIB),
        "PutObjectRetention": setting_cases("retention", "Retention", retention, MIB),
        "PutObjectLegalHold": setting_cases("legal-hold", "LegalHold", xml("Status", "ON"), MIB),
        "UpdateObjectEncryption": setting_cases("encryption", "ObjectEncryption", xml("SSE-S3"), MIB),
    }


def on_upload(scene: Scene, method: str, upload: Upload, **query: str) -> Request:
    """Returns a request for an open upload."""
    return Request(method, scene.path(upload.key), [("uploadId", upload.id), *query.items()])


def complete(scene: Scene, upload: Upload, body: str | bytes) -> Request:
    """Returns the request that completes an upload."""
    return with_headers(document("POST", scene.path(upload.key), {"uploadId": upload.id}, body), NEW)


@functools.cache
def part_list(etag: str, count: int) -> bytes:
    """Returns the document of CompleteMultipartUpload for parts with the same content."""
    parts = (xml("Part", xml("PartNumber", str(number + 1)), xml("ETag", etag)) for number in range(count))
    return xml("CompleteMultipartUpload", *parts).encode()


def complete_three_parts(scene: Scene) -> Request:
    """Uploads three parts, and returns the request that completes them."""
    upload = scene.new_upload()
    etags = [scene.need(scene.part(upload, number, [BLOCK] * 5), scene.user.key).etag for number in (1, 2, 3)]
    return complete(scene, upload, part_list(etags[0], 3))


def multipart_cases() -> Cases:
    """Returns the cases for multipart uploads. A valid upload of 10,000 parts has 50 GB, so the longest list is not valid."""
    etag = hashlib.md5(b"x").hexdigest()

    def create(scene: Scene) -> Request:
        return Request("POST", scene.path(longest_key(scene.new_key())), [("uploads", "")], ATTRIBUTES)

    def listing(count: int) -> Build:
        return lambda s: Request("GET", f"/{s.home}", [("uploads", ""), ("prefix", s.open_uploads), ("max-uploads", str(count))])

    return {
        "CreateMultipartUpload": [Case("most attributes", create, is_distinct=True, must_succeed=True)],
        "UploadPart": [
            Case(
                "10 MiB",
                lambda s: s.part(s.upload, next(s.numbers) % 9999 + 1, [BLOCK] * 10),
                is_distinct=True,
                must_succeed=True,
            ),
            Case("256 MiB", lambda s: s.part(s.upload, 10_000, LARGE), 1),
        ],
        "UploadPartCopy": [
            Case("10 MiB", lambda s: s.part(s.upload, 1, source=s.medium), must_succeed=True),
            Case("256 MiB", lambda s: s.part(s.upload, 10_000, source=s.large), 1),
        ],
        "CompleteMultipartUpload": [
            Case("three parts", complete_three_parts, 1, must_succeed=True),
            Case("10,000 parts in 4 MiB", lambda s: complete(s, s.long_upload, part_list(etag, 10_000).ljust(4 * MIB))),
            Case("most elements", lambda s: complete(s, s.upload, most_elements("CompleteMultipartUpload", 4 * MIB)), SOME),
        ],
        "AbortMultipartUpload": [
            Case("100 parts", lambda s: on_upload(s, "DELETE", s.upload_with_parts(100)), 1, must_succeed=True),
            Case("largest head", lambda s: largest_head(on_upload(s, "DELETE", s.new_upload())), 1),
        ],
        "ListParts": [Case("1,000 parts", lambda s: on_upload(s, "GET", s.long_upload), must_succeed=True)],
        "GetPart": plain(lambda s: on_upload(s, "GET", s.long_upload, part="", partNumber="1"), is_unsupported=True),
        "ListMultipartUploads": [
            Case("100 longest keys", listing(100), FEW, must_succeed=True),
            Case("1,000 longest keys", listing(PAGE)),
        ],
    }


def query(table: str, sql: str, given: str = "<CSV/>") -> Build:
    """Returns the builder of a query."""
    formats = xml("InputSerialization", given) + xml("OutputSerialization", "<JSON/>")
    body = xml("SelectObjectContentRequest", xml("Expression", escape(sql)), xml("ExpressionType", "SQL"), formats)
    return lambda s: document("POST", s.path(s.tables[table]), {"select": "", "select-type": "2"}, body)


def select_cases() -> Cases:
    """Returns the cases for Select. The server runs four queries at once."""
    lines, packed = xml("JSON", xml("Type", "LINES")), xml("CompressionType", "GZIP") + "<CSV/>"
    heavy = {
        "2,000 copies of a field of 1 MB": query(
            "field", f"select char_length(coalesce({','.join(['_1'] * 2000)})) from s3object"
        ),
        "LIKE with 100,000 characters": query("field", f"select count(*) from s3object where _1 like '%{'a' * 100_000}b'"),
        "256 KiB of constants": query("rows", f"select count(*) from s3object where _2 in ({','.join(['1'] * 130_000)})"),
        "a million columns": query("columns", "select * from s3object"),
        "JSON record of 1 MB": query("array", "select * from s3object", lines),
        "line of 1 GiB in gzip": query("gzip", "select count(*) from s3object", packed),
    }
    elements = most_elements("SelectObjectContentRequest", MIB)
    return {
        "SelectObjectContent": [
            Case("10,000 rows", query("rows", "select * from s3object"), 4, must_succeed=True),
            Case(
                "most elements",
                lambda s: document("POST", s.path(f"{SHARED}small"), {"select": "", "select-type": "2"}, elements),
                SOME,
            ),
            *(Case(name, build, 4, patience=1) for name, build in heavy.items()),
        ]
    }


def all_cases() -> Cases:
    """Returns the cases of all operations."""
    groups = (
        sub_resource_cases,
        bucket_cases,
        write_cases,
        read_cases,
        delete_cases,
        object_setting_cases,
        multipart_cases,
        select_cases,
    )
    return {f"s3 {name}": cases for group in groups for name, cases in group().items()}
