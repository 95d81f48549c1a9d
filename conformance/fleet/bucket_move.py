"""A fleet with three databases under load, whose bucket moves while commands, servers and databases are killed."""

import itertools
import subprocess

from cycles import Drill
from cycles import Fault
from load import BUCKET
from process import until
from several import NAMES
from several import ThreeDatabases
from several import command
from several import is_moving
from several import start_command

import server as holdall

MOVE = Fault("move", "`kill -9` of a database, a server or the command while the bucket moves among three databases", "three", "s3",
             lambda fleet, _: fleet.metadata.strike(), lambda fleet: fleet.metadata.mend(), short=5)


class MoveDrill(Drill):
    """Each cycle interrupts one move, and then ends it."""

    victims = itertools.cycle(("database", "command", "database", "server", "database"))

    def cycle(self) -> None:
        settings, database = self.fleet.servers[0].settings, self.fleet.metadata
        assert isinstance(database, ThreeDatabases)
        source = command(settings, "find", BUCKET)
        target = self.random.choice([name for name in NAMES if name != source])
        # A build with failpoints stays in one step until the strike.
        step = self.random.choice(("after_begin", "after_copy", "after_pause", "after_switch"))
        with self.load:
            self.load.running(self.random.uniform(0.5, 2))
            with start_command({**settings, "HOLDALL_FAILPOINTS": f"meta::move::{step}=delay:3000"}, "move", BUCKET, target) as mover:
                until("the move", lambda: mover.poll() is not None or is_moving(database.primary), pause=0.01)
                self.load.running(self.random.uniform(0, 1))
                match next(self.victims):
                    case "database":
                        database.strike()
                    case "command":
                        mover.kill()
                    case _:
                        self.fleet.strike(self.random)
                self.load.running(self.random.uniform(0.2, 2))
                database.mend()
                self.fleet.mend()
                mover.communicate()
            command(settings, "move", BUCKET, target)
            self.load.running(self.random.uniform(0.5, 2))
        until("a server behind the load balancer", self.is_served)
        self.load.inspect()
        self.outcome.take(self.load)
        checked = subprocess.run([self.fleet.program, "check"], env={**holdall.environment(), **settings}, capture_output=True, text=True, check=False)
        if checked.returncode != 0:
            self.outcome.fail(f"holdall check: {checked.stdout} {checked.stderr}")
