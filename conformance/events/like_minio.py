"""Events as MinIO sends them. A real MinIO and Holdall get the same settings and requests, and their events are compared.

`DIFFERENCES` lists what differs on purpose. Any other difference fails, and so does an entry that no longer applies or that
docs/reference/brokers.md lacks.
"""

import collections
import contextlib
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from http.client import HTTPConnection
from http.client import HTTPException
from typing import Any
from urllib.parse import quote

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills")]

import actions
from boto3.session import Session
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from checks import Command
from checks import Skipped
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import true
from checks import until
from hook import Hook
from hook import Reply
from hook import Request

import server as holdall

CLIENTS = pathlib.Path(os.environ["CONFORMANCE_CLIENTS"])
MINIO, MC = CLIENTS / "minio" / "bin" / "minio", CLIENTS / "minio-client" / "bin" / "mc"
REGION = "eu-west-1"
ARN = f"arn:minio:sqs:{REGION}:APP:webhook"
USUAL = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectAccessed:*"]

# A pattern for the names of observations, and the words with which docs/reference/brokers.md explains the difference.
DIFFERENCES = [
    ("put the same tags: events", "Setting the same tags again has no event"),
    ("^plain.*delete of several missing keys: events", "DeleteObjects of a missing key sends `NoOP`"),
    ("^versioned.*: (delete of a missing key|delete of several missing keys|delete of a marker|server): events",
     "the event says what happened to delete markers"),
    (r"^filter in/\?", "A `?` in a filter is not a wildcard"),
    ("^filter ab…ba", "Prefix and suffix may overlap"),
    ("^name s3:ObjectTagging", "Rules can use AWS names, which MinIO rejects"),
    ("configurationId$", "`configurationId` is the id of the rule"),
    ("ownerIdentity.principalId$", "`ownerIdentity` is the owner of the bucket"),
    ("x-minio-(deployment-id|origin-endpoint)$", "no `x-minio-deployment-id` and no `x-minio-origin-endpoint`"),
    (": (?!get:|get of|head|end)[^:]*: .*responseElements.content-length$", "`content-length` only for Get and Head"),
    (": form: .*(userIdentity|requestParameters).principalId$", "The event for a POST form names the user who signed it"),
    (": server: .*(userIdentity|requestParameters|source.host|awsRegion|x-amz-id-2)|^removed bucket.*(request-id|userAgent)",
     "Events for lifecycle rules and deleted buckets name `s3.amazonaws.com`"),
    ("put of a folder: .*size$", "An empty object has `size` 0"),
    ("put of a folder: .*versionId$", "a key that ends with `/` has a version like any other"),
    ("^request.headers.(user-agent|date|idempotency-key)", "Holdall's `User-Agent`, a `Date` and an `Idempotency-Key`"),
    (r"^reply (0|[45]\d\d)$", "A refused event is sent again"),
    ("^reply 30[123]$|^redirects that lose", "The redirects 301, 302 and 303 count as refusals"),
]

NAMES = [f"s3:{group}:{name}" for group, names in {
    "BucketCreated": "*",
    "BucketRemoved": "*",
    "LifecycleDelMarkerExpiration": "Delete",
    "ObjectAccessed": "* Attributes Get GetLegalHold GetRetention Head",
    "ObjectCreated": "* CompleteMultipartUpload Copy DeleteTagging Post Put PutLegalHold PutRetention PutTagging",
    "ObjectRemoved": "* Delete DeleteAllVersions DeleteMarkerCreated NoOP",
    "ObjectRestore": "* Completed Post",
    "ObjectTransition": "* Complete Failed",
    "Replication": "* OperationCompletedReplication OperationFailedReplication OperationMissedThreshold OperationNotTracked "
                   "OperationReplicatedAfterThreshold",
    "Scanner": "BigPrefix LargeVersions ManyVersions",
}.items() for name in names.split()]
WRONG_NAMES = ["s3:*", "s3:Scanner:*", "s3:ObjectCreated:Put*", "s3:objectcreated:put", "ObjectCreated:Put", "s3:ObjectTagging:*"]

