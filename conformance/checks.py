"""Shared code of the Python suites: the address of the server, the list of checks, and difficult test data.

A suite is a file with small functions marked `@check("title")`. `main()` runs them in order and prints one
line for each, which run.sh reads:

    ok      boto3: put and get
    FAILED  boto3: ranges
            | the error, indented

Only the standard library is used here. Each suite brings its own client.
"""

import atexit
import contextlib
import hashlib
import io
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
import unittest
import uuid
from collections.abc import Callable
from urllib import error as urllib_error
from urllib import request as urllib_request
from urllib.parse import urlsplit

MIB = 1024 * 1024

# Keys that clients or servers have handled wrongly: separators, escapes, Unicode in two normal forms, XML and
# URL syntax, and the maximum length.
ODD_KEYS = [
    "plain",
    "with space",
    " leading and trailing ",
    "two  spaces",
    "plus+plus",
    "per%cent",
    "per%20cent",
    "per%2Fcent",
    "double//slash",
    "/leading-slash",
    "folder/",
    "folder/inside",
    "folder/inside/deep",
    "ключ/日本語/é",
    "e\u0301 decomposed",
    "emoji-😀",
    "quotes'\"`",
    "amp&<tag>;",
    "question?a=b#fragment",
    "list,of:things;@$=!*()~",
    "back\\slash",
    "brackets[]{}|^",
    "k" * 1024,
]

# Seconds for one check.
CHECK_LIMIT = int(os.environ.get("CONFORMANCE_CHECK_LIMIT", "3600"))

_checks = []


class Skipped(unittest.SkipTest):
    """Raised by a check that cannot run here. The reason is printed."""


class Overdue(BaseException):
    """Raised in a check that takes too long. Clients that retry after any `Exception` do not catch it."""


def check(title):
    """Registers a function as a check."""

    def register(function):
        _checks.append((title, function))
        return function

    return register


class Target:
    """The server under test, and a bucket name that is unique for this run."""

    def __init__(self, suite):
        self.endpoint = os.environ["HOLDALL_ENDPOINT"].rstrip("/")
        self.access_key = os.environ["AWS_ACCESS_KEY_ID"]
        self.secret_key = os.environ["AWS_SECRET_ACCESS_KEY"]
        self.region = os.environ.get("AWS_REGION", "us-east-1")
        self.domain = os.environ.get("HOLDALL_DOMAIN")
        self.address = urlsplit(self.endpoint).netloc
        self.secure = self.endpoint.startswith("https:")
        self.bucket = f"{suite}-{uuid.uuid4().hex[:10]}"


def equal(got, expected, what="value"):
    """Fails with both values if they differ."""
    if got != expected:
        raise AssertionError(f"{what}: expected {_short(expected)}, got {_short(got)}")


def true(condition, what):
    """Fails with a description if the condition is false."""
    if not condition:
        raise AssertionError(what)


def until(condition: Callable[[], object], what: str, patience: float = 120) -> None:
    """Waits for a condition, and fails after `patience` seconds."""
    end = time.monotonic() + patience
    while not condition():
        true(time.monotonic() < end, f"waited in vain: {what}")
        time.sleep(0.1)


def random_bytes(size, seed=0):
    """Returns incompressible bytes, which are the same for the same seed."""
    return random.Random(f"{size}/{seed}").randbytes(size)


def md5(data):
    """Returns the MD5 in hexadecimal, which is the ETag of a single-part object."""
    return hashlib.md5(data).hexdigest()


class _Stay(urllib_request.HTTPRedirectHandler):
    def redirect_request(self, *_):
        return None


def http(method, url, body=None, headers=None, follow=True):
    """Sends a plain HTTP request, as curl would: (status, headers, body). Error statuses raise no exception."""
    request = urllib_request.Request(url, data=body, method=method, headers=headers or {})
    opener = urllib_request.build_opener(*([] if follow else [_Stay]))
    try:
        with opener.open(request, timeout=60) as reply:
            return reply.status, reply.headers, reply.read()
    except urllib_error.HTTPError as reply:
        return reply.code, reply.headers, reply.read()


