#!/usr/bin/env python3
"""Backs a deployment up and recovers it to a point in time, with the commands of docs/guides/point-in-time.md.

    conformance/fleet/recovery.py                     with an intact part store, and with a lost one
    conformance/fleet/recovery.py --only lost-store

Afterwards the bucket must have exactly the objects of that moment.
"""

import contextlib
import os
import signal
import threading
from collections.abc import Iterator

from code_blocks import commands_of
from lab import PATIENCE
from lab import Lab
from lab import Settings
from lab import client_of
from lab import run_drills
from parts import S3Store
from postgres import DATABASE
from postgres import USER
from process import UNPRIVILEGED
from process import environment_of
from process import exit_with
from process import folder_of_server
from process import run
from process import until
from scenario import Objects
from scenario import expect
from scenario import status_of

import server as holdall
from server import Server
from server import free_port


class Operator:
    """A shell with the variables of the page."""

    def __init__(self, lab: Lab):
        self.lab, database = lab, lab.database
        self.backup, self.recovered, self.port = folder_of_server(lab.folder / "backup"), database.home / "recovered", free_port()
        self.variables = {
            **environment_of("programs.sh", "rclone", environment=environment_of("postgres.sh", "programs")),
            "HOME": str(database.home), "PGPASSWORD": database.password,
            "PGHOST": "127.0.0.1", "PGPORT": str(database.port), "PGUSER": USER, "PGDATABASE": DATABASE,
            "BACKUP": str(self.backup), "DATA": str(database.data), "RECOVERED": str(self.recovered),
            "CONFIG": f"{self.recovered}/postgresql.conf", "SPARE_PORT": str(self.port), "PARTS": f"store:{S3Store.BUCKET}/fleet",
            "RCLONE_CONFIG_STORE_TYPE": "s3", "RCLONE_CONFIG_STORE_PROVIDER": "Other",
            "RCLONE_CONFIG_STORE_ENDPOINT": f"http://127.0.0.1:{lab.parts.server.port}",
            "RCLONE_CONFIG_STORE_ACCESS_KEY_ID": holdall.ACCESS_KEY, "RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY": holdall.SECRET_KEY,
        }
        # rclone 1.60 fails with this variable, and the store has no TLS.
        self.variables.pop("AWS_CA_BUNDLE", None)
        lab.ends.callback(self.kill_recovered)
        self.type("archive the log")
        database.stop()
        database.start()

    def type(self, title: str) -> None:
        """Runs a block of the page as the user of the database."""
        run(["bash", "-e", "-o", "pipefail", "-c", commands_of("guides/point-in-time.md", title)], self.variables, UNPRIVILEGED)

    def note_target(self) -> Objects:
        """Makes the present moment the target, and returns its objects."""
        self.variables["TARGET"] = self.lab.database.sql("SELECT clock_timestamp()")
        return self.lab.objects.snapshot()

    def replay(self) -> Settings:
        """Recovers the base backup up to the target, and returns the settings for it."""
        last = self.lab.database.sql("SELECT pg_walfile_name(pg_switch_wal())")
        until("the archive", (self.backup / "wal" / last).exists)
        [self.variables["BASE"]] = map(str, (self.backup / "base").iterdir())
        self.type("replay the log")
        return {"HOLDALL_ENGINES_METADATA": self.lab.database.url.replace(f":{self.lab.database.port}/", f":{self.port}/")}

    def replace_database(self) -> None:
        """Puts the recovered database in the place of the original."""
        self.lab.database.stop()
        self.type("replace the database")
        self.lab.database.start()

    def adopt(self) -> Server:
        """Checks that servers refuse the database, adopts it, and starts a server."""
        self.lab.expect_refusal(None, "holdall engines adopt", "holdall serve --trial")
        commands = 'holdall() { "$0" "$@"; }\n' + commands_of("guides/point-in-time.md", "adopt the database")
        run(["bash", "-ec", commands, self.lab.program], self.lab.environment())
        return self.lab.server()

    def kill_recovered(self) -> None:
        """Ends the PostgreSQL of a recovery that has failed. It is no child of this process."""
        with contextlib.suppress(OSError):
            os.kill(int((self.recovered / "postmaster.pid").read_text().split()[0]), signal.SIGQUIT)


@contextlib.contextmanager
def overwriting(server: Server) -> Iterator[None]:
    """Replaces some objects again and again, so that parts appear and vanish. Deletes them at the end."""
    stop, keys = threading.Event(), [f"busy-{number}" for number in range(4)]

    def overwrite() -> None:
        while not stop.wait(0.1):
            for key in keys:
                status_of(client_of(server), "PUT", key, os.urandom(9000))
    thread = threading.Thread(target=overwrite, daemon=True)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    for key in keys:
        status_of(client_of(server), "DELETE", key)


def history(lab: Lab, operator: Operator, server: Server) -> Objects:
    """Changes objects between the base backup and the target, and returns those of the target."""
    with overwriting(server):
        operator.type("take a base backup")
    lab.objects.put(client_of(server), "later", 10)
    lab.objects.put(client_of(server), "large", 1, 9 << 20)
    lab.objects.delete(client_of(server), ["first-0", "small-0"])
    return operator.note_target()


def accident(lab: Lab, server: Server) -> None:
    """Deletes and replaces objects after the target."""
    lab.objects.delete(client_of(server), ["first-1", "small-1", "large-0"])
    lab.objects.put(client_of(server), "later", 15)
    lab.until_marked(server)


def expect_usable(objects: Objects, server: Server) -> None:
    """Checks the objects of the target, and that the deployment takes writes."""
    objects.verify(client_of(server))
    objects.put(client_of(server), "new", 3)
    objects.verify(client_of(server))


def intact_store(lab: Lab) -> None:
    """Within the reclaim delay, the database alone goes back. A trial shows it first, beside the running deployment."""
    lab.settings["HOLDALL_ENGINES_RECLAIM_DELAY"] = "7d"
    operator, server = Operator(lab), lab.first_server()
    wanted = history(lab, operator, server)
    accident(lab, server)
    copy = operator.replay()
    trial = lab.server(copy, ["--trial"], health="ready/read")
    wanted.verify(client_of(trial))
    lab.succeed(["check"], copy)
    lab.objects.verify(client_of(server))
    trial.stop()
    server.stop()
    operator.replace_database()
    expect_usable(wanted, operator.adopt())


def lost_store(lab: Lab) -> None:
    """The parts of the target have been reclaimed, and then the whole part store is lost. Its copies bring them back."""
    operator, server = Operator(lab), lab.first_server()
    wanted = history(lab, operator, server)
    with overwriting(server):
        lab.until_reclaimed(server)
        operator.type("copy the parts")
    copied = lab.part_paths()
    accident(lab, server)
    until("the reclaim", lambda: len(copied - lab.part_paths()) > 10, PATIENCE, pause=0.5)
    operator.type("copy the parts")
    operator.replay()
    server.stop()
    lab.store(dict.fromkeys(lab.stored()))
    operator.replace_database()
    expect(lab.command(["check"])[0] != 0, "holdall check accepts an empty part store")
    operator.type("restore the parts")
    expect_usable(wanted, operator.adopt())


if __name__ == "__main__":
    exit_with(lambda: run_drills(__doc__, [intact_store, lost_store]))
