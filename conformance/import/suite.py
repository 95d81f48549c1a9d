"""A MinIO server moves here: `holdall import` copies everything, while clients write and although all sides are killed.

IMPORT_OBJECTS is the number of small objects, IMPORT_KILLS how often each side is killed.
"""

import os
import pathlib
import random
import shutil
import sys
import tempfile
import threading
import time
from collections.abc import Callable

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "replication")]

import content
import exactness
import obstacles
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import true
from move import BUCKETS
from move import FourDisks
from move import Move
from move import Source
from others import Moto
from versions import ask
from versions import list_versions
from versions import same

from s3 import Client
from s3 import Interrupted

QUICK = bool(os.environ.get("CONFORMANCE_QUICK"))
OBJECTS = int(os.environ.get("IMPORT_OBJECTS", "300" if QUICK else "2000"))
KILLS = int(os.environ.get("IMPORT_KILLS", "2" if QUICK else "20"))


def moving(test: Callable[[Move], None], kind: type[Source] = Source) -> None:
    """Runs a test with an old server that has data of all kinds, and a new one without any."""
    with tempfile.TemporaryDirectory() as path:
        folder = pathlib.Path(path)
        with kind(folder) as old:
            content.create_buckets(old.client())
            content.create_users(old.client(), 50)
            content.put_every_kind(old.client())
            content.put_many(old.client, OBJECTS)
            move = Move(folder, old)
            try:
                test(move)
            finally:
                move.new.kill()


def status(port: int, user: str, method: str, path: str) -> int:
    """Returns the answer to a request of a user of the old server."""
    return Client(port, user, f"{user}-secret").request(method, path)[0]


@check("everything moves while clients write, and they go on with their keys")
def _(_) -> None:
    def test(move: Move) -> None:
        ask(move.old.client(), "PUT", "/photos/public/page", body=b"page")
        writer = threading.Thread(target=content.put_many, args=(move.old.client, OBJECTS // 2, 2, 1))
        writer.start()
        move.run("--yes")
        writer.join()
        # The old server deletes versions, and changes tags and locks, after they were copied.
        old, gone = move.old.client(), list_versions(move.old.client(), "photos")[::50]
        for key, version, *_ in gone:
            ask(old, "DELETE", f"/photos/{key}", {"versionId": version})
        ask(old, "DELETE", "/plain/parts")
        tags = b"<Tagging><TagSet><Tag><Key>new</Key><Value>1</Value></Tag></TagSet></Tagging>"
        content.configure(old, "photos/parts", "tagging", tags)
        content.configure(old, "locked/held", "legal-hold", b"<LegalHold><Status>OFF</Status></LegalHold>")
        text = move.run("--yes", "--delete")
        true("Nothing is new" in text, text)
        move.compare()
        for port in (move.old.port, move.new.port):
            for user in ("user-0", "user-1", "service-0"):
                equal(status(port, user, "GET", "/photos/described"), 200, f"{user} reads")
                equal(status(port, user, "DELETE", "/photos/described"), 403, f"{user} deletes")
            equal(status(port, "user-2", "GET", "/photos/described"), 403, "a disabled user")
            equal(http("GET", f"http://127.0.0.1:{port}/photos/public/page")[0], 200, "a public object")
        rule = ask(move.client(), "GET", "/photos", {"lifecycle": ""})[1]
        true(b"tmp/" in rule and b"30" in rule, rule)

    moving(test)


@check("what users change after the switch stays, and differences are found")
def _(_) -> None:
    def test(move: Move) -> None:
        move.run("--yes")
        new = move.client()
        ask(new, "PUT", "/plain/parts", body=b"written here")
        ask(new, "PUT", "/plain/new", body=b"written here")
        ask(new, "PUT", "/photos/parts", body=b"written here")
        move.run("--yes", "--objects-only")
        for path in ("/plain/parts", "/plain/new", "/photos/parts"):
            equal(ask(new, "GET", path)[1], b"written here", path)
        key, version = next((key, version) for key, version, _, etag, _, _ in list_versions(new, "photos") if etag and key.startswith("0/"))
        ask(new, "DELETE", f"/photos/{key}", {"versionId": version})
        text = move.run("verify", code=1)
        true(f"missing: photos/{key} (version {version})" in text, text[-500:])
        true("1 missing here, 0 different, 1 newer here, 2 only here" in text, text[-500:])

    moving(test)


@check("what the old server deletes stays without --delete, and locked versions always stay")
def _(_) -> None:
    def test(move: Move) -> None:
        old, new = move.old.client(), move.client()
        until = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 86400))
        lock = {"x-amz-object-lock-mode": "GOVERNANCE", "x-amz-object-lock-retain-until-date": until}
        version = ask(old, "PUT", "/locked/governed", body=b"locked", headers=lock)[0]["x-amz-version-id"]
        ask(old, "PUT", "/plain/replaced", body=b"first")
        move.run("--yes")
        ask(old, "DELETE", "/locked/governed", {"versionId": version}, headers={"x-amz-bypass-governance-retention": "true"})
        ask(old, "DELETE", "/plain/parts")
        ask(old, "PUT", "/plain/replaced", body=b"second")
        text = move.run("--yes")
        true("Kept: 2 versions that the source does not have. --delete deletes" in text, text)
        equal(ask(new, "GET", "/plain/replaced")[1], b"second", "an object that was overwritten")
        ask(new, "GET", "/plain/parts")
        text = move.run("--yes", "--delete")
        true("Not deleted, because of a retention or legal hold: 1 version." in text, text)
        equal(new.request("GET", "/plain/parts")[0], 404, "an object that was deleted")
        equal(ask(new, "GET", "/locked/governed", {"versionId": version})[1], b"locked", "a locked version")

    moving(test)


