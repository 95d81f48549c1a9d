#!/usr/bin/env python3
"""Sets up three machines with the commands of docs/guides/three-small-machines.md, and breaks each of them under load.

    conformance/fleet/small_machines.py                      all checks, and every fault on every machine
    conformance/fleet/small_machines.py --only cut --leader
    conformance/fleet/small_machines.py --within 180         on a busy host

Writes must go on in time while the machine is away, `holdall status` must name it, and nothing acknowledged may be lost.
The drill needs root and micromamba. The first run installs Debian into the cache, which takes some minutes.
"""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import random
import re
import secrets
import socket
import struct
import tempfile
import time
from collections.abc import Callable
from collections.abc import Iterator

from loopback import LOCAL
from loopback import NETWORK
from loopback import LoopbackMachine
from machines import PATIENCE
from machines import SO_RCVBUFFORCE
from machines import Rounds
from outage import Probes
from outcome import Outcome
from outcome import conclude
from process import Unavailable
from process import exit_with
from process import until
from scenario import BUCKET
from scenario import Objects
from scenario import expect
from scenario import reported
from scenario import status_of
from small_deployment import SmallDeployment

# PostgreSQL is the fifth daemon, in the service of Patroni.
SERVICES = {"etcd", "garage", "holdall", "patroni"}
MEMORY_MAX = 1 << 30
# Clients, and the bytes of the object of each. Together they exceed the buffers of Holdall and Garage.
TRANSFERS, TRANSFER_BYTES = 12, 24 << 20
# HTTPS, the peers of etcd, Garage and PostgreSQL.
BUSY_PORTS = {443, 2380, 3901, 5432}
ETH_P_IP = 0x0800
NAMES = ["repeated", "encrypted", "replaced", "killed", "cut", "garage", "blackout", "memory"]


def cut_power(*machines: LoopbackMachine) -> None:
    """Kills machines, which lose what they have not synced."""
    for machine in machines:
        machine.freeze(True)
    for machine in machines:
        machine.stop_disk()
    for machine in machines:
        machine.kill()


