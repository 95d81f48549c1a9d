"""What the checks expect of a server, wherever it runs."""

import os
import pathlib
import subprocess
import time
import traceback
from collections.abc import Callable
from collections.abc import Sequence

import results
from checks import equal
from checks import random_bytes
from checks import true
from process import ROOT
from process import until
from results import Result
from results import Verdict

from s3 import Client
from s3 import Interrupted

WORK = pathlib.Path(os.environ["WORK"])
ACCESS_KEY, SECRET_KEY = "deployed", "the-secret-of-the-checks"
# Seconds for any event. An emulated machine on a busy host is slow.
PATIENCE = 900
OBJECTS = {"/kept/small": b"in the metadata", "/kept/large": random_bytes(300_000)}


def shell(commands: str, given: str = "") -> str:
    """Runs commands in bash, up to the first error, and returns their output."""
    done = subprocess.run(["bash", "-eo", "pipefail", "-c", commands], input=given, capture_output=True, text=True, check=False,
                          timeout=2 * PATIENCE)
    true(done.returncode == 0, f"{commands}\nexit code {done.returncode}\n{(done.stdout + done.stderr)[-3000:]}")
    return done.stdout.strip()


def succeeds(commands: str) -> bool:
    try:
        shell(commands)
    except AssertionError:
        return False
    return True


def wait(what: str, probe: Callable[[], bool]) -> None:
    until(what, probe, PATIENCE, pause=2)


def status_of(client: Client, path: str = "/") -> int | None:
    """Returns the status of a GET, if a server answers."""
    try:
        return int(client.request("GET", path)[0])
    except Interrupted:
        return None


def ready(client: Client) -> Client:
    wait("the server", lambda: status_of(client) not in (None, 502, 503))
    return client


def store_objects(client: Client) -> None:
    ready(client)
    for path, content in {"/kept": b"", **OBJECTS}.items():
        equal(client.request("PUT", path, body=content)[0], 200, f"PUT {path}")


def expect_objects(client: Client) -> None:
    ready(client)
    for path, content in OBJECTS.items():
        equal(client.request("GET", path)[::2], (200, content), f"GET {path}")


def expect_previews(client: Client, console: Client) -> None:
    """Fails unless each sample of `holdall doctor` has a preview, so that the programs for them work in their sandbox."""
    for sample in sorted((ROOT / "crates/content/src/thumbnail/samples").iterdir()):
        size, signature = ("document", b"%PDF") if sample.suffix.startswith(".od") else ("small", b"\xff\xd8")
        equal(client.request("PUT", f"/kept/{sample.name}", body=sample.read_bytes())[0], 200, f"PUT {sample.name}")
        status, _, body = console.request("GET", "/-/thumbnail", {"bucket": "kept", "key": sample.name, "size": size})
        true(status == 200 and body.startswith(signature), f"the preview of {sample.name}: {status} {body[:300]!r}")


def run_in_order(suite: str, steps: Sequence[Callable[[], None]], describe: Callable[[], str]) -> int:
    """Runs checks that build on each other, with their docstrings as titles. A failure is reported with `describe()`."""
    found: list[Result] = []
    for step in steps:
        result, begun = Result(Verdict.PASSED, f"{suite}: {str(step.__doc__).rstrip('.')}"), time.monotonic()
        if results.count(found, Verdict.FAILED):
            result.verdict, result.detail = Verdict.SKIPPED, ["an earlier check has failed"]
        else:
            try:
                step()
            except Exception:
                result.verdict, result.detail = Verdict.FAILED, (traceback.format_exc() + describe()).splitlines()
        found.append(result)
        print(result.text(time.monotonic() - begun), flush=True)
    return results.finish(found)
