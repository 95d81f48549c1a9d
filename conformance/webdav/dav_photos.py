"""The timeline of photos, and the search with which the galleries of Nextcloud's apps find them."""

import datetime
import json
import os
import pathlib
from xml.sax.saxutils import escape

import dav
from checks import equal
from checks import true
from dav import OC
from dav import SYNC
from dav import Person
from dav import Site
from dav import check
from place import Document

SEEDS = pathlib.Path(__file__).resolve().parents[2] / "tests/fuzz/seeds/capture"
FILM = (SEEDS / "film.mov").read_bytes()
FILM_DAY = "2019-01-02"
MEDIA = "<d:or>{}</d:or>".format("".join(f"<d:like><d:prop><d:getcontenttype/></d:prop><d:literal>{kind}/%</d:literal></d:like>"
                                         for kind in ("image", "video")))


def photo(day: str) -> bytes:
    """Returns a JPEG that was taken on a day."""
    return (SEEDS / "photo.jpg").read_bytes().replace(b"2015:06:07", day.replace("-", ":").encode())


def date_of(seconds: int) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).strftime("%Y-%m-%d %H:%M:%S")


def read_dates(person: Person) -> int:
    """Lets the server read all capture dates. Returns the number of files that it had to open."""
    batches = [person.call("POST", "files/capture-dates")]
    while batches[-1]["next"]:
        batches.append(person.call("POST", "files/capture-dates", after=batches[-1]["next"]))
    equal(sum(batch["failed"] for batch in batches), 0, "the failures")
    return sum(batch["read"] for batch in batches)


def timeline(person: Person, **query: object) -> Document:
    return person.call("POST", "files/timeline", **query)


def days(person: Person) -> list[str]:
    """Returns the items of a timeline that has all its dates and one page."""
    page = timeline(person)
    equal((page["pending"], page["complete"], page["next"]), (False, True, None))
    equal([date_of(start)[:7] for start in page["months"]], sorted({date_of(item["taken"])[:7] for item in page["entries"]}), "the months")
    return [f"{date_of(item['taken'])[:10]} {item['key']}{' live' * bool(item['motion'])}" for item in page["entries"]]


def deny(site: Site, bucket: str, *keys: str) -> None:
    """Forbids everybody to read some objects."""
    set_denial(site, bucket, Action="s3:GetObject", Resource=[f"arn:aws:s3:::{bucket}/{key}" for key in keys])


def set_denial(site: Site, bucket: str, **statement: object) -> None:
    policy = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*", **statement}]}).encode()
    equal(site.place.client().request("PUT", f"/{bucket}", {"policy": ""}, policy)[0], 204)


@check("the timeline has capture dates, or else file dates in the reader's zone, and one item for a Live Photo")
def dates(site: Site) -> None:
    ann = site.person()
    long_film = FILM.replace(b"\0\0\x03\xe8\0\0\0\x28", b"\0\0\0\x01\0\0\0\x28")
    files = {"a/live.JPG": photo(FILM_DAY), "a/live.MOV": FILM, "b/long.jpg": photo(FILM_DAY), "b/long.mov": long_film,
             "c/reused.jpg": photo("1955-03-04"), "c/reused.mov": FILM, "cut.jpg": photo(FILM_DAY)[:30], "note.txt": b"a", "empty.jpg": b"",
             "film.webm": (SEEDS / "film.webm").read_bytes(), "photo.heic": (SEEDS / "photo.heic").read_bytes()}
    for key, content in files.items():
        ann.s3("PUT", key, content, x_amz_meta_mtime="1000000000", x_amz_server_side_encryption="AES256")
    true(timeline(ann)["pending"], "the dates are not read yet")
    equal(read_dates(ann), 7, "the number of different contents")
    shown = [(item["key"], date_of(item["taken"]), item["duration"], item["motion"] and item["motion"]["key"])
             for item in timeline(ann, zone=-7200)["entries"]]
    equal(shown, [("film.webm", "2020-05-06 05:08:09", 40, None), ("b/long.jpg", "2019-01-02 08:09:10", None, None),
                  ("a/live.JPG", "2019-01-02 08:09:10", None, "a/live.MOV"), ("c/reused.mov", "2019-01-02 03:04:05", 40, None),
                  ("b/long.mov", "2019-01-02 03:04:05", 40_000, None), ("photo.heic", "2015-06-07 08:09:10", None, None),
                  ("cut.jpg", "2001-09-08 23:46:40", None, None), ("c/reused.jpg", "1955-03-04 08:09:10", None, None)])
    ann.call("POST", "files/timeline", 400, zone=-2**63)


