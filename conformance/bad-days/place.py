"""A deployment on either engine, and an operator who types the commands of docs/guides/backup.md."""

import contextlib
import glob
import json
import os
import pathlib
import pty
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from collections.abc import Iterator
from typing import Any

import checks
from checks import equal
from checks import http
from checks import true
from others import Minio
from postgres import Postgres
from process import ROOT
from process import until
from record import Record
from several import add_further
from several import command
from several import further_nodes
from several import start_further
from versions import ask

import server as holdall
from s3 import Client
from server import Server

QUICK = bool(os.environ.get("CONFORMANCE_QUICK"))
HAS_THREE_DATABASES = bool(os.environ.get("CONFORMANCE_THREE_DATABASES"))
MASTER_KEY = "5f" * 32
JSON = {"content-type": "application/json"}

Document = dict[str, Any]

check: Callable[[str], Callable[[Callable[[None], None]], object]] = checks.check


def commands_of_rows() -> dict[str, list[str]]:
    """Returns the commands in each row of the table of bad days."""
    page = (ROOT / "docs/guides/backup.md").read_text(encoding="utf-8")
    rows = re.findall(r"^\| (.+?) \|.*\| (`holdall .+`) \|$", page, re.MULTILINE)
    return {day: [line.strip("`") for line in commands.split("<br>")] for day, commands in rows}


class SpreadServer(Server):
    """A server whose buckets leave the first database after its first start."""

    is_spread = False

    def start(self, *arguments: Any, **options: Any) -> Any:
        seconds = Server.start(self, *arguments, **options)
        if not self.is_spread:
            add_further(self.settings)
            command(self.settings, "drain", "first")
            self.is_spread = True
        return seconds


