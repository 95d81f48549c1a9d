"""The people, links and objects that the cases use. The scene creates most of them when a case first needs them."""

import dataclasses
import functools
import gzip
import itertools
import json
import random
from collections.abc import Iterable
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import quote
from urllib.parse import urlencode

from wire import KIB
from wire import MIB
from wire import Key
from wire import Listener
from wire import Pairs
from wire import Reply
from wire import Request
from wire import exchange
from wire import sign

USER = "ann"
STRANGER = "unsigned"
PASSWORD = "Tulip-Garden-41-" * 8
LINK_PASSWORD = "p" * KIB
BLOCK = random.Random(0).randbytes(MIB)

# A body of this size shows whether the server streams. The real limit of 5 GiB would only take longer.
LARGE = [BLOCK] * 256

# Entries of a full page of a listing.
PAGE = 1000

# The download link gives this folder, and the upload link the other.
SHARED = "shared/"
INBOX = "inbox/"

TAGS = {str(number).ljust(128, "k"): "v" * 256 for number in range(10)}

# The most that an object can store: 2 KiB of metadata, ten tags, and other headers up to 8 KiB in all. XML must escape `&`.
ATTRIBUTES = {"x-amz-meta-m": "&" * (2 * KIB - 16), "x-amz-tagging": urlencode(TAGS), "cache-control": "&" * 500}


def longest_key(start: str) -> str:
    """Returns a key of 1,024 bytes that grows in XML and in URLs."""
    return start.ljust(KIB, "&")


def call(method: str, name: str, document: object = None, query: Pairs = ()) -> Request:
    """Returns a call of the console."""
    body = b"" if document is None else json.dumps(document, separators=(",", ":")).encode()
    return Request(method, f"/-/api/{name}", query, {"content-type": "application/json"}, body, Listener.CONSOLE)


def action(service: str, name: str, form: str = "") -> Request:
    """Returns a request of IAM or STS. The form is already encoded."""
    body = f"Action={name}&{form}".rstrip("&").encode()
    return Request("POST", "/", (), {"content-type": "application/x-www-form-urlencoded"}, body, service=service)


@dataclasses.dataclass(frozen=True)
class Person:
    """A registered user with a session of the console."""

    key: Key
    home: str


@dataclasses.dataclass(frozen=True)
class Upload:
    """An open multipart upload."""

    key: str
    id: str


