"""The deployment of docs/guides/three-small-machines.md, on three containers that run the commands of the page."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import pathlib
import shutil
import socket
import ssl
import struct
import subprocess
import typing

from code_blocks import commands_of
from containers import Machine
from cycles import BalancedClient
from deployment import FILES
from deployment import Deployment
from deployment import variables_in
from ground import Unavailable
from loopback import NETWORK
from loopback import LoopbackMachine
from loopback import LoopbackNetwork
from process import ROOT
from process import UNAVAILABLE
from scenario import expect

PAGE = "guides/three-small-machines.md"
GARAGE = "garage=2.2.0"
# Seconds after which a client tries the next address, as in RFC 8305.
NEXT_ADDRESS = 0.25


def garage_program() -> pathlib.Path:
    """Returns the program of Garage."""
    done = subprocess.run([ROOT / "setup/conda.sh", GARAGE], capture_output=True, text=True, check=False)
    if done.returncode == UNAVAILABLE:
        raise Unavailable(done.stderr.strip())
    expect(done.returncode == 0, done.stderr)
    return pathlib.Path(done.stdout.strip(), "bin/garage")


class RoundRobin(http.client.HTTPSConnection):
    """A connection to a name with several addresses. It does not remember which of them have failed."""

    turns = itertools.count()

    def __init__(self, name: str, addresses: list[str], timeout: float, trust: ssl.SSLContext):
        super().__init__(name, timeout=timeout, context=trust)
        self.addresses, self.trust = addresses, trust

    def connect(self) -> None:
        """Connects to the first address that answers."""
        first = next(self.turns) % len(self.addresses)
        for address in self.addresses[first:] + self.addresses[:first]:
            with contextlib.suppress(OSError):
                plain = socket.create_connection((address, self.port), NEXT_ADDRESS)
                break
        else:
            raise ConnectionError("no address answers")
        plain.settimeout(self.timeout)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        # Otherwise the kernel delivers a request that has timed out when the partition ends, and it overwrites later writes.
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.sock = self.trust.wrap_socket(plain, server_hostname=self.host)


class SmallDeployment(Deployment):
    """Three machines with Garage."""

    machines: list[LoopbackMachine]  # type: ignore[assignment]

    def set_up(self) -> None:
        """Runs the commands of the page on new machines."""
        garage = garage_program()
        self.addresses |= {"STORE": "garage", **{f"M{number}": f"{NETWORK}1{number}" for number in (1, 2, 3)}}
        self.create_machines((FILES / "install-packages.sh").read_text(), lambda: LoopbackNetwork(f"{NETWORK}2"), LoopbackMachine)
        self.prepare()
        first, second, _ = self.machines
        shutil.copytree(first.root / "root/.ssh", second.root / "root/.ssh", dirs_exist_ok=True)
        shutil.copy(garage, self.secrets.parent)
        (self.secrets.parent / "machines.env").write_text("".join(f"{name}={value}\n" for name, value in self.addresses.items()))
        self.system_services = set(self.services(first)) - {"etcd"}
        self.follow("create the secrets", first)
        self.passwords = variables_in(self.secrets / "passwords.env")
        self.trust = ssl.create_default_context(cafile=self.secrets / "s3.crt")
        with concurrent.futures.ThreadPoolExecutor() as terminals:
            list(terminals.map(lambda machine: self.follow("set it up", machine), self.machines))

    def follow(self, title: str, machine: Machine) -> None:
        """Runs a block of the page."""
        self.type(commands_of(PAGE, title), [machine])

    def connect(self, timeout: float = 30) -> BalancedClient:
        """Returns a client of the name with all three addresses, with the root credentials."""
        name = self.addresses["DOMAIN"]
        client = BalancedClient(443, self.passwords["ROOT_ACCESS_KEY"], self.passwords["ROOT_SECRET_KEY"], host=name)
        client.connection = RoundRobin(name, [machine.address for machine in self.machines], timeout, self.trust)
        return client

    def replace_first(self) -> None:
        """Replaces the first machine, which is the one that has created the bucket."""
        lost, second, _ = self.machines
        parts = self.blocks_on(second)
        lost.remove()
        shutil.rmtree(lost.root.parent)
        new = self.machines[0] = LoopbackMachine(self.network, self.folder, self.image, lost.name, lost.address)
        shutil.copy(second.root / "root/.ssh/id_ed25519.pub", new.root / "root/.ssh")
        new.boot()
        self.allow_login(new)
        self.follow("copy the folder", second)
        refusal = new.run("! /opt/three-machines/setup.sh 2>&1")
        expect("--replace" in refusal, f"an empty machine is not told to use --replace: {refusal}")
        self.follow("replace the lost one", new)
        # Garage does not copy the blocks of deleted parts.
        for block in parts - self.blocks_on(new):
            found = self.garage(second, "GetBlockInfo", {"node": "self", "body": {"blockHash": block}})["success"]
            expect([it["refcount"] for it in found.values()] == [0], f"the new machine lacks a block: {found}")

    @staticmethod
    def blocks_on(machine: Machine) -> set[str]:
        """Returns the names of the blocks that Garage has on a machine."""
        blocks = {file.name for file in machine.root.glob("var/lib/garage/data/*/*/*") if not file.suffix}
        expect(blocks, f"{machine.name} has no blocks")
        return blocks

    @staticmethod
    def services(machine: Machine) -> dict[str, str]:
        """Returns the running services, each with the id of its start."""
        shown = machine.run("systemctl show --state running --property Id,InvocationID --value '*.service'").split()
        return {name.removesuffix(".service"): start for name, start in zip(shown[::2], shown[1::2], strict=True)
                if not name.startswith(("run-", "user@", "systemd-"))}

    @staticmethod
    def garage(machine: Machine, call: str, given: object = None) -> dict[str, typing.Any]:
        """Calls the admin API of Garage."""
        return dict(json.loads(machine.run(f"garage json-api {call} '{json.dumps(given)}'")))

    def lacking_of_recipe(self, leader: Machine) -> str:
        """Returns what Garage or the status still lacks."""
        for machine in self.machines:
            health = self.garage(machine, "GetClusterHealth")
            if health["status"] != "healthy":
                return f"Garage on {machine.name} has {health}"
        statuses = map(self.status, self.machines)
        return next((status for status in statuses if not status.startswith("Healthy") or "silent" in status), "")
