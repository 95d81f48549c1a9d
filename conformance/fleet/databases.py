#!/usr/bin/env python3
"""Metadata in three databases: moves, crashes at each step, an outage, the slips of an operator, and the spread of the load.

    conformance/fleet/databases.py                   all of them
    conformance/fleet/databases.py --only spread

The drills with crashes need a build with the feature `failpoints`.
"""

import concurrent.futures
import contextlib
import http.server
import json
import os
import pathlib
import re
import signal
import threading

from lab import PATIENCE
from lab import Lab
from lab import client_of
from lab import run_drills
from postgres import DATABASE
from postgres import Node
from process import Unavailable
from process import exit_with
from process import run
from process import until
from scenario import BUCKET
from scenario import PART_BYTES
from scenario import expect
from scenario import status_of
from several import NAMES
from several import add_further
from several import command
from several import further_nodes
from several import is_moving
from several import start_command
from several import start_further

from s3 import Client
from s3 import Interrupted
from s3 import without_namespace
from server import ACCESS_KEY
from server import SECRET_KEY
from server import Server
from server import free_port

BACKUP_ID = r"\d{8}T\d{6}-\d{3}Z"
SETTING = "HOLDALL_ENGINES_DATABASES"
VERSIONING = b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
# All rows and counters that belong to buckets.
ROWS = " UNION ALL ".join([
    *(f"SELECT '{table}' || k || md5(v) FROM holdall.{table}" for table in ("current", "version", "upload", "part", "inline", "blobref")),
    "SELECT 'outbox' || k || md5(v) FROM holdall.outbox WHERE get_byte(k, 0) = 7",
    "SELECT k || md5(v) FROM holdall.system WHERE encode(k, 'escape') ~ '^(charge|move-log|shared-path|trash/horizon)/'",
    "SELECT concat_ws(' ', bucket, min(versioning), sum(objects), sum(bytes), max(bytes_max)) FROM holdall.usage GROUP BY bucket",
]).replace("k ||", "encode(k, 'hex') ||")


def prepare(lab: Lab) -> dict[str, Node]:
    """Starts two further databases, and names them in the settings."""
    nodes = further_nodes(lab.folder, lab.database)
    for node in nodes.values():
        lab.ends.callback(node.process.kill)
    lab.settings |= start_further(nodes)
    return {"first": lab.database, **nodes}


def deploy(lab: Lab) -> tuple[Server, dict[str, Node]]:
    """Starts a server with the bucket of the lab in the second database, and the bucket `other` in the third."""
    nodes, server = prepare(lab), lab.first_server()
    ask(server, "PUT", "/other")
    for bucket, name in ((BUCKET, "second"), ("other", "third")):
        command(lab.settings, "add", name, "--reserved")
        command(lab.settings, "move", bucket, name)
    return server, nodes


def ask(server: Server, method: str, path: str, body: bytes = b"", query: dict[str, str] | None = None, **headers: str) -> bytes:
    """Sends a request that must succeed."""
    client = client_of(server)
    with contextlib.closing(client.connection):
        status, _, reply = client.request(method, path, query, body, {name.replace("_", "-"): value for name, value in headers.items()})
    expect(status in (200, 204), f"{method} {path}: {status} {reply[:300]!r}")
    return bytes(reply)


def rows_of(*nodes: Node) -> list[str]:
    return sorted(row for node in nodes for row in node.sql(ROWS).splitlines())


def expect_failure(lab: Lab, words: str, saying: str, settings: dict[str, str] | None = None) -> None:
    code, output = lab.command(words.split(), settings)
    expect(code != 0 and saying in output, f"holdall {words}: exit code {code}\n{output}")


def need_failpoints(lab: Lab) -> None:
    if b"meta::move::after_pause" not in pathlib.Path(lab.program).read_bytes():
        raise Unavailable("the program has no failpoints")


