#!/usr/bin/env python3
"""The slips of an operator: a server on the wrong database or part store, an engine that fails, a setting that loses data.

    conformance/fleet/slips.py                   all of them
    conformance/fleet/slips.py --only dump

Holdall must refuse or report each one, say how to go on, and lose nothing.
"""

import contextlib
import json
import pathlib
import signal
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

from lab import DELAY
from lab import PATIENCE
from lab import Lab
from lab import Settings
from lab import client_of
from lab import run_drills
from postgres import DATABASE
from postgres import USER
from postgres import Node
from process import exit_with
from process import run
from process import until
from scenario import expect
from scenario import status_of

import server as holdall
from s3 import Client
from s3 import Interrupted
from server import Server

ADVICE = ("holdall engines adopt", "holdall serve --trial")
ADOPT = ("engines", "adopt", "--yes")


def on(*nodes: Node) -> Settings:
    """Returns the settings for a database with these hosts."""
    hosts = ",".join(f"127.0.0.1:{node.port}" for node in nodes)
    return {"HOLDALL_ENGINES_METADATA": f"postgresql://{USER}:{nodes[0].password}@{hosts}/{DATABASE}"}


def other_store(lab: Lab, objects: dict[str, bytes]) -> Settings:
    """Puts these objects of the part store below another prefix, and returns the settings for it."""
    lab.store({path.replace("/fleet/", "/other/"): content for path, content in objects.items()})
    return {"HOLDALL_ENGINES_PARTS": lab.settings["HOLDALL_ENGINES_PARTS"].removesuffix("fleet") + "other"}


def configure(node: Node, setting: str, value: str) -> None:
    """Changes a setting of a PostgreSQL that runs."""
    node.sql(f"ALTER SYSTEM SET {setting} = '{value}'")
    node.sql("SELECT pg_reload_conf()")
    until(f"{setting} = {value}", lambda: node.sql(f"SHOW {setting}", "postgres") == value)


def expect_harmless(lab: Lab, original: Server, copy: Settings) -> None:
    """Checks that a server refuses a copy, and that the original keeps the objects which the copy does not know."""
    lab.objects.put(client_of(original), "later", 20)
    lab.expect_refusal(copy, *ADVICE)
    lab.until_reclaimed(original)
    lab.objects.verify(client_of(original))


def dump(lab: Lab) -> None:
    """A server on a restored dump, while the original runs."""
    original = lab.first_server()
    expect_harmless(lab, original, lab.dump())


def physical_copy(lab: Lab) -> None:
    """A server on a base backup, which has the identifier and the timeline of the original."""
    original, copy = lab.first_server(), lab.node("copy")
    copy.copy(lab.database)
    (copy.data / "standby.signal").unlink()
    copy.start()
    expect_harmless(lab, original, on(copy))


def promoted_standby(lab: Lab) -> None:
    """A server on a promoted standby, while the primary lives."""
    original, standby = lab.first_server(), lab.standby()
    lab.until_replayed(standby)
    standby.sql("SELECT pg_promote()")
    expect_harmless(lab, original, on(standby))


def old_primary(lab: Lab) -> None:
    """A failover by hand needs no command. Then the old primary starts again, and both hosts are in the URL."""
    standby = lab.standby()
    lab.settings.update(on(lab.database, standby))
    configure(lab.database, "synchronous_standby_names", "standby")
    first = lab.first_server()
    lab.database.process.stop(signal.SIGQUIT)
    standby.sql("SELECT pg_promote()")
    until("a write to the new primary", lambda: status_of(client_of(first), "PUT", "first-0", lab.objects.contents["first-0"]) == 200,
          PATIENCE, pause=0.5)
    lab.objects.put(client_of(first), "later", 20)
    lab.database.start()
    configure(lab.database, "synchronous_standby_names", "")
    # Which host answers first is chance.
    for _ in range(3):
        second = lab.server()
        lab.objects.verify(client_of(second))
        second.stop()
    lab.until_status(first, 1, f"127.0.0.1:{lab.database.port}", "second primary")
    lab.expect_refusal(on(lab.database), *ADVICE)
    lab.database.stop()
    lab.until_status(first, 1, f"127.0.0.1:{lab.database.port}", "is unreachable")
    lab.until_reclaimed(first)
    lab.objects.verify(client_of(first))
    lab.until_status(lab.server(on(standby)), 0)


