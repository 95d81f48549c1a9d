"""The Debian package under systemd, on a machine that has the recommended packages. check.sh starts this."""

import contextlib
import http.client
import os
import pathlib
import re
import shutil
import socket
import ssl
import tomllib

from checks import equal
from checks import true
from containers import Machine
from containers import Network
from deployed import PATIENCE
from deployed import WORK
from deployed import expect_objects
from deployed import expect_previews
from deployed import run_in_order
from deployed import store_objects
from deployed import wait
from process import exit_with
from site_clients import Clients

from s3 import Client

DATA = "/var/lib/holdall/data"
JOURNAL = "journalctl --unit holdall --no-pager"
SITE = "files.example.test"

# Pebble replaces Let's Encrypt.
AUTHORITY = f"""
echo 127.0.0.1 {SITE} >>/etc/hosts
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=pebble -addext subjectAltName=DNS:{SITE} -addext basicConstraints=CA:FALSE \\
    -out /srv/pebble.pem -keyout /srv/pebble.key
echo '{{"pebble": {{"listenAddress": ":14000", "managementListenAddress": ":15000", "tlsPort": 443,
    "certificate": "/srv/pebble.pem", "privateKey": "/srv/pebble.key"}}}}' >/srv/pebble.json
systemd-run --setenv PEBBLE_VA_NOSLEEP=1 --setenv PEBBLE_WFE_NONCEREJECT=0 /srv/pebble -config /srv/pebble.json
printf '%s\\n' HOLDALL_ACME_DIRECTORY=https://{SITE}:14000/dir HOLDALL_OUTGOING_CA=/srv/pebble.pem >/etc/holdall/secrets.env
"""


