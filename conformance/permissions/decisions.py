"""Generated policies decide the same on MinIO and on Holdall after `holdall import`, and a second import takes back what was revoked.

PERMISSIONS_POLICIES is the number of callers, each with policies and a bucket of its own. PERMISSIONS_SEED selects them.
"""

import collections
import io
import itertools
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from dataclasses import field

CONFORMANCE = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(CONFORMANCE), str(CONFORMANCE / "drills"), str(CONFORMANCE / "replication")]

from boto3.session import Session
from botocore.exceptions import ClientError
from checks import check
from checks import equal
from checks import main
from checks import true
from generator import Document
from generator import Generator
from others import Minio
from probes import Place
from probes import Probe

import server as holdall
from s3 import Client
from s3 import without_namespace
from server import Server

POLICIES = int(os.environ.get("PERMISSIONS_POLICIES", "30" if os.environ.get("CONFORMANCE_QUICK") else "500"))
SEED = int(os.environ.get("PERMISSIONS_SEED", "1"))
SECRET = "some-secret"
ADMIN = "/minio/admin/v3"
CALLERS = ["user", "anonymous", "member", "service account", "user", "anonymous", "changed with mc", "member", "service account of root",
           "service account"]
NAMES = ["ann{}", "Ann{}", "ann{}@example.com", "jürgen{}", "Ann Smith {}"]

# Statuses of MinIO and of Holdall for requests that both allow. Holdall answers as AWS does: the last two are about anonymous
# callers, whose `private` ACL does not fit a bucket without ACLs.
OTHER_STATUS = {"PutBucket tagging": ("200", "204"), "GetObjectRetention": ("400", "404"), "GetObjectLegalHold": ("400", "404"),
                "PutBucket acl": ("200", "400"), "PutObjectAcl": ("200", "400")}


class Anonymous(Client):
    """A client that signs nothing."""

    def _signed(self, method: str, path: str, query: str, body: bytes, headers: dict[str, str]) -> dict[str, str]:
        return headers


@dataclass
class Sides:
    """Both servers."""

    old: Minio
    new: Server

    def clients(self, key: str | None = holdall.ACCESS_KEY, secret: str = holdall.SECRET_KEY) -> list[Client]:
        """Returns a client for MinIO and one for Holdall. Python sends each character of a header as one byte."""
        ports = (self.old.port, self.new.port)
        if key is None:
            return [Anonymous(port, "", "") for port in ports]
        return [Client(port, key.encode().decode("latin-1"), secret) for port in ports]

    def run(self, *words: str, code: int = 0, host: str = "127.0.0.1") -> str:
        """Runs `holdall import`, and returns what it prints."""
        addresses = {"HOLDALL_ADMIN_ADDRESS": f"127.0.0.1:{self.new.admin_port}", "HOLDALL_ENDPOINT": f"http://127.0.0.1:{self.new.port}"}
        command = [holdall.binary(), "import", *words, f"http://{host}:{self.old.port}", "--access-key", holdall.ACCESS_KEY,
                   "--secret-key-env", "HOLDALL_SECRET_KEY"]
        done = subprocess.run(command, env=holdall.environment() | addresses, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)
        equal(done.returncode, code, done.stdout[-3000:])
        return done.stdout


@contextmanager
def both() -> Iterator[Sides]:
    """Starts both servers."""
    with tempfile.TemporaryDirectory() as path, Minio(pathlib.Path(path)) as old:
        new = Server(holdall.binary(), [f"{path}/volume"], f"{path}/new.log")
        os.mkdir(f"{path}/volume")
        new.start()
        try:
            yield Sides(old, new)
        finally:
            new.kill()


