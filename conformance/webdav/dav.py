"""A server with WebDAV, and people who use it."""

import base64
import contextlib
import dataclasses
import http.client
import itertools
import json
import os
import pathlib
import re
import shutil
import socket
from collections.abc import Callable
from collections.abc import Mapping
from typing import Any
from urllib.parse import quote
from urllib.parse import unquote
from xml.etree import ElementTree

import checks
from checks import Command
from checks import Skipped
from checks import equal
from place import Document
from place import Place
from place import call
from place import scratch

import server as holdall
from s3 import Client

PASSWORD = "First-pass1"
ROOT = (holdall.ACCESS_KEY, holdall.SECRET_KEY)
SYNC = "/remote.php/dav/files/me"
OC = "{http://owncloud.org/ns}"
SYNC_PROPERTIES = (b'<propfind xmlns="DAV:" xmlns:oc="http://owncloud.org/ns"><prop><resourcetype/><getetag/><getlastmodified/>'
                   b"<getcontentlength/><oc:id/><oc:permissions/><oc:checksums/><oc:data-fingerprint/></prop></propfind>")
LOCK = b'<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope><locktype><write/></locktype></lockinfo>'

Check = Callable[["Site"], None]
CHECKS: list[tuple[str, Check]] = []


def check(title: str) -> Callable[[Check], Check]:
    """Adds a function to the checks."""
    def register(function: Check) -> Check:
        CHECKS.append((title, function))
        return function
    return register


@dataclasses.dataclass
class Reply:
    """A reply of the WebDAV listener."""

    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def entries(self) -> dict[str, dict[str, str]]:
        """Returns the texts of the properties that were found, by path. Names of WebDAV itself have no namespace."""
        found: dict[str, dict[str, str]] = {}
        for response in ElementTree.fromstring(self.body):
            href = unquote(response.findtext("{DAV:}href", ""))
            equal(href in found, False, f"a second entry for {href}")
            groups = [group for group in response.findall("{DAV:}propstat") if " 200 " in group.findtext("{DAV:}status", "")]
            found[href] = {one.tag.removeprefix("{DAV:}"): "".join(one.itertext()) for group in groups for one in group[0]}
        return found


class Dav:
    """A WebDAV client with one connection. Paths are below `base`."""

    def __init__(self, port: int, login: str, secret: str, base: str = "/dav"):
        self.port, self.base = port, base
        self.headers = {"authorization": "Basic " + base64.b64encode(f"{login}:{secret}".encode()).decode()} if login else {}
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=300)

    def send(self, method: str, path: str, body: Any = b"", headers: Mapping[str, str] | None = None) -> Reply:
        """Sends a request to a path that is encoded already."""
        try:
            self.connection.request(method, path, body, {**self.headers, **(headers or {})})
            reply = self.connection.getresponse()
            return Reply(reply.status, reply.headers, reply.read())
        except (OSError, http.client.HTTPException):
            self.connection.close()
            raise

    def __call__(self, method: str, path: str, status: int, body: Any = b"", **headers: str) -> Reply:
        """Sends a request that must have this status. The keyword `to` is the path of the destination."""
        named = {name.rstrip("_").replace("_", "-"): value for name, value in headers.items()}
        if "to" in named:
            named["destination"] = f"http://127.0.0.1:{self.port}{quote(f'{self.base}/' + named.pop('to'))}"
        # Each request has a new connection, because the server may have restarted or closed an idle one.
        self.connection.close()
        reply = self.send(method, quote(f"{self.base}/{path}"), body, named)
        equal(reply.status, status, f"the status of {method} {path} ({reply.body[-300:]!r})")
        return reply

    def names(self, folder: str = "") -> list[str]:
        """Returns the sorted names in a folder. Those of folders end with a slash."""
        own, *others = self("PROPFIND", folder, 207, depth="1").entries()
        equal(own, f"{self.base}/{folder}", "the first entry")
        return sorted(href.removeprefix(own) for href in others)

    def facts(self, path: str, document: bytes = SYNC_PROPERTIES) -> dict[str, str]:
        """Returns the properties of one file or folder."""
        [facts] = self("PROPFIND", path, 207, document, depth="0").entries().values()
        return facts

    def begin(self, method: str, path: str, headers: str, body: bytes = b"") -> socket.socket:
        """Sends a head and the beginning of a body, and returns the connection."""
        connection = socket.create_connection(("127.0.0.1", self.port), 60)
        head = f"{method} {quote(f'{self.base}/{path}')} HTTP/1.1\r\nhost: a\r\nauthorization: {self.headers['authorization']}"
        connection.sendall(f"{head}\r\n{headers}\r\n\r\n".encode() + body)
        return connection


def status_on(connection: socket.socket) -> int:
    """Reads the head of the next reply on a connection, and returns its status."""
    head = b""
    while not head.endswith(b"\r\n\r\n") and (byte := connection.recv(1)):
        head += byte
    return int(head[9:12] or 0)