@check("the timeline follows renames, deletions and restores, and outlasts a kill, without reading a file again")
def changes(site: Site) -> None:
    ann = site.person()
    ann.s3("PUT", "a/1.jpg", photo("2001-01-01") + os.urandom(200_000))
    ann.s3("PUT", "2.jpg", photo("2002-02-02"))
    equal((read_dates(ann), days(ann)), (2, ["2002-02-02 2.jpg", "2001-01-01 a/1.jpg"]))
    ann.dav("MOVE", "a/", 201, to="b/")
    ann.dav("MOVE", "2.jpg", 201, to="3.jpg")
    both = ["2002-02-02 3.jpg", "2001-01-01 b/1.jpg"]
    equal(days(ann), both)
    ann.dav("DELETE", "b/", 204)
    equal(days(ann), both[:1])
    ann.call("POST", "files/restore", bucket=ann.home, keys=["b/"])
    equal(days(ann), both)
    ann.s3("PUT", "3.jpg", photo("1999-09-09"))
    equal((read_dates(ann), days(ann)), (1, [both[1], "1999-09-09 3.jpg"]))
    [version] = ann.call("POST", "files/versions", bucket=ann.home, key="3.jpg")["versions"]
    ann.call("POST", "files/restore-version", bucket=ann.home, key="3.jpg", id=version["id"])
    equal(days(ann), both)
    site.restart()
    equal(days(ann), both)


@check("the timeline shows no file and no month that its reader may not read")
def permissions(site: Site) -> None:
    ann, bob = site.person(), site.person()
    for month, key in enumerate(("given/a.jpg", "given/secret.jpg", "one.jpg", "one.jpg.jpg", "given.jpg"), 1):
        ann.s3("PUT", key, photo(f"2010-0{month}-01"))
    for name in "xy":
        ann.s3("PUT", f"given/{name}.jpg", photo(FILM_DAY))
        ann.s3("PUT", f"given/{name}.mov", FILM)
    share = ann.share("given/", bob, "read")
    ann.share("one.jpg", bob, "read")
    deny(site, ann.home, "given/secret.jpg", "given/x.jpg", "given/y.mov")
    equal(read_dates(bob), 4)
    equal(days(bob), [f"{FILM_DAY} given/y.jpg", f"{FILM_DAY} given/x.mov", "2010-03-01 one.jpg", "2010-01-01 given/a.jpg"])
    ann.call("DELETE", "files/shares", bucket=ann.home, key="given/", id=share["id"])
    equal(days(bob), ["2010-03-01 one.jpg"])
    for name in ("timeline", "capture-dates"):
        bob.call("POST", f"files/{name}", 403, within={"bucket": ann.home, "folder": "given/"})


@check("the pages of a timeline have each photo of each place once")
def pages(site: Site) -> None:
    ann = site.person()
    files = [(f"2012-0{number % 2 + 1}-01", bucket, f"{number}.jpg") for bucket in (ann.home, site.team("Album", ann)) for number in range(210)]
    for day, bucket, key in files:
        equal(ann.request("PUT", f"/{bucket}/{key}", photo(day))[0], 200)
    read_dates(ann)
    replies = [timeline(ann)]
    while replies[-1]["next"]:
        replies.append(timeline(ann, after=replies[-1]["next"]))
    equal([(len(page["entries"]), len(page["months"])) for page in replies], [(200, 2), (200, 2), (20, 2)])
    equal([(date_of(item["taken"])[:10], item["bucket"], item["key"]) for page in replies for item in page["entries"]], sorted(files)[::-1])


