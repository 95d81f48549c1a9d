"""Concurrent small, large and multipart uploads, downloads, listings and deletions. Each reply is verified."""

import itertools
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from email.message import Message
from functools import partial

from checks import equal
from checks import random_bytes
from checks import true

from s3 import Client
from s3 import without_namespace

MIB = 1 << 20
BUCKET = "load"
# The size of the objects of each client that uploads in one request.
SIZES = [100] * 4 + [50_000] * 4 + [1_500_000] * 4 + [16 * MIB] * 2
PARTS = (5 * MIB, 5 * MIB, 100_000)
# The contents between which the key `shared` changes: one in the metadata, and one in a file.
SHARED = (random_bytes(1000), random_bytes(200_000))
ATTEMPTS = 5


class Load:
    """Twenty clients in a new bucket."""

    def __init__(self, connect: Callable[[], Client]):
        self.connect = connect
        self.counts: Counter[str] = Counter()
        self.lock = threading.Lock()

    def send(self, client: Client, method: str, key: str, expected: int = 200, body: bytes = b"", **query: str) -> tuple[Message, bytes]:
        """Returns the headers and the body of a reply. Only `SlowDown` is a reason for another attempt."""
        for _ in range(ATTEMPTS):
            status, headers, reply = client.request(method, f"/{BUCKET}/{key}", query, body, {"x-amz-content-sha256": "UNSIGNED-PAYLOAD"})
            is_slowed = status == 503 and b"<Code>SlowDown<" in reply
            with self.lock:
                self.counts.update(requests=1, slowed=int(is_slowed), sent=len(body), received=len(reply))
            if not is_slowed:
                break
            time.sleep(float(headers.get("Retry-After", 1)))
        true(status == expected, f"{method} {key} {query}: expected {expected}, got {status} {reply[:300]!r}")
        return headers, reply

    def listing(self, client: Client, prefix: str) -> list[tuple[str, int]]:
        page = without_namespace(self.send(client, "GET", "", prefix=prefix)[1])
        return [(entry.findtext("Key"), int(entry.findtext("Size"))) for entry in page.iter("Contents")]

    def verify_and_delete(self, client: Client, key: str, content: bytes) -> None:
        true(self.send(client, "GET", key)[1] == content, f"{key} has another content")
        equal(self.listing(client, key), [(key, len(content))], "the listing")
        self.send(client, "DELETE", key, 204)
        self.send(client, "GET", key, 404)

    def single(self, size: int, client: Client, key: str) -> None:
        content = random_bytes(size, key)
        self.send(client, "PUT", key, body=content)
        self.verify_and_delete(client, key, content)

    def multipart(self, client: Client, key: str) -> None:
        upload = without_namespace(self.send(client, "POST", key, uploads="")[1]).findtext("UploadId")
        parts, document = [random_bytes(size, f"{key}/{number}") for number, size in enumerate(PARTS)], ""
        for number, part in enumerate(parts, 1):
            headers, _ = self.send(client, "PUT", key, body=part, uploadId=upload, partNumber=str(number))
            document += f"<Part><PartNumber>{number}</PartNumber><ETag>{headers['ETag']}</ETag></Part>"
        self.send(client, "POST", key, body=f"<CompleteMultipartUpload>{document}</CompleteMultipartUpload>".encode(), uploadId=upload)
        self.verify_and_delete(client, key, b"".join(parts))

    def overwrite(self, client: Client, _: str) -> None:
        for content in SHARED:
            self.send(client, "PUT", "shared", body=content)

    def read(self, client: Client, _: str) -> None:
        true(self.send(client, "GET", "shared")[1] in SHARED, "the overwritten key has a content that nobody has written")
        true("shared" in dict(self.listing(client, "")), "the listing lacks the overwritten key")

    def run(self, seconds: float) -> str:
        """Returns a summary. Each client completes one round, however slow the machine is, and begins further ones for `seconds`."""
        self.send(self.connect(), "PUT", "")
        self.overwrite(self.connect(), "")
        end = time.monotonic() + seconds

        def repeat(number: int, work: Callable[[Client, str], None]) -> None:
            client = self.connect()
            for turn in itertools.count():
                work(client, f"{number}/{turn}")
                if time.monotonic() >= end:
                    return

        works = [*(partial(self.single, size) for size in SIZES), *[self.multipart] * 3, self.overwrite, self.read, self.read]
        with ThreadPoolExecutor(len(works)) as clients:
            list(clients.map(repeat, itertools.count(), works))
        equal(self.listing(self.connect(), ""), [("shared", len(SHARED[-1]))], "the remaining objects")
        counts = self.counts
        return f"{counts['requests']} requests, {counts['slowed']} SlowDown, {counts['sent'] // MIB} MiB up, {counts['received'] // MIB} MiB down"
