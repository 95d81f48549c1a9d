"""Signs requests in headers, queries and forms, and sends them as a client that accepts an early reply."""

import base64
import contextlib
import dataclasses
import enum
import functools
import hashlib
import hmac
import http.client
import json
import re
import select
import socket
import threading
import time
from collections.abc import Mapping
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

KIB = 1 << 10
MIB = 1 << 20
ALGORITHM = "AWS4-HMAC-SHA256"
UNSIGNED = "UNSIGNED-PAYLOAD"
BOUNDARY = "route-costs"

# Seconds for which a connection holds back its last byte, until the others have sent their bodies.
HOLD_SECONDS = 0.5

# Finds the error code in XML, in JSON, and in the event stream of Select.
ERROR_CODE = re.compile(rb'<Code>(\w+)</Code>|"[cC]ode": ?"([\w-]+)"|:error-code\x07..(\w+)', re.DOTALL)

Pairs = Sequence[tuple[str, str]]


class Listener(enum.Enum):
    """A listener of the server."""

    S3 = enum.auto()
    CONSOLE = enum.auto()
    ADMIN = enum.auto()


@dataclasses.dataclass(frozen=True)
class Key:
    """Temporary credentials."""

    id: str
    secret: str
    token: str


@dataclasses.dataclass(frozen=True)
class Request:
    """A request before it is signed."""

    method: str
    path: str
    query: Pairs = ()
    headers: Mapping[str, str] = dataclasses.field(default_factory=dict)
    # A list repeats one block, so that a large body needs little memory. The signature does not cover it.
    body: bytes | list[bytes] = b""
    listener: Listener = Listener.S3
    service: str = "s3"
    is_presigned: bool = False
    # With fields, the request is a POST form and the body is its file.
    fields: Mapping[str, str] | None = None


@dataclasses.dataclass(frozen=True)
class Message:
    """The bytes of a signed request."""

    port: int
    method: str
    pieces: list[bytes]


@dataclasses.dataclass(frozen=True)
class Reply:
    """The result of a request. The status is 0 if no reply arrived."""

    status: int
    body: bytes = b""
    etag: str = ""
    # `closed`: the server closed before it had the request. `cut`: it closed later. `left`: the client stopped waiting.
    ending: str = ""

    @property
    def code(self) -> str:
        """Returns the error code, or an empty text."""
        found = ERROR_CODE.search(self.body)
        return found[found.lastindex or 0].decode() if found else ""

    def element(self, name: str) -> str:
        """Returns the text of the first XML element with this name, or an empty text."""
        found = re.search(f"<{name}>(.*?)</{name}>", self.body.decode())
        return found[1] if found else ""

    def __str__(self) -> str:
        return " ".join(word for word in (str(self.status or ""), self.code, self.ending) if word)


class Signer:
    """Computes signatures of version 4 for one moment."""

    def __init__(self, key: Key, service: str) -> None:
        self.key = key
        self.stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        self.scope = f"{self.stamp[:8]}/us-east-1/{service}/aws4_request"
        self.credential = f"{key.id}/{self.scope}"

    def of_text(self, text: str) -> str:
        """Returns the signature of a text."""
        secret = f"AWS4{self.key.secret}".encode()
        for step in (*self.scope.split("/"), text):
            secret = hmac.digest(secret, step.encode(), "sha256")
        return secret.hex()

    def of_request(self, request: Request, query: str, headers: Mapping[str, str], digest: str) -> str:
        """Returns the signature of a request."""
        names = sorted(headers)
        lines = [f"{name}:{headers[name]}" for name in names]
        canonical = "\n".join([request.method, quote(request.path), query, *lines, "", ";".join(names), digest])
        return self.of_text("\n".join([ALGORITHM, self.stamp, self.scope, hashlib.sha256(canonical.encode()).hexdigest()]))

    def parameters(self) -> dict[str, str]:
        """Returns the values that both presigned URLs and forms carry."""
        return {
            "X-Amz-Algorithm": ALGORITHM,
            "X-Amz-Credential": self.credential,
            "X-Amz-Date": self.stamp,
            "X-Amz-Security-Token": self.key.token,
        }


@functools.lru_cache(maxsize=4096)
def encoded_pair(pair: tuple[str, str]) -> tuple[str, str]:
    """Returns a parameter with percent-encoding. Most cases share their parameters."""
    return quote(pair[0], safe=""), quote(pair[1], safe="")


@functools.lru_cache(maxsize=8)
def sha256(body: bytes) -> str:
    """Returns the digest of a body. Most cases share their bodies."""
    return hashlib.sha256(body).hexdigest()


def encoded(query: Pairs) -> str:
    """Returns a query in its canonical form."""
    return "&".join(map("=".join, sorted(map(encoded_pair, query))))


def sign_headers(request: Request, signer: Signer, query: str, headers: Mapping[str, str]) -> dict[str, str]:
    """Returns the headers with a signature."""
    digest = sha256(request.body) if isinstance(request.body, bytes) else UNSIGNED
    signed = {"x-amz-content-sha256": digest, "x-amz-date": signer.stamp, "x-amz-security-token": signer.key.token, **headers}
    signature = signer.of_request(request, query, signed, signed["x-amz-content-sha256"])
    proof = f"Credential={signer.credential}, SignedHeaders={';'.join(sorted(signed))}, Signature={signature}"
    return {**signed, "authorization": f"{ALGORITHM} {proof}"}


