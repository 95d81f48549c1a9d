"""The sync clients of Nextcloud and ownCloud. WEBDAV_SEED chooses the random changes."""

import contextlib
import datetime
import functools
import itertools
import json
import os
import random
import shutil
import sqlite3
import subprocess
import time
from collections.abc import Callable

import dav
from checks import MIB
from checks import equal
from checks import true
from dav import OC
from dav import SYNC
from dav import Dav
from dav import Person
from dav import Site
from dav import check
from place import QUICK
from place import Place
from place import scratch
from process import until
from writers import Bucket
from writers import Changes
from writers import Folder
from writers import digest

CLIENTS = ("nextcloudcmd", "owncloudcmd")
SEED = int(os.environ.get("WEBDAV_SEED", "1"))
ROUNDS, LARGE_BYTES = (3, 25 * MIB) if QUICK else (10, 100 * 10**6)


def requests(site: Site) -> int:
    """Returns the number of requests that the server has answered."""
    lines = Dav(site.server.admin_port, "", "").send("GET", "/metrics").body.decode().splitlines()
    return sum(int(line.split()[-1]) for line in lines if line.startswith("holdall_requests_total{"))


def forget_failures(folder: Folder) -> None:
    """Does what the button "Sync now" does. Otherwise the client waits up to a day before it tries a file again."""
    for journal in folder.top.glob(".*sync_*.db"):
        with contextlib.closing(sqlite3.connect(journal)) as database, database:
            database.execute("DELETE FROM blacklist")


def sync_during_crash(site: Site, folder: Folder, choice: random.Random) -> None:
    """Kills the server after some requests of a sync."""
    target, client = requests(site) + choice.randrange(5, 20), folder.start()
    until("the requests", lambda: client.poll() is not None or requests(site) >= target, 300, pause=0.005)
    site.restart()
    try:
        client.wait(60)
    except subprocess.TimeoutExpired:
        # owncloudcmd sometimes waits for ever, without a connection, after its server has gone.
        client.kill()
        client.wait()
    # The server finishes the moves and deletions of folders that it had begun.
    until("the tasks", lambda: not folder.person.call("GET", "files/tasks")["tasks"])


@check(f"two clients and an S3 writer change files at random while the server is killed (seed {SEED})")
def random_changes(site: Site) -> None:
    person, changes, choice = site.person(), Changes(SEED), random.Random(SEED)
    folders, bucket = [Folder(client, person) for client in CLIENTS], Bucket(person)
    writers: dict[str, Folder | Bucket] = {**dict(zip(CLIENTS, folders)), "S3": bucket}
    for number in range(ROUNDS):
        for name, writer in writers.items():
            changes.make(writer, 8, functools.partial(print, number, name))
            changes.write(writer, f"contested {number}", 16, {})
        if number < len(writers):
            changes.write(list(writers.values())[number], f"large {number}", LARGE_BYTES, {})
        first, second = choice.sample(folders, 2)
        sync_during_crash(site, first, choice)
        second.start().wait(300)
        for folder in folders:
            forget_failures(folder)
    for folder in folders * 3:
        forget_failures(folder)
        folder.start().wait(300)
    stored = bucket.files()
    missing = {name: path for name, path in changes.kept.items() if name not in stored.values()}
    equal({name: path for name, path in missing.items() if not changes.is_overlooked(path)}, {}, "lost contents")
    for name, folder in zip(CLIENTS, folders):
        folder.sync()
        equal(sorted(folder.files().items() ^ stored.items()), [], f"the differences between {name} and the server")
    true(any("conflict" in path for path in stored), "no conflict has happened")
    for name, path in missing.items():
        assert_in_trash(person, path, name)


def assert_in_trash(person: Person, path: str, content_digest: str) -> None:
    """Checks that a restore from the trash brings a content back."""
    person.call("POST", "files/restore", bucket=person.home, keys=[path])
    equal(digest(person.s3("GET", path)), content_digest, path)


