"""The record that clients keep of their writes. The drills compare servers with it, and never with each other."""

import base64
import dataclasses
import datetime
import hashlib
import random
import time
from collections.abc import Callable
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor

from checks import equal
from checks import md5
from versions import ask

from s3 import Client
from s3 import without_namespace

VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"

# Empty, inline, a part file, and several slices of a backup.
SIZES = [0, 700, 3000, 90_000, 300_000, 9_000_000]
KEYS = ["2026/cat.jpg", "2026/dog & <bird>.jpg", "2026/照片/雪.png", "2026/a//b", "2025/old.txt", "readme", "2026"]


@dataclasses.dataclass(frozen=True)
class Written:
    """An object as a client has written it."""

    digest: str
    colour: str | None = None


def moment() -> str:
    """Returns a time after all earlier changes, and before all later ones."""
    time.sleep(0.02)
    now = datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")
    time.sleep(0.02)
    return now


def with_md5(body: bytes) -> dict[str, str]:
    """Returns the header that requests with documents need."""
    return {"content-md5": base64.b64encode(hashlib.md5(body).digest()).decode()}


def in_parallel(connect: Callable[[], Client], items: list[str], work: Callable[[Client, str], object], threads: int = 8) -> None:
    """Calls `work` for each item, with one connection for each thread."""
    def some(first: int) -> None:
        client = connect()
        for item in items[first::threads]:
            work(client, item)
    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(some, range(threads)))


class Record:
    """The objects that a bucket must have."""

    def __init__(self, connect: Callable[[], Client], bucket: str = "photos"):
        self.connect, self.bucket = connect, bucket
        self.objects: dict[str, Written] = {}

    def copy(self) -> Record:
        """Returns the record as it is now."""
        copy = Record(self.connect, self.bucket)
        copy.objects = dict(self.objects)
        return copy

    def put(self, key: str, size: int, client: Client | None = None, headers: dict[str, str] | None = None) -> None:
        """Writes an object with new content."""
        body, colour = random.randbytes(size), random.choice(["red", "green", "blue"])
        ask(client or self.connect(), "PUT", f"/{self.bucket}/{key}", None, body, {"x-amz-meta-colour": colour, **(headers or {})})
        self.objects[key] = Written(md5(body), colour)

    def put_parts(self, key: str, headers: dict[str, str] | None = None) -> None:
        """Writes an object with two parts."""
        client, path, bodies, parts = self.connect(), f"/{self.bucket}/{key}", [random.randbytes(5 << 20), random.randbytes(900)], ""
        upload = without_namespace(ask(client, "POST", path, {"uploads": ""}, headers=headers)[1]).findtext("UploadId")
        for number, body in enumerate(bodies, 1):
            etag = ask(client, "PUT", path, {"partNumber": str(number), "uploadId": upload}, body)[0]["etag"]
            parts += f"<Part><PartNumber>{number}</PartNumber><ETag>{etag}</ETag></Part>"
        ask(client, "POST", path, {"uploadId": upload}, f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode())
        self.objects[key] = Written(md5(b"".join(bodies)))

    def fill(self) -> None:
        """Writes objects of all kinds."""
        for number, key in enumerate(KEYS):
            self.put(key, SIZES[(number + 3) % len(SIZES)])
        self.put("2026/secret", 200_000, headers={"x-amz-server-side-encryption": "AES256"})
        self.put_parts("2026/film")
        ask(self.connect(), "PUT", f"/{self.bucket}/copy", headers={"x-amz-copy-source": f"/{self.bucket}/2026/cat.jpg"})
        self.objects["copy"] = self.objects["2026/cat.jpg"]

    def put_many(self, keys: list[str], size: int = 600) -> None:
        """Writes many small objects."""
        in_parallel(self.connect, keys, lambda client, key: self.put(key, size, client))

    def delete(self, keys: Iterable[str], version: str = "") -> None:
        """Deletes objects in batches. With the version `null`, they are deleted permanently."""
        keys, client, element = list(keys), self.connect(), f"<VersionId>{version}</VersionId>" if version else ""
        for first in range(0, len(keys), 1000):
            names = (key.replace("&", "&amp;").replace("<", "&lt;") for key in keys[first:first + 1000])
            body = f"<Delete><Quiet>true</Quiet>{''.join(f'<Object><Key>{name}</Key>{element}</Object>' for name in names)}</Delete>".encode()
            equal(b"<Error>" in ask(client, "POST", f"/{self.bucket}", {"delete": ""}, body, with_md5(body))[1], False, "errors of a delete")
        for key in keys:
            del self.objects[key]

    def compare(self, connect: Callable[[], Client] | None = None, bucket: str = "") -> None:
        """Checks that a bucket has exactly these objects, and reads each."""
        connect, bucket = connect or self.connect, bucket or self.bucket
        listed = {key for key, _, _ in connect().list(bucket)}
        equal(sorted(listed ^ set(self.objects))[:8], [], f"keys of {bucket} that are missing or surplus")

        def read(client: Client, key: str) -> None:
            headers, body = ask(client, "GET", f"/{bucket}/{key}")
            equal(Written(md5(body), headers.get("x-amz-meta-colour")), self.objects[key], f"{bucket}/{key}")
        in_parallel(connect, sorted(listed), read)
