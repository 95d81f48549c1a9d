"""Folders of a home after a kill, on both engines and on a standby, and huge pictures.

FOLDER_FILES sets the number of files. SEARCH_FILES and SEARCH_USERS measure a search in so many files or users.
"""

import os
import pathlib
import struct
import sys
import threading
import time
import zlib
from contextlib import suppress

import checks
from checks import equal
from checks import true
from place import Document
from place import Place
from place import call
from place import scratch
from process import until
from record import Record
from record import in_parallel

import server as holdall
from s3 import Client
from s3 import Interrupted

FILES = int(os.environ.get("FOLDER_FILES", "2500"))
Key = tuple[str, str]


def person(place: Place, name: str) -> tuple[Key, str]:
    """Creates a user who has nothing but a home. Returns a key and the bucket."""
    place.type(f"holdall user create {name}")
    home = call(place, (holdall.ACCESS_KEY, holdall.SECRET_KEY), "PUT", "home", {"user": name})["bucket"]
    key = place.json(f"holdall key create --user {name}")
    return (key["access_key"], key["secret_key"]), home


def rename(home: str, old: str, new: str) -> Document:
    """Returns the document that renames a folder."""
    return {"bucket": home, "keys": [f"{old}/"], "to": {"bucket": home, "folder": ""}, "name": new}


def killed_rename(shared: bool) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends, shared)
        place.server.start()
        (ada, home), (bob, _) = person(place, "ada"), person(place, "bob")
        names = [f"{number % 7}/照片 {number}.jpg" for number in range(FILES)]
        in_parallel(lambda: place.client(ada), names, lambda client, name: client.request("PUT", f"/{home}/old/{name}", None, name.encode()))
        call(place, ada, "PUT", "files/shares", {"bucket": home, "key": "old/", "name": "bob", "access": "read"})

        def send() -> None:
            with suppress(Interrupted):
                call(place, ada, "POST", "files/move", rename(home, "old", "new"))
        threading.Thread(target=send, daemon=True).start()
        client, end = place.client(ada), time.monotonic() + 60
        while client.request("HEAD", f"/{home}/new/{names[0]}")[0] != 200 and time.monotonic() < end:
            pass
        place.server.kill()
        place.server.start()
        true(call(place, ada, "GET", "files/tasks", {})["tasks"], "the kill came before the end")
        until("the task", lambda: not call(place, ada, "GET", "files/tasks", {})["tasks"], 300)
        equal([key for key, _, _ in place.client(ada).list(home)], sorted(["new/", *(f"new/{name}" for name in names)]), "the keys")
        for name in names[::25]:
            equal(place.client(bob).request("GET", f"/{home}/new/{name}")[2], name.encode(), "a file, read through the share")
        equal(call(place, ada, "POST", "files/trash", {"bucket": home})["total"], 0, "deleted files")
        if not shared:
            place.check()


checks.check("a renamed folder is whole after a kill, and keeps its share")(lambda _: killed_rename(False))
checks.check("the same on PostgreSQL")(lambda _: killed_rename(True))


def elsewhere(_: object) -> None:
    with scratch() as (folder, ends):
        first, second, restored = (Place(folder / name, ends) for name in ("first", "second", "restored"))
        first.server.start()
        second.server.start()
        first.type(f"holdall site add {second.admin_url}")
        (ada, home), (bob, _home) = person(first, "ada"), person(first, "bob")
        for name in ("old", "gone"):
            Record(first.client, home).put(f"{name}/a", 100)
            call(first, ada, "PUT", "files/shares", {"bucket": home, "key": f"{name}/", "name": "bob", "access": "read"})
        call(first, ada, "POST", "files/move", rename(home, "old", "new"))
        call(first, ada, "POST", "files/delete", {"bucket": home, "keys": ["gone/"]})
        Record(first.client, home).put_many(["old/a", "gone/a"])
        first.await_standby()
        first.type("holdall backup create $BACKUP")
        restored.type(f"holdall backup restore {first.variables['BACKUP']} $VOLUMES")
        restored.server.start()
        for place in (second, restored):
            equal([place.client(bob).request("GET", f"/{home}/{name}/a")[0] for name in ("new", "old", "gone")], [200, 403, 403], "statuses")


checks.check("a standby and a backup have the shares")(elsewhere)