@check("a change deep in a folder that a client removes is kept, or is in the trash")
def removed_folder(site: Site) -> None:
    for client in CLIENTS:
        person = site.person()
        for key in ("A/B/deep", "C/direct", "other"):
            person.s3("PUT", key, b"old")
        folder = Folder(client, person)
        folder.sync()
        for path, key in (("A/", "A/B/deep"), ("C/", "C/direct")):
            folder.remove(path)
            person.s3("PUT", key, b"newer")
        folder.start().wait()
        equal(person.s3("GET", "C/direct"), b"newer")
        if "A/B/deep" not in person.keys():
            assert_in_trash(person, "A/B/deep", digest(b"newer"))


@check("changes through S3 and the console arrive, also in shares and team folders; a sync without any is short")
def changes_arrive(site: Site) -> None:
    for client in CLIENTS:
        owner, person = site.person(), site.person()
        team = site.team("Team", person)
        owner.s3("PUT", "plans/deep/a", b"first")
        owner.share("plans/", person, "change")
        for number in range(30):
            person.s3("PUT", f"d{number}/e/f", b"first")
        folder = Folder(client, person)
        folder.sync()
        owner.s3("PUT", "plans/deep/a", b"other")
        person.s3("PUT", "d1/e/f", b"other")
        person.s3("DELETE", "d2/e/f")
        person.call("POST", "files/move", bucket=person.home, keys=["d3/e/f"], to={"bucket": person.home, "folder": "d4/"})
        folder.write("Team folders/Team/new", b"mine")
        folder.sync()
        read = [path.read_bytes() if path.exists() else None
                for path in (folder.top / name for name in ("Shared with me/plans/deep/a", "d1/e/f", "d2/e/f", "d3/e/f", "d4/f"))]
        equal((read, person.request("GET", f"/{team}/new")[1]), ([b"other", b"other", None, None, b"first"], b"mine"), client)
        folder.sync()
        before = requests(site)
        folder.sync()
        true(requests(site) - before <= 8, f"{client} has sent {requests(site) - before} requests")
        shutil.rmtree(folder.top / "Shared with me/plans")
        folder.start().wait(300)
        # Nextcloud's client downloads the folder again. That of ownCloud deletes what is in it, as the guest may.
        if client == "owncloudcmd":
            owner.call("POST", "files/restore", bucket=owner.home, keys=["plans/deep/"])
        equal(person.sync("GET", "Shared with me/plans/deep/a", 200).body, b"other", "after the guest has removed the share's folder")


@check("each way to change a file gives the folders above it, and no others, a new ETag")
def folder_tags(site: Site) -> None:
    person = site.person()
    person.s3("PUT", "beside/f")
    person.s3("PUT", "a/b/")
    date = b'<propertyupdate xmlns="DAV:"><set><prop><lastmodified>1600000000</lastmodified></prop></set></propertyupdate>'
    ways: list[Callable[[], object]] = [
        lambda: person.s3("PUT", "a/b/f", b"1"),
        lambda: person.s3("PUT", "a/b/f", b"2", x_amz_write_offset_bytes="1"),
        lambda: person.s3("PUT", "a/b/g", x_amz_copy_source=f"{person.home}/a/b/f"),
        lambda: person.dav("PROPPATCH", "a/b/f", 207, date),
        lambda: Bucket(person).rename("a/b/g", "g"),
        lambda: Bucket(person).rename("g", "a/b/g"),
        lambda: person.s3("DELETE", "a/b/f"),
        lambda: person.call("POST", "files/restore", bucket=person.home, keys=["a/b/f"]),
    ]
    for number, change in enumerate(ways):
        before = {path: person.sync.facts(path)["getetag"] for path in ("", "a", "a/b", "beside")}
        change()
        equal([path for path, etag in before.items() if person.sync.facts(path)["getetag"] == etag], ["beside"], f"way {number}")


@check("changes that a client has not sent follow their folder when somebody else renames it")
def renamed_folder(site: Site) -> None:
    for client, by_console in itertools.product(CLIENTS, (False, True)):
        person = site.person()
        person.s3("PUT", "R/a/b/f", b"old")
        folder = Folder(client, person)
        folder.sync()
        folder.write("R/a/b/f", b"edited")
        folder.write("R/a/b/new", b"new")
        if by_console:
            person.call("POST", "files/move", bucket=person.home, keys=["R/"], to={"bucket": person.home, "folder": ""}, name="R2")
        else:
            person.dav("MOVE", "R", 201, to="R2")
        folder.sync()
        wanted = {"R2/a/b/f": digest(b"edited"), "R2/a/b/new": digest(b"new")}
        equal((folder.files(), Bucket(person).files()), (wanted, wanted), client)


