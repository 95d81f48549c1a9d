"""Shared code of this suite: starts temporary servers, runs commands, and reads the examples of the docs."""

import contextlib
import json
import os
import re
import subprocess
import sys
import tempfile
import textwrap
import time
from collections.abc import Callable
from collections.abc import Iterator
from collections.abc import Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "conformance"))

from boto3.session import Session
from checks import Skipped
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import true

__all__ = ["Skipped", "equal", "http", "main", "true"]

HOLDALL = Path(os.environ["HOLDALL_BIN"]).resolve()
CLIENTS = Path(os.environ["CONFORMANCE_CLIENTS"])
# Seconds for anything on a busy machine.
LIMIT = 300
# Each new session would parse the model of S3 again.
SESSION = Session()

Ready = dict[str, Any]
Words = Sequence[str | Path]


def scenario(title: str) -> Callable[[Callable[[Path], None]], None]:
    """Registers a check that gets an empty folder."""

    def register(function: Callable[[Path], None]) -> None:
        def in_folder(_: None) -> None:
            with tempfile.TemporaryDirectory(prefix="conformance-temporary-") as folder:
                function(Path(folder))

        check(title)(in_folder)

    return register


def bare(folder: Path, **variables: str) -> dict[str, str]:
    """Returns an environment in which everything that a server writes is in the folder."""
    return {"PATH": os.environ["PATH"], "HOME": str(folder), "TMPDIR": str(folder), **variables}


def run(command: Words, folder: Path, environment: dict[str, str] | None = None) -> str:
    """Runs a command that must succeed, and returns its standard output."""
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=10 * LIMIT, check=False)
    true(done.returncode == 0, f"{command}: exit code {done.returncode}\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return done.stdout


def ready_line(process: subprocess.Popen[bytes]) -> Ready:
    assert process.stdout is not None
    ready: Ready = json.loads(process.stdout.readline())
    return ready


@contextlib.contextmanager
def started(command: Words, environment: dict[str, str]) -> Iterator[subprocess.Popen[bytes]]:
    """Starts a command, and ends its whole process group afterwards."""
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, start_new_session=True) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, 9)


def client(ready: Ready, service: str = "s3", **more: Any) -> Any:
    keys = {"aws_access_key_id": ready["access_key"], "aws_secret_access_key": ready["secret_key"]}
    return SESSION.client(service, endpoint_url=ready["endpoint"], region_name=ready["region"], **keys, **more)


def is_running(pid: int) -> bool:
    """A process that has ended, but that nobody has collected, does not run."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + LIMIT
    while not condition():
        true(time.monotonic() < deadline, f"waited in vain until {what}")
        time.sleep(0.002)


def bytes_on_disk(folder: Path) -> int:
    return sum(path.lstat().st_blocks * 512 for path in folder.rglob("*"))


def example(name: str) -> str:
    """Returns the block of docs/start/testing.md whose first line is a comment with this file name."""
    page = (ROOT / "docs/start/testing.md").read_text(encoding="utf-8")
    [block] = re.findall(rf"^    (?:#|//) {re.escape(name)}\n((?:    .*\n|\n)+)", page, re.MULTILINE)
    return textwrap.dedent(block)