@dataclass
class Identities:
    """The files of MinIO's own import."""

    files: dict[str, Document] = field(default_factory=lambda: collections.defaultdict(dict))

    def user(self, name: str, policies: str, secret: str = SECRET) -> None:
        """Adds a user."""
        self.files["users"][name] = {"secretKey": secret, "status": "enabled"}
        if policies:
            self.files["user_mappings"][name] = {"version": 1, "policy": policies}

    def group(self, name: str, member: str, policies: str, status: str = "enabled") -> None:
        """Adds a group with one member."""
        self.files["groups"][name] = {"version": 1, "status": status, "members": [member]}
        self.files["group_mappings"][name] = {"version": 1, "policy": policies}

    def key(self, name: str, user: str, policy: Document | None, secret: str = SECRET) -> None:
        """Adds a service account."""
        self.files["svcaccts"][name] = {"parent": user, "accessKey": name, "secretKey": secret, "sessionPolicy": policy, "status": "on",
                                        "claims": {"parent": user}}

    def load(self, root: Client) -> None:
        """Gives them to MinIO."""
        archive = io.BytesIO()
        with zipfile.ZipFile(archive, "w") as packed:
            for name, content in self.files.items():
                packed.writestr(f"iam-assets/{name}.json", json.dumps(content))
        Probe("import", "PUT", f"{ADMIN}/import-iam", body=archive.getvalue()).need(root)


def put_policy(root: Client, name: str, policy: Document) -> bool:
    """Sends a policy as `mc admin policy create` does, and returns whether the server has accepted it."""
    return Probe("create", "PUT", f"{ADMIN}/add-canned-policy", {"name": name}, json.dumps(policy).encode()).send(root)[0] == 200