@check("clients move their copy of a moved file, but neither lose nor share what they have not sent")
def moved_file(site: Site) -> None:
    for client in CLIENTS:
        person = site.person()
        site.team("Team", person)
        names = ("renamed", "moved", "edited", "replaced")
        for name in names:
            person.s3("PUT", name, name.encode())
        folder = Folder(client, person)
        folder.sync()
        # A link keeps the inode in use, so no download can get its number.
        for name in names[:2]:
            os.link(folder.top / name, folder.client.path(name))
        folder.write("edited", b"private")
        folder.write("taken", b"unsent")
        moves = {"renamed": "new name", "moved": "Team folders/Team/moved", "edited": "Team folders/Team/edited", "replaced": "taken"}
        for name, to in moves.items():
            person.sync("MOVE", name, 201, to=to)
        person.s3("PUT", "replaced", b"another file")
        for _ in range(2):
            folder.sync()
        equal([os.path.samefile(folder.top / moves[name], folder.client.path(name)) for name in names[:2]], [True, True], client)
        equal(person.sync("GET", moves["edited"], 200).body, b"edited", client)
        contents = (b"renamed", b"private", b"unsent", b"replaced", b"another file")
        equal(sorted(Bucket(person).files().values()), sorted(map(digest, contents)), client)


@check("no other folder gets the id of a moved one, so changes that a client has not sent stay out of it")
def id_of_moved_folder(site: Site) -> None:
    for client in CLIENTS:
        person = site.person()
        person.s3("PUT", "shared/hr/f", b"f")
        folder = Folder(client, person)
        folder.sync()
        before = person.sync.facts("shared/hr")[f"{OC}id"]
        person.dav("MOVE", "shared/hr", 201, to="private")
        folder.sync()
        folder.write("private/secret", b"secret")
        person.s3("PUT", "shared/hr/new", b"new")
        person.dav("COPY", "private", 201, to="shared/copy")
        person.s3("PUT", "shared/by-s3/", x_amz_copy_source=f"{person.home}/private/")
        ids = [person.sync.facts(path)[f"{OC}id"] for path in ("private", "shared/hr", "shared/copy", "shared/by-s3")]
        equal((ids[0], len(set(ids))), (before, 4), "the ids")
        person.dav("DELETE", "private", 204)
        folder.sync()
        equal([key for key in person.keys() if key.startswith("shared/") and "secret" in key], [], client)


@check("nextcloudcmd keeps what it has not sent when the last share ends; it also keeps newer files if a restore ends the share")
def last_share(site: Site) -> None:
    for by_restore in (False, True):
        owner, guest = site.person(), site.person()
        time.sleep(1.1)
        moment = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        owner.s3("PUT", "a/f", b"f")
        share = owner.call("PUT", "files/shares", bucket=owner.home, key="a/", name=guest.name, access="change")
        folder = Folder("nextcloudcmd", guest)
        folder.sync()
        if by_restore:
            site.place.type(f"holdall restore {owner.home} --to {moment} --yes")
        else:
            folder.write("Shared with me/a/unsent", b"unsent")
            owner.call("DELETE", "files/shares", bucket=owner.home, key="a/", id=share["id"])
        for _ in range(3):
            folder.start().wait()
        true(f"Shared with me/a/{'f' if by_restore else 'unsent'}" in folder.files(), str(folder.files()))


@check("dates at 0 and after 2106 do not fail a sync")
def extreme_dates(site: Site) -> None:
    person = site.person()
    person.s3("PUT", "f", b"f", x_amz_meta_mtime="0")
    person.s3("PUT", "g", b"g", x_amz_meta_mtime=str(2**32 + 1))
    for client in CLIENTS:
        folder = Folder(client, person)
        folder.sync()
        equal(sorted(folder.files()), ["f", "g"])


