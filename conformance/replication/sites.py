"""A Holdall with the bucket `photos`, and its commands."""

import json
import os
import pathlib
import subprocess
import time
from typing import Any
from typing import Self

import permissions
import versions
from checks import equal
from checks import true

import server as holdall
from s3 import Client
from s3 import without_namespace
from server import Server

QUICK = bool(os.environ.get("CONFORMANCE_QUICK"))
CHANGES = int(os.environ.get("REPLICATION_CHANGES", "400" if QUICK else "4000"))
PATIENCE = 60 + CHANGES / 20
VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"

SETUP = f"""
[[policy]]
name = "copies"
document_file = "policy.json"
[[user]]
name = "copier"
policies = ["copies"]
[[key]]
access_key = "{permissions.ACCESS_KEY}"
user = "copier"
secret_key_env = "SECRET"
"""

Document = dict[str, Any]


class Site:
    """A Holdall with the bucket `photos`. As a context, it starts with object lock."""

    def __init__(self, folder: pathlib.Path, name: str):
        self.name = name
        self.data = folder / name
        self.data.mkdir()
        self.server = Server(holdall.binary(), [str(self.data)], str(folder / f"{name}.log"))
        self.port: int = self.server.port

    def start(self, lock: bool = False) -> Self:
        """Starts the server and creates the bucket."""
        self.server.start()
        self.ask("PUT", "/photos", headers={"x-amz-bucket-object-lock-enabled": "true"} if lock else {})
        self.ask("PUT", "/photos", {"versioning": ""}, VERSIONING)
        return self

    def __enter__(self) -> Self:
        try:
            return self.start(lock=True)
        except BaseException:
            self.kill()
            raise

    def __exit__(self, *_: object) -> None:
        self.kill()

    def kill(self) -> None:
        """Ends the server with SIGKILL."""
        self.server.kill()

    def launch(self) -> None:
        """Starts the server with the data that it has."""
        self.server.start()

    def client(self) -> Client:
        """Returns a new client."""
        return Client(self.port, holdall.ACCESS_KEY, holdall.SECRET_KEY)

    def ask(self, method: str, path: str, query: dict[str, str] | None = None, body: bytes = b"",
            headers: dict[str, str] | None = None) -> tuple[dict[str, str], bytes]:
        """Sends a request that must succeed."""
        return versions.ask(self.client(), method, path, query, body, headers)

    def upload_parts(self, key: str, sizes: list[int], headers: dict[str, str] | None = None) -> None:
        """Uploads a multipart object."""
        begun = without_namespace(self.ask("POST", f"/photos/{key}", {"uploads": ""}, headers=headers)[1])
        upload, parts = begun.findtext("UploadId") or "", ""
        for number, size in enumerate(sizes, 1):
            query = {"partNumber": str(number * 2), "uploadId": upload}
            etag = self.ask("PUT", f"/photos/{key}", query, os.urandom(size))[0]["etag"]
            parts += f"<Part><PartNumber>{number * 2}</PartNumber><ETag>{etag}</ETag></Part>"
        self.ask("POST", f"/photos/{key}", {"uploadId": upload}, f"<CompleteMultipartUpload>{parts}</CompleteMultipartUpload>".encode())

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of `holdall` against this server, whatever its exit code."""
        settings = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}", "SECRET": holdall.SECRET_KEY}
        return subprocess.run([holdall.binary(), *words], env={**holdall.environment(), **settings}, capture_output=True,
                              text=True, check=False, timeout=600)

    def command(self, *words: str, fails: bool = False) -> Document:
        """Runs `holdall replication`."""
        done = self.run("replication", "--json", *words)
        equal(done.returncode != 0, fails, f"{words}: {done.stdout} {done.stderr}")
        return json.loads(done.stdout) if done.stdout.startswith("{") else {}

    def job(self, verb: str, name: str = "replication") -> None:
        """Runs `holdall job`."""
        done = self.run("job", verb, name)
        equal(done.returncode, 0, f"job {verb} {name}: {done.stderr}")

    def status(self) -> Document:
        """Returns what `holdall status` says."""
        done = self.run("status", "--json")
        equal(done.returncode in (0, 1), True, f"status: {done.stderr}")
        found: Document = json.loads(done.stdout)
        equal(done.returncode == 0, found["healthy"], "whether `holdall status` exits with 0")
        return found

    def target(self) -> Document:
        """Returns the only target."""
        (found,) = self.command("list")["targets"]
        return dict(found)

    def failures(self) -> list[Document]:
        """Returns the changes that the only target has refused."""
        return list(self.command("failures", self.target()["id"])["failures"])

    def copy_to(self, port: int, *options: str, key: str = holdall.ACCESS_KEY, bucket: str = "photos") -> str:
        """Adds a target, and returns its id."""
        url = f"http://127.0.0.1:{port}/{bucket}"
        added = self.command("add", "photos", url, "--access-key", key, "--secret-key-env", "SECRET", *options)
        return str(added["targets"][0]["id"])

    def key_for_copies(self) -> str:
        """Creates an access key with exactly the permissions that docs/guides/replication.md lists, and returns its id."""
        policy = {"Version": "2012-10-17", "Statement": [permissions.statement("Holdall")]}
        (self.data.parent / "policy.json").write_text(json.dumps(policy))
        (self.data.parent / "setup.toml").write_text(SETUP)
        done = self.run("apply", str(self.data.parent / "setup.toml"))
        equal(done.returncode, 0, done.stderr)
        return permissions.ACCESS_KEY

    def settle(self) -> Document:
        """Waits until nothing waits for the targets, and returns the first."""
        end = time.monotonic() + PATIENCE
        while True:
            targets = self.command("list")["targets"]
            # The error stays until the target has accepted what it refused before.
            states = [(target["waiting"], target["last_error"]) for target in targets]
            is_passing = any(target["pass"] and not target["pass"]["ended"] for target in targets)
            if set(states) == {(0, None)} and not is_passing or time.monotonic() > end:
                equal(states, [(0, None)] * len(targets), "changes that wait")
                return dict(targets[0])
            time.sleep(0.3)

    def drain(self) -> Document:
        """Waits until only refused changes wait for the only target, and returns it."""
        progress, since, pause = None, time.monotonic(), 0.2
        while True:
            target = self.target()
            if target["waiting"] == target["refused"] and (not target["pass"] or target["pass"]["ended"]):
                return target
            if progress != (progress := (target["waiting"], target["refused"], target["pass"])):
                since = time.monotonic()
            true(time.monotonic() - since < PATIENCE, f"the queue is stuck: {target}")
            # Each look starts a program, which costs the servers time.
            time.sleep(pause := min(pause * 1.5, 3))

    def versions(self) -> list[versions.Version]:
        """Lists all versions with everything that both sides must agree on."""
        return versions.list_versions(self.client(), "photos")