@check("the first page of a large place is exact, or on request outdated, but never has a deleted or forbidden photo")
def excerpt(site: Site) -> None:
    ann = site.person()
    for number in range(125):
        ann.s3("PUT", f"0/{number}.jpg", photo(f"{2000 + number // 12}-{number % 12 + 1:02}-01"))
    for copy in range(1, 8):
        ann.dav("COPY", "0/", 201, to=f"{copy}/")
    ann.s3("PUT", "live.jpg", photo(FILM_DAY))
    ann.s3("PUT", "live.mov", FILM)
    true(timeline(ann)["pending"], "the dates are not read yet")
    read_dates(ann)
    whole = timeline(ann, within={"bucket": ann.home, "folder": ""})
    equal(timeline(ann), whole)
    site.restart()
    equal([timeline(ann), timeline(ann, accepts_outdated=True)], [whole, whole])
    ann.dav("MOVE", "7/124.jpg", 201, to="moved.jpg")
    shown = [(page["pending"], page["entries"][1]["key"], page["months"]) for page in (timeline(ann, accepts_outdated=True), timeline(ann))]
    equal(shown, [(True, "6/124.jpg", whole["months"]), (False, "moved.jpg", whole["months"])])
    ann.dav("DELETE", "7/", 204)
    equal(timeline(ann), timeline(ann, accepts_outdated=True), "the page of a place that has become small")
    deny(site, ann.home, "live.*")
    equal(timeline(ann, accepts_outdated=True), timeline(ann, within={"bucket": ann.home, "folder": ""}))


def dated(operator: str, date: object) -> str:
    return f"<d:{operator}><d:prop><d:getlastmodified/></d:prop><d:literal>{date}</d:literal></d:{operator}>"


def search(person: Person, where: str = "", folder: str = "", limit: object = 100, order: str = "getlastmodified displayname",
           status: int = 207) -> dict[str, dict[str, str]]:
    """Returns the properties of the results by their paths."""
    orders = "".join(f"<d:order><d:prop><d:{name}/></d:prop><d:descending/></d:order>" for name in order.split())
    document = f"""<?xml version="1.0"?><d:searchrequest xmlns:d="DAV:" xmlns:oc="http://owncloud.org/ns"><d:basicsearch> <!-- a -->
        <d:select><d:prop><d:getetag/><oc:id/><oc:fileid/><oc:permissions/><oc:favorite/><oc:has-preview/></d:prop></d:select>
        <d:from><d:scope><d:href>/files/me{escape(folder)}</d:href><d:depth>infinity</d:depth></d:scope></d:from>
        <d:where><d:and>{MEDIA}{where}</d:and></d:where><d:orderby>{orders}</d:orderby>
        <d:limit><d:nresults>{limit}</d:nresults></d:limit></d:basicsearch></d:searchrequest>"""
    person.sync.connection.close()
    reply = person.sync.send("SEARCH", "/remote.php/dav", document.encode())
    equal(reply.status, status, str(reply.body[-300:]))
    return {path.removeprefix(f"{SYNC}/"): found for path, found in reply.entries().items()} if status == 207 else {}


