"""A Ceph cluster for part files: one monitor, some OSDs, and a pool with a copy on each of them."""

import pathlib
import uuid

from process import Process
from process import environment_of
from process import run
from process import until

from server import free_port

POOL = "holdall"

# All daemons are on one machine, so copies are placed on different OSDs and not on different hosts.
CONFIGURATION = """
[global]
fsid = {fsid}
mon host = [v2:127.0.0.1:{port},v1:127.0.0.1:{old_port}]
mon initial members = a
public addr = 127.0.0.1
cluster addr = 127.0.0.1
ms bind ipv6 = false
auth allow insecure global id reclaim = false
keyring = {home}/keyring
run dir = {home}
admin socket =
log file = {home}/$name.log
crash dir = {home}/crash
plugin dir = {libraries}/ceph
osd class dir = {libraries}/rados-classes
erasure code dir = {libraries}/ceph/erasure-code
osd crush chooseleaf type = 0
osd pool default size = {osds}
osd pool default min size = {majority}
osd pool default pg autoscale mode = off
[mon]
mon data = {home}/mon
# By default the monitor ends when less than 5 % of its disk is free, however large that is.
mon data avail crit = 0
[osd]
osd data = {home}/osd-$id
osd objectstore = bluestore
bluestore block size = 10737418240
osd memory target = 939524096
"""


class Ceph:
    """A cluster. `strike` kills one of its OSDs."""

    def __init__(self, folder: pathlib.Path, _program: str, osds: int = 3):
        # AF_UNIX paths are short, so the folder has a short name.
        self.home = folder / "ceph"
        self.home.mkdir()
        self.environment = environment_of("programs.sh", "ceph-mon", "ceph-osd", "ceph-common")
        self.environment["CEPH_CONF"] = str(self.home / "ceph.conf")
        self.fsid = str(uuid.uuid4())
        self.port = free_port()
        libraries = self._libraries()
        (self.home / "ceph.conf").write_text(
            CONFIGURATION.format(fsid=self.fsid, port=self.port, old_port=free_port(), home=self.home, libraries=libraries,
                                 osds=osds, majority=osds // 2 + 1),
            encoding="utf-8")
        self.monitor = self._daemon("ceph-mon", "a")
        self.osds = [self._daemon("ceph-osd", str(number)) for number in range(osds)]
        self.turn = 0

    def start(self) -> None:
        """Creates the cluster and its pool."""
        self._create_keys()
        addresses = f"[v2:127.0.0.1:{self.port}]"
        self._run("monmaptool", "--create", "--fsid", self.fsid, "--addv", "a", addresses, str(self.home / "monmap"))
        self._run("ceph-mon", "--mkfs", "-i", "a", "--monmap", str(self.home / "monmap"), "--keyring", str(self.home / "keyring"))
        self.monitor.start()
        for number, osd in enumerate(self.osds):
            identity = str(uuid.uuid4())
            self._run("ceph", "osd", "new", identity, str(number))
            (self.home / f"osd-{number}").mkdir()
            self._run("ceph-osd", "-i", str(number), "--mkfs", "--osd-uuid", identity)
            osd.start()
        self._run("ceph", "osd", "pool", "create", POOL, "32", "32", "replicated")
        self._run("ceph", "osd", "pool", "application", "enable", POOL, POOL)
        self._until_complete()

    def stop(self) -> None:
        """Ends all daemons. The data is of no use afterwards."""
        for daemon in [*self.osds, self.monitor]:
            daemon.kill()

    def settings(self) -> dict[str, str]:
        """Returns the settings of a Holdall server that uses the cluster. The server loads librados when it starts."""
        return {
            "HOLDALL_ENGINES_PARTS": f"rados:{self.home / 'ceph.conf'}#{POOL}",
            "LD_LIBRARY_PATH": self.environment.get("LD_LIBRARY_PATH", ""),
        }

    def count(self) -> int:
        """Returns the number of objects in the pool."""
        return len(self._run("rados", "-p", POOL, "ls").splitlines())

    def strike(self) -> str:
        """Kills the next OSD."""
        self.turn = (self.turn + 1) % len(self.osds)
        self.osds[self.turn].kill()
        return f"OSD {self.turn}"

    def mend(self) -> None:
        """Starts the OSD again, and waits until it is in use."""
        self.osds[self.turn].start()
        self._until_complete()

    def _until_complete(self) -> None:
        until("all OSDs", lambda: f"{len(self.osds)} up" in self._run("ceph", "osd", "stat"))
        # The pool works when it accepts an object.
        self._run("rados", "-p", POOL, "put", "probe", "/dev/null")
        self._run("rados", "-p", POOL, "rm", "probe")

    def _create_keys(self) -> None:
        """Creates the keys of all daemons before the monitor starts, so that it knows them."""
        ring = str(self.home / "keyring")
        everything = ["--cap", "mon", "allow *", "--cap", "osd", "allow *"]
        self._run("ceph-authtool", "--create-keyring", ring, "--gen-key", "-n", "mon.", *everything)
        for name in ("client.admin", *(f"osd.{number}" for number in range(len(self.osds)))):
            self._run("ceph-authtool", ring, "--gen-key", "-n", name, *everything)

    def _libraries(self) -> pathlib.Path:
        """Returns the folder of Ceph's plugins: beside the unpacked programs, or that of the system."""
        program = pathlib.Path(run(["bash", "-c", "command -v ceph-osd"], self.environment).strip())
        return next(iter(program.parents[1].glob("lib/*-linux-gnu/rados-classes"))).parent

    def _daemon(self, program: str, name: str) -> Process:
        return Process([program, "-f", "-i", name], self.home / f"{program}.{name}.out", self.environment)

    def _run(self, *command: str) -> str:
        return run(command, self.environment)
