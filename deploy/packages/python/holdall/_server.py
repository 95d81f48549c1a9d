"""Starts and stops `holdall serve --temporary`."""

from __future__ import annotations

import json
import os
import selectors
import subprocess
import tempfile
from collections.abc import Iterable
from collections.abc import Mapping
from contextlib import AbstractContextManager
from pathlib import Path
from typing import IO
from typing import TypedDict

from holdall import _environment

PROGRAM = Path(__file__).with_name("holdall")

# Variables with these prefixes are settings of the server. Those of the caller are meant for another server.
SETTINGS = ("HOLDALL_", "MINIO_", "OTEL_")

# Seconds that a server has to stop before it is killed.
STOP_LIMIT = 30


class StartError(RuntimeError):
    """The server did not become ready. The message contains its log."""


class Boto3Arguments(TypedDict):
    """Keyword arguments of `boto3.client` and `boto3.resource`."""

    endpoint_url: str
    aws_access_key_id: str
    aws_secret_access_key: str
    region_name: str


class Server:
    """A running server. `stop`, the end of a `with` block, or the end of this process stops it and deletes its data."""

    def __init__(self, process: subprocess.Popen[bytes], log: IO[bytes], ready_line: bytes) -> None:
        self._process, self._log = process, log
        self._final_log = ""
        ready = json.loads(ready_line)
        self.endpoint: str = ready["endpoint"]
        self.access_key: str = ready["access_key"]
        self.secret_key: str = ready["secret_key"]
        self.region: str = ready["region"]
        self.admin_endpoint: str = ready["admin_endpoint"]
        self.console: str | None = ready["console"]
        self.directory: str = ready["directory"]
        self.pid: int = ready["pid"]

    @property
    def boto3_arguments(self) -> Boto3Arguments:
        """The arguments that connect `boto3.client("s3", ...)` to this server."""
        return Boto3Arguments(
            endpoint_url=self.endpoint,
            aws_access_key_id=self.access_key,
            aws_secret_access_key=self.secret_key,
            region_name=self.region,
        )

    @property
    def environment(self) -> dict[str, str]:
        """The variables that connect the SDKs of AWS and aws-cli to this server. `patch_environment` also removes those of a real account."""
        return _environment.variables(self.endpoint, self.access_key, self.secret_key, self.region)

    def patch_environment(self) -> AbstractContextManager[None]:
        """Points this process and its new children to the server until the end of a `with` block."""
        return _environment.patch(self.environment)

    def log(self) -> str:
        """Returns what the server has logged: by default, warnings and errors."""
        return self._final_log if self._log.closed else _read(self._log)

    def stop(self) -> None:
        """Stops the server, and waits until its data is deleted. Further calls do nothing."""
        _stop(self._process)
        self._final_log = self.log()
        self._log.close()

    def __enter__(self) -> Server:  # noqa: PYI034 (typing.Self needs Python 3.11)
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def __repr__(self) -> str:
        return f"<holdall.Server at {self.endpoint}>"


def start(
    *,
    buckets: Iterable[str] = (),
    arguments: Iterable[str] = (),
    env: Mapping[str, str] | None = None,
    timeout: float = 60,
) -> Server:
    """Starts an empty server on free ports, and returns when it accepts requests.

    `buckets` are created, as `NAME` or `NAME:public`. `arguments` are further options of `holdall serve`, and `env` has
    further variables. Raises `StartError` if the server ends, or is not ready within `timeout` seconds.
    """
    if isinstance(buckets, str) or isinstance(arguments, str):
        raise TypeError("buckets and arguments are lists of strings")
    if wrong := [name for name, value in (env or {}).items() if not isinstance(value, str)]:
        raise TypeError(f"the value of {wrong[0]} in env is no string")
    command = [str(PROGRAM), "serve", "--temporary", f"--end-with-parent={os.getpid()}"]
    command += [*(f"--bucket={bucket}" for bucket in buckets), *arguments]
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(SETTINGS)}
    # A pipe that nobody reads would block the server.
    log = tempfile.TemporaryFile("a+b")
    # In a session of its own, the server survives a signal to this process group, and can then delete its data.
    process = subprocess.Popen(
        command, env={**inherited, **(env or {})}, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, start_new_session=True
    )
    try:
        return Server(process, log, _ready_line(process, log, timeout))
    except BaseException:
        _stop(process)
        log.close()
        raise


def _ready_line(process: subprocess.Popen[bytes], log: IO[bytes], timeout: float) -> bytes:
    assert process.stdout is not None
    with process.stdout as output, selectors.DefaultSelector() as selector:
        selector.register(output, selectors.EVENT_READ)
        if not selector.select(timeout):
            raise StartError(f"holdall was not ready within {timeout} seconds\n{_read(log)}")
        line = output.readline()
    if not line.startswith(b"{"):
        raise StartError(f"holdall ended with exit code {process.wait()}\n{_read(log)}")
    return line


def _stop(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(STOP_LIMIT)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def _read(log: IO[bytes]) -> str:
    return os.pread(log.fileno(), os.fstat(log.fileno()).st_size, 0).decode(errors="replace")
