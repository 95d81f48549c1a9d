"""Real WebDAV clients: litmus, rclone, cadaver and davfs2."""

import os

import dav
import drives
from checks import MIB
from checks import ODD_KEYS
from checks import equal
from checks import random_bytes
from checks import true
from dav import PASSWORD
from dav import Site
from dav import check
from dav import litmus
from dav import program
from process import until

NAMES = [key for key in ODD_KEYS if "/" not in key and len(key) < 200]


@check("litmus passes whole for a person with a password")
def litmus_of_person(site: Site) -> None:
    litmus(f"{site.url}/dav/", site.person().name, PASSWORD)


@check("litmus passes whole in a shared folder, with an app password")
def litmus_in_share(site: Site) -> None:
    owner, guest = site.person(), site.person()
    owner.dav("MKCOL", "plans", 201)
    owner.share("plans/", guest, "change")
    litmus(f"{site.url}/dav/Shared%20with%20me/plans/", guest.name, guest.app_password())


@check("litmus passes whole for an access key in a bucket with versions")
def litmus_of_key(site: Site) -> None:
    key = site.place.new_key("program", "s3:*")
    client, versioning = site.place.client(key), b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
    equal([client.request("PUT", "/plain")[0], client.request("PUT", "/plain", {"versioning": ""}, versioning)[0]], [200, 200])
    litmus(f"{site.url}/dav/plain/", *key)


@check("rclone syncs, checks, moves and purges, as plain WebDAV and as Nextcloud with dates and chunks")
def rclone_syncs(site: Site) -> None:
    for vendor, path in (("other", "dav"), ("nextcloud", "remote.php/dav/files/me")):
        person, rclone = site.person(), program("rclone")
        secret = rclone("obscure", person.app_password()).strip()
        rclone.file(".config/rclone/rclone.conf",
                    f"[dav]\ntype = webdav\nurl = {site.url}/{path}\nvendor = {vendor}\nuser = {person.name}\npass = {secret}\n".encode())
        rclone.options = ["--retries=1", "--low-level-retries=1"]
        files = {"empty": b"", "a/b/large": random_bytes(25 * MIB), **{f"odd/{name}": name.encode() for name in NAMES}}
        for name, content in files.items():
            os.utime(rclone.file(f"tree/{name}", content), (1_600_000_000, 1_600_000_000))
        rclone("sync", rclone.path("tree"), "dav:tree")
        rclone("check", "--download", rclone.path("tree"), "dav:tree")
        true(person.s3("GET", "tree/a/b/large") == files["a/b/large"], "S3 returns the same content")
        rclone("moveto", "dav:tree", "dav:moved")
        rclone("copyto", "dav:moved/a/b/large", "dav:copy")
        equal(sorted(rclone("lsf", "-R", "--files-only", "dav:moved").splitlines()), sorted(files), vendor)
        equal(rclone.bytes("cat", "--offset=20000000", "--count=9", "dav:copy"), files["a/b/large"][20_000_000:20_000_009])
        if vendor == "nextcloud":
            equal(rclone("lsl", "dav:moved").count(" 2020-09-13 "), len(files), "files with their dates")
            rclone("touch", "--timestamp=2021-02-03T12:00:00", "dav:moved/empty")
            true(" 2021-02-03 " in rclone("lsl", "dav:moved/empty"), "a new date")
        true('"total": 10000000000' in rclone("about", "--json", "dav:"), "the quota")
        rclone("purge", "dav:moved")
        equal(person.keys(), ["copy"], "the keys at the end")


@check("cadaver uploads, locks, sets a property, renames and downloads")
def cadaver_works(site: Site) -> None:
    person, cadaver = site.person(), program("cadaver")
    os.chmod(cadaver.file(".netrc", f"machine 127.0.0.1 login {person.name} password {PASSWORD}\n".encode()), 0o600)
    source, back = cadaver.file("source", b"text"), cadaver.path("back")
    commands = (f"mkcol docs\ncd docs\nput {source} a.txt\nlock a.txt\nput {source} a.txt\npropset a.txt colour green\n"
                f"unlock a.txt\nmove a.txt b.txt\ncopy b.txt c.txt\npropget c.txt colour\nget c.txt {back}\ndelete b.txt\nls\n")
    output = cadaver(f"{site.url}/dav/", data=commands.encode())
    true("failed" not in output and "is: green" in output, output)
    equal((cadaver.read("back"), person.keys()), (b"text", ["docs/", "docs/c.txt"]), output)


@check("davfs2 mounts the drive; files are written, appended to, renamed and removed")
def davfs2_mounts(site: Site) -> None:
    person, large = site.person(), random_bytes(9 * MIB)
    with drives.davfs2(site, person, "delay_upload 0") as top:
        (top / "a/b").mkdir(parents=True)
        for name, content in (("a/b/large", large), ("a/日本 語", b"one"), ("gone", b"x")):
            (top / name).write_bytes(content)
        with (top / "a/日本 語").open("ab") as file:
            file.write(b" two")
        until("the uploads", lambda: person.request("GET", f"/{person.home}/a/b/large")[1] == large)
        (top / "a/b").rename(top / "moved")
        (top / "gone").unlink()
        person.s3("PUT", "new/from S3", b"three")
        until("the new file", lambda: "new" in os.listdir(top), 120)
        equal((top / "new/from S3").read_bytes(), b"three")
    equal(person.keys(), ["a/", "a/日本 語", "moved/", "moved/large", "new/from S3"])
    true((person.s3("GET", "a/日本 語"), person.s3("GET", "moved/large")) == (b"one two", large), "the contents")


dav.main("clients")
