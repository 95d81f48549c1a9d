"""Certificates by ACME, from Pebble, the test authority of Let's Encrypt."""

import contextlib
import http.client
import json
import pathlib
import shutil
import ssl
import subprocess
import urllib.request
from typing import cast

import checks
from checks import equal
from checks import true
from place import Place
from place import check
from place import scratch
from place import shifted_clock
from process import Process
from process import until

import server as holdall

SITE, SECOND = "files.example.test", "s3.example.test"


class Authority:
    """Pebble, with a DNS server in which all names lead to this machine. It validates them at `port`."""

    def __init__(self, folder: pathlib.Path, ends: contextlib.ExitStack, port: int):
        pebble, resolver = shutil.which("pebble"), shutil.which("pebble-challtestsrv")
        if not pebble or not resolver:
            raise checks.Skipped("needs pebble")
        api, management, dns, control = (f"127.0.0.1:{holdall.free_port()}" for _ in range(4))
        own, key, config = (str(folder / name) for name in ("pebble.pem", "pebble.key", "pebble.json"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "999", "-subj", "/CN=pebble", "-out", own,
                        "-keyout", key, "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"],
                       check=True, capture_output=True)
        pathlib.Path(config).write_text(json.dumps({"pebble": {
            "listenAddress": api, "managementListenAddress": management, "certificate": own, "privateKey": key, "tlsPort": port,
            "certificateValidityPeriod": 90 * 86400}}))
        names = Process([resolver, "-dns01", dns, "-management", control, "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="],
                        folder / "dns.log", {})
        self.process = Process([pebble, "-strict", "-config", config, "-dnsserver", dns], folder / "pebble.log", {"PEBBLE_VA_NOSLEEP": "1"})
        self.settings = {"HOLDALL_PUBLIC_URL": f"https://{SITE}:{port}", "HOLDALL_ACME_DIRECTORY": f"https://{api}/dir", "HOLDALL_OUTGOING_CA": own}
        self.trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.trust.load_verify_locations(own)
        self.root_url = f"https://{management}/roots/0"
        ends.callback(names.kill)
        ends.callback(self.process.kill)
        names.start()
        self.start()

    def start(self) -> None:
        """Starts Pebble, which then has a new root and no accounts."""
        def has_root() -> bool:
            with contextlib.suppress(OSError), urllib.request.urlopen(self.root_url, context=self.trust) as reply:
                urllib.request.urlopen(self.settings["HOLDALL_ACME_DIRECTORY"], context=self.trust).close()
                self.trust.load_verify_locations(cadata=reply.read().decode())
                return True
            return False
        self.process.start()
        self.process.until("the root of Pebble", has_root)

    def orders(self) -> int:
        """Returns the number of all orders."""
        return self.process.log.read_text().count("Added order")

    def connect(self, place: Place, name: str = SITE) -> http.client.HTTPConnection:
        """Returns a connection whose certificate is verified."""
        connection = http.client.HTTPConnection("127.0.0.1", place.server.port, timeout=60)
        connection.connect()
        connection.sock, connection.auto_open = self.trust.wrap_socket(connection.sock, server_hostname=name), False
        return connection

    def certificate(self, place: Place, name: str = SITE) -> bytes:
        """Returns the certificate of a server, or nothing if a client refuses it."""
        with contextlib.suppress(ssl.SSLError), contextlib.closing(self.connect(place, name)) as connection:
            return cast(ssl.SSLSocket, connection.sock).getpeercert(binary_form=True) or b""
        return b""

    def serve(self, place: Place, name: str = SITE, **settings: str) -> bytes:
        """Starts a server, and waits for its certificate."""
        place.server.settings |= self.settings | settings
        place.server.start()
        until(f"the certificate of {name}", lambda: bool(self.certificate(place, name)), 180)
        return self.certificate(place, name)


def await_problem(place: Place, text: str) -> None:
    """Waits until the status fails and has a text."""
    until(text, lambda: (status := place.shell("holdall status")).returncode != 0 and text in status.stdout, pause=0.5)


def await_health(place: Place) -> None:
    """Waits until the status is healthy."""
    until("a healthy status", lambda: place.shell("holdall status").returncode == 0, pause=0.5)


@check("certificates outlast a kill, and come back with a backup, while the authority is unreachable")
def stored(_: None) -> None:
    with scratch() as (folder, ends):
        place, restored = Place(folder / "site", ends), Place(folder / "restored", ends)
        authority = Authority(folder, ends, place.server.port)
        second = authority.serve(place, SECOND, HOLDALL_ACME_NAMES=SECOND)
        await_health(place)
        place.type("holdall backup create $BACKUP")
        authority.process.kill()
        place.server.kill()
        true(not any(b"PRIVATE KEY" in path.read_bytes() for path in place.folder.rglob("*") if path.is_file()), "the keys are sealed")
        place.server.start()
        equal(authority.certificate(place, SECOND), second, "the certificate right after a start")
        restored.type(f"holdall backup restore {place.variables['BACKUP']} $VOLUMES")
        restored.server.options = ["--trial"]
        equal(authority.serve(restored), authority.certificate(place))
        place.check()


