"""The client and the workloads of disks.py.

`holdall bench` runs for a given time, and reads objects in any order and repeatedly. Counts at the disks need an exact number of
objects, and each of them read once. This client has one thread, and neither hashes nor copies the bodies that it sends.
"""

import base64
import dataclasses
import functools
import hashlib
import hmac
import math
import random
import re
import select
import socket
import time
from collections.abc import Callable
from collections.abc import Generator
from collections.abc import Iterable
from collections.abc import Iterator

import server as holdall

BUCKET = "disks"
CONNECTIONS = 16
OBJECT_BYTES_MAX = 16 << 20
# Bodies begin at different places in this many random bytes, which is more than the window of any compression in a server.
POOL_BYTES = 64 << 20
ATTEMPTS = 5
SILENCE_SECONDS = 120
LENGTH = re.compile(rb"\r\ncontent-length: *(\d+)")
# The sizes of the mixed workload are log-normal, with a mean of about 115 KiB.
MEDIAN_BYTES, SIGMA = 32 << 10, 1.6


@functools.cache
def pool() -> bytes:
    """Returns the random bytes of which all bodies are slices."""
    return random.Random(1).randbytes(POOL_BYTES + OBJECT_BYTES_MAX)


def offset_of(content: int) -> int:
    """Returns the place of a body in the pool. Neighbours are far apart."""
    return content * 41_475_559 % POOL_BYTES


def key_of(number: int) -> str:
    """Returns the key of an object. A prefix has a thousand of them."""
    return f"{number // 1000:06}/{number:09}"


@dataclasses.dataclass(slots=True)
class Request:
    """A request, and the content that a GET must return as (offset in the pool, size)."""

    method: str
    path: str
    query: str = ""
    body: bytes | memoryview = b""
    headers: str = ""
    expected: tuple[int, int] | None = None


def put(number: int, size: int, content: int) -> Request:
    """Returns the request that writes an object."""
    offset = offset_of(content)
    return Request("PUT", f"/{BUCKET}/{key_of(number)}", body=memoryview(pool())[offset:offset + size])


def get(number: int, size: int, content: int) -> Request:
    """Returns the request that reads and verifies an object."""
    return Request("GET", f"/{BUCKET}/{key_of(number)}", expected=(offset_of(content), size))


def delete_all(numbers: list[int]) -> Iterator[Request]:
    """Yields the requests that delete these objects."""
    for first in range(0, len(numbers), 250):
        objects = "".join(f"<Object><Key>{key_of(number)}</Key></Object>" for number in numbers[first:first + 250])
        body = f"<Delete><Quiet>true</Quiet>{objects}</Delete>".encode()
        digest = base64.b64encode(hashlib.md5(body).digest()).decode()
        yield Request("POST", f"/{BUCKET}", "delete=", body, f"content-md5: {digest}\r\n")


@functools.lru_cache(maxsize=1)
def signing(second: int) -> tuple[str, str, bytes]:
    """Returns the time stamp, the scope and the key of the signatures in one second."""
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(second))
    scope, key = f"{stamp[:8]}/us-east-1/s3/aws4_request", f"AWS4{holdall.SECRET_KEY}".encode()
    for piece in scope.split("/"):
        key = hmac.digest(key, piece.encode(), "sha256")
    return stamp, scope, key


def head_of(request: Request, port: int) -> bytes:
    """Returns the signed head of a request."""
    stamp, scope, key = signing(int(time.time()))
    names = "host;x-amz-content-sha256;x-amz-date"
    canonical = (f"{request.method}\n{request.path}\n{request.query}\nhost:127.0.0.1:{port}\n"
                 f"x-amz-content-sha256:UNSIGNED-PAYLOAD\nx-amz-date:{stamp}\n\n{names}\nUNSIGNED-PAYLOAD")
    text = f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
    return (f"{request.method} {request.path}{'?' if request.query else ''}{request.query} HTTP/1.1\r\n"
            f"host: 127.0.0.1:{port}\r\nx-amz-content-sha256: UNSIGNED-PAYLOAD\r\nx-amz-date: {stamp}\r\n"
            f"authorization: AWS4-HMAC-SHA256 Credential={holdall.ACCESS_KEY}/{scope}, SignedHeaders={names}, "
            f"Signature={hmac.digest(key, text.encode(), 'sha256').hex()}\r\n"
            f"content-length: {len(request.body)}\r\n{request.headers}\r\n").encode()


class Connection:
    """A persistent connection. Its generators yield the event of poll for which they wait."""

    def __init__(self, port: int) -> None:
        self.port = port
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setblocking(False)
        self.buffer = bytearray(256 << 10)
        self.filled = 0

    def _receive(self) -> Generator[int]:
        yield select.POLLIN
        if self.filled == len(self.buffer):
            self.buffer = self.buffer + bytes(len(self.buffer))
        count = self.socket.recv_into(memoryview(self.buffer)[self.filled:])
        if not count:
            raise ConnectionError(f"the server has closed a connection after {bytes(self.buffer[:min(self.filled, 300)])!r}")
        self.filled += count

    def exchange(self, request: Request) -> Generator[int, None, tuple[int, memoryview]]:
        """Returns the status and the body of the reply. A chunked body, as of a listing, keeps its framing."""
        head, body = head_of(request, self.port), memoryview(request.body)
        sent = self.socket.sendmsg([head, body])
        while sent < len(head) + len(body):
            yield select.POLLOUT
            sent += self.socket.sendmsg([head[sent:], body[max(sent - len(head), 0):]])
        self.filled = 0
        while (end := self.buffer.find(b"\r\n\r\n", 0, self.filled)) < 0:
            yield from self._receive()
        reply, begin = self.buffer[:end].lower(), end + 4
        if length := LENGTH.search(reply):
            while self.filled < begin + int(length[1]):
                yield from self._receive()
        elif b"\r\ntransfer-encoding: chunked" in reply:
            while not self.buffer.endswith(b"\r\n0\r\n\r\n", end, self.filled):
                yield from self._receive()
        return int(reply[9:12]), memoryview(self.buffer)[begin:self.filled]


