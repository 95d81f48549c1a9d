"""Requests in the form and order in which Windows Explorer, Finder, Office, Zotero and Joplin send them.

None of these programs runs here. The requests were written from descriptions of their behaviour, and are no recordings.
"""

import re

import dav
from checks import MIB
from checks import equal
from checks import random_bytes
from checks import true
from dav import PASSWORD
from dav import Dav
from dav import Site
from dav import check

MICROSOFT = "urn:schemas-microsoft-com:"
DATE = "Sun, 13 Sep 2020 12:26:40 GMT"
WINDOWS_LOCK = (b'<?xml version="1.0" encoding="utf-8" ?><D:lockinfo xmlns:D="DAV:"><D:lockscope><D:exclusive/></D:lockscope>'
                b"<D:locktype><D:write/></D:locktype><D:owner><D:href>DESK\\ann</D:href></D:owner></D:lockinfo>")
WINDOWS_TIMES = (f'<?xml version="1.0" encoding="utf-8" ?><D:propertyupdate xmlns:D="DAV:" xmlns:Z="{MICROSOFT}"><D:set><D:prop>'
                 f"<Z:Win32CreationTime>{DATE}</Z:Win32CreationTime><Z:Win32LastAccessTime>{DATE}</Z:Win32LastAccessTime>"
                 f"<Z:Win32LastModifiedTime>{DATE}</Z:Win32LastModifiedTime><Z:Win32FileAttributes>00000020</Z:Win32FileAttributes>"
                 "</D:prop></D:set></D:propertyupdate>").encode()
FINDER_LOCK = (b'<?xml version="1.0" encoding="utf-8"?>\n<D:lockinfo xmlns:D="DAV:">\n<D:lockscope><D:exclusive/></D:lockscope>\n'
               b"<D:locktype><D:write/></D:locktype>\n<D:owner>\n"
               b"<D:href>http://www.apple.com/webdav_fs/</D:href>\n</D:owner>\n</D:lockinfo>")
FINDER_QUOTA = (b'<?xml version="1.0" encoding="utf-8"?>\n<D:propfind xmlns:D="DAV:">\n<D:prop>\n<D:quota-available-bytes/>\n'
                b"<D:quota-used-bytes/>\n<D:quota/>\n<D:quotaused/>\n</D:prop>\n</D:propfind>")


def client(site: Site, agent: str) -> Dav:
    """Returns the drive of a new person, with this name of a program."""
    drive = site.person().dav
    drive.headers |= {"user-agent": agent}
    return drive


@check("Windows Explorer connects, makes a folder, copies a file with its date, renames and deletes")
def explorer(site: Site) -> None:
    drive = client(site, "Microsoft-WebDAV-MiniRedir/10.0.19045")
    drive.headers |= {"translate": "f"}
    options = Dav(site.port, "", "").send("OPTIONS", "/")
    equal((options.status, options.headers["dav"], options.headers["ms-author-via"]), (200, "1, 2", "DAV"))
    equal(list(drive.send("PROPFIND", "/", headers={"depth": "1"}).entries()), ["/", "/dav/"])
    equal(list(drive.send("PROPFIND", "/dav", headers={"depth": "0"}).entries()), ["/dav/"])
    drive("PROPFIND", "desktop.ini", 404, depth="0")
    drive("MKCOL", "New folder", 201)
    drive("MOVE", "New folder", 201, to="报告", overwrite="F")
    equal(drive("PROPPATCH", "报告", 207, WINDOWS_TIMES).body.count(b" 200 "), 4)
    drive("PUT", "报告/a.docx", 201)
    token = drive("LOCK", "报告/a.docx", 200, WINDOWS_LOCK, timeout="Second-3600").headers["lock-token"]
    drive("HEAD", "报告/a.docx", 200)
    drive("PUT", "报告/a.docx", 204, b"content", if_=f"({token})")
    equal(drive("PROPPATCH", "报告/a.docx", 207, WINDOWS_TIMES, if_=f"({token})").body.count(b" 200 "), 4)
    drive("UNLOCK", "报告/a.docx", 204, lock_token=token)
    for facts in drive("PROPFIND", "报告", 207, depth="1").entries().values():
        equal((facts["getlastmodified"], facts[f"{{{MICROSOFT}}}Win32FileAttributes"]), (DATE, "00000020"))
    equal(drive("GET", "报告/a.docx", 200).body, b"content")
    drive("DELETE", "报告", 204)
    equal(drive.names(), [])