@check("a renewal that fails is reported, and one that succeeds drops no connection")
def renewal(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "site", ends)
        authority = Authority(folder, ends, place.server.port)
        first = authority.serve(place, **shifted_clock())
        authority.process.kill()
        place.server.stop()
        equal(authority.serve(place, FAKETIME="+61d"), first)
        await_problem(place, f"no new certificate for {SITE}")
        authority.start()
        connection = ends.enter_context(contextlib.closing(authority.connect(place)))

        def is_renewed() -> bool:
            now = authority.certificate(place)
            connection.request("GET", "/status.php", headers={"host": SITE})
            true(bool(now) and json.load(connection.getresponse())["installed"], "old and new connections work")
            return now != first
        true(not is_renewed(), "the pause after a failure")
        place.type("holdall job start acme")
        until("the renewal", is_renewed)
        # Pebble has the real time.
        await_problem(place, "check the clock")


@check("an operator replaces a leaked key, and a certificate that is not yet valid is reported")
def replacement(_: None) -> None:
    with scratch() as (folder, ends):
        place = Place(folder / "site", ends)
        authority = Authority(folder, ends, place.server.port)
        leaked = authority.serve(place, SECOND, HOLDALL_ACME_NAMES=SECOND)
        await_health(place)
        authority.process.kill()
        place.rotate_key()
        for name in (SITE, SECOND):
            await_problem(place, f"no new certificate for {name}")
        authority.start()
        place.type("holdall job start acme")
        await_health(place)
        until("the new certificate", lambda: authority.certificate(place, SECOND) not in (b"", leaked))
        place.server.stop()
        true("tls.certificate" in place.type("HOLDALL_TLS_ADMIN=true holdall serve $VOLUMES", code=2), "no plain admin listener by surprise")
        authority.serve(place, **shifted_clock() | {"FAKETIME": "-1d"})
        await_problem(place, "not yet valid")


@check("a restored deployment orders nothing until it is adopted")
def restored_copy(_: None) -> None:
    with scratch() as (folder, ends):
        place, restored = Place(folder / "site", ends), Place(folder / "restored", ends)
        authority = Authority(folder, ends, restored.server.port)
        place.server.start()
        place.type("holdall backup create $BACKUP")
        restored.type(f"holdall backup restore {place.variables['BACKUP']} $VOLUMES")
        restored.server.settings |= authority.settings
        restored.server.start()
        await_problem(restored, f"the order for {SITE} is held")
        equal(authority.orders(), 0)
        restored.type("holdall adopt --yes")
        until("the certificate", lambda: bool(authority.certificate(restored)))


@check("a failed validation is named, and a restart does not repeat it")
def unreachable_site(_: None) -> None:
    with scratch() as (folder, ends):
        place, closed_port = Place(folder / "site", ends), holdall.free_port()
        authority, orders = Authority(folder, ends, closed_port), []
        place.server.settings |= authority.settings
        for _start in range(2):
            place.server.start()
            await_problem(place, f":{closed_port}")
            orders.append(authority.orders())
            place.server.stop()
        true(0 < orders[0] == orders[1], f"the orders: {orders}")


@check("a standby has the certificate before the name leads to it, and knows of an unfinished replacement")
def standby(_: None) -> None:
    with scratch() as (folder, ends):
        primary, second = Place(folder / "primary", ends), Place(folder / "standby", ends)
        authority = Authority(folder, ends, primary.server.port)
        certificate = authority.serve(primary)
        second.server.settings |= authority.settings
        second.server.start()
        primary.type(f"holdall site add {second.admin_url}")
        primary.await_standby()
        until("the certificate on the standby", lambda: authority.certificate(second) == certificate)
        await_health(second)
        authority.process.kill()
        primary.rotate_key()
        await_problem(primary, "no new certificate")
        await_problem(second, "is not replaced yet")
        authority.start()
        primary.type("holdall job start acme")
        await_health(second)
        true(authority.certificate(second) not in (b"", certificate), "the new certificate on the standby")


@check("in shared mode, another server answers the challenge, and both get the certificate")
def shared(_: None) -> None:
    with scratch() as (folder, ends):
        first, second = Place(folder / "first", ends, shared=True), Place(folder / "second", ends)
        authority = Authority(folder, ends, second.server.port)
        first.server.settings |= authority.settings
        first.server.start()
        await_problem(first, "no new certificate")
        second.server.volumes, second.server.settings = [], first.server.settings | second.server.settings
        second.server.start()
        second.type("holdall job start acme")
        until("the certificate on both", lambda: authority.certificate(first) == authority.certificate(second) != b"")


if __name__ == "__main__":
    checks.main("bad days, ACME", None)
