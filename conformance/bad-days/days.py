"""Causes each bad day of docs/guides/backup.md, types the commands of its row, and compares the result with the record of the clients.

With the argument `shared`, the deployment has PostgreSQL and a part store. BAD_DAYS selects the rows that contain its text.
"""

import contextlib
import json
import os
import pathlib
import shutil
import sys
import time
from collections.abc import Callable
from typing import TypeVar

import checks
from checks import equal
from checks import true
from code_blocks import commands_of
from link import Link
from place import JSON
from place import QUICK
from place import Place
from place import commands_of_rows
from place import scratch
from process import until
from record import VERSIONING
from record import Record
from record import moment
from record import with_md5
from versions import ask
from versions import list_versions

from s3 import Client

SHARED = sys.argv[1:] == ["shared"]
ROWS = commands_of_rows()
POLICY = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::photos/hidden"}]}).encode()
LIFECYCLE = (b"<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>1</Days></Expiration></Rule>"
             b"</LifecycleConfiguration>")


class Day:
    """A deployment that is prepared as the page says. The application has a key with `s3:*`."""

    def __init__(self, row: str, folder: pathlib.Path, ends: contextlib.ExitStack):
        self.commands, self.folder, self.ends = ROWS[row], folder, ends
        self.place = Place(folder / "first", ends, SHARED)
        self.place.server.start()
        self.key = self.place.new_key("application", "s3:*")
        self.record = Record(lambda: self.place.client(self.key))
        self.ask("PUT", "/photos")
        self.ask("PUT", "/photos", {"policy": ""}, POLICY)
        self.record.fill()
        self.place.type(commands_of("guides/backup.md", "prepare"))

    def ask(self, method: str, path: str, query: dict[str, str] | None = None, body: bytes = b"") -> bytes:
        """Sends a request of the application."""
        return ask(self.record.connect(), method, path, query, body, with_md5(body))[1]

    def note_time(self) -> Record:
        """Makes this moment the time of the page, and returns its objects."""
        self.place.variables["TIME"] = moment()
        return self.record.copy()

    def type(self, answer: str = "restore") -> str:
        """Types the commands of the row."""
        return self.place.type("\n".join(self.commands), answer)

    def other_place(self, name: str) -> Place:
        """Returns a new deployment without a server. It has volumes, also if the first one is shared."""
        return Place(self.folder / name, self.ends)

    def expect_settings(self) -> None:
        """Checks the policy of the bucket."""
        equal(json.loads(self.ask("GET", "/photos", {"policy": ""})), json.loads(POLICY), "the policy")


Drill = TypeVar("Drill", bound=Callable[[Day], object])
drilled: list[str] = []


def bad_day(row: str) -> Callable[[Drill], Drill]:
    """Registers the drill of a row. Afterwards `holdall check` must find nothing."""
    def register(drill: Drill) -> Drill:
        def run(_: None) -> None:
            with scratch() as (folder, ends):
                day = Day(row, folder, ends)
                drill(day)
                day.place.check()
        drilled.append(row)
        if __name__ == "__main__" and os.environ.get("BAD_DAYS", "") in row:
            checks.check(row)(run)
        return drill
    return register


@bad_day("An object was deleted or overwritten")
def one_object(day: Day) -> None:
    before = day.note_time()
    day.record.put("2026/cat.jpg", 50_000)
    true("2026/cat.jpg" in day.type(), "the list names the object")
    before.compare()
    day.record.delete(["2026/cat.jpg"])
    day.type()
    before.compare()


@bad_day("`rm --recursive` has emptied a folder")
def folder_emptied(day: Day) -> None:
    before = day.note_time()
    day.record.delete([key for key in before.objects if key.startswith("2026/")])
    before.put("written later", 100)
    day.place.type(day.commands[0], "no", code=1)
    equal(day.record.connect().list("photos", prefix="2026/"), [], "the folder after a refusal")
    day.type()
    before.compare()