def sign_query(request: Request, signer: Signer, host: str) -> str:
    """Returns the query with a signature."""
    query = encoded([*request.query, *signer.parameters().items(), ("X-Amz-Expires", "600"), ("X-Amz-SignedHeaders", "host")])
    return f"{query}&X-Amz-Signature={signer.of_request(request, query, {'host': host}, UNSIGNED)}"


def sign_fields(fields: Mapping[str, str], signer: Signer, bucket: str) -> dict[str, str]:
    """Returns the fields of a form with a policy that allows them, and with its signature."""
    signed = {**fields, **{name.lower(): value for name, value in signer.parameters().items()}}
    conditions = [["starts-with", f"${name}", ""] for name in signed if not name.startswith("x-ignore-")]
    end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 600))
    policy = base64.b64encode(json.dumps({"expiration": end, "conditions": [{"bucket": bucket}, *conditions]}).encode()).decode()
    return {**signed, "policy": policy, "x-amz-signature": signer.of_text(policy)}


def form_body(fields: Mapping[str, str], file: list[bytes]) -> list[bytes]:
    """Returns the body of a form. The field `filename` becomes the name of the file."""
    start = f"--{BOUNDARY}\r\nContent-Disposition: form-data; name="
    before = "".join(f'{start}"{name}"\r\n\r\n{value}\r\n' for name, value in fields.items() if name != "filename")
    before += f'{start}"file"; filename="{fields.get("filename", "file")}"\r\n\r\n'
    return [before.encode(), *file, f"\r\n--{BOUNDARY}--\r\n".encode()]


def sign(request: Request, key: Key | None, port: int) -> Message:
    """Returns the bytes of a request. Without a key, it is anonymous."""
    signer = Signer(key, request.service) if key else None
    query, headers = encoded(request.query), {"host": f"127.0.0.1:{port}", **request.headers}
    body = [request.body] if isinstance(request.body, bytes) else request.body
    if request.fields is not None:
        fields = {name: value for name, value in request.fields.items() if name != "filename"}
        body = form_body({**request.fields, **(sign_fields(fields, signer, request.path[1:]) if signer else {})}, body)
        headers["content-type"] = f"multipart/form-data; boundary={BOUNDARY}"
    elif signer and request.is_presigned:
        query = sign_query(request, signer, headers["host"])
    elif signer:
        headers = sign_headers(request, signer, query, headers)
    headers["content-length"] = str(sum(map(len, body)))
    line = f"{request.method} {quote(request.path)}{'?' if query else ''}{query} HTTP/1.1"
    head = "\r\n".join([line, *(f"{name}: {value}" for name, value in headers.items()), "", ""])
    return Message(port, request.method, [head.encode(), *filter(None, body)])


def write(connection: socket.socket, pieces: Sequence[bytes | memoryview], deadline: float) -> bool:
    """Sends until the server replies or closes. Returns whether it has sent everything."""
    for piece in pieces:
        rest = memoryview(piece)
        while rest:
            readable, writable, _ = select.select([connection], [connection], [], max(0, deadline - time.monotonic()))
            if readable or not writable:
                return False
            try:
                rest = rest[connection.send(rest) :]
            except ConnectionError:
                return False
    return True


def read(connection: socket.socket, method: str, deadline: float, is_sent: bool) -> Reply:
    """Reads a reply. Of a long body, it keeps the beginning and the end."""
    status, etag, first, last, ending = 0, "", b"", b"", ""
    with http.client.HTTPResponse(connection, method=method) as response:
        try:
            connection.settimeout(max(0.01, deadline - time.monotonic()))
            response.begin()
            status, etag, first = response.status, response.getheader("etag", ""), response.read(8 * KIB)
            while time.monotonic() < deadline and (piece := response.read(256 * KIB)):
                last = (last + piece[-KIB:])[-KIB:]
            ending = "left" if not response.isclosed() and method != "HEAD" else "cut" if response.length else ""
        except TimeoutError:
            ending = "left"
        except (OSError, http.client.HTTPException):
            ending = "cut" if is_sent else "closed"
    return Reply(status, first + last, etag, ending)


def exchange(message: Message, patience: float, together: threading.Barrier | None = None) -> Reply:
    """Sends a request on a new connection, and returns the reply."""
    deadline = time.monotonic() + patience
    try:
        connection = socket.create_connection(("127.0.0.1", message.port), patience)
    except OSError:
        return Reply(0, ending="cut")
    with connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        end = memoryview(message.pieces[-1])
        is_sent = write(connection, [*message.pieces[:-1], end[:-1]], deadline)
        if together:
            with contextlib.suppress(threading.BrokenBarrierError):
                together.wait(HOLD_SECONDS)
        is_sent = is_sent and write(connection, [end[-1:]], deadline)
        return read(connection, message.method, deadline, is_sent)


def exchange_all(messages: Sequence[Message], patience: float) -> list[Reply]:
    """Sends requests at once. They end together, so a server that buffers bodies holds all of them at one time."""
    together = threading.Barrier(len(messages))
    with ThreadPoolExecutor(len(messages)) as threads:
        return list(threads.map(lambda message: exchange(message, patience, together), messages))
