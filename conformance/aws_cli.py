"""aws-cli 1 with a fast start: its modules are imported once, and each call forks.

Each start of `aws` spends half a second on importing its modules. A forked child is the same program with
the same arguments, files and exit codes, but ten times as fast. `AWS_CLI` selects another program, which is
started normally.
"""

import contextlib
import gc
import importlib
import os
import subprocess
import sys
import tempfile
import traceback

from checks import Command
from checks import Target

# Files of the S3 client description that every call reads.
_MODELS = ("service-2", "paginators-1", "endpoint-rule-set-1", "waiters-2")
_DATA = ("partitions", "sdk-default-configuration", "endpoints", "_retry")


class Aws(Command):
    """`aws` with an endpoint, a region and credentials, and no other configuration."""

    def __init__(self, target: Target, environment=None):
        self.separate = "AWS_CLI" in os.environ
        if not self.separate:
            importlib.import_module("awscli")  # says in the environment where its models are
        super().__init__(
            os.environ.get("AWS_CLI", "aws"),
            {"AWS_DEFAULT_REGION": target.region, "AWS_PAGER": "", "AWS_MAX_ATTEMPTS": "1", **(environment or {})},
            options=["--endpoint-url", target.endpoint],
        )
        self.driver = None

    def run(self, *arguments, data=None):
        """Runs the client and returns the completed process, whatever its exit code."""
        if self.separate:
            return super().run(*arguments, data=data)
        self.driver = self.driver or self._driver()
        words = [*self.options, *arguments]
        with tempfile.TemporaryFile() as given, tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as errors:
            given.write(data or b"")
            given.seek(0)
            child = os.fork()
            if child == 0:
                self._become(words, given, out, errors)
            _, status = os.waitpid(child, 0)
            out.seek(0)
            errors.seek(0)
            return subprocess.CompletedProcess(words, os.waitstatus_to_exitcode(status), out.read(), errors.read())

    def _driver(self):
        """Loads the command table and models with the environment of this client."""
        with _environment(self.environment):
            driver = importlib.import_module("awscli.clidriver").create_clidriver()
            loader = driver.session.get_component("data_loader")
            for name in _MODELS:
                loader.load_service_model("s3", name)
            for name in _DATA:
                loader.load_data(name)
            # The loader caches this search through the folders of all services.
            driver.session.get_available_services()
            return driver

    def _become(self, words, given, out, errors):
        """Runs `aws` in the child process and exits."""
        code = 255
        # A collection would write to every object, and so copy the whole memory of the parent.
        gc.disable()
        try:
            for place, file in enumerate((given, out, errors)):
                os.dup2(file.fileno(), place)
            sys.stdin, sys.stdout, sys.stderr = open(0), open(1, "w"), open(2, "w")
            os.environ.clear()
            os.environ.update(self.environment)
            sys.argv = ["aws", *words]
            code = self.driver.main(words)
        except SystemExit as end:
            code = end.code if isinstance(end.code, int) else 1
        except BaseException:
            traceback.print_exc()
        finally:
            with contextlib.suppress(Exception):
                sys.stdout.flush()
                sys.stderr.flush()
            os._exit(code or 0)


@contextlib.contextmanager
def _environment(wanted):
    """Replaces the environment of this process temporarily."""
    before = dict(os.environ)
    os.environ.clear()
    os.environ.update(wanted)
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(before)
