"""Sources that refuse requests, too little space, and volumes in the wrong place: the import says so, and does the rest."""

import contextlib
import http.client
import http.server
import json
import os
import re
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from collections.abc import Iterator

import content
from checks import equal
from checks import true
from move import Move
from move import empty_servers
from versions import ask

import server as holdall

Rule = Callable[[str, bytes], tuple[int, bytes] | None]
"""Gets the target of a request and the body of MinIO's answer. It can return another status and body."""


@contextlib.contextmanager
def listening(handler: type[http.server.BaseHTTPRequestHandler]) -> Iterator[str]:
    """Runs a web server, and returns its URL."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def proxy(move: Move, rule: Rule) -> contextlib.AbstractContextManager[str]:
    """Passes reads on to the old server, and changes the answers."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", move.old.port)) as connection:
                connection.request(self.command, self.path, headers=dict(self.headers))
                reply = connection.getresponse()
                body = reply.read()
            status, body = rule(self.path, body) or (reply.status, body)
            self.send_response_only(status)
            for name, value in reply.getheaders():
                if name.lower() not in ("transfer-encoding", "content-length") or self.command == "HEAD":
                    self.send_header(name, value)
            self.send_header("connection", "close")
            self.end_headers()
            self.wfile.write(b"" if self.command == "HEAD" else body)

        do_HEAD = do_GET

    return listening(Handler)


def refusing(pattern: str, status: int, code: str) -> Rule:
    """Returns a rule that refuses the requests whose targets match."""
    return lambda target, _: (status, f"<Error><Code>{code}</Code></Error>".encode()) if re.search(pattern, target) else None


def fill(move: Move, *buckets: str) -> None:
    """Creates buckets with one object each."""
    for bucket in buckets:
        ask(move.old.client(), "PUT", f"/{bucket}")
        ask(move.old.client(), "PUT", f"/{bucket}/o", body=b"x")


def source_errors(_: object) -> None:
    """each error of the source is named and fails the command, and the other buckets arrive"""
    with empty_servers() as move:
        fill(move, "first")
        content.configure(move.old.client(), "first", "lifecycle", content.LIFECYCLE)
        for number, (pattern, status, code, said) in enumerate([
            (r"^/first/o", 404, "NoSuchKey", "Not copied: first/o"),
            (r"^/first\?lifecycle", 400, "Broken", "first: lifecycle cannot be read"),
            (r"^/first\?.*versions=", 403, "AccessDenied", "first: GET /first: 403"),
            (r"quota\?bucket=first", 400, "Broken", "first: quota cannot be read"),
            (r"inspect-data.*volume=first", 400, "Broken", "first: the search for hidden keys has failed"),
            (r"export-iam", 500, "InternalError", "users, groups and policies cannot be read"),
        ]):
            fill(move, f"later-{number}")
            with proxy(move, refusing(pattern, status, code)) as url:
                text = move.run("--yes", "--delete", source=url, code=1)
            true(said in text, text)
            ask(move.client(), "GET", f"/later-{number}/o")
            ask(move.client(), "GET", "/first", {"lifecycle": ""})


def refused_parts(_: object) -> None:
    """a bucket or a setting that does not arrive fails the command, and stops nothing else"""
    with empty_servers() as move:
        old = move.old.client()
        fill(move, "tagged", "xyz")
        tags = "".join(f"<Tag><Key>{key}</Key><Value>1</Value></Tag>" for key in ("aws:x", "team"))
        content.configure(old, "tagged", "tagging", f"<Tagging><TagSet>{tags}</TagSet></Tagging>".encode())
        true('the tag "aws:x" is left out' in move.run("--yes", code=1), "a reserved tag")
        true(b"team" in ask(move.client(), "GET", "/tagged", {"tagging": ""})[1], "the other tag")
        fill(move, "added")
        ask(old, "PUT", "/xyz/late", body=b"x")
        text = move.run("verify", code=1)
        true("added: only the source has this bucket" in text and "missing: xyz/late" in text, text)
        true("added: only the source has this bucket" in move.run("--yes", "--objects-only", code=1), "a new bucket")
        ask(move.client(), "GET", "/xyz/late")


def one_bucket(_: object) -> None:
    """--bucket needs no more than that bucket, and a source needs no versions"""
    from minio import MinioAdmin
    from minio.credentials import StaticProvider

    with empty_servers() as move:
        fill(move, "allowed", "forbidden", "plain")
        root = StaticProvider(holdall.ACCESS_KEY, holdall.SECRET_KEY)
        admin = MinioAdmin(endpoint=f"127.0.0.1:{move.old.port}", credentials=root, secure=False)
        admin.policy_add("one", policy={"Version": "2012-10-17", "Statement": [
            {"Effect": "Allow", "Action": ["s3:Get*", "s3:ListBucket*"], "Resource": ["arn:aws:s3:::allowed", "arn:aws:s3:::allowed/*"]}]})
        admin.user_add("reader", holdall.SECRET_KEY)
        admin.policy_set("one", user="reader")
        with proxy(move, refusing(r"^/$", 403, "AccessDenied")) as url:
            text = move.run("--yes", "--bucket", "allowed", key="reader", source=url)
            true("admin:InspectData" in text, text)
            move.run("verify", "--bucket", "allowed", key="reader", source=url)
        ask(move.client(), "GET", "/allowed/o")
        with proxy(move, refusing(r"versions=|versionId=", 501, "NotImplemented")) as url:
            move.run("--yes", "--bucket", "plain", source=url)
            move.run("verify", "--bucket", "plain", source=url)
            content.configure(move.old.client(), "plain", "versioning", content.VERSIONED)
            true("only the latest were copied" in move.run("--yes", "--bucket", "plain", source=url, code=1), "lost versions")
        ask(move.client(), "GET", "/plain/o")


