"""Machines that share one network namespace, which has only the loopback interface, and that lose unsynced writes when they are killed."""

import contextlib
import fcntl
import os
import pathlib
import re
import struct

from containers import CGROUPS
from containers import Machine
from containers import Network
from containers import call
from ground import EXT4_IOC_SHUTDOWN
from ground import NO_LOG_FLUSH
from process import until
from scenario import expect

# The machines and the client have addresses that begin with NETWORK. Each machine uses one with LOCAL in place of 127.0.0.1.
NETWORK, LOCAL = "127.0.10.", "127.0.20."


class LoopbackNetwork(Network):
    """The packet filter gives each connection the source address of the machine whose process has opened it."""

    def create(self, address: str) -> None:
        """Gives all other connections the address of this process."""
        self.addresses: dict[str, str] = {}
        call("ip", "link", "set", "lo", "up")
        # The faults come before all rules of the machines.
        call("nft", "-f", "-", given=f"""table ip drill {{
            chain faults {{ type filter hook prerouting priority -450; }}
            chain sources {{ type nat hook postrouting priority 100; ip daddr {NETWORK}0/24 meta mark 0 snat to {address}; }}
        }}\n""")

    def plug(self, name: str, address: str) -> None:
        """Gives a machine its address."""
        self.addresses[name] = address
        cgroup, mark = (self.cgroup / name).relative_to(CGROUPS), address.rpartition(".")[2]
        call("ip", "-batch", "-", given=f"netns attach {name} {os.getpid()}\naddress replace {address}/32 dev lo\n")
        call("nft", "-f", "-", given=f"""table ip drill {{
            chain marks {{ type filter hook output priority -150; socket cgroupv2 level {len(cgroup.parts)} "{cgroup}" meta mark set {mark}; }}
            chain sources {{ ip daddr {NETWORK}0/24 meta mark {mark} snat to {address}; }}
        }}\n""")
        self.mend()

    def unplug(self, name: str) -> None:
        """Drops all packets of a machine."""
        self.drop(name, sent=True, received=True)

    def drop(self, port: str, *, sent: bool, received: bool) -> None:
        """Drops the packets that a machine sends to others, or receives from them, or both."""
        address = self.addresses[port]
        # The reset with which a firewall rejects a packet of its own machine crosses no network. Unlike that of a closed socket,
        # it acknowledges nothing.
        rules = ["tcp flags == rst tcp sport 3901 accept", "tcp flags == rst tcp dport 3901 accept"]
        # A reply has been translated back by now, so only its connection has the real addresses.
        for source in ("ip", "ct direction reply ct reply ip"):
            rules += [f"{source} saddr {address} {source} daddr != {address} drop"] * sent
            rules += [f"{source} daddr {address} {source} saddr != {address} drop"] * received
        call("nft", "-f", "-", given="".join(f"add rule ip drill faults {rule}\n" for rule in rules))

    def mend(self) -> None:
        """Lets all packets pass again."""
        call("nft", "flush", "chain", "ip", "drill", "faults")


class LoopbackMachine(Machine):
    """A machine whose changes are in an ext4 on its disk."""

    def disk_file(self, home: pathlib.Path) -> pathlib.Path:
        """Returns a path in memory. On one disk of the host, each machine would wait for the syncs of the others."""
        file = pathlib.Path("/run", f"{self.name}.image")
        file.unlink(missing_ok=True)
        return file

    def mount(self, folder: pathlib.Path) -> None:
        """Mounts the disk, after formatting it if it is new, and tells the machine its addresses."""
        device, self.mounted = os.readlink(f"/proc/self/fd/{self.disk}"), folder / "mounted"
        if not self.mounted.exists():
            self.mounted.mkdir()
            call("mkfs.ext4", "-q", device)
        call("mount", "-o", "noinit_itable", device, str(self.mounted))
        super().mount(self.mounted)
        (self.root / "etc/ssh/sshd_config.d/address.conf").write_text(f"ListenAddress {self.address}\n")
        (self.root / "etc/three-machines.env").write_text(
            f"ONLY_ADDRESS={self.address}\nLISTEN={self.address}\nLOOPBACK={self.address.replace(NETWORK, LOCAL)}\n")

    def stop_disk(self) -> None:
        """Stops the machine and its file system at once, as a power failure does. `kill` must follow."""
        self.freeze(True)
        descriptor = os.open(self.mounted, os.O_RDONLY)
        try:
            expect(os.fstat(descriptor).st_dev == os.fstat(self.disk).st_rdev, f"{self.mounted} is not on the disk of {self.name}")
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        finally:
            os.close(descriptor)

    def reboot(self) -> None:
        """Boots a killed machine from what has reached its disk."""
        call("umount", str(self.root), str(self.mounted))
        # The other containers have inherited the mounts, and keep them until the folders are removed.
        for folder in (self.root, self.mounted):
            folder.rmdir()
            folder.mkdir()
        until("the end of the stopped file system", self._is_disk_free)
        self.mount(self.mounted.parent)
        self.boot()

    def memory(self) -> int:
        """Returns the bytes of memory of all its processes. Pages that several of them share count once."""
        total = 0
        for processes in self.cgroup.glob("payload/**/cgroup.procs"):
            with contextlib.suppress(OSError):
                for process in processes.read_text().split():
                    with contextlib.suppress(OSError):
                        sizes = pathlib.Path("/proc", process, "smaps_rollup").read_text()
                        total += sum(int(size) << 10 for size in re.findall(r"^Pss: +(\d+)", sizes, re.MULTILINE))
        return total

    def remove(self) -> None:
        """Ends the machine, and releases its disk."""
        super().remove()
        call("umount", "--lazy", str(self.mounted))

    def _is_disk_free(self) -> bool:
        with contextlib.suppress(OSError):
            os.close(os.open(f"/proc/self/fd/{self.disk}", os.O_RDONLY | os.O_EXCL))
            return True
        return False