# Values that each server chooses. Only their form is compared.
FORMS = {
    "eventTime": r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z",
    "sequencer": "[0-9A-F]{16}",
    "versionId": "[0-9a-zA-Z._-]{16,}",
    "x-amz-request-id": "[0-9A-F]{16}",
    "x-amz-id-2": ".+",
    "host": r"127\.0\.0\.1:\d+",
    "content-length": r"\d{3,}",
}

Observations = dict[str, object]


class Side:
    """A server with a hook, and the names of the requests that it got."""

    def __init__(self, stack: contextlib.ExitStack, is_minio: bool) -> None:
        self.folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.hook = stack.enter_context(Hook(self.answer))
        self.port: int = holdall.free_port()
        self.steps: dict[str, str] = {}
        self.current = ""
        self.start(stack, is_minio)
        self.s3 = self.client(holdall.ACCESS_KEY, holdall.SECRET_KEY)
        alias = f"http://{holdall.ACCESS_KEY}:{holdall.SECRET_KEY}@127.0.0.1:{self.port}"
        self.mc = Command(str(MC), {"MC_HOST_it": alias, "AWS_REGION": REGION})

    def start(self, stack: contextlib.ExitStack, is_minio: bool) -> None:
        """Starts the server with the variables of MinIO."""
        settings = {"HOME": str(self.folder), "MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY,
                    "MINIO_SITE_REGION": REGION, "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_SCANNER_SPEED": "fastest",
                    "MINIO_NOTIFY_WEBHOOK_ENABLE_APP": "on", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_APP": f"{self.hook.url}/hook?a=b%20c",
                    "MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_APP": "token", "MINIO_NOTIFY_WEBHOOK_QUEUE_DIR_APP": "",
                    "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{holdall.free_port()}", "HOLDALL_LIFECYCLE_DAY": "2s"}
        program = [str(MINIO), "server"] if is_minio else [holdall.binary(), "serve"]
        log = stack.enter_context(open(self.folder / "log", "wb"))
        command = [*program, "--address", f"127.0.0.1:{self.port}", str(self.folder / "data")]
        process = stack.enter_context(subprocess.Popen(command, env=settings, stdout=log, stderr=log))
        stack.callback(process.kill)

        def is_ready() -> bool:
            true(process.poll() is None, (self.folder / "log").read_text())
            with contextlib.suppress(OSError):
                return bool(http("GET", f"http://127.0.0.1:{self.port}/minio/health/cluster")[0] == 200)
            return False

        until(is_ready, "the server is ready")

    def client(self, key: str, secret: str) -> Any:
        """Returns a client that records the ids of its requests."""
        config = Config(signature_version="s3v4", user_agent=actions.AGENT, request_checksum_calculation="when_required")
        s3 = Session().client("s3", REGION, endpoint_url=f"http://127.0.0.1:{self.port}", aws_access_key_id=key,
                              aws_secret_access_key=secret, config=config)
        s3.meta.events.register("before-send", lambda request, **_: request.headers.update({"User-Agent": actions.AGENT}))
        s3.meta.events.register("after-call", lambda http_response, **_: self.note(http_response.headers["x-amz-request-id"]))
        return s3

    def step(self, name: str) -> None:
        """Names the following requests."""
        self.current = name

    def note(self, request_id: str) -> None:
        """Records that a request belongs to the current step."""
        self.steps[request_id] = self.current

    @staticmethod
    def answer(request: Request) -> Reply:
        """Answers with the status in the key, if it has one."""
        status = request.key.removeprefix("status-")
        return (int(status), {"location": "/moved"}) if status.isdigit() and request.path != "/moved" else (200, {})

    def bucket(self, name: str, *rules: dict[str, Any], is_locked: bool = False) -> None:
        """Creates a bucket with notification rules."""
        self.s3.create_bucket(Bucket=name, ObjectLockEnabledForBucket=is_locked,
                              CreateBucketConfiguration={"LocationConstraint": REGION})
        equal(self.configure(name, *rules), "accepted", f"the rules of {name}")

    def configure(self, bucket: str, *rules: dict[str, Any]) -> str:
        """Sets notification rules. Returns `accepted`, or the status and the code of the error."""
        queues = [{"QueueArn": ARN, "Events": USUAL, **rule} for rule in rules]
        try:
            self.s3.put_bucket_notification_configuration(Bucket=bucket, NotificationConfiguration={"QueueConfigurations": queues})
        except ClientError as error:
            return f"{error.response['ResponseMetadata']['HTTPStatusCode']} {error.response['Error']['Code']}"
        return "accepted"

    def listen(self, bucket: str, events: list[str], more: str = "") -> list[dict[str, Any]]:
        """Listens to a bucket. Returns a list to which a thread adds the messages."""
        path = f"/{bucket}?ping=1{more}" + "".join(f"&events={quote(name)}" for name in sorted(events))
        request = AWSRequest("GET", f"http://127.0.0.1:{self.port}{path}")
        S3SigV4Auth(Credentials(holdall.ACCESS_KEY, holdall.SECRET_KEY), "s3", REGION).add_auth(request)
        connection = HTTPConnection("127.0.0.1", self.port)
        connection.request("GET", path, headers=dict(request.headers))
        reply = connection.getresponse()
        equal((reply.status, reply.getheader("content-type")), (200, "text/event-stream"), "the reply to a listener")
        messages: list[dict[str, Any]] = []

        def read() -> None:
            with contextlib.suppress(OSError, HTTPException):
                for line in reply:
                    if line.strip() and (message := json.loads(line))["Records"]:
                        messages.append(message)

        threading.Thread(target=read, daemon=True).start()
        return messages

    def received(self, bucket: str) -> list[Request]:
        """Returns the requests of the hook about a bucket."""
        return [request for request in list(self.hook.requests) if request.message.get("Key", "").startswith(f"{bucket}/")]

    def settle(self, bucket: str) -> None:
        """Waits until the events of all earlier requests have arrived. The bucket must have a rule for reads."""
        self.step("end")
        self.s3.put_object(Bucket=bucket, Key="end", Body=b"x", ContentType="text/plain")
        before = len(self.hook.requests)
        self.s3.head_object(Bucket=bucket, Key="end")
        until(lambda: any(one.key == "end" and one.message["EventName"].endswith("Head") for one in self.hook.requests[before:]),
              "the last event arrives")
        while before != (before := len(self.hook.requests)):
            time.sleep(0.5)

    def observe(self, title: str, messages: list[dict[str, Any]]) -> Observations:
        """Returns the names of the events of each step, and all their fields."""
        by_step = collections.defaultdict(list)
        for message in messages:
            record = message["Records"][0]
            by_step[self.steps.get(record["responseElements"]["x-amz-request-id"], "server")].append(message)
        found: Observations = {}
        for step, of_step in by_step.items():
            of_step.sort(key=lambda one: (one["Records"][0]["s3"]["object"]["key"], one["Records"][0]["eventName"]))
            found[f"{title}: {step}: events"] = [one["Records"][0]["eventName"] for one in of_step]
            for number, message in enumerate(of_step):
                found |= fields(f"{title}: {step}: {number}", message)
        return found


