"""Measures how long a deployment takes no writes."""

import itertools
import os
import threading
import time
import typing
from collections.abc import Callable

from ledger import make_content
from load import BUCKET
from load import Load
from process import until

from s3 import Client
from s3 import Interrupted

# Seconds between two probes, which is the resolution of the measurement, and until a probe gives up.
INTERVAL, TIMEOUT = 0.25, 5.0
# So many successes in a row end an outage. They reach all servers.
IN_A_ROW = 12
# Above the inline limit, so that a probe needs the database and the part store.
SIZE = 8192


class Probes:
    """Starts a PUT at fixed intervals, each with a new key and a new connection. The ledger of the load gets all of them."""

    def __init__(self, load: Load, connect: Callable[[float], Client], prefix: str):
        self.load, self.connect, self.prefix = load, connect, prefix
        self.started: list[float] = []
        # The time of the acknowledgement of each probe that has ended; None if it has failed.
        self.ended: dict[int, float | None] = {}
        self.stop = threading.Event()
        self.threads = [threading.Thread(target=self._run, daemon=True)]

    def __enter__(self) -> typing.Self:
        self.threads[0].start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop.set()
        for thread in self.threads:
            thread.join()

    def until_writes_succeed(self, since: float, patience: float) -> float:
        """Waits for a row of successes that began after a time. Returns the seconds from then to its first acknowledgement."""
        until(f"{IN_A_ROW} writes in a row", lambda: self._first_of_row(since) is not None, patience, pause=INTERVAL)
        return typing.cast(float, self._first_of_row(since)) - since

    def until_steady(self, since: float, patience: float) -> float:
        """Like `until_writes_succeed`, but the row must follow the last failure so far."""
        running = range(len(self.started))
        until("the running probes", lambda: all(number in self.ended for number in running), patience, pause=INTERVAL)
        last = max([since, *(self.started[number] for number in running if self.ended[number] is None)])
        return last - since + self.until_writes_succeed(last, patience)

    def failures(self, since: float) -> int:
        """Returns how many of the probes that began after a time have failed."""
        return sum(at >= since and self.ended.get(number, 0) is None for number, at in enumerate(self.started))

    def _first_of_row(self, since: float) -> float | None:
        row: list[float] = []
        for number, at in enumerate(self.started):
            if number not in self.ended:
                break
            acknowledged = self.ended[number]
            row = [*row, acknowledged] if acknowledged and at >= since else []
            if len(row) == IN_A_ROW:
                return min(row)
        return None

    def _run(self) -> None:
        for number in itertools.count():
            self.started.append(time.monotonic())
            thread = threading.Thread(target=self._probe, args=(number,), daemon=True)
            thread.start()
            self.threads.append(thread)
            if self.stop.wait(INTERVAL):
                return

    def _probe(self, number: int) -> None:
        key, client = f"{self.prefix}/{number}", self.connect(TIMEOUT)
        operation = self.load.ledger.sent(key, key)
        try:
            status, _, body = client.request("PUT", f"/{BUCKET}/{key}", body=make_content(key, os.urandom(SIZE)))
        except Interrupted:
            status = None
        client.connection.close()
        if status == 200:
            self.load.ledger.answered(operation)
        elif status and status >= 500:
            self.load.ledger.failed(operation)
        elif status:
            self.load.fault("refused", f"PUT {key}: {status} {body[:200]!r}")
        self.ended[number] = time.monotonic() if status == 200 else None