class SmallRounds(Rounds):
    """Each name in NAMES is a method that runs its rounds."""

    deployment: SmallDeployment

    def __init__(self, deployment: SmallDeployment, chosen: argparse.Namespace):
        super().__init__(deployment, chosen.seed)
        self.within, self.leader_only = chosen.within, chosen.leader
        expect(status_of(deployment.connect(), "PUT", "") == 200, "CreateBucket failed")

    def attempt(self, name: str, check: Callable[[Outcome], None]) -> None:
        """Runs one round, and prints its result."""
        self.outcomes.append(Outcome(name, name, self.seed))
        with reported(self.outcomes[-1]) as outcome:
            if self.is_broken:
                raise Unavailable("an earlier fault has left the deployment incomplete")
            check(outcome)

    @contextlib.contextmanager
    def under_load(self, outcome: Outcome) -> Iterator[Probes]:
        """Runs the load until the deployment is complete again, and then compares all objects with the ledger."""
        self.is_broken = True
        try:
            with self.load, Probes(self.load, self.deployment.connect, f"probes/{len(self.outcomes)}") as probes:
                probes.until_writes_succeed(time.monotonic(), PATIENCE)
                outcome.figure(f"at {time.strftime('%T')} with a load average of {os.getloadavg()[0]:.1f}")
                yield probes
                returned = time.monotonic()
                self.deployment.until_complete()
                outcome.figure(f"complete {time.monotonic() - returned:.0f} s after its return")
            self.is_broken = False
            self.note_memory(outcome, self.largest_memory())
            self.load.inspect()
            self.delete_probes()
        finally:
            outcome.take(self.load)

    def largest_memory(self) -> int:
        """Returns the bytes of the machine that uses most."""
        return max(machine.memory() for machine in self.deployment.machines)

    @staticmethod
    def note_memory(outcome: Outcome, used: int) -> None:
        """Reports and checks the memory of a machine."""
        outcome.figure(f"{used >> 20} MiB")
        if not 0 < used <= MEMORY_MAX:
            outcome.fail(f"a machine uses {used >> 20} MiB")

    def note_pause(self, outcome: Outcome, pause: float) -> None:
        """Reports and checks the seconds without writes."""
        outcome.figure(f"writes again after {pause:.1f} s")
        if pause > self.within:
            outcome.fail(f"writes paused for more than {self.within} s")

    def lose(self, name: str, machine: LoopbackMachine, begin: Callable[[LoopbackMachine], None], end: Callable[[LoopbackMachine], None]) -> None:
        """Takes a machine away until the others take writes and report it."""
        deployment = self.deployment
        other = next(other for other in deployment.machines if other is not machine)

        def is_reported() -> bool:
            status = deployment.status(other)
            signs = ("^DEGRADED", rf"{machine.address}:5432/holdall\s+is\s+unreachable", rf"\n{machine.name} .* silent ")
            return all(re.search(sign, status) for sign in signs)

        def check(outcome: Outcome) -> None:
            outcome.figure(deployment.until_complete()[machine.name])
            with self.under_load(outcome) as probes:
                lost = time.monotonic()
                begin(machine)
                probes.until_writes_succeed(time.monotonic(), PATIENCE)
                until("a status that names the machine", is_reported, PATIENCE, pause=2)
                self.note_pause(outcome, probes.until_steady(lost, PATIENCE))
                end(machine)
        self.attempt(f"{name} {machine.name}", check)

    def in_turn(self) -> Iterator[LoopbackMachine]:
        """Yields each machine once. In this order of roles, no fault changes the role of a later machine."""
        if not self.is_broken:
            roles = self.deployment.until_complete()
            for role in ["leader"] if self.leader_only else ["replica", "sync_standby", "leader"]:
                yield next(machine for machine in self.deployment.machines if roles[machine.name] == role)

    def killed(self) -> None:
        """Each machine loses its power."""
        for machine in self.in_turn():
            self.lose("killed", machine, cut_power, LoopbackMachine.reboot)

    def cut(self) -> None:
        """Each machine loses its network."""
        network = self.deployment.network
        for machine in self.in_turn():
            self.lose("cut", machine, lambda it: network.unplug(it.name), lambda _: network.mend())

    def replaced(self) -> None:
        """A new machine takes the place of the first."""
        self.lose("replaced", self.deployment.machines[0], cut_power, lambda _: self.deployment.replace_first())

    def garage(self) -> None:
        """Garage alone is stopped, and later crashes. Its server must leave and return with it."""
        def check(outcome: Outcome) -> None:
            machine = self.deployment.machines[1]
            with self.under_load(outcome) as probes:
                machine.run("systemctl stop garage", PATIENCE)
                self.note_pause(outcome, probes.until_writes_succeed(time.monotonic(), PATIENCE))
                machine.run("systemctl start garage")
                self.deployment.until_complete()
                machine.run("systemctl kill --signal KILL garage")
        self.attempt("garage", check)

    def blackout(self) -> None:
        """All machines lose their power at once."""
        def check(outcome: Outcome) -> None:
            with self.under_load(outcome):
                cut_power(*self.deployment.machines)
                for machine in self.deployment.machines:
                    machine.reboot()
        self.attempt("blackout", check)

    def repeated(self) -> None:
        """The checks of the page pass, and a further setup restarts only a service whose settings have changed."""
        def check(_: Outcome) -> None:
            deployment = self.deployment
            for machine in deployment.machines:
                before = deployment.services(machine)
                expect(set(before) - deployment.system_services == SERVICES, f"{machine.name} runs {sorted(before)}")
                deployment.follow("check the deployment", machine)
                deployment.follow("check the site", machine)
                changed = {"holdall"} if machine is deployment.machines[-1] else set()
                if changed:
                    machine.run("echo '# changed' >>/opt/three-machines/templates/holdall.toml")
                deployment.follow("set it up", machine)
                after = deployment.services(machine)
                restarted = {name for name in SERVICES if after.get(name) != before[name]}
                expect(restarted == changed, f"the setup has restarted {restarted} on {machine.name}")
        self.attempt("repeated", check)

    def encrypted(self) -> None:
        """No name, content or HTTP is readable in the packets for the addresses of the machines. On the way to Garage, the content is."""
        def check(outcome: Outcome) -> None:
            word, ports, is_seen_locally = secrets.token_hex(8), set[int](), False
            with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as capture:
                capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
                capture.bind(("lo", ETH_P_IP))
                capture.settimeout(PATIENCE)
                for count in (10, 10, 10, 1000, 1000, 1000):
                    expect(status_of(self.deployment.connect(), "PUT", word, word.encode() * count) == 200, "PUT failed")
                self.deployment.machines[0].run('. /opt/three-machines/variables.sh; curl -sSf --cacert /etc/patroni/cluster.crt "https://$M2:8008/health"')
                # Patroni's packets follow those of the uploads.
                while not ports >= BUSY_PORTS | {8008}:
                    packet = capture.recv(1 << 17)
                    source, target = socket.inet_ntoa(packet[12:16]), socket.inet_ntoa(packet[16:20])
                    is_seen_locally |= target.startswith(LOCAL) and word.encode() in packet
                    if target.startswith(NETWORK):
                        pair = struct.unpack("!HH", packet[20:24])
                        ports.update(pair)
                        readable = [text for text in (word, "HTTP/1.", "/service/holdall") if text.encode() in packet]
                        expect(not readable, f"{readable} is readable from {source} to {target}, ports {pair}")
            expect(is_seen_locally, "the capture has missed the content on its way to Garage")
            outcome.figure(f"ports {sorted(BUSY_PORTS)}")
        self.attempt("encrypted", check)

    def memory(self) -> None:
        """Large uploads and downloads at once stay within the memory."""
        def check(outcome: Outcome) -> None:
            def transfer(number: int) -> None:
                client, objects = self.deployment.connect(PATIENCE), Objects(outcome)
                [key] = objects.put(client, f"large-{number}", 1, TRANSFER_BYTES)
                expect(client.request("GET", f"/{BUCKET}/{key}")[2] == objects.contents[key], f"{key} differs")
            with concurrent.futures.ThreadPoolExecutor(TRANSFERS) as clients:
                transfers, peak = [clients.submit(transfer, number) for number in range(TRANSFERS)], self.largest_memory()
                while concurrent.futures.wait(transfers, 0.5).not_done:
                    peak = max(peak, self.largest_memory())
            self.note_memory(outcome, peak)
            for done in transfers:
                done.result()
        self.attempt("memory", check)


