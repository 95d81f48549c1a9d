"""Calls of minio-py for libraries.py. The name of a case begins with the methods that it tries."""

import datetime
import io
import json
import pathlib
import tempfile
import threading
from collections.abc import Callable
from typing import Any

import pair
from minio import commonconfig
from minio import lifecycleconfig
from minio import notificationconfig
from minio import objectlockconfig
from minio import select
from minio import sseconfig
from minio.datatypes import PostPolicy
from minio.deleteobjects import DeleteObject
from minio.retention import Retention
from minio.sse import SseCustomerKey
from minio.versioningconfig import VersioningConfig

SOON = datetime.datetime.now(datetime.UTC).replace(hour=0, minute=0, second=0, microsecond=0) + datetime.timedelta(days=3)
TAGS = commonconfig.Tags()
TAGS["k"] = "v"


def put(client: Any, bucket: str, size: int = 5, **options: Any) -> str:
    return str(client.put_object(bucket, "new", io.BytesIO(bytes(size)), size, **options).object_name)


def listed(client: Any, bucket: str, **options: Any) -> list[Any]:
    return [(item.object_name, item.size, item.is_latest, (item.metadata or {}).get("X-Amz-Meta-Color"), item.tags)
            for item in client.list_objects(bucket, **options)]


def files(client: Any, bucket: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        client.fget_object(bucket, "a.txt", path := str(pathlib.Path(folder) / "file"))
        client.fput_object(bucket, "new", path)


def presigned(client: Any, bucket: str) -> list[int]:
    policy = PostPolicy(bucket, SOON)
    policy.add_equals_condition("key", "form")
    fields = {**client.presigned_post_policy(policy), "key": "form", "file": ("name", b"content", "a/b")}
    url, send = client.presigned_get_object(bucket, "a.txt"), client._http.request
    return [send("GET", url).status, send("PUT", client.presigned_put_object(bucket, "new"), headers={"content-type": "a/b"}).status,
            send("DELETE", client.get_presigned_url("DELETE", bucket, "a.txt")).status,
            send("POST", url.partition("/a.txt")[0], fields=fields).status]


def hear(client: Any, bucket: str) -> str:
    """Writes an object again and again until the listener reports it."""
    done = threading.Event()

    def write() -> None:
        while not done.wait(0.3):
            put(client, bucket)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        with client.listen_bucket_notification(bucket, events=("s3:ObjectCreated:*",)) as events:
            return str(next(events)["Records"][0]["s3"]["object"]["key"])
    finally:
        done.set()
        writer.join()


def query(client: Any, bucket: str) -> bytes:
    request = select.SelectRequest("select s._1 from S3Object s", select.CSVInputSerialization(), select.CSVOutputSerialization())
    with client.select_object_content(bucket, "dir/b.csv", request) as result:
        return b"".join(result.stream())


def policy_of(bucket: str) -> str:
    statement = {"Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject"], "Resource": [f"arn:aws:s3:::{bucket}/*"]}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


LIFECYCLE = lifecycleconfig.LifecycleConfig([lifecycleconfig.Rule(
    "Enabled", rule_filter=commonconfig.Filter(prefix="dir/"), rule_id="old", expiration=lifecycleconfig.Expiration(days=9))])
EVENTS = notificationconfig.NotificationConfig(queue_config_list=[notificationconfig.QueueConfig(events=["s3:ObjectCreated:*"], queue=pair.WEBHOOK)])