def fill(server: Server, bucket: str) -> None:
    """Gives a bucket each kind of row: a trash, versions, a manifest, and open and ended uploads."""
    for size in (100, PART_BYTES, 0, 100):
        ask(server, "PUT", f"/{bucket}/replaced", os.urandom(size))
    offset = 0
    for size in (10, PART_BYTES) * 20:
        ask(server, "PUT", f"/{bucket}/appended", os.urandom(size), x_amz_write_offset_bytes=str(offset))
        offset += size
    ask(server, "PUT", f"/{bucket}", VERSIONING, {"versioning": ""})
    for size in (PART_BYTES, 100, PART_BYTES):
        ask(server, "PUT", f"/{bucket}/replaced", os.urandom(size))
    ask(server, "DELETE", f"/{bucket}/appended")
    for key in ("open", "aborted"):
        upload = {"uploadId": without_namespace(ask(server, "POST", f"/{bucket}/{key}", query={"uploads": ""})).findtext("UploadId")}
        for number, size in (("1", PART_BYTES), ("2", 100)):
            ask(server, "PUT", f"/{bucket}/{key}", os.urandom(size), {"partNumber": number, **upload})
    ask(server, "DELETE", f"/{bucket}/aborted", query=upload)


def round_trip(lab: Lab) -> None:
    """Every row moves to further databases and back, byte for byte, and then one database is enough again."""
    lab.settings["HOLDALL_TRASH"] = "1d"
    single, nodes, server = dict(lab.settings), prepare(lab), lab.first_server()
    for number in range(40):
        ask(server, "PUT", f"/bucket-{number}")
        ask(server, "PUT", f"/bucket-{number}/copy", x_amz_copy_source=f"/{BUCKET}/first-0")
    lab.succeed(["bucket", "quota", "bucket-0", "--size", "1GiB"], lab.through(server))
    fill(server, "bucket-0")
    before = rows_of(lab.database)
    add_further(lab.settings)
    for name in NAMES[1:]:
        command(lab.settings, "move", "bucket-0", name)
    expect(rows_of(*nodes.values()) == before and all(map(rows_of, nodes.values())), "the rows have changed, or are not spread")
    listed = json.loads(command(lab.settings, "list", "--json"))["databases"]
    expect(sum(database["buckets"] for database in listed) == 41 and listed[2]["pinned"] == 1, str(listed))
    command(lab.settings, "drain", "first")
    expect(not rows_of(lab.database), f"a drained database has rows: {rows_of(lab.database)}")
    lab.succeed(["check"])
    lab.objects.verify(client_of(server))
    command(lab.settings, "add", "first")
    for name in NAMES[1:]:
        command(lab.settings, "remove", name)
        nodes[name].stop()
    expect(rows_of(lab.database) == before, "the rows have changed on their way back")
    lab.until_status(server, 0)
    lab.settings = single
    lab.objects.verify(client_of(lab.server()))


def copies(lab: Lab) -> None:
    """A part stays while a copy in another database references it, and is deleted after the last one."""
    server, _ = deploy(lab)
    before, content = lab.part_paths(), os.urandom(PART_BYTES)
    ask(server, "PUT", "/other/source", content)
    ask(server, "PUT", f"/{BUCKET}/copy", x_amz_copy_source="/other/source")
    ask(server, "DELETE", "/other/source")
    lab.until_reclaimed(server)
    expect(ask(server, "GET", f"/{BUCKET}/copy") == content, "the copy differs")
    ask(server, "PUT", "/other/back", x_amz_copy_source=f"/{BUCKET}/copy")
    for path in (f"/{BUCKET}/copy", "/other/back"):
        ask(server, "DELETE", path)
    until("the reclaim", lambda: lab.part_paths() == before, PATIENCE, pause=0.5)


