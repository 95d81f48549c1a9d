"""A rolling upgrade from the last release to this program, under load."""

import os

from cycles import Drill
from cycles import Fault
from fleet import Fleet
from process import environment_of

from server import Server

COMMIT = "ebf53def"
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
    """Replaces one server after the other. After each of the first two, an old server restarts."""

    fleet_type = OldFleet

    def cycle(self) -> None:
        """Upgrades all servers, and reads all data."""
        self.load.lay_base(40, 60_000)
        last = self.fleet.servers[-1]
        with self.load:
            self.load.running(2)
            for server in self.fleet.servers:
                self.restart(server, self.fleet.program)
                if server is not last:
                    self.restart(last, last.program)
        self.load.inspect()
        self.outcome.take(self.load)
        self.outcome.expect_no_errors()

    def restart(self, server: Server, program: str) -> None:
        """Ends a server with SIGTERM, and starts this program in its place."""
        if server.stop() != 0:
            raise AssertionError(f"{server.program} did not end cleanly after SIGTERM:\n{server.last_words()}")
        server.program = program
        try:
            server.start()
        except AssertionError as error:
            # The old program takes a mark that a new server is just writing for that of another deployment. The changelog says so.
            if program == self.fleet.program or "belong to different deployments" not in str(error):
                raise
            server.start()
        self.load.running(SETTLE)


RELEASE = Fault("release", f"a rolling upgrade from {COMMIT}", "postgres", "s3", lambda *_: "", lambda _: None, cycles=1)
