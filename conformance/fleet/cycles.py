"""A fleet under load in which something fails again and again."""

import dataclasses
import random
import time
from collections.abc import Callable

from fleet import Fleet
from load import BUCKET
from load import Load
from load import Shape
from outcome import Outcome
from process import until

import server as holdall
from s3 import Client
from s3 import Interrupted
from s3 import without_namespace

# Seconds until the parts of a deleted object are deleted. Requests that a killed server has sent can reach a busy part store seconds
# later, and must have ended by then.
RECLAIM_DELAY = 10


@dataclasses.dataclass(frozen=True)
class Fault:
    """A fault, and the fleet that it needs."""

    name: str
    did: str
    metadata: str
    parts: str
    strike: Callable[[Fleet, random.Random], str]
    mend: Callable[[Fleet], object]
    cycles: int = 20
    short: int = 1  # cycles in the short form
    unnoticed: bool = False  # a client that tries twice gets no error


class BalancedClient(Client):
    """A client behind a load balancer. If the answer is not from a Holdall server, the request may still be executed."""

    def request(self, method, path, query=None, body=b"", headers=None):  # type: ignore[no-untyped-def]
        status, reply, content = super().request(method, path, query, body, headers)
        if "x-amz-request-id" not in reply:
            self.connection.close()
            raise Interrupted(f"{status} of the load balancer")
        return status, reply, content


class Drill:
    """A fleet under load, and the cycles of a fault."""

    fleet_type: type[Fleet] = Fleet

    def __init__(self, fault: Fault, seed: int, cycles: int):
        self.fault = fault
        self.cycles = cycles
        self.random = random.Random(f"{seed}/{fault.name}")
        self.outcome = Outcome(fault.name, fault.did, seed)
        self.fleet = self.fleet_type(3, fault.metadata, fault.parts, {"HOLDALL_ENGINES_RECLAIM_DELAY": f"{RECLAIM_DELAY}s"})
        self.load = Load(self.connect, seed, Shape(timeout=60))

    def connect(self) -> BalancedClient:
        """Returns a client of the load balancer."""
        return BalancedClient(self.fleet.balancer.port, holdall.ACCESS_KEY, holdall.SECRET_KEY, timeout=60)

    def run(self) -> None:
        """Runs all cycles, and then looks for garbage."""
        with self.fleet:
            self.create_bucket()
            before = self.fleet.parts.count()
            for _ in range(self.cycles):
                self.cycle()
            self.expect_no_garbage(before)

    def create_bucket(self) -> None:
        """Creates the bucket of the load."""
        status, _, body = self.connect().request("PUT", f"/{BUCKET}")
        if status != 200:
            raise AssertionError(f"CreateBucket: {status} {body[:300]!r}")

    def cycle(self) -> None:
        """Breaks something under load, repairs it, and reads all data."""
        with self.load:
            self.load.running(self.random.uniform(0.5, 2))
            self.fault.strike(self.fleet, self.random)
            self.load.running(self.random.uniform(0.2, 2))
            self.fault.mend(self.fleet)
            self.load.running(self.random.uniform(0.5, 2))
        # The load balancer takes the servers back with its next check.
        until("a server behind the load balancer", self.is_served)
        self.load.inspect()
        self.outcome.take(self.load)
        if self.fault.unnoticed:
            self.outcome.expect_no_errors()

    def is_served(self) -> bool:
        """Returns whether a request reaches a server."""
        try:
            return bool(self.connect().request("HEAD", f"/{BUCKET}")[0] == 200)
        except Interrupted:
            return False

    def expect_no_garbage(self, before: int) -> None:
        """Waits until the parts of deleted objects are gone, and reads the others. Then deletes everything."""
        time.sleep(2 * RECLAIM_DELAY)
        listed = self.load.inspect()
        self.outcome.take(self.load)
        stored = self.fleet.parts.count() - before
        self.outcome.figure(f"{stored} parts of {len(listed)} objects")
        if stored == 0:
            self.outcome.fail("the part store is empty although there are objects")
        client = self.connect()
        for key, *_ in listed:
            status, _, reply = client.request("DELETE", f"/{BUCKET}/{key}")
            if status != 204:
                self.outcome.fail(f"DELETE {key}: {status} {reply[:300]!r}")
        self.abort_uploads(client)
        try:
            seconds = until("the part store to be empty", lambda: self.fleet.parts.count() <= before, 60 + 2 * RECLAIM_DELAY)
            self.outcome.figure(f"no garbage {seconds:.0f} s after the last delete")
        except AssertionError:
            self.outcome.fail(f"{self.fleet.parts.count() - before} objects without a reference stay in the part store")

    @staticmethod
    def abort_uploads(client: BalancedClient) -> None:
        """Aborts the uploads that a fault has interrupted."""
        _, _, body = client.request("GET", f"/{BUCKET}", {"uploads": ""})
        for upload in without_namespace(body).iter("Upload"):
            client.request("DELETE", f"/{BUCKET}/{upload.findtext('Key')}", {"uploadId": upload.findtext("UploadId")})
