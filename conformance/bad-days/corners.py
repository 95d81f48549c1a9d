"""Cases in which a way back could lose something in silence."""

import json
import re
from collections.abc import Callable

import checks
from checks import equal
from checks import http
from checks import true
from place import JSON
from place import Place
from place import call
from place import check
from place import scratch
from place import started
from process import until
from record import VERSIONING
from record import Record
from record import moment
from record import with_md5
from versions import ask

import server as holdall
from s3 import Client
from s3 import Interrupted

TAGS = b"<Tagging><TagSet><Tag><Key>colour</Key><Value>red</Value></Tag></TagSet></Tagging>"


def configure(place: Place, path: str, name: str, document: bytes) -> None:
    """Sets a sub-resource."""
    ask(place.client(), "PUT", path, {name: ""}, document, with_md5(document))


@check("the printed line undoes a restore of settings")
def undo_settings(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        started(place, HOLDALL_TRASH="1d")
        before = moment()
        configure(place, "/photos", "tagging", TAGS)
        said = place.type(f"holdall restore photos --to {before} --settings --yes")
        equal(place.client().request("GET", "/photos", {"tagging": ""})[0], 404, "the tags after the restore")
        place.type(said.partition("To undo it: ")[2].splitlines()[0], "restore")
        true(b"red" in ask(place.client(), "GET", "/photos", {"tagging": ""})[1], "the tags are back")
        true("no key begins" in place.type(f"holdall restore photos/typo --to {before} --yes", code=1), "a wrong prefix fails")


@check("erasing a key names the deleted bucket that still has it, and deletes are audited")
def erase(_: None) -> None:
    with scratch() as (folder, ends):
        place, audit = Place(folder / "first", ends), folder / "audit.json"
        record = started(place, HOLDALL_TRASH="1d", HOLDALL_AUDIT_DELETES="true", HOLDALL_AUDIT_FILE=str(audit))
        record.put("private", 100)
        record.delete(["private"])
        ask(place.client(), "DELETE", "/photos")
        ask(place.client(), "PUT", "/photos")
        true("--deleted" in place.type("holdall trash empty photos/private --yes", code=1), "the advice")
        true("1 entry" in place.type("holdall trash empty photos/private --yes --deleted"), "the entry is deleted")
        configure(place, "/photos", "versioning", VERSIONING.replace(b"Enabled", b"Suspended"))
        record.put("null", 100)
        record.put("null", 200)
        record.delete(["null"])
        place.server.stop()
        records = [json.loads(line) for line in audit.read_text().splitlines() if '"deleted"' in line]
        resources = [found.get("fields", found)["resource"].removeprefix("arn:aws:s3:::photos/") for found in records]
        equal(resources, ["private", "private*", "null"], "the audit records")
        equal(["photos/null" in line for line in audit.read_text().splitlines() if '"overwritten"' in line], [True], "the overwrites")


@check("in shared mode, a setup file is compared with the present settings of a bucket")
def applied_at_once(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends, shared=True)
        started(place)
        for keep in ("1d", "30d") * 3:
            (place.folder / "setup.toml").write_text(f"[[bucket]]\nname = 'photos'\ntrash = '{keep}'\n")
            true("1 change" in place.type("holdall apply setup.toml"), f"the change to {keep}")


@check("erasing exactly one key keeps the others that begin with it")
def erase_exactly(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        record = started(place, HOLDALL_TRASH="1d")
        for key in ("plan", "plan.txt", "plan/b"):
            record.put(key, 100)
            record.delete([key])
        true("needs a key" in place.type("holdall trash empty photos --exact --yes", code=1), "a whole bucket is no key")
        true("1 entry" in place.type("holdall trash empty photos/plan --exact --yes"), "one key")
        true("2 entries" in place.type("holdall trash empty photos/plan --yes"), "the other keys have stayed")
        for key in ("passport", "passport.old"):
            record.put(key, 100)
            record.delete([key])
            ask(place.client(), "DELETE", "/photos")
            ask(place.client(), "PUT", "/photos")
        true("1 entry" in place.type("holdall trash empty photos/passport --exact --deleted --yes"), "in the older of two deleted buckets")


@check("a refused setting of an export does not keep the others from being applied")
def refused_setting(_: None) -> None:
    with scratch() as (folder, ends):
        place, new = Place(folder / "first", ends), Place(folder / "new", ends)
        started(place)
        place.new_key("gone", "s3:GetObject")
        arn = place.json("holdall user list")["users"][0]["arn"]
        statement = {"Effect": "Allow", "Principal": {"AWS": arn}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/*"}
        configure(place, "/photos", "policy", json.dumps({"Version": "2012-10-17", "Statement": [statement]}).encode())
        ask(place.client(), "PUT", "/versions")
        configure(place, "/versions", "versioning", VERSIONING)
        place.type("holdall user delete gone --force\nholdall export $EXPORT")
        new.server.start()
        true("policy of the bucket photos" in new.type(f"holdall apply {place.variables['EXPORT']}/setup.toml", code=1), "the refusal")
        true(b"Enabled" in ask(new.client(), "GET", "/versions", {"versioning": ""})[1], "the later bucket has its settings")


@check("--skip-damaged restores all other objects, and names those that it lacks")
def skip_damaged(_: None) -> None:
    with scratch() as (folder, ends):
        place, new, backup = Place(folder / "first", ends), Place(folder / "new", ends), folder / "first" / "backup"
        record = started(place)
        record.put("sound", 100_000)
        record.put("damaged", 900_000)
        place.type("holdall backup create s3:/bucket@127.0.0.1:1", code=1)
        place.type("holdall backup create $BACKUP")
        max(backup.glob("parts/*/*"), key=lambda path: path.stat().st_size).write_bytes(b"damage")
        true("--skip-damaged" in new.type(f"holdall backup restore {backup} $VOLUMES", code=1), "the advice")
        true('key "damaged"' in (said := new.type(f"holdall backup restore {backup} $VOLUMES --skip-damaged", code=1)), said)
        new.server.start()
        record.connect = new.client
        true(new.client().request("GET", "/photos/damaged")[0] >= 500, "the object cannot be read")
        record.delete(["damaged"])
        record.compare()


@check("a legal hold that only the old primary has comes back from its trash")
def diverged_hold(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        first.server.start()
        second.server.start()
        ask(first.client(), "PUT", "/photos", headers={"x-amz-bucket-object-lock-enabled": "true"})
        Record(first.client).put("held", 100)
        first.type(f"holdall site add {second.admin_url}")
        second.server.kill()
        configure(first, "/photos/held", "legal-hold", b"<LegalHold><Status>ON</Status></LegalHold>")
        first.server.kill()
        second.server.start()
        second.type("holdall site promote --force")
        first.server.start()
        second.type(f"holdall site add {first.admin_url}")
        first.type("holdall site promote")
        first.type(f"holdall trash restore photos/held --id {first.json('holdall trash list photos')['id']}")
        true(b"ON" in ask(first.client(), "GET", "/photos/held", {"legal-hold": ""})[1], "the hold")


def begin(place: Place, path: str) -> dict[str, str]:
    """Creates an upload, and returns the query that names it."""
    return {"uploadId": re.findall("<UploadId>(.*)</UploadId>", ask(place.client(), "POST", path, {"uploads": ""})[1].decode())[0]}


def only_part(place: Place, path: str, upload: dict[str, str], content: bytes) -> bytes:
    """Uploads a part, and returns the document that completes the upload with it."""
    etag = ask(place.client(), "PUT", path, {**upload, "partNumber": "1"}, content)[0]["etag"]
    return f"<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part></CompleteMultipartUpload>".encode()


def has_aborted(place: Place, path: str, upload: dict[str, str]) -> bool:
    """Returns whether a server that may be restarting knows that an upload was aborted."""
    try:
        return int(place.client().request("DELETE", path, upload)[0]) == 204
    except Interrupted:
        return False


def first_requests(place: Place, folder: str) -> Callable[[Place], None]:
    """Renames, completes, aborts and restores. Returns a function that repeats these requests, and checks that they change nothing."""
    completed, aborted = begin(place, f"/photos/{folder}/completed"), begin(place, f"/photos/{folder}/aborted")
    parts = only_part(place, f"/photos/{folder}/completed", completed, b"part")

    def send(at: Place) -> None:
        rename = {"x-amz-rename-source": f"{folder}/log", "x-amz-client-token": "once"}
        ask(at.client(), "PUT", f"/photos/{folder}/log.1", {"renameObject": ""}, headers=rename)
        ask(at.client(), "POST", f"/photos/{folder}/completed", completed, parts)
        ask(at.client(), "DELETE", f"/photos/{folder}/aborted", aborted)

    def restore(at: Place) -> int:
        return int(at.client().request("POST", f"/photos/{folder}/cold", {"restore": ""}, b"<RestoreRequest><Days>9999</Days></RestoreRequest>")[0])

    def repeat(at: Place) -> None:
        send(at)
        equal(restore(at), 200, "the restore of a restored object")
        equal([ask(at.client(), "GET", f"/photos/{folder}/{key}")[1] for key in ("log.1", "log")], [b"old", b"new"], "the logs")

    ask(place.client(), "PUT", f"/photos/{folder}/log", body=b"old")
    ask(place.client(), "PUT", f"/photos/{folder}/cold", headers={"x-amz-storage-class": "GLACIER"})
    send(place)
    equal(restore(place), 202, "the first restore")
    ask(place.client(), "PUT", f"/photos/{folder}/log", body=b"new")
    return repeat


@check("requests that are repeated after a failover, and after the way back, change nothing")
def repeated_after_failover(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first)
        second.server.start()
        repeats = [first_requests(first, "compared")]
        first.type(f"holdall site add {second.admin_url}")
        repeats.append(first_requests(first, "queued"))
        second.type("holdall site promote")
        for repeat in repeats:
            repeat(second)
        repeats.append(first_requests(second, "later"))
        second.type(f"holdall site add {first.admin_url}")
        first.type("holdall site promote")
        for repeat in repeats:
            repeat(first)
        rename = {"x-amz-rename-source": "later/log", "x-amz-client-token": "once"}
        equal(second.client().request("PUT", "/photos/later/log.1", {"renameObject": ""}, b"", rename)[0], 403, "the retired site")


@check("a handover moves the mail that waits for its relay")
def mail_in_handover(_: None) -> None:
    def waiting(place: Place, method: str = "GET", path: str = "", body: bytes = b"") -> int:
        admin = Client(place.server.admin_port, holdall.ACCESS_KEY, holdall.SECRET_KEY)
        return int(json.loads(admin.request(method, f"/admin/v1/mail{path}", None, body, JSON)[2])["waiting"])

    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        relay = {"HOLDALL_MAIL_SERVER": f"smtp+plain://127.0.0.1:{holdall.free_port()}", "HOLDALL_MAIL_FROM": "files@example.com",
                 "HOLDALL_CONSOLE_URL": "https://files.example.com"}
        started(first, **relay)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        equal(waiting(first, "POST", "/test", b'{"to": "ann@example.com"}'), 1, "the queue of the primary")
        second.type("holdall site promote")
        equal((waiting(first), waiting(second)), (0, 1), "the queues after the handover")
        true("1 mail waits" in second.type("holdall status", code=1), "the status without a relay")
        second.server.stop()
        second.server.settings |= relay
        second.server.start()
        until("an attempt of the new primary", lambda: "the job mail failed" in second.shell("holdall status").stdout)


@check("a standby gets all but a damaged object, and does not confirm its completion")
def damaged_at_first_copy(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first)
        upload = begin(first, "/photos/damaged")
        parts = only_part(first, "/photos/damaged", upload, checks.random_bytes(900_000))
        ask(first.client(), "POST", "/photos/damaged", upload, parts)
        configure(first, "/photos", "versioning", VERSIONING)
        # A comparison reaches earlier versions after all current objects.
        earlier = {"versionId": ask(first.client(), "PUT", "/photos/sound", body=b"old")[0]["x-amz-version-id"]}
        ask(first.client(), "PUT", "/photos/sound", body=b"new")
        last = begin(first, "/photos/last")
        ask(first.client(), "DELETE", "/photos/last", last)
        first.server.stop()
        for path in (folder / "first").glob("**/blobs/*/*"):
            path.write_bytes(b"damage")
        first.server.start()
        second.server.start()
        first.type(f"holdall site add --no-wait {second.admin_url}")
        until("the end of the comparison", lambda: has_aborted(second, "/photos/last", last))
        equal(first.json("holdall site status")["complete"], False, "the status")
        first.server.kill()
        second.type("holdall site promote --force")
        equal(ask(second.client(), "GET", "/photos/sound", earlier)[1], b"old", "the sound version")
        equal(second.client().request("POST", "/photos/damaged", upload, parts)[0], 404, "the repeated completion")


@check("a standby serves new links without a limit, and a retired site serves only root and makes no backups")
def stale_access(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first).put("file", 100)
        second.server.start()
        key, root = first.new_key("reader", "s3:GetObject"), (holdall.ACCESS_KEY, holdall.SECRET_KEY)
        link = {"bucket": "photos", "key": "file", "access": "read"}
        tokens = [call(first, root, "POST", "share-links", link | more)["token"] for more in ({}, {"downloads_max": 3})]
        first.type(f"holdall site add {second.admin_url}")
        equal([http("GET", f"http://127.0.0.1:{second.console_port}/-/s/{token}?download")[0] for token in tokens], [200, 403], "the links")
        second.type("holdall site promote")
        until("the refusal", lambda: first.client(key).request("GET", "/photos/file")[0] == 403)
        equal((first.client().request("GET", "/photos/file")[0], http("GET", f"{first.admin_url}/health/ready/read")[0]), (200, 503), "root")
        true("retired" in first.type("holdall backup create $BACKUP", code=1), "the reason")
        second.type("holdall backup create $BACKUP")
        Place(folder / "new", ends).type(f"HOLDALL_ADMIN_ADDRESS=https://a:9001 holdall backup restore {second.variables['BACKUP']} $VOLUMES")


@check("the trash moves to PostgreSQL and back with a migration")
def migration(_: None) -> None:
    with scratch() as (folder, ends):
        first, shared, last = Place(folder / "first", ends), Place(folder / "shared", ends, shared=True), Place(folder / "last", ends)
        record = started(first, HOLDALL_TRASH="1d")
        record.fill()
        before, to = record.copy(), moment()
        record.delete(record.objects)
        ask(first.client(), "DELETE", "/photos")
        trash = first.json("holdall trash list")
        first.variables |= {name: value for name, value in shared.server.settings.items() if "ENGINES" in name}
        first.type("holdall migrate")
        for place in (shared, last):
            place.server.settings["HOLDALL_TRASH"] = "1d"
        shared.server.start()
        equal(shared.json("holdall trash list"), trash, "the trash in PostgreSQL")
        shared.type(f"holdall migrate --to-volumes {last.variables['VOLUMES']}")
        last.server.start()
        equal(last.json("holdall trash list"), trash, "the trash on the new volumes")
        last.type(f"holdall restore photos --to {to} --yes")
        before.compare(last.client)
        last.check()


if __name__ == "__main__":
    checks.main("bad days, corners", None)