def copy_of_store(lab: Lab) -> None:
    """A server on a copy of the part store, beside the running servers and after they have stopped."""
    original = lab.first_server()
    copy = other_store(lab, lab.stored())
    lab.expect_refusal(copy, *ADVICE)
    lab.objects.put(client_of(original), "later", 5)
    lab.until_marked(original)
    original.stop()
    lab.expect_refusal(copy, *ADVICE)
    lab.objects.verify(client_of(lab.server()))


def empty_store(lab: Lab) -> None:
    """A server with a mistyped part store, before any object has a part and afterwards."""
    empty = other_store(lab, {})
    lab.server().stop()
    lab.expect_refusal(empty, "part store")
    original = lab.first_server()
    lab.expect_refusal(empty, "part store")
    expect(not any("/other/" in path for path in lab.stored()), "a refused server has written to the empty store")
    lab.objects.verify(client_of(original))


def status_for_observer(lab: Lab) -> str:
    """Starts a server with a console, and returns its status for a key that may only read that."""
    port = holdall.free_port()
    server = lab.server({"HOLDALL_CONSOLE_ADDRESS": f"127.0.0.1:{port}"})
    statement = {"Effect": "Allow", "Action": "holdall:GetStatus", "Resource": "*"}
    with tempfile.TemporaryDirectory() as folder:
        policy, secret = pathlib.Path(folder, "policy"), pathlib.Path(folder, "secret")
        policy.write_text(json.dumps({"Version": "2012-10-17", "Statement": statement}))
        secret.write_text("secret-of-the-observer")
        lab.succeed(["key", "create", "--access-key", "observer", "--secret-key-file", str(secret), "--policy", str(policy)],
                    lab.through(server))
    body: bytes = Client(port, "observer", "secret-of-the-observer").request("GET", "/-/api/admin/v1/status")[2]
    server.stop()
    return body.decode()


def lost_part(lab: Lab) -> None:
    """The scrub finds a missing and a changed part without a client, and the status recovers when they are back."""
    server, damaged = lab.first_server(), {}
    for name in ("missing", "changed"):
        before = lab.part_paths()
        lab.objects.put(client_of(server), name, 1)
        [damaged[name]] = lab.part_paths() - before
    saved = lab.stored()
    content = saved[damaged["changed"]]
    lab.store({damaged["missing"]: None, damaged["changed"]: content[:-100] + bytes([content[-100] ^ 1]) + content[-99:]})
    code, output = lab.command(["check"])
    expect(code != 0 and "missing-0" in output and "changed-0" in output, f"holdall check: exit code {code}\n{output}")
    lab.succeed(["job", "start", "scrub"], lab.through(server))
    lab.until_status(server, 1, "known", "missing-0", "changed-0")
    output = status_for_observer(lab)
    expect("2 parts are missing or damaged" in output and "missing-0" not in output, f"the status for an observer: {output}")
    for key in ("missing-0", "changed-0"):
        status = status_of(client_of(server), "GET", key)
        expect(status == 500, f"GET {key}: {status}")
    lab.store({path: saved[path] for path in damaged.values()})
    lab.succeed(["job", "start", "scrub"], lab.through(server))
    lab.until_status(server, 0)
    lab.succeed(["check"])
    lab.objects.verify(client_of(server))