class Service:
    """The checks, in their order."""

    def __init__(self, machine: Machine):
        self.machine = machine
        self.clients = Clients(SITE, machine.address)
        self.link = self.root = ""

    def run(self, commands: str) -> str:
        return self.machine.run(commands, PATIENCE).strip()

    def show(self, name: str) -> str:
        return self.run(f"systemctl show holdall --value --property {name}")

    def connect(self, port: int = 80) -> Client:
        keys = tomllib.loads(self.run(f"grep _key {DATA}/credentials.toml"))
        return Client(port, keys["access_key"], keys["secret_key"], timeout=120, host=self.machine.address)

    def install(self) -> None:
        """The package installs and starts, and keeps its secret out of the journal."""
        self.run("apt-get install -y ./holdall.deb; systemctl enable --now holdall")
        self.run("holdall status")
        equal(self.run(f"stat --format %U /proc/{self.show('MainPID')}"), "holdall", "the user of the server")
        true(self.connect().secret_key not in self.run(JOURNAL), "the journal has the secret key")

    def configure(self) -> None:
        """The service can use port 80, and a reload keeps its process."""
        self.run("sed -i s/127.0.0.1:9000/0.0.0.0:80/ /etc/holdall/holdall.toml\n"
                 "echo HOLDALL_CONSOLE_ADDRESS=0.0.0.0:9102 >/etc/holdall/secrets.env; systemctl restart holdall")
        process = self.show("MainPID")
        self.run("systemctl reload holdall")
        store_objects(self.connect())
        equal(self.show("MainPID"), process, "the process")

    def previews(self) -> None:
        """Previews work with the restrictions of the unit."""
        expect_previews(self.connect(), self.connect(9102))

    def crashes(self) -> None:
        """The server returns after a kill and after a boot."""
        self.run("systemctl kill --signal KILL holdall")
        expect_objects(self.connect())
        equal(self.show("NRestarts"), "1", "the restarts")
        self.machine.kill()
        self.machine.boot()
        expect_objects(self.connect())

    def upgrade(self) -> None:
        """An upgrade restarts the server, and keeps its settings."""
        process = self.show("MainPID")
        self.run("dpkg --install holdall.deb")
        true(self.show("MainPID") not in (process, "0"), "there is no new process")
        expect_objects(self.connect())

    def unmounted(self) -> None:
        """An unmounted disk is refused until it is back."""
        self.run(f"systemctl stop holdall; mv {DATA} /srv/away; install -d -o holdall {DATA}; ! systemctl start holdall")
        wait("the refusal", lambda: "held a deployment until now" in self.run(JOURNAL))
        self.run(f"mv --no-target-directory /srv/away {DATA}")
        expect_objects(self.connect())

    def purge(self) -> None:
        """A purge stops the server, and keeps the data."""
        self.run("apt-get purge -y holdall")
        equal(self.show("ActiveState"), "inactive", "the state of the unit")
        self.run(f"test -s {DATA}/holdall-volume.json; test -s /etc/holdall/secrets.env; test ! -e /usr/bin/holdall")

    def fetch(self, port: int, trusted: str, path: str) -> str:
        """Returns the reply of the site, or an empty text if it has no certificate of this authority."""
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(SITE, port)) as connection:
            plain = socket.create_connection((self.machine.address, port), PATIENCE)
            connection.sock = ssl.create_default_context(cadata=trusted).wrap_socket(plain, server_hostname=SITE)
            connection.request("GET", path)
            return connection.getresponse().read().decode()
        return ""

    def is_served(self) -> bool:
        return "installed" in self.fetch(443, self.root, "/status.php")

    def site(self) -> None:
        """Two commands make a site with a trusted certificate, and show the link for its first administrator only to root."""
        shutil.copy(str(shutil.which("pebble")), self.machine.root / "srv")
        self.run(f"rm -r /var/lib/holdall {AUTHORITY}")
        own = self.run("cat /srv/pebble.pem")
        wait("the authority", lambda: "CERTIFICATE" in self.fetch(15000, own, "/roots/0"))
        self.root = self.fetch(15000, own, "/roots/0")
        self.run("apt-get install -y ./holdall.deb")
        for url in (SITE, f"https://{SITE}/path", f'https://{SITE}"'):
            true(not self.machine.succeeds(f"holdall-setup '{url}'"), f"{url} is accepted")
        equal(self.run("dpkg --verify holdall"), "", "the changes after a refusal")
        [(self.link, code)] = re.findall(rf"(https://{SITE}/#/invitation/(\S+))", self.run(f"holdall-setup https://{SITE}"))
        wait("the certificate", self.is_served)
        true(code not in self.run(f"holdall-setup https://{SITE}; {JOURNAL}"), "the link is shown again")
        equal(self.run(f"grep -qFe {code} /run/holdall.out; stat --format '%U %a' /run/holdall.out"), "root 600", "the access to the output")

    def browser(self) -> None:
        """Chromium verifies the site, creates the administrator from the link, and transfers a file."""
        self.clients.visit(self.link, self.root)

    def programs(self) -> None:
        """With credentials from the page, nextcloudcmd and aws-cli exchange files under the same name."""
        self.clients.exchange()

    def wrong_urls(self) -> None:
        """A port that is in use leaves the site as it was, and a name without a certificate is reported."""
        output = self.run(f"! holdall-setup https://{SITE}:14000 2>&1")
        true("former settings again" in output and self.is_served(), output)
        output = self.run("! holdall-setup https://wrong.example.test 2>&1")
        true("no new certificate for wrong.example.test" in output, output)
        self.run(f"holdall-setup https://{SITE}")
        true(self.is_served(), "the former name has lost its certificate")


def main() -> int:
    [package] = pathlib.Path(os.environ["HOLDALL_PACKAGES"]).glob("*_amd64.deb")
    with contextlib.ExitStack() as ends:
        network = ends.enter_context(contextlib.closing(Network("10.0.0.2")))
        machine = Machine(network, WORK, os.environ["MACHINE_ROOT"], "server", "10.0.0.11")
        ends.callback(machine.remove)
        shutil.copy(package, machine.root / "root/holdall.deb")
        machine.boot()
        service = Service(machine)
        steps = [service.install, service.configure, service.previews, service.crashes, service.upgrade, service.unmounted, service.purge,
                 service.site, service.browser, service.programs, service.wrong_urls]
        return run_in_order("service", steps, lambda: service.run(f"{JOURNAL} --lines 30"))


if __name__ == "__main__":
    exit_with(main)