class Command:
    """A command-line client with its own home directory, so that no existing configuration is used."""

    def __init__(self, program, environment=None, options=()):
        self.program = shutil.which(program) or program
        self.options = list(options)
        self.home = tempfile.mkdtemp(prefix="conformance-")
        atexit.register(shutil.rmtree, self.home, ignore_errors=True)
        self.environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith("XDG_")},
            "HOME": self.home,
            "LC_ALL": "C.UTF-8",
            **(environment or {}),
        }

    def run(self, *arguments, data=None):
        """Runs the client and returns the completed process, whatever its exit code."""
        return subprocess.run(
            [self.program, *self.options, *arguments],
            input=data,
            capture_output=True,
            env=self.environment,
            timeout=300,
            check=False,
        )

    def __call__(self, *arguments, data=None):
        """Runs the client, which must exit with 0, and returns its standard output as text."""
        return self.bytes(*arguments, data=data).decode()

    def bytes(self, *arguments, data=None):
        """Runs the client, which must exit with 0, and returns its standard output as bytes."""
        done = self.run(*arguments, data=data)
        if done.returncode != 0:
            raise AssertionError(f"{_line(arguments)}\nexit code {done.returncode}\n{_outputs(done)}")
        return done.stdout

    def fails(self, *arguments, data=None, saying=""):
        """Runs the client, which must fail and print `saying`, usually an S3 error code."""
        done = self.run(*arguments, data=data)
        if done.returncode == 0:
            raise AssertionError(f"{_line(arguments)}\nmust fail, but exited with 0\n{_outputs(done)}")
        if saying not in _outputs(done):
            raise AssertionError(f"{_line(arguments)}\nmust mention {saying!r}\n{_outputs(done)}")

    def file(self, name, data):
        """Writes a file below the client's home directory and returns its path."""
        path = os.path.join(self.home, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as out:
            out.write(data)
        return path

    def path(self, name):
        """Returns a path below the client's home directory."""
        return os.path.join(self.home, name)

    def read(self, name):
        """Returns the content of a file below the client's home directory."""
        with open(self.path(name), "rb") as data:
            return data.read()


def main(suite, environment):
    """Runs all registered checks with `environment`, the shared object of the suite, and exits."""
    failed = 0
    signal.signal(signal.SIGALRM, _overdue)
    for title, function in _checks:
        signal.alarm(CHECK_LIMIT)
        started = time.monotonic()
        captured = io.StringIO()
        try:
            with contextlib.redirect_stdout(captured):
                function(environment)
            word, detail = "ok", ""
        except unittest.SkipTest as reason:  # Skipped, or Unavailable of the drills
            word, detail = "skipped", str(reason)
        except (Exception, Overdue):  # whatever went wrong is the result of the check
            word, detail = "FAILED", captured.getvalue() + _trace()
            failed += 1
        signal.alarm(0)
        print(f"{word:<8}{suite}: {title} ({time.monotonic() - started:.1f} s)", flush=True)
        for line in detail.splitlines():
            print(f"        | {line}", flush=True)
    sys.exit(1 if failed else 0)


def _overdue(*_):
    raise Overdue(f"the check did not end within {CHECK_LIMIT} s")


def _trace():
    kind, value, trace = sys.exc_info()
    frames = [frame for frame in traceback.extract_tb(trace) if "/conformance/" in frame.filename]
    where = "".join(f"{os.path.basename(frame.filename)}:{frame.lineno}: {frame.line}\n" for frame in frames[-4:])
    return f"{where}{kind.__name__}: {value}"


def _short(value):
    text = repr(value)
    return text if len(text) <= 1500 else f"{text[:1500]}… ({len(text)} characters)"


def _line(arguments):
    return "$ " + " ".join(argument if len(argument) < 200 else argument[:200] + "…" for argument in arguments)


def _outputs(done):
    text = done.stderr.decode(errors="replace") + done.stdout[:4000].decode(errors="replace")
    return text[-4000:]
