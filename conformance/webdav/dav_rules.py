"""What a drive shows to whom, what it refuses, and what remains after a crash."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import json
import socket
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

import dav
from checks import MIB
from checks import equal
from checks import random_bytes
from checks import true
from dav import LOCK
from dav import OC
from dav import PASSWORD
from dav import Dav
from dav import Person
from dav import Site
from dav import check
from dav import program
from dav import status_on
from place import scratch
from process import until


def patch(properties: str) -> bytes:
    """Returns the document that sets properties."""
    return f'<propertyupdate xmlns="DAV:" xmlns:x="urn:x"><set><prop>{properties}</prop></set></propertyupdate>'.encode()


def turn_second_factor_on(person: Person) -> None:
    """Does what a person does with an authenticator app."""
    setup = person.call("POST", "account/second-factor", password=PASSWORD)
    digest = hmac.digest(base64.b32decode(setup["secret"]), (int(time.time()) // 30).to_bytes(8), "sha1")
    code = int.from_bytes(digest[digest[-1] & 15:][:4]) % 2**31 % 10**6
    person.session = person.call("PUT", "account/second-factor", token=setup["token"], code=f"{code:06}")["session"]


@check("a password ends at once with a second factor, a change, or its user; an app password with its revocation")
def credentials(site: Site) -> None:
    person, other = site.person(), site.person()
    first, second = (Dav(site.port, person.name, person.app_password(name)) for name in ("laptop", "phone"))
    true("Basic" in Dav(site.port, "", "")("PROPFIND", "", 401).headers["www-authenticate"], "a challenge")
    for login, secret in ((person.name, "wrong"), ("nobody", PASSWORD), (person.name, other.app_password()), ("a b", "")):
        Dav(site.port, login, secret)("PROPFIND", "", 401)
    equal([client.names() for client in (person.dav, first, second)], [[], [], []])
    equal(site.visit("sign-in", user=person.name, password=person.app_password("console")).get("code"), "AccessDenied")
    turn_second_factor_on(person)
    person.dav("PROPFIND", "", 401)
    listed = person.call("GET", "account/app-passwords")["passwords"]
    equal([(one["name"], bool(one["used"])) for one in listed], [("laptop", True), ("phone", True), ("console", False)])
    other.call("DELETE", "account/app-passwords", 404, id=listed[0]["id"])
    person.call("DELETE", "account/app-passwords", id=listed[0]["id"])
    for _ in range(15):
        first("PROPFIND", "", 401)
    second.names()
    for is_disabled, status in ((True, 401), (False, 207)):
        site.administer("PUT", "login", user=person.name, disabled=is_disabled)
        second("PROPFIND", "", status, depth="0")
    app = Dav(site.port, other.name, other.app_password())
    equal((app.names(), other.dav.names()), ([], []))
    other.session = site.visit("sign-in", user=other.name, password=PASSWORD, new_password="Second-pass2")
    app("PROPFIND", "", 401)
    other.dav("PROPFIND", "", 401)
    equal(other.call("GET", "account/app-passwords")["passwords"], [])
    Dav(site.port, f"main/{other.name}", "Second-pass2").names()


@check("wrong passwords are limited, and so are app passwords and who makes them")
def limits_of_credentials(site: Site) -> None:
    person = site.person()
    statuses = [Dav(site.port, person.name, f"wrong{number}").send("PROPFIND", "/dav/").status for number in range(13)]
    equal((statuses[0], statuses[-1]), (401, 503))
    for name in ("", "n" * 65):
        person.call("POST", "account/app-passwords", 400, name=name)
    key = person.call("POST", "keys")
    by_key = site.place.client((key["access_key"], key["secret_key"]))
    by_key.connection.port = site.place.console_port
    equal(by_key.request("POST", "/-/api/account/app-passwords", None, b'{"name":"a"}')[0], 403, "an access key makes one")
    for number in range(50):
        person.app_password(str(number))
    person.call("POST", "account/app-passwords", 409, name="one more")


@check("a person sees the home, shares and team folders, with their rights; a key sees its buckets")
def places(site: Site) -> None:
    owner, guest = site.person(), site.person()
    for key in ("read/a", "change/b", "other/read/c", "single.txt", "private"):
        owner.s3("PUT", key, b"x")
    for key, access in (("read/", "read"), ("change/", "change"), ("single.txt", "change")):
        owner.share(key, guest, access)
    team, drive, shared = site.team("Sales & more", guest), guest.dav, "Shared with me/"
    guest.s3("PUT", f"{shared}mine", b"own")
    equal(drive.names(), ["Shared with me (own)/", shared, "Team folders/"])
    equal(drive("GET", "Shared with me (own)/mine", 200).body, b"own")
    equal((drive.names(shared), drive.names("Team folders/")), (["change/", "read/", "single.txt"], ["Sales & more/"]))
    rights = [guest.sync.facts(shared + path)[f"{OC}permissions"] for path in ("", "read", "read/a", "change", "change/b")]
    equal(rights, ["G", "G", "G", "GCK", "GDNVW"])
    true("quota-used-bytes" not in drive.facts(f"{shared}read", b'<propfind xmlns="DAV:"><prop><quota-used-bytes/></prop></propfind>'),
         "a guest learns the size of the home")
    for method, path, body in (("PUT", "read/a", b"y"), ("DELETE", "read/a", b""), ("MKCOL", "read/new", b""), ("LOCK", "read/a", LOCK),
                               ("PROPPATCH", "read/a", patch("<x:a/>")), ("DELETE", "change", b""), ("DELETE", "single.txt", b""),
                               ("DELETE", "", b"")):
        drive(method, shared + path, 403, body)
    drive("MOVE", f"{shared}read/a", 403, to="taken")
    drive("MOVE", f"{shared}change", 403, to="taken")
    drive("PUT", f"{shared}new", 409, b"x")
    drive("GET", f"{shared}read/missing", 404)
    drive("GET", f"{shared}read/../private", 400)
    for method in ("GET", "PROPFIND", "DELETE"):
        for key in ("private", "missing"):
            drive(method, f"Buckets/{owner.home}/{key}", 403)
    drive("PUT", f"{shared}single.txt", 204, b"new")
    drive("COPY", f"{shared}read", 201, to="copy")
    drive("MOVE", f"{shared}change/b", 201, to="Team folders/Sales & more/b")
    equal((drive.names("copy/"), drive.names(f"{shared}change/"), owner.s3("GET", "single.txt")), (["a"], [], b"new"))
    owner.share("other/read/", guest, "read")
    equal([name[7:] for name in drive.names(shared) if name.endswith(" read/")], ["read/"], "the second share with a name")
    equal(drive.names(f"{shared}read/"), ["a"], "the first share keeps its name")
    made = guest.call("POST", "keys")
    by_key = Dav(site.port, made["access_key"], made["secret_key"])
    equal((by_key.names(), by_key.names(f"{team}/")), ([f"{guest.home}/", f"{team}/"], ["b"]))
    by_key("MKCOL", "new-bucket", 403)
    reading = json.dumps({"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": "s3:Get*", "Resource": "*"}})
    made = guest.call("POST", "keys", policy=reading)
    Dav(site.port, made["access_key"], made["secret_key"])("PUT", f"{guest.home}/a", 403, b"x")


@check("deleted and replaced files are in the trash, and a share follows its folder")
def trash(site: Site) -> None:
    owner, guest = site.person(), site.person()
    owner.dav("MKCOL", "a", 201)
    owner.dav("PUT", "a/f", 201, b"first")
    owner.dav("PUT", "a/f", 204, b"second")
    owner.share("a/", guest, "read")
    owner.dav("MOVE", "a", 201, to="b")
    equal(guest.dav("GET", "Shared with me/b/f", 200).body, b"second")
    owner.dav("DELETE", "b", 204)
    equal(guest.dav.names(), [])
    owner.call("POST", "files/restore", bucket=owner.home, keys=["b/"])
    equal(owner.dav("GET", "b/f", 200).body, b"second")


@check("keys that are no paths are hidden, and nothing deletes or replaces them")
def hidden_keys(site: Site) -> None:
    person = site.person()
    keys = ["/top", "a//b", "a/./c", "a/../d", "a/e\x01", "a/seen", "both/x", "both/x.txt", "both/x/y"]
    for key in keys:
        person.s3("PUT", key, key.encode())
        if key == "both/x":
            equal(person.request("PUT", f"/{person.home}/both/x/y")[0], 400, "a key below a file")
            person.s3("DELETE", key)
    equal(person.request("PUT", f"/{person.home}/both/x")[0], 400, "a file with the name of a folder")
    # Only the operator's restore puts a file beside a folder of its name.
    site.place.type(f"holdall trash restore {person.home}/both/x")
    drive = person.dav
    equal((drive.names(), drive.names("a/"), drive.names("both/")), (["a/", "both/"], ["seen"], ["x.txt", "x/"]))
    drive("MKCOL", "other", 201)
    for folder in ("a", "both"):
        drive("DELETE", folder, 409)
        drive("MOVE", "other", 409, to=folder)
    drive("PUT", "both/x", 405, b"new")
    drive("DELETE", "a//b", 404)
    for path in ("a/./c", "a/%2e%2e/d", "a/e%01", "a%2F%2Fb", "%ff", "k" * 1025, "k/" * 3000):
        equal(drive.send("PUT", f"/dav/{path}", b"new").status, 400, path[:20])
    equal([person.s3("GET", key).decode() for key in keys], keys)


@check("a body that ends early or has another checksum is never stored")
def short_bodies(site: Site) -> None:
    drive = site.person().dav
    drive("PUT", "f", 201, b"old")
    for size in (10, 3 * MIB):
        chunk = b"%x\r\n%s\r\n" % (size, bytes(size))
        for headers, body in ((f"content-length: {size + 1}", bytes(size)), ("transfer-encoding: chunked", chunk),
                              (f"transfer-encoding: chunked\r\nx-expected-entity-length: {size + 1}", chunk + b"0\r\n\r\n"),
                              ("transfer-encoding: chunked\r\nx-expected-entity-length: 9", chunk + b"0\r\n\r\n")):
            with drive.begin("PUT", "f", headers, body) as connection:
                connection.shutdown(socket.SHUT_WR)
                true(status_on(connection) in (0, 400), f"a short body with {headers!r}")
    drive("PUT", "f", 400, b"", x_expected_entity_length="5")
    for header in ({"content_range": "bytes 0-2/9"}, {"oc_chunked": "1"}, {"oc_checksum": "SHA1:" + "0" * 40}, {"oc_checksum": "MD5:0"},
                   {"oc_checksum": "MD5:" + "0" * 32}, {"x_oc_mtime": "soon"}, {"if_": "(("}, {"if_": "(<a>)" * 65}):
        drive("PUT", "f", 400, b"new", **header)
    equal(drive("GET", "f", 200).body, b"old")
    drive("PUT", "f", 204, b"new", oc_checksum="SHA1:" + hashlib.sha1(b"new").hexdigest())
    with drive.begin("PUT", "f", f"content-length: {6 << 30}\r\nexpect: 100-continue") as connection:
        equal(status_on(connection), 413)


@check("a full quota is 507 before the body")
def quota(site: Site) -> None:
    drive = site.person(quota=MIB).dav
    drive("PUT", "f", 201, bytes(MIB - 100))
    for headers in ("content-length: 200\r\nexpect: 100-continue", f"content-length: {MIB}"):
        with drive.begin("PUT", "g", headers) as connection:
            equal(status_on(connection), 507, headers)
    drive("PUT", "g", 507, bytes(200))
    drive("COPY", "f", 507, to="g")
    drive("MOVE", "f", 201, to="g")
    drive("DELETE", "g", 204)


@check("an object with a content encoding is sent as it is stored")
def content_encoding(site: Site) -> None:
    person = site.person()
    person.s3("PUT", "f", b"packed", content_encoding="gzip")
    reply = person.dav("GET", "f", 200)
    equal((reply.body, reply.headers.get("content-encoding")), (b"packed", None))


@check("the trash separates the deletion of a folder from that of an earlier file")
def earlier_deletions(site: Site) -> None:
    person = site.person()
    for key in ("a/earlier", "a/f", "b/f", "b/g"):
        person.s3("PUT", key, b"x")
    person.dav("DELETE", "a/earlier", 204)
    time.sleep(20)
    for folder in "ab":
        person.dav("DELETE", folder, 204)
    entries = {entry["key"]: entry for entry in person.call("POST", "files/trash", bucket=person.home)["entries"]}
    true("since" not in entries["b/"], str(entries))
    person.call("POST", "files/restore", bucket=person.home, keys=["a/"], since=entries["a/"]["since"])
    equal(person.dav.names("a/"), ["f"])


@check("saves take no available bytes, and a trash full of deleted files leaves none")
def full_trash(site: Site) -> None:
    drive, query = site.person(quota=MIB).dav, b'<propfind xmlns="DAV:"><prop><quota-available-bytes/></prop></propfind>'
    for status in (201, *[204] * 9):
        drive("PUT", "f", status, bytes(400_000))
    equal(drive.facts("", query), {"quota-available-bytes": str(MIB - 400_000)})
    for name in "abc":
        drive("PUT", name, 201, bytes(400_000))
        drive("DELETE", name, 204)
    drive("PUT", "g", 507, b"x")
    equal(drive.facts("", query), {"quota-available-bytes": "0"})


@check("XML has limits and no entities, and a PROPPATCH makes all changes or none")
def documents(site: Site) -> None:
    person = site.person()
    drive = person.dav
    drive("PUT", "f", 201, b"x")
    entity = b'<!DOCTYPE a [<!ENTITY e "x">]>' + patch("<x:a>&e;</x:a>")
    for document in (entity, patch("<x:a>" * 14 + "</x:a>" * 14), patch("<x:a/>" * 129), patch("<x:a/>") + b" " * 65536, LOCK, b""):
        drive("PROPPATCH", "f", 400, document)
    true(b" 507 " in drive("PROPPATCH", "f", 207, patch(f"<x:a/><x:b>{'b' * 2100}</x:b>")).body, "a long property")
    true(b" 424 " in drive("PROPPATCH", "f", 207, patch("<x:a/><getetag/>")).body, "a protected property")
    true("{urn:x}a" not in drive.facts("f", b""), "a part of a refused change was made")
    drive("PROPPATCH", "f", 207, patch("<x:a>1 &lt; 二,;</x:a>"))
    drive("PUT", "f", 204, b"y")
    equal(drive.facts("f", b"")["{urn:x}a"], "1 < 二,;")
    person.s3("PUT", "f", b"z", x_amz_meta_webdav="urn:x,a,%3Cb;urn:x,%3C,;DAV:,getetag,false;urn:x,c,d;")
    facts = drive.facts("f", b"")
    equal((facts["{urn:x}c"], "{urn:x}a" in facts, facts["getetag"]), ("d", False, f'"{hashlib.md5(b"z").hexdigest()}"'))
    true(b"propfind-finite-depth" in drive("PROPFIND", "", 403, depth="infinity").body, "the reason")


@check("conditions hold until the commit")
def conditions(site: Site) -> None:
    person = site.person()
    drive = person.dav
    for name, header in (("a", "if-match: ETAG"), ("b", "if: ([ETAG])"), ("c", "if-none-match: *")):
        etag = "" if name == "c" else drive("PUT", name, 201, b"old").headers["etag"]
        with drive.begin("PUT", name, f"content-length: 4\r\nexpect: 100-continue\r\n{header.replace('ETAG', etag)}") as connection:
            equal(status_on(connection), 100)
            person.s3("PUT", name, b"newer")
            connection.sendall(b"late")
            equal((status_on(connection), drive("GET", name, 200).body), (412, b"newer"), header)
    drive("DELETE", "a", 412, if_match='"other"')
    drive("MOVE", "a", 412, to="d", if_match='"other"')
    drive("PUT", "a", 412, if_unmodified_since="Sun, 13 Sep 2020 12:26:40 GMT")
    person.sync("MOVE", "a", 412, to="b")
    etag = drive("HEAD", "a", 200).headers["etag"]
    drive("GET", "a", 304, if_none_match=etag)
    equal(drive("GET", "a", 206, range="bytes=3-", if_range=etag).body, b"er")
    equal(drive("GET", "a", 200, range="bytes=3-", if_range='"other"').body, b"newer")
    drive("GET", "a", 416, range="bytes=9-")


@check("one of many gets a lock; it binds other people, outlasts a crash, and expires")
def locks(site: Site) -> None:
    owner, guest = site.person(), site.person()
    owner.s3("PUT", "a/f", b"x")
    owner.share("a/", guest, "change")
    with ThreadPoolExecutor(8) as threads:
        replies = list(threads.map(lambda _: Dav(site.port, owner.name, PASSWORD).send("LOCK", "/dav/a/f", LOCK), range(8)))
    equal(sorted(reply.status for reply in replies), [200] + [423] * 7)
    token = next(reply.headers["lock-token"] for reply in replies if reply.status == 200)
    site.restart()
    guest.dav("PUT", "Shared with me/a/f", 423, b"y", if_=f"({token})")
    guest.dav("UNLOCK", "Shared with me/a/f", 403, lock_token=token)
    owner.dav("DELETE", "a", 423)
    owner.dav("MOVE", "a", 423, to="b")
    owner.dav("LOCK", "a/f", 200, if_=f"({token})", timeout="Second-1")
    until("the end of the lock", lambda: owner.dav.send("PUT", "/dav/a/f", b"y").status == 204)
    token = guest.dav("LOCK", "Shared with me/a/f", 200, LOCK).headers["lock-token"]
    owner.dav("PUT", "a/f", 423, b"z")
    owner.dav("UNLOCK", "a/f", 204, lock_token=token)
    owner.dav("PUT", "a/f", 204, b"z")


@check("object lock keeps every version, and its metadata")
def object_lock(site: Site) -> None:
    key = site.place.new_key("keeper", "s3:*")
    client, drive = site.place.client(key), Dav(site.port, *key)
    client.request("PUT", "/kept", headers={"x-amz-bucket-object-lock-enabled": "true"})
    rule = (b"<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>"
            b"<Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
    digest = base64.b64encode(hashlib.md5(rule).digest()).decode()
    equal(client.request("PUT", "/kept", {"object-lock": ""}, rule, {"content-md5": digest})[0], 200)
    drive("PUT", "kept/f", 201, b"first")
    drive("PROPPATCH", "kept/f", 403, patch("<x:a/>"))
    drive("PUT", "kept/f", 204, b"second")
    drive("DELETE", "kept/f", 204)
    equal(client.request("GET", "/kept", {"versions": ""})[2].count(b"<Version>"), 2)


@check("in an encrypted home, files and chunks are encrypted; plain chunks do not enter an encrypted team folder")
def encryption(site: Site) -> None:
    person, content, root = site.person(), random_bytes(MIB), site.place.client()
    rule = (b"<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm>"
            b"</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>")
    uploads = Dav(site.port, person.name, PASSWORD, "/remote.php/dav/uploads/me")
    for bucket, target, status in ((site.team("Team", person), "Team%20folders/Team/f", 409), (person.home, "f", 201)):
        equal(root.request("PUT", f"/{bucket}", {"encryption": ""}, rule)[0], 200)
        uploads("MKCOL", bucket, 201)
        uploads("PUT", f"{bucket}/2", 201, content[100_001:])
        uploads("PUT", f"{bucket}/1", 201, content[:100_001])
        uploads("MOVE", f"{bucket}/.file", status, destination=f"{dav.SYNC}/{target}")
    person.dav("PUT", "g", 201, content)
    for name in "fg":
        read = person.dav("GET", name, 200)
        true(read.body == content and read.headers["x-amz-server-side-encryption"] == "AES256", name)


@check("an administrator has a list of buckets, which sync clients do not get")
def administrator(site: Site) -> None:
    person, other = site.person(), site.person()
    other.s3("PUT", "f", b"x")
    policy = json.dumps({"Version": "2012-10-17", "Statement": {"Effect": "Allow", "Action": ["s3:Get*", "s3:List*"], "Resource": "*"}})
    (site.place.folder / "user.toml").write_text(f"[[user]]\nname = '{person.name}'\n[user.inline_policies]\nall = '{policy}'\n")
    site.place.type("holdall apply user.toml")
    equal((person.dav.names(), person.sync.names(), person.dav.names(f"Buckets/{other.home}/")),
          (["Buckets/"], ["Shared with me/", "Team folders/"], ["f"]))
    true(f"{other.home}/" in person.dav.names("Buckets/"), "the list of buckets")
    true(f"{other.home}/" in Dav(site.port, *dav.ROOT).names(), "the buckets of the root key")


@check("the listener uses the certificate of the server")
def tls(site: Site) -> None:
    with scratch() as (top, ends):
        site, certificate, key = Site(top, ends), str(top / "certificate.pem"), str(top / "key.pem")
        drive = site.person().dav
        program("openssl")("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=drive", "-out", certificate, "-keyout", key,
                           "-addext", "subjectAltName=IP:127.0.0.1")
        site.server.settings |= {"HOLDALL_TLS_CERTIFICATE": certificate, "HOLDALL_TLS_KEY": key, "HOLDALL_TLS_ADMIN": "false"}
        site.restart()
        drive("PUT", "f", 400)
        drive.connection = http.client.HTTPSConnection("127.0.0.1", site.port, context=ssl.create_default_context(cafile=certificate))
        drive("PUT", "f", 201, b"x")
        true(json.loads(drive.send("POST", "/index.php/login/v2").body)["login"].startswith("https://"), "the address of the console")


@check("a browser runs nothing that was uploaded")
def html(site: Site) -> None:
    drive = site.person().dav
    drive("PUT", "page.html", 201, b"<script></script>", content_type="text/html")
    headers = drive("GET", "page.html", 200, origin="http://other.example").headers
    equal([headers[name] for name in ("content-security-policy", "x-content-type-options", "content-disposition",
                                      "access-control-allow-origin")], ["sandbox; default-src 'none'", "nosniff", "attachment", None])


@check("a long listing has every name once, whatever falls on the ends of its pages")
def listing(site: Site) -> None:
    # Only a plain bucket takes a file beside a folder of its name.
    def put(path: str) -> None:
        client = site.place.client()
        with contextlib.closing(client.connection):
            equal(client.request("PUT", f"/listing{path}")[0], 200, path)

    put("")
    keys = [f"d/{number:03}{end}" for number in range(150) for end in ("", " a", ".b", "/c", "/d", "0")[number % 3:]]
    with ThreadPoolExecutor(8) as threads:
        list(threads.map(put, (f"/{key}" for key in keys)))
    names = {key[2:6] if key[5:6] == "/" else key[2:] for key in keys if len(key) > 5}
    drive = Dav(site.port, *dav.ROOT)
    equal(drive.names("listing/d/"), sorted(names))
    equal(drive("PROPFIND", "listing/d", 207, depth="1").headers["transfer-encoding"], "chunked")


@check("chunks arrive in any order, can be listed and replaced, and become a file only if they are complete")
def chunks(site: Site) -> None:
    person = site.person(quota=10 * MIB)
    site.team("Team", person)
    uploads, target = Dav(site.port, person.name, PASSWORD, "/remote.php/dav/uploads/me"), f"{dav.SYNC}/Team%20folders/Team/f"
    pieces = {"10": b"end", "9": random_bytes(MIB), "2": b"start", "11": b"stale"}
    uploads("MKCOL", "large", 507, oc_total_length=str(11 * MIB))
    uploads("PUT", "one/1", 404, b"x")
    uploads("MKCOL", "one", 201)
    uploads("PUT", "one/9", 201, b"replaced")
    uploads("PUT", "one/name", 400, b"x")
    for name, piece in pieces.items():
        uploads("PUT", f"one/{name}", 201, piece)
    uploads("DELETE", "one/11", 204)
    equal((uploads.names("one/"), person.dav.names()), (["10", "2", "9"], ["Team folders/"]))
    Dav(site.port, site.person().name, PASSWORD, uploads.base)("PROPFIND", "one", 404)
    uploads("MOVE", "one/.file", 400, destination=target, oc_total_length=str(MIB + 9))
    uploads("MOVE", "one/.file", 412, destination=target, if_=f'<{target}> (["other"])')
    reply = uploads("MOVE", "one/.file", 201, destination=target, oc_total_length=str(MIB + 8), x_oc_mtime="1600000000")
    read = person.sync("GET", "Team folders/Team/f", 200)
    true(read.body == b"start" + pieces["9"] + b"end", "the content")
    equal((read.headers["etag"], read.headers["last-modified"]), (reply.headers["etag"], "Sun, 13 Sep 2020 12:26:40 GMT"))
    sums = person.sync("PATCH", "Team folders/Team/f", 204, x_recalculate_hash="sha1").headers["oc-checksum"]
    equal(sums, f"SHA1:{hashlib.sha1(read.body).hexdigest()}")
    uploads("PROPFIND", "one", 404)
    equal(person.call("GET", "files/places")["home"]["bytes"], 0, "the used space of the home")


@check("after a crash, a file is old or new, chunks can still be joined, and a moved folder arrives whole")
def crashes(site: Site) -> None:
    person, content = site.person(), random_bytes(MIB)
    drive, uploads = person.dav, Dav(site.port, person.name, PASSWORD, "/remote.php/dav/uploads/me")

    def crash(point: str, client: Dav, method: str, path: str, body: bytes = b"", **headers: str) -> None:
        site.restart(f"{point}=kill")
        with contextlib.suppress(OSError, http.client.HTTPException):
            client(method, path, 0, body, **headers)
        until("the crash", lambda: not site.server.running())
        site.restart()

    drive("PUT", "f", 201, b"old")
    uploads("MKCOL", "one", 201)
    uploads("PUT", "one/1", 201, content[::-1])
    crash("store::chunks::before_commit", uploads, "MOVE", "one/.file", destination=f"{dav.SYNC}/f")
    equal(drive("GET", "f", 200).body, b"old", "the file before the commit of the chunks")
    crash("store::commit::before_reply", uploads, "MOVE", "one/.file", destination=f"{dav.SYNC}/f")
    true(drive("GET", "f", 200).body == content[::-1], "the file after the commit of the chunks")
    names = [f"{number:02}" for number in range(40)]
    for name in ("", *names):
        person.s3("PUT", f"from/{name}", name.encode())
    crash("store::commit::before_reply", drive, "MOVE", "from", to="to")
    until("the end of the move", lambda: drive.names() == ["f", "to/"], 120)
    equal(drive.names("to/"), names)
    site.place.check()
    # The first of these leaves a part file for the sweep, which the check would report.
    for point, expected in (("store::commit::before_submit", content[::-1]), ("store::commit::before_reply", content)):
        crash(point, drive, "PUT", "f", content)
        true(drive("GET", "f", 200).body == expected, point)


if __name__ == "__main__":
    dav.main("rules")