class Scene:
    """The state on the server."""

    def __init__(self, ports: Mapping[Listener, int]) -> None:
        self.ports = ports
        self.numbers = itertools.count()
        self.has_many_links = False
        self.user = self.enter("register", {"name": USER})
        self.home = self.user.home
        self.small = self.put(f"{SHARED}small", BLOCK[: 4 * KIB])
        self.download_link = self.link(SHARED)
        self.upload_link = self.link(INBOX, access="upload")
        self.callers = {
            "user": self.user.key,
            "download link": self.visit(self.download_link),
            "upload link": self.visit(self.upload_link),
            STRANGER: None,
        }

    def send(self, request: Request, key: Key | None) -> Reply:
        """Sends a request that the program does not measure."""
        return exchange(sign(request, key, self.ports[request.listener]), patience=120)

    def need(self, request: Request, key: Key | None) -> Reply:
        """Sends a request that must succeed."""
        reply = self.send(request, key)
        if not 200 <= reply.status < 300:
            raise AssertionError(f"the preparation failed: {request.method} {request.path[:80]}: {reply} {reply.body[:300]!r}")
        return reply

    def fill(self, requests: Iterable[Request]) -> None:
        """Sends many requests of the user. A limit may refuse all but the first, because the cases only need as many as fit."""
        first, *others = requests
        self.need(first, self.user.key)
        with ThreadPoolExecutor(8) as threads:
            list(threads.map(lambda request: self.send(request, self.user.key), others))

    def enter(self, name: str, document: Mapping[str, str]) -> Person:
        """Registers a person or signs one in."""
        given = json.loads(self.need(call("POST", name, {**document, "password": PASSWORD}), None).body)
        return Person(Key(given["access_key"], given["secret_key"], given["session_token"]), given["home"])

    def link(self, key: str, **settings: object) -> dict[str, Any]:
        """Creates a share link of the user."""
        request = call("POST", "share-links", {"bucket": self.home, "key": key, "access": "read", **settings})
        link: dict[str, Any] = json.loads(self.need(request, self.user.key).body)
        return link

    def visit(self, link: Mapping[str, Any]) -> Key:
        """Opens a link, and returns the credentials of the visitor."""
        given = json.loads(self.need(call("POST", "share-links-open", {"token": link["token"]}), None).body)["credentials"]
        return Key(given["id"], given["secret"], given["token"])

    def path(self, key: str) -> str:
        """Returns the path of an object in the home folder."""
        return f"/{self.home}/{key}"

    def new_key(self) -> str:
        """Returns an unused key that the visitor of the upload link may write."""
        return f"{INBOX}{next(self.numbers)}"

    def put(self, key: str, body: bytes | list[bytes]) -> str:
        """Stores an object, and returns its key."""
        self.need(Request("PUT", self.path(key), body=body), self.user.key)
        return key

    def new_upload(self) -> Upload:
        """Starts a multipart upload."""
        key = self.new_key()
        return Upload(key, self.need(Request("POST", self.path(key), [("uploads", "")]), self.user.key).element("UploadId"))

    def part(self, upload: Upload, number: int, body: bytes | list[bytes] = b"", source: str = "") -> Request:
        """Returns the request that uploads or copies a part."""
        query = [("uploadId", upload.id), ("partNumber", str(number))]
        return Request(
            "PUT", self.path(upload.key), query, {"x-amz-copy-source": quote(self.path(source))} if source else {}, body
        )

    def upload_with_parts(self, count: int) -> Upload:
        """Starts an upload with tiny parts."""
        upload = self.new_upload()
        self.fill(self.part(upload, number + 1, b"x") for number in range(count))
        return upload

    def access_key(self) -> str:
        """Returns the id of a permanent access key of the user."""
        listed = self.need(action("iam", "ListAccessKeys"), self.user.key).element("AccessKeyId")
        return listed or self.need(action("iam", "CreateAccessKey"), self.user.key).element("AccessKeyId")

    def spare_session(self) -> Key:
        """Returns a new session of another user, for the routes that end sessions."""
        return self.enter("sign-in", {"user": self.spare_user}).key

    @functools.cached_property
    def spare_user(self) -> str:
        """Returns the name of a user whom no link and no other case needs."""
        self.enter("register", {"name": "sam"})
        return "sam"

    @functools.cached_property
    def medium(self) -> str:
        """Returns the key of an object of 10 MiB."""
        return self.put(f"{SHARED}medium", [BLOCK] * 10)

    @functools.cached_property
    def large(self) -> str:
        """Returns the key of the large object."""
        return self.put(f"{SHARED}large", LARGE)

    @functools.cached_property
    def appended(self) -> str:
        """Returns the key of an object that consists of 250 parts. The limit of 10,000 would take too long."""
        key = self.put(f"{SHARED}appended", b"x")
        for offset in range(1, 250):
            self.need(Request("PUT", self.path(key), (), {"x-amz-write-offset-bytes": str(offset)}, b"x"), self.user.key)
        return key

    @functools.cached_property
    def crowd(self) -> str:
        """Returns a folder with a page of objects, which have the longest keys and the most attributes."""
        folder = f"{SHARED}crowd/"
        self.fill(Request("PUT", self.path(longest_key(f"{folder}{number}")), (), ATTRIBUTES, b"x") for number in range(PAGE))
        return folder

    @functools.cached_property
    def open_uploads(self) -> str:
        """Returns a folder with a page of open uploads."""
        folder = f"{SHARED}open/"
        paths = [self.path(longest_key(f"{folder}{number}")) for number in range(PAGE)]
        self.fill(Request("POST", path, [("uploads", "")], ATTRIBUTES) for path in paths)
        return folder

    @functools.cached_property
    def upload(self) -> Upload:
        """Returns an upload that stays open."""
        return self.new_upload()

    @functools.cached_property
    def long_upload(self) -> Upload:
        """Returns an upload with a page of parts, which stays open."""
        return self.upload_with_parts(PAGE)

    @functools.cached_property
    def tables(self) -> dict[str, str]:
        """Returns the keys of the files for Select."""
        files = {
            "rows": b"".join(b"%d,name,12.5\n" % number for number in range(10_000)),
            "field": b"a" * 1_000_000 + b"\n",
            "columns": b"," * 1_000_000 + b"\n",
            "array": b'{"a":[' + b'{"b":0},' * 125_000 + b"0]}\n",
            "gzip": gzip.compress(b"a" * MIB) * 1024,
        }
        return {name: self.put(f"{SHARED}tables/{name}", content) for name, content in files.items()}

    @functools.cached_property
    def locked_link(self) -> dict[str, Any]:
        """Returns a link with the longest password."""
        return self.link(SHARED, password=LINK_PASSWORD, downloads_max=1_000_000)

    @functools.cached_property
    def tokens(self) -> dict[str, str]:
        """Returns the tokens of links to a file or a folder."""
        keys = {"medium": self.medium, "large": self.large, "crowd": self.crowd}
        return {name: self.link(key)["token"] for name, key in keys.items()}

    def fill_links(self) -> None:
        """Creates links with the longest keys, once. The limit of 1,000 leaves room for other cases."""
        if not self.has_many_links:
            document = {"bucket": self.home, "key": longest_key(f"{self.crowd}0"), "access": "read"}
            self.fill([call("POST", "share-links", document)] * 850)
            self.has_many_links = True
