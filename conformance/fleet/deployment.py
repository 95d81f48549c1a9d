"""The deployment of docs/guides/three-machines.md, on three containers that run the commands of the page."""

import contextlib
import http.client
import json
import os
import pathlib
import shutil
import ssl
import tempfile
import typing
from collections.abc import Callable

from code_blocks import blocks_of
from code_blocks import commands_of
from containers import Machine
from containers import Network
from containers import call
from cycles import BalancedClient
from fleet import PREFIX
from fleet import clean_up
from process import ROOT
from process import environment_of
from process import until

import server as holdall
from s3 import Interrupted

FILES = ROOT / "deploy/three-machines"
PAGE = "guides/three-machines.md"
EACH, FIRST = "on each machine", "on the first machine"
CLIENT_ADDRESS = "10.0.0.2"
# Seconds for a block of the page, or for the return of a machine, on a busy host.
PATIENCE = 300


def variables_in(file: pathlib.Path) -> dict[str, str]:
    """Returns the variables of a file with lines such as NAME=value."""
    return dict(line.split("=", 1) for line in file.read_text().splitlines() if not line.startswith("#"))


def build_package(program: str, folder: pathlib.Path) -> pathlib.Path:
    """Returns a Debian package with the program, and with the service and the scripts of `make package`. It is not compressed."""
    tree, package = folder / "package", folder / "holdall_0_any.deb"
    for source, target in (("holdall.service", "usr/lib/systemd/system/holdall.service"), ("holdall.toml", "etc/holdall/holdall.toml"),
                           ("sysusers.conf", "usr/lib/sysusers.d/holdall.conf")):
        call("install", "-D", "-m", "644", str(ROOT / "deploy/packages" / source), str(tree / target))
    call("install", "-D", str(ROOT / "deploy/packages/postinstall.sh"), str(tree / "DEBIAN/postinst"))
    call("install", "-D", program, str(tree / "usr/bin/holdall"))
    call("strip", str(tree / "usr/bin/holdall"))
    (tree / "DEBIAN/control").write_text("Package: holdall\nVersion: 0\nArchitecture: all\nMaintainer: none\nDescription: Holdall\n")
    call("dpkg-deb", "-Znone", "--build", str(tree), str(package))
    return package


