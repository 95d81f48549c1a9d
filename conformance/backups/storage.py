"""A server with TLS, and the bucket and user that docs/start/clients.md creates for backups."""

import json
import pathlib
import re
import subprocess
import time

import boto3
from checks import MIB
from checks import true
from code_blocks import blocks_of
from process import run

from server import ACCESS_KEY
from server import SECRET_KEY
from server import Server
from server import binary
from server import environment


def block(name):
    """Returns the block of docs/start/clients.md whose first line is a comment with this name."""
    [commands] = [found.commands for found in blocks_of("start/clients.md") if found.comment == name]
    return commands


class Storage:
    """The server. `environment` has its certificate and the keys of the user."""

    def __init__(self, folder, is_locked):
        certificate, key = str(folder / "certificate.pem"), str(folder / "key.pem")
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost", "-addext",
                        "subjectAltName=DNS:localhost", "-keyout", key, "-out", certificate], check=True, capture_output=True)
        (folder / "volume").mkdir()
        self.server = Server(binary(), [str(folder / "volume")], str(folder / "log"))
        self.server.settings = {"HOLDALL_TLS_CERTIFICATE": certificate, "HOLDALL_TLS_KEY": key, "HOLDALL_TLS_ADMIN": "false"}
        self.host, self.is_locked = f"localhost:{self.server.port}", is_locked
        self.s3 = boto3.client("s3", endpoint_url=f"https://{self.host}", verify=certificate,
                               aws_access_key_id=ACCESS_KEY, aws_secret_access_key=SECRET_KEY)
        trusting = dict.fromkeys(("AWS_CA_BUNDLE", "RESTIC_CACERT", "RCLONE_CA_CERT", "PGBACKREST_REPO1_STORAGE_CA_FILE"), certificate)
        self.environment = {**environment(), **trusting, "HOME": str(folder), "AWS_DEFAULT_REGION": "us-east-1"}

    def __enter__(self):
        self.server.start()
        return self

    def prepare(self):
        """Creates the bucket and the user."""
        operator = {**self.environment, "AWS_ENDPOINT_URL": f"https://{self.host}", "AWS_ACCESS_KEY_ID": ACCESS_KEY,
                    "AWS_SECRET_ACCESS_KEY": SECRET_KEY}
        output = run(["bash", "-ec", block("a bucket and a user")], operator)
        key = json.loads(output[output.rindex('{\n    "AccessKey"'):])["AccessKey"]
        self.environment.update(AWS_ACCESS_KEY_ID=key["AccessKeyId"], AWS_SECRET_ACCESS_KEY=key["SecretAccessKey"])
        if self.is_locked:
            run(["bash", "-ec", block("object lock")], operator)

    def __exit__(self, *_):
        self.server.stop()

    def stored_bytes(self):
        """Returns the size of the current objects."""
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket="backups")
        return sum(item["Size"] for page in pages for item in page.get("Contents", []))

    def kill_during(self, backup):
        """Kills the server when it has written 8 MiB of a backup, which is a future, and starts it again."""
        counters = pathlib.Path(f"/proc/{self.server.process.pid}/io")

        def written():
            return int(re.search(r"wchar: (\d+)", counters.read_text())[1])

        start = written()
        while written() < start + 8 * MIB and not backup.done():
            time.sleep(0.002)
        self.server.kill()
        true(not backup.done(), f"the backup has ended before the kill: {backup.done() and backup.exception()}")
        self.server.start()