def fields(name: str, value: object) -> Observations:
    """Returns all values in a document by their paths."""
    if isinstance(value, dict | list):
        items = value.items() if isinstance(value, dict) else enumerate(value)
        return {path: leaf for key, inner in items for path, leaf in fields(f"{name}.{key}", inner).items()}
    form = FORMS.get(name.rsplit(".", 1)[-1])
    return {name: form if form and re.fullmatch(form, str(value)) else value}


def messages_of(side: Side, bucket: str) -> Observations:
    """Does everything with the objects of a bucket. Returns what the hook and a listener got."""
    side.bucket(bucket, {"Id": "rule"}, is_locked=bucket == "versioned")
    heard = side.listen(bucket, USUAL)
    side.step("form")
    side.note(actions.form(side.s3, bucket))
    for action in (actions.writes, actions.tags, actions.reads, actions.deletes, actions.expire):
        action(side.s3, side.step, bucket)
    if bucket == "versioned":
        actions.versions(side.s3, side.step, bucket)
    # MinIO applies lifecycle rules to what it lists.
    until(lambda: side.s3.list_objects_v2(Bucket=bucket, Prefix="old") and [one.key for one in side.received(bucket)].count("old") > 1,
          "the old object expires")
    side.settle(bucket)
    requests = side.received(bucket)
    until(lambda: len(heard) >= len(requests), "the listener hears as much as the hook")
    head = {"method": requests[0].method, "path": requests[0].path, "headers": requests[0].headers}
    hook = side.observe(f"{bucket}, hook", [request.message for request in requests])
    return hook | side.observe(f"{bucket}, listener", heard) | fields("request", head)


