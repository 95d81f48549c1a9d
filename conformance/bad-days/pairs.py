"""A standby, a replication target and restores meet each other."""

import contextlib
import pathlib

import checks
from checks import equal
from checks import http
from checks import true
from place import Place
from place import check
from place import scratch
from place import shifted_clock
from place import started
from process import until
from record import VERSIONING
from record import moment
from record import with_md5
from versions import ask

import server as holdall

HOLD = "<LegalHold><Status>{}</Status></LegalHold>"
TAGS = "<Tagging><TagSet><Tag><Key>colour</Key><Value>{}</Value></Tag></TagSet></Tagging>"
RULE = (b"<ReplicationConfiguration><Role/><Rule><Status>Enabled</Status><Prefix/>"
        b"<Destination><Bucket>arn:aws:s3:::docs</Bucket></Destination></Rule></ReplicationConfiguration>")
LOCKED = {"x-amz-bucket-object-lock-enabled": "true"}


def configure(place: Place, path: str, name: str, document: str) -> None:
    """Sets a sub-resource."""
    ask(place.client(), "PUT", path, {name: ""}, document.encode(), with_md5(document.encode()))


def replicating(folder: pathlib.Path, ends: contextlib.ExitStack, **settings: str) -> tuple[Place, Place]:
    """Starts a source and a target, each with the locked bucket `docs`."""
    source, target = Place(folder / "source", ends), Place(folder / "target", ends)
    for place in (source, target):
        place.server.settings |= settings if place is source else {}
        place.server.start()
        ask(place.client(), "PUT", "/docs", headers=LOCKED)
    (source.folder / "secret").write_text(holdall.SECRET_KEY)
    return source, target


def add_target(source: Place, target: Place) -> str:
    """Lets the source replicate its bucket, and returns the id of the target."""
    url = f"http://127.0.0.1:{target.server.port}/docs"
    source.type(f"holdall replication add docs {url} --access-key {holdall.ACCESS_KEY} --secret-key-file secret")
    return str(source.json("holdall replication list")["targets"][0]["id"])


def put_copied(source: Place, target: Place, key: str) -> str:
    """Writes a version, waits until it is replicated, and returns its id."""
    version = ask(source.client(), "PUT", f"/docs/{key}", None, b"content")[0]["x-amz-version-id"]
    until("the copy", lambda: target.client().request("HEAD", f"/docs/{key}")[0] == 200)
    until("its state", lambda: ask(source.client(), "HEAD", f"/docs/{key}")[0]["x-amz-replication-status"] == "COMPLETED")
    return str(version)


@check("during a failback, the old primary refuses revoked access until it has caught up")
def revoked_before_failback(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first).put("file", 100)
        second.server.start()
        revoked, kept = first.new_key("former", "s3:GetObject"), first.new_key("reader", "s3:GetObject")
        first.type(f"holdall site add {second.admin_url}")
        second.type(f"holdall site promote\nholdall key delete {revoked[0]}\nholdall job pause site")
        second.type(f"holdall site add {first.admin_url} --no-wait")

        def statuses() -> list[int]:
            reads = [first.client(key).request("GET", "/photos/file")[0] for key in (revoked, kept)]
            return [*reads, http("GET", f"{first.admin_url}/health/ready/read")[0]]

        equal(statuses(), [403, 403, 503], "after the join")
        first.server.kill()
        first.server.start()
        equal(statuses(), [403, 403, 503], "after a restart")
        second.type(f"holdall job resume site\nholdall site add {first.admin_url}")
        equal(statuses(), [403, 200, 200], "after the comparison")


@check("a forced promotion in the middle of a failback says that writes of any age may be missing")
def promoted_before_catching_up(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first).put("file", 100)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        second.type(f"holdall site promote\nholdall job pause site\nholdall site add {first.admin_url} --no-wait")
        second.server.kill()
        true("writes of any age" in first.type("holdall site promote --force"), "the warning")
        equal(http("GET", f"{first.admin_url}/health/ready/read")[0], 200, "the readiness")


@check("an object that the primary has lost does not keep a rejoined standby from serving the others")
def damaged_at_failback(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first).put("file", 100)
        second.server.start()
        key = first.new_key("reader", "s3:GetObject")
        first.type(f"holdall site add {second.admin_url}")
        second.type("holdall site promote")
        ask(second.client(), "PUT", "/photos/lost", None, bytes(200_000))
        for path in second.folder.glob("disk*/blobs/*/*"):
            path.unlink()
        second.type(f"holdall site add {first.admin_url} --no-wait")
        until("the other object", lambda: first.client(key).request("GET", "/photos/file")[0] == 200)
        equal(first.json("holdall site status")["complete"], False, "the completeness of the copy")