def killed_commit(lab: Lab) -> None:
    """A server dies before or after the decision of a two-phase commit; another one ends the commit."""
    need_failpoints(lab)
    server, nodes = deploy(lab)
    ask(server, "PUT", "/other/source", b"content")
    for step, status in (("after_prepare", 404), ("after_decision", 200)):
        victim = lab.server({"HOLDALL_FAILPOINTS": f"meta::two_phase::{step}=kill"})
        with contextlib.suppress(Interrupted):
            ask(victim, "PUT", f"/{BUCKET}/{step}", x_amz_copy_source="/other/source")
            expect(False, "the server has survived")
        until("the resolver", lambda: not any(node.sql("SELECT gid FROM pg_prepared_xacts") for node in nodes.values()), PATIENCE)
        expect(status_of(client_of(server), "GET", step) == status, f"the outcome of a crash {step}")
    lab.succeed(["check"])


def killed_move(lab: Lab) -> None:
    """The command dies after each step. Clients go on, and the next command ends the move or cancels it."""
    need_failpoints(lab)
    server, nodes = deploy(lab)
    steps = ["two_phase::after_prepare", "two_phase::after_decision", *(f"move::after_{step}" for step in ("copy", "pause", "switch", "cleaning"))]
    for number, step in enumerate([*steps, "move::after_copy"]):
        source, target = ("first", "second") if number % 2 else ("second", "first")
        keys = lab.objects.put(client_of(server), f"before-{number}", 2)
        code, _ = lab.command(["database", "move", BUCKET, target], {"HOLDALL_FAILPOINTS": f"meta::{step}=kill"})
        expect(code == -signal.SIGABRT, f"the command has not died {step}")
        until("a write", lambda: status_of(client_of(server), "PUT", "small-0", lab.objects.contents["small-0"]) == 200, PATIENCE)
        lab.objects.delete(client_of(server), keys[:1])
        lab.objects.put(client_of(server), "first", 2)
        if number == len(steps):
            lab.until_status(server, 1, "buckets are moving")
            expect_failure(lab, "check", "buckets are moving")
            command(lab.settings, "cancel")
            source = target
        else:
            command(lab.settings, "move", BUCKET, target)
        expect(not rows_of(nodes[source]), f"rows are left in {source} {step}: {rows_of(nodes[source])}")
        lab.objects.verify(client_of(server))
    lab.until_reclaimed(server)
    lab.succeed(["check"])


def two_commands(lab: Lab) -> None:
    """A command that wakes up after another one has taken over changes nothing."""
    need_failpoints(lab)
    server, _ = deploy(lab)
    with start_command({**lab.settings, "HOLDALL_FAILPOINTS": "meta::move::after_begin=delay:5000"}, "move", BUCKET, "first") as sleeper:
        until("the move", lambda: is_moving(lab.database), PATIENCE)
        sleeper.send_signal(signal.SIGSTOP)
        try:
            command(lab.settings, "balance")
            lab.objects.put(client_of(server), "first", 5)
        finally:
            sleeper.send_signal(signal.SIGCONT)
        output = sleeper.communicate()[0]
    expect(sleeper.returncode == 1, output)
    lab.objects.verify(client_of(server))


def webhook(lab: Lab) -> list[bytes]:
    """Starts a target for events, and returns the list of its messages."""
    messages: list[bytes] = []

    class Receiver(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            messages.append(self.rfile.read(int(self.headers["content-length"])))
            self.send_response_only(204)
            self.end_headers()

    target = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=target.serve_forever, daemon=True).start()
    lab.ends.callback(target.shutdown)
    lab.settings |= {"MINIO_NOTIFY_WEBHOOK_ENABLE_hook": "on", "MINIO_NOTIFY_WEBHOOK_ENDPOINT_hook": f"http://127.0.0.1:{target.server_port}/"}
    return messages