def black_png(side: int) -> bytes:
    """Returns a square PNG with eight bytes for each pixel, in a small file."""
    def chunk(content: bytes) -> bytes:
        return struct.pack(">I", len(content) - 4) + content + struct.pack(">I", zlib.crc32(content))
    packer, row = zlib.compressobj(1), bytes(1 + 8 * side)
    rows = b"".join(packer.compress(row) for _ in range(side)) + packer.flush()
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR" + struct.pack(">IIBBBBB", side, side, 16, 6, 0, 0, 0)) + chunk(b"IDAT" + rows) + chunk(b"IEND")


def huge_pictures(_: object) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        place.server.start()
        ada, home = person(place, "ada")
        process, console = pathlib.Path(f"/proc/{place.server.process.pid}"), Client(place.console_port, *ada, timeout=120)

        def thumbnail(side: int) -> int:
            equal(place.client(ada).request("PUT", f"/{home}/{side}.png", None, black_png(side))[0], 200, "the status of an upload")
            return int(console.request("GET", "/-/thumbnail", {"bucket": home, "key": f"{side}.png", "size": "small"})[0])

        def peak_kib() -> int:
            return int((process / "status").read_text().split("VmHWM:")[1].split()[0])

        equal(thumbnail(10), 200, "the status for a small picture")
        before = peak_kib()
        equal(thumbnail(9000), 400, "the status for too many pixels")
        # The limits of the child depend on the memory of the machine, and its CPU time on the build.
        true(thumbnail(7900) in (200, 400), "the status for 500 MB of pixels")
        true(peak_kib() - before < 100 << 10, f"the server has grown by {peak_kib() - before} KiB")
        equal([path.read_text() for path in process.glob("task/*/children") if path.read_text()], [], "the children of the server")
        equal(thumbnail(20), 200, "the status afterwards")


checks.check("huge pictures take no memory of the server")(huge_pictures)


def measure_users(_: object) -> None:
    with scratch() as (folder, ends):
        place, root = Place(folder / "first", ends), (holdall.ACCESS_KEY, holdall.SECRET_KEY)
        place.server.start()

        def create(client: Client, name: str) -> None:
            client.service = "iam"
            form = f"Action=CreateUser&UserName={name}".encode()
            equal(client.request("POST", "/", None, form, {"content-type": "application/x-www-form-urlencoded"})[0], 200, "the status of CreateUser")

        in_parallel(place.client, [f"user{number:07}" for number in range(int(os.environ["SEARCH_USERS"]))], create)
        for method, name, document in [("POST", "users/search", {"text": text}) for text in ("", "99999", "nobody")] + [("GET", "totals", {})]:
            cpu = place.cpu_seconds()
            reply = call(place, root, method, name, document)
            print(f"        {name} {document}: {place.cpu_seconds() - cpu:.2f} s of CPU time, {str(reply)[:70]}", file=sys.__stdout__, flush=True)


def measure(_: object) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "first", ends)
        place.server.start()
        ada, home = person(place, "ada")

        def timed(title: str, name: str, document: Document) -> None:
            begun, cpu = time.monotonic(), place.cpu_seconds()
            reply = call(place, ada, "POST", f"files/{name}", document)
            print(f"        {title}: {time.monotonic() - begun:.2f} s, {place.cpu_seconds() - cpu:.2f} s of CPU time", file=sys.__stdout__, flush=True)
            true(reply.get("ended", True) and reply["total"] > 0, f"the reply: {str(reply)[:200]}")

        record = Record(lambda: place.client(ada), home)
        record.put_many([f"old/IMG_{number}.jpg" for number in range(10_000)])
        timed("rename 10,000 files", "move", rename(home, "old", "new"))
        timed("search 10,000 files", "search", {"text": "img_77"})
        record.put_many([f"{number % 100}/IMG_{number}.jpg" for number in range(int(os.environ["SEARCH_FILES"]) - 10_000)])
        for _round in range(3):
            timed(f"search {os.environ['SEARCH_FILES']} files", "search", {"text": "img_77"})


if "SEARCH_FILES" in os.environ:
    checks.check("figures")(measure)
if "SEARCH_USERS" in os.environ:
    checks.check("figures of users")(measure_users)

if __name__ == "__main__":
    checks.main("folders", None)