def callers(side: Side) -> Observations:
    """Returns the events of a user, of a key of this user, and of an anonymous client."""
    side.bucket("callers", {"Id": "rule"})
    side.mc("admin", "user", "add", "it", "ann", "secret-of-ann")
    side.mc("admin", "policy", "attach", "it", "readwrite", "--user", "ann")
    side.mc("admin", "user", "svcacct", "add", "it", "ann", "--access-key", "key-of-ann", "--secret-key", "secret-of-the-key")
    if side is SIDES[1]:
        side.s3.delete_public_access_block(Bucket="callers")
    side.mc("anonymous", "set", "upload", "it/callers")
    for key, secret in (("ann", "secret-of-ann"), ("key-of-ann", "secret-of-the-key")):
        side.step(key)
        side.client(key, secret).put_object(Bucket="callers", Key=key, Body=b"x", ContentType="text/plain")
    side.step("anonymous")
    headers = {"User-Agent": actions.AGENT, "Content-Type": "text/plain"}
    side.note(http("PUT", f"http://127.0.0.1:{side.port}/callers/anonymous", b"x", headers)[1]["x-amz-request-id"])
    side.settle("callers")
    return side.observe("callers", [request.message for request in side.received("callers")])


def names(side: Side) -> Observations:
    """Returns which names and rules the server accepts, and which events each kind of `mc event add` gets."""
    side.bucket("names")
    found: Observations = {f"name {name}": side.configure("names", {"Events": [name]}) for name in NAMES + WRONG_NAMES}
    found["rules that overlap"] = side.configure("names", {}, {"Events": ["s3:ObjectCreated:Put"]})
    found["rule for an unknown target"] = side.configure("names", {"QueueArn": ARN.replace("APP", "OTHER")})
    side.configure("names", {})
    kinds = ["put", "delete", "get", "ilm", "scanner", "replica"]
    single = [name for name in NAMES if name.startswith(tuple(usual[:-1] for usual in USUAL)) and name not in USUAL]
    for number, kind in enumerate(kinds + single):
        bucket = f"kind-{number}"
        side.bucket(bucket, *([{"Events": [kind]}] if kind in single else []), is_locked=True)
        if kind in kinds:
            side.mc("event", "add", f"it/{bucket}", ARN, "--event", kind)
        actions.form(side.s3, bucket)
        for action in (actions.writes, actions.reads, actions.versions):
            action(side.s3, side.step, bucket)
        side.s3.put_object_tagging(Bucket=bucket, Key="a", Tagging=actions.TAGS)
        side.s3.delete_object_tagging(Bucket=bucket, Key="a")
    side.settle("names")
    for number, kind in enumerate(kinds + single):
        found[f"events for {kind}"] = sorted({request.message["EventName"] for request in side.received(f"kind-{number}")})
    return found


def filters(side: Side) -> Observations:
    """Returns the keys that each filter lets through, to a hook and to a listener."""
    keys = ["in/a.jpg", "in/a.JPG", "in/deep/b.jpg", "in/a b.png", "in/a+b.png", "out/c.jpg", "aba"]
    cases = [("in/", ""), ("", ".jpg"), ("in/", ".jpg"), ("", "*.jpg"), ("in/*", ""), ("*/deep/", ""), ("in/a b", ""), ("in/a+b", ""),
             ("/in", ""), ("in/?.", ""), ("ab", "ba")]
    side.bucket("filters", {})
    heard = side.listen("filters", USUAL[:1], "&prefix=in%2F&suffix=%2A.jpg")
    for number, case in enumerate(cases):
        rules = [{"Name": name, "Value": value} for name, value in zip(("prefix", "suffix"), case, strict=True) if value]
        side.bucket(f"filter-{number}", {"Filter": {"Key": {"FilterRules": rules}}})
    for bucket in ["filters", *(f"filter-{number}" for number in range(len(cases)))]:
        for key in keys:
            side.s3.put_object(Bucket=bucket, Key=key, Body=b"x")
    side.settle("filters")
    found: Observations = {"filter of a listener": sorted(one["Records"][0]["s3"]["object"]["key"] for one in heard)}
    for number, (prefix, suffix) in enumerate(cases):
        found[f"filter {prefix}…{suffix}"] = sorted(request.key for request in side.received(f"filter-{number}"))
    return found