class Load:
    """Sends requests on all connections, and checks the replies. It calls `tick` about once in a second."""

    def __init__(self, port: int, tick: Callable[[], None]) -> None:
        self.port, self.tick = port, tick
        self.retries = 0
        pool()

    def _work(self, connection: Connection, requests: Iterable[Request]) -> Iterator[int]:
        for request in requests:
            for attempt in range(1, ATTEMPTS + 1):
                status, body = yield from connection.exchange(request)
                if status < 500 or attempt == ATTEMPTS:
                    break
                self.retries += 1
            if status >= 300 or (request.method == "POST" and b"<Error>" in bytes(body)):
                raise AssertionError(f"{request.method} {request.path}: {status} {bytes(body[:300])!r}")
            if request.expected and not (len(body) == request.expected[1] and pool().startswith(body, request.expected[0])):
                raise AssertionError(f"{request.path} has wrong content")

    def share(self, requests: Iterator[Request]) -> float:
        """Sends each request on the next free connection, and returns the seconds for all."""
        return self.run([requests] * CONNECTIONS)

    def run(self, sources: list[Iterator[Request]]) -> float:
        """Gives each source a connection, and returns the seconds until all have ended. A source resumes after its reply."""
        connections, poll = [Connection(self.port) for _ in sources], select.poll()
        workers = {one.socket.fileno(): self._work(one, source) for one, source in zip(connections, sources)}
        ready = list(workers)
        begun = ticked = time.monotonic()
        try:
            while True:
                for number in ready:
                    poll.register(number, (event := next(workers[number], 0)))
                    if not event:
                        poll.unregister(number)
                        del workers[number]
                if not workers:
                    return time.monotonic() - begun
                if time.monotonic() > ticked + 1:
                    self.tick()
                    ticked = time.monotonic()
                if not (ready := [number for number, _ in poll.poll(SILENCE_SECONDS * 1000)]):
                    raise TimeoutError(f"no reply for {SILENCE_SECONDS} s")
        finally:
            for connection in connections:
                connection.socket.close()


class Population:
    """The objects of the mixed workload. No two requests use the same object at once, so every read has one right answer."""

    def __init__(self, wanted_bytes: int) -> None:
        self.wanted_bytes, self.live_bytes = wanted_bytes, 0
        self.random = random.Random(2)
        # Size and content of the objects that no request uses.
        self.idle: dict[int, tuple[int, int]] = {}
        # Their numbers, for a random choice. The numbers of deleted objects are removed when they are drawn.
        self.numbers: list[int] = []
        self.busy: set[int] = set()
        self.oldest = self.created = self.written = 0
        # Seconds of the requests, and of the listings among them.
        self.latencies: list[float] = []
        self.list_latencies: list[float] = []

    def _take(self, is_oldest: bool = False) -> int:
        while self.oldest not in self.idle and self.oldest not in self.busy:
            self.oldest += 1
        number = self.oldest if is_oldest else -1
        while number not in self.idle:
            index = self.random.randrange(len(self.numbers))
            number = self.numbers[index]
            if number not in self.idle and number not in self.busy:
                self.numbers[index] = self.numbers[-1]
                self.numbers.pop()
        return number

    def _use(self, number: int, request: Request, after: tuple[int, int] | None) -> Iterator[Request]:
        self.live_bytes += (after[0] if after else 0) - self.idle.pop(number, (0, 0))[0]
        self.busy.add(number)
        yield request
        self.busy.remove(number)
        if after:
            self.idle[number] = after

    def _write(self, number: int) -> Iterator[Request]:
        size = min(round(self.random.lognormvariate(math.log(MEDIAN_BYTES), SIGMA)), OBJECT_BYTES_MAX)
        self.written += 1
        return self._use(number, put(number, size, self.written), (size, self.written))

    def _create(self) -> Iterator[Request]:
        self.numbers.append(self.created)
        self.created += 1
        return self._write(self.created - 1)

    def fill(self) -> Iterator[Request]:
        """Yields writes until the wanted amount is stored."""
        while self.live_bytes < self.wanted_bytes:
            yield from self._create()

    def mix(self, end: float) -> Iterator[Request]:
        """Yields the mixed requests of one connection, until this monotonic time."""
        while (begun := time.monotonic()) < end:
            draw, is_from_start = self.random.random(), self.random.random() < 0.5
            if not self.idle or (draw < 0.4 and self.live_bytes < self.wanted_bytes):
                yield from self._create()
            elif draw < 0.4:
                number = self._take(is_from_start)
                yield from self._use(number, Request("DELETE", f"/{BUCKET}/{key_of(number)}"), None)
            elif draw < 0.6:
                yield from self._write(self._take())
            elif draw < 0.95:
                number = self._take()
                yield from self._use(number, get(number, *self.idle[number]), self.idle[number])
            else:
                prefix = "" if is_from_start else f"&prefix={key_of(self._take()).partition('/')[0]}%2F"
                yield Request("GET", f"/{BUCKET}", f"list-type=2&max-keys=100{prefix}")
                self.list_latencies.append(time.monotonic() - begun)
            self.latencies.append(time.monotonic() - begun)
