"""A page of the documentation, and a reader who types its commands. Only addresses and placeholders are replaced."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import textwrap
from collections.abc import Callable

from checks import Skipped
from checks import equal
from place import Place
from place import check
from place import scratch
from process import ROOT

import server as holdall

# Indented lines between two empty lines.
BLOCK = re.compile(r"(?<=\n\n)(?:    .*\n)+")
CLIENT = re.compile(r"^ *(?:\w+\(\) \{ )?(aws|mc|rclone|curl|wget) [^=]", re.MULTILINE)

# The pages that have a walkthrough.
WALKED: set[str] = set()


def blocks(page: str) -> list[str]:
    """Returns the code blocks of a page, whose path begins at the top of the repository."""
    return [textwrap.dedent(block) for block in BLOCK.findall((ROOT / page).read_text(encoding="utf-8"))]


def client_blocks(page: str) -> set[str]:
    """Returns those that run a client."""
    return set(filter(CLIENT.search, blocks(page)))


class Guide:
    """A page, a server, and a shell in which aws-cli and the alias `local` of mc have its root credentials."""

    def __init__(self, page: str, folder: pathlib.Path, ends: contextlib.ExitStack):
        self.page, self.untyped, self.ends = page, client_blocks(page), ends
        self.place = Place(folder / "place", ends)
        self.folder, self.server = self.place.folder, self.place.server
        address, admin = f"127.0.0.1:{self.server.port}", f"127.0.0.1:{self.server.admin_port}"
        self.replacements = {"9000": str(self.server.port), "9001": str(self.server.admin_port),
                             "https://s3.example.com": f"http://{address}"}
        (folder / "holdall").symlink_to(pathlib.Path(holdall.binary()).resolve())
        self.variables = {
            **holdall.environment(), "PATH": f"{folder}:{os.environ['PATH']}", "HOME": str(self.folder), "HOLDALL_ADMIN_ADDRESS": admin,
            "AWS_ENDPOINT_URL": f"http://{address}", "AWS_DEFAULT_REGION": "us-east-1", "AWS_ACCESS_KEY_ID": holdall.ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": holdall.SECRET_KEY, "MC_HOST_local": f"http://{holdall.ACCESS_KEY}:{holdall.SECRET_KEY}@{address}"}

    def text(self, *beginnings: str) -> str:
        """Returns the blocks that begin with these words, with the addresses of this server."""
        found = [next(block for block in blocks(self.page) if block.startswith(words)) for words in beginnings]
        self.untyped.difference_update(found)
        text = re.sub("|".join(map(re.escape, self.replacements)), lambda match: self.replacements[match[0]], "".join(found))
        if "mc" in CLIENT.findall(text) and not shutil.which("mc"):
            raise Skipped("mc is not installed")
        return text

    def run(self, script: str, code: int = 0) -> str:
        """Runs a script that must end with this exit code, and returns its standard output."""
        done = subprocess.run(["bash", "-ec", script], env=self.variables, cwd=self.folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False)
        equal(done.returncode, code, f"the exit code of {script}{done.stdout[-1500:]}{done.stderr[-1500:]}")
        return done.stdout

    def type(self, *beginnings: str) -> str:
        """Runs the blocks that begin with these words, in one shell."""
        return self.run(self.text(*beginnings))

    def in_background(self, script: str) -> Callable[[], str]:
        """Runs a script until the end of the check. Returns a function that reads its output so far."""
        path = self.folder / f"output-{len(list(self.folder.glob('output-*')))}"
        with path.open("w") as output:
            process = subprocess.Popen(["bash", "-ec", f"{script}\nwait"], env=self.variables, cwd=self.folder, stdin=subprocess.DEVNULL,
                                       stdout=output, stderr=output, process_group=0)
        self.ends.callback(process.wait)
        self.ends.callback(os.killpg, process.pid, signal.SIGKILL)
        return path.read_text


def walkthrough(page: str) -> Callable[[Callable[[Guide], None]], object]:
    """Registers the check of a page. It fails unless it types every block that runs a client."""
    WALKED.add(page)

    def register(steps: Callable[[Guide], None]) -> object:
        def walk(_: None) -> None:
            with scratch() as (folder, ends):
                guide = Guide(page, folder, ends)
                steps(guide)
                equal(guide.untyped, set(), "the blocks that were not typed")
        return check(page)(walk)
    return register