class Deployment:
    """Three machines. It is a context manager that sets them up, and deletes them. This process joins their network for good."""

    def __init__(self, logs: pathlib.Path):
        self.logs = logs
        self.addresses = variables_in(FILES / "machines.env")
        self.machines: list[Machine] = []
        self.ends = contextlib.ExitStack()

    def __enter__(self) -> typing.Self:
        with self.ends:
            self.set_up()
            self.until_complete()
            self.ends = self.ends.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self.ends.close()

    def set_up(self) -> None:
        """Runs the commands of the page on new machines."""
        packages, *self.blocks = [block for block in blocks_of(PAGE) if ": " not in block.comment]
        self.create_machines(packages.commands, lambda: Network(CLIENT_ADDRESS), Machine)
        self.prepare()
        for block in self.blocks:
            self.type(block.commands, {EACH: self.machines, FIRST: self.machines[:1]}[block.comment])

    def create_machines(self, installation: str, network: Callable[[], Network], kind: Callable[..., Machine]) -> None:
        """Creates the machines. They have no route to Debian's archive, so `installation` runs once, in the image of all three."""
        self.image = environment_of("machine.sh", installation.strip())["MACHINE_ROOT"]
        clean_up()
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{PREFIX}{os.getpid()}-"))
        self.ends.callback(shutil.rmtree, self.folder, ignore_errors=True)
        self.network = network()
        self.ends.callback(self.network.close)
        for number in (1, 2, 3):
            self.machines.append(kind(self.network, self.folder, self.image, f"m{number}", self.addresses[f"M{number}"]))
            self.ends.callback(lambda at: self.machines[at].remove(), number - 1)
        self.ends.callback(self.save_logs)

    @property
    def secrets(self) -> pathlib.Path:
        """The folder with the passwords and certificates."""
        return self.machines[0].root / "opt/three-machines/secrets"

    def connect(self, timeout: float = 30) -> BalancedClient:
        """Returns a client of the shared address, with the root credentials."""
        passwords, address = variables_in(self.secrets / "passwords.env"), self.addresses["SHARED"]
        client = BalancedClient(443, passwords["ROOT_ACCESS_KEY"], passwords["ROOT_SECRET_KEY"], host=address)
        trust = ssl.create_default_context(cafile=self.secrets / "s3.crt")
        client.connection = http.client.HTTPSConnection(address, timeout=timeout, context=trust)
        return client

    def prepare(self) -> None:
        """Boots the machines, and provides what the page asks for: logins with SSH, the files and the package."""
        for machine in self.machines:
            machine.boot()
        first = self.machines[0]
        shutil.copytree(FILES, first.root / "opt/three-machines")
        shutil.move(build_package(holdall.binary(), self.folder), first.root / "opt/three-machines")
        first.run("ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; echo 'StrictHostKeyChecking accept-new' >.ssh/config")
        for machine in self.machines:
            self.allow_login(machine)

    def allow_login(self, machine: Machine) -> None:
        """Lets root of the first machine log in, and waits for the end of the boot."""
        shutil.copy(self.machines[0].root / "root/.ssh/id_ed25519.pub", machine.root / "root/.ssh/authorized_keys")
        # A unit for hardware can fail in a container, and then the state is "degraded".
        machine.run("systemctl is-system-running --wait || true", PATIENCE)

    def type(self, commands: str, machines: list[Machine]) -> None:
        """Runs a block of the page on machines, one after the other."""
        for machine in machines:
            output = machine.run(commands, PATIENCE)
            with open(self.logs / "page.log", "a", encoding="utf-8") as log:
                log.write(f"=== {machine.name}\n{commands}---\n{output}")

    def replace_last(self) -> None:
        """Replaces the last machine with a new one, as the page describes."""
        lost = self.machines[-1]
        lost.remove()
        shutil.rmtree(lost.root.parent)
        new = self.machines[-1] = Machine(self.network, self.folder, self.image, lost.name, lost.address)
        new.boot()
        self.allow_login(new)
        self.type(commands_of(PAGE, "forget the lost one"), self.machines[:1])
        for block in self.blocks:
            self.type(block.commands, [new] if block.comment == EACH else [])
        self.type(commands_of(PAGE, "start Patroni"), [new])

    def roles(self) -> dict[str, str]:
        """Returns Patroni's role of each machine whose database runs: leader, sync_standby or replica."""
        first = self.machines[0]
        cluster = json.loads(first.run(f"curl -sSf -m 10 --cacert /etc/patroni/cluster.crt https://{first.address}:8008/cluster"))
        timelines = {member.get("timeline") for member in cluster["members"]}
        return {member["name"]: member["role"] for member in cluster["members"] if member["state"] == "running" and len(timelines) == 1}

    @staticmethod
    def status(machine: Machine) -> str:
        """Returns the output of `holdall status`."""
        return machine.run("set -a; . /etc/holdall/secrets.env; holdall status 2>&1 || true")

    def leader(self, roles: dict[str, str]) -> Machine:
        """Returns the machine whose database takes writes."""
        return next(machine for machine in self.machines if roles.get(machine.name) == "leader")

    def until_complete(self) -> dict[str, str]:
        """Waits until the deployment can lose another machine, and returns the roles."""
        lacking = ""
        roles: dict[str, str] = {}

        def complete() -> bool:
            nonlocal lacking, roles
            try:
                roles = self.roles()
                lacking = self.lacking(roles)
            except AssertionError as reason:
                lacking = str(reason)
            return not lacking
        try:
            until("all services on all machines", complete, PATIENCE, pause=1)
        except AssertionError as reason:
            raise AssertionError(f"{reason}: {lacking}") from None
        return roles

    def lacking(self, roles: dict[str, str]) -> str:
        """Returns what does not work yet; empty if all is there."""
        if sorted(roles.values()) != ["leader", "replica", "sync_standby"]:
            return f"Patroni has {roles}"
        leader = self.leader(roles)
        standbys = leader.run("cd /; runuser -u postgres -- psql -XAtc 'SELECT state, sync_state FROM pg_stat_replication'").split()
        if sorted(standbys) != ["streaming|async", "streaming|sync"]:
            return f"the standbys are {standbys}"
        for machine in self.machines:
            machine.run('. /etc/holdall/secrets.env; curl -sSf -m 5 "http://$HOLDALL_ADMIN_ADDRESS/health/ready"\n'
                        "curl -sSf -m 5 --cacert /etc/etcd/cluster.crt --cert /etc/etcd/cluster.crt --key /etc/etcd/cluster.key "
                        f"https://{machine.address}:2379/health")
        return self.lacking_of_recipe(leader)

    def lacking_of_recipe(self, leader: Machine) -> str:
        """Returns what the load balancer or the part store still lacks."""
        for machine in self.machines:
            machine.run("curl -sSf -m 5 http://127.0.0.1:9003/connected\nsystemctl is-active --quiet keepalived")
        holders = [machine.name for machine in self.machines if machine.has_address(self.addresses["SHARED"])]
        if len(holders) != 1:
            return f"the shared address is on {holders}"
        try:
            self.connect(10).request("GET", "/")
        except Interrupted as reason:
            return f"the shared address does not answer: {reason}"
        ceph = json.loads(leader.run("ceph status --connect-timeout 10 --format json"))
        states = {group["state_name"] for group in ceph["pgmap"].get("pgs_by_state", [])}
        clean = states and all(state.startswith("active+clean") for state in states)
        if len(ceph["quorum"]) < 3 or ceph["osdmap"]["num_up_osds"] < 3 or not clean:
            return f"Ceph has the monitors {ceph['quorum_names']}, {ceph['osdmap']['num_up_osds']} OSDs and groups that are {states}"
        return ""

    def save_logs(self) -> None:
        """Copies the journal of each machine that runs, and the logs of Ceph."""
        for machine in self.machines:
            with contextlib.suppress(AssertionError, OSError):
                machine.freeze(False)
                journal = machine.run("journalctl --no-pager --output short-iso-precise | grep -v 'run-u[0-9]*.service'")
                (self.logs / f"{machine.name}.log").write_text(journal, encoding="utf-8")
                shutil.copytree(machine.root / "var/log/ceph", self.logs / f"{machine.name}-ceph", dirs_exist_ok=True)
