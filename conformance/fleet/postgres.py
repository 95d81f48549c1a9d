"""PostgreSQL for the metadata: one server, or two with synchronous replication."""

import pathlib
import secrets
import signal

from process import UNPRIVILEGED
from process import Process
from process import environment_of
from process import folder_of_server
from process import run
from process import until

from server import free_port

USER = DATABASE = "holdall"

# As on a real machine: these tests end servers, and count what is left.
SETTINGS = """
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
port = {port}
max_connections = 200
shared_buffers = 128MB
synchronous_commit = on
jit = off
"""


class Node:
    """A PostgreSQL server in a folder of its own."""

    def __init__(self, folder: pathlib.Path, name: str, password: str, environment: dict[str, str]):
        self.home = folder_of_server(folder / name)
        self.data = self.home / "data"
        self.port = free_port()
        self.password = password
        self.environment = {**environment, "HOME": str(self.home), "PGPASSWORD": password}
        self.process = Process(["postgres", "-D", str(self.data)], folder / f"{name}.log", self.environment, UNPRIVILEGED)

    @property
    def url(self) -> str:
        """Address of the database, with the password."""
        return f"postgresql://{USER}:{self.password}@127.0.0.1:{self.port}/{DATABASE}"

    def create(self, settings: str = "") -> None:
        """Creates an empty cluster of databases, with further lines for its configuration."""
        secret = self.home / "password"
        self._run("bash", "-c", 'umask 077; echo "$PGPASSWORD" > "$0"', str(secret))
        self._run("initdb", "-D", str(self.data), "-U", USER, f"--pwfile={secret}", "-A", "scram-sha-256", "-E", "UTF8",
                  "--locale=C", "--no-sync")
        self._configure(SETTINGS.format(port=self.port) + settings)

    def copy(self, primary: Node) -> None:
        """Becomes a standby of another server."""
        source = f"host=127.0.0.1 port={primary.port} user={USER} application_name=standby"
        self._run("pg_basebackup", "-d", source, "-D", str(self.data), "-R", "-X", "stream", "-c", "fast", "--no-sync")
        self._configure(f"port = {self.port}\n")

    def start(self) -> None:
        """Starts the server and waits until it answers."""
        self.process.start()
        self.process.until("PostgreSQL answers", self.answers)

    def count_statements(self) -> None:
        """Restarts the server with the view pg_stat_statements."""
        self.sql("ALTER SYSTEM SET shared_preload_libraries = pg_stat_statements")
        self.stop()
        self.start()
        self.sql("CREATE EXTENSION pg_stat_statements")

    def answers(self) -> bool:
        """Returns whether the server accepts connections."""
        try:
            return self.sql("SELECT 1", "postgres") == "1"
        except AssertionError:
            return False

    def sql(self, statement: str, database: str = DATABASE, patience: float = 120) -> str:
        """Runs a statement and returns its rows as text."""
        return run(["psql", "-XqAt", "-h", "127.0.0.1", "-p", str(self.port), "-U", USER, "-d", database, "-c", statement],
                   self.environment, patience=patience).strip()

    def stop(self) -> None:
        """Ends the server after a checkpoint."""
        self.process.stop(signal.SIGINT)

    def _run(self, *command: str) -> str:
        return run(command, self.environment, UNPRIVILEGED)

    def _configure(self, lines: str) -> None:
        with open(self.data / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write(lines)


class Postgres:
    """One server, and a synchronous standby if `standby` is true."""

    def __init__(self, folder: pathlib.Path, standby: bool = False):
        environment, password = environment_of("postgres.sh", "programs"), secrets.token_hex(16)
        self.primary = Node(folder, "postgres", password, environment)
        self.standby = Node(folder, "postgres-standby", password, environment) if standby else None

    @property
    def url(self) -> str:
        """Address of the database for HOLDALL_ENGINES_METADATA."""
        return self.primary.url

    def start(self) -> None:
        """Creates the database and waits until commits are replicated."""
        self.primary.create()
        self.primary.start()
        self.primary.sql(f"CREATE DATABASE {DATABASE}", "postgres")
        if self.standby:
            self.standby.copy(self.primary)
            self.standby.start()
            # Not before the standby is there: every commit would wait for it.
            self.primary.sql("ALTER SYSTEM SET synchronous_standby_names = 'FIRST 1 (standby)'")
            self.primary.sql("SELECT pg_reload_conf()")
            until("a synchronous standby", lambda: self.primary.sql("SELECT sync_state FROM pg_stat_replication") == "sync")

    def strike(self) -> str:
        """Kills the primary."""
        self.primary.process.kill()
        return "PostgreSQL"

    def mend(self) -> None:
        """Starts the primary again."""
        self.primary.start()

    def stop(self) -> None:
        """Ends the servers."""
        self.primary.stop()
        if self.standby:
            self.standby.stop()
