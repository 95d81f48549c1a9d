"""What the drills without a load share: their result lines, and objects with known contents."""

import contextlib
import os
import time
import traceback
from collections.abc import Iterable
from collections.abc import Iterator

from ground import Unavailable
from outcome import Outcome

from s3 import Client

BUCKET = "known"
# Above the inline limit, so that the object has a part.
PART_BYTES = 9000


@contextlib.contextmanager
def reported(outcome: Outcome) -> Iterator[Outcome]:
    """Records an exception in the outcome, and prints the result."""
    begun = time.monotonic()
    try:
        yield outcome
    except Unavailable as reason:
        outcome.not_run = str(reason)
    except Exception as reason:  # the other drills are still tried
        outcome.fail(f"{type(reason).__name__}: {reason}")
        frames = traceback.extract_tb(reason.__traceback__)[1:]
        outcome.log = "in " + " > ".join(f"{os.path.basename(frame.filename)}:{frame.lineno}" for frame in frames)
    outcome.seconds = time.monotonic() - begun
    print(outcome.line(), flush=True)
    for text in [*outcome.faults[:10], outcome.log]:
        for line in text.splitlines():
            print(f"        | {line[:1200]}", flush=True)


def expect(condition: object, otherwise: str) -> None:
    """Ends the drill with this message if the condition does not hold."""
    if not condition:
        raise AssertionError(otherwise)


def status_of(client: Client, method: str, key: str, body: bytes = b"") -> int:
    """Sends a request for an object, or for the bucket if the key is empty, on a new connection."""
    with contextlib.closing(client.connection):
        return int(client.request(method, f"/{BUCKET}/{key}".rstrip("/"), body=body)[0])


class Objects:
    """The objects that the bucket must have."""

    def __init__(self, outcome: Outcome, contents: dict[str, bytes] | None = None):
        self.outcome = outcome
        self.contents = contents or {}

    def snapshot(self) -> Objects:
        """Returns the present state, which later changes leave alone."""
        return Objects(self.outcome, dict(self.contents))

    def put(self, client: Client, prefix: str, count: int, size: int = PART_BYTES) -> list[str]:
        """Writes objects with random contents, and returns their keys."""
        keys = [f"{prefix}-{number}" for number in range(count)]
        for key in keys:
            content = os.urandom(size)
            status = status_of(client, "PUT", key, content)
            expect(status == 200, f"PUT {key}: {status}")
            self.contents[key] = content
            self.outcome.acknowledged += 1
        return keys

    def delete(self, client: Client, keys: Iterable[str]) -> None:
        """Deletes objects."""
        for key in keys:
            status = status_of(client, "DELETE", key)
            expect(status == 204, f"DELETE {key}: {status}")
            del self.contents[key]
            self.outcome.acknowledged += 1

    def verify(self, client: Client) -> None:
        """Checks that the bucket has exactly these objects."""
        with contextlib.closing(client.connection):
            listed = {key for key, *_ in client.list(BUCKET)}
            lost = [key for key, content in self.contents.items() if client.request("GET", f"/{BUCKET}/{key}")[2] != content]
        self.outcome.lost += len(lost)
        expect(not lost, f"{len(lost)} of {len(self.contents)} objects are missing or different: {lost[:5]}")
        expect(listed == set(self.contents), f"the listing differs in {sorted(listed ^ set(self.contents))[:5]}")