def options() -> argparse.Namespace:
    """Parses the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", action="append", choices=NAMES, help="one check, or one kind of fault")
    parser.add_argument("--leader", action="store_true", help="kill and cut off only the machine with the leader of the database")
    parser.add_argument("--within", type=float, default=15, help="seconds for which writes may pause (default 15)")
    parser.add_argument("--logs", type=pathlib.Path, help="a folder for the journals of the machines")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(10**9))
    return parser.parse_args()


def main() -> int:
    """Sets the machines up, and runs the chosen rounds."""
    chosen = options()
    logs = chosen.logs or pathlib.Path(tempfile.mkdtemp(prefix="holdall-machines-logs-", dir=os.environ.get("TEST_LOGS")))
    logs.mkdir(parents=True, exist_ok=True)
    outcomes = [Outcome("setup", "the commands of the page", chosen.seed)]
    with contextlib.ExitStack() as ends:
        with reported(outcomes[0]) as outcome:
            outcome.figure(f"logs in {logs}")
            rounds = SmallRounds(ends.enter_context(SmallDeployment(logs)), chosen)
        if outcomes[0].passed:
            for name in chosen.only or NAMES:
                getattr(rounds, name)()
            outcomes += rounds.outcomes
    return conclude(outcomes, chosen.seed)


if __name__ == "__main__":
    exit_with(main)
