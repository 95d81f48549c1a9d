"""Requests that cause events. The comparison sends them to MinIO and to Holdall."""

import contextlib
import datetime
from collections.abc import Callable
from typing import Any

from botocore.exceptions import ClientError  # type: ignore[import-not-found, import-untyped, unused-ignore]
from checks import http

# Names the following requests. Events are compared by these names.
Step = Callable[[str], None]

AGENT = "comparison/1.0"
TAGS = {"TagSet": [{"Key": "scan", "Value": "clean and safe"}]}
UNTIL = datetime.datetime(2099, 1, 2, 3, 4, 5, tzinfo=datetime.UTC)
PAST = "2020-01-01T00:00:00Z"


def writes(s3: Any, step: Step, bucket: str) -> None:
    """Creates objects in every way."""
    step("put")
    s3.put_object(Bucket=bucket, Key="a", Body=b"0123456789", ContentType="text/plain")
    step("put with headers")
    s3.put_object(Bucket=bucket, Key="headers", Body=b"x", ContentType="image/png", CacheControl="no-cache", Expires=UNTIL,
                  ContentDisposition="inline", ContentEncoding="gzip", ContentLanguage="de", Tagging="a=1&b=2",
                  StorageClass="REDUCED_REDUNDANCY", Metadata={"taken-by": "Ann", "snake_case": "1"})
    step("put of an odd key")
    s3.put_object(Bucket=bucket, Key="in/ü 1+1~*(a)&%20<b>.jpg", Body=b"x", ContentType="text/plain")
    step("put of a folder")
    s3.put_object(Bucket=bucket, Key="folder/", Body=b"", ContentType="text/plain")
    step("put without a type")
    s3.put_object(Bucket=bucket, Key="untyped", Body=b"x")
    step("copy")
    s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/a")
    step("multipart")
    place = {"Bucket": bucket, "Key": "parts"}
    place["UploadId"] = s3.create_multipart_upload(**place, ContentType="video/mp4")["UploadId"]
    part = s3.upload_part(**place, PartNumber=1, Body=b"part")
    s3.complete_multipart_upload(**place, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]})
    step("aborted multipart")
    s3.abort_multipart_upload(Bucket=bucket, Key="x", UploadId=s3.create_multipart_upload(Bucket=bucket, Key="x")["UploadId"])


def form(s3: Any, bucket: str) -> str:
    """Uploads with a form. Returns the id of the request."""
    signed = s3.generate_presigned_post(bucket, "form", {"Content-Type": "text/plain"}, [{"Content-Type": "text/plain"}])
    fields = [(f'name="{name}"', value) for name, value in signed["fields"].items()] + [('name="file"; filename="f"', "x")]
    body = "".join(f"--edge\r\nContent-Disposition: form-data; {name}\r\n\r\n{value}\r\n" for name, value in fields) + "--edge--\r\n"
    headers = {"Content-Type": "multipart/form-data; boundary=edge", "User-Agent": AGENT}
    return str(http("POST", signed["url"], body.encode(), headers)[1]["x-amz-request-id"])


def tags(s3: Any, step: Step, bucket: str) -> None:
    """Changes and reads tags."""
    step("put tags")
    s3.put_object_tagging(Bucket=bucket, Key="copy", Tagging=TAGS)
    step("put the same tags")
    s3.put_object_tagging(Bucket=bucket, Key="copy", Tagging=TAGS)
    step("get tags")
    s3.get_object_tagging(Bucket=bucket, Key="copy")
    step("delete tags")
    s3.delete_object_tagging(Bucket=bucket, Key="copy")


def reads(s3: Any, step: Step, bucket: str) -> None:
    """Reads objects in every way."""
    step("get")
    etag = s3.get_object(Bucket=bucket, Key="a")["ETag"]
    step("get of a range")
    s3.get_object(Bucket=bucket, Key="a", Range="bytes=2-4")
    step("head")
    s3.head_object(Bucket=bucket, Key="a")
    step("attributes")
    s3.get_object_attributes(Bucket=bucket, Key="a", ObjectAttributes=["ETag"])
    step("list")
    s3.list_objects_v2(Bucket=bucket)
    for name, more in (("get of a missing key", {"Key": "missing"}), ("get that is not modified", {"Key": "a", "IfNoneMatch": etag})):
        step(name)
        with contextlib.suppress(ClientError):
            s3.get_object(Bucket=bucket, **more)


def deletes(s3: Any, step: Step, bucket: str) -> None:
    """Deletes current objects, and keys that do not exist."""
    step("delete")
    s3.delete_object(Bucket=bucket, Key="a")
    step("delete of a missing key")
    s3.delete_object(Bucket=bucket, Key="missing")
    step("delete of several")
    s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "copy"}, {"Key": "parts"}]})
    step("delete of several missing keys")
    s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "missing-too"}]})


def versions(s3: Any, step: Step, bucket: str) -> None:
    """Locks and deletes versions."""
    step("put of versions")
    first, second, locked = (s3.put_object(Bucket=bucket, Key=key, Body=b"x", ContentType="a/b")["VersionId"] for key in "uvw")
    step("delete of a version")
    s3.delete_object(Bucket=bucket, Key="u", VersionId=first)
    step("delete of a missing version")
    s3.delete_object(Bucket=bucket, Key="u", VersionId=first)
    step("delete that creates a marker")
    marker = s3.delete_object(Bucket=bucket, Key="v")["VersionId"]
    step("delete of a marker")
    s3.delete_object(Bucket=bucket, Key="v", VersionId=marker)
    step("delete of several versions")
    s3.delete_objects(Bucket=bucket, Delete={"Objects": [{"Key": "v", "VersionId": second}]})
    step("put retention")
    s3.put_object_retention(Bucket=bucket, Key="w", Retention={"Mode": "GOVERNANCE", "RetainUntilDate": UNTIL})
    step("get retention")
    s3.get_object_retention(Bucket=bucket, Key="w")
    step("put legal hold")
    s3.put_object_legal_hold(Bucket=bucket, Key="w", LegalHold={"Status": "ON"})
    step("get legal hold")
    s3.get_object_legal_hold(Bucket=bucket, Key="w")
    step("delete of a locked version")
    with contextlib.suppress(ClientError):
        s3.delete_object(Bucket=bucket, Key="w", VersionId=locked)


def expire(s3: Any, step: Step, bucket: str) -> None:
    """Creates the object `old`, and a lifecycle rule that is due for it."""
    step("put of an old object")
    s3.put_object(Bucket=bucket, Key="old", Body=b"x", ContentType="text/plain")
    rule = {"Status": "Enabled", "Filter": {"Prefix": "old"}, "Expiration": {"Date": PAST}}
    s3.put_bucket_lifecycle_configuration(Bucket=bucket, LifecycleConfiguration={"Rules": [rule]})