@bad_day("A stolen key has overwritten and deleted everything")
def stolen_key(day: Day, objects: int = 1200 if QUICK else 5000) -> tuple[float, float]:
    """Returns the seconds of the commands, and the server's CPU time in them."""
    day.record.put_many([f"many/{number}" for number in range(objects)])
    before, stolen = day.note_time(), day.place.new_key("stolen", "s3:*")
    thief = before.copy()
    thief.connect = lambda: day.place.client(stolen)
    thief.put_many(list(thief.objects), 40)
    thief.delete(thief.objects)
    thief.put("ransom.txt", 300)
    ask(thief.connect(), "DELETE", "/photos", {"policy": ""})
    attempts = [("DELETE", "trash/entries", b""), ("PUT", "trash", b'{"keep":"off"}'), ("POST", "restores", b'{"to":"0s"}')]
    for method, path, body in attempts:
        for port, api, code in [(day.place.server.admin_port, "", b"InvalidAccessKeyId"), (day.place.console_port, "/-/api", b"AccessDenied")]:
            status, _, said = Client(port, *stolen).request(method, f"{api}/admin/v1/buckets/photos/{path}", None, body, JSON)
            true(status == 403 and code in said, f"{method} {path}: {status} {said!r}")
    day.place.variables["KEY"] = stolen[0]
    begun, cpu = time.monotonic(), day.place.cpu_seconds()
    day.type()
    used = time.monotonic() - begun, day.place.cpu_seconds() - cpu
    before.compare()
    day.expect_settings()
    equal(thief.connect().request("GET", "/photos/copy")[0], 403, "the stolen key")
    return used


@bad_day("A wrong lifecycle rule is deleting objects")
def lifecycle(day: Day) -> None:
    before = day.note_time()
    day.ask("PUT", "/photos", {"lifecycle": ""}, LIFECYCLE)
    until("the expiration", lambda: not day.record.connect().list("photos"), 120)
    day.type()
    time.sleep(3)
    before.compare()


@bad_day("A bucket was deleted")
def deleted_bucket(day: Day) -> None:
    day.ask("PUT", "/photos", {"versioning": ""}, VERSIONING)
    day.record.put("2026/cat.jpg", 70_000)
    day.record.delete(["2025/old.txt"])
    before, versions = day.note_time(), list_versions(day.record.connect(), "photos")
    for key, version, *_ in versions:
        day.ask("DELETE", f"/photos/{key}", {"versionId": version})
    day.ask("DELETE", "/photos")
    true("deleted" in day.type(), "the list has the bucket")
    before.compare()
    equal(list_versions(day.record.connect(), "photos"), versions, "the versions")
    day.expect_settings()


@bad_day("You need the old state beside the new one")
def beside(day: Day) -> None:
    before = day.note_time()
    day.record.fill()
    day.record.delete(["readme"])
    day.type()
    before.compare(bucket="photos-old")
    day.record.compare()


@bad_day("A restore was a mistake")
def undo(day: Day) -> None:
    day.note_time()
    day.record.fill()
    day.record.put("new", 80_000)
    day.record.delete(["readme"])
    day.place.type("holdall restore photos --to $TIME --yes")
    started = day.place.variables["STARTED"] = day.place.json("holdall restore --list")["restores"][0]["started"]
    true(started in day.type(), "the list has the start")
    day.record.compare()


@bad_day("The trash fills the disks")
def full_trash(day: Day) -> None:
    day.note_time()
    day.record.delete(["2026/film", "2026/cat.jpg"])
    until("the size in the status", lambda: day.place.json("holdall status")["recovery"]["trash_bytes"] > 5 << 20)
    until("the size in the metrics", lambda: day.place.metric("holdall_trash_bytes") > 5 << 20)
    equal(day.place.metric("holdall_backup_interval_seconds"), 6 * 3600, "the interval in the metrics")
    true(day.place.metric("holdall_backup_age_seconds") < 3600, "the age of the backup in the metrics")
    day.type("empty")
    until("an empty trash", lambda: day.place.json("holdall status")["recovery"]["trash_entries"] == 0)
    true("complete only since" in day.place.type("holdall restore photos --to $TIME --yes", code=1), "the restore is refused")
    day.record.compare()


@bad_day("The damage is older than the trash")
def bucket_of_backup(day: Day) -> None:
    before = day.note_time()
    day.record.fill()
    day.place.type("holdall trash empty photos --yes")
    day.type()
    before.compare(bucket="photos-old")
    day.record.compare()


@bad_day("Users, keys or settings were deleted")
def identities(day: Day) -> None:
    day.ask("DELETE", "/photos", {"policy": ""})
    day.place.type("holdall user delete application --force")
    equal(day.record.connect().request("GET", "/photos/copy")[0], 403, "the deleted key")
    true("remove `exported`" in day.place.type("\n".join(day.commands), code=1), "the way out")
    equal(day.record.connect().request("GET", "/photos/copy")[0], 403, "the key of the recreated user")
    day.place.type("sed -i '/^exported = /d' $EXPORT/setup.toml")
    day.type()
    day.record.compare()
    day.expect_settings()


