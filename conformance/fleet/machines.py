#!/usr/bin/env python3
"""Sets up three machines with the commands of docs/guides/three-machines.md, and breaks each of them under load.

    conformance/fleet/machines.py                      every fault on every machine, a new machine, and a recovery
    conformance/fleet/machines.py --short              two faults, on the leader of the database
    conformance/fleet/machines.py --only frozen --leader

Writes must succeed again while the machine is away, nothing acknowledged may be lost, and the machine must rejoin by itself.
The drill needs root. The first run installs Debian into the cache, which takes some minutes.
"""

import argparse
import base64
import collections
import contextlib
import dataclasses
import hashlib
import os
import pathlib
import random
import secrets
import socket
import struct
import tempfile
import time
from collections.abc import Callable

import patroni_recovery
from containers import Machine
from deployment import Deployment
from ground import Unavailable
from load import BUCKET
from load import Load
from load import Shape
from outage import Probes
from outcome import Outcome
from outcome import conclude
from process import exit_with
from process import until
from scenario import expect
from scenario import reported

# About 15 requests a second. The timeout is that of an impatient client, so that the writers come back soon after a fault.
SHAPE = Shape(writers=4, keys=8, large=300_000, pause=0.25, timeout=10)
# Seconds until writes must succeed again. It only ends a drill that would never end; the times are reported, not judged.
PATIENCE = 180
# Seconds of load on the two remaining machines, after writes have come back.
DEGRADED = 2
ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
OSD_PORTS = range(6800, 7301)


@dataclasses.dataclass(frozen=True)
class Failure:
    """A way in which a machine fails."""

    name: str
    begin: Callable[[Deployment, Machine], None]
    end: Callable[[Deployment, Machine], None] = lambda deployment, _: deployment.network.mend()
    short: bool = False
    leader_only: bool = False
    # The machine does nothing at all, so the status of the others must name it.
    is_total: bool = False


FAILURES = [
    Failure("killed", lambda _, machine: machine.kill(), lambda _, machine: machine.boot(), short=True, is_total=True),
    Failure("frozen", lambda _, machine: machine.freeze(True), lambda _, machine: machine.freeze(False)),
    Failure("cut", lambda deployment, machine: deployment.network.drop(machine.name, sent=True, received=True)),
    Failure("deaf", lambda deployment, machine: deployment.network.drop(machine.name, sent=False, received=True), short=True),
    Failure("mute", lambda deployment, machine: deployment.network.drop(machine.name, sent=True, received=False), leader_only=True),
]
REPLACED = Failure("replaced", lambda _, machine: machine.kill(), lambda deployment, _: deployment.replace_last())
RECOVERY = "recovery"
NAMES = [*(failure.name for failure in FAILURES), REPLACED.name, RECOVERY]


class Rounds:
    """A deployment, and the ledger of all rounds so far."""

    def __init__(self, deployment: Deployment, seed: int):
        self.deployment, self.seed = deployment, seed
        self.load = Load(lambda: deployment.connect(SHAPE.timeout), seed, SHAPE)
        self.outcomes: list[Outcome] = []
        self.is_broken = False
        status, _, body = deployment.connect().request("PUT", f"/{BUCKET}")
        expect(status == 200, f"CreateBucket: {status} {body[:300]!r}")
        self.load.lay_base(20, 50_000)

    def each_machine(self, failure: Failure, leader_only: bool) -> None:
        """Breaks each machine once. The leader comes last, so that the others are hit as standbys."""
        spared = [] if leader_only else list(self.deployment.machines)
        hit: list[Machine] = []

        def choose(leader: Machine) -> Machine:
            hit.append(next((machine for machine in spared if machine is not leader and machine not in hit), leader))
            return hit[-1]
        while self.round(failure, choose) not in ("leader", None):
            pass

    def round(self, failure: Failure, choose: Callable[[Machine], Machine]) -> str | None:
        """Breaks a machine under load until writes succeed again, brings it back, and reads what was written.

        `choose` gets the leader, and returns the machine. The result is the role of that machine; None after a failure.
        """
        deployment = self.deployment
        self.outcomes.append(Outcome(failure.name, failure.name, self.seed))
        with reported(self.outcomes[-1]) as outcome:
            if self.is_broken:
                raise Unavailable("an earlier fault has left the deployment incomplete")
            self.is_broken = True
            roles = deployment.until_complete()
            machine = choose(deployment.leader(roles))
            role = roles[machine.name]
            outcome.name += f" {machine.name}"
            outcome.figure(role + (" with the shared address" if machine.has_address(deployment.addresses["SHARED"]) else ""))
            try:
                with self.load, Probes(self.load, deployment.connect, f"probes/{len(self.outcomes)}") as probes:
                    probes.until_writes_succeed(time.monotonic(), PATIENCE)
                    outcome.figure(f"at {time.strftime('%T')}")
                    failure.begin(deployment, machine)
                    try:
                        outcome.figure(f"writes again after {probes.until_writes_succeed(time.monotonic(), PATIENCE):.1f} s")
                        self.load.running(DEGRADED)
                        if failure.is_total:
                            self.until_named(machine)
                    finally:
                        returned = time.monotonic()
                        failure.end(deployment, machine)
                    deployment.until_complete()
                    self.is_broken = False
                    outcome.figure(f"complete {time.monotonic() - returned:.0f} s after its return")
                outcome.figure(f"{probes.failures(returned)} probes failed meanwhile")
                self.load.inspect()
                self.delete_probes()
            finally:
                outcome.take(self.load)
            return role
        return None

    def until_named(self, lost: Machine) -> None:
        """Waits until the status of another machine is degraded, and names a lost one."""
        other = next(machine for machine in self.deployment.machines if machine is not lost)

        def is_named() -> bool:
            status = self.deployment.status(other)
            return status.startswith("DEGRADED") and lost.address in status.partition("\n\n")[0]
        until(f"a status that names {lost.name}", is_named, PATIENCE, pause=1)

    def delete_probes(self) -> None:
        """Deletes the objects of the probes, so that the next rounds need not read them again."""
        client = self.deployment.connect()
        keys = [key for key in self.load.ledger.history if key.startswith("probes/")]
        for at in range(0, len(keys), 1000):
            document = f"<Delete>{''.join(f'<Object><Key>{key}</Key></Object>' for key in keys[at:at + 1000])}</Delete>".encode()
            digest = base64.b64encode(hashlib.md5(document).digest()).decode()
            status, _, body = client.request("POST", f"/{BUCKET}", {"delete": ""}, document, {"content-md5": digest})
            expect(status == 200 and b"<Error>" not in body, f"DeleteObjects: {status} {body[:300]!r}")
        for key in keys:
            del self.load.ledger.history[key]