def away(lab: Lab) -> None:
    """A database that is away takes only its own buckets with it, also at a start. Events and lifecycle rules of the others go on."""
    messages = webhook(lab)
    lab.settings["HOLDALL_LIFECYCLE_DAY"] = "1s"
    first, nodes = deploy(lab)
    command(lab.settings, "add", "third")
    ask(first, "PUT", "/other/copy", x_amz_copy_source=f"/{BUCKET}/first-0")
    content = lab.objects.contents["first-0"]
    ask(first, "PUT", f"/{BUCKET}", b"<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::hook:webhook</Queue>"
        b"<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>", {"notification": ""})
    nodes["third"].process.kill()
    expect(client_of(first).request("GET", "/other/copy")[0] == 503, "a bucket without its database answers")
    lab.objects.delete(client_of(first), ["first-0"])
    for number, server in enumerate((first, lab.server())):
        lab.until_status(server, 1, "database third", "unavailable", "third cannot be used", "second serves reads and writes", "until all")
        lab.objects.put(client_of(server), "meanwhile", 3)
        lab.objects.verify(client_of(server))
        for bucket in range(10):
            ask(server, "PUT", f"/new-{number}-{bucket}")
        fill(server, f"new-{number}-0")
    until("the events", lambda: sum(b"meanwhile" in message for message in messages) >= 6, PATIENCE)
    ask(first, "PUT", f"/{BUCKET}/expiring")
    ask(first, "PUT", f"/{BUCKET}", b"<LifecycleConfiguration><Rule><Prefix>expiring</Prefix><Status>Enabled</Status>"
        b"<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>", {"lifecycle": ""})
    until("the expiration", lambda: status_of(client_of(first), "HEAD", "expiring") == 404, PATIENCE, pause=0.5)
    expect_failure(lab, "database list", "third")
    nodes["third"].start()
    lab.until_reclaimed(server)
    lab.until_status(server, 0)
    expect(ask(server, "GET", "/other/copy") == content, "the copy differs")


def slips(lab: Lab) -> None:
    """A missing, swapped, empty or copied database is refused, and so is a restore from before a move."""
    server, nodes = deploy(lab)
    second, third = (nodes[name].url for name in NAMES[1:])

    def restored(name: str) -> dict[str, str]:
        nodes["second"].sql(f"CREATE DATABASE {name}")
        run(["bash", "-c", 'pg_dump "$0" | psql -q "$1"', second, second.removesuffix(DATABASE) + name], lab.database.environment)
        return {SETTING: f"second={second.removesuffix(DATABASE)}{name},third={third}"}

    lab.expect_refusal({SETTING: ""}, "storage.engines.databases")
    lab.expect_refusal({SETTING: f"second={second}"}, "lacks the database third")
    lab.expect_refusal({SETTING: f"second={third},third={second}"}, "not the one that was added")
    lab.expect_refusal({"HOLDALL_ENGINES_METADATA": second}, "different deployments")
    expect_failure(lab, f"migrate --to-volumes {lab.folder}/volume", "several databases")
    expect_failure(lab, "database add fourth", "restart them", {SETTING: f"{lab.settings[SETTING]},fourth={second}"})
    early = restored("early")
    lab.expect_refusal(early, "second", "is a copy")
    command(lab.settings, "add", "second")
    command(lab.settings, "drain", "first")
    for path in ("/gone", "/gone/key"):
        ask(server, "PUT", path)
    late = restored("late")
    for path in ("/gone/key", "/gone"):
        ask(server, "DELETE", path)
    expect_failure(lab, "check", "different times", early)
    ask(server, "PUT", "/younger")
    backup = f"{lab.folder}/backup"
    [complete] = re.findall(BACKUP_ID, lab.succeed(["backup", "create", backup, "--keep-last", "1"], lab.through(server)))
    server.stop()
    expect_failure(lab, "database add fourth", "in use", {SETTING: f"{lab.settings[SETTING]},fourth={second}"})
    unprepared = lab.database.url.removesuffix(DATABASE) + "postgres"
    expect_failure(lab, "database add fourth", "max_prepared_transactions", {SETTING: f"{lab.settings[SETTING]},fourth={unprepared}"})
    expect_failure(lab, "engines adopt --yes", "different times", early)
    adopted = lab.succeed(["engines", "adopt", "--yes"], late)
    expect("younger" in adopted and adopted.count("recovered-") == 1, adopted)
    lab.expect_refusal(None, "second", "is a copy")
    server = lab.server(late)
    ask(server, "PUT", "/younger/key")
    ask(server, "GET", f"/recovered-{adopted.partition('recovered-')[2][:16]}/key")
    lab.succeed(["backup", "create", backup], lab.through(server))
    expect(complete in lab.succeed(["backup", "list", backup]), "retention has deleted the last backup from before the restore")
    lab.objects.verify(client_of(server))