def store_down(lab: Lab) -> None:
    """Without the part store, requests for parts get 503, small objects are served, and status and readiness say so."""
    server = lab.first_server()
    lab.parts.strike()
    for method, key, wanted in (("GET", "first-0", 503), ("PUT", "refused", 503), ("GET", "small-0", 200)):
        status = status_of(client_of(server), method, key, bytes(9000 * (method == "PUT")))
        expect(status == wanted, f"{method} {key}: {status}")
    lab.until_status(server, 1, "part store")
    until("the end of the readiness", lambda: not server.has("ready") and not server.has("ready/write"), PATIENCE)
    expect(server.has("ready/read"), "the server is not ready for reads")
    lab.parts.mend()
    until("the readiness", lambda: server.has("ready"), PATIENCE)
    lab.objects.put(client_of(server), "later", 1)
    lab.until_status(server, 0)
    lab.objects.verify(client_of(server))


def no_standby(lab: Lab) -> None:
    """While commits wait for a standby, no write is acknowledged, and the server stays in service for reads."""
    server = lab.first_server()
    configure(lab.database, "synchronous_standby_names", "absent")
    with contextlib.suppress(Interrupted):
        status = status_of(client_of(server, 3), "PUT", "small-0", lab.objects.contents["small-0"])
        expect(status == 503, f"PUT without a standby: {status}")

    def reads() -> None:
        expect(server.has("ready") or server.has("ready"), "the server has left the load balancer")
        expect(status_of(client_of(server), "GET", "first-0") == 200, "GET has failed")
    until("the end of the readiness for writes", lambda: not server.has("ready/write"), PATIENCE, reads, pause=0.5)
    lab.until_status(server, 1, "standby")
    reads()
    configure(lab.database, "synchronous_standby_names", "")
    until("the readiness for writes", lambda: server.has("ready/write"), PATIENCE)
    lab.objects.put(client_of(server), "later", 1)
    lab.objects.verify(client_of(server))


def start_without_standby(lab: Lab) -> None:
    """A server that starts while commits wait for a standby is not healthy, also in its first status."""
    lab.first_server().stop()
    configure(lab.database, "synchronous_standby_names", "absent")
    server = lab.server(health="ready/read")
    code, output = lab.command(["status"], lab.through(server))
    expect(code == 1 and "standby" in output, f"holdall status: exit code {code}\n{output}")
    configure(lab.database, "synchronous_standby_names", "")
    lab.until_status(server, 0)


def cancelled_wait(lab: Lab) -> None:
    """A commit whose wait for the standby is cancelled is not acknowledged, also if the database sends no warnings by default."""
    configure(lab.database, "client_min_messages", "error")
    server = lab.first_server()
    configure(lab.database, "synchronous_standby_names", "absent")
    lab.until_status(server, 1, "standby")
    cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    with ThreadPoolExecutor() as pool:
        for _ in range(10):
            put = pool.submit(status_of, client_of(server), "PUT", "small-0", lab.objects.contents["small-0"])
            until("the reply", put.done, PATIENCE, lambda: lab.database.sql(cancel))
            expect(put.result() == 503, f"PUT without a standby: {put.result()}")
    configure(lab.database, "synchronous_standby_names", "")
    until("the readiness for writes", lambda: server.has("ready/write"), PATIENCE)
    lab.objects.verify(client_of(server))


def synchronous_commit(lab: Lab) -> None:
    """With synchronous_commit = off in the database, a crash of PostgreSQL loses no acknowledged write."""
    configure(lab.database, "synchronous_commit", "off")
    configure(lab.database, "wal_writer_delay", "10s")
    server = lab.first_server()
    lab.objects.put(client_of(server), "later", 50, 10)
    lab.database.process.stop(signal.SIGQUIT)
    lab.database.start()
    until("the database", lambda: status_of(client_of(server), "GET", "small-0") < 500, PATIENCE, pause=0.5)
    lab.objects.verify(client_of(server))


def fsync(lab: Lab) -> None:
    """A server refuses a database that a power failure can damage, unless it is told to; a running one reports it."""
    for setting in ("fsync", "full_page_writes"):
        running = lab.server()
        configure(lab.database, setting, "off")
        lab.until_status(running, 1, setting)
        running.stop()
        lab.expect_refusal(None, setting, "relaxed")
        lab.server(options=["--durability", "relaxed"]).stop()
        configure(lab.database, setting, "on")