@check("the galleries of the apps find the readable photos and films of all places, and get their previews")
def galleries(site: Site) -> None:
    ann, bob = site.person(), site.person()
    team = site.team("Club", ann)
    files = [(ann, ann.home, "100%41 海/a.jpg"), (ann, ann.home, "Team folders/b.jpg"), (ann, team, "c.mov"), (bob, bob.home, "x/given/d.jpg"),
             (bob, bob.home, "e.jpg"), (bob, bob.home, "e.jpg.jpg"), (bob, bob.home, "x/given/secret.jpg"), (ann, ann.home, "f.txt")]
    for number, (owner, bucket, key) in enumerate(files):
        kind = {"jpg": "image/jpeg", "mov": "video/quicktime", "txt": "text/plain"}[key[-3:]]
        headers = {"content-type": kind, "x-amz-meta-mtime": str(1_000_000_000 - number)}
        equal(owner.request("PUT", f"/{bucket}/{key}", photo(FILM_DAY), None, headers)[0], 200)
    for key in ("x/given/", "e.jpg"):
        bob.share(key, ann, "read")
    deny(site, bob.home, "x/given/secret.jpg")
    paths = ["100%41 海/a.jpg", "Team folders (own)/b.jpg", "Team folders/Club/c.mov", "Shared with me/given/d.jpg", "Shared with me/e.jpg"]
    equal(list(search(ann)), paths)
    for path, found in search(ann).items():
        listed = ann.sync.facts(path)
        true(all(found[name] == listed[name] for name in ("getetag", f"{OC}id", f"{OC}permissions")), f"{found} and {listed}")
        equal(found["{http://nextcloud.org/ns}has-preview"], "true")
        equal(ann.sync.send("GET", f"/index.php/core/preview?fileId={found[f'{OC}fileid']}").status, 200, path)
    equal(list(search(ann, limit=2)), paths[:2])
    equal(list(search(ann, dated("lt", 1_000_000_000) + dated("gt", 999_999_997), order="getlastmodified")), paths[1:3])
    equal(list(search(ann, dated("lte", "2001-09-09T03:46:38+02:00") + dated("gte", "0001-01-01T00:53:28+00:53:28"))), paths[2:])
    equal([list(search(ann, folder=folder)) for folder in ("/100%41 海", "/Shared with me")], [paths[:1], paths[3:]])
    ann.sync("PUT", "new.jpg", 201, photo(FILM_DAY))
    address = f"/index.php/core/preview?fileId={search(ann)['new.jpg'][f'{OC}fileid']}"
    equal([person.sync.send("GET", address).status for person in (ann, bob)], [200, 404])
    true("SEARCH" in ann.sync.send("OPTIONS", "/remote.php/dav").headers["allow"], "the method is announced")


@check("the galleries also find photos and films that were stored without a media type")
def undeclared_types(site: Site) -> None:
    ann = site.person()
    ann.s3("PUT", "a.JPG", photo(FILM_DAY))
    ann.s3("PUT", "declared.jpg", b"text", content_type="text/plain")
    for name in ("b.avif", "c.mkv", "d.jpg.part"):
        ann.sync("PUT", name, 201, photo(FILM_DAY))
    ann.dav("MOVE", "d.jpg.part", 201, to="d.jpg")
    media_type = b'<propfind xmlns="DAV:"><prop><getcontenttype/></prop></propfind>'
    equal({name: ann.sync.facts(name, media_type)["getcontenttype"] for name in search(ann)},
          {"a.JPG": "image/jpeg", "b.avif": "image/avif", "c.mkv": "video/x-matroska", "d.jpg": "image/jpeg"})


@check("neither the timeline nor a gallery shows a subfolder that its reader may not list")
def unlisted_subfolder(site: Site) -> None:
    ann = site.person()
    for key, day in (("open/a.jpg", "2010-01-01"), ("private/b.jpg", "2011-01-01")):
        ann.s3("PUT", key, photo(day), content_type="image/jpeg")
    equal(read_dates(ann), 2)
    set_denial(site, ann.home, Action="s3:ListBucket", Resource=f"arn:aws:s3:::{ann.home}", Condition={"StringLike": {"s3:prefix": "private/*"}})
    equal((days(ann), list(search(ann))), (["2010-01-01 open/a.jpg"], ["open/a.jpg"]))


@check("a search that is malformed, too large or of another kind is refused")
def refusals(site: Site) -> None:
    ann = site.person()
    for where, status in ((dated("lt", "soon"), 400), (dated("lt", 1) * 30, 400), ("<d:and>" * 20 + "</d:and>" * 20, 400),
                          ("<d:is-collection/>", 501), (MEDIA.replace("getcontenttype", "displayname"), 501)):
        search(ann, where, status=status)
    search(ann, limit=-1, status=400)
    search(ann, order="getcontentlength", status=501)
    search(ann, folder="/../other", status=400)
    search(ann, folder="/missing", status=404)
    equal([client.send("SEARCH", "/remote.php/dav").status for client in (ann.sync, dav.Dav(site.port, "", ""))], [400, 401])


if __name__ == "__main__":
    dav.main("photos")
