"""Backup programs, with the settings and commands of docs/start/clients.md, and the data that they save."""

import contextlib
import hashlib
import os
import re
import shutil
import sqlite3

from checks import MIB
from checks import Skipped
from checks import random_bytes
from postgres import USER
from postgres import Node
from process import ROOT
from process import UNPRIVILEGED
from process import environment_of
from process import folder_of_server
from process import run
from process import until
from storage import block


class Program:
    """A program whose block has a comment after each command: once, back up, prune or restore. Other lines are settings."""

    user = None
    # Largest share of the bytes of two backups that is left when one is pruned.
    share_left = 0.75

    def __init__(self, name, storage, folder):
        self.name, self.folder = name, folder
        programs = run([str(ROOT / "setup" / "reachable.sh")], os.environ).strip()
        self.environment = {**storage.environment, "PATH": f"{programs}/backups/bin:{os.environ['PATH']}"}
        self.places = {"s3.example.com": storage.host, "ACCESS-KEY": self.environment["AWS_ACCESS_KEY_ID"],
                       "SECRET-KEY": self.environment["AWS_SECRET_ACCESS_KEY"]}

    def text(self, name):
        """Returns a block of the page with the places of this test."""
        return re.sub("|".join(map(re.escape, self.places)), lambda found: self.places[found[0]], block(name))

    def run(self, step):
        lines = [line.partition("  # ") for line in self.text(self.name).splitlines()]
        script = "\n".join(command for command, _, label in lines if label in ("", step))
        run(["bash", "-ec", script], self.environment, self.user, patience=600)


class OfFiles(Program):
    """A program that saves a folder."""

    def start(self):
        self.places.update({"/srv/files": str(self.folder / "files"), "/srv/restored": str(self.folder / "restored")})
        self.run("once")

    def write(self, generation):
        files = self.folder / "files"
        (files / "a folder").mkdir(parents=True, exist_ok=True)
        (files / "large").write_bytes(random_bytes(48 * MIB, generation))
        for number in range(200):
            (files / "a folder" / f"file+{number} ü").write_bytes(random_bytes(20_000, (number, generation * (number % 2))))

    def content(self, name="files"):
        top = self.folder / name
        return {str(path.relative_to(top)): hashlib.md5(path.read_bytes()).hexdigest() for path in top.rglob("*") if path.is_file()}

    def restored(self):
        self.run("restore")
        return self.content("restored")

    def stop(self):
        pass


class OfSqlite(Program):
    """A program that saves a database of SQLite."""

    # Each backup is a snapshot and a file of changes of the same size. Pruning deletes the snapshot.
    share_left = 0.8

    def start(self):
        if not shutil.which("micromamba"):
            raise Skipped("Litestream needs micromamba")
        installed = run([str(ROOT / "setup" / "conda.sh"), "litestream=0.5.10"], os.environ).splitlines()[-1]
        self.places.update({"/srv/app.db": str(self.folder / "app.db"), "/srv/restored.db": str(self.folder / "restored.db")})
        settings = self.folder / "litestream.yml"
        settings.write_text(self.text("/etc/litestream.yml"), encoding="utf-8")
        self.environment.update(PATH=f"{installed}/bin:{self.environment['PATH']}", LITESTREAM_CONFIG=str(settings),
                                SSL_CERT_FILE=self.environment.pop("AWS_CA_BUNDLE"))
        self.database = sqlite3.connect(self.folder / "app.db")
        self.database.executescript("PRAGMA journal_mode = WAL; CREATE TABLE data (id INTEGER PRIMARY KEY, content BLOB)")

    def write(self, generation):
        with self.database:
            rows = ((number, random_bytes(MIB, (generation, number))) for number in range(48))
            self.database.executemany("REPLACE INTO data VALUES (?, ?)", rows)

    def content(self, database=None):
        return {number: hashlib.md5(content).hexdigest() for number, content in (database or self.database).execute("SELECT * FROM data")}

    def restored(self):
        self.run("restore")
        with contextlib.closing(sqlite3.connect(self.folder / "restored.db")) as database:
            return self.content(database)

    def stop(self):
        self.database.close()


class OfPostgres(Program):
    """A program that saves a PostgreSQL and its write-ahead log."""

    user = UNPRIVILEGED

    def start(self):
        self.environment = environment_of("postgres.sh", "programs", environment={**self.environment, "HOME": os.environ["HOME"]})
        work = folder_of_server(self.folder / "work")
        if self.name == "pgBackRest":
            self.environment = environment_of("programs.sh", "pgbackrest", environment=self.environment)
            self.environment.update(PGBACKREST_CONFIG=str(self.folder / "pgbackrest.conf"), PGBACKREST_LOCK_PATH=str(work),
                                    PGBACKREST_LOG_PATH=str(work), PGBACKREST_SPOOL_PATH=str(work))
        self.environment.update(HOME=str(work), PGHOST="127.0.0.1", PGUSER=USER, PGPASSWORD="secret", PGDATABASE="postgres")
        self.original, self.copy = (Node(self.folder, name, "secret", self.environment) for name in ("original", "copy"))
        self.environment.update(PGPORT=str(self.original.port), PGBACKREST_PG1_PORT=str(self.original.port))
        self.places.update({"/srv/postgresql": str(self.original.data), "/srv/restored": str(self.copy.data)})
        (self.folder / "pgbackrest.conf").write_text(self.text("/etc/pgbackrest.conf"), encoding="utf-8")
        self.original.create(self.text(f"postgresql.conf for {self.name}"))
        self.original.start()
        self.original.sql("CREATE TABLE data (id serial, content bytea)", "postgres")
        self.run("once")

    def write(self, generation):
        noise = "(SELECT decode(string_agg(md5(row || '-' || piece), ''), 'hex') FROM generate_series(1, 100) piece)"
        first = generation * 100_000
        self.original.sql(f"TRUNCATE data; INSERT INTO data (content) SELECT {noise} FROM generate_series({first}, {first + 15_000}) row",
                          "postgres")
        self._archive()

    def _archive(self):
        last = self.original.sql("SELECT pg_walfile_name(pg_switch_wal())", "postgres")
        archived = f"SELECT '{last}.ready' NOT IN (SELECT name FROM pg_ls_archive_statusdir())"
        until("the log is archived", lambda: self.original.sql(archived, "postgres") == "t")

    def content(self, node=None):
        return (node or self.original).sql("SELECT count(*), md5(string_agg(md5(content), '' ORDER BY id)) FROM data", "postgres")

    def restored(self):
        """Restores the last backup, and a row that only the archived log has."""
        self.original.sql("INSERT INTO data (content) VALUES ('after the backup')", "postgres")
        self._archive()
        self.run("restore")
        with open(self.copy.data / "postgresql.auto.conf", "a", encoding="utf-8") as settings:
            settings.write(f"port = {self.copy.port}\narchive_mode = off\n")
        self.copy.start()
        until("the recovery has ended", lambda: self.copy.sql("SELECT pg_is_in_recovery()", "postgres") == "f")
        return self.content(self.copy)

    def stop(self):
        self.copy.stop()
        self.original.stop()


PROGRAMS = {"restic": OfFiles, "duplicity": OfFiles, "rclone": OfFiles, "pgBackRest": OfPostgres, "Barman": OfPostgres, "Litestream": OfSqlite}
