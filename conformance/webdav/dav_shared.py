"""Two servers with one PostgreSQL and one part store."""

import http.client
import os
import signal

import dav
import dav_grants
import dav_photos
import dav_rules
import dav_sync
from checks import equal
from checks import true
from dav import CHECKS
from dav import LOCK
from dav import PASSWORD
from dav import SYNC
from dav import Dav
from dav import Site
from dav import check
from dav import litmus
from place import HAS_THREE_DATABASES
from process import until

import server as holdall
from server import Server

CHECKS.clear()  # Those of the imported parts.


@check("shares wait for consent, and homes are handed over")
def grants(site: Site) -> None:
    for part in (dav_grants.consent, dav_grants.offers_end, dav_grants.blocking, dav_grants.handover, dav_grants.heirs):
        part(site)


@check("the timeline and the galleries of the apps show the readable photos")
def photos(site: Site) -> None:
    for part in (dav_photos.dates, dav_photos.changes, dav_photos.permissions, dav_photos.galleries):
        part(site)


@check("litmus passes whole")
def litmus_passes(site: Site) -> None:
    litmus(f"{site.url}/dav/", site.person().name, PASSWORD)


@check("locks, ETags of folders, chunks and revocations of one server hold on another")
def two_servers(site: Site) -> None:
    second, port = Server(holdall.binary(), [], str(site.folder / "site/second.log")), holdall.free_port()
    second.settings = {**site.server.settings, "HOLDALL_WEBDAV_ADDRESS": f"127.0.0.1:{port}", "HOLDALL_CONSOLE_ADDRESS": "off"}
    site.ends.callback(second.kill)
    second.start(120)
    person = site.person()
    secret = person.app_password()
    one, other = (Dav(number, person.name, secret, SYNC) for number in (site.port, port))
    token = one("LOCK", "f", 201, LOCK).headers["lock-token"]
    other("PUT", "f", 423, b"x")
    other("UNLOCK", "f", 204, lock_token=token)
    before = other.facts("")
    equal(one.facts(""), before, "the top on the two servers")
    for number, (method, path, body) in enumerate((("MKCOL", "u", b""), ("PUT", "u/1", b"a"), ("PUT", "u/2", b"b"))):
        Dav((site.port, port)[number % 2], person.name, secret, "/remote.php/dav/uploads/me")(method, path, 201, body)
    Dav(site.port, person.name, secret, "/remote.php/dav/uploads/me")("MOVE", "u/.file", 204, destination=f"{SYNC}/f")
    true(other.facts("")["getetag"] != before["getetag"], "the other server sees the change")
    equal(other("GET", "f", 200).body, b"ab")
    person.call("DELETE", "account/app-passwords", id=person.call("GET", "account/app-passwords")["passwords"][0]["id"])
    other("GET", "f", 401)
    second.kill()


def moved_home(site: Site) -> None:
    person, reader = site.person(), site.person()
    team, pieces = site.team("Team", person), (b"inline", os.urandom(100_000))
    for bucket, database in ((person.home, "second"), (team, "third")):
        site.place.type(f"holdall database move {bucket} {database}")
    uploads = Dav(site.port, person.name, PASSWORD, "/remote.php/dav/uploads/me")
    uploads("MKCOL", "u", 201)
    for number, piece in enumerate(pieces, 1):
        uploads("PUT", f"u/{number}", 201, piece)
    uploads("MOVE", "u/.file", 201, destination=f"{SYNC}/Team%20folders/Team/f")
    person.s3("PUT", "plans/a", b"first")
    person.share("plans/", reader, "read")
    tags = {person.sync.facts("plans/")["getetag"]}
    for database in ("third", "second"):
        person.s3("PUT", "plans/a", database.encode())
        site.place.type(f"holdall database move {person.home} {database}")
        tags.add(person.sync.facts("plans/")["getetag"])
    equal((len(tags), reader.sync("GET", "Shared with me/plans/a", 200).body), (3, b"second"))
    true(person.sync("GET", "Team folders/Team/f", 200).body == b"".join(pieces), "the content")
    site.place.type("holdall check")


if HAS_THREE_DATABASES:
    check("chunks reach a team folder in another database; after a move, shares work and no folder has an earlier ETag")(moved_home)

for repeated in (dav_rules.credentials, dav_rules.places, dav_rules.conditions, dav_rules.locks, dav_rules.listing, dav_rules.chunks,
                 dav_sync.folder_tags, dav_sync.restore_to_time, dav_sync.sign_in, dav_sync.random_changes):
    check(f"as with volumes: {repeated.__name__}")(repeated)


@check("a listing breaks off without its end if the database goes away")
def broken_listing(site: Site) -> None:
    person = site.person()
    for number in range(600):
        person.s3("PUT", str(number))
    # Each entry repeats these names, so the reply is far larger than the buffers of the connection.
    names = "".join(f'<{"n" * 200}{number} xmlns="urn:{"x" * 200}"/>' for number in range(128))
    document = f'<propfind xmlns="DAV:"><prop>{names}</prop></propfind>'
    person.dav.connection.request("PROPFIND", "/dav/", document, {**person.dav.headers, "depth": "1"})
    reply = person.dav.connection.getresponse()
    pid_files = list(site.place.folder.rglob("postmaster.pid"))
    for pid_file in pid_files:
        os.kill(int(pid_file.read_text().split()[0]), signal.SIGINT)
    until("the end of the database", lambda: not any(pid_file.exists() for pid_file in pid_files))
    try:
        reply.read()
    except http.client.IncompleteRead as cut:
        true(reply.status == 207 and b"</d:multistatus>" not in cut.partial, "the reply has an end")
    else:
        raise AssertionError("the listing has ended normally")


dav.main("shared", shared=True)