@check("Finder mounts, copies a file without a length, and saves through a temporary folder")
def finder(site: Site) -> None:
    drive, content = client(site, "WebDAVFS/3.0.0 (03008000) Darwin/23.5.0 (arm64)"), random_bytes(3 * MIB)
    true("LOCK" in drive("OPTIONS", "", 200).headers["allow"], "Finder would mount it read-only")
    equal(drive.facts("", FINDER_QUOTA), {"quota-available-bytes": str(10**10), "quota-used-bytes": "0"})

    def write(path: str, data: bytes) -> None:
        drive("PROPFIND", path, 404, depth="0")
        drive("PUT", path, 201)
        token = drive("LOCK", path, 200, FINDER_LOCK, depth="0", timeout="Second-600").headers["lock-token"]
        pieces = (data[start:start + 32768] for start in range(0, len(data), 32768))
        drive("PUT", path, 204, pieces, if_=f"({token})", x_expected_entity_length=str(len(data)))
        drive("UNLOCK", path, 204, lock_token=token)

    name = "re\u0301sume\u0301.txt"
    write(name, content)
    write(f"._{name}", bytes(4096))
    true(drive("GET", name, 200).body == content, "the copied file")
    drive("MKCOL", f"{name}.sb-1/", 201)
    write(f"{name}.sb-1/{name}", b"saved")
    drive("MOVE", name, 201, to=f"{name}.sb-2")
    drive("MOVE", f"{name}.sb-1/{name}", 201, to=name)
    drive("DELETE", f"{name}.sb-2", 204)
    drive("DELETE", f"{name}.sb-1/", 204)
    equal((drive.names(), drive("GET", name, 200).body), ([f"._{name}", name], b"saved"))


@check("Office opens, locks, refreshes and saves, directly and by a move over the file; a second one cannot")
def office(site: Site) -> None:
    person = site.person()
    drive, second = person.dav, Dav(site.port, person.name, PASSWORD)
    drive.headers |= {"user-agent": "Microsoft Office Word 2014"}
    drive("PUT", "a b.docx", 201, b"first")
    anonymous = Dav(site.port, "", "")
    anonymous("OPTIONS", "", 200, authorization="Bearer")
    anonymous("HEAD", "a b.docx", 401, authorization="Bearer")
    locked = drive("LOCK", "a b.docx", 200, WINDOWS_LOCK, timeout="Second-3600")
    token, text = locked.headers["lock-token"], locked.body.decode()
    for part in ("<d:lockroot><d:href>/dav/a%20b.docx<", f"<d:locktoken><d:href>{token[1:-1]}<", "DESK\\ann"):
        true(part in text, f"{part} in {text}")
    true(bool(re.search("<d:timeout>Second-3[56]\\d\\d<", text)), text)
    etag = drive("GET", "a b.docx", 200).headers["etag"]
    second("LOCK", "a b.docx", 423, WINDOWS_LOCK)
    true("DESK\\ann" in second.facts("a b.docx", b"")["lockdiscovery"], "the second one sees who has the file")
    true(token[1:-1].encode() in drive("LOCK", "a b.docx", 200, if_=f"({token})", timeout="Second-3600").body, "the refreshed lock")
    drive("PUT", "a b.docx", 204, b"second", if_=f"({token})", if_match=etag)
    drive("PUT", "1F2E.tmp", 201, b"third")
    second("MOVE", "1F2E.tmp", 423, to="a b.docx", overwrite="T")
    drive("MOVE", "1F2E.tmp", 204, to="a b.docx", overwrite="T", if_=f"<{site.url}/dav/a%20b.docx> ({token})")
    drive("UNLOCK", "a b.docx", 204, lock_token=token)
    equal((drive.names(), second("GET", "a b.docx", 200).body), (["a b.docx"], b"third"))


@check("Zotero verifies the server, and Joplin's made-up ETag matches nothing")
def notes(site: Site) -> None:
    drive = client(site, "Zotero")
    drive("MKCOL", "zotero/", 201)
    true(b"<html" not in drive("GET", "zotero/nonexistent.prop", 404).body, "a page of HTML")
    for status in (201, 204):
        drive("PUT", "zotero/note.md", status, b" ", if_none_match="JoplinIgnore-1234")
    drive("PROPFIND", "zotero/", 207, depth="1", if_none_match="JoplinIgnore-1234")


dav.main("desktops")
