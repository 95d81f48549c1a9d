"""An upgrade from the last release to this program under load, by an operator who does not stop the old servers first."""

import os

from cycles import Drill
from cycles import Fault
from fleet import Fleet
from process import environment_of
from process import until

from server import Server

COMMIT = "803f7a82"
# Seconds of load after each restart: more than the interval in which servers compare the database with the part store.
SETTLE = 6


class OldFleet(Fleet):
    """A fleet whose servers begin with the program of the last release."""

    def start_servers(self, common: dict[str, str], engines: dict[str, str], health: str = "ready") -> None:
        """Starts the old servers, which create the tables."""
        old = os.environ.get("HOLDALL_OLD_BIN") or environment_of("release.sh", COMMIT)["HOLDALL_OLD_BIN"]
        for server in self.servers:
            server.program = old
        super().start_servers(common, engines, health)


class ReleaseDrill(Drill):
    """Replaces one server after the other. The first new server fences the old ones, and no acknowledged write is lost."""

    fleet_type = OldFleet

    def cycle(self) -> None:
        """Upgrades all servers, and reads all data."""
        self.load.lay_base(40, 60_000)
        first, *others = self.fleet.servers
        with self.load:
            self.load.running(2)
            self.upgrade(first)
            until("the old servers to stop serving", lambda: not any(server.has("ready") for server in others))
            self.expect_refusal(others[-1])
            for server in others:
                self.upgrade(server)
        self.load.inspect()
        self.outcome.take(self.load)

    def upgrade(self, server: Server) -> None:
        """Ends a server with SIGTERM, and starts this program in its place."""
        if server.running() and server.stop() != 0:
            raise AssertionError(f"{server.program} did not end cleanly after SIGTERM:\n{server.last_words()}")
        server.program = self.fleet.program
        server.start()
        self.load.running(SETTLE)

    def expect_refusal(self, server: Server) -> None:
        """Restarts an old server, which must refuse the database."""
        server.stop()
        try:
            server.start()
        except AssertionError as error:
            if "is newer than this release" not in str(error):
                raise
        else:
            self.outcome.fail(f"{COMMIT} starts on a database of a later format")


RELEASE = Fault("release", f"an upgrade from {COMMIT}", "postgres", "s3", lambda *_: "", lambda _: None, cycles=1)
