"""Debian machines on a private network: each is a container with its own systemd, root file system, disk and network stack.

The network, the mounts and the loop devices end with this process. Nothing on the network has a route to the outside.
"""

import contextlib
import ctypes
import os
import pathlib
import subprocess
import tempfile

from process import Process
from process import Unavailable
from process import environment_of
from process import until

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
CGROUPS = pathlib.Path("/sys/fs/cgroup")
PREFIX = "holdall-machines-"
BRIDGE = "switch"
DISK_BYTES = 10 << 30  # of a sparse file


def call(*command: str, given: str = "", patience: float = 60) -> str:
    """Runs a program of the host, and returns its output."""
    done = subprocess.run(command, input=given, capture_output=True, text=True, check=False, timeout=patience)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: {(done.stdout + done.stderr)[-2000:]}")
    return done.stdout


def remove_cgroup(cgroup: pathlib.Path) -> None:
    """Kills all processes of a control group, and removes it."""
    if cgroup.exists():
        (cgroup / "cgroup.kill").write_text("1")
        until("the end of all processes", lambda: "populated 0" in (cgroup / "cgroup.events").read_text())
        for folder, _, _ in os.walk(cgroup, topdown=False):
            os.rmdir(folder)


class Network:
    """A bridge in a new network namespace, into which this process moves. Create it before any thread."""

    def __init__(self, address: str):
        self.environment = environment_of("programs.sh", "systemd-container", "systemd", "nftables", "iproute2")
        libraries = self.environment["LD_LIBRARY_PATH"].split(":")
        self.environment["LD_LIBRARY_PATH"] = ":".join([*libraries, *(f"{folder}/systemd" for folder in libraries)])
        os.environ.update(self.environment)
        if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
            raise Unavailable(f"needs namespaces: {os.strerror(ctypes.get_errno())}")
        call("mount", "--make-rprivate", "/")
        call("mount", "-t", "tmpfs", "tmpfs", "/run")
        call("mount", "-t", "tmpfs", "tmpfs", str(CGROUPS))
        call("mount", "-t", "cgroup2", "cgroup2", str(CGROUPS))
        own = pathlib.Path("/proc/self/cgroup").read_text().rpartition("0::/")[2].strip()
        for left in (CGROUPS / own).glob(f"{PREFIX}*"):
            if not pathlib.Path("/proc", left.name.removeprefix(PREFIX)).exists():
                remove_cgroup(left)
        self.cgroup = CGROUPS / own / f"{PREFIX}{os.getpid()}"
        self.cgroup.mkdir()
        if not (self.cgroup / "cgroup.kill").exists():
            self.cgroup.rmdir()
            raise Unavailable("needs Linux 5.14 or later")
        self.create(address)

    def create(self, address: str) -> None:
        """Creates the bridge, with the address of this process."""
        call("ip", "-batch", "-", given=f"link set lo up\nlink add {BRIDGE} address 02:00:00:00:00:01 type bridge\n"
                                        f"address add {address}/24 dev {BRIDGE}\nlink set {BRIDGE} up\n")

    def plug(self, name: str, address: str) -> None:
        """Connects a machine, and provides its network namespace in /run/netns."""
        hardware = f"02:00:00:00:01:{int(address.rpartition('.')[2]):02x}"
        call("ip", "-batch", "-", given=f"netns add {name}\nlink add {name} type veth peer eth0 address {hardware} netns {name}\n"
                                        f"link set {name} master {BRIDGE} up\n")
        call("ip", "-netns", name, "-batch", "-", given=f"link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up\n")

    def unplug(self, name: str) -> None:
        """Disconnects a machine."""
        call("ip", "link", "delete", name)

    def drop(self, port: str, *, sent: bool, received: bool) -> None:
        """Drops the frames that the machine at this port of the bridge sends, or receives, or both."""
        call("nft", "-f", "-", given=f"""table bridge faults {{
            chain sent {{ type filter hook prerouting priority 0; {f'iifname "{port}" drop;' if sent else ''} }}
            chain received {{ type filter hook postrouting priority 0; {f'oifname "{port}" drop;' if received else ''} }}
        }}\n""")

    def mend(self) -> None:
        """Lets all frames pass again."""
        call("nft", "flush", "ruleset")

    def close(self) -> None:
        """Ends all machines."""
        remove_cgroup(self.cgroup)