def trial(lab: Lab) -> None:
    """A trial reads a dump and a standby, refuses writes, and changes neither engine."""
    original, standby = lab.first_server(), lab.standby()
    copy, dumped = lab.dump(), lab.objects.snapshot()
    lab.objects.put(client_of(original), "later", 20)
    lab.until_replayed(standby)
    original.stop()

    def state() -> tuple[dict[str, bytes], list[str]]:
        rows = run(["pg_dump", "--data-only", copy["HOLDALL_ENGINES_METADATA"]], lab.database.environment).splitlines()
        # pg_dump writes a random key into these lines.
        return lab.stored(), [row for row in rows if "restrict " not in row]
    before = state()
    for settings, objects in ((copy, dumped), (on(standby), lab.objects)):
        server = lab.server(settings, ["--trial"], health="ready/read")
        objects.verify(client_of(server))
        for method, body in (("PUT", bytes(9000)), ("DELETE", b"")):
            status = status_of(client_of(server), method, "first-0", body)
            expect(status == 403, f"{method} in a trial: {status}")
        lab.succeed(["check"], settings)
    # A server that reclaims would have begun by now.
    time.sleep(3 * DELAY)
    expect(state() == before, "a trial has changed the database or the part store")
    lab.objects.verify(client_of(lab.server()))


def adopt(lab: Lab) -> None:
    """After `adopt`, servers use the restored dump and refuse the original. During the hold, the original can be adopted again."""
    original = lab.first_server()
    copy, dumped = lab.dump(), lab.objects.snapshot()
    lab.objects.put(client_of(original), "later", 20)
    original.stop()
    lab.succeed(ADOPT, copy)
    lab.expect_refusal(None, *ADVICE)
    server = lab.server(copy)
    dumped.delete(client_of(server), ["first-0"])
    dumped.put(client_of(server), "new", 3)
    lab.succeed(["job", "start", "sweep"], lab.through(server))
    # Without the hold, the parts of the original would be gone by now.
    time.sleep(4 * DELAY)
    dumped.verify(client_of(server))
    server.stop()
    lab.succeed(ADOPT)
    lab.objects.verify(client_of(lab.server()))


def orphans(lab: Lab) -> None:
    """After a restore, the sweep deletes the parts that the restored database does not know, and no others."""
    original = lab.first_server()
    copy, dumped, referenced = lab.dump(), lab.objects.snapshot(), lab.part_paths()
    # The dump has reclaim rows for the ids that the first server has reserved, but not for those of the next one.
    original.stop()
    later = lab.server()
    lab.objects.put(client_of(later), "later", 20)
    lab.objects.put(client_of(later), "large", 1, 9 << 20)
    later.stop()
    expect("orphan" in lab.succeed(["check"], copy), "holdall check does not count orphans")
    lab.succeed([*ADOPT, "--hold", "0s"], copy)
    server = lab.server(copy)
    lab.succeed(["job", "start", "sweep"], lab.through(server))
    until("the deletion of the orphans", lambda: lab.part_paths() <= referenced, PATIENCE, pause=0.5)
    dumped.verify(client_of(server))


def differing_settings(lab: Lab) -> None:
    """The list of servers has both, and the status names a setting in which they differ."""
    first, second = lab.first_server(), lab.server({"HOLDALL_ENGINES_RECLAIM_DELAY": "1h"})
    lab.until_status(first, 1, "reclaim_delay")
    listed, version = lab.succeed(["engines", "servers"], lab.through(first)), lab.succeed(["--version"]).split()[1]
    expect(all(word in listed for word in (f":{first.port}", f":{second.port}", version)), f"holdall engines servers:\n{listed}")
    second.stop()
    lab.until_status(first, 0)


SLIPS = [dump, physical_copy, promoted_standby, old_primary, copy_of_store, empty_store, lost_part, store_down, no_standby,
         start_without_standby,
         cancelled_wait, synchronous_commit, fsync, trial, adopt, orphans, differing_settings]

if __name__ == "__main__":
    exit_with(lambda: run_drills(__doc__, SLIPS))
