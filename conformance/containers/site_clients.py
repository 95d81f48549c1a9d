"""Chromium, `nextcloudcmd` and aws-cli on a site. All of them verify its certificate."""

import json
import os
import pathlib
import shutil

from checks import Command
from checks import equal
from checks import random_bytes
from deployed import WORK
from deployed import shell

USER = "ann"
AUTHORITY = WORK / "certificates/ca-certificates.crt"
# aws-cli sends more than 8 MiB in parts.
FILES = {"from-browser": random_bytes(300_000), "from-sync": random_bytes(200_000), "from-aws": random_bytes(9 << 20)}


class Clients:
    """The programs of one person. They need the mount namespace of `containers.Network`, in which they replace files in /etc."""

    def __init__(self, name: str, address: str):
        self.url = f"https://{name}"
        self.credentials: dict[str, str] = {}
        shell(f"printf '%s\\n' '127.0.0.1 localhost' '{address} {name}' >$WORK/hosts; mount --bind $WORK/hosts /etc/hosts")
        for variable in [variable for variable in os.environ if variable.lower().endswith("_proxy") or variable.startswith("AWS_")]:
            del os.environ[variable]
        chromium = next(filter(None, map(shutil.which, ("chromium", "chromium-browser", "google-chrome"))))
        self.browser = Command("node", {"CHROMIUM": chromium}, [str(pathlib.Path(__file__).with_name("first_visit.mjs"))])

    def trust(self, root: str) -> None:
        """Makes a certificate the root of the system, and a root of Chromium."""
        store = f"{self.browser.home}/.pki/nssdb"
        shell(f"""
            mkdir -p {AUTHORITY.parent} {store}
            cat >{AUTHORITY}
            openssl rehash {AUTHORITY.parent}
            mount --bind {AUTHORITY.parent} /etc/ssl/certs
            certutil -d sql:{store} -A -n authority -t C,, -i {AUTHORITY}
        """, root)

    def visit(self, link: str, root: str) -> None:
        """Follows the link for the first administrator, which must fail until the browser trusts the root certificate."""
        copy = WORK / "download"
        arguments = (link, USER, self.browser.file("from-browser", FILES["from-browser"]), str(copy))
        self.browser.fails(*arguments, saying="ERR_CERT_AUTHORITY_INVALID")
        self.trust(root)
        self.credentials = json.loads(self.browser(*arguments))
        equal(copy.read_bytes(), FILES["from-browser"], "the download")
        equal(self.credentials["endpoint"], self.url, "the endpoint that the page shows")

    def exchange(self) -> None:
        """Each of the other two clients uploads a file, and must get the files of all three."""
        sync = Command("nextcloudcmd", {"QT_QPA_PLATFORM": "offscreen"}, ["--non-interactive", "-u", USER, "-p", self.credentials["password"]])
        aws = Command("aws", {"AWS_ACCESS_KEY_ID": self.credentials["id"], "AWS_SECRET_ACCESS_KEY": self.credentials["secret"],
                              "AWS_DEFAULT_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true", "AWS_CA_BUNDLE": str(AUTHORITY)},
                      ["--endpoint-url", self.url, "s3"])
        home = f"s3://{self.credentials['home']}/"
        # The sync client skips a file that has just changed.
        os.utime(sync.file("folder/from-sync", FILES["from-sync"]), (1e9, 1e9))
        aws("cp", aws.file("from-aws", FILES["from-aws"]), home)
        sync("--exclude", sync.file("excluded", b""), sync.path("folder"), self.url)
        aws("sync", home, aws.path("folder"))
        for client in (sync, aws):
            for name, content in FILES.items():
                equal(pathlib.Path(client.path("folder"), name).read_bytes(), content, f"{name} in the folder of {client.program}")