@check("the result is the same although each side is killed again and again")
def _(_) -> None:
    def test(move: Move) -> None:
        for turn in range(KILLS):
            process = move.command("--yes")
            for victim in random.sample(["old", "new", "command"], 3):
                time.sleep(random.uniform(0.1, 0.8))
                if victim == "old" and move.old.process:
                    move.old.process.kill()
                    move.old.process.wait()
                    time.sleep(random.uniform(0, 0.5))
                    move.old.__enter__()
                elif victim == "new":
                    move.new.kill()
                    time.sleep(random.uniform(0, 0.5))
                    move.new.start()
                else:
                    process.kill()
                    process.communicate()
                    process = move.command("--yes")
            process.kill()
            process.communicate()
            try:
                ask(move.old.client(), "PUT", f"/photos/turn-{turn}", body=os.urandom(1000))
            except Interrupted:
                pass
        move.run("--yes")
        move.compare()

    moving(test)


@check("an object that the old server cannot read does not stop the others")
def _(_) -> None:
    with tempfile.TemporaryDirectory() as path, Source(pathlib.Path(path)) as old:
        for bucket, keys in (("damaged", ("a", "b", "c")), ("other", ("d",))):
            ask(old.client(), "PUT", f"/{bucket}")
            for key in keys:
                ask(old.client(), "PUT", f"/{bucket}/{key}", body=os.urandom(3 << 20))
        for part in (old.folder / "minio/damaged/b").rglob("part.1"):
            part.write_bytes(part.read_bytes()[:1 << 20])
        move = Move(old.folder, old)
        try:
            text = move.run("--yes", code=1)
            true("Not copied: damaged/b" in text and "1 version could not be copied" in text, text)
            equal([len(move.client().list(bucket)) for bucket in ("damaged", "other")], [2, 1], "objects that were copied")
        finally:
            move.new.kill()


class OtherServer(Moto):
    """A server that behaves like AWS."""

    def prepare(self) -> None:
        self.wait()


@check("another S3 server moves here with its versions and tags")
def _(_) -> None:
    with tempfile.TemporaryDirectory() as path, OtherServer(pathlib.Path(path)) as old:
        client = old.client()
        ask(client, "PUT", "/photos")
        content.configure(client, "photos", "versioning", content.VERSIONED)
        for key in ("k", "k", "a b+c"):
            ask(client, "PUT", f"/photos/{key}", body=os.urandom(9), headers={"x-amz-tagging": "a=b"})
        ask(client, "DELETE", "/photos/k")
        move = Move(old.folder, old)
        try:
            for _ in range(2):
                true("Nothing is new" in move.run("--yes"), "the end of the import")
            move.run("verify")
            versions = list_versions(move.client(), "photos")
            equal([(key, bool(etag)) for key, _, _, etag, _, _ in versions], [("a b+c", True), ("k", False), ("k", True), ("k", True)], "versions")
            true(b"<Key>a</Key>" in ask(move.client(), "GET", "/photos/a b+c", {"tagging": ""})[1], "the tags")
        finally:
            move.new.kill()


@check("the disks of a server that is gone have the same data, although one of four is missing")
def _(_) -> None:
    def test(move: Move) -> None:
        move.run("--yes")
        move.old.__exit__()
        shutil.rmtree(move.old.folder / "disk2")
        (move.old.folder / "disks").mkdir()
        other = Move(move.old.folder / "disks", move.old)
        try:
            text = other.run("--yes", source=str(move.old.folder / "disk{1...4}"))
            true("missing" in text, text)
            # MinIO does not list a key below the key of another object, but has it.
            hidden = "folder/inside/deep"
            equal(ask(other.client(), "GET", f"/photos/{hidden}")[1], hidden.encode(), "an object that MinIO does not list")
            for bucket in BUCKETS:
                same(move.client(), other.client(), bucket)
            equal(status(other.new.port, "service-0", "GET", "/photos/described"), 200, "a service account")
            # Missing disks can hide versions.
            text = other.run("--yes", "--delete", source=str(move.old.folder / "disk{1...4}"), code=1)
            true("--delete needs a running server" in text, text)
        finally:
            other.new.kill()

    moving(test, FourDisks)


for function in [*exactness.CHECKS, *obstacles.CHECKS]:
    check(function.__doc__)(function)

if __name__ == "__main__":
    main("import", None)