class Round:
    """A caller with its policies and its bucket."""

    def __init__(self, number: int, root: Client, identities: Identities):
        chance = random.Random(f"{SEED}/{number}")
        # Neighbours get names that differ only in their capitals.
        self.user, self.caller = NAMES[number % 7 % len(NAMES)].format(number // 7 * 7 + number % 7 // len(NAMES)), CALLERS[number % len(CALLERS)]
        self.place = Place(f"bucket-{number}", chance.choice(["open", f"home/{self.user}"]), chance.random() < 0.6)
        self.generator = Generator(chance, self.place.bucket, self.place.folder, self.user)
        self.policies: dict[str, Document] = {}
        self.key = None if self.caller == "anonymous" else f"key-{number}" if "service" in self.caller else self.user
        self.place.fill(root)
        while self.caller == "anonymous" or chance.random() < 0.2:
            self.policies["bucket"] = self.generator.policy(of_bucket=True)
            if Probe("put", "PUT", f"/{self.place.bucket}", {"policy": ""}, json.dumps(self.policies["bucket"]).encode()).send(root)[0] < 300:
                break
            del self.policies["bucket"]
        if self.key is None:
            return
        identities.user(self.user, self.create(root, f"of {self.user}"))
        if self.caller == "member":
            status = "disabled" if chance.random() < 0.1 else "enabled"
            identities.group(f"team {number}", self.user, self.create(root, f"{status} team {number}"), status)
        if "service" in self.caller:
            limit = self.policies[self.create(root, f"limit-{number}")] if chance.random() < 0.8 or "root" in self.caller else None
            identities.key(self.key, holdall.ACCESS_KEY if "root" in self.caller else self.user, limit)

    def create(self, root: Client, name: str, negates_actions: bool = False) -> str:
        """Creates a policy that MinIO accepts, and returns its name."""
        for _ in range(200):
            self.policies[name] = self.generator.policy(negates_actions=negates_actions)
            if put_policy(root, name, self.policies[name]):
                return name
        raise AssertionError(f"MinIO refuses all policies, such as {self.policies[name]}")

    def compare(self, sides: Sides, roots: list[Client], counts: collections.Counter[str]) -> list[str]:
        """Sends all requests to both servers, and returns the differences that are not on purpose."""
        if self.caller == "changed with mc":
            # MinIO cannot export a policy with NotAction, so both servers get it after the import.
            name = self.create(roots[0], f"of {self.user}", negates_actions=True)
            true(put_policy(roots[1], name, self.policies[name]), f"Holdall refuses {self.policies[name]}")
        place, clients, differences = self.place, sides.clients(self.key, SECRET), []
        probes = [itertools.chain(place.bucket_requests(), place.reads(), place.writes(), place.locks(), place.multipart(root),
                                  place.policy_changes()) for root in roots]
        left_out = set()
        for there, here in zip(*probes, strict=True):
            if there.name == "GetObject without a bucket" and self.key is None:
                continue  # no policy decides about it
            old, new = outcome(there, clients[0]), outcome(here, clients[1])
            counts["requests"] += 1
            counts["denied"] += old == "403"
            if is_same(there.name, old, new):
                continue
            reason = self.purpose(there.name, old) if new in ("403", "405") else None
            if reason:
                counts[reason] += 1
                left_out.add(f"Version {there.path.split('/', 2)[-1]}")
            else:
                differences.append(f"{there.name}: MinIO {old[:80]}, Holdall {new[:80]}")
        old_state, new_state = (place.state(root) for root in roots)
        # MinIO has created the objects that Holdall has refused on purpose.
        changed = {name for name in (old_state.keys() - left_out) | new_state.keys() if old_state.get(name) != new_state.get(name)}
        return differences + [f"effect, {name}: MinIO {old_state.get(name)}, Holdall {new_state.get(name)}" for name in sorted(changed)]

    def purpose(self, name: str, old: str) -> str | None:
        """Returns why Holdall refuses a request that MinIO does not. docs/reference/minio-policies.md lists each reason."""
        if self.key is None and name.endswith("Bucket policy"):
            return "anonymous callers cannot read or change the policy"
        if name == "PutObject with-hold":
            return "an upload with a legal hold needs the permission for it"
        if "Tagging missing" in name and old in ("404", "400"):
            return "the permission is checked before the object is looked up"
        if name.startswith(("CopyObject tagged", "GetObjectAttributes tagged")) and "ObjectTag" in json.dumps(self.policies):
            return "conditions see the tags of every object that is read"
        return None


def outcome(probe: Probe, client: Client) -> str:
    """Returns the status of a request, with what the reply says about permissions."""
    status, _, body = probe.send(client)
    if status == 200 and probe.name == "ListBuckets":
        return " ".join(["200", *(name.text or "" for name in without_namespace(body).iter("Name"))])
    if status == 200 and probe.name == "DeleteObjects":
        denied = body.count(b"AccessDenied")
        return "403" if denied == 2 else f"200 with {denied} denied"
    return str(status)


def is_same(name: str, old: str, new: str) -> bool:
    """Returns whether both servers have decided the same."""
    return old == new or OTHER_STATUS.get(name.removesuffix(" version")) == (old, new)


def check_decisions(_: None) -> None:
    """generated policies decide every kind of request as on MinIO"""
    with both() as sides:
        roots, identities = sides.clients(), Identities()
        rounds = [Round(number, roots[0], identities) for number in range(POLICIES)]
        identities.load(roots[0])
        sides.run("--yes")
        sides.run("verify")
        counts: collections.Counter[str] = collections.Counter()
        failures = []
        for number, one in enumerate(rounds):
            if differences := one.compare(sides, roots, counts):
                failures.append(f"round {number}, {one.caller} {one.user} in {one.place.folder}: {json.dumps(one.policies)}\n  "
                                + "\n  ".join(differences))
            if number % 50 == 49:
                print(f"{number + 1} callers, {len(failures)} with differences", file=sys.stderr, flush=True)
        print(f"seed {SEED}, {POLICIES} callers: {dict(counts)}", file=sys.__stdout__)
        true(not failures, f"{len(failures)} rounds differ:\n" + "\n".join(failures))
        true(0.2 < counts["denied"] / counts["requests"] < 0.9, f"the policies decide too little: {counts}")


def check_second_import(_: None) -> None:
    """a second import takes back what the source has revoked, and leaves what was created here"""
    def reads(key: str | None, secret: str = SECRET) -> list[int]:
        return [Probe("GetObject", "GET", "/photos/a").send(client)[0] for client in sides.clients(key, secret)]

    with both() as sides:
        (old, new), first, second = sides.clients(), Identities(), Identities()
        Probe("PutObject", "PUT", "/photos/a", body=b"a").need(old)
        statement = {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::photos/*"]}
        public = {"Version": "2012-10-17", "Statement": [statement | {"Principal": "*"}]}
        Probe("PutBucketPolicy", "PUT", "/photos", {"policy": ""}, json.dumps(public).encode()).need(old)
        for name in ("removed", "rotated", "member"):
            first.user(name, "" if name == "member" else "readwrite")
            first.key(f"key-{name}", "rotated", None)
        for number in range(12):
            first.group(f"team {number}", "member", "readonly")
        first.load(old)
        sides.run("--yes")
        true("Identities: 0 changes" in sides.run("--yes"), "the same import changes nothing")
        equal([reads(key) for key in (None, "removed", "member", "key-removed")], [[200, 200]] * 4, "before")

        true(put_policy(new, "made here", {"Version": "2012-10-17", "Statement": [statement]}), "a policy")
        Probe("remove", "DELETE", f"{ADMIN}/remove-user", {"accessKey": "removed"}).need(old)
        Probe("remove", "DELETE", f"{ADMIN}/delete-service-account", {"accessKey": "key-removed"}).need(old)
        Probe("DeleteBucketPolicy", "DELETE", "/photos", {"policy": ""}).need(old)
        second.user("rotated", "readwrite", "other-secret")
        second.key("key-rotated", "rotated", None, "other-secret")
        second.key("key-member", "rotated", {"Version": "2012-10-17", "Statement": [statement | {"Action": ["s3:PutObject"]}]})
        second.load(old)
        text = sides.run("verify", code=1)
        for line in ("user removed: removed at the source", "user rotated: access key", "service account key-member: policy", "bucket photos"):
            true(line in text, f"{line} in {text}")
        for words, remains in ((["--yes"], True), (["--yes", "--delete"], False)):
            # The source has another address during the switch.
            text = sides.run(*words, host="localhost")
            for key in (None, "removed", "rotated", "key-removed", "key-rotated", "key-member"):
                equal(reads(key), [403, 403], f"{key} after {words}")
            equal([reads(key, "other-secret") for key in ("rotated", "key-rotated")], [[200, 200]] * 2, "new secrets")
            text = sides.run("verify")
            equal(("policy made here" in text, "user removed (disabled)" in text), (True, remains), text)


def check_local_changes(_: None) -> None:
    """an import leaves keys revoked that were revoked here, and `verify` names settings that differ"""
    def reads() -> list[int]:
        return [Probe("ListObjects", "GET", "/photos").send(sides.clients(key, SECRET)[1])[0] for key in ("ann", "bob", "leaked", "late")]

    with both() as sides:
        (old, new), first, second = sides.clients(), Identities(), Identities()
        for name in ("ann", "bob"):
            first.user(name, "readwrite")
        first.key("leaked", "bob", None)
        first.load(old)
        sides.run("--yes", "--bucket", "photos")
        Probe("remove", "DELETE", f"{ADMIN}/remove-user", {"accessKey": "ann"}).need(new)
        Probe("remove", "DELETE", f"{ADMIN}/delete-service-account", {"accessKey": "leaked"}).need(new)
        second.user("late", "readwrite")
        second.load(old)
        true("user ann, changed here: missing" in sides.run("--yes", "--bucket", "photos"), "the list of changes")
        equal(reads(), [403, 200, 403, 200], "after the import of one bucket")
        second.user("ann", "readwrite,diagnostics")
        second.load(old)
        true("user ann, changed on both sides" in sides.run("--yes", "--bucket", "photos", code=1), "a conflict")
        true("service account leaked, revoked here" in sides.run("--yes", code=1), "the import of all buckets")
        equal(reads(), [403, 200, 403, 200], "after the import of all buckets")
        Probe("remove", "DELETE", f"{ADMIN}/remove-user", {"accessKey": "ann"}).need(old)
        Probe("remove", "DELETE", f"{ADMIN}/delete-service-account", {"accessKey": "leaked"}).need(old)
        rule = "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/><Expiration><Days>{}</Days></Expiration></Rule></LifecycleConfiguration>"
        for days in (9, 10):
            Probe("PutBucketLifecycle", "PUT", "/photos", {"lifecycle": ""}, rule.format(days).encode()).need(old)
            true("photos: lifecycle" in sides.run("verify", code=1), "a changed rule")
            sides.run("--yes")
            sides.run("verify")


def check_extended_policy(_: None) -> None:
    """an imported bucket policy keeps its meaning when a client of MinIO adds a statement"""
    def put(root: Client, *statements: Document) -> None:
        document = json.dumps({"Version": "2012-10-17", "Statement": statements}).encode()
        Probe("PutBucketPolicy", "PUT", "/photos", {"policy": ""}, document, {"user-agent": "MinIO (linux; amd64) minio-go/v7"}).need(root)

    with both() as sides:
        (old, new), everyone = sides.clients(), {"Principal": {"AWS": ["*"]}, "Resource": ["arn:aws:s3:::photos/*"]}
        statements = [everyone | {"Effect": "Deny", "Action": ["s3:PutObject"]}, everyone | {"Effect": "Allow", "Action": ["s3:GetObject"]}]
        put(old, *statements)
        sides.run("--yes")
        put(new, *statements, everyone | {"Effect": "Allow", "Action": ["s3:GetObjectTagging"]})
        Probe("PutObject", "PUT", "/photos/a", body=b"a").need(new)


def check_refusals(_: None) -> None:
    """a service account gets no session, a built-in policy stays, and only the root user reaches its service accounts"""
    with both() as sides:
        (old, new), identities = sides.clients(), Identities()
        true(put_policy(old, "desk", {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["admin:*"]}]}), "a policy")
        identities.user("ann", "desk")
        identities.key("of-ann", "ann", None)
        identities.key("of-root", holdall.ACCESS_KEY, None)
        identities.load(old)
        sides.run("--yes")
        for key, is_issued in (("ann", True), ("of-ann", False)):
            for port in (sides.old.port, sides.new.port):
                sts = Session().client("sts", "us-east-1", endpoint_url=f"http://127.0.0.1:{port}", aws_access_key_id=key, aws_secret_access_key=SECRET)
                try:
                    sts.assume_role(RoleArn="arn:xxx:xxx:xxx:xxxx", RoleSessionName="some")
                    true(is_issued, f"{key} gets a session at {port}")
                except ClientError as error:
                    equal((is_issued, error.response["ResponseMetadata"]["HTTPStatusCode"]), (False, 403), f"{key} at {port}")
        equal(Probe("remove", "DELETE", f"{ADMIN}/remove-canned-policy", {"name": "readonly"}).send(new)[0], 400, "a built-in policy")
        status, _headers, body = Probe("remove", "DELETE", f"{ADMIN}/delete-service-account", {"accessKey": "of-root"}).send(sides.clients("ann", SECRET)[1])
        equal((status, b"Only the root user" in body), (403, True), "a service account of the root user")


def check_failures(_: None) -> None:
    """a user who cannot get all its policies arrives disabled, and a failed export is an error"""
    with both() as sides:
        old, identities = sides.clients()[0], Identities()
        # MinIO's own import takes a policy of any size.
        resources = [f"arn:aws:s3:::photos/{number:04}/*" for number in range(1200)]
        identities.files["policies"]["huge"] = {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Action": ["s3:*"], "Resource": resources}]}
        for name, policies in (("direct", "readwrite,huge"), ("member", "readwrite"), ("other", "readwrite")):
            identities.user(name, policies)
        identities.group("team", "member", "huge")
        identities.load(old)
        text = sides.run("--yes", code=1)
        for name, status in (("direct", 403), ("member", 403), ("other", 200)):
            equal(Probe("ListObjects", "GET", "/photos").send(sides.clients(name, SECRET)[1])[0], status, name)
            equal(f"user {name} is disabled" in text, status == 403, text)
        negated = {"Effect": "Allow", "NotAction": ["s3:DeleteObject"], "Resource": ["arn:aws:s3:::*"]}
        put_policy(old, "negated", {"Version": "2012-10-17", "Statement": [negated]})
        # Later releases of MinIO can export this policy.
        if Probe("export", "GET", f"{ADMIN}/export-iam").send(old)[0] == 500:
            true("has failed to export" in sides.run("--yes", code=1), "the error of the source")
            true("has failed to export" in sides.run("--yes", "--bucket", "photos", code=1), "the same for one bucket")


if __name__ == "__main__":
    for test in (check_decisions, check_second_import, check_local_changes, check_extended_policy, check_refusals, check_failures):
        check(test.__doc__)(test)
    main("permissions", None)