def bad_target(lab: Lab) -> None:
    """No bucket moves to a database that one server cannot use, and a target that is lost during a move can be given up."""
    need_failpoints(lab)
    nodes, server = prepare(lab), lab.first_server()
    mistyped = lab.server({SETTING: lab.settings[SETTING] + "x"})
    expect_failure(lab, "database add third", "cannot use the database third")
    lab.until_status(server, 1, "cannot use the database third")
    lab.objects.verify(client_of(mistyped))
    mistyped.stop()
    lab.command(["database", "move", BUCKET, "third"], {"HOLDALL_FAILPOINTS": "meta::move::after_copy=kill"})
    lab.objects.put(client_of(server), "logged", 2)
    expect_failure(lab, "database remove third --lost", "without --lost")
    for statement in (f"DROP DATABASE {DATABASE} WITH (FORCE)", f"CREATE DATABASE {DATABASE}"):
        nodes["third"].sql(statement, "postgres")
    command(lab.settings, "remove", "third", "--lost")
    lab.until_status(server, 0)
    command(lab.settings, "add", "third", "--reserved")
    command(lab.settings, "move", BUCKET, "third")
    expect(not rows_of(lab.database), "rows are left in the source")
    lab.objects.verify(client_of(server))
    nodes["third"].process.kill()
    expect_failure(lab, "database remove third --lost", "must be restored")


def lost(lab: Lab) -> None:
    """A database is lost during a move. Drives stay open, and its buckets come back from a backup that the retention spares."""
    need_failpoints(lab)
    console = free_port()
    lab.settings["HOLDALL_CONSOLE_ADDRESS"] = f"127.0.0.1:{console}"
    server, nodes = deploy(lab)
    team = Client(console, ACCESS_KEY, SECRET_KEY).request("PUT", "/-/api/files/teams", None, b'{"name": "Team"}')[2]
    command(lab.settings, "move", json.loads(team)["bucket"], "second")
    backup, removal = f"{lab.folder}/backup", "database remove second --lost --give-up-buckets --yes"
    lab.succeed(["backup", "create", backup, "--keep", "1"], lab.through(server))
    ask(server, "PUT", "/other/later", b"later")
    lab.command(["database", "move", BUCKET, "third"], {"HOLDALL_FAILPOINTS": "meta::move::after_copy=kill"})
    expect_failure(lab, removal, "still use", {SETTING: f"second={nodes['second'].url}x,third={nodes['third'].url}"})
    nodes["second"].process.kill()
    listed = Client(console, ACCESS_KEY, SECRET_KEY).request("GET", "/-/api/files/teams")[2]
    expect(b'"unavailable":true' in listed, f"the team folders: {listed!r}")
    [advice] = re.findall(r"holdall (backup restore .*) NAME", lab.succeed(removal.split()))
    lab.succeed(["backup", "create", backup], lab.through(server))
    lab.succeed([*advice.split(), BUCKET], lab.through(server))
    lab.objects.verify(client_of(server))
    expect(ask(server, "GET", "/other/later") == b"later", "another database was set back")
    lab.succeed(["check"])
    lab.until_status(server, 0)