@check("a restore concerns those who may change the place then; to get or to lose a share is no restore")
def reach_of_restore(site: Site) -> None:
    owner, *guests = (site.person() for _ in range(4))
    writer, reader, later = guests

    def fingerprints() -> list[str]:
        return [guest.sync.facts("")[f"{OC}data-fingerprint"] for guest in guests]

    owner.s3("PUT", "a/f")
    share = owner.call("PUT", "files/shares", bucket=owner.home, key="a/", name=writer.name, access="change")
    owner.share("a/", reader, "read")
    before = fingerprints()
    time.sleep(2.1)
    owner.s3("PUT", "a/g")
    site.place.type(f"holdall restore {owner.home} --to 1s --yes")
    after = fingerprints()
    equal([old == new for old, new in zip(before, after, strict=True)], [False, True, True])
    owner.call("DELETE", "files/shares", bucket=owner.home, key="a/", id=share["id"])
    owner.share("a/", later, "change")
    equal(fingerprints(), after)


@check("a restore gives nobody a folder or file that only has the name of a shared one")
def restore_under_share(site: Site) -> None:
    owner, guest = site.person(), site.person()
    for key in ("Photos/", "Photos/private", "Selection/ok", "Tax/", "Tax/private", "note", "public", "Stays/ok"):
        owner.s3("PUT", key, b"" if key.endswith("/") else key.encode())
    for key in ("Selection/", "public", "Stays/"):
        owner.share(key, guest, "change")
    time.sleep(1.1)
    moment = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    time.sleep(0.1)
    for old, new in (("Photos", "Private"), ("Selection", "Photos"), ("note", "old"), ("public", "note")):
        owner.dav("MOVE", old, 201, to=new)
    for _ in range(200):  # The rename is no longer among the last entries of the trash.
        owner.s3("PUT", "note", b"edited")
    owner.dav("DELETE", "Tax", 204)
    owner.dav("MKCOL", "Tax", 201)
    owner.share("Tax/", guest, "read")
    equal(guest.dav.names("Shared with me/"), ["Photos/", "Stays/", "Tax/", "note"])
    output = site.place.type(f"holdall restore {owner.home} --to {moment} --yes")
    true('"Photos/", "Tax/", "note" are permanently revoked' in output, output)
    equal((guest.dav.names("Shared with me/"), owner.s3("GET", "note")), (["Stays/"], b"note"))


def with_newer_file(person: Person, between: Callable[[], object]) -> list[Folder]:
    """Returns a folder for each client. After `between`, they have synced a new file, and a folder that was moved and got new content."""
    folders = [Folder(client, person) for client in CLIENTS]
    person.s3("PUT", "docs/old", b"old")
    person.s3("PUT", "shared/moved/", b"")
    person.s3("PUT", "shared/moved/f", b"f")
    person.s3("PUT", "shared/moved/saved", b"old")
    between()
    person.s3("PUT", "docs/newer", b"newer")
    person.dav("MOVE", "shared/moved", 201, to="private")
    person.s3("PUT", "private/secret", b"secret")
    person.s3("PUT", "private/saved", b"secret too")
    for folder in folders:
        folder.sync()
    return folders


def assert_newer_file_returns(person: Person, folders: list[Folder], has_new_ids: bool = False) -> None:
    """Checks that each client sends the files that the server has lost, and takes no newer content along to the old place of a moved folder.

    A file that was only moved goes back there, unless it has got a new id.
    """
    restored = ["docs/old", "shared/moved/f", "shared/moved/saved"]
    equal(person.keys(), sorted([*restored, "shared/moved/"]), "the keys after the restore")
    wanted = sorted([*restored, "docs/newer", "private/saved", "private/secret", *["private/f"] * has_new_ids])
    for folder in folders:
        folder.sync()
        equal((sorted(folder.files()), person.s3("GET", "docs/newer")), (wanted, b"newer"))
        equal([person.s3("GET", f"{place}/saved") for place in ("private", "shared/moved")], [b"secret too", b"old"])
        equal(sorted(Bucket(person).files()), wanted, "the files on the server")
        person.s3("DELETE", "docs/newer")


