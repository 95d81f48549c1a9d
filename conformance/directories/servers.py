"""Real directories from Debian's packages: OpenLDAP's slapd, and Samba as a domain controller of Active Directory.

As a program, this fetches the packages of Samba.
"""

import atexit
import base64
import fcntl
import pathlib
import socket
import struct
import subprocess
import time

from checks import until
from people import new_folder
from process import Process
from process import environment_of
from process import exit_with
from process import run

from server import free_port

BASE = "dc=example,dc=test"
PEOPLE, GROUPS = f"ou=people,{BASE}", f"ou=groups,{BASE}"
PASSWORD = "Pass-w0rd-ü"
SLAPD = ("slapd", "ldap-utils")
SAMBA = ("samba", "samba-ad-dc", "samba-ad-provision", "samba-dsdb-modules", "samba-vfs-modules", "winbind", "ldb-tools")


def tree(environment: dict[str, str]) -> pathlib.Path:
    """Returns the folder into which setup/programs.sh has unpacked the packages."""
    return pathlib.Path(environment["PATH"].partition(":")[0]).parents[1]


class Directory:
    """A directory with a self-signed certificate, which an administrator changes with ldapmodify."""

    admin = ""
    user_filter = ""
    group_filter = ""
    group_class = ""
    process: Process

    def __init__(self, port: int, tls_port: int):
        self.port, self.tls_port = port, tls_port
        self.folder = new_folder()
        self.certificate, self.key = self.folder / "certificate.pem", self.folder / "key.pem"
        self.tools = {**environment_of("programs.sh", *SLAPD), "LDAPTLS_REQCERT": "never"}
        run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=directory.example.test", "-days", "2",
             "-keyout", str(self.key), "-out", str(self.certificate)], self.tools)

    def start(self) -> None:
        """Starts the directory with the data that it has."""
        self.process.start()
        atexit.register(self.process.kill)

        def is_ready() -> bool:
            if not self.process.running():
                raise AssertionError(self.process.log.read_text()[-2000:])
            return self._modify("").returncode == 0

        until(is_ready, "the start of the directory")

    def _modify(self, ldif: str) -> subprocess.CompletedProcess[str]:
        command = ["ldapmodify", "-a", "-x", "-H", f"ldaps://127.0.0.1:{self.tls_port}", "-D", self.admin, "-w", PASSWORD]
        return subprocess.run(command, input=ldif, env=self.tools, capture_output=True, text=True, check=False, timeout=120)

    def change(self, dn: str, *lines: str) -> None:
        """Adds or changes an entry."""
        done = self._modify("\n".join([f"dn: {dn}", *lines, ""]))
        if done.returncode != 0:
            raise AssertionError(f"{dn}: {done.stderr}")

    def fill(self) -> None:
        """Creates the folders, and the account for searches."""
        for dn in (PEOPLE, GROUPS):
            self.change(dn, "objectClass: organizationalUnit")
        self.add_person("reader")

    def add_person(self, login: str, name: str = "") -> str:
        """Adds a person, and returns the name of the entry."""
        dn = f"cn={name or login},{PEOPLE}"
        self.change(dn, *self.person(login))
        return dn

    def add_group(self, name: str, *members: str) -> str:
        """Adds a group, and returns the name of the entry."""
        dn = f"cn={name},{GROUPS}"
        self.change(dn, f"objectClass: {self.group_class}", *(f"member: {member}" for member in (f"cn=reader,{PEOPLE}", *members)))
        return dn

    def person(self, login: str) -> list[str]:
        """Returns the attributes of a new person."""
        raise NotImplementedError

    def set_disabled(self, dn: str, is_disabled: bool) -> None:
        """Disables or enables an account."""
        raise NotImplementedError

    def renew_password(self, dn: str) -> None:
        """Sets the password of a person again."""
        time.sleep(1)  # OpenLDAP records the change in whole seconds.
        line = next(line for line in self.person("") if line.startswith(("userPassword:", "unicodePwd:")))
        self.change(dn, "changetype: modify", f"replace: {line.partition(':')[0]}", line)

    def variables(self) -> dict[str, str]:
        """Returns the variables with which MinIO uses this directory over LDAPS."""
        variables = {"SERVER_ADDR": f"127.0.0.1:{self.tls_port}", "LOOKUP_BIND_DN": f"cn=reader,{PEOPLE}", "LOOKUP_BIND_PASSWORD": PASSWORD,
                     "USER_DN_SEARCH_BASE_DN": BASE, "USER_DN_SEARCH_FILTER": self.user_filter,
                     "GROUP_SEARCH_BASE_DN": GROUPS, "GROUP_SEARCH_FILTER": self.group_filter}
        return {f"MINIO_IDENTITY_LDAP_{name}": text for name, text in variables.items()}