class Person:
    """A registered person with a home and a session of the console."""

    def __init__(self, site: Site, name: str, session: Document):
        self.site, self.name, self.session, self.home = site, name, session, session["home"]
        self.dav = Dav(site.port, name, PASSWORD)
        self.sync = Dav(site.port, name, PASSWORD, SYNC)

    def request(self, method: str, path: str, body: bytes = b"", query: Mapping[str, str] | None = None,
                headers: Mapping[str, str] | None = None) -> tuple[int, bytes]:
        """Sends a signed request to the listener of the console."""
        client = Client(self.site.place.console_port, self.session["access_key"], self.session["secret_key"], timeout=300)
        with contextlib.closing(client.connection):
            status, _, reply = client.request(method, path, query, body,
                                              {"x-amz-security-token": self.session["session_token"], **(headers or {})})
        return status, reply

    def call(self, method: str, name: str, status: int = 200, /, **document: object) -> Document:
        """Sends a call of the console."""
        got, body = self.request(method, f"/-/api/{name}", json.dumps(document).encode())
        equal(got, status, f"the status of {name} ({body[:300]!r})")
        return dict(json.loads(body))

    def s3(self, method: str, key: str, body: bytes = b"", **headers: str) -> bytes:
        """Sends a request of S3 for an object in the home, which must succeed."""
        named = {name.replace("_", "-"): value for name, value in headers.items()}
        status, reply = self.request(method, f"/{self.home}/{key}", body, None, named)
        equal(status // 100, 2, f"the status of {method} {key} ({reply[:300]!r})")
        return reply

    def keys(self) -> list[str]:
        """Returns the first thousand keys of the home."""
        listing = self.request("GET", f"/{self.home}", query={"list-type": "2", "encoding-type": "url"})[1].decode()
        return [unquote(key.replace("+", " ")) for key in re.findall("<Key>(.*?)</Key>", listing)]

    def app_password(self, name: str = "laptop") -> str:
        """Makes an app password."""
        return str(self.call("POST", "account/app-passwords", name=name)["password"])

    def share(self, key: str, other: Person, access: str) -> Document:
        """Shares a file or folder of the home."""
        return self.call("PUT", "files/shares", bucket=self.home, key=key, name=other.name, access=access)


class Site:
    """A deployment with a WebDAV listener."""

    def __init__(self, folder: pathlib.Path, ends: contextlib.ExitStack, shared: bool = False):
        self.folder, self.ends, self.numbers = folder, ends, itertools.count(1)
        self.place, self.port = Place(folder / "site", ends, shared), holdall.free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.server = self.place.server
        self.server.settings |= {"HOLDALL_WEBDAV_ADDRESS": f"127.0.0.1:{self.port}"}
        # With days of one second, the chunks of an upload would expire during a few restarts.
        del self.server.settings["HOLDALL_LIFECYCLE_DAY"]
        self.server.start(120)

    def restart(self, failpoints: str = "") -> None:
        """Kills the server, and starts it again."""
        self.server.kill()
        self.server.settings.pop("HOLDALL_FAILPOINTS", None)
        self.server.settings |= {"HOLDALL_FAILPOINTS": failpoints} if failpoints else {}
        self.server.start(120)

    def administer(self, method: str, name: str, /, **document: object) -> Document:
        """Sends a call of the console as the root user."""
        return call(self.place, ROOT, method, name, document)

    def visit(self, name: str, /, **document: object) -> Document:
        """Sends a call of the console that needs no session."""
        return dict(json.loads(Dav(self.place.console_port, "", "").send("POST", f"/-/api/{name}", json.dumps(document)).body))

    def person(self, quota: int = 10**10) -> Person:
        """Registers a person."""
        name = f"ann{next(self.numbers)}"
        code = self.administer("POST", "invitations", name=name, home=True, quota=quota)["code"]
        return Person(self, name, self.visit("register", code=code, password=PASSWORD))

    def team(self, name: str, *members: Person) -> str:
        """Creates a team folder, and returns its bucket."""
        bucket = self.administer("PUT", "files/teams", name=name, quota=None)["bucket"]
        for member in members:
            self.administer("PUT", "files/shares", bucket=bucket, key="", name=member.name, access="change")
        return str(bucket)


def program(name: str, **environment: str) -> Command:
    """Returns a client that must be installed."""
    if not shutil.which(name):
        raise Skipped(f"{name} is not installed")
    return Command(name, environment)


def litmus(url: str, login: str, secret: str) -> None:
    """Runs all five suites of litmus, which must pass without a warning."""
    shell = program("sh")
    output = shell("-c", 'cd "$HOME" && "$@"', "sh", program("litmus").program, url, login, secret)
    equal(re.findall(r"of (\d+) tests run: \1 passed", output), ["16", "13", "30", "41", "4"], output)
    equal(re.findall(".*(?:WARNING|SKIPPED).*", output), [], "warnings")


def main(part: str, shared: bool = False) -> None:
    """Runs the registered checks with one server. WEBDAV_ONLY chooses those with a text in their title."""
    for title, function in CHECKS:
        if os.environ.get("WEBDAV_ONLY", "") in title:
            checks.check(title)(function)
    with scratch() as (folder, ends):
        try:
            checks.main(f"webdav/{part}", Site(folder, ends, shared))
        except SystemExit as end:
            if end.code:
                raise  # The problems in the server's log are printed then.