@bad_day("All disks are lost")
def all_disks(day: Day) -> None:
    day.ask("PUT", "/photos", {"versioning": ""}, VERSIONING)
    day.record.put("2026/cat.jpg", 70_000)
    versions = list_versions(day.record.connect(), "photos")
    day.place.type("holdall backup create $BACKUP")
    old, day.place = day.place, day.other_place("new")
    day.place.variables["BACKUP"] = old.variables["BACKUP"]
    old.server.kill()
    for volume in old.volumes:
        shutil.rmtree(volume)
    day.type()
    day.place.server.start()
    day.record.compare()
    equal(list_versions(day.record.connect(), "photos"), versions, "the versions")
    day.expect_settings()


@bad_day("A backup is damaged")
def damaged_backup(day: Day) -> None:
    backup = pathlib.Path(day.place.variables["BACKUP"])
    for path in (min(backup.glob("parts/*/*")), max(backup.glob("packs/*"), key=lambda path: path.stat().st_size)):
        content = bytearray(path.read_bytes())
        content[len(content) // 2] ^= 1
        path.write_bytes(content)
        true(path.name in day.place.type(day.commands[0], code=1), "the damaged file is named")
        day.place.type("\n".join(day.commands[1:]))
    min(backup.glob("parts/*/*")).write_bytes(b"damage")
    day.place.type("holdall backup verify $BACKUP", code=1)
    day.place.type("holdall backup create $BACKUP")
    day.place = day.other_place("new")
    day.place.type(f"holdall backup restore {backup} $VOLUMES")
    day.place.server.start()
    day.record.compare()


def lose_primary(day: Day) -> Place:
    """Adds a standby, and kills the primary. Returns the primary."""
    primary, standby = day.place, day.other_place("second")
    standby.server.start()
    primary.type(f"holdall site add {standby.admin_url}")
    day.record.fill()
    day.record.delete(["2025/old.txt"])
    primary.await_standby()
    primary.server.kill()
    day.place = standby
    day.record.compare()
    equal(day.record.connect().request("PUT", "/photos/refused")[0], 403, "a write to the standby")
    return primary


@bad_day("The machine of the primary is lost")
def failover(day: Day) -> None:
    lose_primary(day)
    until("the lag in the metrics", lambda: day.place.metric("holdall_site_lag_seconds") > 1)
    day.type()
    day.record.put("after the failover", 100_000)
    day.record.compare()
    day.expect_settings()


@bad_day("The lost machine is back")
def failback(day: Day) -> None:
    old = lose_primary(day)
    day.place.type("holdall site promote")
    day.record.put("2026/cat.jpg", 100_000)
    day.record.delete(["readme"])
    old.server.start()
    equal(old.client().request("PUT", "/photos/refused")[0], 403, "the first write to the old primary")
    link = Link(old.server.admin_port)
    day.place.variables["OTHER_SITE"] = f"http://127.0.0.1:{link.port}"
    day.type()
    true(link.forwarded < 1 << 20, f"only the differences are copied, not {link.forwarded} bytes")
    true("has not handed over" not in old.type("holdall site promote"), "the primary hands over")
    equal(day.record.connect().request("PUT", "/photos/refused")[0], 403, "a write to the retired site")
    day.place.check()
    day.place = old
    day.record.put("after the failback", 100)
    day.record.compare()


@bad_day("The master key is lost")
def lost_master_key(day: Day) -> None:
    day.place.server.stop()
    day.place.server.settings["HOLDALL_MASTER_KEY"] = "a0" * 32
    listed = day.place.type(day.commands[0], "no", code=1)
    true("photos/2026/secret" in listed and day.key[0] in listed, f"the list has the object and the key: {listed}")
    day.type("give up")
    day.place.server.start()
    equal(day.record.connect().request("GET", "/photos/copy")[0], 403, "the old key")
    key = day.place.json("holdall key create --user application")
    day.key = key["access_key"], key["secret_key"]
    del day.record.objects["2026/secret"]
    day.record.put("secret again", 100_000, headers={"x-amz-server-side-encryption": "AES256"})
    day.record.compare()


if __name__ == "__main__":
    checks.check("each row of the table has a drill")(lambda _: equal(drilled, list(ROWS), "the rows"))
    checks.main("bad days, shared" if SHARED else "bad days", None)