@check("a failback after a takeover is refused while the clocks differ")
def clocks_at_failback(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        started(first, **shifted_clock()).put("file", 100)
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        first.server.kill()
        until("the takeover", lambda: second.shell("holdall site promote --force").returncode == 0)
        for offset, code in [("+5m", 1), ("+0", 0)]:
            first.server.settings["FAKETIME"] = offset
            first.server.start()
            said = second.type(f"holdall site add {first.admin_url}", code=code)
            equal("set both clocks" in said, code == 1, said)
            first.server.stop()


@check("with a default for the trash, a promoted standby restores to a time before its first start")
def default_trash(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends), Place(folder / "second", ends)
        record = started(first, HOLDALL_TRASH="1d")
        record.put("file", 100)
        before, to = record.copy(), moment()
        record.delete(["file"])
        second.server.settings["HOLDALL_TRASH"] = "1d"
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        second.type(f"holdall site promote\nholdall restore photos --as-of {to} --yes")
        before.compare(second.client)


@check("a handover keeps the differences that a comparison has found at a replication target")
def differences_in_handover(_: None) -> None:
    with scratch() as (folder, ends):
        (source, target), standby = replicating(folder, ends), Place(folder / "standby", ends)
        standby.server.start()
        source.type(f"holdall site add {standby.admin_url}")
        target_id = add_target(source, target)
        ask(target.client(), "DELETE", "/docs/key", {"versionId": put_copied(source, target, "key")})
        source.type(f"holdall replication verify {target_id}", code=1)
        standby.type("holdall site promote")
        until("the end of the pass", lambda: "still looks" not in standby.shell("holdall status").stdout)
        true("found 1 difference" in standby.type("holdall status", code=1), "the finding")


@check("a restored version gives its replica its legal hold and its tags again")
def restored_replica(_: None) -> None:
    with scratch() as (folder, ends):
        source, target = replicating(folder, ends, HOLDALL_TRASH="1d")
        add_target(source, target)
        version = put_copied(source, target, "key")

        def await_replica(hold: str, colour: str) -> None:
            until(f"{hold} and {colour}", lambda: hold.encode() in target.client().request("GET", "/docs/key", {"legal-hold": ""})[2]
                  and colour.encode() in target.client().request("GET", "/docs/key", {"tagging": ""})[2])

        def change(hold: str, colour: str) -> None:
            configure(source, "/docs/key", "legal-hold", HOLD.format(hold))
            configure(source, "/docs/key", "tagging", TAGS.format(colour))
            await_replica(hold, colour)

        change("ON", "green")
        to = moment()
        change("OFF", "blue")
        ask(source.client(), "DELETE", "/docs/key", {"versionId": version})
        source.type(f"holdall restore docs --as-of {to} --yes")
        await_replica("ON", "green")


@check("neither a new bucket nor a restore gets rules for a replication target that is not its own")
def foreign_target(_: None) -> None:
    with scratch() as (folder, ends):
        source, target = replicating(folder, ends, HOLDALL_TRASH="1d")
        target_id, to = add_target(source, target), moment()
        source.type(f"holdall replication remove {target_id}")
        true("rules are not restored" in source.type(f"holdall restore docs --as-of {to} --settings --yes"), "the note")
        equal(source.client().request("GET", "/docs", {"replication": ""})[0], 404, "the rules after the restore")

        add_target(source, target)
        source.type("holdall job pause replication")
        ask(source.client(), "DELETE", "/docs")
        ask(source.client(), "PUT", "/docs")
        ask(source.client(), "PUT", "/docs", {"versioning": ""}, VERSIONING, with_md5(VERSIONING))
        status, _, body = source.client().request("PUT", "/docs", {"replication": ""}, RULE, with_md5(RULE))
        true(status == 400 and b"target" in body, f"the rule of the new bucket: {status} {body!r}")


@check("a bucket from a fast clock keeps its new replication target")
def bucket_from_the_future(_: None) -> None:
    with scratch() as (folder, ends):
        source, target = replicating(folder, ends, **shifted_clock() | {"FAKETIME": "+2m"})
        source.server.stop()
        source.server.settings["FAKETIME"] = "+0"
        source.server.start()
        add_target(source, target)
        put_copied(source, target, "key")


if __name__ == "__main__":
    checks.main("bad days, pairs", None)