def check_encryption(deployment: Deployment, outcome: Outcome) -> None:
    """Captures the packets between the machines during uploads. Only a datagram that is sent in plain text may be readable."""
    word, control = secrets.token_hex(8).encode(), secrets.token_hex(8)
    addresses = [machine.address for machine in deployment.machines]
    received: collections.Counter[int] = collections.Counter()
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL)) as capture:
        capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
        capture.settimeout(PATIENCE)
        path = f"/{BUCKET}/{word.decode()}"
        for method, body in (("PUT", word), ("PUT", word * 20_000), ("DELETE", b"")):
            expect(deployment.connect().request(method, path, None, body)[0] in (200, 204), f"{method} failed")
        deployment.machines[0].run(f"echo {control} >/dev/udp/{addresses[1]}/9")
        while control.encode() not in (packet := capture.recv(1 << 17)):
            if len(packet) > 24 and {socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20])} <= set(addresses):
                ports = struct.unpack("!HH", packet[20:24])
                received.update(dict.fromkeys(ports, len(packet)))
                expect(word not in packet and b"HTTP/1." not in packet, f"a packet between the ports {ports} is readable")
    to_ceph = sum(size for port, size in received.items() if port in OSD_PORTS)
    expect(received[5432] > 0 and to_ceph > len(word) * 20_000, f"the capture has missed the uploads: {received}")
    outcome.figure(f"{to_ceph} bytes of Ceph, {received[5432]} of PostgreSQL, {received[2380]} of etcd")


def options() -> argparse.Namespace:
    """Parses the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=NAMES, help="one kind of fault")
    parser.add_argument("--leader", action="store_true", help="break only the machine with the leader of the database")
    parser.add_argument("--short", action="store_true", help="kill the leader, and make it deaf")
    parser.add_argument("--logs", type=pathlib.Path, help="a folder for the journals of the machines")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10**9))
    return parser.parse_args()


def main() -> int:
    """Sets the machines up, and runs the chosen faults."""
    chosen = options()
    names = chosen.only or ([failure.name for failure in FAILURES if failure.short] if chosen.short else NAMES)
    logs = chosen.logs or pathlib.Path(tempfile.mkdtemp(prefix="holdall-machines-logs-", dir=os.environ.get("TEST_LOGS")))
    logs.mkdir(parents=True, exist_ok=True)
    outcomes = [Outcome("setup", "the commands of the page", chosen.seed)]
    with contextlib.ExitStack() as ends:
        with reported(outcomes[0]) as outcome:
            outcome.figure(f"logs in {logs}")
            deployment = ends.enter_context(Deployment(logs))
            rounds = Rounds(deployment, chosen.seed)
        if outcomes[0].passed:
            if not chosen.only:
                outcomes.append(Outcome("encrypted", "the traffic between the machines", chosen.seed))
                with reported(outcomes[-1]) as outcome:
                    check_encryption(deployment, outcome)
            # First, while Ceph has few parts to copy.
            if REPLACED.name in names:
                rounds.round(REPLACED, lambda _: deployment.machines[-1])
            for failure in FAILURES:
                if failure.name in names:
                    rounds.each_machine(failure, chosen.leader or chosen.short or failure.leader_only)
            outcomes += rounds.outcomes
            if RECOVERY in names:
                outcomes.append(Outcome(RECOVERY, "a recovery to a point in time, with a lost pool", chosen.seed))
                with reported(outcomes[-1]) as outcome:
                    patroni_recovery.run(deployment, outcome)
    return conclude(outcomes, chosen.seed)


if __name__ == "__main__":
    exit_with(main)
