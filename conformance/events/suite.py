"""Event notifications with real targets: a webhook, Redis, NATS, MQTT, RabbitMQ and Kafka.

Each broker gets the same test: every acknowledged change arrives, also when server and broker are killed, and the events of an object
arrive in their order. EVENTS_CHANGES is the number of changes, EVENTS_KILLS how often each of the two is killed.
"""

import hashlib
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "fleet"), str(CONFORMANCE / "drills")]

from brokers import BROKERS
from checks import Skipped
from checks import check
from checks import equal
from checks import main
from checks import true
from troubles import TROUBLES

import server as holdall
from s3 import Client
from s3 import Interrupted
from server import Server

QUICK = bool(os.environ.get("CONFORMANCE_QUICK"))
CHANGES = int(os.environ.get("EVENTS_CHANGES", "600" if QUICK else "5000"))
KILLS = int(os.environ.get("EVENTS_KILLS", "1" if QUICK else "3"))
WRITERS, KEYS = 8, 5

# The persistence of Mosquitto loses what it has confirmed when it is killed.
UNSAFE = {"mqtt"}
# These need a runtime that takes seconds to start.
SLOW = {"kafka", "amqp"}


class Rig:
    """A server and one broker."""

    def __init__(self, kind: str, folder: pathlib.Path):
        self.kind = kind
        (folder / "broker").mkdir()
        (folder / "volume").mkdir()
        self.broker = BROKERS[kind](folder / "broker")
        self.server = Server(holdall.binary(), [str(folder / "volume")], str(folder / "server.log"))
        self.server.settings = {"HOLDALL_EVENT_TARGETS": f"target={self.broker.url}"}
        # MD5 of each acknowledged content by key, in order.
        self.written: dict[str, list[str]] = {}

    def __enter__(self):
        self.broker.start()
        self.server.start()
        client = self.client()
        equal(client.request("PUT", "/events")[0], 200, "CreateBucket")
        rule = (f"<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::target:{self.kind}</Queue>"
                "<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>")
        status, _, body = client.request("PUT", "/events", {"notification": ""}, rule.encode())
        equal((status, body), (200, b""), "the notification rule")
        return self

    def __exit__(self, *_):
        self.server.kill()
        self.broker.kill()

    def client(self) -> Client:
        return Client(self.server.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)

    def write(self, number: int, count: int) -> None:
        """Changes the keys of one writer so often. A request without an answer counts as not acknowledged."""
        client, choice = self.client(), random.Random(number)
        for turn in range(count):
            key = f"{number}/{choice.randrange(KEYS)}"
            body = f"{key} {turn}".encode()
            while True:
                try:
                    status = client.request("PUT", f"/events/{key}", body=body)[0]
                except Interrupted:
                    status = 503
                if status == 200:
                    self.written.setdefault(key, []).append(hashlib.md5(body).hexdigest())
                    break
                time.sleep(0.05)

    def storm(self, kills: int) -> None:
        """Writes from several threads, while server and broker are killed in turn."""
        writers = [threading.Thread(target=self.write, args=(number, CHANGES // WRITERS), daemon=True) for number in range(WRITERS)]
        for writer in writers:
            writer.start()
        for _ in range(kills):
            for victim in (self.broker, self.server):
                time.sleep(random.uniform(0.2, 1))
                victim.kill()
                time.sleep(random.uniform(0, 0.5))
                victim.start()
        for writer in writers:
            writer.join()

    def arrived(self) -> dict[str, list[tuple[str, str]]]:
        """Returns sequencer and MD5 of the messages by key, without repeated ones."""
        found: dict[str, list[tuple[str, str]]] = {}
        for message in self.broker.messages():
            if message.get("Event") == "s3:TestEvent":
                continue
            event = message["Records"][0]["s3"]["object"]
            entry = (event["sequencer"], event["eTag"])
            of_key = found.setdefault(message["Key"].removeprefix("events/"), [])
            if entry not in of_key:
                of_key.append(entry)
        return found

    def missing(self) -> int:
        """Returns the number of acknowledged changes whose event has not arrived."""
        arrived = self.arrived()
        return sum(etag not in {other for _, other in arrived.get(key, [])} for key, etags in self.written.items() for etag in etags)


def examine(kind: str) -> None:
    """Tests one target."""
    if kind in SLOW and QUICK:
        raise Skipped("takes long to start; make test-all runs it")
    with tempfile.TemporaryDirectory() as folder, Rig(kind, pathlib.Path(folder)) as rig:
        command = [holdall.binary(), "event-target", "test", "target"]
        address = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{rig.server.admin_port}"}
        done = subprocess.run(command, env={**holdall.environment(), **address}, capture_output=True, text=True, check=False)
        equal((done.returncode, done.stderr), (0, ""), "holdall event-target test")
        rig.storm(0 if kind in UNSAFE else KILLS)
        end = time.monotonic() + 60 + CHANGES / 100
        while (missing := rig.missing()) and time.monotonic() < end:
            time.sleep(0.5)
        equal(missing, 0, f"events that did not arrive, of {sum(map(len, rig.written.values()))}")
        for key, events in rig.arrived().items():
            true(events == sorted(events), f"the events of {key} arrived in their order")


def trouble(kind: str, function: Callable[[pathlib.Path], None]) -> None:
    """Runs a check of troubles.py."""
    if kind in SLOW and QUICK:
        raise Skipped("takes long to start; make test-all runs it")
    with tempfile.TemporaryDirectory() as folder:
        function(pathlib.Path(folder))


def register(kind: str) -> None:
    """Adds the checks of a target."""
    check(f"{kind}: every change arrives, in the order of its object")(lambda _: examine(kind))
    for function in TROUBLES.get(kind, []):
        check(f"{kind}: {function.__doc__}")(lambda _, function=function: trouble(kind, function))


for name in sys.argv[1:] or BROKERS:
    register(name)

if __name__ == "__main__":
    main("events", None)