def full(lab: Lab) -> None:
    """A database without space shows in the status although other commits succeed. It gets no new buckets, and allows deletions."""
    nodes, server = prepare(lab), lab.first_server()
    client = client_of(server)
    command(lab.settings, "add", "third")
    command(lab.settings, "move", BUCKET, "third")
    nodes["third"].sql("CREATE FUNCTION no_room() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE disk_full; END $$; "
                       "CREATE TRIGGER no_room BEFORE INSERT ON holdall.current FOR EACH ROW EXECUTE FUNCTION no_room()")
    expect(status_of(client, "PUT", "new", b"text") == 503, "a write to a full database")
    until("a deletion", lambda: status_of(client, "DELETE", "small-0") == 204, PATIENCE)
    lab.until_status(server, 1, "database third: the database has refused a write", "53100")
    until("the failure in the list", lambda: "third has refused a write" in lab.command(["database", "list"])[1], PATIENCE)
    for number in range(12):
        statuses = [client.request("PUT", path)[0] for path in (f"/later-{number}", f"/later-{number}/file")]
        expect(statuses == [200, 200], f"a new bucket and its file: {statuses}")
    expect_failure(lab, "database move later-0 third", "the database third: disk_full")
    command(lab.settings, "cancel")
    expect_failure(lab, "database drain first", "first stays reserved")


def spread(lab: Lab) -> None:
    """Statements and WAL are within 20 % of their mean, and the first database gets no write for a PUT elsewhere."""
    lab.settings["HOLDALL_ENGINES_RECLAIM_DELAY"] = "15m"
    nodes = prepare(lab)
    for node in nodes.values():
        node.count_statements()
    server = lab.first_server()
    add_further(lab.settings)

    def totals(query: str) -> list[int]:
        return [int(node.sql(f"SELECT coalesce({query}, 0) FROM pg_stat_statements")) for node in nodes.values()]

    def use(bucket: str) -> None:
        for size in (1000, PART_BYTES):
            ask(server, "PUT", f"{bucket}/{size}", os.urandom(size))
            ask(server, "GET", f"{bucket}/{size}")
        ask(server, "GET", bucket)

    buckets, figures = [f"/bucket-{number}" for number in range(1100)], {"statements": "sum(calls)", "bytes of WAL": "sum(wal_bytes)"}
    with concurrent.futures.ThreadPoolExecutor(64) as pool:
        list(pool.map(lambda bucket: ask(server, "PUT", bucket) + ask(server, "PUT", bucket + bucket), buckets))
        # Among a million buckets, each database has its share to 0.2 %. A sample with exactly these shares stands for them.
        shares = [round(768 * listed["share"]) for listed in json.loads(command(lab.settings, "list", "--json"))["databases"]]
        names = "SELECT '/' || name FROM holdall.current, encode(substr(k, 9), 'escape') AS name WHERE name LIKE 'bucket-%'"
        buckets = sorted(name for node, share in zip(nodes.values(), shares) for name in node.sql(names).split()[:share])
        list(pool.map(use, buckets))
        totals("min(length(pg_stat_statements_reset()::text))")
        list(pool.map(use, buckets))
    for name, query in figures.items():
        found = totals(query)
        lab.outcome.figure(f"{name}: {found}")
        expect(all(abs(3 * one / sum(found) - 1) <= 0.2 for one in found), f"{name}: {found}")
    command(lab.settings, "move", BUCKET, "second")
    lab.database.sql("CREATE TABLE written (name text); CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.written "
                     "VALUES (TG_TABLE_NAME || '/' || coalesce(encode((to_jsonb(NEW) ->> 'k')::bytea, 'escape'), '')); RETURN NULL; END $$")
    for table in lab.database.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'holdall'").split():
        lab.database.sql(f"CREATE TRIGGER note AFTER INSERT OR UPDATE ON holdall.{table} FOR EACH ROW EXECUTE FUNCTION note()")
    for size in (100, PART_BYTES, 100):
        lab.objects.put(client_of(server), "elsewhere", 50, size)
    written = lab.database.sql("SELECT name FROM written WHERE name !~ '^system/(lease/|server/|job/|deployment)'")
    expect(not written, f"the first database got writes besides those of idle jobs: {written[:500]}")


DRILLS = [round_trip, copies, killed_commit, killed_move, two_commands, away, slips, bad_target, lost, full, spread]

if __name__ == "__main__":
    exit_with(lambda: run_drills(__doc__, DRILLS))