class Machine:
    """A machine with an empty disk /dev/sdb. Its root file system is a layer over `image`, and all machines share /backup."""

    def __init__(self, network: Network, folder: pathlib.Path, image: str, name: str, address: str):
        self.network, self.name, self.address = network, name, address
        self.cgroup = network.cgroup / name
        home = folder / name
        self.image, self.root = image, home / "root"
        self.root.mkdir(parents=True)
        (folder / "backup").mkdir(exist_ok=True)
        try:
            self.disk = _attach(self.disk_file(home))
            self.mount(home)
        except AssertionError as reason:
            raise Unavailable(f"needs overlayfs and loop devices: {reason}") from reason
        (self.root / "etc/hostname").write_text(f"{name}\n")
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{address} {name}\n")
        self.node = pathlib.Path("/run", f"{name}.disk")
        self.container = Process([
            "sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', str(self.cgroup),
            "systemd-nspawn", "--quiet", "--boot", "--register=no", "--keep-unit", "--console=pipe", "--link-journal=no",
            "--resolv-conf=off", "--timezone=off", "--settings=no", f"--machine={name}", f"--directory={self.root}",
            f"--network-namespace-path=/run/netns/{name}", "--capability=CAP_NET_ADMIN", f"--bind={self.node}:/dev/sdb",
            "--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self",
            # A machine whose drill has died ends at once, and does not shut down for minutes.
            f"--bind={folder}/backup:/backup", "--kill-signal=SIGKILL",
        ], home / "console.log", network.environment)

    def disk_file(self, home: pathlib.Path) -> pathlib.Path:
        """Returns the path for the content of the disk."""
        return home / "disk"

    def mount(self, folder: pathlib.Path) -> None:
        """Mounts the root file system, which keeps its changes in a folder."""
        for part in ("changes", "work"):
            (folder / part).mkdir(exist_ok=True)
        call("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={self.image},upperdir={folder}/changes,workdir={folder}/work", str(self.root))

    def boot(self) -> None:
        """Connects the machine and starts its systemd. Returns when it accepts commands."""
        # As after a real boot, the disk belongs to root.
        self.node.unlink(missing_ok=True)
        os.mknod(self.node, 0o60660, os.fstat(self.disk).st_rdev)
        self.cgroup.mkdir()
        self.network.plug(self.name, self.address)
        self.container.start()
        self.container.until(f"{self.name} has booted", lambda: self.succeeds("true"), 120)

    def kill(self) -> None:
        """Ends the machine at once. Its link goes first, so that no peer is told about the end of a connection."""
        if self.cgroup.exists():
            self.network.unplug(self.name)
            remove_cgroup(self.cgroup)
            self.container.kill()
            call("ip", "netns", "delete", self.name)

    def freeze(self, frozen: bool) -> None:
        """Stops all processes, or lets them continue. The kernel goes on acknowledging packets."""
        (self.cgroup / "cgroup.freeze").write_text(str(int(frozen)))

    def run(self, commands: str, patience: float = 60) -> str:
        """Runs commands in bash as root, up to the first error, and returns their output."""
        processes = (self.cgroup / "payload/init.scope/cgroup.procs").read_text().split()
        systemd = next((number for number in processes if _is_first(number)), None)
        if systemd is None:
            raise AssertionError(f"{self.name} does not run")
        with tempfile.NamedTemporaryFile("w", dir=self.root / "root", prefix=".commands") as script:
            script.write(commands)
            script.flush()
            try:
                return call("nsenter", "--target", systemd, "--mount", "--pid", "--root", "--wd", "env", "-i", "systemd-run", "--quiet",
                            "--wait", "--pipe", "--collect", "--uid=root", "--working-directory=/root",
                            "bash", "-e", "-o", "pipefail", pathlib.Path(script.name).name, patience=patience)
            except (AssertionError, subprocess.TimeoutExpired) as reason:
                raise AssertionError(f"on {self.name}:\n{commands}\n{reason}") from None

    def succeeds(self, commands: str, patience: float = 20) -> bool:
        """Returns whether commands end without an error."""
        with contextlib.suppress(AssertionError, OSError):
            self.run(commands, patience)
            return True
        return False

    def has_address(self, address: str) -> bool:
        """Returns whether the machine has this address."""
        return bool(call("ip", "-netns", self.name, "-oneline", "address", "show", "to", f"{address}/32"))

    def remove(self) -> None:
        """Ends the machine, and releases its root file system and its disk."""
        self.kill()
        call("umount", "--lazy", str(self.root))
        os.close(self.disk)


def _is_first(process: str) -> bool:
    """Returns whether a process has the number 1 in its container."""
    return "\t1\nNSpgid" in pathlib.Path("/proc", process, "status").read_text()


def _attach(file: pathlib.Path) -> int:
    """Returns an open loop device on a new file. The kernel detaches it when the last process closes it."""
    with open(file, "wb") as image:
        image.truncate(DISK_BYTES)
    device = call("losetup", "--find", "--show", str(file)).strip()
    descriptor = os.open(device, os.O_RDONLY)
    call("losetup", "--detach", device)
    return descriptor
