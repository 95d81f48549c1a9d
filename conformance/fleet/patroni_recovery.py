"""The commands of docs/guides/point-in-time.md on the three machines: the pool is lost, and the database goes back in time."""

import shlex

from code_blocks import commands_of
from containers import Machine
from deployment import PATIENCE
from deployment import Deployment
from outcome import Outcome
from process import until
from scenario import Objects
from scenario import expect
from scenario import status_of

VARIABLES = """
export BACKUP=/backup DATA=/var/lib/postgresql/15/holdall PATH=/usr/lib/postgresql/15/bin:$PATH
export RECOVERED=/var/lib/postgresql/15/recovered SPARE_PORT=5433
export CONFIG=$RECOVERED/postgresql.conf
cd /
"""
SETTINGS = "set -a; . /etc/holdall/secrets.env; HOLDALL_CONFIG=/etc/holdall/holdall.toml; set +a\n"


def as_root(machine: Machine, title: str, before: str = "") -> str:
    """Runs a block of the page."""
    return machine.run(VARIABLES + before + commands_of("guides/point-in-time.md", title), PATIENCE)


def as_postgres(machine: Machine, title: str, before: str = "") -> str:
    """Runs a block of the page as the user of the database."""
    commands = shlex.quote(VARIABLES + before + commands_of("guides/point-in-time.md", title))
    # A PostgreSQL that the block starts must outlive it.
    return machine.run(f"systemd-run --quiet --scope runuser -u postgres -- bash -e -o pipefail -c {commands}", PATIENCE)


def sql(machine: Machine, statement: str) -> str:
    """Runs a statement as the superuser."""
    return machine.run(f"cd /; runuser -u postgres -- psql -XAtc {shlex.quote(statement)}").strip()


def run(deployment: Deployment, outcome: Outcome) -> None:
    """Backs the deployment up, changes it, and recovers it to a moment between the changes."""
    first, client, objects = deployment.machines[0], deployment.connect(), Objects(outcome)
    first.run("chown postgres /backup")
    for machine in deployment.machines:
        as_postgres(machine, "archive the log")
    as_root(first, "restart PostgreSQL")
    deployment.until_complete()
    expect(status_of(client, "PUT", "") == 200, "CreateBucket failed")
    early = objects.put(client, "early", 10)
    as_postgres(first, "take a base backup")
    as_root(first, "copy the pool")
    objects.put(client, "later", 10)
    objects.put(client, "large", 1, 9 << 20)
    objects.delete(client, early[:3])

    leader = deployment.leader(deployment.roles())
    target, wanted = sql(leader, "SELECT clock_timestamp()"), objects.snapshot()
    objects.delete(client, early[3:])
    objects.put(client, "later", 15)
    # Servers notice a recovery only if the pool has a later mark. The first new one may be from before the target.
    marks: set[str] = set()

    def has_two_new_marks() -> bool:
        objects.put(client, "mark", 1, 10)
        marks.add(first.run("rados -p holdall get deployment - | sha256sum"))
        return len(marks) > 2
    until("new marks in the pool", has_two_new_marks, PATIENCE, pause=1)
    as_root(first, "copy the pool")
    last = sql(leader, "SELECT pg_walfile_name(pg_switch_wal())")
    until("the archive", lambda: first.succeeds(f"test -e /backup/wal/{last}"), PATIENCE, pause=1)

    as_postgres(first, "replay the log", f"TARGET='{target}'; BASE=$(echo /backup/base/*)\n")
    for machine in deployment.machines:
        as_root(machine, "stop Holdall and Patroni")
    first.run("rados purge holdall --yes-i-really-really-mean-it", PATIENCE)
    as_postgres(first, "replace the database")
    as_root(first, "start Patroni on the recovered database")
    as_root(first, "restore the pool")
    refusal = first.run(SETTINGS + "timeout 60 holdall serve 2>&1 || true", PATIENCE)
    expect("holdall engines adopt" in refusal, f"a server does not refuse the recovered database:\n{refusal[-1500:]}")
    as_root(first, "adopt the database", SETTINGS)
    for machine in deployment.machines:
        machine.run("systemctl start holdall", PATIENCE)
    deployment.until_complete()
    wanted.verify(client)
    wanted.put(client, "new", 3)
    wanted.verify(client)