def little_space(_: object) -> None:
    """an import that does not fit, or would fill the disk of the old server, does not begin"""
    def of_size(size: int) -> Rule:
        return lambda target, body: (200, body.replace(b"<Size>1<", b"<Size>%d<" % size)) if "versions=" in target else None

    with empty_servers() as move:
        fill(move, "data")
        disk = shutil.disk_usage(move.old.folder)
        cases = [(2 * disk.total, "the space is not enough")]
        # Only on a larger disk is the reserve for the old server more than that of the new one.
        if disk.total > 40 << 30:
            cases.append((disk.free - (disk.total // 20 + (1 << 30)) // 2, "the old server needs space there"))
        for size, said in cases:
            with proxy(move, of_size(size)) as url:
                text = move.run("--yes", source=url, code=1)
                true(said in text and "The source uses the same disks" in text, text)
                true("confirm with --yes" in move.run("--ignore-space", source=url, code=1), "the question")
            equal(move.client().request("HEAD", "/data")[0], 404, "the bucket")
        true("Space: needs 1.0 KiB with 1 copy" in move.run("--yes", "--ignore-space"), "the first estimate")
        true("Space: needs 0 B" in move.run("--yes"), "the second estimate")


def no_events(_: object) -> None:
    """imported changes send no events, and those of clients do"""
    keys: list[str] = []

    class Hook(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            keys.append(json.loads(self.rfile.read(int(self.headers["content-length"]))).get("Key", ""))
            self.send_response_only(200)
            self.end_headers()

    with empty_servers() as move, listening(Hook) as url:
        move.new.stop()
        move.new.settings = {"MINIO_NOTIFY_WEBHOOK_ENABLE_HOOK": "on", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_HOOK": url}
        move.new.start()
        old, new = move.old.client(), move.client()
        fill(move, "data")
        move.run("--yes")
        content.configure(new, "data", "notification", b"<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::HOOK:webhook</Queue>"
                          b"<Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event></QueueConfiguration></NotificationConfiguration>")
        ask(old, "PUT", "/data/imported", body=b"x")
        content.upload_parts(old, "/data/parts", [5])
        ask(old, "DELETE", "/data/o")
        move.run("--yes", "--objects-only", "--delete")
        for key in ("o", "imported", "parts"):
            ask(new, "PUT", f"/data/{key}", body=b"here")
        ask(new, "PUT", "/data/last", body=b"here")
        end = time.monotonic() + 60
        while len(set(keys) - {""}) < 4 and time.monotonic() < end:
            time.sleep(0.1)
        equal(sorted(filter(None, keys)), ["data/imported", "data/last", "data/o", "data/parts"], "the events")
        move.run("--yes", "--delete")
        true(b"Queue" in ask(new, "GET", "/data", {"notification": ""})[1], "a notification that was set here, and that no import has brought")


def inside_minio(_: object) -> None:
    """no new volume is made inside the data of MinIO, and an existing one starts with a warning"""
    with empty_servers() as move:
        def run(*words: str) -> str:
            addresses = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{move.new.admin_port}", "HOLDALL_ADDRESS": f"127.0.0.1:{move.new.port}",
                         "HOLDALL_VOLUMES": move.new.volumes[0], "HOLDALL_STATE_DIRECTORY": f"{move.new.log}.state"}
            done = subprocess.run([holdall.binary(), *words], env={**holdall.environment(), **addresses}, capture_output=True, text=True,
                                  timeout=60, check=False)
            true(done.returncode != 0, f"{words}: {done.stdout}")
            return done.stdout + done.stderr

        inside, danger = move.old.data / "holdall", f"lies inside {move.old.data}"
        ask(move.client(), "PUT", "/kept")
        true(danger in run("volume", "add", str(inside)), "a volume that is added")
        move.new.stop()
        true(danger in run("serve", str(inside)), "a new deployment")
        true(not inside.exists(), "nothing was written")
        os.rename(move.new.volumes[0], inside)
        move.new.volumes = [str(inside)]
        true(danger in run("doctor"), "the doctor")
        move.new.start()
        ask(move.client(), "HEAD", "/kept")
        true(danger in run("status"), "the status")
        with open(move.new.log) as log:
            true(danger in log.read(), "the log")


CHECKS = [source_errors, refused_parts, one_bucket, little_space, no_events, inside_minio]