class Slapd(Directory):
    """OpenLDAP with password policies. Like Active Directory, it accepts a name with an empty password."""

    admin = f"cn=admin,{BASE}"
    user_filter = "(&(objectClass=inetOrgPerson)(uid=%s))"
    group_filter = "(&(objectClass=groupOfNames)(member=%d))"
    group_class = "groupOfNames"

    def __init__(self) -> None:
        super().__init__(free_port(), free_port())
        root, settings = tree(self.tools), self.folder / "slapd.conf"
        settings.write_text("\n".join([
            *(f"include {root}/etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "inetorgperson")),
            f"modulepath {root}/usr/lib/ldap", "moduleload back_mdb.so", "moduleload ppolicy.so", "allow bind_anon_dn",
            f"TLSCertificateFile {self.certificate}", f"TLSCertificateKeyFile {self.key}",
            "database mdb", f'suffix "{BASE}"', f'rootdn "{self.admin}"', f"rootpw {PASSWORD}", f"directory {self.folder}", "dbnosync",
            "access to attrs=userPassword by anonymous auth", "access to * by users read", "overlay ppolicy", ""]))
        urls = f"ldap://127.0.0.1:{self.port} ldaps://127.0.0.1:{self.tls_port}"
        self.process = Process(["slapd", "-d", "none", "-f", str(settings), "-h", urls], self.folder / "slapd.log", self.tools)
        self.start()
        self.change(BASE, "objectClass: domain")
        self.fill()

    def person(self, login: str) -> list[str]:
        return ["objectClass: inetOrgPerson", f"uid: {login}", f"sn: {login}", f"userPassword: {PASSWORD}"]

    def set_disabled(self, dn: str, is_disabled: bool) -> None:
        self.change(dn, "changetype: modify", "replace: pwdAccountLockedTime", *["pwdAccountLockedTime: 000001010000Z"] * is_disabled)


class Samba(Directory):
    """A domain controller that runs only its LDAP server. This process must have a network and mounts of its own."""

    admin = "Administrator@example.test"
    user_filter = "(&(objectCategory=person)(sAMAccountName=%s))"
    group_filter = "(&(objectClass=group)(member:1.2.840.113556.1.4.1941:=%d))"
    group_class = "group"

    def __init__(self) -> None:
        super().__init__(389, 636)
        programs = environment_of("programs.sh", *SAMBA)
        if [name for _, name in socket.if_nameindex() if name.startswith(("en", "eth", "wl"))]:
            raise AssertionError("Samba needs namespaces of its own; conformance/directories/run creates them")
        with socket.socket() as control:
            # SIOCSIFFLAGS with IFF_UP turns on the loopback interface.
            fcntl.ioctl(control, 0x8914, struct.pack("16sh22x", b"lo", 1))
        run(["mount", "-t", "overlay", "overlay", "-o", f"lowerdir={tree(programs)}/usr:/usr", "/usr"], programs)
        home, settings = self.folder / "domain", self.folder / "domain/etc/smb.conf"
        places = ("pid directory", "ncalrpc dir", "winbindd socket directory", "ntp signd socket directory")
        options = {"server services": "ldap", "interfaces": "127.0.0.1", "bind interfaces only": "yes", "netbios name": "DC",
                   "tls certfile": self.certificate, "tls keyfile": self.key, "tls cafile": "", "log file": self.folder / "log",
                   **{place: self.folder / place.split()[0] for place in places}}
        (self.folder / "empty.conf").touch()
        # Provisioning creates the database first, and then the shares, which need a file system with ACLs. Only the first step
        # is necessary here.
        script = ("import sys, samba.provision, samba.netcmd.main; samba.provision.setsysvolacl = lambda *_, **__: None; "
                  "samba.provision.smbd.set_simple_acl = samba.provision.smbd.chown = lambda *_, **__: None; "
                  "sys.exit(samba.netcmd.main.cmd_sambatool()._run('samba-tool', *sys.argv[1:]))")
        run(["/usr/bin/python3", "-c", script, "domain", "provision", f"--configfile={self.folder}/empty.conf", f"--targetdir={home}",
             "--realm=EXAMPLE.TEST", "--domain=EXAMPLE", "--host-name=dc", "--host-ip=127.0.0.1", "--server-role=dc", "--dns-backend=NONE",
             f"--adminpass={PASSWORD}"], programs, patience=900)
        command = ["samba", "-i", "-M", "single", "-s", str(settings), *(f"--option={name}={text}" for name, text in options.items())]
        self.process = Process(command, self.folder / "samba.log", programs)
        self.start()
        self.fill()

    def person(self, login: str) -> list[str]:
        password = base64.b64encode(f'"{PASSWORD}"'.encode("utf-16-le")).decode()
        return ["objectClass: user", f"sAMAccountName: {login}", f"unicodePwd:: {password}", "userAccountControl: 512"]

    def set_disabled(self, dn: str, is_disabled: bool) -> None:
        self.change(dn, "changetype: modify", "replace: userAccountControl", f"userAccountControl: {514 if is_disabled else 512}")


def fetch() -> int:
    """Fetches the packages."""
    for packages in (SLAPD, SAMBA):
        environment_of("programs.sh", *packages)
    return 0


if __name__ == "__main__":
    exit_with(fetch)