def removal(side: Side) -> Observations:
    """Returns what a listener hears when its bucket is deleted."""
    side.bucket("removed")
    heard = side.listen("removed", ["s3:BucketCreated:*", "s3:BucketRemoved:*"])
    side.s3.delete_bucket(Bucket="removed")
    until(lambda: heard, "the listener hears of the deletion")
    side.steps = {}
    return side.observe("removed bucket", heard)


def replies(side: Side) -> Observations:
    """Returns what follows each kind of reply of the hook."""
    statuses = [0, 200, 201, 202, 204, 301, 302, 303, 307, 308, 400, 401, 403, 404, 409, 410, 422, 429, 500, 502, 503]
    side.bucket("replies", {})
    for status in statuses:
        side.s3.put_object(Bucket="replies", Key=f"status-{status}", Body=b"x")
    side.settle("replies")  # This also shows that no reply holds up other events.
    if side is SIDES[1]:
        until(lambda: all(side.hook.keys().count(f"status-{status}") > 1 for status in statuses if not 200 <= status < 300), "retries")
    found: Observations = {"redirects that lose the message": sum(request.method == "GET" for request in side.hook.requests)}
    for status in statuses:
        paths = [request.path for request in side.received("replies") if request.key == f"status-{status}"]
        found[f"reply {status}"] = "followed" if "/moved" in paths else "sent once" if len(paths) == 1 else "sent again"
    return found


SIDES: list[Side] = []
applied: set[str] = set()


def compare(observe: Callable[[Side], Observations]) -> None:
    """Fails if the observations of both servers differ in a way that `DIFFERENCES` does not list."""
    if not SIDES:
        raise Skipped("MinIO and mc are not installed")
    theirs, ours = (observe(side) for side in SIDES)
    differing = [name for name in sorted(theirs | ours) if theirs.get(name) != ours.get(name)]
    # If a step has other events, their fields are not compared.
    steps = tuple(name.removesuffix("events") for name in differing if name.endswith(": events"))
    unexpected = []
    for name in differing:
        patterns = {pattern for pattern, _ in DIFFERENCES if re.search(pattern, name)}
        if name.endswith(": events") or not name.startswith(steps):
            applied.update(patterns)
            unexpected += [] if patterns else [f"{name}: MinIO {theirs.get(name)!r}, Holdall {ours.get(name)!r}"]
    true(not unexpected, "\n".join([f"{len(unexpected)} of {len(theirs)} observations differ", *unexpected]))


def register(title: str, observe: Callable[[Side], Observations]) -> None:
    """Adds a comparison."""
    check(f"like MinIO: {title}")(lambda _: compare(observe))


register("messages without versioning", lambda side: messages_of(side, "plain"))
register("messages with versioning and locks", lambda side: messages_of(side, "versioned"))
register("callers", callers)
register("names of events", names)
register("filters", filters)
register("a listener hears that its bucket is deleted", removal)
register("replies of the hook", replies)


def differences_are_documented(_: object) -> None:
    """Checks that each intended difference still exists, and that the manual has it."""
    manual = " ".join((CONFORMANCE.parent / "docs/reference/brokers.md").read_text().split())
    equal([words for _, words in DIFFERENCES if words not in manual], [], "differences that docs/reference/brokers.md lacks")
    if SIDES:
        equal([pattern for pattern, _ in DIFFERENCES if pattern not in applied], [], "differences that no longer exist")


check("like MinIO: the manual lists the differences")(differences_are_documented)

if __name__ == "__main__":
    with contextlib.ExitStack() as processes:
        if MINIO.exists() and MC.exists():
            SIDES.extend(Side(processes, is_minio) for is_minio in (True, False))
        main("events", None)