@check("after the restore of a home to an earlier time, clients keep their newer files")
def restore_to_time(site: Site) -> None:
    person, moments = site.person(), []

    def note_time() -> None:
        time.sleep(1.1)
        moments.append(datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ"))
        time.sleep(0.1)

    folders = with_newer_file(person, note_time)
    site.place.type(f"holdall restore {person.home} --to {moments[0]} --yes")
    assert_newer_file_returns(person, folders)


@check("after the restore of a backup, clients keep their newer files and their app passwords; a restart is no restore")
def restore_of_backup(site: Site) -> None:
    with scratch() as (top, ends):
        site = Site(top, ends)
        person = site.person()
        folders = with_newer_file(person, lambda: site.place.type("holdall backup create $BACKUP"))
        before = person.sync.facts("")[f"{OC}data-fingerprint"]
        site.restart()
        equal(person.sync.facts("")[f"{OC}data-fingerprint"], before)
        site.server.kill()
        shutil.rmtree(f"{site.server.log}.state")  # As on a new machine.
        for volume in site.place.volumes:
            shutil.rmtree(volume)
            volume.mkdir()
        site.place.type("holdall backup restore $BACKUP $VOLUMES")
        site.restart()
        assert_newer_file_returns(person, folders)


@check("after a snapshot of the disks was put back, a new webdav.fingerprint makes clients keep their newer files")
def restore_of_snapshot(site: Site) -> None:
    with scratch() as (top, ends):
        site = Site(top, ends)
        person = site.person()
        person.sync.facts("")

        def take_snapshot() -> None:
            site.server.stop()
            shutil.copytree(site.place.folder, top / "snapshot")
            site.restart()

        folders = with_newer_file(person, take_snapshot)
        site.server.kill()
        shutil.rmtree(site.place.folder)
        (top / "snapshot").rename(site.place.folder)
        site.server.settings["HOLDALL_WEBDAV_FINGERPRINT"] = "snapshot"
        site.restart()
        assert_newer_file_returns(person, folders, has_new_ids=True)


@check("after a standby has taken over, clients keep the files that it had not got")
def failover(site: Site) -> None:
    with scratch() as (top, ends):
        site, second = Site(top, ends), Place(top / "second", ends)
        person = site.person()
        second.server.start()

        def copy_to_standby() -> None:
            site.place.type(f"holdall site add {second.admin_url}")
            site.place.await_standby()
            second.server.kill()

        folders = with_newer_file(person, copy_to_standby)
        site.server.kill()
        # The standby gets the addresses of the primary.
        second.server.settings, site.server = site.server.settings, second.server
        site.restart()
        person.sync("PUT", "docs/refused", 403)
        second.type("holdall site promote --force")
        assert_newer_file_returns(person, folders)


@check("an app signs in through the browser, and gets its password once")
def sign_in(site: Site) -> None:
    person, app = site.person(), Dav(site.port, "", "", "")
    flow = json.loads(app("POST", "index.php/login/v2", 200, user_agent="desk (Linux)").body)
    page, digest, name = flow["login"].rsplit("/", 2)
    equal((page, name), (f"http://127.0.0.1:{site.place.console_port}/#/connect", "desk%20%28Linux%29"))
    poll, form = flow["poll"]["endpoint"].removeprefix(f"{site.url}/"), f"token={flow['poll']['token']}"
    app("POST", poll, 404, form)
    person.call("POST", "account/app-passwords", name="desk", grant=digest)
    site.person().call("POST", "account/app-passwords", 409, name="desk", grant=digest)
    app("POST", poll, 404, f"token={digest}")
    given = json.loads(app("POST", poll, 200, form).body)
    app("POST", poll, 404, form)
    equal((given["server"], given["loginName"]), (site.url, person.name))
    signed_in = Dav(site.port, given["loginName"], given["appPassword"], "")
    user = json.loads(signed_in("GET", "ocs/v2.php/cloud/user", 200).body)["ocs"]["data"]
    equal((user["id"], user["quota"]["total"]), (person.name, 10**10))
    signed_in("HEAD", SYNC[1:], 200)
    app("GET", "ocs/v2.php/cloud/user", 401)
    app("GET", "index.php/204", 204)
    true(app("GET", "index.php/login/flow", 302).headers["location"].startswith(f"{page}/app/"), "the page for Android")


if __name__ == "__main__":
    dav.main("sync")
