"""A deployment that moves from its volumes to shared engines, while its server is killed again and again."""

import subprocess

from cycles import Drill
from cycles import Fault
from fleet import Fleet
from process import die_with_parent
from process import until

import server as holdall
from server import Server

# Objects that exist before the migration, and their size.
BASE, BASE_BYTES = 400, 60_000

# Limit of the copy per second, so that the server is killed in the middle of it.
RATE = "10MiB"

# The limit while servers start and the drill reads all data. On a busy machine, that takes longer than the whole copy.
WAITING_RATE = "100KiB"

# Longest time until the first kill at the end, and how much it grows with each, until the migration has enough time. So each phase
# is hit at some time.
FIRST_KILL, LONGER = 1.0, 0.5


class MovingFleet(Fleet):
    """Servers that wait for the data of another one, which has volumes. All of them are behind the load balancer."""

    def balanced(self) -> list[Server]:
        """Returns the servers behind the load balancer, with the one whose data moves."""
        volumes = [self.folder / f"volume-{number}" for number in (1, 2)]
        for volume in volumes:
            volume.mkdir()
        self.old = Server(self.program, [str(volume) for volume in volumes], str(self.folder / "old.log"))
        return [self.old, *self.servers]

    def start_servers(self, common: dict[str, str], engines: dict[str, str], health: str = "ready") -> None:
        """Starts the old server only. The others must wait until the migration has begun."""
        self.common, self.engines = common, engines
        self.old.settings, self.old.before = common, die_with_parent
        self.old.start(health=health)

    def command(self, *words: str) -> subprocess.CompletedProcess:
        """Runs a command of an operator for the old server."""
        address = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.old.admin_port}"}
        return subprocess.run([self.program, *words], env={**holdall.environment(), **self.engines, **address},
                              capture_output=True, text=True, check=False, timeout=60)

    def begin(self) -> None:
        """Begins the migration, and starts the new servers, which wait for its end."""
        for words in (("job", "rate", "migrate", WAITING_RATE), ("migrate",)):
            done = self.command(*words)
            if done.returncode != 0:
                raise AssertionError(f"holdall {' '.join(words)}: {done.stderr}")
        super().start_servers(self.common, self.engines, health="live")

    def has_moved(self) -> bool:
        """Returns whether the new servers have all data."""
        return all(server.has("ready") for server in self.servers)

    def resume(self, rate: str) -> None:
        """Starts the old server again, and repeats the command as the documentation says."""
        if self.has_moved():
            return
        try:
            self.old.start(health="live")
        except AssertionError:
            # It does not start again when its data has moved, which the new servers notice a moment later.
            until("the new servers to be ready", self.has_moved, 30)
            return
        self.command("job", "rate", "migrate", rate)
        done = self.command("migrate")
        if done.returncode != 0 and not self.has_moved():
            until(f"the new servers to be ready after {done.stderr!r}", self.has_moved, 30)


class MigrationDrill(Drill):
    """The cycles of a migration."""

    fleet: MovingFleet
    fleet_type = MovingFleet

    def run(self) -> None:
        """Kills the old server while it copies with a limit, and then without one until the data has moved."""
        with self.fleet:
            self.create_bucket()
            self.load.lay_base(BASE, BASE_BYTES)
            self.fleet.begin()
            for _ in range(self.cycles):
                self.fleet.command("job", "rate", "migrate", RATE)
                self.cycle()
            if self.fleet.has_moved():
                self.outcome.fail("the data moved before the server was killed often enough")
            self.fleet.command("job", "rate", "migrate", "0")
            kills = 0
            with self.load:
                while not self.fleet.has_moved():
                    self.load.running(self.random.uniform(0, FIRST_KILL + kills * LONGER))
                    kills += 1
                    self.fleet.old.kill()
                    self.fleet.resume("0")
                self.load.running(1)
            self.outcome.figure(f"{kills} more kills until the data had moved")
            # One object in the part store marks it.
            self.expect_no_garbage(1)


MIGRATION = Fault("migration", "`kill -9` of a server whose data moves to shared engines", "postgres", "s3",
                  lambda fleet, _: fleet.old.kill(), lambda fleet: fleet.resume(WAITING_RATE))