# Name, kind of bucket, and the call with the client and the bucket.
CALLS: list[tuple[str, str, Callable[[Any, str], Any]]] = [
    ("make_bucket bucket_exists list_buckets", "none",
     lambda c, b: (c.make_bucket(b, object_lock=True), c.bucket_exists(b), [each.name for each in c.list_buckets()])),
    ("remove_bucket", "bare", lambda c, b: c.remove_bucket(b)),
    ("put_object", "plain", lambda c, b: put(c, b, content_type="a/b", metadata={"shape": "round"}, tags=TAGS)),
    ("put_object with parts", "plain", lambda c, b: put(c, b, 11 << 20, part_size=5 << 20, sse=SseCustomerKey(pair.CUSTOMER_KEY))),
    ("put_object with a lock", "locked", lambda c, b: put(c, b, retention=Retention("GOVERNANCE", SOON), legal_hold=True)),
    ("append_object", "plain", lambda c, b: bool(c.append_object(b, "a.txt", io.BytesIO(b"more"), 4))),
    ("upload_snowball_objects", "plain",
     lambda c, b: bool(c.upload_snowball_objects(b, [commonconfig.SnowballObject("inner", data=io.BytesIO(b"x"), length=1)]))),
    ("fget_object fput_object", "plain", files),
    ("get_object stat_object", "plain", lambda c, b: (c.get_object(b, "a.txt", 4, 3).data, c.stat_object(b, "a.txt").etag)),
    ("prompt_object", "plain", lambda c, b: c.prompt_object(b, "a.txt", "what?", lambda_arn="function").data),
    ("copy_object", "plain",
     lambda c, b: bool(c.copy_object(b, "new", commonconfig.CopySource(b, "a.txt"), tags=TAGS, tagging_directive="REPLACE"))),
    ("compose_object", "plain", lambda c, b: (put(c, b, 5 << 20), bool(c.compose_object(
        b, "both", [commonconfig.ComposeSource(b, "new"), commonconfig.ComposeSource(b, "a.txt")], metadata={"Content-Type": "a/b"})))),
    ("select_object_content", "plain", query),
    ("list_objects", "plain", lambda c, b: (listed(c, b, recursive=True, start_after="a.txt"), listed(c, b, use_api_v1=True, prefix="dir/"))),
    ("list_objects with include_user_meta", "plain", lambda c, b: listed(c, b, include_user_meta=True)),
    ("list_objects with include_version", "versioned", lambda c, b: listed(c, b, include_version=True, recursive=True)),
    ("remove_object remove_objects", "versioned", lambda c, b: (c.remove_object(b, "a.txt"), list(c.remove_objects(b, [DeleteObject("dir/b.csv")])))),
    ("get_presigned_url presigned_get_object presigned_put_object presigned_post_policy", "plain", presigned),
    ("listen_bucket_notification", "plain", hear),
    ("set_object_tags get_object_tags delete_object_tags", "plain",
     lambda c, b: (c.set_object_tags(b, "dir/b.csv", TAGS), c.get_object_tags(b, "dir/b.csv"), c.delete_object_tags(b, "a.txt"))),
    ("enable_object_legal_hold is_object_legal_hold_enabled disable_object_legal_hold", "locked", lambda c, b: (
        c.is_object_legal_hold_enabled(b, "a.txt"), c.enable_object_legal_hold(b, "a.txt"), c.is_object_legal_hold_enabled(b, "a.txt"),
        c.disable_object_legal_hold(b, "a.txt"))),
    ("set_object_retention get_object_retention", "locked", lambda c, b: (
        c.get_object_retention(b, "a.txt"), c.set_object_retention(b, "a.txt", Retention("GOVERNANCE", SOON)), c.get_object_retention(b, "a.txt"))),
    ("set_object_lock_config get_object_lock_config delete_object_lock_config", "locked", lambda c, b: (
        c.set_object_lock_config(b, objectlockconfig.ObjectLockConfig("GOVERNANCE", 3, "Days")), c.get_object_lock_config(b),
        c.delete_object_lock_config(b))),
    ("set_bucket_tags get_bucket_tags delete_bucket_tags", "bare",
     lambda c, b: (c.set_bucket_tags(b, TAGS), c.get_bucket_tags(b), c.delete_bucket_tags(b), c.get_bucket_tags(b))),
    ("set_bucket_versioning get_bucket_versioning", "bare",
     lambda c, b: (c.set_bucket_versioning(b, VersioningConfig("Enabled")), c.get_bucket_versioning(b).status)),
    ("set_bucket_versioning with excluded_prefixes", "bare",
     lambda c, b: c.set_bucket_versioning(b, VersioningConfig("Enabled", excluded_prefixes=["dir/"]))),
    ("set_bucket_encryption get_bucket_encryption delete_bucket_encryption", "bare", lambda c, b: (
        c.set_bucket_encryption(b, sseconfig.SSEConfig(sseconfig.Rule.new_sse_s3_rule())), c.get_bucket_encryption(b),
        c.delete_bucket_encryption(b), c.get_bucket_encryption(b))),
    ("set_bucket_policy get_bucket_policy delete_bucket_policy", "bare",
     lambda c, b: (c.set_bucket_policy(b, policy_of(b)), json.loads(c.get_bucket_policy(b)), c.delete_bucket_policy(b))),
    ("set_bucket_lifecycle get_bucket_lifecycle delete_bucket_lifecycle", "bare",
     lambda c, b: (c.set_bucket_lifecycle(b, LIFECYCLE), c.get_bucket_lifecycle(b), c.delete_bucket_lifecycle(b), c.get_bucket_lifecycle(b))),
    ("set_bucket_notification get_bucket_notification delete_bucket_notification", "bare", lambda c, b: (
        c.set_bucket_notification(b, EVENTS), c.get_bucket_notification(b).queue_config_list[0].events, c.delete_bucket_notification(b))),
    ("get_bucket_replication set_bucket_replication delete_bucket_replication", "replicated", lambda c, b: (
        c.set_bucket_replication(b, c.get_bucket_replication(b)), c.delete_bucket_replication(b), c.get_bucket_replication(b))),
]