class Place:
    """A deployment with one server. If it is shared, it has PostgreSQL, and MinIO as its part store."""

    def __init__(self, folder: pathlib.Path, ends: contextlib.ExitStack, shared: bool = False):
        folder.mkdir(mode=0o755)
        self.folder, self.shared = folder, shared
        self.volumes = [] if shared else [folder / "disk1", folder / "disk2"]
        kind: Callable[..., Server] = SpreadServer if shared and HAS_THREE_DATABASES else Server
        self.server = kind(holdall.binary(), [str(volume) for volume in self.volumes], str(folder / "server.log"))
        self.console_port: int = holdall.free_port()
        self.server.settings = {"HOLDALL_MASTER_KEY": MASTER_KEY, "HOLDALL_LIFECYCLE_DAY": "1s",
                                "HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{self.console_port}"}
        self.variables = {"BACKUP": str(folder / "backup"), "EXPORT": str(folder / "export"), "VOLUMES": " ".join(self.server.volumes)}
        for volume in self.volumes:
            volume.mkdir()
        if shared:
            database, parts = Postgres(folder), ends.enter_context(Minio(folder))
            ends.callback(database.primary.process.kill)
            database.start()
            if HAS_THREE_DATABASES:
                further = further_nodes(folder, database.primary)
                for node in further.values():
                    ends.callback(node.process.kill)
                self.server.settings |= start_further(further)
            ask(parts.client(), "PUT", "/parts")
            self.server.settings |= {
                "HOLDALL_ENGINES_METADATA": database.url, "HOLDALL_ENGINES_PARTS": f"s3+http://parts@127.0.0.1:{parts.port}",
                "HOLDALL_ENGINES_ACCESS_KEY": holdall.ACCESS_KEY, "HOLDALL_ENGINES_SECRET_KEY": holdall.SECRET_KEY,
                "HOLDALL_ENGINES_RECLAIM_DELAY": "10s"}
        ends.callback(self.server.kill)

    @property
    def admin_url(self) -> str:
        """URL of the admin listener."""
        return f"http://127.0.0.1:{self.server.admin_port}"

    def client(self, key: tuple[str, str] = (holdall.ACCESS_KEY, holdall.SECRET_KEY)) -> Client:
        """Returns a new client."""
        return Client(self.server.port, *key, timeout=120)

    def shell(self, line: str, answer: str = "") -> subprocess.CompletedProcess[str]:
        """Runs a line in a shell with a terminal, on which `answer` is typed."""
        environment = {**holdall.environment(), **self.server.settings, **self.variables,
                       "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.server.admin_port}", "HOLDALL_STATE_DIRECTORY": f"{self.server.log}.state"}
        keyboard, terminal = pty.openpty()
        try:
            os.write(keyboard, f"{answer}\n".encode())
            return subprocess.run(["bash", "-ec", f'holdall() {{ "$0" "$@"; }}\n{line}', holdall.binary()], env=environment, cwd=self.folder,
                                  stdin=terminal, capture_output=True, text=True, check=False, timeout=3000)
        finally:
            os.close(keyboard)
            os.close(terminal)

    def type(self, line: str, answer: str = "", code: int = 0) -> str:
        """Runs a line that must end with this exit code, and returns all its output."""
        done = self.shell(line, answer)
        equal(done.returncode, code, f"the exit code of {line}: {done.stdout[-1500:]} {done.stderr[-1500:]}")
        return done.stdout + done.stderr

    def json(self, line: str) -> Document:
        """Runs a command with `--json`."""
        done = self.shell(f"{line} --json")
        true(done.stdout.startswith("{"), f"{line}: {done.stderr}")
        return dict(json.loads(done.stdout))

    def new_key(self, user: str, *actions: str) -> tuple[str, str]:
        """Creates a user who may only do these actions, and returns a key."""
        policy = json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": actions, "Resource": "*"}]})
        (self.folder / "user.toml").write_text(f"[[user]]\nname = '{user}'\n[user.inline_policies]\nown = '{policy}'\n")
        self.type("holdall apply user.toml")
        key = self.json(f"holdall key create --user {user}")
        return key["access_key"], key["secret_key"]

    def cpu_seconds(self) -> float:
        """Returns the CPU time that the server has used."""
        fields = pathlib.Path(f"/proc/{self.server.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def metric(self, name: str) -> float:
        """Waits for a metric, and returns its first value."""
        def values() -> list[str]:
            return re.findall(rf"^{name}\S* (\S+)$", http("GET", f"{self.admin_url}/metrics")[2].decode(), re.MULTILINE)
        until(name, lambda: bool(values()))
        return float(values()[0])

    def await_standby(self) -> None:
        """Waits until the standby of this site has all changes."""
        until("the standby", lambda: (site := self.json("holdall site status"))["complete"] and site["lag_seconds"] == 0, 300)

    def rotate_key(self) -> None:
        """Restarts the server with a new key of the deployment."""
        self.server.stop()
        self.type("holdall deployment-key rotate $VOLUMES", answer="rotate")
        self.server.start()

    def check(self) -> None:
        """Stops the server, and checks its rows, counters and files."""
        equal(self.server.stop(), 0, "the exit code of the server")
        self.type("holdall check $VOLUMES")


def started(place: Place, **settings: str) -> Record:
    """Starts the server with further settings, and creates a bucket."""
    place.server.settings |= settings
    place.server.start()
    ask(place.client(), "PUT", "/photos")
    return Record(place.client)


def call(place: Place, key: tuple[str, str], method: str, name: str, document: Document) -> Document:
    """Sends a call of the console that must succeed."""
    status, _, body = Client(place.console_port, *key, timeout=300).request(method, f"/-/api/{name}", None, json.dumps(document).encode())
    equal(status, 200, f"the status of {name}: {body[:300]}")
    return dict(json.loads(body))


def shifted_clock() -> dict[str, str]:
    """Returns the environment of a process whose wall clock is off by FAKETIME."""
    libraries = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
    if not libraries:
        raise checks.Skipped("needs libfaketime")
    return {"LD_PRELOAD": libraries[0], "FAKETIME": "+0", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1"}


@contextlib.contextmanager
def scratch() -> Iterator[tuple[pathlib.Path, contextlib.ExitStack]]:
    """Returns a folder, and the stack that ends all servers in it."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="bad-days-"))
    folder.chmod(0o755)
    with contextlib.ExitStack() as ends:
        ends.callback(shutil.rmtree, folder, ignore_errors=True)
        try:
            yield folder, ends
        except BaseException:
            for log in folder.glob("*/server.log"):
                problems = [line for line in log.read_text(errors="replace").splitlines() if re.search("WARN|ERROR|panic", line)
                            and "same file system" not in line]
                print(log, *(line[:400] for line in problems[-6:]), sep="\n")
            raise
