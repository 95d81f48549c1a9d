"""MinIO's own client `mc`: health checks, and `mc admin` for users, groups, policies, service accounts and quotas.

Each command has its expected output. If MinIO is installed, a MinIO server must give the same answers, so that the expectations are
those of MinIO.
"""

import atexit
import json
import os
import pathlib
import re
import select
import shutil
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "replication")]

from checks import Command
from checks import Skipped
from checks import check
from checks import equal
from checks import http
from checks import main
from checks import true
from others import Minio

import server as holdall
from server import Server

MC = pathlib.Path(os.environ["CONFORMANCE_CLIENTS"]) / "minio-client" / "bin" / "mc"
READ = {"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": ["admin:ServerInfo"]},
    {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::photos/*"]},
]}


class Clients:
    """A Holdall that was started with the variables of MinIO, perhaps a MinIO, and `mc` with an alias for each."""

    def __init__(self) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="minio-client-"))
        atexit.register(shutil.rmtree, self.folder, ignore_errors=True)
        self.command = Command(str(MC), options=["--disable-pager", "--no-color"])
        (self.folder / "data").mkdir()
        self.server = Server(holdall.binary(), [str(self.folder / "data")], str(self.folder / "holdall.log"))
        self.server.settings = {"HOLDALL_ACCESS_KEY": "", "HOLDALL_SECRET_KEY": "", "MINIO_STORAGE_CLASS_STANDARD": "EC:2",
                                "MINIO_ROOT_USER": holdall.ACCESS_KEY, "MINIO_ROOT_PASSWORD": holdall.SECRET_KEY}
        self.server.start()
        atexit.register(self.server.kill)
        self.ports = {"ours": self.server.port}
        try:
            other = Minio(self.folder)
            atexit.register(other.__exit__)
            self.ports["theirs"] = other.__enter__().port
        except Skipped as reason:
            print(f"skipped minio-client: MinIO prints the same outputs\n        | {reason}")
        for alias, port in self.ports.items() if MC.exists() else ():
            self.mc("alias", "set", alias, f"http://127.0.0.1:{port}", holdall.ACCESS_KEY, holdall.SECRET_KEY)
            self.mc("mb", f"{alias}/photos", "--ignore-existing")

    @property
    def mc(self) -> Command:
        """The client."""
        if not MC.exists():
            raise Skipped("mc is not installed")
        return self.command

    def say(self, command: str, *expected: str) -> None:
        """Runs a command on each server. `@` stands for the alias, and the output must be `expected`."""

        def run(alias: str) -> str:
            output = self.mc(*command.replace("@", alias).split())
            return output.replace(alias, "@").replace(str(self.ports[alias]), "PORT")

        with ThreadPoolExecutor(2) as threads:
            for alias, output in zip(self.ports, threads.map(run, self.ports), strict=True):
                equal([line.rstrip() for line in output.strip("\n").splitlines()], list(expected), f"{alias}: mc {command}")

    def rows(self, command: str, alias: str = "ours") -> list[dict]:
        """Runs a command on one server, and returns the JSON that it prints."""
        output = self.mc("--json", *command.replace("@", alias).split())
        return [json.loads(line) for line in output.splitlines()]

    def refuse(self, command: str, saying: str) -> None:
        """Runs a command on Holdall that must fail with this message."""
        self.mc.fails(*command.replace("@", "ours").split(), saying=saying)

    def document(self, name: str, policy: dict) -> str:
        """Writes a policy into a file."""
        return self.mc.file(name, json.dumps(policy).encode())


@check("variables of MinIO start the server, and each is in the log")
def variables(mc):
    log = mc.server.last_words()
    true("MINIO_ROOT_USER sets credentials.access_key" in log, log)
    true("MINIO_STORAGE_CLASS_STANDARD has no effect: a parity of 2 needs 3 volumes" in log, log)


@check("ready, ping, health checks")
def health(mc):
    mc.say("ready @", "The cluster '@' is ready")
    mc.say("ready @ --cluster-read", "The cluster '@' is ready")
    true("status=ok" in mc.mc("ping", "ours", "--count", "1"), "ping")
    for path, status in (("live", 200), ("ready", 200), ("cluster", 200), ("cluster/read", 200), ("cluster?maintenance=true", 412)):
        answers = [http("GET", f"http://127.0.0.1:{port}/minio/health/{path}")[0] for port in mc.ports.values()]
        equal(answers, [status] * len(answers), path)


@check("admin info")
def info(mc):
    text = mc.mc("admin", "info", "ours")
    for expected in ("Version: Holdall ", "Drives: 1/1 OK", "1 drive online, 0 drives offline, EC:0", "1 Bucket"):
        true(expected in text, f"{expected}: {text}")
    equal(mc.rows("admin info @")[0]["info"]["mode"], "online", "mode")


@check("admin user: add, list, info, disable, enable, remove")
def users(mc):
    mc.say("admin user add @ alice alice-secret", "Added user `alice` successfully.")
    mc.say("admin user ls @", "enabled    alice")
    mc.say("admin user info @ alice", "AccessKey: alice", "Status: enabled", "PolicyName:", "MemberOf: []")
    mc.say("admin user disable @ alice", "Disabled user `alice` successfully.")
    mc.say("admin user ls @", "disabled   alice")
    mc.say("admin user enable @ alice", "Enabled user `alice` successfully.")
    mc.say("admin user add @ bob bob-secret", "Added user `bob` successfully.")
    mc.say("admin user rm @ bob", "Removed user `bob` successfully.")
    mc.refuse("admin user info @ bob", "bob cannot be found")
    mc.refuse("admin user add @ bob short", "at least 8 characters")


@check("admin policy: create, list, info, attach, detach, entities, remove")
def policies(mc):
    path = mc.document("read.json", READ)
    mc.say(f"admin policy create @ reader {path}", "Created policy `reader` successfully.")
    for alias in mc.ports:
        names = ["consoleAdmin", "diagnostics", "reader", "readonly", "readwrite", "writeonly"]
        equal(sorted(mc.mc("admin", "policy", "ls", alias).split()), names, f"{alias}: policies")
    for name in ("readwrite", "readonly", "writeonly", "diagnostics", "consoleAdmin", "reader"):
        documents = [mc.rows(f"admin policy info @ {name}", alias)[0]["policyInfo"]["Policy"] for alias in mc.ports]
        actions = [sorted(action for statement in each["Statement"] for action in statement["Action"]) for each in documents]
        equal(actions, [actions[0]] * len(actions), name)
    mc.say("admin policy attach @ readwrite --user alice", "Attached Policies: [readwrite]", "To User: alice")
    mc.say("admin policy attach @ readwrite --user alice", "Attached Policies: [readwrite]", "To User: alice")
    mc.say("admin user info @ alice", "AccessKey: alice", "Status: enabled", "PolicyName: readwrite", "MemberOf: []")
    mc.say("admin policy attach @ reader --user alice", "Attached Policies: [reader]", "To User: alice")
    mc.say("admin policy detach @ reader --user alice", "Detached Policies: [reader]", "From User: alice")
    mapping = [row["result"]["policyMappings"] for alias in mc.ports for row in mc.rows("admin policy entities @", alias)]
    equal([(each[0]["policy"], each[0]["users"]) for each in mapping], [("readwrite", ["alice"])] * len(mapping), "entities")
    mc.say("admin policy rm @ reader", "Removed policy `reader` successfully.")
    mc.refuse("admin policy info @ reader", "policy reader does not exist")
    mc.refuse("admin policy attach @ nothing --user alice", "policy nothing does not exist")
    mc.refuse("admin policy rm @ readwrite", "detach it first")


@check("admin group: add, list, info, disable, enable, remove")
def groups(mc):
    mc.say("admin group add @ team alice", "Added members `alice` to group `team` successfully.")
    mc.say("admin group ls @", "team")
    mc.say("admin policy attach @ readonly --group team", "Attached Policies: [readonly]", "To Group: team")
    mc.say("admin group disable @ team", "Disabled group `team` successfully.")
    true("Status: disabled" in mc.mc("admin", "group", "info", "ours", "team"), "the group is disabled")
    mc.say("admin group enable @ team", "Enabled group `team` successfully.")
    mc.say("admin group info @ team", "Group: team", "Status: enabled", "Policy: readonly", "Members: alice")
    mc.refuse("admin group rm @ team", "remove them first")
    mc.say("admin group rm @ team alice", "Removed members {alice} from group team successfully.")
    mc.say("admin group rm @ team", "Removed group team successfully.")
    mc.refuse("admin group add @ team nobody", "nobody cannot be found")


@check("admin user svcacct: add, list, info, edit, disable, enable, remove")
def service_accounts(mc):
    keys = "--access-key builds --secret-key builds-secret"
    mc.say(f"admin user svcacct add @ alice {keys} --name ci --description nightly",
           "Access Key: builds", "Secret Key: builds-secret", "Expiration: no-expiry")
    mc.say("admin user svcacct ls @ alice", "   Access Key        | Expiry", "builds               | no-expiry")
    mc.say("admin user svcacct info @ builds", "AccessKey: builds", "ParentUser: alice", "Status: on", "Name: ci",
           "Description: nightly", "Policy: implied", "Expiration: no-expiry")
    path = mc.document("read.json", READ)
    mc.say(f"admin user svcacct edit @ builds --policy {path} --name cd", "Edited service account `builds` successfully.")
    mc.say("admin user svcacct info @ builds", "AccessKey: builds", "ParentUser: alice", "Status: on", "Name: cd",
           "Description: nightly", "Policy: embedded", "Expiration: no-expiry")
    mc.say("admin user svcacct disable @ builds", "Disabled service account `builds` successfully.")
    # MinIO loses the policy here.
    info = mc.mc("admin", "user", "svcacct", "info", "ours", "builds")
    true("Status: off" in info and "Policy: embedded" in info, info)
    mc.say("admin user svcacct enable @ builds", "Enabled service account `builds` successfully.")
    mc.say("admin user svcacct rm @ builds", "Removed service account `builds` successfully.")
    mc.refuse("admin user svcacct info @ builds", "builds cannot be found")


@check("admin accesskey: create, list, edit, disable, enable, remove")
def access_keys(mc):
    mc.say("admin accesskey create @ alice --access-key deploys --secret-key deploys-secret",
           "Access Key: deploys", "Secret Key: deploys-secret", "Expiration: NONE", "Name:", "Description:")
    mc.say("admin accesskey ls @ alice", "User: alice", "  Access Keys:", "    deploys, expires: never, sts: false")
    mc.say("admin accesskey edit @ deploys --description x", "Successfully edited access key `deploys`.")
    mc.say("admin accesskey disable @ deploys", "Successfully disabled access key `deploys`.")
    mc.say("admin accesskey enable @ deploys", "Successfully enabled access key `deploys`.")
    mc.say("admin accesskey rm @ deploys", "Successfully removed access key `deploys`.")


@check("users sign in with the keys that mc has created, and need policies for mc admin")
def callers(mc):
    mc.mc("alias", "set", "alice", f"http://127.0.0.1:{mc.server.port}", "alice", "alice-secret")
    true("photos/" in mc.mc("ls", "alice"), "ls")
    mc.mc.fails("admin", "user", "ls", "alice", saying="admin:ListUsers")
    mc.mc("admin", "policy", "attach", "ours", "consoleAdmin", "--user", "alice")
    true("alice" in mc.mc("admin", "user", "ls", "alice"), "an administrator lists the users")
    mc.mc("admin", "user", "disable", "ours", "alice")
    mc.mc.fails("ls", "alice")


@check("quota: set, info, clear")
def quotas(mc):
    mc.say("quota set @/photos --size 1GB", "Successfully set bucket quota of 954 MiB on `photos`")
    mc.say("quota info @/photos", "Bucket `photos` has hard quota of 954 MiB")
    mc.say("quota clear @/photos", "Successfully cleared bucket quota configured on `photos`")
    mc.say("quota info @/photos", "Bucket `photos` has  quota of 0 B")
    mc.refuse("quota info @/nothing", "does not exist")


@check("replicate: add, list, remove")
def replication(mc):
    for bucket in ("photos", "copies"):
        mc.mc("mb", "--ignore-existing", f"ours/{bucket}")
        mc.mc("version", "enable", f"ours/{bucket}")
    remote = f"http://{holdall.ACCESS_KEY}:{holdall.SECRET_KEY}@127.0.0.1:{mc.server.port}/copies"
    added = mc.mc("replicate", "add", "ours/photos", "--remote-bucket", remote)
    true("applied to ours/photos successfully" in added, added)
    mc.mc.bytes("pipe", "ours/photos/k", data=b"content")
    listed = mc.mc("replicate", "ls", "ours/photos")
    true(f"Remote Bucket: 127.0.0.1:{mc.server.port}/copies" in listed, listed)
    end = time.monotonic() + 20
    while mc.mc.run("cat", "ours/copies/k").stdout != b"content":
        true(time.monotonic() < end, "the object is copied")
        time.sleep(0.1)
    while not (status := mc.rows("replicate status @/photos")[0])["replicationstats"]["currStats"].get("replicationCount"):
        true(time.monotonic() < end + 20, f"the copy is counted: {status}")
        time.sleep(0.1)
    text = mc.mc("replicate", "status", "ours/photos")
    true(f"127.0.0.1:{mc.server.port}" in text and " online " in text and "1 objects (7 B)" in text, text)
    mc.mc("replicate", "rm", "ours/photos", "--all", "--force")
    mc.refuse("replicate ls @/photos", "replication configuration not set")


@check("stat shows the usage of a bucket")
def usage(mc):
    mc.mc("mb", "--with-versioning", "ours/counted")
    for key in ("a", "a", "b"):
        mc.mc("cp", mc.mc.file("five", b"12345"), f"ours/counted/{key}")
    shown = mc.rows("stat @/counted")[0]["Usage"]
    equal((shown["size"], shown["objectsCount"], shown["versionsCount"]), (15, 2, 3), "bytes, objects and versions")


@check("prometheus: the generated configuration works, and MinIO has metrics of the same names")
def prometheus(mc):
    def names(alias, *arguments):
        generated = mc.mc("admin", "prometheus", "generate", alias, *arguments)
        token, path = (re.search(rf"{name}: (\S+)", generated)[1] for name in ("bearer_token", "metrics_path"))
        status, _, page = http("GET", f"http://127.0.0.1:{mc.ports[alias]}{path}", headers={"Authorization": f"Bearer {token}"})
        equal(status, 200, f"{alias}: {path}")
        return set(re.findall(r"(?m)^minio_\w+", page.decode()))

    for arguments in (["cluster"], ["node"], ["--api-version", "v3"]):
        ours = names("ours", *arguments)
        true(ours, f"{arguments} has metrics")
        if "theirs" in mc.ports:
            # MinIO has these only after its scanner has run, or when they are not zero.
            equal({name for name in ours - names("theirs", *arguments) if not re.search("usage|errors|bucket|offline", name)}, set(), "unknown names")
    true("holdall_requests_total" in mc.mc("admin", "prometheus", "metrics", "ours"), "the metrics of Holdall")


@check("mc admin trace and holdall trace show the requests that match their filters")
def trace(mc):
    own = {**holdall.environment(), "HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{mc.server.admin_port}"}
    for command, variables, expected in (
        ([MC, "--no-color", "admin", "trace", "--path", "photos/wanted*", "ours"], mc.mc.environment, "[403 Forbidden] s3.GetObject"),
        ([holdall.binary(), "trace", "--errors", "--path", "photos/wanted"], own, "403 AccessDenied  GetObject"),
    ):
        with subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True) as process:
            try:
                while not select.select([process.stdout], [], [], 0.2)[0]:
                    for key in ("other", "wanted?token=hush"):
                        http("GET", f"http://127.0.0.1:{mc.server.port}/photos/{key}")
                line = process.stdout.readline()
            finally:
                process.kill()
        true(expected in line and "/photos/wanted?token=*REDACTED*" in line, line)


@check("what is not supported says what to use")
def unsupported(mc):
    mc.refuse("admin config get @ api", "holdall config show")
    mc.refuse("admin service restart @ --json", "systemctl restart holdall")
    mc.refuse("admin heal @", "holdall status")
    mc.refuse("admin kms key status @", "HOLDALL_VAULT_ADDRESS")
    mc.refuse("admin replicate info @", "holdall replication add")


main("minio-client", Clients())
